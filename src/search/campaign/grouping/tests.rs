mod many_bugs;

use checkers::Verdict;

use super::*;
use crate::judge::diagnosis::Diagnosis;
use crate::report::campaign::tests::view;
use crate::search::run_summary::{DISK_CONTROLS, Study};
use crate::search::signature::Signature;
use crate::search::stage::Stage;
use crate::symptom::tests::fingerprint;

fn run(symptom: &str) -> RunSummary {
    let diagnosis = Diagnosis {
        symptom: fingerprint(symptom).symptom,
        title: String::new(),
        invariant: fingerprint(symptom).invariant.map(|name| {
            serde_json::from_value(serde_json::json!({ "name": name, "at_ns": 0, "text": "" }))
                .unwrap()
        }),
        story: Vec::new(),
        log_errors: Vec::new(),
        remarks: Vec::new(),
        documented: None,
    };
    RunSummary {
        verdict: Verdict::Invalid,
        system: "db".to_owned(),
        signature: Some(Signature::unexplained("db", symptom)),
        diagnosis: Some(diagnosis),
        ..RunSummary::default()
    }
}

/// A run whose minimal plan always fails, and needs all its faults.
fn explained(symptom: &str, needs: &[Need]) -> RunSummary {
    let needs = BTreeSet::from_iter(needs.iter().copied());
    let explanation = Explanation {
        rate: Rate {
            failed: 10,
            runs: 10,
        },
        has: needs.clone(),
        needs: needs.clone(),
        ..Explanation::default()
    };
    RunSummary {
        had: needs,
        study: Some(Study {
            explanation: Some(explanation),
            ..Study::default()
        }),
        ..run(symptom)
    }
}

/// A night in which the first inherited plan passed so often, and then failed or not. It has been
/// through its file.
fn night(
    earlier: Option<&Summary>,
    (passed, fails): (u64, bool),
    mut runs: Vec<RunSummary>,
) -> Summary {
    let mut summary = Summary::new(earlier.map_or(1, |earlier| earlier.seed + 1), 9, Vec::new());
    if let Some(earlier) = earlier {
        summary.compare(earlier);
        let known = &mut summary.inherited[0];
        known.retest = Retest {
            passed,
            exercised: passed,
            failed: fails.into(),
            ..Retest::default()
        };
        runs.extend(fails.then(|| RunSummary {
            reproduces: Some(known.problem.id.clone()),
            ..run("lost-write")
        }));
    }
    for (number, run) in (0..).zip(runs) {
        summary.add(RunSummary {
            seed: 100 * summary.seed + number,
            ..run
        });
    }
    summary.conclude();
    let folder = tempfile::tempdir().unwrap();
    std::fs::write(
        folder.path().join("campaign.json"),
        serde_json::to_vec(&summary).unwrap(),
    )
    .unwrap();
    Summary::read(folder.path()).unwrap()
}

fn first(runs: Vec<RunSummary>) -> Summary {
    night(None, (0, false), runs)
}

fn listed(summary: &Summary) -> String {
    let lines = summary.groups.iter().map(|problem| {
        format!(
            "{} {} x{}",
            problem.status, problem.title, problem.rate.failed
        )
    });
    Vec::from_iter(lines).join(", ")
}

#[test]
fn a_failure_that_needs_a_weak_disk_joins_only_one_with_its_site() {
    for (symptom, weak_symptom, are_undecided) in [
        ("lost-write", "lost-write", &[false, true][..]),
        ("node-down site=snap", "node-down", &[false, true]),
        ("crash site=snap", "crash site=snap", &[false]),
    ] {
        let weak = RunSummary {
            passes_on_ext4: Some(DISK_CONTROLS),
            ..run(weak_symptom)
        };
        let problems = first(vec![run(symptom), weak]).groups;
        let found = Vec::from_iter(problems.iter().map(|problem| problem.is_undecided));
        assert_eq!(found, are_undecided, "{symptom}");
    }
}

#[test]
fn the_signs_of_one_bug_are_one_problem_in_any_order() {
    let mut symptoms = [
        "missed-write",
        "replicas-differ",
        "crash site=a",
        "lost-write",
        "inconsistent",
        "crash site=b",
    ];
    for _ in 0..symptoms.len() {
        symptoms.rotate_left(1);
        let summary = first(symptoms.map(run).into());
        assert!(
            listed(&summary).starts_with("NEW lost write x4, "),
            "{}",
            listed(&summary)
        );
        assert_eq!((summary.groups.len(), summary.failures.len()), (3, 6));
    }
}

