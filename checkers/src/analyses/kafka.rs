//! Checks logs with offsets: each offset has one message, each message has one offset for each
//! send of it, and polls skip no messages.
//!
//! - `send` has the log as its key, takes the message and returns `[offset message]`.
//! - `poll` takes a map from log to first offset and returns a map from log to a list of
//!   `[offset message]`.
//! - `commit` takes a map from log to offset, and `list` returns such a map.

use std::collections::{BTreeMap, BTreeSet};

use histories::Value;
use rustc_hash::{FxHashMap, FxHashSet};

use super::descriptor::{Descriptor, Start};
use super::op::{Op, judge_origin, ops};
use super::tally::Tally;
use crate::models::Object;
use crate::results::{Check, Pattern};
use crate::words::amount;

pub(super) static KAFKA: Descriptor = Descriptor {
    name: "kafka",
    aliases: &[],
    check: |operations, context| check(&ops(operations), context.settled_index),
    object: Object::Other,
    is_of_transactions: false,
    is_by_key: false,
    implied_by: None,
    start: Start::Empty,
    reads: &[],
    patterns: &[
        ("lost", Pattern::LostWrite),
        ("duplicated", Pattern::AppliedTwice),
        ("unexpected", Pattern::OutOfNowhere),
        ("reordered", Pattern::OrderReversed),
    ],
};

const COUNTS: [&str; 15] = [
    "sends",
    "acknowledged",
    "polls",
    "last polls",
    "polled",
    "never polled",
    "lost",
    "gaps",
    "reordered",
    "duplicated",
    "inconsistent offsets",
    "offsets went back",
    "stale commits",
    "unexpected",
    "strange",
];

/// An offset and its message.
type Entry<'a> = (i64, &'a Value);

/// The observations of one log.
#[derive(Default)]
struct Log<'a> {
    /// The sends of each message that did not fail.
    sends: FxHashMap<&'a Value, Vec<&'a Op>>,
    /// The message at each offset, with the operation that observed it.
    at: BTreeMap<i64, (&'a Value, &'a Op)>,
    acknowledged: Vec<(&'a Op, Entry<'a>)>,
    /// Each poll with its requested offset and the messages it returned.
    polls: Vec<(&'a Op, i64, Vec<Entry<'a>>)>,
    /// The commits that did not fail.
    commits: Vec<(&'a Op, i64)>,
    lists: Vec<(&'a Op, Option<i64>)>,
}

/// Checks `send`, `poll`, `commit` and `list`.
fn check(ops: &[Op], settled_index: Option<u64>) -> Check {
    let mut tally = Tally::of(&KAFKA, &COUNTS);
    let mut logs = BTreeMap::new();
    for op in ops {
        if add_to_logs(op, &mut logs, &mut tally).is_none() {
            tally.add("strange", 1);
        }
    }
    for (key, log) in &mut logs {
        log.judge_offsets(key, &mut tally);
        log.judge_polls(key, &mut tally);
        log.judge_sends(key, &mut tally);
        log.judge_commits(key, &mut tally);
        log.judge_end(key, settled_index, &mut tally);
    }
    tally.require("acknowledged", "no send was acknowledged");
    if tally.count("last polls") == 0 {
        tally.unknown("nothing was polled from the beginning after the last send");
    } else if let count @ 1.. = tally.count("never polled") {
        let messages = amount(count, "acknowledged message");
        tally.unknown(format!("no poll returned {messages}"));
    }
    tally.finish_about("logs")
}

/// Adds an operation to the logs it refers to. Returns `None` if it is unrecognized or malformed.
fn add_to_logs<'a>(
    op: &'a Op,
    logs: &mut BTreeMap<&'a Value, Log<'a>>,
    tally: &mut Tally,
) -> Option<()> {
    let of_log = |found: &'a [(Value, Value)], key: &Value| found.iter().find(|it| it.0 == *key);
    match &*op.f {
        "send" => {
            tally.add("sends", 1);
            let log = logs.entry(op.key.as_ref()?).or_default();
            if op.may_have_happened() {
                log.sends.entry(&op.input).or_default().push(op);
            }
            if op.is_ok() {
                log.acknowledged.push((op, entry(&op.output)?));
                tally.add("acknowledged", 1);
            }
        }
        "poll" if op.is_ok() => {
            tally.add("polls", 1);
            let (asked, found) = (map(&op.input)?, map(&op.output)?);
            let unasked = found.iter().filter(|it| of_log(asked, &it.0).is_none());
            for (key, _) in asked.iter().chain(unasked) {
                let entries = of_log(found, key).map_or(Some(&[][..]), |it| it.1.as_list())?;
                let entries: Vec<_> = entries.iter().map(entry).collect::<Option<_>>()?;
                tally.add("polled", entries.len());
                // A log that was not asked for may start anywhere.
                let from = match (of_log(asked, key), entries.first()) {
                    (Some((_, from)), _) => from.as_int()?,
                    (None, Some((first, _))) => *first,
                    (None, None) => continue,
                };
                logs.entry(key).or_default().polls.push((op, from, entries));
            }
        }
        "commit" => {
            for (key, offset) in map(&op.input)? {
                let commit = op.may_have_happened().then_some((op, offset.as_int()?));
                logs.entry(key).or_default().commits.extend(commit);
            }
        }
        "list" if op.is_ok() => {
            let found = map(&op.output)?;
            for key in op.input.as_list()? {
                let offset = match of_log(found, key) {
                    None | Some((_, Value::Nil)) => None,
                    Some((_, offset)) => Some(offset.as_int()?),
                };
                logs.entry(key).or_default().lists.push((op, offset));
            }
        }
        "poll" | "list" => {}
        _ => return None,
    }
    Some(())
}

