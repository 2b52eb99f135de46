//! Answers whether some earlier fact had a lower key and a higher value, such as a write that was
//! acknowledged before a read and has a higher index. The facts may come in any order.

use std::collections::BTreeMap;

const POINTS_MAX: usize = 65_536;

/// The answer depends on something that was dropped to bound the memory.
#[derive(Debug, PartialEq)]
pub(super) struct Forgotten;

/// Keeps only the points that no other beats in both ways, so the values rise with the keys.
#[derive(Debug)]
pub(super) struct Staircase<T> {
    points: BTreeMap<u64, (u64, T)>,
    /// The lowest key and the highest value of the dropped points.
    forgotten: Option<(u64, u64)>,
}

impl<T> Default for Staircase<T> {
    fn default() -> Self {
        Staircase {
            points: BTreeMap::new(),
            forgotten: None,
        }
    }
}

impl<T> Staircase<T> {
    /// Returns whether the point tells anything new.
    pub(crate) fn insert(&mut self, key: u64, value: u64, fact: impl FnOnce() -> T) -> bool {
        if self
            .points
            .range(..=key)
            .next_back()
            .is_some_and(|(_, (other, _))| *other >= value)
        {
            return false;
        }
        self.points.insert(key, (value, fact()));
        while let Some(next) = self
            .next_key(key)
            .filter(|next| self.points[next].0 <= value)
        {
            self.points.remove(&next);
        }
        if self.points.len() > POINTS_MAX {
            self.forget_farthest_from(key);
        }
        true
    }

    fn forget_farthest_from(&mut self, key: u64) {
        let distance = |end: Option<&u64>| end.map(|end| end.abs_diff(key));
        let dropped =
            match distance(self.points.keys().next()) > distance(self.points.keys().next_back()) {
                true => self.points.pop_first(),
                false => self.points.pop_last(),
            };
        if let Some((key, (value, _))) = dropped {
            let (lowest, highest) = self.forgotten.unwrap_or((key, value));
            self.forgotten = Some((lowest.min(key), highest.max(value)));
        }
    }

    pub(crate) fn next_key(&self, key: u64) -> Option<u64> {
        self.points
            .range(key.checked_add(1)?..)
            .next()
            .map(|(next, _)| *next)
    }

    /// Returns the highest fact with a key below `key` and a value above `value`.
    pub(crate) fn find(&self, key: u64, value: u64) -> Result<Option<&T>, Forgotten> {
        match self.points.range(..key).next_back() {
            Some((_, (other, fact))) if *other > value => Ok(Some(fact)),
            _ if self
                .forgotten
                .is_some_and(|(lowest, highest)| lowest < key && highest > value) =>
            {
                Err(Forgotten)
            }
            _ => Ok(None),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn it_finds_what_a_scan_finds() {
        for digits in 0..1 << 12 {
            let points = [0, 4, 8].map(|shift| (digits >> shift & 3, digits >> shift >> 2 & 3));
            let mut staircase = Staircase::default();
            for (key, value) in points {
                staircase.insert(key, value, || value);
            }
            for (key, value) in (0..20).map(|query| (query / 4, query % 4)) {
                let beating = points
                    .iter()
                    .filter(|point| point.0 < key && point.1 > value);
                assert_eq!(
                    staircase.find(key, value),
                    Ok(beating.map(|point| &point.1).max())
                );
            }
        }
    }

    #[test]
    fn it_forgets_the_oldest_in_either_direction_and_says_so() {
        let last = POINTS_MAX as u64 + 1;
        let [mut rising, mut falling] = [(); 2].map(|()| Staircase::default());
        for step in 1..=last {
            rising.insert(step, step, || ());
            falling.insert(last + 1 - step, last + 1 - step, || ());
        }
        assert_eq!(
            [rising.find(2, 0), rising.find(2, 1)],
            [Err(Forgotten), Ok(None)]
        );
        assert_eq!(
            [falling.find(last + 1, last - 1), falling.find(2, 0)],
            [Err(Forgotten), Ok(Some(&()))]
        );
    }
}
