//! Where a run leaves the plain order of its agenda: it heals and begins faults while a step still waits,
//! and holds drawn faults back while nodes start.

use std::collections::BTreeSet;

use super::{Agenda, Next, Open, soonest};
use crate::kinds::Kind;
use crate::schedule::draw::LENGTH_MS_MIN;
use crate::schedule::{Condition, Observed, Planned};

/// What became of the faults that were to be held back.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct HeldBack {
    /// How much later they begin.
    pub by_ms: u64,
    /// The IDs of those that no longer fit into the run.
    pub dropped: Vec<u64>,
}

impl Agenda {
    /// Returns when the injection or healing that was last returned was due.
    pub fn due_ms(&self) -> u64 {
        self.due_ms
    }

    /// Puts off the faults that stop nodes while `are_starting`, unless a fault in force aims at the
    /// start. Returns whether it does.
    pub fn spare_nodes(&mut self, are_starting: bool) -> bool {
        let mut kinds = (self.open.iter()).map(|open| self.faults[open.index].action.kind());
        self.spares_nodes = are_starting && !kinds.any(Kind::aims_at_start);
        self.spares_nodes
    }

    /// Records that these faults have a node that is joining or stopping.
    pub fn add_transitions(&mut self, faults: impl Iterator<Item = u64>) {
        self.progress.in_transition.extend(faults);
    }

    /// Lets changes of members overlap. That is safe only where a removed node returns with its data.
    pub fn overlap_changes(&mut self, may_overlap: bool) {
        self.overlaps_changes = may_overlap;
    }

    fn busy(&self, unfinished: &[Next]) -> Busy {
        let kind = |step: &Next| Some(self.faults[step.fault()?].action.kind());
        let is_removal = |step: &Next| {
            matches!(step, Next::Inject(_)) && kind(step).is_some_and(Kind::needs_membership)
        };
        Busy {
            kinds: unfinished.iter().filter_map(kind).collect(),
            are_removals: unfinished
                .iter()
                .all(|step| is_removal(step) || kind(step).is_some_and(|it| !it.heals_by_change())),
            overlaps_changes: self.overlaps_changes,
        }
    }

    /// Returns whether a step may become due while these wait.
    pub fn has_steps_beside(&self, unfinished: &[Next]) -> bool {
        let is_busy = |open: &Open| {
            unfinished
                .iter()
                .any(|step| step.fault() == Some(open.index))
        };
        let waiting = self.waiting.iter().map(|(index, _)| index);
        let mut coming = waiting.chain(self.due.iter().map(|(_, index, _)| index));
        let busy = self.busy(unfinished);
        !self.open.iter().all(is_busy) || coming.any(|index| busy.lets_begin(&self.faults[*index]))
    }

    /// Returns a step to take now, although these have not ended.
    pub fn next_beside(
        &mut self,
        unfinished: &[Next],
        now_ms: u64,
        observed: &Observed,
    ) -> Option<Next> {
        self.progress.advance_to(now_ms, observed);
        // What waits for a step waits for its end.
        self.set_taken(unfinished, false);
        let busy = Vec::from_iter(unfinished.iter().filter_map(|step| step.fault()));
        for open in (self.open.iter_mut()).filter(|open| !busy.contains(&open.index)) {
            let planned = &self.faults[open.index];
            open.update(&planned.until, observed.for_fault(planned), &self.progress);
        }
        let others = self.busy(unfinished);
        self.update(now_ms, observed, |planned| others.lets_begin(planned));
        self.set_taken(unfinished, true);
        let kind = |index: usize| self.faults[index].action.kind();
        let can_heal = |index: usize| {
            self.kinds.contains(&kind(index))
                && !busy.contains(&index)
                && others.lets_heal(kind(index))
        };
        let ends = (self.open.iter()).map(|open| match can_heal(open.index) {
            true => open.ends_ms,
            false => u64::MAX,
        });
        if let Some((_, place)) = soonest(ends).filter(|(ends_ms, _)| *ends_ms <= now_ms) {
            return Some(self.end_or_beat(place, now_ms));
        }
        let place = self.due.iter().position(|(at_ms, index, _)| {
            let is_available = self.kinds.contains(&kind(*index));
            *at_ms <= now_ms && is_available && others.lets_begin(&self.faults[*index])
        })?;
        Some(self.begin(place, now_ms, observed))
    }

    fn set_taken(&mut self, steps: &[Next], are_taken: bool) {
        for step in steps {
            let (ids, index) = match *step {
                Next::Inject(index) => (&mut self.progress.began, index),
                Next::Heal(index) => (&mut self.progress.ended, index),
                _ => continue,
            };
            match are_taken {
                true => ids.insert(self.faults[index].id),
                false => ids.remove(&self.faults[index].id),
            };
        }
    }

