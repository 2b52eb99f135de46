//! Control groups, v2 or v1 (cgroups(7)). Each lasts as long as one limit on one node.
//!
//! In v2 a group has only the controllers enabled in its parent's `cgroup.subtree_control`. A
//! parent that enables any must have no processes, unless it is the root. If a controller is
//! available but not enabled, we enable it, and disable it again when we remove our last group
//! there.

mod sweeping;

pub(crate) use sweeping::{sweep, sweep_orphans};

use std::fs::{self, File, OpenOptions};
use std::io::{self, Write};
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::thread;
use std::time::{Duration, Instant};

use nix::errno::Errno;
use procfs::process::MountInfo;

use crate::error::SystemCall;
use crate::process::scope::Process;
use crate::trace::OrWarn;

/// The environment variable that gives a sandboxed controller the token for its group names. The
/// janitor outside uses the token to remove the groups of a killed controller.
pub(crate) const TOKEN: &str = "WHITEWATER_CGROUPS";

/// The name prefix of all our groups.
const PREFIX: &str = "whitewater-";

/// The name suffix of a group for which we enabled the controller in the parent. It records the
/// undo before the change is made, for any process that later removes the group.
const ENABLED_SUFFIX: &str = "-given";

/// The files that list a group's available controllers and those enabled for its children (v2).
const CONTROLLERS_FILE: &str = "cgroup.controllers";
const SUBTREE_CONTROL_FILE: &str = "cgroup.subtree_control";

/// The limit on rounds of moving. Each round catches processes started during the previous one.
const ROUNDS_MAX: u32 = 10;

/// How long a group may take to become empty.
const REMOVE_LIMIT: Duration = Duration::from_secs(2);

/// The interval between attempts to remove a group.
const REMOVE_POLL: Duration = Duration::from_millis(5);

/// The kernel's minimum CPU quota (1 ms), in microseconds.
const QUOTA_US_MIN: u64 = 1_000;

/// The quota period. It is extended if the quota would fall below the minimum.
const PERIOD_US: u64 = 20_000;

/// A cgroup controller.
#[derive(Debug, Clone, Copy, PartialEq, Eq, strum::Display, strum::AsRefStr)]
#[strum(serialize_all = "lowercase")]
pub(crate) enum Controller {
    Cpu,
    Memory,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Version {
    V1,
    V2,
}

/// A cgroup that we created.
#[derive(Debug)]
pub(crate) struct Group {
    folder: PathBuf,
    /// The group that its processes come from and return to.
    home: PathBuf,
    version: Version,
}

/// A candidate parent for one of our groups.
#[derive(Debug, Clone, PartialEq, Eq)]
struct Parent {
    version: Version,
    folder: PathBuf,
    /// Our own group in the same hierarchy.
    home: PathBuf,
}

impl Controller {
    const ALL: [Controller; 2] = [Controller::Cpu, Controller::Memory];

    /// Returns the name of the file that sets the limit.
    fn limit_file(self, version: Version) -> &'static str {
        match (self, version) {
            (Controller::Cpu, Version::V1) => "cpu.cfs_quota_us",
            (Controller::Cpu, Version::V2) => "cpu.max",
            (Controller::Memory, Version::V1) => "memory.limit_in_bytes",
            (Controller::Memory, Version::V2) => "memory.max",
        }
    }
}

impl Group {
    /// Creates a group for a node under our own group or one of its ancestors. The name includes
    /// the token of the janitor, which removes the group if we die.
    ///
    /// # Errors
    /// Returns the last attempt's error if no usable group can be created.
    pub(crate) fn make(
        controller: Controller,
        token: Option<&str>,
        node: &str,
    ) -> io::Result<Self> {
        let token = token.ok_or_else(|| {
            io::Error::other("there is no janitor to remove the cgroups of a killed controller")
        })?;
        let name = format!("{PREFIX}{token}-{node}-{controller}");
        let mut outcome = Err(io::Error::new(
            io::ErrorKind::NotFound,
            format!("no cgroup file system has the controller {controller}"),
        ));
        for parent in parents(controller)? {
            outcome = Self::make_in(controller, parent, &name);
            if outcome.is_ok() {
                break;
            }
        }
        outcome
    }

