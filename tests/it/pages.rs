//! What the pages of runs and nights say, in a browser. Their input is written here, so no
//! cluster runs.

mod explorer;
pub(crate) mod nights;

use std::fs;
use std::path::{Path, PathBuf};

use serde_json::{Value, json};

use crate::browser::Browser;
use crate::support::{store, text, whitewater};

/// The events of a history, each at a time in milliseconds.
#[derive(Default)]
struct Events(Vec<(u64, Value)>);

impl Events {
    fn note(&mut self, at_ms: u64, f: &str, value: Value) {
        self.0.push((
            at_ms,
            json!({ "process": "nemesis", "type": "info", "f": f, "value": value }),
        ));
    }

    fn fault(&mut self, id: u64, kind: &str, node: &str, times_ms: [u64; 2]) {
        for (phase, at_ms) in ["inject", "heal"].into_iter().zip(times_ms) {
            self.note(
                at_ms,
                kind,
                json!({ "id": id, "phase": phase, "targets": [node], "effective": true }),
            );
        }
    }

    fn elect(&mut self, at_ms: u64, node: &str, term: u64) {
        self.note(
            at_ms,
            "role",
            json!({ "node": node, "leads": true, "term": term }),
        );
        self.note(at_ms, "leader", json!({ "leader": node, "term": term }));
    }

    /// Adds an operation of 2 ms, written as `process node outcome f value`.
    fn call(&mut self, at_ms: u64, words: &str) {
        let [process, node, outcome, f, value] = Vec::from_iter(words.splitn(5, ' '))[..] else {
            panic!("{words}")
        };
        let value: Value = serde_json::from_str(value).unwrap();
        let asked = if f == "read" {
            Value::Null
        } else {
            value.clone()
        };
        for (at_ms, kind, value) in [(at_ms, "invoke", asked), (at_ms + 2, outcome, value)] {
            let process: u64 = process.parse().unwrap();
            let mut event =
                json!({ "process": process, "type": kind, "f": f, "value": value, "node": node });
            if f != "txn" {
                event["key"] = "k".into();
            }
            self.0.push((at_ms, event));
        }
    }

    /// Writes a run folder of this workload, or else only a history as another tool records it.
    fn write(mut self, folder: &Path, workload: Option<(&str, &str)>) -> PathBuf {
        self.0.sort_by_key(|it| it.0);
        let header = workload.map(|(workload, model)| {
            let plan = format!("[workload]\nname = '{workload}'\n[check]\nmodel = '{model}'");
            fs::write(folder.join("plan.toml"), plan).unwrap();
            json!({ "format": "whitewater-history", "version": 1, "run": {
                "system": "raft-kv", "workload": workload, "model": model, "nodes": ["n1", "n2"],
                "clients": 50, "faults": [], "seed": 1 } })
        });
        let events = self
            .0
            .into_iter()
            .enumerate()
            .map(|(index, (at_ms, mut event))| {
                (event["index"], event["time"]) = (index.into(), (at_ms * 1_000_000).into());
                event
            });
        let lines: String = header
            .into_iter()
            .chain(events)
            .map(|it| format!("{it}\n"))
            .collect();
        let history = folder.join("history.jsonl");
        fs::write(&history, lines).unwrap();
        workload.map_or(history, |_| folder.to_owned())
    }
}

/// Checks an invalid history, and opens its report.
fn open(browser: &mut Browser, source: &Path, report: &Path, options: &[&str]) {
    whitewater(&[&["check", text(source), "--report", text(report)], options].concat()).expect(1);
    browser.open(report, "");
}

#[track_caller]
fn shows(browser: &mut Browser, parts: &[(&str, &str)]) {
    for (selector, part) in parts {
        let shown = browser.text(selector);
        assert!(shown.contains(part), "{part:?} in {selector}: {shown}");
    }
}

/// Returns the name of the colour of a track at a time.
fn colour(browser: &mut Browser, plot: usize, label: &str, at_ms: u64) -> Value {
    browser.eval(&format!(
        "new Promise(requestAnimationFrame).then(() => {{
          const {{ pen, drawn }} = plots[{plot}];
          const y = drawn.find((it) => it.label === {label:?}).y + 3;
          const pixel = pen.context.getImageData(pen.x({at_ms}e3), y, 1, 1).data.slice(0, 3);
          const hex = '#' + [...pixel].map((it) => it.toString(16).padStart(2, 0)).join('');
          return Object.keys(pen.colours).find((name) => pen.colours[name] === hex);
        }})"
    ))
}

