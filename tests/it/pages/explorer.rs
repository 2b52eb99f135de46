//! The explorer of a run's page: exact values, the view in the address, and what is left out.

use std::fs;
use std::path::{Path, PathBuf};

use serde_json::{Value, json};

use super::{Events, open, shows};
use crate::browser::Browser;
use crate::support::{
    Output, Running, cluster_lock, command, has_namespaces, only_run, run_in, store, text,
    there_is, whitewater,
};

/// Checks an invalid file with this text, and opens its report.
fn check(browser: &mut Browser, file: &Path, content: &str, options: &str) -> Output {
    fs::write(file, content).unwrap();
    let report = file.with_extension("html");
    let mut args = vec!["check", text(file), "--report", text(&report)];
    args.extend(options.split(' '));
    let output = whitewater(&args).expect(1);
    browser.open(&report, "");
    output
}

/// Returns a log of operations `(op, key, value)`, one after the other.
fn records(operations: impl IntoIterator<Item = (&'static str, Value, Value)>) -> String {
    let line = |(at, (op, key, value)): (usize, _)| {
        let call = at * 1_000_000;
        let record = json!({ "client": at % 3, "op": op, "key": key, "value": value, "call": call, "return": call + 500_000 });
        format!("{record}\n")
    };
    operations.into_iter().enumerate().map(line).collect()
}

/// Returns a column of a table as the browser lays it out.
fn column(browser: &mut Browser, section: &str, number: usize) -> Vec<String> {
    let cells = format!("{section} tbody tr:not(.missing) td:nth-child({number})");
    let cells = format!("[...document.querySelectorAll({cells:?})].map((it) => it.innerText)");
    serde_json::from_value(browser.eval(&cells)).unwrap()
}

fn click(browser: &mut Browser, selector: &str) {
    browser.eval(&format!("document.querySelector({selector:?}).click()"));
}

/// Enters a value into a control.
fn choose(browser: &mut Browser, name: &str, value: &str) {
    browser.eval(&format!(
        "Object.assign(document.querySelector('[name={name}]'), {{ value: {} }})
           .dispatchEvent(new Event('input', {{ bubbles: true }}))",
        json!(value)
    ));
}

/// Does what an issue says, in a folder that has nothing else.
fn follow_issue(issue: &str, folder: &Path) -> Output {
    let fenced = |text: &str| {
        let start = text.find("```").unwrap();
        let (fence, rest) = text[start..].split_once('\n').unwrap();
        let end = format!("\n{}\n", fence.trim_end_matches("sh"));
        rest.split_once(&end).unwrap().0.to_owned()
    };
    for file in issue.split("<details><summary>").skip(1) {
        let name = file.split_once('<').unwrap().0;
        fs::write(folder.join(name), fenced(file) + "\n").unwrap();
    }
    run_from(folder, &fenced(&issue[issue.find("```sh").unwrap()..]))
}

fn run_from(folder: &Path, line: &str) -> Output {
    let words = line.strip_prefix("whitewater ").unwrap().split(' ');
    let mut command = command(&Vec::from_iter(words));
    command.current_dir(folder);
    Running::start(command).finish()
}

#[test]
fn keys_and_values_that_differ_look_different() {
    let (folder, Some(mut browser)) = (store(), Browser::start()) else {
        return;
    };
    let around = |length, middle| json!(format!("{0}{middle}{0}", "ab/".repeat(length)));
    let [mine, other] = ["east", "west"].map(|it| around(18, it));
    let history = records([
        ("put", json!([1]), json!("a  b")),
        ("put", json!("[1]"), json!("a b")),
        ("put", mine.clone(), around(5_000, "1")),
        ("put", other.clone(), json!("x".repeat(300))),
        ("put", mine.clone(), around(5_000, "2")),
        ("get", mine.clone(), around(5_000, "1")),
    ]);
    let file = folder.path().join("log.jsonl");
    let output = check(&mut browser, &file, &history, "--model register").says(&[
        &format!("On key {mine} these"),
        "operation 10 is cut here, and whole at",
    ]);
    let hashes = output.stdout.split("…#").skip(1);
    let hashes = std::collections::BTreeSet::from_iter(
        hashes.filter_map(|it| it.split_once('…')).map(|it| it.0),
    );
    assert!(hashes.len() >= 2, "{output}");

    assert_eq!(column(&mut browser, "#operations", 1), ["4", "8", "10"]);
    choose(&mut browser, "key", "");
    browser.press("0");
    let [mine, other] = [&mine, &other].map(|it| it.as_str().unwrap());
    let keys = column(&mut browser, "#operations", 6);
    assert_eq!(keys, ["[1]", "\"[1]\"", mine, other, mine, mine]);
    let values = column(&mut browser, "#operations", 7);
    assert!(values[0].ends_with("\"a  b\"") && values[3].contains(&"x".repeat(300)));
    assert!(values[2] != values[4] && values[2].len() < 20_000);
    let notes = column(&mut browser, "#operations", 10);
    assert!(
        notes[4].ends_with("log.jsonl:5") && notes[3].is_empty(),
        "{notes:?}"
    );
}

#[test]
fn clients_keep_their_names_and_numbers_their_digits_and_no_time_is_made_up() {
    let (folder, Some(mut browser)) = (store(), Browser::start()) else {
        return;
    };
    let table = "client,op,key,value,start_ms,end_ms\n\
        ann,put,a,1,0,1\nbob,put,a,2,2,3\ncyd,get,a,1,4,5\n\
        ann,put,b,1,6,7\nann,put,b,2,8,9\ndee,get,b,1,10,11\n";
    let file = folder.path().join("log.csv");
    let output = check(&mut browser, &file, table, "--model kv");
    assert!(
        !output
            .says(&["by process cyd"])
            .stdout
            .contains("process 2")
    );
    assert_eq!(
        column(&mut browser, "#operations", 4),
        ["ann", "bob", "cyd"]
    );
    shows(
        &mut browser,
        &[
            ("#violation", "by process dee"),
            ("#counterexample .picture", "process bob"),
        ],
    );

    let [big, bigger] = [
        "340282366920938463463374607431768211455",
        "340282366920938463473374607431768211455",
    ];
    let calls = [
        ("write", format!("{big}N")),
        ("cas", format!("[{big}N {bigger}N]")),
        ("read", format!("{big}N")),
    ];
    let events = calls.iter().flat_map(|(f, value)| {
        ["invoke", "ok"].map(|kind| {
            format!("{{:process 18014398509481985 :type :{kind} :f :{f} :value {value}}}\n")
        })
    });
    let file = folder.path().join("history.edn");
    check(
        &mut browser,
        &file,
        &String::from_iter(events),
        "--model cas-register",
    )
    .says(&[&format!("read of {big} by")]);
    shows(
        &mut browser,
        &[
            (
                "#operations tbody",
                &format!("cas {big} to {bigger} → true"),
            ),
            (
                "#selected",
                "process 18014398509481985; invoked at event 5, completed at event 6",
            ),
        ],
    );
    let unit =
        "/\\d ?(s|ms|µs|ns)\\b|\\(ms\\)/.exec(document.querySelector('main').textContent)?.[0]";
    assert_eq!(browser.eval(unit), Value::Null);
}

#[test]
fn a_read_that_only_its_position_betrays_is_red_and_times_may_count_from_1970() {
    let (folder, Some(mut browser)) = (store(), Browser::start()) else {
        return;
    };
    const START_MS: u64 = 1_800_000_000_000;
    let mut events = Events::default();
    for (step, words) in (0..).zip(["1 n1 ok write 1", "1 n1 ok write 1", "2 n2 ok read 1"]) {
        events.call(START_MS + step * 10, words);
    }
    for (at, field, position) in [
        (1, "position", 1),
        (3, "position", 2),
        (3, "as_of", 2),
        (5, "as_of", 1),
    ] {
        events.0[at].1[field] = position.into();
    }
    let (history, page) = (
        events.write(folder.path(), None),
        folder.path().join("it.html"),
    );
    open(
        &mut browser,
        &history,
        &page,
        &["--model", "register", "--check", "positions"],
    );
    shows(&mut browser, &[("#operations .bad-row", "read → 1")]);
    browser.press("0");
    assert_eq!(
        browser.text("#view"),
        "1800000000000.000 to 1800000000022.000 ms"
    );
}

/// Writes a run with a stale read of each of two keys, an outage from 3 s to 8 s, and a log with a
/// line for each 100 ms and two from after the run.
fn outage(folder: &Path) -> PathBuf {
    let mut events = Events::default();
    for step in 0..500 {
        let (at_ms, node) = (step * 20, step % 2 + 1);
        let outcome = if (3_000..8_000).contains(&at_ms) {
            "fail"
        } else {
            "ok"
        };
        events.call(
            at_ms,
            &format!("{} n{node} {outcome} write {step}", step % 5),
        );
    }
    events.call(1_010, "7 n1 ok read 49");
    let first = events.0.len();
    for (at_ms, words) in [(9_005, "write 1"), (9_025, "write 2"), (9_045, "read 1")] {
        events.call(at_ms, &format!("8 n2 ok {words}"));
    }
    (events.0[first..].iter_mut()).for_each(|it| it.1["key"] = "other".into());
    let run = events.write(folder, Some(("register", "cas-register")));
    let (mut log, mut times) = (String::new(), String::new());
    for step in 0..100 {
        log += &format!("  tick\t{step}  of 100\n");
        times += &format!("{} {}\n", log.len(), step * 100);
    }
    fs::create_dir_all(run.join("nodes/n1")).unwrap();
    for (name, content) in [
        ("stderr.log", log + "elected at last\n"),
        ("stderr.log.times", times),
        ("stdout.log", "a dump of stacks\n".to_owned()),
    ] {
        fs::write(run.join("nodes/n1").join(name), content).unwrap();
    }
    run
}

/// Returns all that the explorer shows, with the values of its controls.
fn view(browser: &mut Browser) -> Value {
    browser.eval(
        "[document.querySelector('#explorer').innerText,
          ...[...document.querySelectorAll('#explorer [name]')].map((it) => [it.value, it.checked])]",
    )
}

