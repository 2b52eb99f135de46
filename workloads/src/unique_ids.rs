//! The workload `unique-ids`: the system must never issue an id twice.
//!
//! | operation | argument | result |
//! |---|---|---|
//! | `generate` | nil | the id |

use histories::Value;

use crate::drawn::{ByWeight, Mix};

/// Requests for new ids.
pub static UNIQUE_IDS: ByWeight = ByWeight {
    name: "unique-ids",
    model: None,
    checks: &["unique-ids"],
    read: None,
    mix: Mix {
        operations: &[("generate", 1)],
        argument: |_, _| Value::Nil,
        has_keys: false,
    },
    initial: || None,
    is_drained: false,
    keys: 1,
    ops_per_key: 100,
};
