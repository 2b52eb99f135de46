//! Tests that the headline, the markers and the explanation blame the same, right operations.

use std::collections::BTreeSet;

use histories::{EventType, History, Position, Process, Value};
use seeds::Stream;

use crate::judge::linearizability;
use crate::limits::{Cancel, Limits};
use crate::models::{ModelKind, ModelOptions};
use crate::results::Counterexample;
use crate::testing::{chance, operations};

/// Two concurrent writes, and then two reads that disagree on which came last.
const DISPUTE: &str = "0 w 1 0 2; 1 w 2 1 3; 2 r 1 4 6; 3 r 2 5 7";

/// Returns the headline and the counterexample.
fn explained(history: &History) -> Option<(String, Counterexample)> {
    let options = ModelOptions {
        initial: Some(Value::Int(0)),
        ..ModelOptions::new(ModelKind::CasRegister)
    };
    let judged = linearizability(
        &history.operations(),
        &options,
        &Limits::default(),
        &Cancel::new(),
    )
    .unwrap();
    judged.check.reason.zip(judged.counterexample)
}

fn marked_processes(found: &Counterexample) -> Vec<usize> {
    Vec::from_iter(
        found
            .suspects()
            .map(|place| found.core[place].operation.process as usize),
    )
}

fn named_processes(sentence: &str) -> Vec<usize> {
    let names = sentence.split("by process ").skip(1);
    Vec::from_iter(names.map(|name| name[..1].parse::<usize>().unwrap()))
}

#[test]
fn either_of_two_reads_may_be_at_fault() {
    // The values of the suspects, the likeliest first.
    for (sequel, expected) in [("; 4 r 1 8 9", [2, 1]), ("; 4 r 2 8 9", [1, 2])] {
        let history = History::from_operations(&operations(&format!("{DISPUTE}{sequel}")));
        let (headline, found) = explained(&history).unwrap();
        let values = found
            .suspects()
            .map(|place| found.core[place].operation.output.clone());
        assert_eq!(
            Vec::from_iter(values),
            expected.map(Value::Int),
            "{headline}"
        );
        assert!(headline.ends_with("either may be at fault"), "{headline}");
    }
}

#[test]
fn reads_that_agree_do_not_clear_each_other() {
    let row = "0 w 1 0 2; 1 w 2 1 3; 2 r 1 4 5; 2 r 1 6 7; 3 r 2 8 9; 3 r 2 10 11";
    let (headline, _) = explained(&History::from_operations(&operations(row))).unwrap();
    assert_eq!(
        BTreeSet::from_iter(named_processes(&headline)),
        [2, 3].into()
    );
}

#[test]
fn log_positions_tell_which_read_is_at_fault() {
    for (positions, stale) in [([7, 8, 7, 8], 2), ([8, 7, 8, 7], 3)] {
        let mut history = History::default();
        for event in History::from_operations(&operations(DISPUTE)).events.iter() {
            let position = match (event.kind, &event.process) {
                (EventType::Ok, &Process::Client(client)) => {
                    Position::of_change(positions[client as usize])
                }
                _ => Position::default(),
            };
            history.events.push_at(event, position);
        }
        let (headline, found) = explained(&history).unwrap();
        assert_eq!(marked_processes(&found), [stale], "{found:#?}");
        assert_eq!(named_processes(&headline), [stale]);
        assert_eq!(named_processes(&found.explanation[0])[0], stale);
    }
}

/// A read, a write or a compare-and-set. Its place in the history is its process.
#[derive(Debug, Clone, Copy)]
struct Call {
    finds: Option<u64>,
    leaves: Option<u64>,
    begins: u64,
    ends: u64,
}

/// Runs calls on a register that sometimes serves its previous value.
fn random_calls(stream: &mut Stream) -> Vec<Call> {
    let (mut values, distinct) = ([0, 0], 2 + stream.below(8));
    Vec::from_iter((0..8).map(|process| {
        let kind = stream.below(6);
        let finds = (kind >= 2).then(|| values[usize::from(stream.chance(1, 3))]);
        let leaves = (kind <= 2).then_some(1 + process % distinct);
        values = leaves.map_or(values, |value| [value, values[0]]);
        // The last digit keeps the times distinct.
        let begins = 10 * (process + 4 - stream.below(3)) + process;
        let ends = 10 * (process + 5 + stream.below(2)) + process;
        Call {
            finds,
            leaves,
            begins,
            ends,
        }
    }))
}

