//! Reconstructs a linearization from a configuration's trail.

use super::trail::Step;
use super::window::plain;
use crate::registers::{Access, OPEN, RegisterHistory};

/// The state of a second pass over the history, which applies the recorded decisions.
struct Replay<'h> {
    history: &'h RegisterHistory,
    /// The calls before the last write. Hidden calls are appended here.
    covered: Vec<u32>,
    /// The last write and the calls after it.
    rest: Vec<u32>,
    state: u32,
    /// The moment of the last write.
    cover: u64,
    /// Pending observers that are not yet satisfied.
    waiting: Vec<u32>,
}

/// Returns the linearization that `steps` describe, as call numbers, without unused open calls.
/// Returns `None` if a completed call stays unplaced, which means that the steps are incomplete.
pub(super) fn replay(history: &RegisterHistory, start: u32, steps: &[Step]) -> Option<Vec<u32>> {
    let mut replay = Replay {
        history,
        covered: Vec::with_capacity(history.calls.len()),
        rest: Vec::new(),
        state: start,
        cover: 0,
        waiting: Vec::new(),
    };
    let mut steps = steps.iter().peekable();
    for (position, &moment) in (0_u64..).zip(&history.moments) {
        let call = moment >> 1;
        if moment & 1 == 0 {
            replay.begin(call);
        }
        while let Some(step) = steps.next_if(|step| step.moment == position) {
            replay.take(step);
        }
    }
    let Replay {
        mut covered, rest, ..
    } = replay;
    covered.extend(rest);
    let mut is_placed = vec![false; history.calls.len()];
    for &call in &covered {
        is_placed[call as usize] = true;
    }
    let all = history.calls.iter().zip(is_placed);
    let mut all = all.map(|(call, is_placed)| is_placed || call.returns == OPEN);
    all.all(|is_ok| is_ok).then_some(covered)
}

impl Replay<'_> {
    fn access(&self, call: u32) -> Access<u32> {
        plain(self.history.calls[call as usize].access)
    }

    fn begin(&mut self, call: u32) {
        let is_open = self.history.calls[call as usize].returns == OPEN;
        if let (Access::Read(_) | Access::Not(_), false) = (self.access(call), is_open) {
            match serves(self.state, self.access(call)) {
                true => self.rest.push(call),
                false => self.waiting.push(call),
            }
        }
    }

    fn take(&mut self, step: &Step) {
        let (value, covers) = match self.access(step.call) {
            Access::Write(value) => (value, true),
            Access::Cas(_, value) => (value, false),
            Access::Read(_) | Access::Not(_) => return,
        };
        if step.hidden {
            self.covered.push(step.call);
            self.serve(value, self.cover, |replay| &mut replay.covered);
            return;
        }
        if covers {
            self.covered.append(&mut self.rest);
            self.cover = step.moment;
        }
        self.rest.push(step.call);
        self.state = value;
        self.serve(value, u64::MAX, |replay| &mut replay.rest);
    }

    /// Places the waiting observers that `value` satisfies and that were invoked before `moment`.
    fn serve(&mut self, value: u32, moment: u64, to: impl Fn(&mut Self) -> &mut Vec<u32>) {
        for call in std::mem::take(&mut self.waiting) {
            let begins = u64::from(self.history.calls[call as usize].begins);
            match begins < moment && serves(value, self.access(call)) {
                true => to(self).push(call),
                false => self.waiting.push(call),
            }
        }
    }
}

/// Returns whether the observer is legal when the register holds `value`.
fn serves(value: u32, observer: Access<u32>) -> bool {
    match observer {
        Access::Read(wanted) => wanted == value,
        Access::Not(other) => other != value,
        Access::Write(_) | Access::Cas(..) => false,
    }
}
