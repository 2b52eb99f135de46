//! Measures the machine, and what the sandbox of each run takes of it.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::sync::mpsc::{self, Receiver};
use std::thread;
use std::time::{Duration, Instant};

use cluster::Mode;
use nix::sched::sched_getaffinity;
use nix::sys::statvfs::statvfs;
use nix::unistd::Pid;
use procfs::process::{Process, Stat};
use procfs::{Current, CurrentSI, KernelStats, Meminfo};

use super::Measured;
use super::admission::{Reading, Usage};
use crate::notes::stall::{self, Stall};
use crate::units::ms;

/// A reading takes both of these. Stalls are probed only in the first, since the probe is work too.
const PROBING: Duration = Duration::from_millis(95);
const RESTING: Duration = Duration::from_millis(405);

/// Returns whether runs get a sandbox here, by which their processes are told apart.
pub(super) fn is_possible() -> bool {
    Mode::detect().0 == Mode::Sandbox
}

/// Takes readings on a thread of their own, until the receiver is dropped. None comes while the
/// machine or the store's disk hangs.
pub(super) fn start(store: &Path) -> Receiver<Measured> {
    let (sender, readings) = mpsc::sync_channel(1);
    let store = store.to_owned();
    thread::spawn(move || -> Option<()> {
        let (mut probe, mut before) = (None, Totals::now()?);
        loop {
            let ((), stall) = Stall::during(|| thread::sleep(PROBING));
            thread::sleep(RESTING);
            let begun = Instant::now();
            // A sync that fails counts as one that never ends.
            let sync_ms =
                stall::sync(&mut probe, &store).map_or(u64::MAX, |()| ms(begun.elapsed()));
            let now = Totals::now()?;
            let period_ms = ms(now.at - before.at);
            let disk = statvfs(&store).ok()?;
            let reading = Reading {
                period_ms,
                idle: 1_000 * now.idle_ms.saturating_sub(before.idle_ms) / period_ms,
                stalled_percent: 100 * stall.stalled_ms / stall.waited_ms,
                sync_ms,
                free_memory_bytes: free_memory_bytes()?,
                free_disk_bytes: disk.blocks_available() * disk.fragment_size(),
            };
            let mut runs = now.runs.clone();
            for (folder, usage) in &mut runs {
                // The total falls if a process is killed together with its parent.
                let earlier_ms = before.runs.get(folder).map_or(0, |it| it.processor_ms);
                usage.processor_ms = usage.processor_ms.saturating_sub(earlier_ms);
            }
            sender.send((reading, runs)).ok()?;
            before = now;
        }
    });
    readings
}

/// The kernel's counters at one moment.
struct Totals {
    at: Instant,
    idle_ms: u64,
    runs: BTreeMap<PathBuf, Usage>,
}

impl Totals {
    fn now() -> Option<Self> {
        let own = Process::myself().and_then(|it| it.stat()).ok()?;
        let allowed = sched_getaffinity(Pid::this()).ok()?;
        let times = KernelStats::current()
            .ok()?
            .cpu_time
            .into_iter()
            .enumerate();
        let idle = times
            .filter(|(at, _)| allowed.is_set(*at) == Ok(true))
            .map(|(_, it)| {
                // Niced work gives way, unless ours is niced too.
                let yielding = if own.nice > 0 { 0 } else { it.nice };
                it.idle + it.iowait.unwrap_or(0) + yielding
            });
        Some(Totals {
            at: Instant::now(),
            idle_ms: ticks_ms(idle.sum()),
            runs: sandboxes(own.pid)?,
        })
    }
}

fn ticks_ms(ticks: u64) -> u64 {
    1_000 * ticks / procfs::ticks_per_second()
}

