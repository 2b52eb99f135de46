//! Tracks the pending calls as the search moves forward and backward through the history.

use super::facts::Outlook;
use super::under_way::{Pending, UnderWay};
use super::{Moment, Timeline};

/// A cursor in the moments of a timeline.
#[derive(Debug)]
pub(crate) struct Window<'p> {
    timeline: &'p Timeline,
    /// How many moments have passed.
    pub position: usize,
    /// The calls pending at `position`.
    pub under_way: UnderWay,
    /// The future reads and writes, if look-ahead is enabled.
    pub outlook: Option<Outlook>,
}

impl<'p> Window<'p> {
    pub(crate) fn new(timeline: &'p Timeline) -> Self {
        Window {
            timeline,
            position: 0,
            under_way: UnderWay::default(),
            outlook: None,
        }
    }

    /// Enables look-ahead (R6) if the timeline has facts.
    pub(crate) fn looking_ahead(mut self) -> Self {
        let timeline = self.timeline;
        let calls = timeline.calls.iter().map(|call| (call.class, call.open));
        let facts = timeline.facts.as_ref();
        self.outlook = facts.map(|facts| Outlook::new(facts, calls));
        self
    }

    /// Moves to where exactly `position` moments have passed.
    pub(crate) fn seek(&mut self, position: usize) {
        while self.position < position.min(self.timeline.moments.len()) {
            let moment = self.timeline.moments[self.position];
            self.pass(moment, true);
            self.position += 1;
        }
        while self.position > position {
            self.position -= 1;
            let moment = self.timeline.moments[self.position];
            self.pass(moment, false);
        }
    }

    fn pass(&mut self, moment: Moment, forward: bool) {
        let enters = moment.returns != forward;
        apply(self.timeline, &mut self.under_way, moment.call, enters);
        if let Some(outlook) = &mut self.outlook {
            let call = self.timeline.calls[moment.call as usize];
            match moment.returns {
                true => outlook.end(call.class, forward),
                false => outlook.begin(call.class, call.open, forward),
            }
        }
    }
}

/// Adds a call to `under_way` if `enters` is set, and removes it otherwise.
pub(crate) fn apply(timeline: &Timeline, under_way: &mut UnderWay, call: u32, enters: bool) {
    let number = call as usize;
    let class = timeline.calls[number].class;
    if timeline.calls[number].open {
        under_way.count_open(class, enters);
        return;
    }
    let pending = Pending {
        class,
        deadline: u64::from(timeline.returns[number]),
        slot: timeline.slots[number],
    };
    under_way.count(pending, timeline.observers[class as usize], enters);
}
