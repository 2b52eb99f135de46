//! The numbered runs of a campaign. Every shard draws the whole sequence and makes its own part, so
//! the number of shards changes neither seeds nor plans.

use std::collections::BTreeSet;

use seeds::{Purpose, Stream};

use super::Cell;
use super::planner::Drawn;
use crate::plan::PlanError;

/// How many runs of a cell may measure its timing side by side, and the share of the campaign's runs
/// that they may be.
const MEASURING_MAX: u64 = 4;
const MEASURING_ONE_IN: u64 = 10;

pub(super) struct Sequence {
    number: u64,
    runs_max: u64,
    seeds: Stream,
    shuffler: Stream,
    /// The rest of a round, in which each cell comes as often as its weight says.
    round: Vec<usize>,
    /// The cells whose runs no longer fit the time.
    closed: BTreeSet<usize>,
    /// The cells that this machine cannot run as they were asked for.
    refused: BTreeSet<usize>,
}

/// A run that is due.
pub(super) struct Turn {
    pub number: u64,
    pub cell: usize,
    pub seed: u64,
    pub drawn: Result<Drawn, PlanError>,
}

impl Sequence {
    pub(crate) fn new(seed: u64, runs_max: u64) -> Self {
        Sequence {
            number: 0,
            runs_max,
            seeds: Stream::new(seed, Purpose::Campaign, 0),
            shuffler: Stream::new(seed, Purpose::Campaign, 2),
            round: Vec::new(),
            closed: BTreeSet::new(),
            refused: BTreeSet::new(),
        }
    }

    /// Returns whether a run of this cell was due and did not fit the time.
    pub(crate) fn is_closed(&self, cell: usize) -> bool {
        self.closed.contains(&cell)
    }

    /// Gives a cell no further runs. Returns whether it had any until now.
    pub(crate) fn refuse(&mut self, cell: usize) -> bool {
        self.refused.insert(cell)
    }

    /// Returns whether fewer runs were drawn than were asked for.
    pub(crate) fn has_more(&self) -> bool {
        self.number < self.runs_max
    }

    /// Returns the next run whose workload fits into `left_ms`, unless it awaits a measurement.
    pub(crate) fn next(&mut self, cells: &mut [Cell], left_ms: u64) -> Option<Turn> {
        while self.number < self.runs_max && self.closed.union(&self.refused).count() < cells.len()
        {
            if self.round.is_empty() {
                // The first round ignores weights, so that a short campaign reaches every cell.
                let turns = |cell: &Cell| {
                    if self.number == 0 {
                        1
                    } else {
                        cell.summary.weight as usize
                    }
                };
                self.round = cells
                    .iter()
                    .enumerate()
                    .flat_map(|(at, cell)| vec![at; turns(cell)])
                    .collect();
                self.shuffler.shuffle(&mut self.round);
            }
            let measuring_max = (self.runs_max / MEASURING_ONE_IN).clamp(1, MEASURING_MAX);
            if cells[*self.round.last()?].is_waiting(measuring_max) {
                return None;
            }
            self.number += 1;
            // Seeds that are easy to read and to type.
            let (cell, seed) = (self.round.pop()?, self.seeds.below(1_000_000_000));
            if self.refused.contains(&cell) {
                continue;
            }
            match cells[cell].next(seed, left_ms) {
                Ok(drawn) if drawn.plan.duration_ms > left_ms => self.closed.insert(cell),
                drawn => {
                    return Some(Turn {
                        number: self.number,
                        cell,
                        seed,
                        drawn,
                    });
                }
            };
        }
        None
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::plan::format::Plan;

    #[test]
    fn cells_come_by_weight_while_they_fit() {
        let mut cells = [(1, 5_000), (3, 5_000), (1, 60_000)].map(|(weight, duration_ms)| {
            let mut cell = Cell::new(
                Plan {
                    duration_ms,
                    ..Plan::default()
                },
                None,
            );
            cell.summary.weight = weight;
            cell
        });
        let (mut sequence, mut counts) = (Sequence::new(1, 3 + 50), [0; 3]);
        while let Some(turn) = sequence.next(&mut cells, 30_000) {
            counts[turn.cell] += 1;
        }
        assert_eq!(counts, [11, 31, 0]);
        assert!(Sequence::new(1, u64::MAX).next(&mut cells, 1_000).is_none());
    }
}
