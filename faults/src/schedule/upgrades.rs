//! Upgrades are added on top of a random schedule, because only a fixed number is possible.

use seeds::{Purpose, Stream};

use super::{Draw, DrawError, Planned, Schedule};
use crate::kinds::Kind;
use crate::kinds::common::Draws;

/// Upgrades use their own random stream, so they do not change the other faults.
const STREAM: u32 = u32::MAX;

impl Schedule {
    /// Adds consecutive upgrades to a schedule that was drawn from the same `draw`. Each is active
    /// for most of its share of the run, regardless of other faults. The first begins before every
    /// other fault, so that there is something to roll back.
    ///
    /// # Errors
    /// There are no nodes.
    pub fn add_upgrades(&mut self, draw: &Draw<'_>, upgrades: u64) -> Result<(), DrawError> {
        let stream = Stream::new(draw.seed, Purpose::Schedule, STREAM);
        let mut draws = Draws::new(stream, draw.nodes);
        let fifth = draw.duration_ms / 5;
        let begin_ms = draw.rhythm.quiet_start_ms.min(fifth);
        let end_ms = draw.duration_ms - draw.rhythm.quiet_end_ms.min(fifth);
        let part_ms = (end_ms - begin_ms) / upgrades.max(1);
        for number in 0..upgrades {
            let kind = Kind::Upgrade;
            let nodes = draw.nodes.len();
            let action = kind.draw(&mut draws);
            let action = action.ok_or(DrawError::Impossible { kind, nodes })?;
            let mut order = draw.nodes.to_vec();
            draws.stream.shuffle(&mut order);
            let at_ms = begin_ms + number * part_ms;
            let for_ms = (part_ms * draws.between(50, 80) / 100).max(1);
            self.faults
                .push(Planned::new(0, at_ms, for_ms, action, order));
        }
        self.faults.sort_by_key(|planned| planned.at_ms);
        for (number, planned) in (1..).zip(&mut self.faults) {
            planned.id = number;
        }
        Ok(())
    }
}
