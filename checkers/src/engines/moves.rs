//! Finds a value that was taken from a container, such as a queue or a stack, more often than it had
//! been inserted by then. This holds for any removal order, and needs no search.

use histories::Value;
use rustc_hash::FxHashMap;

use crate::engines::normalise::Part;
use crate::model::{Model, Moves};

/// Finds, in one pass, a value that was taken more often than it had been inserted. Returns the
/// member indexes of its completed takes, which contradict each other regardless of other calls.
pub(crate) fn overdrawn<M: Model>(model: &M, part: &Part<M::Op>) -> Option<Vec<u32>> {
    let held = model.contents(&model.initial(part.key.as_ref()))?;
    let mut left: FxHashMap<Value, usize> = FxHashMap::default();
    for value in held {
        *left.entry(value).or_default() += 1;
    }
    for (position, moment) in part.moments.iter().enumerate() {
        let member = &part.members[(moment >> 1) as usize];
        let returns = moment & 1 == 1;
        match model.moves(&member.op) {
            Some(Moves::Puts(value)) if !returns => {
                *left.entry(value).or_default() += 1;
            }
            Some(Moves::Takes(value)) if returns => {
                let left = left.entry(value).or_default();
                match left.checked_sub(1) {
                    Some(fewer) => *left = fewer,
                    None => return Some(returned(part, position, &member.op)),
                }
            }
            _ => {}
        }
    }
    None
}

/// Returns the members equal to `op` that have returned by `position`.
fn returned<Op: Eq>(part: &Part<Op>, position: usize, op: &Op) -> Vec<u32> {
    let moments = &part.moments[..=position];
    let returned = moments.iter().filter(|moment| *moment & 1 == 1);
    let members = returned.map(|moment| moment >> 1);
    members
        .filter(|&member| part.members[member as usize].op == *op)
        .collect()
}

#[cfg(test)]
mod tests {
    //! Compares the counting rules with the oracle for every container.

    use histories::Value;

    use super::overdrawn;
    use crate::engines::normalise::Part;
    use crate::engines::oracle;
    use crate::engines::search::drop_surplus;
    use crate::model::{Interval, Model, Monitored};
    use crate::models::{FifoQueue, FifoQueueOp, PriorityQueue, PriorityQueueOp, Stack, StackOp};
    use crate::testing::compare::{Comparison, Tally, compare, every, random};
    use crate::testing::{chance, problem, random_intervals};

    const NODES_MAX: u64 = 1_000_000;
    const SEEDS: u64 = 6_000;

    /// Checks that the takes reported by `overdrawn` contradict each other.
    fn overdraws<M: Model>(model: &M, history: &[Interval<M::Op>]) -> Comparison {
        let mut history = history.to_vec();
        history.sort_by_key(|interval| interval.begins);
        let found = overdrawn(model, &Part::of_intervals(None, &history));
        let calls = |calls: Vec<u32>| calls.into_iter().map(|call| call as usize).collect();
        compare(
            model,
            &history,
            found.map(|found| Monitored::Violated(calls(found))),
        )
    }

    /// Checks that `drop_surplus` does not change the verdict.
    fn without_surplus<M: Model>(model: &M, history: &[Interval<M::Op>]) -> Comparison {
        let mut keep = vec![true; history.len()];
        drop_surplus(&problem(model, history, false), &mut keep);
        if keep.iter().all(|keep| *keep) {
            return Comparison::NotApplicable;
        }
        let kept = history.iter().zip(keep).filter(|(_, keep)| *keep);
        let rest: Vec<Interval<M::Op>> = kept.map(|(interval, _)| interval.clone()).collect();
        let holds = |history: &[Interval<M::Op>]| {
            oracle::is_linearizable(model, &model.initial(None), history, NODES_MAX)
                .expect("a small history")
        };
        match (holds(history), holds(&rest)) {
            (true, true) => Comparison::Linearizable,
            (false, false) => Comparison::Violated,
            _ => Comparison::Wrong(format!(
                "{history:#?}\nwithout the surplus takes: {rest:#?}"
            )),
        }
    }

    type Judge<M> = fn(&M, &[Interval<<M as Model>::Op>]) -> Comparison;

    /// Runs `judge` on all histories of three operations and on longer random ones.
    fn tallies<M: Model>(model: &M, ops: &[M::Op], judge: Judge<M>) -> [Tally; 2] {
        let small = every(3, ops, |_| true, |history| judge(model, history));
        let longer = random(SEEDS, |seed| {
            let mut chance = chance(seed);
            let (count, width) = (4 + chance.below(5) as usize, 1 + chance.below(4) as usize);
            let history = random_intervals(&mut chance, count, width, |chance| {
                ops[chance.below(ops.len() as u64) as usize].clone()
            });
            judge(model, &history)
        });
        [small, longer]
    }

    /// Visits every container, with both an empty and a non-empty initial state.
    fn each(judge_with: impl Fn(&dyn Container)) {
        let one = Value::List(vec![Value::Int(1)]);
        for initial in [None, Some(&one)] {
            let values = || [1, 2].map(Value::Int).into_iter();
            let queue =
                values().flat_map(|v| [FifoQueueOp::Enqueue(v.clone()), FifoQueueOp::Dequeue(v)]);
            let rest = [FifoQueueOp::DequeueEmpty, FifoQueueOp::DequeueUnknown];
            judge_with(&(
                FifoQueue::new(initial).unwrap(),
                queue.chain(rest).collect(),
            ));
            let stack = values().flat_map(|v| [StackOp::Push(v.clone()), StackOp::Pop(v)]);
            let rest = [StackOp::PopEmpty, StackOp::PopAny];
            judge_with(&(Stack::new(initial).unwrap(), stack.chain(rest).collect()));
            let queue = [1, 2].into_iter();
            let queue = queue.flat_map(|n| [PriorityQueueOp::Push(n), PriorityQueueOp::Pop(n)]);
            let rest = [PriorityQueueOp::PopEmpty, PriorityQueueOp::PopAny];
            judge_with(&(
                PriorityQueue::new(initial).unwrap(),
                queue.chain(rest).collect(),
            ));
        }
    }

    /// A container model and its operations.
    trait Container {
        fn overdraws(&self) -> [Tally; 2];
        fn without_surplus(&self) -> [Tally; 2];
    }

    impl<M: Model> Container for (M, Vec<M::Op>) {
        fn overdraws(&self) -> [Tally; 2] {
            tallies(&self.0, &self.1, overdraws)
        }

        fn without_surplus(&self) -> [Tally; 2] {
            tallies(&self.0, &self.1, without_surplus)
        }
    }

    /// Goal: taking a value too often is a violation. Method: compare with the oracle on all small
    /// histories and longer random ones, for every container, initially empty or not.
    #[test]
    #[ignore = "slow"]
    fn an_overdrawn_value_is_a_violation() {
        each(|container| {
            for tally in container.overdraws() {
                assert_eq!(tally.wrong, 0, "{:?}", tally.example);
                assert!(tally.violated > 0, "{tally:?}");
            }
        });
    }

    /// Goal: takes of unknown outcome that find nothing make no difference. Method: as above.
    #[test]
    #[ignore = "slow"]
    fn dropping_surplus_takes_preserves_the_verdict() {
        each(|container| {
            for tally in container.without_surplus() {
                tally.assert_right();
            }
        });
    }
}
