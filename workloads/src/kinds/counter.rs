//! The workload `counter`: clients add to a number and read it.
//!
//! | operation | argument | result |
//! |---|---|---|
//! | `add` | the amount, -5 to 5 | nil |
//! | `read` | nil | the number |

use checkers::analyses::Analysis;
use checkers::models::ModelKind;
use histories::Value;

use super::descriptor::{Draws, Reads, WorkloadKind};
use super::over_kv::{Plan, Step, number};
use crate::data::Data;

/// Adds, and reads of the sum.
pub(crate) static COUNTER: WorkloadKind = WorkloadKind {
    name: "counter",
    draws: Draws::ByWeight {
        weights: &[("add", 50), ("read", 50)],
        argument: |f, draw| match f {
            "add" => (draw.below(11).cast_signed() - 5).into(),
            _ => Value::Nil,
        },
        has_keys: true,
    },
    optional: &[],
    reads: Reads::Pure("read"),
    model: Some(ModelKind::Counter),
    checks: &[Analysis::Counter],
    initial: || None,
    data: Some(Data::Counter),
    over_kv: Some(over_kv),
    keys: 3,
    ops_per_key: 200,
};

/// The text is the number.
fn over_kv(f: &str, value: &Value, _process: u64) -> Option<Plan> {
    Some(match f {
        "add" => {
            let amount = value.as_int()?;
            Plan::change(move |text| add(text, amount))
        }
        "read" => Plan::Read(|text| number(text).map(Value::Int)),
        _ => return None,
    })
}

fn add(text: Option<&str>, amount: i64) -> Option<Step> {
    let sum = number(text)?.checked_add(amount)?;
    Some(Step::Swap {
        new: sum.to_string(),
        result: Value::Nil,
    })
}
