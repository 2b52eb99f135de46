//! A young server: several bugs at once, and a program that changes between campaigns.

use super::*;
use crate::plan::accepted::Accepted;
use crate::report::campaign::tests::{for_people, text, xml};
use crate::report::campaign::{standing, text::ending};
use crate::search::campaign::CellSummary;
use crate::search::stage::Stage;

/// A campaign on the program with this checksum, in which no earlier plan was run.
fn campaign(checksum: u32, earlier: Option<&Summary>, runs: Vec<RunSummary>) -> Summary {
    let cell = CellSummary {
        name: String::new(),
        system: "db".to_owned(),
        version: "1".to_owned(),
        weight: 1,
        options: Vec::new(),
        checksum: Some(checksum),
        accepted: Vec::new(),
        settled: Default::default(),
    };
    let mut summary = Summary::new(1, 99, vec![cell]);
    summary.unfinished = false;
    earlier
        .into_iter()
        .for_each(|earlier| summary.compare(earlier));
    for (number, run) in (1..).zip(runs) {
        summary.add(RunSummary {
            number,
            seed: checksum.into(),
            ..run
        });
    }
    summary
}

/// A run through these stages. Without a symptom it is valid.
fn through(stages: &[Stage], symptom: &str) -> RunSummary {
    let base = match symptom {
        "" => RunSummary {
            verdict: Verdict::Valid,
            ..RunSummary::default()
        },
        _ => run(symptom),
    };
    RunSummary {
        stages: stages.iter().copied().collect(),
        optional_operations: ["cas".to_owned()].into(),
        ..base
    }
}

fn omissions(runs: Vec<RunSummary>) -> String {
    let summary = campaign(1, None, runs);
    Vec::from_iter(Omission::due(&summary, "").map(|(_, omission, _)| omission.to_string()))
        .join(", ")
}

#[test]
fn a_symptom_alone_is_known_only_in_the_same_program() {
    for (earlier, checksum, symptom, expected) in [
        (run("lost-write"), 1, "lost-write", "KNOWN lost write x1"),
        (run("lost-write"), 2, "lost-write", "NEW lost write x1"),
        (
            explained("lost-write", &[]),
            2,
            "lost-write",
            "NEW lost write x1, QUIET lost write x0",
        ),
        (run("crash site=a"), 2, "crash site=a", "KNOWN a x1"),
    ] {
        let later = campaign(
            checksum,
            Some(&campaign(1, None, vec![earlier])),
            vec![run(symptom)],
        );
        assert_eq!(listed(&later), expected);
        assert_eq!(
            text(&later).contains("may be another bug"),
            expected.starts_with("NEW")
        );
        assert!(later.failures[0].known);
    }
}

#[test]
fn junit_names_a_problem_as_the_summary_does() {
    let earlier = campaign(1, None, vec![run("lost-write")]);
    let later = campaign(1, Some(&earlier), vec![run("replicas-differ")]);
    let xml = xml(&later);
    assert!(
        xml.contains("<testcase name=\"lost write\"")
            && xml.matches("message=\"KNOWN").count() == 1,
        "{xml}"
    );
    assert!(later.failures[0].rate.failed > 0 && !later.failures[0].known);
}

#[test]
fn only_a_fixed_or_accepted_problem_is_forgotten() {
    for (status, is_kept) in [
        (Status::Quiet, true),
        (Status::NotRun, true),
        (Status::Fixed, false),
    ] {
        let mut earlier = campaign(1, None, vec![run("lost-write")]);
        (earlier.groups[0].status, earlier.groups[0].rate) = (status, Rate::default());
        earlier.groups[0].last_seen = "2020-01-01".to_owned();
        let mut later = campaign(1, Some(&earlier), Vec::new());
        assert_eq!(later.groups.len(), usize::from(is_kept), "{status}");
        let entry = "symptom = 'lost-write'\nreason = 'by design'";
        later.cells[0].accepted.push(toml::from_str(entry).unwrap());
        later.conclude();
        crate::migrate::campaign(&mut later, std::time::SystemTime::now());
        later.conclude();
        assert!(later.groups.is_empty());
    }
}

fn valid_run() -> RunSummary {
    RunSummary {
        verdict: Verdict::Valid,
        system: "db".to_owned(),
        ..RunSummary::default()
    }
}

#[test]
fn a_problem_that_needs_strict_disks_is_undecided_each_night_until_they_are_declared() {
    let strict = RunSummary {
        passes_on_ext4: Some(DISK_CONTROLS),
        ..run("lost-write")
    };
    let first = campaign(1, None, vec![valid_run(), strict]);
    let mut second = campaign(1, Some(&first), vec![valid_run()]);
    assert_eq!([first.verdict, second.verdict], [Verdict::Unknown; 2]);
    second.cells[0].settled.insert(Doubt::StrictDisks);
    second.conclude();
    assert_eq!((second.verdict, second.groups.len()), (Verdict::Valid, 0));
}

