//! Known behaviours of real systems, documented by their authors or shown by others. Each has a
//! recipe that must reproduce it. Controls must show no anomaly.
//!
//! These runs validate the harness: it must find known bugs to be trusted with unknown ones.

mod package;
mod table;

use std::path::Path;

use basics::{Context, Error, Result};
use checkers::Verdict;
use checkers::results::Check;

use serde_json::{Value as Json, json};

use super::recipe::rows::Row;
use super::recipe::{self, Finding, Recipe, Searched, Status};
use crate::interrupt::Interrupt;
use crate::judge::outcome::Outcome;
use crate::plan::format::SystemPlan;
use crate::plan::{PlanError, programs};
use crate::report::progress::inform;
use crate::store::StoreError;
use package::{Package, expand_home};
pub(crate) use table::render_list;
pub(crate) use table::{Behaviour, Expect, Table};

/// The configuration for reproducing known behaviours.
#[derive(Debug)]
pub(crate) struct Search<'a> {
    /// The table.
    pub table: &'a Table,
    /// The behaviours to run.
    pub behaviours: &'a [&'a Behaviour],
    /// The seed of each behaviour's first run. Each further run adds one.
    pub first_seed: u64,
    /// Overrides the table's number of runs.
    pub runs: Option<u64>,
    /// Overrides the table's run duration, in milliseconds.
    pub time_ms: Option<u64>,
    /// The parent of the run folders. Runs with findings are kept.
    pub folder: &'a Path,
}

/// Tries to reproduce each behaviour. A `binary` takes the place of its program, whatever its version.
///
/// # Errors
/// Fails if a run folder cannot be created or removed.
pub(crate) fn run(
    search: &Search<'_>,
    binary: Option<&Path>,
    interrupt: &Interrupt,
) -> Result<Vec<Row>, StoreError> {
    let all = search.behaviours;
    let begin = |at: usize| match binary.map_or_else(|| all[at].find_program(), |_| Ok(())) {
        Ok(()) => Ok(recipe_for(search, all[at], binary).begin(Status::Stopped)),
        Err(error) => Err(Finding::new(Status::Unavailable, error)),
    };
    let ended = &mut |at: usize, searched: Searched| {
        let row = Row {
            name: all[at].name.clone(),
            class: format!("{}.known", all[at].system),
            expected: all[at].expect.name(),
            label: searched.finding.status.name(),
            searched,
        };
        inform(format_args!("{row}"));
        row
    };
    recipe::side_by_side(all.len(), 1, search.folder, interrupt, &begin, ended)
}

/// Returns the result for a behaviour as JSON.
pub(crate) fn to_json(known: &Behaviour, row: &Row) -> Json {
    let Searched {
        finding,
        runs,
        elapsed_ms,
        ..
    } = &row.searched;
    known.with_fields([
        ("status", json!(finding.status)),
        (
            "reason",
            json!(finding.reason.as_deref().unwrap_or_default()),
        ),
        ("seed", json!(row.last().map(|run| run.seed))),
        ("made", json!(runs)),
        ("elapsed_ms", json!(elapsed_ms)),
        ("folder", json!(row.folder().map(Path::to_string_lossy))),
    ])
}

/// Returns a recipe as a schedule file. Its comments have the command of the first run.
pub(crate) fn render_recipe(
    search: &Search<'_>,
    known: &Behaviour,
    binary: Option<&Path>,
) -> Result<String> {
    let Recipe {
        mut options,
        schedule,
        ..
    } = recipe_for(search, known, binary);
    let (mut schedule, mut file) = (schedule.to_owned(), String::new());
    if let Some(path) = take_option(&mut options, "--schedule") {
        let read = std::fs::read_to_string(&path).or_usage(format!("failed to read {path}"));
        schedule = read.map_err(|why| why.with_hint("run this in a clone of Whitewater"))?;
    }
    if let Some(time_ms) = search.time_ms {
        take_option(&mut options, "--time");
        options.push(format!("--time={time_ms}ms"));
    }
    if !schedule.is_empty() {
        file = format!("Save this as {}.toml, and run:\n", known.name);
        options.extend(["--schedule".to_owned(), format!("{}.toml", known.name)]);
    }
    let options = shlex::try_join(options.iter().map(String::as_str)).map_err(Error::usage)?;
    let (about, seed, versions) = (&known.about, search.first_seed, known.versions());
    let head = format!(
        "{about}\nExpected: {}, with {versions}. Seen: {}\n{file}whitewater run {options} --seed {seed}",
        known.expect.name(),
        known.rate,
    );
    let comments = String::from_iter(head.lines().map(|line| format!("# {line}\n")));
    Ok(format!(
        "{}\n",
        format!("{comments}\n{schedule}").trim_end()
    ))
}

