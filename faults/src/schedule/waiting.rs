//! Decides from a run's observations when conditions are met.

use std::collections::{BTreeMap, BTreeSet};

use super::alias::AliasBindings;
use super::logged::{Sightings, Sign};
use super::{Condition, Planned};
use crate::target::Name;

/// The observations of a run so far.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Observed {
    /// Leader changes since the start. The initial leader does not count.
    pub leaders: u64,
    /// The newest leader known.
    pub leader: Option<Name>,
    /// The number of nodes that claim leadership.
    pub leading: u64,
    /// Updates that took effect.
    pub ok_writes: u64,
    /// Reads that were answered.
    pub ok_reads: u64,
    /// The faults injected so far.
    pub injected: BTreeSet<u64>,
    /// The faults healed so far.
    pub healed: BTreeSet<u64>,
    /// The faults that have fired so far, of those that a condition asks about.
    pub fired: BTreeSet<u64>,
    /// The nodes that "any node" means. Empty means all.
    pub nodes: Vec<Name>,
    /// The same for each group, with its own leaders.
    pub groups: BTreeMap<Name, Observed>,
}

impl Observed {
    /// Returns what the conditions of a fault see.
    pub fn for_fault(&self, planned: &Planned) -> &Observed {
        let group = planned.reach.group.as_ref();
        group.and_then(|it| self.groups.get(it)).unwrap_or(self)
    }
}

/// Agenda state that conditions need in addition to [`Observed`].
#[derive(Debug, Default)]
pub(crate) struct Progress {
    pub now_ms: u64,
    pub began: BTreeSet<u64>,
    pub ended: BTreeSet<u64>,
    /// The faults that have had a node joining or stopping.
    pub in_transition: BTreeSet<u64>,
    pub aliases: AliasBindings,
    pub all_follow: bool,
    pub sightings: Sightings,
    /// The updates that have taken effect, and when the last one was noticed.
    ok_writes: u64,
    written_ms: u64,
}

impl Progress {
    pub(crate) fn advance_to(&mut self, now_ms: u64, observed: &Observed) {
        self.now_ms = now_ms;
        if std::mem::replace(&mut self.ok_writes, observed.ok_writes) != observed.ok_writes {
            self.written_ms = now_ms;
        }
    }
}

/// The counts that a condition starts from.
#[derive(Debug, Clone, Default)]
struct Baseline {
    at_ms: u64,
    leaders: u64,
    ok_writes: u64,
    ok_reads: u64,
    /// The last log line that does not count.
    line: u64,
    /// The same for each node whose line met an earlier condition.
    used: BTreeMap<Name, u64>,
}

impl Baseline {
    fn new(at_ms: u64, seen: &Observed, line: u64) -> Self {
        Baseline {
            at_ms,
            line,
            used: BTreeMap::new(),
            leaders: seen.leaders,
            ok_writes: seen.ok_writes,
            ok_reads: seen.ok_reads,
        }
    }

    /// Returns the log line that meets a condition, with its node.
    fn sighting<'a>(
        &self,
        condition: &Condition,
        now: &Observed,
        progress: &'a Progress,
    ) -> Option<(u64, &'a Name)> {
        let (sign, wanted) = (condition.sign()?, condition.node());
        let is_wanted = |node| match wanted {
            Some(wanted) => progress.aliases.node(wanted) == Some(node),
            None if matches!(sign, Sign::Reached(_)) => true,
            None => now.nodes.is_empty() || now.nodes.contains(node),
        };
        let lines = progress.sightings.after(self.line, &sign);
        let is_new = |line, node| self.used.get(node).is_none_or(|used| line > *used);
        lines
            .filter(|&(line, node)| is_wanted(node) && is_new(line, node))
            .min()
    }

    fn has_met(&self, condition: &Condition, now: &Observed, progress: &Progress) -> bool {
        let reads = now.ok_reads.saturating_sub(self.ok_reads);
        let writes = now.ok_writes.saturating_sub(self.ok_writes);
        let passed_ms = progress.now_ms.saturating_sub(self.at_ms);
        let unwritten_ms = progress.now_ms.saturating_sub(progress.written_ms);
        match condition {
            Condition::Stalled(time_ms) => unwritten_ms >= *time_ms,
            Condition::Served(time_ms) => unwritten_ms < *time_ms,
            Condition::Leaders(count) => now.leaders.saturating_sub(self.leaders) >= *count,
            Condition::Leads(node) => {
                now.leader.is_some() && now.leader.as_ref() == progress.aliases.node(node)
            }
            Condition::Leading(count) => now.leading >= *count,
            Condition::Writes(count) => writes >= *count,
            Condition::Reads(count) => reads >= *count,
            Condition::Operations(count) => reads.saturating_add(writes) >= *count,
            Condition::Injected(id) => now.injected.contains(id),
            Condition::Healed(id) => now.healed.contains(id),
            Condition::Began(id) => progress.began.contains(id),
            Condition::Ended(id) => progress.ended.contains(id),
            Condition::Joining(id) => {
                progress.in_transition.contains(id) || progress.ended.contains(id)
            }
            Condition::Stopping(id) => {
                progress.in_transition.contains(id) || progress.began.contains(id)
            }
            Condition::Progress => now.leaders > self.leaders || writes > 0,
            Condition::AllFollow => progress.all_follow,
            Condition::Fired(id) => now.fired.contains(id),
            Condition::Logs(..)
            | Condition::LogsLine(..)
            | Condition::Reaches(..)
            | Condition::Does(..) => self.sighting(condition, now, progress).is_some(),
            Condition::Time(time_ms) => passed_ms >= *time_ms,
            Condition::Within(first, limit_ms) => {
                passed_ms >= *limit_ms || self.has_met(first, now, progress)
            }
            Condition::Either(..) => {
                (condition.alternatives()).any(|one| self.has_met(one, now, progress))
            }
        }
    }
}

