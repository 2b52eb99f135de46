//! Sorting where speed does not matter.
//!
//! The standard sorts are compiled anew for each element type and key, and make up a fifth of this
//! crate's code. This one is compiled once.

use std::cmp::Ordering;

/// Sorts as `sort_by_key` does, and keeps equal items in their order.
pub(crate) fn sort_few<T, K: Ord>(items: &mut [T], key: impl Fn(&T) -> K) {
    let compare = |one: usize, other: usize| key(&items[one]).cmp(&key(&items[other]));
    for (at, from) in swaps(items.len(), &compare).into_iter().enumerate() {
        items.swap(at, from);
    }
}

/// Returns, for each place in turn, the place that holds its item by then.
fn swaps(count: usize, compare: &dyn Fn(usize, usize) -> Ordering) -> Vec<usize> {
    let mut from = Vec::from_iter(0..count);
    from.sort_by(|one, other| compare(*one, *other));
    for at in 0..count {
        // An earlier swap has moved the item on.
        while from[at] < at {
            from[at] = from[from[at]];
        }
    }
    from
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::chance;

    #[test]
    fn the_order_is_that_of_the_stable_sort() {
        for seed in 0..200 {
            let mut chance = chance(seed);
            let mut items = Vec::from_iter((0..seed).map(|at| (chance.below(9), at)));
            let mut expected = items.clone();
            expected.sort_by_key(|item| item.0);
            sort_few(&mut items, |item| item.0);
            assert_eq!(items, expected);
        }
    }
}
