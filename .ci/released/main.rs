//! The release promise: a program written against a release still compiles.
//!
//! `cargo check --test released` checks it. Each line of a module is one claim about a name, and
//! nothing here runs. `generate.py` writes a module for each release.

#![allow(warnings, clippy::all, reason = "generated")]

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::{Debug, Display};
use std::panic::{RefUnwindSafe, UnwindSafe};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

/// Claims the types of fields. A tuple in a variable admits no coercion.
macro_rules! typed {
    ($($field:ident: $type:ty),*) => {{
        let found = ($($field,)*);
        let _: ($(&$type,)*) = found;
    }};
}

/// Claims the variants of an enum without fields, and their numbers.
macro_rules! numbered {
    ($enum:ty: $($variant:ident = $number:literal),+) => {
        const _: () = assert!($(<$enum>::$variant as i64 == $number)&&+);
    };
}

#[rustfmt::skip]
mod v0_1_0;
#[rustfmt::skip]
mod v0_1_1;
#[rustfmt::skip]
mod v0_1_2;
#[rustfmt::skip]
mod v0_1_3;
#[rustfmt::skip]
mod v0_1_4;
