//! Checks that an undisturbed majority served, also while faults kept the other nodes away.

#[cfg(test)]
mod tests;
mod troubles;
mod windows;

use std::collections::BTreeMap;
use std::ops::Range;

use checkers::Verdict;
use checkers::results::{Check, Concern};
use histories::FaultSpan;

use super::{Checker, Method, Obligation, groups};
use crate::judge::obligations::waived;
use crate::judge::record::Record;
use crate::judge::rules::{Missed, stalled};
use crate::judge::spans::overlaps;
use crate::notes::groups::{Group, Within, in_raft_group, label};
use crate::notes::roles::Roles;
use crate::notes::stall::Stall;
use crate::notes::watch::{Checkpoint, Liveness, Outage};
use crate::plan::limits::Basis;
use crate::units::{NS_PER_MS, amount, seconds, span};
use windows::{Others, Window};

pub(crate) const NAME: &str = "liveness";

pub(super) const CHECK: Checker = Checker {
    name: NAME,
    applies: |record| record.has::<Liveness>(),
    concern: Some((Verdict::Invalid, Concern::Liveness)),
    discharges: Some(Obligation::Liveness),
    method: Method::Read(liveness),
};

/// Each node of the majority must have been asked this often. Perhaps only one could have served.
const ASKED_MIN: u64 = 3;
/// An outage whose last step is this near to the end of its window was not ended by the cluster.
const STEP_MAX_MS: u64 = 1_000;
/// A standstill is reported from this fraction of the limit on: by default, two election timeouts or more.
const STANDSTILLS_PER_LIMIT: u64 = 10;
const UNJUDGED_SHOWN_MAX: usize = 5;

/// The cluster, which must take updates, or one of its Raft groups, which must have a leader.
struct Subject<'a> {
    raft_group: Option<&'a str>,
    roles: &'a Roles,
}

/// The part of an outage that lies in one window.
struct Wait {
    /// The majority, and how often each of its nodes was asked in vain.
    nodes: Vec<(String, u64)>,
    time_ms: Range<u64>,
    stall: Stall,
    /// Whether each node was asked often enough, and once more after the limit.
    was_asked: bool,
    /// Whether it lasted to the end of its window.
    is_open: bool,
    others: Others,
}

fn liveness(record: &Record<'_>) -> Option<Check> {
    let steps = (record.notes::<Outage>()).map(|it| Some((in_ms(it.time_ns), it.ok()?)));
    let (Some(steps), Some(noted)) = (steps.collect::<Option<Vec<_>>>(), record.note()) else {
        return Some(Check::unknown(NAME, "its notes are malformed"));
    };
    let mut subjects = BTreeMap::from([(None, Vec::new())]);
    for (at_ms, step) in steps {
        subjects
            .entry(step.raft_group.clone())
            .or_default()
            .push((at_ms, step));
    }
    let main = Group::main(&record.nemesis);
    groups::join(subjects.iter().filter_map(|(name, steps)| {
        let own_roles = |name| Roles::of_group(&record.nemesis, &main.seen(Within::One(name)));
        let own_roles = name.clone().map(own_roles);
        let subject = Subject {
            raft_group: name.as_deref(),
            roles: own_roles.as_ref().unwrap_or(&record.roles),
        };
        Some((
            label(None, name.as_deref()),
            of_subject(record, &noted, &subject, steps)?,
        ))
    }))
}

fn of_subject(
    record: &Record<'_>,
    noted: &Liveness,
    subject: &Subject<'_>,
    steps: &[(u64, Outage)],
) -> Option<Check> {
    let (nodes, Liveness { limit_ms, .. }) = (&served_nodes(record)?, noted);
    let windows = troubles::windows_of(record, subject.roles, nodes, noted);
    let (wanted, missed) = subject.words();
    let outages = steps.chunk_by(|one, next| one.1.since_ms == next.1.since_ms);
    let waits = outages.clone().flat_map(|steps| {
        (windows.iter()).filter_map(|window| Wait::of(steps, window, nodes, *limit_ms))
    });
    let (waits, unpromised): (Vec<_>, Vec<_>) =
        waits.partition(|wait| wait.others != Others::Hung || noted.covers_hung_disks);
    let late = waits.iter().filter(|it| it.stall.waited_ms >= *limit_ms);
    let judged = late.map(|wait| wait.judge(record, noted, subject));
    // The first of the worst.
    let worst = judged.rev().max_by_key(|check| check.verdict);
    Some(worst.unwrap_or_else(|| {
        // Outages are recorded in steps, and a short one not at all.
        let longest = waits.iter().map(|it| it.stall.waited_ms).max();
        let limit = length(*limit_ms);
        let mut kept = format!("no undisturbed majority went {limit} without {wanted}");
        kept.extend(longest.map(|ms| format!("; the longest wait was about {}", length(ms))));
        let mut details = vec![kept];
        let times = outages.filter_map(|steps| Some(steps[0].1.since_ms..steps.last()?.0));
        let long = times.filter(|it| it.end.saturating_sub(it.start) >= *limit_ms);
        details.extend(long.take(UNJUDGED_SHOWN_MAX).map(|it| {
            let (from, to) = (time(it.start), time(it.end));
            format!(
                "not checked: {missed} from {from} to {to}, but no majority was known \
                 to be free of faults for that long"
            )
        }));
        let standstill = unpromised.iter().max_by_key(|wait| wait.stall.waited_ms);
        let check = standstill.and_then(|wait| wait.as_standstill(nodes, *limit_ms));
        check.unwrap_or(Check::valid(NAME)).with_details(details)
    }))
}

