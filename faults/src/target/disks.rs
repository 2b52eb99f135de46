//! The interface between faults and the nodes' disks.

use histories::Value;
use serde::{Deserialize, Serialize};

use super::{Census, FileAccess, Harm, TargetError, Trap};

/// What a disk guarantees about directory changes (docs/disk-faults.md).
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, clap::ValueEnum)]
#[serde(rename_all = "kebab-case")]
pub enum DiskModel {
    /// What POSIX guarantees: a file's name needs an fsync of its directory
    #[default]
    Strict,
    /// Any fsync makes all earlier directory changes durable
    Ordered,
    /// What ext4 guarantees with its default options: directory changes persist in order
    Ext4,
}

/// The nodes' disks. A node's disk is the file system under its data directory.
///
/// Paths are relative to the data directory, which is itself `.`. In a pattern, `*` matches any
/// string and `?` any one character. A path also matches by its kind, as a [`Census`] names it.
pub trait Disks {
    /// Arms a power failure that triggers as soon as the node has unsynced data. The disk answers
    /// no requests after that. The caller must follow this with
    /// [`lose_power`](Disks::lose_power).
    fn arm_power_loss(&self, node: &str) -> Result<(), TargetError>;

    /// Cuts the node's power: kills it like [`Target::kill`](super::Target::kill) and drops its
    /// unsynced data. If a power failure is armed, first waits up to `wait_ms` for it to trigger.
    /// If the node is not running, drops the unsynced data it left behind.
    ///
    /// Returns evidence: `{"gone" [412] "lost_bytes" 96 "lost_names" 1 "lost_truncations" 0 "files"
    /// {"log" 96} "names" ["create log.new"]}`.
    fn lose_power(&self, node: &str, wait_ms: u64) -> Result<Value, TargetError>;

    /// Installs a rule for `fault` on the node's disk. The rule persists across restarts.
    fn impose(&self, node: &str, fault: u64, rule: &DiskRule) -> Result<Value, TargetError>;

    /// Removes the rule of `fault`, if any. A crash that the rule triggered is complete on return.
    ///
    /// Returns the number of affected operations and the path of the first as evidence:
    /// `{"hits" 3 "first" "log"}`. After a crash, `"crash"` holds the evidence of `lose_power`,
    /// and `"at"` the kind of operation: `"rename snap/#"`.
    fn lift(&self, node: &str, fault: u64) -> Result<Value, TargetError>;

    /// Corrupts the node's files that match `path`, on disk and in the page cache.
    ///
    /// Returns evidence: `[{"path" "log" "offset" 17 "bit" 3}]`. It is empty if no file matches.
    fn damage(&self, node: &str, path: &str, spots: &[Spot]) -> Result<Value, TargetError>;

    /// Returns whether the rule of `fault` has affected an operation, and its crash is complete.
    fn has_fired(&self, node: &str, fault: u64) -> Result<bool, TargetError>;

    /// Returns whether the node made such an operation since the previous call for it.
    fn has_seen(&self, node: &str, access: &FileAccess) -> Result<bool, TargetError>;

    /// Returns the operations that the node made since the previous call.
    fn take_census(&self, node: &str) -> Result<Census, TargetError>;

    /// Harms the files of a node that is down.
    ///
    /// Returns evidence for each file that changed: `[{"path" "log" "bytes" 96 "left" 17}]`.
    fn harm(&self, node: &str, harm: &Harm) -> Result<Value, TargetError>;
}

/// A disk fault that stays installed until it is lifted.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum DiskRule {
    /// The node crashes once, at a matching operation.
    Trap(Trap),
    /// Operations fail with EIO.
    Fail {
        /// The operations that fail.
        access: FileAccess,
        /// Whether only the first matching operation fails.
        once: bool,
    },
    /// Operations that need space fail with ENOSPC.
    Full,
    /// Operations are delayed.
    Slow {
        /// The operations that are delayed.
        access: FileAccess,
        /// The delay added to each.
        delay_ms: u64,
    },
    /// These fsyncs report success but make nothing durable.
    Lie(FileAccess),
}

/// How a node crashes at an operation.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum Crash {
    /// The node is killed. All its writes survive.
    Kill,
    /// The node loses power. All unsynced data is lost.
    PowerLoss,
    /// The node loses power with writes in flight. In the file that triggered the crash, a prefix
    /// of the unsynced data survives.
    TornWrite {
        /// The surviving share of those bytes, in thousandths, taken in write order.
        keep_permille: u64,
        /// The file offset of the tear is rounded down to a multiple of this.
        boundary_bytes: u64,
    },
}

/// A position in one of the files that match a pattern.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Spot {
    /// The file's position among the matches sorted by path, in millionths.
    pub file_ppm: u64,
    /// Limits the range to this many bytes at the end of the file. 0 means the whole file.
    pub last_bytes: u64,
    /// The offset within that range, in millionths of its length.
    pub offset_ppm: u64,
    /// The damage to apply.
    pub damage: Damage,
}

/// The damage done at a position in a file.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum Damage {
    /// Flips this bit of the byte, 0 to 7.
    Bit(u8),
    /// Zeroes this many bytes, stopping at the end of the file.
    Zeros(u64),
}

impl DiskRule {
    /// Returns the operations that it applies to.
    pub fn access(&self) -> Option<&FileAccess> {
        match self {
            DiskRule::Trap(Trap { access, .. })
            | DiskRule::Fail { access, .. }
            | DiskRule::Slow { access, .. }
            | DiskRule::Lie(access) => Some(access),
            DiskRule::Full => None,
        }
    }
}
