//! Shares the machine among searches that go on at the same time. Each run takes a slot.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

/// The first search of a campaign never runs out of work. The others end, and their results guide it,
/// so each may have this many slots for one of its.
const LATER_WEIGHT: u64 = 3;

/// Decides whose run starts next, and keeps account of the time. Each search has a number, from 0.
#[derive(Debug)]
pub(crate) struct Slots {
    searches: BTreeMap<u64, Search>,
    most: u64,
    started: u64,
    settled: Instant,
}

#[derive(Debug, Default)]
struct Search {
    under_way: u64,
    last_run: u64,
    is_waiting: bool,
    lent: Duration,
}

impl Slots {
    pub(crate) fn new(most: u64, now: Instant) -> Self {
        Slots {
            searches: BTreeMap::new(),
            most,
            started: 0,
            settled: now,
        }
    }

    /// Returns the number of a new search. It counts as waiting while it prepares its first run.
    pub(crate) fn join(&mut self, now: Instant) -> u64 {
        self.settle(now);
        let search = self.searches.keys().last().map_or(0, |last| last + 1);
        self.set_waiting(search, true);
        search
    }

    pub(crate) fn leave(&mut self, search: u64) {
        self.searches.remove(&search);
    }

    pub(crate) fn set_waiting(&mut self, search: u64, is_waiting: bool) {
        self.searches.entry(search).or_default().is_waiting = is_waiting;
    }

    /// Returns the other searches that wait for a slot.
    pub(crate) fn rivals(&self, search: u64) -> impl Iterator<Item = u64> {
        let waiting = self.searches.iter().filter(|(_, other)| other.is_waiting);
        waiting
            .map(|(other, _)| *other)
            .filter(move |other| *other != search)
    }

    /// Returns whether a slot is free, and no search that waits has fewer. Equals take turns.
    pub(crate) fn is_turn_of(&self, search: u64) -> bool {
        let rank = |search: u64| {
            let Search {
                under_way,
                last_run,
                ..
            } = self.searches[&search];
            (
                under_way * if search == 0 { LATER_WEIGHT } else { 1 },
                last_run,
                search,
            )
        };
        self.taken() < self.most && self.rivals(search).all(|rival| rank(search) < rank(rival))
    }

    /// Returns the number of the run, from 1.
    pub(crate) fn take(&mut self, search: u64, now: Instant) -> u64 {
        self.settle(now);
        self.started += 1;
        let search = self.searches.entry(search).or_default();
        (search.under_way, search.last_run) = (search.under_way + 1, self.started);
        self.started
    }

    pub(crate) fn give_back(&mut self, search: u64, now: Instant) {
        self.settle(now);
        self.searches.entry(search).or_default().under_way -= 1;
    }

    /// Returns how much of a search's time has gone to others. Each moment is divided among the runs under way.
    pub(crate) fn lent(&mut self, search: u64, now: Instant) -> Duration {
        self.settle(now);
        self.searches[&search].lent
    }

    fn taken(&self) -> u64 {
        self.searches.values().map(|search| search.under_way).sum()
    }

    fn settle(&mut self, now: Instant) {
        let (passed, taken) = (
            now - std::mem::replace(&mut self.settled, now),
            self.taken(),
        );
        for search in self.searches.values_mut() {
            search.lent += passed * (taken - search.under_way) as u32 / taken.max(1) as u32;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn shared(most: u64, searches: u64) -> (Slots, Instant) {
        let now = Instant::now();
        let mut slots = Slots::new(most, now);
        for search in 0..searches {
            assert_eq!(slots.join(now), search);
        }
        (slots, now)
    }

    fn take_next(slots: &mut Slots, now: Instant) -> Option<u64> {
        let search = slots
            .searches
            .keys()
            .copied()
            .find(|search| slots.is_turn_of(*search))?;
        slots.take(search, now);
        Some(search)
    }

    #[test]
    fn a_later_search_gets_most_slots_but_only_while_it_waits() {
        for (is_waiting, expected) in [(true, [0, 1, 1, 1, 0, 1]), (false, [0; 6])] {
            let (mut slots, now) = shared(6, 2);
            slots.set_waiting(1, is_waiting);
            let order = std::iter::from_fn(|| take_next(&mut slots, now));
            assert_eq!(Vec::from_iter(order), expected);
        }
    }

    #[test]
    fn a_single_slot_goes_round() {
        let (mut slots, now) = shared(1, 3);
        for expected in [0, 1, 2, 0, 1, 2] {
            assert_eq!(take_next(&mut slots, now), Some(expected));
            assert_eq!(take_next(&mut slots, now), None);
            slots.give_back(expected, now);
        }
    }

    #[test]
    fn a_search_is_not_charged_for_the_runs_of_others() {
        let (mut slots, start) = shared(4, 1);
        let at = |seconds| start + Duration::from_secs(seconds);
        slots.take(0, at(1));
        let later = slots.join(at(10));
        for _ in 0..3 {
            slots.take(later, at(12));
        }
        slots.give_back(0, at(20));
        assert_eq!(
            [0, later].map(|search| slots.lent(search, at(21)).as_secs()),
            [6 + 1, 2 + 2]
        );
    }
}
