//! Reads a line without parsing it, if it differs from an earlier one only in its values.
//!
//! A template is such a line, with a hole for each time, number or word on which nothing else in its
//! entry depends. A hole is found by experiment: a change of the line there must change that value alone.

use std::ops::Range;

use super::datum::is_text;
use super::entry::is_interpreted;
use super::moment::Moment;
use super::{Datum, Entry, Line, Members, Reader};
use crate::patterns::{Hole, LINE_BYTES_MAX, Patterns, shape_of};

/// The templates of one log.
#[derive(Debug)]
pub struct Templates {
    /// Whether the value of a field with this name may decide if its line is wanted.
    is_telling: fn(&str) -> bool,
    known: Patterns<Template>,
    /// The test in whose output they were found.
    test: Option<String>,
    /// The holes of the last line.
    places: Vec<Range<usize>>,
    /// A template costs dozens of parses, so ever more lines must fit none before the next is made.
    lessons: usize,
    misses: usize,
    parsed: Line,
}

#[derive(Debug)]
struct Template {
    number: usize,
    /// Has the values of the last line that fitted.
    read: Line,
    /// For each hole, the place of its value among the fields and stamps, and those within lists and maps.
    slots: Vec<(Hole, Option<Vec<usize>>)>,
}

impl Templates {
    /// Creates an empty set. Of all values, the caller's `is_wanted` may look only at those of the
    /// `is_telling` names.
    pub fn new(is_telling: fn(&str) -> bool) -> Self {
        Templates {
            is_telling,
            known: Patterns::new(),
            test: None,
            places: Vec::new(),
            lessons: 0,
            misses: 0,
            parsed: Line::Nothing,
        }
    }

    /// Returns what [`Reader::read`] would, and the number of the template that fitted. In the message
    /// of a line that is not wanted, the numbers may be those of an earlier line.
    pub fn read(
        &mut self,
        reader: &mut Reader,
        line: &str,
        is_wanted: &dyn Fn(&Entry) -> bool,
    ) -> (&Line, Option<usize>) {
        let is_whole = line.len() <= LINE_BYTES_MAX && !reader.is_within_line();
        if is_whole
            && let Some(at) = self.known.find(line, &mut self.places)
            && self.known.meanings[at].fill(line, &self.places).is_some()
        {
            let Template { read, number, .. } = &self.known.meanings[at];
            return (read, Some(*number));
        }
        self.parsed = reader.read(line, is_wanted);
        self.misses += 1;
        if reader.test() != self.test.as_deref() {
            (self.known, self.test) = (Patterns::new(), reader.test().map(str::to_owned));
        } else if is_whole && self.misses > 16 + 4 * self.lessons && !self.known.is_full() {
            (self.lessons, self.misses) = (self.lessons + 1, 0);
            self.learn(line, is_wanted);
        }
        (&self.parsed, None)
    }

    fn learn(&mut self, line: &str, is_wanted: &dyn Fn(&Entry) -> bool) -> Option<()> {
        let parse = |line: &str| {
            let mut reader = Reader::default();
            let (entry, is_wanted) = match reader.read(line, is_wanted) {
                Line::Wanted(entry) => (entry, true),
                Line::Other(entry) => (entry, false),
                _ => return None,
            };
            Some((entry, is_wanted, reader.test().map(str::to_owned)))
        };
        let (mut entry, is_wanted, test) = parse(line)?;
        let stamps = entry.stamps.len() + entry.unread_times.len();
        let mut paths = Vec::from_iter((0..stamps).map(|at| vec![entry.fields.len() + at]));
        self.find_values(&entry.fields, &[], &mut paths);
        let sample = entry.clone();
        // Returns the path of the value at this place, if the rest of the entry does not depend on it.
        let mut try_hole = |place: &Range<usize>, hole: &Hole| {
            let word = &line[place.clone()];
            let is_free = matches!(hole, Hole::Word | Hole::Quoted);
            // A zone's last digit cannot be changed, so others are tried too.
            let mut letters = word
                .rmatch_indices(|it: char| it.is_ascii_digit() || is_free)
                .take(8);
            letters.find_map(|(at, old)| {
                let other = [
                    &word[..at],
                    if old == "1" { "2" } else { "1" },
                    &word[at + old.len()..],
                ]
                .concat();
                let (mut changed, is_still_wanted, its_test) =
                    parse(&[&line[..place.start], &other, &line[place.end..]].concat())?;
                let path = paths.iter().find(|path| {
                    word_at(&mut entry, path).is_some_and(|it| it == word)
                        && word_at(&mut changed, path).is_some_and(|it| *it == other)
                });
                path.and_then(|path| word_at(&mut changed, path))
                    .into_iter()
                    .for_each(|it| word.clone_into(it));
                if !is_wanted
                    && !is_free
                    && sample.message.as_ref().is_some_and(|it| it.contains(' '))
                {
                    changed.message.clone_from(&sample.message);
                }
                let is_alone =
                    changed == sample && (is_still_wanted, &its_test) == (is_wanted, &test);
                // A level of 10 reads as one of 30 does.
                let odd = || {
                    [
                        &line[..place.start],
                        &word.replace(char::is_numeric, "7"),
                        &line[place.end..],
                    ]
                    .concat()
                };
                let is_idle = || {
                    !matches!(hole, Hole::Number(_))
                        || parse(&odd()).is_some_and(|it| it.0.fields == sample.fields)
                };
                (is_alone && (path.is_some() || !is_free && is_idle())).then(|| path.cloned())
            })
        };
        let (mut holes, mut slots, mut at) = (Vec::new(), Vec::new(), 0);
        while at < line.len() {
            let mut candidates = holes_at(line, at);
            let found =
                candidates.find_map(|(place, hole)| Some((try_hole(&place, &hole)?, place, hole)));
            at = found.as_ref().map_or(at + 1, |(_, place, _)| place.end);
            if let Some((path, place, hole)) = found {
                slots.push((hole.clone(), path));
                holes.push((place, hole));
            }
        }
        let (number, read) = (
            self.lessons,
            if is_wanted {
                Line::Wanted(sample)
            } else {
                Line::Other(sample)
            },
        );
        self.known.add(
            line,
            holes,
            Template {
                number,
                read,
                slots,
            },
        );
        Some(())
    }

