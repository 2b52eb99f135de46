//! The page of a night, and nights in `runs` and `serve`.

use std::fs;
use std::path::Path;

use serde_json::json;

use super::shows;
use crate::browser::Browser;
use crate::serve::Server;
use crate::support::{command, store, text, whitewater};

/// Writes a shard of the night of that day, with a valid run and an invalid one for each cause.
pub(crate) fn shard(store: &Path, day: u64, index: u64, causes: &[&str]) {
    let folder = store.join(format!("{day}/campaign-{day}-{index}"));
    fs::create_dir_all(&folder).unwrap();
    let run = |seed: u64, verdict: &str| {
        json!({ "seed": seed, "cell": "db/kv", "system": "db", "workload": "kv", "verdict": verdict,
            "operations": 5, "elapsed_ms": 1, "exercised": ["kill"], "scenarios": ["failover"],
            "reached": [false], "began": format!("2026-01-{day}T0{seed}:00:00Z") })
    };
    let (mut runs, mut failures) = (vec![run(0, "valid")], Vec::new());
    for (seed, cause) in (2 * index..).zip(causes) {
        let kept = folder.join(format!("202601{day}-0{seed}0000-kv-{seed}"));
        fs::create_dir(&kept).unwrap();
        let verdict = json!({ "verdict": "invalid", "causes": [{ "name": cause }] });
        for (name, text) in [
            ("plan.toml", ""),
            ("report.html", cause),
            ("verdict.json", &verdict.to_string()),
        ] {
            fs::write(kept.join(name), text).unwrap();
        }
        let signature = json!({ "system": "db", "workload": "kv", "pattern": format!("<b>{cause}"), "cause": cause });
        let (date, rate) = (format!("2026-01-{day}"), json!({ "failed": 1, "runs": 2 }));
        failures.push(
            json!({ "signature": signature, "known": false, "since": date, "last_seen": date,
            "cells": [], "rate": rate, "replays": rate, "folder": kept, "text": "its <i>report" }),
        );
        let mut run = run(seed, "invalid");
        (run["signature"], run["folder"]) = (signature, json!(kept));
        runs.push(run);
    }
    let summary = json!({
        "version": 1, "began": format!("2026-01-{day}T00:0{index}:00Z"), "verdict": "invalid", "exit": "violation",
        "seed": day, "shard": format!("{index}/2"), "runs_asked": 9, "operations": 9, "elapsed_ms": 61_000,
        "cells": [{ "name": "db/kv", "system": "db", "version": format!("v{day}"), "weight": 1, "options": [] }],
        "untried": { "db/kv": { "scenarios": ["split-vote"], "faults": ["pause"] } },
        "inside": { "db/kv": { "assertions": { "a snapshot": 2, "a merge": 0 } } },
        "failures": failures, "runs": runs,
    });
    fs::write(folder.join("campaign.json"), summary.to_string()).unwrap();
}

/// Writes two nights of two shards each. Only the second is merged.
pub(crate) fn two_nights(store: &Path) {
    shard(store, 10, 1, &["restart"]);
    shard(store, 10, 2, &["race"]);
    shard(store, 11, 1, &["restart"]);
    shard(store, 11, 2, &["power-loss", "restart"]);
    let merge = command(&["merge", "11", "--against", "10"])
        .current_dir(store)
        .output()
        .unwrap();
    assert!(
        String::from_utf8_lossy(&merge.stdout).contains("merged/report.html"),
        "{merge:?}"
    );
}

#[track_caller]
fn assert_fits_a_phone(browser: &mut Browser, selector: &str) {
    let size = json!({ "width": 390, "height": 800, "deviceScaleFactor": 1, "mobile": false });
    browser.call("Emulation.setDeviceMetricsOverride", size);
    let edges = format!(
        "[...document.querySelectorAll({selector:?})].map((it) => it.getBoundingClientRect().right)"
    );
    let widest = browser.eval(&format!("Math.max(document.body.scrollWidth, ...{edges})"));
    assert!(widest.as_f64().unwrap() <= 390.0, "{widest}");
}

#[test]
fn the_page_of_a_merge_has_its_failures_its_coverage_and_its_shards() {
    let (store, Some(mut browser)) = (store(), Browser::start()) else {
        return;
    };
    two_nights(store.path());
    let moved = store.path().join("moved");
    fs::rename(store.path().join("merged"), &moved).unwrap();
    browser.open(&moved.join("report.html"), "");
    shows(
        &mut browser,
        &[
            ("h1", "db v11 invalid"),
            ("#outcome", "3 problems: 1 NEW, 1 KNOWN, 1 QUIET"),
            ("#totals", "compared with db v10 of 2026-01-10 00:01"),
            ("#open", "NEW <b>power-loss 1 of 5 runs of db/kv"),
            (
                "#open",
                "KNOWN <b>restart 2 of 5 runs of db/kv; since 2026-01-10",
            ),
            ("#open .command", "whitewater replay F1"),
            ("#open .text", "its <i>report"),
            ("#closed", "QUIET <b>race last seen 2026-01-10"),
            ("#effort", "1 of 2 fault types took effect"),
            ("#step", "Fix the first problem"),
            (
                "#coverage",
                "faults exercised, 1 of 2kill ×5 faults never exercisedpause",
            ),
            (
                "#coverage",
                "1 of 2failover ×5 scenarios never runsplit-vote",
            ),
            ("#coverage", "leader-changed (5 attempts)"),
            (
                "#coverage",
                r#""a snapshot" ×4 assertions never reached"a merge""#,
            ),
            (
                "#shards",
                "2/2 3 runs in 1m 1s, 2 invalid began 2026-01-11 00:02",
            ),
        ],
    );
    assert_fits_a_phone(&mut browser, "#open a, .command, #outcome, #runs li");
    browser.follow("#open a");
    browser.until("location.pathname.endsWith('/moved/F1/report.html') && document.body?.textContent === 'power-loss'");
}

