//! Decides which reads are final, for the checks of eventually consistent objects.

use histories::Operations;
use rustc_hash::FxHashSet;

use super::descriptor::AnalysisContext;
use super::op::Op;

/// What a history says about its final reads.
pub(super) enum Finals {
    /// They have the mark `:final? true`. These are the indexes of their invocations.
    Marked(FxHashSet<u64>),
    /// The nodes had had time to converge by this event.
    Settled(u64),
    /// Nothing, so they are the reads that began after the last acknowledged update.
    AfterUpdates,
}

impl Finals {
    pub(crate) fn of(operations: &Operations<'_>, context: &AnalysisContext<'_>) -> Self {
        let marked: FxHashSet<u64> = operations.finals().collect();
        match context.settled_index {
            _ if !marked.is_empty() => Finals::Marked(marked),
            Some(index) => Finals::Settled(index),
            None => Finals::AfterUpdates,
        }
    }

    /// Returns whether a read is final. The last acknowledged update completed at `updated_by`.
    pub(crate) fn contains(&self, read: &Op, updated_by: Option<u64>) -> bool {
        match self {
            Finals::Marked(marked) => marked.contains(&read.began()),
            Finals::Settled(index) => *index <= read.began(),
            Finals::AfterUpdates => updated_by.is_none_or(|index| index < read.began()),
        }
    }

    /// Says what a history without an acknowledged final read lacks.
    pub(crate) fn why_none(&self) -> &'static str {
        match self {
            Finals::Marked(_) => "no read that is marked as final was answered",
            Finals::Settled(_) | Finals::AfterUpdates => {
                "no read began after the last acknowledged add"
            }
        }
    }
}
