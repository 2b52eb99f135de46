//! Known behaviours of real systems, documented by their authors or shown by others. Each has a
//! recipe that must reproduce it. Controls must show no anomaly.
//!
//! These runs validate the harness: it must find known bugs to be trusted with unknown ones.

mod package;

use std::path::{Path, PathBuf};
use std::time::Instant;

use checkers::{Check, Verdict};
use serde::{Deserialize, Serialize};
use systems::parse;

use crate::exit::Exit;
use crate::interrupt::Interrupt;
use crate::judge::outcome::Outcome;
use crate::plan::programs::{self, Found};
use crate::plan::{self, Plan, PlanError, SystemPlan};
use crate::store::StoreError;
use crate::units::ms;
use package::{Package, expand_home};

/// The table that comes with Whitewater.
const TABLE: &str = include_str!("known/table.toml");

/// The table of known behaviours.
#[derive(Debug, Clone, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Table {
    /// The explicit fault schedules.
    pub schedules: Vec<NamedSchedule>,
    /// The behaviours.
    pub behaviours: Vec<Behaviour>,
}

/// An explicit fault schedule that behaviours can share.
#[derive(Debug, Clone, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct NamedSchedule {
    /// The name by which behaviours refer to it.
    pub name: String,
    /// `[[schedule]]` tables.
    pub toml: String,
}

/// A behaviour of a real system and the recipe that reproduces it.
#[derive(Debug, Clone, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub struct Behaviour {
    /// Its name.
    pub name: String,
    /// The affected system. It is built in unless `here` is set.
    pub system: String,
    /// The folder with the system's definition and `build` program, relative to the root of the
    /// Whitewater repository.
    #[serde(default)]
    pub here: String,
    /// A one-sentence description.
    pub about: String,
    /// The expected verdict.
    pub expect: Expect,
    /// The check that must give this verdict. If empty, the run's verdict is used.
    #[serde(default)]
    pub check: String,
    /// Counters of that check, such as `lost`, that must be nonzero.
    #[serde(default)]
    pub some: Vec<String>,
    /// Counters of that check that must be zero.
    #[serde(default)]
    pub none: Vec<String>,
    /// The first fixed version of each release line, oldest first: `3.4.25, 3.5.8`. Empty if all
    /// versions are affected.
    #[serde(default)]
    pub before: String,
    /// How often runs show it.
    pub rate: String,
    /// Where it was described or found.
    pub source: String,
    /// The options of `run`, other than `--system`.
    pub options: String,
    /// The schedule's name. Empty if faults are random or absent.
    #[serde(default)]
    pub schedule: String,
    /// The number of runs: a maximum for an anomaly, an exact count for a control.
    pub runs: u64,
}

/// The expected verdict.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Expect {
    /// A control: every run is valid.
    Valid,
    /// A control: the counters in `none` stay zero in every run. Other findings are allowed.
    Without,
    /// An anomaly: one of the runs is invalid.
    Invalid,
}

impl Expect {
    /// Returns the display name.
    pub fn name(self) -> &'static str {
        match self {
            Expect::Valid => "valid",
            Expect::Without => "without",
            Expect::Invalid => "invalid",
        }
    }
}

impl Table {
    /// Returns the built-in table.
    ///
    /// # Errors
    /// Fails only if the embedded table is malformed, which a test rules out.
    pub fn builtin() -> Result<Self, PlanError> {
        parse::toml(TABLE)
    }

    /// Looks up a behaviour by name.
    ///
    /// # Errors
    /// Fails if the name is unknown.
    pub fn by_name(&self, name: &str) -> Result<&Behaviour, PlanError> {
        let found = self.behaviours.iter().find(|known| known.name == name);
        found.ok_or_else(|| {
            let names = self.behaviours.iter().map(|known| &*known.name);
            PlanError::unknown("behaviour", name, names)
        })
    }

    fn schedule(&self, known: &Behaviour) -> &str {
        let named = self.schedules.iter().find(|one| one.name == known.schedule);
        named.map_or("", |named| &named.toml)
    }
}

