//! What a failure prints without `--details`.

use std::fs;

use crate::support::{Output, Running, cluster_lock, command, store, text};

fn by_default(words: &str, path: &std::path::Path) -> Output {
    let mut command = command(&Vec::from_iter(words.split(' ').chain([text(path)])));
    command.env_remove("WHITEWATER_DETAILS");
    Running::start(command).finish().expect(1)
}

/// Each transaction misses the append of the next, around a ring.
fn ring(length: usize) -> String {
    let events = [("invoke", "nil"), ("ok", "[]")].into_iter().flat_map(|(phase, read)| {
        (0..length).map(move |own| {
            let next = (own + 1) % length;
            format!("{{:process {own} :type :{phase} :f :txn :value [[:r {next} {read}] [:append {own} 1]]}}\n")
        })
    });
    events.collect()
}

#[test]
fn a_cycle_that_is_listed_in_part_says_so() {
    let here = store();
    let file = here.path().join("cycle.edn");
    for (length, heading) in [
        (10, "shown by 10 transactions:"),
        (
            12,
            "shown by a longer cycle that begins with these 10 transactions:",
        ),
    ] {
        fs::write(&file, ring(length)).unwrap();
        by_default("check --check list-append", &file).says(&[heading]);
    }
}

#[test]
fn a_long_proof_is_shortened_unless_details_are_asked_for() {
    let here = store();
    let file = here.path().join("cycle.edn");
    fs::write(&file, ring(10)).unwrap();
    let brief = by_default("check --check list-append", &file);
    assert!(brief.stdout.lines().count() <= 35, "{brief}");
    brief.says(&["Why:", " more\n", "list-append      invalid", "--details"]);
    let whole = by_default("check --details --check list-append", &file);
    assert_eq!(whole.stdout.matches(", committed").count(), 10, "{whole}");
}

#[test]
fn a_failed_run_and_a_failed_campaign_end_within_a_screen() {
    let (_lock, here) = (cluster_lock(), store());
    let options = "--nodes 3 --rate 40 --system-option trace=on --bug ack-before-commit --faults none --store";
    let run = by_default(&format!("run --time 10m {options}"), here.path());
    assert!(
        run.stdout.lines().count() <= 33 && !run.stdout.contains("p50"),
        "{run}"
    );
    run.says(&["raft             invalid", "\nagain:  whitewater replay"]);

    let campaign = by_default(
        &format!("campaign --fixed --runs 1 --run-time 1m --explain 0% {options}"),
        here.path(),
    );
    let (table, ending) = campaign.stdout.split_once("\n\n").unwrap();
    assert!(
        table.starts_with("seed        verdict") && ending.lines().count() <= 35,
        "{campaign}"
    );
    let after = |label| {
        ending
            .lines()
            .find_map(|line| line.strip_prefix(label))
            .unwrap()
    };
    assert!(fs::exists(after("       again: whitewater replay ")).unwrap());
    assert!(
        fs::read_to_string(after("details:  "))
            .unwrap()
            .contains(after("NEW"))
    );
}

#[test]
fn a_failed_raft_trace_fits_a_screen_and_keeps_its_hint() {
    let here = store();
    for node in 0..8 {
        // Long names make the lines about the events and the faulty lines wrap.
        let file = here.path().join(format!("{}{node}.jsonl", "n".repeat(150)));
        let leads = format!(r#"{{"node":{node},"event":"role","role":"leader","term":5}}"#);
        let misspelt = format!(r#"{{"node":{node},"event":"role","role":"follower","trem":6}}"#);
        fs::write(file, format!("{leads}\n{misspelt}\n")).unwrap();
    }
    let brief = by_default("check --raft-trace", here.path());
    assert!(brief.stdout.lines().count() <= 35, "{brief}");
    brief.says(&["both led term 5", " more\n", "hint: if these", "--details"]);
    let whole = by_default("check --details --raft-trace", here.path());
    assert!(whole.stdout.lines().count() > 35, "{whole}");
    whole.says(&["not checked without `read`"]);
}
