//! A schedule that is sure to take the leader away, for systems whose failover outlasts most faults.

use super::{Draw, DrawError, Planned, Schedule};
use crate::aim::{Role, Shape};
use crate::kinds::{Action, Kill, Kind, Partition, Pause};

impl Schedule {
    /// Draws a schedule that begins with one long fault on the leader, of the first of `ways` that
    /// the draw has. The fault lasts two and a half times the mean, but at most two thirds of the run.
    ///
    /// # Errors
    /// As for `draw`.
    pub fn draw_with_failover(draw: &Draw<'_>, ways: &[Kind]) -> Result<Schedule, DrawError> {
        let target = Role::Leader;
        let action = match ways.iter().find(|kind| draw.kinds.contains_key(kind)) {
            Some(Kind::Kill) => Action::Kill(Kill { target }),
            Some(Kind::Pause) => Action::Pause(Pause { target }),
            Some(Kind::Partition) => Action::Partition(Partition {
                shape: Shape::LeaderAlone,
                ..Partition::default()
            }),
            _ => return Schedule::draw(draw),
        };
        let at_ms = draw.rhythm.quiet_start_ms.min(draw.duration_ms / 10);
        let for_ms = draw.rhythm.mean_duration_ms.saturating_mul(5) / 2;
        let for_ms = for_ms.min(draw.duration_ms / 3 * 2).max(1);
        let rest = Schedule::draw(&Draw {
            duration_ms: draw.duration_ms.saturating_sub(at_ms + for_ms),
            ..draw.clone()
        })?;
        let first = Planned::new(1, at_ms, for_ms, action, draw.nodes.to_vec());
        let later = rest.faults.into_iter().map(|planned| Planned {
            id: planned.id + 1,
            at_ms: planned.at_ms + at_ms + for_ms,
            ..planned
        });
        Ok(Schedule::new([first].into_iter().chain(later).collect()))
    }
}
