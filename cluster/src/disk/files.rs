//! The node's view of its data folder, backed by the real folder plus undo records.
//!
//! Every call applies the node's request to the real folder and records how a power failure would
//! undo it. Removed files stay in a sibling folder, under another name, until their removal is
//! durable. Files opened with `O_TMPFILE` wait there for a name. Calls block only on the real file system.

use std::collections::{BTreeMap, HashMap};
use std::ffi::{OsStr, OsString};
use std::fs::{self, File, Metadata, OpenOptions, Permissions};
use std::io;
use std::os::unix::fs::{
    DirBuilderExt, MetadataExt, OpenOptionsExt, PermissionsExt, chown, lchown, symlink,
};
use std::path::{Path, PathBuf};

use nix::errno::Errno;
use nix::fcntl::{PosixFadviseAdvice, posix_fadvise};
use nix::sys::stat::{Mode as NixMode, SFlag, mknod};

use super::allocation::Flush;
use super::journal::{Change, Ino, Journal};
use super::recording::{Edit, Recorder};
use super::tree::{FileKind, KEPT, Tree};
use super::unsynced::Unsynced;
use faults::target::DiskModel;

/// The maximum number of unsynced directory changes. Above it all become durable, as the kernel
/// would make them after a few seconds.
const CHANGES_MAX: usize = 100_000;

/// The same kind of limit for the bytes of removed files that a power failure would restore.
const KEPT_BYTES_MAX: u64 = 1 << 30;

/// What patterns and evidence call a file that was opened with `O_TMPFILE`, until it is linked.
pub(super) const UNNAMED: &str = "(unnamed)";

/// A file's metadata as the node sees it.
#[derive(Debug)]
pub(super) struct Attributes {
    pub ino: Ino,
    pub metadata: Metadata,
    pub links: u32,
}

/// The owner and mode of a new file.
#[derive(Debug, Clone, Copy)]
pub(super) struct Owner {
    pub uid: u32,
    pub gid: u32,
    pub mode: u32,
}

/// The files of one node.
#[derive(Debug)]
pub(super) struct Files {
    data: PathBuf,
    kept: PathBuf,
    pub(super) tree: Tree,
    pub(super) journal: Journal,
    pub(super) unsynced: HashMap<Ino, Unsynced>,
    /// About how much memory `unsynced` takes.
    pub(super) held_bytes: u64,
    open: HashMap<Ino, Opened>,
    /// The files opened with `O_TMPFILE` that may still be linked, and their names in `kept`.
    unnamed: BTreeMap<Ino, OsString>,
    kept_last: u64,
    pub(super) kept_bytes: u64,
    /// How often a memory limit forced a writeback.
    pub(super) written_back: u64,
    pub(super) model: DiskModel,
    /// How many writes, truncations and directory changes there have been.
    pub(super) changes: u64,
    /// How many of them came before the last sync of anything.
    pub(super) synced_after: u64,
    /// The number of the last truncation.
    pub(super) truncated_at: u64,
    /// The journal is durable up to the change with this number.
    pub(super) committed_at: u64,
    /// In order.
    pub(super) flushes: Vec<Flush>,
    pub(super) recorder: Option<Recorder>,
}

#[derive(Debug)]
struct Opened {
    file: File,
    count: u64,
}

impl Files {
    /// Loads `data` and treats it as durable. `kept` names a sibling folder on the same file system.
    /// It gets a number if the name is taken.
    pub(crate) fn load(data: &Path, kept: &Path) -> io::Result<Self> {
        fs::create_dir_all(data)?;
        let kept = crate::files::create_unique(kept, |path| fs::create_dir(path))?;
        Ok(Self {
            data: data.to_owned(),
            kept,
            tree: Tree::load(data)?,
            journal: Journal::default(),
            unsynced: HashMap::new(),
            held_bytes: 0,
            open: HashMap::new(),
            unnamed: BTreeMap::new(),
            kept_last: 0,
            kept_bytes: 0,
            written_back: 0,
            model: DiskModel::Strict,
            changes: 0,
            synced_after: 0,
            truncated_at: 0,
            committed_at: 0,
            flushes: Vec::new(),
            recorder: None,
        })
    }

    /// Forgets all unsynced changes, and loads the folder again. No file may be open.
    pub(crate) fn reload(&mut self) -> io::Result<()> {
        match fs::remove_dir_all(&self.kept) {
            Err(error) if error.kind() != io::ErrorKind::NotFound => return Err(error),
            _ => {}
        }
        *self = Files {
            model: self.model,
            ..Files::load(&self.data, &self.kept)?
        };
        Ok(())
    }

