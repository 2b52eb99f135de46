//! History notes that the conductor records, such as the disk kind, consistency models and roles.

use std::time::UNIX_EPOCH;

use histories::{RecordError, Value};
use workloads::clients::Node;

use super::super::view::{Answer, Leader};
use super::Run;
use crate::judge::of_maelstrom::{AVAILABILITY, CONSISTENCY, MESSAGES};
use crate::judge::{CAPTURE, CUT_SHORT, DISK, DISTURBANCE, FAILOVER, SQL};
use crate::notes::roles::{LEADER, ROLE};
use crate::plan::DiskKind;
use crate::plan::criteria::Criteria;

impl Run<'_> {
    /// Records the notes that precede the first operation.
    pub(super) fn note_beginning(&self, leader: Option<&Leader>) -> Result<(), String> {
        // If the history cannot be written, the clients stop the run.
        if self.plan.disk_faults && self.cluster.target().disks().is_ok() {
            let kind = match self.plan.disk {
                DiskKind::Strict => "strict",
                DiskKind::Ordered => "ordered",
            };
            let _ = self.recorder.note(DISK, kind.into());
        }
        if leader.is_some() {
            let _ = self.note_leader(leader);
        }
        if self.plan.expects_failover() {
            let value = number("election_ms", self.plan.election_ms());
            let _ = (self.recorder).note(FAILOVER, Value::Map(value.into_iter().collect()));
        }
        if let Some(availability) = self.plan.availability() {
            let value = vec![("wanted".into(), availability.to_string().into())];
            let _ = self.recorder.note(AVAILABILITY, Value::Map(value));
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
            let _ = self
                .recorder
                .note(MESSAGES, cluster.net().stats(operations));
        }
        if self.plan.network.pcap {
            let zero = UNIX_EPOCH
                .elapsed()
                .unwrap_or_default()
                .saturating_sub(self.clock.elapsed());
            let value = number("zero_unix_us", zero.as_micros().try_into().ok());
            let _ = self
                .recorder
                .note(CAPTURE, Value::Map(value.into_iter().collect()));
        }
        for text in self.cluster.disturbances(self.clock.beginning()) {
            let _ = self.recorder.note(DISTURBANCE, text.into());
        }
        if let Some(mix) = self.system.and_then(|it| it.mix()) {
            let text = format!("the nodes' program is {mix}");
            let _ = self.recorder.note(DISTURBANCE, text.into());
        }
        if let Some(why) = self.cluster.lost() {
            let _ = self.recorder.note(CUT_SHORT, why.into());
        }
    }

    /// Records the transactions' SQL and consistency models: the user's, else those that the system
    /// promises.
    fn note_transactions(&self) -> Result<(), String> {
        let client = self.plan.system.client();
        let client = client.map_err(|error| error.to_string())?;
        if let Some(script) = client.script(&self.plan.workload.name) {
            let script = serde_json::to_value(script).and_then(serde_json::from_value);
            let _ = self
                .recorder
                .note(SQL, script.map_err(|error| error.to_string())?);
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
            let models = models.into_iter().map(Value::from).collect();
            let mut value = vec![("models".into(), Value::List(models))];
            value.extend(promised_while.map(|words| ("promised_while".into(), words.into())));
            let _ = self.recorder.note(CONSISTENCY, Value::Map(value));
        }
        Ok(())
    }

    pub(super) fn note_leader(&self, leader: Option<&Leader>) -> Result<(), RecordError> {
        let node = leader.map_or(Value::Nil, |leader| Value::Text(leader.node.clone()));
        let mut value = vec![("leader".into(), node)];
        value.extend(number("term", leader.and_then(|leader| leader.term)));
        self.recorder.note(LEADER, Value::Map(value)).map(drop)
    }

    /// Records the role that a node reports, or why it does not answer.
    pub(super) fn note_role(&self, node: &Node, answer: &Answer) -> Result<(), RecordError> {
        let mut value = vec![("node".into(), Value::Text(node.name.clone()))];
        match answer {
            Ok(standing) => {
                value.push(("leads".into(), standing.leads.into()));
                value.extend(number("term", standing.term));
                value.extend(number("commit", standing.commit));
                let follows = standing.follows.as_deref();
                value.extend(follows.map(|leader| ("follows".into(), leader.into())));
                if self.roles().is_some_and(|roles| roles.term_is_kept) {
                    value.push(("term_is_kept".into(), true.into()));
                }
            }
            Err(why) => value.push(("silent".into(), why.as_str().into())),
        }
        self.recorder.note(ROLE, Value::Map(value)).map(drop)
    }
}

/// Returns an event field if the number is known.
fn number(name: &str, number: Option<u64>) -> Option<(Value, Value)> {
    let number = i64::try_from(number?).unwrap_or(i64::MAX);
    Some((name.into(), number.into()))
}
