//! Traces in the envelopes of loggers, and with Go's zero values.

use super::*;

/// `FIELDS` stands for an event's members, `JSON` for all of it, `QUOTED` for that as a string, and
/// `PAIRS` for it as `name=value`.
const ENVELOPES: [&str; 19] = [
    r#"{"level":"info","ts":1770000000.5,"caller":"raft.go:9","msg":"trace",FIELDS}"#,
    r#"{"time":"2026-05-04T10:00:00.5Z","level":"INFO","msg":"trace","source":{"file":"/kv/raft.go","line":9},FIELDS}"#,
    r#"{"level":30,"time":1770000000500,"pid":7,"hostname":"box",FIELDS}"#,
    r#"{"name":"kv","hostname":"box","pid":7,"level":30,FIELDS,"msg":"","time":"2026-05-04T10:00:00.5Z","v":0}"#,
    r#"{"timestamp":"2026-05-04T10:00:00.5Z","level":"INFO","fields":{"message":"trace",FIELDS},"target":"raft","span":{"name":"tick"},"spans":[{"name":"tick"}]}"#,
    r#"{"level":"info","msg":"trace","event":JSON}"#,
    r#"{"@timestamp":"2026-05-04T10:00:00.5Z","@version":"1","message":QUOTED,"logger_name":"kv","thread_name":"main","level":"INFO","level_value":20000}"#,
    r#"{"log":QUOTED,"stream":"stderr","time":"2026-05-04T10:00:00.5Z"}"#,
    r#"{"Time":"2026-05-04T10:00:00.5Z","Action":"output","Package":"kv","Test":"TestElect","Output":QUOTED}"#,
    r#"{"__CURSOR":"s=1","_PID":"7","MESSAGE":QUOTED}"#,
    "2026-05-04T10:00:00.5Z stdout F JSON",
    "2026-05-04T10:00:00.500+0100\tINFO\tkv/raft.go:9\ttrace\tJSON",
    "    raft_test.go:31: JSON",
    "INFO:root:JSON",
    "[2026-05-04T10:00:00Z INFO  kv::raft] JSON",
    "10:00:00.500 [main] INFO kv.Raft -- JSON",
    "2026/05/04 10:00:00 INFO trace PAIRS",
    r#"time="2026-05-04T10:00:00Z" level=info msg=QUOTED"#,
    "\x1b[2m2026-05-04T10:00:00.5Z\x1b[0m \x1b[32m INFO\x1b[0m tick{round=1}: kv::raft: PAIRS",
];

fn wrapped(envelope: &str, line: &str) -> String {
    let event: serde_json::Map<String, Value> = serde_json::from_str(line).unwrap();
    let pairs = Vec::from_iter(event.iter().map(|(name, value)| format!("{name}={value}")));
    envelope
        .replace("FIELDS", &line[1..line.len() - 1])
        .replace("JSON", line)
        .replace("QUOTED", &json!(line).to_string())
        .replace("PAIRS", &pairs.join(" "))
}

fn rules((violations, summary): (Vec<Violation>, Summary)) -> (Vec<Rule>, Vec<String>) {
    (
        violations.iter().map(|found| found.rule).collect(),
        summary.defects,
    )
}

fn of_text(text: &str) -> (Vec<Violation>, Summary) {
    check(&Vec::from_iter(text.lines().map(str::to_owned)))
}

fn legal_traces() -> impl Iterator<Item = Vec<String>> {
    legal::VARIATIONS
        .iter()
        .map(|(_, steps)| lines(&format!("HEALTHY; {steps}")))
}

#[test]
#[ignore = "slow, in CI"]
fn no_envelope_changes_a_verdict() {
    let violations = VIOLATIONS.iter().map(|(_, trace)| lines(trace));
    for (number, plain) in violations.chain(legal_traces()).enumerate() {
        for envelope in ENVELOPES.iter().skip(number % 4).step_by(4) {
            let logged = Vec::from_iter(plain.iter().map(|line| wrapped(envelope, line)));
            assert_eq!(rules(check(&logged)), rules(check(&plain)), "{logged:#?}");
        }
    }
}

