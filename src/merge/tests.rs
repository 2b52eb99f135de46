use super::*;
use crate::campaign::{CellSummary, RunSummary};
use crate::cli::exit::Exit;
use crate::plan::Plan;
use crate::reports::{campaign, junit};
use crate::signature::Signature;

/// A finished shard with the cells `a` and `b`. A run is its cell and `.` for valid, `?` for
/// undecided, `!` for not made, or the pattern of its violation.
fn shard(name: &str, runs: &str) -> Summary {
    let cell = |name: &str| CellSummary {
        name: name.to_owned(),
        system: "db".to_owned(),
        version: "1".to_owned(),
        weight: 1,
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
        assert_eq!(
            junit::render_campaign(&all).unwrap().contains("<error"),
            reason.is_some()
        );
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
    earlier.failures[0].since = "2020-01-02".to_owned();
    let mut nights = Vec::new();
    for runs in ["ay a. bz", "ax a. b."] {
        let mut night = join(vec![shard("1/2", runs), shard("2/2", runs)]);
        night.compare(&earlier);
        nights.push(Vec::from_iter(
            night
                .failures
                .iter()
                .map(|it| format!("{} {} {}", it.status(), it.signature, it.rate)),
        ));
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
        campaign::annotations(&summary),
        ["::error title=NEW <img>|\\n%3A%3Astop%3A%3A%25::1 of 1 in a"]
    );
    assert!(campaign::markdown(&summary).contains("| \\<img>\\|\\\\n"));
    assert!(!campaign::render(&summary).contains("\n::"));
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
        (read.exit, read.failures[0].describe()),
        (Exit::Violation, "1 of 1 in db/kv".to_owned())
    );
    assert_eq!(read.failures[0].folder, Some(folder.path().join("run-4")));
}

#[test]
fn a_fault_is_untried_only_if_no_shard_exercised_it() {
    let parts = [("1/2", ["kill", "pause"]), ("2/2", ["loss", "pause"])].map(|(name, idle)| {
        let mut part = shard(name, "a. b.");
        part.untried.entry("a".to_owned()).or_default().faults = idle.map(String::from).into();
        part
    });
    let text = campaign::render(&join(parts.into()));
    assert!(text.contains("a: faults not exercised: pause\n"), "{text}");
}
