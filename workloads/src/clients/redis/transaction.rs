//! Transactions on several keys: `WATCH`, `MGET`, then `MULTI` to `EXEC`.

use std::collections::BTreeMap;

use histories::Value;
use tokio::time::Instant;

use super::answer::{refused, unexpected, utf8};
use super::resp::{self, Resp};
use super::{Wire, exchange};
use crate::clients::Effect;
use crate::clients::transaction::{Applied, Transaction};

/// Runs a transaction. Returns `None` if it lost a conflict and had no effect.
pub(super) async fn perform(
    wire: &mut Wire,
    transaction: &Transaction<'_>,
    until: Instant,
) -> Result<Option<Value>, Effect> {
    // No write has been sent yet, so any error here is a definite failure.
    let effect = read_snapshot(wire, transaction, until).await;
    let effect = effect.map_err(Effect::for_read)?;
    match effect.writes.is_empty() {
        true => Ok(Some(effect.result)),
        false => write(wire, effect, until).await,
    }
}

/// Reads the transaction's read set atomically. If the transaction writes, watches the keys first.
async fn read_snapshot<'a>(
    wire: &mut Wire,
    transaction: &Transaction<'a>,
    until: Instant,
) -> Result<Applied<'a>, Effect> {
    let keys = transaction.depends_on();
    let mut held = BTreeMap::new();
    if !keys.is_empty() {
        if !transaction.is_read() {
            let watched = ask(wire, "WATCH", &keys, until).await?;
            if watched != Resp::Simple("OK".to_owned()) {
                return Err(unexpected(&watched));
            }
        }
        let found = ask(wire, "MGET", &keys, until).await?;
        let texts = match &found {
            Resp::Array(texts) if texts.len() == keys.len() => texts,
            _ => return Err(unexpected(&found)),
        };
        for (key, text) in keys.into_iter().zip(texts) {
            match text {
                Resp::Nil => {}
                Resp::Bulk(text) => {
                    let text = utf8(text).ok_or_else(|| unexpected(&found))?;
                    held.insert(key, text.to_owned());
                }
                _ => return Err(unexpected(&found)),
            }
        }
    }
    transaction.on(held)
}

async fn ask(
    wire: &mut Wire,
    command: &str,
    keys: &[&str],
    until: Instant,
) -> Result<Resp, Effect> {
    let parts = [&[command], keys].concat();
    match exchange(wire, &parts, until).await {
        Ok(Resp::Error(error)) => Err(refused(&error)),
        Ok(answer) => Ok(answer),
        Err(why) => Err(Effect::unknown(why)),
    }
}

/// Writes all keys, or none if a watched key has changed. The commands are pipelined, and take
/// effect only at `EXEC`.
async fn write(
    wire: &mut Wire,
    effect: Applied<'_>,
    until: Instant,
) -> Result<Option<Value>, Effect> {
    let mut bytes = resp::command(&["MULTI"]);
    for (key, text) in &effect.writes {
        bytes.extend(resp::command(&["SET", key, text]));
    }
    bytes.extend(resp::command(&["EXEC"]));
    wire.send(&bytes, until).await.map_err(Effect::unknown)?;
    let begun = wire
        .receive(until, resp::parse)
        .await
        .map_err(Effect::unknown)?;
    let mut last = Resp::Nil;
    // The response to `EXEC` also reports earlier errors.
    for _ in 0..=effect.writes.len() {
        let answer = wire.receive(until, resp::parse).await;
        last = answer.map_err(Effect::unknown)?;
    }
    match &last {
        // If `MULTI` was refused, the writes ran on their own.
        _ if begun != Resp::Simple("OK".to_owned()) => Err(unexpected(&begun)),
        Resp::Nil => Ok(None),
        Resp::Error(error) => Err(refused(error)),
        Resp::Array(done)
            if done.len() == effect.writes.len()
                && done.iter().all(|one| *one == Resp::Simple("OK".to_owned())) =>
        {
            Ok(Some(effect.result))
        }
        _ => Err(unexpected(&last)),
    }
}
