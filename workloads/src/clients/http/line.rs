//! A persistent HTTP connection without hidden retries.

use std::net::SocketAddr;

use bytes::Bytes;
use http_body_util::{BodyExt, Full, Limited};
use hyper::body::Incoming;
use hyper::client::conn::http1::{self, SendRequest};
use hyper::header::{HOST, HeaderMap, LOCATION};
use hyper::http::response::Parts;
use hyper::{Method, Response};
use hyper_util::rt::TokioIo;
use tokio::task::JoinHandle;
use tokio::time::{Instant, timeout_at};

use crate::clients::tcp::{ANSWER_BYTES_MAX, connect_in_time, never_answered};
use crate::clients::tls::{Connector, Refusal};

/// An HTTP request.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Request {
    /// The method.
    pub method: Method,
    /// The path and query, including the leading slash.
    pub path: String,
    /// Headers besides `Host` and `Content-Length`.
    pub headers: Vec<(String, String)>,
    /// The body.
    pub body: Bytes,
}

/// The result of sending a request to one node.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Reply {
    /// Nothing was sent: there was no connection to send it on.
    NotSent(String),
    /// The request was sent, perhaps in part, and no complete response arrived.
    Lost(String),
    /// A complete response.
    Answer {
        /// Its status.
        status: u16,
        /// Its `Location` header.
        location: Option<String>,
        /// Its body.
        body: Bytes,
    },
}

/// A client's connection to at most one node at a time.
#[derive(Debug, Default)]
pub struct Line {
    connector: Connector,
    connection: Option<Connection>,
}

impl Line {
    /// Creates a line that connects with `connector`.
    pub fn new(connector: Connector) -> Self {
        Line {
            connector,
            connection: None,
        }
    }

    /// Closes the connection. The next request opens another.
    pub(crate) fn close(&mut self) {
        self.connection = None;
    }

    pub(crate) fn connector(&self) -> &Connector {
        &self.connector
    }

    /// Sends the request once and waits for the response until the deadline. The connection is
    /// reused only after a complete response, so a late one is never matched to another request.
    pub async fn exchange(
        &mut self,
        address: SocketAddr,
        request: &Request,
        until: Instant,
    ) -> Reply {
        let kept = self
            .connection
            .take()
            .filter(|kept| kept.address == address);
        if let Some(kept) = kept {
            // If the connection closed while idle, nothing is sent and it is safe to reconnect.
            let reply = self.send(kept, request, until).await;
            if !matches!(reply, Reply::NotSent(_)) {
                return reply;
            }
        }
        match Connection::open(&self.connector, address, until).await {
            Ok(connection) => self.send(connection, request, until).await,
            Err(reply) => reply,
        }
    }

    /// Returns a header of the last complete response.
    pub(crate) fn header(&self, name: &str) -> Option<&str> {
        let value = self.connection.as_ref()?.headers.as_ref()?.get(name)?;
        value.to_str().ok()
    }

    async fn send(
        &mut self,
        mut connection: Connection,
        request: &Request,
        until: Instant,
    ) -> Reply {
        match timeout_at(until, connection.sender.ready()).await {
            Ok(Ok(())) => {}
            Ok(Err(error)) => return connection.broken(&error, true),
            Err(_) => return Reply::NotSent("no time left to send it".to_owned()),
        }
        match timeout_at(until, connection.answer(request)).await {
            Ok(reply) => {
                if matches!(reply, Reply::Answer { .. }) {
                    self.connection = Some(connection);
                }
                reply
            }
            Err(_) => Reply::late(),
        }
    }
}

impl Reply {
    /// Reads the body of a response.
    pub(super) async fn of(head: &Parts, body: Incoming) -> Self {
        let status = head.status.as_u16();
        let location = head.headers.get(LOCATION);
        let location = location
            .and_then(|location| location.to_str().ok())
            .map(str::to_owned);
        match Limited::new(body, ANSWER_BYTES_MAX).collect().await {
            Ok(body) => Reply::Answer {
                status,
                location,
                body: body.to_bytes(),
            },
            Err(error) => Reply::Lost(format!("broken answer: {error}")),
        }
    }

    /// Returns the reply for a request that was sent and timed out.
    pub(super) fn late() -> Self {
        Reply::Lost("no answer in time".to_owned())
    }
}

/// A connection and the task that drives it. It closes on drop.
#[derive(Debug)]
pub(super) struct Connection {
    address: SocketAddr,
    host: String,
    /// `None` without TLS.
    refusal: Option<Refusal>,
    sender: SendRequest<Full<Bytes>>,
    connection_task: JoinHandle<()>,
    /// The headers of the last response, if there was one.
    headers: Option<HeaderMap>,
}

impl Connection {
    /// Connects before the deadline, or fails with `Reply::NotSent`.
    pub(crate) async fn open(
        connector: &Connector,
        address: SocketAddr,
        until: Instant,
    ) -> Result<Self, Reply> {
        let link = connect_in_time(connector, address, until).await;
        let link = link.map_err(|why| Reply::NotSent(why.into()))?;
        let refusal = link.refusal();
        let (sender, connection) = http1::handshake(TokioIo::new(link))
            .await
            .map_err(|error| Reply::NotSent(format!("cannot connect: {}", describe(&error))))?;
        // Connection errors surface in the pending request.
        let connection_task = tokio::spawn(async move { drop(connection.await) });
        Ok(Connection {
            address,
            host: connector.host(address),
            refusal,
            sender,
            connection_task,
            headers: None,
        })
    }

    /// Returns what became of a request whose connection broke.
    fn broken(&self, error: &hyper::Error, is_unsent: bool) -> Reply {
        let why = describe(error);
        match self.refusal.as_ref().map(|it| it.get()) {
            Some(Some(refusal)) => Reply::NotSent(refusal.to_string()),
            _ if is_unsent => Reply::NotSent(why),
            None if self.headers.is_none() => Reply::Lost(never_answered(&why)),
            _ => Reply::Lost(why),
        }
    }

    async fn answer(&mut self, request: &Request) -> Reply {
        match self.begin(request).await {
            Ok(response) => {
                let (head, body) = response.into_parts();
                let reply = Reply::of(&head, body).await;
                self.headers = Some(head.headers);
                reply
            }
            Err(reply) => reply,
        }
    }

    /// Sends a request and waits for the response headers.
    pub(crate) async fn begin(&mut self, request: &Request) -> Result<Response<Incoming>, Reply> {
        let message =
            message(&self.host, request).map_err(|error| Reply::NotSent(error.to_string()))?;
        let sent = self.sender.try_send_request(message).await;
        sent.map_err(|mut error| {
            // hyper returns the message only if none of it was written.
            let is_unsent = error.take_message().is_some();
            self.broken(error.error(), is_unsent)
        })
    }
}

impl Drop for Connection {
    fn drop(&mut self) {
        self.connection_task.abort();
    }
}

fn message(
    host: &str,
    request: &Request,
) -> Result<hyper::Request<Full<Bytes>>, hyper::http::Error> {
    let mut builder = hyper::Request::builder()
        .method(request.method.clone())
        .uri(&request.path)
        .header(HOST, host);
    for (name, value) in &request.headers {
        builder = builder.header(name, value);
    }
    builder.body(Full::new(request.body.clone()))
}

/// Formats a hyper error with its causes, because the top-level message is often vague.
fn describe(error: &hyper::Error) -> String {
    let mut text = error.to_string();
    let mut source = std::error::Error::source(error);
    while let Some(cause) = source {
        text = format!("{text}: {cause}");
        source = cause.source();
    }
    text
}
