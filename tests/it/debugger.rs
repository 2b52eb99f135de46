//! gdb on replays: the moments at which they stop, both directions, and that nothing changes the run.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use nix::sys::signal::Signal;

use crate::deterministic::is_possible;
use crate::support::{
    Output, Running, assert_nothing_left, cluster_lock, command, only_run, read_json, run_in, runs,
    store, text, there_is, whitewater,
};

fn can_debug() -> bool {
    is_possible() && there_is("gdb", "--version")
}

fn record(here: &Path, options: &str, code: i32) -> PathBuf {
    let store = here.join("recorded");
    run_in(&store, &Vec::from_iter(options.split(' '))).expect(code);
    only_run(&store)
}

/// Records tests/programs/debugged.c.
fn record_program(here: &Path) -> PathBuf {
    let (source, program) = (
        concat!(env!("CARGO_MANIFEST_DIR"), "/tests/programs/debugged.c"),
        here.join("debugged"),
    );
    let flags = ["-g", "-Wall", "-Wextra", "-Werror", "-pthread", "-o"];
    assert!(
        Command::new("cc")
            .args(flags)
            .args([text(&program), source])
            .status()
            .unwrap()
            .success()
    );
    record(
        here,
        &format!(
            "--deterministic --nodes 1 --faults none --time 100ms --tests {}",
            text(&program)
        ),
        0,
    )
}

/// Types the commands, which are separated by semicolons, into the gdb of a replay.
fn start(run: &Path, here: &Path, options: &[&str], commands: &str) -> Running {
    let (script, store) = (here.join("commands"), here.join("replays"));
    fs::write(
        &script,
        format!("set width 0;set confirm off;{commands};")
            .replace('\n', "")
            .replace(';', "\n"),
    )
    .unwrap();
    let replay = command(&[&["replay", text(run), "--store", text(&store)], options].concat());
    Running::with_input(replay, fs::File::open(script).unwrap().into())
}

fn debug(run: &Path, here: &Path, options: &[&str], commands: &str) -> Output {
    let output = start(run, here, options, commands).finish();
    assert_nothing_left(here);
    output
}

#[track_caller]
fn assert_shows_in_order(output: Output, texts: &[&str]) {
    let output = output.expect(0);
    let mut rest = &*output.stdout;
    for text in texts.iter().chain(&["steps are the original's"]) {
        (_, rest) = rest
            .split_once(text)
            .unwrap_or_else(|| panic!("no {text} in {rest}\n{output}"));
    }
}

#[test]
#[ignore = "slow, in CI"]
fn gdb_goes_forward_through_threads_signals_and_children_and_changes_nothing() {
    if !can_debug() {
        return;
    }
    let (_lock, here) = (cluster_lock(), store());
    let commands = r#"bt; break deposit if amount == 20; dprintf deposit,"<%d>", amount; continue; next; print sum; finish;
        set var balance = 5; watch balance; continue; delete 3; continue; continue"#;
    let output = debug(
        &record_program(here.path()),
        here.path(),
        &["--until", "log:^open", "--gdb"],
        commands,
    );
    let shown = [
        "debugged.c:34",
        "<1><10><2><20>",
        "deposit (amount=20)",
        "$1 = 33",
        "Value returned is $2 = 33",
        "Old value = 33",
        "New value = 36",
        "<30><100><7>",
        "SIGABRT",
        "No more reverse-execution history",
    ];
    assert_shows_in_order(output.says(&["Cannot access memory"]), &shown);
    assert!(runs(&here.path().join("replays")).is_empty());
}

#[test]
#[ignore = "slow, in CI"]
fn gdb_goes_backward_to_writes_breakpoints_and_the_beginning() {
    if !can_debug() {
        return;
    }
    let (_lock, here) = (cluster_lock(), store());
    let commands = "reverse-stepi; x/i $pc; watch balance; reverse-continue; bt; delete;
        break deposit if amount == 3; reverse-continue; print balance; delete; reverse-continue; break main; continue";
    let output = debug(
        &record_program(here.path()),
        here.path(),
        &["--until", "log:closed", "--gdb"],
        commands,
    );
    let shown = [
        "closed with 166",
        "syscall",
        "Old value = 166",
        "New value = 66",
        "balance = sum",
        "on_signal",
        "deposit (amount=3)",
        "$1 = 33",
        "No more reverse-execution history",
        "Breakpoint 3, main",
    ];
    assert_shows_in_order(output, &shown);
}

