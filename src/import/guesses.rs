//! Lists the other readings that a file leaves open: of its order, its outcomes and its values.

mod order;

use std::collections::HashSet;

use basics::shell_word;
use checkers::Verdict::{self, Invalid, Valid};
use checkers::analyses::Analysis;
use checkers::models::ModelKind;
use checkers::results::Report;
use histories::records::Guess;
use histories::{Event, FailedCas, Format, History, Operation, Outcome, Tuples, Value};

use super::choice::{Choice, joins_texts};
use super::options::{CheckOptions, FailedCasArg, KeysArg};
use super::readings::{Change, Reading};
use super::records::TimeUnit;
use super::{dialects, initial};

fn reading(
    overturns: impl Into<Option<Verdict>>,
    condition: String,
    hint: String,
    change: Change,
) -> Reading {
    Reading {
        condition,
        hint,
        overturns: overturns.into(),
        change,
    }
}

fn option(change: impl Fn(&mut CheckOptions) + 'static) -> Change {
    Change::Options(Box::new(change))
}

/// Changes the operations, and keeps the notes of the nemesis.
fn rewrite(change: impl Fn(&mut [Operation]) + 'static) -> Change {
    Change::History(Box::new(move |history| {
        let (mut operations, notes) = (
            history.operations().to_vec(),
            Vec::from_iter(history.events.nemesis()),
        );
        let finals = HashSet::<_>::from_iter(history.operations().finals());
        let are_final = Vec::from_iter(
            operations
                .iter()
                .map(|it| finals.contains(&it.invoked.index)),
        );
        change(&mut operations);
        history.replace_operations(&operations);
        if !finals.is_empty() {
            let finals = operations
                .iter()
                .zip(are_final)
                .filter(|(_, is_final)| *is_final);
            history.mark_finals(&finals.map(|(it, _)| it.invoked.index).collect());
        }
        let last = history
            .events
            .last()
            .map_or((0, 0), |it| (it.index, it.time_ns));
        for (index, note) in (last.0 + 1..).zip(notes) {
            history.events.push(Event {
                index,
                time_ns: last.1,
                ..note
            });
        }
    }))
}

/// Returns true if a violation may be excused, and so must not be announced early.
pub(crate) fn may_excuse(choice: &Choice) -> bool {
    let origin = choice.origin.as_deref();
    choice.form.may_be_joined
        || !choice.form.has_invocations
        || origin.is_some_and(|it| {
            it.files.len() > 1
                || it
                    .guesses
                    .iter()
                    .any(|it| !matches!(it, Guess::TimeUnit { .. }))
        })
}

/// Returns the readings that may change this report. A run's own history has none.
pub(crate) fn open(
    history: &History,
    choice: &Choice,
    options: &CheckOptions,
    report: &Report,
) -> Vec<Reading> {
    if history.header.run.is_some() {
        return Vec::new();
    }
    let guesses = choice.origin.iter().flat_map(|origin| &origin.guesses);
    let mut readings =
        Vec::from_iter(guesses.filter_map(|guess| of_reader(guess, choice, options)));
    readings.extend(order::open(history, choice, options, report));
    if choice.form.tuples == Tuples::Perhaps
        && choice.criteria.model.is_some()
        && choice.row.is_none()
    {
        let (condition, hint) = (
            "if the lists of two are tuples [key value]",
            "--keys tuple if they are, or else --keys field",
        );
        readings.push(reading(
            None,
            condition.to_owned(),
            hint.to_owned(),
            option(|it| it.keys = KeysArg::Tuple),
        ));
    }
    readings.extend(conditional_deletes(history, choice, options));
    match report.verdict {
        Valid => readings.extend(unseen(history, choice, report)),
        Invalid => {
            readings.extend(failed_cas(history, choice, options, report));
            readings.extend(numbers(history, choice, options));
            readings.extend(initial_values(history, choice, report));
        }
        Verdict::Unknown => readings.clear(),
    }
    readings
}

