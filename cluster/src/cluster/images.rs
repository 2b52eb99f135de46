//! Records the nodes' disks, and puts crash images on them.

use std::os::unix::fs::symlink;
use std::path::Path;
use std::{fs, io};

use basics::{Context, Result};
use faults::Crash;
use faults::evidence::Losses;
use nix::mount::{MsFlags, mount};

use super::Cluster;
use super::replacements::renew;
use crate::disk::images;
use crate::error::ClusterError;
use crate::node::running::Node;
use crate::selection::Selection;

impl Cluster {
    pub(super) fn begin_recording(&self, node: &Node) -> Result<(), ClusterError> {
        let Some((disk, (log, origin))) = node.disk().zip(self.recordings.get(&node.spec.name))
        else {
            return Ok(());
        };
        (disk.begin_recording(log, *origin)).map_err(|error| ClusterError::File {
            path: log.display().to_string(),
            error,
        })
    }

    /// Replaces the data of a node that was only prepared by the image of a crash just before
    /// `instant_ns` of a recording. Its next start is a restart.
    pub fn restore_image(
        &self,
        name: &str,
        log: &Path,
        instant_ns: u64,
        crash: Crash,
        selection: Option<&Selection>,
    ) -> Result<Losses> {
        let (node, disk) = self.disk(name)?;
        let (data, mut losses) = (&node.spec.data_dir, Losses::default());
        let restored = disk.rewrite(|| {
            renew(data, &[])?;
            losses = images::derive(log, instant_ns, crash, selection, data)?;
            Ok(())
        });
        restored.or_failed(format!("failed to make the crash image of {name}"))?;
        self.end_first_start(node);
        self.begin_recording(node)?;
        Ok(losses)
    }

    /// Makes paths into `former`, the folder that a node had when its image was recorded, lead into its
    /// present one, since the system may have stored them. Only the sandbox sees this.
    pub fn redirect_folder(&self, name: &str, former: &Path) -> Result<()> {
        let data = &self.disk(name)?.0.spec.data_dir;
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
        link_entries().or_failed(format!("failed to redirect {}", former.display()))
    }
}
