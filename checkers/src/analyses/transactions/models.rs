//! The transactional consistency models and the implications between them.

use std::str::FromStr;

use crate::limits::Exhausted;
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
}

use Consistency::{
    Causal, MonotonicReads, MonotonicWrites, Pram, ReadAtomic, ReadCommitted, ReadUncommitted,
    ReadYourWrites, RepeatableRead, Serializable, SnapshotIsolation, StrictSerializable,
    StrongSessionSerializable, StrongSessionSnapshotIsolation, StrongSnapshotIsolation,
    WritesFollowReads,
};

/// Which dependencies between transactions count.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) enum Level {
    /// `ww`.
    Uncommitted,
    /// `ww` and `wr`.
    Committed,
    /// All dependencies, but cycles with two adjacent `rw` edges are allowed.
    Snapshot,
    /// All dependencies.
    Serial,
}

/// The order that transactions must respect in addition to data dependencies.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) enum Order {
    Any,
    /// Process order.
    Process,
    /// Real-time order, which includes process order.
    Realtime,
}

/// The writes that a transaction must see, for models where the commit order does not decide that.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) enum Guarantee {
    /// Its own earlier writes and the values it already read.
    OwnReads,
    /// All writes of the transactions it read from.
    Atomic,
    /// The earlier writes of its process.
    OwnWrites,
    /// The writes of the transactions that its process read from earlier.
    MonotonicReads,
    /// For each transaction it read from, the earlier writes of that transaction's process.
    MonotonicWrites,
    /// For each transaction it read from, the writes of all transactions that the writer's process
    /// had read from by then.
    WritesFollowReads,
    /// All of the above except `WritesFollowReads`.
    Pram,
    /// The transitive closure of all of the above.
    Causal,
}

impl Guarantee {
    fn includes(self, other: Guarantee) -> bool {
        use Guarantee::{Causal, MonotonicWrites, OwnReads, Pram, WritesFollowReads};
        match (self, other) {
            (Causal, _) => true,
            (Pram, other) => !matches!(other, Causal | WritesFollowReads),
            (MonotonicWrites | WritesFollowReads, OwnReads) => false,
            (_, OwnReads) => true,
            _ => self == other,
        }
    }

    /// Returns the name of the anomaly that violates this guarantee.
    pub fn anomaly(self) -> &'static str {
        match self {
            Guarantee::OwnReads => "internal",
            Guarantee::Atomic => "fractured-read",
            Guarantee::OwnWrites => "missing-own-write",
            Guarantee::MonotonicReads => "non-monotonic-read",
            Guarantee::MonotonicWrites => "non-monotonic-write",
            Guarantee::WritesFollowReads => "missing-cause",
            Guarantee::Pram => "pram",
            Guarantee::Causal => "causality",
        }
    }
}

const GUARANTEES: [Guarantee; 8] = [
    Guarantee::OwnReads,
    Guarantee::Atomic,
    Guarantee::OwnWrites,
    Guarantee::MonotonicReads,
    Guarantee::MonotonicWrites,
    Guarantee::WritesFollowReads,
    Guarantee::Pram,
    Guarantee::Causal,
];

/// The requirements of a model: dependencies that must be acyclic, and an optional guarantee.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(super) struct Demand {
    pub level: Level,
    pub order: Order,
    pub guarantee: Option<Guarantee>,
}

impl Demand {
    pub fn new(level: Level, order: Order) -> Self {
        Demand {
            level,
            order,
            guarantee: None,
        }
    }

    fn guaranteed(guarantee: Guarantee) -> Self {
        Demand {
            guarantee: Some(guarantee),
            ..Demand::new(Level::Committed, Order::Any)
        }
    }

    /// Returns whether this demand is at least as strong as `other`.
    pub fn implies(self, other: Demand) -> bool {
        let guarantees = |wanted: Guarantee| match self.guarantee {
            Some(own) => own.includes(wanted),
            // A snapshot includes all of a transaction's writes or none.
            None if self.level < Level::Snapshot => false,
            None => self.order >= Order::Process || Guarantee::Atomic.includes(wanted),
        };
        self.level >= other.level
            && self.order >= other.order
            && other.guarantee.is_none_or(guarantees)
    }

    /// Returns the weakest demand that forbids this anomaly.
    pub fn against(anomaly: &str) -> Demand {
        let (name, order) = match anomaly.rsplit_once('-') {
            Some((name, "process")) => (name, Order::Process),
            Some((name, "realtime")) => (name, Order::Realtime),
            _ => (anomaly, Order::Any),
        };
        let level = match name {
            "G0" | "unwritten" | "duplicate-elements" => Level::Uncommitted,
            "G1a" | "G1b" | "G1c" | "future-read" | "incompatible-order" | "cyclic-versions"
            | "dirty-update" => Level::Committed,
            "lost-update" | "G-single" | "G-nonadjacent" => Level::Snapshot,
            _ => match GUARANTEES.into_iter().find(|one| one.anomaly() == name) {
                Some(guarantee) => return Demand::guaranteed(guarantee),
                None => Level::Serial,
            },
        };
        Demand::new(level, order)
    }
}

/// Whether a model holds.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Ruling {
    Holds,
    Broken,
    /// A limit was reached.
    Undecided(Exhausted),
}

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
    /// All consistency models.
    pub const ALL: [Consistency; 16] = [
        ReadUncommitted,
        ReadCommitted,
        SnapshotIsolation,
        RepeatableRead,
        Serializable,
        StrictSerializable,
        StrongSessionSerializable,
        StrongSessionSnapshotIsolation,
        StrongSnapshotIsolation,
        ReadAtomic,
        Causal,
        Pram,
        MonotonicReads,
        MonotonicWrites,
        ReadYourWrites,
        WritesFollowReads,
    ];

    /// Returns the model's name.
    pub fn as_str(self) -> &'static str {
        self.into()
    }

    /// Returns the model's requirements.
    pub(super) fn demand(self) -> Demand {
        let (level, order) = match self {
            ReadUncommitted => (Level::Uncommitted, Order::Any),
            ReadCommitted => (Level::Committed, Order::Any),
            SnapshotIsolation => (Level::Snapshot, Order::Any),
            RepeatableRead | Serializable => (Level::Serial, Order::Any),
            StrictSerializable => (Level::Serial, Order::Realtime),
            StrongSessionSerializable => (Level::Serial, Order::Process),
            StrongSessionSnapshotIsolation => (Level::Snapshot, Order::Process),
            StrongSnapshotIsolation => (Level::Snapshot, Order::Realtime),
            ReadAtomic => return Demand::guaranteed(Guarantee::Atomic),
            Causal => return Demand::guaranteed(Guarantee::Causal),
            Pram => return Demand::guaranteed(Guarantee::Pram),
            MonotonicReads => return Demand::guaranteed(Guarantee::MonotonicReads),
            MonotonicWrites => return Demand::guaranteed(Guarantee::MonotonicWrites),
            ReadYourWrites => return Demand::guaranteed(Guarantee::OwnWrites),
            WritesFollowReads => return Demand::guaranteed(Guarantee::WritesFollowReads),
        };
        Demand::new(level, order)
    }

    /// Returns whether the model forbids this anomaly.
    pub(super) fn forbids(self, anomaly: &str) -> bool {
        self.demand().implies(Demand::against(anomaly))
    }
}

impl FromStr for Consistency {
    type Err = UnknownConsistency;

    fn from_str(name: &str) -> Result<Self, UnknownConsistency> {
        basics::Named::named(name).ok_or_else(|| UnknownConsistency {
            name: name.to_owned(),
        })
    }
}
