//! Tests the guarantees weaker than snapshot isolation on their defining examples.

use super::*;

use Consistency::{
    Causal, MonotonicReads, MonotonicWrites, Pram, ReadAtomic, ReadYourWrites, WritesFollowReads,
};

const MODELS: [Consistency; 7] = [
    ReadAtomic,
    Causal,
    Pram,
    MonotonicReads,
    MonotonicWrites,
    ReadYourWrites,
    WritesFollowReads,
];

/// Asserts that exactly these models are violated.
fn assert_violates(row: &str, objects: Objects, broken: &[Consistency]) {
    for wanted in MODELS {
        let check = judge(row, objects, &[wanted]);
        let expected = match broken.contains(&wanted) {
            true => Verdict::Invalid,
            false => Verdict::Valid,
        };
        assert_eq!(check.verdict, expected, "{row} under {wanted}: {check:?}");
    }
}

#[test]
fn each_guarantee_of_registers_is_broken_by_its_example() {
    let rows: [(&str, &[Consistency]); 14] = [
        (
            "0-1@1 ok w1=1; 2-3@1 ok r1=nil",
            &[ReadYourWrites, Pram, Causal],
        ),
        // A process reads a value that it has already overwritten.
        (
            "0-1@1 ok w1=1; 2-3@2 ok r1=1, w1=2; 4-5@2 ok r1=1",
            &[ReadYourWrites, Pram, Causal],
        ),
        (
            "0-9@1 ok w1=1; 2-3@2 ok r1=1; 4-5@2 ok r1=nil",
            &[MonotonicReads, Pram, Causal],
        ),
        (
            "0-1@1 ok w1=1; 2-3@1 ok w1=2; 4-5@2 ok r1=2; 6-7@2 ok r1=1",
            &[MonotonicReads, Pram, Causal],
        ),
        (
            "0-9@1 ok w1=1; 1-8@2 ok w1=2; 2-3@3 ok r1=1; 4-5@3 ok r1=2; 6-7@3 ok r1=1",
            &[MonotonicReads, Pram, Causal],
        ),
        (
            "0-1@1 ok w1=1; 2-3@1 ok w2=1; 4-5@2 ok r2=1, r1=nil",
            &[MonotonicWrites, Pram, Causal],
        ),
        (
            "0-1@1 ok w1=1; 2-3@2 ok r1=1; 4-5@2 ok w2=1; 6-7@3 ok r2=1, r1=nil",
            &[WritesFollowReads, Causal],
        ),
        (
            "0-1@1 ok w1=1; 2-3@2 ok r1=1, w2=1; 6-7@3 ok r2=1, r1=nil",
            &[WritesFollowReads, Causal],
        ),
        (
            "0-9@1 ok w1=1, w2=1; 2-3@2 ok r1=1, r2=nil",
            &[ReadAtomic, Pram, Causal],
        ),
        // Writes of different processes are seen against their causal order.
        (
            "0-1@1 ok w1=1; 2-3@2 ok r1=1; 4-5@2 ok w1=2; 6-7@3 ok r1=2; 8-9@3 ok r1=1",
            &[Causal],
        ),
        // Causally unrelated writes may be seen in any order.
        (
            "0-9@1 ok w1=1; 0-9@2 ok w1=2; 1-2@3 ok r1=1; 3-4@3 ok r1=2; 1-2@4 ok r1=2; 3-4@4 ok r1=1",
            &[],
        ),
        // Long fork and write skew.
        (
            "0-9@1 ok w1=1; 0-9@2 ok w2=1; 1-2@3 ok r1=1, r2=nil; 1-2@4 ok r1=nil, r2=1",
            &[],
        ),
        ("0-3@1 ok r1=nil, w2=1; 1-4@2 ok r2=nil, w1=1", &[]),
        // The causal chain passes through three transactions.
        (
            "0-1@1 ok w1=1; 2-3@2 ok r1=1; 4-5@2 ok w2=1; 6-7@3 ok r2=1, w3=1; 8-9@4 ok r3=1, r1=nil",
            &[Causal],
        ),
    ];
    for (row, broken) in rows {
        assert_violates(row, Objects::Registers, broken);
    }
}

