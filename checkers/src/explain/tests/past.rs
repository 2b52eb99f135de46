//! Tests that dropping a prefix preserves linearizability.

use std::sync::Arc;

use histories::{History, Operation, Value};
use rayon::prelude::*;
use seeds::Stream;

use super::has_order;
use crate::engines::columns::register_parts;
use crate::engines::oracle;
use crate::engines::search::Problem;
use crate::engines::subject::Subject;
use crate::model::{Interval, Model, ModelError, NilReads};
use crate::models::{Counter, CounterOp, Element, Kv, KvOp, Register, Set, SetOp};
use crate::testing::{chance, operations, problem, random_intervals};

/// Selects the states to omit, given the remaining operations.
type Forgets<M> = fn(&<M as Model>::State, &[&<M as Model>::Op]) -> bool;

/// A model whose `states_after` omits some possible states.
struct Forgetful<M: Model> {
    right: M,
    forgets: Forgets<M>,
}

impl<M: Model> Model for Forgetful<M> {
    type State = M::State;
    type Op = M::Op;

    fn name(&self) -> &'static str {
        self.right.name()
    }

    fn parse(&self, operation: &Operation) -> Result<Option<M::Op>, ModelError> {
        self.right.parse(operation)
    }

    fn part(&self, operation: &Operation, op: &M::Op) -> Option<Value> {
        self.right.part(operation, op)
    }

    fn initial(&self, part: Option<&Value>) -> M::State {
        self.right.initial(part)
    }

    fn step(&self, state: &M::State, op: &M::Op) -> Option<M::State> {
        self.right.step(state, op)
    }

    fn is_observer(&self, op: &M::Op) -> bool {
        self.right.is_observer(op)
    }

    fn unobserved(&self, starts: &[M::State], completed: &[&M::Op], open: &[&M::Op]) -> Vec<bool> {
        self.right.unobserved(starts, completed, open)
    }

    fn states_after(&self, updates: &[&M::Op], rest: &[&M::Op]) -> Option<Vec<M::State>> {
        let mut states = self.right.states_after(updates, rest)?;
        states.retain(|state| !(self.forgets)(state, rest));
        Some(states)
    }
}

/// Cuts random histories at random points. Returns the number of violations that survive and the
/// number that the cut creates.
fn cut_anywhere<M: Model>(
    model: &M,
    operation: impl Fn(&mut Stream) -> M::Op + Sync,
) -> (u64, u64) {
    (0..6_000_u64)
        .into_par_iter()
        .map(|seed| {
            let mut chance = chance(seed);
            let count = 3 + chance.below(5) as usize;
            let history = random_intervals(&mut chance, count, 3, &operation);
            let problem = problem(model, &history, false);
            let cut = chance.below(problem.moments.len() as u64 + 1) as usize;
            let local = problem.without_before(cut).unwrap();
            match (has_order(&problem).unwrap(), has_order(&local).unwrap()) {
                (_, true) => (0, 0),
                (false, false) => (1, 0),
                (true, false) => (0, 1),
            }
        })
        .reduce(|| (0, 0), |a, b| (a.0 + b.0, a.1 + b.1))
}

/// Goal: `states_after` lists enough states, and each kind is needed. Method: cut random histories
/// with all states, then with each kind omitted.
fn states_suffice<M: Model>(
    right: impl Fn() -> M,
    operation: impl Fn(&mut Stream) -> M::Op + Sync,
    needed: &[Forgets<M>],
) {
    let (still_bad, wrong) = cut_anywhere(&right(), &operation);
    assert!(still_bad > 300 && wrong == 0, "{still_bad} {wrong}");
    for (place, &forgets) in needed.iter().enumerate() {
        let right = right();
        let (_, wrong) = cut_anywhere(&Forgetful { right, forgets }, &operation);
        assert!(wrong > 0, "states of kind {place} are not needed");
    }
}

fn text(chance: &mut Stream) -> Arc<str> {
    (*chance.pick(&["a", "b", "ab"]).unwrap()).into()
}

type Held = Option<Arc<str>>;

fn held(chance: &mut Stream) -> Held {
    let texts = [
        None,
        Some("a"),
        Some("b"),
        Some("ab"),
        Some("ba"),
        Some("aab"),
    ];
    chance.pick(&texts).unwrap().map(Into::into)
}

