//! The live check: it stops the run at a violation and reports its progress.

use std::path::Path;

use crate::schema::assert_documented;
use crate::support::{
    Output, assert_nothing_left, cluster_lock, command, exclusive_lock, only_run, read_json,
    run_in, store, text, whitewater,
};

/// A bug that shows within a second or two: every node serves reads from its local state.
const BUGGY: [&str; 8] = [
    "--bug",
    "follower-read",
    "--faults",
    "none",
    "--workload",
    "register",
    "--seed",
    "1",
];

/// When the last event of a run was recorded, in seconds since the clients started.
fn recorded_s(run: &Path) -> f64 {
    let history = histories::read_file(&run.join("history.jsonl"), None).unwrap();
    let is_client = |it: &histories::Event| it.process != histories::Process::Nemesis;
    history.events.iter().rfind(is_client).unwrap().time_ns as f64 / 1e9
}

fn buggy(store: &Path, args: &[&str]) -> Output {
    let output = run_in(store, &[&BUGGY[..], args].concat());
    assert_nothing_left(store);
    output.expect(1)
}

/// Goal: a violation ends the run long before its time, and the verdict is that of the check of the
/// whole history. Method: measures the recorded history, not the elapsed time.
#[test]
fn a_violation_ends_the_run_early() {
    let (_lock, store) = (cluster_lock(), store());
    let output = buggy(store.path(), &["--time", "60s", "--plain"]).says(&[
        "violation: ",
        "stopped early",
        "INVALID",
        "ended early, at the first violation",
    ]);
    let run = only_run(store.path());
    assert!(recorded_s(&run) < 30.0, "{output}");
    let document = read_json(&run.join("verdict.json"));
    assert_documented(&document);
    assert_eq!(document["run"]["stopped"], true);
    assert!(
        document["run"]["online_violation"].is_string(),
        "{document:#}"
    );
    // The positions of answers in the log may show it before their values do.
    let checks = document["checks"].as_array().unwrap().iter();
    let mut invalid = checks.filter(|check| check["verdict"] == "invalid");
    assert!(
        invalid.any(|check| check["name"] == "linearizability" || check["name"] == "positions"),
        "{document:#}"
    );
    // The run still heals, recovers and makes its final reads.
    let recovery = document["checks"].as_array().unwrap().iter();
    let recovery = recovery.filter(|check| check["name"] == "recovery");
    assert_eq!(
        recovery.map(|check| &check["verdict"]).collect::<Vec<_>>(),
        ["valid"]
    );
    whitewater(&["check", text(&run)]).expect(1);
}

#[test]
#[ignore = "slow"]
fn keep_going_applies_to_a_run_and_its_replay() {
    let (_lock, store) = (exclusive_lock(), store());
    let args = ["--time", "4s", "--plain", "--keep-going", "--keys", "1"];
    let output = buggy(store.path(), &args).says(&["violation: ", "in violation", "INVALID"]);
    let run = only_run(store.path());
    assert!(recorded_s(&run) >= 4.0, "{output}");
    let document = read_json(&run.join("verdict.json"));
    assert_eq!(document["run"]["stopped"], false);

    let replays = crate::support::store();
    let replay = ["replay", text(&run), "--store", text(replays.path())];
    let output = command(&replay);
    let output = crate::support::Running::start(output).finish().expect(1);
    let run = only_run(replays.path());
    assert!(recorded_s(&run) >= 4.0, "{output}");
}

#[test]
#[ignore = "slow, in CI"]
fn a_correct_run_says_how_far_it_is_checked() {
    let (_lock, store) = (cluster_lock(), store());
    let args = [
        "--time", "6s", "--plain", "--faults", "pause", "--seed", "3",
    ];
    let output = run_in(store.path(), &args);
    let said: Vec<&str> = output.stderr.lines().collect();
    let progress = said.iter().find(|line| line.contains(" of 6.0 s"));
    assert!(
        progress.is_some_and(|line| line.contains("checked through t = ")),
        "{output}"
    );
    // In the end everything is checked, the reads after healing too.
    let last = said
        .iter()
        .rev()
        .find(|line| line.starts_with("checked through t = "));
    let through = last.and_then(|line| line.split(' ').nth(4)?.parse::<f64>().ok());
    let recorded = recorded_s(&only_run(store.path()));
    assert!(
        through.is_some_and(|through| (through - recorded).abs() < 0.1),
        "{output}"
    );
    assert!(last.is_some_and(|line| line.ends_with('✓')), "{output}");
    assert!(!output.stderr.contains("violation"), "{output}");
}
