//! Type erasure for the built-in models, so that the checker is compiled once for all of them.
//!
//! Compiling it for each model took half the time of a release build. A search calls the model only
//! for steps that it has not tried yet, so the indirection costs almost nothing.

use std::any::Any;
use std::fmt::{self, Debug};
use std::hash::{BuildHasher, Hash, Hasher};
use std::ops::Deref;
use std::sync::Arc;

use histories::{Events, Operation, Value};
use rustc_hash::FxBuildHasher;

use crate::model::{
    Interval, Marks, Model, ModelError, Monitored, Moves, Proposal, RegisterView, Touches,
};

/// A model of any type.
#[derive(Clone)]
pub(crate) struct Erased(Arc<dyn Model<State = State, Op = Op>>);

impl Erased {
    pub(crate) fn new<M: Model + 'static>(model: M) -> Self {
        Erased(Arc::new(Typed(model)))
    }
}

/// An operation of any model.
pub(crate) type Op = Dynamic<Arc<dyn DynValue + Sync>>;

/// A state of any model.
pub(crate) type State = Dynamic<Box<dyn DynValue>>;

/// A value of any type, behind the pointer `P`.
#[derive(Clone)]
pub(crate) struct Dynamic<P>(P);

/// The object-safe interface of operations and states.
pub(crate) trait DynValue: Any + Debug + Send {
    fn copy(&self) -> Box<dyn DynValue>;
    fn equals(&self, other: &dyn Any) -> bool;
    /// Hashes the concrete type in one call. A virtual call for each field is slower.
    fn hashed(&self) -> u64;
    fn as_any(&self) -> &dyn Any;
}

impl<T: Clone + Eq + Hash + Debug + Send + 'static> DynValue for T {
    fn copy(&self) -> Box<dyn DynValue> {
        Box::new(self.clone())
    }

    fn equals(&self, other: &dyn Any) -> bool {
        other.downcast_ref::<T>() == Some(self)
    }

    fn hashed(&self) -> u64 {
        FxBuildHasher.hash_one(self)
    }

    fn as_any(&self) -> &dyn Any {
        self
    }
}

impl Clone for Box<dyn DynValue> {
    fn clone(&self) -> Self {
        (**self).copy()
    }
}

impl<P: Deref<Target: DynValue>> PartialEq for Dynamic<P> {
    fn eq(&self, other: &Self) -> bool {
        self.0.equals(other.0.as_any())
    }
}

impl<P: Deref<Target: DynValue>> Eq for Dynamic<P> {}

impl<P: Deref<Target: DynValue>> Hash for Dynamic<P> {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        hasher.write_u64(self.0.hashed());
    }
}

impl<P: Deref<Target: DynValue>> Debug for Dynamic<P> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

impl<P: Deref<Target: DynValue>> Dynamic<P> {
    /// Downcasts the value. Operations and states of different models are never mixed.
    fn typed<T: 'static>(&self) -> &T {
        let value = self.0.as_any().downcast_ref();
        value.expect("a value of this model")
    }
}

impl Op {
    pub(crate) fn new(op: impl DynValue + Sync) -> Self {
        Dynamic(Arc::new(op))
    }
}

impl State {
    fn new(state: impl DynValue) -> Self {
        Dynamic(Box::new(state))
    }
}

fn ops<'o, T: 'static>(ops: &[&'o Op]) -> Vec<&'o T> {
    ops.iter().map(|op| op.typed()).collect()
}

fn intervals<T: Clone + 'static>(history: &[Interval<Op>]) -> Vec<Interval<T>> {
    let interval = |interval: &Interval<Op>| Interval {
        op: interval.op.typed::<T>().clone(),
        begins: interval.begins,
        ends: interval.ends,
    };
    history.iter().map(interval).collect()
}

/// Adapts a concrete model to erased operations and states.
struct Typed<M>(M);

/// Implements [`Model`] for [`Typed`] with these methods, and for [`Erased`] by forwarding to them.
macro_rules! methods {
    ($(
        fn $name:ident(&$self:ident $(, $arg:ident: $type:ty)* $(,)?) $(-> $result:ty)? $body:block
    )*) => {
        impl<M: Model + 'static> Model for Typed<M> {
            type State = State;
            type Op = Op;

            $(fn $name(&$self $(, $arg: $type)*) $(-> $result)? $body)*
        }

        impl Model for Erased {
            type State = State;
            type Op = Op;

            $(fn $name(&self $(, $arg: $type)*) $(-> $result)? {
                self.0.$name($($arg),*)
            })*
        }
    };
}

