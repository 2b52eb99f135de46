//! Measures the outages of raft-kv, holds them to limits, and compares two campaigns.

use std::fs;
use std::path::Path;

use serde_json::Value;

use crate::support::{Output, cluster_lock, only_run, read_json, store, text, whitewater};

/// Runs a command on the scenario `failover`, with these limits in the definition.
fn with_limits(folder: &Path, limits: &str, line: &str) -> Output {
    const OPTIONS: &str = "--scenarios failover --faults kill --nodes 3 --rate 100 --timeout 300ms";
    let system = folder.join("system.toml");
    let usual = include_str!("../../systems/raft-kv.toml");
    fs::write(&system, format!("{usual}\n[liveness.limits]\n{limits}")).unwrap();
    let args = line.split(' ').chain(OPTIONS.split(' '));
    whitewater(&Vec::from_iter(args.chain(["--system", text(&system)])))
}

fn run(folder: &Path, limits: &str) -> Output {
    let store = folder.join("runs");
    let line = format!(
        "run --time 1s --system-option election-ms=700 --store {}",
        text(&store)
    );
    with_limits(folder, limits, &line)
}

#[test]
#[ignore = "slow, in CI"]
fn an_outage_is_the_time_between_its_fault_and_an_update_in_the_history() {
    let (_lock, folder) = (cluster_lock(), store());
    run(folder.path(), "failover_ms = 60000")
        .expect(0)
        .says(&["Outages and latencies", "within the limits"]);
    let run = only_run(&folder.path().join("runs"));
    let timings = read_json(&run.join("verdict.json"))["timings"].take();
    let outage = &timings["waits"][0];
    assert_eq!(outage["wait"], "leader-killed", "{timings}");
    let mut waits = timings["waits"].as_array().unwrap().iter();
    assert!(
        waits.any(|it| it["wait"] == "catch-up-after-restart"),
        "{timings}"
    );

    let from_ns = outage["from_ns"].as_u64().unwrap();
    let end_ns = from_ns + outage["took_ns"].as_u64().unwrap();
    let history = fs::read_to_string(run.join("history.jsonl")).unwrap();
    let mut events = history
        .lines()
        .map(|it| serde_json::from_str::<Value>(it).unwrap());
    let is_update = |it: &Value| it["type"] == "ok" && it["f"] != "read";
    assert!(events.any(|it| it["f"] == "kill" && it["time"].as_u64() <= Some(from_ns)));
    assert!(events.any(|it| is_update(&it) && it["time"] == end_ns));

    let checked = whitewater(&["check", text(&run), "--json"])
        .expect(0)
        .json();
    assert_eq!(checked["timings"], timings);
    let page = fs::read_to_string(run.join("report.html")).unwrap();
    assert!(page.contains("Outages and latencies"));
}

#[test]
#[ignore = "slow, in CI"]
fn a_failover_beyond_the_limit_of_the_definition_is_a_violation() {
    let (_lock, folder) = (cluster_lock(), store());
    // No node stands for election before its timeout.
    run(folder.path(), "failover_ms = 100")
        .expect(1)
        .says(&["leader killed: after fault", "`failover_ms` allows 100"]);
}

#[test]
#[ignore = "slow, in CI"]
fn a_campaign_and_its_merge_compare_with_the_earlier_one_and_name_a_changed_option() {
    let (_lock, folder) = (cluster_lock(), store());
    let [before, after, merged] = ["before", "after", "merged"].map(|it| folder.path().join(it));
    let campaign = |store: &Path, election_ms: u64| {
        let (store, before) = (text(store), text(&before));
        let line = format!(
            "campaign --runs 1 --run-time 1s --keys 1 --clients 10 --system-option election-ms={election_ms} --store {store} --against {before}"
        );
        with_limits(folder.path(), "", &line).expect(0)
    };
    campaign(&before, 300);
    campaign(&after, 400);
    whitewater(&["merge", text(&after), "--out", text(&merged), "--details"])
        .expect(0)
        .says(&["too few samples", "election-ms was 300, and is 400"]);
    let rows = read_json(&merged.join("campaign.json"))["timings"].take();
    assert_eq!(rows[0]["against"]["trend"], "too-few", "{rows}");
}