#[test]
fn runs_lists_campaigns_and_their_runs_at_the_time_when_they_ran() {
    let store = store();
    two_nights(store.path());
    let listed = whitewater(&[
        "runs",
        "--store",
        text(store.path()),
        "--cause",
        "power-loss",
    ])
    .expect(0);
    let rows = listed
        .stdout
        .lines()
        .filter(|it| it.starts_with("invalid"))
        .map(|row| {
            let cells = Vec::from_iter(row.split_whitespace());
            format!(
                "{} {} {}",
                cells[3],
                cells[8],
                cells[9].strip_prefix(text(store.path())).unwrap()
            )
        });
    let expected = [
        "2026-01-11T04:00:00Z power-loss /merged/F1",
        "2026-01-11T04:00:00Z power-loss /11/campaign-11-2/20260111-040000-kv-4",
        "2026-01-11T00:02:00Z power-loss,restart /11/campaign-11-2",
        "2026-01-11T00:01:00Z power-loss,restart /merged",
    ];
    assert_eq!(Vec::from_iter(rows), expected, "{listed}");
    listed.says(&[
        "shard 2/2 with 3 runs: 2 problems: 2 NEW",
        "merge with 5 runs: 3 problems: 1 NEW, 1 KNOWN, 1 QUIET",
    ]);
}

#[test]
#[ignore = "slow, in CI"]
fn serve_opens_on_the_nights_with_the_history_of_each_failure() {
    let (store, Some(mut browser)) = (store(), Browser::start()) else {
        return;
    };
    two_nights(store.path());
    let (_server, address) =
        Server::start(&["serve", "--port", "0", "--store", text(store.path())]);
    browser.go(&format!("http://{address}/"));
    assert_eq!(
        browser.eval("document.querySelectorAll('#nights .badge').length"),
        2
    );
    shows(
        &mut browser,
        &[
            (
                "#history",
                "NEW <b>power-lossfirst seen 2026-01-11NEW1 of 50",
            ),
            (
                "#history",
                "KNOWN <b>restartfirst seen 2026-01-10KNOWN2 of 5NEW1 of 4",
            ),
            (
                "#history",
                "QUIET <b>racefirst seen 2026-01-10QUIETNEW1 of 4",
            ),
        ],
    );
    assert_fits_a_phone(&mut browser, "#nights li, #entries li");
    // The first night was never merged.
    let night = browser.eval("document.querySelectorAll('#nights a')[1].href");
    browser.go(night.as_str().unwrap());
    shows(
        &mut browser,
        &[("h1", "db v10 invalid"), ("#outcome", "2 NEW")],
    );
    let example = browser.eval("document.querySelector('#open a').href");
    browser.go(example.as_str().unwrap());
    assert_eq!(browser.text("body"), "restart");

    browser.go(night.as_str().unwrap());
    browser.follow("nav a");
    browser.follow("a[href^='?cause=race']");
    assert_eq!(browser.eval("scrollY > 0"), true);
    shows(
        &mut browser,
        &[("#entries", "10/campaign-10-2/ archiveshard 2/2 with 2 runs")],
    );
    assert!(!browser.text("#history").contains("restart"));
}

#[test]
#[ignore = "slow, in CI"]
fn a_filter_outlasts_the_reloads_of_a_live_run() {
    let (store, Some(mut browser)) = (store(), Browser::start()) else {
        return;
    };
    for name in ["live", "dead"] {
        fs::create_dir(store.path().join(name)).unwrap();
        fs::write(store.path().join(name).join("plan.toml"), "").unwrap();
    }
    let claim = fs::File::open(store.path().join("live")).unwrap();
    claim.lock().unwrap();
    let (_server, address) =
        Server::start(&["serve", "--port", "0", "--store", text(store.path())]);
    let url = format!("http://{address}/?verdict=running#entries");
    browser.call("Page.navigate", json!({ "url": url }));
    browser.until("document.querySelector('#entries') !== null");
    fs::write(store.path().join("draft"), "further on").unwrap();
    fs::rename(
        store.path().join("draft"),
        store.path().join("live/progress.txt"),
    )
    .unwrap();
    browser.until(
        "['further on', 'dead/', 'running'].map((it) => document.body?.textContent.includes(it)).join() === 'true,false,true'
         && document.querySelector('[aria-current]').textContent === 'running'",
    );
}
