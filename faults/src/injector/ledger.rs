//! The ledger: the undo of every fault, written down before the fault is injected.

use std::io::Write;

use basics::Context;
use serde::Serialize;

use crate::kinds::Undo;

/// A line of the ledger.
#[derive(Debug, Serialize)]
#[serde(tag = "note", rename_all = "kebab-case")]
enum Note {
    /// The undo of a fault that is about to be injected.
    Undo { id: u64, undo: Undo },
    /// The fault was undone.
    Done { id: u64 },
}

/// Writes how to undo each fault, and when that was done.
pub struct Ledger {
    lines: Box<dyn Write + Send>,
    /// The first write error. The last line may be torn, so nothing may be appended after it.
    broken: Option<basics::Error>,
}

impl Ledger {
    /// Creates a ledger that flushes each line to `lines`, the run folder's `ledger.jsonl`.
    pub fn new(lines: impl Write + Send + 'static) -> Self {
        Ledger {
            lines: Box::new(lines),
            broken: None,
        }
    }

    /// Records the undo of a fault. The fault must not be injected until this returns `Ok`.
    ///
    /// # Errors
    /// The note could not be written.
    pub(crate) fn note(&mut self, id: u64, undo: Undo) -> basics::Result<()> {
        self.write(&Note::Undo { id, undo })
    }

    /// Marks a fault as undone.
    ///
    /// # Errors
    /// The mark could not be written.
    pub(crate) fn done(&mut self, id: u64) -> basics::Result<()> {
        self.write(&Note::Done { id })
    }

    fn write(&mut self, note: &Note) -> basics::Result<()> {
        if self.broken.is_none() {
            let written = serde_json::to_string(note)
                .map_err(std::io::Error::from)
                .and_then(|line| writeln!(self.lines, "{line}"))
                .and_then(|()| self.lines.flush());
            self.broken = written.or_failed("cannot write the ledger of undos").err();
        }
        self.broken.clone().map_or(Ok(()), Err)
    }
}
