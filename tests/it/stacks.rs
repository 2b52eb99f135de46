//! The report of a stuck node says where its threads wait.

use std::fs;
use std::path::Path;
use std::process::Command;

use crate::support::{
    Output, assert_nothing_left, cluster_lock, has_namespaces, only_run, run_in, store, text,
    there_is, whitewater,
};

const PROGRAMS: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/programs");
const DEFINITION: &str = r#"
name = "ids"
nodes = 1
workloads = ["unique-ids"]
ports.client = 8080
# Every dump has such a line, which must not count.
logs.failures = ["goroutine|most recent call"]
client.lines.operations.generate = { send = "NEXT", answers = [{ ok = "body" }] }
"#;

/// Runs a server that deadlocks. `lines` complete its definition.
fn run_stuck(folder: &Path, lines: &str) -> Output {
    let (definition, runs) = (folder.join("ids.toml"), folder.join("runs"));
    fs::write(&definition, format!("{DEFINITION}{lines}")).unwrap();
    let options =
        "--faults none --time 1s --rate 50 --clients 2 --timeout 300ms --recovery-limit 2s";
    let mut args = vec!["--system", text(&definition)];
    args.extend(options.split(' '));
    let output = run_in(&runs, &args);
    let run = only_run(&runs);
    let verdict = whitewater(&["check", text(&run), "--json"]).json();
    let status_of = |name: &str| {
        let mut checks = verdict["checks"].as_array().unwrap().iter();
        checks
            .find(|check| check["name"] == name)
            .map(|check| check["verdict"].clone())
    };
    assert_ne!(status_of("recovery").unwrap(), "valid");
    for undisturbed in ["logs", "node-exits"] {
        assert!(
            status_of(undisturbed).is_none_or(|status| status == "valid"),
            "{verdict}"
        );
    }
    assert_nothing_left(&runs);
    output
}

fn stacks_in(folder: &Path) -> String {
    fs::read_to_string(only_run(&folder.join("runs")).join("stacks.txt")).unwrap()
}

/// A stall of the machine makes the verdict `unknown`, which has no story.
fn assert_names(folder: &Path, output: &Output, frame: &str) {
    let stacks = stacks_in(folder);
    assert!(stacks.lines().nth(1).unwrap().contains(frame), "{stacks}");
    let unwrapped = Vec::from_iter(output.stdout.split_whitespace()).join(" ");
    assert_eq!(
        unwrapped.contains(frame),
        unwrapped.starts_with("INVALID"),
        "{unwrapped}"
    );
}

#[test]
fn a_deadlock_in_python_is_named_with_and_without_its_fault_handler() {
    if !has_namespaces() || !there_is("python3", "--version") || !there_is("gdb", "--version") {
        return;
    }
    let _lock = cluster_lock();
    for variables in ["", "node.env.PYTHONFAULTHANDLER = '1'"] {
        let folder = store();
        let lines = format!(
            "program.candidates = ['python3']\nnode.args = ['{PROGRAMS}/deadlock.py', '{{node.ip}}']\n{variables}"
        );
        let output = run_stuck(folder.path(), &lines);
        assert_names(folder.path(), &output, "take_twice (deadlock.py:11)");
    }
}

fn assert_compiled_is_named(compiler: &[&str], source: &str, frame: &str) {
    let (_lock, folder) = (cluster_lock(), store());
    let server = folder.path().join("server");
    let mut compile = Command::new(compiler[0]);
    compile.args(&compiler[1..]).arg("-o").arg(&server);
    assert!(
        compile
            .arg(Path::new(PROGRAMS).join(source))
            .status()
            .unwrap()
            .success()
    );
    let lines = "program.candidates = ['{here}/server']\nnode.args = ['{node.ip}']";
    let output = run_stuck(folder.path(), lines);
    assert_names(folder.path(), &output, frame);
}

#[test]
fn a_deadlock_in_c_is_named() {
    if has_namespaces() && there_is("cc", "--version") && there_is("gdb", "--version") {
        assert_compiled_is_named(
            &["cc", "-g", "-pthread"],
            "deadlock.c",
            "take_twice (deadlock.c:11)",
        );
    }
}

#[test]
#[ignore = "slow, in CI"]
fn a_deadlock_in_go_is_named() {
    if has_namespaces() && there_is("go", "version") {
        assert_compiled_is_named(
            &["go", "build", "-ldflags=-buildid="],
            "deadlock.go",
            "main.takeTwice (deadlock.go:16)",
        );
    }
}

#[test]
fn a_healthy_run_has_stacks_only_on_request() {
    let _lock = cluster_lock();
    for request in [&[][..], &["--stacks"]] {
        let runs = store();
        // At a limited rate, one node may answer each operation before the next begins.
        let args = ["--nodes", "1", "--faults", "none", "--time", "1s"];
        run_in(runs.path(), &[&args[..], request].concat()).expect(0);
        let stacks = fs::read_to_string(only_run(runs.path()).join("stacks.txt"));
        assert_eq!(
            stacks.is_ok_and(|text| text.contains("system call")),
            !request.is_empty()
        );
    }
}

#[test]
fn a_node_that_does_not_stop_in_time_leaves_its_stacks() {
    if !has_namespaces() || !there_is("python3", "--version") {
        return;
    }
    let _lock = cluster_lock();
    for (start, is_overdue) in [("trap \"\" TERM; exec", true), ("exec", false)] {
        let folder = store();
        let [definition, schedule, runs] =
            ["ids.toml", "stop.toml", "runs"].map(|name| folder.path().join(name));
        let args = format!("['-c', '{start} python3 {PROGRAMS}/id_server.py {{node.ip}}']");
        let node = format!("program.candidates = ['sh']\nnode.args = {args}");
        fs::write(&definition, format!("{DEFINITION}{node}")).unwrap();
        let stop = "[[schedule]]\nat = '200ms'\nfault = 'restart'\ngrace_ms = 2000\nfor = '100ms'";
        fs::write(&schedule, stop).unwrap();
        let (system, schedule) = (text(&definition), text(&schedule));
        let args = ["--system", system, "--schedule", schedule, "--time", "1s"];
        let output = run_in(&runs, &args).expect(0);
        let stacks = fs::read_to_string(only_run(&runs).join("stacks-at-stop.txt"));
        assert_eq!(
            stacks.is_ok_and(|it| it.contains("system call")),
            is_overdue
        );
        assert_eq!(output.stderr.contains("did not stop in time"), is_overdue);
    }
}