/// Returns a test of whether all nodes were up and in contact just before a time.
pub(super) fn was_sound(record: &Record<'_>) -> impl Fn(u64) -> bool {
    let nodes = served_nodes(record).unwrap_or_default();
    let noted = record.note().unwrap_or_default();
    let mut windows = troubles::windows_of(record, &record.roles, &nodes, &noted);
    windows.retain(|it| it.nodes.len() == nodes.len() && it.others == Others::Unheard);
    let passed = record.notes::<Checkpoint>();
    let passed = passed.filter(|it| it.note.as_ref().is_ok_and(|it| it.problem.is_none()));
    let passed_ns = Vec::from_iter(passed.map(|it| it.time_ns));
    move |at_ns| {
        let before_ns = at_ns.saturating_sub(NS_PER_MS);
        let is_calm_since = |since_ns: &u64| {
            let mut faults = record.faults.iter();
            !faults.any(|fault| overlaps(fault, *since_ns, before_ns))
        };
        (windows.iter()).any(|it| it.time_ms.contains(&in_ms(before_ns)))
            || passed_ns
                .iter()
                .rfind(|it| **it < at_ns)
                .is_some_and(is_calm_since)
    }
}

/// Returns the nodes that the clients talk to.
fn served_nodes(record: &Record<'_>) -> Option<Vec<String>> {
    let group = record.groups.iter().find(|it| it.has_clients)?;
    Some(group.among(&record.run?.nodes))
}

impl Subject<'_> {
    /// Returns what it owes, and what its outage means.
    fn words(&self) -> (&'static str, &'static str) {
        match self.raft_group {
            Some(_) => ("a leader", "no leader was seen"),
            None => ("an update", "no update succeeded"),
        }
    }
}

impl Wait {
    /// Returns `None` if no step of the outage ends in the window.
    fn of(steps: &[(u64, Outage)], window: &Window, all: &[String], limit_ms: u64) -> Option<Self> {
        let from_ms = window.time_ms.start.max(steps.first()?.1.since_ms);
        let mut nodes = Vec::from_iter(window.nodes.iter().map(|at| (all[*at].clone(), 0u64)));
        let mut is_asked_late = vec![false; nodes.len()];
        let (mut stall, mut to_ms) = (Stall::default(), None);
        let within = from_ms..window.time_ms.end;
        for (at_ms, step) in steps.iter().filter(|(at_ms, _)| within.contains(at_ms)) {
            to_ms = Some(*at_ms);
            stall.waited_ms = at_ms - from_ms;
            let lost_ms = stall.stalled_ms.saturating_add(step.lost_ms);
            stall.stalled_ms = lost_ms.min(stall.waited_ms);
            let is_late = stall.waited_ms - stall.stalled_ms >= limit_ms;
            for ((node, count), is_asked_late) in nodes.iter_mut().zip(&mut is_asked_late) {
                let failed = step.failed.get(node).copied().unwrap_or(0);
                *count = count.saturating_add(failed);
                *is_asked_late |= is_late && failed > 0;
            }
        }
        let to_ms = to_ms?;
        Some(Wait {
            was_asked: !is_asked_late.contains(&false) && nodes.iter().all(|it| it.1 >= ASKED_MIN),
            is_open: within.end - to_ms <= STEP_MAX_MS || steps.last()?.0 > to_ms,
            others: window.others,
            nodes,
            time_ms: from_ms..to_ms,
            stall,
        })
    }

