//! What follows a node's starts and unexpected exits.

use std::process::ExitStatus;
use std::sync::atomic::Ordering;

use super::Node;
use crate::error::ClusterError;
use crate::network::Entrance;
use crate::node::spec::Supervision;

impl Node {
    /// Takes this node's part of `supervision`. `control` leads to a host that reaches the node.
    pub(crate) fn supervise(&mut self, supervision: &Supervision, control: Entrance) {
        let name = self.spec.name.clone();
        self.restart_policy = supervision.policies.get(&name).copied();
        if let Some(on_start) = supervision.on_start.clone() {
            self.on_start = Box::new(move || on_start(&name, &control));
        }
    }

    /// Returns whether its policy starts it again after such an exit.
    pub(crate) fn is_restarted_after(&self, status: ExitStatus) -> bool {
        self.restart_policy.is_some_and(|it| it.covers(status))
    }

    /// Starts the node if it has exited and its policy says so. A node that a fault has killed
    /// since then stays down.
    pub(crate) fn revive(&self) -> Result<(), ClusterError> {
        let limits = self.limits.lock();
        let mut current = self.current.lock();
        let life = (current.as_ref()).filter(|it| !it.is_end_expected.load(Ordering::SeqCst));
        match life.and_then(|life| life.init.status()) {
            Some(status) if self.is_restarted_after(status) => {
                self.start_locked(None, &limits, &mut current).map(drop)
            }
            _ => Ok(()),
        }
    }
}
