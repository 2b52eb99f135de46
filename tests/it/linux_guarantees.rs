//! A node sees what Linux promises, whatever the faults: mapped files, clocks, descriptors, packets.

use std::fs;
use std::path::Path;
use std::process::Command;

use crate::disks::has_disks;
use crate::support::{
    BINARY, Output, Running, User, cluster_lock, exclusive_lock, has_namespaces, only_run, run_in,
    store, text, there_is,
};

/// Writes a definition of raft-kv with a program of `kernel.py` beside it, and a schedule whose
/// faults are given as `key = value; …`. Returns the options for them.
fn write_setup(folder: &Path, program: &str, faults: &[&str]) -> String {
    let words: Vec<&str> = ["/usr/bin/python3", "{here}/kernel.py"]
        .into_iter()
        .chain(program.split(' '))
        .collect();
    let definition =
        include_str!("../../systems/raft-kv.toml").to_owned() + "[logs]\nfailures = ['^BROKEN']\n";
    let steps = format!(
        "[[beside]]\ncommand = {words:?}\n[[teardown]]\ncommand = [\"touch\", \"{{folder}}/torn-down\"]\n"
    );
    fs::write(folder.join("system.toml"), definition + &steps).unwrap();
    fs::write(
        folder.join("kernel.py"),
        include_str!("../programs/kernel.py"),
    )
    .unwrap();
    let entry = |(at, fault): (u64, &&str)| {
        format!(
            "[[schedule]]\nat_ms = {at}\nfor_ms = 500\ntarget = 'all'\n{}\n",
            fault.replace("; ", "\n")
        )
    };
    let schedule: String = (1_500..).step_by(1_500).zip(faults).map(entry).collect();
    fs::write(folder.join("schedule.toml"), schedule).unwrap();
    let (folder, time_ms) = (text(folder), 2_000 + 1_500 * faults.len());
    let faults = if faults.is_empty() {
        "--faults none".to_owned()
    } else {
        format!("--schedule {folder}/schedule.toml")
    };
    format!(
        "run --store {folder} --system {folder}/system.toml --nodes 2 --time {time_ms}ms {faults}"
    )
}

/// Runs the cluster and asserts that the program on n1 saw no broken guarantee.
#[track_caller]
fn assert_kept(mut command: Command, folder: &Path, program: &str, faults: &[&str]) -> Output {
    command.args(write_setup(folder, program, faults).split(' '));
    let output = Running::start(command).finish();
    // A run this short need not prove anything about the server.
    assert!(matches!(output.status.code(), Some(0 | 3)), "{output}");
    let node = only_run(folder).join("nodes/n1");
    let log = fs::read_to_string(node.join("stdout.log")).unwrap();
    assert!(
        log.contains("kept") && !log.contains("BROKEN"),
        "{log}{output}"
    );
    assert!(node.join("torn-down").exists());
    output
}

fn can_run() -> bool {
    there_is("/usr/bin/python3", "--version") && has_namespaces()
}

#[test]
#[ignore = "slow, in CI"]
fn mapped_pages_survive_a_kill_and_a_crash_point() {
    if can_run() && has_disks() {
        let (_lock, store) = (cluster_lock(), store());
        let crash = "fault = 'crash-point'; crash = 'kill'; operation = 'write'; path = 'rounds'; moment = 'after'";
        assert_kept(
            Command::new(BINARY),
            store.path(),
            "mapped",
            &[crash, "fault = 'kill'"],
        );
    }
}

#[test]
#[ignore = "slow"]
#[cfg(target_arch = "x86_64")]
fn no_clock_goes_back_on_a_machine_that_has_slept() {
    if can_run() && there_is("unshare", "--version") {
        let (_lock, store) = (cluster_lock(), store());
        let mut slept = Command::new("unshare");
        slept.args([
            "--map-root-user",
            "--time",
            "--boottime",
            "3600",
            "--fork",
            BINARY,
        ]);
        let faults = [
            "fault = 'clock-drift'; clock = 'monotonic'; rate_ppm = -50000",
            "fault = 'clock-freeze'; clock = 'monotonic'",
        ];
        assert_kept(slept, store.path(), "clocks", &faults);
    }
}

