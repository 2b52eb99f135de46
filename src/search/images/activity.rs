//! Tells from a history what a node was doing at some time.

use faults::Name;
use faults::kinds::Kind;
use histories::{FaultSpan, History, Point, Process, Value};

use crate::notes::roles::Roles;
use crate::plan::images::Activity;

/// A fault's events are recorded up to this long after their effects have begun.
const LAG_NS: u64 = 100_000_000;

pub(super) struct Timeline {
    faults: Vec<(Kind, FaultSpan)>,
    roles: Roles,
    elections_ns: Vec<u64>,
    first_operation_ns: u64,
    election_ns: u64,
    /// How long a node takes to be an ordinary member again.
    return_ns: u64,
}

impl Timeline {
    pub(crate) fn new(history: &History, election_ms: u64, start_ms: u64) -> Self {
        let (roles, mut events) = (Roles::of(history), history.events.iter());
        let first = events.find(|event| matches!(event.process, Process::Client(_)));
        let faults = history.faults().into_iter();
        Timeline {
            faults: Vec::from_iter(
                faults.filter_map(|fault| Some((fault.kind.parse().ok()?, fault))),
            ),
            elections_ns: roles.changes_ns(),
            roles,
            first_operation_ns: first.map_or(u64::MAX, |event| event.time_ns),
            election_ns: election_ms * 1_000_000,
            return_ns: (start_ms + 2 * election_ms) * 1_000_000,
        }
    }

    /// Returns when a fault first took the cluster where the plan's nodes could not start again as they are.
    pub(crate) fn end_ns(&self) -> u64 {
        let lasting = self.faults.iter().filter(|(kind, _)| {
            kind.loses_synced_data()
                || kind.damage_lasts()
                || kind.needs_membership()
                || kind.needs_versions()
                || *kind == Kind::NewAddress
        });
        let begins_ns = lasting.map(|(_, fault)| time_ns(fault.begin));
        begins_ns.min().unwrap_or(u64::MAX)
    }

    /// Returns the nodes on which a fault was in force.
    pub(crate) fn disturbed(&self, at_ns: u64) -> impl Iterator<Item = &Name> {
        let in_force = self.faults.iter().filter(move |(kind, fault)| {
            *kind != Kind::Command && is_in_force(fault, at_ns + LAG_NS)
        });
        in_force.flat_map(|(_, fault)| &fault.targets)
    }

    /// Returns whether the node had just returned to a cluster that lacked another one, and still did.
    pub(crate) fn is_relieving(&self, node: &str, at_ns: u64) -> bool {
        let faults = self
            .faults
            .iter()
            .filter(|(kind, _)| *kind != Kind::Command)
            .map(|(_, fault)| fault);
        let hits = |fault: &FaultSpan| fault.targets.iter().any(|target| **target == *node);
        let returns_ns = faults
            .clone()
            .filter(|fault| hits(fault))
            .map(|fault| time_ns(fault.heal));
        let returned_ns = returns_ns
            .filter(|returned_ns| *returned_ns <= at_ns + LAG_NS)
            .max();
        returned_ns.is_some_and(|returned_ns| {
            let is_lacking = |fault| {
                !hits(fault) && is_in_force(fault, returned_ns) && is_in_force(fault, at_ns)
            };
            at_ns < returned_ns + self.return_ns && faults.clone().any(is_lacking)
        })
    }

    pub(crate) fn activity(&self, node: &str, at_ns: u64) -> Activity {
        if at_ns < self.first_operation_ns {
            return Activity::FirstStart;
        }
        let own = self.faults.iter().rev().filter(|(_, fault)| {
            time_ns(fault.begin) <= at_ns && fault.targets.iter().any(|target| **target == *node)
        });
        let mut of_faults = own.filter_map(|(kind, fault)| {
            let since_heal_ns = at_ns.saturating_sub(time_ns(fault.heal));
            match kind {
                Kind::Command => (since_heal_ns < LAG_NS).then(|| {
                    let name = fault.parameters.get("name").and_then(Value::as_text);
                    Activity::Command(name.unwrap_or_default().to_owned())
                }),
                _ if since_heal_ns >= self.return_ns => None,
                Kind::Restart if at_ns < time_ns(fault.inject) => Some(Activity::Stop),
                _ if at_ns < time_ns(fault.inject) => None,
                _ if is_in_force(fault, at_ns + LAG_NS) => Some(Activity::Fault),
                _ if kind.ends_nodes() => Some(Activity::Restart),
                _ => Some(Activity::CatchUp),
            }
        });
        let is_near = |elected_ns: &u64| {
            *elected_ns > self.first_operation_ns && elected_ns.abs_diff(at_ns) < self.election_ns
        };
        let leader = self.roles.leader_at(at_ns);
        of_faults.next().unwrap_or_else(|| match leader {
            _ if self.elections_ns.iter().any(is_near) => Activity::Election,
            Some(leader) if leader.node.as_deref() == Some(node) => Activity::Leading,
            _ => Activity::Serving,
        })
    }
}

fn time_ns(point: Option<Point>) -> u64 {
    point.map_or(u64::MAX, |point| point.time_ns)
}

fn is_in_force(fault: &FaultSpan, at_ns: u64) -> bool {
    (time_ns(fault.inject)..time_ns(fault.heal)).contains(&at_ns)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_node_relieves_only_one_that_left_before_its_return() {
        let kills = [(1, "n1", 1, 4), (2, "n2", 3, 6), (3, "n3", 7, 9)];
        let mut events = Vec::from_iter(kills.into_iter().flat_map(|(id, node, from_s, to_s)| {
            [(from_s, "begin"), (from_s, "inject"), (to_s, "heal")]
                .map(|(time_s, phase)| (time_s, phase, id, node))
        }));
        events.sort_unstable();
        let lines = events.into_iter().map(|(time_s, phase, id, node)| {
            let value = serde_json::json!({"id": id, "phase": phase, "targets": [node]});
            format!(r#"{{"time":{time_s}000000000,"process":"nemesis","type":"info","f":"kill","value":{value}}}"#) + "\n"
        });
        let file = tempfile::NamedTempFile::with_suffix(".jsonl").unwrap();
        std::fs::write(&file, String::from_iter(lines)).unwrap();
        let timeline = Timeline::new(
            &histories::read_file(file.path(), None).unwrap(),
            1_000,
            10_000,
        );
        let seconds = |node| {
            Vec::from_iter(
                (0..12).filter(|time_s| timeline.is_relieving(node, time_s * 1_000_000_000)),
            )
        };
        assert_eq!(
            ["n1", "n2", "n3"].map(seconds),
            [vec![4, 5], vec![], vec![]]
        );
    }
}
