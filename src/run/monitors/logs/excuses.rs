//! Decides which failures a fault explains. A correct node may give up under some faults, such as
//! a failed fsync, and may still be dying when the fault is healed.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, Instant};

use faults::evidence::{DiskHits, FailpointHit};
use faults::kinds::{FailpointAction, Kind};
use histories::{Fault, FaultPhase, from_value};
use parking_lot::Mutex;

/// A process that ends this soon after a fault has hit it is taken to have died of it.
const DYING_LIMIT: Duration = Duration::from_secs(10);
/// The same for a process that logged a failure during the fault.
const FAILING_LIMIT: Duration = Duration::from_secs(60);

/// The faults that may crash a node, with the parts of its logs that they cover.
#[derive(Debug, Default)]
pub struct Excuses(Mutex<Vec<Excuse>>);

/// One fault on one node.
#[derive(Debug)]
struct Excuse {
    fault: u64,
    kind: Kind,
    node: Arc<str>,
    /// How long each log was when the fault began, when it was healed, and when the process that
    /// it hit had ended.
    lengths: BTreeMap<PathBuf, [u64; 3]>,
    process: Process,
    /// Whether it is a failpoint that is to crash the node.
    orders_crash: bool,
    /// Whether it is a failpoint at which the node is not known to have crashed.
    is_void: bool,
    /// Whether the node logged a failure during the fault.
    has_failed: bool,
    /// Whether the process outlived the fault, and died of it.
    has_died: bool,
    /// Whether it exited after the healing, which therefore did not start it again.
    awaits_start: bool,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Process {
    UnderFault,
    /// It has ended under the fault, which may yet hit the next one.
    Down,
    /// It was hit, and still ran when the fault was healed at this time.
    Outlived(Instant),
    /// It has ended, or the fault never hit it.
    Beyond,
}

const BEGUN: usize = 0;
const HEALED: usize = 1;
const ENDED: usize = 2;

/// The excuse that a log line may have.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Cover {
    excuse: usize,
    /// Whether the line came after the healing. It then counts unless the process died.
    is_late: bool,
}

impl Excuses {
    /// Takes in a fault's event. `logs` gives the logs of a node.
    pub fn note(&self, fault: &Fault, now: Instant, logs: impl Fn(&str) -> Vec<PathBuf>) {
        let Ok(kind) = fault.kind.parse::<Kind>() else {
            return;
        };
        let mut excuses = self.0.lock();
        let is_new = excuses.iter().all(|it| it.fault != fault.id);
        if kind.may_excuse_exits() && is_new && fault.phase != FaultPhase::Error {
            let action = fault.parameters.get("action").and_then(from_value);
            excuses.extend(fault.targets.iter().map(|node| {
                let lengths = logs(node).into_iter().map(|log| {
                    let length = length(&log);
                    (log, [length, u64::MAX, u64::MAX])
                });
                Excuse {
                    fault: fault.id,
                    kind,
                    node: node.clone(),
                    lengths: lengths.collect(),
                    process: Process::UnderFault,
                    orders_crash: action == Some(FailpointAction::Crash),
                    is_void: kind.needs_failpoints(),
                    has_failed: false,
                    has_died: false,
                    awaits_start: false,
                }
            }));
        }
        let is_effective = fault.effective == Some(true);
        for excuse in excuses.iter_mut() {
            // The damage of a flipped bit is never healed.
            if excuse.fault == fault.id && fault.phase == FaultPhase::Heal && !kind.damage_lasts() {
                let disk = DiskHits::on(&excuse.node, &fault.evidence);
                let point = FailpointHit::on(&excuse.node, &fault.evidence);
                excuse.is_void &= point.is_none_or(|it| !it.crashed);
                // The healing of a failpoint has ended the process that it hit.
                let may_die = is_effective && !kind.needs_failpoints();
                excuse.heal(may_die && disk.is_none_or(|it| it.hits > 0), now);
            } else if fault.targets.contains(&excuse.node) {
                if kind.ends_nodes() && is_effective {
                    excuse.end(now);
                }
                let starts = kind.ends_nodes() || kind.may_end_nodes();
                if starts && fault.phase == FaultPhase::Heal && excuse.process == Process::Down {
                    excuse.process = Process::UnderFault;
                }
            }
        }
    }

    /// Takes in the end of the run, which may cut a dying process short.
    pub fn note_end(&self, now: Instant) {
        for excuse in self.0.lock().iter_mut().filter(|it| it.has_failed) {
            excuse.has_died |= excuse.was_healed_within(DYING_LIMIT, now);
        }
    }

