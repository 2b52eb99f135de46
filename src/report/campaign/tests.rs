//! The view and its renderers, on campaigns that are made up here.

mod advice;
mod shards;

use faults::scenario::{Scenario, State};
use serde_json::{Value, json};

use super::*;
use crate::search::campaign::options::CampaignArgs;
use crate::search::campaign::{Cell, file};
use crate::search::merge::join;
use crate::search::signature::Signature;
use crate::symptom::tests::fingerprint;

pub(crate) fn view(summary: &Summary) -> View<'_> {
    View::outside(summary, Path::new("runs"))
}

pub(crate) fn text(summary: &Summary) -> String {
    text::render(&view(summary))
}

pub(crate) fn xml(summary: &Summary) -> String {
    junit::render(&view(summary)).unwrap()
}

/// Returns the text, the Markdown and the page, without their markup.
pub(crate) fn for_people(summary: &Summary) -> [String; 3] {
    let view = view(summary);
    let page = page::render(&view, None);
    let words = page
        .rsplit("</style>")
        .next()
        .unwrap()
        .split('<')
        .filter_map(|it| it.split_once('>'));
    [
        text::render(&view),
        markdown::render(&view).replace(['\\', '*'], ""),
        Vec::from_iter(words.map(|(_, text)| text))
            .join(" ")
            .replace("&quot;", "\""),
    ]
    .map(|it| Vec::from_iter(it.split_whitespace()).join(" "))
}

#[track_caller]
fn all_say(summary: &Summary, parts: &[&str]) {
    for shown in for_people(summary) {
        for part in parts {
            assert!(shown.contains(part), "{part:?} in {shown}");
        }
    }
}

fn parsed<T: serde::de::DeserializeOwned>(value: Value) -> T {
    serde_json::from_value(value).unwrap()
}

fn cell(options: &str) -> Cell {
    use clap::{Args, FromArgMatches};
    let words = Vec::from_iter(options.split_whitespace().map(String::from));
    let command = CampaignArgs::augment_args(clap::Command::new("campaign")).no_binary_name(true);
    let args = CampaignArgs::from_arg_matches(&command.get_matches_from(&words)).unwrap();
    file::requests(&args, &words).unwrap()[0].cell(1).unwrap()
}

/// Returns a campaign of raft-kv before its first run.
fn begun(options: &str) -> Summary {
    let mut cell = cell(options);
    let mut summary = Summary::new(1, RUNS_UNLIMITED, vec![cell.summary.clone()]);
    cell.describe(&mut summary);
    summary.conclude();
    summary
}

fn ended(options: &str, runs: impl IntoIterator<Item = RunSummary>) -> Summary {
    let mut summary = begun(options);
    (summary.unfinished, summary.elapsed_ms) = (false, 600_000);
    for (number, run) in (1..).zip(runs) {
        let (cell, seed) = (summary.cells[0].name.clone(), number);
        summary.add(RunSummary {
            number,
            seed,
            cell,
            ..run
        });
    }
    summary
}

/// Without a symptom it is valid.
fn run(symptom: &str, exercised: &[&str]) -> RunSummary {
    let found = (!symptom.is_empty()).then(|| fingerprint(symptom));
    RunSummary {
        verdict: found.as_ref().map_or(Verdict::Valid, |_| Verdict::Invalid),
        system: "raft-kv".to_owned(),
        exercised: exercised.iter().map(|it| it.to_string()).collect(),
        signature: found
            .as_ref()
            .map(|_| Signature::unexplained("raft-kv", symptom)),
        diagnosis: found.map(|it| {
            parsed(json!({"symptom": it.symptom, "title": "Its story", "story": [], "remarks": []}))
        }),
        ..RunSummary::default()
    }
}

fn items<'a>(view: &'a View<'_>, label: &str) -> &'a [String] {
    let list = view.cells[0]
        .lists
        .iter()
        .find(|it| it.label.starts_with(label));
    list.map_or(&[], |it| &it.items)
}

