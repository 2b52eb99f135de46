//! What the nodes log, as far as a schedule can wait for it.

use std::collections::BTreeMap;

use strum::{IntoStaticStr, VariantArray};

use crate::names::by_name;
use crate::target::{FileAccess, Name};

/// A step of the protocol that a node logs. Its name is its field in a definition's `[events]`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord, VariantArray, IntoStaticStr)]
#[strum(serialize_all = "snake_case")]
#[non_exhaustive]
pub enum Event {
    /// The node stands for election, and so has voted for itself.
    Candidate,
    /// The node has won an election.
    Leader,
    /// The node has become a follower.
    Follower,
    /// The node has granted a vote.
    Vote,
    /// The node has taken a snapshot.
    SnapshotTaken,
    /// The node has begun to send or to receive a snapshot.
    SnapshotBegun,
    /// The node has installed a snapshot that it received.
    SnapshotInstalled,
}
by_name!(Event, "event");

/// What a line of a log can show.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub enum Sign {
    /// An event, by the patterns of the definition.
    Event(Event),
    /// A match of this regular expression.
    Pattern(String),
    /// An event or an assertion of the SDK, whose name or message matches this regular expression.
    Reached(String),
    /// Not a line, but an operation on the node's disk.
    File(FileAccess),
}

/// Which node showed which sign last. Lines are numbered from 1, in the order of their discovery.
#[derive(Debug, Clone, Default)]
pub struct Sightings {
    count: u64,
    last: BTreeMap<Sign, BTreeMap<Name, u64>>,
}

impl Sightings {
    /// Notes that a node has logged a line with this sign.
    pub fn add(&mut self, sign: Sign, node: Name) {
        self.count += 1;
        self.last.entry(sign).or_default().insert(node, self.count);
    }

    /// Returns the number of the newest line.
    pub(crate) fn count(&self) -> u64 {
        self.count
    }

    /// Returns the nodes that showed a sign after line `since`, each with its last such line.
    pub(super) fn after<'a>(
        &'a self,
        since: u64,
        sign: &Sign,
    ) -> impl Iterator<Item = (u64, &'a Name)> + use<'a> {
        let nodes = self.last.get(sign).into_iter().flatten();
        nodes.filter_map(move |(node, line)| (*line > since).then_some((*line, node)))
    }
}
