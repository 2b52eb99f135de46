//! `valid` needs evidence: too little gives `unknown`, and a missing node is a violation.

use std::fs;
use std::path::{Path, PathBuf};

use crate::disks::has_disks;
use crate::support::{
    Running, assert_nothing_left, cluster_lock, command, only_run, read_json, run_in, store, text,
    there_is, whitewater,
};
use crate::systems::example;

/// Copies the tutorial's server and definition, with one replacement in the definition.
fn changed(folder: &Path, from: &str, to: &str) -> PathBuf {
    let definition = fs::read_to_string(example("python-kv/single.toml")).unwrap();
    assert!(definition.contains(from), "{definition}");
    let changed = folder.join("changed.toml");
    fs::write(&changed, definition.replace(from, to)).unwrap();
    fs::copy(example("python-kv/server.py"), folder.join("server.py")).unwrap();
    changed
}

const QUIET: [&str; 6] = ["--time", "3s", "--seed", "3", "--faults", "none"];

#[test]
#[ignore = "slow, in CI"]
fn answers_that_no_rule_understands_are_undecided() {
    if !there_is("python3", "--version") {
        return;
    }
    let (_lock, store) = (cluster_lock(), store());
    // The server's answers have the value elsewhere.
    let pointer = "{ status = 200, ok = { pointer = \"/value\" } }";
    let wrong = "{ status = 200, has = \"/data\", ok = { pointer = \"/data\" } }";
    let definition = changed(store.path(), pointer, wrong);
    run_in(
        store.path(),
        &[&["--system", text(&definition)], &QUIET[..]].concat(),
    )
    .expect(3)
    .says(&[
        "UNKNOWN",
        "unexpected answer 200",
        "the nearest has has = \"/data\"",
    ]);
    assert_nothing_left(store.path());
}

#[test]
#[ignore = "slow"]
fn a_cluster_that_never_served_gets_no_fault_and_no_blame() {
    if !there_is("python3", "--version") {
        return;
    }
    let (_lock, store) = (cluster_lock(), store());
    // Reads are answered. The server knows neither method of an update.
    let definition = changed(store.path(), "\"PUT\"", "\"PATCH\"");
    let refused = fs::read_to_string(&definition).unwrap();
    fs::write(&definition, refused.replace("\"POST\"", "\"PATCH\"")).unwrap();
    let args = [
        "--system",
        text(&definition),
        "--rate",
        "50",
        "--time",
        "3s",
    ];
    let said = run_in(store.path(), &args).expect(4).stdout;
    let headline = said.lines().next().unwrap_or_default();
    assert!(
        headline.contains("never served: n1: unexpected answer 501"),
        "{said}"
    );
    let run = only_run(store.path());
    let history = fs::read_to_string(run.join("history.jsonl")).unwrap();
    assert!(!history.contains("\"phase\""), "{history}");
    whitewater(&["check", text(&run)]).expect(3);
    assert_nothing_left(store.path());
}

#[test]
#[ignore = "slow"]
fn a_node_may_still_be_dying_when_its_fault_is_healed() {
    if !there_is("python3", "--version") || !has_disks() {
        return;
    }
    let (_lock, store) = (cluster_lock(), store());
    let definition = changed(
        store.path(),
        "[ready]",
        "[logs]\nfailures = ['FATAL']\n[ready]",
    );
    let server = store.path().join("server.py");
    // It outlives the fault by more than the second that an exit may take to be noticed.
    let dying = "import os, time\n\
                 def fsync(file, real=os.fsync, has_failed=False):\n\
                 \x20   while True:\n\
                 \x20       try:\n\
                 \x20           real(file)\n\
                 \x20           break\n\
                 \x20       except OSError as error:\n\
                 \x20           has_failed = error\n\
                 \x20           print('FATAL: no fsync', error, flush=True)\n\
                 \x20           time.sleep(0.1)\n\
                 \x20   if has_failed:\n\
                 \x20       time.sleep(1.5)\n\
                 \x20       print('FATAL: the last words', has_failed, flush=True)\n\
                 \x20       os._exit(1)\n\
                 os.fsync = fsync\n";
    fs::write(
        &server,
        dying.to_owned() + &fs::read_to_string(&server).unwrap(),
    )
    .unwrap();
    let schedule = store.path().join("fsync.toml");
    let fault = "[[schedule]]\nafter = '100 ok writes'\nfault = 'io-error'\noperation = 'fsync'\n\
                 once = false\nfor = '2s'\n";
    fs::write(&schedule, fault).unwrap();
    let args = ["--system", text(&definition), "--time", "5s"];
    run_in(
        store.path(),
        &[&args[..], &["--schedule", text(&schedule)]].concat(),
    )
    .expect(0)
    .says(&["under fault 1 (io-error): n1/stdout.log", "the last words"]);
    assert_nothing_left(store.path());
}

