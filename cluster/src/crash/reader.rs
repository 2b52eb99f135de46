//! Finds the reports among the lines of a log.
//!
//! Few reports mark their end, and other threads keep logging while one is printed. So a report
//! takes in all lines until the next of its format begins, or until the log has moved on.

use std::collections::{BTreeMap, VecDeque};

use histories::envelope;

use super::formats::{self, FORMATS, Reach};
use super::{Crash, Fate, errors_in};

/// After this many ordinary lines, the program has outlived a report.
const ORDINARY_LINES_MAX: usize = 30;
/// How many lines a program may log while it shuts down because of an exception.
const SHUTDOWN_LINES_MAX: usize = 10;
const REPORT_LINES_MAX: usize = 200;
/// How many lines are kept of a cause in the middle of a longer report.
const CAUSE_LINES: usize = 20;
const LINE_CHARS_MAX: usize = 2_000;
/// How many lines before a report may give its cause.
const PREFACE_LINES: usize = 2;

/// Reads one log, line by line. `T` is whatever tells the time of a line.
#[derive(Debug, Default)]
pub struct Reader<T = u64> {
    /// The reports that may have more lines, by the index of their format.
    open: BTreeMap<usize, Draft<T>>,
    /// The latest lines that are not empty, with their envelopes.
    latest: VecDeque<String>,
}

#[derive(Debug, Default)]
struct Draft<T> {
    /// When its first line came.
    time: T,
    /// The lines before that.
    preface: Vec<String>,
    lines: Vec<String>,
    ordinary_lines: usize,
}

impl<T> Draft<T> {
    /// A long report loses its middle. Its end has Python's message, and shows whether the program
    /// went on.
    fn push(&mut self, line: &str) {
        self.ordinary_lines += usize::from(!formats::is_part_of_report(line));
        if self.lines.len() == REPORT_LINES_MAX {
            let middle = REPORT_LINES_MAX / 2;
            let dropped = match self.lines[middle].starts_with("Caused by: ") {
                true => middle - CAUSE_LINES..middle,
                false => middle..middle + 1,
            };
            self.lines.drain(dropped);
        }
        self.lines.push(line.chars().take(LINE_CHARS_MAX).collect());
    }
}

/// A report in a log.
#[derive(Debug)]
pub struct Report<T = u64> {
    /// What it says.
    pub crash: Crash,
    /// The time that was given with its first line.
    pub time: T,
    /// Its lines, and those that followed closely.
    pub lines: Vec<String>,
    pub(crate) reach: Reach,
    /// How many other lines were logged after it.
    lines_after: usize,
}

impl<T: Copy + Default> Reader<T> {
    /// Takes a line with its time. Returns the reports that are now complete, apart from
    /// exceptions that the program caught.
    pub fn push(&mut self, line: &str, time: T) -> Vec<Report<T>> {
        let printed = envelope::printed(line.trim_end());
        let lines = printed.split('\n');
        let complete =
            Vec::from_iter(lines.flat_map(|line| self.push_printed(line.trim_end(), time)));
        if !printed.trim().is_empty() {
            let is_full = self.latest.len() == PREFACE_LINES;
            let mut kept = self.latest.pop_front_if(|_| is_full).unwrap_or_default();
            line.trim_end().clone_into(&mut kept);
            self.latest.push_back(kept);
        }
        complete
    }

    fn push_printed(&mut self, line: &str, time: T) -> Vec<Report<T>> {
        let mut complete = Vec::new();
        for format in formats::beginning_with(line) {
            let draft = Draft {
                time,
                preface: self.latest.clone().into(),
                ..Draft::default()
            };
            complete.extend(self.open.insert(format, draft).map(|old| (format, old)));
        }
        complete.extend(self.open.extract_if(.., |_, draft| {
            draft.push(line);
            draft.ordinary_lines > ORDINARY_LINES_MAX
        }));
        parsed(complete).filter(Report::is_uncaught).collect()
    }

    /// Takes the end of the log, and returns the remaining reports like `push`.
    pub fn finish(&mut self) -> Vec<Report<T>> {
        let reports = parsed(std::mem::take(&mut self.open));
        reports.filter(Report::is_uncaught).collect()
    }
}

