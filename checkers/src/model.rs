//! Sequential specifications: how a system should behave without concurrency.

use std::fmt::{self, Debug};
use std::hash::Hash;

use histories::{Operation, Outcome, Value};
use rustc_hash::FxHashSet;

use crate::oracle::Interval;
use crate::{Access, RegisterView};

/// Messages abbreviate values longer than this many characters.
const BRIEF_MAX: usize = 60;

/// A sequential specification: an initial state and a pure step.
///
/// A search calls [`Model::step`] very often and keeps many states, so states should be cheap to
/// clone, compare and hash. Two operations that are equal as `Op` must behave the same in every
/// state (an `Op` includes what was observed): searches treat them as interchangeable.
///
/// The provided methods are hints that speed up searches and improve explanations. Their defaults
/// are always correct. An operation with an unknown result must step as it may have done. If its
/// effect depends on an unobserved choice, record in the state what is known of that choice.
///
/// A complete model of a register that only grows:
///
/// ```
/// use checkers::{Cancel, Limits, Model, ModelError, Verdict, linearizability_of};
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
/// If you override hints, test them with [`laws::check`](crate::laws::check).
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

    /// Returns a part that no future operation can join with another. Returns `None` if the
    /// operation touches everything or no such part is known. The online check ([`crate::Online`])
    /// then checks the whole history as one, from the start.
    fn realm(&self, operation: &Operation, op: &Self::Op) -> Option<Value> {
        match self.joins(operation, op).is_empty() {
            true => self.part(operation, op),
            false => None,
        }
    }

    /// Returns the initial state of one part, of a list of joined parts, or (`None`) of all parts.
    fn initial(&self, part: Option<&Value>) -> Self::State;

    /// Returns the next state, or `None` if the operation with its result is illegal in `state`.
    fn step(&self, state: &Self::State, op: &Self::Op) -> Option<Self::State>;

    /// Returns whether the operation is read-only: it changes no state in which it is legal.
    fn is_observer(&self, _op: &Self::Op) -> bool {
        false
    }

    /// Returns for each distinct `open` update (outcome unknown) whether it can be dropped, because
    /// no `completed` operation and no remaining open one could observe it (`checker.md` R4).
    /// `false` is always correct.
    ///
    /// The history begins in one of `starts`: the initial state, or any other states if the model
    /// provides them ([`Model::states_after`], [`Model::leaves`]).
    fn unobserved(
        &self,
        _starts: &[Self::State],
        _completed: &[&Self::Op],
        open: &[&Self::Op],
    ) -> Vec<bool> {
        vec![false; open.len()]
    }

    /// Returns the possible states after `updates`, applied in any order to any earlier state, or
    /// `None` if there are too many. This lets a counterexample omit the history before it.
    ///
    /// Representatives are enough: a sequence of operations from `rest` that is legal from a
    /// possible state must be legal from a returned one. `rest` is the remaining history, including
    /// duplicates. Any superset of the possible states is correct.
    fn states_after(
        &self,
        _updates: &[&Self::Op],
        _rest: &[&Self::Op],
    ) -> Option<Vec<Self::State>> {
        None
    }

    /// Returns the only possible state right after `op`, from any earlier state, or `None` if it is
    /// not known. A read or write of the whole state has one. `among` holds all operations of the
    /// history. This lets a counterexample omit the history before `op`.
    fn leaves(&self, _op: &Self::Op, _among: &[&Self::Op]) -> Option<Self::State> {
        None
    }

    /// Returns the values that the operation requires and writes, if the state maps locations to
    /// values. Returns `None` if they are not known.
    ///
    /// After a write to a location, an operation that requires another value there must be illegal
    /// until that value is written. Given this hint for all operations of a part, the search never
    /// overwrites a value that is still required and cannot be written again (`checker.md` R6).
    fn touches(&self, _op: &Self::Op) -> Option<Touches> {
        None
    }

    /// Returns the operation's insertion into a container or removal from it, if any. The state
    /// must be the values inserted and not yet removed, in any order ([`Model::contents`]).
    ///
    /// With this hint the checker needs no search to detect a value that was removed too often. It
    /// also considers only as many removals with an unknown outcome as can have found a value.
    fn moves(&self, _op: &Self::Op) -> Option<Moves> {
        None
    }

    /// Returns the values in the container, in any order and including duplicates. Returns `None`
    /// if the model is not a container.
    fn contents(&self, _state: &Self::State) -> Option<Vec<Value>> {
        None
    }

    /// Returns components of the state, such as set or list elements, on which `ops` may contradict
    /// each other or other operations of the history (`among`). Each is a name that
    /// [`Model::aspect`] accepts. Likely ones come first. Any list is correct, even an empty one.
    fn things(&self, _ops: &[&Self::Op], _among: &[&Self::Op]) -> Vec<Value> {
        Vec::new()
    }

    /// Projects the operation onto one component of the state. Returns `None` if it does not
    /// concern that component. If a sequence of operations is legal from the initial state, its
    /// projection must be legal too. This reduces a counterexample to the component that shows it.
    fn aspect(&self, _op: &Self::Op, _thing: &Value) -> Option<Self::Op> {
        None
    }

    /// Returns pairs of calls such that, in every linearization, the second directly follows the
    /// first and undoes it. Explanations omit such pairs where possible.
    fn round_trips(&self, _history: &[Interval<Self::Op>]) -> Vec<[usize; 2]> {
        Vec::new()
    }

    /// Returns a location with the lasting effect that the operation has or observes there, for
    /// models whose reads reveal earlier updates. Marks at different locations are independent.
    /// Returns `None` if no mark describes the operation. Marks determine which weaker guarantees
    /// ([`crate::Guarantees`]) a non-linearizable history satisfies.
    fn marks(&self, _op: &Self::Op) -> Option<(Value, Marks)> {
        None
    }

    /// Reduces the history of one part to that of a single register, or returns `None` if it can't.
    ///
    /// The history must be linearizable if and only if the view is (just "only if" when the view
    /// [allows more](RegisterView::allows_more)). Unless the view
    /// [looks ahead](RegisterView::looks_ahead), this must also hold for every prefix, and when any
    /// operations are given an unknown outcome.
    ///
    /// The times of intervals are all distinct; the intervals need not be sorted.
    fn register_view(
        &self,
        _initial: &Self::State,
        _history: &[Interval<Self::Op>],
    ) -> Option<RegisterView> {
        None
    }

    /// Decides the history of one part with a polynomial algorithm specific to this model
    /// (`checker.md` section 4). Returns `None` if the algorithm does not apply to this history.
    /// The intervals are as for [`Model::register_view`].
    fn monitor(
        &self,
        _initial: &Self::State,
        _history: &[Interval<Self::Op>],
    ) -> Option<Monitored> {
        None
    }

    /// Calls [`Model::monitor`] and, unless it returns an order, [`Model::register_view`].
    #[doc(hidden)]
    fn views(
        &self,
        initial: &Self::State,
        history: &[Interval<Self::Op>],
    ) -> (Option<Monitored>, Option<RegisterView>) {
        match self.monitor(initial, history) {
            Some(Monitored::Ordered(order)) => (Some(Monitored::Ordered(order)), None),
            monitored => (monitored, self.register_view(initial, history)),
        }
    }

    /// Returns the size of a state in bytes, including its heap memory.
    fn state_bytes(&self, _state: &Self::State) -> usize {
        size_of::<Self::State>()
    }

    /// Describes the operation for a reader, e.g. `read 7`, `write 8`.
    fn describe(&self, op: &Self::Op) -> String {
        format!("{op:?}")
    }

    /// Describes the state for a reader, e.g. `the value is 8`.
    fn describe_state(&self, state: &Self::State) -> String {
        format!("the state is {state:?}")
    }

    /// Returns the value that the operation observed, for single-value models. The explanation of a
    /// violation traces this value back to its writer.
    fn observed(&self, _op: &Self::Op) -> Option<Value> {
        None
    }

    /// Returns the value that the operation writes wherever it is legal. Used in explanations.
    fn written(&self, _op: &Self::Op) -> Option<Value> {
        None
    }

    /// Returns whether the observation shows that the update had not happened, or was overwritten
    /// by an operation for which [`Model::written`] returns a value. Used in explanations.
    fn lacks(&self, _observation: &Self::Op, _update: &Self::Op) -> bool {
        false
    }

    // Hints from earlier releases. No engine calls them any more.

    #[doc(hidden)]
    #[deprecated(note = "has no effect; `register_view` is used instead")]
    fn access(&self, _op: &Self::Op) -> Option<Access<Value>> {
        None
    }

    #[doc(hidden)]
    #[deprecated(note = "has no effect; `register_view` is used instead")]
    fn held(&self, _state: &Self::State) -> Option<Value> {
        None
    }
}

