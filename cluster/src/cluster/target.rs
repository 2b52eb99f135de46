//! The cluster as faults see it.

use std::time::{Duration, Instant};

use faults::target::{
    Failpoints, Names, ProgramAction, Replacements, Snare, Threads, no_names, no_replacements,
};
use faults::{
    Clock, Commands, Distortion, LimitShown, Membership, Name, Resource, Target, TargetError,
    Unavailable,
};
use histories::Value;

use super::Cluster;
use crate::doctor;
use crate::mode::Mode;
use crate::node::running::Node;
use crate::process::scope::{evidence, gone};
use crate::threads;

/// A node that had less time to stop was not meant to succeed.
const GRACE_MIN: Duration = Duration::from_secs(1);

impl Target for Cluster {
    fn nodes(&self) -> Vec<Name> {
        self.nodes
            .iter()
            .map(|node| node.spec.name.clone())
            .collect()
    }

    fn kill(&self, node: &str) -> Result<Value, TargetError> {
        Ok(Value::Map(vec![gone(&self.node(node)?.kill()?.processes)]))
    }

    fn terminate(&self, node: &str, grace_ms: u64) -> Result<Value, TargetError> {
        let grace = Duration::from_millis(grace_ms);
        let report = || {
            if let Some(report) = self.on_overdue.as_ref().filter(|_| grace >= GRACE_MIN) {
                report(node, &self.node_pids(node).unwrap_or_default());
            }
        };
        Ok(self.node(node)?.terminate(grace, report)?.evidence())
    }

    fn start(&self, node: &str) -> Result<Value, TargetError> {
        let init = i64::from(self.node(node)?.start()?.as_raw());
        Ok(Value::Map(vec![("init".into(), init.into())]))
    }

    fn set_variable(&self, node: &str, name: &str, value: &str) -> Result<(), TargetError> {
        self.node(node)?.set_variable(name, value);
        Ok(())
    }

    fn pause(&self, node: &str) -> Result<Value, TargetError> {
        Ok(evidence(&self.node(node)?.pause()?))
    }

    fn resume(&self, node: &str) -> Result<Value, TargetError> {
        Ok(evidence(&self.node(node)?.resume()?))
    }

    fn on_program(
        &self,
        node: &str,
        program: &str,
        action: ProgramAction,
    ) -> Result<Value, TargetError> {
        let at = self.programs.get(node).and_then(|it| it.get(program));
        let at = at.ok_or_else(|| TargetError(format!("{node} has no program {program}")))?;
        Ok(self.node(node)?.on_program(*at, action)?)
    }

    fn disks(&self) -> Result<&dyn faults::Disks, Unavailable> {
        self.disks.clone().map(|()| self as &dyn faults::Disks)
    }

    fn commands(&self) -> Result<&dyn Commands, Unavailable> {
        self.interfaces.commands()
    }

    fn failpoints(&self) -> Result<&dyn Failpoints, Unavailable> {
        self.interfaces.failpoints()
    }

    fn versions(&self) -> Result<&dyn faults::Versions, Unavailable> {
        match self.version_names.len() {
            0 | 1 => Err(faults::no_versions()),
            _ => Ok(self),
        }
    }

    fn membership(&self) -> Result<&dyn Membership, Unavailable> {
        self.interfaces.membership()
    }

    fn replacements(&self) -> Result<&dyn Replacements, Unavailable> {
        match self.renewal.is_none() {
            true => Err(no_replacements()),
            false => Ok(self),
        }
    }

    fn network(&self) -> Result<&dyn faults::Network, Unavailable> {
        match (&self.network, &self.relay) {
            (Some(network), _) => Ok(network),
            (None, Ok(relay)) => Ok(relay),
            (None, Err(why)) => Err(why.clone()),
        }
    }

    fn names(&self) -> Result<&dyn Names, Unavailable> {
        let network = self.network.as_ref().ok_or_else(no_names)?;
        network.try_lookup().map(|()| network as &dyn Names)
    }

    fn clocks(&self) -> Result<&dyn faults::Clocks, Unavailable> {
        if let Some(simulated) = &self.simulated {
            return Ok(simulated);
        }
        let tried = self.clocks_tried.get_or_init(doctor::try_clocks);
        tried.clone().map(|()| self as &dyn faults::Clocks)
    }

    fn boots(&self) -> Result<&dyn faults::Boots, Unavailable> {
        if let Some(simulated) = &self.simulated {
            return Ok(simulated);
        }
        if self.addresses.mode() == Mode::Plain {
            return Err(in_plain_mode(
                "nodes have no namespaces, and so no clocks of elapsed time of their own",
            ));
        }
        let tried = self.boots_tried.get_or_init(doctor::try_boots);
        tried.clone().map(|()| self as &dyn faults::Boots)
    }

