use std::collections::BTreeMap;

use histories::{History, Operation, Point, Value};

use super::*;
use crate::limits::{Cancel, Limits};
use crate::results::Verdict;
use crate::results::tests::assert_facts_are_typed;

mod explanations;
mod guarantees;
mod oracle;
mod visibility;

/// Parses transactions separated by `;`, such as `0-3 ok a1=2, r1=[2 3]`: the event interval, the
/// outcome and the steps. A step is `a` (append), `w` (write) or `r` (read), then `KEY=VALUE`.
/// Each transaction has its own process unless the interval names one, as in `0-3@7`.
fn operations(row: &str) -> Vec<Operation> {
    let txns = row.split(';').map(str::trim).filter(|txn| !txn.is_empty());
    txns.zip(0..)
        .map(|(txn, process)| operation(txn, process))
        .collect()
}

fn operation(txn: &str, process: u64) -> Operation {
    let (span, rest) = txn.split_once(' ').expect("a span");
    let (outcome, steps) = rest.split_once(' ').expect("an outcome");
    let (span, process) = match span.split_once('@') {
        Some((span, process)) => (span, process.parse().expect("a process")),
        None => (span, process),
    };
    let (from, to) = span.split_once('-').expect("two events");
    let point = |index: &str| {
        let index = index.parse().expect("an event");
        Point {
            index,
            time_ns: index,
        }
    };
    let steps = Value::List(steps.split(", ").map(step).collect());
    let outcome = match outcome {
        "ok" => histories::Outcome::Ok,
        "fail" => histories::Outcome::Fail,
        _ => histories::Outcome::Info,
    };
    let is_ok = outcome == histories::Outcome::Ok;
    Operation {
        process,
        f: "txn".into(),
        key: None,
        input: steps.clone(),
        output: if is_ok { steps } else { Value::Nil },
        outcome,
        invoked: point(from),
        ended: Some(point(to)),
        node: None,
        error: None,
        path: Vec::new(),
        line: None,
    }
}

fn step(step: &str) -> Value {
    let (what, value) = step.split_once('=').unwrap_or((step, ""));
    let (f, key) = what.split_at(1);
    let f = match f {
        "a" => "append",
        other => other,
    };
    if value.is_empty() {
        return Value::List(vec![f.into(), int(key)]);
    }
    let value = match value.strip_prefix('[') {
        Some(list) => {
            let words = list.trim_end_matches(']').split_whitespace();
            Value::List(words.map(int).collect())
        }
        None if value == "nil" => Value::Nil,
        None => int(value),
    };
    Value::List(vec![f.into(), int(key), value])
}

fn int(word: &str) -> Value {
    Value::Int(word.parse().expect("a number"))
}

fn judge(row: &str, objects: Objects, wanted: &[Consistency]) -> Check {
    let check = judge_history(&History::from_operations(&operations(row)), objects, wanted);
    assert_facts_are_typed(&check, None);
    check
}

fn judge_history(history: &History, objects: Objects, wanted: &[Consistency]) -> Check {
    judge_within(&Limits::default(), history, objects, wanted)
}

fn judge_within(
    limits: &Limits,
    history: &History,
    objects: Objects,
    wanted: &[Consistency],
) -> Check {
    let cancel = Cancel::new();
    let context = AnalysisContext {
        consistency: wanted,
        ..AnalysisContext::new(limits, &cancel)
    };
    check(&history.operations(), objects, &context)
}

