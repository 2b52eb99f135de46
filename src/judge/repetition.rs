//! Says whether the replay of a deterministic run has taken the steps of the original.

use std::path::Path;

use basics::{Error, Result};
use checkers::results::{Check, Concern};
use exact::Record;

const NAME: &str = "replay";

/// So many changed files are named.
const NAMED_MAX: usize = 3;

/// Returns the result for the run in `folder`. A replay that differs is another run, so a valid
/// history in it says nothing about the original's failure.
pub(crate) fn check(original: &Path, folder: &Path) -> Check {
    match verify(original, folder) {
        Ok(steps) => {
            Check::valid(NAME).with_details(vec![format!("all {steps} steps are the original's")])
        }
        Err(why) => {
            let check = Check::unknown(NAME, why.message()).with_concern(Concern::ClientData);
            why.hint().into_iter().fold(check, Check::with_hint)
        }
    }
}

/// Returns the number of steps, or why they differ from the original's.
pub(crate) fn verify(original: &Path, folder: &Path) -> Result<u64> {
    let read = |run: &Path| {
        let missing = || Error::failed(format!("{} has no record of its steps", run.display()));
        Record::read(run)?.ok_or_else(missing)
    };
    let (original, replay) = (read(original)?, read(folder)?);
    // One that was forked or left stopped has only its beginning in common.
    let is_whole = replay.steps == original.steps && replay.stopped.is_empty();
    let place = match &replay.difference {
        Some(place) => place.to_string(),
        None if is_whole && replay.digest != original.digest => "its last steps".to_owned(),
        None => return Ok(replay.steps),
    };
    let (cause, remedy) = explain(&original, &replay);
    let why = format!("the replay differs from the original at {place}: {cause}");
    Err(Error::failed(why).with_hint(remedy))
}

fn explain(original: &Record, replay: &Record) -> (String, &'static str) {
    let changed = replay.changed_inputs(original);
    let mut named = Vec::from_iter(
        changed
            .iter()
            .take(NAMED_MAX)
            .map(|it| it.display().to_string()),
    );
    named
        .extend((changed.len() > NAMED_MAX).then(|| format!("{} more", changed.len() - NAMED_MAX)));
    let differs_at = replay.difference.as_ref().map_or(u64::MAX, |it| it.step);
    let preempted = [original, replay].map(|it| it.shortfalls.preempted.as_ref());
    let preempted = preempted
        .into_iter()
        .flatten()
        .find(|it| it.step <= differs_at);
    if replay.asked_to_stop != original.asked_to_stop
        && replay.asked_to_stop <= replay.difference.as_ref().map(|it| it.step)
        && replay.asked_to_stop.is_some()
    {
        ("it was asked to stop".to_owned(), "let it run to its end")
    } else if !named.is_empty() {
        let remedy = "a seed belongs to one build; try another on many seeds, with `run --plan FILE --test-count N`";
        (format!("{} changed", named.join(", ")), remedy)
    } else if let Some(at) = preempted {
        let cause = format!("a loop had to be preempted by force after {at}");
        (cause, "let it sleep or yield while it waits")
    } else if original.machine != replay.machine {
        let cause = format!(
            "the original ran under {}, and this under {}",
            original.machine, replay.machine
        );
        (cause, "replay it on a machine like the original's")
    } else {
        let cause = "a program has read something real, such as RDRAND or a file that changes";
        (
            cause.to_owned(),
            "`whitewater docs deterministic` lists what does not repeat",
        )
    }
}

#[cfg(test)]
mod tests {
    use exact::record::Place;

    use super::*;

    #[test]
    fn a_preemption_explains_only_a_later_difference() {
        let at = |step| {
            Some(Place {
                step,
                ..Place::default()
            })
        };
        let (mut original, mut replay) = (Record::default(), Record::default());
        original.shortfalls.preempted = at(100);
        for (step, cause) in [(99, "something real"), (101, "preempted")] {
            replay.difference = at(step);
            assert!(explain(&original, &replay).0.contains(cause), "{step}");
        }
    }
}
