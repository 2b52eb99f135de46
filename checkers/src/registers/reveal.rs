//! Builds a register view of a sequence with appends, whose states reveal how they were produced.
//!
//! Suppose that a read returns `abc`, `c` was appended once, and `abc` was never written whole.
//! Then that append observed `ab`. It acts as a compare-and-set from `ab` to `abc`, and `ab` must
//! have occurred too. [`view`] traces every observed state back in this way, and maps each
//! operation to an access to a register of numbered states.
//!
//! The view is exact unless it says otherwise. A state is *required* if a completed operation
//! observed it, or if an append or open swap that a required state depends on did. Every required
//! state occurs in every linearization, so one of its *sources* produced it: the start, a write of
//! exactly that state, or an append of a suffix to the remaining prefix. An append counts as a
//! source unless it is ruled out, so a non-source certainly did not produce the state. The view
//! exists only if each required state has no append among its sources, or one append as its only
//! source. Then:
//!
//! - Such an append observed the prefix in every linearization, so it is a compare-and-set. If it
//!   is the source of two required states, the history is not linearizable. Neither is the view,
//!   because nothing writes the second state.
//! - Any other append produces a state that is not required, and that no operation may have
//!   observed or names in a mismatch (but see below). So it is a write of a fresh value. Until the
//!   next overwrite only mismatches and more such appends can follow, and it blocks them in neither
//!   history.
//! - For the same reason, a write of a state that no operation names is a write of a fresh value.
//! - All other operations act on the state's number as they do on the state.
//!
//! By induction over its steps, a linearization of either history is one of the other. The register
//! holds the state's number, or a fresh value if an unneeded append or write produced the state.
//!
//! An open swap or a mismatch may name a state that is not required but that an append may have
//! produced. The view then turns the swap into a write, and the mismatch into a mismatch with a
//! value that never occurs. Both changes only relax the operation. A linearization of the history
//! is still one of the view, but the view may have others ([`RegisterView::allows_more`]).
//!
//! The view looks ahead ([`RegisterView::looks_ahead`]). A prefix or a weakened history requires
//! fewer states, so its view must be rebuilt. The new view is exact again, unless a state that an
//! open swap or a mismatch names is no longer required.

use std::hash::{Hash, Hasher};

use rustc_hash::{FxHashMap, FxHashSet};

use super::{Access, RegisterView};

#[cfg(test)]
mod tests;

/// The maximum number of symbols to process before giving up on the view.
const SYMBOLS_MAX: u64 = 1 << 31;
/// An odd number, so that it has an inverse modulo 2^64.
const BASE: u64 = 0x9e37_79b9_7f4a_7c15;
const BASE_INVERSE: u64 = inverse(BASE);
const BASE_SQUARED: u64 = BASE.wrapping_mul(BASE);
const BASE_CUBED: u64 = BASE_SQUARED.wrapping_mul(BASE);

/// A sequence, or `None` if the value is absent.
pub(crate) type State<'a, T> = Option<&'a [T]>;

