//! Turns the options of `check` and what a history or its store says into criteria.

use std::fmt::Display;
use std::str::FromStr;

use basics::{Error, Named, Result};
use checkers::NilReads;
use checkers::analyses::{Analysis, Consistency};
use checkers::models::{ModelKind, ModelOptions, Object};
use histories::{Format, History, Outcome, Tuples, Value};
use workloads::Workload;
use workloads::foreign::{self, Habit, Row};

use super::input::{Form, Source, suggest};
use super::options::{CheckOptions, NilReadsArg};
use super::readings::Reading;
use super::store::Test;
use super::{arguments, balances, dialects, initial, records, rows, settings, stored};
use crate::notes::{Note, setup};
use crate::plan::criteria::Criteria;

const BLANK_KEYS: &str = "a get returned \"\", which was never written, and none returned nil: keys \
                          start as \"\", as in Porcupine's histories (--initial nil overrides this)";

const PAIRS: &str =
    "the lists of two are taken for plain values (--keys tuple takes keys from them)";

const SEQUENTIAL: &str = "without invocations, the operations are taken to run one after the other";

/// How a history is to be judged.
#[derive(Default)]
pub(crate) struct Choice {
    pub criteria: Criteria,
    /// All that was assumed.
    pub notes: Vec<String>,
    /// What its store says, if it has one.
    pub test: Option<Test>,
    /// The foreign workload, if the criteria are those of one.
    pub row: Option<&'static Row>,
    /// Whether the store chose it, and not the user.
    pub is_stores: bool,
    pub readings: Vec<Reading>,
    pub form: Form,
    /// Whether operations are named by their lines.
    pub is_by_line: bool,
    pub origin: Option<std::sync::Arc<histories::records::Origin>>,
}

