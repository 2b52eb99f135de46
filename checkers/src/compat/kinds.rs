//! The released lists of analyses and models.

use std::fmt;
use std::str::FromStr;

use basics::released;
use histories::{Operations, Value};

use super::Check;
use crate::analyses::{self, Consistency, UnknownAnalysis};
use crate::limits::{Cancel, Limits};
use crate::model::NilReads;
use crate::models::{self, UnknownModel};
use crate::results::Verdict;

/// Declares the twin of a registry, with the names of its successor.
macro_rules! twin {
    ($name:ident => $new:ty, or $unknown:ident, $count:literal: $($variant:ident)+) => {
        released! {
            /// The variants that its successor had at the release.
            #[derive(Debug, Clone, Copy, PartialEq, Eq)]
            pub enum $name => $new { $($variant),+ }
        }

        impl $name {
            /// All variants.
            pub const ALL: [$name; $count] = [$($name::$variant),+];

            /// Returns the name on the command line and in reports.
            pub fn as_str(self) -> &'static str {
                <$new>::from(self).as_str()
            }
        }

        impl fmt::Display for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.pad(self.as_str())
            }
        }

        impl FromStr for $name {
            type Err = $unknown;

            fn from_str(name: &str) -> Result<Self, $unknown> {
                let known = name.parse::<$new>()?.try_into();
                known.map_err(|_| $unknown { name: name.to_owned() })
            }
        }
    };
}

twin! {
    Analysis => analyses::Analysis, or UnknownAnalysis, 17:
    Set Queue UnorderedQueue Lock LeaderElection Counter FinalCounter UniqueIds Log Watch Bank
    EventualSet Kafka Echo ListAppend RwRegister Positions
}

/// See [`analyses::AnalysisContext`].
#[derive(Debug, Clone, Copy)]
#[allow(missing_docs, reason = "the successor has them")]
pub struct AnalysisContext<'a> {
    pub initial: Option<&'a Value>,
    pub linearizable: Option<Verdict>,
    pub settled_index: Option<u64>,
    pub consistency: &'a [Consistency],
    pub limits: &'a Limits,
    pub cancel: &'a Cancel,
}

impl<'a> From<AnalysisContext<'a>> for analyses::AnalysisContext<'a> {
    fn from(old: AnalysisContext<'a>) -> Self {
        analyses::AnalysisContext {
            initial: old.initial,
            linearizable: old.linearizable,
            settled_index: old.settled_index,
            consistency: old.consistency,
            ..analyses::AnalysisContext::new(old.limits, old.cancel)
        }
    }
}

impl Analysis {
    /// See [`analyses::Analysis::is_of_transactions`].
    pub fn is_of_transactions(self) -> bool {
        analyses::Analysis::from(self).is_of_transactions()
    }

    /// See [`analyses::Analysis::check`].
    pub fn check(self, operations: &Operations<'_>, context: &AnalysisContext<'_>) -> Check {
        analyses::Analysis::from(self)
            .check(operations, &(*context).into())
            .into()
    }
}

twin! {
    ModelKind => models::ModelKind, or UnknownModel, 15:
    Register CasRegister MultiRegister Kv Stack PriorityQueue ReentrantMutex FencedLock Bank
    FifoQueue AppendList Counter VersionedRegister Set Mutex
}

released! {
    /// See [`models::ModelOptions`].
    #[derive(Debug, Clone, PartialEq, Eq)]
    pub try struct ModelOptions => models::ModelOptions {
        kind: ModelKind as _, initial: Option<Value>, nil_reads: NilReads,
    }
    and { negative_balances: false }
}

impl ModelOptions {
    /// See [`models::ModelOptions::new`].
    pub fn new(kind: ModelKind) -> Self {
        let models::ModelOptions {
            initial, nil_reads, ..
        } = models::ModelOptions::new(kind.into());
        ModelOptions {
            kind,
            initial,
            nil_reads,
        }
    }
}
