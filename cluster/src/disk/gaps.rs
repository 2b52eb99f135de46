//! Records where a disk falls short of a real one.
//!
//! The record is one of the node's logs, so it is fetched from a host, and outlasts a failed start.

use std::collections::BTreeSet;
use std::fs::File;
use std::io::{self, Write};
use std::path::{Path, PathBuf};

use faults::evidence::DiskGap;

use crate::trace::OrWarn;

/// The log with a line of JSON for each [`DiskGap`] that a node has met, beside its other logs.
pub const DISK_GAPS_LOG: &str = "disk-gaps.log";

#[derive(Debug)]
pub(super) struct Gaps {
    log: PathBuf,
    met: BTreeSet<DiskGap>,
}

impl Gaps {
    pub(crate) fn new(log_dir: &Path) -> Self {
        Gaps {
            log: log_dir.join(DISK_GAPS_LOG),
            met: BTreeSet::new(),
        }
    }

    pub(crate) fn note(&mut self, gap: DiskGap) {
        if self.met.insert(gap) {
            self.append(gap).or_warn("record a gap of the disk");
        }
    }

    fn append(&self, gap: DiskGap) -> io::Result<()> {
        let mut log = File::options().append(true).create(true).open(&self.log)?;
        log.write_all((serde_json::to_string(&gap)? + "\n").as_bytes())
    }
}
