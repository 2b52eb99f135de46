//! Draws small random histories for the laws about histories, and shrinks those that break one.

use super::Trial;
use super::case::Case;
use super::law::Law;
use super::report::LawViolation;
use crate::engines::oracle::OPERATIONS_MAX;
use crate::model::{Interval, Model};

/// The maximum size of the palette, the operations that a history is drawn from.
const PALETTE_MAX: usize = 6;
/// The maximum number of concurrent operations.
const WIDTH_MAX: usize = 4;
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

impl<M: Model> Trial<'_, M> {
    /// Tries every law about histories, which start from the initial state or from others.
    pub(super) fn laws_of_histories(&mut self, states: &[M::State]) -> Result<(), LawViolation> {
        for number in 0..self.effort.histories {
            let start = match self.chance.chance(1, 2) {
                true => &states[0],
                false => self.any(states),
            };
            let history = self.generate_history(start);
            let Some(case) = Case::new(self.model, self.group, start, &history) else {
                continue;
            };
            match case.has_order {
                true => self.report.linearizable += 1,
                false => self.report.contradictory += 1,
            }
            let is_judged = number.is_multiple_of(HISTORIES_PER_VERDICT);
            for law in LAWS
                .into_iter()
                .filter(|&law| law != Law::Verdict || is_judged)
            {
                match case.try_law(law) {
                    None => {}
                    Some(Ok(())) => self.report.count(law, 1),
                    Some(Err(what)) => return Err(self.shrunk(law, what, start, history)),
                }
            }
        }
        Ok(())
    }

    /// Generates a concurrent history. It uses few distinct operations, so that they interact, and
    /// most of them are legal in sequence.
    fn generate_history(&mut self, start: &M::State) -> IndexedHistory {
        let entries = &self.group.entries;
        let palette = (0..=self.below(PALETTE_MAX)).map(|_| self.below(entries.len()));
        let palette: Vec<usize> = palette.collect();
        let count = 1 + self.below(self.effort.history_operations_max.clamp(1, OPERATIONS_MAX));
        let width = 1 + self.below(WIDTH_MAX);
        let open_of_six = *self.any(&[0, 1, 3, 4]);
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
                let ends = pending.swap_remove(self.below(pending.len()));
                history[ends].ends = Some(time);
            }
            time += 1;
        }
        // In half of the histories, replace one operation. This may create a violation.
        if self.chance.chance(1, 2) {
            let item = self.below(history.len());
            let op = *self.any(&palette);
            history[item].op = op;
            history[item].ends = history[item].ends.filter(|_| !entries[op].open);
        }
        self.chance.shuffle(&mut history);
        history
    }

    /// Picks the next operation. To form chains, it sometimes picks one that the previous operation
    /// made legal. Otherwise it picks from the palette, preferring a legal one.
    fn next(&mut self, palette: &[usize], states: &mut [M::State; 2]) -> usize {
        let (model, ops) = (self.model, self.ops);
        let [before, now] = &*states;
        let can = |state: &M::State, op: usize| model.step(state, ops[op]);
        let mut op = *self.any(palette);
        if self.chance.chance(1, 2) {
            let enabled: Vec<usize> = (0..ops.len())
                .filter(|&op| can(before, op).is_none() && can(now, op).is_some())
                .collect();
            op = self.chance.pick(&enabled).copied().unwrap_or(op);
        }
        for _ in 0..PICKS {
            if let Some(next) = can(now, op) {
                *states = [now.clone(), next];
                break;
            }
            op = *self.any(palette);
        }
        op
    }

    /// Shrinks the history to a minimal one that breaks the law, and returns the violation.
    fn shrunk(
        &self,
        law: Law,
        mut what: String,
        start: &M::State,
        mut history: IndexedHistory,
    ) -> LawViolation {
        let mut place = 0;
        while place < history.len() {
            let mut fewer = history.clone();
            fewer.remove(place);
            let case = Case::new(self.model, self.group, start, &fewer);
            match case.and_then(|case| case.try_law(law)) {
                Some(Err(still)) => (history, what, place) = (fewer, still, 0),
                _ => place += 1,
            }
        }
        history.sort_by_key(|item| item.begins);
        let shown = history.iter().map(|item| {
            let op = self.model.describe(self.ops[item.op]);
            match item.ends {
                Some(ends) => format!("{op}, from {} to {ends}", item.begins),
                None => format!("{op}, from {}, of unknown outcome", item.begins),
            }
        });
        LawViolation::new(self.model, law, what, Some(start), shown.collect())
    }
}
