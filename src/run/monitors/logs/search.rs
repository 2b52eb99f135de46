//! Searches one log for the failures that the system's definition names, and passes its lines on.

use std::fs::File;
use std::io::{self, BufRead, BufReader, Read, Seek, SeekFrom};
use std::path::Path;
use std::sync::Arc;
use std::time::Instant;

use cluster::crash::errors_in;
use faults::Name;
use systems::definition::Definition;

use super::crashes::CrashReports;
use super::errors::Errors;
use super::events::Follower;
use super::{Excuses, LINE_CHARS_MAX};
use crate::notes::incidents::{AfterFaults, LogFailures, LoggedFailure};

/// How many different failures of one log are listed, after the same faults.
const LISTED_MAX: usize = 20;
/// A longer line is searched in pieces.
const LINE_BYTES_MAX: u64 = 64 * 1024;

/// What the lines of a log are.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub(super) enum Content {
    #[default]
    Text,
    Sdk,
    RaftTrace,
}

/// A search that can resume as the log grows.
#[derive(Default)]
pub(super) struct Search {
    /// The log's display name, such as `n1/stderr.log`.
    pub name: String,
    /// None if there are no failures to search for.
    definition: Option<Arc<Definition>>,
    feed: Option<Feed>,
    /// `None` unless it is a node's log.
    pub crashes: Option<CrashReports>,
    /// Likewise.
    pub errors: Option<Errors>,
    pub content: Content,
    offset: u64,
    /// The number of complete lines before the offset.
    lines: u64,
    failures: Failures,
    /// Why a part of the log was not searched.
    unread: Option<String>,
}

/// Where the lines of a log go.
struct Feed {
    follower: Arc<Follower>,
    node: Name,
    /// When the run began.
    begun: Instant,
    /// The lines after the offset were written after this.
    since: Instant,
}

impl Search {
    pub(crate) fn new(name: String, definition: Option<Arc<Definition>>) -> Self {
        Search {
            name,
            definition: definition.filter(|it| !it.logs.failures.is_empty()),
            ..Search::default()
        }
    }

    /// Like `new`, and also looks for the crashes and errors of this node.
    pub(crate) fn of_node(name: String, definition: Option<Arc<Definition>>, node: &str) -> Self {
        Search {
            crashes: Some(CrashReports::new(node, definition.clone())),
            errors: Some(Errors::new(node, &name)),
            ..Search::new(name, definition)
        }
    }

    /// Also passes the lines to `follower`, as those that `node` wrote after `begun`.
    pub(crate) fn feeding(mut self, follower: &Arc<Follower>, node: &str, begun: Instant) -> Self {
        self.feed = (self.content != Content::Text || follower.is_needed()).then(|| Feed {
            follower: follower.clone(),
            node: node.into(),
            begun,
            since: begun,
        });
        self
    }

    /// Leaves out what the log held before the run.
    pub(crate) fn begin_at(&mut self, offset: u64) {
        self.offset = offset;
    }

    pub(crate) fn offset(&self) -> u64 {
        self.offset
    }

    /// Notes that the log had this length at `now` or later.
    pub(crate) fn had_length(&mut self, length: u64, now: Instant) {
        if let Some(feed) = self.feed.as_mut().filter(|_| self.offset >= length) {
            feed.since = now;
        }
    }

    /// Returns why a part of the log was not searched.
    pub(crate) fn unread(&self) -> Option<String> {
        Some(format!("{}: {}", self.name, self.unread.as_ref()?))
    }

    /// Notes why a part of the log is missing.
    pub(crate) fn miss(&mut self, error: &io::Error) {
        self.lose_trace("the file cannot be read");
        self.unread = Some(error.to_string());
    }

    fn lose_trace(&self, why: &'static str) {
        if let Some(feed) = self
            .feed
            .as_ref()
            .filter(|_| self.content == Content::RaftTrace)
        {
            feed.follower.read_trace(&feed.node, Err(why), feed.since);
        }
    }

    /// Starts at the beginning again, and keeps the failures found.
    pub(crate) fn rewind(&mut self) {
        self.lose_trace("the node has emptied or replaced the file (hint: open it for appending)");
        (self.offset, self.lines) = (0, 0);
        // What is left may be old.
        if let Some(feed) = &mut self.feed {
            feed.since = feed.begun;
        }
    }

