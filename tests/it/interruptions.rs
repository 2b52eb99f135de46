//! Runs that are stopped from outside. A graceful stop heals the faults and checks the partial
//! history. A forced stop leaves nothing behind.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;

use crate::schema::assert_documented;
use crate::support::{
    ONE_OF_EACH, Running, User, assert_nothing_left, cluster_lock, command, eventually,
    has_namespaces, interfaces, mounts, only_run, processes_with, read_json, runs, store, text,
    there_is, whitewater,
};

/// `run` for ten minutes with a pause now and then.
const LONG: [&str; 13] = [
    "run",
    "--time",
    "10m",
    "--nodes",
    "3",
    "--faults",
    "pause",
    "--fault-interval",
    "1s",
    "--fault-duration",
    "700ms",
    "--seed",
    "4",
];

/// Starts that run and waits for its first fault.
fn start_long_run(store: &Path, mode: &[&str]) -> Running {
    let args = [&LONG[..], &["--store", text(store)], mode].concat();
    started(command(&args))
}

fn started(command: Command) -> Running {
    let mut running = Running::start(command);
    running.await_said("inject pause");
    running
}

#[test]
#[ignore = "slow, in CI"]
fn a_scenario_that_is_stopped_after_a_disk_error_still_restarts_the_nodes() {
    if !has_namespaces() || !crate::disks::has_disks() {
        return;
    }
    let (_lock, store) = (cluster_lock(), store());
    let file = store.path().join("late-restart.toml");
    let steps = "[[schedule]]\nat = '0s'\nfault = 'io-error'\nfor = '300ms'\n\
                 [[schedule]]\nafter = ['fault 1 ended', '5m']\nfault = 'kill'\nfor = '100ms'\n";
    fs::write(&file, steps).unwrap();
    let args = [
        "run",
        "--nodes",
        "3",
        "--rate",
        "50",
        "--time",
        "1s",
        "--scenarios",
        text(&file),
        "--store",
        text(store.path()),
    ];
    let mut running = Running::start(command(&args));
    running.await_said("heal io-error");
    running.signal(Signal::SIGINT);
    running.finish().says(&["inject kill", "heal kill"]);
}

