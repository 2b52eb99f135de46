//! EDN, the data notation of Clojure (<https://github.com/edn-format/edn>), in which Jepsen writes
//! histories.
//!
//! Besides the specification, the reader accepts Clojure's printed forms: ratios, vars, `##NaN`,
//! hexadecimal numbers, regular expressions, metadata and `#:ns{…}` maps. Tags are ignored.

use std::borrow::Cow;

use crate::scanner::{Scanner, SyntaxDeviations, SyntaxError, lookalike};
use crate::value::Value;

/// The maximum nesting depth. It keeps the recursive reader from overflowing the stack.
pub const DEPTH_MAX: usize = 64;

/// An EDN syntax error, with its offset and the expected and actual tokens.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{} at byte {}", .0, .0.offset)]
pub struct EdnError(SyntaxError);

/// Parses a single EDN value, such as `{:x 0, :y 0}`. Comments may surround it.
///
/// Keywords and symbols become `Text` without the colon; sets become a sorted `List`.
///
/// # Errors
///
/// Fails unless the text is exactly one valid value.
pub fn parse_value(text: &str) -> Result<Value, EdnError> {
    let mut reader = Reader::new(text);
    let value = reader.value().map_err(EdnError)?;
    match reader.at_end() {
        Ok(true) => Ok(value),
        Ok(false) => Err(EdnError(reader.error("the end of the text"))),
        Err(error) => Err(EdnError(error)),
    }
}

/// Parses the value that `text` begins with, as in a log.
pub fn first_value(text: &str) -> Option<Value> {
    Reader::new(text).value().ok()
}

/// A recursive-descent EDN parser.
#[derive(Clone)]
pub(crate) struct Reader<'a> {
    scanner: Scanner<'a>,
    depth: usize,
    /// What the last operation's value had in it.
    pub marks: Marks,
    /// The same, for all that was read since that value began.
    seen: Marks,
}

/// What a [`Value`] does not keep of its text.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Marks {
    /// A set of two or more elements, whose order is lost.
    pub has_set: bool,
    /// `...`, which Clojure prints for the rest of a long collection.
    pub is_abridged: bool,
    /// Whether it is a keyword, such as `:timed-out`.
    pub is_keyword: bool,
}

/// A collection's closing delimiter and its description in error messages.
const LIST: (u8, &str) = (b')', "the `)` of the list");
const VECTOR: (u8, &str) = (b']', "the `]` of the vector");
const BRACE: (u8, &str) = (b'}', "the `}` of the map or set");

impl<'a> Reader<'a> {
    pub(crate) fn new(text: &'a str) -> Self {
        Reader {
            scanner: Scanner::new(text),
            depth: 0,
            marks: Marks::default(),
            seen: Marks::default(),
        }
    }

    /// Creates a reader that tolerates [`SyntaxDeviations`].
    pub(crate) fn lenient(text: &'a str) -> Self {
        Reader {
            scanner: Scanner::lenient(text),
            ..Reader::new(text)
        }
    }

    /// Returns the syntax deviations seen so far.
    pub(crate) fn deviations(&self) -> SyntaxDeviations {
        self.scanner.deviations()
    }

    /// Returns the current byte offset.
    pub(crate) fn offset(&self) -> usize {
        self.scanner.offset()
    }

    /// Builds a syntax error at the current offset.
    pub(crate) fn error(&self, expected: &str) -> SyntaxError {
        self.scanner.error(expected)
    }

    /// Returns true if only whitespace, comments and discarded values remain.
    pub(crate) fn at_end(&mut self) -> Result<bool, SyntaxError> {
        self.skip()?;
        Ok(self.scanner.peek().is_none())
    }

    /// Skips whitespace, tags and metadata, and returns the next byte without consuming it.
    pub(crate) fn peek(&mut self) -> Result<Option<u8>, SyntaxError> {
        self.skip()?;
        while self.prefix()? {
            self.skip()?;
        }
        Ok(self.scanner.peek())
    }

    /// Consumes the opening bracket that [`Reader::peek`] found.
    pub(crate) fn open(&mut self) {
        self.scanner.take_char();
    }

    /// Consumes the closing delimiter `byte` if it is next.
    pub(crate) fn take(&mut self, byte: u8) -> bool {
        self.scanner.take(byte)
    }

