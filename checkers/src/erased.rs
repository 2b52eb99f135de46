//! Type erasure for the built-in models, so that the checker is compiled once for all of them.
//!
//! Compiling it for each model took half the time of a release build. A search calls the model only
//! for steps that it has not tried yet, so the indirection costs almost nothing.

use std::any::Any;
use std::fmt::{self, Debug};
use std::hash::{BuildHasher, Hash, Hasher};
use std::sync::Arc;

use histories::{Operation, Value};
use rustc_hash::FxBuildHasher;

use crate::model::{Marks, Moves, Touches};
use crate::oracle::Interval;
use crate::{Model, ModelError, Monitored, RegisterView};

/// A model of any type.
#[derive(Clone)]
pub(crate) struct Erased(Arc<dyn Model<State = State, Op = Op>>);

/// An operation of any model.
#[derive(Clone)]
pub(crate) struct Op(Arc<dyn DynValue + Sync>);

/// A state of any model.
pub(crate) struct State(Box<dyn DynValue>);

/// The object-safe interface of operations and states.
trait DynValue: Any + Debug + Send {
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

impl PartialEq for Op {
    fn eq(&self, other: &Self) -> bool {
        self.0.equals(other.0.as_any())
    }
}

impl Eq for Op {}

impl Hash for Op {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        hasher.write_u64(self.0.hashed());
    }
}

impl Debug for Op {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

impl Clone for State {
    fn clone(&self) -> Self {
        State(self.0.copy())
    }
}

impl PartialEq for State {
    fn eq(&self, other: &Self) -> bool {
        self.0.equals(other.0.as_any())
    }
}

impl Eq for State {}

impl Hash for State {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        hasher.write_u64(self.0.hashed());
    }
}

impl Debug for State {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

impl Op {
    fn new<M: Model + 'static>(op: M::Op) -> Self {
        Op(Arc::new(op))
    }

    /// Downcasts the operation. Operations of different models are never mixed.
    fn of<M: Model + 'static>(&self) -> &M::Op {
        let op = self.0.as_any().downcast_ref();
        op.expect("an operation of this model")
    }
}

impl State {
    fn new<M: Model + 'static>(state: M::State) -> Self {
        State(Box::new(state))
    }

    fn of<M: Model + 'static>(&self) -> &M::State {
        let state = self.0.as_any().downcast_ref();
        state.expect("a state of this model")
    }
}

fn ops<'o, M: Model + 'static>(ops: &[&'o Op]) -> Vec<&'o M::Op> {
    ops.iter().map(|op| op.of::<M>()).collect()
}

fn intervals<M: Model + 'static>(history: &[Interval<Op>]) -> Vec<Interval<M::Op>> {
    let interval = |interval: &Interval<Op>| Interval {
        op: interval.op.of::<M>().clone(),
        begins: interval.begins,
        ends: interval.ends,
    };
    history.iter().map(interval).collect()
}

/// Adapts a concrete model to erased operations and states.
struct Typed<M>(M);

impl<M: Model + 'static> Model for Typed<M> {
    type State = State;
    type Op = Op;

    fn name(&self) -> &'static str {
        self.0.name()
    }

    fn parse(&self, operation: &Operation) -> Result<Option<Op>, ModelError> {
        let op = self.0.parse(operation)?;
        Ok(op.map(Op::new::<M>))
    }

    fn part(&self, operation: &Operation, op: &Op) -> Option<Value> {
        self.0.part(operation, op.of::<M>())
    }

    fn joins(&self, operation: &Operation, op: &Op) -> Vec<Value> {
        self.0.joins(operation, op.of::<M>())
    }

    fn realm(&self, operation: &Operation, op: &Op) -> Option<Value> {
        self.0.realm(operation, op.of::<M>())
    }

    fn initial(&self, part: Option<&Value>) -> State {
        State::new::<M>(self.0.initial(part))
    }

    fn step(&self, state: &State, op: &Op) -> Option<State> {
        let next = self.0.step(state.of::<M>(), op.of::<M>());
        next.map(State::new::<M>)
    }

    fn is_observer(&self, op: &Op) -> bool {
        self.0.is_observer(op.of::<M>())
    }

    fn unobserved(&self, starts: &[State], completed: &[&Op], open: &[&Op]) -> Vec<bool> {
        let starts: Vec<M::State> = starts.iter().map(|state| state.of::<M>().clone()).collect();
        self.0
            .unobserved(&starts, &ops::<M>(completed), &ops::<M>(open))
    }

    fn states_after(&self, updates: &[&Op], rest: &[&Op]) -> Option<Vec<State>> {
        let states = self.0.states_after(&ops::<M>(updates), &ops::<M>(rest))?;
        Some(states.into_iter().map(State::new::<M>).collect())
    }

    fn leaves(&self, op: &Op, among: &[&Op]) -> Option<State> {
        let state = self.0.leaves(op.of::<M>(), &ops::<M>(among));
        state.map(State::new::<M>)
    }

    fn touches(&self, op: &Op) -> Option<Touches> {
        self.0.touches(op.of::<M>())
    }

    fn moves(&self, op: &Op) -> Option<Moves> {
        self.0.moves(op.of::<M>())
    }

    fn contents(&self, state: &State) -> Option<Vec<Value>> {
        self.0.contents(state.of::<M>())
    }

    fn things(&self, these: &[&Op], among: &[&Op]) -> Vec<Value> {
        self.0.things(&ops::<M>(these), &ops::<M>(among))
    }

    fn aspect(&self, op: &Op, thing: &Value) -> Option<Op> {
        let aspect = self.0.aspect(op.of::<M>(), thing);
        aspect.map(Op::new::<M>)
    }

    fn round_trips(&self, history: &[Interval<Op>]) -> Vec<[usize; 2]> {
        self.0.round_trips(&intervals::<M>(history))
    }

    fn marks(&self, op: &Op) -> Option<(Value, Marks)> {
        self.0.marks(op.of::<M>())
    }

    fn register_view(&self, initial: &State, history: &[Interval<Op>]) -> Option<RegisterView> {
        self.0
            .register_view(initial.of::<M>(), &intervals::<M>(history))
    }

    fn monitor(&self, initial: &State, history: &[Interval<Op>]) -> Option<Monitored> {
        self.0.monitor(initial.of::<M>(), &intervals::<M>(history))
    }

    // Computes both in one call, so that the operations are copied only once.
    fn views(
        &self,
        initial: &State,
        history: &[Interval<Op>],
    ) -> (Option<Monitored>, Option<RegisterView>) {
        self.0.views(initial.of::<M>(), &intervals::<M>(history))
    }

    fn state_bytes(&self, state: &State) -> usize {
        self.0.state_bytes(state.of::<M>())
    }

    fn describe(&self, op: &Op) -> String {
        self.0.describe(op.of::<M>())
    }

    fn describe_state(&self, state: &State) -> String {
        self.0.describe_state(state.of::<M>())
    }

    fn observed(&self, op: &Op) -> Option<Value> {
        self.0.observed(op.of::<M>())
    }

    fn written(&self, op: &Op) -> Option<Value> {
        self.0.written(op.of::<M>())
    }

    fn lacks(&self, observation: &Op, update: &Op) -> bool {
        self.0.lacks(observation.of::<M>(), update.of::<M>())
    }
}

