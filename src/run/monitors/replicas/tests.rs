use super::*;

/// Parses the answers of a round, such as `a b@4 !`. A `!` is a failed probe.
fn round(text: &str) -> Vec<State> {
    let state = |(at, word): (usize, &str)| {
        let (digest, position) = word.split_once('@').unwrap_or((word, ""));
        State {
            node: format!("n{}", at + 1),
            digest: match digest {
                "!" => DigestResult::Failed("no".to_owned()),
                "" => DigestResult::Unasked,
                digest => DigestResult::Digest(digest.to_owned()),
            },
            position: position.parse().ok(),
        }
    };
    text.split(' ').enumerate().map(state).collect()
}

/// Feeds one round a second, with a settle time of 5 s. Returns when the wait ended.
fn settle(rounds: impl Fn(u64) -> String) -> (u64, Digests) {
    let mut digests = Digests::new(5_000);
    let end = (0..1_000).find(|second| digests.observe(round(&rounds(*second)), second * 1_000, 0));
    (end.expect("the wait has a limit"), digests)
}

#[test]
fn a_node_is_awaited_while_it_advances() {
    let (end, digests) = settle(|second| format!("20 {second}"));
    assert_eq!(
        (end, digests.differ(), digests.may_lag()),
        (20, false, false)
    );
    // Only its position shows that it works, until a snapshot is installed.
    let (end, digests) = settle(|second| match second {
        ..20 => format!("a@99 b@{second}"),
        _ => "a@99 a@99".to_owned(),
    });
    assert_eq!((end, digests.differ()), (20, false));
    let (end, digests) = settle(|second| format!("a {second}"));
    assert_eq!((end, digests.advancing()), (65, vec!["n2"]));
    assert!(digests.may_lag());
}

#[test]
fn the_wait_ends_when_no_node_has_advanced_for_the_settle_time() {
    type Rounds = fn(u64) -> String;
    let rows: [(Rounds, u64, bool); 5] = [
        (|_| "a b".to_owned(), 5, false),
        (|second| format!("a@9 b@{}", second.min(3)), 8, true),
        (|second| format!("a@{second} b@{second}"), 5, false),
        (
            |second| ["a !", "a b"][usize::from(second >= 4)].to_owned(),
            9,
            false,
        ),
        (|_| "a !".to_owned(), 5, true),
    ];
    for (rounds, expected, may_lag) in rows {
        let (end, digests) = settle(rounds);
        let found = (end, digests.may_lag(), digests.advancing().len());
        assert_eq!(found, (expected, may_lag, 0), "{}", rounds(1));
    }
}

#[test]
fn without_digests_each_node_must_reach_the_first_highest_position() {
    type Rounds = fn(u64) -> String;
    let rows: [(Rounds, u64, &[&str]); 3] = [
        (|second| format!("@{} @{second}", second + 20), 20, &[]),
        (|second| format!("@9 @{}", second.min(3)), 8, &["n2"]),
        (|_| "@9 @".to_owned(), 0, &[]),
    ];
    for (rounds, expected, behind) in rows {
        let (end, digests) = settle(rounds);
        assert_eq!(end, expected, "{}", rounds(1));
        assert_eq!(digests.to_note().behind, behind);
    }
}

#[test]
fn a_node_that_may_not_have_reconnected_gets_more_time() {
    let mut digests = Digests::new(5_000);
    let end = (0..99).find(|second| digests.observe(round("a b"), second * 1_000, 7_000));
    assert_eq!(end, Some(12));
}

#[test]
fn a_node_does_not_replicate_if_it_alone_keeps_its_first_state() {
    for (before, rounds, expected) in [
        ("e e e", &["a b c"][..], (0, "")),
        ("e e e", &["a e e", "b a e"], (5, "n3")),
        ("! !", &["a e", "b e", "! e"], (5, "n2")),
        ("e e", &["a e", "b e", "c a"], (2, "")),
        ("e@1 e@1", &["a@5 e@2"], (0, "")),
        // The digests show nothing, or too little.
        ("e e", &["e e"], (1, "")),
        ("e e", &["a !"], (0, "")),
        ("e e", &["a e", "e e"], (1, "")),
    ] {
        let mut start = Start::new(round(before));
        let decided = (0..10).find_map(|second| {
            let now = round(rounds[second.min(rounds.len() - 1)]);
            let idle = start.observe(&now, second as u64 * 1_000, 5_000)?;
            Some((second, idle.join(" ")))
        });
        assert_eq!(
            decided,
            Some((expected.0, expected.1.to_owned())),
            "{rounds:?}"
        );
    }
}

#[test]
fn a_node_that_is_gone_is_not_awaited_but_the_others_are() {
    for (answers, is_over) in [("a a !", true), ("a b !", false), ("a ! !", false)] {
        let mut digests = Digests::new(5_000);
        digests.gone.push("n3".to_owned());
        assert_eq!(digests.observe(round(answers), 0, 0), is_over, "{answers}");
    }
}