/// Asserts that a row has these anomalies and violates exactly the models that forbid them.
fn assert_anomalies(row: &str, objects: Objects, kinds: &[&str]) {
    // Guarantees report the same anomalies under other names.
    let mut all = Vec::from_iter(Consistency::all().filter(|it| it.is_always_ranked()));
    all.retain(|model| model.demand().guarantee.is_none());
    for wanted in all {
        let check = judge(row, objects, &[wanted]);
        let findings = check.findings.as_ref().expect("findings");
        let mut found: Vec<&str> = findings.anomalies.iter().map(|one| one.kind).collect();
        found.sort_unstable();
        found.dedup();
        assert_eq!(found, kinds, "{row}: {check:?}");
        let expected = match kinds.iter().any(|kind| wanted.forbids(kind)) {
            true => Verdict::Invalid,
            false => Verdict::Valid,
        };
        assert_eq!(check.verdict, expected, "{row} under {wanted}: {check:?}");
    }
}

#[test]
fn anomalies_of_lists() {
    let rows: [(&str, &[&str]); 32] = [
        ("0-1 ok a1=1; 2-3 ok r1=[1]", &[]),
        ("0-1 ok a1=1, r1=[1], a1=2, r1=[1 2]; 2-3 ok r1=[1 2]", &[]),
        ("0-3 ok a1=1; 1-4 ok a1=2; 5-6 ok r1=[2 1]", &[]),
        // A transaction with an unknown outcome may or may not commit.
        ("0-9 info a1=1; 2-3 ok r1=[]; 4-5 ok r1=[1]", &[]),
        ("0-9 info a1=1, a2=1; 2-3 ok r1=[], r2=[]", &[]),
        // If one of its writes is visible, all must be.
        ("0-9 info a1=1, a2=1; 2-3 ok r1=[1], r2=[]", &["G-single"]),
        // Two transactions interleave.
        (
            "0-2 ok a1=1, a2=1; 1-3 ok a1=2, a2=2; 4-5 ok r1=[1 2], r2=[2 1]",
            &["G0"],
        ),
        // One appends in the middle of another.
        ("0-2 ok a1=1, a1=3; 1-3 ok a1=2; 4-5 ok r1=[1 2 3]", &["G0"]),
        ("0-1 fail a1=1; 2-3 ok r1=[1]", &["G1a"]),
        (
            "0-3 ok a1=1, a1=2; 1-2 ok r1=[1]; 4-5 ok r1=[1 2]",
            &["G1b", "G-single"],
        ),
        ("0-2 ok a1=1, r2=[2]; 1-3 ok a2=2, r1=[1]", &["G1c"]),
        (
            "0-9 ok a1=1; 1-8 ok a1=2; 2-3 ok r1=[1 2]; 4-5 ok r1=[2]",
            &["incompatible-order"],
        ),
        // A read sees only part of a transaction's appends, or sees them out of order.
        (
            "0-9 ok a1=1, a1=2; 2-3 ok r1=[2]",
            &["G-single", "incompatible-order"],
        ),
        (
            "0-9 ok a1=1, a1=2; 1-8 ok a1=3; 2-3 ok r1=[2 1 3]",
            &["incompatible-order"],
        ),
        ("0-9 ok a1=1; 2-3 ok r1=[1 1]", &["duplicate-elements"]),
        // A statement was applied twice, and its own transaction sees it.
        ("0-1 ok a1=1, r1=[1 1]", &["duplicate-elements"]),
        (
            "0-9 ok a1=1, a1=2, a1=3; 2-3 ok r1=[1 1]; 4-5 ok r1=[1 2 3]",
            &["duplicate-elements", "incompatible-order"],
        ),
        ("0-9 ok a1=1; 2-3 ok r1=[1 7]", &["unwritten"]),
        ("0-9 ok a1=1; 2-3 ok r1=[7 1]", &["unwritten"]),
        ("0-1 ok a1=1; 2-3 ok a1=2, r1=[1]", &["internal"]),
        ("0-1 ok r1=[1], a1=1", &["future-read"]),
        ("0-1 ok a1=1, r1=[2 1], a1=2", &["future-read"]),
        // A read without a result may omit its value.
        ("0-9 info a1=1, r1; 2-3 ok r1=[1]", &[]),
        (
            "0-9 ok a1=1; 2-3 ok r1=[], r1=[1]",
            &["G-single", "internal"],
        ),
        // A lost update: both read nothing and appended.
        (
            "0-2 ok r1=[], a1=1; 1-3 ok r1=[], a1=2; 4-5 ok r1=[1 2]",
            &["G-single", "lost-update"],
        ),
        // The same with unread appends.
        (
            "0-2 ok r1=[], a1=1; 1-3 ok r1=[], a1=2",
            &["G-single", "lost-update"],
        ),
        // The second and third both append to key 1, and neither sees the other. The third reads an
        // older version of key 2.
        (
            "0-9 ok a2=5; 1-8 ok r2=[5], r1=[], a1=1; 2-7 ok r2=[], a1=2",
            &["G-single"],
        ),
        // Both append to both keys, and each overwrites a version that the other read.
        (
            "0-2 ok r1=[], a1=1, a2=1; 1-3 ok r2=[], a2=2, a1=2",
            &["G-single"],
        ),
        // Write skew.
        (
            "0-2 ok r1=[], a2=1; 1-3 ok r2=[], a1=1; 4-5 ok r1=[1], r2=[1]",
            &["G2-item"],
        ),
        // A long fork: two readers disagree about which of two appends came first.
        (
            "0-9 ok a1=1; 1-8 ok a2=1; 2-5 ok r1=[1], r2=[]; 3-6 ok r1=[], r2=[1]",
            &["G-nonadjacent"],
        ),
        // Stale reads.
        (
            "0-1 ok a1=1; 2-3 ok r1=[]; 4-5 ok r1=[1]",
            &["G-single-realtime"],
        ),
        // Acknowledged and never read again.
        ("0-1 ok a1=1; 2-3 ok r1=[]", &["G-single-realtime"]),
    ];
    for (row, kinds) in rows {
        let mut kinds = kinds.to_vec();
        kinds.sort_unstable();
        assert_anomalies(row, Objects::Lists, &kinds);
    }
}

