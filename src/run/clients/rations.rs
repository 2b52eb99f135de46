//! Keeps the clients to the number of `operations` that the faults in force allow.

use std::collections::VecDeque;

use faults::Name;
use parking_lot::Mutex;
use seeds::{Purpose, Stream};
use tokio::sync::Notify;

const READ_ONE_IN: u64 = 5;

/// The faults in force that have such a number.
#[derive(Default)]
pub(crate) struct Rations {
    open: Mutex<VecDeque<Ration>>,
    pub(super) changed: Notify,
}

struct Ration {
    fault: u64,
    left: u64,
    node: Option<Name>,
    /// Any client may be the one that is free. A replay must still make a read where there was a read.
    stream: Stream,
}

/// One operation to make.
pub(super) struct Granted {
    pub node: Option<Name>,
    pub is_read: bool,
}

impl Rations {
    pub(crate) fn begin(&self, seed: u64, fault: u64, operations: u64, node: Option<Name>) {
        // The streams of the clients' own arrivals count from the other end.
        let stream = Stream::new(seed, Purpose::Arrivals, !(fault as u32));
        self.open.lock().push_front(Ration {
            fault,
            left: operations,
            node,
            stream,
        });
        if operations > 0 {
            self.changed.notify_one();
        }
    }

    /// Operations that no client was free for are dropped with their fault.
    pub(crate) fn end(&self, fault: u64) {
        let mut open = self.open.lock();
        open.retain(|ration| ration.fault != fault);
        if open.is_empty() {
            self.changed.notify_one();
        }
    }

    pub(crate) fn are_in_force(&self) -> bool {
        !self.open.lock().is_empty()
    }

    /// Takes an operation from the newest fault that has one left.
    pub(super) fn take(&self) -> Option<Granted> {
        let mut open = self.open.lock();
        let ration = open.iter_mut().find(|ration| ration.left > 0)?;
        ration.left -= 1;
        Some(Granted {
            node: ration.node.clone(),
            is_read: ration.stream.chance(1, READ_ONE_IN),
        })
    }
}
