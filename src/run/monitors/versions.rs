//! Tracks the program version of each node and records every change in the history.

use std::collections::BTreeMap;
use std::sync::Arc;

use cluster::{StartCallback, VersionSpec};
use faults::Name;
use histories::Recorder;
use parking_lot::Mutex;

use crate::notes::Note;
use crate::notes::versions::Version;

/// The versions that the nodes run. Empty if the plan names none.
#[derive(Clone, Default)]
pub(crate) struct Versions(Arc<Mutex<State>>);

#[derive(Default)]
struct State {
    /// Their names, the oldest first.
    names: Vec<String>,
    nodes: BTreeMap<Name, NodeVersion>,
    /// Set once the history exists.
    recorder: Option<Arc<Recorder>>,
}

/// A node's version, as an index into the names.
#[derive(Clone, Copy, Default)]
struct NodeVersion {
    version: usize,
    /// The newest that it has run.
    newest: usize,
}

impl Versions {
    /// Sets every node to the first version. Returns the callback for node starts.
    pub(crate) fn begin(&self, versions: &[VersionSpec]) -> StartCallback {
        let mut state = self.0.lock();
        state.names = versions.iter().map(|one| one.name.clone()).collect();
        let nodes = versions.iter().flat_map(|one| one.commands.keys());
        state.nodes = nodes
            .map(|node| (node.clone(), NodeVersion::default()))
            .collect();
        drop(state);
        let versions = self.clone();
        Arc::new(move |node, version| versions.note(node, version))
    }

    /// Starts recording, beginning with every node's current version.
    pub(crate) fn record_from_now(&self, recorder: Arc<Recorder>) {
        let mut state = self.0.lock();
        for (node, current) in &state.nodes {
            record(&recorder, node, &state.names[current.version]);
        }
        state.recorder = Some(recorder);
    }

    fn note(&self, node: &Name, version: &str) {
        let mut state = self.0.lock();
        let State {
            names,
            nodes,
            recorder,
        } = &mut *state;
        let at = names.iter().position(|name| name == version);
        let (Some(at), Some(current)) = (at, nodes.get_mut(node)) else {
            return;
        };
        if current.version == at {
            return;
        }
        current.version = at;
        current.newest = current.newest.max(at);
        if let Some(recorder) = recorder {
            record(recorder, node, version);
        }
    }

    /// Describes a node's version for a message. Returns `None` if the plan names no versions.
    pub(crate) fn describe(&self, node: &str) -> Option<String> {
        let state = self.0.lock();
        let current = state.nodes.get(node)?;
        let name = &state.names[current.version];
        Some(match current.version < current.newest {
            true => format!("after its rollback to version {name}"),
            false => format!("in version {name}"),
        })
    }
}

fn record(recorder: &Recorder, node: &Name, version: &str) {
    let (node, version) = (node.to_string(), version.to_owned());
    Version { node, version }.record(recorder);
}
