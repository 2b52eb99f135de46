//! Decides what each exit of a node, and each crash report in its logs, means for the verdict.

pub(crate) mod cause;
#[cfg(test)]
mod tests;

use std::collections::BTreeMap;

use cluster::crash::{Class, Crash, Fate, pattern_for};
use faults::kinds::{FaultError, Kind};
use histories::{Event, FaultSpan, History};
use serde::{Deserialize, Serialize};

use super::accepted;
use crate::judge::spans::begin_ns;
use crate::notes::incidents::{LoggedCrash, NodeExit};
use crate::notes::{Note, Noted};
use crate::plan::accepted::Accepted;
use crate::symptom::SymptomKind;
use crate::units::amount;
use cause::{Cause, NOTICED_LIMIT_NS, hindrance_of_newcomer, is_in_force};

/// The status of a process that the kernel has killed for lack of memory.
const KILLED: i32 = 128 + 9;

/// What a crash or another exit means for the verdict, the gravest first.
#[derive(
    Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize, strum::Display,
)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Standing {
    #[strum(to_string = "crash")]
    Violation,
    /// It may not be the system's doing, or the program may have caught it.
    #[strum(to_string = "unexplained")]
    Unexplained,
    /// The program caught it.
    #[strum(to_string = "reported without an unexpected exit")]
    Logged,
    #[strum(to_string = "accepted crash")]
    Accepted,
    #[strum(to_string = "tolerated by the definition")]
    Pattern,
    #[strum(to_string = "tolerated by the restart policy")]
    RestartPolicy,
    #[strum(to_string = "tolerated under a fault")]
    Fault,
    #[strum(to_string = "tolerated at a failpoint")]
    Failpoint,
}

/// An exit, or the reports of one crash that came without an exit.
pub(crate) struct Incident<'a> {
    pub at_ns: u64,
    pub count: u64,
    pub note: NodeExit,
    pub standing: Standing,
    /// What became of the thread, if the node did not exit.
    pub fate: Fate,
    /// The fault that caused it, or may have.
    pub fault: Option<&'a FaultSpan>,
}

impl<'a> Incident<'a> {
    /// Returns all incidents of a run, in order of time.
    pub(crate) fn all(nemesis: &[Event], faults: &'a [FaultSpan]) -> Vec<Self> {
        let (mut logged, mut exits) = (Vec::new(), Vec::from_iter(NodeExit::all(nemesis)));
        for Noted {
            index,
            time_ns,
            note,
        } in LoggedCrash::all(nemesis)
        {
            match note {
                Ok(report) => logged.push(report),
                Err(value) => exits.push(Noted {
                    index,
                    time_ns,
                    note: Err(value),
                }),
            }
        }
        logged.retain(|report| !exits.iter_mut().any(|exit| absorbs(exit, report)));
        let exits = exits.into_iter();
        let mut all = Vec::from_iter(exits.map(|exit| Incident::of_exit(exit, nemesis, faults)));
        logged.sort_by_key(|report| (report.crash.is_sequel(), report.at_ms));
        for report in logged {
            let report = Incident::of_report(report, faults);
            if !all.iter().any(|first| report.follows_from(first)) {
                all.push(report);
            }
        }
        all.sort_by_key(|incident| incident.at_ns);
        let entries = accepted::listed(nemesis);
        for incident in all
            .iter_mut()
            .filter(|incident| incident.standing <= Standing::Unexplained)
        {
            if entries
                .iter()
                .any(|entry| incident.is_named_by(entry, faults))
            {
                incident.standing = Standing::Accepted;
            }
        }
        all
    }

    pub(crate) fn is_named_by(&self, entry: &Accepted, faults: &[FaultSpan]) -> bool {
        accepted::names(
            entry,
            &SymptomKind::Crash.with_site(self.identity()),
            self.at_ns,
            faults,
        )
    }

