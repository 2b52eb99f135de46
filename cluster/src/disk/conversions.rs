//! Conversions between FUSE types and ours.

use std::os::unix::fs::MetadataExt;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use fuser::{FileAttr, FileType, Generation, INodeNo, Mode, ReplyEmpty, ReplyEntry, TimeOrNow};
use nix::errno::Errno;

use super::files::{Attributes, Owner};
use super::tree::FileKind;
use super::unsynced::Route;

/// How long the kernel may cache replies. It can be long because only the node changes the files.
pub(super) const TTL: Duration = Duration::from_secs(3600);

/// Inode numbers are never reused, so the generation is constant.
pub(super) const GENERATION: Generation = Generation(0);

pub(super) fn owner(creator: fuser::Owner, mode: Mode, umask: Mode) -> Owner {
    Owner {
        uid: creator.uid,
        gid: creator.gid,
        mode: mode.difference(umask).bits().into(),
    }
}

pub(super) fn reply_empty(done: Result<(), Errno>, reply: ReplyEmpty) {
    match done {
        Ok(()) => reply.ok(),
        Err(error) => reply.error(fuse_errno(error)),
    }
}

pub(super) fn reply_entry(reply: ReplyEntry, found: Result<Attributes, Errno>) {
    match found {
        Ok(found) => reply.entry(&TTL, &attributes(found), GENERATION),
        Err(error) => reply.error(fuse_errno(error)),
    }
}

pub(super) fn fuse_errno(error: Errno) -> fuser::Errno {
    fuser::Errno::from_i32(error as i32)
}

pub(super) fn system_time(time: TimeOrNow) -> SystemTime {
    match time {
        TimeOrNow::SpecificTime(time) => time,
        TimeOrNow::Now => SystemTime::now(),
    }
}

pub(super) fn attributes(found: Attributes) -> FileAttr {
    let metadata = found.metadata;
    let time = |seconds: i64, nanos: i64| {
        let nanos = Duration::from_nanos(nanos.unsigned_abs());
        match seconds {
            0.. => UNIX_EPOCH + Duration::from_secs(seconds.unsigned_abs()) + nanos,
            _ => UNIX_EPOCH - Duration::from_secs(seconds.unsigned_abs()) + nanos,
        }
    };
    FileAttr {
        ino: INodeNo(found.ino),
        size: metadata.size(),
        blocks: metadata.blocks(),
        atime: time(metadata.atime(), metadata.atime_nsec()),
        mtime: time(metadata.mtime(), metadata.mtime_nsec()),
        ctime: time(metadata.ctime(), metadata.ctime_nsec()),
        crtime: UNIX_EPOCH,
        kind: file_type(FileKind::of(metadata.file_type())),
        perm: (metadata.mode() & 0o7777) as u16,
        nlink: found.links,
        uid: metadata.uid(),
        gid: metadata.gid(),
        rdev: 0,
        blksize: metadata.blksize().try_into().unwrap_or(4096),
        flags: 0,
    }
}

pub(super) fn file_type(kind: FileKind) -> FileType {
    match kind {
        FileKind::Regular => FileType::RegularFile,
        FileKind::Directory => FileType::Directory,
        FileKind::Symlink => FileType::Symlink,
        FileKind::Pipe => FileType::NamedPipe,
        FileKind::Socket => FileType::Socket,
        FileKind::Device => FileType::CharDevice,
    }
}

pub(super) fn route_of(opened: fuser::OpenFlags) -> Route {
    match opened.0 & libc::O_DIRECT {
        0 => Route::Cached,
        _ => Route::Direct,
    }
}
