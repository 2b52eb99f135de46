//! Recognises the reports that runtimes and sanitizers print: panics, failed assertions, uncaught
//! exceptions, memory errors and data races.

mod formats;
mod reader;
#[cfg(test)]
mod tests;
pub mod threads;

use std::collections::BTreeSet;
use std::fmt;
use std::sync::LazyLock;

use faults::kinds::FaultError::{self, *};
use histories::envelope;
use regex::bytes::{RegexSet, RegexSetBuilder};
use serde::{Deserialize, Serialize};

pub use formats::{pattern_for, without_variables};
pub use reader::{Reader, Report};
pub(crate) use reader::{last_exception, last_report};

const ABORTED: i32 = 128 + 6;
/// How many lines before an abort or an exit may give its reason.
const LAST_WORDS_LINES: usize = 3;
const MESSAGE_CHARS_MAX: usize = 240;
/// How many lines are quoted from the beginning and from the end of a long report. Most runtimes
/// print the message first, and Python prints it last.
const QUOTED_LINES: (usize, usize) = (14, 6);

/// What a program reported, or the signal that ended it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Crash {
    /// Such as `panic: log has a gap`.
    pub message: String,
    /// The top frame that is not the runtime's, such as `raft.(*Log).apply (log.go:7)`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub frame: Option<String>,
    /// What went wrong.
    pub class: Class,
    /// The errors of faults that its report names.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub(crate) errors: BTreeSet<FaultError>,
}

/// What a report says of the thread that printed it, if the node did not exit with it.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Fate {
    /// The program caught the panic.
    Recovered,
    /// The report looks the same whether or not the program caught it, as that of a Rust panic does.
    #[default]
    Unseen,
    /// A thread or a process ended.
    Died,
}

/// What kind of thing went wrong.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Class {
    /// An invalid access or a corrupt heap. No program stops this way on purpose.
    MemoryError,
    /// It ran out of memory or disk space, which may be the machine's doing.
    Exhaustion,
    /// A data race, undefined behaviour or a leak.
    Warning,
    /// Any other panic, assertion, exception or signal.
    Stop,
}

impl Crash {
    /// Returns the crash of a program that exited with `code` after it wrote these lines. A signal
    /// has the code 128 + its number.
    pub(crate) fn of_exit(code: i32, last_lines: &[String]) -> Option<Self> {
        let signal = match code - 128 {
            4 => Some("SIGILL (illegal instruction)"),
            5 => Some("SIGTRAP (trap)"),
            6 => Some("SIGABRT (abort)"),
            // No memory error: this is how a mapped file reports an I/O error or a full disk.
            7 => Some("SIGBUS (bus error)"),
            8 => Some("SIGFPE (arithmetic error)"),
            11 => Some(formats::SIGSEGV),
            13 => Some("SIGPIPE (broken pipe)"),
            // SIGHUP, SIGINT, SIGKILL and SIGTERM come from outside, whatever it wrote before.
            1 | 2 | 9 | 15 => return None,
            _ => None,
        };
        // Many C programs have their own macro that prints a line and aborts.
        let mut last_words = last_lines.iter().rev().take(LAST_WORDS_LINES);
        let alarm = last_words.find(|line| code == ABORTED && formats::is_alarm(line));
        let by_signal = signal.map(|name| {
            let message = alarm.map_or(name.to_owned(), |line| format!("{name} after {line}"));
            Crash::new(&message, None, formats::class_of(&message))
        });
        let is_memory_error = |crash: &Crash| crash.class == Class::MemoryError;
        let reported = last_report(last_lines.iter().map(String::as_str))
            .filter(|report| code != 0 || report.outweighs_success())
            .map(|report| report.crash)
            .filter(|crash| is_memory_error(crash) || !by_signal.iter().any(is_memory_error));
        reported.or(by_signal)
    }

    /// Returns the exception, or else the error message, with which these lines end.
    pub(crate) fn last_error(lines: &[String]) -> Option<Self> {
        last_exception(lines)
            .map(|report| report.crash)
            .or_else(|| {
                let mut last_words = lines.iter().rev().take(LAST_WORDS_LINES);
                let error = last_words.find(|line| formats::is_error(line));
                // Some programs print a dump after their reason. Any error would say too little there.
                let line = error.or_else(|| lines.iter().rfind(|line| formats::is_alarm(line)))?;
                // The name of a month would make an old failure look new.
                let message = envelope::message(line);
                Some(Crash::new(&message, None, formats::class_of(&message)))
            })
    }

