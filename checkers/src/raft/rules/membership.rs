//! Which members are in force, and how they may change (Raft §6, thesis §4.1).

use std::sync::Arc;

use super::{Precondition, Step, Suspicion};
use crate::raft::Changes;
use crate::raft::disk::Change;
use crate::raft::event::{Action, Entry, Evidence, Id, Write};
use crate::raft::members::Members;
use crate::raft::rule::Rule;
use crate::raft::traced::Traced;

impl Step<'_> {
    fn follows_log(&self) -> bool {
        self.settings.changes == Changes::OnAppend && !self.node.process.tells_members
    }

    /// Returns the members in force, with the event that told them.
    pub(super) fn members(&self) -> Option<(&Members, &Evidence)> {
        let (members, event) = match self.node.disk.written.changes.last() {
            Some(Change {
                members: Some(members),
                written,
                ..
            }) if self.follows_log() => (members, written),
            None if self.follows_log() => return None,
            _ => self
                .node
                .process
                .members
                .as_ref()
                .map(|(members, event)| (members, event))?,
        };
        (!members.voters.is_empty()).then_some((members, event))
    }

    /// Returns the members before the last change, and its index. They may still commit up to there.
    pub(super) fn previous_members(&self) -> Option<(&Members, u64)> {
        let [old, new] = self.node.disk.written.changes.last_chunk()?;
        (self.follows_log() && new.index > self.node.committable)
            .then_some((old.members.as_deref()?, new.index))
    }

    /// Whether no node can be elected under other members. If a change takes effect when it is
    /// applied, a node that has its entry may still use the old ones.
    pub(super) fn has_settled_members(&self) -> bool {
        let last = self.node.disk.written.changes.last();
        self.follows_log() && last.is_some_and(|change| change.index <= self.node.committable)
    }

    /// Adds what a missing quorum rests on. A node that no configuration names is a mistake of the trace.
    pub(super) fn resting_on_members<'a>(
        &'a self,
        suspicion: Suspicion,
        counted: impl Iterator<Item = &'a Id>,
    ) -> Suspicion {
        let is_untold = self
            .node
            .disk
            .written
            .changes
            .iter()
            .any(|change| change.members.is_none());
        let suspicion = match self.settings.changes {
            _ if is_untold || self.node.process.tells_members => {
                suspicion.also_needing(Traced::MembersEvent)
            }
            Changes::OnAppend => suspicion.also_needing(Traced::Write),
            Changes::OnApply => suspicion
                .also_needing(Traced::Write)
                .also_needing(Traced::Apply),
        };
        let told = self.members().map(|(_, told)| told);
        suspicion
            .citing(told.filter(|told| !matches!(told.action, Action::Boot { .. })))
            .provided(Precondition::AreListed(
                counted.chain([&self.event.node]).cloned().collect(),
            ))
    }

    /// These rules count a quorum at this step.
    pub(super) fn require_members(&mut self, rules: &[Rule]) {
        if self.members().is_none() {
            for &rule in rules {
                self.node.leave_unjudged(rule, Traced::Members);
            }
        }
    }

    pub(super) fn note_members(&mut self, write: &Write) {
        for members in write
            .entries
            .iter()
            .chain(write.snapshot.as_deref())
            .flat_map(|entry| &entry.members)
        {
            self.agreement.note_members(members);
        }
    }

    pub(super) fn adopt(&mut self, members: &Arc<Members>) {
        self.agreement.note_members(members);
        self.node.process.members = Some((members.clone(), self.event.clone()));
        self.count_replicas();
    }

    pub(super) fn apply_changes(&mut self, index: u64) {
        if self.settings.changes == Changes::OnApply
            && let Some(change) = self
                .node
                .disk
                .written
                .changes
                .iter()
                .rfind(|change| change.index == index)
            && let Some(members) = change.members.clone()
        {
            self.adopt(&members);
        }
    }

    pub(super) fn check_changes(&mut self, write: &Write) {
        let (term, last) = (
            self.node.process.term.value,
            self.node.disk.written.log.last().index,
        );
        let is_new_change = |entry: &&Entry| {
            (entry.change || entry.members.is_some()) && entry.term == term && entry.index > last
        };
        let mut in_this_write = None;
        for entry in write.entries.iter().filter(is_new_change) {
            let previous = in_this_write
                .as_ref()
                .or(self.node.disk.written.changes.last());
            self.suspect(previous.and_then(|previous| self.unsafe_change(previous, entry)));
            in_this_write = Some(Change {
                index: entry.index,
                members: entry.members.clone(),
                written: self.event.clone(),
            });
        }
    }

    fn unsafe_change(&self, previous: &Change, entry: &Entry) -> Option<Suspicion> {
        let process = &self.node.process;
        let elected = &process.leading()?.elected;
        let known = previous.members.as_ref().zip(entry.members.as_ref());
        if known.is_some_and(|(old, new)| {
            old.voters.is_empty() || old.voter_sets().eq(new.voter_sets())
        }) {
            return None;
        }
        let is_single_step =
            known.is_some_and(|(old, new)| old.outgoing.is_empty() && new.outgoing.is_empty());
        // The first members are on every founder from the start.
        if previous.index > self.node.committable.max(1) {
            let deed = format!(
                "began a change of members before the one at index {} was committed",
                previous.index
            );
            Some(
                Suspicion::of(Rule::OneChangeAtATime, deed)
                    .citing([&previous.written])
                    .citing(&process.commit.event),
            )
        } else if is_single_step && self.follows_log() && self.node.committable <= elected.value {
            // An earlier leader's uncommitted change may still win with a disjoint quorum.
            Some(
                Suspicion::of(
                    Rule::ChangeAfterOwnCommit,
                    "changed the members before it had committed an entry of its term",
                )
                .citing(&elected.event)
                .citing(&process.commit.event),
            )
        } else {
            let (old, new) = known.filter(|(old, new)| !old.overlaps(new))?;
            let deed = format!(
                "changed the voters in one step from {} to {}",
                self.names.voters(old),
                self.names.voters(new)
            );
            Some(
                Suspicion::of(Rule::QuorumsOverlap, deed)
                    .citing([&previous.written])
                    .but("the two can have disjoint majorities"),
            )
        }
    }
}
