//! Chooses the engine for a part: a specialized one if it applies, otherwise the general search.
//!
//! As far as the budget allows, a specialized engine is cross-checked by a second engine that
//! shares no code with it. A disagreement is a bug in the checker and makes the verdict unknown.
//!
//! | part | decided by | cross-checked by |
//! |---|---|---|
//! | up to eight operations, among a hundred parts or more; an element of a set without full reads | a replay in the order of invocation, if that fits | |
//! | `kv-all`, if the part is valid and easy | a greedy search by the model's own steps | |
//! | a register with unique values; lists and strings whose appends are read | zones | a replay of the order if valid, otherwise the register search |
//! | a register where a value is read before it can have been written | one pass | the register search |
//! | any other register, lock or set element | the register search, alternating with depth-first search | an exhaustive search of the counterexample |
//! | `mutex`, `counter`, `versioned-register` | the model's monitor, if applicable | the general search, on all of a small part or a prefix of a large one |
//! | `set`, `fifo-queue`, `stack`, `priority-queue`, `bank`, `counter` with different amounts | the model's monitor, if applicable | a replay if valid, otherwise the general search |
//! | `kv` with deletes that report whether the key existed, or appends that failed compare-and-sets may have seen | a relaxed register, whose order is repaired at illegal steps | a replay if valid, otherwise the general search |
//! | `multi-register` | tests for values overwritten, replaced too often or never written; then the general search | the general search |
//! | everything else | the general search, with local refutation where it is stuck | an exhaustive search of the counterexample |
//!
//! Before a long part goes to the general search, its projections on single elements, or on one or
//! two accounts, are checked. If one is not linearizable, neither is the part.

use histories::{Operations, Value};

use crate::engines::normalise::Part;
use crate::engines::registers::{self, Opinion, overwrite};
use crate::engines::replay::{Replayed, replay};
use crate::engines::search::{self, Decision, LookAhead, Moment, Problem};
use crate::engines::subject::{InRegisters, Subject};
use crate::engines::{moves, repair, replaced};
use crate::limits::{Budget, Exhausted};
use crate::model::{Interval, Model, Monitored};

/// The node budget for cross-checking a monitor with the general search. It covers a small history
/// but only a prefix of a large one, which preserves the monitor's speed advantage.
const CROSS_CHECK_NODES_MAX: u64 = 10_000;
/// The additional budget when the register engines do the cross-check.
const CROSS_CHECK_NODES_PER_CALL: u64 = 16;

/// Local refutation is tried when the general search gets no further in a turn. Each try that fails
/// makes the turns longer.
const SEARCH_TURN_NODES: u64 = 500_000;
const SEARCH_TURN_GROWTH: u64 = 4;
/// The length of the first turn when searches race on a hard register history.
const HARD_TURN_NODES_PER_MOMENT: u64 = 4;
/// The budget for estimating where a violation is.
const LIKELY_NODES_PER_MOMENT: u64 = 12;
/// The window sizes for local refutation, counted back from the moment where the search is stuck.
const LOCAL_MOMENTS: [usize; 4] = [16, 64, 256, 1024];
/// The node budget for each window.
const LOCAL_NODES_MAX: u64 = 200_000;

/// The search decides a part of up to this many operations quickly, and finds where it first goes
/// wrong. Only longer parts are projected first.
const SHORT_CALLS_MAX: usize = 256;

/// The result of checking a part.
#[derive(Debug)]
pub(crate) enum Conclusion {
    /// The part is linearizable.
    Linearizable,
    /// The part is not linearizable.
    Violated(Violation),
    /// A limit was reached. The prefix before `event` is linearizable.
    Undecided { limit: Exhausted, event: usize },
    /// Two engines contradict each other.
    Disagreement(&'static str),
}

/// Details that an engine learned while finding a violation.
#[derive(Debug, Clone, Default)]
pub(crate) struct Violation {
    /// The last moment of the shortest non-linearizable prefix, if known.
    pub event: Option<usize>,
    /// Members that contradict each other even if all others have an unknown outcome.
    pub hint: Option<Vec<u32>>,
    /// Whether the part was decided as a register, with a view that stays valid under weakening.
    pub in_registers: bool,
    /// The [`Excised`] window, if local refutation found the violation.
    pub excised: Option<Excised>,
    /// The component of the state whose projection was refuted, and the violation found there.
    pub aspect: Option<Box<(Value, Violation)>>,
    /// The number of nodes spent.
    pub nodes: u64,
}

/// A short window that is not linearizable from any earlier state. The bounds index the problem's
/// moments after unobserved open calls are dropped.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Excised {
    /// Calls that returned before this moment are omitted.
    pub from: usize,
    /// The last return in the window.
    pub event: usize,
}

