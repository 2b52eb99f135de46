//! The released options. Each parses as its successor does.

use std::convert::Infallible;
use std::path::PathBuf;

use basics::{Released, TooNew, released};
use clap::error::ErrorKind;
use clap::{ArgMatches, Args, CommandFactory, FromArgMatches, Subcommand};

pub use crate::cli::bisect::BisectArgs;
pub use crate::cli::command::{DoctorArgs, HealArgs, HealPlace};
pub use crate::cli::init::{InitArgs, InitClient};
pub use crate::cli::merge::MergeArgs;
pub use crate::cli::runs::{RunFilter, RunsArgs};
pub use crate::cli::shrink::ShrinkArgs;
use crate::cli::{check, command, convert, demo, known, manual, replay, serve, systems, zoo};
use crate::import::options::CheckOptions;
pub use crate::import::options::{FailedCasArg, KeysArg, NilReadsArg};
use crate::options::GlobalArgs;
pub use crate::options::{LimitArgs, OutputArgs, StoreArgs};
use crate::plan::disks::DiskModel;
use crate::plan::for_maelstrom::options::{MaelstromArgs, MaelstromCommand};
pub use crate::plan::options::{MixArgs, ScenarioArgs, TransactionArgs};
use crate::plan::{self, options as planned};
use crate::search::campaign::options as campaign;
pub use crate::search::campaign::options::{
    Engine, JobsArgs, RetentionArgs, SpreadArgs, SummaryArgs,
};

fn from_successor<T: Released<Error: ToString>>(new: T::Successor) -> Result<T, clap::Error> {
    T::from_successor(new).map_err(|it| clap::Error::raw(ErrorKind::InvalidValue, it.to_string()))
}

macro_rules! parsed {
    ($($name:ident),+) => {$(
        impl FromArgMatches for $name {
            fn from_arg_matches(matches: &ArgMatches) -> Result<Self, clap::Error> {
                from_successor(FromArgMatches::from_arg_matches(matches)?)
            }
            fn update_from_arg_matches(&mut self, matches: &ArgMatches) -> Result<(), clap::Error> {
                let mut new = self.clone().into_successor();
                new.update_from_arg_matches(matches)?;
                from_successor(new).map(|old| *self = old)
            }
        }
    )+};
}

macro_rules! options {
    ($($name:ident),+) => {$(
        parsed!($name);
        impl Args for $name {
            fn augment_args(command: clap::Command) -> clap::Command {
                <Self as Released>::Successor::augment_args(command)
            }
            fn augment_args_for_update(command: clap::Command) -> clap::Command {
                <Self as Released>::Successor::augment_args_for_update(command)
            }
            fn group_id() -> Option<clap::Id> {
                <Self as Released>::Successor::group_id()
            }
        }
    )+};
}

options!(
    Cli,
    CampaignArgs,
    CheckArgs,
    ConvertArgs,
    KnownArgs,
    SystemsArgs,
    PlanArgs,
    ReplayArgs,
    RunArgs,
    ZooArgs
);
parsed!(Command);

#[derive(Debug, Clone)]
pub struct Cli {
    pub command: Command,
    pub quiet: bool,
}

impl Released for Cli {
    type Successor = command::Cli;
    type Error = TooNew;

    fn into_successor(self) -> command::Cli {
        let global = GlobalArgs {
            quiet: self.quiet,
            ..GlobalArgs::default()
        };
        let command = self.command.into();
        command::Cli { command, global }
    }

    fn from_successor(new: command::Cli) -> Result<Self, TooNew> {
        let (command, quiet) = (new.command.try_into()?, new.global.quiet);
        Ok(Cli { command, quiet })
    }
}

impl clap::Parser for Cli {}

impl CommandFactory for Cli {
    fn command() -> clap::Command {
        command::Cli::command()
    }

    fn command_for_update() -> clap::Command {
        command::Cli::command_for_update()
    }
}