impl Behaviour {
    /// Returns installation instructions, from the system definition or for the affected version's
    /// package.
    pub fn install(&self) -> String {
        let fetch =
            Package::of(&self.options).map(|_| format!("whitewater known --fetch {}", self.name));
        let build = (!self.here.is_empty())
            .then(|| format!("in a clone of Whitewater: {}/build", self.here));
        let steps: Vec<String> = fetch.into_iter().chain(build).collect();
        if !steps.is_empty() {
            return steps.join(", and ");
        }
        let definition = systems::builtin(&self.system);
        let install = definition.ok().and_then(|one| one.program.install.clone());
        install.unwrap_or_default()
    }

    /// Downloads the affected version if it is not cached, and returns its program's path. Returns
    /// `None` if the behaviour uses the installed program.
    ///
    /// # Errors
    /// Fails if the download fails or lacks the program.
    pub fn fetch(&self) -> Option<Result<PathBuf, String>> {
        let package = Package::of(&self.options)?;
        let program = || package.program(&self.options);
        let missing = || format!("{} has no such program", package.name);
        Some(match program() {
            Some(program) => Ok(program),
            None => package.fetch().and_then(|()| program().ok_or_else(missing)),
        })
    }

    /// Returns the value for `--system`: a name or a definition file.
    fn system_option(&self) -> String {
        match &*self.here {
            "" => self.system.clone(),
            folder => format!("{folder}/system.toml"),
        }
    }

    /// Describes the affected versions.
    fn versions(&self) -> String {
        match &*self.before {
            "" => "any version".to_owned(),
            before => format!("a version before {}", before.replace(", ", " or ")),
        }
    }

    /// Returns whether this version has the fix. Compares within its release line: 3.5.7 is newer
    /// than 3.4.25 but lacks the fix in 3.5.8.
    fn is_fixed_in(&self, found: &Found) -> bool {
        let fixed: Vec<&str> = self
            .before
            .split(", ")
            .filter(|it| !it.is_empty())
            .collect();
        let of_line = fixed.iter().find(|version| {
            let (line, _) = version.rsplit_once('.').unwrap_or((version, ""));
            let own = found.version.as_deref().unwrap_or_default();
            own.strip_prefix(line)
                .is_some_and(|rest| rest.starts_with('.'))
        });
        let decides = of_line.or(fixed.last());
        decides.is_some_and(|version| found.is_from(version))
    }

    /// Returns the options for `whitewater run`.
    pub fn run_options(&self) -> String {
        format!("--system {} {}", self.system_option(), self.options)
    }
}

/// The configuration for reproducing known behaviours.
#[derive(Debug)]
pub struct Search<'a> {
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

/// The outcome of reproducing a behaviour.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Status {
    /// The runs gave the expected result.
    AsKnown,
    /// A control was invalid, or no run showed the anomaly.
    NotAsKnown,
    /// The verdict was unknown.
    Undecided,
    /// This machine cannot run it.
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
            Status::AsKnown => "as known",
            Status::NotAsKnown => "NOT AS KNOWN",
            Status::Undecided => "undecided",
            Status::Unavailable => "unavailable",
            Status::Failed => "FAILED",
            Status::Stopped => "stopped",
        }
    }
}

/// The result for one behaviour.
#[derive(Debug, Clone, Serialize)]
pub struct Row {
    /// The behaviour.
    #[serde(flatten)]
    pub known: Behaviour,
    /// The outcome.
    pub status: Status,
    /// The last run's result, or the missing prerequisite.
    pub reason: String,
    /// The seed of the last run.
    pub seed: Option<u64>,
    /// How many runs were made.
    pub made: u64,
    /// How long all of them took, in milliseconds.
    pub elapsed_ms: u64,
    /// The folder of the run that showed it.
    pub folder: Option<PathBuf>,
    /// The verdict as text.
    #[serde(skip)]
    pub text: Option<String>,
}

/// Tries to reproduce each behaviour.
///
/// # Errors
/// Fails if a run folder cannot be created or removed.
pub fn run(
    search: &Search<'_>,
    interrupt: &Interrupt,
    on_row: &mut dyn FnMut(&Row),
) -> Result<Vec<Row>, StoreError> {
    let mut rows = Vec::new();
    for known in search.behaviours {
        let row = reproduce(search, known, interrupt)?;
        on_row(&row);
        let stopped = row.status == Status::Stopped;
        rows.push(row);
        if stopped {
            break;
        }
    }
    Ok(rows)
}

