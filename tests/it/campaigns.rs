//! Campaigns: summaries, JUnit XML, evidence and time budgets.

use std::fs;
use std::path::{Path, PathBuf};

use crate::support::{
    Output, cluster_lock, has_namespaces, read_json, runs, store, text, whitewater,
};

/// A campaign of 3 nodes with seed 5 in a store. Kills only: the first always has an effect.
#[track_caller]
fn campaign(store: &Path, args: &[&str]) -> Output {
    let all = [
        "campaign",
        "--store",
        text(store),
        "--jobs",
        "1",
        "--seed",
        "5",
        "--nodes",
        "3",
        "--faults",
        "kill",
    ];
    whitewater(&[&all, args].concat())
}

fn folder(store: &Path) -> PathBuf {
    store.join("campaign-5")
}

fn names(folder: &Path) -> Vec<String> {
    let entries = fs::read_dir(folder).unwrap();
    let mut names: Vec<String> = entries
        .map(|entry| entry.unwrap().file_name().into_string().unwrap())
        .collect();
    names.sort();
    names
}

#[test]
#[ignore = "slow"]
fn valid_runs_leave_only_the_summary_and_junit() {
    let (_lock, store) = (cluster_lock(), store());
    let args = ["--runs", "2", "--time", "60s", "--run-time", "3s", "--json"];
    let output = campaign(store.path(), &args).expect(0);
    let summary = output.json();
    let folder = folder(store.path());
    assert_eq!(
        names(&folder),
        ["campaign.json", "junit.xml", "report.html", "summary.txt"]
    );
    assert_eq!(read_json(&folder.join("campaign.json")), summary);
    assert_eq!(summary["verdict"], "valid");
    assert_eq!(
        (&summary["exit"], &summary["runs_asked"]),
        (&"valid".into(), &2.into())
    );
    assert!(summary["reason"].is_null() && summary["elapsed_ms"].is_u64());
    let made = summary["runs"].as_array().unwrap();
    assert_eq!(made.len(), 2);
    assert_ne!(made[0]["seed"], made[1]["seed"]);
    let operations = made.iter().map(|run| run["operations"].as_u64().unwrap());
    assert_eq!(summary["operations"], operations.sum::<u64>());
    for run in made {
        assert_eq!(
            (&run["verdict"], &run["workload"]),
            (&"valid".into(), &"register".into())
        );
        assert!(run["folder"].is_null() && run["reason"].is_null() && run["failure"].is_null());
    }
    let page = fs::read_to_string(folder.join("report.html")).unwrap();
    assert!(page.contains("<polyline") && page.contains("distinct cluster states: "));
    let junit = fs::read_to_string(folder.join("junit.xml")).unwrap();
    for text in ["tests=\"1\"", "failures=\"0\"", "errors=\"0\""] {
        assert!(junit.contains(text), "{junit}");
    }
}

#[test]
#[ignore = "slow, in CI"]
fn the_evidence_of_a_violation_is_kept() {
    let (_lock, store) = (cluster_lock(), store());
    let junit = store.path().join("elsewhere.xml");
    let args = [
        "--runs",
        "2",
        "--time",
        "120s",
        "--run-time",
        "4s",
        "--bug",
        "ack-before-commit",
        "--bug",
        "follower-read",
        "--replays",
        "0",
        "--junit",
        text(&junit),
    ];
    let output = campaign(store.path(), &args)
        .expect(1)
        .says(&["invalid", "again: "]);
    let summary = read_json(&folder(store.path()).join("campaign.json"));
    assert_eq!(
        (&summary["verdict"], &summary["exit"]),
        (&"invalid".into(), &"violation".into())
    );
    let kept = runs(&folder(store.path()));
    let made = summary["runs"].as_array().unwrap();
    let invalid: Vec<_> = made
        .iter()
        .filter(|run| run["verdict"] == "invalid")
        .collect();
    assert!(!invalid.is_empty());
    for run in &invalid {
        let folder = PathBuf::from(run["folder"].as_str().unwrap());
        assert!(kept.contains(&folder), "{folder:?} in {kept:?}");
        whitewater(&["check", text(&folder)]).expect(1);
        assert!(
            output
                .stdout
                .contains(&format!("whitewater replay {}", text(&folder)))
        );
    }
    let xml = fs::read_to_string(&junit).unwrap();
    assert_eq!(
        xml.matches("<failure").count(),
        summary["groups"].as_array().unwrap().len(),
        "{xml}"
    );
    assert!(!folder(store.path()).join("junit.xml").exists());
}

