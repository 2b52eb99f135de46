//! Syncs, and the other calls that must be [relayed](crate::relayed) to a FUSE disk.

use std::ffi::CStr;

use nix::errno::Errno;
use syscalls::Sysno;

use super::descriptors::Kind;
use super::{Call, DONE, Handled, Outcome, Then};
use crate::engine::World;
use crate::engine::kernel::page::SCRATCH;
use crate::relayed;

impl World {
    /// Only a FUSE disk can lose what was not synced. Without one, the real sync is left out.
    pub(super) fn sync(&mut self, call: &Call) -> Handled {
        if !call.is(Sysno::sync) {
            let is_file = self.descriptor(call, 0)? == Kind::File;
            (is_file || call.is(Sysno::syncfs))
                .then_some(())
                .ok_or(Errno::EINVAL)?;
        }
        let end = if !self.has_disks || call.process == self.first {
            DONE
        } else if call.is(Sysno::sync) || call.is(Sysno::syncfs) {
            self.sync_disk(call)
        } else {
            Ok(Outcome::Run)
        };
        self.take_disk_time(call, end)
    }

    fn sync_disk(&mut self, call: &Call) -> Handled {
        // A node's init stays in the data folder.
        let Some(folder) = self.find(call.thread, 1).map(|init| init.id.link("cwd")) else {
            return DONE;
        };
        let mut neighbours = (self.threads.values())
            .filter(|thread| thread.host == call.host && thread.id == thread.process);
        if neighbours.any(|thread| thread.id.writes_by_mapping(&folder)) {
            self.note_gap(call, format!("{} of a shared mapping", call.name()));
        }
        if call.is(Sysno::sync) {
            return relay(call, &folder, relayed::SYNC, |_, _, _| DONE);
        }
        let file = format!("/proc/self/fd/{}", call.int(0));
        relay(call, &file, relayed::SYNC, |_, _, result| {
            // Any other error is that of another file system, which does not know the attribute.
            if result == -i64::from(libc::EIO) {
                Err(Errno::EIO)
            } else {
                DONE
            }
        })
    }

    /// Tells the folder's disk before the kernel makes the call.
    pub(super) fn open_tmpfile(&mut self, call: &Call, folder: &str) -> Handled {
        if !self.has_disks || self.thread(call.thread).progress.has_tried {
            return Ok(Outcome::Run);
        }
        let is_by_descriptor =
            call.is(Sysno::openat) && call.int(0) != libc::AT_FDCWD && !folder.starts_with('/');
        let folder = match is_by_descriptor {
            true => &format!("/proc/self/fd/{}/{folder}", call.int(0)),
            false => folder,
        };
        relay(call, folder, relayed::TMPFILE, |_, _, _| Ok(Outcome::Again))
    }
}

fn relay(call: &Call, path: &str, name: &CStr, then: Then) -> Handled {
    let name = name.to_bytes_with_nul();
    call.thread
        .write(SCRATCH, &[name, path.as_bytes(), b"\0"].concat())?;
    let args = [SCRATCH + name.len() as u64, SCRATCH, 0, 0, 0, 0];
    Ok(Outcome::Instead(Sysno::removexattr as u64, args, then))
}
