//! Tests the models with one commit order on the examples that tell them apart.

use super::*;

use Consistency::*;

/// Each row has a history of registers, models that allow it, and a model with its violation.
#[rustfmt::skip]
const EXAMPLES: &[(&str, &[Consistency], Consistency, &str)] = &[
    ("0-9 ok w1=1, w2=1; 1-8 ok r1=1, r2=nil",
        &[CursorStability], MonotonicAtomicView, "vanished-transaction"),
    ("0-9 ok w1=1, w2=1; 1-8 ok r2=nil, r1=1",
        &[MonotonicAtomicView, MonotonicView, AwditReadCommitted], ReadAtomic, "fractured-read"),
    ("0-9 ok w1=1, w2=1; 1-8 ok r2=nil, r1=1, r2=nil",
        &[StrongReadCommitted], AwditReadCommitted, "non-monotonic-view"),
    ("0-9 ok w1=1; 1-8 ok r1=nil, r1=1", &[AwditReadCommitted], AwditReadAtomic, "internal"),
    ("0-1 ok w1=1, r1=nil", &[ReadCommitted], AwditReadCommitted, "unseen-own-write"),
    ("0-1@1 ok r1=1; 2-3@1 ok w1=1", &[Serializable], AwditReadCommitted, "G1c-process"),
    ("0-1 ok r1=1; 2-3 ok w1=1", &[StrongSessionReadCommitted], StrongReadCommitted, "G1c-realtime"),
    ("0-1@1 ok w1=1; 2-3@1 ok r1=2; 0-1@2 ok w1=2; 2-3@2 ok r1=1",
        &[Causal, ReadAtomic, AwditReadCommitted], AwditReadAtomic, "fractured-session"),
    ("0-9 ok w1=1; 0-9 ok w1=2; 1-2@3 ok r1=1; 3-4@3 ok r1=2; 1-2@4 ok r1=2; 3-4@4 ok r1=1",
        &[Causal, AwditReadAtomic], AwditCausal, "divergent-order"),
    ("0-9 ok r1=nil, w1=1; 1-8 ok r1=nil, w1=2",
        &[Prefix, AwditCausal, MonotonicView], CursorStability, "lost-update"),
    ("0-9 ok w1=1, w2=1; 1-8 ok r1=nil, r2=1, w1=2", &[MonotonicView], CursorStability, "G-cursor"),
    ("0-9 ok w1=1; 1-8 ok r1=1, w2=1; 2-7 ok r2=1, r1=nil",
        &[UpdateAtomic, AwditReadAtomic], MonotonicView, "G-monotonic"),
    ("0-9 ok w1=1; 1-8 ok r1=1, w2=1; 2-7 ok r1=nil, r2=1",
        &[MonotonicView], CausalCerone, "missing-dependency"),
    ("0-9 ok w1=1; 1-8 ok r1=1, w2=1; 2-7 ok r1=nil, r2=1",
        &[UpdateAtomic], ConsistentView, "G-single-item"),
    ("0-9 ok r1=nil, w2=1, w3=1; 1-8 ok r2=nil, w1=1, w3=2",
        &[CursorStability, Prefix], UpdateAtomic, "write-conflict"),
    ("0-9 ok r1=nil, w2=1; 1-8 ok r2=nil, w1=1", &[ConsistentView], UpdateSerializable, "G-update"),
    ("0-9 ok w1=1; 1-8 ok w2=1; 2-5 ok r1=1, r2=nil; 3-6 ok r1=nil, r2=1",
        &[ParallelSnapshotIsolation, UpdateSerializable], Prefix, "non-prefix-read"),
];

