//! Requests to a single node.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

/// A request to one node, sent from a host that reaches every node despite partitions.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum Probe {
    /// An HTTP request. It succeeds if the response has an accepted status.
    Http(HttpProbe),
    /// Text sent over TCP. The response is read until the node closes the connection.
    Tcp(TcpProbe),
    /// A program and its arguments. It must exit with status 0, and its output is the response.
    Command(Vec<String>),
    /// Words (templates) that are put to the program of `[client.program]`, which asks the node.
    Client(Vec<String>),
    /// A query (a template) that an SQL client puts to the node. The response is the first row,
    /// with `|` between its columns.
    Sql(String),
    /// The node's `role`, `term` and `commit` as JSON, from its Raft trace. It fails while the port
    /// of `[ready]` is closed.
    RaftTrace {},
}

/// An HTTP probe.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct HttpProbe {
    /// The method.
    #[serde(default = "get")]
    pub method: String,
    /// Path and query, a template.
    pub path: String,
    /// Extra headers. Their values are templates.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub headers: BTreeMap<String, String>,
    /// The body, a template.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub body: String,
    /// The port's name in `[ports]`.
    #[serde(default = "client")]
    pub port: String,
    /// The accepted statuses. Empty means 200 to 299.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub statuses: Vec<u16>,
}

/// A TCP probe.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct TcpProbe {
    /// The text to send, a template.
    pub send: String,
    /// The port's name in `[ports]`.
    #[serde(default = "client")]
    pub port: String,
}

impl HttpProbe {
    /// Creates a request to the client port that accepts any status from 200 to 299.
    pub fn new(method: &str, path: &str, body: &str) -> Self {
        HttpProbe {
            method: method.to_owned(),
            path: path.to_owned(),
            headers: BTreeMap::new(),
            body: body.to_owned(),
            port: client(),
            statuses: Vec::new(),
        }
    }

    /// Returns whether this status counts as success.
    pub fn accepts(&self, status: u16) -> bool {
        match &self.statuses[..] {
            [] => (200..300).contains(&status),
            statuses => statuses.contains(&status),
        }
    }
}

fn get() -> String {
    "GET".to_owned()
}

/// Returns the name of the client port.
pub(crate) fn client() -> String {
    "client".to_owned()
}
