//! Finds the rows in a table, as programs write it and as spreadsheets save it.

use basics::{Error, Result};
use csv::{ReaderBuilder, StringRecord};

use super::mapping::Mapping;
use super::names::{self, Role, is_in};
use super::{AddRow, Lines, Row, Surroundings, malformed, malformed_at, times};
use crate::envelope::FIELDS_MAX;
use crate::formats::error::{ReadError, ReadErrorKind};
use crate::json;
use crate::scanner::Scanner;
use crate::value::Value;

const DELIMITERS: [u8; 4] = *b",;\t|";

/// The header must be among this many lines. Those above it are titles, or Excel's `sep=;`.
const TITLE_LINES_MAX: usize = 30;

/// How programs write a value that is not there.
const NULLS: &str = "null nil <nil> none nan \\n";

/// The first row of a table.
struct Header {
    delimiter: u8,
    /// The offset of the first row of data.
    end: usize,
    names: Vec<String>,
}

fn reader(text: &str, delimiter: u8) -> csv::Reader<&[u8]> {
    let mut builder = ReaderBuilder::new();
    builder
        .delimiter(delimiter)
        .has_headers(false)
        .flexible(true);
    builder.from_reader(text.as_bytes())
}

/// Returns each way to read one of the first lines as a header.
fn headers(text: &str) -> impl Iterator<Item = Header> {
    let mut end = 0;
    let lines = text.split_inclusive('\n').take(TITLE_LINES_MAX);
    lines.flat_map(move |line| {
        end += line.len();
        DELIMITERS.into_iter().filter_map(move |delimiter| {
            let cells = reader(line, delimiter).into_records().next()?.ok()?;
            let names = Vec::from_iter(cells.iter().map(str::to_owned));
            (names.len() >= 3).then_some(Header {
                delimiter,
                end,
                names,
            })
        })
    })
}

fn find_header(text: &str, mapping: &Mapping) -> Option<Header> {
    let numbered = mapping
        .path(Role::Call)
        .or(mapping.path(Role::Event))
        .and_then(|it| it.parse::<usize>().ok());
    if let Some(column) = numbered {
        let first = headers(text).find(|it| it.names.len() >= column)?;
        let names = (1..=first.names.len()).map(|it| it.to_string()).collect();
        return Some(Header {
            end: 0,
            names,
            ..first
        });
    }
    headers(text).find(|header| {
        let names = &header.names[..header.names.len().min(FIELDS_MAX)];
        let has = |role| names.iter().any(|name| mapping.gives(name, role));
        has(Role::Call) && has(Role::Return) || is_of_events(names, mapping)
    })
}

fn is_of_events(columns: &[String], mapping: &Mapping) -> bool {
    let has = |role| {
        columns
            .iter()
            .any(|name| mapping.role_in_event(name) == Some(role))
    };
    (has(Role::Event) || columns.iter().any(|name| names::may_be_type(name)))
        && (has(Role::Op) || has(Role::Id))
        && [Role::Client, Role::Id, Role::Time].into_iter().any(has)
}

/// Returns true if one of the first lines is the header of records or events.
pub(super) fn has_header(text: &str, mapping: &Mapping) -> bool {
    find_header(text, mapping).is_some()
}

