//! Tells by its words how much a field without a role may matter.

use super::names::is_in;

/// How much a field may matter.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Weight {
    /// It says how, when or where an operation ran, as `latency_ms` and `traceId` do.
    Diagnostic,
    /// A length of time. It is a latency or a setting if queries have it too, and else may be a lifetime.
    Span,
    /// It is no condition, but may be the key, result or error that a log seems to lack.
    Remark,
    Unknown,
    /// It sounds like a condition, a lifetime, a token or a range.
    Bearing,
}

/// The first list with a word of the name decides. The words after the bar are also found in names
/// such as `time_to_live` and `read_index`, so they count only if all others are listed too.
const WORDS: [(Weight, &str); 4] = [
    (
        Weight::Bearing,
        "if unless only cond condition conditional precondition guard match expect expected prev \
         previous old base etag version ver rev revision generation modify cas nx xx exist exists \
         absent create overwrite replace ttl px ex expire expires expiry expiration lease lifetime \
         lifespan keep retention until ephemeral token fence fencing epoch prefix range limit del \
         delete remove mode flags live|",
    ),
    (Weight::Span, "|duration dur timeout"),
    (
        Weight::Diagnostic,
        "latency elapsed took rtt trace traceid traceparent span spanid correlation opid requestid \
         reqid attempt attempts retry retries retried tries redirect redirects redirected hops node \
         nodeid server served host hostname addr address endpoint port peer replica leader via seed \
         test scenario thread pid tid goroutine note remark comment logger caller nemesis \
         coordinator contacted conn connection|time timestamp ts wall mono clock date \
         timezone tz seq seqno seqnum sequence region zone term bytes size metadata level \
         line func function module header",
    ),
    (
        Weight::Remark,
        "run phase round step iteration msg message detail details reason why cause description debug \
         http meta context ctx label labels|worker client process id uuid uid index idx name tag file \
         source src target url path",
    ),
];

/// Words that say nothing of a field's use.
const FILLERS: &str = "ns us ms s sec secs seconds millis micros nanos unix utc iso at of x n no num \
                       number count total op operation request req response call return start end \
                       event log raft commit applied value payload local rel relative";

impl Weight {
    /// Weighs a name such as `if_match`, `raftTerm` or `X-Trace-ID`.
    pub(crate) fn of(name: &str) -> Weight {
        let (mut spaced, mut is_after_lower) = (String::new(), false);
        for letter in name.chars() {
            let is_break = !letter.is_alphabetic() || letter.is_uppercase() && is_after_lower;
            spaced.extend(is_break.then_some(' '));
            spaced.extend(letter.to_lowercase().filter(|it| it.is_alphabetic()));
            is_after_lower = letter.is_lowercase();
        }
        let words = Vec::from_iter(spaced.split_whitespace());
        let is_id = matches!(
            words[..],
            ["op" | "operation" | "request" | "req", "id" | "index"]
        );
        let is_listed = |word: &&str| {
            let mut lists = WORDS.iter().flat_map(|(_, list)| list.split('|'));
            is_in(FILLERS, word) || lists.any(|list| is_in(list, word))
        };
        let count = 1 + usize::from(words.iter().all(is_listed));
        let has = |list| words.iter().any(|word| is_in(list, word));
        let listed = (WORDS.iter()).find(|(_, lists)| lists.split('|').take(count).any(has));
        match listed {
            _ if is_id => Weight::Diagnostic,
            Some((weight, _)) => *weight,
            None => Weight::Unknown,
        }
    }
}
