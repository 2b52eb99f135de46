//! The conditions under which a system is tested, from the simplest to the hardest.

use std::collections::BTreeSet;

use checkers::Verdict;
use faults::kinds::{Action, CrashKind, Family, Kind};
use faults::scenario::State;
use serde::{Deserialize, Serialize};

use crate::judge::coverage::aims::Aims;
use crate::judge::diagnosis::Scene;
use crate::judge::outcome::Outcome;

/// In the order in which the author of a Raft usually gets them to work.
#[derive(
    Debug,
    Clone,
    Copy,
    PartialEq,
    Eq,
    PartialOrd,
    Ord,
    Serialize,
    Deserialize,
    strum::Display,
    strum::VariantArray,
)]
#[serde(rename_all = "kebab-case")]
#[strum(serialize_all = "lowercase")]
pub(crate) enum Stage {
    #[strum(to_string = "no faults")]
    NoFaults,
    Elections,
    Partitions,
    Restarts,
    Snapshots,
    #[strum(to_string = "power loss")]
    PowerLoss,
    #[strum(to_string = "disk errors")]
    DiskErrors,
    Membership,
    Clocks,
    Upgrades,
}

impl Stage {
    /// A fault that only slows or disturbs nodes can do no more than cause an election.
    pub(crate) fn of_kind(kind: Kind) -> Self {
        match kind {
            Kind::IoError | Kind::DiskFull => Stage::DiskErrors,
            Kind::Partition | Kind::CutAfter => Stage::Partitions,
            _ if kind.needs_versions() => Stage::Upgrades,
            _ if kind.needs_membership() => Stage::Membership,
            _ if kind.family() == Family::Clock => Stage::Clocks,
            _ if kind.loses_synced_data() => Stage::DiskErrors,
            _ if kind.cuts_power() => Stage::PowerLoss,
            _ if kind.ends_nodes() => Stage::Restarts,
            _ => Stage::Elections,
        }
    }

    /// Returns whether a kind of fault can bring it about. A power loss restarts a node too.
    pub(crate) fn comes_with(self, kind: Kind) -> bool {
        self == Stage::of_kind(kind) || self == Stage::Restarts && kind.ends_nodes()
    }

    /// Returns those that a run went through. A pass counts only for what is shown to have happened,
    /// while any fault that began before a violation may have had a part in it.
    pub(crate) fn of_run(outcome: &Outcome, aims: &Aims) -> BTreeSet<Self> {
        let Some((history, judged)) = &outcome.judged else {
            return BTreeSet::new();
        };
        let (plan, is_invalid) = (&outcome.plan, outcome.verdict() == Verdict::Invalid);
        let mut faults = history.faults();
        let shown_ns = if is_invalid {
            Scene::new(history, &judged.report).time_ns()
        } else {
            u64::MAX
        };
        faults.retain(|fault| fault.begin.is_some_and(|begin| begin.time_ns <= shown_ns));
        if faults.is_empty() {
            return [Stage::NoFaults].into();
        }
        faults.retain(|fault| is_invalid || fault.effective == Some(true));
        let mut stages = BTreeSet::from_iter(faults.iter().filter_map(|fault| {
            let kind = fault.kind.parse().ok()?;
            let only_kills = plan.schedule.faults.iter().any(|planned| {
                planned.id == fault.id
                    && matches!(&planned.action, Action::CrashPoint(point) if point.crash == CrashKind::Kill)
            });
            Some(Stage::of_kind(if kind == Kind::CrashPoint && only_kills { Kind::Kill } else { kind }))
        }));
        stages.retain(|stage| is_invalid || *stage != Stage::Elections);
        stages.extend((aims.elections > 0).then_some(Stage::Elections));
        stages.extend(
            aims.states
                .contains_key(&State::SnapshotInstalled)
                .then_some(Stage::Snapshots),
        );
        stages
    }
}
