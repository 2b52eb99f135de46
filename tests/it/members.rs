//! Faults through a system's own interface: commands, and the replacement of a node.

use std::fs;

use nix::sys::signal::Signal;
use serde_json::Value;

use crate::support::{
    Running, assert_nothing_left, cluster_lock, command, only_run, read_json, store, text,
};

const COMMANDS: &str = r#"
[commands.hand-over]
does = "transfer"
command = ["echo", "{asked.name} to {node.name}"]

[commands.hang]
command = ["sleep", "600"]
limit_ms = 600000
"#;

/// The run is ended from outside, so the last two faults last until the test has seen them.
const SCHEDULE: &str = r#"
[[schedule]]
at = "1ms"
fault = "command"
name = "hand-over"
target = "follower"
for = "1ms"

[[schedule]]
after = "fault 1 healed"
fault = "command"
name = "hang"
wait_ms = 1
for = "9m"

[[schedule]]
after = "fault 2 injected"
fault = "replace"
target = "one"
order = ["n2"]
wait_ms = 60000
for = "9m"
"#;

#[test]
fn a_node_is_replaced_while_a_command_hangs() {
    let (_lock, folder) = (cluster_lock(), store());
    let [system, schedule, runs] =
        ["system.toml", "schedule.toml", "runs"].map(|name| folder.path().join(name));
    let raft_kv = include_str!("../../systems/raft-kv.toml");
    fs::write(&system, format!("{raft_kv}{COMMANDS}")).unwrap();
    fs::write(&schedule, SCHEDULE).unwrap();
    let run = ["run", "--nodes", "3", "--time", "10m", "--rate", "50"];
    let files = [
        ("--system", &system),
        ("--schedule", &schedule),
        ("--store", &runs),
    ];
    let files = files.map(|(option, path)| [option, text(path)]).concat();
    let mut running = Running::start(command(&[&run[..], &files].concat()));
    running.await_said("inject replace on n2");
    let old_file = only_run(&runs).join("nodes/n2/data/old");
    fs::write(&old_file, "").unwrap();
    running.signal(Signal::SIGINT);
    let output = running.finish();
    // So short a run may show too little for a verdict.
    let verdict = read_json(&only_run(&runs).join("verdict.json"));
    let checks = verdict["checks"].as_array().unwrap();
    for name in ["node-exits", "nodes", "terms", "replicas"] {
        let check = checks.iter().find(|it| it["name"] == name);
        assert!(
            check.is_some_and(|it| it["verdict"] == "valid"),
            "{name}: {output}"
        );
    }
    assert!(!old_file.exists());
    assert_nothing_left(&runs);

    let history = fs::read_to_string(only_run(&runs).join("history.jsonl")).unwrap();
    let event = |id: u64, phase: &str| {
        let events = history.lines().map(serde_json::from_str::<Value>);
        let mut values = events.map(|event| event.unwrap()["value"].take());
        let found = values.find(|it| it["id"] == id && it["phase"] == phase);
        found.unwrap_or_else(|| panic!("no {phase} of fault {id}: {history}"))
    };
    let transfer = event(1, "inject");
    let heir = transfer["targets"][0].as_str().unwrap();
    // If no leader is known just then, the heir is asked.
    let asked = transfer["parameters"]["leader"].as_str().unwrap_or(heir);
    assert_eq!(
        transfer["evidence"][heir]["said"],
        format!("{asked} to {heir}")
    );
    assert_eq!(event(2, "heal")["effective"], Value::Null);
    let has_n2 = |report: &Value| report["members"].as_array().unwrap().contains(&"n2".into());
    assert!(!has_n2(&event(3, "inject")["evidence"]["n2"]));
    assert!(has_n2(&event(3, "heal")["evidence"]["n2"]["added"]));
}

const REPLACE_AND_KILL: &str = r#"
[[schedule]]
at = "1ms"
fault = "replace"
target = "one"
order = ["n2"]
wait_ms = 5000
for = "9m"

[[schedule]]
after = "fault 1 injected"
fault = "kill"
target = "one"
order = ["n1"]
for = "9m"
"#;

#[test]
#[ignore = "slow"]
fn a_node_is_not_blamed_for_a_replacement_that_the_others_cannot_finish() {
    let (_lock, folder) = (cluster_lock(), store());
    let [schedule, runs] = ["schedule.toml", "runs"].map(|name| folder.path().join(name));
    fs::write(&schedule, REPLACE_AND_KILL).unwrap();
    let run = ["run", "--nodes", "3", "--time", "10m", "--rate", "50"];
    let files = ["--schedule", text(&schedule), "--store", text(&runs)];
    let mut running = Running::start(command(&[&run[..], &files].concat()));
    running.await_said("inject kill on n1");
    fs::write(only_run(&runs).join("nodes/n1/data/log"), [1; 100]).unwrap();
    running.signal(Signal::SIGINT);
    let output = running.finish().expect(1);
    let output = output.says(&["n1 does not serve", "n2 is not checked"]);
    assert!(
        !output.to_string().contains("n2 does not serve"),
        "{output}"
    );
}