#[test]
fn back_reload_and_a_link_show_the_view_that_was_left() {
    let (folder, Some(mut browser)) = (store(), Browser::start()) else {
        return;
    };
    let run = outage(folder.path());
    open(&mut browser, &run, &run.join("report.html"), &[]);
    let steps: [fn(&mut Browser); 9] = [
        |it| it.press("n"),
        |it| it.press("0"),
        |it| choose(it, "key", "k"),
        |it| choose(it, "node", "n2"),
        |it| click(it, "#filter-writes"),
        |it| click(it, "#later"),
        |it| it.follow("#operations tbody a"),
        // Typing is one step.
        |it| {
            ["t", "ti", "tick\t4"]
                .iter()
                .for_each(|text| choose(it, "search", text))
        },
        |it| it.follow("#violation p a"),
    ];
    let mut seen = Vec::new();
    for step in steps {
        seen.push((browser.address(), view(&mut browser)));
        step(&mut browser);
        assert_ne!(view(&mut browser), seen.last().unwrap().1, "{}", seen.len());
    }
    for (address, expected) in seen.iter().rev() {
        browser.back(address);
        assert_eq!(view(&mut browser), *expected, "back to {address}");
    }
    for (address, expected) in &seen {
        browser.go("about:blank");
        browser.go(address);
        assert_eq!(view(&mut browser), *expected, "a link to {address}");
    }
    browser.eval("document.querySelector('#operations').scrollIntoView()");
    let scrolled = browser.eval("scrollY");
    browser.follow("#operations tbody tr:nth-child(2) a");
    assert_eq!(browser.eval("scrollY"), scrolled);
    let (address, expected) = seen.last().unwrap();
    browser.back(address);
    browser.reload();
    assert_eq!(view(&mut browser), *expected);
    click(&mut browser, "#logs tbody a");
    browser.until("location.pathname.endsWith('.log')");
    browser.back(address);
    assert_eq!(view(&mut browser), *expected);

    browser.open(
        &run.join("report.html"),
        "#from=x&to=-1&op=y&violation=9&row=z&node=%",
    );
    shows(&mut browser, &[("#view", "0.000 to 9982.000 ms")]);
}

