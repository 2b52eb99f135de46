use checkers::Verdict;

use super::*;
use crate::exit::Exit;
use crate::plan::format::Plan;
use crate::report::campaign::markdown;
use crate::report::campaign::tests::{text, view, xml};
use crate::search::campaign::CellSummary;
use crate::search::run_summary::RunSummary;
use crate::search::signature::Signature;

/// A finished shard with the cells `a` and `b`. A run is its cell and `.` for valid, `?` for
/// undecided, `!` for not made, or the pattern of its violation.
fn shard(name: &str, runs: &str) -> Summary {
    let cell = |name: &str| CellSummary {
        name: name.to_owned(),
        system: "db".to_owned(),
        version: "1".to_owned(),
        weight: 1,
        checksum: None,
        accepted: Vec::new(),
        settled: Default::default(),
        options: Vec::new(),
    };
    let mut summary = Summary::new(1, 10, vec![cell("a"), cell("b")]);
    (summary.shard, summary.unfinished) = (name.parse().ok(), false);
    for (cell, result) in runs.split(' ').map(|it| it.split_at(1)) {
        let mut run = RunSummary {
            cell: cell.to_owned(),
            ..RunSummary::of_plan(&Plan::default())
        };
        match result {
            "." => run.verdict = Verdict::Valid,
            "?" => {}
            "!" => run.failure = Some("no start".to_owned()),
            _ => {
                (run.verdict, run.signature) = (
                    Verdict::Invalid,
                    Some(Signature {
                        pattern: result.to_owned(),
                        ..Signature::unexplained("db", "kv")
                    }),
                )
            }
        }
        summary.add(run);
    }
    summary
}

#[test]
fn a_merge_is_valid_only_if_complete() {
    let (first, second) = (shard("1/2", "a."), shard("2/2", "b."));
    let killed = Summary {
        unfinished: true,
        ..shard("2/2", "b.")
    };
    for (parts, runs, reason) in [
        (vec![&first, &second, &first], 2, None),
        (vec![&first], 1, Some("shard 2/2 is missing")),
        (vec![&first, &killed], 2, Some("shard 2/2 did not finish")),
        (
            vec![&first, &shard("2/2", "a.")],
            2,
            Some("b had no run (hint: --time, --runs)"),
        ),
    ] {
        let all = join(parts.into_iter().cloned().collect());
        assert_eq!((all.runs.len(), all.reason.as_deref()), (runs, reason));
        assert_eq!(xml(&all).contains("<error"), reason.is_some());
    }
}

#[test]
fn undecided_runs_are_tolerated_up_to_a_share() {
    for (runs, undecided_percent, exit) in [
        ("a. a. b. b?", 0.0, Exit::Undecided),
        ("a. a. b. b?", 25.0, Exit::Valid),
        ("a. a! b. b?", 25.0, Exit::NotRun),
        ("a. a. a. b?", 100.0, Exit::Undecided),
        ("a. ax b. b!", 100.0, Exit::Violation),
    ] {
        assert_eq!(
            join(vec![Summary {
                undecided_percent,
                ..shard("", runs)
            }])
            .exit,
            exit,
            "{runs}"
        );
    }
}

#[test]
fn a_failure_stays_known_over_a_night_without_it() {
    let mut earlier = shard("", "ax ay b.");
    earlier.groups[0].since = "2020-01-02".to_owned();
    let mut nights = Vec::new();
    for runs in ["ay a. bz", "ax a. b."] {
        let mut night = join(vec![shard("1/2", runs), shard("2/2", runs)]);
        night.compare(&earlier);
        nights.push(Vec::from_iter(night.failures.iter().map(|it| {
            let problem = night
                .groups
                .iter()
                .find(|problem| problem.signatures.contains(&it.signature));
            format!("{} {} {}", problem.unwrap().status, it.signature, it.rate)
        })));
        earlier = night;
    }
    assert_eq!(
        nights,
        [
            ["NEW z 2 of 2", "KNOWN y 2 of 4", "QUIET x 0 of 0"],
            ["KNOWN x 2 of 4", "QUIET y 0 of 0", "QUIET z 0 of 0"]
        ]
    );
    assert_eq!(earlier.failures[0].since, "2020-01-02");
}

