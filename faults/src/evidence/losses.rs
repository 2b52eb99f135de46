//! What a node's disk lost in a power failure.

use std::fmt;

use histories::{FaultSpan, Value, from_value};
use serde::de::Error as _;
use serde::{Deserialize, Deserializer, Serialize, Serializer};

use super::{DiskHits, Reordered, entries};

/// The unsynced changes that one node lost. The lists may be cut short, the counts are not.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Losses {
    /// The number of written bytes that were lost.
    pub lost_bytes: u64,
    /// The number of changes to folders that were undone.
    pub lost_names: u64,
    /// The number of truncations that were undone.
    pub lost_truncations: u64,
    /// The lost bytes of each file.
    #[serde(serialize_with = "write_files", deserialize_with = "read_files")]
    pub files: Vec<(String, u64)>,
    /// The undone changes to folders, in their original order.
    pub names: Vec<NameChange>,
    /// How many bytes of a torn write survived.
    #[serde(skip_serializing_if = "is_zero")]
    pub torn_bytes: u64,
    /// How often a memory limit had forced a writeback before the failure.
    #[serde(skip_serializing_if = "is_zero")]
    pub written_back: u64,
    /// The lost bytes that a failed fsync had stranded, in each file that the node went on using.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[serde(serialize_with = "write_files", deserialize_with = "read_files")]
    pub stranded: Vec<(String, u64)>,
    /// Set if the failure kept some of the unsynced changes, in any order.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub reordered: Option<Reordered>,
}

impl Losses {
    /// Returns each node that lost something in this fault, at its start or at a later crash.
    pub fn of(fault: &FaultSpan) -> impl Iterator<Item = (&str, Losses)> {
        let nodes = entries(&fault.inject_evidence).chain(entries(&fault.heal_evidence));
        nodes.filter_map(|(node, found)| {
            let crash = from_value::<DiskHits>(found).and_then(|it| it.crash);
            let losses = crash.or_else(|| from_value(found))?;
            (losses != Losses::default()).then_some((node, losses))
        })
    }

    /// Returns whether anything was lost. Otherwise the power failure was only a kill.
    pub(crate) fn is_any(&self) -> bool {
        self.lost_bytes > 0 || self.lost_names > 0 || self.lost_truncations > 0
    }
}

/// A change to a folder. Paths are relative to the data directory.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub enum NameChange {
    /// A file or folder was made.
    Create(String),
    /// A file or folder was removed.
    Remove(String),
    /// A file or folder was renamed.
    Rename {
        /// The old path.
        from: String,
        /// The new path.
        to: String,
    },
}

impl fmt::Display for NameChange {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            NameChange::Create(path) => write!(f, "create {path}"),
            NameChange::Remove(path) => write!(f, "remove {path}"),
            NameChange::Rename { from, to } => write!(f, "rename {from} to {to}"),
        }
    }
}

impl From<NameChange> for String {
    fn from(change: NameChange) -> Self {
        change.to_string()
    }
}

/// Reads the stored form. It cannot show where an old path with ` to ` in it ends.
impl TryFrom<String> for NameChange {
    type Error = basics::Error;

    fn try_from(stored: String) -> basics::Result<Self> {
        let change = match stored.split_once(' ') {
            Some(("create", path)) => Some(NameChange::Create(path.into())),
            Some(("remove", path)) => Some(NameChange::Remove(path.into())),
            Some(("rename", paths)) => paths.split_once(" to ").map(|(from, to)| {
                let (from, to) = (from.into(), to.into());
                NameChange::Rename { from, to }
            }),
            _ => None,
        };
        change.ok_or_else(|| {
            basics::Error::usage(format!("{stored:?} is not a change to a directory"))
        })
    }
}

fn is_zero(count: &u64) -> bool {
    *count == 0
}

/// Files are stored as a map, in their order.
fn write_files<S: Serializer>(files: &[(String, u64)], to: S) -> Result<S::Ok, S::Error> {
    to.collect_map(files.iter().map(|(path, bytes)| (path, bytes)))
}

fn read_files<'de, D: Deserializer<'de>>(from: D) -> Result<Vec<(String, u64)>, D::Error> {
    let stored = Value::deserialize(from)?;
    let files = entries(&stored).map(|(path, bytes)| Some((path.to_owned(), bytes.as_u64()?)));
    let files: Option<_> = files.collect();
    files.ok_or_else(|| D::Error::custom("expected a number of bytes"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn losses_are_written_as_they_were_read() {
        let counts = r#""lost_bytes":99,"lost_names":3,"lost_truncations":0"#;
        let names = r#""names":["create a b","rename a b to c","remove d"]"#;
        for more in ["", r#","torn_bytes":5,"written_back":1,"stranded":{"z":2}"#] {
            let stored = format!(r#"{{{counts},"files":{{"z":96,"a":3}},{names}{more}}}"#);
            let value: Value = serde_json::from_str(&stored).expect("is JSON");
            let losses: Losses = from_value(&value).expect("are losses");
            let (from, to) = ("a b".to_owned(), "c".to_owned());
            assert_eq!(losses.names[1], NameChange::Rename { from, to });
            let written = serde_json::to_string(&histories::to_value(&losses));
            assert_eq!(written.expect("is plain data"), stored);
        }
    }
}
