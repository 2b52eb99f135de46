//! What a release has stored keeps opening. `tests/released/` has an archive for each release.
//!
//! To make one, copy the release's executable into `/tmp/release-X.Y.Z` and run these commands there,
//! with `PATH=/usr/bin:/bin`. The paths matter, because the stored files record them.
//!
//! ```sh
//! bug="--nodes 3 --rate 50 --seed 1 --bug stale-read --scenarios deposed-leader"
//! ./whitewater run --nodes 3 --rate 20 --seed 1 --time 5s --system-option trace=on
//! ./whitewater run $bug --deterministic --time 1s --test-count 20 --history-format binary --system-option trace=on
//! ./whitewater rewind RUN-DIR --moments 3 --seeds 2
//! ./whitewater explain RUN-DIR --times 2 --time 1m
//! ./whitewater campaign $bug --run-time 2s --runs 3 --replays 1 --jobs 1
//! printf '[[accepted]]\nsymptom = "stale-read"\nreason = "Reads are local."\n' > accepted.toml
//! ./whitewater run --nodes 3 --rate 50 --seed 1 --bug follower-read --faults partition --time 5s --accepted accepted.toml
//! ```
//!
//! Name the four resulting directories `run`, `deterministic`, `campaign` and `accepted`, pack them
//! with `accepted.toml` into `tests/released/X.Y.Z.tar.gz`, and add the version below.
//! `serve` must allow the script of its reports: add that to `RELEASED_SCRIPTS`.

use std::fs::{self, File};
use std::path::Path;

use flate2::read::GzDecoder;
use serde_json::{Value, json};
use tempfile::TempDir;

use crate::deterministic;
use crate::support::{cluster_lock, only_run, read_json, runs, store, text, whitewater};

pub(crate) const RELEASES: [&str; 4] = ["0.1.2", "0.1.3", "0.1.4", "0.1.5"];

/// These also stored Raft traces, minimal plans and accepted problems.
const RELEASES_WITH_TRACES: &[&str] = RELEASES.split_at(1).1;

/// Returns a store with the release's `run`, `deterministic` and `campaign`.
pub(crate) fn unpacked(release: &str) -> TempDir {
    let archive = format!(
        "{}/tests/released/{release}.tar.gz",
        env!("CARGO_MANIFEST_DIR")
    );
    let mut archive = tar::Archive::new(GzDecoder::new(File::open(archive).unwrap()));
    let store = store();
    archive.unpack(store.path()).unwrap();
    store
}

/// Asserts that `now` has all that was stored, except the `free` fields. It may have more fields.
fn assert_kept(stored: &Value, now: &Value, free: &[&str], place: &str) {
    match stored {
        Value::Object(fields) => {
            for (key, field) in fields
                .iter()
                .filter(|(key, _)| !free.contains(&key.as_str()))
            {
                assert_kept(field, &now[key], free, &format!("{place}.{key}"));
            }
        }
        Value::Array(items) => {
            assert_eq!(now.as_array().map(Vec::len), Some(items.len()), "{place}");
            for (at, item) in items.iter().enumerate() {
                assert_kept(item, &now[at], free, &format!("{place}.{at}"));
            }
        }
        _ => assert_eq!(stored, now, "{place}"),
    }
}

/// Returns the conclusions of a verdict, without the wording, which may change.
fn conclusions(verdict: &Value) -> Value {
    let checks = verdict["checks"].as_array().unwrap().iter();
    let checks = checks.map(|check| {
        (
            check["name"].as_str().unwrap(),
            check["verdict"].as_str().unwrap(),
        )
    });
    // The one stored run of this name blamed a clock jump for the bug `stale-read`.
    let cause = verdict["causes"][0]["name"]
        .as_str()
        .map(|name| name.replace("clock-fault", "deposed-leader"));
    json!({
        "verdict": verdict["verdict"],
        "operations": verdict["operations"],
        "cause": cause,
        "checks": Value::from_iter(checks),
    })
}

