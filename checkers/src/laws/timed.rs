//! The laws about histories, tested on small random histories against the oracle.

use histories::{History, Operation, Value};
use seeds::Stream;

use super::{Law, LawViolation, Trial};
use crate::dispatch::{self, Finding};
use crate::limits::Budget;
use crate::monitors::{self, Replayed};
use crate::normalise::Part;
use crate::oracle::{self, Interval, OPERATIONS_MAX};
use crate::subject::Subject;
use crate::{Access, Cancel, Limits, Model, ModelError, Monitored};

/// Sets of placed operations the oracle may look at for one history.
const NODES_MAX: u64 = 100_000;
/// The maximum size of the palette, the operations that a history is drawn from.
const PALETTE_MAX: u64 = 6;
/// The maximum number of concurrent operations.
const WIDTH_MAX: u64 = 4;
/// The number of attempts to pick a legal operation.
const PICKS: usize = 3;

/// The laws tried on every history.
const LAWS: [Law; 5] = [
    Law::UnknownOutcome,
    Law::Unobserved,
    Law::RegisterView,
    Law::Monitor,
    Law::Verdict,
];
/// The full check runs on one history in this many.
const HISTORIES_PER_VERDICT: u64 = 4;

/// A history whose operations are indexes into the group's entries.
type IndexedHistory = Vec<Interval<usize>>;

/// The result of testing a law on a history.
enum LawResult {
    /// The law could not be tested on this history.
    Nothing,
    Held,
    Broken(String),
}

