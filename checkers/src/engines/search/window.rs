//! Tracks the pending calls as the search moves forward and backward through the history.

use super::Timeline;

/// A pending call that will return.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Pending {
    pub class: u32,
    /// The position of the call's return.
    pub deadline: u32,
    pub slot: u32,
    pub call: u32,
}

/// The open calls of one class that have begun, in invocation order.
#[derive(Debug)]
pub(super) struct Open {
    pub class: u32,
    pub calls: Vec<u32>,
}

/// The calls that are pending at one moment.
#[derive(Debug, Default)]
pub(super) struct Window {
    /// Updates, by class, then deadline.
    pub updates: Vec<Pending>,
    pub observers: Vec<Pending>,
    /// Open calls, by class in order of first appearance. A class may be empty after going back.
    pub open: Vec<Open>,
    /// The index in `open` of each class.
    places: Vec<Option<u32>>,
}

impl Window {
    /// Adds a call that is not in the window, or removes one that is.
    pub(super) fn flip(&mut self, timeline: &Timeline, call: u32) {
        let class = timeline.calls[call as usize].class;
        if timeline.calls[call as usize].open {
            self.places.resize(timeline.observers.len(), None);
            let place = *self.places[class as usize].get_or_insert_with(|| {
                let calls = Vec::new();
                self.open.push(Open { class, calls });
                self.open.len() as u32 - 1
            });
            let calls = &mut self.open[place as usize].calls;
            if calls.pop_if(|last| *last == call).is_none() {
                calls.push(call);
            }
            return;
        }
        let pending = Pending {
            class,
            deadline: timeline.returns[call as usize],
            slot: timeline.slots[call as usize],
            call,
        };
        let list = match timeline.observers[class as usize] {
            true => &mut self.observers,
            false => &mut self.updates,
        };
        match list.binary_search(&pending) {
            Ok(at) => _ = list.remove(at),
            Err(at) => list.insert(at, pending),
        }
    }

    /// Returns the pending updates of one class.
    pub(super) fn updates_of(&self, class: u32) -> impl Iterator<Item = &Pending> {
        let from = self.updates.partition_point(|call| call.class < class);
        self.updates[from..]
            .iter()
            .take_while(move |call| call.class == class)
    }
}
