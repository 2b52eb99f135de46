//! The built-in models. Each has a file with its [`Model`](crate::Model) and its descriptor, and
//! one row in [`ModelKind`].

mod append_list;
pub(crate) mod bank;
mod container;
mod counter;
mod fenced_lock;
mod fifo_queue;
mod kv;
mod kv_all;
mod leased_lock;
pub(crate) mod leases;
mod monitors;
mod multi_register;
mod mutex;
mod owner;
mod priority_queue;
mod reads_from;
mod reentrant_mutex;
mod register;
mod reveal;
mod set;
mod stack;
mod table;
mod versioned_register;

use histories::{Operation, Operations, Value};
use thiserror::Error;

pub use self::append_list::AppendList;
#[cfg(test)]
pub(crate) use self::append_list::AppendListOp;
pub use self::bank::Bank;
#[cfg(test)]
pub(crate) use self::bank::BankOp;
pub use self::counter::Counter;
pub(crate) use self::counter::CounterOp;
pub use self::fenced_lock::FencedLock;
#[cfg(test)]
pub(crate) use self::fenced_lock::FencedLockOp;
pub use self::fifo_queue::FifoQueue;
#[cfg(test)]
pub(crate) use self::fifo_queue::FifoQueueOp;
pub use self::kv::Kv;
#[cfg(test)]
pub(crate) use self::kv::KvOp;
use self::kv_all::KvAll;
use self::leased_lock::{Leased, has_leases};
pub use self::leases::Leases;
pub use self::multi_register::MultiRegister;
#[cfg(test)]
pub(crate) use self::multi_register::Transaction;
pub use self::mutex::Mutex;
pub(crate) use self::mutex::MutexOp;
pub(crate) use self::owner::Owner;
pub use self::priority_queue::PriorityQueue;
#[cfg(test)]
pub(crate) use self::priority_queue::PriorityQueueOp;
pub use self::reentrant_mutex::ReentrantMutex;
#[cfg(test)]
pub(crate) use self::reentrant_mutex::ReentrantMutexOp;
pub use self::register::Register;
pub(crate) use self::register::RegisterOp;
pub use self::set::Set;
pub(crate) use self::set::{Element, SetOp};
pub use self::stack::Stack;
#[cfg(test)]
pub(crate) use self::stack::StackOp;
pub(crate) use self::versioned_register::VersionedOp;
pub use self::versioned_register::VersionedRegister;
use crate::model::NilReads;
use crate::model::erased::Erased;
use crate::registry::{known, registry};

/// The advice for a model whose histories get no easier in any other way.
pub(crate) const FEWER_CLIENTS: &str = "fewer clients at once and fewer unknown outcomes";

registry! {
    /// A built-in model.
    pub enum ModelKind: Descriptor, or UnknownModel {
        /// One value: read and write. It starts as any value, nil by default.
        Register = register::REGISTER,
        /// One value: read, write and compare-and-set. It starts as any value, nil by default.
        CasRegister = register::CAS_REGISTER,
        /// Several registers, read and written in transactions. They start as a map from register to
        /// value, all nil by default.
        MultiRegister = multi_register::MULTI_REGISTER,
        /// Keys with string values: get, put, append, compare-and-set, delete. They start missing by
        /// default. Start them as `""` if the system does not tell a missing key from an empty one.
        Kv = kv::KV,
        /// Stacks: push and pop. They start as a list, empty by default.
        Stack = stack::STACK,
        /// Queues of integers, smallest first: push and pop. They start as a list, empty by default.
        PriorityQueue = priority_queue::PRIORITY_QUEUE,
        /// Locks that their holder may take again: acquire and release. They always start free.
        ReentrantMutex = reentrant_mutex::REENTRANT_MUTEX,
        /// Locks that return a larger token on every acquire: acquire and release. The initial value,
        /// if any, is a token that all tokens must exceed.
        FencedLock = fenced_lock::FENCED_LOCK,
        /// Accounts: transfers, and reads of all balances. They start as a map from account to balance,
        /// which is required.
        Bank = bank::BANK,
        /// Queues, first in, first out: enqueue and dequeue. They start as a list, empty by default.
        FifoQueue = fifo_queue::FIFO_QUEUE,
        /// Lists: append, and read of the whole list. They start as a list, empty by default.
        AppendList = append_list::APPEND_LIST,
        /// Counters: add an amount, and read. They start as a number, 0 by default.
        Counter = counter::COUNTER,
        /// One value with a version that every update increases: read, write and compare-and-set. It
        /// starts as a list of version and value, 0 and nil by default.
        VersionedRegister = versioned_register::VERSIONED_REGISTER,
        /// Sets: add, remove, contains, and read of the whole. They start as a list, empty by default.
        Set = set::SET,
        /// Locks, for one owner at a time: acquire and release. They always start free.
        Mutex = mutex::MUTEX,
        /// Keys with conditional writes, ranges, transactions and leases. They start as a map from key
        /// to value, all missing by default.
        KvAll = kv_all::KV_ALL,
    }
}

