//! Soft limits (prlimit(2)) on the memory and file descriptors of a node's processes.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::io;
use std::thread;
use std::time::{Duration, Instant};

use faults::LimitShown;
use histories::Value;
use nix::errno::Errno;
use nix::sys::resource::Resource;
use nix::unistd::Pid;

use super::{Limited, number};
use crate::process::scope;

/// The limit on rounds. Each round catches processes started during the previous one.
const ROUNDS_MAX: u32 = 10;
/// The longest wait for a new process to be loaded.
const LOADING_MAX: Duration = Duration::from_secs(2);
/// A process that has blocked this often has done more than read its libraries.
const LOADED_AFTER_BLOCKS: u64 = 200;

/// The limited resource.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum SoftLimit {
    /// RLIMIT_DATA: private writable memory (`VmData`), in KiB.
    Data,
    /// RLIMIT_NOFILE: one more than the highest descriptor that can be opened.
    Files,
}

/// A soft limit on each process of a node.
#[derive(Debug)]
pub(super) struct Soft {
    limit: SoftLimit,
    amount: u64,
    /// The limit each process had before.
    before: BTreeMap<Pid, u64>,
    /// The node's count of unexpected exits when the limit was set.
    exit_count: u64,
}

impl Soft {
    /// Limits each process to its current use plus `amount`. The evidence shows its use when the
    /// limit took effect, because a starved process may release resources right away.
    pub(crate) fn impose(
        limit: SoftLimit,
        node: &Limited<'_>,
        amount: u64,
    ) -> io::Result<(Self, LimitShown)> {
        let mut soft = Soft {
            limit,
            amount,
            before: BTreeMap::new(),
            exit_count: node.exit_count,
        };
        let mut readings = Vec::new();
        for _ in 0..ROUNDS_MAX {
            let mut is_new = false;
            for process in node.processes()? {
                if soft.before.contains_key(&process.pid) {
                    continue;
                }
                // An exiting process has no descriptors to list, and needs no limit.
                if let Some((old, reading)) = soft.limit.lower(process.pid, amount)? {
                    is_new = true;
                    soft.before.insert(process.pid, old);
                    readings.push(reading);
                }
            }
            if !is_new {
                break;
            }
        }
        let shown = soft.show(&readings, node);
        Ok((soft, shown))
    }

    pub(crate) fn amount(&self) -> u64 {
        self.amount
    }

    /// Reads the limits back, and reports whether a process is at its limit or the node has exited.
    pub(crate) fn shown(&self, node: &Limited<'_>) -> io::Result<LimitShown> {
        let mut readings = Vec::new();
        for process in node.processes()? {
            let pid = process.pid;
            if !self.before.contains_key(&pid) {
                continue;
            }
            let limit = soft_limit(pid, self.limit)?;
            let usage = self.limit.use_of(pid, self.amount);
            if let (Some(limit), Some(usage)) = (limit, usage) {
                readings.push(Reading { pid, limit, usage });
            }
        }
        Ok(self.show(&readings, node))
    }

    fn show(&self, readings: &[Reading], node: &Limited<'_>) -> LimitShown {
        let [limit_name, use_name] = self.limit.names();
        let process = |reading: &Reading| {
            Value::Map(vec![
                ("pid".into(), i64::from(reading.pid.as_raw()).into()),
                (limit_name.into(), number(self.limit.in_unit(reading.limit))),
                (
                    use_name.into(),
                    number(self.limit.in_unit(reading.usage.used)),
                ),
            ])
        };
        let is_at_limit = readings
            .iter()
            .any(|reading| reading.usage.next > reading.limit);
        let ended = node.exit_count > self.exit_count;
        let evidence = vec![
            ("by".into(), "rlimit".into()),
            (
                "processes".into(),
                Value::List(readings.iter().map(process).collect()),
            ),
            ("ended".into(), ended.into()),
        ];
        LimitShown {
            evidence: Value::Map(evidence),
            was_reached: is_at_limit || ended,
            is_reached: is_at_limit,
        }
    }

