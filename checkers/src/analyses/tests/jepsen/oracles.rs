//! Compares each check with the plain definition of its original, over random small histories.

use super::*;

type Call = (&'static str, Value, Value);

/// Asserts that the check agrees with `oracle`, and that both verdicts are common. The oracle
/// returns `None` for a history on which the check is documented to differ.
#[track_caller]
fn agree(
    analysis: Analysis,
    change: impl Fn(&mut AnalysisContext<'_>),
    call: impl Fn(&mut Stream) -> Call,
    oracle: impl Fn(&[Operation]) -> Option<Verdict>,
) {
    let mut verdicts = Vec::new();
    for seed in 0..1_500 {
        let mut chance = chance(seed);
        let count = 2 + chance.below(7);
        let operations = random_operations(&mut chance, count, &call);
        if let Some(expected) = oracle(&operations) {
            let check = judge_with(analysis, &History::from_operations(&operations), &change);
            assert_eq!(check.verdict, expected, "{operations:#?}\n{check:#?}");
            verdicts.push(expected);
        }
    }
    for verdict in [Valid, Invalid] {
        let count = verdicts.iter().filter(|it| **it == verdict).count();
        assert!(count >= 20, "{analysis}: only {count} are {verdict}");
    }
}

fn small(chance: &mut Stream) -> Value {
    Value::Int(chance.below(3).cast_signed())
}

/// Returns an update called `f` of a small number, or a read of some small numbers.
fn of_sets(f: &'static str) -> impl Fn(&mut Stream) -> Call {
    move |chance| match chance.below(2) {
        0 => (f, small(chance), Value::Nil),
        _ => {
            let found = (0..3).filter(|_| chance.below(2) == 0).map(Value::Int);
            ("read", Value::Nil, Value::List(found.collect()))
        }
    }
}

fn of_queues(chance: &mut Stream) -> Call {
    match chance.below(2) {
        0 => ("enqueue", small(chance), Value::Nil),
        _ => ("dequeue", Value::Nil, small(chance)),
    }
}

fn of_counters(chance: &mut Stream) -> Call {
    match chance.below(2) {
        0 => (
            "add",
            Value::Int(2 * chance.below(3).cast_signed()),
            Value::Nil,
        ),
        _ => (
            "read",
            Value::Nil,
            Value::Int(2 * chance.below(4).cast_signed()),
        ),
    }
}

fn all<'a>(operations: &'a [Operation], f: &str) -> Vec<&'a Operation> {
    operations.iter().filter(|one| &*one.f == f).collect()
}

fn oks<'a>(operations: &'a [Operation], f: &str) -> Vec<&'a Operation> {
    let mut oks = all(operations, f);
    oks.retain(|one| one.outcome == Outcome::Ok);
    oks
}

fn precedes(one: &Operation, other: &Operation) -> bool {
    one.ended.is_some_and(|end| end < other.invoked)
}

fn has(read: &Operation, value: &Value) -> bool {
    read.output.as_list().unwrap().contains(value)
}

fn sum<'a>(adds: impl Iterator<Item = &'a &'a Operation>) -> i64 {
    adds.map(|add| add.input.as_int().unwrap()).sum()
}

/// A violation is invalid in any case. Without one, there must have been something to judge.
fn verdict(is_violated: bool, judged: &[&[&Operation]]) -> Option<Verdict> {
    Some(match is_violated {
        true => Invalid,
        false if judged.iter().any(|it| it.is_empty()) => Unknown,
        false => Valid,
    })
}