#[test]
fn a_vague_symptom_does_not_join_two_problems() {
    let summary = first(["lost-write", "missed-write", "stale-read"].map(run).into());
    assert_eq!(listed(&summary), "NEW lost write x2, NEW stale read x1");
}

#[test]
fn experiments_tell_two_bugs_with_one_symptom_apart() {
    let unsynced = || explained("lost-write", &[Need::AnyFault, Need::PowerLoss]);
    for (other, expected) in [
        (unsynced(), 1),
        (
            RunSummary {
                had: [Need::PowerLoss].into(),
                ..run("lost-write")
            },
            1,
        ),
        (run("lost-write"), 2),
        (explained("lost-write", &[Need::AnyFault]), 2),
    ] {
        assert_eq!(first(vec![unsynced(), other]).groups.len(), expected);
    }
}

#[test]
fn a_problem_is_followed_by_its_plan() {
    let mut summary = first(vec![explained("lost-write", &[])]);
    let id = summary.groups[0].id.clone();
    for (retest, symptoms, expected) in [
        ((1, true), &["replicas-differ"][..], "KNOWN lost write x2"),
        ((4, false), &[], "QUIET lost write x0"),
        // With those of the night before, the passes suffice.
        ((2, false), &[], "FIXED lost write x0"),
        ((0, false), &[], "FIXED lost write x0"),
        ((0, true), &[], "REGRESSED lost write x1"),
        ((0, false), &["lost-write"], "KNOWN lost write x1"),
        (
            (6, false),
            &["lost-write"],
            "NEW lost write x1, FIXED lost write x0",
        ),
    ] {
        summary = night(
            Some(&summary),
            retest,
            symptoms.iter().copied().map(run).collect(),
        );
        assert_eq!(listed(&summary), expected);
        assert_eq!(summary.groups.last().unwrap().id, id);
    }
}

#[test]
fn a_problem_without_a_plan_is_never_fixed() {
    let summary = night(
        Some(&first(vec![run("lost-write")])),
        (99, false),
        Vec::new(),
    );
    assert_eq!(listed(&summary), "QUIET lost write x0");
}

#[test]
fn a_graver_symptom_or_a_crash_does_not_hide_behind_a_known_problem() {
    let also = ["lost-write", "crash site=a", "no-progress"];
    let earlier = first(vec![RunSummary {
        also: also.map(fingerprint).into(),
        ..run("stale-read")
    }]);
    assert_eq!(
        listed(&night(Some(&earlier), (0, false), also.map(run).into())),
        "NEW lost write x1, NEW a x1, KNOWN stale read x1"
    );
}

#[test]
fn a_run_without_a_crash_is_no_case_of_it() {
    for (lesser, expected) in [
        ("no-progress", "NEW a x1, NEW no progress x1"),
        ("node-down site=b", "NEW a x1, NEW node down: b x1"),
        ("node-down site=a", "NEW a x2"),
    ] {
        let both = RunSummary {
            also: [fingerprint(lesser)].into(),
            ..run("crash site=a")
        };
        assert_eq!(listed(&first(vec![both, run(lesser)])), expected);
    }
}

#[test]
fn the_example_of_a_problem_shows_what_its_title_says() {
    let runs = [
        ("lost-write", Stage::PowerLoss),
        ("replicas-differ", Stage::Restarts),
    ];
    let summary = first(Vec::from(runs.map(|(symptom, stage)| RunSummary {
        stages: [stage].into(),
        ..run(symptom)
    })));
    assert_eq!(listed(&summary), "NEW lost write x2");
    assert_eq!(summary.groups[0].seed, Some(summary.runs[0].seed));
}

#[test]
fn an_unconfirmed_problem_takes_in_only_runs_with_the_faults_of_its_plan() {
    let mut unproved = explained("lost-write", &[Need::PowerLoss]);
    unproved
        .study
        .as_mut()
        .unwrap()
        .explanation
        .as_mut()
        .unwrap()
        .needs
        .clear();
    let earlier = first(vec![unproved]);
    for (fails, expected) in [
        (true, "KNOWN lost write x2"),
        (false, "NEW lost write x1, QUIET lost write x0"),
    ] {
        assert_eq!(
            listed(&night(Some(&earlier), (0, fails), vec![run("lost-write")])),
            expected
        );
    }
}

