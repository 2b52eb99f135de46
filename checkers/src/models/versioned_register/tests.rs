//! Tests the model's rules, and its monitor against the oracle.

use seeds::Stream;

use super::*;
use crate::engines::normalise;
use crate::judge::linearizability;
use crate::limits::{Cancel, Limits};
use crate::models::{ModelKind, ModelOptions};
use crate::results::{Pattern, Verdict};
use crate::testing::compare::{Comparison, compare, without_unobserved_from};
use crate::testing::{chance, each_history, history_of, judge_rows, random_intervals, samples};
use Verdict::{Invalid, Valid};

fn register() -> VersionedRegister {
    VersionedRegister::new(None, NilReads::default()).unwrap()
}

#[test]
fn versioned_register_histories() {
    judge_rows(
        &ModelOptions::new(ModelKind::VersionedRegister),
        &[
            ("write a -> 3; read nil -> [3 a]; write b -> [7 b]", Valid),
            ("read nil -> nil; write a -> 1; read nil -> [1 a]", Valid),
            (
                "read nil -> [0 nil]; cas [0 a] -> 1; cas [1 b] -> [4 b]",
                Valid,
            ),
            // Versions grow, and a version has one value.
            ("write a -> 3; write b -> 3", Invalid),
            ("write a -> 3; write b -> 2", Invalid),
            ("write a -> 3; read nil -> [3 b]", Invalid),
            ("write a -> 3; read nil -> nil", Invalid),
            ("write a -> 0", Invalid),
            // Versions order concurrent writes.
            (
                "0 write a -> 3 @0 9; 1 write b -> 2 @1 8; 2 read nil -> [3 a] @10 11",
                Valid,
            ),
            (
                "0 write a -> 3 @0 9; 1 write b -> 2 @1 8; 2 read nil -> [2 b] @10 11",
                Invalid,
            ),
            // A version must be written before it is read.
            ("read nil -> [3 a]; write a -> 3", Invalid),
            ("write a -> 3; read nil -> [4 a]", Invalid),
            // No version lies between the two versions of a compare-and-set.
            ("write a -> 3; cas [3 b] -> 5; read nil -> [5 b]", Valid),
            ("write a -> 3; cas [2 b] -> 5", Invalid),
            ("write a -> 3; write c -> 4; cas [3 b] -> 5", Invalid),
            ("write a -> 3; cas [3 b] -> true; read nil -> [9 b]", Valid),
            ("write a -> 3; cas [3 b] -> false", Invalid),
            ("write a -> 3; cas [2 b] -> false; read nil -> [3 a]", Valid),
            // An update with an unknown outcome can supply one missing version.
            (
                "write a -> ? @0 ?; 1 write b -> 5 @1 2; 1 read nil -> [4 a] @3 4",
                Invalid,
            ),
            (
                "write a -> ? @0 ?; 1 write b -> 5 @1 2; 1 read nil -> [6 a] @3 4",
                Valid,
            ),
            (
                "write a -> ? @0 ?; 1 read nil -> [4 a] @1 2; 1 read nil -> [6 a] @3 4",
                Invalid,
            ),
            ("cas [0 a] -> ? @0 ?; 1 read nil -> [4 a] @1 2", Valid),
            ("cas [3 a] -> ? @0 ?; 1 read nil -> [4 a] @1 2", Invalid),
            ("write a -> x; read nil -> [1 a]", Invalid),
            // `cas-value` compares values.
            (
                "write a -> 3; cas-value [a b] -> 5; read nil -> [5 b]",
                Valid,
            ),
            ("write a -> 3; cas-value [c b] -> 5", Invalid),
            ("write a -> 3; cas-value [a b] -> 2", Invalid),
            ("write a -> 3; cas-value [a b] -> false", Invalid),
        ],
    );
}

#[test]
fn histories_that_compare_values_agree_with_the_oracle() {
    let (mut chance, mut counts) = (chance(3), [0; 2]);
    for _ in 0..2_000 {
        let operations = (0..2 + chance.below(4)).map(|at| {
            let [old, new] = [(); 2].map(|()| ["a", "b"][chance.below(2) as usize]);
            let (version, end) = (1 + at + chance.below(2), 20 * at + 1 + 20 * chance.below(3));
            let call = match chance.below(if at == 0 { 2 } else { 7 }) {
                0 => format!("write {new} -> {version}"),
                1 => return format!("{at} write {new} -> ? @{} ?", 20 * at),
                2 => return format!("{at} cas-value [{old} {new}] -> ? @{} ?", 20 * at),
                3 => format!("cas-value [{old} {new}] -> {version}"),
                4 => format!("cas-value [{old} {new}] -> {}", chance.chance(1, 2)),
                5 => format!("cas [{at} {new}] -> {version}"),
                _ => format!("read nil -> [{} {old}]", version - 1),
            };
            format!("{at} {call} @{} {}", 20 * at, end + at)
        });
        let row = Vec::from_iter(operations).join("; ");
        let (model, history) = (register(), history_of(&row));
        let intervals = normalise::parts(&model, &history.operations()).unwrap()[0].intervals();
        let is_valid =
            compare(&model, &intervals, Some(Monitored::Linearizable)) == Comparison::Linearizable;
        counts[usize::from(is_valid)] += 1;
        let verdict = if is_valid { Valid } else { Invalid };
        judge_rows(
            &ModelOptions::new(ModelKind::VersionedRegister),
            &[(&row, verdict)],
        );
    }
    assert!(counts.iter().all(|count| *count > 300), "{counts:?}");
}

