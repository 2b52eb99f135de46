//! Tests that a contradiction remains whichever of the unlisted calls took effect.

use crate::engines::oracle;
use crate::explain::context::is_violated;
use crate::limits::Budget;
use crate::model::NilReads;
use crate::models::{Counter, CounterOp};
use crate::testing::{chance, problem, random_intervals};

/// Goal: calls are context only if no choice among them gives a linearization. Method: ask the
/// oracle about every choice. Five additions can have more sums than the model keeps apart.
#[test]
fn no_choice_of_unlisted_calls_is_linearizable() {
    let model = Counter::new(None, NilReads::Observe).unwrap();
    let (mut violated, mut missed) = (0, 0);
    for seed in 0..600 {
        let mut chance = chance(seed);
        let history = random_intervals(&mut chance, 7, 3, |chance| match chance.below(4) {
            0 => CounterOp::Read(chance.below(32) as i64),
            _ => CounterOp::Add(1 << chance.below(6)),
        });
        let core = problem(&model, &history, false);
        let intervals = core.intervals();
        let (listed, others): (Vec<usize>, Vec<usize>) = (0..intervals.len()).partition(|&call| {
            matches!(intervals[call].op, CounterOp::Read(_)) || chance.chance(1, 6)
        });
        let has_order = (0..1 << others.len()).any(|choice| {
            let chosen = (0..).zip(&others).filter(|(bit, _)| choice >> bit & 1 == 1);
            let calls = chosen.map(|(_, call)| call).chain(&listed);
            let rest: Vec<_> = calls.map(|&call| intervals[call].clone()).collect();
            oracle::is_linearizable(&model, &0, &rest, u64::MAX).unwrap()
        });
        let found = is_violated(&core, &listed, &Budget::of_memory(u64::MAX));
        assert!(!(found && has_order), "{listed:?} {intervals:#?}");
        violated += u32::from(found);
        missed += u32::from(!found && !has_order);
    }
    assert!(violated > 200 && missed < 60, "{violated} {missed}");
}
