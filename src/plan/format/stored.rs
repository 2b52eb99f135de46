//! A plan's stored form. It differs from [`Plan`] in `disk`, which has more values than that public field.

use faults::schedule::Schedule;
use maelstrom::MaelstromOptions;
use serde::{Deserialize, Deserializer, Serialize, Serializer};

use super::{
    CheckPlan, DeterministicPlan, DiskKind, DiskModel, FaultPlan, HistoryFormat, ImagePlan,
    NetworkPlan, Plan, Reproduces, SandboxMode, SystemPlan, TestPlan, WorkloadPlan,
};

#[derive(Serialize, Deserialize)]
#[serde(
    remote = "Plan",
    rename = "Plan",
    deny_unknown_fields,
    default = "Plan::default"
)]
struct Stored {
    version: u32,
    seed: u64,
    duration_ms: u64,
    sandbox: SandboxMode,
    disk_faults: bool,
    #[serde(skip)]
    disk: DiskKind,
    #[serde(rename = "disk", skip_serializing_if = "Option::is_none")]
    exact_disk: Option<DiskModel>,
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    stacks: bool,
    history_format: HistoryFormat,
    network: NetworkPlan,
    #[serde(skip_serializing_if = "Option::is_none")]
    deterministic: Option<DeterministicPlan>,
    system: SystemPlan,
    workload: WorkloadPlan,
    #[serde(skip_serializing_if = "Option::is_none")]
    tests: Option<TestPlan>,
    faults: FaultPlan,
    check: CheckPlan,
    #[serde(skip_serializing_if = "Option::is_none")]
    maelstrom: Option<MaelstromOptions>,
    #[serde(skip_serializing_if = "Option::is_none")]
    images: Option<ImagePlan>,
    #[serde(skip_serializing_if = "Option::is_none")]
    reproduces: Option<Reproduces>,
    schedule: Schedule,
}

impl Serialize for Plan {
    fn serialize<S: Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
        let exact_disk = Some(self.disk_model()).filter(|model| *model != DiskModel::default());
        let stored = Plan {
            exact_disk,
            ..self.clone()
        };
        Stored::serialize(&stored, to)
    }
}

impl<'de> Deserialize<'de> for Plan {
    fn deserialize<D: Deserializer<'de>>(from: D) -> Result<Self, D::Error> {
        let mut plan = Stored::deserialize(from)?;
        plan.set_disk_model(plan.exact_disk.unwrap_or_default());
        Ok(plan)
    }
}
