//! Disks that can fail: a FUSE file system on each node's data folder that tracks unsynced changes.
//!
//! * [`unsynced`]: the unsynced writes of a file (no I/O).
//! * [`journal`]: the unsynced directory changes (no I/O).
//! * [`tree`]: the files by inode number and name.
//! * [`files`], [`content`], [`loss`]: apply those three to a real folder, without FUSE.
//! * [`rules`]: the active faults.
//! * [`census`]: counts and watches the operations.
//! * [`damage`]: damages, deletes and restores files.
//! * [`recording`], [`images`]: record all changes, and derive from that what a crash would have left.
//! * [`gate`]: holds requests back during a crash.
//! * [`served`]: a node's disk across restarts and crashes.
//! * [`adapter`]: the FUSE request handlers.
//! * [`relay`]: brings it the calls that FUSE does not.
//! * [`gaps`]: records the calls that it refuses.
//! * [`mount`]: mounts the disk.
//!
//! The disk gives the guarantees of POSIX and no more:
//!
//! * fsync and fdatasync of a file make its content and size durable, not its name. O_SYNC and
//!   O_DSYNC do the same after each write. O_DIRECT alone makes nothing durable.
//! * fsync of a directory makes its entries durable: creations, removals and renames. ext4 does
//!   this on any file's fsync, because it writes its journal in order, and so does our ordered
//!   mode. A program that relies on that loses data on other file systems and on a strict disk.
//! * sync and syncfs are an fsync of every file and directory.
//! * After a failed fsync, a later one writes only the pages that changed again.
//! * A rename is atomic.
//! * Modes, owners and times are durable at once. So is the initial content of the folder.
//! * Writes to mapped pages reach the disk when the kernel writes them back: at msync(2), munmap(2)
//!   or process exit.
//! * A killed process loses none of its writes.
//!
//! The real folder always matches the node's view, so it can be inspected after the run. Only the
//! undo data for a power failure is held in memory.

mod adapter;
mod census;
mod content;
mod conversions;
mod damage;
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
mod rules;
mod served;
mod sparse;
mod tree;
mod unsynced;

pub use gaps::DISK_GAPS_LOG;
pub(crate) use rules::Rule;
pub(crate) use served::{NodeDisk, try_in, use_in_trial};

#[cfg(test)]
mod tests;
