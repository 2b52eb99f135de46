//! Compares the view with the oracle on whole histories, prefixes and weakened histories.

use std::sync::Arc;

use histories::Value;
use seeds::Stream;

use super::*;
use crate::engines::oracle;
use crate::model::numbered::Numbered;
use crate::model::{Interval, Model, NilReads};
use crate::models::{Kv, KvOp};
use crate::testing::{chance, each_history, random_intervals};

const NODES_MAX: u64 = 10_000_000;

/// Counts histories that are valid, are invalid, have no view, have an inexact view, or are invalid
/// with a linearizable view.
#[derive(Debug, Default, Clone, Copy)]
struct Seen {
    valid: u32,
    invalid: u32,
    without: u32,
    allows_more: u32,
    has_more: u32,
}

impl Seen {
    /// Asserts that the view, if any, has the history's verdict. An inexact view may also accept an
    /// invalid history.
    fn compare<M: Model>(&mut self, model: &M, intervals: &[Interval<M::Op>]) {
        let initial = model.initial(None);
        let Some(view) = model.register_view(&initial, intervals) else {
            self.without += 1;
            return;
        };
        let accesses = to_accesses(intervals, &view);
        let expected = oracle::is_linearizable(model, &initial, intervals, NODES_MAX).unwrap();
        let view_verdict = oracle::is_linearizable(&Numbered, &0, &accesses, NODES_MAX).unwrap();
        let has_more = view.allows_more && view_verdict && !expected;
        assert!(
            view_verdict == expected || has_more,
            "{initial:?} {intervals:#?} {view:#?}"
        );
        self.allows_more += u32::from(view.allows_more);
        self.has_more += u32::from(has_more);
        match expected {
            true => self.valid += 1,
            false => self.invalid += 1,
        }
    }

    /// Runs `compare` on every prefix.
    fn compare_prefixes<M: Model>(&mut self, model: &M, intervals: &[Interval<M::Op>]) {
        let end = intervals.iter().filter_map(|interval| interval.ends).max();
        for end in 0..=end.unwrap_or(0) + 1 {
            self.compare(model, &cut(model, intervals, end, |_| true));
        }
    }
}

/// Replaces each operation with its access in the view.
fn to_accesses<Op>(intervals: &[Interval<Op>], view: &RegisterView) -> Vec<Interval<Access<u32>>> {
    intervals
        .iter()
        .zip(&view.accesses)
        .map(|(interval, &op)| Interval {
            op,
            begins: interval.begins,
            ends: interval.ends,
        })
        .collect()
}

/// Returns the prefix before `end`, in which all but the `kept` operations are open.
fn cut<M: Model>(
    model: &M,
    intervals: &[Interval<M::Op>],
    end: u64,
    kept: impl Fn(usize) -> bool,
) -> Vec<Interval<M::Op>> {
    intervals
        .iter()
        .enumerate()
        .filter(|(_, interval)| interval.begins < end)
        .map(|(number, interval)| Interval {
            ends: interval.ends.filter(|ends| *ends < end && kept(number)),
            ..interval.clone()
        })
        .filter(|interval| interval.ends.is_some() || !model.is_observer(&interval.op))
        .collect()
}

fn text(text: &str) -> Option<Arc<str>> {
    (text != "-").then(|| text.into())
}

/// Parses words such as `g-`, `pab` and `ab`. The first letter is `g` (get), `p` (put), `a`
/// (append), `c` (compare-and-set), `m` (mismatch), `d` (delete), `D` (delete of an existing key)
/// or `n` (delete of a missing key). The rest is the string, or `-` for a missing key.
fn ops(row: &str) -> Vec<KvOp> {
    row.split(' ')
        .map(|word| {
            let (what, rest) = word.split_at(1);
            match what {
                "g" => KvOp::Get(text(rest)),
                "p" => KvOp::Put(rest.into()),
                "a" => KvOp::Append(rest.into()),
                "m" => KvOp::Mismatch(text(rest)),
                "c" => {
                    let (old, new) = rest.split_once(':').unwrap();
                    KvOp::Cas(text(old), Some(new.into()))
                }
                "d" => KvOp::Delete,
                "D" => KvOp::DeleteFound,
                "n" => KvOp::DeleteMissing,
                _ => panic!("{word}"),
            }
        })
        .collect()
}

