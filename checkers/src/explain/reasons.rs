//! Describes in sentences why a core is not linearizable.

use histories::{Operation, Operations, Outcome, Point, Value};
use rustc_hash::FxHashSet;

use super::intervals;
use super::pattern::Pattern;
use crate::model::brief;
use crate::normalise;
use crate::oracle::{self, Interval};
use crate::search::Problem;
use crate::words::amount;
use crate::{Model, Moves};

/// The maximum number of sentences.
const REASONS_MAX: usize = 8;
/// Larger cores get no explanation.
const CALLS_MAX: usize = 64;
/// The orders of larger cores are not listed.
const LISTED_CALLS_MAX: usize = 4;
/// The maximum number of distinct dead ends to collect.
const ENDS_MAX: usize = 64;
/// The maximum number of configurations to visit while collecting dead ends.
const NODES_MAX: usize = 50_000;

/// Returns the reasons why the core is not linearizable, simplest first.
pub(crate) fn reasons<M: Model>(
    core: &Problem<'_, M>,
    operations: &Operations<'_>,
    key: Option<&Value>,
) -> Vec<String> {
    let has_times = (0..operations.len()).any(|number| {
        let invoked = operations.packed(number).invoked;
        invoked.time_ns != invoked.index
    });
    if core.calls.len() > CALLS_MAX {
        let calls = core.calls.len();
        return vec![format!(
            "too many operations ({calls}) are left in the contradiction to explain it"
        )];
    }
    let recorded = core.calls.iter();
    let (writers, knows_all_writers) = writers(core, operations, key);
    let explainer = Explainer {
        core,
        recorded: recorded
            .map(|call| operations.get(call.source as usize))
            .collect(),
        writers,
        knows_all_writers,
        has_times,
    };
    let explain_call = |call| {
        explainer
            .explain_observation(call)
            .or_else(|| explainer.explain_missing_update(call))
    };
    let mut named: Vec<NamedAnomaly> = (0..core.calls.len()).filter_map(explain_call).collect();
    if named.is_empty() {
        let takes = || explainer.explain_takes(operations, key);
        named.extend(
            explainer
                .explain_pairs()
                .or_else(takes)
                .or_else(|| explainer.explain_single_call())
                .or_else(|| explainer.explain_reversal(operations)),
        );
    }
    let mut reasons = match named.is_empty() {
        true => explainer
            .summarize()
            .map_or_else(|| explainer.explain_orders(), |why| vec![why]),
        false => {
            let sentences = named.into_iter();
            sentences
                .map(|(pattern, why)| format!("{pattern}: {why}"))
                .collect()
        }
    };
    if !explainer.starts_from_initial()
        && let Some(first) = core.calls.first()
    {
        let index = operations.packed(first.source as usize).invoked.index;
        reasons.push(format!(
            "this holds for any value before operation {index} began"
        ));
    }
    if reasons.len() > REASONS_MAX {
        let more = reasons.len() - REASONS_MAX + 1;
        reasons.truncate(REASONS_MAX - 1);
        reasons.push(format!("and so on, {more} more"));
    }
    reasons
}

/// Formats an operation's process and node, such as `process 4 on n2`.
pub(crate) fn describe_process(operation: &Operation) -> String {
    match &operation.node {
        Some(node) => format!("process {} on {node}", operation.process),
        None => format!("process {}", operation.process),
    }
}

/// An update that writes a known value to the core's key. It may have failed.
pub(super) struct Writer {
    /// The operation's index in the caller's list.
    source: u32,
    pub operation: Operation,
    pub value: Value,
}

impl Writer {
    /// Returns whether the update may have taken effect.
    pub(super) fn may_take_effect(&self) -> bool {
        self.operation.outcome != Outcome::Fail
    }
}

/// A point at which one or more orders get stuck.
struct DeadEnd {
    text: String,
    /// The shortest order that gets stuck here.
    order: Vec<usize>,
    others: u64,
}

/// An anomaly's pattern and description.
pub(super) type NamedAnomaly = (Pattern, String);

