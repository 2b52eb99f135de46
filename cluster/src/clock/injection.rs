//! Injects system calls and function calls into a stopped thread of another process. The thread
//! then resumes unchanged.
//!
//! Its registers are saved and restored. The kernel restarts an interrupted system call as usual,
//! because the thread's last stop is again a PTRACE_INTERRUPT stop (the other stops do not restart
//! calls). All signals are blocked during injection and delivered afterwards.
//!
//! We use no breakpoints. If a program blocks or ignores SIGTRAP, the kernel changes its signal
//! settings to force delivery.

use std::os::unix::fs::FileExt;
use std::time::Instant;

use nix::errno::Errno;
use nix::unistd::Pid;

use super::error::ClockError;
use super::error::LIMIT;
use super::payload;
use super::session::Session;
use crate::ptrace::{self, Registers, State};

/// A generous limit on the system calls that one injected function call makes.
const CALLS_MAX: u32 = 64;

/// A stopped thread that runs injected calls.
pub(super) struct Injection<'a> {
    session: &'a Session,
    thread: Pid,
    saved: Registers,
    /// The address of an instruction `syscall`.
    instruction: u64,
}

impl<'a> Injection<'a> {
    /// Runs `act` with this stopped thread, then restores the thread even if `act` failed.
    pub(crate) fn with<T>(
        session: &'a Session,
        thread: Pid,
        instruction: u64,
        act: impl FnOnce(&Self) -> Result<T, ClockError>,
    ) -> Result<T, ClockError> {
        let failed = |error| ClockError::call(session.pid(), "borrow a thread", error);
        let saved = ptrace::registers(thread).map_err(failed)?;
        let mask = ptrace::signal_mask(thread).map_err(failed)?;
        ptrace::set_signal_mask(thread, u64::MAX).map_err(failed)?;
        let remote = Injection {
            session,
            thread,
            saved,
            instruction,
        };
        let outcome = act(&remote);
        let restored = remote.restore(mask);
        // A failure to restore the thread takes precedence over any other error.
        restored.and(outcome)
    }

    /// Makes a system call. If it fails, the error names `action`.
    pub(crate) fn system_call(
        &self,
        action: &str,
        number: libc::c_long,
        arguments: [u64; 6],
    ) -> Result<u64, ClockError> {
        let [rdi, rsi, rdx, r10, r8, r9] = arguments;
        self.set_registers(&Registers {
            rax: number.cast_unsigned(),
            rip: self.instruction,
            rdi,
            rsi,
            rdx,
            r10,
            r8,
            r9,
            ..self.saved
        })?;
        self.to_system_call()?;
        self.to_system_call()?;
        let result = self.registers()?.rax.cast_signed();
        // The kernel reserves this range for errors.
        if (-4095..0).contains(&result) {
            let error = Errno::from_raw(-result as i32);
            return Err(ClockError::call(self.session.pid(), action, error));
        }
        Ok(result.cast_unsigned())
    }

    /// Calls a function with two arguments, on this stack, and returns its result. The process must
    /// have the payload in `mapping`.
    pub(crate) fn call(
        &self,
        function: u64,
        arguments: [u64; 2],
        mapping: u64,
        stack_top: u64,
    ) -> Result<i64, ClockError> {
        // As after a call: the return address lies below a multiple of 16 (psABI, section 3.2.2).
        let rsp = stack_top - 8;
        self.write(rsp, &payload::return_address(mapping).to_le_bytes())?;
        self.set_registers(&Registers {
            rax: 0,
            rip: function,
            rsp,
            rdi: arguments[0],
            rsi: arguments[1],
            ..self.saved
        })?;
        for _ in 0..CALLS_MAX {
            self.to_system_call()?;
            let registers = self.registers()?;
            self.to_system_call()?;
            let is_payload = registers.rip.wrapping_sub(mapping) < payload::PAGE_BYTES;
            if is_payload && registers.orig_rax == payload::RETURN_SYSCALL {
                return Ok(registers.rdi.cast_signed());
            }
        }
        Err(ClockError::stuck(
            self.session.pid(),
            "did not return from its time function",
        ))
    }

