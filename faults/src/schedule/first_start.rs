//! The part of a schedule that hits the cluster's first start. It runs before the rest, while there
//! is no client and no known leader.

use super::{Condition, Planned, Schedule};
use crate::kinds::{Family, Kind};

impl Kind {
    /// Returns whether it can hit nodes that have not formed a cluster yet.
    pub(crate) fn suits_first_start(self) -> bool {
        self.family() != Family::Administration
            && !self.needs_failpoints()
            && !self.loses_synced_data()
    }

    /// Returns whether it can be in force before its targets have a process.
    pub fn can_precede_start(self) -> bool {
        self.family() == Family::Network || self.needs_disk() && self.fires()
    }
}

impl Schedule {
    /// Returns whether any fault hits the first start.
    pub fn disturbs_first_start(&self) -> bool {
        self.faults.iter().any(|fault| fault.first_start)
    }

    /// Returns the faults of the first start, and the others. Those no longer wait for the former,
    /// which are over by then.
    pub fn split_at_first_start(&self) -> (Schedule, Schedule) {
        let (first, mut later): (Vec<_>, Vec<_>) =
            (self.faults.iter().cloned()).partition(|fault| fault.first_start);
        let is_past = |id| first.iter().any(|fault| fault.id == id);
        for fault in &mut later {
            let conditions = fault.after.iter_mut().chain(&mut fault.until);
            let is_met = |condition: &&mut Condition| {
                (condition.alternatives().filter_map(Condition::fault)).any(is_past)
            };
            for condition in conditions.filter(is_met) {
                *condition = Condition::Time(0);
            }
        }
        (Schedule::new(first), Schedule::new(later))
    }

    /// Returns the field that a fault of the first start cannot have, and why.
    pub(super) fn first_start_problem(&self, planned: &Planned) -> Option<(&'static str, String)> {
        if !planned.first_start {
            return None;
        }
        let kind = planned.action.kind();
        let above = || {
            self.faults
                .iter()
                .take_while(|other| other.id != planned.id)
        };
        // Nothing else would end such a wait: the run's time has not begun.
        let may_never_end = |condition: &&Condition| match condition {
            Condition::Time(_) | Condition::Within(..) => false,
            Condition::Began(id) | Condition::Ended(id) => {
                !above().any(|other| other.id == *id && other.first_start)
            }
            _ => true,
        };
        if !kind.suits_first_start() {
            Some((
                "first_start",
                format!("a {kind} needs a cluster that has formed"),
            ))
        } else if planned.operations.is_some() || planned.targets_get.is_some() || planned.ends_run
        {
            Some(("first_start", "there are no clients yet".to_owned()))
        } else {
            let condition = planned.after.iter().find(may_never_end)?;
            let why = format!(
                "in the first start, `{condition}` may never be met (hint: add a limit, as in `{condition} or 2s`)"
            );
            Some(("after", why))
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::target::Name;

    fn schedule(entries: &[&str]) -> (Schedule, Vec<Name>) {
        #[derive(serde::Deserialize)]
        struct File {
            schedule: Schedule,
        }
        let text = format!(
            "schedule = [{{ for = '1s', {} }}]",
            entries.join(" }, { for = '1s', ")
        );
        let File { mut schedule } = toml::from_str(&text).unwrap();
        let nodes = Vec::from(["n1", "n2", "n3"].map(Name::from));
        schedule.complete(1, &crate::aim::Group::only(&nodes));
        (schedule, nodes)
    }

    const KILL: &str = "fault = 'kill', at = '0s', first_start = true";

    #[test]
    fn a_fault_of_the_first_start_needs_no_cluster_and_cannot_wait_for_ever() {
        for (second, expected) in [
            (
                "fault = 'pause', after = ['fault 1 ended', 'any node logs vote or 1s']",
                "",
            ),
            (
                "fault = 'pause', after = 'leader elected'",
                "may never be met",
            ),
            (
                "fault = 'pause', after = 'fault 3 began'",
                "may never be met",
            ),
            (
                "fault = 'replace', at = '0s'",
                "needs a cluster that has formed",
            ),
            (
                "fault = 'pause', at = '0s', operations = 1",
                "no clients yet",
            ),
        ] {
            let second = format!("{second}, first_start = true");
            let (schedule, nodes) = schedule(&[KILL, &second, "fault = 'kill', at = '1s'"]);
            let error = schedule
                .validate(&crate::aim::Group::only(&nodes), 9_000)
                .err();
            let error = error.map_or_else(String::new, |error| error.to_string());
            assert_eq!(error.is_empty(), expected.is_empty(), "{error}");
            assert!(error.contains(expected), "{error}");
        }
    }

    #[test]
    fn later_faults_do_not_wait_for_those_of_the_first_start() {
        let pause = "fault = 'pause', after = ['fault 1 healed', '3 ok writes']";
        let (first, later) = schedule(&[KILL, pause]).0.split_at_first_start();
        assert_eq!((first.faults.len(), later.faults.len()), (1, 1));
        assert_eq!(
            later.faults[0].after,
            [Condition::Time(0), Condition::Writes(3)]
        );
    }
}
