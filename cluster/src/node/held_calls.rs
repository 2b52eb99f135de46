//! Holds some system calls of a node's programs: for [its disk](relay), and for the list of
//! [its temporary files](temporary). A process can have only one listener, so the two share it.

use std::io::{self, IoSlice};
use std::os::fd::{AsRawFd, OwnedFd};
use std::sync::mpsc;
use std::thread;

use exact::temporary::Watch;
use nix::errno::Errno;
use nix::sys::signal::{SigSet, SigmaskHow};
use nix::sys::socket::{ControlMessage, MsgFlags, sendmsg};

use super::temporary;
use crate::disk::relay;
use crate::disk::relay::listener::Listener;

/// Serves the calls of the programs that this thread starts from now on.
///
/// When a listener closes, its calls fail, and the programs of a killed init might live to report
/// that. So the listener is also sent into `deposit`, a socket that the controller never reads.
pub(super) fn serve(has_disk: bool, deposit: Option<OwnedFd>) -> io::Result<()> {
    // The supervisor does both jobs there.
    if exact::is_inside() {
        return Ok(());
    }
    let (watch, mut calls) = (temporary::watch(), Vec::new());
    if has_disk {
        calls.extend(relay::CALLS);
    }
    if let Some(watch) = &watch {
        temporary::remove_unpacked_libraries(watch);
        calls.extend(temporary::CALLS);
    }
    if calls.is_empty() {
        return Ok(());
    }
    // The thread begins before the filter, which would hold its own calls too. The init waits for
    // its signals, so the thread must never take one.
    let (hand_over, listeners) = mpsc::channel();
    let mask = SigSet::all().thread_swap_mask(SigmaskHow::SIG_BLOCK)?;
    thread::Builder::new().name("calls".into()).spawn(move || {
        if let Ok(listener) = listeners.recv() {
            answer_all(&listener, watch.as_ref());
        }
    })?;
    mask.thread_set_mask()?;
    match Listener::install(&calls) {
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
        // Some container managers have taken the one listener. An ordinary user outside the sandbox
        // would need `no_new_privs`, which takes `sudo` and file capabilities from the node.
        Err(error) => {
            tracing::debug!(%error, "no calls are held");
            if has_disk { relay::give_up() } else { Ok(()) }
        }
    }
}

fn answer_all(listener: &Listener, watch: Option<&Watch>) {
    thread::scope(|scope| {
        loop {
            let call = match listener.receive() {
                Ok(call) => call,
                // Its caller was killed or interrupted.
                Err(Errno::ENOENT | Errno::EINTR) => continue,
                Err(error) => return tracing::warn!(%error, "cannot serve the node's calls"),
            };
            if watch.is_some_and(|watch| temporary::note(watch, &call)) {
                // An error means that the caller is gone.
                let _ = listener.answer(call.id, None);
                continue;
            }
            // A slow sync must not hold up the calls of other threads.
            let answer = move || relay::answer(listener, &call);
            if thread::Builder::new().spawn_scoped(scope, answer).is_err() {
                answer();
            }
        }
    });
}
