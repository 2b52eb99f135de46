//! Tests counterexamples of banks, where many transfers may have taken effect.

use super::indexes;
use crate::judge::linearizability;
use crate::limits::{Cancel, Limits};
use crate::models::{ModelKind, ModelOptions};
use crate::results::{Counterexample, Pattern};
use crate::testing::history_of;

/// Checks a long history: reads of the initial balances, an `unknown` transfer of 1 for each pair of
/// accounts given, and from event 1,000 on the `operations`, one after the other.
fn shown(unknown: &[(char, char)], operations: &[String]) -> Counterexample {
    let mut row = String::new();
    for at in (0..600).step_by(2) {
        row += &format!("0 {} @{at} {};", read([100; 4]), at + 1);
    }
    for (at, &(from, to)) in (700..).zip(unknown) {
        row += &format!("{at} {} -> ? @{at} ?;", transfer(from, to, 1));
    }
    for (at, operation) in (1_000..).step_by(2).zip(operations) {
        row += &format!("0 {operation} @{at} {};", at + 1);
    }
    let options = ModelOptions {
        initial: histories::edn::parse_value("{a 100, b 100, c 100, d 100}").ok(),
        ..ModelOptions::new(ModelKind::Bank)
    };
    let history = history_of(&row);
    let (limits, cancel) = (Limits::default(), Cancel::new());
    let judged = linearizability(&history.operations(), &options, &limits, &cancel);
    judged.unwrap().counterexample.expect("a counterexample")
}

fn transfer(from: char, to: char, amount: i64) -> String {
    format!("transfer {{:from {from}, :to {to}, :amount {amount}}}")
}

fn done(from: char, to: char, amount: i64) -> String {
    transfer(from, to, amount) + " -> nil"
}

fn read([a, b, c, d]: [i64; 4]) -> String {
    format!("read nil -> {{a {a}, b {b}, c {c}, d {d}}}")
}

/// Goal: transfers that may have happened are listed while they fit, and are otherwise named in a
/// sentence. Method: a read misses a transfer of 50, and every account may have lost 2 or 6.
#[test]
fn transfers_that_may_have_happened_are_context() {
    let both_ways = [('a', 'b'), ('b', 'a')];
    let missed = [done('a', 'b', 50), read([100; 4])];

    let few = shown(&both_ways.repeat(2), &missed);
    assert!(few.core.len() <= 6 && few.confirmed, "{few:#?}");
    assert!(few.core.iter().any(|it| !it.is_bounded()), "{few:#?}");
    assert!(!few.explanation.concat().contains("not listed"), "{few:#?}");

    let many = shown(&both_ways.repeat(6), &missed);
    assert!(many.core.len() <= 3 && many.confirmed, "{many:#?}");
    assert!(many.core.iter().all(|it| it.is_bounded()), "{many:#?}");
    assert!(indexes(&many).contains(&1_000), "{many:#?}");
    assert_eq!(indexes(&many)[many.culprit], 1_002);
    assert_eq!(many.pattern, Some(Pattern::LostWrite));
    let last = many.explanation.last().unwrap();
    let expected = "not listed: 6 other operations that may have taken effect by then (6 of \
                    unknown outcome); the contradiction remains whichever of them did: 70";
    assert!(last.starts_with(expected), "{last}");
}

/// Goal: a read is refuted although each account alone could hold what it shows.
#[test]
fn two_accounts_show_what_neither_shows_alone() {
    let within = [('a', 'b'), ('b', 'a'), ('c', 'd'), ('d', 'c')].repeat(3);
    let found = shown(&within, &[read([98, 98, 102, 102])]);
    assert!(found.core.len() <= 2 && found.confirmed, "{found:#?}");
    let why = found.explanation.concat();
    assert!(why.contains("total of 196 in accounts a and b"), "{why}");
}

/// Goal: balances that no other read shows are called stale only if the accounts once held them.
#[test]
fn old_balances_are_a_stale_read_and_invented_ones_are_not() {
    let pattern = |last| {
        let moved = [done('a', 'b', 10), done('a', 'b', 20), done('a', 'b', 40)];
        let reads = [read([30, 170, 100, 100]), read(last)];
        shown(&[], &[moved.as_slice(), &reads].concat()).pattern
    };
    assert_eq!(pattern([70, 130, 100, 100]), Some(Pattern::StaleRead));
    assert_ne!(pattern([71, 129, 100, 100]), Some(Pattern::StaleRead));
}

/// Goal: the stale read is named, not the correct one after it. Method: a pending transfer back
/// could explain the old balances, until the next reads show that it has not happened.
#[test]
fn the_read_at_which_the_history_fails_need_not_be_the_stale_one() {
    let moved = [done('a', 'b', 10), done('a', 'b', 1)];
    let reads = [90, 89, 89].map(|a| read([a, 200 - a, 100, 100]));
    let found = shown(&[('b', 'a')], &[moved.as_slice(), &reads].concat());
    let suspects = found.suspects().map(|place| indexes(&found)[place]);
    assert_eq!(Vec::from_iter(suspects), [1_004, 1_006]);
    let why = &found.explanation[0];
    let is_named = |read| why.starts_with(&format!("stale read: the read of {read} "));
    assert!(is_named(90) || is_named(110), "{why}");
}

/// The balances were never read while they held, and they are older than any window.
#[test]
fn balances_from_long_ago_are_a_stale_read() {
    let mut all = [10, 20, 40].map(|amount| done('a', 'b', amount)).to_vec();
    all.extend(vec![read([30, 170, 100, 100]); 1_100]);
    all.push(read([70, 130, 100, 100]));
    assert_eq!(shown(&[], &all).pattern, Some(Pattern::StaleRead));
}
