//! What the stack and the queues share.

use std::fmt::Display;

use histories::Value;
use rustc_hash::FxHashSet;

use crate::model::{Model, Moves, brief};

/// How many elements of a container are shown.
const SHOWN_MAX: usize = 20;

/// Returns the elements of a list without nil, which stands for an empty container.
pub(super) fn elements(list: &Value) -> Option<Vec<Value>> {
    let elements = list.as_list()?;
    (!elements.contains(&Value::Nil)).then(|| elements.to_vec())
}

/// Implements `Model::unobserved` for a container.
///
/// An element can be left out of any linearization, with its insertion and its removal, if any. The
/// other elements leave in the same order, and the container is only empty more often. So an open
/// insertion can be dropped if no completed removal can have taken its element, and an open removal
/// if it can only have taken the element of an open insertion.
pub(super) fn unobserved<M: Model>(
    model: &M,
    starts: &[M::State],
    completed: &[&M::Op],
    open: &[&M::Op],
) -> Vec<bool> {
    let held = starts.iter().filter_map(|start| model.contents(start));
    let mut put: FxHashSet<Value> = held.flatten().collect();
    let mut taken = FxHashSet::default();
    let mut found_empty = false;
    for op in completed {
        match model.moves(op) {
            Some(Moves::Puts(value)) => _ = put.insert(value),
            Some(Moves::Takes(value)) => _ = taken.insert(value),
            Some(Moves::TakesAny) => return vec![false; open.len()],
            None => found_empty = true,
        }
    }
    // Insertions alone are always legal.
    let only_puts = taken.is_empty() && !found_empty;
    let is_unobserved = |op: &&M::Op| match model.moves(op) {
        Some(Moves::Puts(value)) => !taken.contains(&value),
        Some(Moves::Takes(value)) => only_puts || !put.contains(&value),
        Some(Moves::TakesAny) => only_puts || put.is_empty(),
        None => true,
    };
    open.iter().map(is_unobserved).collect()
}

/// Formats the first elements as a list.
pub(super) fn show_first(mut elements: impl Iterator<Item: Display>) -> String {
    let first = elements.by_ref().take(SHOWN_MAX);
    let mut words: Vec<String> = first.map(|element| element.to_string()).collect();
    words.extend(elements.next().map(|_| "…".to_owned()));
    format!("[{}]", brief(&words.join(" ")))
}

#[cfg(test)]
mod tests {
    use histories::Value;

    use crate::model::Model;
    use crate::models::{FifoQueue, PriorityQueue, Stack};
    use crate::testing::compare::{every, without_unobserved};
    use crate::testing::samples;

    fn assert_verdicts_are_kept(model: &impl Model, count: usize) {
        let row = "push 1 -> nil; push 2 -> nil; pop nil -> 1; pop nil -> 2; pop nil -> nil; \
                   pop nil -> ?";
        let parse = |sample| model.parse(sample).unwrap().unwrap();
        let samples = samples(row);
        let ops: Vec<_> = samples.iter().map(parse).collect();
        let judge = |history: &[_]| without_unobserved(model, history);
        every(count, &ops, |_| true, judge).assert_right();
    }

    /// Goal: a replay without copies allows what the steps do. Method: all short sequences.
    #[test]
    fn sequences_are_allowed_as_their_steps_are() {
        fn compare(model: &impl Model, [put, take]: [&str; 2]) {
            let samples = samples(&format!(
                "{put} 1 -> nil; {put} 2 -> nil; {take} nil -> 1; {take} nil -> 2; \
                 {take} nil -> nil; {take} nil -> ?"
            ));
            let parse = |sample| model.parse(sample).unwrap().unwrap();
            let (ops, start): (Vec<_>, _) =
                (samples.iter().map(parse).collect(), model.initial(None));
            for number in 0..6_usize.pow(4) {
                let ops = [1, 6, 36, 216].map(|unit| &ops[number / unit % 6]);
                let end = (ops.iter()).try_fold(start.clone(), |state, op| model.step(&state, op));
                assert_eq!(model.allows(&start, &ops), Some(end.is_some()), "{ops:?}");
            }
        }
        let initial = Value::List(vec![Value::Int(2), Value::Int(1)]);
        for initial in [None, Some(&initial)] {
            compare(&FifoQueue::new(initial).unwrap(), ["enqueue", "dequeue"]);
            compare(&PriorityQueue::new(initial).unwrap(), ["push", "pop"]);
        }
    }

    /// Goal: dropping unobserved operations keeps the verdict, whichever element leaves first.
    /// Method: every small history, from an empty container and from one with an element.
    #[test]
    #[ignore = "slow"]
    fn dropping_unobserved_operations_keeps_the_verdict() {
        for (initial, count) in [(Value::Nil, 4), (Value::List(vec![Value::Int(2)]), 3)] {
            assert_verdicts_are_kept(&Stack::new(Some(&initial)).unwrap(), count);
            assert_verdicts_are_kept(&PriorityQueue::new(Some(&initial)).unwrap(), count);
        }
    }
}
