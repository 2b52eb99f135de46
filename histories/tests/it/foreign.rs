//! Tests that quirks in foreign and hand-edited histories are repaired and noted.

use histories::{Format, History, Outcome, Process, Value};

use crate::{read, refused};

/// The same two operations in EDN and in JSON lines.
const EDN: [&str; 4] = [
    "{:process 0, :type :invoke, :f :write, :value 1}",
    "{:process 0, :type :ok, :f :write, :value 1}",
    "{:process 1, :type :invoke, :f :read, :value nil}",
    "{:process 1, :type :ok, :f :read, :value 1}",
];
const JSON: [&str; 4] = [
    r#"{"process":0,"type":"invoke","f":"write","value":1}"#,
    r#"{"process":0,"type":"ok","f":"write","value":1}"#,
    r#"{"process":1,"type":"invoke","f":"read","value":null}"#,
    r#"{"process":1,"type":"ok","f":"read","value":1}"#,
];

/// Adds times to the events, and indexes if `indexed` is set.
fn stamped(operations: [&str; 4], times: [u64; 4], indexed: bool) -> String {
    let is_json = operations[0].contains('"');
    let rows = operations.into_iter().zip(times).enumerate();
    let lines = rows.map(|(index, (operation, time))| {
        let (time, index) = match is_json {
            true => (format!(",\"time\":{time}"), format!(",\"index\":{index}")),
            false => (format!(", :time {time}"), format!(", :index {index}")),
        };
        let index = if indexed { &*index } else { "" };
        operation.replace('}', &format!("{time}{index}}}\n"))
    });
    lines.collect()
}

fn times(history: &History) -> &[u64] {
    history.events.times_ns()
}

/// Threads stamp an event, log it and then send it, so the log order is authoritative.
#[test]
fn time_that_steps_back() {
    for operations in [EDN, JSON] {
        let text = stamped(operations, [1000, 2000, 1900, 3000], true);
        let history = read(&text, None).expect("in order");
        assert_eq!(times(&history), [1000, 2000, 2001, 3000]);
        let note = "time steps back once, by up to 100 ns: the order of the file counts";
        assert_eq!(history.notes(), [note]);
    }
    // Ties are preserved. An adjusted time pushes later ones forward.
    let rows = [
        ([5, 9, 9, 9], [5, 9, 9, 9], 0),
        ([9, 7, 8, 9], [9, 10, 11, 12], 1),
        ([9, 8, 8, 7], [9, 10, 11, 12], 2),
        ([1, 1, 0, 50], [1, 1, 2, 50], 1),
    ];
    for (written, expected, steps) in rows {
        let history = read(&stamped(EDN, written, true), None).expect("in order");
        assert_eq!(times(&history), expected, "{written:?}");
        let is_noted = history.notes().first().is_some_and(|note| match steps {
            1 => note.contains("back once"),
            _ => note.contains(&format!("back {steps} times")),
        });
        assert_eq!(is_noted, steps > 0, "{:?}", history.notes());
    }
}

/// No race explains a response that steps back by over a second. Such a file is put in the order of
/// its times, unless its events have indexes.
#[test]
fn time_that_steps_back_too_far() {
    let times = [9_000_000_000, 9_000_000_001, 5_000_000_000, 5_000_000_001];
    let merged = read(&stamped(EDN, times, false), None).expect("joined");
    assert_eq!(merged.operations().get(0).line, Some(3));
    // Jepsen's invocations may carry their scheduled time.
    let planned = [9_000_000_000, 9_000_000_001, 5_000_000_000, 9_000_000_002];
    let history = read(&stamped(EDN, planned, true), None).expect("planned earlier");
    assert!(
        history.notes()[0].contains("by up to 4.0 s"),
        "{:?}",
        history.notes()
    );
    let history = read(&stamped(EDN, times, true), None).expect("indexed");
    assert!(
        history.notes()[0].contains("by up to 4.0 s"),
        "{:?}",
        history.notes()
    );
}

/// If all times are equal they give no order, so the indexes replace them.
#[test]
fn constant_times_are_replaced_by_indexes() {
    let history = read(&stamped(EDN, [7; 4], false), None).expect("without times");
    assert_eq!(times(&history), [0, 1, 2, 3]);
    assert_eq!(history.notes().len(), 1);
}

