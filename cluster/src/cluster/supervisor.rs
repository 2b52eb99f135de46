//! Starts nodes again that have exited, as systemd or a container engine would.

use std::sync::Arc;
use std::sync::mpsc::{Receiver, channel};
use std::thread;
use std::time::Duration;

use crate::error::ClusterError;
use crate::exit::ExitCallback;
use crate::node::running::Node;
use crate::trace::OrWarn;

/// Returns a callback that reports an exit and then tells the receiver of it.
pub(super) fn listen(report: ExitCallback) -> (ExitCallback, Receiver<()>) {
    let (sender, exits) = channel();
    let tell = move |exit| {
        report(exit);
        // A node without a policy has no receiver.
        let _ = sender.send(());
    };
    (Arc::new(tell), exits)
}

/// Starts a thread for each node that has a policy. It ends with the nodes.
pub(super) fn watch(nodes: &Arc<[Node]>, exits: Vec<Receiver<()>>) -> Result<(), ClusterError> {
    for (at, (node, exits)) in nodes.iter().zip(exits).enumerate() {
        let Some(policy) = node.restart_policy else {
            continue;
        };
        let nodes = Arc::downgrade(nodes);
        let work = move || {
            for () in exits {
                thread::sleep(Duration::from_millis(policy.delay_ms));
                if let Some(nodes) = nodes.upgrade() {
                    nodes[at].revive().or_warn("start a node after its exit");
                }
            }
        };
        let thread = thread::Builder::new().name("supervisor".into()).spawn(work);
        thread.map_err(|error| ClusterError::Node {
            action: "supervise",
            node: node.spec.name.to_string(),
            error,
        })?;
    }
    Ok(())
}
