//! Tests of the set model.

use histories::Value;

use super::{Element, Set, SetOp};
use crate::judge::{Judgement, linearizability, linearizability_of};
use crate::limits::{Cancel, Limits};
use crate::model::{Interval, Model, NilReads};
use crate::models::{ModelKind, ModelOptions};
use crate::results::Verdict;
use crate::testing::compare::{every, without_unobserved};
use crate::testing::{history_of, judge_rows, samples};

fn set() -> Set {
    Set::new(None, NilReads::Observe).unwrap()
}

fn element(value: i64) -> Element {
    Element {
        set: Value::Nil,
        value: Value::Int(value),
    }
}

#[test]
fn operations_are_parsed() {
    let rows = [
        ("add 5 -> nil", Some(SetOp::Add(element(5)))),
        ("add 5 -> 5", Some(SetOp::Add(element(5)))),
        ("add 5 -> true", Some(SetOp::AddNew(element(5)))),
        ("add 5 -> false", Some(SetOp::Contains(element(5), true))),
        ("add 5 -> ?", Some(SetOp::Add(element(5)))),
        ("remove 5 -> nil", Some(SetOp::Remove(element(5)))),
        ("remove 5 -> true", Some(SetOp::RemoveFound(element(5)))),
        (
            "remove 5 -> false",
            Some(SetOp::Contains(element(5), false)),
        ),
        (
            "contains 5 -> true",
            Some(SetOp::Contains(element(5), true)),
        ),
        ("read 5 -> false", Some(SetOp::Contains(element(5), false))),
        ("contains 5 -> ?", None),
        ("read nil -> ?", None),
    ];
    for (row, expected) in rows {
        assert_eq!(set().parse(&samples(row)[0]), Ok(expected), "{row}");
    }
    for row in ["read nil -> [2 1]", "read nil -> #{1 2}"] {
        let shown = [Value::Int(1), Value::Int(2)].as_slice().into();
        let expected = SetOp::ReadAll(Value::Nil, shown);
        assert_eq!(set().parse(&samples(row)[0]), Ok(Some(expected)), "{row}");
    }
    let any = Set::new(None, NilReads::Any).unwrap();
    assert_eq!(any.parse(&samples("read nil -> nil")[0]), Ok(None));
}

#[test]
fn malformed_input_is_refused() {
    let rows = [
        ("add nil -> nil", "an element as argument"),
        ("add 1 -> 7", "whether the set changed"),
        ("contains 1 -> nil", "true or false: whether"),
        ("read nil -> nil", "the list of all elements"),
        ("read nil -> true", "the list of all elements"),
        ("union 1 -> nil", "expects add, remove, contains, or read"),
    ];
    for (row, expected) in rows {
        let message = set().parse(&samples(row)[0]).unwrap_err().to_string();
        assert!(message.contains(expected), "{row}: {message}");
    }
    let error = Set::new(Some(&Value::Int(1)), NilReads::Observe).unwrap_err();
    assert!(error.to_string().contains("a list of elements"), "{error}");
}

#[test]
fn set_histories() {
    use Verdict::{Invalid, Valid};
    let options = |initial| ModelOptions {
        initial,
        ..ModelOptions::new("set".parse::<ModelKind>().unwrap())
    };
    judge_rows(
        &options(None),
        &[
            (
                "add 1 -> nil; contains 1 -> true; remove 1 -> true; add 1 -> true",
                Valid,
            ),
            ("add 1 -> nil; remove 1 -> nil; contains 1 -> true", Invalid),
            ("add 1 -> true; add 2 -> true; add 1 -> true", Invalid),
            (
                "add@a 1 -> nil; contains@b 1 -> false; contains@a 1 -> true",
                Valid,
            ),
            (
                "add 1 -> nil; add 2 -> ?; read nil -> [1 2]; read nil -> #{2 1}",
                Valid,
            ),
            ("add 1 -> nil; add 2 -> ?; read nil -> [2]", Invalid),
            (
                "add 1 -> nil; remove 1 -> ?; read nil -> [1]; read nil -> []",
                Valid,
            ),
            (
                "add 1 -> nil; remove 1 -> ?; read nil -> []; read nil -> [1]",
                Invalid,
            ),
            ("add 1 -> nil; read nil -> [1 1]", Invalid),
        ],
    );
    judge_rows(
        &options(Some(Value::List(vec![Value::Int(1), Value::Int(2)]))),
        &[
            (
                "read nil -> [1 2]; remove 1 -> true; read nil -> [2]",
                Valid,
            ),
            (
                "contains 1 -> true; contains 3 -> false; add 2 -> false",
                Valid,
            ),
            ("remove 2 -> nil; read nil -> [2]", Invalid),
        ],
    );
}

