//! Collects the counts and anomalies of an analysis and turns them into a result.

use std::borrow::Borrow;

use histories::{Operation, Value};
use indexmap::IndexMap;
use rustc_hash::FxBuildHasher;

use super::descriptor::{Descriptor, Patterns};
use crate::results::{Anomaly, Check, Cycle, Findings, Latency, Pattern, Witness};
use crate::sort::sort_few;

/// How many anomalies of each kind are kept; all are counted.
pub(super) const KEPT_MAX: u64 = 20;
/// Maximum number of anomalies described in the details of a result.
const DETAILS_MAX: usize = 5;

#[derive(Default)]
pub(crate) struct Tally {
    name: &'static str,
    patterns: Patterns,
    counts: IndexMap<&'static str, u64, FxBuildHasher>,
    times_ns: IndexMap<&'static str, Vec<u64>, FxBuildHasher>,
    anomalies: Vec<Anomaly>,
    unknown: Vec<String>,
}

impl Tally {
    /// Creates the tally of an analysis, with these counters set to zero.
    pub(crate) fn of(analysis: &Descriptor, counts: &[&'static str]) -> Self {
        Tally::new(analysis.name, analysis.patterns, counts)
    }

    /// Creates the tally of a check that is no analysis.
    pub(crate) fn new(name: &'static str, patterns: Patterns, counts: &[&'static str]) -> Self {
        Tally {
            name,
            patterns,
            counts: counts.iter().map(|name| (*name, 0)).collect(),
            ..Tally::default()
        }
    }

    pub(crate) fn add(&mut self, name: &'static str, by: usize) {
        *self.counts.entry(name).or_default() += by as u64;
    }

    pub(crate) fn count(&self, name: &str) -> u64 {
        self.counts.get(name).copied().unwrap_or(0)
    }

    /// Records a latency sample.
    pub(crate) fn time(&mut self, name: &'static str, time_ns: u64) {
        self.times_ns.entry(name).or_default().push(time_ns);
    }

    /// Records an anomaly that makes the verdict `invalid`.
    pub(crate) fn violation(
        &mut self,
        kind: &'static str,
        key: &Value,
        text: impl FnOnce() -> String,
        shown_by: &[&impl Borrow<Operation>],
    ) {
        self.anomaly(kind, true, key, text, shown_by);
    }

    /// Records an anomaly that does not affect the verdict.
    pub(crate) fn harmless(
        &mut self,
        kind: &'static str,
        key: &Value,
        text: impl FnOnce() -> String,
        shown_by: &[&impl Borrow<Operation>],
    ) {
        self.anomaly(kind, false, key, text, shown_by);
    }

    /// Records a violation or a harmless anomaly. All anomalies of one kind must be the same in this.
    pub(crate) fn anomaly(
        &mut self,
        kind: &'static str,
        is_violation: bool,
        key: &Value,
        text: impl FnOnce() -> String,
        shown_by: &[&impl Borrow<Operation>],
    ) {
        self.add(kind, 1);
        if self.count(kind) <= KEPT_MAX {
            self.keep(kind, is_violation, key, text(), shown_by);
        }
    }

    /// Records a cycle of transactions. The caller has seen that it is among the first of its kind.
    pub(crate) fn cycle(
        &mut self,
        kind: &'static str,
        is_violation: bool,
        cycle: Cycle,
        shown_by: &[&Operation],
    ) {
        self.add(kind, 1);
        let text = Vec::from_iter(cycle.sentences()).join("; ");
        let anomaly = self.keep(kind, is_violation, &Value::Nil, text, shown_by);
        if cycle.steps.iter().any(|step| step.is_lost) {
            anomaly.pattern = Some(Pattern::LostWrite);
        } else if cycle.steps.iter().any(|step| step.overwrites) {
            anomaly.pattern = Some(Pattern::LostUpdate);
        }
        anomaly.cycle = Some(cycle);
    }

