//! The logs of nodes on hosts.

use std::fs::OpenOptions;
use std::io::Write;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::mpsc::{RecvTimeoutError, Sender, channel};
use std::thread::{self, JoinHandle};
use std::time::Duration;

use super::error::RemoteError;
use super::session::Session;
use super::wire::PIECE_BYTES_MAX;
use super::wire::{Ask, Tail};

/// The interval between log requests.
const TAIL_PERIOD: Duration = Duration::from_millis(200);

/// The maximum number of log pieces fetched after a node stops.
const TAIL_PIECES_MAX: u32 = 10_000;

/// Fetches a node's logs while it runs. The requests also serve as heartbeats in both directions.
pub(super) struct Logs {
    stop: Option<Sender<()>>,
    thread: Option<JoinHandle<Result<(), RemoteError>>>,
}

impl Logs {
    /// Starts fetching into `files`, one per log in the agent's order.
    pub(crate) fn fetch(session: Arc<Session>, files: Vec<PathBuf>) -> Result<Self, RemoteError> {
        let (stop, stopped) = channel();
        let fetch = move || {
            let mut from = vec![0; files.len()];
            let mut piece = || fetch_piece(&session, &files, &mut from);
            let mut wait = TAIL_PERIOD;
            while stopped.recv_timeout(wait) == Err(RecvTimeoutError::Timeout) {
                wait = if piece()? < PIECE_BYTES_MAX {
                    TAIL_PERIOD
                } else {
                    Duration::ZERO
                };
            }
            // The node has stopped, so fetch the rest without pausing.
            for _ in 0..TAIL_PIECES_MAX {
                if piece()? == 0 {
                    break;
                }
            }
            Ok(())
        };
        let thread = thread::Builder::new().name("logs".into()).spawn(fetch);
        let failed = |error| RemoteError::Here(format!("failed to start a thread: {error}"));
        Ok(Logs {
            stop: Some(stop),
            thread: Some(thread.map_err(failed)?),
        })
    }

    /// Fetches the rest.
    pub(crate) fn finish(mut self) -> Result<(), RemoteError> {
        self.join()
    }

    fn join(&mut self) -> Result<(), RemoteError> {
        drop(self.stop.take());
        match self.thread.take().map(JoinHandle::join) {
            Some(Ok(outcome)) => outcome,
            Some(Err(panic)) => std::panic::resume_unwind(panic),
            None => Ok(()),
        }
    }
}

impl Drop for Logs {
    fn drop(&mut self) {
        drop(self.stop.take());
        if let Some(thread) = self.thread.take() {
            // `drop` cannot report errors.
            let _ = thread.join();
        }
    }
}

/// Appends a node's new log output to the local files. Returns the number of bytes.
fn fetch_piece(session: &Session, files: &[PathBuf], from: &mut [u64]) -> Result<u64, RemoteError> {
    let ask = Ask::Tail {
        from: from.to_vec(),
    };
    let tail: Tail = session.ask_timed(ask)?;
    let mut fetched = 0;
    for ((piece, path), from) in tail.pieces.iter().zip(files).zip(from) {
        append(path, &piece.0).map_err(|error| {
            RemoteError::Here(format!("failed to write {}: {error}", path.display()))
        })?;
        let length = piece.0.len() as u64;
        *from += length;
        fetched += length;
    }
    Ok(fetched)
}

fn append(path: &Path, bytes: &[u8]) -> std::io::Result<()> {
    if let Some(folder) = path.parent() {
        std::fs::create_dir_all(folder)?;
    }
    let mut file = OpenOptions::new().append(true).create(true).open(path)?;
    file.write_all(bytes)
}
