//! Compares `Files` with the host's file system, and with a durability model that versions each
//! folder.

mod images;
mod linux;
mod programs;
mod reorder;

use std::collections::BTreeMap;
use std::ffi::OsStr;
use std::fs;
use std::io::Write;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

use faults::evidence::{Losses, NameChange};
use nix::errno::Errno;
use nix::unistd::{getegid, geteuid};
use proptest::collection::vec;
use proptest::prelude::*;

use super::durability::Extent;
use super::files::{Files, Owner};
use super::journal::Ino;
use super::tree::{FileKind, ROOT};
use super::unsynced::Route;
use faults::target::DiskModel;

/// An operation. Indexes select among the existing folders and files, and among `NAMES`.
#[derive(Debug, Clone)]
enum Step {
    Make(usize, usize),
    MakeFolder(usize, usize),
    /// Writes a file without a name, perhaps syncs it, and tries to link it.
    Publish(usize, usize, bool),
    Write(usize, u64, Vec<u8>),
    Truncate(usize, u64),
    Link(usize, usize, usize),
    Remove(usize, usize),
    RemoveFolder(usize, usize),
    Rename(usize, usize, usize, usize),
    Sync(usize),
    SyncFolder(usize),
    PowerLoss,
}

const NAMES: [&str; 3] = ["a", "b", "c"];

fn steps() -> impl Strategy<Value = Vec<Step>> {
    let (at, name) = (0..8_usize, 0..NAMES.len());
    let place = (at.clone(), name.clone());
    let step = prop_oneof![
        4 => place.clone().prop_map(|(dir, name)| Step::Make(dir, name)),
        3 => place.clone().prop_map(|(dir, name)| Step::MakeFolder(dir, name)),
        2 => (place.clone(), any::<bool>())
            .prop_map(|((dir, name), is_synced)| Step::Publish(dir, name, is_synced)),
        5 => (at.clone(), 0..9_u64, vec(1..=255_u8, 1..6))
            .prop_map(|(file, offset, bytes)| Step::Write(file, offset, bytes)),
        1 => (at.clone(), 0..12_u64).prop_map(|(file, size)| Step::Truncate(file, size)),
        2 => (at.clone(), place.clone()).prop_map(|(file, (dir, name))| Step::Link(file, dir, name)),
        3 => place.clone().prop_map(|(dir, name)| Step::Remove(dir, name)),
        2 => place.clone().prop_map(|(dir, name)| Step::RemoveFolder(dir, name)),
        5 => (place.clone(), place)
            .prop_map(|((dir, name), (to, new))| Step::Rename(dir, name, to, new)),
        3 => at.clone().prop_map(Step::Sync),
        4 => at.prop_map(Step::SyncFolder),
        2 => Just(Step::PowerLoss),
    ];
    vec(step, 1..60)
}

/// One version of a folder's entries.
#[derive(Debug, Clone, Default)]
struct Folder {
    version: u64,
    entries: BTreeMap<String, Ino>,
}

/// Folders by number, and the content of files.
#[derive(Debug, Clone, Default)]
struct Image {
    folders: BTreeMap<Ino, Folder>,
    files: BTreeMap<Ino, Vec<u8>>,
}

/// A durability model independent of the journal. It keeps the last durable version of each folder,
/// and a snapshot for each change that depends on all earlier ones.
#[derive(Debug, Default)]
struct Model {
    live: Image,
    durable: Image,
    /// For each such change, the folders it touched and a snapshot taken right after it.
    moves: Vec<(Vec<Ino>, BTreeMap<Ino, Folder>)>,
    clock: u64,
}

impl Model {
    fn new() -> Self {
        let mut model = Model::default();
        model.live.folders.insert(ROOT, Folder::default());
        model.durable.folders.insert(ROOT, Folder::default());
        model
    }

    fn change(&mut self, dirs: &[Ino], act: impl FnOnce(&mut BTreeMap<Ino, Folder>)) {
        self.clock += 1;
        act(&mut self.live.folders);
        for dir in dirs {
            self.live.folders.entry(*dir).or_default().version = self.clock;
        }
    }

    /// The last change must not be durable without all before it.
    fn add_barrier(&mut self, dirs: &[Ino]) {
        self.moves.push((dirs.to_vec(), self.live.folders.clone()));
    }