impl Erased {
    pub fn new<M: Model + 'static>(model: M) -> Self {
        Erased(Arc::new(Typed(model)))
    }
}

/// Forwards each method to the inner model.
macro_rules! forward {
    ($(fn $name:ident($($arg:ident: $type:ty),*) -> $result:ty;)*) => {
        impl Model for Erased {
            type State = State;
            type Op = Op;

            $(fn $name(&self, $($arg: $type),*) -> $result {
                self.0.$name($($arg),*)
            })*
        }
    };
}

forward! {
    fn name() -> &'static str;
    fn parse(operation: &Operation) -> Result<Option<Op>, ModelError>;
    fn part(operation: &Operation, op: &Op) -> Option<Value>;
    fn joins(operation: &Operation, op: &Op) -> Vec<Value>;
    fn realm(operation: &Operation, op: &Op) -> Option<Value>;
    fn initial(part: Option<&Value>) -> State;
    fn step(state: &State, op: &Op) -> Option<State>;
    fn is_observer(op: &Op) -> bool;
    fn unobserved(starts: &[State], completed: &[&Op], open: &[&Op]) -> Vec<bool>;
    fn states_after(updates: &[&Op], rest: &[&Op]) -> Option<Vec<State>>;
    fn leaves(op: &Op, among: &[&Op]) -> Option<State>;
    fn touches(op: &Op) -> Option<Touches>;
    fn moves(op: &Op) -> Option<Moves>;
    fn contents(state: &State) -> Option<Vec<Value>>;
    fn things(these: &[&Op], among: &[&Op]) -> Vec<Value>;
    fn aspect(op: &Op, thing: &Value) -> Option<Op>;
    fn round_trips(history: &[Interval<Op>]) -> Vec<[usize; 2]>;
    fn marks(op: &Op) -> Option<(Value, Marks)>;
    fn register_view(initial: &State, history: &[Interval<Op>]) -> Option<RegisterView>;
    fn monitor(initial: &State, history: &[Interval<Op>]) -> Option<Monitored>;
    fn views(initial: &State, history: &[Interval<Op>]) -> (Option<Monitored>, Option<RegisterView>);
    fn state_bytes(state: &State) -> usize;
    fn describe(op: &Op) -> String;
    fn describe_state(state: &State) -> String;
    fn observed(op: &Op) -> Option<Value>;
    fn written(op: &Op) -> Option<Value>;
    fn lacks(observation: &Op, update: &Op) -> bool;
}