/// The way through a sequence of conditions, which every call must pass again. The first counts
/// from the start, and each later one from the moment its predecessor was met.
#[derive(Debug, Clone, Default)]
pub(crate) struct Waiting {
    /// How many of the conditions are met.
    pub met: usize,
    since: Baseline,
    /// The node whose log met a condition last.
    pub logger: Option<Name>,
    /// The newest log line at the previous call.
    line: u64,
}

impl Waiting {
    /// Counts from this moment, not from the start of the run.
    pub(crate) fn since(seen: &Observed, progress: &Progress) -> Self {
        let line = progress.sightings.count();
        Waiting {
            since: Baseline::new(progress.now_ms, seen, line),
            line,
            ..Waiting::default()
        }
    }

    /// For conditions that were not looked at while the lines up to this one were found.
    pub(crate) fn after_line(line: u64) -> Self {
        Waiting {
            line,
            ..Waiting::default()
        }
    }

    /// Returns the condition that is to be met next, and when time alone will meet it.
    pub(crate) fn next<'a>(&self, all: &'a [Condition]) -> Option<(&'a Condition, Option<u64>)> {
        let next = all.get(self.met)?;
        let end_ms = match next {
            Condition::Time(time_ms) | Condition::Within(_, time_ms) => {
                Some(self.since.at_ms.saturating_add(*time_ms))
            }
            _ => None,
        };
        Some((next, end_ms))
    }

    /// Advances with the latest observations, and returns whether all conditions are met.
    pub(crate) fn advance(
        &mut self,
        all: &[Condition],
        now: &Observed,
        progress: &Progress,
    ) -> bool {
        while let Some(next) = all.get(self.met) {
            if !self.since.has_met(next, now, progress) {
                self.line = progress.sightings.count();
                return false;
            }
            // A line that was found since the previous call may be an effect of what met this
            // condition, so it counts for the next one. Only the lines of one node have an order.
            let mut used = self.since.used.clone();
            let sighting = |one| self.since.sighting(one, now, progress);
            if let Some((line, node)) = next.alternatives().filter_map(sighting).min() {
                used.insert(node.clone(), line);
                self.logger = Some(node.clone());
            }
            self.met += 1;
            self.since = Baseline {
                used,
                ..Baseline::new(progress.now_ms, now, self.line)
            };
        }
        true
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Feeds in `seen` step by step and checks that the conditions are met at step `met_at`.
    fn check(conditions: &[&str], seen: &[(u64, u64, u64, &[u64])], met_at: Option<usize>) {
        let conditions: Vec<Condition> = conditions
            .iter()
            .map(|text| text.parse().expect("a condition"))
            .collect();
        let mut waiting = Waiting::default();
        let found = seen.iter().position(|(leaders, writes, reads, healed)| {
            waiting.advance(
                &conditions,
                &Observed {
                    leaders: *leaders,
                    leader: Some(format!("n{leaders}").into()),
                    leading: *reads,
                    ok_writes: *writes,
                    ok_reads: *reads,
                    healed: healed.iter().copied().collect(),
                    ..Observed::default()
                },
                &Progress::default(),
            )
        });
        assert_eq!(found, met_at, "{conditions:?}");
    }

    #[test]
    fn each_condition_counts_from_the_one_before() {
        check(&[], &[(0, 0, 0, &[])], Some(0));
        check(
            &["10 ok writes"],
            &[(0, 9, 99, &[]), (0, 10, 99, &[])],
            Some(1),
        );
        check(
            &["10 ok reads"],
            &[(0, 99, 9, &[]), (0, 99, 11, &[])],
            Some(1),
        );
        check(
            &["10 ok operations"],
            &[(0, 5, 4, &[]), (0, 5, 5, &[])],
            Some(1),
        );
        check(
            &["leader elected", "10 ok writes"],
            &[
                (0, 50, 0, &[]),
                (1, 60, 0, &[]),
                (1, 69, 0, &[]),
                (1, 70, 0, &[]),
            ],
            Some(3),
        );
        // Only the current leader matters, not when it was elected.
        check(
            &["10 ok writes", "n2 leads"],
            &[(2, 9, 0, &[]), (1, 10, 0, &[]), (2, 10, 0, &[])],
            Some(2),
        );
        check(
            &["10 ok writes", "n2 leads"],
            &[(2, 9, 0, &[]), (2, 10, 0, &[])],
            Some(1),
        );
        check(
            &["10 ok writes", "2 nodes lead"],
            &[(0, 9, 2, &[]), (0, 10, 1, &[]), (0, 10, 2, &[])],
            Some(2),
        );
        check(
            &["fault 2 healed", "leader elected"],
            &[(3, 0, 0, &[]), (3, 0, 0, &[2]), (4, 0, 0, &[2])],
            Some(2),
        );
        check(
            &["leader elected", "leader elected"],
            &[(1, 0, 0, &[]), (1, 0, 0, &[])],
            None,
        );
    }
}
