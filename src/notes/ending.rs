//! Notes on the steps that follow the healing of all faults, in their order, and on what the Raft traces showed.

use std::collections::BTreeSet;

use checkers::raft::{Summary, Violation};
use faults::kinds::Kind;
use histories::Value;
use serde::{Deserialize, Serialize};

use super::stall::Stall;
use super::{Note, Ordered};
use crate::plan::limits::Basis;

/// How long the cluster took to acknowledge an update again.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct Recovery {
    pub limit_ms: u64,
    /// `None` if it did not within the limit.
    #[serde(deserialize_with = "Option::deserialize")]
    pub took_ms: Option<u64>,
    #[serde(flatten)]
    pub stall: Option<Stall>,
    /// False if it is only reported, and does not count for the verdict.
    #[serde(default = "yes", skip_serializing_if = "Clone::clone")]
    pub decides: bool,
    /// The Raft groups that still had no leader, although an update had succeeded.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub leaderless: Vec<String>,
    /// What the limit rests on, unless it was declared.
    #[serde(default, skip_serializing_if = "Basis::is_declared")]
    pub basis: Basis,
}

impl Note for Recovery {
    const NAME: &str = "recovery";
}

fn yes() -> bool {
    true
}

/// The nodes that a cluster which serves has not taken back, although it was asked again and again.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct Unjoined {
    pub nodes: Vec<String>,
    /// What the cluster last answered about the first of them.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub refusal: Option<String>,
    /// The kinds of faults whose nodes have rejoined in earlier runs of the campaign.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub rejoined: BTreeSet<Kind>,
    #[serde(flatten)]
    pub stall: Stall,
    /// What the limit rests on, unless it was declared.
    #[serde(default, skip_serializing_if = "Basis::is_declared")]
    pub basis: Basis,
}

impl Note for Unjoined {
    const NAME: &str = "unjoined";
}

/// Whether each node serves again.
#[derive(Debug, Default, Serialize, Deserialize)]
pub(crate) struct Nodes {
    #[serde(default, deserialize_with = "histories::or_default")]
    pub limit_ms: u64,
    /// Every node, with the reason if it does not serve.
    pub problems: Ordered<Option<String>>,
    /// The log tails of suspect nodes.
    #[serde(default, deserialize_with = "histories::or_default")]
    pub logs: Ordered<String>,
    /// The nodes that wrote nothing to disk.
    #[serde(default, deserialize_with = "histories::or_default")]
    pub without_data: Vec<String>,
    /// The nodes whose last probe ran out of time on an overloaded machine.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub starved: Vec<String>,
    /// The nodes whose last probe ran out of time, on any machine.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub late: Vec<String>,
    #[serde(flatten)]
    pub stall: Option<Stall>,
    /// The nodes that served before and may not serve again, with the reason.
    #[serde(default, skip_serializing_if = "Ordered::is_empty")]
    pub unclear: Ordered<String>,
    /// The other nodes that answered neither a client nor a probe, and did not have to.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub unheard: Vec<String>,
    /// What the limit rests on, unless it was declared.
    #[serde(default, skip_serializing_if = "Basis::is_declared")]
    pub basis: Basis,
}

impl Note for Nodes {
    const NAME: &str = "nodes";
}

/// The nodes have had their time to converge.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct Settled;

impl Note for Settled {
    const NAME: &str = "settled";
}

/// Returns the index of the event after which all operations are final reads.
pub(crate) fn rest_index(nemesis: &[histories::Event]) -> Option<u64> {
    let rest = Replicas::last(nemesis).map(|it| it.index);
    rest.or_else(|| Settled::last(nemesis).map(|it| it.index))
}

/// The state no longer changes, and the final reads begin.
#[derive(Debug, Default, Serialize, Deserialize)]
pub(crate) struct Replicas {
    /// Set if the system has several groups.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub group: Option<String>,
    /// Set if it compares one declared Raft group. A note on the whole nodes follows those.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub raft_group: Option<String>,
    /// How many keys are read.
    #[serde(default)]
    pub keys: u64,
    #[serde(default)]
    pub nodes: Vec<String>,
    /// `None` if the nodes report no digests.
    #[serde(flatten)]
    pub states: Option<States>,
    #[serde(flatten)]
    pub stall: Option<Stall>,
    /// What the limit rests on, unless it was declared.
    #[serde(default, skip_serializing_if = "Basis::is_declared")]
    pub basis: Basis,
}

impl Note for Replicas {
    const NAME: &str = "replicas";
}