impl<M: Model> Trial<'_, M> {
    /// Tries every law about histories, which start from the initial state or from others.
    pub(super) fn laws_of_histories(&mut self, states: &[M::State]) -> Result<(), LawViolation> {
        for number in 0..self.effort.histories {
            let start = match self.chance.chance(1, 2) {
                true => &states[0],
                false => self.any(states),
            };
            let history = self.generate_history(start);
            let Some(truth) = self.truth(start, &self.intervals(&history)) else {
                continue;
            };
            self.report.judged(truth);
            let is_judged = number.is_multiple_of(HISTORIES_PER_VERDICT);
            for law in LAWS {
                if law == Law::Verdict && !is_judged {
                    continue;
                }
                match self.try_law(law, start, &history) {
                    LawResult::Nothing => {}
                    LawResult::Held => self.report.count(law, 1),
                    LawResult::Broken(_) => return Err(self.shrunk(law, start, history)),
                }
            }
        }
        Ok(())
    }

    fn try_law(&self, law: Law, start: &M::State, history: &IndexedHistory) -> LawResult {
        match law {
            Law::UnknownOutcome => self.unknown_outcome(start, history),
            Law::Unobserved => self.unobserved(start, history),
            Law::RegisterView => self.register_view(start, history),
            Law::Monitor => self.monitor(start, history),
            _ => self.verdict(start, history),
        }
    }

    /// Checks that a linearizable history stays linearizable when one response is lost.
    fn unknown_outcome(&self, start: &M::State, history: &IndexedHistory) -> LawResult {
        let intervals = self.intervals(history);
        if self.truth(start, &intervals) != Some(true) {
            return LawResult::Nothing;
        }
        for (place, item) in history.iter().enumerate() {
            let entry = &self.group.entries[item.op];
            if entry.open || item.ends.is_none() {
                continue;
            }
            let mut weaker = intervals.clone();
            match &entry.unknown {
                Some(op) => {
                    weaker[place].op = op.clone();
                    weaker[place].ends = None;
                }
                None => {
                    weaker.remove(place);
                }
            }
            if self.truth(start, &weaker) == Some(false) {
                let op = self.model.describe(&entry.op);
                return LawResult::Broken(format!(
                    "the operations have an order; if the answer of the {op} had been lost they \
                     would have none"
                ));
            }
        }
        LawResult::Held
    }

    /// Checks that dropping unobserved operations keeps the verdict.
    ///
    /// The history must start from the initial state, unless the model can provide other start
    /// states.
    fn unobserved(&self, start: &M::State, history: &IndexedHistory) -> LawResult {
        let is_initial = *start == self.model.initial(self.group.key.as_ref());
        let intervals = self.intervals(history);
        let leaves_one = || {
            let entries = &self.group.entries;
            let among: Vec<&M::Op> = entries.iter().map(|entry| &entry.op).collect();
            among
                .iter()
                .any(|op| self.model.leaves(op, &among).is_some())
        };
        if !is_initial && self.model.states_after(&[], &[]).is_none() && !leaves_one() {
            return LawResult::Nothing;
        }
        let is_observer: Vec<bool> = intervals
            .iter()
            .map(|interval| self.model.is_observer(&interval.op))
            .collect();
        let mut completed: Vec<&M::Op> = Vec::new();
        let mut open: Vec<&M::Op> = Vec::new();
        for (interval, observes) in intervals.iter().zip(&is_observer) {
            let list = match interval.ends {
                Some(_) => &mut completed,
                None if *observes => continue,
                None => &mut open,
            };
            if !list.contains(&&interval.op) {
                list.push(&interval.op);
            }
        }
        let dead = self
            .model
            .unobserved(std::slice::from_ref(start), &completed, &open);
        if dead.len() != open.len() {
            let (answered, asked) = (dead.len(), open.len());
            return LawResult::Broken(format!(
                "it is asked about {asked} operations, and answers for {answered}"
            ));
        }
        let dropped: Vec<&M::Op> = open
            .into_iter()
            .zip(dead)
            .filter_map(|(op, dead)| dead.then_some(op))
            .collect();
        if dropped.is_empty() {
            return LawResult::Nothing;
        }
        let left: Vec<Interval<M::Op>> = intervals
            .iter()
            .zip(&is_observer)
            .filter(|(interval, observes)| {
                interval.ends.is_some() || !**observes && !dropped.contains(&&interval.op)
            })
            .map(|(interval, _)| interval.clone())
            .collect();
        match (self.truth(start, &intervals), self.truth(start, &left)) {
            (Some(whole), Some(part)) if whole != part => {
                let dropped: Vec<String> =
                    dropped.iter().map(|op| self.model.describe(op)).collect();
                LawResult::Broken(format!(
                    "the operations have {} order, but without the open ones that no operation \
                     could observe ({}) they have {}",
                    if whole { "an" } else { "no" },
                    dropped.join(", "),
                    if part { "one" } else { "none" },
                ))
            }
            (None, _) | (_, None) => LawResult::Nothing,
            (Some(_), Some(_)) => LawResult::Held,
        }
    }

    /// Checks that the view of the history, and of each prefix, is linearizable if the original is.
    /// Checks the converse too, unless the view allows more.
    fn register_view(&self, start: &M::State, history: &IndexedHistory) -> LawResult {
        let intervals = self.intervals(history);
        let Some(view) = self.model.register_view(start, &intervals) else {
            return LawResult::Nothing;
        };
        // Tag each operation with its index in the view.
        let intervals: Vec<Interval<(usize, M::Op)>> = (0..)
            .zip(intervals)
            .map(|(place, interval)| Interval {
                op: (place, interval.op),
                begins: interval.begins,
                ends: interval.ends,
            })
            .collect();
        let (answered, asked) = (view.accesses.len(), intervals.len());
        if answered != asked {
            return LawResult::Broken(format!(
                "it is asked about {asked} operations, and views {answered}"
            ));
        }
        if view
            .accesses
            .iter()
            .any(|access| highest(access) >= view.values)
        {
            let values = view.values;
            return LawResult::Broken(format!("a value in the view is not below {values}"));
        }
        // Unless the view looks ahead, also test every prefix and each operation made open.
        let mut weakened = vec![intervals.clone()];
        if !view.looks_ahead {
            let ends = intervals.iter().filter_map(|interval| interval.ends);
            weakened.extend(ends.map(|end| prefix(&intervals, end)));
            weakened.extend((0..intervals.len()).map(|place| opened(&intervals, place)));
        }
        for history in weakened {
            let viewed: Vec<Interval<Access<u32>>> = history
                .iter()
                .map(|interval| Interval {
                    op: view.accesses[interval.op.0],
                    begins: interval.begins,
                    ends: interval.ends,
                })
                .collect();
            let known: Vec<Interval<M::Op>> = history
                .into_iter()
                .map(|interval| Interval {
                    op: interval.op.1,
                    begins: interval.begins,
                    ends: interval.ends,
                })
                .collect();
            let viewed = oracle::is_linearizable(&Plain, &0, &viewed, NODES_MAX);
            match (self.truth(start, &known), viewed) {
                (Some(false), Some(true)) if view.allows_more => {}
                (Some(truth), Some(viewed)) if truth != viewed => {
                    let last = known.iter().filter_map(|interval| interval.ends).max();
                    let open = known.iter().filter(|interval| interval.ends.is_none());
                    return LawResult::Broken(format!(
                        "up to {}, {} of them open, the operations have {} order, and their view \
                         has {}: {:?}",
                        last.unwrap_or_default(),
                        open.count(),
                        if truth { "an" } else { "no" },
                        if viewed { "one" } else { "none" },
                        view.accesses,
                    ));
                }
                _ => {}
            }
        }
        LawResult::Held
    }

    /// Checks the monitor's verdict and the operations that it blames.
    fn monitor(&self, start: &M::State, history: &IndexedHistory) -> LawResult {
        let intervals = self.intervals(history);
        let Some(found) = self.model.monitor(start, &intervals) else {
            return LawResult::Nothing;
        };
        let Some(truth) = self.truth(start, &intervals) else {
            return LawResult::Nothing;
        };
        let blamed = match found {
            Monitored::Linearizable if truth => return LawResult::Held,
            Monitored::Ordered(order)
                if monitors::replay(self.model, start, &intervals, &order) == Replayed::DoesNot =>
            {
                return LawResult::Broken(
                    "the order it finds does not explain the history".to_owned(),
                );
            }
            Monitored::Ordered(_) if truth => return LawResult::Held,
            Monitored::Linearizable | Monitored::Ordered(_) => {
                return LawResult::Broken("it finds an order where there is none".to_owned());
            }
            Monitored::Violated(_) | Monitored::ViolatedAt(_) if truth => {
                return LawResult::Broken("it finds no order where there is one".to_owned());
            }
            Monitored::Violated(blamed) => blamed,
            Monitored::ViolatedAt(place) => return self.violated_at(start, &intervals, place),
        };
        if let Some(place) = blamed.iter().find(|place| **place >= intervals.len()) {
            return LawResult::Broken(format!("it blames operation {place}, which does not exist"));
        }
        let core: Vec<Interval<M::Op>> = intervals
            .iter()
            .enumerate()
            .filter_map(|(place, interval)| {
                let mut interval = interval.clone();
                if !blamed.contains(&place) {
                    interval.ends = None;
                }
                let stays = interval.ends.is_some() || !self.model.is_observer(&interval.op);
                stays.then_some(interval)
            })
            .collect();
        match self.truth(start, &core) {
            Some(true) => {
                let shown: Vec<String> = blamed
                    .iter()
                    .map(|&place| self.model.describe(&intervals[place].op))
                    .collect();
                LawResult::Broken(format!(
                    "it blames operations that do not contradict each other: {}",
                    shown.join(", ")
                ))
            }
            Some(false) | None => LawResult::Held,
        }
    }

    /// Checks that the history first becomes non-linearizable when this operation returns.
    fn violated_at(
        &self,
        start: &M::State,
        intervals: &[Interval<M::Op>],
        place: usize,
    ) -> LawResult {
        let Some(end) = intervals.get(place).and_then(|interval| interval.ends) else {
            return LawResult::Broken(format!(
                "it blames operation {place}, which does not return"
            ));
        };
        let before = |end: u64| {
            let begun = intervals.iter().filter(|interval| interval.begins < end);
            let cut = begun.map(|interval| Interval {
                ends: interval.ends.filter(|ends| *ends < end),
                ..interval.clone()
            });
            let seen = |interval: &Interval<M::Op>| {
                interval.ends.is_some() || !self.model.is_observer(&interval.op)
            };
            self.truth(start, &cut.filter(seen).collect::<Vec<_>>())
        };
        match (before(end), before(end + 1)) {
            (Some(false), _) | (_, Some(true)) => {
                let op = self.model.describe(&intervals[place].op);
                LawResult::Broken(format!("the first place without an order is not the {op}"))
            }
            _ => LawResult::Held,
        }
    }

    /// Checks that the engines, dispatched as in a real check, agree with the oracle.
    fn verdict(&self, start: &M::State, history: &IndexedHistory) -> LawResult {
        if *start != self.model.initial(self.group.key.as_ref()) {
            return LawResult::Nothing;
        }
        let mut intervals = self.intervals(history);
        intervals.sort_by_key(|interval| interval.begins);
        let Some(truth) = self.truth(start, &intervals) else {
            return LawResult::Nothing;
        };
        let subject = Subject::Part(Part::of_intervals(self.group.key.clone(), &intervals));
        let nothing = History::default();
        let budget = Budget::new(&Limits::default(), &Cancel::new());
        let found = dispatch::decide(self.model, &nothing.operations(), &subject, &budget, false);
        match found {
            Finding::Linearizable if truth => LawResult::Held,
            Finding::Violated(_) if !truth => LawResult::Held,
            Finding::Linearizable => LawResult::Broken("the check finds no violation".to_owned()),
            Finding::Violated(_) => {
                LawResult::Broken("the check finds a violation where there is none".to_owned())
            }
            Finding::Undecided { .. } => LawResult::Nothing,
            Finding::Disagreement(who) => LawResult::Broken(format!("{who} contradict each other")),
        }
    }

    fn truth(&self, start: &M::State, intervals: &[Interval<M::Op>]) -> Option<bool> {
        oracle::is_linearizable(self.model, start, intervals, NODES_MAX)
    }

    fn intervals(&self, history: &IndexedHistory) -> Vec<Interval<M::Op>> {
        history
            .iter()
            .map(|item| Interval {
                op: self.group.entries[item.op].op.clone(),
                begins: item.begins,
                ends: item.ends,
            })
            .collect()
    }

    /// Generates a concurrent history. It uses few distinct operations, so that they interact, and
    /// most of them are legal in sequence.
    fn generate_history(&mut self, start: &M::State) -> IndexedHistory {
        let entries = &self.group.entries;
        let kinds = 1 + self.chance.below(PALETTE_MAX);
        let palette: Vec<usize> = (0..kinds)
            .map(|_| self.chance.below(entries.len() as u64) as usize)
            .collect();
        let operations_max = self.effort.history_operations_max.clamp(1, OPERATIONS_MAX);
        let count = 1 + self.chance.below(operations_max as u64) as usize;
        let width = 1 + self.chance.below(WIDTH_MAX) as usize;
        let open_of_six = [0, 1, 3, 4][below(self.chance, 4)];
        let mut states = [start.clone(), start.clone()];
        let mut history: IndexedHistory = Vec::new();
        let mut pending: Vec<usize> = Vec::new();
        let mut time = 0;
        while history.len() < count || !pending.is_empty() {
            let begins = history.len() < count && pending.len() < width;
            if begins && (pending.is_empty() || self.chance.chance(1, 2)) {
                let op = self.next(&palette, &mut states);
                if !entries[op].open && !self.chance.chance(open_of_six, 6) {
                    pending.push(history.len());
                }
                history.push(Interval {
                    op,
                    begins: time,
                    ends: None,
                });
            } else {
                let ends = pending.swap_remove(below(self.chance, pending.len()));
                history[ends].ends = Some(time);
            }
            time += 1;
        }
        // In half of the histories, replace one operation. This may create a violation.
        if self.chance.chance(1, 2) {
            let item = below(self.chance, history.len());
            let op = palette[below(self.chance, palette.len())];
            history[item].op = op;
            history[item].ends = history[item].ends.filter(|_| !entries[op].open);
        }
        self.chance.shuffle(&mut history);
        history
    }

    /// Picks the next operation. To form chains, it sometimes picks one that the previous operation
    /// made legal. Otherwise it picks from the palette, preferring a legal one.
    fn next(&mut self, palette: &[usize], states: &mut [M::State; 2]) -> usize {
        let entries = &self.group.entries;
        let [before, now] = &*states;
        let can = |state: &M::State, op: usize| self.model.step(state, &entries[op].op);
        let mut op = palette[below(self.chance, palette.len())];
        if self.chance.chance(1, 2) {
            let enabled: Vec<usize> = (0..entries.len())
                .filter(|&op| can(before, op).is_none() && can(now, op).is_some())
                .collect();
            op = self.chance.pick(&enabled).copied().unwrap_or(op);
        }
        for _ in 0..PICKS {
            if let Some(next) = can(now, op) {
                *states = [now.clone(), next];
                break;
            }
            op = palette[below(self.chance, palette.len())];
        }
        op
    }

    /// Shrinks the history to a minimal one that breaks the law, and returns the violation.
    fn shrunk(&self, law: Law, start: &M::State, mut history: IndexedHistory) -> LawViolation {
        let mut place = 0;
        while place < history.len() {
            let mut fewer = history.clone();
            fewer.remove(place);
            match self.try_law(law, start, &fewer) {
                LawResult::Broken(_) => (history, place) = (fewer, 0),
                LawResult::Nothing | LawResult::Held => place += 1,
            }
        }
        let what = match self.try_law(law, start, &history) {
            LawResult::Broken(what) => what,
            LawResult::Nothing | LawResult::Held => "its results are not deterministic".to_owned(),
        };
        history.sort_by_key(|item| item.begins);
        let shown = history.iter().map(|item| self.item(item)).collect();
        self.violation(law, what, Some(start), shown)
    }

    fn item(&self, item: &Interval<usize>) -> String {
        let op = self.model.describe(&self.group.entries[item.op].op);
        match item.ends {
            Some(ends) => format!("{op}, from {} to {ends}", item.begins),
            None => format!("{op}, from {}, of unknown outcome", item.begins),
        }
    }
}

