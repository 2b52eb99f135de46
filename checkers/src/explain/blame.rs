//! Decides which calls of a core may be at fault, by the cycles of its [orderings](super::orderings).

use histories::{Operations, Position};

use super::changes::AFTER_MOMENTS;
use super::orderings::fits_from;
use super::reasons::{Explainer, NamedAnomaly, describe_process};
use super::shrink::{CHECK_NODES_MIN, READABLE_MAX};
use crate::engines::search::{Call, Problem};
use crate::engines::subject::Subject;
use crate::limits::Budget;
use crate::model::Model;
use crate::results::Pattern;

/// How far before its invocation a late call is sure to be tried.
const BACK_MOMENTS: usize = 256;
/// To parse a longer part would take longer than its check did.
const PART_MOMENTS_MAX: usize = 100_000;
const TIME_MS_MAX: u64 = 2_000;

/// Who is at fault, and why. The headline, the markers and the explanation all show this one value.
#[derive(Default)]
pub(super) struct Blame {
    pub pattern: Option<Pattern>,
    /// The calls that may be at fault, the likeliest first.
    pub suspects: Vec<usize>,
    pub reasons: Vec<String>,
}

impl Blame {
    pub(crate) fn of(suspects: impl Into<Vec<usize>>, (pattern, why): NamedAnomaly) -> Self {
        Blame {
            pattern: Some(pattern),
            suspects: suspects.into(),
            reasons: vec![format!("{pattern}: {why}")],
        }
    }
}