/// Passes each row to `add`.
pub(super) fn read(
    text: &str,
    mapping: &Mapping,
    add: &mut AddRow<'_>,
) -> Result<Surroundings, ReadError> {
    let header = find_header(text, mapping).ok_or_else(|| no_header(text))?;
    let names = Vec::from_iter(header.names.iter().map(|it| bare(it).to_owned()));
    let keys = Vec::from_iter(names.iter().map(|name| Value::from(&**name)));
    let is_padded = header.names.iter().any(|name| name.trim() != name);
    let mut rows = reader(&text[header.end..], header.delimiter);
    let (mut cells, mut lines) = (StringRecord::new(), Lines::new(text));
    let (mut trimmed, mut members) = (Vec::new(), Vec::new());
    loop {
        // The reader's position is before any empty lines.
        let rest = &text[header.end + rows.position().byte() as usize..];
        let (line, column) = lines.at(text.len() - rest.trim_start_matches(['\r', '\n']).len());
        let refuse = |what: Error| malformed_at(line, what);
        if !rows
            .read_record(&mut cells)
            .map_err(|it| refuse(Error::usage(it)))?
        {
            return Ok(Surroundings {
                columns: names,
                members: initial_values(text, &header),
                ..Surroundings::default()
            });
        }
        let mut filled = cells.iter().map(bare).filter(|cell| !cell.is_empty());
        let is_remark = filled
            .next()
            .is_none_or(|it| it.starts_with('#') && filled.next().is_none());
        if is_remark || cells.iter().map(bare).eq(&names) {
            continue;
        }
        if cells.len() < names.len() && !rest.trim_start().contains('\n') {
            let what = format!("expected {} cells, found {}", names.len(), cells.len());
            return Err(ReadErrorKind::CutOff(what).at_line(line as usize));
        }
        trimmed.clear();
        members.clear();
        for (at, cell) in cells.iter().enumerate() {
            let value = value_of(bare(cell), &header).map_err(refuse)?;
            if !is_padded && cell.trim() != cell {
                trimmed.push(value.clone());
            }
            match keys.get(at).filter(|_| !names[at].is_empty()) {
                _ if value.is_nil() => {}
                Some(key) => members.push((key.clone(), value)),
                // Data frames number their rows in a first column without a name.
                None if at == 0 => {}
                None => {
                    let what = format!(
                        "cell {} is {cell:?}, and the header has no name for it",
                        at + 1
                    );
                    let hint =
                        "a cell that has the separator, such as a decimal comma, needs quotes";
                    return Err(refuse(Error::usage(what).with_hint(hint)));
                }
            }
        }
        let (mut row, marks) = (Value::Map(members), Default::default());
        add(&mut Row {
            record: &mut row,
            line,
            column,
            trimmed: &trimmed,
            marks,
        })?;
        members = if let Value::Map(members) = row {
            members
        } else {
            Vec::new()
        };
    }
}

/// Finds settings such as `initial=7` in the titles above the header.
fn initial_values(text: &str, header: &Header) -> Vec<(Value, Value)> {
    let is_gap = |letter: char| letter.is_whitespace() || "#,;|\"".contains(letter);
    let titles = text[..header.end].lines().rev().skip(1);
    let settings = titles.flat_map(|title| {
        let signs = title.match_indices(['=', ':']);
        signs.map(|(at, _)| (&title[..at], title[at + 1..].trim_start()))
    });
    let initial = settings.filter_map(|(before, after)| {
        let name = before
            .rsplit(is_gap)
            .find(|word| !["", "value", "state"].contains(word))?;
        names::is_of_initial(name).then_some(())?;
        let value = match after.starts_with(['{', '[', '"']) {
            true => json::next_value(&mut Scanner::lenient(after)).ok(),
            false => value_of(after.split(is_gap).next()?, header).ok(),
        };
        Some((name.into(), value?))
    });
    initial.collect()
}

fn no_header(text: &str) -> ReadError {
    let found = match headers(text).next() {
        Some(first) => format!("the first row has {}", first.names.join(", ")),
        None => "no row has three cells between commas, semicolons, tabs or bars".to_owned(),
    };
    malformed(format!(
        "no header names the times of call and return: {found} (hint: --field call=NAME,return=NAME; \
         without a header, give each role the number of its column)"
    ))
}

/// Strips padding, the quotes that follow it, and the `="…"` that keeps a number from being rounded.
fn bare(cell: &str) -> &str {
    let trimmed = cell.trim();
    let opening = if cell.starts_with(char::is_whitespace) {
        "\""
    } else {
        "=\""
    };
    let inner = trimmed
        .strip_prefix(opening)
        .and_then(|it| it.strip_suffix('"'));
    inner.unwrap_or(trimmed)
}

/// Gives a cell its type.
fn value_of(cell: &str, header: &Header) -> Result<Value> {
    if cell.starts_with(['[', '{'])
        && let Ok(value) = json::parse(cell)
    {
        return Ok(value);
    }
    let delimiters = || cell.bytes().filter(|it| *it == header.delimiter).count();
    if cell.contains('\n') && delimiters() + 1 >= header.names.len() {
        return Err(Error::usage(
            "a quote is not closed, so its cell takes in the next rows",
        ));
    }
    times::require_unabridged(cell)?;
    // A column with gaps or a number format turns 1 into 1.0 or 1,00.
    let mut wholes = [".0", ",0", ".00", ",00"].iter();
    let whole = wholes.find_map(|it| cell.strip_suffix(it)).unwrap_or(cell);
    let is_plain = whole == "0" || !whole.trim_start_matches('-').starts_with(['0', '+']);
    if let (Ok(number), true) = (whole.parse(), is_plain) {
        return Ok(Value::Int(number));
    }
    let word = if cell.len() <= 5 {
        cell.to_ascii_lowercase()
    } else {
        return Ok(cell.into());
    };
    Ok(match &*word {
        "true" => true.into(),
        "false" => false.into(),
        word if word.is_empty() || is_in(NULLS, word) => Value::Nil,
        _ => cell.into(),
    })
}
