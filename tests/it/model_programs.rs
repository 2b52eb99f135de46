//! Models that are programs: the examples' verdicts, programs that misbehave, and runs.

mod porcupine;

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use nix::sys::signal::Signal;
use seeds::{Purpose, Stream};
use serde_json::{Value, json};

use crate::support::{
    Output, Running, assert_nothing_left, cluster_lock, command, eventually, only_run,
    processes_with, store, text, there_is, whitewater,
};

const ROOT: &str = env!("CARGO_MANIFEST_DIR");
const REGISTER: &str = include_str!("../../examples/models/register.py");

/// Completed operations as `(f, input, output)`, one after the other.
fn sequential(folder: &Path, operations: &[(&str, Value, Value)]) -> PathBuf {
    let events = operations.iter().flat_map(|(f, input, output)| {
        [("invoke", input), ("ok", output)]
            .map(|(kind, value)| json!({"process": 0, "type": kind, "f": f, "value": value}))
    });
    written(folder, events)
}

/// A write of 1, and a read that finds `found`.
fn write_and_read(folder: &Path, found: u64) -> PathBuf {
    let write = ("write", json!(1), Value::Null);
    sequential(folder, &[write, ("read", Value::Null, json!(found))])
}

fn written(folder: &Path, events: impl Iterator<Item = Value>) -> PathBuf {
    let file = folder.join("history.jsonl");
    let lines: String = events.map(|event| format!("{event}\n")).collect();
    fs::write(&file, lines).unwrap();
    file
}

/// Simulates four clients of registers or of strings. Every 30th outcome is unknown. With an odd
/// seed, some updates are acknowledged and lost.
fn simulated(folder: &Path, fs: [&str; 3], keys: u64, count: u64, seed: u64) -> PathBuf {
    let (mut random, is_faulty) = (Stream::new(seed, Purpose::Client, 0), seed % 2 == 1);
    let mut values = vec![
        if fs[0] == "get" {
            json!("")
        } else {
            Value::Null
        };
        keys as usize
    ];
    // Each client's process, its operation, and whether that has taken effect.
    let mut clients = Vec::from_iter((0..4).map(|process| (process, None::<Value>, false)));
    let (mut events, mut begun) = (Vec::new(), 0);
    while begun < count {
        let (process, pending, is_applied) = &mut clients[random.below(4) as usize];
        let Some(event) = pending else {
            begun += 1;
            let (f, key) = (fs[random.below(3) as usize], random.below(keys));
            let value = match f {
                "write" => json!(begun),
                "cas" => json!([values[key as usize], begun]),
                "put" | "append" => json!(format!("{begun},")),
                _ => Value::Null,
            };
            let key = key.to_string();
            let event =
                json!({"process": process, "type": "invoke", "f": f, "key": key, "value": value});
            events.push(pending.insert(event).clone());
            continue;
        };
        if std::mem::take(is_applied) {
            let is_unknown = random.chance(1, 30);
            event["type"] = json!(if is_unknown { "info" } else { "ok" });
            *process += 4 * u64::from(is_unknown);
            events.extend(pending.take());
            continue;
        }
        let key: usize = event["key"].as_str().unwrap().parse().unwrap();
        let (held, input) = (values[key].clone(), event["value"].clone());
        let (next, output) = match event["f"].as_str().unwrap() {
            "write" | "put" => (input, Value::Null),
            "append" => {
                let joined = [&held, &input].map(|it| it.as_str().unwrap()).concat();
                (json!(joined), Value::Null)
            }
            "cas" if input[0] == held => (input[1].clone(), json!(true)),
            "cas" => (held, json!(false)),
            _ => (held.clone(), held),
        };
        (event["value"], *is_applied) = (output, true);
        if !(is_faulty && random.chance(1, 10)) {
            values[key] = next;
        }
    }
    written(folder, events.into_iter())
}

/// Saves a model in Python, and returns its command.
fn python(folder: &Path, source: &str) -> String {
    let file = folder.join("model.py");
    fs::write(&file, source).unwrap();
    format!("python3 {}", text(&file))
}

/// The example of registers, with statements that come before each step.
fn altered(folder: &Path, statements: &str) -> String {
    let first = "    if q[\"f\"] == \"read\":\n";
    assert!(REGISTER.contains(first));
    let source = REGISTER.replace(first, &format!("    {statements}\n{first}"));
    let imports = "import os, subprocess, time\nseen = []\nimport sys\n";
    python(folder, &source.replace("import sys\n", imports))
}

