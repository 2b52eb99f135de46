//! A monitor for counters whose changes all have the same amount.
//!
//! Only the number of earlier changes matters. Call the position of a change in the linearization
//! its *place*. A read of the initial value plus `k` times the amount comes between places `k` and
//! `k + 1`. If the read spans `[b, r]`, places up to `k` take effect before `r`, and later places
//! after `b`. A change that returned the new count is pinned to its place. Places up to its own
//! take effect before it ends, and places from its own on after it begins.
//!
//! This gives every place a span `[floor, ceiling]`, and neither bound decreases with the place.
//! The history is linearizable if and only if changes can be matched to places so that:
//!
//! - every place up to the highest observed one has a change that overlaps its span, and
//! - every completed change has a place. There are enough places beyond the highest observed one,
//!   and they have a floor but no ceiling.
//!
//! # Why this is sufficient
//!
//! Suppose change `x` has an earlier place than `y` but begins after `y` ends. The two can swap
//! places: `y` ends before `x` begins, which is before the earlier place's ceiling, and `x` ends
//! after `y` ends, which is after the later place's floor. A pinned change is never in such a pair,
//! because it bounds the floors and ceilings itself. When no such pair is left, linearize each
//! place at the largest invocation time or floor up to it. Each read fits between two places.
//!
//! # Algorithm
//!
//! The bounds are monotonic, so the places that a change can take are contiguous. Giving each place
//! in turn the change that ends first finds a matching if one exists (Glover, "Maximum matching in
//! a convex bipartite graph", 1967). This takes `O(n log n)`. The reduction of counters to this
//! matching is our own.
//!
//! With different amounts the problem is as hard as subset sum. This monitor then only detects
//! reads outside the range of possible counts, and leaves other histories to the search.

use std::cmp::Reverse;
use std::collections::BinaryHeap;

use super::NEVER;
use crate::Monitored;
use crate::models::CounterOp;
use crate::oracle::Interval;

/// Decides the history of a counter that starts at `initial`. May return `None` if the changes have
/// different amounts or an open change has a result.
pub(crate) fn decide(initial: i128, history: &[Interval<CounterOp>]) -> Option<Monitored> {
    let calls = Calls::of(initial, history);
    let Some(amount) = calls.amount() else {
        let found = bounds(&calls);
        return found.map(Monitored::Violated);
    };
    if calls
        .changes
        .iter()
        .any(|change| change.is_open() && change.result.is_some())
    {
        return None;
    }
    let found = match Places::of(&calls, amount) {
        Ok(places) => places.contradiction(&calls),
        Err(contradiction) => Some(contradiction),
    };
    Some(found.map_or(Monitored::Linearizable, |mut found| {
        found.sort_unstable();
        found.dedup();
        Monitored::Violated(found)
    }))
}

/// A change of the counter.
#[derive(Debug, Clone, Copy)]
struct Change {
    call: usize,
    amount: i128,
    /// The count that it returned, minus the initial count.
    result: Option<i128>,
    begins: u64,
    ends: u64,
}

impl Change {
    fn is_open(&self) -> bool {
        self.ends == NEVER
    }
}

/// A read that completed.
#[derive(Debug, Clone, Copy)]
struct Read {
    call: usize,
    /// The count that it returned, minus the initial count.
    found: i128,
    begins: u64,
    ends: u64,
}

/// The history, split into changes and reads. All times are above 0.
struct Calls {
    changes: Vec<Change>,
    reads: Vec<Read>,
}

impl Calls {
    fn of(initial: i128, history: &[Interval<CounterOp>]) -> Self {
        let mut calls = Calls {
            changes: Vec::new(),
            reads: Vec::new(),
        };
        for (call, interval) in history.iter().enumerate() {
            let (begins, ends) = (
                interval.begins.saturating_add(1),
                interval.ends.map_or(NEVER, |ends| ends.saturating_add(1)),
            );
            let (amount, result) = match interval.op {
                CounterOp::Add(amount) => (amount, None),
                CounterOp::AddAndGet(amount, result) => (amount, Some(result)),
                CounterOp::Read(found) => (0, Some(found)),
                // `Model::monitor` leaves histories with these operations to the search.
                CounterOp::Reached(_) | CounterOp::Below(_) => (0, None),
            };
            let result = result.map(|result| i128::from(result) - initial);
            match (i128::from(amount), result) {
                (0, None) => {}
                (0, Some(_)) if ends == NEVER => {}
                (0, Some(found)) => calls.reads.push(Read {
                    call,
                    found,
                    begins,
                    ends,
                }),
                (amount, result) => calls.changes.push(Change {
                    call,
                    amount,
                    result,
                    begins,
                    ends,
                }),
            }
        }
        calls
    }

