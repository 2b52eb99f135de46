use histories::{History, Operation, Outcome, Value};

use super::*;
use crate::results::Verdict;
use crate::testing::operations;

const CONTENDED: &str = "0 w 1 0 5; 1 r 1 2 8";

fn run(faults: &[&str]) -> RunInfo {
    RunInfo {
        faults: faults.iter().map(|&kind| kind.to_owned()).collect(),
        ..RunInfo::default()
    }
}

/// Builds a fault. `span` has the indexes of its injection and healing, with `None` for never.
fn fault(kind: &str, span: Option<(u64, Option<u64>)>, effective: Option<bool>) -> FaultSpan {
    let point = |index| histories::Point {
        index,
        time_ns: index,
    };
    FaultSpan {
        id: 1,
        kind: kind.into(),
        targets: vec!["n1".into()],
        parameters: Value::Nil,
        begin: None,
        inject: span.map(|(inject, _)| point(inject)),
        heal: span.and_then(|(_, heal)| heal).map(point),
        error: None,
        inject_evidence: Value::Nil,
        heal_evidence: Value::Nil,
        effective,
    }
}

fn check(row: &str, faults: &[FaultSpan], run: Option<&RunInfo>, expected: Option<&str>) {
    let check = assumptions(
        &History::from_operations(&operations(row)).operations(),
        faults,
        run,
        Contention::Together,
    );
    match expected {
        None => assert_eq!(check.verdict, Verdict::Valid, "{row}: {check:?}"),
        Some(expected) => {
            assert_eq!(check.verdict, Verdict::Unknown, "{row}");
            let reason = check.reason.unwrap();
            assert!(reason.contains(expected), "{row}: {reason}");
        }
    }
}

#[test]
fn foreign_histories_need_something_acknowledged() {
    check("", &[], None, Some("no operations"));
    check(
        "0 w 1 0 ?; 1 r 0 1 x",
        &[],
        None,
        Some("none of the 2 operations was acknowledged"),
    );
    check("0 r nil 0 1", &[], None, None);
}

#[test]
fn our_runs_need_an_acknowledged_update_and_contention() {
    let run = run(&[]);
    check(CONTENDED, &[], Some(&run), None);
    check(
        "0 r 0 0 5; 1 r 0 2 8",
        &[],
        Some(&run),
        Some("no update among"),
    );
    check(
        "0 w 1 0 ?; 1 r 0 2 8",
        &[],
        Some(&run),
        Some("no update among"),
    );
    check(
        "0 m 1:2 0 5; 1 r 0 2 8",
        &[],
        Some(&run),
        Some("no update among"),
    );
    check(
        "0 w 1 0 1; 1 r 1 2 3",
        &[],
        Some(&run),
        Some("no two processes"),
    );
    check(
        "0 w@a 1 0 5; 1 r@b 1 2 8",
        &[],
        Some(&run),
        Some("no two processes"),
    );
    check(
        "0 r 0 0 5; 1 r 0 2 8; 0 w 1 9 10",
        &[],
        Some(&run),
        Some("no two processes"),
    );
    check("0 w 1 0 9; 1 r 1 1 2; 2 r 1 3 4", &[], Some(&run), None);
    check("0 r 1 0 9; 1 w 1 1 2", &[], Some(&run), None);
}

#[test]
fn every_scheduled_fault_kind_must_take_effect() {
    let run = run(&["kill"]);
    let in_time = Some((1, Some(9)));
    check(
        CONTENDED,
        &[fault("kill", in_time, Some(true))],
        Some(&run),
        None,
    );
    check(
        CONTENDED,
        &[fault("kill", Some((7, None)), Some(true))],
        Some(&run),
        None,
    );
    let rows = [
        (vec![], "kill was scheduled but never happened"),
        (
            vec![fault("pause", in_time, Some(true))],
            "kill was scheduled but never happened",
        ),
        (
            vec![fault("kill", None, None)],
            "kill was tried 1 time and never injected",
        ),
        (
            vec![fault("kill", in_time, Some(false))],
            "nothing shows that it had an effect",
        ),
        (
            vec![fault("kill", in_time, None)],
            "nothing shows that it had an effect",
        ),
        (
            vec![fault("kill", Some((8, None)), Some(true))],
            "while no operation was under way",
        ),
    ];
    for (faults, expected) in rows {
        check(CONTENDED, &faults, Some(&run), Some(expected));
    }
}

