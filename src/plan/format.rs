//! The parts of a plan, as `plan.toml` has them.

mod system;

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use faults::kinds::Kind;
use faults::schedule::Schedule;
use faults::{Profile, Rhythm};
use histories::RunInfo;
use maelstrom::{Availability, Challenge, MaelstromOptions};
use serde::{Deserialize, Serialize};
use systems::parse;
use workloads::{Mix, TransactionOptions};

use super::accepted::Accepted;
use super::deterministic::DeterministicPlan;
use super::drivers::TestPlan;
use super::images::ImagePlan;
use super::make::{self, parse_options};
use super::model_program::{MODEL_NAME, ModelProgram};
use super::scenarios::ScenarioPlan;
use super::versions;
use crate::symptom::Fingerprint;
use faults::target::DiskModel;
pub(crate) use system::Counters;
pub use system::SystemPlan;

/// The version of the plan's format, raised when its meaning changes.
pub(crate) const PLAN_VERSION: u32 = 1;

/// The complete description of a run.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
#[non_exhaustive]
pub struct Plan {
    /// The format's version.
    pub version: u32,
    /// The seed for all random choices.
    pub seed: u64,
    /// How long the clients drive the cluster, in milliseconds.
    pub duration_ms: u64,
    /// Where the nodes run.
    pub sandbox: SandboxMode,
    /// Whether each node has a fault-injecting disk. Any disk fault in the plan implies this.
    pub disk_faults: bool,
    /// What those disks guarantee.
    #[serde(skip_serializing_if = "is_default")]
    pub disk: DiskModel,
    /// Whether the nodes' stacks are taken at the end even if no node is stuck.
    #[serde(skip_serializing_if = "is_default")]
    pub(crate) stacks: bool,
    /// Whether the run is of the scenario `growth`, so that growth is judged and `quiet_bounds` apply.
    #[serde(skip_serializing_if = "is_default")]
    pub(crate) seeks_growth: bool,
    /// How the history is recorded.
    pub history_format: HistoryFormat,
    /// The network between the nodes.
    pub network: NetworkPlan,
    /// Set if the seed repeats the whole run.
    #[serde(skip_serializing_if = "is_default")]
    pub deterministic: Option<DeterministicPlan>,
    /// The system under test.
    pub system: SystemPlan,
    /// The client workload.
    pub workload: WorkloadPlan,
    /// The user's own tests. With them, the workload may have no clients.
    #[serde(skip_serializing_if = "is_default")]
    pub tests: Option<TestPlan>,
    /// The parameters for generating faults.
    pub faults: FaultPlan,
    /// How the history is judged.
    pub check: CheckPlan,
    /// The options of a Maelstrom run, or `None` for other runs.
    #[serde(skip_serializing_if = "is_default")]
    pub maelstrom: Option<MaelstromOptions>,
    /// The crash images that are booted after the run, if any.
    #[serde(skip_serializing_if = "is_default")]
    pub(crate) images: Option<ImagePlan>,
    /// The failure that the plan was made to reproduce, if any.
    #[serde(skip_serializing_if = "is_default")]
    pub(crate) reproduces: Option<Reproduces>,
    /// The time, kind, targets and duration of each fault.
    pub schedule: Schedule,
}

/// A failure, and in how many runs of its plan it was measured.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Reproduces {
    #[serde(flatten)]
    pub failure: Fingerprint,
    pub failed: u64,
    pub runs: u64,
}

/// Where the nodes run.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum SandboxMode {
    /// In namespaces where this machine allows them, else plain.
    #[default]
    Auto,
    /// As ordinary processes on loopback addresses, without packet and disk faults.
    Plain,
}

/// How the history is recorded.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, clap::ValueEnum)]
#[serde(rename_all = "kebab-case")]
pub enum HistoryFormat {
    /// Human-readable JSON lines.
    #[default]
    Jsonl,
    /// Compact binary chunks.
    Binary,
}

impl From<HistoryFormat> for histories::Encoding {
    fn from(format: HistoryFormat) -> Self {
        match format {
            HistoryFormat::Jsonl => histories::Encoding::Jsonl,
            HistoryFormat::Binary => histories::Encoding::Binary,
        }
    }
}

/// The network configuration of a sandbox.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct NetworkPlan {
    /// The packet forwarding backend.
    pub backend: NetworkBackend,
    /// Whether every frame is captured, into the run folder.
    pub pcap: bool,
    /// How many bytes of each frame a capture keeps.
    pub pcap_frame_bytes_max: u32,
}

