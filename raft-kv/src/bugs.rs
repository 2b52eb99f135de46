//! The bugs that can be switched on by name: classic mistakes in Raft implementations, each one
//! condition in an otherwise correct server.
//!
//! The submodules hold each bug's description and the recipe that finds it. In their sources, P is
//! the extended Raft paper (Ongaro and Ousterhout, 2014) and D is Ongaro's dissertation (2014).

mod durability;
mod elections;
mod growth;
mod membership;
mod positions;
mod reads;
mod replication;
mod sessions;
mod snapshots;
mod store;
mod transactions;

use std::fmt;
use std::str::FromStr;

use strum::VariantArray;

/// One way to get Raft wrong.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord, VariantArray)]
pub enum Bug {
    /// A vote is not recorded.
    ForgetVote,
    /// A term learned from another node is not recorded.
    ForgetTerm,
    /// Votes are granted without comparing logs.
    VoteWithoutLogCheck,
    /// Logs are compared by length only.
    VoteLogLengthOnly,
    /// A majority is taken to be half of the nodes, rounded down.
    QuorumMinusOne,
    /// Replies to vote requests are counted, not voters.
    CountVoteTwice,
    /// Election timeouts are not randomized.
    FixedElectionTimeout,
    /// Votes are granted while there is a leader.
    VoteWhileLed,
    /// Entries of earlier terms are committed by counting replicas.
    CommitOldTerm,
    /// Writes are acknowledged when the leader has appended them.
    AckBeforeCommit,
    /// Entries are applied when they are appended.
    ApplyBeforeCommit,
    /// A follower adopts the leader's commit index without checking that its log matches.
    CommitPastMatch,
    /// A follower does not compare the term of the entry before those it appends.
    NoPrevTermCheck,
    /// Every append truncates the log after its previous index.
    TruncateAlways,
    /// Entries in conflict with the leader's are kept.
    KeepConflict,
    /// Entries that arrive twice are appended twice.
    DuplicateAppend,
    /// A reply to one append acknowledges all appends in flight.
    MatchFromReplyOrder,
    /// A successful heartbeat is treated as proof that the follower has the whole log.
    HeartbeatCountsAsMatch,
    /// A deposed leader goes on appending.
    DeposedLeaderAppends,
    /// Nothing is synced to disk before it is acknowledged.
    SkipFsync,
    /// Nodes reply before they sync.
    FsyncAfterReply,
    /// Sync errors are ignored.
    IgnoreFsyncError,
    /// Folders are not synced after a rename.
    RenameWithoutDirSync,
    /// A torn record at the end of the log is accepted.
    TornAccepted,
    /// Checksums are not compared.
    IgnoreCrc,
    /// The log is silently truncated at a corrupt record.
    TruncateOnBadCrc,
    /// The table of client sessions is left out of snapshots.
    SnapshotForgetsSessions,
    /// Snapshots do not hold the term of their last entry.
    SnapshotWithoutTerm,
    /// A snapshot received replaces newer state.
    InstallRollsBack,
    /// After a restart, entries within the snapshot are applied again.
    ReplayAfterSnapshot,
    /// After a restart, entries that follow the snapshot are not applied.
    SkipAfterSnapshot,
    /// A leader answers reads without confirming that it still leads.
    StaleRead,
    /// Any node answers reads from its own state.
    FollowerRead,
    /// A leader answers reads before it has committed an entry of its own term.
    ReadBeforeNoop,
    /// Reads do not wait for their read index to be applied.
    ReadBeforeApply,
    /// The lease outlasts the election timeout.
    LeaseTooLong,
    /// The lease is measured by the wall clock.
    LeaseByWallClock,
    /// The lease is measured in ticks.
    LeaseSurvivesPause,
    /// Learners confirm the lease.
    LeaseCountsLearners,
    /// Retried requests are applied again.
    ApplyTwiceOnRetry,
    /// Sessions expire by each node's own wall clock.
    SessionExpiryByLocalClock,
    /// A compare-and-set is decided when it is proposed.
    CasAtPropose,
    /// The write with the later wall-clock timestamp wins.
    LastWriteWinsClock,
    /// Learners count in majorities.
    NonVoterCounted,
    /// Members are changed before an entry of the leader's term is committed.
    ChangeWithoutNoop,
    /// Members are changed while another change is under way.
    OverlappingChanges,
    /// A leader that was removed counts itself.
    RemovedLeaderCountsItself,
    /// Snapshots lack the change of their last entry.
    SnapshotBeforeApply,
    /// Changes that are committed together report the same position.
    PositionOfBatch,
    /// Positions have the term in which the node applied the entry.
    PositionInOwnTerm,
    /// A read reports the key's last change as the applied position of the whole state.
    PositionOfKey,
    /// Keys that a transaction only reads are not validated.
    WriteSkew,
    /// Keys that a transaction writes are not validated.
    LostUpdate,
    /// The reads of a transaction come from several states.
    FracturedRead,
    /// A transaction writes before it is certain that it commits.
    AbortedRead,
    /// Any node answers read-only transactions from its own state.
    StaleSnapshot,
    /// The keys of a scan come from several states.
    PagedScan,
    /// A snapshot has half of a write of several keys.
    SnapshotTearsSwap,
    /// A new leader ends the leases of keys.
    NewLeaderForgetsLeases,
    /// The lease of a key ends at its first deadline.
    RenewalKeepsDeadline,
    /// A conditional delete is decided when it is proposed.
    DeleteChecksOutsideLog,
    /// The log is never compacted.
    NeverCompact,
    /// The socket of a broken connection to a peer stays open.
    LeakSocket,
    /// Client sessions are kept for ever.
    SessionsNeverExpire,
}

