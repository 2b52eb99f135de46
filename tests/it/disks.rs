//! Disk faults: each records its effect in the history, a power loss exposes a missing fsync, the
//! correct server passes, and nothing is left behind.

use std::fs::{self, OpenOptions};
use std::path::Path;

use nix::sys::signal::Signal;
use serde_json::{Value, json};
use skips::{Lacks, skip};

use crate::inside;
use crate::support::ssh_hosts::Lab;
use crate::support::{
    Running, User, assert_nothing_left, cluster_lock, command, exclusive_lock, has_namespaces,
    interfaces, mounts, only_run, run_in, store, text,
};

/// Returns whether fault-injecting disks are available. Reports a skip if not.
#[track_caller]
pub(crate) fn has_disks() -> bool {
    if !has_namespaces() {
        return false;
    }
    match OpenOptions::new().read(true).write(true).open("/dev/fuse") {
        Ok(_) => true,
        Err(error) => {
            skip(Lacks::Fuse, format!("no disks here: /dev/fuse: {error}"));
            false
        }
    }
}

/// The last event of each fault of a run, by kind.
fn healed(run: &Path) -> Vec<Value> {
    let history = fs::read_to_string(run.join("history.jsonl")).unwrap();
    let events = history.lines().skip(1);
    events
        .map(|line| serde_json::from_str::<Value>(line).unwrap())
        .filter(|event| event["process"] == "nemesis" && event["value"]["phase"] == "heal")
        .collect()
}

fn schedule(entries: &[(u64, &str)]) -> String {
    let entry = |(at_ms, what): &(u64, &str)| {
        let what = what.replace("; ", "\n");
        format!("[[schedule]]\nat_ms = {at_ms}\nfor_ms = 600\n{what}\n")
    };
    entries.iter().map(entry).collect()
}

/// One fault of each kind, without overlaps.
const EACH: [(u64, &str); 9] = [
    (500, "fault = \"power-loss\"; target = \"leader\""),
    (
        2_000,
        "fault = \"crash-point\"; target = \"leader\"; operation = \"fsync\"; moment = \"before\"; nth = 5",
    ),
    (
        3_500,
        "fault = \"torn-write\"; target = \"leader\"; boundary_bytes = 1; nth = 3; \
         after = \"fault 2 fired\"",
    ),
    (
        5_000,
        "fault = \"io-error\"; target = \"follower\"; operation = \"fsync\"",
    ),
    (
        6_500,
        "fault = \"disk-full\"; target = \"follower\"; after = \"any node does fsync log\"",
    ),
    (
        8_000,
        "fault = \"slow-fsync\"; target = \"leader\"; added_ms = 50",
    ),
    (
        9_500,
        "fault = \"slow-fsync\"; target = \"follower\"; added_ms = 3600000",
    ),
    (
        11_000,
        "fault = \"lying-fsync\"; target = \"one\"; path = \"log\"",
    ),
    // Eventually, a node refuses to start from the remaining data.
    (
        12_500,
        "fault = \"bit-flip\"; target = \"one\"; path = \"log\"; positions = 7",
    ),
];

#[test]
#[ignore = "slow, in CI"]
fn each_kind_of_fault_shows_its_effect() {
    if !has_disks() {
        return;
    }
    let (_lock, store) = (cluster_lock(), store());
    let file = store.path().join("schedule.toml");
    fs::write(&file, schedule(&EACH)).unwrap();
    let runs = store.path().join("runs");
    let args = ["--schedule", text(&file), "--time", "14s", "--seed", "3"];
    let output = run_in(&runs, &args).expect(0);
    let healed = healed(&only_run(&runs));
    assert_eq!(healed.len(), EACH.len(), "{output}");
    for event in &healed {
        let (kind, value) = (event["f"].as_str().unwrap(), &event["value"]);
        assert_eq!(value["effective"], true, "{kind}: {value}");
        let node = value["targets"][0].as_str().unwrap();
        let evidence = &value["evidence"][node];
        match kind {
            "crash-point" | "torn-write" => {
                assert_eq!(evidence["hits"], 1, "{kind}: {value}");
                assert_eq!(evidence["first"], "log");
                let lost = evidence["crash"]["lost_bytes"].as_u64().unwrap();
                let torn = evidence["crash"]["torn_bytes"].as_u64().unwrap_or(0);
                assert!(lost > 0 && (kind == "crash-point" || torn > 0), "{value}");
            }
            "io-error" => assert_eq!(evidence["hits"], 1, "{value}"),
            "disk-full" | "slow-fsync" | "lying-fsync" => {
                assert!(evidence["hits"].as_u64().unwrap() > 0, "{kind}: {value}");
            }
            // These record their evidence at injection.
            "power-loss" | "bit-flip" => {}
            other => panic!("{other}"),
        }
    }
    let history = fs::read_to_string(only_run(&runs).join("history.jsonl")).unwrap();
    let census = history.lines().find(|it| it.contains("file-operations"));
    assert!(census.unwrap().contains("\"fsync log\":"), "{census:?}");
    // The data folders remain for inspection.
    let nodes = only_run(&runs).join("nodes");
    for node in ["n1", "n2", "n3", "n4", "n5"] {
        assert!(nodes.join(node).join("data/log").is_file(), "{node}");
        assert!(!nodes.join(node).join("data.unsynced").exists(), "{node}");
    }
}

