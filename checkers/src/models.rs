//! The built-in models. Each implements [`Model`](crate::Model) in its own file and is registered
//! by one row here.

mod append_list;
pub(crate) mod bank;
mod container;
mod counter;
mod fenced_lock;
mod fifo_queue;
mod initial;
mod kv;
mod multi_register;
mod mutex;
mod owner;
mod priority_queue;
mod reads_from;
mod reentrant_mutex;
mod register;
mod set;
mod stack;
mod versioned_register;

use std::fmt;
use std::str::FromStr;

use histories::Value;
use thiserror::Error;

pub use append_list::{AppendList, AppendListOp};
pub use bank::{Bank, BankOp, Transfer};
pub use counter::{Counter, CounterOp};
pub use fenced_lock::{Fence, FencedLock, FencedLockOp};
pub use fifo_queue::{FifoQueue, FifoQueueOp};
pub use initial::InitialError;
pub use kv::{Kv, KvOp};
pub use multi_register::{MultiRegister, Transaction};
pub use mutex::{Mutex, MutexOp};
pub use owner::Owner;
pub use priority_queue::{PriorityQueue, PriorityQueueOp};
pub use reentrant_mutex::{Hold, ReentrantMutex, ReentrantMutexOp};
pub use register::{Register, RegisterOp};
pub use set::{Element, Set, SetOp};
pub use stack::{Pile, Stack, StackOp};
pub use versioned_register::{Versioned, VersionedOp, VersionedRegister};

use crate::NilReads;
use crate::erased::Erased;

/// Declares the models. A row has the variant, the name on the command line, the constructor, and
/// what makes histories easier to decide. The first line names the constructors' arguments.
macro_rules! models {
    (
        |$initial:ident, $nil_reads:ident|
        $($(#[$about:meta])* $kind:ident = $name:literal, $new:expr, $easier:expr;)+
    ) => {
        /// A built-in model.
        #[derive(Debug, Clone, Copy, PartialEq, Eq)]
        pub enum ModelKind {
            $($(#[$about])* $kind),+
        }

        impl ModelKind {
            /// All built-in models.
            pub const ALL: [ModelKind; [$($name),+].len()] = [$(ModelKind::$kind),+];

            /// Returns the model's name on the command line.
            pub fn as_str(self) -> &'static str {
                match self {
                    $(ModelKind::$kind => $name),+
                }
            }

            /// Returns advice on making histories easier to decide, for an undecided check.
            pub(crate) fn is_easy_with(self) -> &'static str {
                match self {
                    $(ModelKind::$kind => $easier),+
                }
            }
        }

        impl ModelOptions {
            /// Builds the model.
            pub(crate) fn model(&self) -> Result<Erased, InitialError> {
                let ($initial, $nil_reads) = (self.initial.as_ref(), self.nil_reads);
                Ok(match self.kind {
                    $(ModelKind::$kind => Erased::new($new)),+
                })
            }
        }
    };
}

const WRITTEN_ONCE: &str = "values that are written only once";
const PUSHED_ONCE: &str = "values that are pushed only once, and known outcomes";
const FEWER_CLIENTS: &str = "fewer clients at once and fewer unknown outcomes";

models! {
    |initial, nil_reads|
    /// One value: read and write. It starts as any value, nil by default.
    Register = "register", Register::new(or_nil(initial), nil_reads), WRITTEN_ONCE;
    /// One value: read, write and compare-and-set. It starts as any value, nil by default.
    CasRegister = "cas-register", Register::with_cas(or_nil(initial), nil_reads), WRITTEN_ONCE;
    /// Several registers, read and written in transactions. They start as a map from register to
    /// value, all nil by default.
    MultiRegister = "multi-register", MultiRegister::new(initial, nil_reads)?, FEWER_CLIENTS;
    /// Keys with string values: get, put, append, compare-and-set, delete. They start missing by
    /// default. Start them as `""` if the system does not tell a missing key from an empty one.
    Kv = "kv", Kv::new(initial, nil_reads)?, WRITTEN_ONCE;
    /// Stacks: push and pop. They start as a list, empty by default.
    Stack = "stack", Stack::new(initial)?, PUSHED_ONCE;
    /// Queues of integers, smallest first: push and pop. They start as a list, empty by default.
    PriorityQueue = "priority-queue", PriorityQueue::new(initial)?, PUSHED_ONCE;
    /// Locks that their holder may take again: acquire and release. They always start free.
    ReentrantMutex = "reentrant-mutex", ReentrantMutex::new(initial)?, FEWER_CLIENTS;
    /// Locks that return a larger token on every acquire: acquire and release. The initial value,
    /// if any, is a token that all tokens must exceed.
    FencedLock = "fenced-lock", FencedLock::new(initial)?, FEWER_CLIENTS;
    /// Accounts: transfers, and reads of all balances. They start as a map from account to balance,
    /// which is required.
    Bank = "bank", Bank::new(initial, nil_reads)?, FEWER_CLIENTS;
    /// Queues, first in, first out: enqueue and dequeue. They start as a list, empty by default.
    FifoQueue = "fifo-queue", FifoQueue::new(initial)?, "values that are enqueued only once";
    /// Lists: append, and read of the whole list. They start as a list, empty by default.
    AppendList = "append-list", AppendList::new(initial, nil_reads)?,
        "elements that are appended only once";
    /// Counters: add an amount, and read. They start as a number, 0 by default.
    Counter = "counter", Counter::new(initial, nil_reads)?, "changes by one amount";
    /// One value with a version that every update increases: read, write and compare-and-set. It
    /// starts as a list of version and value, 0 and nil by default.
    VersionedRegister = "versioned-register", VersionedRegister::new(initial, nil_reads)?,
        FEWER_CLIENTS;
    /// Sets: add, remove, contains, and read of the whole. They start as a list, empty by default.
    Set = "set", Set::new(initial, nil_reads)?,
        "no removals, or `contains` instead of reads of the whole";
    /// Locks, for one owner at a time: acquire and release. They always start free.
    Mutex = "mutex", Mutex::new(initial)?, FEWER_CLIENTS;
}

impl fmt::Display for ModelKind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(self.as_str())
    }
}

