//! Applies `--failed-cas` to every `cas` that did not swap, however the file says so.

use histories::records::Mapping;
use histories::{FailedCas, History};

use super::options::FailedCasArg;

/// The parts of an error that says that the register held another value.
const MISMATCHES: [&str; 9] = [
    "mismatch",
    "precondition",
    "compare",
    "expected",
    "notfound",
    "nokey",
    "notexist",
    "409",
    "412",
];
/// The parts of an error that says that the request got no look at the register.
const OUTAGES: [&str; 11] = [
    "timeout",
    "timedout",
    "refused",
    "reset",
    "unavailable",
    "unreachable",
    "leader",
    "connect",
    "brokenpipe",
    "closed",
    "noreturn",
];

/// Returns an error that is taken for a mismatch, although its words do not tell.
pub(super) fn apply(
    meaning: FailedCasArg,
    history: &mut History,
    mapping: &Mapping,
) -> Option<String> {
    if meaning == FailedCasArg::NoEffect {
        history.failed_cas = FailedCas::NoEffect;
        history.fail_refusals();
        return None;
    }
    history.failed_cas = FailedCas::Observed;
    // In a run's own history, a mismatch has no error.
    let (mut doubtful, is_foreign) = (None, history.header.run.is_none());
    history.clear_cas_errors(|error| {
        let letters = error
            .to_lowercase()
            .replace(|it: char| !it.is_alphanumeric(), "");
        let has = |parts: &[&str]| parts.iter().any(|part| letters.contains(part));
        let is_observed = is_foreign && !has(&OUTAGES) && !mapping.explains("cas", error);
        if is_observed && !has(&MISMATCHES) {
            doubtful.get_or_insert_with(|| error.to_owned());
        }
        is_observed
    });
    doubtful
}
