//! Parses sample operations and groups them by part.

use histories::{Operation, Outcome, Value};
use seeds::Stream;

use super::{Effort, Law, LawViolation, Report};
use crate::Model;
use crate::normalise::Keys;

/// The sample operations on one part of the system.
pub(super) struct Group<Op> {
    /// The part, as passed to [`Model::initial`].
    pub key: Option<Value>,
    /// Different entries may be equal as operations.
    pub entries: Vec<Entry<Op>>,
    /// Whether the group spans several parts that share one state.
    pub mixed: bool,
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
    pub touches: Option<Vec<Value>>,
    /// Its [`Model::realm`].
    pub realm: Option<Value>,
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
    for sample in samples
        .iter()
        .filter(|sample| sample.outcome != Outcome::Fail)
    {
        entries.extend(parse(model, sample, report)?);
    }
    if entries.is_empty() {
        let what = "it ignores all of the samples".to_owned();
        return Err(violation(model, Law::Samples, what, Vec::new()));
    }
    let mut groups = divide(model, &entries)?;
    chance.shuffle(&mut groups);
    // Prefer groups of several parts when truncating.
    groups.sort_by_key(|group| !group.mixed);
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
) -> Result<Vec<Entry<M::Op>>, LawViolation> {
    let shown_sample = || vec![show(sample)];
    let refused = |law: Law, error: crate::ModelError| {
        violation(
            model,
            law,
            format!("it refuses an operation: {error}"),
            shown_sample(),
        )
    };
    let parsed = model
        .parse(sample)
        .map_err(|error| refused(Law::Samples, error))?;
    report.count(Law::Samples, 1);
    report.count(Law::Deterministic, 1);
    if model.parse(sample).ok().as_ref() != Some(&parsed) {
        let what = "parsing one operation twice gives different results".to_owned();
        return Err(violation(model, Law::Deterministic, what, shown_sample()));
    }
    let Some(op) = parsed else {
        return Ok(Vec::new());
    };
    let known = entry(model, sample, op);
    if sample.outcome == Outcome::Info {
        return Ok(vec![known]);
    }
    let twin = Operation {
        output: Value::Nil,
        outcome: Outcome::Info,
        ..sample.clone()
    };
    let unknown = model
        .parse(&twin)
        .map_err(|error| refused(Law::UnknownOutcome, error))?;
    report.count(Law::UnknownOutcome, 1);
    let Some(unknown) = unknown else {
        return Ok(vec![known]);
    };
    let twin = entry(model, &twin, unknown.clone());
    // An open operation may touch fewer parts (no read results) or more (an unknown choice).
    let are_related = match (&twin.touches, &known.touches) {
        (Some(twin), Some(known)) => {
            let within = |a: &[Value], b: &[Value]| a.iter().all(|part| b.contains(part));
            within(twin, known) || within(known, twin)
        }
        (None, _) | (_, None) => true,
    };
    if !are_related {
        let what = "an operation of unknown outcome touches other parts than the same operation \
                    with an answer"
            .to_owned();
        return Err(violation(model, Law::UnknownOutcome, what, shown_sample()));
    }
    let unknown = Some(unknown);
    Ok(vec![Entry { unknown, ..known }, twin])
}

fn entry<M: Model>(model: &M, operation: &Operation, op: M::Op) -> Entry<M::Op> {
    Entry {
        open: operation.outcome != Outcome::Ok,
        unknown: None,
        touches: touches(model, operation, &op),
        realm: model.realm(operation, &op),
        op,
    }
}

fn touches<M: Model>(model: &M, operation: &Operation, op: &M::Op) -> Option<Vec<Value>> {
    let mut parts = vec![model.part(operation, op)?];
    parts.extend(model.joins(operation, op));
    parts.sort();
    parts.dedup();
    Some(parts)
}

/// Groups the entries by joined parts, and adds a group for each realm that spans several groups.
fn divide<M: Model>(
    model: &M,
    entries: &[Entry<M::Op>],
) -> Result<Vec<Group<M::Op>>, LawViolation> {
    let mut keys = Keys::default();
    let mut places = Vec::new();
    for entry in entries {
        let Some([first, others @ ..]) = entry.touches.as_deref() else {
            let entries = entries.to_vec();
            let (key, mixed) = (None, true);
            return Ok(vec![Group {
                key,
                entries,
                mixed,
            }]);
        };
        let place = keys.number(first.clone());
        for other in others {
            keys.join(place, other.clone());
        }
        places.push(place);
    }
    let (names, groups) = keys.joined();
    let mut divided: Vec<Group<M::Op>> = names
        .into_iter()
        .map(|key| Group {
            key,
            entries: Vec::new(),
            mixed: false,
        })
        .collect();
    for (entry, place) in entries.iter().zip(places) {
        divided[groups[place as usize]].entries.push(entry.clone());
    }
    let mut realms: Vec<Group<M::Op>> = Vec::new();
    for group in &mut divided {
        let first = &group.entries[0];
        group.mixed = group.entries.iter().any(|e| e.touches != first.touches);
        if let Some(other) = group.entries.iter().find(|e| e.realm != first.realm) {
            let what = "two operations that are judged together are of different realms".to_owned();
            let shown = [first, other].map(|entry| model.describe(&entry.op));
            return Err(violation(model, Law::Parts, what, shown.to_vec()));
        }
        match realms.iter_mut().find(|realm| realm.key == first.realm) {
            Some(realm) if realm.key.is_some() => {
                realm.mixed = true;
                realm.entries.extend_from_slice(&group.entries);
            }
            _ => realms.push(Group {
                key: first.realm.clone(),
                entries: group.entries.clone(),
                mixed: false,
            }),
        }
    }
    divided.extend(realms.into_iter().filter(|realm| realm.mixed));
    Ok(divided)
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

fn violation<M: Model>(model: &M, law: Law, what: String, operations: Vec<String>) -> LawViolation {
    LawViolation {
        model: model.name(),
        law,
        what,
        state: None,
        operations,
    }
}