#[test]
fn only_a_command_meets_operations_before_it_counts_as_injected() {
    for (kind, problem) in [("command", None), ("pause", Some("while no operation"))] {
        let mut span = fault(kind, Some((9, Some(10))), Some(true));
        span.begin = Some(Point {
            index: 1,
            time_ns: 1,
        });
        check(CONTENDED, &[span], Some(&run(&[kind])), problem);
    }
}

#[test]
fn only_a_crash_meets_the_operations_just_after_it() {
    for (kind, delay_ns, expected) in [
        ("kill", 5, true),
        ("kill", RESTART_NS, false),
        ("pause", 5, false),
    ] {
        let span = fault(kind, Some((1, Some(2))), Some(true));
        let mut write = operations("0 w 1 3 4").remove(0);
        write.invoked.time_ns = 2 + delay_ns;
        assert_eq!(overlaps(&span, &write), expected, "{kind} {delay_ns}");
    }
}

#[test]
fn a_fault_with_no_chance_to_act_is_accepted() {
    let mut full = fault("disk-full", Some((1, Some(6))), Some(false));
    let problem = Some("nothing shows that it had an effect");
    check(
        CONTENDED,
        &[full.clone()],
        Some(&run(&["disk-full"])),
        problem,
    );
    let node = Value::Map(vec![
        ("hits".into(), 0.into()),
        ("idle".into(), "why".into()),
    ]);
    full.heal_evidence = Value::Map(vec![("n1".into(), node)]);
    check(CONTENDED, &[full], Some(&run(&["disk-full"])), None);
}

#[test]
fn an_ineffective_fault_is_reported_even_if_another_worked() {
    let mut idle = fault("kill", Some((1, Some(2))), Some(false));
    idle.heal_evidence = Value::Map(vec![(
        "n1".into(),
        Value::Map(vec![
            ("hits".into(), 0.into()),
            ("fired".into(), Value::Bool(false)),
        ]),
    )]);
    let faults = [idle, fault("kill", Some((1, Some(9))), Some(true))];
    let history = History::from_operations(&operations(CONTENDED));
    let check = assumptions(
        &history.operations(),
        &faults,
        Some(&run(&["kill"])),
        Contention::Together,
    );
    assert_eq!(check.verdict, Verdict::Valid);
    assert_eq!(
        check.details,
        [
            "write: 1 acknowledged",
            "read: 1 acknowledged",
            "fault 1 (kill on n1) had no effect: n1 (0 hits, fired: no)"
        ]
    );
}

#[test]
fn a_fault_that_was_refused_is_named_with_the_cause() {
    let mut change = fault("member-change", Some((1, Some(6))), Some(false));
    let why = "no answer within 553 ms (from n3)";
    let node = Value::Map(vec![("error".into(), why.into())]);
    change.inject_evidence = Value::Map(vec![("n3".into(), node)]);
    change.heal_evidence = Value::Map(vec![("n3".into(), "healed".into())]);
    assert_eq!(
        without_effect(&change).as_deref(),
        Some("fault 1 (member-change on n1) had no effect: no answer within 553 ms (from n3)")
    );
}

