//! Isolation levels, and differences between databases with the same protocol.

use std::collections::BTreeMap;

use checkers::analyses::Consistency;
use serde::{Deserialize, Serialize};

use super::table::Syntax;

/// The isolation level to request.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Isolation {
    /// `SERIALIZABLE`.
    #[default]
    Serializable,
    /// `REPEATABLE READ`, which is snapshot isolation in PostgreSQL.
    RepeatableRead,
    /// `READ COMMITTED`.
    ReadCommitted,
}

impl Isolation {
    /// Its name in SQL.
    pub(crate) fn sql(self) -> &'static str {
        match self {
            Isolation::Serializable => "SERIALIZABLE",
            Isolation::RepeatableRead => "REPEATABLE READ",
            Isolation::ReadCommitted => "READ COMMITTED",
        }
    }

    /// Returns the level for read-only transactions. Replicas do not share the primary's locks, so
    /// reads on them cannot be serializable.
    pub(crate) fn of_reads(self, read_replicas: bool) -> Self {
        match self {
            Isolation::Serializable if read_replicas => Isolation::RepeatableRead,
            level => level,
        }
    }
}

/// A consistency model that a database documents for its transactions.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Promise {
    /// Serializable, in an order that agrees with real time.
    StrictSerializable,
    /// Equal to some serial order.
    Serializable,
    /// Reads from one snapshot, and no concurrent writes of one key.
    SnapshotIsolation,
    /// Only committed data is read.
    ReadCommitted,
}

/// Settings that differ between databases with the same protocol.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields, default)]
pub(crate) struct Dialect {
    /// Statements to run at the start of every session.
    pub session: Vec<String>,
    /// Whether every node accepts writes, not only a primary.
    pub any_node_writes: bool,
    /// The consistency model that the database documents for each isolation level. List only the
    /// levels that differ from PostgreSQL (for `client.postgres`) or MySQL (for `client.mysql`).
    pub promises: BTreeMap<Isolation, Promise>,
}

impl Dialect {
    /// Returns the consistency model promised at this level.
    pub(crate) fn promise(&self, syntax: Syntax, isolation: Isolation) -> Consistency {
        let usual = match (isolation, syntax) {
            (Isolation::Serializable, _) => Promise::Serializable,
            (Isolation::RepeatableRead, Syntax::Postgres) => Promise::SnapshotIsolation,
            // MySQL's snapshot serves plain reads only. Writes act on the latest committed rows.
            (Isolation::RepeatableRead, Syntax::Mysql) | (Isolation::ReadCommitted, _) => {
                Promise::ReadCommitted
            }
        };
        (*self.promises.get(&isolation).unwrap_or(&usual)).into()
    }
}

impl From<Promise> for Consistency {
    fn from(promise: Promise) -> Self {
        match promise {
            Promise::StrictSerializable => Consistency::StrictSerializable,
            Promise::Serializable => Consistency::Serializable,
            Promise::SnapshotIsolation => Consistency::SnapshotIsolation,
            Promise::ReadCommitted => Consistency::ReadCommitted,
        }
    }
}
