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
//! If the same text was appended more than once, [`timing`] rules out further sources.
//!
//! The view looks ahead ([`RegisterView::looks_ahead`]). A prefix or a weakened history requires
//! fewer states, so its view must be rebuilt. The new view is exact again, unless a state that an
//! open swap or a mismatch names is no longer required.

mod timing;

use std::collections::BinaryHeap;
use std::hash::{Hash, Hasher};

use rustc_hash::{FxBuildHasher, FxHashMap, FxHashSet};

use crate::model::{Access, Interval, RegisterView};
use timing::Span;

#[cfg(test)]
mod tests;

/// The maximum number of symbols to process before giving up on the view.
const SYMBOLS_MAX: u64 = 1 << 31;
/// An odd number, so that it has an inverse modulo 2^64.
const BASE: u64 = 0x9e37_79b9_7f4a_7c15;
const BASE_INVERSE: u64 = 0xf1de_83e1_9937_733d;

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

/// Builds the register view of a sequence that starts as `start`.
///
/// Returns `None` if a required state has ambiguous sources (see the module docs), if an append is
/// empty, or if the work limit is reached.
pub(crate) fn view<'a, T: Symbol>(
    start: State<'a, T>,
    steps: impl Iterator<Item = Interval<Step<'a, T>>>,
) -> Option<RegisterView> {
    let mut sources = Sources::of(start, steps)?;
    sources.require_all()?;
    sources.into_view()
}

/// A state with its rolling hash, a polynomial in [`BASE`]. Removing a suffix updates the hash in
/// time proportional to the length of the suffix.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Name<'a, T> {
    hash: u64,
    state: State<'a, T>,
}

impl<T> Hash for Name<'_, T> {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        hasher.write_u64(self.hash);
    }
}

impl<'a, T: Symbol> Name<'a, T> {
    fn of(state: State<'a, T>) -> Self {
        let extend = |hash: u64, &symbol: &T| hash.wrapping_mul(BASE).wrapping_add(digit(symbol));
        // Four at a time, so that one multiplication need not wait for the other.
        let (fours, rest) = state.unwrap_or_default().as_chunks::<4>();
        let hash = fours.iter().fold(0_u64, |hash, four| {
            let shifted = hash.wrapping_mul(const { BASE.wrapping_pow(4) });
            shifted.wrapping_add(four.iter().fold(0, extend))
        });
        let hash = rest.iter().fold(hash, extend);
        Name { hash, state }
    }

    fn symbols(&self) -> &'a [T] {
        self.state.unwrap_or_default()
    }

    /// Returns the sequence without its last `count` symbols.
    fn without_last(&self, count: usize) -> Self {
        let (rest, last) = self.symbols().split_at(self.symbols().len() - count);
        let hash = last.iter().rev().fold(self.hash, |hash, &symbol| {
            hash.wrapping_sub(digit(symbol)).wrapping_mul(BASE_INVERSE)
        });
        let state = Some(rest);
        Name { hash, state }
    }
}

/// Maps a symbol to a nonzero digit, so that the length of a sequence affects its hash.
fn digit<T: Symbol>(symbol: T) -> u64 {
    symbol.into().wrapping_add(1)
}

/// A state that an operation names or that is required.
#[derive(Debug, Clone, Copy)]
struct Named<'a, T> {
    name: Name<'a, T>,
    required: bool,
    /// Whether an operation may have observed the state or names it in a mismatch.
    seen: bool,
    /// The number of sources that are not appends.
    plain: u32,
    /// The expected state of the last such source, if it is an open swap.
    swapped: Option<u32>,
    /// When the first such source began.
    written_from: u64,
    /// When the last operation ended that is known to have found the state.
    found_until: u64,
}

/// The appends of one sequence of symbols.
#[derive(Debug, Clone, Copy)]
struct Token {
    /// The index of the last of these appends among the steps.
    step: u32,
    count: u32,
}

/// The possible sources of each state.
struct Sources<'a, T> {
    numbers: FxHashMap<Name<'a, T>, u32>,
    named: Vec<Named<'a, T>>,
    /// The access of each step, and its time. An append has none until it is needed.
    steps: Vec<(Option<Access<u32>>, Span)>,
    /// For each append whose text was appended before, the index of that earlier step.
    twins: FxHashMap<u32, u32>,
    /// When the first append ended.
    appended_by: u64,
    /// Whether there is a mismatch or an open swap. Neither tells which state it found.
    has_vague_steps: bool,
    tokens: FxHashMap<&'a [T], Token>,
    /// The distinct token lengths.
    lengths: Vec<usize>,
    /// Cached results of `is_possible`.
    possible: FxHashMap<Name<'a, T>, bool>,
    /// The work done so far.
    symbols: u64,
}

