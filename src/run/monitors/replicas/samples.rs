//! Samples the nodes' digests all through a run, and compares those of one position.
//!
//! A later snapshot can repair a node that applied wrong entries, so the end of a run shows too
//! little.

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;
use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};

use basics::{Error, Result};
use futures_util::future::join_all;
use systems::definition::Replicas;

use super::{Probes, shortened};
use crate::notes::watch::{Conflict, Sample, Sampled};
use crate::run::clock::Clock;
use crate::run::pace::{IDLE_FACTOR, Pace};
use crate::run::phase::{Phase, Signal};
use crate::run::system::probe::{NodeProbe, runtime};
use crate::units::ms;

/// The least pause between rounds, and the same while a node stands alone ahead of another.
const PAUSE: Duration = Duration::from_millis(100);
const HURRIED_PAUSE: Duration = Duration::from_millis(4);
/// A digest may be expensive. Each pause is also this many times as long as the quickest answer.
const PAUSE_PER_ANSWER: u32 = 30;
const HURRIED_PAUSE_PER_ANSWER: u32 = 5;
const RECENT_FACTOR: u32 = 3;
const PAUSE_MAX: Duration = Duration::from_secs(2);
/// For how long the sampling hurries, from the first sample of such a node's position.
const HURRY_MS: u64 = 4_000;
/// A round waits for each node, so it gives up early, and leaves a silent node out for a while.
const ANSWER_LIMIT_MS: u64 = 300;
const SILENT_PAUSE: Duration = Duration::from_secs(1);
/// How many of the highest positions are remembered.
const POSITIONS_MAX: usize = 50_000;

impl Probes<'_> {
    /// Returns whether the definition promises that a digest and its position belong together.
    pub(crate) fn can_sample(&self) -> bool {
        self.replicas
            .as_ref()
            .is_some_and(|it| it.position.is_some())
    }

    /// Samples on the calling thread until the run is over, or two samples conflict.
    pub(crate) fn sample(&self, signal: &Signal, clock: &Clock, pace: Pace) -> Result<Sampled> {
        self.entrance.enter().map_err(Error::failed)?;
        let (runtime, mut samples) = (runtime()?, Samples::default());
        let probes = || self.digests.iter().zip(&self.names);
        let brief = |probe: &NodeProbe| probe.clone().within(ANSWER_LIMIT_MS).for_polling();
        let mut nodes =
            Vec::from_iter(probes().map(|(it, name)| (brief(it), name, Instant::now())));
        let (mut positions, mut cost) = (Vec::new(), PAUSE / PAUSE_PER_ANSWER);
        while signal.phase() < Phase::Over && samples.found.conflict.is_none() {
            let begun = Instant::now();
            let due = nodes.iter_mut().filter(|(.., due)| *due <= begun);
            let answers = due.map(|(probe, name, due)| async move {
                let answer = probe.ask().await;
                let answer = answer.inspect_err(|_| *due = Instant::now() + SILENT_PAUSE);
                Some((*name, answer.ok()?, begun.elapsed()))
            });
            let answers = runtime.block_on(join_all(answers));
            let (answered, at_ms) = (Instant::now(), ms(clock.elapsed()));
            let answers = answers.iter().flatten();
            let read = |(name, answer, _): &(&String, String, _)| {
                samples.read(self.replicas.as_ref()?, name, answer, at_ms)
            };
            let before =
                std::mem::replace(&mut positions, answers.clone().filter_map(read).collect());
            let took = answers.map(|it| it.2).min().unwrap_or(cost) + answered.elapsed();
            // A slow round is more often a busy machine than a state that has grown.
            cost = took.min(cost + cost / 16);
            let has_recent = self.replicas.as_ref().is_some_and(|it| it.recent.is_some());
            let pause = match !has_recent && samples.is_one_awaited(&before, &positions, at_ms) {
                _ if signal.is_idle() => (PAUSE * IDLE_FACTOR).max(cost * PAUSE_PER_ANSWER),
                // Its answer covers the positions since the last one.
                _ if has_recent => (PAUSE * RECENT_FACTOR).max(cost * PAUSE_PER_ANSWER),
                true => HURRIED_PAUSE.max(cost * HURRIED_PAUSE_PER_ANSWER),
                false => PAUSE.max(cost * PAUSE_PER_ANSWER),
            };
            let phase = signal.phase().min(Phase::FinalReads);
            signal.wait_until(Instant::now() + pace.stretch(pause.min(PAUSE_MAX)), phase);
        }
        // The nodes are idle now, so even slow answers meet.
        for (probe, name) in probes() {
            if let (Some(replicas), 0) = (&self.replicas, samples.found.compared)
                && let Ok(answer) = runtime.block_on(probe.ask())
            {
                samples.read(replicas, name, &answer, ms(clock.elapsed()));
            }
        }
        self.has_conflict
            .store(samples.found.conflict.is_some(), Ordering::Relaxed);
        samples.found.group = self.system.group().map(String::from);
        samples.found.raft_group = self.raft_group.map(String::from);
        Ok(samples.found)
    }
}

