//! Tells what a run's faults and exits did to its links. In doubt, it takes the worse.

use faults::evidence::{Parameters, has_promoted};
use faults::kinds::{Family, Kind, Processes};
use faults::liveness::PROMOTION_KNOWN_MS;
use faults::target::{CLIENTS, Name};
use histories::{FaultSpan, Point, from_value};
use serde::Deserialize;

use super::in_ms;
use super::windows::{Effect, Link, Trouble, Window, all_links, windows};
use crate::judge::record::Record;
use crate::notes::incidents::NodeExit;
use crate::notes::roles::{Role, Roles};
use crate::notes::watch::{Checkpoint, Liveness, Outage};
use crate::units::NS_PER_MS;

/// Roles are polled, so a node that is gone may seem to answer for this long.
const ROLE_LAG_MS: u64 = 1_000;

/// Returns the times in which some of these nodes had to serve.
pub(super) fn windows_of(
    record: &Record<'_>,
    roles: &Roles,
    nodes: &[String],
    noted: &Liveness,
) -> Vec<Window> {
    let passed = record.notes::<Checkpoint>();
    let passed = passed.filter(|it| it.note.as_ref().is_ok_and(|it| it.problem.is_none()));
    let mut troubles = Troubles {
        record,
        roles,
        nodes,
        limit_ms: noted.limit_ms,
        checkpoints_ms: passed.map(|it| in_ms(it.time_ns)).collect(),
        found: Vec::new(),
    };
    for fault in &record.faults {
        troubles.add_fault(fault);
    }
    for exit in record.notes::<NodeExit>() {
        let at_ms = in_ms(exit.time_ns);
        let node = exit.ok().map(|it| it.node).unwrap_or_default();
        troubles.add_restart(&node, at_ms, at_ms);
    }
    windows(
        nodes.len(),
        &troubles.found,
        &troubles.checkpoints_ms,
        noted.covers_partial_partitions,
    )
}

/// The parameters that limit a fault of the network to some links and ports.
#[derive(Default, Deserialize)]
#[serde(default)]
struct Reach {
    on: Vec<(Name, Name)>,
    ports: Vec<u16>,
}

struct Troubles<'a> {
    record: &'a Record<'a>,
    roles: &'a Roles,
    nodes: &'a [String],
    limit_ms: u64,
    checkpoints_ms: Vec<u64>,
    found: Vec<Trouble>,
}

