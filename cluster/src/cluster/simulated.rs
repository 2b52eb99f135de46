//! The faults that the supervisor of a deterministic run injects: those of clocks and threads.

use std::sync::Arc;

use exact::{Held, Request, Shift};
use faults::target::Snare;
use faults::target::Threads;
use faults::{Boots, Clock, Clocks, Distortion, TargetError, Unavailable};
use histories::{Value, to_value};
use serde_json::json;

use crate::error::ClusterError;
use crate::node::running::Node;

/// A cluster whose nodes run under the supervisor.
pub(super) struct Simulated(pub Arc<[Node]>);

impl Simulated {
    fn node(&self, name: &str) -> Result<&Node, ClusterError> {
        super::find(&self.0, name)
    }
}

impl Clocks for Simulated {
    fn set_distortions(
        &self,
        node: &str,
        clock: Clock,
        distortions: &[(u64, Distortion)],
    ) -> Result<Value, TargetError> {
        let request = Request::Distort(node.into(), clock, distortions.into());
        let Shift {
            before_us,
            after_us,
        } = request.ask()?;
        // All processes of the node read this one clock.
        let readings = self.node(node)?.processes()?.into_iter().map(
            |it| json!({ "pid": it.pid.as_raw(), "before_us": before_us, "after_us": after_us }),
        );
        Ok(to_value(&json!({ "processes": Vec::from_iter(readings) })))
    }
}

impl Boots for Simulated {
    fn start_booted(&self, name: &str, uptime_ms: u64) -> Result<Value, TargetError> {
        let node = self.node(name)?;
        if let Some(init) = node.init() {
            return Ok(to_value(&json!({ "init": init.as_raw() })));
        }
        Request::Boot(name.into(), uptime_ms).ask::<()>()?;
        let init = node.start()?.as_raw();
        Ok(to_value(
            &json!({ "init": init, "uptime_ms": uptime_ms, "passed_ms": 0 }),
        ))
    }
}

impl Threads for Simulated {
    fn hold(&self, node: &str, fault: u64, snare: &Snare) -> Result<(), TargetError> {
        if snare.line.is_some() {
            return Err(TargetError(
                "a deterministic run holds threads at system calls, and takes no `line`".into(),
            ));
        }
        Ok(Request::Hold(node.into(), fault, snare.skip.saturating_add(1)).ask()?)
    }

    /// A node makes the few calls at once.
    fn has_caught(&self, _: &str, _: u64) -> bool {
        true
    }

    fn release(&self, node: &str, fault: u64) -> Result<Value, TargetError> {
        let held: Option<Held> = Request::Release(node.into(), fault).ask()?;
        Ok(to_value(&held))
    }
}

pub(super) fn no_limits() -> Unavailable {
    Unavailable {
        cause: "a deterministic run measures no CPU time, memory or descriptors".into(),
        remedy: "run without --deterministic".into(),
    }
}
