//! The cluster on real processes, namespaces and packets.
//!
//! This binary is the test runner, the program of every node, and every hidden stage of the
//! sandbox. Root's second pass, as an ordinary user, and the tests in [`SLOW`] need `--include-ignored`.
//! Where a machine refuses namespaces the tests that need them are [skipped](skips).

// Everything here is a test, though no `#[test]` says so: it fails by panicking.
#![allow(clippy::unwrap_used)]

mod clocks;
mod disk;
mod inside;
mod limits;
mod outside;
mod packets;
mod plain;
mod programs;
mod relay;
mod shell;
mod support;
mod threads;
mod trace;
mod versions;

use std::fs::{self, OpenOptions};
use std::os::unix::fs::PermissionsExt;
use std::os::unix::process::CommandExt;
use std::panic;
use std::process::{Command, ExitCode};

use nix::mount::{MsFlags, mount};
use nix::sched::{CloneFlags, unshare};
use nix::sys::stat::{Mode, SFlag, makedev, mknod};
use skips::{Lacks, skip};
use support::Test;

/// Any user that is not root and owns nothing.
const ORDINARY_USER: u32 = 54_321;

/// What `#[ignore = "slow, in CI"]` would mark.
const SLOW: &[&str] = &[
    "a_controller_that_dies_amid_a_change_of_clocks_leaves_nothing",
    "a_node_gets_its_part_of_a_processor",
    "a_parent_that_dies_at_any_moment_leaves_nothing",
    "a_slow_start_is_slow_from_the_first_instruction",
    "calls_and_signals_are_not_disturbed",
    "processes_that_share_memory_are_changed_together",
    "programs_of_every_kind_see_another_time",
];

fn main() -> ExitCode {
    if let Some(code) = cluster::hidden::run(std::env::args_os()) {
        return code;
    }
    let args: Vec<String> = std::env::args().skip(1).collect();
    match args.iter().map(String::as_str).collect::<Vec<_>>()[..] {
        ["program", name, ref rest @ ..] => programs::run(name, rest),
        ["inside", name] => inside::run(name),
        ["outside", name] => outside::run_helper(name),
        ["disk", name] => disk::run(name),
        ["trace", ref part @ ..] => trace::run(part),
        ["suite", ref filters @ ..] => run_suite(filters),
        ["become", user, ref filters @ ..] => become_user(user.parse().unwrap(), filters),
        ref filters => run_suites(filters),
    }
}

/// Runs all tests as the current user, as an ordinary user, or as both.
fn run_suites(args: &[&str]) -> ExitCode {
    let own = nix::unistd::geteuid().as_raw();
    let mut has_passed = run_suite_as(own, args);
    let has_slow = args.contains(&"--ignored") || args.contains(&"--include-ignored");
    if own == 0 && has_slow && !args.contains(&"--exact") {
        has_passed &= run_suite_as(ORDINARY_USER, &[args, &["--include-ignored"]].concat());
    }
    ExitCode::from(u8::from(!has_passed))
}

/// Runs a world-readable copy of this binary as this user. Temporary files go into the same folder,
/// because killed controllers cannot clean up.
fn run_suite_as(user: u32, filters: &[&str]) -> bool {
    let folder = tempfile::tempdir().unwrap();
    fs::set_permissions(folder.path(), fs::Permissions::from_mode(0o755)).unwrap();
    std::os::unix::fs::chown(folder.path(), Some(user), None).unwrap();
    let copy = folder.path().join("cluster-tests");
    fs::copy(std::env::current_exe().unwrap(), &copy).unwrap();
    let mut suite = Command::new(&copy);
    if nix::unistd::geteuid().is_root() {
        suite.arg("become").arg(user.to_string());
    } else {
        suite.arg("suite");
    }
    suite
        .args(filters)
        .current_dir("/")
        .env("TMPDIR", folder.path());
    suite.status().unwrap().success()
}

/// Re-executes as this user, with access to /dev/fuse as on most systems.
fn become_user(user: u32, filters: &[&str]) -> ExitCode {
    if let Err(why) = open_device() {
        println!("user {user} gets no /dev/fuse: {why}");
    }
    let mut suite = Command::new(std::env::current_exe().unwrap());
    let error = suite.arg("suite").args(filters).uid(user).gid(user).exec();
    panic!("{error}");
}

/// Mounts a world-accessible device over /dev/fuse, for this process and its children only.
fn open_device() -> nix::Result<()> {
    let device = std::env::temp_dir().join("fuse");
    unshare(CloneFlags::CLONE_NEWNS)?;
    let private = MsFlags::MS_REC | MsFlags::MS_PRIVATE;
    mount(None::<&str>, "/", None::<&str>, private, None::<&str>)?;
    mknod(&device, SFlag::S_IFCHR, Mode::empty(), makedev(10, 229))?;
    fs::set_permissions(&device, fs::Permissions::from_mode(0o666)).unwrap();
    let nothing = None::<&str>;
    mount(
        Some(&device),
        "/dev/fuse",
        nothing,
        MsFlags::MS_BIND,
        nothing,
    )
}

fn run_suite(filters: &[&str]) -> ExitCode {
    let is_root = nix::unistd::geteuid().is_root();
    let user = if is_root { "root" } else { "user" };
    let mut failed = run_tests("plain", user, plain::TESTS, filters);
    failed += run_tests("relay", user, relay::TESTS, filters);
    match cluster::Mode::detect() {
        (cluster::Mode::Sandbox, _) => {
            failed += run_tests("outside", user, outside::TESTS, filters);
            failed += run_tests("inside", user, inside::TESTS, filters);
            match OpenOptions::new().read(true).write(true).open("/dev/fuse") {
                Ok(_) => failed += run_tests("disk", user, disk::TESTS, filters),
                // Most systems let all users open it, but that is not required.
                Err(error) => skip(
                    Lacks::Fuse,
                    format!("{user} cannot open /dev/fuse: {error}"),
                ),
            }
        }
        (cluster::Mode::Plain, why) => {
            let why = why.map(|why| why.to_string()).unwrap_or_default();
            skip(
                Lacks::Namespaces,
                format!("{user} has no sandbox here: {why}"),
            );
        }
    }
    if failed == 0 {
        return ExitCode::SUCCESS;
    }
    println!("{failed} failed as {user}");
    ExitCode::FAILURE
}

fn run_tests(group: &str, user: &str, tests: &[Test], args: &[&str]) -> usize {
    let filters = Vec::from_iter(args.iter().filter(|arg| !arg.starts_with('-')));
    let mut failed = 0;
    for (name, test) in tests {
        let is_slow = SLOW.contains(name);
        let name = format!("{group}::{name}");
        if !filters.is_empty() && !filters.iter().any(|filter| name.contains(*filter)) {
            continue;
        }
        if is_slow != args.contains(&"--ignored") && !args.contains(&"--include-ignored") {
            if is_slow {
                println!("test {name} ... ignored, slow, in CI");
            }
            continue;
        }
        let outcome = panic::catch_unwind(test);
        println!(
            "test {name} as {user} ... {}",
            if outcome.is_ok() { "ok" } else { "FAILED" }
        );
        failed += usize::from(outcome.is_err());
    }
    failed
}
