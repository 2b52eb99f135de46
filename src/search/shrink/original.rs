//! What the failing run says about its faults.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use basics::{Error, Result};
use checkers::Verdict;
use checkers::results::Report;
use faults::evidence::HeldThread;
use faults::kinds::Kind;
use faults::scenario::Scenario;
use faults::schedule::Event;
use histories::History;
use workloads::Workload;

use crate::judge::diagnosis::{Diagnosis, Scene};
use crate::judge::judgement::judge_file;
use crate::notes::Note;
use crate::notes::schedule::Departure;
use crate::plan::format::Plan;
use crate::report::operations::by_type;
use crate::search::goal::Goal;
use crate::search::signature::Signature;
use crate::store::{self, RunFolder};

/// The failing run.
#[derive(Debug)]
pub(crate) struct Original {
    pub plan: Plan,
    pub signature: Signature,
    pub diagnosis: Option<Diagnosis>,
    pub optional_operations: BTreeSet<String>,
    /// The faults that began before the violation, by id.
    pub(super) played: BTreeMap<u64, Played>,
    /// When the violation showed. All times count from the first operation.
    pub(super) shown_ms: u64,
    /// The first whole millisecond of the history at which it had shown.
    pub violated_ms: u64,
    /// The median latency of its slowest type of operation.
    pub latency_ms: u64,
    /// Whether its faults were held back while nodes started, and so came later than planned.
    pub(super) was_paced: bool,
    /// Whether a node installed a snapshot.
    pub had_snapshots: bool,
}

/// A fault as it happened.
#[derive(Debug)]
pub(super) struct Played {
    pub begin_ms: u64,
    pub length_ms: u64,
    /// The leader when it began.
    pub leader: Option<String>,
    pub is_in_story: bool,
    /// The line at which it held a thread.
    pub held_at: Option<String>,
}

impl Original {
    /// Reads the folder of an invalid run. `relocate` finds the plan's programs, one of which may be
    /// its model.
    pub(crate) fn read(run: &Path, relocate: impl FnOnce(&mut Plan) -> Result<()>) -> Result<Self> {
        let mut plan = RunFolder::open(run)
            .and_then(|folder| folder.read_plan())
            .map_err(Error::usage)?;
        relocate(&mut plan)?;
        Original::of_plan(run, plan)
    }

    /// The same for a run whose plan has been read.
    pub(crate) fn of_plan(run: &Path, plan: Plan) -> Result<Self> {
        let (history, judged) = judge_file(&store::history_in(run), &plan)?;
        match judged.report.verdict {
            Verdict::Invalid => Ok(Original::new(plan, &history, &judged.report)),
            verdict => Err(Error::usage(format!(
                "{} is {verdict}: this needs an invalid run",
                run.display()
            ))),
        }
    }

    /// Returns its failure as the goal of a search, unless any violation will do.
    pub(crate) fn goal(&self, accepts_any: bool) -> Goal {
        Goal(
            self.diagnosis
                .as_ref()
                .filter(|_| !accepts_any)
                .map(Diagnosis::fingerprint),
        )
    }

    /// Returns whether a fault is a step of one of several tracks.
    pub(super) fn is_in_walk(&self, id: u64) -> bool {
        let scene = self
            .plan
            .scenes()
            .iter()
            .rfind(|scene| scene.first_fault <= id);
        scene.is_some_and(|scene| matches!(scene.scenario, Scenario::Walk | Scenario::Generated))
    }

    fn new(plan: Plan, history: &History, report: &Report) -> Self {
        let scene = Scene::new(history, report);
        let first = history
            .events
            .iter()
            .find(|it| matches!(it.process, histories::Process::Client(_)));
        let (start_ns, shown_ns) = (first.map_or(0, |it| it.time_ns), scene.time_ns());
        let aimed_at =
            crate::notes::roles::Roles::aimed_at(&Vec::from_iter(history.events.nemesis()));
        let story = scene.faults_of_story();
        let played = history.faults().into_iter().filter_map(|fault| {
            // The crash of an image is in no schedule, and may have the id of a fault that was still to come.
            let mut planned = plan.schedule.faults.iter();
            planned.find(|planned| {
                planned.id == fault.id && planned.action.kind().name() == &*fault.kind
            })?;
            let begin_ns = fault
                .begin
                .map(|it| it.time_ns)
                .filter(|it| *it <= shown_ns)?;
            let played = Played {
                is_in_story: story.iter().any(|told| told.id == fault.id),
                begin_ms: begin_ns.saturating_sub(start_ns) / 1_000_000,
                length_ms: fault
                    .heal
                    .map_or(shown_ns, |it| it.time_ns)
                    .saturating_sub(begin_ns)
                    / 1_000_000
                    + 1,
                leader: aimed_at.leader_at(begin_ns).and_then(|it| it.node.clone()),
                held_at: (fault.targets.iter())
                    .find_map(|node| HeldThread::on(node, &fault.heal_evidence)?.line),
            };
            Some((fault.id, played))
        });
        let played = played.collect();
        let medians_ns = by_type(history)
            .into_iter()
            .filter_map(|operations| Some(operations.latency?.p50_ns));
        let mut departures = Departure::all(history.events.nemesis());
        Original {
            was_paced: departures.any(|noted| matches!(noted.note, Ok(Departure::Paced(_)))),
            had_snapshots: (scene.steps.iter())
                .any(|it| it.logged.event == Event::SnapshotInstalled),
            latency_ms: medians_ns.max().unwrap_or(0).div_ceil(1_000_000),
            signature: Signature::new(&plan, history, report),
            diagnosis: Diagnosis::of(history, report),
            optional_operations: optional_operations(&plan, history),
            plan,
            played,
            violated_ms: shown_ns / 1_000_000 + 1,
            shown_ms: shown_ns.saturating_sub(start_ns) / 1_000_000,
        }
    }
}

/// Returns the operations of a history that its workload can do without.
pub(crate) fn optional_operations(plan: &Plan, history: &History) -> BTreeSet<String> {
    let optional = plan
        .workload_kind()
        .map_or(&[][..], |workload| workload.optional());
    let operations = history.operations();
    let was_made = |name: &&&str| {
        (0..operations.len())
            .any(|number| operations.symbol_name(operations.packed(number).f) == **name)
    };
    optional
        .iter()
        .filter(was_made)
        .map(ToString::to_string)
        .collect()
}

/// Returns whether a kind of fault is one of the plan's, or a milder one that the system takes.
pub(crate) fn allows(plan: &Plan, kind: Kind) -> bool {
    let has = |property: fn(Kind) -> bool| plan.faults.kinds.keys().any(|own| property(*own));
    let is_milder = match kind {
        Kind::Kill | Kind::Pause => has(Kind::ends_nodes),
        Kind::PowerLoss => has(Kind::cuts_power),
        _ => false,
    };
    let is_excluded = plan.why_excluded_anywhere(kind).is_some();
    plan.faults.kinds.contains_key(&kind) || is_milder && !is_excluded
}