#[test]
fn operations_and_logs_follow_the_visible_range() {
    let (folder, Some(mut browser)) = (store(), Browser::start()) else {
        return;
    };
    let run = outage(folder.path());
    open(&mut browser, &run, &run.join("report.html"), &[]);
    click(&mut browser, "#gap button");
    assert_eq!(
        column(&mut browser, "#operations", 2)[..2],
        ["2980.000", "3000.000"]
    );
    let times = column(&mut browser, "#logs", 1);
    assert_eq!([&times[0], times.last().unwrap()], ["3000", "8000"]);
    shows(
        &mut browser,
        &[(
            "#log-count",
            "of 51; 30 before the visible range, 21 after it",
        )],
    );
    browser.press("j");
    shows(&mut browser, &[("#selected", "write 149 ")]);
    // The selected operation is not among these.
    choose(&mut browser, "node", "n1");
    browser.press("j");
    shows(&mut browser, &[("#selected", "write 150 ")]);
    click(&mut browser, "#log-later");
    assert_eq!(column(&mut browser, "#logs", 1)[0], "8100");

    browser.press("0");
    let lines = column(&mut browser, "#logs", 3);
    assert_eq!(lines[0], "  tick    0  of 100");
    for late in ["elected at last", "a dump of stacks"] {
        assert!(lines.contains(&late.to_owned()), "{lines:?}");
    }
    choose(&mut browser, "search", &lines[5]);
    assert_eq!(column(&mut browser, "#logs", 3), lines[5..6]);
}

