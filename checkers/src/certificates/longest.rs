//! The longest order of a part that is not linearizable: what a certificate could have shown.

use histories::{Operation, Operations};

use super::orders::order_by_engines;
use crate::engines::normalise::{self, Part};
use crate::engines::search::{self, Decision};
use crate::explain::first_bad_return;
use crate::limits::{Budget, Cancel, Limits};
use crate::model::Model;
use crate::models::ModelOptions;

/// How many of the last steps are described.
const STEPS_MAX: usize = 1_000;

/// An order that explains every operation that ended before `stuck` did. No order gets further.
#[derive(Debug, Clone, PartialEq)]
pub struct LongestOrder {
    /// How many steps come before `steps`.
    pub earlier: usize,
    /// The last steps.
    pub steps: Vec<Placed>,
    /// The first operation whose result no order explains.
    pub stuck: Operation,
    /// The last stretch of this order in which the state allowed the result of `stuck`.
    pub allowed: Option<Allowed>,
}

/// An operation in an order.
#[derive(Debug, Clone, PartialEq)]
pub struct Placed {
    /// The operation as recorded.
    pub operation: Operation,
    /// The model's state after it, in words.
    pub state: String,
}

/// A stretch of an order.
#[derive(Debug, Clone, PartialEq)]
pub struct Allowed {
    /// The step that began it, or `None` for the initial state.
    pub after: Option<Operation>,
    /// The step that ended it.
    pub until: Operation,
}

/// Finds the longest order of the part that has the operation with the invocation index `member`.
/// This is fastest if no order gets past that operation.
/// Returns `None` if that part is linearizable, or a limit is reached.
pub fn longest_order(
    operations: &Operations<'_>,
    options: &ModelOptions,
    member: u64,
    limits: &Limits,
) -> Option<LongestOrder> {
    let (model, budget) = (
        options.model_of(operations).ok()?,
        Budget::new(limits, &Cancel::new()),
    );
    let member = (0..operations.len()).find(|it| operations.span(*it).1.index == member)?;
    let key = operations.get(member).key.unwrap_or_default();
    let is_near = |it: &usize| {
        !options.kind.is_by_key() || operations.value_of(operations.packed(*it).key) == key
    };
    let mut sources = (0..operations.len()).filter(is_near);
    let parts = normalise::parts_among(&model, operations, &mut sources).ok()?;
    let has_member = |part: &Part<_>| part.members.iter().any(|it| it.source as usize == member);
    let part = parts.into_iter().find(has_member)?;

    let whole = part.problem(&model, false);
    // An order of all that comes before a sure violation shows that it is the first.
    let order_before = |end: usize| {
        let prefix = whole.weakened(end, |_| true);
        let intervals = prefix.intervals();
        let shorter = Part::of_intervals(part.key.clone(), &intervals);
        let order = order_by_engines(&model, &shorter, &budget).ok()??;
        Some((end, prefix, intervals, order))
    };
    let hint = [whole.call_of(member as u32)?];
    let likely = first_bad_return(&whole, Some(&hint), &budget);
    let (end, prefix, intervals, order) = (likely.and_then(|it| order_before(it.position)))
        .or_else(|| {
            budget.check().ok()?;
            match search::decide_in_order(&whole, &budget) {
                Decision::NotLinearizable { event } => order_before(event),
                Decision::Linearizable | Decision::Undecided { .. } => None,
            }
        })?;
    let stuck = whole.calls[whole.moments.get(end)?.call as usize];

    let allows = |state: &_| (model.step(state, &whole.classes[stuck.class as usize])).is_some();
    let recorded = |source: u32| operations.get(source as usize);
    let (earlier, mut steps) = (order.len().saturating_sub(STEPS_MAX), Vec::new());
    let mut state = whole.initial.clone();
    let (mut since, mut allowed) = (allows(&state).then_some(None), None);
    for (place, call) in order.into_iter().enumerate() {
        budget.check().ok()?;
        let source = prefix.calls[call as usize].source;
        state = model.step(&state, &intervals[call as usize].op)?;
        match allows(&state) {
            true => since = since.or(Some(Some(source))),
            false => allowed = since.take().map(|after| (after, source)).or(allowed),
        }
        steps.extend((place >= earlier).then(|| Placed {
            operation: recorded(source),
            state: model.describe_state_in(&state, operations.events()),
        }));
    }
    Some(LongestOrder {
        earlier,
        steps,
        stuck: recorded(stuck.source),
        allowed: allowed.map(|(after, until)| Allowed {
            after: after.map(recorded),
            until: recorded(until),
        }),
    })
}

