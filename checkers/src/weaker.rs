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
//! own definitions (`docs/guarantees.md`).

mod facts;
mod graph;
mod marks;
mod regular;
mod sequential;
mod sessions;

use std::collections::BTreeMap;

use histories::Operations;
use serde::{Serialize, Serializer};

use crate::limits::{Budget, Limits};
use crate::subject::{InRegisters, Subject};
use crate::words::amount;
use crate::{Cancel, Model};
use facts::Facts;
use marks::Marked;
use sequential::by_model;

/// Total time limit for checking the weaker guarantees.
const TIME_MS_MAX: u64 = 2_000;

/// A per-key guarantee that is weaker than linearizability.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Guarantee {
    /// A single order of all operations respects process order.
    SequentialConsistency,
    /// Each read finds the last write before it, or one that it overlaps.
    RegularRegister,
    /// For any two reads, one includes everything in the other.
    ComparableReads,
    /// No process reads a write older than one it read before.
    MonotonicReads,
    /// No process reads writes older than its own.
    ReadYourWrites,
    /// A process's writes are ordered after the writes it has read.
    WritesFollowReads,
}

impl Guarantee {
    /// Returns the guarantee's name.
    pub fn as_str(self) -> &'static str {
        match self {
            Guarantee::SequentialConsistency => "sequential consistency",
            Guarantee::RegularRegister => "regular register",
            Guarantee::ComparableReads => "comparable reads",
            Guarantee::MonotonicReads => "monotonic reads",
            Guarantee::ReadYourWrites => "read your writes",
            Guarantee::WritesFollowReads => "writes follow reads",
        }
    }
}

impl Serialize for Guarantee {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(self.as_str())
    }
}

/// Whether a guarantee holds.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum Standing {
    /// The guarantee holds.
    Holds,
    /// The guarantee is violated.
    Broken,
    /// The check was inconclusive. The finding gives the reason.
    Undecided,
}

/// The result for one guarantee.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Finding {
    /// The guarantee that was checked.
    pub guarantee: Guarantee,
    /// Whether it holds.
    pub standing: Standing,
    /// Why the guarantee is violated or undecided.
    pub reason: Option<String>,
    /// The invocation indexes of the operations that show the violation.
    ///
    /// For session guarantees and the regular register this is the earliest violation, dating reads
    /// by completion and writes by invocation. If each read identifies its write, the guarantee
    /// held until then.
    pub operations: Vec<u64>,
}

/// A read of a value that had certainly been overwritten.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct StaleRead {
    /// The index of its invocation.
    pub index: u64,
    /// The process.
    pub process: u64,
    /// The node that answered.
    pub node: Option<String>,
    /// The number of writes that began after the observed write completed and completed before the
    /// read began. If the read has several possible sources, this is the minimum over them.
    pub writes: u64,
    /// The time in nanoseconds from the first completion of such a write to the read's invocation.
    /// `None` if the history has no timestamps.
    pub behind_ns: Option<u64>,
}

/// The stalest reads.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Staleness {
    /// The read that missed the most writes.
    pub by_writes: StaleRead,
    /// The read whose value had been outdated longest. `None` if the history has no timestamps.
    pub by_time: Option<StaleRead>,
}

/// The weaker guarantees of one key.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Guarantees {
    /// The result for each checked guarantee, strongest first.
    pub findings: Vec<Finding>,
    /// The stalest reads, or `None` if no stale read was found.
    pub staleness: Option<Staleness>,
}

impl Guarantees {
    /// Formats the results as one sentence per line.
    pub fn lines(&self) -> Vec<String> {
        let of = |standing| {
            self.findings
                .iter()
                .filter(move |finding| finding.standing == standing)
        };
        let holding: Vec<&str> = of(Standing::Holds)
            .map(|finding| finding.guarantee.as_str())
            .collect();
        let mut lines = vec![match holding.is_empty() {
            true => "no weaker guarantee is known to hold".to_owned(),
            false => format!("weaker guarantees that still hold: {}", holding.join(", ")),
        }];
        for (word, standing) in [
            ("broken", Standing::Broken),
            ("not decided", Standing::Undecided),
        ] {
            let mut left: Vec<&Finding> = of(standing).collect();
            while let Some(first) = left.first().copied() {
                // Guarantees with the same reason share a line.
                let (alike, others): (Vec<&Finding>, Vec<&Finding>) =
                    left.into_iter().partition(|f| f.reason == first.reason);
                let names = alike.into_iter().map(|finding| finding.guarantee.as_str());
                let names: Vec<&str> = names.collect();
                let reason = first.reason.as_deref().unwrap_or("no reason is known");
                lines.push(format!("{word}: {}: {reason}", names.join(", ")));
                left = others;
            }
        }
        lines.extend(self.staleness.iter().flat_map(Staleness::lines));
        lines
    }
}

impl Staleness {
    fn lines(&self) -> Vec<String> {
        let first = &self.by_writes;
        let other = self
            .by_time
            .iter()
            .filter(|read| read.index != first.index)
            .map(|read| format!("the longest out of date was {}", read.describe()));
        let first = format!("the stalest read was {}", first.describe());
        std::iter::once(first).chain(other).collect()
    }
}

