//! [Relays](exact::relayed) to a node's disk the calls that do not arrive there through FUSE.
//!
//! This runs in the node's init, whose working folder is the disk. The process that serves the disk
//! must not send requests to it.

mod listener;

use std::collections::BTreeSet;
use std::ffi::{CStr, OsStr};
use std::fs::{self, File};
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::{FileExt, MetadataExt};
use std::path::{Path, PathBuf};
use std::{env, io, thread};

use exact::relayed::{SYNC, TMPFILE};
use faults::evidence::DiskGap;
use libc::{c_long, seccomp_notif};
use nix::errno::Errno;
use nix::sys::signal::{SigSet, SigmaskHow};
use nix::unistd::getpid;
use procfs::process::{MMPermissions, MMapPath, Process};

use crate::process::scope::Scope;
use crate::trace::OrWarn;
use listener::{Listener, Selector};

const FALLOCATE_MODE: &CStr = c"system.whitewater.fallocate-mode";
const NO_RELAY: &CStr = c"system.whitewater.no-relay";

const TMPFILE_BIT: i32 = libc::O_TMPFILE & !libc::O_DIRECTORY;
const SHIFTING_MODES: i32 = libc::FALLOC_FL_COLLAPSE_RANGE | libc::FALLOC_FL_INSERT_RANGE;
const CALLS: &[Selector] = &[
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

/// Relays the calls of the programs that this thread starts from now on.
pub(crate) fn start() -> io::Result<()> {
    if exact::is_inside() {
        return Ok(());
    }
    let listener = match Listener::install(CALLS) {
        Ok(listener) => listener,
        // A process has one listener at most, and some container managers have taken it.
        Err(error) => {
            tracing::debug!(%error, "no calls are relayed to the disk");
            return Ok(tell(NO_RELAY)?);
        }
    };
    // The init waits for its signals, so the new thread must never take one.
    let mask = SigSet::all().thread_swap_mask(SigmaskHow::SIG_BLOCK)?;
    thread::Builder::new()
        .name("relay".into())
        .spawn(move || serve(&listener))?;
    Ok(mask.thread_set_mask()?)
}

fn serve(listener: &Listener) {
    thread::scope(|scope| {
        loop {
            let call = match listener.receive() {
                Ok(call) => call,
                // Its caller was killed or interrupted.
                Err(Errno::ENOENT | Errno::EINTR) => continue,
                Err(error) => return tracing::warn!(%error, "cannot relay calls to the disk"),
            };
            // A slow sync must not hold up the calls of other threads.
            let answer = move || answer(listener, &call);
            if thread::Builder::new().spawn_scoped(scope, answer).is_err() {
                answer();
            }
        }
    });
}

fn answer(listener: &Listener, call: &seccomp_notif) {
    let (caller, [first, second, ..]) = (Caller(call.pid), call.data.args);
    let refuse = |path: Option<PathBuf>, name| {
        path.filter(|path| is_on_disk(path))
            .map(|_| tell(name).and(Err(Errno::EOPNOTSUPP)))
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
        libc::SYS_fallocate => refuse(Some(caller.descriptor(first)), FALLOCATE_MODE),
        libc::SYS_openat => refuse(caller.path(first, second), TMPFILE),
        _ => refuse(caller.path(libc::AT_FDCWD as u64, first), TMPFILE),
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

    /// Returns our way to the path at `address`, which may be relative to the descriptor `folder`.
    fn path(&self, folder: u64, address: u64) -> Option<PathBuf> {
        let (own, mut bytes) = (
            PathBuf::from(format!("/proc/{}", self.0)),
            [0; libc::PATH_MAX as usize],
        );
        File::open(own.join("mem"))
            .ok()?
            .read_at(&mut bytes, address)
            .ok()?;
        let path = Path::new(OsStr::from_bytes(
            CStr::from_bytes_until_nul(&bytes).ok()?.to_bytes(),
        ));
        Some(match path.strip_prefix("/") {
            Ok(below) => own.join("root").join(below),
            Err(_) if folder as i32 == libc::AT_FDCWD => own.join("cwd").join(path),
            Err(_) => self.descriptor(folder).join(path),
        })
    }
}
