//! The live check of a cluster that is stuck, which would sit out every remaining wait of its schedule.
//!
//! The outage itself may be the violation. An earlier one that no client has seen counts too. While the
//! cluster serves, a run goes on after that, to show what harm it does.

use histories::{Event, Header, History, Process, RunInfo};

use crate::judge::checks::violation_in_notes;
use crate::judge::record::Record;
use crate::notes::watch::{Liveness, Outage};
use crate::notes::{Note, Noted};
use crate::plan::criteria::Criteria;

/// Judges the notes so far, while an outage lasts beyond the limit of liveness.
pub(super) struct Outages {
    /// The events of the nemesis.
    notes: History,
    limit_ms: Option<u64>,
    is_due: bool,
    /// The check that is violated, and why.
    pub violation: Option<(&'static str, String)>,
}

impl Outages {
    pub(crate) fn new(run: RunInfo) -> Self {
        Outages {
            notes: History {
                header: Header { run: Some(run) },
                ..History::default()
            },
            limit_ms: None,
            is_due: false,
            violation: None,
        }
    }

    pub(crate) fn push(&mut self, event: &Event) {
        if event.process != Process::Nemesis || self.violation.is_some() {
            return;
        }
        if let Some(noted) = Liveness::of(event).and_then(Noted::ok) {
            self.limit_ms = Some(noted.limit_ms);
        } else if let Some(step) = Outage::of(event).and_then(Noted::ok) {
            let length_ms = (event.time_ns / 1_000_000).saturating_sub(step.since_ms);
            self.is_due |= self.limit_ms.is_some_and(|limit_ms| length_ms >= limit_ms);
        }
        self.notes.events.push(event.clone());
    }

    pub(crate) fn catch_up(&mut self) {
        if std::mem::take(&mut self.is_due) {
            let violated = violation_in_notes(&Record::new(&self.notes, &Criteria::default()));
            self.violation = violated.and_then(|check| Some((check.name, check.reason?)));
        }
    }

    /// Returns the approximate memory use in bytes.
    pub(crate) fn bytes(&self) -> usize {
        self.notes.events.heap_bytes()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::judge::story::Story;

    #[test]
    fn a_long_outage_ends_a_run_once_the_notes_prove_a_violation() {
        let rivals = "role {:node :n1 :leads true :term 2 :term_is_kept true}
role {:node :n2 :leads true :term 2 :term_is_kept true}\n";
        for (earlier, killed, lost_ms, expected) in [
            ("", ":n3", 0, Some(("liveness", 10))),
            ("", ":n3", 300, Some(("liveness", 13))),
            ("", ":n2 :n3", 0, None),
            (rivals, ":n2 :n3", 0, Some(("terms", 9))),
        ] {
            let kill = ["begin", "inject"].map(|phase| {
                format!("kill {{:id 1 :phase :{phase} :targets [{killed}] :effective true}}\n")
            });
            let step = format!(
                "wait 900\noutage {{:since_ms 0 :failed {{:n1 5 :n2 5}} :lost_ms {lost_ms}}}\n"
            );
            let limit = "liveness {:limit_ms 10000}\n";
            let steps = [limit, earlier, &kill.concat(), &step.repeat(30)].concat();
            let history = Story::run("db", "register", "register", &[]).tell(&steps);
            let mut live = Outages::new(history.header.run.clone().unwrap());
            let mut outage_steps = 0;
            let found = history.events.iter().find_map(|event| {
                outage_steps += u64::from(Outage::of(&event).is_some());
                live.push(&event);
                live.catch_up();
                Some((live.violation.as_ref()?.0, outage_steps))
            });
            assert_eq!(found, expected, "{earlier}{killed}");
        }
    }
}
