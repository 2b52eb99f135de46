//! Disks that can fail: a FUSE file system on each node's data folder that tracks unsynced changes.
//!
//! * [`unsynced`]: the unsynced writes of a file (no I/O).
//! * [`journal`]: the unsynced directory changes (no I/O).
//! * [`tree`]: the files by inode number and name.
//! * [`files`], [`content`], [`attributes`], [`durability`], [`loss`]: apply those three to a real folder, without FUSE.
//! * [`allocation`]: when ext4 writes a file back without a sync.
//! * [`reorder`], [`subsets`]: a power failure that keeps some unsynced changes, and which.
//! * [`rules`]: the active faults.
//! * [`census`]: counts and watches the operations.
//! * [`damage`]: damages, deletes and restores files.
//! * [`recording`], [`replay`], [`images`]: record all changes, and derive from that what a crash would have left.
//! * [`gate`]: holds requests back during a crash.
//! * [`served`]: a node's disk across restarts and crashes.
//! * [`adapter`], [`synchronous`]: the FUSE request handlers.
//! * [`relay`]: brings it the calls that FUSE does not.
//! * [`gaps`]: records the calls that it refuses.
//! * [`mount`]: mounts the disk.
//!
//! The table in docs/disk-faults.md states what the disk guarantees.
//!
//! The real folder always matches the node's view, so it can be inspected after the run. Only the
//! undo data for a power failure is held in memory.

mod adapter;
mod allocation;
mod attributes;
mod census;
mod content;
mod conversions;
mod damage;
mod durability;
mod files;
mod gaps;
mod gate;
pub mod images;
mod journal;
mod loss;
pub(crate) mod mount;
mod pattern;
mod recording;
pub(crate) mod relay;
mod reorder;
mod replay;
mod rules;
mod served;
mod sparse;
mod subsets;
mod synchronous;
mod tree;
mod unsynced;

pub use gaps::DISK_GAPS_LOG;
pub(crate) use served::{NodeDisk, try_in, use_in_trial};

#[cfg(test)]
mod tests;
