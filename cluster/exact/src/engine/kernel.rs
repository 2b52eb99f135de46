//! All that needs `unsafe`: ptrace, the start of the first program, `cpuid` and the clock's page.

mod launch;
pub(super) mod page;
mod status;
mod tracee;

use std::arch::x86_64::__cpuid_count;
use std::io;
use std::time::Duration;

use nix::errno::Errno;
use nix::poll::{PollFd, ppoll};
use nix::sys::signal::{SaFlags, SigAction, SigHandler, SigSet, Signal, sigaction};

pub(super) use launch::{launch, prepare};
pub(super) use status::{Activity, Status};
pub(super) use tracee::{Registers, Resume, Stop, Tracee};

/// From asm/prctl.h. With the argument 0 it makes `cpuid` fault, if the processor and the kernel can.
pub(crate) const ARCH_SET_CPUID: u64 = 0x1012;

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

/// Lets `cpuid` fault in the supervisor too. Linux writes a model-specific register whenever it
/// switches between two threads that differ in this, which slows a virtual machine by a fifth.
fn allow(is_allowed: bool) {
    // SAFETY: takes numbers only.
    unsafe { libc::syscall(libc::SYS_arch_prctl, ARCH_SET_CPUID, u64::from(is_allowed)) };
}

/// Makes `cpuid` fault in this thread, until a library uses it.
fn forbid() {
    extern "C" fn give_in(_: i32) {
        allow(true);
    }
    // The standard library asks once, and remembers all answers.
    let _ = is_x86_feature_detected!("avx2");
    // The instruction is tried again after the handler. If it is another, the process ends.
    let flags = SaFlags::SA_RESETHAND | SaFlags::SA_ONSTACK;
    let action = SigAction::new(SigHandler::Handler(give_in), flags, SigSet::empty());
    // SAFETY: the handler only makes a system call.
    let is_handled = unsafe { sigaction(Signal::SIGSEGV, &action) }.is_ok();
    allow(!is_handled);
}

/// Returns the processor's `eax`, `ebx`, `ecx` and `edx`. From then on `cpuid` faults here.
pub(crate) fn ask(leaf: u32, subleaf: u32) -> [u32; 4] {
    allow(true);
    let answer = __cpuid_count(leaf, subleaf);
    forbid();
    [answer.eax, answer.ebx, answer.ecx, answer.edx]
}
