use super::*;
use crate::exit::Exit;
use crate::judge::outcome::Outcome;
use crate::plan::parse_options;
use crate::report::campaign::save;
use crate::report::campaign::tests::{text as render, xml};
use crate::search::campaign::planner::Unasked;
use crate::search::campaign::{Planner, RUNS_UNLIMITED};
use crate::search::signature::Signature;
use crate::store::RunFolder;

fn campaign(options: &str, runs_max: u64) -> Campaign {
    let args = parse_options(&Vec::from_iter(options.split_whitespace())).unwrap();
    let (plan, planner) = Planner::or_fixed(&args.plan, Some(6_000), 1, false).unwrap();
    let rules = Rules {
        time_ms: 3_600_000,
        replays: 3,
        ..Rules::default()
    };
    Campaign::of_cell(Cell::new(plan, planner), runs_max, rules)
}

/// Records a run that took as long as planned, and has no history.
fn end(campaign: &mut Campaign, job: &Job, verdict: Verdict, is_stopped: bool) {
    end_with(campaign, job, verdict, is_stopped, |_| {});
}

fn end_with(
    campaign: &mut Campaign,
    job: &Job,
    verdict: Verdict,
    is_stopped: bool,
    amend: fn(&mut RunSummary),
) {
    let store = tempfile::tempdir().unwrap();
    let outcome = Outcome {
        folder: RunFolder::for_plan(store.path(), &job.plan).unwrap(),
        plan: Plan::clone(&job.plan),
        judged: None,
        failure: None,
        unavailable: Vec::new(),
        stopped: is_stopped,
        live: Default::default(),
        complaints: Vec::new(),
        violations: Default::default(),
    };
    let mut summary = RunSummary {
        verdict,
        signature: (verdict == Verdict::Invalid).then(|| Signature::unexplained("a", "b")),
        ..RunSummary::new(&outcome, job.plan.duration_ms)
    };
    amend(&mut summary);
    let run = Finished {
        outcome,
        summary,
        start_ms: 0,
        end_ms: 0,
        load_percent: None,
        why_own_preload: None,
        others: Vec::new(),
    };
    campaign.record(job, run, &mut |_| {}).unwrap();
}

#[test]
fn replays_take_turns_with_the_search_and_get_what_it_leaves() {
    let (mut campaign, mut order) = (campaign("", 4), String::new());
    while let Some(job) = campaign.next_job() {
        order.push(if job.is_replay() { 'r' } else { 'N' });
        end(&mut campaign, &job, Verdict::Invalid, false);
    }
    assert_eq!(order, "NrNNrNr");
}

#[test]
fn a_few_runs_measure_side_by_side_and_the_others_wait_for_them() {
    for (runs_max, side_by_side) in [(RUNS_UNLIMITED, 4), (6, 1)] {
        let mut campaign = campaign("--system zookeeper", runs_max);
        let jobs = Vec::from_iter(std::iter::from_fn(|| campaign.next_job()).take(9));
        assert_eq!(jobs.len(), side_by_side);
        for job in &jobs {
            assert!(job.purpose == Purpose::Measuring && campaign.next_job().is_none());
            end(&mut campaign, job, Verdict::Valid, false);
        }
        // No failover was seen, so a single run gets a second attempt.
        let next = campaign.next_job().unwrap();
        assert_eq!(next.purpose == Purpose::Measuring, side_by_side == 1);
    }
}

#[test]
fn the_trial_of_text_comes_first_and_counts_only_if_it_is_invalid() {
    for verdict in [Verdict::Valid, Verdict::Unknown, Verdict::Invalid] {
        let mut campaign = campaign("--system examples/python-kv/single.toml", RUNS_UNLIMITED);
        let [trial, first] = [(); 2].map(|()| campaign.next_job().unwrap());
        assert_eq!(trial.purpose, Purpose::TextTrial);
        assert!(first.purpose != Purpose::TextTrial && first.number == 1);
        end(&mut campaign, &trial, verdict, false);
        end(&mut campaign, &first, Verdict::Valid, false);
        let (summary, _) = campaign.finish(false);
        assert!(summary.remarks.concat().contains("no large values"));
        let counts = verdict == Verdict::Invalid;
        assert_eq!(summary.runs[0].folder.is_some(), counts);
        assert_eq!(summary.exit == Exit::Undecided, counts);
        assert_eq!(
            summary.reason.unwrap_or_default().contains("walk.exclude"),
            counts
        );
    }
}

