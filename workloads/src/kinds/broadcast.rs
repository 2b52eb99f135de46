//! The workload `broadcast`: all nodes must deliver messages in the same order.
//!
//! | operation | argument | result |
//! |---|---|---|
//! | `broadcast` | a unique message | nil |
//! | `read` | nil | the list of all messages, in order of delivery |

use checkers::analyses::Analysis;
use histories::Value;

use super::descriptor::{Draws, Reads, WorkloadKind};
use super::over_kv::{append_word, read_words};

/// Broadcasts, and reads of all delivered messages.
pub(crate) static BROADCAST: WorkloadKind = WorkloadKind {
    name: "broadcast",
    draws: Draws::ByWeight {
        weights: &[("broadcast", 50), ("read", 50)],
        argument: |f, draw| match f {
            "broadcast" => draw.unique().into(),
            _ => Value::Nil,
        },
        has_keys: true,
    },
    optional: &[],
    reads: Reads::Pure("read"),
    model: None,
    checks: &[Analysis::Log],
    initial: || None,
    data: None,
    over_kv: Some(|f, value, _| match f {
        "broadcast" => append_word(value),
        "read" => Some(read_words()),
        _ => None,
    }),
    keys: 3,
    ops_per_key: 150,
};
