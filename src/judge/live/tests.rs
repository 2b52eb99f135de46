//! Tests of the live check on fixed histories.

use std::fs::File;
use std::io::Write;

use super::*;
use crate::interrupt::STOP_FILE;

const HEADER: &str = r#"{"format":"whitewater-history","version":1}"#;

/// Returns a history with a write of 1, then a read that returns `read`.
fn lines(read: i64) -> String {
    format!(
        r#"{HEADER}
{{"index":0,"time":1000000000,"process":0,"type":"invoke","f":"write","key":"k","value":1}}
{{"index":1,"time":2000000000,"process":0,"type":"ok","f":"write","key":"k","value":1}}
{{"index":2,"time":3000000000,"process":12,"type":"invoke","f":"read","key":"k"}}
{{"index":3,"time":4000000000,"process":12,"type":"ok","f":"read","key":"k","value":{read}}}
"#
    )
}

fn plan(keep_going: bool) -> Plan {
    let mut plan = Plan::default();
    plan.check.model = "cas-register".to_owned();
    plan.check.keep_going = keep_going;
    plan
}

/// Checks a history that is written after the check began.
fn follow(plan: &Plan, text: &str) -> (Findings, bool, Vec<Notice>) {
    let store = tempfile::tempdir().expect("a temporary folder");
    let folder = RunFolder::for_plan(store.path(), plan).expect("writable");
    let mut live_check = LiveCheck::begin(plan, &folder);
    let mut file = File::create(folder.history_path(plan.history_format.into())).expect("writable");
    file.write_all(text.as_bytes()).expect("writable");
    let mut notices = Vec::new();
    let finished = Notice::Finished {
        stopped: false,
        events: 4,
    };
    live_check.pass_on(&finished, &mut |notice| notices.push(notice.clone()));
    let stops = folder.path().join(STOP_FILE).exists();
    (live_check.finish(), stops, notices)
}

#[test]
fn a_violation_is_reported_once_and_stops_the_run_by_default() {
    for keep_going in [false, true] {
        let (findings, stops, notices) = follow(&plan(keep_going), &lines(7));
        let text = "key \"k\": read → 7 by process 12, which ended at t = 4.000 s, fits into no \
                    order of the operations before it";
        assert_eq!(findings.violation.as_deref(), Some(text));
        assert_eq!((findings.violations, findings.undecided_keys), (1, 0));
        assert_eq!(stops, !keep_going);
        assert_eq!(findings.stopped, !keep_going);
        let violations = notices
            .iter()
            .filter(|notice| matches!(notice, Notice::Violation { .. }));
        assert_eq!(violations.count(), 1);
    }
}

#[test]
fn a_valid_history_is_checked_to_its_end() {
    let (findings, stops, notices) = follow(&plan(false), &lines(1));
    assert_eq!(
        (findings.violation, findings.ended, stops),
        (None, None, false)
    );
    let through = findings.checked_through.map(|through| through.time_ns);
    assert_eq!(through, Some(4_000_000_000));
    let Some(Notice::Online(live)) = notices.first() else {
        panic!("{notices:?}")
    };
    assert_eq!((live.through_ms, live.is_behind), (Some(4_000), false));
}

#[test]
fn an_unreadable_history_ends_the_check_with_a_reason() {
    for (text, expected) in [
        ("no history\n", "history:1"),
        (
            &*format!(
                "{HEADER}\n{{\"index\":0,\"time\":1,\"process\":0,\"type\":\"invoke\",\"f\":\"push\"}}\n"
            ),
            "push",
        ),
    ] {
        let (findings, ..) = follow(&plan(false), text);
        let ended = findings.ended.expect("nothing can be checked");
        assert!(ended.contains(expected), "{ended}");
    }
}

/// The live check covers transactions. Here two transactions read each other's appends.
#[test]
fn a_violation_by_transactions_ends_the_run() {
    let mut plan = Plan::default();
    plan.workload.name = "list-append".to_owned();
    let text = |second: &str| {
        format!(
            r#"{HEADER}
{{"index":0,"time":1,"process":0,"type":"invoke","f":"txn","value":[["append","x",1],["r","y",null]]}}
{{"index":1,"time":2,"process":1,"type":"invoke","f":"txn","value":[["append","y",1],["r","x",null]]}}
{{"index":2,"time":3,"process":0,"type":"ok","f":"txn","value":[["append","x",1],["r","y",[1]]]}}
{{"index":3,"time":4,"process":1,"type":"ok","f":"txn","value":[["append","y",1],["r","x",{second}]]}}
"#
        )
    };
    let (findings, stops, _) = follow(&plan, &text("[1]"));
    let violation = findings.violation.expect("each reads the other's append");
    assert_eq!(
        (findings.violated_check, stops),
        (Some("list-append"), true)
    );
    assert!(violation.contains("G1c"), "{violation}");

    let (findings, stops, _) = follow(&plan, &text("[]"));
    assert_eq!((findings.violation, stops), (None, false));
    let through = findings.checked_through.map(|through| through.index);
    assert_eq!(through, Some(3));
}

/// A live violation is never ignored, whichever verdict the final check gives.
#[test]
fn an_unconfirmed_violation_gives_unknown() {
    let judged = |check: Check| Judged {
        accepted: Default::default(),
        timings: None,
        messages: None,
        report: checkers::results::Report::new(
            4,
            1,
            vec![Check::valid("assumptions"), check],
            None,
        ),
        coverage: Vec::new(),
        elapsed_ms: 5,
    };
    let found = Findings {
        violation: Some("a read".to_owned()),
        ..Findings::default()
    };
    let name = "linearizability";
    for (check, verdict, hint) in [
        (Check::invalid(name, "stale"), Verdict::Invalid, None),
        (Check::valid(name), Verdict::Unknown, Some("defect")),
        (
            Check::unknown(name, "time"),
            Verdict::Unknown,
            Some("--check-time"),
        ),
    ] {
        let report = confirm(judged(check.clone()), &found).report;
        assert_eq!(report.verdict, verdict);
        let added = report.checks.iter().find(|check| check.name == "online");
        let actual = added.and_then(|check| check.hint.as_deref());
        assert_eq!(actual.is_some(), hint.is_some());
        assert!(actual.is_none_or(|actual| actual.contains(hint.unwrap_or_default())));
        // Without a violation nothing changes.
        let report = confirm(judged(check.clone()), &Findings::default()).report;
        assert_eq!(report.verdict, check.verdict);
    }
}
