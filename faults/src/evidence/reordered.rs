//! What a power failure kept, although it lost something earlier.

use serde::{Deserialize, Serialize};

use super::NameChange;

/// The changes that a power failure lost, and a later one that it kept.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Reordered {
    /// The first few changes that were lost before `kept`, in their order.
    pub lost: Vec<FileChange>,
    /// How many more were lost.
    pub others: u64,
    /// The last unsynced change that reached the disk, if it is later than a lost one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub kept: Option<FileChange>,
    /// Whether anything was synced after the first lost change.
    pub has_later_sync: bool,
}

/// One change of a node's files. Paths are relative to the data directory.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
#[allow(missing_docs, reason = "the variants explain their fields")]
pub enum FileChange {
    /// A write of `bytes` bytes at `offset`.
    Write {
        path: String,
        offset: u64,
        bytes: u64,
    },
    /// A part of the write at `write_offset`. It has `bytes` bytes, and begins at `offset`.
    Part {
        path: String,
        offset: u64,
        bytes: u64,
        write_offset: u64,
    },
    /// The new length of a file.
    Length { path: String, bytes: u64 },
    /// A change to a folder.
    Name(NameChange),
}