impl FromStr for ModelKind {
    type Err = UnknownModel;

    fn from_str(name: &str) -> Result<Self, UnknownModel> {
        ModelKind::ALL
            .into_iter()
            .find(|kind| kind.as_str() == name)
            .ok_or_else(|| UnknownModel {
                name: name.to_owned(),
            })
    }
}

/// The error for an unknown model name.
#[derive(Debug, Clone, PartialEq, Eq, Error)]
#[error("no model is named {name:?} (known: {})", ModelKind::ALL.map(ModelKind::as_str).join(", "))]
pub struct UnknownModel {
    /// The name asked for.
    pub name: String,
}

/// A built-in model and its settings.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ModelOptions {
    /// Which model.
    pub kind: ModelKind,
    /// The initial value. Each [`ModelKind`] states its form and its default.
    pub initial: Option<Value>,
    /// How to interpret a read of nil.
    pub nil_reads: NilReads,
}

impl ModelOptions {
    /// Returns the default options for a model.
    pub fn new(kind: ModelKind) -> Self {
        ModelOptions {
            kind,
            initial: None,
            nil_reads: NilReads::default(),
        }
    }

    /// Returns the model as a plain register, if it is one.
    pub(crate) fn plain_register(&self) -> Option<Register> {
        let with_cas = match self.kind {
            ModelKind::Register => false,
            ModelKind::CasRegister => true,
            _ => return None,
        };
        Some(Register {
            initial: or_nil(self.initial.as_ref()),
            nil_reads: self.nil_reads,
            with_cas,
        })
    }
}

