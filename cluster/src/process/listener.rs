//! Holds chosen system calls of a process and its descendants, by seccomp_unotify(2).

use std::mem::offset_of;
use std::os::fd::{AsFd, AsRawFd, BorrowedFd, OwnedFd, RawFd};

use libc::{
    BPF_ABS, BPF_JEQ, BPF_JMP, BPF_JSET, BPF_LD, BPF_RET, BPF_W, c_long, seccomp_data,
    seccomp_notif, sock_filter,
};
use nix::errno::Errno;

use super::owned;

/// From linux/audit.h. A program of another architecture numbers its calls differently.
const ARCHITECTURE: Option<u32> = if cfg!(target_arch = "x86_64") {
    Some(0xc000_003e)
} else if cfg!(target_arch = "aarch64") {
    Some(0xc000_00b7)
} else {
    None
};

/// The number of a call to hold, and an argument that must have one of some bits.
pub(crate) type Selector = (c_long, Option<(usize, i32)>);

pub(crate) struct Listener(OwnedFd);

impl AsRawFd for Listener {
    fn as_raw_fd(&self) -> RawFd {
        self.0.as_raw_fd()
    }
}

impl AsFd for Listener {
    fn as_fd(&self) -> BorrowedFd<'_> {
        self.0.as_fd()
    }
}

impl Listener {
    /// Holds these calls of the current thread and of all that it starts, until each is answered.
    pub(crate) fn install(selectors: &[Selector]) -> nix::Result<Self> {
        let mut filter = filter(ARCHITECTURE.ok_or(Errno::ENOSYS)?, selectors);
        let program = libc::sock_fprog {
            len: filter.len() as u16,
            filter: filter.as_mut_ptr(),
        };
        let install = |flags: libc::c_ulong| {
            let mode = libc::SECCOMP_SET_MODE_FILTER;
            // SAFETY: the program and its instructions outlive the call, which copies them.
            owned(unsafe { libc::syscall(libc::SYS_seccomp, mode, flags, &raw const program) })
        };
        // The filter confines no process, so it is no reason for mitigations that slow the node down.
        let flags = libc::SECCOMP_FILTER_FLAG_NEW_LISTENER | libc::SECCOMP_FILTER_FLAG_SPEC_ALLOW;
        // No signal interrupts a real sync. Linux has this flag since 5.19.
        let installed = install(flags | libc::SECCOMP_FILTER_FLAG_WAIT_KILLABLE_RECV);
        installed.or_else(|_| install(flags)).map(Listener)
    }

    /// Waits for a call.
    pub(crate) fn receive(&self) -> nix::Result<seccomp_notif> {
        // SAFETY: the structure has only integers, and is the one that this request fills.
        unsafe {
            let mut call: seccomp_notif = std::mem::zeroed();
            let done = libc::ioctl(
                self.0.as_raw_fd(),
                libc::SECCOMP_IOCTL_NOTIF_RECV,
                &raw mut call,
            );
            Errno::result(done).map(|_| call)
        }
    }

    /// Ends a call with this result. Without one, the kernel makes the call, which needs Linux 5.5.
    pub(crate) fn answer(&self, id: u64, result: Option<nix::Result<()>>) -> nix::Result<()> {
        let mut answer = libc::seccomp_notif_resp {
            id,
            val: 0,
            error: result
                .and_then(Result::err)
                .map_or(0, |error| -(error as i32)),
            flags: result.map_or(libc::SECCOMP_USER_NOTIF_FLAG_CONTINUE as u32, |_| 0),
        };
        // SAFETY: the structure is the one that this request reads, and outlives the call.
        let done = unsafe {
            libc::ioctl(
                self.0.as_raw_fd(),
                libc::SECCOMP_IOCTL_NOTIF_SEND,
                &raw mut answer,
            )
        };
        Errno::result(done).map(drop)
    }

    /// Ends a call with a new descriptor of this file, and returns its number. Needs Linux 5.14.
    pub(crate) fn answer_with(
        &self,
        id: u64,
        file: BorrowedFd<'_>,
        closes_at_exec: bool,
    ) -> nix::Result<RawFd> {
        let addition = libc::seccomp_notif_addfd {
            id,
            flags: libc::SECCOMP_ADDFD_FLAG_SEND as u32,
            srcfd: file.as_raw_fd().cast_unsigned(),
            newfd: 0,
            newfd_flags: libc::O_CLOEXEC.cast_unsigned() * u32::from(closes_at_exec),
        };
        let request = libc::SECCOMP_IOCTL_NOTIF_ADDFD;
        // SAFETY: the structure is the one that this request reads, and outlives the call.
        Errno::result(unsafe { libc::ioctl(self.0.as_raw_fd(), request, &raw const addition) })
    }

    /// Returns whether a call still waits for its answer.
    pub(crate) fn is_waiting(&self, id: u64) -> bool {
        let request = libc::SECCOMP_IOCTL_NOTIF_ID_VALID;
        // SAFETY: this request reads one 64-bit number, which outlives the call.
        unsafe { libc::ioctl(self.0.as_raw_fd(), request, &raw const id) == 0 }
    }
}

fn filter(architecture: u32, selectors: &[Selector]) -> Vec<sock_filter> {
    let instruction = |code: u32, k, jf| sock_filter {
        code: code as u16,
        jt: 0,
        jf,
        k,
    };
    let load = |offset: usize| instruction(BPF_LD | BPF_W | BPF_ABS, offset as u32, 0);
    let only_if = |offset, test: u32, value, body: Vec<sock_filter>| {
        let skip = instruction(BPF_JMP | test, value, body.len() as u8);
        [vec![load(offset), skip], body].concat()
    };
    let tests = selectors.iter().flat_map(|(number, argument)| {
        let mut hold = vec![instruction(BPF_RET, libc::SECCOMP_RET_USER_NOTIF, 0)];
        if let Some((index, bits)) = argument {
            let offset = offset_of!(seccomp_data, args) + index * size_of::<u64>();
            hold = only_if(offset, BPF_JSET, bits.cast_unsigned(), hold);
        }
        only_if(offset_of!(seccomp_data, nr), BPF_JEQ, *number as u32, hold)
    });
    let mut filter = only_if(
        offset_of!(seccomp_data, arch),
        BPF_JEQ,
        architecture,
        tests.collect(),
    );
    filter.push(instruction(BPF_RET, libc::SECCOMP_RET_ALLOW, 0));
    filter
}
