//! Checks that polls move through a log one message at a time, and that sends move forward.

use super::contents::{Contents, Slot};
use super::record::{Entry, Form, Origin, Poll, Record};
use crate::analyses::op::Op;
use crate::analyses::tally::Tally;

/// The count of jumps that the file can neither explain nor prove wrong.
const DOUBTFUL: &str = "doubtful jumps";
/// The count of jumps that Jepsen's checker does not see.
const OVERLOOKED: &str = "jumps after an empty poll";

/// A step to another offset than the next known one.
#[derive(Clone, Copy)]
enum Jump<'a> {
    Back,
    Over(i64, Slot<'a>),
}

impl<'a> Jump<'a> {
    /// Returns the jump to `offset`, if any, of one who had to continue at `expected`.
    fn between(log: &Contents<'a>, expected: i64, offset: i64) -> Option<Self> {
        if offset < expected {
            return Some(Jump::Back);
        }
        let (at, slot) = log.at.range(expected..offset).next()?;
        Some(Jump::Over(*at, *slot))
    }
}

/// What a jump of a poll means.
enum Ruling {
    Violation(&'static str),
    /// It is only counted, for this reason.
    Allowed(&'static str, &'static str),
    /// It depends on this field, which the file does not have.
    Doubtful(&'static str),
}

/// Checks that each poll returns messages in order and skips no known message.
pub(super) fn judge_polls(log: &Contents<'_>, record: &Record<'_>, tally: &mut Tally) {
    let next = |entry| Some(log.offset_of(entry)?.saturating_add(1));
    for poll in &log.record.polls {
        let mut expected = match poll.start {
            Origin::Anywhere => None,
            Origin::Offset(from) => Some(from),
            Origin::After(position) => next(position.entry),
        };
        for (at, &(_, entry)) in poll.entries.iter().enumerate() {
            if let (Some(expected), Some(offset)) = (expected, log.offset_of(entry))
                && let Some(jump) = Jump::between(log, expected, offset)
            {
                let is_first = log.at.keys().next() == Some(&offset);
                if let Some(ruling) = rule(record, poll, at, jump, is_first) {
                    report(log, poll, at, jump, ruling, tally);
                }
            }
            expected = next(entry);
        }
    }
}

/// Judges a jump to the entry `at` of a poll, which may be the first of its log. Returns `None` if
/// a rebalance explains it.
fn rule(
    record: &Record<'_>,
    poll: &Poll<'_>,
    at: usize,
    jump: Jump<'_>,
    is_first: bool,
) -> Option<Ruling> {
    let (consumers, is_back) = (&record.consumers, matches!(jump, Jump::Back));
    let (own, inner, outer) = match jump {
        Jump::Back => ("reordered", "int-nonmonotonic-poll", "nonmonotonic-poll"),
        Jump::Over(..) => ("gaps", "int-poll-skip", "poll-skip"),
    };
    if let (0, Origin::After(position)) = (at, poll.start) {
        let may_have_sought = position.has_assigned && !consumers.have_seeks;
        return Some(if consumers.have_subscriptions {
            Ruling::Allowed(outer, "allowed in a test that subscribes")
        } else if position.has_polled_nothing {
            let why = "Jepsen allows this, as it forgets the position at an empty poll";
            Ruling::Allowed(OVERLOOKED, why)
        } else if is_back && is_first && may_have_sought {
            Ruling::Doubtful(":seek-to-beginning?")
        } else {
            Ruling::Violation(outer)
        });
    }
    let is_between_polls = at > 0 && poll.entries[at - 1].0 != poll.entries[at].0;
    if poll.is_rebalanced {
        None
    } else if is_between_polls && poll.is_subscribed && !consumers.have_rebalances {
        Some(Ruling::Doubtful(":rebalance-log"))
    } else {
        Some(Ruling::Violation(record.form.name(own, inner)))
    }
}

fn report(
    log: &Contents<'_>,
    poll: &Poll<'_>,
    at: usize,
    jump: Jump<'_>,
    ruling: Ruling,
    tally: &mut Tally,
) {
    let (key, text) = (log.record.key, || describe(log, poll, at, jump));
    let mut shown_by = vec![poll.op];
    if let (0, Origin::After(position)) = (at, poll.start) {
        shown_by.insert(0, position.op);
    }
    if let Jump::Over(_, slot) = jump {
        shown_by.push(slot.by);
    }
    match ruling {
        Ruling::Violation(kind) => tally.violation(kind, key, text, &shown_by),
        Ruling::Allowed(kind, why) => {
            tally.harmless(kind, key, || format!("{} ({why})", text()), &shown_by);
        }
        Ruling::Doubtful(field) => {
            if tally.count(DOUBTFUL) == 0 {
                tally.unknown(format!(
                    "key {key}: {}. The field {field} could explain that, but no operation has it \
                     (history.edn keeps it, and history.txt does not)",
                    text()
                ));
            }
            tally.harmless(DOUBTFUL, key, text, &shown_by);
        }
    }
}

fn describe(log: &Contents<'_>, poll: &Poll<'_>, at: usize, jump: Jump<'_>) -> String {
    let placed = |entry: Entry<'_>| {
        let offset = log.offset_of(entry).unwrap_or_default();
        format!("{} at offset {offset}", entry.message)
    };
    let before = match (at, poll.start) {
        (1.., _) => format!(" right after {}", placed(poll.entries[at - 1].1)),
        (_, Origin::Anywhere) => String::new(),
        (_, Origin::Offset(from)) => format!(" when it asked for offset {from}"),
        (_, Origin::After(position)) => {
            let failure = position.failure.map_or_else(String::new, |failure| {
                format!(" ({failure} failed since, which must not move the position)")
            });
            let (last, by) = (placed(position.entry), position.op);
            format!(", but its process had stopped at {last} in {by}{failure}")
        }
    };
    let (op, got) = (poll.op, placed(poll.entries[at].1));
    match jump {
        Jump::Back => format!("{op} went back: it got {got}{before}"),
        Jump::Over(offset, Slot { message, by, .. }) => format!(
            "{op} left out {message} at offset {offset}, known by {by}: it got {got}{before}"
        ),
    }
}

/// Checks that the sends of each process get increasing offsets.
pub(super) fn judge_sends(log: &Contents<'_>, form: Form, tally: &mut Tally) {
    let (key, sends) = (log.record.key, &log.record.sends);
    for send in sends {
        let Some(first) = send.previous.map(|previous| &sends[previous]) else {
            continue;
        };
        let (Some(at), Some(offset)) = (log.offset_of_send(first), log.offset_of_send(send)) else {
            continue;
        };
        let (a, b, one, other) = (first.op, send.op, first.message, send.message);
        let is_inner = std::ptr::eq::<Op>(a, b);
        let sent = || match is_inner {
            true => format!("{a} sent {one} to offset {at}, and then {other} to offset {offset}"),
            false => format!(
                "{a} sent {one} to offset {at}, and then {b} of the same process sent {other} to \
                 offset {offset}"
            ),
        };
        match (offset <= at, is_inner) {
            (true, true) => tally.violation("int-nonmonotonic-send", key, sent, &[a]),
            (true, false) => {
                let kind = form.name("offsets went back", "nonmonotonic-send");
                tally.violation(kind, key, sent, &[a, b]);
            }
            (false, true) if Jump::between(log, at + 1, offset).is_some() => {
                let text = || format!("{} (allowed: transactions interleave)", sent());
                tally.harmless("int-send-skip", key, text, &[a]);
            }
            (false, _) => {}
        }
    }
}