    /// Parses a map. Calls `entry` with each key, whether its value is a keyword, and the value.
    pub(crate) fn map(&mut self, entry: impl FnMut(Value, bool, Value)) -> Result<(), SyntaxError> {
        if self.peek()? != Some(b'{') {
            return Err(self.error("a map, `{`"));
        }
        self.scanner.take(b'{');
        self.entries("", entry)
    }

    /// Parses the next value.
    pub(crate) fn value(&mut self) -> Result<Value, SyntaxError> {
        self.depth += 1;
        if self.depth > DEPTH_MAX {
            return Err(self.error(&format!("at most {DEPTH_MAX} levels of nesting")));
        }
        let value = self.peek().and_then(|next| match next {
            Some(b'(') => self.elements(LIST).map(Value::List),
            Some(b'[') => self.elements(VECTOR).map(Value::List),
            Some(b'{') => self.namespaced_map(""),
            Some(b'"') => self.string(),
            Some(b'\\') => self.character(),
            Some(b':') => self.keyword(""),
            Some(b'#') => self.dispatch(),
            Some(byte) if is_constituent(byte) => self.atom(),
            _ => Err(self.error("a value")),
        })?;
        self.depth -= 1;
        Ok(value)
    }

    /// Parses the value of an operation, and sets its marks.
    pub(crate) fn marked_value(&mut self) -> Result<Value, SyntaxError> {
        self.seen = Marks::default();
        let value = self.value()?;
        self.marks = self.seen;
        Ok(value)
    }

    /// Skips whitespace, commas, comments and values discarded by `#_`.
    fn skip(&mut self) -> Result<(), SyntaxError> {
        loop {
            self.scanner.take_while(is_space);
            if self.scanner.take(b';') {
                self.scanner.take_while(|byte| byte != b'\n');
            } else if self.scanner.take_word("#_") {
                self.value()?;
            } else if !self.scanner.take_hash_comment() {
                return Ok(());
            }
        }
    }

    /// Skips one tag (`#inst`) or metadata form (`^{…}`, `^:once`). Returns true if it found one.
    fn prefix(&mut self) -> Result<bool, SyntaxError> {
        if self.scanner.take(b'^') {
            self.value()?;
            return Ok(true);
        }
        let tagged = match (self.scanner.peek(), self.scanner.peek_ahead(1)) {
            (Some(b'#'), Some(next)) => next.is_ascii_alphabetic(),
            (Some(b'#'), None) => {
                self.scanner.take(b'#');
                return Err(self.error("a value"));
            }
            _ => false,
        };
        if tagged {
            self.scanner.take(b'#');
            self.scanner.take_while(is_constituent);
        }
        Ok(tagged)
    }

    /// Parses a `#` form other than a tag.
    fn dispatch(&mut self) -> Result<Value, SyntaxError> {
        let from = self.offset();
        self.scanner.take(b'#');
        match self.scanner.peek() {
            Some(b'{') => self.set(),
            Some(b'"') => self.regular_expression(),
            // A var, as in the data of an exception.
            Some(b'\'') => self.atom(),
            Some(b':') => {
                self.scanner.take(b':');
                let namespace = self.scanner.take_while(is_constituent);
                match self.peek()? {
                    Some(b'{') if !namespace.is_empty() => self.namespaced_map(namespace),
                    _ => Err(self.error("the name of a namespace and a map")),
                }
            }
            Some(b'#') => {
                self.scanner.take(b'#');
                match self.scanner.take_while(is_constituent) {
                    name @ ("NaN" | "Inf" | "-Inf") => Ok(Value::from(name)),
                    _ => Err(self.scanner.error_at(from, "##NaN, ##Inf or ##-Inf")),
                }
            }
            _ => Err(self.scanner.error_at(from, "a value")),
        }
    }

    /// Parses the elements of a list, vector or set.
    fn elements(&mut self, (close, wanted): (u8, &str)) -> Result<Vec<Value>, SyntaxError> {
        let mut values = Vec::new();
        self.scanner.take_char();
        loop {
            self.skip()?;
            if self.scanner.take(close) {
                return Ok(values);
            }
            if matches!(self.scanner.peek(), None | Some(b')' | b']' | b'}')) {
                return Err(self.error(wanted));
            }
            values.push(self.value()?);
        }
    }