#[test]
fn a_problem_whose_faults_the_machine_refuses_is_undecided() {
    let mut failed = run("lost-write");
    failed.exercised = vec!["loss".to_owned()];
    let earlier = campaign(1, None, vec![failed]);
    let refused = serde_json::json!([{"kind": "loss", "cause": "", "remedy": ""}]);
    for (unavailable, expected) in [
        (
            serde_json::from_value(refused.clone()).unwrap(),
            Verdict::Unknown,
        ),
        (Vec::new(), Verdict::Valid),
    ] {
        let run = RunSummary {
            unavailable,
            ..valid_run()
        };
        let later = campaign(1, Some(&earlier), vec![run]);
        assert_eq!(
            (later.groups[0].status, later.verdict),
            (Status::NotRun, expected)
        );
    }
    // Only the survey before the first run may have asked for them.
    let mut later = campaign(1, Some(&earlier), vec![valid_run()]);
    let scope = later.scope.entry(later.cells[0].name.clone()).or_default();
    scope.unavailable = serde_json::from_value(refused).unwrap();
    later.conclude();
    assert!(later.groups[0].is_undecided);
}

#[test]
fn a_run_with_several_bugs_does_not_tie_their_problems_together() {
    let mixed = RunSummary {
        also: [
            "stale-read at=follower",
            "broken-invariant invariant=one-vote-per-term",
        ]
        .map(fingerprint)
        .into(),
        ..run("lost-write")
    };
    let mut runs = Vec::from(
        [
            "lost-write",
            "lost-write invariant=one-vote-per-term",
            "stale-read at=leader invariant=one-vote-per-term",
            "stale-read at=follower invariant=one-vote-per-term",
            "stale-read at=follower",
        ]
        .map(run),
    );
    runs.push(mixed);
    for _ in 0..runs.len() {
        runs.rotate_left(1);
        let summary = first(runs.clone());
        assert_eq!(summary.groups.len(), 3, "{}", listed(&summary));
    }
}

#[test]
fn a_stale_read_at_a_replica_that_differs_does_not_draw_in_other_stale_reads() {
    let runs = vec![
        explained("replicas-differ", &[]),
        explained("stale-read invariant=one-state-per-position", &[]),
        run("stale-read"),
    ];
    assert_eq!(
        listed(&first(runs)),
        "NEW replicas differ x2, NEW stale read x1"
    );
}

#[test]
fn the_search_goes_without_what_a_frequent_problem_needs() {
    use Stage::*;
    for (stages, symptom, failures, expected) in [
        (
            &[NoFaults][..],
            "stale-read at=follower",
            1,
            "the check for \"stale read\"",
        ),
        (&[NoFaults], "lost-write", 1, "cas"),
        (&[NoFaults], "crash site=a", 1, "the check for \"a\""),
        (
            &[Elections, Restarts, Snapshots],
            "crash site=a",
            2,
            "restarts",
        ),
        (&[Partitions, PowerLoss], "lost-write", 2, "power loss"),
        (&[PowerLoss], "lost-write", 1, ""),
    ] {
        let runs = |passes| {
            [
                vec![through(stages, symptom); failures],
                vec![through(stages, ""); passes],
            ]
            .concat()
        };
        assert_eq!(
            [omissions(runs(3)), omissions(runs(30))],
            [expected, ""],
            "{symptom}"
        );
    }
}

#[test]
fn an_omission_that_does_not_help_is_given_up() {
    for (symptom, next) in [
        ("lost-write", ""),
        ("replicas-differ", "the check for \"replicas differ\""),
    ] {
        let usual = through(&[Stage::NoFaults], symptom);
        let around = RunSummary {
            omissions: [Omission::Operation("cas".to_owned())].into(),
            ..usual.clone()
        };
        assert_eq!(omissions([vec![usual], vec![around; 3]].concat()), next);
    }
}

#[test]
fn an_omission_that_helps_outlasts_a_rare_failure_without_it() {
    let usual = through(&[Stage::Partitions, Stage::Restarts], "crash site=a");
    let around = |symptom| RunSummary {
        omissions: [Omission::Faults(Stage::Restarts)].into(),
        ..through(&[Stage::Partitions], symptom)
    };
    for (failures, expected) in [(1, "restarts"), (8, "partitions")] {
        let failed = vec![around("crash site=a"); failures];
        let runs = [vec![usual.clone(); 10], vec![around(""); 6], failed];
        assert_eq!(omissions(runs.concat()), expected);
    }
}

