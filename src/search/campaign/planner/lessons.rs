//! What the runs of a cell have tried and shown. Later runs go for the rest, and the summary names it.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use checkers::Verdict;
use faults::Profile;
use faults::kinds::Kind;
use faults::scenario::{Load, Scenario, State};
use faults::target::DiskModel;
use histories::History;

use super::Planner;
use super::images::Images;
use super::leaks::Leaks;
use super::rare::Rare;
use super::strategies::PADDING_BYTES;
use crate::notes::Note;
use crate::notes::ending::LargeValues;
use crate::plan::format::Plan;
use crate::search::attempts::{Attempts, tries_of};
use crate::search::campaign::Untried;
use crate::search::campaign::crash_points::CrashPoints;
use crate::search::campaign::untried::THIN_PERCENT;
use crate::search::instrumentation::Instrumentation;
use crate::search::run_summary::RunSummary;

/// After so many runs, a kind of fault that has had no effect is left to chance.
const KIND_TRIES_MAX: u64 = 4;

#[derive(Debug, Default)]
pub(in crate::search::campaign) struct Lessons {
    /// The names of the scenarios that have begun.
    played: BTreeSet<String>,
    /// The kinds of faults that have taken effect, and the runs that were drawn with each.
    pub(super) exercised: BTreeSet<Kind>,
    kinds: Attempts<Kind>,
    /// The states that walks have reached. A script adds more if it is after another.
    pub(super) walked: BTreeSet<State>,
    pub(super) crash_points: CrashPoints,
    /// The assertions and failpoints of all runs so far.
    pub inside: Instrumentation,
    pub(super) rare: Rare,
    pub(super) images: Images,
    pub(super) leaks: Leaks,
    /// The least processor time that a node's start has taken.
    pub(super) start_cost_ms: Option<u64>,
    /// Whether a text came back in its trial, and whether a large value did. `None` until a run has sent some.
    pub has_read_text: Option<bool>,
    pub has_read_large: Option<bool>,
    /// Whether a run was drawn with disks that make names durable by themselves.
    has_ordered_disks: bool,
    /// Whether a run has been invalid.
    pub(super) has_failed: bool,
}

impl Lessons {
    /// Counts a plan before its run, since others are drawn before that ends.
    pub(super) fn note_drawn(&mut self, plan: &Plan) {
        let kinds = plan.schedule.faults.iter().map(|fault| fault.action.kind());
        for kind in BTreeSet::from_iter(kinds) {
            self.kinds.entry(kind).or_default().count(false);
        }
        self.has_ordered_disks |= plan.disk_faults && plan.disk != DiskModel::Strict;
        self.images.runs += u64::from(plan.images.is_some());
    }

    pub(super) fn learn(&mut self, run: &RunSummary) {
        self.exercised.extend(run.exercised_kinds());
        self.played.extend(run.scenario_names().map(String::from));
        if run.scenarios.first() == Some(&Scenario::Walk) {
            self.walked.extend(run.states.keys());
        }
        self.has_failed |= run.verdict == Verdict::Invalid;
        self.crash_points.learn(run);
        self.inside.add(&run.inside);
        self.images.learn(run);
        let costs_ms = self.start_cost_ms.into_iter().chain(run.start_processor_ms);
        self.start_cost_ms = costs_ms.min();
    }

    /// Returns whether a run has read a large value back, or `None` if it had none.
    pub(crate) fn has_read_back(history: Option<&History>) -> Option<bool> {
        Some(LargeValues::last(history?.events.nemesis())?.ok()?.read > 0)
    }

