//! TOML parsing with readable errors.

use std::fmt;
use std::ops::Range;
use std::path::{Path, PathBuf};

pub use basics::nearest;
use serde::de::DeserializeOwned;
use toml::de::{DeTable, DeValue};

/// The longest line of TOML, and so the longest key. The parser reserves many times its input.
const LINE_BYTES_MAX: usize = 1 << 20;

/// An error in a file or on the command line.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Problem {
    /// The file, if any.
    pub file: Option<PathBuf>,
    /// The one-based line number.
    pub line: Option<usize>,
    /// The error message, which names the field or option.
    pub message: String,
    /// A suggested fix.
    pub hint: Option<String>,
}

impl std::error::Error for Problem {}

impl fmt::Display for Problem {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if let Some(file) = &self.file {
            write!(f, "{}:", file.display())?;
            if let Some(line) = self.line {
                write!(f, "{line}:")?;
            }
            f.write_str(" ")?;
        }
        f.write_str(&self.message)?;
        match &self.hint {
            Some(hint) => write!(f, " (hint: {hint})"),
            None => Ok(()),
        }
    }
}

impl Problem {
    /// Creates a problem without a location.
    pub fn new(message: impl Into<String>) -> Self {
        Problem {
            file: None,
            line: None,
            message: message.into(),
            hint: None,
        }
    }

    /// Sets the hint.
    #[must_use]
    pub fn with_hint(mut self, hint: impl Into<String>) -> Self {
        self.hint = Some(hint.into());
        self
    }

    /// Sets the hint unless there already is one.
    #[must_use]
    pub fn or_hint(self, hint: &str) -> Self {
        match self.hint {
            Some(_) => self,
            None => self.with_hint(hint),
        }
    }

    /// Sets the file and line.
    #[must_use]
    pub fn in_file(mut self, file: &Path, line: Option<usize>) -> Self {
        self.file = Some(file.to_owned());
        self.line = line;
        self
    }

    /// Reports an unknown name. The message lists the known names, and the hint gives the closest.
    pub fn unknown<'a>(
        what: &str,
        name: &str,
        known: impl IntoIterator<Item = &'a str> + Clone,
    ) -> Self {
        let error = basics::Error::unknown(what, name, known);
        Problem {
            hint: error.hint().map(str::to_owned),
            ..Problem::new(error.message())
        }
    }
}

impl From<Problem> for basics::Error {
    fn from(mut problem: Problem) -> Self {
        match problem.hint.take() {
            Some(hint) => basics::Error::usage(problem).with_hint(hint),
            None => basics::Error::usage(problem),
        }
    }
}

/// A validation error and its field.
pub(crate) struct Invalid {
    pub field: String,
    pub problem: Problem,
}

pub(crate) fn invalid(field: impl Into<String>, message: impl Into<String>) -> Invalid {
    Invalid {
        field: field.into(),
        problem: Problem::new(message),
    }
}

/// Places the mistake of a client or probe, whose fields are those of `table`.
pub(crate) fn below(table: &str, mistake: workloads::clients::protocol::Invalid) -> Invalid {
    invalid(format!("{table}.{}", mistake.field), mistake.error)
}

impl Invalid {
    /// Returns the problem with its field, and with its line in `text`.
    pub(crate) fn located(self, text: &str) -> Problem {
        Problem {
            line: line_of_field(text, &self.field),
            message: format!("`{}`: {}", self.field, self.problem.message),
            ..self.problem
        }
    }
}

/// Parses TOML. Errors give the line, the field and a suggested correction.
///
/// # Errors
/// Fails if the text is not TOML, has a line of more than 1 MiB, or does not match `T`.
pub fn toml<T: DeserializeOwned>(text: &str) -> Result<T, Problem> {
    if let Some(at) = text.lines().position(|line| line.len() > LINE_BYTES_MAX) {
        let mib = LINE_BYTES_MAX >> 20;
        return Err(Problem {
            line: Some(at + 1),
            ..Problem::new(format!(
                "the line is too long: the limit for a key with its value is {mib} MiB a line"
            ))
        });
    }
    toml::from_str(text).map_err(|error| {
        let line = error.span().map(|Range { start, .. }| line_of(text, start));
        let mut message = error.message().trim().to_owned();
        let mut hint = nearest_field(&message).map(|field| format!("did you mean `{field}`?"));
        if let Some((name, mark)) = error.span().and_then(|span| lookalike(text, span.start)) {
            message = format!("{message}: the line has {name} (U+{:04X})", u32::from(mark));
            hint =
                Some("replace it with a plain one; text from a web page often has them".to_owned());
        }
        if let Some(field) = line.and_then(|line| field_of(text, line))
            && !message.contains(&format!("`{field}`"))
        {
            message = format!("`{field}`: {message}");
        }
        Problem {
            file: None,
            line,
            message,
            hint,
        }
    })
}

