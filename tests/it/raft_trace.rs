//! Raft traces: from files, and live in runs.

use std::fs;
use std::path::Path;
use std::process::Command;

use serde_json::{Value, json};

use crate::browser::Browser;
use crate::disks::has_disks;
use crate::schema::{assert_documented, assert_fits};
use crate::support::ssh_hosts::Lab;
use crate::support::{
    Output, Running, cluster_lock, command, has_namespaces, only_run, read_json, run_in, store,
    text, there_is, whitewater,
};
use crate::systems::example;

/// Each fault waits for something that only the trace tells.
const SCHEDULE: &str = r#"
[[schedule]]
after = "any node logs snapshot_taken"
fault = "kill"
target = "leader"
for = "5m"
until = ["leader elected", "60 ok writes"]
[[schedule]]
after = ["fault 1 injected", "any node logs snapshot_installed"]
fault = "pause"
target = "follower"
for = "10ms"
"#;

fn check(path: &Path, more: &[&str]) -> Output {
    whitewater(&[&["check", "--raft-trace", text(path)], more].concat())
}

fn run(store: &Path, options: &str) -> (Output, Value) {
    let output = run_in(
        store,
        &Vec::from_iter(options.split(' ').chain(["--rate", "50", "--nodes", "3"])),
    );
    let verdict = only_run(store).join("verdict.json");
    assert!(verdict.exists(), "{output}");
    (output, read_json(&verdict))
}

/// Writes raft-kv's definition with `[raft]` in the place of these tables.
fn definition(folder: &Path, replaced: &[&str]) -> String {
    let mut tables: toml::Table = include_str!("../../systems/raft-kv.toml").parse().unwrap();
    tables.retain(|name, _| !replaced.contains(&name));
    let file = folder.join("traced.toml");
    fs::write(&file, format!("{tables}\n[raft]\n")).unwrap();
    format!("--system {}", text(&file))
}

#[test]
#[ignore = "slow, in CI"]
fn each_level_of_the_tutorial_comes_closer_to_the_bug() {
    if !there_is("python3", "--version") {
        return;
    }
    let folder = store();
    let file = folder.path().join("trace.jsonl");
    let traced = |args: &[&str]| {
        fs::write(
            &file,
            Command::new("python3")
                .arg(example("small-raft/raft.py"))
                .args(args)
                .output()
                .unwrap()
                .stdout,
        )
        .unwrap();
        check(&file, &["--json"])
    };
    for (level, bug, rule) in [
        ("1", "vote-by-term", "state-machine-safety"),
        ("2", "vote-by-term", "leader-completeness"),
        ("3", "vote-by-term", "up-to-date-vote"),
        ("4", "lazy-sync", "durable-ack"),
    ] {
        traced(&["--level", level]).expect(0);
        let verdict = traced(&["--level", level, "--bug", bug]).expect(1).json();
        assert_eq!(verdict["violations"][0]["rule"], rule);
        assert!(
            include_str!("../../docs/tracing.md").contains(verdict["reason"].as_str().unwrap()),
            "{}",
            verdict["reason"]
        );
    }
}

#[test]
fn files_get_their_exit_codes() {
    let folder = store();
    let [one, other] = ["n1.jsonl", "n2.jsonl"].map(|name| folder.path().join(name));
    let leads = |node: u8, term: u8| {
        json!({"node": node, "event": "role", "role": "leader", "term": term}).to_string()
    };
    check(folder.path(), &[]).expect(2).says(&["no file"]);
    fs::write(&one, format!("\u{feff}{}\r\n\r\n", leads(1, 5))).unwrap();
    for (content, code, message) in [
        (
            leads(2, 6),
            0,
            "not checked without `apply`: state-machine-safety",
        ),
        (String::new(), 3, "n2.jsonl has no event"),
        (leads(1, 5), 3, "also traces into"),
        (leads(1, 6), 0, "n1.jsonl, n2.jsonl"),
        (leads(1, 6) + "\n" + &leads(2, 6), 1, "both led term 6"),
        (
            leads(2, 6) + "\nPASS\n",
            0,
            "n2.jsonl:2: the first of 1 line skipped",
        ),
        (leads(2, 5), 1, "both led term 5"),
    ] {
        fs::write(&other, content).unwrap();
        check(&one, &[text(&other)]).expect(code).says(&[message]);
    }
    check(folder.path(), &["--waive", "one-leader-per-term"])
        .expect(3)
        .says(&["one-leader-per-term, waived"]);
    check(&one, &["--waive", "durable-akc"])
        .expect(2)
        .says(&["did you mean `durable-ack`"]);
    check(&one, &["--report", text(&one)]).expect(2);
    check(&one, &["--model", "register"]).expect(2);
    check(Path::new(&example("etcd.toml")), &[])
        .expect(2)
        .says(&["not a Raft trace"]);
}