#[test]
fn a_link_opens_its_operation_or_says_why_not() {
    let (folder, Some(mut browser)) = (store(), Browser::start()) else {
        return;
    };
    // The values fill the page before its number of operations does.
    let value = |number: usize| json!(format!("{number:0>480}"));
    let many = (0..10_000).map(|it| ("put", json!(format!("k{}", it % 100)), value(it)));
    let stale = ["a", "b"].into_iter().flat_map(|key| {
        [("put", 1), ("put", 2), ("get", 1)].map(|(op, number)| (op, json!(key), json!(number)))
    });
    let file = folder.path().join("log.jsonl");
    check(
        &mut browser,
        &file,
        &records(many.chain(stale)),
        "--model register --all",
    );
    let page = file.with_extension("html");
    for (index, key) in [(20_004, "a"), (20_011, "b")] {
        browser.open(&page, &format!("#op-{index}"));
        let selected = format!("Operation {}: ", index & !1);
        shows(
            &mut browser,
            &[
                ("#selected", &selected),
                ("tr.selected.bad-row", "cannot be placed"),
            ],
        );
        assert_eq!(browser.text("#violations [aria-pressed=true]"), key);
    }
    browser.open(&page, "#op-30000");
    shows(
        &mut browser,
        &[("#selected", "The history has no operation 30000.")],
    );
    browser.open(&page, "#op-10");
    shows(
        &mut browser,
        &[
            ("#selected", "This page lacks operation 10"),
            ("#operations .missing", "operations from 0.000 ms to "),
        ],
    );
    assert_eq!(super::colour(&mut browser, 1, "left out", 1_000), "final");
}

#[test]
fn the_lines_that_a_long_log_loses_are_marked() {
    let (folder, Some(mut browser)) = (store(), Browser::start()) else {
        return;
    };
    let run = outage(folder.path());
    let log = format!("{}\n", "x".repeat(499)).repeat(10_000);
    let times = (1..=10_000).map(|line| format!("{} {}\n", line * 500, line - 1));
    fs::write(
        run.join("nodes/n1/stderr.log.times"),
        String::from_iter(times),
    )
    .unwrap();
    fs::write(run.join("nodes/n1/stderr.log"), log).unwrap();
    open(&mut browser, &run, &run.join("report.html"), &[]);
    assert!(!browser.text("#logs tbody").contains("are only in"));
    browser.open(&run.join("report.html"), "#from=6000&to=7000");
    shows(
        &mut browser,
        &[("#logs .missing", " to 10000 are only in n1/stderr.log")],
    );
}

