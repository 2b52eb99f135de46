//! Stops the time of a drawn schedule while nodes start, and while a fault waits long for the
//! system. Faults in force still end on time.

use std::collections::BTreeSet;

use faults::kinds::Kind;
use faults::schedule::Agenda;
use histories::Fault;

use crate::notes::schedule::Paced;

/// How often the nemesis asks whether to hold faults back.
pub(crate) const POLL_MS: u64 = 50;
/// If a fault is this late, those after it would begin and end all at once.
const PILE_UP_MS: u64 = 2_000;
/// If a change of members is this late, the next fault could cut off a node that is joining.
const OVERLAP_MS: u64 = 500;

/// How far the faults of a run were put off.
#[derive(Default)]
pub(crate) struct Pacing {
    paced: Paced,
    /// When the schedule was last found to stand still, if it does.
    held_at_ms: Option<u64>,
    /// The kinds that have taken effect.
    effective: BTreeSet<Kind>,
}

impl Pacing {
    /// Puts the agenda's faults off for as long as `is_held`. The run ends at `end_ms`.
    pub(crate) fn apply(&mut self, agenda: &mut Agenda, is_held: bool, now_ms: u64, end_ms: u64) {
        let before_ms = std::mem::replace(&mut self.held_at_ms, is_held.then_some(now_ms));
        if is_held {
            let by_ms = now_ms.saturating_sub(before_ms.unwrap_or(now_ms));
            let held = agenda.hold_back(by_ms, now_ms + POLL_MS, end_ms, &self.effective);
            self.paced.held_ms += held.by_ms;
            self.paced.dropped += held.dropped.len() as u64;
        }
    }

    /// Keeps the gaps after a fault of this kind that begins now, if an earlier step made it late.
    pub(crate) fn follow_late(
        &mut self,
        agenda: &mut Agenda,
        kind: Kind,
        now_ms: u64,
        end_ms: u64,
    ) {
        let late_ms = now_ms.saturating_sub(agenda.due_ms());
        if late_ms >= PILE_UP_MS || kind.needs_membership() && late_ms >= OVERLAP_MS {
            let held = agenda.hold_back(late_ms, 0, end_ms, &self.effective);
            self.paced.held_ms += held.by_ms;
            self.paced.behind_steps_ms += held.by_ms;
            self.paced.dropped += held.dropped.len() as u64;
        }
    }

    pub(crate) fn note_standstill(&mut self, time_ms: u64) {
        self.paced.held_ms += time_ms;
    }

    pub(crate) fn note_beginning(&mut self) {
        self.paced.delayed += u64::from(self.paced.held_ms > 0);
    }

    pub(crate) fn note_effect(&mut self, kind: Kind, fault: &Fault) {
        if fault.effective == Some(true) {
            self.effective.insert(kind);
        }
    }

    /// Returns what was done, unless no fault has felt it. It lacks the time of a start.
    pub(crate) fn finish(self) -> Option<Paced> {
        Some(self.paced).filter(|paced| paced.delayed + paced.dropped > 0)
    }
}

#[cfg(test)]
mod tests {
    use faults::kinds::{Action, Pause};
    use faults::schedule::{Next, Observed, Planned, Schedule};

    use super::*;

    #[test]
    fn faults_keep_their_gaps_behind_a_late_one() {
        let pause =
            |id, at_ms| Planned::new(id, at_ms, 9_000, Action::Pause(Pause::default()), vec![]);
        let schedule = Schedule::new(vec![pause(1, 1_000), pause(2, 3_000)]);
        for (kind, now_ms, second_ms) in [
            (Kind::Pause, 8_000, 10_000),
            (Kind::Pause, 1_700, 3_000),
            (Kind::Replace, 1_700, 3_700),
            (Kind::Replace, 1_100, 3_000),
        ] {
            let (mut agenda, none) = (Agenda::new(&schedule, Kind::ALL), Observed::default());
            assert_eq!(agenda.next(now_ms, &none), Next::Inject(0));
            Pacing::default().follow_late(&mut agenda, kind, now_ms, 60_000);
            assert_eq!(agenda.next(now_ms, &none), Next::At(second_ms));
        }
    }
}
