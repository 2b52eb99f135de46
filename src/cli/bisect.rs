//! `whitewater bisect`: the first commit or binary at which a plan fails.

use checkers::Verdict;

use super::args::BisectArgs;
use super::replay::{find_programs, stored_plan};
use super::run::listen;
use super::{fail, not_run, print, usage};
use crate::exit::Exit;
use crate::plan::Plan;
use crate::plan::relocate::Places;
use crate::report::json;
use crate::report::progress::{inform, say};
use crate::search::bisect::{self, Commits, Found, Tried};
use crate::search::trials::Trials;
use crate::store;

/// A version is skipped after this many undecided runs in a row.
const UNDECIDED_MAX: u64 = 5;

pub fn bisect(args: &BisectArgs) -> Result<Exit, Exit> {
    let mut plan = stored_plan(&args.plan)?;
    let commits = args
        .good
        .as_ref()
        .map(|good| Commits::between(good, &args.bad))
        .transpose()
        .map_err(usage)?;
    if let Some(missing) = args.binaries.iter().find(|it| !it.is_file()) {
        return Err(usage(format!(
            "--binaries: {} is no file",
            missing.display()
        )));
    }
    // The program under search is replaced or built anew, so it may be missing.
    let searched = plan.system.newest_binary().take_if(|path| {
        args.binary.is_some() || commits.as_ref().is_none_or(|it| path.starts_with(&it.root))
    });
    let places = match &commits {
        // A copy in the run folder would be the same at every commit.
        Some(commits) => Places::in_checkout(&commits.root),
        None => Places::around(&args.plan),
    };
    find_programs(&mut plan, &places)?;
    if searched.is_some() {
        *plan.system.newest_binary() = searched;
    }
    let names = match &commits {
        Some(commits) => {
            commits
                .redirect(&mut plan, args.binary.as_deref())
                .map_err(usage)?;
            commits.names.clone()
        }
        None => args
            .binaries
            .iter()
            .map(|it| it.display().to_string())
            .collect(),
    };
    let jobs = crate::search::load::jobs(args.jobs.jobs, [&plan]).map_err(usage)?;
    let folder = store::create_unique(&args.store.store, "bisect").map_err(not_run)?;
    let trials = Trials {
        store: &folder,
        jobs,
        interrupt: &listen()?,
        keeps_evidence: true,
    };
    inform(format_args!(
        "bisecting {} versions; evidence: {}",
        names.len(),
        folder.display()
    ));
    let mut bench = Bench {
        args,
        plan,
        commits,
        trials,
        current: None,
        undecided: 0,
    };
    let found = bisect::bisect(names.len(), args.times, |version, wanted| {
        bench.run(version, &names[version], wanted)
    })?;
    Ok(print_result(&found, &names, args))
}

/// Builds and runs versions.
struct Bench<'a> {
    args: &'a BisectArgs,
    plan: Plan,
    commits: Option<Commits>,
    trials: Trials<'a>,
    current: Option<usize>,
    undecided: u64,
}

impl Bench<'_> {
    fn run(&mut self, version: usize, name: &str, wanted: u64) -> Result<Tried, Exit> {
        let skip = |why: &str| {
            say(format_args!("{name}: skipped: {why}"));
            Ok(Tried::Untestable)
        };
        if self.trials.interrupt.asked() {
            return Err(fail(Exit::Undecided, "the bisection was stopped"));
        }
        if self.current.replace(version) != Some(version)
            && let Err(why) = self.switch_to(version, name)
        {
            return skip(&why);
        }
        let mut runs = self.trials.batch(&self.plan, wanted).map_err(not_run)?;
        for run in &runs {
            inform(format_args!("{name}: {}", run.message()));
            self.undecided = if run.verdict == Verdict::Unknown {
                self.undecided + 1
            } else {
                0
            };
        }
        runs.retain(|run| run.verdict != Verdict::Unknown);
        match runs.is_empty() && self.undecided >= UNDECIDED_MAX {
            true => skip("its runs stay undecided"),
            false => Ok(Tried::Runs(
                runs.iter()
                    .map(|run| run.verdict == Verdict::Invalid)
                    .collect(),
            )),
        }
    }

    fn switch_to(&mut self, version: usize, name: &str) -> Result<(), String> {
        self.undecided = 0;
        if let Some((commits, build)) = self.commits.as_ref().zip(self.args.build.as_ref()) {
            inform(format_args!("{name}: building"));
            return commits.build(name, build, self.trials.store);
        }
        *self.plan.system.newest_binary() = Some(
            std::path::absolute(&self.args.binaries[version]).map_err(|error| error.to_string())?,
        );
        Ok(())
    }
}

fn print_result(found: &Found, names: &[String], args: &BisectArgs) -> Exit {
    let ((good, before), (bad, after)) = match *found {
        Found::Between(good, bad) => (good, bad),
        Found::WrongEnd(0, rate) => {
            return fail(
                Exit::Undecided,
                format!(
                    "{} fails too: {rate} (hint: start from an older version)",
                    names[0]
                ),
            );
        }
        Found::WrongEnd(at, rate) => {
            return fail(
                Exit::Undecided,
                format!(
                    "{} does not fail: {rate} (hint: more --times, or `whitewater shrink`)",
                    names[at]
                ),
            );
        }
        Found::UntestableEnd(at) => {
            return not_run(format!(
                "{} cannot be tested, and the search needs both ends",
                names[at]
            ));
        }
    };
    let suspects = &names[good + 1..=bad];
    print(&match (args.output.json, suspects) {
        (true, _) => {
            json::to_text(
                &serde_json::json!({ "last_good": names[good], "first_bad": suspects, "before": before, "after": after }),
            ) + "\n"
        }
        (false, [only]) => format!("first bad: {only} ({before}, then {after})\n"),
        (false, _) => format!(
            "first bad: one of {} ({before}, then {after}); only the last could be tested\n",
            suspects.join(", ")
        ),
    });
    if suspects.len() == 1 {
        Exit::Valid
    } else {
        Exit::Undecided
    }
}
