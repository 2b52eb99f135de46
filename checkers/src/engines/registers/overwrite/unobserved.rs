//! R4: finds open calls whose effect cannot be observed.

use rustc_hash::FxHashMap;

use crate::engines::registers::{OPEN, RegisterHistory};
use crate::model::Access;

/// Returns the open calls that can be dropped: observers, and updates whose value no call observes
/// (R4).
pub(crate) fn unobserved(history: &RegisterHistory) -> Vec<u32> {
    let calls = (0..).zip(&history.calls);
    let open = calls.filter(|(_, call)| call.returns == OPEN);
    let mut open: Vec<u32> = open.map(|(number, _)| number).collect();
    if !open.is_empty() {
        let seen = seen(history);
        let left = |number: u32| history.calls[number as usize].access.plain().leaves();
        open.retain(|&number| left(number).is_none_or(|value| !seen[value as usize]));
    }
    open
}

/// Returns, for each value, whether some call may observe it.
///
/// An open CAS observes its expected value if its new value is observed. A `Not` call may observe
/// any value except the one it names.
fn seen(history: &RegisterHistory) -> Vec<bool> {
    let mut seen = vec![false; history.values as usize];
    let mut refused: Vec<u32> = Vec::new();
    // The expected values of the open CAS calls that write each value.
    let mut expected: FxHashMap<u32, Vec<u32>> = FxHashMap::default();
    for call in &history.calls {
        match (call.access, call.returns == OPEN) {
            (Access::Cas(old, new), true) => expected.entry(new).or_default().push(old),
            (Access::Read(value) | Access::Cas(value, _), false) => seen[value as usize] = true,
            (Access::Not(value), false) => refused.push(value),
            _ => {}
        }
    }
    refused.dedup();
    for (value, seen) in (0..).zip(&mut seen) {
        *seen |= refused.iter().any(|&other| other != value);
    }
    let mut left: Vec<u32> = expected.keys().copied().collect();
    left.retain(|&value| seen[value as usize]);
    while let Some(value) = left.pop() {
        seen[value as usize] = true;
        left.extend(expected.remove(&value).unwrap_or_default());
    }
    seen
}
