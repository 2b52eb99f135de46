//! Changes the modes, owners and times of files.

use std::fs::{self, Permissions};
use std::os::unix::fs::{PermissionsExt, lchown};
use std::time::{SystemTime, UNIX_EPOCH};

use nix::errno::Errno;
use nix::fcntl::AT_FDCWD;
use nix::sys::stat::{UtimensatFlags, utimensat};
use nix::sys::time::{TimeSpec, TimeValLike};

use super::files::{Files, errno};
use super::journal::Ino;
use super::recording::{Edit, foreign};

impl Files {
    pub(crate) fn set_mode(&mut self, ino: Ino, mode: u32) -> Result<(), Errno> {
        let path = self.real_path(ino)?;
        fs::set_permissions(path, Permissions::from_mode(mode & 0o7777)).map_err(errno)?;
        self.record(&Edit::SetMode(ino, mode), &[]);
        self.note_inode_change(ino);
        Ok(())
    }

    pub(crate) fn set_owner(
        &mut self,
        ino: Ino,
        uid: Option<u32>,
        gid: Option<u32>,
    ) -> Result<(), Errno> {
        lchown(self.real_path(ino)?, uid, gid).map_err(errno)?;
        self.record(&Edit::SetOwner(ino, foreign(uid, gid)), &[]);
        self.note_inode_change(ino);
        Ok(())
    }

    /// Sets the access and modification times.
    pub(crate) fn set_times(
        &mut self,
        ino: Ino,
        times: [Option<SystemTime>; 2],
    ) -> Result<(), Errno> {
        let [read, written] = times.map(|time| match time {
            None => TimeSpec::UTIME_OMIT,
            Some(time) => match time.duration_since(UNIX_EPOCH) {
                Ok(since) => TimeSpec::from_duration(since),
                Err(before) => {
                    TimeSpec::nanoseconds(-i64::try_from(before.duration().as_nanos()).unwrap_or(0))
                }
            },
        });
        let (path, link) = (self.real_path(ino)?, UtimensatFlags::NoFollowSymlink);
        utimensat(AT_FDCWD, &path, &read, &written, link)?;
        self.touch(ino);
        Ok(())
    }
}
