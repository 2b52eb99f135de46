//! Compares the transaction checker with the definitions of the models, on small histories.
//!
//! The oracle uses no dependency graph. It tries every set of transactions that may have committed,
//! in every order. A model holds if one of these orders explains the reads:
//!
//! - read-uncommitted: the writes of a transaction are adjacent;
//! - read-committed: each read sees the state after some earlier transactions;
//! - prefix: all reads of a transaction see one such state;
//! - snapshot isolation: also, no other transaction writes its keys between that state and the commit;
//! - serializable: all reads see the state just before the commit.
//!
//! The strong models also respect real-time or process order. [`guarantees`] and [`visibility`] have
//! the weaker models, which only constrain the writes that a transaction must see.

use rayon::prelude::*;
use seeds::{Purpose, Stream};

use super::*;
use demands::{Level, Order};

mod guarantees;
mod visibility;

#[derive(Debug, Clone)]
enum Act {
    Write(u64, u64),
    /// A read and its result. A register's value is stored as a one-element list.
    Read(u64, Vec<u64>),
}

#[derive(Debug, Clone)]
struct Txn {
    process: u64,
    begins: u64,
    ends: u64,
    outcome: &'static str,
    acts: Vec<Act>,
}

/// All keys that are read or written.
const KEYS: std::ops::RangeInclusive<u64> = 1..=3;

type State = BTreeMap<u64, Vec<u64>>;

fn apply(state: &mut State, act: &Act, objects: Objects) {
    if let Act::Write(key, value) = act {
        let list = state.entry(*key).or_default();
        if objects == Objects::Registers {
            list.clear();
        }
        list.push(*value);
    }
}

fn read(state: &State, key: u64) -> Vec<u64> {
    state.get(&key).cloned().unwrap_or_default()
}

/// Returns whether running the transaction from this state reproduces its reads.
fn reads_fit(txn: &Txn, before: &State, objects: Objects) -> bool {
    let mut state = before.clone();
    txn.acts.iter().all(|act| {
        apply(&mut state, act, objects);
        match act {
            Act::Read(key, found) => read(&state, *key) == *found,
            Act::Write(..) => true,
        }
    })
}

/// Strips the transaction's own trailing writes from a read.
fn without_own(found: &[u64], mut own: Vec<u64>) -> &[u64] {
    let mut others = found;
    while let Some((last, before)) = others.split_last()
        && let Some(at) = own.iter().position(|it| it == last)
    {
        own.remove(at);
        others = before;
    }
    others
}

/// Returns each read's key, its result without own trailing writes, and whether it had any.
fn reads(txn: &Txn) -> Vec<(u64, &[u64], bool)> {
    let mut own = State::new();
    let mut reads = Vec::new();
    for act in &txn.acts {
        apply(&mut own, act, Objects::Lists);
        if let Act::Read(key, found) = act {
            let others = without_own(found, read(&own, *key));
            reads.push((*key, others, others.len() < found.len()));
        }
    }
    reads
}

/// Returns whether each read matches one of these states. The transaction's own writes may or may
/// not be visible, at the end of a list or as the value of a register.
fn reads_are_committed(txn: &Txn, states: &[State], objects: Objects) -> bool {
    reads(txn).into_iter().all(|(key, others, has_own)| {
        let is_own = objects == Objects::Registers && has_own;
        is_own || states.iter().any(|state| read(state, key) == others)
    })
}

fn writes(txn: &Txn, key: u64) -> bool {
    let mut writes = txn.acts.iter().filter(|act| matches!(act, Act::Write(..)));
    writes.any(|act| matches!(act, Act::Write(of, _) if *of == key))
}

/// Returns whether each transaction's appends to a list are adjacent, or true if reads disagree.
fn writes_are_whole(all: &[Txn], order: &[&Txn], key: u64) -> bool {
    let acknowledged = all.iter().filter(|txn| txn.outcome == "ok");
    let found = acknowledged.flat_map(|txn| reads(txn));
    let found: Vec<&[u64]> = found
        .filter(|read| read.0 == key)
        .map(|read| read.1)
        .collect();
    let longest = found
        .iter()
        .max_by_key(|list| list.len())
        .copied()
        .unwrap_or_default();
    let wrote = |txn: &Txn, element: u64| {
        let mut acts = txn.acts.iter();
        acts.any(|act| matches!(act, Act::Write(_, value) if *value == element))
    };
    let is_aborted = |element: u64| {
        let mut aborted = all.iter().filter(|txn| txn.outcome == "fail");
        aborted.any(|txn| wrote(txn, element))
    };
    let committed = longest.iter().filter(|element| !is_aborted(**element));
    let turns = committed.map(|element| order.iter().position(|txn| wrote(txn, *element)));
    let turns: Vec<Option<usize>> = turns.collect();
    // Unread elements were written after all observed ones.
    let is_unread =
        |act: &Act| matches!(act, Act::Write(of, value) if *of == key && !longest.contains(value));
    let unread = order.iter().position(|txn| txn.acts.iter().any(is_unread));
    let is_whole = turns.is_sorted() && !turns.contains(&None);
    let agree = found.iter().all(|list| longest.starts_with(list));
    !agree || is_whole && (unread.is_none() || turns.last().is_none_or(|last| *last <= unread))
}

