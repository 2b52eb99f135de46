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

/// No time among the parameters may be longer.
const WIDE_MS_MAX: u64 = 3_600_000;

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
    /// While this is set, parameters come from their whole range, and times follow this election timeout.
    pub election_ms: Option<u64>,
    /// The remaining cards of each deck, as indexes into the full deck. The cards depend on the
    /// size of the group, so each size has its own decks.
    decks: BTreeMap<(&'static str, usize), Vec<usize>>,
}

impl<'a> Draws<'a> {
    /// Creates a source with no cards dealt yet.
    pub(crate) fn new(stream: Stream, nodes: &'a [Name]) -> Self {
        Draws {
            stream,
            nodes,
            fixed_target: None,
            election_ms: None,
            decks: BTreeMap::new(),
        }
    }

    /// Deals the next card of the named deck, or `None` if `cards` is empty. The deck is reshuffled
    /// only when it runs out, so every choice comes up regularly. Callers must always pass the same
    /// cards for the same name.
    pub(crate) fn deal<T: Clone>(&mut self, deck: &'static str, cards: &[T]) -> Option<T> {
        let left = self.decks.entry((deck, self.nodes.len())).or_default();
        self.stream.deal(left, cards)
    }

    /// Deals a target role for a node fault from the named deck.
    pub(crate) fn target(&mut self, deck: &'static str) -> Option<Role> {
        self.target_among(deck, &TARGETS)
    }

    /// Deals one of `roles` from the named deck, omitting roles that select no node.
    pub(crate) fn target_among(&mut self, deck: &'static str, roles: &[Role]) -> Option<Role> {
        let leader = self.nodes.first().map(|node| &**node);
        let possible = |role: &&Role| !role.resolve(self.nodes, leader).is_empty();
        let roles: Vec<Role> = roles.iter().filter(possible).copied().collect();
        self.fixed_target.or_else(|| self.deal(deck, &roles))
    }

    /// Draws from `least..=most` so that each doubling is about as likely as any other.
    pub(crate) fn spread(&mut self, least: u64, most: u64) -> u64 {
        let (least, most) = (least.max(1), most.max(least).max(1));
        loop {
            let from = least << self.stream.below(u64::from((most / least).ilog2()) + 1);
            let drawn = self.between(from, from.saturating_mul(2) - 1);
            if drawn <= most {
                return drawn;
            }
        }
    }

    /// Returns `usual`, or a number spread over this range if parameters come from their whole range.
    pub(crate) fn wide(&mut self, usual: u64, least: u64, most: u64) -> u64 {
        self.election_ms.map_or(usual, |_| self.spread(least, most))
    }

    /// The same for a time, from a hundredth of an election timeout to ten.
    pub(crate) fn wide_ms(&mut self, usual_ms: u64) -> u64 {
        let election_ms = self.election_ms.unwrap_or_default();
        self.wide(
            usual_ms,
            election_ms / 100,
            (10 * election_ms).min(WIDE_MS_MAX),
        )
    }

    /// Draws uniformly from `least..=most`.
    pub(crate) fn between(&mut self, least: u64, most: u64) -> u64 {
        least.saturating_add(
            self.stream
                .below(most.saturating_sub(least).saturating_add(1)),
        )
    }
}