/// The property that a bug violates: a safety property from figure 3 of the paper, a guarantee to
/// clients, liveness, or a bound.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Property {
    /// At most one leader in a term.
    ElectionSafety,
    /// Logs that have the same entry at an index are identical up to that index.
    LogMatching,
    /// Every later leader has all committed entries.
    LeaderCompleteness,
    /// No two nodes apply different entries at the same index.
    StateMachineSafety,
    /// Replicas that have applied the same entries are the same.
    Determinism,
    /// Every operation takes effect once, between its invocation and its completion.
    Linearizability,
    /// A healthy majority keeps serving requests.
    Liveness,
    /// Every transaction takes effect atomically, between its invocation and its completion.
    StrictSerializability,
    /// Under a steady load on fixed keys, a node's use of memory, descriptors and disk levels off.
    BoundedResources,
}

impl Property {
    /// Returns the human-readable name.
    pub fn name(self) -> &'static str {
        match self {
            Property::ElectionSafety => "election safety",
            Property::LogMatching => "log matching",
            Property::LeaderCompleteness => "leader completeness",
            Property::StateMachineSafety => "state machine safety",
            Property::Determinism => "determinism of replicas",
            Property::Linearizability => "linearizability",
            Property::Liveness => "liveness",
            Property::StrictSerializability => "strict serializability",
            Property::BoundedResources => "bounded resources",
        }
    }
}

/// The run configuration that finds a bug.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Recipe {
    /// The command-line options for `whitewater run`, apart from `--bug` and `--seed`.
    pub options: &'static str,
    /// An explicit fault schedule in plan syntax. If empty, the schedule is drawn.
    pub schedule: &'static str,
}

/// Everything known about one bug, kept in one place.
#[derive(Debug)]
struct Facts {
    bug: Bug,
    name: &'static str,
    summary: &'static str,
    needs: &'static str,
    symptom: &'static str,
    source: &'static str,
    breaks: Property,
    recipe: Recipe,
}

const CATALOGUE: [&[Facts]; 11] = [
    elections::FACTS,
    replication::FACTS,
    durability::FACTS,
    snapshots::FACTS,
    reads::FACTS,
    sessions::FACTS,
    membership::FACTS,
    positions::FACTS,
    transactions::FACTS,
    store::FACTS,
    growth::FACTS,
];

impl Bug {
    /// Every bug, in the order of [`Bug`].
    pub const ALL: [Bug; Bug::VARIANTS.len()] = *Bug::VARIANTS.as_array().expect("of that length");

