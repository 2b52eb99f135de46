//! Starts nodes on what they have left in an earlier run.

use std::os::unix::fs::symlink;
use std::path::Path;
use std::{fs, io};

use nix::mount::{MsFlags, mount};

use super::Cluster;
use crate::error::ClusterError;
use crate::files::{copy_folder, empty_data};
use crate::node::running::Node;

impl Cluster {
    /// Replaces the data of a node that is only prepared by a copy of that in its former folder, if it has
    /// one. Its next start is then a restart.
    pub(super) fn take_former_data(&self, node: &Node) -> Result<(), ClusterError> {
        let Some(former) = self.former_folders.get(&node.spec.name) else {
            return Ok(());
        };
        let data = &node.spec.data_dir;
        let copy = || {
            empty_data(data)?;
            for entry in fs::read_dir(former.join(data.file_name().unwrap_or_default()))? {
                let entry = entry?;
                copy_folder(&entry.path(), &data.join(entry.file_name()))?;
            }
            Ok(())
        };
        node.rewrite_data(copy).map_err(failure_at(former))?;
        self.end_first_start(node);
        self.redirect_folder(&node.spec.name, former)
    }

    /// Makes paths into `former`, the folder that a node had in an earlier run, lead into its present
    /// one, since the system may have stored them. Call it only in a sandbox, which alone then sees this.
    pub fn redirect_folder(&self, name: &str, former: &Path) -> Result<(), ClusterError> {
        let data = &self.node(name)?.spec.data_dir;
        // A bind mount would show what lies under the disk, which the node mounts in a namespace of its own.
        let link_entries = || -> io::Result<()> {
            let tmpfs = Some("tmpfs");
            mount(tmpfs, former, tmpfs, MsFlags::empty(), Some("mode=755"))?;
            for entry in fs::read_dir(data.parent().unwrap_or(data))? {
                let entry = entry?;
                symlink(entry.path(), former.join(entry.file_name()))?;
            }
            Ok(())
        };
        link_entries().map_err(failure_at(former))
    }
}

impl Node {
    /// Changes the files of a node that is down. They count as synced.
    pub(super) fn rewrite_data(&self, change: impl FnOnce() -> io::Result<()>) -> io::Result<()> {
        match self.disk() {
            Some(disk) => disk.rewrite(change),
            None => change(),
        }
    }
}

fn failure_at(path: &Path) -> impl FnOnce(io::Error) -> ClusterError {
    let path = path.display().to_string();
    |error| ClusterError::File { path, error }
}
