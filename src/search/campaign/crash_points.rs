//! Learns which file operations a system makes, and at which of them it has not crashed yet.

use faults::kinds::{CrashKind, Moment, Point};
use faults::target::{Census, FileAccess};
use seeds::{Purpose, Stream};

use crate::search::attempts::{Attempts, HIT_TURNS, least_tried, tries_of};
use crate::search::run_summary::RunSummary;
use crate::units::listed;

/// The most kinds of operations that are kept.
const KINDS_MAX: usize = 256;
/// How many points a run is given.
const DUE_MAX: usize = 32;
/// How many kinds of operations the summary names.
const NAMED_MAX: usize = 32;

/// The known points: before and after each kind of operation that a run has seen.
#[derive(Debug, Default)]
pub(crate) struct CrashPoints {
    pub census: Census,
    /// In how many runs a node crashed at each point, and in how many it was only armed.
    attempts: Attempts<Point>,
}

impl CrashPoints {
    /// Takes in a run's operations and crashes.
    pub(crate) fn learn(&mut self, run: &RunSummary) {
        for (kind, count) in &run.file_operations {
            if self.census.len() < KINDS_MAX || self.census.contains_key(kind) {
                let sum = self.census.entry(kind.clone()).or_default();
                *sum = sum.saturating_add(*count);
            }
        }
        for (point, has_crashed) in &run.crash_points {
            if self.census.contains_key(&point.access) {
                (self.attempts.entry(point.clone()).or_default()).count(*has_crashed);
            }
        }
    }

    /// Returns the points to try next, the least tried first. Each kind of operation gets one
    /// before any gets a second, and the rare kinds lead.
    pub(crate) fn due(&self, crashes: &[CrashKind], seed: u64) -> Vec<Point> {
        let mut stream = Stream::new(seed, Purpose::Campaign, 3);
        let turns = |point: &Point| tries_of(&self.attempts, point).turns();
        let mut due = Vec::new();
        for (kind, count) in &self.census {
            let at = |moment: &Moment| points(kind, *moment, crashes);
            let points = Moment::ALL.iter().flat_map(at).collect();
            let mut points = least_tried(&self.attempts, points, &mut stream);
            points.sort_by_key(|it| (turns(it), self.has_crashed(kind, it.moment)));
            let mut kind_turns: u64 = points.iter().map(turns).sum();
            for point in points {
                let rarity = (count.checked_ilog10(), stream.below(1_000));
                due.push((kind_turns + turns(&point), rarity, point));
                kind_turns += HIT_TURNS;
            }
        }
        due.sort();
        due.into_iter().take(DUE_MAX).map(|it| it.2).collect()
    }

    /// Says at how many points a node crashed, and names the others. Says nothing if no run tried.
    pub(crate) fn lines(&self) -> Vec<String> {
        if self.attempts.is_empty() {
            return Vec::new();
        }
        let (mut reached, mut never) = (0, Vec::new());
        for kind in self.census.keys() {
            let mut left = Moment::ALL.to_vec();
            left.retain(|moment| !self.has_crashed(kind, *moment));
            reached += Moment::ALL.len() - left.len();
            match left[..] {
                [] => {}
                [moment] => never.push(format!("{moment} {kind}")),
                _ => never.push(format!("at {kind}")),
            }
        }
        let kinds = self.census.len();
        let mut lines = vec![format!(
            "crashed at {reached} of {} points, before and after each kind of file operation",
            Moment::ALL.len() * kinds
        )];
        lines.extend(
            (!never.is_empty()).then(|| format!("never crashed {}", listed(&never, NAMED_MAX))),
        );
        lines
    }

    fn has_crashed(&self, kind: &FileAccess, moment: Moment) -> bool {
        let points = points(kind, moment, CrashKind::ALL);
        (points.iter()).any(|point| tries_of(&self.attempts, point).fired > 0)
    }
}

fn points(kind: &FileAccess, moment: Moment, crashes: &[CrashKind]) -> Vec<Point> {
    let point = |crash: &CrashKind| Point::new(*crash, moment, kind.clone());
    crashes.iter().map(point).collect()
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    fn run(tried: impl IntoIterator<Item = (Point, bool)>) -> RunSummary {
        let census = [
            ("fsync log", 9_000),
            ("rename snap", 40),
            ("unlink lock", 2),
        ];
        let census = census.map(|(kind, count)| (kind.parse().unwrap(), count));
        let run = RunSummary {
            file_operations: census.into(),
            crash_points: tried.into_iter().collect(),
            ..RunSummary::default()
        };
        serde_json::from_str(&serde_json::to_string(&run).unwrap()).unwrap()
    }

    #[test]
    fn each_kind_comes_once_before_any_comes_again_and_rare_ones_lead() {
        let mut points = CrashPoints::default();
        assert_eq!(points.due(CrashKind::ALL, 1), []);
        points.learn(&run([]));
        let due = points.due(&[CrashKind::Kill], 1);
        let paths: Vec<&str> = due.iter().map(|it| &*it.access.path).collect();
        assert_eq!(paths, ["lock", "snap", "log"].repeat(2));
        assert!(due.iter().all(|it| it.crash == CrashKind::Kill));
        assert!(points.lines().is_empty());
    }

    #[test]
    fn a_point_that_never_fires_keeps_no_other_from_its_turn() {
        for seed in 0..20 {
            let (mut points, mut crashed) = (CrashPoints::default(), BTreeSet::new());
            points.learn(&run([]));
            // Each run has time for one point.
            for number in 0..24 {
                let point = points.due(CrashKind::ALL, 100 * seed + number).remove(0);
                let fires = point.access.path != "lock";
                assert!(!fires || crashed.insert(point.clone()) || crashed.len() == 8);
                points.learn(&run([(point, fires)]));
            }
            assert_eq!(crashed.len(), 8);
            let lines = points.lines();
            assert!(lines[0].starts_with("crashed at 4 of 6 points"));
            assert_eq!(lines[1], "never crashed at unlink lock");
        }
    }
}
