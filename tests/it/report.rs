//! The HTML reports of failing runs, tested in a browser.

use std::fmt::Write;
use std::fs;
use std::path::{Path, PathBuf};

use serde_json::{Value, json};

use crate::browser::Browser;
use crate::support::{
    cluster_lock, has_namespaces, only_run, read_json, run_in, store, text, whitewater,
};

/// Returns the length of the visible time, in milliseconds.
fn span(browser: &mut Browser) -> f64 {
    let ends: Vec<f64> = browser
        .text("#view")
        .split(' ')
        .filter_map(|it| it.parse().ok())
        .collect();
    ends[1] - ends[0]
}

/// Checks a history of writes to two keys, with a stale read of each at the end. Returns its report.
fn checked(folder: &Path, writes: u64, name: &str, value: impl Fn(u64) -> Value) -> PathBuf {
    let mut lines = String::new();
    for number in 0..writes + 2 {
        let (f, value) = if number < writes {
            ("write", value(number))
        } else {
            ("read", value(number - 4))
        };
        let fields = format!(
            r#""process":{},"f":"{f}","key":{},"value":{value},"node":{}"#,
            number % 10,
            json!(format!("{name}{}", number % 2)),
            json!(name)
        );
        for (kind, index) in [("invoke", 2 * number), ("ok", 2 * number + 1)] {
            writeln!(
                lines,
                r#"{{"index":{index},"time":{},"type":"{kind}",{fields}}}"#,
                index * 1_234_567
            )
            .unwrap();
        }
    }
    let (history, report) = (
        folder.join("history.jsonl"),
        folder.join(format!("{writes}.html")),
    );
    fs::write(&history, lines).unwrap();
    let output = whitewater(&[
        "check",
        text(&history),
        "--model",
        "register",
        "--report",
        text(&report),
        "--quiet",
    ])
    .expect(1);
    assert_eq!(output.stdout.lines().count(), 1, "{output}");
    report
}

#[test]
#[ignore = "slow, in CI"]
fn a_failing_run_shows_its_cause_its_logs_and_its_capture() {
    if !has_namespaces() {
        return;
    }
    let (_lock, store) = (cluster_lock(), store());
    // Log positions do not give this bug away, so the run goes on until there is a counterexample.
    let options = "--bug cas-at-propose --nodes 3 --faults none --pcap --keys 1 --time 60s";
    let output = run_in(store.path(), &Vec::from_iter(options.split(' '))).expect(1);
    let run = only_run(store.path());
    let verdict = read_json(&run.join("verdict.json"));
    // Which cause fits varies from run to run. Recorded histories test that, in `zoo`.
    let [name, title] = ["name", "title"].map(|it| verdict["causes"][0][it].as_str().unwrap());
    output.says(&[title, "found in violation: "]);
    let listed = |cause| whitewater(&["runs", "--store", text(store.path()), "--cause", cause]);
    listed(name).says(&["invalid", "raft-kv"]);
    let symptom = verdict["diagnosis"]["symptom"]["kind"].as_str().unwrap();
    listed(symptom).says(&["invalid", "raft-kv"]);
    listed("restart").says(&[
        "no such runs",
        "no run has the cause or symptom `restart`",
        symptom,
    ]);
    let found = &verdict["counterexample"];
    let culprit = &found["operations"][found["culprit"].as_u64().unwrap() as usize]["index"];
    let Some(mut browser) = Browser::start() else {
        return;
    };
    browser.open(&run.join("report.html"), "");
    for (selector, part) in [
        ("#cause", title),
        ("#selected", &format!("Operation {culprit}:")),
        ("#capture", "frame.time_epoch >= "),
        ("#issue textarea", "```sh\nwhitewater replay "),
        ("#issue textarea", "[workload]"),
    ] {
        assert!(
            browser.text(selector).contains(part),
            "{part} in {}",
            browser.text(selector)
        );
    }
    browser.press("0");
    assert!(browser.text("#logs tbody").contains("n1/stderr.log:"));
    browser.resize(390);
    assert_eq!(
        browser.eval("document.documentElement.scrollWidth <= 390"),
        true
    );
}

