//! Collects anomalies, and reports which consistency models hold.

use histories::{Events, Operation, Packed, Value};

use super::demands::{Demand, Guarantee, Level, Order, Ruling};
use super::models::Consistency;
use super::parse::Txns;
use crate::analyses::descriptor::Descriptor;
use crate::analyses::name_of;
use crate::analyses::tally::{KEPT_MAX, Tally};
use crate::limits::Exhausted;
use crate::results::{Check, Cycle, Isolation};
use crate::words::amount;

const COUNTS: [&str; 6] = [
    "transactions",
    "acknowledged",
    "aborted",
    "of unknown outcome",
    "reads",
    "strange",
];

/// Maximum number of operations named per anomaly.
const NAMED_MAX: usize = 10;

/// The anomalies found, and the requested models.
pub(super) struct Report {
    pub tally: Tally,
    wanted: Vec<Consistency>,
    /// The models that are ranked: the common ones that the history can decide, and the wanted.
    models: Vec<Consistency>,
    /// The kinds of anomalies found.
    shown: Vec<&'static str>,
    has_real_time: bool,
}

impl Report {
    pub(crate) fn new(analysis: &Descriptor, wanted: &[Consistency], events: &Events) -> Self {
        let mut tally = Tally::of(analysis, &COUNTS);
        let has_real_time = events.has_real_time();
        let is_decidable =
            |model: &Consistency| has_real_time || model.demand().order != Order::Realtime;
        let mut wanted = match wanted {
            [] => vec![Consistency::default()],
            models => models.to_vec(),
        };
        // What is left of such a model without real time can still be violated.
        for model in wanted.iter_mut().filter(|model| !is_decidable(model)) {
            let rest = match model.demand().level {
                Level::Uncommitted => Consistency::StrongSessionReadUncommitted,
                Level::Committed => Consistency::StrongSessionReadCommitted,
                Level::Serial => Consistency::StrongSessionSerializable,
                _ => Consistency::StrongSessionSnapshotIsolation,
            };
            tally.unknown(format!(
                "{model} needs real time, which the history does not have (hint: \
                 --consistency-model {rest})"
            ));
            *model = rest;
        }
        let is_ranked = |model: &Consistency| model.is_always_ranked() || wanted.contains(model);
        let models = Consistency::all()
            .filter(is_ranked)
            .filter(is_decidable)
            .collect();
        Report {
            tally,
            wanted,
            models,
            shown: Vec::new(),
            has_real_time,
        }
    }

    pub(crate) fn models(&self) -> &[Consistency] {
        &self.models
    }

    pub(crate) fn wanted(&self) -> &[Consistency] {
        &self.wanted
    }

    /// Returns what AWDIT means by the wanted names, if the history has its form.
    pub(crate) fn namesakes(&self) -> impl Iterator<Item = Consistency> {
        let wanted = self.wanted.iter().filter(|_| !self.has_real_time);
        wanted.filter_map(|model| model.namesake())
    }

