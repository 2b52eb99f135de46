use std::cell::RefCell;

use super::*;
use crate::notice::Failure;
use crate::store::RunFolder;

#[test]
fn success_requires_every_expected_result() {
    use Status::{AsKnown, Failed, NotAsKnown, Stopped, Unavailable, Undecided};
    for (statuses, expected) in [
        (&[AsKnown, AsKnown][..], Exit::Valid),
        (&[AsKnown, Unavailable], Exit::Undecided),
        (&[AsKnown, Undecided], Exit::Undecided),
        (&[AsKnown, Stopped], Exit::Undecided),
        (&[Unavailable, Failed], Exit::NotRun),
        (&[Failed, NotAsKnown], Exit::Violation),
        (&[], Exit::NotRun),
    ] {
        assert_eq!(exit(statuses, statuses.len()), expected, "{statuses:?}");
    }
    assert_eq!(exit(&[AsKnown], 2), Exit::Undecided, "one was not begun");
}

/// Follows a recipe for three seeds, whose runs have these statuses. Returns the search's status,
/// the number of its runs, and how many folders stay.
fn follow(
    runs: &[Status],
    is_control: bool,
    keeps_failed_runs: bool,
    is_stopped: bool,
) -> (Status, u64, usize) {
    let (store, judged) = (tempfile::tempdir().unwrap(), RefCell::new(runs.iter()));
    let recipe = Recipe {
        options: Vec::new(),
        schedule: "",
        run_time_ms: None,
        first_seed: 7,
        runs_max: 3,
        time_ms: u64::MAX,
        is_control,
        keeps_failed_runs,
        judge: Box::new(|_| Finding::new(*judged.borrow_mut().next().unwrap(), "judged")),
    };
    let mut search = recipe.begin(Status::Stopped);
    let mut statuses = (7..).zip(runs);
    while let Some(plan) = search.next_plan() {
        let (seed, status) = statuses.next().expect("the search goes on too long");
        assert_eq!(plan.seed, seed);
        let outcome = Outcome {
            folder: RunFolder::for_plan(store.path(), &plan).unwrap(),
            plan,
            judged: None,
            failure: (*status == Status::Unavailable).then(|| Failure::unavailable(String::new())),
            unavailable: Vec::new(),
            stopped: false,
            live: Default::default(),
            complaints: Vec::new(),
            violations: Default::default(),
        };
        let run = Finished {
            summary: RunSummary::new(&outcome, 0),
            outcome,
            start_ms: 0,
            end_ms: 0,
            load_percent: None,
            why_own_preload: None,
            others: Vec::new(),
        };
        search.record(run).unwrap();
    }
    let searched = search.finish(is_stopped);
    let kept = RunFolder::list(store.path()).unwrap().len();
    assert_eq!(kept == 1, searched.last.unwrap().folder.is_some());
    (searched.finding.status, searched.runs, kept)
}

#[test]
fn a_search_ends_at_its_evidence_and_keeps_only_that() {
    use Status::{AsKnown, NotAsKnown, Stopped, Unavailable, Undecided};
    for (runs, is_control, keeps_failed_runs, status, if_stopped, kept) in [
        (
            &[NotAsKnown, Undecided, AsKnown][..],
            false,
            true,
            AsKnown,
            AsKnown,
            1,
        ),
        (&[AsKnown], false, false, AsKnown, AsKnown, 1),
        (&[NotAsKnown; 3], false, true, NotAsKnown, Stopped, 0),
        (&[AsKnown; 3], true, true, AsKnown, Stopped, 0),
        (
            &[AsKnown, NotAsKnown],
            true,
            true,
            NotAsKnown,
            NotAsKnown,
            1,
        ),
        (&[Undecided], true, true, Undecided, Stopped, 1),
        (&[Unavailable], false, true, Unavailable, Stopped, 1),
        (&[Unavailable], false, false, Unavailable, Unavailable, 0),
    ] {
        for (is_stopped, status) in [(false, status), (true, if_stopped)] {
            let found = follow(runs, is_control, keeps_failed_runs, is_stopped);
            assert_eq!(found, (status, runs.len() as u64, kept), "{runs:?}");
        }
    }
}
