//! Applies the rules to one event.
//!
//! A safeguard is judged from the events of one node, so it blames that node. The rules in
//! `agreement` and `contents` compare nodes, in whichever order their events arrive.

mod acknowledgements;
mod agreement;
mod commits;
mod contents;
mod elections;
mod machine;
mod membership;
mod reads;
mod replication;
mod requests;
mod snapshots;
mod storage;

use super::Settings;
use super::event::{Action, Evidence, Id, MessageType};
use super::node::Node;
use super::rule::Rule;
use super::suspicion::{Precondition, Suspicion};
use super::traced::Traced;
use super::words::Names;
pub(super) use agreement::Agreement;

/// How many terms a process remembers the messages of.
const RECENT_TERMS_MAX: usize = 64;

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
    pub(crate) fn take(mut self) -> Vec<Suspicion> {
        let event = self.event;
        self.node.process.moment += 1;
        match &event.action {
            Action::Boot {
                recovered,
                members,
                commit,
                is_fresh,
                ..
            } => self.boot(recovered, members.as_ref(), *commit, *is_fresh),
            Action::Role { role, term } => self.take_role(*role, *term),
            Action::Write(write) => self.write(write),
            Action::Synced(id) => self.sync(id.as_ref()),
            Action::Failed(id) => {
                self.node.disk.fail(id);
                self.node.process.last_failure = Some(event.clone());
            }
            Action::Send(message) => {
                match message.kind {
                    MessageType::Vote => {
                        self.suspect(self.unsynced_candidacy(message));
                        self.suspect(self.reused_term(message));
                    }
                    MessageType::VoteReply if message.granted => self.grant_vote(message),
                    MessageType::Append | MessageType::Snapshot => self.send_entries(message),
                    MessageType::AppendReply => self.acknowledge(message),
                    _ => {}
                }
                self.suspect(self.unfounded_commit_sent(message));
            }
            Action::Receive(message) => {
                self.trust_commit(message);
                match message.kind {
                    MessageType::Vote | MessageType::VoteReply => self.hear_of_election(message),
                    MessageType::Append | MessageType::Snapshot => self.hear_leader(message),
                    MessageType::AppendReply => self.hear_follower(message),
                    MessageType::Other => self.node.process.last_other = self.node.process.moment,
                }
            }
            Action::Commit(index) => self.commit(*index),
            Action::Count { index, term } => self.commit_by_count(*index, *term),
            Action::Apply {
                index,
                term,
                hash,
                state,
            } => {
                self.apply(*index, *term, *hash);
                self.compare_state(*index, *state);
            }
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
                ..
            } => self.serve_read(id, *index),
            Action::Serve {
                index, term, hash, ..
            } => self.serve_write(*index, *term, *hash),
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

    /// Names a step that either breaks a rule, or follows one that the node has failed to trace.
    fn untraced_or(&self, rule: Rule, deed: &str, contradiction: String) -> Suspicion {
        match self.node.traced.has(Traced::Complete) {
            true => Suspicion::of(rule, deed)
                .citing(&self.node.process.last_log_write)
                .but(format!(
                    "its log ends at {}",
                    self.node.disk.written.log.last()
                )),
            false => Suspicion::contradiction(contradiction),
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