#[test]
#[ignore = "slow"]
fn poll_works_under_a_descriptor_limit() {
    if can_run() {
        let (_lock, store) = (cluster_lock(), store());
        assert_kept(
            Command::new(BINARY),
            store.path(),
            "polls",
            &["fault = 'fd-limit'"],
        );
    }
}

#[test]
#[ignore = "slow"]
fn the_switch_loses_nothing_without_root() {
    if !can_run() {
        return;
    }
    for program in ["segments {node.ip} {first.ip}", "bulk {node.ip} {first.ip}"] {
        let (_lock, user) = (exclusive_lock(), User::new());
        let output = assert_kept(user.command(&[]), user.folder(), program, &[]);
        assert!(!output.stdout.contains("switch lost"), "{output}");
    }
}

#[test]
#[ignore = "slow"]
fn a_long_log_keeps_both_ends_and_its_middle_is_searched() {
    if !can_run() {
        return;
    }
    let (_lock, store) = (cluster_lock(), store());
    let options = write_setup(store.path(), "chatter", &[]) + " --log-limit 4";
    let options: Vec<&str> = options.split(' ').skip(3).collect();
    run_in(store.path(), &options)
        .expect(1)
        .says(&["BROKEN in the middle", "n1/stdout.log reached --log-limit"]);
    let log = fs::read_to_string(only_run(store.path()).join("nodes/n1/stdout.log")).unwrap();
    assert!(
        log.len() < (2 << 20) + 100
            && log.starts_with("part 0 ")
            && log.trim_end().ends_with("part 29")
    );
    assert!(log.contains("bytes dropped here]") && !log.contains("BROKEN") && !log.contains('\0'));
}

#[test]
#[ignore = "slow"]
fn under_a_seccomp_filter_the_reason_and_the_fix_are_given() {
    if !there_is("cc", "--version") {
        return;
    }
    let (_lock, store) = (cluster_lock(), store());
    let filter = store.path().join("seccomp");
    let source = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/programs/seccomp.c");
    assert!(
        Command::new("cc")
            .args([source, "-o", text(&filter)])
            .status()
            .unwrap()
            .success()
    );
    let filtered = |args: &str| {
        let mut command = Command::new(&filter);
        command
            .arg(BINARY)
            .args(args.split(' '))
            .current_dir(store.path());
        Running::start(command).finish()
    };
    filtered("doctor").expect(0).says(&[
        "no   sandbox",
        "Operation not permitted",
        "fix: ",
        "plain mode",
    ]);
    filtered("run --nodes 1 --time 1s --faults none")
        .expect(0)
        .says(&["no sandbox: ", "Operation not permitted"]);
    filtered("run --nodes 3 --time 5s --faults loss")
        .expect(4)
        .says(&["loss is unavailable"]);
}

#[test]
#[ignore = "slow, in CI"]
fn a_power_loss_keeps_what_was_prepared() {
    if !can_run() || !has_disks() {
        return;
    }
    let (_lock, store) = (cluster_lock(), store());
    let options = write_setup(store.path(), "", &["fault = 'power-loss'"]);
    let prepare = "[[prepare]]\ncommand = ['sh', '-c', 'echo installed > {data}/version']";
    fs::write(
        store.path().join("system.toml"),
        include_str!("../../systems/raft-kv.toml").to_owned() + prepare,
    )
    .unwrap();
    run_in(store.path(), &Vec::from_iter(options.split(' ').skip(3))).says(&["heal power-loss"]);
    assert_eq!(
        fs::read_to_string(only_run(store.path()).join("nodes/n1/data/version")).unwrap(),
        "installed\n"
    );
}
