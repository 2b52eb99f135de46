//! Values as programs print them: JSON, Python's `repr`, Go's `%+v` and Rust's `Debug`.
//!
//! Unlike a [`Value`], a datum tells a fraction from a text.

use std::fmt;

use crate::json;
use crate::scanner::Scanner;
use crate::value::Value;

const DEPTH_MAX: usize = 128;
const USUAL_MEMBERS: usize = 12;

/// The fields of an object, in their order. A name may repeat.
pub type Members = Vec<(String, Datum)>;

/// A value in a log.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Datum {
    /// `null`, `None` or `<nil>`.
    Null,
    /// A boolean.
    Bool(bool),
    /// A number, as it was written.
    Number(String),
    /// A string, or a bare word.
    Text(String),
    /// A list, a tuple or a set.
    List(Vec<Datum>),
    /// An object, a struct or a map.
    Map(Members),
}

impl Datum {
    /// Reads a text that is exactly one value.
    pub fn parse(text: &str) -> Option<Datum> {
        let mut scanner = Scanner::new(text.trim());
        next(&mut scanner).filter(|_| scanner.peek().is_none())
    }

    /// Reads a value without quotes or brackets.
    pub(crate) fn of_word(word: &str) -> Datum {
        match word {
            "null" | "None" | "<nil>" => Datum::Null,
            "true" | "True" => Datum::Bool(true),
            "false" | "False" => Datum::Bool(false),
            _ if is_text(word) => Datum::Text(word.to_owned()),
            _ => Datum::Number(word.to_owned()),
        }
    }

    /// Returns a string.
    pub fn text(&self) -> Option<&str> {
        match self {
            Datum::Text(text) => Some(text),
            _ => None,
        }
    }

    /// Returns a string, or the digits of a number.
    pub fn word(&self) -> Option<&str> {
        match self {
            Datum::Text(word) | Datum::Number(word) => Some(word),
            _ => None,
        }
    }

    /// Returns the fields of a map.
    pub fn members(&self) -> Option<&Members> {
        match self {
            Datum::Map(members) => Some(members),
            _ => None,
        }
    }

    /// Returns a field of a map. Case does not count.
    pub fn get(&self, name: &str) -> Option<&Datum> {
        find(self.members()?, name)
    }

    /// Returns true for what Go puts into a field that was never set.
    pub fn is_zero(&self) -> bool {
        match self {
            Datum::Null => true,
            Datum::Bool(truth) => !truth,
            Datum::Number(number) => number == "0",
            Datum::Text(text) => text.is_empty(),
            Datum::List(items) => items.is_empty(),
            Datum::Map(members) => members.iter().all(|(_, value)| value.is_zero()),
        }
    }

    pub(crate) fn to_value(&self) -> Value {
        match self {
            Datum::Null => Value::Nil,
            Datum::Bool(truth) => Value::Bool(*truth),
            Datum::Number(number) => number
                .parse()
                .map_or_else(|_| number.as_str().into(), Value::Int),
            Datum::Text(text) => text.as_str().into(),
            Datum::List(items) => Value::List(items.iter().map(Datum::to_value).collect()),
            Datum::Map(members) => Datum::map_to_value(members),
        }
    }

    pub(crate) fn map_to_value(members: &Members) -> Value {
        let members = members.iter();
        Value::Map(
            members
                .map(|(name, value)| (name.as_str().into(), value.to_value()))
                .collect(),
        )
    }

    pub(crate) fn write(&self, out: &mut Vec<u8>) {
        let mut mark = match self {
            Datum::Null | Datum::Bool(_) => return json::write(&self.to_value(), out),
            Datum::Number(number) => return out.extend_from_slice(number.as_bytes()),
            Datum::Text(text) => return json::write(text, out),
            Datum::List(items) if items.is_empty() => return out.extend(b"[]"),
            Datum::Map(members) if members.is_empty() => return out.extend(b"{}"),
            Datum::List(_) => b'[',
            Datum::Map(_) => b'{',
        };
        if let Datum::List(items) = self {
            for item in items {
                out.push(std::mem::replace(&mut mark, b','));
                item.write(out);
            }
            return out.push(b']');
        }
        for (name, value) in self.members().into_iter().flatten() {
            out.push(std::mem::replace(&mut mark, b','));
            json::write(name, out);
            out.push(b':');
            value.write(out);
        }
        out.push(b'}');
    }
}

