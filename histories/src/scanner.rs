//! The text scanner shared by the JSON and EDN parsers.

use std::borrow::Cow;

/// Error messages quote at most this many characters of an unexpected token.
const FOUND_CHARS_MAX: usize = 24;

/// A syntax error at a byte offset.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("expected {expected}, found {}", found.as_deref().unwrap_or("the end"))]
pub(crate) struct SyntaxError {
    /// The offset of the error, or the text's length if it ends too early.
    pub offset: usize,
    /// A description of the expected input.
    pub expected: String,
    /// The actual token, or `None` at the end of the text.
    pub found: Option<String>,
}

impl SyntaxError {
    /// Returns true if the text ended too early, so that more input could fix the error.
    pub(crate) fn cut_off(&self) -> bool {
        self.found.is_none()
    }
}

/// Unambiguous syntax deviations that lenient parsing accepts.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct SyntaxDeviations {
    /// An extra comma, such as after the last element.
    pub trailing_comma: bool,
    /// A line that begins with `#`.
    pub comment: bool,
}

impl SyntaxDeviations {
    /// Returns a note for each deviation seen.
    pub(crate) fn notes(self) -> impl Iterator<Item = String> {
        let notes = [
            (self.trailing_comma, "extra commas are ignored"),
            (
                self.comment,
                "lines that begin with # are ignored as comments",
            ),
        ];
        let seen = notes.into_iter().filter(|(seen, _)| *seen);
        seen.map(|(_, note)| note.to_owned())
    }
}

/// A cursor in a text.
#[derive(Debug, Clone)]
pub(crate) struct Scanner<'a> {
    text: &'a str,
    at: usize,
    /// The deviations seen so far, or `None` in strict mode.
    deviations: Option<SyntaxDeviations>,
}

impl<'a> Scanner<'a> {
    pub(crate) fn new(text: &'a str) -> Self {
        Scanner {
            text,
            at: 0,
            deviations: None,
        }
    }

    /// Creates a scanner that tolerates [`SyntaxDeviations`].
    pub(crate) fn lenient(text: &'a str) -> Self {
        Scanner {
            deviations: Some(SyntaxDeviations::default()),
            ..Scanner::new(text)
        }
    }

    /// Returns whether it tolerates deviations.
    pub(crate) fn is_lenient(&self) -> bool {
        self.deviations.is_some()
    }

    /// Returns the syntax deviations seen so far.
    pub(crate) fn deviations(&self) -> SyntaxDeviations {
        self.deviations.unwrap_or_default()
    }

    /// In lenient mode, skips a `#` comment if one is next.
    pub(crate) fn take_hash_comment(&mut self) -> bool {
        let follows = |word: &&str| {
            (1..)
                .zip(word.bytes())
                .all(|(at, byte)| self.peek_ahead(at) == Some(byte))
        };
        let is_next = self.peek() == Some(b'#')
            && !["#NaN", "#Inf", "#-Inf"].iter().any(follows)
            && matches!(
                self.peek_ahead(1),
                Some(b' ' | b'\t' | b'#' | b'!' | b'\r' | b'\n')
            );
        match &mut self.deviations {
            Some(deviations) if is_next => deviations.comment = true,
            _ => return false,
        }
        self.take_while(|byte| byte != b'\n');
        true
    }

    /// In lenient mode, skips a redundant comma if one is next.
    pub(crate) fn skip_extra_comma(&mut self) {
        if let Some(deviations) = &mut self.deviations
            && self.text.as_bytes().get(self.at) == Some(&b',')
        {
            deviations.trailing_comma = true;
            self.at += 1;
        }
    }

    /// In lenient mode, consumes `close` if it is next. Call this after a comma.
    pub(crate) fn take_after_comma(&mut self, close: u8) -> bool {
        let is_next = self.peek() == Some(close);
        match &mut self.deviations {
            Some(deviations) if is_next => deviations.trailing_comma = true,
            _ => return false,
        }
        self.take(close)
    }

    /// Returns the current byte offset.
    pub(crate) fn offset(&self) -> usize {
        self.at
    }

    pub(crate) fn peek(&self) -> Option<u8> {
        self.peek_ahead(0)
    }

    /// Returns the byte `distance` bytes after the next one.
    pub(crate) fn peek_ahead(&self, distance: usize) -> Option<u8> {
        self.text.as_bytes().get(self.at + distance).copied()
    }

    /// Consumes `byte`, which must be ASCII, if it is next.
    pub(crate) fn take(&mut self, byte: u8) -> bool {
        let next = self.peek() == Some(byte);
        self.at += usize::from(next);
        next
    }

    /// Consumes `word` if it is next.
    pub(crate) fn take_word(&mut self, word: &str) -> bool {
        let next = self.text.as_bytes()[self.at..].starts_with(word.as_bytes());
        if next {
            self.at += word.len();
        }
        next
    }

