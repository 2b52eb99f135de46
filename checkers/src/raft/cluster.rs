//! Follows one Raft cluster, and decides which suspicions are violations.

use std::collections::{BTreeSet, VecDeque};
use std::sync::Arc;

use strum::VariantArray;

use super::event::{Action, Event, Evidence, Id, MessageType};
use super::findings::{Cited, Frame, Milestone, NodeState, Violation};
use super::node::{Node, Process};
use super::rule::Rule;
use super::rules::{Agreement, Step, Suspicion};
use super::traced::{Traced, TracedSet};
use super::words::Names;
use super::{Output, Source};

const NODES_MAX: usize = 256;
/// How many of the last events a violation keeps, and how many terms of each log.
const FRAMES_MAX: usize = 60;
const SPANS_MAX: usize = 8;

#[derive(Debug, Default)]
pub(super) struct Cluster {
    pub members: Vec<Member>,
    pub names: Names,
    pub agreement: Agreement,
    /// The last events, each with its member and that one's state.
    recent: VecDeque<(Evidence, usize, Box<NodeState>)>,
}

#[derive(Debug, Default)]
pub(super) struct Member {
    pub id: Id,
    pub source: usize,
    pub node: Node,
    /// Its state before the recent events.
    before: Box<NodeState>,
    /// The rules that it has broken. Each is reported once.
    broken: Vec<Rule>,
    /// What will count if the node turns out to trace the events that it lacked.
    deferred: Vec<(TracedSet, Finding)>,
}

#[derive(Debug)]
enum Finding {
    Violation(Violation),
    Contradiction(String),
}

impl Finding {
    fn rule(&self) -> Option<Rule> {
        match self {
            Finding::Violation(violation) => Some(violation.rule),
            Finding::Contradiction(_) => None,
        }
    }
}

impl Member {
    pub fn describe_into(&self, state: &mut NodeState) {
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

    /// After a lost line, its state is not known until it starts again.
    pub fn lose_track(&mut self) {
        self.node.seq = None;
        self.node.process.is_followed = false;
    }

    /// Returns what is wrong with the number of an event.
    fn follow_numbers(&mut self, event: &Event) -> Option<String> {
        let (last, seq) = std::mem::replace(&mut self.node.seq, event.seq).zip(event.seq)?;
        if seq == last + 1 || matches!(event.action, Action::Boot { .. }) {
            return None;
        }
        if seq <= 1 && !self.node.traced.has(Traced::Boot) {
            self.node.process = Process::default();
            return None;
        }
        self.node.process.is_followed = false;
        Some(format!(
            "`seq` goes from {last} to {seq}, so lines are missing or out of order"
        ))
    }

    /// Names a violation that would count if this node had traced what the others do.
    pub fn doubt(&self, traced_by_any: TracedSet, waived: &BTreeSet<Rule>) -> Option<String> {
        let (needs, violation) = self.deferred.iter().find_map(|(needs, finding)| {
            let Finding::Violation(violation) = finding else {
                return None;
            };
            (traced_by_any.covers(*needs) && !waived.contains(&violation.rule))
                .then_some((needs, violation))
        })?;
        let is_missing = |kind: &&Traced| needs.has(**kind) && !self.node.traced.has(**kind);
        let missing: &str = Traced::VARIANTS.iter().find(is_missing)?.into();
        let Cited { file, line, .. } = violation.evidence.last()?;
        Some(format!(
            "{file}:{line}: unlike other nodes, this one never traces {missing}. If it left none out, {}",
            violation.text
        ))
    }

    fn release(&mut self, output: &mut Output) {
        let traced = self.node.traced;
        for (needs, finding) in self
            .deferred
            .extract_if(.., |(needs, _)| traced.covers(*needs))
        {
            match finding {
                Finding::Violation(violation) if self.broken.contains(&violation.rule) => {}
                Finding::Violation(_) if output.is_distrusted && needs.has(Traced::Boot) => {}
                Finding::Violation(violation) => {
                    self.broken.push(violation.rule);
                    output.violated(violation);
                }
                Finding::Contradiction(text) => {
                    self.node.process.is_followed = false;
                    output.is_distrusted |= output.counts.is_empty();
                    output.defect(text);
                }
            }
        }
    }
}

impl Cluster {
    pub fn take(&mut self, event: Evidence, sources: &[Source], output: &mut Output) {
        let source = &sources[event.place.source];
        let Some(place) = self.place_of(&event, source) else {
            return output.defect(source.at(
                event.place.line,
                format!("a cluster may have at most {NODES_MAX} nodes"),
            ));
        };
        let member = &mut self.members[place];
        if member.source != event.place.source {
            let first = &sources[member.source].file;
            return output.defect(source.at(event.place.line, format!("`{}` also traces into {first} (hint: one file for all starts of a node, and `group` for several clusters)", event.node.0)));
        }
        if let Some(gap) = member.follow_numbers(&event) {
            output.defect(source.at(event.place.line, gap));
        }
        let traced = member.node.traced;
        member.node.traced.note(&event.action);
        member.node.traced.add_if(
            source.settings.shared_clock && event.earliest_ns.is_some(),
            Traced::SharedClock,
        );
        if traced != member.node.traced {
            member.release(output);
        }
        if matches!(event.action, Action::Boot { .. }) {
            // A fault may excuse one loss, and not the next.
            member.broken.retain(|rule| !rule.rests_on_own_disk());
        }
        if source.node.is_some() {
            output.milestones.extend(
                milestone(&event, &member.node, &self.names)
                    .map(|milestone| (event.place.source, milestone)),
            );
        }
        member.node.process.is_followed &= !output.is_distrusted;
        let step = Step {
            event: &event,
            node: &mut member.node,
            agreement: &mut self.agreement,
            names: &self.names,
            settings: &source.settings,
            suspicions: Vec::new(),
        };
        let suspicions = step.take();
        let suspect = (!suspicions.is_empty()).then(|| event.clone());
        self.remember(event, place);
        if let Some(event) = suspect {
            self.weigh(suspicions, &event, place, sources, output);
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
        let oldest = (self.recent.len() == FRAMES_MAX)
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
        event: &Evidence,
        place: usize,
        sources: &[Source],
        output: &mut Output,
    ) {
        let source = &sources[event.place.source];
        for suspicion in suspicions {
            let (member, needs) = (&self.members[place], suspicion.needs);
            let is_repeated = suspicion
                .rule
                .is_some_and(|rule| member.broken.contains(&rule))
                || member
                    .deferred
                    .iter()
                    .any(|(lacked, finding)| *lacked == needs && finding.rule() == suspicion.rule);
            if is_repeated {
                continue;
            }
            let counts = member.node.traced.covers(needs)
                && suspicion
                    .rule
                    .is_none_or(|rule| !source.settings.waive.contains(&rule));
            let finding = match suspicion.rule {
                Some(rule) => Finding::Violation(self.violation(
                    rule,
                    suspicion,
                    event,
                    sources,
                    output.events,
                )),
                None => Finding::Contradiction(source.at(
                    event.place.line,
                    format!("{} {}", self.names.of(&event.node), suspicion.deed),
                )),
            };
            self.members[place].deferred.push((needs, finding));
            self.members[place].release(output);
            // One event is one mistake, named by its first rule.
            if counts {
                break;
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
