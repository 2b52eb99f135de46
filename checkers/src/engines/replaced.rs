//! Finds values that were replaced more often than they were written.
//!
//! An operation that reads a value and writes a different one consumes it. The value must be
//! written again before the next read. So completed replacements of a value never outnumber its
//! invoked writes, plus one if it is the initial value. This detects lost updates without a search,
//! regardless of how many other transactions were pending.

use histories::Value;
use rustc_hash::FxHashMap;

use crate::engines::normalise::Part;
use crate::model::{Model, Touches};

/// A `(location, value)` pair.
type Held = (Value, Value);

/// Finds, in one pass, a value that was replaced more often than it had been written. Returns the
/// member indexes of the completed operations that replaced it. Returns `None` if there is no such
/// value or the model gives no `touches` hint.
pub(crate) fn too_often<M: Model>(
    model: &M,
    start: &M::State,
    part: &Part<M::Op>,
) -> Option<Vec<u32>> {
    let touches = part.members.iter().map(|member| model.touches(&member.op));
    let touches: Vec<Touches> = touches.collect::<Option<_>>()?;
    // The reads of the operations that are legal at the start show the initial values.
    let members = part.members.iter().zip(&touches);
    let possible = members.filter(|(member, _)| model.step(start, &member.op).is_some());
    let finds = possible.flat_map(|(_, touched)| &touched.finds);
    let at_start: FxHashMap<&Value, &Value> = finds.map(|(place, value)| (place, value)).collect();
    let may_begin_with =
        |(place, value): &Held| at_start.get(place).is_none_or(|held| *held == value);
    // How often each value was written and not yet replaced.
    let mut left: FxHashMap<&Held, usize> = FxHashMap::default();
    for (position, moment) in part.moments.iter().enumerate() {
        let touched = &touches[(moment >> 1) as usize];
        let returns = moment & 1 == 1;
        let changed = match returns {
            true => replaced(touched),
            false => written(touched),
        };
        for held in changed {
            let left = left
                .entry(held)
                .or_insert_with(|| usize::from(may_begin_with(held)));
            match (returns, left.checked_sub(1)) {
                (false, _) => *left += 1,
                (true, Some(fewer)) => *left = fewer,
                (true, None) => {
                    return Some(replacers(held, &part.moments[..=position], &touches));
                }
            }
        }
    }
    None
}

/// Returns the values that an operation replaces, according to the model's hints.
pub(crate) fn by<M: Model>(model: &M, op: &M::Op) -> Vec<Held> {
    let touched = touched(model, op);
    let held = touched.iter().flat_map(replaced);
    held.cloned().collect()
}

/// Returns whether an operation may write `held` without having read it.
pub(crate) fn writes<M: Model>(model: &M, op: &M::Op, held: &Held) -> bool {
    touched(model, op).is_none_or(|touched| written(&touched).contains(&held))
}

/// Returns an operation's reads and writes. Falls back to the hints for single-value models.
fn touched<M: Model>(model: &M, op: &M::Op) -> Option<Touches> {
    let pair = |value: Option<Value>| value.map(|value| (Value::Nil, value)).into_iter().collect();
    model.touches(op).or_else(|| {
        let (found, left) = (model.observed(op), model.written(op));
        (found.is_some() || left.is_some()).then(|| Touches {
            finds: pair(found),
            leaves: pair(left),
        })
    })
}

/// Returns the values that an operation reads and then overwrites with a different value.
fn replaced(touched: &Touches) -> Vec<&Held> {
    let is_replaced = |held: &&Held| {
        touched
            .leaves
            .iter()
            .any(|left| left.0 == held.0 && left.1 != held.1)
    };
    let mut replaced: Vec<&Held> = touched.finds.iter().filter(is_replaced).collect();
    // A value that is read twice is replaced only once.
    replaced.sort_unstable();
    replaced.dedup();
    replaced
}

/// Returns the values that an operation writes without having read them at that location.
fn written(touched: &Touches) -> Vec<&Held> {
    let is_new = |held: &&Held| !touched.finds.contains(held);
    touched.leaves.iter().filter(is_new).collect()
}

/// Returns the members that replaced `held` and returned within `moments`.
fn replacers(held: &Held, moments: &[u32], touches: &[Touches]) -> Vec<u32> {
    let returned = moments.iter().filter(|moment| *moment & 1 == 1);
    let members = returned.map(|moment| moment >> 1);
    members
        .filter(|member| replaced(&touches[*member as usize]).contains(&held))
        .collect()
}

#[cfg(test)]
mod tests {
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
                let any = |chance: &mut seeds::Stream| {
                    ops[chance.below(ops.len() as u64) as usize].clone()
                };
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
}
