//! Crash images: data folders as a crash would have left them, derived from a recording of the disk.
//!
//! A recording is replayed through the same code that served the node, so an image has the
//! durability model of a live crash.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::path::Path;
use std::sync::Arc;
use std::{fs, io};

use faults::Crash;
use faults::evidence::Losses;
use faults::target::{FileAccess, FileOperation, Reordering};

use super::durability::Extent;
use super::journal::Ino;
use super::pattern::kind_of;
pub use super::recording::RECORDING_BYTES_MAX;
use super::recording::{Edit, Records};
use super::replay::Replay;
use super::tree::{FileKind, KEPT, ROOT};
use super::unsynced::{SECTOR_BYTES, Torn};
use crate::selection::Selection;

/// What a node did to its files.
#[derive(Debug, Default)]
#[non_exhaustive]
pub struct Survey {
    /// Its operations, in order.
    pub steps: Vec<Step>,
    /// The recording says nothing about this time and later ones.
    pub end_ns: u64,
    /// Whether it ended there because of its size.
    pub is_full: bool,
    /// Whether the node wrote through a mapping. The disk sees such a write late, so an image may lack
    /// it although a kill would not lose it.
    pub has_mapped_writes: bool,
}

/// One operation, and the state of the folder after it.
#[derive(Debug)]
#[non_exhaustive]
pub struct Step {
    /// When it took effect.
    pub time_ns: u64,
    /// When that state ended.
    pub until_ns: u64,
    /// The operation with its path.
    pub access: FileAccess,
    /// The same with the kind of that path.
    pub kind: FileAccess,
    /// Each kind of file that exists, whether it is empty, and whether there are several such.
    pub shape: Arc<BTreeMap<(String, bool), bool>>,
    /// The kinds of files with unsynced content, and `.` if a name is unsynced.
    pub unsynced: Arc<BTreeSet<String>>,
    /// The crash that keeps only a part of it, if it is a write to several sectors.
    pub tear: Option<Crash>,
    /// The patterns that can leave another image than the other crashes do.
    pub reorderings: Vec<Reordering>,
    /// The number of the last change so far, as a [`Selection`] counts them.
    pub changes: u64,
}

/// Lists the steps of a recording. `scratch` must not exist, and is removed again.
pub fn survey(log: &Path, scratch: &Path) -> io::Result<Survey> {
    in_scratch(scratch, |replay| replay.survey(Records::open(log)?))
}

/// Fills the empty folder `data` with what a crash just before `instant_ns` would have left. With a
/// `selection`, a power loss takes only those changes.
pub fn derive(
    log: &Path,
    instant_ns: u64,
    crash: Crash,
    selection: Option<&Selection>,
    data: &Path,
) -> io::Result<Losses> {
    let mut replay = Replay::new(data)?;
    let torn = replay.advance(log, instant_ns)?.zip(Torn::of(crash));
    // The loss of the whole file is what the power loss at this instant tries.
    torn.iter()
        .for_each(|(ino, _)| replay.files.keep_name(*ino));
    let losses = match (crash, selection) {
        (Crash::Kill, _) => Losses::default(),
        (Crash::PowerLoss, Some(selection)) => replay.files.lose_selected(selection)?,
        _ => replay.files.lose_unsynced(torn)?,
    };
    replay.restore_modes()?;
    Ok(losses)
}

/// Returns the changes that a selection takes from that image. `scratch` is as for [`survey`].
pub fn draw(
    log: &Path,
    instant_ns: u64,
    selection: &Selection,
    scratch: &Path,
) -> io::Result<Selection> {
    in_scratch(scratch, |mut replay| {
        replay.advance(log, instant_ns)?;
        Ok(replay.files.draw(selection))
    })
}

fn in_scratch<T>(scratch: &Path, act: impl FnOnce(Replay) -> io::Result<T>) -> io::Result<T> {
    scratch.parent().map_or(Ok(()), fs::create_dir_all)?;
    fs::create_dir(scratch)?;
    let result = Replay::new(scratch).and_then(act);
    let _ = fs::remove_dir_all(scratch);
    result
}

impl Replay {
    /// Applies the edits before this instant. Returns the file that was written last.
    fn advance(&mut self, log: &Path, instant_ns: u64) -> io::Result<Option<Ino>> {
        let (mut records, mut written) = (Records::open(log)?, None);
        loop {
            let record = records.read()?;
            match record.edit {
                _ if record.time_ns >= instant_ns => return Ok(written),
                Edit::Cut(_) => return Err(io::Error::other("the recording ends too early")),
                Edit::Write(ino, ..) => written = Some(self.ino(ino)),
                _ => {}
            }
            self.apply(&record)?;
        }
    }