#[test]
#[ignore = "slow, in CI"]
fn no_envelope_hides_a_mistake() {
    for envelope in ENVELOPES {
        for mistake in [
            r#"{"node":"b","event":"apply","index":2,"term":1,"hsah":"y"}"#,
            r#"{"node":"b","event":"send","kind":"vote_reply","peer":"a","term":2,"success":true}"#,
            r#"{"node":"b","event":"aply","index":2,"term":1}"#,
            r#"{"node":"b","evnt":"synced"}"#,
            r#"{"node":"b","type":"apply","index":2,"term":1}"#,
            r#"{"nod":"b","event":"synced"}"#,
            r#"{"event":"synced"}"#,
            r#"{"node":"b","index":2,"term":1}"#,
            r#"{"node":"b","event":"role","role":"leader"}"#,
        ] {
            let steps = lines(&format!("HEALTHY; {mistake}; b synced"));
            let logged = Vec::from_iter(steps.iter().map(|line| wrapped(envelope, line)));
            let (broken, defects) = rules(check(&logged));
            assert!(
                broken.is_empty() && !defects.is_empty(),
                "{}",
                wrapped(envelope, mistake)
            );
        }
    }
}

#[test]
fn a_damaged_event_is_never_skipped() {
    let event = r#"{"node":"b","event":"apply","index":2,"hash":"y"}"#;
    let halves = (2..event.len() - 1).flat_map(|cut| [&event[..cut], &event[cut..]]);
    for half in halves {
        let mut steps = lines("HEALTHY");
        steps.extend([format!("INFO:root:{half}"), line("b synced")]);
        assert_ne!(check(&steps).1.defects, [""; 0], "{half}");
    }
}

#[test]
fn other_output_is_skipped_and_counted() {
    let noise = [
        "=== RUN   TestElect",
        r#"2026/05/04 10:00:00 Get "http://n2/raft": connection refused"#,
        r#"{"level":"info","msg":"became leader","node":"a","term":1}"#,
        r#"{"event":"server started","node":"a","level":"info"}"#,
        "state: {1 2 [3]}",
        "test result: ok. 1 passed; 0 failed",
    ];
    let mut steps = lines("HEALTHY");
    steps.splice(3..3, noise.map(str::to_owned));
    let (_, summary) = check(&steps);
    assert_eq!(summary.defects, [""; 0]);
    assert_eq!(
        summary.remarks[0],
        "t:4: the first of 6 lines skipped as not being events"
    );
}

#[test]
fn values_may_be_as_a_language_prints_them() {
    for write in [
        "INFO:root:{'node': 'b', 'event': 'write', 'vote': None, 'entries': [{'index': 1, 'term': 2}]}",
        "2026/05/04 10:00:00 {Node:b Event:write Hash: Term:0 Entries:[{Index:1 Term:2 Hash:put x 3}]}",
        r#"level=INFO msg=trace node=b event=write entries="[{Index:1 Term:2}]""#,
        r#"INFO raft{node="b"}: kv: event=Write vote=None entries=[Entry { index: 1, term: 2, hash: Some(7) }]"#,
        r#"{"Node":"b","Event":"EVENT_WRITE","Role":"","Truncate":0,"Last":{},"Entries":[{"Index":1,"Term":"2"}]}"#,
    ] {
        let mut steps = lines("HEALTHY; b receive append c 2 previous=0:0 entries=1:2");
        steps.push(write.to_owned());
        assert_eq!(broken(&steps), [KeepCommitted], "{write}");
    }
    for role in [
        "Leader",
        "LEADER",
        "StateLeader",
        "Role::Leader",
        "<Role.LEADER: 2>",
    ] {
        let text = format!(
            "[info ] role   node=a role={role} term=1\n[info ] role   node=b role={role} term=1"
        );
        assert_eq!(
            rules(of_text(&text)),
            (vec![OneLeaderPerTerm], vec![]),
            "{role}"
        );
    }
}

fn without_zeros(value: &mut Value) {
    match value {
        Value::Object(fields) => {
            fields.retain(|_, value| {
                ![json!(0), json!(false), json!(null), json!([])].contains(value)
            });
            fields.values_mut().for_each(without_zeros);
        }
        Value::Array(items) => items.iter_mut().for_each(without_zeros),
        _ => {}
    }
}

fn omitting(steps: &[String]) -> Vec<String> {
    Vec::from_iter(steps.iter().map(|line| {
        let mut event = line.parse().unwrap();
        without_zeros(&mut event);
        event.to_string()
    }))
}

