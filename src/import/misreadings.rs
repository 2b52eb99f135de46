//! Asks whether a violation in a foreign history may come from the way it was read.
//!
//! These habits of clients prove nothing about a history that is valid as it stands, so they are
//! looked for only after an invalid verdict. That verdict stands, because a real violation can have
//! the same signs.

use std::collections::{HashMap, HashSet};

use checkers::Verdict;
use checkers::models::ModelKind;
use checkers::models::Object;
use histories::{History, Operation, Outcome, Value};

use super::dialects::EMPTY;
use super::options::{CheckOptions, KeysArg};
use crate::import::arguments::{READS, REMOVALS, WRITES, is_acknowledgement, located, named_late};
use crate::plan::criteria::Criteria;

/// Returns a note if the history is invalid as it was read, but may be meant in another way.
pub fn doubt(
    options: &CheckOptions,
    history: &History,
    criteria: &Criteria,
    verdict: Verdict,
) -> Option<String> {
    if verdict != Verdict::Invalid || history.header.run.is_some() {
        return None;
    }
    let doubt = named_late(history, criteria, &["increment", "decrement"])
        .map(String::from)
        .or_else(|| unknown_steps(history))
        .or_else(|| owners_in_results(history, criteria))
        .or_else(|| blank_or_missing(history, criteria).filter(|_| options.initial.is_none()))
        .or_else(|| no_pair(history, criteria).filter(|_| options.keys == KeysArg::Auto))?;
    Some(format!("the file may be misread: {doubt}"))
}

/// Unpacks the operations with these names that did not fail.
fn named<'a>(history: &'a History, names: &'a [&str]) -> impl Iterator<Item = Operation> + 'a {
    let operations = history.operations();
    (0..operations.len()).filter_map(move |number| {
        let one = operations.packed(number);
        let is_wanted = names.contains(&operations.symbol_name(one.f));
        (is_wanted && one.outcome != Outcome::Fail).then(|| operations.get(number))
    })
}

/// Steps may be recorded in the completion alone, but then an unknown outcome hides its writes.
fn unknown_steps(history: &History) -> Option<String> {
    let operations = history.operations();
    let blank = (0..operations.len()).find(|number| {
        let one = operations.packed(*number);
        one.input.is_nil() && one.outcome == Outcome::Info && operations.symbol_name(one.f) == "txn"
    })?;
    Some(format!(
        "{} has an unknown outcome and no steps, so it may have written anything (hint: name the \
         steps in the invocation)",
        located(&operations.get(blank))
    ))
}

/// The check takes a number in the result of an acquire for a token, and ignores a text there.
fn owners_in_results(history: &History, criteria: &Criteria) -> Option<String> {
    if !criteria.has_check_of(Object::Lock) || criteria.has_model(ModelKind::FencedLock) {
        return None;
    }
    let granted = named(history, &["acquire"]).filter(|one| !is_acknowledgement(&one.output));
    let granted: Vec<Operation> = granted.collect();
    let is_late = |one: &Operation| one.input.is_nil() && one.output.as_text().is_some();
    let released = named(history, &["release"]).filter(is_late);
    let released: HashSet<Value> = released.map(|one| one.output).collect();
    if let Some(one) = (granted.iter()).find(|one| is_late(one) && released.contains(&one.output)) {
        return Some(format!(
            "{} may name its owner only in the completion (hint: name it in the invocation)",
            located(one)
        ));
    }
    if criteria.has_model(ModelKind::Mutex) || granted.iter().any(|one| one.output != one.input) {
        return None;
    }
    let mut last = HashMap::new();
    let one = granted.iter().find(|one| {
        let number = one.output.as_int();
        number.is_some() && last.insert(&one.key, number) >= Some(number)
    })?;
    Some(format!(
        "{} returns {}, which may be its owner or its token (hint: --model mutex for owners, --model \
         fenced-lock for tokens)",
        located(one),
        one.output
    ))
}

/// If keys were guessed to start as `""`, the client may not tell that from a missing key.
fn blank_or_missing(history: &History, criteria: &Criteria) -> Option<String> {
    let model = criteria.model.as_ref()?;
    if model.kind != ModelKind::Kv || model.initial != Some(Value::from("")) {
        return None;
    }
    let one = named(history, &["delete", "cas"])
        .find(|one| &*one.f == "delete" || matches!(one.input.as_list(), Some([Value::Nil, _])))?;
    Some(format!(
        "{} is about a missing key, which a get seems to return as \"\" (hint: record nil for a \
         missing key, or say with --initial what keys start as)",
        located(&one)
    ))
}

/// If only pairs were written, finds something else that was read.
fn no_pair(history: &History, criteria: &Criteria) -> Option<String> {
    // A pair of lists is a transaction.
    let is_pair =
        |value: &Value| matches!(value.as_list(), Some([key, _]) if key.as_list().is_none());
    let mut writes = named(history, &WRITES).peekable();
    let is_collection = matches!(&*writes.peek()?.f, "add" | "append" | "broadcast");
    // The argument of a cas is a pair in any case.
    let has_cas = history.events.symbol("cas").is_some();
    if has_cas || !writes.all(|one| one.key.is_none() && is_pair(&one.input)) {
        return None;
    }
    let initial = criteria.initial.clone().unwrap_or_default();
    let is_other = |found: &&Value| {
        let is_empty = found.as_text().is_some_and(|text| EMPTY.contains(&text));
        let is_initial = **found == initial || initial.as_list().unwrap_or(&[]).contains(found);
        !matches!(found, Value::Nil | Value::Bool(_)) && !is_pair(found) && !is_empty && !is_initial
    };
    let queries = [&READS[..], &REMOVALS].concat();
    named(history, &queries).find_map(|one| {
        let found = match one.output.as_list() {
            Some(elements) if is_collection || &*one.f == "drain" => elements,
            _ => std::slice::from_ref(&one.output),
        };
        let found = found.iter().find(is_other)?;
        Some(format!(
            "{} found {found}, although only lists of two were written (hint: --keys tuple if those \
             are tuples [key value], else --keys field)",
            located(&one)
        ))
    })
}
