//! Sequential specifications: how a system should behave without concurrency.

pub(crate) mod erased;
mod error;
mod hints;
pub(crate) mod numbered;
mod recorded;
mod view;

use std::fmt::Debug;
use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher, Hash};

use histories::{Events, Operation, Value};

pub use error::ModelError;
pub use hints::{Marks, Monitored, Moves, Proposal, Touches};
pub use recorded::NilReads;
pub(crate) use recorded::{Recorded, is_blank, is_done, is_known, key_of, require_no_argument};
pub use view::{Access, RegisterView};

/// Messages abbreviate values longer than this many characters.
const BRIEF_MAX: usize = 128;

/// A sequential specification: an initial state and a pure step.
///
/// A search calls [`Model::step`] very often and keeps many states, so states should be cheap to
/// clone, compare and hash. Two operations that are equal as `Op` must behave the same in every
/// state (an `Op` includes what was observed): searches treat them as interchangeable.
///
/// An operation with an unknown result must step as it may have done. If its effect depends on an
/// unobserved choice, record in the state what is known of that choice.
///
/// A complete model of a register that only grows:
///
/// ```
/// use checkers::judge::linearizability_of;
/// use checkers::{Cancel, Limits, Model, ModelError, Verdict};
/// use histories::{Operation, Outcome, Value};
///
/// struct MaxRegister;
///
/// #[derive(Clone, Debug, PartialEq, Eq, Hash)]
/// enum Op {
///     Write(i64),
///     Read(i64),
/// }
///
/// impl Model for MaxRegister {
///     type State = i64;
///     type Op = Op;
///
///     fn name(&self) -> &'static str {
///         "max-register"
///     }
///     fn parse(&self, operation: &Operation) -> Result<Option<Op>, ModelError> {
///         let (input, output) = (operation.input.as_int(), operation.output.as_int());
///         match (&*operation.f, operation.outcome, input, output) {
///             ("write", _, Some(value), _) => Ok(Some(Op::Write(value))),
///             ("read", Outcome::Ok, _, Some(found)) => Ok(Some(Op::Read(found))),
///             ("read", Outcome::Info, ..) => Ok(None),
///             (f, ..) => Err(ModelError::new(self.name(), operation, f, "write or read")),
///         }
///     }
///     fn part(&self, operation: &Operation, _op: &Op) -> Option<Value> {
///         Some(operation.key.clone().unwrap_or_default())
///     }
///     fn initial(&self, _part: Option<&Value>) -> i64 {
///         0
///     }
///     fn step(&self, state: &i64, op: &Op) -> Option<i64> {
///         match op {
///             Op::Write(value) => Some(*state.max(value)),
///             Op::Read(found) => (state == found).then_some(*state),
///         }
///     }
/// }
///
/// # fn main() -> Result<(), Box<dyn std::error::Error>> {
/// let recorded = br#"
/// {:process 0, :type :invoke, :f :write, :value 5}
/// {:process 0, :type :ok, :f :write, :value 5}
/// {:process 1, :type :invoke, :f :write, :value 3}
/// {:process 1, :type :ok, :f :write, :value 3}
/// {:process 0, :type :invoke, :f :read, :value nil}
/// {:process 0, :type :ok, :f :read, :value 3}
/// "#;
/// let history = histories::read("recorded", recorded, None)?;
/// let (limits, cancel) = (Limits::default(), Cancel::new());
/// let judged = linearizability_of(&MaxRegister, &history.operations(), &limits, &cancel)?;
/// assert_eq!(judged.check.verdict, Verdict::Invalid);
/// # Ok(())
/// # }
/// ```
///
/// Test your model with [`laws::check`](crate::laws::check).
pub trait Model: Send + Sync {
    /// The state of one part of the system, as [`Model::part`] divides it.
    type State: Clone + Eq + Hash + Debug + Send;
    /// An operation together with what it is known to have observed.
    type Op: Clone + Eq + Hash + Debug + Send + Sync;

    /// Returns the name that selects this model.
    fn name(&self) -> &'static str;