fn or_nil(initial: Option<&Value>) -> Value {
    initial.cloned().unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{Cancel, Limits, Model, Verdict, linearizability};

    #[test]
    fn model_names_round_trip() {
        for kind in ModelKind::ALL {
            assert_eq!(kind.as_str().parse(), Ok(kind));
        }
    }

    /// The advice after an undecided check finds a model's row by the model's own name.
    #[test]
    fn each_row_builds_the_model_of_its_name() {
        for kind in ModelKind::ALL {
            let name = match ModelOptions::new(kind).model() {
                Ok(model) => model.name(),
                Err(needs_initial) => needs_initial.model,
            };
            assert_eq!(name, kind.as_str());
        }
    }

    #[test]
    fn an_unknown_name_lists_the_known() {
        let error = ModelKind::from_str("regster").unwrap_err().to_string();
        let known = ModelKind::ALL.map(ModelKind::as_str).join(", ");
        assert_eq!(
            error,
            format!("no model is named \"regster\" (known: {known})")
        );
        assert!(
            known.contains("cas-register, multi-register, kv"),
            "{known}"
        );
    }

    /// Ignoring data that matters could make the verdict wrong. So models reject an unexpected
    /// argument, and an update's result that is more than an acknowledgement.
    #[test]
    fn unexpected_arguments_and_results_are_refused() {
        let rows: &[(&str, &[&str], &[&str])] = &[
            (
                "cas-register",
                &[
                    "write 1 -> 2",
                    "write 1 -> false",
                    "write 1 -> \"x\"",
                    "read 5 -> 1",
                    "cas [1 2] -> 0",
                    "cas [1 2] -> \"false\"",
                    "cas [1 2] -> [1 3]",
                    "cas [1 2 3] -> true",
                ],
                &[
                    "write 1 -> 1",
                    "write 1 -> true",
                    "write false -> false",
                    "read 1 -> 1",
                    "read nil -> 1",
                    "read [nil nil] -> 1",
                    "cas [1 2] -> [1 2]",
                ],
            ),
            (
                "register",
                &["put 1 -> 2", "get 5 -> 1"],
                &["put 1 -> 1", "get nil -> 1"],
            ),
            (
                "kv",
                &[
                    "put 1 -> 2",
                    "append 1 -> false",
                    "get \"k\" -> 1",
                    "cas [1 2] -> 0",
                ],
                &[
                    "put 1 -> true",
                    "append 1 -> 1",
                    "get 1 -> 1",
                    "get nil -> 1",
                ],
            ),
            (
                "versioned-register",
                &[
                    "read 5 -> [1 2]",
                    "cas [5 1] -> [7 2]",
                    "cas [5 1] -> \"x\"",
                    "write 1 -> nil",
                ],
                &[
                    "read [nil nil] -> [1 2]",
                    "cas [5 1] -> [7 1]",
                    "cas [5 1] -> 7",
                ],
            ),
            (
                "multi-register",
                &[
                    "txn [[w x 1]] -> [[w x 2]]",
                    "txn [[w x 1]] -> [[w y 1]]",
                    "txn [[w x 1] [w y 1]] -> [[w x 1]]",
                    "txn [[r x nil]] -> nil",
                    "txn [[r x 5]] -> [[r x 1]]",
                    "txn [[r x nil]] -> [[w x 1]]",
                    "write {x 1} -> {x 2}",
                ],
                &[
                    "txn [[w x 1]] -> nil",
                    "txn [[w x 1] [r y nil]] -> [[w x 1] [r y 5]]",
                    "txn [[r x]] -> [[r x 5]]",
                    "txn [[r x]] -> ?",
                    "write {x 1} -> true",
                    "read nil -> {x 1}",
                ],
            ),
            ("append-list", &["read 1 -> [1]"], &["read nil -> [1]"]),
            ("fifo-queue", &["dequeue 1 -> 2"], &["dequeue nil -> 2"]),
            (
                "stack",
                &["pop 1 -> 2", "push 1 -> 2"],
                &["pop nil -> 2", "push 1 -> 1"],
            ),
            (
                "priority-queue",
                &["pop 1 -> 2", "push 1 -> 2"],
                &["pop nil -> 2"],
            ),
            ("counter", &["read 1 -> 2"], &["read nil -> 2"]),
            (
                "mutex",
                &["acquire {lock 1} -> true"],
                &["acquire {client 1, lock 1} -> true"],
            ),
            (
                "fenced-lock",
                &["release {lock 1} -> true"],
                &["release {token 1} -> true"],
            ),
        ];
        for (model, refused, accepted) in rows {
            let options = ModelOptions::new(model.parse().unwrap());
            let judged = |row: &str| {
                let history = crate::testing::history_of(row);
                let operations = history.operations();
                linearizability(&operations, &options, &Limits::default(), &Cancel::new())
            };
            for row in *refused {
                let error = judged(row)
                    .map(|judged| judged.check)
                    .unwrap_err()
                    .to_string();
                assert!(
                    error.contains(&format!("the model {model} expects")),
                    "{row}: {error}"
                );
            }
            for row in *accepted {
                assert!(judged(row).is_ok(), "{model}: {row}");
            }
        }
    }

    #[test]
    fn the_version_returned_by_a_cas_is_checked() {
        for (row, verdict) in [
            (
                "write x -> 5; cas [5 y] -> 7; read nil -> [7 y]",
                Verdict::Valid,
            ),
            (
                "write x -> 5; cas [5 y] -> 7; read nil -> [6 y]",
                Verdict::Invalid,
            ),
            ("write x -> 5; cas [5 y] -> 3", Verdict::Invalid),
            (
                "write x -> 5; cas [5 y] -> true; read nil -> [6 y]",
                Verdict::Valid,
            ),
        ] {
            let options = ModelOptions::new(ModelKind::VersionedRegister);
            crate::testing::judge_rows(&options, &[(row, verdict)]);
        }
    }
}
