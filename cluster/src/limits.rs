//! Resource limits for a node's processes: CPU, memory and file descriptors.
//!
//! CPU and memory are limited by a cgroup (v2 or v1) if we can create one. Otherwise a thread
//! throttles the node with SIGSTOP and SIGCONT, and RLIMIT_DATA limits its memory. Descriptors are
//! always limited by RLIMIT_NOFILE. Both rlimits are soft, so any user can lower and restore them
//! for their own processes.

use std::io;
use std::process::Command;
use std::sync::Arc;
use std::time::Instant;

use faults::{LimitShown, Resource};
use histories::Value;

use crate::process::scope::{Process, Scope};
use cgroup::{Controller, Group};
use cpu::CpuLimit;
use soft::{Soft, SoftLimit};

pub(crate) mod cgroup;
pub(crate) mod cpu;
pub(crate) mod gate;
pub(crate) mod janitor;
mod soft;

/// A node's active limits. This state outlives the node's processes.
#[derive(Debug, Default)]
pub(crate) struct NodeLimits {
    /// The token for cgroup names. Without it no cgroups are created.
    token: Option<Arc<str>>,
    cpu: Option<CpuLimit>,
    memory: Option<MemoryLimit>,
    files: Option<Soft>,
}

/// How the memory of a node's processes is limited.
#[derive(Debug)]
struct MemoryLimit {
    headroom_kib: u64,
    mechanism: MemoryMechanism,
    /// The node's count of unexpected exits when the limit was set.
    exit_count: u64,
}

#[derive(Debug)]
enum MemoryMechanism {
    Group(Group),
    Soft(Soft),
}

impl NodeLimits {
    /// Creates an empty set of limits.
    pub(crate) fn new(token: Option<Arc<str>>) -> Self {
        NodeLimits {
            token,
            ..NodeLimits::default()
        }
    }

    /// Puts the command's child in the CPU limit's cgroup, if any, before exec.
    pub(crate) fn attach(&self, command: &mut Command) -> io::Result<()> {
        match &self.cpu {
            Some(cpu) => cpu.attach(command),
            None => Ok(()),
        }
    }

    /// Returns the active CPU limit, if any. Each new life then needs a governor.
    pub(crate) fn cpu(&self) -> Option<&CpuLimit> {
        self.cpu.as_ref()
    }

    fn limit_cpu(&mut self, node: &Limited<'_>, percent: Option<u64>) -> io::Result<LimitShown> {
        if self.cpu.as_ref().map(CpuLimit::percent) == percent {
            return Ok(self
                .cpu
                .as_ref()
                .map_or_else(LimitShown::default, CpuLimit::shown));
        }
        let mut shown = self
            .cpu
            .as_ref()
            .map_or_else(LimitShown::default, CpuLimit::shown);
        let group = self.cpu.take().and_then(CpuLimit::into_group);
        match percent {
            Some(percent) => {
                let node =
                    &node.for_second_limit(self.memory.as_ref().and_then(MemoryLimit::group));
                let limit = CpuLimit::new(node, percent, group)?;
                if shown.evidence == Value::Nil {
                    shown.evidence = limit.initial_evidence();
                }
                self.cpu = Some(limit);
            }
            None => {
                if let Some(group) = group {
                    group.remove()?;
                }
            }
        }
        Ok(shown)
    }

    /// Limits the memory of the current processes and their future descendants.
    fn limit_memory(
        &mut self,
        node: &Limited<'_>,
        headroom_kib: Option<u64>,
    ) -> io::Result<LimitShown> {
        let before = self.memory.as_ref();
        let mut shown =
            before.map_or_else(|| Ok(LimitShown::default()), |memory| memory.shown(node))?;
        if before.map(|memory| memory.headroom_kib) == headroom_kib {
            return Ok(shown);
        }
        if let Some(memory) = self.memory.take() {
            memory.lift(node)?;
        }
        if let Some(headroom_kib) = headroom_kib {
            let node = &node.for_second_limit(self.cpu.as_ref().and_then(CpuLimit::group));
            let (memory, now) = MemoryLimit::impose(node, headroom_kib)?;
            self.memory = Some(memory);
            shown.is_reached = now.was_reached;
            shown.evidence = now.evidence;
        }
        Ok(shown)
    }

    /// Limits the descriptors of the current processes and their future descendants.
    fn limit_files(&mut self, node: &Limited<'_>, spare: Option<u64>) -> io::Result<LimitShown> {
        let before = self.files.as_ref();
        let mut shown =
            before.map_or_else(|| Ok(LimitShown::default()), |files| files.shown(node))?;
        if before.map(Soft::amount) == spare {
            return Ok(shown);
        }
        if let Some(files) = self.files.take() {
            files.lift(node)?;
        }
        if let Some(spare) = spare {
            let (files, now) = Soft::impose(SoftLimit::Files, node, spare)?;
            self.files = Some(files);
            shown.is_reached = now.was_reached;
            shown.evidence = now.evidence;
        }
        Ok(shown)
    }

