//! The cause `failed-fsync`: a node relied on writes that a failed fsync had left in the page cache,
//! and a power loss took them.

use faults::DiskOperation;
use faults::evidence::Parameters;
use faults::kinds::Kind;
use histories::{FaultSpan, Outcome};

use super::causes::{Finding, deposed, follower_read};
use super::repeats::applied_twice;
use super::scene::{Scene, begin_ns, end_ns};
use crate::judge::checks::{logs, nodes, recovery, replicas, terms};
use crate::judge::losses;
use crate::notes::Note;
use crate::notes::ending::Nodes;
use crate::notes::incidents::NodeExit;
use crate::units::seconds;

/// A power loss that took stranded writes.
struct Loss<'a> {
    scene: &'a Scene<'a>,
    fault: &'a FaultSpan,
    /// The nodes that lost such writes, each with a description of them. There is at least one.
    nodes: Vec<(&'a str, String)>,
}

/// Names the latest such loss that the violation can be traced to.
pub(super) fn failed_fsync(scene: &Scene<'_>) -> Option<Finding> {
    let faults = scene.faults_within(|_| true, 0, scene.time_ns());
    faults.into_iter().find_map(|fault| {
        let nodes = losses::stranded(fault);
        let loss = (!nodes.is_empty()).then_some(Loss {
            scene,
            fault,
            nodes,
        })?;
        let sequel = loss.lost_term().or_else(|| loss.diverged()).or_else(|| {
            // A wrong answer with another cause is worse news than a node that is down.
            scene.culprit.is_none().then(|| loss.failed_node())?
        });
        // Nodes that came back with different states can contradict each other long after the loss.
        // Their log positions still show where it began.
        let mut positions = Scene::of_positions(scene.history, scene.report);
        let is_traced = sequel.is_some()
            || loss.explains_answer(scene)
            || positions.any(|it| loss.explains_answer(&it));
        is_traced.then(|| {
            let facts = loss.facts().into_iter().chain(sequel);
            (
                "Data was lost after a failed fsync".to_owned(),
                facts.collect(),
            )
        })
    })
}

impl Loss<'_> {
    fn hit(&self, node: &str) -> bool {
        self.nodes.iter().any(|(it, _)| *it == node)
    }

    fn hit_majority(&self) -> bool {
        self.scene.is_majority(self.nodes.iter().map(|it| it.0))
    }

    /// Returns when the nodes were started again.
    fn healed_ns(&self) -> u64 {
        self.fault.heal.map_or(u64::MAX, |heal| heal.time_ns)
    }

    fn facts(&self) -> Vec<String> {
        let errors = self
            .scene
            .faults_within(|kind| kind == Kind::IoError, 0, self.healed_ns());
        let last = errors.into_iter().find(|it| {
            Parameters::of(&it.parameters).operation == Some(DiskOperation::Fsync)
                && it.targets.iter().any(|node| self.hit(node))
        });
        let last = last.map_or_else(String::new, |it| {
            format!(", last in {}", self.scene.name(it))
        });
        let nodes: Vec<&str> = self.nodes.iter().map(|(node, _)| *node).collect();
        let ((node, what), fault) = (&self.nodes[0], self.scene.name(self.fault));
        let others = match nodes.len() {
            1 => "",
            _ => ", and such data on the others",
        };
        vec![
            format!("An fsync failed on {}{last}", nodes.join(", ")),
            "The file stayed in use, but later fsyncs skip the pages that failed".to_owned(),
            format!("Then {fault} took {what} on {node}{others}"),
        ]
    }

    /// Whether the loss lies between the answers that contradict each other, and the later one came
    /// from a node that it hit or from a leadership that such a node can have voted for.
    fn explains_answer(&self, scene: &Scene<'_>) -> bool {
        let Some(culprit) = &scene.culprit else {
            return false;
        };
        let earlier = match scene.outdated() {
            Some((missed, _)) => Some(missed),
            None => scene.operations.iter().find(|it| *it != culprit),
        };
        let since_loss = begin_ns(self.fault)..=end_ns(culprit);
        let changes_ns = scene.roles.changes_ns();
        let term = |operation| scene.role(operation)?.term;
        let has_spread = earlier.is_some_and(|earlier| {
            self.hit_majority()
                || term(earlier) < term(culprit)
                || changes_ns.iter().any(|at| since_loss.contains(at))
        }) && deposed(scene).is_none()
            && follower_read(scene).is_none()
            && applied_twice(scene).is_none();
        !since_loss.is_empty()
            && earlier.is_none_or(|it| end_ns(it) <= self.healed_ns())
            && (has_spread || culprit.node.as_deref().is_some_and(|node| self.hit(node)))
    }

    /// Describes a term from before the loss that was forgotten or used again after it.
    fn lost_term(&self) -> Option<String> {
        self.scene.violated(terms::NAME)?;
        let said = &self.scene.roles.said;
        let mut breaches = terms::breaches(&self.scene.roles, &self.scene.steps, true).into_iter();
        let breach = breaches.find(|breach| {
            let before = said.iter().filter(|it| it.at_ns < begin_ns(self.fault));
            let mut since = said
                .iter()
                .filter(|it| (self.healed_ns()..breach.at_ns).contains(&it.at_ns));
            breach.at_ns >= begin_ns(self.fault)
                && before.filter_map(|it| it.term).max() >= Some(breach.term)
                && breach.node.as_ref().is_none_or(|node| {
                    self.hit(node) && !since.any(|it| it.node == *node && it.term.is_some())
                })
        })?;
        Some(format!("Afterwards {}", breach.text))
    }

    fn diverged(&self) -> Option<String> {
        self.scene.violated(replicas::NAME)?;
        Some("Afterwards the nodes' states differed".to_owned())
    }

    /// Describes a node that failed before it served again. If a majority was hit it may be any node,
    /// because the others then have a log that contradicts theirs.
    fn failed_node(&self) -> Option<String> {
        let scene = self.scene;
        let checks = [logs::NAME, nodes::NAME, recovery::NAME];
        checks.iter().find_map(|name| scene.violated(name))?;
        let operations = scene.history.operations();
        let never_served = |node: &str, until_ns: u64| {
            (self.hit(node) || self.hit_majority())
                && !operations.iter().any(|it| {
                    it.outcome == Outcome::Ok
                        && it.node.as_deref() == Some(node)
                        && (self.healed_ns()..until_ns).contains(&it.invoked.time_ns)
                })
        };
        let events = scene.history.events.nemesis();
        let mut events = events.filter(|event| event.time_ns >= begin_ns(self.fault));
        events.find_map(|event| {
            if let Some(exit) = NodeExit::of(&event) {
                let node = exit.ok()?.node;
                return never_served(&node, event.time_ns)
                    .then(|| format!("Afterwards {node} exited at {}", seconds(event.time_ns)));
            }
            let problems = Nodes::of(&event)?.ok()?.problems;
            let mut down = problems.iter().filter(|(_, why)| why.is_some());
            let (node, _) = down.find(|(node, _)| never_served(node, event.time_ns))?;
            Some(format!("Afterwards {node} did not serve again"))
        })
    }
}
