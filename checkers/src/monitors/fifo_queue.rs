//! A monitor for FIFO queues with unique values.
//!
//! An *item* is a value with the span of its enqueue, `[e, e']`, and of its dequeue, `[d, d']`. A
//! value that is never dequeued has `d = d' = ∞`, and an open dequeue has `d' = ∞`. This is sound
//! because a linearization stays valid when it is cut off after the last completed operation. A
//! value whose enqueue and dequeue are both open can be dropped.
//!
//! The history is linearizable if and only if:
//!
//! 1. No value is dequeued more often than it is enqueued.
//! 2. No dequeue ends before its enqueue begins (`d' < e`).
//! 3. There are no items `a`, `b` with `e'(a) < e(b)` and `d'(b) < d(a)`.
//! 4. No empty dequeue lies entirely within the union of the periods in which an item is certainly
//!    present (`(e', d)`, where `e' < d`).
//!
//! # Why this is sufficient
//!
//! Write `a → b` if `a` must pass through the queue before `b`: `e'(a) < e(b)` or `d'(a) < d(b)`.
//! (First lower each `e'` to at most `d'`. By 2, that keeps 3, and it covers `d'(a) < e(b)`.)
//! By 3, there is no cycle of two items. There is
//! no longer cycle either, because it could be shortened. Two adjacent edges of the same kind merge
//! into one. Given two separate edges of the same kind, `a → b` and `c → d`, the source whose span
//! ends first precedes both targets. So the items have a total order that respects `→`, and the
//! enqueues and the dequeues can both be given times in that order.
//!
//! For 4, choose for each empty dequeue a point in its span at which no item is certainly present.
//! The points divide time into gaps. Put both operations of each item into the first gap that ends
//! after `e` and `d`. This is possible: if `e' < d`, no point lies between them, and otherwise the
//! two spans overlap. It respects `→`: if `e'(a) < e(b)`, then `a` is no later than the gap of
//! `e'(a)`, and if `d'(a) < d(b)`, no later than the gap of `d'(a)`. Clipping spans to a gap adds
//! no precedence between them, so 2 and 3 still hold within each gap.
//!
//! The monitor builds the linearization from this proof, so that the caller can verify it. It needs
//! sorting and one pass: `O(n log n)`.
//!
//! # Dequeues with an unknown result
//!
//! Such a dequeue may never have taken effect, so the monitor first ignores them all. If that
//! fails, it assigns them to the items that block other operations, while they last. A
//! linearization found this way is valid. Finally it lets every item without a known dequeue vanish
//! once the first of them begins. If even that fails, the history is not linearizable. Otherwise it
//! stays undecided.
//!
//! # Sources
//!
//! The conditions are from Henzinger, Sezgin and Vafeiadis, "Aspect-oriented linearizability
//! proofs" (2013), Abdulla and others, "Efficient linearizability monitoring" (2025), and Lee and
//! Mathur, "Efficient decrease-and-conquer linearizability monitoring" (2024). The rule for open
//! operations, the sweeps and the proofs are our own.

mod order;

use histories::Value;
use rustc_hash::FxHashMap;

use super::{NEVER, Span};
use crate::Monitored;
use crate::models::FifoQueueOp;
use crate::oracle::Interval;

/// How many items may be assigned to unknown dequeues to make empty dequeues legal.
const EMPTIED_MAX: usize = 64;

/// Decides the history of a queue that starts with `initial`. Returns `None` if a repeated value or
/// a dequeue with an unknown result prevents a decision.
pub(crate) fn decide(initial: &[Value], history: &[Interval<FifoQueueOp>]) -> Option<Monitored> {
    let values = Values::of(initial, history);
    if let Some(calls) = values.overdrawn(history) {
        return Some(Monitored::Violated(calls));
    }
    if values.repeated() {
        return None;
    }
    let mut items = values.items(initial, history);
    let unknown = || {
        let all = history.iter().enumerate();
        all.filter(|(_, interval)| interval.op == FifoQueueOp::DequeueUnknown)
    };
    if unknown().any(|(_, interval)| interval.ends.is_some()) {
        return None;
    }
    let mut takers: Vec<(u64, usize)> = unknown()
        .map(|(call, interval)| (after(initial, interval.begins), call))
        .collect();
    takers.sort_unstable();
    let unknown = takers.first().map(|(begins, _)| *begins);
    let empties = empties(initial, history);
    let judge = |items: &[Item]| -> Monitored {
        let points = match contradiction(items, &empties, history, unknown.is_some()) {
            Ok(points) => points,
            Err(calls) => return Monitored::Violated(calls),
        };
        let order = order::order(items, &empties, &points);
        order.map_or(Monitored::Linearizable, Monitored::Ordered)
    };
    // First try without the unknown dequeues, which need not have taken effect.
    let found = judge(&items);
    let (Monitored::Violated(_), Some(unknown)) = (&found, unknown) else {
        return Some(found);
    };
    if let Some(items) = assign_takers(takers, &items, &empties)
        && let found = judge(&items)
        && !matches!(found, Monitored::Violated(_))
    {
        return Some(found);
    }
    // Relax the history: assume an unknown dequeue for every item without a completed one. A
    // violation that remains is real.
    for item in items
        .iter_mut()
        .filter(|item| item.dequeue_span.ends == NEVER)
    {
        item.dequeue_span.begins = item.dequeue_span.begins.min(unknown);
    }
    let found = judge(&items);
    matches!(found, Monitored::Violated(_)).then_some(found)
}

