//! Randomness for fault parameters: a seeded stream and shuffled decks of choices.

use std::collections::BTreeMap;

use seeds::Stream;

use crate::aim::Role;
use crate::kinds::Kind;
use crate::target::Name;

/// Target roles for node faults, repeated by weight. The leader is hit about half the time, because
/// most Raft bugs appear around a leader change.
const TARGETS: [Role; 9] = [
    Role::Leader,
    Role::Leader,
    Role::Leader,
    Role::Leader,
    Role::Follower,
    Role::One,
    Role::Minority,
    Role::Majority,
    Role::All,
];

/// The maximum number of cards of one kind in a deck.
const WEIGHT_MAX: u32 = 100;

/// Repeats a kind according to its weight.
pub(crate) fn cards((kind, weight): (&Kind, &u32)) -> std::iter::RepeatN<Kind> {
    std::iter::repeat_n(*kind, (*weight).clamp(1, WEIGHT_MAX) as usize)
}

/// The source of randomness for one schedule.
pub(crate) struct Draws<'a> {
    /// The seeded random stream.
    pub stream: Stream,
    /// The nodes of the group that a fault is drawn for.
    pub nodes: &'a [Name],
    /// The target of every fault that is drawn while this is set.
    pub fixed_target: Option<Role>,
    /// The remaining cards of each deck, as indexes into the full deck. The cards depend on the
    /// size of the group, so each size has its own decks.
    decks: BTreeMap<(&'static str, usize), Vec<usize>>,
}

impl<'a> Draws<'a> {
    /// Creates a source with no cards dealt yet.
    pub fn new(stream: Stream, nodes: &'a [Name]) -> Self {
        Draws {
            stream,
            nodes,
            fixed_target: None,
            decks: BTreeMap::new(),
        }
    }

    /// Deals the next card of the named deck, or `None` if `cards` is empty. The deck is reshuffled
    /// only when it runs out, so every choice comes up regularly. Callers must always pass the same
    /// cards for the same name.
    pub fn deal<T: Clone>(&mut self, deck: &'static str, cards: &[T]) -> Option<T> {
        let left = self.decks.entry((deck, self.nodes.len())).or_default();
        if left.is_empty() {
            left.extend(0..cards.len());
            self.stream.shuffle(left);
        }
        cards.get(left.pop()?).cloned()
    }

    /// Deals a target role for a node fault from the named deck.
    pub fn target(&mut self, deck: &'static str) -> Option<Role> {
        self.target_among(deck, &TARGETS)
    }

    /// Deals one of `roles` from the named deck, omitting roles that select no node.
    pub fn target_among(&mut self, deck: &'static str, roles: &[Role]) -> Option<Role> {
        let leader = self.nodes.first().map(|node| &**node);
        let possible = |role: &&Role| !role.resolve(self.nodes, leader).is_empty();
        let roles: Vec<Role> = roles.iter().filter(possible).copied().collect();
        self.fixed_target.or_else(|| self.deal(deck, &roles))
    }

    /// Draws uniformly from `least..=most`.
    pub fn between(&mut self, least: u64, most: u64) -> u64 {
        least.saturating_add(
            self.stream
                .below(most.saturating_sub(least).saturating_add(1)),
        )
    }
}
