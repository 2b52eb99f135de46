//! A run from its plan to its reports.
//!
//! This file is portable. The controller and all that it uses need Linux. Imports run one way:
//! `clock`, `code_coverage`, `leftovers`, `pace` and `phase` < `clients` and `nemesis` < `system` < `monitors` < `drivers` and
//! `backends` < `controller` < `debugger`.

#[cfg(target_os = "linux")]
mod backends;
#[cfg(target_os = "linux")]
mod clients;
#[cfg(target_os = "linux")]
mod clock;
pub(crate) mod code_coverage;
#[cfg_attr(not(target_os = "linux"), path = "run/elsewhere.rs")]
pub(crate) mod controller;
#[cfg(target_os = "linux")]
pub(crate) mod debugger;
#[cfg(target_os = "linux")]
mod drivers;
#[cfg(target_os = "linux")]
pub(crate) mod leftovers;
#[cfg(target_os = "linux")]
mod monitors;
#[cfg(target_os = "linux")]
mod nemesis;
#[cfg(target_os = "linux")]
mod pace;
#[cfg(target_os = "linux")]
mod phase;
#[cfg(target_os = "linux")]
mod stacks;
#[cfg(target_os = "linux")]
mod system;

use std::path::Path;

use basics::{Error, Result};
use checkers::Verdict;
use histories::{Encoding, History};

use crate::interrupt::Interrupt;
use crate::judge::judgement::Judged;
use crate::judge::outcome::Outcome;
use crate::judge::violations::{self, Violations};
use crate::judge::{self, live};
use crate::notice::{Failure, Notice, UnavailableFault};
use crate::plan::format::{Counters, Plan};
use crate::plan::{criteria, relocate};
use crate::report;
use crate::report::progress::{Outline, describe};
use crate::store::boot::{Boot, Order, Preloaded};
use crate::store::{RunFolder, SURVEY, StoreError, catalog};

/// Why no cluster starts on other systems.
pub(crate) const NEEDS_LINUX: &str = "clusters need Linux (hint: use a Linux machine, a virtual machine or WSL 2; \
    `check`, `convert`, `merge`, `runs` and `serve` work here on what it records)";

/// The file in the run folder that receives the trace, if there is one.
const TRACE_FILE: &str = "trace.log";

/// Runs a plan and checks the recorded history.
///
/// In a `#[test]`, or any program whose `main` does not begin with `whitewater::main`, the `whitewater`
/// command starts the cluster. It is taken from the variable `WHITEWATER`, or else from `PATH`.
///
/// # Errors
/// Fails if the run folder cannot be created, before anything starts. Later failures are reported
/// in the outcome, with the verdict on the history up to then.
pub(crate) fn run(
    plan: &Plan,
    store: &Path,
    interrupt: &Interrupt,
    watch: &mut dyn FnMut(&Notice),
) -> Result<Outcome, StoreError> {
    run_on_preload(plan, None, store, interrupt, watch)
}

/// Like [`run`]. If another run has `preloaded` the data, this one starts on a copy of that.
pub(crate) fn run_on_preload(
    plan: &Plan,
    preloaded: Option<&Preloaded>,
    store: &Path,
    interrupt: &Interrupt,
    watch: &mut dyn FnMut(&Notice),
) -> Result<Outcome, StoreError> {
    let plan = with_secrets(plan);
    let folder = RunFolder::for_plan(store, &plan)?;
    let _claim = catalog::claim(folder.path());
    preloaded.map_or(Ok(()), |order| order.write(&folder))?;
    let _trace = cluster::trace::into_file(&folder.path().join(TRACE_FILE));
    let mut outcome = execute_and_judge(&plan, folder, interrupt, watch);
    publish(&mut outcome);
    Ok(outcome)
}

fn with_secrets(plan: &Plan) -> Plan {
    let mut plan = plan.clone();
    // The controller reports a secret that is missing.
    let _ = plan.system.find_secrets(&|_| None);
    plan.hide_credentials();
    plan
}

/// Returns the plan's kinds of faults that this machine refuses. It builds the cluster, and starts no node.
/// Whatever keeps it from that is left for a run to report.
pub(crate) fn survey(plan: &Plan, interrupt: &Interrupt) -> Option<Vec<UnavailableFault>> {
    let (plan, store) = (with_secrets(plan), tempfile::tempdir().ok()?);
    let folder = RunFolder::for_plan(store.path(), &plan).ok()?;
    folder.write(SURVEY, b"").ok()?;
    Some(controller::execute(&plan, &folder, interrupt, &mut |_| {}).unavailable)
}

/// Like [`run`], from crash images on. Most such runs are thrown away, so the caller must [`publish`] one
/// that it keeps.
pub(crate) fn run_on_images(
    plan: &Plan,
    boot: &Boot,
    store: &Path,
    interrupt: &Interrupt,
) -> Result<Outcome> {
    let folder = RunFolder::for_plan(store, plan)?;
    let _claim = catalog::claim(folder.path());
    boot.write(&folder)?;
    Ok(execute_and_judge(plan, folder, interrupt, &mut |_| {}))
}