/// The result of [`Model::touches`]. Each pair is a location and a value.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Touches {
    /// The values that the operation requires.
    pub finds: Vec<(Value, Value)>,
    /// The values that it writes.
    pub leaves: Vec<(Value, Value)>,
}

/// The effect of an operation on a container, as returned by [`Model::moves`].
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Moves {
    /// Inserts this value.
    Puts(Value),
    /// Removes this value, which must be present.
    Takes(Value),
    /// Removes one value. Does nothing if the container is empty.
    TakesAny,
}

/// A lasting effect of an update, or an observation of such effects. See [`Model::marks`].
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Marks {
    /// The update adds this element. Later observations contain it unless it was removed.
    Adds(Value),
    /// The update may remove this element.
    Removes(Value),
    /// The observation found these elements, and no others.
    Finds {
        /// The elements.
        elements: Vec<Value>,
        /// Whether they are in order of their addition, and none was ever removed.
        in_order: bool,
    },
    /// The update set this level. No later observation finds a lower one.
    Leaves(i128),
    /// The observation found this level.
    Level(i128),
}

impl Marks {
    /// Returns whether this mark comes from an observation.
    pub(crate) fn is_seen(&self) -> bool {
        matches!(self, Marks::Finds { .. } | Marks::Level(_))
    }

