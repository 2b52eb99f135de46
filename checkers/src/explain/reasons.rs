//! Describes in sentences why a core is not linearizable.

use histories::{Events, Operation, Operations, Outcome, Point, Value};
use rustc_hash::FxHashSet;

use super::blame::Blame;
use super::orderings::Orderings;
use crate::engines::normalise;
use crate::engines::search::{Call, Problem};
use crate::engines::subject::Subject;
use crate::limits::Budget;
use crate::model::{Model, Moves, brief};
use crate::results::Pattern;
use crate::words::amount;

/// Cores that list more calls, or have more in all, get no explanation.
const LISTED_MAX: usize = 64;
const CALLS_MAX: usize = 4_096;
/// How many calls of the context are named.
const CONTEXT_NAMED_MAX: usize = 32;
/// The orders of larger cores are not tried.
const ORDERED_CALLS_MAX: usize = 4;

/// Says who is at fault in the core, and why. A long sum has a `summary` of its terms.
pub(super) fn blame<M: Model>(
    core: &Problem<'_, M>,
    listed: &[usize],
    summary: Option<String>,
    operations: &Operations<'_>,
    subject: &Subject<M::Op>,
    budget: &Budget,
) -> Blame {
    let calls = core.calls.len();
    let is_sum = summary.is_some();
    let Some(last) = core.moments.last().map(|moment| moment.call as usize) else {
        return Blame::default();
    };
    let mut blame = match !is_sum && (listed.len() > LISTED_MAX || calls > CALLS_MAX) {
        true => Blame {
            pattern: None,
            suspects: vec![last],
            reasons: vec![format!(
                "no short contradiction was found: it takes {calls} operations to rule out {}, too \
                 many to explain",
                name_of_call(core, last, operations)
            )],
        },
        false => contradictions(core, listed, is_sum, operations, subject, budget),
    };
    blame.reasons.extend(summary);
    if listed.len() < calls {
        blame.reasons.push(context(core, listed, operations));
    }
    blame
}

/// Names the calls that are not listed.
fn context<M: Model>(
    core: &Problem<'_, M>,
    listed: &[usize],
    operations: &Operations<'_>,
) -> String {
    let others = (0..core.calls.len()).filter(|call| listed.binary_search(call).is_err());
    let sources: Vec<usize> = others.map(|it| core.calls[it].source as usize).collect();
    let is_unknown = |source: &&usize| operations.outcome(**source).0 != Outcome::Ok;
    let (earlier, named) = sources.split_at(sources.len().saturating_sub(CONTEXT_NAMED_MAX));
    let index = |source: &usize| operations.packed(*source).invoked.index.to_string();
    format!(
        "not listed: {} that may have taken effect by then ({} of unknown outcome); the \
         contradiction remains whichever of them did: {}{}",
        amount(sources.len() as u64, "other operation"),
        sources.iter().filter(is_unknown).count(),
        named.iter().map(index).collect::<Vec<_>>().join(", "),
        match earlier.len() {
            0 => String::new(),
            count => format!(" and {count} earlier"),
        }
    )
}

/// Describes the anomalies in the core, or else why its orders fail.
fn contradictions<M: Model>(
    core: &Problem<'_, M>,
    listed: &[usize],
    is_sum: bool,
    operations: &Operations<'_>,
    subject: &Subject<M::Op>,
    budget: &Budget,
) -> Blame {
    let has_times = (0..operations.len()).any(|number| {
        let invoked = operations.packed(number).invoked;
        invoked.time_ns != invoked.index
    });
    let recorded = core.calls.iter();
    let (writers, knows_all_writers) = match is_sum {
        true => (Vec::new(), false),
        false => writers(core, operations, subject),
    };
    let mut explainer = Explainer {
        // A long sum has too many pairs.
        orderings: Orderings::in_real_time(
            core,
            &listed[listed.len().saturating_sub(LISTED_MAX)..],
        ),
        events: operations.events(),
        core,
        listed,
        recorded: recorded
            .map(|call| operations.get(call.source as usize))
            .collect(),
        writers,
        knows_all_writers,
        has_times,
    };
    let mut blame = explainer
        .find_cycles(operations, subject, budget)
        .or_else(|| explainer.name_anomaly(is_sum, operations, subject, budget))
        .unwrap_or_else(|| Blame {
            pattern: None,
            suspects: Vec::from_iter(explainer.last()),
            reasons: Vec::from_iter(
                explainer
                    .summarize()
                    .or_else(|| explainer.explain_best_order()),
            ),
        });
    if let Some(start) = explainer.learned_start() {
        blame.reasons.push(start);
    } else if !explainer.starts_from_initial()
        && let Some(first) = core.calls.first()
    {
        let index = operations.packed(first.source as usize).invoked.index;
        blame.reasons.push(format!(
            "this holds for any value before operation {index} began"
        ));
    }
    blame
}