#[test]
fn a_killed_campaign_has_the_totals_of_a_finished_one() {
    let finished = ended("", [run("", &["kill", "corrupt", "loss"])]);
    let killed = Summary {
        unfinished: true,
        ..finished.clone()
    };
    let totals = |it: &Summary| {
        let coverage = &view(it).cells[0].coverage;
        [
            &coverage.faults,
            &coverage.faults_of_walks,
            &coverage.scenarios,
        ]
        .map(|it| it.share().1)
    };
    let before = totals(&begun(""));
    assert!(before.iter().all(|count| *count > 5), "{before:?}");
    let merged = join(vec![killed.clone()]);
    assert_eq!([&finished, &killed, &merged].map(totals), [before; 3]);
    assert_eq!(view(&merged).cells[0].status, "unknown");
    all_say(&merged, &["cut short; shard 1/1 did not finish"]);
    assert!(!text(&merged).contains("leave out"), "{}", text(&merged));
}

#[test]
fn what_the_machine_refuses_is_named_with_the_scenarios_that_need_it() {
    let mut refused = run("", &["kill"]);
    refused.unavailable =
        parsed(json!([{"kind": "partition", "cause": "no switch", "remedy": "a"}]));
    let (free, plain) = (ended("", [run("", &["kill"])]), ended("", [refused]));
    let (free, plain) = (view(&free), view(&plain));
    assert_eq!(
        items(&plain, "faults unavailable (no switch)"),
        ["partition"]
    );
    let lost = items(&plain, "scenarios unavailable (no switch)");
    assert!(
        lost.contains(&"deposed-leader".to_owned()) && !lost.contains(&"walk".to_owned()),
        "{lost:?}"
    );
    let missed = |view| items(view, "scenarios never run").len();
    assert_eq!(missed(&free), missed(&plain) + lost.len());
    assert!(items(&free, "states never reached").contains(&"writes-stranded".to_owned()));
}

#[test]
fn only_the_options_that_limit_a_campaign_are_blamed() {
    for (options, expected) in [
        ("", ""),
        ("--scenarios paused-leader", "--scenarios"),
        ("--scenarios all --nodes 5", ""),
        ("--faults kill --nodes 5", "--faults"),
        ("--exclude pause --nodes 3", "--exclude --nodes"),
        ("--fixed", "--fixed"),
    ] {
        let scope = begun(options).scope.pop_first().unwrap().1;
        assert_eq!(
            Vec::from_iter(scope.options).join(" "),
            expected,
            "{options}"
        );
    }
}

#[test]
fn a_campaign_of_an_earlier_release_says_what_it_does_not_know() {
    let mut summary = ended("", [run("", &["kill"])]);
    summary.scope.clear();
    summary.conclude();
    all_say(
        &summary,
        &["1 of ", "did not store what its options left out"],
    );
    summary.untried.clear();
    summary.conclude();
    all_say(
        &summary,
        &[
            "1 fault types took effect",
            "did not store what else it could have tested",
        ],
    );
    assert!(!text(&summary).contains("1 of 1"));
}

#[test]
fn states_assertions_and_failpoints_are_counted() {
    let played = RunSummary {
        scenarios: vec![Scenario::Failover, Scenario::SecondVote, Scenario::TornLog],
        reached: vec![true, false, false],
        states: [(State::LeaderChanged, 3)].into(),
        unshown: [(State::VoterRestarted, "events.vote".to_owned())].into(),
        inside: parsed(
            json!({"assertions": {"a": 1, "b": 0}, "failpoints": {"p": {"fired": 0, "missed": 1}}}),
        ),
        ..run("", &[])
    };
    let summary = ended("", [played.clone(), played]);
    all_say(
        &summary,
        &[
            "leader-changed ×6",
            "write-torn (2 attempts)",
            "states that the definition cannot show without events.vote",
            "assertions reached, 1 of 2",
            "failpoints fired, 0 of 1",
            "p (2 attempts)",
        ],
    );
    assert_eq!(
        summary.states.values().next().unwrap()[&State::LeaderChanged].aimed,
        2
    );
}

