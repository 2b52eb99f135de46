//! Replaces the ranges and the election timeouts in the fields of a scenario file, as in `"0.5..2T"`.

use basics::{Error, Result};
use serde_json::Value;

use crate::schedule::Condition;

/// The unit of one election timeout.
const TIMEOUTS: char = 'T';
/// A day. Sums of longer times could overflow.
const TIME_MS_MAX: f64 = 86_400_000.0;

pub(super) struct Ranges<'a> {
    pub election_ms: u64,
    /// Returns a number from 0 to the given one.
    pub choose: &'a mut dyn FnMut(u64) -> u64,
}

impl Ranges<'_> {
    /// Returns the value of a field as an ordinary schedule has it.
    pub(crate) fn fill(&mut self, field: &str, value: &Value) -> Result<Value> {
        Ok(match (field, value) {
            ("when" | "after" | "until", Value::Array(all)) => all
                .iter()
                .map(|one| self.fill(field, one))
                .collect::<Result<_>>()?,
            ("when" | "after" | "until", Value::String(text)) => self.condition(text)?.into(),
            ("at" | "delay", Value::String(text)) => format!("{}ms", self.time_ms(text)?).into(),
            ("for", Value::String(text)) => format!("{}ms", self.time_ms(text)?.max(1)).into(),
            (_, Value::String(text)) => match self.count(text)? {
                Some(count) => count.into(),
                None if field.ends_with("_ms") => self.time_ms(text)?.into(),
                None => value.clone(),
            },
            _ => value.clone(),
        })
    }

    /// Only the first word and the limit can be ranges, so a pattern or a path stays as it is.
    fn condition(&mut self, text: &str) -> Result<String> {
        let limited = text
            .rsplit_once(" or ")
            .filter(|(_, limit)| !limit.contains('/'));
        let filled = match (limited, text.trim().split_once(' ')) {
            (Some((first, limit)), _) => {
                format!("{} or {}ms", self.condition(first)?, self.time_ms(limit)?)
            }
            (None, None) => format!("{}ms", self.time_ms(text)?),
            (None, Some((first, rest))) => match self.count(first)? {
                Some(count) => format!("{count} {rest}"),
                None => text.to_owned(),
            },
        };
        filled.parse::<Condition>().map_err(Error::usage)?;
        Ok(filled)
    }

    /// Returns `None` unless the text is a range of integers.
    fn count(&mut self, text: &str) -> Result<Option<i64>> {
        let number = |end: &str| end.trim().parse().ok();
        let ends = text
            .split_once("..")
            .and_then(|(least, most)| number(least).zip(number(most)));
        ends.map(|(least, most)| self.between(text, least, most))
            .transpose()
    }

    fn time_ms(&mut self, text: &str) -> Result<i64> {
        let (least, most) = text.split_once("..").unwrap_or((text, text));
        let (mut least, most) = (least.trim().to_owned(), most.trim());
        let is_numeric = |character: char| character.is_ascii_digit() || character == '.';
        if least.chars().all(is_numeric) {
            least += most.trim_start_matches(is_numeric);
        }
        let in_ms = |end: &str| {
            let time_ms = match end.strip_suffix(TIMEOUTS) {
                Some(count) => count.trim().parse::<f64>().ok()? * self.election_ms as f64,
                None => humantime::parse_duration(end).ok()?.as_millis() as f64,
            };
            (0.0..=TIME_MS_MAX)
                .contains(&time_ms)
                .then_some(time_ms.ceil() as i64)
        };
        let Some((least_ms, most_ms)) = in_ms(&least).zip(in_ms(most)) else {
            return Err(Error::usage(format!(
                "{text:?} is not a time with a known unit, of at most a day"
            ))
            .with_hint(
                "the units are ms, s, m and T, the election timeout: \"300ms\", \"0.5..2T\"",
            ));
        };
        if least.ends_with(TIMEOUTS) != most.ends_with(TIMEOUTS) {
            return Err(Error::usage(format!(
                "the range {text:?} would be reversed for some election timeouts"
            ))
            .with_hint("give both ends in T, or neither"));
        }
        self.between(text, least_ms, most_ms)
    }

    fn between(&mut self, text: &str, least: i64, most: i64) -> Result<i64> {
        match least <= most {
            true => Ok(least.saturating_add_unsigned((self.choose)(most.abs_diff(least)))),
            false => Err(Error::usage(format!("the range {text:?} is reversed"))
                .with_hint("put the smaller end first")),
        }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn ranges_are_filled_in_and_other_text_stays() {
        for (field, text, ends) in [
            ("for", "0..2T", json!(["1ms", "400ms"])),
            ("at", "500ms..1.5s", json!(["500ms", "1500ms"])),
            ("mean_ms", "0.1T", json!([20, 20])),
            ("by_ms", "-5..5", json!([-5, 5])),
            ("path", "../1..2", json!(["../1..2", "../1..2"])),
            (
                "until",
                "1..9 ok writes or 1..2T",
                json!(["1 ok writes or 200ms", "9 ok writes or 400ms"]),
            ),
            (
                "when",
                "n1 logs /2..1 or 3T/",
                json!(["n1 logs /2..1 or 3T/", "n1 logs /2..1 or 3T/"]),
            ),
        ] {
            let filled = [0, 1].map(|end| {
                let choose = &mut |width| end * width;
                let mut ranges = Ranges {
                    election_ms: 200,
                    choose,
                };
                ranges.fill(field, &text.into()).unwrap()
            });
            assert_eq!(json!(filled), ends);
        }
    }
}
