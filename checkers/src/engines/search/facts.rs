//! The reads and writes of a model whose state maps locations to values.
//!
//! A *fact* is a value at a location. Writing another value there destroys the fact until a later
//! call writes it again.

use histories::Value;
use rustc_hash::FxHashMap;

use crate::model::Touches;

/// The ID of a `(location, value)` pair.
pub(super) type Fact = u32;

/// The facts of a history, by class of operations.
#[derive(Debug)]
pub(crate) struct Facts {
    /// The facts that each class reads.
    pub finds: Vec<Vec<Fact>>,
    /// The facts that each class writes.
    pub leaves: Vec<Vec<Fact>>,
    /// The location of each fact.
    pub places: Vec<u32>,
}

impl Facts {
    /// Collects the facts from the reads and writes of each class.
    pub(crate) fn of(classes: Vec<Touches>) -> Self {
        let mut places: FxHashMap<Value, u32> = FxHashMap::default();
        let mut numbers: FxHashMap<(u32, Value), Fact> = FxHashMap::default();
        let mut facts = Facts {
            finds: Vec::with_capacity(classes.len()),
            leaves: Vec::with_capacity(classes.len()),
            places: Vec::new(),
        };
        for touches in classes {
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
        facts
    }

    /// Returns the number of locations.
    pub(super) fn places_len(&self) -> usize {
        self.places.iter().max().map_or(0, |last| last + 1) as usize
    }
}