#[test]
fn hostile_text_forges_no_line_or_markup() {
    let summary = shard("", "a<img>|\n::stop::%");
    assert_eq!(
        markdown::annotations(&view(&summary)),
        [
            "::error title=NEW <img>|\\n%3A%3Astop%3A%3A%25::1 of 1 runs of a; not explained: the campaign made no \
             experiments"
        ]
    );
    assert!(markdown::render(&view(&summary)).contains("** \\<img>\\|\\\\n"));
    assert!(!text(&summary).contains("\n::"));
}

#[test]
fn the_first_releases_summary_is_read() {
    let folder = tempfile::tempdir().unwrap();
    let text = r#"{"verdict": "invalid", "reason": "r", "operations": 9, "elapsed_ms": 5, "runs_asked": 1, "exit": "violation", "runs": [
        {"seed": 4, "system": "db", "workload": "kv", "verdict": "invalid", "reason": "r", "failure": null, "operations": 9,
         "elapsed_ms": 5, "folder": "/elsewhere/run-4"}]}"#;
    std::fs::write(folder.path().join("campaign.json"), text).unwrap();
    std::fs::create_dir(folder.path().join("run-4")).unwrap();
    let read = baseline(folder.path().to_str().unwrap()).unwrap().unwrap();
    assert_eq!(
        (read.exit, view(&read).problems[0].extent.clone()),
        (Exit::Violation, "1 of 1 runs of db/kv".to_owned())
    );
    assert_eq!(read.failures[0].folder, Some(folder.path().join("run-4")));
}

#[test]
fn a_fault_is_untried_only_if_no_shard_exercised_it() {
    let parts = [("1/2", "loss", "kill"), ("2/2", "kill", "loss")].map(|(name, done, idle)| {
        let mut part = shard(name, "a. b.");
        part.runs[0].exercised = vec![done.to_owned()];
        part.untried.entry("a".to_owned()).or_default().faults =
            [idle, "pause"].map(String::from).into();
        part
    });
    let text = text(&join(parts.into()));
    assert!(
        text.contains("a: faults never exercised: pause\n"),
        "{text}"
    );
}

/// A shard of `hour` o'clock with these options. Its seed is 1, unless they name one.
fn attempt(name: &str, hour: u64, options: &str) -> Summary {
    let mut part = shard(name, "a. b.");
    let began = std::time::UNIX_EPOCH + std::time::Duration::from_secs(hour * 3_600);
    part.began = humantime::format_rfc3339_nanos(began).to_string();
    let words: Vec<String> = options.split_whitespace().map(String::from).collect();
    let value = |name: &str| words.iter().find_map(|it| it.strip_prefix(name));
    part.seed = (value("--seed=").or(value("drew="))).map_or(1, |it| it.parse().unwrap());
    part.unfinished = value("killed").is_some();
    for cell in &mut part.cells {
        cell.version = value("built=").unwrap_or("1+0000000a").to_owned();
        cell.options = words.clone();
    }
    part
}

