//! All that needs `unsafe`: ptrace, the start of the first program, `cpuid` and the clock's page.

pub(super) mod cpuid;
mod launch;
pub(super) mod page;
mod status;
mod tracee;

use std::io;
use std::time::Duration;

use nix::errno::Errno;
use nix::poll::{PollFd, ppoll};
use nix::sys::signal::SigSet;

pub(super) use launch::{launch, prepare};
pub(super) use status::{Activity, Status};
pub(super) use tracee::{Registers, Resume, Stop, Tracee};

/// The number of the call that carries a request. No kernel has it.
pub(super) const REQUEST: u64 = 0x5757;

/// The room for an answer.
const ANSWER_BYTES_MAX: usize = 64 << 10;

/// How long a thread may wait for a disk before the supervisor looks at it.
const DISK_PATIENCE: Duration = Duration::from_millis(1);

/// In a traced process: hands a request to the supervisor, and returns its answer.
pub(crate) fn exchange(request: &[u8]) -> io::Result<Vec<u8>> {
    let mut answer = vec![0_u8; ANSWER_BYTES_MAX];
    let (from, into) = (request.as_ptr(), answer.as_mut_ptr());
    // SAFETY: the supervisor reads and writes within these two buffers. A kernel does neither.
    let length = unsafe { libc::syscall(REQUEST as _, from, request.len(), into, answer.len()) };
    answer.truncate(Errno::result(length)? as usize);
    Ok(answer)
}

/// Waits for a stop of this thread or of any. Returns `None` at the next tick.
pub(super) fn wait(thread: Option<Tracee>) -> Option<(Tracee, Stop)> {
    wait_with(thread, 0).ok().flatten()
}

/// Returns a stop of this thread or of any, if there is one.
pub(super) fn try_wait(thread: Option<Tracee>) -> Option<(Tracee, Stop)> {
    wait_with(thread, libc::WNOHANG).ok().flatten()
}

/// Waits a moment for any stop or for one of these descriptors. Returns how many are ready, or
/// `EINTR` if a stop may have come.
pub(super) fn await_stop_or(descriptors: &mut [PollFd<'_>]) -> nix::Result<i32> {
    // SIGCHLD tells of a stop. It is blocked at all other times, so none is missed.
    ppoll(
        descriptors,
        Some(DISK_PATIENCE.into()),
        Some(SigSet::empty()),
    )
}

fn wait_with(thread: Option<Tracee>, flags: i32) -> nix::Result<Option<(Tracee, Stop)>> {
    let (id, mut status) = (thread.map_or(-1, |it| it.0), 0);
    // SAFETY: the kernel writes one integer. The wrapper of `nix` rejects real-time signals.
    let id = Errno::result(unsafe { libc::waitpid(id, &raw mut status, libc::__WALL | flags) })?;
    Ok((id > 0).then(|| (Tracee(id), Stop::of(status))))
}
