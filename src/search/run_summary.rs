//! One run of a search, in brief.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;

use checkers::Verdict;
use faults::evidence::DiskHits;
use faults::kinds::{Action, Kind, Point};
use faults::scenario::{Scenario, State};
use faults::target::Census;
use serde::{Deserialize, Serialize};

use crate::exit::Exit;
use crate::judge::coverage::aims::{Aims, Played};
use crate::judge::crashes::{CrashCount, Standing};
use crate::judge::diagnosis::{Diagnosis, other_violations};
use crate::judge::growth::Resources;
use crate::judge::judgement::{lacking_besides_overlap, lacking_kinds};
use crate::judge::obligations::{Account, Status};
use crate::judge::outcome::Outcome;
use crate::notes::Note;
use crate::notes::files::FileOperations;
use crate::notes::setup::OffChecks;
use crate::notice::UnavailableFault;
use crate::plan::accepted::Accepted;
use crate::plan::format::Plan;
use crate::plan::images::Booted;
use crate::plan::lacks::checks::OffCheck;
use crate::plan::secrets::spotting::starred;
use crate::report::text::not_tried;
use crate::search::campaign::timings::RunTimings;
use crate::search::campaign::{Doubt, Omission, is_suspect};
use crate::search::explain::{Explanation, Need};
use crate::search::instrumentation::Instrumentation;
use crate::search::rate::Rate;
use crate::search::shrink::original::optional_operations;
use crate::search::signature::Signature;
use crate::search::stage::Stage;
use crate::symptom::Fingerprint;

/// How often a plan must pass on ext4 before its failure is put down to strict disks.
pub(crate) const DISK_CONTROLS: u64 = 2;

