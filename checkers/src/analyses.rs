//! Checks of workload-specific invariants, such as no lost writes, one lock holder at a time, or
//! one leader per term.
//!
//! Each analysis is a function from a history to a [`Check`] with [`Findings`](crate::Findings).
//! All follow three rules:
//!
//! - `invalid` requires certainty. An operation with an unknown outcome may have taken effect at
//!   any time after its invocation, or never. One operation precedes another only if it completed
//!   before the other was invoked.
//! - A property that could not be checked is `unknown`.
//! - No input causes an error. Unrecognized operations are counted and reported.

mod bank;
mod context;
mod counter;
mod echo;
mod elements;
mod eventual;
mod kafka;
mod leader_election;
mod lock;
mod op;
mod positions;
mod queue;
pub(crate) mod tally;
mod transactions;
mod unique_ids;
mod watch;

use std::fmt;
use std::str::FromStr;

use histories::{Operations, Value};
use thiserror::Error;

use crate::Check;
use crate::model::show;
pub use bank::starting_balances;
pub use context::AnalysisContext;
use op::Op;
pub(crate) use op::name_of;
pub use positions::OnlinePositions;
use transactions::Objects;
pub use transactions::{Consistency, UnknownConsistency};

/// A check of workload-specific invariants.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Analysis {
    /// Every acknowledged add is in every later read.
    Set,
    /// Every acknowledged enqueue is delivered once, in order.
    Queue,
    /// Every acknowledged enqueue is delivered once, in any order.
    UnorderedQueue,
    /// A lock has one holder at a time, and fencing tokens increase.
    Lock,
    /// Each term has at most one leader.
    LeaderElection,
    /// Every read lies within the bounds set by the certain and the possible adds.
    Counter,
    /// Reads after the last add return a possible sum of the adds.
    FinalCounter,
    /// No id is generated twice.
    UniqueIds,
    /// All reads see the same elements in the same order.
    Log,
    /// Events are in order, once each, and complete.
    Watch,
    /// No money is made, lost or overdrawn, and one order explains all reads.
    Bank,
    /// Every acknowledged or observed element eventually reaches every node.
    EventualSet,
    /// Logs with offsets do not lose, duplicate or reorder messages.
    Kafka,
    /// Every response equals its request.
    Echo,
    /// Transactions on lists satisfy the requested consistency models.
    ListAppend,
    /// Transactions on registers satisfy the requested consistency models.
    RwRegister,
    /// The log positions that the system returned to clients are consistent.
    Positions,
}

impl Analysis {
    /// All analyses.
    pub const ALL: [Analysis; 17] = [
        Analysis::Set,
        Analysis::Queue,
        Analysis::UnorderedQueue,
        Analysis::Lock,
        Analysis::LeaderElection,
        Analysis::Counter,
        Analysis::FinalCounter,
        Analysis::UniqueIds,
        Analysis::Log,
        Analysis::Watch,
        Analysis::Bank,
        Analysis::EventualSet,
        Analysis::Kafka,
        Analysis::Echo,
        Analysis::ListAppend,
        Analysis::RwRegister,
        Analysis::Positions,
    ];

    /// Returns the name used on the command line and in reports.
    pub fn as_str(self) -> &'static str {
        match self {
            Analysis::Set => "set",
            Analysis::Queue => "queue",
            Analysis::UnorderedQueue => "unordered-queue",
            Analysis::Lock => "lock",
            Analysis::LeaderElection => "leader-election",
            Analysis::Counter => "counter",
            Analysis::FinalCounter => "final-counter",
            Analysis::UniqueIds => "unique-ids",
            Analysis::Log => "log",
            Analysis::Watch => "watch",
            Analysis::Bank => "bank",
            Analysis::EventualSet => "eventual-set",
            Analysis::Kafka => "kafka",
            Analysis::Echo => "echo",
            Analysis::ListAppend => "list-append",
            Analysis::RwRegister => "rw-register",
            Analysis::Positions => "positions",
        }
    }

    /// Returns whether this analysis checks transactions against consistency models.
    pub fn is_of_transactions(self) -> bool {
        matches!(self, Analysis::ListAppend | Analysis::RwRegister)
    }

    /// Says what to pass instead, if this analysis would have to ignore the initial value.
    fn hint_against(self, initial: &Value) -> Option<&'static str> {
        use Analysis::*;
        match (self, initial) {
            (Bank | ListAppend | RwRegister | Positions, _) => None,
            (UniqueIds | Echo, _) | (_, Value::Nil) => None,
            (Counter | FinalCounter | Lock, Value::Int(_)) => None,
            (Counter | FinalCounter | Lock, _) => Some("give --initial a whole number, or omit it"),
            (_, Value::List(elements)) if elements.is_empty() => None,
            (_, Value::Map(entries)) if entries.is_empty() => None,
            _ => Some("it assumes an empty start: omit --initial, or check with --model alone"),
        }
    }

    /// Runs the analysis on a history.
    pub fn check(self, operations: &Operations<'_>, context: &AnalysisContext<'_>) -> Check {
        if let Some(initial) = context.initial
            && let Some(hint) = self.hint_against(initial)
        {
            let reason = format!("this check cannot start from {}", show(initial));
            return Check::unknown(self.as_str(), reason).with_hint(hint);
        }
        let all = || operations.iter().map(Op).collect::<Vec<Op>>();
        match self {
            Analysis::Set => elements::check(&mut all(), false),
            Analysis::Queue => queue::check(&mut all(), true),
            Analysis::UnorderedQueue => queue::check(&mut all(), false),
            Analysis::Lock => lock::check(&all(), context.initial.and_then(Value::as_int)),
            Analysis::LeaderElection => leader_election::check(&all()),
            Analysis::Counter => counter::check(&mut all(), context.initial),
            Analysis::FinalCounter => counter::check_final(&mut all(), context),
            Analysis::UniqueIds => unique_ids::check(&all()),
            Analysis::Log => elements::check(&mut all(), true),
            Analysis::Watch => watch::check(&all()),
            Analysis::Bank => bank::check(&all(), context),
            Analysis::EventualSet => eventual::check(&all(), context.settled_index),
            Analysis::Kafka => kafka::check(&all(), context.settled_index),
            Analysis::Echo => echo::check(&all()),
            Analysis::ListAppend => transactions::check(operations, Objects::Lists, context),
            Analysis::RwRegister => transactions::check(operations, Objects::Registers, context),
            Analysis::Positions => positions::check(operations, context),
        }
    }
}

impl fmt::Display for Analysis {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(self.as_str())
    }
}

impl FromStr for Analysis {
    type Err = UnknownAnalysis;

    fn from_str(name: &str) -> Result<Self, UnknownAnalysis> {
        let found = Analysis::ALL.into_iter().find(|one| one.as_str() == name);
        found.ok_or_else(|| UnknownAnalysis {
            name: name.to_owned(),
        })
    }
}

/// The error for an unknown analysis name.
#[derive(Debug, Clone, PartialEq, Eq, Error)]
#[error("no check is named {name:?} (known: {})", Analysis::ALL.map(Analysis::as_str).join(", "))]
pub struct UnknownAnalysis {
    /// The name asked for.
    pub name: String,
}

#[cfg(test)]
mod tests;
