//! Released names of plans.

use std::path::Path;

use basics::{Released, TooNew};
use systems::parse;

use crate::plan::options::PlanArgs;
use crate::plan::scenarios::{self, ScenarioPlan};
use crate::plan::{self, PlanError, format};

/// Converts a plan or a part of one that was just read or made. Refuses to drop a newer setting.
pub(super) fn whole<T>(new: T::Successor) -> Result<T, PlanError>
where
    T: Released<Successor: Clone + PartialEq> + Clone,
{
    let old = T::from_successor(new.clone()).ok();
    old.filter(|old| old.clone().into_successor() == new)
        .ok_or_else(|| PlanError::new(TooNew("plan::Plan").to_string()))
}

/// Converts a plan that was just made, or read from `file`. Faults that were drawn for it without
/// being asked for by name are drawn again, from released names only.
fn released_plan(
    mut plan: format::Plan,
    file: Option<&Path>,
    typed_scenarios: Option<&str>,
) -> Result<at_root::Plan, PlanError> {
    let is_stored = file.is_some_and(|file| has_field(file, "schedule"));
    let is_drawn =
        !is_stored && !plan.faults.explicit && whole::<at_root::Plan>(plan.clone()).is_err();
    let faults = &mut plan.faults;
    let keeps_kinds = !is_drawn || faults.required;
    (faults.kinds).retain(|kind, _| keeps_kinds || faults::Kind::try_from(*kind).is_ok());
    if let Some(drawn) = &mut faults.scenarios {
        let keeps = !is_drawn || scenarios::named(typed_scenarios.unwrap_or("all"))?.is_some();
        (drawn.among).retain(|it| keeps || faults::Scenario::try_from(*it).is_ok());
        // The other fields only steer a new draw.
        let scenes = std::mem::take(&mut drawn.scenes);
        *drawn = ScenarioPlan::new(drawn.among.clone(), drawn.timing);
        drawn.scenes = scenes;
    }
    if is_drawn {
        plan::draw(&mut plan)?;
    }
    whole(on_whole_nodes(plan))
}

fn has_field(file: &Path, name: &str) -> bool {
    std::fs::read_to_string(file).is_ok_and(|text| parse::has_field(&text, name))
}

/// Lets drawn faults hit whole nodes, since a released fault can name neither a program nor operations.
fn on_whole_nodes(mut plan: format::Plan) -> format::Plan {
    let is_drawn = !plan.faults.explicit;
    for fault in plan.schedule.faults.iter_mut().filter(|_| is_drawn) {
        (fault.reach.program, fault.targets_get) = (None, None);
    }
    plan
}

fn make_released(
    args: &PlanArgs,
    time_ms: Option<u64>,
    seed: u64,
) -> Result<at_root::Plan, PlanError> {
    let mut plan = format::Plan::make(args, time_ms, seed)?;
    // A released plan cannot say ext4, so its default stays `ordered`.
    if args.disk.is_none()
        && !args
            .plan
            .as_deref()
            .is_some_and(|file| has_field(file, "disk"))
    {
        plan.exact_disk = None;
    }
    released_plan(
        plan,
        args.plan.as_deref(),
        args.scenarios.scenarios.as_deref(),
    )
}

/// The names in `whitewater::plan`, which re-exports them.
pub mod at_root {
    use std::collections::{BTreeMap, BTreeSet};
    use std::path::{Path, PathBuf};
    use std::sync::Arc;

    use basics::released;
    use cluster::remote::Host;
    use faults::{Kind, Name, Profile, Scenario, Scene, Schedule, Timing};
    use maelstrom::{Availability, MaelstromOptions};
    use serde::{Deserialize, Serialize};
    use systems::Definition;
    use workloads::clients::ClientOptions;
    use workloads::{Mix, TransactionOptions};

    use super::{make_released, released_plan, whole};
    use crate::compat::args::PlanArgs;
    use crate::plan::{
        DiskKind, HistoryFormat, NetworkPlan, PlanError, SandboxMode, VersionPlan, format,
        scenarios,
    };
    use crate::store::{RunFolder, StoreError};

    released! {
        #[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
        #[serde(try_from = "format::Plan", into = "format::Plan")]
        pub try struct Plan => format::Plan {
            version: u32, seed: u64, duration_ms: u64, sandbox: SandboxMode, disk_faults: bool,
            disk: DiskKind, history_format: HistoryFormat, network: NetworkPlan,
            system: SystemPlan as _, workload: WorkloadPlan as _, faults: FaultPlan as _,
            check: CheckPlan as _, maelstrom: Option<MaelstromOptions>, schedule: Schedule as _,
        }
        and { ..Default::default() }
    }

