//! Keeps the clients to the number of `operations` that the faults in force allow.

use std::collections::VecDeque;

use faults::Name;
use parking_lot::Mutex;
use tokio::sync::Notify;

/// The faults in force that have such a number.
#[derive(Default)]
pub struct Rations {
    open: Mutex<VecDeque<Ration>>,
    pub(super) changed: Notify,
}

struct Ration {
    fault: u64,
    left: u64,
    node: Option<Name>,
}

impl Rations {
    pub fn begin(&self, fault: u64, operations: u64, node: Option<Name>) {
        let left = operations;
        self.open.lock().push_front(Ration { fault, left, node });
        if operations > 0 {
            self.changed.notify_one();
        }
    }

    /// Operations that no client was free for are dropped with their fault.
    pub fn end(&self, fault: u64) {
        let mut open = self.open.lock();
        open.retain(|ration| ration.fault != fault);
        if open.is_empty() {
            self.changed.notify_one();
        }
    }

    pub fn are_in_force(&self) -> bool {
        !self.open.lock().is_empty()
    }

    /// Takes an operation from the newest fault that has one left. Returns the node to send it to.
    pub(super) fn take(&self) -> Option<Option<Name>> {
        let mut open = self.open.lock();
        let ration = open.iter_mut().find(|ration| ration.left > 0)?;
        ration.left -= 1;
        Some(ration.node.clone())
    }
}
