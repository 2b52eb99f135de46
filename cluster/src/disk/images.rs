//! Crash images: data folders as a crash would have left them, derived from a recording of the disk.
//!
//! A recording is replayed through the same code that served the node, so an image has the
//! durability model of a live crash.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::ffi::OsStr;
use std::path::Path;
use std::sync::Arc;
use std::{fs, io};

use faults::Crash;
use faults::evidence::Losses;
use faults::target::{FileAccess, FileOperation};
use nix::errno::Errno;
use nix::unistd::{getegid, geteuid};

use super::content::Extent;
use super::files::{Files, Owner};
use super::journal::{Ino, Name};
use super::pattern::kind_of;
pub use super::recording::RECORDING_BYTES_MAX;
use super::recording::{Edit, Record, Records};
use super::tree::{FileKind, KEPT, ROOT};
use super::unsynced::Torn;

/// Disks write sectors atomically, and systems may rely on that.
const SECTOR_BYTES: u64 = 512;

/// What a node did to its files.
#[derive(Debug, Default)]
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
}

/// Lists the steps of a recording. `scratch` must not exist, and is removed again.
pub fn survey(log: &Path, scratch: &Path) -> io::Result<Survey> {
    scratch.parent().map_or(Ok(()), fs::create_dir_all)?;
    fs::create_dir(scratch)?;
    let surveyed = Replay::new(scratch).and_then(|replay| replay.survey(Records::open(log)?));
    let _ = fs::remove_dir_all(scratch);
    surveyed
}

/// Fills the empty folder `data` with what a crash just before `instant_ns` would have left.
pub fn derive(log: &Path, instant_ns: u64, crash: Crash, data: &Path) -> io::Result<Losses> {
    let (mut replay, mut records) = (Replay::new(data)?, Records::open(log)?);
    let mut written = None;
    loop {
        let record = records.read()?;
        match record.edit {
            _ if record.time_ns >= instant_ns => break,
            Edit::Cut(_) => return Err(io::Error::other("the recording ends too early")),
            Edit::Write(ino, ..) => written = Some(replay.ino(ino)),
            _ => {}
        }
        replay.apply(&record)?;
    }
    let torn = written.zip(Torn::of(crash));
    // The loss of the whole file is what the power loss at this instant tries.
    torn.iter()
        .for_each(|(ino, _)| replay.files.keep_name(*ino));
    match crash {
        Crash::Kill => Ok(Losses::default()),
        _ => Ok(replay.files.lose_unsynced(torn)?),
    }
}

struct Replay {
    files: Files,
    /// Our number for each file of the recording.
    inos: HashMap<Ino, Ino>,
}

impl Replay {
    fn new(data: &Path) -> io::Result<Self> {
        Ok(Replay {
            files: Files::load(data, &data.with_extension("replayed"))?,
            inos: HashMap::from([(ROOT, ROOT)]),
        })
    }

    /// A file that had no name when the recording began gets a number that no file has.
    fn ino(&self, recorded: Ino) -> Ino {
        self.inos.get(&recorded).copied().unwrap_or(Ino::MAX)
    }

    fn name<'a>(&self, (dir, name): &'a Name) -> (Ino, &'a OsStr) {
        (self.ino(*dir), name)
    }

    fn extent(&self, extent: Extent) -> Extent {
        match extent {
            Extent::One(ino) => Extent::One(self.ino(ino)),
            Extent::Disk => Extent::Disk,
        }
    }

    fn apply(&mut self, record: &Record) -> Result<(), Errno> {
        match self.try_apply(&record.edit, &record.bytes) {
            // The node kept a removed file open. No crash brings that back.
            Err(Errno::ESTALE) => Ok(()),
            applied => applied,
        }
    }

    fn try_apply(&mut self, edit: &Edit, bytes: &[u8]) -> Result<(), Errno> {
        match edit {
            Edit::Make {
                at,
                ino,
                kind,
                mode,
                owner: (uid, gid),
                target,
            } => {
                let owner = Owner {
                    uid: uid.unwrap_or(geteuid().as_raw()),
                    gid: gid.unwrap_or(getegid().as_raw()),
                    mode: *mode,
                };
                let (dir, name) = self.name(at);
                let made = match kind {
                    _ if at.0 == KEPT => self.files.create_unnamed(ROOT, owner),
                    FileKind::Directory => self.files.make_folder(dir, name, owner),
                    FileKind::Symlink => self.files.make_symlink(dir, name, target, owner),
                    _ => self.files.make_node(dir, name, owner),
                };
                let made = made?.ino;
                self.inos.insert(*ino, made);
                // No kernel holds on to the file, so it is dropped with its last name.
                self.files.forget(made, 1);
            }
            Edit::Link(ino, at) => {
                let (dir, name) = self.name(at);
                let linked = self.files.link(self.ino(*ino), dir, name)?;
                self.files.forget(linked.ino, 1);
            }
            Edit::Remove(at) => {
                let (dir, name) = self.name(at);
                match self.files.unlink(dir, name) {
                    Err(Errno::EISDIR) => self.files.remove_folder(dir, name)?,
                    removed => removed?,
                }
            }
            Edit::Discard(ino) => self.files.discard_if_unnamed(self.ino(*ino)),
            Edit::Rename(from, to) => self.files.rename(self.name(from), self.name(to), true)?,
            Edit::Write(ino, offset, route) => {
                self.files.write(self.ino(*ino), *offset, bytes, *route)?;
            }
            Edit::Truncate(ino, size) => self.files.truncate(self.ino(*ino), *size)?,
            Edit::Allocate(ino, offset, length, mode) => {
                (self.files).allocate(self.ino(*ino), *offset, *length, *mode)?;
            }
            Edit::Sync(extent) => self.files.sync_extent(self.extent(*extent))?,
            Edit::FailSync(ino) => self.files.fail_sync(self.ino(*ino)),
            Edit::SetMode(ino, mode) => self.files.set_mode(self.ino(*ino), *mode)?,
            Edit::SetOwner(ino, (uid, gid)) => self.files.set_owner(self.ino(*ino), *uid, *gid)?,
            Edit::KeepName(ino) => self.files.keep_name(self.ino(*ino)),
            Edit::LosePower(torn) => {
                let torn = torn.map(|(ino, torn)| (self.ino(ino), torn));
                self.files.lose_unsynced(torn)?;
            }
            Edit::Settle(is_ordered) => {
                self.files.is_ordered = *is_ordered;
                self.files.sync_all();
            }
            Edit::Mapped | Edit::Cut(_) => {}
        }
        Ok(())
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
            Edit::Sync(Extent::One(ino)) => on(Fsync, *ino),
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
                Edit::Sync(_) => {}
                Edit::Write(ino, offset, _) => {
                    let (ino, length) = (self.ino(ino), record.bytes.len() as u64);
                    let bytes = pending.entry(ino).or_default();
                    *bytes = length + *bytes * u64::from(self.files.unsynced.contains_key(&ino));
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
        let named = files
            .unsynced
            .keys()
            .filter(|ino| files.tree.has_name(**ino));
        let names = (files.journal.len() > 0).then_some(&ROOT);
        (named.chain(names))
            .map(|ino| kind_of(&files.visible_path(*ino)))
            .collect()
    }
}

impl Drop for Replay {
    fn drop(&mut self) {
        self.files.close();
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
