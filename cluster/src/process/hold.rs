//! Stops a program before its first instruction, so that its clocks can be changed before it reads
//! them.

#![allow(
    clippy::unnecessary_cast,
    reason = "C libraries differ in the type of a ptrace request"
)]

use std::io;
use std::os::unix::process::CommandExt;
use std::process::Command;

use nix::errno::Errno;
use nix::sys::wait::{WaitStatus, waitpid};
use nix::unistd::Pid;

/// Makes the command stop right after exec. After spawning it, the caller must call
/// [`leave_stopped`] on the same thread.
pub(crate) fn stop_at_exec(command: &mut Command) {
    let trace_me = || request(libc::PTRACE_TRACEME as u32, 0, 0).map_err(io::Error::from);
    // SAFETY: between fork and exec the closure makes one system call (ptrace), which allocates
    // nothing and takes no lock.
    unsafe { command.pre_exec(trace_me) };
}

/// Detaches from the program and leaves it stopped, as if by SIGSTOP. SIGCONT starts it.
pub(crate) fn leave_stopped(program: Pid) -> nix::Result<()> {
    loop {
        match waitpid(program, None) {
            Ok(WaitStatus::Stopped(..)) => break,
            Ok(WaitStatus::Exited(..) | WaitStatus::Signaled(..)) => return Err(Errno::ESRCH),
            Ok(_) | Err(Errno::EINTR) => {}
            Err(error) => return Err(error),
        }
    }
    let signal = libc::SIGSTOP as usize;
    request(libc::PTRACE_DETACH as u32, program.as_raw(), signal)
}

fn request(request: u32, pid: libc::pid_t, data: usize) -> nix::Result<()> {
    let no_address = std::ptr::null_mut::<libc::c_void>();
    // SAFETY: neither TRACEME nor DETACH takes an address. The data of DETACH is a signal number.
    Errno::result(unsafe { libc::ptrace(request as _, pid, no_address, data) }).map(drop)
}