#[test]
fn a_campaign_without_time_for_a_run_fails() {
    let (_lock, store) = (cluster_lock(), store());
    campaign(store.path(), &["--time", "3s", "--run-time", "3s"])
        .expect(4)
        .says(&["no run was made", "--run-time", "--time", "0 runs made"]);
    let summary = read_json(&folder(store.path()).join("campaign.json"));
    assert_eq!(
        (&summary["verdict"], &summary["exit"]),
        (&"unknown".into(), &"not-run".into())
    );
}

#[test]
#[ignore = "slow"]
fn no_run_begins_that_does_not_fit_into_the_time() {
    let (_lock, store) = (cluster_lock(), store());
    let args = [
        "--runs",
        "9",
        "--time",
        "15s",
        "--run-time",
        "3s",
        "--keep-all",
        "--json",
    ];
    let summary = campaign(store.path(), &args).expect(0).json();
    let made = summary["runs"].as_array().unwrap().len();
    assert!((1..9).contains(&made), "{summary}");
    assert_eq!(runs(&folder(store.path())).len(), made, "all are kept");
}

#[test]
#[ignore = "slow"]
fn runs_that_fail_to_start_are_errors() {
    let (_lock, store) = (cluster_lock(), store());
    let args = [
        "--runs",
        "2",
        "--time",
        "120s",
        "--run-time",
        "3s",
        "--binary",
        "/nonexistent/node",
    ];
    campaign(store.path(), &args)
        .expect(4)
        .says(&["/nonexistent/node", "unknown"]);
    let junit = fs::read_to_string(folder(store.path()).join("junit.xml")).unwrap();
    assert!(junit.contains("failures=\"0\" errors=\"1\""), "{junit}");
}

#[test]
#[ignore = "slow"]
fn the_election_timeout_is_measured_and_a_scenario_finds_its_bug() {
    if !has_namespaces() {
        return;
    }
    let (_lock, store) = (cluster_lock(), store());
    let builtin = include_str!("../../systems/raft-kv.toml");
    let system = store.path().join("untimed.toml");
    fs::write(&system, builtin.split("[timing]").next().unwrap()).unwrap();
    // Single faults do not find this bug in minutes.
    let options = "campaign --jobs 1 --json --fail-fast --runs 6 --seed 5 --scenarios paused-leader --rate 300 --keys 2 \
                   --clients 20 --bug lease-survives-pause --system-option reads=lease";
    let mut args: Vec<&str> = options.split(' ').collect();
    args.extend(["--system", text(&system), "--store", text(store.path())]);
    let summary = whitewater(&args).expect(1).json();
    assert!(
        summary["remarks"][0]
            .as_str()
            .unwrap()
            .starts_with("measured: an election timeout"),
        "{summary}"
    );
    let made = summary["runs"].as_array().unwrap();
    assert_eq!(made[0]["scenarios"][0], "failover");
    assert_eq!(made[0]["reached"][0], true);
    assert_eq!(made.last().unwrap()["scenarios"][0], "paused-leader");
    assert_eq!(
        made.iter()
            .filter(|run| run["verdict"] == "invalid")
            .count(),
        1
    );
}

#[test]
#[ignore = "slow"]
fn the_zoo_runs_campaigns_side_by_side() {
    if !has_namespaces() {
        return;
    }
    let (_lock, store) = (cluster_lock(), store());
    let mut args: Vec<&str> =
        "zoo --drawn --budget 90s --jobs 2 --json position-of-key follower-read"
            .split(' ')
            .collect();
    args.extend(["--store", text(store.path())]);
    let rows = whitewater(&args).expect(0).json();
    for (row, bug) in [(&rows[0], "position-of-key"), (&rows[1], "follower-read")] {
        assert_eq!(
            [&row["bug"], &row["status"], &row["options"]],
            [bug, "found", "--workload register"]
        );
        whitewater(&["check", row["folder"].as_str().unwrap()]).expect(1);
    }
}

#[test]
fn the_manual_says_what_each_scenario_needs() {
    let page = include_str!("../../docs/scenarios.md");
    for scenario in faults::scenario::Scenario::ALL {
        let row = page
            .lines()
            .find(|line| line.starts_with(&format!("| `{scenario}` |")));
        let needs = scenario.needs().replace(", at least 3 nodes", "");
        assert!(
            row.is_some_and(|row| row.ends_with(&format!("| {needs} |"))),
            "{scenario}"
        );
    }
}
