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
    } else if let Some(own) = changed
        .iter()
        .find(|path| **path == Path::new("whitewater"))
    {
        let cause = format!(
            "whitewater changed: the original was made by the build of {}",
            original.inputs[*own]
        );
        (
            cause,
            "replay it with that binary of Whitewater, and keep one beside the runs that it made",
        )
    } else if !named.is_empty() {
        let remedy = "a seed belongs to one build; try another on many seeds, with `run --plan FILE --runs N`";
        (format!("{} changed", named.join(", ")), remedy)
    } else if let Some((old, new)) = moved_input(original, replay) {
        let cause = format!("{} has moved to {}", old.display(), new.display());
        (
            cause,
            "programs see their paths, so put the file where it was",
        )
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

/// Finds a file that the two runs read under different paths.
fn moved_input<'a>(original: &'a Record, replay: &'a Record) -> Option<(&'a Path, &'a Path)> {
    let only_in = |one: &'a Record, other: &'a Record| {
        one.inputs
            .iter()
            .filter(|(path, _)| !other.inputs.contains_key(*path))
    };
    only_in(original, replay).find_map(|(old, sum)| {
        let (new, _) = only_in(replay, original).find(|(_, other)| *other == sum)?;
        Some((&**old, &**new))
    })
}

#[cfg(test)]
mod tests {
    use exact::record::Place;

    use super::*;

    #[test]
    fn a_moved_program_and_another_build_are_named() {
        let reading = |(path, sum): (&str, &str)| {
            let mut record = Record::default();
            record.inputs.insert(path.into(), sum.to_owned());
            record
        };
        for (old, new, cause) in [
            (("/a/db", "1"), ("/b/db", "1"), "/a/db has moved to /b/db"),
            (("/a/db", "1"), ("/b/db", "2"), "something real"),
            (
                ("whitewater", "9 bytes"),
                ("whitewater", "8 bytes"),
                "the build of 9 bytes",
            ),
        ] {
            assert!(
                explain(&reading(old), &reading(new)).0.contains(cause),
                "{cause}"
            );
        }
    }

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
