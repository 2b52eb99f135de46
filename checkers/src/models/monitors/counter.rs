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

use super::{NEVER, sorted, violated};
use crate::model::{Interval, Monitored};
use crate::models::CounterOp;

/// Decides the history of a counter that starts at `initial`. May return `None` if the changes have
/// different amounts or an open change has a result.
pub(crate) fn decide(initial: i128, history: &[Interval<CounterOp>]) -> Option<Monitored> {
    let calls = calls(initial, history);
    let changes: Vec<&Call> = calls.iter().filter(|call| call.amount != 0).collect();
    let amount = changes.first().map_or(1, |change| change.amount);
    if changes.iter().any(|change| change.amount != amount) {
        let found = out_of_range(&calls, 1).or_else(|| out_of_range(&calls, -1));
        return found.map(violated);
    }
    let is_open_with_result = |change: &&Call| change.ends == NEVER && change.result.is_some();
    if changes.iter().any(is_open_with_result) {
        return None;
    }
    let found = match Places::of(&calls, amount, changes.len()) {
        Ok(places) => places.contradiction(&changes),
        Err(contradiction) => Some(contradiction),
    };
    Some(found.map_or(Monitored::Linearizable, violated))
}

/// A change or a completed read. All times are above 0.
#[derive(Debug, Clone, Copy)]
struct Call {
    call: usize,
    /// 0 for a read.
    amount: i128,
    /// The count that it returned, minus the initial count.
    result: Option<i128>,
    begins: u64,
    ends: u64,
}

fn calls(initial: i128, history: &[Interval<CounterOp>]) -> Vec<Call> {
    let calls = history.iter().enumerate().filter_map(|(call, interval)| {
        let (amount, result) = match interval.op {
            CounterOp::Add(amount) => (amount, None),
            CounterOp::AddAndGet(amount, result) => (amount, Some(result)),
            CounterOp::Read(found) => (0, Some(found)),
            // `Model::monitor` leaves histories with these operations to the search.
            CounterOp::Reached(_) | CounterOp::Below(_) => return None,
        };
        (amount != 0 || interval.ends.is_some()).then(|| Call {
            call,
            amount: i128::from(amount),
            result: result.map(|result| i128::from(result) - initial),
            begins: interval.begins.saturating_add(1),
            ends: interval.ends.map_or(NEVER, |ends| ends.saturating_add(1)),
        })
    });
    calls.collect()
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
    /// For each place up to the highest observed one, the change that its result pins there.
    pinned: Vec<Option<usize>>,
}

impl Places {
    /// Derives the bounds of at most `most` places, or returns conflicting calls.
    fn of(calls: &[Call], amount: i128, most: usize) -> Result<Self, Vec<usize>> {
        let bound = |time, call, level| Bound { time, call, level };
        let mut floors = vec![None; most + 2];
        let mut ceilings = vec![bound(NEVER, 0, 0); most + 1];
        let mut pinned = vec![None; most + 1];
        let mut last = 0;
        for of in calls {
            let Some(result) = of.result else {
                continue;
            };
            let own = usize::from(of.amount != 0);
            // A value that no number of changes can produce is a violation by itself.
            let level = usize::try_from(result / amount).ok();
            let level = level.filter(|level| result % amount == 0 && (own..=most).contains(level));
            let level = level.ok_or_else(|| vec![of.call])?;
            let before = level - own;
            floors[before + 1] = floors[before + 1].max(Some(bound(of.begins, of.call, before)));
            ceilings[level] = ceilings[level].min(bound(of.ends, of.call, level));
            if own == 1
                && let Some(other) = pinned[level].replace(of.call)
            {
                return Err(vec![other, of.call]);
            }
            last = last.max(level);
        }
        pinned.truncate(last + 1);
        for place in 1..=last + 1 {
            floors[place] = floors[place].max(floors[place - 1]);
        }
        for place in (0..last).rev() {
            ceilings[place] = ceilings[place].min(ceilings[place + 1]);
        }
        Ok(Places {
            floors,
            ceilings,
            pinned,
        })
    }

    fn last(&self) -> usize {
        self.pinned.len() - 1
    }

    fn floor_time(&self, place: usize) -> u64 {
        self.floors[place].map_or(0, |floor| floor.time)
    }