impl Excised {
    /// Cuts the window out of `problem`, for local refutation. Returns `None` if the model cannot
    /// list the start states, or if the last call to return began too early.
    pub(crate) fn of<'m, M: Model>(self, problem: &Problem<'m, M>) -> Option<Problem<'m, M>> {
        let last = problem.moments.get(self.event)?;
        let source = problem.calls[last.call as usize].source;
        let local = problem.without_before(self.from)?;
        let is_last =
            |moment: &Moment| moment.returns && local.calls[moment.call as usize].source == source;
        let end = local.moments.iter().position(is_last)?;
        Some(local.weakened(end + 1, |_| true))
    }
}

/// Decides a part.
pub(crate) fn decide<M: Model>(
    model: &M,
    operations: &Operations<'_>,
    subject: &Subject<M::Op>,
    budget: &Budget,
) -> Conclusion {
    let history = match subject {
        Subject::Part(part) => part.intervals(),
        Subject::Register(_) => Vec::new(),
    };
    let (monitored, registers) = match subject {
        Subject::Part(part) => {
            let initial = model.initial(part.key.as_ref());
            let (monitored, view) = model.views(&initial, &history, &|| budget.check().is_err());
            match monitored {
                Some(Monitored::Ordered(order)) => {
                    match replay(model, &initial, &history, &order) {
                        // A verified linearization needs no cross-check.
                        Replayed::Explains => return Conclusion::Linearizable,
                        Replayed::DoesNot => {
                            return Conclusion::Disagreement(
                                "the model's own algorithm and its steps",
                            );
                        }
                        Replayed::TooLarge => {
                            (Some(Monitored::Linearizable), subject.registers(model))
                        }
                    }
                }
                monitored => (monitored, view.map(|view| part.in_registers(&view))),
            }
        }
        Subject::Register(_) => (None, subject.registers(model)),
    };
    let cross_check = |nodes: u64| budget.with_nodes(nodes.min(budget.nodes)).for_cross_check();
    let by_registers = registers.and_then(|registers| {
        let nodes = CROSS_CHECK_NODES_MAX + history.len() as u64 * CROSS_CHECK_NODES_PER_CALL;
        let share = monitored.as_ref().map(|_| cross_check(nodes));
        let budget = share.as_ref().unwrap_or(budget);
        by_registers(model, operations, subject, registers, budget)
    });
    let by_search = |budget: &Budget| search_alone(model, &subject.part(model, operations), budget);
    let monitored = match by_registers {
        None => monitored.or_else(|| refute_by_hints(model, subject)),
        Some(_) => monitored,
    };
    match (monitored, by_registers) {
        (None, None) => match violation_in_aspect(model, subject, budget) {
            Some(violation) => Conclusion::Violated(violation),
            None => by_search(budget),
        },
        (None, Some(conclusion)) => conclusion,
        (Some(monitored), second) => {
            let second = second.unwrap_or_else(|| by_search(&cross_check(CROSS_CHECK_NODES_MAX)));
            agree(monitored, second, &history)
        }
    }
}

/// Looks for violations that the model's `touches` and `moves` hints reveal without a search.
fn refute_by_hints<M: Model>(model: &M, subject: &Subject<M::Op>) -> Option<Monitored> {
    let Subject::Part(part) = subject else {
        return None;
    };
    let overdrawn = moves::overdrawn(model, part);
    let stale = || search::stale(&part.problem(model, false));
    let replaced = || replaced::too_often(model, &model.initial(part.key.as_ref()), part);
    let calls = overdrawn.or_else(replaced).or_else(stale)?;
    Some(Monitored::Violated(
        calls.into_iter().map(|call| call as usize).collect(),
    ))
}

/// Looks for a violation in the projections of a long part.
fn violation_in_aspect<M: Model>(
    model: &M,
    subject: &Subject<M::Op>,
    budget: &Budget,
) -> Option<Violation> {
    let part = match subject {
        Subject::Part(part) if part.members.len() > SHORT_CALLS_MAX => part,
        _ => return None,
    };
    part.things_until(model, None)
        .into_iter()
        .find_map(|thing| {
            let (_, found) = refute_aspect(model, part, &thing, budget)?;
            Some(Violation {
                aspect: Some(Box::new((thing, found))),
                ..Violation::default()
            })
        })
}

