//! A node's log, term and vote, in one file.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::{self, Write};
use std::ops::RangeBounds;
use std::path::Path;
use std::sync::mpsc::{self, Receiver, Sender};
use std::sync::{Arc, Mutex};
use std::{iter, process, thread};

use openraft::storage::LogState;
use serde::{Deserialize, Serialize};
use tokio::sync::{oneshot, watch};

use crate::{Entry, LogId, Types, Vote};

/// A line of the log's file.
#[derive(Serialize, Deserialize)]
enum Record {
    Vote(Vote),
    Committed(Option<LogId>),
    Entry(Entry),
    /// The entries from this index on are gone.
    Truncated(u64),
    /// The entries up to this one were removed because a snapshot covers them.
    Purged(LogId),
}

/// The log that results from replaying all records.
#[derive(Default)]
struct Log {
    vote: Option<Vote>,
    committed: Option<LogId>,
    purged: Option<LogId>,
    entries: BTreeMap<u64, Entry>,
}

impl Log {
    fn take(&mut self, record: Record) {
        match record {
            Record::Vote(vote) => self.vote = Some(vote),
            Record::Committed(id) => self.committed = id,
            Record::Entry(entry) => drop(self.entries.insert(entry.log_id.index, entry)),
            Record::Truncated(index) => drop(self.entries.split_off(&index)),
            Record::Purged(id) => {
                self.entries = self.entries.split_off(&(id.index + 1));
                self.purged = Some(id);
            }
        }
    }

    /// Returns the fewest records that reproduce this log.
    fn records(&self) -> impl Iterator<Item = Record> {
        let vote = self.vote.map(Record::Vote).into_iter();
        let purged = self.purged.map(Record::Purged).into_iter();
        let entries = self.entries.values().cloned().map(Record::Entry);
        vote.chain(purged)
            .chain(entries)
            .chain(iter::once(Record::Committed(self.committed)))
    }
}

/// Lines to write, and the callback to run once they are durable.
struct Lines {
    text: Vec<u8>,
    /// Whether the lines replace the whole file.
    anew: bool,
    then: Option<Box<dyn FnOnce() + Send>>,
}

/// The log in memory, and the channel to its writer thread.
#[derive(Clone)]
pub struct LogStore {
    log: Arc<Mutex<Log>>,
    writer: Sender<Lines>,
    keeps_committed: bool,
    /// How far the snapshot on disk reaches. If it is set, a purge waits for it.
    snapshot: Option<watch::Receiver<Option<LogId>>>,
}

impl LogStore {
    pub fn open(
        folder: &Path,
        fsync: bool,
        keeps_committed: bool,
        snapshot: Option<watch::Receiver<Option<LogId>>>,
    ) -> io::Result<Self> {
        let path = folder.join("log");
        let text = if path.exists() {
            fs::read_to_string(&path)?
        } else {
            String::new()
        };
        // A power loss leaves zeros in place of unsynced text, or tears its last line. Nothing from
        // there on was acknowledged.
        let intact = text.find('\0').unwrap_or(text.len());
        let whole = text[..intact].rfind('\n').map_or(0, |last| last + 1);
        let mut log = Log::default();
        for line in text[..whole].lines() {
            log.take(serde_json::from_str(line)?);
        }
        let file = replace(&path, &text.as_bytes()[..whole])?;
        let (writer, lines) = mpsc::channel();
        thread::spawn(move || {
            // It outlives an error. A dropped callback would end the node before that is logged.
            let mut waiting = Vec::new();
            if let Err(error) = write_lines(&path, file, &lines, fsync, &mut waiting) {
                // The state on disk is unknown now, so the node must stop.
                eprintln!("cannot write {}: {error}", path.display());
                process::exit(1);
            }
        });
        Ok(Self {
            log: Arc::new(Mutex::new(log)),
            writer,
            keeps_committed,
            snapshot,
        })
    }

