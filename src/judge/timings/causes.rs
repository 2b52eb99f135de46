//! Finds the faults that cause an outage, and measures it.

use std::collections::BTreeMap;

use faults::kinds::{Kind, Processes};
use histories::{FaultSpan, Value};

use super::noise::Noise;
use super::{FaultWait, LeftOut, Update, WaitFor};
use crate::judge::checks::failover::removes;
use crate::judge::record::Record;
use crate::judge::roles::{State, stopped_by};
use crate::judge::spans::{begin_ns, hits};
use crate::notes::roles::Roles;

/// One refusal may be due to a connection that the fault has broken.
const REFUSALS_MIN: usize = 2;

/// A fault after which the clients must wait for service.
pub(super) struct Cause<'a> {
    fault: &'a FaultSpan,
    wait: WaitFor,
    pub from_ns: u64,
    /// Only an update that is invoked from then on shows that the outage is over.
    pub after_ns: u64,
    /// When something else begins to interfere, and what.
    pub until: (u64, LeftOut),
    /// When the leader came back, if no other had been elected.
    resumed_ns: Option<u64>,
    /// The nodes that should serve.
    survivors: Vec<String>,
}

impl<'a> Cause<'a> {
    pub(super) fn all(record: &'a Record<'_>, noise: &Noise) -> Vec<Self> {
        let (roles, nodes) = (Roles::aimed_at(&record.nemesis), record.main_nodes());
        let changes_ns = roles.changes_ns();
        let of_fault = |fault: &'a FaultSpan| {
            let (begin_ns, injected_ns) = (begin_ns(fault), fault.inject?.time_ns);
            let healed_ns = fault.heal.map(|it| it.time_ns);
            let elected_ns = changes_ns.get(changes_ns.partition_point(|it| *it < begin_ns));
            let leader = roles.leader_at(begin_ns).and_then(|it| it.node.as_deref());
            let wait = outage_by(fault, leader, &nodes, record)?;
            let (from_ns, after_ns) = match wait {
                // How long they stay down is the schedule's choice.
                WaitFor::RestartOfAll => (healed_ns?, healed_ns?),
                // The old leader serves until it hands over.
                WaitFor::Transfer => (begin_ns, elected_ns.copied().unwrap_or(u64::MAX)),
                _ => (begin_ns, injected_ns),
            };
            let is_of_leader = wait < WaitFor::Transfer;
            let is_away = |node: &String| is_of_leader && hits(fault, node);
            Some(Cause {
                fault,
                wait,
                from_ns,
                after_ns,
                until: noise.next(fault, from_ns),
                resumed_ns: healed_ns
                    .filter(|it| is_of_leader && elected_ns.is_none_or(|elected| elected > it)),
                survivors: nodes.iter().filter(|it| !is_away(it)).cloned().collect(),
            })
        };
        record.faults.iter().filter_map(of_fault).collect()
    }

    /// Returns the longest time without an acknowledged update, from the fault to the first that was
    /// invoked after it. The updates are in the order of their invocation.
    pub(super) fn outage(&self, updates: &[Update], noise: &Noise) -> FaultWait {
        let (until_ns, why) = self.until;
        let later = &updates[updates.partition_point(|it| it.invoked_ns < self.from_ns)..];
        let later = later.iter().take_while(|it| it.invoked_ns < until_ns);
        let within = Vec::from_iter(later.filter(|it| it.ended_ns <= until_ns));
        let mut taken = Vec::from_iter(within.iter().copied().filter(|it| it.is_taken));
        taken.sort_by_key(|it| it.ended_ns);
        let last = taken.iter().position(|it| it.invoked_ns >= self.after_ns);
        taken.truncate(last.map_or(taken.len(), |last| last + 1));
        let mut starts_ns = vec![self.from_ns];
        starts_ns.extend(taken.iter().map(|it| it.ended_ns));
        let gaps = starts_ns.iter().copied().zip(taken);
        let longest = gaps.max_by_key(|(from_ns, next)| next.ended_ns - from_ns);
        let (from_ns, next) = match longest.filter(|_| last.is_some()) {
            Some((from_ns, next)) => (from_ns, Some(next)),
            None => (starts_ns[starts_ns.len() - 1], None),
        };
        let end_ns = match next.map(|it| it.ended_ns) {
            _ if until_ns == self.from_ns => Err(why),
            Some(end_ns) if self.resumed_ns.is_none_or(|it| it >= end_ns) => Ok(end_ns),
            None if self.resumed_ns.is_none_or(|it| it > until_ns) && self.after_ns < u64::MAX => {
                Err(why)
            }
            _ => Err(LeftOut::NoFailover),
        };
        let proven_ns = self.proven_ns(from_ns, next, &within);
        FaultWait::new((self.fault, self.wait), from_ns, end_ns, proven_ns, noise)
    }

    /// Clients may all wait for a dead leader long after another has taken over. So an outage is proven
    /// only up to the last refusal by the node that ended it, or by each survivor. It is proven whole if
    /// survivors held the update that ended it for most of that time.
    fn proven_ns(&self, from_ns: u64, next: Option<&Update>, updates: &[&Update]) -> u64 {
        let time_ns = from_ns..next.map_or(u64::MAX, |it| it.ended_ns);
        let mut refusals = BTreeMap::<&str, Vec<u64>>::new();
        for update in updates.iter().filter(|it| it.has_failed) {
            for node in (update.nodes.iter()).filter(|_| time_ns.contains(&update.invoked_ns)) {
                (refusals.entry(node).or_default()).push(update.invoked_ns - from_ns);
            }
        }
        let refused_ns = |node: &str| {
            let times_ns = refusals.get(node).filter(|it| it.len() >= REFUSALS_MIN);
            times_ns.and_then(|it| it.last().copied()).unwrap_or(0)
        };
        let by_all = self.survivors.iter().map(|it| refused_ns(it)).min();
        let is_survivor = |node: &str| self.survivors.iter().any(|it| it == node);
        let by_one = next.and_then(|update| {
            let (server, took_ns) = (update.nodes.last()?, update.ended_ns - from_ns);
            let was_held = update.ended_ns - update.invoked_ns >= took_ns / 2
                && update.nodes.iter().all(|it| is_survivor(it));
            let proven_ns = if was_held {
                took_ns
            } else {
                refused_ns(server)
            };
            is_survivor(server).then_some(proven_ns)
        });
        by_all.max(by_one).unwrap_or(0)
    }
}

