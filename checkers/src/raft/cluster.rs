//! Follows one Raft cluster, and decides which suspicions are violations.

use std::collections::VecDeque;
use std::sync::Arc;

use super::event::{Action, Event, Evidence, Id, MessageType};
use super::findings::{Cited, Frame, Milestone, NodeState, Violation};
use super::member::{Finding, Member};
use super::node::Node;
use super::rule::Rule;
use super::rules::{Agreement, Step};
use super::suspicion::{Precondition, Suspicion};
use super::traced::{Traced, TracedSet};
use super::words::Names;
use super::{Output, Source};

const NODES_MAX: usize = 256;
/// How many of the last events a violation keeps. They are most of a small group's memory, so
/// groups after the first thousand keep fewer.
const FRAMES_MAX: usize = 60;
const FRAMES_MIN: usize = 4;
const PICTURED_GROUPS_MAX: usize = 1000;

#[derive(Debug, Default)]
pub(super) struct Cluster {
    pub members: Vec<Member>,
    pub names: Names,
    pub agreement: Agreement,
    /// The last events, each with its member and that one's state.
    recent: VecDeque<(Evidence, usize, Box<NodeState>)>,
    frames: usize,
}

impl Cluster {
    pub(crate) fn after(earlier_groups: usize) -> Self {
        Cluster {
            frames: if earlier_groups < PICTURED_GROUPS_MAX {
                FRAMES_MAX
            } else {
                FRAMES_MIN
            },
            ..Cluster::default()
        }
    }

    pub(crate) fn seen(&self) -> TracedSet {
        self.members.iter().map(|member| member.seen).collect()
    }

    pub(crate) fn take(
        &mut self,
        event: Evidence,
        sources: &mut [Source],
        is_sequential: bool,
        output: &mut Output,
    ) {
        let source = &sources[event.place.source];
        let Some(place) = self.place_of(&event, source) else {
            return output.defect(source.at(
                event.place.line,
                format!("a cluster may have at most {NODES_MAX} nodes"),
            ));
        };
        let member = &mut self.members[place];
        if member.source != event.place.source {
            output.has_split_node = true;
            if !is_sequential || !member.is_continued_by(&event) {
                let first = &sources[member.source].file;
                return output.defect(source.at(event.place.line, format!("`{}` also traces into {first}, and this does not continue that (hint: one file for all starts of a node, and `group` for several clusters)", event.node.0)));
            }
            member.node.process.is_followed &=
                member.losses == sources[member.source].losses_of(&event.node);
            (member.source, member.writer, member.losses) = (event.place.source, None, 0);
        }
        sources[event.place.source].follow(member, &event, output);
        let (source, seen) = (&sources[event.place.source], member.seen);
        member.seen.note(&event.action);
        member.seen.add_if(event.omits_zeros, Traced::OmitsZeros);
        member.seen.add_if(
            source.settings.shared_clock && event.earliest_ns.is_some(),
            Traced::SharedClock,
        );
        if seen != member.seen {
            member.release(member.seen.with_promised(), output);
        }
        if matches!(event.action, Action::Boot { .. }) {
            // A fault may excuse one loss, and not the next.
            member.broken.retain(|rule| !rule.rests_on_own_disk());
        }
        if source.node.is_some() {
            let group = || event.group.as_ref().map(|group| group.0.to_string());
            output.milestones.extend(
                milestone(&event, &member.node, &self.names)
                    .map(|milestone| (event.place.source, group(), milestone)),
            );
        }
        member.node.process.is_followed &= !member.is_distrusted;
        let step = Step {
            event: &event,
            node: &mut member.node,
            agreement: &mut self.agreement,
            names: &self.names,
            settings: &source.settings,
            suspicions: Vec::new(),
        };
        let suspicions = step.take();
        member.was_unfollowed |= !member.node.process.is_followed;
        let suspect = (!suspicions.is_empty()).then(|| event.clone());
        self.remember(event, place);
        if let Some(event) = suspect {
            self.weigh(suspicions, &event, sources, output);
        }
    }

