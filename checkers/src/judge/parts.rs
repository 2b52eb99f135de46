//! Decides the parts of a history in parallel, with a result that does not depend on the threads.

use histories::Operations;

use super::Proposals;
use crate::engines::dispatch::{self, Conclusion, Violation};
use crate::engines::registers;
use crate::engines::subject::Subject;
use crate::engines::witness::{self, Log, LogOrder};
use crate::limits::{Budget, Exhausted, Limits};
use crate::model::Model;

/// The nodes that each of several parts gets before any part gets more. They suffice for all but
/// hard parts.
const FIRST_NODES_PER_MOMENT: u64 = 64;
const FIRST_NODES_MIN: u64 = 100_000;
/// If all parts are short, a quicker round comes first, since a few hard ones would take most of the time.
const SHORT_MOMENTS_MAX: usize = 1_000;
const QUICK_NODES: u64 = 10_000;
/// Among this many parts, starting the engines takes most of the time.
pub(super) const MANY_PARTS: usize = 100;
const TINY_CALLS_MAX: usize = 8;

/// The result for one part.
pub(super) struct Decided<'p, Op> {
    pub part: &'p Subject<Op>,
    pub conclusion: Conclusion,
    /// The result of trying the order of the system's log.
    pub witness: LogOrder,
    /// Its place by the [`Preference`] of its round.
    rank: u64,
}

/// Which of several violations is reported.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Preference {
    /// The one that shows first in the history, since the others may follow from it. All parts that
    /// have begun by then must be decided.
    Earliest,
    /// That of the largest part, which is started first. This is for parts that are slow to decide.
    Largest,
}

/// Decides the parts. The violated ones come first, led by the one to report. Unless `limits.all` is
/// set, parts that could not change that choice are left out.
///
/// Hard parts wait for a later round, so that they cannot hide a plain violation in another.
pub(super) fn decide_all<'p, M: Model>(
    model: &M,
    operations: &Operations<'_>,
    parts: &'p [Subject<M::Op>],
    limits: &Limits,
    budget: &Budget,
) -> Vec<Decided<'p, M::Op>> {
    let log = Log::of(operations);
    let has_positions = operations.events().log_positions().next().is_some();
    let proposals = Proposals::of(model, parts);
    let conclude = |part: &Subject<M::Op>, budget: &Budget, nodes: u64| {
        if proposals.explained.contains(&part.key()) {
            return (Conclusion::Linearizable, LogOrder::Absent);
        }
        if let Err(limit) = budget.check() {
            return (Conclusion::Undecided { limit, event: 0 }, LogOrder::Absent);
        }
        // The order of the system's log spares the engines their search.
        let parsed = has_positions.then(|| part.part(model, operations));
        let witness = parsed.map(|parsed| witness::of(model, operations, &log, &parsed, budget));
        let conclusion = match witness {
            Some(LogOrder::Explains) => Conclusion::Linearizable,
            _ if parts.len() >= MANY_PARTS && fits_as_invoked(model, part) => {
                Conclusion::Linearizable
            }
            _ => dispatch::decide(model, operations, part, &budget.with_nodes(nodes)),
        };
        (conclusion, witness.unwrap_or(LogOrder::Absent))
    };
    let decide = |part: &'p Subject<M::Op>, nodes: u64, preference: Preference| {
        let mut rank = position(operations, part, 0);
        if preference == Preference::Largest {
            rank |= u64::from(u32::MAX - part.operations() as u32) << 32;
        }
        let budget = budget.clone().with_rank(rank);
        let (conclusion, witness) = conclude(part, &budget, nodes);
        if let Conclusion::Violated(violation) = &conclusion {
            budget.cancel.note_violation();
            if preference == Preference::Earliest && parts.len() > 1 {
                rank = position(
                    operations,
                    part,
                    shown_by(model, part, violation, &budget.with_nodes(nodes)),
                );
            }
            if !limits.all {
                budget.stop_after(rank);
            }
        }
        Decided {
            part,
            conclusion,
            witness,
            rank,
        }
    };
    if let Some(suspect) = proposals.suspect.filter(|_| !limits.all && parts.len() > 1) {
        let decided = decide(suspect, u64::MAX, Preference::Largest);
        if matches!(decided.conclusion, Conclusion::Violated(_)) {
            return vec![decided];
        }
    }
    let first_nodes = |part: &Subject<M::Op>| match parts.len() {
        1 => u64::MAX,
        _ => (part.moments().len() as u64 * FIRST_NODES_PER_MOMENT).max(FIRST_NODES_MIN),
    };
    let preference = if model.is_external() {
        Preference::Largest
    } else {
        Preference::Earliest
    };
    let are_short = parts.len() > 1
        && parts
            .iter()
            .all(|part| part.moments().len() <= SHORT_MOMENTS_MAX);
    let in_round = |round: u8, part| match round {
        0 => decide(part, QUICK_NODES, preference),
        1 => decide(part, first_nodes(part), preference),
        _ => decide(part, u64::MAX, Preference::Largest),
    };
    let start = u8::from(!are_short);
    let mut decided = limits.in_parallel(parts, Subject::operations, |part| in_round(start, part));
    for round in (start + 1..=2).take_while(|_| parts.len() > 1 && !budget.has_stopped(u64::MAX)) {
        let hard = Vec::from_iter(decided.iter_mut().filter(|first| first.is_hard()));
        let waiting = Vec::from_iter(hard.iter().map(|first| first.part));
        let again = limits.in_parallel(
            &waiting,
            |part| part.operations(),
            |part| in_round(round, *part),
        );
        for (first, again) in hard.into_iter().zip(again) {
            *first = again;
        }
    }
    // How far the stopped parts got is chance. A disagreement of the engines is never dropped.
    decided.retain(|part| {
        !budget.has_stopped(part.rank) || matches!(part.conclusion, Conclusion::Disagreement(_))
    });
    decided.sort_by_key(|part| match part.conclusion {
        Conclusion::Violated(_) => part.rank,
        _ => u64::MAX,
    });
    decided
}

