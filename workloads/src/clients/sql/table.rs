//! The statements of one table, for each shape and syntax.

use std::fmt;

use serde::{Deserialize, Serialize};

use super::shape::{Ids, Lists, ReadBy, Shape, Upsert};
use crate::clients::Data;
use crate::keys::SLOTS_MAX;

/// The SQL syntax of a database.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Syntax {
    Postgres,
    Mysql,
}

/// The primary key of a row. It is displayed as an SQL literal.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Id<'a> {
    Text(&'a str),
    Number(i64),
}

impl<'a> Id<'a> {
    /// Returns the id of a key. Workloads name keys `kSLOT-GENERATION`. A key that would need
    /// escaping has no id.
    pub(crate) fn of(ids: Ids, key: &'a str) -> Option<Self> {
        match ids {
            Ids::Text => {
                let is_plain = |byte: u8| byte.is_ascii_alphanumeric() || byte == b'-';
                key.bytes().all(is_plain).then_some(Id::Text(key))
            }
            Ids::Number => {
                let (slot, generation) = key.strip_prefix('k')?.split_once('-')?;
                let first = generation.parse::<u64>().ok()?.checked_mul(SLOTS_MAX)?;
                let id = first.checked_add(slot.parse().ok()?)?;
                id.try_into().ok().map(Id::Number)
            }
        }
    }

    /// Substitutes this id for `$1` and the written number for `$2`.
    pub(crate) fn fill(self, statement: &str, written: Option<i64>) -> String {
        let statement = statement.replace("$1", &self.to_string());
        match written {
            Some(number) => statement.replace("$2", &number.to_string()),
            None => statement,
        }
    }
}

impl fmt::Display for Id<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Id::Text(text) => write!(f, "'{text}'"),
            Id::Number(number) => write!(f, "{number}"),
        }
    }
}

/// The statements of a table. `$1` is the key's id, `$2` the written number.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Table {
    pub name: String,
    /// Creates it if it is missing.
    pub create: String,
    /// Selects the rows of a key. Each is a string of comma-separated numbers.
    pub read: String,
    /// Tried in this order, until one has changed a row.
    pub write: Vec<String>,
}

impl Table {
    /// Builds the statements of table `number`, for lists or registers.
    pub(crate) fn new(syntax: Syntax, shape: &Shape, data: Data, number: u8) -> Self {
        let lists = (data == Data::Lists).then_some(shape.lists);
        let name = match lists {
            Some(_) => format!("ww_lists{number}"),
            None => format!("ww_registers{number}"),
        };
        let (column, has_rows) = (Column::new(syntax, lists), lists == Some(Lists::Rows));
        Table {
            create: create(syntax, shape, &name, &column, has_rows),
            read: read(shape, &name, &column, has_rows),
            write: write(syntax, shape, &name, &column, has_rows),
            name,
        }
    }
}

/// The column `val`, as pieces of SQL.
struct Column {
    sql_type: &'static str,
    /// Its value in a new row.
    first: &'static str,
    /// Its value after a write to an existing row.
    next: &'static str,
    as_text: &'static str,
}

impl Column {
    /// Returns the column for this list encoding, or for a register if `lists` is `None`.
    fn new(syntax: Syntax, lists: Option<Lists>) -> Self {
        use Syntax::{Mysql, Postgres};
        let [sql_type, first, next, as_text] = match (syntax, lists) {
            (Postgres, Some(Lists::Text)) => {
                ["text", "$2::text", "t.val || ',' || $2::text", "val"]
            }
            (Postgres, Some(Lists::Array)) => ["bigint[]", "ARRAY[$2]", "t.val || $2", "val::text"],
            (Postgres, Some(Lists::Rows) | None) => ["bigint", "$2", "$2", "val::text"],
            (Mysql, Some(Lists::Text)) => ["longtext", "$2", "CONCAT(val, ',', $2)", "val"],
            (Mysql, Some(Lists::Array)) => [
                "json",
                "JSON_ARRAY($2)",
                "JSON_ARRAY_APPEND(val, '$', $2)",
                "val",
            ],
            (Mysql, Some(Lists::Rows) | None) => ["bigint", "$2", "$2", "val"],
        };
        Column {
            sql_type,
            first,
            next,
            as_text,
        }
    }
}

fn create(syntax: Syntax, shape: &Shape, name: &str, column: &Column, has_rows: bool) -> String {
    let id = match (shape.ids, syntax) {
        (Ids::Number, _) => "bigint",
        (Ids::Text, Syntax::Postgres) => "text",
        (Ids::Text, Syntax::Mysql) => "varchar(64)",
    };
    let key = match has_rows {
        true => "place bigint, PRIMARY KEY (id, place)",
        false => "PRIMARY KEY (id)",
    };
    let val = column.sql_type;
    let table = format!(
        "CREATE TABLE IF NOT EXISTS {name} (id {id}, sk {id} NOT NULL, val {val} NOT NULL, {key}"
    );
    match (shape.read_by, syntax) {
        (ReadBy::SecondaryIndex, Syntax::Postgres) => {
            format!("{table}); CREATE INDEX IF NOT EXISTS {name}_sk ON {name} (sk);")
        }
        (ReadBy::SecondaryIndex, Syntax::Mysql) => format!("{table}, INDEX (sk));"),
        _ => format!("{table});"),
    }
}

fn read(shape: &Shape, name: &str, column: &Column, has_rows: bool) -> String {
    let by = match shape.read_by {
        ReadBy::PrimaryKey => "id",
        ReadBy::SecondaryIndex | ReadBy::Predicate => "sk",
    };
    let order = if has_rows { " ORDER BY place" } else { "" };
    let lock = if shape.for_update { " FOR UPDATE" } else { "" };
    format!(
        "SELECT {} FROM {name} WHERE {by} = $1{order}{lock}",
        column.as_text
    )
}

fn write(
    syntax: Syntax,
    shape: &Shape,
    name: &str,
    column: &Column,
    has_rows: bool,
) -> Vec<String> {
    if has_rows {
        // Concurrent appends pick the same `place` and all but one fail, so `place` follows commit
        // order.
        return vec![format!(
            "INSERT INTO {name} SELECT $1, $1, $2, coalesce(max(place), 0) + 1 FROM {name} WHERE id = $1"
        )];
    }
    let (alias, on_conflict) = match syntax {
        Syntax::Postgres => (" AS t", "ON CONFLICT (id) DO UPDATE SET"),
        Syntax::Mysql => ("", "ON DUPLICATE KEY UPDATE"),
    };
    let Column { first, next, .. } = column;
    let insert = format!("INSERT INTO {name}{alias} VALUES ($1, $1, {first})");
    match shape.upsert {
        Upsert::OnConflict => vec![format!("{insert} {on_conflict} val = {next}")],
        Upsert::UpdateFirst => vec![
            format!("UPDATE {name}{alias} SET val = {next} WHERE id = $1"),
            insert,
        ],
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_keys_that_fit_the_column_have_an_id() {
        assert_eq!(Id::of(Ids::Number, "k3-17"), Some(Id::Number(1_700_003)));
        for odd in ["a", "k3", "k-1", "k3-x", "k3-18446744073709551615"] {
            assert_eq!(Id::of(Ids::Number, odd), None, "{odd}");
        }
        assert_eq!(Id::of(Ids::Text, "k3-17"), Some(Id::Text("k3-17")));
        for odd in ["a'b", "a\\", "$2"] {
            assert_eq!(Id::of(Ids::Text, odd), None, "{odd}");
        }
    }
}
