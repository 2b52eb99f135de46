//! The finding about a cluster that made no progress.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use checkers::results::Check;
use faults::schedule::Event;
use histories::{Operation, Outcome};

use super::finding::Finding;
use super::scene::{Scene, end_ns};
use super::story::Line;
use crate::judge::checks::liveness;
use crate::judge::checks::recovery::has_recovered;
use crate::judge::values::{is_read, is_refused};
use crate::notes::Note;
use crate::notes::ending::{ReadBack, Recovery};
use crate::notes::roles::Leader;
use crate::notes::watch::Outage;
use crate::symptom::SymptomKind;
use crate::symptom::constant_words;
use crate::terminal::shortened;
use crate::units::span;

const ERROR_COLUMNS_MAX: usize = 120;

pub(super) fn no_progress(scene: &Scene<'_>, check: &Check) -> Finding {
    if let Some(finding) = no_reads(scene).filter(|_| check.name != liveness::NAME) {
        return finding;
    }
    let outages = Outage::all(&scene.nemesis).filter(|_| check.name == liveness::NAME);
    let outages = outages.filter_map(|noted| {
        let (to_ns, step) = (noted.time_ns, noted.ok()?);
        Some((
            to_ns,
            step.since_ms.saturating_mul(1_000_000),
            step.raft_group,
        ))
    });
    let (at_ns, from_ns, raft_group) = outages
        .max_by_key(|(to_ns, from_ns, raft_group)| {
            (to_ns.saturating_sub(*from_ns), raft_group.is_none())
        })
        .or_else(|| leaderless_in_the_end(scene))
        .unwrap_or_else(|| {
            let at_ns =
                Recovery::last(&scene.nemesis).map_or(scene.end_ns(), |noted| noted.time_ns);
            let operations = scene.history.operations();
            let updates = operations.iter().filter(|operation| {
                operation.outcome == Outcome::Ok && !is_read(operation) && !is_refused(operation)
            });
            let ends_ns = updates.map(|update| end_ns(&update));
            (
                at_ns,
                ends_ns.filter(|end_ns| *end_ns <= at_ns).max().unwrap_or(0),
                None,
            )
        });
    let length = span(at_ns.saturating_sub(from_ns));
    let text = match &raft_group {
        Some(name) => format!("no leader has been seen in Raft group {name} for {length}"),
        None => format!("no update has succeeded for {length}"),
    };
    let notes = [
        scene.cite(at_ns..=at_ns, |_: Outage| true),
        scene.cite(at_ns..=at_ns, |_: Recovery| true),
    ];
    let line = Line::new(at_ns, text, notes.concat());
    let mut finding = Finding {
        from_ns,
        focus_ns: from_ns,
        raft_group,
        ..Finding::of_line(scene, SymptomKind::NoProgress, line)
    };
    let tenure = scene.roles.leader_at(from_ns.midpoint(at_ns));
    let tenure = tenure.filter(|_| scene.main.raft_groups.len() <= 1);
    let leader = tenure.and_then(|tenure| tenure.node.as_ref());
    finding
        .remarks
        .extend(match (leaderless_terms(scene, &finding), leader) {
            (Some([first, last]), _) => Some(format!(
                "Elections kept failing: no node was seen to lead in terms {first} to {last}."
            )),
            (None, Some(leader)) => Some(format!(
                "Halfway through that time, {leader} claimed to lead."
            )),
            (None, None) => None,
        });
    let operations = scene.history.operations();
    let updates = || {
        operations.iter().filter(|operation| {
            !is_read(operation) && (from_ns..=at_ns).contains(&operation.invoked.time_ns)
        })
    };
    // A stuck node often says why.
    if let Some((error, count, total)) = majority_error(updates().map(|update| update.error)) {
        finding.remarks.push(format!(
            "{count} of {total} updates in that time got an error like: {}",
            shortened(&error, ERROR_COLUMNS_MAX)
        ));
    }
    finding.symptom.site = tenure.and_then(|tenure| refusal(tenure, updates()));
    finding
}