/// JSON layout does not affect the result, with detection or with either explicit JSON format.
#[test]
fn json_layout_does_not_matter() {
    let header = r#"{"format":"whitewater-history","version":1,"run":{"seed":7}}"#;
    let ours = stamped(JSON, [1, 2, 3, 4], true);
    let ours: Vec<&str> = [header].into_iter().chain(ours.lines()).collect();
    for objects in [&JSON[..], &ours] {
        let expected = read(&objects.join("\n"), None).expect("lines");
        let spread = |text: &str| {
            let text = text.replace(',', ",\n  ").replace(':', " : ");
            text.replace('{', "{\n  ").replace('}', "\n}")
        };
        let shapes = [
            objects.join(" "),
            objects.join("\r\n"),
            format!("[{}]", objects.join(",")),
            spread(&objects.join("\n")),
            spread(&format!("[{}]\n", objects.join(","))),
            format!("\u{feff}[\n\t{}\n]", objects.join(",\n\t")),
        ];
        for text in shapes {
            for format in [None, Some(Format::Jsonl), Some(Format::ElleJson)] {
                let is_array = text.trim_start_matches('\u{feff}').starts_with('[');
                if format == Some(Format::Jsonl) && is_array {
                    continue;
                }
                let history = read(&text, format).unwrap_or_else(|error| panic!("{error}\n{text}"));
                assert_eq!(history.events, expected.events, "{text}");
                assert_eq!(history.header, expected.header, "{text}");
                assert!(history.notes().is_empty(), "{:?}", history.notes());
            }
        }
    }
}

/// The error comes from the reader that got further.
#[test]
fn errors_in_multi_line_json() {
    refused(
        "{\n \"process\": 0,\n \"type\": \"okay\",\n \"f\": \"read\"\n}\n",
        None,
        "h:1:1: expected \"type\" to be one of invoke, ok, fail, info, found \"okay\"",
    );
    refused(
        "{\n \"process\": 0,\n \"type\": okay\n}\n",
        None,
        "h:3:10: expected a JSON value, found `okay` (the last operation begins on line 1)",
    );
}

/// Extra commas and comments are accepted, as found in array excerpts and configuration files.
#[test]
fn extra_commas_and_comments() {
    let rows = [
        (format!("# from n1\n{}", EDN.join("\n# then\n")), 1),
        (format!("[{},\n]", JSON.join(",\n")), 1),
        (format!("{},\n", JSON.join(",\n")), 1),
        (format!("# from n1\n[{},\n]", JSON.join(",\n# then\n")), 2),
        (JSON.join("\n").replace('}', ",}"), 1),
    ];
    for (text, notes) in rows {
        let history = read(&text, None).unwrap_or_else(|error| panic!("{error}\n{text}"));
        assert_eq!(history.events.len(), 4, "{text}");
        assert_eq!(
            history.notes().len(),
            notes,
            "{text}\n{:?}",
            history.notes()
        );
    }
}

/// A log of only completions gets synthetic invocations.
#[test]
fn completions_without_invocations() {
    for text in [
        "[{:type :ok, :value [[:append :x 1]]}\n {:type :ok, :value [[:r :x [1]]]}]",
        "{\"type\":\"ok\",\"value\":[[\"append\",\"x\",1]]}\n{\"type\":\"ok\",\"value\":[[\"r\",\"x\",[1]]]}\n",
    ] {
        let history = read(text, None).expect("operations");
        let operations = history.operations().to_vec();
        assert_eq!(operations.len(), 2, "{text}");
        assert!(
            operations
                .iter()
                .all(|one| &*one.f == "txn" && one.outcome == Outcome::Ok)
        );
        assert_eq!(operations[1].output.to_string(), "[[\"r\" \"x\" [1]]]");
        let indexes = |one: &histories::Operation| (one.invoked.index, one.ended.unwrap().index);
        assert_eq!(
            [indexes(&operations[0]), indexes(&operations[1])],
            [(0, 1), (2, 3)]
        );
        assert_eq!(operations[1].line, Some(2));
        assert!(history.notes()[0].starts_with("no operation has an invocation"));
    }
    let text = "{:process 4, :type :ok, :f :write, :value 1, :time 5}\n\
                {:process :nemesis, :type :info, :f :kill, :time 6}\n\
                {:process 3, :type :info, :f :write, :value 2, :time 7, :error :timeout}";
    let history = read(text, None).expect("operations");
    assert_eq!(times(&history), [5, 5, 6, 7, 7]);
    assert_eq!(history.events.get(2).process, Process::Nemesis);
    assert_eq!(
        history.operations().get(1).error.as_deref(),
        Some("timeout")
    );
    assert_eq!(history.operations().get(1).input, Value::Int(2));
}

