//! Follows the failures that the system and its tests report themselves.

use checkers::raft::Rule;
use faults::kinds::Kind;
use histories::{Event, History, Process};

use crate::judge::checks::assertions::{self, Lives, Sequel};
use crate::judge::checks::drivers;
use crate::judge::checks::raft::{self, Rulings};
use crate::notes::drivers::TestEnded;
use crate::notes::ending::BrokenRule;
use crate::notes::incidents::NodeExit;
use crate::notes::inside::FailedAssertion;
use crate::notes::setup::AcceptedProblems;
use crate::notes::{Note, Noted};
use crate::plan::accepted::Accepted;

/// How often doubtful assertions are judged again while only time passes.
const REVIEW_GAP_NS: u64 = 1_000_000_000;

/// The first failed assertion, failed test or broken rule that no fault excuses.
#[derive(Default)]
pub(super) struct SelfReports {
    /// The events of faults and exits.
    incidents: History,
    /// The assertions that failed under a fault, until it is known whether their process has exited.
    doubtful: Vec<Noted<FailedAssertion>>,
    next_review_ns: u64,
    broken: Vec<BrokenRule>,
    accepted: Vec<Rule>,
    /// The check that it violates, and why.
    pub violation: Option<(&'static str, String)>,
}

impl SelfReports {
    pub(crate) fn push(&mut self, event: &Event) {
        if self.violation.is_some() {
            return;
        }
        if event.process == Process::Nemesis {
            let test = TestEnded::of(event).and_then(drivers::Failure::of);
            self.violation = test.map(|failure| (drivers::NAME, failure.reason));
            if event.f.parse::<Kind>().is_ok() || *event.f == *NodeExit::NAME {
                self.incidents.events.push(event.clone());
                self.next_review_ns = 0;
            } else if let Some(failed) = FailedAssertion::of(event) {
                self.doubtful.push(failed);
                self.next_review_ns = 0;
            } else if let Some(AcceptedProblems(all)) =
                AcceptedProblems::of(event).and_then(Noted::ok)
            {
                self.accepted = all.iter().filter_map(Accepted::rule).collect();
            } else if let Some(broken) = BrokenRule::of(event).and_then(Noted::ok) {
                self.broken.push(broken);
                let rulings = Rulings::new(self.broken.clone(), &self.incidents.faults());
                self.violation = rulings
                    .blamed
                    .iter()
                    .find(|violation| !self.accepted.contains(&violation.rule))
                    .map(|first| (raft::NAME, first.text.clone()));
            }
        }
        if !self.doubtful.is_empty() && event.time_ns >= self.next_review_ns {
            self.review(event.time_ns);
        }
    }

    fn review(&mut self, now_ns: u64) {
        self.next_review_ns = now_ns.saturating_add(REVIEW_GAP_NS);
        let lives = Lives {
            faults: &self.incidents.faults(),
            exits: NodeExit::all(self.incidents.events.nemesis()).collect(),
            now_ns,
        };
        self.doubtful.retain(|noted| {
            let failure = assertions::Failure::of(noted, &lives);
            if matches!(failure.sequel(), None | Some(Sequel::RanOn)) {
                self.violation
                    .get_or_insert((assertions::NAME, failure.reason()));
            }
            failure.sequel() < Some(Sequel::ExitedUnexplained)
        });
    }
}

#[cfg(test)]
mod tests {
    use checkers::Verdict::{Invalid, Unknown, Valid};

    use super::*;
    use crate::judge::story::Story;
    use crate::judge::tests::verdict;

    #[test]
    fn a_failure_under_a_fault_is_tolerated_only_if_its_process_exits() {
        for (words, expected, is_found_live) in [
            ("fail exit heal 20000", Valid, false),
            ("fail heal 5000 exit 20000", Valid, false),
            ("fail 30000 exit heal", Valid, false),
            ("fail heal pause 30000 resume exit", Valid, false),
            ("exit fail heal 20000", Valid, false),
            ("fail heal 5000", Invalid, false),
            ("fail heal 20000", Invalid, true),
            ("fail heal 20000 exit", Invalid, true),
            ("fail other-exit heal 20000", Invalid, true),
            ("fail 2000 kill start exit heal", Invalid, true),
            ("fail exit 2000 heal fail 20000", Invalid, true),
            ("fail kill start exit heal 20000", Unknown, false),
            ("exit heal fail 20000", Unknown, false),
            ("fail heal", Unknown, false),
        ] {
            let phase =
                |kind, id, phase| format!("{kind} {{:id {id} :phase :{phase} :targets [:n1]}}\n");
            let inject = |kind, id| phase(kind, id, "begin") + &phase(kind, id, "inject");
            let steps = words.split(' ').map(|word| match word {
                "fail" => {
                    "failed-assertion {:who :n1 :message :m :place :p :details :EIO}\n".into()
                }
                "exit" => "node-exit {:node :n1 :text :gone}\n".into(),
                "other-exit" => "node-exit {:node :n2 :text :gone}\n".into(),
                "heal" => phase("io-error", 1, "heal"),
                "kill" | "pause" => inject(word, 2),
                "start" => phase("kill", 2, "heal"),
                "resume" => phase("pause", 2, "heal"),
                ms => format!("wait {ms}\n"),
            });
            let steps = inject("io-error", 1)
                + &String::from_iter(steps)
                + "assertions {:stated [] :unread [] :ignored 0}";
            assert_eq!(verdict(assertions::NAME, &steps), Some(expected), "{words}");
            let mut live = SelfReports::default();
            for event in Story::foreign().tell(&steps).events.iter() {
                live.push(&event);
            }
            assert_eq!(live.violation.is_some(), is_found_live, "{words}");
        }
    }
}
