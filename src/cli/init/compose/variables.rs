//! Compose's variables: `${NAME}` in texts, and files such as `.env`.
//!
//! The crates for such files read the process's own environment and lack `${NAME:-default}`.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::LazyLock;

use basics::{Error, Result};
use regex::{Captures, Regex};

/// How deep variables may nest.
const DEPTH_MAX: usize = 16;

pub(crate) type Variables = BTreeMap<String, String>;

/// What variables stand for in one place.
pub(crate) struct Scope<'a> {
    /// The first that has a variable gives its value.
    pub sources: &'a [&'a Variables],
    pub remarks: &'a mut BTreeSet<String>,
}

impl Scope<'_> {
    fn get(&self, name: &str) -> Option<String> {
        let mut sources = self.sources.iter();
        sources.find_map(|source| source.get(name).cloned())
    }

    /// Replaces `$NAME`, `${NAME}` and forms such as `${NAME:-default}`. `$$` is a dollar sign.
    pub(crate) fn interpolate(&mut self, text: &str) -> Result<String> {
        self.fill(text, 0)
    }

    fn fill(&mut self, mut text: &str, depth: usize) -> Result<String> {
        let mut filled = String::new();
        while let Some((before, rest)) = text.split_once('$') {
            let (value, after) = match (rest.strip_prefix('{'), split_name(rest)) {
                (Some(braced), _) => {
                    let end = closing(braced).filter(|_| depth < DEPTH_MAX);
                    let end = end.ok_or_else(|| {
                        Error::usage(format!("a `${{` is not closed in {text:?}"))
                    })?;
                    (self.evaluate(&braced[..end], depth)?, &braced[end + 1..])
                }
                (None, ("", _)) => ("$".to_owned(), rest.strip_prefix('$').unwrap_or(rest)),
                (None, (name, after)) => (self.evaluate(name, depth)?, after),
            };
            filled.extend([before, &value]);
            text = after;
        }
        Ok(filled + text)
    }

    /// Returns the value of what stands between `${` and `}`.
    fn evaluate(&mut self, expression: &str, depth: usize) -> Result<String> {
        let malformed = || Error::usage(format!("Compose has no form such as `${{{expression}}}`"));
        let (name, rule) = split_name(expression);
        let value = self.get(name);
        let value = value.filter(|value| !(value.is_empty() && rule.starts_with(':')));
        let operation = rule.strip_prefix(':').unwrap_or(rule).split_at_checked(1);
        match (operation, value) {
            _ if name.is_empty() => Err(malformed()),
            (Some(("-", other)), None) | (Some(("+", other)), Some(_)) => {
                self.fill(other, depth + 1)
            }
            (Some(("-" | "?", _)), Some(value)) => Ok(value),
            (Some(("+", _)), None) => Ok(String::new()),
            (Some(("?", why)), None) => Err(Error::usage(format!(
                "the variable {name} is not set: {why}"
            ))),
            _ if !rule.is_empty() => Err(malformed()),
            (_, Some(value)) => Ok(value),
            (_, None) => {
                self.remarks.insert(format!(
                    "the variable {name} is not set, and counts as empty"
                ));
                Ok(String::new())
            }
        }
    }

    /// Adds a file's variables to `found`. Its values see this scope first, and then those.
    pub(crate) fn read(&mut self, text: &str, found: &mut Variables) -> Result<()> {
        static STATEMENT: LazyLock<Regex> = LazyLock::new(|| {
            let pattern = r#"(?xm) \A (?: \#.* | (?:export[\ \t]+)? (?<name>[\w.\[\]-]+) [\ \t]*
                (?: $ | [=:] [\ \t]* (?: '(?<single>(?s:\\.|[^\\'])*)'
                                       | "(?<double>(?s:\\.|[^\\"])*)"
                                       | (?<bare>[^\s'"].*|$) )))"#;
            Regex::new(pattern).expect("the pattern is valid")
        });
        let text = text.trim_start_matches('\u{feff}').replace("\r\n", "\n");
        let mut rest = text.trim_start();
        while !rest.is_empty() {
            let statement = STATEMENT.captures(rest).ok_or_else(|| {
                let line = text[..text.len() - rest.len()].split('\n').count();
                Error::usage(format!(
                    "line {line} is not NAME=VALUE, or its quote is not closed"
                ))
            })?;
            rest = rest[statement[0].len()..].trim_start();
            let part = |name| Some(statement.name(name)?.as_str());
            let Some(name) = part("name") else { continue };
            let mut scope = Scope {
                sources: &[self.sources, &[&*found]].concat(),
                remarks: self.remarks,
            };
            let bare = part("bare").and_then(|line| line.split(" #").next());
            let value = match (part("single"), part("double"), bare) {
                (Some(single), ..) => Some(single.replace(r"\'", "'")),
                (_, Some(double), _) => Some(scope.interpolate(&unescape(double))?),
                (.., Some(bare)) => Some(scope.interpolate(bare.trim_end())?),
                _ => scope.get(name),
            };
            found.extend(value.map(|value| (name.to_owned(), value)));
        }
        Ok(())
    }

    /// Adds the variables of a file with `format: raw`, in which quotes and dollar signs are text.
    pub(crate) fn read_raw(&self, text: &str, found: &mut Variables) {
        let lines = text.lines().map(str::trim_start);
        for line in lines.filter(|line| !line.starts_with('#')) {
            found.extend(match line.split_once('=') {
                Some((name, value)) => Some((name.to_owned(), value.to_owned())),
                None => self.get(line).map(|value| (line.to_owned(), value)),
            });
        }
    }
}

/// Resolves the escapes between double quotes, for a text that is still to be interpolated.
fn unescape(text: &str) -> String {
    static ESCAPE: LazyLock<Regex> = LazyLock::new(|| {
        Regex::new(r#"\\([abfnrtv$"\\]|0[0-3][0-7]{2})"#).expect("the pattern is valid")
    });
    let resolve = |escape: &Captures| match &escape[1] {
        "a" => "\x07".to_owned(),
        "b" => "\x08".to_owned(),
        "f" => "\x0c".to_owned(),
        "n" => "\n".to_owned(),
        "r" => "\r".to_owned(),
        "t" => "\t".to_owned(),
        "v" => "\x0b".to_owned(),
        "$" => "$$".to_owned(),
        other => u8::from_str_radix(other, 8)
            .map_or_else(|_| other.to_owned(), |code| char::from(code).to_string()),
    };
    ESCAPE.replace_all(text, resolve).into_owned()
}

/// Splits a text after the name of a variable.
fn split_name(text: &str) -> (&str, &str) {
    if text.starts_with(|first: char| first.is_ascii_digit()) {
        return ("", text);
    }
    let end = text.find(|letter: char| !letter.is_ascii_alphanumeric() && letter != '_');
    text.split_at(end.unwrap_or(text.len()))
}

/// Returns where the brace closes that was opened before this text.
fn closing(text: &str) -> Option<usize> {
    let mut open = 1;
    let balanced = text.bytes().position(|byte| {
        open += i32::from(byte == b'{') - i32::from(byte == b'}');
        open == 0
    });
    balanced.or_else(|| text.rfind('}'))
}
