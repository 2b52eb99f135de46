//! Tests that long histories get small counterexamples and only accurate pattern names.

use super::{indexes, judged};
use crate::models::ModelKind;
use crate::results::Pattern;

/// Builds a row in which the operations run sequentially.
fn in_turn(operations: impl IntoIterator<Item = String>) -> String {
    let timed = (0..).zip(operations);
    timed
        .map(|(at, what)| format!("{what} @{} {};", 2 * at, 2 * at + 1))
        .collect()
}

#[track_caller]
fn shown(kind: ModelKind, row: &str) -> (usize, Option<Pattern>) {
    let found = judged(kind, row).counterexample.expect("a counterexample");
    assert!(found.confirmed, "{found:#?}");
    (found.core.len(), found.pattern)
}

#[test]
fn an_old_string_is_a_stale_read_and_an_invented_one_is_not() {
    let history = |last: &str| {
        let unknown = (10..30).map(|process| format!("{process} delete nil -> ?"));
        let rounds = (0..200).flat_map(|n| {
            [
                format!("0 put p{n}z -> nil"),
                format!("1 append a{n}z -> nil"),
                format!("2 get nil -> p{n}za{n}z"),
            ]
        });
        in_turn(
            unknown
                .chain(rounds)
                .chain([format!("2 get nil -> {last}")]),
        )
    };
    let (size, pattern) = shown(ModelKind::Kv, &history("p150za150z"));
    assert!(
        size <= 4 && pattern == Some(Pattern::StaleRead),
        "{size} {pattern:?}"
    );
    let (size, pattern) = shown(ModelKind::Kv, &history("p199za199za199z"));
    assert!(
        size <= 4 && pattern != Some(Pattern::StaleRead),
        "{size} {pattern:?}"
    );
}

#[test]
fn a_token_that_goes_back_is_not_two_holders() {
    let holds = (0..20).flat_map(|n| {
        [
            format!("{n} acquire nil -> {n}"),
            format!("{n} release nil -> nil"),
        ]
    });
    let row = in_turn(holds.chain(["30 acquire nil -> 15".to_owned()]));
    assert_eq!(
        shown(ModelKind::FencedLock, &row),
        (3, Some(Pattern::OrderReversed))
    );
}

#[test]
fn nested_holds_and_refusals_are_left_out_of_two_holders() {
    let nested = [
        "0 acquire nil -> true",
        "1 acquire nil -> false",
        "0 release nil -> true",
    ]
    .repeat(20);
    let all = [
        &["0 acquire nil -> true"],
        &nested[..],
        &["1 acquire nil -> true"],
    ]
    .concat();
    let row = in_turn(all.into_iter().map(str::to_owned));
    assert_eq!(
        shown(ModelKind::ReentrantMutex, &row),
        (2, Some(Pattern::TwoHolders))
    );
}

/// The general search would try every subset of the concurrent updates.
#[test]
fn a_set_that_is_too_hard_to_search_is_refuted_by_one_element() {
    let mut row = in_turn((0..300).map(|_| "0 add 0 -> nil".to_owned()));
    for n in 1..=60 {
        let f = ["add", "remove"][n % 2];
        row += &format!(
            "{n} {f} {} -> nil @{} {};",
            n.div_ceil(2),
            1000 + n,
            2000 + n
        );
    }
    row += "0 add 0 -> nil @3000 3001; 0 read nil -> [] @3002 3003";
    assert_eq!(shown(ModelKind::Set, &row), (2, Some(Pattern::LostWrite)));
}

#[test]
fn a_take_out_of_turn_is_a_reversed_order() {
    let row = "0 enqueue 1 -> nil @0 1; 0 enqueue 2 -> nil @2 3; 1 dequeue nil -> 2 @4 5";
    assert_eq!(
        shown(ModelKind::FifoQueue, row),
        (3, Some(Pattern::OrderReversed))
    );
}

/// Element 1 is refuted only by all its updates, because an open add explains one of its two
/// reappearances. Element 2 is simply lost.
#[test]
fn another_element_is_tried_if_the_first_needs_many_operations() {
    let mut all = vec!["9 add 1 -> ?"];
    all.extend(["0 add 2 -> nil"; 300]);
    all.extend(["0 add 1 -> nil", "0 remove 1 -> nil", "0 read nil -> [1 2]"]);
    all.extend(["0 add 1 -> nil", "0 remove 1 -> nil"].repeat(10));
    all.push("0 read nil -> [1]");
    let row = in_turn(all.into_iter().map(str::to_owned));
    assert_eq!(shown(ModelKind::Set, &row), (2, Some(Pattern::LostWrite)));
}

#[test]
fn of_two_overlapping_reads_that_disagree_one_is_stale() {
    let mut row = in_turn(
        ["0 add 1 -> nil", "0 remove 1 -> nil"]
            .repeat(200)
            .into_iter()
            .map(String::from),
    );
    row += "0 add 1 -> nil @1000 1003; 1 remove 1 -> nil @1001 1002; \
            2 read nil -> [] @1010 1013; 3 read nil -> [1] @1011 1012";
    assert_eq!(shown(ModelKind::Set, &row), (2, Some(Pattern::StaleRead)));
}

/// One open remove explains either of two disappearances, but not both. The proof needs every
/// remove in between, only because it ended before the element was last seen.
#[test]
fn updates_that_matter_only_by_their_end_are_not_listed() {
    let vanishes = ["0 add 1 -> nil", "0 contains 1 -> false"];
    let mut all = vec!["9 remove 1 -> ?"];
    all.extend(vanishes);
    all.extend(["0 add 1 -> nil", "0 remove 1 -> nil"].repeat(20));
    all.extend(vanishes);
    let row = in_turn(all.into_iter().map(str::to_owned));
    let found = judged(ModelKind::Set, &row).counterexample.unwrap();
    assert_eq!(indexes(&found), [2, 4, 86, 88], "{found:#?}");
    assert_eq!(found.pattern, Some(Pattern::StaleRead), "{found:#?}");
    let last = found.explanation.last().unwrap();
    assert!(last.contains("(1 of unknown outcome)"), "{last}");
}

/// The open add explains one of two appearances only because the set starts empty. The removes in
/// between make the core too large to try it with two calls swapped.
#[test]
fn a_large_core_from_the_initial_state_names_the_newer_operation() {
    let mut all = vec!["9 add 1 -> ?", "0 read nil -> [1]", "0 remove 1 -> nil"];
    all.extend(["0 add 1 -> nil", "0 remove 1 -> nil"].repeat(20));
    all.push("0 read nil -> [1]");
    let row = in_turn(all.into_iter().map(str::to_owned));
    let found = judged(ModelKind::Set, &row).counterexample.unwrap();
    assert!(!found.any_start, "{found:#?}");
    assert_eq!(found.pattern, Some(Pattern::StaleRead), "{found:#?}");
    let why = &found.explanation[0];
    assert!(why.contains("older than the removal of 1"), "{why}");
}
