//! Look-ahead (R6) for models whose state maps locations to values (`checker.md` section 2).
//!
//! A *fact* is a value at a location. Writing another value there destroys the fact until a later
//! call writes it again. A configuration cannot be completed if some call must still read a
//! destroyed fact and no remaining call writes it.

use std::sync::Arc;

use histories::Value;
use rustc_hash::FxHashMap;

use super::Timeline;
use super::under_way::UnderWay;
use crate::Model;

/// The ID of a `(location, value)` pair.
type Fact = u32;

/// The facts of a history, by class of operations.
#[derive(Debug)]
pub(crate) struct Facts {
    /// The facts that each class reads.
    finds: Vec<Vec<Fact>>,
    /// The facts that each class writes.
    leaves: Vec<Vec<Fact>>,
    /// The location of each fact.
    places: Vec<u32>,
}

impl Facts {
    /// Collects the facts. Returns `None` unless the model has a `touches` hint for every class.
    pub(crate) fn of<M: Model>(model: &M, classes: &[M::Op]) -> Option<Self> {
        let mut places: FxHashMap<Value, u32> = FxHashMap::default();
        let mut numbers: FxHashMap<(u32, Value), Fact> = FxHashMap::default();
        let mut facts = Facts {
            finds: Vec::with_capacity(classes.len()),
            leaves: Vec::with_capacity(classes.len()),
            places: Vec::new(),
        };
        for op in classes {
            let touches = model.touches(op)?;
            let mut number = |(place, value): (Value, Value)| {
                let next = places.len() as u32;
                let place = *places.entry(place).or_insert(next);
                *numbers.entry((place, value)).or_insert_with(|| {
                    facts.places.push(place);
                    facts.places.len() as Fact - 1
                })
            };
            let finds = touches.finds.into_iter().map(&mut number).collect();
            let leaves = touches.leaves.into_iter().map(&mut number).collect();
            facts.finds.push(finds);
            facts.leaves.push(leaves);
        }
        Some(facts)
    }

    fn leaves(&self, class: u32, fact: Fact) -> bool {
        self.leaves[class as usize].contains(&fact)
    }

    fn finds(&self, class: u32, fact: Fact) -> bool {
        self.finds[class as usize].contains(&fact)
    }
}

/// A stale read is reported only if its fact has at most this many writers.
const SOURCES_NAMED_MAX: usize = 16;

/// Finds a stale read of a fact. Returns the overwriter, the reader and the fact's writers.
///
/// The overwriter wrote another value to the location, strictly after those writers and strictly
/// before the reader. These calls contradict each other even if all others are open.
pub(crate) fn stale(timeline: &Timeline) -> Option<Vec<u32>> {
    let facts = timeline.facts.as_ref()?;
    let spans = spans(timeline);
    let mut sources: Vec<Vec<u32>> = vec![Vec::new(); facts.places.len()];
    let places = facts.places.iter().max().map_or(0, |last| last + 1);
    // For each location, the return times of its writes in order. Each is paired with the most
    // recently invoked write that had returned by then.
    let mut left: Vec<Vec<(u32, u32)>> = vec![Vec::new(); places as usize];
    for (call, of) in (0..).zip(&timeline.calls) {
        for &fact in &facts.leaves[of.class as usize] {
            sources[fact as usize].push(call);
            let place = facts.places[fact as usize] as usize;
            left[place].push((spans[call as usize].1, call));
        }
    }
    for left in &mut left {
        left.sort_unstable();
        let mut last = 0;
        for (at, (_, call)) in left.iter_mut().enumerate() {
            if at > 0 && spans[last as usize].0 > spans[*call as usize].0 {
                *call = last;
            }
            last = *call;
        }
    }
    (0..).zip(&timeline.calls).find_map(|(call, of)| {
        let (begins, ends) = spans[call as usize];
        let found = facts.finds[of.class as usize].iter().copied();
        let mut found = found.filter(|_| !of.open);
        found.find_map(|fact| {
            let left = &left[facts.places[fact as usize] as usize];
            let before = left.partition_point(|(ended, _)| *ended < begins);
            let overwriter = left[before.checked_sub(1)?].1;
            let sources = &sources[fact as usize];
            // `sources` is in invocation order.
            let begun = sources.partition_point(|&source| spans[source as usize].0 < ends);
            let sources = &sources[..begun];
            let limit = spans[overwriter as usize].0;
            let over = |&source: &u32| spans[source as usize].1 < limit;
            if sources.len() > SOURCES_NAMED_MAX || !sources.iter().all(over) {
                return None;
            }
            Some([&[overwriter, call], sources].concat())
        })
    })
}