/// Returns the projection onto `thing` if it can be refuted without the general search.
pub(crate) fn refute_aspect<M: Model>(
    model: &M,
    part: &Part<M::Op>,
    thing: &Value,
    budget: &Budget,
) -> Option<(Part<M::Op>, Violation)> {
    budget.check().ok()?;
    let projection = part.aspect(model, thing)?;
    refuted_quickly(model, &projection, budget).map(|found| (projection, found))
}

/// Looks for a violation using only the model's monitor or the register engines.
fn refuted_quickly<M: Model>(model: &M, part: &Part<M::Op>, budget: &Budget) -> Option<Violation> {
    let history = part.intervals();
    let initial = model.initial(part.key.as_ref());
    let (calls, is_enough) = match model.views(&initial, &history, &|| budget.check().is_err()) {
        (Some(Monitored::Violated(calls)), _) => (calls, true),
        (Some(Monitored::ViolatedAt(call)), _) => (vec![call], false),
        (None, Some(view)) if !view.looks_ahead => {
            let (opinion, nodes) = registers::decide(&part.registers(&view), budget);
            let Opinion::Violated(hint) = opinion else {
                return None;
            };
            return Some(Violation {
                hint,
                in_registers: true,
                nodes,
                ..Violation::default()
            });
        }
        _ => return None,
    };
    // Interval times are moment indexes.
    let ends = calls.iter().filter_map(|&call| history[call].ends);
    Some(Violation {
        event: ends.max().map(|ends| ends as usize),
        hint: is_enough.then(|| calls.iter().map(|&call| call as u32).collect()),
        ..Violation::default()
    })
}

/// Decides a part with the register engines. Returns `None` if an inexact view is inconclusive.
fn by_registers<M: Model>(
    model: &M,
    operations: &Operations<'_>,
    subject: &Subject<M::Op>,
    registers: InRegisters<'_>,
    budget: &Budget,
) -> Option<Conclusion> {
    let InRegisters {
        history,
        looks_ahead,
        allows_more,
    } = registers;
    let (opinion, nodes) = registers::decide(&history, budget);
    let violated = |hint| {
        Conclusion::Violated(Violation {
            hint,
            in_registers: !looks_ahead,
            nodes,
            ..Violation::default()
        })
    };
    Some(match opinion {
        Opinion::Violated(hint) => violated(hint),
        Opinion::Linearizable | Opinion::Undecided(..) if allows_more => {
            let Subject::Part(part) = subject else {
                return None;
            };
            let initial = model.initial(part.key.as_ref());
            let repaired = repair::has_order(model, &initial, &part.intervals(), &history, budget);
            return repaired.then_some(Conclusion::Linearizable);
        }
        Opinion::Linearizable => Conclusion::Linearizable,
        Opinion::Disagreement => Conclusion::Disagreement("the zones and their cross-check"),
        Opinion::Undecided(Exhausted::Nodes, reached) if nodes < budget.nodes => {
            // A hard history: alternate the depth-first search with a widening beam search.
            let part = subject.part(model, operations);
            let problem = part.problem(model, true);
            let searches = vec![
                search::search(&problem, LookAhead::On, budget),
                overwrite::widening(&history, budget),
            ];
            let turn = problem.moments.len() as u64 * HARD_TURN_NODES_PER_MOMENT;
            match search::race(searches, turn, budget) {
                Decision::Linearizable => Conclusion::Linearizable,
                Decision::NotLinearizable { .. } => violated(None),
                Decision::Undecided { limit, event } => Conclusion::Undecided {
                    limit,
                    event: event.max(reached),
                },
            }
        }
        Opinion::Undecided(limit, event) => Conclusion::Undecided { limit, event },
    })
}

