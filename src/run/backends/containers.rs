//! A node in each of several containers.

use basics::Result;
use cluster::remote::Remote;
use cluster::remote::docker::Container;

use super::{Setup, Started, Starter, remote};

pub(crate) const STARTER: Starter = Starter {
    name: "containers",
    is_asked_for: |plan| plan.system.docker.is_some(),
    wants_sandbox: false,
    has_definition: true,
    start,
};

fn start(setup: &Setup<'_>) -> Result<Started> {
    let system = &setup.plan.system;
    let mut containers = Vec::new();
    for group in system.groups()? {
        let (definition, image) = (
            group.definition()?,
            group.docker.as_deref().unwrap_or_default(),
        );
        for (at, node) in group.nodes.iter().enumerate() {
            containers.push(Container::new(image, definition.aliases(node, at)?));
        }
    }
    let (agents, places) = Remote::contain(&containers, &system.nodes)?;
    remote::start(setup, agents, &places)
}
