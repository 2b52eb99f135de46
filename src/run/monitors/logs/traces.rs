//! Feeds the nodes' Raft traces to their checker, and records what it finds.

use std::sync::Arc;
use std::time::Instant;

use checkers::raft::{Checker, Milestone, Role, Settings, Source, Violation};
use cluster::raft_trace;
use faults::Name;
use faults::schedule::Event;
use histories::Recorder;
use indexmap::IndexSet;
use serde_json::json;
use systems::definition::Definition;

use crate::notes::Note;
use crate::notes::ending::{BrokenRule, RaftTrace};
use crate::notes::events::Logged;
use crate::run::clock::Clock;
use crate::run::system::probe::TracedRoles;

/// The traces of one group.
pub(super) struct Traces {
    pub nodes: Vec<Name>,
    /// Where the role probes look.
    pub roles: TracedRoles,
    group: Option<String>,
    definition: Arc<Definition>,
    settings: Settings,
    /// Most systems write no trace.
    checker: Option<Checker>,
    /// The Raft groups of the definition.
    declared: Vec<String>,
    /// The Raft groups, in the order of their first elections. Unless some are declared, the nodes'
    /// roles are those in the first, since the terms and indexes of two groups cannot be compared.
    raft_groups: IndexSet<Option<String>>,
    /// The lines since the last check, each with its node and the time after which it was written.
    /// An error stands for lines that are lost.
    lines: Vec<(usize, Result<String, &'static str>, Instant)>,
    /// The zero of the checker's times.
    begun: Instant,
    history: Option<(Arc<Recorder>, Clock)>,
}

impl Traces {
    /// The copy of a host's file does not tell when a line was written, so that needs `is_here`.
    pub(crate) fn new(
        group: Option<String>,
        nodes: Vec<Name>,
        definition: Arc<Definition>,
        declared: Vec<String>,
        is_here: bool,
        begun: Instant,
    ) -> Self {
        let (raft, mut settings) = (
            definition.raft.clone().unwrap_or_default(),
            Settings::default(),
        );
        (settings.changes, settings.waive, settings.shared_clock) =
            (raft.changes, raft.waive, is_here);
        Traces {
            nodes,
            roles: TracedRoles::default(),
            group,
            definition,
            settings,
            checker: None,
            declared,
            raft_groups: IndexSet::new(),
            lines: Vec::new(),
            begun,
            history: None,
        }
    }

    /// Keeps a line for the next check, if its node is of this group.
    pub(crate) fn read(&mut self, node: &Name, line: Result<&str, &'static str>, since: Instant) {
        let source = self.nodes.iter().position(|own| own == node);
        self.lines
            .extend(source.map(|source| (source, line.map(str::to_owned), since)));
    }

    pub(crate) fn record_into(&mut self, recorder: Arc<Recorder>, clock: Clock) {
        self.history = Some((recorder, clock));
    }

    fn checker(&mut self) -> &mut Checker {
        let source = |node: &Name| {
            Source::file(
                format!("{node}/{}", raft_trace::FILE),
                self.settings.clone(),
            )
            .of_node(node)
        };
        self.checker
            .get_or_insert_with(|| Checker::new(self.nodes.iter().map(source).collect()))
    }

    /// Checks the new lines. Returns their events, each with the time after which it was written.
    pub(crate) fn check(&mut self) -> Vec<(Logged, Instant)> {
        let Some(oldest) = self.lines.iter().map(|(.., since)| *since).min() else {
            return Vec::new();
        };
        let (begun, lines) = (self.begun, std::mem::take(&mut self.lines));
        let (now_ns, checker) = (ns_between(begun, Instant::now()), self.checker());
        for (source, line, since) in lines {
            match line {
                Ok(line) => checker.push(source, &line, Some(ns_between(begun, since)..=now_ns)),
                Err(why) => checker.push_gap(source, why),
            }
        }
        checker.drain();
        let milestones = checker.take_milestones();
        for (_, raft_group, milestone) in &milestones {
            if let Milestone::Role(Role::Leader, _) = milestone {
                self.raft_groups.insert(raft_group.clone());
            }
        }
        self.record_violations();
        if !self.definition.is_traced() {
            return Vec::new();
        }
        self.publish_roles();
        // The trace of a single group need not name it.
        let only = self.declared.first().filter(|_| self.declared.len() == 1);
        let events = milestones
            .into_iter()
            .filter_map(|(source, raft_group, milestone)| {
                logged(&self.nodes[source], raft_group.or(only.cloned()), milestone)
            });
        events
            .filter(|logged| !self.definition.events.shows(logged.event))
            .map(|logged| (logged, oldest))
            .collect()
    }