#[test]
fn an_endless_trace_stops_at_each_limit() {
    let program = env!("CARGO_BIN_EXE_whitewater");
    // Each index is far from the last, and each note is kept with its event, so the memory grows.
    let endless = format!(
        r#"seq -f '{{"node":1,"event":"apply","index":%.0f,"term":1,"note":"{}"}}' 1 100 100000000"#,
        "x".repeat(60_000)
    );
    for (shell, option, message) in [
        ("", "--check-time 200ms", "the time limit"),
        ("", "--check-memory 30", "the memory limit"),
        ("ulimit -d 30000;", "", "refused more memory"),
    ] {
        let mut piped = Command::new("sh");
        piped.args([
            "-c",
            &format!(r#"{shell} {endless} | "$0" check --raft-trace - {option}"#),
            program,
        ]);
        let output = piped.output().unwrap();
        assert_eq!(output.status.code(), Some(3), "{output:?}");
        assert!(
            String::from_utf8_lossy(&output.stdout).contains(message),
            "{output:?}"
        );
    }
}

#[test]
fn the_page_steps_through_the_logs_and_keeps_names_as_text() {
    let folder = store();
    let [file, page] = ["trace.jsonl", "page.html"].map(|name| folder.path().join(name));
    let events = [
        json!({"event": "boot"}),
        json!({"event": "write", "entries": [{"index": 1, "term": 1}, {"index": 3, "term": 1}]}),
        json!({"event": "commit", "index": 3}),
        json!({"event": "write", "entries": [{"index": 2, "term": 2}]}),
    ];
    fs::write(
        &file,
        events
            .map(|mut event| {
                event["node"] = "<img>".into();
                format!("{event}\n")
            })
            .concat(),
    )
    .unwrap();
    check(&file, &["--report", text(&page)]).expect(1);
    let Some(mut browser) = Browser::start() else {
        return;
    };
    browser.open(&page, "");
    let shown = "[...document.querySelectorAll('.term')].filter(box => box.getBoundingClientRect().width).map(box => box.textContent).join()";
    assert_eq!(browser.eval(shown), "1,2");
    browser.eval("document.querySelectorAll('#raft-logs label')[2].click()");
    assert_eq!(browser.eval(shown), "1,1,1");
    assert_eq!(browser.eval("document.images.length"), 0);
}

#[test]
#[ignore = "slow, in CI"]
fn the_live_check_passes_over_only_the_accepted_rule() {
    let (_lock, folder) = (cluster_lock(), store());
    let run_accepting = |rule: &str, time: &str| {
        let file = folder.path().join(format!("{rule}.toml"));
        let entry = format!("symptom = 'broken-invariant', invariant = '{rule}', reason = 'known'");
        fs::write(&file, format!("accepted = [{{ {entry} }}]")).unwrap();
        let options = format!(
            "--system-option trace=on --bug ack-before-commit --faults none \
             --time {time} --accepted {}",
            text(&file)
        );
        run(&folder.path().join(rule), &options)
    };
    const FOUND: &str = "before it was committed";
    let (output, _) = run_accepting("commit-own-term", "10m");
    assert!(output.stderr.contains(FOUND), "{output}");
    // The bug has other effects, which may still end the run.
    let (output, verdict) = run_accepting("answer-committed", "2s");
    assert!(verdict.to_string().contains(FOUND), "{output}");
    assert!(!output.stderr.contains(FOUND), "{output}");
}

#[test]
fn a_broken_rule_ends_the_run_and_heads_its_diagnosis() {
    let (_lock, folder) = (cluster_lock(), store());
    let (output, verdict) = run(
        folder.path(),
        "--system-option trace=on --bug ack-before-commit --faults none --time 10m",
    );
    output.expect(1).says(&[
        "acknowledged a write before it was committed (Raft §5.3)",
        "[replica.rs:",
    ]);
    assert_documented(&verdict);
    assert_eq!(
        verdict["diagnosis"]["invariant"]["name"],
        "answer-committed"
    );
    let run = only_run(folder.path());
    assert!(
        fs::read_to_string(run.join("report.html"))
            .unwrap()
            .contains("The logs when the rule broke")
    );
    assert_eq!(
        whitewater(&["check", text(&run), "--json"])
            .expect(1)
            .json()["reason"],
        verdict["reason"]
    );
    assert_eq!(
        check(&run, &["--json"]).expect(1).json()["violations"][0]["rule"],
        "answer-committed"
    );
    for line in fs::read_to_string(run.join("nodes/n1/raft-trace.jsonl"))
        .unwrap()
        .lines()
        .take(15)
    {
        assert_fits(&line.parse().unwrap(), "raft-trace.schema.json");
    }
}

#[test]
fn the_trace_stands_in_for_roles_and_events() {
    let (_lock, folder) = (cluster_lock(), store());
    let (system, schedule) = (
        definition(folder.path(), &["roles", "growth", "events"]),
        folder.path().join("faults.toml"),
    );
    fs::write(&schedule, SCHEDULE).unwrap();
    let runs = folder.path().join("runs");
    let options = format!(
        "run {system} --system-option trace=on --system-option snapshot-entries=20 --rate 50 --nodes 3 --time 10m --schedule {} --store {}",
        text(&schedule),
        text(&runs)
    );
    let mut running = Running::start(command(&Vec::from_iter(options.split(' '))));
    running.await_said("heal pause");
    running.signal(nix::sys::signal::Signal::SIGINT);
    running
        .finish()
        .says(&["raft             valid", "recover-synced"]);
}

#[test]
#[ignore = "slow, in CI"]
fn a_declared_trace_must_be_there() {
    let (_lock, folder) = (cluster_lock(), store());
    let (output, _) = run(
        &folder.path().join("runs"),
        &format!("{} --faults none --time 2s", definition(folder.path(), &[])),
    );
    output.expect(3).says(&["n1/raft-trace.jsonl has no event"]);
}

#[test]
#[ignore = "slow, in CI"]
fn a_power_loss_tests_what_a_node_says_it_synced() {
    if !has_namespaces() || !has_disks() {
        return;
    }
    let (_lock, folder) = (cluster_lock(), store());
    let (output, verdict) = run(
        folder.path(),
        "--system-option trace=on --bug skip-fsync --faults power-loss --time 10m",
    );
    output.expect(1);
    assert_eq!(verdict["diagnosis"]["invariant"]["name"], "recover-synced");
}

#[test]
#[ignore = "slow"]
fn a_trace_is_checked_live_on_hosts() {
    let Some(lab) = Lab::new(2) else { return };
    let (_lock, folder) = (cluster_lock(), store());
    let options = format!(
        "run {} --hosts h1,h2 --system-option trace=on --bug ack-before-commit --faults none --rate 50 --time 10m --store {}",
        definition(folder.path(), &["roles", "growth", "events"]),
        text(folder.path())
    );
    lab.whitewater(&Vec::from_iter(options.split(' ')))
        .expect(1)
        .says(&["acknowledged a write before it was committed"]);
}

#[test]
#[ignore = "slow, in CI"]
#[cfg(target_arch = "x86_64")]
fn deterministic_runs_write_the_same_trace() {
    if !has_namespaces() {
        return;
    }
    let _lock = cluster_lock();
    let [first, second] = [store(), store()].map(|folder| {
        let (output, verdict) = run(folder.path(), "--deterministic --keep-going --seed 7 --system-option trace=on --bug ack-before-commit --faults none --time 2s");
        output.expect(1);
        assert_eq!(verdict["diagnosis"]["invariant"]["name"], "answer-committed");
        (verdict["diagnosis"].clone(), fs::read_to_string(only_run(folder.path()).join("nodes/n1/raft-trace.jsonl")).unwrap())
    });
    assert_eq!(first, second);
}
