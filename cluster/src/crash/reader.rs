//! Finds the reports among the lines of a log.
//!
//! Few reports mark their end, and other threads keep logging while one is printed. So a report
//! takes in all lines until the next of its format begins, or until the log has moved on.

use std::collections::BTreeMap;

use super::Crash;
use super::formats::{self, FORMATS, Reach};

/// After this many ordinary lines, the program has outlived a report.
const ORDINARY_LINES_MAX: usize = 30;
/// How many lines a program may log while it shuts down because of an exception.
const SHUTDOWN_LINES_MAX: usize = 10;
const REPORT_LINES_MAX: usize = 200;
const LINE_CHARS_MAX: usize = 2_000;

/// Reads one log, line by line.
#[derive(Debug, Default)]
pub struct Reader {
    /// The reports that may have more lines, by the index of their format.
    open: BTreeMap<usize, Draft>,
}

#[derive(Debug, Default)]
struct Draft {
    /// When its first line came.
    time: u64,
    lines: Vec<String>,
    ordinary_lines: usize,
}

/// A report in a log.
#[derive(Debug)]
#[non_exhaustive]
pub struct Report {
    /// What it says.
    pub crash: Crash,
    /// The time that was given with its first line.
    pub time: u64,
    /// Its lines, and those that followed closely.
    pub lines: Vec<String>,
    pub(crate) reach: Reach,
    /// How many other lines were logged after it.
    lines_after: usize,
}

impl Reader {
    /// Takes a line with its time, in any unit. Returns the reports that are now complete, apart from
    /// exceptions that the program caught.
    pub fn push(&mut self, line: &str, time: u64) -> Vec<Report> {
        let line = formats::without_colours(line.trim_end());
        let mut complete = Vec::new();
        for format in formats::beginning_with(&line) {
            let draft = Draft {
                time,
                ..Draft::default()
            };
            complete.extend(self.open.insert(format, draft).map(|old| (format, old)));
        }
        complete.extend(self.open.extract_if(.., |format, draft| {
            let is_full = draft.lines.len() == REPORT_LINES_MAX;
            draft.ordinary_lines += usize::from(!formats::is_part_of_report(&line));
            if !is_full {
                draft
                    .lines
                    .push(line.chars().take(LINE_CHARS_MAX).collect());
            }
            // A dying Go program may list thousands of goroutines.
            let may_go_on = FORMATS[*format].reach == Reach::Process;
            draft.ordinary_lines > ORDINARY_LINES_MAX || is_full && !may_go_on
        }));
        parsed(complete).filter(Report::is_uncaught).collect()
    }

    /// Takes the end of the log, and returns the remaining reports like `push`.
    pub fn finish(&mut self) -> Vec<Report> {
        let reports = parsed(std::mem::take(&mut self.open));
        reports.filter(Report::is_uncaught).collect()
    }
}

impl Report {
    fn is_uncaught(&self) -> bool {
        self.reach != Reach::Caught
    }

    /// Returns whether the program can have ended with it.
    fn may_be_fatal(&self) -> bool {
        match self.reach {
            Reach::Process | Reach::Thread => true,
            Reach::Caught | Reach::Warning => self.lines_after == 0,
            Reach::AtExit => false,
        }
    }
}

fn parsed(drafts: impl IntoIterator<Item = (usize, Draft)>) -> impl Iterator<Item = Report> {
    drafts.into_iter().filter_map(|(format, draft)| {
        let text = draft.lines.join("\n");
        let (crash, reach, rest) = FORMATS[format].parse(&text)?;
        Some(Report {
            crash,
            reach,
            lines_after: (rest.lines().skip(1))
                .filter(|line| !formats::is_part_of_report(line))
                .count(),
            time: draft.time,
            lines: draft.lines,
        })
    })
}

/// Returns the report with which a program's output ends, if there is one.
pub(crate) fn last_report<'a>(lines: impl Iterator<Item = &'a str>) -> Option<Report> {
    let is_sequel = |report: &Report| formats::is_sequel(&report.crash.message);
    let (mut reader, mut first_cause) = (Reader::default(), None);
    for (number, line) in (0..).zip(lines) {
        let earlier = reader.push(line, number).into_iter();
        let mut earlier = earlier.filter(|report| report.reach == Reach::Thread);
        first_cause = earlier.find(|report| !is_sequel(report)).or(first_cause);
    }
    // Of two, the later is a signal handler's account of the earlier.
    let last = parsed(reader.open)
        .filter(Report::may_be_fatal)
        .max_by_key(|report| (report.reach, std::cmp::Reverse(report.time)))?;
    Some(match first_cause.filter(|_| is_sequel(&last)) {
        Some(mut cause) => {
            // Without the line that closed it, its lines alone end with this report.
            cause
                .lines
                .pop_if(|line| !formats::is_part_of_report(line) && cause.lines_after > 0);
            cause
        }
        None => last,
    })
}

/// Returns the exception that a program caught and logged shortly before its output ends. Its
/// `time` is the index of its first line.
pub(crate) fn last_exception(lines: &[String]) -> Option<Report> {
    let mut reader = Reader::default();
    for (number, line) in (0..).zip(lines) {
        reader.push(line, number);
    }
    parsed(reader.open)
        .filter(|report| !report.is_uncaught() && report.lines_after <= SHUTDOWN_LINES_MAX)
        .max_by_key(|report| report.time)
}