fn check(history: &Path, program: &str, more: &[&str]) -> Output {
    whitewater(&[&["check", text(history), "--model-program", program], more].concat())
}

fn has_python() -> bool {
    there_is("python3", "--version")
}

/// Requires the verdicts of a built-in model, on valid and invalid histories.
fn agrees(folder: &Path, program: &str, fs: [&str; 3], built_in: &[&str]) {
    let mut codes = Vec::new();
    for seed in 0..8 {
        let history = simulated(folder, fs, 2, 120, seed);
        let expected = whitewater(&[&["check", text(&history)], built_in].concat());
        let code = expected.status.code().unwrap();
        let found = check(&history, program, &["--json"]).expect(code).json();
        assert_eq!(found["counterexample"].is_object(), code == 1, "{found}");
        codes.push(code);
    }
    assert!(codes.contains(&0) && codes.contains(&1), "{codes:?}");
    assert_nothing_left(folder);
}

#[test]
#[ignore = "slow, in CI"]
fn the_python_example_agrees_with_the_built_in_model() {
    let folder = store();
    if has_python() {
        let (program, fs) = (python(folder.path(), REGISTER), ["read", "write", "cas"]);
        agrees(folder.path(), &program, fs, &["--model", "cas-register"]);
    }
}

#[test]
fn questions_are_batched_and_a_long_history_gets_a_short_counterexample() {
    if !has_python() {
        return;
    }
    let folder = store();
    let (program, fs) = (python(folder.path(), REGISTER), ["read", "write", "cas"]);
    let history = simulated(folder.path(), fs, 32, 1_000, 0);
    let said = check(&history, &program, &["--verbose"]).expect(0).stderr;
    let [questions, trips] = ["questions=", "round_trips="].map(|label| {
        let mut after = said.split_once(label).unwrap().1.split_whitespace();
        after.next().unwrap().parse::<u64>().unwrap()
    });
    // How many keys share a trip depends on the threads' timing. This holds even if none do.
    assert!(questions < 4_000 && 2 * trips < questions, "{said}");

    let write = |value: u64| ("write", json!(value), Value::Null);
    let mut operations = Vec::from_iter((0..200).map(write));
    operations.push(("read", Value::Null, json!(198)));
    let history = sequential(folder.path(), &operations);
    let found = check(&history, &program, &["--json"]).expect(1).json();
    let found = &found["counterexample"];
    assert_eq!(found["operations"].as_array().unwrap().len(), 2, "{found}");
    assert_eq!(found["pattern"], "stale read", "{found}");
}

