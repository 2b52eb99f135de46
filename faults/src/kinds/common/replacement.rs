//! Takes a node out of the cluster, empties it and lets it join as a new member.
//!
//! Raft survives the loss of a node's log and vote only once its removal is committed. So each step
//! waits until the cluster has confirmed the one before, and another try goes on where the last one
//! stopped. The node may keep its name, and so could help to outvote the others in an old
//! configuration. So nodes join one at a time, and only when every removed node is down.

use histories::Value;

use super::Site;
use super::members::Reported;
use super::processes::KEPT_DOWN;
use crate::evidence::confirmation;
use crate::target::{JoinOrder, Name, Part, TargetError};

/// How far the replacement of a node has come.
#[derive(Debug)]
pub(crate) struct Replacement {
    pub fault: u64,
    stage: Stage,
    /// Whether the new node has been started.
    pub is_joining: bool,
    /// The node to ask first. One that confirmed the last step cannot answer from older members.
    leader: Option<Name>,
}

/// The last step of a replacement that is certain.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Stage {
    Leaving,
    Removed,
    Emptied,
    Added,
}

/// The steps of replacing one node.
pub(crate) struct Steps<'a, 'site> {
    pub site: &'a mut Site<'site>,
    pub node: &'a Name,
    /// The limit for each wait.
    pub wait_ms: u64,
}

impl<'site> Steps<'_, 'site> {
    /// Begins the replacement. From now on the node may exit, as a removed member may.
    pub(crate) fn begin(&mut self) -> Result<(), TargetError> {
        self.site.target.replacements()?.dismiss(self.node)?;
        let replacement = Replacement {
            fault: self.site.id,
            stage: Stage::Leaving,
            is_joining: false,
            leader: self.site.prepared.choices.leader.clone().flatten(),
        };
        (self.site.holds.replacements).insert(self.node.clone(), replacement);
        Ok(())
    }

    /// Asks for the removal or the addition, and advances if the cluster confirms it. Returns the
    /// cluster's report either way.
    pub(crate) fn ask(&mut self, part: Part) -> Result<Value, TargetError> {
        let (node, leader) = (self.node, self.replacement()?.leader.clone());
        let report = (self.site).change(node, part, leader.as_deref(), self.wait_ms)?;
        let replacement = self.replacement()?;
        if let Some(reported) = Reported::of(&report).filter(|list| list.confirms(node, part)) {
            replacement.leader = reported.leader.map(Name::from);
            replacement.stage = match part {
                Part::Outside => Stage::Removed,
                _ => Stage::Added,
            };
        }
        Ok(report)
    }

    /// Like `ask`, but fails unless the cluster confirms the change.
    pub(crate) fn require(&mut self, part: Part) -> Result<Value, TargetError> {
        let (report, node) = (self.ask(part)?, self.node);
        let step = match part {
            Part::Outside => "removal",
            _ => "addition",
        };
        match confirmation(&report, node, part) {
            Ok(()) => Ok(report),
            Err(why) => Err(TargetError(format!(
                "the {step} of {node} is not confirmed: {why}"
            ))),
        }
    }

    /// Kills the node, and keeps it down until it joins.
    pub(crate) fn stop(&mut self) -> Result<(), TargetError> {
        let (fault, node) = (self.replacement()?.fault, self.node);
        let was_down = self.site.holds.down.is_held(node);
        self.site.holds.down.hold(node, fault);
        self.site.holds.stopped.release_all(node);
        match was_down {
            true => Ok(()),
            false => self.site.target.kill(node).map(drop),
        }
    }

    /// Takes every step that is left, and those of other replacements that must come first.
    pub(crate) fn finish(&mut self) -> Result<Value, TargetError> {
        let stages = self.site.holds.replacements.iter();
        let stages = Vec::from_iter(stages.map(|(node, other)| (node.clone(), other.stage)));
        for (other, stage) in &stages {
            if other != self.node && *stage >= Stage::Emptied {
                self.of(other).join()?;
            }
        }
        for (other, stage) in &stages {
            if *stage == Stage::Leaving {
                self.of(other).require(Part::Outside)?;
            }
            if *stage <= Stage::Removed {
                self.of(other).stop()?;
            }
        }
        self.join()
    }

    /// Empties the removed node, has it added and started, and waits until it is ready.
    fn join(&mut self) -> Result<Value, TargetError> {
        let (target, node, members) = (self.site.target, self.node, self.members()?);
        if self.replacement()?.stage == Stage::Removed {
            (self.site).wait(|target| target.replacements()?.empty(node, &members))?;
            self.replacement()?.stage = Stage::Emptied;
        }
        let mut added = Value::Nil;
        let is_added_first = target.membership()?.join_order() == JoinOrder::AddFirst;
        if is_added_first && self.replacement()?.stage == Stage::Emptied {
            added = match members.len() {
                // A majority of two includes the new node, so the confirmation may need it to run.
                1 => self.ask(Part::Voter).unwrap_or_default(),
                _ => self.require(Part::Voter).map_err(with_hint_of_order)?,
            };
        }
        let fault = self.replacement()?.fault;
        let may_run = self.site.holds.down.release(node, fault);
        if may_run {
            target.start(node)?;
            self.replacement()?.is_joining = true;
        }
        if self.replacement()?.stage == Stage::Emptied {
            if !may_run {
                return Err(TargetError(format!("{node} cannot join: {KEPT_DOWN}")));
            }
            added = self.require(Part::Voter)?;
        }
        // It may have to ask the others while it starts, so only faults that aim at a join begin until then.
        let wait_ms = self.wait_ms;
        let ready = match may_run {
            true => Value::Bool(self.site.wait(|target| {
                (target.replacements()).map(|nodes| nodes.becomes_ready(node, wait_ms))
            })?),
            false => KEPT_DOWN.into(),
        };
        self.site.holds.replacements.remove(node);
        Ok(Value::Map(vec![
            ("added".into(), added),
            ("ready".into(), ready),
        ]))
    }

    /// Returns the nodes that stay members, those that are likeliest to answer first.
    fn members(&mut self) -> Result<Vec<Name>, TargetError> {
        let leader = self.replacement()?.leader.clone();
        let holds = &self.site.holds;
        let mut members = self.site.group();
        members.retain(|node| !holds.replacements.contains_key(node));
        members.sort_by_key(|node| Some(node) != leader.as_ref());
        Ok(holds.running_first(&members))
    }

    fn replacement(&mut self) -> Result<&mut Replacement, TargetError> {
        let replacement = self.site.holds.replacements.get_mut(self.node);
        replacement.ok_or_else(|| TargetError(format!("{} is not being replaced", self.node)))
    }

    fn of<'b>(&'b mut self, node: &'b Name) -> Steps<'b, 'site> {
        Steps {
            site: self.site,
            node,
            wait_ms: self.wait_ms,
        }
    }
}

fn with_hint_of_order(TargetError(why): TargetError) -> TargetError {
    TargetError(format!(
        "{why} (hint: if the system adds only a node that runs, set join_order = \"start-first\" in [members.requests])"
    ))
}