    fn make_in(controller: Controller, parent: Parent, name: &str) -> io::Result<Self> {
        // Moving a process needs write access to the common ancestor's `cgroup.procs` (cgroups(7)).
        OpenOptions::new()
            .write(true)
            .open(parent.folder.join("cgroup.procs"))?;
        let is_enabled = parent.is_enabled(controller)?;
        let is_enabled_by_us = !is_enabled || has_enabled_marker(&parent.folder, controller, None);
        let name = match is_enabled_by_us {
            true => format!("{name}{ENABLED_SUFFIX}"),
            false => name.to_owned(),
        };
        let group = Group {
            folder: parent.folder.join(name),
            home: parent.home,
            version: parent.version,
        };
        fs::create_dir(&group.folder)?;
        let enable = || match is_enabled {
            true => Ok(()),
            false => write(
                &parent.folder.join(SUBTREE_CONTROL_FILE),
                &format!("+{controller}"),
            ),
        };
        let limit_file = group.folder.join(controller.limit_file(group.version));
        match enable().and_then(|()| OpenOptions::new().write(true).open(limit_file)) {
            Ok(_) => Ok(group),
            Err(error) => {
                group.remove()?;
                Err(error)
            }
        }
    }

    /// Returns whether this is a v2 group. In v2 a process is in one group for all controllers.
    pub(crate) fn is_exclusive(&self) -> bool {
        self.version == Version::V2
    }

    /// Returns the mechanism's name for evidence.
    pub(crate) fn mechanism(&self) -> &'static str {
        match self.version {
            Version::V1 => "cgroup-v1",
            Version::V2 => "cgroup-v2",
        }
    }

    /// Limits the group to `percent` of one CPU.
    pub(crate) fn limit_cpu(&self, percent: u64) -> io::Result<()> {
        let percent = percent.max(1);
        let period_us = PERIOD_US.max(QUOTA_US_MIN * 100 / percent);
        let quota_us = period_us * percent / 100;
        match self.version {
            Version::V1 => {
                self.write("cpu.cfs_period_us", &period_us.to_string())?;
                self.write("cpu.cfs_quota_us", &quota_us.to_string())
            }
            Version::V2 => self.write("cpu.max", &format!("{quota_us} {period_us}")),
        }
    }

    /// Returns how often the group was throttled.
    pub(crate) fn throttled(&self) -> io::Result<u64> {
        Ok(field(&self.read("cpu.stat")?, "nr_throttled"))
    }

    /// Limits the memory that processes allocate after they join the group.
    pub(crate) fn limit_memory(&self, limit_kib: u64) -> io::Result<()> {
        let bytes = limit_kib.saturating_mul(1024).to_string();
        self.write(Controller::Memory.limit_file(self.version), &bytes)
    }

    /// Returns how often the memory limit was hit, and the number of OOM kills.
    pub(crate) fn memory_events(&self) -> io::Result<(u64, u64)> {
        match self.version {
            Version::V1 => {
                let reached = self.read("memory.failcnt")?;
                let killed = field(&self.read("memory.oom_control")?, "oom_kill");
                Ok((reached.trim().parse().unwrap_or(0), killed))
            }
            Version::V2 => {
                let events = self.read("memory.events")?;
                Ok((field(&events, "max"), field(&events, "oom_kill")))
            }
        }
    }

    /// Adds every process that `processes` lists, including any started meanwhile.
    pub(crate) fn add_all(
        &self,
        processes: impl Fn() -> io::Result<Vec<Process>>,
    ) -> io::Result<()> {
        move_all(&self.folder, || {
            let found = processes()?;
            Ok(found.iter().map(|process| process.pid.as_raw()).collect())
        })
    }

    /// Keeps the group if `limited` succeeded. Otherwise the caller falls back to another mechanism.
    pub(crate) fn keep_if(self, limited: io::Result<()>) -> Option<Self> {
        if limited.or_warn("limit a cgroup").is_some() {
            return Some(self);
        }
        // If removal fails, the janitor sweeps the group later.
        self.remove().or_warn("remove a cgroup");
        None
    }

    /// Makes the command's child join the group before exec.
    pub(crate) fn attach(&self, command: &mut Command) -> io::Result<()> {
        let members = self.members()?;
        let join = move || (&members).write_all(b"0");
        // SAFETY: between fork and exec the closure makes one system call (write) on a descriptor
        // that it owns, which is async-signal-safe; it allocates nothing and takes no lock.
        unsafe { command.pre_exec(join) };
        Ok(())
    }

    /// Opens `cgroup.procs`. Writing a pid adds that process and its future children.
    pub(crate) fn members(&self) -> io::Result<File> {
        OpenOptions::new()
            .write(true)
            .open(self.folder.join("cgroup.procs"))
    }

    /// Moves its processes back to the group that they came from and removes it.
    pub(crate) fn remove(self) -> io::Result<()> {
        let members = || {
            let listed = self.read("cgroup.procs")?;
            Ok(listed.lines().filter_map(|pid| pid.parse().ok()).collect())
        };
        let deadline = Instant::now() + REMOVE_LIMIT;
        loop {
            move_all(&self.home, members)?;
            match remove_empty(&self.folder) {
                Err(error) if error.kind() != io::ErrorKind::NotFound => {
                    if Instant::now() > deadline {
                        return Err(error);
                    }
                    thread::sleep(REMOVE_POLL);
                }
                _ => return Ok(()),
            }
        }
    }

    fn read(&self, file: &str) -> io::Result<String> {
        fs::read_to_string(self.folder.join(file))
    }

    fn write(&self, file: &str, value: &str) -> io::Result<()> {
        write(&self.folder.join(file), value)
    }
}