impl ModelKind {
    /// Returns what the model's operations act on.
    pub fn object(self) -> Object {
        self.descriptor().object
    }

    /// Returns whether the operations of different keys can be checked apart.
    pub fn is_by_key(self) -> bool {
        self.descriptor().is_by_key
    }

    /// Returns whether a report may count the model's parts as keys.
    pub fn are_parts_keys(self) -> bool {
        self.descriptor().are_parts_keys
    }
}

/// The error for an unknown model name.
#[derive(Debug, Clone, PartialEq, Eq, Error)]
#[error("no model is named {name:?} (known: {})", known::<ModelKind>())]
pub struct UnknownModel {
    /// The name asked for.
    pub name: String,
}

impl From<UnknownModel> for basics::Error {
    fn from(error: UnknownModel) -> Self {
        basics::Error::usage(error)
    }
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
    /// Whether the accounts of a bank may be overdrawn.
    pub negative_balances: bool,
    /// How long leases last.
    pub leases: Leases,
}

impl ModelOptions {
    /// Returns the default options for a model.
    pub fn new(kind: ModelKind) -> Self {
        ModelOptions {
            kind,
            initial: None,
            nil_reads: NilReads::default(),
            negative_balances: false,
            leases: Leases::default(),
        }
    }

    /// Sets the initial value.
    #[must_use]
    pub fn with_initial(self, initial: Option<Value>) -> Self {
        ModelOptions { initial, ..self }
    }

    /// Builds the model for one history, whose ranges, leases and faults of clocks it then knows.
    pub(crate) fn model_of(&self, operations: &Operations<'_>) -> Result<Erased, InitialError> {
        let leases = || self.leases.in_history(operations);
        match self.kind {
            ModelKind::KvAll => Ok(Erased::new(self.kv_all(operations)?)),
            _ if self.has_leases(operations) => self.leased_lock(leases(), &mut operations.iter()),
            _ => self.model(),
        }
    }

    pub(crate) fn kv_all(&self, operations: &Operations<'_>) -> Result<KvAll, InitialError> {
        let model = KvAll::new(self.initial.as_ref(), self.nil_reads)?;
        Ok(model.of_history(operations, self.leases.in_history(operations)))
    }

    fn leased_lock(
        &self,
        leases: Leases,
        operations: &mut dyn Iterator<Item = Operation>,
    ) -> Result<Erased, InitialError> {
        let initial = self.initial.as_ref();
        Ok(match self.kind {
            ModelKind::Mutex => Erased::new(Leased::new(Mutex::new(initial)?, leases, operations)),
            _ => Erased::new(Leased::new(FencedLock::new(initial)?, leases, operations)),
        })
    }

    /// Returns whether the operations of one key can be judged without the rest of this history, which
    /// for a lease includes the faults of clocks.
    pub fn is_by_key(&self, operations: &Operations<'_>) -> bool {
        self.kind.is_by_key() && !self.has_leases(operations)
    }

    /// Returns whether the verdict on a history depends on its times.
    pub(crate) fn has_leases(&self, operations: &Operations<'_>) -> bool {
        match self.kind {
            ModelKind::KvAll => operations.events().symbol("grant").is_some(),
            ModelKind::Mutex | ModelKind::FencedLock => has_leases(operations, &self.leases),
            _ => false,
        }
    }

