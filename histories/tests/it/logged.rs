//! Tests histories that were written through a logger.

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
        let line = envelope
            .replace('#', &number.to_string())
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