#[test]
fn an_omission_that_has_not_helped_in_one_cell_is_not_tried_in_the_next() {
    let usual = through(&[Stage::NoFaults], "lost-write");
    let elsewhere = RunSummary {
        cell: "another".to_owned(),
        omissions: [Omission::Operation("cas".to_owned())].into(),
        ..usual.clone()
    };
    for (futile_runs, expected) in [(2, "cas"), (3, "")] {
        let runs = [vec![usual.clone()], vec![elsewhere.clone(); futile_runs]];
        assert_eq!(omissions(runs.concat()), expected);
    }
}

#[test]
fn all_suspected_operations_are_left_out_at_once() {
    let mut failed = through(&[Stage::NoFaults], "replicas-differ");
    failed.optional_operations.insert("delete".to_owned());
    assert_eq!(omissions(vec![failed]), "cas, delete");
}

#[test]
fn a_few_early_failures_keep_the_faults_from_fewer_runs_than_many_do() {
    let avoiding_percents = [2, 20].map(|count| {
        let [failed, passed] =
            ["no-progress", ""].map(|symptom| through(&[Stage::Restarts], symptom));
        let summary = campaign(1, None, [vec![failed; count], vec![passed; count]].concat());
        Omission::due(&summary, "").next().unwrap().2
    });
    assert_eq!(avoiding_percents, [50, 90]);
}

#[test]
fn an_operation_that_experiments_have_cleared_is_not_left_out() {
    for (effect, expected) in [("open", "cas"), ("gone", "cas"), ("remains", "")] {
        let mut studied = RunSummary {
            study: explained("lost-write", &[]).study,
            ..through(&[Stage::NoFaults], "lost-write")
        };
        let experiment = serde_json::json!({
            "change": "without-operation", "operation": "cas", "effect": effect,
            "rate": Rate::default(), "inconclusive": 0,
        });
        let explanation = studied.study.as_mut().unwrap().explanation.as_mut();
        explanation.unwrap().experiments = vec![serde_json::from_value(experiment).unwrap()];
        assert_eq!(omissions(vec![studied]), expected);
    }
}

/// A run without faults, whose workload has no operation to leave out.
fn calm(symptom: &str, also: &[&str]) -> RunSummary {
    RunSummary {
        stages: [Stage::NoFaults].into(),
        also: also.iter().copied().map(fingerprint).collect(),
        ..run(symptom)
    }
}

#[test]
fn the_search_goes_without_the_check_that_ends_most_runs_of_a_problem() {
    let gravest = calm("lost-write", &[]);
    let mut runs = vec![calm("replicas-differ", &[]); 2];
    runs.push(gravest);
    assert_eq!(listed(&first(runs.clone())), "NEW lost write x3");
    assert_eq!(omissions(runs.clone()), "the check for \"replicas differ\"");

    let check = Omission::Check(Accepted::set_aside(&fingerprint("replicas-differ")).unwrap());
    runs[2].also.insert(fingerprint("replicas-differ"));
    runs.push(RunSummary {
        omissions: [check].into(),
        ..run("applied-twice")
    });
    assert_eq!(first(runs).groups.len(), 2);
}

#[test]
fn the_search_goes_without_the_check_that_has_hidden_another_anomaly() {
    for (also, expected) in [
        ("stuck-replica", ""),
        (
            "isolation site=G2-item",
            "the check for \"refused write took effect\"",
        ),
    ] {
        assert_eq!(omissions(vec![calm("refused-write", &[also])]), expected);
    }
}

#[test]
fn the_search_goes_without_all_anomalies_of_isolation_at_once() {
    let failed = calm("isolation site=G2-item", &[]);
    assert_eq!(omissions(vec![failed]), "the check for \"isolation\"");
}

#[test]
fn what_fails_although_stale_reads_are_set_aside_is_another_problem() {
    let check = Omission::Check(Accepted::set_aside(&fingerprint("stale-read")).unwrap());
    for (omissions, expected) in [([].into(), 1), ([check].into(), 2)] {
        let vague = RunSummary {
            omissions,
            ..run("inconsistent")
        };
        assert_eq!(first(vec![run("stale-read"), vague]).groups.len(), expected);
    }
}