    released! {
        #[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
        #[serde(try_from = "format::SystemPlan", into = "format::SystemPlan")]
        pub try struct SystemPlan => format::SystemPlan {
            name: String, nodes: Vec<Name>, hosts: Vec<Host>, docker: Option<String>,
            data_dir: Option<PathBuf>, keep_data: bool, log_limit_mib: Option<u64>, bugs: Vec<String>,
            binary: Option<PathBuf>, versions: Vec<VersionPlan>, options: BTreeMap<String, String>,
            client_options: BTreeMap<String, String>, here: Option<PathBuf>,
            definition: Option<Arc<Definition>> as _,
        }
        and { ..Default::default() }
    }

    released! {
        #[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
        #[serde(from = "format::WorkloadPlan", into = "format::WorkloadPlan")]
        pub struct WorkloadPlan => format::WorkloadPlan {
            name: String, clients: u64, rate_per_s: u64, rate_thousandths: u64, settle_ms: u64,
            keys: u64, ops_per_key: u64, values: String, timeout_ms: u64,
            transactions: TransactionOptions, mix: Mix,
        }
        and { ..Default::default() }
    }

    released! {
        #[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
        #[serde(try_from = "format::FaultPlan", into = "format::FaultPlan")]
        pub try struct FaultPlan => format::FaultPlan {
            profile: Profile, required: bool, must_have: BTreeSet<Kind> as _, explicit: bool,
            interval_ms: u64, duration_ms: u64, overlap_max: u32, quiet_start_ms: u64,
            quiet_end_ms: u64, recovery_limit_ms: u64, kinds: BTreeMap<Kind, u32> as _,
            scenarios: Option<ScenarioPlan> as _,
        }
        and { ..Default::default() }
    }

    released! {
        #[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
        #[serde(from = "format::CheckPlan", into = "format::CheckPlan")]
        pub struct CheckPlan => format::CheckPlan {
            model: String, consistency: Vec<String>, availability: Option<Availability>,
            time_limit_ms: u64, memory_limit_mib: u64, keep_going: bool,
        }
        and { ..Default::default() }
    }

    released! {
        #[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
        #[serde(try_from = "scenarios::ScenarioPlan", into = "scenarios::ScenarioPlan")]
        pub try struct ScenarioPlan => scenarios::ScenarioPlan {
            among: BTreeSet<Scenario> as _, timing: Timing, scenes: Vec<Scene> as _,
        }
        and { events: Vec::new(), points: Vec::new(), commands: Vec::new(), failpoints: Vec::new(), order: Vec::new(), extra_kinds: Vec::new(), start_cost_ms: None, load: None, patience: BTreeMap::new(), required: false, combinations: Vec::new(), files: Vec::new() }
    }

    macro_rules! defaults {
        ($($name:ident),+) => {$(
            impl Default for $name {
                fn default() -> Self {
                    whole(Default::default()).expect("a test keeps the defaults within the release")
                }
            }
        )+};
    }

    defaults!(Plan, SystemPlan, WorkloadPlan, FaultPlan, CheckPlan);

    impl Plan {
        pub(crate) fn successor(&self) -> format::Plan {
            self.clone().into()
        }

        pub fn read(file: &Path) -> Result<Self, PlanError> {
            released_plan(format::Plan::read(file)?, Some(file), None)
        }

        pub fn from_options(options: &[&str], seed: u64) -> Result<Self, PlanError> {
            let args = crate::plan::parse_options(options).map_err(PlanError::new)?;
            make_released(&args.plan, args.time, seed)
        }

        pub fn validate(&self) -> Result<(), PlanError> {
            self.successor().validate()
        }

        pub fn to_toml(&self) -> String {
            self.successor().to_toml()
        }

        pub fn scenes(&self) -> &[Scene] {
            self.faults.scenarios.as_ref().map_or(&[], |it| &it.scenes)
        }
    }

    impl SystemPlan {
        pub fn is_here(&self) -> bool {
            format::SystemPlan::from(self.clone()).is_here()
        }

        pub fn definition(&self) -> Result<Arc<Definition>, PlanError> {
            (self.definition.clone()).map_or_else(|| systems::builtin(&self.name), Ok)
        }

        pub fn client(&self) -> Result<ClientOptions, PlanError> {
            whole(format::SystemPlan::from(self.clone()).client()?)
        }

        pub fn here(&self) -> &Path {
            self.here.as_deref().unwrap_or(Path::new(""))
        }
    }

    impl FaultPlan {
        pub fn are_asked_for(&self) -> bool {
            format::FaultPlan::from(self.clone()).are_asked_for()
        }
    }

    pub fn make(args: &PlanArgs, time_ms: Option<u64>, fresh_seed: u64) -> Result<Plan, PlanError> {
        make_released(&args.clone().into(), time_ms, fresh_seed)
    }

    pub fn reseed(plan: &Plan, seed: u64) -> Result<Plan, PlanError> {
        whole(super::on_whole_nodes(plan.successor().reseed(seed)?))
    }

