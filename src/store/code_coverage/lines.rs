//! A set of line numbers, stored as text such as `3-5,9`.

use rangemap::RangeInclusiveSet;
use serde::{Deserialize, Serialize};

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub(crate) struct Lines(RangeInclusiveSet<u32>);

impl Lines {
    /// No source file is longer.
    pub(crate) const MAX: u32 = 1 << 22;

    pub(super) fn insert(&mut self, line: u32) {
        if (1..=Lines::MAX).contains(&line) {
            self.0.insert(line..=line);
        }
    }

    pub(super) fn add(&mut self, other: &Lines) {
        self.0.extend(other.0.iter().cloned());
    }

    pub(super) fn has(&self, line: u32) -> bool {
        self.0.contains(&line)
    }

    pub(super) fn iter(&self) -> impl Iterator<Item = u32> {
        self.0.iter().cloned().flatten()
    }

    pub(super) fn count(&self) -> u64 {
        self.count_between(1, None).into()
    }

    /// Counts the lines from `first` on, and before `end`.
    pub(super) fn count_between(&self, first: u32, end: Option<u32>) -> u32 {
        let last = end.map_or(u32::MAX, |end| end.saturating_sub(1)).max(first);
        let ranges = self.0.overlapping(first..=last);
        ranges
            .map(|it| last.min(*it.end()) - first.max(*it.start()) + 1)
            .sum()
    }

    pub(super) fn first_from(&self, line: u32) -> Option<u32> {
        let range = self.0.overlapping(line..=u32::MAX).next()?;
        Some(line.max(*range.start()))
    }

    /// Returns a key that orders sets, the larger last.
    pub(super) fn shape(&self) -> impl Ord + use<> {
        (self.count(), String::from(self.clone()))
    }
}

impl From<Lines> for String {
    fn from(lines: Lines) -> String {
        let ranges = lines.0.into_iter().map(|range| match range.into_inner() {
            (first, last) if first == last => first.to_string(),
            (first, last) => format!("{first}-{last}"),
        });
        Vec::from_iter(ranges).join(",")
    }
}

impl TryFrom<String> for Lines {
    type Error = String;

    fn try_from(text: String) -> Result<Self, String> {
        let range = |piece: &str| {
            let (first, last) = piece.split_once('-').unwrap_or((piece, piece));
            match (first.parse(), last.parse()) {
                (Ok(first @ 1..), Ok(last @ ..=Lines::MAX)) if first <= last => Ok(first..=last),
                _ => Err(format!(
                    "found {}, expected lines such as 3-5, up to {}",
                    basics::quoted(piece),
                    Lines::MAX
                )),
            }
        };
        let ranges = text.split_terminator(',').map(range);
        ranges.collect::<Result<_, _>>().map(Lines)
    }
}
