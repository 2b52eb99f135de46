//! DNS failure: a node cannot resolve the names of the other nodes.

use histories::{Value, to_value};
use serde::{Deserialize, Serialize};

use super::common::{
    About, Data, Draws, Effect, Family, FaultError, FaultKind, InWalks, Needs, Processes, Site,
    Undo,
};
use crate::aim::{Aim, Prepared, Role};
use crate::target::NetworkAbility;

pub(super) const ABOUT: About = About {
    family: Family::Network,
    needs: Needs::Names,
    // A node may refuse to start while it cannot find its peers.
    processes: Processes::MayExit(FaultError::NoName),
    data: Data::Kept,
    in_walks: InWalks::Weight(1),
    weights: &[],
};

/// Answers the nodes' lookups of other nodes with SERVFAIL.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct DnsFailure {
    /// The nodes whose lookups fail.
    pub target: Role,
    /// Whether their connections to other nodes are reset, where the machine can do that. A node
    /// that keeps its connections has no reason to look anything up.
    pub reset: bool,
}

impl Default for DnsFailure {
    fn default() -> Self {
        DnsFailure {
            target: Role::default(),
            reset: true,
        }
    }
}

/// One node's evidence at the healing.
#[derive(Serialize, Deserialize)]
struct Lookups {
    failed_lookups: u64,
}

impl FaultKind for DnsFailure {
    fn draw(draws: &mut Draws<'_>) -> Option<Self> {
        let target = draws.target_among("dns-failure", &[Role::Leader, Role::One, Role::All])?;
        (draws.nodes.len() > 1).then(|| DnsFailure {
            target,
            ..DnsFailure::default()
        })
    }

    fn aim(&self) -> Aim<'_> {
        Aim::Nodes(self.target)
    }

    fn undo(&self, prepared: &Prepared) -> Undo {
        Undo::Resolve(prepared.targets.clone())
    }

    fn inject(&self, site: &mut Site<'_>) -> Effect {
        let network = site.target.network().ok();
        let resets =
            network.filter(|it| self.reset && it.can(NetworkAbility::ResetConnections).is_ok());
        Effect::on_each(site.nodes(), |node| {
            site.target.names()?.fail_lookups(node, site.id)?;
            let mut others = site.target.nodes();
            others.retain(|other| other != node);
            resets.map_or(Ok(Value::Nil), |it| {
                it.reset_connections(node, &others, &[])
            })
        })
    }

    fn heal(&self, site: &mut Site<'_>) -> Effect {
        let mut effect = Effect::on_each(site.nodes(), |node| {
            let failed_lookups = site.target.names()?.restore_lookups(node, site.id)?;
            Ok(to_value(&Lookups { failed_lookups }))
        });
        effect.effective = Some(effect.shows(|node: Lookups| node.failed_lookups > 0));
        effect.errors.extend(site.start_ended());
        effect
    }
}