#[test]
fn the_reason_for_the_verdict_comes_first() {
    let failed = RunSummary {
        verdict: Verdict::Unknown,
        ..run("", &[])
    };
    let mut tolerant = ended("--faults kill", [run("", &["kill"]), failed]);
    tolerant.undecided_percent = 50.0;
    tolerant.conclude();
    let mut shard = ended("", [run("", &["kill"])]);
    shard.shard = "1/2".parse().ok();
    for (summary, reason) in [
        (
            tolerant,
            "no run found a violation; 1 of 2 runs unknown (50.0 %, and --undecided allows 50 %)",
        ),
        (join(vec![shard]), "cut short; shard 2/2 is missing"),
        (
            ended("", [run("lost-write", &[]), run("crash site=a", &[])]),
            "2 problems: 2 NEW",
        ),
    ] {
        for shown in for_people(&summary) {
            assert!(shown.find(reason).is_some_and(|at| at < 120), "{shown}");
        }
    }
}

#[test]
fn running_cut_short_and_finished_differ_even_after_a_violation() {
    let mut summary = ended("", [run("lost-write", &[])]);
    let reasons = [(false, false), (true, true), (true, false)].map(|(unfinished, is_running)| {
        summary.unfinished = unfinished;
        Headline::of(&summary, is_running).reason
    });
    let expected = ["", "running, after 10m; ", "cut short, after 10m; "];
    assert_eq!(reasons, expected.map(|it| format!("{it}1 problem: 1 NEW")));
}

#[test]
fn what_came_after_a_violation_is_not_denied() {
    let late = RunSummary {
        elections: Some(2),
        stages: parsed(json!(["no-faults"])),
        ..run("stale-read", &["kill"])
    };
    let summary = ended("", [late]);
    all_say(
        &summary,
        &[
            "there were some, but only after a violation",
            "its faults took effect only after a violation",
        ],
    );
    assert!(!text(&summary).contains("no change of leader"));
}

#[test]
fn an_acceptance_covers_all_runs_of_its_problem_and_no_more() {
    let entries = |summary: &Summary| {
        let acceptance = view(summary).problems.remove(0).acceptance.unwrap();
        let lines = acceptance
            .entries
            .lines()
            .filter(|it| it.contains('=') && !it.starts_with("reason"));
        (
            Vec::from_iter(lines).join(" ").replace([' ', '"'], ""),
            acceptance.hides,
        )
    };
    for (symptoms, expected) in [
        (&["stale-read at=leader"][..], "symptom=stale-readat=leader"),
        (
            &["stale-read at=leader", "stale-read"],
            "symptom=stale-read",
        ),
        (
            &["stale-read at=leader", "stale-read at=follower"],
            "symptom=stale-readat=followersymptom=stale-readat=leader",
        ),
        (&["missed-write", "lost-write"], "symptom=lost-write"),
        (
            &["lost-write", "replicas-differ"],
            "symptom=lost-writesymptom=replicas-differ",
        ),
    ] {
        let summary = ended("", symptoms.iter().map(|it| run(it, &["kill"])));
        assert_eq!(entries(&summary).0, expected);
    }
    let mut needs_power = run("lost-write", &["power-loss", "pause"]);
    let explanation = crate::search::explain::Explanation {
        needs: parsed(json!(["power-loss"])),
        stage: parsed(json!("power-loss")),
        ..Default::default()
    };
    needs_power.study = Some(Study {
        explanation: Some(explanation),
        ..Study::default()
    });
    let (offered, hides) = entries(&ended("", [needs_power, run("lost-write", &[])]));
    assert!(
        hides.contains("such as NEW lost write (lost-write-"),
        "{hides}"
    );
    assert!(hides.contains("after the fault power-loss") == offered.contains("after=power-loss"));
}