impl Default for NetworkPlan {
    fn default() -> Self {
        NetworkPlan {
            backend: NetworkBackend::Switch,
            pcap: false,
            pcap_frame_bytes_max: 65_535,
        }
    }
}

impl NetworkPlan {
    pub(super) fn validate(&self, sandbox: SandboxMode) -> Result<(), PlanError> {
        if !(64..=65_535).contains(&self.pcap_frame_bytes_max) {
            let found = self.pcap_frame_bytes_max;
            return Err(PlanError::new(format!(
                "`network.pcap_frame_bytes_max` is {found}, expected 64 to 65535"
            )));
        }
        if self.pcap && self.backend == NetworkBackend::Bridge {
            let error = PlanError::new("the kernel's bridge captures no packets");
            return Err(error.with_hint("leave out `--network bridge` or `--pcap`"));
        }
        if sandbox == SandboxMode::Plain && *self != NetworkPlan::default() {
            let error =
                PlanError::new("in plain mode there is no virtual network to capture or to choose");
            return Err(error.with_hint("leave out `--plain`, or `--pcap` and `--network`"));
        }
        Ok(())
    }
}

/// The packet forwarding backend.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, clap::ValueEnum)]
#[serde(rename_all = "kebab-case")]
pub enum NetworkBackend {
    /// Whitewater's switch. Supports every packet fault wherever the sandbox works.
    #[default]
    Switch,
    /// The kernel's bridge with nf_tables. Needs nft and supports only partitions and resets, at
    /// close to native speed.
    Bridge,
}

#[cfg(target_os = "linux")]
impl From<NetworkBackend> for cluster::Backend {
    fn from(backend: NetworkBackend) -> Self {
        match backend {
            NetworkBackend::Switch => cluster::Backend::Switch,
            NetworkBackend::Bridge => cluster::Backend::Bridge,
        }
    }
}

/// The client workload.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
#[non_exhaustive]
pub struct WorkloadPlan {
    /// The workload's name.
    pub name: String,
    /// The number of concurrent clients.
    pub clients: u64,
    /// The scheduled arrival rate over all clients, in operations per second. 0 is unlimited.
    pub rate_per_s: u64,
    /// The fractional part of the rate, in thousandths.
    #[serde(skip_serializing_if = "is_default")]
    pub rate_thousandths: u64,
    /// The idle time before the final reads, in milliseconds.
    #[serde(skip_serializing_if = "is_default")]
    pub settle_ms: u64,
    /// How many keys are in use at once; 0 for the workload's own default.
    pub keys: u64,
    /// The number of operations before a key is retired; 0 for the workload's default.
    pub ops_per_key: u64,
    /// `unique` or `few:N`.
    pub values: String,
    /// The time after which an operation's outcome is unknown, in milliseconds.
    pub timeout_ms: u64,
    /// The options for generating transactions, if the workload has any.
    #[serde(skip_serializing_if = "is_default")]
    pub transactions: TransactionOptions,
    /// The share of reads and the size of values, where the workload lets them be chosen.
    #[serde(skip_serializing_if = "is_default")]
    pub mix: Mix,
    /// Some values are sent with a padding of up to this many bytes.
    #[serde(skip_serializing_if = "is_default")]
    pub(crate) large_value_bytes: u64,
    /// How many updates fill the system before the first fault.
    #[serde(skip_serializing_if = "is_default")]
    pub(crate) preload_updates: u64,
    /// If set, a run of its own makes these updates with this seed, and the nodes start on a copy of its data.
    #[serde(skip_serializing_if = "is_default")]
    pub(crate) preload_seed: Option<u64>,
    /// The time to live of leases, in milliseconds; 0 for the definition's or the workload's own.
    #[serde(skip_serializing_if = "is_default")]
    pub(crate) lease_ms: u64,
    /// The optional operations that are not generated, such as `cas`.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub(crate) left_out: BTreeSet<String>,
}

fn is_default<T: Default + PartialEq>(options: &T) -> bool {
    *options == T::default()
}