    /// The process that the thread belongs to.
    pub(crate) fn pid(&self) -> Pid {
        self.session.pid()
    }

    /// Writes to the process's writable memory.
    pub(crate) fn write(&self, address: u64, bytes: &[u8]) -> Result<(), ClockError> {
        self.session
            .memory()
            .write_all_at(bytes, address)
            .map_err(|error| ClockError::io(self.session.pid(), "write to the memory", &error))
    }

    /// Writes to the process's read-only code. The length must be a multiple of 8.
    pub(crate) fn write_code(&self, address: u64, code: &[u8]) -> Result<(), ClockError> {
        for (at, word) in (address..).step_by(8).zip(code.as_chunks().0) {
            ptrace::poke(self.thread, at, *word)
                .map_err(|error| ClockError::call(self.session.pid(), "write code", error))?;
        }
        Ok(())
    }

    fn restore(&self, mask: u64) -> Result<(), ClockError> {
        let failed = |error| ClockError::call(self.session.pid(), "put a thread back", error);
        let deadline = Instant::now() + LIMIT;
        if ptrace::set_registers(self.thread, &self.saved) == Err(Errno::ESRCH) {
            // The thread is still running past the session's deadline, or it has exited.
            ptrace::interrupt(self.thread).map_err(failed)?;
            self.run_until(State::Stopped, ptrace::resume, deadline)?;
            ptrace::set_registers(self.thread, &self.saved).map_err(failed)?;
        }
        ptrace::set_signal_mask(self.thread, mask).map_err(failed)?;
        ptrace::interrupt(self.thread).map_err(failed)?;
        ptrace::resume(self.thread, 0).map_err(failed)?;
        self.run_until(State::Stopped, ptrace::resume, deadline)
    }

    fn to_system_call(&self) -> Result<(), ClockError> {
        let failed = |error| ClockError::call(self.session.pid(), "let a thread work", error);
        ptrace::resume_to_system_call(self.thread, 0).map_err(failed)?;
        let deadline = self.session.deadline();
        self.run_until(State::AtSystemCall, ptrace::resume_to_system_call, deadline)
    }

    /// Waits for the `wanted` stop, resuming the thread after any other.
    fn run_until(
        &self,
        wanted: State,
        resume: fn(Pid, i32) -> nix::Result<()>,
        deadline: Instant,
    ) -> Result<(), ClockError> {
        let pid = self.session.pid();
        loop {
            let signal = match self.session.await_state(self.thread, deadline)? {
                state if state == wanted => return Ok(()),
                State::Ended | State::Running => return Err(ClockError::Ended(pid)),
                State::AtSignal(signal) if is_fault(signal) => {
                    let problem = format!("one raised signal {signal} when it was tried");
                    return Err(ClockError::vdso(pid, problem));
                }
                // SIGSTOP cannot be blocked. It stops the process, but injected calls still run.
                State::AtSignal(signal) => signal,
                State::Stopped | State::AtSystemCall | State::AtEvent(_) => 0,
            };
            resume(self.thread, signal)
                .map_err(|error| ClockError::call(pid, "let a thread work", error))?;
        }
    }

    fn registers(&self) -> Result<Registers, ClockError> {
        ptrace::registers(self.thread)
            .map_err(|error| ClockError::call(self.session.pid(), "read registers", error))
    }

    fn set_registers(&self, registers: &Registers) -> Result<(), ClockError> {
        let registers = Registers {
            // Prevent the kernel from restarting a system call.
            orig_rax: u64::MAX,
            ..*registers
        };
        ptrace::set_registers(self.thread, &registers)
            .map_err(|error| ClockError::call(self.session.pid(), "set registers", error))
    }
}

/// Returns whether this signal reports a faulting instruction.
fn is_fault(signal: i32) -> bool {
    let faults = [
        libc::SIGSEGV,
        libc::SIGBUS,
        libc::SIGILL,
        libc::SIGFPE,
        libc::SIGSYS,
        libc::SIGTRAP,
    ];
    faults.contains(&signal)
}
