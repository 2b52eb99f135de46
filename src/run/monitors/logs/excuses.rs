//! Follows which processes were hit by a fault under which a correct node may give up, such as a failed
//! fsync, and which errors they logged. The judge decides whether that excuses a failure.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, Instant};

use faults::evidence::DiskHits;
use faults::kinds::{FailpointAction, FaultError, Kind};
use histories::{Fault, FaultPhase, from_value};
use parking_lot::Mutex;

/// An error that a node logged this shortly before its exit is taken for the reason.
const LAST_WORDS_LIMIT: Duration = Duration::from_secs(2);

/// The faults that may crash a node, with the parts of its logs that they cover.
#[derive(Debug, Default)]
pub(crate) struct Excuses {
    all: Mutex<Vec<Excuse>>,
    /// When each node's current process last named each error.
    named: Mutex<BTreeMap<String, BTreeMap<FaultError, Instant>>>,
}

/// One fault on one node.
#[derive(Debug)]
struct Excuse {
    fault: u64,
    kind: Kind,
    node: Arc<str>,
    /// What each log gained from the fault's beginning until the last process that it hit had ended.
    parts: BTreeMap<PathBuf, Range<u64>>,
    process: Process,
    /// Whether it is a failpoint that is to crash the node.
    orders_crash: bool,
    /// Whether it exited after the healing, which therefore did not start it again.
    awaits_start: bool,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Process {
    UnderFault,
    /// It has ended under the fault, which may yet hit the next one.
    Down,
    /// It was hit, and still ran when the fault was healed.
    Outlived,
    /// It has ended, or the fault never hit it.
    Beyond,
}

impl Excuses {
    /// Takes in a fault's event. `logs` gives the logs of a node.
    pub(crate) fn note(&self, fault: &Fault, logs: impl Fn(&str) -> Vec<PathBuf>) {
        let Ok(kind) = fault.kind.parse::<Kind>() else {
            return;
        };
        let mut excuses = self.all.lock();
        let is_new = excuses.iter().all(|it| it.fault != fault.id);
        if kind.may_excuse_exits() && is_new && fault.phase != FaultPhase::Error {
            let action = fault.parameters.get("action").and_then(from_value);
            excuses.extend(fault.targets.iter().map(|node| {
                let parts = logs(node).into_iter().map(|log| {
                    let length = length(&log);
                    (log, length..u64::MAX)
                });
                Excuse {
                    fault: fault.id,
                    kind,
                    node: node.clone(),
                    parts: parts.collect(),
                    process: Process::UnderFault,
                    orders_crash: action == Some(FailpointAction::Crash),
                    awaits_start: false,
                }
            }));
        }
        let is_effective = fault.effective == Some(true);
        for excuse in excuses.iter_mut() {
            // The damage of a flipped bit is never healed.
            if excuse.fault == fault.id && fault.phase == FaultPhase::Heal && !kind.damage_lasts() {
                let disk = DiskHits::on(&excuse.node, &fault.evidence);
                // The healing of a failpoint has ended the process that it hit.
                let may_die = is_effective && !kind.needs_failpoints();
                excuse.heal(may_die && disk.is_none_or(|it| it.hits > 0));
            } else if fault.targets.contains(&excuse.node) {
                if kind.ends_nodes() && is_effective {
                    excuse.end();
                }
                let starts = kind.ends_nodes() || kind.may_end_nodes();
                if starts && fault.phase == FaultPhase::Heal && excuse.process == Process::Down {
                    excuse.process = Process::UnderFault;
                }
            }
        }
    }

    /// Returns the fault that is to crash the node's process at a failpoint. Only its healing tells
    /// whether it did.
    pub(crate) fn ordered_crash(&self, node: &str) -> Option<u64> {
        let excuses = self.all.lock();
        let mut armed = (excuses.iter()).filter(|it| it.process == Process::UnderFault);
        Some(armed.find(|it| it.orders_crash && *it.node == *node)?.fault)
    }

    /// Takes in that a node has exited. Returns the latest healed fault that had hit its process, if any.
    pub(crate) fn note_exit(&self, node: &str) -> Option<u64> {
        let mut cause = None;
        for excuse in self.all.lock().iter_mut().filter(|it| *it.node == *node) {
            if excuse.end() {
                excuse.awaits_start = true;
                cause = Some(excuse.fault);
            }
        }
        cause
    }

    /// Takes in that a supervisor starts the node that has exited. A fault may hit it again.
    pub(crate) fn note_restart(&self, node: &str) {
        for excuse in self.all.lock().iter_mut().filter(|it| *it.node == *node) {
            excuse.awaits_start = false;
            if excuse.process == Process::Down {
                excuse.process = Process::UnderFault;
            }
        }
    }

    /// Returns whether a fault that may end the node is in force, or has damaged its files.
    pub(crate) fn may_end(&self, node: &str) -> bool {
        let is_in_force =
            |excuse: &Excuse| matches!(excuse.process, Process::UnderFault | Process::Down);
        let excuses = self.all.lock();
        excuses
            .iter()
            .any(|excuse| *excuse.node == *node && is_in_force(excuse))
    }

    /// Returns whether a fault has damaged the node's files for good.
    pub(crate) fn is_damaged(&self, node: &str) -> bool {
        let excuses = self.all.lock();
        (excuses.iter()).any(|it| it.kind.damage_lasts() && *it.node == *node)
    }

    /// Returns whether a node has died of a healed fault and was not taken yet.
    pub(crate) fn has_dead(&self) -> bool {
        self.all.lock().iter().any(|it| it.awaits_start)
    }

