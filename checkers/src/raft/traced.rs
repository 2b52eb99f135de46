//! Which kinds of events a node traces. A node that traces a kind once must do so every time.

use strum::VariantArray;

use super::event::{Action, MessageType, Write};

/// A kind of event, as finely as an implementation might leave it out.
#[derive(Debug, Clone, Copy, PartialEq, Eq, strum::IntoStaticStr, strum::VariantArray)]
pub(super) enum Traced {
    #[strum(to_string = "`boot`")]
    Boot,
    #[strum(to_string = "`term` in every `boot`")]
    BootTerm,
    #[strum(to_string = "a second `boot`")]
    Restart,
    #[strum(to_string = "`role`")]
    Role,
    #[strum(to_string = "`write`")]
    Write,
    #[strum(to_string = "`write` with `term`")]
    Ballot,
    #[strum(to_string = "`write` with `entries`")]
    Entries,
    #[strum(to_string = "`write` with `snapshot`")]
    Snapshot,
    #[strum(to_string = "`write` with `compact`")]
    Compact,
    #[strum(to_string = "an entry with `members` or `change`")]
    Change,
    #[strum(to_string = "an entry with `members`")]
    Configuration,
    #[strum(to_string = "`members`")]
    Members,

    #[strum(to_string = "`synced`")]
    Synced,
    #[strum(to_string = "`send` of `vote`")]
    SendVote,
    #[strum(to_string = "`receive` of `vote`")]
    ReceiveVote,
    #[strum(to_string = "`send` of `vote_reply`")]
    SendVoteReply,
    #[strum(to_string = "`receive` of `vote_reply`")]
    ReceiveVoteReply,
    #[strum(to_string = "`send` of `append`")]
    SendAppend,
    #[strum(to_string = "`send` of `snapshot`")]
    SendSnapshot,
    #[strum(to_string = "`receive` of `append`")]
    ReceiveAppend,
    #[strum(to_string = "`receive` of `snapshot`")]
    ReceiveSnapshot,
    #[strum(to_string = "`send` of `append_reply` with `matched`")]
    SendAck,
    #[strum(to_string = "`receive` of `append_reply` with `matched`")]
    ReceiveAck,
    #[strum(to_string = "`commit`")]
    Commit,
    #[strum(to_string = "`apply`")]
    Apply,
    #[strum(to_string = "`restore`")]
    Restore,
    #[strum(to_string = "`read`")]
    Read,
    #[strum(to_string = "`read` with `read_index`")]
    ReadIndex,
    #[strum(to_string = "`serve` with `id`")]
    ServeRead,
    #[strum(to_string = "`serve` without `id`")]
    ServeWrite,
    /// Promises all kinds above, before the first event of each.
    #[strum(to_string = "`boot` with `complete`")]
    Complete,
    #[strum(to_string = "the event `members`")]
    MembersEvent,
    #[strum(to_string = "`time` from a shared clock")]
    SharedClock,
    #[strum(to_string = "`serve` with `term`")]
    ServeTerm,
    #[strum(to_string = "`apply` with `term`")]
    CommittedTerm,
    #[strum(to_string = "`apply` with `state`")]
    State,
    #[strum(to_string = "a snapshot with `members`")]
    SnapshotMembers,
    #[strum(to_string = "`send` of `append` with `id`")]
    RequestId,
    #[strum(to_string = "`receive` of `append` with `id`")]
    ReceivedId,
    #[strum(to_string = "the same fields in every `apply`")]
    ApplyWithoutHash,
    #[strum(to_string = "the same fields in every `apply`")]
    ApplyWithoutTerm,
    #[strum(to_string = "`commit`")]
    Count,
    /// Then a `boot` without a term has recovered term 0.
    #[strum(to_string = "`term` in every `boot`")]
    OmitsZeros,
    /// The last two are no kinds of events, but a rule can go unchecked for lack of them.
    #[strum(to_string = "a faultless trace")]
    AllLines,
    #[strum(to_string = "the nodes' lines closer together")]
    NearbyLines,
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct TracedSet(u64);

impl FromIterator<TracedSet> for TracedSet {
    fn from_iter<I: IntoIterator<Item = TracedSet>>(sets: I) -> Self {
        sets.into_iter()
            .fold(TracedSet::default(), TracedSet::union)
    }
}

impl TracedSet {
    pub(crate) fn of(kinds: &[Traced]) -> Self {
        TracedSet(kinds.iter().fold(0, |bits, kind| bits | 1 << *kind as u32))
    }

    pub(crate) fn has(self, kind: Traced) -> bool {
        self.covers(TracedSet::of(&[kind]))
    }

    pub(crate) fn covers(self, other: Self) -> bool {
        self.0 & other.0 == other.0
    }

    pub(crate) fn union(self, other: Self) -> Self {
        TracedSet(self.0 | other.0)
    }

    pub(crate) fn without(self, other: Self) -> Self {
        TracedSet(self.0 & !other.0)
    }

