//! Checks the session guarantees: monotonic reads, read your writes and writes follow reads.

use super::facts::Facts;
use super::graph::{Constraint, first_broken};
use super::{Answer, Cause};
use crate::limits::Budget;
use crate::results::Guarantee;

/// A process's operations so far. Each comes with the write that it read or made.
#[derive(Debug, Clone, Default)]
struct Session {
    /// The last read whose write is known.
    read: Option<(u32, u32)>,
    /// The last completed write.
    write: Option<(u32, u32)>,
    /// The reads since then, which constrain the next write.
    unfollowed: Vec<(u32, u32)>,
}

/// Checks one session guarantee.
pub(super) fn check(facts: &Facts<'_>, guarantee: Guarantee, budget: &Budget) -> Answer {
    let mut constraints = Vec::new();
    // A constraint arises at the completion of a read or the invocation of a write.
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
    let mut sessions = vec![Session::default(); facts.processes];
    for (number, call) in facts.operations() {
        let session = &mut sessions[call.process];
        // A read may have seen the writes of its value that began before it completed.
        let has_begun = |write: &u32| !facts.is_before(number, *write);
        let writers = call.reads.map(|value| facts.writers[value as usize]);
        match writers.map(|writers| writers.map(|write| write.filter(has_begun))) {
            None => {}
            Some([None, _]) => unwritten.push((call.ends, Cause::Unwritten(number))),
            Some([Some(write), None]) => {
                let read = (number, write);
                match (guarantee, session.read.replace(read), session.write) {
                    (Guarantee::MonotonicReads, Some(before), _)
                    | (Guarantee::ReadYourWrites, _, Some(before)) => {
                        require(before, read, call.ends);
                    }
                    (Guarantee::WritesFollowReads, ..) => session.unfollowed.push(read),
                    _ => {}
                }
            }
            Some(_) => ambiguous += 1,
        }
        if call.writes().is_none() {
            continue;
        }
        for &read in &session.unfollowed {
            let is_own = read.0 == number;
            let since = if is_own { call.ends } else { call.begins };
            require(read, (number, number), since);
        }
        if call.is_completed() {
            // Real time already orders later writes after this one.
            session.unfollowed.clear();
            session.write = Some((number, number));
        }
    }
    let broken = first_broken(constraints, Some(&facts.calls), budget);
    let causes = unwritten.into_iter().chain(broken.unwrap_or(None));
    let reads = match (causes.min_by_key(|(since, _)| *since), ambiguous) {
        (Some((_, cause)), _) => return Answer::Broken(cause),
        (None, _) if broken.is_err() => return Answer::out_of_time(),
        (None, 0) => return Answer::Holds,
        (None, 1) => "1 read returned a value that was".to_owned(),
        (None, reads) => format!("{reads} reads returned values that were"),
    };
    Answer::Undecided(format!("{reads} written more than once"))
}