    /// Sets or lifts a limit. For CPU time, the caller must drop the old governor first and start a
    /// new one afterwards.
    pub(crate) fn limit(
        &mut self,
        node: Limited<'_>,
        resource: Resource,
        amount: Option<u64>,
    ) -> io::Result<LimitShown> {
        let token = self.token.clone();
        let node = &Limited {
            token: token.as_deref(),
            ..node
        };
        match resource {
            Resource::CpuPercent => self.limit_cpu(node, amount),
            Resource::SpareMemoryKib => self.limit_memory(node, amount),
            Resource::SpareFiles => self.limit_files(node, amount),
        }
    }
}

impl MemoryLimit {
    fn impose(node: &Limited<'_>, headroom_kib: u64) -> io::Result<(Self, LimitShown)> {
        let (mechanism, soft_shown) = match memory_group(node, headroom_kib) {
            Some(group) => (MemoryMechanism::Group(group), None),
            None => {
                let (soft, shown) = Soft::impose(SoftLimit::Data, node, headroom_kib)?;
                (MemoryMechanism::Soft(soft), Some(shown))
            }
        };
        let memory = MemoryLimit {
            headroom_kib,
            mechanism,
            exit_count: node.exit_count,
        };
        let shown = soft_shown.map_or_else(|| memory.shown(node), Ok)?;
        Ok((memory, shown))
    }

    fn shown(&self, node: &Limited<'_>) -> io::Result<LimitShown> {
        match &self.mechanism {
            MemoryMechanism::Soft(soft) => soft.shown(node),
            MemoryMechanism::Group(group) => {
                let (refused, killed) = group.memory_events()?;
                let ended = node.exit_count > self.exit_count;
                Ok(LimitShown {
                    evidence: Value::Map(vec![
                        ("by".into(), group.mechanism().into()),
                        ("limit_kib".into(), number(self.headroom_kib)),
                        ("times_reached".into(), number(refused)),
                        ("oom_kills".into(), number(killed)),
                        ("ended".into(), ended.into()),
                    ]),
                    was_reached: refused > 0 || killed > 0 || ended,
                    is_reached: false,
                })
            }
        }
    }

    fn group(&self) -> Option<&Group> {
        match &self.mechanism {
            MemoryMechanism::Group(group) => Some(group),
            MemoryMechanism::Soft(_) => None,
        }
    }

    fn lift(self, node: &Limited<'_>) -> io::Result<()> {
        match self.mechanism {
            MemoryMechanism::Group(group) => group.remove(),
            MemoryMechanism::Soft(soft) => soft.lift(node),
        }
    }
}

/// Moves the node's processes into a new memory cgroup. Their existing memory stays charged to the
/// old group, in both v1 and v2, so the limit covers only new allocations.
fn memory_group(node: &Limited<'_>, headroom_kib: u64) -> Option<Group> {
    let group = Group::make(Controller::Memory, node.token, node.name).ok()?;
    let limited = group
        .limit_memory(headroom_kib)
        .and_then(|()| group.add_all(|| node.processes()));
    group.keep_if(limited)
}

/// The node that a limit applies to.
pub(crate) struct Limited<'a> {
    pub name: &'a str,
    /// The token for cgroup names. Without it no cgroups are created.
    pub token: Option<&'a str>,
    /// Its processes, while it runs.
    pub scope: Option<&'a Scope>,
    /// Its count of unexpected exits.
    pub exit_count: u64,
}

impl Limited<'_> {
    fn processes(&self) -> io::Result<Vec<Process>> {
        self.scope.map_or(Ok(Vec::new()), Scope::processes)
    }

    /// Returns a copy for a second limit. If the first limit's `group` is exclusive, the copy has
    /// no token, so that the processes are not moved out of that group.
    fn for_second_limit(&self, group: Option<&Group>) -> Self {
        let must_stay = group.is_some_and(Group::is_exclusive);
        Limited {
            token: self.token.filter(|_| !must_stay),
            ..*self
        }
    }
}

/// Converts a count to an evidence value.
fn number(count: u64) -> Value {
    Value::Int(i64::try_from(count).unwrap_or(i64::MAX))
}

fn elapsed_ms(since: Instant) -> u64 {
    u64::try_from(since.elapsed().as_millis()).unwrap_or(u64::MAX)
}
