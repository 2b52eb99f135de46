//! The transactional consistency models, their names and what each demands.

use std::str::FromStr;

use super::demands::{Demand, Guarantee, Level, Order};
use crate::registry::known;

/// A consistency model for transactions.
#[derive(
    Debug,
    Clone,
    Copy,
    Default,
    PartialEq,
    Eq,
    PartialOrd,
    Ord,
    strum::Display,
    strum::IntoStaticStr,
    strum::VariantArray,
)]
#[strum(serialize_all = "kebab-case")]
#[non_exhaustive]
pub enum Consistency {
    /// Writes of transactions do not interleave.
    ReadUncommitted,
    /// Read uncommitted, and transactions read only committed values.
    ReadCommitted,
    /// Read committed, and each transaction reads one snapshot and overwrites no unseen write.
    SnapshotIsolation,
    /// Values stay unchanged once read. Equals serializable here, because reads are of whole keys.
    RepeatableRead,
    /// Transactions appear to run one at a time.
    Serializable,
    /// Serializable in an order that respects real time.
    #[default]
    StrictSerializable,
    /// Serializable in an order that respects process order.
    StrongSessionSerializable,
    /// Snapshot isolation in which a snapshot includes its process's earlier reads and writes.
    StrongSessionSnapshotIsolation,
    /// Snapshot isolation in which a snapshot includes all previously completed transactions.
    StrongSnapshotIsolation,
    /// Read committed, and a transaction sees all of another's writes or none.
    ReadAtomic,
    /// Read committed, and each transaction sees everything that may have influenced it.
    Causal,
    /// Read committed, and a process sees each process's writes in order and its own immediately.
    Pram,
    /// Read committed, and no process reads older values than it read before.
    MonotonicReads,
    /// Read committed, and the writes of each process are seen in its order.
    MonotonicWrites,
    /// Read committed, and each process sees its own writes.
    ReadYourWrites,
    /// Read committed, and seeing a write implies seeing the writes its process had read before.
    WritesFollowReads,
    /// Read committed, and after reading one write of a transaction, another sees all of them.
    MonotonicAtomicView,
    /// Read committed, and no write comes between a transaction's read and write of one key.
    CursorStability,
    /// Read committed, and a read sees all that the earlier steps of its transaction depend on.
    MonotonicView,
    /// Equals monotonic view here, because a history lacks the system's start timestamps.
    MonotonicSnapshotRead,
    /// Read committed, and a transaction sees all that it depends on.
    ConsistentView,
    /// Equals consistent view here, because a history lacks the system's start timestamps.
    ForwardConsistentView,
    /// The transactions that write are serializable, together with any one that does not.
    UpdateSerializable,
    /// Read atomic, and a transaction sees all that those which it read from have seen.
    CausalCerone,
    /// Read atomic, and of two transactions that write one key, one sees the other.
    UpdateAtomic,
    /// Update atomic with transitive visibility. Equals consistent view.
    ParallelSnapshotIsolation,
    /// Each transaction reads from a prefix of the commit order.
    Prefix,
    /// Equals serializable here, because only reads show the order of writes.
    ViewSerializable,
    /// Read uncommitted in an order that respects process order.
    StrongSessionReadUncommitted,
    /// Read committed in an order that respects process order.
    StrongSessionReadCommitted,
    /// Read uncommitted in an order that respects real time.
    StrongReadUncommitted,
    /// Read committed in an order that respects real time.
    StrongReadCommitted,
    /// Monotonic atomic view that respects process order, and a transaction sees its own writes.
    AwditReadCommitted,
    /// Read atomic that respects process order, and a process sees its own writes.
    AwditReadAtomic,
    /// Causal, and all processes see the writes in one order.
    AwditCausal,
    /// Lies between serializable and strong session serializable.
    SessionSerializable,
    /// A model of single objects, which strong session serializable implies.
    Sequential,
    /// A model of single objects, which strict serializable implies.
    Linearizable,
}

use Consistency::*;

/// The other names that Elle has for models.
const ALIASES: &[(&str, Consistency)] = &[
    ("PL-1", ReadUncommitted),
    ("PL-2", ReadCommitted),
    ("PL-CS", CursorStability),
    ("PL-2L", MonotonicView),
    ("PL-MSR", MonotonicSnapshotRead),
    ("PL-2+", ConsistentView),
    ("PL-FCV", ForwardConsistentView),
    ("PL-SI", SnapshotIsolation),
    ("PL-2.99", RepeatableRead),
    ("PL-3U", UpdateSerializable),
    ("PL-3", Serializable),
    ("conflict-serializable", Serializable),
    ("1SR", Serializable),
    ("PL-SS", StrictSerializable),
    ("strong-serializable", StrictSerializable),
    ("PRAM", Pram),
    ("ROLA", UpdateAtomic),
    ("strong-session-PL-1", StrongSessionReadUncommitted),
    ("strong-session-PL-2", StrongSessionReadCommitted),
    ("strong-PL-1", StrongReadUncommitted),
    ("strong-PL-2", StrongReadCommitted),
];

/// The error for an unknown consistency model name.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error(
    "no consistency model of transactions is named {name:?} (known: {})",
    known::<Consistency>()
)]
pub struct UnknownConsistency {
    /// The name asked for.
    pub name: String,
}

impl From<UnknownConsistency> for basics::Error {
    fn from(error: UnknownConsistency) -> Self {
        basics::Error::usage(error)
    }
}