#[test]
fn anomalies_of_registers() {
    let rows: [(&str, &[&str]); 21] = [
        ("0-1 ok w1=1; 2-3 ok r1=1", &[]),
        (
            "0-1 ok r1=nil, w1=1, r1=1; 2-3 ok r1=1, w1=2; 4-5 ok r1=2",
            &[],
        ),
        // Without a read the order of the writes is not known.
        ("0-3 ok w1=1; 1-4 ok w1=2; 5-6 ok r1=1; 7-8 ok r1=1", &[]),
        ("0-9 info w1=1; 2-3 ok r1=nil; 4-5 ok r1=1", &[]),
        ("0-9 info w1=1, w2=1; 2-3 ok r1=1, r2=nil", &["G-single"]),
        ("0-1 fail w1=1; 2-3 ok r1=1", &["G1a"]),
        ("0-3 ok w1=1, w1=2; 1-2 ok r1=1", &["G1b"]),
        ("0-2 ok w1=1, r2=2; 1-3 ok w2=2, r1=1", &["G1c"]),
        ("0-9 ok w1=1; 2-3 ok r1=7", &["unwritten"]),
        ("0-1 ok w1=1; 2-3 ok w1=2, r1=1", &["internal"]),
        ("0-1 ok r1=1, w1=1", &["future-read"]),
        // Only real time shows that the value was overwritten before the read began.
        (
            "0-1 ok w1=1; 2-3 ok w1=2; 4-5 ok r1=1",
            &["G-single-realtime"],
        ),
        ("0-2 ok w1=1; 1-3 ok w1=2; 4-5 ok r1=1", &[]),
        ("0-1 ok w1=1; 2-9 info w1=2; 4-5 ok r1=1", &[]),
        (
            "0-1 ok w1=1; 2-3 info w1=2; 4-5 ok r1=2; 6-7 ok r1=1",
            &["G-single-realtime"],
        ),
        // A lost update.
        (
            "0-1 ok w1=1; 2-4 ok r1=1, w1=2; 3-5 ok r1=1, w1=3; 6-7 ok r1=3, w1=4",
            &["G-single", "lost-update"],
        ),
        ("0-2 ok r1=nil, w2=1; 1-3 ok r2=nil, w1=1", &["G2-item"]),
        (
            "0-9 ok w1=1; 1-8 ok w2=1; 2-5 ok r1=1, r2=nil; 3-6 ok r1=nil, r2=1",
            &["G-nonadjacent"],
        ),
        ("0-1 ok w1=1; 2-3 ok r1=nil", &["G-single-realtime"]),
        // A repeated value is ambiguous only if it is read.
        (
            "0-1 ok w1=1; 2-3 ok w1=1; 4-5 ok r1=nil",
            &["G-single-realtime"],
        ),
        ("0-1 ok w1=1; 2-3 ok w1=1; 4-5 ok w1=2; 6-7 ok r1=2", &[]),
    ];
    for (row, kinds) in rows {
        assert_anomalies(row, Objects::Registers, kinds);
    }
    // Each transaction read the other's write and then overwrote it.
    let check = judge(
        "0-2 ok r1=1, w1=2; 1-3 ok r1=2, w1=1",
        Objects::Registers,
        &[],
    );
    assert_eq!(check.verdict, Verdict::Invalid, "{check:?}");
    assert!(
        check
            .reason
            .is_some_and(|why| why.contains("cyclic-versions"))
    );
}

