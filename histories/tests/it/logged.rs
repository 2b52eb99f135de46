//! Tests histories that were written through a logger.

use histories::records::{self, Mapping};
use histories::{History, ReadError};

/// Two clients whose operations overlap.
const EVENTS: [&str; 4] = [
    r#""client":1,"event":"call","op":"write","value":3"#,
    r#""client":2,"event":"call","op":"read""#,
    r#""client":1,"event":"return""#,
    r#""client":2,"event":"return","value":3"#,
];

fn read(text: &str) -> Result<History, ReadError> {
    let file = tempfile::NamedTempFile::new().expect("a temporary file");
    std::fs::write(&file, text).expect("it is written");
    histories::read_file(file.path(), None)
}

/// `#` stands for the number of the line, and the other capitals for the forms of its event.
fn logged(envelope: &str) -> String {
    let lines = EVENTS.iter().enumerate().map(|(number, fields)| {
        let pairs = fields.replace('"', "").replace(':', "=").replace(',', " ");
        let keywords = fields
            .replace("\":", "=")
            .replace(",\"", ", ")
            .replacen('"', "", 1);
        let line = envelope
            .replace('#', &number.to_string())
            .replace("KEYWORDS", &keywords)
            .replace("PAIRS", &pairs);
        line.replace("QUOTED", &format!("{:?}", format!("{{{fields}}}")))
            .replace("FIELDS", fields)
            + "\n"
    });
    lines.collect()
}

fn shown(history: &History) -> Vec<String> {
    let operations = history.operations().to_vec().into_iter();
    Vec::from_iter(
        operations.map(|one| format!("{} {} {} {:?}", one.f, one.input, one.output, one.outcome)),
    )
}

#[test]
fn no_envelope_changes_the_operations() {
    let plain = shown(&read(&logged("{FIELDS}")).unwrap());
    for envelope in [
        r#"{"level":30,"time":177000000000#,"pid":7,"hostname":"box",FIELDS}"#,
        r#"{"name":"kv","hostname":"box","pid":7,"level":30,FIELDS,"msg":"","time":"2026-05-04T10:00:0#Z","v":0}"#,
        r#"{"asctime":"2026-05-04 10:00:00,#00","levelname":"INFO","process":7,"thread":1#,FIELDS}"#,
        r#"{"timestamp":"2026-05-04T10:00:0#Z","level":"INFO","fields":{FIELDS},"target":"load"}"#,
        r#"{"level":"info","ts":1770000000.#,"caller":"load.go:1#","msg":"op","data":{FIELDS}}"#,
        r#"{"log":QUOTED,"stream":"stdout","time":"2026-05-04T10:00:00Z"}"#,
        "time=2026-05-04T10:00:0#Z level=INFO msg=op PAIRS",
        "2026/05/04 10:00:00 connected\n2026/05/04 10:00:00 {FIELDS}",
        "[2026-05-04T10:00:0#Z INFO  load] {FIELDS}",
        "10:00:0# CEST [main] INFO Step(KEYWORDS)",
        "May  4 10:00:00 box load[7]: W0504 10:00:0#.5 7 load.go:9] <Step PAIRS>",
        "{FIELDS}\n--- PASS: TestKV (0.01s)",
    ] {
        assert_eq!(
            shown(&read(&logged(envelope)).expect(envelope)),
            plain,
            "{envelope}"
        );
    }
}