/// Returns the exit code. Success requires the expected result for every behaviour.
pub fn exit(statuses: &[Status], asked: usize) -> Exit {
    let has = |status| statuses.contains(&status);
    match () {
        () if has(Status::NotAsKnown) => Exit::Violation,
        () if has(Status::Failed) || statuses.is_empty() => Exit::NotRun,
        () if statuses.len() < asked => Exit::Undecided,
        () if statuses.iter().any(|one| *one != Status::AsKnown) => Exit::Undecided,
        () => Exit::Valid,
    }
}

fn reproduce(
    search: &Search<'_>,
    known: &Behaviour,
    interrupt: &Interrupt,
) -> Result<Row, StoreError> {
    let start = Instant::now();
    let mut row = Row {
        known: known.clone(),
        status: Status::Stopped,
        reason: String::new(),
        seed: None,
        made: 0,
        elapsed_ms: 0,
        folder: None,
        text: None,
    };
    let runs_max = usize::try_from(search.runs.unwrap_or(known.runs)).unwrap_or(usize::MAX);
    for seed in (search.first_seed..).take(runs_max) {
        let plan = match plan_of(search, known, seed) {
            Ok(plan) => plan,
            Err((status, why)) => {
                (row.status, row.reason) = (status, why);
                break;
            }
        };
        let outcome = crate::run::run(&plan, search.folder, interrupt, &mut |_| {})?;
        (row.made, row.seed) = (row.made + 1, Some(seed));
        let (status, reason) = known.judge(&outcome);
        // Repeat until a run shows the anomaly or breaks the control.
        let should_continue = match known.expect {
            Expect::Invalid => matches!(status, Status::NotAsKnown | Status::Undecided),
            Expect::Valid | Expect::Without => status == Status::AsKnown,
        };
        (row.status, row.reason) = (status, reason);
        match should_continue {
            true => outcome.folder.remove()?,
            false => row.keep(&outcome),
        }
        // A violation still counts if the run was interrupted.
        let is_certain = matches!(
            (known.expect, status),
            (Expect::Invalid, Status::AsKnown)
                | (Expect::Valid | Expect::Without, Status::NotAsKnown)
        );
        if interrupt.asked() && !is_certain {
            row.status = Status::Stopped;
        }
        if !should_continue || interrupt.asked() {
            break;
        }
    }
    row.elapsed_ms = ms(start.elapsed());
    Ok(row)
}

/// Builds the plan for this seed. Fails if the system is unavailable.
fn plan_of(search: &Search<'_>, known: &Behaviour, seed: u64) -> Result<Plan, (Status, String)> {
    let unavailable = |error: PlanError| {
        let install = known.install();
        (Status::Unavailable, format!("{error} (hint: {install})"))
    };
    let mut system = SystemPlan::default();
    system
        .choose(&known.system_option(), Path::new(""))
        .map_err(unavailable)?;
    let definition = system.definition().map_err(unavailable)?;
    let binary = match Package::of(&known.options) {
        None => None,
        Some(package) => Some(package.program(&known.options).ok_or_else(|| {
            let (name, install) = (package.name, known.install());
            let why = format!("{name} is not here (hint: {install})");
            (Status::Unavailable, why)
        })?),
    };
    let found = programs::find(&definition, binary.as_deref(), system.here())
        .map_err(|missing| (Status::Unavailable, missing.to_string()))?;
    if known.is_fixed_in(&found) {
        let version = found.version.unwrap_or_default();
        let why = format!(
            "{} {version} is here, and {} is needed: it is fixed there",
            known.system,
            known.versions()
        );
        return Err((Status::Unavailable, why));
    }
    let (options, schedule) = (known.run_options(), search.table.schedule(known));
    let typed: Vec<String> = options.split_whitespace().map(expand_home).collect();
    let typed: Vec<&str> = typed.iter().map(String::as_str).collect();
    plan::of_options(&typed, schedule, search.time_ms, seed).map_err(|why| (Status::Failed, why))
}

