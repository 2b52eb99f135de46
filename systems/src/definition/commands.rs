//! Administrative commands that are run as faults.

use faults::scenario::Offer;
use faults::target::Purpose;
use serde::{Deserialize, Serialize};

use super::Definition;
use super::probe::Probe;

/// An administrative command that is run as a fault. It has either `command` or `ask`.
///
/// Templates refer to the target node. `{asked.name}` and `{asked.ip}` refer to the node that
/// receives the request: the leader for a transfer, and otherwise the target.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields)]
pub struct FaultCommand {
    /// The command's purpose. A scenario picks a command with the purpose that it needs. If there
    /// is none, it tries the commands that omit this field.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(test, schemars(schema_with = "crate::schema::purposes"))]
    pub does: Option<Purpose>,
    /// The program and its arguments. It runs on a host that reaches every node despite
    /// partitions, and must exit with status 0.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[cfg_attr(test, schemars(length(min = 1)))]
    pub command: Vec<String>,
    /// A request, instead of `command`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) ask: Option<Probe>,
    /// The timeout, in milliseconds.
    #[serde(default = "limit_ms")]
    #[cfg_attr(test, schemars(range(min = 1)))]
    pub limit_ms: u64,
}

fn limit_ms() -> u64 {
    10_000
}

impl FaultCommand {
    /// Returns its request, in whichever field it is given.
    pub fn probe(&self) -> Probe {
        let program = || Probe::Command(self.command.clone());
        self.ask.clone().unwrap_or_else(program)
    }
}

impl Definition {
    /// Returns its commands, as scenarios see them.
    pub fn offered_commands(&self) -> Vec<Offer> {
        let commands = self.commands.iter();
        commands
            .map(|(name, it)| Offer::new(name, it.does))
            .collect()
    }
}