/// Returns the invocation and return position of each call. Open calls return at `u32::MAX`.
fn spans(timeline: &Timeline) -> Vec<(u32, u32)> {
    let mut spans = vec![(0, u32::MAX); timeline.calls.len()];
    for (position, moment) in (0..).zip(&timeline.moments) {
        match moment.returns {
            true => spans[moment.call as usize].1 = position,
            false => spans[moment.call as usize].0 = position,
        }
    }
    spans
}

/// Counts the future reads and writes of each fact as the search moves forward and backward.
#[derive(Debug)]
pub(super) struct Outlook {
    facts: Arc<Facts>,
    /// For each fact, how many future calls must read it. `sources` counts those that may write it.
    finders: Vec<u32>,
    sources: Vec<u32>,
    /// For each fact, how many pending calls must read it.
    found_now: Vec<u32>,
    /// For each location, the facts that must still be read and that no future call writes.
    scarce: Vec<Vec<Fact>>,
}

impl Outlook {
    /// Creates the outlook at the start of the history from the `(class, open)` pair of each call.
    pub(super) fn new(facts: &Arc<Facts>, calls: impl Iterator<Item = (u32, bool)>) -> Self {
        let count = facts.places.len();
        let places = facts.places.iter().max().map_or(0, |last| last + 1);
        let mut outlook = Outlook {
            facts: Arc::clone(facts),
            finders: vec![0; count],
            sources: vec![0; count],
            found_now: vec![0; count],
            scarce: vec![Vec::new(); places as usize],
        };
        for (class, open) in calls {
            outlook.shift_ahead(class, open, 1);
        }
        for fact in 0..count as Fact {
            outlook.update_scarce(fact);
        }
        outlook
    }

    fn shift_ahead(&mut self, class: u32, open: bool, by: i32) {
        let shift = |number: &mut u32| *number = number.wrapping_add_signed(by);
        for &fact in &self.facts.leaves[class as usize] {
            shift(&mut self.sources[fact as usize]);
        }
        if !open {
            for &fact in &self.facts.finds[class as usize] {
                shift(&mut self.finders[fact as usize]);
            }
        }
    }

    /// Applies an invocation, or undoes it if `forward` is false.
    pub(super) fn begin(&mut self, class: u32, open: bool, forward: bool) {
        let by = if forward { 1 } else { -1 };
        self.shift_ahead(class, open, -by);
        self.shift_found_now(class, if open { 0 } else { by });
    }

    /// Applies a return, or undoes it if `forward` is false.
    pub(super) fn end(&mut self, class: u32, forward: bool) {
        self.shift_found_now(class, if forward { -1 } else { 1 });
    }

    fn shift_found_now(&mut self, class: u32, by: i32) {
        let facts = Arc::clone(&self.facts);
        let (finds, leaves) = (&facts.finds[class as usize], &facts.leaves[class as usize]);
        for &fact in finds {
            let found = &mut self.found_now[fact as usize];
            *found = found.wrapping_add_signed(by);
        }
        for &fact in finds.iter().chain(leaves) {
            self.update_scarce(fact);
        }
    }

    /// Updates the fact's membership in `scarce`.
    fn update_scarce(&mut self, fact: Fact) {
        let at = fact as usize;
        let is_scarce = self.sources[at] == 0 && self.finders[at] + self.found_now[at] > 0;
        let scarce = &mut self.scarce[self.facts.places[at] as usize];
        match (scarce.iter().position(|other| *other == fact), is_scarce) {
            (None, true) => scarce.push(fact),
            (Some(place), false) => _ = scarce.swap_remove(place),
            _ => {}
        }
    }

    /// Returns whether the call just placed, of `class`, destroyed a needed fact that cannot be
    /// restored. `is_placed` tests a slot, and `has_open` tests a class for unused open calls.
    pub(super) fn is_doomed(
        &self,
        class: u32,
        under_way: &UnderWay,
        is_placed: impl Fn(u32) -> bool,
        has_open: impl Fn(u32) -> bool,
    ) -> bool {
        let facts = &self.facts;
        let left = &facts.leaves[class as usize];
        let places = left.iter().map(|&fact| facts.places[fact as usize]);
        places.into_iter().any(|place| {
            let gone = self.scarce[place as usize].iter().copied();
            gone.filter(|fact| !left.contains(fact)).any(|fact| {
                let is_left = |slot: u32| !is_placed(slot);
                let both = under_way.updates.iter().chain(&under_way.observers);
                let is_needed = self.finders[fact as usize] > 0
                    || both
                        .into_iter()
                        .any(|call| is_left(call.slot) && facts.finds(call.class, fact));
                let can_restore = || {
                    let mut updates = under_way.updates.iter();
                    let mut open = under_way.open.iter();
                    updates.any(|call| !is_placed(call.slot) && facts.leaves(call.class, fact))
                        || open.any(|open| facts.leaves(open.class, fact) && has_open(open.class))
                };
                is_needed && !can_restore()
            })
        })
    }
}
