//! Reads times exactly. Rounding could make two different times equal, and so hide a violation.

use std::time::{Duration, UNIX_EPOCH};

use basics::{Error, Result};

use super::names;
use super::outcomes::word_of;
use super::roles::Field;
use crate::value::Value;

/// A time in parts of its unit. It holds any 64-bit number with 18 decimals.
pub(super) type Time = i128;

const DECIMALS: i32 = 18;
pub(super) const UNIT: Time = 10_i128.pow(DECIMALS as u32);

/// A spreadsheet keeps this many digits of a number.
const SPREADSHEET_DIGITS: usize = 15;

/// A spreadsheet shows numbers with this many digits or more as `1.7E+18`.
const ABRIDGED_DIGITS: i32 = 12;

const AS_TEXT: &str = "use the file as it was recorded, or import the column as text";

/// What a time counts from.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Kind {
    Number,
    Seconds,
    Date,
    DateWithoutZone,
}

/// Reads the times of a history, and remembers how they were written.
#[derive(Debug, Default)]
pub(super) struct Clock {
    pub kind: Option<Kind>,
    pub has_fractions: bool,
    /// The most and the fewest digits of a whole number in a table, without and with final zeros.
    significant_max: usize,
    digits_min: Option<usize>,
    /// Whether a table has a date without its `T` and zone, as Python and spreadsheets write it.
    has_local_dates: bool,
    /// What the current table shows of its decimal mark.
    marks: Marks,
}

#[derive(Debug, Default)]
struct Marks {
    mark: Option<char>,
    has_whole_numbers: bool,
    has_decimals: bool,
    /// A number such as `1,234`, with its line.
    doubtful: Option<(String, u32)>,
}

/// A decimal number, as it was written.
struct Decimal<'a> {
    is_negative: bool,
    whole: &'a str,
    mark: Option<char>,
    fraction: &'a str,
    exponent: i32,
}

impl<'a> Decimal<'a> {
    fn parse(text: &'a str) -> Option<Self> {
        let (number, exponent) = text.split_once(['e', 'E']).unwrap_or((text, "0"));
        let digits = number.strip_prefix(['-', '+']).unwrap_or(number);
        let (whole, fraction) = digits.split_once(['.', ',']).unwrap_or((digits, ""));
        let all = || whole.bytes().chain(fraction.bytes());
        (all().count() > 0 && all().all(|it| it.is_ascii_digit())).then_some(())?;
        Some(Decimal {
            is_negative: number.starts_with('-'),
            whole,
            mark: digits[whole.len()..].chars().next(),
            fraction,
            exponent: exponent.parse::<i16>().ok()?.into(),
        })
    }

    /// Returns `None` if it is too large. Cutting off the last decimals never reverses an order.
    fn time(&self) -> Option<Time> {
        let kept = i64::from(self.exponent + DECIMALS) + self.whole.len() as i64;
        let digits = self.whole.bytes().chain(self.fraction.bytes());
        let digits = digits.chain(std::iter::repeat(b'0'));
        let mut digits = digits.take(usize::try_from(kept).unwrap_or(0));
        let time = digits.try_fold(0, |time: Time, digit| {
            time.checked_mul(10)?.checked_add((digit - b'0').into())
        });
        let time = time.filter(|it| *it < Time::MAX / 2)?;
        Some(if self.is_negative { -time } else { time })
    }
}

/// Fails for a number that a spreadsheet has cut short, such as `1.7E+18`.
pub(super) fn require_unabridged(text: &str) -> Result<()> {
    let is_abridged = |number: Decimal<'_>| {
        let digits = number.whole.len() + number.fraction.len();
        number.exponent + 1 >= ABRIDGED_DIGITS && digits <= SPREADSHEET_DIGITS
    };
    match text.contains("E+") || text.contains("e+") {
        true if Decimal::parse(text).is_some_and(is_abridged) => Err(Error::usage(format!(
            "{text} has lost digits, as when a spreadsheet saves a long number"
        ))
        .with_hint(AS_TEXT)),
        _ => Ok(()),
    }
}

