//! A monitor for priority queues.
//!
//! Numbers are processed in ascending order. A pop of `v` requires only that a `v` is present and
//! no smaller number is. Larger numbers do not matter. So each element should be present as briefly
//! as possible, with a late push and an early pop. That minimizes the time in which it is certainly
//! present, the only time in which it blocks empty pops and pops of larger numbers.
//!
//! A *gap* is the time between two events. It is *covered* if a smaller number is present
//! throughout. A pop of `v` takes effect in the first free gap in which both it and its push have
//! begun. If it ends before such a gap, the history is not linearizable. The gaps from the end of
//! the push up to the pop then become covered.
//!
//! In a free gap, each number is either not yet pushed or already popped, so this order is legal:
//!
//! 1. pops in ascending order, each right after its push if that has not ended;
//! 2. empty pops;
//! 3. pushes that cannot be delayed further.
//!
//! The algorithm takes `O(n log n)`.
//!
//! # Repeated numbers
//!
//! Pops are matched to pushes greedily. When a push ends, it gets the waiting pop that must end
//! first or, if none waits, the next possible pop. When a pop ends, it gets the pending push that
//! must end first. This may miss a linearization. So a linearization found is valid, but a conflict
//! counts only if all its numbers are pushed once.
//!
//! # Open pops
//!
//! An open pop of a known number takes effect as early as possible if that number has no completed
//! pop. Otherwise it is ignored.
//!
//! A pop with an unknown result may never have taken effect, so the monitor first ignores them all.
//! If that fails, it lets every element without a known pop vanish once the first of them begins.
//! If that fails too, the history is not linearizable. Otherwise it assigns them one by one to
//! blocking elements without a known pop. A linearization found this way is valid. If none is
//! found, the history stays undecided.
//!
//! # Sources
//!
//! The conditions for unique values are from Lee and Mathur, "Efficient decrease-and-conquer
//! linearizability monitoring" (2024). The sweep and the handling of repeated numbers and open
//! operations are our own.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use rustc_hash::FxHashSet;

use super::gaps::{Covered, GapRange, Gaps};
use super::takers::Takers;
use crate::Monitored;
use crate::models::PriorityQueueOp;
use crate::oracle::Interval;

/// Decides the history of a queue that starts with `initial`. Returns `None` if repeated numbers or
/// pops with an unknown result prevent a decision.
pub(crate) fn decide(initial: &[i64], history: &[Interval<PriorityQueueOp>]) -> Option<Monitored> {
    let gaps = Gaps::of(history);
    let numbers = numbers(initial, history, &gaps);
    let unknown = history
        .iter()
        .enumerate()
        .filter(|(_, interval)| interval.op == PriorityQueueOp::PopAny);
    if unknown.clone().any(|(_, interval)| interval.ends.is_some()) {
        return None;
    }
    let begin = unknown.map(|(call, of)| (gaps.range(of).first, call));
    let takers = Takers::of(begin, gaps.len());
    let sweep = |numbers: &BTreeMap<i64, ValueOps>, vanish: Option<usize>| {
        let sweep = Sweep {
            numbers,
            gaps: &gaps,
            covered: Covered::none(gaps.len()),
            covers: Vec::new(),
            placed: Vec::new(),
            vanish,
        };
        sweep.all(history)
    };
    let blame = match sweep(&numbers, None) {
        Ok(order) => return Some(Monitored::Ordered(order)),
        Err(blame) => blame,
    };
    let relaxed = takers.first().map(|first| sweep(&numbers, Some(first)));
    match relaxed {
        Some(Ok(_)) => {}
        Some(Err(relaxed)) => return violated(relaxed),
        None => return violated(blame),
    }
    assign_takers(takers, numbers, blame, |numbers| sweep(numbers, None)).map(Monitored::Ordered)
}

/// Searches for a linearization in which pops with an unknown result remove the blocking elements.
fn assign_takers(
    mut takers: Takers,
    mut numbers: BTreeMap<i64, ValueOps>,
    mut blame: Blame,
    sweep: impl Fn(&BTreeMap<i64, ValueOps>) -> Result<Vec<usize>, Blame>,
) -> Option<Vec<usize>> {
    for _ in 0..takers.attempts() {
        if blame.blockers.is_empty() {
            return None;
        }
        for (number, taker) in std::mem::take(&mut blame.blockers) {
            let pops = &mut numbers.get_mut(&number)?.pops;
            if let Some(at) = pops.iter().position(|pop| pop.call == taker && pop.unknown) {
                let later = pops.remove(at);
                takers.put_back(later.range.first, later.call?);
            }
            let (first, call) = takers.take(blame.before)?;
            let place = pops.partition_point(|pop| pop.range.first < first);
            let end = blame.range.end;
            let pop = Action {
                range: GapRange { first, end },
                call: Some(call),
                open: false,
                unknown: true,
            };
            pops.insert(place, pop);
        }
        match sweep(&numbers) {
            Ok(order) => return Some(order),
            Err(again) => blame = again,
        }
    }
    None
}