impl<Op> Decided<'_, Op> {
    fn is_hard(&self) -> bool {
        matches!(
            self.conclusion,
            Conclusion::Undecided {
                limit: Exhausted::Nodes | Exhausted::Memory,
                ..
            }
        )
    }
}

/// Returns a moment of the part by which it is not linearizable: the first, if that is cheap to find.
fn shown_by<M: Model>(
    model: &M,
    part: &Subject<M::Op>,
    violation: &Violation,
    budget: &Budget,
) -> usize {
    let of_register = || {
        let view = violation.in_registers.then(|| part.registers(model))??;
        registers::shortest_bad_prefix(&view.history, budget)
    };
    let of_hint = || {
        let last = violation.hint.as_ref()?.iter().max()?;
        part.moments()
            .iter()
            .rposition(|moment| moment >> 1 == *last)
    };
    let known = violation.event.or_else(of_register).or_else(of_hint);
    known
        .unwrap_or(usize::MAX)
        .min(part.moments().len().saturating_sub(1))
}

/// Returns the position of a part's moment among all events of the history.
fn position<Op: Clone + Eq + std::hash::Hash>(
    operations: &Operations<'_>,
    part: &Subject<Op>,
    moment: usize,
) -> u64 {
    part.moments().get(moment).map_or(0, |moment| {
        let (invoked, ended) = operations.positions(part.source(moment >> 1) as usize);
        ended.filter(|_| moment & 1 == 1).unwrap_or(invoked) as u64
    })
}

/// Returns whether a tiny part is legal in the order of its invocations, which respects real time.
fn fits_as_invoked<M: Model>(model: &M, subject: &Subject<M::Op>) -> bool {
    match subject {
        Subject::Part(part) if part.members.len() <= TINY_CALLS_MAX => {
            let mut ops = part.members.iter().map(|member| &member.op);
            let initial = model.initial(part.key.as_ref());
            (ops.try_fold(initial, |state, op| model.step(&state, op))).is_some()
        }
        _ => false,
    }
}