impl Behaviour {
    /// Compares a run with the expected behaviour. Returns the status and its reason.
    fn judge(&self, outcome: &Outcome) -> (Status, String) {
        let verdict = outcome.verdict();
        if let Some(failure) = &outcome.failure
            && verdict != Verdict::Invalid
        {
            let status = match failure.is_unavailable {
                true => Status::Unavailable,
                false => Status::Failed,
            };
            return (status, failure.text.clone());
        }
        let Some((_, judged)) = &outcome.judged else {
            return (Status::Failed, "nothing was judged".to_owned());
        };
        let report = &judged.report;
        let check = report.checks.iter().find(|check| check.name == self.check);
        let (verdict, reason) = match (check, &*self.check) {
            (_, "") => (verdict, &report.reason),
            (Some(check), _) => (check.verdict, &check.reason),
            (None, name) => return (Status::Undecided, format!("there was no check {name}")),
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
        (status, reason)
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

    /// Describes the expected counters.
    fn describe_counts(&self) -> String {
        let some = self.some.iter().map(|name| format!("some {name:?}"));
        let none = self.none.iter().map(|name| format!("no {name:?}"));
        let parts: Vec<String> = some.chain(none).collect();
        parts.join(", ")
    }
}

/// Returns a check's named counter, or 0 if the check or counter is missing.
fn counted(check: Option<&Check>, name: &str) -> u64 {
    let findings = check.iter().filter_map(|check| check.findings.as_ref());
    let mut counts = findings.flat_map(|findings| &findings.counts);
    let found = counts.find(|(known, _)| *known == name);
    found.map_or(0, |(_, count)| *count)
}

impl Row {
    fn keep(&mut self, outcome: &Outcome) {
        self.folder = Some(outcome.folder.path().to_owned());
        self.text = outcome.text();
    }
}

/// A behaviour in the JSON listing.
#[derive(Debug, Clone, Serialize)]
pub struct Listed<'a> {
    /// The behaviour.
    #[serde(flatten)]
    pub known: &'a Behaviour,
    /// Installation instructions for its system.
    pub install: String,
}

impl<'a> From<&'a Behaviour> for Listed<'a> {
    fn from(known: &'a Behaviour) -> Self {
        Listed {
            known,
            install: known.install(),
        }
    }
}

/// Renders the list of behaviours as text.
pub fn render_list(behaviours: &[&Behaviour]) -> String {
    let mut text = String::new();
    for known in behaviours {
        text += &format!(
            "{}\n  {}\n  must be   {}{} ({})\n  source    {}\n  run by    {}{}\n  needs     {}\n",
            known.name,
            known.about,
            known.expect.name(),
            match (&*known.check, &*known.describe_counts()) {
                ("", _) => String::new(),
                (check, "") => format!(" by the check {check}"),
                (check, counts) => format!(" by the check {check}: {counts}"),
            },
            known.rate,
            known.source,
            known.run_options(),
            match &*known.schedule {
                "" => String::new(),
                schedule => format!(", faults by hand ({schedule})"),
            },
            match &*known.before {
                "" => known.install(),
                _ => format!("{}, {}", known.install(), known.versions()),
            },
        );
    }
    text
}

/// Renders the results as a table.
pub fn render(rows: &[Row]) -> String {
    let mut text = String::from(
        "| behaviour | must be | is | runs | seconds | what the last run showed |\n\
         |---|---|---|---|---|---|\n",
    );
    for row in rows {
        text += &format!(
            "| `{}` | {} | {} | {} | {:.0} | {} |\n",
            row.known.name,
            row.known.expect.name(),
            row.status.name(),
            row.made,
            row.elapsed_ms as f64 / 1e3,
            row.reason.replace('\n', " "),
        );
    }
    let folders = rows
        .iter()
        .filter_map(|row| Some((row, row.folder.as_ref()?)));
    for (row, folder) in folders {
        text += &format!("\n{}: {}", row.known.name, folder.display());
    }
    if rows.iter().any(|row| row.folder.is_some()) {
        text.push('\n');
    }
    text
}

#[cfg(test)]
mod tests;
