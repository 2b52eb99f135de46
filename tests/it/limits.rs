//! `check` keeps its limits and those of the system, and never ends in a panic or a signal.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use crate::support::{Output, Running, command, store, text, whitewater};

/// Writes a history of one process. Each operation has a name, an argument and a result.
fn history(
    folder: &Path,
    operations: impl Iterator<Item = (&'static str, String, String)>,
) -> PathBuf {
    let lines = operations.map(|(f, argument, result)| {
        format!(
            "{{:type :invoke, :f :{f}, :value {argument}, :process 0}}\n\
             {{:type :ok, :f :{f}, :value {result}, :process 0}}\n"
        )
    });
    let file = folder.join("history.edn");
    fs::write(&file, lines.collect::<String>()).unwrap();
    file
}

/// Writes a valid history that is long enough to be read and judged on several threads.
fn writes(folder: &Path) -> PathBuf {
    let write = |value: u64| ("write", value.to_string(), value.to_string());
    history(folder, (0..50_000).map(write))
}

/// Runs the program with an address space of `kib`.
fn within(kib: u64, args: &[&str]) -> Output {
    let command = command(args);
    let mut limited = Command::new("sh");
    limited.args(["-c", &format!("ulimit -v {kib}; exec \"$@\""), "sh"]);
    limited.arg(command.get_program()).args(command.get_args());
    Running::start(limited).finish()
}

/// Returns the address space that the program needs to start.
fn own_kib() -> u64 {
    let limits = Vec::from_iter((0..1_000_000).step_by(100));
    limits[limits.partition_point(|kib| !within(*kib, &["--version"]).status.success())]
}

/// The limits also apply to reading, and a failed allocation does not end in a signal.
#[test]
fn a_check_that_meets_a_limit_is_undecided_and_says_which() {
    let folder = store();
    let file = writes(folder.path());
    let args = ["check", "--model", "register", text(&file)];
    for (limit, value) in [("--check-time", "1ms"), ("--check-memory", "1")] {
        let output = whitewater(&[&args[..], &[limit, value]].concat());
        output
            .expect(3)
            .says(&["UNKNOWN: the ", "limit was reached", limit]);
        let output = whitewater(&[&args[..], &[limit, value, "--json"]].concat());
        assert_eq!(output.expect(3).json()["verdict"], "unknown");
    }
    // The history alone exceeds the margin.
    within(own_kib() + 2_000, &args)
        .expect(3)
        .says(&["UNKNOWN: the system refused more memory"]);
}

/// Goal: a check needs no second thread. Method: ask for stacks that no system grants.
#[test]
fn a_check_goes_on_without_threads() {
    let folder = store();
    let (edn, binary) = (writes(folder.path()), folder.path().join("history.bin"));
    whitewater(&["convert", text(&edn), text(&binary)]).expect(0);
    for file in [&edn, &binary] {
        let mut check = command(&["check", "--model", "register", text(file)]);
        check.env("RUST_MIN_STACK", (1_u64 << 60).to_string());
        let output = Running::start(check).finish();
        output.expect(0).says(&["50000 operations"]);
    }
}

/// Goal: a thread that gets its stack but no signal stack does not abort the check. Method: try every
/// third page around the limit at which the watchdog's stack of 2 MiB starts to fit.
#[test]
#[ignore = "slow, in CI"]
fn a_thread_that_barely_fits_is_no_panic() {
    let folder = store();
    let file = history(
        folder.path(),
        [("read", "nil".to_owned(), "nil".to_owned())].into_iter(),
    );
    let args = [
        "check",
        "--model",
        "register",
        "--check-time",
        "1m",
        text(&file),
    ];
    let own = own_kib();
    for kib in (own + 1_500..own + 3_500).step_by(12) {
        let output = within(kib, &args);
        let code = if output.status.success() { 0 } else { 3 };
        output.expect(code);
    }
}

/// Goal: cross-checks, the explanation and the weaker guarantees fit into the memory that is left.
/// Method: a stale read of a large set. Each search stores one copy of the set per add.
#[test]
fn optional_work_fits_into_the_address_space() {
    let folder = store();
    let add = |value: u64| ("add", value.to_string(), value.to_string());
    let all_but_last = format!("{:?}", Vec::from_iter(0..1_999));
    let read = ("read", "nil".to_owned(), all_but_last);
    let file = history(folder.path(), (0..2_000).map(add).chain([read]));
    within(
        own_kib() + 30_000,
        &["check", "--model", "set", text(&file)],
    )
    .expect(1)
    .says(&["INVALID: ", "these 2 operations contradict each other"]);
}

/// Goal: a violation is reported even if the memory runs out afterwards. Method: `--check` copies
/// the long values of failed writes, which the model before it skips.
#[test]
#[ignore = "slow, in CI"]
fn a_violation_outlasts_a_lack_of_memory() {
    let folder = store();
    let long = "0 ".repeat(1_000);
    let event = |kind| format!("{{:type :{kind}, :f :write, :value [{long}], :process 1}}\n");
    let failed = (event("invoke") + &event("fail")).repeat(2_000);
    let read = ("read", "nil".to_owned(), "-1".to_owned());
    let file = history(folder.path(), [read].into_iter());
    fs::write(&file, failed + &fs::read_to_string(&file).unwrap()).unwrap();
    let args = [
        "check",
        text(&file),
        "--model",
        "register",
        "--check",
        "unique-ids",
    ];
    let own = own_kib();
    let mut outputs = (1..40).map(|step| within(own + 3_000 * step, &args));
    let first = outputs.find(|output| output.status.code() != Some(3));
    first.unwrap().expect(1).says(&[
        "INVALID: a violation was found, but not explained: the system refused more memory",
    ]);
}
