//! Decides what each exit of a node, and each crash report in its logs, means for the verdict.

#[cfg(test)]
mod tests;

use std::collections::BTreeMap;

use cluster::crash::{Class, Crash};
use faults::evidence::{DiskHits, Parameters, became_ready, empties_nodes};
use faults::kinds::Kind;
use histories::{Event, FaultSpan, History};
use serde::{Deserialize, Serialize};

use super::accepted;
use super::checks::node_exits::{NOTICED_LIMIT_NS, has_crashed, may_end};
use crate::notes::incidents::{LoggedCrash, NodeExit};
use crate::notes::roles::RoleChange;
use crate::notes::watch::Checkpoint;
use crate::notes::{Note, Noted};
use crate::plan::accepted::Accepted;
use crate::symptom::SymptomKind;
use crate::units::amount;

/// After a fault, a joining node may find no peer for this long, since they may have to start.
const PEERS_RETURN_NS: u64 = 10_000_000_000;

/// What a crash or another exit means for the verdict, the gravest first.
#[derive(
    Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize, strum::Display,
)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Standing {
    #[strum(to_string = "crash")]
    Violation,
    /// It may not be the system's doing.
    #[strum(to_string = "unexplained exit")]
    Unexplained,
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
    /// The fault under which a correct node could have stopped.
    pub fault: Option<&'a FaultSpan>,
    /// An earlier fault after which a crash proves nothing.
    pub doubt: Option<&'a FaultSpan>,
}

