//! Command: an administrative operation, run with the system's own program. Examples are
//! compaction, defragmentation, snapshots and leadership transfer.

use histories::{Value, to_value};
use serde::{Deserialize, Serialize};

use super::common::{
    About, Data, Draws, Effect, Family, FaultKind, Needs, Processes, Profile, Site, Undo,
};
use crate::aim::{Aim, Prepared, Role};

pub(super) const ABOUT: About = About {
    family: Family::Administration,
    needs: Needs::Commands,
    processes: Processes::Untouched,
    data: Data::Kept,
    is_background: true,
    weights: &[(Profile::Explore, 1)],
};

/// Runs a command from the system's definition, once for each target node.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Command {
    /// The target nodes.
    pub target: Role,
    /// The command's name. If empty, faults rotate through the commands.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub name: String,
}

/// One node's evidence.
#[derive(Serialize)]
struct Ran<'a> {
    command: &'a str,
    said: Value,
}

impl FaultKind for Command {
    fn draw(draws: &mut Draws<'_>) -> Option<Self> {
        let roles = [Role::One, Role::Leader, Role::Follower, Role::All];
        let target = draws.target_among("command", &roles)?;
        let name = String::new();
        Some(Command { target, name })
    }

    fn aim(&self) -> Aim<'_> {
        Aim::Nodes(self.target)
    }

    /// The target nodes keep serving.
    fn takes_majority_down(&self) -> bool {
        false
    }

    /// A command is a one-off action, so the duration only covers its consequences.
    fn own_length_ms(&self, draws: &mut Draws<'_>) -> Option<u64> {
        Some(draws.between(50, 300))
    }

    fn undo(&self, _: &Prepared) -> Undo {
        Undo::Nothing
    }

    fn inject(&self, site: &mut Site<'_>) -> Effect {
        let mut effect = Effect::on_each(site.nodes(), |node| {
            let commands = site.target.commands()?;
            let names = commands.names();
            let number = usize::try_from(site.id).unwrap_or_default();
            let command = match names.get(number.checked_rem(names.len()).unwrap_or_default()) {
                Some(next) if self.name.is_empty() => next,
                _ => &self.name,
            };
            let said = commands.run(node, command)?;
            Ok(to_value(&Ran { command, said }))
        });
        // A failed command is an error, so any result counts as an effect.
        effect.effective = Some(effect.any(|_| true));
        effect
    }

    fn heal(&self, _: &mut Site<'_>) -> Effect {
        Effect::default()
    }
}