#[test]
fn a_run_in_which_something_went_wrong_counts_whatever_it_was_made_for() {
    let purposes = [
        Purpose::Search,
        Purpose::Simple,
        Purpose::Trying(Unasked::Nodes(1)),
        Purpose::Trying(Unasked::Workload("kv".to_owned())),
        Purpose::DiskControl {
            seed: 0,
            is_retry: false,
        },
    ];
    for purpose in purposes {
        for (verdict, is_stopped) in [
            (Verdict::Invalid, false),
            (Verdict::Unknown, false),
            (Verdict::Unknown, true),
        ] {
            let mut campaign = campaign("--scenarios walk", 2);
            let [first, mut second] = [(); 2].map(|()| campaign.next_job().unwrap());
            end(&mut campaign, &first, Verdict::Valid, false);
            (second.purpose, campaign.is_ending) = (purpose.clone(), is_stopped);
            end_with(&mut campaign, &second, verdict, is_stopped, |run| {
                run.is_suspect = true
            });
            let (summary, _) = campaign.finish(false);
            assert!(summary.runs[1].folder.is_some(), "{purpose:?} {verdict}");
            assert_eq!(summary.verdict, verdict, "{purpose:?}");
        }
    }
}

#[test]
fn a_replay_counts_only_if_it_fails_in_another_way() {
    let mut campaign = campaign("", 1);
    let first = campaign.next_job().unwrap();
    end(&mut campaign, &first, Verdict::Invalid, false);
    let replay = campaign.next_job().unwrap();
    end(&mut campaign, &replay, Verdict::Invalid, false);
    assert_eq!(campaign.summary.runs.len(), 1);
    end_with(&mut campaign, &replay, Verdict::Invalid, false, |run| {
        run.signature.as_mut().unwrap().cause = "crash".to_owned();
    });
    assert_eq!(campaign.summary.groups.len(), 2);
}

#[test]
fn an_unconfirmed_image_is_kept_as_an_undecided_problem() {
    let mut campaign = campaign("", 1);
    let job = campaign.next_job().unwrap();
    end_with(&mut campaign, &job, Verdict::Invalid, false, |run| {
        run.doubt = Some(Doubt::Unconfirmed)
    });
    let (summary, _) = campaign.finish(false);
    assert!(summary.groups[0].folder.is_some());
    assert_eq!(summary.exit, Exit::Undecided);
}

#[test]
fn only_a_run_that_the_campaign_stopped_undecided_does_not_count() {
    for (verdict, is_stopped, is_ending, counts) in [
        (Verdict::Unknown, true, true, false),
        (Verdict::Valid, true, true, true),
        (Verdict::Unknown, false, true, true),
        (Verdict::Unknown, true, false, true),
    ] {
        let mut campaign = campaign("--scenarios failover", 2);
        let [first, second] = [(); 2].map(|()| campaign.next_job().unwrap());
        end(&mut campaign, &first, Verdict::Valid, false);
        campaign.is_ending = is_ending;
        end(&mut campaign, &second, verdict, is_stopped);
        let (summary, _) = campaign.finish(false);
        assert_eq!(summary.runs.len() == 2, counts);
        assert_eq!(render(&summary).contains("not counted: 1 run"), !counts);
        // A resumed campaign repeats only the runs that the user stopped.
        assert_eq!(summary.runs.iter().any(|it| it.interrupted), !is_ending);
    }
}

#[test]
fn a_stopped_run_counts_only_if_no_other_has_a_verdict() {
    for (other, exit) in [
        (Verdict::Valid, Exit::Valid),
        (Verdict::Unknown, Exit::Undecided),
    ] {
        let mut campaign = campaign("", 2);
        let [first, second] = [(); 2].map(|()| campaign.next_job().unwrap());
        campaign.is_ending = true;
        end(&mut campaign, &first, Verdict::Unknown, true);
        end(&mut campaign, &second, other, true);
        let (mut summary, _) = campaign.finish(false);
        summary.allow_untried(Some(100.0));
        assert_eq!((summary.runs.len(), summary.exit), (1, exit));
        let reason = summary.reason.unwrap_or_default();
        assert_eq!(
            reason.contains("needs about --time "),
            exit != Exit::Valid,
            "{reason}"
        );
    }
}

#[test]
fn a_run_without_overlap_is_valid_only_if_another_has_what_it_lacks() {
    for (other, lacking, expected) in [
        (Verdict::Valid, None, Verdict::Valid),
        (Verdict::Valid, Some("kill"), Verdict::Valid),
        (Verdict::Valid, Some("pause"), Verdict::Unknown),
        (Verdict::Unknown, None, Verdict::Unknown),
    ] {
        let mut summary = campaign("", 2).summary;
        summary.runs = vec![RunSummary::default(); 2];
        summary.runs[0].lacking_besides_overlap = Some(Vec::from_iter(lacking.map(String::from)));
        (summary.runs[1].verdict, summary.runs[1].exercised) = (other, vec!["kill".into()]);
        summary.conclude();
        assert_eq!(summary.runs[0].verdict, expected, "{other} {lacking:?}");
    }
}

