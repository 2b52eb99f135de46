//! Applies the rules to one event.
//!
//! A safeguard is judged from the events of one node, so it blames that node. The rules in
//! `agreement` compare nodes, in whichever order their events arrive.

mod agreement;
mod commits;
mod elections;
mod machine;
mod membership;
mod reads;
mod replication;
mod storage;

use super::Settings;
use super::event::{Action, Evidence, Id, MessageType};
use super::node::Node;
use super::rule::Rule;
use super::traced::{Traced, TracedSet};
use super::words::Names;
pub(super) use agreement::{Agreement, ENTRIES_MAX};

/// How many terms a process remembers the messages of.
const RECENT_TERMS_MAX: usize = 64;

/// A violation, provided that the node traces all that it needs.
#[derive(Debug)]
pub(super) struct Suspicion {
    /// `None` if the events contradict each other, which is the fault of the instrumentation.
    pub rule: Option<Rule>,
    pub needs: TracedSet,
    /// What the node did, without its name.
    pub deed: String,
    /// The earlier events that it rests on.
    pub evidence: Vec<Evidence>,
    /// Adds what is wrong to the description of the last event.
    pub flaw: String,
}

impl Suspicion {
    fn of(rule: Rule, deed: impl Into<String>) -> Self {
        Suspicion {
            rule: Some(rule),
            ..Suspicion::contradiction(deed).needing(rule.needs())
        }
    }

    fn contradiction(deed: impl Into<String>) -> Self {
        Suspicion {
            rule: None,
            needs: TracedSet::of(&[Traced::Boot]),
            deed: deed.into(),
            evidence: Vec::new(),
            flaw: String::new(),
        }
    }

    /// Replaces the needs of the rule with those of this way to break it.
    fn needing(self, needs: &[Traced]) -> Self {
        Suspicion {
            needs: TracedSet::of(needs),
            ..self
        }
    }

    fn also_needing(self, need: Traced) -> Self {
        Suspicion {
            needs: self.needs.union(TracedSet::of(&[need])),
            ..self
        }
    }

    fn citing<'a>(mut self, events: impl IntoIterator<Item = &'a Evidence>) -> Self {
        self.evidence.extend(events.into_iter().cloned());
        self
    }

    fn but(self, flaw: impl Into<String>) -> Self {
        Suspicion {
            flaw: flaw.into(),
            ..self
        }
    }
}

/// One event, with the state that it acts on.
pub(super) struct Step<'a> {
    pub event: &'a Evidence,
    pub node: &'a mut Node,
    pub agreement: &'a mut Agreement,
    pub names: &'a Names,
    pub settings: &'a Settings,
    pub suspicions: Vec<Suspicion>,
}

impl Step<'_> {
    pub fn take(mut self) -> Vec<Suspicion> {
        let event = self.event;
        match &event.action {
            Action::Boot {
                recovered,
                members,
                commit,
                is_fresh,
            } => self.boot(recovered, members.as_ref(), *commit, *is_fresh),
            Action::Role { role, term } => self.take_role(*role, *term),
            Action::Write(write) => self.write(write),
            Action::Synced(id) => self.sync(id.as_ref()),
            Action::Failed(id) => {
                self.node.disk.fail(id);
                self.node.process.last_failure = Some(event.clone());
            }
            Action::Send(message) => match message.kind {
                MessageType::Vote => self.suspect(self.unsynced_candidacy(message)),
                MessageType::VoteReply if message.granted => self.grant_vote(message),
                MessageType::Append | MessageType::Snapshot => self.send_entries(message),
                MessageType::AppendReply if message.matched > 0 => self.acknowledge(message),
                _ => {}
            },
            Action::Receive(message) => {
                self.trust_commit(message);
                match message.kind {
                    MessageType::Vote | MessageType::VoteReply => self.hear_of_election(message),
                    MessageType::Append | MessageType::Snapshot => self.hear_leader(message),
                    MessageType::AppendReply => self.hear_follower(message),
                    MessageType::Other => {}
                }
            }
            Action::Commit(index) => self.commit(*index),
            Action::Apply { index, term, hash } => self.apply(*index, *term, *hash),
            Action::Restore(snapshot) => self.restore(snapshot),
            Action::Members(members) => {
                self.node.process.tells_members = true;
                self.adopt(members);
            }
            Action::Read {
                id,
                uses_read_index,
            } => self.begin_read(id, *uses_read_index),
            Action::Serve {
                read: Some(id),
                index,
            } => self.serve_read(id, *index),
            Action::Serve { read: None, index } => self.serve_write(*index),
        }
        self.suspicions
    }

    fn suspect(&mut self, suspicion: Option<Suspicion>) {
        if let Some(suspicion) = suspicion
            && (self.node.process.is_followed || !suspicion.needs.has(Traced::Boot))
        {
            self.suspicions.push(suspicion);
        }
    }

    fn is_self(&self, node: &Id) -> bool {
        *node == self.event.node
    }

    /// Whether the checker's copy of the node's log is exact.
    fn knows_log(&self) -> bool {
        self.node.process.is_followed && self.node.traced.has(Traced::Entries)
    }
}
