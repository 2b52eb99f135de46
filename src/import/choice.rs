//! Turns the options of `check` and what a history says of itself into criteria.

use std::str::FromStr;

use basics::{Error, Named, Result};
use checkers::analyses::Analysis;
use checkers::models::{ModelKind, ModelOptions};
use checkers::{Consistency, NilReads};
use histories::{Format, History, Outcome, Tuples, Value};
use workloads::Workload;

use super::options::{KeysArg, NilReadsArg};
use super::{balances, dialects, inference};
use crate::import::arguments;
use crate::import::input::{Form, Source, history_file, suggest};
use crate::plan::criteria::Criteria;
use crate::plan::named_models::bounds;

const BLANK_KEYS: &str = "a get returned \"\", which was never written, and none returned nil: keys \
                          start as \"\", as in Porcupine's histories (--initial nil overrides this)";

const PAIRS: &str =
    "the lists of two are taken for plain values (--keys tuple takes keys from them)";

const SEQUENTIAL: &str = "without invocations, the operations are taken to run one after the other";

/// Applies the options to the criteria, and adapts the history to them. Returns the criteria, and
/// notes on all that was assumed.
pub fn resolve(
    source: &Source<'_>,
    history: &mut History,
    form: Form,
) -> Result<(Criteria, Vec<String>)> {
    let (file, options) = (source.file.display(), source.options);
    let (mut criteria, explanation) = criteria(source, history)?;
    let models = options
        .consistency_models
        .iter()
        .map(|name| consistency(name));
    let models: Vec<Consistency> = models.collect::<Result<_, _>>()?;
    if !models.is_empty() {
        criteria.consistency = models;
    }
    if !criteria.consistency.is_empty() && !criteria.has_transactions() {
        return Err(Error::usage(
            "--consistency-model does nothing without the check list-append or rw-register",
        ));
    }
    super::settings::apply(options, &mut criteria)?;
    if let Some(initial) = options.initial.as_deref().map(initial_value).transpose()? {
        criteria.initial = Some(match options.numbers_by_value {
            true => initial.with_unified_numbers(),
            false => initial,
        });
    }
    if form.is_respelled && joins_texts(history, &criteria) {
        return Err(Error::usage(format!(
            "{file}: appends join texts, so \"007\" and 7.0 cannot count as 7"
        ))
        .with_hint(
            "leave out --numbers-by-value; to the model kv, 17 and \"17\" are equal anyway",
        ));
    }
    let is_sequential = !history.has_invocations();
    let mut notes = Vec::new();
    if history.header.run.is_none() {
        arguments::require(history, &criteria).map_err(|why| why.within(&file))?;
        let origin = dialects::Origin {
            is_stored: source.file.is_dir(),
            had_tuples: form.tuples == Tuples::Surely,
            may_have_tuples: options.keys == KeysArg::Auto,
        };
        notes = dialects::adapt(history, &criteria, origin).map_err(|why| why.within(&file))?;
        // Only Whitewater's own histories start with the bank workload's balances.
        if options.initial.is_none() && criteria.is_of_bank() {
            notes.extend(balances::infer(history, &mut criteria));
        }
    }
    let kind = criteria.model.as_ref().map(|model| model.kind);
    if kind == Some(ModelKind::FifoQueue) && history.expand_drains() {
        notes.push("each drain is judged as the dequeues it stands for".to_owned());
    }
    if matches!(options.nil_reads, NilReadsArg::Any) && !criteria.analyses.is_empty() {
        notes.push("--nil-reads applies only to a model, not to the checks".to_owned());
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
    for note in &notes {
        (source.remark)(format!("{file}: {note}"));
    }
    // These were printed when they were found.
    notes.splice(..0, explanation);
    notes.extend((form.tuples == Tuples::Perhaps).then(|| PAIRS.to_owned()));
    notes.extend(is_sequential.then(|| SEQUENTIAL.to_owned()));
    Ok((criteria, notes))
}

/// Returns true if the history's values are pieces of text, even those that look like numbers.
pub fn joins_texts(history: &History, criteria: &Criteria) -> bool {
    criteria.has_model(ModelKind::Kv) && history.events.symbol("append").is_some()
}

/// Returns the requested criteria, or else infers them from the header or the Jepsen store. Those
/// of a store come with an explanation.
pub fn criteria(source: &Source<'_>, history: &History) -> Result<(Criteria, Option<String>)> {
    let options = source.options;
    if let Some(name) = &options.workload {
        return Ok((of_workload(name, history)?, None));
    }
    let checks = options.checks.iter().map(|name| match jepsens(name) {
        Some(check) => Ok(check),
        None => Analysis::from_str(name).map_err(|error| suggest(&error, name, Analysis::names())),
    });
    let model = options.model.as_deref().map(model).transpose()?;
    let asked = Criteria {
        model: model.map(ModelOptions::new),
        analyses: checks.collect::<Result<_, _>>()?,
        ..Criteria::default()
    };
    match &history.header.run {
        _ if asked != Criteria::default() => Ok((asked, None)),
        Some(run) => Ok((
            Criteria::of_run(&run.system, &run.workload, &run.model)?,
            None,
        )),
        None if source.file.is_dir() => {
            let file = history_file(source.file)?;
            let (criteria, explanation) = inference::criteria(&file, history, options)?;
            (source.remark)(format!("{}: {explanation}", file.display()));
            Ok((criteria, Some(explanation)))
        }
        None => Err(Error::usage(format!(
            "{} does not say which model to check",
            source.file.display()
        ))
        .with_hint(format!(
            "--model with one of {}; or --workload, or --check",
            Vec::from_iter(ModelKind::names()).join(", ")
        ))),
    }
}

fn of_workload(name: &str, history: &History) -> Result<Criteria> {
    let own = workloads::kinds::named(name);
    // Our `append` has one list and the operations `append` and `read`. Jepsen's has transactions.
    let is_own = own.is_ok() && history.events.symbol("txn").is_none();
    if let Some(check) = jepsens(name).filter(|_| !is_own) {
        return Ok(Criteria {
            analyses: vec![check],
            ..Criteria::default()
        });
    }
    let own = own?;
    Criteria::of_workload(own.name(), own.model().unwrap_or_default())
}

/// Finds a check by Jepsen's name for it or for its workload.
fn jepsens(name: &str) -> Option<Analysis> {
    Analysis::ALL
        .iter()
        .copied()
        .find(|it| it.aliases().contains(&name))
}

fn model(name: &str) -> Result<ModelKind> {
    ModelKind::from_str(name).map_err(|error| {
        match Analysis::from_str(name).is_ok() || jepsens(name).is_some() {
            true => Error::usage(error).with_hint(format!("--check {name}")),
            false => suggest(&error, name, ModelKind::names()),
        }
    })
}

/// Parses a consistency model, also under the other names that Elle has for it.
fn consistency(name: &str) -> Result<Consistency> {
    Consistency::from_str(name).or_else(|error| match bounds(name) {
        Some((weaker, stronger)) if weaker == stronger => Ok(weaker),
        _ => Err(suggest(
            &error,
            name,
            Consistency::ALL.map(Consistency::as_str),
        )),
    })
}

fn initial_value(text: &str) -> Result<Value> {
    histories::edn::parse_value(text).map_err(|error| {
        Error::usage(format!("--initial {text}: {error}")).with_hint("e.g. 0, nil or {:x 0, :y 0}")
    })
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
