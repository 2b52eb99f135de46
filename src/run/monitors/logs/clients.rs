//! Keeps the logs of client programs within their limit. They are not searched.

use std::io;
use std::path::PathBuf;
use std::time::{Duration, Instant};

use crate::store::{CLIENTS, RunFolder, long_logs};

const PERIOD: Duration = Duration::from_millis(50);

/// The folder of these logs. Each appears when its program first starts.
pub(super) struct ClientLogs {
    folder: PathBuf,
    end_bytes: u64,
    next_look: Instant,
}

impl ClientLogs {
    pub(crate) fn new(run: &RunFolder, end_bytes: u64, begun: Instant) -> Self {
        ClientLogs {
            folder: run.path().join(CLIENTS),
            end_bytes,
            next_look: begun,
        }
    }

    /// Frees the middle of those that are too long, unless it has just done so.
    pub(crate) fn limit(&mut self, now: Instant) {
        if now >= self.next_look {
            self.next_look = now + PERIOD;
            for name in self.names() {
                long_logs::limit(&self.folder.join(name), self.end_bytes);
            }
        }
    }

    /// Closes the holes. Returns the name of each log that had one, and the bytes that it has lost.
    pub(crate) fn finish(&self) -> Vec<(String, io::Result<u64>)> {
        Vec::from_iter(self.names().into_iter().filter_map(|name| {
            let dropped = long_logs::finish(&self.folder.join(&name), self.end_bytes)?;
            Some((format!("{CLIENTS}/{name}"), dropped))
        }))
    }

    fn names(&self) -> Vec<String> {
        let entries = self.folder.read_dir().into_iter().flatten().flatten();
        let mut names = Vec::from_iter(entries.filter_map(|it| it.file_name().into_string().ok()));
        names.sort();
        names
    }
}