/// Names a call of the core, such as `the read of 7 by process 4`.
pub(super) fn name_of_call<M: Model>(
    core: &Problem<'_, M>,
    call: usize,
    operations: &Operations<'_>,
) -> String {
    let Call { class, source, .. } = core.calls[call];
    let what = core.model.describe(&core.classes[class as usize]);
    let who = describe_process(operations.events(), &operations.get(source as usize));
    format!("the {what} by {who}")
}

/// Formats an operation's process and node, such as `process 4 on n2`.
#[doc(hidden)]
pub fn describe_process(events: &Events, operation: &Operation) -> String {
    let node = String::from_iter(operation.node.iter().map(|node| format!(" on {node}")));
    format!("process {}{node}", events.client(operation.process))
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

/// An anomaly's pattern and description.
pub(super) type NamedAnomaly = (Pattern, String);

pub(super) struct Explainer<'a, 'm, M: Model> {
    pub events: &'a Events,
    pub core: &'a Problem<'m, M>,
    pub listed: &'a [usize],
    pub orderings: Orderings,
    /// The operation of each call of the core.
    recorded: Vec<Operation>,
    pub writers: Vec<Writer>,
    /// Whether the model knows the written value of every update in the part.
    pub knows_all_writers: bool,
    /// False for imported histories without timestamps, which use the event index as the time.
    has_times: bool,
}

impl<M: Model> Explainer<'_, '_, M> {
    /// Returns the first known anomaly that the core shows, the most specific first.
    fn name_anomaly(
        &self,
        is_sum: bool,
        operations: &Operations<'_>,
        subject: &Subject<M::Op>,
        budget: &Budget,
    ) -> Option<Blame> {
        let last = self.last()?;
        let of_last = |anomaly| Blame::of([last], anomaly);
        let by_change = |only_lost| self.explain_by_change(operations, subject, budget, only_lost);
        // These compare all pairs of calls, which are too many in a long sum.
        let of_few_calls = || {
            self.bounded()
                .find_map(|call| Some(Blame::of([call], self.explain_observation(call)?)))
                .or_else(|| self.explain_pairs())
                .or_else(|| self.explain_takes(operations, subject.key()).map(of_last))
                .or_else(|| self.explain_early_end().map(of_last))
                .or_else(|| self.explain_reversal(operations))
                .or_else(|| self.explain_repetition().map(of_last))
        };
        let named = self
            .explain_lost_write(subject, operations)
            .map(of_last)
            .or_else(|| self.explain_sum(subject))
            .or_else(|| (!is_sum).then(of_few_calls)?);
        match named {
            Some(stale) if stale.pattern == Some(Pattern::StaleRead) => {
                by_change(true).or(Some(stale))
            }
            Some(named) => Some(named),
            None => by_change(false)
                .or_else(|| self.explain_single_call().map(of_last))
                .or_else(|| self.explain_low_read(subject).map(of_last)),
        }
    }

    /// Explains an observation whose value was never written, not yet written, or overwritten.
    fn explain_observation(&self, call: usize) -> Option<NamedAnomaly> {
        let reader = self.operation(call);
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
        let subject = self.named(call);
        let early: Vec<&Writer> = possible
            .iter()
            .copied()
            .filter(|w| begins_before_end(&w.operation, reader))
            .collect();
        if is_initial || !early.is_empty() {
            let (pattern, late) = self.late(call);
            return Some((pattern, self.overwritten(reader, &late, &value, &early)?));
        }
        if let Some(first) = possible.iter().min_by_key(|w| w.operation.invoked.index) {
            let gap = self.gap(reader.ended?, first.operation.invoked);
            let early = format!(
                "{subject} ended {gap} before the first write of {shown}, by {}, began",
                describe_process(self.events, &first.operation)
            );
            return Some((Pattern::OutOfNowhere, early));
        }
        let unwritten = match failed.first() {
            Some(writer) => format!(
                "{subject} returned a value that only operation {} of process {} would have \
                 written, which failed and so must never take effect",
                writer.operation.invoked.index,
                self.events.client(writer.operation.process)
            ),
            None => format!("{subject} returned a value that was never written"),
        };
        Some((Pattern::OutOfNowhere, unwritten))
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
        let subject = self.named(last.call as usize);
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
                        describe_process(self.events, first)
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

    /// Says that a call found an overwritten value. If it then wrote, it undid the update between.
    pub(super) fn late(&self, call: usize) -> NamedAnomaly {
        let (pattern, did) = match self.core.model.is_observer(self.op(call)) {
            true => (Pattern::StaleRead, "returned"),
            false => (Pattern::LostUpdate, "replaced"),
        };
        (
            pattern,
            format!("{} {did} an overwritten value", self.named(call)),
        )
    }

    /// Explains a stale observation: another value was certainly written in between.
    fn overwritten(
        &self,
        reader: &Operation,
        late: &str,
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
            Some(_) => format!("came after every write of {shown}, and"),
            None => format!("came after the initial value {shown}, which nothing writes, and"),
        };
        Some(format!(
            "{late}: the write of {} by {} {before} ended {ago} before this operation began",
            brief(&overwriter.value.to_string()),
            describe_process(self.events, &overwriter.operation)
        ))
    }

    /// Returns whether the core starts from the initial state.
    pub(super) fn starts_from_initial(&self) -> bool {
        self.core.starts.len() == 1 && self.core.pinned.is_none()
    }

    /// Describes the start of a core that holds only after the earlier operations of this history.
    fn learned_start(&self) -> Option<String> {
        let (core, model) = (self.core, self.core.model);
        let pin = core.call_of(core.pinned.filter(|_| model.is_external())?)? as usize;
        let left = model.step(core.starts.first()?, self.op(pin))?;
        Some(format!(
            "earlier operations are left out: wherever the search placed operation {}, {} after it",
            self.operation(pin).invoked.index,
            model.describe_state(&left)
        ))
    }

    /// Explains an observation that is impossible no matter which other operations took effect.
    fn explain_single_call(&self) -> Option<NamedAnomaly> {
        let call = self.bounded().next()?;
        let completed = self.core.calls.iter().filter(|call| !call.open);
        let is_alone = completed.count() == 1 && self.starts_from_initial();
        (is_alone && self.observation(call).is_some()).then(|| {
            let why = format!(
                "{} has a result that no operation until then can have caused",
                self.named(call)
            );
            (Pattern::OutOfNowhere, why)
        })
    }

    /// Summarizes a core in one sentence if showing an order would not help: it is too long, or
    /// its states are only bounds that the projected reads set.
    fn summarize(&self) -> Option<String> {
        let count = self.core.calls.len();
        if count <= ORDERED_CALLS_MAX && !(0..count).any(|call| self.sets_bound(call)) {
            return None;
        }
        let last = self.last()?;
        let others = |count: usize| amount(count as u64, "other operation");
        Some(match (self.bounded().count(), self.ordered().next()) {
            (2, Some((first, second))) if count > 2 => format!(
                "{} cannot follow {}, whatever {} did between them",
                self.named(second),
                self.named_before(first, second)?,
                others(count - 2)
            ),
            _ => format!(
                "no order of {} has a place for {}",
                others(count - 1),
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

    /// Returns the call whose return ends the core.
    pub(super) fn last(&self) -> Option<usize> {
        Some(self.core.moments.last()?.call as usize)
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
/// There may be a million updates. This keeps only those that are in the core or write a value that
/// the core observes.
fn writers<M: Model>(
    core: &Problem<'_, M>,
    operations: &Operations<'_>,
    subject: &Subject<M::Op>,
) -> (Vec<Writer>, bool) {
    let (model, key) = (core.model, subject.key());
    // Go through the calls, because `core.classes` covers the whole history.
    let class = |call: &Call| &core.classes[call.class as usize];
    let observed = core
        .calls
        .iter()
        .filter_map(|call| model.observed(class(call)));
    let observed: FxHashSet<Value> = observed.collect();
    let mut ops = core.calls.iter().map(class);
    if observed.is_empty() && ops.all(|op| model.written(op).is_none()) {
        return (Vec::new(), false);
    }
    let in_core: FxHashSet<u32> = core.calls.iter().map(|call| call.source).collect();
    // An update of a plain register has its value in its argument, so few need to be parsed.
    let may_matter = |source: &u32| {
        let Subject::Register(_) = subject else {
            return true;
        };
        let input = operations.value_of(operations.packed(*source as usize).input);
        let mut values = input.as_list().unwrap_or_default().iter().chain([&input]);
        values.any(|value| observed.contains(value)) || in_core.contains(source)
    };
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
        if !observed.contains(&value) && !in_core.contains(&source) {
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
    let writers = (0..operations.len() as u32)
        .filter(may_matter)
        .filter_map(of)
        .collect();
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