fn of_reader(guess: &Guess, choice: &Choice, options: &CheckOptions) -> Option<Reading> {
    let status = |rule: String| option(move |it| it.records.statuses.insert(0, rule.clone()));
    let either = |one: String, other: String| format!("{one} if so, or else {other}");
    let with = |name: &str, rule: String| format!("--{name} {}", shell_word(rule));
    Some(match guess.clone() {
        Guess::Unread(path, indexes) => {
            let indexes = HashSet::<_>::from_iter(indexes);
            let hint = format!(
                "--field error={0} if it reports errors, or --field ignore={0} if it cannot change a result",
                shell_word(&path)
            );
            let doubt = rewrite(move |all| {
                all.iter_mut()
                    .filter(|it| indexes.contains(&it.invoked.index))
                    .for_each(dialects::doubt)
            });
            reading(
                Invalid,
                format!("if the field {path} says that its operations do not count"),
                hint,
                doubt,
            )
        }
        Guess::Echo(name) if choice.criteria.has_model(ModelKind::Counter) => {
            let rule = format!("{name}=add-and-get");
            let hint = format!(
                "--op {0}=add-and-get if so, or else --op {0}=add",
                shell_word(&name)
            );
            let change = option(move |it| it.records.operations.push(rule.clone()));
            reading(
                Valid,
                format!("if each {name} returns the new total"),
                hint,
                change,
            )
        }
        Guess::Echo(_) => return None,
        Guess::Timeout(word) => {
            let hint = either(
                with("status", format!("{word}=ok")),
                with("status", format!("{word}=unknown")),
            );
            reading(
                Valid,
                format!("if the status {word} is the system's answer"),
                hint,
                status(format!("{word}=ok")),
            )
        }
        Guess::UnusedFlag => {
            let [checked, unused] =
                ["missing", "ok"].map(|meaning| format!("delete:not found={meaning}"));
            let hint = either(with("status", checked.clone()), with("status", unused));
            reading(
                Valid,
                "if a delete really did not find its key when it says so".to_owned(),
                hint,
                status(checked),
            )
        }
        Guess::EmptyValue => {
            let hint = either("--initial nil".to_owned(), "--initial '\"\"'".to_owned());
            reading(
                None,
                "if a cas without a new value deletes".to_owned(),
                hint,
                option(|it| it.initial = Some("nil".to_owned())),
            )
        }
        Guess::TtlUnit(path) => {
            let rule = format!("ttl-ms={path}");
            let hint = either(
                with("field", rule.clone()),
                with("field", format!("ttl-s={path}")),
            );
            reading(
                Invalid,
                format!("if {path} counts milliseconds"),
                hint,
                option(move |it| it.records.fields.push(rule.clone())),
            )
        }
        Guess::TimeUnit { has_fractions }
            if options.lease.is_some() || choice.origin.as_ref()?.has_lifetimes =>
        {
            let (overturns, unit, name) = match has_fractions {
                true => (Valid, TimeUnit::Ms, "milliseconds"),
                false => (Invalid, TimeUnit::S, "seconds"),
            };
            let hint = "--time-unit with ns, us, ms or s".to_owned();
            reading(
                overturns,
                format!("if its times count {name}"),
                hint,
                option(move |it| it.records.time_unit = Some(unit)),
            )
        }
        Guess::TimeUnit { .. } => return None,
        // The orders within each second are too many to try.
        Guess::Seconds(clock) => {
            let condition =
                "in the true order of logs that were merged by a clock of whole seconds";
            let hint = format!(
                "log fractions of a second; --field time={clock} takes the operations within one second for concurrent"
            );
            reading(Valid, condition.to_owned(), hint, Change::Unknowable)
        }
    })
}

/// The model `kv` has no use for the argument of a `delete`, which may be the value that it expects.
fn conditional_deletes(
    history: &History,
    choice: &Choice,
    options: &CheckOptions,
) -> Option<Reading> {
    let (events, is_named) = (
        &history.events,
        options
            .records
            .operations
            .iter()
            .any(|it| it.ends_with("=delete")),
    );
    let delete = events
        .symbol("delete")
        .filter(|_| choice.criteria.has_model(ModelKind::Kv) && !is_named)?;
    let is_given =
        |at: &usize| ![events.key(*at), histories::Packed::NIL].contains(&events.values()[*at]);
    let mut invocations = (0..events.len()).filter(|at| {
        events.fs()[*at] == delete && events.kinds()[*at] == histories::EventType::Invoke
    });
    invocations.find(is_given)?;
    let hint = "--op delete=delete-if-equal if so, or else --op delete=delete".to_owned();
    let change = rewrite(|all| {
        for one in all
            .iter_mut()
            .filter(|it| &*it.f == "delete" && !it.input.is_nil())
        {
            one.output = Value::Bool(one.output != false.into());
            (one.f, one.input) = (
                "cas".into(),
                Value::List(vec![one.input.clone(), Value::Nil]),
            );
        }
    });
    Some(reading(
        None,
        "if the value of a delete is its condition".to_owned(),
        hint,
        change,
    ))
}

