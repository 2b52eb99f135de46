//! A connection that speaks gRPC over HTTP/2.

use std::net::SocketAddr;
use std::task::{Poll, Waker};

use basics::{Context, Error, Result};
use bytes::{Buf, Bytes, BytesMut};
use h2::client::{ResponseFuture, SendRequest};
use percent_encoding::percent_decode;
use tokio::task::JoinHandle;
use tokio::time::{Instant, timeout_at};

use super::{STATUSES, Unanswered};
use crate::clients::tcp::{ANSWER_BYTES_MAX, connect_in_time, never_answered};
use crate::clients::tls::{Connector, Refusal};

/// How a call ended.
pub(super) enum Reply {
    Message(Bytes),
    /// Any status but `OK`.
    Refusal {
        status: &'static str,
        message: String,
    },
}

/// A connection and the task that drives it. It closes on drop.
#[derive(Debug)]
pub(super) struct Channel {
    /// The scheme and the authority of its requests.
    origin: String,
    /// `None` without TLS.
    refusal: Option<Refusal>,
    has_answered: bool,
    sender: SendRequest<Bytes>,
    connection_task: JoinHandle<()>,
}

impl Channel {
    pub(crate) async fn open(
        connector: &Connector,
        address: SocketAddr,
        until: Instant,
    ) -> Result<Self> {
        let link = connect_in_time(connector, address, until).await?;
        let refusal = link.refusal();
        let scheme = if refusal.is_some() { "https" } else { "http" };
        // This only writes a few bytes into an empty buffer.
        let (sender, connection) = h2::client::handshake(link)
            .await
            .or_failed("cannot connect")?;
        Ok(Channel {
            origin: format!("{scheme}://{}", connector.host(address)),
            refusal,
            has_answered: false,
            sender,
            // Connection errors surface in the pending call.
            connection_task: tokio::spawn(async move { drop(connection.await) }),
        })
    }

    /// Returns whether the server has neither closed it nor announced that.
    pub(crate) fn is_ready(&mut self) -> bool {
        let context = &mut std::task::Context::from_waker(Waker::noop());
        matches!(self.sender.poll_ready(context), Poll::Ready(Ok(())))
    }

    pub(crate) async fn call(
        &mut self,
        path: &str,
        headers: &[(String, String)],
        message: &[u8],
        until: Instant,
    ) -> Result<Reply, Unanswered> {
        let mut head = hyper::Request::post(format!("{}/{path}", self.origin))
            .header("content-type", "application/grpc")
            .header("te", "trailers");
        for (name, value) in headers {
            head = head.header(name, value);
        }
        let head = head
            .body(())
            .or_usage("`headers`")
            .map_err(Unanswered::Mistaken)?;
        // A flag for compression and the length come before the message.
        let framed = [&[0][..], &(message.len() as u32).to_be_bytes(), message].concat();
        let begun = self.sender.send_request(head, false);
        let (response, mut stream) = begun
            .or_failed("cannot send")
            .map_err(Unanswered::NotSent)?;
        let reply = async {
            stream
                .send_data(framed.into(), true)
                .map_err(Error::failed)?;
            receive(response).await
        };
        let reply = timeout_at(until, reply)
            .await
            .map_err(|_| Unanswered::late())?;
        self.has_answered |= reply.is_ok();
        reply.map_err(
            |why| match self.refusal.as_ref().map(|refusal| refusal.get()) {
                Some(Some(refusal)) => Unanswered::NotSent(refusal.clone()),
                None if !self.has_answered => {
                    Unanswered::Lost(Error::failed(never_answered(&why.to_string())))
                }
                _ => Unanswered::Lost(why),
            },
        )
    }
}

impl Drop for Channel {
    fn drop(&mut self) {
        self.connection_task.abort();
    }
}

/// Only a status that the server has sent counts. Libraries turn a broken connection into
/// `UNAVAILABLE`, which a rule might then take for a refusal.
async fn receive(response: ResponseFuture) -> Result<Reply> {
    let (head, mut stream) = response.await.map_err(Error::failed)?.into_parts();
    let (mut body, mut trailers) = (BytesMut::new(), head.headers);
    // A call that fails at once has its status among the headers.
    if !trailers.contains_key("grpc-status") {
        while let Some(chunk) = stream.data().await {
            let chunk = chunk.map_err(Error::failed)?;
            stream
                .flow_control()
                .release_capacity(chunk.len())
                .map_err(Error::failed)?;
            body.extend_from_slice(&chunk);
            if body.len() > ANSWER_BYTES_MAX {
                return Err(Error::failed(format!(
                    "an answer of more than {ANSWER_BYTES_MAX} bytes"
                )));
            }
        }
        trailers = stream
            .trailers()
            .await
            .map_err(Error::failed)?
            .unwrap_or_default();
    }
    let code = trailers
        .get("grpc-status")
        .and_then(|code| code.to_str().ok()?.parse::<usize>().ok());
    let Some(&status) = code.and_then(|code| STATUSES.get(code)) else {
        return Err(Error::failed(format!(
            "an answer {} without a gRPC status",
            head.status
        )));
    };
    if code != Some(0) {
        let message = trailers
            .get("grpc-message")
            .map_or(&[][..], |text| text.as_bytes());
        let message = percent_decode(message).decode_utf8_lossy().into_owned();
        return Ok(Reply::Refusal { status, message });
    }
    match (body.try_get_u8(), body.try_get_u32()) {
        (Ok(0), Ok(length)) if length as usize == body.len() => Ok(Reply::Message(body.freeze())),
        _ => Err(Error::failed("the answer is not one uncompressed message")),
    }
}
