//! A handle for entering a host of the network.

use std::os::fd::{AsFd, OwnedFd};
use std::sync::Arc;
use std::{io, thread};

use nix::sched::{CloneFlags, setns};

use super::relay::Gate;
use crate::error::{CallContext, SystemCall};

/// A handle for entering one host's network namespace. In plain mode there is only one network, and
/// entering it does nothing, or puts the thread behind the relay.
#[derive(Debug, Clone)]
pub struct Entrance(Way);

#[derive(Debug, Clone)]
enum Way {
    Plain,
    Namespace(Arc<OwnedFd>),
    Relay(Gate),
}

impl Entrance {
    pub(crate) fn to(namespace: Arc<OwnedFd>) -> Self {
        Self(Way::Namespace(namespace))
    }

    pub(super) fn through(gate: Gate) -> Self {
        Self(Way::Relay(gate))
    }

    /// Returns an entrance that leaves the calling thread in its current namespace.
    pub fn plain() -> Self {
        Self(Way::Plain)
    }

    /// Runs `work`, which starts a thread that enters this host. That works even if the caller has
    /// entered another.
    pub(crate) fn approach<T: Send + 'static>(
        &self,
        work: impl FnOnce() -> io::Result<T> + Send + 'static,
    ) -> io::Result<T> {
        match &self.0 {
            Way::Relay(gate) => gate.run_outside(work),
            Way::Plain | Way::Namespace(_) => work(),
        }
    }

    /// Permanently moves the calling *thread* to this host. Sockets and threads that it creates
    /// afterwards belong to the host. Existing sockets stay in their namespace.
    ///
    /// Call it at the start of a dedicated thread (such as one with a current-thread runtime),
    /// never on a shared worker.
    pub fn enter(&self) -> Result<(), SystemCall> {
        match &self.0 {
            Way::Namespace(namespace) => {
                setns(namespace.as_fd(), CloneFlags::CLONE_NEWNET).call("enter a network namespace")
            }
            Way::Relay(gate) => gate.enter(),
            Way::Plain => Ok(()),
        }
    }

    /// Runs `work` on a new thread on this host, and waits for it.
    ///
    /// # Panics
    ///
    /// Propagates a panic in `work`.
    pub fn run<T: Send>(&self, work: impl FnOnce() -> T + Send) -> Result<T, SystemCall> {
        thread::scope(|scope| {
            let worker = thread::Builder::new()
                .name("host".into())
                .spawn_scoped(scope, || {
                    self.enter()?;
                    Ok(work())
                })
                .call("start a thread")?;
            worker
                .join()
                .unwrap_or_else(|panic| std::panic::resume_unwind(panic))
        })
    }
}
