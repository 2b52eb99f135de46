//! Finds the cause of a failure by experiment.
//!
//! The failing plan is shrunk, and weakened while it still fails. The result is then compared with
//! its controls, each of which lacks or weakens one thing. Only what a control shows is claimed.

mod controls;
mod explanation;
#[cfg(test)]
mod tests;
mod words;

use std::collections::BTreeSet;

use super::goal::Goal;
use super::rate::Rate;
use super::retest::Retest;
use super::shrink::{Original, Search, plan_file, steps};
use super::stage::Stage;
use super::trials::{Tally, Trials};
use crate::plan::format::Plan;
use controls::Control;
use explanation::{Change, Effect, Experiment};
pub(crate) use explanation::{Explanation, Need};

/// The runs that measure a plan, unless the user asks for another number.
pub(crate) const TIMES: u64 = 10;
/// The shares of the time after which no more faults are removed, or weakened.
const REMOVED_PERCENT: u64 = 65;
const LONG_PLAN_PERCENT: u64 = 80;
const WEAKENED_PERCENT: u64 = 55;
/// The share of the time after which comparisons that are all decided get no more runs.
const DECIDED_PERCENT: u64 = 50;
/// A plan is measured well enough once a fix would take at most this many passes for each of its runs.
const PASSES_PER_RUN: u64 = 2;
/// A plan that rarely fails, or a comparison that stays open, gets up to this many times the usual runs.
const PATIENCE: u64 = 3;

/// Explains a failure with about `times` runs of the result and of each control. Returns `None` if
/// it did not reproduce. `on_step` is told each better plan.
pub(crate) fn explain(
    original: &Original,
    goal: &Goal,
    trials: &mut impl Trials,
    times: u64,
    on_step: &mut dyn FnMut(&Plan, Rate),
) -> Option<Explanation> {
    let mut search = Search::reproduce(original, trials, on_step)?;
    // There would be no time for all the controls of a long plan anyway.
    search.remove_faults(REMOVED_PERCENT, LONG_PLAN_PERCENT);
    for step in [
        steps::less_time,
        controls::less_data,
        controls::usual_settings,
        controls::weaker_faults,
    ] {
        search.repeat(step, WEAKENED_PERCENT);
    }
    search.remove_faults(WEAKENED_PERCENT, WEAKENED_PERCENT);
    let first_times = times.div_ceil(2);
    // Every comparison rests on the plan's own runs, and so does the proof of a fix.
    search.measure(|rate| match rate.failed {
        0 => first_times,
        failed if failed == rate.runs => times,
        _ if Retest::of_rate(rate).passes_left() <= PASSES_PER_RUN * rate.runs => times,
        _ => (rate.runs + 1).clamp(times, PATIENCE * times),
    });
    let (plan, controls) = (search.plan.clone(), controls::all(&search.plan, original));
    compare(&mut search, &controls, times);

    let own = search.tally(&plan);
    let tallies = Vec::from_iter(controls.iter().map(|control| search.tally(&control.plan)));
    let experiments = controls.iter().zip(&tallies).map(|(control, tally)| {
        let effect = Effect::of(own.rate, tally);
        Experiment {
            change: control.change.clone(),
            rate: tally.conclusive(),
            inconclusive: tally.inconclusive,
            effect,
            plan: (effect == Effect::Gone).then(|| control.plan.to_short_toml()),
        }
    });
    let experiments = Vec::from_iter(experiments);
    let example = search.trials.example();
    let mut explanation = Explanation {
        diagnosis: example.and_then(|run| run.diagnosis.clone()),
        stage: example.map_or_else(
            || hardest_stage(&plan, original),
            |run| run.stages.last().copied(),
        ),
        faults: words::faults(&plan),
        rate: own.rate,
        has: Need::of_plan(&plan),
        needs: needs(&plan, &controls, &experiments),
        showed: own.fingerprints.into_keys().collect(),
        complete: search.is_complete && own.rate.runs >= first_times,
        experiments,
        ..Explanation::default()
    };
    // What fails in a control too does not come from what the plan needs.
    let passed = tallies.iter().filter(|tally| tally.rate.failed == 0);
    explanation.showed.retain(|found| {
        passed
            .clone()
            .all(|tally| !tally.fingerprints.contains_key(found))
    });
    explanation.sentence = explanation.describe();
    if let Some(images) = plan
        .images
        .as_ref()
        .filter(|images| !images.windows.is_empty())
    {
        let windows = Vec::from_iter(images.windows.iter().map(ToString::to_string));
        let windows = windows.join(", and then ");
        explanation.sentence = format!(
            "fails on the image of {windows}; the recorded run {}",
            explanation.sentence
        );
    }
    explanation.plan = plan_file(
        &search.trials.failing(&plan),
        goal.0.as_ref(),
        own.rate,
        &explanation.sentence,
    );
    // Without time to measure it, the plan has still failed in the runs that chose it.
    (own.rate.failed > 0 || own.rate.runs < first_times || plan.deterministic.is_some())
        .then_some(explanation)
}

