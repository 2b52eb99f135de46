//! Work that a verdict does not need stays within the limits, and cannot lose the verdict.

use super::*;
use crate::certificates::certify;
use crate::explain::CUT_SHORT;
use crate::judge::parts::MANY_PARTS;
use crate::limits::Account;
use crate::results::{Pattern, Standing};

/// Builds concurrent swaps from 0 to 1, 1 to 2 and so on, which end in another order. The last one
/// replaces the same value as the one before it.
fn swaps(count: u64, swap: fn(u64, u64) -> String) -> Vec<Operation> {
    let entry = |n: u64| {
        let old = if n == count { n - 2 } else { n - 1 };
        let ends = count + 1 + n * 7 % count;
        format!("{n} {} @{n} {ends};", swap(old, n))
    };
    samples(&(1..=count).map(entry).collect::<String>())
}

/// Goal: a lost update is named, however many other swaps are under way. Method: leave too little
/// memory for any search of them.
#[test]
#[ignore = "slow, in CI"]
fn two_swaps_of_one_value_are_explained_among_many() {
    let cas: fn(u64, u64) -> String = |old, new| format!("cas [{old} {new}] -> true");
    let txn: fn(u64, u64) -> String = |old, new| {
        let steps = format!("[[:r x {old}] [:w x {new}]]");
        format!("txn {steps} -> {steps}")
    };
    for (kind, initial, swap) in [
        (ModelKind::CasRegister, "0", cas),
        (ModelKind::MultiRegister, "{x 0}", txn),
    ] {
        let options = ModelOptions {
            initial: histories::edn::parse_value(initial).ok(),
            ..ModelOptions::new(kind)
        };
        let limits = Limits {
            memory_bytes: 4 << 20,
            ..Limits::default()
        };
        let cancel = Cancel::new();
        let judgement = judge_within(&options, &swaps(1_200, swap), &limits, &cancel).unwrap();
        assert!(cancel.has_violation(), "{kind}");
        let found = judgement.counterexample.unwrap();
        assert_eq!(found.core.len(), 2, "{kind}");
        assert_eq!(found.pattern, Some(Pattern::LostUpdate), "{kind}");
    }
}

#[test]
fn only_a_violation_is_noted() {
    let limits = Limits {
        memory_bytes: 1 << 20,
        ..Limits::default()
    };
    for (row, is_noted) in [
        ("0 w 1 0 1; 1 r 1 2 3", false),
        (&hard("k"), false),
        ("0 w 1 0 1; 1 r 2 2 3", true),
    ] {
        let (options, cancel) = (ModelOptions::new(ModelKind::Kv), Cancel::new());
        judge_within(&options, &operations(row), &limits, &cancel).unwrap();
        assert_eq!(cancel.has_violation(), is_noted, "{row}");
    }
}

#[test]
fn a_cross_check_stops_before_the_memory_is_used_up() {
    let budget = Budget::of_memory(1_000);
    let mut account = Account::new(&budget);
    account.set(500);
    assert_eq!(budget.check(), Ok(()));
    assert_eq!(budget.for_cross_check().check(), Err(Exhausted::Memory));
}

/// Goal: a hard key does not hide a plain violation in a smaller one. Method: use one thread, and
/// see that the hard key gets only the nodes of the first round.
#[test]
fn a_hard_key_waits_for_the_others() {
    let history = History::from_operations(&operations(&(hard("hard") + "1 r@bad 7 500 501")));
    let (operations, model) = (
        history.operations(),
        Kv::new(None, NilReads::Observe).unwrap(),
    );
    let parts = normalise::parts(&model, &operations).unwrap();
    let parts: Vec<_> = parts.into_iter().map(Subject::Part).collect();
    let limits = Limits {
        threads: 1,
        ..Limits::default()
    };
    let budget = Budget::new(&limits, &Cancel::new());
    let decided = decide_all(&model, &operations, &parts, &limits, &budget);
    let [bad, hard] = [0, 1].map(|part| &decided[part].conclusion);
    assert!(matches!(bad, Conclusion::Violated(_)), "{bad:?}");
    let Conclusion::Undecided { limit, .. } = hard else {
        panic!("{hard:?}");
    };
    assert_eq!(*limit, Exhausted::Nodes);
}

