//! Requests to a single node.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use workloads::clients::generic::{Call, Transport};

use super::{Definition, Members};

/// A request to one node, sent from a host that reaches every node despite partitions.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
pub enum Probe {
    /// An HTTP request. It succeeds if the response has an accepted status.
    Http(HttpProbe),
    /// Text sent over TCP. The response is read until the node closes the connection.
    Tcp(TcpProbe),
    /// A program and its arguments. It must exit with status 0, and its output is the response.
    Command(Vec<String>),
    /// Strings (templates) that are sent to the program of `[client.program]`, which queries the
    /// node.
    Client(Vec<String>),
    /// A query (a template) that the SQL client sends to the node. The response is the first row,
    /// with `|` between its columns.
    Sql(String),
    /// The node's `role`, `term` and `commit` as JSON, from its Raft trace. It fails while the port
    /// of `[ready]` is closed.
    RaftTrace {},
    /// A gRPC call. The response is its message as JSON.
    Grpc(Box<Call>),
    /// A line of text. The response is one line, or what arrives until `until` matches.
    Lines(Box<Call>),
    /// A command in the Redis protocol. A string reply is used as it is, and any other as JSON.
    Resp(Box<Call>),
}

impl Probe {
    /// Returns the request, if a transport of the generic client carries it.
    pub fn call(&self) -> Option<(Transport, &Call)> {
        match self {
            Probe::Grpc(call) => Some((Transport::Grpc, call)),
            Probe::Lines(call) => Some((Transport::Lines, call)),
            Probe::Resp(call) => Some((Transport::Resp, call)),
            _ => None,
        }
    }
}

impl Definition {
    /// Returns every probe, after its table and its field there.
    pub fn probes(&self) -> Vec<(&'static str, String, &Probe)> {
        let mut probes = vec![
            ("ready", "ask".to_owned(), self.ready.ask.as_ref()),
            (
                "roles",
                "ask".to_owned(),
                self.roles.as_ref().map(|roles| &roles.ask),
            ),
            (
                "replicas",
                "ask".to_owned(),
                self.replicas.as_ref().map(|replicas| &replicas.ask),
            ),
        ];
        if let Some(Members::Requests(requests)) = &self.members {
            let named = [
                ("add", requests.addition()),
                ("remove", Some(&requests.remove)),
                ("list", Some(&requests.list)),
                ("learner", requests.learner.as_ref()),
            ];
            probes
                .extend(named.map(|(name, probe)| ("members", format!("requests.{name}"), probe)));
        }
        if let Some(points) = &self.failpoints {
            let named = [
                ("list", &points.list),
                ("arm", &points.arm),
                ("disarm", &points.disarm),
            ];
            probes
                .extend(named.map(|(name, probe)| ("failpoints", name.to_owned(), probe.as_ref())));
        }
        probes.extend(
            self.commands
                .iter()
                .map(|(name, command)| ("commands", format!("{name}.ask"), command.ask.as_ref())),
        );
        probes.extend(
            (self.growth.numbers.iter())
                .map(|(name, it)| ("growth", format!("numbers.{name}.ask"), it.ask.as_ref())),
        );
        probes.extend(self.start.all_steps().map(|(moment, at, step)| {
            (
                "start",
                format!("{}.{at}.ask", moment.name()),
                step.ask.as_ref(),
            )
        }));
        probes
            .into_iter()
            .filter_map(|(table, field, probe)| Some((table, field, probe?)))
            .collect()
    }
}

/// An HTTP probe.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields)]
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
    pub(crate) statuses: Vec<u16>,
}

/// A TCP probe.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields)]
pub struct TcpProbe {
    /// The text to send, a template.
    pub send: String,
    /// The port's name in `[ports]`.
    #[serde(default = "client")]
    pub port: String,
}

impl HttpProbe {
    /// Creates a request to the client port that accepts any status from 200 to 299.
    pub(crate) fn new(method: &str, path: &str, body: &str) -> Self {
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