/// Makes and removes a group for each controller.
///
/// # Errors
/// Names the controller that failed, and the cause.
pub(crate) fn try_all() -> Result<(), SystemCall> {
    for controller in Controller::ALL {
        let failed = |error: io::Error| {
            let action = format!("limit {controller} by a cgroup");
            let errno = error.raw_os_error();
            SystemCall::new(action, errno.map_or(Errno::ENOENT, Errno::from_raw))
        };
        let token = std::process::id().to_string();
        let group = Group::make(controller, Some(&token), "trial").map_err(failed)?;
        group.remove().map_err(failed)?;
    }
    Ok(())
}

/// Returns whether a group can probably be created here.
pub(crate) fn is_probably_available() -> bool {
    let likely = |controller| {
        let mut parents = parents(controller).unwrap_or_default().into_iter();
        parents.any(|parent| {
            let members = parent.folder.join("cgroup.procs");
            OpenOptions::new().write(true).open(members).is_ok()
        })
    };
    Controller::ALL.into_iter().any(likely)
}

/// Lists our groups under `parent`, from any run.
fn groups_in(parent: &Path) -> impl Iterator<Item = PathBuf> {
    let entries = fs::read_dir(parent).into_iter().flatten().flatten();
    entries
        .filter(|entry| {
            let name = entry.file_name();
            name.as_encoded_bytes().starts_with(PREFIX.as_bytes())
        })
        .map(|entry| entry.path())
}

/// Returns whether a child's name, other than `except`, records that we enabled this controller in
/// `parent`.
fn has_enabled_marker(parent: &Path, controller: Controller, except: Option<&Path>) -> bool {
    groups_in(parent).any(|group| {
        let is_other = except.is_none_or(|except| except != group);
        is_other && enabled_controller(&group) == Some(controller)
    })
}

/// Returns the controller that we enabled for this group, according to its name.
fn enabled_controller(group: &Path) -> Option<Controller> {
    let name = group.file_name()?.to_str()?.strip_suffix(ENABLED_SUFFIX)?;
    let of_name = |controller: &Controller| name.ends_with(&format!("-{controller}"));
    Controller::ALL.into_iter().find(of_name)
}

/// Removes one of our groups. If it was the last to need a controller that we enabled in the
/// parent, disables that controller.
fn remove_empty(group: &Path) -> io::Result<()> {
    if let (Some(controller), Some(parent)) = (enabled_controller(group), group.parent())
        && !has_enabled_marker(parent, controller, Some(group))
        && lists(parent, SUBTREE_CONTROL_FILE, controller)?
    {
        // Do this first, while the group's name still records the undo.
        write(
            &parent.join(SUBTREE_CONTROL_FILE),
            &format!("-{controller}"),
        )?;
    }
    fs::remove_dir(group)
}