#[test]
fn an_uninformative_history_is_unknown() {
    for row in [
        "",
        "0-1 ok a1=1",
        "0-1 fail r1=[]",
        "0-1 ok a1=1; 2-3 ok a1=1; 4-5 ok r1=[1]",
    ] {
        let check = judge(row, Objects::Lists, &[]);
        assert_eq!(check.verdict, Verdict::Unknown, "{row}: {check:?}");
    }
    // The list check does not recognize register operations.
    let check = judge("0-1 ok w1=1; 2-3 ok r1=1", Objects::Lists, &[]);
    assert_eq!(check.verdict, Verdict::Unknown, "{check:?}");
}

/// These anomalies are forbidden only by models that respect process order.
#[test]
fn anomalies_of_processes() {
    let rows: [(&str, &[&str]); 5] = [
        // A process misses its own write, or sees less than it saw before.
        ("0-1@7 ok a1=1; 2-3@7 ok r1=[]", &["G-single-process"]),
        (
            "0-9 ok a1=1; 1-2@7 ok r1=[1]; 3-4@7 ok r1=[]",
            &["G-single-process"],
        ),
        // Two appends of one process are reordered.
        (
            "0-1@7 ok a1=1; 2-3@7 ok a1=2; 4-5 ok r1=[2 1]",
            &["G0-process"],
        ),
        ("0-1@7 ok r1=[1]; 2-3@7 ok a1=1", &["G1c-process"]),
        // A transaction with an unknown outcome may commit after the next one of its process.
        ("0-9@7 info a1=1; 2-3@7 ok r1=[]; 4-5 ok r1=[1]", &[]),
    ];
    for (row, kinds) in rows {
        assert_anomalies(row, Objects::Lists, kinds);
    }
}

/// No number of permitted cycles hides a forbidden one.
#[test]
fn many_permitted_cycles_hide_no_other() {
    let skew = |number: u64| {
        let (one, other) = (100 + 2 * number, 101 + 2 * number);
        format!("0-9 ok r{one}=[], a{other}=1; 1-8 ok r{other}=[], a{one}=1; ")
    };
    let skews: String = (0..300).map(skew).collect();
    let snapshot = [Consistency::SnapshotIsolation];
    let check = judge(&skews, Objects::Lists, &snapshot);
    assert_eq!(check.verdict, Verdict::Valid, "{check:?}");
    let check = judge(&skews, Objects::Lists, &[Consistency::Serializable]);
    assert_eq!(check.verdict, Verdict::Invalid, "{check:?}");
    let single = skews + "0-9 ok a1=1, a2=1; 1-8 ok r1=[1], r2=[]";
    let check = judge(&single, Objects::Lists, &snapshot);
    assert_eq!(check.verdict, Verdict::Invalid, "{check:?}");
}

