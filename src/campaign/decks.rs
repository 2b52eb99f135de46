//! Choices for one run after another.

use std::collections::BTreeMap;

use seeds::{Purpose, Stream};

/// A shuffled deck for each thing that varies, so that no value is missed for long.
#[derive(Debug)]
pub(super) struct Decks {
    pub stream: Stream,
    /// The places of the cards that are left.
    left: BTreeMap<(String, usize), Vec<usize>>,
}

impl Decks {
    pub fn new(seed: u64) -> Self {
        Decks {
            stream: Stream::new(seed, Purpose::Campaign, 1),
            left: BTreeMap::new(),
        }
    }

    /// The next card of the deck with this name; `None` if it has no cards.
    pub fn deal<T: Clone>(&mut self, deck: &str, cards: &[T]) -> Option<T> {
        let left = self.left.entry((deck.to_owned(), cards.len())).or_default();
        if left.is_empty() {
            left.extend(0..cards.len());
            self.stream.shuffle(left);
        }
        cards.get(left.pop()?).cloned()
    }

    /// Deals a value into a field, unless the user typed one.
    pub fn vary<T: Clone, U>(&mut self, deck: &str, typed: &Option<U>, field: &mut T, cards: &[T]) {
        if let (None, Some(card)) = (typed, self.deal(deck, cards)) {
            *field = card;
        }
    }
}
