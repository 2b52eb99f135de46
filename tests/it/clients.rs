//! The clients of real systems, in short runs.

use std::fs;
use std::os::unix::fs::PermissionsExt;

use serde_json::Value;
use skips::{Lacks, skip};

use crate::support::{
    assert_nothing_left, cluster_lock, has_namespaces, only_run, run_in, store, text, there_is,
};

/// Returns the counters of a check in a JSON verdict.
fn counts<'a>(document: &'a Value, check: &str) -> &'a Value {
    let checks = document["checks"].as_array().unwrap();
    let found = checks.iter().find(|one| one["name"] == check);
    let found = found.unwrap_or_else(|| panic!("no check {check}: {document:#}"));
    &found["findings"]["counts"]
}

/// Goal: etcd watches continue across operations and partitions, and deliver each event once.
#[test]
#[ignore = "slow"]
fn etcd_watches_deliver_changes_across_partitions() {
    if !there_is("etcd", "--version") || !has_namespaces() {
        return;
    }
    let (_lock, store) = (cluster_lock(), store());
    let args = [
        "--system",
        "etcd",
        "--workload",
        "watch",
        // The final watch replays all events, which takes time.
        "--timeout",
        "5s",
        "--time",
        "4s",
        "--seed",
        "1",
        "--faults",
        "partition",
        "--fault-interval",
        "1s",
        "--fault-duration",
        "500ms",
        "--recovery-limit",
        "30s",
        "--json",
    ];
    let document = run_in(store.path(), &args).expect(0).json();
    let counts = counts(&document, "watch");
    let count = |name: &str| counts[name].as_u64().unwrap();
    assert!(count("watches") > 10, "{counts}");
    assert!(count("events") > count("acknowledged"), "{counts}");
    assert!(count("acknowledged") > 10, "{counts}");
    assert_nothing_left(store.path());
}

/// Goal: if tokens are checked, a stalled lock holder's writes are refused and the run reports it.
#[test]
#[ignore = "slow"]
fn etcd_refuses_writes_with_a_stale_token() {
    if !there_is("etcd", "--version") || !has_namespaces() {
        return;
    }
    let (_lock, store) = (cluster_lock(), store());
    let args = [
        "--system",
        "etcd",
        "--workload",
        "fenced-lock",
        "--clients",
        "6",
        "--keys",
        "1",
        "--time",
        "3s",
        "--seed",
        "1",
        "--faults",
        "none",
        "--rate",
        "60",
        "--json",
    ];
    let document = run_in(store.path(), &args).expect(0).json();
    let counts = counts(&document, "lock");
    assert!(counts["granted"].as_u64().unwrap() > 2, "{counts}");
    assert_eq!(counts["stale writes accepted"], 0, "{counts}");
    let history = fs::read_to_string(only_run(store.path()).join("history.jsonl")).unwrap();
    let is_write = |line: &&str| line.contains("\"write\"") && line.contains("\"ok\"");
    assert!(history.lines().filter(is_write).count() > 2, "{counts}");
}

/// Goal: the leader of Redis comes from its Sentinels, as soon as one of them knows it.
#[test]
#[ignore = "slow"]
fn redis_sentinels_report_the_leader() {
    if !there_is("redis-server", "--version") || !has_namespaces() {
        return;
    }
    let (_lock, folder) = (cluster_lock(), store());
    let schedule = folder.path().join("schedule.toml");
    let kill = "[[schedule]]\nat = \"1s\"\nfault = \"kill\"\ntarget = \"leader\"\n\
                for = \"14s\"\nuntil = \"leader elected\"\n";
    fs::write(&schedule, kill).unwrap();
    let runs = folder.path().join("runs");
    let args = [
        "--system",
        "redis",
        "--workload",
        "set",
        "--client-option",
        "keep_connections=false",
        "--client-option",
        "wait_replicas=1",
        "--rate",
        "50",
        "--time",
        "15s",
        "--keep-going",
        "--seed",
        "1",
        "--recovery-limit",
        "30s",
        "--schedule",
        text(&schedule),
        "--json",
    ];
    // Unacknowledged elements may or may not vanish, so the exit code is not checked.
    let document = run_in(&runs, &args).json();
    assert_eq!(counts(&document, "set")["lost"], 0, "{document:#}");
    let history = fs::read_to_string(only_run(&runs).join("history.jsonl")).unwrap();
    let leaders: Vec<Value> = history
        .lines()
        .filter(|line| line.contains("\"f\":\"leader\""))
        .map(|line| serde_json::from_str::<Value>(line).unwrap()["value"].clone())
        // Skip the leaderless period between the two.
        .filter(|value| !value["leader"].is_null())
        .collect();
    let [first, second, ..] = &leaders[..] else {
        panic!("{leaders:?}");
    };
    assert_eq!(
        (&first["leader"], &first["term"]),
        (&"n1".into(), &0.into())
    );
    assert_ne!(second["leader"], "n1", "{leaders:?}");
    // A split vote of the Sentinels uses up a term.
    assert!(second["term"].as_u64() >= Some(1), "{leaders:?}");
}

/// Goal: PostgreSQL meets the guarantee of its isolation level and violates a stricter model.
#[test]
#[ignore = "slow"]
fn transactions_are_as_isolated_as_postgresql_promises() {
    let is_there = fs::read_dir("/usr/lib/postgresql").is_ok();
    if !is_there || !has_namespaces() {
        return skip(
            Lacks::Program,
            "PostgreSQL in a sandbox is not possible here",
        );
    }
    let (_lock, store) = (cluster_lock(), store());
    let args = [
        "--system",
        "postgresql",
        "--workload",
        "list-append",
        "--client-option",
        "isolation=repeatable-read",
        "--seed",
        "3",
        "--faults",
        "none",
    ];
    run_in(store.path(), &[&args[..], &["--time", "3s"]].concat())
        .expect(0)
        .says(&["checked against snapshot-isolation"]);
    let stricter = [&args[..], &["--consistency-model", "serializable"]].concat();
    run_in(store.path(), &stricter)
        .expect(1)
        .says(&["G2-item", "the strongest that nothing contradicts"]);
    let kv = ["--workload", "kv", "--consistency-model", "serializable"];
    run_in(store.path(), &kv)
        .expect(2)
        .says(&["--consistency-model is for transactions"]);
    assert_nothing_left(store.path());
}

#[test]
#[ignore = "slow"]
fn sentinels_run_the_program_that_was_asked_for() {
    if !there_is("redis-server", "--version") || !has_namespaces() {
        return;
    }
    let (_lock, folder) = (cluster_lock(), store());
    let fork = folder.path().join("fork-server");
    let script = "#!/bin/sh\necho \"$2\" >>\"$0.log\"\nexec redis-server \"$@\"\n";
    fs::write(&fork, script).unwrap();
    fs::set_permissions(&fork, PermissionsExt::from_mode(0o755)).unwrap();
    let options = "--system redis --system-option down-after=60000 --faults none --time 1s \
                   --timeout 10s --binary";
    let args: Vec<&str> = options.split_whitespace().chain([text(&fork)]).collect();
    run_in(&folder.path().join("runs"), &args).expect(0);
    let starts = fs::read_to_string(fork.with_extension("log")).unwrap();
    assert_eq!(starts.matches("--sentinel").count(), 3, "{starts}");
    assert_nothing_left(folder.path());
}
