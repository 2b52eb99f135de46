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
mod effort;
mod law;
mod report;
mod samples;
mod states;
mod timed;
mod trial;

use histories::Operation;
use seeds::{Purpose, Stream};

use crate::model::Model;
pub use effort::Effort;
pub use law::Law;
pub use report::{LawViolation, Report};
use trial::{Trial, caught};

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