    /// Returns the name that enables the bug, such as `stale-read`.
    pub fn name(self) -> &'static str {
        self.facts().name
    }

    /// Returns a description of the mistake.
    pub(crate) fn summary(self) -> &'static str {
        self.facts().summary
    }

    /// Returns the conditions that trigger the bug.
    pub(crate) fn needs(self) -> &'static str {
        self.facts().needs
    }

    /// Returns the symptom that clients see.
    pub(crate) fn symptom(self) -> &'static str {
        self.facts().symptom
    }

    /// Returns the violated section of the paper (P) or dissertation (D), or a report of the bug.
    pub fn source(self) -> &'static str {
        self.facts().source
    }

    /// Returns the property that the bug violates.
    pub fn breaks(self) -> Property {
        self.facts().breaks
    }

    /// Returns the run configuration that finds the bug.
    pub fn recipe(self) -> Recipe {
        self.facts().recipe
    }

    /// Returns the options for a campaign without a recipe: the workload and the affected feature.
    pub fn topic(self) -> &'static str {
        use Bug::*;
        match self {
            QuorumMinusOne
            | CommitOldTerm
            | SnapshotForgetsSessions
            | ReplayAfterSnapshot
            | ApplyTwiceOnRetry => "--workload kv",
            SnapshotBeforeApply | PositionOfBatch => "--workload set",
            WriteSkew | FracturedRead | AbortedRead | StaleSnapshot => "--workload list-append",
            LostUpdate => "--workload rw-register",
            PagedScan
            | SnapshotTearsSwap
            | NewLeaderForgetsLeases
            | RenewalKeepsDeadline
            | DeleteChecksOutsideLog => "--workload kv-all",
            VoteWhileLed | LeaseTooLong | LeaseSurvivesPause => "--system-option reads=lease",
            LeaseByWallClock => "--system-option reads=lease --profile clock",
            LeaseCountsLearners => {
                "--system-option reads=lease --faults kill,partition,member-change"
            }
            SessionExpiryByLocalClock => "--workload kv --profile clock",
            LastWriteWinsClock => "--profile clock",
            SkipFsync | FsyncAfterReply | IgnoreFsyncError | RenameWithoutDirSync
            | TornAccepted => "--profile disk",
            IgnoreCrc | TruncateOnBadCrc => "--faults kill,partition,bit-flip",
            NonVoterCounted
            | ChangeWithoutNoop
            | OverlappingChanges
            | RemovedLeaderCountsItself => "--faults kill,partition,member-change",
            NeverCompact | LeakSocket | SessionsNeverExpire => "--scenarios growth",
            _ => "--workload register",
        }
    }

    /// Returns the check that must find the bug when its recipe runs, or `None` if any check may.
    pub fn found_by(self) -> Option<&'static str> {
        match self {
            Bug::SnapshotBeforeApply => Some("replicas"),
            Bug::LostUpdate => Some("rw-register"),
            Bug::PositionOfBatch | Bug::PositionInOwnTerm | Bug::PositionOfKey => Some("positions"),
            _ => match self.breaks() {
                Property::Liveness => None,
                Property::BoundedResources => Some("bounds"),
                Property::StrictSerializability => Some("list-append"),
                _ => Some("linearizability"),
            },
        }
    }

    /// Returns the expected anomalies. The check must report one of them, unless the list is empty.
    pub fn anomalies(self) -> &'static [&'static str] {
        match self {
            Bug::WriteSkew => &["G2-item"],
            Bug::LostUpdate => &["lost-update"],
            Bug::FracturedRead => &["G-single"],
            Bug::AbortedRead => &["G1a"],
            // Process order is a subset of real-time order.
            Bug::StaleSnapshot => &["G-single-realtime", "G-single-process"],
            _ => &[],
        }
    }

    /// Returns the bug with the most similar name, or an example if none is similar.
    fn nearest(name: &str) -> Bug {
        let near = basics::nearest(name, Bug::ALL.map(Bug::name));
        near.and_then(|it| it.parse().ok())
            .unwrap_or(Bug::StaleRead)
    }

    fn facts(self) -> &'static Facts {
        let mut all = CATALOGUE.iter().copied().flatten();
        // A test requires that each bug has its facts.
        all.find(|facts| facts.bug == self)
            .unwrap_or(&reads::FACTS[0])
    }
}

impl fmt::Display for Bug {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

/// No bug has this name.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("no bug is called `{name}` (hint: did you mean `{nearest}`? --list-bugs shows them all)")]
pub struct UnknownBug {
    /// The requested name.
    pub name: String,
    /// The bug whose name is nearest.
    pub nearest: Bug,
}

impl FromStr for Bug {
    type Err = UnknownBug;

    fn from_str(name: &str) -> Result<Bug, UnknownBug> {
        let found = Bug::ALL.into_iter().find(|bug| bug.name() == name);
        found.ok_or_else(|| UnknownBug {
            name: name.to_owned(),
            nearest: Bug::nearest(name),
        })
    }
}

/// The bugs that are switched on.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Bugs(u64);

impl Bugs {
    /// Whether this bug is on.
    pub fn has(self, bug: Bug) -> bool {
        self.0 & (1 << bug as u32) != 0
    }

    /// The bugs that are on, in the order of [`Bug::ALL`].
    #[cfg(test)]
    fn iter(self) -> impl Iterator<Item = Bug> {
        Bug::ALL.into_iter().filter(move |&bug| self.has(bug))
    }
}

impl FromIterator<Bug> for Bugs {
    fn from_iter<I: IntoIterator<Item = Bug>>(bugs: I) -> Bugs {
        Bugs(bugs.into_iter().fold(0, |set, bug| set | 1 << bug as u32))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_bug_has_one_entry_and_a_unique_name() {
        let all: Vec<&Facts> = CATALOGUE.iter().copied().flatten().collect();
        assert_eq!(all.len(), Bug::ALL.len());
        assert!(Bug::ALL.len() <= u64::BITS as usize);
        for bug in Bug::ALL {
            assert_eq!(
                all.iter().filter(|facts| facts.bug == bug).count(),
                1,
                "{bug:?}"
            );
            assert_eq!(
                all.iter().filter(|facts| facts.name == bug.name()).count(),
                1
            );
            let texts = [bug.summary(), bug.needs(), bug.symptom(), bug.source()];
            assert!(texts.iter().all(|text| !text.is_empty()), "{bug}");
        }
    }

    #[test]
    fn every_bug_is_found_by_its_name_and_by_a_near_one() {
        for bug in Bug::ALL {
            assert_eq!(bug.name().parse(), Ok(bug));
            let typo = format!("{}s", bug.name());
            assert_eq!(typo.parse::<Bug>().map_err(|error| error.nearest), Err(bug));
        }
    }

    #[test]
    fn a_set_contains_exactly_its_bugs() {
        let bugs: Bugs = [Bug::SkipFsync, Bug::StaleRead].into_iter().collect();
        assert_eq!(
            bugs.iter().collect::<Vec<_>>(),
            [Bug::SkipFsync, Bug::StaleRead]
        );
        assert_eq!(Bugs::default().iter().count(), 0);
    }
}
