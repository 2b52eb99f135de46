//! Describes events for people.

use std::collections::BTreeSet;
use std::fmt;

use rustc_hash::FxHashMap;

use super::event::{Action, Entry, EntryId, Event, Id, Message, MessageType, Write};
use super::members::Members;
use crate::words::listed;

impl fmt::Display for EntryId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "index {} (term {})", self.index, self.term)
    }
}

/// The nodes that have traced an event, each with the name that its run gives it.
#[derive(Debug, Default)]
pub(super) struct Names(pub FxHashMap<Id, Option<String>>);

impl Names {
    pub(crate) fn knows(&self, node: &Id) -> bool {
        self.0.contains_key(node)
    }

    pub(crate) fn of(&self, node: &Id) -> String {
        match self.0.get(node) {
            Some(Some(name)) => name.clone(),
            _ if node.0.bytes().all(|byte| byte.is_ascii_digit()) => format!("node {}", node.0),
            _ => node.0.to_string(),
        }
    }

    pub(crate) fn voters(&self, members: &Members) -> String {
        let set = |voters: &BTreeSet<Id>| {
            format!(
                "{{{}}}",
                Vec::from_iter(voters.iter().map(|voter| self.of(voter))).join(", ")
            )
        };
        Vec::from_iter(members.voter_sets().map(set)).join(" jointly with ")
    }

    pub(crate) fn describe(&self, event: &Event) -> String {
        let deed = match &event.action {
            Action::Boot { recovered, .. } => match self.parts(recovered) {
                parts if parts.is_empty() => "starts with no data".to_owned(),
                parts if recovered.entries.is_empty() => {
                    format!("starts with {}, and no entries", parts.join(", "))
                }
                parts => format!("starts with {}", listed(&parts)),
            },
            Action::Role { role, term } => format!("becomes {role} in term {term}"),
            Action::Write(write) => self.write(write),
            Action::Synced(_) => "has synced".to_owned(),
            Action::Failed(_) => "gives up a write that failed".to_owned(),
            Action::Send(message) => {
                format!("sends {} {}", self.of(&message.peer), self.message(message))
            }
            Action::Receive(message) => format!(
                "gets from {} {}",
                self.of(&message.peer),
                self.message(message)
            ),
            Action::Commit(index) | Action::Count { index, .. } => format!("commits index {index}"),
            Action::Apply {
                index,
                term: Some(term),
                ..
            } => format!("applies index {index} (term {term})"),
            Action::Apply { index, .. } => format!("applies index {index}"),
            Action::Restore(snapshot) => format!("loads a snapshot up to {}", snapshot.id()),
            Action::Members(members) => format!("takes {} as the voters", self.voters(members)),
            Action::Read { .. } => "gets a read".to_owned(),
            Action::Serve {
                read: Some(_),
                index,
                ..
            } => format!("serves a read from the state at index {index}"),
            Action::Serve { index, .. } => {
                format!("acknowledges the write at index {index} to its client")
            }
        };
        let note = String::from_iter(event.note.iter().map(|note| format!(" ({note})")));
        format!("{} {deed}{note}", self.of(&event.node))
    }

    fn write(&self, write: &Write) -> String {
        let parts = self.parts(write);
        let deeds = [
            write
                .truncate
                .filter(|index| write.entries.last().is_none_or(|last| last.index >= *index))
                .map(|index| format!("removes its entries from index {index} on")),
            (!parts.is_empty()).then(|| format!("writes {}", listed(&parts))),
            write
                .compact
                .map(|index| format!("compacts its log up to index {index}")),
        ];
        deeds
            .into_iter()
            .flatten()
            .reduce(|all, next| format!("{all}, and {next}"))
            .unwrap_or_else(|| "writes nothing".to_owned())
    }

    fn parts(&self, write: &Write) -> Vec<String> {
        let parts = [
            write.term.map(|term| format!("term {term}")),
            write
                .vote
                .as_ref()
                .map(|vote| format!("a vote for {}", self.of(vote))),
            write
                .snapshot
                .as_ref()
                .map(|snapshot| format!("a snapshot up to {}", snapshot.id())),
            self.entries(&write.entries),
        ];
        parts.into_iter().flatten().collect()
    }

    fn entries(&self, entries: &[Entry]) -> Option<String> {
        let range = match entries {
            [] => return None,
            [only] => only.id().to_string(),
            [first, .., last] if first.term == last.term => format!(
                "indexes {} to {} (term {})",
                first.index, last.index, last.term
            ),
            [first, .., last] => format!(
                "indexes {} to {} (terms {} to {})",
                first.index, last.index, first.term, last.term
            ),
        };
        Some(
            match entries
                .iter()
                .rev()
                .find_map(|entry| entry.members.as_ref())
            {
                Some(members) => format!("{range} with the voters {}", self.voters(members)),
                None => range,
            },
        )
    }

    fn message(&self, message: &Message) -> String {
        let (term, anchor) = (message.term, message.anchor.unwrap_or_default());
        match message.kind {
            MessageType::Vote => {
                format!("a vote request for term {term}, with a log that ends at {anchor}")
            }
            MessageType::VoteReply if message.granted => format!("a vote in term {term}"),
            MessageType::VoteReply => format!("a refusal to vote in term {term}"),
            MessageType::Append => {
                let entries = self
                    .entries(&message.entries)
                    .unwrap_or_else(|| "no entries".to_owned());
                let after =
                    String::from_iter(message.anchor.map(|previous| format!(" after {previous}")));
                format!(
                    "an append of term {term}: {entries}{after}, commit index {}",
                    message.commit
                )
            }
            MessageType::AppendReply if message.matched > 0 => format!(
                "an acknowledgement of index {} in term {term}",
                message.matched
            ),
            MessageType::AppendReply => {
                format!("a reply in term {term} that acknowledges no entry")
            }
            MessageType::Snapshot => format!("a snapshot up to {anchor}, in term {term}"),
            MessageType::Other => format!("another message of term {term}"),
        }
    }
}
