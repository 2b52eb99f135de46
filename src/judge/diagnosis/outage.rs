//! The finding about a cluster that made no progress.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use checkers::results::Check;
use faults::schedule::Event;
use histories::{Operation, Outcome};
use indexmap::IndexMap;

use super::finding::Finding;
use super::scene::{Scene, end_ns};
use super::story::Line;
use crate::judge::checks::liveness;
use crate::judge::checks::recovery::has_recovered;
use crate::judge::roles::{Change, State, states};
use crate::judge::values::{has_updated, is_read};
use crate::notes::Note;
use crate::notes::ending::{ReadBack, Recovery};
use crate::notes::events::Step;
use crate::notes::roles::Leader;
use crate::notes::watch::Outage;
use crate::symptom::{SymptomKind, constant_words};
use crate::terminal::shortened;
use crate::units::{amount, span};

const ERROR_COLUMNS_MAX: usize = 120;

/// The beginning and the end of an outage, and its Raft group if only that had no leader.
type Gap = (u64, u64, Option<String>);

pub(super) fn no_progress(scene: &Scene<'_>, check: &Check) -> Finding {
    if let Some(finding) = no_reads(scene).filter(|_| check.name != liveness::NAME) {
        return finding;
    }
    let (from_ns, at_ns, raft_group) = (check.name == liveness::NAME)
        .then(|| longest_outage(scene))
        .flatten()
        .or_else(|| leaderless_in_the_end(scene))
        .unwrap_or_else(|| since_last_update(scene));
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
    let failed = leaderless_terms(scene, &finding).map(|[first, last]| {
        format!("Elections kept failing: no node was seen to lead in terms {first} to {last}.")
    });
    finding.remarks = Vec::from_iter(doings(scene, &finding).into_iter().chain(failed));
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
    let tenure = scene.roles.leader_at(from_ns.midpoint(at_ns));
    let tenure = tenure.filter(|_| scene.main.raft_groups.len() <= 1);
    finding.symptom.site = tenure.and_then(|tenure| refusal(tenure, updates()));
    finding
}

/// Says in a sentence for each node what it did during an outage, as far as polls and logs tell.
fn doings(scene: &Scene<'_>, finding: &Finding) -> Vec<String> {
    let [(group, roles, steps)] = &scene.raft_groups_of(finding)[..] else {
        return Vec::new();
    };
    let nodes = group.among(scene.nodes()).into_iter();
    let mut sentences = Vec::from_iter(nodes.filter_map(|node| {
        let stood = steps.iter().filter(|Step { at_ns, logged }| {
            (&logged.node, logged.event) == (&node, Event::Candidate)
                && (finding.from_ns..=finding.at_ns).contains(at_ns)
        });
        let changes = states(&node, roles, steps, &scene.faults);
        let clauses = clauses(&changes, stood.count() as u64, finding);
        Some(match clauses.split_last()? {
            (only, []) => format!("{node} {only}."),
            (last, others) => format!("{node} {}, and {last}.", others.join(", ")),
        })
    }));
    if let Some(first) = sentences.first_mut() {
        first.insert_str(0, "In that time, ");
    }
    sentences
}

/// Tells a node's states in the order of their beginnings, then its candidacies, then its terms.
fn clauses(changes: &[Change], logged_candidacies: u64, finding: &Finding) -> Vec<String> {
    let (mut lengths_ns, mut terms, mut stood) = (IndexMap::new(), Vec::new(), BTreeSet::new());
    let ends_ns = changes.iter().skip(1).map(|next| next.0).chain([u64::MAX]);
    for (&(from_ns, state, term), to_ns) in changes.iter().zip(ends_ns) {
        let length_ns = (to_ns.min(finding.at_ns)).saturating_sub(from_ns.max(finding.from_ns));
        let verb = match state {
            _ if length_ns == 0 => continue,
            State::Unknown => continue,
            State::Leader => "claimed to lead",
            State::Candidate => "was a candidate",
            State::Follower => "was a follower",
            State::NotLeading => "did not lead",
            State::Silent => "told no role",
            State::Down => "was down",
            State::Paused => "was paused",
        };
        *lengths_ns.entry(verb).or_insert(0) += length_ns;
        terms.extend(term);
        stood.extend((state == State::Candidate).then_some(term));
    }
    let stood = match (logged_candidacies, stood.len() as u64) {
        (0, 0) => None,
        // Polls miss candidacies, and do not tell two in one term apart.
        (0, polled) => Some(format!("at least {}", amount(polled, "time"))),
        (logged, _) => Some(amount(logged, "time")),
    };
    let terms = (terms.first().zip(terms.last())).map(|(first, last)| match first == last {
        true => format!("stayed in term {first}"),
        false => format!("went from term {first} to {last}"),
    });
    let lengths = (lengths_ns.iter()).map(|(verb, ns)| format!("{verb} for {}", span(*ns)));
    let stood = stood.map(|times| format!("stood for election {times}"));
    lengths.chain(stood).chain(terms).collect()
}

/// Returns the finding about a cluster that took updates again, but answered none of the final reads.
fn no_reads(scene: &Scene<'_>) -> Option<Finding> {
    let noted = ReadBack::last(&scene.nemesis).filter(|_| has_recovered(&scene.nemesis))?;
    let at_ns = noted.time_ns;
    let limit_ns = noted.ok()?.limit_ms.saturating_mul(1_000_000);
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

fn longest_outage(scene: &Scene<'_>) -> Option<Gap> {
    let outages = Outage::all(&scene.nemesis).filter_map(|noted| {
        let (to_ns, step) = (noted.time_ns, noted.ok()?);
        let from_ns = step.since_ms.saturating_mul(1_000_000);
        Some((from_ns, to_ns, step.raft_group))
    });
    outages.max_by_key(|(from_ns, to_ns, group)| (to_ns.saturating_sub(*from_ns), group.is_none()))
}

/// Returns the wait for recovery, if a Raft group had no leader in it.
fn leaderless_in_the_end(scene: &Scene<'_>) -> Option<Gap> {
    let noted = Recovery::last(&scene.nemesis)?;
    let (at_ns, recovery) = (noted.time_ns, noted.ok()?);
    let from_ns = at_ns.saturating_sub(recovery.limit_ms.saturating_mul(1_000_000));
    let raft_group = recovery.leaderless.into_iter().next()?;
    Some((from_ns, at_ns, Some(raft_group)))
}

fn since_last_update(scene: &Scene<'_>) -> Gap {
    let at_ns = Recovery::last(&scene.nemesis).map_or(scene.end_ns(), |noted| noted.time_ns);
    let operations = scene.history.operations();
    let updates = operations.iter().filter(has_updated);
    let ends_ns = updates.map(|it| end_ns(&it)).filter(|it| *it <= at_ns);
    (ends_ns.max().unwrap_or(0), at_ns, None)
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
    let (mut terms, mut led) = (BTreeSet::new(), BTreeSet::new());
    for report in (roles.said.iter().cloned()).chain(steps.iter().map(Step::as_role)) {
        let (at_ns, leads, term) = (report.at_ns, report.leads, report.term);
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
