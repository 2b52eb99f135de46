//! Measures one row.

use std::time::{Duration, Instant};

use checkers::engines::{Engine, Registers};
use checkers::judge::linearizability;
use checkers::models::ModelOptions;
use checkers::{Cancel, Limits, Verdict};
use serde::{Deserialize, Serialize};

use crate::rows::Row;
use crate::simulate::{Load, simulate};

pub(crate) const RUNS: usize = 5;
/// A measurement is not repeated once it has taken this long.
const SLOW: Duration = Duration::from_secs(1);

/// The results of a row.
#[derive(Serialize, Deserialize)]
pub(crate) struct Measured {
    pub operations: usize,
    pub zones: Option<Duration>,
    pub set: Option<Duration>,
    /// The time until the verdict is known.
    pub verdict: Duration,
    /// The time with the explanation of a violation.
    pub check: Duration,
    pub memory_kib: Option<u64>,
    /// The verdict and its counterexample, in words.
    pub result: String,
    pub peer: Option<Peer>,
}

/// How long the peer ran, and the limit that stopped it, if any.
#[derive(Serialize, Deserialize)]
pub(crate) struct Peer {
    pub time: Duration,
    pub limit: Option<String>,
}

/// Generates a row's history with this many operations, and checks it.
pub(crate) fn measure(row: &Row, operations: usize) -> Measured {
    let history = simulate(&Load {
        operations,
        ..row.load
    });
    let options = ModelOptions::new(row.model);
    let limits = Limits {
        threads: 1,
        ..Limits::default()
    };
    let registers = Registers::of(&history.operations(), &options);
    let engine = |engine| {
        let registers = registers.as_ref().filter(|_| !row.is_hard())?;
        let runs = repeat(|| {
            let began = Instant::now();
            let verdict = registers.decide(engine, &limits, &Cancel::new());
            verdict.map(|_| began.elapsed())
        });
        median(runs.into_iter().flatten())
    };
    let (zones, set) = (engine(Engine::Zones), engine(Engine::Set));
    drop(registers);
    let before_kib = status_kib("VmRSS:");
    let is_reset = std::fs::write("/proc/self/clear_refs", "5").is_ok();
    let runs = repeat(|| {
        let (began, cancel) = (Instant::now(), Cancel::new());
        let judged = linearizability(&history.operations(), &options, &limits, &cancel);
        let check = began.elapsed();
        let verdict = cancel.violated_at().map_or(check, |at| at - began);
        let judged = judged.expect("a history of its model");
        (judged, status_kib("VmHWM:"), verdict, check)
    });
    let (judged, peak_kib, ..) = &runs[0];
    let wanted = match row.load.stale_percent {
        None => Verdict::Valid,
        Some(_) => Verdict::Invalid,
    };
    let verdict = judged.check.verdict;
    assert!(
        verdict == wanted || verdict == Verdict::Unknown,
        "the checker is wrong: {:?}",
        judged.check
    );
    let core = judged.counterexample.as_ref().map(|found| {
        let confirmed = if found.confirmed { ", confirmed" } else { "" };
        format!(", core of {}{confirmed}", found.core.len())
    });
    #[cfg(feature = "peer")]
    let peer = Some(crate::peer::measure(&history, row.load.object, wanted));
    #[cfg(not(feature = "peer"))]
    let peer = None;
    Measured {
        operations,
        zones,
        set,
        verdict: median(runs.iter().map(|(.., verdict, _)| *verdict)).unwrap_or_default(),
        check: median(runs.iter().map(|(.., check)| *check)).unwrap_or_default(),
        memory_kib: is_reset.then(|| peak_kib.saturating_sub(before_kib)),
        result: format!("{verdict}{}", core.unwrap_or_default()),
        peer,
    }
}

/// Returns the results of several runs, or of fewer slow ones.
fn repeat<T>(mut run: impl FnMut() -> T) -> Vec<T> {
    let began = Instant::now();
    let runs = (0..RUNS).take_while(|done| *done == 0 || began.elapsed() < SLOW);
    runs.map(|_| run()).collect()
}

/// Returns the middle value, or the lower of two.
pub(crate) fn median<T: Ord>(values: impl IntoIterator<Item = T>) -> Option<T> {
    let mut values = Vec::from_iter(values);
    values.sort_unstable();
    let middle = values.len().checked_sub(1)? / 2;
    values.into_iter().nth(middle)
}

/// Reads a field of `/proc/self/status`, in KiB.
pub(crate) fn status_kib(name: &str) -> u64 {
    let status = std::fs::read_to_string("/proc/self/status").unwrap_or_default();
    let line = status.lines().find_map(|line| line.strip_prefix(name));
    let kib = line.and_then(|line| line.trim().trim_end_matches(" kB").parse().ok());
    kib.unwrap_or(0)
}