methods! {
    fn name(&self) -> &'static str {
        self.0.name()
    }
    fn parse(&self, operation: &Operation) -> Result<Option<Op>, ModelError> {
        Ok(self.0.parse(operation)?.map(Op::new))
    }
    fn part(&self, operation: &Operation, op: &Op) -> Option<Value> {
        self.0.part(operation, op.typed())
    }
    fn joins(&self, operation: &Operation, op: &Op) -> Vec<Value> {
        self.0.joins(operation, op.typed())
    }
    fn initial(&self, part: Option<&Value>) -> State {
        State::new(self.0.initial(part))
    }
    fn step(&self, state: &State, op: &Op) -> Option<State> {
        self.0.step(state.typed(), op.typed()).map(State::new)
    }
    fn is_observer(&self, op: &Op) -> bool {
        self.0.is_observer(op.typed())
    }
    fn describe(&self, op: &Op) -> String {
        self.0.describe(op.typed())
    }
    fn describe_state(&self, state: &State) -> String {
        self.0.describe_state(state.typed())
    }
    fn describe_state_in(&self, state: &State, history: &Events) -> String {
        self.0.describe_state_in(state.typed(), history)
    }
    fn state_bytes(&self, state: &State) -> usize {
        self.0.state_bytes(state.typed())
    }
    fn realm(&self, operation: &Operation, op: &Op) -> Option<Value> {
        self.0.realm(operation, op.typed())
    }
    fn unobserved(&self, starts: &[State], completed: &[&Op], open: &[&Op]) -> Vec<bool> {
        let starts: Vec<M::State> = starts.iter().map(State::typed).cloned().collect();
        self.0.unobserved(&starts, &ops(completed), &ops(open))
    }
    fn redundant(&self, history: &[Interval<&Op>]) -> Vec<usize> {
        let typed = history.iter().map(|&Interval { op, begins, ends }| {
            Interval { op: op.typed(), begins, ends }
        });
        self.0.redundant(&typed.collect::<Vec<_>>())
    }
    fn allows(&self, start: &State, sequence: &[&Op]) -> Option<bool> {
        self.0.allows(start.typed(), &ops(sequence))
    }
    fn states_after(&self, updates: &[&Op], rest: &[&Op]) -> Option<Vec<State>> {
        let states = self.0.states_after(&ops(updates), &ops(rest))?;
        Some(states.into_iter().map(State::new).collect())
    }
    fn states_from(&self, starts: &[State], updates: &[&Op], rest: &[&Op]) -> Option<Vec<State>> {
        let starts: Vec<M::State> = starts.iter().map(State::typed).cloned().collect();
        let states = self.0.states_from(&starts, &ops(updates), &ops(rest))?;
        Some(states.into_iter().map(State::new).collect())
    }
    fn leaves(&self, op: &Op, among: &[&Op]) -> Option<State> {
        self.0.leaves(op.typed(), &ops(among)).map(State::new)
    }
    fn touches(&self, op: &Op) -> Option<Touches> {
        self.0.touches(op.typed())
    }
    fn moves(&self, op: &Op) -> Option<Moves> {
        self.0.moves(op.typed())
    }
    fn contents(&self, state: &State) -> Option<Vec<Value>> {
        self.0.contents(state.typed())
    }
    fn things(&self, these: &[&Op], among: &[&Op]) -> Vec<Value> {
        self.0.things(&ops(these), &ops(among))
    }
    fn aspect(&self, op: &Op, thing: &Value) -> Option<Op> {
        self.0.aspect(op.typed(), thing).map(Op::new)
    }
    fn round_trips(&self, history: &[Interval<Op>]) -> Vec<[usize; 2]> {
        self.0.round_trips(&intervals(history))
    }
    fn marks(&self, op: &Op) -> Option<(Value, Marks)> {
        self.0.marks(op.typed())
    }
    fn register_view(&self, initial: &State, history: &[Interval<Op>]) -> Option<RegisterView> {
        self.0.register_view(initial.typed(), &intervals(history))
    }
    fn monitor(
        &self,
        initial: &State,
        history: &[Interval<Op>],
        is_late: &dyn Fn() -> bool,
    ) -> Option<Monitored> {
        self.0.monitor(initial.typed(), &intervals(history), is_late)
    }
    fn views(
        &self,
        initial: &State,
        history: &[Interval<Op>],
        is_late: &dyn Fn() -> bool,
    ) -> (Option<Monitored>, Option<RegisterView>) {
        self.0.views(initial.typed(), &intervals(history), is_late)
    }
    fn observed(&self, op: &Op) -> Option<Value> {
        self.0.observed(op.typed())
    }
    fn written(&self, op: &Op) -> Option<Value> {
        self.0.written(op.typed())
    }
    fn term(&self, op: &Op) -> Option<(i128, Option<i128>)> {
        self.0.term(op.typed())
    }
    fn untimed(&self, op: &Op) -> Option<(Op, Option<u64>)> {
        self.0.untimed(op.typed()).map(|(op, until_ns)| (Op::new(op), until_ns))
    }
    fn is_external(&self) -> bool {
        self.0.is_external()
    }
    fn foresee_steps(&self, steps: &[(&State, &Op)]) {
        let steps = steps.iter().map(|(state, op)| (state.typed(), op.typed()));
        self.0.foresee_steps(&Vec::from_iter(steps));
    }
    fn propose(&self, parts: &[Vec<Interval<Op>>]) -> Vec<Proposal> {
        self.0.propose(&Vec::from_iter(parts.iter().map(|part| intervals(part))))
    }
    fn is_inexact(&self) -> Option<&'static str> {
        self.0.is_inexact()
    }
    fn refuted(&self, part: Option<&Value>) {
        self.0.refuted(part);
    }
    fn lacks(&self, observation: &Op, update: &Op) -> bool {
        self.0.lacks(observation.typed(), update.typed())
    }
}