    fn of_exit(noted: Noted<NodeExit>, nemesis: &[Event], faults: &'a [FaultSpan]) -> Self {
        let when = Noted {
            index: noted.index,
            time_ns: noted.time_ns,
            note: Ok(()),
        };
        let note = noted.note.unwrap_or_else(|value| NodeExit {
            text: value.to_string(),
            ..NodeExit::default()
        });
        let is_active = |fault: &FaultSpan| is_in_force(fault, &note.node, &when);
        let mut named = note.last_errors.clone();
        named.extend(note.crash.iter().flat_map(Crash::named));
        named.extend((note.code == Some(KILLED)).then_some(FaultError::NoMemory));
        // A node may take long to shut down after its last error.
        if faults.iter().any(is_active) {
            named.extend(note.error.iter().flat_map(Crash::named));
        }
        let hits = (faults.iter()).filter(|it| is_active(it) || note.died_of == Some(it.id));
        let mut cause = Cause::among(hits, &note.node, &named);
        if note.crash.is_none() && named.contains(&FaultError::Unreachable) {
            let hindrance = hindrance_of_newcomer(nemesis, faults, &note.node, &when);
            cause = hindrance.map(|fault| (Cause::Named, fault)).or(cause);
        }
        Incident::judged(note, when.time_ns, Fate::Died, cause, faults)
    }

    fn of_report(report: LoggedCrash, faults: &'a [FaultSpan]) -> Self {
        let hits = faults.iter().filter(|it| report.faults.contains(&it.id));
        let cause = Cause::among(hits, &report.node, &report.crash.named());
        let at_ns = time_ns(&report);
        let note = NodeExit {
            text: format!("{} has this report:{}", report.log, report.quote),
            node: report.node,
            crash: Some(report.crash),
            is_tolerated: report.is_tolerated,
            ..NodeExit::default()
        };
        Incident {
            count: report.count,
            ..Incident::judged(note, at_ns, report.fate, cause, faults)
        }
    }

