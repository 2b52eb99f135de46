//! Separates what a transaction read of others from its own appends.

use histories::{List, Packed};

use crate::analyses::transactions::parse::{StepKind, Txns};

/// A transaction's reads of and appends to one key so far.
#[derive(Debug, Default, Clone)]
pub(super) struct Own<'a> {
    pub appended: Vec<Packed>,
    pub found: Option<List<'a>>,
    pub updates: bool,
}

/// A read of a list.
pub(super) struct Found<'a, 'o> {
    pub step: u32,
    pub key: u32,
    pub list: List<'a>,
    /// The list without the transaction's own appends at its end.
    pub others: List<'a>,
    pub own: &'o Own<'a>,
    /// Whether the list ends with the transaction's earlier appends.
    pub has_own: bool,
    /// Whether the rest is what the transaction read before.
    pub is_repeatable: bool,
}

/// Strips the reader's trailing appends. Also returns whether all were present and in order.
fn without_own<'a>(list: List<'a>, appended: &[Packed]) -> (List<'a>, bool) {
    let last = list.iter().rev().take(appended.len());
    if let Some(len) = list.len().checked_sub(appended.len())
        && last.eq(appended.iter().rev().copied())
    {
        return (list.first(len), true);
    }
    let (mut others, mut left) = (list, appended.to_vec());
    while let Some(last) = others.last()
        && let Some(own) = left.iter().rposition(|own| *own == last)
    {
        left.remove(own);
        others = others.first(others.len() - 1);
    }
    (others, false)
}

/// Calls `each` for every read of a transaction.
pub(super) fn each_found<'a>(
    txns: &Txns<'a>,
    txn: u32,
    own: &mut [Own<'a>],
    mut each: impl FnMut(Found<'a, '_>),
) {
    let steps = txns.steps(txn);
    for step in txns.steps_of(txn, StepKind::Write) {
        own[step.key as usize].updates = true;
    }
    for (place, step) in (0..).zip(steps) {
        let known = &mut own[step.key as usize];
        match step.kind {
            StepKind::UnknownRead => {}
            StepKind::Write => known.appended.push(step.value),
            StepKind::Read => {
                let list = txns.list(step.value);
                let (others, has_own) = without_own(list, &known.appended);
                each(Found {
                    step: place,
                    key: step.key,
                    list,
                    others,
                    own: known,
                    has_own,
                    is_repeatable: known.found.is_none_or(|before| before == others),
                });
                known.found.get_or_insert(others);
            }
        }
    }
    for step in steps {
        let known = &mut own[step.key as usize];
        known.appended.clear();
        (known.found, known.updates) = (None, false);
    }
}