#[test]
#[ignore = "slow"]
fn faults_that_are_too_short_for_a_failover_leave_the_run_undecided() {
    let (_lock, store) = (cluster_lock(), store());
    let args = "--nodes 3 --system-option election-ms=5000 --faults pause --fault-duration 600ms --time 3s";
    run_in(store.path(), &Vec::from_iter(args.split(' ')))
        .expect(3)
        .says(&["no failover happened", "election timeout of 5000 ms"]);
}

#[test]
#[ignore = "slow"]
fn a_node_that_does_not_start_again_is_a_violation() {
    if !there_is("python3", "--version") {
        return;
    }
    let (_lock, store) = (cluster_lock(), store());
    // Three servers that know nothing of each other; the third starts only once.
    let server = "args = [\"{here}/server.py\",";
    let once = "args = [\"{here}/once.py\", \"{node.id}\",";
    let definition = changed(store.path(), server, once);
    let limit = "[ready]\nlimit_ms = 5000";
    let definition_text = fs::read_to_string(&definition).unwrap();
    let text_of_three = definition_text
        .replace("nodes = 1", "nodes = 3")
        .replace("[ready]", limit);
    fs::write(&definition, text_of_three).unwrap();
    let script = "import os, sys\n\
                  number, args = sys.argv[1], sys.argv[2:]\n\
                  mark = os.path.join(args[args.index('--data') + 1], 'started')\n\
                  if number == '3' and os.path.exists(mark):\n    sys.exit('once is enough')\n\
                  open(mark, 'w').close()\n\
                  server = os.path.join(os.path.dirname(__file__), 'server.py')\n\
                  os.execv(sys.executable, [sys.executable, server, *args])\n";
    fs::write(store.path().join("once.py"), script).unwrap();
    let schedule = store.path().join("kill.toml");
    fs::write(
        &schedule,
        "[[schedule]]\nat = \"500ms\"\nfault = \"kill\"\ntarget = \"all\"\nfor = \"300ms\"\n",
    )
    .unwrap();
    let args = [
        "--system",
        text(&definition),
        "--time",
        "3s",
        "--seed",
        "3",
        "--recovery-limit",
        "2s",
        "--keep-going",
        "--schedule",
        text(&schedule),
    ];
    run_in(store.path(), &args).expect(1).says(&[
        "n3 does not serve",
        "after every fault was healed",
        "n1 serves",
    ]);
    assert_nothing_left(store.path());
}

#[test]
#[ignore = "slow"]
fn a_stall_that_ends_does_not_excuse_a_hung_node() {
    if !there_is("python3", "--version") {
        return;
    }
    let (_lock, store) = (cluster_lock(), store());
    let definition = changed(store.path(), "[ready]", "[ready]\nlimit_ms = 5000");
    let server = store.path().join("server.py");
    fs::rename(&server, store.path().join("real.py")).unwrap();
    let script = "import os, runpy, signal, sys\n\
                  mark = os.path.join(sys.argv[-1], 'started')\n\
                  if os.path.exists(mark):\n    signal.pause()\n\
                  open(mark, 'w').close()\n\
                  runpy.run_module('real', run_name='__main__')\n";
    fs::write(server, script).unwrap();
    let (schedule, runs) = (store.path().join("kill.toml"), store.path().join("runs"));
    let kill = "[[schedule]]\nat = '500ms'\nfault = 'kill'\ntarget = 'all'\nfor = '300ms'\n";
    fs::write(&schedule, kill).unwrap();
    // In the sandbox the controller is another process, which the stall would miss.
    let mut command = command(&["run", "--plain", "--time", "1s", "--recovery-limit", "1s"]);
    command.args([
        "--system",
        text(&definition),
        "--schedule",
        text(&schedule),
        "--store",
        text(&runs),
    ]);
    let mut running = Running::start(command);
    running.await_said("not serving again");
    running.stall_until_said("asking the nodes again");
    running.finish().expect(1);
    let verdict = read_json(&only_run(&runs).join("verdict.json"));
    let mut checks = verdict["checks"].as_array().unwrap().iter();
    let nodes = checks.find(|check| check["name"] == "nodes").unwrap();
    assert_eq!(nodes["verdict"], "invalid", "{nodes}");
}

