//! The workload `append`: elements are appended to a list, which is read as a whole.
//!
//! | operation | argument | result |
//! |---|---|---|
//! | `append` | a unique element | nil |
//! | `read` | nil | the list of all elements, in order |

use histories::Value;

use crate::drawn::{ByWeight, Mix};

/// Appends, and reads of the whole list.
pub static APPEND: ByWeight = ByWeight {
    name: "append",
    model: Some("append-list"),
    checks: &["log"],
    read: Some("read"),
    mix: Mix {
        operations: &[("append", 50), ("read", 50)],
        argument: |f, draw| match f {
            "append" => draw.unique().into(),
            _ => Value::Nil,
        },
        has_keys: true,
    },
    initial: || None,
    is_drained: false,
    keys: 3,
    ops_per_key: 150,
};