/// The parameters for generating the fault schedule.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
#[non_exhaustive]
pub struct FaultPlan {
    /// The profile that supplied the defaults for the other fields.
    pub profile: Profile,
    /// Whether the kinds were requested by name. If so, an unavailable kind fails the run before it
    /// starts. Otherwise it is reported, and the run is `unknown` if it is `partition` or `power-loss`.
    pub required: bool,
    /// Fault kinds that must be available for the run to start.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub must_have: BTreeSet<Kind>,
    /// Fault kinds that `--exclude` rules out.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub(crate) excluded: BTreeSet<Kind>,
    /// The kinds whose nodes have rejoined in earlier runs of a campaign. If one does not, the
    /// definition's requests are not to blame.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub(crate) rejoined: BTreeSet<Kind>,
    /// Whether the user wrote the schedule. Such a schedule is never regenerated. Defaults to true
    /// in a plan file.
    pub explicit: bool,
    /// The mean time between the beginnings of two faults, in milliseconds.
    pub interval_ms: u64,
    /// The mean time that a fault lasts, in milliseconds.
    pub duration_ms: u64,
    /// The maximum number of generated faults active at once.
    pub overlap_max: u32,
    /// Time without drawn faults at the start, in milliseconds.
    pub quiet_start_ms: u64,
    /// Time without drawn faults at the end, in milliseconds.
    pub quiet_end_ms: u64,
    /// The time limit for recovery after healing, in milliseconds. If 0, it comes from the system
    /// definition or the cluster's start-up time.
    pub recovery_limit_ms: u64,
    /// The time limit for an undisturbed majority to serve under faults, in milliseconds. 0 means no
    /// limit. If unset, it follows from the definition and the election timeout.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub liveness_limit_ms: Option<u64>,
    /// The election timeout, if it was typed or measured. The limits that follow from it count.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) election_ms: Option<u64>,
    /// The kinds, with their weights: how often each comes in a round.
    pub kinds: BTreeMap<Kind, u32>,
    /// The scenarios, or `None` for single faults at fixed times. A run continues until its last
    /// scenario finishes.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub scenarios: Option<ScenarioPlan>,
}

impl FaultPlan {
    /// Returns a profile's defaults.
    pub(super) fn of(profile: Profile) -> Self {
        let rhythm = profile.rhythm();
        FaultPlan {
            profile,
            required: false,
            must_have: BTreeSet::new(),
            excluded: BTreeSet::new(),
            rejoined: BTreeSet::new(),
            explicit: true,
            interval_ms: rhythm.mean_interval_ms,
            duration_ms: rhythm.mean_duration_ms,
            overlap_max: rhythm.overlap_max,
            quiet_start_ms: rhythm.quiet_start_ms,
            quiet_end_ms: rhythm.quiet_end_ms,
            recovery_limit_ms: 0,
            liveness_limit_ms: None,
            election_ms: None,
            kinds: Kind::of_profile(profile),
            scenarios: None,
        }
    }

    /// Returns whether the user requested these kinds, by name or through a profile. If so, an
    /// impossible kind is an error instead of being skipped.
    pub fn are_asked_for(&self) -> bool {
        self.required || !matches!(self.profile, Profile::Default | Profile::Explore)
    }

    pub(super) fn rhythm(&self) -> Rhythm {
        Rhythm {
            mean_interval_ms: self.interval_ms,
            mean_duration_ms: self.duration_ms,
            overlap_max: self.overlap_max,
            quiet_start_ms: self.quiet_start_ms,
            quiet_end_ms: self.quiet_end_ms,
        }
    }
}

/// How the history is judged.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
#[non_exhaustive]
pub struct CheckPlan {
    /// The consistency model; empty where the workload has none.
    pub model: String,
    /// The consistency models for transactions. If empty, the system's own guarantee applies.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub consistency: Vec<String>,
    /// How many operations must be acknowledged.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub availability: Option<Availability>,
    /// How long the check may take, in milliseconds.
    pub time_limit_ms: u64,
    /// How much memory the check may take, in MiB.
    pub memory_limit_mib: u64,
    /// Whether to continue after the live check finds a violation. Otherwise the run heals its
    /// faults, checks the history and stops.
    pub keep_going: bool,
    /// The program that stands in for the workload's model, if any.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub program: Option<ModelProgram>,
    /// The problems that are counted, and do not fail the run.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(crate) accepted: Vec<Accepted>,
    /// Likewise, those that its campaign has already found. They still fail the campaign.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub(crate) set_aside: BTreeSet<Accepted>,
}

impl Default for Plan {
    fn default() -> Self {
        Plan {
            version: PLAN_VERSION,
            seed: 0,
            duration_ms: 30_000,
            sandbox: SandboxMode::Auto,
            disk_faults: false,
            stacks: false,
            seeks_growth: false,
            disk: DiskModel::Strict,
            history_format: HistoryFormat::Jsonl,
            network: NetworkPlan::default(),
            system: SystemPlan::default(),
            workload: WorkloadPlan::default(),
            tests: None,
            deterministic: None,
            faults: FaultPlan::default(),
            check: CheckPlan::default(),
            maelstrom: None,
            images: None,
            reproduces: None,
            schedule: Schedule::default(),
        }
    }
}