/// Returns whether the model orders `one` before `other` because of their intervals.
fn precedes(model: Consistency, one: &Txn, other: &Txn) -> bool {
    let is_earlier = one.outcome == "ok" && one.ends < other.begins;
    match model.demand().order {
        Order::Realtime => is_earlier,
        Order::Process => is_earlier && one.process == other.process,
        Order::Any => false,
    }
}

/// Returns whether the model allows this commit order.
fn is_legal(all: &[Txn], order: &[&Txn], objects: Objects, model: Consistency) -> bool {
    let is_early = |turn: usize| {
        order[turn..]
            .iter()
            .any(|later| precedes(model, later, order[turn]))
    };
    if (0..order.len()).any(is_early) {
        return false;
    }
    let level = model.demand().level;
    if level == Level::Uncommitted {
        let mut keys = KEYS;
        return objects == Objects::Registers || keys.all(|key| writes_are_whole(all, order, key));
    }
    let mut states = vec![State::new()];
    for txn in order {
        let mut state = states.last().cloned().unwrap_or_default();
        for act in &txn.acts {
            apply(&mut state, act, objects);
        }
        states.push(state);
    }
    order.iter().enumerate().all(|(turn, txn)| {
        let precedes = |other: &&Txn| precedes(model, other, txn);
        if txn.outcome != "ok" {
            return true;
        }
        match level {
            Level::Committed => reads_are_committed(txn, &states[..=turn], objects),
            Level::Prefix | Level::Snapshot => {
                let oldest = order[..turn].iter().rposition(precedes);
                (oldest.map_or(0, |turn| turn + 1)..=turn).any(|snapshot| {
                    let meanwhile = order[snapshot..turn].iter();
                    let is_alone = meanwhile
                        .flat_map(|other| &other.acts)
                        .all(|act| !matches!(act, Act::Write(key, _) if writes(txn, *key)));
                    (is_alone || level == Level::Prefix)
                        && reads_fit(txn, &states[snapshot], objects)
                })
            }
            _ => reads_fit(txn, &states[turn], objects),
        }
    })
}

/// Returns whether the history satisfies a model that is defined by a commit order.
fn holds(txns: &[Txn], objects: Objects, model: Consistency) -> bool {
    any_order(txns, &|order| is_legal(txns, order, objects, model))
}