released! {
    #[derive(Debug, Clone)]
    #[allow(clippy::large_enum_variant, reason = "there is one value per process")]
    pub enum Command => command::Command {
        Run(it: RunArgs as _), Check(it: CheckArgs as _), Convert(it: ConvertArgs as _),
        Replay(it: ReplayArgs as _), Runs(it: RunsArgs), Campaign(it: CampaignArgs as _),
        Merge(it: MergeArgs), Shrink(it: ShrinkArgs), Bisect(it: BisectArgs),
        Maelstrom(it: Box<MaelstromArgs> as _), Demo(it: demo::DemoArgs), Serve(it: serve::ServeArgs),
        Zoo(it: ZooArgs as _), Known(it: KnownArgs as _), Systems(it: SystemsArgs as _),
        Init(it: InitArgs as _),
        Doctor(it: DoctorArgs as _), Heal(it: HealArgs), Completions(it: manual::CompletionsArgs),
        Man(it: manual::ManArgs), RaftKv(it: raft_kv::cli::Args),
    }
}

impl Released for Box<MaelstromArgs> {
    type Successor = Box<MaelstromCommand>;
    type Error = TooNew;

    fn into_successor(self) -> Self::Successor {
        let (args, deterministic) = (*self, false);
        Box::new(MaelstromCommand {
            args,
            deterministic,
        })
    }

    fn from_successor(new: Self::Successor) -> Result<Self, TooNew> {
        match new.deterministic {
            true => Err(TooNew("MaelstromArgs")),
            false => Ok(Box::new(new.args)),
        }
    }
}

impl Released for InitArgs {
    type Successor = crate::cli::init::InitOptions;
    type Error = TooNew;

    fn into_successor(self) -> Self::Successor {
        Self::Successor {
            args: self,
            compose: None,
            procfile: None,
            node: Vec::new(),
            transport: None,
        }
    }

    fn from_successor(new: Self::Successor) -> Result<Self, TooNew> {
        let is_old = new.compose.or(new.procfile).is_none()
            && new.node.is_empty()
            && new.transport.is_none();
        is_old.then_some(new.args).ok_or(TooNew("InitArgs"))
    }
}

impl Released for DoctorArgs {
    type Successor = crate::cli::command::DoctorOptions;
    type Error = TooNew;

    fn into_successor(self) -> Self::Successor {
        Self::Successor {
            args: self,
            definition: Default::default(),
        }
    }

    fn from_successor(new: Self::Successor) -> Result<Self, TooNew> {
        new.definition
            .system
            .map_or(Ok(new.args), |_| Err(TooNew("DoctorArgs")))
    }
}

impl Subcommand for Command {
    fn augment_subcommands(command: clap::Command) -> clap::Command {
        command::Command::augment_subcommands(command)
    }

    fn augment_subcommands_for_update(command: clap::Command) -> clap::Command {
        command::Command::augment_subcommands_for_update(command)
    }

    fn has_subcommand(name: &str) -> bool {
        command::Command::has_subcommand(name)
    }
}

released! {
    #[derive(Debug, Clone)]
    pub struct ConvertArgs => convert::ConvertArgs {
        input: PathBuf, output: PathBuf, from: String, to: String, keys: KeysArg,
        failed_cas: Option<FailedCasArg>, force: bool,
    } and { more_files: Vec::new(), records: Default::default() }
}

released! {
    #[derive(Debug, Clone)]
    pub struct ZooArgs => zoo::ZooArgs {
        bugs: Vec<String>, runs: u64, total_time: u64, seed: u64, drawn: bool, fixed: bool,
        jobs: u64, correct: bool, junit: Option<PathBuf>, store: StoreArgs, output: OutputArgs,
    } and { system_options: Vec::new(), deterministic: false }
}

/// The successor has some of the fields in `options`.
macro_rules! check_args {
    ($($own:ident: $own_type:ty),+; $($option:ident: $type:ty),+) => {
        #[derive(Debug, Clone)]
        pub struct CheckArgs { $(pub $own: $own_type,)+ $(pub $option: $type),+ }

        impl Released for CheckArgs {
            type Successor = check::CheckArgs;
            type Error = Infallible;

            fn into_successor(self) -> check::CheckArgs {
                let mut options = CheckOptions::default();
                $(options.$option = self.$option;)+
                check::CheckArgs { $($own: self.$own,)+ options, raft: Default::default() }
            }

            fn from_successor(new: check::CheckArgs) -> Result<Self, Infallible> {
                Ok(CheckArgs { $($own: new.$own,)+ $($option: new.options.$option),+ })
            }
        }
    };
}

