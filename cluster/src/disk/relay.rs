//! [Relays](exact::relayed) to a node's disk the calls that do not arrive there through FUSE.
//!
//! This runs in the node's init, whose working folder is the disk. The process that serves the disk
//! must not send requests to it.

use std::collections::BTreeSet;
use std::ffi::{CStr, OsStr};
use std::fs::{self, File};
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::{FileExt, MetadataExt};
use std::path::{Path, PathBuf};
use std::{env, io};

use exact::relayed::{SYNC, TMPFILE};
use faults::evidence::DiskGap;
use libc::{c_long, seccomp_notif};
use nix::errno::Errno;
use nix::unistd::getpid;
use procfs::process::{MMPermissions, MMapPath, Process};

use crate::process::listener::{Listener, Selector};
use crate::process::scope::Scope;
use crate::trace::OrWarn;

const FALLOCATE_MODE: &CStr = c"system.whitewater.fallocate-mode";
const NO_RELAY: &CStr = c"system.whitewater.no-relay";

const TMPFILE_BIT: i32 = libc::O_TMPFILE & !libc::O_DIRECTORY;
const SHIFTING_MODES: i32 = libc::FALLOC_FL_COLLAPSE_RANGE | libc::FALLOC_FL_INSERT_RANGE;
/// The calls that are relayed.
pub(crate) const CALLS: &[Selector] = &[
    (libc::SYS_sync, None),
    (libc::SYS_syncfs, None),
    (libc::SYS_fallocate, Some((1, SHIFTING_MODES))),
    (libc::SYS_openat, Some((2, TMPFILE_BIT))),
    #[cfg(target_arch = "x86_64")]
    (libc::SYS_open, Some((1, TMPFILE_BIT))),
];

/// Returns the gap that the removal of this attribute stands for.
pub(super) fn gap_of(attribute: &OsStr) -> Option<DiskGap> {
    let gaps = [
        (TMPFILE, DiskGap::Tmpfile),
        (FALLOCATE_MODE, DiskGap::FallocateMode),
        (NO_RELAY, DiskGap::NoRelay),
    ];
    (gaps.into_iter())
        .find_map(|(name, gap)| (name.to_bytes() == attribute.as_bytes()).then_some(gap))
}

/// Tells the disk that no calls will be relayed.
pub(crate) fn give_up() -> io::Result<()> {
    Ok(tell(NO_RELAY)?)
}

/// Relays one of [`CALLS`], and ends it.
pub(crate) fn answer(listener: &Listener, call: &seccomp_notif) {
    let (caller, [first, second, ..]) = (Caller(call.pid), call.data.args);
    // Only an older kernel refuses the call, and it does not tell the disk.
    let open_tmpfile = |folder: Option<PathBuf>| {
        folder.filter(|folder| is_on_disk(folder))?;
        tell(TMPFILE).err().map(Err)
    };
    // The machine never loses power, so its own file systems are not synced.
    let result = match c_long::from(call.data.nr) {
        // It cannot report an error.
        libc::SYS_sync => Some(sync().or(Ok(()))),
        libc::SYS_syncfs => Some(match caller.descriptor(first) {
            file if !file.is_symlink() => Err(Errno::EBADF),
            file if is_on_disk(&file) => sync(),
            _ => Ok(()),
        }),
        libc::SYS_fallocate => is_on_disk(&caller.descriptor(first))
            .then(|| tell(FALLOCATE_MODE).and(Err(Errno::EOPNOTSUPP))),
        libc::SYS_openat => open_tmpfile(caller.path(first, second)),
        _ => open_tmpfile(caller.path(libc::AT_FDCWD as u64, first)),
    };
    // Linux 5.4 cannot let the call go on. Any other error means that the caller is gone.
    if listener.answer(call.id, result) == Err(Errno::EINVAL) {
        let _ = listener.answer(call.id, Some(Err(Errno::EOPNOTSUPP)));
    }
}

fn sync() -> nix::Result<()> {
    write_mapped_pages().or_warn("write mapped pages back");
    tell(SYNC)
}

/// Sends to the disk what the node has written through mappings. On FUSE, syncfs(2) need not wait
/// for that, but close(2) does.
fn write_mapped_pages() -> io::Result<()> {
    let (folder, processes) = (
        env::current_dir()?,
        Scope::Descendants { init: getpid() }.processes()?,
    );
    let maps = (processes.iter())
        .filter_map(|process| Process::new(process.pid.as_raw()).ok()?.maps().ok());
    let shared = maps
        .flatten()
        .filter(|map| map.perms.contains(MMPermissions::SHARED));
    let files = shared.filter_map(|map| match map.pathname {
        MMapPath::Path(file) if file.starts_with(&folder) => Some(file),
        _ => None,
    });
    for file in BTreeSet::from_iter(files) {
        // A file that has lost its name does not survive anyway.
        drop(File::open(file));
    }
    Ok(())
}

fn is_on_disk(path: &Path) -> bool {
    let device = |path: &Path| fs::metadata(path).ok().map(|file| file.dev());
    device(path) == device(Path::new("."))
}

fn tell(name: &CStr) -> nix::Result<()> {
    // SAFETY: both strings are NUL-terminated and outlive the call, which does not retain them.
    Errno::result(unsafe { libc::removexattr(c".".as_ptr(), name.as_ptr()) }).map(drop)
}

/// The thread that has made a call.
struct Caller(u32);

impl Caller {
    fn descriptor(&self, number: u64) -> PathBuf {
        format!("/proc/{}/fd/{}", self.0, number as i32).into()
    }

    /// Returns the folder that a relative path begins in, which is a descriptor or `AT_FDCWD`.
    fn base(&self, folder: u64) -> PathBuf {
        match folder as i32 {
            libc::AT_FDCWD => format!("/proc/{}/cwd", self.0).into(),
            _ => self.descriptor(folder),
        }
    }

    fn read_path(&self, address: u64) -> Option<PathBuf> {
        let mut bytes = [0; libc::PATH_MAX as usize];
        let memory = File::open(format!("/proc/{}/mem", self.0)).ok()?;
        memory.read_at(&mut bytes, address).ok()?;
        Some(OsStr::from_bytes(CStr::from_bytes_until_nul(&bytes).ok()?.to_bytes()).into())
    }

    /// Returns our way to the path at `address`, which may be relative to the descriptor `folder`.
    fn path(&self, folder: u64, address: u64) -> Option<PathBuf> {
        let path = self.read_path(address)?;
        Some(match path.strip_prefix("/") {
            Ok(below) => Path::new(&format!("/proc/{}/root", self.0)).join(below),
            Err(_) => self.base(folder).join(path),
        })
    }
}
