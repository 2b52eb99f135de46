//! Property tests for models and their hints.
//!
//! The checker trusts a model's hints, so a wrong hint can cause a wrong verdict. [`check`] tests
//! them on states reached by random steps from the initial state, and on small random histories
//! that the brute-force [`oracle`](crate::engines::oracle) decides.
//!
//! The histories are generated from recorded sample operations: a history, or a few lines of one.
//! Only behaviour that occurs in the samples is tested. [`Report::untried`] lists untested laws.
//!
//! ```
//! use checkers::laws::{self, Effort};
//! use checkers::NilReads;
//! use checkers::models::Register;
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
mod law;
mod report;
mod samples;
mod states;
mod timed;

use std::panic::{AssertUnwindSafe, catch_unwind};

use histories::Operation;
use seeds::{Purpose, Stream};

use crate::model::Model;
pub use law::Law;
pub use report::{LawViolation, Report};
use samples::Group;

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
    let mut report = Report::new();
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

#[cfg(test)]
pub(crate) mod tests;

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

/// A test of the laws on one part of the system.
struct Trial<'a, M: Model> {
    pub model: &'a M,
    pub group: &'a Group<M::Op>,
    /// The operations of the group's entries.
    pub ops: &'a [&'a M::Op],
    pub effort: &'a Effort,
    pub report: &'a mut Report,
    pub chance: &'a mut Stream,
}

impl<M: Model> Trial<'_, M> {
    fn below(&mut self, bound: usize) -> usize {
        self.chance.below(bound as u64) as usize
    }

    fn any<'s, T>(&mut self, all: &'s [T]) -> &'s T {
        &all[self.below(all.len())]
    }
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