    fn write(
        &self,
        records: impl IntoIterator<Item = Record>,
        then: Option<Box<dyn FnOnce() + Send>>,
    ) {
        let mut log = self.log.lock().unwrap();
        let mut text = Vec::new();
        for record in records {
            add_line(&mut text, &record);
            log.take(record);
        }
        self.writer
            .send(Lines {
                text,
                anew: false,
                then,
            })
            .unwrap();
    }

    async fn write_and_wait(&self, record: Record) {
        let (done, wait) = oneshot::channel();
        self.write(
            [record],
            Some(Box::new(move || done.send(()).unwrap_or(()))),
        );
        wait.await.unwrap();
    }
}

fn add_line(text: &mut Vec<u8>, record: &Record) {
    serde_json::to_writer(&mut *text, record).unwrap();
    text.push(b'\n');
}

/// Writes queued lines, with one sync per batch.
fn write_lines(
    path: &Path,
    mut file: File,
    lines: &Receiver<Lines>,
    fsync: bool,
    waiting: &mut Vec<Box<dyn FnOnce() + Send>>,
) -> io::Result<()> {
    while let Ok(first) = lines.recv() {
        for lines in iter::once(first).chain(lines.try_iter()) {
            waiting.extend(lines.then);
            if lines.anew {
                file = replace(path, &lines.text)?;
            } else {
                file.write_all(&lines.text)?;
            }
        }
        if fsync && !waiting.is_empty() {
            file.sync_data()?;
        }
        waiting.drain(..).for_each(|then| then());
    }
    Ok(())
}

/// Replaces a file atomically: a crash leaves either the old or the new one.
pub fn replace(path: &Path, content: &[u8]) -> io::Result<File> {
    let new = path.with_extension("new");
    let mut file = File::create(&new)?;
    file.write_all(content)?;
    file.sync_all()?;
    fs::rename(&new, path)?;
    File::open(path.parent().unwrap())?.sync_all()?;
    Ok(file)
}

/// What the library asks of a log store, in any version.
impl LogStore {
    pub fn entries(&self, range: impl RangeBounds<u64>) -> Vec<Entry> {
        let log = self.log.lock().unwrap();
        Vec::from_iter(log.entries.range(range).map(|(_, entry)| entry.clone()))
    }

    pub fn ends(&self) -> LogState<Types> {
        let log = self.log.lock().unwrap();
        let last = log.entries.values().next_back().map(|entry| entry.log_id);
        LogState {
            last_purged_log_id: log.purged,
            last_log_id: last.or(log.purged),
        }
    }

    pub fn vote(&self) -> Option<Vote> {
        self.log.lock().unwrap().vote
    }

    pub fn committed(&self) -> Option<LogId> {
        self.log.lock().unwrap().committed
    }

    pub async fn set_vote(&self, vote: Vote) {
        self.write_and_wait(Record::Vote(vote)).await;
    }

    /// Persists the commit index before entries are applied. A restarted leader resumes leading at
    /// once, and must not answer reads from a state older than one it has already exposed.
    pub async fn set_committed(&self, id: Option<LogId>) {
        if self.keeps_committed {
            self.write_and_wait(Record::Committed(id)).await;
        }
    }

    /// Returns at once, and calls `then` when the entries are durable.
    pub fn add(
        &self,
        entries: impl IntoIterator<Item = Entry>,
        then: impl FnOnce() + Send + 'static,
    ) {
        self.write(entries.into_iter().map(Record::Entry), Some(Box::new(then)));
    }

    pub async fn remove_from(&self, index: u64) {
        self.write_and_wait(Record::Truncated(index)).await;
    }

    pub async fn remove_up_to(&mut self, last: LogId) {
        // 0.9 purges while it still installs a snapshot. A crash could leave neither.
        if let Some(snapshot) = &mut self.snapshot {
            snapshot
                .wait_for(|saved| *saved >= Some(last))
                .await
                .unwrap();
        }
        let mut log = self.log.lock().unwrap();
        log.take(Record::Purged(last));
        let mut text = Vec::new();
        log.records()
            .for_each(|record| add_line(&mut text, &record));
        self.writer
            .send(Lines {
                text,
                anew: true,
                then: None,
            })
            .unwrap();
    }
}
