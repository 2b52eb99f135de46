//! Processes as the kernel sees them. Nothing here knows of nodes or clusters.
//!
//! * [`stage`] starts this program again, and [`lifeline`] ties the child to its parent.
//! * [`watched`] waits for a child, and [`init`] for a whole tree.
//! * [`scope`] finds and signals the processes of a tree.
//! * [`namespaces`], [`uptime`] and [`hold`] prepare the start of a program.
//! * [`listener`] holds some of its system calls.
//! * [`bundled`] finds the programs that came with this one into a container.

pub(crate) mod bundled;
pub(crate) mod hold;
pub(crate) mod init;
pub(crate) mod lifeline;
pub(crate) mod listener;
pub(crate) mod namespaces;
pub(crate) mod orders;
pub(crate) mod scope;
pub(crate) mod stage;
pub(crate) mod uptime;
pub(crate) mod watched;

use std::os::fd::{FromRawFd, OwnedFd, RawFd};

use nix::errno::Errno;

/// Takes the result of a system call that creates a descriptor.
pub(crate) fn owned(result: libc::c_long) -> nix::Result<OwnedFd> {
    let fd = Errno::result(result)?;
    let fd = RawFd::try_from(fd).map_err(|_| Errno::EBADF)?;
    // SAFETY: the kernel has just created this descriptor, so it has no other owner.
    Ok(unsafe { OwnedFd::from_raw_fd(fd) })
}
