//! Tracks the pending calls as the search moves forward and backward through the history.

use super::{Call, Timeline};

/// A pending call that will return.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Pending {
    pub class: u32,
    /// The position of the call's return.
    pub deadline: u32,
    pub slot: u32,
    pub call: u32,
}

/// The open updates of one class, in invocation order.
#[derive(Debug)]
pub(super) struct Open {
    pub class: u32,
    calls: Vec<u32>,
    /// How many of them have begun.
    begun: usize,
}

impl Open {
    /// Returns the earliest call that is unused, if `spare` of the begun ones are.
    pub(super) fn next(&self, spare: u32) -> u32 {
        self.calls[self.begun - spare as usize]
    }
}

/// The calls that are pending at one moment.
#[derive(Debug, Default)]
pub(super) struct Window {
    /// Updates, by class, then deadline.
    pub updates: Vec<Pending>,
    pub observers: Vec<Pending>,
    /// All open updates, by class in order of first appearance.
    pub open: Vec<Open>,
    /// The index in `open` of each class.
    places: Vec<Option<u32>>,
}

impl Window {
    /// Creates the window before the first moment.
    pub(super) fn new(timeline: &Timeline) -> Self {
        let mut window = Window {
            places: vec![None; timeline.observers.len()],
            ..Window::default()
        };
        for moment in &timeline.moments {
            let Call { class, open, .. } = timeline.calls[moment.call as usize];
            if open && !timeline.observers[class as usize] {
                let place = *window.places[class as usize].get_or_insert_with(|| {
                    let (calls, begun) = (Vec::new(), 0);
                    window.open.push(Open {
                        class,
                        calls,
                        begun,
                    });
                    window.open.len() as u32 - 1
                });
                window.open[place as usize].calls.push(moment.call);
            }
        }
        window
    }

    /// Returns the index in `open` of an open update.
    pub(super) fn place_of(&self, call: Call) -> Option<u32> {
        call.open.then(|| self.places[call.class as usize])?
    }

    /// Adds a call that is not in the window, or removes one that is.
    pub(super) fn flip(&mut self, timeline: &Timeline, call: u32) {
        let Call { class, open, .. } = timeline.calls[call as usize];
        if open {
            if let Some(place) = self.places[class as usize] {
                let Open { calls, begun, .. } = &mut self.open[place as usize];
                match calls.get(*begun) == Some(&call) {
                    true => *begun += 1,
                    false => *begun -= 1,
                }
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
