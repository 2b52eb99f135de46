//! Watches the nodes' logs during a run: notes when they grow, and keeps them within their limit.
//!
//! Nodes write straight to their files, so they never wait for us. The middle of a log that is too
//! long is freed by punching a hole, which keeps all offsets. The hole is closed at the end.

use std::fs::{self, File, OpenOptions};
use std::io::{self, Read, Seek, SeekFrom, Write};
use std::iter::repeat;
use std::ops::Range;
use std::os::unix::fs::MetadataExt;
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::mpsc::{RecvTimeoutError, Sender, channel};
use std::thread;
use std::time::{Duration, Instant};

use basics::{Context, Result};
use nix::fcntl::{FallocateFlags, fallocate};
use parking_lot::Mutex;

use super::events::{Followed, Follower};
use super::search::Search;
use super::{Excuses, files, shown};
use crate::notes::events::LogEvents;
use crate::notes::incidents::LogFailures;
use crate::plan::format::Plan;
use crate::run::system::System;
use crate::store::RunFolder;
use crate::store::log_times;

/// The polling interval, and so the precision of log times.
const PERIOD: Duration = Duration::from_millis(10);
/// How much of a log is searched per poll, so that a flood cannot delay enforcing the size limit.
const SEARCH_BYTES_MAX: u64 = 1 << 20;

/// Watches all logs of a run.
pub struct Keeper {
    logs: Arc<Mutex<Vec<Log>>>,
    excuses: Arc<Excuses>,
    /// Finds the events in their lines.
    pub follower: Arc<Follower>,
    begun: Instant,
    /// Whether the nodes write these files. The copy of a host's log does not tell a line's age.
    is_here: bool,
    _stop: Sender<()>,
}

/// The findings from the complete logs.
pub struct Kept {
    /// `None` if the definition names no failures.
    pub failures: Option<LogFailures>,
    /// One for each group that names events.
    pub events: Vec<LogEvents>,
    /// A message for each log that was shortened.
    pub cuts: Vec<String>,
}

struct Log {
    path: PathBuf,
    /// How much is kept of each end. None for a file that the system manages itself.
    end_bytes: Option<u64>,
    dropped: Range<u64>,
    /// The file that had the path last.
    inode: Option<u64>,
    /// Each observed length, with its time.
    lengths: Vec<(u64, Instant)>,
    /// Whether the node itself writes this file.
    is_here: bool,
    search: Search,
}

impl Keeper {
    /// Starts watching the nodes' standard streams, before any node runs.
    /// They are searched for the failures and events that their definition names, if they have one.
    pub fn start(
        plan: &Plan,
        folder: &RunFolder,
        has_definition: bool,
        excuses: Arc<Excuses>,
    ) -> Result<Self> {
        // Two streams, each with two ends.
        let end_bytes = (plan.system.log_limit_mib() << 20) / 4;
        let groups = plan
            .system
            .groups()
            .into_iter()
            .flatten()
            .filter(|_| has_definition);
        let groups =
            Vec::from_iter(groups.filter_map(|it| Some((it.definition().ok()?, it.nodes))));
        let followed = groups.iter().map(|(definition, nodes)| Followed {
            group: definition.group.clone().filter(|_| groups.len() > 1),
            nodes: nodes.clone(),
            events: definition.events.clone(),
        });
        let follower = Arc::new(Follower::new(followed.collect(), &plan.schedule));
        let (begun, is_here) = (Instant::now(), plan.system.is_here());
        let streams = plan.system.nodes.iter().flat_map(|node| {
            ["stderr.log", "stdout.log"].map(|name| (node, folder.node_path(node).join(name)))
        });
        let logs = streams.map(|(node, path)| {
            let definition = groups
                .iter()
                .find(|it| it.1.contains(node))
                .map(|it| it.0.clone());
            let search = Search::new(shown(folder, &path), definition);
            let search = search.feeding(&follower, node, begun);
            Log::new(search, path, Some(end_bytes), is_here)
        });
        let logs = Arc::new(Mutex::new(logs.collect()));
        let (stop, stopped) = channel();
        let keeper = Keeper {
            logs: Arc::clone(&logs),
            excuses: Arc::clone(&excuses),
            follower,
            begun,
            is_here,
            _stop: stop,
        };
        let watch = move || {
            while stopped.recv_timeout(PERIOD) == Err(RecvTimeoutError::Timeout) {
                logs.lock().iter_mut().for_each(|log| log.poll(&excuses));
            }
        };
        let started = thread::Builder::new().name("logs".to_owned()).spawn(watch);
        started
            .map(|_| keeper)
            .or_failed("failed to start a thread")
    }

    /// Also watches the log files that the definition names.
    pub fn add_files(&self, system: &System, folder: &RunFolder) {
        let mut logs = self.logs.lock();
        let nodes = 0..system.nodes_count();
        let all: Vec<_> = nodes.map(|at| files(system, folder, at)).collect();
        for (at, path) in (all.iter().enumerate()).flat_map(|(at, it)| repeat(at).zip(it)) {
            if logs.iter().all(|log| log.path != *path) {
                let mut search = Search::new(shown(folder, path), Some(system.definition.clone()));
                // A file outside the run folder may begin with the lines of earlier runs.
                if let (Ok(old), false) = (path.metadata(), path.starts_with(folder.path())) {
                    search.begin_at(old.len());
                }
                // A file that several nodes share does not tell whose line it is.
                if all.iter().filter(|it| it.contains(path)).count() == 1 {
                    search = search.feeding(&self.follower, &system.place(at).name, self.begun);
                }
                logs.push(Log::new(search, path.clone(), None, self.is_here));
            }
        }
    }

