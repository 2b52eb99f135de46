//! The lines of JSON that a model program reads and writes.
//!
//! A state stays the text that the program wrote. Parsing it could round a number or reorder a map.

use std::fmt::Write;

use basics::{Error, Result};
use histories::records::Origin;
use histories::{Operation, Outcome, Point, Value};
use serde::{Deserialize, Deserializer};
use serde_json::value::RawValue;

/// How much of a line a message quotes.
const QUOTED_COLUMNS_MAX: usize = 200;

pub(super) const INIT: &str = "{\"type\":\"init\"}\n";

/// Returns the end of each question about an operation: its fields, and the closing brace.
/// It has what `about` asks for. Fractions and large integers are strings, unless the `origin` knows better.
pub(super) fn fields(operation: &Operation, about: &About, origin: Option<&Origin>) -> String {
    let json = |point: Option<Point>, value: &Value| {
        let literal = || origin?.literal(point?.index, value);
        literal().map_or_else(|| value.to_json(), str::to_owned)
    };
    let f = Value::Text(operation.f.clone()).to_json();
    let key = operation.key.as_ref().unwrap_or(&Value::Nil).to_json();
    let input = json(Some(operation.invoked), &operation.input);
    let outcome = match operation.outcome {
        Outcome::Ok => format!(
            r#""output":{},"unknown":false"#,
            json(operation.ended, &operation.output)
        ),
        // The output is absent instead of null, so that a model cannot mistake it for a result.
        _ => r#""unknown":true"#.to_owned(),
    };
    let returned = operation.ended.filter(|_| operation.outcome == Outcome::Ok);
    let further = [
        ("process", about.needs_process.then_some(operation.process)),
        (
            "call_ns",
            about.needs_times.then_some(operation.invoked.time_ns),
        ),
        (
            "return_ns",
            returned.map(|it| it.time_ns).filter(|_| about.needs_times),
        ),
    ];
    let further = further
        .iter()
        .filter_map(|(name, it)| Some(format!(r#","{name}":{}"#, (*it)?)));
    let further = String::from_iter(further);
    format!(r#""f":{f},"key":{key},"input":{input},{outcome}{further}}}"#)
}

pub(super) fn write_describe(fields: &str, out: &mut String) {
    out.extend(["{\"type\":\"describe\",", fields, "\n"]);
}

pub(super) fn write_step(state: &str, fields: &str, out: &mut String) {
    out.extend(["{\"type\":\"step\",\"state\":", state, ",", fields, "\n"]);
}

pub(super) fn write_step_by_id(state: &str, id: u64, out: &mut String) {
    let _ = writeln!(out, r#"{{"type":"step","state":{state},"id":{id}}}"#);
}

pub(super) fn write_show(state: &str, out: &mut String) {
    out.extend(["{\"type\":\"show\",\"state\":", state, "}\n"]);
}

/// The answer to `show`.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Shown {
    pub text: String,
}

/// What the answer to `init` tells of the program.
#[derive(Debug, Default)]
pub(super) struct Abilities {
    pub is_nondeterministic: bool,
    pub shows: bool,
    pub searches: bool,
}

/// The answer to `describe`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub(super) struct About {
    pub id: Option<u64>,
    #[serde(deserialize_with = "any_key")]
    pub key: Option<Value>,
    pub read_only: bool,
    pub needs_process: bool,
    pub needs_times: bool,
    pub text: Option<String>,
}

impl About {
    /// Returns whether a step needs more than the fields that `describe` has.
    pub(super) fn needs_more(&self) -> bool {
        self.needs_process || self.needs_times
    }
}

/// Keeps a key as its text if it has a number that no [`Value`] holds.
fn any_key<'de, D: Deserializer<'de>>(from: D) -> Result<Option<Value>, D::Error> {
    let text = <&RawValue>::deserialize(from)?.get();
    Ok(serde_json::from_str(text).unwrap_or_else(|_| Some(text.into())))
}

pub(super) fn about(line: &[u8]) -> Result<About> {
    parse(line).map_err(|why| why.with_hint("answer describe with {} if there is nothing to say"))
}

/// The answer to `init` or `step`.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Answer<'a> {
    ok: Option<bool>,
    #[serde(borrow, default, deserialize_with = "even_null")]
    state: Option<&'a RawValue>,
    #[serde(borrow)]
    states: Option<Vec<&'a RawValue>>,
    #[serde(default)]
    knows: Vec<String>,
}

fn even_null<'de, D: Deserializer<'de>>(from: D) -> Result<Option<&'de RawValue>, D::Error> {
    Deserialize::deserialize(from).map(Some)
}

/// Returns the initial states, and what the program can do.
pub(super) fn initial(line: &[u8]) -> Result<(Vec<&str>, Abilities)> {
    let Answer {
        ok,
        state,
        states,
        knows,
    } = parse(line)?;
    let knows = |question: &str| knows.iter().any(|known| known == question);
    let abilities = Abilities {
        is_nondeterministic: states.is_some(),
        shows: knows("show"),
        searches: knows("search"),
    };
    match (ok, state, states) {
        (None, Some(state), None) => Ok((vec![state.get()], abilities)),
        (None, None, Some(states)) if !states.is_empty() => Ok((texts(states), abilities)),
        _ => Err(Error::failed(
            r#"expected {"state": S}, or {"states": [S, ...]} with at least one"#,
        )),
    }
}

/// Returns the states after a step. There is none if the step is illegal.
pub(super) fn next(line: &[u8]) -> Result<Vec<&str>> {
    let Answer {
        ok, state, states, ..
    } = parse(line)?;
    match (ok, state, states) {
        (Some(false), _, None) => Ok(Vec::new()),
        (Some(true), Some(state), None) => Ok(vec![state.get()]),
        (None, None, Some(states)) => Ok(texts(states)),
        _ => Err(Error::failed(
            r#"expected {"ok": true, "state": S}, {"ok": false} or {"states": [S, ...]}"#,
        )),
    }
}

/// Returns whether two states differ at most in spacing and in the order of their objects' members.
pub(super) fn are_alike(one: &str, other: &str) -> bool {
    let parsed = |text| serde_json::from_str::<serde_json::Value>(text).ok();
    one == other || parsed(one).is_some_and(|one| Some(one) == parsed(other))
}

fn texts(states: Vec<&RawValue>) -> Vec<&str> {
    states.into_iter().map(RawValue::get).collect()
}

pub(super) fn parse<'a, T: Deserialize<'a>>(line: &'a [u8]) -> Result<T> {
    #[derive(Deserialize)]
    struct Refusal {
        #[serde(rename = "error")]
        _why: String,
    }
    // A list would be read as the fields in order.
    if !line.trim_ascii_start().starts_with(b"{") {
        return Err(Error::failed("its answer is not a JSON object")
            .with_hint("print anything but answers to standard error"));
    }
    serde_json::from_slice(line).map_err(|why| match serde_json::from_slice::<Refusal>(line) {
        Ok(_) => Error::failed("it answered with an error"),
        Err(_) => Error::failed(format!("its answer cannot be read: {why}")),
    })
}

/// Abbreviates a line, a state or an operation for a message.
pub(super) fn brief(text: &str) -> String {
    checkers::abridged(text.trim_end(), QUOTED_COLUMNS_MAX)
}
