//! Checks the models with one commit order by their definitions: Adya's by the cycles that they
//! forbid, and the others by the transactions that a read must see.

use super::guarantees::{agrees_with_itself, precedes, wrote};
use super::*;

use Consistency::*;

/// A read of other transactions' writes. Transactions are named by their turn in the commit order.
struct Observed {
    txn: usize,
    step: usize,
    key: u64,
    /// The writers of what it found. The last is its source.
    writers: Vec<usize>,
}

/// One commit order under which read committed holds.
struct Execution<'e> {
    order: &'e [&'e Txn],
    reads: Vec<Observed>,
}

pub(crate) fn hold(txns: &[Txn], objects: Objects, model: Consistency) -> bool {
    let is_coherent = |txn: &Txn| match model {
        MonotonicAtomicView | CursorStability | MonotonicView | MonotonicSnapshotRead => true,
        AwditReadCommitted => sees_own_writes(txn, objects),
        _ => agrees_with_itself(txn, objects),
    };
    let base = match model {
        AwditReadCommitted | AwditReadAtomic | AwditCausal => StrongSessionReadCommitted,
        _ => ReadCommitted,
    };
    txns.iter()
        .filter(|txn| txn.outcome == "ok")
        .all(is_coherent)
        && any_order(txns, &|order| {
            is_legal(txns, order, objects, base) && Execution::new(order, objects).satisfies(model)
        })
}

fn sees_own_writes(txn: &Txn, objects: Objects) -> bool {
    let mut own = State::new();
    txn.acts.iter().all(|act| {
        apply(&mut own, act, objects);
        !matches!(act, Act::Read(key, found) if !found.ends_with(&read(&own, *key)))
    })
}

impl<'e> Execution<'e> {
    fn new(order: &'e [&'e Txn], objects: Objects) -> Self {
        let mut observed = Vec::new();
        for (txn, reader) in order
            .iter()
            .enumerate()
            .filter(|(_, txn)| txn.outcome == "ok")
        {
            let steps =
                (0..reader.acts.len()).filter(|step| matches!(reader.acts[*step], Act::Read(..)));
            for (step, (key, found, has_own)) in steps.zip(reads(reader)) {
                let writer = |value: &u64| order.iter().position(|txn| wrote(txn, key, *value));
                let writers = found.iter().filter_map(writer).collect();
                if objects == Objects::Lists || !has_own {
                    observed.push(Observed {
                        txn,
                        step,
                        key,
                        writers,
                    });
                }
            }
        }
        Execution {
            order,
            reads: observed,
        }
    }

    fn satisfies(&self, model: Consistency) -> bool {
        self.reads.iter().all(|read| {
            (0..self.order.len())
                .all(|writer| !self.misses(read, writer) || !self.must_see(read, writer, model))
        })
    }

    fn misses(&self, read: &Observed, writer: usize) -> bool {
        writer != read.txn
            && writes(self.order[writer], read.key)
            && read.writers.last() < Some(&writer)
    }

    fn must_see(&self, read: &Observed, writer: usize, model: Consistency) -> bool {
        let reader = read.txn;
        let is_stepwise = [
            MonotonicAtomicView,
            AwditReadCommitted,
            MonotonicView,
            MonotonicSnapshotRead,
        ]
        .contains(&model);
        let counts = |txn, step| !is_stepwise || txn != reader || step <= read.step;
        let reads_of = |txn| {
            self.reads
                .iter()
                .filter(move |read| read.txn == txn && counts(txn, read.step))
        };
        let wr = |from, to| reads_of(to).any(|read| read.writers.contains(&from));
        let rw = |from, to| reads_of(from).any(|read| self.misses(read, to));
        let ww = |from: usize, to: usize| {
            let mut acts = self.order[to].acts.iter().enumerate();
            from < to
                && acts.any(|(step, act)| {
                    counts(to, step)
                        && matches!(act, Act::Write(key, _) if writes(self.order[from], *key))
                })
        };
        let so = |from: usize, to: usize| precedes(self.order[from], self.order[to]);
        let updates = |txn: usize| KEYS.into_iter().any(|key| writes(self.order[txn], key));
        let chain = |edge: &dyn Fn(usize, usize) -> bool| self.reaches(writer, reader, edge);
        match model {
            MonotonicAtomicView | AwditReadCommitted | ReadAtomic => wr(writer, reader),
            AwditReadAtomic => wr(writer, reader) || so(writer, reader),
            UpdateAtomic => wr(writer, reader) || ww(writer, reader),
            CursorStability => writer < reader && writes(self.order[reader], read.key),
            CausalCerone => chain(&wr),
            AwditCausal => chain(&|from, to| wr(from, to) || so(from, to)),
            UpdateSerializable => {
                chain(&|from, to| wr(from, to) || ww(from, to) || updates(from) && rw(from, to))
            }
            _ => chain(&|from, to| wr(from, to) || ww(from, to)),
        }
    }

    fn reaches(&self, from: usize, to: usize, edge: &dyn Fn(usize, usize) -> bool) -> bool {
        let mut reached = vec![from];
        while let Some(next) = (0..self.order.len())
            .find(|next| !reached.contains(next) && reached.iter().any(|txn| edge(*txn, *next)))
        {
            reached.push(next);
        }
        reached.contains(&to)
    }
}
