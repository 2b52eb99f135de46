//! Runs share a preload, unless the system keeps state outside its data directories.

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;

use tempfile::TempDir;

use crate::crash_images::DEFINITION;
use crate::disks::has_disks;
use crate::support::{
    Output, Running, assert_nothing_left, cluster_lock, command, has_namespaces, runs, store,
    there_is,
};

/// Makes a campaign of walks on `tests/programs/file_store.py`, each with a preload, and keeps all runs.
fn campaign(flaw: &str, options: &str) -> Option<(TempDir, Output)> {
    let folder = (has_namespaces() && there_is("python3", "--version")).then(store)?;
    let program = include_str!("../programs/file_store.py");
    fs::write(folder.path().join("store.py"), program).unwrap();
    let timing = "timing = { election_ms = 200, start_ms = 200 }";
    let definition = format!("{DEFINITION}{timing}");
    fs::write(folder.path().join("files.toml"), definition).unwrap();
    let line = format!(
        "campaign --system ./files.toml --system-option flaw={flaw} --scenarios walk --faults kill \
         --preload 60 --clients 3 --timeout 5s --run-time 3s --runs 4 --jobs 2 --seed 1 --keep-all --store . \
         --explain 0% --replays 0{options}"
    );
    let (_lock, mut command) = (cluster_lock(), command(&Vec::from_iter(line.split(' '))));
    command.current_dir(folder.path());
    let output = Running::start(command).finish();
    assert_nothing_left(folder.path());
    Some((folder, output))
}

/// Returns the first operation of each run that has started on a shared preload, with its time.
fn shared_beginnings(store: &Path) -> Vec<String> {
    let all = runs(&store.join("campaign-1"));
    let histories = (all.iter()).map(|run| fs::read_to_string(run.join("history.jsonl")).unwrap());
    let shared = histories.filter(|history| history.contains(r#""f":"preload""#));
    let first = |history: String| {
        let line = history.lines().find(|line| line.contains("invoke"));
        let event: serde_json::Value = serde_json::from_str(line.unwrap()).unwrap();
        format!("{} {}", event["time"], event["key"])
    };
    shared.map(first).collect()
}

#[test]
#[ignore = "slow, in CI"]
fn walks_start_on_one_preload_which_is_then_removed() {
    let Some((store, output)) = campaign("stores-its-path", "") else {
        return;
    };
    let output = output.expect(0);
    let beginnings = shared_beginnings(store.path());
    assert!(beginnings.len() >= 2, "{output}");
    assert_eq!(BTreeSet::from_iter(&beginnings).len(), 1, "{output}");
    assert_eq!(runs(&store.path().join("campaign-1")).len(), 4, "{output}");
}

#[test]
#[ignore = "slow, in CI"]
fn state_outside_the_data_directory_makes_each_walk_preload_its_own() {
    let Some((store, output)) = campaign("outside", "") else {
        return;
    };
    let output = output.expect(0).says(&["each walk makes its own preload"]);
    assert!(shared_beginnings(store.path()).is_empty(), "{output}");
    assert_eq!(runs(&store.path().join("campaign-1")).len(), 4, "{output}");
}

#[test]
#[ignore = "slow, in CI"]
fn a_restart_that_loses_the_preload_does_not_pass_for_state_elsewhere() {
    let Some((store, output)) = campaign("loads-few-keys", "") else {
        return;
    };
    let output = output.expect(1).says(&["lost write"]);
    let summary = fs::read_to_string(store.path().join("campaign-1/summary.txt")).unwrap();
    assert!(!summary.contains("its own preload"), "{output}");
}

/// A disk has a process in its node's sandbox, so the node's own ID depends on whether it has one.
#[test]
#[ignore = "slow, in CI"]
fn a_stale_pid_file_names_no_other_process() {
    let made = has_disks().then(|| campaign("keeps-a-pid-file", " --disk-faults"));
    let Some((store, output)) = made.flatten() else {
        return;
    };
    let output = output.expect(0);
    assert!(!shared_beginnings(store.path()).is_empty(), "{output}");
}
