//! When a violation came about, and so which faults can have had a part in it.

use faults::kinds::Kind;
use histories::{FaultSpan, Outcome};

use super::scene::{ROLE_LAG_NS, Scene, begin_ns, end_ns};
use crate::judge::checks::terms::{self, Breach, votes};
use crate::judge::checks::{digests, liveness, logs, nodes, recovery};
use crate::notes::Note;
use crate::notes::ending::Nodes;
use crate::notes::incidents::NodeExit;
use crate::notes::watch::{Conflict, Outage, Sampled};

/// How long after its end a fault is still taken to matter.
pub(super) const AFTERMATH_NS: u64 = 1_000_000_000;
const NS_PER_MS: u64 = 1_000_000;

/// The time from the last sign that all was well until the violation showed.
#[derive(Debug)]
pub(super) struct Onset {
    pub from_ns: u64,
    pub to_ns: u64,
    /// The only node whose faults matter, if there is one.
    pub node: Option<String>,
}

impl Onset {
    /// Returns `None` if the evidence does not tell, as for replicas that differ in the end.
    pub fn of(scene: &Scene<'_>) -> Option<Onset> {
        let between = |from_ns: u64, to_ns, node| Onset {
            from_ns: from_ns.saturating_sub(AFTERMATH_NS),
            to_ns,
            node,
        };
        let of_operations = || {
            let to_ns = scene.operations.iter().map(end_ns).max()?;
            let from_ns = scene.operations.iter().map(|it| it.invoked.time_ns).min()?;
            Some(match &scene.operations[..] {
                // One operation does not tell when its value was lost or made up.
                [_] if scene.report.counterexample.is_none() => between(0, scene.end_ns(), None),
                [_] => between(0, to_ns, None),
                _ => between(from_ns, to_ns, None),
            })
        };
        let of_terms = || {
            let breach = scene.breaches().into_iter().min_by_key(|it| it.at_ns)?;
            Some(between(breach.since_ns, breach.at_ns, breach.node))
        };
        let of_digests = || scene.conflict().as_ref().map(Onset::of_conflict);
        let of_node = || {
            let (node, fault) = scene.fatal_crash()?;
            Some(Onset {
                from_ns: begin_ns(fault),
                to_ns: fault.heal?.time_ns,
                node: Some(node),
            })
        };
        let of_service = || {
            let (from_ns, to_ns) = scene.outage().or_else(|| {
                scene.violated(recovery::NAME)?;
                Some((scene.last_served_ns(None, u64::MAX)?, scene.end_ns()))
            })?;
            Some(between(from_ns, to_ns, None))
        };
        let of_report = || {
            scene
                .reported()
                .map(|it| between(it.from_ns, it.to_ns, None))
        };
        (of_operations()
            .or_else(of_report)
            .or_else(of_terms)
            .or_else(of_digests))
        .or_else(of_node)
        .or_else(of_service)
    }

    /// The onset of two digests at one position. A client may see the difference much later.
    pub fn of_conflict(Conflict { first, second, .. }: &Conflict) -> Onset {
        let [one, other] = [first, second].map(|it| it.at_ms.saturating_mul(NS_PER_MS));
        Onset {
            from_ns: one.min(other).saturating_sub(AFTERMATH_NS),
            to_ns: one.max(other),
            node: None,
        }
    }

    pub fn concerns(&self, fault: &FaultSpan) -> bool {
        begin_ns(fault) <= self.to_ns
            && fault.heal.is_none_or(|it| it.time_ns >= self.from_ns)
            && self.node.as_ref().is_none_or(|node| hits(fault, node))
    }
}