#[test]
fn each_model_is_told_from_its_neighbours() {
    for (row, allowing, forbidding, kind) in EXAMPLES {
        let check = judge(row, Objects::Registers, allowing);
        assert_eq!(check.verdict, Verdict::Valid, "{row}: {check:?}");
        let check = judge(row, Objects::Registers, &[*forbidding]);
        assert_eq!(check.verdict, Verdict::Invalid, "{row}: {check:?}");
        assert_eq!(
            check.findings.expect("findings").anomalies[0].kind,
            *kind,
            "{row}"
        );
    }
}

#[test]
fn causal_does_not_vouch_for_read_atomic() {
    let row = "0-9 ok w1=1, w2=1; 0-9 ok w1=2, w3=1; 1-8 ok r2=1, r1=2; 1-8 ok r3=1, r1=1";
    let verdict = |wanted| judge(row, Objects::Registers, wanted).verdict;
    assert_eq!(verdict(&[Causal]), Verdict::Valid);
    assert_eq!(verdict(&[Causal, ReadAtomic]), Verdict::Invalid);
}

#[test]
fn a_name_without_a_definition_is_unknown_between_its_bounds() {
    for (row, verdict) in [
        ("0-1 ok w1=1; 2-3 ok r1=1", Verdict::Valid),
        ("0-1 ok w1=1; 2-3 ok r1=nil", Verdict::Unknown),
        ("0-1 ok w1=1; 2-3 ok r1=7", Verdict::Invalid),
    ] {
        assert_eq!(
            judge(row, Objects::Registers, &[Linearizable]).verdict,
            verdict,
            "{row}"
        );
    }
}

/// Goal: the rounds lose no pair. Method: a ring of writes, whose neighbours are ordered by one
/// session each, at all distances in the history. It has a cycle only if it is closed.
#[test]
fn a_cycle_of_distant_writes_is_found() {
    const WRITES: u64 = 301;
    for (sessions, verdict) in [(WRITES - 1, Verdict::Valid), (WRITES, Verdict::Invalid)] {
        let writes = (0..WRITES).map(|value| format!("0-1 ok w1={value}"));
        let reads = (0..sessions).map(|number| {
            let [first, second] = [number, number + 1].map(|turn| turn * 100 % WRITES);
            let process = WRITES + number;
            format!("2-3@{process} ok r1={first}; 4-5@{process} ok r1={second}")
        });
        let row = Vec::from_iter(writes.chain(reads)).join("; ");
        let history = History::from_operations(&operations(&row));
        assert_eq!(
            judge_history(&history, Objects::Registers, &[AwditCausal]).verdict,
            verdict
        );
    }
}

#[test]
fn a_verdict_on_awdits_form_names_both_definitions() {
    let history = histories::read("h", b"w(4,9,0,0)\nr(4,0,0,0)", None).expect("steps");
    let check = judge_history(&history, Objects::Registers, &[ReadCommitted]);
    let expected = "read-committed follows Adya's PL-2, as in Elle; AWDIT's is stricter, and is \
                    violated (--consistency-model awdit-read-committed)";
    assert!(
        check.details.iter().any(|line| line == expected),
        "{check:?}"
    );
}

#[test]
fn a_long_imported_history_is_ranked_only_on_request() {
    let steps =
        String::from_iter((1..=LONG_TXNS).map(|txn| format!("r(1,7,0,{txn})\n"))) + "w(1,7,1,0)";
    let history = histories::read("h", steps.as_bytes(), None).expect("steps");
    for (model, all, ending) in [
        (MonotonicAtomicView, false, "only with --all"),
        (MonotonicAtomicView, true, "nothing contradicts any model"),
        (ReadCommitted, false, "only with --all"),
        (Serializable, false, "nothing contradicts any model"),
    ] {
        let (limits, cancel) = (
            Limits {
                all,
                ..Limits::default()
            },
            Cancel::new(),
        );
        let context = AnalysisContext {
            consistency: &[model],
            is_foreign: true,
            ..AnalysisContext::new(&limits, &cancel)
        };
        let check = check(&history.operations(), Objects::Registers, &context);
        assert!(check.details.concat().ends_with(ending), "{check:?}");
    }
}

