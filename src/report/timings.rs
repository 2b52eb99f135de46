//! Outages and latencies as a table, for a run and for a campaign.

use std::collections::BTreeMap;

use checkers::Latency;
use serde::Serialize;

use super::measured::Measured;
use crate::judge::timings::{FaultWait, LeftOut, Timings, WaitFor};
use crate::units::{NS_PER_MS, amount};

/// With fewer samples, the 95th percentile is the longest.
const TAIL_SAMPLES_MIN: u64 = 20;

/// What a run has measured.
#[derive(Debug, Serialize)]
pub(crate) struct TimingsDocument<'a> {
    #[serde(skip_serializing_if = "Option::is_none")]
    election_ms: Option<u64>,
    /// The quantiles of each kind of wait, without those that are left out.
    quantiles: Vec<Latency>,
    /// Each outage and each catching up.
    waits: &'a [FaultWait],
}

impl<'a> From<&'a Timings> for TimingsDocument<'a> {
    fn from(timings: &'a Timings) -> Self {
        TimingsDocument {
            election_ms: timings.election_ms,
            quantiles: timings.quantiles(),
            waits: &timings.waits,
        }
    }
}

/// Returns a run's table, unless it has nothing to say.
pub(crate) fn of_run(timings: &Timings) -> Option<Measured> {
    let rows = timings.times_ns.iter().filter_map(|(wait, times_ns)| {
        let each = times_ns.iter().map(|it| (*it, timings.election_ms));
        Some(row(*wait, &Latency::of("", times_ns.clone())?, each))
    });
    table(rows.collect(), &timings.left_out())
}

pub(super) fn table(rows: Vec<Vec<String>>, left_out: &BTreeMap<LeftOut, u64>) -> Option<Measured> {
    let reasons = left_out.iter().map(|(why, count)| {
        let why = match why {
            LeftOut::Overlap => "beside another fault or a crash",
            LeftOut::Stall => "during a stall of the machine",
            LeftOut::Held => "while the clients were held back",
            LeftOut::NoFailover => "without a new leader",
            LeftOut::Unfinished => "not over at the end of the run",
        };
        format!("{} {why}", amount(*count, "wait"))
    });
    let reasons = Vec::from_iter(reasons).join(", ");
    let legend =
        (rows.first()).map(|_| "In milliseconds, and in brackets in election timeouts.".to_owned());
    let left_out = (!reasons.is_empty()).then(|| format!("Left out: {reasons}."));
    let notes = Vec::from_iter(legend.into_iter().chain(left_out));
    (!notes.is_empty()).then(|| Measured {
        id: "waits",
        title: "Outages and latencies".to_owned(),
        header: vec!["wait", "samples", "median", "p95", "longest"],
        rows,
        notes,
        figure: None,
    })
}

/// `each` has the length of each wait, and the election timeout of its run.
pub(super) fn row(
    wait: WaitFor,
    quantiles: &Latency,
    each: impl Iterator<Item = (u64, Option<u64>)>,
) -> Vec<String> {
    // These are millionths of an election timeout.
    let scaled = each.map(|(time_ns, election_ms)| time_ns.checked_div(election_ms?));
    let scaled = (!wait.is_latency()).then(|| Latency::of("", scaled.collect::<Option<_>>()?));
    let cell = |quantile: fn(&Latency) -> u64| {
        let mut text = milliseconds(quantile(quantiles) as f64 / NS_PER_MS as f64);
        let in_elections = scaled.iter().flatten().map(quantile);
        text.extend(in_elections.map(|it| format!(" ({:.1})", it as f64 / 1e6)));
        text
    };
    let tail = (quantiles.count >= TAIL_SAMPLES_MIN).then(|| cell(|it| it.p95_ns));
    vec![
        wait.words(),
        quantiles.count.to_string(),
        cell(|it| it.p50_ns),
        tail.unwrap_or_else(|| "too few".to_owned()),
        cell(|it| it.max_ns),
    ]
}

pub(super) fn milliseconds(time_ms: f64) -> String {
    format!("{time_ms:.*}", usize::from(time_ms < 10.0))
}