#[test]
#[ignore = "slow, in CI"]
fn unavailable_faults_are_listed_below_the_verdict() {
    let (_lock, store) = (cluster_lock(), store());
    let args = ["--plain", "--nodes", "3", "--time", "3s", "--seed", "3"];
    let args = [&args[..], &["--system-option", "transport=udp"]].concat();
    let said = run_in(store.path(), &args).expect(3).stdout;
    let mut head = said.lines().take_while(|it| !it.is_empty());
    assert!(
        head.any(|it| it.starts_with("unavailable, and so not tried: partition")),
        "{said}"
    );
    let required = ["--require", "kill,partition"];
    run_in(store.path(), &[&args[..], &required].concat())
        .expect(4)
        .says(&["the fault partition is unavailable"]);
    whitewater(&["run", "--faults", "kill", "--require", "partition"])
        .expect(2)
        .says(&["--require partition: the run has no such fault"]);
    assert_nothing_left(store.path());
}

#[test]
#[ignore = "slow"]
fn the_time_of_a_run_begins_when_its_clients_are_ready() {
    if !there_is("python3", "--version") {
        return;
    }
    let (_lock, store) = (cluster_lock(), store());
    let program = "[client.program]\ncommand = [\"python3\", \"{here}/slow.py\"]\n\n[client.http.operations.read]";
    let definition = changed(store.path(), "[client.http.operations.read]", program);
    let all = fs::read_to_string(&definition).unwrap();
    let (head, _) = all.split_once("[client.http.operations.read]").unwrap();
    fs::write(&definition, head).unwrap();
    fs::copy(
        example("client-python/client.py"),
        store.path().join("client.py"),
    )
    .unwrap();
    let slow = "import os, runpy, time\n\
                time.sleep(1.5)\n\
                client = os.path.join(os.path.dirname(__file__), 'client.py')\n\
                runpy.run_path(client, run_name='__main__')\n";
    fs::write(store.path().join("slow.py"), slow).unwrap();
    let schedule = store.path().join("kill.toml");
    let kill = "[[schedule]]\nat = \"1s\"\nfault = \"kill\"\ntarget = \"all\"\nfor = \"300ms\"\n";
    fs::write(&schedule, kill).unwrap();
    let runs = store.path().join("runs");
    let args = [
        "--system",
        text(&definition),
        "--time",
        "3s",
        "--seed",
        "3",
        "--schedule",
        text(&schedule),
    ];
    run_in(&runs, &args)
        .expect(0)
        .says(&["clients ready after"]);
    let history = fs::read_to_string(only_run(&runs).join("history.jsonl")).unwrap();
    let answered = history.find("\"type\":\"ok\"").unwrap();
    let killed = history.find("\"phase\":\"inject\"").unwrap();
    assert!(answered < killed, "{history}");
    assert_nothing_left(store.path());
}

#[test]
#[ignore = "slow"]
fn a_term_that_is_forgotten_over_a_restart_is_a_violation() {
    let (_lock, store) = (cluster_lock(), store());
    let schedule = store.path().join("restart.toml");
    // The second leader has a term that a node can forget.
    let faults = "[[schedule]]\nat = \"500ms\"\nfault = \"pause\"\ntarget = \"leader\"\nfor = \"1500ms\"\n\
                  [[schedule]]\nafter = [\"leader elected\", \"fault 1 healed\"]\ndelay = \"500ms\"\n\
                  fault = \"kill\"\ntarget = \"all\"\nfor = \"200ms\"\n";
    fs::write(&schedule, faults).unwrap();
    let args = ["--time", "5s", "--seed", "3", "--keep-going", "--schedule"];
    let args = [&args[..], &[text(&schedule)]].concat();
    run_in(store.path(), &args).expect(0);
    run_in(
        store.path(),
        &[&args[..], &["--bug", "forget-term"]].concat(),
    )
    .expect(1)
    .says(&["forgot its term: it was in term"]);
    assert_nothing_left(store.path());
}

#[test]
fn the_doctor_can_be_asked_for_kinds_of_faults() {
    let _lock = cluster_lock();
    whitewater(&["doctor", "--require", "pause,kill"])
        .expect(0)
        .says(&["possible here: kill, pause"]);
    whitewater(&["doctor", "--require", "nonsense"])
        .expect(2)
        .says(&["unknown fault \"nonsense\""]);
}
