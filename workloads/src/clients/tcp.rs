//! A TCP connection with time and size limits, for the protocols that this crate implements.

use std::net::SocketAddr;

use basics::{Error, Result};
use bytes::{Buf, BytesMut};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::time::{Instant, timeout_at};

use super::tls::{Connector, Link};

/// The size limit for a response.
pub(crate) const ANSWER_BYTES_MAX: usize = 16 << 20;

/// Explains a new connection that ended without one valid answer. A TLS server sends no text.
pub(crate) fn never_answered(why: &str) -> String {
    format!("{why} (on a new connection: the node does not serve, or the port expects TLS)")
}

/// Connects before the deadline.
pub(crate) async fn connect_in_time(
    connector: &Connector,
    address: SocketAddr,
    until: Instant,
) -> Result<Link> {
    let connected = timeout_at(until, connector.connect(address)).await;
    connected.unwrap_or_else(|_| Err(Error::failed("cannot connect: no answer in time")))
}

/// A connection to one node, with a buffer of unparsed input.
#[derive(Debug)]
pub(crate) struct Wire {
    /// The node's address.
    pub address: SocketAddr,
    stream: Link,
    buffer: BytesMut,
    has_answered: bool,
}

impl Wire {
    /// Connects.
    ///
    /// # Errors
    /// Fails if it cannot connect in time. Nothing was sent in that case.
    pub(crate) async fn open(
        connector: &Connector,
        address: SocketAddr,
        until: Instant,
    ) -> Result<Self> {
        Ok(Wire {
            address,
            stream: connect_in_time(connector, address, until).await?,
            buffer: BytesMut::new(),
            has_answered: false,
        })
    }

    /// Returns whether the connection is open and has no unsolicited input.
    pub(crate) fn is_idle(&mut self) -> bool {
        self.buffer.is_empty() && self.stream.is_idle()
    }

    /// Sends these bytes.
    ///
    /// # Errors
    /// Fails on an I/O error or a timeout. Some bytes may have been sent.
    pub(crate) async fn send(&mut self, bytes: &[u8], until: Instant) -> Result<()> {
        let sent = async {
            self.stream.write_all(bytes).await?;
            self.stream.flush().await
        };
        match timeout_at(until, sent).await {
            Ok(Ok(())) => Ok(()),
            Ok(Err(error)) => Err(Error::failed(error)),
            Err(_) => Err(Error::failed("not sent in time")),
        }
    }

    /// Reads until `parse` finds a complete response. `parse` gets all buffered bytes, and returns
    /// the response and its length.
    ///
    /// # Errors
    /// Fails on a timeout, a closed or broken connection, or an invalid or oversized response.
    pub(crate) async fn receive<T>(
        &mut self,
        until: Instant,
        mut parse: impl FnMut(&[u8]) -> Result<Option<(T, usize)>>,
    ) -> Result<T> {
        let why = loop {
            match parse(&self.buffer) {
                Ok(Some((answer, length))) => {
                    // Keep the remaining bytes for the next response.
                    self.buffer.advance(length.min(self.buffer.len()));
                    self.has_answered = true;
                    return Ok(answer);
                }
                Ok(None) => {}
                Err(why) => break why.to_string(),
            }
            if self.buffer.len() > ANSWER_BYTES_MAX {
                return Err(Error::failed(format!(
                    "an answer of more than {ANSWER_BYTES_MAX} bytes"
                )));
            }
            match timeout_at(until, self.stream.read_buf(&mut self.buffer)).await {
                Ok(Ok(0)) => break "connection closed".to_owned(),
                Ok(Ok(_)) => {}
                Ok(Err(error)) => break error.to_string(),
                Err(_) => return Err(Error::failed("no answer in time")),
            }
        };
        Err(Error::failed(
            match self.has_answered || self.stream.refusal().is_some() {
                true => why,
                false => never_answered(&why),
            },
        ))
    }
}
