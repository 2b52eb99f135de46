//! Tells equal appends apart by real time.
//!
//! Say that `b` is appended twice, and a read returns `ab`. The append that produced this state began
//! before the read ended, and ended after the append of `a` began. Usually only one of the two fits.
//!
//! The other may still produce `ab`, but at a time when no operation finds that state. So it is a
//! write of a fresh value. Only a mismatch or an open swap could tell the difference.

use std::iter::successors;

use super::{Name, Sources, Symbol, Token};

/// With more equal appends than this, time hardly ever tells them apart.
const TWINS_MAX: u32 = 16;
/// The earliest time of a state is estimated from this many of its last appends.
const DEPTH_MAX: u32 = 4;

/// The time in which a step took effect.
#[derive(Debug, Clone, Copy)]
pub(super) struct Span {
    pub begins: u64,
    pub ends: u64,
}

impl Span {
    pub(crate) fn new(begins: u64, ends: Option<u64>) -> Self {
        let ends = ends.unwrap_or(u64::MAX);
        Span { begins, ends }
    }

    pub(crate) fn is_open(self) -> bool {
        self.ends == u64::MAX
    }
}

impl<'a, T: Symbol> Sources<'a, T> {
    /// Like [`Sources::before`], among the sources that fit in time. All appends that found this
    /// state must be known.
    pub(super) fn before_in_time(&mut self, number: u32) -> Option<Option<u32>> {
        if self.has_vague_steps {
            return None;
        }
        let named = self.named[number as usize];
        let mut fitting = Vec::new();
        for (rest, token) in self.possible_appends(number) {
            let from = self.earliest(rest, DEPTH_MAX)?;
            let until = named.found_until.min(self.latest(rest));
            let appends = self.appends_of(token)?;
            let in_time = appends.filter(|(_, span)| span.ends >= from && span.begins <= until);
            fitting.extend(in_time.map(|(step, _)| (rest, Token { step, count: 1 })));
            if fitting.len() > 1 {
                return None;
            }
        }
        let plain = if named.written_from <= named.found_until {
            named.plain
        } else {
            0
        };
        self.before(number, plain, &fitting)
    }

    /// Returns a time before which the state cannot occur, or `None` if that takes too much work.
    fn earliest(&mut self, name: Name<'a, T>, depth: u32) -> Option<u64> {
        if depth == 0 || name.symbols().is_empty() {
            return Some(0);
        }
        self.charge(name.symbols().len());
        self.check_limit()?;
        let number = self.numbers.get(&name);
        let mut earliest =
            number.map_or(u64::MAX, |number| self.named[*number as usize].written_from);
        let appends = self.appends_to(name);
        // Following several ways to split the state would take exponential time.
        let depth = if appends.len() == 1 { depth - 1 } else { 0 };
        for (rest, token) in appends {
            let from = self.earliest(rest, depth)?;
            for (_, span) in self
                .appends_of(token)?
                .filter(|(_, span)| span.ends >= from)
            {
                earliest = earliest.min(span.begins.max(from));
            }
        }
        Some(earliest)
    }

    /// Returns a time after which the state cannot occur. An empty start is gone with the first
    /// append, unless some step writes it again.
    fn latest(&self, name: Name<'a, T>) -> u64 {
        let is_rewritten = |state: Option<&'a [T]>| {
            let number = self.numbers.get(&Name::of(state));
            number.is_some_and(|&number| self.named[number as usize].plain > u32::from(number == 0))
        };
        match name.symbols() {
            [] if !is_rewritten(None) && !is_rewritten(Some(&[])) => self.appended_by,
            _ => u64::MAX,
        }
    }

    /// Returns the steps that append this text, or `None` if they are too many.
    fn appends_of(&self, token: Token) -> Option<impl Iterator<Item = (u32, Span)>> {
        let steps = successors(Some(token.step), |step| self.twins.get(step).copied());
        (token.count <= TWINS_MAX).then(|| steps.map(|step| (step, self.steps[step as usize].1)))
    }
}