#[test]
fn each_night_must_be_complete() {
    let (one, two) = ("1/2", "2/2");
    for (parts, problems) in [
        // What may differ within a night.
        (&[(one, 0, "drew=1"), (two, 1, "drew=2")][..], 0),
        (&[(one, 0, ""), (two, 0, "built=1+0000000b")], 0),
        (
            &[
                (one, 0, "--binary /a/db --store a"),
                (two, 0, "--binary=/b/db --jobs 2"),
            ],
            0,
        ),
        (
            &[
                (one, 0, "--fixed c.toml --nodes 3"),
                (two, 0, "--nodes=3 --fixed"),
            ],
            0,
        ),
        (&[(one, 0, ""), (two, 0, "killed"), (two, 20, "")], 0),
        (&[(one, 0, ""), (two, 0, ""), (one, 1, "")], 0),
        // Two whole nights.
        (
            &[(one, 0, ""), (two, 0, ""), (one, 24, ""), (two, 24, "")],
            0,
        ),
        // Halves of two nights.
        (&[(one, 0, "--seed=1"), (two, 0, "--seed=2")], 2),
        (&[(one, 0, "--nodes 3"), (two, 0, "--nodes 5")], 2),
        (&[(one, 0, ""), (two, 0, "built=2+0000000a")], 2),
        (&[(one, 0, "drew=1"), (two, 24, "drew=2")], 2),
        (&[(one, 0, "--seed=1"), (two, 24, "--seed=1")], 2),
        // A whole night and a half.
        (&[(one, 0, ""), (two, 0, ""), (one, 24, "")], 1),
        (
            &[(one, 0, ""), (two, 0, ""), (one, 1, "built=1+0000000b")],
            1,
        ),
        (
            &[(one, 0, "drew=1"), (two, 0, "drew=2"), (one, 1, "drew=3")],
            1,
        ),
        (&[(one, 0, ""), (two, 0, ""), (one, 1, "killed")], 1),
    ] {
        let all = join(Vec::from_iter(
            parts.iter().map(|it| attempt(it.0, it.1, it.2)),
        ));
        assert_eq!(
            (all.problems.len(), all.exit == Exit::Valid),
            (problems, problems == 0),
            "{parts:?}: {:?}",
            all.problems
        );
    }
}

#[test]
fn an_unfinished_campaign_is_valid_in_no_report() {
    for (name, runs, exit) in [
        ("", "a. b.", Exit::NotRun),
        ("1/2", "a.", Exit::NotRun),
        ("", "a. bx", Exit::Violation),
    ] {
        let mut summary = shard(name, runs);
        summary.unfinished = true;
        summary.conclude();
        assert_eq!(summary.exit, exit);
        assert!(view(&summary).headline.reason.starts_with("cut short"));
        assert!(!markdown::render(&view(&summary)).starts_with("## Whitewater: valid"));
        assert!(xml(&summary).contains("<error"));
    }
}

#[test]
fn a_policy_decides_on_a_night_that_showed_little() {
    let part = |name, exercised: &[&str], allowed_percent| {
        let mut part = shard(name, "a. b.");
        part.runs[0].exercised = exercised.iter().map(|it| it.to_string()).collect();
        let untried = part.untried.entry("a".to_owned()).or_default();
        untried.faults = ["kill", "pause", "partition"].map(String::from).into();
        untried.faults.retain(|it| !exercised.contains(&&**it));
        untried.allowed_percent = allowed_percent;
        part.conclude();
        assert_eq!(part.exit, Exit::Valid, "a shard alone is not checked");
        part
    };
    let little =
        "a: low coverage: in 2 runs, only 1 of 3 fault types took effect (not kill, pause)";
    for (second, stored, typed, exit, warning) in [
        ("partition", Some(50), None, Exit::Undecided, little),
        ("partition", Some(50), Some(100.0), Exit::Valid, little),
        ("partition", None, None, Exit::Valid, little),
        ("kill", Some(50), None, Exit::Valid, ""),
        ("kill", None, Some(0.0), Exit::Undecided, "a: low coverage"),
    ] {
        let mut all = join(vec![
            part("1/2", &["partition"], None),
            part("2/2", &[second], stored),
        ]);
        all.allow_untried(typed);
        let (text, xml) = (text(&all), xml(&all));
        assert_eq!(
            (all.exit, xml.contains("<error")),
            (exit, exit != Exit::Valid)
        );
        assert!(
            text.contains(warning) && text.contains("low coverage") != warning.is_empty(),
            "{text}"
        );
    }
}

