//! A monitor for grow-only sets with full reads.
//!
//! An element that is never removed is present from one *moment* on, in a span `[b, c]`:
//!
//! - `b` is the latest start among its earliest add, the membership tests that missed it, and an
//!   add that reported it as new.
//! - `c` is the earliest end among the membership tests that found it and its completed adds, or
//!   `∞` if there are none.
//!
//! Any time in the span is possible. The earliest add, or the one that reported it as new, takes
//! effect then, and the membership tests are placed close to it.
//!
//! A full read follows the moments of the elements that it shows and precedes all others. So the
//! distinct results must form a chain `S₀ ⊂ S₁ ⊂ …`. The chain defines layers: the elements of
//! `S₀`, the reads of `S₀`, the new elements of `S₁`, the reads of `S₁`, and so on. Elements that
//! no read shows come last. Each layer must precede all later ones, because layers of elements and
//! layers of reads alternate. There are no other constraints.
//!
//! The history is linearizable if and only if:
//!
//! 1. No read shows an element twice, no two adds report the same element as new, and the reads
//!    form a chain.
//! 2. Every element has a nonempty span (`b < c`).
//! 3. No span ends before a span in an earlier layer begins. The span of an element that was never
//!    added begins at `∞`.
//!
//! These conditions are sufficient: go through the layers, and place each member at the latest
//! start among itself and all earlier layers. By 3, that is not after its end.
//!
//! Apart from sorting, the time is linear in the total size of the reads. The algorithm is our own.
//! Jepsen's `set-full` and lattice agreement also rely on reads of a growing set forming a chain.

use histories::Value;
use rustc_hash::FxHashMap;

use super::NEVER;
use crate::Monitored;
use crate::models::{Element, SetOp};
use crate::oracle::Interval;

/// Decides the history of sets that all start with the elements `initial`. `starts_in` tests for
/// those elements. Returns `None` if the history has removals.
pub(crate) fn decide(
    initial: &[Value],
    starts_in: impl Fn(&Element) -> bool,
    history: &[Interval<SetOp>],
) -> Option<Monitored> {
    let removes = |op: &SetOp| matches!(op, SetOp::Remove(_) | SetOp::RemoveFound(_));
    if history.iter().any(|interval| removes(&interval.op)) {
        return None;
    }
    let mut found = match Moments::of(starts_in, history) {
        Ok(moments) => moments.contradiction(initial, history),
        Err(contradiction) => Some(contradiction),
    };
    if let Some(calls) = &mut found {
        calls.sort_unstable();
        calls.dedup();
    }
    Some(found.map_or(Monitored::Linearizable, Monitored::Violated))
}

/// A time bound and the call that sets it. Without a call, the time is the start of an add that
/// need not have completed, the start of the history, or [`NEVER`].
#[derive(Debug, Clone, Copy)]
struct Bound {
    time: u64,
    call: Option<usize>,
}

/// The bounds on the time at which an element enters the set.
#[derive(Debug, Clone, Copy)]
struct Moment {
    after: Bound,
    before: Bound,
    /// The start time of the earliest add.
    added: u64,
    /// The add that reported the element as new.
    new: Option<usize>,
}

impl Moment {
    fn not_before(&mut self, time: u64, call: usize) {
        if self.after.time < time {
            self.after = Bound {
                time,
                call: Some(call),
            };
        }
    }

    fn not_after(&mut self, time: u64, call: usize) {
        if time < self.before.time {
            self.before = Bound {
                time,
                call: Some(call),
            };
        }
    }

    /// Creates the bounds of an initial element, or of one with no known operations.
    fn new(starts_in: bool) -> Self {
        let none = |time| Bound { time, call: None };
        Moment {
            after: none(0),
            before: none(if starts_in { 0 } else { NEVER }),
            added: if starts_in { 0 } else { NEVER },
            new: None,
        }
    }
}

/// A completed full read.
struct Read<'a> {
    call: usize,
    shown: &'a [Value],
    begins: u64,
    ends: u64,
}

/// The history, grouped by element and by set. Time 0 is the start, and all events come later.
struct Moments<'a> {
    elements: FxHashMap<(&'a Value, &'a Value), Moment>,
    reads: FxHashMap<&'a Value, Vec<Read<'a>>>,
}

impl<'a> Moments<'a> {
    /// Computes the bounds of each element separately, or returns conflicting calls.
    fn of(
        starts_in: impl Fn(&Element) -> bool,
        history: &'a [Interval<SetOp>],
    ) -> Result<Self, Vec<usize>> {
        let mut moments = Moments {
            elements: FxHashMap::default(),
            reads: FxHashMap::default(),
        };
        for (call, interval) in history.iter().enumerate() {
            let begins = interval.begins.saturating_add(1);
            let ends = interval.ends.map(|ends| ends.saturating_add(1));
            if let Some(element) = interval.op.element() {
                let starts_in = starts_in(element);
                let moment = moments
                    .elements
                    .entry((&element.set, &element.value))
                    .or_insert_with(|| Moment::new(starts_in));
                moment.learn(call, &interval.op, begins, ends)?;
            } else if let (SetOp::ReadAll(set, shown), Some(ends)) = (&interval.op, ends) {
                if shown.windows(2).any(|pair| pair[0] == pair[1]) {
                    return Err(vec![call]);
                }
                moments.reads.entry(set).or_default().push(Read {
                    call,
                    shown,
                    begins,
                    ends,
                });
            }
        }
        for moment in moments.elements.values_mut() {
            if moment.after.time < moment.added {
                moment.after = Bound {
                    time: moment.added,
                    call: None,
                };
            }
            if moment.after.time > moment.before.time {
                let calls = [moment.after.call, moment.before.call];
                return Err(calls.into_iter().flatten().collect());
            }
        }
        Ok(moments)
    }
}

