//! Empties nodes, so that they join the cluster anew.

use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::{fs, io};

use faults::target::Replacements;
use faults::{Name, TargetError};

use super::Cluster;
use crate::files::empty_data;
use crate::node::spec::NodeCommand;

/// How a node is started after it was emptied, in place of what it was first given.
#[derive(Debug, Clone, Default)]
pub struct Incarnation {
    /// Extra arguments of its program, for every later start.
    pub join_args: Vec<OsString>,
    /// The files that it had before its first start, with their texts.
    pub files: Vec<(PathBuf, String)>,
    /// Its programs.
    pub commands: Vec<NodeCommand>,
    /// The commands of each version, after its name.
    pub versions: Vec<(String, Vec<NodeCommand>)>,
    /// What runs before its first start.
    pub prepare: Vec<NodeCommand>,
}

/// Makes the next incarnation of a node, which will join the given members.
pub(super) type Renewal = Box<dyn Fn(&str, &[Name]) -> basics::Result<Incarnation> + Send + Sync>;

impl Cluster {
    /// Lets nodes be replaced, with commands and files that may differ each time.
    pub fn set_renewal(&mut self, renewal: Renewal) {
        self.renewal = Some(renewal);
    }
}

impl Replacements for Cluster {
    fn dismiss(&self, node: &str) -> Result<(), TargetError> {
        self.node(node)?.dismiss();
        Ok(())
    }

    fn empty(&self, name: &str, members: &[Name]) -> Result<(), TargetError> {
        let failed = |why: String| TargetError(format!("cannot empty {name}: {why}"));
        let node = self.node(name)?;
        let renewal = (self.renewal.as_ref()).ok_or_else(faults::target::no_replacements)?;
        let next = renewal(name, members).map_err(|why| failed(why.to_string()))?;
        node.restart_with(next.commands);
        node.versions.lock().renew(next.versions);
        node.kill()?;
        let renewed = node.rewrite_data(|| renew(&node.spec.data_dir, &next.files));
        renewed.map_err(|error| failed(error.to_string()))?;
        node.join_with(next.join_args);
        Ok(node.prepare_with(next.prepare)?)
    }

    fn becomes_ready(&self, node: &str, limit_ms: u64) -> bool {
        self.await_ready(node, limit_ms).is_ok()
    }
}

/// Deletes all that is in the folder `data`, and writes the files.
pub(super) fn renew(data: &Path, files: &[(PathBuf, String)]) -> io::Result<()> {
    empty_data(data)?;
    files.iter().try_for_each(|(path, text)| {
        path.parent().map_or(Ok(()), fs::create_dir_all)?;
        fs::write(path, text)
    })
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::symlink;

    use super::*;

    #[test]
    fn emptying_a_node_follows_no_link() {
        let folder = tempfile::tempdir().unwrap();
        let [data, linked, outside] =
            ["data", "linked", "outside"].map(|name| folder.path().join(name));
        fs::create_dir(&outside).unwrap();
        fs::write(outside.join("precious"), "mine").unwrap();
        fs::create_dir(&data).unwrap();
        symlink(&outside, data.join("wal")).unwrap();
        renew(&data, &[]).unwrap();
        assert_eq!(fs::read_dir(&data).unwrap().count(), 0);

        symlink(&outside, &linked).unwrap();
        for data in [linked.join(""), linked] {
            let why = renew(&data, &[]).unwrap_err().to_string();
            assert!(why.contains("is a symbolic link"), "{why}");
        }
        assert!(outside.join("precious").exists());
    }
}
