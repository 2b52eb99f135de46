//! Compares the replacement rule with the oracle.

use super::too_often;
use crate::engines::normalise::Part;
use crate::model::{Interval, Model, Monitored, NilReads};
use crate::models::MultiRegister;
use crate::testing::compare::{Comparison, Tally, compare, every, random};
use crate::testing::{chance, random_intervals, samples};

const SEEDS: u64 = 3_000;

type Op = <MultiRegister as Model>::Op;

/// Transactions that read and write one register or two.
fn transactions(model: &MultiRegister) -> Vec<Op> {
    let steps = [
        "[[:r x 0] [:w x 1]]",
        "[[:r x 1] [:r x 1] [:w x 2]]",
        "[[:r x 2] [:w x 1] [:r y 0]]",
        "[[:r x 1] [:w x 1]]",
        "[[:r x 1] [:r y 0] [:w y 1] [:w x 0]]",
        "[[:w x 1]]",
        "[[:r x 1]]",
    ];
    let row: Vec<String> = steps
        .map(|steps| format!("txn {steps} -> {steps}"))
        .to_vec();
    let parse = |operation| {
        model
            .parse(operation)
            .expect("a transaction")
            .expect("with steps")
    };
    samples(&row.join("; ")).iter().map(parse).collect()
}

fn judge(model: &MultiRegister, history: &[Interval<Op>]) -> Comparison {
    let mut history = history.to_vec();
    history.sort_by_key(|interval| interval.begins);
    let found = too_often(
        model,
        &model.initial(None),
        &Part::of_intervals(None, &history),
    );
    let calls = |calls: Vec<u32>| calls.into_iter().map(|call| call as usize).collect();
    compare(
        model,
        &history,
        found.map(|found| Monitored::Violated(calls(found))),
    )
}

/// Goal: replacing a value too often is a violation. Method: compare with the oracle on all small
/// histories and longer random ones, from two initial states.
#[test]
#[ignore = "slow"]
fn replacing_a_value_too_often_is_a_violation() {
    for initial in ["{x 0, y 0}", "{x 1}"] {
        let initial = histories::edn::parse_value(initial).expect("a map");
        let model =
            MultiRegister::new(Some(&initial), NilReads::Observe).expect("a map of registers");
        let ops = transactions(&model);
        let small = every(3, &ops, |_| true, |history| judge(&model, history));
        let longer = random(SEEDS, |seed| {
            let mut chance = chance(seed);
            let (count, width) = (4 + chance.below(3) as usize, 1 + chance.below(4) as usize);
            let any =
                |chance: &mut seeds::Stream| ops[chance.below(ops.len() as u64) as usize].clone();
            judge(&model, &random_intervals(&mut chance, count, width, any))
        });
        for tally in [small, longer] {
            let Tally {
                wrong,
                violated,
                example,
                ..
            } = tally;
            assert_eq!(wrong, 0, "{}", example.unwrap_or_default());
            assert!(violated > 100, "only {violated} were found");
        }
    }
}
