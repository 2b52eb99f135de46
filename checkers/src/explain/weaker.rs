//! Finds the weaker guarantees that still hold for a key that is not linearizable.
//!
//! # Registers
//!
//! *The writes* are the initial value and every update that completed or has an unknown outcome.
//! *The reads* are the completed reads. A successful compare-and-set is both. Write *a* precedes
//! write *b* in real time if *a* completed before *b* began. Processes are numbered as recorded.
//! After an unknown outcome, a client continues as a new process, independent of the old one.
//!
//! - **Sequential consistency** (Lamport 1979): one order of the operations respects process order
//!   and explains every observation. It may omit operations with unknown outcomes, and it ignores
//!   real time between processes.
//! - **Regular register** (Lamport 1986; for several writers, MWReg of Shao, Pierce and Welch
//!   2003): each read returns a concurrent write, or a preceding write that no other preceding
//!   write follows in real time.
//! - **Session guarantees** (Terry et al. 1994): some order of the writes respects real time and
//!   the guarantee's rule. Each guarantee may use a different order.
//!   - **Monotonic reads**: a process never reads a write older than one it read before.
//!   - **Read your writes**: a process never reads a write older than one it made before.
//!   - **Writes follow reads**: a process's write is never older than one it read before.
//!   - Monotonic writes needs no check, because real-time order includes process order.
//!
//! All guarantees except sequential consistency also require that each read returns the value of a
//! write that began before the read completed.
//!
//! If every value has one writer, each read identifies its write and all guarantees are decided in
//! almost linear time. If values repeat, reads with an ambiguous source are skipped. A violation is
//! then still certain, but finding none leaves the guarantee undecided. Regularity and staleness
//! consider each read separately, so they are always decided. Sequential consistency falls back to
//! a bounded search.
//!
//! # Other objects
//!
//! Sequential consistency is checked by a search with the model's step function. If observations
//! reveal the updates they include ([`Model::marks`]), some other guarantees are checked with their
//! own definitions (`docs/checker.md`).

mod facts;
mod graph;
mod marks;
mod regular;
mod search;
mod sequential;
mod sessions;
mod stale;

use std::cmp::Reverse;
use std::collections::BTreeMap;

use Guarantee::{
    ComparableReads, MonotonicReads, ReadYourWrites, RegularRegister, SequentialConsistency,
    WritesFollowReads,
};
use histories::{Operations, PackedOperation};

use crate::engines::normalise::Part;
use crate::engines::registers::RegisterHistory;
use crate::engines::subject::Subject;
use crate::explain::CUT_SHORT;
use crate::limits::Budget;
use crate::model::Model;
use crate::results::{Finding, Guarantee, Guarantees, StaleRead, Staleness, Standing};
use facts::Facts;
use marks::Marked;
use search::Search;
use stale::Stale;

/// Total time limit for checking the weaker guarantees.
const TIME_MS_MAX: u64 = 2_000;
/// The check of a register's guarantee reads this many calls in the time of one step.
const CALLS_PER_STEP: usize = 16;

/// Determines which guarantees hold for a part.
pub(crate) fn guarantees<M: Model>(
    model: &M,
    operations: &Operations<'_>,
    subject: &Subject<M::Op>,
    budget: &Budget,
) -> Option<Guarantees> {
    let checks = Checks {
        model,
        operations,
        subject,
        budget: budget.for_refinement().within_ms(TIME_MS_MAX),
    };
    // A lock has a register view, but no operation reads it.
    let is_read = (0..subject.operations() as u32).any(|member| checks.has_seen(member));
    // A view that looks ahead assumes linearizability.
    let registers = subject.registers(model);
    let registers = registers.filter(|view| is_read && !view.looks_ahead && !view.allows_more);
    let (answers, stale) = match (registers, subject) {
        (Some(registers), _) => checks.of_register(&registers.history),
        (None, Subject::Part(part)) => checks.of_object(part),
        (None, Subject::Register(_)) => return None,
    };
    let finding = |(guarantee, answer)| checks.finding(guarantee, answer);
    Some(Guarantees {
        findings: answers.into_iter().map(finding).collect(),
        staleness: checks.staleness(&stale),
    })
}

/// Runs the checks of one part and puts their answers into words.
///
/// Sequential consistency is listed first but checked last, because it may use up the budget.
struct Checks<'a, M: Model> {
    model: &'a M,
    operations: &'a Operations<'a>,
    subject: &'a Subject<M::Op>,
    budget: Budget,
}