impl Parent {
    /// Returns whether this controller is enabled for children. Fails if it cannot be.
    fn is_enabled(&self, controller: Controller) -> io::Result<bool> {
        if self.version == Version::V1 {
            return Ok(true);
        }
        // A group with processes can enable threaded controllers (cpu), but its children could then
        // hold no processes. The root is exempt, and only it lacks `cgroup.type`.
        let is_root = !self.folder.join("cgroup.type").exists();
        if !is_root && !fs::read(self.folder.join("cgroup.procs"))?.is_empty() {
            return Err(io::ErrorKind::ResourceBusy.into());
        }
        if lists(&self.folder, SUBTREE_CONTROL_FILE, controller)? {
            return Ok(true);
        }
        match lists(&self.folder, CONTROLLERS_FILE, controller)? {
            true => Ok(false),
            false => Err(io::ErrorKind::NotFound.into()),
        }
    }
}

/// Whether a file of a group names this controller.
fn lists(group: &Path, file: &str, controller: Controller) -> io::Result<bool> {
    let listed = fs::read_to_string(group.join(file))?;
    Ok(listed
        .split_whitespace()
        .any(|name| name == controller.as_ref()))
}

/// Returns the candidate parents for this controller, nearest to our own group first.
fn parents(controller: Controller) -> io::Result<Vec<Parent>> {
    let mounts = fs::read_to_string("/proc/self/mountinfo")?;
    let groups = fs::read_to_string("/proc/self/cgroup")?;
    Ok(parents_in(controller, &mounts, &groups))
}

fn parents_in(controller: Controller, mounts: &str, groups: &str) -> Vec<Parent> {
    let own_group = |version| {
        groups.lines().find_map(|line| {
            let (_, rest) = line.split_once(':')?;
            let (controllers, path) = rest.split_once(':')?;
            let is_match = match version {
                Version::V1 => controllers
                    .split(',')
                    .any(|name| name == controller.as_ref()),
                Version::V2 => controllers.is_empty(),
            };
            is_match.then_some(path)
        })
    };
    let mut parents = Vec::new();
    for mount in mounts.lines().flat_map(MountInfo::from_line) {
        let version = match &*mount.fs_type {
            "cgroup2" => Version::V2,
            "cgroup" if mount.super_options.contains_key(controller.as_ref()) => Version::V1,
            _ => continue,
        };
        let Some(own) = own_group(version) else {
            continue;
        };
        // A mount may expose only a subtree.
        let below = own.strip_prefix(mount.root.trim_end_matches('/'));
        let below = below.unwrap_or_default().trim_start_matches('/');
        // Collecting the components drops the trailing slash left by joining an empty path.
        let own: PathBuf = mount.mount_point.join(below).components().collect();
        let up = own
            .ancestors()
            .take_while(|folder| folder.starts_with(&mount.mount_point));
        parents.extend(up.map(|folder| Parent {
            version,
            folder: folder.to_owned(),
            home: own.clone(),
        }));
    }
    // Prefer v2, regardless of mount order.
    parents.sort_by_key(|parent| parent.version == Version::V1);
    parents
}

/// Moves all processes that `pids` lists into a group, until it lists no new ones.
fn move_all(group: &Path, pids: impl Fn() -> io::Result<Vec<i32>>) -> io::Result<()> {
    let members = group.join("cgroup.procs");
    let mut moved: Vec<i32> = Vec::new();
    for _ in 0..ROUNDS_MAX {
        let mut new = pids()?;
        new.retain(|pid| !moved.contains(pid));
        if new.is_empty() {
            break;
        }
        for pid in new {
            match write(&members, &pid.to_string()) {
                // The process has exited.
                Err(error) if error.raw_os_error() == Some(libc::ESRCH) => {}
                outcome => outcome?,
            }
            moved.push(pid);
        }
    }
    Ok(())
}

/// Writes the value in a single call, as cgroup files require.
fn write(path: &Path, value: &str) -> io::Result<()> {
    File::options()
        .write(true)
        .open(path)?
        .write_all(value.as_bytes())
}