impl<'a> Incident<'a> {
    /// Returns all incidents of a run, in order of time.
    pub fn all(nemesis: &[Event], faults: &'a [FaultSpan]) -> Vec<Self> {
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
        let exits = exits
            .into_iter()
            .map(|exit| Incident::of_exit(exit, nemesis, faults));
        let logged = logged
            .into_iter()
            .map(|report| Incident::of_report(report, faults));
        let mut all = Vec::from_iter(exits.chain(logged));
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

    pub fn is_named_by(&self, entry: &Accepted, faults: &[FaultSpan]) -> bool {
        accepted::names(
            entry,
            &SymptomKind::Crash.with_site(self.identity()),
            self.at_ns,
            faults,
        )
    }

    fn of_exit(noted: Noted<NodeExit>, nemesis: &[Event], faults: &'a [FaultSpan]) -> Self {
        let fault = faults.iter().find(|fault| justifies(fault, &noted));
        let fault = fault.or_else(|| hindrance_of_newcomer(nemesis, faults, &noted));
        let note = noted.note.unwrap_or_else(|value| NodeExit {
            text: value.to_string(),
            ..NodeExit::default()
        });
        let doubt = faults
            .iter()
            .find(|fault| voids_promises(fault, &note.node, noted.index));
        let standing = match note.crash.as_ref().map(|crash| crash.class) {
            _ if fault.is_some_and(|fault| has_crashed(fault, &note.node)) => Standing::Failpoint,
            _ if note.restarted.is_some() => Standing::RestartPolicy,
            _ if note.is_tolerated => Standing::Pattern,
            Some(Class::MemoryError) => Standing::Violation,
            _ if fault.is_some() => Standing::Fault,
            None | Some(Class::Exhaustion) => Standing::Unexplained,
            Some(_) if doubt.is_some() => Standing::Unexplained,
            Some(_) => Standing::Violation,
        };
        Incident {
            at_ns: noted.time_ns,
            count: 1,
            note,
            standing,
            fault,
            doubt,
        }
    }

    fn of_report(report: LoggedCrash, faults: &'a [FaultSpan]) -> Self {
        let at_ns = time_ns(&report);
        let is_ordered = |fault: &FaultSpan| {
            has_crashed(fault, &report.node)
                && fault.begin.zip(fault.heal).is_some_and(|(begin, heal)| {
                    (begin.time_ns..heal.time_ns.saturating_add(NOTICED_LIMIT_NS)).contains(&at_ns)
                })
        };
        let standing = match report.crash.class {
            _ if report.is_tolerated => Standing::Pattern,
            Class::MemoryError => Standing::Violation,
            Class::Stop if faults.iter().any(is_ordered) => Standing::Failpoint,
            _ => Standing::Logged,
        };
        let note = NodeExit {
            text: format!("{} has this report:{}", report.log, report.quote),
            node: report.node,
            crash: Some(report.crash),
            ..NodeExit::default()
        };
        Incident {
            at_ns,
            count: report.count,
            note,
            standing,
            fault: None,
            doubt: None,
        }
    }

    /// Says what happened, in one line.
    pub fn headline(&self) -> String {
        match (&self.note.crash, self.note.code) {
            (Some(crash), Some(_)) => format!("{} crashed: {crash}", self.note.node),
            (Some(crash), None) => format!("{} reported {crash}", self.note.node),
            (None, _) => self.note.summary().to_owned(),
        }
    }

    /// Returns what it shares with its other occurrences, on any node and in any run.
    pub fn identity(&self) -> String {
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
        exit.is_tolerated |= report.is_tolerated;
        exit.text = format!("{}; {} has:{}", exit.summary(), report.log, report.quote);
        return true;
    }
    // One crash brings others with it, as when a panic poisons a lock.
    exit.crash.is_some() && report.crash.class != Class::MemoryError
}

/// Returns whether a correct node may stop on purpose under this fault, at the time of the exit.
fn justifies(fault: &FaultSpan, exit: &Noted<NodeExit>) -> bool {
    let Ok(NodeExit { node, died_of, .. }) = &exit.note else {
        return false;
    };
    // A node can see a full disk without a failed call, but not a broken one.
    let has_missed = *fault.kind == *Kind::IoError.name()
        && DiskHits::on(node, &fault.heal_evidence).is_some_and(|disk| disk.hits == 0);
    may_end(fault, node, exit) && !has_missed || *died_of == Some(fault.id)
}

/// Returns a fault under which a node that was not yet a member exited without a crash. It may have to
/// ask its peers before it can start at all, and give up if they do not answer.
fn hindrance_of_newcomer<'a>(
    nemesis: &[Event],
    faults: &'a [FaultSpan],
    exit: &Noted<NodeExit>,
) -> Option<&'a FaultSpan> {
    let NodeExit { node, .. } = exit
        .note
        .as_ref()
        .ok()
        .filter(|note| note.crash.is_none())?;
    let mut earlier = faults
        .iter()
        .filter(|fault| fault.begin.is_some_and(|begin| begin.index < exit.index));
    let is_recent = |fault: &FaultSpan, limit_ns: u64| {
        (fault.heal).is_none_or(|heal| exit.time_ns <= heal.time_ns.saturating_add(limit_ns))
    };
    let renews_it = |fault: &FaultSpan| {
        empties_nodes(fault) && fault.targets.iter().any(|target| **target == **node)
    };
    let renewal = earlier.clone().rfind(|fault| renews_it(fault));
    match renewal.is_some_and(|renewal| !has_joined(nemesis, renewal, node, exit.index)) {
        true => earlier.rfind(|fault| !renews_it(fault) && is_recent(fault, PEERS_RETURN_NS)),
        false => earlier.find(|fault| {
            Parameters::of(&fault.parameters).first_start && is_recent(fault, NOTICED_LIMIT_NS)
        }),
    }
}

/// Returns whether a node that this fault emptied was seen to serve before the event with this index.
fn has_joined(nemesis: &[Event], renewal: &FaultSpan, node: &str, index: u64) -> bool {
    let Some(heal) = renewal.heal.filter(|heal| heal.index < index) else {
        return false;
    };
    let is_between = |other: u64| (heal.index..index).contains(&other);
    let is_answer = |poll: RoleChange| poll.node.as_deref() == Some(node) && poll.leads.is_some();
    became_ready(renewal, node)
        || Checkpoint::all(nemesis).any(|checkpoint| is_between(checkpoint.index))
        || RoleChange::all(nemesis)
            .any(|poll| is_between(poll.index) && poll.ok().is_some_and(is_answer))
}

/// Returns whether the fault broke what even a correct node relies on, before this event. A leader
/// may assert that its followers keep what they have synced, and an old version may refuse new data.
fn voids_promises(fault: &FaultSpan, node: &str, index: u64) -> bool {
    let has_begun = fault
        .begin
        .or(fault.inject)
        .is_some_and(|begin| begin.index < index);
    has_begun
        && match fault.kind.parse() {
            Ok(Kind::Rollback) => {
                fault.targets.contains(&node.into())
                    && fault.heal.is_none_or(|heal| heal.index > index)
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
    pub fn of(history: &History) -> Vec<Self> {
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
    pub fn sum(counts: impl Iterator<Item = Self>) -> Vec<Self> {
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