impl StaleRead {
    /// Formats `3 writes and 38.2 ms behind (operation 1042 of process 7 on n2)`.
    fn describe(&self) -> String {
        let writes = amount(self.writes, "write");
        let time = self
            .behind_ns
            .map_or_else(String::new, |ns| format!(" and {:.1} ms", ns as f64 / 1e6));
        let node = self.node.iter().map(|node| format!(" on {node}"));
        format!(
            "{writes}{time} behind (operation {} of process {}{})",
            self.index,
            self.process,
            node.collect::<String>()
        )
    }
}

/// Determines which guarantees hold for a part.
pub(crate) fn guarantees<M: Model>(
    model: &M,
    operations: &Operations<'_>,
    subject: &Subject<M::Op>,
    limits: &Limits,
    cancel: &Cancel,
) -> Option<Guarantees> {
    let limits = Limits {
        time_ms: limits.time_ms.min(TIME_MS_MAX),
        ..*limits
    };
    let budget = Budget::new(&limits, cancel);
    // A register view built by looking ahead assumes linearizability, so it is rejected below.
    let registers = subject.registers(model);
    let reporter = Reporter {
        model,
        operations,
        subject,
    };
    // A lock has a register view, but no operation reads it.
    let is_read = match subject {
        Subject::Part(part) => {
            let mut ops = part.members.iter().map(|member| &member.op);
            ops.any(|op| model.observed(op).is_some())
        }
        Subject::Register(_) => true,
    };
    let is_usable = |seen: &InRegisters<'_>| !seen.looks_ahead && !seen.allows_more && is_read;
    let Some(InRegisters { history, .. }) = registers.filter(is_usable) else {
        return reporter.of_marks(&budget);
    };
    // A compare-and-set in the view counts as a read only if its client observed the value.
    let has_seen = |member: u32| match subject {
        Subject::Part(part) => model.observed(&part.members[member as usize].op).is_some(),
        Subject::Register(_) => true,
    };
    let process = |member: u32| operations.packed(subject.source(member) as usize).process;
    let facts = Facts::new(&history, process, has_seen);
    let mut findings = vec![reporter.to_finding(
        Guarantee::SequentialConsistency,
        sequential::check(&facts, &budget),
    )];
    let (regular, stale) = regular::check(&facts);
    findings.push(reporter.to_finding(Guarantee::RegularRegister, regular));
    for guarantee in [
        Guarantee::MonotonicReads,
        Guarantee::ReadYourWrites,
        Guarantee::WritesFollowReads,
    ] {
        let answer = sessions::check(&facts, guarantee, &budget);
        findings.push(reporter.to_finding(guarantee, answer));
    }
    Some(Guarantees {
        findings,
        staleness: reporter.staleness(&stale),
    })
}

/// The result of a check. Operations are identified by their numbers in the part.
#[derive(Debug, Clone, PartialEq, Eq)]
enum Answer {
    Holds,
    Broken(Cause),
    Undecided(String),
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

/// Turns answers into findings with messages.
struct Reporter<'a, M: Model> {
    model: &'a M,
    operations: &'a Operations<'a>,
    subject: &'a Subject<M::Op>,
}