/// Returns the one-based line of a field such as `node.args.2`. For a missing field, returns the
/// line of the table that should contain it.
pub fn line_of_field(text: &str, field: &str) -> Option<usize> {
    let table = DeTable::parse(text).ok()?;
    let mut offset = None;
    let mut place = Place::Table(table.get_ref());
    for step in steps(field) {
        let value = match place {
            Place::Table(table) => {
                let found = table.iter().find(|(key, _)| key.get_ref() == step);
                let Some((key, value)) = found else { break };
                offset = Some(key.span().start);
                value
            }
            Place::List(list) => {
                let Some(value) = step.parse().ok().and_then(|at: usize| list.get(at)) else {
                    break;
                };
                offset = Some(value.span().start);
                value
            }
        };
        place = match value.get_ref() {
            DeValue::Table(table) => Place::Table(table),
            DeValue::Array(list) => Place::List(list),
            _ => break,
        };
    }
    offset.map(|offset| line_of(text, offset))
}

/// Splits a field path such as `versions."3.5.1".args` into its names.
fn steps(field: &str) -> impl Iterator<Item = &str> {
    let mut is_quoted = false;
    let names = field.split(move |c: char| {
        is_quoted ^= c == '"';
        c == '.' && !is_quoted
    });
    names.map(|name| name.trim_matches('"'))
}

/// Returns whether `text` sets a field such as `system.nodes`.
pub fn has_field(text: &str, field: &str) -> bool {
    let Ok(table) = DeTable::parse(text) else {
        return false;
    };
    let mut table = table.get_ref();
    let mut steps = field.split('.').peekable();
    while let Some(step) = steps.next() {
        let Some((_, value)) = table.iter().find(|(key, _)| key.get_ref() == step) else {
            return false;
        };
        match value.get_ref() {
            DeValue::Table(inner) => table = inner,
            _ => return steps.peek().is_none(),
        }
    }
    true
}

/// The current container in a walk down a document.
enum Place<'a> {
    Table(&'a DeTable<'a>),
    List(&'a toml::de::DeArray<'a>),
}

/// Finds a character that looks like a plain one, in the line of this offset.
fn lookalike(text: &str, offset: usize) -> Option<(&'static str, char)> {
    let line = text.lines().nth(line_of(text, offset) - 1)?;
    // Those within strings and comments do no harm.
    let outside = line.split('#').next()?.split(['"', '\'']).step_by(2);
    outside.flat_map(str::chars).find_map(|mark| match mark {
        '\u{a0}' | '\u{202f}' => Some(("a no-break space", mark)),
        '“' | '”' | '„' | '‘' | '’' => Some(("a typographic quote", mark)),
        _ if !mark.is_ascii() && mark.is_whitespace() || mark == '\u{200b}' => {
            Some(("a typographic space", mark))
        }
        _ => None,
    })
}

/// Returns the one-based line of a byte offset.
fn line_of(text: &str, offset: usize) -> usize {
    let before = text.bytes().take(offset);
    before.filter(|&byte| byte == b'\n').count() + 1
}

/// Returns the field that a line sets.
fn field_of(text: &str, line: usize) -> Option<&str> {
    let (field, _) = text.lines().nth(line - 1)?.split_once('=')?;
    Some(field.trim())
}

/// Returns the expected field closest to the unknown one in a message of the form
/// ``unknown field `x`, expected one of `a`, `b` ``.
fn nearest_field(message: &str) -> Option<&str> {
    let mut quoted = message.split('`').skip(1).step_by(2);
    let unknown = quoted.next()?;
    nearest(unknown, quoted)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_field_is_found_by_its_path() {
        let text = "name = \"x\"\n[node]\nargs = [\n  \"a\",\n  \"b\",\n]\n[[files]]\npath = \"p\"\n\
                    [[files]]\npath = \"q\"\n[a]\nb = { c = 1 }\n";
        for (field, line) in [
            ("name", Some(1)),
            ("node", Some(2)),
            ("node.args", Some(3)),
            ("node.args.1", Some(5)),
            ("node.args.9", Some(3)),
            ("node.missing", Some(2)),
            ("files.1.path", Some(10)),
            ("a.b.c", Some(12)),
            ("missing", None),
        ] {
            assert_eq!(line_of_field(text, field), line, "{field}");
        }
    }
}