/// The leader n1 loses power, and n2 takes over without the last two writes.
fn power_loss() -> Events {
    let mut events = Events::default();
    events.elect(0, "n1", 1);
    for (at_ms, value) in [(100, 1), (200, 2), (300, 3)] {
        events.call(at_ms, &format!("{value} n1 ok write {value}"));
    }
    events.fault(1, "partition", "n2", [350, 3_500]);
    events.fault(2, "power-loss", "n1", [1_000, 2_500]);
    events.call(1_100, "27 n1 info write 9");
    events.note(1_800, "role", json!({ "node": "n1", "silent": "refused" }));
    events.elect(2_000, "n2", 2);
    events.call(3_000, "77 n2 ok read 1");
    events.call(3_600, "4 n2 ok write 4");
    events.note(
        9_000,
        "replicas",
        json!({ "keys": 1, "nodes": ["n1", "n2"] }),
    );
    events.call(9_100, "4 n2 ok read 4");
    events.call(9_200, "5 n1 fail read null");
    events.note(9_900, "disturbance", "none".into());
    events
}

#[test]
fn the_page_of_a_run_tells_what_happened() {
    let (folder, Some(mut browser)) = (store(), Browser::start()) else {
        return;
    };
    let run = power_loss().write(folder.path(), Some(("register", "cas-register")));
    fs::write(
        run.join("programs.json"),
        r#"[{"version": "3.5.1", "used_by": ["node"]}]"#,
    )
    .unwrap();
    fs::create_dir_all(run.join("nodes/n1")).unwrap();
    let log = format!("an early Needle\n{}", "chatter\n".repeat(900));
    fs::write(
        run.join("nodes/n1/stderr.log.times"),
        format!("16 5\n{} 2900\n", log.len()),
    )
    .unwrap();
    fs::write(run.join("nodes/n1/stderr.log"), log).unwrap();
    open(&mut browser, &run, &run.join("report.html"), &[]);
    shows(
        &mut browser,
        &[
            ("#cause", "An answer missed an earlier write"),
            ("#cause", "2.000 s n2 is seen to lead term 2"),
            (".facts", "version3.5.1"),
            (".facts", "faults injectedpartition, power-loss"),
            (".facts", "operations6: 5 ok, 0 fail, 1 infofinal reads2"),
            // The first overwrite, although the counterexample has the last.
            (
                "#violation",
                "from operation 2 (write 1) until operation 4 (write 2)",
            ),
            ("#order svg", "the value is 3"),
            (
                "#operations tbody",
                "2. the value is 2makes the result impossible",
            ),
            ("#selected", "process 77"),
            ("#gap", "2.7 s, from 302.000 ms on"),
            ("table.checks", "in force meanwhile: partition, power-loss"),
        ],
    );
    let badge = "getComputedStyle(document.querySelector('h1 .badge'))";
    assert_eq!(
        browser.eval(&format!("{badge}.color === {badge}.backgroundColor")),
        false
    );
    assert!(!browser.text("main").contains("client 27"));
    assert_eq!(
        browser.eval("plots.flatMap((it) => it.drawn).some((it) => it.label.includes('client'))"),
        false
    );
    assert_eq!(
        browser.eval("document.querySelectorAll('#order .point').length"),
        3
    );

    browser.press("0");
    for (plot, label, at_ms, expected) in [
        (0, "n1", 900, "good"),
        (0, "n1", 1_200, "fault"),
        (0, "power-loss", 1_200, "fault"),
        (1, "ending", 9_800, "final"),
    ] {
        assert_eq!(
            colour(&mut browser, plot, label, at_ms),
            expected,
            "{label} at {at_ms}"
        );
    }
    assert_eq!(browser.eval("operations.at(-1).kind"), "final");

    assert!(!browser.text("#logs tbody").contains("Needle"));
    browser.tab_to("log-search");
    browser.call("Input.insertText", json!({ "text": "needle" }));
    shows(
        &mut browser,
        &[
            ("#logs tbody", "n1/stderr.log:1an early Needle"),
            ("#log-count", "1 to 1 of 1"),
        ],
    );
    let link = browser.eval("document.querySelector('#logs a').pathname");
    assert_eq!(link, text(&run.join("nodes/n1/stderr.log")));
}

