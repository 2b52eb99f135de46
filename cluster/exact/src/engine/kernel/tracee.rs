//! A traced thread: its stops, registers, memory and descriptors.
//!
//! Requests that only fail if the thread has been killed return nothing. The next wait tells of that.

use std::io::{IoSlice, IoSliceMut};
use std::os::fd::{AsRawFd, FromRawFd, OwnedFd};

use nix::errno::Errno;
use nix::sys::uio::{RemoteIoVec, process_vm_readv, process_vm_writev};
use nix::unistd::Pid;

pub(crate) type Registers = libc::user_regs_struct;

/// From linux/ptrace.h; not in every C library.
const PTRACE_EVENT_STOP: i32 = 128;

const PAGE_BYTES: u64 = 4096;

/// A thread, or the process that began with it, by its ID in the supervisor's PID namespace.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Tracee(pub i32);

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Stop {
    /// Before a call that the filter does not let pass.
    BeforeCall,
    /// After a call, for [`Resume::ToEndOfCall`].
    AfterCall,
    /// It has made a thread or a process.
    Birth { lends_memory: bool },
    /// It has begun another program.
    Exec,
    /// It is about to get this signal.
    Signal(i32),
    /// It was asked to stop, or is new.
    Interrupted,
    /// It has been reaped. The code is a shell's.
    Gone(u8),
}

#[derive(Debug, Clone, Copy)]
pub(crate) enum Resume {
    Freely,
    ToEndOfCall,
    OneInstruction,
}

impl Stop {
    pub(super) fn of(status: i32) -> Self {
        if libc::WIFEXITED(status) {
            return Stop::Gone(libc::WEXITSTATUS(status) as u8);
        }
        if libc::WIFSIGNALED(status) {
            return Stop::Gone(128 + libc::WTERMSIG(status) as u8);
        }
        match (status >> 16, libc::WSTOPSIG(status)) {
            (libc::PTRACE_EVENT_SECCOMP, _) => Stop::BeforeCall,
            (libc::PTRACE_EVENT_EXEC, _) => Stop::Exec,
            (PTRACE_EVENT_STOP, _) => Stop::Interrupted,
            (0, signal) if signal == libc::SIGTRAP | 0x80 => Stop::AfterCall,
            (0, signal) => Stop::Signal(signal),
            (event, _) => Stop::Birth {
                lends_memory: event == libc::PTRACE_EVENT_VFORK,
            },
        }
    }
}

impl Tracee {
    /// Begins to trace it and all that it starts. They die with the supervisor.
    pub(super) fn seize(self) -> nix::Result<()> {
        let options = libc::PTRACE_O_TRACESECCOMP
            | libc::PTRACE_O_TRACESYSGOOD
            | libc::PTRACE_O_TRACECLONE
            | libc::PTRACE_O_TRACEFORK
            | libc::PTRACE_O_TRACEVFORK
            | libc::PTRACE_O_TRACEEXEC
            | libc::PTRACE_O_EXITKILL;
        self.order(libc::PTRACE_SEIZE as _, 0, options as u64)
    }

    /// Lets it run, with this signal or 0.
    pub(crate) fn resume(self, how: Resume, signal: i32) {
        let request = match how {
            Resume::Freely => libc::PTRACE_CONT,
            Resume::ToEndOfCall => libc::PTRACE_SYSCALL,
            Resume::OneInstruction => libc::PTRACE_SINGLESTEP,
        };
        let _ = self.order(request as _, 0, signal as u64);
    }

    /// Makes it stop before it executes another instruction of its program.
    pub(crate) fn interrupt(self) {
        let _ = self.order(libc::PTRACE_INTERRUPT as _, 0, 0);
    }

    /// Stops tracing it, and leaves it stopped.
    pub(crate) fn abandon(self, process: Tracee) {
        self.send(process, libc::SIGSTOP);
        let _ = self.order(libc::PTRACE_DETACH as _, 0, 0);
    }

    /// Waits for a stop that is certain to come.
    pub(crate) fn wait_through_ticks(self) -> Stop {
        loop {
            match super::wait_with(Some(self), 0) {
                Ok(Some((_, stop))) => return stop,
                Ok(None) | Err(Errno::EINTR) => {}
                Err(_) => return Stop::Gone(0),
            }
        }
    }

    pub(crate) fn is_stopped(self) -> bool {
        self.event_message().is_ok()
    }