impl Troubles<'_> {
    fn add(&mut self, links: Vec<Link>, from_ms: u64, to_ms: u64, effect: Effect) {
        self.found.push(Trouble {
            links,
            time_ms: from_ms..to_ms,
            effect,
        });
    }

    fn add_fault(&mut self, fault: &FaultSpan) {
        let at_ms = |point: Option<Point>| point.map(|it| in_ms(it.time_ns));
        let Some(from_ms) = at_ms(fault.begin.or(fault.inject)) else {
            return;
        };
        let to_ms = at_ms(fault.heal).unwrap_or(u64::MAX);
        let all = Vec::from_iter(all_links(self.nodes.len()));
        // A node without what it had synced can spoil the others too.
        let kind: Option<Kind> = fault.kind.parse().ok();
        let Some(kind) = kind.filter(|it| !it.loses_synced_data()) else {
            return self.add(all, from_ms, u64::MAX, Effect::Noise);
        };
        if kind.family() == Family::Administration || fault.error.is_some() {
            self.add(all, from_ms, to_ms, Effect::Noise);
        }
        if kind.needs_membership() {
            let agreed_ms = self.agreed_ms(fault, to_ms);
            self.add(Vec::new(), from_ms, agreed_ms, Effect::Members);
        }
        let parameters = Parameters::of(&fault.parameters);
        // These nodes may rest on those of another group, or on the one program that was hit.
        let nodes = self.nodes;
        let is_beyond = |node: &Name| &**node != CLIENTS && nodes.iter().all(|it| **it != **node);
        if parameters.program.is_some()
            || parameters.whole_group
            || fault.targets.iter().any(is_beyond)
        {
            return self.add(
                all_links(self.nodes.len()).collect(),
                from_ms,
                to_ms,
                Effect::Break,
            );
        }
        let reach: Reach = from_value(&fault.parameters).unwrap_or_default();
        let named = parameters.cut.iter().chain(&reach.on);
        if named
            .clone()
            .any(|(from, to)| is_beyond(from) || is_beyond(to))
        {
            let own = fault.targets.iter().flat_map(|node| self.links_of(node));
            self.add(own.collect(), from_ms, to_ms, Effect::Break);
        }
        let named = named.filter_map(|(from, to)| self.place(from).zip(self.place(to)));
        let mut links = Vec::from_iter(named);
        if links.is_empty() {
            links.extend(fault.targets.iter().flat_map(|node| self.links_of(node)));
        }
        let is_cut = match kind.processes() {
            Processes::Killed | Processes::Paused | Processes::ShutDown => {
                fault.effective != Some(false)
            }
            _ => {
                !parameters.cut.is_empty()
                    && parameters.flap_period_ms == 0
                    && reach.ports.is_empty()
            }
        };
        if let Some(injected_ms) = at_ms(fault.inject).filter(|_| is_cut) {
            self.add(links.clone(), injected_ms, to_ms, Effect::Cut);
        }
        let added_ms: Option<u64> = fault.parameters.get("added_ms").and_then(from_value);
        // A slower sync than the limit is as bad as one that never returns.
        let hangs = kind == Kind::SlowFsync && added_ms >= Some(self.limit_ms);
        match (kind.processes(), kind.family()) {
            _ if hangs => self.add(links, from_ms, to_ms, Effect::Hang),
            (Processes::Untouched, Family::Network) => {
                self.add(links, from_ms, to_ms, Effect::Break);
            }
            (Processes::Untouched, _) => self.add(links, from_ms, to_ms, Effect::Noise),
            _ => (fault.targets.iter()).for_each(|node| self.add_restart(node, from_ms, to_ms)),
        }
    }

    /// Returns when every majority could elect a leader again, after a change that was undone at `to_ms`.
    fn agreed_ms(&self, change: &FaultSpan, to_ms: u64) -> u64 {
        let known_ms = to_ms.saturating_add(PROMOTION_KNOWN_MS);
        let mut outages = self.record.notes::<Outage>();
        let has_served = !outages.any(|it| {
            in_ms(it.time_ns) >= to_ms && it.ok().is_none_or(|it| it.since_ms < known_ms)
        });
        // A removed node need not answer the others, as a learner must.
        let known_ms = (has_promoted(change) && has_served).then_some(known_ms);
        let checkpoints = self.checkpoints_ms.iter().copied();
        let times = checkpoints.filter(|it| *it >= to_ms).chain(known_ms);
        times.min().unwrap_or(u64::MAX)
    }

    /// Adds the time in which a node may have been gone. It ends when the node answers again.
    fn add_restart(&mut self, node: &str, from_ms: u64, to_ms: u64) {
        let to_ms = to_ms.max(from_ms.saturating_add(ROLE_LAG_MS));
        let said = self.roles.said.iter().filter(|it| it.node == node);
        let to_ns = to_ms.saturating_mul(NS_PER_MS);
        // A node that refuses to tell its role, but tells its term, is up too.
        let is_up = |role: &&Role| role.answers || role.term.is_some();
        let then = said.clone().rfind(|it| it.at_ns <= to_ns).filter(is_up);
        let later = said.clone().filter(|it| it.at_ns > to_ns).find(is_up);
        let back_ms = match then.or(later) {
            Some(role) => to_ms.max(in_ms(role.at_ns)),
            // Without roles nothing tells, and the user's limit must cover the node's start.
            None if said.clone().next().is_none() && self.is_unasked(node) => to_ms,
            None => u64::MAX,
        };
        self.add(self.links_of(node), from_ms, back_ms, Effect::Break);
    }

    fn is_unasked(&self, node: &str) -> bool {
        let mut others = self.record.groups.iter().filter(|it| !it.is_main);
        self.roles.said.is_empty() || others.any(|it| it.has(node))
    }

    fn place(&self, name: &str) -> Option<usize> {
        let names = self.nodes.iter().map(String::as_str);
        names.chain([CLIENTS]).position(|it| it == name)
    }

    /// Returns the links from and to a node, or all links if the node is not known.
    fn links_of(&self, node: &str) -> Vec<Link> {
        let place = self.place(node);
        let touches = |(from, to): &Link| place.is_none_or(|it| it == *from || it == *to);
        all_links(self.nodes.len()).filter(touches).collect()
    }
}