impl<'a, T: Symbol> Sources<'a, T> {
    fn of(start: State<'a, T>, steps: impl Iterator<Item = Interval<Step<'a, T>>>) -> Option<Self> {
        // About half of the operations name a new state.
        let (count, _) = steps.size_hint();
        let mut sources = Sources {
            numbers: FxHashMap::with_capacity_and_hasher(count / 2, FxBuildHasher),
            named: Vec::with_capacity(count / 2),
            steps: Vec::with_capacity(count),
            tokens: FxHashMap::with_capacity_and_hasher(count / 2, FxBuildHasher),
            twins: FxHashMap::default(),
            appended_by: u64::MAX,
            has_vague_steps: false,
            lengths: Vec::new(),
            possible: FxHashMap::default(),
            symbols: 0,
        };
        // The start is numbered first, so it is value 0.
        sources.add_access(Access::Write(start), Span::new(0, Some(0)));
        for step in steps {
            let span = Span::new(step.begins, step.ends);
            let access = match step.op {
                Step::Find(state) => Some(Access::Read(state)),
                Step::Leave(state) => Some(Access::Write(state)),
                Step::Swap(old, new) => Some(Access::Cas(old, new)),
                Step::Miss(state) => Some(Access::Not(state)),
                Step::Append([]) => return None,
                Step::Append(token) => {
                    sources.add_append(token, span);
                    None
                }
            };
            let access = access.map(|access| sources.add_access(access, span));
            sources.steps.push((access, span));
            sources.check_limit()?;
        }
        Some(sources)
    }

    /// Numbers the states of an access, and records it as an observer and as a source.
    fn add_access(&mut self, access: Access<State<'a, T>>, span: Span) -> Access<u32> {
        let access = access.map(|state| self.number(Name::of(state))).plain();
        if let Access::Read(seen) | Access::Cas(seen, _) | Access::Not(seen) = access {
            let named = &mut self.named[seen as usize];
            (named.seen, named.found_until) = (true, named.found_until.max(span.ends));
            self.has_vague_steps |= span.is_open() || matches!(access, Access::Not(_));
        }
        if let Some(left) = access.leaves() {
            let named = &mut self.named[left as usize];
            named.plain += 1;
            named.swapped = access.finds().filter(|_| span.is_open());
            named.written_from = named.written_from.min(span.begins);
        }
        access
    }

    fn add_append(&mut self, token: &'a [T], span: Span) {
        self.charge(token.len());
        self.appended_by = self.appended_by.min(span.ends);
        let step = self.steps.len() as u32;
        let known = self.tokens.entry(token).or_insert(Token { step, count: 0 });
        if known.count > 0 {
            self.twins.insert(step, known.step);
        }
        (known.step, known.count) = (step, known.count + 1);
        if known.count == 1 && !self.lengths.contains(&token.len()) {
            self.lengths.push(token.len());
        }
    }

    fn charge(&mut self, symbols: usize) {
        self.symbols += symbols as u64 + 1;
    }

    fn check_limit(&self) -> Option<()> {
        (self.symbols <= SYMBOLS_MAX).then_some(())
    }

    fn number(&mut self, name: Name<'a, T>) -> u32 {
        let known = self.named.len() as u32;
        let number = *self.numbers.entry(name).or_insert_with(|| {
            self.named.push(Named {
                name,
                required: false,
                seen: false,
                plain: 0,
                swapped: None,
                written_from: u64::MAX,
                found_until: 0,
            });
            known
        });
        // Only a lookup that succeeds compares the whole sequence.
        self.charge(name.symbols().len() * usize::from(number < known));
        number
    }

    /// Finds the required states and the appends that produced them.
    fn require_all(&mut self) -> Option<()> {
        let completed = self.steps.iter().filter(|(_, span)| !span.is_open());
        let mut open: Vec<u32> = completed
            .filter_map(|(access, _)| (*access)?.finds())
            .collect();
        open.retain(|&number| self.require(number));
        // These wait for all longer states, whose appends may have found them.
        let mut ambiguous = BinaryHeap::new();
        loop {
            let before = if let Some(number) = open.pop() {
                let Named { name, plain, .. } = self.named[number as usize];
                let appends = self.possible_appends(number);
                self.before(number, plain, &appends).unwrap_or_else(|| {
                    ambiguous.push((name.symbols().len(), number));
                    None
                })
            } else if let Some((_, number)) = ambiguous.pop() {
                self.before_in_time(number)?
            } else {
                return Some(());
            };
            open.extend(before.filter(|&before| self.require(before)));
            self.check_limit()?;
        }
    }

    /// Marks a state as required. Returns `false` if it already was.
    fn require(&mut self, number: u32) -> bool {
        let named = &mut self.named[number as usize];
        named.seen = true;
        !std::mem::replace(&mut named.required, true)
    }

    /// Returns the appends that may have produced a state, as far as their texts tell.
    fn possible_appends(&mut self, number: u32) -> Vec<(Name<'a, T>, Token)> {
        let named = self.named[number as usize];
        let mut appends = self.appends_to(named.name);
        // The cheap test goes first. It removes most impossible prefixes.
        for may_occur in [Self::is_likely, Self::is_possible] {
            if named.plain + appends.iter().map(|(_, token)| token.count).sum::<u32>() > 1 {
                appends.retain(|&(rest, _)| may_occur(self, rest));
            }
        }
        appends
    }