/// A summary of the operations on one value.
#[derive(Debug, Default, Clone, Copy)]
struct ValueOps {
    /// The number of enqueues, including initial elements.
    enqueues: u32,
    /// The number of enqueues that certainly took effect.
    certain: u32,
    /// The number of completed dequeues. `dequeue` is the last one.
    dequeues: u32,
    dequeue: usize,
    /// The start time and call of the earliest open dequeue.
    open_dequeue: Option<(u64, usize)>,
}

/// The values of the history, numbered, with a summary of each.
struct Values<'a> {
    numbers: FxHashMap<&'a Value, u32>,
    summaries: Vec<ValueOps>,
}

/// A value with the spans of its enqueue and dequeue.
#[derive(Debug, Clone, Copy)]
struct Item {
    enqueue_span: Span,
    dequeue_span: Span,
    /// The calls that enqueue and dequeue it, if any.
    enqueue: Option<usize>,
    dequeue: Option<usize>,
    /// An open dequeue, used if there is no completed one.
    open_dequeue: Option<usize>,
    /// Whether an open dequeue could replace the completed one.
    contested: bool,
}

/// A dequeue that found nothing.
struct Empty {
    span: Span,
    call: usize,
}

impl<'a> Values<'a> {
    fn of(initial: &'a [Value], history: &'a [Interval<FifoQueueOp>]) -> Self {
        let mut values = Values {
            numbers: FxHashMap::default(),
            summaries: Vec::new(),
        };
        for value in initial {
            let summary = values.summary_mut(value);
            summary.enqueues += 1;
            summary.certain += 1;
        }
        for (call, interval) in history.iter().enumerate() {
            match (&interval.op, interval.ends) {
                (FifoQueueOp::Enqueue(value), ends) => {
                    let summary = values.summary_mut(value);
                    summary.enqueues += 1;
                    summary.certain += u32::from(ends.is_some());
                }
                (FifoQueueOp::Dequeue(value), Some(_)) => {
                    let summary = values.summary_mut(value);
                    summary.dequeues += 1;
                    summary.dequeue = call;
                }
                (FifoQueueOp::Dequeue(value), None) => {
                    let summary = values.summary_mut(value);
                    let first = summary.open_dequeue.unwrap_or((NEVER, call));
                    summary.open_dequeue = Some(first.min((interval.begins, call)));
                }
                (FifoQueueOp::DequeueEmpty | FifoQueueOp::DequeueUnknown, _) => {}
            }
        }
        values
    }

    fn summary_mut(&mut self, value: &'a Value) -> &mut ValueOps {
        let next = self.summaries.len() as u32;
        let number = *self.numbers.entry(value).or_insert(next);
        if number == next {
            self.summaries.push(ValueOps::default());
        }
        &mut self.summaries[number as usize]
    }

    /// The dequeues of a value that was dequeued more often than enqueued.
    fn overdrawn(&self, history: &[Interval<FifoQueueOp>]) -> Option<Vec<usize>> {
        self.summaries
            .iter()
            .find(|summary| summary.dequeues > summary.enqueues)
            .map(|summary| {
                let wanted = &history[summary.dequeue].op;
                (0..history.len())
                    .filter(|&call| history[call].op == *wanted && history[call].ends.is_some())
                    .collect()
            })
    }

    /// Returns whether some dequeue could match more than one enqueue.
    fn repeated(&self) -> bool {
        self.summaries.iter().any(|summary| match summary.dequeues {
            0 => summary.certain > 1 && summary.open_dequeue.is_some(),
            _ => summary.enqueues > 1,
        })
    }