#[test]
#[ignore = "slow, in CI"]
fn a_node_that_refuses_its_damaged_log_is_not_awaited() {
    if !has_disks() {
        return;
    }
    let (_lock, store) = (cluster_lock(), store());
    let file = store.path().join("schedule.toml");
    let flip = "fault = \"bit-flip\"; order = [\"n1\"]; path = \"log\"; count = 50";
    let kill = "fault = \"kill\"; order = [\"n1\"]; after = \"fault 1 healed\"";
    fs::write(&file, schedule(&[(500, flip), (500, kill)])).unwrap();
    // The port opens before the log is read, so only an answer shows that a node is up.
    let asking = "[ready]\nask.http.path = \"/status\"\n";
    let raft_kv = include_str!("../../systems/raft-kv.toml").replace("[ready]\n", asking);
    let system = store.path().join("system.toml");
    fs::write(&system, raft_kv).unwrap();
    // A run that sat out this limit would never end within the test.
    let args = "--nodes 3 --time 5s --rate 100 --recovery-limit 1h --schedule";
    let args = Vec::from_iter(
        args.split(' ')
            .chain([text(&file), "--system", text(&system)]),
    );
    run_in(&store.path().join("runs"), &args).expect(0).says(&[
        "n1 does not serve, and its data was damaged",
        "the digests of n2 and n3 are equal",
    ]);
}

/// Tries the calls that FUSE does not pass on, with the tutorial's server.
fn relays_calls(lab: Option<&Lab>, options: &[&str]) {
    let syncfs = "import ctypes; os.fsync = ctypes.CDLL(None).syncfs";
    let sync = "os.fsync = lambda _: os.sync(); import tempfile; tempfile.TemporaryFile(dir='.')";
    for (line, code, said) in [
        (syncfs, 0, "power-loss"),
        (sync, 0, "power-loss"),
        ("os.sync(); os.fsync = id", 1, "never synced"),
        ("os.setxattr('.', 'user.a', b'')", 4, "extended attributes"),
    ] {
        let (_lock, here) = (cluster_lock(), store());
        let file = here.path().join("schedule.toml");
        let loss = "fault = 'power-loss'; after = '10 ok writes'; wait_ms = 5000";
        fs::write(&file, schedule(&[(0, loss)])).unwrap();
        let args = ["--keys", "20", "--rate", "1000", "--schedule", text(&file)];
        let (output, _) = inside::run(lab, here.path(), line, "", &[&args, options].concat());
        output.expect(code).says(&[said]);
    }
}

#[test]
#[ignore = "slow, in CI"]
fn syncfs_counts_and_a_refused_call_is_named() {
    if has_disks() {
        relays_calls(None, &["--time", "2s"]);
    }
}

#[test]
#[ignore = "slow"]
#[cfg(target_arch = "x86_64")]
fn syncfs_counts_in_a_deterministic_run() {
    if has_disks() {
        relays_calls(None, &["--time", "900ms", "--deterministic"]);
    }
}

#[test]
#[ignore = "slow"]
fn syncfs_counts_on_a_host() {
    if has_disks()
        && let Some(lab) = Lab::new(1)
    {
        relays_calls(Some(&lab), &["--time", "2s"]);
    }
}