#[test]
fn the_monitor_needs_no_value_for_a_version() {
    let open = "1 write a -> ?; 2 write b -> ?";
    for (row, is_valid) in [
        ("cas [4 c] -> 5", true),
        ("cas [4 c] -> 5; read nil -> [7 a]", true),
        ("cas [4 c] -> 5; cas [6 c] -> 7; read nil -> [9 a]", false),
        ("cas [4 c] -> 5; write c -> 6; read nil -> [5 c]", false),
        ("3 cas [2 c] -> ?; read nil -> [4 c]", true),
        ("write c -> 1; cas [1 c] -> false; write c -> 3", true),
        ("write c -> 1; cas [1 c] -> false; write c -> 2", false),
        ("write c -> 1; cas [1 c] -> false; read nil -> [1 c]", false),
        ("cas [4 c] -> true; cas [4 d] -> true", false),
    ] {
        let (model, history) = (register(), history_of(&format!("{open}; {row}")));
        let history = normalise::parts(&model, &history.operations()).unwrap()[0].intervals();
        let expected = match is_valid {
            true => Comparison::Linearizable,
            false => Comparison::Violated,
        };
        let found = model.monitor(&model.initial(None), &history, &|| false);
        assert_eq!(compare(&model, &history, found), expected, "{row}");
    }
}

#[test]
#[ignore = "slow, in CI"]
fn a_fault_after_many_open_writes_has_a_short_counterexample() {
    let open = (1..=40).map(|process| format!("{process} write {process} -> ?; "));
    let writes = |versions: std::ops::Range<u64>| {
        String::from_iter(versions.map(|version| format!("write v -> {version}; ")))
    };
    let before = String::from_iter(open) + "cas [40 c] -> 41; " + &writes(42..100);
    for (fault, pattern) in [
        (
            "write v -> 100; read nil -> [90 v]",
            Some(Pattern::StaleRead),
        ),
        (
            "cas [99 a] -> 100; cas [99 b] -> 101",
            Some(Pattern::LostUpdate),
        ),
        ("write a -> 100; write b -> 100", Some(Pattern::LostUpdate)),
    ] {
        let history = history_of(&format!("{before}{fault}; {}", writes(102..200)));
        let options = ModelOptions::new(ModelKind::VersionedRegister);
        let (limits, cancel) = (Limits::default(), Cancel::new());
        let judged = linearizability(&history.operations(), &options, &limits, &cancel);
        let found = judged.unwrap().counterexample.unwrap();
        let culprit = found.core[found.culprit].operation.invoked.index;
        assert_eq!((found.pattern, culprit), (pattern, 200), "{found:#?}");
        assert!(found.core.len() <= 6, "{found:#?}");
    }
}

#[test]
fn malformed_input_is_refused() {
    let rows = [
        (
            "write a -> nil",
            "operation 0 has write with the result nil, but the model versioned-register \
             expects the version it made, or a list of that version and the value written",
        ),
        (
            "write a -> [3 b]",
            "operation 0 has write with the result [3 \"b\"], but the model versioned-register \
             expects the version it made, or a list of that version and the value written",
        ),
        (
            "read nil -> a",
            "operation 0 has read with the result \"a\", but the model versioned-register \
             expects a list of version and value",
        ),
        (
            "cas [a b] -> true",
            "operation 0 has cas with the argument [\"a\" \"b\"], but the model \
             versioned-register expects a list of the version expected and the new value",
        ),
        (
            "append a -> 1",
            "operation 0 has an operation \"append\", but the model versioned-register expects \
             read (get), write (put), cas or cas-value",
        ),
    ];
    for (row, expected) in rows {
        let refused = register().parse(&samples(row)[0]).unwrap_err().to_string();
        assert_eq!(refused, expected);
    }
    assert!(VersionedRegister::new(Some(&Value::Int(1)), NilReads::default()).is_err());
}

/// Counts the histories that the monitor found valid, found invalid or left undecided.
#[derive(Debug, Default)]
struct Verdicts {
    valid: u32,
    invalid: u32,
    undecided: u32,
}

impl Verdicts {
    /// Checks that the monitor's verdict, if any, is right and that the blamed calls conflict.
    /// Also checks that the unobserved calls can be dropped.
    fn compare(&mut self, intervals: &[Interval<VersionedOp>]) {
        let model = register();
        let initial = model.initial(None);
        match compare(
            &model,
            intervals,
            model.monitor(&initial, intervals, &|| false),
        ) {
            Comparison::Linearizable => self.valid += 1,
            Comparison::Violated => self.invalid += 1,
            Comparison::NotApplicable => self.undecided += 1,
            Comparison::Wrong(how) => panic!("{how}"),
        }
        let later = Versioned::above(1, Value::Int(1)).unwrap();
        for start in [initial, later] {
            let kept = without_unobserved_from(&model, &[start], intervals);
            assert!(!matches!(kept, Comparison::Wrong(_)), "{intervals:#?}");
        }
    }
}