    fn sync_folder(&mut self, dir: Ino) {
        let last = self.moves.iter().rposition(|(dirs, _)| dirs.contains(&dir));
        if let Some(last) = last {
            let all = self.moves.drain(..=last).next_back();
            for (dir, folder) in all.into_iter().flat_map(|(_, folders)| folders) {
                self.advance(dir, folder);
            }
        }
        let now = self.live.folders[&dir].clone();
        self.advance(dir, now);
    }

    fn advance(&mut self, dir: Ino, folder: Folder) {
        let durable = self.durable.folders.entry(dir).or_default();
        if durable.version <= folder.version {
            *durable = folder;
        }
    }

    fn lose_power(&mut self) {
        self.live = Image::default();
        self.moves.clear();
        let mut dirs = vec![ROOT];
        while let Some(dir) = dirs.pop() {
            let folder = self.durable.folders.get(&dir).cloned().unwrap_or_default();
            for ino in folder.entries.values() {
                match self.durable.files.get(ino) {
                    Some(bytes) => drop(self.live.files.insert(*ino, bytes.clone())),
                    None => dirs.push(*ino),
                }
            }
            self.live.folders.insert(dir, folder);
        }
    }

    fn paths(&self) -> BTreeMap<PathBuf, Option<Vec<u8>>> {
        let mut paths = BTreeMap::new();
        let mut dirs = vec![(ROOT, PathBuf::new())];
        while let Some((dir, path)) = dirs.pop() {
            for (name, ino) in &self.live.folders[&dir].entries {
                let path = path.join(name);
                let content = self.live.files.get(ino).cloned();
                if content.is_none() {
                    dirs.push((*ino, path.clone()));
                }
                paths.insert(path, content);
            }
        }
        paths
    }
}

/// Everything below a folder, with the content of files.
fn on_disk(folder: &Path) -> BTreeMap<PathBuf, Option<Vec<u8>>> {
    let mut paths = BTreeMap::new();
    let mut dirs = vec![PathBuf::new()];
    while let Some(dir) = dirs.pop() {
        for entry in fs::read_dir(folder.join(&dir)).unwrap() {
            let path = dir.join(entry.unwrap().file_name());
            let is_dir = folder.join(&path).is_dir();
            let content = (!is_dir).then(|| fs::read(folder.join(&path)).unwrap());
            if is_dir {
                dirs.push(path.clone());
            }
            paths.insert(path, content);
        }
    }
    paths
}

struct Trial {
    files: Files,
    model: Model,
    plain: PathBuf,
}

impl Trial {
    fn new(folder: &Path, model: DiskModel) -> Self {
        let [data, kept, plain] = ["data", "kept", "plain"].map(|name| folder.join(name));
        fs::create_dir(&plain).unwrap();
        let mut files = Files::load(&data, &kept).unwrap();
        files.model = model;
        Trial {
            files,
            model: Model::new(),
            plain,
        }
    }

    /// Returns all entries of this kind, sorted by path.
    fn all(&self, kind: FileKind) -> Vec<(PathBuf, Ino)> {
        let mut all = Vec::new();
        let mut dirs = vec![(PathBuf::new(), ROOT)];
        if kind == FileKind::Directory {
            all.push((PathBuf::new(), ROOT));
        }
        while let Some((path, dir)) = dirs.pop() {
            for (name, ino) in self.files.tree.entries(dir).unwrap() {
                let (path, found) = (path.join(name), self.files.tree.kind(*ino).unwrap());
                if found == FileKind::Directory {
                    dirs.push((path.clone(), *ino));
                }
                if found == kind {
                    all.push((path, *ino));
                }
            }
        }
        all.sort();
        all
    }

    fn folder(&self, number: usize) -> (PathBuf, Ino) {
        let all = self.all(FileKind::Directory);
        all[number % all.len()].clone()
    }

    fn file(&self, number: usize) -> Option<(PathBuf, Ino)> {
        let all = self.all(FileKind::Regular);
        (!all.is_empty()).then(|| all[number % all.len()].clone())
    }