    /// Returns a file's path on the real disk.
    pub(crate) fn real_path(&self, ino: Ino) -> Result<PathBuf, Errno> {
        let (top, path) = self.tree.path(ino)?;
        let top = if top == KEPT { &self.kept } else { &self.data };
        // Joining an empty path would add a trailing slash.
        Ok(if path.as_os_str().is_empty() {
            top.clone()
        } else {
            top.join(path)
        })
    }

    pub(super) fn real_name(&self, dir: Ino, name: &OsStr) -> Result<PathBuf, Errno> {
        Ok(self.real_path(dir)?.join(name))
    }

    /// Returns a file's path relative to the data folder (`.`), for patterns and evidence.
    pub(crate) fn visible_path(&self, ino: Ino) -> String {
        match self.tree.path(ino) {
            Ok((_, path)) if path.as_os_str().is_empty() => ".".into(),
            _ if self.unnamed.contains_key(&ino) => UNNAMED.into(),
            Ok((KEPT, _)) | Err(_) => "(removed)".into(),
            Ok((_, path)) => path.to_string_lossy().into_owned(),
        }
    }

    /// Returns whether a file can exist after a crash.
    pub(super) fn may_survive(&self, ino: Ino) -> bool {
        self.tree.has_name(ino) && !self.unnamed.contains_key(&ino)
    }

    /// Like `visible_path`, for a name that may not exist yet.
    pub(crate) fn visible_name(&self, dir: Ino, name: &OsStr) -> String {
        match (&*self.visible_path(dir), name.to_string_lossy()) {
            (".", name) => name.into_owned(),
            (dir, name) => format!("{dir}/{name}"),
        }
    }

    pub(crate) fn attributes(&self, ino: Ino) -> Result<Attributes, Errno> {
        let metadata = match self.open.get(&ino) {
            Some(opened) => opened.file.metadata(),
            None => fs::symlink_metadata(self.real_path(ino)?),
        };
        let metadata = metadata.map_err(errno)?;
        let links = if metadata.is_dir() {
            metadata.nlink().try_into().unwrap_or(u32::MAX)
        } else {
            self.tree.link_count(ino).try_into().unwrap_or(u32::MAX)
        };
        Ok(Attributes {
            ino,
            metadata,
            links,
        })
    }

    pub(crate) fn lookup(&mut self, dir: Ino, name: &OsStr) -> Result<Attributes, Errno> {
        let ino = self.tree.child(dir, name)?;
        self.record_lookup(ino)
    }

    /// Returns a file's attributes for the kernel and increments its lookup count.
    fn record_lookup(&mut self, ino: Ino) -> Result<Attributes, Errno> {
        let attributes = self.attributes(ino)?;
        self.tree.looked_up(ino);
        Ok(attributes)
    }

    pub(crate) fn forget(&mut self, ino: Ino, lookups: u64) {
        self.tree.forgotten(ino, lookups);
        self.drop_if_unreachable(ino);
    }

    /// Makes a regular file.
    pub(crate) fn create(
        &mut self,
        dir: Ino,
        name: &OsStr,
        owner: Owner,
    ) -> Result<Attributes, Errno> {
        self.make(dir, name, FileKind::Regular, owner, create_real)
    }

    /// Makes a regular file that no folder lists. No crash leaves it behind until it is linked.
    pub(crate) fn create_unnamed(&mut self, dir: Ino, owner: Owner) -> Result<Attributes, Errno> {
        let (kept, folder) = (self.kept_name(), self.real_path(dir)?);
        let path = self.kept_path(&kept);
        create_real(&path).map_err(errno)?;
        set_owner_and_mode(&path, &folder, FileKind::Regular, owner).map_err(errno)?;
        let ino = self.tree.insert(FileKind::Regular);
        self.tree.add((KEPT, kept.clone()), ino);
        self.record_creation((KEPT, kept.clone()), ino);
        self.unnamed.insert(ino, kept);
        self.record_lookup(ino)
    }

    /// Deletes a file if it has never had a name.
    pub(super) fn discard_if_unnamed(&mut self, ino: Ino) {
        if let Some(kept) = self.unnamed.remove(&ino) {
            self.record(&Edit::Discard(ino), &[]);
            self.delete_kept(&kept);
        }
    }

