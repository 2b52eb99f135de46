//! Patches processes that a node starts while its clocks are distorted.

use std::sync::Arc;
use std::sync::mpsc::{RecvTimeoutError, Sender, channel};
use std::thread::{self, JoinHandle};
use std::time::Duration;

use parking_lot::Mutex;

use crate::node::running::Node;
use crate::trace::OrWarn;

/// The interval between scans for new processes and execs.
const POLL: Duration = Duration::from_millis(20);

/// A thread that applies the active distortions to new processes. It starts on first use and stops
/// on drop.
#[derive(Debug, Default)]
pub(crate) struct ClockWatcher(Mutex<Option<Running>>);

#[derive(Debug)]
struct Running {
    /// Carries no messages. Dropping it stops the thread.
    stop: Option<Sender<()>>,
    thread: Option<JoinHandle<()>>,
}

impl ClockWatcher {
    /// Starts watching these nodes, unless the thread is already running.
    pub(crate) fn watch(&self, nodes: &Arc<[Node]>) -> std::io::Result<()> {
        let mut running = self.0.lock();
        if running.is_some() {
            return Ok(());
        }
        let (stop, stopped) = channel();
        let nodes = Arc::clone(nodes);
        let keep = move || {
            while stopped.recv_timeout(POLL) == Err(RecvTimeoutError::Timeout) {
                for node in nodes.iter().filter(|node| node.has_distortions()) {
                    // If listing the processes fails, the next scan retries.
                    node.patch_new_processes().or_warn("list new processes");
                }
            }
        };
        let thread = thread::Builder::new().name("clocks".into()).spawn(keep)?;
        *running = Some(Running {
            stop: Some(stop),
            thread: Some(thread),
        });
        Ok(())
    }
}

impl Drop for Running {
    fn drop(&mut self) {
        self.stop = None;
        if let Some(thread) = self.thread.take() {
            // The thread has already printed any panic.
            let _ = thread.join();
        }
    }
}