    /// Adds the paths of the values that only the caller reads, and of the items in such lists.
    fn find_values(&self, members: &Members, outer: &[usize], paths: &mut Vec<Vec<usize>>) {
        for (at, (name, value)) in members.iter().enumerate() {
            let is_repeated = members.iter().filter(|it| it.0 == *name).count() > 1;
            let path = [outer, &[at]].concat();
            match value {
                Datum::Map(inner) if !is_repeated && !is_interpreted(name) => {
                    self.find_values(inner, &path, paths)
                }
                _ if is_repeated || is_interpreted(name) || (self.is_telling)(name) => {}
                Datum::List(items) => {
                    paths.extend((0..items.len()).map(|at| [&path[..], &[at]].concat()))
                }
                _ => paths.push(path),
            }
        }
    }
}

impl Template {
    /// Takes the values of a line, unless one would be read as another kind of value.
    fn fill(&mut self, line: &str, places: &[Range<usize>]) -> Option<()> {
        let (Line::Wanted(entry) | Line::Other(entry)) = &mut self.read else {
            return None;
        };
        for ((hole, path), place) in self.slots.iter().zip(places) {
            let word = &line[place.clone()];
            match hole {
                Hole::Time(_) => drop(Moment::parse(word)?),
                Hole::Word => is_text(word).then_some(())?,
                Hole::Number(_) | Hole::Quoted | Hole::Id => {}
            }
            if let Some(path) = path {
                word.clone_into(word_at(entry, path)?);
            }
        }
        Some(())
    }
}

/// Returns the holes that may begin here, with their places.
fn holes_at(line: &str, at: usize) -> impl Iterator<Item = (Range<usize>, Hole)> {
    let (before, rest) = line.split_at_checked(at).unwrap_or_default();
    let word = &rest[..Hole::Word.length_in(rest.as_bytes()).unwrap_or(0)];
    let is_apart =
        !before.ends_with(|last: char| last.is_alphanumeric() || "_-./+\\".contains(last));
    let time =
        Moment::find(&rest[..rest.floor_char_boundary(48)]).filter(|(place, _)| place.start == 0);
    // A word before a bracket may be the name of a type.
    let is_bare = is_text(word) && !rest[word.len()..].trim_start().starts_with(['{', '(', '[']);
    let number = word.trim_end_matches(|last: char| !last.is_ascii_digit());
    let holes = [
        time.map(|(place, _)| Hole::Time(shape_of(&rest[place]))),
        before.ends_with(['"', '\'']).then_some(Hole::Quoted),
        is_bare.then_some(Hole::Word),
        (!number.is_empty() && !is_text(number)).then(|| Hole::Number(shape_of(number))),
        Some(Hole::Id),
    ];
    let holes = holes.into_iter().flatten().filter(move |_| is_apart);
    holes.filter_map(move |hole| Some((at..at + hole.length_in(rest.as_bytes())?, hole)))
}

/// Returns the text of a value.
fn word_at<'e>(entry: &'e mut Entry, path: &[usize]) -> Option<&'e mut String> {
    let mut value = match path[0].checked_sub(entry.fields.len()) {
        Some(stamp) => {
            &mut entry
                .stamps
                .iter_mut()
                .chain(&mut entry.unread_times)
                .nth(stamp)?
                .value
        }
        None => &mut entry.fields[path[0]].1,
    };
    for at in &path[1..] {
        value = match value {
            Datum::Map(members) => &mut members.get_mut(*at)?.1,
            Datum::List(items) => items.get_mut(*at)?,
            _ => return None,
        };
    }
    match value {
        Datum::Text(word) | Datum::Number(word) => Some(word),
        _ => None,
    }
}

#[cfg(test)]
mod tests;
