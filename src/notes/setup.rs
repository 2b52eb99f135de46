//! Notes on how a run was set up, so that its history can be judged without its plan.

use std::collections::BTreeSet;

use checkers::results::Check;
use faults::target::DiskModel;
use histories::History;
use serde::ser::Error;
use serde::{Deserialize, Serialize, Serializer};
use systems::definition::Documented;
use workloads::clients::sql::Script;

use super::Note;
use crate::notice::UnavailableFault;
use crate::plan::accepted::Accepted;
use crate::plan::lacks::checks::OffCheck;
use crate::plan::limits::Basis;
use crate::plan::obligations::Obligation;

/// The names of the run's obligations. Recorded first, so a run that is cut short owes them.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct Obligations(pub BTreeSet<Obligation>);

impl Note for Obligations {
    const NAME: &str = "obligations";
}

/// The checks that the definition leaves off.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct OffChecks(pub Vec<OffCheck>);

impl Note for OffChecks {
    const NAME: &str = "checks-off";
}

impl OffChecks {
    /// Returns those of a history without one of these results. A trace is checked even if the
    /// definition does not announce it.
    pub(crate) fn besides(results: &[Check], history: &History) -> Vec<OffCheck> {
        let noted = OffChecks::all(history.events.nemesis()).next();
        let mut all = noted
            .and_then(|noted| noted.ok())
            .map_or_else(Vec::new, |noted| noted.0);
        // The result may be that of another group.
        all.retain(|off| {
            off.group.is_some() || results.iter().all(|result| result.name != off.name)
        });
        all
    }
}

/// The problems that do not fail the run.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct AcceptedProblems(pub Vec<Accepted>);

impl Note for AcceptedProblems {
    const NAME: &str = "accepted";
}

/// The violations that the system documents for the run's options.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct Documentation(pub Vec<Documented>);

impl Note for Documentation {
    const NAME: &str = "documented";
}

/// The model of the fault-injecting disks, if the run has them: `strict`, `ext4` or `ordered`.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct Disk(pub DiskModel);

impl Note for Disk {
    const NAME: &str = "disk";
}

/// The SQL of the run's transactions.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct Sql(#[serde(serialize_with = "with_sorted_fields")] pub Script);

impl Note for Sql {
    const NAME: &str = "sql";
}

fn with_sorted_fields<S: Serializer>(script: &Script, serializer: S) -> Result<S::Ok, S::Error> {
    let sorted = serde_json::to_value(script).map_err(Error::custom)?;
    sorted.serialize(serializer)
}

/// The run's faults are meant to force a failover.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct Failover {
    #[serde(skip_serializing_if = "Option::is_none")]
    pub election_ms: Option<u64>,
}

impl Note for Failover {
    const NAME: &str = "failover";
}

/// The share of operations that must be acknowledged.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct Availability {
    pub wanted: maelstrom::Availability,
}

impl Note for Availability {
    const NAME: &str = "availability";
}

/// The consistency models that transactions must satisfy.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct Consistency {
    pub models: Vec<String>,
    /// The condition under which the system promises them.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub promised_while: Option<String>,
}

impl Note for Consistency {
    const NAME: &str = "consistency";
}

/// Ties a packet capture to the run's time.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct Capture {
    /// The run's start, in Unix microseconds.
    pub zero_unix_us: u64,
}

impl Note for Capture {
    const NAME: &str = "capture";
}

/// The cluster did not form after faults in its first start, although another did without any.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct Unformed {
    pub why: String,
    /// The tail of each node's log.
    pub logs: super::Ordered<String>,
    /// The wait, as `waited_ms` and `stalled_ms`.
    #[serde(flatten)]
    pub stall: super::stall::Stall,
    /// Whether a node had exited for good, so that more time would not have helped.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub has_exited: bool,
    /// What the limit rests on, unless it was declared.
    #[serde(default, skip_serializing_if = "Basis::is_declared")]
    pub basis: Basis,
}

impl Note for Unformed {
    const NAME: &str = "unformed";
}

/// The fault types of the plan that could not be injected, each with the cause and the remedy.
#[derive(Debug, Default, Serialize, Deserialize)]
pub(crate) struct Unavailable(pub Vec<UnavailableFault>);

impl Note for Unavailable {
    const NAME: &str = "unavailable";
}