/// Sums up the processes below each child of `parent`, by the child's last argument. That of a
/// sandbox is its run's folder.
fn sandboxes(parent: i32) -> Option<BTreeMap<PathBuf, Usage>> {
    let mut children: BTreeMap<i32, Vec<Stat>> = BTreeMap::new();
    let all = procfs::process::all_processes().ok()?;
    for stat in all.filter_map(|it| it.ok()?.stat().ok()) {
        children.entry(stat.ppid).or_default().push(stat);
    }
    let firsts = children.remove(&parent).unwrap_or_default();
    let sum = |first: Stat| {
        let folder = Process::new(first.pid).ok()?.cmdline().ok()?.pop()?;
        let (mut usage, mut open) = (Usage::default(), vec![first]);
        while let Some(stat) = open.pop() {
            let reaped = (stat.cutime + stat.cstime).unsigned_abs();
            usage.processor_ms += ticks_ms(stat.utime + stat.stime + reaped);
            usage.memory_bytes += stat.rss * procfs::page_size();
            open.extend(children.remove(&stat.pid).unwrap_or_default());
        }
        Some((folder.into(), usage))
    };
    Some(firsts.into_iter().filter_map(sum).collect())
}

fn free_memory_bytes() -> Option<u64> {
    let groups = fs::read_to_string("/proc/self/cgroup").unwrap_or_default();
    let in_groups = free_in_groups(Path::new("/sys/fs/cgroup"), &groups);
    let on_machine = Meminfo::current().ok()?.mem_available?;
    Some(in_groups.unwrap_or(u64::MAX).min(on_machine))
}

/// Returns the least memory that our cgroups and those above them have left. Cached files count as
/// free. `groups` is the text of `/proc/self/cgroup`.
fn free_in_groups(root: &Path, groups: &str) -> Option<u64> {
    let of_line = |line: &str| {
        let (controllers, path) = line.split_once(':')?.1.split_once(":/")?;
        let (limit_file, used_field) = match controllers {
            "" => ("memory.max", "anon "),
            "memory" => ("memory.limit_in_bytes", "total_rss "),
            _ => return None,
        };
        let free = |group: &Path| {
            let read = |name| fs::read_to_string(root.join(controllers).join(group).join(name));
            let limit: u64 = read(limit_file).ok()?.trim().parse().ok()?;
            let stat = read("memory.stat").ok()?;
            let used = stat.lines().find_map(|it| it.strip_prefix(used_field))?;
            Some(limit.saturating_sub(used.parse().ok()?))
        };
        Path::new(path).ancestors().filter_map(free).min()
    };
    groups.lines().filter_map(of_line).min()
}

#[cfg(test)]
mod tests {
    use std::io::Read;
    use std::process::{Command, Stdio};

    use super::*;

    #[test]
    fn the_tightest_group_limits_the_memory() {
        let root = tempfile::tempdir().unwrap();
        for (group, file, limit, stat) in [
            ("a", "memory.max", "900", "anon 200\nfile 600"),
            ("a/b", "memory.max", "max", "anon 100"),
            ("memory", "memory.limit_in_bytes", "500", "total_rss 100"),
        ] {
            let group = root.path().join(group);
            fs::create_dir(&group).unwrap();
            fs::write(group.join(file), limit).unwrap();
            fs::write(group.join("memory.stat"), stat).unwrap();
        }
        let found = ["0::/a/b", "4:memory:/hidden\n0::/a/b", "1:cpu:/a\n0::/"]
            .map(|groups| free_in_groups(root.path(), groups));
        assert_eq!(found, [Some(700), Some(400), None]);
    }

    #[test]
    fn a_child_is_known_by_its_last_argument() {
        let mut child = Command::new("sh")
            .args(["-c", "echo; read line", "runs/1"])
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()
            .unwrap();
        child.stdout.take().unwrap().read_exact(&mut [0]).unwrap();
        let found = sandboxes(Pid::this().as_raw()).unwrap();
        child.wait().unwrap();
        assert!(found.contains_key(Path::new("runs/1")), "{found:?}");
    }
}