    /// Returns the fault that is to crash the node's process at a failpoint. Only its healing tells
    /// whether it did.
    pub fn ordered_crash(&self, node: &str) -> Option<u64> {
        let excuses = self.0.lock();
        let mut armed = (excuses.iter()).filter(|it| it.process == Process::UnderFault);
        Some(armed.find(|it| it.orders_crash && *it.node == *node)?.fault)
    }

    /// Takes in that a node has exited. Returns the healed fault that it died of, if any.
    pub fn note_exit(&self, node: &str, now: Instant) -> Option<u64> {
        let mut cause = None;
        for excuse in self.0.lock().iter_mut().filter(|it| *it.node == *node) {
            if excuse.end(now) {
                excuse.awaits_start = true;
                cause = Some(excuse.fault);
            }
        }
        cause
    }

    /// Takes in that a supervisor starts the node that has exited. A fault may hit it again.
    pub fn note_restart(&self, node: &str) {
        for excuse in self.0.lock().iter_mut().filter(|it| *it.node == *node) {
            excuse.awaits_start = false;
            if excuse.process == Process::Down {
                excuse.process = Process::UnderFault;
            }
        }
    }

    /// Returns whether a fault that may end the node is in force, or has damaged its files.
    pub fn may_end(&self, node: &str) -> bool {
        let is_in_force =
            |excuse: &Excuse| matches!(excuse.process, Process::UnderFault | Process::Down);
        let excuses = self.0.lock();
        excuses
            .iter()
            .any(|excuse| *excuse.node == *node && is_in_force(excuse))
    }

    /// Returns whether a fault has damaged the node's files for good.
    pub fn is_damaged(&self, node: &str) -> bool {
        let excuses = self.0.lock();
        (excuses.iter()).any(|it| it.kind.damage_lasts() && *it.node == *node)
    }

    /// Returns whether a node has died of a healed fault and was not taken yet.
    pub fn has_dead(&self) -> bool {
        self.0.lock().iter().any(|it| it.awaits_start)
    }

    /// Returns those nodes, to be started again.
    pub fn take_dead(&self) -> Vec<Arc<str>> {
        let mut excuses = self.0.lock();
        let take = |it: &mut Excuse| std::mem::take(&mut it.awaits_start).then(|| it.node.clone());
        excuses.iter_mut().filter_map(take).collect()
    }

    /// Takes in a failure at this offset of a log, and returns the excuse that it may have.
    pub(super) fn note_failure(&self, log: &Path, offset: u64) -> Option<Cover> {
        let mut covers = Vec::new();
        for (at, excuse) in self.0.lock().iter_mut().enumerate() {
            if let Some(lengths) = excuse.lengths.get(log)
                && (lengths[BEGUN]..lengths[ENDED]).contains(&offset)
            {
                let is_late = offset >= lengths[HEALED];
                excuse.has_failed |= !is_late;
                let cover = Cover {
                    excuse: at,
                    is_late,
                };
                covers.push(((!is_late, !excuse.is_void, excuse.has_failed), cover));
            }
        }
        // The excuse that is likeliest to hold, and of equal ones the latest.
        covers.into_iter().max().map(|(_, cover)| cover)
    }

    /// Names the fault, such as `fault 3 (io-error)`, if the excuse holds. Call it after the run.
    pub(super) fn name(&self, cover: Cover) -> Option<String> {
        let excuse = &self.0.lock()[cover.excuse];
        (!excuse.is_void && (!cover.is_late || excuse.has_died))
            .then(|| format!("fault {} ({})", excuse.fault, excuse.kind))
    }
}

impl Excuse {
    fn heal(&mut self, was_hit: bool, now: Instant) {
        self.mark(HEALED);
        if was_hit && self.process == Process::UnderFault {
            self.process = Process::Outlived(now);
        } else {
            self.mark(ENDED);
            self.process = Process::Beyond;
        }
    }

    /// Notes the end of the process. Returns whether it outlived the fault and died of it.
    fn end(&mut self, now: Instant) -> bool {
        match self.process {
            Process::UnderFault => self.process = Process::Down,
            Process::Down | Process::Beyond => {}
            Process::Outlived(_) => {
                let limit = if self.has_failed {
                    FAILING_LIMIT
                } else {
                    DYING_LIMIT
                };
                self.has_died = self.was_healed_within(limit, now);
                self.mark(ENDED);
                self.process = Process::Beyond;
                return self.has_died;
            }
        }
        false
    }

    fn was_healed_within(&self, limit: Duration, now: Instant) -> bool {
        matches!(self.process, Process::Outlived(at) if now.saturating_duration_since(at) <= limit)
    }

