//! The released names at the crate's root.
//!
//! A released type that cannot grow is a twin of the engine's, and a released function that has a
//! twin in its signature is a wrapper. Both only convert and delegate.

mod kinds;
mod results;

use histories::{Event, FaultSpan, Operations, RunInfo};

pub use self::kinds::{Analysis, AnalysisContext, ModelKind, ModelOptions};
pub use self::results::{Anomaly, Check, Counterexample, Findings, Judgement, Report};
pub use crate::analyses::{
    Consistency, Contention, LivePositions as OnlinePositions, UnknownAnalysis, UnknownConsistency,
    starting_balances,
};
pub use crate::engines::oracle;
pub use crate::judge::JudgeError;
pub use crate::live::{
    Live as Online, LiveLimit as OnlineLimit, LiveLimits as OnlineLimits,
    LiveUndecided as OnlineUndecided, LiveViolation as OnlineViolation,
};
pub use crate::model::{Access, Marks, Monitored, Moves, RegisterView, Touches};
pub use crate::models::{
    AppendList, AppendListOp, Bank, BankOp, Counter, CounterOp, Element, Fence, FencedLock,
    FencedLockOp, FifoQueue, FifoQueueOp, Hold, InitialError, Kv, KvOp, MultiRegister, Mutex,
    MutexOp, Owner, Pile, PriorityQueue, PriorityQueueOp, ReentrantMutex, ReentrantMutexOp,
    Register, RegisterOp, Set, SetOp, Stack, StackOp, Transaction, Transfer, UnknownModel,
    Versioned, VersionedOp, VersionedRegister,
};
pub use crate::results::{
    CoreOperation, Finding, Guarantee, Guarantees, Latency, Pattern, StaleRead, Staleness,
    Standing, Witness,
};

use crate::limits::{Cancel, Limits};
use crate::model::{Model, ModelError};
use crate::{analyses, engines, judge};

/// See [`judge::linearizability`].
pub fn linearizability(
    operations: &Operations<'_>,
    options: &ModelOptions,
    limits: &Limits,
    cancel: &Cancel,
) -> Result<Judgement, JudgeError> {
    judge::linearizability(operations, &options.clone().into(), limits, cancel).map(Into::into)
}

/// See [`judge::linearizability_of`].
pub fn linearizability_of<M: Model>(
    model: &M,
    operations: &Operations<'_>,
    limits: &Limits,
    cancel: &Cancel,
) -> Result<Judgement, ModelError> {
    judge::linearizability_of(model, operations, limits, cancel).map(Into::into)
}

/// See [`analyses::assumptions`].
pub fn assumptions(
    operations: &Operations<'_>,
    faults: &[FaultSpan],
    run: Option<&RunInfo>,
    contention: Contention,
) -> Check {
    analyses::assumptions(operations, faults, run, contention).into()
}

/// See [`analyses::recovery`].
pub fn recovery(events: &[Event]) -> Option<Check> {
    analyses::recovery(events).map(Into::into)
}

/// See [`analyses::replicas()`].
pub fn replicas(
    operations: &Operations<'_>,
    nemesis: &[Event],
    faults: &[FaultSpan],
) -> Option<Check> {
    analyses::replicas(operations, nemesis, faults).map(Into::into)
}

/// See [`analyses::durability`].
pub fn durability(operations: &Operations<'_>, nemesis: &[Event]) -> Check {
    analyses::durability(operations, nemesis).into()
}

/// See [`crate::results::lanes`].
pub fn lanes(counterexample: &Counterexample, columns: usize) -> Vec<String> {
    crate::results::lanes(&counterexample.clone().into(), columns)
}

impl Online {
    /// See [`Online::built_in`].
    pub fn new(options: &ModelOptions, limits: OnlineLimits) -> Result<Self, InitialError> {
        Online::built_in(&options.clone().into(), limits)
    }
}

impl engines::Registers {
    /// See [`engines::Registers::of`].
    pub fn read(operations: &Operations<'_>, options: &ModelOptions) -> Option<Self> {
        Self::of(operations, &options.clone().into())
    }
}

/// See [`crate::certificates`].
pub mod certificate {
    use super::{Cancel, Limits, ModelOptions, Operations};
    use crate::certificates;
    pub use crate::certificates::{
        Accepted, Certificate, CertifyError, FORMAT, Header, PartOrder, Refusal, Refused, VERSION,
        Verifier, VerifyError, certify_of,
    };

    /// See [`certificates::certify`].
    pub fn certify(
        operations: &Operations<'_>,
        options: &ModelOptions,
        limits: &Limits,
        cancel: &Cancel,
    ) -> Result<Certificate, CertifyError> {
        certificates::certify(operations, &options.clone().into(), limits, cancel)
    }

    /// See [`certificates::verify()`].
    pub fn verify<E>(
        operations: &Operations<'_>,
        options: &ModelOptions,
        header: &Header,
        orders: impl IntoIterator<Item = Result<PartOrder, E>>,
    ) -> Result<Accepted, VerifyError<E>> {
        certificates::verify(operations, &options.clone().into(), header, orders)
    }

    impl Header {
        /// See [`Header::of`].
        pub fn new(operations: &Operations<'_>, options: &ModelOptions) -> Self {
            Header::of(operations, &options.clone().into())
        }
    }
}

#[cfg(test)]
mod tests;
