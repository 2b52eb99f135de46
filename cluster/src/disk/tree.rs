//! The files and directories that the node sees, by number and by name.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::ffi::{OsStr, OsString};
use std::fs;
use std::io;
use std::os::unix::fs::{FileTypeExt, MetadataExt};
use std::path::{Path, PathBuf};

use nix::errno::Errno;
use serde::{Deserialize, Serialize};

use super::allocation::Allocation;
use super::journal::{Ino, Name};

/// The inode number of the data folder, fixed by FUSE.
pub(super) const ROOT: Ino = 1;

/// The hidden folder for removed files that a power failure would restore, and for those without a name yet.
pub(super) const KEPT: Ino = 0;

/// The type of a file.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(super) enum FileKind {
    Regular,
    Directory,
    Symlink,
    Pipe,
    Socket,
    Device,
}

impl FileKind {
    pub(crate) fn of(kind: fs::FileType) -> Self {
        match kind {
            _ if kind.is_file() => FileKind::Regular,
            _ if kind.is_dir() => FileKind::Directory,
            _ if kind.is_symlink() => FileKind::Symlink,
            _ if kind.is_fifo() => FileKind::Pipe,
            _ if kind.is_socket() => FileKind::Socket,
            _ => FileKind::Device,
        }
    }
}

#[derive(Debug)]
struct Node {
    kind: FileKind,
    /// The entries, if this is a directory.
    entries: BTreeMap<OsString, Ino>,
    names: BTreeSet<Name>,
    /// The kernel's FUSE lookup count.
    lookups: u64,
    inode: Inode,
}

/// When a file's inode changed, as numbers of the disk's changes. A sync on ext4 waits for that entry of
/// its journal, and so for all earlier ones.
#[derive(Debug, Default)]
pub(super) struct Inode {
    pub made_at: u64,
    /// The last change of its names, mode, owner or times.
    pub changed_at: u64,
    /// Its modification time, in ticks of the kernel's clock.
    pub tick: u128,
    /// `None` until its content changes.
    pub allocation: Option<Allocation>,
}

/// Maps between names and inode numbers. Numbers are never reused.
#[derive(Debug)]
pub(super) struct Tree {
    nodes: HashMap<Ino, Node>,
    last: Ino,
}

impl Tree {
    /// Loads a folder from disk. Hard links to one file share an inode number.
    pub(crate) fn load(folder: &Path) -> io::Result<Self> {
        let mut tree = Self {
            nodes: HashMap::new(),
            last: ROOT,
        };
        for dir in [ROOT, KEPT] {
            tree.nodes.insert(dir, Node::new(FileKind::Directory));
        }
        let mut known: HashMap<(u64, u64), Ino> = HashMap::new();
        let mut folders = vec![(ROOT, folder.to_owned())];
        while let Some((dir, path)) = folders.pop() {
            for entry in fs::read_dir(&path)? {
                let entry = entry?;
                let metadata = entry.metadata()?;
                let kind = FileKind::of(metadata.file_type());
                let fresh = known.get(&(metadata.dev(), metadata.ino())).copied();
                let ino = fresh.unwrap_or_else(|| tree.insert(kind));
                known.insert((metadata.dev(), metadata.ino()), ino);
                tree.add((dir, entry.file_name()), ino);
                if kind == FileKind::Directory {
                    folders.push((ino, entry.path()));
                }
            }
        }
        Ok(tree)
    }

    /// Adds a file without a name.
    pub(crate) fn insert(&mut self, kind: FileKind) -> Ino {
        self.last += 1;
        self.nodes.insert(self.last, Node::new(kind));
        self.last
    }

    /// Gives a file a name, which must be free.
    pub(crate) fn add(&mut self, name: Name, ino: Ino) {
        if let Some(dir) = self.nodes.get_mut(&name.0) {
            dir.entries.insert(name.1.clone(), ino);
        }
        if let Some(node) = self.nodes.get_mut(&ino) {
            node.names.insert(name);
        }
    }

    /// Removes a name and returns its inode.
    pub(crate) fn remove(&mut self, name: &Name) -> Option<Ino> {
        let ino = self.nodes.get_mut(&name.0)?.entries.remove(&name.1)?;
        self.nodes.get_mut(&ino)?.names.remove(name);
        Some(ino)
    }

    /// Recursively removes the entries of a removed directory. Returns the inodes left without a
    /// name.
    pub(crate) fn remove_below(&mut self, ino: Ino) -> Vec<Ino> {
        let mut nameless = Vec::new();
        let mut folders = vec![ino];
        while let Some(dir) = folders.pop() {
            let entries = self.nodes.get_mut(&dir);
            let entries =
                entries.map_or_else(BTreeMap::new, |dir| std::mem::take(&mut dir.entries));
            for (name, ino) in entries {
                if let Some(node) = self.nodes.get_mut(&ino) {
                    node.names.remove(&(dir, name));
                    if node.names.is_empty() {
                        nameless.push(ino);
                    }
                    if node.kind == FileKind::Directory {
                        folders.push(ino);
                    }
                }
            }
        }
        nameless
    }