/// Goal: a search that would outlast the verdict says that it was cut short, and `all` finishes it.
/// Method: no order explains the read, and refuting all of them takes 12,500 steps.
#[test]
fn weaker_guarantees_are_cut_short_unless_all_is_asked_for() {
    let add = |n: u64| format!("{} add 1 -> nil @{} {};", n % 5, 2 * n, 2 * n + 1);
    let row = (0..20).map(add).collect::<String>() + "9 read nil -> 99 @100 101";
    let sequential = |all| {
        let limits = Limits {
            all,
            ..Limits::default()
        };
        let options = ModelOptions::new(ModelKind::Counter);
        let judgement = judge_within(&options, &samples(&row), &limits, &Cancel::new());
        let found = judgement.unwrap().counterexample.unwrap();
        found.guarantees.unwrap().findings.remove(0)
    };
    assert_eq!(sequential(false).reason.as_deref(), Some(CUT_SHORT));
    assert_eq!(sequential(true).standing, Standing::Broken);
}

#[test]
fn only_a_refinement_runs_out_of_steps() {
    let budget = Budget::of_memory(1_000).allowing(10);
    let refinement = budget.for_refinement();
    budget.spend(99);
    refinement.spend(10);
    assert_eq!((refinement.check(), budget.has_cut()), (Ok(()), false));
    refinement.for_refinement().spend(1);
    assert!(refinement.check().is_err() && budget.has_cut());
    assert_eq!(budget.for_refinement().check(), Ok(()));
}

/// Goal: among many tiny parts, the order of the invocations proves only what it should.
#[test]
fn a_tiny_part_among_many_gets_its_own_verdict() {
    let good: String = (0..MANY_PARTS)
        .map(|key| format!("0 w@{key} 1 {0} {0};", 2 * key))
        .collect();
    for (last, expected) in [
        ("1 w@k 1 500 501; 2 r@k 1 502 503", Valid),
        ("1 r@k 1 500 503; 2 w@k 1 501 502", Valid),
        ("1 r@k 1 500 501; 2 w@k 1 502 503", Invalid),
        ("1 w@k 1 500 501; 2 r@k 2 502 503", Invalid),
    ] {
        let judgement = judge(&ModelOptions::new(ModelKind::Kv), &(good.clone() + last));
        assert_eq!(judgement.check.verdict, expected, "{last}");
    }
}

/// Goal: a search and a replay need no copy of a large state for each step. Method: check and certify
/// sequential histories with far less memory than the copies would take.
#[test]
fn large_states_share_their_memory() {
    const COUNT: usize = 2_000;
    let all = |entry: &dyn Fn(usize) -> String| String::from_iter((0..COUNT).map(entry));
    let txn = |n: usize| {
        let steps = format!("[[:w {} 1] [:r {n} 1]]", n + 1);
        format!("txn {steps} -> {steps};")
    };
    let transfer = |n: usize| format!("transfer {{from {n}, to {}, amount 1}} -> nil;", n + 1);
    let (elements, balances) = (all(&|n| format!("{n} ")), all(&|n| format!("{n} 1 ")));
    let adds = all(&|n| format!("add {n} -> nil;"));
    for (kind, initial, row) in [
        (ModelKind::MultiRegister, "{0 1}".to_owned(), all(&txn)),
        (ModelKind::Bank, format!("{{{balances}}}"), all(&transfer)),
        (
            ModelKind::Set,
            "[]".to_owned(),
            format!("{adds} read nil -> [{elements}]"),
        ),
    ] {
        let options = ModelOptions {
            initial: histories::edn::parse_value(&initial).ok(),
            ..ModelOptions::new(kind)
        };
        let limits = Limits {
            memory_bytes: 8 << 20,
            ..Limits::default()
        };
        let (history, cancel) = (history_of(&row), Cancel::new());
        let judgement = linearizability(&history.operations(), &options, &limits, &cancel);
        assert_eq!(judgement.unwrap().check.verdict, Valid, "{kind}");
        let certified = certify(&history.operations(), &options, &limits, &cancel);
        assert_eq!(certified.err(), None, "{kind}");
    }
}