    fn act(&mut self, step: &Step) {
        let owner = Owner {
            uid: geteuid().as_raw(),
            gid: getegid().as_raw(),
            mode: 0o755,
        };
        match step {
            Step::Make(dir, name) | Step::MakeFolder(dir, name) => {
                let ((path, dir), name) = (self.folder(*dir), NAMES[*name]);
                let path = self.plain.join(path).join(name);
                let is_file = matches!(step, Step::Make(..));
                let (made, expected) = if is_file {
                    let made = self.files.create(dir, OsStr::new(name), owner);
                    (made, fs::File::create_new(path).map(drop))
                } else {
                    let made = self.files.make_folder(dir, OsStr::new(name), owner);
                    (made, fs::create_dir(path))
                };
                same(&made, &expected);
                if let Ok(made) = made {
                    let enter = |folders: &mut BTreeMap<Ino, Folder>| {
                        folders
                            .entry(dir)
                            .or_default()
                            .entries
                            .insert(name.into(), made.ino);
                    };
                    self.model.change(&[dir], enter);
                    if is_file {
                        self.model.live.files.insert(made.ino, Vec::new());
                        self.model.durable.files.insert(made.ino, Vec::new());
                    } else {
                        self.model.live.folders.insert(made.ino, Folder::default());
                    }
                }
            }
            Step::Publish(dir, name, is_synced) => {
                let ((path, dir), name) = (self.folder(*dir), NAMES[*name]);
                let ino = self.files.create_unnamed(dir, owner).unwrap().ino;
                self.files.open(ino).unwrap();
                self.files.write(ino, 0, &[7], Route::Cached).unwrap();
                if *is_synced {
                    self.files.sync_extent(Extent::One(ino)).unwrap();
                    self.order_names();
                }
                let linked = self.files.link(ino, dir, OsStr::new(name));
                self.files.release(ino);
                self.files.forget(ino, 1);
                let plain = fs::File::create_new(self.plain.join(path).join(name));
                same(&linked, &plain.and_then(|mut file| file.write_all(&[7])));
                if linked.is_ok() {
                    self.model.change(&[dir], |folders| {
                        let entries = &mut folders.entry(dir).or_default().entries;
                        entries.insert(name.into(), ino);
                    });
                    self.model.live.files.insert(ino, vec![7]);
                    let durable = Vec::from_iter(is_synced.then_some(7));
                    self.model.durable.files.insert(ino, durable);
                }
            }
            Step::Link(file, dir, name) => {
                let Some((from, ino)) = self.file(*file) else {
                    return;
                };
                let ((path, dir), name) = (self.folder(*dir), NAMES[*name]);
                let made = self.files.link(ino, dir, OsStr::new(name));
                let to = self.plain.join(path).join(name);
                same(&made, &fs::hard_link(self.plain.join(from), to));
                if made.is_ok() {
                    self.model.change(&[dir], |folders| {
                        folders
                            .entry(dir)
                            .or_default()
                            .entries
                            .insert(name.into(), ino);
                    });
                }
            }
            Step::Write(file, offset, bytes) => {
                let Some((path, ino)) = self.file(*file) else {
                    return;
                };
                self.files
                    .write(ino, *offset, bytes, Route::Cached)
                    .unwrap();
                let live = self.model.live.files.get_mut(&ino).unwrap();
                let end = *offset as usize + bytes.len();
                live.resize(live.len().max(end), 0);
                live[*offset as usize..end].copy_from_slice(bytes);
                fs::write(self.plain.join(path), live).unwrap();
            }
            Step::Truncate(file, size) => {
                let Some((path, ino)) = self.file(*file) else {
                    return;
                };
                self.files.truncate(ino, *size).unwrap();
                let live = self.model.live.files.get_mut(&ino).unwrap();
                live.resize(*size as usize, 0);
                fs::write(self.plain.join(path), live).unwrap();
            }
            Step::Remove(dir, name) | Step::RemoveFolder(dir, name) => {
                let ((path, dir), name) = (self.folder(*dir), NAMES[*name]);
                let path = self.plain.join(path).join(name);
                let child = self.files.tree.child(dir, OsStr::new(name));
                let is_file = matches!(step, Step::Remove(..));
                let names = child.map_or(0, |ino| self.files.tree.link_count(ino));
                let (done, expected) = if is_file {
                    (
                        self.files.unlink(dir, OsStr::new(name)),
                        fs::remove_file(path),
                    )
                } else {
                    let done = self.files.remove_folder(dir, OsStr::new(name));
                    (done, fs::remove_dir(path))
                };
                same(&done, &expected);
                if done.is_ok() {
                    self.model.change(&[dir], |folders| {
                        folders.entry(dir).or_default().entries.remove(name);
                    });
                    if !is_file || names > 1 {
                        self.model.add_barrier(&[dir]);
                    }
                }
            }
            Step::Rename(dir, name, to, new) => self.rename((*dir, *name), (*to, *new)),
            Step::Sync(file) => {
                let Some((_, ino)) = self.file(*file) else {
                    return;
                };
                self.files.sync_extent(Extent::One(ino)).unwrap();
                let bytes = self.model.live.files[&ino].clone();
                self.model.durable.files.insert(ino, bytes);
                self.order_names();
            }
            Step::SyncFolder(dir) => {
                let (_, dir) = self.folder(*dir);
                self.files.sync_extent(Extent::One(dir)).unwrap();
                self.model.sync_folder(dir);
                self.order_names();
            }
            Step::PowerLoss => {
                let before = self.model.paths();
                self.model.lose_power();
                let loss = self.files.lose_unsynced(None).unwrap();
                if loss == Losses::default() {
                    assert_eq!(self.model.paths(), before, "no loss was reported");
                }
                assert!(!self.files.has_unsynced());
                fs::remove_dir_all(&self.plain).unwrap();
                copy(&self.files.real_path(ROOT).unwrap(), &self.plain);
            }
        }
    }