/// Returns the history as it was known at the time `end`.
fn cut(intervals: &[Interval<VersionedOp>], end: u64) -> Vec<Interval<VersionedOp>> {
    let begun = intervals.iter().filter(|interval| interval.begins < end);
    begun
        .filter_map(|interval| {
            let ends = interval.ends.filter(|ends| *ends < end);
            let op = match (&interval.op, ends) {
                (op, Some(_)) => op.clone(),
                (VersionedOp::Read(..) | VersionedOp::Differs(_), None) => return None,
                (VersionedOp::Swap(old, value, _), None) => {
                    VersionedOp::Swap(old.clone(), value.clone(), None)
                }
                (VersionedOp::Mismatch(version), None) => {
                    VersionedOp::Cas(*version, Value::Int(0), None)
                }
                (VersionedOp::Write(value, _), None) => VersionedOp::Write(value.clone(), None),
                (VersionedOp::Cas(expected, value, _), None) => {
                    VersionedOp::Cas(*expected, value.clone(), None)
                }
            };
            Some(Interval {
                op,
                ends,
                ..*interval
            })
        })
        .collect()
}

#[test]
#[ignore = "slow"]
fn small_histories_agree_with_the_oracle() {
    use VersionedOp::{Cas, Mismatch, Read, Write};
    let value = Value::Int;
    let mut ops = vec![
        Read(0, Value::Nil),
        Read(2, Value::Nil),
        Mismatch(0),
        Mismatch(2),
        Cas(0, value(1), Some(2)),
        Cas(2, value(2), Some(4)),
        Cas(0, value(2), Some(3)),
        Cas(3, value(1), Some(2)),
        Cas(1, value(1), None),
    ];
    for version in [2, 4] {
        for v in [1, 2] {
            ops.push(Read(version, value(v)));
            ops.push(Write(value(v), Some(version)));
        }
    }
    let mut verdicts = Verdicts::default();
    for (count, stride) in [(2, 1), (3, 7), (4, 499)] {
        each_history(count, stride, &ops, |_, whole| {
            verdicts.compare(whole);
            verdicts.compare(&cut(whole, u64::MAX));
        });
    }
    let least = verdicts.valid.min(verdicts.invalid).min(verdicts.undecided);
    assert!(least > 1_000, "{verdicts:?}");
}

/// Simulates a register that sometimes returns a wrong result.
fn random_history(chance: &mut Stream) -> Vec<Interval<VersionedOp>> {
    let count = 3 + chance.below(9) as usize;
    let width = 1 + chance.below(5) as usize;
    let values = 1 + chance.below(6);
    let wrong = chance.below(3);
    let mismatches = chance.below(2);
    let mut versions = vec![(0, Value::Nil)];
    random_intervals(chance, count, width, |chance| {
        let back = chance.below(2 + wrong) as usize;
        let (mut version, found) = versions[versions.len().saturating_sub(1 + back)].clone();
        if chance.below(30) < wrong {
            version += chance.below(3);
        }
        let value = Value::Int(chance.below(values) as i64);
        let made = versions[versions.len() - 1].0 + 1 + chance.below(3);
        let made = match chance.chance(1, 4) {
            true => versions[versions.len().saturating_sub(2)].0 + 1,
            false => made,
        };
        match chance.below(6) {
            0..=2 => VersionedOp::Read(version, found),
            3 if mismatches == 1 && chance.chance(1, 2) => VersionedOp::Mismatch(version),
            3 => {
                versions.push((made, value.clone()));
                VersionedOp::Cas(version, value, Some(made))
            }
            _ => {
                versions.push((made, value.clone()));
                VersionedOp::Write(value, Some(made))
            }
        }
    })
}

#[test]
#[ignore = "slow"]
fn random_histories_and_their_prefixes_agree_with_the_oracle() {
    let mut chance = chance(8);
    let mut verdicts = Verdicts::default();
    for _ in 0..2_000 {
        let mut whole = random_history(&mut chance);
        let end = whole.iter().filter_map(|interval| interval.ends).max();
        for end in 0..=end.unwrap_or(0) + 1 {
            verdicts.compare(&cut(&whole, end));
        }
        // Open calls without their versions, and with them as in a counterexample.
        for _ in 0..whole.len() {
            let call = chance.below(whole.len() as u64) as usize;
            whole[call].ends = None;
            verdicts.compare(&whole);
            verdicts.compare(&cut(&whole, u64::MAX));
        }
    }
    let least = verdicts.valid.min(verdicts.invalid);
    assert!(
        least > 1_000 && verdicts.undecided < least / 10,
        "{verdicts:?}"
    );
}