    /// Restores each process's old limit. Newer processes, which inherited the lowered limit, get
    /// the old limit of the first process.
    pub(crate) fn lift(self, node: &Limited<'_>) -> io::Result<()> {
        let first = self.before.values().next().copied();
        let mut seen: Vec<Pid> = Vec::new();
        for _ in 0..ROUNDS_MAX {
            let all = node.processes()?;
            let new: Vec<Pid> = all
                .iter()
                .map(|process| process.pid)
                .filter(|pid| !seen.contains(pid))
                .collect();
            if new.is_empty() || self.before.is_empty() {
                break;
            }
            // If no limited process is left, the node has restarted since.
            let is_old_life = all
                .iter()
                .any(|process| self.before.contains_key(&process.pid));
            for pid in new {
                seen.push(pid);
                let old = self.before.get(&pid).copied();
                if let Some(soft) = old.or(first.filter(|_| is_old_life)) {
                    set_soft_limit(pid, self.limit, soft)?;
                }
            }
        }
        Ok(())
    }
}

/// A process's use of a resource.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Usage {
    used: u64,
    /// The lowest limit that allows one more allocation.
    next: u64,
    /// The limit that leaves the requested amount spare.
    wanted: u64,
}

/// A limited process at one moment.
#[derive(Debug, Clone, Copy)]
struct Reading {
    pid: Pid,
    limit: u64,
    usage: Usage,
}

impl SoftLimit {
    /// Callers cast it, because glibc and musl give its number different types.
    fn resource(self) -> Resource {
        match self {
            SoftLimit::Data => Resource::RLIMIT_DATA,
            SoftLimit::Files => Resource::RLIMIT_NOFILE,
        }
    }

    /// Returns the evidence keys for the limit and the use.
    fn names(self) -> [&'static str; 2] {
        match self {
            SoftLimit::Data => ["limit_kib", "data_kib"],
            SoftLimit::Files => ["limit", "open"],
        }
    }

    fn in_unit(self, amount: u64) -> u64 {
        match self {
            SoftLimit::Data => amount / 1024,
            SoftLimit::Files => amount,
        }
    }

    /// Returns a process's use and the limit that allows `spare` more, or `None` if it is exiting.
    fn use_of(self, pid: Pid, spare: u64) -> Option<Usage> {
        match self {
            SoftLimit::Data => {
                let status = scope::read(pid, "status").ok()?;
                let used = data_bytes(&status)?;
                // At least a page.
                Some(Usage {
                    used,
                    next: used + 4096,
                    wanted: used.saturating_add(spare.saturating_mul(1024)),
                })
            }
            SoftLimit::Files => {
                let open = descriptors(pid)?;
                Some(Usage {
                    used: open.len() as u64,
                    next: nth_free(&open, 0) + 1,
                    // poll(2) fails with EINVAL on more descriptors than the limit. No real shortage
                    // does that, so gaps below this count stay usable.
                    wanted: nth_free(&open, spare).max(open.len() as u64),
                })
            }
        }
    }

    /// Lowers a process's limit to allow only `spare` more. Returns the old limit and a reading
    /// taken under the new one.
    fn lower(self, pid: Pid, spare: u64) -> io::Result<Option<(u64, Reading)>> {
        let Some(old) = soft_limit(pid, self)? else {
            return Ok(None);
        };
        if self == SoftLimit::Data {
            await_loading(pid);
        }
        let mut limit = old;
        for _ in 0..ROUNDS_MAX {
            let Some(usage) = self.use_of(pid, spare) else {
                return Ok(None);
            };
            // If the process released resources meanwhile, lower the limit again.
            if usage.wanted >= limit {
                return Ok(Some((old, Reading { pid, limit, usage })));
            }
            limit = usage.wanted;
            if !set_soft_limit(pid, self, limit)? {
                return Ok(None);
            }
        }
        let usage = self.use_of(pid, spare);
        Ok(usage.map(|usage| (old, Reading { pid, limit, usage })))
    }
}

/// Waits until a process runs its own code. The dynamic loader crashes without memory, and the
/// system would be blamed for that. The loader has one thread, and never sleeps interruptibly.
fn await_loading(pid: Pid) {
    let may_be_loading = |status: String| {
        let field = |name| Some(status.lines().find_map(|it| it.strip_prefix(name))?.trim());
        let blocks = field("voluntary_ctxt_switches:").and_then(|it| it.parse::<u64>().ok());
        field("Threads:") == Some("1")
            && field("State:").is_some_and(|it| !it.starts_with(['S', 'Z']))
            && blocks.is_some_and(|it| it < LOADED_AFTER_BLOCKS)
    };
    let began = Instant::now();
    while scope::read(pid, "status").is_ok_and(may_be_loading) && began.elapsed() < LOADING_MAX {
        thread::sleep(Duration::from_millis(1));
    }
}