    /// Returns those nodes, to be started again.
    pub(crate) fn take_dead(&self) -> Vec<Arc<str>> {
        let mut excuses = self.all.lock();
        let take = |it: &mut Excuse| std::mem::take(&mut it.awaits_start).then(|| it.node.clone());
        excuses.iter_mut().filter_map(take).collect()
    }

    /// Returns the faults that had hit the process that wrote at this offset of a log.
    pub(super) fn faults_at(&self, log: &Path, offset: u64) -> Vec<u64> {
        let covers = |it: &&Excuse| it.parts.get(log).is_some_and(|part| part.contains(&offset));
        let excuses = self.all.lock();
        excuses.iter().filter(covers).map(|it| it.fault).collect()
    }

    /// Takes in the errors that a line of a node names.
    pub(super) fn note_errors(&self, node: &str, errors: BTreeSet<FaultError>, now: Instant) {
        for error in errors {
            let mut named = self.named.lock();
            named.entry(node.to_owned()).or_default().insert(error, now);
        }
    }

    /// Returns the errors that a node named just before its exit.
    pub(crate) fn take_last_errors(&self, node: &str, now: Instant) -> BTreeSet<FaultError> {
        let mut named = self.named.lock().remove(node).unwrap_or_default();
        named.retain(|_, at| now.saturating_duration_since(*at) <= LAST_WORDS_LIMIT);
        named.into_keys().collect()
    }
}

impl Excuse {
    fn heal(&mut self, was_hit: bool) {
        match was_hit && self.process == Process::UnderFault {
            true => self.process = Process::Outlived,
            false => self.close(),
        }
    }

    /// Notes the end of the process. Returns whether it had outlived the fault.
    fn end(&mut self) -> bool {
        let has_outlived = self.process == Process::Outlived;
        match self.process {
            Process::UnderFault => self.process = Process::Down,
            Process::Outlived => self.close(),
            Process::Down | Process::Beyond => {}
        }
        has_outlived
    }

    fn close(&mut self) {
        self.process = Process::Beyond;
        for (log, part) in &mut self.parts {
            part.end = part.end.min(length(log));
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

    /// Plays steps on n1, and returns for each `fatal` and `exit` whether the fault had hit its process.
    /// The judge finds by itself the fault that is in force at an exit.
    fn play(steps: &str) -> Vec<bool> {
        let mut log = tempfile::NamedTempFile::new().unwrap();
        let (excuses, mut found) = (Excuses::default(), Vec::new());
        let path = log.path().to_owned();
        let note = |id, kind: &str, phase, hits: i64| {
            let evidence = histories::edn::parse_value(&format!("{{:hits {hits}}}")).unwrap();
            let fault = Fault {
                id,
                kind: kind.into(),
                phase,
                targets: vec!["n1".into()],
                parameters: Value::Nil,
                evidence: Value::Map(vec![("n1".into(), evidence)]),
                effective: Some(true),
            };
            excuses.note(&fault, |_| vec![path.clone()]);
        };
        for step in steps.split(' ') {
            match step {
                "begin" => note(1, "io-error", FaultPhase::Begin, 0),
                "heal" => note(1, "io-error", FaultPhase::Heal, 1),
                "missed" => note(1, "io-error", FaultPhase::Heal, 0),
                "arm" => note(3, "failpoint", FaultPhase::Begin, 0),
                "crashed" => note(3, "failpoint", FaultPhase::Heal, 1),
                "kill" => note(2, "kill", FaultPhase::Inject, 0),
                "start" => note(2, "kill", FaultPhase::Heal, 0),
                "restart" => excuses.note_restart("n1"),
                "exit" => {
                    let was_hit = excuses.note_exit("n1").is_some();
                    assert_eq!(excuses.take_dead().len(), usize::from(was_hit));
                    found.push(Err(was_hit));
                }
                _ => {
                    found.push(Ok(length(&path)));
                    writeln!(log, "{step}").unwrap();
                }
            }
        }
        let was_hit = |offset| !excuses.faults_at(&path, offset).is_empty();
        let found = found.into_iter();
        found
            .map(|it| it.map_or_else(|exit| exit, was_hit))
            .collect()
    }

    #[test]
    fn a_fault_covers_the_process_that_it_hit_until_that_ends() {
        let (yes, no) = (true, false);
        for (steps, expected) in [
            ("fatal begin fatal heal", &[no, yes][..]),
            ("begin heal fatal exit", &[yes, yes]),
            ("begin heal fatal kill", &[yes]),
            ("begin kill start heal fatal exit", &[yes, yes]),
            ("begin exit restart heal fatal exit", &[no, yes, yes]),
            // The next process was not hit.
            ("begin heal exit fatal exit", &[yes, no, no]),
            ("begin fatal exit heal fatal", &[yes, no, no]),
            ("begin fatal heal kill fatal", &[yes, no]),
            ("begin kill heal start fatal exit", &[no, no]),
            ("begin missed fatal exit", &[no, no]),
            ("arm fatal crashed fatal exit", &[yes, no, no]),
        ] {
            assert_eq!(play(steps), expected, "{steps}");
        }
    }

    #[test]
    fn only_the_last_words_of_a_process_give_the_reason_for_its_exit() {
        let (excuses, begun) = (Excuses::default(), Instant::now());
        let later = begun + 2 * LAST_WORDS_LIMIT;
        excuses.note_errors("n1", [FaultError::Io].into(), begun);
        excuses.note_errors("n1", [FaultError::NoSpace].into(), later);
        excuses.note_errors("n2", [FaultError::Damage].into(), later);
        assert_eq!(
            excuses.take_last_errors("n1", later),
            [FaultError::NoSpace].into()
        );
        assert_eq!(excuses.take_last_errors("n1", later), [].into());
    }
}
