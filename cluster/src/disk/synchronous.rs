//! Tells the sync of a write with O_SYNC or O_DSYNC from an fsync that the node has called.
//!
//! The kernel sends such a write in one or more requests, and then an fsync from the same thread. That
//! request does not name the range, and looks like any other fsync.

use std::collections::HashMap;
use std::ops::Range;

use super::journal::Ino;

/// For each thread, the synchronous write whose fsync is still to come.
#[derive(Debug, Default)]
pub(super) struct SynchronousWrites(HashMap<u32, (Ino, Range<u64>)>);

impl SynchronousWrites {
    pub(crate) fn note(&mut self, thread: u32, ino: Ino, range: Range<u64>) {
        // The kernel gives 0 to every thread that it cannot name.
        if thread != 0 {
            let begun = self.take(thread, ino).unwrap_or(range.clone());
            let whole = begun.start.min(range.start)..begun.end.max(range.end);
            self.0.insert(thread, (ino, whole));
        }
    }

    /// Returns the range of the write that this thread's fsync completes, if it does.
    pub(crate) fn take(&mut self, thread: u32, ino: Ino) -> Option<Range<u64>> {
        let (written, range) = self.0.remove(&thread)?;
        (written == ino).then_some(range)
    }
}
