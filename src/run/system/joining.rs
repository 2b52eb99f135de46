//! What a node is started with after it was emptied, to join the running cluster.

use std::sync::atomic::Ordering;
use std::thread;
use std::time::{Duration, Instant};

use basics::{Error, Result};
use cluster::{Entrance, Incarnation};
use faults::Name;

use super::System;
use super::probe::runtime;

/// How long the members may take to replace a leader that has just been removed.
const LEADER_LIMIT: Duration = Duration::from_secs(10);
const LEADER_POLL: Duration = Duration::from_millis(50);

impl System {
    /// Counts a replacement of the node, and fills in its definition anew. `entrance` leads to a
    /// network that reaches the `members`.
    pub(crate) fn next_incarnation(
        &self,
        node: &str,
        members: &[Name],
        entrance: &Entrance,
    ) -> Result<Incarnation> {
        let number = |name: &str| self.places.iter().position(|place| place.name == name);
        let (at, join_args) = (number(node).zip(self.definition.join_args()))
            .ok_or_else(|| Error::usage("it has no way to join"))?;
        let members = Vec::from_iter(members.iter().filter_map(|member| number(member)));
        let mut asked = *(members.first()).ok_or_else(|| Error::failed("no member is left"))?;
        if join_args.iter().any(|arg| arg.contains("{asked.")) {
            asked = entrance
                .run(|| self.await_leader(&members))??
                .unwrap_or(asked);
        }
        self.replacements[at].fetch_add(1, Ordering::SeqCst);
        let is_outside = |other: &usize| *other != at && !members.contains(other);
        let system = System {
            // etcd, for one, refuses a list of peers that differs from the members.
            outsiders: (0..self.nodes_count()).filter(is_outside).collect(),
            ..self.clone()
        };
        let mut next = Incarnation::default();
        let join_args = system.scope_asking(at, asked)?.expand_all(&join_args)?;
        next.join_args = join_args.into_iter().map(Into::into).collect();
        next.files = system.files(at)?;
        next.prepare = system.preparation(at)?;
        next.commands = system.commands(at, &system.program, None)?;
        for (version, program) in &system.versions {
            let commands = system.commands(at, program, Some(version))?;
            next.versions.push((version.clone(), commands));
        }
        Ok(next)
    }

    /// Returns the member that says that it leads, if the definition can tell.
    fn await_leader(&self, members: &[usize]) -> Result<Option<usize>> {
        let (probes, runtime, begun) = (self.role_probes()?, runtime()?, Instant::now());
        while !probes.is_empty() && begun.elapsed() < LEADER_LIMIT {
            for &member in members {
                if (runtime.block_on(probes[member].ask())).is_ok_and(|status| status.leads) {
                    return Ok(Some(member));
                }
            }
            thread::sleep(LEADER_POLL);
        }
        Ok(None)
    }
}