#[test]
fn pino_counts_milliseconds() {
    let history = read(&logged(r#"{"level":30,"time":177000000000#,FIELDS}"#)).unwrap();
    assert_eq!(history.events.get(3).time_ns, 3_000_000);
}

#[test]
fn the_file_orders_the_events_within_a_tick_of_the_loggers_clock() {
    let text = logged("2026/05/04 10:00:00 {FIELDS}") + &logged("2026/05/04 10:00:01 {FIELDS}");
    let events = read(&text).unwrap().events;
    assert!((1..8).all(|at| events.get(at - 1).time_ns < events.get(at).time_ns));
}

#[test]
fn a_thread_is_the_client_if_nothing_else_is() {
    let text = logged(r#"{"levelname":"INFO","process":7,FIELDS}"#).replace("client", "thread");
    assert_eq!(
        shown(&read(&text).unwrap()),
        shown(&read(&logged("{FIELDS}")).unwrap())
    );
}

#[test]
fn a_message_may_be_the_type_of_its_event() {
    let text = "INFO call client=1 op=write value=3\nINFO return client=1\n";
    assert_eq!(read(text).unwrap().operations().len(), 1);
    let beside = logged("INFO op PAIRS")
        + "INFO done client=1
";
    assert_eq!(read(&beside).unwrap().operations().len(), 2);
}

#[test]
fn a_line_that_may_be_an_operation_is_never_skipped() {
    let text = logged("INFO:root:{FIELDS}");
    for (old, new, error) in [
        (r#""op":"write","value":3}"#, r#""op":"wri"#, "broken piece"),
        (r#"{"client":1,"event":"ret"#, "", "broken piece"),
        (
            r#""client":1,"event":"return""#,
            r#""client":1,"evnt":"return""#,
            "unusual field",
        ),
        (
            r#"INFO:root:{"client":2"#,
            "=== RUN TestTwo\nINFO:root:{\"client\":2",
            "another test",
        ),
    ] {
        let damaged = text.clone() + &text.replace(old, new);
        let refusal = read(&damaged).expect_err(new).to_string();
        assert!(refusal.contains(error), "{refusal}");
    }
    assert!(read(&text[..text.len() - 5]).unwrap().torn);
}

/// Two clients' logs, joined. The second wrote its value between the two operations of the first.
fn joined(prefixes: [&str; 2]) -> String {
    let operations = [(0, 1), (0, 5), (1, 3)].map(|(client, second)| {
        let event = |kind, second: u32| {
            let prefix = prefixes[client].replace('#', &second.to_string());
            format!("{prefix} client={client} event={kind} op=write value={client}\n")
        };
        event("call", second) + &event("return", second + 1)
    });
    operations.concat()
}

fn read_with(text: &str, field: &str) -> History {
    let file = tempfile::NamedTempFile::new().expect("a temporary file");
    std::fs::write(&file, text).expect("it is written");
    let mut mapping = Mapping::default();
    mapping.field(field).expect(field);
    let input = records::Input::open(file.as_ref(), &mapping).expect(text);
    records::read(&[input], &mapping).expect(text).0
}

fn clients(history: &History) -> Vec<u64> {
    Vec::from_iter(history.operations().iter().map(|one| one.process))
}

#[test]
fn an_order_that_is_in_doubt_is_refused_with_the_option_that_settles_it() {
    for (prefixes, option) in [
        (
            [
                "2026-05-04 10:00:0# CET INFO",
                "2026-05-04 10:00:0# EST INFO",
            ],
            "ignore=timezone",
        ),
        (
            [
                "2026-05-04 10:00:0# INFO tz=1",
                "2026-05-04 10:00:0# INFO tz=2",
            ],
            "ignore=timezone",
        ),
        (
            ["05/04/2026 10:00:0#", "05/03/2026 10:00:0#"],
            "ignore=date",
        ),
        (["INFO[000#]"; 2], "time=prefix1"),
        (["0.00#s INFO"; 2], "time=prefix1"),
        (["2026-05-04T10:00:0#Z stdout F"; 2], "time=collected"),
    ] {
        let text = joined(prefixes);
        let refusal = read(&text).expect_err(&text).to_string();
        assert!(
            refusal.contains(":5: ") && refusal.contains(option),
            "{refusal}"
        );
        assert_eq!(clients(&read_with(&text, option)), [0, 1, 0], "{text}");
        assert_eq!(clients(&read_with(&text, "time=")), [0, 0, 1], "{text}");
    }
}

#[test]
fn a_clock_in_the_prefix_is_noticed_without_clients_too() {
    let text = joined(["#0 MainThread"; 2]).replace("client=", "id=");
    let refusal = read(&text).expect_err(&text).to_string();
    assert!(refusal.contains("time=prefix1"), "{refusal}");
}

#[test]
fn only_a_second_process_casts_doubt_on_a_log_without_times() {
    let threads = joined(["[pool-2] INFO 17:", "[pool-1] INFO 12:"]);
    assert_eq!(clients(&read(&threads).unwrap()), [0, 0, 1]);
    for prefixes in [["INFO pid=7", "INFO pid=8"], ["kv-1 | INFO", "kv-2 | INFO"]] {
        let refusal = read(&joined(prefixes)).expect_err(prefixes[0]).to_string();
        assert!(
            refusal.contains(":5: this operation has another"),
            "{refusal}"
        );
    }
}

#[test]
fn midnight_is_no_step_back_but_the_end_of_summer_time_may_be() {
    let at = |times: [&str; 2]| {
        read(
            &times
                .map(|time| logged(&format!("{time} {{FIELDS}}")))
                .concat(),
        )
    };
    assert_eq!(at(["23:59:5#", "00:00:0#"]).unwrap().operations().len(), 4);
    for times in [
        ["02:59:5#", "02:00:0#"],
        ["2026-10-25 02:59:5#", "2026-10-25 02:00:0#"],
    ] {
        let refusal = at(times).expect_err(times[0]).to_string();
        assert!(
            refusal.contains("the time of client 1 steps back"),
            "{refusal}"
        );
    }
}

#[test]
fn no_word_beside_the_pairs_is_lost_or_taken_for_a_value() {
    let call = "INFO client=1 event=call op=write value=3\n";
    for (completion, error) in [
        ("INFO Step(client=1, event='return', val", "broken piece"),
        (
            "INFO client=1 event=return value=3 (took 2ms)",
            "--field ROLE=value",
        ),
    ] {
        let refusal = read(&format!("{call}{completion}\n")).expect_err(completion);
        assert!(refusal.to_string().contains(error), "{refusal}");
    }
    let marked = read(&format!("{call}INFO [TIMEOUT] client=1 event=return\n")).unwrap();
    let doubted = records::Guess::Unread("header".to_owned(), vec![0]);
    assert_eq!(marked.origin().unwrap().guesses, [doubted]);
}

#[test]
fn a_label_that_varies_only_late_in_a_log_is_kept() {
    let event = |thread, kind| format!("INFO thread={thread} event={kind} op=write value=3\n");
    let late = [(2, "call"), (1, "call"), (2, "return"), (1, "return")];
    let text = (event(1, "call") + &event(1, "return")).repeat(600)
        + &late.map(|(thread, kind)| event(thread, kind)).concat();
    assert_eq!(clients(&read(&text).unwrap())[599..], [1, 2, 1]);
}

#[test]
fn a_long_log_is_read_as_its_plain_twin() {
    let events = (0..4_000).map(|step| {
        let (number, kind) = (step / 2, ["invoke", "ok"][step % 2]);
        let (client, key) = (number % 11, ["a", "key-7"][number % 3 % 2]);
        // A few values fit no line before them.
        let value = if number % 97 == 0 {
            format!("\"{number} x\"")
        } else {
            number.to_string()
        };
        format!(
            r#"{{"process":{client},"type":"{kind}","f":"write","key":"{key}","value":{value}}}"#
        )
    });
    let plain = String::from_iter(events.clone().map(|event| event + "\n"));
    let logged = events
        .zip(0..)
        .map(|(event, step)| format!("2026-05-04 10:00:00.{step:06} INFO {event}\n"));
    let mut logged = Vec::from_iter(logged);
    let expected = shown(&read(&plain).expect("plain events"));
    assert_eq!(shown(&read(&logged.concat()).expect("a log")), expected);
    // The only time that steps back is in a line like thousands before it.
    logged.rotate_left(2);
    assert_eq!(
        shown(&read(&logged.concat()).expect("joined logs")),
        expected
    );
}