    /// Skips to `offset`, and notes any part left unsearched.
    pub(crate) fn skip_to(&mut self, offset: u64) {
        if self.offset < offset {
            self.offset = offset;
            let why = "it grew faster than it could be searched (hint: a higher --log-limit)";
            self.lose_trace(why);
            self.unread = Some(why.to_owned());
        }
    }

    /// Searches ahead in a log that may vanish. A lasting error shows in the last [`Search::read`].
    pub(crate) fn try_read(&mut self, path: &Path, end: u64, excuses: &Excuses) {
        let _ = self.read_lines(path, end, excuses);
    }

    /// Searches the lines that begin before `end`. An unfinished line waits for `u64::MAX`.
    pub(crate) fn read(&mut self, path: &Path, end: u64, excuses: &Excuses) {
        if let Err(error) = self.read_lines(path, end, excuses) {
            self.miss(&error);
        }
    }

    fn read_lines(&mut self, path: &Path, end: u64, excuses: &Excuses) -> io::Result<()> {
        if self.definition.is_none() && self.feed.is_none() && self.crashes.is_none() {
            return Ok(());
        }
        let now = Instant::now();
        let (mut reader, mut bytes) = (BufReader::new(File::open(path)?), Vec::new());
        reader.seek(SeekFrom::Start(self.offset))?;
        let line_bytes_max = match self.content {
            Content::Sdk => cluster::sdk::LINE_BYTES_MAX as u64 + 1,
            Content::RaftTrace => checkers::raft::LINE_BYTES_MAX as u64 + 1,
            Content::Text => LINE_BYTES_MAX,
        };
        while self.offset < end
            && (&mut reader)
                .take(line_bytes_max)
                .read_until(b'\n', &mut bytes)?
                > 0
        {
            let is_whole = bytes.ends_with(b"\n") || bytes.len() as u64 == line_bytes_max;
            if !is_whole && end < u64::MAX {
                break;
            }
            let line = String::from_utf8_lossy(&bytes);
            let text = || line.trim().chars().take(LINE_CHARS_MAX).collect::<String>();
            // A line without its end may stop in the middle of a term.
            if let Some(feed) = self
                .feed
                .as_ref()
                .filter(|_| line.ends_with('\n') || self.content == Content::RaftTrace)
            {
                let line = line.trim_end_matches(['\r', '\n']);
                match self.content {
                    Content::Sdk => feed.follower.read_sdk(&feed.node, line),
                    Content::RaftTrace => {
                        feed.follower.read_trace(&feed.node, Ok(line), feed.since)
                    }
                    Content::Text => feed.follower.read(&feed.node, line, feed.since),
                }
            }
            if let Some(crashes) = &mut self.crashes {
                crashes.read(&line, path, self.offset, now, excuses);
            }
            if let Some(errors) = &mut self.errors {
                errors.read(&line, self.lines + 1, now);
            }
            if (self.definition.as_ref()).is_some_and(|it| it.logs.is_failure(&line)) {
                let faults = excuses.faults_at(path, self.offset);
                let node = self.crashes.as_ref().filter(|_| !faults.is_empty());
                let after = node.map(|reports| AfterFaults {
                    node: reports.node.clone(),
                    faults,
                    line: text(),
                    errors: errors_in(&line),
                });
                self.failures
                    .add(&format!("{}:{}", self.name, self.lines + 1), &text(), after);
            } else if self.failures.awaits_context {
                self.failures.add_context(&text());
            }
            self.offset += bytes.len() as u64;
            self.lines += u64::from(bytes.ends_with(b"\n"));
            bytes.clear();
        }
        Ok(())
    }

    /// Returns the note for these searches, or `None` if they had no patterns.
    pub(crate) fn to_note<'a>(all: impl Iterator<Item = &'a Search>) -> Option<LogFailures> {
        let all: Vec<&Search> = all.filter(|it| it.definition.is_some()).collect();
        all.first()?;
        let count = all.iter().map(|it| it.failures.blamed).sum();
        let lines = all
            .iter()
            .flat_map(|it| &it.failures.all)
            .map(|it| LoggedFailure {
                text: it.text.clone(),
                count: it.count,
                after: it.after.clone(),
                under: None,
            });
        let unread = all.iter().filter_map(|it| it.unread());
        Some(LogFailures {
            count: Some(count),
            lines: lines.collect(),
            unread: unread.collect(),
        })
    }
}