impl Default for WorkloadPlan {
    fn default() -> Self {
        WorkloadPlan {
            name: "register".to_owned(),
            clients: 10,
            rate_per_s: 0,
            rate_thousandths: 0,
            settle_ms: 0,
            keys: 0,
            ops_per_key: 0,
            lease_ms: 0,
            values: "unique".to_owned(),
            timeout_ms: 1_000,
            transactions: TransactionOptions::default(),
            mix: Mix::default(),
            large_value_bytes: 0,
            preload_updates: 0,
            preload_seed: None,
            left_out: BTreeSet::new(),
        }
    }
}

impl Default for FaultPlan {
    fn default() -> Self {
        FaultPlan::of(Profile::default())
    }
}

impl CheckPlan {
    /// Replaces the model by a program.
    pub(crate) fn set_program(&mut self, program: ModelProgram) {
        MODEL_NAME.clone_into(&mut self.model);
        self.program = Some(program);
    }
}

impl Default for CheckPlan {
    fn default() -> Self {
        CheckPlan {
            model: String::new(),
            consistency: Vec::new(),
            availability: None,
            time_limit_ms: 60_000,
            memory_limit_mib: 2_048,
            keep_going: false,
            program: None,
            accepted: Vec::new(),
            set_aside: BTreeSet::new(),
        }
    }
}

/// Why a plan cannot be made or read.
pub type PlanError = systems::Problem;

impl Plan {
    /// Reads and validates a plan file. Missing fields get their defaults.
    pub fn read(file: &Path) -> Result<Self, PlanError> {
        let text = basics::read_text(file).map_err(|error| {
            PlanError::new(format!("failed to read the plan: {error}")).in_file(file, None)
        })?;
        let mut plan = Plan::parse(&text).map_err(|error| {
            let line = error.line;
            error.in_file(file, line)
        })?;
        make::follow_system(&mut plan, &text, file)?;
        plan.system.set_secrets_apart();
        make::complete(&mut plan);
        versions::settle(&mut plan).map_err(|error| error.in_file(file, None))?;
        plan.validate().map_err(|error| error.in_file(file, None))?;
        if !parse::has_field(&text, "schedule") {
            make::draw_for_file(&mut plan, &text).map_err(|error| error.in_file(file, None))?;
        }
        Ok(plan)
    }

    /// Makes a plan from options of `whitewater run`. `seed` applies unless they set one.
    ///
    /// # Errors
    /// Fails if the options are invalid.
    pub fn from_options(options: &[&str], seed: u64) -> Result<Self, PlanError> {
        let args = parse_options(options).map_err(PlanError::new)?;
        Plan::make(&args.plan, args.time, seed)
    }

    pub(crate) fn parse(text: &str) -> Result<Self, PlanError> {
        let mut plan: Plan = parse::toml(&crate::migrate::plan(text))?;
        let unsealed = plan.unseal(&|_| None);
        unsealed.map_err(|why| PlanError::new(why.to_string()))?;
        Ok(plan)
    }

    /// Returns the header of its history, without the kinds of faults. Those depend on the machine.
    pub(crate) fn run_info(&self) -> RunInfo {
        RunInfo {
            system: self.system.name.clone(),
            workload: self.workload.name.clone(),
            model: self.check.model.clone(),
            nodes: self.system.nodes.iter().map(ToString::to_string).collect(),
            clients: self.workload.clients,
            faults: Vec::new(),
            seed: self.seed,
        }
    }

    /// Returns the required availability, if any.
    pub(crate) fn availability(&self) -> Option<Availability> {
        self.check
            .availability
            .or_else(|| self.maelstrom.as_ref()?.availability)
    }

    /// Returns the idle time before the final reads, if any.
    pub(crate) fn settle_ms(&self) -> Option<u64> {
        match self.workload.settle_ms {
            0 => Challenge::by_name(&self.workload.name)?
                .settles
                .then_some(self.maelstrom.as_ref()?.settle_ms),
            settle_ms => Some(settle_ms),
        }
    }

    /// The plan as TOML, with its credentials sealed.
    pub fn to_toml(&self) -> String {
        // TOML can always represent plain data with string keys. If that ever fails, the plan file
        // holds the error.
        toml::to_string(&self.sealed().0)
            .unwrap_or_else(|error| format!("# failed to write the plan: {error}"))
    }
}
