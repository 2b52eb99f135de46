//! Checks the guarantees by their definitions. Each process needs an order of all transactions in
//! which its reads return the latest of the writes it must see.

use super::*;

/// Returns whether `one` precedes `other` in the same process.
pub(crate) fn precedes(one: &Txn, other: &Txn) -> bool {
    one.process == other.process && one.outcome == "ok" && one.ends < other.begins
}

/// Returns a transaction's reads of other transactions' writes.
fn reads_of_others(txn: &Txn, objects: Objects) -> Vec<(u64, &[u64])> {
    let reads = reads(txn).into_iter();
    let others = reads.filter(|(_, _, has_own)| objects == Objects::Lists || !has_own);
    others.map(|(key, found, _)| (key, found)).collect()
}

/// Returns whether a transaction's reads agree with its own earlier reads and writes.
pub(crate) fn agrees_with_itself(txn: &Txn, objects: Objects) -> bool {
    let mut own = State::new();
    let mut known = State::new();
    txn.acts.iter().all(|act| {
        apply(&mut own, act, objects);
        match act {
            Act::Write(key, _) => {
                if objects == Objects::Registers || known.contains_key(key) {
                    apply(&mut known, act, objects);
                }
                true
            }
            Act::Read(key, found) => {
                let expected = known.entry(*key).or_insert_with(|| found.clone());
                let has_own = found.ends_with(&read(&own, *key));
                expected == found && (has_own || objects == Objects::Registers)
            }
        }
    })
}

pub(crate) fn wrote(txn: &Txn, key: u64, value: u64) -> bool {
    let mut acts = txn.acts.iter();
    acts.any(|act| matches!(act, Act::Write(of, it) if (*of, *it) == (key, value)))
}

/// Returns whether `other` read a write of `one`.
fn was_read_by(one: &Txn, other: &Txn, objects: Objects) -> bool {
    let reads = reads_of_others(other, objects);
    let mut found = reads
        .iter()
        .flat_map(|(key, found)| found.iter().map(move |it| (*key, *it)));
    !std::ptr::eq(one, other)
        && other.outcome == "ok"
        && found.any(|(key, value)| wrote(one, key, value))
}

/// Returns, for each transaction, which others it must see.
fn seen(txns: &[Txn], objects: Objects, model: Consistency) -> Vec<Vec<bool>> {
    let all = || 0..txns.len();
    let before = |one: usize, other: usize| precedes(&txns[one], &txns[other]);
    let same = |one: usize, other: usize| one == other || before(one, other);
    let read = |one: usize, other: usize| was_read_by(&txns[one], &txns[other], objects);
    let must = |one: usize, other: usize| match model {
        Consistency::ReadYourWrites => before(one, other),
        Consistency::MonotonicReads => all().any(|by| read(one, by) && before(by, other)),
        Consistency::MonotonicWrites => all().any(|of| before(one, of) && read(of, other)),
        Consistency::WritesFollowReads => {
            all().any(|by| read(one, by) && all().any(|of| same(by, of) && read(of, other)))
        }
        Consistency::Pram => {
            before(one, other)
                || all().any(|of| same(one, of) && all().any(|by| read(of, by) && same(by, other)))
        }
        _ => before(one, other) || read(one, other),
    };
    let mut seen: Vec<Vec<bool>> = all()
        .map(|other| all().map(|one| must(one, other)).collect())
        .collect();
    if model == Consistency::Causal {
        for through in all() {
            for other in all() {
                if seen[other][through] {
                    for one in all() {
                        seen[other][one] |= seen[through][one];
                    }
                }
            }
        }
    }
    seen
}

/// Returns whether `order` explains the reads of `readers`.
fn is_legal(
    txns: &[Txn],
    order: &[&Txn],
    readers: &[&Txn],
    seen: &[Vec<bool>],
    objects: Objects,
    model: Consistency,
) -> bool {
    let turn = |txn: &Txn| order.iter().position(|other| std::ptr::eq(*other, txn));
    let number = |txn: &Txn| {
        txns.iter()
            .position(|other| std::ptr::eq(other, txn))
            .expect("a known transaction")
    };
    let pairs = order
        .iter()
        .enumerate()
        .flat_map(|(turn, one)| order[turn + 1..].iter().map(move |other| (*one, *other)));
    let keeps_processes = match model {
        Consistency::MonotonicWrites | Consistency::Pram | Consistency::Causal => true,
        _ => objects == Objects::Registers,
    };
    let keeps_reads = matches!(model, Consistency::Causal | Consistency::WritesFollowReads);
    for (one, other) in pairs {
        if keeps_processes && precedes(other, one)
            || keeps_reads && was_read_by(other, one, objects)
        {
            return false;
        }
    }
    if objects == Objects::Lists
        && !KEYS
            .into_iter()
            .all(|key| writes_are_whole(txns, order, key))
    {
        return false;
    }
    // A transaction whose write was read must have committed, even if its outcome is unknown.
    let was_read = |one: &Txn| txns.iter().any(|other| was_read_by(one, other, objects));
    if txns.iter().any(|one| was_read(one) && turn(one).is_none()) {
        return false;
    }
    readers.iter().all(|reader| {
        reads_of_others(reader, objects)
            .into_iter()
            .all(|(key, found)| {
                let source = found.last().and_then(|value| {
                    let mut writers = order.iter().filter(|txn| wrote(txn, key, *value));
                    writers.next().and_then(|txn| turn(txn))
                });
                if source.is_some() != found.last().is_some() || source > turn(reader) {
                    return false;
                }
                let must_see = order.iter().filter(|txn| {
                    seen[number(reader)][number(txn)]
                        && writes(txn, key)
                        && !std::ptr::eq(**txn, *reader)
                });
                must_see.into_iter().all(|txn| match objects {
                    Objects::Registers => turn(txn) <= source,
                    Objects::Lists => txn.acts.iter().all(|act| match act {
                        Act::Write(of, value) => *of != key || found.contains(value),
                        Act::Read(..) => true,
                    }),
                })
            })
    })
}

/// Returns whether a guarantee holds, assuming that read committed holds.
pub(crate) fn hold(txns: &[Txn], objects: Objects, model: Consistency) -> bool {
    let acknowledged: Vec<&Txn> = txns.iter().filter(|txn| txn.outcome == "ok").collect();
    let is_whole = !matches!(
        model,
        Consistency::MonotonicWrites | Consistency::WritesFollowReads
    );
    if is_whole
        && !acknowledged
            .iter()
            .all(|txn| agrees_with_itself(txn, objects))
    {
        return false;
    }
    let seen = seen(txns, objects, model);
    let mut sessions: Vec<Vec<&Txn>> = Vec::new();
    for txn in acknowledged {
        let is_same = |session: &&mut Vec<&Txn>| session[0].process == txn.process;
        match sessions.iter_mut().find(is_same) {
            Some(session) => session.push(txn),
            None => sessions.push(vec![txn]),
        }
    }
    sessions.iter().all(|readers| {
        any_order(txns, &|order| {
            is_legal(txns, order, readers, &seen, objects, model)
        })
    })
}
