//! Chooses the initial value: that of `--initial`, the one that the file gives, or one that it shows.

use std::collections::BTreeSet;

use basics::{Error, Result};
use checkers::analyses::Analysis;
use checkers::models::ModelKind;
use histories::{EventType, History, Operation, Value};
use workloads::foreign::Habit;

use super::choice::Choice;
use super::example::brief;
use super::options::CheckOptions;
use crate::plan::criteria::Criteria;

const FROM_ZERO: &str = "reads return 0, which nothing wrote, and never nil: registers start as 0 \
                         (--initial nil overrides this)";

/// Sets the initial value, and returns a note on where it is from. A test of Jepsen `has_own_start`
/// if its code chooses it.
pub(crate) fn apply(
    options: &CheckOptions,
    history: &History,
    has_own_start: bool,
    criteria: &mut Criteria,
) -> Result<Option<String>> {
    let stated = history.origin().and_then(|origin| origin.initial.clone());
    let is_open = has_own_start && criteria.initial.is_none();
    let (initial, note) = match (options.initial.as_deref(), stated) {
        (Some(text), stated) => {
            let note = stated.map(|_| "--initial overrides the file's initial value".to_owned());
            (parse(text)?, note)
        }
        (None, Some(stated)) => {
            require_one_value(&stated, history, criteria)?;
            let note = format!("the initial value is {}, as the file says", brief(&stated));
            (stated, Some(note))
        }
        (None, None) => match is_open.then(|| zeros(history, criteria)).flatten() {
            Some(zeros) => (zeros, Some(FROM_ZERO.to_owned())),
            None => return Ok(None),
        },
    };
    criteria.initial = Some(match options.numbers_by_value {
        true => initial.with_unified_numbers(),
        false => initial,
    });
    Ok(note)
}

/// Returns the other initial values that may excuse a violation among the operations of `core`.
pub(crate) fn plausible(history: &History, choice: &Choice, core: &[&Operation]) -> Vec<Value> {
    let (events, criteria) = (&history.events, &choice.criteria);
    let is_given = criteria.initial.is_some()
        || criteria
            .model
            .as_ref()
            .is_some_and(|it| it.initial.is_some());
    if is_given
        || choice
            .row
            .is_some_and(|row| row.habit != Some(Habit::OwnStart))
    {
        return Vec::new();
    }
    let is_by_key = criteria.has_model(ModelKind::MultiRegister);
    let has_steps = is_by_key || criteria.analyses.contains(&Analysis::RwRegister);
    let has_registers = [ModelKind::Register, ModelKind::CasRegister, ModelKind::Kv]
        .map(|it| criteria.has_model(it));
    let steps = || {
        let lists = events
            .values()
            .iter()
            .filter_map(|value| events.list(*value));
        let steps = lists
            .flat_map(|steps| steps.iter())
            .filter_map(|step| events.list(step));
        steps.filter_map(|step| step.get(1).zip(step.get(2)))
    };
    let starts = [Value::Int(0), "".into()].into_iter().filter_map(|start| {
        let expects = |one: &Operation| {
            &*one.f == "cas" && one.input.as_list().and_then(<[_]>::first) == Some(&start)
        };
        let is_seen = match has_steps {
            true => events
                .find(&start)
                .is_some_and(|start| steps().any(|(_, value)| value == start)),
            false => {
                has_registers.contains(&true)
                    && core.iter().any(|one| one.output == start || expects(one))
            }
        };
        let keys = || BTreeSet::from_iter(steps().map(|(key, _)| key)).into_iter();
        let of_keys = || {
            Value::Map(
                keys()
                    .map(|key| (events.value_of(key), start.clone()))
                    .collect(),
            )
        };
        is_seen.then(|| if is_by_key { of_keys() } else { start.clone() })
    });
    starts.collect()
}

/// Parses the value of `--initial`.
pub(crate) fn parse(text: &str) -> Result<Value> {
    // EDN would take the `:1` of `{"a":1}` for a keyword.
    let json = serde_json::from_str(text)
        .ok()
        .filter(|_| text.contains("\":"));
    json.map_or_else(|| histories::edn::parse_value(text), Ok)
        .map_err(|error| {
            Error::usage(format!("--initial {text}: {error}"))
                .with_hint("e.g. 0, nil or {:x 0, :y 0}")
        })
}

/// Refuses a map of keys for a register, which would hold the whole map.
fn require_one_value(stated: &Value, history: &History, criteria: &Criteria) -> Result<()> {
    let is_register =
        criteria.has_model(ModelKind::Register) || criteria.has_model(ModelKind::CasRegister);
    let has_keys = || (0..history.events.len()).any(|at| !history.events.key(at).is_nil());
    match is_register && matches!(stated, Value::Map(_)) && has_keys() {
        true => Err(Error::usage(
            "the file gives each key an initial value, and this model takes one for all",
        )
        .with_hint("--model kv, or --initial VALUE")),
        false => Ok(()),
    }
}

/// Returns a start from 0 if transactions read that before any other value of its key, never write
/// it and never read nil.
fn zeros(history: &History, criteria: &Criteria) -> Option<Value> {
    let is_by_key = criteria.has_model(ModelKind::MultiRegister);
    (is_by_key || criteria.has_transactions()).then_some(())?;
    let (events, mut keys) = (&history.events, BTreeSet::new());
    let (mut changed, mut is_first) = (BTreeSet::new(), false);
    for (value, kind) in events.values().iter().zip(events.kinds()) {
        let steps = events
            .list(*value)
            .into_iter()
            .flat_map(|steps| steps.iter());
        let steps = steps.filter_map(|step| events.list(step));
        for (key, value) in steps.filter_map(|step| step.get(1).zip(step.get(2))) {
            match (kind, value.as_int()) {
                (EventType::Invoke, Some(0)) => return None,
                (EventType::Ok, _) if value.is_nil() => return None,
                (EventType::Ok, Some(0)) => {
                    is_first |= !changed.contains(&key);
                    keys.insert(key);
                }
                (EventType::Ok, _) if !is_first => changed.extend([key]),
                _ => {}
            }
        }
    }
    let entries = keys
        .iter()
        .map(|key| (events.value_of(*key), Value::Int(0)));
    is_first.then(|| {
        if is_by_key {
            Value::Map(entries.collect())
        } else {
            Value::Int(0)
        }
    })
}