    /// Returns the thread that it has just made.
    pub(crate) fn event_thread(self) -> Tracee {
        Tracee(self.event_message().unwrap_or_default() as i32)
    }

    fn event_message(self) -> nix::Result<u64> {
        let mut message = 0_u64;
        // SAFETY: the kernel writes one word.
        unsafe { self.request(libc::PTRACE_GETEVENTMSG as _, 0, (&raw mut message).cast()) }?;
        Ok(message)
    }

    /// Returns zeros unless it is stopped.
    pub(crate) fn registers(self) -> Registers {
        // SAFETY: they are plain numbers, and the kernel writes as many as the struct has.
        unsafe {
            let mut registers: Registers = std::mem::zeroed();
            let _ = self.request(libc::PTRACE_GETREGS as _, 0, (&raw mut registers).cast());
            registers
        }
    }

    /// Returns the registers of the x87 and of SSE.
    pub(crate) fn float_registers(self) -> libc::user_fpregs_struct {
        // SAFETY: as for `registers`.
        unsafe {
            let mut registers: libc::user_fpregs_struct = std::mem::zeroed();
            let _ = self.request(libc::PTRACE_GETFPREGS as _, 0, (&raw mut registers).cast());
            registers
        }
    }

    pub(crate) fn set_registers(self, registers: &Registers) {
        let from = std::ptr::from_ref(registers).cast_mut().cast();
        // SAFETY: the kernel only reads the struct.
        let _ = unsafe { self.request(libc::PTRACE_SETREGS as _, 0, from) };
    }

    /// Returns the `si_code` of the signal that it is about to get.
    pub(crate) fn signal_code(self) -> i32 {
        // SAFETY: as for `registers`.
        unsafe {
            let mut info: libc::siginfo_t = std::mem::zeroed();
            let _ = self.request(libc::PTRACE_GETSIGINFO as _, 0, (&raw mut info).cast());
            info.si_code
        }
    }

    pub(crate) fn set_debug_register(self, index: usize, value: u64) -> nix::Result<()> {
        self.order(libc::PTRACE_POKEUSER as _, debug_register(index), value)
    }

    /// Returns DR6, whose lowest bits tell which debug registers have fired.
    pub(crate) fn debug_status(self) -> u64 {
        // SAFETY: the C library returns the word, and ignores the data.
        unsafe { libc::ptrace(libc::PTRACE_PEEKUSER, self.0, debug_register(6), 0_u64) }
            .cast_unsigned()
    }

    /// Overwrites eight bytes of code.
    pub(crate) fn patch(self, address: u64, code: u64) -> nix::Result<()> {
        self.order(libc::PTRACE_POKETEXT as _, address, code)
    }

    /// Makes a request whose data is a number.
    fn order(self, request: u32, address: u64, number: u64) -> nix::Result<()> {
        // SAFETY: none of these requests takes its data for a pointer.
        unsafe { self.request(request, address, number as *mut libc::c_void) }
    }

    unsafe fn request(
        self,
        request: u32,
        address: u64,
        data: *mut libc::c_void,
    ) -> nix::Result<()> {
        // SAFETY: `address` lies in the tracee, and the caller answers for `data`.
        Errno::result(unsafe { libc::ptrace(request as _, self.0, address, data) }).map(drop)
    }

    /// Sends a signal to this thread of a process.
    pub(crate) fn send(self, process: Tracee, signal: i32) {
        // SAFETY: takes numbers only.
        unsafe { libc::syscall(libc::SYS_tgkill, process.0, self.0, signal) };
    }

    /// Sends this process, or one of its threads, a signal with these first words of `siginfo_t`.
    pub(crate) fn queue(self, thread: Option<Tracee>, signal: i32, head: [u64; 4]) {
        let mut info = [0_u64; 16];
        info[..head.len()].copy_from_slice(&head);
        // SAFETY: the kernel reads the 128 bytes of a `siginfo_t`.
        unsafe {
            match thread {
                None => libc::syscall(libc::SYS_rt_sigqueueinfo, self.0, signal, &info),
                Some(it) => libc::syscall(libc::SYS_rt_tgsigqueueinfo, self.0, it.0, signal, &info),
            }
        };
    }

    pub(crate) fn pidfd(self) -> nix::Result<OwnedFd> {
        // SAFETY: takes numbers, and returns a new descriptor.
        unsafe { owned(libc::syscall(libc::SYS_pidfd_open, self.0, 0)) }
    }