/// Returns the number after `name` in a key-value file, or 0 if there is none.
fn field(table: &str, name: &str) -> u64 {
    let of_line = |line: &str| line.strip_prefix(name)?.strip_prefix(' ')?.parse().ok();
    table.lines().find_map(of_line).unwrap_or(0)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn groups_of_dead_runs_are_swept_and_those_of_living_ones_stay() {
        // 9,999,999 exceeds the largest possible pid.
        let make = |pid: u32| Group::make(Controller::Cpu, Some(&format!("{pid}-0")), "n1");
        let (Ok(dead), Ok(living)) = (make(9_999_999), make(std::process::id())) else {
            return skips::skip(skips::Lacks::Cgroups, "no cgroup can be made here");
        };
        sweep_orphans();
        assert_eq!(
            [dead.folder.exists(), living.folder.exists()],
            [false, true]
        );
        living.remove().unwrap();
    }

    #[test]
    fn candidate_parents_are_found_from_the_mount_table() {
        let v1 = "32 31 0:29 / /c/cpu rw,relatime - cgroup cgroup rw,cpu,cpuacct";
        let v2 = "30 23 0:26 / /c/unified rw shared:4 - cgroup2 cgroup2 rw";
        let part = "30 23 0:26 /box /c rw - cgroup2 cgroup2 rw";
        let rows = [
            (v1, "3:cpu,cpuacct:/a\n", "V1 /c/cpu/a, V1 /c/cpu"),
            (v1, "3:memory:/a\n0::/b\n", ""),
            (
                &format!("{v1}\n{v2}"),
                "3:cpu:/\n0::/a/b\n",
                "V2 /c/unified/a/b, V2 /c/unified/a, V2 /c/unified, V1 /c/cpu",
            ),
            (part, "0::/box/in\n", "V2 /c/in, V2 /c"),
            ("31 23 0:28 / /c rw - tmpfs tmpfs rw,cpu", "0::/\n", ""),
            ("", "", ""),
        ];
        for (mounts, groups, expected) in rows {
            let found: Vec<String> = parents_in(Controller::Cpu, mounts, groups)
                .iter()
                .map(|parent| format!("{:?} {}", parent.version, parent.folder.display()))
                .collect();
            assert_eq!(found.join(", "), expected, "{mounts}");
        }
    }

    #[test]
    fn a_group_name_records_the_controller_we_enabled() {
        let rows = [
            ("whitewater-7-1-n1-cpu-given", Some(Controller::Cpu)),
            ("whitewater-7-1-n1-memory-given", Some(Controller::Memory)),
            ("whitewater-7-1-n1-cpu", None),
            ("whitewater-7-1-cpu-memory", None),
        ];
        for (name, expected) in rows {
            assert_eq!(
                enabled_controller(&Path::new("/c").join(name)),
                expected,
                "{name}"
            );
        }
    }

    #[test]
    fn a_controller_stays_enabled_until_our_last_group_is_removed() {
        let parent = tempfile::tempdir().unwrap();
        let parent = parent.path();
        // Only the file's format mimics the kernel. These are ordinary folders.
        let subtree_control = || fs::read_to_string(parent.join(SUBTREE_CONTROL_FILE)).unwrap();
        fs::write(parent.join(SUBTREE_CONTROL_FILE), "cpu memory\n").unwrap();
        let groups = ["a-n1-cpu-given", "b-n1-cpu-given", "b-n2-memory"]
            .map(|name| parent.join(format!("{PREFIX}{name}")));
        for group in &groups {
            fs::create_dir(group).unwrap();
        }
        remove_empty(&groups[2]).unwrap();
        remove_empty(&groups[0]).unwrap();
        assert_eq!(subtree_control(), "cpu memory\n");
        remove_empty(&groups[1]).unwrap();
        assert!(
            subtree_control().starts_with("-cpu"),
            "{}",
            subtree_control()
        );
        assert!(groups.iter().all(|group| !group.exists()));
    }

    #[test]
    fn fields_are_found_by_their_whole_name() {
        let table = "nr_periods 7\nnr_throttled 3\nnr_throttled_ever 9\n";
        assert_eq!(field(table, "nr_throttled"), 3);
        assert_eq!(field(table, "nr"), 0);
    }
}
