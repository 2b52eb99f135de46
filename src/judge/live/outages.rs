//! The live check of liveness. Without it, a cluster that is stuck sits out every remaining wait of its schedule.

use checkers::Verdict;
use histories::{Event, Header, History, Process, RunInfo};

use crate::judge::checks::liveness;
use crate::judge::record::Record;
use crate::notes::watch::{Liveness, Outage};
use crate::notes::{Note, Noted};
use crate::plan::criteria::Criteria;

/// Applies the final check to the notes so far, while an outage lasts beyond its limit.
pub(super) struct Outages {
    /// The events of the nemesis. That check reads no operations.
    notes: History,
    limit_ms: Option<u64>,
    is_due: bool,
    pub violation: Option<String>,
}

impl Outages {
    pub fn new(run: RunInfo) -> Self {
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

    pub fn push(&mut self, event: &Event) {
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

    pub fn catch_up(&mut self) {
        if std::mem::take(&mut self.is_due) {
            let check = liveness::liveness(&Record::new(&self.notes, &Criteria::default()));
            let violated = check.filter(|check| check.verdict == Verdict::Invalid);
            self.violation = violated.and_then(|check| check.reason);
        }
    }

    /// Returns the approximate memory use in bytes.
    pub fn bytes(&self) -> usize {
        self.notes.events.heap_bytes()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::judge::story::Story;

    #[test]
    fn an_outage_is_a_violation_from_the_step_at_which_the_final_check_says_so() {
        for (killed, lost_ms, expected_step) in [
            (":n3", 0, Some(10)),
            (":n3", 300, Some(13)),
            (":n2 :n3", 0, None),
        ] {
            let kill = ["begin", "inject"].map(|phase| {
                format!("kill {{:id 1 :phase :{phase} :targets [{killed}] :effective true}}\n")
            });
            let step = format!(
                "wait 900\noutage {{:since_ms 0 :failed {{:n1 5 :n2 5}} :lost_ms {lost_ms}}}\n"
            );
            let steps =
                "liveness {:limit_ms 10000}\n".to_owned() + &kill.concat() + &step.repeat(30);
            let history = Story::run("db", "register", "register", &[]).tell(&steps);
            let mut live = Outages::new(history.header.run.clone().unwrap());
            let found = history.events.iter().position(|event| {
                live.push(&event);
                live.catch_up();
                live.violation.is_some()
            });
            // Three events come before the first step.
            assert_eq!(found.map(|place| place - 2), expected_step, "{killed}");
        }
    }
}