    /// Gives each place in turn the change that ends first. Returns conflicting calls on failure.
    fn contradiction(&self, changes: &[&Call]) -> Option<Vec<usize>> {
        for place in 1..=self.last() {
            if let Some(floor) = self.floors[place]
                && floor.time > self.ceilings[place].time
            {
                return Some(vec![floor.call, self.ceilings[place].call]);
            }
        }
        let free = (0..changes.len()).filter(|&change| changes[change].result.is_none());
        let upcoming = sorted(free, |&change| changes[change].begins);
        let mut upcoming = upcoming.into_iter().peekable();
        // The changes that have begun and have no place yet, earliest end first.
        let mut begun = BinaryHeap::new();
        let mut placed: Vec<(usize, &Call)> = Vec::new();
        for place in (1..=self.last()).filter(|place| self.pinned[*place].is_none()) {
            let ceiling = self.ceilings[place];
            while let Some(change) = upcoming.next_if(|&next| changes[next].begins < ceiling.time) {
                begun.push(Reverse((changes[change].ends, change)));
            }
            let Some(Reverse((_, change))) = begun.pop() else {
                // All changes that began before the ceiling are needed for earlier places.
                return Some(vec![ceiling.call]);
            };
            let change = changes[change];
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
            .map(|change| changes[change])
            .find(|change| change.ends < self.floor_time(behind))
            .map(|change| self.competing_calls(behind, change, &placed))
    }

    /// Returns the calls that show why `late` has no place. The free `place` comes after it ends.
    ///
    /// Take `late` and the changes that began after some place `before` and ended before `place`.
    /// They outnumber the places in between by one. `before` is the last place at which none of
    /// them was available.
    fn competing_calls(&self, place: usize, late: &Call, placed: &[(usize, &Call)]) -> Vec<usize> {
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

/// Finds an observation above the highest possible count, with all numbers multiplied by `sign`.
/// That count has all additions that have begun, and only the subtractions that have ended. Returns
/// the observation and the fewest such subtractions.
fn out_of_range(calls: &[Call], sign: i128) -> Option<Vec<usize>> {
    let adds = |call: &Call| (sign * call.amount).max(0);
    let subtracts = |call: &Call| (-sign * call.amount).max(0);
    let added = sum_before(calls.iter().map(|call| (call.begins, adds(call))));
    let subtracted = sum_before(calls.iter().map(|call| (call.ends, subtracts(call))));
    let mut ended = calls.iter().filter(|call| call.ends != NEVER);
    let (read, mut slack) = ended.find_map(|read| {
        // The count before the operation's own change.
        let found = sign * (read.result? - read.amount);
        let slack = added(read.ends) - adds(read) - found;
        (slack < subtracted(read.begins)).then_some((read, slack))
    })?;
    let mut found = vec![read.call];
    let earlier = calls.iter().filter(|call| call.ends < read.begins);
    for call in sorted(earlier, |call| Reverse(subtracts(call))) {
        if slack < 0 {
            break;
        }
        slack -= subtracts(call);
        found.push(call.call);
    }
    Some(found)
}

/// Takes times and amounts. Returns a function that sums the amounts before a time.
fn sum_before(amounts: impl Iterator<Item = (u64, i128)>) -> impl Fn(u64) -> i128 {
    let mut sums = sorted(amounts, |(time, _)| *time);
    for at in 1..sums.len() {
        sums[at].1 += sums[at - 1].1;
    }
    move |time| {
        let count = sums.partition_point(|(at, _)| *at < time);
        sums[..count].last().map_or(0, |(_, sum)| *sum)
    }
}

#[cfg(test)]
mod tests {
    //! The counter monitor against the oracle.

    use histories::Value;
    use seeds::Stream;

    use super::decide;
    use crate::model::{Interval, Model, Monitored, NilReads};
    use crate::models::{Counter, CounterOp};
    use crate::testing::compare::{Comparison, compare, every, random};
    use crate::testing::{chance, random_intervals};

    use CounterOp::{Add, AddAndGet, Read};

    fn counter(initial: i64) -> Counter {
        Counter::new(Some(&Value::Int(initial)), NilReads::Observe).unwrap()
    }

    fn judge(initial: i64, history: &[Interval<CounterOp>]) -> Comparison {
        let model = counter(initial);
        compare(&model, history, decide(model.initial(None), history))
    }

    fn small_ops() -> Vec<CounterOp> {
        vec![
            Add(1),
            AddAndGet(1, 1),
            AddAndGet(1, 2),
            Read(0),
            Read(1),
            Read(2),
        ]
    }

    /// Goal: no small history is judged wrongly. Method: all of them.
    #[test]
    #[ignore = "slow"]
    fn all_small_histories() {
        for count in 1..=4 {
            let tally = every(count, &small_ops(), |_| true, |history| judge(0, history));
            tally.assert_right();
            assert!(tally.applicable_percent() >= 60, "{count}: {tally:?}");
        }
        let plain = [Add(2), Read(1), Read(2), Read(4)];
        let tally = every(4, &plain, |_| true, |history| judge(0, history));
        tally.assert_right();
        assert_eq!(tally.applicable_percent(), 100);
        let mixed = [Add(1), Add(-2), Read(0), Read(1), Read(-1), AddAndGet(1, 0)];
        let tally = every(3, &mixed, |_| true, |history| judge(0, history));
        tally.assert_right();
    }

    /// Simulates a counter that sometimes returns a slightly wrong count. Each operation takes effect
    /// at a random point in its interval.
    fn simulated(
        chance: &mut Stream,
        initial: i64,
        amounts: &[i64],
        answers_percent: u64,
    ) -> Vec<Interval<CounterOp>> {
        let (operations, width) = (4 + chance.below(9) as usize, 1 + chance.below(6) as usize);
        let mut history = random_intervals(chance, operations, width, |chance| {
            match chance.chance(2, 3) {
                true => Add(*chance.pick(amounts).unwrap()),
                false => Read(0),
            }
        });
        let mut moments: Vec<(u64, usize)> = Vec::new();
        for (call, interval) in history.iter_mut().enumerate() {
            interval.begins *= 2;
            interval.ends = interval.ends.map(|ends| 2 * ends);
            let ends = interval.ends.unwrap_or(interval.begins + 7);
            if interval.ends.is_some() || chance.chance(1, 2) {
                let moment = interval.begins + chance.below(ends - interval.begins);
                moments.push((moment, call));
            }
        }
        moments.sort_unstable();
        let wrong_percent = 10 * chance.below(3);
        let mut count = initial;
        for (_, call) in moments {
            let interval = &mut history[call];
            let seen = match chance.chance(wrong_percent, 100) {
                true => chance.below(3) as i64 - 1,
                false => 0,
            };
            interval.op = match interval.op {
                Add(amount) => {
                    count += amount;
                    let answers = interval.ends.is_some() && chance.chance(answers_percent, 100);
                    match answers {
                        true => AddAndGet(amount, count + seen),
                        false => Add(amount),
                    }
                }
                _ => Read(count + seen),
            };
        }
        history
    }

    fn simulate(seed: u64, amounts: &[i64], answers_percent: u64) -> Comparison {
        let mut chance = chance(seed);
        let initial = chance.below(5) as i64 - 2;
        let history = simulated(&mut chance, initial, amounts, answers_percent);
        judge(initial, &history)
    }

    const SEEDS: u64 = 2_500;

    /// Goal: long histories get correct verdicts. Method: simulate correct and faulty counters.
    #[test]
    #[ignore = "slow"]
    fn random_histories() {
        for amounts in [&[1][..], &[-1], &[3]] {
            for answers_percent in [0, 30] {
                let tally = random(SEEDS, |seed| simulate(seed, amounts, answers_percent));
                tally.assert_right();
                assert_eq!(tally.applicable_percent(), 100);
            }
        }
        let mixed = random(SEEDS, |seed| simulate(seed, &[1, 2, -1, 5], 30));
        assert_eq!(mixed.wrong, 0, "{:?}", mixed.example);
        assert!(mixed.violated > 0 && mixed.not_applicable > 0, "{mixed:?}");
    }

    /// Goal: only the relevant calls are blamed. Method: one history for each kind of violation.
    #[test]
    fn only_the_conflicting_calls_are_blamed() {
        let at = |op, begins, ends| Interval {
            op,
            begins,
            ends: Some(ends),
        };
        let rows: [(Vec<Interval<CounterOp>>, Vec<usize>); 7] = [
            (vec![at(Add(2), 0, 1), at(Read(1), 2, 3)], vec![1]),
            (vec![at(Read(1), 0, 1), at(Add(1), 2, 3)], vec![0]),
            (vec![at(Add(1), 0, 1), at(Read(0), 2, 3)], vec![0, 1]),
            (
                vec![at(Add(1), 0, 9), at(Read(1), 1, 2), at(Read(0), 3, 4)],
                vec![1, 2],
            ),
            (
                vec![
                    at(AddAndGet(1, 1), 0, 3),
                    at(AddAndGet(1, 1), 1, 4),
                    at(Add(1), 2, 5),
                ],
                vec![0, 1],
            ),
            // The reads allow one addition between them, but two happened.
            (
                vec![
                    at(Add(1), 0, 99),
                    at(Read(1), 1, 2),
                    at(Add(1), 3, 4),
                    at(Add(1), 5, 6),
                    at(Read(2), 7, 8),
                ],
                vec![1, 2, 3, 4],
            ),
            // At most 6 was added, so subtracting 4 already rules out a read of 3.
            (
                vec![
                    at(Add(6), 0, 1),
                    at(Add(-1), 2, 3),
                    at(Add(-4), 4, 5),
                    at(Read(3), 6, 7),
                ],
                vec![2, 3],
            ),
        ];
        for (history, calls) in rows {
            let found = counter(0).monitor(&0, &history, &|| false);
            assert_eq!(found, Some(Monitored::Violated(calls)), "{history:#?}");
            assert_eq!(judge(0, &history), Comparison::Violated);
        }
    }
}