#[test]
fn a_long_serial_history_is_judged_to_its_last_read() {
    let steps =
        (1..=LONG_TXNS).map(|txn| format!("r(1,{},0,{txn})\nw(1,{txn},0,{txn})\n", txn - 1));
    let steps = String::from_iter(steps) + "w(1,-5,0,-1)\n";
    let last = LONG_TXNS as i64;
    for (found, verdict) in [
        (last, Verdict::Valid),
        (last - 1, Verdict::Invalid),
        (-5, Verdict::Invalid),
    ] {
        let text = format!("{steps}r(1,{found},0,0)");
        let history = histories::read("h", text.as_bytes(), None).expect("steps");
        let check = judge_history(&history, Objects::Registers, &[AwditReadAtomic]);
        assert_eq!(check.verdict, verdict, "{found}");
    }
}

/// Returns the steps of a store with these sessions, whose reads are stale `stale_reads` times on average.
fn sometimes_stale(seed: u64, txns: u64, sessions: u64, stale_reads: u64) -> String {
    let mut chance = crate::testing::chance(seed);
    let mut written = [vec![0], vec![0]];
    let mut steps = Vec::new();
    for txn in 1..=txns {
        let (session, key) = (chance.below(sessions), chance.below(2) as usize);
        let age = if chance.below(txns) < stale_reads {
            chance.below(sessions / 3 + 3)
        } else {
            0
        };
        let found = written[key].iter().nth_back(age as usize).unwrap_or(&0);
        steps.push((session, format!("r({key},{found},{session},{txn})\n")));
        let key = chance.below(2) as usize;
        written[key].push(txn);
        steps.push((session, format!("w({key},{txn},{session},{txn})\n")));
    }
    steps.sort_by_key(|(session, _)| *session);
    steps.into_iter().map(|(_, step)| step).collect()
}

fn verdict_of(steps: &str, model: Consistency) -> Verdict {
    let history = histories::read("h", steps.as_bytes(), None).expect("steps");
    judge_history(&history, Objects::Registers, &[model]).verdict
}

/// Returns transactions that constrain nothing, in these many sessions.
fn idle(txns: usize, sessions: usize) -> String {
    (0..txns)
        .map(|txn| format!("r(9,0,{},{})\n", 1_000 + txn % sessions, 100_000 + txn))
        .collect()
}

/// Method: idle sessions change no verdict, but too many of them rule out the clocks. The sizes
/// reach a second pass, and keys with many writers.
#[test]
fn vector_clocks_agree_with_the_walk() {
    for (txns, sessions) in [(20, 3), (200, 100), (600, 5)] {
        let verdicts = Vec::from_iter((0..8).map(|seed| {
            let steps = sometimes_stale(seed, txns, sessions, seed * seed / 2);
            let by_clocks = verdict_of(&steps, AwditCausal);
            assert_eq!(
                by_clocks,
                verdict_of(&(steps + &idle(513, 513)), AwditCausal),
                "{txns} {seed}"
            );
            by_clocks
        }));
        assert!(
            verdicts.contains(&Verdict::Valid) && verdicts.contains(&Verdict::Invalid),
            "{txns} {verdicts:?}"
        );
    }
}

#[test]
fn a_long_history_is_causal_with_or_without_one_order() {
    let writes = "w(1,1,0,0)\nw(1,2,1,1)\nr(1,1,2,2)\nr(1,2,2,3)\n";
    for (reads, verdict) in [
        ("r(1,1,3,4)\n", Verdict::Valid),
        ("r(1,2,3,4)\nr(1,1,3,5)\n", Verdict::Valid),
        ("r(1,1,2,4)\n", Verdict::Invalid),
    ] {
        assert_eq!(
            verdict_of(&[writes, reads, &idle(LONG_TXNS, 1)].concat(), Causal),
            verdict,
            "{reads}"
        );
    }
}
