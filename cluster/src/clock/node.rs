//! Applies and maintains clock distortions across all processes of a node.

use std::collections::BTreeMap;
use std::io;

use basics::Error;
use faults::{Clock, Distortion};
use histories::Value;
use nix::unistd::Pid;
use tracing::debug;

use super::error::ClockError;
use super::process::{change, is_current};
use super::settings::ClockSettings;
use super::{Mappings, Reading};
use crate::process::scope;
use crate::process::uptime::Uptime;

/// The maximum number of scans for processes that started while we patched others.
const PASSES_MAX: u32 = 20;

/// How many failures and changes of later processes are kept for the evidence.
const KEPT_MAX: usize = 100;

/// The clocks of a node's processes.
#[derive(Debug, Default)]
pub(crate) struct NodeClocks {
    settings: ClockSettings,
    mappings: Mappings,
    /// The processes that are up to date or cannot be patched. The value is used to detect an exec.
    current: BTreeMap<Pid, Program>,
    /// The processes patched since evidence was last collected.
    since: Vec<Reading>,
    /// The error for each process that could not be patched in that time.
    missed: BTreeMap<Pid, Error>,
}

/// Identifies one execution of a program under a pid: the process's start time and its stack
/// address, which every execve(2) randomizes.
type Program = (u64, u64);

/// The outcome of a clock change.
pub(crate) struct Changed {
    /// The evidence of the change.
    pub evidence: Value,
    /// Why it failed on some of the processes.
    pub problems: Vec<String>,
}

impl NodeClocks {
    /// Returns whether no distortion is active.
    pub(crate) fn is_undistorted(&self) -> bool {
        self.settings.is_undistorted()
    }

    /// Returns the node's uptime clocks, without distortions.
    pub(crate) fn uptime(&self) -> Uptime {
        self.settings.uptime()
    }

    /// Sets the uptime for the node's next start.
    pub(crate) fn set_uptime(&mut self, uptime: Uptime) {
        self.settings.set_uptime(uptime);
    }

    /// Forgets all processes. Called when the node restarts.
    pub(crate) fn forget_processes(&mut self) {
        self.mappings.clear();
        self.current.clear();
    }

    /// Sets the distortions of a clock in every process that `processes` lists.
    pub(crate) fn set(
        &mut self,
        clock: Clock,
        distortions: &[(u64, Distortion)],
        processes: impl Fn() -> io::Result<Vec<Pid>>,
    ) -> io::Result<Changed> {
        self.settings.set(clock, distortions);
        self.current.clear();
        let since = std::mem::take(&mut self.since);
        let missed = std::mem::take(&mut self.missed);
        let (readings, problems) = self.patch_outdated(clock, processes)?;
        // The distortions take effect even without a process, so the next process gets them.
        self.settings.begin();
        let list = |readings: &[Reading]| Value::List(readings.iter().map(evidence).collect());
        let mut evidence = vec![("processes".into(), list(&readings))];
        if !since.is_empty() {
            evidence.push(("started_since".into(), list(&since)));
        }
        if !missed.is_empty() {
            let missed = missed.values().map(|why| why.to_string().into());
            evidence.push(("missed".into(), Value::List(missed.collect())));
        }
        Ok(Changed {
            evidence: Value::Map(evidence),
            problems: problems.into_values().map(String::from).collect(),
        })
    }

    /// Applies the active distortions to processes that have started or called exec since.
    pub(crate) fn patch_new_processes(
        &mut self,
        processes: impl Fn() -> io::Result<Vec<Pid>>,
    ) -> io::Result<()> {
        let (readings, problems) = self.patch_outdated(Clock::Realtime, processes)?;
        self.since.extend(readings);
        self.since.truncate(KEPT_MAX);
        if self.missed.len() < KEPT_MAX {
            self.missed.extend(problems);
        }
        Ok(())
    }

    /// Returns the errors for new processes that could not be patched.
    pub(crate) fn missed(&self) -> Vec<String> {
        self.missed.values().map(Error::to_string).collect()
    }