    /// Builds the model for any history.
    pub(crate) fn model(&self) -> Result<Erased, InitialError> {
        let initial = self.initial.as_ref();
        match self.kind {
            ModelKind::Bank if self.negative_balances => {
                Bank::with_overdrafts(initial, self.nil_reads, true).map(Erased::new)
            }
            ModelKind::Mutex | ModelKind::FencedLock if self.leases.ttl_ms.is_some() => {
                self.leased_lock(self.leases.clone(), &mut std::iter::empty())
            }
            kind => (kind.descriptor().build)(initial, self.nil_reads),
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

/// The properties of a built-in model. None has a default.
pub(crate) struct Descriptor {
    /// The name on the command line.
    pub name: &'static str,
    /// Builds the model from its initial value.
    pub build: fn(Option<&Value>, NilReads) -> Result<Erased, InitialError>,
    pub object: Object,
    /// Whether the operations of different keys can be checked apart.
    pub is_by_key: bool,
    /// Whether a report may count the model's parts as keys.
    pub are_parts_keys: bool,
    /// The operations that never change the state. All others count as updates.
    pub reads: &'static [&'static str],
    /// Completes "record a history with …", the advice after an undecided check.
    pub easier: &'static str,
}

/// What the operations of a model or an analysis act on. It tells how to read the histories of
/// other tools.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum Object {
    /// A value that is read and replaced.
    Register,
    /// Elements whose order a read shows.
    List,
    /// Elements without an order.
    Set,
    /// Elements that are enqueued and dequeued.
    Queue,
    /// A sum.
    Counter,
    /// Accounts with balances.
    Bank,
    /// A lock.
    Lock,
    /// A request that comes back.
    Echo,
    /// Something that other tools have no convention for.
    Other,
}

/// An initial value that a model cannot start from.
#[derive(Debug, Clone, PartialEq, Eq, Error)]
#[error("the model {model} cannot start from {initial} (hint: give {expected})")]
pub struct InitialError {
    /// The model.
    pub model: &'static str,
    /// The rejected value.
    pub initial: String,
    /// A description of the accepted values.
    pub expected: &'static str,
}

impl From<InitialError> for basics::Error {
    fn from(error: InitialError) -> Self {
        let (model, initial) = (error.model, error.initial);
        basics::Error::usage(format!("the model {model} cannot start from {initial}"))
            .with_hint(format!("give {}", error.expected))
    }
}

fn or_nil(initial: Option<&Value>) -> Value {
    initial.cloned().unwrap_or_default()
}

/// Converts an initial value with `parse`, which returns `None` if it is not as `expected`. No
/// value, or nil, gives the default.
fn parse_initial<T: Default>(
    model: &'static str,
    initial: Option<&Value>,
    expected: &'static str,
    parse: impl FnOnce(&Value) -> Option<T>,
) -> Result<T, InitialError> {
    match initial {
        None | Some(Value::Nil) => Ok(T::default()),
        Some(value) => parse(value).ok_or_else(|| InitialError {
            model,
            initial: value.to_string(),
            expected,
        }),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::judge::linearizability;
    use crate::limits::{Cancel, Limits};
    use crate::model::Model;
    use crate::results::Verdict;

    #[test]
    fn model_names_round_trip() {
        for &kind in ModelKind::ALL {
            assert_eq!(kind.as_str().parse(), Ok(kind));
        }
    }

    /// The advice after an undecided check finds a model's row by the model's own name.
    #[test]
    fn each_row_builds_the_model_of_its_name() {
        for &kind in ModelKind::ALL {
            let name = match ModelOptions::new(kind).model() {
                Ok(model) => model.name(),
                Err(needs_initial) => needs_initial.model,
            };
            assert_eq!(name, kind.as_str());
        }
    }

    #[test]
    fn an_unknown_name_lists_the_known() {
        let error = "regster".parse::<ModelKind>().unwrap_err().to_string();
        let known = known::<ModelKind>();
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