/// Returns the lowest free descriptor after `spare` more have been opened.
fn nth_free(open: &BTreeSet<u64>, spare: u64) -> u64 {
    let mut free = (0..).filter(|descriptor| !open.contains(descriptor));
    let spare = usize::try_from(spare).unwrap_or(usize::MAX);
    free.nth(spare).unwrap_or(u64::MAX)
}

/// Returns the open descriptors of a process, or `None` if it is exiting.
fn descriptors(pid: Pid) -> Option<BTreeSet<u64>> {
    let listed = fs::read_dir(format!("/proc/{pid}/fd")).ok()?;
    let numbers = listed.filter_map(|entry| entry.ok()?.file_name().to_str()?.parse().ok());
    let open: BTreeSet<u64> = numbers.collect();
    (!open.is_empty()).then_some(open)
}

/// Parses `VmData`, which RLIMIT_DATA limits, from /proc/PID/status (proc_pid_status(5)) as bytes.
fn data_bytes(status: &str) -> Option<u64> {
    let line = status
        .lines()
        .find_map(|line| line.strip_prefix("VmData:"))?;
    let kib: u64 = line.trim().strip_suffix("kB")?.trim().parse().ok()?;
    kib.checked_mul(1024)
}

/// The soft limit of a process; `None` when it is gone.
fn soft_limit(pid: Pid, limit: SoftLimit) -> io::Result<Option<u64>> {
    Ok(prlimit(pid, limit, None)?.map(|found| found.rlim_cur))
}

/// Sets the soft limit of a process; false when it is gone.
fn set_soft_limit(pid: Pid, limit: SoftLimit, soft: u64) -> io::Result<bool> {
    let Some(now) = prlimit(pid, limit, None)? else {
        return Ok(false);
    };
    let new = libc::rlimit {
        rlim_cur: soft.min(now.rlim_max),
        ..now
    };
    Ok(prlimit(pid, limit, Some(new))?.is_some())
}

/// Calls prlimit(2). Returns the previous limit, or `None` if the process is gone.
fn prlimit(
    pid: Pid,
    limit: SoftLimit,
    new: Option<libc::rlimit>,
) -> io::Result<Option<libc::rlimit>> {
    let mut old = libc::rlimit {
        rlim_cur: 0,
        rlim_max: 0,
    };
    let new = new.as_ref().map_or(std::ptr::null(), std::ptr::from_ref);
    // SAFETY: `new` is null or points to a limit that outlives the call. `old` is a writable local.
    let done = unsafe { libc::prlimit(pid.as_raw(), limit.resource() as _, new, &raw mut old) };
    match Errno::result(done) {
        Ok(_) => Ok(Some(old)),
        Err(Errno::ESRCH) => Ok(None),
        Err(error) => Err(error.into()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_limit_on_memory_spares_the_dynamic_loader() {
        for _ in 0..20 {
            let mut command = std::process::Command::new("sleep");
            let mut child = command.arg("60").spawn().unwrap();
            let pid = Pid::from_raw(child.id().try_into().unwrap());
            let limited = SoftLimit::Data.lower(pid, 0).unwrap();
            let maps = scope::read(pid, "maps").unwrap_or_default();
            let heap = maps.contains("[heap]");
            child.kill().unwrap();
            child.wait().unwrap();
            // Only the program itself has a heap, and not its loader.
            assert!(limited.is_some() && heap, "{maps}");
        }
    }

    #[test]
    fn free_descriptors_are_counted_from_the_lowest() {
        for (open, spare, expected) in [
            (&[][..], 0, 0),
            (&[0, 1, 2], 0, 3),
            (&[0, 1, 2], 2, 5),
            (&[2, 0, 9], 0, 1),
            (&[2, 0, 9], 1, 3),
            (&[2, 0, 4], 2, 5),
        ] {
            let open = open.iter().copied().collect();
            assert_eq!(
                nth_free(&open, spare),
                expected,
                "{open:?} and {spare} more"
            );
        }
    }

    #[test]
    fn data_is_found_in_a_status() {
        let status = "Name:\tx\nVmData:\t     320 kB\nVmStk:\t 132 kB\n";
        assert_eq!(data_bytes(status), Some(320 * 1024));
        assert_eq!(data_bytes("Name:\tVmData\n"), None);
    }
}