/// Removes an option, and returns its value.
fn take_option(words: &mut Vec<String>, option: &str) -> Option<String> {
    let at = words.windows(2).position(|it| it[0] == option)?;
    words.drain(at..at + 2).next_back()
}

fn recipe_for<'a>(search: &Search<'a>, known: &'a Behaviour, binary: Option<&Path>) -> Recipe<'a> {
    let mut options = Vec::from_iter(known.run_options().split_whitespace().map(expand_home));
    // It may be a third party's copy, which the table does not name.
    if let Some(fetched) = known.fetched()
        && let Some(at) = options.iter().position(|word| word == "--binary")
    {
        options[at + 1] = fetched.display().to_string();
    }
    if let Some(binary) = binary {
        take_option(&mut options, "--binary");
        take_option(&mut options, "--versions");
        options.extend(["--binary".to_owned(), binary.display().to_string()]);
    }
    Recipe {
        options,
        schedule: search.table.schedule(known),
        run_time_ms: search.time_ms,
        first_seed: search.first_seed,
        runs_max: search.runs.unwrap_or(known.runs),
        time_ms: u64::MAX,
        is_control: known.expect != Expect::Invalid,
        keeps_failed_runs: true,
        judge: Box::new(|outcome| known.judge(outcome)),
    }
}

impl Behaviour {
    /// Checks that this machine has the system in a version that is affected.
    fn find_program(&self) -> Result<()> {
        let absent = |why: String| Error::failed(why).with_hint(self.install());
        let undefined = |error: PlanError| absent(error.to_string());
        let mut system = SystemPlan::default();
        system
            .choose(&self.system_option(), Path::new(""))
            .map_err(undefined)?;
        let definition = system.definition().map_err(undefined)?;
        let binary = Package::of(&self.options).map(|package| {
            self.fetched()
                .ok_or_else(|| absent(format!("{} is not here", package.name)))
        });
        let found = programs::find(&definition, binary.transpose()?.as_deref(), system.here())
            .map_err(Error::failed)?;
        programs::find_others(&definition, system.here()).map_err(Error::failed)?;
        if self.is_fixed_in(&found) {
            return Err(Error::failed(format!(
                "{} {} is here, and {} is needed: it is fixed there",
                self.system,
                found.version.unwrap_or_default(),
                self.versions()
            )));
        }
        Ok(())
    }

    /// Compares a run with the expected behaviour.
    fn judge(&self, outcome: &Outcome) -> Finding {
        let Some((_, judged)) = &outcome.judged else {
            return Finding::new(Status::Failed, "nothing was checked");
        };
        let report = &judged.report;
        let check = report.checks.iter().find(|check| check.name == self.check);
        let (verdict, reason) = match (check, &*self.check) {
            (_, "") => (outcome.verdict(), &report.reason),
            (Some(check), _) => (check.verdict, &check.reason),
            (None, name) => {
                return Finding::new(Status::Undecided, format!("there was no check {name}"));
            }
        };
        let reason = match (reason, verdict) {
            (Some(reason), _) => reason.clone(),
            (None, verdict) => format!("{} operations: {}", report.operations, verdict.as_str()),
        };
        let status = self.status_of(verdict, check);
        let named = self.some.iter().chain(&self.none);
        let counts: Vec<String> = named
            .map(|name| format!("{} {name}", counted(check, name)))
            .collect();
        let reason = match counts.is_empty() || reason.starts_with(&counts.join(", ")) {
            true => reason,
            false => format!("{} ({reason})", counts.join(", ")),
        };
        Finding::new(status, reason)
    }

    /// Compares a verdict and the check's counters with the expected ones.
    fn status_of(&self, verdict: Verdict, check: Option<&Check>) -> Status {
        let are_as_known = self.some.iter().all(|name| counted(check, name) > 0)
            && self.none.iter().all(|name| counted(check, name) == 0);
        match (self.expect, verdict) {
            (_, Verdict::Unknown) => Status::Undecided,
            (Expect::Valid, Verdict::Valid)
            | (Expect::Invalid, Verdict::Invalid)
            | (Expect::Without, _)
                if are_as_known =>
            {
                Status::AsKnown
            }
            _ => Status::NotAsKnown,
        }
    }
}

/// Returns a check's named counter, or 0 if the check or counter is missing.
fn counted(check: Option<&Check>, name: &str) -> u64 {
    let findings = check.iter().filter_map(|check| check.findings.as_ref());
    let mut counts = findings.flat_map(|findings| &findings.counts);
    let found = counts.find(|(known, _)| *known == name);
    found.map_or(0, |(_, count)| *count)
}

#[cfg(test)]
mod tests;