fn violated(blame: Blame) -> Option<Monitored> {
    let is_uncertain = blame.is_uncertain;
    (!is_uncertain).then_some(Monitored::Violated(blame.calls))
}

/// Calls that contradict each other.
struct Blame {
    calls: Vec<usize>,
    /// Whether a repeated number is involved, in which case the conflict may not be real.
    is_uncertain: bool,
    /// The gaps in which the blocked call must take effect.
    range: GapRange,
    /// An unknown pop must begin before this gap to help.
    before: usize,
    /// The blocking numbers without a known pop, each with the unknown pop assigned to it, if any.
    blockers: Vec<(i64, Option<usize>)>,
}

/// A push or pop.
#[derive(Debug, Clone, Copy)]
struct Action {
    range: GapRange,
    /// `None` for an initial element.
    call: Option<usize>,
    /// Whether it may not have happened.
    open: bool,
    /// Whether it is a pop with an unknown result.
    unknown: bool,
}

/// The operations on one number.
#[derive(Debug, Default)]
struct ValueOps {
    pushes: Vec<Action>,
    pops: Vec<Action>,
}

fn numbers(
    initial: &[i64],
    history: &[Interval<PriorityQueueOp>],
    gaps: &Gaps,
) -> BTreeMap<i64, ValueOps> {
    let mut numbers: BTreeMap<i64, ValueOps> = BTreeMap::new();
    for number in initial {
        let initial_push = Action {
            range: GapRange { first: 0, end: 0 },
            call: None,
            open: false,
            unknown: false,
        };
        numbers
            .entry(*number)
            .or_default()
            .pushes
            .push(initial_push);
    }
    for (call, interval) in history.iter().enumerate() {
        let action = Action {
            range: gaps.range(interval),
            call: Some(call),
            open: interval.ends.is_none(),
            unknown: false,
        };
        match interval.op {
            PriorityQueueOp::Push(number) => {
                numbers.entry(number).or_default().pushes.push(action);
            }
            PriorityQueueOp::Pop(number) => {
                numbers.entry(number).or_default().pops.push(action);
            }
            _ => {}
        }
    }
    for ops in numbers.values_mut() {
        ops.pushes.sort_unstable_by_key(|push| push.range.first);
        ops.pops.sort_unstable_by_key(|pop| pop.range.first);
    }
    numbers
}

/// The gaps in which an element is certainly present.
#[derive(Debug, Clone, Copy)]
struct Cover {
    number: i64,
    /// Whether the element has no known pop.
    stays: bool,
    /// The gap after its push ends.
    first: usize,
    /// From this gap on, the element is present only because other covers delay its pop.
    delayed: usize,
    /// The gap of its pop, which is not covered.
    end: usize,
    push: Option<usize>,
    pop: Option<usize>,
    is_uncertain: bool,
}

/// The sort key of an operation: its gap, the phase within the gap, its number and a tie-breaker.
type Place = (usize, Part, i64, usize);

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Part {
    Pops,
    Empty,
    Pushes,
}

/// A sweep event for one number. Events in the same gap are handled in this order.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Event {
    /// The operation ends just before the gap.
    PushEnds,
    PopEnds,
    /// The gap is the first free one after the operation begins.
    Push,
    Pop,
}

/// The pending pushes or pops.
struct Waiting<'a> {
    all: &'a [Action],
    /// The gap in which each operation started to wait.
    since: Vec<usize>,
    is_done: Vec<bool>,
    /// The waiting operations, earliest end first.
    order: BTreeSet<(usize, usize)>,
}

impl<'a> Waiting<'a> {
    fn of(all: &'a [Action]) -> Self {
        Waiting {
            all,
            since: vec![0; all.len()],
            is_done: vec![false; all.len()],
            order: BTreeSet::new(),
        }
    }

    fn key(&self, place: usize) -> (usize, usize) {
        (self.all[place].range.end, place)
    }

    /// Marks the operation as waiting from `gap` on, unless it is already done.
    fn wait(&mut self, place: usize, gap: usize) {
        self.since[place] = gap;
        if !self.is_done[place] {
            self.order.insert(self.key(place));
        }
    }

    fn waits(&self, place: usize) -> bool {
        self.order.contains(&self.key(place))
    }

