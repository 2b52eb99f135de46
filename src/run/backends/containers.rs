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
    let groups = system.groups()?;
    let images = groups
        .iter()
        .flat_map(|it| vec![it.docker.as_deref().unwrap_or_default(); it.nodes.len()]);
    let (agents, places) = Remote::contain_each(&Vec::from_iter(images), &system.nodes)?;
    remote::start(setup, agents, &places)
}
