//! Records the decisions that led to each configuration, and turns them into a linearization.

use super::config::Config;
use crate::engines::registers::{OPEN, RegisterHistory};
use crate::model::Access;

/// The parent of the root.
const NONE: u32 = u32::MAX;
/// The minimum number of decisions before compaction.
const KEPT_MIN: usize = 1 << 16;

/// A tree of decisions. Compaction drops the unused branches.
#[derive(Debug, Default)]
pub(super) struct Trail {
    decisions: Vec<Decided>,
    /// The number of decisions that survived the last compaction.
    in_use: usize,
}

/// The decision to place an update.
#[derive(Debug, Clone, Copy)]
struct Decided {
    /// The decision before this one.
    before: u32,
    /// `call << 1 | hidden`, or 0 for the root.
    call: u32,
    moment: u32,
}

impl Trail {
    /// Adds the root, and returns its mark.
    pub(super) fn start(&mut self) -> u32 {
        self.push(NONE, 0, 0)
    }

    /// Extends the branch that ends at the mark `before`, and returns the new mark.
    pub(super) fn add(&mut self, before: u32, call: u32, hidden: bool, moment: u32) -> u32 {
        self.push(before, call << 1 | u32::from(hidden), moment)
    }

    fn push(&mut self, before: u32, call: u32, moment: u32) -> u32 {
        self.decisions.push(Decided {
            before,
            call,
            moment,
        });
        self.decisions.len() as u32 - 1
    }

    /// Returns the marks of a branch, from `mark` back to its root.
    fn branch(&self, mark: u32) -> impl Iterator<Item = u32> {
        let before = |&at: &u32| Some(self.decisions[at as usize].before).filter(|&at| at != NONE);
        std::iter::successors(Some(mark), before)
    }

    /// Returns whether enough was added to make compaction worthwhile.
    pub(super) fn wants_compaction(&self) -> bool {
        self.decisions.len() > KEPT_MIN + 2 * self.in_use
    }

    /// Drops the decisions that led to no configuration in `alive`, and updates the marks.
    pub(super) fn compact<M>(&mut self, alive: &mut [&mut Config<M>]) {
        let old = std::mem::take(self);
        let mut marks = vec![NONE; old.decisions.len()];
        for config in alive {
            let branch = old.branch(config.mark);
            let new: Vec<u32> = branch
                .take_while(|&at| marks[at as usize] == NONE)
                .collect();
            for &at in new.iter().rev() {
                let decided = old.decisions[at as usize];
                let before = marks.get(decided.before as usize).copied().unwrap_or(NONE);
                marks[at as usize] = self.push(before, decided.call, decided.moment);
            }
            config.mark = marks[config.mark as usize];
        }
        self.in_use = self.decisions.len();
    }

    pub(super) fn bytes(&self) -> usize {
        self.decisions.capacity() * size_of::<Decided>()
    }

    /// Returns the linearization that the branch to `mark` describes, as call numbers. Each
    /// observer is placed as soon as it is legal. Returns `None` if one never is.
    pub(super) fn order(&self, mark: u32, history: &RegisterHistory) -> Option<Vec<u32>> {
        let access = |call: u32| history.calls[call as usize].access.plain();
        let mut updates = self.updates(mark, history).into_iter().peekable();
        let mut state = 0;
        let mut order = Vec::with_capacity(history.calls.len());
        // The pending observers that are not yet satisfied.
        let mut waiting: Vec<u32> = Vec::new();
        for (position, &moment) in (0..).zip(&history.moments) {
            let call = moment >> 1;
            let is_open = history.calls[call as usize].returns == OPEN;
            if moment & 1 == 0 && access(call).leaves().is_none() && !is_open {
                match access(call).accepts(state) {
                    true => order.push(call),
                    false => waiting.push(call),
                }
            }
            while let Some((_, update)) = updates.next_if(|&(moment, _)| moment == position) {
                state = access(update).leaves()?;
                order.push(update);
                order.extend(waiting.extract_if(.., |call| access(*call).accepts(state)));
            }
        }
        waiting.is_empty().then_some(order)
    }

    /// Returns the updates of a branch in order, each with the moment at which it takes effect. A
    /// hidden write takes effect just before the write that covers it.
    fn updates(&self, mark: u32, history: &RegisterHistory) -> Vec<(u32, u32)> {
        let branch: Vec<_> = self
            .branch(mark)
            .map(|at| self.decisions[at as usize])
            .collect();
        // The updates before the last write, and those from it on.
        let (mut covered, mut rest, mut cover) = (Vec::new(), Vec::new(), 0);
        for decided in branch.into_iter().rev().skip(1) {
            let call = decided.call >> 1;
            if decided.call & 1 == 1 {
                covered.push((cover, call));
                continue;
            }
            if let Access::Write(_) = history.calls[call as usize].access {
                covered.append(&mut rest);
                cover = decided.moment;
            }
            rest.push((decided.moment, call));
        }
        covered.append(&mut rest);
        covered
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Compaction keeps exactly the branches in use.
    #[test]
    fn branches_in_use_are_kept() {
        let mut trail = Trail::default();
        let start = trail.start();
        let (mut kept, mut lost) = (start, start);
        for call in 0..100 {
            lost = trail.add(lost, 1000 + call, false, call);
            kept = trail.add(kept, call, call % 2 == 1, 3 * call);
        }
        let branch = trail.add(kept, 100, false, 300);
        let [mut a, mut b] = [kept, branch].map(|mark| Config {
            placed: (),
            cover: 0,
            state: 0,
            used: 0,
            mark,
        });
        let steps = |trail: &Trail, mark| -> Vec<(u32, u32)> {
            let branch = trail.branch(mark).map(|at| trail.decisions[at as usize]);
            branch.map(|step| (step.call, step.moment)).collect()
        };
        let before = [steps(&trail, a.mark), steps(&trail, b.mark)];
        trail.compact(&mut [&mut a, &mut b]);
        assert_eq!(trail.decisions.len(), 102);
        assert_eq!([steps(&trail, a.mark), steps(&trail, b.mark)], before);
    }
}
