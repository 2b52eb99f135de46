//! What a scenario is after, and the load that it needs to get there.

use strum::{IntoStaticStr, VariantArray};

use crate::names::by_name;

/// A situation in which bugs show. A correct system reaches each of them without harm.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord, VariantArray, IntoStaticStr)]
#[strum(serialize_all = "kebab-case")]
pub enum State {
    /// A fault took effect.
    FaultTookEffect,
    /// Another node became the leader, or the same one in a new term.
    LeaderChanged,
    /// A node led again after another had replaced it.
    OldLeaderReturned,
    /// A term passed in which no node was seen to lead.
    ElectionFailed,
    /// A node crashed within an election timeout of its vote.
    VoterRestarted,
    /// All nodes were down at once, and an update succeeded afterwards.
    AllRestarted,
    /// An update stayed open at a leader whose links to a majority were cut or slow, and another leader took over.
    WritesStranded,
    /// A node missed an update, and the leader was taken away before the node's return, or within an election timeout of it.
    LaggardNeeded,
    /// A replaced leader was asked to read after its successor had acknowledged an update, and before it knew of that.
    OldLeaderAsked,
    /// An update got no answer while the replies to clients were cut.
    RepliesLost,
    /// A follower installed a snapshot.
    SnapshotInstalled,
    /// A fault hit the sender or the receiver of a snapshot that was under way.
    SnapshotInterrupted,
    /// A power loss discarded data that was not synced.
    UnsyncedLost,
    /// A sync failed.
    SyncFailed,
    /// A write was torn.
    WriteTorn,
    /// A node's files were damaged.
    FileDamaged,
    /// A node crashed at a chosen file operation.
    CrashedAtOperation,
    /// A change of members was made.
    MembersChanged,
    /// An emptied node joined the cluster.
    NodeReplaced,
    /// A transfer of leadership was asked for.
    TransferAsked,
    /// A declared command ran.
    CommandRan,
    /// A node crashed or slept at a failpoint.
    FailpointFired,
    /// An update succeeded while only restarted nodes were within reach of those that had the one before.
    SoleHolderRestarted,
}
by_name!(State, "state");

/// What the clients must do for a scenario to reach its state.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord, VariantArray, IntoStaticStr)]
#[strum(serialize_all = "kebab-case")]
#[non_exhaustive]
pub enum Load {
    /// Anything from a trickle to a flood.
    Any,
    /// Many writes on many keys: logs grow, snapshots are taken, and a lost write is not soon overwritten.
    Writes,
    /// Many writes, and rare snapshots, because a snapshot repairs a log.
    Log,
    /// Many clients on few keys, so that one of them asks the wrong node for a key that has changed.
    Reads,
    /// Many clients that write as fast as they can.
    Dense,
    /// So many writes that a node that is away needs a snapshot.
    Snapshots,
    /// A trickle of writes on many keys, and enough clients that one is always free.
    Idle,
}
by_name!(Load, "load");
