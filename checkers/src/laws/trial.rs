//! What the tests of all laws share.

use std::panic::{AssertUnwindSafe, catch_unwind};

use seeds::Stream;

use super::effort::Effort;
use super::report::Report;
use super::samples::Group;
use crate::model::Model;

/// A test of the laws on one part of the system.
pub(super) struct Trial<'a, M: Model> {
    pub model: &'a M,
    pub group: &'a Group<M::Op>,
    /// The operations of the group's entries.
    pub ops: &'a [&'a M::Op],
    pub effort: &'a Effort,
    pub report: &'a mut Report,
    pub chance: &'a mut Stream,
}

impl<M: Model> Trial<'_, M> {
    pub(super) fn below(&mut self, bound: usize) -> usize {
        self.chance.below(bound as u64) as usize
    }

    pub(super) fn any<'s, T>(&mut self, all: &'s [T]) -> &'s T {
        &all[self.below(all.len())]
    }
}

/// Runs `call`, and describes a panic in it as one of `what`.
pub(super) fn caught<T>(what: &str, call: impl FnOnce() -> T) -> Result<T, String> {
    // Unwind safety: the test stops after a panic, so no half-updated state is used.
    catch_unwind(AssertUnwindSafe(call)).map_err(|payload| {
        let text = payload.downcast_ref::<&str>().copied();
        let text = text.or_else(|| payload.downcast_ref::<String>().map(String::as_str));
        format!("{what} panicked: {}", text.unwrap_or("without a message"))
    })
}
