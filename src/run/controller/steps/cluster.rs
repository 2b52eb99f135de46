//! The cluster of a run: its groups of nodes, and the monitors of their leaders.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use basics::{Context, Error, Result};
use faults::Name;
use workloads::clients::Node;

use crate::plan::format::Plan;
use crate::run::backends::Backend;
use crate::run::clients::tally::Tally;
use crate::run::monitors::leader::{Change, LeaderMonitor};
use crate::run::monitors::logs::{Excuses, LogWatcher};
use crate::run::monitors::starts::Starts;
use crate::run::pace::Pace;
use crate::run::phase::Signal;
use crate::run::system::System;

/// The nodes, and what is known of their processes.
pub(super) struct Cluster<'a> {
    pub backend: &'a dyn Backend,
    /// Empty without a definition.
    pub groups: &'a [Group<'a>],
    /// The nodes that the clients talk to. Empty without a definition.
    pub nodes: Arc<[Node]>,
    pub logs: &'a LogWatcher,
    /// The log ranges in which a fault explains failures.
    pub excuses: &'a Excuses,
    pub starts: &'a Starts,
    /// How long it took to start. After faults in the first start, that is known only later.
    pub start_took_ms: AtomicU64,
}

impl Cluster<'_> {
    pub(crate) fn start_took_ms(&self) -> u64 {
        self.start_took_ms.load(Ordering::Relaxed)
    }

    pub(crate) fn start_exited_nodes(&self, except: &[&str]) -> Result<()> {
        let target = self.backend.target();
        let nodes = target.nodes();
        let mut nodes = nodes
            .iter()
            .map(Name::as_ref)
            .filter(|node| !except.contains(node));
        nodes.try_for_each(|node| {
            let started = target.start(node).map(drop);
            started.or_failed(format!("failed to start {node} again"))
        })
    }

    /// Returns whether a node has refused its damaged files, as it may, or cannot start. No wait
    /// brings it back.
    pub(crate) fn has_given_up(&self, node: &str) -> bool {
        let cannot_start = self.starts.given_up().contains(&node.into());
        (cannot_start || self.excuses.is_damaged(node)) && self.backend.stays_down(node)
    }

    /// Returns whether more than its port shows that a ready node is at work: its probe, its role, or
    /// the digest that it is asked for next.
    pub(crate) fn is_probed(&self, node: &str) -> bool {
        let has_it = |group: &&Group<'_>| group.system.names().iter().any(|name| **name == *node);
        self.groups.iter().find(has_it).is_some_and(|group| {
            let definition = &group.system.definition;
            let mut roles = group.raft_groups.iter().filter(|_| group.roles().is_some());
            definition.ready.ask.is_some()
                || definition.replicas.is_some()
                || roles.any(|roles| {
                    roles.denies_leading(node) || roles.leader().is_some_and(|it| *it.node == *node)
                })
        })
    }

    /// Returns whether each group that must have a leader has one, or `None` if none must.
    pub(crate) fn has_leader(&self) -> Option<bool> {
        let led = (self.groups.iter()).filter(|it| it.roles().is_some_and(|it| !it.may_lack));
        led.map(|it| it.leaders.leading() > 0).min()
    }

    pub(crate) fn main(&self) -> Option<&Group<'_>> {
        self.groups.iter().find(|it| it.system.is_main)
    }

    /// Returns each node as its group and its index there.
    pub(crate) fn places(&self) -> impl Iterator<Item = (&System, usize)> {
        let systems = self.groups.iter().map(|it| it.system);
        systems.flat_map(|system| (0..system.nodes_count()).map(move |at| (system, at)))
    }
}

/// A group of nodes, with the monitor of its leader.
pub(super) struct Group<'a> {
    pub system: &'a System,
    /// Of the Raft group that faults aim at.
    pub leaders: Arc<LeaderMonitor>,
    /// One for each declared Raft group, or else only `leaders`.
    pub raft_groups: Vec<Arc<LeaderMonitor>>,
}

impl<'a> Group<'a> {
    pub(crate) fn new(system: &'a System) -> Result<Self> {
        let monitor = |raft_group: Option<&str>| -> Result<Arc<LeaderMonitor>> {
            let (name, probes) = (
                raft_group.map(String::from),
                system.role_probes_in(raft_group)?,
            );
            Ok(LeaderMonitor::new(system.client_nodes(), name, probes).into())
        };
        let leaders = monitor(system.aimed_raft_group())?;
        let raft_groups = match &system.raft_groups {
            None => vec![leaders.clone()],
            Some(declared) => (declared.names.iter())
                .map(|name| match *name == declared.aimed {
                    true => Ok(leaders.clone()),
                    false => monitor(Some(name)),
                })
                .collect::<Result<_>>()?,
        };
        Ok(Group {
            system,
            leaders,
            raft_groups,
        })
    }

    /// Returns the monitors that poll or infer a leader. Only one leader can be inferred.
    pub(crate) fn monitors(&self) -> impl Iterator<Item = (&Self, &LeaderMonitor)> {
        let watched = match self.roles() {
            Some(_) => &self.raft_groups[..],
            None if self.is_watched() => std::slice::from_ref(&self.leaders),
            None => &[],
        };
        watched.iter().map(move |leaders| (self, &**leaders))
    }

    /// Returns the Raft groups that must have a leader, if it has several. An update says nothing
    /// about those that it does not go through.
    pub(crate) fn must_be_led(&self) -> impl Iterator<Item = &LeaderMonitor> {
        let is_promised = self.raft_groups.len() > 1
            && self.system.definition.has_elections()
            && self.roles().is_some_and(|roles| !roles.may_lack);
        let all = self.raft_groups.iter().map(|leaders| &**leaders);
        all.filter(move |_| is_promised)
    }

    /// Returns whether its leader is polled or inferred.
    pub(crate) fn is_watched(&self) -> bool {
        self.roles().is_some() || self.system.infers_leader()
    }

    /// Runs one of its monitors on the calling thread until the run is over.
    pub(crate) fn watch(
        &self,
        leaders: &LeaderMonitor,
        plan: &Plan,
        backend: &dyn Backend,
        signal: &Signal,
        tally: &Tally,
        on_change: &dyn Fn(Change<'_>),
    ) -> Result<()> {
        if self.system.infers_leader() {
            let traffic = || backend.traffic(self.system.names());
            leaders.infer(plan, signal, &traffic, tally, on_change);
            return Ok(());
        }
        backend.control_entrance().enter().map_err(Error::failed)?;
        let election_ms = plan.faults.scenarios.as_ref().and(plan.election_ms());
        leaders.watch(signal, election_ms, Pace::of(plan), on_change)
    }

    pub(crate) fn roles(&self) -> Option<&systems::definition::Roles> {
        self.system.definition.roles.as_ref()
    }
}