#[test]
fn an_old_and_a_new_entry_of_one_symptom_name_each_other() {
    let mut explained = run("lost-write", &[]);
    explained.study = Some(Study {
        explanation: Some(Default::default()),
        ..Study::default()
    });
    let earlier = ended("--bug ack-before-commit", [explained]);
    let rerun = RunSummary {
        rerun_of: Some(earlier.groups[0].id.clone()),
        ..run("lost-write", &[])
    };
    let mut later = ended("--bug follower-read", [run("", &[]), rerun]);
    later.compare(&earlier);
    let [new, old] = [0, 1].map(|at| &later.groups[at].id);
    all_say(
        &later,
        &[
            &format!("same bug as QUIET lost write ({old})"),
            &format!("same bug as NEW lost write ({new})"),
            &format!("of {}", minute(&earlier.began)),
            "1 reran the plans of earlier problems",
        ],
    );
    assert!(page::render(&view(&later), None).contains(&format!("rerun of {old}")));
}

#[test]
fn a_fix_is_news_only_once() {
    let mut night = ended("", [run("lost-write", &[])]);
    night.groups[0].retest.measured = crate::search::rate::Rate { failed: 9, runs: 9 };
    let reasons = [(); 2].map(|()| {
        let mut next = ended("", [run("", &[])]);
        next.compare(&night);
        (
            next.inherited[0].retest.passed,
            next.inherited[0].retest.exercised,
        ) = (50, 50);
        next.conclude();
        night = next;
        Headline::of(&night, false).reason
    });
    assert_eq!(
        reasons,
        [
            "no run found a violation; 1 problem: 1 FIXED",
            "no run found a violation"
        ]
    );
    all_say(&night, &["fixed in an earlier campaign"]);
}

#[test]
fn the_link_and_the_command_of_a_problem_fit_its_story_and_its_folder() {
    let folder = tempfile::tempdir().unwrap();
    let example = folder.path().join("F 1");
    let mut studied = RunSummary {
        folder: Some(example.clone()),
        ..run("lost-write", &[])
    };
    std::fs::create_dir_all(example.join("minimal-run")).unwrap();
    let shown = |run: &RunSummary| {
        let summary = ended("", [run.clone()]);
        let mut view = save(&summary, folder.path(), false).0;
        let problem = view.problems.remove(0);
        let command = problem.command.unwrap().replace(&problem.problem.id, "ID");
        let details = problem.details.concat();
        [
            problem.story.unwrap().title.clone(),
            problem.example.unwrap().0.display().to_string(),
            command,
            details,
        ]
    };
    let [story, path, command, details] = shown(&studied);
    assert_eq!(
        [story, path, command],
        ["Its story", "F 1", "whitewater replay 'F 1'"]
    );
    assert!(
        details.ends_with("(hint: whitewater explain 'F 1')"),
        "{details}"
    );

    let mut minimal = studied.diagnosis.clone().unwrap();
    minimal.title = "The minimal story".to_owned();
    let explanation = crate::search::explain::Explanation {
        diagnosis: Some(minimal),
        ..Default::default()
    };
    studied.study = Some(Study {
        explanation: Some(explanation),
        ..Study::default()
    });
    assert_eq!(
        shown(&studied)[..3],
        [
            "The minimal story",
            "F 1/minimal-run",
            "whitewater regress plans/ID.toml"
        ]
    );
    std::fs::remove_dir(example.join("minimal-run")).unwrap();
    assert_eq!(shown(&studied)[..2], ["Its story", "F 1"]);
}

#[test]
fn a_long_report_is_cut_between_lines_and_says_so() {
    let text = Some("whitewater replay some-run\n".repeat(1_000));
    let summary = ended(
        "",
        [RunSummary {
            text,
            ..run("lost-write", &[])
        }],
    );
    for shown in &for_people(&summary)[1..] {
        let (kept, rest) = shown.split_once("some-run … ").unwrap();
        let left_out: usize = rest.split_once(" lines more").unwrap().0.parse().unwrap();
        assert_eq!(kept.matches("replay ").count() + left_out, 1_000);
    }
}