    /// Names an edit that is still to be applied, if it is an operation of the node.
    fn access(&self, edit: &Edit) -> Option<FileAccess> {
        use FileOperation::{Create, Fsync, Mkdir, Rename, Rmdir, Truncate, Unlink, Write};
        let named = |operation, at| {
            let (dir, name) = self.name(at);
            FileAccess::new(operation, self.files.visible_name(dir, name))
        };
        let on =
            |operation, ino| FileAccess::new(operation, self.files.visible_path(self.ino(ino)));
        let is_folder = |at| {
            let (tree, (dir, name)) = (&self.files.tree, self.name(at));
            tree.child(dir, name).and_then(|ino| tree.kind(ino)) == Ok(FileKind::Directory)
        };
        Some(match edit {
            Edit::Make { at: (KEPT, _), .. } => return None,
            Edit::Make { at, kind, .. } if *kind == FileKind::Directory => named(Mkdir, at),
            Edit::Make { at, .. } | Edit::Link(_, at) => named(Create, at),
            Edit::Remove(at) => named(if is_folder(at) { Rmdir } else { Unlink }, at),
            Edit::Rename(_, to) => named(Rename, to),
            Edit::Write(ino, ..) => on(Write, *ino),
            Edit::Truncate(ino, _) | Edit::Allocate(ino, ..) => on(Truncate, *ino),
            Edit::Sync(Extent::One(ino) | Extent::Part { ino, .. }) => on(Fsync, *ino),
            Edit::Sync(Extent::Disk) => on(Fsync, ROOT),
            _ => return None,
        })
    }

    fn survey(mut self, mut records: Records) -> io::Result<Survey> {
        let mut survey = Survey::default();
        let (mut shape, mut unsynced) = (None::<Arc<_>>, Arc::new(BTreeSet::new()));
        // The unsynced bytes of each file.
        let mut pending: HashMap<Ino, u64> = HashMap::new();
        loop {
            let record = records.read()?;
            if let Some(last) = survey.steps.last_mut() {
                last.until_ns = last.until_ns.min(record.time_ns);
            }
            let mut tear = None;
            match record.edit {
                Edit::Cut(is_full) => {
                    (survey.end_ns, survey.is_full) = (record.time_ns, is_full);
                    return Ok(survey);
                }
                Edit::Mapped => survey.has_mapped_writes = true,
                Edit::Sync(_) | Edit::Flush(_) | Edit::Touch(_) => {}
                Edit::Write(ino, offset, _) => {
                    let (ino, length) = (self.ino(ino), record.bytes.len() as u64);
                    let bytes = pending.entry(ino).or_default();
                    let has_earlier =
                        (self.files.unsynced.get(&ino)).is_some_and(|it| !it.is_empty());
                    *bytes = length + *bytes * u64::from(has_earlier);
                    tear = tear_of(offset, length, *bytes);
                    shape.take_if(|_| self.files.size(ino) == Ok(0));
                }
                _ => shape = None,
            }
            let access = self.access(&record.edit).filter(|_| record.time_ns > 0);
            self.apply(&record)?;
            let Some(access) = access else { continue };
            let now = self.unsynced_kinds();
            if *unsynced != now {
                unsynced = Arc::new(now);
            }
            survey.steps.push(Step {
                time_ns: record.time_ns,
                until_ns: u64::MAX,
                kind: FileAccess::new(access.operation, kind_of(&access.path)),
                access,
                shape: shape.get_or_insert_with(|| self.shape().into()).clone(),
                unsynced: unsynced.clone(),
                tear,
                reorderings: self.files.telling_patterns(tear.is_some()),
                changes: self.files.changes,
            });
        }
    }

    fn shape(&self) -> BTreeMap<(String, bool), bool> {
        let mut shape = BTreeMap::new();
        for (path, ino) in self.files.tree.files() {
            let sort = (
                kind_of(&path.to_string_lossy()),
                self.files.size(ino) == Ok(0),
            );
            (shape.entry(sort))
                .and_modify(|has_several| *has_several = true)
                .or_default();
        }
        shape
    }

    fn unsynced_kinds(&self) -> BTreeSet<String> {
        let files = &self.files;
        let named = (files.unsynced.iter())
            .filter(|(ino, unsynced)| !unsynced.is_empty() && files.tree.has_name(**ino))
            .map(|(ino, _)| ino);
        let names = (files.journal.len() > 0).then_some(&ROOT);
        (named.chain(names))
            .map(|ino| kind_of(&files.visible_path(*ino)))
            .collect()
    }
}

/// Returns the crash that cuts a write near its middle. The file has `unsynced_bytes`, with this write.
fn tear_of(offset: u64, length: u64, unsynced_bytes: u64) -> Option<Crash> {
    let middle = (offset + length / 2) / SECTOR_BYTES * SECTOR_BYTES;
    let cut = middle.max((offset + 1).next_multiple_of(SECTOR_BYTES));
    let lost_bytes = (offset + length)
        .checked_sub(cut)
        .filter(|lost| *lost > 0)?;
    let keep_permille = (1_000 * (unsynced_bytes - lost_bytes)).div_ceil(unsynced_bytes);
    Some(Crash::TornWrite {
        keep_permille: keep_permille.min(999),
        boundary_bytes: SECTOR_BYTES,
    })
}
