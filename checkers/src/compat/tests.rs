use super::*;

#[test]
fn a_released_check_ranks_by_its_name() {
    let behind = |check: Check| Check {
        findings: Some(Findings {
            counts: vec![("behind", 1)],
            ..Findings::default()
        }),
        ..check
    };
    let (invalid, unknown) = (|it| Check::invalid(it, it), |it| Check::unknown(it, it));
    let ranks = [
        vec![invalid("linearizability"), invalid("set")],
        vec![invalid("replicas"), invalid("terms")],
        vec![invalid("logs")],
        vec![
            invalid("nodes"),
            invalid("recovery"),
            behind(invalid("replicas")),
        ],
        vec![unknown("online")],
        vec![unknown("node-exits")],
        vec![behind(unknown("replicas"))],
        vec![unknown("assumptions"), unknown("logs"), unknown("recovery")],
    ];
    for (at, rank) in ranks.iter().enumerate() {
        for graver in rank {
            for lesser in ranks[at + 1..].iter().flatten() {
                let report = Report::new(1, 1, vec![lesser.clone(), graver.clone()], None);
                assert_eq!(report.reason, graver.reason);
            }
        }
    }
}

#[test]
fn a_released_anomaly_has_the_pattern_of_its_kind_or_its_text() {
    use Pattern::*;
    let anomaly = |kind, text: &str| Anomaly {
        kind,
        is_violation: true,
        key: None,
        text: text.to_owned(),
        operations: Vec::new(),
    };
    let rows: [(Pattern, &[&str]); 7] = [
        (LostWrite, &["lost"]),
        (
            StaleRead,
            &[
                "stale",
                "wrongly empty",
                "G-single-realtime",
                "G-single-process",
                "missing-own-write",
                "non-monotonic-read",
            ],
        ),
        (LostUpdate, &["lost-update"]),
        (AppliedTwice, &["duplicated", "duplicate-elements"]),
        (TwoHolders, &["two holders", "two leaders"]),
        (OutOfNowhere, &["unexpected", "unwritten"]),
        (
            OrderReversed,
            &[
                "reordered",
                "out of order",
                "forks",
                "G0",
                "G0-process",
                "G0-realtime",
            ],
        ),
    ];
    for (pattern, kinds) in rows {
        for kind in kinds {
            assert_eq!(anomaly(kind, "").pattern(), Some(pattern), "{kind}");
        }
    }
    assert_eq!(anomaly("G1c", "").pattern(), None);
    assert_eq!(
        serde_json::to_string(&anomaly("G0", "a, which the last read of that key lacks")).unwrap(),
        r#"{"kind":"G0","pattern":"lost write","is_violation":true,"key":null,"text":"a, which the last read of that key lacks","operations":[]}"#
    );
}

#[test]
fn a_released_counterexample_keeps_its_json() {
    let counterexample = Counterexample {
        key: Some(7.into()),
        core: Vec::new(),
        culprit: 0,
        any_start: false,
        prefix_events: 2,
        confirmed: true,
        minimal: true,
        explanation: vec![
            "lost write: a".into(),
            "not listed, but part of the contradiction".into(),
        ],
        guarantees: None,
    };
    assert_eq!(
        serde_json::to_string(&counterexample).unwrap(),
        concat!(
            r#"{"pattern":"lost write","key":7,"operations":[],"abridged":true,"culprit":0,"#,
            r#""any_start":false,"prefix_events":2,"confirmed":true,"minimal":true,"explanation":"#,
            r#"["lost write: a","not listed, but part of the contradiction"],"guarantees":null}"#
        )
    );
}

#[test]
fn released_names_lead_back_to_their_variants() {
    for analysis in Analysis::ALL {
        assert_eq!(analysis.to_string().parse(), Ok(analysis));
    }
    for kind in ModelKind::ALL {
        assert_eq!(kind.to_string().parse(), Ok(kind));
    }
}
