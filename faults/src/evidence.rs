//! What a history records about a fault: its parameters, and the evidence that it took effect.
//!
//! A history stores both as a [`Value`]. The types here name the parts that are read again. They
//! ignore other fields, and accept what earlier releases recorded.

mod losses;

use std::fmt;

use histories::{Fault, FaultSpan, Value, from_value};
use serde::{Deserialize, Serialize};

use crate::aim::Shape;
use crate::kinds::Kind;
use crate::kinds::common::members::{REJOINS_EMPTY, Reported};
use crate::target::{Arming, FileAccess, FileOperation, Name, Part};
pub use losses::{Losses, NameChange};

/// The recorded parameters of a fault, with the choices that were made when it began.
#[derive(Debug, Clone, Default, PartialEq, Eq, Deserialize)]
#[serde(default)]
pub struct Parameters {
    /// The shape of a partition.
    #[serde(deserialize_with = "histories::or_default")]
    pub shape: Option<Shape>,
    /// The links that a partition cut, each from one port to another.
    pub cut: Vec<(Name, Name)>,
    /// The flapping period of a partition, or 0 if its links stayed cut.
    pub flap_period_ms: u64,
    /// The operation at which a disk failed.
    #[serde(deserialize_with = "histories::or_default")]
    pub operation: Option<FileOperation>,
    /// Whether a change of members kept its nodes as learners.
    pub(crate) learner: bool,
    /// The one program of each node that it hit. The nodes ran on.
    pub program: Option<Name>,
    /// The failpoint that it armed, unless it left the choice to the run.
    pub(crate) point: Option<String>,
    /// The groups at the other end of its links, if not all were.
    pub with: Vec<Name>,
    /// Whether a partition isolated a whole group.
    pub whole_group: bool,
    /// The nodes that it would have hit, if other faults had not held them down or paused.
    pub instead_of: Vec<Name>,
    /// Whether it hit the cluster's first start.
    pub first_start: bool,
}

impl Parameters {
    /// Reads the `parameters` of a fault's event or span. Those of another tool give the default.
    pub fn of(recorded: &Value) -> Self {
        from_value(recorded).unwrap_or_default()
    }

    /// Describes what a fault with these targets hits, such as `halves on n1 n2`.
    pub fn describe(&self, on: &str, targets: &[Name]) -> String {
        let shape = self.shape.filter(|_| !self.whole_group);
        let words = [
            shape.map(|it| it.to_string()),
            self.program.as_ref().map(|it| format!("of {it}")),
            self.point.clone(),
            (!targets.is_empty()).then(|| format!("{on}{}", targets.join(" "))),
            (!self.with.is_empty()).then(|| format!("(links with {})", self.with.join(", "))),
        ];
        words
            .into_iter()
            .flatten()
            .map(|it| format!(" {it}"))
            .collect()
    }
}

/// Returns whether a fault made learners, and the cluster agreed at its end to let them vote again.
pub fn has_promoted(fault: &FaultSpan) -> bool {
    Parameters::of(&fault.parameters).learner && has_rejoined(fault)
}

/// Returns whether the cluster agreed at a fault's end to make its targets voters again.
pub fn has_rejoined(fault: &FaultSpan) -> bool {
    fault.targets.iter().all(|node| {
        let evidence = fault.heal_evidence.get(node);
        let report = evidence.map(|evidence| evidence.get("added").unwrap_or(evidence));
        report.is_some_and(|report| confirmation(report, node, Part::Voter).is_ok())
    })
}

/// Returns whether a node that a fault emptied was ready at that fault's end.
pub fn became_ready(fault: &FaultSpan, node: &str) -> bool {
    let evidence = fault.heal_evidence.get(node);
    evidence.and_then(|evidence| evidence.get("ready")) == Some(&Value::Bool(true))
}

/// Checks that the report of a change of members confirms the node's new part.
///
/// # Errors
/// Returns the cluster's reason, or else the report.
pub fn confirmation(report: &Value, node: &str, part: Part) -> Result<(), basics::Error> {
    match Reported::of(report) {
        Some(reported) if reported.confirms(node, part) => Ok(()),
        Some(Reported {
            error: Some(why), ..
        }) => Err(basics::Error::failed(why)),
        _ => Err(basics::Error::failed(format!(
            "the list of members is {report}"
        ))),
    }
}

/// Returns why a step of a fault failed. Empty if it did not.
pub fn errors(event: &Fault) -> Vec<String> {
    let errors = event.evidence.get("errors").and_then(from_value);
    errors.unwrap_or_default()
}