/// The first sample of each position, and whether another node has confirmed it.
#[derive(Default)]
struct Samples {
    first: BTreeMap<u64, (Sample, bool)>,
    /// The highest position that each node has told since it last went back.
    told: BTreeMap<String, u64>,
    found: Sampled,
}

impl Samples {
    /// Takes in a node's answer, and returns its position.
    fn read(&mut self, replicas: &Replicas, node: &str, answer: &str, at_ms: u64) -> Option<u64> {
        let (position, digest) = (replicas.position_in(answer)?, replicas.digest_in(answer)?);
        let told = self.told.insert(node.to_owned(), position);
        let told = told.filter(|it| *it <= position);
        let earlier = replicas.recent_in(answer).filter(|it| it.0 < position);
        // The earlier ones come first, so that a conflict names the first position that differs.
        for (at, digest) in earlier.chain([(position, &*digest)]) {
            self.found.samples += u64::from(Some(at) > told);
            self.add(at, node, &shortened(digest), at_ms);
        }
        Some(position)
    }

    fn add(&mut self, position: u64, node: &str, digest: &str, at_ms: u64) {
        // A history holds no larger numbers.
        if self.found.conflict.is_some() || i64::try_from(position).is_err() {
            return;
        }
        let sample = || Sample {
            node: node.to_owned(),
            digest: digest.to_owned(),
            at_ms,
        };
        match self.first.entry(position) {
            Entry::Vacant(entry) => _ = entry.insert((sample(), false)),
            Entry::Occupied(mut entry) => {
                let (first, is_confirmed) = entry.get_mut();
                if first.node != node && !std::mem::replace(is_confirmed, true) {
                    self.found.compared += 1;
                }
                self.found.conflict = (first.digest != digest).then(|| Conflict {
                    position,
                    first: first.clone(),
                    second: sample(),
                });
            }
        }
        if self.first.len() > POSITIONS_MAX {
            self.first.pop_first();
        }
    }

    /// Returns whether a node stands still at a position that no other has told, and that another
    /// has yet to pass. That is how a node looks that was cut off and has applied too much.
    fn is_one_awaited(&self, before: &[u64], now: &[u64], at_ms: u64) -> bool {
        let is_awaited = |position: &u64| {
            let is_new = |first: &Sample| at_ms.saturating_sub(first.at_ms) < HURRY_MS;
            before.contains(position)
                && now.iter().any(|other| other < position)
                && (self.first.get(position)).is_some_and(|(first, met)| !met && is_new(first))
        };
        now.iter().any(is_awaited)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Reads answers such as `n1 9:c 7=a 8=b`, in turn.
    fn read(answers: &[&str]) -> Samples {
        let replicas = r"
            ask.command = ['ask']
            digest.pattern = ':(\w+)'
            position.pattern = '(\d+):'
            recent = '(?<position>\d+)=(\w+)'";
        let (replicas, mut samples) = (toml::from_str(replicas).unwrap(), Samples::default());
        for (node, answer) in answers.iter().filter_map(|it| it.split_once(' ')) {
            samples.read(&replicas, node, answer, 0);
        }
        samples
    }

    #[test]
    fn two_digests_at_one_position_conflict() {
        for (answers, compared, expected) in [
            (&["n1 7:a", "n2 8:b", "n2 7:a", "n3 7:a"][..], 1, None),
            (&["n1 7:a", "n1 7:a", "n2 none"], 0, None),
            (&["n1 7:a", "n2 7:b", "n3 7:a"], 1, Some("7 n1 n2")),
            (&["n1 7:a", "n1 9:c", "n1 7:b"], 0, Some("7 n1 n1")),
            (&["n1 8:x 7=y", "n2 9:c 7=a 8=b"], 1, Some("7 n1 n2")),
        ] {
            let found = read(answers).found;
            let conflict = found.conflict.as_ref();
            let conflict =
                conflict.map(|it| format!("{} {} {}", it.position, it.first.node, it.second.node));
            let found = (found.compared, conflict.as_deref());
            assert_eq!(found, (compared, expected), "{answers:?}");
        }
    }

    #[test]
    fn only_the_highest_positions_are_remembered() {
        let (mut samples, most) = (Samples::default(), POSITIONS_MAX as u64);
        (0..most + 9).for_each(|position| samples.add(position, "n1", "a", 0));
        assert_eq!(samples.first.len(), POSITIONS_MAX);
        samples.add(most, "n2", "b", 0);
        assert!(samples.found.conflict.is_some());
    }

    #[test]
    fn sampling_hurries_while_a_node_stands_alone_ahead() {
        let samples = read(&["n1 9:c", "n2 7:a", "n3 7:a"]);
        assert!(samples.is_one_awaited(&[9, 7], &[9, 7], 100));
        assert!(!samples.is_one_awaited(&[9, 7], &[9, 7], HURRY_MS));
        assert!(!samples.is_one_awaited(&[8, 7], &[9, 7], 100));
        assert!(!samples.is_one_awaited(&[9, 7], &[9, 12], 100));
        assert!(!samples.is_one_awaited(&[7, 5], &[7, 5], 100));
    }
}
