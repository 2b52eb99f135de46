//! The bug zoo enables each raft-kv bug in turn and runs its recipe with successive seeds. It
//! measures whether and how quickly the harness finds bugs.
//!
//! Detection is probabilistic because it depends on how processes interleave.

mod drawn;
mod rows;

use std::collections::BTreeMap;
use std::path::Path;

use checkers::Verdict;
use checkers::results::Check;
use raft_kv::Bug;

use super::recipe::{self, Finding, Recipe};
use crate::interrupt::Interrupt;
use crate::judge::outcome::Outcome;
use crate::store::StoreError;
pub use rows::{Row, exit, render, render_junit};

/// The configuration of a bug search.
#[derive(Debug)]
pub struct Zoo<'a> {
    /// The bugs.
    pub bugs: &'a [Bug],
    /// Run the recipes without the bugs, once each, to see that a correct server is not blamed.
    pub correct: bool,
    /// The seed of each bug's first run. Each further run adds one.
    pub first_seed: u64,
    /// The maximum number of runs per bug.
    pub seeds_max: u64,
    /// The time budget per bug, in milliseconds.
    pub time_ms: u64,
    /// The parent of the run folders. Runs with findings are kept.
    pub folder: &'a Path,
}

/// The search method.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Method {
    /// Run each bug's recipe.
    Recipes,
    /// Run a campaign.
    Drawn,
    /// Run a campaign of single faults in which only the seed varies.
    DrawnFixed,
}

/// Searches for each bug with `method`, `jobs` bugs at a time. Returns rows in the bugs' order.
/// `options` are further options of `run`.
///
/// # Errors
/// Fails if a run folder cannot be created or removed.
pub(crate) fn search(
    zoo: &Zoo<'_>,
    method: Method,
    options: &[String],
    jobs: u64,
    interrupt: &Interrupt,
    on_row: &mut dyn FnMut(&Row),
) -> Result<Vec<Row>, StoreError> {
    let begin = |at: usize| match method {
        Method::Recipes => {
            let mut recipe = recipe_for(zoo, zoo.bugs[at]);
            recipe.options.extend_from_slice(options);
            Ok(recipe.begin(recipe::Status::NotAsKnown))
        }
        _ => drawn::begin(zoo, zoo.bugs[at], method == Method::DrawnFixed, options),
    };
    let mut rows = BTreeMap::new();
    let ended = &mut |at: usize, searched| {
        let row = Row::new(zoo.bugs[at], method, zoo.correct, searched);
        on_row(&row);
        rows.insert(at, row);
    };
    recipe::side_by_side(zoo.bugs.len(), jobs, zoo.folder, interrupt, &begin, ended)?;
    Ok(rows.into_values().collect())
}

fn recipe_for(zoo: &Zoo<'_>, bug: Bug) -> Recipe<'static> {
    let options = bug.recipe().options.split_whitespace();
    let planted = (!zoo.correct).then(|| ["--bug", bug.name()]);
    Recipe {
        options: options
            .chain(planted.into_iter().flatten())
            .map(str::to_owned)
            .collect(),
        schedule: bug.recipe().schedule,
        run_time_ms: None,
        first_seed: zoo.first_seed,
        runs_max: if zoo.correct { 1 } else { zoo.seeds_max },
        time_ms: zoo.time_ms,
        is_control: zoo.correct,
        keeps_failed_runs: false,
        judge: match zoo.correct {
            true => Box::new(judge_correct),
            false => Box::new(move |outcome| judge(outcome, bug)),
        },
    }
}

/// Judges a run with the bug. If the bug names a check or anomalies, the violation must match them.
/// A cluster that stays down, for example, is evidence of some bugs but not of others.
fn judge(outcome: &Outcome, bug: Bug) -> Finding {
    let judged = outcome.judged.iter();
    let found = judged.flat_map(|(_, it)| &it.report.checks).find(|check| {
        check.verdict == Verdict::Invalid
            && bug.found_by().is_none_or(|name| check.name == name)
            && names_any(check, bug.anomalies())
    });
    let (status, reason) = match found {
        Some(check) => (recipe::Status::AsKnown, check.reason.clone()),
        None => (recipe::Status::NotAsKnown, reason_of(outcome)),
    };
    Finding { status, reason }
}

/// Judges a run without the bug.
fn judge_correct(outcome: &Outcome) -> Finding {
    Finding {
        status: match outcome.verdict() {
            Verdict::Invalid => recipe::Status::NotAsKnown,
            _ => recipe::Status::AsKnown,
        },
        reason: reason_of(outcome),
    }
}

fn reason_of(outcome: &Outcome) -> Option<String> {
    outcome.judged.as_ref()?.1.report.reason.clone()
}

/// Returns whether the check found one of these anomalies, or the list is empty.
fn names_any(check: &Check, anomalies: &[&str]) -> bool {
    let mut found = check.findings.iter().flat_map(|found| &found.anomalies);
    anomalies.is_empty() || found.any(|one| one.is_violation && anomalies.contains(&one.kind))
}

#[cfg(test)]
mod tests {
    use super::rows::Status;
    use super::*;
    use crate::exit::Exit;

    #[test]
    fn every_recipe_is_a_run_with_its_bug() {
        let zoo = Zoo {
            bugs: &Bug::ALL,
            correct: false,
            first_seed: 1,
            seeds_max: 1,
            time_ms: 1,
            folder: Path::new(""),
        };
        for bug in Bug::ALL {
            let recipe = recipe_for(&zoo, bug);
            let plan = recipe.plan(1).unwrap_or_else(|why| panic!("{bug}: {why}"));
            assert_eq!(plan.system.bugs, [bug.name()]);
            assert!(recipe.schedule.is_empty() || plan.faults.explicit, "{bug}");
        }
    }

    #[test]
    fn success_requires_every_bug_to_be_found() {
        let row = |status| Row {
            bug: "stale-read",
            breaks: "",
            source: "",
            options: "",
            schedule: None,
            status,
            reason: None,
            seed: None,
            runs: 1,
            elapsed_ms: 1,
            counterexample_operations: None,
            folder: None,
            text: None,
        };
        let exit_of = |statuses: &[Status]| {
            let rows: Vec<Row> = statuses.iter().map(|status| row(*status)).collect();
            exit(&rows, statuses.len())
        };
        use Status::{Blamed, Failed, Found, Missed, NotBlamed, Stopped, Unavailable};
        assert_eq!(exit_of(&[Found, Found]), Exit::Valid);
        assert_eq!(exit_of(&[Found, Unavailable]), Exit::Undecided);
        assert_eq!(exit_of(&[Found, Stopped]), Exit::Undecided);
        assert_eq!(exit_of(&[Unavailable, Failed]), Exit::NotRun);
        assert_eq!(exit_of(&[Failed, Missed]), Exit::Violation);
        assert_eq!(exit_of(&[NotBlamed, NotBlamed]), Exit::Valid);
        assert_eq!(exit_of(&[NotBlamed, Blamed]), Exit::Violation);
        assert_eq!(exit_of(&[]), Exit::NotRun);
    }
}