/// Follows each element through the events, with the last reads that had it and that lacked it.
fn set_full(operations: &[Operation], is_linearizable: bool) -> Option<Verdict> {
    let mut events = Vec::from_iter(operations.iter().map(|one| (one.invoked, false, one)));
    events.extend(
        operations
            .iter()
            .filter_map(|one| Some((one.ended?, true, one))),
    );
    events.sort_by_key(|(point, ..)| *point);
    let (mut is_violated, mut has_stable) = (false, false);
    for value in (0..3).map(Value::Int) {
        let mut state: Option<(Option<Point>, _, _)> = None;
        for &(point, ends, one) in &events {
            match (&*one.f, ends, &mut state) {
                ("add", false, _) if one.input == value => state = Some((None, None, None)),
                ("add", true, Some((known, ..))) if one.input == value => {
                    *known = known.or(Some(point));
                }
                ("read", true, Some((known, present, _))) if has(one, &value) => {
                    *known = known.or(Some(point));
                    *present = Some(one.invoked).max(*present);
                }
                ("read", true, Some((.., absent))) => *absent = Some(one.invoked).max(*absent),
                _ => {}
            }
        }
        let (known, present, absent) = state.unwrap_or_default();
        let (is_stable, is_missed) = (present > absent, known.is_some() && absent > known);
        has_stable |= is_stable;
        is_violated |= is_missed && (is_linearizable || !is_stable);
    }
    verdict(is_violated, &[]).map(|it| it.max(if has_stable { Valid } else { Unknown }))
}

#[test]
fn set_full_agrees() {
    for is_linearizable in [false, true] {
        agree(
            Analysis::SetFull,
            |context| context.forbids_stale_reads = is_linearizable,
            of_sets("add"),
            |operations| set_full(operations, is_linearizable),
        );
    }
}

#[test]
fn final_set_agrees() {
    agree(
        Analysis::FinalSet,
        |_| {},
        of_sets("add"),
        |operations| {
            let (attempts, adds) = (all(operations, "add"), oks(operations, "add"));
            let Some(read) = oks(operations, "read")
                .into_iter()
                .max_by_key(|read| read.ended)
            else {
                return Some(Unknown);
            };
            let lost = Vec::from_iter(adds.iter().filter(|add| !has(read, &add.input)));
            lost.iter().all(|add| precedes(add, read)).then_some(())?;
            let mut found = read.output.as_list()?.iter();
            let is_invented = found.any(|value| attempts.iter().all(|add| add.input != *value));
            verdict(is_invented || !lost.is_empty(), &[&adds])
        },
    );
}

#[test]
fn the_queues_agree() {
    let times = |operations: &[&Operation], value: &Value| {
        let moves = operations.iter();
        moves
            .filter(|one| one.input == *value || one.output == *value)
            .count()
    };
    agree(
        Analysis::TotalQueue,
        |_| {},
        of_queues,
        |operations| {
            let (tried, put) = (all(operations, "enqueue"), oks(operations, "enqueue"));
            let got = oks(operations, "dequeue");
            let is_lost = put
                .iter()
                .any(|one| times(&put, &one.input) > times(&got, &one.input));
            let is_invented = got.iter().any(|one| times(&tried, &one.output) == 0);
            verdict(is_lost || is_invented, &[&put])
        },
    );
    agree(
        Analysis::AtMostOnce,
        |_| {},
        of_queues,
        |operations| {
            let got = oks(operations, "dequeue");
            let underflows = got.iter().any(|one| {
                let (mut entered, mut left) = (all(operations, "enqueue"), got.clone());
                entered.retain(|other| Some(other.invoked) < one.ended);
                left.retain(|other| other.ended <= one.ended);
                times(&left, &one.output) > times(&entered, &one.output)
            });
            verdict(underflows, &[&got])
        },
    );
}

#[test]
fn the_counters_agree() {
    agree(
        Analysis::Counter,
        |_| {},
        of_counters,
        |operations| {
            let (adds, reads) = (all(operations, "add"), oks(operations, "read"));
            let is_outside = reads.iter().any(|read| {
                let lower = sum(adds.iter().filter(|add| precedes(add, read)));
                let possible = adds.iter().filter(|add| add.outcome != Outcome::Fail);
                let upper = sum(possible.filter(|add| !precedes(read, add)));
                !(lower..=upper).contains(&read.output.as_int().unwrap())
            });
            verdict(is_outside, &[&reads, &oks(operations, "add")])
        },
    );
    agree(
        Analysis::PnCounter,
        |_| {},
        of_counters,
        |operations| {
            let (adds, mut reads) = (oks(operations, "add"), oks(operations, "read"));
            reads.retain(|read| {
                let last = operations.iter().rfind(|one| one.process == read.process);
                last == Some(read) && adds.iter().all(|add| precedes(add, read))
            });
            let mut sums = vec![sum(adds.iter())];
            for add in all(operations, "add")
                .iter()
                .filter(|add| add.outcome == Outcome::Info)
            {
                // Maelstrom's final reads follow all adds.
                reads
                    .iter()
                    .all(|read| !precedes(read, add))
                    .then_some(())?;
                let by = add.input.as_int()?;
                sums = sums.iter().flat_map(|sum| [*sum, sum + by]).collect();
            }
            let is_impossible = |read: &&Operation| !sums.contains(&read.output.as_int().unwrap());
            verdict(reads.iter().any(is_impossible), &[&reads, &adds])
        },
    );
}

