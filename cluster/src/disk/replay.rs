//! Applies a recording to an empty folder, through the code that served the node.

use std::cmp::Reverse;
use std::collections::HashMap;
use std::ffi::OsStr;
use std::io;
use std::path::Path;

use nix::errno::Errno;
use nix::unistd::{getegid, geteuid};

use super::durability::Extent;
use super::files::{Files, Owner};
use super::journal::{Ino, Name};
use super::recording::{Edit, Record};
use super::tree::{FileKind, KEPT, ROOT};

/// What a replay must be allowed on each file. The kernel checked the node's rights when it opened one,
/// and an ordinary user could not write to a read-only file again.
const OWNER_RIGHTS: u32 = 0o700;

pub(super) struct Replay {
    pub files: Files,
    /// Our number for each file of the recording.
    inos: HashMap<Ino, Ino>,
    /// The mode that each file is to have in the end, by our number.
    modes: HashMap<Ino, u32>,
}

impl Replay {
    pub(crate) fn new(data: &Path) -> io::Result<Self> {
        Ok(Replay {
            files: Files::load(data, &data.with_extension("replayed"))?,
            inos: HashMap::from([(ROOT, ROOT)]),
            modes: HashMap::new(),
        })
    }

    /// A file that had no name when the recording began gets a number that no file has.
    pub(crate) fn ino(&self, recorded: Ino) -> Ino {
        self.inos.get(&recorded).copied().unwrap_or(Ino::MAX)
    }

    pub(crate) fn name<'a>(&self, (dir, name): &'a Name) -> (Ino, &'a OsStr) {
        (self.ino(*dir), name)
    }

    fn extent(&self, mut extent: Extent) -> Extent {
        if let Extent::One(ino) | Extent::Part { ino, .. } = &mut extent {
            *ino = self.ino(*ino);
        }
        extent
    }

    pub(crate) fn apply(&mut self, record: &Record) -> Result<(), Errno> {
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
                    mode: *mode | OWNER_RIGHTS,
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
                if *kind != FileKind::Symlink {
                    self.modes.insert(made, *mode);
                }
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
            Edit::Flush(ino) => self.files.flush(self.ino(*ino)),
            Edit::SetMode(ino, mode) => {
                self.files.set_mode(self.ino(*ino), *mode | OWNER_RIGHTS)?;
                self.modes.insert(self.ino(*ino), *mode);
            }
            Edit::Touch(ino) => self.files.touch(self.ino(*ino)),
            Edit::Select(selection) => drop(self.files.keep_unselected(selection)),
            Edit::SetOwner(ino, (uid, gid)) => self.files.set_owner(self.ino(*ino), *uid, *gid)?,
            Edit::KeepName(ino) => self.files.keep_name(self.ino(*ino)),
            Edit::LosePower(torn) => {
                let torn = torn.map(|(ino, torn)| (self.ino(ino), torn));
                self.files.lose_unsynced(torn)?;
            }
            Edit::Settle(model) => {
                self.files.model = *model;
                self.files.sync_all();
            }
            Edit::Mapped | Edit::Cut(_) => {}
        }
        Ok(())
    }

    /// Gives each file the mode that the node gave it. No edit can be applied afterwards.
    pub(crate) fn restore_modes(&mut self) -> Result<(), Errno> {
        self.files.close();
        let modes = self.modes.drain();
        let named =
            modes.filter_map(|(ino, mode)| Some((self.files.real_path(ino).ok()?, ino, mode)));
        let mut named = Vec::from_iter(named);
        // A directory comes after its entries, since its mode may hide them.
        named.sort_by_key(|(path, ..)| Reverse(path.components().count()));
        (named.into_iter()).try_for_each(|(_, ino, mode)| self.files.set_mode(ino, mode))
    }
}

impl Drop for Replay {
    fn drop(&mut self) {
        self.files.close();
    }
}
