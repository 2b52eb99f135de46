//! Maelstrom's workloads: their operation generators and request formats.

mod kafka;
mod keyless;
mod lin_kv;
mod txn;

use faults::Name;
use histories::Value;
use seeds::Stream;
use serde_json::{Map, Value as Json, json};
use workloads::{
    Context, Generator, Invocation, KeyRing, LIST_APPEND, Options, RW_REGISTER, Register,
    TransactionOptions, Values, Workload,
};

use crate::session::Session;
use crate::{CallError, Client, Topology};

/// How long a node may take to answer `topology`, in milliseconds.
const TOPOLOGY_LIMIT_MS: u64 = 10_000;
/// The maximum number of keys read at the end of a run.
const FINAL_READS_MAX: usize = 200;

/// A Maelstrom workload and the requests that implement it.
#[derive(Debug)]
pub struct Challenge {
    name: &'static str,
    checks: &'static [&'static str],
    operations: &'static [&'static str],
    generator_kind: GeneratorKind,
    /// Whether the workload is eventually consistent, and needs a pause before the final reads.
    pub settles: bool,
    pub(crate) perform: fn(&mut Session, &Invocation) -> Result<Value, CallError>,
}

/// The kind of generator that a workload uses.
#[derive(Debug)]
enum GeneratorKind {
    /// One kind of update, plus optional reads. The function builds the update's argument from a
    /// random stream or a unique number.
    Keyless(fn(&mut Stream, i64) -> Value),
    Registers,
    Transactions(&'static dyn Workload),
    Logs,
}

/// All Maelstrom workloads.
pub static CHALLENGES: [Challenge; 10] = [
    Challenge {
        name: "echo",
        checks: &["echo"],
        operations: &["echo"],
        generator_kind: GeneratorKind::Keyless(|_, fresh| format!("echo number {fresh}").into()),
        settles: false,
        perform: keyless::echo,
    },
    Challenge {
        name: "broadcast",
        checks: &["set", "eventual-set"],
        operations: &["broadcast", "read"],
        generator_kind: GeneratorKind::Keyless(|_, fresh| fresh.into()),
        settles: true,
        perform: |session, operation| keyless::set(session, operation, "message", "messages"),
    },
    Challenge {
        name: "g-set",
        checks: &["set", "eventual-set"],
        operations: &["add", "read"],
        generator_kind: GeneratorKind::Keyless(|_, fresh| fresh.into()),
        settles: true,
        perform: |session, operation| keyless::set(session, operation, "element", "value"),
    },
    Challenge {
        name: "g-counter",
        checks: &["final-counter"],
        operations: &["add", "read"],
        generator_kind: GeneratorKind::Keyless(|stream, _| stream.below(5).cast_signed().into()),
        settles: true,
        perform: keyless::counter,
    },
    Challenge {
        name: "pn-counter",
        checks: &["final-counter"],
        operations: &["add", "read"],
        generator_kind: GeneratorKind::Keyless(|stream, _| {
            (stream.below(10).cast_signed() - 5).into()
        }),
        settles: true,
        perform: keyless::counter,
    },
    Challenge {
        name: "unique-ids",
        checks: &["unique-ids"],
        operations: &["generate"],
        generator_kind: GeneratorKind::Keyless(|_, _| Value::Nil),
        settles: false,
        perform: keyless::generate,
    },
    Challenge {
        name: "lin-kv",
        checks: &[],
        operations: &["read", "write", "cas"],
        generator_kind: GeneratorKind::Registers,
        settles: false,
        perform: lin_kv::perform,
    },
    Challenge {
        name: "txn-list-append",
        checks: &["list-append"],
        operations: &["txn"],
        generator_kind: GeneratorKind::Transactions(&LIST_APPEND),
        settles: false,
        perform: txn::perform,
    },
    Challenge {
        name: "txn-rw-register",
        checks: &["rw-register"],
        operations: &["txn"],
        generator_kind: GeneratorKind::Transactions(&RW_REGISTER),
        settles: false,
        perform: txn::perform_registers,
    },
    Challenge {
        name: "kafka",
        checks: &["kafka"],
        operations: &["send", "poll", "commit", "list"],
        generator_kind: GeneratorKind::Logs,
        settles: true,
        perform: kafka::perform,
    },
];

impl Challenge {
    /// Returns the workload with this name.
    pub fn by_name(name: &str) -> Option<&'static Challenge> {
        CHALLENGES.iter().find(|challenge| challenge.name == name)
    }

