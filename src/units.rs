//! Converts and formats times and counts.

use basics::{Error, Result};

use std::time::Duration;

/// Whole milliseconds.
pub(crate) fn ms(duration: Duration) -> u64 {
    u64::try_from(duration.as_millis()).unwrap_or(u64::MAX)
}

/// `1 key`, `2 keys`.
pub(crate) fn amount(count: u64, of: &str) -> String {
    format!("{count} {of}{}", if count == 1 { "" } else { "s" })
}

/// Joins the first items, and counts the others.
pub(crate) fn listed(items: &[String], most: usize) -> String {
    match items.split_at_checked(most) {
        Some((first, more @ [_, ..])) => format!("{}, and {} more", first.join(", "), more.len()),
        _ => items.join(", "),
    }
}

/// A time of a history: `4.20 s`.
pub(crate) fn seconds(time_ns: u64) -> String {
    format!("{:.2} s", time_ns as f64 / 1e9)
}

/// A length of time: `0.4 ms`, `35 ms`, `1.2 s`.
pub(crate) fn span(ns: u64) -> String {
    match ns as f64 / 1e6 {
        ms if ms < 10.0 => format!("{ms:.1} ms"),
        ms if ms < 999.5 => format!("{ms:.0} ms"),
        ms => format!("{:.1} s", ms / 1e3),
    }
}

/// Parses a duration such as `30s`, `1500ms` or `15m` into milliseconds.
pub(crate) fn time_ms(text: &str) -> Result<u64> {
    let time = humantime::parse_duration(text).map_err(|error| {
        Error::usage(format!("{error}")).with_hint("a number with a unit, e.g. 30s, 1500ms or 15m")
    })?;
    match u64::try_from(time.as_millis()) {
        Ok(time_ms) if (1..=7 * 24 * 3_600_000).contains(&time_ms) => Ok(time_ms),
        _ => Err(Error::usage("expected a time between 1ms and 7days")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn times_need_a_unit_and_a_bound() {
        assert_eq!(time_ms("30s").ok(), Some(30_000));
        assert_eq!(time_ms("1m 500ms").ok(), Some(60_500));
        for wrong in ["30", "0s", "9999days", "", "soon"] {
            assert!(time_ms(wrong).is_err(), "{wrong}");
        }
    }
}