/// The result of one run.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub(crate) struct RunSummary {
    /// The run's place in the campaign over all shards, from 1.
    #[serde(default)]
    pub number: u64,
    /// The name of its cell.
    #[serde(default)]
    pub cell: String,
    /// The run's seed.
    pub seed: u64,
    /// The system.
    pub system: String,
    /// The workload.
    pub workload: String,
    /// The cluster size, load and system options, formatted as options of `run`.
    #[serde(default)]
    pub settings: String,
    /// The scenarios that started, in order.
    #[serde(default)]
    pub scenarios: Vec<Scenario>,
    /// Whether each of them reached the state that it is after.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub reached: Vec<bool>,
    /// The name of each `custom` one among them.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(crate) custom: Vec<String>,
    /// How often the leader changed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) elections: Option<u64>,
    /// Its outages and latencies.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) timings: Option<RunTimings>,
    /// Its scenes, for the campaign that made it to learn from.
    #[serde(skip)]
    pub(crate) played: Vec<Played>,
    /// In how many scenarios each state was reached. A run without any counts as one.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub states: BTreeMap<State, u64>,
    /// The scenarios' states that the definition cannot show, each with a field that it lacks.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub unshown: BTreeMap<State, String>,
    /// The verdict.
    pub verdict: Verdict,
    /// The pattern and cause of an invalid run.
    pub signature: Option<Signature>,
    /// How busy the machine's processors were during the run.
    pub load_percent: Option<u64>,
    /// Whether the run was stopped on request without a violation. A resumed campaign repeats it.
    #[serde(default)]
    pub interrupted: bool,
    /// The fault kinds that took effect.
    #[serde(default)]
    pub exercised: Vec<String>,
    /// How often the nodes made each kind of file operation, if they had disks of their own.
    #[serde(default, skip_serializing_if = "Census::is_empty")]
    pub file_operations: Census,
    /// The crash points that were armed or met, and whether a node crashed at each.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub crash_points: BTreeMap<Point, bool>,
    /// What became of its crash images, if it was recorded for them.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) images: Option<Booted>,
    /// The reason for the verdict.
    pub reason: Option<String>,
    /// Why the run stopped early, if so.
    pub failure: Option<String>,
    /// The kinds of faults that the machine or the system's program rules out.
    #[serde(default)]
    pub unavailable: Vec<UnavailableFault>,
    /// The unexercised fault kinds, if they are the only obstacle to a valid verdict.
    #[serde(default)]
    pub lacking: Vec<String>,
    /// The same if there is one more obstacle: that no operations overlapped.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) lacking_besides_overlap: Option<Vec<String>>,
    /// The obligations that are open or waived, unless the run is invalid.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(crate) obligations: Vec<Account>,
    /// The checks that the definition leaves off.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(crate) checks_off: Vec<OffCheck>,
    /// The crashes and other exits of its nodes.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(crate) crashes: Vec<CrashCount>,
    /// What its nodes used, and what kept growing.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) resources: Option<Resources>,
    /// How many operations were recorded.
    pub operations: u64,
    /// When the run began.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub began: Option<String>,
    /// The total time of the run, in milliseconds.
    pub elapsed_ms: u64,
    /// The processor time that the first start took for each node, if the machine's load was measured.
    #[serde(skip)]
    pub(crate) start_processor_ms: Option<u64>,
    /// The run folder, if it was kept.
    pub folder: Option<PathBuf>,
    /// The text report, unless the run is valid.
    #[serde(skip)]
    pub text: Option<String>,
    /// How many replays of its plan were invalid.
    #[serde(skip)]
    pub replays: Rate,
    /// The number of operations in the counterexample.
    #[serde(skip)]
    pub counterexample_operations: Option<usize>,
    /// Whether other seeds would fail alike, as when this machine lacks a requested capability.
    #[serde(skip)]
    pub is_refused: bool,
    /// What the history of an invalid run shows.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) diagnosis: Option<Diagnosis>,
    /// Its other violations.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub(crate) also: BTreeSet<Fingerprint>,
    /// The classes of faults that such a run had.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub(crate) had: BTreeSet<Need>,
    /// The operations that such a run made, and that its workload can do without.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub(crate) optional_operations: BTreeSet<String>,
    /// The conditions that it went through.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub(crate) stages: BTreeSet<Stage>,
    /// What it went without, to get past its campaign's frequent problems.
    #[serde(
        rename = "detours",
        default,
        skip_serializing_if = "BTreeSet::is_empty"
    )]
    pub(crate) omissions: BTreeSet<Omission>,
    /// Whether it showed a problem whose check it went without.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(crate) showed_set_aside: bool,
    /// If it failed on strict disks that the user had not asked for, how often its plan has passed on ext4.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) passes_on_ext4: Option<u64>,
    /// What the campaign chose that may have caused its failure: `nodes`, `workload` or `text`. It is
    /// `unconfirmed` for a crash image without a control.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) doubt: Option<Doubt>,
    /// Whether it is undecided for a worse reason than that it showed too little.
    #[serde(skip)]
    pub(crate) is_suspect: bool,
    /// The campaign's experiments on its failure.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) study: Option<Study>,
    /// While experiments on it are under way, the time that they may take.
    #[serde(skip)]
    pub(crate) reserved_ms: Option<u64>,
    /// Its plan as TOML, if it was the first with its failure.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) plan: Option<String>,
    /// The id of the earlier problem whose plan it ran, if it did.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) rerun_of: Option<String>,
    /// The same if it reproduced that problem.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) reproduces: Option<String>,
    /// The accepted problems that it showed.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub(crate) accepted: BTreeSet<Accepted>,
    /// Its assertions and failpoints, until a campaign has added them to its own.
    #[serde(skip)]
    pub(crate) inside: Instrumentation,
    /// Its abstract cluster states, likewise.
    #[serde(skip)]
    pub(crate) cluster_states: BTreeSet<u32>,
}

/// One attempt of a campaign to explain a run.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Study {
    pub explanation: Option<Explanation>,
    /// How many of all its runs showed the failure.
    pub rate: Rate,
    /// The other violations that they showed.
    pub others: Vec<Fingerprint>,
    pub error: Option<String>,
    /// Whether it was taken up again, from the run of its first minimal plan.
    pub was_resumed: bool,
    pub elapsed_ms: u64,
}

impl RunSummary {
    /// Returns the verdict and its reason in one line.
    pub(crate) fn message(&self) -> String {
        if self.verdict == Verdict::Unknown && !self.cell.is_empty() && !self.lacking.is_empty() {
            let kinds = self.lacking.join(", ");
            return format!("valid if another run shows an effect of {kinds}: this one does not");
        }
        let mut parts = vec![self.verdict.to_string()];
        parts.extend(self.failure.as_ref().or(self.reason.as_ref()).cloned());
        parts.extend(not_tried(&self.unavailable));
        parts.join(": ")
    }

    /// Returns why its failure may not be the system's fault.
    pub(crate) fn doubt(&self) -> Option<Doubt> {
        let needs_strict_disks = self.passes_on_ext4 >= Some(DISK_CONTROLS);
        (self.doubt).or(needs_strict_disks.then_some(Doubt::StrictDisks))
    }

    pub(crate) fn fails_campaign(&self) -> bool {
        self.verdict == Verdict::Invalid && self.doubt().is_none()
    }