#[cfg(test)]
mod tests {
    //! Every claim of a longest order, held against the recorded history and the oracle.

    use histories::{Outcome, Value};

    use super::*;
    use crate::engines::oracle;
    use crate::model::{Interval, NilReads};
    use crate::models::{ModelKind, Register, RegisterOp};
    use crate::testing::{chance, history_of, random_intervals, register_ops};

    fn longest(kind: ModelKind, row: &str, member: u64) -> Option<LongestOrder> {
        let (history, options) = (history_of(row), ModelOptions::new(kind));
        longest_order(&history.operations(), &options, member, &Limits::default())
    }

    fn stretch(order: &LongestOrder) -> Option<(Option<u64>, u64)> {
        let Allowed { after, until } = order.allowed.as_ref()?;
        let after = after.as_ref().map(|it| it.invoked.index);
        Some((after, until.invoked.index))
    }

    #[test]
    fn the_first_overwrite_ends_the_stretch_and_not_the_last() {
        let row = "write@k 1 -> nil; write@other 9 -> nil; read@k nil -> 1; write@k 2 -> nil; \
                   write@k 3 -> nil; read@k nil -> 1; read@k nil -> 7";
        let order = longest(ModelKind::Register, row, 12).unwrap();
        assert_eq!(order.stuck.invoked.index, 10);
        assert_eq!(stretch(&order), Some((Some(0), 6)));
        let states = Vec::from_iter(order.steps.iter().map(|it| it.state.clone()));
        assert_eq!(states, [1, 1, 2, 3].map(|it| format!("the value is {it}")));
        assert_eq!(longest(ModelKind::Register, row, 2), None);
    }

    #[test]
    fn other_models_have_an_order_too() {
        use ModelKind::{AppendList, Counter, FifoQueue, Mutex, Set};
        for (kind, row, expected) in [
            (
                Counter,
                "add 1 -> nil; add 1 -> nil; read nil -> 1",
                Some((Some(0), 2)),
            ),
            (Counter, "add 1 -> nil; add 1 -> nil; read nil -> 9", None),
            (
                Set,
                "add 1 -> nil; add 2 -> nil; read nil -> []",
                Some((None, 0)),
            ),
            (
                AppendList,
                "append 1 -> nil; append 2 -> nil; read nil -> [1]",
                Some((Some(0), 2)),
            ),
            (
                FifoQueue,
                "enqueue 1 -> nil; enqueue 2 -> nil; dequeue nil -> 2",
                None,
            ),
            (
                Mutex,
                "0 acquire nil -> nil @0 1; 1 acquire nil -> nil @4 5",
                Some((None, 0)),
            ),
        ] {
            assert_eq!(
                stretch(&longest(kind, row, 4).expect(row)),
                expected,
                "{row}"
            );
        }
    }

    #[test]
    fn a_long_order_keeps_its_last_steps() {
        let row = "write 1 -> nil;".repeat(STEPS_MAX + 5) + "read nil -> 2";
        let order = longest(ModelKind::Register, &row, 0).unwrap();
        assert_eq!((order.earlier, order.steps.len()), (5, STEPS_MAX));
    }