#[test]
fn a_merge_names_only_its_own_copies() {
    let folder = tempfile::tempdir().unwrap();
    let (run, out) = (folder.path().join("run"), folder.path().join("my night"));
    std::fs::create_dir(&run).unwrap();
    let old = "whitewater replay a&b/run";
    std::fs::write(
        run.join("verdict.json"),
        format!(r#"{{"run": {{"folder": "a&b/run", "replay": "{old}"}}}}"#),
    )
    .unwrap();
    std::fs::write(run.join("report.html"), old.replace('&', "&amp;")).unwrap();
    let mut summary = shard("", "ax by");
    for run in &mut summary.runs {
        let text =
            format!("INVALID\nrun:    a&b/run\nreport: a&b/run/report.html\nagain:  {old}\n");
        run.text = Some(text);
    }
    summary.runs[0].folder = Some(run);
    summary.conclude();
    collect_evidence(&mut summary, &Sources::default(), &out);

    let copy = out.join("F1").display().to_string();
    let again = format!("whitewater replay '{copy}'");
    let read = |name| std::fs::read_to_string(out.join("F1").join(name)).unwrap();
    assert_eq!(read("report.html"), again);
    assert!(read("verdict.json").contains(&again) && !read("verdict.json").contains("a&b"));
    assert_eq!(
        [0, 1].map(|at| summary.failures[at].text.clone().unwrap()),
        [
            format!("INVALID\nrun:    {copy}\nreport: {copy}/report.html\nagain:  {again}\n"),
            "INVALID\n".to_owned()
        ]
    );
}

#[test]
fn a_merge_goes_beside_a_folder_that_has_plans() {
    let folder = tempfile::tempdir().unwrap();
    let out = folder.path().join("out");
    std::fs::create_dir_all(out.join("plans")).unwrap();
    let chosen = super::create_folder(&out, true).unwrap();
    assert_eq!(chosen, folder.path().join("out-2"));
}

#[test]
fn no_tolerance_covers_what_no_shard_could_test() {
    let refused = |kind| serde_json::json!({"unavailable": [{"kind": kind, "cause": "why", "remedy": "how"}]});
    let window = serde_json::json!({"crash": "kill", "after": "write log", "activity": "serving"});
    let images = |booted| serde_json::json!({ "images": booted });
    for (fields, elsewhere, said) in [
        (
            refused("power-loss"),
            "kill",
            Some("--exclude power-loss; otherwise how"),
        ),
        (refused("partition"), "kill", Some("--exclude partition")),
        (refused("partition"), "partition", None),
        (refused("loss"), "kill", None),
        (
            images(serde_json::json!({"obstacle": "no file"})),
            "kill",
            None,
        ),
        (
            images(serde_json::json!({"obstacle": "why", "is_blocked": true})),
            "kill",
            Some("--exclude crash-point"),
        ),
        (
            images(serde_json::json!({"unconfirmed": [{"window": window, "why": "why"}]})),
            "kill",
            Some("too late"),
        ),
    ] {
        let (mut first, mut second) = (shard("1/2", "a. b."), shard("2/2", "a. b."));
        first.runs[0].images = serde_json::from_value(fields["images"].clone()).unwrap();
        first.runs[0].unavailable =
            serde_json::from_value(fields["unavailable"].clone()).unwrap_or_default();
        second.runs[0].exercised = vec![elsewhere.to_owned()];
        (first.undecided_percent, second.undecided_percent) = (100.0, 100.0);
        let all = join(vec![first, second]);
        let (text, xml) = (text(&all), xml(&all));
        assert_eq!(
            all.exit,
            said.map_or(Exit::Valid, |_| Exit::Undecided),
            "{text}"
        );
        assert!(
            said.is_none_or(|said| text.contains(said) && xml.contains(said)),
            "{text}"
        );
    }
}
