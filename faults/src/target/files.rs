//! What nodes do to their files, and what a fault can do at that moment or to files at rest.

use std::collections::BTreeMap;
use std::fmt;
use std::str::FromStr;

use serde::{Deserialize, Serialize};
use strum::{IntoStaticStr, VariantArray};

use super::Crash;
use crate::names::by_name;

/// An operation that a node performs on its disk.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord, VariantArray, IntoStaticStr)]
#[strum(serialize_all = "kebab-case")]
#[non_exhaustive]
pub enum FileOperation {
    /// A read that misses the page cache.
    Read,
    /// A write to a file. In a rule it includes a truncation.
    Write,
    /// An fsync of a file or directory.
    Fsync,
    /// A rename. A rule matches either of its paths.
    Rename,
    /// The creation of a file or of a link.
    Create,
    /// A change of a file's length, or an allocation of space for it.
    Truncate,
    /// The removal of a file.
    Unlink,
    /// The creation of a directory.
    Mkdir,
    /// The removal of a directory.
    Rmdir,
}
by_name!(FileOperation, "disk operation");

/// An operation on the paths that match a pattern, written as in `rename snap/#.tmp`.
#[derive(Debug, Clone, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
#[non_exhaustive]
pub struct FileAccess {
    /// The operation.
    pub operation: FileOperation,
    /// The pattern.
    pub path: String,
}

/// How often each operation was made on each kind of file. Reads are left out.
pub type Census = BTreeMap<FileAccess, u64>;

impl FileAccess {
    /// Names an operation on these paths.
    pub fn new(operation: FileOperation, path: impl Into<String>) -> Self {
        FileAccess {
            operation,
            path: path.into(),
        }
    }
}

impl fmt::Display for FileAccess {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} {}", self.operation, self.path)
    }
}

impl FromStr for FileAccess {
    type Err = basics::Error;

    fn from_str(text: &str) -> basics::Result<Self> {
        match text.split_once(' ') {
            Some((operation, path)) if !path.is_empty() => {
                Ok(FileAccess::new(operation.parse::<FileOperation>()?, path))
            }
            _ => Err(
                basics::Error::usage(format!("{text:?} is not a file operation"))
                    .with_hint("e.g. \"rename snap/*\""),
            ),
        }
    }
}

impl TryFrom<String> for FileAccess {
    type Error = basics::Error;

    fn try_from(text: String) -> basics::Result<Self> {
        text.parse()
    }
}

impl From<FileAccess> for String {
    fn from(access: FileAccess) -> String {
        access.to_string()
    }
}

/// A crash of a node that waits on its disk for an operation. It happens once.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Trap {
    /// The operations that it counts.
    pub(crate) access: FileAccess,
    /// It waits for the nth of them, counting from 1.
    pub nth: u64,
    /// It then moves on by this many operations on any file. Reads do not count.
    pub later: u64,
    /// If true, the operation completes first, but the node never sees the result.
    pub after: bool,
    /// How long the node lives on with a disk that no longer answers.
    pub stall_ms: u64,
    /// The kind of crash.
    pub crash: Crash,
    /// Which unsynced changes survive, if the crash is a [`Crash::PowerLoss`].
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reorder: Option<Reordering>,
}

impl Trap {
    /// Creates a crash that comes at once, at the nth matching operation.
    pub fn new(access: FileAccess, nth: u64, after: bool, crash: Crash) -> Self {
        Trap {
            access,
            nth,
            later: 0,
            after,
            stall_ms: 0,
            crash,
            reorder: None,
        }
    }
}

/// What is done to whole files. Of those that match `path`, sorted by path, `file_ppm` chooses one,
/// in millionths.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[allow(missing_docs, reason = "the variants explain their fields")]
pub enum Harm {
    /// Cuts a file at `offset_ppm` millionths of its `last_bytes`. 0 stands for the whole file.
    Truncate {
        path: String,
        file_ppm: u64,
        last_bytes: u64,
        offset_ppm: u64,
    },
    /// Deletes a file.
    Delete { path: String, file_ppm: u64 },
    /// Copies the data folder for a fault. Only this may be done while the node runs.
    Copy { fault: u64 },
    /// Replaces the data folder's content by that copy.
    Restore { fault: u64 },
}

/// Which unsynced changes survive a power failure. A seed decides what the pattern leaves open.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord, VariantArray, IntoStaticStr)]
#[strum(serialize_all = "kebab-case")]
#[non_exhaustive]
pub enum Reordering {
    /// The last change, and no earlier write.
    OnlyLast,
    /// All but one change.
    AllButOne,
    /// The changes of one file but not of the others, or the reverse.
    OneFile,
    /// The lengths of the files, but not the data that was appended to them.
    LengthOnly,
    /// All but one sector of a write.
    AllButOneSector,
    /// A random set of changes and sectors.
    Random,
}
by_name!(Reordering, "reordering");
