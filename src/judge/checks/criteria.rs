//! Keeps a history from being valid because nothing was asked of it.

use checkers::results::Check;

use super::{Checker, Method, Scope};
use crate::notes::drivers::Tests;

pub(crate) const NAME: &str = "criteria";

pub(super) const CHECK: Checker = Checker {
    name: NAME,
    applies: |record| {
        let has_only_tests = record.has::<Tests>() && record.operations.is_empty();
        !record.criteria.has_any_model() && record.criteria.analyses.is_empty() && !has_only_tests
    },
    concern: None,
    scope: Scope::Part,
    method: Method::Read(|_| Some(Check::unknown(NAME, REASON))),
};

const REASON: &str = "the workload has neither a model nor a check";
