//! `broadcast` and `g-set`: every element reaches every node in the end.

use basics::{Error, Result};
use faults::Name;
use histories::Value;
use serde_json::{Map, Value as Json, json};
use workloads::Invocation;
use workloads::foreign::of_maelstrom;

use super::Challenge;
use super::keyless::{operation, with_reads};
use crate::client::{CallError, Client};
use crate::session::{Session, int, json_of, list};
use crate::topology::Topology;

/// How long a node may take to answer `topology`, in milliseconds.
const TOPOLOGY_LIMIT_MS: u64 = 10_000;

pub(super) const BROADCAST: Challenge = Challenge {
    row: of_maelstrom("broadcast"),
    reads: &["read"],
    settles: true,
    based_on: None,
    keys: 1,
    ops_per_key: 1,
    generator: |seed, context, _| {
        with_reads(seed, context, |_, fresh| {
            operation("broadcast", fresh.into())
        })
    },
    set_up: Some(send_topology),
    perform: |session, operation| perform(session, operation, "message", "messages"),
};

pub(super) const G_SET: Challenge = Challenge {
    row: of_maelstrom("g-set"),
    reads: &["read"],
    settles: true,
    based_on: None,
    keys: 1,
    ops_per_key: 1,
    generator: |seed, context, _| {
        with_reads(seed, context, |_, fresh| operation("add", fresh.into()))
    },
    set_up: None,
    perform: |session, operation| perform(session, operation, "element", "value"),
};

/// Performs a set operation. `one` names the update's element field; `all` the read reply's list.
fn perform(
    session: &mut Session,
    operation: &Invocation,
    one: &str,
    all: &str,
) -> Result<Value, CallError> {
    if &*operation.f != "read" {
        session.call(&operation.f, json!({one: json_of(&operation.value)}))?;
        return Ok(Value::Nil);
    }
    let answer = session.call("read", json!({}))?;
    session.field(&answer, all, "a list of whole numbers", |json| {
        let elements = list(json)?.iter().map(int);
        elements.collect::<Option<_>>().map(Value::List)
    })
}

fn send_topology(nodes: &[Name], topology: Topology, client: &mut Client) -> Result<()> {
    let neighbours = topology.neighbours(nodes).into_iter();
    let topology: Map<String, Json> = neighbours
        .map(|(node, others)| (node.to_string(), json!(others)))
        .collect();
    for node in nodes {
        let fields = json!({"topology": topology});
        if let Err(error) = client.call(node, "topology", fields, TOPOLOGY_LIMIT_MS) {
            let why = Error::failed(client.explain(&error));
            return Err(why.within(format!("node {node} did not take its `topology`")));
        }
    }
    Ok(())
}