#[test]
#[ignore = "slow"]
fn an_interrupted_run_heals_and_is_judged() {
    type Stop = (&'static str, fn(&Running));
    let stops: [Stop; 4] = [
        ("Ctrl-C", |run| run.signal_group(Signal::SIGINT)),
        ("SIGINT", |run| run.signal(Signal::SIGINT)),
        ("timeout", |run| {
            run.signal(Signal::SIGTERM);
            run.signal_group(Signal::SIGTERM);
        }),
        ("a closed terminal", |run| run.signal_group(Signal::SIGHUP)),
    ];
    for mode in [&[][..], &["--plain"]] {
        for (name, stop) in stops {
            let (_lock, store) = (cluster_lock(), store());
            let running = start_long_run(store.path(), mode);
            stop(&running);
            let output = running.finish();
            let run = only_run(store.path());
            let document = read_json(&run.join("verdict.json"));
            assert_documented(&document);
            assert_eq!(document["verdict"], "valid", "{name} {mode:?}: {output}");
            assert_eq!(document["run"]["stopped"], true);
            let output = output
                .expect(0)
                .says(&["stopped early", "VALID", "healing"]);
            assert!(run.join("report.html").is_file(), "{output}");
            whitewater(&["check", text(&run)]).expect(0);
            assert_nothing_left(store.path());
        }
    }
}

#[test]
#[ignore = "slow"]
fn a_second_signal_ends_everything_at_once() {
    for mode in [&[][..], &["--plain"]] {
        let (_lock, store) = (cluster_lock(), store());
        let running = start_long_run(store.path(), &[mode, &["--settle", "10m"]].concat());
        // Signals close together count as one.
        eventually("the end", || {
            running.signal(Signal::SIGINT);
            processes_with(store.path()).is_empty()
        });
        running.finish().expect(130);
        assert_nothing_left(store.path());
    }
}

#[test]
#[ignore = "slow"]
fn an_interrupted_campaign_writes_its_summary() {
    let (_lock, store) = (cluster_lock(), store());
    let mut running = Running::start(command(&[
        "campaign",
        "--store",
        text(store.path()),
        "--seed",
        "6",
        "--nodes",
        "3",
        "--faults",
        "none",
        "--run-time",
        "3s",
        "--runs",
        "1000",
        "--time",
        "2h",
    ]));
    // Each run says one line at its end.
    running.await_said(": valid\n");
    running.signal_group(Signal::SIGINT);
    let output = running.finish().expect(4).says(&["of 1000 runs made"]);
    let summary = read_json(&store.path().join("campaign-6/campaign.json"));
    let made = summary["runs"].as_array().unwrap().len();
    assert!((1..1000).contains(&made), "{output}");
    assert!(store.path().join("campaign-6/junit.xml").is_file());
    assert_nothing_left(store.path());
}

/// Returns the conductor processes in a run's sandbox.
fn conductors(store: &Path) -> Vec<Pid> {
    let processes = processes_with(store).into_iter();
    processes
        .filter(|(_, line)| line.contains("__conductor"))
        .map(|(pid, _)| Pid::from_raw(pid))
        .collect()
}

#[test]
#[ignore = "slow"]
fn a_campaign_survives_a_hung_controller_and_keeps_its_runs_when_killed() {
    if !has_namespaces() {
        return;
    }
    let (_lock, store) = (cluster_lock(), store());
    let folder = store.path().join("campaign-6-2");
    fs::create_dir(store.path().join("campaign-6")).unwrap();
    let mut args: Vec<&str> =
        "campaign --jobs 1 --seed 6 --nodes 1 --faults none --run-time 5m --store"
            .split(' ')
            .collect();
    args.push(text(store.path()));
    let mut running = Running::start(command(&args));
    eventually("a history", || {
        folder.exists()
            && runs(&folder)
                .iter()
                .any(|run| run.join("history.jsonl").exists())
    });
    for pid in conductors(store.path()) {
        kill(pid, Signal::SIGSTOP).unwrap();
    }
    running.await_said("no sign of life");
    eventually("the next run", || runs(&folder).len() == 2);
    running.signal(Signal::SIGKILL);
    drop(running);
    let summary = read_json(&folder.join("campaign.json"));
    assert_eq!(summary["exit"], "not-run");
    assert_eq!(summary["unfinished"], true);
    assert!(
        fs::read_to_string(folder.join("junit.xml"))
            .unwrap()
            .contains("no sign of life")
    );
    assert_nothing_left(store.path());
}

#[test]
#[ignore = "slow, in CI"]
fn plain_runs_side_by_side_have_addresses_of_their_own() {
    let (_lock, store) = (cluster_lock(), store());
    let first = start_long_run(store.path(), &["--plain", "--rate", "50"]);
    let args = [
        "run",
        "--plain",
        "--faults",
        "none",
        "--nodes",
        "1",
        "--time",
        "500ms",
        "--store",
        text(store.path()),
    ];
    whitewater(&args).expect(0);
    drop(first);
    assert_nothing_left(store.path());
}

#[test]
fn an_interrupted_conversion_leaves_no_partial_file() {
    let folder = store();
    let (input, output) = (
        folder.path().join("in.edn"),
        folder.path().join("out.jsonl"),
    );
    let write = "{:process 0 :type :invoke :f :write :value 1}\n{:process 0 :type :ok :f :write :value 1}\n";
    fs::write(&input, write.repeat(50_000)).unwrap();
    let running = Running::start(command(&["convert", text(&input), text(&output)]));
    let files = || fs::read_dir(folder.path()).unwrap().count();
    // An empty one may be the trial of whether the output can be written.
    eventually("the partial file", || {
        let entries = fs::read_dir(folder.path()).unwrap().flatten();
        entries
            .filter(|it| it.metadata().is_ok_and(|it| it.len() > 0))
            .count()
            > 1
    });
    running.signal(Signal::SIGINT);
    running.finish();
    assert_eq!(files(), 1 + usize::from(output.exists()));
}

/// The target of SIGKILL.
#[derive(Debug, Clone, Copy, PartialEq)]
enum Victim {
    /// The command that was typed.
    Command,
    /// The same, typed by an ordinary user.
    UsersCommand,
    /// The same, in plain mode.
    PlainCommand,
    /// The controller inside the sandbox.
    Conductor,
}

#[test]
#[ignore = "slow, in CI"]
fn whichever_process_is_killed_nothing_is_left_and_the_history_can_be_judged() {
    let sandboxed = has_namespaces();
    for victim in [
        Victim::Command,
        Victim::UsersCommand,
        Victim::PlainCommand,
        Victim::Conductor,
    ] {
        if sandboxed || victim == Victim::PlainCommand {
            kill_in_the_middle(victim);
        }
    }
}

fn kill_in_the_middle(victim: Victim) {
    let (_lock, user) = (cluster_lock(), User::new());
    let store = user.folder().join("runs");
    let before = (interfaces(), mounts());
    let running = match victim {
        Victim::UsersCommand => started(user.command(&LONG)),
        Victim::PlainCommand => start_long_run(&store, &["--plain"]),
        Victim::Command | Victim::Conductor => start_long_run(&store, &[]),
    };
    // The nodes must be running, or the check for leftovers proves nothing.
    assert!(processes_with(&store).len() > 3);
    if victim == Victim::Conductor {
        let pids = conductors(&store);
        assert!(!pids.is_empty());
        for pid in pids {
            // Killing the first may have ended the others.
            let _ = kill(pid, Signal::SIGKILL);
        }
        let output = running.finish().expect(4);
        output.says(&["the controller ended before the run did"]);
    } else {
        running.signal(Signal::SIGKILL);
        let output = running.finish();
        assert_eq!(output.status.code(), None, "{output}");
    }
    assert_nothing_left(&store);
    eventually("no interface is left", || {
        interfaces().iter().all(|name| before.0.contains(name))
    });
    eventually("no mount is left", || {
        mounts().iter().all(|mount| before.1.contains(mount))
    });

    let run = only_run(&store);
    let document = whitewater(&["check", text(&run), "--json"])
        .expect(3)
        .json();
    let operations = document["operations"].as_u64().unwrap();
    assert!(operations > 0, "{victim:?}: {document}");
    let mut checks = document["checks"].as_array().unwrap().iter();
    let linearizability = checks.find(|check| check["name"] == "linearizability");
    assert_eq!(linearizability.unwrap()["verdict"], "valid");
    let listed = match victim {
        Victim::Conductor => "unknown",
        _ => "never came to a verdict",
    };
    whitewater(&["runs", "--store", text(&store)])
        .expect(0)
        .says(&[listed]);
}

/// The kill comes while a membership change is retried on a leader without a quorum. Other kinds
/// are covered in their own modules.
#[test]
fn nothing_is_left_when_members_are_changed_and_the_command_is_killed() {
    let (_lock, store) = (cluster_lock(), store());
    let file = store.path().join("schedule.toml");
    let entries = "[[schedule]]\nat_ms = 200\nfor_ms = 50000\nfault = \"pause\"\ntarget = \"followers\"\n\n\
         [[schedule]]\nafter = \"fault 1 injected\"\nfor_ms = 50000\nfault = \"member-change\"\n\
         target = \"leader\"\nwait_ms = 40000\n";
    fs::write(&file, entries).unwrap();
    let runs = store.path().join("runs");
    let before = (interfaces(), mounts());
    let args = ["run", "--nodes", "3", "--time", "1m", "--schedule"];
    let files = [text(&file), "--store", text(&runs)];
    let mut running = Running::start(command(&[&args[..], &files].concat()));
    let ledger = || fs::read_to_string(only_run(&runs).join("ledger.jsonl")).unwrap_or_default();
    running.await_said("inject pause");
    eventually("the undo of the change is noted", || {
        ledger().lines().count() == 2
    });
    running.signal(Signal::SIGKILL);
    drop(running);
    assert_nothing_left(&runs);
    assert_eq!((interfaces(), mounts()), before);
}

/// The kill comes while a system command and its child are running.
#[test]
fn nothing_is_left_when_a_command_of_the_system_hangs_and_the_run_is_killed() {
    if !there_is("python3", "--version") {
        return;
    }
    for mode in [&[][..], &["--plain"]] {
        if mode.is_empty() && !has_namespaces() {
            continue;
        }
        let (_lock, folder) = (cluster_lock(), store());
        let example = Path::new(env!("CARGO_MANIFEST_DIR")).join("examples/python-kv");
        fs::copy(example.join("server.py"), folder.path().join("server.py")).unwrap();
        let definition = folder.path().join("mine.toml");
        let hang = "touch {data}/told; tail -f {data}/told; true";
        let single = fs::read_to_string(example.join("single.toml")).unwrap();
        let command_of_it =
            format!("[commands.hang]\ncommand = [\"sh\", \"-c\", \"{hang}\"]\nlimit_ms = 50000\n");
        fs::write(&definition, format!("{single}\n{command_of_it}")).unwrap();
        let schedule = folder.path().join("schedule.toml");
        let entry = "[[schedule]]\nat_ms = 200\nfor_ms = 50000\nfault = \"command\"\n";
        fs::write(&schedule, entry).unwrap();

        let runs = folder.path().join("runs");
        let args = ["run", "--time", "1m", "--system", text(&definition)];
        let files = ["--schedule", text(&schedule), "--store", text(&runs)];
        let running = Running::start(command(&[&args[..], &files, mode].concat()));
        eventually("the command and its child run", || {
            let lines = processes_with(&runs).into_iter();
            lines.filter(|(_, line)| line.contains("tail -f")).count() == 2
        });
        running.signal(Signal::SIGKILL);
        drop(running);
        assert_nothing_left(&runs);
    }
}

/// As in `whitewater run 2>&1 | head -1`, and when a terminal is gone.
#[test]
#[ignore = "slow, in CI"]
fn a_run_continues_when_its_output_is_not_read() {
    let (_lock, store) = (cluster_lock(), store());
    let args = [
        "run", "--time", "3s", "--nodes", "3", "--faults", "none", "--store",
    ];
    let mut child = command(&[&args, &[text(store.path())][..]].concat())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .unwrap();
    drop((child.stdout.take(), child.stderr.take()));
    eventually("the end", || child.try_wait().unwrap().is_some());
    assert_eq!(child.wait().unwrap().code(), Some(0));
    let document = read_json(&only_run(store.path()).join("verdict.json"));
    assert_eq!(document["verdict"], "valid");
}

/// Each has its own network with the same addresses, and its own folder with the same name.
#[test]
#[ignore = "slow"]
fn concurrent_sandboxed_runs_are_isolated() {
    if !has_namespaces() {
        return;
    }
    let (_lock, store) = (cluster_lock(), store());
    let more = [
        "--clients",
        "4",
        "--rate",
        "100",
        "--store",
        text(store.path()),
    ];
    let args = [&["run"], &ONE_OF_EACH[..], &more].concat();
    let both = [(); 2].map(|()| Running::start(command(&args)));
    for running in both {
        running.finish().expect(0).says(&["VALID"]);
    }
    let folders: Vec<PathBuf> = runs(store.path());
    assert_eq!(folders.len(), 2, "{folders:?}");
}