    /// The bulk of [`Tally::anomaly`], which would otherwise be compiled once for each caller.
    fn keep(
        &mut self,
        kind: &'static str,
        is_violation: bool,
        key: &Value,
        text: String,
        shown_by: &[&impl Borrow<Operation>],
    ) -> &mut Anomaly {
        let (at, mut patterns) = (self.anomalies.len(), self.patterns.iter());
        let shown_by = shown_by.iter().map(|one| Witness::from((*one).borrow()));
        self.anomalies.push(Anomaly {
            kind,
            pattern: patterns.find(|it| it.0 == kind).map(|it| it.1),
            is_violation,
            key: Some(key.clone()).filter(|key| !key.is_nil()),
            text: match key {
                Value::Nil => text,
                key => format!("key {key}: {text}"),
            },
            operations: shown_by.collect(),
            cycle: None,
        });
        &mut self.anomalies[at]
    }

    /// Puts the anomalies of one kind before the others so far.
    pub(crate) fn lead_with(&mut self, kind: &str) {
        sort_few(&mut self.anomalies, |anomaly| anomaly.kind != kind);
    }

    /// Records why something could not be checked.
    pub(crate) fn unknown(&mut self, reason: impl Into<String>) {
        self.unknown.push(reason.into());
    }

    /// Prevents a `valid` verdict if this count is zero.
    pub(crate) fn require(&mut self, name: &str, otherwise: &str) {
        if self.count(name) == 0 {
            self.unknown(otherwise);
        }
    }

    /// Returns the result, which is not `valid` if any operation was skipped as unrecognized or
    /// malformed.
    pub(crate) fn finish_about(mut self, subject: &str) -> Check {
        match self.count("strange") {
            0 => {}
            1 => self.unknown(format!(
                "1 operation is not about {subject}, or is malformed"
            )),
            strange => self.unknown(format!(
                "{strange} operations are not about {subject}, or are malformed"
            )),
        }
        self.finish()
    }

    /// Returns the result. `invalid` takes precedence over `unknown`.
    pub(crate) fn finish(mut self) -> Check {
        // Violations first.
        sort_few(&mut self.anomalies, |anomaly| !anomaly.is_violation);
        let times = self.times_ns.into_iter();
        let latencies: Vec<Latency> = times
            .filter_map(|(name, times)| Latency::of(name, times))
            .collect();
        let counts = self
            .counts
            .iter()
            .map(|(name, n)| format!("{} {n}", label(name)));
        let mut details = vec![counts.collect::<Vec<_>>().join(", ")];
        details.extend(latencies.iter().map(describe));
        // The reason of an `invalid` verdict describes the first anomaly.
        let mut anomalies = self.anomalies.iter().peekable();
        let first = anomalies.next_if(|first| first.is_violation);
        let others = anomalies.map(|other| format!("{}: {}", other.kind, other.text));
        details.extend(others.take(DETAILS_MAX));
        let check = match first {
            Some(first) => {
                let violations = self.anomalies.iter().filter(|one| one.is_violation);
                let kinds: Vec<String> = (self.counts.iter())
                    .filter(|(kind, _)| violations.clone().any(|one| one.kind == **kind))
                    .map(|(kind, count)| format!("{kind} ({count})"))
                    .collect();
                details.extend(self.unknown);
                Check::invalid(self.name, format!("{}: {}", kinds.join(", "), first.text))
            }
            None if self.unknown.is_empty() => Check::valid(self.name),
            None => Check::unknown(self.name, self.unknown.join("; ")),
        };
        Check {
            details,
            findings: Some(Findings {
                counts: self.counts.into_iter().collect(),
                latencies,
                anomalies: self.anomalies,
                isolation: None,
            }),
            ..check
        }
    }
}

/// Names a counter for people. Its own name is a documented key of the JSON output.
fn label(counter: &str) -> &str {
    match counter {
        "strange" => "unrecognized",
        "not judged" => "not checked",
        other => other,
    }
}

fn describe(latency: &Latency) -> String {
    let name = latency.name;
    let [p50, p95, p99, max] = [
        latency.p50_ns,
        latency.p95_ns,
        latency.p99_ns,
        latency.max_ns,
    ]
    .map(|ns| ns as f64 / 1e6);
    format!("{name}: {p50:.1} ms p50, {p95:.1} ms p95, {p99:.1} ms p99, {max:.1} ms at most")
}
