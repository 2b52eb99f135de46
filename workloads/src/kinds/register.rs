//! The workload `register`: a few integer registers, each under its own key.
//!
//! | operation | argument | result |
//! |---|---|---|
//! | `read` | nil | the number; nil before the first write |
//! | `write` | the number | nil |
//! | `cas` | `[expected new]` | whether it was swapped |

use checkers::models::ModelKind;
use histories::Value;

use super::descriptor::{Draws, Reads, WorkloadKind};
use crate::data::Data;
use crate::generators::mixed::{Fresh, Recipe};

/// Read, write and compare-and-set on integers.
pub static REGISTER: WorkloadKind = WorkloadKind {
    name: "register",
    draws: Draws::Mixed(&RECIPE),
    optional: &["cas"],
    reads: Reads::Pure(RECIPE.read),
    model: Some(ModelKind::CasRegister),
    checks: &[],
    initial: || None,
    data: Some(Data::Register),
    over_kv: None,
    keys: 5,
    ops_per_key: 300,
};

/// A unique value equals the client's number modulo the number of clients.
static RECIPE: Recipe = Recipe {
    weights: &[("read", 45), ("write", 30), ("cas", 25)],
    read: "read",
    has_text_values: false,
    value: |fresh| match fresh {
        Fresh::Unique {
            client,
            clients,
            counter,
        } => {
            let number = u64::from(clients)
                .wrapping_mul(counter)
                .wrapping_add(client.into());
            Value::Int(number as i64)
        }
        Fresh::Few(number) => Value::Int(number as i64),
    },
};