/// Prints JSON.
impl fmt::Display for Datum {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut json = Vec::new();
        self.write(&mut json);
        f.write_str(&String::from_utf8_lossy(&json))
    }
}

/// Returns true if a value without quotes or brackets is a text.
pub(super) fn is_text(word: &str) -> bool {
    match word.as_bytes() {
        b"null" | b"None" | b"<nil>" | b"true" | b"True" | b"false" | b"False" => false,
        [b'1'..=b'9', rest @ ..] if rest.iter().all(u8::is_ascii_digit) => false,
        [b'0'..=b'9' | b'-', rest @ ..] => {
            let is_numeric =
                |byte: &u8| matches!(byte, b'0'..=b'9' | b'.' | b'e' | b'E' | b'+' | b'-');
            !rest.iter().all(is_numeric) || json::parse(word).is_err()
        }
        _ => true,
    }
}

pub(super) fn find<'a>(members: &'a Members, name: &str) -> Option<&'a Datum> {
    let found = members
        .iter()
        .find(|(own, _)| own.eq_ignore_ascii_case(name));
    found.map(|(_, value)| value)
}

/// Reads the next value. After a failure, the scanner is at its end if the text ends early.
pub(super) fn next(scanner: &mut Scanner<'_>) -> Option<Datum> {
    value(scanner, 0)
}

fn is_of_name(byte: u8) -> bool {
    byte.is_ascii_alphanumeric() || matches!(byte, b'_' | b'.' | b'-' | b'@')
}

/// Takes `name` and one of these marks, if they are next.
pub(super) fn take_name<'a>(scanner: &mut Scanner<'a>, marks: &[u8]) -> Option<&'a str> {
    (scanner.peek()).filter(|first| first.is_ascii_alphabetic() || matches!(first, b'_' | b'@'))?;
    let mut ahead = scanner.clone();
    let name = ahead.take_while(is_of_name);
    marks.iter().any(|mark| ahead.take(*mark)).then(|| {
        *scanner = ahead;
        name
    })
}

fn skip_space(scanner: &mut Scanner<'_>) -> bool {
    !scanner
        .take_while(|byte| byte.is_ascii_whitespace())
        .is_empty()
}

/// Returns true if a quote or a bracket is next, perhaps after the name of a type.
pub(super) fn is_delimited(scanner: &Scanner<'_>) -> bool {
    let mut ahead = scanner.clone();
    take_type(&mut ahead);
    ahead.peek().is_some_and(|byte| b"\"'{[(<".contains(&byte))
}

/// Skips the name before a bracket, as in `Entry { … }`, `Some(…)`, `&{…}` and `map[…]`.
fn take_type<'a>(scanner: &mut Scanner<'a>) -> &'a str {
    if !matches!(scanner.peek(), Some(b'A'..=b'Z' | b'&' | b'm')) {
        return "";
    }
    let mut ahead = scanner.clone();
    let name = ahead.take_while(|byte| byte.is_ascii_alphabetic() || b"&_.".contains(&byte));
    let is_type = name.starts_with(char::is_uppercase);
    let is_spaced = is_type && ahead.take(b' ');
    match ahead.peek() {
        Some(b'{') if is_type || name == "&" => {}
        Some(b'(') if is_type && !is_spaced => {}
        Some(b'[') if name == "map" => {}
        _ => return "",
    }
    *scanner = ahead;
    name
}

fn value(scanner: &mut Scanner<'_>, depth: usize) -> Option<Datum> {
    let type_name = take_type(scanner);
    let close = match scanner.peek().filter(|_| depth < DEPTH_MAX)? {
        b'"' | b'\'' => return string(scanner).map(Datum::Text),
        b'{' => b'}',
        b'[' => b']',
        b'(' => b')',
        // Python's enums, such as `<Role.LEADER: 2>`, and Go's `<nil>`.
        b'<' => {
            let word = scanner.take_while(|byte| byte != b'>');
            return scanner
                .take(b'>')
                .then(|| Datum::of_word(&format!("{word}>")));
        }
        _ => {
            return Some(word(scanner))
                .filter(|word| !word.is_empty())
                .map(Datum::of_word);
        }
    };
    scanner.take_char();
    let (members, mut items) = contents(scanner, close, depth + 1)?;
    match (members.is_empty(), items.len()) {
        (true, 1) if type_name == "Some" => items.pop(),
        (true, 0) if close == b'}' || type_name == "map" => Some(Datum::Map(members)),
        (true, _) => Some(Datum::List(items)),
        (false, 0) => Some(Datum::Map(members)),
        (false, _) => None,
    }
}