    /// Returns whether something went wrong in it. Such a run counts, whatever it was made for.
    pub(crate) fn is_alarming(&self) -> bool {
        self.verdict == Verdict::Invalid
            || self.is_suspect
            || self.images.iter().any(|it| it.objection().is_some())
    }

    pub(crate) fn exercised_kinds(&self) -> impl Iterator<Item = Kind> {
        self.exercised.iter().filter_map(|name| name.parse().ok())
    }

    /// Marks the run valid if it only lacks fault kinds that other runs exercised. Coverage counts
    /// across a whole cell.
    pub(super) fn excuse(&mut self, exercised: &BTreeSet<String>) -> bool {
        let is_excused = self.verdict == Verdict::Unknown
            && self.failure.is_none()
            && !self.lacking.is_empty()
            && self.lacking.iter().all(|kind| exercised.contains(kind));
        if is_excused {
            let kinds = self.lacking.join(", ");
            self.pass_with(format!("no effect of {kinds} here, but in other runs"));
        }
        is_excused
    }

    /// Stops asking this run for overlapping operations, since another had them. Campaigns keep some
    /// clusters nearly idle on purpose, and an overlap is then a matter of chance.
    pub(super) fn excuse_overlap(&mut self) {
        if self.exit() == Exit::Undecided
            && let Some(kinds) = self.lacking_besides_overlap.take()
        {
            if kinds.is_empty() {
                self.pass_with(
                    "no concurrent operations on a key here, but in other runs".to_owned(),
                );
            }
            self.lacking = kinds;
        }
    }

    /// Marks the run valid if it exercised some fault and lacks only optional kinds. The summary
    /// lists the kinds that no run exercised.
    pub(super) fn excuse_optional(&mut self, plan: &Plan) {
        let faults = &plan.faults;
        let optional = faults
            .kinds
            .keys()
            .filter(|kind| !faults.required && !faults.must_have.contains(kind));
        let is_excused =
            !self.exercised.is_empty() && self.excuse(&optional.map(ToString::to_string).collect());
        if is_excused {
            self.pass_with(format!("no effect of {} here", self.lacking.join(", ")));
        }
    }

    fn pass_with(&mut self, remark: String) {
        (self.verdict, self.text) = (Verdict::Valid, None);
        self.obligations
            .retain(|account| account.status != Status::Open);
        self.reason = Some(Vec::from_iter(self.caveats().chain([remark])).join("; "));
    }

    /// Names the accepted and the already listed problems that this valid run showed.
    fn caveats(&self) -> impl Iterator<Item = String> {
        let listed = "except for a problem that the campaign has listed already";
        (Accepted::caveat(&self.accepted).into_iter())
            .chain(self.showed_set_aside.then(|| listed.to_owned()))
    }

    /// Returns why the run stopped early, or else the reason for its verdict.
    pub(crate) fn why(&self) -> &str {
        self.failure
            .as_ref()
            .or(self.reason.as_ref())
            .map_or("", String::as_str)
    }

    /// Returns each scenario that started, and whether it reached its state.
    pub(crate) fn scenes(&self) -> impl Iterator<Item = (Scenario, bool)> {
        (self.scenarios.iter().copied()).zip(self.reached.iter().copied())
    }

    /// Returns the name of each scenario that started.
    pub(crate) fn scenario_names(&self) -> impl Iterator<Item = &str> {
        let mut custom = self.custom.iter();
        self.scenarios.iter().map(move |scenario| {
            let own = (*scenario == Scenario::Custom).then(|| custom.next());
            own.flatten().map_or(scenario.name(), String::as_str)
        })
    }

    /// Returns the identity of its failure, if it is invalid.
    pub(crate) fn fingerprint(&self) -> Option<Fingerprint> {
        let signature = self.signature.as_ref()?;
        Some(
            self.diagnosis
                .as_ref()
                .map_or_else(|| signature.fingerprint(), Diagnosis::fingerprint),
        )
    }

    pub(crate) fn has(&self, signature: &Signature) -> bool {
        self.signature.as_ref() == Some(signature)
    }

    pub(crate) fn has_crash(&self, crash: &CrashCount) -> bool {
        self.crashes
            .iter()
            .any(|own| (&own.identity, own.standing) == (&crash.identity, crash.standing))
    }

    /// Returns whether it is the first with an accepted problem, or with a report such as of a data
    /// race. Its folder is then kept even if it is valid.
    pub(super) fn has_new_report(&self, earlier: &[RunSummary]) -> bool {
        let mut reports = self
            .crashes
            .iter()
            .filter(|crash| crash.standing == Standing::Logged);
        reports.any(|report| !earlier.iter().any(|run| run.has_crash(report)))
            || self
                .accepted
                .iter()
                .any(|entry| !earlier.iter().any(|run| run.accepted.contains(entry)))
    }

