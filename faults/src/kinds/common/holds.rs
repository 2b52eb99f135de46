//! Tracks the state that each active fault holds, so overlapping faults can heal independently.

use std::collections::{BTreeMap, BTreeSet};

use histories::Value;

use super::limits::Limited;
use super::replacement::Replacement;
use super::versions::VersionState;
use crate::target::{Clock, Distortion, Job, Name, Resource, Rule};

/// The combined state of all active faults.
#[derive(Debug, Default)]
pub(crate) struct Holds {
    /// Nodes held down by kills.
    pub down: Holders<Name>,
    /// Those of them that are still shutting down, by the ID of their restart.
    pub stopping: BTreeMap<u64, Name>,
    /// Nodes held stopped by pauses; a node that is killed is not stopped any more.
    pub stopped: Holders<Name>,
    /// Single programs that are held down or stopped, each after its node.
    pub programs_down: Holders<(Name, Name)>,
    pub programs_stopped: Holders<(Name, Name)>,
    /// The distortions of each clock with their fault IDs, in injection order.
    pub clocks: BTreeMap<(Name, Clock), Vec<(u64, Distortion)>>,
    /// The network rules, by fault ID.
    pub rules: BTreeMap<u64, Rule>,
    /// Nodes kept out of the cluster, or without a vote in it.
    pub without_vote: Holders<Name>,
    /// The ID of the change whose node is being made a voter again.
    pub readmitting: Option<u64>,
    /// Nodes whose readmission the cluster has not confirmed.
    pub maybe_without_vote: BTreeSet<Name>,
    /// Those of them that the cluster does not list as voters either, each with its latest refusal.
    pub not_readmitted: BTreeMap<Name, String>,
    /// The nodes that are on their way out of the cluster and back into it, without their data.
    pub replacements: BTreeMap<Name, Replacement>,
    /// The commands that still run, by fault ID and node.
    pub jobs: BTreeMap<u64, BTreeMap<Name, Job>>,
    /// For each crash loop, the evidence of every kill so far, by node.
    pub crashes: BTreeMap<u64, BTreeMap<Name, Vec<Value>>>,
    /// For each fault that kills nodes while they start, the evidence of that second kill.
    pub killed_again: BTreeMap<u64, Value>,
    /// The faults that hold copies of data folders.
    pub copied: BTreeSet<u64>,
    /// The limits that faults request, by resource and node.
    pub limits: BTreeMap<(Resource, Name), Vec<Limited>>,
    /// Which version of its program each node is meant to run.
    pub versions: VersionState,
}

impl Holds {
    /// Returns whether every node is known to be a voter.
    pub(crate) fn are_members_settled(&self) -> bool {
        self.without_vote.0.is_empty()
            && self.maybe_without_vote.is_empty()
            && self.replacements.is_empty()
    }

    /// Returns whether this fault has begun to replace the node, and has not finished.
    pub(crate) fn is_replacing(&self, node: &Name, fault: u64) -> bool {
        (self.replacements.get(node)).is_some_and(|replacement| replacement.fault == fault)
    }

    /// Returns whether a node is being replaced, other than those that a `member-change` keeps out.
    pub(crate) fn awaits_join(&self) -> bool {
        (self.replacements.keys()).any(|node| !self.without_vote.is_held(node))
    }

    /// Returns whether a fault holds the node down, and its processes have ended.
    pub(crate) fn is_gone(&self, node: &Name) -> bool {
        self.down.is_held(node) && !self.stopping.values().any(|stopping| stopping == node)
    }

    /// Returns whether a fault has ended or paused the node.
    pub(crate) fn is_away(&self, node: &Name) -> bool {
        self.is_gone(node) || self.stopped.is_held(node)
    }

    /// Returns `order` with killed and paused nodes moved to the end. Another process fault would
    /// have no effect on them.
    pub(crate) fn running_first(&self, order: &[Name]) -> Vec<Name> {
        let mut order = order.to_vec();
        // Stable, so that the others keep their order.
        order.sort_by_key(|node| self.is_away(node));
        order
    }
}

/// Maps each item to the faults that hold it in some state.
#[derive(Debug)]
pub(crate) struct Holders<T>(BTreeMap<T, BTreeSet<u64>>);

impl<T> Default for Holders<T> {
    fn default() -> Self {
        Holders(BTreeMap::new())
    }
}

impl<T: Ord + Clone> Holders<T> {
    /// Adds this fault's hold on the item.
    pub(crate) fn hold(&mut self, item: &T, fault: u64) {
        self.0.entry(item.clone()).or_default().insert(fault);
    }

    /// Removes this fault's hold. Returns whether the item is now free.
    pub(crate) fn release(&mut self, item: &T, fault: u64) -> bool {
        let Some(holders) = self.0.get_mut(item) else {
            return true;
        };
        holders.remove(&fault);
        let free = holders.is_empty();
        if free {
            self.0.remove(item);
        }
        free
    }

    /// Removes all holds on the item.
    pub(crate) fn release_all(&mut self, item: &T) {
        self.0.remove(item);
    }

    /// Returns whether any fault holds the item.
    pub(crate) fn is_held(&self, item: &T) -> bool {
        self.0.contains_key(item)
    }
}
