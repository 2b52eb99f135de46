//! Reads times exactly. Rounding could make two different times equal, and so hide a violation.

use basics::{Error, Result};

use super::columns::Cell;
use super::names;
use super::outcomes::word_of;
use crate::envelope::moment::{Form, HOUR_NS, Moment};
use crate::envelope::{DATE, ZONE, is_zone};
use crate::value::Value;

/// A time in parts of its unit. It holds any 64-bit number with 18 decimals.
pub(super) type Time = i128;

const DECIMALS: i32 = 18;
pub(super) const UNIT: Time = 10_i128.pow(DECIMALS as u32);
const NANOSECOND: Time = UNIT / 1_000_000_000;

/// A spreadsheet keeps this many digits of a number.
const SPREADSHEET_DIGITS: usize = 15;

/// A spreadsheet shows numbers with this many digits or more as `1.7E+18`.
const ABRIDGED_DIGITS: i32 = 12;

/// Times without a date that lie further apart may be of different days, or of a clock of 12 hours.
const UNDATED_SPAN_MAX: Time = 6 * HOUR_NS * NANOSECOND;

const AS_TEXT: &str = "use the file as it was recorded, or import the column as text";

/// What a time counts from.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Kind {
    Number,
    Seconds,
    Moment(Form),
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
    /// The earliest and the latest time without a date.
    undated: Option<[Time; 2]>,
    /// What the first row has beside its time, in fields for the zone and the date.
    setting: Option<[Value; 2]>,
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
        // Spares dates the slower searches.
        (!text.contains(':')).then_some(())?;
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
        let (mut time, mut left) = (0_u128, u32::try_from(kept).unwrap_or(0));
        let digits = self.whole.bytes().chain(self.fraction.bytes());
        for digit in digits.take(left as usize) {
            time = time.checked_mul(10)?.checked_add((digit - b'0').into())?;
            left -= 1;
        }
        let time = Time::try_from(time.checked_mul(10_u128.checked_pow(left)?)?).ok();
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
    pub(crate) fn read(&mut self, field: Cell<'_>, line: Option<u32>) -> Result<Time> {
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
                 numbers, or all dates with a zone (hint: for events in order, --field time=)",
                field.value
            ))),
        }
    }

    /// Reads a value that may or may not be a time.
    pub(crate) fn parse(&mut self, value: &Value) -> Option<Time> {
        let text = word_of(value);
        self.number(&text, None)
            .or_else(|| Some(Moment::parse(&text)?.ns * NANOSECOND))
            .or_else(|| of_parts(value))
    }

    fn date(&mut self, text: &str, is_in_table: bool) -> Option<(Time, Kind)> {
        let Moment { ns, form } = Moment::parse(text)?;
        let time = ns * NANOSECOND;
        self.has_fractions = self.has_fractions || time % UNIT != 0;
        self.has_local_dates |= is_in_table && !form.has_zone && !text.contains('T');
        if !form.has_date {
            let [first, last] = self.undated.unwrap_or([time; 2]);
            self.undated = Some([first.min(time), last.max(time)]);
        }
        // A spreadsheet may have cut a date down to its minutes, or to its time of day.
        let is_whole = || form.has_date && text.matches(':').nth(1).is_some();
        (!is_in_table || is_whole()).then_some((time, Kind::Moment(form)))
    }

    /// Returns what the times say of their date and zone, unless they are numbers.
    pub(crate) fn form(&self) -> Option<Form> {
        match self.kind? {
            Kind::Moment(form) => Some(form),
            _ => None,
        }
    }

    /// Fails if the times so far leave out a zone or a date that may not be the same for all.
    /// `is_named` says that the user has chosen them.
    pub(crate) fn require_one_setting(
        &mut self,
        [zone, date]: [Option<Cell<'_>>; 2],
        is_named: bool,
    ) -> Result<()> {
        let Some(form) = self.form().filter(|it| !it.has_zone || !it.has_date) else {
            return Ok(());
        };
        let zone = zone.filter(|it| !form.has_zone && is_zone(&it.column.name, &word_of(it.value)));
        let date = date.filter(|_| !form.has_date);
        let setting = [zone, date].map(|field| field.map_or(&Value::Nil, |it| it.value));
        let first = self
            .setting
            .get_or_insert_with(|| setting.map(Value::clone));
        if let Some(at) = (0..2).find(|at| first[*at] != *setting[*at]) {
            let (what, here, first) = ([ZONE, DATE][at], setting[at], &first[at]);
            let name = [zone, date][at].map_or(what, |field| &field.column.name);
            return Err(Error::usage(format!(
                "the {what} is {here} here and {first} at first, so the times cannot be compared"
            ))
            .with_hint(format!(
                "log times such as 2026-03-02T09:00:00.123+01:00; --field ignore={name} compares \
                 them as they are; --field time= if the order of the file counts"
            )));
        }
        match self.undated {
            Some([first, last]) if last - first > UNDATED_SPAN_MAX && !is_named => Err(Error::usage(
                "the times have no date and lie hours apart, so they may be of different days",
            )
            .with_hint(
                "log the date; --field time=NAME if they are of one day, where a prefix has the \
                 name timestamp; --field time= if the order of the file counts",
            )),
            _ => Ok(()),
        }
    }

    fn number(&mut self, text: &str, line: Option<u32>) -> Option<Time> {
        let number = Decimal::parse(text)?;
        let time = number.time()?;
        let is_whole = number.mark.is_none() && number.exponent == 0;
        self.has_fractions = self.has_fractions || !is_whole && time % UNIT != 0;
        let Some(line) = line else {
            return (number.mark != Some(',')).then_some(time);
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
    pub(crate) fn end_file(&mut self) -> Result<(), (u32, String)> {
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
    pub(crate) fn rounding(&self, are_all_equal: bool) -> Option<String> {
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

fn unreadable(field: Cell<'_>, text: &str) -> Error {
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
