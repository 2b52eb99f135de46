//! Optionally records the decisions that led to each configuration.

/// One decision.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Step {
    /// The call that is placed.
    pub call: u32,
    /// Whether it is placed just before the last write rather than after everything.
    pub hidden: bool,
    /// The moment at which that was decided.
    pub moment: u64,
}

/// A store for the decisions that led to each configuration.
pub(super) trait Trail: Default + std::fmt::Debug {
    /// A handle to one configuration's decisions.
    type Mark: Copy + std::fmt::Debug;

    /// Starts an empty trail at a start value.
    fn start(&mut self, value: u32) -> Self::Mark;
    /// Appends a decision.
    fn add(&mut self, before: Self::Mark, step: Step) -> Self::Mark;
    /// Returns whether enough was added to make [`compact`](Trail::compact) worthwhile.
    fn wants_compaction(&self) -> bool;
    /// Drops the decisions that are unreachable from `marks`, and updates the marks.
    fn compact(&mut self, marks: &mut [&mut Self::Mark]);
    /// Returns the memory in use.
    fn bytes(&self) -> usize;
}

/// A trail that records nothing.
#[derive(Debug, Default)]
pub(super) struct NullTrail;

impl Trail for NullTrail {
    type Mark = ();

    fn start(&mut self, _value: u32) {}

    #[inline(always)]
    fn add(&mut self, _before: (), _step: Step) {}

    fn wants_compaction(&self) -> bool {
        false
    }

    fn compact(&mut self, _marks: &mut [&mut ()]) {}

    fn bytes(&self) -> usize {
        0
    }
}

/// The parent of a root.
const NONE: u32 = u32::MAX;
/// The minimum number of decisions before compaction.
const KEPT_MIN: usize = 1 << 16;

/// A trail that stores decisions as a tree. Compaction drops the unused branches.
#[derive(Debug, Default)]
pub(super) struct RecordingTrail {
    decisions: Vec<Decided>,
    /// The number of decisions that survived the last compaction.
    in_use: usize,
}

/// A decision and the one before it.
#[derive(Debug, Clone, Copy)]
struct Decided {
    before: u32,
    /// `call << 1 | hidden`, or the start value for a root.
    call: u32,
    moment: u32,
}

impl Trail for RecordingTrail {
    type Mark = u32;

    fn start(&mut self, value: u32) -> u32 {
        self.push(Decided {
            before: NONE,
            call: value,
            moment: 0,
        })
    }

    fn add(&mut self, before: u32, step: Step) -> u32 {
        self.push(Decided {
            before,
            call: step.call << 1 | u32::from(step.hidden),
            moment: step.moment as u32,
        })
    }

    fn wants_compaction(&self) -> bool {
        self.decisions.len() > KEPT_MIN + 2 * self.in_use
    }

    fn compact(&mut self, marks: &mut [&mut u32]) {
        let mut numbers = vec![NONE; self.decisions.len()];
        for mark in marks.iter() {
            numbers[**mark as usize] = 0;
        }
        // Parents precede their children, so one backward pass marks all ancestors.
        for at in (0..self.decisions.len()).rev() {
            let before = self.decisions[at].before;
            if numbers[at] != NONE && before != NONE {
                numbers[before as usize] = 0;
            }
        }
        let mut kept = 0;
        for at in 0..self.decisions.len() {
            if numbers[at] != NONE {
                let mut decided = self.decisions[at];
                if decided.before != NONE {
                    decided.before = numbers[decided.before as usize];
                }
                self.decisions[kept] = decided;
                numbers[at] = kept as u32;
                kept += 1;
            }
        }
        self.decisions.truncate(kept);
        self.in_use = kept;
        for mark in marks.iter_mut() {
            **mark = numbers[**mark as usize];
        }
    }

    fn bytes(&self) -> usize {
        self.decisions.capacity() * size_of::<Decided>()
    }
}

impl RecordingTrail {
    fn push(&mut self, decided: Decided) -> u32 {
        self.decisions.push(decided);
        self.decisions.len() as u32 - 1
    }

    /// Returns the start value and the decisions in time order.
    pub(super) fn steps(&self, mark: u32) -> (u32, Vec<Step>) {
        let mut steps = Vec::new();
        let mut at = self.decisions[mark as usize];
        while at.before != NONE {
            steps.push(Step {
                call: at.call >> 1,
                hidden: at.call & 1 == 1,
                moment: u64::from(at.moment),
            });
            at = self.decisions[at.before as usize];
        }
        steps.reverse();
        (at.call, steps)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Compaction keeps exactly the branches in use.
    #[test]
    fn branches_in_use_are_kept() {
        let step = |call| Step {
            call,
            hidden: call % 2 == 1,
            moment: u64::from(call) * 3,
        };
        let mut trail = RecordingTrail::default();
        let start = trail.start(7);
        let (mut kept, mut lost) = (start, start);
        for call in 0..100 {
            lost = trail.add(lost, step(1000 + call));
            kept = trail.add(kept, step(call));
        }
        let branch = trail.add(kept, step(100));
        let (mut mark, mut other) = (kept, branch);
        trail.compact(&mut [&mut mark, &mut other]);
        assert_eq!(trail.decisions.len(), 102);
        assert_eq!(trail.steps(mark), (7, (0..100).map(step).collect()));
        assert_eq!(trail.steps(other), (7, (0..101).map(step).collect()));
    }
}
