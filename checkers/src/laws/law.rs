//! The laws.

use std::fmt;

#[cfg(doc)]
use crate::model::Model;

/// A property that every model must have.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum Law {
    /// The model parses all samples, and at least one yields an operation.
    Samples,
    /// No method panics.
    NoPanic,
    /// [`Model::step`] and [`Model::parse`] return the same result for the same arguments.
    Deterministic,
    /// Equal operations behave the same in every state, and no operation distinguishes equal
    /// states. Equal operations and equal states have equal hashes.
    Equality,
    /// An operation with an unknown outcome allows every effect that it could have with a known
    /// result, and stays in the same part: [`Model::parse`], [`Model::part`] and [`Model::joins`].
    UnknownOutcome,
    /// Operations on different parts are independent ([`Model::part`], [`Model::joins`]), and
    /// operations that are checked together share a realm ([`Model::realm`]). This is tested on
    /// parts that share a state because they are joined or in the same realm.
    Parts,
    /// [`Model::is_observer`]: an observer never changes the state.
    IsObserver,
    /// [`Model::states_after`] represents every state that the updates can produce.
    StatesAfter,
    /// [`Model::leaves`] returns the only possible state after the operation.
    Leaves,
    /// [`Model::observed`] and [`Model::written`]: the observed value is the last one written.
    /// [`Model::term`]: the observed sum is that of the earlier terms.
    Observed,
    /// [`Model::lacks`]: an observation that lacks an update is illegal after that update, until it
    /// is overwritten.
    Lacks,
    /// [`Model::marks`]: later observations show the effects that an operation had or observed.
    Marks,
    /// [`Model::touches`]: a location keeps its value until another operation writes to it.
    Touches,
    /// [`Model::moves`] and [`Model::contents`]: the contents change by exactly the moved value.
    Moves,
    /// [`Model::things`] and [`Model::aspect`]: the projection of a legal sequence is legal.
    Aspect,
    /// [`Model::unobserved`]: dropping the unobserved operations changes no verdict.
    Unobserved,
    /// [`Model::register_view`]: the view is linearizable if the history is. The converse holds
    /// too, unless the view declares that it allows more.
    RegisterView,
    /// [`Model::monitor`] decides as the oracle does, and blames operations that contradict each
    /// other.
    Monitor,
    /// The full check, which trusts all hints, agrees with the oracle.
    Verdict,
}

impl Law {
    /// All laws, in the order in which they are tested.
    pub(crate) const ALL: [Law; 19] = [
        Law::Samples,
        Law::NoPanic,
        Law::Deterministic,
        Law::Equality,
        Law::UnknownOutcome,
        Law::Parts,
        Law::IsObserver,
        Law::StatesAfter,
        Law::Leaves,
        Law::Observed,
        Law::Lacks,
        Law::Marks,
        Law::Touches,
        Law::Moves,
        Law::Aspect,
        Law::Unobserved,
        Law::RegisterView,
        Law::Monitor,
        Law::Verdict,
    ];

    /// Returns the name of the law.
    fn as_str(self) -> &'static str {
        match self {
            Law::Samples => "samples",
            Law::NoPanic => "no panic",
            Law::Deterministic => "deterministic",
            Law::Equality => "equality",
            Law::UnknownOutcome => "unknown outcome",
            Law::Parts => "parts",
            Law::IsObserver => "is_observer",
            Law::StatesAfter => "states_after",
            Law::Leaves => "leaves",
            Law::Observed => "observed and written",
            Law::Lacks => "lacks",
            Law::Marks => "marks",
            Law::Touches => "touches",
            Law::Moves => "moves and contents",
            Law::Aspect => "things and aspect",
            Law::Unobserved => "unobserved",
            Law::RegisterView => "register_view",
            Law::Monitor => "monitor",
            Law::Verdict => "verdict",
        }
    }
}

impl fmt::Display for Law {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(self.as_str())
    }
}

/// Whether a law held in one case, or what was wrong. `None` if the case does not test the law.
pub(super) type Tried = Option<Result<(), String>>;

pub(super) fn require<S: Into<String>>(holds: bool, otherwise: impl FnOnce() -> S) -> Tried {
    Some(holds.then_some(()).ok_or_else(|| otherwise().into()))
}
