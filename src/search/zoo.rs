//! The bug zoo enables each raft-kv bug in turn and runs its recipe with successive seeds. It
//! measures whether and how quickly the harness finds bugs.
//!
//! Detection is probabilistic because it depends on how processes interleave.

mod drawn;

use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::mpsc;
use std::thread;
use std::time::{Duration, Instant};

use checkers::{Check, Verdict};
use faults::Kind;
use raft_kv::{Bug, Recipe};
use serde::Serialize;

use crate::exit::Exit;
use crate::interrupt::Interrupt;
use crate::judge::outcome::Outcome;
use crate::plan::{self, Plan};
use crate::store::StoreError;
use crate::units::ms;

/// The approximate time that a run needs beyond its duration. Another run starts only if both fit
/// the remaining time.
const OVERHEAD: Duration = Duration::from_secs(5);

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

/// How the search for a bug ended.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Status {
    /// A run violated the property that the bug breaks.
    Found,
    /// No run found the bug within the limits.
    Missed,
    /// No violation was reported for the correct server.
    NotBlamed,
    /// A violation was reported for the correct server.
    Blamed,
    /// This machine or version lacks a capability that the bug needs.
    Unavailable,
    /// A run failed to start or finish.
    Failed,
    /// The user interrupted the search.
    Stopped,
}

impl Status {
    /// Returns the display name.
    pub fn name(self) -> &'static str {
        match self {
            Status::Found => "found",
            Status::Missed => "MISSED",
            Status::NotBlamed => "not blamed",
            Status::Blamed => "BLAMED",
            Status::Unavailable => "unavailable",
            Status::Failed => "FAILED",
            Status::Stopped => "stopped",
        }
    }
}

/// The result for one bug.
#[derive(Debug, Clone, Serialize)]
pub struct Row {
    /// The bug.
    pub bug: &'static str,
    /// The property that it breaks.
    pub breaks: &'static str,
    /// Where it was described or found.
    pub source: &'static str,
    /// The options of the runs.
    pub options: &'static str,
    /// The explicit fault schedule in plan syntax, or `None` if it was generated.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub schedule: Option<&'static str>,
    /// The outcome.
    pub status: Status,
    /// The violation, or why the bug was not found.
    pub reason: Option<String>,
    /// The seed with which it was found.
    pub seed: Option<u64>,
    /// How many runs were made.
    pub runs: u64,
    /// How long all of them took, in milliseconds.
    pub elapsed_ms: u64,
    /// The number of operations in the counterexample.
    pub counterexample_operations: Option<usize>,
    /// The folder of the run that found it.
    pub folder: Option<PathBuf>,
    /// The verdict as text.
    #[serde(skip)]
    pub text: Option<String>,
}

/// Looks for each of the bugs.
///
/// # Errors
/// Fails if a run folder cannot be created or removed.
pub fn run(
    zoo: &Zoo<'_>,
    interrupt: &Interrupt,
    on_row: &mut dyn FnMut(&Row),
) -> Result<Vec<Row>, StoreError> {
    search(zoo, Method::Recipes, 1, interrupt, on_row)
}

/// Searches for each bug with `method`, `jobs` bugs at a time. Returns rows in the bugs' order.
///
/// # Errors
/// Fails if a run folder cannot be created or removed.
pub fn search(
    zoo: &Zoo<'_>,
    method: Method,
    jobs: u64,
    interrupt: &Interrupt,
    on_row: &mut dyn FnMut(&Row),
) -> Result<Vec<Row>, StoreError> {
    let next = AtomicUsize::new(0);
    let work = |done: mpsc::Sender<_>| {
        while let Some(&bug) = zoo.bugs.get(next.fetch_add(1, Ordering::Relaxed)) {
            let row = match method {
                Method::Recipes => look_for(zoo, bug, interrupt),
                _ => drawn::look_for(zoo, bug, method == Method::DrawnFixed, interrupt),
            };
            let is_last = row.is_err() || interrupt.asked();
            if done.send(row).is_err() || is_last {
                break;
            }
        }
    };
    let mut rows = thread::scope(|scope| {
        let (done, rows) = mpsc::channel();
        for done in std::iter::repeat_n(done, jobs as usize) {
            scope.spawn(|| work(done));
        }
        rows.iter()
            .map(|row| row.inspect(&mut *on_row))
            .collect::<Result<Vec<Row>, _>>()
    })?;
    rows.sort_by_key(|row| zoo.bugs.iter().position(|bug| bug.name() == row.bug));
    Ok(rows)
}

/// Returns the exit code: success if all bugs were found, undecided if some could not be tested.
pub fn exit(rows: &[Row], asked: usize) -> Exit {
    let has = |status| rows.iter().any(|row| row.status == status);
    match () {
        () if has(Status::Missed) || has(Status::Blamed) => Exit::Violation,
        () if has(Status::Failed) || rows.is_empty() => Exit::NotRun,
        () if has(Status::Unavailable) || has(Status::Stopped) || rows.len() < asked => {
            Exit::Undecided
        }
        () => Exit::Valid,
    }
}