    fn threads(&self) -> Result<&dyn Threads, Unavailable> {
        if let Some(simulated) = &self.simulated {
            return Ok(simulated);
        }
        // A hold needs of ptrace(2) what a fault of clocks does.
        self.clocks()?;
        let check = |node: &Node| {
            let processes = node.processes().unwrap_or_default();
            threads::check(&Vec::from_iter(processes.iter().map(|process| process.pid)))
        };
        let checked = self
            .threads_tried
            .get_or_init(|| self.nodes.first().map_or(Ok(()), check));
        checked.clone().map(|()| self as &dyn Threads)
    }

    fn limits(&self) -> Result<&dyn faults::Limits, Unavailable> {
        match self.simulated {
            Some(_) => Err(super::simulated::no_limits()),
            None => Ok(self),
        }
    }
}

impl faults::Clocks for Cluster {
    fn set_distortions(
        &self,
        node: &str,
        clock: Clock,
        distortions: &[(u64, Distortion)],
    ) -> Result<Value, TargetError> {
        Ok(self.distort(node, clock, distortions)?)
    }
}

impl Threads for Cluster {
    fn hold(&self, node: &str, fault: u64, snare: &Snare) -> Result<(), TargetError> {
        Ok(self.node(node)?.hold_thread(fault, snare)?)
    }

    fn has_caught(&self, node: &str, fault: u64) -> bool {
        self.node(node)
            .is_ok_and(|node| node.threads.lock().has_caught(fault))
    }

    fn release(&self, node: &str, fault: u64) -> Result<Value, TargetError> {
        Ok(histories::to_value(
            &self.node(node)?.threads.lock().release(fault),
        ))
    }
}

impl faults::Boots for Cluster {
    fn start_booted(&self, node: &str, uptime_ms: u64) -> Result<Value, TargetError> {
        let begin = Instant::now();
        let (init, shown) = self
            .node(node)?
            .start_booted(Duration::from_millis(uptime_ms))?;
        let ms = |duration: Duration| i64::try_from(duration.as_millis()).unwrap_or(i64::MAX);
        let mut evidence = vec![("init".into(), i64::from(init.as_raw()).into())];
        if let Some(shown) = shown {
            evidence.push(("uptime_ms".into(), ms(shown).into()));
            evidence.push(("passed_ms".into(), ms(begin.elapsed()).into()));
        }
        Ok(Value::Map(evidence))
    }
}

impl faults::Limits for Cluster {
    fn limit(
        &self,
        node: &str,
        resource: Resource,
        amount: Option<u64>,
    ) -> Result<LimitShown, TargetError> {
        Ok(self.node(node)?.limit(resource, amount)?)
    }
}

/// Returns the reason why a fault needs the sandbox.
pub(super) fn in_plain_mode(cause: &str) -> Unavailable {
    Unavailable {
        cause: format!("in plain mode {cause}"),
        remedy:
            "run without --plain on a machine that allows namespaces; `whitewater doctor` says \
                 what this one lacks"
                .into(),
    }
}

/// Returns the reason why plain mode has no network faults, if no relay was asked for.
pub(super) fn no_relay() -> Unavailable {
    Unavailable {
        cause: "in plain mode the nodes share the loopback interface, and this run has no relay \
                between them"
            .into(),
        remedy: "faults of single packets need the sandbox: leave out --plain, or see `whitewater doctor`".into(),
    }
}

/// What the network knows of the nodes' traffic, whether it is the sandbox's or a relay.
impl Cluster {
    /// Returns how many bytes of payload each of these nodes has sent to each, if those are counted.
    pub fn traffic(&self, nodes: &[Name]) -> Option<Vec<Vec<u64>>> {
        match (&self.network, &self.relay) {
            (Some(network), _) => network.traffic(nodes),
            (None, Ok(relay)) if relay.leak().is_none() => relay.traffic(nodes),
            (None, _) => None,
        }
    }

    /// Returns the time until every TCP connection of the nodes has tried again.
    pub fn time_to_retransmit(&self) -> Duration {
        match (&self.network, &self.relay) {
            (Some(network), _) => (self.nodes.iter())
                .map(|node| network.time_to_retransmit(&node.spec.name))
                .fold(Duration::ZERO, Duration::max),
            (None, Ok(relay)) => relay.time_to_retransmit(),
            (None, Err(_)) => Duration::ZERO,
        }
    }

    /// Returns why the relay's faults have become unavailable, if traffic passes it by.
    pub fn leak(&self) -> Option<Unavailable> {
        self.relay.as_ref().ok()?.leak()
    }
}