impl Consistency {
    /// Returns all models.
    pub fn all() -> impl Iterator<Item = Self> + Clone {
        <Self as strum::VariantArray>::VARIANTS.iter().copied()
    }

    /// Returns the model's name.
    pub fn as_str(self) -> &'static str {
        self.into()
    }

    /// Returns whether it is one of the common models, which a report ranks without being asked.
    pub fn is_always_ranked(self) -> bool {
        self <= WritesFollowReads
    }

    /// Returns whether the model needs the order of each client's transactions.
    pub fn needs_sessions(self) -> bool {
        self.bounds().1.demand().has_sessions()
    }

    /// Returns a model that this one implies, and one that implies it. They differ only for the
    /// names that have no agreed meaning for transactions.
    pub(super) fn bounds(self) -> (Self, Self) {
        match self {
            SessionSerializable => (Serializable, StrongSessionSerializable),
            Sequential => (ReadUncommitted, StrongSessionSerializable),
            Linearizable => (ReadUncommitted, StrictSerializable),
            _ => (self, self),
        }
    }

    /// Returns the model's requirements.
    pub(super) fn demand(self) -> Demand {
        let (acyclic, sees) = (Demand::new, Demand::guaranteed);
        match self {
            ReadUncommitted => acyclic(Level::Uncommitted, Order::Any),
            StrongSessionReadUncommitted => acyclic(Level::Uncommitted, Order::Process),
            StrongReadUncommitted => acyclic(Level::Uncommitted, Order::Realtime),
            ReadCommitted => acyclic(Level::Committed, Order::Any),
            StrongSessionReadCommitted => acyclic(Level::Committed, Order::Process),
            StrongReadCommitted => acyclic(Level::Committed, Order::Realtime),
            Prefix => acyclic(Level::Prefix, Order::Any),
            SnapshotIsolation => acyclic(Level::Snapshot, Order::Any),
            StrongSessionSnapshotIsolation => acyclic(Level::Snapshot, Order::Process),
            StrongSnapshotIsolation => acyclic(Level::Snapshot, Order::Realtime),
            RepeatableRead | Serializable | ViewSerializable => acyclic(Level::Serial, Order::Any),
            StrongSessionSerializable => acyclic(Level::Serial, Order::Process),
            StrictSerializable => acyclic(Level::Serial, Order::Realtime),
            ReadAtomic => sees(Guarantee::Atomic),
            Causal => sees(Guarantee::Causal),
            Pram => sees(Guarantee::Pram),
            MonotonicReads => sees(Guarantee::MonotonicReads),
            MonotonicWrites => sees(Guarantee::MonotonicWrites),
            ReadYourWrites => sees(Guarantee::OwnWrites),
            WritesFollowReads => sees(Guarantee::WritesFollowReads),
            MonotonicAtomicView => sees(Guarantee::AtomicView),
            CursorStability => sees(Guarantee::Cursor),
            MonotonicView | MonotonicSnapshotRead => sees(Guarantee::MonotonicView),
            ConsistentView | ForwardConsistentView | ParallelSnapshotIsolation => {
                sees(Guarantee::ConsistentView)
            }
            UpdateSerializable => sees(Guarantee::SerialUpdates),
            CausalCerone => sees(Guarantee::Transitive),
            UpdateAtomic => sees(Guarantee::UpdateAtomic),
            AwditReadCommitted => sees(Guarantee::SessionView),
            AwditReadAtomic => sees(Guarantee::SessionAtomic),
            AwditCausal => sees(Guarantee::Convergent),
            SessionSerializable | Sequential | Linearizable => self.bounds().0.demand(),
        }
    }

    /// Returns the stricter model that AWDIT means by this one's name.
    pub(super) fn namesake(self) -> Option<Self> {
        match self {
            ReadCommitted => Some(AwditReadCommitted),
            ReadAtomic => Some(AwditReadAtomic),
            Causal => Some(AwditCausal),
            _ => None,
        }
    }

    /// Says which definition is used, if other tools check something else under this name.
    pub(super) fn definition(self) -> Option<&'static str> {
        Some(match self {
            ReadCommitted => "Adya's PL-2, as in Elle",
            ReadAtomic => "Cerone's definition, without sessions",
            Causal => "causal memory, in which each process may see its own order of writes",
            AwditReadCommitted | AwditReadAtomic | AwditCausal => {
                "AWDIT's definition, with one commit order that respects sessions"
            }
            MonotonicAtomicView => "Bailis's definition, of which Elle checks only a part",
            CursorStability
            | MonotonicView
            | MonotonicSnapshotRead
            | ConsistentView
            | ForwardConsistentView
            | UpdateSerializable => "Adya's definition, of which Elle checks only a part",
            CausalCerone | UpdateAtomic | ParallelSnapshotIsolation | Prefix => {
                "Cerone's definition, of which Elle checks only a part"
            }
            _ => return None,
        })
    }

    /// Returns whether the model forbids this anomaly.
    pub(super) fn forbids(self, anomaly: &str) -> bool {
        self.demand().implies(Demand::against(anomaly))
    }
}

impl FromStr for Consistency {
    type Err = UnknownConsistency;

    fn from_str(name: &str) -> Result<Self, UnknownConsistency> {
        let alias = ALIASES.iter().find(|(alias, _)| *alias == name);
        let model = basics::Named::named(name).or(alias.map(|(_, model)| *model));
        model.ok_or_else(|| UnknownConsistency {
            name: name.to_owned(),
        })
    }
}
