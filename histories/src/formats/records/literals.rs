//! Recovers the fractions and large integers for a user's model, which a [`Value`] keeps as text.
//!
//! A text was a number if the files have it without quotes. If they have it both ways, they are
//! read once more, with a mark inside those quotes.

use std::collections::{HashMap, HashSet};
use std::ops::Range;

use super::table::Table;
use super::{Layout, Mapping, Origin, ReadError, Text};
use crate::history::History;
use crate::json;
use crate::value::Value;

/// A noncharacter, which Unicode reserves for such internal use.
const MARK: char = '\u{fdd0}';

impl Origin {
    /// Returns whether [`Origin::literal`] has anything to say.
    pub fn has_literals(&self) -> bool {
        !self.literals.is_empty()
    }

    /// Returns an event's value in JSON, if it has numbers that `value` keeps as text.
    pub fn literal(&self, index: u64, value: &Value) -> Option<&str> {
        let literal = self.literals.get(&index)?;
        // Options can rewrite the values after they were read.
        (json::parse(literal).ok()? == *value).then_some(literal)
    }
}

/// Returns true if a text in the history may have been such a number.
pub(super) fn may_be_in(history: &History) -> bool {
    let is_number = |text: &str| numbers(text).next() == Some(0..text.len());
    history.events.table.texts().any(is_number)
}

/// Returns the values that have such numbers, in JSON, by the index of their event.
pub(super) fn find(
    history: &History,
    texts: &[Text<'_>],
    mapping: &Mapping,
) -> Result<HashMap<u64, String>, ReadError> {
    let mut bare = HashSet::new();
    for file in texts.iter().filter(|_| mapping.is_whole) {
        let unquoted = numbers(&file.text).filter(|span| !is_quoted(&file.text, span, quote(file)));
        bare.extend(unquoted.map(|span| &file.text[span]));
    }
    if bare.is_empty() {
        return Ok(HashMap::new());
    }
    let marked = Vec::from_iter(texts.iter().map(|file| with_marks(file, &bare)));
    let has_marks = marked.iter().any(|file| file.text.contains(MARK));
    let again = has_marks
        .then(|| Table::read(&marked, mapping))
        .transpose()?;
    let events = &again.as_ref().map_or(history, |(again, _)| again).events;
    let literals = events.iter().filter_map(|event| {
        let literal = rewrite(&event.value.to_json(), "\"", &bare, str::to_owned)?;
        Some((event.index, literal.replace(MARK, "")))
    });
    Ok(literals.collect())
}

fn with_marks<'a>(file: &'a Text<'_>, bare: &HashSet<&str>) -> Text<'a> {
    let quote = quote(file);
    let marked = rewrite(&file.text, quote, bare, |number| {
        format!("{quote}{number}{MARK}{quote}")
    });
    file.with(marked.map_or((*file.text).into(), Into::into))
}

/// The quotes of a cell say nothing of its type. Those of JSON inside a cell are doubled.
fn quote(file: &Text<'_>) -> &'static str {
    if file.layout == Some(Layout::Csv) {
        "\"\""
    } else {
        "\""
    }
}

/// Replaces each quoted number that is among the `bare` ones. Returns `None` if there is none.
fn rewrite(
    text: &str,
    quote: &str,
    bare: &HashSet<&str>,
    replace: impl Fn(&str) -> String,
) -> Option<String> {
    let (mut rewritten, mut copied) = (String::new(), 0);
    for span in numbers(text).filter(|span| is_quoted(text, span, quote)) {
        if let Some(number) = bare.get(&text[span.clone()])
            && let Some(before) = text.get(copied..span.start - quote.len())
        {
            rewritten.extend([before, &replace(number)]);
            copied = span.end + quote.len();
        }
    }
    (copied > 0).then(|| rewritten + &text[copied..])
}

fn is_quoted(text: &str, span: &Range<usize>, quote: &str) -> bool {
    text[..span.start].ends_with(quote) && text[span.end..].starts_with(quote)
}

/// Finds the numbers of JSON that do not fit [`Value::Int`].
fn numbers(text: &str) -> impl Iterator<Item = Range<usize>> {
    let is_numeric = |byte: &u8| matches!(byte, b'0'..=b'9' | b'.' | b'e' | b'E' | b'+' | b'-');
    let mut next = 0;
    text.as_bytes()
        .split(move |byte| !is_numeric(byte))
        .filter_map(move |run| {
            let span = next..next + run.len();
            next = span.end + 1;
            run.last().filter(|last| last.is_ascii_digit())?;
            let word = &text[span.clone()];
            (word.parse::<i64>().is_err() && json::parse(word).is_ok()).then_some(span)
        })
}
