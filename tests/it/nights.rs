//! The nightly job and the morning after: shards, merge, replay, shrink and bisect.

mod advice;
mod installing;
mod jobs;
mod keeping;
mod outputs;
mod unfinished;

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;
use std::process::Command;

use nix::sys::signal::Signal;
use serde_json::Value;

use crate::support::{Output, Running, cluster_lock, read_json, store, there_is};

/// A campaign that finishes at once and keeps its run folders, because its program is missing.
const QUICK: &str = "whitewater campaign --binary ./none --runs 2";

/// Starts a shell line in a folder, with `whitewater` on the path.
fn start(folder: &Path, line: &str) -> Running {
    let bin = Path::new(env!("CARGO_BIN_EXE_whitewater"))
        .parent()
        .unwrap();
    let mut command = Command::new("sh");
    command
        .args(["-ec", line])
        .current_dir(folder)
        .env_remove("GITHUB_ACTIONS");
    command.env(
        "PATH",
        format!("{}:{}", bin.display(), std::env::var("PATH").unwrap()),
    );
    Running::start(command)
}

#[track_caller]
fn sh(folder: &Path, line: &str) -> Output {
    start(folder, line).finish()
}

fn plans(summary: &Value) -> BTreeSet<String> {
    let runs = summary["runs"].as_array().unwrap().iter();
    runs.map(|run| {
        ["number", "seed", "cell", "settings"]
            .map(|it| run[it].to_string())
            .join(" ")
    })
    .collect()
}

#[test]
#[ignore = "slow, in CI"]
fn any_number_of_shards_makes_the_same_runs() {
    let store = store();
    let here = store.path();
    // Runs without a program fail at once, which is enough to see their plans.
    fs::write(
        here.join("c.toml"),
        "runs = 7\nseed = 3\nbinary = './none'\nworkload = ['kv', 'set']",
    )
    .unwrap();
    // A result changes the plans that follow it, so all runs must begin at once.
    let whole = sh(here, "whitewater campaign c.toml --json --jobs 7")
        .expect(4)
        .json();
    for index in 0..3 {
        sh(here, &format!("JOB_COMPLETION_INDEX={index} whitewater campaign c.toml --shards 3 --jobs 7 --store s{index}")).expect(4);
    }
    sh(
        here,
        "tar czf s1.tgz s1; head -c 100 s1.tgz > cut.tgz; tar cf s2.tar s2",
    )
    .expect(0);
    let mut zip = zip::ZipWriter::new(fs::File::create(here.join("s2.zip")).unwrap());
    zip.start_file("s2.tar", zip::write::SimpleFileOptions::default())
        .unwrap();
    std::io::copy(&mut fs::File::open(here.join("s2.tar")).unwrap(), &mut zip).unwrap();
    zip.finish().unwrap();
    let merged = sh(here, "whitewater merge s0 s1.tgz s2.zip --json")
        .expect(4)
        .json();
    assert_eq!((plans(&merged).len(), plans(&merged)), (7, plans(&whole)));
    assert!(here.join("merged/U7/plan.toml").exists());
    sh(here, "whitewater merge s0 cut.tgz s2").expect(4).says(&[
        "shard 1/3 is missing",
        "failed to read cut.tgz",
        "merged-2",
    ]);
    sh(here, "whitewater merge s0 s9")
        .expect(2)
        .says(&["failed to read s9"]);
    sh(here, "whitewater merge merged")
        .expect(2)
        .says(&["nothing to merge"]);
}

#[test]
#[ignore = "slow, in CI"]
fn yesterdays_shard_does_not_stand_in_for_tonights() {
    let store = store();
    let nights = format!(
        "for it in '10 --label v1 --shard 1/2' '10 --label=v1 --shard 2/2 --jobs 2' '11 --label v2 --shard 1/2'
         do {QUICK} --seed $it || true; done; whitewater merge runs --json"
    );
    sh(store.path(), &nights).expect(4);
    let problems = read_json(&store.path().join("merged/campaign.json"))["problems"].take();
    let problem = problems[0].as_str().unwrap();
    assert!(
        problems[1].is_null()
            && problem.starts_with("shard 2/2 is missing in the campaign of ")
            && problem.ends_with("(seed 11; label v2; version v2)"),
        "{problems}"
    );
}

#[test]
#[ignore = "slow"]
fn a_campaign_whose_time_held_one_run_is_undecided() {
    let (_lock, store) = (cluster_lock(), store());
    // The first run needs ten seconds more than its length and a second one five, so only one fits.
    // Its few scenarios cannot exercise half the kinds of `hostile`.
    let line = "whitewater campaign --time 18s --run-time 7s --election-timeout 1s --jobs 1 --seed 1 --nodes 3 --profile hostile --json";
    let summary = sh(store.path(), line).json();
    let untried = summary["untried"].as_object().unwrap().values().next();
    assert_eq!(untried.unwrap()["allowed_percent"], 50, "{summary}");
    assert_ne!(summary["exit"], "valid", "{summary}");
}

