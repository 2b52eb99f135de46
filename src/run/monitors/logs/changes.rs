//! Learns from inotify(7) which logs were written to, so that the others need no look.

use std::collections::HashMap;
use std::os::fd::AsFd;
use std::path::{Path, PathBuf};
use std::thread;
use std::time::Duration;

use nix::poll::{PollFd, PollFlags, PollTimeout, poll};
use nix::sys::inotify::{AddWatchFlags, InitFlags, Inotify, WatchDescriptor};

/// A read of fewer events has emptied the queue, however long their names are.
const EVENTS_PER_READ_MIN: usize = 15;

pub(super) struct Changes {
    /// `None` if the user has used up the kernel's instances. Every log is then polled.
    inotify: Option<Inotify>,
    folders: HashMap<WatchDescriptor, PathBuf>,
}

impl Changes {
    pub(crate) fn new() -> Self {
        Changes {
            inotify: Inotify::init(InitFlags::IN_CLOEXEC | InitFlags::IN_NONBLOCK).ok(),
            folders: HashMap::new(),
        }
    }

    /// Reports the changes of a file from now on, which need not exist yet. Returns whether it can.
    pub(crate) fn watch(&mut self, file: &Path) -> bool {
        let events = AddWatchFlags::IN_MODIFY | AddWatchFlags::IN_MOVED_TO;
        let both = self.inotify.as_ref().zip(file.parent());
        both.is_some_and(|(inotify, folder)| {
            let watch = inotify.add_watch(folder, events);
            watch
                .map(|watch| self.folders.insert(watch, folder.to_owned()))
                .is_ok()
        })
    }

    /// Waits at most this long, and returns the watched files that have changed since the last call.
    /// Returns `None` if any may have, or a watch has ended.
    pub(crate) fn wait(&self, limit: Duration) -> Option<Vec<PathBuf>> {
        let Some(inotify) = &self.inotify else {
            thread::sleep(limit);
            return None;
        };
        let readable = PollFd::new(inotify.as_fd(), PollFlags::POLLIN);
        if poll(&mut [readable], PollTimeout::try_from(limit).ok()?).ok()? == 0 {
            return Some(Vec::new());
        }
        let events = inotify.read_events().ok();
        let events = events.filter(|events| events.len() < EVENTS_PER_READ_MIN)?;
        (events.into_iter())
            .map(|event| Some(self.folders.get(&event.wd)?.join(event.name?)))
            .collect()
    }
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    #[test]
    fn a_write_is_reported_once_and_a_lost_watch_is_not_taken_for_silence() {
        let (folder, mut changes) = (tempfile::tempdir().unwrap(), Changes::new());
        let log = folder.path().join("log");
        assert!(changes.watch(&log) && !changes.watch(&folder.path().join("later/log")));
        fs::write(&log, "a line").unwrap();
        assert_eq!(changes.wait(Duration::ZERO), Some(vec![log]));
        assert_eq!(changes.wait(Duration::ZERO), Some(vec![]));
        drop(folder);
        assert_eq!(changes.wait(Duration::from_secs(60)), None);
    }
}
