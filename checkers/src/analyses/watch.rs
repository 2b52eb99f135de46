//! Checks that every watcher of a key sees each change once and in order.
//!
//! A watch requests all events from a given revision on. With nil, it resumes after the last event
//! that its process received. Its result lists the events that arrived before it completed.
//!
//! - *Replayed*: an event follows one with the same or a newer revision, or is older than the
//!   requested revision.
//! - *Gaps*: a result skips a revision between the requested one and its last event. The revision
//!   is known from an acknowledged put or another watch.
//! - *Contradictions*: two operations report different values for one revision.
//! - *Revisions went back*: a put's revision is not above that of a put that preceded it.
//! - *Unexpected*: an event has a value that was never put, or was put only later.
//!
//! An event may still be on its way, so a put that no watch returned is counted but is not a
//! violation.

use std::collections::BTreeMap;

use histories::Value;
use rustc_hash::{FxHashMap, FxHashSet};

use super::descriptor::{Descriptor, Start};
use super::op::{Highest, Op, by_key, judge_origin, ops};
use super::tally::Tally;
use crate::models::Object;
use crate::results::{Check, Pattern};
use crate::words::amount;

pub(super) static WATCH: Descriptor = Descriptor {
    name: "watch",
    check: |operations, _| check(&ops(operations)),
    object: Object::Other,
    is_of_transactions: false,
    is_by_key: true,
    implied_by: None,
    start: Start::Empty,
    reads: &["watch", "read", "get"],
    patterns: &[("unexpected", Pattern::OutOfNowhere)],
};

const COUNTS: [&str; 11] = [
    "puts",
    "acknowledged",
    "watches",
    "events",
    "replayed",
    "gaps",
    "contradictions",
    "revisions went back",
    "unexpected",
    "never watched",
    "strange",
];

/// Checks `put`, which returns the revision, and `watch`.
fn check(ops: &[Op]) -> Check {
    let mut tally = Tally::of(&WATCH, &COUNTS);
    for (key, ops) in by_key(ops) {
        let mut stream = Stream::default();
        for op in ops {
            stream.take(op, &mut tally);
        }
        stream.judge_revisions(key, &mut tally);
        stream.judge_watches(key, &mut tally);
    }
    tally.require("acknowledged", "no put was acknowledged with its revision");
    match ["events", "never watched"].map(|name| tally.count(name)) {
        [0, _] => tally.unknown("no watch received an event"),
        [_, 0] => {}
        [_, unwatched] => {
            let puts = amount(unwatched, "acknowledged put");
            tally.unknown(format!("in no watch's answer: {puts}"));
        }
    }
    tally.finish_about("watches")
}

/// A revision and its value.
type Event<'a> = (i64, &'a Value);

struct Watch<'a> {
    op: &'a Op,
    /// The first requested revision, if given.
    from: Option<i64>,
    events: Vec<Event<'a>>,
}

#[derive(Default)]
struct Stream<'a> {
    /// The first put of each value that did not fail.
    puts: FxHashMap<&'a Value, &'a Op>,
    acknowledged: Vec<(&'a Op, Event<'a>)>,
    watches: Vec<Watch<'a>>,
    /// Every observed revision, with its value and the operation that shows it.
    known: BTreeMap<i64, (&'a Value, &'a Op)>,
}

impl<'a> Stream<'a> {
    fn take(&mut self, op: &'a Op, tally: &mut Tally) {
        match &*op.f {
            "put" | "delete" => {
                tally.add("puts", 1);
                let value = if op.is("put") { &op.input } else { &Value::Nil };
                if op.may_have_happened() {
                    self.puts.entry(value).or_insert(op);
                }
                if let Some(revision) = op.done().and(revision(&op.output)) {
                    tally.add("acknowledged", 1);
                    self.acknowledged.push((op, (revision, value)));
                } else if op.is_ok() && op.is("put") {
                    // A delete may have found nothing, and then has no revision.
                    tally.add("strange", 1);
                }
            }
            "watch" if op.done().is_some() => match watch(op) {
                Some(watch) => {
                    tally.add("watches", 1);
                    tally.add("events", watch.events.len());
                    self.watches.push(watch);
                }
                None => tally.add("strange", 1),
            },
            "watch" | "get" | "read" => {}
            _ => tally.add("strange", 1),
        }
    }

