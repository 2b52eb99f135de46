//! Remembers a few bytes about each entry, so that nodes can be compared although their lines are
//! millions apart. Only the newest entries also keep an event to cite.

use std::collections::{BTreeMap, VecDeque};
use std::num::NonZeroU32;

use super::event::{ContentHash, Evidence};
use super::staircase::Forgotten;

const PAGE_ENTRIES: u64 = 32;
const PAGES_MAX: usize = (1 << 22) / PAGE_ENTRIES as usize;
const CITABLE_PAGES_MAX: usize = (1 << 15) / PAGE_ENTRIES as usize;

/// What an event says about an entry. Either part may be missing.
#[derive(Debug, Clone, Copy, Default, PartialEq)]
pub(super) struct Content {
    pub hash: Option<ContentHash>,
    /// The low bits of a term.
    pub term: Option<NonZeroU32>,
}

pub(super) fn differ<T: PartialEq>(one: Option<T>, other: Option<T>) -> bool {
    one.zip(other).is_some_and(|(one, other)| one != other)
}

impl Content {
    pub(crate) fn new(hash: Option<ContentHash>, term: Option<u64>) -> Self {
        Content {
            hash,
            term: term.map(|term| NonZeroU32::MIN | (term << 1) as u32),
        }
    }

    pub(crate) fn differs_from(self, other: Content) -> bool {
        differ(self.hash, other.hash) || differ(self.term, other.term)
    }
}

#[derive(Debug, Clone, Copy)]
pub(super) struct Record {
    pub content: Content,
    /// Whether it has left its author, which then cannot take it back.
    pub is_final: bool,
}

#[derive(Debug)]
struct Page {
    records: [Option<Record>; PAGE_ENTRIES as usize],
    /// Emptied when the page gets old.
    events: Vec<Option<Evidence>>,
}

pub(super) enum Comparison {
    First,
    Same,
    Differs(Record, Option<Evidence>),
}

/// A record is found by an index and a term. Where the index alone names it, the term is 0.
#[derive(Debug, Default)]
pub(super) struct Ledger {
    pages: BTreeMap<(u64, u64), Box<Page>>,
    citable: VecDeque<(u64, u64)>,
    /// The pages below this number may have been dropped.
    first_page: u64,
}

impl Ledger {
    /// Adds what is new in `own`, unless it contradicts the record.
    pub(crate) fn compare(
        &mut self,
        index: u64,
        term: u64,
        own: Record,
        event: &Evidence,
    ) -> Result<Comparison, Forgotten> {
        let (page, slot) = (self.page(index, term)?, (index % PAGE_ENTRIES) as usize);
        let is_first = page.records[slot].is_none();
        let known = page.records[slot].get_or_insert(own);
        let before = known.content;
        if before.differs_from(own.content) {
            return Ok(Comparison::Differs(
                *known,
                page.events.get(slot).cloned().flatten(),
            ));
        }
        known.is_final |= own.is_final;
        known.content = Content {
            hash: before.hash.or(own.content.hash),
            term: before.term.or(own.content.term),
        };
        if let Some(cited) = page
            .events
            .get_mut(slot)
            .filter(|_| is_first || known.content != before)
        {
            *cited = Some(event.clone());
        }
        Ok(if is_first {
            Comparison::First
        } else {
            Comparison::Same
        })
    }

    pub(crate) fn erase(&mut self, index: u64, term: u64) {
        if let Ok(page) = self.page(index, term) {
            page.records[(index % PAGE_ENTRIES) as usize] = None;
        }
    }

    fn page(&mut self, index: u64, term: u64) -> Result<&mut Page, Forgotten> {
        if self.citable.len() > CITABLE_PAGES_MAX
            && let Some(old) = self
                .citable
                .pop_front()
                .and_then(|key| self.pages.get_mut(&key))
        {
            old.events = Vec::new();
        }
        if self.pages.len() > PAGES_MAX
            && let Some(((number, _), _)) = self.pages.pop_first()
        {
            self.first_page = number + 1;
        }
        let key = (index / PAGE_ENTRIES, term);
        if key.0 < self.first_page {
            return Err(Forgotten);
        }
        Ok(self.pages.entry(key).or_insert_with(|| {
            self.citable.push_back(key);
            Box::new(Page {
                records: [None; _],
                events: vec![None; PAGE_ENTRIES as usize],
            })
        }))
    }

    /// Returns the first index from `first` to `last` that has a record. The range must not be empty.
    pub(crate) fn first_among(
        &self,
        first: u64,
        last: u64,
    ) -> Result<Option<(u64, Option<&Evidence>)>, Forgotten> {
        let mut pages = self
            .pages
            .range((first / PAGE_ENTRIES, 0)..=(last / PAGE_ENTRIES, 0));
        let found =
            pages.find_map(|((number, _), page)| {
                let (slot, index) = (0..page.records.len()).zip(number * PAGE_ENTRIES..).find(
                    |(slot, index)| page.records[*slot].is_some() && (first..=last).contains(index),
                )?;
                Some((index, page.events.get(slot).and_then(Option::as_ref)))
            });
        match found.is_none() && first / PAGE_ENTRIES < self.first_page {
            true => Err(Forgotten),
            false => Ok(found),
        }
    }
}