    pub(crate) fn explanation(&self) -> Option<&Explanation> {
        self.study.as_ref()?.explanation.as_ref()
    }

    pub(crate) fn is_valid(&self) -> bool {
        self.verdict == Verdict::Valid
    }

    pub(crate) fn has_failed_to_start(&self) -> bool {
        self.exit() == Exit::NotRun && self.operations == 0
    }

    pub(crate) fn exit(&self) -> Exit {
        match (self.verdict, &self.failure) {
            (Verdict::Unknown, Some(_)) => Exit::NotRun,
            (verdict, _) => verdict.into(),
        }
    }

    /// Creates the summary of a run that has not begun.
    pub(crate) fn of_plan(plan: &Plan) -> Self {
        RunSummary {
            seed: plan.seed,
            system: plan.system.name.clone(),
            workload: plan.workload.name.clone(),
            ..RunSummary::default()
        }
    }

    pub(crate) fn new(outcome: &Outcome, elapsed_ms: u64) -> Self {
        let judged = outcome.judged.as_ref();
        let is_valid = outcome.verdict() == Verdict::Valid;
        let text = if is_valid { None } else { outcome.text() };
        // In a run that was set up wrongly, a fault may not have been what it seems.
        let aims = judged
            .filter(|_| outcome.exit() != Exit::NotRun)
            .map_or_else(Aims::default, |it| Aims::of(&outcome.plan, &it.0));
        let is_whole = |played: &Played| played.has_reached && played.has_hit;
        let scenes = || aims.scenes.iter();
        let (scenarios, reached) = scenes()
            .map(|played| (played.scene.scenario, is_whole(played)))
            .unzip();
        let mut obligations =
            judged.map_or_else(Vec::new, |(_, judged)| Account::all(&judged.report.checks));
        // A violation ends a run early, so what it leaves open says nothing.
        obligations.retain(|account| {
            account.status != Status::Discharged && outcome.verdict() != Verdict::Invalid
        });
        let shown = judged
            .iter()
            .flat_map(|(_, judged)| judged.accepted.clone());
        let (set_aside, accepted): (BTreeSet<_>, _) =
            shown.partition(|entry| outcome.plan.check.set_aside.contains(entry));
        let invalid = judged.filter(|_| outcome.verdict() == Verdict::Invalid);
        let mut run = RunSummary {
            stages: Stage::of_run(outcome, &aims),
            optional_operations: invalid.map_or_else(BTreeSet::new, |(history, _)| {
                optional_operations(&outcome.plan, history)
            }),
            showed_set_aside: !set_aside.is_empty(),
            is_suspect: is_suspect(outcome),
            obligations,
            checks_off: judged.map_or_else(Vec::new, |(history, judged)| {
                OffChecks::besides(&judged.report.checks, history)
            }),
            crashes: judged.map_or_else(Vec::new, |(history, _)| CrashCount::of(history)),
            resources: judged.and_then(|(history, _)| Resources::of(history)),
            signature: Signature::of(outcome),
            diagnosis: judged.and_then(|(history, judged)| Diagnosis::of(history, &judged.report)),
            also: judged.map_or_else(BTreeSet::new, |(history, judged)| {
                other_violations(history, &judged.report)
            }),
            had: had(outcome),
            accepted,
            interrupted: outcome.stopped
                && !outcome.live.stopped
                && outcome.verdict() != Verdict::Invalid,
            exercised: judged
                .iter()
                .flat_map(|(_, judged)| &judged.coverage)
                .filter(|it| it.is_exercised())
                .map(|it| it.kind.clone())
                .collect(),
            file_operations: judged
                .and_then(|(history, _)| FileOperations::last(history.events.nemesis())?.ok())
                .unwrap_or_default()
                .0,
            crash_points: crash_points(outcome),
            inside: judged.map_or_else(Instrumentation::default, |it| Instrumentation::of(&it.0)),
            settings: as_options(&outcome.plan),
            scenarios,
            reached,
            custom: scenes()
                .filter_map(|played| played.scene.file.map(|_| played.name.clone()))
                .collect(),
            elections: judged.map(|_| aims.elections),
            timings: judged
                .and_then(|(_, it)| Some(RunTimings::of(&outcome.plan, it.timings.as_ref()?))),
            played: aims.scenes,
            states: aims.states,
            unshown: aims.unshown,
            cluster_states: aims.cluster_states,
            counterexample_operations: judged
                .and_then(|(_, judged)| Some(judged.report.counterexample.as_ref()?.core.len())),
            is_refused: outcome.failure.as_ref().is_some_and(|it| it.is_unavailable),
            verdict: outcome.verdict(),
            reason: judged.and_then(|(_, judged)| judged.report.reason.clone()),
            failure: outcome.why_not_made().map(str::to_owned),
            unavailable: outcome.unavailable.clone(),
            lacking_besides_overlap: judged
                .and_then(|(history, judged)| lacking_besides_overlap(history, judged)),
            lacking: judged
                .map_or_else(Vec::new, |(history, judged)| lacking_kinds(history, judged)),
            operations: judged.map_or(0, |(_, judged)| judged.report.operations),
            began: crate::store::began(outcome.folder.path())
                .map(|it| humantime::format_rfc3339_seconds(it).to_string()),
            elapsed_ms,
            text,
            ..RunSummary::of_plan(&outcome.plan)
        };
        // The checks take such a problem for one that the user has accepted.
        if is_valid && run.showed_set_aside {
            run.reason = Some(Vec::from_iter(run.caveats()).join("; "));
        }
        run
    }
}