#[test]
fn a_graver_problem_does_not_take_in_the_one_that_it_was_found_behind() {
    let check = Omission::Check(Accepted::set_aside(&fingerprint("replicas-differ")).unwrap());
    for (omissions, expected) in [([].into(), 1), ([check].into(), 2)] {
        let graver = RunSummary {
            omissions,
            ..explained("lost-write", &[])
        };
        assert_eq!(
            first(vec![explained("replicas-differ", &[]), graver])
                .groups
                .len(),
            expected
        );
    }
}

#[test]
fn a_problem_stands_at_the_simplest_conditions_that_showed_it() {
    use Stage::*;
    let summary = campaign(
        1,
        None,
        vec![
            through(&[NoFaults], ""),
            through(&[Restarts, PowerLoss], "lost-write"),
            through(&[Restarts], "lost-write"),
            through(&[Restarts], ""),
        ],
    );
    let screen = ending(&view(&summary), "");
    assert!(
        screen.contains("passed with: no faults\nproblems begin at or before: restarts\n"),
        "{screen}"
    );
    let rows = Vec::from_iter(
        view(&summary)
            .standing
            .iter()
            .map(|row| row.cells().join(": ")),
    );
    assert_eq!(
        [0, 3, 5, 7].map(|place| &*rows[place]),
        [
            "no faults: 1 of 1: none",
            "restarts: 1 of 3: lost write",
            "power loss: 0 of 1: not shown to work: its runs had other problems",
            "membership: -: not tested: no such fault has taken effect",
        ]
    );
}

#[test]
fn the_screen_says_where_problems_begin_once_all_are_explained() {
    let mut studied = explained("lost-write", &[]);
    studied.stages = [Stage::Restarts].into();
    let study = studied.study.as_mut().unwrap();
    study.explanation.as_mut().unwrap().complete = true;
    let summary = campaign(1, None, vec![through(&[Stage::NoFaults], ""), studied]);
    assert_eq!(
        Vec::from_iter(standing::in_brief(&view(&summary)))[..2],
        [
            "no problem begins at: no faults",
            "problems begin at: restarts"
        ]
    );
}

#[test]
fn the_story_is_that_of_the_minimal_run() {
    let mut studied = explained("lost-write", &[]);
    let mut minimal = studied.diagnosis.clone().unwrap();
    minimal.title = "Without any fault".to_owned();
    studied.diagnosis.as_mut().unwrap().title = "After a partition".to_owned();
    studied
        .study
        .as_mut()
        .unwrap()
        .explanation
        .as_mut()
        .unwrap()
        .diagnosis = Some(minimal);
    let summary = first(vec![studied]);
    for text in for_people(&summary) {
        assert!(
            text.contains("Without any fault") && !text.contains("After a partition"),
            "{text}"
        );
    }
}

#[test]
fn an_accepted_problem_that_matched_nothing_is_named() {
    let mut summary = campaign(1, None, vec![run("crash site=overflow")]);
    summary.cells[0]
        .accepted
        .extend(Accepted::of(&fingerprint("crash site=overflwo"), "known"));
    let text = ending(&view(&summary), "");
    assert!(text.contains("\"overflwo\" matched nothing"), "{text}");
}

#[test]
fn an_anomaly_of_isolation_does_not_hide_in_a_problem_that_it_once_came_with() {
    let mixed = RunSummary {
        also: [fingerprint("isolation")].into(),
        ..run("lost-write")
    };
    assert_eq!(first(vec![mixed, run("isolation")]).groups.len(), 2);
}

/// A run whose minimal plan failed so often, and was compared with nothing.
fn measured(symptom: &str, failed: u64, runs: u64) -> RunSummary {
    let mut studied = explained(symptom, &[]);
    let explanation = studied.study.as_mut().unwrap().explanation.as_mut();
    explanation.unwrap().rate = Rate { failed, runs };
    studied
}

#[test]
fn a_plan_that_has_failed_again_is_not_replaced_by_a_worse_one() {
    let earlier = first(vec![measured("lost-write", 2, 2)]);
    let mut shorter = measured("lost-write", 3, 9);
    for (fails, is_replaced) in [(true, false), (false, true)] {
        shorter.reproduces = fails.then(|| earlier.groups[0].id.clone());
        let later = night(Some(&earlier), (0, fails), vec![shorter.clone()]);
        assert_eq!(later.groups[0].plan_rate().runs == 9, is_replaced);
    }
}

#[test]
fn a_problem_whose_fix_can_be_shown_comes_before_a_simpler_one() {
    for (failed, expected) in [(1, "a"), (5, "b")] {
        let mut harder = measured("crash site=b", failed, 6);
        harder.stages = [Stage::PowerLoss].into();
        let summary = first(vec![through(&[Stage::Restarts], "crash site=a"), harder]);
        assert_eq!(summary.groups[0].title, expected);
    }
}
