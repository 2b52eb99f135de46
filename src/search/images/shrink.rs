//! Shrinks a failed reordering: to the fewest lost changes, and then to the earliest crash. The last
//! change before that crash is the one that must not overtake them.

use std::time::{Duration, Instant};

use cluster::selection::Selection;
use faults::target::Reordering;

use super::source::Image;

/// A boot that waits for a hung node is slow, so both limits are needed.
const BOOTS_MAX: usize = 24;
const TIME_LIMIT: Duration = Duration::from_secs(60);

/// Returns the smallest image that was found to fail, or `None` if the first one says it all. `lost` is
/// what that one has lost.
pub(super) fn shrink(
    first: &Image,
    lost: &Selection,
    mut fails: impl FnMut(&Image) -> bool,
) -> Option<Image> {
    let (begun, mut boots) = (Instant::now(), 0);
    let mut fails = |step: usize, numbers: &[u64]| {
        boots += 1;
        let may_boot = boots <= BOOTS_MAX && begun.elapsed() < TIME_LIMIT;
        may_boot && fails(&losing(first, step, lost.only(numbers)))
    };
    let numbers = fewest(lost.numbers(), |numbers| fails(first.step, numbers));
    let newest = *numbers.last()?;
    let mut from = first.steps().partition_point(|step| step.changes < newest);
    let mut failing = first.step;
    while from < failing {
        let middle = (from + failing) / 2;
        match fails(middle, &numbers) {
            true => failing = middle,
            false => from = middle + 1,
        }
    }
    let is_smaller = failing < first.step || numbers != lost.numbers();
    // The other patterns leave to chance what a replay loses, unless the window names it.
    let gains_a_name = lost.is_one_change()
        && first.window.reorder != Some(Reordering::OnlyLast)
        && first.window.lost.is_none();
    (is_smaller || gains_a_name).then(|| losing(first, failing, lost.only(&numbers)))
}

/// Returns the image of a power loss after this step that takes only the selected changes.
fn losing(like: &Image, step: usize, lost: Selection) -> Image {
    let mut image = like.at(step);
    if let (true, [number]) = (lost.is_one_change(), &lost.numbers()[..]) {
        // The plan's window then finds the same loss in a new recording.
        image.window.reorder = Some(Reordering::AllButOne);
        image.window.lost = (image.steps()[step].changes + 1).checked_sub(*number);
    }
    image.lost = Some(lost);
    image
}

/// Removes ever smaller runs of the items while the rest still fails. At least one stays.
fn fewest(mut items: Vec<u64>, mut fails: impl FnMut(&[u64]) -> bool) -> Vec<u64> {
    let mut run = items.len();
    while run > 1 {
        run = run.min(items.len()).div_ceil(2);
        let mut start = 0;
        while start < items.len() {
            let rest = [&items[..start], &items[(start + run).min(items.len())..]].concat();
            match !rest.is_empty() && fails(&rest) {
                true => items = rest,
                false => start += run,
            }
        }
    }
    items
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn exactly_the_needed_changes_stay() {
        for count in 1..=7_u64 {
            for set in 1..1_u64 << count {
                let needed = Vec::from_iter((0..count).filter(|item| set >> item & 1 == 1));
                let fails = |items: &[u64]| needed.iter().all(|item| items.contains(item));
                assert_eq!(fewest((0..count).collect(), fails), needed);
            }
        }
    }

    #[test]
    fn one_change_among_a_thousand_is_found_within_the_limit() {
        for needed in 0..1_000 {
            let mut boots = 0;
            let found = fewest((0..1_000).collect(), |items| {
                boots += 1;
                items.contains(&needed)
            });
            assert_eq!((found, boots <= BOOTS_MAX), (vec![needed], true));
        }
    }
}