fn is_other(state: &Held) -> bool {
    state.as_deref() == Some("(something else)")
}

fn is_named(state: &Held, rest: &[&KvOp]) -> bool {
    rest.iter().any(|op| match op {
        KvOp::Get(held) | KvOp::Cas(held, _) | KvOp::Mismatch(held) => held == state,
        _ => false,
    })
}

#[test]
#[ignore = "slow"]
fn states_after_suffices_for_appends() {
    let operation = |chance: &mut Stream| match chance.below(14) {
        0..4 => KvOp::Append(text(chance)),
        4 => KvOp::Put(text(chance)),
        5 => KvOp::Cas(held(chance), held(chance)),
        6 => KvOp::Mismatch(held(chance)),
        7 => KvOp::Delete,
        8 => KvOp::DeleteFound,
        9 => KvOp::DeleteMissing,
        10..12 => KvOp::Mismatch(Some("a".into())),
        _ => KvOp::Get(held(chance)),
    };
    states_suffice(
        || Kv::new(Some(&"a".into()), NilReads::default()).unwrap(),
        operation,
        &[
            |state: &Held, _| state.is_none(),
            is_named,
            |state, rest| !is_named(state, rest) && !is_other(state),
            |state, _| is_other(state),
        ],
    );
}

fn is_found(state: &i128, rest: &[&CounterOp]) -> bool {
    let mut rest = rest.iter();
    rest.any(|op| matches!(op, CounterOp::Read(found) if i128::from(*found) == *state))
}

#[test]
fn states_after_suffices_for_additions() {
    let operation = |chance: &mut Stream| {
        let amount = *chance.pick(&[-1, 1, 1, 2]).unwrap();
        let found = chance.below(5) as i64 - 1;
        match chance.below(5) {
            0..2 => CounterOp::Add(amount),
            2 => CounterOp::AddAndGet(amount, found),
            _ => CounterOp::Read(found),
        }
    };
    states_suffice(
        || Counter::new(None, NilReads::default()).unwrap(),
        operation,
        &[is_found, |state, rest| !is_found(state, rest)],
    );
}

/// Goal: a register that is weakened before it is parsed loses only calls that do not matter.
/// Method: compare with the oracle on random histories of few values.
#[test]
fn a_register_is_weakened_without_parsing_all_of_it() {
    let register = Register {
        initial: Value::Int(0),
        nil_reads: NilReads::Observe,
        with_cas: true,
    };
    let (model, mut violated, mut shortened) = (register.clone(), 0, 0);
    for seed in 0..2_000 {
        let mut chance = chance(seed);
        let calls = random_intervals(&mut chance, 9, 3, |chance| {
            let (a, b) = (chance.below(4), chance.below(4));
            match chance.below(6) {
                0..2 => format!("w {a}"),
                2..4 => format!("r {a}"),
                4 => format!("c {a}:{b}"),
                _ => format!("m {a}:{b}"),
            }
        });
        let rows = calls.iter().enumerate().map(|(process, call)| {
            let ends = call.ends.map_or("?".to_owned(), |ends| ends.to_string());
            format!("{process} {} {} {ends};", call.op, call.begins)
        });
        let history = History::from_operations(&operations(&rows.collect::<String>()));
        let operations = history.operations();
        let subject = Subject::Register(register_parts(&operations, &register).unwrap().remove(0));
        let bounded: Vec<bool> = calls.iter().map(|_| chance.chance(1, 3)).collect();
        let whole = subject.part(&model, &operations).problem(&model, false);
        let all = kept(&whole, |call| Some(bounded[call]));
        let view = subject.registers(&model).unwrap();
        let weakened = subject.weakened(&model, &operations, &view, |call| bounded[call as usize]);
        let expected = from_any(&model, &whole.starts, &all);
        assert_eq!(
            has_order(&weakened),
            Some(expected),
            "{bounded:?} {calls:#?}"
        );
        for call in &weakened.calls {
            let same = whole.calls[whole.call_of(call.source).unwrap() as usize];
            assert_eq!(
                weakened.classes[call.class as usize],
                whole.classes[same.class as usize]
            );
        }
        violated += u32::from(!expected);
        shortened += u32::from(weakened.calls.len() < all.len());
    }
    assert!(violated > 200 && shortened > 200, "{violated} {shortened}");
}