/// Chooses the criteria, and adapts the history to them.
pub(crate) fn resolve(source: &Source<'_>, history: &mut History, form: Form) -> Result<Choice> {
    let (file, options, test) = (source.file.display(), source.options, source.test(history));
    let (mut rows, mut notes) = (
        Vec::new(),
        Vec::from_iter(dialects::name_final_reads(history)),
    );
    let (mut criteria, row) = match (asked(options, history)?, &test) {
        (Some(asked), _) => asked,
        (None, None) => return Err(unsaid(source, history)),
        (None, Some(test)) => {
            let told_by;
            (rows, told_by) = rows::of(test, history).map_err(|why| why.within(&file))?;
            notes.push(format!("checked as {}, based on {told_by}", rows[0]));
            (of_row(rows[0])?, Some(rows[0]))
        }
    };
    if let Some(test) = &test {
        rows::apply_options(test, row, &mut criteria);
    }
    for name in &options.consistency_models {
        criteria.consistency.push(consistency(name)?);
    }
    if !criteria.consistency.is_empty() && !criteria.has_transactions() {
        return Err(Error::usage(
            "--consistency-model does nothing without the check list-append or rw-register",
        ));
    }
    settings::apply(options, &mut criteria)?;
    let has_own_start = test.is_some() && row.is_some_and(|row| row.habit == Some(Habit::OwnStart));
    let is_initial_given = options.initial.is_some()
        || history
            .origin()
            .is_some_and(|origin| origin.initial.is_some());
    notes.extend(initial::apply(
        options,
        history,
        has_own_start,
        &mut criteria,
    )?);
    if form.is_respelled && joins_texts(history, &criteria) {
        return Err(Error::usage(format!(
            "{file}: appends join texts, so \"007\" and 7.0 cannot count as 7"
        ))
        .with_hint(
            "leave out --numbers-by-value; to the model kv, 17 and \"17\" are equal anyway",
        ));
    }
    if history.header.run.is_none() {
        arguments::require(history, &criteria).map_err(|why| why.within(&file))?;
        // Which reads are final is a fact of the store, also if the user names the check.
        let is_final = |it: &_| matches!(it, Analysis::FinalCounter | Analysis::EventualSet);
        let has_finals = test.is_some() && criteria.analyses.iter().any(is_final);
        let habit = row.map_or(has_finals.then_some(Habit::FinalReads), |row| row.habit);
        let adapted = dialects::adapt(history, &criteria, habit, options, form.tuples);
        notes.extend(adapted.map_err(|why| why.within(&file))?);
        // Only Whitewater's own histories start with the bank workload's balances.
        if !is_initial_given && criteria.is_of_bank() {
            notes.extend(balances::infer(history, &mut criteria));
        }
    }
    let kind = criteria.model.as_ref().map(|model| model.kind);
    if kind == Some(ModelKind::FifoQueue) && history.expand_drains() {
        notes.push("each drain is checked as the dequeues it stands for".to_owned());
    }
    if matches!(options.nil_reads, NilReadsArg::Any) && !criteria.analyses.is_empty() {
        let has_use = criteria.is_of(Object::Counter) || form.tuples == Tuples::Surely;
        if criteria.model.is_none() && !has_use {
            return Err(
                Error::usage("--nil-reads does nothing without a model").with_hint("leave it out")
            );
        }
        let note = "--nil-reads applies only to a model, not to the checks";
        notes.extend((!has_use).then(|| note.to_owned()));
    }
    if let Some(model) = &mut criteria.model {
        model.initial = criteria.initial.clone();
        let may_be_porcupines = match form.format {
            Format::Edn => options.format == "auto",
            format => format == Format::PorcupineKv,
        };
        let is_open = model.kind == ModelKind::Kv && model.initial.is_none() && may_be_porcupines;
        if is_open && has_blank_keys(history, form.format) {
            model.initial = Some(Value::from(""));
            notes.extend((form.format == Format::Edn).then(|| BLANK_KEYS.to_owned()));
        }
        model.nil_reads = match options.nil_reads {
            NilReadsArg::Observe => NilReads::Observe,
            NilReadsArg::Any => NilReads::Any,
        };
    }
    let mut readings = Vec::new();
    if let Some(test) = &test {
        let mut is_promised = !criteria.consistency.is_empty();
        if criteria.has_transactions() && !is_promised {
            let models = rows::consistency(test, row).map_err(|why| why.within(&file))?;
            is_promised = !models.is_empty();
            notes.extend(is_promised.then(|| format!("the test asks for {}", models.join(", "))));
            setup::Consistency {
                models,
                promised_while: None,
            }
            .append_to(history);
        }
        if let (Some(_), Ok(wanted)) = (row, test.option("availability").concat().parse()) {
            setup::Availability { wanted }.append_to(history);
        }
        readings = stored::open(&rows, test, &criteria, is_promised);
    }
    for note in &notes {
        (source.remark)(format!("{file}: {note}"));
    }
    // The reader has printed these.
    notes.extend((form.tuples == Tuples::Perhaps).then(|| PAIRS.to_owned()));
    notes.extend((!form.has_invocations).then(|| SEQUENTIAL.to_owned()));
    Ok(Choice {
        criteria,
        notes,
        row,
        is_stores: !rows.is_empty(),
        readings,
        test,
        form,
        ..Choice::default()
    })
}

/// Returns true if the history's values are pieces of text, even those that look like numbers.
pub(crate) fn joins_texts(history: &History, criteria: &Criteria) -> bool {
    criteria.has_model(ModelKind::Kv) && history.events.symbol("append").is_some()
}

/// Returns the criteria that the options or the header of a run name, with the foreign workload
/// that they are from.
pub(crate) fn asked(
    options: &CheckOptions,
    history: &History,
) -> Result<Option<(Criteria, Option<&'static Row>)>> {
    if let Some(name) = &options.workload {
        // Our `append` has one list and the operations `append` and `read`. Jepsen's has transactions.
        // The row of `kafka` has the same check as ours, and also reads the forms of other tools.
        let is_foreign = name == "append" && history.events.symbol("txn").is_some()
            || name == Analysis::Kafka.as_str();
        return match (workloads::kinds::find(name), foreign::find(name)) {
            (Some(own), _) if !is_foreign => {
                let criteria = Criteria::of_workload(name, own.model().unwrap_or_default())?;
                Ok(Some((criteria, None)))
            }
            (_, Some(row)) => Ok(Some((of_row(row)?, Some(row)))),
            _ => Err(unknown_workload(name)),
        };
    }
    let check = |name: &String| match foreign::find(&format!("jepsen/{name}")) {
        Some(Row {
            checks: [check], ..
        }) if Analysis::from_str(name).is_err() => Ok(*check),
        _ => Analysis::from_str(name).map_err(|error| misnamed(&error, name, Analysis::names())),
    };
    let model = |name| {
        ModelKind::from_str(name).map_err(|error| misnamed(&error, name, ModelKind::names()))
    };
    let asked = Criteria {
        model: (options.model.as_deref().map(model).transpose()?).map(ModelOptions::new),
        analyses: options.checks.iter().map(check).collect::<Result<_>>()?,
        ..Criteria::default()
    };
    let criteria = match &history.header.run {
        _ if asked != Criteria::default() => Some(asked),
        Some(run) => Some(Criteria::of_run(&run.system, &run.workload, &run.model)?),
        None => None,
    };
    Ok(criteria.map(|criteria| (criteria, None)))
}