    /// Checks that successive puts get increasing revisions, and that each revision has one value.
    fn judge_revisions(&mut self, key: &Value, tally: &mut Tally) {
        let watches = self.watches.iter();
        let events = watches.flat_map(|it| it.events.iter().map(|event| (it.op, *event)));
        let watched: FxHashSet<i64> = events.clone().map(|(_, (revision, _))| revision).collect();
        let newest = Highest::of(&self.acknowledged, |(revision, _)| revision);
        for &(put, (revision, _)) in &self.acknowledged {
            tally.add("never watched", usize::from(!watched.contains(&revision)));
            if let Some((other, (larger, _))) = newest.before(put)
                && larger >= revision
            {
                let text = || {
                    format!("{put} was given the revision {revision}, after {other} had {larger}")
                };
                tally.violation("revisions went back", key, text, &[other, put]);
            }
        }
        for (op, (revision, value)) in self.acknowledged.iter().copied().chain(events) {
            let (other, by) = *self.known.entry(revision).or_insert((value, op));
            if other != value {
                let text =
                    || format!("revision {revision} is {other} for {by} and {value} for {op}");
                tally.violation("contradictions", key, text, &[by, op]);
            }
        }
    }

    fn judge_watches(&self, key: &Value, tally: &mut Tally) {
        // The newest revision that each process has received.
        let mut seen: FxHashMap<u64, i64> = FxHashMap::default();
        for watch @ &Watch { op, from, .. } in &self.watches {
            // An explicit revision restarts the watch.
            let resumed = seen.get(&op.process).copied().filter(|_| from.is_none());
            let asked = from.or_else(|| resumed?.checked_add(1));
            let newest = self.judge_order(key, watch, asked, tally);
            seen.extend(newest.max(resumed).map(|newest| (op.process, newest)));
            for (revision, value) in &watch.events {
                let seen = (op, format_args!("shows {value} at {revision}"));
                judge_origin(key, seen, (self.puts.get(value).copied(), "put"), tally);
            }
        }
    }

    /// Checks that a watch shows each revision from `asked` on, in order. Returns its newest.
    fn judge_order(
        &self,
        key: &Value,
        watch: &Watch<'_>,
        asked: Option<i64>,
        tally: &mut Tally,
    ) -> Option<i64> {
        let op = watch.op;
        let mut shown: Vec<i64> = watch.events.iter().map(|(revision, _)| *revision).collect();
        let mut newest = None;
        for &revision in &shown {
            if let Some(newest) = newest.filter(|newest| revision <= *newest) {
                let text = || format!("{op} shows revision {revision} after {newest}");
                tally.violation("replayed", key, text, &[op]);
            } else if let Some(asked) = asked.filter(|asked| revision < *asked) {
                let text =
                    || format!("{op} shows revision {revision}, but was requested from {asked}");
                tally.violation("replayed", key, text, &[op]);
            }
            newest = newest.max(Some(revision));
        }
        let (from, newest) = (asked.unwrap_or(*shown.first()?), newest?);
        shown.sort_unstable();
        for (revision, &(value, by)) in self.known.range(from..).take_while(|it| *it.0 <= newest) {
            if shown.binary_search(revision).is_err() {
                let text =
                    || format!("{op} leaves out revision {revision} ({value}), known from {by}");
                tally.violation("gaps", key, text, &[op, by]);
            }
        }
        Some(newest)
    }
}

/// Extracts a revision from an integer or a map.
fn revision(value: &Value) -> Option<i64> {
    value.get("revision").unwrap_or(value).as_int()
}

fn watch(op: &Op) -> Option<Watch<'_>> {
    let from = match &op.input {
        Value::Nil => None,
        input => Some(revision(input)?),
    };
    let events = match &op.output {
        Value::Nil => Vec::new(),
        output => output.as_list()?.iter().map(event).collect::<Option<_>>()?,
    };
    Some(Watch { op, from, events })
}

fn event(event: &Value) -> Option<Event<'_>> {
    match event.as_list() {
        Some([revision, value]) => Some((revision.as_int()?, value)),
        _ => Some((event.get("revision")?.as_int()?, event.get("value")?)),
    }
}
