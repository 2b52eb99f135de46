//! Wrappers for the ptrace(2) requests that we need. Each acts on one thread of a target.
//!
//! The tracer is the *thread* that seized the target's threads. When it exits, the kernel resumes
//! them all.

#![allow(
    clippy::unnecessary_cast,
    reason = "C libraries differ in the type of a ptrace request"
)]

use std::ffi::c_void;
use std::mem::MaybeUninit;
use std::ptr;

use nix::errno::Errno;
use nix::unistd::Pid;

/// The registers of a thread.
pub(crate) type Registers = libc::user_regs_struct;

/// The event for a requested stop or a group-stop by SIGSTOP (ptrace(2)).
const PTRACE_EVENT_STOP: i32 = 128;

/// linux/ptrace.h; not in every C library.
const PTRACE_SEIZE: u32 = 0x4206;
const PTRACE_INTERRUPT: u32 = 0x4207;
const PTRACE_LISTEN: u32 = 0x4208;
const PTRACE_GETSIGMASK: u32 = 0x420a;
const PTRACE_SETSIGMASK: u32 = 0x420b;
const PTRACE_GET_RSEQ_CONFIGURATION: u32 = 0x420f;

/// The state of a traced thread.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum State {
    /// It runs, or is in the kernel.
    Running,
    /// It stopped as asked, or is stopped by SIGSTOP like its whole process.
    Stopped,
    /// It stopped at the beginning or the end of a system call.
    AtSystemCall,
    /// It stopped because this signal is about to be delivered to it.
    AtSignal(i32),
    /// It stopped at this event of ptrace(2), such as a fork.
    AtEvent(i32),
    /// It has exited.
    Ended,
}

/// Attaches to the thread without stopping it. `options` name the events at which it stops.
pub(crate) fn seize(thread: Pid, options: i32) -> nix::Result<()> {
    request(
        PTRACE_SEIZE,
        thread,
        0,
        (options | libc::PTRACE_O_TRACESYSGOOD) as usize,
    )
}

/// Lets a thread stay stopped with its process, until that gets SIGCONT.
pub(crate) fn listen(thread: Pid) -> nix::Result<()> {
    request(PTRACE_LISTEN, thread, 0, 0)
}

/// Returns whether a thread that is [`State::Stopped`] has stopped with its process.
pub(crate) fn is_in_group_stop(thread: Pid) -> bool {
    nix::sys::ptrace::getsiginfo(thread).is_ok_and(|stop| stop.si_signo != libc::SIGTRAP)
}

/// Asks the thread to stop, at the latest before it runs another instruction of its program.
pub(crate) fn interrupt(thread: Pid) -> nix::Result<()> {
    request(PTRACE_INTERRUPT, thread, 0, 0)
}

/// Resumes the thread and delivers this signal (0 for none).
pub(crate) fn resume(thread: Pid, signal: i32) -> nix::Result<()> {
    request(libc::PTRACE_CONT as u32, thread, 0, signal as usize)
}

/// Resumes the thread until the next system call entry or exit.
pub(crate) fn resume_to_system_call(thread: Pid, signal: i32) -> nix::Result<()> {
    request(libc::PTRACE_SYSCALL as u32, thread, 0, signal as usize)
}

/// Lets the thread run one instruction.
pub(crate) fn step(thread: Pid) -> nix::Result<()> {
    request(libc::PTRACE_SINGLESTEP as u32, thread, 0, 0)
}

/// Sends a signal to a process.
pub(crate) fn send(process: Pid, signal: i32) -> nix::Result<()> {
    // SAFETY: takes numbers only. The wrapper of `nix` does not know real-time signals.
    Errno::result(unsafe { libc::kill(process.as_raw(), signal) }).map(drop)
}

/// Detaches from the thread and delivers this signal (0 for none).
pub(crate) fn detach(thread: Pid, signal: i32) -> nix::Result<()> {
    request(libc::PTRACE_DETACH as u32, thread, 0, signal as usize)
}

/// Writes eight bytes into the thread's memory, read-only mappings included.
pub(crate) fn poke(thread: Pid, address: u64, bytes: [u8; 8]) -> nix::Result<()> {
    let word = usize::from_ne_bytes(bytes);
    request(libc::PTRACE_POKEDATA as u32, thread, address as usize, word)
}