    pub(crate) fn child(&self, dir: Ino, name: &OsStr) -> Result<Ino, Errno> {
        let dir = self.node(dir)?;
        if dir.kind != FileKind::Directory {
            return Err(Errno::ENOTDIR);
        }
        dir.entries.get(name).copied().ok_or(Errno::ENOENT)
    }

    pub(crate) fn kind(&self, ino: Ino) -> Result<FileKind, Errno> {
        Ok(self.node(ino)?.kind)
    }

    pub(crate) fn inode(&mut self, ino: Ino) -> Option<&mut Inode> {
        self.nodes.get_mut(&ino).map(|node| &mut node.inode)
    }

    pub(crate) fn inodes(&mut self) -> impl Iterator<Item = &mut Inode> {
        self.nodes.values_mut().map(|node| &mut node.inode)
    }

    pub(crate) fn entries(&self, dir: Ino) -> Result<&BTreeMap<OsString, Ino>, Errno> {
        Ok(&self.node(dir)?.entries)
    }

    /// Returns a directory's parent. The data folder is its own parent.
    pub(crate) fn parent(&self, dir: Ino) -> Ino {
        let names = self.nodes.get(&dir).map(|node| &node.names);
        let name = names.and_then(|names| names.first());
        name.map_or(ROOT, |(parent, _)| *parent)
    }

    /// Returns the number of a file's names that are visible to the node.
    pub(crate) fn link_count(&self, ino: Ino) -> usize {
        let names = self.nodes.get(&ino).map(|node| &node.names);
        names.map_or(0, |names| {
            names.iter().filter(|(dir, _)| *dir != KEPT).count()
        })
    }

    pub(crate) fn has_name(&self, ino: Ino) -> bool {
        ino == ROOT
            || self
                .nodes
                .get(&ino)
                .is_some_and(|node| !node.names.is_empty())
    }

    /// Returns `ROOT` or `KEPT` and the file's path relative to it. Prefers names that are visible
    /// to the node.
    pub(crate) fn path(&self, ino: Ino) -> Result<(Ino, PathBuf), Errno> {
        let mut parts: Vec<&OsStr> = Vec::new();
        let mut at = ino;
        while at != ROOT && at != KEPT {
            // `KEPT` is the least number, so the last name is one that the node sees if any is.
            let (dir, name) = self.node(at)?.names.last().ok_or(Errno::ESTALE)?;
            parts.push(name);
            at = *dir;
        }
        Ok((at, parts.iter().rev().collect()))
    }

    /// Returns whether `dir` is `ancestor` or below it.
    pub(crate) fn is_within(&self, mut dir: Ino, ancestor: Ino) -> bool {
        while dir != ROOT && dir != KEPT && dir != ancestor {
            dir = self.parent(dir);
        }
        dir == ancestor
    }

    /// Returns the regular files visible to the node, sorted by path.
    pub(crate) fn files(&self) -> Vec<(PathBuf, Ino)> {
        let regular = self
            .nodes
            .iter()
            .filter(|(_, node)| node.kind == FileKind::Regular);
        let seen = regular.filter_map(|(ino, _)| match self.path(*ino) {
            Ok((ROOT, path)) => Some((path, *ino)),
            _ => None,
        });
        let mut files: Vec<(PathBuf, Ino)> = seen.collect();
        files.sort();
        files
    }

    pub(crate) fn looked_up(&mut self, ino: Ino) {
        if let Some(node) = self.nodes.get_mut(&ino) {
            node.lookups += 1;
        }
    }

    /// Decreases a file's lookup count.
    pub(crate) fn forgotten(&mut self, ino: Ino, lookups: u64) {
        if let Some(node) = self.nodes.get_mut(&ino) {
            node.lookups = node.lookups.saturating_sub(lookups);
        }
    }

    /// Resets all lookup counts. Returns the inodes that are now unreachable.
    pub(crate) fn forget_all(&mut self) -> Vec<Ino> {
        let mut unreachable = Vec::new();
        for (ino, node) in &mut self.nodes {
            node.lookups = 0;
            if node.names.is_empty() && *ino != ROOT && *ino != KEPT {
                unreachable.push(*ino);
            }
        }
        unreachable
    }

    /// Drops a file if it has no names and no lookups. Returns whether it did.
    pub(crate) fn drop_nameless(&mut self, ino: Ino) -> bool {
        let is_unused = self
            .nodes
            .get(&ino)
            .is_some_and(|node| node.names.is_empty() && node.lookups == 0);
        if is_unused && ino != ROOT && ino != KEPT {
            self.nodes.remove(&ino);
            return true;
        }
        false
    }

    fn node(&self, ino: Ino) -> Result<&Node, Errno> {
        self.nodes.get(&ino).ok_or(Errno::ESTALE)
    }
}

impl Node {
    fn new(kind: FileKind) -> Self {
        Self {
            kind,
            entries: BTreeMap::new(),
            names: BTreeSet::new(),
            lookups: 0,
            inode: Inode::default(),
        }
    }
}
