//! A node of one cluster, with the findings against it that do not count yet.

use std::collections::BTreeSet;

use super::Output;
use super::event::Id;
use super::findings::{Cited, NodeState, Violation};
use super::node::Node;
use super::rule::Rule;
use super::suspicion::{Precondition, Suspicion};
use super::traced::{Traced, TracedSet};

/// How many terms of a log a picture shows.
const SPANS_MAX: usize = 8;

#[derive(Debug, Default)]
pub(super) struct Member {
    pub id: Id,
    pub source: usize,
    /// Its place among the writers of that source, which saves a lookup for each line.
    pub writer: Option<usize>,
    pub node: Node,
    /// The kinds that it has traced so far.
    pub seen: TracedSet,
    pub seq: Option<u64>,
    /// How many lines that may be its own were lost before its last event.
    pub losses: u64,
    /// Whether its state was unknown at some event.
    pub was_unfollowed: bool,
    /// Whether its events contradicted each other before it broke any rule. A restart does not mend
    /// the instrumentation, so the checker's copy of its state stays worthless.
    pub is_distrusted: bool,
    /// Its state before the recent events.
    pub before: Box<NodeState>,
    /// The rules that it has broken. Each is reported once.
    pub broken: Vec<Rule>,
    /// What will count if the node turns out to trace the events that it lacked.
    pub deferred: Vec<(TracedSet, Finding)>,
    /// What will count unless the other nodes' lines explain it.
    pub provisional: Vec<(Precondition, Violation)>,
}

#[derive(Debug)]
pub(super) enum Finding {
    Violation(Violation, Option<Box<Precondition>>),
    Contradiction(String),
}

impl Finding {
    fn rule(&self) -> Option<Rule> {
        match self {
            Finding::Violation(violation, _) => Some(violation.rule),
            Finding::Contradiction(_) => None,
        }
    }
}

impl Member {
    pub(crate) fn describe_into(&self, state: &mut NodeState) {
        let (process, disk) = (&self.node.process, &self.node.disk);
        let spans = disk.written.log.spans();
        (state.role, state.term, state.commit) =
            (process.role, process.term.value, process.commit.value);
        state.applied = process.applied.as_ref().map_or(0, |applied| applied.value);
        state.snapshot = disk.written.snapshot;
        state.synced = self
            .node
            .traced
            .has(Traced::Synced)
            .then(|| disk.synced.log.last().index);
        state.log.clear();
        state
            .log
            .extend(&spans[spans.len().saturating_sub(SPANS_MAX)..]);
    }

    /// Names a violation that would count if this node had traced what the others do.
    pub(crate) fn doubt(
        &self,
        traced_by_any: TracedSet,
        waived: &BTreeSet<Rule>,
    ) -> Option<String> {
        let (needs, violation) = self.deferred.iter().find_map(|(needs, finding)| {
            let Finding::Violation(violation, _) = finding else {
                return None;
            };
            (traced_by_any.covers(*needs) && !waived.contains(&violation.rule))
                .then_some((needs, violation))
        })?;
        let missing: &str = needs.without(self.node.traced).kinds().next()?.into();
        let Cited { file, line, .. } = violation.evidence.last()?;
        Some(format!(
            "{file}:{line}: unlike other nodes, this one never traces {missing}. If it left none out, {}",
            violation.text
        ))
    }

    /// Returns what a rule lacked to judge all of its steps.
    pub(crate) fn lacked_for(&self, rule: Rule) -> TracedSet {
        let undecided = self
            .deferred
            .iter()
            .filter(|(_, finding)| finding.rule() == Some(rule));
        let undecided = undecided.map(|(needs, _)| needs.without(self.node.traced));
        let mut lacked =
            TracedSet::from_iter(undecided.chain(self.node.unjudged.get(&rule).copied()));
        let unknown = if self.seen.has(Traced::Boot) {
            Traced::AllLines
        } else {
            Traced::Boot
        };
        lacked.add_if(
            self.was_unfollowed && rule.needs().contains(&Traced::Boot),
            unknown,
        );
        lacked
    }

    pub(crate) fn knows_of(&self, suspicion: &Suspicion) -> bool {
        suspicion
            .rule
            .is_some_and(|rule| self.broken.contains(&rule))
            || self.provisional.iter().any(|(precondition, violation)| {
                suspicion.precondition.as_deref() == Some(precondition)
                    && suspicion.rule == Some(violation.rule)
            })
            || self.deferred.iter().any(|(needs, finding)| {
                *needs == suspicion.needs && finding.rule() == suspicion.rule
            })
    }

    pub(crate) fn charge(&mut self, needs: TracedSet, finding: Finding, output: &mut Output) {
        match finding {
            _ if !self.node.traced.covers(needs) => self.deferred.push((needs, finding)),
            Finding::Violation(violation, _) if self.broken.contains(&violation.rule) => {}
            Finding::Violation(..) if self.is_distrusted && needs.has(Traced::Boot) => {}
            Finding::Violation(violation, None) => {
                self.broken.push(violation.rule);
                output.violated(violation);
            }
            Finding::Violation(mut violation, Some(precondition)) => {
                if precondition.is_about_names() {
                    self.distrust();
                }
                if !self.provisional.is_empty() {
                    (violation.before, violation.frames) = Default::default();
                }
                self.provisional.push((*precondition, violation));
            }
            Finding::Contradiction(text) => {
                self.distrust();
                output.defect(text);
            }
        }
    }

    fn distrust(&mut self) {
        self.node.process.is_followed = false;
        self.is_distrusted |= self.broken.is_empty();
    }

    /// Reconsiders the deferred findings, now that it is known to trace these kinds.
    pub(crate) fn release(&mut self, traced: TracedSet, output: &mut Output) {
        self.node.traced = self.node.traced.union(traced);
        for (needs, finding) in std::mem::take(&mut self.deferred) {
            self.charge(needs, finding, output);
        }
    }
}