fn execute_and_judge(
    plan: &Plan,
    folder: RunFolder,
    interrupt: &Interrupt,
    watch: &mut dyn FnMut(&Notice),
) -> Outcome {
    tracing::info!(folder = %folder.path().display(), seed = plan.seed, "run begins");
    let mut live_check = live::LiveCheck::begin(plan, &folder);
    let execution = controller::execute(plan, &folder, interrupt, &mut |notice| {
        live_check.pass_on(notice, &mut |notice| {
            if let Notice::Progress(progress) = notice {
                // Only for `runs` and `serve`.
                let _ = folder.write(
                    catalog::PROGRESS_FILE,
                    describe(progress, Outline::of(plan)).as_bytes(),
                );
            }
            watch(notice);
        });
    });
    if let Counters::Pooled(pool) = &plan.system.counters
        && let Err(error) = code_coverage::pool(folder.path(), pool)
    {
        tracing::warn!(%error, "failed to give the campaign the run's counters");
    }
    let program_failure = live_check.program_failure();
    let mut outcome = Outcome {
        folder,
        plan: plan.clone(),
        judged: None,
        failure: Some(UNJUDGED.to_owned().into()),
        unavailable: execution.unavailable,
        stopped: execution.stopped,
        live: live_check.finish(),
        complaints: Vec::new(),
        violations: Violations::default(),
    };
    // The live check's result must survive a kill during the final check. A failure to write it is
    // reported by the second write.
    let _ = report::write_verdict(&outcome);
    tracing::info!("checking the history");
    // A model program that fails ends the run, so it is the cause of whatever else went wrong.
    outcome.failure = (program_failure.clone().map(Into::into)).or(execution.failure);
    match program_failure.map_or_else(|| judge_run(&outcome), Err) {
        Ok(judged) => set_judged(&mut outcome, judged),
        Err(why) => {
            tracing::warn!(%why, "not checked");
            if plan.check.program.is_some() {
                // Nothing rests on the answers of a program that may have failed since.
                let live = &mut outcome.live;
                live.violation.take_if(|_| live.violated_check.is_none());
                live.violations = u64::from(live.violation.is_some());
            }
            outcome.failure.get_or_insert(why.into());
            outcome
                .complaints
                .extend(outcome.live.violation.iter().map(|violation| {
                    format!(
                        "the live check found a violation ({violation}), but the history cannot \
                         be checked"
                    )
                }));
        }
    }
    outcome
}

/// Writes the reports of a run that is judged.
pub(crate) fn publish(outcome: &mut Outcome) {
    tracing::info!(verdict = ?outcome.verdict(), "writing the reports");
    if outcome.plan.system.counters == Counters::Read {
        code_coverage::read_run(outcome.folder.path());
    }
    let unwritten = report::write(outcome);
    outcome.complaints.extend(unwritten);
    if outcome.judged.is_some() && outcome.verdict() != Verdict::Valid {
        relocate::keep(&outcome.plan, outcome.folder.path());
    }
    let _ = std::fs::remove_file(outcome.folder.path().join(catalog::PROGRESS_FILE));
}

/// Judges a stored run again, so that its report can be written anew.
pub(crate) fn reopen(run: &Path, plan: Plan) -> Result<Outcome> {
    let folder = RunFolder::open(run)?;
    // Only the verdict has what the controller told beside the history.
    let verdict = std::fs::read(folder.verdict_path()).unwrap_or_default();
    let told = &serde_json::from_slice::<serde_json::Value>(&verdict).unwrap_or_default()["run"];
    let judged = judge::judgement::judge_file(&crate::store::history_in(run), &plan)?;
    let mut outcome = Outcome {
        folder,
        plan,
        judged: None,
        failure: told["failure"].as_str().map(|text| text.to_owned().into()),
        unavailable: serde_json::from_value(told["unavailable"].clone()).unwrap_or_default(),
        stopped: told["stopped"] == true,
        live: live::Findings::default(),
        complaints: Vec::new(),
        violations: Violations::default(),
    };
    set_judged(&mut outcome, judged);
    Ok(outcome)
}

fn set_judged(outcome: &mut Outcome, (history, judged): (History, Judged)) {
    let model = criteria::Criteria::of_plan(&outcome.plan)
        .ok()
        .and_then(|criteria| criteria.model);
    outcome.violations = Violations::find(
        &history,
        &judged.report,
        model.as_ref(),
        violations::TIME_MS,
    );
    outcome.judged = Some((history, judged));
}

/// The failure that `verdict.json` states until the final check has ended.
const UNJUDGED: &str = "the final check did not end (hint: whitewater check RUN-DIR)";

/// Reads and judges the history of a run.
fn judge_run(run: &Outcome) -> Result<(History, Judged)> {
    let path = run
        .folder
        .history_path(Encoding::from(run.plan.history_format));
    if !path.exists() {
        return Err(Error::failed("nothing was recorded"));
    }
    let (history, judged) =
        judge::judgement::judge_file(&path, &run.plan).map_err(Error::failed)?;
    let judged = live::confirm(judged, &run.live);
    Ok(
        match run.plan.replay().and_then(|it| it.original.as_ref()) {
            Some(original) => (
                history,
                judged.with(judge::repetition::check(original, run.folder.path())),
            ),
            None => (history, judged),
        },
    )
}

/// How the execution of a plan went.
#[derive(Debug, Default)]
pub(crate) struct Execution {
    /// Why the run failed to start or to finish.
    pub failure: Option<Failure>,
    /// The fault kinds that could not be injected.
    pub unavailable: Vec<UnavailableFault>,
    /// Whether the run stopped early on request.
    pub stopped: bool,
}
