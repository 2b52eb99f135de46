//! Maelstrom's workloads. Each is one [`Challenge`] in its file, and one line in [`ALL`].

mod counters;
mod echo;
mod kafka;
mod keyless;
mod lin_kv;
mod sets;
mod txn;
mod unique_ids;

use basics::Result;
use faults::Name;
use histories::Value;
use workloads::foreign::Row;
use workloads::{
    Context, Generator, Invocation, KeyRing, Options, TransactionOptions, Values, Workload,
};

use crate::client::{CallError, Client};
use crate::session::Session;
use crate::topology::Topology;

/// All Maelstrom workloads.
pub const ALL: &[&Challenge] = &[
    &echo::ECHO,
    &sets::BROADCAST,
    &sets::G_SET,
    &counters::G_COUNTER,
    &counters::PN_COUNTER,
    &unique_ids::UNIQUE_IDS,
    &lin_kv::LIN_KV,
    &txn::LIST_APPEND,
    &txn::RW_REGISTER,
    &kafka::KAFKA,
];

/// Sends the nodes what they must know before the first operation.
type SetUp = fn(&[Name], Topology, &mut Client) -> Result<()>;

/// A Maelstrom workload and the requests that implement it.
#[derive(Debug)]
pub struct Challenge {
    /// Its name, its operations and what judges them.
    row: &'static Row,
    /// The operations that change nothing.
    reads: &'static [&'static str],
    /// Whether the workload is eventually consistent, and needs a pause before the final reads.
    pub settles: bool,
    /// The workload whose transactions and final reads of keys it shares. Without one, each
    /// generator draws its own final reads.
    based_on: Option<&'static dyn Workload>,
    /// The default number of keys in use.
    keys: u64,
    /// The default number of uses after which a key retires.
    ops_per_key: u64,
    generator: fn(u64, &Context, &Options) -> Box<dyn Generator>,
    set_up: Option<SetUp>,
    pub(crate) perform: fn(&mut Session, &Invocation) -> Result<Value, CallError>,
}

impl Challenge {
    /// Returns the workload with this name.
    pub fn by_name(name: &str) -> Option<&'static Challenge> {
        ALL.iter()
            .copied()
            .find(|challenge| challenge.name() == name)
    }

    /// Sends the messages that precede the first operation, such as the topology.
    ///
    /// # Errors
    /// Names the node that did not acknowledge one.
    pub fn set_up(&self, nodes: &[Name], topology: Topology, client: &mut Client) -> Result<()> {
        self.set_up
            .map_or(Ok(()), |set_up| set_up(nodes, topology, client))
    }
}

impl Workload for Challenge {
    fn name(&self) -> &'static str {
        self.row.names[0]
    }

    fn model(&self) -> Option<&'static str> {
        self.row.model.map(|model| model.as_str())
    }

    fn checks(&self) -> &'static [&'static str] {
        self.row.live_names()
    }

    fn read(&self) -> Option<&'static str> {
        self.reads.contains(&"read").then_some("read")
    }

    fn is_read(&self, operation: &Invocation) -> bool {
        self.reads.contains(&&*operation.f) || operation.is_read_only_txn()
    }

    fn operations(&self) -> Vec<&'static str> {
        self.row.operations.to_vec()
    }

    fn defaults(&self) -> Options {
        Options {
            keys: self.keys,
            ops_per_key: self.ops_per_key,
            values: Values::Unique,
        }
    }

    fn generator(&self, seed: u64, context: &Context, options: &Options) -> Box<dyn Generator> {
        (self.generator)(seed, context, options)
    }

    fn transactions(
        &self,
        seed: u64,
        context: &Context,
        options: &TransactionOptions,
    ) -> Option<Box<dyn Generator>> {
        self.based_on?.transactions(seed, context, options)
    }

    fn final_reads(&self, keys: &KeyRing) -> Vec<Invocation> {
        (self.based_on).map_or_else(Vec::new, |workload| workload.final_reads(keys))
    }
}