    pub(crate) fn make_folder(
        &mut self,
        dir: Ino,
        name: &OsStr,
        owner: Owner,
    ) -> Result<Attributes, Errno> {
        self.make(dir, name, FileKind::Directory, owner, |path| {
            fs::DirBuilder::new().mode(0o700).create(path)
        })
    }

    /// Makes a pipe or a socket.
    pub(crate) fn make_node(
        &mut self,
        dir: Ino,
        name: &OsStr,
        owner: Owner,
    ) -> Result<Attributes, Errno> {
        let kind = SFlag::from_bits_truncate(owner.mode & SFlag::S_IFMT.bits());
        let file_kind = match kind {
            SFlag::S_IFREG => return self.create(dir, name, owner),
            SFlag::S_IFIFO => FileKind::Pipe,
            SFlag::S_IFSOCK => FileKind::Socket,
            _ => return Err(Errno::EPERM),
        };
        self.make(dir, name, file_kind, owner, |path| {
            mknod(path, kind, NixMode::from_bits_truncate(0o600), 0).map_err(io::Error::from)
        })
    }

    pub(crate) fn make_symlink(
        &mut self,
        dir: Ino,
        name: &OsStr,
        target: &Path,
        owner: Owner,
    ) -> Result<Attributes, Errno> {
        self.make(dir, name, FileKind::Symlink, owner, |path| {
            symlink(target, path)
        })
    }

    fn make(
        &mut self,
        dir: Ino,
        name: &OsStr,
        kind: FileKind,
        owner: Owner,
        make: impl FnOnce(&Path) -> io::Result<()>,
    ) -> Result<Attributes, Errno> {
        let folder = self.real_path(dir)?;
        let path = folder.join(name);
        make(&path).map_err(errno)?;
        set_owner_and_mode(&path, &folder, kind, owner).map_err(errno)?;
        let ino = self.tree.insert(kind);
        self.tree.add((dir, name.into()), ino);
        self.record_creation((dir, name.into()), ino);
        let at = (dir, name.into());
        self.changed(Change::Added { at, ino }, false);
        if let Some(inode) = self.tree.inode(ino) {
            inode.made_at = self.changes;
        }
        self.record_lookup(ino)
    }

    /// Creates a hard link.
    pub(crate) fn link(&mut self, ino: Ino, dir: Ino, name: &OsStr) -> Result<Attributes, Errno> {
        let to = self.real_name(dir, name)?;
        fs::hard_link(self.real_path(ino)?, to).map_err(errno)?;
        self.tree.add((dir, name.into()), ino);
        self.record(&Edit::Link(ino, (dir, name.into())), &[]);
        if let Some(kept) = self.unnamed.remove(&ino) {
            self.delete_kept(&kept);
        }
        let at = (dir, name.into());
        self.changed(Change::Added { at, ino }, false);
        self.record_lookup(ino)
    }

    /// Removes a name of a non-directory.
    pub(crate) fn unlink(&mut self, dir: Ino, name: &OsStr) -> Result<(), Errno> {
        let ino = self.tree.child(dir, name)?;
        if self.tree.kind(ino)? == FileKind::Directory {
            return Err(Errno::EISDIR);
        }
        let has_others = self.tree.link_count(ino) > 1;
        self.remove(dir, name, ino, has_others)
    }

    /// Removes an empty directory.
    pub(crate) fn remove_folder(&mut self, dir: Ino, name: &OsStr) -> Result<(), Errno> {
        let ino = self.tree.child(dir, name)?;
        if self.tree.kind(ino)? != FileKind::Directory {
            return Err(Errno::ENOTDIR);
        }
        if !self.tree.entries(ino)?.is_empty() {
            return Err(Errno::ENOTEMPTY);
        }
        self.remove(dir, name, ino, true)
    }

    fn remove(&mut self, dir: Ino, name: &OsStr, ino: Ino, is_barrier: bool) -> Result<(), Errno> {
        let kept = self.kept_name();
        let path = self.real_name(dir, name)?;
        fs::rename(path, self.kept.join(&kept)).map_err(errno)?;
        let at = (dir, name.to_owned());
        self.record(&Edit::Remove(at.clone()), &[]);
        self.tree.remove(&at);
        self.keep(ino, &kept);
        self.changed(Change::Removed { at, ino, kept }, is_barrier);
        Ok(())
    }