/// An operation's effect on the state.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) enum Step<'a, T> {
    /// Reads this state.
    Find(State<'a, T>),
    /// Writes this state unconditionally.
    Leave(State<'a, T>),
    /// Appends these symbols, treating an absent value as empty.
    Append(&'a [T]),
    /// Reads the first state and writes the second.
    Swap(State<'a, T>, State<'a, T>),
    /// Observes any other state, and changes nothing.
    Miss(State<'a, T>),
}

/// An element of a sequence.
pub(crate) trait Symbol: Copy + Eq + Hash + Into<u64> {}
impl<T: Copy + Eq + Hash + Into<u64>> Symbol for T {}

/// Builds the register view of a sequence that starts as `start`. Each step is paired with whether
/// its operation is open.
///
/// Returns `None` if a required state has ambiguous sources (see the module docs), if an append is
/// empty, or if the work limit is reached.
pub(crate) fn view<'a, T: Symbol>(
    start: State<'a, T>,
    steps: impl Iterator<Item = (Step<'a, T>, bool)> + Clone,
) -> Option<RegisterView> {
    view_without(start, steps, None)
}

/// A precondition of the view. Tests disable each one to show that it is needed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Condition {
    /// If an append is a source of a required state, it is the only source.
    OneSource,
    /// If an append produced just its own symbols, it is known whether it saw absent or empty.
    NothingOrEmpty,
    /// No append can have produced a state that a mismatch or an open swap names.
    NamedIsClear,
}

fn view_without<'a, T: Symbol>(
    start: State<'a, T>,
    steps: impl Iterator<Item = (Step<'a, T>, bool)> + Clone,
    without: Option<Condition>,
) -> Option<RegisterView> {
    let mut sources = Sources::of(start, steps.clone())?;
    sources.require_all(steps.clone(), without)?;
    let mut relaxed = FxHashSet::default();
    for (place, (step, is_open)) in (0_u32..).zip(steps.clone()) {
        let named = match step {
            Step::Miss(state) if !is_open => state,
            Step::Swap(state, _) if is_open => state,
            _ => continue,
        };
        if !sources.is_unambiguous(named)? && without != Some(Condition::NamedIsClear) {
            relaxed.insert(place);
        }
    }
    Some(sources.accesses(steps, &relaxed))
}

/// A sequence with its rolling hash, a polynomial in [`BASE`]. Removing a suffix updates the hash
/// in time proportional to the length of the suffix.
#[derive(Debug, Clone, Copy)]
struct Name<'a, T> {
    hash: u64,
    /// Whether the value is absent.
    is_absent: bool,
    symbols: &'a [T],
}

impl<T: Symbol> PartialEq for Name<'_, T> {
    fn eq(&self, other: &Self) -> bool {
        self.hash == other.hash
            && self.is_absent == other.is_absent
            && self.symbols == other.symbols
    }
}

impl<T: Symbol> Eq for Name<'_, T> {}

impl<T: Symbol> Hash for Name<'_, T> {
    fn hash<H: Hasher>(&self, state: &mut H) {
        state.write_u64(self.hash ^ u64::from(self.is_absent));
    }
}

impl<'a, T: Symbol> Name<'a, T> {
    fn of(state: State<'a, T>) -> Self {
        let symbols = state.unwrap_or_default();
        Name {
            hash: hash(symbols),
            is_absent: state.is_none(),
            symbols,
        }
    }

    /// Returns the sequence without its last `count` symbols.
    fn without_last(&self, count: usize) -> Self {
        let (rest, last) = self.symbols.split_at(self.symbols.len() - count);
        let hash = last.iter().rev().fold(self.hash, |hash, &symbol| {
            hash.wrapping_sub(digit(symbol)).wrapping_mul(BASE_INVERSE)
        });
        Name {
            hash,
            is_absent: false,
            symbols: rest,
        }
    }
}

fn hash<T: Symbol>(symbols: &[T]) -> u64 {
    // Four at a time, so that one multiplication need not wait for the other.
    let (fours, rest) = symbols.as_chunks::<4>();
    let hash = fours.iter().fold(0_u64, |hash, four| {
        let [a, b, c, d] = four.map(digit);
        let [a, b] = [a.wrapping_mul(BASE_CUBED), b.wrapping_mul(BASE_SQUARED)];
        let four = a
            .wrapping_add(b)
            .wrapping_add(c.wrapping_mul(BASE))
            .wrapping_add(d);
        hash.wrapping_mul(BASE_SQUARED.wrapping_mul(BASE_SQUARED))
            .wrapping_add(four)
    });
    rest.iter().fold(hash, |hash, &symbol| {
        hash.wrapping_mul(BASE).wrapping_add(digit(symbol))
    })
}

/// Maps a symbol to a nonzero digit, so that the length of a sequence affects its hash.
fn digit<T: Symbol>(symbol: T) -> u64 {
    let symbol: u64 = symbol.into();
    symbol.wrapping_add(1)
}

/// The inverse modulo 2^64, by Newton's iteration: each step doubles the number of right bits.
const fn inverse(odd: u64) -> u64 {
    let mut inverse = odd;
    let mut step = 0;
    while step < 6 {
        inverse = inverse.wrapping_mul(2_u64.wrapping_sub(odd.wrapping_mul(inverse)));
        step += 1;
    }
    inverse
}