    /// On an ordered disk, any fsync makes all names durable.
    fn order_names(&mut self) {
        if self.files.model == DiskModel::Ordered {
            self.model.durable.folders = self.model.live.folders.clone();
            self.model.moves.clear();
        }
    }

    fn rename(&mut self, (dir, name): (usize, usize), (to, new): (usize, usize)) {
        let ((path, dir), name) = (self.folder(dir), NAMES[name]);
        let ((new_path, to), new) = (self.folder(to), NAMES[new]);
        let moved = self.files.tree.child(dir, OsStr::new(name));
        let replaced = self.files.tree.child(to, OsStr::new(new));
        let done = self
            .files
            .rename((dir, OsStr::new(name)), (to, OsStr::new(new)), true);
        let from = self.plain.join(path).join(name);
        same(
            &done,
            &fs::rename(from, self.plain.join(new_path).join(new)),
        );
        let Ok(ino) = moved else {
            return;
        };
        if done.is_err() || replaced == Ok(ino) {
            return;
        }
        self.model.change(&[dir, to], |folders| {
            folders.entry(dir).or_default().entries.remove(name);
            folders
                .entry(to)
                .or_default()
                .entries
                .insert(new.into(), ino);
        });
        let is_folder = self.files.tree.kind(ino) == Ok(FileKind::Directory);
        if dir != to || is_folder && replaced.is_ok() {
            self.model.add_barrier(&[dir, to]);
        }
    }
}

/// Asserts that both succeed or both fail with the same error.
fn same<T>(ours: &Result<T, Errno>, theirs: &std::io::Result<()>) {
    let ours = ours.as_ref().err().map(|error| *error as i32);
    let theirs = theirs.as_ref().err().and_then(std::io::Error::raw_os_error);
    // POSIX allows either error, and file systems differ.
    let code = |code: Option<i32>| match code {
        Some(libc::EEXIST) => Some(libc::ENOTEMPTY),
        code => code,
    };
    assert_eq!(code(ours), code(theirs));
}