/// Returns whether some order of possibly committed transactions is legal.
fn any_order<'a>(txns: &'a [Txn], is_legal: &dyn Fn(&[&'a Txn]) -> bool) -> bool {
    fn place<'a>(
        order: &mut Vec<&'a Txn>,
        left: &[&'a Txn],
        is_legal: &dyn Fn(&[&'a Txn]) -> bool,
    ) -> bool {
        // The remaining transactions with unknown outcomes may commit later or never.
        if left.iter().all(|txn| txn.outcome != "ok") && is_legal(order) {
            return true;
        }
        (0..left.len()).any(|next| {
            let mut rest = left.to_vec();
            order.push(rest.remove(next));
            let found = place(order, &rest, is_legal);
            order.pop();
            found
        })
    }
    let may_commit: Vec<&Txn> = txns.iter().filter(|txn| txn.outcome != "fail").collect();
    place(&mut Vec::new(), &may_commit, is_legal)
}

/// Assigns each transaction to the first idle process.
fn share_processes(txns: &mut [Txn]) {
    for number in 0..txns.len() {
        let (before, rest) = txns.split_at_mut(number);
        let is_busy = |process: &u64| {
            let mut others = before.iter().filter(|other| other.process == *process);
            others.any(|other| other.ends >= rest[0].begins)
        };
        rest[0].process = (0..).find(|process| !is_busy(process)).expect("a process");
    }
}

/// Generates a history of three to six transactions from a store with at most one bug.
fn history(stream: &mut Stream, objects: Objects, has_final_read: bool) -> Vec<Txn> {
    let mut next = 0;
    let count = 3 + stream.below(4) - u64::from(has_final_read);
    let mut txns: Vec<Txn> = (0..count)
        .map(|number| {
            let outcome = ["ok", "ok", "ok", "ok", "ok", "info", "fail"][stream.below(7) as usize];
            let acts = (0..=stream.below(3)).map(|_| {
                let key = 1 + stream.below(2);
                next += 1;
                match stream.chance(1, 2) {
                    true => Act::Write(key, next),
                    false => Act::Read(key, Vec::new()),
                }
            });
            let acts = acts.collect();
            let begins = 10 * number + 1;
            let ends = begins + 1 + 2 * stream.below(3) * 5;
            Txn {
                process: number,
                begins,
                ends,
                outcome,
                acts,
            }
        })
        .collect();
    if stream.chance(1, 2) {
        share_processes(&mut txns);
    }
    // Transactions commit in invocation order or in random order.
    let mut order: Vec<usize> = (0..txns.len()).collect();
    if stream.chance(1, 2) {
        for place in (1..order.len()).rev() {
            order.swap(place, stream.below(place as u64 + 1) as usize);
        }
    }
    let wrong = stream.below(7);
    let mut states = vec![State::new()];
    for (turn, number) in order.into_iter().enumerate() {
        let snapshot = match wrong {
            1 | 2 => stream.below(turn as u64 + 1) as usize,
            _ => states.len() - 1,
        };
        let mut own = states[snapshot.min(states.len() - 1)].clone();
        let outcome = txns[number].outcome;
        for act in &mut txns[number].acts {
            if wrong == 2 {
                let other = stream.below(states.len() as u64) as usize;
                own = states[other].clone();
            }
            if let Act::Read(key, found) = act {
                *found = read(&own, *key);
                if wrong == 3 && stream.chance(1, 4) {
                    found.pop();
                }
                if wrong == 4 && stream.chance(1, 4) && objects == Objects::Lists {
                    found.reverse();
                }
            }
            apply(&mut own, act, objects);
        }
        let is_lost = outcome == "fail" && wrong != 5 || outcome == "info" && stream.chance(1, 2);
        // A store that tears transactions keeps only the first step.
        let kept = match wrong == 5 && outcome == "info" {
            true => 1,
            false => txns[number].acts.len(),
        };
        let mut state = states.last().cloned().unwrap_or_default();
        for act in txns[number].acts.iter().take(kept) {
            apply(&mut state, act, objects);
        }
        // The last write of one key is put before all others.
        if let Some(list) = state.get_mut(&1).filter(|_| wrong == 6) {
            list.rotate_right(1);
        }
        if !is_lost {
            states.push(state);
        }
    }
    if !has_final_read {
        return txns;
    }
    let last = states.last().cloned().unwrap_or_default();
    let acts = (1..=2).map(|key| Act::Read(key, read(&last, key)));
    txns.push(Txn {
        process: 900,
        begins: 900,
        ends: 901,
        outcome: "ok",
        acts: acts.collect(),
    });
    txns
}

/// Generates a read committed history in which each transaction sees a random set of earlier ones.
/// These tell the weak models apart, which a store with one bug seldom does.
fn partly_visible(stream: &mut Stream, objects: Objects) -> Vec<Txn> {
    let (mut txns, mut next) = (Vec::<Txn>::new(), 0);
    let mut states = vec![State::new()];
    for turn in 0..4 + stream.below(2) as usize {
        let mut seen = Vec::from_iter((0..turn).filter(|_| stream.chance(1, 2)));
        let (mut acts, mut state) = (Vec::new(), states[turn].clone());
        for _ in 0..=stream.below(4) {
            let key = 1 + stream.below(*KEYS.end());
            seen.extend((0..turn).filter(|_| stream.chance(1, 10)));
            let source = seen
                .iter()
                .filter(|other| writes(&txns[**other], key))
                .max();
            let mut view = states[source.map_or(0, |source| source + 1)].clone();
            acts.iter().for_each(|act| apply(&mut view, act, objects));
            next += 1;
            acts.push(match stream.chance(2, 5) {
                true => Act::Write(key, next),
                false => Act::Read(key, read(&view, key)),
            });
        }
        acts.iter().for_each(|act| apply(&mut state, act, objects));
        states.push(state);
        let begins = 100 * stream.below(2) + 10 * turn as u64;
        txns.push(Txn {
            process: stream.below(4),
            begins,
            ends: begins + 1,
            outcome: "ok",
            acts,
        });
    }
    txns
}

fn row(txns: &[Txn], objects: Objects) -> String {
    let act = |act: &Act| match (act, objects) {
        (Act::Write(key, value), Objects::Lists) => format!("a{key}={value}"),
        (Act::Write(key, value), Objects::Registers) => format!("w{key}={value}"),
        (Act::Read(key, found), Objects::Lists) => {
            let words: Vec<String> = found.iter().map(u64::to_string).collect();
            format!("r{key}=[{}]", words.join(" "))
        }
        (Act::Read(key, found), Objects::Registers) => {
            let value = found.last().map_or("nil".to_owned(), u64::to_string);
            format!("r{key}={value}")
        }
    };
    let txn = |txn: &Txn| {
        let acts: Vec<String> = txn.acts.iter().map(act).collect();
        let Txn {
            process,
            begins,
            ends,
            outcome,
            ..
        } = txn;
        format!("{begins}-{ends}@{process} {outcome} {}", acts.join(", "))
    };
    let rows: Vec<String> = txns.iter().map(txn).collect();
    rows.join("; ")
}

/// The number of invalid histories per model.
type Blamed = BTreeMap<Consistency, u64>;

fn add(mut one: Blamed, other: Blamed) -> Blamed {
    for (model, count) in other {
        *one.entry(model).or_default() += count;
    }
    one
}

/// Returns the models that have a definition.
fn decided() -> impl Iterator<Item = Consistency> {
    Consistency::all().filter(|model| model.bounds().0 == *model)
}

/// Asserts that the checker agrees with the oracle under every model.
fn compare(txns: &[Txn], objects: Objects) -> Blamed {
    let row = row(txns, objects);
    let history = History::from_operations(&operations(&row));
    let is_committed = holds(txns, objects, Consistency::ReadCommitted);
    let is_blamed = |model: &Consistency| {
        let check = judge_history(&history, objects, &[*model]);
        let is_blamed = check.verdict == Verdict::Invalid;
        let holds = match model.demand().guarantee {
            Some(_) if !is_committed => false,
            Some(guarantee) if guarantee.is_by_process() => guarantees::hold(txns, objects, *model),
            Some(_) => visibility::hold(txns, objects, *model),
            None => holds(txns, objects, *model),
        };
        assert_eq!(!is_blamed, holds, "{model}: {row}: {check:?}");
        is_blamed
    };
    let blamed = decided().filter(is_blamed);
    blamed.map(|model| (model, 1)).collect()
}

/// `TRANSACTIONS_HISTORIES` sets the number of random histories of each kind. It also
/// enables larger sizes in the exhaustive test.
fn wanted() -> Option<u64> {
    std::env::var("TRANSACTIONS_HISTORIES").ok()?.parse().ok()
}

#[test]
fn a_few_random_histories_agree_with_the_oracle() {
    for objects in [Objects::Lists, Objects::Registers] {
        for seed in 0..60 {
            let mut stream = Stream::new(seed, Purpose::Client, 1);
            compare(&history(&mut stream, objects, seed % 2 == 0), objects);
        }
    }
}

#[test]
#[ignore = "slow, in CI"]
fn partly_visible_histories_agree_with_the_oracle() {
    for objects in [Objects::Lists, Objects::Registers] {
        let compare = |seed| {
            let mut stream = Stream::new(seed, Purpose::Client, 2);
            compare(&partly_visible(&mut stream, objects), objects)
        };
        let blamed = (0..wanted().unwrap_or(60))
            .map(compare)
            .fold(Blamed::new(), add);
        println!("{objects:?}: invalid: {blamed:?}");
        assert!(blamed[&Consistency::ReadAtomic] < blamed[&Consistency::ConsistentView]);
    }
}

#[test]
#[ignore = "slow"]
fn random_histories_agree_with_the_oracle() {
    let histories = wanted().unwrap_or(500);
    for objects in [Objects::Lists, Objects::Registers] {
        for has_final_read in [true, false] {
            let compare = |seed| {
                let mut stream = Stream::new(seed, Purpose::Client, 0);
                compare(&history(&mut stream, objects, has_final_read), objects)
            };
            let seeds = (0..histories).into_par_iter();
            let blamed = seeds.map(compare).reduce(Blamed::new, add);
            println!("{objects:?}: invalid among {histories} histories: {blamed:?}");
            for model in decided() {
                let is_tried = blamed
                    .get(&model)
                    .is_some_and(|count| *count > histories / 1_000);
                // Register reads cannot reveal interleaved writes.
                let is_open =
                    (objects, model.demand().level) == (Objects::Registers, Level::Uncommitted);
                assert!(
                    is_tried || is_open,
                    "{model} was violated too rarely: {blamed:?}"
                );
            }
        }
    }
}

/// Calls `each` once for every sequence of choices. `each` makes a choice among `n` options by
/// calling its argument with `n`.
fn each_choice_sequence(mut each: impl FnMut(&mut dyn FnMut(usize) -> usize)) {
    let mut choices: Vec<(usize, usize)> = Vec::new();
    loop {
        let mut place = 0;
        each(&mut |count| {
            if place == choices.len() {
                choices.push((0, count));
            }
            place += 1;
            choices[place - 1].0
        });
        while let Some((chosen, count)) = choices.pop() {
            if chosen + 1 < count {
                choices.push((chosen + 1, count));
                break;
            }
        }
        if choices.is_empty() {
            return;
        }
    }
}

/// Builds a history whose transactions have `sizes` steps. At most one is unacknowledged.
fn chosen(sizes: &[u64], objects: Objects, choose: &mut dyn FnMut(usize) -> usize) -> Vec<Txn> {
    let count = sizes.len();
    let other = choose(2 * count + 1);
    let mut written = State::new();
    let mut next = 0;
    let mut txns: Vec<Txn> = Vec::new();
    for (number, size) in sizes.iter().enumerate() {
        let acts = (0..*size).map(|_| {
            next += 1;
            // The keys are symmetric, so the first step always uses key 1.
            let (key, writes) = match choose(if next == 1 { 2 } else { 4 }) {
                choice @ (0 | 1) => (1, choice == 0),
                choice => (2, choice == 2),
            };
            if writes {
                written.entry(key).or_default().push(next);
                return Act::Write(key, next);
            }
            Act::Read(key, Vec::new())
        });
        let acts = acts.collect();
        let begins = 10 * number as u64 + 1;
        txns.push(Txn {
            process: number as u64,
            begins,
            // Choose how many of the following transactions it overlaps.
            ends: begins + 10 * choose(count - number) as u64 + 1 + number as u64,
            outcome: match other {
                _ if other / 2 != number || other == 2 * count => "ok",
                _ if other.is_multiple_of(2) => "info",
                _ => "fail",
            },
            acts,
        });
    }
    for txn in txns.iter_mut().filter(|txn| txn.outcome == "ok") {
        for act in &mut txn.acts {
            if let Act::Read(key, found) = act {
                let mut left = read(&written, *key);
                while found.is_empty() || objects == Objects::Lists {
                    match choose(left.len() + 1) {
                        0 => break,
                        place => found.push(left.remove(place - 1)),
                    }
                }
            }
        }
    }
    if choose(2) == 1 {
        share_processes(&mut txns);
    }
    txns
}

#[test]
#[ignore = "slow"]
fn all_small_histories_agree_with_the_oracle() {
    let few: &[&[u64]] = &[&[1, 1], &[2, 1], &[1, 2]];
    let many: &[&[u64]] = &[
        &[2, 2],
        &[3, 1],
        &[1, 3],
        &[1, 1, 1],
        &[2, 1, 1],
        &[1, 2, 1],
        &[1, 1, 1, 1],
    ];
    let more = if wanted().is_some() { many } else { &[] };
    for objects in [Objects::Lists, Objects::Registers] {
        for sizes in few.iter().chain(more) {
            let mut waiting = Vec::new();
            let mut histories = 0;
            let mut compare_all = |waiting: &mut Vec<Vec<Txn>>| {
                histories += waiting.len();
                waiting.par_drain(..).for_each(|txns| {
                    compare(&txns, objects);
                });
            };
            each_choice_sequence(|choose| {
                waiting.push(chosen(sizes, objects, choose));
                if waiting.len() == 10_000 {
                    compare_all(&mut waiting);
                }
            });
            compare_all(&mut waiting);
            println!("{objects:?}: all {histories} histories of {sizes:?} reads and writes");
        }
    }
}

#[test]
fn a_history_that_a_replay_explains_is_strictly_serializable() {
    let (mut explained, objects) = (0, Objects::Registers);
    each_choice_sequence(|choose| {
        let drawn = chosen(&[2, 1], objects, choose);
        let text = row(&drawn, objects);
        let history = History::from_operations(&operations(&text));
        let (operations, events) = (history.operations(), &history.events);
        let txns = parse::txns(
            &operations,
            objects,
            &mut Report::new(&RW_REGISTER, &[], events).tally,
        );
        if explains_reads(&txns, &Initial::new(None, objects, events).unwrap()) {
            assert!(
                holds(&drawn, objects, Consistency::StrictSerializable),
                "{text}"
            );
            explained += 1;
        }
    });
    assert!(explained > 0);
}
