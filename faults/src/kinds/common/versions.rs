//! Tracks the program version that each node should run after the upgrades and rollbacks so far.
//! Any other fault that starts a node uses that version.

use std::collections::BTreeMap;

use histories::Value;
use serde::Deserialize;

use super::{Holders, Site};
use crate::target::{Name, TargetError};

/// How long healing waits for a node to serve before it stops the next one.
pub(crate) const WAIT_MS: u64 = 2_000;

/// The upgrade and rollback state of the nodes. Versions are indexes into the list of names.
#[derive(Debug, Default)]
pub(crate) struct VersionState {
    /// The version that each node was upgraded to. A missing entry means the first version.
    reached: BTreeMap<Name, usize>,
    /// The nodes that rollbacks hold one version below `reached`.
    pub rolled_back: Holders<Name>,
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
    pub(crate) fn reached(&self, node: &Name) -> usize {
        self.reached.get(node).copied().unwrap_or(0)
    }

    /// Records the version that the node was upgraded to.
    pub(crate) fn reach(&mut self, node: &Name, version: usize) {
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
    site: &mut Site<'_>,
) -> Result<Value, TargetError> {
    let versions = site.target.versions()?;
    let names = versions.names();
    let wanted = names.get(site.holds.versions.wanted(node));
    let wanted = wanted.ok_or_else(|| TargetError(format!("{node} has no such version")))?;
    versions.choose(node, wanted)?;
    if site.holds.down.is_held(node) {
        // The other fault may have failed to kill it.
        site.target.kill(node)?;
        let later = format!("down by another fault: it comes back as {wanted}");
        return Ok(Value::from(later));
    }
    let before = versions.running(node, 0)?;
    let mut evidence = match site.terminate(node, change.grace_ms)? {
        Value::Map(ended) => ended,
        other => vec![("ended".into(), other)],
    };
    site.target.start(node)?;
    evidence.push(("before".into(), before));
    let now = site.wait(|target| target.versions()?.running(node, change.wait_ms))?;
    evidence.push(("now".into(), now));
    Ok(Value::Map(evidence))
}

/// The part of [`switch_version`]'s evidence that is read again.
#[derive(Deserialize)]
pub(crate) struct Switched {
    /// What the node ran before, unless it was down.
    pub before: Option<Running>,
}

/// The program that a node runs.
#[derive(Deserialize)]
pub(crate) struct Running {
    pub version: String,
}
