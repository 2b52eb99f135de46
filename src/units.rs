//! Converts and formats times, sizes and counts.

use basics::{Error, Result};

use std::time::Duration;

pub(crate) const NS_PER_MS: u64 = 1_000_000;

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

/// A time of a history, to the millisecond: `4.203 s`.
pub(crate) fn precise_seconds(time_ns: u64) -> String {
    format!("{:.3} s", time_ns as f64 / 1e9)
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

/// Parses a size that has a unit into bytes. `2G` is 2,000,000,000, and `2GiB` is 2³¹.
pub(crate) fn with_unit(text: &str) -> Option<u64> {
    let size = text.parse::<bytesize::ByteSize>().ok()?;
    text.ends_with(char::is_alphabetic).then_some(size.as_u64())
}

/// Parses a size into bytes.
pub(crate) fn size_bytes(text: &str) -> Result<u64> {
    size_in(text, 1).ok_or_else(|| Error::usage("expected a size, e.g. 100 or 4KiB"))
}

/// Parses a size into MiB. A bare number is in MiB already.
pub(crate) fn size_mib(text: &str) -> Result<u64> {
    size_in(text, 1 << 20).ok_or_else(|| Error::usage("expected a size, e.g. 500M, 2G or 2GiB"))
}

/// Rounds up, so that a small limit does not become 0.
fn size_in(text: &str, unit_bytes: u64) -> Option<u64> {
    let bare = text.parse().ok();
    bare.or_else(|| Some(with_unit(text)?.div_ceil(unit_bytes)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sizes_take_units_and_bare_numbers_keep_their_meaning() {
        for (text, mib) in [
            ("512", 512),
            ("2GiB", 2_048),
            ("2G", 1_908),
            ("1.5gib", 1_536),
            ("1k", 1),
        ] {
            assert_eq!(size_mib(text).ok(), Some(mib), "{text}");
        }
        assert_eq!(
            ["100", "4KiB"].map(|it| size_bytes(it).ok()),
            [Some(100), Some(4_096)]
        );
        for wrong in ["", "1.5", "-1", "-1G", "2X", "G"] {
            assert!(size_mib(wrong).is_err(), "{wrong}");
        }
    }

    #[test]
    fn times_need_a_unit_and_a_bound() {
        assert_eq!(time_ms("30s").ok(), Some(30_000));
        assert_eq!(time_ms("1m 500ms").ok(), Some(60_500));
        for wrong in ["30", "0s", "9999days", "", "soon"] {
            assert!(time_ms(wrong).is_err(), "{wrong}");
        }
    }
}
