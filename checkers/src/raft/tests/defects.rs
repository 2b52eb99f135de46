//! Faulty traces, which must never be held against the protocol.

use super::*;

#[test]
fn a_defect_names_its_line_and_blames_no_rule() {
    let number = lines("HEALTHY").len() + 2;
    for (steps, expected) in [
        (
            "b synced seq=9; b send append_reply a 1 matched=2",
            "`seq` goes from 7 to 9",
        ),
        (
            r#"{"node":"b","event":"wri; b send append_reply a 1 matched=2"#,
            "ends early",
        ),
        (
            "b write entrys=2; b send append_reply a 1 matched=2",
            "unknown field `entrys`",
        ),
        ("b commit 2 vote=a", "`vote` does not belong"),
        ("b comit 2", "unknown variant `comit`"),
        ("b commit -1", r#""index":-1` (hint"#),
        ("b apply 0 term=1", "indexes begin at 1"),
        (
            "a commit 2; a boot term=1; a write term=0",
            "before `commit`",
        ),
        ("b commit 18446744073709551615", "above 2^62"),
        ("b commit", "missing field `index`"),
        ("b apply 2", "needs `term` or `hash`"),
        ("b jump version=2", "it has version 2"),
        ("b write entries=0:0", "indexes begin at 1"),
        ("b write entries=3:1,2:1", "do not rise"),
        ("a send append b 1 previous=1:1 entries=3:1", "just before"),
        (
            r#"{"node":"b"{"node":"a","event":"synced"}"#,
            "expected `,`",
        ),
        (
            "a write entries=5:1; a commit 5",
            "its traced log ends at index 1",
        ),
        ("a commit 2", "before `commit`"),
        (
            "b send vote_reply 10.0.0.1 1 granted=true",
            "name a node as",
        ),
    ] {
        let (violations, summary) = check(&lines(&format!("HEALTHY; b synced seq=7; {steps}")));
        assert_eq!(violations, [], "{steps}");
        let defect = summary.defects.first().expect(steps);
        assert!(
            defect.starts_with(&format!("t:{number}: ")) && defect.contains(expected),
            "{steps}: {defect}"
        );
    }
}

#[test]
fn a_voter_under_another_name_is_no_missing_quorum() {
    let (violations, summary) = check(&lines(
        "HEALTHY; a receive vote_reply host-b 2 granted=true; a role leader 2",
    ));
    assert!(
        violations.is_empty() && summary.defects[0].contains("`host-b`"),
        "{summary:?}"
    );
}

#[test]
fn a_kill_may_tear_a_line_anywhere() {
    let whole = line("b write term=2 entries=2:1@abc time=1.5e3");
    for (end, sequel) in
        (1..whole.len()).flat_map(|end| [(end, ""), (end, "b boot term=1 vote=a entries=1:1")])
    {
        let (violations, summary) = check(&lines(&format!("HEALTHY; {}; {sequel}", &whole[..end])));
        assert_eq!(
            (
                violations.len(),
                summary.defects.len(),
                summary.remarks.len()
            ),
            (0, 0, 1),
            "{}",
            &whole[..end]
        );
    }
}

#[test]
fn a_line_concerns_only_its_own_node() {
    assert_eq!(
        broken(&lines(
            r#"HEALTHY; {"node":"b","eve; a synced; b boot term=1 vote=a entries=1:1"#
        )),
        []
    );
    for defect in [r#"{"node":"a","event":"jump"}"#, "a commit 2"] {
        let (violations, summary) = check(&lines(&format!("HEALTHY; {defect}; b write term=0")));
        assert_eq!(
            (violations.len(), summary.defects.len()),
            (1, 1),
            "{defect}"
        );
    }
}

#[test]
fn groups_may_share_a_counter_or_not_but_a_gap_shows_either_way() {
    for (numbers, gaps) in [
        ([1, 2, 3, 4, 5, 6], 0),
        ([1, 1, 2, 2, 3, 3], 0),
        ([1, 2, 3, 4, 6, 7], 1),
        ([1, 1, 2, 2, 3, 4], 1),
    ] {
        let events = numbers.iter().enumerate().map(|(at, seq)| {
            let event = if at < 2 { "boot" } else { "synced" };
            line(&format!("a {event} group={} seq={seq}", at % 2))
        });
        assert_eq!(
            check(&Vec::from_iter(events)).1.defects.len(),
            gaps,
            "{numbers:?}"
        );
    }
}

#[test]
fn checking_goes_on_after_a_gap() {
    let rules = |steps| Vec::from_iter(check(&lines(steps)).0.iter().map(|found| found.rule));
    assert_eq!(
        rules("HEALTHY; {; a synced; c apply 1 hash=y"),
        [StateMachineSafety]
    );
    assert_eq!(
        rules("HEALTHY; {; a synced; b boot term=1 vote=a; b write term=0"),
        [MonotonicTerms]
    );
}

#[test]
#[ignore = "slow, in CI"]
fn no_sequence_of_events_causes_a_panic() {
    let traces = VIOLATIONS
        .iter()
        .map(|(_, trace)| trace)
        .chain(legal::VARIATIONS.iter().map(|(_, trace)| trace));
    let all = Vec::from_iter(BTreeSet::from_iter(traces.flat_map(|trace| lines(trace))));
    let mut state = 1_u64;
    let mut below = |limit: usize| {
        state = state
            .wrapping_mul(6_364_136_223_846_793_005)
            .wrapping_add(1);
        (state >> 33) as usize % limit
    };
    for _ in 0..500 {
        let drawn = (0..60).map(|_| {
            let (old, new) = (
                format!(":{}", below(4)),
                [":0", ":1", ":2", ":5", ":4611686018427387904"][below(5)],
            );
            all[below(all.len())]
                .replace(r#""node":"b""#, r#""node":"a""#)
                .replacen(&old, new, 1)
        });
        assert!(
            check(&Vec::from_iter(lines("HEALTHY").into_iter().chain(drawn)))
                .1
                .events
                > 50
        );
    }
}

#[test]
fn a_node_that_never_traces_what_the_others_do_gets_no_pass() {
    let (violations, summary) = check(&lines(
        "HEALTHY; c write term=2 vote=b; c send vote_reply b 2 granted=true",
    ));
    assert!(
        violations.is_empty() && summary.defects[0].contains("never traces `synced`"),
        "{summary:?}"
    );
}
