//! Judges the rules that the nodes' Raft traces broke.

use std::collections::BTreeSet;

use checkers::Verdict;
use checkers::raft::{Cited, Rule, Violation};
use checkers::results::{Check, Concern};
use faults::evidence::empties_nodes;
use faults::kinds::Kind;
use histories::{Event, FaultSpan};
use indexmap::IndexMap;

use super::{Checker, Method, terms};
use crate::judge::record::Record;
use crate::notes::Note;
use crate::notes::ending::{BrokenRule, RaftTrace};
use crate::plan::obligations::Obligation;
use crate::units::amount;

pub(crate) const NAME: &str = "raft";

pub(super) const CHECK: Checker = Checker {
    name: NAME,
    applies: |record| record.is_run(),
    // It comes before the checks of the clients' data, so a broken rule heads the report.
    concern: Some((Verdict::Invalid, Concern::ClientData)),
    discharges: Some(Obligation::RaftTrace),
    method: Method::Read(of_run),
};

/// The broken rules, sorted by whether they count. Each list is in order of time.
#[derive(Default)]
pub(crate) struct Rulings {
    pub blamed: Vec<Violation>,
    /// Each with the reason.
    tolerated: Vec<(Violation, String)>,
}

impl Rulings {
    pub(crate) fn of_run(nemesis: &[Event], faults: &[FaultSpan]) -> Self {
        Rulings::new(
            BrokenRule::all(nemesis)
                .filter_map(|noted| noted.ok())
                .collect(),
            faults,
        )
    }

    pub(crate) fn new(mut broken: Vec<BrokenRule>, faults: &[FaultSpan]) -> Self {
        broken.sort_by_key(|broken| (broken.violation.position, broken.violation.rule.is_harm()));
        let mut rulings = Rulings::default();
        // Raft promises nothing once synced data is gone. The clients' checks still judge the outcome.
        let mut harmed_by = None;
        for BrokenRule {
            violation,
            is_waived,
        } in broken
        {
            let fault = explanation(&violation, faults).or(harmed_by);
            if !violation.rule.rests_on_own_disk() {
                harmed_by = fault;
            }
            match fault {
                Some(fault) if empties_nodes(fault) => {}
                Some(fault) => rulings.tolerated.push((
                    violation,
                    format!(
                        "after fault {} ({}) destroyed synced data",
                        fault.id, fault.kind
                    ),
                )),
                None if is_waived => rulings.tolerated.push((violation, "waived".to_owned())),
                None => rulings.blamed.push(violation),
            }
        }
        rulings
    }

    /// Returns the result of the check. `traces` is empty if a run did not reach its end.
    pub(crate) fn check(&self, traces: &[RaftTrace]) -> Check {
        let mut defects = traces.iter().flat_map(|trace| &trace.summary.defects);
        let mut limits = traces.iter().flat_map(|trace| &trace.summary.limits);
        let check = if let Some(first) = self.blamed.first() {
            Check::invalid(NAME, &first.text)
        } else if let Some(defect) = defects.next() {
            Check::unknown(NAME, format!("the trace is faulty: {defect}")).with_hint(
                "this says nothing against the protocol; see `whitewater docs raft-trace`",
            )
        } else if let Some(limit) = limits.next() {
            Check::unknown(NAME, limit)
        } else if traces.is_empty() {
            Check::unknown(NAME, "the run ended before all of its trace was checked")
        } else if traces.iter().any(|trace| trace.summary.checked.is_empty()) {
            Check::unknown(NAME, "the trace has the events of no rule")
                .with_hint("begin with `role` and `apply`")
        } else {
            let mut check = Check::valid(NAME);
            let broken = self.tolerated.iter().map(|(violation, _)| violation.rule);
            let waived = BTreeSet::from_iter(broken.filter(|rule| {
                traces
                    .iter()
                    .any(|trace| trace.summary.waived.contains(rule))
            }));
            check.reason = (!waived.is_empty()).then(|| {
                format!(
                    "waived rules were broken: {}",
                    names(&Vec::from_iter(waived))
                )
            });
            check
        };
        let mut others: IndexMap<(Rule, &str), &str> = IndexMap::new();
        let later = self
            .blamed
            .iter()
            .filter(|later| later.rule != self.blamed[0].rule)
            .map(|later| (later, "broken later"));
        for (violation, status) in later.chain(
            self.tolerated
                .iter()
                .map(|(violation, why)| (violation, &**why)),
        ) {
            others
                .entry((violation.rule, status))
                .or_insert(&violation.text);
        }
        let mut details = Vec::from_iter(
            others
                .iter()
                .map(|((rule, status), text)| format!("{rule}, {status}: {text}")),
        );
        details.extend(defects.map(|defect| format!("the trace is faulty: {defect}")));
        details.extend(limits.cloned());
        details.extend(traces.iter().flat_map(coverage));
        check.with_details(details)
    }