pub(super) struct Explainer<'a, 'm, M: Model> {
    pub core: &'a Problem<'m, M>,
    /// The operation of each call of the core.
    recorded: Vec<Operation>,
    pub writers: Vec<Writer>,
    /// Whether the model knows the written value of every update in the part.
    pub knows_all_writers: bool,
    /// False for imported histories without timestamps, which use the event index as the time.
    has_times: bool,
}

impl<M: Model> Explainer<'_, '_, M> {
    /// Explains an observation whose value was never written, not yet written, or overwritten.
    fn explain_observation(&self, call: usize) -> Option<NamedAnomaly> {
        let reader = self.operation(call);
        if self.core.calls[call].open {
            return None;
        }
        // The list of writers proves nothing if some update, such as an append, produces a value
        // that the model cannot name.
        let op = self.op(call);
        let value = self
            .core
            .model
            .observed(op)
            .filter(|_| self.knows_all_writers)?;
        let shown = brief(&value.to_string());
        let is_initial = self.core.model.step(&self.core.initial, op).is_some();
        let (failed, possible): (Vec<&Writer>, Vec<_>) = self
            .writers
            .iter()
            .filter(|w| w.value == value && w.source != self.core.calls[call].source)
            .partition(|w| w.operation.outcome == Outcome::Fail);
        let subject = format!(
            "the {} by {}",
            self.core.model.describe(op),
            describe_process(reader)
        );
        let early: Vec<&Writer> = possible
            .iter()
            .copied()
            .filter(|w| begins_before_end(&w.operation, reader))
            .collect();
        if is_initial || !early.is_empty() {
            let overwritten = self.overwritten(reader, &subject, &value, &early)?;
            return Some((Pattern::StaleRead, overwritten));
        }
        if let Some(first) = possible.iter().min_by_key(|w| w.operation.invoked.index) {
            let gap = self.gap(reader.ended?, first.operation.invoked);
            let early = format!(
                "{subject} ended {gap} before the first write of {shown}, by {}, began",
                describe_process(&first.operation)
            );
            return Some((Pattern::OutOfNowhere, early));
        }
        let unwritten = match failed.first() {
            Some(writer) => format!(
                "{subject} returned a value that only operation {} of process {} would have \
                 written, which failed and so must never take effect",
                writer.operation.invoked.index, writer.operation.process
            ),
            None => format!("{subject} returned a value that was never written"),
        };
        Some((Pattern::OutOfNowhere, unwritten))
    }

    /// Explains an observation that misses an update, although the update completed before the
    /// observation began and cannot have been overwritten since.
    fn explain_missing_update(&self, call: usize) -> Option<NamedAnomaly> {
        let reader = self.operation(call);
        let observation = self.op(call);
        let kept = |update: &Operation| {
            self.writers
                .iter()
                .filter(|w| w.may_take_effect())
                .all(|writer| {
                    let over = bounded_end(&writer.operation);
                    over.is_some_and(|end| end < update.invoked.index)
                        || !begins_before_end(&writer.operation, reader)
                })
        };
        let missing = (0..self.core.calls.len())
            .filter(|&other| self.core.model.lacks(observation, self.op(other)))
            .filter(|&other| !self.core.calls[other].open && !self.core.calls[call].open)
            .filter(|&other| {
                let end = bounded_end(self.operation(other));
                end.is_some_and(|end| end < reader.invoked.index) && kept(self.operation(other))
            })
            .max_by_key(|&other| self.operation(other).invoked.index)?;
        let ago = self.gap(self.operation(missing).ended?, reader.invoked);
        let lacks = format!(
            "the {} by {} does not show the {} by {}, which ended {ago} before it began",
            self.core.model.describe(observation),
            describe_process(reader),
            self.core.model.describe(self.op(missing)),
            describe_process(self.operation(missing))
        );
        Some((Pattern::LostWrite, lacks))
    }

