//! The front door: all that a program needs of Whitewater. `docs/library.md` is its manual.

use std::path::Path;
use std::process::ExitCode;

#[doc(inline)]
pub use basics::{Error, ErrorKind, Result};
use checkers::Cancel;
#[doc(inline)]
pub use checkers::results::{Anomaly, Check, Counterexample, Findings, Pattern, Report, Verdict};

pub use crate::exit::Exit;
pub use crate::import::Checked;
use crate::import::input::Source;
pub use crate::import::options::CheckOptions;
pub use crate::import::records::{RecordOptions, TimeUnit};
#[doc(inline)]
pub use crate::interrupt::Interrupt;
#[doc(inline)]
pub use crate::judge::judgement::Judged;
#[doc(inline)]
pub use crate::judge::outcome::Outcome as RunOutcome;
#[doc(inline)]
pub use crate::plan::format::{CheckPlan, FaultPlan, Plan, PlanError, SystemPlan, WorkloadPlan};
#[cfg(target_os = "linux")]
pub use crate::run::controller::delegate::set_program;
#[doc(inline)]
pub use crate::store::RunFolder;

/// What clients did and saw.
pub mod history {
    #[doc(inline)]
    pub use histories::{History, Operation, Operations, Outcome, Value};
}

/// Checks a history against a model of your own.
pub mod model {
    #[doc(inline)]
    pub use checkers::judge::{JudgeError, Judgement, linearizability_of};
    #[doc(inline)]
    pub use checkers::{Cancel, Limits, Model, ModelError, laws};
}

/// Adds a workload to a program that then calls [`main`].
pub mod workload {
    #[doc(inline)]
    pub use checkers::{analyses::Analysis, models::ModelKind};
    #[doc(inline)]
    pub use workloads::kinds::{Data, Draw, Draws, Reads, WorkloadKind, register};
    #[doc(inline)]
    pub use workloads::{Context, Generator};
}

/// Adds a client to a program that then calls [`main`].
pub mod client {
    #[doc(inline)]
    pub use checkers::analyses::Consistency;
    #[doc(inline)]
    pub use workloads::clients::protocol::{Invalid, Node, Protocol, Setting};
    #[doc(inline)]
    pub use workloads::clients::register;
    #[doc(inline)]
    pub use workloads::{Client, Completion, Invocation, Outcome};
}

/// Runs the `whitewater` command on the arguments of this process.
///
/// Call it before any thread starts: a run executes this program again for each of its stages.
pub fn main() -> ExitCode {
    crate::cli::run(std::env::args_os()).into()
}

impl Plan {
    /// Makes the run, in a new folder of `store`, and judges its history.
    ///
    /// # Errors
    /// Fails if the plan is invalid or its folder cannot be created. A later failure is in the
    /// outcome, with the verdict on the history up to then.
    pub fn run(&self, store: impl AsRef<Path>) -> Result<RunOutcome> {
        self.run_until(store, &Interrupt::default())
    }

    /// Runs as [`Plan::run`] does, but heals the faults and judges early once interrupted.
    ///
    /// # Errors
    /// As [`Plan::run`].
    pub fn run_until(&self, store: impl AsRef<Path>, interrupt: &Interrupt) -> Result<RunOutcome> {
        self.validate()?;
        let (preloads, store) = (&Default::default(), store.as_ref());
        let imaged = crate::search::images::run(self, preloads, store, interrupt, &mut |_| {})?;
        Ok(imaged.worst())
    }
}

/// Reads a history of Whitewater or another tool: a file, a run folder or a folder of Jepsen's store.
///
/// # Errors
/// Fails if there is no history, or it is malformed.
pub fn load(path: impl AsRef<Path>, options: &CheckOptions) -> Result<history::History> {
    Ok(source(path.as_ref(), options).read()?.0)
}

/// Reads and judges a history, as `whitewater check` does.
///
/// # Errors
/// Fails if it cannot be read, or if the options name no criteria that fit it.
pub fn check(path: impl AsRef<Path>, options: &CheckOptions) -> Result<Checked> {
    source(path.as_ref(), options).check(&|limits| limits, &Cancel::new())
}

fn source<'a>(file: &'a Path, options: &'a CheckOptions) -> Source<'a> {
    let remark = &|remark| tracing::info!("{remark}");
    Source {
        file,
        options,
        remark,
    }
}