/// Repeated power losses of all nodes drop unsynced data. A server that syncs before it
/// acknowledges loses no acknowledged write.
#[test]
#[ignore = "slow"]
fn a_power_loss_finds_a_server_that_does_not_sync() {
    if !has_disks() {
        return;
    }
    let _lock = cluster_lock();
    let losses: Vec<(u64, &str)> = (0..5)
        .map(|number| {
            let target = "fault = \"power-loss\"; target = \"all\"";
            (1_000 + 1_500 * number, target)
        })
        .collect();
    for (bug, code) in [(None, 0), (Some("skip-fsync"), 1)] {
        let store = store();
        let file = store.path().join("schedule.toml");
        fs::write(&file, schedule(&losses)).unwrap();
        let runs = store.path().join("runs");
        let mut args = vec!["--schedule", text(&file), "--time", "9s", "--seed", "1"];
        args.extend(bug.iter().flat_map(|bug| ["--bug", bug]));
        let output = run_in(&runs, &args).expect(code);
        if bug.is_none() {
            let lost = healed(&only_run(&runs));
            assert!(
                lost.iter().all(|event| event["value"]["effective"] == true),
                "{output}"
            );
        }
    }
}

/// Random faults of all kinds that a correct server must survive.
#[test]
#[ignore = "slow"]
fn a_correct_server_is_never_blamed_for_its_disks() {
    if !has_disks() {
        return;
    }
    let _lock = cluster_lock();
    for seed in ["1", "2"] {
        let store = store();
        let args = [
            "--disk-faults",
            "--time",
            "12s",
            "--fault-interval",
            "800ms",
            "--json",
        ];
        let output = run_in(store.path(), &[&args[..], &["--seed", seed]].concat());
        // A crash point that is never reached leaves its kind unexercised and the verdict unknown.
        let verdict = output.json()["verdict"].clone();
        assert!(
            verdict == json!("valid") || verdict == json!("unknown"),
            "{output}"
        );
        let run = only_run(store.path());
        assert!(
            fs::read_to_string(run.join("plan.toml"))
                .unwrap()
                .contains("disk_faults = true")
        );
    }
}

/// Regression: nodes that exited on failed syncs read unsynced data after a restart, built on it,
/// and refused to start after a power loss.
#[test]
#[ignore = "slow"]
fn the_correct_server_survives_a_power_loss_after_failed_syncs() {
    if !has_disks() {
        return;
    }
    let (_lock, store) = (exclusive_lock(), store());
    let schedule = "raft-kv/schedules/broken-disks-and-power-out.toml";
    let args = ["--schedule", schedule, "--time", "8s", "--seed", "1"];
    run_in(store.path(), &args).expect(0);
}

/// Each kind, active for the whole run. The slow fsyncs never return, so processes block in the
/// kernel.
const IN_FORCE: [&str; 8] = [
    "fault = \"power-loss\"; target = \"minority\"",
    "fault = \"crash-point\"; target = \"minority\"",
    "fault = \"torn-write\"; target = \"minority\"",
    "fault = \"io-error\"; target = \"follower\"",
    "fault = \"disk-full\"; target = \"follower\"",
    "fault = \"slow-fsync\"; target = \"all\"; added_ms = 3600000",
    "fault = \"lying-fsync\"; target = \"all\"",
    "fault = \"bit-flip\"; target = \"all\"; path = \"log\"",
];

#[test]
#[ignore = "slow"]
fn nothing_is_left_of_any_kind_when_the_run_is_killed() {
    if !has_disks() {
        return;
    }
    for what in IN_FORCE {
        let (_lock, store) = (cluster_lock(), store());
        let file = store.path().join("schedule.toml");
        let entries = schedule(&[(200, what)]).replace("for_ms = 600", "for_ms = 50000");
        fs::write(&file, entries).unwrap();
        let runs = store.path().join("runs");
        let before = (interfaces(), mounts());
        let mut running = Running::start(command(&[
            "run",
            "--nodes",
            "3",
            "--schedule",
            text(&file),
            "--time",
            "1m",
            "--store",
            text(&runs),
        ]));
        running.await_said("inject ");
        running.signal(Signal::SIGKILL);
        drop(running);
        assert_nothing_left(&runs);
        assert_eq!((interfaces(), mounts()), before, "{what}");
    }
}

