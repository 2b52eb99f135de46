//! Counts the clients' operations while they run.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use parking_lot::Mutex;
use workloads::Completion;

use crate::notes::Ordered;

/// The maximum number of different errors that are counted.
const ERRORS_MAX: usize = 100;
const ERRORS_SHOWN_MAX: usize = 3;
/// A client program may name any node, so the names that are counted have a limit.
const NAMES_MAX: usize = 100;

/// Errors of operations. Those that differ only in numbers have one example and one count.
#[derive(Debug, Default)]
pub(crate) struct Errors(BTreeMap<String, (Arc<str>, u64)>);

impl Errors {
    pub(super) fn add(&mut self, error: Option<Arc<str>>) {
        let error = error.unwrap_or_else(|| "the client gave no reason".into());
        let shape = error.replace(|character: char| character.is_ascii_digit(), "");
        if self.0.len() < ERRORS_MAX || self.0.contains_key(&shape) {
            self.0.entry(shape).or_insert((error, 0)).1 += 1;
        }
    }

    /// Lists the most frequent ones. One alone may only be a replica's refusal of all requests.
    pub(crate) fn commonest(&self) -> Option<String> {
        let mut errors = Vec::from_iter(self.0.values());
        errors.sort_by_key(|(_, count)| std::cmp::Reverse(*count));
        let errors = errors.iter().take(ERRORS_SHOWN_MAX);
        let errors = Vec::from_iter(errors.map(|(error, _)| &**error));
        (!errors.is_empty()).then(|| errors.join("; "))
    }
}

/// Counts of operations by outcome.
#[derive(Debug, Default)]
pub(crate) struct Tally {
    /// Reads that were answered.
    pub ok_reads: AtomicU64,
    /// Updates that took effect.
    pub ok_writes: AtomicU64,
    /// Operations that definitely did not take effect.
    pub fail: AtomicU64,
    /// Operations with an unknown outcome.
    pub info: AtomicU64,
    /// The errors of updates before the first that succeeded.
    refusals: Mutex<Errors>,
    /// How many updates each node was lately asked for in vain.
    failed: Mutex<BTreeMap<Arc<str>, u64>>,
    /// The node that took the last update, and how many it has taken in a row.
    streak: Mutex<(Arc<str>, u64)>,
}

impl Tally {
    /// Returns whether an update has succeeded.
    pub(crate) fn has_served(&self) -> bool {
        self.ok_writes.load(Ordering::Relaxed) > 0
    }

    /// Lists the most frequent errors of updates before that.
    pub(crate) fn refusal(&self) -> Option<String> {
        self.refusals.lock().commonest()
    }

    pub(super) fn note_refusal(&self, error: Option<Arc<str>>) {
        self.refusals.lock().add(error);
    }

    /// Counts an update that this node took.
    pub(crate) fn note_taken(&self, node: &Arc<str>) {
        match &mut *self.streak.lock() {
            (last, count) if last == node => *count += 1,
            streak => *streak = (node.clone(), 1),
        }
    }

    pub(crate) fn streak(&self) -> (Arc<str>, u64) {
        self.streak.lock().clone()
    }

    /// Counts an update that did not succeed, for each node on its way.
    pub(super) fn note_failed(&self, completion: &Completion) {
        let path = completion.path.iter();
        let nodes = BTreeSet::from_iter(path.chain(&completion.node));
        let mut failed = self.failed.lock();
        for node in nodes {
            if failed.len() < NAMES_MAX || failed.contains_key(node) {
                *failed.entry(node.clone()).or_default() += 1;
            }
        }
    }

    /// Returns those counts, and begins them anew.
    pub(crate) fn take_failed(&self) -> Ordered<u64> {
        let mut taken = Ordered::default();
        for (node, count) in std::mem::take(&mut *self.failed.lock()) {
            taken.push(&node, count);
        }
        taken
    }

    /// Returns the counts of successful reads, successful updates, failures and unknown outcomes.
    pub(crate) fn counts(&self) -> [u64; 4] {
        [&self.ok_reads, &self.ok_writes, &self.fail, &self.info]
            .map(|count| count.load(Ordering::Relaxed))
    }
}