fn outage_by(
    fault: &FaultSpan,
    leader: Option<&str>,
    nodes: &[String],
    record: &Record<'_>,
) -> Option<WaitFor> {
    let kind: Kind = fault.kind.parse().ok()?;
    let survivors = nodes.iter().filter(|node| !hits(fault, node)).count();
    let is_transfer = |node: &str| {
        let does = fault
            .inject_evidence
            .get(node)
            .and_then(|it| it.get("does"));
        does.and_then(Value::as_text) == Some("transfer")
    };
    match stopped_by(fault) {
        Some(State::Down) if survivors == 0 => Some(WaitFor::RestartOfAll),
        Some(_) if !hits(fault, leader?) || survivors <= nodes.len() / 2 => None,
        Some(State::Paused) => Some(WaitFor::LeaderPaused),
        Some(_) if kind.processes() == Processes::ShutDown => Some(WaitFor::LeaderStopped),
        Some(_) => Some(WaitFor::LeaderKilled),
        None if fault.targets.iter().any(|node| is_transfer(node)) => {
            leader.map(|_| WaitFor::Transfer)
        }
        None => removes(fault, leader?, record).then_some(WaitFor::LeaderCutOff),
    }
}

/// Returns what the nodes of a fault do once it is healed.
pub(super) fn catch_up_after(fault: &FaultSpan) -> Option<WaitFor> {
    match stopped_by(fault) {
        Some(State::Paused) => Some(WaitFor::CatchUpAfterPause),
        Some(_) => Some(WaitFor::CatchUpAfterRestart),
        None => (fault.kind.parse() == Ok(Kind::Partition) && fault.effective == Some(true))
            .then_some(WaitFor::CatchUpAfterPartition),
    }
}
