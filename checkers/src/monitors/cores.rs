//! Segment trees: one counts the elements certainly present in each gap, one tracks minimums.

/// The root node. The children of node `n` are `2n` and `2n + 1`.
const ROOT: usize = 1;

/// How often each gap is covered.
#[derive(Debug)]
pub(crate) struct Cores {
    gaps: usize,
    /// A power of two.
    leaves: usize,
    /// The minimum and maximum in each subtree, excluding additions at its ancestors.
    least: Vec<i32>,
    most: Vec<i32>,
    /// The amount added to each whole subtree.
    added: Vec<i32>,
}

impl Cores {
    pub(crate) fn none(gaps: usize) -> Self {
        let leaves = gaps.next_power_of_two();
        Cores {
            gaps,
            leaves,
            least: vec![0; 2 * leaves],
            most: vec![0; 2 * leaves],
            added: vec![0; 2 * leaves],
        }
    }

    /// Returns the number of gaps.
    pub(crate) fn len(&self) -> usize {
        self.gaps
    }

    /// Adds `times` to the count of each gap in `first..end`.
    pub(crate) fn add(&mut self, first: usize, end: usize, times: i32) {
        let mut stack = vec![(ROOT, 0, self.leaves, false)];
        while let Some((node, from, upto, is_done)) = stack.pop() {
            if end <= from || upto <= first {
                continue;
            }
            if is_done {
                let (left, right) = (2 * node, 2 * node + 1);
                self.least[node] = self.added[node] + self.least[left].min(self.least[right]);
                self.most[node] = self.added[node] + self.most[left].max(self.most[right]);
            } else if first <= from && upto <= end {
                self.least[node] += times;
                self.most[node] += times;
                self.added[node] += times;
            } else {
                let middle = from.midpoint(upto);
                stack.push((node, from, upto, true));
                stack.push((2 * node, from, middle, false));
                stack.push((2 * node + 1, middle, upto, false));
            }
        }
    }

    /// Returns the first covered gap at or after `gap`, or the number of gaps if there is none.
    pub(crate) fn covered(&self, gap: usize) -> usize {
        self.first(gap, |least_most| least_most.1 > 0)
    }

    /// Returns the first uncovered gap at or after `gap`, or the number of gaps if there is none.
    pub(crate) fn uncovered(&self, gap: usize) -> usize {
        self.first(gap, |least_most| least_most.0 <= 0)
    }

    /// Finds the first gap at or after `gap`, skipping subtrees whose bounds fail `may_hold`.
    fn first(&self, gap: usize, may_hold: impl Fn((i32, i32)) -> bool) -> usize {
        let mut stack = vec![(ROOT, 0, self.leaves, 0)];
        while let Some((node, from, upto, above)) = stack.pop() {
            let bounds = (self.least[node] + above, self.most[node] + above);
            if upto <= gap || from >= self.gaps || !may_hold(bounds) {
                continue;
            }
            if node >= self.leaves {
                return from;
            }
            let middle = from.midpoint(upto);
            let above = above + self.added[node];
            stack.push((2 * node + 1, middle, upto, above));
            stack.push((2 * node, from, middle, above));
        }
        self.gaps
    }
}

/// A range-minimum tree over an array of numbers.
#[derive(Debug)]
pub(crate) struct MinTree {
    /// A power of two.
    leaves: usize,
    least: Vec<usize>,
}

impl MinTree {
    pub(crate) fn of(numbers: impl ExactSizeIterator<Item = usize>) -> Self {
        let leaves = numbers.len().next_power_of_two();
        let mut least = vec![usize::MAX; 2 * leaves];
        for (place, number) in numbers.enumerate() {
            least[leaves + place] = number;
        }
        for node in (ROOT..leaves).rev() {
            least[node] = least[2 * node].min(least[2 * node + 1]);
        }
        MinTree { leaves, least }
    }

    /// Sets the number at index `place`.
    pub(crate) fn set(&mut self, place: usize, number: usize) {
        let mut node = self.leaves + place;
        self.least[node] = number;
        while node > ROOT {
            node /= 2;
            self.least[node] = self.least[2 * node].min(self.least[2 * node + 1]);
        }
    }

    /// Returns the first index in `from..upto` that `wanted` accepts and whose number is less than
    /// `below`.
    pub(crate) fn find(
        &self,
        from: usize,
        upto: usize,
        below: usize,
        wanted: impl Fn(usize) -> bool,
    ) -> Option<usize> {
        let mut stack = vec![(ROOT, 0, self.leaves)];
        while let Some((node, first, end)) = stack.pop() {
            if end <= from || upto <= first || self.least[node] >= below {
                continue;
            }
            if node >= self.leaves {
                if wanted(first) {
                    return Some(first);
                }
                continue;
            }
            let middle = first.midpoint(end);
            stack.push((2 * node + 1, middle, end));
            stack.push((2 * node, first, middle));
        }
        None
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::chance;

    /// Goal: the tree counts correctly. Method: compare it with a plain list.
    #[test]
    fn cores_are_counted() {
        for gaps in [1, 2, 5, 8, 13] {
            let (mut cores, mut plain) = (Cores::none(gaps), vec![0; gaps]);
            let mut chance = chance(gaps as u64);
            let mut covers = Vec::new();
            for _ in 0..200 {
                let first = chance.below(gaps as u64) as usize;
                let end = first + 1 + chance.below((gaps - first) as u64) as usize;
                let (first, end, times) = match covers.is_empty() || chance.chance(1, 2) {
                    true => {
                        covers.push((first, end));
                        (first, end, 1)
                    }
                    false => {
                        let (first, end) = covers.swap_remove(0);
                        (first, end, -1)
                    }
                };
                cores.add(first, end, times);
                plain[first..end].iter_mut().for_each(|of| *of += times);
                for gap in 0..gaps {
                    let first = |is: &dyn Fn(i32) -> bool| {
                        (gap..gaps).find(|&gap| is(plain[gap])).unwrap_or(gaps)
                    };
                    assert_eq!(cores.covered(gap), first(&|times| times > 0));
                    assert_eq!(cores.uncovered(gap), first(&|times| times == 0));
                }
            }
        }
    }

    #[test]
    fn the_first_index_below_a_bound_is_found() {
        let mut least = MinTree::of([5, 3, 8, 1, 9].into_iter());
        assert_eq!(least.find(0, 5, 3, |_| true), Some(3));
        assert_eq!(least.find(0, 3, 4, |_| true), Some(1));
        assert_eq!(least.find(0, 5, 9, |place| place > 1), Some(2));
        least.set(3, usize::MAX);
        assert_eq!(least.find(0, 5, 3, |_| true), None);
    }
}
