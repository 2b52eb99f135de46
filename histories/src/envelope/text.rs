//! Splits a line into its prose and its fields, which are objects or pairs such as `term=3`.

use super::datum::{self, Datum, Members};
use crate::formats::records::hints_at_failure;
use crate::scanner::Scanner;

/// After this many brackets that open no value, the rest of a line is prose. Each is a scan of it.
const FAILURES_MAX: usize = 32;
/// A time of day belongs to the logger if it begins within this many bytes.
const HEADER_BYTES_MAX: usize = 40;
/// What follows such a time is the message if it is at least this long.
const MESSAGE_BYTES_MIN: usize = 10;

/// What is wrong with a line.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Damage {
    /// It ends within an object or a string.
    EndsEarly,
    /// It has a piece of an object, or bytes that are no text.
    Broken,
    /// Its carrier has left out the text, or says that it has dropped lines.
    Withheld,
}

impl Damage {
    /// What to tell the user of [`Damage::Withheld`].
    pub const WITHHELD: &str = "journald has left out the text of this line, or dropped other lines (hint: journalctl --all prints long lines, and LogRateLimitIntervalSec=0 in the unit keeps all)";
}

#[derive(Debug, Default)]
pub(super) struct Parts {
    pub prose: String,
    pub members: Members,
    /// The fields of spans, as in `raft{node=1}:`.
    pub spans: Members,
    pub has_pairs: bool,
    /// Whether a bracket around the pairs is never closed.
    pub is_cut: bool,
    /// The last pair, if its value has no quotes and seems to go on with other words.
    pub overrun: Option<String>,
}

pub(super) fn split(line: &str) -> Result<Parts, Damage> {
    let mut splitter = Splitter {
        scanner: Scanner::new(line),
        parts: Parts::default(),
        failures: 0,
        closers: Vec::new(),
    };
    while splitter.scanner.peek().is_some() {
        splitter.step()?;
    }
    splitter.parts.is_cut = !splitter.closers.is_empty() && splitter.parts.has_pairs;
    match is_fragment(&splitter.parts.prose) {
        true => Err(Damage::Broken),
        false => Ok(splitter.parts),
    }
}

struct Splitter<'a> {
    scanner: Scanner<'a>,
    parts: Parts,
    failures: usize,
    /// What closes the brackets that are open in the prose, as in `Step(`.
    closers: Vec<u8>,
}

impl Splitter<'_> {
    /// Takes a pair, an object or a word.
    fn step(&mut self) -> Result<(), Damage> {
        if let Some(name) = datum::take_name(&mut self.scanner, b"=") {
            let value = self.value_of_pair(name)?;
            insert(&mut self.parts.members, name, value);
            self.parts.has_pairs = true;
            self.scanner.take(b',');
            self.scanner.take_while(|byte| byte == b' ');
            return Ok(());
        }
        let before = self.scanner.clone();
        if self.scanner.peek() == Some(b'{') {
            match self.delimited()? {
                Some(Datum::Map(members)) if self.scanner.peek() == Some(b':') => {
                    self.parts.spans.splice(..0, members);
                    return Ok(());
                }
                Some(Datum::Map(members)) if self.parts.members.is_empty() => {
                    self.parts.members = members;
                    return Ok(());
                }
                Some(Datum::Map(members)) => {
                    self.parts.members.extend(members);
                    return Ok(());
                }
                _ => self.scanner = before,
            }
        }
        match self.scanner.take_while(|byte| {
            byte.is_ascii_alphanumeric() || matches!(byte, b'_' | b'.' | b'-' | b'/' | b'?' | b'&')
        }) {
            "" => self.take_mark(),
            word => self.parts.prose.push_str(word),
        }
        Ok(())
    }

    fn take_mark(&mut self) {
        match self.scanner.peek() {
            mark if mark == self.closers.last().copied() => drop(self.closers.pop()),
            // An arrow opens nothing.
            Some(b'<')
                if !self
                    .scanner
                    .peek_ahead(1)
                    .is_some_and(|it| it.is_ascii_alphabetic()) => {}
            mark => self.closers.extend(mark.and_then(closer_of)),
        }
        self.parts.prose.extend(self.scanner.take_char());
    }

    /// Reads what begins with a quote or a bracket. Prose may have those too, but JSON must be whole.
    fn delimited(&mut self) -> Result<Option<Datum>, Damage> {
        let mut ahead = self.scanner.clone();
        let is_string = ahead.peek() == Some(b'"');
        ahead.take(b'[');
        let is_object = ahead.take(b'{');
        ahead.take(b' ');
        let is_json = is_object && matches!(ahead.peek(), Some(b'"' | b'\''));
        if self.failures == FAILURES_MAX && !is_json {
            return Ok(None);
        }
        ahead = self.scanner.clone();
        let value = datum::next(&mut ahead);
        match value {
            Some(Datum::List(_)) if is_json && self.scanner.peek() == Some(b'{') => {
                self.failures += 1
            }
            Some(_) => self.scanner = ahead,
            None if ahead.peek().is_none() && (is_json || is_string) => {
                return Err(Damage::EndsEarly);
            }
            None if is_json => return Err(Damage::Broken),
            None => self.failures += 1,
        }
        self.failures = self.failures.min(FAILURES_MAX);
        Ok(value)
    }

    /// A value without quotes may have spaces, so it reaches to the next field, or to the end of the
    /// brackets that it is in.
    fn value_of_pair(&mut self, name: &str) -> Result<Datum, Damage> {
        let (before, closer) = (self.scanner.clone(), self.closers.last().copied());
        self.parts.overrun = None;
        if datum::is_delimited(&self.scanner)
            && let Some(value) = self.delimited()?
            && (self.scanner.peek())
                .is_none_or(|byte| b" \t,]".contains(&byte) || Some(byte) == closer)
        {
            return Ok(value);
        }
        let (from, mut depth) = (before.offset(), 0);
        self.scanner = before;
        loop {
            match self.scanner.peek() {
                None => break,
                Some(byte) if Some(byte) == closer && depth == 0 => break,
                Some(byte) if Some(byte) == closer => depth -= 1,
                Some(byte) if byte.is_ascii_whitespace() => {
                    self.scanner.take_while(|byte| byte.is_ascii_whitespace());
                    match self.scanner.peek() == Some(b'{')
                        || datum::take_name(&mut self.scanner.clone(), b"=").is_some()
                    {
                        true => break,
                        false => continue,
                    }
                }
                Some(byte) => depth += usize::from(closer.is_some() && closer_of(byte) == closer),
            }
            self.scanner.take_char();
        }
        let text = self.scanner.slice(from, self.scanner.offset());
        let text = text.trim_ascii_end().trim_end_matches(',');
        let is_aside = |word: &str| word.starts_with(['(', '[', '|']) || hints_at_failure(word);
        self.parts.overrun = (text.split(' ').skip(1).any(is_aside)).then(|| name.to_owned());
        match text.contains("{\"") {
            true => Err(Damage::Broken),
            false => Ok(Datum::of_word(text)),
        }
    }
}

