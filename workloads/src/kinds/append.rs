//! The workload `append`: elements are appended to a list, which is read as a whole.
//!
//! | operation | argument | result |
//! |---|---|---|
//! | `append` | a unique element | nil |
//! | `read` | nil | the list of all elements, in order |

use checkers::analyses::Analysis;
use checkers::models::ModelKind;
use histories::Value;

use super::descriptor::{Draws, Reads, WorkloadKind};
use super::over_kv::{append_word, read_words};
use crate::data::Data;

/// Appends, and reads of the whole list.
pub(crate) static APPEND: WorkloadKind = WorkloadKind {
    name: "append",
    draws: Draws::ByWeight {
        weights: &[("append", 50), ("read", 50)],
        argument: |f, draw| match f {
            "append" => draw.unique().into(),
            _ => Value::Nil,
        },
        has_keys: true,
    },
    optional: &[],
    reads: Reads::Pure("read"),
    model: Some(ModelKind::AppendList),
    checks: &[Analysis::Log],
    initial: || None,
    data: Some(Data::List),
    over_kv: Some(|f, value, _| match f {
        "append" => append_word(value),
        "read" => Some(read_words()),
        _ => None,
    }),
    keys: 3,
    ops_per_key: 150,
};