#[test]
fn the_time_limit_gives_unknown_with_a_reason() {
    let limits = Limits {
        time_ms: 0,
        ..Limits::default()
    };
    for (row, objects) in [
        ("0-1 ok a1=1; 2-3 ok r1=[1]", Objects::Lists),
        ("0-1 ok a1=1; 2-3 ok r1=[]", Objects::Lists),
        ("0-1 ok w1=1; 2-3 ok r1=1", Objects::Registers),
    ] {
        let history = History::from_operations(&operations(row));
        let check = judge_within(&limits, &history, objects, &[]);
        assert_eq!(check.verdict, Verdict::Unknown, "{row}: {check:?}");
        let reason = check.reason.expect("unknown");
        assert!(reason.contains("time limit"), "{reason}");
    }
}

#[test]
fn initial_values_are_respected() {
    let map = Value::Map(vec![(int("1"), int("5"))]);
    let list = Value::List(vec![int("5")]);
    for (row, objects, initial, expected) in [
        (
            "0-1 ok r1=0, w1=1",
            Objects::Registers,
            int("0"),
            Verdict::Valid,
        ),
        (
            "0-1 ok r1=nil",
            Objects::Registers,
            int("0"),
            Verdict::Invalid,
        ),
        (
            "0-1 ok r1=5, r2=nil",
            Objects::Registers,
            map,
            Verdict::Valid,
        ),
        (
            "0-1 ok w1=1; 2-3 ok r1=0",
            Objects::Registers,
            int("0"),
            Verdict::Invalid,
        ),
        (
            "0-1 ok a1=6; 2-3 ok r1=[5 6]",
            Objects::Lists,
            list.clone(),
            Verdict::Valid,
        ),
        (
            "0-1 ok a1=6; 2-3 ok r1=[6]",
            Objects::Lists,
            list,
            Verdict::Invalid,
        ),
        (
            "0-1 fail w1=0; 2-3 ok r1=0",
            Objects::Registers,
            int("0"),
            Verdict::Valid,
        ),
        ("0-1 ok r1=[]", Objects::Lists, int("0"), Verdict::Unknown),
    ] {
        let (limits, cancel) = (Limits::default(), Cancel::new());
        let context = AnalysisContext {
            initial: Some(&initial),
            ..AnalysisContext::new(&limits, &cancel)
        };
        let history = History::from_operations(&operations(row));
        let check = check(&history.operations(), objects, &context);
        assert_eq!(check.verdict, expected, "{row} from {initial}: {check:?}");
    }
}

/// A serial execution is never `invalid`, even with lost responses and repeated values.
#[test]
fn serial_executions_are_never_blamed() {
    for seed in 0..400 {
        let objects = [Objects::Lists, Objects::Registers][seed as usize % 2];
        let row = serial(
            &mut seeds::Stream::new(seed, seeds::Purpose::Client, 0),
            objects,
        );
        let check = judge(&row, objects, &[]);
        assert_ne!(
            check.verdict,
            Verdict::Invalid,
            "seed {seed}: {row}: {check:?}"
        );
    }
}

