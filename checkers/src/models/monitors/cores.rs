//! The *core* of an item is the gaps in which it is certainly present: from the end of its put to
//! the start of its take.

use super::container::{Action, Conflict, Conflicts, Item, Order, Phase};

/// The cores of some items.
pub(super) struct Cores<'a> {
    /// The items whose cores lie inside no other. Both their starts and their ends ascend.
    outer: Vec<&'a Item>,
}

impl<'a> Cores<'a> {
    pub(crate) fn of(items: impl IntoIterator<Item = &'a Item>) -> Self {
        let mut outer: Vec<&Item> = items.into_iter().collect();
        outer.sort_unstable_by_key(|item| item.put.ends);
        outer.dedup_by(|item, earlier| item.take.begins <= earlier.take.begins);
        Cores { outer }
    }

    /// Among the items that are certainly put by `gap`, returns the one whose take begins last.
    pub(crate) fn longest(&self, gap: u64) -> Option<&'a Item> {
        let put = self.outer.partition_point(|item| item.put.ends <= gap);
        self.outer[..put].last().copied()
    }

    /// Returns the first gap of `begins..ends` outside all cores. The error is the fewest items
    /// whose cores cover these gaps.
    pub(crate) fn free(&self, begins: u64, ends: u64) -> Result<u64, Vec<&'a Item>> {
        let (mut gap, mut chain) = (begins, Vec::new());
        while gap < ends {
            let Some(item) = self.longest(gap).filter(|item| gap < item.take.begins) else {
                return Ok(gap);
            };
            chain.push(item);
            gap = item.take.begins;
        }
        Err(chain)
    }

    /// Places each take that found nothing in its first gap outside all cores. Returns these gaps.
    pub(crate) fn place_empties(
        &self,
        empties: &[Action],
        order: &mut Order,
    ) -> Result<Vec<u64>, Conflict> {
        let (mut gaps, mut conflicts) = (Vec::new(), Conflicts::default());
        for empty in empties {
            match self.free(empty.begins, empty.ends) {
                Ok(gap) => {
                    order.place(empty, gap, Phase::Empty);
                    gaps.push(gap);
                }
                Err(chain) => conflicts.add(never_empty(empty, &chain))?,
            }
        }
        conflicts.finish().map(|()| gaps)
    }
}

/// Blames a take that found nothing, and the `chain` of items that covers it. A taker breaks the
/// chain if it removes an item before the next one is put.
fn never_empty(empty: &Action, chain: &[&Item]) -> Conflict {
    let evidence = chain.iter().flat_map(|item| item.evidence());
    let last = chain.iter().rposition(|item| item.needs_taker());
    let deadline = |at: usize| chain.get(at + 1).map_or(empty.ends, |next| next.put.ends);
    Conflict {
        calls: Some(evidence.chain(empty.call).collect()),
        blockers: Vec::from_iter(last.map(|at| (deadline(at), chain[at].index))),
    }
}
