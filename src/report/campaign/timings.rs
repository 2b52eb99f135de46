//! What is said of a campaign's outages and latencies, and of how they have changed.

use std::collections::{BTreeMap, BTreeSet};

use crate::report::measured::Measured;
use crate::report::timings::{milliseconds, row, table};
use crate::search::campaign::Summary;
use crate::search::campaign::timings::{Shift, Trend, WaitRow};

const MORE_SAMPLES: &str =
    "For more samples, raise --time. --scenarios failover gives the most outages.";

/// Returns a line for each wait that has become significantly and much longer.
pub(super) fn slower(summary: &Summary) -> Vec<String> {
    let line = |row: &WaitRow| {
        let shift = row
            .against
            .as_ref()
            .filter(|it| it.trend == Trend::Slower)?;
        let ([before, now], runs) = (shift.medians_ms?.map(milliseconds), shift.runs);
        let mut line = format!(
            "SLOWER {}: the median rose from {before} to {now} ms, by {} earlier and {} new runs",
            summary.about(&row.cell, &row.wait.words()),
            runs[0],
            runs[1]
        );
        line.extend(changed_options(summary, &row.cell).map(|it| format!("; {it}")));
        Some(line)
    };
    summary.timings.iter().filter_map(line).collect()
}

fn changed_options(summary: &Summary, cell: &str) -> Option<String> {
    let listed = |values: Option<&BTreeSet<String>>| match values {
        Some(values) => Vec::from_iter(values.iter().map(String::as_str)).join(" or "),
        None => "not set".to_owned(),
    };
    let changes = (summary.against_timings.get(cell)?).changes(summary.offered(cell));
    let changes = changes.map(|(name, values)| {
        let [before, now] = values.map(listed);
        format!("{name} was {before}, and is {now}")
    });
    Some(Vec::from_iter(changes).join("; ")).filter(|it| !it.is_empty())
}

pub(super) fn measured(summary: &Summary) -> Option<Measured> {
    let (cells, is_compared) = (summary.by_cell(), summary.against_began.is_some());
    let rows = summary.timings.iter().map(|it| {
        let runs = cells[&*it.cell].iter().flat_map(|run| &run.timings);
        let each = runs.flat_map(|run| {
            let times_us = run.times_us.get(&it.wait).into_iter().flatten();
            times_us.map(|time_us| (time_us.saturating_mul(1_000), run.election_ms))
        });
        let mut cells = row(it.wait, &it.quantiles, each);
        cells[0] = summary.about(&it.cell, &cells[0]);
        if it.wait.is_latency() {
            // A run does not keep its longest.
            cells[4] = "–".to_owned();
        }
        cells.extend(is_compared.then(|| comparison(it.against.as_ref())));
        cells
    });
    let mut left_out = BTreeMap::<_, u64>::new();
    let runs = summary.runs.iter().flat_map(|run| &run.timings);
    for (why, count) in runs.flat_map(|run| &run.left_out) {
        let sum = left_out.entry(*why).or_default();
        *sum = sum.saturating_add(*count);
    }
    let mut table = table(rows.collect(), &left_out)?;
    table
        .header
        .extend(is_compared.then_some("against the earlier campaign"));
    table.notes.extend(cells.keys().filter_map(|cell| {
        let text = format!(
            "The system's options have changed: {}.",
            changed_options(summary, cell)?
        );
        Some(summary.about(cell, &text))
    }));
    let shifts = summary.timings.iter().flat_map(|row| &row.against);
    let unmatched = BTreeSet::from_iter(shifts.clone().flat_map(|it| &it.unmatched));
    table.notes.extend(shifts.clone().next().map(|_| {
        let mut text =
            "The comparison has the typical medians of runs with equal settings".to_owned();
        let names = Vec::from_iter(unmatched.into_iter().cloned()).join(", ");
        text.extend(
            (!names.is_empty())
                .then(|| format!(", apart from these options, which both draw alike: {names}")),
        );
        text + "."
    }));
    let is_too_few = shifts.clone().any(|it| it.trend == Trend::TooFew);
    table
        .notes
        .extend(is_too_few.then(|| MORE_SAMPLES.to_owned()));
    Some(table)
}

fn comparison(shift: Option<&Shift>) -> String {
    let Some(Shift {
        trend,
        runs,
        medians_ms,
        ..
    }) = shift
    else {
        return "not measured then".to_owned();
    };
    let [before, now] = medians_ms.unwrap_or_default().map(milliseconds);
    match trend {
        Trend::Slower => format!("SLOWER: {before} to {now}"),
        Trend::Faster => format!("faster: {before} to {now}"),
        Trend::Alike => format!("no clear change: {before} to {now}"),
        Trend::TooFew => format!("too few samples: {} and {} runs", runs[0], runs[1]),
    }
}