fn look_for(zoo: &Zoo<'_>, bug: Bug, interrupt: &Interrupt) -> Result<Row, StoreError> {
    let start = Instant::now();
    let recipe = bug.recipe();
    let mut row = Row::new(bug, recipe.options);
    row.schedule = (!recipe.schedule.is_empty()).then_some(recipe.schedule);
    if let Some(kinds) = missing_kinds(&recipe) {
        row.status = Status::Unavailable;
        row.reason = Some(format!("this version has no fault {kinds}"));
        return Ok(row);
    }
    let limit = Duration::from_millis(zoo.time_ms);
    let runs_max = if zoo.correct { 1 } else { zoo.seeds_max };
    for seed in (zoo.first_seed..).take(usize::try_from(runs_max).unwrap_or(usize::MAX)) {
        let plan = match plan_of(&recipe, (!zoo.correct).then_some(bug), seed) {
            Ok(plan) => plan,
            Err(why) => {
                row.status = Status::Failed;
                row.reason = Some(why);
                break;
            }
        };
        let needed = Duration::from_millis(plan.duration_ms) + OVERHEAD;
        if row.runs > 0 && limit.saturating_sub(start.elapsed()) < needed {
            break;
        }
        let outcome = crate::run::run(&plan, zoo.folder, interrupt, &mut |_| {})?;
        row.runs += 1;
        let over = match zoo.correct {
            true => row.judge_correct(&outcome),
            false => row.judge(&outcome, bug),
        };
        if interrupt.asked() && matches!(row.status, Status::Missed | Status::NotBlamed) {
            row.status = Status::Stopped;
        }
        if row.folder.is_none() {
            outcome.folder.remove()?;
        }
        if over || interrupt.asked() {
            break;
        }
    }
    row.elapsed_ms = ms(start.elapsed());
    Ok(row)
}

impl Row {
    fn new(bug: Bug, options: &'static str) -> Self {
        Row {
            bug: bug.name(),
            breaks: bug.breaks().name(),
            source: bug.source(),
            options,
            schedule: None,
            status: Status::Missed,
            reason: None,
            seed: None,
            runs: 0,
            elapsed_ms: 0,
            counterexample_operations: None,
            folder: None,
            text: None,
        }
    }

    /// Records a run with the bug and returns whether the search is over. If the bug names a check
    /// or anomalies, the violation must match them. A cluster that stays down, for example, is
    /// evidence of some bugs but not of others.
    fn judge(&mut self, outcome: &Outcome, bug: Bug) -> bool {
        if let Some(over) = self.record_failure(outcome) {
            return over;
        }
        let Some((_, judged)) = &outcome.judged else {
            return false;
        };
        let mut checks = judged.report.checks.iter();
        let found = checks.find(|check| {
            check.verdict == Verdict::Invalid
                && bug.found_by().is_none_or(|name| check.name == name)
                && names_any(check, bug.anomalies())
        });
        match found {
            Some(check) => {
                self.status = Status::Found;
                self.reason.clone_from(&check.reason);
                self.keep(outcome);
                true
            }
            None => {
                self.reason.clone_from(&judged.report.reason);
                false
            }
        }
    }

    /// Records a run without the bug.
    fn judge_correct(&mut self, outcome: &Outcome) -> bool {
        if let Some(over) = self.record_failure(outcome) {
            return over;
        }
        self.reason = outcome
            .judged
            .as_ref()
            .and_then(|(_, judged)| judged.report.reason.clone());
        match outcome.verdict() {
            Verdict::Invalid => {
                self.status = Status::Blamed;
                self.keep(outcome);
            }
            _ => self.status = Status::NotBlamed,
        }
        true
    }

    /// Returns `Some(true)`, which stops the search, if the run failed without a violation.
    fn record_failure(&mut self, outcome: &Outcome) -> Option<bool> {
        let failure = outcome.failure.as_ref()?;
        if outcome.verdict() == Verdict::Invalid {
            return None;
        }
        self.reason = Some(failure.text.clone());
        self.status = match failure.is_unavailable {
            true => Status::Unavailable,
            false => Status::Failed,
        };
        Some(true)
    }

    fn keep(&mut self, outcome: &Outcome) {
        self.seed = Some(outcome.plan.seed);
        self.folder = Some(outcome.folder.path().to_owned());
        self.text = outcome.text();
        if let Some((_, judged)) = &outcome.judged {
            let counterexample = judged.report.counterexample.as_ref();
            self.counterexample_operations = counterexample.map(|found| found.core.len());
        }
    }
}

