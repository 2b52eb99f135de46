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

use std::cmp::Ordering;

use histories::Value;
use rustc_hash::{FxHashMap, FxHashSet};

use super::{NEVER, sorted, violated};
use crate::model::{Interval, Monitored};
use crate::models::{Element, SetOp};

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
    let mut places = Vec::with_capacity(history.len());
    let checked = by_set(starts_in, history).and_then(|sets| {
        let mut sets = sets.into_iter();
        sets.try_for_each(|set| set.check(initial, history, &mut places))
    });
    places.sort_unstable();
    let order = places.into_iter().map(|(.., call)| call).collect();
    Some(checked.map_or_else(violated, |()| Monitored::Ordered(order)))
}

/// Where a call takes effect: its time, its layer, its order relative to the layer's moment, and the call.
type Place = (u64, usize, Ordering, usize);

/// The layer of the elements that no read shows.
const UNSEEN: usize = usize::MAX;

/// The error is calls that contradict each other.
type Checked<T = ()> = Result<T, Vec<usize>>;

/// A time bound and the call that sets it. Time 0 is the start, and all events come later. Without
/// a call, the time is 0, [`NEVER`], or the start of an add that need not have completed.
type Bound = (u64, Option<usize>);

/// The bounds on the time at which something takes effect.
#[derive(Debug, Clone, Copy)]
struct Span {
    after: Bound,
    before: Bound,
}

impl Span {
    const ANY: Span = Span {
        after: (0, None),
        before: (NEVER, None),
    };

    /// Returns the later start and the earlier end.
    fn and(self, other: Span) -> Span {
        Span {
            after: self.after.max(other.after),
            before: self.before.min(other.before),
        }
    }
}

/// What is known about the time at which an element enters the set.
#[derive(Debug, Clone, Copy)]
struct Moment {
    /// The bounds from completed calls.
    observed: Span,
    /// The start time of the earliest add.
    added: u64,
    /// The add that reported the element as new.
    new: Option<usize>,
    /// The number of its layer.
    layer: usize,
}

impl Moment {
    /// Creates the bounds of an initial element, or of one with no known operations.
    fn new(starts_in: bool) -> Self {
        let added = if starts_in { 0 } else { NEVER };
        let mut observed = Span::ANY;
        observed.before = (added, None);
        Moment {
            observed,
            added,
            new: None,
            layer: UNSEEN,
        }
    }

    /// Updates the bounds with one call, whose span is `own`.
    fn learn(&mut self, op: &SetOp, own: Span) -> Checked {
        if matches!(op, SetOp::Add(_) | SetOp::AddNew(_)) {
            self.added = self.added.min(own.after.0);
        }
        let Some(call) = own.before.1 else {
            return Ok(());
        };
        let both = self.observed.and(own);
        match op {
            SetOp::Add(_) | SetOp::Contains(_, true) => self.observed.before = both.before,
            SetOp::Contains(_, false) => self.observed.after = both.after,
            SetOp::AddNew(_) => match self.new.replace(call) {
                Some(other) => return Err(vec![other, call]),
                None => self.observed = both,
            },
            _ => {}
        }
        Ok(())
    }

    fn span(&self) -> Span {
        let after = self.observed.after.max((self.added, None));
        Span {
            after,
            ..self.observed
        }
    }
}

/// A completed full read.
struct Read<'a> {
    call: usize,
    shown: &'a [Value],
    span: Span,
}

/// The operations on one set.
#[derive(Default)]
struct SetOps<'a> {
    moments: FxHashMap<&'a Value, Moment>,
    reads: Vec<Read<'a>>,
    /// The calls on single elements.
    calls: Vec<(usize, &'a Value)>,
}

/// Groups the history by set, in the order of their first reads.
fn by_set(
    starts_in: impl Fn(&Element) -> bool,
    history: &[Interval<SetOp>],
) -> Checked<Vec<SetOps<'_>>> {
    let mut sets: FxHashMap<&Value, SetOps<'_>> = FxHashMap::default();
    for (call, interval) in history.iter().enumerate() {
        let bound = |time: u64| (time.saturating_add(1), Some(call));
        let span = Span {
            after: bound(interval.begins),
            before: interval.ends.map_or(Span::ANY.before, bound),
        };
        if let Some(element) = interval.op.element() {
            let set = sets.entry(&element.set).or_default();
            set.calls.push((call, &element.value));
            let moment = set.moments.entry(&element.value);
            let moment = moment.or_insert_with(|| Moment::new(starts_in(element)));
            moment.learn(&interval.op, span)?;
        } else if let (SetOp::ReadAll(set, shown), Some(_)) = (&interval.op, interval.ends) {
            if shown.windows(2).any(|pair| pair[0] == pair[1]) {
                return Err(vec![call]);
            }
            let reads = &mut sets.entry(set).or_default().reads;
            reads.push(Read { call, shown, span });
        }
    }
    let first_read = |set: &SetOps<'_>| set.reads.first().map(|read| read.span.after);
    Ok(sorted(sets.into_values(), first_read))
}