    /// Sends setup messages before the first operation. Only `broadcast` has one: the topology.
    ///
    /// # Errors
    /// Returns a message naming the node that did not acknowledge it.
    pub fn introduce(
        &self,
        nodes: &[Name],
        topology: Topology,
        client: &mut Client,
    ) -> Result<(), String> {
        if self.name != "broadcast" {
            return Ok(());
        }
        let neighbours = topology.neighbours(nodes).into_iter();
        let topology: Map<String, Json> = neighbours
            .map(|(node, others)| (node.to_string(), json!(others)))
            .collect();
        for node in nodes {
            let reply = client.call(
                node,
                "topology",
                json!({"topology": topology}),
                TOPOLOGY_LIMIT_MS,
            );
            reply.map_err(|error| {
                format!(
                    "node {node} did not take its `topology`: {}",
                    client.explain(&error)
                )
            })?;
        }
        Ok(())
    }
}

impl Workload for Challenge {
    fn name(&self) -> &'static str {
        self.name
    }

    fn model(&self) -> Option<&'static str> {
        Register
            .model()
            .filter(|_| matches!(self.generator_kind, GeneratorKind::Registers))
    }

    fn checks(&self) -> &'static [&'static str] {
        self.checks
    }

    fn read(&self) -> Option<&'static str> {
        self.operations.contains(&"read").then_some("read")
    }

    fn is_read(&self, operation: &Invocation) -> bool {
        matches!(&*operation.f, "read" | "poll" | "list") || operation.is_read_only_txn()
    }

    fn operations(&self) -> Vec<&'static str> {
        self.operations.to_vec()
    }

    fn defaults(&self) -> Options {
        let (keys, ops_per_key) = match self.generator_kind {
            GeneratorKind::Keyless(_) => (1, 1),
            GeneratorKind::Registers => (3, 200),
            GeneratorKind::Transactions(_) => (10, 16),
            GeneratorKind::Logs => (4, 16),
        };
        Options {
            keys,
            ops_per_key,
            values: Values::Unique,
        }
    }

    fn generator(&self, seed: u64, context: &Context, options: &Options) -> Box<dyn Generator> {
        match self.generator_kind {
            GeneratorKind::Keyless(argument) => {
                Box::new(keyless::Keyless::new(self, argument, seed, context))
            }
            GeneratorKind::Registers => Box::new(lin_kv::Registers(
                Register.generator(seed, context, options),
            )),
            GeneratorKind::Transactions(workload) => workload.generator(seed, context, options),
            GeneratorKind::Logs => Box::new(kafka::Consumer::new(seed, context)),
        }
    }

    fn transactions(
        &self,
        seed: u64,
        context: &Context,
        options: &TransactionOptions,
    ) -> Option<Box<dyn Generator>> {
        match self.generator_kind {
            GeneratorKind::Transactions(workload) => workload.transactions(seed, context, options),
            _ => None,
        }
    }

    fn final_reads(&self, keys: &KeyRing) -> Vec<Invocation> {
        let mut reads = match self.generator_kind {
            GeneratorKind::Registers => Register.final_reads(keys),
            GeneratorKind::Transactions(workload) => workload.final_reads(keys),
            // Each client reads at its own node.
            GeneratorKind::Keyless(_) | GeneratorKind::Logs => Vec::new(),
        };
        reads.truncate(FINAL_READS_MAX);
        reads
    }
}

/// Builds an invocation without a key.
fn operation(f: &str, value: Value) -> Invocation {
    Invocation {
        f: f.into(),
        key: None,
        value,
    }
}

/// Returns a number that is unique across all clients. `drawn` counts this client's calls.
fn fresh(context: &Context, drawn: &mut i64) -> i64 {
    *drawn += 1;
    (*drawn - 1) * i64::from(context.clients) + i64::from(context.client)
}
