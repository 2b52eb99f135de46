//! Reads dates and times of day as programs print them, and finds them in prose.

use std::ops::Range;

use jiff::civil::Date;

use crate::scanner::Scanner;

pub(crate) const MINUTE_NS: i128 = 60_000_000_000;
pub(crate) const HOUR_NS: i128 = 60 * MINUTE_NS;

const CALENDAR: &str =
    "jan feb mar apr may jun jul aug sep oct nov dec mon tue wed thu fri sat sun";
const AREAS: &str = "Africa America Asia Atlantic Australia Etc Europe Indian Pacific US";
/// Most names of zones end in `ST`, `DT` or `ET`. These do not, and those are none.
const OTHER_ZONES: &str = "ART BRT CAT EAT HKT ICT MSK NPT PHT PKT SGT TRT WAT WIB";
const NO_ZONES: &str = "GET SET RET CAST HOST LAST LIST POST TEST";

/// A point in time, as far as its text tells.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Moment {
    /// Since 1970, or since midnight if it has no date.
    pub ns: i128,
    pub form: Form,
}

/// Only moments of one form can be compared.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Form {
    pub has_date: bool,
    pub has_zone: bool,
}

impl Moment {
    /// Reads a text that is one moment. Go adds words after the zone, as in `+0100 CET m=+0.5`.
    pub(crate) fn parse(text: &str) -> Option<Moment> {
        let mut scanner = Scanner::new(text.trim_end());
        let moment = take(&mut scanner)?;
        let is_whole = scanner.peek().is_none() || moment.form.has_zone && scanner.take(b' ');
        is_whole.then_some(moment)
    }

    /// Returns the place of the first moment in prose.
    pub(crate) fn find(prose: &str) -> Option<(Range<usize>, Moment)> {
        let bytes = prose.as_bytes();
        let begins = |at: &usize| {
            let before = at.checked_sub(1).map_or(b' ', |before| bytes[before]);
            bytes[*at].is_ascii_digit() && !before.is_ascii_digit() && before != b'.'
        };
        (0..bytes.len()).filter(begins).find_map(|at| {
            let mut scanner = Scanner::new(&prose[at..]);
            let moment = take(&mut scanner)?;
            Some((at..at + scanner.offset(), moment))
        })
    }
}

/// Takes a part of the text only if it can be read.
fn attempt<'a, T>(
    scanner: &mut Scanner<'a>,
    read: impl FnOnce(&mut Scanner<'a>) -> Option<T>,
) -> Option<T> {
    let mut ahead = scanner.clone();
    read(&mut ahead).inspect(|_| *scanner = ahead)
}

#[inline]
fn take_one_of(scanner: &mut Scanner<'_>, marks: &[u8]) -> Option<u8> {
    let next = scanner.peek()?;
    (marks.contains(&next) && scanner.take(next)).then_some(next)
}

#[inline]
fn number(scanner: &mut Scanner<'_>, lengths: Range<usize>) -> Option<i64> {
    let (mut value, mut length) = (0, 0);
    while let Some(digit @ b'0'..=b'9') = scanner.peek().filter(|_| length < lengths.end) {
        scanner.take(digit);
        (value, length) = (10 * value + i64::from(digit - b'0'), length + 1);
    }
    lengths.contains(&length).then_some(value)
}

fn ends_word(scanner: &Scanner<'_>) -> Option<()> {
    let next = scanner.peek().unwrap_or(b' ');
    (!next.is_ascii_alphanumeric()).then_some(())
}

fn take(scanner: &mut Scanner<'_>) -> Option<Moment> {
    let day_s = attempt(scanner, day_s);
    let hour = number(scanner, 1..3)?;
    take_one_of(scanner, b":")?;
    let minute = number(scanner, 2..3)?;
    let second = attempt(scanner, |it| take_one_of(it, b":").and(number(it, 2..3)));
    let fraction_ns = second.and_then(|_| attempt(scanner, fraction_ns));
    let hour = match attempt(scanner, is_after_noon) {
        Some(is_after_noon) => hour % 12 + 12 * i64::from(is_after_noon),
        // `3:15` may be anything.
        None => second.or(day_s).and(Some(hour))?,
    };
    let (offset_s, second) = (attempt(scanner, offset_s), second.unwrap_or(0));
    let seconds = day_s.unwrap_or(0) + 3_600 * hour + 60 * minute + second.min(59);
    let seconds = i128::from(seconds - offset_s.unwrap_or(0));
    (hour < 24 && minute < 60 && second <= 60).then_some(Moment {
        ns: seconds * 1_000_000_000 + i128::from(fraction_ns.unwrap_or(0)),
        form: Form {
            has_date: day_s.is_some(),
            has_zone: offset_s.is_some(),
        },
    })
}

/// Reads a date that begins with its year. In any other, the day and the month look alike.
fn day_s(scanner: &mut Scanner<'_>) -> Option<i64> {
    let mut part = |lengths, marks| number(scanner, lengths).zip(take_one_of(scanner, marks));
    let (year, _) = part(4..5, b"-/.").filter(|(year, _)| *year >= 1970)?;
    let (month, _) = part(2..3, b"-/.")?;
    let (day, _) = part(2..3, b"Tt ")?;
    let date = Date::new(year as i16, month as i8, day as i8).ok()?;
    Some(date.duration_since(Date::constant(1970, 1, 1)).as_secs())
}