#[test]
fn bank_totals_agrees() {
    let call = |chance: &mut Stream| {
        let first = chance.below(6).cast_signed() - 1;
        let second = 4 - first + i64::from(chance.below(9) == 0);
        let accounts = vec![(0.into(), first.into()), (1.into(), second.into())];
        ("read", Value::Nil, Value::Map(accounts))
    };
    for may_overdraw in [false, true] {
        let change = |context: &mut AnalysisContext<'_>| {
            (context.total_amount, context.negative_balances) = (Some(4), may_overdraw);
        };
        agree(Analysis::BankTotals, change, call, |operations| {
            let reads = oks(operations, "read");
            let is_wrong = reads.iter().any(|read| {
                let Value::Map(accounts) = &read.output else {
                    return true;
                };
                let held = || accounts.iter().map(|(_, held)| held.as_int().unwrap());
                held().sum::<i64>() != 4 || (!may_overdraw && held().any(|it| it < 0))
            });
            verdict(is_wrong, &[&reads])
        });
    }
}

#[test]
fn long_fork_agrees() {
    let call = |chance: &mut Stream| {
        let step = |register: i64| {
            let value = [Value::Nil, Value::Int(1)][chance.below(2) as usize].clone();
            Value::List(vec!["r".into(), register.into(), value])
        };
        ("read", Value::Nil, Value::List((0..3).map(step).collect()))
    };
    agree(
        Analysis::LongFork,
        |_| {},
        call,
        |operations| {
            let reads = oks(operations, "read");
            let has_more = |one: &Operation, other: &Operation| {
                let mut steps = one.output.as_list().unwrap().iter();
                steps.any(|step| !step.as_list().unwrap()[2].is_nil() && !has(other, step))
            };
            let forks = |one| {
                reads
                    .iter()
                    .any(|other| has_more(one, other) && has_more(other, one))
            };
            verdict(reads.iter().copied().any(forks), &[&reads])
        },
    );
}

#[test]
fn causal_reverse_agrees() {
    agree(
        Analysis::CausalReverse,
        |_| {},
        of_sets("write"),
        |operations| {
            let (writes, reads) = (oks(operations, "write"), oks(operations, "read"));
            let is_reversed = reads.iter().any(|read| {
                let seen = all(operations, "write")
                    .into_iter()
                    .filter(|it| has(read, &it.input));
                let mut pairs = seen.flat_map(|later| writes.iter().map(move |it| (it, later)));
                pairs.any(|(earlier, later)| precedes(earlier, later) && !has(read, &earlier.input))
            });
            verdict(is_reversed, &[&reads, &writes])
        },
    );
}

#[test]
fn the_checks_of_uniqueness_agree() {
    let insert = |chance: &mut Stream| {
        let argument = Value::List(vec![small(chance), Value::List(Vec::new())]);
        ("insert", argument, Value::Nil)
    };
    let generate = |chance: &mut Stream| ("generate", Value::Nil, small(chance));
    let has_repeats = |operations: &[Operation]| {
        let done = oks(operations, &operations[0].f);
        let distinct = done.iter().map(|one| (&one.input, &one.output));
        verdict(
            std::collections::BTreeSet::from_iter(distinct).len() < done.len(),
            &[&done],
        )
    };
    agree(Analysis::AdyaG2, |_| {}, insert, has_repeats);
    agree(Analysis::UniqueIds, |_| {}, generate, has_repeats);
}
