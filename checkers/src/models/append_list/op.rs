//! The operations on a list.

use std::sync::Arc;

use histories::Value;

/// An operation on a list.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub enum AppendListOp {
    /// Put this element at the end.
    Append(Value),
    /// Found these elements.
    Read(Arc<[Value]>),
    /// A read projected onto a few elements.
    Shows {
        /// The elements that it is projected onto.
        of: Arc<[Value]>,
        /// Their occurrences in the read, in order.
        found: Arc<[Value]>,
    },
}

impl AppendListOp {
    /// Returns the element of an append.
    pub(super) fn appended(&self) -> Option<&Value> {
        match self {
            AppendListOp::Append(element) => Some(element),
            AppendListOp::Read(_) | AppendListOp::Shows { .. } => None,
        }
    }

    /// Returns the elements that it found.
    pub(super) fn found(&self) -> &[Value] {
        match self {
            AppendListOp::Append(_) => &[],
            AppendListOp::Read(found) | AppendListOp::Shows { found, .. } => found,
        }
    }
}
