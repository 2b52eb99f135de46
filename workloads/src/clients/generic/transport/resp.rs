//! Plain commands in the protocol of Redis.

use std::net::SocketAddr;

use serde_json::Value as Json;
use tokio::time::Instant;

use super::{Response, Status, Transport, Unanswered};
use crate::clients::redis::resp::{self, Resp};
use crate::clients::tcp::Wire;
use crate::clients::tls::Connector;

/// The status of an answer is its type. Simple and bulk strings are alike.
pub(super) const STATUSES: [&str; 5] = ["string", "integer", "nil", "array", "error"];

pub(super) async fn call(
    kept: &mut Option<Wire>,
    connector: &Connector,
    address: SocketAddr,
    words: &[String],
    until: Instant,
) -> Result<Response, Unanswered> {
    let mut wire = match kept
        .take()
        .take_if(|wire| wire.address == address && wire.is_idle())
    {
        Some(wire) => wire,
        None => Wire::open(connector, address, until)
            .await
            .map_err(Unanswered::NotSent)?,
    };
    let command = resp::command(&Vec::from_iter(words.iter().map(String::as_str)));
    wire.send(&command, until).await.map_err(Unanswered::Lost)?;
    let answer = wire
        .receive(until, resp::parse)
        .await
        .map_err(Unanswered::Lost)?;
    *kept = Some(wire);
    let is_error = matches!(answer, Resp::Error(_));
    let (status, json) = typed(answer);
    Ok(Response {
        status: Some(Status::Name(status.to_owned())),
        is_error,
        ..match json {
            Json::String(text) => Response::of_text(Transport::Resp, &text),
            json => Response::of_json(Transport::Resp, json),
        }
    })
}

/// Returns an answer's status and its contents.
fn typed(answer: Resp) -> (&'static str, Json) {
    match answer {
        Resp::Simple(text) => ("string", text.into()),
        Resp::Bulk(bytes) => ("string", String::from_utf8_lossy(&bytes).into()),
        Resp::Int(number) => ("integer", number.into()),
        Resp::Nil => ("nil", Json::Null),
        Resp::Array(items) => (
            "array",
            items.into_iter().map(|item| typed(item).1).collect(),
        ),
        Resp::Error(text) => ("error", text.into()),
    }
}