#[test]
fn omitted_zeros_cause_no_false_alarm() {
    for steps in legal_traces() {
        assert_eq!(rules(check(&omitting(&steps))).0, [], "{steps:#?}");
    }
    let (_, summary) = check(&omitting(&lines(
        "HEALTHY; c send vote_reply a 1 granted=false",
    )));
    assert_eq!(summary.defects, [""; 0]);
    assert_eq!(
        summary.remarks[0],
        "absent, and read as zero: `granted` (1 line), a candidate's `last` (2 lines) and `previous` (2 lines)"
    );
}

#[test]
fn a_rule_that_rests_on_an_absent_field_needs_other_lines_to_have_it() {
    let elected = "a boot term=0 members=abc; a role candidate 1; a write term=1 vote=a; a receive vote_reply b 1; a role leader 1";
    let (broken, defects) = rules(check(&lines(elected)));
    assert!(
        broken.is_empty() && defects[0].contains("without `granted` in every line"),
        "{defects:?}"
    );
    let confirmed = format!("{elected}; c send vote_reply b 2 granted=true");
    assert_eq!(rules(check(&lines(&confirmed))).0, [ElectionQuorum]);
    let (broken, defects) = rules(check(&lines(&format!(
        "{confirmed}; c send vote_reply a 2 granted=false"
    ))));
    assert!(
        broken.is_empty() && defects[0].contains("missing field: `granted`"),
        "{defects:?}"
    );
    let (_, summary) = check(&lines("a role leader 1; b send vote_reply a 1"));
    assert_eq!(
        (summary.checked, summary.defects),
        (vec![OneLeaderPerTerm], vec![])
    );
}

#[test]
fn a_start_without_a_term_may_have_lost_it() {
    let steps =
        "a boot term=0; a role follower 0; a write term=2; a synced; a boot term=2; a boot term=0";
    assert_eq!(broken(&omitting(&lines(steps))), [RecoverSynced]);
}

#[test]
fn only_members_show_that_a_line_without_a_node_is_of_node_0() {
    let leaders = "{\"event\":\"role\",\"role\":\"leader\",\"term\":1}\n{\"node\":1,\"event\":\"role\",\"role\":\"leader\",\"term\":1}";
    assert!(of_text(leaders).0.is_empty() && of_text(leaders).1.defects[0].contains("`node`"));
    let listed = format!(
        "{leaders}\n{}",
        r#"{"node":2,"event":"boot","members":[0,1,2]}"#
    );
    assert_eq!(rules(of_text(&listed)), (vec![OneLeaderPerTerm], vec![]));
}

#[test]
fn a_field_is_the_loggers_only_if_all_kinds_of_events_have_the_same() {
    let apply = |node, more| format!("INFO node={node} event=apply index=1 term=1 {more}\n");
    let role = "INFO node=a event=role role=leader term=1 digest=x\n";
    assert_eq!(of_text(&(apply("a", "digest=x") + role)).1.defects, [""; 0]);
    for text in [
        apply("a", "digest=x"),
        apply("a", "digest=x") + role + &apply("b", "digest=y"),
        apply("a", "digest=x") + role + &apply("b", ""),
    ] {
        assert!(
            of_text(&text).1.defects[0].contains("unknown field `digest`"),
            "{text}"
        );
    }
}