    /// States how long a hung disk has stopped the cluster, if an election would have fitted in.
    fn as_standstill(&self, all: &[String], limit_ms: u64) -> Option<Check> {
        let is_hung = |node: &&String| self.nodes.iter().all(|(sound, _)| sound != *node);
        let reason = format!(
            "progress despite a hung disk: the cluster stood still for {} while the disk of {} hung{}",
            length(self.stall.waited_ms),
            Vec::from_iter(all.iter().filter(is_hung).cloned()).join(", "),
            if self.is_open {
                ", up to the fault's end"
            } else {
                ""
            }
        );
        (self.stall.waited_ms >= limit_ms / STANDSTILLS_PER_LIMIT).then(|| {
            waived(NAME, reason)
                .with_hint("`survives_hung_disk = true` under [liveness] requires progress")
        })
    }

    /// Judges a wait that took longer than the limit.
    fn judge(&self, record: &Record<'_>, noted: &Liveness, subject: &Subject<'_>) -> Check {
        let names = Vec::from_iter(self.nodes.iter().map(|(node, _)| &**node)).join(", ");
        let state = match self.others {
            Others::Unheard => "up, connected and undisturbed",
            Others::PartlyHeard => "up and connected under a partial partition",
            Others::Hung => "up and connected beside a hung disk",
        };
        let (_, missed) = subject.words();
        let found = format!(
            "the majority {names} was {state} from {} to {}, but {missed} \
             in these {} (limit {})",
            time(self.time_ms.start),
            time(self.time_ms.end),
            length(self.stall.waited_ms),
            length(noted.limit_ms),
        );
        let excused = |why: &str| Check::valid(NAME).with_details(vec![format!("{found}; {why}")]);
        let had_time = self.stall.waited_ms - self.stall.stalled_ms >= noted.limit_ms;
        let circumstances = self.circumstances(record, subject);
        match (had_time, self.was_asked) {
            (false, _) if !self.is_open => excused("a stall lengthened that limit"),
            (true, false) => excused("not checked, since clients did not ask each node"),
            (false, _) => {
                stalled(NAME, self.stall).with_details([vec![found], circumstances].concat())
            }
            (true, true) => {
                let missed = Missed {
                    stall: Some(self.stall),
                    basis: match noted.is_assumed {
                        true => Basis::Assumed,
                        false => Basis::Declared,
                    },
                    setting: "--liveness-limit",
                };
                let check = Check::invalid(NAME, found)
                    .with_hint("the nodes' logs may say why; --liveness-limit sets another limit");
                missed.judge(record, check.with_details(circumstances))
            }
        }
    }

    /// Describes the faults in force, and what each node of the majority did.
    fn circumstances(&self, record: &Record<'_>, subject: &Subject<'_>) -> Vec<String> {
        let is_active = |fault: &&FaultSpan| {
            let began = fault.begin.map(|it| in_ms(it.time_ns));
            let healed = fault.heal.map(|it| in_ms(it.time_ns));
            began.is_some_and(|it| it < self.time_ms.end)
                && healed.is_none_or(|it| it > self.time_ms.start)
        };
        let faults = record.faults.iter().filter(is_active).map(|fault| {
            let targets = fault.targets.join(", ");
            format!("under fault {} ({}) of {targets}", fault.id, fault.kind)
        });
        // The cluster's roles are those in the Raft group that the faults aimed at.
        let main = Group::main(&record.nemesis);
        let place = in_raft_group(main.raft_group().filter(|_| subject.raft_group.is_none()));
        let nodes = self.nodes.iter().map(|(node, count)| {
            let mut said = subject.roles.said.iter();
            let role = said.rfind(|it| it.node == *node && in_ms(it.at_ns) <= self.time_ms.end);
            let state = match role.filter(|it| it.answers) {
                Some(role) if role.leads => "led",
                Some(_) => "did not lead",
                None => "reported no role",
            };
            let term = role.and_then(|it| it.term);
            let term = term.map_or_else(String::new, |term| format!(", in term {term}"));
            let updates = amount(*count, "update");
            format!("{node} was asked for {updates}, and in the end {state}{term}{place}")
        });
        let promise = match self.others {
            Others::Unheard => None,
            Others::PartlyHeard => Some("pre-vote and check-quorum"),
            Others::Hung => Some("to survive a hung disk"),
        };
        let promise = promise.map(|what| format!("[liveness] of the definition promises {what}"));
        faults.chain(promise).chain(nodes).collect()
    }
}

fn in_ms(time_ns: u64) -> u64 {
    time_ns / NS_PER_MS
}

fn time(at_ms: u64) -> String {
    seconds(at_ms.saturating_mul(NS_PER_MS))
}

fn length(time_ms: u64) -> String {
    span(time_ms.saturating_mul(NS_PER_MS))
}