    fn row_of(intervals: &[Interval<RegisterOp>]) -> String {
        let sample = |(process, Interval { op, begins, ends }): (usize, &Interval<RegisterOp>)| {
            let (call, result) = match op {
                RegisterOp::Read(value) => ("read nil".to_owned(), value.to_string()),
                RegisterOp::Write(value) => (format!("write {value}"), "nil".to_owned()),
                RegisterOp::Cas(old, new) => (format!("cas [{old} {new}]"), "true".to_owned()),
                RegisterOp::Mismatch(old) => (format!("cas [{old} 0]"), "false".to_owned()),
            };
            match ends {
                Some(ends) => format!("{process} {call} -> {result} @{begins} {ends};"),
                None => format!("{process} {call} -> ? @{begins} ?;"),
            }
        };
        intervals.iter().enumerate().map(sample).collect()
    }

    #[test]
    fn every_claim_is_true_of_random_histories() {
        let (model, ops) = (
            Register::with_cas(Value::Nil, NilReads::Observe),
            register_ops(3, true),
        );
        let end = |it: &Operation| {
            it.ended
                .filter(|_| it.outcome == Outcome::Ok)
                .map(|it| it.index)
        };
        let op = |it: &Operation| model.parse(it).unwrap();
        let (mut orders, mut stretches) = (0, 0);
        for seed in 0..600 {
            let row = row_of(&random_intervals(
                &mut chance(seed),
                9,
                3,
                |chance| match chance.chance(1, 2) {
                    true => RegisterOp::Write(Value::Int(chance.below(3) as i64)),
                    false => ops[chance.below(ops.len() as u64) as usize].clone(),
                },
            ));
            let all = history_of(&row).operations().to_vec();
            let has_order = |until: u64| {
                let begun = all.iter().filter(|it| it.invoked.index <= until);
                let intervals = Vec::from_iter(begun.filter_map(|it| {
                    let (begins, ends) = (it.invoked.index, end(it).filter(|end| *end <= until));
                    Some(Interval {
                        op: op(it)?,
                        begins,
                        ends,
                    })
                }));
                oracle::is_linearizable(&model, &Value::Nil, &intervals, u64::MAX).unwrap()
            };
            let Some(member) = all.iter().find(|it| end(it).is_some()) else {
                continue;
            };
            let Some(order) = longest(ModelKind::CasRegister, &row, member.invoked.index) else {
                assert!(has_order(u64::MAX), "{row}");
                continue;
            };
            let (cut, steps) = (end(&order.stuck).unwrap(), &order.steps);
            assert!(!has_order(cut), "{row}");
            for it in &all {
                let count = steps.iter().filter(|step| step.operation == *it).count();
                let least = usize::from(end(it).is_some_and(|end| end < cut));
                let most = usize::from(it.invoked.index < cut && *it != order.stuck);
                assert!((least..=most).contains(&count), "{row}");
            }
            let mut states = vec![Value::Nil];
            for (place, Placed { operation, state }) in steps.iter().enumerate() {
                let is_late = |it: &Placed| {
                    end(operation).is_some_and(|end| end < it.operation.invoked.index)
                };
                assert!(!steps[..place].iter().any(is_late), "{row}");
                states.push(
                    model
                        .step(&states[place], &op(operation).unwrap())
                        .expect(&row),
                );
                assert_eq!(*state, model.describe_state(&states[place + 1]), "{row}");
            }
            let allows = |state: &Value| model.step(state, &op(&order.stuck).unwrap()).is_some();
            let index = |place: usize| steps[place].operation.invoked.index;
            let expected = states.iter().rposition(allows).map(|last| {
                let before = states[..last].iter().rposition(|it| !allows(it));
                (before.map(index), index(last))
            });
            assert_eq!(stretch(&order), expected, "{row}");
            (orders, stretches) = (orders + 1, stretches + usize::from(expected.is_some()));
        }
        assert!(orders > 200 && stretches > 50, "{orders} {stretches}");
    }
}