    /// Explains a value that was taken more often than it had been inserted.
    fn explain_takes(
        &self,
        operations: &Operations<'_>,
        key: Option<&Value>,
    ) -> Option<NamedAnomaly> {
        let model = self.core.model;
        let last = self.core.moments.last().filter(|moment| moment.returns)?;
        let taker = self.operation(last.call as usize);
        let Some(Moves::Takes(value)) = model.moves(self.op(last.call as usize)) else {
            return None;
        };
        let takes = (0..self.core.calls.len()).filter(|&call| {
            let takes = model.moves(self.op(call)) == Some(Moves::Takes(value.clone()));
            takes && !self.core.calls[call].open
        });
        let held = model.contents(&self.core.initial)?;
        let held = held.iter().filter(|held| **held == value).count();
        let puts = (0..operations.len()).map(|source| operations.get(source));
        let puts = puts.filter(|operation| {
            operation.outcome != Outcome::Fail
                && model.parse(operation).ok().flatten().is_some_and(|op| {
                    model.moves(&op) == Some(Moves::Puts(value.clone()))
                        && normalise::is_within(model.part(operation, &op).as_ref(), key)
                })
        });
        let (early, late): (Vec<Operation>, Vec<Operation>) =
            puts.partition(|put| begins_before_end(put, taker));
        let subject = format!(
            "the {} by {}",
            self.core.model.describe(self.op(last.call as usize)),
            describe_process(taker)
        );
        let shown = brief(&value.to_string());
        match (takes.count(), held + early.len()) {
            (taken, put) if taken <= put => None,
            (_, 0) => {
                let why = match late.iter().min_by_key(|put| put.invoked.index) {
                    None => format!("{subject} returned a value that was never added"),
                    Some(first) => format!(
                        "{subject} ended {} before the first {} of {shown}, by {}, began",
                        self.gap(taker.ended?, first.invoked),
                        first.f,
                        describe_process(first)
                    ),
                };
                Some((Pattern::OutOfNowhere, why))
            }
            (taken, put) => {
                let put = match put {
                    1 => "once".to_owned(),
                    put => format!("{put} times"),
                };
                let why = format!(
                    "{shown} was taken {taken} times when {subject} ended, and had been put in only {put}"
                );
                Some((Pattern::AppliedTwice, why))
            }
        }
    }

    /// Explains a stale observation: another value was certainly written in between.
    fn overwritten(
        &self,
        reader: &Operation,
        subject: &str,
        value: &Value,
        writers: &[&Writer],
    ) -> Option<String> {
        let last_end = writers
            .iter()
            .map(|writer| bounded_end(&writer.operation))
            .try_fold(None, |last, end| Some(last.max(Some(end?))))?;
        let overwriter = self
            .writers
            .iter()
            .filter(|other| other.value != *value && self.is_bounded_in_core(other))
            .filter(|other| last_end.is_none_or(|last| last < other.operation.invoked.index))
            .filter(|other| {
                bounded_end(&other.operation).is_some_and(|end| end < reader.invoked.index)
            })
            .max_by_key(|other| other.operation.invoked.index)?;
        let ended = overwriter.operation.ended?;
        let ago = self.gap(ended, reader.invoked);
        let shown = brief(&value.to_string());
        let before = match last_end {
            Some(_) => format!("began after every write of {shown} had ended and"),
            None => format!("(nothing writes {shown}, the initial value)"),
        };
        Some(format!(
            "{subject} returned an overwritten value: the write of {} by {} {before} ended \
             {ago} before it began",
            brief(&overwriter.value.to_string()),
            describe_process(&overwriter.operation)
        ))
    }

    /// Returns whether the core starts from the initial state.
    pub(super) fn starts_from_initial(&self) -> bool {
        self.core.starts.len() == 1 && self.core.pinned.is_none()
    }

    /// Explains an observation that is impossible no matter which other operations took effect.
    fn explain_single_call(&self) -> Option<NamedAnomaly> {
        let is_alone = self.core.calls.len() == 1 && self.starts_from_initial();
        (is_alone && self.core.model.is_observer(self.op(0))).then(|| {
            let why = format!(
                "{} has a result that no operation until then can have caused",
                self.named(0)
            );
            (Pattern::OutOfNowhere, why)
        })
    }

