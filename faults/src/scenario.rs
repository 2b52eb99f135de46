//! Scenarios: sequences of faults that are known to break consensus systems, with parameters drawn from the seed.
//!
//! A scenario is a function that writes a `Script`, and one line here.

mod commands;
mod custom;
mod disks;
mod draw;
mod elections;
mod failpoints;
mod files;
mod growth;
mod holders;
mod logs;
mod members;
mod moves;
mod reads;
mod script;
mod snapshots;
mod state;
#[cfg(test)]
mod tests;
mod tour;
mod walk;

use std::collections::BTreeMap;
use std::ops::RangeInclusive;

use serde::{Deserialize, Serialize};
use strum::{IntoStaticStr, VariantArray};

pub use commands::Offer;
pub use custom::{Mistake, ScenarioFile};
pub use draw::{Scene, Staging, Traits};
use script::Script;
pub use state::{Load, State};
use walk::tracks::{CRASHES, LAGGARDS, LEADERS, LINKS, MEMBERS, REACTIONS, ROUNDS, TERMS};

use crate::kinds::Kind;
use crate::kinds::Kind::*;
use crate::names::by_name;

/// How fast a system is. Scenarios take all their times from it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Timing {
    /// The shortest time that followers wait for a silent leader, in milliseconds.
    pub election_ms: u64,
    /// How long a node takes to start, in milliseconds.
    pub start_ms: u64,
    /// After how many writes a node takes a snapshot, if that is known.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub snapshot_writes: Option<u64>,
}

/// From this many writes on, making a node lag is most of what a scenario costs.
pub const COSTLY_LAG_WRITES: u64 = 1_500;
/// No scenario waits for more writes.
const LAG_WRITES_MAX: u64 = 25_000;

impl Timing {
    /// Returns how many writes a node must miss to need a snapshot, or `None` if that is unknown or too many.
    pub fn lag_writes(self, trailing_writes: Option<u64>) -> Option<u64> {
        // A snapshot may come late, and many systems keep the log since the one before.
        let between = self.snapshot_writes.map(|count| count.saturating_mul(2));
        let all = between.into_iter().chain(trailing_writes);
        (all.reduce(u64::saturating_add)).filter(|count| *count <= LAG_WRITES_MAX)
    }
}

