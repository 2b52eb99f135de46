//! Text over TCP.

use std::net::SocketAddr;

use basics::Result;
use tokio::time::Instant;

use super::{Response, Table, Transport, Unanswered};
use crate::Pattern;
use crate::clients::tcp::Wire;
use crate::clients::tls::Connector;

/// Each request gets a connection of its own. Nothing in such a protocol says which request a line
/// answers, so on a shared one a surplus line would become the next operation's result.
pub(super) async fn call(
    table: &Table,
    connector: &Connector,
    address: SocketAddr,
    line: &str,
    until: Instant,
) -> Result<Response, Unanswered> {
    let mut wire = Wire::open(connector, address, until)
        .await
        .map_err(Unanswered::NotSent)?;
    if let Some(greeting) = &table.greeting {
        let greeted = receive(&mut wire, Some(greeting), until).await;
        greeted.map_err(|why| Unanswered::NotSent(why.within("no greeting")))?;
    }
    let newline = table.newline.as_deref().unwrap_or("\n");
    let request = [line.strip_suffix(newline).unwrap_or(line), newline].concat();
    wire.send(request.as_bytes(), until)
        .await
        .map_err(Unanswered::Lost)?;
    let text = receive(&mut wire, table.until.as_ref(), until)
        .await
        .map_err(Unanswered::Lost)?;
    Ok(Response::of_text(
        Transport::Lines,
        text.trim_end_matches(['\r', '\n']),
    ))
}

/// Returns all that has arrived once it matches `end`, or else the first line.
async fn receive(wire: &mut Wire, end: Option<&Pattern>, until: Instant) -> Result<String> {
    let mut arrived = String::new();
    let whole = |bytes: &[u8]| {
        arrived = String::from_utf8_lossy(bytes).into_owned();
        let text = match end {
            Some(end) => {
                Some(&*arrived).filter(|text| !text.is_empty() && end.regex().is_match(text))
            }
            None => arrived.split_once('\n').map(|(line, _)| line),
        };
        Ok(text.map(|text| (text.to_owned(), bytes.len())))
    };
    let received = wire.receive(until, whole).await;
    received.map_err(|why| match format!("{arrived:.200}") {
        begun if begun.is_empty() => why,
        begun => why
            .within(format!("after {begun:?}"))
            .with_hint("if that is all, set `until` to a pattern that it matches"),
    })
}