/// Goal: the shortcut through the columns changes no result. Method: every history of three
/// of these operations, of which the last two may overlap.
#[test]
#[ignore = "slow, in CI"]
fn the_shortcut_agrees_with_the_engines() {
    let mut rows = vec!["add 2 -> true".to_owned(), "add true -> true".to_owned()];
    for f in ["add", "remove", "contains"] {
        rows.extend(["true", "false", "nil", "?"].map(|result| format!("{f} 1 -> {result}")));
    }
    let (options, limits) = (ModelOptions::new(ModelKind::Set), Limits::default());
    let limits = Limits {
        threads: 1,
        ..limits
    };
    let mut verdicts = std::collections::BTreeSet::new();
    for number in 0..2 * rows.len().pow(3) {
        let [a, b, c] = [0, 1, 2].map(|at| &rows[number / 2 / rows.len().pow(at) % rows.len()]);
        let ends = 3 + 4 * (number % 2);
        let history = history_of(&format!("{a} @0 1; 1 {b} @2 {ends}; 2 {c} @4 5"));
        let (operations, cancel) = (history.operations(), Cancel::new());
        let result = |it: Judgement| (it.check.verdict, it.keys);
        let quick = linearizability(&operations, &options, &limits, &cancel)
            .map(result)
            .ok();
        let plain = linearizability_of(&options.model().unwrap(), &operations, &limits, &cancel);
        assert_eq!(quick, plain.map(result).ok(), "{a}; {b}; {c}");
        verdicts.insert(quick.map(|it| it.0));
    }
    assert_eq!(verdicts.len(), 3);
}

fn ops() -> Vec<SetOp> {
    vec![
        SetOp::Add(element(1)),
        SetOp::AddNew(element(1)),
        SetOp::Remove(element(1)),
        SetOp::RemoveFound(element(1)),
        SetOp::Contains(element(1), true),
        SetOp::Contains(element(1), false),
        SetOp::ReadAll(Value::Nil, [Value::Int(1)].as_slice().into()),
        SetOp::ReadAll(Value::Nil, [].as_slice().into()),
    ]
}

/// Goal: dropping unobserved operations keeps the verdict. Method: every small history.
#[test]
fn dropping_unobserved_operations_keeps_the_verdict() {
    every(
        3,
        &ops(),
        |_| true,
        |history| without_unobserved(&set(), history),
    )
    .assert_right();
}

/// Goal: an element behaves like its register view. Method: every step from every state.
#[test]
fn an_element_is_a_register() {
    use crate::model::Access;
    let element_ops = &ops()[..6];
    let set = set();
    let out = set.initial(None);
    let inside = set.step(&out, &element_ops[0]).unwrap();
    let history: Vec<Interval<SetOp>> = (0..)
        .zip(element_ops)
        .map(|(begins, op)| Interval {
            op: op.clone(),
            begins,
            ends: None,
        })
        .collect();
    let view = set.register_view(&out, &history).unwrap();
    // 0 is the initial value: absent.
    for (op, access) in element_ops.iter().zip(view.accesses) {
        for (state, held) in [(&out, 0), (&inside, 1)] {
            let next = match access {
                Access::Read(value) => (held == value).then_some(held),
                Access::Write(value) => Some(value),
                Access::Cas(from, to) => (held == from).then_some(to),
                Access::Not(value) => (held != value).then_some(held),
            };
            let next = next.map(|held| if held == 0 { &out } else { &inside });
            assert_eq!(set.step(state, op).as_ref(), next, "{op:?}");
        }
    }
    let mixed: Vec<Interval<SetOp>> = (0..)
        .zip(ops())
        .map(|(begins, op)| Interval {
            op,
            begins,
            ends: None,
        })
        .collect();
    assert_eq!(set.register_view(&out, &mixed), None);
}

/// Goal: a replay without copies allows what the steps do. Method: all short sequences.
#[test]
fn sequences_are_allowed_as_their_steps_are() {
    let samples = crate::testing::samples(
        "add 1 -> nil; add 2 -> true; remove 1 -> nil; remove 2 -> true; contains 1 -> true; \
         contains 2 -> false; read nil -> [1]; read nil -> [1 2]; read nil -> [1 1]; add@k 2 -> nil",
    );
    for initial in [None, Some(&Value::List(vec![Value::Int(1)]))] {
        let model = Set::new(initial, NilReads::Observe).unwrap();
        let ops = Vec::from_iter(samples.iter().map(|it| model.parse(it).unwrap().unwrap()));
        let start = model.initial(None);
        for number in 0..10_000 {
            let ops = [1, 10, 100, 1_000].map(|unit| &ops[number / unit % 10]);
            let end = (ops.iter()).try_fold(start.clone(), |state, op| model.step(&state, op));
            assert_eq!(model.allows(&start, &ops), Some(end.is_some()), "{ops:?}");
        }
    }
}
