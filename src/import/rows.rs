//! Finds a stored test in the table of [`foreign`] workloads, and its settings in its options.

use std::collections::{BTreeSet, HashSet};

use basics::{Error, Result};
use checkers::Consistency;
use histories::{History, Value};
use workloads::foreign::{self, Habit, Row, Shape, Tool};

use super::store::Test;
use crate::plan::criteria::Criteria;

/// Other spellings of consistency models in the names of tests. `rc` is not one: it is also a
/// release candidate.
const SPELLINGS: [(&str, &str); 6] = [
    ("si", "snapshot-isolation"),
    ("strong-si", "strong-snapshot-isolation"),
    ("strong-session-si", "strong-session-snapshot-isolation"),
    ("strong-serializable", "strict-serializable"),
    ("strict-1sr", "strict-serializable"),
    ("strong-1sr", "strict-serializable"),
];

/// Narrows the rows that fit the operations by all that the store says. Returns at least one, and
/// what has told.
///
/// # Errors
///
/// Fails if there are no operations, or if no row fits them.
pub(crate) fn of(test: &Test, history: &History) -> Result<(Vec<&'static Row>, &'static str)> {
    let seen = Seen::of(history);
    if seen.operations.is_empty() {
        return Err(Error::usage("the run has no operations"));
    }
    let mut rows = Vec::from_iter(foreign::ALL.iter().filter(|row| seen.fits(row)));
    let mut narrow = |keeps: &dyn Fn(&Row) -> bool| {
        let is_any = rows.iter().any(|row| keeps(row));
        rows.retain(|row| !is_any || keeps(row));
        is_any.then(|| rows.clone())
    };
    let fitting = narrow(&|_| true).unwrap_or_default();
    let named = |option: &str| {
        let names = fitting.iter();
        let names = names.flat_map(|row| row.names.iter().map(move |name| (*name, *row)));
        mentioned(&test.option(option).join(" "), names)
    };
    let (by_workload, by_name) = (named("workload"), named("name"));
    let is_signed = |row: &Row| test.signs.iter().any(|it| row.signs.contains(&it.as_str()));
    narrow(&|row| test.is_maelstroms && row.tool == Tool::Maelstrom);
    // Suites give one name to different checkers, so what the checker wrote comes first.
    let mut told_by = narrow(&is_signed).map(|_| "the keys of results.edn");
    let is_named = narrow(&|row| by_workload.contains(&row))
        .map(|_| told_by = Some("the test's options"))
        .or_else(|| {
            narrow(&|row| by_name.contains(&row)).map(|_| told_by = Some("the test's name"))
        })
        .is_some();
    // In `reentrant lock`, the word for the rarer workload decides.
    narrow(&|row| row.is_usual != is_named);
    narrow(&|row| (test.is_logged || test.passed.is_some()) && row.tool == Tool::Jepsen);
    rows.retain(|row| is_named || row.is_judged());
    if rows.is_empty() {
        let names = Vec::from_iter(seen.operations).join(", ");
        let error = format!("no workload of Jepsen or Maelstrom fits the operations {names}");
        return Err(Error::usage(error).with_hint("--model, --check or --model-program"));
    }
    Ok((rows, told_by.unwrap_or("the operations alone")))
}

/// Returns the items whose names occur in `text` as whole words, and not only within a longer one.
fn mentioned<'a, T: Copy>(text: &str, names: impl Iterator<Item = (&'a str, T)>) -> Vec<T> {
    let text = format!("-{}-", text.to_lowercase()).replace(|c: char| !c.is_alphanumeric(), "-");
    let has = |(name, _): &(&str, T)| text.contains(&format!("-{name}-"));
    let found = Vec::from_iter(names.filter(has));
    let is_part = |name: &str| (found.iter()).any(|(it, _)| *it != name && it.contains(name));
    let whole = found.iter().filter(|(name, _)| !is_part(name));
    whole.map(|(_, item)| *item).collect()
}

/// The form of a history's operations.
#[derive(Default)]
struct Seen<'a> {
    operations: BTreeSet<&'a str>,
    steps: HashSet<&'a str>,
    reads_lists: bool,
    reads_numbers: bool,
}

impl<'a> Seen<'a> {
    fn of(history: &'a History) -> Self {
        let (operations, events) = (history.operations(), &history.events);
        let mut seen = Seen::default();
        for one in (0..operations.len()).map(|number| operations.packed(number)) {
            let f = events.symbol_name(one.f);
            seen.operations.insert(f);
            let steps = events.list(one.input).unwrap_or_default().iter();
            let steps = steps.filter_map(|step| events.text(events.list(step)?.get(0)?));
            let is_step = |name: &&str| ["r", "w", "read", "write", "append"].contains(name);
            seen.steps.extend(steps.filter(is_step));
            if f == "read" && !one.output.is_nil() {
                let is_list = events.list(one.output).is_some();
                seen.reads_lists |= is_list;
                seen.reads_numbers |= !is_list;
            }
        }
        seen
    }

    fn fits(&self, row: &Row) -> bool {
        let has_shape = match row.shape {
            Shape::Steps(names) => {
                !self.steps.is_empty() && self.steps.iter().all(|it| names.contains(it))
            }
            _ if !self.steps.is_empty() => false,
            Shape::Lists => self.reads_lists || !self.reads_numbers,
            Shape::Numbers => self.reads_numbers || !self.reads_lists,
            _ => true,
        };
        has_shape && self.operations.iter().all(|it| row.operations.contains(it))
    }
}

/// Gives the criteria the settings that the test was run with.
pub(crate) fn apply_options(test: &Test, row: Option<&Row>, criteria: &mut Criteria) {
    let is_set = |flag: &str| test.option(flag) == ["true"];
    criteria.linearizable = is_set("linearizable");
    criteria.negative_balances = is_set("negative-balances");
    criteria.ww_deps = is_set("ww-deps");
    criteria.total_amount = test.option("total-amount").concat().parse().ok();
    criteria.accounts = test.option("accounts").to_vec();
    if row.is_some_and(|row| row.habit == Some(Habit::OwnStart)) {
        // Earlier versions of Jepsen log the model with its initial value.
        let start = histories::edn::first_value(&test.option("model").concat());
        criteria.initial = start.filter(|it| matches!(it, Value::Nil | Value::Int(_)));
    }
}

/// Returns the consistency models that the test asks for. It is empty if the store does not say.
///
/// # Errors
///
/// Fails if a model is not known.
pub(crate) fn consistency(test: &Test, row: Option<&Row>) -> Result<Vec<String>> {
    let mut models = test.option("consistency-models").to_vec();
    if models.is_empty() {
        models = test.option("expected-consistency-model").to_vec();
    }
    if let Some(name) = models
        .iter()
        .find(|name| name.parse::<Consistency>().is_err())
    {
        let error = format!("the test expects {name}, which is not a known consistency model");
        return Err(Error::usage(error).with_hint("--consistency-model"));
    }
    let own = Consistency::all()
        .filter(|it| it.is_always_ranked())
        .map(|it| (it.as_str(), it.as_str()));
    let name = test.option("name").concat();
    Ok(match mentioned(&name, own.chain(SPELLINGS))[..] {
        _ if !models.is_empty() => models,
        // Only Maelstrom is sure to have no default of its own in its code.
        _ if test.is_logged && row.is_some_and(|row| row.tool == Tool::Maelstrom) => {
            vec![Consistency::default().to_string()]
        }
        [model] => vec![model.to_owned()],
        _ => Vec::new(),
    })
}
