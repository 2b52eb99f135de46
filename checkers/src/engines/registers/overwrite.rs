//! The configuration set engine, for a register whose values may be written more than once.
//!
//! A write hides the previous value. So once a write is placed, any other pending write can later
//! be linearized just before it, along with the reads of that other write. One configuration
//! represents all these choices. It stores the placed calls, the value, and its *cover*: the moment
//! at which the last write was placed. A call that returns unplaced can be hidden behind that write
//! if it was invoked before the cover. A later cover dominates an earlier one, so one cover is
//! enough for each set of calls and value. This leaves few configurations where a search over all
//! orders would visit exponentially many.
//!
//! Calls are placed only when a return forces it (Lowe, "Testing for linearizability", 2017). Rules
//! R1 to R6 and R9 are stated in the module `engines`. The terms used here are:
//!
//! - *placed*: linearized.
//! - *hide*: insert just before the last write.
//! - *dead*: a value that no remaining call observes (R5).
//! - *doomed*: a configuration that the rest of the history cannot complete (R6).
//! - *open*: a crashed call, whose outcome is unknown.
//!
//! Look-ahead drops doomed configurations. This is faster, but detects a violation before the
//! return that causes it. Without look-ahead, the set becomes empty at the end of the shortest
//! non-linearizable prefix. R4 and R5 are valid in both modes, because a value that is unobserved
//! in the whole history is unobserved in every prefix.

mod beam;
mod closure;
mod config;
mod engine;
mod force;
mod prune;
mod run;
mod supply;
mod trail;
mod unobserved;
mod window;

use engine::Mode;
use run::Run;
pub(crate) use unobserved::unobserved;

use super::{OPEN, RegisterHistory};
use crate::engines::search::{Decision, LookAhead, Search};
use crate::limits::Budget;

/// Decides whether the history is linearizable, and also returns the nodes spent. With look-ahead
/// the event of a violation is where it was noticed, not later than where the history went wrong.
/// Without, it ends the shortest non-linearizable prefix.
pub(crate) fn decide(
    history: &RegisterHistory,
    ahead: LookAhead,
    budget: &Budget,
) -> (Decision, u64) {
    let mut search = start(history, Mode::Exact(ahead), budget);
    (search.advance(budget.nodes), search.nodes())
}

/// Returns a beam search to race against other searches. The beam widens whenever it runs empty,
/// until the search is exact. It is fast when many configurations are equally good, as with many
/// open calls over few values.
pub(crate) fn widening<'h>(history: &'h RegisterHistory, budget: &Budget) -> Box<dyn Search + 'h> {
    start(history, Mode::Beam, budget)
}

/// Returns a linearization as call numbers: all completed calls and the open calls that took
/// effect. Returns `None` if there is none or the budget runs out.
pub(crate) fn order(history: &RegisterHistory, budget: &Budget) -> Option<Vec<u32>> {
    let mut search = start(history, Mode::Order, budget);
    (search.advance(budget.nodes) == Decision::Linearizable).then(|| search.order())?
}

fn start<'h>(history: &'h RegisterHistory, mode: Mode, budget: &Budget) -> Box<dyn Search + 'h> {
    match width(history) {
        width @ 0..=64 => Box::new(Run::<[u64; 1]>::new(history, width, mode, budget)),
        width @ 65..=256 => Box::new(Run::<[u64; 4]>::new(history, width, mode, budget)),
        width => Box::new(Run::<Box<[u64]>>::new(history, width, mode, budget)),
    }
}

/// Returns the peak number of pending calls, not counting open ones.
fn width(history: &RegisterHistory) -> usize {
    let (mut width, mut most) = (0_usize, 0);
    for moment in &history.moments {
        if moment & 1 == 1 {
            width -= 1;
        } else if history.calls[(moment >> 1) as usize].returns != OPEN {
            width += 1;
            most = most.max(width);
        }
    }
    most
}

#[cfg(test)]
mod tests;
