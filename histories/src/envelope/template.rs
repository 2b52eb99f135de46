//! Reads a line without parsing it, if it differs from an earlier one only in its values.
//!
//! A template is such a line, with a slot for each value on which nothing else in its entry depends.
//! A slot is found by experiment: a change of the line there must change that value alone.

use std::ops::Range;

use super::carriers::carried;
use super::entry::is_interpreted;
use super::moment::Moment;
use super::{Datum, Entry, Line, Members, Reader};
use crate::patterns::{Hole, LINE_BYTES_MAX, Patterns, is_of_word, shape_of};

/// A template costs dozens of parses, so only one of this many lines that fit none becomes one.
const MISSES: usize = 251;

/// The templates of one log.
pub(crate) struct Templates<'f> {
    /// As for [`Reader::read`]. Of the values, it may look only at those of the `is_telling` names.
    is_wanted: &'f dyn Fn(&Entry) -> bool,
    is_telling: fn(&str) -> bool,
    known: Patterns<Template>,
    /// The values in the slots of the last line.
    words: Vec<&'f str>,
    misses: usize,
    parsed: Line,
}

struct Template {
    /// Has the values of the last line that fitted.
    read: Line,
    /// For each slot, its place among the fields and stamps, and those within lists and maps.
    paths: Vec<Vec<usize>>,
}

impl<'f> Templates<'f> {
    pub(crate) fn new(is_wanted: &'f dyn Fn(&Entry) -> bool, is_telling: fn(&str) -> bool) -> Self {
        Templates {
            is_wanted,
            is_telling,
            known: Patterns::new(),
            words: Vec::new(),
            misses: 0,
            parsed: Line::Nothing,
        }
    }

    /// Returns what `reader` would, and the number of the template that fitted.
    pub(crate) fn read(&mut self, reader: &mut Reader, line: &'f str) -> (&Line, Option<usize>) {
        if let Some(number) = self.known.find(line, &mut self.words)
            && self.known.meanings[number].fill(&self.words).is_some()
        {
            return (&self.known.meanings[number].read, Some(number));
        }
        self.misses += 1;
        if self.misses.is_multiple_of(MISSES) && !self.known.is_full() {
            self.learn(line);
        }
        self.parsed = reader.read(line, self.is_wanted);
        (&self.parsed, None)
    }

    fn learn(&mut self, line: &str) -> Option<()> {
        // A line that has a carrier or names a test changes how later ones are read.
        let parse = |line: &str| {
            let mut reader = Reader::default();
            match reader.read(line, self.is_wanted) {
                Line::Wanted(entry) if reader.test().is_none() => Some(entry),
                _ => None,
            }
        };
        (line.len() <= LINE_BYTES_MAX && carried(line).is_none()).then_some(())?;
        let entry = parse(line)?;
        let mut paths =
            Vec::from_iter((0..entry.stamps.len()).map(|at| vec![entry.fields.len() + at]));
        self.find_values(&entry.fields, &[], &mut paths);
        let slot = |path: Vec<usize>| Some((find_slot(line, &entry, &path, parse)?, path));
        let mut slots = Vec::from_iter(paths.into_iter().filter_map(slot));
        slots.sort_by_key(|((place, _), _)| place.start);
        let ((holes, paths), read) = (slots.into_iter().unzip(), Line::Wanted(entry));
        self.known.add(line, holes, Template { read, paths })
    }

    /// Adds the paths of the values that only the caller reads, and of the items in such lists.
    fn find_values(&self, members: &Members, outer: &[usize], paths: &mut Vec<Vec<usize>>) {
        for (at, (name, value)) in members.iter().enumerate() {
            let is_repeated = members.iter().filter(|it| it.0 == *name).count() > 1;
            let path = [outer, &[at]].concat();
            match value {
                _ if is_repeated || is_interpreted(name) || (self.is_telling)(name) => {}
                Datum::Map(inner) => self.find_values(inner, &path, paths),
                Datum::List(items) => {
                    paths.extend((0..items.len()).map(|at| [&path[..], &[at]].concat()))
                }
                _ => paths.push(path),
            }
        }
    }
}

impl Template {
    /// Takes the values of a line, unless a time among them is none.
    fn fill(&mut self, words: &[&str]) -> Option<()> {
        let Line::Wanted(entry) = &mut self.read else {
            return None;
        };
        for (path, word) in self.paths.iter().zip(words) {
            let is_stamp = path[0] >= entry.fields.len();
            let (text, is_number) = word_at(entry, path)?;
            if is_stamp && !is_number {
                Moment::parse(word)?;
            }
            (*word).clone_into(text);
        }
        Some(())
    }
}

/// Returns the place in the line of the value at `path`, and what else may stand there.
fn find_slot(
    line: &str,
    entry: &Entry,
    path: &[usize],
    parse: impl Fn(&str) -> Option<Entry>,
) -> Option<(Range<usize>, Hole)> {
    let mut expected = entry.clone();
    let (sample, is_number) = word_at(&mut expected, path).map(|(word, is)| (word.clone(), is))?;
    line.match_indices(&sample).find_map(|(at, _)| {
        let (before, after) = (&line[..at], &line[at + sample.len()..]);
        let hole = match () {
            _ if before.ends_with(|last: char| last.is_ascii_digit()) => return None,
            _ if is_number => Hole::Number(shape_of(&sample)),
            _ if path[0] >= entry.fields.len() => Hole::Text(shape_of(&sample)),
            _ if before.ends_with(['"', '\'']) && sample.bytes().all(is_of_word) => Hole::Word,
            _ if sample.starts_with(char::is_alphabetic) => Hole::Text(shape_of(&sample)),
            _ => return None,
        };
        let may_vary = |letter: char| hole == Hole::Word || letter.is_ascii_digit();
        // A zone's last digit cannot be changed, so others are tried too.
        let is_alone = sample.rmatch_indices(may_vary).take(8).any(|(place, old)| {
            let new = if old == "1" { "2" } else { "1" };
            let other = [&sample[..place], new, &sample[place + 1..]].concat();
            let parsed = parse(&[before, &other, after].concat());
            if let Some((word, _)) = word_at(&mut expected, path) {
                *word = other;
            }
            parsed.as_ref() == Some(&expected)
        });
        is_alone.then_some((at..at + sample.len(), hole))
    })
}

/// Returns the text of a value, and whether it is a number.
fn word_at<'e>(entry: &'e mut Entry, path: &[usize]) -> Option<(&'e mut String, bool)> {
    let mut value = match path[0].checked_sub(entry.fields.len()) {
        Some(stamp) => &mut entry.stamps[stamp].value,
        None => &mut entry.fields[path[0]].1,
    };
    for at in &path[1..] {
        value = match value {
            Datum::Map(members) => &mut members[*at].1,
            Datum::List(items) => &mut items[*at],
            _ => return None,
        };
    }
    match value {
        Datum::Text(word) => Some((word, false)),
        Datum::Number(word) => Some((word, true)),
        _ => None,
    }
}

#[cfg(test)]
mod tests;
