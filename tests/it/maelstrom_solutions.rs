//! Nodes with the habits of published Gossip Glomers solutions get the verdicts of the course.

use std::fs;

use crate::maelstrom::{check, example, has_python};
use crate::support::{
    Running, cluster_lock, command, only_run, read_json, run_in, store, text, whitewater,
};

#[test]
#[ignore = "slow"]
fn correct_solutions_pass_with_their_quirks() {
    check(&[
        (
            "quirks.py",
            "test -w unique-ids --time-limit 2 --rate 300 --node-count 3 --availability total --nemesis partition silent",
            0,
            &["no node sent a message to another, so partition"],
        ),
        (
            "counter.py",
            "test -w g-counter --node-count 3 --rate 50 --time-limit 2 --nemesis partition --settle 0.1",
            0,
            &["no node sent a message to another"],
        ),
        (
            "quirks.py",
            "test -w broadcast --node-count 40 --time-limit 1 --rate 50 --settle 1 --init-timeout 60 null-ids",
            0,
            &["stable latency: ", "messages between servers", "p99 ms"],
        ),
        (
            "quirks.py",
            "test -w echo --time-limit 1 --rate 50 --topology line busy-init",
            0,
            &["--topology does nothing with the workload echo"],
        ),
        (
            "quirks.py",
            "test -w txn-rw-register --node-count 1 --concurrency 2n --time-limit 1 --rate 300 --availability total \
             --consistency-models read-uncommitted,cursor-stability --nemesis partition zero-default",
            0,
            &[
                "read 0 from key",
                "`null`",
                "cursor-stability follows",
                "nothing with one node",
            ],
        ),
    ]);
}

#[test]
#[ignore = "slow"]
fn mistakes_are_named() {
    let echo = |rest| format!("-w echo --node-count 1 --time-limit 1 --rate 100 {rest}");
    check(&[
        (
            "quirks.py",
            &echo("--timeout 200ms --recovery-limit 500ms no-in-reply-to"),
            1,
            &["node n0 sent `echo_ok` without `in_reply_to`"],
        ),
        (
            "quirks.py",
            &echo("--timeout 200ms --recovery-limit 500ms late"),
            1,
            &["node n0 answered too late", "clients wait 200 ms"],
        ),
        (
            "quirks.py",
            &echo("--timeout 500ms --availability total crashes"),
            1,
            &["RuntimeError: out of luck", "availability     unknown"],
        ),
        (
            "quirks.py",
            "-w broadcast --node-count 2 --rate 100 --latency 2000 --timeout 500ms crashes",
            1,
            &["RuntimeError: out of luck"],
        ),
        (
            "quirks.py",
            "-w txn-rw-register --node-count 1 --time-limit 1 --rate 300 --key-count 1 --seed 1 \
             --consistency-models cursor-stability forgets",
            1,
            &["lost-update"],
        ),
    ]);
    whitewater(&["maelstrom", "test", "–node-count", "3"])
        .expect(2)
        .says(&["an en dash", "type --node-count"]);
}

#[test]
#[ignore = "slow"]
fn a_node_that_never_serves_again_is_no_pass_without_a_limit() {
    check(&[(
        "quirks.py",
        "-w echo --node-count 1 --time-limit 4 --rate 10 --seed 1 gives-up",
        3,
        &["did not serve again within 6"],
    )]);
}

#[test]
#[ignore = "slow, in CI"]
fn a_node_that_fails_its_final_read_is_no_pass() {
    check(&[(
        "quirks.py",
        "-w broadcast --node-count 2 --time-limit 1 --rate 100 --settle 1 n1-refuses-reads",
        3,
        &["a node failed its final read"],
    )]);
}

#[test]
#[ignore = "slow, in CI"]
fn a_killed_node_does_not_see_its_input_end() {
    if !has_python() {
        return;
    }
    let (_lock, store, program) = (cluster_lock(), store(), example("quirks.py"));
    let mut args = vec!["maelstrom", "--store", text(store.path())];
    args.extend(["--bin", text(&program)]);
    let options = "-w echo --node-count 1 --time-limit 3 --rate 100 --nemesis kill --nemesis-interval 1 --seed 1";
    args.extend(options.split(' ').chain(["says-goodbye"]));
    whitewater(&args).says(&["inject kill"]);
    let log = only_run(store.path()).join("nodes/n0/stderr.log");
    assert_eq!(fs::read_to_string(log).unwrap(), "");
}

#[test]
#[ignore = "slow"]
fn a_deadline_missed_on_a_stalled_machine_is_no_violation() {
    if !has_python() {
        return;
    }
    let (_lock, store) = (cluster_lock(), store());
    let mut command = command(&[
        "maelstrom",
        "--store",
        text(store.path()),
        "--bin",
        text(&example("quirks.py")),
    ]);
    command.args(
        "-w echo --node-count 1 --time-limit 2 --rate 100 --recovery-limit 3s gives-up".split(' '),
    );
    let mut running = Running::start(command);
    running.await_said("healing");
    running.stall_until_said("not serving again");
    running
        .finish()
        .expect(3)
        .says(&["the machine was stalled for", "did not serve again"]);
}

#[test]
fn a_demo_leaves_a_lamport_diagram_and_latencies() {
    if !has_python() {
        return;
    }
    let (_lock, store) = (cluster_lock(), store());
    whitewater(&[
        "maelstrom",
        "demo",
        "-w",
        "lin-kv",
        "--store",
        text(store.path()),
    ])
    .expect(0)
    .says(&["every demo is valid"]);
    fs::remove_dir_all(store.path().join("demo-programs")).unwrap();
    let run = only_run(store.path());
    let diagram = fs::read_to_string(run.join("messages.svg")).unwrap();
    assert!(
        diagram.contains("write_ok") && diagram.contains(">n2<"),
        "{diagram}"
    );
    assert!(
        fs::read_to_string(run.join("report.html"))
            .unwrap()
            .contains(&diagram)
    );
    let verdict = read_json(&run.join("verdict.json"));
    let types = verdict["operation_types"].as_array().unwrap();
    let counted = types
        .iter()
        .flat_map(|it| ["ok", "fail", "info"].map(|end| it[end].as_u64().unwrap()));
    assert_eq!(verdict["operations"], counted.sum::<u64>());
    assert_eq!(types[0]["latency"]["count"], types[0]["ok"]);
}

#[test]
#[ignore = "slow"]
fn other_clusters_have_the_same_options() {
    let (_lock, store) = (cluster_lock(), store());
    let options = "--nodes 1 --faults none --time 500ms --values few:2 --availability 0.5 --settle 100ms --test-count 2 --seed 7";
    run_in(store.path(), &Vec::from_iter(options.split(' ')))
        .expect(0)
        .says(&[
            "availability     valid",
            "alone for 100 ms",
            "p99 ms",
            "seed 7",
            "seed 8",
        ]);
}
