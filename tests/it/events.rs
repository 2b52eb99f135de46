//! Events from the nodes' logs: they reach the history, and faults wait for them.

use std::fs;

use serde_json::Value;

use crate::support::{cluster_lock, has_namespaces, only_run, run_in, store, text};

#[test]
#[ignore = "slow, in CI"]
fn a_fault_hits_the_node_that_logged_a_vote() {
    if !has_namespaces() {
        return;
    }
    let (_lock, store) = (cluster_lock(), store());
    let file = store.path().join("schedule.toml");
    let schedule = r#"
        [[schedule]]
        at = "500ms"
        fault = "kill"
        target = "leader"
        for = "7s"
        until = ['any node logs /leads term \d+/']

        [[schedule]]
        after = ["fault 1 began", "any node logs vote"]
        fault = "kill"
        order = ["logger@voter"]
        for = "200ms"
    "#;
    fs::write(&file, schedule).unwrap();
    let args = ["--nodes", "3", "--time", "8s", "--rate", "100"];
    run_in(
        store.path(),
        &[&args[..], &["--schedule", text(&file)]].concat(),
    )
    .expect(0);
    let history = fs::read_to_string(only_run(store.path()).join("history.jsonl")).unwrap();
    let events = history.lines().map(|it| serde_json::from_str(it).unwrap());
    let events: Vec<Value> = events.collect();
    let began = |id| {
        events
            .iter()
            .position(|it| it["value"]["id"] == id)
            .unwrap()
    };
    let is_vote = |it: &&Value| it["f"] == "logged" && it["value"]["event"] == "vote";
    assert!(
        events[..began(1)].iter().any(|it| is_vote(&it)),
        "the first election"
    );
    let mut votes = events[..began(2)].iter().rev().filter(is_vote);
    let hit = &events[began(2)]["value"]["targets"][0];
    assert_ne!(*hit, events[began(1)]["value"]["targets"][0]);
    assert!(votes.any(|it| it["value"]["node"] == *hit), "{hit}");
}

#[test]
fn a_wait_that_no_log_can_end_is_refused() {
    let store = store();
    let file = store.path().join("schedule.toml");
    for (condition, why) in [
        ("n1 logs vote", "add `vote` to `[events]`"),
        ("n1 logs /(/ or 1s", "is not a regular expression"),
        ("n1 logs votes", "the events are candidate, leader"),
    ] {
        let schedule = format!("[[schedule]]\nwhen = '{condition}'\nfault = 'kill'\nfor = '1s'");
        fs::write(&file, schedule).unwrap();
        run_in(
            store.path(),
            &["--system", "redis", "--schedule", text(&file)],
        )
        .expect(2)
        .says(&[why]);
    }
}
