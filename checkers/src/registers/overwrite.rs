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
//! R1 to R6 and R9 are proved in the checker's design, sections 2 and 2.1. The terms used here are:
//!
//! - *placed*: linearized.
//! - *cover*: tau in the design.
//! - *hide*: insert just before the last write.
//! - *dead*: a value that no remaining call observes (R5).
//! - *doomed*: a configuration that the rest of the history cannot complete (R6).
//! - *open*: a crashed call, whose outcome is unknown.
//!
//! Look-ahead drops doomed configurations. This is faster, but detects a violation before the
//! return that causes it. Without look-ahead, the set becomes empty at the end of the shortest
//! non-linearizable prefix. R4 and R5 are valid in both modes, because a value that is unobserved
//! in the whole history is unobserved in every prefix.

mod closure;
mod config;
mod engine;
mod force;
mod order;
mod prune;
mod run;
mod supply;
mod trail;
mod unobserved;
mod window;

use run::Run;
use trail::{NullTrail, RecordingTrail};

use super::RegisterHistory;
use crate::limits::Budget;
use crate::search::{Decision, Fixed, Mask, Progress, Search, Spilled};

/// Engine options.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Options {
    /// Whether to drop doomed configurations. This is faster, but a violation is then reported
    /// where it was detected, before the return that causes it.
    pub look_ahead: bool,
    /// Keeps only this many of the most promising configurations. A `Linearizable` result is still
    /// sound, but the history may stay undecided.
    pub beam: Option<usize>,
}

impl Options {
    /// Returns the options for an exact search, without a beam.
    pub(crate) fn exact(look_ahead: bool) -> Self {
        Options {
            look_ahead,
            beam: None,
        }
    }
}

/// The decision and its cost.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Outcome {
    /// Events are positions in `moments`.
    pub decision: Decision,
    /// Work units.
    pub nodes: u64,
    /// The peak number of configurations.
    pub configs_max: usize,
}

/// Decides whether the history is linearizable. With look-ahead the event of a violation is where
/// it was noticed, not later than where the history went wrong.
pub(crate) fn decide(history: &RegisterHistory, options: &Options, budget: &Budget) -> Outcome {
    let width = run::width(history);
    match width {
        0..=64 => Run::<Fixed<1>, NullTrail>::new(history, width, options, budget).finish(budget),
        65..=256 => Run::<Fixed<4>, NullTrail>::new(history, width, options, budget).finish(budget),
        _ => Run::<Spilled, NullTrail>::new(history, width, options, budget).finish(budget),
    }
}

/// Returns a beam search to race against other searches. The beam widens whenever it runs empty,
/// until the search is exact. It is fast when many configurations are equally good, as with many
/// open calls over few values.
pub(crate) fn widening<'h>(history: &'h RegisterHistory, budget: &Budget) -> Box<dyn Search + 'h> {
    let options = Options::exact(true);
    let width = run::width(history);
    match width {
        0..=64 => {
            Box::new(Run::<Fixed<1>, NullTrail>::new(history, width, &options, budget).widening())
        }
        65..=256 => {
            Box::new(Run::<Fixed<4>, NullTrail>::new(history, width, &options, budget).widening())
        }
        _ => Box::new(Run::<Spilled, NullTrail>::new(history, width, &options, budget).widening()),
    }
}

/// Decides without look-ahead, so a violation's event ends the shortest non-linearizable prefix.
pub(crate) fn shortest_bad_prefix(history: &RegisterHistory, budget: &Budget) -> Outcome {
    decide(history, &Options::exact(false), budget)
}

/// Returns a linearization as call numbers: all completed calls and the open calls that took
/// effect. Returns `None` if there is none or the budget runs out.
pub(crate) fn order(history: &RegisterHistory, budget: &Budget) -> Option<Vec<u32>> {
    let width = run::width(history);
    match width {
        0..=64 => order_with::<Fixed<1>>(history, width, budget),
        65..=256 => order_with::<Fixed<4>>(history, width, budget),
        _ => order_with::<Spilled>(history, width, budget),
    }
}

fn order_with<M: Mask>(
    history: &RegisterHistory,
    width: usize,
    budget: &Budget,
) -> Option<Vec<u32>> {
    let options = Options::exact(true);
    let mut run = Run::<M, RecordingTrail>::new(history, width, &options, budget).widening();
    match run.advance(budget.nodes) {
        Progress::Done(Decision::Linearizable) => {}
        _ => return None,
    }
    let mark = run.engine.current.first()?.mark;
    let (start, steps) = run.engine.trail.steps(mark);
    order::replay(history, start, &steps)
}

#[cfg(test)]
mod tests;
