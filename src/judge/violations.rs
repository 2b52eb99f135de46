//! Every key in violation, for reports. The verdict itself stops at the first.

use std::collections::HashMap;
use std::time::Instant;

use checkers::certificates::{LongestOrder, longest_order};
use checkers::judge::linearizability;
use checkers::models::ModelOptions;
use checkers::results::{Counterexample, Report};
use checkers::{Cancel, Limits, Verdict};
use histories::{History, Operation, Value};

use crate::judge::accepted;
use crate::judge::diagnosis::witnesses;
use crate::units::{amount, ms};

/// How long the search for further keys may take after a run, in all and for one key. The longest
/// order of the first key gets as long as all of them.
pub(crate) const TIME_MS: u64 = 3_000;
/// After a quick check, they get this long.
const TIME_MS_MIN: u64 = 400;
const KEY_TIME_MS: u64 = 100;
/// How many keys a line of text names.
const NAMED_MAX: usize = 8;

/// The violations of a history: the verdict's own first, then one for each further key.
#[derive(Debug, Clone, Default)]
pub struct Violations {
    pub(crate) found: Vec<Violation>,
    /// The keys that were not decided in time.
    undecided: u64,
}

/// Operations that contradict each other.
#[derive(Debug, Clone)]
pub(crate) struct Violation {
    pub key: Option<Value>,
    pub text: String,
    pub operations: Vec<Operation>,
    /// The position of the operation that cannot be placed. An anomaly blames none of its own.
    pub culprit: Option<usize>,
    /// The positions of those that may be at fault in its place.
    pub other_suspects: Vec<usize>,
    /// How far an order of the key gets, if the model is known and the time sufficed.
    pub order: Option<LongestOrder>,
}

/// Returns the time for a report on a check, which it must not outweigh unless `all` is asked for.
pub(crate) fn time_after_check(checked_in_ms: u64, all: bool) -> u64 {
    (checked_in_ms / 2).max(if all { TIME_MS } else { TIME_MS_MIN })
}

impl Violations {
    /// Takes the report's violations. With a model whose keys are independent, also judges the others.
    /// That may take `time_ms`, and so may the longest order of the first.
    pub(crate) fn find(
        history: &History,
        report: &Report,
        model: Option<&ModelOptions>,
        time_ms: u64,
    ) -> Self {
        let mut all = Violations::default();
        // The plain model would count the accepted problems too.
        let model = model.filter(|_| {
            report
                .checks
                .iter()
                .all(|check| check.name != accepted::NAME)
        });
        let first = report.counterexample.as_ref();
        all.found
            .extend(first.map(|it| Violation::of(it, history, model, time_ms)));
        if let Some(model) =
            model.filter(|it| !all.found.is_empty() && it.is_by_key(&history.operations()))
        {
            all.search(history, model, time_ms);
        }
        let anomalies = report
            .checks
            .iter()
            .filter_map(|check| check.findings.as_ref())
            .flat_map(|it| &it.anomalies);
        for anomaly in anomalies.filter(|it| it.is_violation) {
            if anomaly
                .key
                .as_ref()
                .map_or(report.counterexample.is_none(), |key| !all.has(Some(key)))
            {
                all.found.push(Violation {
                    key: anomaly.key.clone(),
                    text: anomaly.text.clone(),
                    operations: witnesses(history, anomaly),
                    culprit: None,
                    other_suspects: Vec::new(),
                    order: None,
                });
            }
        }
        all
    }

    fn search(&mut self, history: &History, model: &ModelOptions, time_ms: u64) {
        let (start, operations) = (Instant::now(), history.operations());
        let mut keys: HashMap<_, Vec<usize>> = HashMap::new();
        for number in 0..operations.len() {
            keys.entry(operations.packed(number).key)
                .or_default()
                .push(number);
        }
        let mut keys: Vec<Vec<usize>> = keys.into_values().collect();
        keys.retain(|numbers| !self.has(operations.get(numbers[0]).key.as_ref()));
        // A run stops at its first violation, so the newest keys are the likeliest.
        keys.sort_unstable_by_key(|numbers| std::cmp::Reverse(numbers[0]));
        let limits = limits(KEY_TIME_MS);
        let mut own = History::default();
        own.events.client_names = history.events.client_names.clone();
        for numbers in keys {
            let judge = || {
                own.replace_operations(&Vec::from_iter(
                    numbers.iter().map(|it| operations.get(*it)),
                ));
                let judged =
                    linearizability(&own.operations(), model, &limits, &Cancel::new()).ok()?;
                let found = judged.counterexample.as_ref();
                let found = found.map(|it| Violation::of(it, &own, Some(model), KEY_TIME_MS));
                Some((judged.check.verdict, found))
            };
            match (ms(start.elapsed()) < time_ms).then(judge).flatten() {
                Some((Verdict::Valid, _)) => {}
                Some((_, Some(found))) => self.found.push(found),
                _ => self.undecided += 1,
            }
        }
        self.found[1..].sort_by_key(|it| Some(it.operations.get(it.culprit?)?.invoked));
    }

    fn has(&self, key: Option<&Value>) -> bool {
        self.found.iter().any(|it| it.key.as_ref() == key)
    }

    /// Counts and names the keys in violation, if there are any.
    pub(crate) fn summary(&self) -> Option<String> {
        let mut keys: Vec<String> = self
            .found
            .iter()
            .filter_map(|it| Some(it.key.as_ref()?.to_string()))
            .collect();
        let count = Some(keys.len()).filter(|count| *count > 0)?;
        keys.truncate(NAMED_MAX);
        let more = if count > NAMED_MAX { ", …" } else { "" };
        let undecided = match self.undecided {
            0 => String::new(),
            undecided => {
                format!("; {undecided} more not examined (`check --all` checks every key)")
            }
        };
        Some(format!(
            "{} found in violation: {}{more}{undecided}",
            amount(count as u64, "key"),
            keys.join(", ")
        ))
    }
}

impl Violation {
    fn of(
        found: &Counterexample,
        history: &History,
        model: Option<&ModelOptions>,
        time_ms: u64,
    ) -> Self {
        // The last of them to end is the likeliest to be where the order stops.
        let bounded = found.core.iter().filter(|it| it.is_bounded());
        let last = bounded.max_by_key(|it| it.operation.ended);
        let order = model.zip(last).and_then(|(model, last)| {
            let index = last.operation.invoked.index;
            longest_order(&history.operations(), model, index, &limits(time_ms))
        });
        Violation {
            // A model may split a key further, as a set into its elements.
            key: found.core.first().and_then(|it| it.operation.key.clone()),
            // Each suspect may have a sentence of its own.
            text: Vec::from_iter(
                found
                    .explanation
                    .iter()
                    .take(found.suspects().count())
                    .cloned(),
            )
            .join("; "),
            operations: found.core.iter().map(|it| it.operation.clone()).collect(),
            culprit: Some(found.culprit),
            other_suspects: found.other_suspects.clone(),
            order,
        }
    }
}

fn limits(time_ms: u64) -> Limits {
    Limits {
        time_ms,
        threads: 1,
        ..Limits::default()
    }
}
