//! Carries one request to a node and its response back, without hidden retries.

mod command;
mod lines;
mod resp;

use std::net::SocketAddr;
use std::sync::Arc;

use basics::{Error, Result};
use tokio::time::Instant;

use super::answer::Response;
use super::grpc::{self, Channels, Methods};
use super::options::{Status, Table};
use super::request::Request;
use crate::clients::http::{Line, Reply};
use crate::clients::tcp::Wire;
use crate::clients::tls::Connector;

/// A way to reach a node. Its name is that of the client's table and of the probe.
#[derive(
    Debug,
    Clone,
    Copy,
    Default,
    PartialEq,
    Eq,
    strum::Display,
    strum::EnumString,
    strum::IntoStaticStr,
    strum::VariantArray,
)]
#[strum(serialize_all = "lowercase")]
pub enum Transport {
    /// HTTP/1.1.
    #[default]
    Http,
    /// Unary gRPC calls.
    Grpc,
    /// Text over TCP.
    Lines,
    /// The protocol of Redis.
    Resp,
    /// The system's command-line client.
    Command,
}

impl Transport {
    /// Returns its fields among those that not every transport has.
    pub(super) fn fields(self) -> &'static [&'static str] {
        match self {
            Transport::Http => &["method", "path", "headers", "json", "body"],
            Transport::Grpc => &["method", "json", "headers", "proto", "imports"],
            Transport::Lines => &["send", "json", "newline", "until", "greeting"],
            Transport::Resp => &["command"],
            Transport::Command => &["command", "send", "json", "working_dir"],
        }
    }

    /// Refuses a status that no response can have.
    pub(super) fn check_status(self, status: &Status) -> Result<()> {
        let names: &[&str] = match (self, status) {
            (Transport::Http, Status::Number(100..=599))
            | (Transport::Command, Status::Number(..=255)) => return Ok(()),
            (Transport::Http, _) => {
                return Err(Error::usage(format!("{status} is not an HTTP status")));
            }
            (Transport::Command, _) => {
                return Err(Error::usage(format!("{status} is not an exit code")));
            }
            (Transport::Lines, _) => {
                return Err(Error::usage("a line has no status").with_hint("use `matches`"));
            }
            (Transport::Grpc, _) => &grpc::STATUSES,
            (Transport::Resp, _) => &resp::STATUSES,
        };
        match status.to_string() {
            name if names.contains(&&*name) => Ok(()),
            name => Err(Error::unknown("status", &name, names.iter().copied())),
        }
    }
}

/// Why a request has no response.
#[derive(Debug, Clone)]
pub(super) enum Unanswered {
    /// Nothing was sent.
    NotSent(Error),
    /// It was sent, perhaps in part.
    Lost(Error),
    /// It cannot be sent as the definition describes it. The system is not to blame.
    Mistaken(Error),
}

impl Unanswered {
    pub(crate) fn late() -> Self {
        Unanswered::Lost(Error::failed("no answer in time"))
    }

    pub(crate) fn into_error(self) -> Error {
        let (Self::NotSent(why) | Self::Lost(why) | Self::Mistaken(why)) = self;
        why
    }
}

/// The connections of one client or probe. Only those of its transport are ever opened.
#[derive(Debug)]
pub(super) struct Caller {
    table: Arc<Table>,
    pub http: Line,
    grpc: Channels,
    resp: Option<Wire>,
}

impl Caller {
    pub(crate) fn new(table: Arc<Table>, connector: &Connector, methods: &Methods) -> Self {
        Caller {
            table,
            http: Line::new(connector.clone()),
            grpc: Channels::new(connector, methods),
            resp: None,
        }
    }

    pub(crate) fn close(&mut self) {
        self.http.close();
        self.grpc.close();
        self.resp = None;
    }

    /// Sends the request once, and waits for the response until the deadline.
    pub(crate) async fn call(
        &mut self,
        address: SocketAddr,
        request: &Request,
        until: Instant,
    ) -> Result<Response, Unanswered> {
        let (table, connector) = (&*self.table, self.http.connector());
        match request {
            Request::Http(request) => of_reply(self.http.exchange(address, request, until).await),
            Request::Grpc(request) => self.grpc.call(table, address, request, until).await,
            Request::Line(line) => lines::call(table, connector, address, line, until).await,
            Request::Resp(words) => {
                resp::call(&mut self.resp, connector, address, words, until).await
            }
            Request::Command { words, input } => command::call(table, words, input, until).await,
        }
    }
}

pub(super) fn of_reply(reply: Reply) -> Result<Response, Unanswered> {
    match reply {
        Reply::NotSent(why) => Err(Unanswered::NotSent(Error::failed(why))),
        Reply::Lost(why) => Err(Unanswered::Lost(Error::failed(why))),
        Reply::Answer {
            status,
            location,
            body,
        } => Ok(Response {
            status: Some(Status::Number(status)),
            is_error: !(200..300).contains(&status),
            location,
            ..Response::of_text(Transport::Http, &String::from_utf8_lossy(&body))
        }),
    }
}
