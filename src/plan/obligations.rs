//! What a run must demonstrate before it may be called valid.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use super::format::Plan;

/// One thing that a valid run has demonstrated.
#[derive(
    Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, strum::Display,
)]
#[serde(rename_all = "kebab-case")]
#[strum(serialize_all = "kebab-case")]
pub(crate) enum Obligation {
    /// Enough operations were acknowledged, and each scheduled kind of fault took effect.
    Exercise,
    /// A model or a workload's check accepted the operations.
    Consistency,
    /// Each exit of a node is explained.
    Exits,
    /// All assertions were read.
    Assertions,
    /// The user's tests ran to their end.
    Tests,
    /// Each node served in the end.
    Readiness,
    /// Each node belonged to the cluster.
    Membership,
    /// The cluster served updates and reads after the last fault.
    Recovery,
    /// The keys were read after the last fault, by a client that can see a missing one.
    ReadBack,
    /// The nodes' states were compared.
    Replicas,
    /// An undisturbed majority served.
    Liveness,
    /// A leader that was taken away was replaced.
    Failover,
    /// Every node wrote a Raft trace, and all of it was checked.
    RaftTrace,
}

impl Plan {
    /// Returns the obligations that are known before the run. Others arise in it: a failover is due
    /// only once a fault has hit the leader.
    pub(crate) fn obligations(&self) -> BTreeSet<Obligation> {
        let (has_clients, has_definition) = (!self.has_only_tests(), self.maelstrom.is_none());
        let mut clusters = self.system.groups().unwrap_or_default();
        clusters.retain(|group| has_definition && group.nodes.len() > 1);
        let mut definitions = clusters.iter().flat_map(|group| group.definition());
        let all = [
            (Obligation::Exercise, true),
            (Obligation::Consistency, has_clients),
            (Obligation::Exits, true),
            (Obligation::Tests, self.tests.is_some()),
            (Obligation::Readiness, has_definition),
            (Obligation::Membership, !clusters.is_empty()),
            (
                Obligation::RaftTrace,
                has_definition
                    && self
                        .system
                        .definitions()
                        .iter()
                        .any(|group| group.is_traced()),
            ),
            (Obligation::Recovery, has_clients),
            (Obligation::ReadBack, has_clients && has_definition),
            (
                Obligation::Replicas,
                definitions.any(|group| group.replicas.is_some()),
            ),
        ];
        all.into_iter()
            .filter_map(|(obligation, is_due)| is_due.then_some(obligation))
            .collect()
    }
}
