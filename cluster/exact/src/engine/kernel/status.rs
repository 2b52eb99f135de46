//! What `/proc` says of a traced thread.

use std::fs;
use std::io;
use std::ops::Range;
use std::time::Duration;

use nix::time::clock_getcpuclockid;
use nix::unistd::Pid;
use syscalls::Sysno;

use super::Tracee;

/// From `/proc/ID/status`. Signal n is bit n - 1.
#[derive(Debug)]
pub(crate) struct Status {
    pub process: Tracee,
    /// Its IDs, from the supervisor's PID namespace to its own.
    pub ids: Vec<i32>,
    /// The signals that wait for it or for its process.
    pub pending: u64,
    pub blocked: u64,
    pub ignored: u64,
    pub caught: u64,
}

/// What a thread does that is not stopped.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Activity {
    /// It runs, or wants to.
    Busy,
    /// It waits for the answer of a FUSE disk.
    Requesting,
    /// It waits for a file or a page that such a request may have locked.
    Queued,
    /// It waits for the machine.
    Io,
    /// It waits for anything else.
    Asleep,
    /// It has exited, but cannot be reaped yet.
    Exited,
}

impl Tracee {
    fn proc_text(self, file: &str) -> io::Result<String> {
        let bytes = fs::read(format!("/proc/{}/{file}", self.0))?;
        Ok(String::from_utf8_lossy(&bytes).into_owned())
    }

    /// Reads a link in its folder. Returns nothing if there is none.
    pub(crate) fn link(self, file: &str) -> String {
        let target = fs::read_link(format!("/proc/{}/{file}", self.0)).unwrap_or_default();
        target.to_string_lossy().into_owned()
    }

    pub(crate) fn name(self) -> String {
        self.proc_text("comm").unwrap_or_default().trim().to_owned()
    }

    /// Returns the name of its namespace of this kind.
    pub(crate) fn namespace(self, kind: &str) -> String {
        self.link(&format!("ns/{kind}"))
    }

    pub(crate) fn status(self) -> io::Result<Status> {
        let text = self.proc_text("status")?;
        let mask = |name| u64::from_str_radix(field(&text, name), 16).unwrap_or_default();
        let ids = field(&text, "NSpid:").split_whitespace();
        Ok(Status {
            process: Tracee(field(&text, "Tgid:").parse().map_err(io::Error::other)?),
            ids: ids.filter_map(|it| it.parse().ok()).collect(),
            pending: mask("SigPnd:") | mask("ShdPnd:"),
            blocked: mask("SigBlk:"),
            ignored: mask("SigIgn:"),
            caught: mask("SigCgt:"),
        })
    }

    /// Returns a number that the kernel tells about one of its descriptors.
    pub(crate) fn descriptor_fact(self, fd: i32, name: &str) -> Option<i32> {
        let text = self.proc_text(&format!("fdinfo/{fd}")).ok()?;
        field(&text, name).parse().ok()
    }

    /// Returns whether it has a shared, writable mapping of a file below this folder.
    pub(crate) fn writes_by_mapping(self, folder: &str) -> bool {
        let (maps, below) = (
            self.proc_text("maps").unwrap_or_default(),
            format!(" {folder}/"),
        );
        maps.lines()
            .any(|line| line.contains("w-s ") && line.contains(&below))
    }

    /// Returns whether a file below this folder is mapped at one of these addresses.
    pub(crate) fn maps_file_below(self, folder: &str, addresses: Range<u64>) -> bool {
        let (maps, below) = (
            self.proc_text("maps").unwrap_or_default(),
            format!(" {folder}/"),
        );
        maps.lines()
            .filter(|line| line.contains(&below))
            .any(|line| {
                let mut bounds = line
                    .split(['-', ' '])
                    .map_while(|bound| u64::from_str_radix(bound, 16).ok());
                bounds.next() < Some(addresses.end) && bounds.next() > Some(addresses.start)
            })
    }

    /// Opens its memory. Writes to that reach its code too, even if it is not stopped.
    pub(crate) fn memory(self) -> io::Result<fs::File> {
        fs::File::options()
            .read(true)
            .write(true)
            .open(format!("/proc/{}/mem", self.0))
    }

    pub(crate) fn activity(self) -> Activity {
        let state = || {
            let stat = self.proc_text(&format!("task/{}/stat", self.0)).ok()?;
            stat.rsplit_once(") ")?.1.chars().next()
        };
        let Some(asleep @ ('S' | 'D')) = state() else {
            return match state() {
                Some('Z') => Activity::Exited,
                Some('R' | 'S' | 'D') => Activity::Busy,
                _ => Activity::Io,
            };
        };
        let function = self.proc_text("wchan").unwrap_or_default();
        let is_in = |names: &[&str]| names.iter().any(|it| function.contains(it));
        if is_in(&["fuse", "request_wait_answer"]) {
            Activity::Requesting
        } else if is_in(&["rwsem", "folio", "_page"]) {
            Activity::Queued
        } else if asleep == 'S' && state() == Some('S') {
            Activity::Asleep
        } else {
            Activity::Io
        }
    }

    /// Returns the name of the call in which it sleeps.
    pub(crate) fn blocking_call(self) -> &'static str {
        let text = self.proc_text("syscall").unwrap_or_default();
        let number = text.split(' ').next().and_then(|it| it.parse().ok());
        number.and_then(Sysno::new).map_or("a call", |it| it.name())
    }

    /// Returns the processor time of this process.
    pub(crate) fn processor_time(self) -> Duration {
        let time = clock_getcpuclockid(Pid::from_raw(self.0)).and_then(|it| it.now());
        time.map(Duration::from).unwrap_or_default()
    }
}

fn field<'a>(text: &'a str, name: &str) -> &'a str {
    let mut values = text.lines().filter_map(|line| line.strip_prefix(name));
    values.next().unwrap_or_default().trim()
}
