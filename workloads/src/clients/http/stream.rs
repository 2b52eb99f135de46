//! A streaming response, read line by line on its own connection.

use std::net::SocketAddr;

use bytes::{Bytes, BytesMut};
use http_body_util::BodyExt;
use hyper::body::Incoming;
use tokio::time::{Instant, timeout_at};

use super::line::{Connection, Reply, Request};
use crate::clients::tcp::ANSWER_BYTES_MAX;
use crate::clients::tls::Connector;

/// A streaming response. Dropping it closes its connection.
#[derive(Debug)]
pub(crate) struct Stream {
    body: Incoming,
    /// Bytes received but not yet returned.
    buffer: BytesMut,
    _connection: Connection,
}

/// The result of waiting for a line.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Next {
    /// A line, without its newline.
    Line(Bytes),
    /// No line arrived before the deadline. One may arrive later.
    Nothing,
    /// The stream closed, for this reason.
    Ended(String),
}

impl Stream {
    /// Sends the request once and waits for the response headers.
    ///
    /// # Errors
    /// Returns the reply if it is anything but a response with status 200.
    pub(crate) async fn open(
        connector: &Connector,
        address: SocketAddr,
        request: &Request,
        until: Instant,
    ) -> Result<Self, Reply> {
        let mut connection = Connection::open(connector, address, until).await?;
        let beginning = timeout_at(until, connection.begin(request)).await;
        let response = beginning.unwrap_or_else(|_| Err(Reply::late()))?;
        if response.status() != hyper::StatusCode::OK {
            let (head, body) = response.into_parts();
            let answer = timeout_at(until, Reply::of(&head, body)).await;
            return Err(answer.unwrap_or_else(|_| Reply::late()));
        }
        Ok(Stream {
            body: response.into_body(),
            buffer: BytesMut::new(),
            _connection: connection,
        })
    }

    /// Waits for the next line until the deadline. Returns a buffered line even after it.
    pub(crate) async fn next(&mut self, until: Instant) -> Next {
        loop {
            if let Some(end) = self.buffer.iter().position(|byte| *byte == b'\n') {
                let mut line = self.buffer.split_to(end + 1);
                line.truncate(end);
                return Next::Line(line.freeze());
            }
            if self.buffer.len() > ANSWER_BYTES_MAX {
                return Next::Ended(format!("a line of more than {ANSWER_BYTES_MAX} bytes"));
            }
            // This is cancel safe: a timeout does not lose a frame.
            match timeout_at(until, self.body.frame()).await {
                Ok(Some(Ok(frame))) => {
                    if let Ok(data) = frame.into_data() {
                        self.buffer.extend_from_slice(&data);
                    }
                }
                Ok(Some(Err(error))) => return Next::Ended(format!("broken answer: {error}")),
                Ok(None) => return Next::Ended("the answer ended".to_owned()),
                Err(_) => return Next::Nothing,
            }
        }
    }
}
