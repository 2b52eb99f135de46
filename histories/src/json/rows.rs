//! Parses many similar objects, such as the lines of a log, almost without allocating.

use std::hash::BuildHasher;

use rustc_hash::FxBuildHasher;

use super::{DEPTH_MAX, end, map_of, members, skip_space, string, value};
use crate::patterns::begins_with;
use crate::scanner::{Scanner, SyntaxError};
use crate::value::Value;

const RECENT_TEXTS: usize = 1_024;

/// A parser that writes each value over an earlier one, and shares the texts that recur.
#[derive(Default)]
pub(crate) struct RowParser {
    /// By their hashes.
    recent: Vec<Value>,
}

impl RowParser {
    /// Parses exactly one object into `target`.
    pub(crate) fn line_into(&mut self, line: &str, target: &mut Value) -> Result<(), SyntaxError> {
        let scanner = &mut Scanner::new(line);
        skip_space(scanner);
        if scanner.peek() != Some(b'{') {
            return Err(scanner.error("a JSON object, `{`"));
        }
        self.next_into(scanner, target, 0)?;
        end(scanner)
    }

    /// Parses the next value into `target`. The value is inside `depth` others.
    pub(crate) fn next_into(
        &mut self,
        scanner: &mut Scanner<'_>,
        target: &mut Value,
        depth: usize,
    ) -> Result<(), SyntaxError> {
        skip_space(scanner);
        match (scanner.peek(), &mut *target) {
            (Some(b'"'), _) => self.set_text(&string(scanner)?, target),
            (Some(b'{'), Value::Map(entries)) if depth < DEPTH_MAX => {
                let mut count = 0;
                members(scanner, |name, scanner| {
                    if count == entries.len() {
                        entries.push(Default::default());
                    }
                    let (old_name, old_value) = &mut entries[count];
                    count += 1;
                    self.set_text(&name, old_name);
                    match scanner.take_natural() {
                        Some(number) => *old_value = Value::Int(number),
                        None => self.next_into(scanner, old_value, depth + 1)?,
                    }
                    Ok(())
                })?;
                entries.truncate(count);
                *target = map_of(std::mem::take(entries));
            }
            _ => *target = value(scanner, depth)?,
        }
        Ok(())
    }

    #[inline(always)]
    fn set_text(&mut self, text: &str, target: &mut Value) {
        let is_in = |it: &Value| {
            it.as_text().is_some_and(|it| {
                it.len() == text.len() && begins_with(it.as_bytes(), text.as_bytes())
            })
        };
        if !is_in(target) {
            if self.recent.is_empty() {
                self.recent = vec![Value::Nil; RECENT_TEXTS];
            }
            let recent = &mut self.recent[FxBuildHasher.hash_one(text) as usize % RECENT_TEXTS];
            if !is_in(recent) {
                *recent = text.into();
            }
            *target = recent.clone();
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn nothing_of_the_previous_row_is_left() {
        let rows = [
            "{}",
            r#"{"a":1}"#,
            r#"{"a":"x","b":{"c":[1,{"d":2}],"e":"\n"}}"#,
            r#"{ "b" : {"c":null}, "a" : {"e":"x"}, "b":1.5 }"#,
            r#"{"$map":[[1,2],[3,4]]}"#,
            r#"{"a":{"$map":[[1,2]]}}"#,
            r#"{"a":1,"#,
        ];
        let (mut parser, mut target) = (RowParser::default(), Value::Nil);
        for row in rows
            .iter()
            .flat_map(|first| rows.iter().flat_map(move |second| [first, second]))
        {
            let parsed = parser.next_into(&mut Scanner::new(row), &mut target, 0);
            assert_eq!(
                parsed.map(|()| target.to_json()),
                crate::json::parse(row).map(|value| value.to_json())
            );
        }
    }
}