#[test]
fn the_restart_of_a_node_does_not_say_why_its_fault_had_no_effect() {
    for (kind, evidence, expected) in [
        (
            "power-loss",
            "{:lost_bytes 0}",
            "had no effect: nothing unsynced was lost, so it was only a kill",
        ),
        ("kill", "{:gone []}", "had no effect: n1 (no process ran)"),
        ("delete-file", "{:files 0}", "had no effect: n1 (files: 0)"),
    ] {
        let of_node = |text| histories::edn::parse_value(&format!("{{:n1 {text}}}")).unwrap();
        let span = FaultSpan {
            inject_evidence: of_node(evidence),
            heal_evidence: of_node("{:init 139}"),
            ..fault(kind, Some((1, Some(6))), Some(false))
        };
        assert_eq!(
            without_effect(&span),
            Some(format!("fault 1 ({kind} on n1) {expected}"))
        );
    }
}

#[test]
fn a_fault_that_never_triggered_makes_the_verdict_unknown() {
    let run = run(&["kill"]);
    let effective = FaultSpan {
        begin: Some(histories::Point::default()),
        ..fault("kill", Some((0, Some(3))), Some(true))
    };
    let why = Value::List(vec!["its condition was never met: leader elected".into()]);
    let error = Value::Map(vec![("errors".into(), why)]);
    let never_begun = FaultSpan {
        id: 2,
        error: Some((histories::Point::default(), error)),
        ..fault("kill", None, Some(false))
    };
    check(
        CONTENDED,
        std::slice::from_ref(&effective),
        Some(&run),
        None,
    );
    check(
        CONTENDED,
        &[effective.clone(), never_begun.clone()],
        Some(&run),
        Some("fault 2 (kill) never began: its condition was never met: leader elected"),
    );
    // A fault that began and failed is only mentioned if another of its kind took effect.
    let failed = FaultSpan {
        begin: Some(histories::Point::default()),
        ..never_begun
    };
    check(CONTENDED, &[effective, failed], Some(&run), None);
}

#[test]
fn in_turn_contention_needs_no_overlap() {
    let clients = |clients| RunInfo {
        clients,
        ..RunInfo::default()
    };
    let problem = |row: &str, run: &RunInfo| {
        let history = History::from_operations(&operations(row));
        let check = assumptions(&history.operations(), &[], Some(run), Contention::InTurn);
        check.reason
    };
    let one_each = "0 w 1 0 1; 1 r 1 2 3";
    assert_eq!(problem(one_each, &clients(2)), None);
    let alone = "0 w 1 0 1; 0 r 1 2 3";
    assert!(problem(alone, &clients(2)).is_some_and(|why| why.contains("no two processes")));
    assert_eq!(problem(alone, &clients(1)), None);
}

/// Builds the operations of two concurrent clients. `counts` gives each client's operation name,
/// the number acknowledged, and the number that then end with `error`.
fn answered(counts: [(&str, u64, u64); 2], found: Value, error: &str) -> Vec<Operation> {
    let mut all = Vec::new();
    for (client, (f, acknowledged, others)) in (0..).zip(counts) {
        for number in 0..acknowledged + others {
            let is_ok = number < acknowledged;
            let point = |index| histories::Point {
                index,
                time_ns: index * 1_000_000,
            };
            all.push(Operation {
                process: client,
                f: f.into(),
                key: None,
                input: if f == "write" {
                    Value::Int(number as i64)
                } else {
                    Value::Nil
                },
                output: if is_ok && f == "read" {
                    found.clone()
                } else {
                    Value::Nil
                },
                outcome: match (is_ok, error.starts_with("refused")) {
                    (true, _) => Outcome::Ok,
                    (false, true) => Outcome::Fail,
                    (false, false) => Outcome::Info,
                },
                invoked: point(number * 10 + client),
                ended: Some(point(number * 10 + 5 + client)),
                node: None,
                error: (!is_ok).then(|| format!("{error} {number}").into()),
                path: Vec::new(),
                line: None,
            });
        }
    }
    all
}