/// Tries every order. Calls that end after `now` need not be placed.
fn has_order(calls: &[Call], value: u64, now: u64) -> bool {
    let deadline = calls.iter().map(|call| call.ends).min().unwrap_or(u64::MAX);
    deadline > now
        || (0..calls.len()).any(|place| {
            let mut rest = calls.to_vec();
            let next = rest.remove(place);
            next.begins <= deadline
                && next.finds.is_none_or(|found| found == value)
                && has_order(&rest, next.leaves.unwrap_or(value), now)
        })
}

/// Goal: all parts name the same suspects, none is missing or innocent, and each stated ordering is
/// forced. Method: compare the sentences about random histories with a search of all orders.
#[test]
#[ignore = "slow, in CI"]
fn the_blame_agrees_with_a_search_of_all_orders() {
    let (mut violations, mut disputes) = (0, 0);
    for seed in 0..3_000 {
        let calls = random_calls(&mut chance(seed));
        let row = String::from_iter(calls.iter().enumerate().map(|(process, call)| {
            let what = match (call.finds, call.leaves) {
                (Some(old), Some(new)) => format!("c {old}:{new}"),
                (Some(value), None) => format!("r {value}"),
                (None, value) => format!("w {}", value.unwrap()),
            };
            format!("{process} {what} {} {};", call.begins, call.ends)
        }));
        let Some((headline, found)) = explained(&History::from_operations(&operations(&row)))
        else {
            continue;
        };
        let context = format!("{row}\n{headline}\n{:#?}", found.explanation);
        let marked = marked_processes(&found);
        assert_eq!(named_processes(&headline), marked, "{context}");
        let named = named_processes(&found.explanation.concat());
        assert!(
            marked.iter().all(|process| named.contains(process)),
            "{context}"
        );

        let bounded = found.core.iter().filter(|core| core.is_bounded());
        let bounded = Vec::from_iter(bounded.map(|core| core.operation.process as usize));
        let last = *bounded
            .iter()
            .max_by_key(|process| calls[**process].ends)
            .unwrap();
        let fits_from = |process: usize, begins| {
            let mut moved = calls.clone();
            moved[process].begins = begins;
            // The reads outside the counterexample may be stale too.
            for (other, call) in moved.iter_mut().enumerate() {
                let only_reads = call.leaves.is_none() || call.leaves == call.finds;
                if only_reads && !bounded.contains(&other) {
                    (call.finds, call.leaves) = (None, None);
                }
            }
            has_order(&moved, 0, calls[last].ends)
        };
        let suspects = BTreeSet::from_iter(bounded.iter().copied().filter(|&process| {
            process == last || calls[process].finds.is_some() && fits_from(process, 0)
        }));
        violations += 1;
        if suspects.len() == 1 {
            let subjects = named_processes(&found.explanation[0]);
            if found.explanation[0].starts_with("stale read") {
                assert_eq!(marked, subjects[..1], "{context}");
            }
            let is_race = |pair: &[usize]| calls[pair[0]].finds == calls[pair[1]].finds;
            assert!(marked.windows(2).all(is_race), "{context}");
            continue;
        }
        disputes += 1;
        assert_eq!(BTreeSet::from_iter(marked.clone()), suspects, "{context}");
        for (&suspect, sentence) in marked.iter().zip(&found.explanation) {
            let is_true = match named_processes(sentence)[..] {
                [late, missed] => {
                    let ends = calls[missed].ends;
                    late == suspect
                        && ends < calls[late].begins
                        && fits_from(late, ends)
                        && !fits_from(late, ends + 1)
                }
                [wrong] => wrong == suspect && !fits_from(wrong, 0),
                _ => false,
            };
            assert!(is_true, "{context}");
        }
    }
    println!("{violations} violations, {disputes} with several suspects");
    assert!(violations > 500 && disputes > 50);
}
