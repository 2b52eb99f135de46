//! Tracks the program version that each node should run after the upgrades and rollbacks so far.
//! Any other fault that starts a node uses that version.

use std::collections::BTreeMap;

use histories::Value;

use crate::kill::lists_killed_process;
use crate::kind::Effect;
use crate::standing::{Holds, Standing};
use crate::{Name, Target, TargetError, Unavailable};

/// How long healing waits for a node to serve before it stops the next one.
pub(crate) const WAIT_MS: u64 = 2_000;

/// The versions of their program that nodes can run.
pub trait Versions {
    /// Returns the version names, oldest first. Nodes start on the oldest, and each upgrade moves
    /// to the next.
    fn names(&self) -> Vec<String>;

    /// Selects the version for future starts of this node. Running processes are not affected.
    fn choose(&self, node: &str, version: &str) -> Result<(), TargetError>;

    /// Waits up to `wait_ms` for the node to serve, then describes its running program.
    ///
    /// Returns the version, with the pid and program that the kernel reports:
    /// `{"version" "3.5.1", "pid" 412, "program" "/usr/bin/etcd"}`, or `nil` if the node is down.
    fn running(&self, node: &str, wait_ms: u64) -> Result<Value, TargetError>;
}

/// Returns the error for a system that has only one version.
pub fn no_versions() -> Unavailable {
    Unavailable {
        cause: "the nodes have one version of their program".into(),
        remedy: "name two or more, the oldest first: --binary OLD=FILE --binary NEW=FILE, or \
                 [versions] in the system's definition (docs/systems.md)"
            .into(),
    }
}

/// The upgrade and rollback state of the nodes. Versions are indexes into the list of names.
#[derive(Debug, Default)]
pub(crate) struct VersionState {
    /// The version that each node was upgraded to. A missing entry means the first version.
    reached: BTreeMap<Name, usize>,
    /// The nodes that rollbacks hold one version below `reached`.
    pub rolled_back: Holds<Name>,
    /// The active upgrades, by fault ID.
    pub upgrades: BTreeMap<u64, Upgrading>,
}

/// An active upgrade.
#[derive(Debug)]
pub(crate) struct Upgrading {
    /// The target version.
    pub to: usize,
    /// The evidence for each node upgraded so far.
    pub done: Vec<(Value, Value)>,
}

impl VersionState {
    /// Returns the version that the node was upgraded to.
    pub fn reached(&self, node: &Name) -> usize {
        self.reached.get(node).copied().unwrap_or(0)
    }

    /// Records the version that the node was upgraded to.
    pub fn reach(&mut self, node: &Name, version: usize) {
        self.reached.insert(node.clone(), version);
    }

    /// Returns the version that the node should run now.
    fn wanted(&self, node: &Name) -> usize {
        let rolled_back = usize::from(self.rolled_back.is_held(node));
        self.reached(node).saturating_sub(rolled_back)
    }
}

/// The timeouts for switching a node to another version.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Change {
    /// How long the program may take to exit after SIGTERM.
    pub grace_ms: u64,
    /// How long to wait until it serves again.
    pub wait_ms: u64,
}

/// Restarts a node on the version it should run. If another fault holds the node down, it gets that
/// version at its next start.
///
/// The evidence lists the previous program, the terminated processes and the new program.
pub(crate) fn switch_version(
    node: &Name,
    change: Change,
    target: &dyn Target,
    standing: &mut Standing,
) -> Result<Value, TargetError> {
    let versions = versions_of(target)?;
    let names = versions.names();
    let wanted = names.get(standing.versions.wanted(node));
    let wanted = wanted.ok_or_else(|| TargetError(format!("{node} has no such version")))?;
    versions.choose(node, wanted)?;
    if standing.down.is_held(node) {
        // The other fault may have failed to kill it.
        target.kill(node)?;
        let later = format!("down by another fault: it comes back as {wanted}");
        return Ok(Value::from(later));
    }
    let before = versions.running(node, 0)?;
    // A paused node cannot handle SIGTERM, so it gets no grace period.
    let is_stopped = standing.stopped.is_held(node);
    let grace_ms = if is_stopped { 0 } else { change.grace_ms };
    let mut evidence = match target.terminate(node, grace_ms)? {
        Value::Map(ended) => ended,
        other => vec![("ended".into(), other)],
    };
    standing.stopped.release_all(node);
    target.start(node)?;
    evidence.push(("before".into(), before));
    evidence.push(("now".into(), versions.running(node, change.wait_ms)?));
    Ok(Value::Map(evidence))
}

/// Returns the version interface, or an error if the cluster has only one version.
pub(crate) fn versions_of(target: &dyn Target) -> Result<&dyn Versions, TargetError> {
    target
        .versions()
        .map_err(|why| TargetError(why.to_string()))
}

/// Returns whether any node's program was terminated for a version change.
pub(crate) fn shows_change(effect: &Effect) -> bool {
    effect.any(lists_killed_process)
}