#[test]
fn our_runs_need_enough_acknowledged_operations() {
    let (odd, refused) = ("unexpected answer 200", "refused");
    let one = || Value::Int(1);
    let rows = [
        ([("write", 100, 0), ("read", 100, 0)], one(), odd, None),
        ([("write", 30, 170), ("read", 30, 70)], one(), odd, None),
        // Most acquires fail because another client holds the lock.
        (
            [("acquire", 110, 2_000), ("release", 110, 0)],
            one(),
            refused,
            None,
        ),
        (
            [("write", 100, 0), ("read", 0, 602)],
            one(),
            odd,
            Some(
                "none of the 602 operations read was acknowledged; most often (602 times): unexpected answer 200",
            ),
        ),
        (
            [("write", 100, 0), ("read", 26, 602)],
            Value::Nil,
            odd,
            Some(
                "602 of the 628 operations read have an unknown outcome; most often (602 times): unexpected",
            ),
        ),
        (
            [("write", 100, 0), ("read", 26, 0)],
            Value::Nil,
            odd,
            Some("each of the 26 acknowledged operations read found nothing"),
        ),
        (
            [("write", 10, 90), ("read", 4, 97)],
            one(),
            refused,
            Some("only 14 of 201 operations were acknowledged, less than 10 %; most often"),
        ),
    ];
    for (counts, found, why, expected) in rows {
        let history = History::from_operations(&answered(counts, found, why));
        let judge = |run| assumptions(&history.operations(), &[], run, Contention::Together);
        let ours = run(&[]);
        let check = judge(Some(&ours));
        let reason = check.reason.unwrap_or_default();
        assert_eq!(
            check.verdict == Verdict::Valid,
            expected.is_none(),
            "{reason}"
        );
        assert!(reason.contains(expected.unwrap_or("")), "{reason}");
        // These conditions do not apply to histories from other tools.
        assert_eq!(judge(None).verdict, Verdict::Valid);
    }
}

#[test]
fn the_longest_gap_between_acknowledgements_is_reported() {
    let second = 1_000;
    let mut all = answered([("write", 400, 0), ("read", 400, 0)], Value::Int(1), "");
    // No operation is acknowledged from 1000 ms to 3500 ms.
    all.retain(|it| {
        it.ended
            .is_none_or(|end| !(second..3_500).contains(&end.index))
    });
    let span = |kind, from_ms: u64, to_ms: u64| {
        fault(
            kind,
            Some((from_ms * 1_000_000, Some(to_ms * 1_000_000))),
            Some(true),
        )
    };
    let faults = [
        span("pause", 100, 900),
        span("partition", 500, 3_800),
        span("kill", 2_000, 3_000),
    ];
    let judge = |all: &[Operation]| {
        let history = History::from_operations(all);
        assumptions(
            &history.operations(),
            &faults,
            Some(&run(&["kill"])),
            Contention::Together,
        )
    };
    let is_silence = |line: &&String| line.starts_with("nothing was acknowledged");
    // Nobody has asked for anything.
    assert_eq!(judge(&all).details.iter().find(is_silence), None);
    let invoked = histories::Point {
        index: 1_000,
        time_ns: 1_000_000_000,
    };
    all.push(Operation {
        invoked,
        ended: None,
        outcome: Outcome::Info,
        process: 9,
        ..all[0].clone()
    });
    let check = judge(&all);
    let expected =
        "nothing was acknowledged for 2.5 s, from 1.0 s on; in force meanwhile: kill, partition";
    assert_eq!(
        check.details.iter().find(is_silence).map(String::as_str),
        Some(expected)
    );

    let mut reworded = check.clone();
    let others = Vec::from_iter(
        check
            .details
            .iter()
            .filter(|it| *it != expected)
            .map(|it| it.to_uppercase()),
    );
    reworded
        .details
        .iter_mut()
        .for_each(|it| *it = it.to_uppercase());
    reworded.forget_silence();
    reworded.forget_silence();
    assert_eq!(reworded.details, others);
}

#[test]
fn the_reads_come_from_the_descriptors() {
    for read in ["contains", "get", "leader", "read", "watch"] {
        assert!(READS.contains(&read), "{read}");
    }
    for update in ["write", "add", "dequeue", "poll", "txn"] {
        assert!(!READS.contains(&update), "{update}");
    }
}