/// A state that an operation names or that is required.
#[derive(Debug, Clone, Copy, Default)]
struct Named {
    required: bool,
    /// Whether an operation may have observed the state or names it in a mismatch.
    seen: bool,
    /// The number of sources that are not appends.
    plain: u32,
    /// The step index of the last such source, if it is an open swap.
    swap: Option<u32>,
}

/// The appends of one sequence of symbols.
#[derive(Debug, Clone, Copy)]
struct Token {
    /// The step index of one of these appends.
    step: u32,
    count: u32,
}

/// The possible sources of each state.
struct Sources<'a, T> {
    numbers: FxHashMap<Name<'a, T>, u32>,
    names: Vec<Name<'a, T>>,
    named: Vec<Named>,
    /// The state that each step names: the expected state for a swap, and 0 for an append.
    first: Vec<u32>,
    tokens: FxHashMap<&'a [T], Token>,
    /// The distinct token lengths.
    lengths: Vec<usize>,
    /// The states before and after each needed append, by step index.
    needed: FxHashMap<u32, (u32, u32)>,
    /// Whether the value can be absent. `can_be_empty` says whether it can be the empty sequence.
    can_be_absent: bool,
    can_be_empty: bool,
    symbols_left: u64,
    /// Cached results of `is_possible`.
    possible: FxHashMap<Name<'a, T>, bool>,
}