pub(crate) fn registers(thread: Pid) -> nix::Result<Registers> {
    let mut registers = MaybeUninit::<Registers>::uninit();
    let into = registers.as_mut_ptr() as usize;
    request(libc::PTRACE_GETREGS as u32, thread, 0, into)?;
    // SAFETY: the request succeeded, so the kernel has written the whole struct.
    Ok(unsafe { registers.assume_init() })
}

pub(crate) fn set_registers(thread: Pid, registers: &Registers) -> nix::Result<()> {
    let from = ptr::from_ref(registers) as usize;
    request(libc::PTRACE_SETREGS as u32, thread, 0, from)
}

/// Returns the signals that the thread blocks.
pub(crate) fn signal_mask(thread: Pid) -> nix::Result<u64> {
    let mut mask = 0_u64;
    let into = &raw mut mask as usize;
    request(PTRACE_GETSIGMASK, thread, size_of::<u64>(), into)?;
    Ok(mask)
}

pub(crate) fn set_signal_mask(thread: Pid, mask: u64) -> nix::Result<()> {
    let from = &raw const mask as usize;
    request(PTRACE_SETSIGMASK, thread, size_of::<u64>(), from)
}

/// Returns the address of the thread's rseq(2) area, or 0 if it has none. Fails on kernels before
/// 5.13.
pub(crate) fn rseq_area(thread: Pid) -> nix::Result<u64> {
    // struct ptrace_rseq_configuration: a pointer, two numbers, flags and padding.
    let mut configuration = [0_u64; 3];
    let into = configuration.as_mut_ptr() as usize;
    request(
        PTRACE_GET_RSEQ_CONFIGURATION,
        thread,
        size_of_val(&configuration),
        into,
    )?;
    Ok(configuration[0])
}

/// Polls the state of a thread that the calling thread traces.
pub(crate) fn state(thread: Pid) -> nix::Result<State> {
    match wait(thread.as_raw(), libc::WNOHANG) {
        Ok((id, state)) if id == thread => Ok(state),
        Ok(_) | Err(Errno::EINTR) => Ok(State::Running),
        // execve(2) changed its thread id, or it was reaped with its process.
        Err(Errno::ECHILD) => Ok(State::Ended),
        Err(error) => Err(error),
    }
}

/// Waits until any thread that the calling thread traces stops or exits.
pub(crate) fn next_event() -> nix::Result<(Pid, State)> {
    wait(-1, 0)
}

fn wait(id: i32, flags: i32) -> nix::Result<(Pid, State)> {
    let mut status = 0;
    // Wait only for our own tracees: other threads wait for their own children.
    let flags = flags | libc::__WALL | libc::__WNOTHREAD;
    // SAFETY: the kernel writes one int, which lives as long as the call. The wrapper of `nix` does
    // not know real-time signals and would lose a stop for one.
    let waited = unsafe { libc::waitpid(id, &raw mut status, flags) };
    Errno::result(waited).map(|id| (Pid::from_raw(id), decode(status)))
}

fn decode(status: i32) -> State {
    if !libc::WIFSTOPPED(status) {
        return State::Ended;
    }
    let signal = libc::WSTOPSIG(status);
    match status >> 16 {
        PTRACE_EVENT_STOP => State::Stopped,
        event @ 1.. => State::AtEvent(event),
        _ if signal == libc::SIGTRAP | 0x80 => State::AtSystemCall,
        _ => State::AtSignal(signal),
    }
}

fn request(request: u32, thread: Pid, address: usize, data: usize) -> nix::Result<()> {
    let (address, data) = (address as *mut c_void, data as *mut c_void);
    // SAFETY: each caller above passes, as `address` and `data`, numbers or the address of a value
    // of the size that its request reads or writes, which lives until the call has returned.
    let result = unsafe { libc::ptrace(request as _, thread.as_raw(), address, data) };
    Errno::result(result).map(drop)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn wait_statuses_are_decoded() {
        let stopped = |signal: i32, event: i32| (event << 16) | (signal << 8) | 0x7f;
        let rows = [
            (stopped(libc::SIGTRAP, PTRACE_EVENT_STOP), State::Stopped),
            (stopped(libc::SIGSTOP, PTRACE_EVENT_STOP), State::Stopped),
            (stopped(libc::SIGTRAP | 0x80, 0), State::AtSystemCall),
            (stopped(libc::SIGTRAP, 0), State::AtSignal(libc::SIGTRAP)),
            (stopped(34, 0), State::AtSignal(34)),
            (0, State::Ended),
            (libc::SIGKILL, State::Ended),
        ];
        for (status, expected) in rows {
            assert_eq!(decode(status), expected, "{status:#x}");
        }
    }
}