    fn place_of(&mut self, event: &Event, source: &Source) -> Option<usize> {
        let known = self
            .members
            .iter()
            .position(|member| member.id == event.node);
        if known.is_some() || self.members.len() == NODES_MAX {
            return known;
        }
        self.names.0.insert(event.node.clone(), source.node.clone());
        self.members.push(Member {
            id: event.node.clone(),
            source: event.place.source,
            ..Member::default()
        });
        Some(self.members.len() - 1)
    }

    fn remember(&mut self, event: Evidence, place: usize) {
        let oldest = (self.recent.len() == self.frames)
            .then(|| self.recent.pop_front())
            .flatten();
        let spare = oldest
            .map(|(_, place, state)| std::mem::replace(&mut self.members[place].before, state));
        let mut state = spare.unwrap_or_default();
        self.members[place].describe_into(&mut state);
        self.recent.push_back((event, place, state));
    }

    fn weigh(
        &mut self,
        suspicions: Vec<Suspicion>,
        current: &Evidence,
        sources: &[Source],
        output: &mut Output,
    ) {
        // One event is one mistake, named by its first rule.
        let mut is_named = false;
        for mut suspicion in suspicions {
            let (is_current, needs) = (suspicion.culprit.is_none(), suspicion.needs);
            let event = suspicion.culprit.take().unwrap_or_else(|| current.clone());
            let source = &sources[event.place.source];
            let Some(place) = self
                .place_of(&event, source)
                .filter(|place| !self.members[*place].knows_of(&suspicion))
            else {
                continue;
            };
            if is_current && is_named {
                continue;
            }
            is_named |= is_current
                && self.members[place].node.traced.covers(needs)
                && suspicion
                    .rule
                    .is_none_or(|rule| !source.settings.waive.contains(&rule));
            let precondition = suspicion.precondition.take().filter(|precondition| {
                // It may be taken back, and must then have hidden nothing.
                is_named &= precondition.is_about_names();
                !precondition.is_about_names() || self.misnaming(precondition).is_some()
            });
            let finding = match suspicion.rule {
                Some(rule) => Finding::Violation(
                    self.violation(rule, suspicion, &event, sources, output.events),
                    precondition,
                ),
                None => Finding::Contradiction(source.at(
                    event.place.line,
                    format!("{} {}", self.names.of(&event.node), suspicion.deed),
                )),
            };
            self.members[place].charge(needs, finding, output);
        }
    }

    /// Returns how the trace may have given a node two names, by the lines so far.
    fn misnaming(&self, precondition: &Precondition) -> Option<String> {
        let is_listed = |node: &Id| self.agreement.members.contains(node);
        match precondition {
            Precondition::StaysDisputed(_) | Precondition::ShowsSnapshots => None,
            Precondition::AreNodes(nodes)
                if nodes.iter().all(is_listed)
                    || nodes.iter().all(|node| self.names.knows(node)) =>
            {
                None
            }
            Precondition::AreNodes([written, granted]) => Some(format!(
                "wrote a vote for `{}` and acts on one for `{}` (hint: name a node as its field `node` does, and write null for no vote)",
                written.0, granted.0
            )),
            Precondition::AreListed(nodes) => Some(format!(
                "counts on `{}`, which no `members` lists (hint: name a node as its field `node` does, and list the learners)",
                nodes.iter().find(|node| !is_listed(node))?.0
            )),
        }
    }

    /// Decides the provisional findings, now that all nodes' lines are in.
    pub(crate) fn settle(&mut self, output: &mut Output) {
        let seen = self.seen();
        for place in 0..self.members.len() {
            let member = &mut self.members[place];
            member.release(member.node.traced.with_receipts_of(seen), output);
            for (precondition, violation) in std::mem::take(&mut self.members[place].provisional) {
                let needs: &[_] = match precondition {
                    Precondition::StaysDisputed(entry)
                        if !self.agreement.contents.is_disputed(entry) =>
                    {
                        continue;
                    }
                    Precondition::ShowsSnapshots if seen.has(Traced::Snapshot) => {
                        &[Traced::ReceiveSnapshot]
                    }
                    _ => &[],
                };
                let finding = match self.misnaming(&precondition).zip(violation.evidence.last()) {
                    Some((
                        deed,
                        Cited {
                            file, line, node, ..
                        },
                    )) => Finding::Contradiction(format!("{file}:{line}: {node} {deed}")),
                    None => Finding::Violation(violation, None),
                };
                self.members[place].charge(TracedSet::of(needs), finding, output);
            }
        }
    }

