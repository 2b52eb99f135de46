//! Faults on remote nodes: each call becomes a request to an agent.

use std::sync::Arc;
use std::time::Duration;

use faults::target::{Census, Failpoints, FileAccess, Harm, ProgramAction};
use faults::{
    Clock, Commands, DiskRule, Distortion, LimitShown, Membership, Name, NetworkAbility, Resource,
    Rule, RuleCounts, Spot, Target, TargetError, Treatment, Unavailable,
};
use histories::Value;

use super::{Placed, Remote, for_each};
use crate::remote::wire::{Ask, DiskRequest, Limited, from_json};
use crate::remote::{duplicates, netem, placement};
use crate::trace::OrWarn;

impl Target for Remote {
    fn nodes(&self) -> Vec<Name> {
        self.nodes
            .iter()
            .map(|node| Arc::clone(&node.name))
            .collect()
    }

    fn kill(&self, node: &str) -> Result<Value, TargetError> {
        self.evidence(node, Ask::Kill, 0)
    }

    fn terminate(&self, node: &str, grace_ms: u64) -> Result<Value, TargetError> {
        self.evidence(node, Ask::Terminate { grace_ms }, grace_ms)
    }

    fn start(&self, node: &str) -> Result<Value, TargetError> {
        self.evidence(node, Ask::Start, 0)
    }

    fn set_variable(&self, node: &str, name: &str, value: &str) -> Result<(), TargetError> {
        let (name, value) = (name.to_owned(), value.to_owned());
        (self.evidence(node, Ask::SetVariable { name, value }, 0)).map(drop)
    }

    fn pause(&self, node: &str) -> Result<Value, TargetError> {
        self.evidence(node, Ask::Pause, 0)
    }

    fn resume(&self, node: &str) -> Result<Value, TargetError> {
        self.evidence(node, Ask::Resume, 0)
    }

    fn on_program(
        &self,
        node: &str,
        program: &str,
        action: ProgramAction,
    ) -> Result<Value, TargetError> {
        let program = program.to_owned();
        self.evidence(node, Ask::OnProgram { program, action }, 0)
    }

    fn network(&self) -> Result<&dyn faults::Network, Unavailable> {
        Ok(self)
    }

    fn clocks(&self) -> Result<&dyn faults::Clocks, Unavailable> {
        self.all_allow(|examined| &examined.clocks)?;
        Ok(self)
    }

    fn disks(&self) -> Result<&dyn faults::Disks, Unavailable> {
        if self.lease.is_some() {
            return Err(needs_sandbox(
                "the nodes' data directories are on their containers' own file systems",
            ));
        }
        if !self
            .options
            .get()
            .is_some_and(|options| options.disk_faults)
        {
            return Err(crate::cluster::no_disks());
        }
        self.all_allow(|examined| &examined.disks)?;
        Ok(self)
    }

    fn membership(&self) -> Result<&dyn Membership, Unavailable> {
        self.interfaces.membership()
    }

    fn commands(&self) -> Result<&dyn Commands, Unavailable> {
        self.interfaces.commands()
    }

    fn failpoints(&self) -> Result<&dyn Failpoints, Unavailable> {
        self.interfaces.failpoints()
    }

    fn boots(&self) -> Result<&dyn faults::Boots, Unavailable> {
        Err(needs_sandbox(
            "nodes on hosts and in containers have the clocks of elapsed time of their machines",
        ))
    }

    fn limits(&self) -> Result<&dyn faults::Limits, Unavailable> {
        Ok(self)
    }
}

/// Returns the error for a fault that needs the local sandbox.
fn needs_sandbox(cause: &str) -> Unavailable {
    Unavailable {
        cause: cause.into(),
        remedy: "run without --hosts and --docker, in the sandbox of one machine".into(),
    }
}

impl faults::Network for Remote {
    fn can(&self, ability: NetworkAbility) -> Result<(), Unavailable> {
        match ability {
            NetworkAbility::Cut => self.all_allow(|examined| &examined.cuts),
            NetworkAbility::ResetConnections => self.all_allow(|examined| &examined.resets),
            NetworkAbility::TreatPackets if self.lease.is_some() => Err(needs_sandbox(
                "containers are not connected through the packet switch",
            )),
            NetworkAbility::TreatPackets => self.all_allow(|examined| &examined.packets),
        }
    }

    fn can_treat(&self, treatment: Treatment) -> Result<(), Unavailable> {
        let is_duplicate = duplicates::supports(treatment);
        if is_duplicate && self.lease.is_none() {
            self.all_allow(|examined| &examined.duplicates)
        } else if is_duplicate || netem::supports(treatment) {
            self.can(NetworkAbility::TreatPackets)
        } else {
            Err(needs_sandbox(placement::UNSUPPORTED))
        }
    }