impl<'m, M: Model> Explainer<'_, 'm, M> {
    /// Completes the graph of orderings. Returns the blame if a call other than the last is late.
    /// The last one only ended last, and its answer may then be right.
    pub(super) fn find_cycles(
        &mut self,
        operations: &Operations<'_>,
        subject: &Subject<M::Op>,
        budget: &Budget,
    ) -> Option<Blame> {
        let (core, last) = (self.core, self.last()?);
        let budget = &budget
            .with_nodes(CHECK_NODES_MIN)
            .within_ms(TIME_MS_MAX)
            .for_refinement();
        let has_answer = |&call: &usize| call != last && !core.is_blind(call as u32);
        let mut suspects = Vec::from_iter(self.bounded().filter(has_answer));
        // Pending terms of a sum can hide an earlier miscount, which makes a right answer look late.
        if suspects.len() >= READABLE_MAX || core.model.term(self.op(last)).is_some() {
            suspects.clear();
        }
        // A core leaves out updates that clear a suspect, so the recorded history is better.
        let recorded = suspects.first().and_then(|&first| {
            let [until_last, beyond] = self.surroundings(first.min(last), operations, subject)?;
            until_last.if_violated(budget).map(|_| (until_last, beyond))
        });
        let history = match &recorded {
            Some((until_last, _)) => until_last,
            None if self.has_real_states() => core,
            None => return None,
        };
        suspects.insert(0, last);
        for &call in &suspects {
            self.orderings.add_cycle(call, history, budget);
        }
        suspects.retain(|&call| call == last || self.orderings.missed(call).is_some());
        if suspects.len() == 1 {
            return None;
        }
        let explains_sequel = |call: usize| {
            let (_, beyond) = recorded.as_ref()?;
            fits_from(beyond, beyond.call_of(core.calls[call].source)?, 0, budget)
        };
        self.blame_by_positions(&suspects, operations).or_else(|| {
            let likeliest = only(&suspects, explains_sequel);
            Some(self.blame_any(suspects, likeliest, operations))
        })
    }

    /// Returns the recorded history from well before `first` until the core ends, and until later.
    fn surroundings(
        &self,
        first: usize,
        operations: &Operations<'_>,
        subject: &Subject<M::Op>,
    ) -> Option<[Problem<'m, M>; 2]> {
        let model = self.core.model;
        if model.is_external() || subject.moments().len() > PART_MOMENTS_MAX {
            return None;
        }
        let whole = subject.part(model, operations).problem(model, false);
        let recorded = |call: usize| whole.call_of(self.core.calls[call].source);
        let from = whole
            .begin_of(recorded(first)?)
            .saturating_sub(BACK_MOMENTS);
        let end = whole.return_of(recorded(self.last()?)?) as usize + 1;
        let [until_last, beyond] = [end, end + AFTER_MOMENTS].map(|end| {
            whole
                .window(from, end)
                .unwrap_or_else(|| whole.weakened(end, |_| true))
        });
        // Other reads cannot clear a suspect, since a node that serves one stale read serves many.
        let counts = |call: u32| {
            let Call { class, source, .. } = until_last.calls[call as usize];
            !until_last.observers[class as usize] || self.core.call_of(source).is_some()
        };
        Some([
            until_last.weakened(until_last.moments.len(), counts),
            beyond,
        ])
    }

    /// Blames one suspect alone if the log positions confirm its cycle, and refute the others.
    fn blame_by_positions(&self, suspects: &[usize], operations: &Operations<'_>) -> Option<Blame> {
        let positions = |call: usize| {
            let sources = [self.core.calls[call].source, self.orderings.missed(call)?];
            comparable(sources.map(|source| operations.log_position(source as usize)))
        };
        let culprit = only(suspects, |call| match self.orderings.missed(call) {
            Some(_) => positions(call).map(|(own, missed)| own < missed),
            None => Some(false),
        })?;
        let (own, missed) = positions(culprit)?;
        let why = self.describe_cycle(culprit, operations)?;
        let mut blame = Blame::of([culprit], (self.pattern_of_late(&[culprit]), why));
        blame.reasons.push(format!(
            "by the values alone, another of these operations could be at fault, but the system \
             reports log position {own} for this one and {missed} for the one that it missed"
        ));
        Some(blame)
    }

    fn blame_any(
        &self,
        mut suspects: Vec<usize>,
        likeliest: Option<usize>,
        operations: &Operations<'_>,
    ) -> Blame {
        suspects.sort_by_key(|&call| Some(call) != likeliest);
        let case = |call: usize| {
            let cycle = self.describe_cycle(call, operations);
            cycle.unwrap_or_else(|| format!("{} has a wrong result", self.named(call)))
        };
        let pattern = match (likeliest, self.order_reversed()) {
            (Some(call), _) => self.pattern_of_late(&[call]),
            (None, Some(_)) => Pattern::OrderReversed,
            (None, None) => self.pattern_of_late(&suspects),
        };
        let mut blame = Blame::of(
            &*suspects,
            (pattern, format!("either {}", case(suspects[0]))),
        );
        let others = suspects[1..]
            .iter()
            .map(|&call| format!("or {}", case(call)));
        blame.reasons.extend(others.chain(likeliest.map(|_| {
            "the first is likelier: it alone also explains the operations around them".to_owned()
        })));
        blame
    }

    fn pattern_of_late(&self, calls: &[usize]) -> Pattern {
        match calls.iter().all(|&call| self.observation(call).is_some()) {
            true => Pattern::StaleRead,
            false => Pattern::OrderReversed,
        }
    }

    /// States both edges of a late call's cycle.
    pub(super) fn describe_cycle(
        &self,
        call: usize,
        operations: &Operations<'_>,
    ) -> Option<String> {
        let (model, source) = (self.core.model, self.orderings.missed(call)?);
        let missed = operations.get(source as usize);
        let what = match self.core.call_of(source) {
            Some(listed) => model.describe(self.op(listed as usize)),
            None => model.describe(&model.parse(&missed).ok()??),
        };
        Some(format!(
            "{} shows a state older than the {what} by {}, which ended {} before it began",
            self.named(call),
            describe_process(self.events, &missed),
            self.gap(missed.ended?, self.operation(call).invoked)
        ))
    }
}

/// Returns the call that passes a test, if all the others are known to fail it.
fn only(calls: &[usize], test: impl Fn(usize) -> Option<bool>) -> Option<usize> {
    let results: Vec<bool> = calls
        .iter()
        .map(|&call| test(call))
        .collect::<Option<_>>()?;
    let mut passed = calls.iter().zip(results).filter(|(_, passes)| *passes);
    let (&call, _) = passed.next()?;
    passed.next().is_none().then_some(call)
}

/// A key's last change may be much older than the state that served it, so the first operation's
/// change says nothing against the second one's state.
fn comparable([own, other]: [Position; 2]) -> Option<(u64, u64)> {
    own.as_of
        .zip(other.change.or(other.as_of))
        .or(own.change.zip(other.change))
}
