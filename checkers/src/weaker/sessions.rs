//! Checks the session guarantees: monotonic reads, read your writes and writes follow reads.

use super::answer::{Answer, Cause};
use super::facts::Facts;
use super::graph::{Constraint, first_broken};
use super::results::Guarantee;
use crate::limits::Budget;

/// Checks one session guarantee.
pub(super) fn check(facts: &Facts<'_>, guarantee: Guarantee, budget: &Budget) -> Answer {
    let mut constraints = Vec::new();
    // Each operation comes with the write that it read or made. A constraint arises at the
    // completion of a read or the invocation of a write.
    let mut require = |(first, from): (u32, u32), (second, to): (u32, u32), since: u32| {
        if from != to && !facts.is_before(from, to) {
            let goes_back = facts.is_before(to, from);
            constraints.push(Constraint {
                writes: [from, to],
                calls: [first, second],
                since,
                is_impossible: goes_back,
                goes_back,
            });
        }
    };
    let mut unwritten = Vec::new();
    let mut ambiguous = 0;
    for process in &facts.processes {
        // The last read whose write is known, and the last completed write.
        let (mut last_read, mut last_write) = (None, None);
        // The reads since `last_write`, which constrain the next write.
        let mut unfollowed = Vec::new();
        for &number in process {
            let call = facts.call(number);
            match sources(facts, number) {
                None => {}
                Some([]) => unwritten.push((call.ends, Cause::Unwritten(number))),
                Some(&[write]) => {
                    let read = (number, write);
                    match (guarantee, last_read.replace(read), last_write) {
                        (Guarantee::MonotonicReads, Some(before), _)
                        | (Guarantee::ReadYourWrites, _, Some(before)) => {
                            require(before, read, call.ends);
                        }
                        (Guarantee::WritesFollowReads, ..) => unfollowed.push(read),
                        _ => {}
                    }
                }
                Some(_) => ambiguous += 1,
            }
            if call.writes().is_none() {
                continue;
            }
            for &read in &unfollowed {
                let is_own = read.0 == number;
                let since = if is_own { call.ends } else { call.begins };
                require(read, (number, number), since);
            }
            if call.is_completed() {
                // Real time already orders later writes after this one.
                unfollowed.clear();
                last_write = Some((number, number));
            }
        }
    }
    let broken = first_broken(constraints, Some(&facts.calls), budget);
    let causes = unwritten.into_iter().chain(broken);
    let reads = match (causes.min_by_key(|(since, _)| *since), ambiguous) {
        (Some((_, cause)), _) => return Answer::Broken(cause),
        (None, 0) => return Answer::Holds,
        (None, 1) => "1 read returned a value that was".to_owned(),
        (None, reads) => format!("{reads} reads returned values that were"),
    };
    Answer::Undecided(format!("{reads} written more than once"))
}

/// Returns the writes that a read may have seen: those of its value that began before it completed.
fn sources<'f>(facts: &'f Facts<'_>, read: u32) -> Option<&'f [u32]> {
    let writers = &facts.writers[facts.call(read).reads? as usize];
    let begun = writers.partition_point(|&write| !facts.is_before(read, write));
    Some(&writers[..begun])
}