/// Returns what a valid history may hide.
fn unseen(history: &History, choice: &Choice, report: &Report) -> Vec<Reading> {
    let findings = report.checks.iter().filter_map(|it| it.findings.as_ref());
    let mut counts = findings.flat_map(|it| &it.counts);
    let criteria = &choice.criteria;
    let assumes_leases = criteria.analyses.contains(&Analysis::Lock)
        && criteria.model.is_none()
        && criteria.leases.ttl_ms.is_none()
        && counts.any(|(name, count)| *name == "leases assumed" && *count > 0)
        && !history
            .operations()
            .iter()
            .any(|it| it.input.get("ttl_ms").is_some());
    let rows = [
        (
            history.torn,
            "with its last line, which is cut off",
            "remove that line if its writer was killed, or else get the whole file",
        ),
        (
            assumes_leases,
            "if the lock has no lease, for it was granted without a release",
            "--lease DURATION if it has one, or else --model mutex or fenced-lock",
        ),
    ];
    let rows = rows.into_iter().filter(|(applies, ..)| *applies);
    rows.map(|(_, condition, hint)| {
        reading(
            Valid,
            condition.to_owned(),
            hint.to_owned(),
            Change::Unknowable,
        )
    })
    .collect()
}

/// Returns the operations that contradict each other.
fn core(report: &Report) -> impl Iterator<Item = &Operation> {
    report
        .counterexample
        .iter()
        .flat_map(|it| &it.core)
        .map(|it| &it.operation)
}

/// A failed `cas` may not have seen another value.
fn failed_cas(
    history: &History,
    choice: &Choice,
    options: &CheckOptions,
    report: &Report,
) -> Option<Reading> {
    let is_refusal = |one: &Operation| {
        &*one.f == "cas" && one.outcome == Outcome::Ok && one.output == false.into()
    };
    (history.failed_cas == FailedCas::Observed
        && (report.counterexample.is_none() || core(report).any(is_refusal)))
    .then_some(())?;
    let hint = match (&choice.form.doubtful_error, options.failed_cas) {
        (Some(error), _) => format!(
            "--status {} with mismatch if that error says so, or else with fail",
            shell_word(format!("cas:{error}=MEANING"))
        ),
        (None, None) if choice.form.format == Format::JepsenLog && choice.row.is_none() => {
            "--failed-cas no-effect if so, or else --failed-cas observed".to_owned()
        }
        _ => return None,
    };
    let change = option(|it| it.failed_cas = Some(FailedCasArg::NoEffect));
    Some(reading(
        Invalid,
        "if a failed cas need not have found another value".to_owned(),
        hint,
        change,
    ))
}

/// A number may have been read in another form than it was written in.
fn numbers(history: &History, choice: &Choice, options: &CheckOptions) -> Option<Reading> {
    let criteria = &choice.criteria;
    let is_settled =
        options.numbers_by_value || options.numbers_as_written || criteria.program.is_some();
    // To a bank, the accounts 1 and "1" are the same.
    (!is_settled && !criteria.is_of_bank() && !joins_texts(history, criteria)).then_some(())?;
    let (found, written) = history.other_form()?;
    let hint = "--numbers-by-value if so, or else --numbers-as-written".to_owned();
    Some(reading(
        Invalid,
        format!("if {found} and {written} are equal"),
        hint,
        option(|it| it.numbers_by_value = true),
    ))
}

/// Registers may start as 0 or as the empty string.
pub(super) fn initial_values(history: &History, choice: &Choice, report: &Report) -> Vec<Reading> {
    let starts = initial::plausible(history, choice, &Vec::from_iter(core(report)));
    let readings = starts.into_iter().map(|start| {
        let text = start.to_string();
        let given = format!("--initial {}", shell_word(&text));
        let hint =
            format!("{given} if that is the value before the first write, or else --initial nil");
        reading(
            None,
            format!("with {given}"),
            hint,
            option(move |it| it.initial = Some(text.clone())),
        )
    });
    readings.collect()
}
