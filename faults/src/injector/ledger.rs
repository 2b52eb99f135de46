//! The ledger: the undo of every fault, written down before the fault is injected.

use std::io::Write;

use serde::{Deserialize, Serialize};

use crate::kinds::Undo;

/// A line of the ledger.
#[derive(Debug, Serialize, Deserialize)]
#[serde(tag = "note", rename_all = "kebab-case", deny_unknown_fields)]
enum Note {
    /// The undo of a fault that is about to be injected.
    Undo { id: u64, undo: Undo },
    /// The fault was undone.
    Done { id: u64 },
}

/// A ledger line could not be written or read.
#[derive(Debug, thiserror::Error)]
pub enum LedgerError {
    /// Writing failed, now or earlier; from then on no fault may be injected.
    #[error("cannot write the ledger of undos: {0}")]
    Write(String),
    /// A line could not be parsed.
    #[error("line {line} of the ledger is not an undo record: {why}")]
    Read {
        /// The 1-based line number.
        line: usize,
        /// The parse error.
        why: String,
    },
}

impl From<LedgerError> for basics::Error {
    fn from(error: LedgerError) -> Self {
        match error {
            LedgerError::Write(_) => Self::failed(error),
            LedgerError::Read { .. } => Self::usage(error),
        }
    }
}

/// The undos of all faults that have begun and are not healed yet.
pub struct Ledger {
    lines: Box<dyn Write + Send>,
    open: Vec<(u64, Undo)>,
    /// The first write error. The last line may be torn, so nothing may be appended after it.
    broken: Option<String>,
}

impl Ledger {
    /// Creates a ledger that flushes each line to `lines`, the run folder's `ledger.jsonl`.
    pub fn new(lines: impl Write + Send + 'static) -> Self {
        Ledger {
            lines: Box::new(lines),
            open: Vec::new(),
            broken: None,
        }
    }

    /// Records the undo of a fault. The fault must not be injected until this returns `Ok`.
    ///
    /// # Errors
    /// The note could not be written.
    pub fn note(&mut self, id: u64, undo: Undo) -> Result<(), LedgerError> {
        self.write(&Note::Undo {
            id,
            undo: undo.clone(),
        })?;
        self.open.push((id, undo));
        Ok(())
    }

    /// Marks a fault as undone. The fault is no longer open even if the write fails.
    ///
    /// # Errors
    /// The mark could not be written.
    pub fn done(&mut self, id: u64) -> Result<(), LedgerError> {
        self.open.retain(|(open, _)| *open != id);
        self.write(&Note::Done { id })
    }

    /// Returns the faults that are not undone yet, oldest first.
    pub fn open(&self) -> &[(u64, Undo)] {
        &self.open
    }

    fn write(&mut self, note: &Note) -> Result<(), LedgerError> {
        if let Some(why) = &self.broken {
            return Err(LedgerError::Write(why.clone()));
        }
        let line = serde_json::to_string(note).map_err(|e| LedgerError::Write(e.to_string()))?;
        writeln!(self.lines, "{line}")
            .and_then(|()| self.lines.flush())
            .map_err(|error| {
                self.broken = Some(error.to_string());
                LedgerError::Write(error.to_string())
            })
    }
}

/// Parses a ledger and returns the faults that an interrupted run left open, oldest first. A torn
/// last line is ignored: a fault is never injected before its undo is fully written.
///
/// # Errors
/// Fails if a complete line cannot be parsed.
pub fn open_undos(text: &str) -> Result<Vec<(u64, Undo)>, LedgerError> {
    let whole = text.rfind('\n').map_or("", |end| &text[..end]);
    let mut open: Vec<(u64, Undo)> = Vec::new();
    for (number, line) in whole.lines().enumerate() {
        let note = serde_json::from_str(line).map_err(|e| LedgerError::Read {
            line: number + 1,
            why: e.to_string(),
        })?;
        match note {
            Note::Undo { id, undo } => open.push((id, undo)),
            Note::Done { id } => open.retain(|(noted, _)| *noted != id),
        }
    }
    Ok(open)
}