fn copy(from: &Path, to: &Path) {
    fs::create_dir(to).unwrap();
    let mut known: BTreeMap<u64, PathBuf> = BTreeMap::new();
    for (path, content) in on_disk(from) {
        let number = fs::metadata(from.join(&path)).unwrap().ino();
        let copy = to.join(&path);
        match (content, known.get(&number)) {
            (None, _) => fs::create_dir(copy).unwrap(),
            (Some(_), Some(other)) => fs::hard_link(other, copy).unwrap(),
            (Some(bytes), None) => {
                fs::write(&copy, bytes).unwrap();
                known.insert(number, copy);
            }
        }
    }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(400))]

    #[test]
    fn files_match_the_host_and_the_durability_model(steps in steps(), is_ordered: bool) {
        let model = if is_ordered { DiskModel::Ordered } else { DiskModel::Strict };
        let folder = tempfile::tempdir().unwrap();
        let [data, kept] = ["data", "kept"].map(|name| folder.path().join(name));
        let mut trial = Trial::new(folder.path(), model);
        for step in &steps {
            trial.act(step);
            let seen = on_disk(&data);
            prop_assert_eq!(&seen, &trial.model.paths(), "the model, after {:?}", step);
            prop_assert_eq!(seen, on_disk(&trial.plain), "the host file system, after {:?}", step);
        }
        trial.files.close();
        prop_assert!(!kept.exists(), "removed files were left behind");
    }
}

/// A folder's initial content is durable, and its hard links share one inode.
#[test]
fn initial_content_is_durable() {
    let folder = tempfile::tempdir().unwrap();
    let [data, kept] = ["data", "kept"].map(|name| folder.path().join(name));
    fs::create_dir_all(data.join("d")).unwrap();
    fs::write(data.join("a"), "one").unwrap();
    fs::hard_link(data.join("a"), data.join("d/b")).unwrap();
    let mut files = Files::load(&data, &kept).unwrap();
    let ino = files.tree.child(ROOT, OsStr::new("a")).unwrap();
    assert_eq!(files.attributes(ino).unwrap().links, 2);
    files.write(ino, 3, b"two", Route::Cached).unwrap();
    files.unlink(ROOT, OsStr::new("a")).unwrap();
    assert_eq!(files.attributes(ino).unwrap().links, 1);
    assert_eq!(fs::read_to_string(data.join("d/b")).unwrap(), "onetwo");
    let loss = files.lose_unsynced(None).unwrap();
    assert_eq!(loss.files, [("d/b".to_owned(), 3)]);
    assert_eq!(loss.names, [NameChange::Remove("a".into())]);
    for path in ["a", "d/b"] {
        assert_eq!(fs::read_to_string(data.join(path)).unwrap(), "one");
    }
}

/// Exceeding the memory limit forces a writeback, as in a kernel.
#[test]
fn exceeding_the_memory_limit_forces_a_writeback() {
    let folder = tempfile::tempdir().unwrap();
    let [data, kept] = ["data", "kept"].map(|name| folder.path().join(name));
    fs::create_dir(&data).unwrap();
    let file = fs::File::create(data.join("large")).unwrap();
    file.set_len(300 << 20).unwrap();
    let mut files = Files::load(&data, &kept).unwrap();
    let ino = files.tree.child(ROOT, OsStr::new("large")).unwrap();
    files.write(ino, 0, b"x", Route::Cached).unwrap();
    files.truncate(ino, 0).unwrap();
    assert_eq!(files.written_back, 1);
    assert!(!files.has_unsynced());
    assert_eq!(files.lose_unsynced(None).unwrap().written_back, 1);
    assert_eq!(files.size(ino).unwrap(), 0);
}

/// A log may drop its preallocated tail at each start, and allocate it again.
#[test]
fn holes_take_no_memory_and_a_power_loss_restores_what_lies_among_them() {
    const SIZE: u64 = 8 << 20;
    let folder = tempfile::tempdir().unwrap();
    let [data, kept] = ["data", "kept"].map(|name| folder.path().join(name));
    fs::create_dir(&data).unwrap();
    let log = data.join("log");
    fs::File::create(&log).unwrap();
    let mut files = Files::load(&data, &kept).unwrap();
    let ino = files.tree.child(ROOT, OsStr::new("log")).unwrap();
    files.allocate(ino, 0, SIZE, 0).unwrap();
    for offset in [0, (1 << 16) - 2, 3 << 20, SIZE - 5] {
        files.write(ino, offset, b"entry", Route::Cached).unwrap();
    }
    files.sync(ino).unwrap();
    let durable = fs::read(&log).unwrap();
    for cut in [0, 3, 1 << 16, (3 << 20) + 1, 4 << 20] {
        files.truncate(ino, cut).unwrap();
        assert!(files.held_bytes < 300_000, "{}", files.held_bytes);
        files.allocate(ino, 0, SIZE, 0).unwrap();
        files
            .write(ino, 5 << 20, &[7; 200_000], Route::Cached)
            .unwrap();
        assert_eq!(files.lose_unsynced(None).unwrap().lost_bytes, 200_000);
        assert!(fs::read(&log).unwrap() == durable, "{cut}");
    }
}