#[test]
#[ignore = "slow, in CI"]
fn a_report_opens_on_the_likeliest_of_several_suspects() {
    let (_lock, folder) = (cluster_lock(), store());
    let Some(mut browser) = Browser::start() else {
        return;
    };
    // Two swaps replace the same value. The one that returns last is blamed, whichever began first.
    for (returns, culprit) in [([1, 2], 4), ([2, 1], 3)] {
        let swap = |kind, process| json!({"process": process, "type": kind, "f": "cas", "value": [0, process]});
        let write = |kind| json!({"process": 0, "type": kind, "f": "write", "value": 0});
        let [first, last] = returns.map(|process| swap("ok", process));
        let [one, two] = [1, 2].map(|process| swap("invoke", process));
        let events = [write("invoke"), write("ok"), one, two, first, last];
        let history = folder.path().join("history.jsonl");
        let report = folder.path().join(format!("{culprit}.html"));
        fs::write(&history, events.map(|it| format!("{it}\n")).concat()).unwrap();
        let (from, to) = (text(&history), text(&report));
        whitewater(&["check", from, "--model", "cas-register", "--report", to]).expect(1);
        browser.open(&report, "");
        let selected = browser.text("#selected");
        assert!(selected.contains("may be the one at fault"), "{selected}");
        assert!(
            selected.starts_with(&format!("Operation {culprit}:")),
            "{selected}"
        );
    }
}

#[test]
#[ignore = "slow, in CI"]
fn keys_mouse_and_links_lead_through_a_report() {
    let (_lock, folder) = (cluster_lock(), store());
    let Some(mut browser) = Browser::start() else {
        return;
    };
    let report = checked(folder.path(), 200, "k", Value::from);
    browser.open(&report, "");
    let (first, near) = (browser.text("#selected"), span(&mut browser));
    for note in [
        "makes the result possible",
        "makes the result impossible",
        "cannot be placed",
    ] {
        assert!(browser.text("#operations tbody").contains(note), "{note}");
    }
    for (key, is_first) in [("n", false), ("p", true), ("k", false), ("j", true)] {
        browser.press(key);
        assert_eq!(browser.text("#selected") == first, is_first, "{key}");
    }
    browser.tab_to("copy");
    browser.press("Enter");
    browser.until("document.querySelector('#copied').value !== ''");
    browser.tab_to("jump");
    browser.press("0");
    let whole = span(&mut browser);
    browser.press("+");
    assert!(whole > 10.0 * near && (span(&mut browser) - whole / 2.0).abs() < 0.01);
    browser.press("Enter");
    assert_eq!(span(&mut browser), near);

    browser.press("0");
    assert!(browser.text("#count").ends_with("of 101"));
    // The Tab key selects the field's text, and both keys have this part.
    browser.tab_to("filter-key");
    browser.call("Input.insertText", json!({ "text": "k" }));
    assert!(browser.text("#count").ends_with("of 202"));

    browser.open(&report, "#op-200");
    browser.until(
        "document.querySelector('#selected').textContent.startsWith('Operation 200: write 100')",
    );
    browser.eval("document.querySelector('#clients').scrollIntoView()");
    let before = span(&mut browser);
    // The next operation, in the second client's lane.
    ["mousePressed", "mouseReleased"]
        .iter()
        .for_each(|kind| browser.mouse(kind, 920, 278));
    assert!(
        browser
            .text("#selected")
            .starts_with("Operation 202: write 101")
    );
    for (kind, x) in [
        ("mousePressed", 400),
        ("mouseMoved", 600),
        ("mouseReleased", 600),
    ] {
        browser.mouse(kind, x, 50);
    }
    assert!(span(&mut browser) < before / 4.0);
    let dragged = browser.text("#view");
    browser.mouse("mouseWheel", 500, 50);
    browser.until(&format!(
        "document.querySelector('#view').value !== {dragged:?}"
    ));
}

#[test]
#[ignore = "slow"]
fn hostile_text_stays_text_and_a_long_history_stays_small() {
    let (_lock, folder) = (cluster_lock(), store());
    let Some(mut browser) = Browser::start() else {
        return;
    };
    let hostile = "</script></textarea><img src=x onerror=f()><!--\u{202e}\u{1b}```";
    browser.open(
        &checked(folder.path(), 10, hostile, |number| {
            format!("{hostile}{number}").into()
        }),
        "",
    );
    assert!(browser.text("#operations tbody").contains("<img src=x"));
    assert!(!browser.text("body").contains(['\u{202e}', '\u{1b}']));
    assert_eq!(
        browser.eval("[document.images.length, document.scripts.length]"),
        json!([0, 3])
    );

    let report = checked(folder.path(), 99_998, "k", |number| {
        format!("{number} {}", "x".repeat(40)).into()
    });
    assert!(
        report.metadata().unwrap().len() <= 8_000_000,
        "{:?}",
        report.metadata()
    );
    browser.open(&report, "");
    browser.press("0");
    assert!(browser.text("#operations tbody").contains(&"x".repeat(40)));
}