    pub fn set_schedule(plan: &mut Plan, text: &str) -> Result<(), PlanError> {
        let mut new = plan.successor();
        new.set_schedule(text)?;
        whole(new).map(|old| *plan = old)
    }

    #[doc(hidden)]
    impl RunFolder {
        pub fn create(store: &Path, plan: &Plan) -> Result<Self, StoreError> {
            RunFolder::for_plan(store, &plan.successor())
        }

        pub fn plan(&self) -> Result<Plan, StoreError> {
            let file = self.plan_path();
            Ok(released_plan(self.read_plan()?, Some(&file), None)?)
        }
    }

    pub mod of_maelstrom {
        use faults::Kind::{self, *};

        pub use crate::plan::for_maelstrom::SYSTEM;

        pub const KINDS: [Kind; 10] = [
            Partition,
            Kill,
            Pause,
            Loss,
            Duplicate,
            Reorder,
            Delay,
            Restart,
            CrashLoop,
            KillAtStart,
        ];
    }
}

pub mod criteria {
    use checkers::{Analysis, Consistency, ModelOptions};
    use histories::Value;

    use super::at_root::Plan;
    use crate::plan::criteria as new;

    basics::released! {
        #[derive(Debug, Clone, Default, PartialEq, Eq)]
        pub try struct Criteria => new::Criteria {
            model: Option<ModelOptions> as _, analyses: Vec<Analysis> as _, initial: Option<Value>,
            consistency: Vec<Consistency>,
        }
        and { ..Default::default() }
    }

    fn released(new: basics::Result<new::Criteria>) -> Result<Criteria, String> {
        Ok(Criteria::try_from(new?).map_err(basics::Error::from)?)
    }

    impl Criteria {
        pub fn of_model(model: ModelOptions) -> Self {
            Criteria {
                initial: model.initial.clone(),
                model: Some(model),
                ..Criteria::default()
            }
        }

        pub fn has_transactions(&self) -> bool {
            new::Criteria::from(self.clone()).has_transactions()
        }

        pub fn is_of_bank(&self) -> bool {
            new::Criteria::from(self.clone()).is_of_bank()
        }

        pub fn needs_numbers(&self) -> bool {
            new::Criteria::from(self.clone()).needs_numbers()
        }

        pub fn of_workload(workload: &str, model: &str) -> Result<Self, String> {
            released(new::Criteria::of_workload(workload, model))
        }

        pub fn of_run(system: &str, workload: &str, model: &str) -> Result<Self, String> {
            released(new::Criteria::of_run(system, workload, model))
        }

        pub fn of_plan(plan: &Plan) -> Result<Self, String> {
            released(new::Criteria::of_plan(&plan.successor()))
        }
    }
}

pub mod programs {
    use std::path::Path;

    use systems::Definition;

    pub use crate::plan::programs::{Found, Missing, first_of};
    use crate::plan::{VersionPlan, programs as new};

    pub fn find(
        definition: &Definition,
        given: Option<&Path>,
        here: &Path,
    ) -> Result<Found, Missing> {
        new::find(&definition.clone().into(), given, here)
    }

    pub fn find_version(
        definition: &Definition,
        version: &VersionPlan,
        here: &Path,
    ) -> Result<Found, Missing> {
        new::find_version(&definition.clone().into(), version, here)
    }

    pub fn on_hosts(
        definition: &Definition,
        given: Option<&Path>,
    ) -> Result<(Found, Vec<String>), Missing> {
        new::on_hosts(&definition.clone().into(), given)
    }
}

#[cfg(test)]
mod tests {
    use super::at_root::*;
    use crate::plan::format;

    /// A kind or a scenario that joins a profile must be left out of the released plans.
    #[test]
    fn every_profile_and_built_in_system_gives_a_released_plan() {
        assert_eq!(Plan::default().successor(), format::Plan::default());
        let profiles = faults::Profile::ALL
            .iter()
            .map(|it| ["--profile", it.name()]);
        for options in profiles.chain(systems::BUILTIN.map(|(name, _)| ["--system", name])) {
            let old = Plan::from_options(&options, 7).unwrap();
            let new = format::Plan::from_options(&options, 7).unwrap();
            // Redis has programs that a fault can hit alone.
            let is_newer = matches!(options[1], "explore" | "redis");
            assert_eq!(old.to_toml() != new.to_toml(), is_newer, "{options:?}");
            assert_eq!(toml::from_str::<Plan>(&old.to_toml()).unwrap(), old);
            for seed in 0..20 {
                reseed(&old, seed).unwrap();
            }
            old.system.definition().unwrap();
        }
        for (name, text) in systems::BUILTIN {
            let direct: systems::Definition = toml::from_str(text).unwrap();
            assert_eq!(direct, *systems::builtin(name).unwrap());
        }
    }
}