    /// Patches outdated processes until none is left, in at most `PASSES_MAX` passes.
    fn patch_outdated(
        &mut self,
        read: Clock,
        processes: impl Fn() -> io::Result<Vec<Pid>>,
    ) -> io::Result<(Vec<Reading>, BTreeMap<Pid, Error>)> {
        let (mut readings, mut problems) = (Vec::new(), BTreeMap::new());
        for _ in 0..PASSES_MAX {
            let listed = processes()?;
            self.current.retain(|pid, _| listed.contains(pid));
            let mut pending = Vec::new();
            for pid in listed {
                let Some(program) = program_of(pid) else {
                    continue;
                };
                if self.current.get(&pid) == Some(&program) {
                    continue;
                }
                // A process that fails is also marked current, so that it is not stopped and
                // retried until the next change.
                match is_current(pid, &self.settings) {
                    Ok(false) => pending.push((pid, program)),
                    Ok(true) => drop(self.current.insert(pid, program)),
                    Err(ClockError::Ended(_)) => {}
                    Err(error) => {
                        problems.insert(pid, error.into());
                        self.current.insert(pid, program);
                    }
                }
            }
            if pending.is_empty() {
                break;
            }
            let pids: Vec<Pid> = pending.iter().map(|(pid, _)| *pid).collect();
            for members in group_by_address_space(&pids) {
                debug!(?members, "stopping processes to change their clocks");
                match change(&members, &mut self.settings, read, &mut self.mappings) {
                    Ok(reading) => readings.extend(reading),
                    Err(ClockError::Ended(_)) => {}
                    Err(error) => {
                        problems.insert(members[0], error.into());
                        let failed = pending.iter().filter(|(pid, _)| members.contains(pid));
                        self.current.extend(failed.copied());
                    }
                }
            }
        }
        Ok((readings, problems))
    }
}

fn evidence(reading: &Reading) -> Value {
    let us = |ns: i64| Value::Int(ns / 1000);
    let within_ns = reading.before.within_ns.max(reading.after.within_ns);
    let held_us = i64::try_from(reading.held.as_micros()).unwrap_or(i64::MAX);
    Value::Map(vec![
        ("pid".into(), i64::from(reading.pid.as_raw()).into()),
        ("before_us".into(), us(reading.before.offset_ns)),
        ("after_us".into(), us(reading.after.offset_ns)),
        ("within_us".into(), Value::Int(within_ns / 1000 + 1)),
        ("held_us".into(), held_us.into()),
    ])
}

/// Identifies the program that a process runs. Returns `None` if it has exited.
fn program_of(pid: Pid) -> Option<Program> {
    let stat = scope::stat(pid).filter(|stat| !matches!(stat.state, 'Z' | 'X'))?;
    Some((stat.starttime, stat.startstack))
}

/// Groups the processes by address space (vfork(2), clone(2) with CLONE_VM). The members of a group
/// must be stopped together.
fn group_by_address_space(pids: &[Pid]) -> Vec<Vec<Pid>> {
    let mut groups: Vec<Vec<Pid>> = Vec::new();
    for pid in pids {
        match groups.iter_mut().find(|group| share_memory(group[0], *pid)) {
            Some(group) => group.push(*pid),
            None => groups.push(vec![*pid]),
        }
    }
    groups
}

fn share_memory(one: Pid, other: Pid) -> bool {
    const KCMP_VM: libc::c_int = 1;
    let (one, other) = (one.as_raw(), other.as_raw());
    // SAFETY: kcmp(2) takes numbers only and changes nothing.
    let order = unsafe { libc::syscall(libc::SYS_kcmp, one, other, KCMP_VM, 0, 0) };
    // If kcmp fails (no kernel support, or a process exited), assume separate address spaces.
    order == 0
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_process_shares_its_memory_with_itself_only() {
        let (own, parent) = (nix::unistd::getpid(), nix::unistd::getppid());
        assert!(share_memory(own, own));
        assert_eq!(
            group_by_address_space(&[own, parent, own]),
            [vec![own, own], vec![parent]]
        );
    }

    #[test]
    fn a_program_is_identified_by_start_time_and_stack() {
        let own = program_of(nix::unistd::getpid()).unwrap();
        assert_eq!(program_of(nix::unistd::getpid()), Some(own));
        assert!(own.1 > 0, "{own:?}");
        assert_eq!(program_of(Pid::from_raw(i32::MAX)), None);
    }
}