    /// Converts a recorded operation into an operation of this model.
    ///
    /// Returns `None` if it constrains nothing, e.g. a read with an unknown result. This is never
    /// called for the outcome `Fail`. For the outcome `Info` the output is unknown, so the
    /// operation must be legal in every state in which some output is possible.
    fn parse(&self, operation: &Operation) -> Result<Option<Self::Op>, ModelError>;

    /// Returns the part of the system that the operation is confined to. Parts are independent and
    /// are checked separately (Horn and Kroening, "Faster linearizability checking via
    /// P-compositionality", 2015). Returns `None` if it touches more than one part. The whole
    /// history is then checked as one.
    fn part(&self, operation: &Operation, op: &Self::Op) -> Option<Value>;

    /// Returns the other parts that the operation touches. Parts that are joined, directly or
    /// transitively, are checked together and separately from all others.
    fn joins(&self, _operation: &Operation, _op: &Self::Op) -> Vec<Value> {
        Vec::new()
    }

    /// Returns the initial state of one part, of a list of joined parts, or (`None`) of all parts.
    fn initial(&self, part: Option<&Value>) -> Self::State;

    /// Returns the next state, or `None` if the operation with its result is illegal in `state`.
    fn step(&self, state: &Self::State, op: &Self::Op) -> Option<Self::State>;

    /// Returns whether the operation is read-only: it changes no state in which it is legal. This
    /// speeds up searches. `false` is always correct.
    fn is_observer(&self, _op: &Self::Op) -> bool {
        false
    }

    /// Describes the operation for a reader, e.g. `read 7`, `write 8`.
    fn describe(&self, op: &Self::Op) -> String {
        format!("{op:?}")
    }

    /// Describes the state for a reader, e.g. `the value is 8`.
    fn describe_state(&self, state: &Self::State) -> String {
        format!("the state is {state:?}")
    }

    /// Describes a state in a history. A model whose states mention processes calls them by [`Events::client`].
    fn describe_state_in(&self, state: &Self::State, _history: &Events) -> String {
        self.describe_state(state)
    }

    /// Returns the size of a state in bytes, including its heap memory.
    fn state_bytes(&self, _state: &Self::State) -> usize {
        size_of::<Self::State>()
    }

    // The rest are hints. The built-in models use them to decide long histories and to shorten
    // explanations. Their defaults are always correct, and `laws` tests each contract.

    /// Returns a part that no future operation can join with another. With `None`, the live check
    /// checks the whole history as one, from the start.
    #[doc(hidden)]
    fn realm(&self, operation: &Operation, op: &Self::Op) -> Option<Value> {
        match self.joins(operation, op).is_empty() {
            true => self.part(operation, op),
            false => None,
        }
    }

    /// Returns for each distinct `open` update (outcome unknown) whether it can be dropped, because
    /// no `completed` operation and no remaining open one could observe it (R4 in `engines`).
    ///
    /// The history begins in one of `starts`: the initial state, or states from `states_after` or
    /// `leaves`.
    #[doc(hidden)]
    fn unobserved(
        &self,
        _starts: &[Self::State],
        _completed: &[&Self::Op],
        open: &[&Self::Op],
    ) -> Vec<bool> {
        vec![false; open.len()]
    }

    /// Returns open calls, as indexes, that can all be dropped because an earlier open call can do
    /// the same. Every prefix of the history must keep its verdict, from any state.
    #[doc(hidden)]
    fn redundant(&self, _history: &[Interval<&Self::Op>]) -> Vec<usize> {
        Vec::new()
    }

    /// Returns whether `step` allows the operations in this order. A model whose steps copy a large
    /// state can answer without the copies.
    #[doc(hidden)]
    fn allows(&self, _start: &Self::State, _ops: &[&Self::Op]) -> Option<bool> {
        None
    }