fn below(chance: &mut Stream, bound: usize) -> usize {
    chance.below(bound as u64) as usize
}

fn highest(access: &Access<u32>) -> u32 {
    match access {
        Access::Read(value) | Access::Write(value) | Access::Not(value) => *value,
        Access::Cas(old, new) => *old.max(new),
    }
}

/// Returns the operations that have begun by `end`. Those that return later become open.
fn prefix<Op: Clone>(intervals: &[Interval<Op>], end: u64) -> Vec<Interval<Op>> {
    intervals
        .iter()
        .filter(|interval| interval.begins <= end)
        .map(|interval| Interval {
            ends: interval.ends.filter(|ends| *ends <= end),
            ..interval.clone()
        })
        .collect()
}

/// Returns a copy in which the operation at `place` is open.
fn opened<Op: Clone>(intervals: &[Interval<Op>], place: usize) -> Vec<Interval<Op>> {
    let mut intervals = intervals.to_vec();
    intervals[place].ends = None;
    intervals
}

/// A register without hints, which the oracle uses to judge views.
struct Plain;

impl Model for Plain {
    type State = u32;
    type Op = Access<u32>;

    fn name(&self) -> &'static str {
        "view"
    }

    fn parse(&self, _operation: &Operation) -> Result<Option<Access<u32>>, ModelError> {
        Ok(None)
    }

    fn part(&self, _operation: &Operation, _op: &Access<u32>) -> Option<Value> {
        None
    }

    fn initial(&self, _part: Option<&Value>) -> u32 {
        0
    }

    fn step(&self, state: &u32, op: &Access<u32>) -> Option<u32> {
        match op {
            Access::Read(value) => (state == value).then_some(*state),
            Access::Write(value) => Some(*value),
            Access::Cas(old, new) => (state == old).then_some(*new),
            Access::Not(value) => (state != value).then_some(*state),
        }
    }

    fn describe(&self, op: &Access<u32>) -> String {
        format!("{op:?}")
    }

    fn describe_state(&self, state: &u32) -> String {
        state.to_string()
    }
}
