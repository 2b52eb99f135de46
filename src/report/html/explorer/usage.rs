//! The nodes' samples, as data for the plots.

use histories::History;
use serde_json::{Value as Json, json};

use super::text;
use crate::judge::growth::{by_measure, is_size};
use crate::notes::Note;
use crate::notes::usage::Usage;

/// Returns the times of the points in microseconds, and each measure that has values.
pub(super) fn samples(history: &History) -> Option<Json> {
    let usage = Usage::last(history.events.nemesis())?.ok()?;
    let measures = by_measure(&usage).into_iter().filter_map(|(name, all)| {
        all.iter().find_map(|it| it.peak())?;
        let lines = all.iter().map(|it| json!([text(&it.node, 80), it.points]));
        Some(json!({
            "name": text(name, 80),
            "isSize": is_size(name),
            "bound": all[0].bound,
            "lines": lines.collect::<Json>(),
        }))
    });
    let times = usage.times_ms.iter().map(|it| *it as f64 * 1e3);
    Some(json!({ "times": times.collect::<Json>(), "measures": measures.collect::<Json>() }))
}
