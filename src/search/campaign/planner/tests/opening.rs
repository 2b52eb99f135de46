//! The simple runs, the trial of text, and the runs that search behind a problem.

use checkers::Verdict;

use super::super::strategies::{SIMPLE_KINDS, SIMPLE_RUNS_MIN};
use super::*;
use crate::search::stage::Stage;

const ONLY_REGISTERS: &str = "--system examples/python-kv/replicated.toml --election-timeout 300ms";

/// Returns the kinds of faults in the simple ones among the six runs that follow one with this verdict.
fn simple_runs(planner: &mut Planner, verdict: Verdict, left_ms: u64) -> Vec<BTreeSet<Kind>> {
    planner.learn(
        &RunSummary {
            verdict,
            ..RunSummary::default()
        },
        None,
    );
    let drawn = (0..6).map(|seed| planner.next(seed, left_ms).unwrap());
    let simple = drawn.filter(|drawn| drawn.purpose == Purpose::Simple);
    simple.map(|drawn| kinds(&drawn.plan)).collect()
}

#[test]
fn only_a_free_campaign_with_room_has_simple_runs() {
    for (options, runs, left_ms, expected) in [
        ("", 20, 300_000, 4),
        ("", 20, 60_000, 1),
        ("", 5, 300_000, 0),
        ("--faults kill", 20, 300_000, 0),
        ("--scenarios rounds", 20, 300_000, 0),
    ] {
        let mut planner = planner(options).unwrap();
        planner.open(runs, left_ms);
        let made = simple_runs(&mut planner, Verdict::Invalid, left_ms);
        assert_eq!(
            made,
            SIMPLE_KINDS.map(BTreeSet::from_iter)[..expected],
            "{options}"
        );
    }
}

#[test]
fn the_simple_runs_with_faults_wait_for_the_first_violation() {
    let (mut planner, all) = (planner("").unwrap(), SIMPLE_KINDS.map(BTreeSet::from_iter));
    planner.open(SIMPLE_RUNS_MIN, 300_000);
    for (verdict, expected) in [
        (Verdict::Valid, &all[..1]),
        (Verdict::Unknown, &[]),
        (Verdict::Invalid, &all[1..]),
        (Verdict::Invalid, &[]),
    ] {
        assert_eq!(simple_runs(&mut planner, verdict, 300_000), expected);
    }
}

#[test]
fn a_run_lacks_what_its_omissions_go_without() {
    for stage in [Stage::Partitions, Stage::Restarts, Stage::PowerLoss] {
        let mut planner = planner("").unwrap();
        let cas = Omission::Operation("cas".into());
        planner.omissions = vec![(Omission::Faults(stage), 100), (cas, 100)];
        for drawn in (0..20).map(|seed| planner.next(seed, u64::MAX).unwrap()) {
            assert!(
                !kinds(&drawn.plan)
                    .iter()
                    .any(|kind| stage.comes_with(*kind)),
                "{stage}"
            );
            assert!(drawn.omissions.len() == 2 && drawn.plan.workload.left_out.contains("cas"));
        }
    }
}

#[test]
fn text_is_tried_only_if_nothing_else_decides_and_there_is_room() {
    for (options, runs, left_ms, is_tried) in [
        (ONLY_REGISTERS, 20, 60_000, true),
        (&format!("{ONLY_REGISTERS} --faults kill"), 20, 60_000, true),
        (
            &format!("{ONLY_REGISTERS} --large-values 0"),
            20,
            60_000,
            false,
        ),
        (ONLY_REGISTERS, 19, 60_000, false),
        (ONLY_REGISTERS, 20, 50_000, false),
        ("--system etcd", 20, 60_000, false),
    ] {
        let trial = planner(options).unwrap().open(runs, left_ms);
        assert_eq!(trial.is_some(), is_tried, "{options} {runs} {left_ms}");
        assert!(trial.is_none_or(|plan| plan.schedule.faults.is_empty()));
    }
}

#[test]
fn large_values_are_drawn_only_once_a_text_has_come_back() {
    for has_read_text in [None, Some(false), Some(true)] {
        let mut planner = planner(ONLY_REGISTERS).unwrap();
        planner.lessons.has_read_text = has_read_text;
        let has_remark = planner.remarks().concat().contains("no large values");
        let mut plans = (0..20).map(|seed| planner.next(seed, u64::MAX).unwrap().plan);
        let has_large = plans.any(|plan| plan.workload.large_value_bytes > 0);
        assert_eq!(
            [has_remark, has_large],
            [false, true].map(|it| has_read_text == Some(it))
        );
    }
}