#[test]
fn transactions_are_filtered_by_key_and_by_writes_and_a_cycle_is_red_and_legible() {
    let (folder, Some(mut browser)) = (store(), Browser::start()) else {
        return;
    };
    let mut events = Events::default();
    events.call(10, r#"1 n1 ok txn [["r", "x", []], ["append", "y", 1]]"#);
    events.call(11, r#"2 n2 ok txn [["r", "y", []], ["append", "x", 1]]"#);
    events.call(20, r#"3 n2 ok txn [["r", "x", [1]], ["r", "y", [1]]]"#);
    events.call(30, r#"4 n2 ok txn [["append", "xx", 1]]"#);
    let run = events.write(folder.path(), Some(("list-append", "")));
    open(&mut browser, &run, &run.join("report.html"), &[]);
    browser.press("0");
    assert_eq!(
        browser.eval("document.querySelectorAll('#operations .bad-row').length"),
        2
    );
    click(&mut browser, "#filter-writes");
    assert_eq!(column(&mut browser, "#operations", 4), ["1", "2", "4"]);
    choose(&mut browser, "key", "x");
    assert_eq!(column(&mut browser, "#operations", 4), ["1", "2"]);
    assert!(
        browser
            .eval("document.querySelectorAll('#cause p').length")
            .as_u64()
            >= Some(2)
    );

    browser.resize(390);
    let scale = "document.querySelector('.cycle svg').getScreenCTM().a";
    assert_eq!(
        browser.eval(&format!(
            "{scale} > 0.99 && document.documentElement.scrollWidth <= 390"
        )),
        true
    );
}

#[test]
fn an_issue_has_all_that_it_takes_to_repeat_a_check() {
    let (folder, Some(mut browser)) = (store(), Browser::start()) else {
        return;
    };
    let history = records([
        ("put", json!("k"), json!("```")),
        ("get", json!("k"), json!("b")),
    ]);
    let trace = [
        r#"{"node":"n1","event":"boot"}"#,
        r#"{"node":"n1","event":"write","entries":[{"index":1,"term":1}]}"#,
        r#"{"node":"n1","event":"commit","index":1}"#,
        r#"{"node":"n1","event":"write","entries":[{"index":1,"term":2}]}"#,
    ];
    for (name, content, options, part) in [
        ("log.jsonl", history, "--model kv", "get → \"b\""),
        (
            "trace.jsonl",
            trace.join("\n"),
            "--raft-trace",
            "(trace.jsonl:4)",
        ),
    ] {
        let first = check(&mut browser, &folder.path().join(name), &content, options);
        let issue = browser.text("#issue textarea");
        assert!(issue.contains(part), "{issue}");
        click(&mut browser, "#copy");
        browser.until("document.querySelector('#copied').value !== ''");
        fs::remove_file(folder.path().join(name)).unwrap();
        let again = follow_issue(&issue, store().path()).expect(1);
        assert_eq!(again.stdout.lines().next(), first.stdout.lines().next());
    }
    browser.resize(390);
    assert_eq!(
        browser.eval("document.querySelector('#raft-logs :has(:checked) + svg').getScreenCTM().a"),
        1
    );
    browser.call(
        "Emulation.setScriptExecutionDisabled",
        json!({ "value": true }),
    );
    browser.open(&folder.path().join("log.html"), "");
    assert_eq!(
        browser.eval("document.querySelector('#copy').checkVisibility()"),
        false
    );
}

#[test]
fn an_issue_pastes_no_file_with_a_credential() {
    let folder = store();
    let (log, report) = (
        folder.path().join("log.jsonl"),
        folder.path().join("it.html"),
    );
    let history = records([
        ("put", json!("k"), json!("a")),
        ("get", json!("k"), json!("b")),
    ]);
    let history = history.replace("\"op\"", "\"url\":\"https://me:hunter22@db\",\"op\"");
    fs::write(&log, history).unwrap();
    whitewater(&[
        "check",
        text(&log),
        "--model",
        "kv",
        "--report",
        text(&report),
    ])
    .expect(1);
    let page = fs::read_to_string(report).unwrap();
    assert!(page.contains("**Attach log.jsonl**") && !page.contains("hunter22"));
}

const CRASHING: &str = r#"
name = "crashing"
nodes = 1
workloads = ["register"]
program.candidates = ["python3"]
ports.client = 8080
ready = { limit_ms = 60000, recovery_limit_ms = 500 }
node.args = ["-S", "{here}/server.py", "{node.ip}"]
client.http.operations.write = { method = "PUT", path = "/{key}", body = "{value}", answers = [{ status = 200, ok = "nil" }] }
client.http.operations.read = { path = "/{key}", answers = [{ status = 200, ok = "body" }, { status = 404, ok = "nil" }] }
"#;

const SERVER: &str = r#"
import http.server, sys
values, writes = {}, iter(range(2))
class Handler(http.server.BaseHTTPRequestHandler):
    def answer(self, status, body):
        self.wfile.write(b"HTTP/1.0 %d -\r\nContent-Length: %d\r\n\r\n%s" % (status, len(body), body))
    def do_GET(self):
        self.answer(200 if self.path in values else 404, values.get(self.path, b""))
    def do_PUT(self):
        if next(writes, None) is None: raise ValueError("the log has a gap")
        values[self.path] = self.rfile.read(int(self.headers["Content-Length"]))
        self.answer(200, b"")
class Server(http.server.HTTPServer):
    def handle_error(self, *_): raise
Server((sys.argv[1], 8080), Handler).serve_forever()
"#;

#[test]
#[ignore = "slow, in CI"]
fn a_crash_is_repeated_from_its_moved_folder_and_from_its_issue() {
    let (_lock, mine, theirs) = (cluster_lock(), store(), store());
    let can_run = has_namespaces() && there_is("python3", "--version");
    let Some(mut browser) = can_run.then(Browser::start).flatten() else {
        return;
    };
    let (definition, runs) = (mine.path().join("crashing.toml"), mine.path().join("runs"));
    fs::write(&definition, CRASHING).unwrap();
    for folder in [&mine, &theirs] {
        fs::write(folder.path().join("server.py"), SERVER).unwrap();
    }
    let options = [
        "--system",
        text(&definition),
        "--faults",
        "none",
        "--time",
        "3s",
        "--rate",
        "100",
    ];
    run_in(&runs, &options).expect(1);
    let moved = mine.path().join("moved here");
    fs::rename(only_run(&runs), &moved).unwrap();
    browser.go(&format!(
        "file://{}/moved%20here/report.html",
        text(mine.path())
    ));
    let crash = "n1 crashed: ValueError: the log has a gap";
    run_from(&moved, &browser.text("pre.command"))
        .expect(1)
        .says(&[crash]);

    let issue = browser.text("#issue textarea");
    for part in [
        "with exit status 1",
        "\n  |   File \"",
        "in do_PUT\n",
        "system: crashing\n",
    ] {
        assert!(issue.contains(part), "{part} in {issue}");
    }
    drop(mine);
    follow_issue(&issue, theirs.path()).expect(1).says(&[crash]);
}

#[test]
fn a_lane_with_too_many_events_marks_where_they_are_cut() {
    let (folder, mut events) = (store(), Events::default());
    for at_ms in (0..1_200).chain(1_300..2_500) {
        events.note(at_ms, "start-partition", "majority".into());
    }
    events.call(1_240, "1 n1 ok write 1");
    events.call(1_250, "2 n1 ok read 2");
    events.call(2_600, "1 n1 ok write 3");
    let (history, report) = (
        events.write(folder.path(), None),
        folder.path().join("it.html"),
    );
    whitewater(&[
        "check",
        text(&history),
        "--model",
        "register",
        "--report",
        text(&report),
    ])
    .expect(1);
    let page = fs::read_to_string(report).unwrap();
    let marks = regex::Regex::new(r"(\d+) (earlier|later) events are not on this page").unwrap();
    let counts = Vec::from_iter(
        marks
            .captures_iter(&page)
            .map(|it| it[1].parse::<u64>().unwrap()),
    );
    assert!(
        counts.len() == 2 && counts[0] + counts[1] == 400,
        "{counts:?}"
    );
}
