//! Finds nodes that have forgotten a term, and decides from when on a reported term must be stored.

use std::collections::BTreeMap;

use checkers::raft::{Observation, Observer, Rule};
use faults::evidence::DiskHits;
use faults::kinds::Kind;
use faults::schedule::Event;
use histories::FaultSpan;

use super::Breach;
use crate::judge::record::Record;
use crate::notes::events::{Logged, Step};
use crate::notes::roles::{Role, RoleChange, Roles};
use crate::units::seconds;

/// A node may report a term before persisting it. After this long, the term counts as persisted.
const PERSISTED_AFTER_NS: u64 = 200_000_000;

/// A term may be reported this long after the node has taken it.
const REPORTED_WITHIN_NS: u64 = 1_000_000_000;

/// A node that has not read its state yet may report term 0. If it has really forgotten its term, that
/// shows when it counts up again.
fn may_be_loading(role: &Role) -> bool {
    role.term == Some(0) && !role.leads
}

/// Remarks on the first such report that follows a real term of its node.
pub(super) fn loading(record: &Record<'_>, roles: &Roles) -> Option<String> {
    let mut terms = BTreeMap::new();
    let (role, term) = roles
        .said
        .iter()
        .filter(|_| roles.terms_are_kept)
        .find_map(|role| {
            let before = terms.insert(&role.node, role.term?)?;
            (before > 0 && may_be_loading(role)).then_some((role, before))
        })?;
    let noted = record
        .notes::<RoleChange>()
        .filter(|noted| noted.time_ns == role.at_ns);
    let answer = noted.filter_map(|noted| noted.ok()?.answer).next();
    Some(format!(
        "{} reported term 0 at {}, after term {term}: it was still loading, or had forgotten its term{}",
        role.node,
        seconds(role.at_ns),
        String::from_iter(answer.map(|answer| format!("; its answer: {answer}")))
    ))
}

/// Returns whether a fault has failed the node's file operations around its first report of a term. It may
/// then have the term only in memory.
fn may_be_unwritten(first: &Role, fault: &FaultSpan) -> bool {
    let began = fault.begin.or(fault.inject);
    fault.kind.parse().is_ok_and(Kind::may_need_restart)
        && fault.targets.iter().any(|it| **it == *first.node)
        && began.is_some_and(|it| it.time_ns <= first.at_ns)
        && (fault.heal).is_none_or(|it| it.time_ns + REPORTED_WITHIN_NS >= first.at_ns)
        && fault.effective != Some(false)
        && DiskHits::on(&first.node, &fault.heal_evidence).is_none_or(|it| it.hits > 0)
}

/// Returns whether the node has led, stood or voted in the term of this report. It must have stored the term by then.
fn has_used(report: &Role, roles: &Roles, steps: &[Step]) -> bool {
    let is_same = |node: &String, term| *node == report.node && term == report.term;
    let is_use = |logged: &Logged| {
        matches!(logged.event, Event::Leader | Event::Candidate | Event::Vote)
            && is_same(&logged.node, logged.term)
    };
    (roles.said.iter()).any(|role| role.leads && is_same(&role.node, role.term))
        || steps.iter().any(|step| is_use(&step.logged))
}

/// Finds nodes whose term decreased.
pub(super) fn terms(roles: &Roles, steps: &[Step], faults: &[FaultSpan]) -> Vec<Breach> {
    let said = &roles.said;
    let is_promise = |first: &Role| {
        !faults.iter().any(|it| may_be_unwritten(first, it)) || has_used(first, roles, steps)
    };
    let (mut observer, mut findings) = (Observer::of(Rule::MonotonicTerms), Vec::new());
    // Per node: the last reported term, and its first report.
    let mut known: BTreeMap<&str, (u64, usize)> = BTreeMap::new();
    for (number, role) in said.iter().enumerate() {
        let (last, first) = known.entry(&role.node).or_default();
        let since_ns = said[*first].at_ns;
        if role.at_ns - since_ns >= PERSISTED_AFTER_NS && is_promise(&said[*first]) {
            observer.observe(*first, &role.node, Observation::Term(*last));
        }
        let Some(term) = role
            .term
            .filter(|term| term != last && !may_be_loading(role))
        else {
            continue;
        };
        // A higher term is no promise yet.
        if term < *last
            && let Some(earlier) = observer.observe(number, &role.node, Observation::Term(term))
        {
            let kept = said[earlier].term.unwrap_or(0);
            findings.push(Breach {
                rule: Rule::MonotonicTerms,
                since_ns,
                at_ns: role.at_ns,
                term,
                node: Some(role.node.clone()),
                text: format!(
                    "{} forgot its term: it was in term {kept}, and in term {term} at {}",
                    role.node,
                    seconds(role.at_ns)
                ),
            });
        }
        (*last, *first) = (term, number);
    }
    findings
}
