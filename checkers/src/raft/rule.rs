//! The rules, each with its source and the events that it needs.
//!
//! "Raft" is Ongaro and Ousterhout, "In Search of an Understandable Consensus Algorithm (Extended
//! Version)", and "thesis" is Ongaro, "Consensus: Bridging Theory and Practice", both of 2014.

use serde::{Deserialize, Serialize};

use super::traced::Traced;

#[derive(PartialEq, Eq)]
enum Class {
    Safeguard,
    Harm,
}

macro_rules! rules {
    ($($name:ident: $class:ident, $source:literal, [$($need:ident)*], $statement:literal;)*) => {
        /// A rule of Raft.
        #[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
        #[derive(strum::Display, strum::IntoStaticStr, strum::VariantArray)]
        #[serde(rename_all = "kebab-case")]
        #[strum(serialize_all = "kebab-case")]
        pub enum Rule {
            $(#[doc = $statement] $name,)*
        }

        impl Rule {
            /// Says what must hold.
            pub fn statement(self) -> &'static str {
                match self { $(Rule::$name => $statement,)* }
            }

            /// Says where it is explained.
            pub fn source(self) -> &'static str {
                match self { $(Rule::$name => $source,)* }
            }

            /// Whether a violation is harm that has happened. The other rules protect against that.
            pub fn is_harm(self) -> bool {
                Class::Harm == match self { $(Rule::$name => Class::$class,)* }
            }

            /// Returns what a trace must have for the rule to count as checked. Some violations
            /// show with less.
            pub(super) fn needs(self) -> &'static [Traced] {
                match self { $(Rule::$name => &[$(Traced::$need),*],)* }
            }
        }
    };
}

rules! {
    MonotonicTerms: Safeguard, "Raft §5.1", [Boot Role],
        "terms never decrease";
    OneVotePerTerm: Safeguard, "Raft §5.2", [SendVoteReply],
        "one vote per term";
    DurableVote: Safeguard, "Raft figure 2", [Boot Ballot Synced SendVoteReply],
        "term and vote are synced before they count";
    DurableCandidacy: Safeguard, "thesis §3.8", [Boot Entries SendVote Synced],
        "a candidate advertises only a term and a log that are synced";
    UpToDateVote: Safeguard, "Raft §5.4.1", [Boot Entries ReceiveVote SendVoteReply],
        "a vote goes only to a log that is up to date";
    ElectionQuorum: Safeguard, "Raft §5.2", [Boot Role Write Members ReceiveVoteReply],
        "a leader has the votes of a quorum";
    OnlyLeaderAppends: Safeguard, "Raft §5.3", [Boot Role Entries ReceiveAppend],
        "entries come only from the log of the leader of their term";
    LeaderAppendOnly: Safeguard, "Raft figure 3", [Boot Role Entries],
        "a leader never removes its own entries";
    RejectOldTerm: Safeguard, "Raft §5.1", [Boot ReceiveAppend SendAck],
        "a request of an old term is refused";
    ConsistencyCheck: Safeguard, "Raft §5.3", [Boot Entries ReceiveAppend SendAck],
        "a follower accepts entries only onto a log that matches the leader's";
    TruncateOnConflict: Safeguard, "Raft §5.3", [Boot Entries ReceiveAppend],
        "only entries that conflict with a leader's are removed";
    DurableAck: Safeguard, "Raft figure 2", [Boot Entries Synced SendAck],
        "entries are synced before they are acknowledged";
    CommitQuorum: Safeguard, "Raft §5.3", [Boot Role Entries Members Commit ReceiveAck],
        "a leader commits only what a quorum has stored";
    CommitOwnTerm: Safeguard, "Raft §5.4.2", [Boot Role Entries Members Commit ReceiveAck],
        "a leader counts replicas only for entries of its own term";
    FollowerCommit: Safeguard, "Raft figure 2", [Boot Role Entries Commit ReceiveAppend],
        "a follower commits only what matches the leader's committed log";
    ApplyCommitted: Safeguard, "Raft §5.3", [Boot Commit Apply],
        "only committed entries are applied";
    ApplyInOrder: Safeguard, "Raft §5.3", [Boot Apply],
        "entries are applied once each, in order";
    AnswerCommitted: Safeguard, "Raft §5.3", [Boot Commit ServeWrite],
        "a write is acknowledged only once it is committed";
    SnapshotCommitted: Safeguard, "Raft §7", [Boot Entries Commit Snapshot],
        "a snapshot ends at a committed and applied entry";
    RestoreForward: Safeguard, "Raft §7", [Boot Apply Restore],
        "a snapshot never replaces a newer state";
    LogFollowsSnapshot: Safeguard, "Raft §7", [Boot Snapshot],
        "the log continues the snapshot";
    CompactAfterSnapshot: Safeguard, "thesis §5.1", [Boot Snapshot Compact],
        "only entries that a synced snapshot covers are compacted";
    OneChangeAtATime: Safeguard, "thesis §4.1", [Boot Role Commit Change],
        "a change of members waits until the last one is committed";
    ChangeAfterOwnCommit: Safeguard, "thesis §4.1, as corrected in 2015", [Boot Role Commit Configuration],
        "a leader commits in its term before it changes the members";
    QuorumsOverlap: Safeguard, "Raft §6", [Boot Role Configuration],
        "old and new quorums overlap";
    ReadIndex: Safeguard, "thesis §6.4", [Boot Role ReadIndex ServeRead Apply],
        "a read waits for a quorum and for the commit index";
    RecoverSynced: Harm, "thesis §3.8", [Boot Synced Restart],
        "what was synced survives a restart";
    OneLeaderPerTerm: Harm, "Raft figure 3, election safety", [Role],
        "one leader per term";
    LogMatching: Harm, "Raft figure 3", [Entries],
        "index and term identify an entry and all before it";
    LeaderCompleteness: Harm, "Raft figure 3", [Boot Role Entries Commit],
        "a leader has all entries that earlier terms committed";
    KeepCommitted: Harm, "Raft §5.4", [Boot Entries Commit],
        "a committed entry is never removed";
    StateMachineSafety: Harm, "Raft figure 3", [Apply],
        "all nodes commit and apply the same entry at an index";
    FreshRead: Harm, "Raft §8", [Read ServeRead ServeWrite SharedClock],
        "a read sees every write that was acknowledged before it";
    AnswerOwnEntry: Harm, "Raft §8", [ServeWrite ServeTerm CommittedTerm],
        "a write is acknowledged only if its own entry was committed";
    SameState: Harm, "Raft §2 and §7", [State],
        "all nodes and snapshots have the same state at an index";
    SnapshotMembers: Safeguard, "Raft §7", [Boot Entries Snapshot SnapshotMembers],
        "a snapshot has the members of its last entry";
}

impl Rule {
    /// Two lines that contradict each other do so in any order, and whatever else is lost.
    pub(super) fn compares_two_lines(self) -> bool {
        matches!(self, Rule::OneLeaderPerTerm | Rule::SameState)
    }

    /// Whether a correct node breaks it if its own data was destroyed.
    pub fn rests_on_own_disk(self) -> bool {
        matches!(
            self,
            Rule::RecoverSynced
                | Rule::MonotonicTerms
                | Rule::OneVotePerTerm
                | Rule::LogFollowsSnapshot
        )
    }
}
