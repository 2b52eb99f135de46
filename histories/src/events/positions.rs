//! A sparse column of log positions and other annotations. It costs nothing if the history has none.

use crate::position::Annotation;

/// Positions by event, in order.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Positions {
    /// The events that have an annotation.
    at: Vec<u32>,
    /// Flags for the fields that are present ([`Annotation::parts`]).
    parts: Vec<u8>,
    /// A missing field is stored as 0, here and in `as_ofs`.
    changes: Vec<u64>,
    as_ofs: Vec<u64>,
}

impl Positions {
    /// Stores `annotation` unless it is empty. Events must be pushed in order.
    #[inline]
    pub(crate) fn push(&mut self, event: u32, annotation: impl Into<Annotation>) {
        let annotation = annotation.into();
        let (parts, position) = (annotation.parts(), annotation.position);
        if parts != 0 {
            self.at.push(event);
            self.parts.push(parts);
            self.changes.push(position.change.unwrap_or(0));
            self.as_ofs.push(position.as_of.unwrap_or(0));
        }
    }

    /// Returns the event's annotation, which is empty if none was stored.
    pub(crate) fn get(&self, event: usize) -> Annotation {
        let found = self.at.binary_search_by_key(&event, |at| *at as usize);
        found.map_or_else(|_| Annotation::default(), |at| self.row(at).1)
    }

    /// Returns the number of events with an annotation.
    pub(crate) fn len(&self) -> usize {
        self.at.len()
    }

    /// Iterates over `(event, annotation)` pairs.
    pub(crate) fn iter(&self) -> impl Iterator<Item = (u32, Annotation)> + Clone + '_ {
        (0..self.len()).map(|at| self.row(at))
    }

    /// Moves the rows of `other` to the end, adding `base` to their event positions.
    pub(crate) fn append(&mut self, other: &mut Positions, base: u32) {
        self.at.extend(other.at.iter().map(|at| base + at));
        self.parts.append(&mut other.parts);
        self.changes.append(&mut other.changes);
        self.as_ofs.append(&mut other.as_ofs);
    }

    pub(crate) fn heap_bytes(&self) -> usize {
        let numbers = self.changes.capacity() + self.as_ofs.capacity();
        self.at.capacity() * size_of::<u32>() + self.parts.capacity() + numbers * size_of::<u64>()
    }

    fn row(&self, at: usize) -> (u32, Annotation) {
        let row = Annotation::from_parts(self.parts[at], self.changes[at], self.as_ofs[at]);
        (self.at[at], row.unwrap_or_default())
    }
}