fn store(initial: &str) -> Kv {
    Kv::new(text(initial).map(Value::Text).as_ref(), NilReads::default()).unwrap()
}

#[test]
#[ignore = "slow"]
fn every_history_of_few_operations_has_the_verdict_of_its_view() {
    let rows = [
        (3, 5, "g- g ga gb gab gba aa ab p pa d m- mab c-:a ca:ab"),
        (3, 3, "ga gaa gb gab pa aa aab mb D n ab"),
        (4, 61, "g- ga gab gb gba aa ab pa cab:b m- d"),
        (4, 43, "ga gab gabc gac aa ab ac pb"),
    ];
    let mut all = Seen::default();
    for (row, (count, stride, words)) in rows.into_iter().enumerate() {
        let mut seen = Seen::default();
        each_history(count, stride, &ops(words), |number, intervals| {
            let initial = ["-", "", "a"][number % 3];
            seen.compare(&store(initial), intervals);
        });
        let not_exact = seen.without + seen.allows_more;
        let least = seen.valid.min(seen.invalid).min(not_exact);
        assert!(least > 400, "{row} {seen:?}");
        all.allows_more += seen.allows_more;
        all.has_more += seen.has_more;
    }
    assert!(all.allows_more > 400 && all.has_more > 50, "{all:?}");
}

/// Generates a history whose reads return recently appended symbols, so that many are valid.
fn random_history(chance: &mut Stream, plain: bool) -> Vec<Interval<KvOp>> {
    let count = 3 + chance.below(8) as usize;
    let width = 1 + chance.below(4) as usize;
    let symbols = if plain { 12 } else { 1 + chance.below(5) };
    let mut current = String::new();
    let mut next = 0;
    random_intervals(chance, count, width, |chance| {
        let mut symbol = |chance: &mut Stream| {
            next += 1;
            let symbol = if plain { next } else { chance.below(symbols) };
            let symbol = char::from(b'a' + symbol as u8).to_string();
            match chance.chance(1, 5) {
                true => format!("{symbol};"),
                false => symbol,
            }
        };
        let now: Arc<str> = current.as_str().into();
        match chance.below(if plain { 12 } else { 20 }) {
            0..=4 => KvOp::Get((!now.is_empty() || chance.chance(1, 4)).then_some(now)),
            5..=9 => {
                let token = symbol(chance);
                current.push_str(&token);
                KvOp::Append(token.into())
            }
            10 => {
                current = symbol(chance);
                KvOp::Put(current.as_str().into())
            }
            11 => {
                let before = current.len().saturating_sub(1);
                KvOp::Get(Some(current.get(..before).unwrap_or_default().into()))
            }
            12 => {
                current.clear();
                let deletes = [
                    KvOp::Delete,
                    KvOp::DeleteFound,
                    KvOp::DeleteMissing,
                    KvOp::Cas(Some(now), None),
                ];
                chance.pick(&deletes).unwrap().clone()
            }
            13 => KvOp::Mismatch(Some(symbol(chance).into())),
            14..=15 => {
                current = symbol(chance);
                KvOp::Cas(Some(now), Some(current.as_str().into()))
            }
            16 => KvOp::Mismatch(Some(now)),
            _ => KvOp::Get(Some(now)),
        }
    })
}

#[test]
fn random_histories_have_the_verdicts_of_their_views() {
    compare_random(1);
}

#[test]
#[ignore = "slow"]
fn many_random_histories_have_the_verdicts_of_their_views() {
    compare_random(5);
}

fn compare_random(rounds: u32) {
    let mut chance = chance(1);
    for plain in [true, false] {
        let mut seen = Seen::default();
        for _ in 0..600 * rounds {
            let intervals = random_history(&mut chance, plain);
            let model = store(["-", "", "a"][chance.below(3) as usize]);
            seen.compare_prefixes(&model, &intervals);
            let kept = chance.below(1 << intervals.len());
            let weak = cut(&model, &intervals, u64::MAX, |number| {
                kept >> number & 1 == 1
            });
            seen.compare(&model, &weak);
        }
        assert!(seen.valid.min(seen.invalid) > 1_000 * rounds, "{seen:?}");
        assert!(plain || seen.has_more > 20 * rounds, "{seen:?}");
    }
}

