//! The sums monitor against the oracle.

use seeds::Stream;

use super::missing::Tables;
use super::{Effort, Sum, decide_with};
use crate::engines::oracle;
use crate::model::{Interval, Model, NilReads};
use crate::models::bank::sums_of;
use crate::models::{Bank, BankOp, Counter, CounterOp};
use crate::testing::compare::{Comparison, compare, every, random, simulate_history};
use crate::testing::{chance, each_history, random_intervals, samples};

fn bank(initial: &str) -> Bank {
    let initial = histories::edn::parse_value(initial).unwrap();
    Bank::new(Some(&initial), NilReads::Observe).unwrap()
}

/// Compares the monitor with the oracle. Missing a linearization counts as wrong.
fn judge<M: Model>(model: &M, history: &[Interval<M::Op>]) -> Comparison {
    let initial = model.initial(None);
    let verdict = model.monitor(&initial, history, &|| false);
    let missed = verdict.is_none()
        && oracle::is_linearizable(model, &initial, history, 1_000_000) == Some(true);
    match missed {
        true => Comparison::Wrong(format!("missed an order of {history:#?}")),
        false => compare(model, history, verdict),
    }
}

fn bank_ops(rows: &str) -> Vec<BankOp> {
    let samples = samples(rows);
    let bank = bank("{}");
    samples
        .iter()
        .map(|op| bank.parse(op).unwrap().unwrap())
        .collect()
}

/// Goal: a linearization is found if and only if one exists. Method: every small history.
#[test]
#[ignore = "slow"]
fn all_small_histories() {
    let ops = bank_ops(
        "transfer {:from 0, :to 1, :amount 1} -> nil; transfer {:from 1, :to 2, :amount 2} -> nil; \
         transfer {:from 0, :to 1, :amount 1} -> false; read nil -> {0 1, 1 1}; \
         read nil -> {1 2}; read nil -> {0 1, 1 -1, 2 2}; read nil -> {2 2}",
    );
    for count in 1..=3 {
        let tally = every(
            count,
            &ops,
            |_| true,
            |history| judge(&bank("{0 1, 1 1}"), history),
        );
        assert_eq!(tally.wrong, 0, "{:?}", tally.example);
        assert!(tally.linearizable > 0);
    }
    each_history(4, 31, &ops, |_, history| {
        if let Comparison::Wrong(how) = judge(&bank("{0 1, 1 1}"), history) {
            panic!("{how}");
        }
    });
    let ops = [
        CounterOp::Add(1),
        CounterOp::Add(2),
        CounterOp::Add(-3),
        CounterOp::Read(0),
        CounterOp::Read(3),
        CounterOp::AddAndGet(2, 2),
    ];
    let counter = Counter::new(None, NilReads::Observe).unwrap();
    for count in 1..=3 {
        let tally = every(count, &ops, |_| true, |history| judge(&counter, history));
        assert_eq!(tally.wrong, 0, "{:?}", tally.example);
    }
}

/// Simulates an object that sometimes answers from its previous state.
fn simulated<M: Model>(
    seed: u64,
    model: &M,
    ask: impl Fn(&mut Stream) -> M::Op,
    find: impl Fn(&M::State, &M::Op) -> M::Op,
) -> Vec<Interval<M::Op>> {
    let mut chance = chance(seed);
    let (count, width) = (4 + chance.below(9) as usize, 1 + chance.below(6) as usize);
    let requests = random_intervals(&mut chance, count, width, |chance| ask(chance));
    let wrong_percent = 10 * chance.below(3);
    let (mut state, mut before) = (model.initial(None), model.initial(None));
    let history = simulate_history(
        &mut chance,
        requests,
        20,
        |chance, op| {
            let seen = match chance.chance(wrong_percent, 100) {
                true => &before,
                false => &state,
            };
            let found = find(seen, op);
            if let Some(next) = model.step(&state, &found) {
                before = std::mem::replace(&mut state, next);
            }
            Some(found)
        },
        |request, found, _| found.unwrap_or(request),
    );
    // Drop the open observers, whose results are unknown.
    history
        .into_iter()
        .filter(|interval| interval.ends.is_some() || !model.is_observer(&interval.op))
        .collect()
}

const SEEDS: u64 = 2_000;