    fn judged(
        note: NodeExit,
        at_ns: u64,
        fate: Fate,
        cause: Option<(Cause, &'a FaultSpan)>,
        faults: &'a [FaultSpan],
    ) -> Self {
        let cause = cause.or_else(|| {
            let doubt = faults
                .iter()
                .find(|it| voids_promises(it, &note.node, at_ns))?;
            Some((Cause::Possible, doubt))
        });
        let class = note.crash.as_ref().map(|crash| crash.class);
        let standing = match (class, cause.map(|(cause, _)| cause)) {
            _ if note.is_tolerated => Standing::Pattern,
            (Some(Class::MemoryError | Class::Warning), _) => Standing::Violation,
            (_, Some(Cause::Ordered)) => Standing::Failpoint,
            (_, Some(Cause::Named)) => Standing::Fault,
            (None, _) if note.restarted.is_some() => Standing::RestartPolicy,
            _ if fate == Fate::Recovered => Standing::Logged,
            (Some(Class::Stop), None) if fate == Fate::Died => Standing::Violation,
            _ => Standing::Unexplained,
        };
        Incident {
            at_ns,
            count: 1,
            note,
            standing,
            fate,
            fault: cause.map(|(_, fault)| fault),
        }
    }

    /// Returns whether one crash has brought this report with it, as when a panic poisons a lock.
    fn follows_from(&self, first: &Self) -> bool {
        let is_near = first.note.node == self.note.node
            && first.at_ns.abs_diff(self.at_ns) <= NOTICED_LIMIT_NS;
        let is_fatal = first.note.code.is_some() && first.standing == Standing::Violation;
        let stop = self
            .note
            .crash
            .as_ref()
            .filter(|it| it.class == Class::Stop);
        is_near && stop.is_some_and(|crash| is_fatal || crash.is_sequel())
    }

    /// Returns whether a restart followed it, and nothing else needs to be said of it.
    pub(crate) fn is_counted_as_restart(&self) -> bool {
        self.note.restarted.is_some() && self.standing > Standing::Unexplained
    }

    /// Returns the pattern for `crashes.tolerate` that matches it.
    pub(crate) fn pattern(&self) -> Option<String> {
        match self.note.crash.as_ref().or(self.note.error.as_ref()) {
            Some(crash) => Some(pattern_for(&crash.to_string())),
            None => Some(format!(r"^exit status {}\b", self.note.code?)),
        }
    }

    /// Says what happened, in one line.
    pub(crate) fn headline(&self) -> String {
        match (&self.note.crash, self.note.code) {
            (Some(crash), Some(_)) => format!("{} crashed: {crash}", self.note.node),
            (Some(crash), None) => format!("{} reported {crash}", self.note.node),
            (None, _) => self.note.summary().to_owned(),
        }
    }

    /// Returns what it shares with its other occurrences, on any node and in any run.
    pub(crate) fn identity(&self) -> String {
        match (&self.note.crash, self.note.code) {
            (Some(crash), _) => crash.identity(),
            (None, Some(code)) => format!("exit status {code}"),
            (None, None) => self.note.summary().to_owned(),
        }
    }
}

fn time_ns(report: &LoggedCrash) -> u64 {
    report.at_ms.saturating_mul(1_000_000)
}

/// Returns whether a report belongs to this exit. It may give the exit its crash, since the exit knows
/// only the last lines of the standard streams, and a signal handler can print many.
fn absorbs(noted: &mut Noted<NodeExit>, report: &LoggedCrash) -> bool {
    let Some(exit) = noted
        .note
        .as_mut()
        .ok()
        .filter(|exit| exit.node == report.node)
    else {
        return false;
    };
    if exit.crash.as_ref().map(Crash::identity) == Some(report.crash.identity()) {
        return true;
    }
    let is_near = noted.time_ns.abs_diff(time_ns(report)) <= NOTICED_LIMIT_NS;
    if !is_near || report.crash.class == Class::Warning {
        return false;
    }
    let says_more = match &exit.crash {
        None => !report.is_in_stream && exit.code.is_some_and(|code| code < 128),
        Some(crash) => crash.frame.is_none() && crash.class == report.crash.class,
    };
    if says_more {
        exit.crash = Some(report.crash.clone());
        exit.last_errors.clear();
        exit.is_tolerated |= report.is_tolerated;
        exit.text = format!("{}; {} has:{}", exit.summary(), report.log, report.quote);
    }
    says_more
}

/// Returns whether the fault broke what even a correct node relies on, before this time. A leader
/// may assert that its followers keep what they have synced, and an old version may refuse new data.
fn voids_promises(fault: &FaultSpan, node: &str, at_ns: u64) -> bool {
    begin_ns(fault) <= at_ns
        && match fault.kind.parse() {
            Ok(Kind::Rollback) => {
                fault.targets.contains(&node.into())
                    && fault.heal.is_none_or(|heal| heal.time_ns > at_ns)
            }
            kind => kind.is_ok_and(Kind::loses_synced_data) && fault.effective != Some(false),
        }
}

/// How often one crash had one standing.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct CrashCount {
    pub identity: String,
    pub standing: Standing,
    pub count: u64,
}

impl CrashCount {
    pub(crate) fn of(history: &History) -> Vec<Self> {
        if history.header.run.is_none() {
            return Vec::new();
        }
        let (nemesis, faults) = (Vec::from_iter(history.events.nemesis()), history.faults());
        CrashCount::sum(
            Incident::all(&nemesis, &faults)
                .iter()
                .map(|incident| CrashCount {
                    identity: incident.identity(),
                    standing: incident.standing,
                    count: incident.count,
                }),
        )
    }

    /// Adds up equal crashes. The gravest come first.
    pub(crate) fn sum(counts: impl Iterator<Item = Self>) -> Vec<Self> {
        let mut sums: BTreeMap<_, u64> = BTreeMap::new();
        for CrashCount {
            identity,
            standing,
            count,
        } in counts
        {
            let sum = sums.entry((standing, identity)).or_default();
            *sum = sum.saturating_add(count);
        }
        let sums = sums.into_iter();
        sums.map(|((standing, identity), count)| CrashCount {
            identity,
            standing,
            count,
        })
        .collect()
    }
}

impl std::fmt::Display for CrashCount {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(
            f,
            "{}, {}: {}",
            self.standing,
            amount(self.count, "time"),
            self.identity
        )
    }
}