    /// Returns the state that must precede a required state with these sources, or `Some(None)` if it
    /// is unknown. Returns `None` if there are several sources and one of them is an append.
    fn before(
        &mut self,
        number: u32,
        plain: u32,
        appends: &[(Name<'a, T>, Token)],
    ) -> Option<Option<u32>> {
        match (plain, appends) {
            (1, []) => Some(self.named[number as usize].swapped),
            (_, []) => Some(None),
            (0, &[(mut rest, Token { step, count: 1 })]) => {
                if rest.symbols().is_empty() && self.is_written(Name::of(None)) {
                    if self.is_written(rest) {
                        // The append may have found the value absent or empty.
                        return None;
                    }
                    rest = Name::of(None);
                }
                let before = self.number(rest);
                let (access, span) = &mut self.steps[step as usize];
                let found_until = &mut self.named[before as usize].found_until;
                *found_until = span.ends.max(*found_until);
                access.get_or_insert(Access::Cas(before, number));
                Some(Some(before))
            }
            _ => None,
        }
    }

    /// Returns the appends that may have produced a state, each with the prefix it would extend.
    fn appends_to(&mut self, name: Name<'a, T>) -> Vec<(Name<'a, T>, Token)> {
        let symbols = name.symbols();
        let mut found = Vec::new();
        for &count in self.lengths.iter().filter(|&&count| count <= symbols.len()) {
            self.symbols += count as u64 + 1;
            if let Some(token) = self.tokens.get(&symbols[symbols.len() - count..]) {
                found.push((name.without_last(count), *token));
            }
        }
        found
    }

    /// Returns whether the state has a source other than an append.
    fn is_written(&self, name: Name<'a, T>) -> bool {
        let number = self.numbers.get(&name);
        number.is_some_and(|number| self.named[*number as usize].plain > 0)
    }

    /// Returns whether the prefix is empty, was written whole, or ends with an appended token.
    fn is_likely(&mut self, name: Name<'a, T>) -> bool {
        name.symbols().is_empty() || self.is_written(name) || !self.appends_to(name).is_empty()
    }

    /// Returns whether the prefix is reachable if each append may be applied any number of times.
    /// Beyond the work limit, nothing is ruled out.
    fn is_possible(&mut self, name: Name<'a, T>) -> bool {
        // The visited prefixes, each with the index of the sequence that it was cut from.
        let mut visited: Vec<(Name<'a, T>, Option<usize>)> = vec![(name, None)];
        let mut lengths: FxHashSet<usize> = FxHashSet::default();
        let mut open: Vec<usize> = vec![0];
        while let Some(at) = open.pop() {
            let (name, _) = visited[at];
            self.charge(name.symbols().len());
            let known = match name.symbols() {
                _ if self.is_written(name) || self.check_limit().is_none() => Some(true),
                [] => Some(self.is_written(Name::of(None))),
                _ => self.possible.get(&name).copied(),
            };
            if known == Some(true) {
                let path = std::iter::successors(Some(at), |&at| visited[at].1);
                self.possible.extend(path.map(|at| (visited[at].0, true)));
                return true;
            }
            if known.is_none() {
                for (rest, _) in self.appends_to(name) {
                    if lengths.insert(rest.symbols().len()) {
                        open.push(visited.len());
                        visited.push((rest, Some(at)));
                    }
                }
            }
        }
        let impossible = visited.into_iter().map(|(name, _)| (name, false));
        self.possible.extend(impossible);
        false
    }

    /// Returns whether the state is not required, but an append may have produced it.
    fn is_ambiguous(&mut self, number: u32) -> bool {
        let Named { name, required, .. } = self.named[number as usize];
        !required
            && self
                .appends_to(name)
                .iter()
                .any(|&(rest, _)| self.is_possible(rest))
    }

    /// Relaxes the steps that name an ambiguous state, and gives unseen writes fresh values.
    fn into_view(mut self) -> Option<RegisterView> {
        let mut values = self.named.len() as u32;
        let mut fresh = || {
            values += 1;
            values - 1
        };
        let mut allows_more = false;
        let mut accesses = Vec::with_capacity(self.steps.len());
        for (access, span) in std::mem::take(&mut self.steps) {
            let relaxed = match (access, span.is_open()) {
                (Some(Access::Not(old)), false) if self.is_ambiguous(old) => {
                    Some(Access::Not(fresh()))
                }
                (Some(Access::Cas(old, new)), true) if self.is_ambiguous(old) => {
                    Some(Access::Write(new))
                }
                _ => None,
            };
            allows_more |= relaxed.is_some();
            let is_seen = |number: u32| self.named[number as usize].seen;
            accesses.push(match relaxed.or(access) {
                None => Access::Write(fresh()),
                Some(Access::Write(new)) if !is_seen(new) => Access::Write(fresh()),
                Some(Access::Cas(old, new)) if !is_seen(new) => Access::Cas(old, fresh()),
                Some(access) => access,
            });
            self.check_limit()?;
        }
        Some(RegisterView {
            accesses,
            values,
            looks_ahead: true,
            allows_more,
        })
    }
}