    /// Puts off every fault that has not begun by `by_ms`, and so far that none begins before
    /// `until_ms`. Drops those that then come too near to the run's end.
    ///
    /// It puts off less if that would drop an upgrade, or the next fault of a kind that is not among
    /// the `effective`. It puts off nothing while the next fault aims at a node's start.
    pub fn hold_back(
        &mut self,
        by_ms: u64,
        until_ms: u64,
        end_ms: u64,
        effective: &BTreeSet<Kind>,
    ) -> HeldBack {
        self.due.sort_by_key(|(at_ms, ..)| *at_ms);
        let faults = &self.faults;
        let Some((next_ms, ..)) = (self.due.first())
            .filter(|(_, index, _)| !faults[*index].action.kind().aims_at_start())
        else {
            return HeldBack::default();
        };
        let latest_ms =
            |planned: &Planned| end_ms.saturating_sub(planned.for_ms.min(LENGTH_MS_MIN));
        let mut covered = effective.clone();
        let rooms_ms = self.due.iter().filter_map(|(at_ms, index, _)| {
            let kind = faults[*index].action.kind();
            let is_needed = covered.insert(kind) || kind == Kind::Upgrade;
            is_needed.then(|| latest_ms(&faults[*index]).saturating_sub(*at_ms))
        });
        let by_ms = rooms_ms.fold(by_ms.max(until_ms.saturating_sub(*next_ms)), u64::min);
        let mut dropped = Vec::new();
        self.due.retain_mut(|(at_ms, index, _)| {
            *at_ms += by_ms;
            let fits = by_ms == 0 || *at_ms <= latest_ms(&faults[*index]);
            dropped.extend((!fits).then_some(faults[*index].id));
            fits
        });
        HeldBack { by_ms, dropped }
    }
}

/// The steps that wait for the system.
struct Busy {
    kinds: Vec<Kind>,
    /// Whether those that change members only ask for a removal. No node is emptied or joins meanwhile.
    are_removals: bool,
    overlaps_changes: bool,
}

impl Busy {
    /// Returns whether a step of this kind only sends requests, which a correct system must carry out safely or refuse.
    /// The others empty or restart nodes, and two at once could take a majority away, or empty a node that still counts.
    fn is_request(&self, kind: Kind) -> bool {
        !kind.heals_by_change() || kind == Kind::MemberChange && self.overlaps_changes
    }

    fn are_requests(&self) -> bool {
        self.kinds.iter().all(|kind| self.is_request(*kind))
    }

    fn lets_heal(&self, kind: Kind) -> bool {
        !kind.heals_by_change()
            || self.kinds.iter().all(|busy| busy.needs_commands())
            || self.is_request(kind) && self.are_requests()
    }

