//! Good and bad histories for the checks that are named after Jepsen's and Maelstrom's.

use super::*;
use crate::testing::history_of;

mod oracles;

/// Judges a foreign history with some settings changed.
fn judge_with(
    analysis: Analysis,
    history: &History,
    change: impl Fn(&mut AnalysisContext<'_>),
) -> Check {
    let (limits, cancel, initial) = (Limits::default(), Cancel::new(), initial(analysis));
    let mut context = AnalysisContext::new(&limits, &cancel);
    (context.is_foreign, context.initial) = (true, initial.as_ref());
    change(&mut context);
    analysis.check(&history.operations(), &context)
}

/// Builds a history in which the operations with the argument `final` have that mark instead.
fn marked(row: &str) -> History {
    let mut edn = Vec::new();
    histories::write(&history_of(row), histories::Format::Edn, &mut edn).unwrap();
    let edn = String::from_utf8(edn).unwrap();
    let edn = edn.replace(":value \"final\"", ":value nil, :final? true");
    histories::read("marked", edn.as_bytes(), None).unwrap()
}

#[test]
fn set_full_asks_the_last_read_to_begin() {
    let two = |reads: &str| format!("add 1 -> nil; add 2 -> nil; {reads}");
    rows(
        Analysis::SetFull,
        &[
            ("", Unknown, &[]),
            ("add 1 -> nil", Unknown, &[("never read", 1)]),
            ("add 1 -> ?; read nil -> []", Unknown, &[("never read", 1)]),
            (
                "add 1 -> nil @0 3; 1 read nil -> [] @1 2",
                Unknown,
                &[("lost", 0)],
            ),
            (
                "add 1 -> nil @1 2; 1 read nil -> [1] @0 3",
                Valid,
                &[("stable", 1)],
            ),
            ("add 1 -> nil; read nil -> nil", Invalid, &[("lost", 1)]),
            (
                "add 1 -> ?; read nil -> [1]; read nil -> []",
                Invalid,
                &[("lost", 1)],
            ),
            (
                "add 1 -> nil; read nil -> [1]; add 2 -> nil",
                Valid,
                &[("never read", 1)],
            ),
            (
                &two("read nil -> [2]; read nil -> [2 1]"),
                Valid,
                &[("stale", 1)],
            ),
            (
                &two("read nil -> [1 2] @4 7; 1 read nil -> [2] @5 6"),
                Invalid,
                &[("lost", 1), ("stable", 1)],
            ),
            (
                &two("read nil -> [2] @4 7; 1 read nil -> [1 2] @5 6"),
                Valid,
                &[],
            ),
            (
                &two("read nil -> [1 2 2 7]"),
                Valid,
                &[("duplicated", 1), ("unexpected", 1)],
            ),
            (
                &two("remove 1 -> nil; read nil -> [2]"),
                Unknown,
                &[("lost", 0)],
            ),
            (
                &two("read nil -> [1 2]; read nil -> 3"),
                Unknown,
                &[("strange", 1)],
            ),
            // Nodes that never talk.
            (
                "broadcast 1 -> nil; 1 broadcast 2 -> nil; read nil -> [1] @4 7; 1 read nil -> [2] @5 6",
                Invalid,
                &[("lost", 1)],
            ),
            (
                "add@a 1 -> nil; read@a nil -> [1]; add@b 1 -> nil",
                Unknown,
                &[],
            ),
            (
                "add@a 1 -> nil; read@a nil -> [1]; read nil -> x",
                Valid,
                &[],
            ),
        ],
    );
}

#[test]
fn a_read_that_is_stale_by_less_than_jepsen_measures_says_so() {
    let mut operations = samples("add 1 -> nil; read nil -> []; read nil -> [1]");
    for (step_ns, reading) in [(1_000_000, None), (1_000, Some("set-full")), (1, None)] {
        for one in &mut operations {
            for point in [&mut one.invoked].into_iter().chain(&mut one.ended) {
                point.time_ns = point.index * step_ns;
            }
        }
        let history = History::from_operations(&operations);
        let check = judge_with(Analysis::SetFull, &history, |it| {
            it.forbids_stale_reads = true
        });
        assert_eq!((check.verdict, check.their_reading), (Invalid, reading));
    }
}

#[test]
fn final_set_asks_the_last_read_to_end() {
    rows(
        Analysis::FinalSet,
        &[
            ("add 1 -> nil", Unknown, &[("sets never read", 1)]),
            (
                "add 1 -> nil; read nil -> nil",
                Unknown,
                &[("sets never read", 1)],
            ),
            ("add 1 -> nil; read nil -> [7]; read nil -> [1]", Valid, &[]),
            (
                "add 1 -> nil; add 2 -> x; read nil -> [1 2]",
                Valid,
                &[("failed but read", 1)],
            ),
            (
                "add 1 -> nil; read nil -> [7]",
                Invalid,
                &[("lost", 1), ("unexpected", 1)],
            ),
            (
                "add 1 -> nil; read nil -> [1]; add 2 -> nil",
                Unknown,
                &[("added too late", 1)],
            ),
        ],
    );
}

#[test]
fn total_queue_allows_redelivery_and_at_most_once_allows_loss() {
    let again = "enqueue 1 -> nil; dequeue nil -> 1; enqueue 2 -> nil; drain nil -> [2 1]";
    let lost = "enqueue 1 -> nil; enqueue 2 -> nil; dequeue nil -> ?; dequeue nil -> 2";
    let invented = "enqueue 1 -> nil; dequeue nil -> 1; dequeue nil -> 7";
    rows(
        Analysis::TotalQueue,
        &[
            (again, Valid, &[("duplicated", 1)]),
            (lost, Invalid, &[("lost", 1)]),
            (invented, Invalid, &[("unexpected", 1)]),
            (
                "enqueue 1 -> nil; enqueue 1 -> nil; drain nil -> [1]",
                Invalid,
                &[("lost", 1)],
            ),
            (
                "enqueue 1 -> nil; enqueue 2 -> x; drain nil -> [1 2]",
                Valid,
                &[],
            ),
            (
                "enqueue 1 -> nil; dequeue nil -> 1; drain nil -> exhausted",
                Valid,
                &[],
            ),
            (
                "enqueue 1 -> nil; drain nil -> ?",
                Unknown,
                &[("perhaps drained", 1)],
            ),
            (
                "enqueue 1 -> nil; drain nil -> 1",
                Unknown,
                &[("strange", 1)],
            ),
            ("enqueue 1 -> ?; dequeue nil -> nil", Unknown, &[]),
        ],
    );
    rows(
        Analysis::AtMostOnce,
        &[
            (again, Invalid, &[("duplicated", 1)]),
            (lost, Valid, &[]),
            (invented, Invalid, &[("unexpected", 1)]),
            ("enqueue 1 -> nil", Unknown, &[]),
        ],
    );
}

#[test]
fn bank_totals_judges_each_read_alone() {
    rows(
        Analysis::BankTotals,
        &[
            ("read nil -> {0 100}; read nil -> {0 1, 1 99}", Valid, &[]),
            ("read nil -> {0 99}", Unknown, &[]),
            (
                "read nil -> {0 100}; read nil -> {0 99}",
                Invalid,
                &[("wrong totals", 1)],
            ),
            (
                "read nil -> {0 100}; read nil -> nil",
                Invalid,
                &[("wrong totals", 1)],
            ),
            ("read nil -> {0 101, 1 -1}", Invalid, &[("overdrawn", 1)]),
            (
                "read nil -> {0 100, 1 nil}",
                Invalid,
                &[("nil balances", 1)],
            ),
            (
                "read nil -> {0 100}; read nil -> 100",
                Unknown,
                &[("strange", 1)],
            ),
            ("transfer {from 0, to 1, amount 1} -> true", Unknown, &[]),
        ],
    );
}

#[test]
fn an_overdraft_is_no_fork_and_may_be_allowed() {
    let out = "transfer {from 0, to 1, amount 3} -> true";
    let back = "transfer {from 1, to 0, amount 3} -> true";
    let seen = format!("{out}; read nil -> {{0 -1, 1 5}}");
    let unseen = format!("{out}; {back}; read nil -> {{0 2, 1 2}}");
    for row in [&seen, &unseen] {
        rows(
            Analysis::Bank,
            &[(row, Invalid, &[("overdrawn", 1), ("forks", 0)])],
        );
    }
    let fork = format!("{out}; read nil -> {{0 -2, 1 6}}");
    for (row, verdict) in [(&seen, Valid), (&unseen, Valid), (&fork, Invalid)] {
        let check = judge_with(Analysis::Bank, &history_of(row), |it| {
            it.negative_balances = true
        });
        assert_eq!(check.verdict, verdict, "{row}: {check:#?}");
    }
}

#[test]
fn only_marked_reads_are_final() {
    use Analysis::{EventualSet, FinalCounter, FinalSet, PnCounter};
    let (counters, sets) = ([FinalCounter, PnCounter], [EventualSet, FinalSet]);
    for (analyses, row, verdict) in [
        (
            counters,
            "add 2 -> nil; 1 read nil -> 0; read final -> 2",
            Valid,
        ),
        (
            counters,
            "add 2 -> nil; read final -> 0; read nil -> 2",
            Invalid,
        ),
        (
            counters,
            "add 2 -> nil; 1 read nil -> 2; read final -> x",
            Unknown,
        ),
        (
            counters,
            "add 2 -> nil; read final -> 2; add 1 -> nil; read final -> 3",
            Unknown,
        ),
        (
            sets,
            "read nil -> nil; add 2 -> nil; read final -> [2]; 1 read nil -> []",
            Valid,
        ),
        (
            sets,
            "add 2 -> nil; read final -> []; read nil -> [2]",
            Invalid,
        ),
        (
            sets,
            "add 2 -> nil; read nil -> [2]; read final -> x",
            Unknown,
        ),
    ] {
        for analysis in analyses {
            let check = judge_with(analysis, &marked(row), |_| {});
            assert_eq!(check.verdict, verdict, "{row}: {check:#?}");
        }
    }
}

#[test]
fn without_marks_pn_counter_asks_the_last_operation_of_each_process() {
    rows(
        Analysis::PnCounter,
        &[
            (
                "add 2 -> nil; read nil -> 0; read nil -> 2",
                Valid,
                &[("final reads", 1)],
            ),
            ("add 2 -> nil; 1 read nil -> 0; read nil -> 2", Invalid, &[]),
            ("add 2 -> nil; read nil -> 0; read nil -> ?", Unknown, &[]),
            (
                "add 9 -> nil; 1 add -2 -> ?; 2 add 6 -> ?; read nil -> 13",
                Valid,
                &[],
            ),
            (
                "add 9 -> nil; 1 add -2 -> ?; 2 add 6 -> ?; read nil -> 11",
                Invalid,
                &[],
            ),
        ],
    );
}

#[test]
fn too_many_possible_sums_are_not_valid() {
    let adds: String = (1..=18)
        .map(|bit| format!("add {} -> ?; ", 1 << bit))
        .collect();
    let row = |found: i64| format!("{adds}add 0 -> nil; read nil -> {found}");
    rows(
        Analysis::FinalCounter,
        &[(&row(3), Unknown, &[]), (&row(-2), Invalid, &[])],
    );
}

#[test]
fn every_echo_allows_timeouts_but_no_failures() {
    let mut operations = samples("echo a -> a; echo b -> ? @2 3");
    operations[1].ended = Some(Point {
        index: 3,
        time_ns: 3_000_001,
    });
    assert_eq!(
        judge(Analysis::EveryEcho, operations.clone()).verdict,
        Valid
    );
    operations[1].outcome = histories::Outcome::Fail;
    assert_eq!(judge(Analysis::Echo, operations.clone()).verdict, Valid);
    assert_eq!(
        count(&judge(Analysis::EveryEcho, operations), "unanswered"),
        1
    );
    rows(
        Analysis::EveryEcho,
        &[("echo a -> a", Valid, &[]), ("echo a -> b", Invalid, &[])],
    );
}

#[test]
fn long_forks_reversals_and_double_inserts() {
    let writes = "write [[:w 0 1]] -> nil; write [[:w 1 1]] -> nil";
    let then = |x: &str, y: &str| {
        format!("{writes}; read nil -> [[:r 0 1] [:r 1 nil]]; read nil -> [[:r 1 {y}] [:r 0 {x}]]")
    };
    rows(
        Analysis::LongFork,
        &[
            (&then("nil", "1"), Invalid, &[("forks", 1)]),
            (&then("1", "1"), Valid, &[]),
            (&then("nil", "nil"), Valid, &[]),
            (&then("2", "1"), Unknown, &[]),
            (&format!("{writes}; {}", then("nil", "1")), Unknown, &[]),
            (
                &format!("{}; read nil -> [[:r 0 1]]", then("1", "1")),
                Unknown,
                &[],
            ),
            (
                &format!("{}; txn [[:w 2 1] [:w 3 1]] -> nil", then("1", "1")),
                Unknown,
                &[],
            ),
            (writes, Unknown, &[]),
        ],
    );
    rows(
        Analysis::CausalReverse,
        &[
            (
                "write 1 -> nil; write 2 -> nil; read nil -> [2]",
                Invalid,
                &[("reversed", 1)],
            ),
            (
                "write 1 -> nil; write 2 -> nil; read nil -> [1]",
                Valid,
                &[],
            ),
            (
                "write 1 -> nil @0 2; 1 write 2 -> nil @1 3; read nil -> [2]",
                Valid,
                &[],
            ),
            ("write 1 -> ?; write 2 -> nil; read nil -> [2]", Valid, &[]),
            ("write 1 -> nil", Unknown, &[]),
        ],
    );
    rows(
        Analysis::AdyaG2,
        &[
            (
                "insert [0 [1 nil]] -> nil; insert [0 [nil 2]] -> nil",
                Invalid,
                &[("G2", 1)],
            ),
            (
                "insert@a [1 nil] -> nil; insert@a [nil 2] -> nil",
                Invalid,
                &[("G2", 1)],
            ),
            (
                "insert [0 [1 nil]] -> nil; insert [0 [nil 2]] -> ?",
                Valid,
                &[],
            ),
            (
                "insert [0 [1 nil]] -> nil; insert [1 [nil 2]] -> nil",
                Valid,
                &[],
            ),
            (
                "insert [1 nil] -> nil; insert [nil 2] -> nil",
                Unknown,
                &[("strange", 2)],
            ),
        ],
    );
}

#[test]
fn a_violation_that_they_allow_names_their_reading() {
    use Analysis::{Bank, EventualSet, FinalCounter, Set, UnorderedQueue};
    let twice = "enqueue 1 -> nil; dequeue nil -> 1; dequeue nil -> 1";
    let fork = "transfer {from 0, to 1, amount 1} -> true; read nil -> {0 0, 1 4}";
    for (analysis, row, reading) in [
        (Set, "add 1 -> nil; read nil -> [1 1]", Some("set-full")),
        (Set, "add 1 -> nil; read nil -> []", None),
        (
            EventualSet,
            "add 1 -> nil; 1 read nil -> []; read nil -> [1]",
            Some("set-full"),
        ),
        (UnorderedQueue, twice, Some("total-queue")),
        (
            FinalCounter,
            "add 1 -> nil; read nil -> 0; read nil -> 1",
            Some("pn-counter"),
        ),
        (Bank, fork, Some("bank-totals")),
    ] {
        let check = judge_with(analysis, &history_of(row), |_| {});
        assert_eq!(
            (check.verdict, check.their_reading),
            (Invalid, reading),
            "{row}"
        );
        assert_eq!(judge(analysis, samples(row)).their_reading, None, "{row}");
    }
}