    /// The amount of all changes (1 when there are none), unless they differ.
    fn amount(&self) -> Option<i128> {
        let first = self.changes.first().map_or(1, |change| change.amount);
        let one = self.changes.iter().all(|change| change.amount == first);
        one.then_some(first)
    }
}

/// A bound of a place, and the call that sets it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Bound {
    time: u64,
    call: usize,
    /// The number of changes before that call. For a ceiling, this includes the call itself.
    level: usize,
}

/// The places of the changes in the linearization, numbered from 1.
struct Places {
    /// The earliest time of each place, and of the one after the last.
    floors: Vec<Option<Bound>>,
    /// The latest time of each place.
    ceilings: Vec<Bound>,
    /// For each place, the change that its result pins there, if any.
    pinned: Vec<Option<usize>>,
}

impl Places {
    /// Derives the bounds of the places, or returns conflicting calls.
    fn of(calls: &Calls, amount: i128) -> Result<Self, Vec<usize>> {
        let most = calls.changes.len();
        // A value that no number of changes can produce is a violation by itself.
        let level = |value: i128, least: i128, call: usize| {
            let level = value / amount;
            let exact = value % amount == 0;
            match usize::try_from(level) {
                Ok(places) if exact && level >= least && places <= most => Ok(places),
                _ => Err(vec![call]),
            }
        };
        let (mut floors, mut ceilings) = (Vec::new(), Vec::new());
        for read in &calls.reads {
            let (call, level) = (read.call, level(read.found, 0, read.call)?);
            let (begins, ends) = (read.begins, read.ends);
            floors.push((
                level + 1,
                Bound {
                    time: begins,
                    call,
                    level,
                },
            ));
            ceilings.push((
                level,
                Bound {
                    time: ends,
                    call,
                    level,
                },
            ));
        }
        let mut pins: Vec<(usize, usize)> = Vec::new();
        for change in &calls.changes {
            let Some(result) = change.result else {
                continue;
            };
            let (call, place) = (change.call, level(result, 1, change.call)?);
            let (begins, ends) = (change.begins, change.ends);
            floors.push((
                place,
                Bound {
                    time: begins,
                    call,
                    level: place - 1,
                },
            ));
            ceilings.push((
                place,
                Bound {
                    time: ends,
                    call,
                    level: place,
                },
            ));
            pins.push((place, call));
        }
        let last = ceilings.iter().map(|(place, _)| *place).max().unwrap_or(0);
        let mut places = Places {
            floors: vec![None; last + 2],
            ceilings: vec![
                Bound {
                    time: NEVER,
                    call: 0,
                    level: 0
                };
                last + 1
            ],
            pinned: vec![None; last + 1],
        };
        for (place, floor) in floors {
            places.floors[place] = places.floors[place].max(Some(floor));
        }
        for (place, ceiling) in ceilings {
            places.ceilings[place] = places.ceilings[place].min(ceiling);
        }
        for place in 1..=last + 1 {
            places.floors[place] = places.floors[place].max(places.floors[place - 1]);
        }
        for place in (0..last).rev() {
            places.ceilings[place] = places.ceilings[place].min(places.ceilings[place + 1]);
        }
        for (place, call) in pins {
            if let Some(other) = places.pinned[place].replace(call) {
                return Err(vec![other, call]);
            }
        }
        Ok(places)
    }

    fn last(&self) -> usize {
        self.pinned.len() - 1
    }

    fn floor_time(&self, place: usize) -> u64 {
        self.floors[place].map_or(0, |floor| floor.time)
    }

    /// Gives each place in turn the change that ends first. Returns conflicting calls on failure.
    fn contradiction(&self, calls: &Calls) -> Option<Vec<usize>> {
        for place in 1..=self.last() {
            if let Some(floor) = self.floors[place]
                && floor.time > self.ceilings[place].time
            {
                return Some(vec![floor.call, self.ceilings[place].call]);
            }
        }
        let changes = &calls.changes;
        let free = |change: &usize| changes[*change].result.is_none();
        let mut upcoming: Vec<usize> = (0..changes.len()).filter(free).collect();
        upcoming.sort_unstable_by_key(|&change| changes[change].begins);
        let mut upcoming = upcoming.into_iter().peekable();
        // The changes that have begun and have no place yet, earliest end first.
        let mut begun = BinaryHeap::new();
        let mut placed: Vec<(usize, &Change)> = Vec::new();
        for place in (1..=self.last()).filter(|place| self.pinned[*place].is_none()) {
            let ceiling = self.ceilings[place];
            while let Some(change) = upcoming.next_if(|&next| changes[next].begins < ceiling.time) {
                begun.push(Reverse((changes[change].ends, change)));
            }
            let Some(Reverse((_, change))) = begun.pop() else {
                // All changes that began before the ceiling are needed for earlier places.
                return Some(vec![ceiling.call]);
            };
            let change = &changes[change];
            if change.ends < self.floor_time(place) {
                return Some(self.competing_calls(place, change, &placed));
            }
            placed.push((place, change));
        }
        let behind = self.last() + 1;
        begun
            .into_iter()
            .map(|Reverse((_, change))| change)
            .chain(upcoming)
            .map(|change| &changes[change])
            .find(|change| change.ends < self.floor_time(behind))
            .map(|change| self.competing_calls(behind, change, &placed))
    }

