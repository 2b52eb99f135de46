//! Tracks the calls that are pending at one moment.

use super::mask::Mask;
use super::transitions::{StateId, Transitions};

/// A pending call that will return.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Pending {
    pub class: u32,
    /// The position of the call's return.
    pub deadline: u64,
    pub slot: u32,
}

/// Open calls of one class begun so far.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Open {
    pub class: u32,
    pub count: u32,
}

/// The calls that are pending at one moment.
#[derive(Debug, Default)]
pub(crate) struct UnderWay {
    /// Updates, by class, then deadline.
    pub updates: Vec<Pending>,
    /// Observers.
    pub observers: Vec<Pending>,
    /// Open calls, by class in order of first appearance; counts may be zero after going back.
    pub open: Vec<Open>,
    /// The index in `open` of each class.
    places: Vec<u32>,
}

impl UnderWay {
    /// Adds a pending call if `enters` is set, and removes it otherwise.
    pub(crate) fn count(&mut self, pending: Pending, observes: bool, enters: bool) {
        let list = match observes {
            true => &mut self.observers,
            false => &mut self.updates,
        };
        match (list.binary_search(&pending), enters) {
            (Err(at), true) => list.insert(at, pending),
            (Ok(at), false) => {
                list.remove(at);
            }
            (Ok(_), true) | (Err(_), false) => {}
        }
    }

    /// Counts the invocation of an open call if `enters` is set, and undoes it otherwise.
    pub(crate) fn count_open(&mut self, class: u32, enters: bool) {
        if self.places.len() <= class as usize {
            self.places.resize(class as usize + 1, u32::MAX);
        }
        let place = &mut self.places[class as usize];
        if *place == u32::MAX {
            *place = self.open.len() as u32;
            self.open.push(Open { class, count: 0 });
        }
        let count = &mut self.open[*place as usize].count;
        *count = if enters {
            *count + 1
        } else {
            count.saturating_sub(1)
        };
    }

    /// R1: places every pending observer that is legal in `state`.
    pub(crate) fn absorb<K: Mask>(
        &self,
        transitions: &mut Transitions<'_>,
        state: StateId,
        observers: &mut K,
    ) {
        for pending in &self.observers {
            if !observers.has(pending.slot) && transitions.step(state, pending.class).is_some() {
                observers.add(pending.slot);
            }
        }
    }
}
