//! What faults do through the system's own interface: its members and its commands.

use std::any::Any;
use std::sync::mpsc::{self, Receiver};
use std::time::Duration;

use histories::Value;
use strum::{IntoStaticStr, VariantArray};

use super::{Name, TargetError, Unavailable};
use crate::names::by_name;

/// A node's status in the system's membership configuration.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Part {
    /// A voting member.
    Voter,
    /// A member that receives all data but does not vote.
    Learner,
    /// Not a member.
    Outside,
}

/// The order in which an empty node becomes a member and starts.
#[derive(Debug, Clone, Copy, PartialEq, Eq, VariantArray, IntoStaticStr)]
#[strum(serialize_all = "kebab-case")]
pub enum JoinOrder {
    /// It is added while it is down, and then started.
    AddFirst,
    /// It is started, and then added.
    StartFirst,
}
by_name!(JoinOrder, "order of joining");

/// The members of the cluster, changed through the system's own interface.
pub trait Membership {
    /// Asks the leader to change a node's status, and waits up to `wait_ms` for the cluster to
    /// agree. `leader` is the presumed leader and is tried first.
    ///
    /// Returns the membership that the contacted leader reports afterwards:
    /// `{"leader" "n1" "agreed" true "members" ["n1" "n2"] "learners" []}`. After a timeout,
    /// `agreed` is false and the change may still take effect.
    fn change(
        &self,
        node: &str,
        part: Part,
        leader: Option<&str>,
        wait_ms: u64,
    ) -> Result<Value, TargetError>;

    /// Checks that a removed node can return with its data.
    fn can_readmit(&self) -> Result<(), Unavailable> {
        Ok(())
    }

    /// Returns whether an empty node is added before or after it is started.
    fn join_order(&self) -> JoinOrder {
        JoinOrder::AddFirst
    }
}

/// Returns the error for a cluster whose nodes cannot be replaced.
pub fn no_replacements() -> Unavailable {
    Unavailable {
        cause: "the system's definition does not say how an empty node joins, or its nodes run on hosts".into(),
        remedy: "add `join_args` to [members.requests] (see `whitewater docs systems`)".into(),
    }
}

/// What the replacement of a node needs, besides [`Membership`].
pub trait Replacements {
    /// Lets the node's processes exit until it is emptied, as those of a removed member may.
    fn dismiss(&self, node: &str) -> Result<(), TargetError>;

    /// Kills the node, deletes its data and prepares it as for its first start. Every later start
    /// has its arguments for joining these members. The first is the likeliest to answer.
    fn empty(&self, node: &str, members: &[Name]) -> Result<(), TargetError>;

    /// Waits up to `limit_ms` for a node that was started. Returns whether it became ready.
    fn becomes_ready(&self, node: &str, limit_ms: u64) -> bool;
}

/// Returns the error for a system without usable commands.
pub fn no_commands() -> Unavailable {
    Unavailable {
        cause: "the system's definition has no commands, or its nodes run on hosts".into(),
        remedy: "add a table [commands.NAME] to it (see `whitewater docs systems`)".into(),
    }
}

/// What an administrative command does.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, VariantArray, IntoStaticStr)]
#[strum(serialize_all = "kebab-case")]
#[non_exhaustive]
pub enum Purpose {
    /// It makes the target node the leader.
    Transfer,
    /// It makes the target node take a snapshot.
    Snapshot,
    /// It makes the target node discard old entries or revisions.
    Compact,
}
by_name!(Purpose, "purpose");

/// The administrative commands of the system under test.
pub trait Commands {
    /// Returns the command names, in order.
    fn names(&self) -> Vec<String>;

    /// Runs a command for this node to completion, with a timeout. Returns its output.
    fn run(&self, node: &str, command: &str) -> Result<Value, TargetError>;

    /// Returns what a command does, if that is known.
    fn purpose(&self, _command: &str) -> Option<Purpose> {
        None
    }

    /// Begins a command for this node, given the presumed leader. By default it ends in this call.
    fn begin(&self, node: &str, command: &str, _leader: Option<&str>) -> Result<Job, TargetError> {
        let (sender, outcome) = mpsc::channel();
        let _ = sender.send(self.run(node, command));
        Ok(Job::new(outcome, ()))
    }
}

/// A command that has begun. Dropping it cuts the command short.
#[derive(Debug)]
pub struct Job {
    outcome: Receiver<Result<Value, TargetError>>,
    _guard: Box<dyn Any + Send>,
}

impl Job {
    /// `outcome` must get the result within the command's timeout. Dropping `guard` ends the command.
    pub fn new(outcome: Receiver<Result<Value, TargetError>>, guard: impl Any + Send) -> Self {
        let _guard = Box::new(guard);
        Job { outcome, _guard }
    }

    /// Waits for the command's output.
    pub fn finish(self) -> Result<Value, TargetError> {
        let lost = |_| TargetError("the command ended without a result".to_owned());
        self.outcome.recv().map_err(lost)?
    }

    /// Waits up to `wait_ms` for the command's output. Returns `None` if it still runs.
    pub(crate) fn within(&self, wait_ms: u64) -> Option<Result<Value, TargetError>> {
        let outcome = self.outcome.recv_timeout(Duration::from_millis(wait_ms));
        outcome.ok()
    }
}
