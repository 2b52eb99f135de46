//! Checks the log positions reported to clients. Each change has a unique position, all nodes agree
//! on it, and positions respect real-time order.

use std::collections::HashMap;

use crate::clients::Operation;

/// Checks that a correct store could have reported these positions.
pub(crate) fn check(history: &[Operation]) -> Result<(), String> {
    let acknowledged = || history.iter().filter(|done| done.is_acknowledged());
    let mut changes = HashMap::new();
    let mut places = HashMap::new();
    for operation in acknowledged() {
        // The last token in a value identifies the change that wrote it.
        let read = operation.saw.split_inclusive(';').next_back();
        let Some(token) = operation.adds.as_deref().or(read) else {
            continue;
        };
        let Some(place) = operation.indexes.change else {
            return Err(format!("no position: {operation:?}"));
        };
        let other = *changes.entry(place).or_insert(token);
        if other != token {
            return Err(format!("position {place} is that of {other} and {token}"));
        }
        let other = *places.entry(token).or_insert(place);
        if other != place {
            return Err(format!("{token} has the positions {other} and {place}"));
        }
    }
    check_order(acknowledged().collect())
}

/// Checks that no operation's position precedes one that was reported before it began.
fn check_order(mut history: Vec<&Operation>) -> Result<(), String> {
    let mut by_end = history.clone();
    by_end.sort_by_key(|operation| operation.completed);
    history.sort_by_key(|operation| operation.invoked);
    let (mut ended, mut known) = (by_end.into_iter().peekable(), None);
    for operation in history {
        while let Some(before) = ended.next_if(|before| before.completed < operation.invoked) {
            known = known.max(before.indexes.change.max(before.indexes.applied));
        }
        let is_new = operation.adds.is_none() || operation.indexes.change > known;
        if operation.indexes.applied < known || !is_new {
            return Err(format!("{known:?} was known before {operation:?} began"));
        }
    }
    Ok(())
}