    fn new(message: &str, frame: Option<String>, class: Class) -> Self {
        // A secret that is cut in two would no longer be found.
        let message = basics::secrets::hide(message);
        let words = Vec::from_iter(message.split_whitespace());
        Crash {
            message: words.join(" ").chars().take(MESSAGE_CHARS_MAX).collect(),
            frame,
            class,
            errors: errors_in(&message),
        }
    }

    /// Returns the errors of faults that it names. Earlier releases stored only the message.
    pub fn named(&self) -> BTreeSet<FaultError> {
        &self.errors | &errors_in(&self.message)
    }

    /// Returns whether it only follows from the panic of another thread.
    pub fn is_sequel(&self) -> bool {
        formats::is_sequel(&self.message)
    }

    /// Returns the message and the frame, without what differs between two occurrences of one
    /// crash. Each number, address, id and absolute path of the message becomes `N`.
    pub fn identity(&self) -> String {
        let message = without_variables(&self.message);
        Crash {
            message,
            ..self.clone()
        }
        .to_string()
    }
}

impl fmt::Display for Crash {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.frame {
            Some(frame) => write!(f, "{}, at {frame}", self.message),
            None => f.write_str(&self.message),
        }
    }
}

/// Quotes log lines, each on a line of its own. The middle of a long report is left out, but for its
/// last errors: the report may be of something else than what ended the program.
pub fn quoted(lines: &[String]) -> String {
    let (first, last) = QUOTED_LINES;
    let middle = first..lines.len().saturating_sub(last);
    let errors = middle.clone().rev().filter(|at| {
        let line = &lines[*at];
        line.starts_with("Caused by: ")
            || formats::is_error(line) && !formats::is_part_of_report(line)
    });
    let errors = Vec::from_iter(errors.take(LAST_WORDS_LINES));
    let is_shown = |at: usize| !middle.contains(&at) || errors.contains(&at);
    let shown = lines
        .iter()
        .enumerate()
        .filter_map(|(at, line)| match is_shown(at) {
            true => Some(line.replace('\t', "    ")),
            false => is_shown(at - 1).then(|| "…".to_owned()),
        });
    shown.map(|line| format!("\n  | {line}")).collect()
}

/// How runtimes and libraries word the errors that faults cause.
#[rustfmt::skip]
const WORDINGS: [(&str, &[FaultError]); 9] = [
    (r"input/output error|\bi/o error|\bEIO\b|(?:errno|os error|error number)[ :=]*5\b", &[Io]),
    (r"no space left|ENOSPC|disk (?:is )?full|(?:not enough|insufficient|out of) (?:disk )?space|(?:errno|os error|error number)[ :=]*28\b", &[NoSpace]),
    (r"out.?of.?memory|insufficient memory|cannot allocate memory|memory allocation of|bad_alloc|\bMemoryError|ENOMEM|can't start new thread|pthread_create failed", &[NoMemory]),
    (r"too many open files|no file descriptors available|EMFILE|(?:errno|os error|error number|object file: error|runtime: \w+ failed with)[ :=]*24\b", &[NoDescriptors]),
    (r"no such host|name resolution|name or service not known|UnknownHost|gaierror|getaddrinfo|\bEAI_|server misbehaving|SERVFAIL|(?:cannot|could not|failed to|unable to) (?:resolve|look ?up|translate host)", &[NoName, Unreachable]),
    (r"connection (?:refused|reset|closed)|\bECONN|is unreachable|no route to host|timed out|i/o timeout|deadline exceeded|no leader", &[Unreachable]),
    (r"checksum|\bcrc|corrupt|damaged|truncated|malformed|unexpected ?(?:eof|end of)|bad magic|invalid database|no such file|ENOENT|FileNotFound", &[Damage]),
    (r"not writable", &[Io, NoSpace]),
    // A mapped file has no call that could fail. The JVM turns the signal into an error.
    (r"SIGBUS|bus error|fault occurred in an? (?:recent )?unsafe memory access", &[Io, NoSpace, Damage]),
];

/// Returns the errors that a text names.
pub fn errors_in(text: &str) -> BTreeSet<FaultError> {
    static ALL: LazyLock<RegexSet> = LazyLock::new(|| {
        let built = RegexSetBuilder::new(WORDINGS.map(|(wording, _)| wording))
            .unicode(false)
            .case_insensitive(true)
            .build();
        built.expect("the tests use each pattern")
    });
    let text = text.as_bytes();
    let matches = ALL.is_match(text).then(|| ALL.matches(text));
    let named = matches.into_iter().flatten().flat_map(|at| WORDINGS[at].1);
    named.copied().collect()
}