    /// Returns the kinds that a run should add to its own: those that have had no effect yet, the least tried first.
    pub(super) fn due_kinds(&self, plan: &Plan) -> Vec<Kind> {
        let turns = |kind: &Kind| tries_of(&self.kinds, kind).turns();
        let mut due = Vec::from_iter(plan.faults.kinds.keys().copied());
        due.retain(|kind| {
            !kind.damage_lasts() && !self.exercised.contains(kind) && turns(kind) < KIND_TRIES_MAX
        });
        // Those of the profile count for the campaign's coverage.
        let explored = Kind::of_profile(Profile::Explore);
        due.sort_by_key(|kind| {
            let weight = Reverse(kind.weight_in_walks());
            (turns(kind), !explored.contains_key(kind), weight)
        });
        due
    }
}

impl Planner {
    /// Returns whether a script needs a snapshot, and the definition does not say when one is taken.
    pub(super) fn is_hopeless(&self, scenario: Scenario) -> bool {
        let space = &self.space;
        scenario.load() == Load::Snapshots && space.named.is_empty() && !space.base.has_snapshots()
    }

    /// Says what the campaign has gone without.
    pub(in crate::search::campaign) fn remarks(&self) -> Vec<String> {
        let (space, lessons) = (&self.space, &self.lessons);
        let list = |names: Vec<&str>| Some(names.join(", ")).filter(|it| !it.is_empty());
        let hopeless = space.wanted.iter().copied();
        let hopeless = hopeless.filter(|it| self.is_hopeless(*it) && space.can_play(*it));
        // They are too many for a short campaign, so they do not count against its coverage.
        let idle = space.walks_kinds.difference(&lessons.exercised).copied();
        let idle = idle.filter(|kind| space.base.faults.kinds.contains_key(kind));
        let has_lost_power =
            lessons.exercised.contains(&Kind::PowerLoss) || lessons.images.has_lost_power;
        let may_miss_names = lessons.has_ordered_disks
            && !space.unasked.has_lost_strict_power
            && space.typed.disk.or(space.base.declared_disk()).is_none();
        let own = [
            list(hopeless.map(Scenario::name).collect()).map(|names| format!(
                "rarely run: {names}; the definition does not describe snapshots \
                 (hint: events.snapshot_installed, timing.snapshot_writes)"
            )),
            self.remark_on_images(),
            (lessons.has_read_text == Some(false)).then(|| format!(
                "no large values: no text that was written in place of a number came back \
                 (hint: whitewater run --faults none --large-values {PADDING_BYTES})"
            )),
            (lessons.has_read_large == Some(false))
                .then(|| "no large value was read back: the system may refuse their sizes".into()),
            (has_lost_power && may_miss_names).then(|| {
                "a missing fsync of a directory may go unseen: as on ext4, the fsync of a file could make names durable \
                 (hint: --disk strict)".into()
            }),
            list(idle.map(Kind::name).collect())
                .map(|names| format!("further faults of walks, not exercised: {names}")),
        ];
        (space.remarks.iter().cloned())
            .chain(space.unasked.remarks())
            .chain(lessons.leaks.remarks())
            .chain(own.into_iter().flatten())
            .collect()
    }

    /// Returns what no run reached. A count of runs or a choice of scenarios asks for no more, so a
    /// limit applies only if the time ran out, and to freely drawn faults.
    pub(in crate::search::campaign) fn untried(&self, is_out_of_time: bool) -> Untried {
        let (space, lessons) = (&self.space, &self.lessons);
        let built_in = crate::plan::scenarios::built_in()
            .filter(|it| space.wanted.contains(it) && space.can_play(*it));
        let files = space.files.iter().map(|file| file.name.clone());
        let names = built_in.map(String::from).chain(files);
        let idle = (space.base.faults.kinds.keys())
            .filter(|kind| !lessons.exercised.contains(kind) && !space.walks_kinds.contains(kind));
        Untried {
            scenarios: (names.filter(|name| !lessons.played.contains(name)))
                .chain(self.lacks_images().then(|| Scenario::CrashImages.into()))
                .collect(),
            faults: idle.map(|kind| kind.name().to_owned()).collect(),
            allowed_percent: (is_out_of_time && space.named.is_empty()).then_some(THIN_PERCENT),
        }
    }
}
