//! What a node on this machine uses, according to `/proc` and its data directory.

use std::fs;
use std::path::Path;

use basics::{Context, Error, Result};
use procfs::FromRead;
use procfs::process::StatM;
use walkdir::os::unix::MetadataExt;

/// A directory with more entries is not measured.
const FILES_MAX: usize = 100_000;

/// A node's processes, by ID.
#[derive(Default)]
pub(super) struct Processes(pub Vec<i32>);

impl Processes {
    /// Counts anonymous pages only. Those of files are a cache, which the kernel can take back.
    pub(super) fn memory_bytes(&self) -> Result<u64> {
        self.sum(|pid| {
            let pages = StatM::from_file(format!("/proc/{pid}/statm")).map_err(Error::failed)?;
            Ok(pages.resident.saturating_sub(pages.shared) * procfs::page_size())
        })
    }

    pub(super) fn threads(&self) -> Result<u64> {
        self.sum(|pid| {
            // Each thread's directory links to it, besides the usual two.
            let folder = format!("/proc/{pid}/task");
            let facts = fs::metadata(&folder).or_failed(format!("failed to read {folder}"))?;
            Ok(std::os::unix::fs::MetadataExt::nlink(&facts).saturating_sub(2))
        })
    }

    pub(super) fn descriptors(&self) -> Result<u64> {
        self.sum(|pid| {
            let folder = format!("/proc/{pid}/fd");
            // Since Linux 6.2, the size is the count.
            let count = fs::metadata(&folder).and_then(|facts| match facts.len() {
                0 => Ok(fs::read_dir(&folder)?.count() as u64),
                count => Ok(count),
            });
            count.or_failed(format!("failed to read {folder}"))
        })
    }

    /// Counts the TCP connections that their network namespace has ever opened or accepted.
    pub(super) fn connections(&self) -> Option<u64> {
        let counters = fs::read_to_string(format!("/proc/{}/net/snmp", self.0.first()?)).ok()?;
        let mut lines = counters.lines().filter(|line| line.starts_with("Tcp:"));
        let fields = lines.next()?.split(' ').zip(lines.next()?.split(' '));
        let opens = fields.filter(|(name, _)| name.ends_with("Opens"));
        opens.map(|(_, count)| count.parse::<u64>().ok()).sum()
    }

    /// Returns whether they are one process, which still runs. Finding a node's processes costs more
    /// than all else, and such a list seldom changes.
    pub(super) fn is_single(&self) -> bool {
        matches!(self.0[..], [pid] if fs::read_link(format!("/proc/{pid}/exe")).is_ok())
    }

    /// A process that has ended meanwhile counts as nothing.
    fn sum(&self, read: impl Fn(i32) -> Result<u64>) -> Result<u64> {
        let all = self.0.iter().filter_map(|pid| match read(*pid) {
            Err(_) if !Path::new(&format!("/proc/{pid}")).exists() => None,
            read => Some(read),
        });
        all.reduce(|sum, one| Ok(sum? + one?))
            .unwrap_or_else(|| Err(Error::failed("the node did not run")))
    }
}

/// Adds up the files below a directory, without their holes.
pub(super) fn data_bytes(folder: &Path) -> Result<u64> {
    let mut bytes = 0;
    // The node removes files meanwhile.
    let entries = walkdir::WalkDir::new(folder).into_iter().flatten();
    for (count, entry) in entries.enumerate() {
        if count > FILES_MAX {
            let why = format!("the data directory has more than {FILES_MAX} files");
            return Err(Error::failed(why));
        }
        let facts = entry.metadata().ok().filter(|it| it.is_file());
        bytes += facts.map_or(0, |it| it.len().min(it.blocks() * 512));
    }
    match bytes {
        0 => Err(Error::failed("the node wrote nothing into {data}")),
        _ => Ok(bytes),
    }
}