/// Returns whether a fault's healing starts its nodes anew, without their log, term and vote.
pub fn empties_nodes(fault: &FaultSpan) -> bool {
    let mut reports = entries(&fault.inject_evidence);
    fault.kind.parse().is_ok_and(Kind::empties_nodes)
        || reports.any(|(_, report)| report.get(REJOINS_EMPTY).is_some())
}

/// What a disk rule did to one node, reported when the rule is lifted.
#[derive(Debug, Clone, Default, PartialEq, Eq, Deserialize)]
pub struct DiskHits {
    /// The number of operations that it affected.
    pub hits: u64,
    /// The kind of operation at which it crashed the node, if it did.
    pub at: Option<FileAccess>,
    /// What was lost, if it cut the power.
    pub(crate) crash: Option<Losses>,
}

impl DiskHits {
    /// Reads one node's part of the evidence of a healing. Returns `None` for other faults.
    pub fn on(node: &str, evidence: &Value) -> Option<Self> {
        from_value(evidence.get(node)?)
    }
}

/// What a failpoint did on one node, reported when it is disarmed.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct FailpointHit {
    /// The point's name.
    pub point: String,
    /// Whether it is known to have acted.
    pub fired: bool,
    /// Whether that was a crash.
    pub crashed: bool,
    /// How often it was passed while armed, if its library counts that.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) passes: Option<u64>,
}

impl FailpointHit {
    /// Describes a point that was armed in this way.
    pub fn new(arming: Arming, fired: bool, passes: Option<u64>) -> Self {
        FailpointHit {
            crashed: fired && arming.sleep_ms.is_none(),
            point: arming.point,
            fired,
            passes,
        }
    }

    /// Reads one node's part of the evidence of a healing. Returns `None` for other faults.
    pub fn on(node: &str, evidence: &Value) -> Option<Self> {
        from_value(evidence.get(node)?)
    }
}

/// Returns the entries of a map whose keys are nodes or paths.
pub(crate) fn entries(evidence: &Value) -> impl Iterator<Item = (&str, &Value)> {
    let nodes = match evidence {
        Value::Map(nodes) => &nodes[..],
        _ => &[],
    };
    nodes
        .iter()
        .filter_map(|(node, found)| Some((node.as_text()?, found)))
}

/// Something that ext4 would have done, and a node's disk did not.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum DiskGap {
    /// It refused to make a file without a name.
    Tmpfile,
    /// It refused an extended attribute.
    Attributes,
    /// It refused a flag of renameat2(2).
    RenameFlags,
    /// It refused a mode of fallocate(2).
    FallocateMode,
    /// The calls that the kernel keeps from it could not be relayed. The node need not have made any.
    NoRelay,
}

impl fmt::Display for DiskGap {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            DiskGap::Tmpfile => "refused O_TMPFILE",
            DiskGap::Attributes => "refused extended attributes (xattr)",
            DiskGap::RenameFlags => "refused RENAME_EXCHANGE or RENAME_WHITEOUT",
            DiskGap::FallocateMode => "refused fallocate(2) with COLLAPSE_RANGE or INSERT_RANGE",
            DiskGap::NoRelay => {
                "got no seccomp listener, so sync(2) and syncfs(2) made nothing durable"
            }
        })
    }
}

/// The changes that a power failure lost, and a later one that it kept.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Reordered {
    /// The first few changes that were lost before `kept`, in their order.
    pub lost: Vec<FileChange>,
    /// How many more were lost.
    pub others: u64,
    /// The last unsynced change that reached the disk, if it is later than a lost one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub kept: Option<FileChange>,
    /// Whether anything was synced after the first lost change.
    pub has_later_sync: bool,
}

/// One change of a node's files. Paths are relative to the data directory.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
#[allow(missing_docs, reason = "the variants explain their fields")]
pub enum FileChange {
    /// A write of `bytes` bytes at `offset`.
    Write {
        path: String,
        offset: u64,
        bytes: u64,
    },
    /// A part of the write at `write_offset`. It has `bytes` bytes, and begins at `offset`.
    Part {
        path: String,
        offset: u64,
        bytes: u64,
        write_offset: u64,
    },
    /// The new length of a file.
    Length { path: String, bytes: u64 },
    /// A change to a folder.
    Name(NameChange),
}

/// A thread that was held back: at a line, or in a deterministic run before a system call.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct HeldThread {
    /// Its name.
    pub thread: String,
    /// The line or the function.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub line: Option<String>,
    /// The system call.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub call: Option<String>,
    /// For how long.
    pub held_ms: u64,
}

impl HeldThread {
    /// Reads one node's part of the evidence of a healing. Returns `None` for other faults.
    pub fn on(node: &str, evidence: &Value) -> Option<Self> {
        from_value(evidence.get(node)?)
    }
}