#[test]
#[ignore = "slow, in CI"]
fn a_moment_that_cannot_be_reached_is_an_error_with_its_reason() {
    if !can_debug() {
        return;
    }
    let (_lock, here) = (cluster_lock(), store());
    let run = record_program(here.path());
    let fails = |options: &str, code, reason| {
        debug(&run, here.path(), &Vec::from_iter(options.split(' ')), "")
            .expect(code)
            .says(&[reason]);
    };
    fails("--gdb", 2, "no violation");
    fails("--until rule", 2, "no broken Raft rule");
    fails("--until soon", 2, "op:INDEX");
    fails("--until log:(", 2, "unclosed group");
    fails("--until op:99999", 2, "no operation");
    fails("--until 1s --gdb n9", 2, "known: n1");
    fails("--until 1h", 2, "never came to the time 3600 s");
    fails("--until log:opened --gdb n1", 2, "/opened/ on n1");
    fs::copy("/bin/true", here.path().join("debugged")).unwrap();
    fails("--until log:closed --gdb", 4, "debugged changed");
}

/// The steps of docs/debugging.md. The other tests of this file try each in less time.
#[test]
#[ignore = "slow"]
fn an_ordinary_failure_leads_to_the_function_that_breaks_a_rule() {
    if !can_debug() {
        return;
    }
    let (_lock, here) = (cluster_lock(), store());
    let options = "--nodes 3 --rate 40 --system-option trace=on --bug ack-before-commit --faults none --time 10m";
    let (ordinary, store) = (
        record(here.path(), options, 1),
        here.path().join("captured"),
    );
    let on_run = |run: &Path, words: &str| {
        whitewater(&Vec::from_iter(words.split(' ').chain([
            text(run),
            "--json",
            "--store",
            text(&store),
        ])))
    };
    let found = on_run(&ordinary, "replay --deterministic").expect(1).json();
    let run = only_run(&store);
    assert_eq!(found["run"]["folder"], text(&run));

    // Without debugging information, gdb shows `<raft_kv[HASH]::raft::Raft>::propose`.
    let commands =
        "bt; rbreak ::raft::Raft>::propose$; reverse-continue; monitor when; stepi; delete";
    let shown = [
        "breaks the rule",
        "\"event\":\"serve\"",
        "::server::Driver",
        "Continuing",
        "::raft::Raft>::propose ()",
    ];
    assert_shows_in_order(debug(&run, here.path(), &["--gdb"], commands), &shown);

    // The stack comes before the experiments, for which there is no time.
    on_run(&run, "explain --time 1s");
    assert!(
        read_json(&run.join("stack.json"))["frames"]
            .to_string()
            .contains("raft_kv::")
    );
    assert!(
        fs::read_to_string(run.join("report.html"))
            .unwrap()
            .contains("raft_kv::")
    );
}

#[test]
#[ignore = "slow, in CI"]
fn a_replay_stops_at_the_reply_to_an_operation() {
    if !can_debug() {
        return;
    }
    let (_lock, here) = (cluster_lock(), store());
    let run = record(
        here.path(),
        "--deterministic --nodes 1 --faults none --time 100ms --clients 10 --keys 3 --seed 1",
        0,
    );
    let history = fs::read_to_string(run.join("history.jsonl")).unwrap();
    let events = history
        .lines()
        .map(|line| line.parse::<serde_json::Value>().unwrap());
    let reads = Vec::from_iter(
        events
            .filter(|event| event["f"] == "read" && event["value"].is_u64())
            .step_by(3)
            .take(10),
    );
    assert_eq!(reads.len(), 10);
    for read in reads {
        let replay = start(
            &run,
            here.path(),
            &["--until", &format!("op:{}", read["index"])],
            "",
        );
        replay.await_printed("Ctrl-C ends them");
        replay.signal(Signal::SIGINT);
        replay.finish().expect(0).says(&[
            "gdb /proc/",
            &format!("{{\"value\":\"{}\"}}", read["value"]),
        ]);
    }
    assert_nothing_left(here.path());
}