    /// Names a read that contradicts its own transaction. One that `misses_own_write` has a name of
    /// its own where it is forbidden and the others are allowed.
    pub(crate) fn internal(&mut self, misses_own_write: bool) -> &'static str {
        let [narrow, wide] = [Guarantee::OwnSteps, Guarantee::OwnReads].map(Guarantee::anomaly);
        if misses_own_write {
            self.show(narrow);
        }
        match misses_own_write && self.is_forbidden(narrow) && !self.is_forbidden(wide) {
            true => narrow,
            false => wide,
        }
    }

    /// Adds an anomaly. `text` gets the names of the transactions.
    pub(crate) fn anomaly(
        &mut self,
        kind: &'static str,
        txns: &Txns<'_>,
        key: Option<u32>,
        by: &[u32],
        text: impl FnOnce(&[String]) -> String,
    ) {
        let Some(operations) = self.note(kind, txns, by) else {
            return;
        };
        let names: Vec<String> = operations.iter().map(name_of).collect();
        let key = key.map_or(Value::Nil, |key| txns.key(key));
        let (is_violation, shown_by) = (self.is_forbidden(kind), Vec::from_iter(&operations));
        self.tally
            .anomaly(kind, is_violation, &key, || text(&names), &shown_by);
    }

    /// Adds a cycle of the transactions `by`.
    pub(crate) fn cycle(
        &mut self,
        kind: &'static str,
        txns: &Txns<'_>,
        by: &[u32],
        cycle: impl FnOnce() -> Cycle,
    ) {
        if let Some(operations) = self.note(kind, txns, by) {
            let (is_violation, shown_by) = (self.is_forbidden(kind), Vec::from_iter(&operations));
            self.tally.cycle(kind, is_violation, cycle(), &shown_by);
        }
    }

    /// Returns the operations to name for an anomaly. After too many of its kind, only counts it.
    fn note(&mut self, kind: &'static str, txns: &Txns<'_>, by: &[u32]) -> Option<Vec<Operation>> {
        self.show(kind);
        if self.tally.count(kind) >= KEPT_MAX {
            self.tally.add(kind, 1);
            return None;
        }
        let by = by.iter().take(NAMED_MAX);
        Some(by.map(|number| txns.operation(*number)).collect())
    }

    fn show(&mut self, kind: &'static str) {
        if !self.shown.contains(&kind) {
            self.shown.push(kind);
        }
    }

    fn is_forbidden(&self, kind: &str) -> bool {
        self.wanted.iter().any(|model| model.forbids(kind))
    }

    /// Reports a read of a register by a transaction that had read or written another value there.
    pub(crate) fn contradicted(
        &mut self,
        txns: &Txns<'_>,
        (key, value): (u32, Packed),
        reader: u32,
        has_written: bool,
    ) {
        let kind = self.internal(has_written);
        self.anomaly(kind, txns, Some(key), &[reader], |names| {
            let value = txns.value(value);
            format!("{} read {value}, and had read or written another", names[0])
        });
    }

    /// Reports a read of a value that no transaction wrote.
    pub(crate) fn unwritten(&mut self, txns: &Txns<'_>, (key, value): (u32, Packed), reader: u32) {
        self.anomaly("unwritten", txns, Some(key), &[reader], |names| {
            format!(
                "{} read {}, which was never written",
                names[0],
                txns.value(value)
            )
        });
    }

    /// Reports transactions that read the same `value` and wrote another. Two of them prove it.
    pub(crate) fn lost_update(
        &mut self,
        txns: &Txns<'_>,
        key: u32,
        by: &[u32],
        value: impl FnOnce() -> Value,
    ) {
        self.anomaly("lost-update", txns, Some(key), &by[..2], |names| {
            let more = match by.len() - 2 {
                0 => String::new(),
                more => format!(", as did {}", amount(more as u64, "other")),
            };
            let (names, value) = (names.join(" and "), value());
            format!("{names} each read {value} and wrote another{more}")
        });
    }

    /// Reports a read that has an element twice.
    pub(crate) fn duplicate(&mut self, txns: &Txns<'_>, (key, value): (u32, Packed), reader: u32) {
        self.anomaly("duplicate-elements", txns, Some(key), &[reader], |names| {
            format!("{} read {} twice", names[0], txns.value(value))
        });
    }

    /// Reports a read of a value that the same transaction writes later.
    pub(crate) fn future(&mut self, txns: &Txns<'_>, (key, value): (u32, Packed), reader: u32) {
        self.anomaly("future-read", txns, Some(key), &[reader], |names| {
            format!("{} read {} before it wrote it", names[0], txns.value(value))
        });
    }

    /// Reports a read of an aborted write. `by` holds the reader and the writer.
    pub(crate) fn aborted(&mut self, txns: &Txns<'_>, (key, value): (u32, Packed), by: [u32; 2]) {
        self.anomaly("G1a", txns, Some(key), &by, |names| {
            let (reader, writer, value) = (&names[0], &names[1], txns.value(value));
            format!("{reader} read {value}, which {writer} wrote before it aborted")
        });
    }

    /// Reports a read of a value that its writer later replaced or extended. `by` holds the reader
    /// and the writer.
    pub(crate) fn intermediate(
        &mut self,
        txns: &Txns<'_>,
        (key, value): (u32, Packed),
        by: [u32; 2],
    ) {
        self.anomaly("G1b", txns, Some(key), &by, |names| {
            let (reader, writer, value) = (&names[0], &names[1], txns.value(value));
            format!("{reader} read {value}, after which {writer} wrote something else there")
        });
    }

    /// Returns the result. `ruling` gives each model's status according to the dependencies.
    pub(crate) fn finish(mut self, ruling: impl Fn(Demand) -> Ruling) -> Check {
        let ruling = |model: Consistency| match self.shown.iter().any(|kind| model.forbids(kind)) {
            true => Ruling::Broken,
            false => ruling(model.demand()),
        };
        let rulings = Vec::from_iter(self.models.iter().map(|model| (*model, ruling(*model))));
        for &(model, ruling) in &rulings {
            if let Ruling::Undecided(limit) = ruling
                && self.wanted.contains(&model)
            {
                let limit = match limit {
                    Exhausted::Cancelled => "it was cancelled",
                    Exhausted::Memory => {
                        "the memory limit was reached (hint: a higher --check-memory)"
                    }
                    _ => "the time limit was reached (hint: a higher --check-time)",
                };
                self.tally
                    .unknown(format!("{model} is not decided: {limit}"));
            }
        }
        let definitions = Vec::from_iter(
            self.wanted
                .iter()
                .filter_map(|model| self.define(*model, ruling)),
        );
        let mut check = self.tally.finish();
        check.details.extend(definitions);
        // The names of the literature mean little to most readers, so the pattern comes first.
        let first = check.findings.as_ref().and_then(|it| it.anomalies.first());
        if let Some(pattern) = first.filter(|it| it.is_violation).and_then(|it| it.pattern) {
            check.reason = check.reason.map(|reason| format!("{pattern}: {reason}"));
        }
        if let Some(findings) = &mut check.findings {
            let violated = self
                .wanted
                .iter()
                .filter(|it| rulings.contains(&(**it, Ruling::Broken)));
            findings.isolation = Some(Isolation {
                violated: violated.map(|it| it.as_str()).collect(),
                strongest: strongest(&rulings).iter().map(|it| it.as_str()).collect(),
            });
        }
        let checked_against = format!("checked against {}", list(&self.wanted));
        check
            .details
            .push(format!("{checked_against}; {}", summarize(&rulings)));
        check
    }

    /// Says which definition a name stands for, and how the history fares under AWDIT's.
    fn define(&self, model: Consistency, ruling: impl Fn(Consistency) -> Ruling) -> Option<String> {
        let used = format!("{model} follows {}", model.definition()?);
        let Some(namesake) = self
            .namesakes()
            .find(|other| model.namesake() == Some(*other))
        else {
            return Some(used);
        };
        let outcome = match ruling(namesake) {
            Ruling::Holds => "holds",
            Ruling::Broken => "is violated",
            Ruling::Undecided(_) | Ruling::Skipped => "is not decided",
        };
        Some(format!(
            "{used}; AWDIT's is stricter, and {outcome} (--consistency-model {namesake})"
        ))
    }
}

