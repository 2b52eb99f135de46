//! The workload `kv`: a few keys with string values.
//!
//! | operation | argument | result |
//! |---|---|---|
//! | `get` | nil | the string; nil if the key is missing |
//! | `put` | the string | nil |
//! | `append` | the string to append; a missing key counts as empty | nil |
//! | `cas` | `[expected new]`; nil expects the key to be missing | whether it was swapped |
//! | `delete` | nil | whether the key was there |
//!
//! Values are short words that end in a space, so that appended values can be split again.
//! `"3.17 "` is value 17 of client 3.

use checkers::models::ModelKind;

use super::descriptor::{Draws, Reads, WorkloadKind};
use crate::data::Data;
use crate::generators::mixed::{Fresh, Recipe};

/// Get, put, append, compare-and-set and delete on strings.
pub static KV: WorkloadKind = WorkloadKind {
    name: "kv",
    draws: Draws::Mixed(&RECIPE),
    optional: &["append", "cas", "delete"],
    reads: Reads::Pure(RECIPE.read),
    model: Some(ModelKind::Kv),
    checks: &[],
    initial: || None,
    data: Some(Data::Kv),
    over_kv: None,
    keys: 5,
    ops_per_key: 100,
};

static RECIPE: Recipe = Recipe {
    weights: &[
        ("get", 45),
        ("put", 14),
        ("append", 22),
        ("cas", 14),
        ("delete", 5),
    ],
    read: "get",
    has_text_values: true,
    value: |fresh| match fresh {
        Fresh::Unique {
            client, counter, ..
        } => format!("{client}.{counter} ").into(),
        Fresh::Few(number) => format!("{number} ").into(),
    },
};
