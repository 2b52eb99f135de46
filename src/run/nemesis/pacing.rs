//! Stops the time of a drawn schedule while nodes start. Faults in force still end on time.

use std::collections::BTreeSet;

use faults::kinds::Kind;
use faults::schedule::Agenda;
use histories::Fault;

use crate::notes::schedule::Paced;

/// How often the nemesis asks whether to hold faults back.
pub const POLL_MS: u64 = 50;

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