    /// Copies a descriptor of the process behind `pidfd`.
    pub(crate) fn borrow(pidfd: &OwnedFd, fd: i32) -> nix::Result<OwnedFd> {
        // SAFETY: takes numbers, and returns a new descriptor.
        unsafe {
            owned(libc::syscall(
                libc::SYS_pidfd_getfd,
                pidfd.as_raw_fd(),
                fd,
                0,
            ))
        }
    }

    /// Returns how many bytes can be read from a socket.
    pub(crate) fn unread(socket: &OwnedFd) -> usize {
        let mut bytes = 0_i32;
        // SAFETY: the kernel writes one integer.
        unsafe { libc::ioctl(socket.as_raw_fd(), libc::FIONREAD, &raw mut bytes) };
        bytes.unsigned_abs() as usize
    }

    /// Stops a timerfd(2) and forgets its expirations, or makes it expire at once.
    pub(crate) fn set_timer(timer: &OwnedFd, expires: bool) -> nix::Result<()> {
        let (setting, flags) = ([0, 0, 0, u64::from(expires)], libc::TFD_TIMER_ABSTIME);
        let fd = timer.as_raw_fd();
        // SAFETY: the kernel reads the four words of an `itimerspec`.
        let set = unsafe { libc::syscall(libc::SYS_timerfd_settime, fd, flags, &setting, 0) };
        Errno::result(set).map(drop)
    }

    pub(crate) fn read(self, address: u64, length: usize) -> nix::Result<Vec<u8>> {
        let mut bytes = vec![0; length];
        self.read_into(address, &mut bytes)?;
        Ok(bytes)
    }

    pub(crate) fn read_into(self, address: u64, bytes: &mut [u8]) -> nix::Result<()> {
        let (base, len) = (address as usize, bytes.len());
        let (ours, theirs) = (&mut [IoSliceMut::new(bytes)], [RemoteIoVec { base, len }]);
        whole(process_vm_readv(Pid::from_raw(self.0), ours, &theirs), len)
    }

    pub(crate) fn write(self, address: u64, bytes: &[u8]) -> nix::Result<()> {
        let (base, len) = (address as usize, bytes.len());
        let (ours, theirs) = ([IoSlice::new(bytes)], [RemoteIoVec { base, len }]);
        whole(
            process_vm_writev(Pid::from_raw(self.0), &ours, &theirs),
            len,
        )
    }

    pub(crate) fn read_words<const N: usize>(self, address: u64) -> nix::Result<[u64; N]> {
        let mut words = [[0; 8]; N];
        self.read_into(address, words.as_flattened_mut())?;
        Ok(words.map(u64::from_ne_bytes))
    }

    /// Writes nothing to a null pointer.
    pub(crate) fn write_words<const N: usize>(
        self,
        address: u64,
        words: [u64; N],
    ) -> nix::Result<()> {
        match address {
            0 => Ok(()),
            _ => self.write(address, words.map(u64::to_ne_bytes).as_flattened()),
        }
    }

    pub(crate) fn read_int(self, address: u64) -> nix::Result<i32> {
        let mut bytes = [0; 4];
        self.read_into(address, &mut bytes)?;
        Ok(i32::from_ne_bytes(bytes))
    }

    /// Reads a path. Bytes that are not UTF-8 are replaced.
    pub(crate) fn read_path(self, address: u64) -> nix::Result<String> {
        let mut path = Vec::new();
        while !path.contains(&0) && path.len() < libc::PATH_MAX as usize {
            // The next page may not be mapped.
            let at = address + path.len() as u64;
            path.extend(self.read(at, (PAGE_BYTES - at % PAGE_BYTES).min(256) as usize)?);
        }
        let path = path.split(|it| *it == 0).next().unwrap_or_default();
        Ok(String::from_utf8_lossy(path).into_owned())
    }
}

fn debug_register(index: usize) -> u64 {
    (std::mem::offset_of!(libc::user, u_debugreg) + 8 * index) as u64
}

fn whole(copied: nix::Result<usize>, length: usize) -> nix::Result<()> {
    (copied == Ok(length)).then_some(()).ok_or(Errno::EFAULT)
}

/// Takes the result of a call that returns a new descriptor.
unsafe fn owned(result: libc::c_long) -> nix::Result<OwnedFd> {
    // SAFETY: it is new, so it has no other owner.
    Errno::result(result).map(|fd| unsafe { OwnedFd::from_raw_fd(fd as i32) })
}