    /// Returns the items that were certainly enqueued.
    fn items(&self, initial: &[Value], history: &[Interval<FifoQueueOp>]) -> Vec<Item> {
        let initial_items = (0..).zip(initial).filter_map(|(place, value)| {
            let (begins, ends) = (2 * place, 2 * place + 1);
            self.item(value, Span { begins, ends }, initial, history)
        });
        let enqueued = history.iter().enumerate().filter_map(|(call, interval)| {
            let FifoQueueOp::Enqueue(value) = &interval.op else {
                return None;
            };
            let item = self.item(value, span(initial, interval), initial, history)?;
            let certain = interval.ends.is_some() || item.dequeue.is_some();
            certain.then_some(Item {
                enqueue: Some(call),
                ..item
            })
        });
        initial_items.chain(enqueued).collect()
    }

    /// Builds the item for a value that is enqueued during `enqueue_span`.
    fn item(
        &self,
        value: &Value,
        enqueue_span: Span,
        initial: &[Value],
        history: &[Interval<FifoQueueOp>],
    ) -> Option<Item> {
        let summary = self.summaries[*self.numbers.get(value)? as usize];
        let open = summary.open_dequeue;
        let mut item = Item {
            enqueue_span,
            dequeue_span: Span {
                begins: open.map_or(NEVER, |(begins, _)| after(initial, begins)),
                ends: NEVER,
            },
            enqueue: None,
            dequeue: None,
            open_dequeue: open.map(|(_, call)| call),
            contested: open.is_some(),
        };
        if summary.dequeues > 0 {
            item.dequeue_span = span(initial, &history[summary.dequeue]);
            item.dequeue = Some(summary.dequeue);
        }
        Some(item)
    }
}

/// Shifts a time to leave room for enqueuing the initial values in sequence before the history.
fn after(initial: &[Value], time: u64) -> u64 {
    time.saturating_add(2 * initial.len() as u64)
}

fn span(initial: &[Value], interval: &Interval<FifoQueueOp>) -> Span {
    Span {
        begins: after(initial, interval.begins),
        ends: interval.ends.map_or(NEVER, |ends| after(initial, ends)),
    }
}

fn empties(initial: &[Value], history: &[Interval<FifoQueueOp>]) -> Vec<Empty> {
    history
        .iter()
        .enumerate()
        .filter(|(_, interval)| interval.op == FifoQueueOp::DequeueEmpty && interval.ends.is_some())
        .map(|(call, interval)| Empty {
            span: span(initial, interval),
            call,
        })
        .collect()
}

/// Returns for each empty dequeue an event right after which it can take effect, or conflicting
/// calls as the error. `unknown` is whether the history has dequeues with an unknown result.
fn contradiction(
    items: &[Item],
    empties: &[Empty],
    history: &[Interval<FifoQueueOp>],
    unknown: bool,
) -> Result<Vec<u64>, Vec<usize>> {
    let taken = |item: &Item| {
        let contested = item.contested || unknown;
        item.dequeue.filter(|_| contested)
    };
    let early = |item: &&Item| item.dequeue_span.ends < item.enqueue_span.begins;
    if let Some(item) = items.iter().find(early) {
        return Err(item.dequeue.into_iter().collect());
    }
    if let Some((first, second)) = overtaken(items) {
        let calls = [first.enqueue, second.dequeue, taken(&first)];
        return Err(calls.into_iter().flatten().collect());
    }
    let (empty, cover) = match found_empty(items, empties) {
        Ok(points) => return Ok(points),
        Err(covered) => covered,
    };
    let mut calls = vec![empty];
    for item in cover {
        calls.extend(item.enqueue);
        calls.extend(taken(&item));
    }
    calls.sort_unstable_by_key(|&call| history[call].begins);
    Err(calls)
}

