//! Tests that a correct log order avoids the search and that a wrong one never changes the verdict.

use histories::{Events, History, Operation, Outcome, Position};
use seeds::Stream;

use super::{Witness, of};
use crate::limits::Budget;
use crate::testing::{chance, operations};
use crate::{Cancel, Judgement, Kv, Limits, ModelKind, ModelOptions, NilReads, Verdict};
use crate::{linearizability, normalise};

/// Builds a history in which `place` gives each operation's log position.
fn with_places(operations: &[Operation], place: impl Fn(&Operation) -> Option<u64>) -> History {
    let plain = History::from_operations(operations);
    let mut events = Events::new();
    for event in plain.events.iter() {
        let completes = |one: &&Operation| one.ended.is_some_and(|end| end.index == event.index);
        let change = operations.iter().find(completes).and_then(&place);
        events.push_at(
            event,
            Position {
                change,
                ..Position::default()
            },
        );
    }
    History {
        events,
        ..History::default()
    }
}

fn witness(history: &History) -> Witness {
    let model = Kv::new(None, NilReads::Observe).unwrap();
    let operations = history.operations();
    let parts = normalise::parts(&model, &operations).unwrap();
    let budget = Budget::new(&Limits::default(), &Cancel::new());
    of(&model, &operations, &parts[0], &budget)
}

fn judge(history: &History) -> Judgement {
    let options = ModelOptions::new(ModelKind::Kv);
    linearizability(
        &history.operations(),
        &options,
        &Limits::default(),
        &Cancel::new(),
    )
    .unwrap()
}

#[test]
fn log_positions_are_only_a_hint() {
    // Two appends at once, then a read that shows which was first.
    let row = "0 a a 0 4; 1 a b 1 5; 2 g ba 6 7";
    let places = |places: [Option<u64>; 3]| {
        with_places(&operations(row), move |one| places[one.process as usize])
    };
    for (history, expected) in [
        (places([None, None, None]), Witness::Absent),
        (places([Some(9), Some(8), Some(9)]), Witness::Explains),
        // The read has no position, so it follows the operations that completed before it.
        (places([Some(9), Some(8), None]), Witness::Explains),
        (places([Some(8), Some(9), Some(9)]), Witness::DoesNotFit),
    ] {
        assert_eq!(witness(&history), expected);
        let judgement = judge(&history);
        assert_eq!(judgement.check.verdict, Verdict::Valid);
        let notes = judgement.check.details.iter();
        let notes = notes.filter(|line| line.contains("no order was found"));
        assert_eq!(notes.count(), usize::from(expected == Witness::DoesNotFit));
    }
}

#[test]
fn an_observed_open_update_is_inserted_into_the_order() {
    for (row, expected) in [
        ("0 p a 0 1; 1 a b 2 ?; 2 g ab 3 4", Witness::Explains),
        (
            "0 p a 0 1; 1 a b 2 ?; 3 a c 3 ?; 2 g acb 4 5",
            Witness::Explains,
        ),
        // The open put is revealed only after a later append.
        (
            "0 p a 0 1; 1 p b 2 ?; 3 a c 4 5; 2 g bc 6 7",
            Witness::Explains,
        ),
        // It began after the read had ended.
        ("0 p a 0 1; 2 g ab 2 3; 1 a b 4 ?", Witness::DoesNotFit),
    ] {
        let history = with_places(&operations(row), |one| {
            (one.outcome == Outcome::Ok).then_some(one.invoked.index)
        });
        assert_eq!(witness(&history), expected, "{row}");
    }
}

/// Generates a small random history whose results may be wrong.
fn row(chance: &mut Stream) -> String {
    let mut row = String::new();
    for process in 0..4 + chance.below(3) {
        let begins = chance.below(20);
        let what = ["p a", "a b", "g a", "g ab", "g nil"][chance.below(5) as usize];
        let ends = match chance.chance(1, 6) {
            true => "?".to_owned(),
            false => (begins + 1 + chance.below(8)).to_string(),
        };
        // Give every event a distinct time.
        let number = |time: u64| time * 10 + process;
        let ends = ends
            .parse()
            .map_or(ends.clone(), |time| number(time).to_string());
        row += &format!("{process} {what} {} {ends}; ", number(begins));
    }
    row
}

/// Goal: positions never change a verdict. Method: random positions in valid and invalid histories.
#[test]
fn no_position_changes_a_verdict() {
    let mut seen = [0; 2];
    let mut explained = 0;
    for seed in 0..2_000 {
        let mut chance = chance(seed);
        let operations = operations(&row(&mut chance));
        let places: Vec<u64> = operations.iter().map(|_| chance.below(8)).collect();
        let plain = judge(&History::from_operations(&operations));
        let history = with_places(&operations, |one| Some(places[one.process as usize]));
        explained += u64::from(witness(&history) == Witness::Explains);
        assert_eq!(
            judge(&history).check.verdict,
            plain.check.verdict,
            "{operations:?}"
        );
        seen[usize::from(plain.check.verdict == Verdict::Valid)] += 1;
    }
    assert!(
        seen.iter().all(|&count| count > 200) && explained > 20,
        "{seen:?} {explained}"
    );
}

#[test]
fn large_states_silently_fall_back_to_the_engines() {
    let long = "a".repeat(super::STATE_BYTES_MAX);
    let operations = operations(&format!("0 p {long} 0 1; 1 a b 2 3"));
    let history = with_places(&operations, |one| Some(one.invoked.index));
    assert_eq!(witness(&history), Witness::Absent);
    assert_eq!(judge(&history).check.verdict, Verdict::Valid);
}