    /// Renames a file. Replaces an existing target if `may_replace` is set.
    pub(crate) fn rename(
        &mut self,
        (dir, name): (Ino, &OsStr),
        (new_dir, new_name): (Ino, &OsStr),
        may_replace: bool,
    ) -> Result<(), Errno> {
        let ino = self.tree.child(dir, name)?;
        let is_folder = self.tree.kind(ino)? == FileKind::Directory;
        if is_folder && self.tree.is_within(new_dir, ino) {
            return Err(Errno::EINVAL);
        }
        let old = match self.tree.child(new_dir, new_name) {
            Ok(old) if old == ino => return Ok(()),
            Ok(_) if !may_replace => return Err(Errno::EEXIST),
            // The target contains the source, so it is not empty.
            Ok(old) if self.tree.is_within(dir, old) => return Err(Errno::ENOTEMPTY),
            Ok(old) => Some(old),
            Err(Errno::ENOENT) => None,
            Err(error) => return Err(error),
        };
        let (from, to) = (
            self.real_name(dir, name)?,
            self.real_name(new_dir, new_name)?,
        );
        let replaced = match old {
            Some(old) => Some((old, self.save_replaced(old, &to, is_folder)?)),
            None => None,
        };
        fs::rename(from, to).map_err(errno)?;
        let (from, to) = ((dir, name.to_owned()), (new_dir, new_name.to_owned()));
        self.record(&Edit::Rename(from.clone(), to.clone()), &[]);
        if let Some((old, kept)) = &replaced {
            self.tree.remove(&to);
            self.keep(*old, kept);
            self.flush(ino);
        }
        self.tree.remove(&from);
        self.tree.add(to.clone(), ino);
        let is_barrier = from.0 != to.0 || is_folder && replaced.is_some();
        let change = Change::Renamed {
            from,
            to,
            ino,
            replaced,
        };
        self.changed(change, is_barrier);
        Ok(())
    }

    /// Saves the target that a rename will replace. A file is hard-linked, so that its name
    /// survives if we are killed before the rename.
    fn save_replaced(&mut self, old: Ino, path: &Path, by_folder: bool) -> Result<OsString, Errno> {
        let is_folder = self.tree.kind(old)? == FileKind::Directory;
        match (by_folder, is_folder) {
            (true, false) => return Err(Errno::ENOTDIR),
            (false, true) => return Err(Errno::EISDIR),
            (true, true) if !self.tree.entries(old)?.is_empty() => return Err(Errno::ENOTEMPTY),
            _ => {}
        }
        let kept = self.kept_name();
        let aside = self.kept.join(&kept);
        let done = if is_folder {
            fs::rename(path, aside)
        } else {
            fs::hard_link(path, aside)
        };
        done.map_err(errno)?;
        Ok(kept)
    }

    fn keep(&mut self, ino: Ino, kept: &OsString) {
        self.tree.add((KEPT, kept.clone()), ino);
        self.kept_bytes += self.kept_size(kept);
    }

    pub(super) fn kept_size(&self, kept: &OsString) -> u64 {
        fs::symlink_metadata(self.kept.join(kept)).map_or(0, |metadata| metadata.len())
    }

    fn kept_name(&mut self) -> OsString {
        self.kept_last += 1;
        self.kept_last.to_string().into()
    }

    pub(super) fn kept_path(&self, kept: &OsStr) -> PathBuf {
        self.kept.join(kept)
    }

    fn changed(&mut self, change: Change, is_barrier: bool) {
        self.changes += 1;
        self.note_inode_change(change.ino());
        let is_of_directory = self.tree.kind(change.ino()) == Ok(FileKind::Directory);
        (self.journal).push(self.changes, change, is_of_directory, is_barrier);
        if self.journal.len() > CHANGES_MAX || self.kept_bytes > KEPT_BYTES_MAX {
            self.written_back += 1;
            self.sync_names();
        }
    }

    /// Deletes the files that were kept to undo these changes, which are now durable.
    pub(super) fn made_durable(&mut self, changes: Vec<Change>) {
        for kept in changes.iter().filter_map(Change::kept) {
            self.kept_bytes = self.kept_bytes.saturating_sub(self.kept_size(kept));
            self.delete_kept(kept);
        }
    }

