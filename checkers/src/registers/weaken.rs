//! Reduces register histories to extract a counterexample.
//!
//! Every reduction preserves linearizability (`checker.md` R7), so a violation in the result is a
//! violation of the whole history.

use std::collections::hash_map::Entry;

use rustc_hash::FxHashMap;

use super::{Access, OPEN, RegisterCall, RegisterHistory};

/// A register history cut out of a larger one.
#[derive(Debug, Clone)]
pub(crate) struct Excerpt {
    pub history: RegisterHistory,
    /// The number of each call in the original history.
    pub sources: Vec<u32>,
    /// For each start value, the original call that may have written it, or `None` for the initial
    /// value.
    pub start_sources: Vec<Option<u32>>,
    /// Whether a prefix may be dropped. This requires that start values can be mapped back to
    /// states of the model.
    pub may_begin_anywhere: bool,
}

impl Excerpt {
    /// Wraps a whole history.
    pub(crate) fn whole(history: RegisterHistory, may_begin_anywhere: bool) -> Self {
        Excerpt {
            may_begin_anywhere,
            sources: (0..history.calls.len() as u32).collect(),
            start_sources: vec![None; history.starts.len()],
            history,
        }
    }

    /// Returns the prefix before `end`. Calls become open unless they match `bounded` and return
    /// within the prefix. Unobserved open calls are dropped (`checker.md` R4).
    pub(crate) fn weakened(&self, end: usize, bounded: impl Fn(u32) -> bool) -> Self {
        let history = &self.history;
        let end = end.min(history.moments.len());
        let returns = |call: u32| {
            let returns = history.calls[call as usize].returns;
            (returns as usize) < end && bounded(call)
        };
        let begun: Vec<u32> = history.moments[..end]
            .iter()
            .filter(|moment| *moment & 1 == 0)
            .map(|moment| moment >> 1)
            .collect();
        let accesses = begun
            .iter()
            .map(|&call| (history.calls[call as usize].access, returns(call)));
        let alive = alive(accesses, history.values);
        let mut number = vec![u32::MAX; history.calls.len()];
        let mut excerpt = self.empty_copy();
        for (&call, _) in begun.iter().zip(&alive).filter(|(_, alive)| **alive) {
            number[call as usize] = excerpt.add(self, call);
        }
        for &moment in &history.moments[..end] {
            let call = moment >> 1;
            if number[call as usize] != u32::MAX && (moment & 1 == 0 || returns(call)) {
                excerpt.at(number[call as usize], moment & 1 == 1);
            }
        }
        excerpt.history.starts.clone_from(&history.starts);
        excerpt.start_sources.clone_from(&self.start_sources);
        excerpt.renumber_values();
        excerpt
    }

    /// Drops the calls that returned before `cut`, and starts from any value possible by then.
    ///
    /// Updates pending at the cut may already have taken effect, so they become open. Pending
    /// observers are dropped. Start values that no later call can distinguish are merged.
    pub(crate) fn without_before(&self, cut: usize) -> Self {
        let mut prefix = Prefix::new(self);
        prefix.advance(cut);
        prefix.rest(self.history.moments.len())
    }

    /// Returns self-contained windows of length `moments`, in time order, overlapping by half.
    pub(crate) fn windows(&self, moments: usize) -> impl Iterator<Item = Excerpt> {
        let all = &self.history.moments;
        let step = (moments / 2).max(1);
        let mut prefix = Prefix::new(self);
        (0..all.len()).step_by(step).map(move |from| {
            // Cut right after a return, where the fewest calls are pending.
            let returns = |moment: &u32| moment & 1 == 1;
            let later = all[from..].iter().take(step).position(returns);
            let from = if from == 0 {
                0
            } else {
                from + later.map_or(0, |later| later + 1)
            };
            prefix.advance(from);
            prefix.rest(from + moments)
        })
    }

    fn empty_copy(&self) -> Self {
        Excerpt {
            history: RegisterHistory {
                calls: Vec::new(),
                moments: Vec::new(),
                values: self.history.values,
                starts: Vec::new(),
            },
            sources: Vec::new(),
            start_sources: Vec::new(),
            may_begin_anywhere: self.may_begin_anywhere,
        }
    }

    /// Copies a call of `from` and returns its new number.
    fn add(&mut self, from: &Excerpt, call: u32) -> u32 {
        self.history.calls.push(RegisterCall {
            begins: 0,
            returns: OPEN,
            ..from.history.calls[call as usize]
        });
        self.sources.push(from.sources[call as usize]);
        self.sources.len() as u32 - 1
    }

    /// Adds the next moment.
    fn at(&mut self, number: u32, returns: bool) {
        let position = self.history.moments.len() as u32;
        let call = &mut self.history.calls[number as usize];
        match returns {
            true => call.returns = position,
            false => call.begins = position,
        }
        self.history.moments.push(number << 1 | u32::from(returns));
    }

    /// Renumbers the values in use from 0, with the start values first.
    fn renumber_values(&mut self) {
        let mut numbers: FxHashMap<u32, u32> = FxHashMap::default();
        let mut renumber = |value: &mut u32| {
            let next = numbers.len() as u32;
            *value = *numbers.entry(*value).or_insert(next);
        };
        self.history.starts.iter_mut().for_each(&mut renumber);
        for call in &mut self.history.calls {
            match &mut call.access {
                Access::Read(value) | Access::Write(value) | Access::Not(value) => renumber(value),
                Access::Cas(old, new) => {
                    renumber(old);
                    renumber(new);
                }
            }
        }
        self.history.values = numbers.len() as u32;
    }
}

