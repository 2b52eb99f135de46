//! Stops the time of a drawn schedule while nodes start, and while a fault waits long for the
//! system. Faults in force still end on time.

use std::collections::BTreeSet;

use faults::kinds::Kind;
use faults::schedule::Agenda;
use histories::Fault;

use crate::notes::schedule::Paced;

/// How often the nemesis asks whether to hold faults back.
pub const POLL_MS: u64 = 50;
/// After a step as long as this, the faults that became due would begin and end all at once.
const LONG_STEP_MS: u64 = 2_000;

/// How far the faults of a run were put off.
#[derive(Default)]
pub struct Pacing {
    paced: Paced,
    /// When the schedule was last found to stand still, if it does.
    held_at_ms: Option<u64>,
    /// The kinds that have taken effect.
    effective: BTreeSet<Kind>,
}

impl Pacing {
    /// Puts the agenda's faults off for as long as `is_held`. The run ends at `end_ms`.
    pub fn apply(&mut self, agenda: &mut Agenda, is_held: bool, now_ms: u64, end_ms: u64) {
        let before_ms = std::mem::replace(&mut self.held_at_ms, is_held.then_some(now_ms));
        if is_held {
            let by_ms = now_ms.saturating_sub(before_ms.unwrap_or(now_ms));
            let held = agenda.hold_back(by_ms, now_ms + POLL_MS, end_ms, &self.effective);
            self.paced.held_ms += held.by_ms;
            self.paced.dropped += held.dropped.len() as u64;
        }
    }

    /// Puts the faults that became due during a long step off until now, with their gaps.
    pub fn follow_step(&mut self, agenda: &mut Agenda, took_ms: u64, now_ms: u64, end_ms: u64) {
        if took_ms >= LONG_STEP_MS {
            let held = agenda.hold_back(0, now_ms, end_ms, &self.effective);
            self.paced.held_ms += held.by_ms;
            self.paced.behind_steps_ms += held.by_ms;
            self.paced.dropped += held.dropped.len() as u64;
            // The step's time must not count a second time, as that of a start.
            self.held_at_ms = None;
        }
    }

    pub fn note_beginning(&mut self) {
        self.paced.delayed += u64::from(self.paced.held_ms > 0);
    }

    pub fn note_effect(&mut self, kind: Kind, fault: &Fault) {
        if fault.effective == Some(true) {
            self.effective.insert(kind);
        }
    }

    /// Returns what was done, unless no fault has felt it. It lacks the time of a start.
    pub fn finish(self) -> Option<Paced> {
        Some(self.paced).filter(|paced| paced.delayed + paced.dropped > 0)
    }
}

#[cfg(test)]
mod tests {
    use faults::kinds::{Action, Pause};
    use faults::schedule::{Next, Observed, Planned, Schedule};

    use super::*;

    #[test]
    fn faults_keep_their_gaps_behind_a_long_step() {
        let pause =
            |id, at_ms| Planned::new(id, at_ms, 9_000, Action::Pause(Pause::default()), vec![]);
        let schedule = Schedule::new(vec![pause(1, 1_000), pause(2, 3_000)]);
        for (took_ms, second) in [(8_000, Next::At(10_000)), (100, Next::Inject(1))] {
            let (mut agenda, none) = (Agenda::new(&schedule, Kind::ALL), Observed::default());
            Pacing::default().follow_step(&mut agenda, took_ms, 8_000, 60_000);
            assert_eq!(agenda.next(8_000, &none), Next::Inject(0));
            assert_eq!(agenda.next(8_000, &none), second);
        }
    }
}