#[test]
#[ignore = "slow"]
fn a_killed_campaign_resumes() {
    let (_lock, store) = (cluster_lock(), store());
    let line = "exec whitewater campaign --runs 3 --jobs 1 --fixed --nodes 1 --faults none --run-time 1s --json";
    let mut running = start(store.path(), line);
    running.await_said(": valid\n");
    running.signal(Signal::SIGKILL);
    running.finish();
    let before = sh(store.path(), "cat runs/*/campaign.json").json();
    let after = sh(store.path(), line).expect(0).says(&["resuming"]).json();
    assert_eq!(
        (plans(&after).len(), &after["runs"][0], &after["seed"]),
        (3, &before["runs"][0], &before["seed"])
    );
    assert!(after["runs"][2]["load_percent"].is_u64() && after["unfinished"] == false);
}

#[test]
#[ignore = "slow"]
fn a_nightly_failure_is_merged_shrunk_and_bisected() {
    if !there_is("parallel", "--version") || !there_is("git", "--version") {
        return;
    }
    let (_lock, store) = (cluster_lock(), store());
    let here = store.path();
    // Four commits: the second does not build, and the last has the bug.
    let history = r#"git init -q; for version in 1 2 3 '4 --bug position-of-key'; do
        printf '#!/bin/sh\nexec %s raft-kv "$@" %s\n#%s\n' "$(command -v whitewater)" "${version#?}" "$version" > source
        git add source; git -c user.name=a -c user.email=a@example.org commit -qm "$version"; done; install source node"#;
    sh(here, history).expect(0);
    let campaign = "binary = './node'\nruns = 2\nreplays = 1\nexplain = '0%'\nfixed = true\nnodes = 3\nclients = 4\nfaults = 'none'\nrun-time = '1s'";
    fs::write(here.join("nightly.toml"), campaign).unwrap();
    sh(
        here,
        "whitewater campaign nightly.toml --emit parallel --shards 2 > job; sh job 7",
    )
    .expect(1)
    .says(&["shard 2/2: 1 runs", "NEW "]);
    let summary = fs::read_to_string(here.join("runs/night-7/merged/summary.txt")).unwrap();
    assert!(summary.contains("1 of 1 replays"), "{summary}");
    sh(here, "GITHUB_ACTIONS=true whitewater merge runs/night-7/shards --against runs/night-7/merged --summary s.md").expect(1).says(&["::warning title=KNOWN", "merged/F1"]);
    assert!(
        fs::read_to_string(here.join("s.md"))
            .unwrap()
            .contains("**KNOWN**")
    );
    for (report, folder) in [
        ("s.md", "F1"),
        ("merged/junit.xml", "F1"),
        ("merged/F1/verdict.json", "merged/F1"),
    ] {
        let text = fs::read_to_string(here.join(report)).unwrap();
        assert!(
            text.contains(&format!("whitewater replay {folder}")) && !text.contains("replay runs/"),
            "{report}"
        );
    }
    let xml = fs::read_to_string(here.join("merged/junit.xml")).unwrap();
    let tag = |name| xml.lines().find(|line| line.contains(name)).unwrap();
    assert!(
        !tag("<testsuites ").contains("skipped") && tag("<testsuite ").contains(" time="),
        "{xml}"
    );
    assert_eq!(
        read_json(&here.join("merged/F1/verdict.json"))["verdict"],
        "invalid"
    );

    sh(here, "whitewater replay merged/F1 --times 2 --jobs 2")
        .expect(1)
        .says(&["invalid 2 of 2 (100 %, 95 % interval 34 to 100 %)"]);
    sh(here, "whitewater shrink merged/F1 --times 2 --jobs 2")
        .expect(0)
        .says(&["4 clients to 2", "merged/F1/shrunk.toml"]);
    let head = sh(here, "git rev-parse --short HEAD").stdout;
    sh(here, "whitewater bisect merged/F1/shrunk.toml --good HEAD~3 --build '! grep ^#2 source && install source node' --times 4 --jobs 2")
        .expect(0)
        .says(&["skipped: the build failed", &format!("first bad: {} (0 of ", head.trim())]);
    sh(
        here,
        "whitewater bisect merged/F1 --binaries node node --times 1",
    )
    .expect(3)
    .says(&["node fails too"]);
}