    /// Parses a set and sorts it, so that the written order does not affect equality.
    fn set(&mut self) -> Result<Value, SyntaxError> {
        let mut values = self.elements(BRACE)?;
        values.sort_unstable();
        self.seen.has_set |= values.len() > 1;
        Ok(Value::List(values))
    }

    fn namespaced_map(&mut self, namespace: &str) -> Result<Value, SyntaxError> {
        let mut map = Vec::new();
        self.scanner.take(b'{');
        self.entries(namespace, |key, _, value| map.push((key, value)))?;
        Ok(Value::Map(map))
    }

    /// Parses the entries of a map after its opening `{`.
    fn entries(
        &mut self,
        namespace: &str,
        mut entry: impl FnMut(Value, bool, Value),
    ) -> Result<(), SyntaxError> {
        loop {
            self.skip()?;
            if self.scanner.take(b'}') {
                return Ok(());
            }
            if matches!(self.scanner.peek(), None | Some(b')' | b']')) {
                return Err(self.error(BRACE.1));
            }
            let key = match self.scanner.peek() {
                Some(b':') => self.keyword(namespace)?,
                _ => self.value()?,
            };
            let is_keyword = self.peek()? == Some(b':');
            let value = match self.depth == 0 && key.as_text() == Some("value") {
                true => self.marked_value()?,
                false => self.value()?,
            };
            entry(key, is_keyword, value);
        }
    }

    /// Parses a keyword. `namespace` is the enclosing map's namespace.
    fn keyword(&mut self, namespace: &str) -> Result<Value, SyntaxError> {
        let from = self.offset();
        self.scanner.take(b':');
        let name = self.word()?;
        if name.is_empty() {
            return Err(self.error("a keyword"));
        }
        if name.starts_with(':') {
            return Err(self.scanner.error_at(from, "a keyword"));
        }
        Ok(Value::from(
            match name.strip_prefix("_/") {
                _ if namespace.is_empty() => Cow::Borrowed(name),
                Some(bare) => Cow::Borrowed(bare),
                None if name.contains('/') => Cow::Borrowed(name),
                None => Cow::Owned(format!("{namespace}/{name}")),
            }
            .as_ref(),
        ))
    }

    /// Parses a number, `nil`, `true`, `false` or a symbol.
    fn atom(&mut self) -> Result<Value, SyntaxError> {
        let from = self.offset();
        let word = self.word()?;
        self.seen.is_abridged |= matches!(word, "..." | "…");
        let mut digits = word.strip_prefix(['+', '-']).unwrap_or(word).bytes();
        if digits.next().is_some_and(|byte| byte.is_ascii_digit()) {
            return number(word).ok_or_else(|| self.scanner.error_at(from, "a number"));
        }
        Ok(match word {
            "nil" => Value::Nil,
            "true" => Value::Bool(true),
            "false" => Value::Bool(false),
            symbol => Value::from(symbol),
        })
    }

    /// Parses a name or number. A pasted space or quote must not pass for a part of it.
    fn word(&mut self) -> Result<&'a str, SyntaxError> {
        let from = self.offset();
        let word = self.scanner.take_while(is_constituent);
        if word.is_ascii() {
            return Ok(word);
        }
        match word.find(|c| lookalike(c).is_some()) {
            Some(at) => Err(self.scanner.error_at(from + at, "a plain space or quote")),
            None => Ok(word),
        }
    }

    fn string(&mut self) -> Result<Value, SyntaxError> {
        let text = self.scanner.take_string(
            |byte| byte != b'"',
            |scanner| {
                let from = scanner.offset();
                match scanner.take_while(|byte| byte.is_ascii_digit()) {
                    "" => scanner.take_escape("\"\\", "an escape that EDN knows"),
                    digits => {
                        octal(digits).ok_or_else(|| scanner.error_at(from, "an octal escape"))
                    }
                }
            },
        );
        Ok(Value::from(&*text?))
    }

    /// Parses `#"…"` and keeps the pattern verbatim.
    fn regular_expression(&mut self) -> Result<Value, SyntaxError> {
        self.scanner.take(b'"');
        let from = self.offset();
        loop {
            self.scanner
                .take_while(|byte| byte != b'"' && byte != b'\\');
            let to = self.offset();
            if self.scanner.take(b'"') {
                return Ok(Value::from(self.scanner.slice(from, to)));
            }
            // An escaped character never closes the pattern.
            if !self.scanner.take(b'\\') || self.scanner.take_char().is_none() {
                return Err(self.error("the closing `\"` of a regular expression"));
            }
        }
    }

    /// Parses a character literal: `\a`, `\newline`, `\u0041`, `\o101`.
    fn character(&mut self) -> Result<Value, SyntaxError> {
        let from = self.offset();
        self.scanner.take(b'\\');
        let first = self
            .scanner
            .take_char()
            .ok_or_else(|| self.error("a character"))?;
        let rest = self.scanner.take_while(is_constituent);
        let code = |digits: &str| {
            let digits = digits
                .bytes()
                .all(|byte| byte.is_ascii_hexdigit())
                .then_some(digits)?;
            char::from_u32(u32::from_str_radix(digits, 16).ok()?)
        };
        let character = match (first, rest) {
            (first, "") => Some(first),
            ('n', "ewline") => Some('\n'),
            ('s', "pace") => Some(' '),
            ('t', "ab") => Some('\t'),
            ('r', "eturn") => Some('\r'),
            ('f', "ormfeed") => Some('\u{c}'),
            ('b', "ackspace") => Some('\u{8}'),
            ('u', digits) if digits.len() == 4 => code(digits),
            ('o', digits) => octal(digits),
            _ => None,
        };
        let mut buffer = [0; 4];
        character
            .map(|character| Value::from(&*character.encode_utf8(&mut buffer)))
            .ok_or_else(|| self.scanner.error_at(from, "a character"))
    }
}

