//! Command: an administrative operation, run with the system's own program. Examples are
//! compaction, defragmentation, snapshots and leadership transfer.

use histories::Value;
use serde::{Deserialize, Serialize};

use crate::aim::Aim;
use crate::draws::Draws;
use crate::kind::{Effect, FaultKind, Prepared};
use crate::standing::Standing;
use crate::{Role, Target, TargetError, Unavailable, Undo};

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

impl FaultKind for Command {
    fn available(target: &dyn Target) -> Result<(), Unavailable> {
        target.commands().map(drop)
    }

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

    fn inject(
        &self,
        id: u64,
        prepared: &Prepared,
        target: &dyn Target,
        _: &mut Standing,
    ) -> Effect {
        let mut effect = Effect::on_each(&prepared.targets, |node| {
            let commands = target.commands();
            let commands = commands.map_err(|why| TargetError(why.to_string()))?;
            let names = commands.names();
            let number = usize::try_from(id).unwrap_or_default();
            let name = match names.get(number.checked_rem(names.len()).unwrap_or_default()) {
                Some(next) if self.name.is_empty() => next,
                _ => &self.name,
            };
            let output = commands.run(node, name)?;
            Ok(Value::Map(vec![
                ("command".into(), name.as_str().into()),
                ("said".into(), output),
            ]))
        });
        // A failed command is an error, so any result counts as an effect.
        effect.effective = Some(effect.any(|_| true));
        effect
    }

    fn heal(&self, _: u64, _: &Prepared, _: &dyn Target, _: &mut Standing) -> Effect {
        Effect::default()
    }
}
