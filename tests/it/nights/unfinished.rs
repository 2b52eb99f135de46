//! A night that did not end is never green.

use std::fs;
use std::path::Path;

use nix::sys::signal::Signal;

use super::{sh, start};
use crate::support::{cluster_lock, eventually, processes_with, read_json, store};

const YESTERDAY: &str = "echo '<testsuites errors=\"0\"/>' > real.xml; ln -sf real.xml j.xml; echo '## Whitewater: valid' > s.md";

#[track_caller]
fn assert_not_green(folder: &Path) {
    let [xml, page] = ["j.xml", "s.md"].map(|it| fs::read_to_string(folder.join(it)).unwrap());
    assert!(xml.contains("<error"), "{xml}");
    assert!(page.starts_with("## Whitewater: unknown"), "{page}");
}

#[test]
fn a_command_without_a_result_withdraws_yesterdays_reports() {
    let store = store();
    for command in [
        "campaign missing.toml --junit j.xml --summary s.md",
        "campaign c.toml",
        "merge nowhere --junit j.xml --summary s.md",
    ] {
        let file = "junit = 'j.xml'\nsummary = 's.md'\nsystem = 'nosuch'";
        fs::write(store.path().join("c.toml"), file).unwrap();
        sh(store.path(), &format!("{YESTERDAY}; whitewater {command}")).expect(2);
        assert_not_green(store.path());
    }
    for command in ["zoo", "known"] {
        let line = format!("{YESTERDAY}; whitewater {command} nosuch --junit j.xml || cat j.xml");
        sh(store.path(), &line).says(&["<error"]);
    }
}

#[test]
#[ignore = "slow"]
fn a_stopped_or_killed_shard_is_not_green() {
    let (_lock, store) = (cluster_lock(), store());
    let here = store.path();
    let line = format!(
        "{YESTERDAY}; exec whitewater campaign --time 4h --jobs 1 --fixed --nodes 1 --faults none --run-time 1s \
         --seed 7 --shard 1/2 --undecided 100% --junit j.xml --summary s.md"
    );
    for signal in [Signal::SIGTERM, Signal::SIGKILL] {
        let mut running = start(here, &line);
        running.await_said(": valid\n");
        running.signal(signal);
        let output = running.finish();
        match signal {
            Signal::SIGTERM => output.expect(4).says(&["has not ended"]),
            _ => output.says(&["resuming"]),
        };
        assert_not_green(here);
        let summary = read_json(&here.join("runs/campaign-7/campaign.json"));
        assert_eq!(
            [&summary["verdict"], &summary["exit"]],
            ["unknown", "not-run"]
        );
    }
    eventually("the end of the run", || processes_with(here).is_empty());
}

/// The program is a script, so its checksum says nothing of the file `flaw` that it reads.
#[test]
#[ignore = "slow, in CI"]
fn a_campaign_of_another_program_resumes_only_on_request_and_counts_its_killed_runs() {
    let (_lock, store) = (cluster_lock(), store());
    let here = store.path();
    let node = r#"printf '#!/bin/sh\nexec %s raft-kv "$@" $(cat %s/flaw)\n' "$(command -v whitewater)" "$PWD" > node
        chmod +x node; echo --bug position-of-key > flaw"#;
    sh(here, node).expect(0);
    let line = "whitewater campaign --binary ./node --seed 1 --runs 1 --fixed --nodes 3 --faults none \
                --clients 4 --run-time 3s --explain 0%";
    sh(here, line).expect(1);
    // This leaves what a kill just before the run's end would.
    let file = here.join("runs/campaign-1/campaign.json");
    let mut killed = read_json(&file);
    for list in ["runs", "groups", "failures"] {
        killed[list] = serde_json::json!([]);
    }
    killed["unfinished"] = true.into();
    fs::write(&file, killed.to_string()).unwrap();
    sh(here, "rm runs/campaign-1/*/report.html; : > flaw").expect(0);
    sh(here, line)
        .expect(0)
        .says(&["starting anew", "--resume"]);
    (sh(here, &format!("{line} --resume")).expect(1)).says(&["resuming", "1 valid", "1 invalid"]);
}

#[test]
fn a_campaign_knows_what_the_machine_refuses_before_any_run_has_ended() {
    let (_lock, store) = (cluster_lock(), store());
    let here = store.path();
    // Its node never gets ready, so no run ends.
    let line = r#"printf '#!/bin/sh\n[ "$1" = --version ] || exec sleep 600\n' > node; chmod +x node
        exec whitewater campaign --binary ./node --plain --seed 1 --jobs 1"#;
    let (running, file) = (
        start(here, line),
        here.join("runs/campaign-1/campaign.json"),
    );
    let refuses = |kind: &str| {
        let summary = read_json(&file);
        let mut refused = summary["scope"].as_object().unwrap().values();
        let refused = refused.next().unwrap()["unavailable"].as_array();
        refused.is_some_and(|all| all.iter().any(|it| it["kind"] == kind))
    };
    eventually("the refusals", || file.exists() && refuses("power-loss"));
    running.signal(Signal::SIGKILL);
    running.finish();
    assert!(!refuses("kill"));
    assert_eq!(read_json(&file)["runs"], serde_json::json!([]));
    sh(here, "whitewater merge runs/campaign-1 --out all")
        .says(&["unavailable, and so not tried: crash-point"]);
    eventually("the end of the run", || processes_with(here).is_empty());
}
