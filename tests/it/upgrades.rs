//! Upgrades, clusters of mixed versions and rollbacks, by the real binary: raft-kv has two versions, the
//! formats of its log. The older one refuses what the newer one has written.

use std::fs;
use std::path::Path;

use histories::{FaultSpan, History};

use crate::support::{
    assert_nothing_left, cluster_lock, only_run, read_json, run_in, runs, store, text, whitewater,
};

/// A cluster under load, with these faults.
fn args(schedule: &Path) -> Vec<&str> {
    let usual = "--time 7s --nodes 3 --clients 4 --rate 400 --seed 11 --schedule";
    usual.split(' ').chain([text(schedule)]).collect()
}

fn write(folder: &Path, name: &str, content: &str) -> std::path::PathBuf {
    let file = folder.join(name);
    fs::write(&file, content).unwrap();
    file
}

fn history(run: &Path) -> History {
    histories::read_file(&run.join("history.jsonl"), None).unwrap()
}

/// What each node ran, one version after the other: `n1 1 2`.
fn ran(run: &Path) -> Vec<String> {
    let mut nodes: Vec<String> = Vec::new();
    let verdict = read_json(&run.join("verdict.json"));
    for span in verdict["versions"].as_array().unwrap() {
        let [node, version] = ["node", "version"].map(|field| span[field].as_str().unwrap());
        match nodes.last_mut() {
            Some(last) if last.starts_with(node) => *last += &format!(" {version}"),
            _ => nodes.push(format!("{node} {version}")),
        }
    }
    nodes
}

#[track_caller]
fn assert_effective(run: &Path) {
    for fault in history(run).faults() {
        let FaultSpan { effective, .. } = fault;
        assert_eq!(effective, Some(true), "{fault:?}");
    }
}

/// Goal: a rolling upgrade with a long mixed-version period loses no acknowledged write under kills
/// and partitions. Method: an explicit schedule, then its replay.
#[test]
#[ignore = "slow"]
fn an_upgrade_under_kills_and_partitions_reports_each_nodes_versions() {
    let (_lock, store) = (cluster_lock(), store());
    let schedule = write(
        store.path(),
        "schedule.toml",
        r#"
        [[schedule]]
        at = "500ms"
        for = "4s"
        fault = "upgrade"
        target = "minority"
        order = ["n2"]

        [[schedule]]
        when = "fault 1 injected"
        delay = "800ms"
        for = "300ms"
        fault = "kill"
        order = ["n2"]

        [[schedule]]
        after = "fault 2 healed"
        delay = "500ms"
        for = "700ms"
        fault = "partition"
        shape = "leader-alone"
        "#,
    );
    let output = run_in(store.path(), &args(&schedule)).expect(0);
    let output = output.says(&["VALID", "raft-kv in versions 1, 2", "n2  ran 1 until "]);
    assert!(!output.stdout.contains("no effect"), "{output}");
    let first = only_run(store.path());
    assert_effective(&first);
    assert_eq!(ran(&first), ["n1 1 2", "n2 1 2", "n3 1 2"]);
    let verdict = read_json(&first.join("verdict.json"));
    let spans = verdict["versions"].as_array().unwrap();
    let upgraded_ms = |node: &str| {
        let mut spans = spans.iter();
        let newer = spans.find(|span| span["node"] == node && span["version"] == "2");
        newer.unwrap()["from_ms"].as_u64().unwrap()
    };
    let mixed_ms = upgraded_ms("n2")..upgraded_ms("n1");
    let others = &history(&first).faults()[1..];
    assert!(
        others.iter().all(|fault| {
            let inject = fault.inject.as_ref().unwrap();
            mixed_ms.contains(&(inject.time_ns / 1_000_000))
        }),
        "the others wait for the upgrade's end: {mixed_ms:?}, {others:?}"
    );
    let page = fs::read_to_string(first.join("report.html")).unwrap();
    assert!(page.contains("Versions"), "{page}");

    whitewater(&["replay", text(&first), "--store", text(store.path())]).expect(0);
    let second = runs(store.path()).into_iter().find(|run| *run != first);
    let second = second.expect("a run of its own");
    assert_eq!(ran(&second), ran(&first));
    assert_nothing_left(store.path());
}

