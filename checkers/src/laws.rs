//! Property tests for models and their hints.
//!
//! The checker trusts a model's hints, so a wrong hint can cause a wrong verdict. [`check`] tests
//! them on states reached by random steps from the initial state, and on small random histories
//! that the brute-force [`oracle`](crate::oracle) decides.
//!
//! The histories are generated from recorded sample operations: a history, or a few lines of one.
//! Only behaviour that occurs in the samples is tested. [`Report::untried`] lists untested laws.
//!
//! ```
//! use checkers::laws::{self, Effort};
//! use checkers::{NilReads, Register};
//!
//! # fn main() -> Result<(), Box<dyn std::error::Error>> {
//! let recorded = br#"
//! {:process 0, :type :invoke, :f :write, :value 1}
//! {:process 0, :type :ok, :f :write, :value 1}
//! {:process 0, :type :invoke, :f :read, :value nil}
//! {:process 0, :type :ok, :f :read, :value 1}
//! "#;
//! let samples = histories::read("samples", recorded, None)?.operations().to_vec();
//! let model = Register::new(0.into(), NilReads::Observe);
//! laws::check(&model, &samples, &Effort::default())?;
//! # Ok(())
//! # }
//! ```

mod case;
mod samples;
mod states;
mod timed;

use std::fmt;
use std::panic::{AssertUnwindSafe, catch_unwind};

use histories::Operation;
use seeds::{Purpose, Stream};

use crate::Model;
use samples::Group;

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
    pub const ALL: [Law; 19] = [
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
    pub fn as_str(self) -> &'static str {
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

/// The seed and the size limits of a test.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Effort {
    /// The random seed. The same seed gives the same cases.
    pub seed: u64,
    /// The maximum number of parts to test, among those in the samples.
    pub parts_max: usize,
    /// The maximum number of operations to test per part.
    pub operations_max: usize,
    /// The maximum number of states to generate per part.
    pub states_max: usize,
    /// The number of histories to generate per part, for the laws about histories.
    pub histories: u64,
    /// The maximum number of operations in such a history. The oracle's limit also applies.
    pub history_operations_max: usize,
}

impl Default for Effort {
    fn default() -> Self {
        Effort {
            seed: 1,
            parts_max: 4,
            operations_max: 48,
            states_max: 120,
            histories: 1_000,
            history_operations_max: 7,
        }
    }
}

/// The coverage of a test that found no broken law.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Report {
    cases: [u64; Law::ALL.len()],
    /// The number of generated histories that were linearizable.
    pub linearizable: u64,
    /// The number that were not.
    pub contradictory: u64,
}

impl Report {
    /// Returns how many cases of a law were tested.
    pub fn cases(&self, law: Law) -> u64 {
        self.cases[law as usize]
    }

    /// Returns the laws with no tested case. The model lacks the hint, or no sample exercises it.
    pub fn untried(&self) -> Vec<Law> {
        let none = |law: &Law| self.cases(*law) == 0;
        Law::ALL.into_iter().filter(none).collect()
    }

    fn count(&mut self, law: Law, cases: usize) {
        self.cases[law as usize] += cases as u64;
    }
}

impl fmt::Display for Report {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for law in Law::ALL {
            writeln!(f, "{law}: {} cases", self.cases(law))?;
        }
        let (good, bad) = (self.linearizable, self.contradictory);
        write!(f, "histories: {good} linearizable, {bad} not")
    }
}

/// A law that a model breaks.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LawViolation {
    /// The model.
    pub model: &'static str,
    /// The law.
    pub law: Law,
    /// The model's claim and the actual behaviour.
    pub what: String,
    /// The state involved, or the initial state of the history.
    pub state: Option<String>,
    /// The operations involved, as few as possible. Those of a history include their times.
    pub operations: Vec<String>,
}

impl LawViolation {
    fn new<M: Model>(
        model: &M,
        law: Law,
        what: impl Into<String>,
        state: Option<&M::State>,
        operations: Vec<String>,
    ) -> Self {
        LawViolation {
            model: model.name(),
            law,
            what: what.into(),
            state: state.map(|state| model.describe_state(state)),
            operations,
        }
    }
}

impl fmt::Display for LawViolation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (model, law, what) = (self.model, self.law, &self.what);
        write!(f, "the model {model} breaks the law \"{law}\": {what}")?;
        if let Some(state) = &self.state {
            write!(f, "\n  state: {state}")?;
        }
        for operation in &self.operations {
            write!(f, "\n  operation: {operation}")?;
        }
        Ok(())
    }
}

impl std::error::Error for LawViolation {}

/// Tests a model against the laws, on histories generated from the samples.
///
/// Completed samples are also tested with an unknown outcome. Failed samples are ignored.
///
/// # Errors
///
/// Returns the first broken law, with the smallest counterexample found. Also fails if the model
/// rejects a sample, or if no sample yields an operation.
pub fn check<M: Model>(
    model: &M,
    samples: &[Operation],
    effort: &Effort,
) -> Result<Report, LawViolation> {
    let mut report = Report {
        cases: [0; Law::ALL.len()],
        linearizable: 0,
        contradictory: 0,
    };
    let mut chance = Stream::new(effort.seed, Purpose::Client, 0);
    let panicked = |what| LawViolation::new(model, Law::NoPanic, what, None, Vec::new());
    let groups = || samples::groups(model, samples, effort, &mut chance, &mut report);
    for group in &caught("parse or part", groups).map_err(panicked)?? {
        let mut trial = Trial {
            model,
            group,
            ops: &group.ops(),
            effort,
            report: &mut report,
            chance: &mut chance,
        };
        let states = caught("step", || trial.reach_states()).map_err(panicked)??;
        caught("a hint", || trial.laws_of_states(&states)).map_err(panicked)??;
        caught("a hint", || trial.laws_of_histories(&states)).map_err(panicked)??;
    }
    Ok(report)
}

/// A test of the laws on one part of the system.
struct Trial<'a, M: Model> {
    model: &'a M,
    group: &'a Group<M::Op>,
    /// The operations of the group's entries.
    ops: &'a [&'a M::Op],
    effort: &'a Effort,
    report: &'a mut Report,
    chance: &'a mut Stream,
}

impl<M: Model> Trial<'_, M> {
    fn below(&mut self, bound: usize) -> usize {
        self.chance.below(bound as u64) as usize
    }

    fn any<'s, T>(&mut self, all: &'s [T]) -> &'s T {
        &all[self.below(all.len())]
    }
}

/// Whether a law held in one case, or what was wrong. `None` if the case does not test the law.
type Tried = Option<Result<(), String>>;

fn require<S: Into<String>>(holds: bool, otherwise: impl FnOnce() -> S) -> Tried {
    Some(holds.then_some(()).ok_or_else(|| otherwise().into()))
}

/// Runs `call`, and describes a panic in it as one of `what`.
fn caught<T>(what: &str, call: impl FnOnce() -> T) -> Result<T, String> {
    // Unwind safety: the test stops after a panic, so no half-updated state is used.
    catch_unwind(AssertUnwindSafe(call)).map_err(|payload| {
        let text = payload.downcast_ref::<&str>().copied();
        let text = text.or_else(|| payload.downcast_ref::<String>().map(String::as_str));
        format!("{what} panicked: {}", text.unwrap_or("without a message"))
    })
}

/// Keeps the first of all equal items.
fn distinct<T: PartialEq>(items: impl Iterator<Item = T>) -> Vec<T> {
    let mut kept = Vec::new();
    for item in items {
        if !kept.contains(&item) {
            kept.push(item);
        }
    }
    kept
}

#[cfg(test)]
mod tests;
