//! What the checker has compared, and what it says about the rest.

use super::*;
use crate::raft::log::TERMS_MAX;

#[test]
fn a_rule_that_could_not_judge_a_step_is_not_listed_as_checked() {
    for (rule, judged, unjudged, need) in [
        (LeaderCompleteness, "HEALTHY", "d role leader 2", "`boot`"),
        (
            ElectionQuorum,
            "HEALTHY",
            "a boot term=1 vote=a entries=1:1; a role leader 2",
            "`members`",
        ),
        (
            DurableAck,
            "HEALTHY",
            r#"{"evnt":"synced"}; b synced"#,
            "a faultless trace",
        ),
        (
            ApplyInOrder,
            "a boot; a apply 1 term=1; a apply 2 term=1",
            "b boot; b apply 1 term=1; b apply 3 term=1",
            "`restore`",
        ),
        (
            StateMachineSafety,
            "a apply 1 term=1",
            "b apply 1 hash=x",
            "the same fields in every `apply`",
        ),
        (
            FreshRead,
            "a serve 1 time=1; b read id=1 time=2; b serve 1 id=1 time=3",
            "b serve 0 id=2 time=4",
            "`read`",
        ),
    ] {
        assert!(check(&lines(judged)).1.checked.contains(&rule), "{rule}");
        let unchecked = check(&lines(&format!("{judged}; {unjudged}"))).1.unchecked;
        assert!(
            unchecked.contains(&Unchecked {
                rule,
                needs: vec![need.into()]
            }),
            "{rule}: {unchecked:?}"
        );
    }
}

#[test]
#[ignore = "slow, in CI"]
fn old_terms_are_compared_or_the_summary_says_that_they_were_not() {
    let with_rival_in = |term: usize| {
        let leads = |node, term| {
            format!(r#"{{"node":{node},"event":"role","role":"leader","term":{term}}}"#)
        };
        check(&Vec::from_iter(
            (1..TERMS_MAX + 9)
                .map(|term| leads(1, term))
                .chain([leads(2, term)]),
        ))
    };
    assert_eq!(with_rival_in(20).0[0].rule, OneLeaderPerTerm);
    let (violations, summary) = with_rival_in(2);
    assert_eq!((violations, summary.checked), (vec![], vec![]));
    assert!(summary.limits[0].contains("one-leader-per-term, old terms"));
}

#[test]
#[ignore = "slow, in CI"]
fn old_entries_are_compared_or_the_summary_says_that_they_were_not() {
    let with_rival_after = |entries: u64| {
        let applies = |node, index| {
            format!(r#"{{"node":{node},"event":"apply","index":{index},"hash":{node}}}"#)
        };
        check(&Vec::from_iter(
            (1..entries)
                .step_by(32)
                .map(|index| applies(1, index))
                .chain([applies(2, 1)]),
        ))
    };
    assert_eq!(with_rival_after(200_000).0[0].rule, StateMachineSafety);
    assert!(with_rival_after(4_200_000).1.limits[0].contains("state-machine-safety"));
}