#[test]
fn the_programs_time_counts_before_the_loggers() {
    for (envelope, ns) in [
        (
            r#""level":30,"time":1770000000500"#,
            1_770_000_000_500_000_000,
        ),
        (r#""level":30,"time":1500,"time":2.5"#, 2_500_000_000),
        (
            r#""level":"info","time":2,"time":"2026-05-04T10:00:00Z""#,
            2_000_000_000,
        ),
        (
            r#""level":"info","ts":1770000000.5,"time":3"#,
            3_000_000_000,
        ),
        (
            r#""level":"INFO","time":"1970-01-01T01:00:04+01:00""#,
            4_000_000_000,
        ),
    ] {
        let leads = |node| {
            format!(r#"{{{envelope},"node":{node},"event":"role","role":"leader","term":1}}"#)
        };
        assert_eq!(
            check(&[leads(1), leads(2)]).0[0].time_ns(),
            Some(ns),
            "{envelope}"
        );
    }
    let mixed = "INFO time=5 node=a event=serve index=2\n2026/05/04 10:00:00 INFO time=1 node=a event=serve index=1
        INFO time=6 node=b event=read id=1\nINFO time=7 node=b event=serve id=1 index=1";
    assert!(of_text(mixed).1.defects[0].contains("`time` of its own"));
}

#[test]
fn each_test_is_a_cluster_of_its_own() {
    let [first, second] = ["a", "b"].map(|node| line(&format!("{node} role leader 1")));
    for (between, is_apart) in [
        ("=== RUN   TestTwo", true),
        ("=== RUN   TestOne", true),
        ("---- two stdout ----", true),
        ("test_kv.py::test_two", true),
        ("=== RUN   TestOne/later", false),
        ("test two ... ok", false),
    ] {
        for carrier in [
            "",
            "2026-05-04T10:00:00.1234567Z ",
            "test-1  | ",
            "[10:00:00] ",
        ] {
            let lines = ["=== RUN   TestOne", &first, between, &second];
            let (violations, _) = of_text(&lines.map(|line| format!("{carrier}{line}")).join("\n"));
            assert_eq!(violations.is_empty(), is_apart, "{carrier}{between}");
        }
    }
}

#[test]
fn a_line_that_was_stored_in_pieces_is_put_together() {
    let long = line(&format!("b role leader 1 note={}", "x".repeat(1_500))) + "\n";
    let pieces = [&long[..1_024], &long[1_024..]]
        .map(|piece| json!({"log": piece, "stream": "stdout"}).to_string());
    assert_eq!(
        broken(&[&[line("a role leader 1")], &pieces[..]].concat()),
        [OneLeaderPerTerm]
    );
}

#[test]
fn lines_that_zap_may_have_dropped_cause_no_alarm() {
    let logged = |indexes: Vec<u64>| {
        let logged = indexes.iter().map(|index| {
            let step = format!("a commit {index}; a apply {index} term=1");
            let envelope = format!(
                r#"{{"level":"info","ts":1770000000.{index:05},"caller":"raft.go:9",FIELDS}}"#
            );
            Vec::from_iter(lines(&step).iter().map(|line| wrapped(&envelope, line)))
        });
        let mut steps = lines("a boot");
        steps.extend(logged.flatten());
        steps.push(line("a apply 99999 term=1"));
        rules(check(&steps))
    };
    assert_eq!(logged(Vec::from_iter(1..200)).0, [ApplyCommitted]);
    let (broken, defects) = logged(Vec::from_iter(
        (1..50).chain((1..150).map(|kept| kept * 100)),
    ));
    assert!(
        broken.is_empty() && defects[0].contains("zap may have dropped"),
        "{defects:?}"
    );
}

#[test]
fn a_node_whose_time_steps_back_is_not_blamed_for_the_order_of_its_lines() {
    let trace = |minutes: [u32; 2]| {
        let steps = lines("a apply 2 term=1; a apply 1 term=1")
            .into_iter()
            .zip(minutes);
        let logged = steps.map(|(line, minute)| format!("2026/05/04 10:0{minute}:00 {line}"));
        rules(check(&Vec::from_iter(
            lines("a boot; a commit 2").into_iter().chain(logged),
        )))
    };
    assert_eq!(trace([1, 2]).0, [ApplyInOrder]);
    let (broken, defects) = trace([2, 1]);
    assert!(
        broken.is_empty() && defects[0].contains("out of order"),
        "{defects:?}"
    );
}

#[test]
fn a_trace_that_may_be_sampled_or_out_of_order_does_not_pass() {
    let limits = |count: u64, envelope: &dyn Fn(u64) -> String| {
        let mut steps = lines("a boot");
        for index in 1..=count {
            let step = lines(&format!("a commit {index}; a apply {index} term=1"));
            steps.extend(step.iter().map(|line| wrapped(&envelope(index), line)));
        }
        let (violations, summary) = check(&steps);
        assert!(
            violations.is_empty() && summary.defects.is_empty(),
            "{summary:?}"
        );
        summary.limits.concat()
    };
    let zap =
        |time: String| format!(r#"{{"level":"info","ts":{time},"caller":"raft.go:9",FIELDS}}"#);
    let burst = |index| zap(format!("1770000000.{index:05}"));
    assert_eq!(limits(40, &burst), "");
    assert!(limits(60, &burst).contains("zap may have dropped lines"));
    assert_eq!(limits(200, &burst), "");
    let backwards = |index| zap(format!("{}.5", 1_770_000_100 - 10 * index));
    assert!(limits(2, &backwards).contains("out of order"));
}