impl Scene<'_> {
    /// Whether this fault can have had a part in the violation.
    pub fn concerns(&self, fault: &FaultSpan) -> bool {
        self.onset.as_ref().is_some_and(|it| it.concerns(fault))
    }

    /// Returns the violations of the check `terms`.
    pub(super) fn breaches(&self) -> Vec<Breach> {
        if self.violated(terms::NAME).is_none() {
            return Vec::new();
        }
        let votes = self.second_votes().into_iter().filter(|it| it.is_certain);
        let mut all = terms::breaches(&self.roles, &self.steps, true);
        all.extend(votes.map(|it| it.breach));
        let faults = self.history.faults();
        all.retain(|breach| !faults.iter().any(|fault| terms::explains(fault, breach)));
        all
    }

    pub(super) fn second_votes(&self) -> Vec<votes::SecondVote> {
        votes::second_votes(&self.steps, &self.history.faults(), &self.nemesis)
    }

    /// Returns two digests at one position, if the run found them.
    pub(super) fn conflict(&self) -> Option<Conflict> {
        self.violated(digests::NAME)?;
        Sampled::all(&self.nemesis).find_map(|it| it.ok()?.conflict)
    }

    /// Returns the longest time without an update, if a majority had to serve and did not.
    pub(super) fn outage(&self) -> Option<(u64, u64)> {
        self.violated(liveness::NAME)?;
        let all = Outage::all(&self.nemesis).filter_map(|noted| {
            let to_ns = noted.time_ns;
            Some((noted.ok()?.since_ms.saturating_mul(NS_PER_MS), to_ns))
        });
        all.max_by_key(|(from_ns, to_ns)| to_ns.saturating_sub(*from_ns))
    }

    /// Returns the nodes that do not serve in the end.
    pub(super) fn down(&self) -> Vec<String> {
        let noted = self
            .violated(nodes::NAME)
            .and_then(|_| Nodes::last(&self.nemesis)?.ok());
        let problems = noted.iter().flat_map(|it| it.problems.iter());
        let down = problems.filter(|(_, why)| why.is_some());
        down.map(|(node, _)| node.to_owned()).collect()
    }

    /// Returns a node that failed, and the fault that ended it when it was last seen alive.
    pub(super) fn fatal_crash(&self) -> Option<(String, &FaultSpan)> {
        let exits = Vec::from_iter(NodeExit::all(&self.nemesis).filter_map(|exit| {
            let at_ns = exit.time_ns;
            Some((exit.ok()?.node, at_ns))
        }));
        let down = self.down().into_iter().map(|node| (node, u64::MAX));
        let logged = exits.iter().filter(|_| self.violated(logs::NAME).is_some());
        down.chain(logged.cloned()).find_map(|(node, until_ns)| {
            let alive_ns = self.last_alive_ns(&node, until_ns)?;
            let fault = self.faults.iter().find(|fault| {
                fault.kind.parse().is_ok_and(Kind::ends_nodes)
                    && hits(fault, &node)
                    && begin_ns(fault) < until_ns
                    && fault.heal.is_some_and(|it| it.time_ns >= alive_ns)
            })?;
            let before = alive_ns..begin_ns(fault);
            let had_exited = exits
                .iter()
                .any(|it| it.0 == node && before.contains(&it.1));
            (!had_exited).then_some((node, fault))
        })
    }

    /// Returns when a node was last known to run. `None` if it still ran at `until_ns`.
    fn last_alive_ns(&self, node: &str, until_ns: u64) -> Option<u64> {
        let said = self.roles.said.iter().rev();
        let said = Vec::from_iter(said.filter(|it| it.node == node && it.at_ns <= until_ns));
        let silence = said
            .iter()
            .take_while(|it| !it.answers && it.term.is_none());
        let silent_ns = silence
            .last()
            .map(|it| it.at_ns.saturating_sub(ROLE_LAG_NS));
        if silent_ns.is_none() && !said.is_empty() {
            return None;
        }
        let answered_ns = said.iter().find(|it| it.answers).map(|it| it.at_ns);
        let served_ns = self.last_served_ns(Some(node), until_ns);
        silent_ns.max(answered_ns).max(served_ns)
    }

    /// Returns when the last acknowledged operation of this node, or of any, began.
    fn last_served_ns(&self, node: Option<&str>, until_ns: u64) -> Option<u64> {
        let operations = self.history.operations();
        let served = operations.iter().filter(|it| {
            it.outcome == Outcome::Ok && node.is_none_or(|node| it.node.as_deref() == Some(node))
        });
        let times_ns = served.map(|it| it.invoked.time_ns);
        times_ns.filter(|at_ns| *at_ns <= until_ns).max()
    }
}

pub(super) fn hits(fault: &FaultSpan, node: &str) -> bool {
    fault.targets.iter().any(|it| **it == *node)
}
