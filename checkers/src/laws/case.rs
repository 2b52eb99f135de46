//! The laws about histories, tested on one small history against the oracle.

use histories::History;

use super::law::{Law, Tried, require};
use super::samples::{Group, distinct};
use crate::engines::dispatch::{self, Conclusion};
use crate::engines::normalise::Part;
use crate::engines::oracle;
use crate::engines::replay::{Replayed, replay};
use crate::engines::subject::Subject;
use crate::limits::{Budget, Cancel, Limits};
use crate::model::numbered::Numbered;
use crate::model::{Access, Interval, Model, Monitored};

/// Sets of placed operations the oracle may look at for one history.
const NODES_MAX: u64 = 100_000;

/// A history that the oracle has decided.
pub(super) struct Case<'a, M: Model> {
    model: &'a M,
    group: &'a Group<M::Op>,
    start: &'a M::State,
    /// The history, with indexes into the group's entries as operations.
    drawn: &'a [Interval<usize>],
    intervals: Vec<Interval<M::Op>>,
    pub has_order: bool,
}

impl<'a, M: Model> Case<'a, M> {
    pub(super) fn new(
        model: &'a M,
        group: &'a Group<M::Op>,
        start: &'a M::State,
        drawn: &'a [Interval<usize>],
    ) -> Option<Self> {
        let intervals = with_ops(drawn, |place| group.entries[drawn[place].op].op.clone());
        Some(Case {
            has_order: oracle::is_linearizable(model, start, &intervals, NODES_MAX)?,
            model,
            group,
            start,
            drawn,
            intervals,
        })
    }

    pub(super) fn try_law(&self, law: Law) -> Tried {
        match law {
            Law::UnknownOutcome => self.unknown_outcome(),
            Law::Unobserved => self.unobserved(),
            Law::RegisterView => self.register_view(),
            Law::Monitor => self.monitor(),
            _ => self.verdict(),
        }
    }

    /// Checks that a linearizable history stays linearizable when one response is lost.
    fn unknown_outcome(&self) -> Tried {
        self.has_order.then_some(())?;
        let completed = self.drawn.iter().enumerate();
        for (place, item) in completed.filter(|(_, item)| item.ends.is_some()) {
            let mut weaker = opened(&self.intervals, |other| other == place);
            match &self.group.entries[item.op].unknown {
                Some(op) => weaker[place].op = op.clone(),
                None => drop(weaker.remove(place)),
            }
            if self.truth(&weaker) == Some(false) {
                let op = self.model.describe(&self.intervals[place].op);
                return broken(format!(
                    "the operations have an order; if the answer of the {op} had been lost they \
                     would have none"
                ));
            }
        }
        HELD
    }

    /// Checks that dropping unobserved operations keeps the verdict.
    ///
    /// The history must start from the initial state, unless the model can provide other start
    /// states.
    fn unobserved(&self) -> Tried {
        let model = self.model;
        let among = self.group.ops();
        let may_start = self.is_initial()
            || model.states_after(&[], &[]).is_some()
            || among.iter().any(|op| model.leaves(op, &among).is_some());
        may_start.then_some(())?;
        let ops = |is_open: bool| {
            let intervals = self.intervals.iter();
            let intervals = intervals.filter(move |one| one.ends.is_none() == is_open);
            intervals.map(|one| &one.op)
        };
        let open = distinct(ops(true).filter(|op| !model.is_observer(op)));
        let starts = std::slice::from_ref(self.start);
        let dead = model.unobserved(starts, &distinct(ops(false)), &open);
        let (asked, answered) = (open.len(), dead.len());
        if answered != asked {
            return broken(format!(
                "it is asked about {asked} operations, and answers for {answered}"
            ));
        }
        let dropped = open.into_iter().zip(dead).filter(|(_, dead)| *dead);
        let dropped: Vec<&M::Op> = dropped.map(|(op, _)| op).collect();
        dropped.first()?;
        let mut left = self.intervals.clone();
        left.retain(|one| one.ends.is_some() || !dropped.contains(&&one.op));
        // Without open operations there can only be fewer orders.
        require(self.truth(&left)? == self.has_order, || {
            let dropped = self.listed(dropped);
            format!(
                "the operations have an order, but without the open ones that no operation could \
                 observe ({dropped}) they have none"
            )
        })
    }

    /// Checks that the view of the history, and of each prefix, is linearizable if the original is.
    /// Checks the converse too, unless the view allows more.
    fn register_view(&self) -> Tried {
        let view = self.model.register_view(self.start, &self.intervals)?;
        let (accesses, values) = (&view.accesses, view.values);
        let (asked, answered) = (self.intervals.len(), accesses.len());
        if answered != asked {
            return broken(format!(
                "it is asked about {asked} operations, and views {answered}"
            ));
        }
        if accesses.iter().any(|access| highest(access) >= values) {
            return broken(format!("a value in the view is not below {values}"));
        }
        // Unless the view looks ahead, also test every prefix and each operation made open.
        let whole = with_ops(&self.intervals, |place| place);
        let mut weakened = vec![whole.clone()];
        if !view.looks_ahead {
            weakened.extend(
                whole
                    .iter()
                    .filter_map(|one| Some(prefix(&whole, one.ends?))),
            );
            weakened.extend((0..asked).map(|place| opened(&whole, |other| other == place)));
        }
        for history in weakened {
            let viewed = with_ops(&history, |at| accesses[history[at].op]);
            let viewed = oracle::is_linearizable(&Numbered, &0, &viewed, NODES_MAX);
            let known = with_ops(&history, |at| self.intervals[history[at].op].op.clone());
            let orders = match (self.truth(&known), viewed) {
                (Some(true), Some(false)) => "an order, and their view has none",
                (Some(false), Some(true)) if !view.allows_more => {
                    "no order, and their view has one"
                }
                _ => continue,
            };
            let last = known.iter().filter_map(|one| one.ends).max().unwrap_or(0);
            let open = known.iter().filter(|one| one.ends.is_none()).count();
            return broken(format!(
                "up to {last}, {open} of them open, the operations have {orders}: {accesses:?}"
            ));
        }
        HELD
    }

