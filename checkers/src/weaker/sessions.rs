//! Checks the session guarantees: monotonic reads, read your writes and writes follow reads.

use super::facts::{Call, Facts, Source};
use super::graph::{Closing, Edge, first_closing};
use super::{Answer, Cause, Guarantee};
use crate::limits::Budget;

/// One write must come before another because of two operations of one process.
#[derive(Debug, Clone, Copy)]
struct Constraint {
    edge: Edge,
    first: u32,
    second: u32,
    /// When the constraint arises: at the completion of a read or the invocation of a write.
    since: u32,
}

/// A process's reads and writes so far.
#[derive(Debug, Default)]
struct Session {
    /// The last read whose write is known, with that write.
    last_read: Option<(u32, u32)>,
    /// The process's last completed write, as operation and write index.
    last_write: Option<(u32, u32)>,
    /// For writes follow reads: the reads since `last_write`, which constrain the next write.
    unfollowed: Vec<(u32, u32)>,
}

/// Checks one session guarantee.
pub(super) fn check(facts: &Facts, guarantee: Guarantee, budget: &Budget) -> Answer {
    let mut constraints = Vec::new();
    let mut open_reads = 0_u64;
    // The first read to complete that returned an unwritten value.
    let mut unwritten_read: Option<(u32, u32)> = None;
    for process in &facts.processes {
        let mut session = Session::default();
        for &number in process {
            let call = &facts.calls[number as usize];
            if let Some(value) = call.reads {
                match facts.source(call, value) {
                    Source::One(write) => {
                        let read = (number, write);
                        session.read(read, call.ends, guarantee, &mut constraints);
                    }
                    Source::Several => open_reads += 1,
                    Source::Nothing => {
                        let found = (call.ends, number);
                        unwritten_read = Some(unwritten_read.unwrap_or(found).min(found));
                    }
                }
            }
            if let Some(write) = call.write {
                session.write((number, write), call, &mut constraints);
            }
        }
    }
    // Drop the constraints that real time already implies.
    let write = |number: u32| &facts.writes[number as usize];
    constraints
        .retain(|constraint| !write(constraint.edge.from).is_before(write(constraint.edge.to)));
    constraints
        .sort_unstable_by_key(|constraint| (constraint.since, constraint.second, constraint.first));
    let broken = first_broken(facts, &constraints, budget);
    let causes = unwritten_read.map(|(ends, read)| (ends, Cause::Unwritten(read)));
    match causes
        .into_iter()
        .chain(broken)
        .min_by_key(|(since, _)| *since)
    {
        Some((_, cause)) => Answer::Broken(cause),
        None if open_reads > 0 => Answer::Undecided(several_writers(open_reads)),
        None => Answer::Holds,
    }
}

/// Returns the reason for leaving a guarantee undecided when reads have ambiguous sources.
pub(super) fn several_writers(reads: u64) -> String {
    match reads {
        1 => "1 read returned a value that was written more than once".to_owned(),
        reads => format!("{reads} reads returned values that were written more than once"),
    }
}

impl Session {
    fn read(
        &mut self,
        read: (u32, u32),
        ends: u32,
        guarantee: Guarantee,
        constraints: &mut Vec<Constraint>,
    ) {
        let before = match guarantee {
            Guarantee::MonotonicReads => self.last_read,
            Guarantee::ReadYourWrites => self.last_write,
            _ => None,
        };
        constraints.extend(before.and_then(|before| constraint(before, read, ends)));
        self.last_read = Some(read);
        if guarantee == Guarantee::WritesFollowReads {
            self.unfollowed.push(read);
        }
    }

    fn write(&mut self, write: (u32, u32), call: &Call, constraints: &mut Vec<Constraint>) {
        for &read in &self.unfollowed {
            let since = match read.0 == write.0 {
                true => call.ends,
                false => call.begins,
            };
            constraints.extend(constraint(read, write, since));
        }
        if call.is_completed() {
            // Real time already orders later writes after this one.
            self.unfollowed.clear();
            self.last_write = Some(write);
        }
    }
}

fn constraint(
    (first, from): (u32, u32),
    (second, to): (u32, u32),
    since: u32,
) -> Option<Constraint> {
    let edge = Edge { from, to };
    (from != to).then_some(Constraint {
        edge,
        first,
        second,
        since,
    })
}

/// Finds the first constraint that leaves no real-time order of the writes, and when it arose.
fn first_broken(
    facts: &Facts,
    constraints: &[Constraint],
    budget: &Budget,
) -> Option<(u32, Cause)> {
    let write = |number: u32| &facts.writes[number as usize];
    // A constraint that directly contradicts real time needs no cycle search.
    let direct = constraints
        .iter()
        .position(|constraint| write(constraint.edge.to).is_before(write(constraint.edge.from)));
    let before = &constraints[..direct.unwrap_or(constraints.len())];
    let edges: Vec<Edge> = before.iter().map(|constraint| constraint.edge).collect();
    let number = match first_closing(&edges, Some(&facts.writes), |_| false, budget) {
        Closing::Edge(edge) => edge,
        Closing::Nothing => direct?,
        Closing::Unknown => return Some((u32::MAX, Cause::Unlocated)),
    };
    let constraint = constraints[number];
    Some((
        constraint.since,
        Cause::Pair(constraint.first, constraint.second),
    ))
}
