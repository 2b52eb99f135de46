//! Released names that the engine no longer uses.

#[deprecated(note = "use `Challenge`, which is a `workloads::Workload`, and `NodeClient`")]
pub mod workloads;

use faults::Name;

use crate::challenges::{ALL, Challenge};
use crate::client::Client;
use crate::topology::Topology;

/// The first ten workloads of [`ALL`].
pub static CHALLENGES: [Challenge; 10] = {
    const fn at(index: usize) -> Challenge {
        ALL[index].copied()
    }
    [
        at(0),
        at(1),
        at(2),
        at(3),
        at(4),
        at(5),
        at(6),
        at(7),
        at(8),
        at(9),
    ]
};

impl Challenge {
    /// [`Challenge::set_up`], with the error as text.
    pub fn introduce(
        &self,
        nodes: &[Name],
        topology: Topology,
        client: &mut Client,
    ) -> Result<(), String> {
        Ok(self.set_up(nodes, topology, client)?)
    }
}

#[cfg(target_os = "linux")]
impl crate::nodes::Nodes {
    /// [`Self::launch_all`], with the error as text.
    pub fn start_all(&self) -> Result<(), String> {
        Ok(self.launch_all()?)
    }

    /// [`Self::await_ready`], with the error as text.
    pub fn await_inits(&self) -> Result<(), String> {
        Ok(self.await_ready()?)
    }
}