    /// Checks the monitor's verdict and the operations that it blames.
    fn monitor(&self) -> Tried {
        let (model, intervals) = (self.model, &self.intervals);
        match model.monitor(self.start, intervals, &|| false)? {
            Monitored::Ordered(order)
                if replay(model, self.start, intervals, &order) == Replayed::DoesNot =>
            {
                broken("the order it finds does not explain the history")
            }
            Monitored::Linearizable | Monitored::Ordered(_) => {
                require(self.has_order, || "it finds an order where there is none")
            }
            _ if self.has_order => broken("it finds no order where there is one"),
            Monitored::Violated(blamed) => {
                if let Some(place) = blamed.iter().find(|place| **place >= intervals.len()) {
                    return broken(format!("it blames operation {place}, which does not exist"));
                }
                let core = opened(intervals, |place| !blamed.contains(&place));
                require(!self.truth(&core)?, || {
                    let blamed = self.listed(blamed.iter().map(|&place| &intervals[place].op));
                    format!("it blames operations that do not contradict each other: {blamed}")
                })
            }
            Monitored::ViolatedAt(place) => {
                let Some(end) = intervals.get(place).and_then(|one| one.ends) else {
                    return broken(format!(
                        "it blames operation {place}, which does not return"
                    ));
                };
                let [before, at] = [end - 1, end].map(|end| self.truth(&prefix(intervals, end)));
                require(before? && !at?, || {
                    let op = model.describe(&intervals[place].op);
                    format!("the first place without an order is not the {op}")
                })
            }
        }
    }

    /// Checks that the engines, dispatched as in a real check, agree with the oracle.
    fn verdict(&self) -> Tried {
        self.is_initial().then_some(())?;
        let mut intervals = self.intervals.clone();
        intervals.sort_by_key(|interval| interval.begins);
        let subject = Subject::Part(Part::of_intervals(self.group.key.clone(), &intervals));
        let nothing = History::default();
        let budget = Budget::new(&Limits::default(), &Cancel::new());
        match dispatch::decide(self.model, &nothing.operations(), &subject, &budget) {
            Conclusion::Linearizable => require(self.has_order, || "the check finds no violation"),
            Conclusion::Violated(_) if !self.has_order => HELD,
            Conclusion::Violated(_) => broken("the check finds a violation where there is none"),
            Conclusion::Undecided { .. } => None,
            Conclusion::Disagreement(who) => broken(format!("{who} contradict each other")),
        }
    }

    fn is_initial(&self) -> bool {
        *self.start == self.model.initial(self.group.key.as_ref())
    }

    fn truth(&self, intervals: &[Interval<M::Op>]) -> Option<bool> {
        oracle::is_linearizable(self.model, self.start, intervals, NODES_MAX)
    }

    fn listed<'o>(&self, ops: impl IntoIterator<Item = &'o M::Op>) -> String
    where
        M::Op: 'o,
    {
        let shown = ops.into_iter().map(|op| self.model.describe(op));
        shown.collect::<Vec<_>>().join(", ")
    }
}

const HELD: Tried = Some(Ok(()));

fn broken(what: impl Into<String>) -> Tried {
    Some(Err(what.into()))
}

fn highest(access: &Access<u32>) -> u32 {
    match access {
        Access::Read(value) | Access::Write(value) | Access::Not(value) => *value,
        Access::Cas(old, new) => *old.max(new),
    }
}

/// Returns the same times with the operation `op(place)` at each place.
fn with_ops<A, B>(intervals: &[Interval<A>], op: impl Fn(usize) -> B) -> Vec<Interval<B>> {
    let interval = |(place, one): (usize, &Interval<A>)| Interval {
        op: op(place),
        begins: one.begins,
        ends: one.ends,
    };
    intervals.iter().enumerate().map(interval).collect()
}

/// Returns the operations that have begun by `end`. Those that return later become open.
fn prefix<Op: Clone>(intervals: &[Interval<Op>], end: u64) -> Vec<Interval<Op>> {
    let mut prefix = opened(intervals, |place| intervals[place].ends > Some(end));
    prefix.retain(|interval| interval.begins <= end);
    prefix
}

/// Returns a copy in which the operations at the given places are open.
fn opened<Op: Clone>(intervals: &[Interval<Op>], at: impl Fn(usize) -> bool) -> Vec<Interval<Op>> {
    let mut intervals = intervals.to_vec();
    for (place, interval) in intervals.iter_mut().enumerate() {
        interval.ends.take_if(|_| at(place));
    }
    intervals
}
