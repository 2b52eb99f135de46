//! A crash is a failure with a name, unless a fault, a pattern or a restart policy covers it.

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
fn what_is_tolerated_or_outlived_is_counted() {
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
            "node.restart.when = 'on-failure'",
            "crashes-once",
            CRASH,
            "tolerated by the restart policy",
        ),
        (
            "",
            "races",
            "DATA RACE, at main",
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

#[test]
#[ignore = "slow, in CI"]
fn a_disk_fault_justifies_a_panic_but_no_memory_error() {
    if !there_is("python3", "--version") || !has_disks() {
        return;
    }
    let store = FlawedStore::new(
        DEFINITION,
        "fault = 'io-error'\noperation = 'write'\nafter = ['100 ok operations']\nfor = '1s'\nends_run = true",
    );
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