/// Two reads must agree on what a write did that may have no effect.
#[test]
fn a_read_of_a_nondeterministic_model_rules_out_states() {
    if !has_python() {
        return;
    }
    let folder = store();
    let several = "if q['f'] == 'write': return {'states': [q['state'], q['input']]}";
    let program = altered(folder.path(), several);
    let history = write_and_read(folder.path(), 1);
    let refused = check(&history, &program, &[]).expect(4);
    refused.says(&["several states", "answers init with"]);
    let source = fs::read_to_string(folder.path().join("model.py")).unwrap();
    let source = source.replace(r#"{"state": None}"#, r#"{"states": [0]}"#);
    let program = python(folder.path(), &source);
    for (reads, code) in [([0, 0], 0), ([1, 1], 0), ([0, 1], 1), ([1, 0], 1)] {
        let reads = reads.map(|found| ("read", Value::Null, json!(found)));
        let operations = [&[("write", json!(1), Value::Null)], &reads[..]].concat();
        check(&sequential(folder.path(), &operations), &program, &[]).expect(code);
    }
}

#[test]
fn operations_and_states_arrive_as_they_were_written() {
    if !has_python() {
        return;
    }
    let folder = store();
    let program = python(
        folder.path(),
        r#"import json, sys
state = {"z": 10**30 + 1, "a": 0.1}
for line in sys.stdin:
    q = json.loads(line)
    if q["type"] == "step":
        assert list(q["state"].items()) == list(state.items())
        assert (q["f"], q["key"], q["process"]) == ("cas", None, 0)
        assert q["input"][1] == [1, 2] and q["output"] in (None, q["input"])
    answers = {"init": {"state": state}, "describe": {"needs_process": True}}
    print(json.dumps(answers.get(q["type"], {"ok": True, "state": state})))
"#,
    );
    let tuple = |key: &str| json!([key, [1, 2]]);
    let operations = [
        ("cas", tuple("x"), tuple("x")),
        ("cas", tuple("y"), Value::Null),
    ];
    check(&sequential(folder.path(), &operations), &program, &[]).expect(0);
}

#[test]
fn the_numbers_of_whole_records_arrive_as_numbers_unless_the_program_needs_strings() {
    if !has_python() {
        return;
    }
    let folder = store();
    let input = r#"[1.5,"1.5",{"1.5":-2e-3},18446744073709551615,"2.5","a\"1.5"]"#;
    let quoted = r#"["1.5","1.5",{"1.5":"-2e-3"},"18446744073709551615","2.5","a\"1.5"]"#;
    let record = format!(r#"{{"Call":1.5,"Return":3.5,"Input":{input},"Output":0.25}}"#);
    let cell = input.replace('"', "\"\"");
    let table = format!("Call,Return,Input,Output\n1.5,3.5,\"{cell}\",\"0.25\"\n");
    let events = [("invoke", input), ("ok", "0.25")].map(|(kind, value)| {
        format!(r#"{{"process":0,"type":"{kind}","f":"bid","value":{value}}}"#)
    });
    for (name, content) in [
        ("history.json", record),
        ("history.csv", table),
        ("history.jsonl", events.join("\n")),
    ] {
        let history = folder.path().join(name);
        fs::write(&history, content).unwrap();
        for (expected, output) in [(input, "0.25"), (quoted, "'0.25'")] {
            let source = format!(
                "import json, sys
for q in map(json.loads, sys.stdin):
    assert q['type'] == 'init' or (q['input'], q['output']) == ({expected}, {output})
    answers = dict(init=dict(state=0), describe=dict(key=q.get('output')))
    print(json.dumps(answers.get(q['type'], dict(ok=True, state=0))))"
            );
            let said = check(&history, &python(folder.path(), &source), &["--json"])
                .expect(0)
                .stdout;
            assert_eq!(said.contains("as strings"), expected == quoted, "{said}");
        }
    }
}

#[test]
#[ignore = "slow, in CI"]
fn a_program_that_misbehaves_gives_an_error_and_no_verdict() {
    if !has_python() {
        return;
    }
    let folder = store();
    let refuses_once = "seen.append(q)\n    if q['f'] == 'read' and seen.count(q) == 1: return";
    let rows = [
        ("raise KeyError('oops')", "stderr: KeyError: 'oops'"),
        ("os.kill(os.getpid(), 9)", "ended instead of answering"),
        ("print('debugging')", "not a JSON object"),
        ("print('x' * 17_000_000)", "a line of over 16 MiB"),
        ("return {'ok': True}", "expected {\"ok\": true"),
        ("return {'okay': True}", "unknown field `okay`"),
        ("return {'error': 'no such thing'}", "no such thing"),
        ("return {'ok': True, 'state': [q['state']]}", "read_only"),
        ("print('{\"ok\": false}')", "the model program"),
        (
            &format!("{refuses_once} {{'ok': False}}"),
            "differently twice",
        ),
        (
            "seen.append(q)\n    if q['f'] == 'read': return {'ok': seen.count(q) == 1, 'state': q['state']}",
            "differently twice",
        ),
        (
            "subprocess.run([sys.executable, '-c', 'import time; time.sleep(999)', __file__])",
            "no answer within",
        ),
    ];
    let history = write_and_read(folder.path(), 1);
    for (statements, expected) in rows {
        let program = altered(folder.path(), statements);
        // Only the program that hangs may be taken for silent, however busy the machine is.
        let hangs = statements.contains("sleep");
        let time = if hangs { "30s" } else { "10m" };
        let output = check(&history, &program, &["--check-time", time]).expect(4);
        assert_eq!(output.says(&[expected, "question: {"]).stdout, "");
        assert_nothing_left(folder.path());
    }
    let missing = check(&history, "./no-such-model", &[]).expect(2);
    missing.says(&["does not start"]);
    check(&history, "'", &[])
        .expect(2)
        .says(&["is not a command"]);
    let certified = check(&history, "true", &["--certificate", "proof"]).expect(2);
    certified.says(&["only for built-in models"]);
}

#[test]
fn full_pipes_block_nothing_and_large_states_reach_the_memory_limit() {
    if !has_python() {
        return;
    }
    let folder = store();
    let noisy = altered(folder.path(), "print('x' * 200_000, file=sys.stderr)");
    let write = |value: u64| {
        (
            "write",
            json!(value.to_string().repeat(100_000)),
            Value::Null,
        )
    };
    let history = sequential(folder.path(), &Vec::from_iter((0..4).map(write)));
    check(&history, &noisy, &[]).expect(0);

    let large = "return {'ok': True, 'state': str(q['input']) + ' ' * 4_000_000}";
    let write = |value: u64| ("write", json!(value), Value::Null);
    let history = sequential(folder.path(), &Vec::from_iter((0..100).map(write)));
    let limit = ["--check-memory", "100"];
    let output = check(&history, &altered(folder.path(), large), &limit).expect(3);
    output.says(&["the memory limit was reached"]);
    assert_nothing_left(folder.path());
}

#[test]
fn a_killed_check_leaves_no_process() {
    if !has_python() {
        return;
    }
    let folder = store();
    let child = "subprocess.run([sys.executable, '-c', 'import time; time.sleep(999)', __file__])";
    let (program, history) = (
        altered(folder.path(), child),
        write_and_read(folder.path(), 1),
    );
    let args = ["check", text(&history), "--model-program", &program];
    let running = Running::start(command(&args));
    eventually("the program has a child", || {
        let all = processes_with(folder.path());
        all.iter().any(|(_, line)| line.contains("time.sleep"))
    });
    running.signal(Signal::SIGKILL);
    running.finish();
    assert_nothing_left(folder.path());
}

/// Runs `raft-kv` in the folder `from`, judged by the `model.py` there.
fn run(from: &Path, store: &Path, more: &[&str]) -> Output {
    let options = "run --plain --nodes 3 --faults none --seed 1 --rate 300 --time 60s --store";
    let mut run = command(&Vec::from_iter(options.split(' ')));
    run.args([text(store), "--model-program", "python3 model.py"]);
    // On a busy machine, timeouts would leave the live check too many unknown outcomes.
    run.args(["--timeout", "10s"]).args(more).current_dir(from);
    Running::start(run).finish()
}

#[test]
#[ignore = "slow, in CI"]
fn a_run_is_judged_live_and_again_only_on_request() {
    if !has_python() {
        return;
    }
    let (_lock, from, runs, elsewhere) = (cluster_lock(), store(), store(), store());
    let program = python(from.path(), REGISTER);
    let output = run(from.path(), runs.path(), &["--bug", "follower-read"]).expect(1);
    output.says(&["violation: ", "stopped early", "INVALID"]);
    let folder = only_run(runs.path());
    let refused = whitewater(&["check", text(&folder)]).expect(2);
    refused.says(&["--model-program COMMAND"]);
    check(&folder, &program, &[]).expect(1);

    from.close().unwrap();
    let mut replay = command(&["replay", text(&folder)]);
    replay.current_dir(elsewhere.path());
    let replayed = Running::start(replay).finish().expect(1);
    replayed.says(&["is not on this machine: using", "INVALID"]);
    assert_nothing_left(runs.path());
}

#[test]
#[ignore = "slow, in CI"]
fn a_program_that_crashes_ends_the_run_and_the_history_stays() {
    if !has_python() {
        return;
    }
    let (_lock, from, runs) = (cluster_lock(), store(), store());
    altered(
        from.path(),
        "seen.append(q)\n    assert len(seen) < 500, 'worn out'",
    );
    let output = run(from.path(), runs.path(), &[]).expect(4);
    output.says(&["the model program", "worn out"]);
    let program = python(from.path(), REGISTER);
    let again = check(&only_run(runs.path()), &program, &["--json"]).json();
    let mut checks = again["checks"].as_array().unwrap().iter();
    let found = checks.find(|it| it["name"] == "linearizability").unwrap();
    assert_eq!(found["verdict"], "valid", "{again}");
    assert!(again["operations"].as_u64().unwrap() > 0, "{again}");
}
