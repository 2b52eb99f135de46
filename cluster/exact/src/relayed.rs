//! How a FUSE disk learns of the calls that the kernel does not pass on to it.
//!
//! The interceptor of such a call removes an extended attribute with a reserved name from any file of
//! the disk. That is a single system call, needs no permission, and is harmless on other file
//! systems. The supervisor does it in a deterministic run, and otherwise the node's init.

use std::ffi::CStr;

/// sync(2) or syncfs(2).
pub const SYNC: &CStr = c"system.whitewater.sync";
/// open(2) with `O_TMPFILE`.
pub const TMPFILE: &CStr = c"system.whitewater.tmpfile";
