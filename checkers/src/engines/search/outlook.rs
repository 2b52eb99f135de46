//! Look-ahead (R6) for models that have facts.
//!
//! A configuration cannot be completed if some call must still read a destroyed fact and no
//! remaining call writes it.

use rustc_hash::FxHashMap;

use super::Call;
use super::facts::{Fact, Facts};
use super::window::{Open, Pending, Window};

/// Counts the future reads and writes of each fact as the search moves forward and backward.
#[derive(Debug)]
pub(super) struct Outlook<'p> {
    facts: &'p Facts,
    counts: Vec<Counts>,
    /// For each location, the facts that must still be read and that no future call writes.
    scarce: Vec<Vec<Fact>>,
    /// The open updates that write each fact, as indexes into [`Window::open`].
    open_sources: FxHashMap<Fact, Vec<u32>>,
    /// The number of the latest call of [`Outlook::is_doomed`]. Older marks need no clearing.
    round: u64,
}

/// The calls on one fact.
#[derive(Debug, Clone, Copy, Default)]
struct Counts {
    /// The future calls that must read it.
    finders: i32,
    /// The future and pending calls that must read it.
    unreturned: i32,
    /// The future calls that may write it.
    sources: i32,
    /// The latest rounds in which an unplaced call of the window read it, and wrote it.
    found_in: u64,
    left_in: u64,
}

impl<'p> Outlook<'p> {
    /// Creates the outlook at the start of the history.
    pub(super) fn new(facts: &'p Facts, calls: &[Call], open: &[Open]) -> Self {
        let mut outlook = Outlook {
            facts,
            counts: vec![Counts::default(); facts.places.len()],
            scarce: vec![Vec::new(); facts.places_len()],
            open_sources: FxHashMap::default(),
            round: 0,
        };
        for (place, open) in (0..).zip(open) {
            for &fact in &facts.leaves[open.class as usize] {
                outlook.open_sources.entry(fact).or_default().push(place);
            }
        }
        for &call in calls {
            outlook.shift(call, false, 1);
            outlook.shift(call, true, 1);
        }
        for fact in 0..facts.places.len() as Fact {
            outlook.update_scarce(fact);
        }
        outlook
    }

    /// Passes the invocation or return of a call, forward or backward.
    pub(super) fn pass(&mut self, call: Call, returns: bool, forward: bool) {
        self.shift(call, returns, if forward { -1 } else { 1 });
        let (facts, class) = (self.facts, call.class as usize);
        for &fact in facts.finds[class].iter().chain(&facts.leaves[class]) {
            self.update_scarce(fact);
        }
    }

    fn shift(&mut self, call: Call, returns: bool, by: i32) {
        let class = call.class as usize;
        for &fact in self.facts.finds[class].iter().filter(|_| !call.open) {
            match returns {
                true => self.counts[fact as usize].unreturned += by,
                false => self.counts[fact as usize].finders += by,
            }
        }
        for &fact in self.facts.leaves[class].iter().filter(|_| !returns) {
            self.counts[fact as usize].sources += by;
        }
    }

    /// Updates the fact's membership in `scarce`.
    fn update_scarce(&mut self, fact: Fact) {
        let counts = self.counts[fact as usize];
        let is_scarce = counts.sources == 0 && counts.unreturned > 0;
        let scarce = &mut self.scarce[self.facts.places[fact as usize] as usize];
        match (scarce.iter().position(|other| *other == fact), is_scarce) {
            (None, true) => scarce.push(fact),
            (Some(at), false) => _ = scarce.swap_remove(at),
            _ => {}
        }
    }

    /// Returns whether the call just placed, of `class`, destroyed a needed fact that cannot be
    /// restored. `is_left` tells the unplaced calls, and `is_spare` the indexes into
    /// [`Window::open`] that have unused calls.
    pub(super) fn is_doomed(
        &mut self,
        class: u32,
        window: &Window,
        is_left: impl Fn(&Pending) -> bool,
        is_spare: impl Fn(u32) -> bool,
    ) -> bool {
        let facts = self.facts;
        let left = &facts.leaves[class as usize];
        let rivals = |&fact: &Fact| &self.scarce[facts.places[fact as usize] as usize];
        let mut gone = left.iter().flat_map(rivals).filter(|f| !left.contains(f));
        if gone.clone().next().is_none() {
            return false;
        }
        // One pass over the window serves all facts. There can be as many as pending calls.
        self.round += 1;
        let (round, counts) = (self.round, &mut self.counts);
        let pending = window.updates.iter().chain(&window.observers);
        let pending = pending.filter(|it| is_left(it)).map(|it| it.class as usize);
        for &fact in pending.clone().flat_map(|class| &facts.finds[class]) {
            counts[fact as usize].found_in = round;
        }
        for &fact in pending.flat_map(|class| &facts.leaves[class]) {
            counts[fact as usize].left_in = round;
        }
        gone.any(|fact| {
            let counts = counts[*fact as usize];
            let open = || self.open_sources.get(fact).into_iter().flatten();
            (counts.finders > 0 || counts.found_in == round)
                && counts.left_in != round
                && !open().any(|&place| is_spare(place))
        })
    }
}