/// Returns the hardest conditions that a run of the plan may have, unless it has crash images.
fn hardest_stage(plan: &Plan, original: &Original) -> Option<Stage> {
    let faults = plan.schedule.faults.iter();
    let hardest = faults.map(|it| Stage::of_kind(it.action.kind())).max();
    let hardest = hardest.max(hardest.and(original.had_snapshots.then_some(Stage::Snapshots)));
    (plan.images.is_none()).then_some(hardest.unwrap_or(Stage::NoFaults))
}

/// Runs the plan and its controls in turn, until each comparison is decided or the time is over.
fn compare(search: &mut Search<'_, impl Trials>, controls: &[Control], times: u64) {
    let plan = search.plan.clone();
    loop {
        let own = search.tally(&plan).rate;
        let is_open = |tally: &Tally| {
            Effect::of(own, tally) == Effect::Open
                && 2 * tally.inconclusive <= tally.rate.runs.max(times)
        };
        let mut due = Vec::from_iter(controls.iter().map(|control| {
            let tally = search.tally(&control.plan);
            (&control.plan, tally.rate.runs, is_open(&tally))
        }));
        let is_any_open = due.iter().any(|(.., is_open)| *is_open);
        due.insert(0, (&plan, own.runs, is_any_open));
        let mut wanted = Vec::new();
        for (place, (plan, made, is_open)) in due.into_iter().enumerate() {
            let most = if is_open { PATIENCE * times } else { times };
            // Every comparison rests on the plan's own runs, so it gets twice the turns.
            let turn = |run| {
                (
                    place > 0 && !is_open,
                    if place == 0 { run } else { 2 * run },
                )
            };
            wanted.extend((made..most.min(times.max(made + 1))).map(|run| (turn(run), plan)));
        }
        wanted.sort_by_key(|(turn, _)| *turn);
        let was_complete = search.is_complete;
        let percent = if is_any_open { 100 } else { DECIDED_PERCENT };
        let plans = Vec::from_iter(wanted.iter().map(|(_, plan)| *plan));
        if search.run(&plans, percent).is_none() {
            search.is_complete = was_complete && (wanted.is_empty() || !is_any_open);
            return;
        }
    }
}

/// Returns the classes of faults whose absence has cured every control.
fn needs(plan: &Plan, controls: &[Control], experiments: &[Experiment]) -> BTreeSet<Need> {
    let mut needs = Need::of_plan(plan);
    needs.retain(|need| {
        let lacking = controls
            .iter()
            .zip(experiments)
            .filter(|(control, _)| !Need::of_plan(&control.plan).contains(need));
        let lacking = Vec::from_iter(lacking.map(|(_, experiment)| experiment));
        // A kill may only have caused an election. It takes a pause in its place to tell.
        let is_telling = |tried: &&Experiment| {
            *need != Need::Restart || matches!(tried.change, Change::Weaker { .. })
        };
        lacking.iter().any(is_telling) && lacking.iter().all(|tried| tried.effect == Effect::Gone)
    });
    needs
}