#[test]
#[ignore = "slow"]
fn states_after_suffices_for_set_reads() {
    let operation = |chance: &mut Stream| {
        let value = Value::Int(chance.below(3) as i64);
        let set = Value::Nil;
        let element = Element { set, value };
        match chance.below(8) {
            0..2 => SetOp::Add(element),
            2 => SetOp::AddNew(element),
            3 => SetOp::Remove(element),
            4 => SetOp::RemoveFound(element),
            5 => SetOp::Contains(element, chance.chance(1, 2)),
            _ => {
                let shown = (0..3).filter(|_| chance.chance(1, 2)).map(Value::Int);
                SetOp::ReadAll(Value::Nil, shown.collect())
            }
        }
    };
    fn has_other(state: &<Set as Model>::State) -> bool {
        state
            .iter()
            .any(|(element, ())| element.value.as_text().is_some())
    }
    states_suffice(
        || Set::new(Some(&Value::List(vec![Value::Int(1)])), NilReads::default()).unwrap(),
        operation,
        &[
            |state, _| has_other(state),
            |state, _| !has_other(state),
            |state, _| state.len() % 2 == 1,
        ],
    );
}

/// Filters the calls. `keep` gives `None` to drop a call, and otherwise whether it still returns.
fn kept<M: Model>(
    problem: &Problem<'_, M>,
    keep: impl Fn(usize) -> Option<bool>,
) -> Vec<Interval<M::Op>> {
    let whole = problem.intervals();
    let some = whole
        .into_iter()
        .enumerate()
        .filter_map(|(call, interval)| {
            let returns = keep(call)?;
            let ends = interval.ends.filter(|_| returns);
            Some(Interval { ends, ..interval })
        });
    some.collect()
}

fn from_any<M: Model>(model: &M, starts: &[M::State], history: &[Interval<M::Op>]) -> bool {
    let has_order = |start| oracle::is_linearizable(model, start, history, u64::MAX).unwrap();
    starts.iter().any(has_order)
}

/// Goal: weakened calls and calls pending at a cut must be optional (R7). Method: show that this
/// preserves linearizability, while deleting the former or requiring the latter does not.
#[test]
#[ignore = "slow"]
fn weakened_calls_must_be_optional() {
    let model = Kv::new(None, NilReads::default()).unwrap();
    let wrong = (0..20_000_u64).into_par_iter().map(|seed| {
        let mut chance = chance(seed);
        let history = random_intervals(&mut chance, 6, 3, |chance| match chance.below(6) {
            0..2 => KvOp::Append(text(chance)),
            2 => KvOp::Put(text(chance)),
            _ => KvOp::Get(held(chance)),
        });
        let problem = problem(&model, &history, false);
        if !has_order(&problem).unwrap() {
            return [0; 4];
        }
        let initial = [model.initial(None)];
        let bounded: Vec<bool> = history.iter().map(|_| chance.chance(1, 2)).collect();
        let is_over = |call: usize| !problem.calls[call].open;
        let weakened = |left_out: bool| {
            kept(&problem, |call| {
                let is_weakened = is_over(call) && !bounded[call];
                (!(is_weakened && left_out)).then_some(!is_weakened)
            })
        };
        let cut = chance.below(problem.moments.len() as u64 + 1) as usize;
        let starts = problem.without_before(cut).unwrap().starts;
        let after_cut = |required: bool| {
            let begins = problem.intervals();
            kept(&problem, |call| {
                let is_under_way = (begins[call].begins as usize) < cut;
                let is_observer = problem.observers[problem.calls[call].class as usize];
                let is_left =
                    problem.returns[call] as usize >= cut && !(is_under_way && is_observer);
                is_left.then_some(!is_under_way || required)
            })
        };
        let lost = |starts: &[Held], history: &[_]| u64::from(!from_any(&model, starts, history));
        [
            lost(&initial, &weakened(false)),
            lost(&initial, &weakened(true)),
            lost(&starts, &after_cut(false)),
            lost(&starts, &after_cut(true)),
        ]
    });
    let add = |a: [u64; 4], b: [u64; 4]| std::array::from_fn(|place| a[place] + b[place]);
    let [weakened, left_out, after_cut, required] = wrong.reduce(|| [0; 4], add);
    assert_eq!([weakened, after_cut], [0, 0]);
    assert!(left_out > 0 && required > 0, "{left_out} {required}");
}