/// What the nodes report about their states.
#[derive(Debug, Default, Serialize, Deserialize)]
pub(crate) struct States {
    pub digests: Ordered<String>,
    /// The nodes without a digest, with the reason.
    #[serde(default)]
    pub unasked: Ordered<String>,
    /// How far each node has applied its log.
    #[serde(default)]
    pub positions: Ordered<i64>,
    /// Those of them that should have had one.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub unread: Vec<String>,
    /// The nodes that were still catching up.
    #[serde(default)]
    pub advancing: Vec<String>,
    /// The nodes that tell only their position, and had not caught up.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub behind: Vec<String>,
    /// How long the nodes had been left alone.
    #[serde(default)]
    pub quiet_ms: u64,
}

/// How the reads went that follow the last fault.
#[derive(Debug, Default, Serialize, Deserialize)]
pub(crate) struct ReadBack {
    /// How many keys were to be read.
    pub keys: u64,
    /// How many of them were not.
    pub unread: u64,
    /// How many reads were answered. A queue takes many.
    pub answers: u64,
    /// Whether the older keys were left out.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_partial: bool,
    /// How long the reads were tried after the last answer.
    pub limit_ms: u64,
    /// The most frequent error of these reads.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub error: Option<String>,
    /// Why a key that was never written could not be read, if so.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub absent_key_error: Option<String>,
    /// What such a key was read as, unless that was nil.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub absent_key_value: Option<Value>,
    #[serde(flatten)]
    pub stall: Option<Stall>,
    /// What the limit rests on, unless it was declared.
    #[serde(default, skip_serializing_if = "Basis::is_declared")]
    pub basis: Basis,
}

impl Note for ReadBack {
    const NAME: &str = "read-back";
}

/// The large values that reads have returned intact.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct LargeValues {
    pub read: u64,
    /// Their longest padding.
    pub bytes_max: u64,
}

impl Note for LargeValues {
    const NAME: &str = "large-values";
}

/// Where the threads of the nodes were at the end of a run in which one was stuck. No check reads it.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct Stacks {
    /// Those of each node that are likeliest to be a deadlock, the likeliest first.
    pub waiting: Vec<WaitingThreads>,
    /// What would give the stacks of a process that gave none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub remedy: Option<String>,
}

/// Threads of one node with the same stack.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct WaitingThreads {
    pub node: String,
    pub count: u64,
    /// The program's own frames, innermost first.
    pub frames: Vec<String>,
}

impl Note for Stacks {
    const NAME: &str = "stacks";
}

impl Stacks {
    /// The file of the run folder that has every thread.
    pub(crate) const FILE: &str = "stacks.txt";

    /// How many groups of threads a report names.
    pub(crate) const NAMED_MAX: usize = 3;

    /// Names only threads of stuck nodes, since those of a healthy one wait too.
    pub(crate) fn sentences(&self, is_stuck: impl Fn(&str) -> bool) -> Vec<String> {
        const CALLERS_MAX: usize = 3;
        let waiting = self.waiting.iter().filter(|it| is_stuck(&it.node));
        let waiting = waiting.take(Stacks::NAMED_MAX).filter_map(|threads| {
            let (innermost, callers) = threads.frames.split_first()?;
            // A package's name would take the room of the next function.
            let mut callers = Vec::from_iter(
                callers
                    .iter()
                    .filter_map(|frame| frame.split(" (").next()?.rsplit(['.', ':']).next()),
            );
            // Overloads call each other, and Go's compiler starts a goroutine through a wrapper.
            callers.dedup();
            callers.retain(|caller| !caller.starts_with("gowrap"));
            callers.truncate(CALLERS_MAX);
            Some(format!(
                "At the end, {} of {} waited in {innermost}{}.",
                crate::units::amount(threads.count, "thread"),
                threads.node,
                String::from_iter(callers.iter().map(|caller| format!(", from {caller}")))
            ))
        });
        let mut last = format!("The run directory lists every thread in {}.", Stacks::FILE);
        last.extend((self.remedy.iter()).map(|remedy| format!(" For their stacks, {remedy}.")));
        waiting.chain([last]).collect()
    }
}

/// A rule was broken. Recorded as soon as the line is read.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct BrokenRule {
    pub violation: Violation,
    pub is_waived: bool,
}

impl Note for BrokenRule {
    const NAME: &str = "broken-rule";
}

/// Recorded at the end, for each group that has a trace or must have one.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct RaftTrace {
    /// Set if the system has several groups.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub group: Option<String>,
    pub summary: Summary,
}

impl Note for RaftTrace {
    const NAME: &str = "raft-trace";
}