/// A summary of a prefix, with everything needed to check the moments after it.
struct Prefix<'a> {
    whole: &'a Excerpt,
    /// The length of the prefix, in moments.
    at: usize,
    /// The open updates, in invocation order.
    open: Vec<u32>,
    /// The pending updates that will return.
    under_way: Vec<u32>,
    /// Every value that may have been written, with its first writer.
    left: FxHashMap<u32, Option<u32>>,
    /// The keys of `left`, in insertion order.
    values: Vec<u32>,
}

impl<'a> Prefix<'a> {
    fn new(whole: &'a Excerpt) -> Self {
        let mut prefix = Prefix {
            whole,
            at: 0,
            open: Vec::new(),
            under_way: Vec::new(),
            left: FxHashMap::default(),
            values: Vec::new(),
        };
        for (&start, &source) in whole.history.starts.iter().zip(&whole.start_sources) {
            prefix.leave(start, source);
        }
        prefix
    }

    fn leave(&mut self, value: u32, source: Option<u32>) {
        if let Entry::Vacant(entry) = self.left.entry(value) {
            entry.insert(source);
            self.values.push(value);
        }
    }

    /// Extends the prefix to the moments before `to`.
    fn advance(&mut self, to: usize) {
        let history = &self.whole.history;
        let to = to.clamp(self.at, history.moments.len());
        for &moment in &history.moments[self.at..to] {
            let call = moment >> 1;
            let RegisterCall {
                access, returns, ..
            } = history.calls[call as usize];
            let Some(value) = written(access) else {
                continue;
            };
            match (moment & 1 == 1, returns) {
                (true, _) => self.under_way.retain(|&other| other != call),
                (false, OPEN) => self.open.push(call),
                (false, _) => self.under_way.push(call),
            }
            if moment & 1 == 0 {
                self.leave(value, Some(self.whole.sources[call as usize]));
            }
        }
        self.at = to;
    }

    /// Returns the moments between the prefix and `end`, starting from any possible value.
    fn rest(&self, end: usize) -> Excerpt {
        let whole = self.whole;
        let end = end.min(whole.history.moments.len());
        let mut excerpt = whole.empty_copy();
        let mut under_way = [self.open.as_slice(), self.under_way.as_slice()].concat();
        under_way.sort_unstable();
        for call in under_way {
            let number = excerpt.add(whole, call);
            excerpt.at(number, false);
        }
        let mut numbers: FxHashMap<u32, u32> = FxHashMap::default();
        for &moment in &whole.history.moments[self.at..end] {
            let call = moment >> 1;
            if moment & 1 == 0 {
                let number = excerpt.add(whole, call);
                numbers.insert(call, number);
                excerpt.at(number, false);
            } else if let Some(&number) = numbers.get(&call) {
                excerpt.at(number, true);
            }
        }
        self.choose_starts(&mut excerpt);
        excerpt.renumber_values();
        let everything = excerpt.history.moments.len();
        excerpt.weakened(everything, |_| true)
    }

    /// Starts the excerpt from the possible values that it observes, plus one that it does not.
    fn choose_starts(&self, excerpt: &mut Excerpt) {
        let mut observed: Vec<u32> = excerpt.history.calls.iter().filter_map(observed).collect();
        observed.sort_unstable();
        observed.dedup();
        let is_left = |value: &&u32| self.left.contains_key(value);
        // The initial value comes first, so it is preferred.
        let mut other = self
            .values
            .iter()
            .filter(|value| observed.binary_search(value).is_err());
        let starts: Vec<u32> = observed
            .iter()
            .filter(is_left)
            .chain(other.next())
            .copied()
            .collect();
        excerpt.start_sources = starts.iter().map(|value| self.left[value]).collect();
        excerpt.history.starts = starts;
    }
}

/// Returns the value that the call observes or rules out.
fn observed(call: &RegisterCall) -> Option<u32> {
    match call.access {
        Access::Read(value) | Access::Cas(value, _) | Access::Not(value) => Some(value),
        Access::Write(_) => None,
    }
}

/// Returns the value that the access writes, if any.
fn written(access: Access<u32>) -> Option<u32> {
    match access {
        Access::Write(value) | Access::Cas(_, value) => Some(value),
        Access::Read(_) | Access::Not(_) => None,
    }
}

/// Marks the calls to keep: those that return, and the open updates that may be observed.
fn alive(accesses: impl Iterator<Item = (Access<u32>, bool)> + Clone, values: u32) -> Vec<bool> {
    let mut observed = vec![false; values as usize];
    let mut anything = false;
    let mut open_cas: FxHashMap<u32, Vec<u32>> = FxHashMap::default();
    let mut seen = Vec::new();
    for (access, returns) in accesses.clone() {
        match (access, returns) {
            (Access::Read(value) | Access::Cas(value, _), true) => seen.push(value),
            // A `Not` call may have observed any other value.
            (Access::Not(_), true) => anything = true,
            (Access::Cas(old, new), false) => open_cas.entry(new).or_default().push(old),
            _ => {}
        }
    }
    while let Some(value) = seen.pop() {
        if !std::mem::replace(&mut observed[value as usize], true) {
            seen.extend(open_cas.remove(&value).unwrap_or_default());
        }
    }
    accesses
        .map(|(access, returns)| {
            let is_observed = |value| anything || observed[value as usize];
            returns || written(access).is_some_and(is_observed)
        })
        .collect()
}
