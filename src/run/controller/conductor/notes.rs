//! History notes that the conductor records, such as the disk kind, consistency models and roles.

use std::time::UNIX_EPOCH;

use workloads::clients::Node;

use super::super::view::{Answer, Leader};
use super::Run;
use crate::notes::incidents::{CutShort, Disturbance};
use crate::notes::messages::Messages;
use crate::notes::roles::{LeaderChange, RoleChange};
use crate::notes::setup::{Availability, Capture, Consistency, Disk, Failover, Sql};
use crate::plan::criteria::Criteria;

impl Run<'_> {
    /// Records the notes that precede the first operation.
    pub(super) fn note_beginning(&self, leader: Option<&Leader>) -> Result<(), String> {
        if self.plan.disk_faults && self.cluster.target().disks().is_ok() {
            self.note(Disk(self.plan.disk));
        }
        if leader.is_some() {
            self.note_leader(leader);
        }
        if self.plan.expects_failover() {
            let election_ms = self.plan.election_ms();
            self.note(Failover { election_ms });
        }
        if let Some(wanted) = self.plan.availability() {
            self.note(Availability { wanted });
        }
        match &self.plan.maelstrom {
            Some(own) => self.note_models(
                own.consistency_models.iter().map(String::as_str).collect(),
                None,
            ),
            None => self.note_transactions(),
        }
    }

    /// Records message counts, the capture's time origin, disturbances and any loss of the cluster.
    pub(super) fn note_end(&self) {
        if let Some(cluster) = self.cluster.piped() {
            let operations = self.tally.counts().iter().sum();
            self.note(Messages(cluster.net().stats(operations)));
        }
        if self.plan.network.pcap {
            let zero = UNIX_EPOCH
                .elapsed()
                .unwrap_or_default()
                .saturating_sub(self.clock.elapsed());
            let zero_unix_us = zero.as_micros() as u64;
            self.note(Capture { zero_unix_us });
        }
        for text in self.cluster.disturbances(self.clock.beginning()) {
            self.note(Disturbance(text));
        }
        if let Some(mix) = self.system.and_then(|it| it.mix()) {
            let text = format!("the nodes' program is {mix}");
            self.note(Disturbance(text));
        }
        if let Some(why) = self.cluster.lost() {
            self.note(CutShort(why));
        }
    }

    /// Records the transactions' SQL and consistency models: the user's, else those that the system
    /// promises.
    fn note_transactions(&self) -> Result<(), String> {
        let client = self.plan.system.client();
        let client = client.map_err(|error| error.to_string())?;
        if let Some(script) = client.script(&self.plan.workload.name) {
            self.note(Sql(script));
        }
        let typed = self.plan.check.consistency.iter().map(String::as_str);
        let (models, promised_while): (Vec<&str>, _) = match self.plan.check.consistency.is_empty()
        {
            true => (
                client.promise().into_iter().collect(),
                client.promised_while(),
            ),
            false => (typed.collect(), None),
        };
        self.note_models(models, promised_while)
    }

    fn note_models(&self, models: Vec<&str>, promised_while: Option<&str>) -> Result<(), String> {
        if Criteria::of_plan(self.plan)?.has_transactions() && !models.is_empty() {
            self.note(Consistency {
                models: models.into_iter().map(String::from).collect(),
                promised_while: promised_while.map(String::from),
            });
        }
        Ok(())
    }

    pub(super) fn note_leader(&self, leader: Option<&Leader>) {
        self.note(LeaderChange {
            leader: leader.map(|leader| leader.node.to_string()),
            term: leader.and_then(|leader| storable(leader.term)),
        });
    }

    /// Records the role that a node reports, or why it does not answer.
    pub(super) fn note_role(&self, node: &Node, answer: &Answer) {
        let node = Some(node.name.to_string());
        self.note(match answer {
            Ok(role) => RoleChange {
                node,
                leads: Some(role.leads),
                term: storable(role.term),
                commit: storable(role.commit),
                follows: role.follows.as_deref().map(String::from),
                term_is_kept: self.roles().map(|it| it.term_is_kept).filter(|it| *it),
                silent: None,
            },
            Err(why) => RoleChange {
                node,
                silent: Some(why.clone()),
                ..RoleChange::default()
            },
        });
    }
}

/// Limits a node's number to the integers of a history.
fn storable(number: Option<u64>) -> Option<u64> {
    Some(number?.min(i64::MAX.cast_unsigned()))
}