/// Returns true for the times that harnesses give to an operation that never returned.
pub(super) fn is_endless(value: &Value) -> bool {
    const ENDS: &str = "9223372036854775807 18446744073709551615 9223372036854776000 \
                        9.223372036854776e+18 inf +inf infinity";
    match value {
        Value::Int(time) => *time == i64::MAX,
        Value::Text(text) => ENDS.split(' ').any(|end| end.eq_ignore_ascii_case(text)),
        _ => false,
    }
}

/// Returns true if a field has no time, as Go's `time.Time` that was never set.
pub(super) fn is_unset(value: &Value) -> bool {
    let is_zero = |text: &str| text.is_empty() || text.starts_with("0001-01-01T00:00:00");
    value.is_nil() || value.as_text().is_some_and(is_zero)
}

/// Reads a map of seconds and nanoseconds, as Rust's `Duration` and `SystemTime` and Protobuf's
/// `Timestamp` are written.
pub(super) fn of_parts(value: &Value) -> Option<Time> {
    let parts = names::members(value).map(|(name, number)| {
        let unit = match name.trim_end_matches("_since_epoch") {
            "secs" | "seconds" => UNIT,
            "nanos" => UNIT / 1_000_000_000,
            _ => return None,
        };
        Some(Time::from(u32::try_from(number.as_int()?).ok()?) * unit)
    });
    parts.reduce(|sum, part| Some(sum? + part?))?
}

impl Clock {
    /// Reads the time in a field. `line` is given for a table.
    pub fn read(&mut self, field: Field<'_>, line: Option<u32>) -> Result<Time> {
        let (time, kind) = match (field.value, line) {
            (Value::Int(number), None) => (Time::from(*number) * UNIT, Kind::Number),
            (value, _) => {
                let text = word_of(value);
                let read = self.number(&text, line).map(|time| (time, Kind::Number));
                read.or_else(|| self.date(&text, line.is_some()))
                    .or_else(|| Some((of_parts(value)?, Kind::Seconds)))
                    .ok_or_else(|| unreadable(field, &text))?
            }
        };
        match *self.kind.get_or_insert(kind) == kind {
            true => Ok(time),
            false => Err(Error::usage(format!(
                "{field} is {}, which cannot be compared with the earlier times: all must be \
                 numbers, or all dates with a zone",
                field.value
            ))),
        }
    }

    /// Reads a value that may or may not be a time.
    pub fn parse(&mut self, value: &Value) -> Option<Time> {
        let text = word_of(value);
        self.number(&text, None)
            .or_else(|| Some(date(&text)?.0))
            .or_else(|| of_parts(value))
    }

    fn date(&mut self, text: &str, is_in_table: bool) -> Option<(Time, Kind)> {
        let (time, kind) = date(text)?;
        self.has_fractions |= time % UNIT != 0;
        self.has_local_dates |= is_in_table && kind == Kind::DateWithoutZone && !text.contains('T');
        Some((time, kind))
    }

    fn number(&mut self, text: &str, line: Option<u32>) -> Option<Time> {
        let number = Decimal::parse(text)?;
        let time = number.time()?;
        self.has_fractions |= time % UNIT != 0;
        let Some(line) = line else {
            return Some(time).filter(|_| number.mark != Some(','));
        };
        let (marks, digits) = (&mut self.marks, number.whole.len());
        let significant = number.whole.trim_end_matches('0').len();
        self.significant_max = self.significant_max.max(significant);
        self.digits_min = Some(self.digits_min.map_or(digits, |it| it.min(digits)));
        match number.mark {
            None => marks.has_whole_numbers = true,
            Some(mark) if *marks.mark.get_or_insert(mark) != mark => return None,
            Some(_)
                if digits <= 3 && number.fraction.len() == 3 && !number.whole.starts_with('0') =>
            {
                marks
                    .doubtful
                    .get_or_insert_with(|| (text.to_owned(), line));
            }
            Some(_) => marks.has_decimals = true,
        }
        Some(time)
    }