/// Assigns unknown dequeues to the items that block other operations. `takers` holds their start
/// times and calls, sorted. Returns the updated items, or `None` if there are too few takers.
///
/// An item without a dequeue must be gone before the dequeue of any later item returns. In order of
/// these deadlines, each item gets the last taker that begins in time, because earlier takers are
/// at least as useful to other items. The remaining takers clear the queue for empty dequeues.
fn assign_takers(
    mut takers: Vec<(u64, usize)>,
    items: &[Item],
    empties: &[Empty],
) -> Option<Vec<Item>> {
    let mut items = items.to_vec();
    items.sort_unstable_by_key(|item| item.enqueue_span.begins);
    // For each item, the earliest end of a dequeue of it or of a later item.
    let mut first_after = vec![NEVER; items.len() + 1];
    for (place, item) in items.iter().enumerate().rev() {
        first_after[place] = first_after[place + 1].min(item.dequeue_span.ends);
    }
    let mut wanted: Vec<(u64, usize)> = Vec::new();
    for (place, item) in items.iter().enumerate() {
        let after =
            items.partition_point(|other| other.enqueue_span.begins <= item.enqueue_span.ends);
        let deadline = first_after[after];
        if item.dequeue_span.begins == NEVER && deadline != NEVER {
            wanted.push((deadline, place));
        }
    }
    wanted.sort_unstable();
    let mut take = |item: &mut Item, deadline: u64| {
        let last = takers.partition_point(|(begins, _)| *begins < deadline);
        let taker = last.checked_sub(1)?;
        let (begins, call) = takers.remove(taker);
        item.dequeue_span.begins = begins;
        item.open_dequeue = Some(call);
        Some(())
    };
    for (deadline, place) in wanted {
        take(&mut items[place], deadline)?;
    }
    for _ in 0..EMPTIED_MAX {
        let Err((call, _)) = found_empty(&items, empties) else {
            break;
        };
        let span = empties.iter().find(|empty| empty.call == call)?.span;
        let stays = |item: &&mut Item| {
            item.dequeue_span.begins == NEVER && item.enqueue_span.ends < span.ends
        };
        take(items.iter_mut().find(stays)?, span.ends)?;
    }
    Some(items)
}

/// Finds two items such that the first was enqueued before the second but dequeued after it.
fn overtaken(items: &[Item]) -> Option<(Item, Item)> {
    let mut by_end: Vec<u32> = (0..items.len() as u32).collect();
    by_end.sort_unstable_by_key(|&item| items[item as usize].enqueue_span.ends);
    let mut by_begin: Vec<u32> = (0..items.len() as u32).collect();
    by_begin.sort_unstable_by_key(|&item| items[item as usize].enqueue_span.begins);
    let mut enqueued = by_end.iter().map(|&item| items[item as usize]).peekable();
    // Among the items enqueued earlier, the one whose dequeue begins last.
    let mut last: Option<Item> = None;
    for second in by_begin.iter().map(|&item| items[item as usize]) {
        while let Some(first) =
            enqueued.next_if(|first| first.enqueue_span.ends < second.enqueue_span.begins)
        {
            if last.is_none_or(|last| last.dequeue_span.begins < first.dequeue_span.begins) {
                last = Some(first);
            }
        }
        if let Some(first) =
            last.filter(|first| second.dequeue_span.ends < first.dequeue_span.begins)
        {
            return Some((first, second));
        }
    }
    None
}

/// Returns for each empty dequeue an event in its span right after which no item is certainly
/// present. The error is a dequeue without such an event, and the items that cover its span.
fn found_empty(items: &[Item], empties: &[Empty]) -> Result<Vec<u64>, (usize, Vec<Item>)> {
    if empties.is_empty() {
        return Ok(Vec::new());
    }
    let mut certain: Vec<Item> = items
        .iter()
        .filter(|item| item.enqueue_span.ends < item.dequeue_span.begins)
        .copied()
        .collect();
    certain.sort_unstable_by_key(|item| item.enqueue_span.ends);
    // The maximal periods in which the queue is certainly not empty.
    let mut stretches: Vec<(u64, u64)> = Vec::new();
    for item in &certain {
        let (from, to) = (item.enqueue_span.ends, item.dequeue_span.begins);
        match stretches.last_mut() {
            Some((_, end)) if from < *end => *end = to.max(*end),
            _ => stretches.push((from, to)),
        }
    }
    let each = empties.iter().map(|empty| {
        let span = empty.span;
        let begun = stretches.partition_point(|(from, _)| *from <= span.begins);
        let within = begun.checked_sub(1).map(|last| stretches[last].1);
        match within.filter(|end| span.begins < *end) {
            Some(end) if span.ends < end => Err((empty.call, cover(&certain, span))),
            Some(end) => Ok(end),
            None => Ok(span.begins),
        }
    });
    each.collect()
}

/// Greedily selects items whose presence covers `span`. `certain` is sorted by enqueue end.
fn cover(certain: &[Item], span: Span) -> Vec<Item> {
    let mut chosen: Vec<Item> = Vec::new();
    let (mut reached, mut best) = (span.begins, None::<Item>);
    for item in certain {
        if reached > span.ends {
            break;
        }
        if item.enqueue_span.ends > reached {
            chosen.extend(best.take());
            reached = chosen
                .last()
                .map_or(reached, |item| item.dequeue_span.begins);
        }
        if best.is_none_or(|best| best.dequeue_span.begins < item.dequeue_span.begins) {
            best = Some(*item);
        }
    }
    chosen.extend(best.filter(|_| reached <= span.ends));
    chosen
}

#[cfg(test)]
mod tests;
