//! Builds the linearization of a conflict-free queue history, following the parent module's proof.

use std::cmp::Reverse;
use std::collections::BinaryHeap;

use super::{Empty, Item};
use crate::monitors::{NEVER, Span};

/// The sort key of an operation: its period between empty dequeues, the event that it follows, its
/// kind, and the position of its item in the queue order.
type Place = (usize, u64, Kind, usize);

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Kind {
    Enqueue,
    Dequeue,
    Empty,
}

/// Returns a linearization. Each empty dequeue takes effect right after its event in `points`, when
/// no item is certainly present.
pub(super) fn order(items: &[Item], empties: &[Empty], points: &[u64]) -> Option<Vec<usize>> {
    let mut ends = points.to_vec();
    ends.sort_unstable();
    ends.dedup();
    // An item belongs to the first period that ends after both of its operations have begun.
    let part = |item: &Item| {
        let begun = item.enqueue_span.begins.max(item.dequeue_span.begins);
        ends.partition_point(|end| *end < begun)
    };
    let mut queue_order = queue_order(items)?;
    queue_order.sort_by_key(|&item| part(&items[item]));
    let mut placed: Vec<(Place, usize)> = Vec::new();
    let (mut came, mut left) = (0, 0);
    for (turn, item) in queue_order.into_iter().map(|item| &items[item]).enumerate() {
        let part = part(item);
        let begins = part.checked_sub(1).map_or(0, |before| ends[before]);
        came = item.enqueue_span.begins.max(begins).max(came);
        left = item.dequeue_span.begins.max(came).max(left);
        let enqueue = (part, came, Kind::Enqueue, turn);
        placed.extend(item.enqueue.map(|call| (enqueue, call)));
        let dequeue = (part, left, Kind::Dequeue, turn);
        let call = item.dequeue.or(item.open_dequeue);
        placed.extend(call.filter(|_| left != NEVER).map(|call| (dequeue, call)));
    }
    for (empty, point) in empties.iter().zip(points) {
        let part = ends.partition_point(|end| end < point);
        placed.push(((part, *point, Kind::Empty, 0), empty.call));
    }
    placed.sort_unstable();
    Some(placed.into_iter().map(|(_, call)| call).collect())
}

/// Orders the items consistently with the real-time order of both their enqueues and dequeues.
fn queue_order(items: &[Item]) -> Option<Vec<usize>> {
    let mut sides = [
        Side::of(items.iter().map(|item| item.enqueue_span)),
        Side::of(items.iter().map(|item| item.dequeue_span)),
    ];
    let mut queue_order = Vec::with_capacity(items.len());
    let mut placed = vec![false; items.len()];
    let mut may_be_next = vec![0; items.len()];
    let mut next = BinaryHeap::new();
    while queue_order.len() < items.len() {
        for side in &mut sides {
            side.pass(&placed, |item| {
                may_be_next[item] += 1;
                if may_be_next[item] == 2 {
                    next.push(Reverse((items[item].dequeue_span.ends, item)));
                }
            });
        }
        let Reverse((_, item)) = next.pop()?;
        placed[item] = true;
        queue_order.push(item);
    }
    Some(queue_order)
}

/// Either the enqueues or the dequeues.
struct Side {
    spans: Vec<Span>,
    by_begin: Vec<usize>,
    by_end: Vec<usize>,
    begun: usize,
    ended: usize,
}

impl Side {
    fn of(spans: impl Iterator<Item = Span>) -> Self {
        let spans: Vec<Span> = spans.collect();
        let by = |time: fn(&Span) -> u64| {
            let mut sorted: Vec<usize> = (0..spans.len()).collect();
            sorted.sort_by_key(|&item| time(&spans[item]));
            sorted
        };
        Side {
            by_begin: by(|span| span.begins),
            by_end: by(|span| span.ends),
            spans,
            begun: 0,
            ended: 0,
        }
    }

    /// Calls `visit` once for each item that begins no later than the first unplaced item ends.
    fn pass(&mut self, placed: &[bool], mut visit: impl FnMut(usize)) {
        while self
            .by_end
            .get(self.ended)
            .is_some_and(|&item| placed[item])
        {
            self.ended += 1;
        }
        let first = self.by_end.get(self.ended);
        let first = first.map_or(NEVER, |&item| self.spans[item].ends);
        while let Some(&item) = self.by_begin.get(self.begun)
            && self.spans[item].begins <= first
        {
            visit(item);
            self.begun += 1;
        }
    }
}