    /// Returns the calls that show why `late` has no place. The free `place` comes after it ends.
    ///
    /// Take `late` and the changes that began after some place `before` and ended before `place`.
    /// They outnumber the places in between by one. `before` is the last place at which none of
    /// them was available.
    fn competing_calls(
        &self,
        place: usize,
        late: &Change,
        placed: &[(usize, &Change)],
    ) -> Vec<usize> {
        let floor = self.floor_time(place);
        let competitors = placed
            .iter()
            .rev()
            .take_while(|(_, change)| change.ends < floor);
        let mut found = vec![late.call];
        found.extend(competitors.clone().map(|(_, change)| change.call));
        let before = placed
            .len()
            .checked_sub(1 + competitors.count())
            .map(|before| self.ceilings[placed[before].0]);
        let from = before.map_or(0, |before| before.level);
        let to = self.floors[place].map_or(0, |floor| floor.level);
        found.extend(before.map(|before| before.call));
        found.extend(self.floors[place].map(|floor| floor.call));
        found.extend((from + 1..=to).filter_map(|place| self.pinned[place]));
        found
    }
}

/// Finds an observation outside the range of possible counts. The maximum includes all additions
/// that have begun and only the subtractions that must have happened. The minimum is symmetric.
fn bounds(calls: &Calls) -> Option<Vec<usize>> {
    let up = Sums::of(calls, |amount| amount.max(0));
    let down = Sums::of(calls, |amount| amount.min(0));
    let reads = calls.reads.iter().map(|read| (*read, 0));
    let answers = calls.changes.iter().filter(|change| !change.is_open());
    let answers = answers.filter_map(|change| {
        let read = Read {
            call: change.call,
            found: change.result?,
            begins: change.begins,
            ends: change.ends,
        };
        Some((read, change.amount))
    });
    reads.chain(answers).find_map(|(read, own)| {
        // The count before the operation's own change.
        let found = read.found - own;
        let most = up.begun_before(read.ends) - own.max(0);
        let least = down.begun_before(read.ends) - own.min(0);
        if found > most + down.ended_before(read.begins) {
            Some(minimal_conflict(&read, found - most, calls, -1))
        } else if found < least + up.ended_before(read.begins) {
            Some(minimal_conflict(&read, found - least, calls, 1))
        } else {
            None
        }
    })
}

/// Returns the observation, and the fewest changes in `direction` that ended before it and together
/// exceed `limit`.
fn minimal_conflict(read: &Read, limit: i128, calls: &Calls, direction: i128) -> Vec<usize> {
    let mut ended: Vec<&Change> = calls
        .changes
        .iter()
        .filter(|change| change.ends < read.begins && change.amount * direction > 0)
        .collect();
    ended.sort_unstable_by_key(|change| Reverse(change.amount * direction));
    let (mut found, mut sum) = (vec![read.call], 0);
    let mut ended = ended.into_iter();
    while sum <= limit * direction
        && let Some(change) = ended.next()
    {
        sum += change.amount * direction;
        found.push(change.call);
    }
    found.sort_unstable();
    found
}

/// Prefix sums of the amounts, by start time and by end time.
struct Sums {
    begun: Vec<(u64, i128)>,
    ended: Vec<(u64, i128)>,
}

impl Sums {
    fn of(calls: &Calls, part: impl Fn(i128) -> i128) -> Self {
        let up_to = |time: fn(&Change) -> u64| {
            let mut sums: Vec<(u64, i128)> = calls
                .changes
                .iter()
                .map(|change| (time(change), part(change.amount)))
                .collect();
            sums.sort_unstable();
            let mut sum = 0;
            for (_, amount) in &mut sums {
                sum += *amount;
                *amount = sum;
            }
            sums
        };
        Sums {
            begun: up_to(|change| change.begins),
            ended: up_to(|change| change.ends),
        }
    }

    fn begun_before(&self, time: u64) -> i128 {
        before(&self.begun, time)
    }

    fn ended_before(&self, time: u64) -> i128 {
        before(&self.ended, time)
    }
}

fn before(sums: &[(u64, i128)], time: u64) -> i128 {
    let count = sums.partition_point(|(at, _)| *at < time);
    count.checked_sub(1).map_or(0, |last| sums[last].1)
}

#[cfg(test)]
mod tests;
