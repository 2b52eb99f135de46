//! Finds the nodes that cannot start again. Further faults would only hit a dead node.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use faults::Name;
use parking_lot::Mutex;

/// A start has failed if the node exits within this time.
const START_WINDOW: Duration = Duration::from_secs(5);
/// A node is given up after this many failed starts in a row.
const FAILED_STARTS_MAX: u64 = 3;

/// The restarts of each node during a run.
#[derive(Default)]
pub(crate) struct Starts(Mutex<BTreeMap<Name, Attempts>>);

#[derive(Default)]
struct Attempts {
    /// When its process started. `None` once that has exited by itself.
    started: Option<Instant>,
    failed: u64,
    awaits_retry: bool,
}

impl Starts {
    pub(crate) fn note_start(&self, node: &str, now: Instant) {
        let mut nodes = self.0.lock();
        let attempts = nodes.entry(node.into()).or_default();
        // The last process ran until a fault ended it.
        if attempts.started.replace(now).is_some() {
            attempts.failed = 0;
        }
        attempts.awaits_retry = false;
    }

    /// Takes in that a fault is about to end the node. A crash in that shutdown is no failed start.
    pub(crate) fn note_stop(&self, node: &str) {
        self.0
            .lock()
            .retain(|name, attempts| **name != *node || attempts.started.is_none());
    }

    /// Takes in an exit that nothing explains. Returns the number of failed starts if the node is
    /// given up.
    pub(crate) fn note_exit(&self, node: &str, now: Instant) -> Option<u64> {
        let mut nodes = self.0.lock();
        let attempts = nodes.get_mut(node)?;
        attempts.failed = match now - attempts.started.take()? <= START_WINDOW {
            true => attempts.failed + 1,
            false => 0,
        };
        attempts.awaits_retry = (1..FAILED_STARTS_MAX).contains(&attempts.failed);
        Some(attempts.failed).filter(|failed| *failed >= FAILED_STARTS_MAX)
    }

    /// Returns the restarted nodes that nothing is known to have ended, with the time of their start.
    pub(crate) fn running(&self) -> Vec<(Name, Instant)> {
        let nodes = self.0.lock();
        let started =
            |(node, attempts): (&Name, &Attempts)| Some((node.clone(), attempts.started?));
        nodes.iter().filter_map(started).collect()
    }

    pub(crate) fn has_retries(&self) -> bool {
        self.0.lock().values().any(|attempts| attempts.awaits_retry)
    }

    /// Returns the nodes whose start is to be tried again.
    pub(crate) fn take_retries(&self) -> Vec<Name> {
        self.nodes_with(|attempts| std::mem::take(&mut attempts.awaits_retry))
    }

    pub(crate) fn given_up(&self) -> Vec<Name> {
        self.nodes_with(|attempts| attempts.failed >= FAILED_STARTS_MAX)
    }

    fn nodes_with(&self, fits: impl Fn(&mut Attempts) -> bool) -> Vec<Name> {
        let mut nodes = self.0.lock();
        let fitting = nodes
            .iter_mut()
            .filter_map(|(node, attempts)| fits(attempts).then(|| node.clone()));
        fitting.collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_row_of_short_lives_gives_a_node_up() {
        for (steps, retries, given_up) in [
            ("exit", 0, 0),
            ("start exit", 1, 0),
            ("start later exit", 0, 0),
            ("start stop exit", 0, 0),
            ("start exit stop start exit stop start exit", 0, 1),
            ("start exit start exit start exit", 0, 1),
            ("start exit start exit start start exit", 1, 0),
            ("start exit start later exit start exit start exit", 1, 0),
        ] {
            let (starts, mut now) = (Starts::default(), Instant::now());
            for step in steps.split(' ') {
                match step {
                    "start" => starts.note_start("n1", now),
                    "stop" => starts.note_stop("n1"),
                    "exit" => drop(starts.note_exit("n1", now)),
                    _ => now += 2 * START_WINDOW,
                }
            }
            let found = (starts.take_retries().len(), starts.given_up().len());
            assert_eq!(found, (retries, given_up), "{steps}");
        }
    }
}