/// Parses a number. Anything that does not fit `i64` is kept as text. A big integer loses its `N`
/// suffix, so that it equals the same number read from another format.
fn number(word: &str) -> Option<Value> {
    let unsigned = word.strip_prefix(['+', '-']).unwrap_or(word);
    let (negative, plus) = (word.starts_with('-'), word.starts_with('+'));
    if let Some(digits) = unsigned
        .strip_prefix("0x")
        .or_else(|| unsigned.strip_prefix("0X"))
    {
        let hexadecimal = digits.bytes().all(|byte| byte.is_ascii_hexdigit());
        let number = i128::from_str_radix(hexadecimal.then_some(digits)?, 16).ok()?;
        let number = if negative { -number } else { number };
        return Some(i64::try_from(number).map_or_else(|_| Value::from(word), Value::Int));
    }
    let whole = unsigned.strip_suffix('N').unwrap_or(unsigned);
    if is_digits(whole) {
        if whole.len() > 1 && whole.starts_with('0') {
            return None;
        }
        let text = word.strip_suffix('N').unwrap_or(word);
        let text = if plus { &text[1..] } else { text };
        return Some(text.parse().map_or_else(|_| Value::from(text), Value::Int));
    }
    let ratio = unsigned
        .split_once('/')
        .is_some_and(|(a, b)| is_digits(a) && is_digits(b));
    (ratio || is_decimal(unsigned)).then(|| Value::from(word))
}

/// Returns true for decimals such as `1.5`, `1e9`, `1.5e-3` and `2M`.
fn is_decimal(text: &str) -> bool {
    let text = text.strip_suffix('M').unwrap_or(text);
    let (mantissa, exponent) = match text.split_once(['e', 'E']) {
        Some((mantissa, exponent)) => (mantissa, Some(exponent)),
        None => (text, None),
    };
    let (whole, fraction) = mantissa.split_once('.').unwrap_or((mantissa, ""));
    let digits = |text: &str| is_digits(text.strip_prefix(['+', '-']).unwrap_or(text));
    is_digits(whole) && (fraction.is_empty() || is_digits(fraction)) && exponent.is_none_or(digits)
}

fn is_digits(text: &str) -> bool {
    !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit())
}

/// Converts up to three octal digits to a character.
fn octal(digits: &str) -> Option<char> {
    let digits = (1..=3).contains(&digits.len()).then_some(digits)?;
    char::from_u32(u32::from_str_radix(digits, 8).ok()?)
}

fn is_space(byte: u8) -> bool {
    matches!(
        byte,
        b' ' | b'\t' | b'\n' | b'\r' | b'\x0b' | b'\x0c' | b','
    )
}

/// Whether a byte can be part of a name or number.
fn is_constituent(byte: u8) -> bool {
    byte.is_ascii_alphanumeric() || b".*+!-_?$%&=<>/:#'|".contains(&byte) || byte >= 0x80
}