    /// Summarizes a core in one sentence if it would have too many similar orders to list.
    fn summarize(&self) -> Option<String> {
        let count = self.core.calls.len();
        if count <= LISTED_CALLS_MAX {
            return None;
        }
        let last = self.core.moments.last()?.call as usize;
        Some(match (self.bounded().count(), self.ordered().next()) {
            (2, Some((first, second))) => format!(
                "{} cannot follow {}, whichever of the other {} operations took effect between them",
                self.named(second),
                self.named_before(first, second)?,
                count - 2
            ),
            _ => format!(
                "no order of the other {} operations has a place for {}",
                count - 1,
                self.named(last)
            ),
        })
    }

    /// Describes `first` and how long before `second` it completed.
    pub(super) fn named_before(&self, first: usize, second: usize) -> Option<String> {
        let ago = self.gap(self.operation(first).ended?, self.operation(second).invoked);
        Some(format!(
            "{}, which ended {ago} before it began",
            self.named(first)
        ))
    }

    /// Describes where each order of the operations gets stuck.
    fn explain_orders(&self) -> Vec<String> {
        let intervals = intervals(self.core);
        let mut ends: Vec<DeadEnd> = Vec::new();
        let mut complete = true;
        // Set if an order from some start state gets stuck before it places a bounded call.
        let mut nowhere = false;
        let mut seen = FxHashSet::default();
        let starts = self.core.starts.iter().rev();
        let mut stack: Vec<(u64, M::State, Vec<usize>)> =
            starts.map(|start| (0, start.clone(), Vec::new())).collect();
        while let Some((placed, state, order)) = stack.pop() {
            if seen.len() >= NODES_MAX || ends.len() >= ENDS_MAX {
                complete = false;
                break;
            }
            if !seen.insert((placed, state.clone())) {
                continue;
            }
            let next = self.steps(&intervals, placed, &state);
            let any_start = self.core.starts.len() > 1;
            if next.is_empty() && any_start && !self.places_bounded_call(&order) {
                nowhere = true;
            } else if next.is_empty() {
                let text = self.dead_end(&intervals, placed, &state);
                match ends.iter_mut().find(|end| end.text == text) {
                    None => ends.push(DeadEnd {
                        text,
                        order: order.clone(),
                        others: 0,
                    }),
                    Some(end) => {
                        end.others += 1;
                        if order.len() < end.order.len() {
                            end.order.clone_from(&order);
                        }
                    }
                }
            }
            for (call, state) in next.into_iter().rev() {
                let mut order = order.clone();
                order.push(call);
                stack.push((placed | 1 << call, state, order));
            }
        }
        let mut reasons: Vec<String> = ends.iter().map(|end| self.format_dead_end(end)).collect();
        if nowhere {
            reasons.push("from any other state, no completed operation can be placed".to_owned());
        }
        if !complete {
            reasons.push("there are more orders than can be listed".to_owned());
        }
        reasons
    }

    fn places_bounded_call(&self, order: &[usize]) -> bool {
        order.iter().any(|&call| !self.core.calls[call].open)
    }

    /// Returns the calls that can be placed next. A legal observer changes nothing, so it is the
    /// only choice (R1). Open calls that would not change the state are skipped.
    fn steps(
        &self,
        intervals: &[Interval<M::Op>],
        placed: u64,
        state: &M::State,
    ) -> Vec<(usize, M::State)> {
        let mut steps = Vec::new();
        for call in oracle::candidates(intervals, placed) {
            let Some(next) = self.core.model.step(state, self.op(call)) else {
                continue;
            };
            if self.core.model.is_observer(self.op(call)) {
                return vec![(call, next)];
            }
            if intervals[call].ends.is_some() || next != *state {
                steps.push((call, next));
            }
        }
        steps
    }

    /// Describes a dead end: the state, and the calls that are illegal in it.
    fn dead_end(&self, intervals: &[Interval<M::Op>], placed: u64, state: &M::State) -> String {
        let state = self.core.model.describe_state(state);
        let blocked: Vec<String> = oracle::candidates(intervals, placed)
            .filter(|&call| intervals[call].ends.is_some())
            .map(|call| self.name(call))
            .collect();
        match blocked.is_empty() {
            true => format!("{state}: nothing more can be placed"),
            false => format!("{state}: no place for the {}", blocked.join(" nor the ")),
        }
    }

