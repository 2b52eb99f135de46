//! Lists disturbances other than injected faults: lost packets, silent hosts, truncated logs.
//!
//! A correct system survives all of these, so they explain a verdict and do not change it.

use checkers::Check;
use histories::Event;

use super::DISTURBANCE;

/// Returns `None` for an undisturbed run.
pub(super) fn environment(nemesis: &[Event]) -> Option<Check> {
    let events = nemesis.iter().filter(|event| &*event.f == DISTURBANCE);
    let details: Vec<String> = events
        .filter_map(|event| Some(event.value.as_text()?.to_owned()))
        .collect();
    (!details.is_empty()).then(|| Check::valid("environment").with_details(details))
}