/// A group of similar logged failures.
#[derive(Debug, Clone, PartialEq, Eq)]
struct Failure {
    /// The first one's location, its line, and the next line, which often has a panic's message.
    text: String,
    /// The grouping key: the line without digits, and the faults that had hit its process.
    key: (String, Vec<u64>),
    after: Option<AfterFaults>,
    count: u64,
}

/// The failures of one log, grouped by similarity.
#[derive(Debug, Default)]
struct Failures {
    all: Vec<Failure>,
    /// How many came after no fault, or found no room in the list.
    blamed: u64,
    /// Whether the previous line started a new group.
    awaits_context: bool,
}

impl Failures {
    /// Adds a line that matches a failure pattern.
    fn add(&mut self, place: &str, line: &str, after: Option<AfterFaults>) {
        let faults = Vec::from_iter(after.iter().flat_map(|it| it.faults.clone()));
        let key = (line.replace(|c: char| c.is_ascii_digit(), ""), faults);
        let group = self.all.iter().position(|failure| failure.key == key);
        let alike = (self.all.iter()).filter(|failure| failure.key.1 == key.1);
        self.awaits_context = group.is_none() && alike.count() < LISTED_MAX;
        self.blamed += u64::from(after.is_none() || group.is_none() && !self.awaits_context);
        if let Some(at) = group {
            self.all[at].count += 1;
        } else if self.awaits_context {
            self.all.push(Failure {
                text: format!("{place}: {line}"),
                key,
                after,
                count: 1,
            });
        }
    }

    /// Appends a non-matching line to the group that the previous line started, if any.
    fn add_context(&mut self, line: &str) {
        if let (true, Some(last)) = (self.awaits_context && !line.is_empty(), self.all.last_mut()) {
            // A Rust panic has its message on the next line.
            if let Some(after) = last.after.as_mut().filter(|it| it.line.ends_with(':')) {
                after.errors.extend(errors_in(line));
            }
            last.text.push_str(" | ");
            last.text.push_str(line);
        }
        self.awaits_context = false;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn similar_failures_are_grouped_with_their_next_line() {
        let mut failures = Failures::default();
        failures.add("log:1", "thread 7 panicked", None);
        failures.add_context("the log has a gap");
        failures.add_context("stack backtrace:");
        failures.add("log:9", "thread 8 panicked", None);
        failures.add_context("the log has a gap");
        let after = AfterFaults {
            node: "n1".into(),
            faults: vec![1],
            line: "thread 9 panicked:".into(),
            errors: [].into(),
        };
        failures.add("log:12", "thread 9 panicked", Some(after));
        failures.add_context("EIO");
        assert_eq!(failures.blamed, 2);
        assert_eq!(
            failures.all[1].after.as_ref().unwrap().errors,
            errors_in("EIO")
        );
        let groups: Vec<(&str, u64)> = failures
            .all
            .iter()
            .map(|it| (&*it.text, it.count))
            .collect();
        assert_eq!(
            groups,
            [
                ("log:1: thread 7 panicked | the log has a gap", 2),
                ("log:12: thread 9 panicked | EIO", 1)
            ]
        );
    }

    #[test]
    fn a_search_resumes_and_counts_a_long_line_once() {
        let file = tempfile::NamedTempFile::new().unwrap();
        let long = "x".repeat(LINE_BYTES_MAX as usize + 5);
        std::fs::write(&file, format!("one\n{long}\npanic: a gap\nwhy")).unwrap();
        let definition = include_str!("../../../../systems/raft-kv.toml").to_owned()
            + "[logs]\nfailures = ['^panic: ']";
        let mut search = Search::new("log".to_owned(), Some(toml::from_str(&definition).unwrap()));
        search.read(file.path(), 5, &Excuses::default());
        assert_eq!(
            (search.offset, search.failures.blamed),
            (4 + LINE_BYTES_MAX, 0)
        );
        search.read(file.path(), u64::MAX, &Excuses::default());
        assert_eq!(search.failures.all[0].text, "log:3: panic: a gap | why");
    }
}
