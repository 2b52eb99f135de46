//! Reads the user's scenario files, and checks them against a plan before any run.

use std::path::{Path, PathBuf};

use basics::Error;

use faults::scenario::{Mistake, Scenario, ScenarioFile};
use faults::schedule::Schedule;
use seeds::{Purpose, Stream};
use systems::parse;

use super::elections::USUAL_MS;
use super::format::Plan;
use super::{PlanError, names};

/// How often a file is checked with each range at one of its ends. Two ranges can conflict.
const CORNERS: u64 = 32;

/// A scenario file, with what its errors need.
#[derive(Debug)]
pub(crate) struct Source {
    pub file: ScenarioFile,
    path: PathBuf,
    text: String,
}

/// Returns whether a word of `--scenarios` names a file.
pub(crate) fn is_path(word: &str) -> bool {
    word.contains(['/', '.'])
}

/// Reads the files that `--scenarios` names.
pub(crate) fn read_all(list: &str) -> Result<Vec<Source>, PlanError> {
    let mut sources: Vec<Source> = Vec::new();
    for path in list.split(',').map(str::trim).filter(|word| is_path(word)) {
        let source = Source::read(Path::new(path))?;
        let name = &source.file.name;
        let owner = match sources.iter().find(|other| other.file.name == *name) {
            Some(other) => other.path.display().to_string(),
            None if name.parse::<Scenario>().is_ok() || ["all", "none"].contains(&&**name) => {
                "Whitewater".to_owned()
            }
            None => {
                sources.push(source);
                continue;
            }
        };
        let error = PlanError::new(format!("the scenario name {name:?} is taken by {owner}"));
        return Err(source.place(
            error.with_hint("rename the file, or set another `name` at its top"),
            "name",
        ));
    }
    Ok(sources)
}

impl Source {
    fn read(path: &Path) -> Result<Self, PlanError> {
        let text = basics::read_text(path).map_err(|error| {
            PlanError::new(format!("failed to read the scenario: {error}")).in_file(path, None)
        })?;
        let mut file: ScenarioFile = parse::toml(&text).map_err(|error| {
            let line = error.line;
            error.in_file(path, line)
        })?;
        if file.name.is_empty() {
            file.name = path.file_stem().unwrap_or_default().display().to_string();
        }
        let path = path.to_owned();
        Ok(Source { file, path, text })
    }

    /// Checks that the plan's cluster can play it. The error has the line.
    pub(crate) fn check(&self, plan: &Plan) -> Result<(), PlanError> {
        check(&self.file, plan).map_err(|mistake| {
            self.place(
                describe(&mistake),
                &format!("schedule.{}.{}", mistake.entry, mistake.field),
            )
        })
    }

    fn place(&self, error: PlanError, field: &str) -> PlanError {
        error.in_file(
            &self.path,
            parse::line_of_field(&self.text, field).or(Some(1)),
        )
    }
}

fn describe(Mistake { entry, error, .. }: &Mistake) -> PlanError {
    PlanError {
        hint: error.hint().map(str::to_owned),
        ..PlanError::new(format!("schedule[{entry}]: {}", error.message()))
    }
}

fn check(file: &ScenarioFile, plan: &Plan) -> Result<(), Mistake> {
    let (groups, mut stream) = (
        plan.system.fault_groups(),
        Stream::new(0, Purpose::Schedule, 0),
    );
    let election_ms = plan.election_ms().unwrap_or(USUAL_MS);
    let mut schedule = Schedule::default();
    for _ in 0..CORNERS {
        schedule = file.draw(election_ms, &mut |width| width * stream.below(2))?;
        schedule.complete(plan.seed, &groups);
        let refusal = schedule.validate(&groups, u64::MAX).err();
        if let Some(problem) = refusal.iter().flat_map(|refusal| &refusal.problems).next() {
            return Err(Mistake::new(
                problem.entry,
                problem.field,
                Error::usage(&problem.why),
            ));
        }
    }
    for (entry, planned) in schedule.faults.iter().enumerate() {
        let kind = planned.action.kind();
        let is_left_out = plan.faults.required && !plan.faults.kinds.contains_key(&kind);
        let why = (plan
            .why_excluded(kind)
            .map(|why| format!("the definition excludes {kind}: {why}")))
        .or_else(|| is_left_out.then(|| format!("--faults leaves out {kind}")));
        if let Some(why) = why {
            return Err(Mistake::new(entry, "fault", Error::usage(why)));
        }
        names::validate_conditions(plan, planned)
            .map_err(|error| Mistake::new(entry, "", error.into()))?;
    }
    Ok(())
}

impl Plan {
    /// Requires the faults of its scenario files, which would mean something else without one.
    pub(super) fn require_faults_of_files(&mut self) -> Result<(), PlanError> {
        for file in self
            .faults
            .scenarios
            .iter()
            .flat_map(|scenarios| &scenarios.files)
        {
            let schedule = file
                .draw(USUAL_MS, &mut |_| 0)
                .map_err(|mistake| describe(&mistake))?;
            self.disk_faults |= !schedule.awaited_operations().is_empty();
            for kind in schedule.faults.iter().map(|fault| fault.action.kind()) {
                self.faults.kinds.entry(kind).or_insert(1);
                if !self.faults.must_have.contains(&kind) {
                    self.faults.must_have.extend([kind]);
                }
            }
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests;