/// Combines a monitor's verdict with that of a second engine.
fn agree<Op>(monitored: Monitored, second: Conclusion, history: &[Interval<Op>]) -> Conclusion {
    let known = match monitored {
        Monitored::Linearizable | Monitored::Ordered(_) => None,
        Monitored::Violated(calls) => Some(Violation {
            hint: Some(calls.into_iter().map(|call| call as u32).collect()),
            ..Violation::default()
        }),
        Monitored::ViolatedAt(call) => Some(Violation {
            // Interval times are moment indexes.
            event: history[call].ends.map(|ends| ends as usize),
            ..Violation::default()
        }),
    };
    match (known, second) {
        (_, Conclusion::Disagreement(who)) => Conclusion::Disagreement(who),
        (None, Conclusion::Linearizable | Conclusion::Undecided { .. }) => Conclusion::Linearizable,
        (Some(known), Conclusion::Violated(violation)) => Conclusion::Violated(Violation {
            hint: known.hint,
            event: violation.event.or(known.event),
            ..violation
        }),
        (Some(known), Conclusion::Undecided { .. }) => Conclusion::Violated(known),
        (None, Conclusion::Violated(_)) | (Some(_), Conclusion::Linearizable) => {
            Conclusion::Disagreement("the model's own algorithm and the search")
        }
    }
}

/// Decides a part with the general search.
fn search_alone<M: Model>(model: &M, part: &Part<M::Op>, budget: &Budget) -> Conclusion {
    let problem = part.problem(model, true);
    let mut search = search::search(&problem, LookAhead::On, budget);
    let (mut turn, mut reached) = (SEARCH_TURN_NODES, None);
    let decision = loop {
        let event = match search.advance(turn.min(budget.nodes - search.nodes())) {
            Decision::Undecided {
                limit: Exhausted::Nodes,
                event,
            } if search.nodes() < budget.nodes => event,
            decision => break decision,
        };
        if reached.replace(event) != Some(event) {
            continue;
        }
        // A violation near the point where the search is stuck may be easy to find once the earlier
        // history is dropped.
        if let Some(excised) = refuted_locally(&problem, event, budget) {
            return Conclusion::Violated(Violation {
                excised: Some(excised),
                nodes: search.nodes(),
                ..Violation::default()
            });
        }
        turn = turn.saturating_mul(SEARCH_TURN_GROWTH);
    };
    let nodes = search.nodes();
    if let Decision::NotLinearizable { .. } = decision {
        model.refuted(part.key.as_ref());
    }
    match decision {
        Decision::Linearizable => Conclusion::Linearizable,
        Decision::NotLinearizable { event } => Conclusion::Violated(Violation {
            event: (!problem.may_be_early(event)).then(|| moment_of(part, &problem, event)),
            nodes,
            ..Violation::default()
        }),
        Decision::Undecided { limit, event } => Conclusion::Undecided {
            limit,
            event: moment_of(part, &problem, event),
        },
    }
}

/// Estimates where a non-linearizable part fails. Returns the furthest moment reached by the
/// depth-first search, which is the fastest search on a linearizable prefix.
pub(crate) fn likely_event<M: Model>(
    model: &M,
    part: &Part<M::Op>,
    budget: &Budget,
) -> Option<usize> {
    let problem = part.problem(model, true);
    let nodes = problem.moments.len() as u64 * LIKELY_NODES_PER_MOMENT;
    let budget = budget.with_nodes(nodes.min(budget.nodes));
    match search::decide_in_order(&problem, &budget) {
        Decision::NotLinearizable { event } | Decision::Undecided { event, .. } => {
            Some(moment_of(part, &problem, event))
        }
        Decision::Linearizable => None,
    }
}

/// Maps a moment of `problem`, which omits some calls, to the same moment of `part`.
fn moment_of<M: Model>(part: &Part<M::Op>, problem: &Problem<'_, M>, event: usize) -> usize {
    let Some(moment) = problem.moments.get(event) else {
        return part.moments.len();
    };
    let source = problem.calls[moment.call as usize].source;
    let member = part.members.iter().position(|m| m.source == source);
    let wanted = member.map(|member| (member as u32) << 1 | u32::from(moment.returns));
    let found = part.moments.iter().position(|m| Some(*m) == wanted);
    found.unwrap_or(part.moments.len())
}

/// Tries growing windows that end at `event`, and returns the first that is not linearizable.
fn refuted_locally<M: Model>(
    problem: &Problem<'_, M>,
    event: usize,
    budget: &Budget,
) -> Option<Excised> {
    let budget = budget.with_nodes(LOCAL_NODES_MAX);
    LOCAL_MOMENTS.into_iter().find_map(|moments| {
        let from = event.saturating_sub(moments);
        let excised = Excised { from, event };
        let (decision, _) = search::decide(&excised.of(problem)?, &budget);
        matches!(decision, Decision::NotLinearizable { .. }).then_some(excised)
    })
}
