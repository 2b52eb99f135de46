//! The members and commands of the cluster in memory.

use std::sync::mpsc;

use histories::Value;

use super::{Fake, NodeState};
use crate::target::{
    Commands, Job, JoinOrder, Membership, Part, Purpose, Replacements, TargetError, Unavailable,
    no_replacements,
};

impl Commands for Fake {
    fn names(&self) -> Vec<String> {
        ["compact", "defrag", "transfer"].map(String::from).into()
    }

    fn run(&self, node: &str, command: &str) -> Result<Value, TargetError> {
        self.call(format!("{command} {node}")).map(|_| Value::Nil)
    }

    fn purpose(&self, command: &str) -> Option<Purpose> {
        command.parse().ok()
    }

    /// A command for a stopped node blocks until that resumes.
    fn begin(&self, node: &str, command: &str, _: Option<&str>) -> Result<Job, TargetError> {
        let (sender, outcome) = mpsc::channel();
        match self.state_of(node) {
            NodeState::Stopped => drop(self.lock().blocked.insert(node.into(), sender)),
            _ => drop(sender.send(self.run(node, command))),
        }
        Ok(Job::new(outcome, ()))
    }
}

impl Membership for Fake {
    /// A change shows at once, but is agreed only if a majority of the new voters is not dead.
    fn change(
        &self,
        node: &str,
        part: Part,
        _leader: Option<&str>,
        _wait_ms: u64,
    ) -> Result<Value, TargetError> {
        let mut state = self.call(format!("make {node} {part:?}"))?;
        let is_down = state.nodes[node].0 == NodeState::Dead;
        if self.joins == Some(JoinOrder::StartFirst) && part == Part::Voter && is_down {
            return Err(TargetError(format!("{node} does not run")));
        }
        state.parts.insert(node.into(), part);
        let with = |wanted: &'static [Part]| {
            let parts = state.parts.iter().filter(|(_, part)| wanted.contains(part));
            parts.map(|(name, _)| name)
        };
        let names = |wanted| Value::List(with(wanted).cloned().map(Value::Text).collect());
        let alive = with(&[Part::Voter]).filter(|it| state.nodes[*it].0 != NodeState::Dead);
        let agreed = 2 * alive.count() > with(&[Part::Voter]).count();
        Ok(Value::Map(vec![
            ("leader".into(), "n1".into()),
            ("agreed".into(), Value::Bool(agreed)),
            ("members".into(), names(&[Part::Voter, Part::Learner])),
            ("learners".into(), names(&[Part::Learner])),
        ]))
    }

    fn can_readmit(&self) -> Result<(), Unavailable> {
        self.joins.map_or(Ok(()), |_| Err(no_replacements()))
    }

    fn join_order(&self) -> JoinOrder {
        self.joins.unwrap_or(JoinOrder::AddFirst)
    }
}

impl Replacements for Fake {
    fn dismiss(&self, node: &str) -> Result<(), TargetError> {
        self.call(format!("dismiss {node}")).map(drop)
    }

    fn empty(&self, node: &str, _: &[crate::Name]) -> Result<(), TargetError> {
        let mut state = self.call(format!("empty {node}"))?;
        state.nodes.get_mut(node).expect("a known node").0 = NodeState::Dead;
        Ok(())
    }

    fn becomes_ready(&self, node: &str, _: u64) -> bool {
        self.state_of(node) == NodeState::Running
    }
}