fn fraction_ns(scanner: &mut Scanner<'_>) -> Option<i64> {
    let mark = take_one_of(scanner, b".,:")?;
    let digits = scanner.take_while(|byte| byte.is_ascii_digit());
    let digits = &digits[..digits.len().min(9)];
    let ns = digits.parse::<i64>().ok()? * 10_i64.pow(9 - digits.len() as u32);
    (mark != b':' || digits.len() == 3).then_some(ns)
}

fn is_after_noon(scanner: &mut Scanner<'_>) -> Option<bool> {
    scanner.take(b' ');
    let half = take_one_of(scanner, b"AaPp")?;
    take_one_of(scanner, b"Mm").and(ends_word(scanner))?;
    Some(half.eq_ignore_ascii_case(&b'p'))
}

/// Reads `Z`, `UTC`, `+02`, `+0200`, `+02:00` or `GMT+2`, perhaps after a space.
fn offset_s(scanner: &mut Scanner<'_>) -> Option<i64> {
    let is_apart = scanner.take(b' ');
    let is_named = take_one_of(scanner, b"Zz").is_some()
        || scanner.take_word("UTC")
        || scanner.take_word("GMT");
    let Some(sign) = take_one_of(scanner, b"+-") else {
        return ends_word(scanner).filter(|_| is_named).and(Some(0));
    };
    let digits = scanner.take_while(|byte| byte.is_ascii_digit());
    let minutes = attempt(scanner, |it| take_one_of(it, b":").and(number(it, 2..3)));
    let (hours, minutes) = match (digits.parse::<i64>().ok()?, digits.len(), minutes) {
        (both, 4, None) => (both / 100, both % 100),
        (hours, 1 | 2, Some(minutes)) => (hours, minutes),
        (hours, length, None) if is_named || length == 2 && !is_apart => (hours, 0),
        _ => return None,
    };
    // Some formats put a hyphen before the number of the process.
    let is_zone = hours <= 14 && minutes % 15 == 0 && scanner.peek() != Some(b'-');
    ends_word(scanner).filter(|_| is_zone)?;
    Some((60 * hours + minutes) * if sign == b'-' { -60 } else { 60 })
}

/// Returns true for a word such as `+02:00`, `CEST` or `Europe/Paris`.
pub(crate) fn is_like_zone(word: &str) -> bool {
    let is_in = |list: &str, word| list.split(' ').any(|own| own == word);
    let mut scanner = Scanner::new(word);
    let is_abbreviation = (3..=4).contains(&word.len())
        && word.bytes().all(|byte| byte.is_ascii_uppercase())
        && (["ST", "DT", "ET"].iter().any(|end| word.ends_with(end)) && !is_in(NO_ZONES, word)
            || is_in(OTHER_ZONES, word));
    is_abbreviation
        || word.len() > 2 && offset_s(&mut scanner).is_some() && scanner.peek().is_none()
        || word.starts_with(char::is_uppercase)
            && (word.split_once('/')).is_some_and(|(area, _)| is_in(AREAS, area))
}

/// Returns true for a word of a date such as `May 4`, `04/May/2026` or `05-04`.
pub(super) fn is_of_date(word: &str) -> bool {
    word.split(['-', '/', '.', ',', ':']).all(|part| {
        part.bytes().all(|byte| byte.is_ascii_digit())
            || CALENDAR
                .split(' ')
                .any(|own| own.eq_ignore_ascii_case(part))
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_moment_is_found_with_all_that_belongs_to_it() {
        for (prose, found, seconds) in [
            (
                "[1970-01-02T00:00:01.5Z INFO]",
                "1970-01-02T00:00:01.5Z",
                86_401.5,
            ),
            (
                "1970/01/01 02:00:00 +02:00 [INF]",
                "1970/01/01 02:00:00 +02:00",
                0.0,
            ),
            (
                "1970-01-01 02:00:00 GMT+1 INFO",
                "1970-01-01 02:00:00 GMT+1",
                3_600.0,
            ),
            (
                "1970-01-01 00:00:00,250-1234-INFO",
                "1970-01-01 00:00:00,250",
                0.25,
            ),
            ("[04/May/2026:00:00:07 -0100]", "00:00:07 -0100", 3_607.0),
            (
                "raft.go:9 took 3:15 00:00:01:500 +12ms",
                "00:00:01:500",
                1.5,
            ),
            ("12:01AM INF", "12:01AM", 60.0),
            ("May 4, 2026 1:00:00 PM CEST", "1:00:00 PM", 46_800.0),
        ] {
            let (place, moment) = Moment::find(prose).expect(prose);
            assert_eq!((&prose[place], moment.ns as f64 / 1e9), (found, seconds));
        }
        assert_eq!(Moment::find("10.0.0.1:80:80 25:00:00 raft.go:12:34"), None);
        assert_eq!(Moment::parse("2026-05-04 10:00:00 CEST"), None);
    }

    #[test]
    fn a_date_is_read_as_humantime_reads_it() {
        for year in [1969, 1970, 2000, 2027, 2028, 2100, 9999] {
            for (month, day) in (0..14).flat_map(|month| (0..33).map(move |day| (month, day))) {
                let text = format!("{year}-{month:02}-{day:02}T00:00:00Z");
                let time = humantime::parse_rfc3339(&text).ok();
                let ns = time.and_then(|it| it.duration_since(std::time::UNIX_EPOCH).ok());
                assert_eq!(
                    Moment::parse(&text).map(|it| it.ns as u128),
                    ns.map(|it| it.as_nanos()),
                    "{text}"
                );
            }
        }
    }
}
