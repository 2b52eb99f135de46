//! The workload `set`: elements are added to a set, which is read as a whole.
//!
//! | operation | argument | result |
//! |---|---|---|
//! | `add` | a unique element | nil |
//! | `read` | nil | the list of all elements |

use checkers::analyses::Analysis;
use checkers::models::ModelKind;
use histories::Value;

use super::descriptor::{Draws, Reads, WorkloadKind};
use super::over_kv::{append_word, read_words};
use crate::data::Data;

/// Adds, and reads of the whole set.
pub(crate) static SET: WorkloadKind = WorkloadKind {
    name: "set",
    draws: Draws::ByWeight {
        weights: &[("add", 50), ("read", 50)],
        argument: |f, draw| match f {
            "add" => draw.unique().into(),
            _ => Value::Nil,
        },
        has_keys: true,
    },
    optional: &[],
    reads: Reads::Pure("read"),
    model: Some(ModelKind::Set),
    checks: &[Analysis::Set],
    initial: || None,
    data: Some(Data::Set),
    over_kv: Some(|f, value, _| match f {
        "add" => append_word(value),
        "read" => Some(read_words()),
        _ => None,
    }),
    keys: 3,
    ops_per_key: 150,
};