fn closer_of(opener: u8) -> Option<u8> {
    let place = b"([{<".iter().position(|own| *own == opener)?;
    Some(b")]}>"[place])
}

/// Adds a pair. `last.index=3` is a field of `last`.
fn insert(members: &mut Members, name: &str, value: Datum) {
    let Some((outer, inner)) = name
        .split_once('.')
        .filter(|_| name.matches('.').count() < 4)
    else {
        return members.push((name.to_owned(), value));
    };
    if !matches!(members.last(), Some((last, Datum::Map(_))) if last == outer) {
        members.push((outer.to_owned(), Datum::Map(Members::new())));
    }
    if let Some((_, Datum::Map(members))) = members.last_mut() {
        insert(members, inner, value);
    }
}

/// Returns true if prose has what is left of an object that has lost its beginning.
fn is_fragment(prose: &str) -> bool {
    if !prose.contains(['"', '}', '\0']) {
        return false;
    }
    let has_member = prose.match_indices("\":").any(|(at, _)| {
        let before = prose[..at]
            .trim_end_matches(|letter: char| letter.is_ascii_alphabetic() || letter == '_');
        let value = prose[at + 2..].trim_start();
        (before.is_empty() || before.ends_with('"'))
            && (value.starts_with(|first: char| first.is_ascii_digit() || "\"[,}".contains(first))
                || ["true", "false", "null"]
                    .iter()
                    .any(|word| value.starts_with(word)))
    });
    let end = prose.trim().strip_suffix('}');
    has_member
        || prose.contains('\0')
        || end.is_some_and(|rest| !rest.is_empty() && !rest.contains('{'))
}

/// Drops a line's beginning up to its time of day.
pub(super) fn after_time_of_day(line: &str) -> &str {
    let is_time = |bytes: &[u8]| {
        let mut pairs = bytes.iter().zip(b"00:00:00");
        pairs.all(|(byte, model)| byte == model || byte.is_ascii_digit() && *model == b'0')
    };
    let mut windows = line.as_bytes().windows(8).take(HEADER_BYTES_MAX + 1);
    let message = windows.position(is_time).map(|at| {
        let rest = line[at..].trim_start_matches(|letter: char| {
            letter.is_ascii_digit() || ".,:+Z-".contains(letter)
        });
        let rest = rest.strip_prefix(['"', ']']).unwrap_or(rest);
        rest.strip_prefix(',').unwrap_or(rest).trim_start()
    });
    message
        .filter(|message| message.len() >= MESSAGE_BYTES_MIN)
        .unwrap_or(line)
}
