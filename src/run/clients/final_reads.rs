//! The final reads of a run: each key once, then through every node while time remains.

use std::collections::{HashMap, VecDeque};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

use histories::Value;
use parking_lot::Mutex;
use workloads::{Client, Completion, Invocation, KeyRing, Outcome, Workload};

use super::tally::Errors;

/// The maximum number of attempts for a client's own final read.
pub(crate) const ATTEMPTS_MAX: u32 = 5;
/// The maximum number of attempts for a read pinned to one node.
const ATTEMPTS_THROUGH_MAX: u32 = 2;

/// One final read.
#[derive(Debug, Clone)]
pub(crate) struct FinalRead {
    invocation: Invocation,
    /// The node to read from, or `None` to let the client choose.
    through: Option<Arc<str>>,
    /// Whether that node answers from its own state.
    stale: bool,
    attempt: u32,
    purpose: Purpose,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Purpose {
    /// The checks judge it.
    History,
    /// It shows that the client can see a missing key.
    AbsentKey,
    /// It shows whether a node is still catching up. Reads of one key have the same number.
    Sample(usize),
}

/// The answer to a [sample](FinalRead::sample).
#[derive(Debug, PartialEq, Eq, Hash)]
pub(crate) struct Sample {
    pub number: usize,
    /// `None` if the client chose the node.
    pub node: Option<Arc<str>>,
    pub value: Value,
}

impl FinalRead {
    /// Creates a read for which the client chooses the node.
    pub(crate) fn anywhere(invocation: Invocation) -> Self {
        FinalRead {
            invocation,
            through: None,
            stale: false,
            attempt: 1,
            purpose: Purpose::History,
        }
    }

    /// Creates a read of a key that no client has used, unless the workload's reads have effects.
    pub(crate) fn of_absent_key(workload: &dyn Workload, used: &KeyRing) -> Option<Self> {
        let unused = KeyRing::new(used.slots() + 1, 1);
        unused.take(used.slots());
        let read = workload.final_reads(&unused).pop()?;
        (workload.has_pure_reads() || read.is_read_only_txn()).then(|| FinalRead {
            purpose: Purpose::AbsentKey,
            ..FinalRead::anywhere(read)
        })
    }

    /// Creates a read that is tried once. Its answer goes to [`Progress::samples`].
    pub(crate) fn sample(
        number: usize,
        invocation: &Invocation,
        through: Option<Arc<str>>,
    ) -> Self {
        FinalRead {
            through,
            purpose: Purpose::Sample(number),
            ..FinalRead::anywhere(invocation.clone())
        }
    }

    fn is_sample(&self) -> bool {
        matches!(self.purpose, Purpose::Sample(_))
    }

    pub(crate) fn is_recorded(&self) -> bool {
        self.purpose == Purpose::History
    }

    /// Returns whether the verdict needs its answer. It is then tried until the run gives up.
    pub(crate) fn is_required(&self) -> bool {
        self.through.is_none() && !self.is_sample()
    }

    /// Creates a read pinned to `node`.
    pub(crate) fn through(invocation: &Invocation, node: &Arc<str>, stale: bool) -> Self {
        FinalRead {
            through: Some(node.clone()),
            stale,
            ..FinalRead::anywhere(invocation.clone())
        }
    }

    /// Returns the operation to invoke.
    pub(crate) fn invocation(&self) -> &Invocation {
        &self.invocation
    }

    /// Pins the client to this read's node, if any. Returns `false` if the client cannot do that.
    pub(crate) fn prepare(&self, client: &mut dyn Client) -> bool {
        match &self.through {
            Some(node) => client.keep_to(Some(node), self.stale),
            None => true,
        }
    }

    /// Returns the read to queue again after `outcome`, if any.
    fn again(self, workload: &dyn Workload, outcome: &Outcome) -> Option<Self> {
        match outcome {
            _ if self.is_sample() => None,
            Outcome::Ok(_) => workload
                .next_final_read(&self.invocation, outcome)
                .map(|invocation| FinalRead { invocation, ..self }),
            _ if self.is_required() || self.attempt < ATTEMPTS_THROUGH_MAX => Some(FinalRead {
                attempt: self.attempt + 1,
                ..self
            }),
            _ => None,
        }
    }
}

/// The reads that clients still have to make.
#[derive(Debug, Default)]
pub(crate) struct FinalReads {
    waiting: Mutex<VecDeque<FinalRead>>,
    /// The number of reads queued or in flight.
    open: AtomicU64,
    /// Whether the reads in flight have their last attempt.
    is_given_up: AtomicBool,
    pub progress: Mutex<Progress>,
}

/// How far the reads have come.
#[derive(Debug, Default)]
pub(crate) struct Progress {
    /// How many reads of used keys were answered, and how many of those keys are finished.
    pub answers: u64,
    pub keys: u64,
    pub errors: Errors,
    pub absent_key_value: Option<Value>,
    pub absent_key_errors: Errors,
    pub samples: Vec<Sample>,
}

impl FinalReads {
    /// Adds reads, to be made in this order.
    pub(crate) fn add(&self, reads: impl IntoIterator<Item = FinalRead>) {
        let mut waiting = self.waiting.lock();
        self.is_given_up.store(false, Ordering::Relaxed);
        let before = waiting.len();
        waiting.extend(reads);
        let added = waiting.len() - before;
        self.open.fetch_add(added as u64, Ordering::Relaxed);
    }