    /// Returns the possible states after `updates`, applied in any order to any earlier state, or
    /// `None` if there are too many. Any superset is correct.
    ///
    /// Representatives are enough: a sequence of operations from `rest` (the remaining history,
    /// with duplicates) that is legal from a possible state must be legal from a returned one.
    #[doc(hidden)]
    fn states_after(
        &self,
        _updates: &[&Self::Op],
        _rest: &[&Self::Op],
    ) -> Option<Vec<Self::State>> {
        None
    }

    /// Like `states_after`, where the earlier state is known to be one of `starts`.
    #[doc(hidden)]
    fn states_from(
        &self,
        _starts: &[Self::State],
        updates: &[&Self::Op],
        rest: &[&Self::Op],
    ) -> Option<Vec<Self::State>> {
        self.states_after(updates, rest)
    }

    /// Returns the only possible state right after `op`, from any earlier state. A read or write of
    /// the whole state has one. `among` holds all operations of the history.
    #[doc(hidden)]
    fn leaves(&self, _op: &Self::Op, _among: &[&Self::Op]) -> Option<Self::State> {
        None
    }

    /// Returns the values that the operation requires and writes, if the state maps locations to
    /// values. After a write to a location, an operation that requires another value there must be
    /// illegal until that value is written (R6 in `engines`).
    #[doc(hidden)]
    fn touches(&self, _op: &Self::Op) -> Option<Touches> {
        None
    }

    /// Returns the operation's insertion into a container or removal from it, if any. The
    /// `contents` of a state must be the values inserted and not yet removed.
    #[doc(hidden)]
    fn moves(&self, _op: &Self::Op) -> Option<Moves> {
        None
    }

    /// Returns the values in a container, in any order and including duplicates.
    #[doc(hidden)]
    fn contents(&self, _state: &Self::State) -> Option<Vec<Value>> {
        None
    }

    /// Names components of the state, such as set elements, on which `ops` may contradict each
    /// other or the rest of the history (`among`). Likely ones come first. Any list is correct.
    #[doc(hidden)]
    fn things(&self, _ops: &[&Self::Op], _among: &[&Self::Op]) -> Vec<Value> {
        Vec::new()
    }

    /// Projects the operation onto one of the `things`, or returns `None` if it does not concern
    /// it. If a sequence is legal from the initial state, its projection must be legal too.
    #[doc(hidden)]
    fn aspect(&self, _op: &Self::Op, _thing: &Value) -> Option<Self::Op> {
        None
    }

    /// Returns pairs of calls in which the second undoes the first. A linearizable history must stay
    /// so without any of these pairs. Explanations omit them where possible.
    #[doc(hidden)]
    fn round_trips(&self, _history: &[Interval<Self::Op>]) -> Vec<[usize; 2]> {
        Vec::new()
    }

    /// Returns a location with the lasting effect that the operation has or observes there.
    /// Locations are independent. Marks decide the weaker guarantees of a violated history.
    #[doc(hidden)]
    fn marks(&self, _op: &Self::Op) -> Option<(Value, Marks)> {
        None
    }

    /// Reduces the history of one part to that of a single register. The times of the intervals
    /// are all distinct; the intervals need not be sorted.
    ///
    /// The history must be linearizable if and only if the view is (just "only if" when the view
    /// `allows_more`). Unless the view `looks_ahead`, this must also hold for every prefix, and
    /// when any operations are given an unknown outcome.
    #[doc(hidden)]
    fn register_view(
        &self,
        _initial: &Self::State,
        _history: &[Interval<Self::Op>],
    ) -> Option<RegisterView> {
        None
    }

    /// Decides the history of one part with a polynomial algorithm for this model, if one applies.
    /// The intervals are as for `register_view`. One that may search for long gives up once `is_late`.
    #[doc(hidden)]
    fn monitor(
        &self,
        _initial: &Self::State,
        _history: &[Interval<Self::Op>],
        _is_late: &dyn Fn() -> bool,
    ) -> Option<Monitored> {
        None
    }