#[test]
#[ignore = "slow"]
fn a_node_that_refuses_the_older_version_is_named() {
    let (_lock, store) = (cluster_lock(), store());
    let schedule = write(
        store.path(),
        "schedule.toml",
        r#"
        [[schedule]]
        at = "500ms"
        for = "1s"
        fault = "upgrade"
        pause_ms = 200

        [[schedule]]
        after = "fault 1 healed"
        for = "1s"
        fault = "rollback"
        order = ["n3"]
        "#,
    );
    run_in(store.path(), &args(&schedule))
        .expect(3)
        .says(&["UNKNOWN", "after its rollback to version 1, node n3 ended"]);
    let run = only_run(store.path());
    assert_effective(&run);
    assert_eq!(ran(&run), ["n1 1 2", "n2 1 2", "n3 1 2 1 2"]);
}

/// Two versions with compatible data: the same program with different options.
const EITHER_WAY: &str = r#"
[versions.1]
args = ["--reads", "read-index"]

[versions.2]
args = ["--reads", "lease"]
"#;

#[test]
#[ignore = "slow, in CI"]
fn all_nodes_are_rolled_back_and_upgraded_again() {
    let (_lock, store) = (cluster_lock(), store());
    let definition = systems::built_in::ALL
        .iter()
        .find(|(name, _)| *name == "raft-kv");
    let (_, definition) = definition.unwrap();
    let (before, rest) = definition.split_once("[versions.1]").unwrap();
    let (_, after) = rest.split_once("[ports]").unwrap();
    let definition = format!("{before}{EITHER_WAY}[ports]{after}");
    let definition = write(store.path(), "raft-kv.toml", &definition);
    let schedule = write(
        store.path(),
        "schedule.toml",
        r#"
        [[schedule]]
        at = "500ms"
        for = "1s"
        fault = "upgrade"
        pause_ms = 200

        [[schedule]]
        after = "fault 1 healed"
        delay = "300ms"
        for = "1s"
        fault = "rollback"
        target = "all"
        "#,
    );
    let args = [&args(&schedule)[..], &["--system", text(&definition)]].concat();
    run_in(store.path(), &args).expect(0).says(&["VALID"]);
    let run = only_run(store.path());
    assert_effective(&run);
    assert_eq!(ran(&run), ["n1 1 2 1 2", "n2 1 2 1 2", "n3 1 2 1 2"]);
}

#[test]
fn upgrades_without_two_versions_are_refused_with_what_to_do() {
    let store = store();
    let program = text(store.path());
    let named = |name: &str| format!("{name}={program}/{name}");
    let rows: [(&[&str], i32, &[&str]); 6] = [
        (
            &["--versions", "1,3"],
            2,
            &["unknown version of raft-kv `3`", "1, 2"],
        ),
        (
            &["--versions", "2", "--faults", "upgrade"],
            2,
            &["needs two versions", "hint: "],
        ),
        (
            &["--system", "etcd", "--faults", "rollback"],
            2,
            &["the fault rollback needs two versions"],
        ),
        (
            &["--binary", &named("1"), "--binary", program],
            2,
            &["does not say which version"],
        ),
        (
            &["--binary", &named("1"), "--binary", &named("1")],
            2,
            &["names 1 twice"],
        ),
        (
            &[
                "--system",
                "etcd",
                "--binary",
                &named("1"),
                "--binary",
                &named("2"),
            ],
            4,
            &["/1 "],
        ),
    ];
    for (args, code, said) in rows {
        run_in(store.path(), &[&["--time", "1s"], args].concat())
            .expect(code)
            .says(said);
    }
}