    /// Tells harm that has happened from a rule that only protects against it.
    pub(crate) fn gravity(&self, violation: &Violation) -> String {
        let rule = violation.rule;
        let tolerated = self.tolerated.iter().map(|(tolerated, _)| tolerated);
        match self
            .blamed
            .iter()
            .chain(tolerated)
            .find(|other| other.rule.is_harm())
        {
            _ if rule.is_harm() => format!("This is harm that has happened (rule {rule})."),
            Some(harm) => format!(
                "The rule {rule} is a safeguard. The trace also shows harm: {}.",
                harm.text
            ),
            None => format!("The rule {rule} is a safeguard. The trace shows no harm yet."),
        }
    }
}

/// Returns the fault after which a correct node could have done the same.
fn explanation<'a>(violation: &Violation, faults: &'a [FaultSpan]) -> Option<&'a FaultSpan> {
    let rule = Some(violation.rule).filter(|rule| rule.rests_on_own_disk() || rule.is_harm())?;
    let node = rule.rests_on_own_disk().then_some(&violation.node);
    let (since_ns, at_ns) = (
        violation.evidence.first()?.earliest_ns?,
        violation.time_ns()?,
    );
    faults.iter().rfind(|fault| {
        // Healing completes a removal that the cluster had not confirmed.
        let has_acted = fault.effective != Some(false) || *fault.kind == *Kind::MemberChange.name();
        has_acted && terms::may_destroy_data(fault, node, since_ns, at_ns)
    })
}

fn names(rules: &[Rule]) -> String {
    Vec::from_iter(rules.iter().map(Rule::to_string)).join(", ")
}

/// Says which rules were checked, and which events would enable the others.
fn coverage(RaftTrace { group, summary }: &RaftTrace) -> Vec<String> {
    let group = String::from_iter(group.iter().map(|group| format!(" in group {group}")));
    let mut lines = vec![format!(
        "{} of {}{group}",
        amount(summary.events, "event"),
        amount(summary.nodes.len() as u64, "node")
    )];
    if summary.events == 0 {
        return lines;
    }
    for (label, rules) in [("checked", &summary.checked), ("waived", &summary.waived)] {
        lines.extend((!rules.is_empty()).then(|| format!("{label}: {}", names(rules))));
    }
    // Only the next event to add is named, so that a first trace gets no wall of text.
    let mut by_need: IndexMap<&str, Vec<Rule>> = IndexMap::new();
    for unchecked in &summary.unchecked {
        by_need
            .entry(unchecked.needs.first().map_or("", |need| need))
            .or_default()
            .push(unchecked.rule);
    }
    lines.extend(
        by_need
            .iter()
            .map(|(need, rules)| format!("not checked without {need}: {}", names(rules))),
    );
    lines.extend(summary.remarks.clone());
    lines
}

fn of_run(record: &Record<'_>) -> Option<Check> {
    let traces: Result<Vec<RaftTrace>, _> = record.notes().map(|noted| noted.note).collect();
    let broken: Result<Vec<BrokenRule>, _> = record.notes().map(|noted| noted.note).collect();
    let (Ok(traces), Ok(broken)) = (traces, broken) else {
        return Some(Check::unknown(NAME, "a note on the trace cannot be read"));
    };
    (!traces.is_empty() || !broken.is_empty())
        .then(|| Rulings::new(broken, &record.faults).check(&traces))
}

/// Whether the trace of a group settles a rule, so that polls and log lines have nothing to add.
pub(crate) fn settles(nemesis: &[Event], group: Option<&str>, rule: Rule) -> bool {
    let mut traces = RaftTrace::all(nemesis).filter_map(|noted| noted.ok());
    traces.any(
        |RaftTrace {
             group: own,
             summary,
         }| {
            let is_settled = match rule {
                // A term that falls in a restart shows only against what was synced.
                Rule::MonotonicTerms => {
                    summary.defects.is_empty() && summary.checked.contains(&Rule::DurableVote)
                }
                // A log may show a vote or a leader that the trace has left out.
                _ => BrokenRule::all(nemesis)
                    .filter_map(|noted| noted.ok())
                    .any(|broken| broken.violation.rule == rule),
            };
            own.as_deref() == group && (summary.waived.contains(&rule) || is_settled)
        },
    )
}

/// Describes an event, with its place in the implementation's source.
pub(crate) fn located(cited: &Cited) -> String {
    cited.location.as_ref().map_or_else(
        || cited.text.clone(),
        |location| format!("{} [{location}]", cited.text),
    )
}

#[cfg(test)]
mod tests;
