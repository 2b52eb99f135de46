//! Failures of the environment: a missing program, a busy port, a full disk, nodes that exit.

use std::fs;
use std::net::TcpListener;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::process::Command;

use skips::{Lacks, skip};

use crate::support::{
    BINARY, Running, assert_nothing_left, cluster_lock, command, exclusive_lock, only_run,
    read_json, run_in, store, text, whitewater,
};

/// A program that serves as a node, as a shell script.
fn script(folder: &Path, body: &str) -> PathBuf {
    let file = folder.join("node.sh");
    fs::write(&file, format!("#!/bin/sh\n{body}\n")).unwrap();
    fs::set_permissions(&file, fs::Permissions::from_mode(0o755)).unwrap();
    file
}

#[test]
fn a_missing_program_is_named() {
    let (_lock, store) = (cluster_lock(), store());
    for mode in [&[][..], &["--plain", "--faults", "none"]] {
        let args = [&["--binary", "/nonexistent/node", "--time", "3s"], mode].concat();
        run_in(store.path(), &args)
            .expect(4)
            .says(&["there is no program /nonexistent/node", "--binary"]);
    }
}

#[test]
fn a_campaign_whose_cluster_never_starts_gives_up() {
    let (_lock, store) = (cluster_lock(), store());
    let campaign = [
        "campaign",
        "--binary",
        "/nonexistent/node",
        "--jobs",
        "1",
        "--runs",
        "50",
    ];
    let ended = whitewater(&[&campaign[..], &["--store", text(store.path()), "--json"]].concat());
    let summary = ended.expect(4).json();
    assert_eq!(summary["runs"].as_array().unwrap().len(), 4);
    assert!(
        summary["reason"]
            .to_string()
            .contains("there is no program"),
        "{summary}"
    );
}

#[test]
fn a_file_that_is_not_executable_is_named() {
    let (_lock, store) = (cluster_lock(), store());
    let file = store.path().join("node.txt");
    fs::write(&file, "no program").unwrap();
    run_in(store.path(), &["--binary", text(&file), "--time", "3s"])
        .expect(4)
        .says(&[text(&file), "Permission denied"]);
}

#[test]
fn a_node_that_exits_at_startup_is_reported_with_its_output() {
    let (_lock, store) = (cluster_lock(), store());
    let node = script(store.path(), "echo 'I lack a licence' >&2; exit 7");
    let output = run_in(
        store.path(),
        &["--binary", text(&node), "--time", "3s", "--json"],
    )
    .expect(4)
    .says(&["I lack a licence", "exit status 7", "n1"]);
    let document = output.json();
    assert_eq!(document["verdict"], "unknown", "{output}");
    assert!(
        document["run"]["failure"]
            .as_str()
            .unwrap()
            .contains("licence")
    );
    assert_eq!(
        document,
        read_json(&only_run(store.path()).join("verdict.json"))
    );
}

/// A run in which a node exits by itself is not valid.
#[test]
#[ignore = "slow"]
fn an_unexpected_node_exit_gives_unknown() {
    for mode in [&[][..], &["--plain"]] {
        let (_lock, store) = (cluster_lock(), store());
        // Ends when the file `die` is there, and only once.
        let die = store.path().join("die");
        let body = format!(
            "case \"$*\" in *'--node n2 '*)\n\
             echo 'the end of n2 is near' >&2\n\
             (until rm '{}' 2>/dev/null; do sleep 0.05; done; kill -9 $$) & ;; esac\n\
             exec '{BINARY}' raft-kv \"$@\"",
            text(&die)
        );
        let node = script(store.path(), &body);
        let args = [
            "run",
            "--store",
            text(store.path()),
            "--binary",
            text(&node),
        ];
        let more = ["--time", "5s", "--nodes", "3", "--faults", "none"];
        let mut running = Running::start(command(&[&args[..], &more, mode].concat()));
        running.await_said(" operations, ");
        fs::write(&die, "").unwrap();
        running.finish().expect(3).says(&[
            "UNKNOWN: node n2 ended unexpectedly",
            "the end of n2 is near",
            "node-exits       unknown",
            "linearizability  valid",
        ]);
        let run = only_run(store.path());
        whitewater(&["check", text(&run)])
            .expect(3)
            .says(&["n2", "is near"]);
        let listed = whitewater(&["runs", "--store", text(store.path())]).expect(0);
        assert!(listed.stdout.contains("unknown"), "{listed}");
        assert_nothing_left(store.path());
    }
}

#[test]
fn a_port_in_use_is_named() {
    let (_lock, store) = (exclusive_lock(), store());
    let _taken = TcpListener::bind("127.77.0.1:8080").unwrap();
    run_in(store.path(), &["--plain", "--time", "3s", "--nodes", "3"])
        .expect(4)
        .says(&["127.77.0.1:8080", "in use", "hint: "]);
}

#[test]
fn an_unusable_store_is_named() {
    let folder = store();
    let file = folder.path().join("file");
    fs::write(&file, "mine").unwrap();
    for store in [file.clone(), file.join("below")] {
        run_in(&store, &["--time", "3s"])
            .expect(4)
            .says(&[text(&store)]);
        whitewater(&["campaign", "--store", text(&store)])
            .expect(4)
            .says(&[text(&store)]);
    }
    whitewater(&["runs", "--store", text(&file)])
        .expect(2)
        .says(&[text(&file)]);
    assert_eq!(fs::read_to_string(&file).unwrap(), "mine");
}

/// A disk that fills up in the middle: the run ends and says so, and what was recorded until then
/// can still be judged. The small disk is a private mount.
#[test]
fn a_full_disk_ends_the_run_and_loses_nothing() {
    let (_lock, store) = (cluster_lock(), store());
    let disk = store.path().join("disk");
    fs::create_dir(&disk).unwrap();
    let may = Command::new("unshare").args(["-rm", "true"]).output();
    if !may.is_ok_and(|output| output.status.success()) {
        return skip(Lacks::Namespaces, "unshare cannot make a mount namespace");
    }
    let body = "mount -t tmpfs -o size=400k none \"$1\" || exit 99\n\
                \"$0\" run --store \"$1/runs\" --nodes 3 --time 60s --faults none\n\
                code=$?\n\
                cp \"$1\"/runs/*/history.jsonl \"$1\"/runs/*/plan.toml \"$1/..\"\n\
                exit $code";
    let mut command = Command::new("unshare");
    command.args(["-rm", "sh", "-c", body, BINARY, text(&disk)]);
    let output = Running::start(command).finish().expect(4).says(&[
        "the history cannot be written: No space left on device",
        "UNKNOWN: the run stopped early",
        "hint: free some space",
    ]);
    assert!(!output.stdout.contains("VALID"), "{output}");
    let history = store.path().join("history.jsonl");
    let document = whitewater(&["check", text(&history), "--json"])
        .expect(3)
        .json();
    assert!(document["operations"].as_u64().unwrap() > 100, "{document}");
    let before = format!("{} operations", document["operations"]);
    assert!(output.stdout.contains(&before), "{before}: {output}");
}