#[test]
fn an_outage_without_a_site_does_not_tie_different_liveness_bugs_together() {
    let runs = [
        "stuck-replica",
        "no-progress",
        "no-progress site=busy",
        "stuck-replica site=loop",
    ];
    assert_eq!(
        listed(&first(runs.map(run).into())),
        "NEW stuck replica x2, NEW stuck replica: loop x1, NEW no progress: busy x1"
    );
}

#[test]
fn a_known_problem_does_not_hide_another_behind_a_symptom_that_both_can_have() {
    for (known, bare, other) in [
        ("stuck-replica", "no-progress", "stuck-replica site=loop"),
        ("stuck-replica site=loop", "no-progress", "stuck-replica"),
        ("node-down site=x", "node-down", "node-down site=y"),
        (
            "stale-read at=deposed-leader",
            "stale-read",
            "stale-read at=follower",
        ),
    ] {
        let earlier = first(vec![run(known), run(bare)]);
        let later = night(Some(&earlier), (0, false), vec![run(other)]);
        let statuses = Vec::from_iter(later.groups.iter().map(|problem| problem.status));
        assert_eq!(statuses, [Status::New, Status::Quiet], "{}", listed(&later));
        assert_eq!(later.groups[0].title, fingerprint(other).to_string());
    }
}

#[test]
fn an_outage_that_came_with_a_stuck_replica_takes_in_no_other() {
    let with_outage = RunSummary {
        also: [fingerprint("no-progress")].into(),
        ..run("stuck-replica")
    };
    assert_eq!(
        listed(&first(vec![with_outage, run("stuck-replica site=loop")])),
        "NEW stuck replica x1, NEW stuck replica: loop x1"
    );
}

#[test]
fn an_unfinished_campaign_has_just_the_plans_that_its_summary_names() {
    let folder = tempfile::tempdir().unwrap();
    let mut summary = Summary::new(1, 9, Vec::new());
    let mut names = BTreeSet::new();
    // The more precise symptom gives the problem another id.
    for run in [explained("missed-write", &[]), run("lost-write")] {
        summary.add(run);
        summary.conclude();
        assert!(summary.unfinished);
        assert!(
            crate::report::campaign::save(&summary, folder.path(), true)
                .1
                .is_empty()
        );
        let files = std::fs::read_dir(folder.path().join("plans")).unwrap();
        let files = files.map(|file| file.unwrap().file_name().into_string().unwrap());
        assert_eq!(Vec::from_iter(files), [summary.groups[0].plan_name()]);
        names.insert(summary.groups[0].plan_name());
    }
    assert_eq!(names.len(), 2);
}

#[test]
fn a_plan_that_cannot_confirm_a_fix_says_so_while_its_bug_is_there() {
    let warns = |summary: &Summary| {
        let details = view(summary).problems[0].details.concat();
        details.contains("too rarely to confirm a fix")
    };
    let mut rare = explained("lost-write", &[]);
    assert!(!warns(&first(vec![rare.clone()])));
    let study = rare.study.as_mut().unwrap();
    study.explanation.as_mut().unwrap().rate = Rate { failed: 1, runs: 4 };
    let earlier = first(vec![rare]);
    assert!(warns(&earlier));
    let (failed_again, passed) = ((0, true), (3, false));
    for retest in [failed_again, passed] {
        assert!(!warns(&night(Some(&earlier), retest, Vec::new())));
    }
}

#[test]
fn the_first_whole_plan_stays_until_there_is_a_minimal_one() {
    let with_plan = |text: &str| RunSummary {
        plan: Some(text.to_owned()),
        ..run("lost-write")
    };
    let first = night(None, (0, false), vec![with_plan("a"), with_plan("b")]);
    let second = night(Some(&first), (3, false), vec![with_plan("c")]);
    assert_eq!(second.groups[0].unshrunk_plan.as_deref(), Some("a"));
    let third = night(
        Some(&second),
        (3, false),
        vec![explained("lost-write", &[])],
    );
    let [problem] = &third.groups[..] else {
        panic!("{:?}", third.groups)
    };
    assert!(problem.explanation.is_some() && problem.unshrunk_plan.is_none());
    assert_eq!(problem.retest.passed, 0);
}