    /// Ends a file. Fails, with a line, if its order of times depends on what `1,234` means.
    pub fn end_file(&mut self) -> Result<(), (u32, String)> {
        let marks = std::mem::take(&mut self.marks);
        match marks.doubtful {
            Some((text, line)) if marks.has_whole_numbers && !marks.has_decimals => Err((
                line,
                format!(
                    "the time {text} may have decimals or a separator of thousands (hint: save all \
                     times without separators, and with the same number of decimals)"
                ),
            )),
            _ => Ok(()),
        }
    }

    /// Returns why equal times cannot be trusted, if a spreadsheet seems to have rounded them.
    pub fn rounding(&self, are_all_equal: bool) -> Option<String> {
        if self.has_local_dates && !self.has_fractions {
            return Some(format!(
                "every time is a local date without decimals, as a spreadsheet saves it, so the \
                 order of equal times is lost (hint: {AS_TEXT})"
            ));
        }
        let are_long = self.digits_min? > SPREADSHEET_DIGITS;
        // A clock of milliseconds also ends in zeros, but has only 13 digits before them.
        let digits = self.significant_max;
        let is_cut = digits <= SPREADSHEET_DIGITS && (digits > 13 || are_all_equal);
        (are_long && is_cut).then(|| {
            format!(
                "every time has only zeros after its {SPREADSHEET_DIGITS}th digit, as when a \
                 spreadsheet rounds long numbers, so the order of equal times is lost (hint: {AS_TEXT})"
            )
        })
    }
}

/// Reads a date. One without a zone is taken to be in UTC.
pub(crate) fn since_1970(text: &str) -> Option<Duration> {
    let ns = date(text)?.0 / (UNIT / 1_000_000_000);
    Some(Duration::from_nanos(ns.try_into().ok()?))
}

/// Reads a date in seconds, as RFC 3339, Python or Go write it.
fn date(text: &str) -> Option<(Time, Kind)> {
    let clock_begins = "2026-01-01T".len();
    let end = text.get(clock_begins..)?.find(['Z', 'z', '+', '-']);
    let (local, zone) = text.split_at(end.map_or(text.len(), |end| clock_begins + end));
    let offset_s = match zone {
        "" | "Z" | "z" => 0,
        _ => {
            let digits = zone[1..].split(' ').next()?.replacen(':', "", 1);
            let number = Time::from(digits.parse::<u16>().ok()?);
            let minutes = match digits.len() {
                2 => number * 60,
                4 => number / 100 * 60 + number % 100,
                _ => return None,
            };
            minutes * if zone.starts_with('-') { -60 } else { 60 }
        }
    };
    let local = local.trim_end().replace(',', ".").replace('t', "T");
    let since = humantime::parse_rfc3339_weak(&local)
        .ok()?
        .duration_since(UNIX_EPOCH)
        .ok()?;
    let time = since.as_nanos() as Time * (UNIT / 1_000_000_000) - offset_s * UNIT;
    Some((
        time,
        if zone.is_empty() {
            Kind::DateWithoutZone
        } else {
            Kind::Date
        },
    ))
}

fn unreadable(field: Field<'_>, text: &str) -> Error {
    let has_digits = text.starts_with(|it: char| it.is_ascii_digit());
    let is_grouped = text
        .chars()
        .all(|it| it.is_ascii_digit() || ".,' \u{a0}\u{202f}’".contains(it));
    let (cause, hint) = match has_digits {
        true if is_grouped => (
            "it has separators of thousands, or is too long",
            "save the times as plain numbers",
        ),
        true if text.contains([':', '/']) => (
            "it is a local date or time, as a spreadsheet saves them, and may have lost its zone \
             and decimals",
            AS_TEXT,
        ),
        _ => (
            "expected a number, or a date such as 2026-03-02T09:00:00.123Z",
            "--field call=NAME and --field return=NAME name the times, and --field time=NAME that \
             of an event; --no-return WORD if it stands for no return",
        ),
    };
    Error::usage(format!(
        "{field} is {text:?}, which is not an exact time: {cause}"
    ))
    .with_hint(format!(
        "{hint}; for events in order, --field time= leaves the times out"
    ))
}