    fn format_dead_end(&self, end: &DeadEnd) -> String {
        let order: Vec<String> = end.order.iter().map(|&call| self.name(call)).collect();
        let others = match end.others {
            0 => String::new(),
            1 => " (one other order ends the same way)".to_owned(),
            others => format!(" ({others} other orders end the same way)"),
        };
        match order.is_empty() {
            true => format!("at the start {}{others}", end.text),
            false => format!(
                "after the {}, {}{others}",
                order.join(", then the "),
                end.text
            ),
        }
    }

    /// Formats the time between two events.
    pub(super) fn gap(&self, from: Point, to: Point) -> String {
        if !self.has_times {
            return amount(to.index.saturating_sub(from.index), "event");
        }
        let gap_ns = to.time_ns.saturating_sub(from.time_ns);
        match gap_ns {
            0..1_000 => format!("{gap_ns} ns"),
            1_000..1_000_000 => format!("{} µs", gap_ns / 1_000),
            1_000_000..10_000_000_000 => format!("{} ms", gap_ns / 1_000_000),
            _ => format!("{} s", gap_ns / 1_000_000_000),
        }
    }

    /// Returns whether the writer is in the core and is not open there.
    fn is_bounded_in_core(&self, writer: &Writer) -> bool {
        let calls = &self.core.calls;
        calls
            .iter()
            .any(|call| !call.open && call.source == writer.source)
    }

    fn name(&self, call: usize) -> String {
        let description = self.core.model.describe(self.op(call));
        format!("{description} by process {}", self.operation(call).process)
    }

    pub(super) fn op(&self, call: usize) -> &M::Op {
        &self.core.classes[self.core.calls[call].class as usize]
    }

    pub(super) fn operation(&self, call: usize) -> &Operation {
        &self.recorded[call]
    }
}

/// Returns the part's updates that write a known value, and whether all its updates do.
///
/// There may be a million updates. Unless an observation in the core lacks an update, this keeps
/// only those that are in the core or write a value that the core observes.
fn writers<M: Model>(
    core: &Problem<'_, M>,
    operations: &Operations<'_>,
    key: Option<&Value>,
) -> (Vec<Writer>, bool) {
    let model = core.model;
    // Go through the calls, because `core.classes` covers the whole history.
    let ops = core.calls.iter();
    let ops: Vec<&M::Op> = ops.map(|call| &core.classes[call.class as usize]).collect();
    let observed = ops.iter().filter_map(|op| model.observed(op));
    let observed: FxHashSet<Value> = observed.collect();
    let lacks = |a: &&M::Op| ops.iter().any(|b| model.lacks(a, b));
    let all = ops.iter().any(lacks);
    let mut knows_all = true;
    let of = |source: u32| {
        let mut operation = operations.get(source as usize);
        // Parse a failed operation as `Info` to learn which value it would have written.
        let outcome = operation.outcome;
        if outcome == Outcome::Fail {
            operation.outcome = Outcome::Info;
        }
        let op = model.parse(&operation).ok()??;
        let same_part = normalise::is_within(model.part(&operation, &op).as_ref(), key);
        if !same_part || model.is_observer(&op) {
            return None;
        }
        let value = model.written(&op);
        knows_all &= value.is_some();
        let value = value?;
        let wanted = all || observed.contains(&value);
        let in_core = || core.calls.iter().any(|call| call.source == source);
        if !wanted && !in_core() {
            return None;
        }
        Some(Writer {
            source,
            operation: Operation {
                outcome,
                ..operation
            },
            value,
        })
    };
    let writers = (0..operations.len() as u32).filter_map(of).collect();
    (writers, knows_all)
}

fn begins_before_end(writer: &Operation, reader: &Operation) -> bool {
    reader
        .ended
        .is_none_or(|ended| writer.invoked.index < ended.index)
}

/// Returns the index of the completion if the outcome is `Ok`.
pub(super) fn bounded_end(operation: &Operation) -> Option<u64> {
    let ended = operation
        .ended
        .filter(|_| operation.outcome == Outcome::Ok)?;
    Some(ended.index)
}
