//! Command: an administrative operation, run with the system's own program. Examples are
//! compaction, defragmentation, snapshots and leadership transfer.

use histories::{Value, to_value};
use serde::{Deserialize, Serialize};

use super::common::members::{wait_problem, with_leader};
use super::common::{
    About, Data, Draws, Effect, Family, FaultKind, Holds, InWalks, Needs, Processes, Profile, Site,
    Undo,
};
use crate::aim::{Aim, Prepared, Role};
use crate::target::{Commands, Name, Purpose, TargetError};

pub(super) const ABOUT: About = About {
    family: Family::Administration,
    needs: Needs::Commands,
    processes: Processes::Untouched,
    data: Data::Kept,
    in_walks: InWalks::Weight(6),
    weights: &[(Profile::Explore, 1)],
};

/// Runs a command from the system's definition, once for each target node.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Command {
    /// The target nodes.
    pub(crate) target: Role,
    /// The command's name. If empty, faults rotate through the commands.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub name: String,
    /// How long the schedule waits for the command on each node, in milliseconds. It then runs on
    /// until the fault ends, and may fail. If this is unset, the schedule waits for its success.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) wait_ms: Option<u64>,
}

/// One node's evidence. A command that still runs has neither `said` nor `failed`.
#[derive(Serialize)]
struct Ran {
    command: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    does: Option<Purpose>,
    #[serde(skip_serializing_if = "Option::is_none")]
    said: Option<Value>,
    #[serde(skip_serializing_if = "Option::is_none")]
    failed: Option<String>,
}

impl Command {
    /// Returns the name of the command that the fault with this ID runs.
    fn name_for(&self, fault: u64, commands: &dyn Commands) -> String {
        let names = commands.names();
        let turn = usize::try_from(fault).unwrap_or_default();
        match names.get(turn.checked_rem(names.len()).unwrap_or_default()) {
            Some(next) if self.name.is_empty() => next.clone(),
            _ => self.name.clone(),
        }
    }

    /// Describes a command's outcome, which is `None` while it runs.
    fn evidence(
        &self,
        fault: u64,
        commands: &dyn Commands,
        outcome: Option<Result<Value, TargetError>>,
    ) -> Result<Value, TargetError> {
        let command = self.name_for(fault, commands);
        let does = commands.purpose(&command);
        // A system may always refuse a transfer.
        let may_fail = self.wait_ms.is_some() || does == Some(Purpose::Transfer);
        let (said, failed) = match outcome.transpose() {
            Ok(said) => (said, None),
            Err(why) if may_fail => (None, Some(why.0)),
            Err(why) => return Err(why),
        };
        Ok(to_value(&Ran {
            command,
            does,
            said,
            failed,
        }))
    }
}

/// Returns whether a command succeeded, or `None` if one may still do so.
fn has_succeeded(effect: &Effect) -> Option<bool> {
    let has_succeeded = effect.any(|ran| ran.get("said").is_some());
    let is_running = effect.any(|ran| ran.get("failed").is_none());
    (has_succeeded || !is_running).then_some(has_succeeded)
}

impl FaultKind for Command {
    fn draw(draws: &mut Draws<'_>) -> Option<Self> {
        let roles = [Role::One, Role::Leader, Role::Follower, Role::All];
        Some(Command {
            target: draws.target_among("command", &roles)?,
            ..Command::default()
        })
    }

    fn problem(&self) -> Option<(&'static str, String)> {
        wait_problem(self.wait_ms?)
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

    /// A command that may fail keeps the plan's order, so that it can be for a node that is down.
    fn preferred(&self, order: &[Name], holds: &Holds) -> Vec<Name> {
        match self.wait_ms {
            Some(_) => order.to_vec(),
            None => holds.running_first(order),
        }
    }

    fn prepare(&self, order: &[Name], leader: Option<&str>) -> Prepared {
        with_leader(self.aim(), order, leader)
    }

    fn undo(&self, _: &Prepared) -> Undo {
        Undo::Nothing
    }

    fn inject(&self, site: &mut Site<'_>) -> Effect {
        let leader = site.prepared.choices.leader.clone().flatten();
        let mut effect = Effect::on_each(site.nodes(), |node| {
            let commands = site.target.commands()?;
            let name = self.name_for(site.id, commands);
            let job = commands.begin(node, &name, leader.as_deref())?;
            let Some(wait_ms) = self.wait_ms else {
                let outcome = site.wait(|_| job.finish());
                return self.evidence(site.id, commands, Some(outcome));
            };
            let (outcome, job) = site.wait(move |_| (job.within(wait_ms), job));
            if outcome.is_none() {
                let jobs = site.holds.jobs.entry(site.id).or_default();
                jobs.insert(node.clone(), job);
            }
            self.evidence(site.id, commands, outcome)
        });
        effect.effective = has_succeeded(&effect);
        effect
    }

    /// Collects the commands that ran on, and cuts short those that still run.
    fn heal(&self, site: &mut Site<'_>) -> Effect {
        let Some(jobs) = site.holds.jobs.remove(&site.id) else {
            return Effect::default();
        };
        let nodes: Vec<Name> = jobs.keys().cloned().collect();
        let mut effect = Effect::on_each(&nodes, |node| {
            self.evidence(site.id, site.target.commands()?, jobs[node].within(0))
        });
        // A failure here does not undo the success of one that ended in time.
        let are_all = nodes.len() == site.nodes().len();
        effect.effective = has_succeeded(&effect).filter(|it| *it || are_all);
        effect
    }
}