fn entry(value: &Value) -> Option<Entry<'_>> {
    match value.as_list()? {
        [offset, message] => Some((offset.as_int()?, message)),
        _ => None,
    }
}

fn map(value: &Value) -> Option<&[(Value, Value)]> {
    match value {
        Value::Map(entries) => Some(entries),
        _ => None,
    }
}

impl Log<'_> {
    /// Checks that each offset has one message, and that each message was sent often enough.
    fn judge_offsets(&mut self, key: &Value, tally: &mut Tally) {
        let polls = self.polls.iter();
        let polled = polls.flat_map(|(poll, _, entries)| entries.iter().map(|it| (*poll, *it)));
        let mut places: FxHashMap<&Value, BTreeSet<i64>> = FxHashMap::default();
        for (by, (offset, message)) in self.acknowledged.iter().copied().chain(polled) {
            let sends = self.sends.get(message).map_or(&[][..], Vec::as_slice);
            let seen = (by, format_args!("found {message}"));
            judge_origin(key, seen, (sends.first().copied(), "sent"), tally);
            let (known, first) = *self.at.entry(offset).or_insert((message, by));
            if known != message {
                let text =
                    || format!("at offset {offset} {first} has {known} and {by} has {message}");
                tally.violation("inconsistent offsets", key, text, &[first, by]);
            }
            let places = places.entry(message).or_default();
            if places.len() < sends.len().max(1) {
                places.insert(offset);
            } else if let Some(place) = places.first().filter(|_| !places.contains(&offset)) {
                let text = || format!("{message} is at offset {place} and at {offset}");
                tally.violation("duplicated", key, text, &[by]);
            }
        }
    }

    /// Checks that each poll returns messages in order and skips no known message.
    fn judge_polls(&self, key: &Value, tally: &mut Tally) {
        for &(poll, mut expected, ref entries) in &self.polls {
            for &(offset, message) in entries {
                if offset < expected {
                    let last = expected - 1;
                    let text = || format!("{poll} got offset {offset} ({message}) after {last}");
                    tally.violation("reordered", key, text, &[poll]);
                    continue;
                }
                if let Some((at, &(lost, by))) = self.at.range(expected..offset).next() {
                    let text = || {
                        format!(
                            "{poll} left out {lost} at offset {at}, and got {message} at {offset}"
                        )
                    };
                    tally.violation("gaps", key, text, &[poll, by]);
                }
                expected = offset.saturating_add(1);
            }
        }
    }

    /// Checks that the sends of each process get increasing offsets, and counts those never polled.
    fn judge_sends(&self, key: &Value, tally: &mut Tally) {
        let entries = self.polls.iter().flat_map(|(_, _, entries)| entries);
        let polled: FxHashSet<&Entry<'_>> = entries.collect();
        let mut last = FxHashMap::default();
        for &(send, (offset, message)) in &self.acknowledged {
            let is_polled = polled.contains(&(offset, message));
            tally.add("never polled", usize::from(!is_polled));
            let before = last.insert(send.process, (send, offset));
            if let Some((first, at)) = before.filter(|(_, at)| *at >= offset) {
                let text = || {
                    format!("{first} was given offset {at}, and then {send} ({message}) {offset}")
                };
                tally.violation("offsets went back", key, text, &[first, send]);
            }
        }
    }

    /// Checks that `list` returns the last committed offset or a higher one. Not every system
    /// promises this immediately, so a stale result is reported but is not a violation.
    fn judge_commits(&self, key: &Value, tally: &mut Tally) {
        for &(list, listed) in &self.lists {
            let commits = self.commits.iter().copied();
            let (before, pending): (Vec<_>, Vec<_>) = commits.partition(|it| it.0.precedes(list));
            // Commits may overlap or move backwards. Any commit that no other certainly follows may
            // be the last, so take the smallest offset among those.
            let latest = before.last().map(|(commit, _)| commit.began());
            let may_be_last = before.iter().filter(|(commit, _)| commit.done() >= latest);
            if let Some(&(commit, offset)) = may_be_last.min_by_key(|(_, offset)| *offset)
                && listed < Some(offset)
                && !pending.iter().any(|(_, offset)| Some(*offset) == listed)
            {
                let found = listed.map_or("nothing".to_owned(), |listed| listed.to_string());
                let text = || format!("{commit} committed {offset}, and then {list} found {found}");
                tally.harmless("stale commits", key, text, &[commit, list]);
            }
        }
    }

    /// Checks that a final poll is empty only if no message is known at or after its offset.
    fn judge_end(&self, key: &Value, settled_index: Option<u64>, tally: &mut Tally) {
        let sent = self.acknowledged.iter().filter_map(|(send, _)| send.done());
        let settled = settled_index.or(sent.max()).unwrap_or(0);
        for &(poll, from, ref entries) in &self.polls {
            if !entries.is_empty() || poll.began() < settled {
                continue;
            }
            tally.add("last polls", 1);
            // A send with an unknown outcome may have begun only after this poll.
            let last_send = |message| self.sends.get(message)?.last();
            let is_later = |message| last_send(message).is_some_and(|send| poll.precedes(send));
            let mut known = self.at.range(from..);
            let lost = known.find(|(_, (message, by))| by.precedes(poll) || !is_later(*message));
            if let Some((offset, &(message, by))) = lost {
                let text = || {
                    format!(
                        "{message} at offset {offset}, known by {by}, is lost: {poll} polled from \
                         {from} and got nothing"
                    )
                };
                tally.violation("lost", key, text, &[by, poll]);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use histories::{Operation, Outcome, Point};

    use super::*;
    use crate::results::Verdict;

    /// Parses operations separated by `;`: `0-1 p3 send 7@0`, `send? 7`, `poll 0: 7@0 8@1`,
    /// `commit 1`, `list 1`. All use one log. The process is 0 unless `pN` is given.
    fn operations(row: &str) -> Vec<Op> {
        row.split(';').map(operation).map(Op).collect()
    }

    fn operation(text: &str) -> Operation {
        let mut words: Vec<&str> = text.split_whitespace().collect();
        let (from, to) = words.remove(0).split_once('-').expect("two events");
        let process = words[0]
            .strip_prefix('p')
            .and_then(|number| number.parse().ok());
        if process.is_some() {
            words.remove(0);
        }
        let (f, rest) = (words[0], &words[1..]);
        let int = |word: &str| Value::Int(word.parse().expect("a number"));
        let at = |word: &&str| {
            let (message, offset) = word.split_once('@').expect("an offset");
            Value::List(vec![int(offset), int(message)])
        };
        let of_log = |value| Value::Map(vec![("k".into(), value)]);
        let (input, output) = match f {
            "send" => (
                int(rest[0].split('@').next().expect("a message")),
                at(&rest[0]),
            ),
            "send?" => (int(rest[0]), Value::Nil),
            "poll" => (
                of_log(int(rest[0].trim_end_matches(':'))),
                of_log(Value::List(rest[1..].iter().map(at).collect())),
            ),
            "commit" => (of_log(int(rest[0])), Value::Nil),
            _ => (Value::List(vec!["k".into()]), of_log(int(rest[0]))),
        };
        let point = |index: &str| {
            let index = index.parse().expect("an event");
            Point {
                index,
                time_ns: index,
            }
        };
        Operation {
            process: process.unwrap_or(0),
            f: f.trim_end_matches('?').into(),
            key: f.starts_with("send").then(|| "k".into()),
            input,
            output,
            outcome: if f == "send?" {
                Outcome::Info
            } else {
                Outcome::Ok
            },
            invoked: point(from),
            ended: Some(point(to)),
            node: None,
            error: None,
            path: Vec::new(),
            line: None,
        }
    }

    #[test]
    fn logs_must_keep_each_message_at_its_offset() {
        use Verdict::{Invalid, Unknown, Valid};
        let end = "; 80-81 poll 0: 7@0 8@1; 82-83 poll 2:";
        let rows = [
            ("0-1 send 7@0; 2-3 send 8@1", end, Valid, ""),
            // Offsets need not be consecutive.
            (
                "0-1 send 7@0; 2-3 send 8@5",
                "; 80-81 poll 0: 7@0 8@5; 82-83 poll 6:",
                Valid,
                "",
            ),
            // An early empty poll is not a loss.
            ("0-1 send 7@0; 2-3 send 8@1; 4-5 poll 0:", end, Valid, ""),
            ("0-9 send? 7; 2-3 send 8@1", end, Valid, ""),
            ("0-9 send? 9; 2-3 send 7@0; 4-5 send 8@1", end, Valid, ""),
            (
                "0-1 send 7@0; 2-3 send 8@1; 4-5 commit 1; 6-7 list 0",
                end,
                Valid,
                "",
            ),
            (
                "0-1 send 7@0; 2-3 send 8@1",
                "",
                Unknown,
                "nothing was polled",
            ),
            (
                "0-1 send 7@0; 2-3 send 8@1",
                "; 80-81 poll 2:",
                Unknown,
                "no poll returned 2 acknowledged messages",
            ),
            (
                "0-1 send 7@0; 2-3 send 8@1",
                "; 80-81 poll 0: 7@0; 82-83 poll 1:",
                Invalid,
                "lost (1)",
            ),
            (
                "0-1 send 7@0; 2-3 send 8@1",
                "; 80-81 poll 0: 8@1; 82-83 poll 2:",
                Invalid,
                "gaps (1)",
            ),
            (
                "0-1 send 7@0; 2-3 send 8@1; 4-5 poll 0: 8@1 7@0",
                end,
                Invalid,
                "reordered (1)",
            ),
            (
                "0-1 send 7@0; 2-3 send 8@1; 4-5 poll 1: 7@0",
                end,
                Invalid,
                "reordered (1)",
            ),
            (
                "0-1 send 7@0; 2-3 send 8@0",
                "; 80-81 poll 0: 7@0; 82-83 poll 1:",
                Invalid,
                "inconsistent",
            ),
            (
                "0-1 send 7@0; 2-3 send 8@1; 4-5 poll 0: 7@0 8@1 7@2",
                end,
                Invalid,
                "duplicated",
            ),
            (
                "0-1 send 7@0; 2-3 send 8@1; 4-5 poll 0: 9@0",
                end,
                Invalid,
                "unexpected",
            ),
            (
                "0-1 send 7@1; 2-3 send 8@0",
                "; 80-81 poll 0: 8@0 7@1; 82-83 poll 2:",
                Invalid,
                "offsets went back",
            ),
            (
                "0-1 p1 send 7@1; 2-3 p2 send 8@0",
                "; 80-81 poll 0: 8@0 7@1; 82-83 poll 2:",
                Valid,
                "",
            ),
        ];
        for (row, end, verdict, expected_reason) in rows {
            let check = check(&operations(&format!("{row}{end}")), Some(80));
            assert_eq!(check.verdict, verdict, "{row}: {check:?}");
            assert!(
                check
                    .reason
                    .clone()
                    .unwrap_or_default()
                    .contains(expected_reason),
                "{row}: {check:?}"
            );
        }
    }

    #[test]
    fn a_message_cannot_be_polled_before_it_is_sent() {
        let row = "0-1 poll 0: 7@0; 2-3 send 7@0; 4-5 poll 1:";
        let reason = check(&operations(row), None).reason.unwrap_or_default();
        assert!(reason.contains("which was sent later"), "{reason}");
    }

    #[test]
    fn a_message_may_have_one_offset_for_each_send() {
        for (polls, verdict) in [
            ("4-5 poll 0: 7@0 7@1; 6-7 poll 2:", Verdict::Valid),
            ("4-5 poll 0: 7@0 7@1 7@2; 6-7 poll 3:", Verdict::Invalid),
            ("4-5 poll 0: 7@0; 6-7 poll 1:", Verdict::Invalid),
            ("4-5 poll 0: 7@0; 6-7 poll 2:", Verdict::Unknown),
            (
                "4-5 poll 0: 7@0 7@1; 6-7 poll 0:; 8-9 send? 7",
                Verdict::Invalid,
            ),
            (
                "4-5 poll 0: 7@0 7@1; 6-7 poll 2:; 8-9 send? 7; 10-11 poll 2: 7@2",
                Verdict::Valid,
            ),
        ] {
            let row = format!("0-1 send 7@0; 2-3 send 7@1; {polls}");
            let check = check(&operations(&row), None);
            assert_eq!(check.verdict, verdict, "{row}: {check:?}");
        }
    }

    #[test]
    fn a_poll_cannot_lose_a_message_that_was_sent_after_it() {
        let start = "0-1 send 7@0; 2-3 poll 0: 7@0; 4-5 poll 1:; 6-7 send? 8; 8-9 poll 1: 8@1";
        for (end, verdict) in [("", Verdict::Valid), ("; 10-11 poll 1:", Verdict::Invalid)] {
            let check = check(&operations(&format!("{start}{end}")), None);
            assert_eq!(check.verdict, verdict, "{check:?}");
        }
    }
}
