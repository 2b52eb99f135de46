//! Sees the state of every node, and knows only what Raft promises: the properties of figure 3, and
//! that clients get right answers. It looks at no message.

use std::collections::BTreeMap;

use crate::node::Node;
use crate::protocol::*;

#[derive(Debug, Clone, Copy, PartialEq)]
pub(crate) enum Harm {
    TwoLeaders,
    LogsDiffer,
    CommitsDiffer,
    LeaderLacksCommit,
    /// Restarts and one fair election would lose a committed entry.
    CommitIsLosable,
    StatesDiffer,
    StaleRead,
}

#[derive(Default)]
pub(crate) struct Observer {
    leaders: BTreeMap<u64, usize>,

    /// By index, each with the term of the first node that relied on it.
    committed: BTreeMap<u64, (Entry, u64)>,
    machines: BTreeMap<u64, u64>,
    /// The last write of a client that is committed, and so may be acknowledged at any time.
    last_write: u64,
    /// What that was when each read arrived.
    reads: BTreeMap<u64, u64>,
}

fn require(is_safe: bool, harm: Harm) -> Result<(), Harm> {
    if is_safe { Ok(()) } else { Err(harm) }
}

/// Two logs are equal up to the last index at which they have the same term.
fn logs_match(one: &State, other: &State) -> bool {
    let shared = one.snapshot.last.index.max(other.snapshot.last.index) + 1
        ..=one.last().index.min(other.last().index);
    shared
        .rev()
        .skip_while(|&index| one.term_at(index) != other.term_at(index))
        .all(|index| one.entry(index) == other.entry(index))
}

impl Observer {
    /// Looks at the cluster after a step of `node`.
    pub(crate) fn observe(&mut self, node: &Node, all: &[Node]) -> Result<(), Harm> {
        let is_message = |event: &Event| matches!(event, Event::Send(_) | Event::Receive(_));
        if node.events.iter().all(is_message) {
            return Ok(());
        }
        let state = &node.state;
        let has_grown = node.events.iter().any(|event| {
            matches!(
                event,
                Event::Append(..) | Event::Compact(_) | Event::Boot { .. }
            )
        });
        require(
            !has_grown || all.iter().all(|other| logs_match(state, &other.state)),
            Harm::LogsDiffer,
        )?;
        for (index, &entry) in (state.snapshot.last.index + 1..=node.commit).zip(&state.log) {
            self.commit(index, entry, state.term)?;
        }
        node.events
            .iter()
            .try_for_each(|event| self.observe_effect(event, node))?;
        for leader in all.iter().filter(|node| node.role == Role::Leader) {
            let state = &leader.state;
            require(
                *self.leaders.entry(state.term).or_insert(leader.id) == leader.id,
                Harm::TwoLeaders,
            )?;
            for (&index, &(entry, term)) in self.committed.range(state.snapshot.last.index + 1..) {
                require(
                    term >= state.term || state.entry(index) == Some(entry),
                    Harm::LeaderLacksCommit,
                )?;
            }
        }
        require(!self.is_losable(all), Harm::CommitIsLosable)
    }

    /// A schedule would have to be lucky to go on with just that election, so the observer looks ahead.
    fn is_losable(&self, all: &[Node]) -> bool {
        let Some((&index, &(entry, _))) = self.committed.last_key_value() else {
            return false;
        };
        let rank = |state: &State| (state.last().term, state.last().index);
        let can_win = |candidate: usize, state: &State| {
            let voters = state.configuration(state.last().index).0;
            let willing = each(voters).filter(|&voter| {
                rank(&all[voter].disk).min(rank(&all[voter].state)) <= rank(state)
            });
            voters >> candidate & 1 == 1 && willing.count() * 2 > each(voters).count()
        };
        let lacks =
            |state: &State| index > state.snapshot.last.index && state.entry(index) != Some(entry);
        all.iter().any(|node| {
            [&node.state, &node.disk]
                .into_iter()
                .any(|state| lacks(state) && can_win(node.id, state))
        })
    }

    fn observe_effect(&mut self, event: &Event, node: &Node) -> Result<(), Harm> {
        match *event {
            Event::Apply {
                index,
                entry,
                machine,
            } => {
                self.commit(index, entry, node.state.term)?;
                require(
                    *self.machines.entry(index).or_insert(machine) == machine,
                    Harm::StatesDiffer,
                )
            }
            Event::ServeWrite(index, entry) => self.commit(index, entry, node.state.term),
            Event::Read(id) => {
                self.reads.insert(id, self.last_write);
                Ok(())
            }
            Event::ServeRead { id, index } => require(index >= self.reads[&id], Harm::StaleRead),
            _ => Ok(()),
        }
    }

    fn commit(&mut self, index: u64, entry: Entry, term: u64) -> Result<(), Harm> {
        if entry.value > 0 {
            self.last_write = self.last_write.max(index);
        }
        require(
            self.committed.entry(index).or_insert((entry, term)).0 == entry,
            Harm::CommitsDiffer,
        )
    }
}