/// Returns whether the check found one of these anomalies, or the list is empty.
fn names_any(check: &Check, anomalies: &[&str]) -> bool {
    let mut found = check.findings.iter().flat_map(|found| &found.anomalies);
    anomalies.is_empty() || found.any(|one| one.is_violation && anomalies.contains(&one.kind))
}

/// Returns the recipe's fault kinds that this version lacks, if any.
fn missing_kinds(recipe: &Recipe) -> Option<String> {
    let words: Vec<&str> = recipe.options.split_whitespace().collect();
    let typed = words.windows(2).filter(|pair| pair[0] == "--faults");
    let typed = typed.flat_map(|pair| pair[1].split(','));
    let typed = typed.map(|word| word.split(':').next().unwrap_or(word).to_owned());
    let table: toml::Table = recipe.schedule.parse().unwrap_or_default();
    let entries = table.get("schedule").and_then(toml::Value::as_array);
    let scheduled = entries.into_iter().flatten();
    let scheduled = scheduled.filter_map(|entry| Some(entry.get("fault")?.as_str()?.to_owned()));
    let is_known = |word: &String| word == "none" || word.parse::<Kind>().is_ok();
    let mut missing: Vec<String> = typed
        .chain(scheduled)
        .filter(|word| !is_known(word))
        .collect();
    missing.sort_unstable();
    missing.dedup();
    (!missing.is_empty()).then(|| missing.join(", "))
}

/// Builds a plan from a recipe's options.
fn plan_of(recipe: &Recipe, bug: Option<Bug>, seed: u64) -> Result<Plan, String> {
    let mut typed: Vec<&str> = recipe.options.split_whitespace().collect();
    if let Some(bug) = bug {
        typed.extend(["--bug", bug.name()]);
    }
    plan::of_options(&typed, recipe.schedule, None, seed)
}

/// Renders the results as a table.
pub fn render(rows: &[Row]) -> String {
    let mut text = String::from(
        "| bug | | by seed | runs | seconds | operations in the counterexample | options |\n\
         |---|---|---|---|---|---|---|\n",
    );
    let or_nothing = |number: Option<String>| number.unwrap_or_default();
    for row in rows {
        text += &format!(
            "| `{}` | {} | {} | {} | {:.0} | {} | {} |\n",
            row.bug,
            row.status.name(),
            or_nothing(row.seed.map(|seed| seed.to_string())),
            row.runs,
            row.elapsed_ms as f64 / 1e3,
            or_nothing(row.counterexample_operations.map(|count| count.to_string())),
            match row.schedule {
                Some(_) => format!("`{}`, faults by hand", row.options),
                None => format!("`{}`", row.options),
            },
        );
    }
    let count = |status| rows.iter().filter(|row| row.status == status).count();
    let blameless = count(Status::NotBlamed) + count(Status::Blamed) > 0;
    let (good, bad) = match blameless {
        true => (Status::NotBlamed, Status::Blamed),
        false => (Status::Found, Status::Missed),
    };
    text += &format!(
        "\n{} {}, {} {}, {} unavailable, {} failed, in {:.0} s\n",
        count(good),
        good.name(),
        count(bad),
        bad.name().to_lowercase(),
        count(Status::Unavailable),
        count(Status::Failed),
        rows.iter().map(|row| row.elapsed_ms).sum::<u64>() as f64 / 1e3
    );
    let mut times: Vec<_> = rows
        .iter()
        .map(|row| (row.status != Status::Found, row.elapsed_ms))
        .collect();
    times.sort_unstable();
    if let (Some((false, median_ms)), 3..) = (times.get(times.len() / 2), times.len()) {
        text += &format!("median time to a bug: {:.0} s\n", *median_ms as f64 / 1e3);
    }
    let is_notable = |row: &&Row| match row.status {
        Status::Found => false,
        Status::NotBlamed => row.reason.is_some(),
        _ => true,
    };
    for row in rows.iter().filter(is_notable) {
        let reason = row.reason.as_deref().unwrap_or("every run was valid");
        text += &format!("{}: {}: {reason}\n", row.bug, row.status.name());
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_recipe_is_a_run_with_its_bug() {
        for bug in Bug::ALL {
            let recipe = bug.recipe();
            assert_eq!(missing_kinds(&recipe), None, "{bug}");
            let plan = plan_of(&recipe, Some(bug), 1);
            let plan = plan.unwrap_or_else(|why| panic!("{bug}: {why}"));
            assert_eq!(plan.system.bugs, [bug.name()]);
            assert!(recipe.schedule.is_empty() || plan.faults.explicit, "{bug}");
        }
    }

    #[test]
    fn unknown_faults_in_a_recipe_are_listed() {
        let recipe = Recipe {
            options: "--faults kill,sunspots:3",
            schedule: "[[schedule]]\nat = \"1s\"\nfault = \"gremlins\"\n",
        };
        let missing = missing_kinds(&recipe);
        assert_eq!(missing.as_deref(), Some("gremlins, sunspots"));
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
