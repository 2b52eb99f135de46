//! A persistent HTTP connection without hidden retries.

use std::net::SocketAddr;

use basics::{Error, Result};
use bytes::Bytes;
use http_body_util::{BodyExt, Full, Limited};
use hyper::body::Incoming;
use hyper::client::conn::http1::{self, SendRequest};
use hyper::header::{HOST, HeaderMap, LOCATION};
use hyper::http::response::Parts;
use hyper::{Method, Response};
use hyper_util::rt::TokioIo;
use tokio::net::TcpStream;
use tokio::task::JoinHandle;
use tokio::time::{Instant, timeout_at};

use crate::clients::tcp::never_answered;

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

/// The size limit for a response body.
const BODY_BYTES_MAX: usize = 1 << 20;

/// A client's connection to at most one node at a time.
#[derive(Debug, Default)]
pub struct Line {
    connection: Option<Connection>,
}

impl Line {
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
        match Connection::open_in_time(address, until).await {
            Ok(connection) => self.send(connection, request, until).await,
            Err(reply) => reply,
        }
    }

    /// Returns a header of the last complete response.
    pub fn header(&self, name: &str) -> Option<&str> {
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
            Ok(Err(error)) => return Reply::NotSent(describe(&error)),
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
        match Limited::new(body, BODY_BYTES_MAX).collect().await {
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
    sender: SendRequest<Full<Bytes>>,
    connection_task: JoinHandle<()>,
    /// The headers of the last response, if there was one.
    headers: Option<HeaderMap>,
}

impl Connection {
    async fn open(address: SocketAddr) -> Result<Self> {
        let stream = TcpStream::connect(address).await.map_err(Error::failed)?;
        stream.set_nodelay(true).map_err(Error::failed)?;
        let (sender, connection) = http1::handshake(TokioIo::new(stream))
            .await
            .map_err(|error| Error::failed(describe(&error)))?;
        // Connection errors surface in the pending request.
        let connection_task = tokio::spawn(async move { drop(connection.await) });
        Ok(Connection {
            address,
            sender,
            connection_task,
            headers: None,
        })
    }

    /// Connects before the deadline, or fails with `Reply::NotSent`.
    pub async fn open_in_time(address: SocketAddr, until: Instant) -> Result<Self, Reply> {
        match timeout_at(until, Connection::open(address)).await {
            Ok(Ok(connection)) => Ok(connection),
            Ok(Err(why)) => Err(Reply::NotSent(format!("cannot connect: {why}"))),
            Err(_) => Err(Reply::NotSent(
                "cannot connect: no answer in time".to_owned(),
            )),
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
    pub async fn begin(&mut self, request: &Request) -> Result<Response<Incoming>, Reply> {
        let message =
            message(self.address, request).map_err(|error| Reply::NotSent(error.to_string()))?;
        let sent = self.sender.try_send_request(message).await;
        sent.map_err(|mut error| {
            // hyper returns the message only if none of it was written.
            let is_unsent = error.take_message().is_some();
            let why = describe(error.error());
            match is_unsent {
                true => Reply::NotSent(why),
                false if self.headers.is_none() => Reply::Lost(never_answered(&why)),
                false => Reply::Lost(why),
            }
        })
    }
}

impl Drop for Connection {
    fn drop(&mut self) {
        self.connection_task.abort();
    }
}

fn message(
    address: SocketAddr,
    request: &Request,
) -> Result<hyper::Request<Full<Bytes>>, hyper::http::Error> {
    let mut builder = hyper::Request::builder()
        .method(request.method.clone())
        .uri(&request.path)
        .header(HOST, address.to_string());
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