impl<T> Report<T> {
    /// Returns what it says of its thread, for a node that did not exit with it.
    pub fn fate(&self) -> Fate {
        match self.reach {
            Reach::Caught | Reach::Recovered => Fate::Recovered,
            Reach::Thread | Reach::Process => Fate::Died,
            Reach::AtExit | Reach::Warning | Reach::Unclear | Reach::Unwinding => Fate::Unseen,
        }
    }

    fn may_end_thread(&self) -> bool {
        matches!(self.reach, Reach::Unwinding | Reach::Thread)
    }

    fn is_uncaught(&self) -> bool {
        self.reach != Reach::Caught
    }

    /// Returns whether the program can have ended with it.
    fn may_be_fatal(&self) -> bool {
        match self.reach {
            Reach::Process | Reach::Thread | Reach::Unwinding => true,
            Reach::Caught | Reach::Warning | Reach::Recovered | Reach::Unclear => {
                self.lines_after == 0
            }
            Reach::AtExit => false,
        }
    }

    /// Returns whether it is a crash even with the status 0, which a wrapper script or a main thread
    /// can make of any other.
    pub(super) fn outweighs_success(&self) -> bool {
        self.reach == Reach::Process || self.may_end_thread() && self.lines_after == 0
    }
}

/// Returns the lines before a report that give its cause: a logger's entry with the same message and
/// the error in another field, as zap writes before it panics, what Go's runtime prints before it aborts,
/// or the exception that Python raised it from, or failed to start with.
fn cause_among(mut preface: Vec<String>, crash: &Crash) -> Vec<String> {
    let Some(last) = preface.last() else {
        return preface;
    };
    let is_failed_start =
        crash.message.starts_with("Fatal Python error: ") && preface[0].contains("<frozen ");
    if (crash.message.strip_prefix("panic: ")).is_some_and(|message| last.contains(message))
        || crash.message.starts_with("fatal error: ") && last.starts_with("runtime: ")
    {
        preface.drain(..preface.len() - 1);
    } else if !last.contains("exception was the direct cause") && !is_failed_start {
        preface.clear();
    }
    preface
}

fn parsed<T>(
    drafts: impl IntoIterator<Item = (usize, Draft<T>)>,
) -> impl Iterator<Item = Report<T>> {
    drafts.into_iter().filter_map(|(format, draft)| {
        let text = draft.lines.join("\n");
        let (mut crash, reach, rest) = FORMATS[format].parse(&text)?;
        let mut lines = cause_among(draft.preface, &crash);
        let errors = errors_in(&lines.join("\n"));
        if errors.is_subset(&crash.errors) {
            lines.clear();
        }
        crash.errors.extend(errors);
        lines.extend(draft.lines);
        // So far from the last frame, even an indented line is an ordinary one.
        let is_far = |distance| distance >= REPORT_LINES_MAX / 2;
        Some(Report {
            crash,
            reach,
            lines_after: (rest.lines().enumerate().skip(1))
                .filter(|(distance, line)| is_far(*distance) || !formats::is_part_of_report(line))
                .count(),
            time: draft.time,
            lines,
        })
    })
}

/// Returns the report with which a program's output ends, if there is one.
pub(crate) fn last_report<'a>(lines: impl Iterator<Item = &'a str>) -> Option<Report> {
    let is_sequel = |report: &Report| report.crash.is_sequel();
    let (mut reader, mut first_cause) = (Reader::default(), None);
    for (number, line) in (0..).zip(lines) {
        let earlier = reader.push(line, number).into_iter();
        let mut earlier = earlier.filter(Report::may_end_thread);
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

/// Returns the exception that a program may have caught, shortly before its output ends. Its
/// `time` is the index of its first line.
pub(crate) fn last_exception(lines: &[String]) -> Option<Report> {
    let mut reader = Reader::<u64>::default();
    for (number, line) in (0..).zip(lines) {
        reader.push(line, number);
    }
    parsed(reader.open)
        .filter(|report| {
            matches!(
                report.reach,
                Reach::Caught | Reach::Recovered | Reach::Unclear
            )
        })
        .filter(|report| report.lines_after <= SHUTDOWN_LINES_MAX)
        .max_by_key(|report| report.time)
}
