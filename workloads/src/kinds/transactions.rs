//! Transactions on several keys, judged by the checks `list-append` and `rw-register`.
//!
//! | workload | operation | argument and result |
//! |---|---|---|
//! | `list-append` | `txn` | `[["r" "k0-0" nil] ["append" "k1-0" 5]]`; reads return the list |
//! | `rw-register` | `txn` | `[["r" "k0-0" nil] ["w" "k1-0" 5]]`; reads return the value |
//!
//! Elements and values are unique, so a read identifies the transactions that it saw. A key is
//! replaced after a number of writes, because many bugs need a row that does not exist yet.

use checkers::analyses::Analysis;

use super::descriptor::{Draws, Reads, WorkloadKind};
use crate::data::Data;

/// Transactions on lists: reads and appends.
pub static LIST_APPEND: WorkloadKind = WorkloadKind {
    name: "list-append",
    draws: Draws::Transactions { write: "append" },
    optional: &[],
    reads: Reads::InTransactions,
    model: None,
    checks: &[Analysis::ListAppend],
    initial: || None,
    data: Some(Data::Lists),
    over_kv: None,
    keys: 10,
    ops_per_key: 32,
};

/// Transactions on registers: reads and writes.
pub static RW_REGISTER: WorkloadKind = WorkloadKind {
    name: "rw-register",
    draws: Draws::Transactions { write: "w" },
    optional: &[],
    reads: Reads::InTransactions,
    model: None,
    checks: &[Analysis::RwRegister],
    initial: || None,
    data: Some(Data::Registers),
    over_kv: None,
    keys: 10,
    ops_per_key: 32,
};