#[test]
#[ignore = "slow, in CI"]
fn the_first_view_has_the_election_and_its_fault() {
    let (folder, Some(mut browser)) = (store(), Browser::start()) else {
        return;
    };
    let mut events = Events::default();
    events.elect(0, "n1", 1);
    events.call(100, "1 n1 ok write 1");
    events.fault(1, "kill", "n2", [200, 300]);
    events.fault(2, "partition", "n1", [20_000, 30_000]);
    events.elect(21_000, "n2", 2);
    events.fault(3, "pause", "n2", [24_005, 25_000]);
    events.call(24_000, "2 n2 ok write 2");
    events.call(24_010, "3 n1 ok read 1");
    let run = events.write(folder.path(), Some(("register", "cas-register")));
    open(&mut browser, &run, &run.join("report.html"), &[]);
    assert_eq!(
        browser.eval("[state.from, state.to].map((it) => Math.floor(it / 1e6))"),
        json!([19, 24])
    );
    let in_force = "stale. 20.000 s fault 2: partition of n1 21.000 s n2 is seen to lead";
    shows(&mut browser, &[("#cause", in_force)]);
    browser.eval("document.querySelector('#closer').click()");
    assert_eq!(browser.eval("state.to - state.from < 1e5"), true);
}

#[test]
fn a_violation_without_operations_opens_on_the_time_in_which_it_came_about() {
    let (folder, Some(mut browser)) = (store(), Browser::start()) else {
        return;
    };
    let mut events = Events::default();
    events.call(10_500, "1 n1 ok write 1");
    events.fault(1, "kill", "n1", [11_000, 12_000]);
    events.note(
        30_000,
        "recovery",
        json!({ "limit_ms": 18_000, "took_ms": null }),
    );
    let run = events.write(folder.path(), Some(("register", "cas-register")));
    open(&mut browser, &run, &run.join("report.html"), &[]);
    assert_eq!(
        browser.eval("state.from > 0 && state.from < 10.5e6 && state.to === 30e6"),
        true
    );
}

#[test]
fn a_history_of_another_tool_shows_its_nemesis_and_names_a_lost_update() {
    let (folder, Some(mut browser)) = (store(), Browser::start()) else {
        return;
    };
    let mut events = Events::default();
    events.call(10, "1 n1 ok write 1");
    events.note(20, "start-partition", "majority".into());
    events.call(30, "2 n1 ok cas [1, 2]");
    events.call(40, "3 n2 ok cas [1, 3]");
    let (history, report) = (
        events.write(folder.path(), None),
        folder.path().join("it.html"),
    );
    open(
        &mut browser,
        &history,
        &report,
        &["--model", "cas-register"],
    );
    shows(
        &mut browser,
        &[
            ("header .reason", "lost update"),
            (
                "#counterexample",
                "the nemesis until then: start-partition majority, at 20.000 ms",
            ),
        ],
    );
}

#[test]
fn a_cycle_is_headed_by_its_anomaly_and_drawn_with_its_steps() {
    let (folder, Some(mut browser)) = (store(), Browser::start()) else {
        return;
    };
    let mut events = Events::default();
    events.call(10, r#"1 n1 ok txn [["r", "x", []], ["append", "y", 1]]"#);
    events.call(11, r#"2 n2 ok txn [["r", "y", []], ["append", "x", 1]]"#);
    events.call(20, r#"3 n2 ok txn [["r", "x", [1]], ["r", "y", [1]]]"#);
    let run = events.write(folder.path(), Some(("list-append", "")));
    open(&mut browser, &run, &run.join("report.html"), &[]);
    shows(
        &mut browser,
        &[
            ("#cause", "The transactions show G2-item (write skew)."),
            (
                "#cause",
                "The history violates strict-serializable. The strongest model that holds is strong-snapshot-isolation.",
            ),
            (".cycle svg", "r x []append y 1"),
            (".cycle svg", "1. rw2. rw"),
        ],
    );
    // Each arrow leaves a read, and ends at a write.
    let ends = browser.eval(
        "[...document.querySelectorAll('.cycle .arrow')].flatMap((arrow) => [0, arrow.getTotalLength()].map((length) => {
          const { x, y } = arrow.getPointAtLength(length);
          const touches = (it) => x > it.x && x < it.x + it.width && y > it.y - 1 && y < it.y + it.height + 1;
          return [...document.querySelectorAll('.cycle .cell')].find((it) => touches(it.getBBox())).nextSibling.textContent;
        })).sort()",
    );
    assert_eq!(
        ends,
        json!(["append x 1", "append y 1", "r x []", "r y []"])
    );
    assert!(!browser.text("body > header").contains("No known cause"));
}