/// Returns the finding about a cluster that took updates again, but answered none of the final reads.
fn no_reads(scene: &Scene<'_>) -> Option<Finding> {
    let noted = ReadBack::last(&scene.nemesis).filter(|_| has_recovered(&scene.nemesis))?;
    let (at_ns, limit_ns) = (
        noted.time_ns,
        noted.ok()?.limit_ms.saturating_mul(1_000_000),
    );
    let text = format!(
        "updates succeeded again, but no read has for {}",
        span(limit_ns)
    );
    let line = Line::new(at_ns, text, scene.cite(at_ns..=at_ns, |_: ReadBack| true));
    let symptom = SymptomKind::NoProgress.with_site("reads are not answered");
    let from_ns = at_ns.saturating_sub(limit_ns);
    Some(Finding {
        from_ns,
        focus_ns: from_ns,
        ..Finding::of_line(scene, symptom, line)
    })
}

/// Returns the end and the beginning of the wait for recovery, if a Raft group had no leader in it.
fn leaderless_in_the_end(scene: &Scene<'_>) -> Option<(u64, u64, Option<String>)> {
    let noted = Recovery::last(&scene.nemesis)?;
    let (at_ns, recovery) = (noted.time_ns, noted.ok()?);
    let from_ns = at_ns.saturating_sub(recovery.limit_ms.saturating_mul(1_000_000));
    Some((
        at_ns,
        from_ns,
        Some(recovery.leaderless.into_iter().next()?),
    ))
}

/// Returns the error with which a leader refused the updates of an outage. Timeouts, and the refusals
/// of followers, look the same in every outage.
fn refusal(leader: &Leader, updates: impl Iterator<Item = Operation>) -> Option<String> {
    let asked = Vec::from_iter(updates.filter(|update| {
        update.node.as_deref() == leader.node.as_deref() && update.invoked.time_ns >= leader.at_ns
    }));
    // A leader that cannot commit may refuse updates too, but only once its queue is full.
    if asked.iter().any(|update| update.outcome == Outcome::Info) {
        return None;
    }
    let (error, ..) = majority_error(asked.into_iter().map(|update| update.error))?;
    let words = constant_words(&error);
    (!words.is_empty()).then(|| shortened(&words, ERROR_COLUMNS_MAX).into_owned())
}

/// Returns an example of the error that most operations got, how many got it, and how many there
/// were. Errors that differ only in their numbers, such as a request's id, count as one.
fn majority_error(errors: impl Iterator<Item = Option<Arc<str>>>) -> Option<(Arc<str>, u64, u64)> {
    let mut alike: BTreeMap<String, (Arc<str>, u64)> = BTreeMap::new();
    let mut total = 0;
    for error in errors {
        total += 1;
        if let Some(error) = error {
            alike.entry(constant_words(&error)).or_insert((error, 0)).1 += 1;
        }
    }
    let (example, count) = alike.into_values().find(|(_, count)| 2 * count > total)?;
    Some((example, count, total))
}

/// Returns the first and the last of the longest row of terms without a leader, if it has several.
pub(super) fn leaderless_terms(scene: &Scene<'_>, finding: &Finding) -> Option<[u64; 2]> {
    let [(_, roles, steps)] = &scene.raft_groups_of(finding)[..] else {
        return None;
    };
    let polled = roles
        .said
        .iter()
        .map(|role| (role.at_ns, role.leads, role.term));
    let logged = steps.iter().map(|step| {
        (
            step.at_ns,
            step.logged.event == Event::Leader,
            step.logged.term,
        )
    });
    let (mut terms, mut led) = (BTreeSet::new(), BTreeSet::new());
    for (at_ns, leads, term) in polled.chain(logged) {
        led.extend(term.filter(|_| leads));
        terms.extend(term.filter(|_| leads || (finding.from_ns..=finding.at_ns).contains(&at_ns)));
    }
    let terms = Vec::from_iter(terms);
    match terms
        .split(|term| led.contains(term))
        .max_by_key(|row| row.len())?
    {
        [first, .., last] => Some([*first, *last]),
        _ => None,
    }
}
