//! Schema variants for transactions. They store the same lists and registers, but each exercises
//! different code in the server and has exposed different bugs.

use std::num::NonZeroU8;

use serde::{Deserialize, Serialize};

/// The schema for a transaction's lists and registers, and the statements that access them.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields, default)]
pub(crate) struct Shape {
    /// How a list is stored.
    pub lists: Lists,
    /// The type of the key column.
    pub ids: Ids,
    /// How a read finds the key.
    pub read_by: ReadBy,
    /// The number of tables that the keys are spread over.
    pub tables: NonZeroU8,
    /// Whether a read locks its rows with `SELECT … FOR UPDATE`.
    pub for_update: bool,
    /// How to write a row that may not exist.
    pub upsert: Upsert,
}

impl Default for Shape {
    fn default() -> Self {
        Shape {
            lists: Lists::default(),
            ids: Ids::default(),
            read_by: ReadBy::default(),
            tables: NonZeroU8::MIN,
            for_update: false,
            upsert: Upsert::default(),
        }
    }
}

/// How a list is stored.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Lists {
    /// A comma-separated string, extended by concatenation.
    #[default]
    Text,
    /// An array, or a JSON array in MySQL.
    Array,
    /// A row for each element.
    Rows,
}

/// The type of the key column.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Ids {
    /// The key itself.
    #[default]
    Text,
    /// A number. Newer keys get larger numbers, so that inserts contend at the end of the index.
    Number,
}

/// How a read finds a key.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
pub(crate) enum ReadBy {
    /// By the primary key.
    #[default]
    PrimaryKey,
    /// By another column, which has an index.
    SecondaryIndex,
    /// By an unindexed column, which forces a table scan.
    Predicate,
}

/// How to write a row that may not exist.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Upsert {
    /// By one statement: `INSERT … ON CONFLICT DO UPDATE`, in MySQL `ON DUPLICATE KEY UPDATE`.
    #[default]
    OnConflict,
    /// `UPDATE`, then `INSERT` if no row matched.
    UpdateFirst,
}