/// A scenario's requirements and the function that writes its script.
struct Pattern {
    /// It needs one of these kinds. Empty means any kind.
    with_one_of: &'static [Kind],
    /// It also needs all of these kinds.
    needs: &'static [Kind],
    nodes: RangeInclusive<usize>,
    load: Load,
    aim: State,
    write: fn(&mut Script<'_>, Kind),
}

const ANY: usize = usize::MAX;

/// Writes a scenario that is a walk of these tracks.
macro_rules! walk {
    ($($track:ident),+) => {
        |script, kind| walk::only(script, &[$(&$track),+], kind)
    };
}

macro_rules! scenarios {
    ($($(#[$about:meta])* $scenario:ident = $name:literal, $write:expr,
        with $with:tt and $needs:tt, nodes $nodes:expr,
        load $load:ident, aim $aim:ident;)+) => {
        /// A sequence of faults with open parameters.
        #[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord)]
        #[derive(VariantArray, IntoStaticStr)]
        #[non_exhaustive]
        pub enum Scenario {
            $($(#[$about])* #[strum(serialize = $name)] $scenario),+
        }
        by_name!(Scenario, "scenario");

        impl Scenario {
            fn pattern(self) -> Pattern {
                match self {
                    $(Scenario::$scenario => Pattern {
                        with_one_of: &$with,
                        needs: &$needs,
                        nodes: $nodes,
                        load: Load::$load,
                        aim: State::$aim,
                        write: $write,
                    }),+
                }
            }
        }
    };
}

// A seed's schedule depends on this order, so a new scenario comes last.
scenarios! {
    /// A few drawn faults that overlap.
    SingleFaults = "single-faults", moves::single_faults,
        with [] and [], nodes 3..=ANY,
        load Any, aim FaultTookEffect;
    /// Leader after leader is taken out, each just after a write.
    Failover = "failover", elections::failover,
        with [Kill, Pause, Partition] and [], nodes 3..=ANY,
        load Any, aim LeaderChanged;
    /// Leaders fall while packets are late, lost, doubled or out of order.
    FailoverOnBadLinks = "failover-on-bad-links", walk!(LINKS, LEADERS),
        with [Delay, Loss, Duplicate, Reorder] and [Partition], nodes 3..=ANY,
        load Any, aim LeaderChanged;
    /// The leader is gone, and two minorities each try to elect another.
    SplitVote = "split-vote", elections::split_vote,
        with [Partition] and [], nodes 4..=ANY,
        load Any, aim ElectionFailed;
    /// Leaders fall, and nodes are hit as they vote or stand.
    RestartInElection = "restart-in-election", walk!(REACTIONS, LEADERS),
        with [Kill, PowerLoss] and [], nodes 3..=ANY,
        load Any, aim VoterRestarted;
    /// All nodes restart at once; one may come back late.
    RestartAll = "restart-all", elections::restart_all,
        with [Kill, PowerLoss] and [], nodes 3..=ANY,
        load Any, aim AllRestarted;
    /// A leader takes writes while it is cut off, comes back, and may lead again.
    DeposedLeader = "deposed-leader", logs::deposed_leader,
        with [Partition] and [], nodes 3..=ANY,
        load Any, aim WritesStranded;
    /// An old leader with the longest log is the only possible candidate.
    LongerLog = "longer-log", logs::longer_log,
        with [Partition] and [], nodes 3..=ANY,
        load Log, aim WritesStranded;
    /// A follower lags by some writes, terms or a snapshot, and then stands for election.
    LaggingFollower = "lagging-follower", logs::lagging_follower,
        with [Kill, Pause, Partition] and [], nodes 3..=ANY,
        load Any, aim LaggardNeeded;
    /// Figure 8 of the Raft paper: entries of an old term reach a majority and are replaced.
    Figure8 = "figure-8", logs::figure_8,
        with [Partition] and [Delay, RateLimit], nodes 3..=ANY,
        load Log, aim OldLeaderReturned;
    /// A paused leader wakes up cut off, after its successor took writes.
    PausedLeader = "paused-leader", reads::paused_leader,
        with [Pause] and [Partition], nodes 3..=ANY,
        load Reads, aim OldLeaderAsked;
    /// A follower that does not hear the leader stands for election while the leader's lease runs.
    UnheardLeader = "unheard-leader", reads::unheard_leader,
        with [Partition] and [], nodes 3..=ANY,
        load Reads, aim OldLeaderAsked;
    /// Answers to the leader come later and later, and still arrive after it is deposed.
    LateAnswers = "late-answers", reads::late_answers,
        with [Delay] and [Partition], nodes 3..=ANY,
        load Reads, aim OldLeaderAsked;
    /// The leader's clock falls behind, and it is cut off.
    SlowClock = "slow-clock", reads::slow_clock,
        with [ClockJump, ClockFreeze, ClockDrift] and [Partition], nodes 3..=ANY,
        load Reads, aim OldLeaderAsked;
    /// Clients miss their replies and retry, across a snapshot, an election or a jump of all clocks.
    LostReplies = "lost-replies", reads::lost_replies,
        with [Partition] and [], nodes 3..=ANY,
        load Any, aim RepliesLost;
    /// The followers' disks are slow, the power fails, and the leader stays away.
    SlowDisks = "slow-disks", disks::slow_disks,
        with [SlowFsync] and [PowerLoss], nodes 3..=ANY,
        load Log, aim UnsyncedLost;
    /// Syncs fail, and the nodes restart.
    FailedSync = "failed-sync", disks::failed_sync,
        with [Kill, PowerLoss] and [IoError], nodes 3..=ANY,
        load Log, aim SyncFailed;
    /// A follower's writes are torn while it catches up, and then it leads.
    TornLog = "torn-log", disks::torn_log,
        with [TornWrite] and [Partition], nodes 3..=ANY,
        load Log, aim WriteTorn;
    /// A minority restarts on damaged files, and is left with nodes that lag.
    DamagedLog = "damaged-log", disks::damaged_log,
        with [BitFlip] and [Kill, Partition], nodes 3..=ANY,
        load Any, aim FileDamaged;
    /// A node stops being a voter, and is cut off in a group that is a majority only if it counts.
    LostVote = "lost-vote", members::lost_vote,
        with [MemberChange] and [Partition], nodes 3..=ANY,
        load Any, aim MembersChanged;
    /// A leader in a minority is told to remove the nodes it does not reach.
    OverlappingChanges = "overlapping-changes", members::overlapping_changes,
        with [MemberChange] and [Partition], nodes 3..=ANY,
        load Any, aim LeaderChanged;
    /// Two leaders in a row each begin another change of members.
    RivalChanges = "rival-changes", members::rival_changes,
        with [MemberChange] and [Partition], nodes 4..=5,
        load Any, aim OldLeaderReturned;
    /// The voters restart just after an election, and a node that missed it stands in the same term.
    SecondVote = "second-vote", elections::second_vote,
        with [Kill, PowerLoss] and [Partition], nodes 3..=ANY,
        load Any, aim VoterRestarted;
    /// On slow links, leader after leader falls, so several nodes stand at once.
    RivalCandidates = "rival-candidates", walk!(LEADERS, TERMS),
        with [Kill, Partition] and [Delay], nodes 3..=ANY,
        load Any, aim ElectionFailed;
    /// Leaders fall while followers lag, so the majority keeps changing.
    ShiftingMajority = "shifting-majority", walk!(LEADERS, LAGGARDS),
        with [Kill, Pause, Partition] and [], nodes 3..=ANY,
        load Any, aim LaggardNeeded;
    /// Nodes are killed again and again, mostly while they catch up.
    KillStorm = "kill-storm", elections::kill_storm,
        with [Kill] and [], nodes 3..=ANY,
        load Dense, aim FaultTookEffect;
    /// A new leader depends on a voter that lags, behind a slow link.
    SlowVoter = "slow-voter", reads::slow_voter,
        with [Delay] and [Partition], nodes 3..=ANY,
        load Reads, aim LaggardNeeded;
    /// The messages of a leader arrive after it is deposed.
    LateMessages = "late-messages", logs::late_messages,
        with [Delay] and [Partition], nodes 3..=ANY,
        load Writes, aim WritesStranded;
    /// The transfer of a snapshot is interrupted.
    CutSnapshot = "cut-snapshot", snapshots::cut_snapshot,
        with [Kill, Partition] and [], nodes 3..=ANY,
        load Snapshots, aim SnapshotInterrupted;
    /// A follower installs a snapshot, crashes, and then leads.
    CrashAfterSnapshot = "crash-after-snapshot", snapshots::crash_after_snapshot,
        with [Kill, PowerLoss] and [], nodes 3..=ANY,
        load Snapshots, aim SnapshotInstalled;
    /// The leader's disk is slow, its power fails, and the followers that have its entries stay away.
    SlowLeaderDisk = "slow-leader-disk", disks::slow_leader_disk,
        with [SlowFsync] and [PowerLoss, Partition], nodes 3..=ANY,
        load Log, aim UnsyncedLost;
    /// Nodes crash at file operations while they serve and take snapshots.
    CrashInService = "crash-in-service", walk!(CRASHES),
        with [CrashPoint] and [], nodes 3..=ANY,
        load Writes, aim CrashedAtOperation;
    /// A follower crashes at file operations while it recovers and receives a snapshot.
    CrashInCatchUp = "crash-in-catch-up", files::crash_in_catch_up,
        with [CrashPoint] and [Kill], nodes 3..=ANY,
        load Snapshots, aim CrashedAtOperation;
    /// Nodes crash while they save terms and votes, and the old leader while it rejoins.
    CrashInElection = "crash-in-election", files::crash_in_election,
        with [CrashPoint] and [Kill], nodes 3..=ANY,
        load Any, aim CrashedAtOperation;
    /// All nodes crash at the same file operation, or all followers while the leader leaves.
    CrashTogether = "crash-together", files::crash_together,
        with [CrashPoint] and [Kill], nodes 3..=ANY,
        load Writes, aim CrashedAtOperation;
    /// A minority returns with a file cut short or missing, or with older data, and then leads.
    LostFiles = "lost-files", files::lost_files,
        with [TruncateFile, DeleteFile, RestoreData] and [Kill], nodes 3..=ANY,
        load Writes, aim FileDamaged;
    /// Leadership is offered to a node that is away, and again when it is back but behind.
    FailedTransfer = "failed-transfer", commands::failed_transfer,
        with [Kill, Pause, Partition, MemberChange] and [Command], nodes 3..=ANY,
        load Writes, aim TransferAsked;
    /// A leader hands over, does not hear of its successor, and is still asked to read.
    UnheardTransfer = "unheard-transfer", commands::unheard_transfer,
        with [Partition] and [Command], nodes 3..=ANY,
        load Reads, aim TransferAsked;
    /// Leadership goes round the nodes, faster than some transfers take.
    QuickTransfers = "quick-transfers", commands::quick_transfers,
        with [Command] and [], nodes 3..=ANY,
        load Any, aim TransferAsked;
    /// Snapshots and compactions are ordered while a follower lags. It returns, restarts and leads.
    ForcedSnapshot = "forced-snapshot", commands::forced_snapshot,
        with [Kill, Pause, Partition] and [Command], nodes 3..=ANY,
        load Writes, aim CommandRan;
    /// Nodes are replaced by empty ones, and others are hit while those join.
    ReplacedNode = "replaced-node", walk!(MEMBERS),
        with [Replace] and [], nodes 3..=ANY,
        load Writes, aim NodeReplaced;
    /// A minority is removed from the voters, and cut off with a leader that may still count it.
    ForgottenChange = "forgotten-change", members::forgotten_change,
        with [MemberChange] and [Partition], nodes 5..=ANY,
        load Writes, aim MembersChanged;
    /// A learner is promoted while it is away, and the next election needs its vote.
    UnheardPromotion = "unheard-promotion", members::unheard_promotion,
        with [MemberChange] and [Partition], nodes 3..=ANY,
        load Any, aim LaggardNeeded;
    /// A follower receives snapshot after snapshot, and crashes one sync later each time.
    CrashInSnapshot = "crash-in-snapshot", files::crash_in_snapshot,
        with [CrashPoint] and [Kill], nodes 3..=ANY,
        load Snapshots, aim CrashedAtOperation;
    /// Nodes crash or sleep at failpoints while they serve and take snapshots.
    FailpointInService = "failpoint-in-service", failpoints::in_service,
        with [Failpoint] and [], nodes 3..=ANY,
        load Writes, aim FailpointFired;
    /// The same while a follower receives a snapshot.
    FailpointInCatchUp = "failpoint-in-catch-up", failpoints::in_catch_up,
        with [Failpoint] and [Partition], nodes 3..=ANY,
        load Snapshots, aim FailpointFired;
    /// The same during an election, and while the old leader rejoins.
    FailpointInElection = "failpoint-in-election", failpoints::in_election,
        with [Failpoint] and [Partition], nodes 3..=ANY,
        load Any, aim FailpointFired;
    /// A leader is cut off with no write pending, and is asked only to read.
    ReadOnlyLeader = "read-only-leader", reads::read_only_leader,
        with [Partition] and [], nodes 3..=ANY,
        load Reads, aim OldLeaderAsked;
    /// A node crashes, and is then the only one within reach that has the last committed writes.
    SoleHolder = "sole-holder", holders::sole_holder,
        with [Kill, PowerLoss] and [Partition], nodes 3..=ANY,
        load Writes, aim SoleHolderRestarted;
    /// A majority stays connected, and other nodes reach a part of it, or reach it one way.
    PartialPartition = "partial-partition", elections::partial_partition,
        with [Partition] and [], nodes 3..=ANY,
        load Any, aim FaultTookEffect;
    /// A node crashes in a compaction or the like, and runs it again later.
    CrashInCommand = "crash-in-command", commands::crash_in_command,
        with [CrashPoint] and [Command], nodes 3..=ANY,
        load Log, aim CommandRan;
    /// A leader is deposed while it hands over, and later leads again.
    DeposedInTransfer = "deposed-in-transfer", commands::deposed_in_transfer,
        with [Kill, Pause] and [Partition, Command], nodes 3..=ANY,
        load Any, aim TransferAsked;
    /// The disk fails during a compaction or the like.
    FailedCommand = "failed-command", commands::failed_command,
        with [IoError] and [Command], nodes 3..=ANY,
        load Log, aim CommandRan;
    /// A follower runs a compaction or the like while it installs a snapshot, and then restarts.
    CommandInSnapshot = "command-in-snapshot", commands::command_in_snapshot,
        with [SlowFsync] and [Partition, Kill, Command], nodes 3..=ANY,
        load Snapshots, aim CommandRan;
    /// A node crashes just before a command renames a file. It runs the command again, and restarts.
    UnfinishedCommand = "unfinished-command", commands::unfinished_command,
        with [CrashPoint] and [Kill, Command], nodes 3..=ANY,
        load Log, aim CommandRan;
    /// A deposed leader gets a snapshot that ends amid its uncommitted entries.
    SnapshotOverConflict = "snapshot-over-conflict", commands::snapshot_over_conflict,
        with [Partition] and [Command], nodes 3..=ANY,
        load Log, aim WritesStranded;
    /// A follower with a slow disk gets a snapshot while an earlier compaction may still run.
    SnapshotInCompaction = "snapshot-in-compaction", commands::snapshot_in_compaction,
        with [SlowFsync] and [Partition, Command], nodes 3..=ANY,
        load Snapshots, aim CommandRan;
    /// All nodes hang just before a write or a sync, and crash there.
    EarlyAnswers = "early-answers", files::early_answers,
        with [CrashPoint] and [], nodes 1..=ANY,
        load Writes, aim CrashedAtOperation;
    /// In a nearly idle cluster, leader after leader is cut off after a few packets.
    Rounds = "rounds", walk!(ROUNDS),
        with [Partition] and [Delay, CutAfter], nodes 3..=ANY,
        load Idle, aim LeaderChanged;
    /// One track of a walk provokes an activity of the system, and another hits nodes as they log its events.
    Generated = "generated", walk::generated,
        with [] and [Partition], nodes 3..=ANY,
        load Any, aim FaultTookEffect;
    /// A scenario from the user's file.
    Custom = "custom", draw::custom,
        with [] and [], nodes 1..=ANY,
        load Any, aim FaultTookEffect;
    /// A tour through the system's activities is recorded, and nodes start on what crashes would have left.
    CrashImages = "crash-images", tour::tour,
        with [Kill] and [], nodes 3..=ANY,
        load Snapshots, aim FaultTookEffect;
    /// Several independent tracks of faults at once, with no recovery in between.
    Walk = "walk", walk::walk,
        with [] and [], nodes 1..=ANY,
        load Any, aim FaultTookEffect;
    /// The leader's disk hangs, while it still sends heartbeats.
    HungLeaderDisk = "hung-leader-disk", disks::hung_leader_disk,
        with [SlowFsync] and [], nodes 3..=ANY,
        load Any, aim FaultTookEffect;
    /// Quiet rounds of reconnections, elections and snapshots on fixed keys show what keeps growing.
    Growth = "growth", growth::growth,
        with [Pause, Partition] and [], nodes 3..=ANY,
        load Writes, aim LeaderChanged;
}

impl Scenario {
    /// Returns whether it can run with these fault kinds and this number of nodes.
    pub fn fits(self, kinds: &BTreeMap<Kind, u32>, nodes: usize) -> bool {
        let pattern = self.pattern();
        pattern.nodes.contains(&nodes)
            && pattern.needs.iter().all(|kind| kinds.contains_key(kind))
            && kinds.keys().any(|kind| self.is_played_with(*kind))
    }

    /// Returns whether it needs this kind, or can be played with it.
    pub fn uses(self, kind: Kind) -> bool {
        self.pattern().needs.contains(&kind) || self.is_played_with(kind)
    }

    /// Describes its requirements.
    pub fn needs(self) -> String {
        let pattern = self.pattern();
        let names = |kinds: &[Kind]| kinds.iter().map(|kind| kind.name()).collect::<Vec<_>>();
        let one_of = match pattern.with_one_of {
            [] => "any fault".to_owned(),
            kinds => names(kinds).join(" or "),
        };
        let nodes = match pattern.nodes.into_inner() {
            (1, ANY) => "any number of nodes".to_owned(),
            (least, ANY) => format!("at least {least} nodes"),
            (least, most) => format!("{least} to {most} nodes"),
        };
        let purposes: Vec<&str> = self.purposes().iter().map(|it| it.name()).collect();
        let purpose = format!("a command that does {}", purposes.join(" or "));
        let purpose = Vec::from_iter((!purposes.is_empty()).then_some(&*purpose));
        [vec![&*one_of], names(pattern.needs), purpose, vec![&nodes]]
            .concat()
            .join(", ")
    }

    /// Returns whether the tracks of a walk do all that it does.
    pub fn is_part_of_walk(self) -> bool {
        use Scenario::*;
        matches!(
            self,
            SingleFaults
                | Generated
                | Failover
                | FailoverOnBadLinks
                | RestartInElection
                | RivalCandidates
                | ShiftingMajority
                | QuickTransfers
                | CrashInService
                | ReplacedNode
        )
    }

    /// The kinds that it cannot do without.
    pub fn needed_kinds(self) -> &'static [Kind] {
        self.pattern().needs
    }

    /// The load under which a campaign plays it.
    pub fn load(self) -> Load {
        self.pattern().load
    }

    /// The state that it is after.
    pub fn aim(self) -> State {
        self.pattern().aim
    }

    /// The state without which it gets nowhere. Mostly that is its aim.
    pub fn first_state(self) -> State {
        match self.load() {
            Load::Snapshots => State::SnapshotInstalled,
            _ => self.aim(),
        }
    }

    /// Returns whether it damages files. A correct node may refuse to start on those, so it ends a run.
    pub fn is_last(self) -> bool {
        (self.pattern().with_one_of.iter()).any(|kind| kind.damage_lasts())
    }

    fn is_played_with(self, kind: Kind) -> bool {
        let kinds = self.pattern().with_one_of;
        kinds.contains(&kind) || kinds.is_empty() && !kind.damage_lasts()
    }
}