fn of_row(row: &Row) -> Result<Criteria> {
    let mut criteria = Criteria::default();
    criteria.judge_as(row);
    match row.is_judged() {
        true => Ok(criteria),
        false => Err(
            Error::usage(format!("Whitewater lacks the checker of {row}"))
                .with_hint("--model, --check or --model-program, if you know what the test asks"),
        ),
    }
}

fn unsaid(source: &Source<'_>, history: &History) -> Error {
    let file = source.file.display();
    let models = Vec::from_iter(ModelKind::names()).join(", ");
    let hint = match history.events.has_real_time() {
        true => format!("--model with one of {models}; or --workload, or --check"),
        false => records::UNTIMED_HINT.to_owned(),
    };
    Error::usage(format!("{file} does not say which model to check")).with_hint(hint)
}

fn unknown_workload(name: &str) -> Error {
    let rows = foreign::ALL.iter().filter(|row| row.is_judged());
    let own = workloads::kinds::names().into_iter().map(str::to_owned);
    let names = Vec::from_iter(own.chain(rows.clone().map(Row::to_string)));
    let error = format!(
        "unknown workload `{name}`, expected one of {}",
        names.join(", ")
    );
    let known = names.iter().map(String::as_str);
    misnamed(&error, name, known.chain(rows.map(|row| row.names[0])))
}

/// Points to the option that knows a name, or else to the name that it is a slip for.
fn misnamed<'a>(error: &impl Display, name: &str, known: impl Iterator<Item = &'a str>) -> Error {
    let option = match name {
        _ if Analysis::from_str(name).is_ok() => "check",
        _ if ModelKind::from_str(name).is_ok() => "model",
        _ if foreign::find(name).is_some() => "workload",
        // `or-set` is no slip for `set`, nor for `g-set`.
        _ => {
            let is_variant = |it: &str| name.contains(&format!("{it}-")) || name.ends_with(it);
            let is_near = |it: &&str| it.get(..1) == name.get(..1) && !is_variant(it);
            return suggest(error, name, known.filter(is_near));
        }
    };
    Error::usage(error).with_hint(format!("--{option} {name}"))
}

/// Parses a consistency model, also under the other names that Elle has for it.
fn consistency(name: &str) -> Result<Consistency> {
    let known = Consistency::all().map(Consistency::as_str);
    Consistency::from_str(name).map_err(|error| suggest(&error, name, known))
}

/// Returns true if a missing key reads as the empty string, as in Porcupine's histories. Those are
/// EDN, and which of the two formats is detected depends on the layout, so the reads decide.
fn has_blank_keys(history: &History, format: Format) -> bool {
    let (operations, events) = (history.operations(), &history.events);
    let (get, blank) = (events.symbol("get"), events.find(&Value::from("")));
    let all = || (0..operations.len()).map(|number| operations.packed(number));
    let gets = || all().filter(|one| Some(one.f) == get && one.outcome == Outcome::Ok);
    let found_nil = gets().any(|one| one.output.is_nil());
    let found_blank = gets().any(|one| Some(one.output) == blank);
    match format {
        Format::PorcupineKv => found_blank || !found_nil,
        _ => found_blank && !found_nil && !all().any(|one| Some(one.input) == blank),
    }
}
