//! The life of a node: the steps of its starts, its restarts, its name and its address.

use std::fs;
use std::path::Path;

use nix::sys::signal::Signal;

use crate::support::docker_engine::Engine;
use crate::support::ssh_hosts::Lab;
use crate::support::{
    Output, Running, assert_nothing_left, cluster_lock, command, eventually, has_namespaces,
    only_run, read_json, runs, store, text, there_is,
};
use crate::systems::example;

/// Starts a long run of this variant of the tutorial's server. Clients ask only its first node.
fn start(here: &Path, edit: impl Fn(String) -> String, schedule: &str) -> Running {
    fs::copy(example("python-kv/server.py"), here.join("server.py")).unwrap();
    let single = fs::read_to_string(example("python-kv/single.toml")).unwrap();
    let single = single + "[client.http]\nnode = 'first'\n";
    let [system, faults, runs] = ["mine.toml", "faults.toml", "runs"].map(|it| here.join(it));
    fs::write(&system, edit(single)).unwrap();
    fs::write(&faults, schedule).unwrap();
    let mut args = vec!["run", "--time", "10m", "--rate", "50", "--keep-going"];
    args.extend(["--system", text(&system), "--store", text(&runs)]);
    args.extend(match schedule {
        "" => ["--faults", "none"],
        _ => ["--schedule", text(&faults)],
    });
    Running::start(command(&args))
}

/// Ends a run, and returns the check of this name from its verdict.
fn finish(running: Running, here: &Path, name: &str) -> serde_json::Value {
    running.signal(Signal::SIGINT);
    let output = running.finish();
    assert_nothing_left(here);
    let verdict = read_json(&only_run(&here.join("runs")).join("verdict.json"));
    let mut checks = verdict["checks"].as_array().unwrap().iter();
    let check = checks.find(|it| it["name"] == name);
    check
        .unwrap_or_else(|| panic!("no {name}: {output}"))
        .clone()
}

#[test]
fn steps_follow_every_start_and_a_crash_loop_fails_the_run() {
    if !there_is("python3", "--version") {
        return;
    }
    let (_lock, folder) = (cluster_lock(), store());
    let here = folder.path();
    let more = r#"
[node.restart]
delay_ms = 10
loop_exits = 3
stable_ms = 600000
[[beside]]
command = ["sh", "-c", "until rm {here}/crash-{captured.id} 2>/dev/null; do sleep 0.05; done; exit 7"]
[start]
before = [{ command = ["echo", "id=x"], capture.id.pattern = 'id=(\w+)' }]
bootstrap = [["sh", "-c", "echo bootstrap {captured.role} >> {here}/steps"]]
[[start.each]]
on = "first"
once = true
ask.http.path = "/status"
capture.role.pointer = "/role"
[[start.each]]
command = ["sh", "-c", "echo each {captured.role} >> {here}/steps"]
"#;
    let running = start(here, |single| single + more, "");
    let steps = || fs::read_to_string(here.join("steps")).unwrap_or_default();
    // The ledger is made once exits are recorded.
    eventually("the run has begun", || {
        let run = runs(&here.join("runs")).pop();
        run.is_some_and(|run| run.join("ledger.jsonl").exists())
    });
    for exits in 1..=3 {
        fs::write(here.join("crash-x"), "").unwrap();
        eventually("its steps have run again", || {
            steps().lines().count() == 2 + exits
        });
    }
    let check = finish(running, here, "node-exits");
    let again = "each primary\n".repeat(3);
    assert_eq!(steps(), format!("each primary\nbootstrap primary\n{again}"));
    assert_eq!(check["verdict"], "invalid", "{check}");
    assert_eq!(check["details"][0], "n1 was restarted after 3 exits");
}

#[test]
#[ignore = "slow, in CI"]
fn nodes_see_failed_lookups_and_new_addresses_and_clients_follow() {
    if !there_is("python3", "--version") || !there_is("getent", "--version") || !has_namespaces() {
        return;
    }
    let (_lock, folder) = (cluster_lock(), store());
    let here = folder.path();
    let beside = r#"
[[beside]]
command = ["sh", "-c", "while sleep 0.1; do getent ahostsv4 {first.host} || echo lost; done"]
"#;
    let edit = |single: String| {
        single
            .replace(".ip}", ".host}")
            .replace("nodes = 1", "nodes = 2")
            + beside
    };
    let schedule = r#"
[[schedule]]
after = "n2 logs /10.77.0.1 /"
fault = "dns-failure"
order = ["n2"]
for = "5m"
until = "n2 logs /lost/"
[[schedule]]
after = "fault 1 healed"
fault = "new-address"
order = ["n1"]
for = "1m"
until = "n2 logs /10.77.0.203 /"
[[schedule]]
after = ["fault 2 healed", "5 ok writes"]
fault = "pause"
order = ["n2"]
for = "10ms"
"#;
    let mut running = start(here, edit, schedule);
    running.await_said("heal pause");
    if running.has_said("no effect") || running.has_said("could not go on") {
        running.signal(Signal::SIGINT);
        panic!("{}", running.finish());
    }
    let check = finish(running, here, "nodes");
    assert_eq!(check["verdict"], "valid", "{check}");
}

/// Has two nodes of the embedded system exit once before they are ready. `run` adds where they run.
fn restart_elsewhere(here: &Path, step: &str, run: impl Fn(&[&str]) -> Output) {
    let more = r#"
[node.restart]
[[beside]]
command = ["sh", "-c", "[ -e seen ] && exec sleep 1000; echo > seen; exit 7"]
[[start.each]]
command = ["sh", "-c", "STEP"]
capture.first.pattern = '^[0-9.]+'
[[start.bootstrap]]
command = ["sh", "-c", "[ {captured.first} = {first.ip} ]"]
on = "all"
"#;
    let system = here.join("mine.toml");
    let usual = include_str!("../../systems/raft-kv.toml");
    fs::write(&system, usual.to_owned() + &more.replace("STEP", step)).unwrap();
    let mut args = vec!["run", "--system", text(&system), "--store", text(here)];
    args.extend("--nodes 2 --faults none --rate 100 --time 3s".split(' '));
    let restarts = ["n1", "n2"].map(|it| format!("{it} was restarted after 1 exit"));
    run(&args).expect(0).says(&[&restarts[0], &restarts[1]]);
}

#[test]
#[ignore = "slow"]
fn containers_have_names_steps_and_restarts() {
    let Some(engine) = Engine::start() else {
        return;
    };
    let Some(image) = engine.image_of(
        "names",
        &["/bin/sh", "/bin/sleep", "/usr/bin/getent"],
        "libc-bin",
    ) else {
        return;
    };
    let (_lock, folder) = (cluster_lock(), store());
    restart_elsewhere(folder.path(), "getent ahostsv4 {first.name}", |args| {
        engine.whitewater(&[args, &["--docker", &image]].concat())
    });
}

#[test]
#[ignore = "slow"]
fn hosts_have_steps_and_restarts() {
    let Some(lab) = Lab::new(2) else {
        return;
    };
    let (_lock, folder) = (cluster_lock(), store());
    restart_elsewhere(folder.path(), "echo {first.host}", |args| {
        lab.whitewater(&[args, &["--hosts", "h1,h2"]].concat())
    });
}
