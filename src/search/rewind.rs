//! Finds when the failure of a deterministic run became certain. It replays the run up to a moment,
//! lets other seeds decide from there, and counts how often the failure follows.

use basics::{Error, Result};

use super::goal::{Goal, Shown};
use super::runner::{Finished, Runner};
use super::shrink::Original;
use crate::judge::outcome::Outcome;
use crate::judge::repetition;
use crate::plan::format::Plan;
use crate::store::rewind::{Forks, Rewind};

/// How many runs a search makes.
pub(crate) struct Effort {
    /// The first half of them are evenly apart. Each further one halves the interval of the turn.
    pub moments: u64,
    /// How many seeds go on from each.
    pub seeds: u64,
}

/// Returns the counts, and the outcome of an exact replay, whose folder is gone. The original's plan
/// must expect its steps.
pub(crate) fn search(
    runner: &mut Runner,
    (original, goal): (&Original, &Goal),
    effort: &Effort,
    on_moment: &mut dyn FnMut(u64, Forks),
) -> Result<(Rewind, Outcome)> {
    let stopped = || Error::failed("stopped before all runs were made");
    let exact = make(runner, [original.plan.clone()])?
        .pop()
        .ok_or_else(stopped)?;
    let (mut rewind, even) = (Rewind::default(), effort.moments.div_ceil(2).max(2));
    for number in 0..effort.moments {
        let at_ms = match rewind.turning() {
            _ if number < even => original.violated_ms * number / (even - 1),
            Some((Some(escaped), certain)) if certain - escaped > 1 => escaped.midpoint(certain),
            _ => break,
        };
        let fork = |seed: u64| {
            let (mut plan, seed) = (original.plan.clone(), number * effort.seeds + seed);
            let fork = Some((at_ms, plan.seed.wrapping_add(seed)));
            plan.deterministic
                .iter_mut()
                .for_each(|it| it.replay.fork = fork);
            plan
        };
        let runs = make(runner, (1..=effort.seeds).map(fork))?;
        if runner.is_stopped() {
            return Err(stopped());
        }
        let failed = runs
            .iter()
            .filter(|run| matches!(goal.shown_by(&run.summary), Shown::Failure(_)))
            .count() as u64;
        let forks = Forks {
            failed,
            runs: runs.len() as u64,
        };
        on_moment(at_ms, forks);
        rewind.moments.insert(at_ms, forks);
    }
    Ok((rewind, exact.outcome))
}

/// Makes the runs and removes their folders. Fails if one has not repeated the original's steps.
fn make(runner: &mut Runner, plans: impl IntoIterator<Item = Plan>) -> Result<Vec<Finished>> {
    let mut runs = Vec::new();
    runner.each(plans, |run| {
        let Outcome { plan, folder, .. } = &run.outcome;
        if let Some(why) = run.outcome.why_not_made() {
            return Err(
                Error::failed(why).within(format!("the run in {} failed", folder.path().display()))
            );
        }
        let mut original = plan
            .replay()
            .and_then(|it| it.original.as_ref())
            .into_iter();
        original.try_for_each(|it| repetition::verify(it, folder.path()).map(drop))?;
        folder.clone().remove()?;
        runs.push(run);
        Ok(())
    })?;
    Ok(runs)
}
