//! A node in each of several containers.

use basics::Result;
use cluster::remote::Remote;

use super::{Setup, Started, Starter, remote};

pub const STARTER: Starter = Starter {
    name: "containers",
    is_asked_for: |plan| plan.system.docker.is_some(),
    wants_sandbox: false,
    has_definition: true,
    start,
};

fn start(setup: &Setup<'_>) -> Result<Started> {
    let system = &setup.plan.system;
    let image = system.docker.as_deref().unwrap_or_default();
    let (agents, places) = Remote::contain(image, &system.nodes)?;
    remote::start(setup, agents, &places)
}
