//! The bug zoo: `whitewater zoo` finds the bugs, and the correct server is never blamed.
//!
//! Every test run looks for some of each sort ([`ALWAYS`]); all are looked for with `ZOO=all` in the
//! environment, which takes some minutes. That each bug breaks what it says is shown for all of
//! them, every time, by the simulator (`raft-kv/tests/sim`).
//!
//! Detection is probabilistic, because it depends on how processes interleave. Recipes trigger
//! their faults on observed events instead of fixed times. Those of [`ALWAYS`] find their bug in
//! nearly every run, so [`RUNS_MAX`] misses in a row indicate a regression.

use std::fs;
use std::io::Write;
use std::time::Instant;

use raft_kv::Bug;
use serde_json::Value;

use crate::support::{
    cluster_lock, has_namespaces, only_run, run_in, store, stories, text, whitewater,
};

/// The maximum number of runs per bug.
const RUNS_MAX: &str = "10";

/// The bugs that every test run looks for: those of each category that show quickly and reliably.
const ALWAYS: [Bug; 17] = [
    Bug::ForgetVote,
    Bug::QuorumMinusOne,
    Bug::AckBeforeCommit,
    Bug::MatchFromReplyOrder,
    Bug::SkipFsync,
    Bug::TruncateOnBadCrc,
    Bug::InstallRollsBack,
    Bug::StaleRead,
    Bug::LeaseByWallClock,
    Bug::SessionExpiryByLocalClock,
    Bug::CasAtPropose,
    Bug::LastWriteWinsClock,
    Bug::NonVoterCounted,
    Bug::RemovedLeaderCountsItself,
    Bug::WriteSkew,
    Bug::LostUpdate,
    Bug::FracturedRead,
];

/// Options and seed of runs in which nothing is wrong.
const CORRECT: [(&str, u64); 7] = [
    ("--workload register", 1),
    ("--workload kv", 2),
    ("--workload register --system-option reads=lease", 3),
    ("--workload kv --system-option transport=udp", 4),
    (
        "--workload register --system-option snapshot-entries=20 --faults kill",
        5,
    ),
    (
        "--workload register --faults member-change,partition --fault-interval 1s",
        6,
    ),
    ("--workload list-append", 7),
];
const CORRECT_TIME: &str = "5s";

/// Exit codes.
const VALID: i32 = 0;
const MISSED: i32 = 1;
const UNDECIDED: i32 = 3;

#[test]
#[ignore = "slow"]
fn a_correct_server_is_never_blamed() {
    if !has_namespaces() {
        return;
    }
    let _lock = cluster_lock();
    for (options, seed) in CORRECT {
        let (store, seed) = (store(), seed.to_string());
        let mut args = vec!["--json", "--time", CORRECT_TIME, "--seed", &seed];
        args.extend(options.split(' '));
        let start = Instant::now();
        let output = run_in(store.path(), &args);
        // A member that cannot be readmitted at once leaves a verdict open.
        let code = output.status.code();
        assert!(matches!(code, Some(VALID | UNDECIDED)), "{output}");
        for name in ["replicas", "positions"] {
            let checks = &output.json()["checks"];
            let check = (checks.as_array().unwrap().iter()).find(|check| check["name"] == name);
            assert_eq!(check.unwrap()["verdict"], "valid", "{output}");
        }
        say(&format!(
            "no bug: {options}, seed {seed}: {}, {} operations, {:.1} s",
            output.json()["verdict"],
            output.json()["operations"],
            start.elapsed().as_secs_f64()
        ));
    }
}

#[test]
#[ignore = "slow"]
fn bugs_are_found_by_their_recipes() {
    if !has_namespaces() {
        return;
    }
    let _lock = cluster_lock();
    let all = std::env::var("ZOO").is_ok_and(|which| which == "all");
    let missed: Vec<Bug> = Bug::ALL
        .into_iter()
        .filter(|bug| all || ALWAYS.contains(bug))
        .filter(|bug| !is_found_or_unavailable(*bug))
        .collect();
    assert!(missed.is_empty(), "not found: {missed:?}");
}

/// Returns whether the bug is found or cannot be tested here. Prints the result and its duration.
fn is_found_or_unavailable(bug: Bug) -> bool {
    let store = store();
    let output = whitewater(&[
        "zoo",
        "--json",
        "--store",
        text(store.path()),
        "--runs",
        RUNS_MAX,
        "--time",
        "150s",
        "--seed",
        "1",
        bug.name(),
    ]);
    let code = output.status.code();
    assert!(matches!(code, Some(VALID | MISSED | UNDECIDED)), "{output}");
    let row: Value = output.json()[0].clone();
    say(&format!(
        "{bug}: {}, seed {}, {} runs, {} ms, {}",
        row["status"], row["seed"], row["runs"], row["elapsed_ms"], row["reason"]
    ));
    if let Some(folder) = row["folder"].as_str() {
        stories::assert_true(&["--stored", folder]);
    }
    code != Some(MISSED)
}