#[test]
fn each_guarantee_of_lists_is_broken_by_its_example() {
    let rows: [(&str, &[Consistency]); 8] = [
        (
            "0-1@1 ok a1=1; 2-3@1 ok r1=[]",
            &[ReadYourWrites, Pram, Causal],
        ),
        // The later read contains the append that the first read missed.
        (
            "0-1@1 ok a1=1; 2-3@1 ok a1=2; 4-5@1 ok r1=[1]; 6-7@2 ok r1=[1 2]",
            &[ReadYourWrites, Pram, Causal],
        ),
        (
            "0-1@1 ok a1=1; 2-3@1 ok a1=2; 4-5@2 ok r1=[1 2]; 6-7@2 ok r1=[1]",
            &[MonotonicReads, Pram, Causal],
        ),
        (
            "0-1@1 ok a1=1; 2-3@1 ok a1=2; 4-5@2 ok r1=[2 1]",
            &[MonotonicWrites, Pram, Causal],
        ),
        (
            "0-1@1 ok a1=1; 2-3@1 ok a2=1; 4-5@2 ok r2=[1], r1=[]",
            &[MonotonicWrites, Pram, Causal],
        ),
        (
            "0-1@1 ok a1=1; 2-3@2 ok r1=[1], a2=1; 4-5@3 ok r2=[1], r1=[]",
            &[WritesFollowReads, Causal],
        ),
        (
            "0-9@1 ok a1=1, a2=1; 2-3@2 ok r1=[1], r2=[]",
            &[ReadAtomic, Pram, Causal],
        ),
        (
            "0-1@1 ok a1=1; 2-3@1 ok a1=2, r1=[1]",
            &[ReadAtomic, ReadYourWrites, MonotonicReads, Pram, Causal],
        ),
    ];
    for (row, broken) in rows {
        assert_violates(row, Objects::Lists, broken);
    }
}

#[test]
fn a_broken_guarantee_is_explained_step_by_step() {
    for (row, objects, wanted, kind, text) in [
        (
            "0-1@1 ok w1=1; 2-3@2 ok r1=1; 4-5@2 ok w2=1; 6-7@3 ok r2=1, r1=nil",
            Objects::Registers,
            Causal,
            // The weakest guarantee that is broken.
            "missing-cause",
            "operation 2 read 1 of key 1, which operation 0 wrote; operation 4 came after operation 2 \
             in the same process; operation 6 read 1 of key 2, which operation 4 wrote; operation 6 read \
             key 1 before operation 0 wrote 1 there",
        ),
        (
            "0-1@1 ok w1=1; 2-3@1 ok w1=2; 4-5@2 ok r1=2; 6-7@2 ok r1=1",
            Objects::Registers,
            MonotonicReads,
            "non-monotonic-read",
            "operation 2 came after operation 0 in the same process; operation 4 read 2 of key 1, \
             which operation 2 wrote; operation 6 came after operation 4 in the same process; \
             operation 6 read 1 of key 1, so operation 0 must have written it later",
        ),
    ] {
        let check = judge(row, objects, &[wanted]);
        let findings = check.findings.as_ref().expect("findings");
        let anomaly = findings.anomalies.iter().find(|one| one.kind == kind);
        let anomaly = anomaly.unwrap_or_else(|| panic!("{check:?}"));
        assert_eq!(anomaly.text, text);
    }
}

#[test]
fn the_explanation_of_a_long_cycle_is_truncated() {
    let count = 14;
    let txn = |number: u64| {
        let next = (number + 1) % count;
        format!("0-9 ok a{number}=1, r{next}=[1]")
    };
    let row: Vec<String> = (0..count).map(txn).collect();
    let check = judge(&row.join("; "), Objects::Lists, &[]);
    assert_eq!(check.verdict, Verdict::Invalid);
    let text = &check.findings.as_ref().expect("findings").anomalies[0].text;
    assert!(
        text.ends_with("; 4 more steps from operation 0 to operation 0"),
        "{text}"
    );
}

/// Goal: the reads of one register take linear memory, however many processes write it. Method: one
/// reader that is always a write behind, and a limit that a pair for each read and writer exceeds.
#[test]
fn reads_of_one_register_take_linear_memory() {
    let round = |n: u64| {
        let [a, b, c, d] = [0, 1, 2, 3].map(|step| 4 * n + step);
        let found = n.max(2) - 1;
        format!("{a}-{b}@{n} ok w1={n}; {c}-{d}@0 ok r1={found}")
    };
    let rows: Vec<String> = (1..=1_000).map(round).collect();
    let history = History::from_operations(&operations(&rows.join("; ")));
    let limits = Limits {
        memory_bytes: 4 << 20,
        ..Limits::default()
    };
    for wanted in MODELS {
        let check = judge_within(&limits, &history, Objects::Registers, &[wanted]);
        assert_eq!(check.verdict, Verdict::Valid, "{wanted}: {check:?}");
    }
}

/// Goal: reading many keys of one writer costs no more than reading one. Method: leave too little
/// memory for a row for each pair of steps.
#[test]
fn wide_transactions_need_linear_memory() {
    let steps = |step: fn(u32) -> String| Vec::from_iter((0..2_000).map(step)).join(", ");
    let appends = steps(|key| format!("a{key}=1"));
    let reads = steps(|key| format!("r{key}=[{}]", ["", "1"][key as usize % 2]));
    let row = format!("0-1@1 ok {appends}; 2-3@2 ok {reads}");
    let limits = Limits {
        memory_bytes: 1 << 20,
        ..Limits::default()
    };
    let history = History::from_operations(&operations(&row));
    let check = judge_within(&limits, &history, Objects::Lists, &[MonotonicReads]);
    assert_eq!(check.verdict, Verdict::Valid, "{check:?}");
}
