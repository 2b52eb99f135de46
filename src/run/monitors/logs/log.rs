//! One log: how it grows, and what is dropped of it.

use std::fs;
use std::io;
use std::ops::Range;
use std::os::unix::fs::MetadataExt;
use std::path::PathBuf;
use std::time::{Duration, Instant};

use cluster::sdk::Collector;

use super::Excuses;
use super::changes::Changes;
use super::search::Search;
use crate::store::long_logs;

/// The polling interval for the first line of the SDK. Most programs never write one.
const SDK_PERIOD: Duration = Duration::from_millis(100);
/// How much of a log is searched per poll, so that a flood cannot delay enforcing the size limit.
const SEARCH_BYTES_MAX: u64 = 1 << 20;

pub(super) struct Log {
    pub path: PathBuf,
    /// How much is kept of each end. None for a file that the system manages itself.
    pub end_bytes: Option<u64>,
    pub dropped: Range<u64>,
    /// The file that had the path last.
    inode: Option<u64>,
    /// Each observed length, with its time.
    pub lengths: Vec<(u64, Instant)>,
    /// Whether the node itself writes this file.
    is_here: bool,
    /// Whether each change of it is reported.
    is_watched: bool,
    pub search: Search,
    /// What fills it, if it is the log of the SDK, and when it next looks for a first line.
    pub collector: Option<(Collector, Instant)>,
}

impl Log {
    pub(crate) fn new(
        search: Search,
        path: PathBuf,
        end_bytes: Option<u64>,
        is_here: bool,
    ) -> Self {
        Log {
            path,
            end_bytes,
            dropped: 0..0,
            inode: None,
            is_here,
            is_watched: false,
            lengths: Vec::new(),
            search,
            collector: None,
        }
    }

    pub(crate) fn collect<T>(&mut self, step: fn(&mut Collector) -> io::Result<T>) {
        if let Some((collector, next)) = &mut self.collector {
            *next = Instant::now() + SDK_PERIOD;
            if let Err(error) = step(collector) {
                self.search.miss(&error);
            }
        }
    }

    /// Makes the next poll look for a first line of the SDK.
    pub(crate) fn hurry(&mut self) {
        if let Some((_, next)) = &mut self.collector {
            *next = Instant::now();
        }
    }

    /// Returns whether it may have lines that only a poll would find.
    pub(crate) fn needs_polls(&self) -> bool {
        !self.is_watched && (self.collector.is_none() || self.inode.is_some())
    }

    /// Polls it, unless it is known not to have changed before `now`. `changed` is from [`Changes::wait`].
    pub(crate) fn follow(
        &mut self,
        changes: &mut Changes,
        changed: Option<&[PathBuf]>,
        now: Instant,
        excuses: &Excuses,
    ) {
        let length = self.lengths.last().map_or(0, |(length, _)| *length);
        match changed.filter(|_| self.is_watched) {
            Some(changed) if !changed.contains(&self.path) && self.search.offset() >= length => {
                if self.is_here {
                    self.search.had_length(length, now);
                }
                return;
            }
            Some(_) => {}
            // A system's own file may be a link, or lie among data that changes all the time.
            None => {
                self.is_watched = self.end_bytes.is_some()
                    && self.collector.is_none()
                    && changes.watch(&self.path)
            }
        }
        self.poll(excuses);
    }

    pub(crate) fn poll(&mut self, excuses: &Excuses) {
        let now = Instant::now();
        match &self.collector {
            Some((_, next)) if self.inode.is_none() && now < *next => return,
            _ => self.collect(Collector::collect),
        }
        // A file that cannot be seen for a moment keeps its place.
        let Ok(file) = fs::metadata(&self.path) else {
            return;
        };
        let (length, known) = (file.len(), |it: &Log| {
            it.lengths.last().map_or(0, |it| it.0)
        });
        let is_another = self
            .inode
            .replace(file.ino())
            .is_some_and(|it| it != file.ino());
        if length < known(self).max(self.search.offset()) || is_another {
            // The system has rotated or truncated it.
            (self.lengths, self.dropped) = (Vec::new(), 0..0);
            self.search.rewind();
        }
        let has_grown = length > known(self);
        if has_grown {
            self.lengths.push((length, Instant::now()));
        }
        if has_grown || self.search.offset() < length {
            self.read(length, has_grown, excuses);
        }
        if self.is_here {
            self.search.had_length(length, now);
        }
    }

