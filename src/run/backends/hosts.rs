//! A node on each of several hosts, reached by SSH.

use basics::Result;
use cluster::remote::Remote;

use super::{Setup, Started, Starter, remote};

pub(crate) const STARTER: Starter = Starter {
    name: "hosts",
    is_asked_for: |plan| !plan.system.hosts.is_empty(),
    wants_sandbox: false,
    has_definition: true,
    start,
};

fn start(setup: &Setup<'_>) -> Result<Started> {
    let system = &setup.plan.system;
    let (agents, places) = Remote::connect(&system.hosts, &system.nodes)?;
    remote::start(setup, agents, &places)
}