    /// Reads the new lines now. It leaves that to the watching thread if that is at it.
    pub fn poll(&self) {
        if let Some(mut logs) = self.logs.try_lock() {
            logs.iter_mut().for_each(|log| log.poll(&self.excuses));
        }
    }

    /// Searches the rest, closes the holes, and writes each log's times, counted from `zero`.
    pub fn finish(&self, zero: Instant) -> Kept {
        let mut logs = std::mem::take(&mut *self.logs.lock());
        logs.sort_by(|one, other| one.path.cmp(&other.path));
        let mut cuts = Vec::new();
        for log in &mut logs {
            log.poll(&self.excuses);
            // A program need not write its own log file.
            if log.end_bytes.is_some() || log.path.exists() {
                log.search.read(&log.path, u64::MAX, &self.excuses);
            }
            if !log.dropped.is_empty() {
                let (name, bytes) = (log.search.name.clone(), log.dropped.end - log.dropped.start);
                cuts.push(match log.close_hole() {
                    Ok(()) => format!(
                        "{name} reached --log-limit: {bytes} bytes in its middle were dropped"
                    ),
                    Err(error) => {
                        format!("{name} reached --log-limit and could not be shortened: {error}")
                    }
                });
            }
            // Write only inside the run folder. The report shows no lines of a log without times.
            if !log.lengths.is_empty() && !log.search.name.starts_with('/') {
                let times = log
                    .lengths
                    .iter()
                    .map(|(length, at)| (*length, at.saturating_duration_since(zero)));
                if let Err(error) = log_times::write(&log.path, times) {
                    tracing::warn!(log = log.search.name, %error, "failed to write its times");
                }
            }
        }
        let unread = logs.iter().filter_map(|log| log.search.unread());
        Kept {
            events: self.follower.to_notes(unread.collect()),
            failures: Search::to_note(logs.iter().map(|log| &log.search), &self.excuses),
            cuts,
        }
    }
}

impl Drop for Keeper {
    fn drop(&mut self) {
        // A run that failed leaves no holes either.
        for mut log in self
            .logs
            .lock()
            .drain(..)
            .filter(|log| !log.dropped.is_empty())
        {
            log.poll(&self.excuses);
            if let Err(error) = log.close_hole() {
                tracing::warn!(log = log.search.name, %error, "failed to shorten it");
            }
        }
    }
}

impl Log {
    fn new(search: Search, path: PathBuf, end_bytes: Option<u64>, is_here: bool) -> Self {
        Log {
            path,
            end_bytes,
            dropped: 0..0,
            inode: None,
            is_here,
            lengths: Vec::new(),
            search,
        }
    }

    fn poll(&mut self, excuses: &Excuses) {
        let now = Instant::now();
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
        if has_grown && length > 2 * end_bytes {
            self.dropped = end_bytes..length - end_bytes;
            self.search.skip_to(self.dropped.end);
            let at = |offset| self.lengths.partition_point(|(length, _)| *length < offset);
            let (first, end) = (at(self.dropped.start) + 1, at(self.dropped.end));
            self.lengths.drain(first.min(end)..end);
            // A file system without holes gets the space back at the end.
            let _ = self.punch_hole();
        }
    }

    fn punch_hole(&self) -> io::Result<()> {
        let file = OpenOptions::new().write(true).open(&self.path)?;
        let flags = FallocateFlags::FALLOC_FL_PUNCH_HOLE | FallocateFlags::FALLOC_FL_KEEP_SIZE;
        let Range { start, end } = self.dropped;
        Ok(fallocate(
            &file,
            flags,
            start.cast_signed(),
            (end - start).cast_signed(),
        )?)
    }

    /// Replaces the hole by a line that says how much is missing.
    fn close_hole(&mut self) -> io::Result<()> {
        let Range { start, end } = self.dropped;
        let mark = format!("\n[whitewater: {} bytes dropped here]\n", end - start);
        let shortened = self.path.with_extension("shortened");
        let (mut old, mut new) = (File::open(&self.path)?, File::create(&shortened)?);
        io::copy(&mut (&old).take(start), &mut new)?;
        new.write_all(mark.as_bytes())?;
        old.seek(SeekFrom::Start(end))?;
        io::copy(&mut old, &mut new)?;
        fs::rename(shortened, &self.path)?;
        for (length, _) in self
            .lengths
            .iter_mut()
            .filter(|(length, _)| *length > start)
        {
            *length = start + mark.len() as u64 + length.saturating_sub(end);
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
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
        let found = Search::to_note([&log.search].into_iter(), &Excuses::default()).unwrap();
        assert_eq!(found.count, Some(1));
        assert!(
            found.lines[0].text.starts_with("log:2: panic: a gap"),
            "{found:?}"
        );
    }
}