    /// The elements that were found.
    pub(crate) fn set(&self) -> Option<FxHashSet<&Value>> {
        match self {
            Marks::Finds { elements, .. } => Some(elements.iter().collect()),
            _ => None,
        }
    }

    /// Returns whether this observation misses an effect that an earlier operation had or observed.
    /// The elements in `removed` may have been removed and do not count.
    pub(crate) fn is_behind(&self, earlier: &Marks, removed: &FxHashSet<Value>) -> bool {
        match (self, earlier) {
            (
                Marks::Finds {
                    elements,
                    in_order: true,
                },
                Marks::Finds {
                    elements: earlier,
                    in_order: true,
                },
            ) => !elements.starts_with(earlier),
            (
                Marks::Finds { .. },
                Marks::Finds {
                    elements: earlier, ..
                },
            ) => {
                let found = self.set().unwrap_or_default();
                let mut kept = earlier.iter().filter(|element| !removed.contains(element));
                kept.any(|element| !found.contains(element))
            }
            (Marks::Finds { elements, .. }, Marks::Adds(element)) => {
                !removed.contains(element) && !elements.contains(element)
            }
            (Marks::Level(found), Marks::Level(earlier) | Marks::Leaves(earlier)) => {
                found < earlier
            }
            _ => false,
        }
    }
}

/// The result of [`Model::monitor`].
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Monitored {
    /// The history is linearizable.
    Linearizable,
    /// A linearization, as indexes into the history. It has all completed operations and some with
    /// an unknown outcome. The caller verifies it by replaying it.
    Ordered(Vec<usize>),
    /// The history is not linearizable: the operations at these indexes contradict each other, even
    /// if all other updates get an unknown outcome and all other observers are removed.
    Violated(Vec<usize>),
    /// The history is not linearizable, and its shortest non-linearizable prefix ends when this
    /// operation returns. The operations that contradict it are not known.
    ViolatedAt(usize),
}

/// Abbreviates a long value for a message, keeping its start and end.
pub(crate) fn brief(text: &str) -> String {
    let count = text.chars().count();
    if count <= BRIEF_MAX {
        return text.to_owned();
    }
    let half = BRIEF_MAX / 2 - 1;
    let head: String = text.chars().take(half).collect();
    let tail: String = text.chars().skip(count - half).collect();
    format!("{head}…{tail}")
}

/// How to interpret a read that returned nil.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub enum NilReads {
    /// It observed nil.
    #[default]
    Observe,
    /// Its value is not known: it constrains nothing (as in histories recorded for Knossos).
    Any,
}

/// An operation that the model cannot parse. The model is the wrong one, or the history is broken.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ModelError {
    /// The index of the invocation.
    pub index: u64,
    /// Its line in the file, where known.
    pub line: Option<u32>,
    /// The model.
    pub model: &'static str,
    /// A description of the offending input.
    pub found: String,
    /// A description of the expected input.
    pub expected: String,
}