/// Elements or reads that must take effect after all earlier layers.
struct Layer {
    /// The latest start and the earliest end among the members.
    span: Span,
    /// For elements, a read that shows them but no element of a later layer.
    link: Option<usize>,
    /// The reads, if it has no elements.
    reads: Vec<usize>,
}

impl Layer {
    fn of_elements(moments: impl Iterator<Item = Moment>, link: Option<usize>) -> Self {
        let spans = moments.map(|moment| moment.span());
        Layer {
            span: spans.fold(Span::ANY, Span::and),
            link,
            reads: Vec::new(),
        }
    }
}

impl<'a> SetOps<'a> {
    /// Checks that every element has a span, and that no layer ends before an earlier one begins.
    /// Adds the place of each call that takes effect to `places`.
    fn check(
        mut self,
        initial: &'a [Value],
        history: &[Interval<SetOp>],
        places: &mut Vec<Place>,
    ) -> Checked {
        for Span { after, before } in self.moments.values().map(Moment::span) {
            if after.0 > before.0 {
                return Err(after.1.into_iter().chain(before.1).collect());
            }
        }
        let (mut after, mut link) = (Span::ANY.after, None);
        let begins = |call: usize| history[call].begins.saturating_add(1);
        // The latest start among the layers before each.
        let mut starts = Vec::new();
        for (number, layer) in self.layers(initial)?.into_iter().enumerate() {
            starts.push(after.0);
            let place = |&call: &usize| (after.0.max(begins(call)), number, Ordering::Equal, call);
            places.extend(layer.reads.iter().map(place));
            if after.0 > layer.span.before.0 {
                let link = link.filter(|_| layer.reads.is_empty());
                let calls = [after.1, link, layer.span.before.1];
                return Err(calls.into_iter().flatten().collect());
            }
            if after.0 < layer.span.after.0 {
                (after, link) = (layer.span.after, layer.link);
            }
        }
        for (call, value) in self.calls {
            let (moment, Interval { op, ends, .. }) = (&self.moments[value], &history[call]);
            let layer = moment.layer.min(starts.len() - 1);
            let time = moment.span().after.0.max(starts[layer]);
            let is_first = moment
                .new
                .map_or(begins(call) == moment.added, |new| new == call);
            places.push(match op {
                SetOp::Add(_) | SetOp::AddNew(_) if is_first => {
                    (time, layer, Ordering::Equal, call)
                }
                _ if ends.is_none() => continue,
                SetOp::Contains(_, false) => (begins(call), layer, Ordering::Less, call),
                _ => (time.max(begins(call)), layer, Ordering::Greater, call),
            });
        }
        Ok(())
    }

    /// Builds the layers, or returns two reads such that neither contains the other.
    fn layers(&mut self, initial: &'a [Value]) -> Checked<Vec<Layer>> {
        let (moments, reads) = (&mut self.moments, std::mem::take(&mut self.reads));
        for value in initial {
            moments.entry(value).or_insert(Moment::new(true));
        }
        let mut seen: FxHashSet<&Value> = FxHashSet::default();
        let mut layers: Vec<Layer> = Vec::new();
        let mut last = None;
        for Read { call, shown, span } in sorted(reads, |read| read.shown.len()) {
            let new: Vec<&Value> = shown.iter().filter(|value| seen.insert(value)).collect();
            if let Some(last) = last.replace(call).filter(|_| shown.len() < seen.len()) {
                return Err(vec![last, call]);
            }
            if let Some(reads) = layers.last_mut().filter(|_| new.is_empty()) {
                reads.span = reads.span.and(span);
                reads.reads.push(call);
                continue;
            }
            let layer = layers.len();
            let moment = |value| {
                let moment = moments.entry(value).or_insert(Moment::new(false));
                moment.layer = layer;
                *moment
            };
            layers.push(Layer::of_elements(new.into_iter().map(moment), Some(call)));
            layers.push(Layer {
                span,
                link: None,
                reads: vec![call],
            });
        }
        // No layer follows these elements, so their start times need no evidence.
        let unseen = moments.values().filter(|it| it.layer == UNSEEN);
        layers.push(Layer::of_elements(unseen.copied(), None));
        Ok(layers)
    }
}

#[cfg(test)]
mod tests;