#[test]
#[ignore = "slow, in CI"]
fn a_breakpoint_of_a_remote_gdb_holds_on_all_nodes_and_across_restarts() {
    if !can_debug() {
        return;
    }
    let (_lock, here) = (cluster_lock(), store());
    let schedule = here.path().join("schedule.toml");
    fs::write(
        &schedule,
        "[[schedule]]\nat = '100ms'\nfor = '50ms'\nfault = 'kill'\ntarget = 'all'",
    )
    .unwrap();
    let run = record(
        here.path(),
        &format!(
            "--deterministic --nodes 3 --rate 100 --time 1s --seed 1 --schedule {}",
            text(&schedule)
        ),
        0,
    );
    let replay = start(&run, here.path(), &["--until", "50ms", "--listen", "0"], "");
    let printed = replay.await_printed("'\n");
    let connect = printed.rsplit('\'').nth(1).unwrap();
    let commands = format!(
        "set sysroot /; {connect}; break -qualified listen{}",
        "; continue; monitor when".repeat(6)
    );
    let mut gdb = Command::new("gdb");
    gdb.arg("-batch")
        .args(commands.split("; ").flat_map(|command| ["-ex", command]));
    Running::start(gdb)
        .finish()
        .expect(0)
        .says(&["s on n1", "s on n2", "s on n3"]);
    assert_shows_in_order(replay.finish(), &["stopped at 0.05"]);
}

#[test]
#[ignore = "slow, in CI"]
fn a_busy_wait_can_be_stepped_over_and_a_bad_watchpoint_is_refused() {
    if !can_debug() {
        return;
    }
    let (_lock, here) = (cluster_lock(), store());
    let commands =
        "watch *(long *) -8; continue; delete; tbreak debugged.c:36; continue; next; print balance";
    let output = debug(
        &record_program(here.path()),
        here.path(),
        &["--until", "log:opened", "--gdb"],
        commands,
    );
    assert_shows_in_order(
        output.says(&["Could not insert"]),
        &["while (!is_done)", "pthread_join", "$1 = 66"],
    );
}

#[test]
#[ignore = "slow, in CI"]
fn a_replay_stops_at_a_failed_assertion_and_at_a_crash() {
    if !can_debug() {
        return;
    }
    let (_lock, here) = (cluster_lock(), store());
    let definition = r#"
        name = "doomed"
        program = { candidates = ["/usr/bin/python3", "python3"] }
        ports = { client = 8000 }
        node = { args = ["{here}/node.py"] }
    "#;
    let node = "import json, os, socket, time
server = socket.create_server(('', 8000))
time.sleep(1)
for holds in True, False:
    stated = dict(message='fine', assert_type='always', hit=True, must_hit=True, condition=holds)
    print(json.dumps({'antithesis_assert': stated}), file=open(os.environ['ANTITHESIS_SDK_LOCAL_OUTPUT'], 'a'))
os.abort()";
    let (system, store) = (
        here.path().join("system.toml"),
        here.path().join("recorded"),
    );
    fs::write(&system, definition).unwrap();
    fs::write(here.path().join("node.py"), node).unwrap();
    let options =
        "--deterministic --nodes 1 --faults none --time 2s --recovery-limit 1s --system".split(' ');
    run_in(
        &store,
        &Vec::from_iter(options.chain([text(&system), "--tests", "sleep 2"])),
    )
    .expect(1);
    for (moment, shown) in [
        ("assertion", ["\"condition\": false", "write"]),
        ("crash", ["dies of", "abort"]),
    ] {
        assert_shows_in_order(
            debug(
                &only_run(&store),
                here.path(),
                &["--until", moment, "--gdb"],
                "bt",
            ),
            &shown,
        );
    }
}
