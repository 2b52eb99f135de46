//! A crash is a failure with a name, unless it names a fault's error or the definition tolerates it.

use crate::disks::has_disks;
use crate::support::flawed_store::{DEFINITION, FlawedStore, KILL, KILL_AND_END};
use crate::support::{only_run, text, there_is};

const CRASH: &str = "IndexError: no entry N, at load";

#[test]
#[ignore = "slow, in CI"]
fn a_crash_is_known_by_its_message_and_its_frame() {
    if !there_is("python3", "--version") {
        return;
    }
    let store = FlawedStore::new(DEFINITION, KILL_AND_END);
    store.campaign_says("", "crashes-once", CRASH).expect(1);
    let against = " --against crashes-once";
    let (new, known, quiet) = ("NEW IndexError", "KNOWN IndexError", "QUIET IndexError");
    store
        .campaign_says(against, "crashes-elsewhere", CRASH)
        .expect(1)
        .says(&[new, quiet]);
    store
        .campaign_says(against, "cannot-start", CRASH)
        .expect(1)
        .says(&[known]);
    let without_kills =
        "campaign --system ./flawed.toml --faults none --runs 1 --run-time 1s --rate 200";
    let output = store.whitewater(&format!("{without_kills}{against}"));
    output.says(&["NOTRUN IndexError", "its faults were not tried: kill"]);
}

#[test]
#[ignore = "slow, in CI"]
fn a_node_that_cannot_start_ends_the_run() {
    if !there_is("python3", "--version") {
        return;
    }
    let store = FlawedStore::new(DEFINITION, KILL);
    // The test would time out long before the run's end.
    let output = store.test("run --time 1h --recovery-limit 1s", "cannot-start");
    let texts = [
        "INVALID: n1 crashed: IndexError: no entry",
        "n1 cannot start again",
    ];
    output.expect(1).says(&texts);
    let run = only_run(&store.0.path().join("runs"));
    store
        .whitewater(&format!("check {}", text(&run)))
        .expect(1)
        .says(&texts);
}

#[test]
#[ignore = "slow, in CI"]
fn what_is_tolerated_or_caught_is_counted() {
    if !there_is("python3", "--version") {
        return;
    }
    for (field, flaw, text, standing) in [
        (
            "crashes.tolerate = ['no entry']",
            "crashes-once",
            CRASH,
            "tolerated by the definition",
        ),
        (
            "",
            "recovers",
            "panic: no leader, at main",
            "reported without an unexpected exit",
        ),
    ] {
        let store = FlawedStore::new(&format!("{DEFINITION}{field}"), KILL_AND_END);
        store
            .campaign_says("", flaw, text)
            .expect(0)
            .says(&[&format!("{standing}, 1 time: {text}")]);
    }
}

/// Runs the store, and again with the line that the verdict has printed in its definition.
fn fails_until_declared(field: &str, fault: &str, flaw: &str, code: i32, headline: &str) {
    let definition = format!("{DEFINITION}{field}\n");
    let run = |definition: &str| FlawedStore::new(definition, fault).test("run --time 60s", flaw);
    let output = run(&definition).expect(code);
    let output = output.says(&[headline]);
    let mut lines = output.stdout.lines().map(str::trim);
    let line = lines.find(|line| line.starts_with("crashes.tolerate = "));
    run(&(definition + line.unwrap()))
        .expect(0)
        .says(&["tolerated by the definition"]);
}

#[test]
#[ignore = "slow, in CI"]
fn a_crash_counts_although_the_node_goes_on() {
    if !there_is("python3", "--version") {
        return;
    }
    let policy = "node.restart.when = 'on-failure'";
    for (field, flaw, headline) in [
        (policy, "crashes-once", "INVALID: n1 crashed: IndexError"),
        ("", "loses-a-thread", "INVALID: n1 reported IndexError"),
        ("", "races", "INVALID: n1 reported DATA RACE"),
    ] {
        fails_until_declared(field, KILL_AND_END, flaw, 1, headline);
    }
}

#[test]
#[ignore = "slow, in CI"]
fn a_disk_fault_excuses_only_a_panic_that_names_its_error() {
    if !there_is("python3", "--version") || !has_disks() {
        return;
    }
    let fault = "fault = 'io-error'\noperation = 'write'\nafter = ['100 ok operations']\nfor = '1s'\nends_run = true";
    fails_until_declared("", fault, "panics", 3, "UNKNOWN: n1 crashed: panic");
    let store = FlawedStore::new(DEFINITION, fault);
    let panic = "panic: cannot write the journal";
    store
        .campaign_says("", "none", panic)
        .expect(0)
        .says(&["tolerated under a fault"]);
    store
        .test("run --time 60s", "segfaults")
        .expect(1)
        .says(&["INVALID: n1 crashed: SIGSEGV"]);
}

#[test]
#[ignore = "slow, in CI"]
fn a_requested_shutdown_justifies_no_memory_error() {
    if there_is("python3", "--version") {
        let store = FlawedStore::new(DEFINITION, &KILL.replace("kill", "restart"));
        store
            .test("run --time 2s", "segfaults")
            .expect(1)
            .says(&["INVALID: n1 crashed: SIGSEGV"]);
    }
}