impl<M: Model> Checks<'_, M> {
    fn of_register(&self, history: &RegisterHistory) -> (Vec<(Guarantee, Answer)>, Vec<Stale>) {
        let process = |member| self.packed(member).process;
        let facts = Facts::new(history, process, |member| self.has_seen(member));
        let (regular, stale) = regular::check(&facts);
        let mut answers = vec![(RegularRegister, regular)];
        let pass = history.calls.len() / CALLS_PER_STEP;
        self.budget.spend(pass);
        let if_affordable = |check: &dyn Fn() -> Answer| {
            self.budget.spend(pass);
            match self.budget.is_spent() {
                true => Answer::cut_short(),
                false => check(),
            }
        };
        for guarantee in [MonotonicReads, ReadYourWrites, WritesFollowReads] {
            let check = || sessions::check(&facts, guarantee, &self.budget);
            answers.push((guarantee, if_affordable(&check)));
        }
        let order = if_affordable(&|| sequential::check(&facts, &self.budget));
        answers.insert(0, (SequentialConsistency, order));
        (answers, stale)
    }

    /// Checks an object other than a register, using the model's step function and marks.
    fn of_object(&self, part: &Part<M::Op>) -> (Vec<(Guarantee, Answer)>, Vec<Stale>) {
        let mut processes: BTreeMap<u64, Vec<_>> = BTreeMap::new();
        let mut marked = Vec::new();
        for (number, interval) in (0..).zip(part.intervals()) {
            let process = self.packed(number).process;
            if let Some((place, marks)) = self.model.marks(&interval.op) {
                let call = marks::Call {
                    number,
                    process,
                    begins: interval.begins,
                    ends: interval.ends,
                    marks,
                };
                marked.push((place, call));
            }
            processes.entry(process).or_default().push(interval);
        }
        let marked = Marked::all(marked);
        let mut answers = Vec::new();
        for guarantee in [ComparableReads, MonotonicReads, ReadYourWrites] {
            let answer = marks::check(&marked, guarantee, &self.budget);
            answers.extend(answer.map(|answer| (guarantee, answer)));
        }
        // The stalest read is unknown unless all reads were measured.
        let stale: Option<Vec<_>> = marked.iter().map(|one| one.behind(&self.budget)).collect();
        let search = Search {
            model: self.model,
            processes: &processes.into_values().collect::<Vec<_>>(),
            access: |_: &M::Op| None,
        };
        let order = search.check(self.model.initial(part.key.as_ref()), &self.budget);
        answers.insert(0, (SequentialConsistency, order));
        (answers, stale.unwrap_or_default().concat())
    }

    /// Returns whether the operation's client observed a value. Otherwise it is no read, even if
    /// the view has a compare-and-set for it.
    fn has_seen(&self, member: u32) -> bool {
        let Subject::Part(part) = self.subject else {
            return true;
        };
        let op = &part.members[member as usize].op;
        self.model.observed(op).is_some()
    }

    fn finding(&self, guarantee: Guarantee, answer: Answer) -> Finding {
        let (standing, reason, members) = match answer {
            Answer::Holds => (Standing::Holds, None, Vec::new()),
            Answer::Undecided(reason) => (Standing::Undecided, Some(reason), Vec::new()),
            Answer::Broken(cause) => {
                let (reason, members) = self.describe(guarantee, cause);
                (Standing::Broken, Some(reason), members)
            }
        };
        let index = |member| self.packed(member).invoked.index;
        Finding {
            guarantee,
            standing,
            reason,
            operations: members.into_iter().map(index).collect(),
        }
    }

    /// Returns the reason for a violation, and the operations that it names.
    fn describe(&self, guarantee: Guarantee, cause: Cause) -> (String, Vec<u32>) {
        let one = |call, words: &str| (format!("{} {words}", self.name(call)), vec![call]);
        let two = |first, second, words: &str| {
            let reason = format!("{} {words} {}", self.name(second), self.name(first));
            (reason, vec![first, second])
        };
        match cause {
            Cause::Unwritten(read) if guarantee == SequentialConsistency => {
                one(read, "returned a value that had not been written")
            }
            Cause::Unwritten(read) => {
                one(read, "returned a value that had not been written by then")
            }
            Cause::Overwritten(read) => {
                one(read, "saw neither a latest write nor a concurrent one")
            }
            Cause::ImpossibleMismatch(cas) => one(
                cas,
                "reported a mismatch, but no latest or concurrent write has another value",
            ),
            Cause::Cycle(cas) => one(cas, "found a value that could only come from itself"),
            Cause::Pair(first, second) => {
                let words = match guarantee {
                    MonotonicReads => "saw an older write than an earlier read,",
                    ReadYourWrites => "saw an older write than its process's own,",
                    WritesFollowReads => "is older than what its process read before,",
                    _ => "would have to precede an earlier operation of its process,",
                };
                two(first, second, words)
            }
            Cause::Behind(first, second) => {
                let words = match guarantee {
                    ComparableReads => "is neither a subset nor a superset of",
                    MonotonicReads => "lacks part of its process's earlier read,",
                    _ => "misses its process's own update,",
                };
                two(first, second, words)
            }
            Cause::Fork(first, second) => {
                let both = [first, second].map(|cas| self.name(cas)).join(" and ");
                let reason = format!("{both} found the value of one write");
                (reason, vec![first, second])
            }
            Cause::Unlocated => ("no such order explains the operations".to_owned(), vec![]),
        }
    }

    /// Formats `the read of 5 by process 7 (operation 1042)`.
    fn name(&self, member: u32) -> String {
        let source = self.subject.source(member) as usize;
        let operation = self.operations.get(source);
        let what = match self.model.parse(&operation) {
            Ok(Some(op)) => self.model.describe(&op),
            Ok(None) | Err(_) => operation.f.to_string(),
        };
        format!(
            "the {what} by process {} (operation {})",
            self.operations.events().client(operation.process),
            operation.invoked.index
        )
    }

    fn packed(&self, member: u32) -> PackedOperation {
        let source = self.subject.source(member);
        self.operations.packed(source as usize)
    }

    fn staleness(&self, stale: &[Stale]) -> Option<Staleness> {
        let has_times = (0..self.subject.operations() as u32).any(|member| {
            let invoked = self.packed(member).invoked;
            invoked.time_ns != invoked.index
        });
        let behind_ns = |stale: &Stale| {
            let began = self.packed(stale.read).invoked.time_ns;
            let ended = self.packed(stale.overwriter).ended;
            began.saturating_sub(ended.map_or(began, |ended| ended.time_ns))
        };
        let read = |stale: &Stale| {
            let source = self.subject.source(stale.read) as usize;
            let operation = self.operations.get(source);
            StaleRead {
                index: operation.invoked.index,
                process: operation.process,
                client: self.operations.events().client(operation.process),
                node: operation.node.as_deref().map(str::to_owned),
                writes: stale.writes,
                behind_ns: has_times.then(|| behind_ns(stale)),
            }
        };
        // The first read wins a tie.
        let age = |stale: &&Stale| (behind_ns(stale), Reverse(stale.read));
        let by_writes = stale.iter().max_by_key(|one| (one.writes, age(one)))?;
        let by_time = stale.iter().filter(|_| has_times).max_by_key(age);
        Some(Staleness {
            by_writes: read(by_writes),
            by_time: by_time.map(read),
        })
    }
}

/// The result of a check. Operations are identified by their numbers in the part.
#[derive(Debug, Clone, PartialEq, Eq)]
enum Answer {
    Holds,
    Broken(Cause),
    Undecided(String),
}

impl Answer {
    fn out_of_time() -> Self {
        Answer::Undecided("its time limit was reached".to_owned())
    }

    fn cut_short() -> Self {
        Answer::Undecided(CUT_SHORT.to_owned())
    }
}

/// The cause of a violation.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Cause {
    /// A read of a value that no write had written.
    Unwritten(u32),
    /// A read of a value that was overwritten.
    Overwritten(u32),
    /// A compare-and-set reported a mismatch, although only the expected value was possible.
    ImpossibleMismatch(u32),
    /// Two operations of one process, in this order.
    Pair(u32, u32),
    /// The second operation missed something that the first read or wrote.
    Behind(u32, u32),
    /// Two compare-and-sets that found the value of one write.
    Fork(u32, u32),
    /// A compare-and-set read a value that depends on its own write.
    Cycle(u32),
    /// No specific operation was identified.
    Unlocated,
}

#[cfg(test)]
mod tests;
