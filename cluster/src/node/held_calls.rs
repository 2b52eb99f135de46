//! Holds the system calls of a node's programs that [its disk](relay) must learn of.
//!
//! A process can have only one listener. The network's relay has one too, but only in plain mode on
//! this machine, where nodes have no disks.

use std::io::{self, IoSlice};
use std::os::fd::{AsRawFd, OwnedFd};
use std::sync::mpsc;
use std::thread;

use nix::errno::Errno;
use nix::sys::signal::{SigSet, SigmaskHow};
use nix::sys::socket::{ControlMessage, MsgFlags, sendmsg};

use crate::disk::relay;
use crate::process::listener::Listener;

/// Serves the calls of the programs that this thread starts from now on.
///
/// When a listener closes, its calls fail, and the programs of a killed init might live to report
/// that. So the listener is also sent into `deposit`, a socket that the controller never reads.
pub(super) fn serve(deposit: Option<OwnedFd>) -> io::Result<()> {
    // The supervisor does this job there.
    if exact::is_inside() {
        return Ok(());
    }
    // The thread begins before the filter, which would hold its own calls too. The init waits for
    // its signals, so the thread must never take one.
    let (hand_over, listeners) = mpsc::channel();
    let mask = SigSet::all().thread_swap_mask(SigmaskHow::SIG_BLOCK)?;
    thread::Builder::new().name("calls".into()).spawn(move || {
        if let Ok(listener) = listeners.recv() {
            answer_all(&listener);
        }
    })?;
    mask.thread_set_mask()?;
    match Listener::install(relay::CALLS) {
        Ok(listener) => {
            if let Some(deposit) = deposit {
                let (byte, fds) = ([IoSlice::new(&[0])], [listener.as_raw_fd()]);
                let rights = [ControlMessage::ScmRights(&fds)];
                let flags = MsgFlags::MSG_NOSIGNAL;
                // Without it, only a dying node's last call may fail.
                let _ = sendmsg::<()>(deposit.as_raw_fd(), &byte, &rights, flags, None);
            }
            hand_over.send(listener).map_err(io::Error::other)
        }
        // Some container managers have taken the one listener that a process can have.
        Err(error) => {
            tracing::debug!(%error, "no calls are held");
            relay::give_up()
        }
    }
}

fn answer_all(listener: &Listener) {
    thread::scope(|scope| {
        loop {
            let call = match listener.receive() {
                Ok(call) => call,
                // Its caller was killed or interrupted.
                Err(Errno::ENOENT | Errno::EINTR) => continue,
                Err(error) => return tracing::warn!(%error, "cannot serve the node's calls"),
            };
            // A slow sync must not hold up the calls of other threads.
            let answer = move || relay::answer(listener, &call);
            if thread::Builder::new().spawn_scoped(scope, answer).is_err() {
                answer();
            }
        }
    });
}
