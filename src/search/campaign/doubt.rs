//! Why a violation may not be the system's fault. It is counted and kept like any other, but makes
//! its campaign `unknown` rather than `invalid`.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};
use systems::definition::Dimension;

use crate::plan::format::Plan;
use crate::plan::options::PlanArgs;

/// What may have caused a failure, and was the campaign's own choice.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Doubt {
    /// The system has never served with this number of nodes.
    Nodes,
    /// It has never served this workload.
    Workload,
    /// The disks were strict, and the same plan passes on ext4.
    StrictDisks,
    /// The values were texts, and none came back.
    Text,
    /// It is a crash image that lacks its control or its second try.
    Unconfirmed,
}

impl Doubt {
    /// Returns those that cannot arise, since an option or the definition decides the setting.
    pub(crate) fn settled(plan: &Plan, typed: &PlanArgs) -> BTreeSet<Doubt> {
        let definition = plan.system.definition();
        let excluded = Vec::from_iter(definition.iter().flat_map(|it| &it.walk.exclude));
        let has_disk = typed.disk.or(plan.declared_disk()).is_some();
        let settings = [
            (Doubt::Nodes, Dimension::Nodes, typed.nodes.is_some()),
            (
                Doubt::Workload,
                Dimension::Workload,
                typed.workload.is_some(),
            ),
            (Doubt::StrictDisks, Dimension::Disk, has_disk),
            (Doubt::Text, Dimension::Text, typed.large_values.is_some()),
        ];
        (settings.into_iter())
            .filter(|(_, dimension, is_set)| *is_set || excluded.contains(&dimension))
            .map(|(doubt, ..)| doubt)
            .collect()
    }

    /// Says what is in doubt, and how to settle it.
    pub(crate) fn advice(self) -> &'static str {
        match self {
            Doubt::Nodes => {
                "the campaign chose the number of nodes (hint: if the system need not work with that many, \
                 add `walk.exclude = [\"nodes\"]` to the definition)"
            }
            Doubt::Workload => {
                "the campaign chose the workload (hint: if the system does not support it, add \
                 `walk.exclude = [\"workload\"]` to the definition)"
            }
            Doubt::StrictDisks => {
                "it showed on strict disks, but not on ext4 (hint: add `disk = \"strict\"` to the definition \
                 if the system must survive those, or else `disk = \"ext4\"`)"
            }
            Doubt::Text => {
                "the campaign tried texts as values, and none came back (hint: if the system stores only \
                 numbers, add `walk.exclude = [\"text\"]` to the definition)"
            }
            Doubt::Unconfirmed => {
                "the time ended before the control of this crash image (hint: replay it)"
            }
        }
    }
}