/// Of equivalent models, neither is stronger.
fn is_stronger(one: Consistency, other: Consistency) -> bool {
    let (one, other) = (one.demand(), other.demand());
    one != other && one.implies(other)
}

/// Returns the strongest models that hold.
fn strongest(rulings: &[(Consistency, Ruling)]) -> Vec<Consistency> {
    let holding = rulings
        .iter()
        .filter(|it| it.1 == Ruling::Holds)
        .map(|it| it.0);
    let is_strongest = |model: &Consistency| !holding.clone().any(|it| is_stronger(it, *model));
    holding.clone().filter(is_strongest).collect()
}

/// Describes the strongest models that hold and the weakest that do not.
fn summarize(rulings: &[(Consistency, Ruling)]) -> String {
    let models = |predicate: fn(Ruling) -> bool| -> Vec<Consistency> {
        let found = rulings.iter().filter(|(_, ruling)| predicate(*ruling));
        found.map(|(model, _)| *model).collect()
    };
    let holding = models(|ruling| ruling == Ruling::Holds);
    let broken = models(|ruling| ruling == Ruling::Broken);
    let undecided = models(|ruling| matches!(ruling, Ruling::Undecided(_)));
    if holding.len() == rulings.len() {
        return "nothing contradicts any model".to_owned();
    }
    if !models(|ruling| ruling == Ruling::Skipped).is_empty() {
        return "stronger models are tried on so long a history only with --all".to_owned();
    }
    let weakest = broken.iter().filter(|model| {
        let mut others = broken.iter();
        !others.any(|other| is_stronger(**model, *other))
    });
    let mut parts = vec![match holding.is_empty() {
        true => "no model is known to hold".to_owned(),
        false => format!(
            "the strongest that nothing contradicts: {}",
            list(&strongest(rulings))
        ),
    }];
    if !broken.is_empty() {
        parts.push(format!(
            "the weakest that are contradicted: {}",
            list(weakest)
        ));
    }
    if !undecided.is_empty() {
        parts.push(format!("not decided: {}", list(&undecided)));
    }
    parts.join("; ")
}

fn list<'a>(models: impl IntoIterator<Item = &'a Consistency>) -> String {
    let names: Vec<&str> = models.into_iter().map(|model| model.as_str()).collect();
    names.join(", ")
}