    /// Calls `monitor` and, unless it returns an order, `register_view`. As one call, it lets
    /// a type-erased model convert the history only once.
    #[doc(hidden)]
    fn views(
        &self,
        initial: &Self::State,
        history: &[Interval<Self::Op>],
        is_late: &dyn Fn() -> bool,
    ) -> (Option<Monitored>, Option<RegisterView>) {
        match self.monitor(initial, history, is_late) {
            Some(Monitored::Ordered(order)) => (Some(Monitored::Ordered(order)), None),
            monitored => (monitored, self.register_view(initial, history)),
        }
    }

    /// Returns the value that the operation observed, for single-value models. An explanation
    /// traces it back to its writer.
    #[doc(hidden)]
    fn observed(&self, _op: &Self::Op) -> Option<Value> {
        None
    }

    /// Returns the value that the operation writes wherever it is legal.
    #[doc(hidden)]
    fn written(&self, _op: &Self::Op) -> Option<Value> {
        None
    }

    /// Returns whether the observation shows that the update had not happened, or was overwritten
    /// by an operation with a `written` value.
    #[doc(hidden)]
    fn lacks(&self, _observation: &Self::Op, _update: &Self::Op) -> bool {
        false
    }

    /// Returns what the operation adds to a sum that is 0 in the initial state, and the sum that it
    /// found before adding. Only the wording of explanations depends on it.
    #[doc(hidden)]
    fn term(&self, _op: &Self::Op) -> Option<(i128, Option<i128>)> {
        None
    }

    /// Returns the operation as it would be if any lease could have expired by its return, and the time
    /// until which it makes a lease certain. Only the wording of explanations depends on it.
    #[doc(hidden)]
    fn untimed(&self, _op: &Self::Op) -> Option<(Self::Op, Option<u64>)> {
        None
    }

    /// Returns whether the steps are taken elsewhere, as by a program. Such a model is told of steps
    /// in advance (`foresee_steps`), and its `leaves` need hold only for the history at hand.
    #[doc(hidden)]
    fn is_external(&self) -> bool {
        false
    }

    /// Tells an external model that exactly these steps are about to be tried.
    #[doc(hidden)]
    fn foresee_steps(&self, _steps: &[(&Self::State, &Self::Op)]) {}

    /// Lets an external model search the histories of all parts by itself. The checker verifies
    /// what it proposes for each, so any answer is correct.
    #[doc(hidden)]
    fn propose(&self, _parts: &[Vec<Interval<Self::Op>>]) -> Vec<Proposal> {
        Vec::new()
    }

    /// Returns why a step so far may have left out possible states. A violation is then no proof.
    #[doc(hidden)]
    fn is_inexact(&self) -> Option<&'static str> {
        None
    }

    /// Tells the model that the general search has tried every order of a part, in vain.
    #[doc(hidden)]
    fn refuted(&self, _part: Option<&Value>) {}
}

/// An operation and its interval.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Interval<Op> {
    /// The operation.
    pub op: Op,
    /// The invocation time. Only the relative order of times matters.
    pub begins: u64,
    /// The completion time. `None` if it may take effect at any time after `begins`, or never.
    pub ends: Option<u64>,
}

/// Abbreviates a long value for a message.
#[doc(hidden)]
pub fn brief(text: &str) -> String {
    abridged(text, BRIEF_MAX)
}

/// Shortens text to `characters`. A hash of the whole takes the place of its middle, so that texts
/// which differ still look different.
#[doc(hidden)]
pub fn abridged(text: &str, characters: usize) -> String {
    let count = text.chars().count();
    if count <= characters {
        return text.to_owned();
    }
    let hash = BuildHasherDefault::<DefaultHasher>::new().hash_one(text);
    let mark = format!("…#{:06x}…", hash >> 40);
    let kept = characters.saturating_sub(mark.chars().count()) / 2;
    let (head, tail) = (text.chars().take(kept), text.chars().skip(count - kept));
    head.chain(mark.chars()).chain(tail).collect()
}

/// Formats a value for a message, abbreviated if it is long.
pub(crate) fn show(value: &Value) -> String {
    brief(&value.to_string())
}
