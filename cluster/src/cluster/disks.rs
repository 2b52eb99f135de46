//! The disks of a cluster's nodes, with their faults, recordings and crash images.

use std::path::Path;
use std::sync::Arc;
use std::sync::mpsc::{Receiver, channel};
use std::thread;
use std::time::Duration;

use basics::{Context, Result};
use faults::evidence::Losses;
use faults::target::{Census, FileAccess, Harm};
use faults::{Crash, DiskRule, Spot, TargetError, Unavailable};
use histories::Value;

use super::Cluster;
use super::replacements::renew;
use super::target::in_plain_mode;
use crate::disk::{NodeDisk, images};
use crate::doctor;
use crate::error::ClusterError;
use crate::node::running::Node;
use crate::node::spec::NodeSpec;
use crate::process::scope::gone;
use crate::selection::Selection;
use crate::trace::OrWarn;

impl faults::Disks for Cluster {
    fn arm_power_loss(&self, node: &str) -> Result<(), TargetError> {
        self.disk(node)?.1.arm_power_loss();
        Ok(())
    }

    fn lose_power(&self, node: &str, wait_ms: u64) -> Result<Value, TargetError> {
        let (node, disk) = self.disk(node)?;
        disk.cut_power(Duration::from_millis(wait_ms));
        let killed = node.kill()?;
        let mut evidence = vec![gone(&killed.processes)];
        if let Value::Map(losses) = histories::to_value(&killed.loss) {
            evidence.extend(losses);
        }
        Ok(Value::Map(evidence))
    }

    fn impose(&self, node: &str, fault: u64, rule: &DiskRule) -> Result<Value, TargetError> {
        self.disk(node)?.1.impose(fault, rule.clone());
        Ok(Value::Nil)
    }

    fn lift(&self, node: &str, fault: u64) -> Result<Value, TargetError> {
        let (_, disk) = self.disk(node)?;
        disk.lift(fault)
            .map_err(|error| TargetError(format!("cannot heal the disk of {node}: {error}")))
    }

    fn damage(&self, node: &str, path: &str, spots: &[Spot]) -> Result<Value, TargetError> {
        let (_, disk) = self.disk(node)?;
        disk.damage(path, spots)
            .map_err(|error| TargetError(format!("cannot damage the files of {node}: {error}")))
    }

    fn has_fired(&self, node: &str, fault: u64) -> Result<bool, TargetError> {
        Ok(self.disk(node)?.1.has_fired(fault))
    }

    fn has_seen(&self, node: &str, access: &FileAccess) -> Result<bool, TargetError> {
        Ok(self.disk(node)?.1.has_seen(access))
    }

    fn take_census(&self, node: &str) -> Result<Census, TargetError> {
        Ok(self.disk(node)?.1.take_census())
    }

    fn harm(&self, node: &str, harm: &Harm) -> Result<Value, TargetError> {
        let (_, disk) = self.disk(node)?;
        disk.harm(harm)
            .map_err(|error| TargetError(format!("cannot change the files of {node}: {error}")))
    }
}

/// Checks that FUSE disks are requested and available.
pub(super) fn check_disks(are_wanted: bool, can_mount: bool) -> Result<(), Unavailable> {
    if !are_wanted {
        return Err(no_disks());
    }
    if !can_mount {
        return Err(in_plain_mode(
            "nodes have no mount namespaces, and so no disks of their own",
        ));
    }
    doctor::try_disks()
}

/// Opens a node's disk and adds the receiver of its crash requests to `crashes`.
pub(super) fn open_disk(
    node: &NodeSpec,
    seed: u64,
    crashes: &mut Vec<Receiver<()>>,
) -> Result<NodeDisk, ClusterError> {
    let (crashed, requests) = channel();
    crashes.push(requests);
    let kept = node.data_dir.with_extension("unsynced");
    NodeDisk::open(&node.data_dir, &kept, &node.log_dir, seed, crashed).map_err(|error| {
        ClusterError::File {
            path: node.data_dir.display().to_string(),
            error,
        }
    })
}

/// Starts a thread per node that kills the node when its disk requests a crash. The thread exits
/// when the node is dropped.
pub(super) fn watch_crashes(
    nodes: &Arc<[Node]>,
    crashes: Vec<Receiver<()>>,
) -> Result<(), ClusterError> {
    for (at, requests) in crashes.into_iter().enumerate() {
        let name = &nodes[at].spec.name;
        let all = Arc::downgrade(nodes);
        let watch = move || {
            for () in requests {
                // A failure leaves the crash incomplete, which healing the fault reports.
                if let Some(all) = all.upgrade() {
                    all[at].finish_crash().or_warn("crash a node");
                }
            }
        };
        let named = thread::Builder::new().name(format!("crash {name}"));
        named.spawn(watch).map_err(|error| ClusterError::Node {
            action: "watch the disk of",
            node: name.to_string(),
            error,
        })?;
    }
    Ok(())
}

/// Returns the reason why disk faults are unavailable when they were not requested.
pub(crate) fn no_disks() -> Unavailable {
    Unavailable {
        cause: "the nodes' data directories are on this machine's own file system".into(),
        remedy: "run with --disk-faults".into(),
    }
}

/// Records the nodes' disks, and puts crash images on them.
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
}