fn serial(stream: &mut seeds::Stream, objects: Objects) -> String {
    let mut lists: BTreeMap<u64, Vec<u64>> = BTreeMap::new();
    let mut next = 0;
    let mut rows = Vec::new();
    let repeats_values = stream.chance(1, 2);
    for number in 0..30 {
        let outcome = ["ok", "ok", "ok", "info", "fail"][stream.below(5) as usize];
        let happens = outcome == "ok" || outcome == "info" && stream.chance(1, 2);
        let mut after = lists.clone();
        let steps: Vec<String> = (0..=stream.below(3))
            .map(|_| {
                let key = stream.below(3);
                let list = after.entry(key).or_default();
                if stream.chance(1, 2) {
                    next += u64::from(!repeats_values || stream.chance(4, 5));
                    list.push(next);
                    return match objects {
                        Objects::Lists => format!("a{key}={next}"),
                        Objects::Registers => format!("w{key}={next}"),
                    };
                }
                let words: Vec<String> = list.iter().map(u64::to_string).collect();
                match (objects, words.last()) {
                    (Objects::Lists, _) => format!("r{key}=[{}]", words.join(" ")),
                    (Objects::Registers, Some(last)) => format!("r{key}={last}"),
                    (Objects::Registers, None) => format!("r{key}=nil"),
                }
            })
            .collect();
        // Each transaction takes effect mid-interval and overlaps its neighbours.
        let (from, to) = (4 * number, 4 * number + 7);
        rows.push(format!("{from}-{to} {outcome} {}", steps.join(", ")));
        if happens {
            lists = after;
        }
    }
    rows.join("; ")
}

/// Blind writes leave most of the order open, so the search has to assume and backtrack.
#[test]
fn a_shuffled_serial_execution_of_registers_is_serializable() {
    for seed in 0..300 {
        let mut stream = seeds::Stream::new(seed, seeds::Purpose::Client, 0);
        let mut held = [0; 6].map(|_| "nil".to_owned());
        let mut txns = Vec::new();
        for number in 0..24 {
            let first = stream.below(6) as usize;
            let steps = [first, (first + 1 + stream.below(5) as usize) % 6].map(|key| {
                if stream.chance(1, 2) {
                    return format!("r{key}={}", held[key]);
                }
                held[key] = number.to_string();
                format!("w{key}={number}")
            });
            txns.insert(stream.below(number + 1) as usize, steps.join(", "));
        }
        let timed = |(at, steps)| format!("{at}-{} ok {steps}", at + 100);
        let row: Vec<String> = txns.iter().enumerate().map(timed).collect();
        let row = row.join("; ");
        let check = judge(&row, Objects::Registers, &[Consistency::Serializable]);
        assert_eq!(check.verdict, Verdict::Valid, "{row}: {check:?}");
    }
}

#[test]
fn serializable_implies_no_session_guarantee() {
    let row = "0-1@1 ok a1=1; 2-3@1 ok r1=[]";
    let check = judge(row, Objects::Lists, &[Consistency::Serializable]);
    let summary = check.details.last().expect("a summary");
    assert!(
        summary.ends_with("the weakest that are contradicted: read-your-writes"),
        "{summary}"
    );
}

/// A retry writes the values of its aborted transaction again. Read uncommitted may read either.
#[test]
fn an_aborted_write_is_a_source_only_where_it_may_be_read() {
    use Verdict::{Invalid, Unknown, Valid};
    let models = [
        Consistency::ReadUncommitted,
        Consistency::StrictSerializable,
    ];
    for (row, verdicts) in [
        (
            "0-1 fail a1=1; 2-3 ok a1=1; 4-5 ok r1=[1]",
            [Unknown, Valid],
        ),
        ("0-1 fail a1=1; 2-3 ok a1=1; 4-5 ok r1=[]", [Valid, Invalid]),
        (
            "0-1 fail a1=1; 2-3 ok a1=1; 4-5 ok r1=[1 1]",
            [Unknown, Invalid],
        ),
        (
            "0-1 fail a1=1; 2-3 fail a1=1; 4-5 ok r1=[1]",
            [Unknown, Invalid],
        ),
    ] {
        let found = models.map(|model| judge(row, Objects::Lists, &[model]).verdict);
        assert_eq!(found, verdicts, "{row}");
    }
}