/// Goal: the same for longer histories, with insufficient funds and unknown outcomes. Method:
/// correct banks and counters, and ones that sometimes return stale results.
#[test]
fn random_histories() {
    let bank = bank("{0 3, 1 3, 2 3}");
    let transfers = bank_ops(
        "transfer {:from 0, :to 1, :amount 1} -> nil; transfer {:from 1, :to 2, :amount 2} -> nil; \
         transfer {:from 2, :to 0, :amount 2} -> nil; transfer {:from 2, :to 1, :amount 1} -> nil; \
         read nil -> {0 1}; read nil -> {0 1}",
    );
    let tally = random(SEEDS, |seed| {
        let ask = |chance: &mut Stream| chance.pick(&transfers).unwrap().clone();
        let history = simulated(seed, &bank, ask, |held, op| match op {
            BankOp::Read(_) => BankOp::Read(held.clone()),
            BankOp::Transfer(transfer) if bank.step(held, op).is_none() => {
                BankOp::Refused(transfer.clone())
            }
            op => op.clone(),
        });
        judge(&bank, &history)
    });
    assert_eq!(tally.wrong, 0, "{:?}", tally.example);
    assert!(
        tally.linearizable > SEEDS / 2 && tally.violated > 50,
        "{tally:?}"
    );

    let counter = Counter::new(None, NilReads::Observe).unwrap();
    let tally = random(SEEDS, |seed| {
        let ask = |chance: &mut Stream| match chance.below(4) {
            0 => CounterOp::Read(0),
            1 => CounterOp::AddAndGet(chance.below(3) as i64, 0),
            _ => CounterOp::Add(chance.below(9) as i64 - 3),
        };
        let history = simulated(seed, &counter, ask, |count, op| match op {
            CounterOp::Read(_) => CounterOp::Read(*count as i64),
            CounterOp::AddAndGet(amount, _) => {
                CounterOp::AddAndGet(*amount, *count as i64 + amount)
            }
            op => op.clone(),
        });
        judge(&counter, &history)
    });
    assert_eq!(tally.wrong, 0, "{:?}", tally.example);
    assert!(
        tally.linearizable > SEEDS / 2 && tally.violated > 50,
        "{tally:?}"
    );
}

/// Judges a simulated counter history in which some amounts are equal.
fn judge_random_counter(seed: u64, effort: Effort) -> Comparison {
    let counter = Counter::new(None, NilReads::Observe).unwrap();
    let ask = |chance: &mut Stream| match chance.below(3) {
        0 => CounterOp::Read(0),
        _ => CounterOp::Add([1, 1, 2, 3][chance.below(4) as usize]),
    };
    let history = simulated(seed, &counter, ask, |count, op| match op {
        CounterOp::Read(_) => CounterOp::Read(*count as i64),
        op => op.clone(),
    });
    judge_counter(&history, effort)
}

fn judge_counter(history: &[Interval<CounterOp>], effort: Effort) -> Comparison {
    let counter = Counter::new(None, NilReads::Observe).unwrap();
    let sums: Vec<Sum> = history
        .iter()
        .map(|interval| match interval.op {
            CounterOp::Read(found) => Sum {
                adds: 0,
                finds: Some(found as u64),
            },
            CounterOp::Add(amount) | CounterOp::AddAndGet(amount, _) => Sum {
                adds: amount as u64,
                finds: None,
            },
            CounterOp::Reached(_) | CounterOp::Below(_) => unreachable!("only in projections"),
        })
        .collect();
    let verdict = decide_with(&counter, (&0, 0), history, &sums, effort, &|| false);
    compare(&counter, history, verdict)
}

/// Two subsets explain the first read, but only the larger one leads to a linearization.
fn two_choices() -> Vec<Interval<CounterOp>> {
    let call = |op, begins, ends| Interval {
        op,
        begins,
        ends: Some(ends),
    };
    vec![
        call(CounterOp::Add(3), 0, 10),
        call(CounterOp::Add(1), 1, 5),
        call(CounterOp::Add(2), 2, 6),
        call(CounterOp::Read(3), 3, 4),
        call(CounterOp::Read(3), 7, 8),
        call(CounterOp::Read(6), 11, 12),
    ]
}

