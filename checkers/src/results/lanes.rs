//! Draws a counterexample as text, with one lane per operation and time running to the right.

use crate::results::{CoreOperation, Counterexample};

/// The maximum number of columns between two moments.
const STEP_COLUMNS_MAX: usize = 4;

/// Draws one lane per operation, each at most `columns` wide. A width below 8 is raised to 8.
///
/// Invocations and completions are evenly spaced, in their recorded order. `|--|` is a completed
/// operation. `|-->` is an operation whose outcome is unknown, or whose completion the
/// contradiction does not need.
pub fn lanes(counterexample: &Counterexample, columns: usize) -> Vec<String> {
    let scale = Scale::new(counterexample, columns.max(8));
    let core = counterexample.core.iter();
    core.map(|operation| scale.lane(operation)).collect()
}

/// Maps invocations and completions to columns.
struct Scale {
    /// The sorted event indexes of all moments that are drawn.
    moments: Vec<u64>,
    columns: usize,
}

impl Scale {
    fn new(counterexample: &Counterexample, columns: usize) -> Self {
        let core = &counterexample.core;
        let begins = core.iter().map(|core| core.operation.invoked.index);
        let mut moments: Vec<u64> = begins.chain(core.iter().filter_map(end)).collect();
        moments.sort_unstable();
        moments.dedup();
        // Reserve one step after the last moment for open ends, and cap the width of a step.
        Scale {
            columns: columns.min(STEP_COLUMNS_MAX * (moments.len() + 1)),
            moments,
        }
    }

    fn column(&self, index: u64) -> usize {
        let place = self.moments.partition_point(|&moment| moment < index);
        place * self.columns.saturating_sub(1) / self.moments.len().max(1)
    }

    fn lane(&self, core: &CoreOperation) -> String {
        let begin = self.column(core.operation.invoked.index);
        let (end, mark) = match end(core) {
            Some(end) => (self.column(end), '|'),
            None => (self.columns.saturating_sub(1), '>'),
        };
        let dashes = "-".repeat(end.saturating_sub(begin + 1));
        format!("{}|{dashes}{mark}", " ".repeat(begin))
    }
}

/// Returns the index of the completion, if the contradiction relies on it.
fn end(core: &CoreOperation) -> Option<u64> {
    core.operation
        .ended
        .filter(|_| core.is_bounded())
        .map(|end| end.index)
}