#[test]
fn stored_runs_are_listed_and_keep_their_verdicts_and_their_reports() {
    let section = regex::Regex::new(r#"<section[^>]* (id="[^"]+")"#).unwrap();
    for store in RELEASES.map(unpacked) {
        let listed = whitewater(&["runs", "--store", text(store.path())]).expect(0);
        let mut all = runs(&store.path().join("campaign"));
        all.retain(|run| run.is_dir());
        assert!(!all.is_empty());
        all.extend(["run", "deterministic"].map(|name| store.path().join(name)));
        for run in all {
            let (stored, page) = (read_json(&run.join("verdict.json")), run.join("again.html"));
            let row = listed.stdout.lines().find(|row| row.ends_with(text(&run)));
            assert_eq!(row.unwrap().split(' ').next(), stored["verdict"].as_str());

            let now = whitewater(&["check", text(&run), "--json", "--report", text(&page)]).json();
            assert_kept(&conclusions(&stored), &conclusions(&now), &[], text(&run));

            // A report silently leaves out the section of a file that it cannot read.
            let [old, new] =
                [run.join("report.html"), page].map(|page| fs::read_to_string(page).unwrap());
            assert!(section.is_match(&old));
            for found in section.captures_iter(&old) {
                assert!(new.contains(&found[1]), "{run:?}: {}", &found[1]);
            }
        }
    }
}

#[test]
#[ignore = "slow, in CI"]
fn a_stored_deterministic_run_is_replayed_with_its_plan_and_compared() {
    if !deterministic::is_possible() {
        return;
    }
    let _lock = cluster_lock();
    let plan = |run: &Path| -> Value {
        toml::from_str(&fs::read_to_string(run.join("plan.toml")).unwrap()).unwrap()
    };
    for store in RELEASES.map(unpacked) {
        let [run, again] = ["deterministic", "again"].map(|name| store.path().join(name));
        let replayed = whitewater(&["replay", text(&run), "--json", "--store", text(&again)]);
        // A seed belongs to one build, so the comparison may go either way.
        assert!(
            conclusions(&replayed.json())["checks"]["replay"].is_string(),
            "{replayed}"
        );
        assert_kept(&plan(&run), &plan(&only_run(&again)), &[], "plan");
    }
}

#[test]
fn stored_traces_and_accepted_problems_keep_their_verdicts() {
    for store in RELEASES_WITH_TRACES.iter().copied().map(unpacked) {
        let [valid, invalid, accepted] =
            ["run", "deterministic", "accepted"].map(|name| store.path().join(name));
        whitewater(&["check", "--raft-trace", text(&valid)]).expect(0);
        let broken = whitewater(&["check", "--raft-trace", text(&invalid), "--json"]).expect(1);
        assert_eq!(broken.json()["violations"][0]["rule"], "read-index");
        whitewater(&["check", text(&accepted)])
            .expect(0)
            .says(&["ACCEPTED", "stale read"]);
    }
}

#[test]
fn a_stored_minimal_plan_still_finds_its_bug() {
    if !deterministic::is_possible() {
        return;
    }
    let _lock = cluster_lock();
    for store in RELEASES_WITH_TRACES.iter().copied().map(unpacked) {
        let [plan, accepted, again] = ["deterministic/minimal.toml", "accepted.toml", "again"]
            .map(|name| store.path().join(name));
        whitewater(&[
            "regress",
            text(&plan),
            "--accepted",
            text(&accepted),
            "--store",
            text(&again),
        ])
        .expect(1)
        .says(&["a read waits for a quorum"]);
    }
}

#[test]
fn a_stored_campaign_is_merged_without_loss_and_serves_as_a_baseline() {
    for store in RELEASES.map(unpacked) {
        let campaign = store.path().join("campaign");
        let merge = |name: &str, more: &[&str]| {
            let out = store.path().join(name);
            let merged =
                whitewater(&[&["merge", text(&campaign), "--out", text(&out)], more].concat());
            assert!(out.join("F1/plan.toml").is_file(), "{merged}");
            read_json(&out.join("campaign.json"))
        };
        let stored = read_json(&campaign.join("campaign.json"));
        let of_the_merge = ["whitewater", "merged", "runs_asked", "folder", "text"];
        assert_kept(&stored, &merge("alone", &[]), &of_the_merge, "campaign");

        let compared = merge("compared", &["--against", text(&campaign)]);
        for failure in compared["failures"].as_array().unwrap() {
            assert_eq!(failure["known"], true, "{failure}");
        }
    }
}
