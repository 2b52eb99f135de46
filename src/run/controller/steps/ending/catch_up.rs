//! Lets the replicas catch up before the final reads, if the run accepts stale reads. The final
//! reads must be current even then, or no lost write would show.
//!
//! It watches what reads return, since a definition may have no digest, and a node may apply an
//! entry long after it has committed it.

use std::collections::{HashMap, HashSet};
use std::sync::Arc;
use std::time::Instant;

use histories::Value;
use systems::definition::Replicas;
use workloads::Invocation;

use super::Ending;
use super::read_back::Wait;
use crate::run::clients::final_reads::{FinalRead, Sample};
use crate::run::monitors::replicas::CATCH_UP_LIMIT_MS;
use crate::units::ms;

/// How many retired keys are watched. A node that is far behind changes only those.
const RETIRED_KEYS_MAX: usize = 16;
/// How long nodes that agree must stand still. All of them may lack the last update.
const AGREEMENT_MS: u64 = 1_000;
const PAUSE_MS: u64 = 200;
const ROUND_LIMIT_MS: u64 = 10_000;

impl Ending<'_> {
    /// Waits until the answers to these reads stand still. Returns `false` if they never do.
    pub(crate) fn await_current_reads(&self, reads: &[Invocation], wait: Wait<'_>) -> bool {
        let load = &self.run.clients.load;
        let is_pure = |read: &Invocation| load.workload.has_pure_reads() || read.is_read_only_txn();
        if !self.awaits_stale_replicas || !reads.first().is_some_and(is_pure) {
            return true;
        }
        // The last update of a slot may have retired its key.
        let (newest, retired) = reads.split_at(reads.len().min(2 * load.keys.slots() as usize));
        let spread = retired.iter().step_by(retired.len() / RETIRED_KEYS_MAX + 1);
        let watched = Vec::from_iter(newest.iter().chain(spread));
        let limits_ms = self
            .run
            .cluster
            .groups
            .iter()
            .map(|it| self.run.settle_limit(it.system).ms);
        let settle_ms = limits_ms.max().unwrap_or(Replicas::SETTLE_MS);
        let (begun, back_off_ms) = (Instant::now(), self.faults.back_off_ms());
        self.run.notifier.phase(format!(
            "waiting for the nodes to catch up, since stale reads are accepted: {} s, or less if \
             the client can ask each node",
            (back_off_ms + settle_ms).div_ceil(1_000)
        ));
        let (is_still, _) = self.run.watching(|watch| {
            let (mut answers, mut changed_ms) = (Answers::default(), 0);
            while !self.run.is_broken() && changed_ms < back_off_ms + settle_ms + CATCH_UP_LIMIT_MS
            {
                let asked_ms = ms(begun.elapsed());
                let until_ms = match answers.compare(self.sample(&watched, wait)) {
                    Round::Changed => {
                        changed_ms = ms(begun.elapsed());
                        u64::MAX
                    }
                    Round::Agreed => changed_ms + AGREEMENT_MS,
                    Round::Unchanged => changed_ms.max(back_off_ms) + settle_ms,
                };
                if asked_ms.saturating_sub(watch.granted_ms()) >= until_ms {
                    return true;
                }
                wait(PAUSE_MS, &|| false);
            }
            false
        });
        is_still
    }

    /// Makes each read through each node, and through any, since a client may be unable to choose.
    fn sample(&self, reads: &[&Invocation], wait: Wait<'_>) -> Vec<Sample> {
        let queue = &self.run.clients.final_reads;
        for (number, read) in reads.iter().enumerate() {
            let nodes = self
                .run
                .cluster
                .nodes
                .iter()
                .map(|node| Some(node.name.clone()));
            queue.add(
                nodes
                    .chain([None])
                    .map(|node| FinalRead::sample(number, read, node)),
            );
        }
        wait(ROUND_LIMIT_MS, &|| queue.are_over());
        queue.give_up();
        wait(ROUND_LIMIT_MS, &|| queue.are_over());
        std::mem::take(&mut queue.progress.lock().samples)
    }
}

/// What a round of samples shows.
#[derive(Debug, PartialEq, Eq)]
enum Round {
    Changed,
    /// Nothing has changed, and the nodes that serve reads give the same answers.
    Agreed,
    /// Nothing has changed, but the nodes differ or cannot be compared.
    Unchanged,
}

/// All answers so far. Only a new one is a change, since a proxy may alternate between replicas
/// that have diverged.
#[derive(Default)]
struct Answers {
    seen: HashSet<Sample>,
    /// The latest answer to each read, by node. A node that falls silent has not caught up.
    latest: HashMap<usize, HashMap<Option<Arc<str>>, Value>>,
}

impl Answers {
    fn compare(&mut self, round: Vec<Sample>) -> Round {
        let (known, are_pinned) = (
            self.seen.len(),
            round.iter().any(|sample| sample.node.is_some()),
        );
        for mut sample in round {
            // A set may be listed in any order.
            if let Value::List(elements) = &mut sample.value {
                elements.sort_unstable();
            }
            let by_node = self.latest.entry(sample.number).or_default();
            by_node.insert(sample.node.clone(), sample.value.clone());
            self.seen.insert(sample);
        }
        let mut reads = self.latest.values();
        if self.seen.len() > known {
            Round::Changed
        } else if are_pinned
            && reads.all(|by_node| by_node.values().min() == by_node.values().max())
        {
            Round::Agreed
        } else {
            Round::Unchanged
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn nodes_agree_only_if_each_was_asked_and_none_has_changed() {
        // A round has the answers of nodes, and `?` is any node.
        for (rounds, expected) in [
            ("a2 b1, a2 b2", Round::Changed),
            ("a2 b1, a2 b2, a2 b2", Round::Agreed),
            ("a2 b1, a2 b1", Round::Unchanged),
            ("a2 b1, a2", Round::Unchanged),
            ("?2, ?2", Round::Unchanged),
            ("?2, ?1, ?2", Round::Unchanged),
        ] {
            let sample = |word: &str| Sample {
                number: 0,
                node: (!word.starts_with('?')).then(|| word[..1].into()),
                value: word[1..].into(),
            };
            let (mut answers, mut last) = (Answers::default(), None);
            for round in rounds.split(", ") {
                last = Some(answers.compare(round.split(' ').map(sample).collect()));
            }
            assert_eq!(last, Some(expected), "{rounds}");
        }
    }
}