    pub(crate) fn has_raft_groups(&self) -> bool {
        self.raft_groups.len() > 1
    }

    pub(crate) fn publish_roles(&self) {
        let first = self.raft_groups.first().and_then(Option::as_deref);
        match &self.declared[..] {
            [] => self.publish_roles_in(first, None),
            [only] if first.is_none() => self.publish_roles_in(None, Some(only)),
            all => all
                .iter()
                .for_each(|name| self.publish_roles_in(Some(name), Some(name))),
        }
    }

    /// `traced` is the field `group` of the events, and `declared` what the probes call it.
    fn publish_roles_in(&self, traced: Option<&str>, declared: Option<&String>) {
        let Some(checker) = &self.checker else { return };
        // One undeclared group of several may be idle, or move to other nodes, so a node need not catch up.
        let must_catch_up = declared.is_some() || !self.has_raft_groups();
        for (source, node) in self.nodes.iter().enumerate() {
            let answer = match checker.state_in(source, traced) {
                Some(state) => {
                    let commit = Some(state.commit.max(state.applied))
                        .filter(|index| *index > 0 && must_catch_up);
                    json!({ "role": state.role, "term": state.term, "commit": commit })
                }
                // It has only other groups.
                None if declared.is_none() && checker.state(source).is_some() => json!({}),
                None => continue,
            };
            let member = (node.to_string(), declared.cloned());
            self.roles.lock().insert(member, answer.to_string());
        }
    }

    /// Until the history begins, they wait in the checker.
    fn record_violations(&mut self) {
        let Some(((recorder, clock), checker)) = self.history.as_ref().zip(self.checker.as_mut())
        else {
            return;
        };
        for mut violation in checker.take_violations() {
            count_from(&mut violation, ns_between(self.begun, clock.beginning()));
            let is_waived = self.settings.waive.contains(&violation.rule);
            BrokenRule {
                violation,
                is_waived,
            }
            .record(recorder);
        }
    }

    pub(crate) fn finish(&mut self) -> Option<RaftTrace> {
        let summary = (self.checker.is_some() || self.definition.is_traced())
            .then(|| self.checker().finish())?;
        self.record_violations();
        Some(RaftTrace {
            group: self.group.clone(),
            summary,
        })
    }
}

fn ns_between(earlier: Instant, later: Instant) -> u64 {
    later.saturating_duration_since(earlier).as_nanos() as u64
}

/// What happened before `zero_ns`, such as the first election, gets the time 0.
fn count_from(violation: &mut Violation, zero_ns: u64) {
    let frames = violation.frames.iter_mut().map(|frame| &mut frame.event);
    for cited in violation.evidence.iter_mut().chain(frames) {
        for time_ns in cited.time_ns.iter_mut().chain(&mut cited.earliest_ns) {
            *time_ns = time_ns.saturating_sub(zero_ns);
        }
    }
}

fn logged(node: &str, raft_group: Option<String>, milestone: Milestone) -> Option<Logged> {
    let (event, term, candidate) = match milestone {
        Milestone::Role(Role::Candidate, term) => (Event::Candidate, Some(term), None),
        Milestone::Role(Role::Leader, term) => (Event::Leader, Some(term), None),
        Milestone::Role(Role::Follower, term) => (Event::Follower, Some(term), None),
        Milestone::Vote(candidate, term) => (Event::Vote, Some(term), Some(candidate)),
        Milestone::SnapshotTaken => (Event::SnapshotTaken, None, None),
        Milestone::SnapshotSent => (Event::SnapshotBegun, None, None),
        Milestone::SnapshotInstalled => (Event::SnapshotInstalled, None, None),
        _ => return None,
    };
    Some(Logged {
        node: node.to_owned(),
        event,
        term,
        candidate,
        raft_group,
        age_ms: 0,
    })
}
