//! Where a node's disk has fallen short of a real one.

use std::fmt;

use serde::{Deserialize, Serialize};

/// Something that ext4 would have done, and a node's disk did not.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum DiskGap {
    /// It refused to make a file without a name.
    Tmpfile,
    /// It refused an extended attribute.
    Attributes,
    /// It refused a flag of renameat2(2).
    RenameFlags,
    /// It refused a mode of fallocate(2).
    FallocateMode,
    /// The calls that the kernel keeps from it could not be relayed. The node need not have made any.
    NoRelay,
}

impl fmt::Display for DiskGap {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            DiskGap::Tmpfile => "refused O_TMPFILE",
            DiskGap::Attributes => "refused extended attributes (xattr)",
            DiskGap::RenameFlags => "refused RENAME_EXCHANGE or RENAME_WHITEOUT",
            DiskGap::FallocateMode => "refused fallocate(2) with COLLAPSE_RANGE or INSERT_RANGE",
            DiskGap::NoRelay => {
                "got no seccomp listener, so sync(2) and syncfs(2) made nothing durable"
            }
        })
    }
}
