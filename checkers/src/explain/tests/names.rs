//! Tests that similar anomalies are told apart, and that sums are listed briefly.

use super::indexes;
use crate::judge::linearizability;
use crate::limits::{Cancel, Limits};
use crate::models::ModelKind::{self, AppendList, Bank, Counter, FifoQueue, Kv, Mutex, Set, Stack};
use crate::models::ModelOptions;
use crate::results::Counterexample;
use crate::results::Pattern::{self, AppliedTwice, LostWrite, OutOfNowhere, StaleRead, TwoHolders};
use crate::testing::history_of;

const PAY: &str = "transfer {:from a, :to b, :amount 5}";

/// Checks operations that run in turn. A bank starts with 100 in each of a and b.
fn shown(kind: ModelKind, row: &str) -> Counterexample {
    let timed = row.split(';').enumerate().map(|(at, what)| {
        let result = if what.contains("->") { "" } else { " -> nil" };
        format!("{at} {}{result} @{} {};", what.trim(), 2 * at, 2 * at + 1)
    });
    let history = history_of(&timed.collect::<String>().replace("pay", PAY));
    let balances = histories::edn::parse_value("{a 100, b 100}").ok();
    let options = ModelOptions {
        initial: balances.filter(|_| kind == Bank),
        ..ModelOptions::new(kind)
    };
    let (limits, cancel) = (Limits::default(), Cancel::new());
    let judged = linearizability(&history.operations(), &options, &limits, &cancel);
    judged.unwrap().counterexample.expect(row)
}

#[track_caller]
fn all_are(pattern: Pattern, rows: &[(ModelKind, &str)]) {
    let wrong = rows.iter().map(|(kind, row)| (row, shown(*kind, row)));
    let wrong = wrong.filter(|(_, found)| found.pattern != Some(pattern));
    let wrong: Vec<_> = wrong.map(|(row, it)| (row, it.explanation)).collect();
    assert!(wrong.is_empty(), "{wrong:#?}");
}

#[test]
fn a_result_that_one_more_application_explains_is_applied_twice() {
    let rows = [
        (AppendList, "append 1; read nil -> [1 1]"),
        (Kv, "append a; get nil -> aa"),
        (Counter, "add 5; read nil -> 10"),
        (Bank, "pay; read nil -> {a 90, b 110}"),
    ];
    all_are(AppliedTwice, &rows);
}

#[test]
fn a_result_that_no_application_explains_is_out_of_nowhere() {
    let rows = [
        (AppendList, "append 1; read nil -> [1 2]"),
        (Counter, "add 5; read nil -> 11"),
        (Counter, "add 5; read nil -> -7"),
        (Counter, "add 5; add 5; read nil -> 15; read nil -> 10"),
        (Counter, "add 1; read nil -> 1000; read nil -> 1"),
        // The total changed, although one account alone looks stale, or charged twice.
        (Bank, "pay; read nil -> {a 95, b 100}"),
        (Bank, "pay; read nil -> {a 90, b 105}"),
    ];
    all_are(OutOfNowhere, &rows);
}

#[test]
fn an_update_that_the_last_read_lacks_too_is_a_lost_write() {
    let rows = [
        (Set, "add 1; add 2; read nil -> [2]; read nil -> [2]"),
        (Set, "add 1; contains 1 -> false; contains 2 -> false"),
        (Set, "add 1; read nil -> [1]; read nil -> []"),
        (FifoQueue, "enqueue 1; dequeue nil"),
        (
            FifoQueue,
            "enqueue 1; enqueue 2; dequeue nil -> 2; dequeue nil",
        ),
        (Stack, "push 1; pop nil"),
        (
            Bank,
            "pay; read nil -> {a 100, b 100}; read nil -> {a 100, b 100}",
        ),
        (
            Counter,
            "add 1; add 1; read nil -> 2; read nil -> 1; read nil -> 1",
        ),
        (Kv, "put p; append a; get nil -> p; get nil -> p; put q"),
        (Counter, "add 1; read nil -> 0; add 1; read nil -> 1"),
    ];
    all_are(LostWrite, &rows);
}

