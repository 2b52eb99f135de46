//! The file operations that storage needs. [`Files`] is implemented by a real directory and by a
//! simulated disk that loses unsynced data.

use std::fs::{self, File, OpenOptions};
use std::io::{self, Read, Write as _};
use std::path::{Path, PathBuf};

/// A directory of files.
pub trait Files {
    /// Returns a file's path, for error messages.
    fn path(&self, name: &str) -> PathBuf;

    /// Reads a whole file. Returns `None` if it does not exist.
    ///
    /// # Errors
    /// When it cannot be read.
    fn read(&mut self, name: &str) -> io::Result<Option<Vec<u8>>>;

    /// Creates a file with this content, replacing any existing file.
    ///
    /// # Errors
    /// When it cannot be written.
    fn create(&mut self, name: &str, bytes: &[u8]) -> io::Result<()>;

    /// Appends to a file.
    ///
    /// # Errors
    /// On error, part of the data may have been written.
    fn append(&mut self, name: &str, bytes: &[u8]) -> io::Result<()>;

    /// Makes a file's content durable.
    ///
    /// # Errors
    /// On error, the content may not be durable.
    fn sync(&mut self, name: &str) -> io::Result<()>;

    /// Renames a file, replacing any existing file at `to`.
    ///
    /// # Errors
    /// When it cannot be renamed.
    fn rename(&mut self, from: &str, to: &str) -> io::Result<()>;

    /// Makes the directory entries durable.
    ///
    /// # Errors
    /// On error, the entries may not be durable.
    fn sync_folder(&mut self) -> io::Result<()>;
}

/// A directory on the real file system.
#[derive(Debug)]
pub struct Folder {
    path: PathBuf,
    /// The file written last, kept open.
    open: Option<(String, File)>,
}

impl Folder {
    /// Opens the directory, creating it if necessary.
    ///
    /// # Errors
    /// Fails if the directory cannot be created.
    pub(crate) fn new(path: &Path) -> io::Result<Folder> {
        fs::create_dir_all(path)?;
        Ok(Folder {
            path: path.to_owned(),
            open: None,
        })
    }

    fn opened(&mut self, name: &str) -> io::Result<&mut File> {
        let file = match self.open.take() {
            Some((known, file)) if known == name => file,
            _ => OpenOptions::new().append(true).open(self.path(name))?,
        };
        Ok(&mut self.open.insert((name.to_owned(), file)).1)
    }
}

impl Files for Folder {
    fn path(&self, name: &str) -> PathBuf {
        self.path.join(name)
    }

    fn read(&mut self, name: &str) -> io::Result<Option<Vec<u8>>> {
        let mut bytes = Vec::new();
        match File::open(self.path(name)) {
            Ok(mut file) => file.read_to_end(&mut bytes).map(|_| Some(bytes)),
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
            Err(error) => Err(error),
        }
    }

    fn create(&mut self, name: &str, bytes: &[u8]) -> io::Result<()> {
        let mut file = File::create(self.path(name))?;
        file.write_all(bytes)?;
        self.open = Some((name.to_owned(), file));
        Ok(())
    }

    fn append(&mut self, name: &str, bytes: &[u8]) -> io::Result<()> {
        self.opened(name)?.write_all(bytes)
    }

    fn sync(&mut self, name: &str) -> io::Result<()> {
        self.opened(name)?.sync_data()
    }

    fn rename(&mut self, from: &str, to: &str) -> io::Result<()> {
        self.open = None;
        fs::rename(self.path(from), self.path(to))
    }

    fn sync_folder(&mut self) -> io::Result<()> {
        File::open(&self.path)?.sync_all()
    }
}