/// Formats the settings that a campaign varies as options of `run`.
pub(super) fn as_options(plan: &Plan) -> String {
    let load = &plan.workload;
    let numbers = [
        ("nodes", plan.system.main_count() as u64),
        ("clients", load.clients),
        ("rate", load.rate_per_s),
        ("keys", load.keys),
        ("ops-per-key", load.ops_per_key),
        ("value-bytes", load.mix.value_bytes),
        ("large-values", load.large_value_bytes),
        ("preload", load.preload_updates),
    ];
    let given = numbers.iter().filter(|(_, number)| *number > 0);
    let mut words: Vec<String> = given
        .map(|(name, number)| format!("--{name} {number}"))
        .collect();
    words.extend(
        load.mix
            .read_percent
            .map(|percent| format!("--reads {percent}")),
    );
    words.push(format!(
        "--values {} --timeout {}ms",
        load.values, load.timeout_ms
    ));
    if plan.has_only_tests() {
        // Only the nodes are left.
        words.truncate(1);
    }
    let options = plan.system.options.iter();
    words.extend(options.map(|(name, value)| {
        let option = starred(&format!("{name}={value}"));
        let (name, value) = option.split_once('=').unwrap_or_default();
        format!("--system-option {name}={}", basics::shell_word(value))
    }));
    words.join(" ")
}

fn had(outcome: &Outcome) -> BTreeSet<Need> {
    let invalid = outcome
        .judged
        .iter()
        .filter(|_| outcome.verdict() == Verdict::Invalid);
    let injected = BTreeSet::from_iter(
        invalid
            .flat_map(|(history, _)| history.faults())
            .map(|fault| fault.id),
    );
    let faults = outcome
        .plan
        .schedule
        .faults
        .iter()
        .filter(|fault| injected.contains(&fault.id));
    let needs = faults.flat_map(|fault| Need::of(&fault.action));
    needs.chain(Need::of_images(&outcome.plan)).collect()
}

/// Returns the points that a run waited for in vain, and those at which its nodes really crashed.
fn crash_points(outcome: &Outcome) -> BTreeMap<Point, bool> {
    let mut points = BTreeMap::new();
    for fault in outcome.judged.iter().flat_map(|it| it.0.faults()) {
        let planned = (outcome.plan.schedule.faults.iter()).find(|it| it.id == fault.id);
        let Some(Action::CrashPoint(armed)) = planned.map(|it| &it.action) else {
            continue;
        };
        let hits = |node: &_| DiskHits::on(node, &fault.heal_evidence)?.at;
        for at in fault.targets.iter().map(|it| &**it).filter_map(hits) {
            points.insert(Point::new(armed.crash, armed.moment, at), true);
        }
        if fault.effective == Some(false) && fault.inject.is_some() {
            points.entry(armed.point()).or_insert(false);
        }
    }
    points
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_fault_exercised_in_another_run_is_excused() {
        let exercised = BTreeSet::from(["kill".to_owned(), "pause".to_owned()]);
        for (lacking, expected) in [
            (&["pause"][..], Verdict::Valid),
            (&["pause", "partition"], Verdict::Unknown),
            (&[], Verdict::Unknown),
        ] {
            let mut run = RunSummary {
                lacking: lacking.iter().map(|&kind| kind.to_owned()).collect(),
                ..RunSummary::of_plan(&Plan::default())
            };
            assert_eq!(run.excuse(&exercised), expected == Verdict::Valid);
            assert_eq!(run.verdict, expected, "{lacking:?}");
        }
    }
}