impl<M: Model> Reporter<'_, M> {
    /// Checks an object other than a register, using the model's step function and marks.
    fn of_marks(&self, budget: &Budget) -> Option<Guarantees> {
        let Subject::Part(part) = self.subject else {
            return None;
        };
        let mut times = vec![(0, None); part.members.len()];
        for (position, moment) in (0..).zip(&part.moments) {
            let (begins, ends) = &mut times[(moment >> 1) as usize];
            match moment & 1 {
                0 => *begins = position,
                _ => *ends = Some(position),
            }
        }
        let mut begun: Vec<u32> = (0..part.members.len() as u32).collect();
        begun.sort_by_key(|member| times[*member as usize].0);
        let mut processes: BTreeMap<u64, Vec<by_model::Call<'_, M::Op>>> = BTreeMap::new();
        let mut marked = Vec::new();
        for member in begun {
            let op = &part.members[member as usize].op;
            let process = self.packed(member).process;
            let (begins, ends) = times[member as usize];
            let calls = processes.entry(process).or_default();
            calls.push(by_model::Call { op, ends });
            marked.extend(self.model.marks(op).map(|(place, marks)| {
                let call = marks::Call {
                    process,
                    begins,
                    ends,
                    marks,
                };
                (member, place, call)
            }));
        }
        let marked = Marked::all(marked);
        let processes: Vec<_> = processes.into_values().collect();
        let initial = self.model.initial(part.key.as_ref());
        let mut findings = Vec::new();
        for guarantee in [
            Guarantee::ComparableReads,
            Guarantee::MonotonicReads,
            Guarantee::ReadYourWrites,
        ] {
            let answer = marks::check(&marked, guarantee, budget);
            findings.extend(answer.map(|answer| self.to_finding(guarantee, answer)));
        }
        let behind = marked.iter().map(|marked| marked.behind(budget));
        // The stalest read is unknown unless all reads were measured.
        let behind = behind.collect::<Option<Vec<_>>>().unwrap_or_default();
        let stale: Vec<regular::Stale> = behind.into_iter().flatten().collect();
        // Search last, because it may use up the time limit.
        let order = by_model::check(self.model, initial, &processes, budget);
        findings.insert(0, self.to_finding(Guarantee::SequentialConsistency, order));
        Some(Guarantees {
            findings,
            staleness: self.staleness(&stale),
        })
    }

    fn to_finding(&self, guarantee: Guarantee, answer: Answer) -> Finding {
        let (standing, reason, members) = match answer {
            Answer::Holds => (Standing::Holds, None, Vec::new()),
            Answer::Undecided(reason) => (Standing::Undecided, Some(reason), Vec::new()),
            Answer::Broken(cause) => {
                let (reason, members) = self.describe_cause(guarantee, cause);
                (Standing::Broken, Some(reason), members)
            }
        };
        Finding {
            guarantee,
            standing,
            reason,
            operations: members
                .into_iter()
                .map(|member| self.packed(member).invoked.index)
                .collect(),
        }
    }

    fn describe_cause(&self, guarantee: Guarantee, cause: Cause) -> (String, Vec<u32>) {
        match cause {
            Cause::Unwritten(read) => (
                format!(
                    "{} returned a value that had not been written{}",
                    self.name(read),
                    match guarantee {
                        Guarantee::SequentialConsistency => "",
                        _ => " by then",
                    }
                ),
                vec![read],
            ),
            Cause::Overwritten(read) => (
                format!(
                    "{} saw neither a latest write nor a concurrent one",
                    self.name(read)
                ),
                vec![read],
            ),
            Cause::ImpossibleMismatch(call) => (
                format!(
                    "{} reported a mismatch, but no latest or concurrent write has another value",
                    self.name(call)
                ),
                vec![call],
            ),
            Cause::Pair(first, second) => {
                let (first_name, second_name) = (self.name(first), self.name(second));
                let words = match guarantee {
                    Guarantee::MonotonicReads => "saw an older write than an earlier read,",
                    Guarantee::ReadYourWrites => "saw an older write than its process's own,",
                    Guarantee::WritesFollowReads => "is older than what its process read before,",
                    _ => "would have to precede an earlier operation of its process,",
                };
                (
                    format!("{second_name} {words} {first_name}"),
                    vec![first, second],
                )
            }
            Cause::Behind(first, second) => {
                let (first_name, second_name) = (self.name(first), self.name(second));
                let words = match guarantee {
                    Guarantee::ComparableReads => "is neither a subset nor a superset of",
                    Guarantee::MonotonicReads => "lacks part of its process's earlier read,",
                    _ => "misses its process's own update,",
                };
                let words = format!("{second_name} {words} {first_name}");
                (words, vec![first, second])
            }
            Cause::Fork(first, second) => (
                format!(
                    "{} and {} found the value of one write",
                    self.name(first),
                    self.name(second)
                ),
                vec![first, second],
            ),
            Cause::Cycle(cas) => (
                format!(
                    "{} found a value that could only come from itself",
                    self.name(cas)
                ),
                vec![cas],
            ),
            Cause::Unlocated => (
                "no such order explains the operations".to_owned(),
                Vec::new(),
            ),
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
            operation.process, operation.invoked.index
        )
    }

    fn packed(&self, member: u32) -> histories::PackedOperation {
        let source = self.subject.source(member);
        self.operations.packed(source as usize)
    }

    fn staleness(&self, stale: &[regular::Stale]) -> Option<Staleness> {
        let has_times = (0..self.subject.operations() as u32).any(|member| {
            let invoked = self.packed(member).invoked;
            invoked.time_ns != invoked.index
        });
        let behind_ns = |stale: &regular::Stale| {
            let began = self.packed(stale.read).invoked.time_ns;
            let ended = self.packed(stale.overwriter).ended;
            began.saturating_sub(ended.map_or(began, |ended| ended.time_ns))
        };
        let read = |stale: &regular::Stale| {
            let source = self.subject.source(stale.read) as usize;
            let operation = self.operations.get(source);
            StaleRead {
                index: operation.invoked.index,
                process: operation.process,
                node: operation.node.as_deref().map(str::to_owned),
                writes: stale.writes,
                behind_ns: has_times.then(|| behind_ns(stale)),
            }
        };
        // The first read wins a tie.
        let first = |stale: &regular::Stale| std::cmp::Reverse(stale.read);
        let by_writes = stale
            .iter()
            .max_by_key(|stale| (stale.writes, behind_ns(stale), first(stale)))?;
        let by_time = stale
            .iter()
            .filter(|_| has_times)
            .max_by_key(|stale| (behind_ns(stale), first(stale)));
        Some(Staleness {
            by_writes: read(by_writes),
            by_time: by_time.map(read),
        })
    }
}

#[cfg(test)]
mod tests;