impl Moment {
    /// Updates the bounds with one call.
    fn learn(
        &mut self,
        call: usize,
        op: &SetOp,
        begins: u64,
        ends: Option<u64>,
    ) -> Result<(), Vec<usize>> {
        match (op, ends) {
            (SetOp::Add(_) | SetOp::AddNew(_), None) => self.added = self.added.min(begins),
            (SetOp::Add(_), Some(ends)) => {
                self.added = self.added.min(begins);
                self.not_after(ends, call);
            }
            (SetOp::AddNew(_), Some(ends)) => {
                self.added = self.added.min(begins);
                self.not_after(ends, call);
                self.not_before(begins, call);
                if let Some(other) = self.new.replace(call) {
                    return Err(vec![other, call]);
                }
            }
            (SetOp::Contains(_, false), Some(_)) => self.not_before(begins, call),
            (SetOp::Contains(_, true), Some(ends)) => self.not_after(ends, call),
            _ => {}
        }
        Ok(())
    }
}

/// An element or a read in a layer.
#[derive(Clone, Copy)]
struct Node {
    after: Bound,
    before: Bound,
    /// For an element, a read that shows it but no element of a later layer.
    link: Option<usize>,
    is_element: bool,
}

impl Moments<'_> {
    /// Returns conflicting calls, if there are any.
    fn contradiction(&self, initial: &[Value], history: &[Interval<SetOp>]) -> Option<Vec<usize>> {
        let mut unseen: FxHashMap<&Value, Vec<(&Value, Moment)>> = FxHashMap::default();
        for ((set, value), moment) in &self.elements {
            unseen.entry(set).or_default().push((value, *moment));
        }
        let no_entries = Vec::new();
        let mut sets: Vec<(&Value, &Vec<Read<'_>>)> = self
            .reads
            .iter()
            .map(|(set, reads)| (*set, reads))
            .collect();
        // Check the sets in the order of their first reads.
        sets.sort_unstable_by_key(|(_, reads)| reads.first().map(|read| history[read.call].begins));
        sets.into_iter().find_map(|(set, reads)| {
            let moments_of_set = unseen.get(set).unwrap_or(&no_entries);
            Layers::of(initial, moments_of_set, reads).map_or_else(Some, |layers| layers.missed())
        })
    }
}

/// The elements and reads of one set, in layers that must take effect in order.
struct Layers {
    layers: Vec<Vec<Node>>,
}

impl Layers {
    /// Builds the layers, or returns two reads such that neither contains the other.
    fn of(
        initial: &[Value],
        moments_of_set: &[(&Value, Moment)],
        reads: &[Read<'_>],
    ) -> Result<Self, Vec<usize>> {
        let start = initial.iter();
        let mut unseen: FxHashMap<&Value, Moment> =
            start.map(|value| (value, Moment::new(true))).collect();
        unseen.extend(moments_of_set.iter().copied());
        let mut order: Vec<&Read<'_>> = reads.iter().collect();
        order.sort_by_key(|read| read.shown.len());
        let mut seen: rustc_hash::FxHashSet<&Value> = rustc_hash::FxHashSet::default();
        let mut layers = Vec::new();
        let mut last: Option<&Read<'_>> = None;
        for read in order {
            let known = read
                .shown
                .iter()
                .filter(|value| seen.contains(value))
                .count();
            if let Some(last) = last.filter(|_| known < seen.len()) {
                return Err(vec![last.call, read.call]);
            }
            let mut elements = Vec::new();
            for value in read.shown.iter().filter(|value| !seen.contains(value)) {
                let moment = unseen.remove(value).unwrap_or_else(|| {
                    let never = Bound {
                        time: NEVER,
                        call: None,
                    };
                    Moment {
                        after: never,
                        ..Moment::new(false)
                    }
                });
                elements.push(Node {
                    after: moment.after,
                    before: moment.before,
                    link: Some(read.call),
                    is_element: true,
                });
            }
            seen.extend(read.shown);
            let bound = |time| Bound {
                time,
                call: Some(read.call),
            };
            let node = Node {
                after: bound(read.begins),
                before: bound(read.ends),
                link: None,
                is_element: false,
            };
            match layers.last_mut() {
                Some(reads) if elements.is_empty() && last.is_some() => Vec::push(reads, node),
                _ => layers.extend([elements, vec![node]]),
            }
            last = Some(read);
        }
        // No layer follows these elements, so their start times need no evidence.
        layers.push(
            unseen
                .into_values()
                .map(|moment| Node {
                    after: moment.after,
                    before: moment.before,
                    link: None,
                    is_element: true,
                })
                .collect(),
        );
        Ok(Layers { layers })
    }

    /// Finds a node that ends before a node of an earlier layer begins. Returns the calls that set
    /// those bounds and force that order.
    fn missed(&self) -> Option<Vec<usize>> {
        let mut latest: Option<Node> = None;
        for layer in &self.layers {
            let first = layer.iter().min_by_key(|node| node.before.time);
            if let (Some(earlier), Some(later)) = (latest, first)
                && earlier.after.time > later.before.time
            {
                let link = earlier.link.filter(|_| later.is_element);
                let calls = [earlier.after.call, link, later.before.call];
                return Some(calls.into_iter().flatten().collect());
            }
            let last = layer.iter().max_by_key(|node| node.after.time);
            if let Some(node) = last
                && latest.is_none_or(|latest| latest.after.time < node.after.time)
            {
                latest = Some(*node);
            }
        }
        None
    }
}

#[cfg(test)]
mod tests;
