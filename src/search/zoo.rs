//! The bug zoo enables each raft-kv bug in turn and runs its recipe with successive seeds. It
//! measures whether and how quickly the harness finds bugs.
//!
//! Detection is probabilistic because it depends on how processes interleave.

mod drawn;

use std::path::Path;

use checkers::Verdict;
use checkers::results::Check;
use raft_kv::Bug;

use serde_json::{Value as Json, json};

use super::recipe::rows::Row;
use super::recipe::{self, Finding, Recipe, Searched, Status};
use crate::interrupt::Interrupt;
use crate::judge::outcome::Outcome;
use crate::report::progress::inform;
use crate::store::StoreError;

/// The configuration of a bug search.
#[derive(Debug)]
pub(crate) struct Zoo<'a> {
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
    /// How to search.
    pub method: Method,
}

/// The search method.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Method {
    /// Run each bug's recipe.
    Recipes,
    /// Run a campaign.
    Drawn,
    /// Run a campaign of single faults in which only the seed varies.
    DrawnFixed,
}

/// Searches for each bug, `jobs` bugs at a time. Returns rows in the bugs' order.
/// `options` are further options of `run`.
///
/// # Errors
/// Fails if a run folder cannot be created or removed.
pub(crate) fn search(
    zoo: &Zoo<'_>,
    options: &[String],
    jobs: u64,
    interrupt: &Interrupt,
) -> Result<Vec<Row>, StoreError> {
    let begin = |at: usize| match zoo.method {
        Method::Recipes => {
            let mut recipe = recipe_for(zoo, zoo.bugs[at]);
            recipe.options.extend_from_slice(options);
            Ok(recipe.begin(Status::NotAsKnown))
        }
        _ => drawn::begin(zoo, zoo.bugs[at], zoo.method == Method::DrawnFixed, options),
    };
    let ended = &mut |at: usize, searched: Searched| {
        let row = Row {
            name: zoo.bugs[at].name().to_owned(),
            class: "raft-kv.zoo".to_owned(),
            expected: if zoo.correct { "valid" } else { "invalid" },
            label: match (searched.finding.status, zoo.correct) {
                (Status::AsKnown, false) => "found",
                (Status::NotAsKnown, false) => "MISSED",
                (Status::AsKnown, true) => "not blamed",
                (Status::NotAsKnown, true) => "BLAMED",
                (other, _) => other.name(),
            },
            searched,
        };
        inform(format_args!("{row}"));
        row
    };
    recipe::side_by_side(zoo.bugs.len(), jobs, zoo.folder, interrupt, &begin, ended)
}

/// Returns the result for a bug as JSON.
pub(crate) fn to_json(zoo: &Zoo<'_>, bug: Bug, row: &Row) -> Json {
    let (options, schedule) = match zoo.method {
        Method::Recipes => (bug.recipe().options, bug.recipe().schedule),
        Method::Drawn | Method::DrawnFixed => (bug.topic(), ""),
    };
    let evidence = row.last().filter(|run| run.folder.is_some());
    let mut fields = json!({
        "bug": bug.name(),
        "breaks": bug.breaks().name(),
        "source": bug.source(),
        "options": options,
        "status": row.label.to_lowercase().replace(' ', "-"),
        "reason": row.searched.finding.reason,
        "seed": evidence.map(|run| run.seed),
        "runs": row.searched.runs,
        "elapsed_ms": row.searched.elapsed_ms,
        "counterexample_operations": evidence.and_then(|run| run.counterexample_operations),
        "folder": row.folder().map(Path::to_string_lossy),
    });
    if !schedule.is_empty() {
        fields["schedule"] = schedule.into();
    }
    fields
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
        Some(check) => (Status::AsKnown, check.reason.clone()),
        None => (Status::NotAsKnown, reason_of(outcome)),
    };
    Finding { status, reason }
}

/// Judges a run without the bug.
fn judge_correct(outcome: &Outcome) -> Finding {
    Finding {
        status: match outcome.verdict() {
            Verdict::Invalid => Status::NotAsKnown,
            _ => Status::AsKnown,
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
    use super::*;

    #[test]
    fn every_recipe_is_a_run_with_its_bug() {
        let zoo = Zoo {
            bugs: &Bug::ALL,
            correct: false,
            first_seed: 1,
            seeds_max: 1,
            time_ms: 1,
            folder: Path::new(""),
            method: Method::Recipes,
        };
        for bug in Bug::ALL {
            let recipe = recipe_for(&zoo, bug);
            let plan = recipe.plan(1).unwrap_or_else(|why| panic!("{bug}: {why}"));
            assert_eq!(plan.system.bugs, [bug.name()]);
            assert!(recipe.schedule.is_empty() || plan.faults.explicit, "{bug}");
        }
    }
}
