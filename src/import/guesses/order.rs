//! Lists the other orders in which the operations of a file may have happened.

use std::collections::{HashMap, HashSet};

use checkers::Verdict::{Invalid, Valid};
use checkers::results::Report;
use histories::records::Order;
use histories::{EventType, History, Operation, Point};

use super::{core, reading, rewrite};
use crate::import::choice::Choice;
use crate::import::options::CheckOptions;
use crate::import::readings::{Change, Reading};

/// The wall clocks of two machines may differ by this much.
const SKEW_MS: u64 = 10;

pub(super) fn open(
    history: &History,
    choice: &Choice,
    options: &CheckOptions,
    report: &Report,
) -> Option<Reading> {
    let (form, origin) = (&choice.form, choice.origin.as_deref());
    let is_one_list = origin
        .is_none_or(|it| it.order == Some(Order::Times) && !it.is_reordered && it.files.len() == 1);
    let may_be_skewed = origin.is_some_and(|origin| {
        let files = HashSet::<_>::from_iter(core(report).map(|it| origin.file(it.invoked.index)));
        origin.files.len() > 1 && origin.has_dates && files.len() != 1 && !options.records.one_clock
    });
    let in_turn = "--field time= if they really ran one after the other";
    let (overturns, condition, hint, change) = match report.verdict {
        Invalid if may_be_skewed => (
            Invalid,
            format!("if the clocks of its files differ by up to {SKEW_MS} ms"),
            "--one-clock if all times are from one machine".to_owned(),
            rewrite(|all| {
                retime(all, |[call, end]| {
                    [call, end.saturating_add(SKEW_MS * 1_000_000)]
                })
            }),
        ),
        _ if form.is_order_given => return None,
        Invalid if !form.has_invocations => (
            Invalid,
            "if operations of different clients overlapped, which only invocations could tell"
                .to_owned(),
            format!("record the invocations too; {in_turn}"),
            rewrite(invoke_early),
        ),
        Invalid if form.may_be_joined => (
            Invalid,
            "if the logs of its clients were joined, for no two of them take turns".to_owned(),
            format!("record times; {in_turn}"),
            rewrite(|all| retime(all, |_| [0, 1])),
        ),
        Valid if is_one_list && has_ties(history) => (
            Valid,
            "if events with equal times happened in the order of the file".to_owned(),
            format!(
                "--field time= if so, or else --field time={}",
                origin
                    .and_then(|it| it.time_path.as_deref())
                    .unwrap_or("time")
            ),
            Change::History(Box::new(History::break_ties)),
        ),
        _ => return None,
    };
    Some(reading(overturns, condition, hint, change))
}

/// Returns true if an operation begins at the very time at which one of another process has ended.
fn has_ties(history: &History) -> bool {
    let (events, mut ended, mut has_others) = (&history.events, None, false);
    let (times, kinds) = (events.times_ns(), events.kinds());
    (1..times.len()).any(|at| {
        if times[at] != times[at - 1] {
            (ended, has_others) = (None, false);
            return false;
        }
        ended = ended.or((kinds[at - 1] != EventType::Invoke).then(|| events.process(at - 1)));
        has_others |= ended.is_some_and(|process| process != events.process(at));
        has_others && kinds[at] == EventType::Invoke
    })
}

/// Lets each operation begin as soon as the last one of its client has ended.
fn invoke_early(operations: &mut [Operation]) {
    let mut ends = HashMap::new();
    // The completions are in order, and even steps leave room for a call between two.
    let spans = (1..).zip(&*operations).map(|(step, one)| {
        [
            ends.insert(one.process, 2 * step).map_or(0, |end| end + 1),
            2 * step,
        ]
    });
    set_spans(Vec::from_iter(spans), operations);
}

fn retime(operations: &mut [Operation], change: impl Fn([u64; 2]) -> [u64; 2]) {
    let spans = operations
        .iter()
        .map(|one| change([one.invoked, one.ended.unwrap_or(one.invoked)].map(|it| it.time_ns)));
    set_spans(Vec::from_iter(spans), operations);
}

/// Gives the operations these times, and indexes in the same order.
fn set_spans(spans: Vec<[u64; 2]>, operations: &mut [Operation]) {
    let points = (0..)
        .zip(spans)
        .flat_map(|(at, [call, end])| [(call, false, at), (end, true, at)]);
    let mut points = Vec::<(u64, bool, usize)>::from_iter(points);
    points.sort_unstable();
    for (index, (time_ns, ends, at)) in (0..).zip(points) {
        match (ends, &mut operations[at]) {
            (false, one) => one.invoked = Point { index, time_ns },
            (true, one) => one.ended = one.ended.map(|_| Point { index, time_ns }),
        }
    }
}
