//! The workload `unique-ids`: the system must never issue an id twice.
//!
//! | operation | argument | result |
//! |---|---|---|
//! | `generate` | nil | the id |

use checkers::analyses::Analysis;
use histories::Value;

use super::descriptor::{Draws, Reads, WorkloadKind};
use super::over_kv::{Plan, Step, number};

/// The number of keys that issue ids over a key-value store. They issue disjoint ids, and spread
/// the contention.
const NUMBERS: u64 = 4;

/// Requests for new ids.
pub(crate) static UNIQUE_IDS: WorkloadKind = WorkloadKind {
    name: "unique-ids",
    draws: Draws::ByWeight {
        weights: &[("generate", 1)],
        argument: |_, _| Value::Nil,
        has_keys: false,
    },
    optional: &[],
    reads: Reads::Never,
    model: None,
    checks: &[Analysis::UniqueIds],
    initial: || None,
    data: None,
    over_kv: Some(over_kv),
    keys: 1,
    ops_per_key: 100,
};

/// The text is the count of ids that its key has issued. A process keeps to one key.
fn over_kv(f: &str, _value: &Value, process: u64) -> Option<Plan> {
    (f == "generate").then(|| Plan::Change {
        key: Some(format!("ids-{}", process % NUMBERS).into()),
        change: Box::new(move |text| next_id(text, process)),
    })
}

/// Issues an id. The ids from key `n` equal `n` modulo `NUMBERS`.
fn next_id(text: Option<&str>, process: u64) -> Option<Step> {
    let given = number(text)?;
    let step = i64::try_from(NUMBERS).ok()?;
    let own = i64::try_from(process % NUMBERS).ok()?;
    Some(Step::Swap {
        new: given.checked_add(1)?.to_string(),
        result: given.checked_mul(step)?.checked_add(own)?.into(),
    })
}
