//! Lists of the files that a program creates in temporary folders.

use std::ffi::{OsStr, OsString};
use std::fs::{self, File, Metadata};
use std::io::{self, Write};
use std::path::{Component, Path, PathBuf};
use std::time::{Duration, SystemTime};

use serde::{Deserialize, Serialize};

/// The variable that carries a [`Watch`].
pub const VARIABLE: &str = "WHITEWATER_TEMPORARY";

/// The folder of a run that has a list for each node.
pub const LISTS: &str = "temporary";

/// Begins the name of the folder in `/tmp` where all JVMs of a user keep their counters.
const JVM_COUNTERS: &str = "hsperfdata_";

/// How far the birth of a file may lie from the call that was seen to create it.
const BIRTH_TOLERANCE: Duration = Duration::from_secs(2);

/// Which creations of a node are listed, and where.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Watch {
    /// The folder of the run. Nothing in it is temporary.
    pub run: PathBuf,
    /// The node's name.
    pub node: String,
    /// The temporary folders.
    pub folders: Vec<PathBuf>,
}

/// What a call is about to create.
#[derive(Debug, Clone, Copy)]
pub enum Creating {
    /// A file, with these flags of open(2).
    File(i32),
    /// A folder of this mode.
    Folder(u32),
}

/// A file or folder that a node has created.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Creation {
    /// Where it is.
    pub path: PathBuf,
    /// Whether it lies directly in a temporary folder.
    pub is_outermost: bool,
    /// Whether it was made in the manner of mkstemp(3) or mkdtemp(3).
    pub is_exclusive: bool,
    /// When the call was made.
    pub at: SystemTime,
}

impl Watch {
    /// Returns the value of [`VARIABLE`].
    pub fn to_value(&self) -> OsString {
        serde_json::to_string(self).unwrap_or_default().into()
    }

    /// Reads the value of [`VARIABLE`].
    pub fn from_value(value: &OsStr) -> Option<Self> {
        serde_json::from_str(value.to_str()?).ok()
    }

    /// Returns the path of the node's list.
    pub fn list(&self) -> PathBuf {
        self.run.join(LISTS).join(&self.node)
    }

    /// Lists an absolute path before the call that creates it, if it is temporary and not there yet.
    pub fn note(&self, path: &Path, creating: Creating) -> io::Result<()> {
        let is_temporary = self.folders.iter().any(|folder| path.starts_with(folder))
            && !path.starts_with(&self.run)
            && path.components().all(|step| step != Component::ParentDir);
        if !is_temporary || fs::symlink_metadata(path).is_ok() {
            return Ok(());
        }
        let creation = Creation {
            path: path.components().collect(),
            is_outermost: path.parent().is_some_and(|parent| self.is_folder(parent)),
            is_exclusive: match creating {
                Creating::File(flags) => flags & nix::libc::O_EXCL != 0,
                Creating::Folder(mode) => mode & 0o777 == 0o700,
            },
            at: SystemTime::now(),
        };
        let line = serde_json::to_string(&creation)? + "\n";
        fs::create_dir_all(self.run.join(LISTS))?;
        let mut list = (File::options().append(true).create(true)).open(self.list())?;
        list.write_all(line.as_bytes())
    }

    fn is_folder(&self, path: &Path) -> bool {
        let in_tmp = path.strip_prefix("/tmp").ok().and_then(Path::to_str);
        self.folders.iter().any(|folder| folder == path)
            || in_tmp.is_some_and(|name| name.starts_with(JVM_COUNTERS) && !name.contains('/'))
    }
}

impl Creation {
    /// Reads a list. A kill may have torn a line, which is skipped.
    pub fn read_all(list: &Path) -> Vec<Creation> {
        let bytes = fs::read(list).unwrap_or_default();
        let lines = bytes.split(|byte| *byte == b'\n');
        Vec::from_iter(lines.filter_map(|line| serde_json::from_slice(line).ok()))
    }

    /// Returns the file or folder, unless it is gone or another has taken its name.
    pub fn find(&self) -> Option<Metadata> {
        let found = fs::symlink_metadata(&self.path).ok()?;
        let (earliest, latest) = (self.at - BIRTH_TOLERANCE, self.at + BIRTH_TOLERANCE);
        let is_the_same = match found.created() {
            Ok(born) => (earliest..=latest).contains(&born),
            // Not every file system knows when a file was born.
            Err(_) => found.modified().is_ok_and(|changed| changed >= earliest),
        };
        (is_the_same && (found.is_file() || found.is_dir())).then_some(found)
    }
}