#[test]
fn a_long_failed_run_is_explained_only_if_there_is_ample_time_or_no_shorter_one_can_come() {
    for (lengths_s, time_s, elapsed_s, has_searched, expected) in [
        (&[25][..], 300, 30, false, None),
        (&[25, 6], 300, 30, false, Some(1)),
        (&[25], 300, 120, false, Some(0)),
        (&[25], 300, 30, true, Some(0)),
        (&[25], 3_600, 30, false, Some(0)),
    ] {
        let mut campaign = campaign("", 9);
        (campaign.rules.time_ms, campaign.earlier_ms) = (time_s * 1_000, elapsed_s * 1_000);
        (campaign.has_searched, campaign.summary.explain_percent) = (has_searched, 50);
        for (place, length_s) in lengths_s.iter().enumerate() {
            let job = campaign.next_run(u64::MAX).unwrap();
            end(&mut campaign, &job, Verdict::Invalid, false);
            campaign.summary.runs[place].elapsed_ms = length_s * 1_000;
        }
        assert_eq!(
            campaign.due_study(false).map(|due| due.run),
            expected,
            "{lengths_s:?} {time_s} {elapsed_s}"
        );
        campaign.summary.runs[0].reserved_ms = Some(1);
        assert!(campaign.due_study(false).is_none());
    }
}

#[test]
fn a_study_that_would_get_too_little_time_waits_for_the_one_under_way() {
    let mut campaign = campaign("", 9);
    (campaign.rules.time_ms, campaign.summary.explain_percent) = (300_000, 50);
    for cause in ["crash", "failed-write"] {
        let job = campaign.next_run(u64::MAX).unwrap();
        end(&mut campaign, &job, Verdict::Invalid, false);
        let run = campaign.summary.runs.last_mut().unwrap();
        run.signature.as_mut().unwrap().cause = cause.to_owned();
    }
    campaign.summary.conclude();
    for (reserved_s, expected) in [(60, Some(1)), (120, None)] {
        campaign.summary.runs[0].reserved_ms = Some(reserved_s * 1_000);
        assert_eq!(campaign.due_study(false).map(|due| due.run), expected);
    }
}

#[test]
fn only_a_problem_that_resembles_an_earlier_one_waits_for_the_retests() {
    let mut campaign = campaign("", 9);
    campaign.summary.explain_percent = 50;
    let job = campaign.next_run(u64::MAX).unwrap();
    end(&mut campaign, &job, Verdict::Invalid, false);
    assert!(campaign.due_study(true).is_some());
    campaign.summary.groups[0].resembles = Some("earlier".to_owned());
    assert!(campaign.due_study(true).is_none() && campaign.due_study(false).is_some());
}

#[test]
fn an_unwritable_store_still_gives_a_summary_and_junit() {
    let file = tempfile::NamedTempFile::new().unwrap();
    let rules = Rules {
        time_ms: 600_000,
        ..Rules::default()
    };
    let campaign = Campaign::of_cell(Cell::new(Plan::default(), None), 5, rules);
    let (summary, error) = campaign.run(file.path(), &Interrupt::default(), &mut |_| {});
    assert!(error.is_some() && render(&summary).contains("1 of 5 runs"));
    assert_eq!(save(&summary, file.path(), false).1.len(), 3);
    let xml = xml(&summary);
    assert!(xml.contains("failed to create"));
}

#[test]
fn a_failure_on_strict_disks_is_undecided_if_both_controls_pass() {
    for (second, is_stopped, expected) in [
        (Verdict::Valid, false, Exit::Undecided),
        (Verdict::Invalid, false, Exit::Violation),
        (Verdict::Valid, true, Exit::Violation),
    ] {
        let mut campaign = campaign("", 2);
        let [valid, strict] = [(); 2].map(|()| campaign.next_job().unwrap());
        end(&mut campaign, &valid, Verdict::Valid, false);
        end(&mut campaign, &strict, Verdict::Invalid, false);
        campaign.summary.runs[1].passes_on_ext4 = Some(0);
        let control = unasked::control_of(&strict);
        end(&mut campaign, &control, Verdict::Valid, false);
        assert_eq!(campaign.summary.exit, Exit::Violation);
        end(&mut campaign, &control, second, is_stopped);
        let (summary, _) = campaign.finish(false);
        assert_eq!(summary.exit, expected);
        let (text, xml) = (render(&summary), xml(&summary));
        assert_eq!(
            text.contains("`disk = \"strict\"`") && xml.contains("<error"),
            expected == Exit::Undecided,
            "{text}"
        );
        assert_eq!(
            xml.contains("<failure"),
            expected == Exit::Violation,
            "{xml}"
        );
        assert_eq!(text.contains("not ruled out on ext4"), is_stopped, "{text}");
    }
}

#[test]
fn a_walk_that_showed_too_little_counts_only_while_no_run_is_valid() {
    for (scenario, first, counted) in [
        ("walk", Verdict::Valid, 1),
        ("walk", Verdict::Unknown, 2),
        ("rounds", Verdict::Valid, 1),
        ("failover", Verdict::Valid, 2),
    ] {
        let mut campaign = campaign(&format!("--scenarios {scenario}"), 2);
        let jobs = [(); 2].map(|()| campaign.next_job().unwrap());
        end(&mut campaign, &jobs[0], first, false);
        end(&mut campaign, &jobs[1], Verdict::Unknown, false);
        let (summary, _) = campaign.finish(false);
        assert_eq!(summary.runs.len(), counted);
        assert_eq!(
            summary.remarks.concat().contains("not counted: a walk"),
            counted == 1
        );
    }
}