    /// Notes the logs' lengths at this step, unless it has happened before.
    fn mark(&mut self, step: usize) {
        for (log, lengths) in &mut self.lengths {
            if lengths[step] == u64::MAX {
                lengths[step] = length(log);
            }
        }
    }
}

fn length(log: &Path) -> u64 {
    std::fs::metadata(log).map_or(0, |facts| facts.len())
}

#[cfg(test)]
mod tests {
    use std::io::Write;

    use histories::Value;

    use super::*;

    /// Plays steps on n1, a second apart, and returns for each `fatal` and `exit` whether it is
    /// excused. The exit of a node under its fault is the judge's to excuse.
    fn play(steps: &str) -> Vec<bool> {
        let mut log = tempfile::NamedTempFile::new().unwrap();
        let (excuses, mut now, mut found) = (Excuses::default(), Instant::now(), Vec::new());
        let path = log.path().to_owned();
        let note = |id, kind: &str, phase, hits: i64, now| {
            let evidence = format!(
                "{{:hits {hits} :point :p :fired true :crashed {}}}",
                hits > 0
            );
            let evidence = histories::edn::parse_value(&evidence).unwrap();
            let fault = Fault {
                id,
                kind: kind.into(),
                phase,
                targets: vec!["n1".into()],
                parameters: Value::Nil,
                evidence: Value::Map(vec![("n1".into(), evidence)]),
                effective: Some(true),
            };
            excuses.note(&fault, now, |_| vec![path.clone()]);
        };
        for step in steps.split(' ') {
            now += Duration::from_secs(1);
            match step {
                "begin" => note(1, "io-error", FaultPhase::Begin, 0, now),
                "heal" => note(1, "io-error", FaultPhase::Heal, 1, now),
                "missed" => note(1, "io-error", FaultPhase::Heal, 0, now),
                "arm" => note(3, "failpoint", FaultPhase::Begin, 0, now),
                "crashed" => note(3, "failpoint", FaultPhase::Heal, 1, now),
                "slept" => note(3, "failpoint", FaultPhase::Heal, 0, now),
                "kill" => note(2, "kill", FaultPhase::Inject, 0, now),
                "start" => note(2, "kill", FaultPhase::Heal, 0, now),
                "restart" => excuses.note_restart("n1"),
                "later" => now += DYING_LIMIT,
                "much-later" => now += FAILING_LIMIT,
                "exit" => {
                    let is_excused = excuses.note_exit("n1", now).is_some();
                    assert_eq!(excuses.take_dead().len(), usize::from(is_excused));
                    found.push(Err(is_excused));
                }
                _ => {
                    found.push(Ok(excuses.note_failure(&path, length(&path))));
                    writeln!(log, "{step}").unwrap();
                }
            }
        }
        excuses.note_end(now);
        let holds = |cover: Option<Cover>| cover.and_then(|it| excuses.name(it)).is_some();
        let found = found.into_iter();
        found.map(|it| it.map_or_else(|exit| exit, holds)).collect()
    }

    #[test]
    fn an_excuse_lasts_until_the_process_that_gave_up_has_exited() {
        let (yes, no) = (true, false);
        for (steps, expected) in [
            ("fatal begin fatal heal", &[no, yes][..]),
            ("begin fatal heal later fatal exit", &[yes, yes, yes]),
            ("begin heal fatal exit", &[yes, yes]),
            ("begin heal fatal kill", &[yes]),
            ("begin kill start heal fatal exit", &[yes, yes]),
            ("begin fatal heal fatal", &[yes, yes]),
            ("begin exit restart heal fatal exit", &[no, yes, yes]),
            // The next process has no excuse.
            ("begin heal exit fatal exit", &[yes, no, no]),
            ("begin fatal exit heal fatal", &[yes, no, no]),
            ("begin fatal heal kill fatal", &[yes, no]),
            ("begin kill heal start fatal exit", &[no, no]),
            // Nor has one that lived on, or was not hit.
            ("begin heal fatal", &[no]),
            ("begin fatal heal later fatal", &[yes, no]),
            ("begin fatal heal much-later fatal exit", &[yes, no, no]),
            ("begin heal later fatal exit", &[no, no]),
            ("begin missed fatal exit", &[no, no]),
            // A failpoint excuses only its own crash.
            ("arm fatal crashed fatal exit", &[yes, no, no]),
            ("arm fatal slept", &[no]),
            ("begin arm fatal slept heal", &[yes]),
        ] {
            assert_eq!(play(steps), expected, "{steps}");
        }
    }
}