/// Judges a simulated bank history in which funds are often insufficient.
fn judge_random_bank(seed: u64, effort: Effort) -> Comparison {
    let bank = bank("{0 1, 1 1, 2 1}");
    let transfers = bank_ops(
        "transfer {:from 0, :to 1, :amount 1} -> nil; transfer {:from 1, :to 2, :amount 2} -> nil; \
         transfer {:from 2, :to 0, :amount 3} -> nil; transfer {:from 2, :to 1, :amount 1} -> nil; \
         read nil -> {0 1}; read nil -> {0 1}",
    );
    let ask = |chance: &mut Stream| chance.pick(&transfers).unwrap().clone();
    let history = simulated(seed, &bank, ask, |held, op| match op {
        BankOp::Read(_) => BankOp::Read(held.clone()),
        BankOp::Transfer(transfer) if bank.step(held, op).is_none() => {
            BankOp::Refused(transfer.clone())
        }
        op => op.clone(),
    });
    judge_bank(&bank, &history, effort)
}

fn judge_bank(bank: &Bank, history: &[Interval<BankOp>], effort: Effort) -> Comparison {
    let initial = bank.initial(None);
    let (start, sums) = sums_of(&initial, history);
    let start = (&initial, start);
    let verdict = decide_with(bank, start, history, &sums, effort, &|| false);
    compare(bank, history, verdict)
}

/// A transfer that can only happen after three others.
fn three_before(effort: Effort) -> Comparison {
    let ops = bank_ops(
        "transfer {:from 0, :to 4, :amount 3} -> nil; transfer {:from 1, :to 0, :amount 1} -> nil; \
         transfer {:from 2, :to 0, :amount 1} -> nil; transfer {:from 3, :to 0, :amount 1} -> nil",
    );
    let history: Vec<Interval<BankOp>> = (0..)
        .zip(ops)
        .map(|(begins, op)| Interval {
            op,
            begins,
            ends: Some(10 + begins),
        })
        .collect();
    judge_bank(&bank("{1 1, 2 1, 3 1}"), &history, effort)
}

/// Goal: reaching a limit never causes a wrong verdict. Method: set each limit low enough to
/// matter, and compare with the oracle.
#[test]
#[ignore = "slow"]
fn low_limits_never_cause_a_wrong_verdict() {
    let all = Effort::THOROUGH;
    let tables = |sums_max, choices_max| Tables {
        sums_max,
        choices_max,
    };
    let efforts = [
        Effort::USUAL,
        all,
        Effort {
            tables: tables(2, 32),
            ..Effort::USUAL
        },
        Effort {
            tables: tables(3, 32),
            ..all
        },
        Effort {
            tables: tables(1_500, 1),
            ..all
        },
        Effort {
            tried_max: 0,
            ..all
        },
        Effort {
            configs_max: 1,
            configs_retry_max: 1,
            ..all
        },
    ];
    for effort in efforts {
        for verdict in [judge_counter(&two_choices(), effort), three_before(effort)] {
            assert!(!matches!(verdict, Comparison::Wrong(_)), "{verdict:?}");
        }
        random(SEEDS, |seed| judge_random_counter(seed, effort)).assert_never_wrong();
        random(SEEDS, |seed| judge_random_bank(seed, effort)).assert_never_wrong();
    }
}

#[test]
fn the_search_gives_up_once_it_is_late() {
    fn assert_gives_up<M: Model>(model: &M, row: &str) {
        let recorded = samples(row);
        let interval = |(at, sample)| Interval {
            op: model.parse(sample).unwrap().unwrap(),
            begins: at,
            ends: Some(10 + at),
        };
        let history: Vec<_> = (0..).zip(&recorded).map(interval).collect();
        let initial = model.initial(None);
        assert!(
            model.monitor(&initial, &history, &|| false).is_some(),
            "{row}"
        );
        let late = model.monitor(&initial, &history, &|| true);
        assert!(late.is_none(), "{row}");
    }
    let counter = Counter::new(None, NilReads::Observe).unwrap();
    assert_gives_up(
        &counter,
        "add 2 -> nil; add -3 -> nil; add 7 -> nil; read nil -> 4",
    );
    let bank = bank("{a 5}");
    assert_gives_up(
        &bank,
        "transfer {:from a, :to b, :amount 5} -> nil; read nil -> {b 5}",
    );
}