    /// A fault with a fixed time keeps its turn. A node that joins may have to ask the others while it starts, so only
    /// the faults that aim at that begin meanwhile.
    fn lets_begin(&self, planned: &Planned) -> bool {
        let kind = planned.action.kind();
        let may_begin = match self.are_requests() {
            true => self.is_request(kind),
            false if self.are_removals => !kind.heals_by_change(),
            false => {
                !kind.heals_by_change()
                    && planned.after.iter().any(Condition::is_about_a_transition)
            }
        };
        may_begin && !planned.after.is_empty()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::kinds::{Action, Command, CrashLoop, Kill, MemberChange, Pause, Replace, Restart};
    use crate::schedule::Schedule;

    /// Numbers the faults from 1. Each has its start and its length.
    fn schedule<const N: usize>(faults: [(u64, u64, Action); N]) -> Schedule {
        let faults = (1..).zip(faults).map(|(id, (at_ms, for_ms, action))| {
            Planned::new(id, at_ms, for_ms, action, Vec::new())
        });
        Schedule::new(faults.collect())
    }

    /// Returns when the first fault is healed, while the injection of the second waits.
    fn healed_at(schedule: &Schedule) -> Option<u64> {
        let (mut agenda, none) = (Agenda::new(schedule, Kind::ALL), Observed::default());
        let steps = [agenda.next(0, &none), agenda.next(10, &none)];
        assert_eq!(steps, [Next::Inject(0), Next::Inject(1)]);
        (10..1_000)
            .find(|now_ms| agenda.next_beside(&steps[1..], *now_ms, &none) == Some(Next::Heal(0)))
    }

    #[test]
    fn a_step_that_waits_delays_only_a_healing_that_would_disturb_it() {
        let (pause, command) = (
            Action::Pause(Pause::default()),
            Action::Command(Command::default()),
        );
        let change = Action::MemberChange(MemberChange::default());
        let replace = Action::Replace(Replace::default());
        for (first, second, expected) in [
            (&pause, &command, Some(90)),
            (&pause, &replace, Some(90)),
            (&change, &command, Some(90)),
            (&change, &replace, None),
        ] {
            let schedule = schedule([(0, 90, first.clone()), (10, 5, second.clone())]);
            assert_eq!(healed_at(&schedule), expected, "{first:?} {second:?}");
        }
        let mut scripted = schedule([(0, 500, pause), (10, 5, command)]);
        scripted.faults[0].until = vec![Condition::Began(2)];
        assert_eq!(healed_at(&scripted), Some(500));
    }

    #[test]
    fn only_a_fault_that_waits_for_a_join_begins_during_it() {
        let (kill, replace) = (
            Action::Kill(Kill::default()),
            Action::Replace(Replace::default()),
        );
        for (action, condition, expected) in [
            (&kill, Condition::Joining(1), Some(55)),
            (&kill, Condition::Ended(1), None),
            (&replace, Condition::Joining(1), None),
        ] {
            let mut schedule = schedule([(0, 10, replace.clone()), (0, 10, action.clone())]);
            schedule.faults[1].after = vec![condition, Condition::Time(5)];
            let (mut agenda, none) = (Agenda::new(&schedule, Kind::ALL), Observed::default());
            let steps = [agenda.next(0, &none), agenda.next(10, &none)];
            assert_eq!(steps, [Next::Inject(0), Next::Heal(0)]);
            assert_eq!(agenda.has_steps_beside(&steps[1..]), expected.is_some());
            let begun_ms = (10..1_000).find(|now_ms| {
                agenda.add_transitions((*now_ms == 50).then_some(1).into_iter());
                agenda.next_beside(&steps[1..], *now_ms, &none) == Some(Next::Inject(1))
            });
            assert_eq!(begun_ms, expected);
        }
    }

    #[test]
    fn a_step_of_another_track_begins_while_only_requests_are_unanswered() {
        let (kill, command) = (
            Action::Kill(Kill::default()),
            Action::Command(Command::default()),
        );
        let change = Action::MemberChange(MemberChange::default());
        let replace = Action::Replace(Replace::default());
        for (waiting, next, readmits, begins) in [
            (&command, &kill, false, true),
            (&change, &kill, true, true),
            (&change, &change, true, true),
            (&change, &change, false, false),
            (&change, &replace, true, false),
            (&replace, &change, true, false),
            (&replace, &kill, true, true),
        ] {
            let mut schedule = schedule([(0, 900, waiting.clone()), (0, 10, next.clone())]);
            schedule.faults[1].after = vec![Condition::Time(5)];
            let (mut agenda, none) = (Agenda::new(&schedule, Kind::ALL), Observed::default());
            agenda.overlap_changes(readmits);
            let steps = [agenda.next(0, &none)];
            let has_begun = (0..100)
                .any(|now_ms| agenda.next_beside(&steps, now_ms, &none) == Some(Next::Inject(1)));
            assert_eq!(has_begun, begins, "{waiting:?} {next:?} {readmits}");
        }
    }

    #[test]
    fn a_fault_that_waits_for_a_stop_begins_during_it_or_else_after_it() {
        let kill = Action::Kill(Kill::default());
        let mut schedule = schedule([(0, 900, Action::Restart(Restart::default())), (0, 10, kill)]);
        for (condition, is_slow, is_during) in [
            (Condition::Stopping(1), true, true),
            (Condition::Stopping(1), false, false),
            (Condition::Began(1), true, false),
        ] {
            schedule.faults[1].after = vec![condition];
            let (mut agenda, none) = (Agenda::new(&schedule, Kind::ALL), Observed::default());
            let stop = [agenda.next(0, &none)];
            agenda.add_transitions(is_slow.then_some(1).into_iter());
            let during = agenda.next_beside(&stop, 5, &none);
            assert_eq!(during.is_some(), is_during);
            assert_eq!(
                during.unwrap_or_else(|| agenda.next(9, &none)),
                Next::Inject(1)
            );
        }
    }

    #[test]
    fn holding_back_drops_no_kind_that_has_had_no_effect() {
        let (kill, pause) = (
            Action::Kill(Kill::default()),
            Action::Pause(Pause::default()),
        );
        let schedule = schedule([
            (1_000, 900, kill.clone()),
            (4_000, 900, pause),
            (8_000, 900, kill),
        ]);
        for (effective, by_ms, dropped) in [
            (vec![], 5_500, vec![3]),
            (vec![Kind::Pause], 7_000, vec![2, 3]),
        ] {
            let mut agenda = Agenda::new(&schedule, Kind::ALL);
            let held = agenda.hold_back(7_000, 0, 10_000, &BTreeSet::from_iter(effective));
            assert_eq!(held, HeldBack { by_ms, dropped });
            assert_eq!(
                agenda.next(0, &Observed::default()),
                Next::At(1_000 + by_ms)
            );
        }
    }

    #[test]
    fn a_fault_that_aims_at_the_start_is_not_held_back() {
        let schedule = schedule([(1_000, 900, Action::CrashLoop(CrashLoop::default()))]);
        let held = Agenda::new(&schedule, Kind::ALL).hold_back(50, 0, 10_000, &BTreeSet::new());
        assert_eq!(held, HeldBack::default());
    }
}