    /// Consumes and returns bytes while `wanted` holds. `wanted` must give the same answer for all
    /// bytes of a multi-byte character.
    pub(crate) fn take_while(&mut self, wanted: impl Fn(u8) -> bool) -> &'a str {
        let from = self.at;
        let bytes = self.text.as_bytes();
        while bytes.get(self.at).is_some_and(|byte| wanted(*byte)) {
            self.at += 1;
        }
        self.text.get(from..self.at).unwrap_or_default()
    }

    /// Consumes a short whole number if one is next, and a comma or a brace follows it.
    #[inline]
    pub(crate) fn take_natural(&mut self) -> Option<i64> {
        let rest = &self.text.as_bytes()[self.at..];
        let digits = rest
            .iter()
            .take(18)
            .take_while(|byte| byte.is_ascii_digit());
        let add = |(sum, count), digit: &u8| (10 * sum + i64::from(digit - b'0'), count + 1);
        let (number, count) = digits.fold((0, 0), add);
        let is_plain = count == 1 || count > 1 && rest[0] != b'0';
        (is_plain && matches!(rest.get(count), Some(b',' | b'}'))).then_some(())?;
        self.at += count;
        Some(number)
    }

    pub(crate) fn take_char(&mut self) -> Option<char> {
        let next = self.text.get(self.at..)?.chars().next()?;
        self.at += next.len_utf8();
        Some(next)
    }

    pub(crate) fn slice(&self, from: usize, to: usize) -> &'a str {
        self.text.get(from..to).unwrap_or_default()
    }

    /// Parses a string in double quotes. `escape` parses what follows a backslash.
    #[inline(always)]
    pub(crate) fn take_string(
        &mut self,
        may_be_in: impl Fn(u8) -> bool,
        escape: impl Fn(&mut Self) -> Result<char, SyntaxError>,
    ) -> Result<Cow<'a, str>, SyntaxError> {
        let is_plain = |byte| byte != b'\\' && may_be_in(byte);
        self.take(b'"');
        let mut text = Cow::Borrowed(self.take_while(is_plain));
        while !self.take(b'"') {
            if !self.take(b'\\') {
                return Err(self.error("the closing `\"` of a string"));
            }
            text.to_mut().push(escape(self)?);
            text.to_mut().push_str(self.take_while(is_plain));
        }
        Ok(text)
    }

    /// Parses an escape such as `n` or `u00e9`. The `literals` stand for themselves.
    pub(crate) fn take_escape(
        &mut self,
        literals: &str,
        expected: &str,
    ) -> Result<char, SyntaxError> {
        let from = self.at;
        match self.take_char() {
            Some('b') => Ok('\u{8}'),
            Some('f') => Ok('\u{c}'),
            Some('n') => Ok('\n'),
            Some('r') => Ok('\r'),
            Some('t') => Ok('\t'),
            Some('u') => self.take_unicode_escape(),
            Some(literal) if literals.contains(literal) => Ok(literal),
            _ => Err(self.error_at(from, expected)),
        }
    }

    /// Parses the four hex digits after `\u`. After a high surrogate, also parses the low one.
    fn take_unicode_escape(&mut self) -> Result<char, SyntaxError> {
        let from = self.at;
        let first = self.take_hex4()?;
        let code = if (0xd800..0xdc00).contains(&first) {
            if !(self.take_word("\\u")) {
                return Err(self.error("\\u and the second half of a surrogate pair"));
            }
            let second = self.take_hex4()?;
            if !(0xdc00..0xe000).contains(&second) {
                return Err(self.error_at(from, "a surrogate pair of two halves"));
            }
            0x10000 + ((first - 0xd800) << 10) + (second - 0xdc00)
        } else {
            first
        };
        char::from_u32(code).ok_or_else(|| self.error_at(from, "the number of a character"))
    }

    fn take_hex4(&mut self) -> Result<u32, SyntaxError> {
        let mut code = 0;
        for _ in 0..4 {
            let digit = self.peek().and_then(|byte| char::from(byte).to_digit(16));
            code = code * 16 + digit.ok_or_else(|| self.error("four hexadecimal digits"))?;
            self.at += 1;
        }
        Ok(code)
    }

    /// Builds a syntax error at the current offset.
    pub(crate) fn error(&self, expected: impl Into<String>) -> SyntaxError {
        self.error_at(self.at, expected)
    }

    /// Builds a syntax error at `offset`.
    pub(crate) fn error_at(&self, offset: usize, expected: impl Into<String>) -> SyntaxError {
        let rest = self.text.get(offset..).unwrap_or_default();
        SyntaxError {
            offset,
            expected: expected.into(),
            found: token(rest),
        }
    }
}

/// Returns the ASCII character that a typographic space or quote stands for.
pub(crate) fn lookalike(character: char) -> Option<char> {
    match character {
        '“' | '”' | '„' => Some('"'),
        '\u{200b}' | '\u{feff}' => Some(' '),
        _ => (character.is_whitespace() && !character.is_ascii()).then_some(' '),
    }
}

/// Returns the first token of `rest`, quoted, or `None` if `rest` is empty.
fn token(rest: &str) -> Option<String> {
    let first = rest.chars().next()?;
    let ends = |c: char| c.is_whitespace() || ",()[]{}\"".contains(c);
    let mut word: String = rest
        .chars()
        .take_while(|c| !ends(*c))
        .take(FOUND_CHARS_MAX)
        .collect();
    if word.is_empty() {
        word.push(first);
    }
    Some(format!("`{}`", word.escape_debug()))
}
