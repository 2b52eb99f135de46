//! Each cause needs its evidence, and is not named without it.

use checkers::models::{ModelKind, ModelOptions};
use checkers::{Cancel, Limits};
use histories::{Event, EventType, History, Process, RunInfo, Value, edn};

use super::{Cause, diagnose};
use crate::plan::criteria::Criteria;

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
            "is-down" => {
                let problems = format!(r#"{{"problems" {{"{node}" "it exited"}}}}"#);
                push(
                    Process::Nemesis,
                    EventType::Info,
                    "nodes",
                    edn::parse_value(&problems).unwrap(),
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
                for (phase, evidence) in [("inject", argument), ("heal", "nil")] {
                    let fault = format!(
                        r#"{{"id" {second} "phase" "{phase}" "targets" ["{node}"] "parameters" {{"operation" "fsync"}} "evidence" {{"{node}" {evidence}}}}}"#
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
        &crate::judge::judgement::judge(&history, &criteria, &Limits::default(), &Cancel::new())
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

/// Like `causes`. The step `n1 HOLE` is a failed fsync, then a power loss that takes its data.
fn causes_with_holes(story: &str) -> Vec<Cause> {
    let steps = story.split("; ").map(|step| match step.strip_suffix(" HOLE") {
        Some(node) => format!(
            r#"{node} io-error; {node} power-loss {{"files" {{"log" 9}} "stranded" {{"log" 9}}}}"#
        ),
        None => step.to_owned(),
    });
    causes(&steps.collect::<Vec<_>>().join("; "))
}

#[test]
fn a_failed_fsync_comes_first_if_the_violation_leads_to_it_and_is_absent_otherwise() {
    let rows = [
        ("n1 HOLE; n1 leads 3; n1 get a", "failed-fsync"),
        ("n2 HOLE; n3 leads 3; n3 get a", "failed-fsync"),
        ("n1 HOLE; n1 follows 1", "failed-fsync"),
        ("n2 HOLE; n3 leads 2", "failed-fsync"),
        ("n2 HOLE; n2 is-down", "failed-fsync"),
        // The power loss took nothing that the failed fsync had stranded.
        (
            r#"n1 io-error; n1 power-loss {"files" {"log" 9}}; n1 leads 3; n1 get a"#,
            "power-loss",
        ),
        ("n1 io-error; n1 kill; n1 follows 1", "forgotten-term"),
        // It hit another node.
        ("n3 HOLE; n2 follows 2; n2 get a", "follower-read"),
        ("n3 HOLE; n1 kill; n1 follows 1", "forgotten-term"),
        ("n3 HOLE; n2 is-down", "node-failure"),
        ("n2 leads 3; n2 put c; n3 HOLE; n1 get b", "deposed-leader"),
        // It came too early or too late.
        ("n2 HOLE; n1 put c; n2 follows 2; n2 get b", "follower-read"),
        ("n2 follows 2; n2 get a; n2 HOLE", "follower-read"),
        (
            "n1 HOLE; n1 leads 3; n1 kill; n1 follows 1",
            "forgotten-term",
        ),
        ("n2 HOLE; n2 get b; n2 is-down", "node-failure"),
        ("n2 HOLE; n2 leads 3; n3 leads 3", "two-leaders"),
    ];
    for (ending, expected) in rows {
        let found = causes_with_holes(&format!("n1 leads 2; n1 put a; n1 put b; {ending}"));
        let names: Vec<&str> = found.iter().map(|cause| cause.name).collect();
        assert_eq!(names[0], expected, "{ending}: {found:?}");
        assert!(!names[1..].contains(&"failed-fsync"), "{ending}");
    }
}

#[test]
fn a_failed_fsync_is_told_from_the_error_to_its_sequel() {
    assert_eq!(
        causes_with_holes("n1 leads 2; n1 put a; n2 HOLE; n2 is-down")[0].to_string(),
        "Data was lost after a failed fsync. An fsync failed on n2, last in fault 2 (io-error of n2 at \
         2.00 s). The file stayed in use, but later fsyncs skip the pages that failed. Then fault 3 \
         (power-loss of n2 at 3.00 s) took 9 bytes of `log` on n2. Afterwards n2 did not serve again."
    );
}