/// What ext4 and XFS kept on a device that refused a write (docs/disk-faults.md). In each row, a
/// write from 4000 to 4200 fails to sync, the steps follow, then an fsync succeeds.
#[test]
fn a_failed_fsync_loses_the_pages_that_linux_loses() {
    type Steps = fn(&mut Files, Ino) -> Result<(), Errno>;
    let rows: [(Steps, _); 7] = [
        (|_, _| Ok(()), 4000..4200),
        (
            |it, ino| it.write(ino, 4200, b"c", Route::Cached),
            4000..4096,
        ),
        (|it, ino| it.write(ino, 0, b"c", Route::Cached), 4096..4200),
        (
            |it, ino| it.write(ino, 4000, &[1; 200], Route::Cached),
            0..0,
        ),
        (
            |it, ino| it.write(ino, 70_000, b"c", Route::Cached),
            4000..4096,
        ),
        (|it, ino| it.truncate(ino, 4200), 4000..4096),
        (|it, ino| it.truncate(ino, 4050), 0..0),
    ];
    for (row, (steps, lost)) in rows.into_iter().enumerate() {
        let (folder, mut files, ino) = after_a_failed_fsync();
        let path = folder.path().join("data/log");
        steps(&mut files, ino).unwrap();
        let mut expected = fs::read(&path).unwrap();
        expected[lost.clone()].fill(0);
        let direct = files.read_direct(ino, 7, 1 << 20).unwrap();
        assert!(direct == expected[7..], "row {row}");
        files.sync(ino).unwrap();
        let loss = files.lose_unsynced(None).unwrap();
        assert!(fs::read(&path).unwrap() == expected, "row {row}");
        let bytes = (!lost.is_empty()).then(|| ("log".to_owned(), lost.len() as u64));
        assert_eq!(loss.files, bytes.as_slice(), "row {row}");
        assert_eq!(loss.stranded, loss.files, "row {row}");
    }
}

/// A node that stops at a failed fsync, or replaces the file, loses only what it never relied on.
#[test]
fn stranded_bytes_count_only_in_a_file_that_stays_in_use() {
    let (_folder, mut files, _) = after_a_failed_fsync();
    let loss = files.lose_unsynced(None).unwrap();
    assert_eq!((loss.files.len(), loss.stranded.len()), (1, 0));

    let (_folder, mut files, ino) = after_a_failed_fsync();
    files.sync(ino).unwrap();
    files.unlink(ROOT, OsStr::new("log")).unwrap();
    assert_eq!(files.lose_unsynced(None).unwrap().stranded, []);
}

fn after_a_failed_fsync() -> (tempfile::TempDir, Files, Ino) {
    let folder = tempfile::tempdir().unwrap();
    let [data, kept] = ["data", "kept"].map(|name| folder.path().join(name));
    fs::create_dir(&data).unwrap();
    fs::write(data.join("log"), [b'a'; 4000]).unwrap();
    let mut files = Files::load(&data, &kept).unwrap();
    let ino = files.tree.child(ROOT, OsStr::new("log")).unwrap();
    files.write(ino, 4000, &[b'b'; 200], Route::Cached).unwrap();
    files.fail_sync(ino);
    (folder, files, ino)
}

/// A program that uses the library chooses the data folder, and may have anything beside it.
#[test]
fn a_folder_beside_the_data_is_left_alone() {
    let folder = tempfile::tempdir().unwrap();
    let [data, kept] = ["data", "kept"].map(|name| folder.path().join(name));
    fs::create_dir(&kept).unwrap();
    fs::write(kept.join("precious"), "mine").unwrap();
    let mut files = Files::load(&data, &kept).unwrap();
    files.reload().unwrap();
    files.close();
    assert_eq!(fs::read_to_string(kept.join("precious")).unwrap(), "mine");
    assert_eq!(fs::read_dir(folder.path()).unwrap().count(), 2);
}