impl<'a, T: Symbol> Sources<'a, T> {
    fn of(start: State<'a, T>, steps: impl Iterator<Item = (Step<'a, T>, bool)>) -> Option<Self> {
        let mut sources = Sources {
            numbers: FxHashMap::default(),
            names: Vec::new(),
            named: Vec::new(),
            first: Vec::new(),
            tokens: FxHashMap::default(),
            lengths: Vec::new(),
            needed: FxHashMap::default(),
            can_be_absent: false,
            can_be_empty: false,
            symbols_left: SYMBOLS_MAX,
            possible: FxHashMap::default(),
        };
        // About half of the operations name a new state.
        let (least, _) = steps.size_hint();
        sources.numbers.reserve(least / 2);
        sources.names.reserve(least / 2);
        sources.named.reserve(least / 2);
        sources.first.reserve(least);
        sources.tokens.reserve(least / 2);
        sources.needed.reserve(least / 2);
        sources.left(start, None)?;
        for (place, (step, is_open)) in (0_u32..).zip(steps) {
            let first = match step {
                Step::Leave(state) => sources.left(state, None)?,
                Step::Swap(old, new) if old != new => {
                    sources.left(new, is_open.then_some(place))?;
                    sources.number_of(old)?
                }
                Step::Append([]) => return None,
                Step::Append(token) => sources.appended(token, place)?,
                Step::Find(state) | Step::Miss(state) | Step::Swap(state, _) => {
                    sources.number_of(state)?
                }
            };
            sources.first.push(first);
        }
        Some(sources)
    }

    fn left(&mut self, state: State<'a, T>, open_swap: Option<u32>) -> Option<u32> {
        match state {
            None => self.can_be_absent = true,
            Some([]) => self.can_be_empty = true,
            Some(_) => {}
        }
        let number = self.number_of(state)?;
        let named = &mut self.named[number as usize];
        named.plain += 1;
        named.swap = open_swap;
        Some(number)
    }

    fn appended(&mut self, token: &'a [T], place: u32) -> Option<u32> {
        self.charge(token.len())?;
        let known = self.tokens.entry(token).or_insert(Token {
            step: place,
            count: 0,
        });
        known.count += 1;
        if known.count == 1 && !self.lengths.contains(&token.len()) {
            self.lengths.push(token.len());
        }
        Some(0)
    }

    /// Charges `symbols` to the work limit. Returns `None` if the limit is exceeded.
    fn charge(&mut self, symbols: usize) -> Option<()> {
        self.symbols_left = self.symbols_left.checked_sub(symbols as u64 + 1)?;
        Some(())
    }

    fn number_of(&mut self, state: State<'a, T>) -> Option<u32> {
        self.charge(state.map_or(0, <[T]>::len))?;
        self.number(Name::of(state))
    }

    fn number(&mut self, name: Name<'a, T>) -> Option<u32> {
        // The lookup compares the whole sequence.
        self.charge(name.symbols.len())?;
        let next = self.names.len() as u32;
        let number = *self.numbers.entry(name).or_insert(next);
        if number == next {
            self.names.push(name);
            self.named.push(Named::default());
        }
        Some(number)
    }

    /// Finds the required states and the appends that produced them.
    fn require_all(
        &mut self,
        steps: impl Iterator<Item = (Step<'a, T>, bool)>,
        without: Option<Condition>,
    ) -> Option<()> {
        let mut open: Vec<u32> = Vec::new();
        for (place, (step, is_open)) in steps.enumerate() {
            let (Step::Find(_) | Step::Swap(..) | Step::Miss(_)) = step else {
                continue;
            };
            let number = self.first[place];
            let named = &mut self.named[number as usize];
            named.seen = true;
            if !is_open && !matches!(step, Step::Miss(_)) && !named.required {
                named.required = true;
                open.push(number);
            }
        }
        while let Some(number) = open.pop() {
            if let Some(before) = self.before(number, without)?
                && !std::mem::replace(&mut self.named[before as usize].required, true)
            {
                self.named[before as usize].seen = true;
                open.push(before);
            }
        }
        Some(())
    }

    /// Returns the state that must precede this required state, or `Some(None)` if it is unknown.
    /// Returns `None` if the state has several possible sources and one of them is an append.
    fn before(&mut self, number: u32, without: Option<Condition>) -> Option<Option<u32>> {
        let name = self.names[number as usize];
        let Named { plain, swap, .. } = self.named[number as usize];
        let mut appends = self.appends_to(&name)?;
        let too_many = |appends: &[(Name<'a, T>, Token)]| {
            plain + appends.iter().map(|(_, token)| token.count).sum::<u32>() > 1
        };
        if too_many(&appends) {
            appends = self.only_likely(appends)?;
        }
        if too_many(&appends) {
            appends = self.only_possible(appends)?;
        }
        match (plain, appends.as_slice()) {
            (1, []) => Some(swap.map(|swap| self.first[swap as usize])),
            (_, []) => Some(None),
            (0, [(rest, token)]) if token.count == 1 || without == Some(Condition::OneSource) => {
                let rest = match (
                    rest.symbols.is_empty(),
                    self.can_be_absent,
                    self.can_be_empty,
                ) {
                    (true, true, true) if without != Some(Condition::NothingOrEmpty) => {
                        return None;
                    }
                    (true, true, _) => Name::of(None),
                    _ => *rest,
                };
                let before = self.number(rest)?;
                self.needed.entry(token.step).or_insert((before, number));
                Some(Some(before))
            }
            _ => None,
        }
    }

    /// Returns the appends that may have produced a state, each with the prefix it would extend.
    fn appends_to(&mut self, name: &Name<'a, T>) -> Option<Vec<(Name<'a, T>, Token)>> {
        let mut found = Vec::new();
        let length = name.symbols.len();
        for index in 0..self.lengths.len() {
            let count = self.lengths[index];
            if name.is_absent || count > length {
                continue;
            }
            self.charge(count)?;
            if let Some(token) = self.tokens.get(&name.symbols[length - count..]) {
                found.push((name.without_last(count), *token));
            }
        }
        Some(found)
    }

    /// Keeps the appends whose prefix is empty, was written whole, or ends with an appended token.
    /// This removes most impossible prefixes.
    fn only_likely(
        &mut self,
        appends: Vec<(Name<'a, T>, Token)>,
    ) -> Option<Vec<(Name<'a, T>, Token)>> {
        let mut likely = Vec::new();
        for (rest, token) in appends {
            let is_written = rest.symbols.is_empty() || self.is_written(&rest);
            if is_written || !self.appends_to(&rest)?.is_empty() {
                likely.push((rest, token));
            }
        }
        Some(likely)
    }

    /// Keeps the appends whose prefix may have occurred.
    fn only_possible(
        &mut self,
        appends: Vec<(Name<'a, T>, Token)>,
    ) -> Option<Vec<(Name<'a, T>, Token)>> {
        let mut possible = Vec::new();
        for (rest, token) in appends {
            if self.is_possible(rest)? {
                possible.push((rest, token));
            }
        }
        Some(possible)
    }

    /// Returns whether the sequence has a source other than an append.
    fn is_written(&self, name: &Name<'a, T>) -> bool {
        let number = self.numbers.get(name);
        number.is_some_and(|number| self.named[*number as usize].plain > 0)
    }

    /// Returns whether the sequence is reachable if each append may be applied any number of times.
    fn is_possible(&mut self, name: Name<'a, T>) -> Option<bool> {
        // The visited prefixes, each with the index of the sequence that it was cut from.
        let mut visited: Vec<(Name<'a, T>, usize)> = vec![(name, 0)];
        let mut lengths: FxHashSet<usize> = FxHashSet::default();
        let mut open: Vec<usize> = vec![0];
        while let Some(place) = open.pop() {
            let (name, _) = visited[place];
            self.charge(name.symbols.len())?;
            let known = match name.symbols {
                [] => Some(self.can_be_absent || self.can_be_empty),
                _ if self.is_written(&name) => Some(true),
                _ => self.possible.get(&name).copied(),
            };
            match known {
                Some(true) => {
                    self.mark_possible(&visited, place);
                    return Some(true);
                }
                Some(false) => {}
                None => {
                    for (rest, _) in self.appends_to(&name)? {
                        if lengths.insert(rest.symbols.len()) {
                            open.push(visited.len());
                            visited.push((rest, place));
                        }
                    }
                }
            }
        }
        let impossible = visited.into_iter().map(|(name, _)| (name, false));
        self.possible.extend(impossible);
        Some(false)
    }

    /// Marks the prefix at `place` as possible, along with the sequences that it was cut from.
    fn mark_possible(&mut self, visited: &[(Name<'a, T>, usize)], mut place: usize) {
        loop {
            let (name, whole) = visited[place];
            self.possible.insert(name, true);
            if place == 0 {
                return;
            }
            place = whole;
        }
    }

    /// Returns whether the state is required or cannot have been produced by an append.
    fn is_unambiguous(&mut self, state: State<'a, T>) -> Option<bool> {
        let number = self.number_of(state)?;
        if self.named[number as usize].required {
            return Some(true);
        }
        let appends = self.appends_to(&self.names[number as usize].clone())?;
        Some(self.only_possible(appends)?.is_empty())
    }

    /// Maps each step to a register access.
    fn accesses(
        &self,
        steps: impl Iterator<Item = (Step<'a, T>, bool)>,
        relaxed: &FxHashSet<u32>,
    ) -> RegisterView {
        // The start is value 0, and every state keeps its number: the start was numbered first.
        let mut values = self.names.len() as u32;
        let mut own = || {
            values += 1;
            values - 1
        };
        let mut accesses = Vec::with_capacity(self.first.len());
        for (place, (step, _)) in (0_u32..).zip(steps) {
            let first = self.first[place as usize];
            let mut left = |number: u32| match self.named[number as usize].seen {
                true => number,
                false => own(),
            };
            accesses.push(match step {
                Step::Find(_) => Access::Read(first),
                Step::Leave(_) => Access::Write(left(first)),
                Step::Swap(old, new) if old == new => Access::Read(first),
                Step::Swap(_, new) => {
                    let new = self.numbers.get(&Name::of(new));
                    let new = left(new.copied().unwrap_or(first));
                    match relaxed.contains(&place) {
                        true => Access::Write(new),
                        false => Access::Cas(first, new),
                    }
                }
                Step::Miss(_) if relaxed.contains(&place) => Access::Not(own()),
                Step::Miss(_) => Access::Not(first),
                Step::Append(_) => match self.needed.get(&place) {
                    Some(&(old, new)) => Access::Cas(old, new),
                    None => Access::Write(own()),
                },
            });
        }
        RegisterView {
            accesses,
            values,
            looks_ahead: true,
            allows_more: !relaxed.is_empty(),
        }
    }
}