impl ModelError {
    /// Creates an error that reads "operation 5 has *found*, but the model m expects *expected*".
    pub fn new(
        model: &'static str,
        operation: &Operation,
        found: impl Into<String>,
        expected: impl Into<String>,
    ) -> Self {
        ModelError {
            index: operation.invoked.index,
            line: operation.line,
            model,
            found: found.into(),
            expected: expected.into(),
        }
    }

    /// Creates the error for an unknown operation name.
    pub(crate) fn unknown_f(model: &'static str, operation: &Operation, expected: &str) -> Self {
        ModelError::new(
            model,
            operation,
            format!("an operation {:?}", operation.f),
            expected,
        )
    }
}

impl fmt::Display for ModelError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if let Some(line) = self.line {
            write!(f, "line {line}: ")?;
        }
        write!(
            f,
            "operation {} has {}, but the model {} expects {}",
            self.index, self.found, self.model, self.expected
        )
    }
}

impl std::error::Error for ModelError {}

/// Returns whether a completed compare-and-set swapped.
///
/// The result is usually `true` or `false`. Some histories repeat the argument or have no result.
/// The outcome `ok` then means that it swapped.
pub(crate) fn cas_swapped(model: &'static str, operation: &Operation) -> Result<bool, ModelError> {
    match &operation.output {
        Value::Bool(swapped) => Ok(*swapped),
        _ if is_done(operation) => Ok(true),
        output => Err(ModelError::new(
            model,
            operation,
            format!("a cas with the result {output}"),
            "true (it swapped) or false (it found another value)",
        )),
    }
}

/// Returns the expected and the new value of a compare-and-set.
pub(crate) fn cas_input<'a>(
    model: &'static str,
    operation: &'a Operation,
) -> Result<(&'a Value, &'a Value), ModelError> {
    match operation.input.as_list() {
        Some([old, new]) => Ok((old, new)),
        _ => Err(ModelError::new(
            model,
            operation,
            format!("a cas with the argument {}", operation.input),
            "a list of two values, [expected new]",
        )),
    }
}

/// Returns whether the result of an update is a plain acknowledgement. Some histories repeat the
/// argument as the result, and some record the client's output.
pub(crate) fn is_done(operation: &Operation) -> bool {
    match &operation.output {
        Value::Nil | Value::Bool(true) => true,
        Value::Text(text) if text.is_empty() || text.eq_ignore_ascii_case("ok") => true,
        output => *output == operation.input,
    }
}

/// Checks that the result of a completed update is a plain acknowledgement.
pub(crate) fn took_effect(model: &'static str, operation: &Operation) -> Result<(), ModelError> {
    if is_done(operation) {
        return Ok(());
    }
    let (input, output) = (&operation.input, &operation.output);
    let shown = |value: &Value| brief(&value.to_string());
    let (f, input, output) = (&operation.f, shown(input), shown(output));
    let found = format!("{f} with the argument {input} and the result {output}");
    let expected = "nil, true or the argument (fail is for what did not take effect)";
    Err(ModelError::new(model, operation, found, expected))
}

/// Checks that an observation has no argument, because an ignored argument might have mattered.
/// Accepts a copy of the result or placeholder lists of nil, which some histories record.
pub(crate) fn require_no_argument(
    model: &'static str,
    operation: &Operation,
) -> Result<(), ModelError> {
    let (input, output) = (&operation.input, &operation.output);
    if !is_known(operation) || is_blank(input) || input == output {
        return Ok(());
    }
    let shown = |value: &Value| brief(&value.to_string());
    let (f, input, output) = (&operation.f, shown(input), shown(output));
    let found = format!("{f} with the argument {input} and the result {output}");
    let are_tuples =
        [&operation.input, &operation.output].map(|value| value.as_list().map(<[Value]>::len));
    let expected = match are_tuples {
        [Some(2), Some(2) | None] => {
            "no argument (hint: --keys tuple takes keys out of values [key value])"
        }
        _ => "no argument",
    };
    Err(ModelError::new(model, operation, found, expected))
}

/// Returns whether the value is nil or a possibly nested list of nils.
pub(crate) fn is_blank(value: &Value) -> bool {
    match value {
        Value::Nil => true,
        Value::List(values) => values.iter().all(is_blank),
        _ => false,
    }
}

/// Whether the result of the operation is known.
pub(crate) fn is_known(operation: &Operation) -> bool {
    operation.outcome == Outcome::Ok
}