    fn delete_kept(&mut self, kept: &OsString) {
        let path = self.kept.join(kept);
        // If this fails, the file stays until the folder is next loaded.
        let _ = match fs::symlink_metadata(&path) {
            Ok(metadata) if metadata.is_dir() => fs::remove_dir(&path),
            _ => fs::remove_file(&path),
        };
        if let Some(ino) = self.tree.remove(&(KEPT, kept.clone())) {
            self.drop_if_unreachable(ino);
        }
    }

    /// Forgets a file if it is unreachable.
    pub(super) fn drop_if_unreachable(&mut self, ino: Ino) {
        if !self.open.contains_key(&ino)
            && self.tree.drop_nameless(ino)
            && let Some(unsynced) = self.unsynced.remove(&ino)
        {
            self.held_bytes = self.held_bytes.saturating_sub(unsynced.held_bytes());
        }
    }

    pub(crate) fn open(&mut self, ino: Ino) -> Result<(), Errno> {
        if let Some(opened) = self.open.get_mut(&ino) {
            opened.count += 1;
            return Ok(());
        }
        let file = open_real(&self.real_path(ino)?).map_err(errno)?;
        self.open.insert(ino, Opened { file, count: 1 });
        Ok(())
    }

    pub(crate) fn release(&mut self, ino: Ino) {
        if let Some(opened) = self.open.get_mut(&ino) {
            opened.count -= 1;
            if opened.count == 0 {
                self.open.remove(&ino);
                self.discard_if_unnamed(ino);
                self.drop_if_unreachable(ino);
            }
        }
    }

    /// Closes all open files and resets the kernel's lookup counts.
    pub(crate) fn reset_handles(&mut self) {
        self.open.clear();
        for ino in Vec::from_iter(self.unnamed.keys().copied()) {
            self.discard_if_unnamed(ino);
        }
        for ino in self.tree.forget_all() {
            self.drop_if_unreachable(ino);
        }
    }

    /// Calls `act` with the file, opening it if necessary.
    pub(super) fn with_file<T>(
        &self,
        ino: Ino,
        act: impl FnOnce(&File) -> io::Result<T>,
    ) -> Result<T, Errno> {
        match self.open.get(&ino) {
            Some(opened) => act(&opened.file),
            None => open_real(&self.real_path(ino)?).and_then(|file| act(&file)),
        }
        .map_err(errno)
    }

    pub(crate) fn target_of(&self, ino: Ino) -> Result<PathBuf, Errno> {
        fs::read_link(self.real_path(ino)?).map_err(errno)
    }

    /// Makes all directory changes durable and removes the `kept` folder if it is empty.
    pub(crate) fn close(&mut self) {
        self.reset_handles();
        self.sync_names();
        let _ = fs::remove_dir(&self.kept);
    }
}

fn create_real(path: &Path) -> io::Result<()> {
    let mut options = OpenOptions::new();
    options.write(true).create_new(true).mode(0o600);
    options.open(path).map(drop)
}

/// Opens a file for reading and writing. The kernel has already checked the node's permissions.
fn open_real(path: &Path) -> io::Result<File> {
    let file = OpenOptions::new()
        .read(true)
        .write(true)
        .custom_flags(libc::O_NOFOLLOW)
        .open(path)?;
    // Reading ahead would fill preallocated space with pages of zeros, and it would no longer count as a hole.
    let _ = posix_fadvise(&file, 0, 0, PosixFadviseAdvice::POSIX_FADV_RANDOM);
    Ok(file)
}

fn set_owner_and_mode(path: &Path, folder: &Path, kind: FileKind, owner: Owner) -> io::Result<()> {
    let metadata = fs::symlink_metadata(path)?;
    let parent = fs::symlink_metadata(folder)?;
    // A setgid folder passes on its group, and passes the bit to subfolders (inode(7)).
    let inherits = parent.mode() & libc::S_ISGID != 0;
    let gid = if inherits { parent.gid() } else { owner.gid };
    if (metadata.uid(), metadata.gid()) != (owner.uid, gid) {
        let change = if kind == FileKind::Symlink {
            lchown
        } else {
            chown
        };
        change(path, Some(owner.uid), Some(gid))?;
    }
    if kind == FileKind::Symlink {
        return Ok(());
    }
    let mut mode = owner.mode & 0o7777;
    if inherits && kind == FileKind::Directory {
        mode |= libc::S_ISGID;
    }
    fs::set_permissions(path, Permissions::from_mode(mode))
}

pub(super) fn errno(error: io::Error) -> Errno {
    error.raw_os_error().map_or(Errno::EIO, Errno::from_raw)
}