#[test]
fn histories_with_equal_appends_have_the_verdicts_of_their_views() {
    let (mut chance, mut seen) = (chance(2), Seen::default());
    for _ in 0..4_000 {
        let mut intervals = random_history(&mut chance, false);
        // With a mismatch, time is not used.
        intervals.retain(|call| !matches!(call.op, KvOp::Mismatch(_)));
        seen.compare(&store(["-", "", "a"][chance.below(3) as usize]), &intervals);
    }
    assert!(seen.valid.min(seen.invalid) > 400, "{seen:?}");
}

/// The kind of view that a history has.
#[derive(Debug, PartialEq)]
enum ViewKind {
    Nothing,
    More,
    Exact,
}

/// A view exists only if the reads identify the appends that they contain.
#[test]
fn a_view_exists_only_if_reads_identify_their_appends() {
    use ViewKind::{Exact, More, Nothing};
    let rows = [
        ("-", "aa ab gab", Exact),
        ("-", "aa ab gba", Exact),
        ("-", "a1, a11, g1,11,", Exact),
        ("", "aa ga", Exact),
        // Not known whether the key was missing or empty.
        ("-", "p aa ga", Nothing),
        ("-", "aa aa gaa", Nothing),
        ("-", "aa pa ga", Nothing),
        ("-", "ab pa cab:c", Exact),
        // Real time leaves one source: the other is too late, too early, or cannot find the start.
        ("-", "pa ab gab ab", Exact),
        ("-", "ab pa ab gab", Exact),
        ("-", "ab aa pa ga", Exact),
        ("-", "ab d aa pa ga", Nothing),
        ("-", "pa ab ab gab", Nothing),
        ("-", "pa ab gab pa ab mab", Nothing),
        ("-", "a ga", Nothing),
        // No read observed the duplicate append.
        ("-", "aa aa g-", Exact),
        // The append may or may not have produced "a".
        ("-", "aa ma", More),
        ("-", "aa ma ga", Exact),
        ("a", "D ab", Exact),
        ("a", "D d ab", More),
        ("-", "D ab", More),
    ];
    for (initial, row, expected) in rows {
        let model = store(initial);
        let intervals: Vec<_> = (0..)
            .zip(ops(row))
            .map(|(place, op)| Interval {
                op,
                begins: 2 * place,
                ends: Some(2 * place + 1),
            })
            .collect();
        let view = model.register_view(&model.initial(None), &intervals);
        let given = match &view {
            None => Nothing,
            Some(view) if view.allows_more => More,
            Some(_) => Exact,
        };
        assert_eq!(given, expected, "{initial} {row} {view:?}");
    }
}

#[test]
fn removing_a_suffix_gives_the_hash_of_the_prefix() {
    let whole: Vec<u8> = (0..=255).collect();
    for length in 0..=whole.len() {
        let name = Name::of(Some(&whole[..]));
        assert_eq!(
            name.without_last(whole.len() - length),
            Name::of(Some(&whole[..length]))
        );
    }
    assert_eq!(BASE.wrapping_mul(BASE_INVERSE), 1);
    assert_ne!(Name::<u8>::of(None), Name::of(Some(&[])));
}

/// Checks whole histories. Violations must be explained even though the view looks ahead.
#[test]
fn histories_with_appends_are_judged_and_violations_confirmed() {
    let options = crate::models::ModelOptions::new(crate::models::ModelKind::Kv);
    use crate::results::Verdict::{Invalid, Valid};
    crate::testing::judge_rows(
        &options,
        &[
            (
                "append a -> nil @0 1; append b -> nil @2 3; get nil -> ab @4 5",
                Valid,
            ),
            (
                "append b -> nil @0 1; append a -> nil @2 3; get nil -> ab @4 5",
                Invalid,
            ),
            (
                "0 append a -> nil @0 9; 1 append b -> nil @1 8; 2 get nil -> a @2 3; \
                 2 get nil -> b @4 5",
                Invalid,
            ),
            (
                "0 append a -> ? @0 ?; 1 append b -> nil @1 8; 2 get nil -> b @9 10; \
                 2 get nil -> ba @11 12; 2 get nil -> b @13 14",
                Invalid,
            ),
            (
                "append a -> nil @0 1; put c -> nil @2 3; append b -> nil @4 5; \
                 get nil -> ab @6 7",
                Invalid,
            ),
            ("append a -> nil @0 1; get nil -> nil @2 3", Invalid),
        ],
    );
}