    fn first(&self) -> Option<usize> {
        self.order.first().map(|(_, place)| *place)
    }

    fn is_done(&self, place: usize) -> bool {
        self.is_done[place]
    }

    fn done(&mut self, place: usize) {
        self.is_done[place] = true;
        self.order.remove(&self.key(place));
    }
}

/// The sweep state for one number.
struct Queue<'a> {
    pushes: Waiting<'a>,
    pops: Waiting<'a>,
    /// The pushes that have ended and have no pop yet.
    left: VecDeque<usize>,
}

impl Queue<'_> {
    /// Returns the first gap in which both operations wait.
    fn both_since(&self, push: usize, pop: usize) -> usize {
        self.pushes.since[push].max(self.pops.since[pop])
    }
}

struct Sweep<'a> {
    numbers: &'a BTreeMap<i64, ValueOps>,
    gaps: &'a Gaps,
    covered: Covered,
    covers: Vec<Cover>,
    placed: Vec<(Place, usize)>,
    /// From this gap on, elements without a known pop may vanish.
    vanish: Option<usize>,
}

impl Sweep<'_> {
    /// Returns a linearization, or conflicting calls.
    fn all(mut self, history: &[Interval<PriorityQueueOp>]) -> Result<Vec<usize>, Blame> {
        for (&number, ops) in self.numbers {
            let covers = self.one(number, ops)?;
            for cover in covers {
                self.covered
                    .cover(cover.first, cover.end, self.covers.len() as u32);
                self.covers.push(cover);
            }
        }
        for (call, interval) in history.iter().enumerate() {
            let is_empty_pop = interval.op == PriorityQueueOp::PopEmpty && interval.ends.is_some();
            if !is_empty_pop {
                continue;
            }
            let range = self.gaps.range(interval);
            let gap = self.covered.free(range.first);
            if gap >= range.end {
                return Err(self.blame(vec![call], range, false));
            }
            self.placed.push(((gap, Part::Empty, 0, call), call));
        }
        self.placed.sort_unstable();
        Ok(self.placed.into_iter().map(|(_, call)| call).collect())
    }

    /// Places the operations on one number and returns its covers. Smaller numbers must come first.
    fn one(&mut self, number: i64, ops: &ValueOps) -> Result<Vec<Cover>, Blame> {
        let required = ops.pops.iter().filter(|pop| !pop.open).count();
        // An open pop is not needed if the push is open too. Of several, the earliest is enough.
        let optional = (required == 0).then(|| ops.pops.first()).flatten();
        let optional = optional.filter(|_| ops.pushes.iter().any(|push| !push.open));
        let mut pops: Vec<Action> = ops.pops.iter().filter(|pop| !pop.open).copied().collect();
        pops.extend(optional);
        let mut events: Vec<(usize, Event, usize)> = Vec::new();
        for (place, push) in ops.pushes.iter().enumerate() {
            events.push((self.covered.free(push.range.first), Event::Push, place));
            events.push((push.range.end, Event::PushEnds, place));
        }
        for (place, pop) in pops.iter().enumerate() {
            events.push((self.covered.free(pop.range.first), Event::Pop, place));
            events.push((pop.range.end, Event::PopEnds, place));
        }
        events.retain(|(gap, _, _)| *gap < self.gaps.len());
        events.sort_unstable();
        let mut queue = Queue {
            pushes: Waiting::of(&ops.pushes),
            pops: Waiting::of(&pops),
            left: VecDeque::new(),
        };
        let mut covers = Vec::new();
        for (gap, event, place) in events {
            let met = match event {
                // A push that ended during covered gaps is popped as early as possible.
                Event::Push if queue.pushes.is_done(place) => match queue.pops.first() {
                    Some(pop) => queue.left.pop_front().map(|push| (push, pop, gap)),
                    None => None,
                },
                Event::Push => {
                    queue.pushes.wait(place, gap);
                    None
                }
                Event::PushEnds if queue.pushes.is_done(place) => None,
                Event::PushEnds => match queue.pops.first() {
                    Some(pop) if queue.pushes.waits(place) => {
                        Some((place, pop, queue.both_since(place, pop)))
                    }
                    _ => {
                        queue.pushes.done(place);
                        queue.left.push_back(place);
                        None
                    }
                },
                Event::Pop => {
                    queue.pops.wait(place, gap);
                    queue.left.pop_front().map(|push| (push, place, gap))
                }
                Event::PopEnds if queue.pops.is_done(place) => None,
                Event::PopEnds => match queue.pushes.first().filter(|_| queue.pops.waits(place)) {
                    Some(push) => Some((push, place, queue.both_since(push, place))),
                    None => {
                        let calls = pops.iter().filter_map(|pop| pop.call).collect();
                        let range = match ops.pushes.len() < required {
                            // There are more pops than pushes, so timing is irrelevant.
                            true => GapRange { first: 0, end: 0 },
                            false => pops[place].range,
                        };
                        let is_uncertain = ops.pushes.len() > 1 && range.end > 0;
                        let mut blame = self.blame(calls, range, is_uncertain);
                        if pops[place].unknown && blame.blockers.is_empty() {
                            // An unknown pop that begins earlier may find a free gap.
                            blame.before = range.first;
                            blame.blockers = vec![(number, pops[place].call)];
                        }
                        return Err(blame);
                    }
                },
            };
            if let Some((push, pop, gap)) = met {
                queue.pushes.done(push);
                queue.pops.done(pop);
                self.take(number, gap, ops.pushes[push], pops[pop], &mut covers);
            }
        }
        for place in queue.left {
            let poppable_from = optional.map_or(usize::MAX, |pop| pop.range.first);
            self.stays(number, ops.pushes[place], poppable_from, &mut covers);
        }
        if let Some(vanish) = self.vanish.filter(|_| ops.pushes.len() > required) {
            for cover in &mut covers {
                cover.end = cover.end.min(vanish.max(cover.first));
            }
        }
        for cover in &mut covers {
            cover.is_uncertain = ops.pushes.len() > 1;
        }
        Ok(covers)
    }

    /// Places a matched push and pop, with the pop in `gap`.
    fn take(
        &mut self,
        number: i64,
        gap: usize,
        push: Action,
        pop: Action,
        covers: &mut Vec<Cover>,
    ) {
        let turn = self.placed.len();
        let is_over = push.range.end <= gap;
        let pushes = match is_over {
            true => (
                push.range.end.saturating_sub(1),
                Part::Pushes,
                number,
                2 * turn,
            ),
            false => (gap, Part::Pops, number, 2 * turn),
        };
        self.placed.extend(push.call.map(|call| (pushes, call)));
        let pops = (gap, Part::Pops, number, 2 * turn + 1);
        self.placed.extend(pop.call.map(|call| (pops, call)));
        if is_over {
            covers.push(Cover {
                number,
                stays: pop.unknown,
                first: push.range.end,
                delayed: pop.range.first.max(push.range.first),
                end: gap,
                push: push.call,
                pop: pop.call,
                is_uncertain: false,
            });
        }
    }

    /// Places a push that is never popped. An open pop could remove the element from gap
    /// `poppable_from` on, if those gaps were not covered.
    fn stays(&mut self, number: i64, push: Action, poppable_from: usize, covers: &mut Vec<Cover>) {
        let last = push.range.end.saturating_sub(1);
        let place = (last, Part::Pushes, 0, usize::MAX);
        self.placed.extend(push.call.map(|call| (place, call)));
        covers.push(Cover {
            number,
            stays: true,
            first: push.range.end,
            delayed: poppable_from.min(self.gaps.len()),
            end: self.gaps.len(),
            push: push.call,
            pop: None,
            is_uncertain: false,
        });
    }

    /// Blames `calls`, and the calls that cause the gaps of `range` to be covered.
    fn blame(&self, mut calls: Vec<usize>, range: GapRange, mut is_uncertain: bool) -> Blame {
        let mut ranges = vec![(range.first, range.end)];
        let mut stay: Vec<(usize, i64, Option<usize>)> = Vec::new();
        let mut known = FxHashSet::default();
        while let Some((mut gap, end)) = ranges.pop() {
            while gap < end {
                let by = self.covered.by(gap);
                let Some(cover) = self.covers.get(by as usize) else {
                    gap += 1;
                    continue;
                };
                if known.insert(by) {
                    calls.extend(cover.push.into_iter().chain(cover.pop));
                    is_uncertain |= cover.is_uncertain;
                    if cover.stays && cover.first < range.end {
                        stay.push((cover.first, cover.number, cover.pop));
                    }
                    ranges.push((cover.delayed.max(cover.first), cover.end));
                }
                gap = cover.end;
            }
        }
        calls.sort_unstable();
        calls.dedup();
        stay.sort_unstable();
        let certain = stay.partition_point(|(first, ..)| *first <= range.first);
        stay.truncate(certain.max(1));
        Blame {
            calls,
            is_uncertain,
            range,
            before: range.end,
            blockers: stay
                .into_iter()
                .map(|(_, number, pop)| (number, pop))
                .collect(),
        }
    }
}

#[cfg(test)]
mod tests;