#[test]
#[ignore = "slow"]
fn a_found_bug_keeps_its_run_and_an_unknown_name_is_refused() {
    if !has_namespaces() {
        return;
    }
    let (_lock, store) = (cluster_lock(), store());
    let junit = store.path().join("junit.xml");
    let output = whitewater(&[
        "zoo",
        "--json",
        "--store",
        text(store.path()),
        "--junit",
        text(&junit),
        "cas-at-propose",
    ])
    .expect(VALID)
    .says(&["cas-at-propose: found after"]);
    let row = output.json()[0].clone();
    assert_eq!(
        (&row["bug"], &row["status"]),
        (&"cas-at-propose".into(), &"found".into())
    );
    assert!(row["counterexample_operations"].as_u64().unwrap() > 0);
    let xml = fs::read_to_string(&junit).unwrap();
    assert!(xml.contains("name=\"cas-at-propose\""), "{xml}");
    fs::remove_file(junit).unwrap();
    assert_eq!(row["folder"], text(&only_run(store.path())));
    whitewater(&["zoo", "follower-reed"])
        .expect(2)
        .says(&["did you mean `follower-read`?"]);
}

/// Clients do not notice these bugs. Their checks report where nodes or answers differ.
#[test]
#[ignore = "slow"]
fn contradictions_between_replicas_and_between_positions_are_named() {
    if !has_namespaces() {
        return;
    }
    let (_lock, store) = (cluster_lock(), store());
    let rows = [
        (Bug::SnapshotBeforeApply, "\" lacks "),
        (Bug::PositionOfBatch, "one position twice"),
        (Bug::PositionInOwnTerm, "two positions"),
        (Bug::PositionOfKey, "went back"),
    ];
    for (bug, said) in rows {
        let store = text(store.path());
        let args = ["zoo", "--json", "--runs", RUNS_MAX, "--store", store];
        // A run stops at its first violation, which may be of another kind.
        let is_named = ["1", "101", "201"].into_iter().any(|seed| {
            let output = whitewater(&[&args[..], &["--seed", seed, bug.name()]].concat());
            let found = output.expect(VALID).json();
            found[0]["reason"].as_str().unwrap().contains(said)
        });
        assert!(is_named, "{bug}: {said}");
    }
}

#[test]
#[ignore = "slow, in CI"]
fn membership_changes_show_in_the_leaders_report() {
    let (_lock, store) = (cluster_lock(), store());
    let schedule = store.path().join("schedule.toml");
    let faults = r#"
        [[schedule]]
        at = "500ms"
        fault = "member-change"
        target = "leader"
        for = "1s"

        [[schedule]]
        after = "fault 1 healed"
        fault = "member-change"
        learner = true
        for = "1s"
    "#;
    fs::write(&schedule, faults).unwrap();
    let args = [
        "--nodes",
        "3",
        "--time",
        "5s",
        "--schedule",
        text(&schedule),
    ];
    run_in(store.path(), &args).expect(VALID);
    fs::remove_file(schedule).unwrap();
    let history = fs::read_to_string(only_run(store.path()).join("history.jsonl")).unwrap();
    let events = history
        .lines()
        .map(|line| serde_json::from_str(line).unwrap());
    let of_phase = |phase: &str| {
        let found: Vec<Value> = events
            .clone()
            .filter(|event: &Value| {
                event["f"] == "member-change" && event["value"]["phase"] == phase
            })
            .map(|event| event["value"].clone())
            .collect();
        found
    };
    let (injected, healed) = (of_phase("inject"), of_phase("heal"));
    assert_eq!((injected.len(), healed.len()), (2, 2), "{history}");
    let report = |fault: &Value| {
        let node = fault["targets"][0].as_str().unwrap().to_owned();
        let evidence = fault["evidence"][&node].clone();
        let has = |list: &str| {
            let list = evidence[list].as_array().unwrap();
            list.iter().any(|name| name == node.as_str())
        };
        assert_eq!(evidence["agreed"], true, "{fault}");
        (has("members"), has("learners"))
    };
    assert_eq!(report(&injected[0]), (false, false));
    assert_eq!(report(&injected[1]), (true, true));
    for fault in &healed {
        assert_eq!(report(fault), (true, false));
    }
    assert!(injected.iter().all(|fault| fault["effective"] == true));
}

/// Prints even when the test harness captures output.
fn say(line: &str) {
    // A closed output does not fail the test.
    let _ = writeln!(std::io::stderr().lock(), "{line}");
}

/// The histories were recorded by `whitewater zoo`. A new run may show its bug in another way.
#[test]
#[ignore = "slow, in CI"]
fn each_cause_is_named_for_a_bug_of_the_zoo() {
    for (bug, cause) in [
        ("forget-vote", "two-leaders"),
        // The node that forgot its term gave neither of the two answers.
        ("forget-term", "deposed-leader"),
        ("replay-after-snapshot", "applied-twice"),
        ("lease-by-wall-clock", "deposed-leader"),
        ("non-voter-counted", "member-change"),
        ("stale-read", "deposed-leader"),
        ("ignore-crc", "damaged-data"),
        ("fsync-after-reply", "power-loss"),
        ("follower-read", "follower-read"),
        ("follower-read-by-positions", "follower-read"),
        ("skip-after-snapshot", "restart"),
        ("ack-before-commit", "leader-change"),
        ("keep-conflict", "diverged-replicas"),
        ("cas-at-propose", "race"),
        ("fixed-election-timeout", "no-leader"),
        ("fixed-election-timeout-with-lag", "no-leader"),
    ] {
        let file = format!("{}/tests/causes/{bug}.bin.gz", env!("CARGO_MANIFEST_DIR"));
        let verdict = whitewater(&["check", "--json", &file]).expect(1).json();
        assert_eq!(verdict["causes"][0]["name"], cause, "{bug}");
    }
}
