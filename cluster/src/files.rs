//! Writes the files that a node is given, and creates, copies and empties folders without harm to others' files.

use std::fs::{self, OpenOptions};
use std::io::{self, Write};
use std::os::unix::fs::{MetadataExt, OpenOptionsExt, lchown, symlink};
use std::path::{Path, PathBuf};

/// How many numbered names are tried.
const NAMES_MAX: u32 = 1_000;

/// Writes a file and creates its folder. A private key is open only to its owner, because servers
/// such as PostgreSQL refuse any other.
///
/// # Errors
/// Fails if the folder or the file cannot be written.
pub fn write_file(path: &Path, text: &str) -> io::Result<()> {
    path.parent().map_or(Ok(()), fs::create_dir_all)?;
    let is_key = text.starts_with("-----BEGIN PRIVATE KEY-----");
    let mut options = OpenOptions::new();
    options.write(true).create(true).truncate(true);
    let mut file = options
        .mode(if is_key { 0o600 } else { 0o666 })
        .open(path)?;
    file.write_all(text.as_bytes())
}

/// Creates something at `wanted`, or with a number after that name if it is taken. `create` must fail
/// on a name that exists. Returns the path, which is then ours to remove.
pub(crate) fn create_unique(
    wanted: &Path,
    create: impl Fn(&Path) -> io::Result<()>,
) -> io::Result<PathBuf> {
    for number in 1..=NAMES_MAX {
        let mut path = wanted.to_owned();
        if number > 1 {
            path.as_mut_os_string().push(format!("-{number}"));
        }
        match create(&path) {
            Err(error) if error.kind() == io::ErrorKind::AlreadyExists => {}
            created => return created.map(|()| path),
        }
    }
    Err(io::Error::other(format!(
        "{} and its numbered names are all taken (hint: remove those that killed runs have left)",
        wanted.display()
    )))
}

/// Copies folders, files and symbolic links, with their owners and modes.
pub(crate) fn copy_folder(from: &Path, to: &Path) -> io::Result<()> {
    let mut todo = vec![(from.to_owned(), to.to_owned())];
    while let Some((from, to)) = todo.pop() {
        let metadata = fs::symlink_metadata(&from)?;
        if metadata.is_dir() {
            fs::create_dir(&to)?;
            fs::set_permissions(&to, metadata.permissions())?;
            for entry in fs::read_dir(&from)? {
                let name = entry?.file_name();
                todo.push((from.join(&name), to.join(name)));
            }
        } else if metadata.is_symlink() {
            symlink(fs::read_link(&from)?, &to)?;
        } else if metadata.is_file() {
            fs::copy(&from, &to)?;
        } else {
            continue;
        }
        lchown(&to, Some(metadata.uid()), Some(metadata.gid()))?;
    }
    Ok(())
}

/// Deletes all that is in a node's data folder. The node or its preparation may have put a link in
/// the folder's place, and what that leads to is not ours.
pub(crate) fn empty_data(data: &Path) -> io::Result<()> {
    // With a slash at its end, a path stands for the link's target.
    if data.components().as_path().is_symlink() {
        return Err(io::Error::other(format!(
            "{} is a symbolic link, and Whitewater deletes nothing behind one (hint: keep the data \
             in the directory itself; --store or --data-dir puts that on another disk)",
            data.display()
        )));
    }
    for entry in fs::read_dir(data)? {
        let entry = entry?;
        match entry.file_type()?.is_dir() {
            true => fs::remove_dir_all(entry.path())?,
            false => fs::remove_file(entry.path())?,
        }
    }
    Ok(())
}