    fn read(&mut self, length: u64, has_grown: bool, excuses: &Excuses) {
        let search_end = self.search.offset() + SEARCH_BYTES_MAX;
        let Some(end_bytes) = self.end_bytes else {
            // The system may rotate or truncate it before the run ends.
            return self.search.try_read(&self.path, search_end, excuses);
        };
        // The search stays ahead of the hole, and of an exit that a logged failure excuses.
        self.search.read(&self.path, search_end, excuses);
        if has_grown && let Some(dropped) = long_logs::drop_middle(&self.path, length, end_bytes) {
            self.dropped = dropped;
            self.search.skip_to(self.dropped.end);
            let at = |offset| self.lengths.partition_point(|(length, _)| *length < offset);
            let (first, end) = (at(self.dropped.start) + 1, at(self.dropped.end));
            self.lengths.drain(first.min(end)..end);
        }
    }

    /// Replaces the hole by a line that says how much is missing.
    pub(crate) fn close_hole(&mut self) -> io::Result<()> {
        let Range { start, end } = self.dropped;
        let mark_bytes = long_logs::close_hole(&self.path, start..end)?;
        for (length, _) in self
            .lengths
            .iter_mut()
            .filter(|(length, _)| *length > start)
        {
            *length = start + mark_bytes + length.saturating_sub(end);
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use std::fs::OpenOptions;
    use std::io::Write;
    use std::sync::Arc;
    use std::sync::mpsc::channel;

    use super::super::events::{Followed, Follower};
    use super::*;

    #[test]
    fn each_event_is_found_once_in_a_torn_flooded_and_rotated_log() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("log");
        let events = toml::from_str("leader = 'won (?<term>\\d+)$'").unwrap();
        let (group, nodes) = (None, vec!["n1".into()]);
        let followed = vec![Followed {
            group,
            nodes,
            events,
            raft_groups: None,
        }];
        let follower = Arc::new(Follower::new(followed, &Default::default()));
        let search = Search::new("log".to_owned(), None).feeding(&follower, "n1", Instant::now());
        let mut log = Log::new(search, path.clone(), None, true);
        let mut append = |text: &str| {
            let file = OpenOptions::new().create(true).append(true).open(&path);
            file.unwrap().write_all(text.as_bytes()).unwrap();
            log.poll(&Excuses::default());
        };
        append("won 1\r\nwon 2");
        let (sender, terms) = channel();
        follower.tell(move |logged| sender.send(logged.term.unwrap()).unwrap());
        let found = || Vec::from_iter(terms.try_iter());
        assert_eq!(found(), [1]);
        append("3\n");
        assert_eq!(found(), [23]);
        let flood = "x".repeat(SEARCH_BYTES_MAX as usize);
        append(&format!("{flood}\nwon 24\n"));
        assert!(found().is_empty());
        append("");
        assert_eq!(found(), [24]);
        fs::rename(&path, folder.path().join("old")).unwrap();
        append(&format!("won 25\n{flood}{flood}\n"));
        assert_eq!(found(), [25]);
    }

    #[test]
    fn a_failure_survives_the_rotation_of_its_log() {
        let file = tempfile::NamedTempFile::new().unwrap();
        let definition = include_str!("../../../../systems/raft-kv.toml").to_owned()
            + "[logs]\nfailures = ['^panic: ']\nexcept = ['harmless']";
        let search = Search::new("log".to_owned(), Some(toml::from_str(&definition).unwrap()));
        let mut log = Log::new(search, file.path().to_owned(), None, true);
        for text in ["panic: ", "panic: harmless\npanic: a gap\n", "started\n"] {
            fs::write(&file, text).unwrap();
            log.poll(&Excuses::default());
        }
        let found = Search::to_note([&log.search].into_iter()).unwrap();
        assert_eq!(found.count, Some(1));
        assert!(
            found.lines[0].text.starts_with("log:2: panic: a gap"),
            "{found:?}"
        );
    }
}