check_args! {
    file: PathBuf, certificate: Option<PathBuf>, report: Option<PathBuf>, verify: Option<PathBuf>,
    output: OutputArgs;
    model: Option<String>, workload: Option<String>, checks: Vec<String>,
    consistency_models: Vec<String>, all: bool, format: String, keys: KeysArg,
    initial: Option<String>, nil_reads: NilReadsArg, failed_cas: Option<FailedCasArg>,
    numbers_by_value: bool, limits: LimitArgs
}

/// For `--disk ext4`, a released program gets the kind that it has known as that of ext4.
impl Released for plan::DiskKind {
    type Successor = DiskModel;
    type Error = Infallible;

    fn into_successor(self) -> DiskModel {
        DiskModel::of(self)
    }

    fn from_successor(model: DiskModel) -> Result<Self, Infallible> {
        Ok(model.kind())
    }
}

released! {
    #[derive(Debug, Clone, Default)]
    pub struct PlanArgs => planned::PlanArgs {
        plan: Option<PathBuf>, system: Option<String>, nodes: Option<u64>,
        hosts: Vec<cluster::remote::Host>, data_dir: Option<PathBuf>, keep_data: bool,
        log_limit: Option<u64>, docker: Option<String>, workload: Option<String>,
        clients: Option<u64>, rate: Option<u64>, seed: Option<u64>, profile: Option<String>,
        faults: Option<String>, require: Option<String>, scenarios: ScenarioArgs,
        schedule: Option<PathBuf>, fault_interval: Option<u64>, fault_duration: Option<u64>,
        fault_overlap: Option<u32>, bugs: Vec<String>, binaries: Vec<PathBuf>,
        binary: Option<PathBuf>, versions: Vec<String>, system_options: Vec<String>,
        client_options: Vec<String>, keys: Option<u64>, ops_per_key: Option<u64>,
        values: Option<String>, mix: MixArgs, transactions: TransactionArgs, timeout: Option<u64>,
        recovery_limit: Option<u64>, availability: Option<maelstrom::Availability>,
        settle: Option<u64>, keep_going: bool, consistency_models: Vec<String>, disk_faults: bool,
        disk: Option<plan::DiskKind> as _, plain: bool, history_format: Option<plan::HistoryFormat>,
        network: Option<plan::NetworkBackend>, pcap: bool, limits: LimitArgs,
    }
    and { ..Default::default() }
}

released! {
    #[derive(Debug, Clone)]
    pub struct RunArgs => planned::RunArgs {
        time: Option<u64>, test_count: u64, plan: PlanArgs as _, store: StoreArgs,
        output: OutputArgs,
    }
}

released! {
    #[derive(Debug, Clone)]
    pub struct CampaignArgs => campaign::CampaignArgs {
        file: Option<PathBuf>, runs: u64, total_time: u64, run_time: Option<u64>, fixed: bool,
        fail_fast: bool, keep_all: bool, junit: Option<PathBuf>, replays: u64,
        label: Option<String>, fresh: bool, jobs: JobsArgs, spread: SpreadArgs,
        retention: RetentionArgs, results: SummaryArgs, plan: PlanArgs as _, store: StoreArgs,
        output: OutputArgs,
    }
    and { explain: 0.0 }
}

released! {
    #[derive(Debug, Clone)]
    pub struct ReplayArgs => replay::ReplayArgs {
        run: PathBuf, times: Option<u64>, jobs: JobsArgs, store: StoreArgs, output: OutputArgs,
    }
    and { programs: Default::default(), debugger: Default::default(), capture: Default::default() }
}

released! {
    #[derive(Debug, Clone)]
    pub struct KnownArgs => known::KnownArgs {
        behaviours: Vec<String>, all: bool, fetch: bool, runs: Option<u64>, time: Option<u64>,
        seed: u64, junit: Option<PathBuf>, store: StoreArgs, output: OutputArgs,
    }
    and { print: false, binary: None }
}

released! {
    #[derive(Debug, Clone)]
    pub struct SystemsArgs => systems::SystemsArgs { systems: Vec<String>, json: bool }
    and { print: false }
}
