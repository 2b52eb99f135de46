//! R4: finds open calls whose effect cannot be observed.

use super::window::plain;
use crate::registers::{Access, OPEN, RegisterHistory};

/// Returns the open calls that can be dropped: observers, and updates whose value no call observes
/// (`checker.md` section 2, R4).
///
/// An open CAS observes its expected value if its new value is observed. A `Not` call may observe
/// any value except the one it names.
pub(super) fn unobserved(history: &RegisterHistory) -> Vec<u32> {
    let mut found = Vec::new();
    let mut open = Vec::new();
    for (number, call) in (0..).zip(&history.calls) {
        if call.returns == OPEN {
            match plain(call.access) {
                Access::Read(_) | Access::Not(_) => found.push(number),
                update => open.push((number, update)),
            }
        }
    }
    if !open.is_empty() {
        let seen = seen(history, &open);
        found.extend(open.iter().filter_map(|&(number, update)| match update {
            Access::Write(value) | Access::Cas(_, value) => {
                (!seen[value as usize]).then_some(number)
            }
            Access::Read(_) | Access::Not(_) => None,
        }));
    }
    found
}

/// Returns, for each value, whether some call may observe it.
fn seen(history: &RegisterHistory, open: &[(u32, Access<u32>)]) -> Vec<bool> {
    let values = history.values as usize;
    let mut seen = vec![false; values];
    let mut refused: Option<u32> = None;
    let mut refused_two = false;
    for call in history.calls.iter().filter(|call| call.returns != OPEN) {
        match plain(call.access) {
            Access::Read(value) | Access::Cas(value, _) => seen[value as usize] = true,
            Access::Not(value) => {
                refused_two |= refused.is_some_and(|other| other != value);
                refused = Some(value);
            }
            Access::Write(_) => {}
        }
    }
    if let Some(refused) = refused {
        for (value, seen) in (0..).zip(&mut seen) {
            *seen |= refused_two || value != refused;
        }
    }
    // Propagate backward through open CAS calls, from the new value to the expected value.
    let mut by_new: Vec<(u32, u32)> = open
        .iter()
        .filter_map(|&(_, update)| match update {
            Access::Cas(old, new) => Some((new, old)),
            _ => None,
        })
        .collect();
    by_new.sort_unstable();
    let mut left: Vec<u32> = (0..history.values)
        .filter(|&value| seen[value as usize])
        .collect();
    while let Some(value) = left.pop() {
        let from = by_new.partition_point(|&(new, _)| new < value);
        for &(_, old) in by_new[from..].iter().take_while(|&&(new, _)| new == value) {
            if !seen[old as usize] {
                seen[old as usize] = true;
                left.push(old);
            }
        }
    }
    seen
}