/// Jepsen's clients log each dequeue of a drain as a completion of `drain`.
#[test]
fn dequeues_within_a_drain() {
    let op = |kind: &str, f: &str, value: &str| {
        format!("{{:process 0, :type :{kind}, :f :{f}, :value {value}}}\n")
    };
    let text = [
        op("invoke", "drain", "nil"),
        op("ok", "dequeue", "5"),
        op("invoke", "drain", "nil"),
        op("ok", "drain", ":exhausted"),
    ]
    .concat();
    let history = read(&text, None).expect("a dequeue and a drain");
    let operations = history.operations().to_vec();
    let names: Vec<&str> = operations.iter().map(|one| &*one.f).collect();
    assert_eq!(names, ["dequeue", "drain"]);
    assert_eq!(operations[0].output, Value::Int(5));
}

/// A system may return a number in a different form from the one written.
#[test]
fn numbers_in_two_forms() {
    let text = "{:process 0, :type :invoke, :f :write, :value 5}\n\
                {:process 0, :type :ok, :f :write, :value 5}\n\
                {:process 0, :type :invoke, :f :read}\n";
    for (found, form) in [
        ("5", false),
        ("\"5\"", true),
        ("5.0", true),
        ("\"6\"", false),
    ] {
        let read = format!("{text}{{:process 0, :type :ok, :f :read, :value {found}}}\n");
        let mut history = crate::read(&read, None).expect("two operations");
        let expected = form.then(|| (Value::from(found.trim_matches('"')), Value::Int(5)));
        assert_eq!(history.other_form(), expected, "{found}");
        history.unify_numbers();
        let is_five = history.operations().get(1).output == Value::Int(5);
        assert_eq!(is_five, found != "\"6\"", "{found}");
        assert_eq!(history.other_form(), None);
    }
}

/// A history sorted by another field is read in index order. If indexes repeat, for example because
/// they are per process, it is read in file order.
#[test]
fn indexes_in_another_order() {
    let op = |index: u32, operation: &str| operation.replace('}', &format!(", :index {index}}}\n"));
    let sorted = [op(2, EDN[2]), op(3, EDN[3]), op(0, EDN[0]), op(1, EDN[1])].concat();
    let history = read(&sorted, None).expect("indexes");
    let operations = history.operations().to_vec();
    assert_eq!((&*operations[0].f, operations[0].line), ("write", Some(3)));
    assert_eq!(history.notes().len(), 1);

    let by_process = [op(1, EDN[0]), op(2, EDN[1]), op(1, EDN[2]), op(2, EDN[3])].concat();
    let history = read(&by_process, None).expect("the order of the file");
    let indexes: Vec<u64> = history.events.iter().map(|event| event.index).collect();
    assert_eq!(indexes, [0, 1, 2, 3]);
    assert_eq!(times(&history), [0, 1, 2, 3]);
    assert!(history.notes()[0].starts_with("indexes repeat"));
}

/// A history without processes is read as one process, as in Elle's examples. A note says so.
#[test]
fn a_history_without_processes_has_one_process() {
    let text = EDN
        .join("\n")
        .replace(":process 0, ", "")
        .replace(":process 1, ", "");
    let history = read(&text, None).expect("one process");
    assert!(history.notes()[0].starts_with("no operation names a process"));
    assert_eq!(history.events.get(3).process, Process::Client(0));
}

/// Overlapping operations are paired by name and value.
#[test]
fn overlapping_operations_without_processes() {
    let text = "{:type :invoke :f :read :value nil}\n\
                {:type :invoke :f :write :value 1}\n\
                {:type :invoke :f :write :value 2}\n\
                {:type :ok :f :write :value 2}\n\
                {:type :ok :f :read :value 2}\n\
                {:type :ok :f :write :value 1}";
    let history = read(text, None).expect("three operations");
    let operations = history.operations().to_vec();
    let ends: Vec<u64> = operations
        .iter()
        .map(|one| one.ended.unwrap().index)
        .collect();
    assert_eq!(ends, [4, 5, 3]);
}

/// Times may be rounded floating-point numbers, but indexes may not.
#[test]
fn times_that_were_rounded() {
    let event = |field: &str| {
        let rounded = "1.7029384001234568e+18";
        JSON[0].replace('}', &format!(",\"{field}\":{rounded}}}"))
    };
    let history = read(&event("time"), None).expect("a time");
    assert_eq!(times(&history), [1_702_938_400_123_456_768]);
    assert!(read(&event("index"), None).is_err(), "an index is exact");
}

/// Event types ignore case and surrounding whitespace.
#[test]
fn types_in_capitals() {
    let text = JSON.join("\n").replace("\"ok\"", "\" OK \"");
    assert_eq!(
        read(&text, None).expect("ok").events,
        read(&JSON.join("\n"), None).unwrap().events
    );
}
