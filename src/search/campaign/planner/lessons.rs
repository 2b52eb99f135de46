//! What the runs of a cell have tried and shown. Later runs go for the rest.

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
use super::preload::SharedPreload;
use super::rare::Rare;
use super::strategies::PADDING_BYTES;
use crate::notes::Note;
use crate::notes::ending::LargeValues;
use crate::plan::format::Plan;
use crate::plan::scenarios::NOMINAL_ELECTION_MS;
use crate::search::attempts::{Attempts, tries_of};
use crate::search::campaign::crash_points::CrashPoints;
use crate::search::campaign::scope::{self, Prospect, Scope};
use crate::search::instrumentation::Instrumentation;
use crate::search::run_summary::RunSummary;

/// After so many runs, a kind of fault that has had no effect is left to chance.
const KIND_TRIES_MAX: u64 = 4;

#[derive(Debug, Default)]
pub(in crate::search::campaign) struct Lessons {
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
    pub preload: SharedPreload,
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
            lessons.preload.remark(),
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
        ];
        (space.remarks.iter().cloned())
            .chain(space.unasked.remarks())
            .chain(lessons.leaks.remarks())
            .chain(own.into_iter().flatten())
            .collect()
    }

    /// Returns what it can draw. It is asked before any run has narrowed the faults to the machine's.
    pub(in crate::search::campaign) fn scope(&self) -> Scope {
        let space = &self.space;
        let wanted = space.wanted.iter().copied();
        let scenarios = wanted.filter(|it| *it != Scenario::Custom && space.can_play(*it));
        let mut kinds = BTreeSet::from_iter(space.base.faults.kinds.keys().copied());
        if !space.named.is_empty() && !space.wanted.is_empty() {
            kinds.retain(|kind| scenarios.clone().any(|it| it.uses(*kind)));
        }
        let schedules =
            (space.files.iter()).filter_map(|it| it.draw(NOMINAL_ELECTION_MS, &mut |_| 0).ok());
        kinds.extend(
            schedules
                .flat_map(|it| it.faults)
                .map(|fault| fault.action.kind()),
        );
        let mut faults = scope::all(&kinds, Prospect::Planned);
        faults.extend(scope::all(&kinds & &space.walks_kinds, Prospect::InWalks));
        let built_in = scenarios.filter(|it| *it != Scenario::CrashImages);
        let built_in = built_in.chain(self.can_boot_images().then_some(Scenario::CrashImages));
        let files = space.files.iter().map(|file| file.name.clone());
        Scope {
            faults,
            scenarios: scope::all(built_in.map(String::from).chain(files), Prospect::Planned),
            ..Scope::default()
        }
    }

    /// Takes out of its scope what it has given up, since no election timeout could be measured.
    pub(in crate::search::campaign) fn narrow(&self, scope: &mut Scope) {
        let wanted = &self.space.wanted;
        let is_dropped = |it| it != Scenario::CrashImages && !wanted.contains(&it);
        for (name, prospect) in &mut scope.scenarios {
            if *prospect == Prospect::Planned && name.parse().is_ok_and(is_dropped) {
                *prospect = Prospect::Unsupported;
            }
        }
        let of_walks = scope
            .faults
            .values_mut()
            .filter(|it| **it == Prospect::InWalks);
        of_walks
            .filter(|_| wanted.is_empty())
            .for_each(|it| *it = Prospect::Unsupported);
    }
}
