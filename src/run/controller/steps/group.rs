//! A group of nodes during a run, and the monitors of its leaders.

use std::sync::Arc;

use basics::{Error, Result};

use crate::plan::format::Plan;
use crate::run::backends::Backend;
use crate::run::clients::tally::Tally;
use crate::run::monitors::leader::{Change, LeaderMonitor};
use crate::run::pace::Pace;
use crate::run::phase::Signal;
use crate::run::system::System;

/// A group of nodes, with the monitor of its leader.
pub(super) struct Group<'a> {
    pub system: &'a System,
    /// Of the Raft group that faults aim at.
    pub leaders: Arc<LeaderMonitor>,
    /// One for each declared Raft group, or else only `leaders`.
    pub raft_groups: Vec<Arc<LeaderMonitor>>,
}

impl<'a> Group<'a> {
    pub fn new(system: &'a System) -> Result<Self> {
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
    pub fn monitors(&self) -> impl Iterator<Item = (&Self, &LeaderMonitor)> {
        let watched = match self.roles() {
            Some(_) => &self.raft_groups[..],
            None if self.is_watched() => std::slice::from_ref(&self.leaders),
            None => &[],
        };
        watched.iter().map(move |leaders| (self, &**leaders))
    }

    /// Returns the Raft groups that must have a leader, if it has several. An update says nothing
    /// about those that it does not go through.
    pub fn must_be_led(&self) -> impl Iterator<Item = &LeaderMonitor> {
        let is_promised = self.raft_groups.len() > 1
            && self.system.definition.has_elections()
            && self.roles().is_some_and(|roles| !roles.may_lack);
        let all = self.raft_groups.iter().map(|leaders| &**leaders);
        all.filter(move |_| is_promised)
    }

    /// Returns whether its leader is polled or inferred.
    pub fn is_watched(&self) -> bool {
        self.roles().is_some() || self.system.infers_leader()
    }

    /// Runs one of its monitors on the calling thread until the run is over.
    pub fn watch(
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

    pub fn roles(&self) -> Option<&systems::definition::Roles> {
        self.system.definition.roles.as_ref()
    }
}
