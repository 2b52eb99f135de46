//! Parses sample operations and groups them by part.

use histories::{Operation, Outcome, Value};
use seeds::Stream;

use super::Effort;
use super::law::Law;
use super::report::{LawViolation, Report};
use crate::engines::normalise::Keys;
use crate::model::{Model, ModelError};

/// The sample operations on one part of the system.
pub(super) struct Group<Op> {
    /// The part, as passed to [`Model::initial`].
    pub key: Option<Value>,
    /// Different entries may be equal as operations.
    pub entries: Vec<Entry<Op>>,
}

impl<Op> Group<Op> {
    pub(super) fn ops(&self) -> Vec<&Op> {
        self.entries.iter().map(|entry| &entry.op).collect()
    }
}

/// An operation for use in generated histories.
#[derive(Clone)]
pub(super) struct Entry<Op> {
    pub op: Op,
    /// Whether its outcome is unknown in every history.
    pub open: bool,
    /// The same operation with an unknown outcome, or `None` if that constrains nothing.
    pub unknown: Option<Op>,
    /// The parts that it touches; `None` when it touches all.
    touches: Option<Vec<Value>>,
    /// Its [`Model::realm`].
    realm: Option<Value>,
}

impl<Op> Entry<Op> {
    /// Returns whether the two operations touch no common part.
    pub(super) fn is_apart_from(&self, other: &Self) -> bool {
        let both = self.touches.as_ref().zip(other.touches.as_ref());
        both.is_some_and(|(a, b)| !a.iter().any(|part| b.contains(part)))
    }
}

/// Groups the samples by part. Parts that an operation touches together share a group.
pub(super) fn groups<M: Model>(
    model: &M,
    samples: &[Operation],
    effort: &Effort,
    chance: &mut Stream,
    report: &mut Report,
) -> Result<Vec<Group<M::Op>>, LawViolation> {
    let mut entries = Vec::new();
    for sample in samples.iter().filter(|one| one.outcome != Outcome::Fail) {
        let parsed = parse(model, sample, report);
        let shown = |(law, what)| LawViolation::new(model, law, what, None, vec![show(sample)]);
        entries.extend(parsed.map_err(shown)?);
    }
    if entries.is_empty() {
        let what = "it ignores all of the samples";
        return Err(LawViolation::new(model, Law::Samples, what, None, vec![]));
    }
    let mut groups = divide(model, entries)?;
    chance.shuffle(&mut groups);
    // Prefer groups of several parts when truncating.
    groups.sort_by_key(|Group { entries, .. }| {
        entries.iter().all(|one| one.touches == entries[0].touches)
    });
    groups.truncate(effort.parts_max);
    for group in &mut groups {
        chance.shuffle(&mut group.entries);
        group.entries.truncate(effort.operations_max);
    }
    Ok(groups)
}

/// Parses a sample with its recorded outcome and with an unknown outcome.
fn parse<M: Model>(
    model: &M,
    sample: &Operation,
    report: &mut Report,
) -> Result<Vec<Entry<M::Op>>, (Law, String)> {
    let refused = |law| move |error: ModelError| (law, format!("it refuses an operation: {error}"));
    let parsed = model.parse(sample).map_err(refused(Law::Samples))?;
    report.count(Law::Samples, 1);
    report.count(Law::Deterministic, 1);
    if model.parse(sample).ok().as_ref() != Some(&parsed) {
        let what = "parsing one operation twice gives different results";
        return Err((Law::Deterministic, what.to_owned()));
    }
    let mut known = match parsed {
        None => return Ok(Vec::new()),
        Some(op) if sample.outcome == Outcome::Info => return Ok(vec![entry(model, sample, op)]),
        Some(op) => entry(model, sample, op),
    };
    let twin = Operation {
        output: Value::Nil,
        outcome: Outcome::Info,
        ..sample.clone()
    };
    known.unknown = model.parse(&twin).map_err(refused(Law::UnknownOutcome))?;
    report.count(Law::UnknownOutcome, 1);
    let Some(twin) = known.unknown.clone().map(|op| entry(model, &twin, op)) else {
        return Ok(vec![known]);
    };
    // An open operation may touch fewer parts (no read results) or more (an unknown choice).
    let within = |a: &[Value], b: &[Value]| a.iter().all(|part| b.contains(part));
    if let (Some(a), Some(b)) = (&twin.touches, &known.touches)
        && !within(a, b)
        && !within(b, a)
    {
        let what = "an operation of unknown outcome touches other parts than the same operation \
                    with an answer";
        return Err((Law::UnknownOutcome, what.to_owned()));
    }
    Ok(vec![known, twin])
}

fn entry<M: Model>(model: &M, operation: &Operation, op: M::Op) -> Entry<M::Op> {
    let touches = model.part(operation, &op).map(|part| {
        let mut parts = [vec![part], model.joins(operation, &op)].concat();
        parts.sort();
        parts.dedup();
        parts
    });
    Entry {
        open: operation.outcome != Outcome::Ok,
        unknown: None,
        touches,
        realm: model.realm(operation, &op),
        op,
    }
}

/// Groups the entries by joined parts, and adds a group for each realm that spans several groups.
fn divide<M: Model>(
    model: &M,
    entries: Vec<Entry<M::Op>>,
) -> Result<Vec<Group<M::Op>>, LawViolation> {
    let mut keys = Keys::default();
    let numbered = entries.into_iter().map(|entry| {
        let touches = entry.touches.clone().unwrap_or_default();
        (keys.add(touches.first().cloned(), touches), entry)
    });
    let numbered = numbered.collect();
    let mut groups = Vec::new();
    for (key, entries) in keys.divide(numbered) {
        let first = &entries[0];
        if let Some(other) = entries.iter().find(|other| other.realm != first.realm)
            && key.is_some()
        {
            let what = "two operations that are checked together are of different realms";
            let shown = vec![model.describe(&first.op), model.describe(&other.op)];
            return Err(LawViolation::new(model, Law::Parts, what, None, shown));
        }
        groups.push(Group { key, entries });
    }
    let mut realms = Vec::new();
    for realm in distinct(groups.iter().flat_map(|group| &group.entries[0].realm)) {
        let key = Some(realm.clone());
        let members = groups.iter().filter(|group| group.entries[0].realm == key);
        if members.clone().count() > 1 {
            let entries = members.flat_map(|group| group.entries.clone()).collect();
            realms.push(Group { key, entries });
        }
    }
    groups.append(&mut realms);
    Ok(groups)
}

/// Formats an operation as it was recorded.
fn show(operation: &Operation) -> String {
    let key = operation.key.as_ref().map(|key| format!(" on {key}"));
    let result = match operation.outcome {
        Outcome::Ok => format!("answered {}", operation.output),
        Outcome::Fail => "failed".to_owned(),
        Outcome::Info => "of unknown outcome".to_owned(),
    };
    let (f, input) = (&operation.f, &operation.input);
    format!("{f}{} with {input}, {result}", key.unwrap_or_default())
}

/// Keeps the first of all equal items.
pub(super) fn distinct<T: PartialEq>(items: impl Iterator<Item = T>) -> Vec<T> {
    let mut kept = Vec::new();
    for item in items {
        if !kept.contains(&item) {
            kept.push(item);
        }
    }
    kept
}
