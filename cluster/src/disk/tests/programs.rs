//! Short programs of file operations, for the tests of what a crash may leave.

use std::ops::Range;

use super::*;
use crate::selection::{Lost, Selection};

pub(crate) const FILES: [&str; 3] = ["a", "b", "c"];

/// An operation that is impossible, such as a write to a file that does not exist, does nothing.
#[derive(Debug, Clone, PartialEq)]
pub(crate) enum Call {
    Create(&'static str),
    /// Every byte has the value of the call's place in its program, plus one.
    Write(&'static str, Range<u64>),
    /// The same, with O_DSYNC.
    WriteSynced(&'static str, Range<u64>),
    /// The same, in a later tick of the kernel's clock than any earlier write.
    WriteLater(&'static str, Range<u64>),
    Append(&'static str, u64),
    Truncate(&'static str, u64),
    /// Opens the file with O_TRUNC, writes so many bytes, and closes it.
    Rewrite(&'static str, u64),
    /// Allocates so many bytes at the start with fallocate(2), and keeps the length.
    Preallocate(&'static str, u64),
    Fsync(&'static str),
    Fdatasync(&'static str),
    SyncFolder,
    Rename(&'static str, &'static str),
    Unlink(&'static str),
    /// sync_file_range(2), which promises nothing.
    WriteBack(&'static str, Range<u64>),
}

/// The content of each file.
pub(crate) type State = BTreeMap<String, Vec<u8>>;

/// The byte that the files are filled with before a program starts.
pub(crate) const INITIAL: u8 = 200;

pub(crate) fn initial_state(bytes: usize) -> State {
    State::from(["a", "b"].map(|name| (name.to_owned(), vec![INITIAL; bytes])))
}

pub(crate) fn state_of(folder: &Path) -> State {
    let file = |name: &&str| Some(((*name).to_owned(), fs::read(folder.join(name)).ok()?));
    FILES.iter().filter_map(file).collect()
}

/// A disk on which a program has run.
pub(crate) struct Played {
    pub files: Files,
    /// After each change, from change 0 on: the number and the content of each file that has a name.
    pub versions: Vec<BTreeMap<String, (Ino, Vec<u8>)>>,
    folder: tempfile::TempDir,
}

impl Played {
    pub(crate) fn new(model: DiskModel, initial: &State, program: &[Call]) -> Self {
        let folder = tempfile::tempdir().unwrap();
        let data = folder.path().join("data");
        fs::create_dir(&data).unwrap();
        for (name, bytes) in initial {
            fs::write(data.join(name), bytes).unwrap();
        }
        let mut files = Files::load(&data, &folder.path().join("kept")).unwrap();
        files.model = model;
        let mut played = Played {
            files,
            versions: Vec::new(),
            folder,
        };
        played.note_version();
        for (byte, call) in (1..).zip(program) {
            played.call(call, byte);
            played.note_version();
        }
        played
    }

    fn note_version(&mut self) {
        if self.versions.len() as u64 == self.files.changes {
            let numbered = |(name, bytes): (String, _)| {
                let ino = self.ino(&name).unwrap();
                (name, (ino, bytes))
            };
            let version = self.state().into_iter().map(numbered).collect();
            self.versions.push(version);
        }
    }

    fn ino(&self, name: &str) -> Option<Ino> {
        self.files.tree.child(ROOT, OsStr::new(name)).ok()
    }

    fn write(&mut self, ino: Ino, range: Range<u64>, byte: u8) {
        let bytes = vec![byte; (range.end - range.start) as usize];
        (self.files.write(ino, range.start, &bytes, Route::Cached)).unwrap();
    }

    fn sync(&mut self, extent: Extent) {
        self.files.sync_extent(extent).unwrap();
    }

    fn call(&mut self, call: &Call, byte: u8) -> Option<()> {
        match call.clone() {
            Call::Create(name) => {
                let owner = Owner {
                    uid: geteuid().as_raw(),
                    gid: getegid().as_raw(),
                    mode: 0o644,
                };
                self.files.create(ROOT, OsStr::new(name), owner).ok()?;
            }
            Call::Write(name, range) => self.write(self.ino(name)?, range, byte),
            Call::WriteSynced(name, range) => {
                let ino = self.ino(name)?;
                self.write(ino, range.clone(), byte);
                self.sync(Extent::of(ino, Some(range), true));
            }
            Call::WriteLater(name, range) => {
                let ino = self.ino(name)?;
                self.files.touch(ino);
                self.write(ino, range, byte);
            }
            Call::Append(name, bytes) => {
                let ino = self.ino(name)?;
                let size = self.files.size(ino).unwrap();
                self.write(ino, size..size + bytes, byte);
            }
            Call::Truncate(name, size) => {
                self.files.truncate(self.ino(name)?, size).unwrap();
                self.files.note_close(self.ino(name)?);
            }
            Call::Rewrite(name, bytes) => {
                let ino = self.ino(name)?;
                self.files.truncate(ino, 0).unwrap();
                self.note_version();
                self.write(ino, 0..bytes, byte);
                self.files.note_close(ino);
            }
            Call::Preallocate(name, bytes) => {
                let mode = libc::FALLOC_FL_KEEP_SIZE;
                (self.files.allocate(self.ino(name)?, 0, bytes, mode)).unwrap();
            }
            Call::Fsync(name) => self.sync(Extent::of(self.ino(name)?, None, false)),
            Call::Fdatasync(name) => self.sync(Extent::of(self.ino(name)?, None, true)),
            Call::SyncFolder => self.sync(Extent::One(ROOT)),
            Call::Rename(from, to) => {
                let [from, to] = [from, to].map(|name| (ROOT, OsStr::new(name)));
                self.files.rename(from, to, true).ok()?;
            }
            Call::Unlink(name) => self.files.unlink(ROOT, OsStr::new(name)).ok()?,
            Call::WriteBack(..) => {}
        }
        Some(())
    }

    pub(crate) fn state(&self) -> State {
        state_of(&self.folder.path().join("data"))
    }

    /// Returns what a power failure leaves that loses these changes.
    pub(crate) fn without(mut self, lost: Lost) -> State {
        self.files.lose_selected(&Selection::of(lost)).unwrap();
        self.state()
    }
}