fn word<'a>(scanner: &mut Scanner<'a>) -> &'a str {
    scanner.take_while(|byte| {
        !byte.is_ascii_whitespace()
            && !matches!(byte, b',' | b'{' | b'}' | b'[' | b']' | b'(' | b')' | b'"')
    })
}

/// Reads up to the closing bracket. Returns what has a name, and what has none.
fn contents(scanner: &mut Scanner<'_>, close: u8, depth: usize) -> Option<(Members, Vec<Datum>)> {
    // Only the outermost object is likely to have many.
    let room = if depth == 1 { USUAL_MEMBERS } else { 0 };
    let (mut members, mut items) = (Members::with_capacity(room), Vec::new());
    skip_space(scanner);
    while !scanner.take(close) {
        let is_quoted = matches!(scanner.peek()?, b'"' | b'\'');
        match take_name(scanner, b":=") {
            Some(name) => members.push((name.to_owned(), after_bare_name(scanner, depth)?)),
            None => {
                let item = value(scanner, depth)?;
                let mut ahead = scanner.clone();
                skip_space(&mut ahead);
                match item {
                    Datum::Text(name) if is_quoted && ahead.take(b':') => {
                        *scanner = ahead;
                        members.push((name, after_quoted_name(scanner, depth)?));
                    }
                    item => items.push(item),
                }
            }
        }
        let is_spaced = skip_space(scanner);
        // Only Go and logfmt leave out commas, and they quote no names.
        let is_parted = scanner.take(b',') || is_spaced && !is_quoted;
        if !is_parted && scanner.peek() != Some(close) {
            return None;
        }
        skip_space(scanner);
    }
    Some((members, items))
}

/// Among quoted names a bare word is damage, apart from those that Python puts into JSON.
fn after_quoted_name(scanner: &mut Scanner<'_>, depth: usize) -> Option<Datum> {
    skip_space(scanner);
    let is_bare = !is_delimited(scanner);
    value(scanner, depth).filter(|value| match value {
        Datum::Text(word) if is_bare => ["Infinity", "-Infinity", "NaN"].contains(&&**word),
        _ => true,
    })
}

/// Go quotes no string, so one may be empty or have spaces. It ends before the next name.
fn after_bare_name(scanner: &mut Scanner<'_>, depth: usize) -> Option<Datum> {
    let from = scanner.offset();
    loop {
        let (mut ahead, so_far) = (scanner.clone(), scanner.slice(from, scanner.offset()));
        let is_spaced = skip_space(&mut ahead);
        if so_far.is_empty() && is_delimited(&ahead) {
            *scanner = ahead;
            return value(scanner, depth);
        }
        if is_spaced && take_name(&mut ahead.clone(), b":=").is_some()
            || word(&mut ahead).is_empty()
        {
            return Some(Datum::of_word(so_far.trim_start()));
        }
        *scanner = ahead;
    }
}

fn string(scanner: &mut Scanner<'_>) -> Option<String> {
    let quote = scanner.take_char()?;
    let is_plain = |byte| byte != quote as u8 && byte != b'\\';
    let mut text = scanner.take_while(is_plain).to_owned();
    loop {
        if scanner.take_char()? == quote {
            return Some(text);
        }
        match scanner.peek()? {
            b'u' if scanner.peek_ahead(1) == Some(b'{') => text.push('\\'),
            known if b"ntrbfu\"'\\/".contains(&known) => {
                text.push(scanner.take_escape("\"'\\/", "").ok()?)
            }
            // Such as `\x00`. Different texts stay different.
            _ => text.push('\\'),
        }
        text.push_str(scanner.take_while(is_plain));
    }
}
