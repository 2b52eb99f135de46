//! A beam that widens whenever it runs empty, and the checkpoints that the search returns to.
//!
//! The register search starts exact. On a hard part it keeps only the configurations with the
//! fewest open calls and the fewest updates placed early. One that reaches the end proves
//! linearizability, but failure proves nothing once some were dropped. The search then returns to
//! a checkpoint with a wider beam, and finally with all configurations.

use super::config::Config;

/// How many moments lie between two checkpoints.
const CHECKPOINT_MOMENTS: usize = 1000;
/// The initial beam width, its growth factor, and the width beyond which the search is exact.
const WIDTH_FIRST: usize = 4;
const WIDTH_GROWTH: usize = 8;
const WIDTH_LAST: usize = 1 << 14;
/// The growth factor for the number of checkpoints that each retry rewinds.
const BACK_GROWTH: usize = 4;

#[derive(Debug)]
pub(super) struct Beam<M> {
    /// In order of position; the first is at 0.
    pub checkpoints: Vec<Checkpoint<M>>,
    /// The memory that the checkpoints hold.
    pub bytes: usize,
    /// How often the beam has run empty without passing `stuck_until`.
    attempts: u32,
    /// A position shortly after the furthest point where the beam ran empty.
    stuck_until: usize,
}

/// The configurations at a moment.
#[derive(Debug)]
pub(super) struct Checkpoint<M> {
    pub position: usize,
    pub configs: Vec<Config<M>>,
    /// Whether the beam had dropped configurations up to here.
    pub truncated: bool,
}

impl<M: Clone> Beam<M> {
    pub(super) fn new() -> Self {
        Beam {
            checkpoints: Vec::new(),
            bytes: 0,
            attempts: 0,
            stuck_until: 0,
        }
    }

    /// Returns how many configurations to keep, or `None` for all.
    pub(super) fn width(&self) -> Option<usize> {
        let width = WIDTH_FIRST.saturating_mul(WIDTH_GROWTH.saturating_pow(self.attempts));
        (width <= WIDTH_LAST).then_some(width)
    }

    /// Saves a checkpoint if one is due, and narrows the beam again once it is past `stuck_until`.
    pub(super) fn reach(&mut self, position: usize, configs: &[Config<M>], truncated: bool) {
        let last = self.checkpoints.last();
        if last.is_none_or(|last| position >= last.position + CHECKPOINT_MOMENTS) {
            self.bytes += size_of_val(configs);
            self.checkpoints.push(Checkpoint {
                position,
                configs: configs.to_vec(),
                truncated,
            });
        }
        if position > self.stuck_until {
            self.attempts = 0;
        }
    }

    /// Widens the beam after it has run empty at `position`, and returns where to resume. If the
    /// widest beam has failed too, that is the last checkpoint that misses no configuration.
    pub(super) fn widen(&mut self, position: usize) -> &Checkpoint<M> {
        self.stuck_until = self.stuck_until.max(position + CHECKPOINT_MOMENTS);
        self.attempts += 1;
        let kept = match self.width() {
            Some(_) => {
                (self.checkpoints.len() + 1).saturating_sub(BACK_GROWTH.pow(self.attempts - 1))
            }
            None => self.checkpoints.partition_point(|at| !at.truncated),
        };
        for gone in self.checkpoints.drain(kept.max(1)..) {
            self.bytes -= size_of_val(&gone.configs[..]);
        }
        &self.checkpoints[self.checkpoints.len() - 1]
    }
}