#[test]
#[ignore = "slow, in CI"]
fn where_the_device_cannot_be_opened_the_fault_is_refused_with_the_fix() {
    use std::os::unix::fs::MetadataExt;
    let is_closed = fs::metadata("/dev/fuse").is_ok_and(|facts| facts.mode() & 0o006 != 0o006);
    if !is_closed {
        return skip(
            Lacks::ClosedFuse,
            "/dev/fuse is missing, or open to all users",
        );
    }
    if !has_namespaces() {
        return;
    }
    let (_lock, user) = (cluster_lock(), User::new());
    let args = ["run", "--faults", "power-loss", "--time", "3s"];
    Running::start(user.command(&args))
        .finish()
        .expect(4)
        .says(&[
            "the fault power-loss is unavailable: open /dev/fuse: EACCES",
            "`sudo chmod 666 /dev/fuse`",
        ]);
    // The output must not suggest that the nodes had FUSE disks.
    for (asked, said) in [
        (
            &["--disk-faults", "--faults", "none"][..],
            "a disk of its own for each node",
        ),
        (
            &["--disk-faults"],
            "without the unavailable faults: --faults kill,pause,partition",
        ),
        (
            &["--profile", "disk"],
            "without the unavailable faults: --faults kill,partition",
        ),
    ] {
        let args = [&["run", "--time", "3s"], asked].concat();
        Running::start(user.command(&args))
            .finish()
            .expect(4)
            .says(&["is unavailable: open /dev/fuse: EACCES", said]);
    }
    Running::start(user.command(&["doctor"]))
        .finish()
        .expect(0)
        .says(&[
            "no   FUSE file system in a mount namespace",
            "why: open /dev/fuse: EACCES",
            "fix: `sudo chmod 666 /dev/fuse`",
        ]);
    // In plain mode there is no place to mount anything.
    let args = ["run", "--faults", "power-loss", "--plain", "--time", "3s"];
    Running::start(user.command(&args))
        .finish()
        .expect(4)
        .says(&["in plain mode nodes have no mount namespaces"]);
}

#[test]
#[ignore = "slow"]
fn an_ordered_disk_keeps_the_names_of_synced_files() {
    if !has_disks() {
        return;
    }
    let (_lock, store) = (cluster_lock(), store());
    let file = store.path().join("power.toml");
    let power = schedule(&[(2_000, "fault = \"power-loss\"; target = \"all\"")]);
    fs::write(&file, power).unwrap();
    // It renames its log and never syncs the folder, which ext4 forgives.
    let args = [
        "--bug",
        "rename-without-dir-sync",
        "--system-option",
        "snapshot-entries=100",
        "--time",
        "4s",
        "--seed",
        "5",
        "--keep-going",
        "--schedule",
        text(&file),
    ];
    run_in(store.path(), &args).expect(1).says(&[
        "lost with the power of n",
        "since the parent directory was last synced",
        "the disks were strict",
    ]);
    run_in(store.path(), &[&args[..], &["--disk", "ordered"]].concat())
        .expect(0)
        .says(&["disks: ordered"]);
    // It appends to the renamed log, which commits the journal.
    run_in(store.path(), &[&args[..], &["--disk", "ext4"]].concat())
        .expect(0)
        .says(&["disks: ext4"]);
    run_in(store.path(), &["--faults", "kill", "--disk", "ordered"])
        .expect(2)
        .says(&["the nodes have no disks of their own"]);
    assert_nothing_left(store.path());
}

#[test]
#[ignore = "slow"]
fn a_logged_failure_explained_by_a_fault_is_excused() {
    if !has_disks() {
        return;
    }
    let (_lock, store) = (cluster_lock(), store());
    let definition =
        fs::read_to_string(Path::new(env!("CARGO_MANIFEST_DIR")).join("systems/raft-kv.toml"));
    let failures = "\n[logs]\nfailures = [\"No space left\"]\n";
    let own = store.path().join("own.toml");
    fs::write(&own, definition.unwrap() + failures).unwrap();
    let file = store.path().join("full.toml");
    let full = schedule(&[(1_000, "fault = \"disk-full\"; target = \"leader\"")]);
    fs::write(&file, full).unwrap();
    let args = ["--time", "4s", "--seed", "5", "--system", text(&own)];
    run_in(
        store.path(),
        &[&args[..], &["--schedule", text(&file)]].concat(),
    )
    .expect(0)
    .says(&["  logs             valid", "under fault 1 (disk-full): n"]);
    assert_nothing_left(store.path());
}