    fn violation(
        &self,
        rule: Rule,
        suspicion: Suspicion,
        event: &Evidence,
        sources: &[Source],
        position: u64,
    ) -> Violation {
        let cite = |event: &Evidence| Cited {
            node: self.names.of(&event.node),
            text: self.names.describe(event),
            earliest_ns: event.earliest_ns,
            time_ns: event.latest_ns,
            file: sources[event.place.source].file.clone(),
            line: event.place.line,
            location: event
                .location
                .as_ref()
                .map(|location| location.0.to_string()),
        };
        let mut earlier = suspicion.evidence;
        earlier.retain(|cited| !Arc::ptr_eq(cited, event));
        earlier.sort_by_key(|cited| (cited.latest_ns, cited.place.source, cited.place.line));
        earlier.dedup_by(|one, other| Arc::ptr_eq(one, other));
        let mut last = cite(event);
        if !suspicion.flaw.is_empty() {
            last.text += &format!(", but {}", suspicion.flaw);
        }
        let named = |node: &Id, state: &NodeState| NodeState {
            node: self.names.of(node),
            ..state.clone()
        };
        let frame = |(event, _, state): &(Evidence, usize, Box<NodeState>)| Frame {
            event: cite(event),
            message: match &event.action {
                Action::Send(message) => {
                    Some((self.names.of(&event.node), self.names.of(&message.peer)))
                }
                Action::Receive(message) => {
                    Some((self.names.of(&message.peer), self.names.of(&event.node)))
                }
                _ => None,
            },
            state: named(&event.node, state),
        };
        let group = String::from_iter(
            event
                .group
                .iter()
                .map(|group| format!("in group {}, ", group.0)),
        );
        Violation {
            rule,
            text: format!(
                "{group}{} {} ({})",
                last.node,
                suspicion.deed,
                rule.source()
            ),
            node: last.node.clone(),
            position,
            evidence: earlier.iter().map(cite).chain([last]).collect(),
            before: self
                .members
                .iter()
                .map(|member| named(&member.id, &member.before))
                .collect(),
            frames: self.recent.iter().map(frame).collect(),
        }
    }
}

/// `node` is in its state before the event.
fn milestone(event: &Event, node: &Node, names: &Names) -> Option<Milestone> {
    let process = &node.process;
    let applied = process
        .applied
        .as_ref()
        .map_or(process.commit.value, |applied| applied.value);
    let was_received = |index: u64| {
        process
            .leaders
            .values()
            .any(|heard| heard.snapshot.is_some_and(|last| last.index == index))
    };
    match &event.action {
        Action::Role { role, term }
            if (*role, *term) != (process.role, process.role_term.value) =>
        {
            Some(Milestone::Role(*role, *term))
        }
        Action::Send(message) if message.granted => {
            Some(Milestone::Vote(names.of(&message.peer), message.term))
        }
        Action::Send(message) if message.kind == MessageType::Snapshot => {
            Some(Milestone::SnapshotSent)
        }
        Action::Write(write) => {
            let snapshot = write
                .snapshot
                .as_ref()
                .filter(|snapshot| snapshot.index > node.disk.written.snapshot)?;
            (node.disk.written.log.holds(snapshot.id()) && !was_received(snapshot.index))
                .then_some(Milestone::SnapshotTaken)
        }
        Action::Restore(snapshot)
            if was_received(snapshot.index) || applied > 0 && snapshot.index > applied =>
        {
            Some(Milestone::SnapshotInstalled)
        }
        _ => None,
    }
}
