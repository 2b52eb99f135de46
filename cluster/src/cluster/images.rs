//! Records the nodes' disks, and puts crash images on them.

use std::path::Path;

use basics::{Context, Result};
use faults::Crash;
use faults::evidence::Losses;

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
    #[doc(hidden)]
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
}
