//! What the consistency models require, and the implications between these requirements.

use strum::VariantArray;

use crate::limits::Exhausted;

/// Which dependencies between transactions count.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) enum Level {
    /// `ww`.
    Uncommitted,
    /// `ww` and `wr`.
    Committed,
    /// All dependencies, but cycles with an `rw` edge after a `ww` or `rw` edge are allowed.
    Prefix,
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
/// Each comes after those that it includes.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, VariantArray)]
pub(super) enum Guarantee {
    /// Its own earlier writes.
    OwnSteps,
    /// All writes of the transactions that its earlier steps read from.
    AtomicView,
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
    /// The earlier writes of each key that it writes too.
    Cursor,
    /// All that its earlier steps depend on, through any chain of `ww` and `wr`.
    MonotonicView,
    /// The transitive closure of `Atomic`.
    Transitive,
    /// `Atomic`, and all writes of the transactions that it overwrote.
    UpdateAtomic,
    /// The transitive closure of `UpdateAtomic`.
    ConsistentView,
    /// `ConsistentView`, through the `rw` of transactions that write as well.
    SerialUpdates,
    /// `OwnSteps` and `AtomicView`, with one commit order that respects process order.
    SessionView,
    /// `Atomic` and `OwnWrites`, with one such order.
    SessionAtomic,
    /// `Causal`, with one such order.
    Convergent,
}

impl Guarantee {
    fn includes(self, other: Guarantee) -> bool {
        use Guarantee::*;
        let weaker: &[Guarantee] = match self {
            OwnSteps | AtomicView | MonotonicWrites | WritesFollowReads | Cursor => &[],
            OwnReads => &[OwnSteps],
            Atomic => &[OwnReads, AtomicView],
            OwnWrites | MonotonicReads => &[OwnReads],
            Pram => &[Atomic, OwnWrites, MonotonicReads, MonotonicWrites],
            Causal => &[Pram, WritesFollowReads],
            MonotonicView => &[AtomicView],
            Transitive => &[Atomic],
            UpdateAtomic => &[Atomic, Cursor],
            ConsistentView => &[MonotonicView, Transitive, UpdateAtomic],
            SerialUpdates => &[ConsistentView],
            SessionView => &[OwnSteps, AtomicView],
            SessionAtomic => &[SessionView, Atomic, OwnWrites],
            Convergent => &[SessionAtomic, Transitive, Causal],
        };
        self == other || weaker.iter().any(|weaker| weaker.includes(other))
    }

    /// Returns whether each process may see the writes to a register in an order of its own.
    pub(crate) fn is_by_process(self) -> bool {
        (Guarantee::OwnWrites..=Guarantee::Causal).contains(&self)
    }

    /// Returns the name of the anomaly that violates this guarantee.
    pub(crate) fn anomaly(self) -> &'static str {
        match self {
            Guarantee::OwnSteps => "unseen-own-write",
            Guarantee::AtomicView => "vanished-transaction",
            Guarantee::OwnReads => "internal",
            Guarantee::Atomic => "fractured-read",
            Guarantee::OwnWrites => "missing-own-write",
            Guarantee::MonotonicReads => "non-monotonic-read",
            Guarantee::MonotonicWrites => "non-monotonic-write",
            Guarantee::WritesFollowReads => "missing-cause",
            Guarantee::Pram => "pram",
            Guarantee::Causal => "causality",
            Guarantee::Cursor => "G-cursor",
            Guarantee::MonotonicView => "G-monotonic",
            Guarantee::Transitive => "missing-dependency",
            Guarantee::UpdateAtomic => "write-conflict",
            Guarantee::ConsistentView => "G-single-item",
            Guarantee::SerialUpdates => "G-update",
            Guarantee::SessionView => "non-monotonic-view",
            Guarantee::SessionAtomic => "fractured-session",
            Guarantee::Convergent => "divergent-order",
        }
    }
}

/// The requirements of a model: dependencies that must be acyclic, and an optional guarantee.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(super) struct Demand {
    pub level: Level,
    pub order: Order,
    pub guarantee: Option<Guarantee>,
}

impl Demand {
    pub(crate) fn new(level: Level, order: Order) -> Self {
        Demand {
            level,
            order,
            guarantee: None,
        }
    }

    pub(crate) fn guaranteed(guarantee: Guarantee) -> Self {
        let order = match guarantee {
            Guarantee::SessionView | Guarantee::SessionAtomic | Guarantee::Convergent => {
                Order::Process
            }
            _ => Order::Any,
        };
        Demand {
            guarantee: Some(guarantee),
            ..Demand::new(Level::Committed, order)
        }
    }

    /// Returns whether it has a guarantee under which processes may disagree on the commit order.
    pub(crate) fn is_by_process(self) -> bool {
        self.guarantee.is_some_and(Guarantee::is_by_process)
    }

    pub(crate) fn has_sessions(self) -> bool {
        self.order == Order::Process || self.is_by_process()
    }

    /// Returns whether this demand is at least as strong as `other`.
    pub(crate) fn implies(self, other: Demand) -> bool {
        let guarantees = |wanted: Guarantee| match self.level {
            Level::Uncommitted | Level::Committed => {
                self.guarantee.is_some_and(|own| own.includes(wanted))
            }
            _ if self.order >= Order::Process && Guarantee::Convergent.includes(wanted) => true,
            Level::Prefix => Guarantee::Transitive.includes(wanted),
            Level::Snapshot => Guarantee::ConsistentView.includes(wanted),
            Level::Serial => Guarantee::SerialUpdates.includes(wanted),
        };
        self.level >= other.level
            && self.order >= other.order
            && other.guarantee.is_none_or(guarantees)
    }

    /// Returns the weakest demand that forbids this anomaly.
    pub(crate) fn against(anomaly: &str) -> Demand {
        let (name, order) = match anomaly.rsplit_once('-') {
            Some((name, "process")) => (name, Order::Process),
            Some((name, "realtime")) => (name, Order::Realtime),
            _ => (anomaly, Order::Any),
        };
        let level = match name {
            "G0" | "unwritten" | "duplicate-elements" => Level::Uncommitted,
            "G1a" | "G1b" | "G1c" | "future-read" | "incompatible-order" | "cyclic-versions"
            | "dirty-update" => Level::Committed,
            "lost-update" => return Demand::guaranteed(Guarantee::Cursor),
            "non-prefix-read" => Level::Prefix,
            "G-single" | "G-nonadjacent" => Level::Snapshot,
            _ => match Guarantee::VARIANTS
                .iter()
                .copied()
                .find(|one| one.anomaly() == name)
            {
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
    /// The model was not requested, and the history is too long to try it anyway.
    Skipped,
}
