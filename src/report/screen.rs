//! Fits a report on one screen by leaving out its least important lines.

use crate::terminal::{COLUMNS, width};

/// A screen has 35 rows, and a command adds two with what to do next.
const ROWS: usize = 33;
/// Most contradictions have no more operations, and one alone shows nothing.
const OVERFLOWING_MIN: usize = 4;

/// How much of a failure is printed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Extent {
    Screen,
    Whole,
}

/// The order in which passages make room.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Rank {
    /// Never on the screen.
    Detail,
    /// Left out whole if there is no room.
    Aside,
    /// Shortened, down to nothing.
    Support,
    /// Shortened, down to one entry.
    Proof,
    Essential,
}

/// Consecutive entries of a report, each of one or more whole lines.
#[derive(Debug)]
pub(crate) struct Passage {
    rank: Rank,
    entries: Vec<String>,
    /// The places of the entries that are shown. The last is left out first.
    shown: Vec<usize>,
    /// Whether each entry counts as one row, however many it has, and a few stay in any case.
    may_overflow: bool,
}

impl Rank {
    pub(crate) fn text(self, text: impl Into<String>) -> Passage {
        self.entries([text.into()])
    }

    pub(crate) fn entries(self, entries: impl IntoIterator<Item = String>) -> Passage {
        let entries = Vec::from_iter(entries);
        Passage {
            rank: self,
            shown: (0..entries.len()).collect(),
            entries,
            may_overflow: false,
        }
    }
}

impl Passage {
    /// Leaves out first what is farthest from this entry.
    pub(crate) fn around(mut self, focus: usize) -> Self {
        self.shown.sort_by_key(|place| place.abs_diff(focus));
        self
    }

    /// Leaves out these entries only after all others but the one that is kept longest.
    pub(crate) fn preferring(mut self, is_preferred: impl Fn(usize) -> bool) -> Self {
        if let [_, others @ ..] = &mut self.shown[..] {
            others.sort_by_key(|place| !is_preferred(*place));
        }
        self
    }

    /// Lets the screen scroll, rather than lose an entry because another one is long.
    pub(crate) fn overflowing(mut self) -> Self {
        self.may_overflow = true;
        self
    }

    fn text(&self) -> String {
        let gap = |count: usize| match count > 0 && self.rank > Rank::Aside {
            true => format!("  … {count} more\n"),
            false => String::new(),
        };
        let (mut text, mut next, mut shown) = (String::new(), 0, self.shown.clone());
        shown.sort_unstable();
        for place in shown {
            text += &(gap(place - next) + &self.entries[place]);
            next = place + 1;
        }
        text + &gap(self.entries.len() - next)
    }

    fn rows(&self) -> usize {
        let rows = |text: &str| -> usize {
            let lines = text.lines();
            lines.map(|line| width(line).div_ceil(COLUMNS).max(1)).sum()
        };
        let shown = self.shown.iter().filter(|_| self.may_overflow);
        let extra = shown.map(|place| rows(&self.entries[*place]).saturating_sub(1));
        rows(&self.text()) - extra.sum::<usize>()
    }

    fn can_shrink(&self) -> bool {
        match self.rank {
            Rank::Detail | Rank::Aside => !self.shown.is_empty(),
            // The mark for a gap takes a row too.
            Rank::Support => self.rows() > 1,
            Rank::Proof if self.may_overflow => self.shown.len() > OVERFLOWING_MIN,
            Rank::Proof => self.shown.len() > 1 && self.rows() > 2,
            Rank::Essential => false,
        }
    }

    fn shrink(&mut self) {
        match self.rank {
            Rank::Detail | Rank::Aside => self.shown.clear(),
            _ => drop(self.shown.pop()),
        }
    }
}

impl Extent {
    pub(crate) fn render(self, mut passages: Vec<Passage>) -> String {
        if self == Extent::Screen {
            passages.retain(|passage| passage.rank > Rank::Detail);
            // Measuring again after each of thousands of entries would take long.
            for passage in passages
                .iter_mut()
                .filter(|passage| passage.rank < Rank::Essential)
            {
                while passage.shown.len() > ROWS {
                    passage.shrink();
                }
            }
            while passages.iter().map(Passage::rows).sum::<usize>() > ROWS {
                let shrinkable = passages.iter_mut().filter(|passage| passage.can_shrink());
                match shrinkable
                    .max_by_key(|passage| (std::cmp::Reverse(passage.rank), passage.rows()))
                {
                    Some(longest) => longest.shrink(),
                    None => break,
                }
            }
        }
        passages.iter().map(Passage::text).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn lines(rank: Rank, count: usize) -> Passage {
        rank.entries((0..count).map(|number| format!("{rank:?} {number}\n")))
    }

    #[test]
    fn a_screen_keeps_the_focus_and_counts_what_it_leaves_out() {
        for (count, focus) in (1..45).flat_map(|count| (0..count).map(move |focus| (count, focus)))
        {
            let text = Extent::Screen.render(vec![
                lines(Rank::Essential, 20),
                lines(Rank::Proof, count).around(focus),
            ]);
            assert_eq!(text.lines().count(), ROWS.min(20 + count), "{text}");
            assert!(text.contains(&format!("Proof {focus}\n")), "{text}");
            let gaps = text.lines().filter_map(|line| {
                line.strip_prefix("  … ")?
                    .strip_suffix(" more")?
                    .parse::<usize>()
                    .ok()
            });
            assert_eq!(gaps.sum::<usize>() + text.matches("Proof").count(), count);
        }
    }

    #[test]
    fn lower_ranks_make_room_first() {
        let ranks = [
            Rank::Detail,
            Rank::Aside,
            Rank::Support,
            Rank::Proof,
            Rank::Essential,
        ];
        for (extent, each, shown) in [
            (Extent::Screen, 5, [0, 5, 5, 5, 5]),
            (Extent::Screen, 12, [0, 0, 8, 12, 12]),
            (Extent::Screen, 40, [0, 0, 0, 1, 40]),
            (Extent::Whole, 40, [40; 5]),
        ] {
            let text = extent.render(ranks.map(|rank| lines(rank, each)).into());
            assert_eq!(
                ranks.map(|rank| text.matches(&format!("{rank:?}")).count()),
                shown
            );
        }
    }

    #[test]
    fn the_operations_of_a_short_proof_stay_on_a_full_screen() {
        for (count, shown) in [(3, 3), (4, 4), (9, 4)] {
            let proof = lines(Rank::Proof, count).overflowing();
            let text = Extent::Screen.render(vec![lines(Rank::Essential, 32), proof]);
            assert_eq!(text.matches("Proof").count(), shown, "{text}");
        }
    }

    #[test]
    fn a_preferred_entry_outlasts_those_nearer_to_the_focus() {
        let story = lines(Rank::Proof, 9).around(8).preferring(|it| it == 0);
        let text = Extent::Screen.render(vec![lines(Rank::Essential, 29), story]);
        assert!(
            text.ends_with("Proof 0\n  … 6 more\nProof 7\nProof 8\n"),
            "{text}"
        );
    }
}
