//! Finds what a process did after its assertion had failed under a fault.

use faults::kinds::Kind;
use histories::{FaultSpan, Point};

use crate::judge::spans::hits;
use crate::notes::Noted;
use crate::notes::incidents::NodeExit;

/// How long after the healing a process may take to exit.
const EXIT_LIMIT_NS: u64 = 10_000_000_000;
/// How late a line or an exit may be noted, and the least time that a process must have had to exit.
const SLACK_NS: u64 = 1_000_000_000;

/// What a process did after the failure, from the worst to the best.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Sequel {
    /// It ran on until its time was up, or until a fault ended it.
    RanOn,
    /// It runs on where the history ends. If that is still being written, it may yet exit.
    RunsOn,
    /// It was ended before it could exit, or an exit may have been that of another process.
    Unclear,
    /// It exited by itself, but the assertion does not name the fault's error.
    ExitedUnexplained,
    /// It exited by itself.
    Exited,
}

/// What has ended the nodes' processes, up to some time.
pub(crate) struct Lives<'a> {
    pub faults: &'a [FaultSpan],
    pub exits: Vec<Noted<NodeExit>>,
    pub now_ns: u64,
}

impl Lives<'_> {
    /// Returns the sequel of a failure under `fault`.
    pub(super) fn sequel(&self, node: &str, failed_ns: u64, fault: &FaultSpan) -> Sequel {
        let own = |other: &&FaultSpan| other.inject.is_some() && hits(other, node);
        let faults = Vec::from_iter(self.faults.iter().filter(own));
        let fair_ns = failed_ns.saturating_add(SLACK_NS);
        // Other faults, such as a pause, may delay the exit.
        let delaying = faults.iter().filter(|other| time_ns(other.begin) < fair_ns);
        let calm_ns = delaying
            .map(|other| time_ns(other.heal))
            .fold(failed_ns, u64::max);
        let limit_ns = calm_ns.saturating_add(EXIT_LIMIT_NS);
        let others = faults.iter().filter(|other| other.id != fault.id);
        let kill = others.filter_map(|other| Kill::of(other, failed_ns)).min();
        let gone_ns = kill.map_or(limit_ns, |kill| kill.latest_ns.min(limit_ns));

        let mut is_unclear = kill.map_or(self.now_ns, |kill| kill.earliest_ns) < fair_ns;
        for noted in &self.exits {
            let is_near = (failed_ns.saturating_sub(SLACK_NS)..=gone_ns).contains(&noted.time_ns);
            let Some(exit) = (noted.note.as_ref().ok()).filter(|exit| is_near && exit.node == node)
            else {
                continue;
            };
            // A line from a host arrives after the exit, but it may also be the next process's.
            let may_have_restarted = noted.time_ns < failed_ns
                && (exit.restarted.is_some()
                    || exit.died_of.is_some()
                    || (faults.iter())
                        .any(|other| (noted.time_ns..failed_ns).contains(&time_ns(other.heal))));
            if !may_have_restarted {
                return Sequel::Exited;
            }
            is_unclear = true;
        }
        match self.now_ns > gone_ns {
            _ if is_unclear => Sequel::Unclear,
            true => Sequel::RanOn,
            false => Sequel::RunsOn,
        }
    }
}

/// The time in which a fault has ended a process. A later exit is that of another.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Kill {
    earliest_ns: u64,
    latest_ns: u64,
}

impl Kill {
    fn of(fault: &FaultSpan, failed_ns: u64) -> Option<Self> {
        let kind = fault.kind.parse::<Kind>().ok()?;
        let (injected_ns, healed_ns) = (time_ns(fault.inject), time_ns(fault.heal));
        // A power loss that loses nothing is without effect, but still kills.
        let kills = kind.ends_nodes() && (kind.silences_nodes() || fault.effective != Some(false));
        (kills && healed_ns > failed_ns).then(|| Kill {
            earliest_ns: time_ns(fault.begin),
            latest_ns: match kind.silences_nodes() && injected_ns > failed_ns {
                true => injected_ns,
                false => healed_ns,
            },
        })
    }
}

/// What has not happened yet is later than everything.
fn time_ns(point: Option<Point>) -> u64 {
    point.map_or(u64::MAX, |point| point.time_ns)
}
