//! Each cause needs its evidence, and is not named without it.

use checkers::{Cancel, Limits, ModelKind, ModelOptions};
use histories::{Event, EventType, History, Process, RunInfo, Value, edn};

use super::{Cause, diagnose};
use crate::criteria::Criteria;

/// Diagnoses a story with one step a second, such as `n1 leads 1; n1 put a; n1 kill; n2 get b`.
fn causes(story: &str) -> Vec<Cause> {
    let mut history = History::default();
    history.header.run = Some(RunInfo {
        nodes: ["n1", "n2", "n3"].map(String::from).into(),
        ..RunInfo::default()
    });
    for (second, step) in (0..).zip(story.split("; ")) {
        let mut words = step.splitn(3, ' ');
        let [node, verb, argument] = [(); 3].map(|()| words.next().unwrap_or("nil"));
        let mut push = |process, kind, f: &str, value| {
            let index = history.events.len() as u64;
            let (time_ns, key, node) = (
                second * 1_000_000_000 + index,
                Some("k".into()),
                Some(node.into()),
            );
            history.events.push(Event {
                index,
                time_ns,
                process,
                kind,
                f: f.into(),
                key,
                value,
                node,
                error: None,
                path: Vec::new(),
            });
        };
        match verb {
            "leads" | "follows" => {
                let role = format!(
                    r#"{{"node" "{node}" "leads" {} "term" {argument} "term_is_kept" true}}"#,
                    verb == "leads"
                );
                push(
                    Process::Nemesis,
                    EventType::Info,
                    "role",
                    edn::parse_value(&role).unwrap(),
                );
            }
            "put" | "append" | "get" => {
                let text = Value::from(format!("{argument} "));
                let (input, output) = if verb == "get" {
                    (Value::Nil, text)
                } else {
                    (text, Value::Nil)
                };
                push(Process::Client(0), EventType::Invoke, verb, input);
                push(Process::Client(0), EventType::Ok, verb, output);
            }
            kind => {
                for phase in ["inject", "heal"] {
                    let fault = format!(
                        r#"{{"id" {second} "phase" "{phase}" "targets" ["{node}"] "evidence" {{"{node}" {argument}}}}}"#
                    );
                    push(
                        Process::Nemesis,
                        EventType::Info,
                        kind,
                        edn::parse_value(&fault).unwrap(),
                    );
                }
            }
        }
    }
    let criteria = Criteria::of_model(ModelOptions::new(ModelKind::Kv));
    diagnose(
        &history,
        &crate::judge::judge(&history, &criteria, &Limits::default(), &Cancel::new())
            .unwrap()
            .report,
    )
}

#[test]
fn the_first_cause_follows_from_the_evidence() {
    let rows = [
        ("n1 get b", None),
        ("n1 get a", Some("unknown")),
        ("n2 leads 2; n2 get a", Some("two-leaders")),
        ("n1 kill; n1 follows 1", Some("forgotten-term")),
        ("n1 append c; n1 get b c c", Some("applied-twice")),
        ("n2 leads 3; n2 put c; n1 get b", Some("deposed-leader")),
        (
            "n2 leads 3; n2 put c; n1 clock-jump; n1 get b",
            Some("clock-fault"),
        ),
        (
            "n2 leads 3; n2 put c; n3 clock-jump; n1 get b",
            Some("deposed-leader"),
        ),
        (
            "n3 member-change; n2 leads 3; n2 get a",
            Some("member-change"),
        ),
        ("n2 follows 2; n2 get a", Some("follower-read")),
        ("n3 leads 3; n2 follows 3; n2 get a", Some("leader-change")),
        ("n1 kill; n2 leads 3; n2 get a", Some("leader-change")),
        (
            "n1 kill; n3 kill; n2 leads 3; n2 get a",
            Some("leader-change"),
        ),
        ("n1 kill; n1 leads 3; n1 get a", Some("restart")),
        ("n1 power-loss; n1 leads 3; n1 get a", Some("restart")),
        (
            r#"n1 power-loss {"files" {"log" 9}}; n1 leads 3; n1 get a"#,
            Some("power-loss"),
        ),
        ("n1 bit-flip; n1 get z", Some("damaged-data")),
        ("n2 bit-flip; n1 get z", Some("unknown")),
    ];
    for (ending, expected) in rows {
        let found = causes(&format!("n1 leads 2; n1 put a; n1 put b; {ending}"));
        assert_eq!(
            found.first().map(|cause| cause.name),
            expected,
            "{ending}: {found:?}"
        );
    }
}

#[test]
fn the_sentence_names_both_answers_and_the_fault() {
    let found = causes("n1 leads 2; n1 put a; n1 pause; n2 leads 3; n2 put b; n1 get a");
    assert_eq!(
        found[0].to_string(),
        "A deposed leader still answered. n2 (leader, term 3) answered put \"b \"; 1.0 s later, n1 (leader, \
         term 2) answered get → \"a \". n1 (term 2) had been replaced as leader. It showed 3.0 s after the \
         end of fault 2 (pause of n1 at 2.00 s)."
    );
}
