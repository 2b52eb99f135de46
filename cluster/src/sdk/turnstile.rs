//! Gives each `open` of one path a file of its own.
//!
//! Up to 0.7.2, Go's SDK empties its file in every process, and writes without `O_APPEND`. It writes
//! nothing if it cannot truncate, so a pipe will not do. Instead, the init has a lease (fcntl(2)) on an
//! empty file. That holds back any process that opens it for writing, and the init gets SIGIO. It puts a new file
//! at the path, and leaves the old one to the opener.

use std::fs::{self, File, Permissions};
use std::io;
use std::os::fd::AsRawFd;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::thread;
use std::time::{Duration, Instant};

use exact::sdk::{OFFERED, own_file};
use nix::errno::Errno;
use nix::sys::signal::Signal;
use nix::unistd::Pid;
use procfs::process::{Process, Status, Task};

use crate::process::bundled::is_bundled;
use crate::process::scope;

/// The next file, until it has its lease.
pub(super) const NEXT: &str = "local.next";

/// How long a program that handles SIGURG may take to give up its `open`.
const RETRY_LIMIT: Duration = Duration::from_secs(5);
const RETRY_POLL: Duration = Duration::from_millis(1);
/// SIGURG in a mask of signals.
const URGENT: u64 = 1 << (libc::SIGURG - 1);

/// The file that is on offer in a start's folder. SIGIO must be blocked while it exists.
#[derive(Debug)]
pub(crate) struct Turnstile {
    folder: PathBuf,
    leased: File,
    opens: u64,
}

impl Turnstile {
    /// Fails on a file system without leases.
    pub(crate) fn new(folder: &Path) -> io::Result<Self> {
        let leased = lease_next(folder)?;
        fs::rename(folder.join(NEXT), folder.join(OFFERED))?;
        Ok(Turnstile {
            folder: folder.to_owned(),
            leased,
            opens: 0,
        })
    }

    /// Lets a waiting `open` through, if there is one.
    pub(crate) fn turn(&mut self) -> io::Result<()> {
        if lease(&self.leased, libc::F_GETLEASE, 0)? == libc::F_RDLCK {
            return Ok(());
        }
        self.opens += 1;
        let (offered, next) = (self.folder.join(OFFERED), lease_next(&self.folder)?);
        fs::hard_link(&offered, self.folder.join(own_file(self.opens)))?;
        fs::rename(self.folder.join(NEXT), offered)?;
        // Closing it ends its lease.
        send_others_back(&std::mem::replace(&mut self.leased, next))
    }
}

fn lease_next(folder: &Path) -> io::Result<File> {
    let path = folder.join(NEXT);
    // No process may have a file open for writing when it is leased.
    drop(File::create_new(&path)?);
    let file = File::open(&path)?;
    if is_bundled() {
        // The container is private, and its program may run as any user.
        file.set_permissions(Permissions::from_mode(0o666))?;
    }
    lease(&file, libc::F_SETLEASE, libc::F_RDLCK)?;
    Ok(file)
}

fn lease(file: &File, command: i32, kind: i32) -> nix::Result<i32> {
    // SAFETY: the descriptor is open, and the commands of leases take no pointer.
    Errno::result(unsafe { libc::fcntl(file.as_raw_fd(), command, kind) })
}

/// Several processes may have found the file before it was replaced. A signal makes a process start its
/// `open` anew, and Go's runtime expects SIGURG at any time. Programs without a handler share the file.
fn send_others_back(leased: &File) -> io::Result<()> {
    let about = scope::read("self", &format!("fdinfo/{}", leased.as_raw_fd()))?;
    let Some(own) = about.lines().find_map(|line| line.strip_prefix("lock:")) else {
        return Ok(());
    };
    let (deadline, mut sent) = (Instant::now() + RETRY_LIMIT, Vec::<Task>::new());
    while Instant::now() < deadline {
        // A thread that has yet to take its signal may be missing from the list, and still get the file.
        sent.retain(|thread| {
            let is_under_way = |it: Status| {
                it.sigpnd & !it.sigblk & URGENT != 0 && !it.state.starts_with(['T', 't'])
            };
            thread.status().is_ok_and(is_under_way)
        });
        if sent.is_empty()
            && let Some(mut waiting) = waiting_for(own)?
        {
            waiting.sort_by_cached_key(handles_urgent);
            let others = waiting.into_iter().skip(1).filter(handles_urgent);
            sent.extend(others.flat_map(|it| it.tasks()).flatten().flatten());
            if sent.is_empty() {
                break;
            }
            for thread in &sent {
                let [process, thread] = [thread.pid, thread.tid].map(Pid::from_raw);
                scope::send_to_thread(process, thread, Signal::SIGURG);
            }
        }
        thread::sleep(RETRY_POLL);
    }
    Ok(())
}

/// Returns the processes that wait for a lease, given its line of /proc/locks under any number. That
/// file can skip the line while other locks come and go.
fn waiting_for(own: &str) -> io::Result<Option<Vec<Process>>> {
    let locks = fs::read_to_string("/proc/locks")?;
    let is_own = |line: &str| (line.split_whitespace().skip(1)).eq(own.split_whitespace().skip(1));
    let mut lines = locks.lines();
    Ok(lines.any(is_own).then(|| {
        let pids = lines.map_while(|line| line.split_once("->")?.1.split_whitespace().nth(3));
        Vec::from_iter(pids.filter_map(|pid| Process::new(pid.parse().ok()?).ok()))
    }))
}

fn handles_urgent(process: &Process) -> bool {
    process.status().is_ok_and(|it| it.sigcgt & URGENT != 0)
}
