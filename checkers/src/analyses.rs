//! Checks of workload-specific invariants, such as no lost writes, one lock holder at a time, or
//! one leader per term.
//!
//! Each analysis is a function from a history to a [`Check`] with findings.
//! All follow three rules:
//!
//! - `invalid` requires certainty. An operation with an unknown outcome may have taken effect at
//!   any time after its invocation, or never. One operation precedes another only if it completed
//!   before the other was invoked.
//! - A property that could not be checked is `unknown`.
//! - No input causes an error. Unrecognized operations are counted and reported.
//!
//! An analysis has a file with its descriptor, and one row in [`Analysis`]. The checks that apply
//! to every run are plain functions: `assumptions`, `recovery`, `replicas` and `durability`.

mod assumptions;
mod bank;
mod counter;
mod descriptor;
mod echo;
mod elements;
mod eventual;
mod finals;
mod jepsen;
mod kafka;
mod leader_election;
mod lock;
mod notes;
mod op;
mod positions;
mod queue;
mod recovery;
pub(crate) mod replicas;
mod tally;
pub(crate) mod transactions;
mod unique_ids;
mod watch;

use histories::Operations;
use thiserror::Error;

use crate::model::show;
use crate::models::{ModelKind, Object};
use crate::registry::{known, registry};
use crate::results::Check;
pub use assumptions::{Contention, assumptions, has_update};
pub use bank::starting_balances;
pub use descriptor::AnalysisContext;
use descriptor::Descriptor;
pub(crate) use op::name_of;
pub use positions::LivePositions;
pub use recovery::recovery;
pub use replicas::{durability, replicas};
pub use transactions::Consistency;

registry! {
    /// A check of workload-specific invariants.
    pub enum Analysis: Descriptor, or UnknownAnalysis {
        /// Every acknowledged add is in every later read.
        Set = elements::SET,
        /// Every acknowledged enqueue is delivered once, in order.
        Queue = queue::QUEUE,
        /// Every acknowledged enqueue is delivered once, in any order.
        UnorderedQueue = queue::UNORDERED_QUEUE,
        /// A lock has one holder at a time, and fencing tokens increase.
        Lock = lock::LOCK,
        /// Each term has at most one leader.
        LeaderElection = leader_election::LEADER_ELECTION,
        /// Every read lies within the bounds set by the certain and the possible adds.
        Counter = counter::COUNTER,
        /// Reads after the last add return a possible sum of the adds.
        FinalCounter = counter::FINAL_COUNTER,
        /// No id is generated twice.
        UniqueIds = unique_ids::UNIQUE_IDS,
        /// All reads see the same elements in the same order.
        Log = elements::LOG,
        /// Events are in order, once each, and complete.
        Watch = watch::WATCH,
        /// No money is made, lost or overdrawn, and one order explains all reads.
        Bank = bank::BANK,
        /// Every acknowledged or observed element eventually reaches every node.
        EventualSet = eventual::EVENTUAL_SET,
        /// Logs with offsets do not lose, duplicate or reorder messages.
        Kafka = kafka::KAFKA,
        /// Every response equals its request.
        Echo = echo::ECHO,
        /// Transactions on lists satisfy the requested consistency models.
        ListAppend = transactions::LIST_APPEND,
        /// Transactions on registers satisfy the requested consistency models.
        RwRegister = transactions::RW_REGISTER,
        /// The log positions that the system returned to clients are consistent.
        Positions = positions::POSITIONS,
        /// Jepsen's `set-full`: the last read to begin has every element that was known by then.
        SetFull = jepsen::set_full::SET_FULL,
        /// Jepsen's `set`: the final read has every acknowledged add, and only attempted ones.
        FinalSet = jepsen::final_set::FINAL_SET,
        /// Jepsen's `total-queue`: every acknowledged enqueue is delivered at least once.
        TotalQueue = jepsen::queues::TOTAL_QUEUE,
        /// Jepsen's `queue`: every delivery follows an enqueue of its own.
        AtMostOnce = jepsen::queues::AT_MOST_ONCE,
        /// Jepsen's `bank`: every read has the right total and no negative balance.
        BankTotals = bank::BANK_TOTALS,
        /// Maelstrom's `pn-counter`: the last read of each process is a possible sum of the adds.
        PnCounter = counter::PN_COUNTER,
        /// Maelstrom's `echo`: every request gets a response, which equals it.
        EveryEcho = echo::EVERY_ECHO,
        /// Jepsen's `long-fork`: no two reads see two writes in opposite orders.
        LongFork = jepsen::long_fork::LONG_FORK,
        /// Jepsen's `causal-reverse`: no read sees a write without those that preceded it.
        CausalReverse = jepsen::causal_reverse::CAUSAL_REVERSE,
        /// Jepsen's `adya/g2`: at most one insert of a key succeeds.
        AdyaG2 = jepsen::adya::ADYA_G2,
    }
}

impl Analysis {
    /// Returns what the analysis's operations act on.
    pub fn object(self) -> Object {
        self.descriptor().object
    }

    /// Returns whether this analysis checks transactions against consistency models.
    pub fn is_of_transactions(self) -> bool {
        self.descriptor().is_of_transactions
    }

    /// Returns whether the operations of different keys can be checked apart.
    pub fn is_by_key(self) -> bool {
        self.descriptor().is_by_key
    }

    /// Returns the model whose verdict belongs in [`AnalysisContext::linearizable`], if any.
    pub fn implied_by(self) -> Option<ModelKind> {
        self.descriptor().implied_by
    }

    /// Runs the analysis on a history.
    pub fn check(self, operations: &Operations<'_>, context: &AnalysisContext<'_>) -> Check {
        let descriptor = self.descriptor();
        if let Some(initial) = context.initial
            && let Some(hint) = descriptor.start.hint_against(initial)
        {
            let reason = format!("this check cannot start from {}", show(initial));
            return Check::unknown(descriptor.name, reason).with_hint(hint);
        }
        let check = (descriptor.check)(operations, context);
        jepsen::compare(self, check, operations, context)
    }
}

/// The error for an unknown analysis name.
#[derive(Debug, Clone, PartialEq, Eq, Error)]
#[error("no check is named {name:?} (known: {})", known::<Analysis>())]
pub struct UnknownAnalysis {
    /// The name asked for.
    pub name: String,
}

impl From<UnknownAnalysis> for basics::Error {
    fn from(error: UnknownAnalysis) -> Self {
        basics::Error::usage(error)
    }
}

#[cfg(test)]
mod tests;