    /// Returns whether the next read is a sample. Only those come before the last phase.
    pub(crate) fn has_samples(&self) -> bool {
        self.waiting
            .lock()
            .front()
            .is_some_and(FinalRead::is_sample)
    }

    /// Takes the next read. [`FinalReads::done`] or [`FinalReads::refused`] must follow.
    pub(crate) fn take(&self) -> Option<FinalRead> {
        self.waiting.lock().pop_front()
    }

    /// Completes a read, or queues it again if its outcome calls for that.
    pub(crate) fn done(&self, read: FinalRead, workload: &dyn Workload, completion: &Completion) {
        let (is_required, purpose, node) = (read.is_required(), read.purpose, read.through.clone());
        let again = read.again(workload, &completion.outcome);
        let mut progress = self.progress.lock();
        match (&completion.outcome, purpose) {
            (Outcome::Ok(value), Purpose::Sample(number)) => {
                let value = value.clone();
                progress.samples.push(Sample {
                    number,
                    node,
                    value,
                });
            }
            _ if !is_required => {}
            (Outcome::Ok(value), Purpose::AbsentKey) => {
                progress.absent_key_value = Some(value.clone())
            }
            (Outcome::Ok(_), Purpose::History) => {
                progress.answers += 1;
                progress.keys += u64::from(again.is_none());
            }
            (_, Purpose::AbsentKey) => progress.absent_key_errors.add(completion.error.clone()),
            _ => progress.errors.add(completion.error.clone()),
        }
        let mut waiting = self.waiting.lock();
        match again.filter(|_| !self.is_given_up.load(Ordering::Relaxed)) {
            Some(again) => waiting.push_back(again),
            None => drop(self.open.fetch_sub(1, Ordering::Relaxed)),
        }
    }

    /// Drops a read because the client cannot choose its node.
    pub(crate) fn refused(&self) {
        self.open.fetch_sub(1, Ordering::Relaxed);
    }

    /// Returns whether every read has completed or been abandoned.
    pub(crate) fn are_over(&self) -> bool {
        self.open.load(Ordering::Relaxed) == 0
    }

    /// Abandons the reads that are still queued.
    pub(crate) fn give_up(&self) {
        let mut waiting = self.waiting.lock();
        self.open.fetch_sub(waiting.len() as u64, Ordering::Relaxed);
        self.is_given_up.store(true, Ordering::Relaxed);
        waiting.clear();
    }
}

/// Why a key's state may differ between nodes, in increasing order of likelihood.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Doubt {
    /// The key was updated during a fault.
    Disturbed,
    /// An update of the key has an unknown outcome.
    Unknown,
}

/// The keys that are most likely to differ between nodes.
#[derive(Debug, Default)]
pub(crate) struct Doubts(Mutex<HashMap<Value, Doubt>>);

impl Doubts {
    /// Remembers a doubt about a key.
    pub(crate) fn add(&self, key: &Value, doubt: Doubt) {
        let mut doubts = self.0.lock();
        match doubts.get_mut(key) {
            Some(known) => *known = doubt.max(*known),
            None => drop(doubts.insert(key.clone(), doubt)),
        }
    }

    /// Puts reads of doubtful keys first, and keeps the order otherwise.
    pub(crate) fn sort(&self, reads: &mut [Invocation]) {
        let doubts = self.0.lock();
        let doubt = |read: &Invocation| doubts.get(read.key.as_ref()?).copied();
        reads.sort_by_cached_key(|read| std::cmp::Reverse(doubt(read)));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(key: &str) -> Invocation {
        Invocation {
            f: "read".into(),
            key: Some(key.into()),
            value: Value::Nil,
        }
    }

    fn completed(outcome: Outcome) -> Completion {
        Completion {
            outcome,
            node: None,
            path: Vec::new(),
            error: None,
        }
    }

    #[test]
    fn a_read_is_tried_again_until_it_is_answered_or_given_up() {
        let workload = &workloads::kinds::REGISTER;
        for (through, attempts) in [(false, 50), (true, ATTEMPTS_THROUGH_MAX)] {
            let reads = FinalReads::default();
            reads.add([match through {
                true => FinalRead::through(&read("a"), &"n1".into(), false),
                false => FinalRead::anywhere(read("a")),
            }]);
            for attempt in 1..=attempts {
                assert!(!reads.are_over());
                let next = reads.take().expect("a retry is queued");
                if !through && attempt == attempts {
                    reads.give_up();
                }
                reads.done(next, workload, &completed(Outcome::Fail));
            }
            assert!(reads.are_over() && reads.take().is_none());
        }
        let reads = FinalReads::default();
        reads.add([
            FinalRead::anywhere(read("a")),
            FinalRead::anywhere(read("b")),
        ]);
        let first = reads.take().expect("there are two");
        reads.done(first, workload, &completed(Outcome::Ok(Value::Nil)));
        assert_eq!(reads.progress.lock().keys, 1);
        reads.give_up();
        assert!(reads.are_over());
    }

    #[test]
    fn keys_in_doubt_come_first() {
        let doubts = Doubts::default();
        doubts.add(&"b".into(), Doubt::Disturbed);
        doubts.add(&"c".into(), Doubt::Unknown);
        doubts.add(&"c".into(), Doubt::Disturbed);
        let mut reads = ["a", "b", "c", "d"].map(read);
        doubts.sort(&mut reads);
        let keys = reads.map(|read| read.key.expect("it has one").to_string());
        assert_eq!(keys, ["\"c\"", "\"b\"", "\"a\"", "\"d\""]);
    }
}