    fn set_rules(&self, rules: &[Rule]) -> Result<(), TargetError> {
        let placed = self.map.place_rules(rules)?;
        let mut active = self.rules.lock();
        match self.send_rules(&placed) {
            Ok(()) => {
                *active = placed;
                Ok(())
            }
            Err(error) => {
                // Roll back the hosts that applied the rules. If that fails too, their agents
                // remove the rules on exit.
                self.send_rules(&active).or_warn("roll rules back");
                Err(TargetError(error.to_string()))
            }
        }
    }

    fn counts(&self, fault: u64) -> RuleCounts {
        let count = |node: &Placed| {
            node.session
                .ask::<RuleCounts>(Ask::Counts { fault }, Duration::ZERO)
        };
        let mut sum = RuleCounts::default();
        // The counts of a lost host are unknown.
        for counts in for_each(&self.nodes, count).iter().flatten() {
            crate::switch::add_counts(&mut sum, counts);
        }
        sum
    }

    fn reset_connections(
        &self,
        node: &str,
        others: &[Name],
        ports: &[u16],
    ) -> Result<Value, TargetError> {
        let mut peers = Vec::new();
        for other in others {
            peers.extend(&self.map.of(other)?.0);
        }
        let ports = ports.to_vec();
        let count: u64 = self.ask(node, Ask::Reset { peers, ports }, 0)?;
        let count = i64::try_from(count).unwrap_or(i64::MAX);
        Ok(Value::Map(vec![("reset".into(), count.into())]))
    }
}

impl faults::Clocks for Remote {
    fn set_distortions(
        &self,
        node: &str,
        clock: Clock,
        distortions: &[(u64, Distortion)],
    ) -> Result<Value, TargetError> {
        let distortions = distortions.to_vec();
        self.evidence(node, Ask::Distort { clock, distortions }, 0)
    }
}

impl faults::Limits for Remote {
    fn limit(
        &self,
        node: &str,
        resource: Resource,
        amount: Option<u64>,
    ) -> Result<LimitShown, TargetError> {
        let limited: Limited = self.ask(node, Ask::Limit { resource, amount }, 0)?;
        Ok(LimitShown {
            evidence: from_json(&limited.evidence),
            was_reached: limited.was_reached,
            is_reached: limited.is_reached,
        })
    }
}

impl faults::Disks for Remote {
    fn arm_power_loss(&self, node: &str) -> Result<(), TargetError> {
        self.evidence(node, Ask::Disk(DiskRequest::Arm), 0)
            .map(drop)
    }

    fn lose_power(&self, node: &str, wait_ms: u64) -> Result<Value, TargetError> {
        self.evidence(node, Ask::Disk(DiskRequest::LosePower { wait_ms }), wait_ms)
    }

    fn impose(&self, node: &str, fault: u64, rule: &DiskRule) -> Result<Value, TargetError> {
        let rule = rule.clone();
        self.evidence(node, Ask::Disk(DiskRequest::Impose { fault, rule }), 0)
    }

    fn lift(&self, node: &str, fault: u64) -> Result<Value, TargetError> {
        self.evidence(node, Ask::Disk(DiskRequest::Lift { fault }), 0)
    }

    fn damage(&self, node: &str, path: &str, spots: &[Spot]) -> Result<Value, TargetError> {
        let (path, spots) = (path.to_owned(), spots.to_vec());
        self.evidence(node, Ask::Disk(DiskRequest::Damage { path, spots }), 0)
    }

    fn has_fired(&self, node: &str, fault: u64) -> Result<bool, TargetError> {
        self.ask(node, Ask::Disk(DiskRequest::HasFired { fault }), 0)
    }

    fn has_seen(&self, node: &str, access: &FileAccess) -> Result<bool, TargetError> {
        self.ask(node, Ask::Disk(DiskRequest::HasSeen(access.clone())), 0)
    }

    fn take_census(&self, node: &str) -> Result<Census, TargetError> {
        let census = self.evidence(node, Ask::Disk(DiskRequest::TakeCensus), 0)?;
        histories::from_value(&census)
            .ok_or_else(|| TargetError(format!("the agent of {node} sent a malformed census")))
    }

    fn harm(&self, node: &str, harm: &Harm) -> Result<Value, TargetError> {
        self.evidence(node, Ask::Disk(DiskRequest::Harm(harm.clone())), 0)
    }
}
