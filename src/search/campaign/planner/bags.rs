//! Draws settings for successive runs without replacement.

use std::collections::BTreeMap;

use seeds::{Purpose, Stream};

/// One shuffled bag per setting, so that every value comes up regularly.
#[derive(Debug)]
pub(super) struct ShuffleBags {
    pub stream: Stream,
    /// The indexes of the remaining cards.
    left: BTreeMap<(String, usize), Vec<usize>>,
}

impl ShuffleBags {
    pub(crate) fn new(seed: u64) -> Self {
        ShuffleBags {
            stream: Stream::new(seed, Purpose::Campaign, 1),
            left: BTreeMap::new(),
        }
    }

    /// Returns the next card of the named bag, or `None` if `cards` is empty.
    pub(crate) fn deal<T: Clone>(&mut self, bag: &str, cards: &[T]) -> Option<T> {
        let left = self.left.entry((bag.to_owned(), cards.len())).or_default();
        self.stream.deal(left, cards)
    }

    /// Deals a value into a field, unless the user typed one.
    pub(crate) fn vary<T: Clone, U>(
        &mut self,
        bag: &str,
        typed: &Option<U>,
        field: &mut T,
        cards: &[T],
    ) {
        if let (None, Some(card)) = (typed, self.deal(bag, cards)) {
            *field = card;
        }
    }
}
