//! Recognises lines that differ from an earlier one only in their values, far faster than a parser.
//!
//! A pattern is such a line with holes in place of the values, as in `{"op":"put","value":_}`. Patterns
//! that begin alike share a path in a tree, so a line is scanned about once.

use std::ops::Range;

/// With more patterns than this, a file is too varied to gain from them.
const PATTERNS_MAX: usize = 256;
/// A longer line is no pattern. That limits the cost of finding its holes, and the depth of the tree.
pub(crate) const LINE_BYTES_MAX: usize = 1_000;

/// What may stand in a hole. A shape is a text with one `0` for each run of digits.
#[derive(Debug, Clone, PartialEq)]
pub(crate) enum Hole {
    /// Letters, digits and `_-./`.
    Word,
    /// What stands between quotes, if it has no escapes and no fields.
    Quoted,
    /// At least eight hexadecimal digits and hyphens.
    Id,
    /// A number of JSON with this shape.
    Number(Vec<u8>),
    /// A date or a time of day with this shape.
    Time(Vec<u8>),
}

/// Patterns, each with what its lines mean.
#[derive(Debug)]
pub(crate) struct Patterns<T> {
    root: Node,
    pub meanings: Vec<T>,
}

#[derive(Debug, Default)]
struct Node {
    /// Each hole with the text before it.
    branches: Vec<(String, Hole, Node)>,
    /// The texts after the last hole, with the numbers of their patterns.
    ends: Vec<(String, usize)>,
}

impl<T> Patterns<T> {
    pub(crate) fn new() -> Self {
        let (root, meanings) = Default::default();
        Patterns { root, meanings }
    }

    pub(crate) fn is_full(&self) -> bool {
        self.meanings.len() == PATTERNS_MAX
    }

    /// Adds a line with holes at these places, which are in order.
    pub(crate) fn add(&mut self, line: &str, holes: Vec<(Range<usize>, Hole)>, meaning: T) {
        let (mut node, mut end) = (&mut self.root, 0);
        for (place, hole) in holes {
            let (before, branches) = (&line[end..place.start], &mut node.branches);
            let known = branches
                .iter()
                .position(|(text, own, _)| text == before && *own == hole);
            let branch = known.unwrap_or_else(|| {
                branches.push((before.to_owned(), hole, Node::default()));
                branches.len() - 1
            });
            (node, end) = (&mut branches[branch].2, place.end);
        }
        let number = self.meanings.len();
        node.ends.push((line[end..].to_owned(), number));
        self.meanings.push(meaning);
    }

    /// Returns the number of a pattern that fits, and leaves the places of its holes in `places`.
    pub(crate) fn find(&self, line: &str, places: &mut Vec<Range<usize>>) -> Option<usize> {
        places.clear();
        self.root.find(line.as_bytes(), 0, places)
    }
}

impl Node {
    fn find(&self, line: &[u8], at: usize, places: &mut Vec<Range<usize>>) -> Option<usize> {
        for (before, hole, next) in &self.branches {
            let start = at + before.len();
            if begins_with(&line[at..], before.as_bytes())
                && let Some(length) = hole.length_in(&line[start..])
            {
                places.push(start..start + length);
                if let Some(number) = next.find(line, start + length, places) {
                    return Some(number);
                }
                places.pop();
            }
        }
        let is_rest =
            |end: &str| at + end.len() == line.len() && begins_with(&line[at..], end.as_bytes());
        let end = self.ends.iter().find(|(end, _)| is_rest(end));
        end.map(|(_, number)| *number)
    }
}

/// As `starts_with`, whose call of `memcmp` costs more than a few bytes are worth.
#[inline]
pub(crate) fn begins_with(text: &[u8], prefix: &[u8]) -> bool {
    let Some(text) = text.get(..prefix.len()) else {
        return false;
    };
    match (text.last_chunk::<8>(), prefix.last_chunk::<8>()) {
        (Some(one), Some(other)) => {
            one == other && text.as_chunks::<8>().0.iter().eq(prefix.as_chunks::<8>().0)
        }
        _ => text.iter().eq(prefix),
    }
}

impl Hole {
    /// Returns the length of the value with which a text begins.
    #[inline]
    pub(crate) fn length_in(&self, text: &[u8]) -> Option<usize> {
        let digits = |from: usize| text[from..].iter().take_while(|byte| byte.is_ascii_digit());
        let run = |least: usize, is_in: fn(u8) -> bool| {
            Some(text.iter().take_while(|byte| is_in(**byte)).count()).filter(|it| *it >= least)
        };
        let shape = match (self, text.strip_prefix(b"-").unwrap_or(text)) {
            (Hole::Word, _) => {
                return run(1, |it| {
                    it.is_ascii_alphanumeric() || matches!(it, b'_' | b'-' | b'.' | b'/')
                });
            }
            (Hole::Quoted, _) => {
                return run(1, |it| {
                    !matches!(
                        it,
                        ..b' ' | b'"' | b'\'' | b'\\' | b'{' | b'}' | b'=' | b'&'
                    )
                });
            }
            (Hole::Id, _) => return run(8, |it| it.is_ascii_hexdigit() || it == b'-'),
            (Hole::Number(_), [b'0', b'0'..=b'9', ..]) => return None,
            (Hole::Number(shape) | Hole::Time(shape), _) => shape,
        };
        shape.iter().try_fold(0, |length, mark| {
            let taken = match mark {
                b'0' => digits(length).count(),
                _ => usize::from(text.get(length) == Some(mark)),
            };
            (taken > 0).then_some(length + taken)
        })
    }
}

pub(crate) fn shape_of(sample: &str) -> Vec<u8> {
    let zeroed = sample.replace(|letter: char| letter.is_ascii_digit(), "0");
    let mut shape = zeroed.into_bytes();
    shape.dedup_by(|one, other| [*one, *other] == *b"00");
    shape
}

/// Returns the lines of a text, each with its ending. Long texts make `split_inclusive` slow.
pub(crate) fn lines(mut text: &str) -> impl Iterator<Item = &str> {
    std::iter::from_fn(move || {
        let newline = memchr::memchr(b'\n', text.as_bytes());
        let line;
        (line, text) = text.split_at(newline.map_or(text.len(), |at| at + 1));
        Some(line).filter(|line| !line.is_empty())
    })
}