    pub(crate) fn kinds(self) -> impl Iterator<Item = Traced> {
        Traced::VARIANTS
            .iter()
            .copied()
            .filter(move |kind| self.has(*kind))
    }

    /// A node that traces some messages that it receives, and none of a kind that its peers trace,
    /// has received none of that kind.
    pub(crate) fn with_receipts_of(self, peers: Self) -> Self {
        use Traced::*;
        let receipts = TracedSet::of(&[
            ReceiveVote,
            ReceiveVoteReply,
            ReceiveAppend,
            ReceiveSnapshot,
            ReceiveAck,
        ])
        .0;
        match self.0 & receipts {
            0 => self,
            _ => TracedSet(self.0 | peers.0 & receipts),
        }
    }

    pub(crate) fn with_promised(self) -> Self {
        match self.has(Traced::Complete) {
            true => TracedSet(self.0 | ((1 << Traced::Complete as u32) - 1)),
            false => self,
        }
    }

    pub(crate) fn add_if(&mut self, is_traced: bool, kind: Traced) {
        self.0 |= u64::from(is_traced) << kind as u32;
    }

    /// Adds what an event shows to be traced.
    pub(crate) fn note(&mut self, action: &Action) {
        let kind = match action {
            Action::Boot {
                recovered,
                members,
                is_complete,
                ..
            } => {
                self.add_if(*is_complete, Traced::Complete);
                self.note_state(recovered);
                self.add_if(recovered.term.is_some(), Traced::BootTerm);
                self.add_if(self.has(Traced::Boot), Traced::Restart);
                self.add_if(members.is_some(), Traced::Members);
                Traced::Boot
            }
            Action::Write(write) => {
                self.note_state(write);
                self.add_if(true, Traced::Write);
                self.add_if(write.snapshot.is_some(), Traced::Snapshot);
                self.add_if(
                    write
                        .snapshot
                        .as_ref()
                        .is_some_and(|snapshot| snapshot.members.is_some()),
                    Traced::SnapshotMembers,
                );
                self.add_if(write.compact.is_some(), Traced::Compact);
                self.add_if(
                    write
                        .entries
                        .iter()
                        .any(|entry| entry.change || entry.members.is_some()),
                    Traced::Change,
                );
                self.add_if(
                    write.entries.iter().any(|entry| entry.members.is_some()),
                    Traced::Configuration,
                );
                return self.add_if(!write.entries.is_empty(), Traced::Entries);
            }
            Action::Send(message) => match message.kind {
                MessageType::Vote => Traced::SendVote,
                MessageType::VoteReply => Traced::SendVoteReply,
                MessageType::Append => {
                    self.add_if(message.id.is_some(), Traced::RequestId);
                    Traced::SendAppend
                }
                MessageType::Snapshot => Traced::SendSnapshot,
                _ => return self.add_if(message.matched > 0, Traced::SendAck),
            },
            Action::Receive(message) => match message.kind {
                MessageType::Vote => Traced::ReceiveVote,
                MessageType::VoteReply => Traced::ReceiveVoteReply,
                MessageType::Append => {
                    self.add_if(message.id.is_some(), Traced::ReceivedId);
                    return self.add_if(!message.entries.is_empty(), Traced::ReceiveAppend);
                }
                MessageType::Snapshot => Traced::ReceiveSnapshot,
                _ => return self.add_if(message.matched > 0, Traced::ReceiveAck),
            },
            Action::Members(_) => {
                self.add_if(true, Traced::Members);
                Traced::MembersEvent
            }
            Action::Read {
                uses_read_index, ..
            } => {
                self.add_if(*uses_read_index, Traced::ReadIndex);
                Traced::Read
            }
            Action::Role { .. } => Traced::Role,
            Action::Synced(_) => Traced::Synced,
            Action::Failed(_) => return,
            Action::Commit(_) => {
                self.add_if(
                    self.has(Traced::Boot) && self.has(Traced::Entries),
                    Traced::CommittedTerm,
                );
                Traced::Commit
            }
            Action::Apply {
                term, hash, state, ..
            } => {
                self.add_if(term.is_some(), Traced::CommittedTerm);
                self.add_if(term.is_none(), Traced::ApplyWithoutTerm);
                self.add_if(hash.is_none(), Traced::ApplyWithoutHash);
                self.add_if(state.is_some(), Traced::State);
                Traced::Apply
            }
            Action::Count { .. } => Traced::Count,
            Action::Restore(_) => Traced::Restore,
            Action::Serve { read: Some(_), .. } => Traced::ServeRead,
            Action::Serve { term, .. } => {
                self.add_if(term.is_some(), Traced::ServeTerm);
                Traced::ServeWrite
            }
        };
        self.add_if(true, kind);
    }

    fn note_state(&mut self, state: &Write) {
        self.add_if(state.term.is_some(), Traced::Ballot);
        self.add_if(
            state
                .entries
                .iter()
                .chain(state.snapshot.as_deref())
                .any(|entry| entry.members.is_some()),
            Traced::Members,
        );
    }
}
