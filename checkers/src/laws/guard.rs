//! Catches panics in a model.

use std::any::Any;
use std::panic::{AssertUnwindSafe, catch_unwind};

use super::{Law, LawViolation};
use crate::Model;

/// Runs `call` and converts a panic into a law violation.
pub(super) fn guarded<M: Model, T>(
    model: &M,
    what: &str,
    call: impl FnOnce() -> T,
) -> Result<T, LawViolation> {
    caught(call).map_err(|message| LawViolation {
        model: model.name(),
        law: Law::NoPanic,
        what: format!("{what} panicked: {message}"),
        state: None,
        operations: Vec::new(),
    })
}

/// Runs `call` and returns the message of a panic as the error.
pub(super) fn caught<T>(call: impl FnOnce() -> T) -> Result<T, String> {
    // Unwind safety: the test stops after a panic, so no half-updated state is used.
    catch_unwind(AssertUnwindSafe(call)).map_err(|payload| message(&*payload))
}

fn message(payload: &(dyn Any + Send)) -> String {
    let text = payload.downcast_ref::<&str>().copied();
    let text = text.or_else(|| payload.downcast_ref::<String>().map(String::as_str));
    text.unwrap_or("without a message").to_owned()
}