#[test]
fn an_update_that_returns_or_may_have_been_undone_is_a_stale_read() {
    let rows = [
        (AppendList, "append 1; read nil -> []; read nil -> [1]"),
        (Set, "add 1; read nil -> []; contains 1 -> true"),
        (
            Bank,
            "pay; read nil -> {a 100, b 100}; read nil -> {a 95, b 105}",
        ),
        (Set, "add 1; read nil -> []; remove 1; read nil -> []"),
        (
            FifoQueue,
            "enqueue 1; dequeue nil; dequeue nil; dequeue nil -> 1",
        ),
        (
            FifoQueue,
            "enqueue 1; dequeue nil; dequeue nil -> ?; dequeue nil",
        ),
        (
            Kv,
            "put p; append a; get nil -> p; get nil -> pa; put q; get nil -> q",
        ),
        (Counter, "add 1; read nil -> 0; add 1; read nil -> 2"),
        (
            Counter,
            "add 1; read nil -> 0; read nil -> 1; add 1; read nil -> 1",
        ),
        (
            Set,
            "add 1; read nil -> []; read nil -> [1]; read nil -> []",
        ),
    ];
    all_are(StaleRead, &rows);
}

#[test]
fn more_grants_than_releases_are_two_holders() {
    let row = "acquire a; release a -> ?; acquire a; acquire b";
    all_are(TwoHolders, &[(Mutex, row)]);
}

#[test]
fn releases_of_earlier_holds_do_not_hide_two_holders() {
    for (kind, [one, two, three]) in [
        (ModelKind::FencedLock, [1, 2, 3].map(|it| it.to_string())),
        (Mutex, ["true"; 3].map(String::from)),
    ] {
        let row = format!(
            "0 acquire nil -> {one} @0 1; 0 release nil -> true @2 3; \
             0 acquire nil -> {two} @4 5; 1 acquire nil -> {three} @6 7"
        );
        let found = super::judged(kind, &row).counterexample.unwrap();
        assert_eq!(found.pattern, Some(TwoHolders), "{found:#?}");
    }
}

/// The additions that overlap a read must not count as having come both before and after it.
#[test]
fn a_count_that_is_too_high_is_not_a_stale_read() {
    let mut row = String::new();
    for n in 0..400 {
        let (at, count) = (4 * n, n + 1 + u64::from(n >= 390));
        row += &format!("0 add 1 -> nil @{at} {};", at + 3);
        row += &format!("1 read nil -> {count} @{} {};", at + 1, at + 2);
    }
    let found = super::judged(Counter, &row).counterexample.unwrap();
    // Finding the repeated addition has a time limit, so only the wrong names are ruled out.
    let is_too_low = matches!(found.pattern, Some(StaleRead | LostWrite));
    assert!(!is_too_low, "{found:#?}");
}

#[test]
#[ignore = "slow, in CI"]
fn the_terms_of_a_sum_are_counted_and_not_listed() {
    for (adds, last) in [(50, 100), (1_500, 3_000)] {
        let row = "add 2;".repeat(adds) + &format!("read nil -> {}", 2 * adds - 2);
        let found = shown(Counter, &row);
        assert_eq!((indexes(&found), found.culprit), (vec![last], 0));
        assert_eq!(found.pattern, Some(LostWrite), "{found:#?}");
        let sum = format!("{adds} updates with a sum of {last}");
        assert!(found.explanation[1].contains(&sum), "{found:#?}");
    }
}

#[test]
fn a_transfer_that_no_later_read_shows_is_a_lost_write() {
    let row = "pay; transfer {:from a, :to b, :amount 1}; read nil -> {a 99, b 101}; \
               read nil -> {a 99, b 101}";
    all_are(LostWrite, &[(Bank, row)]);
}
