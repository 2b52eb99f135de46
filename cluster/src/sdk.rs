//! The files into which programs write the lines of the Antithesis SDK.
//!
//! Some SDKs empty their file when they open it. So an init makes a new folder for each start of
//! each program, and a [`Collector`] joins the lines of all into one log, which only grows.

use std::collections::BTreeMap;
use std::fs::{self, File, OpenOptions, Permissions};
use std::io::{self, Read, Seek, SeekFrom, Write};
use std::os::unix::fs::{FileExt, OpenOptionsExt, PermissionsExt};
use std::path::{Path, PathBuf};
use std::process::Command;

use nix::fcntl::{FallocateFlags, fallocate};
use serde::de::IgnoredAny;

use crate::process::bundled::is_bundled;

/// The joined log, beside a program's other logs.
pub const LOG: &str = "sdk.log";
/// The folder of the folders of starts, beside that log.
pub const FOLDER: &str = "sdk";
/// A longer line is cut into pieces, which are no JSON.
pub const LINE_BYTES_MAX: usize = 1 << 20;

const LAST_BYTES: usize = 512;

/// Tells an init the folder of its programs' logs.
pub(crate) const HOME: &str = "WHITEWATER_INIT_LOGS";
/// An SDK does not always append, so it gets a file of its own. Other programs append to the second.
const FILES: [&str; 2] = ["local.jsonl", "sdk.jsonl"];

/// A start: the index of its program, and its number.
type Start = (usize, u64);

/// Gives the program at this index a new folder, if this init was told a place for it.
pub(crate) fn renew(program: &mut Command, at: usize) -> io::Result<()> {
    let Some(home) = std::env::var_os(HOME) else {
        return Ok(());
    };
    let parent = Path::new(&home).join(FOLDER);
    let last = starts(&parent).filter(|it| it.0 == at).max();
    let folder = folder_of(&parent, (at, last.map_or(1, |it| it.1 + 1)));
    fs::create_dir_all(&folder)?;
    if is_bundled() {
        // The container is private, and its program may run as any user.
        fs::set_permissions(&folder, Permissions::from_mode(0o777))?;
    }
    program
        .env_remove(HOME)
        .env("ANTITHESIS_SDK_LOCAL_OUTPUT", folder.join(FILES[0]))
        .env("ANTITHESIS_OUTPUT_DIR", folder);
    Ok(())
}

fn starts(parent: &Path) -> impl Iterator<Item = Start> {
    let entries = fs::read_dir(parent).into_iter().flatten().flatten();
    entries.filter_map(|entry| {
        let name = entry.file_name();
        let (program, number) = name.to_str()?.split_once('-')?;
        Some((
            program.parse().ok()?,
            u64::from(number.parse::<u32>().ok()?),
        ))
    })
}

fn folder_of(parent: &Path, (program, number): Start) -> PathBuf {
    parent.join(format!("{program}-{number}"))
}

/// Moves the whole lines of all starts into the log.
#[derive(Debug)]
pub struct Collector {
    home: PathBuf,
    /// For each program, the oldest start that is not done, and how far its files were read.
    open: BTreeMap<usize, (u64, [Place; 2])>,
}

/// How far a file was read.
#[derive(Debug, Default)]
struct Place {
    offset: u64,
    /// The bytes before the offset. If they change, the file was emptied and filled again.
    last: Vec<u8>,
}

impl Collector {
    /// Collects for the programs whose logs are in this folder.
    pub fn new(home: &Path) -> Self {
        Collector {
            home: home.to_owned(),
            open: BTreeMap::new(),
        }
    }

    /// Moves at most one line's limit from each file. Returns whether there may be more.
    ///
    /// # Errors
    /// Fails if a file cannot be read, or the log cannot be written.
    pub fn collect(&mut self) -> io::Result<bool> {
        let parent = self.home.join(FOLDER);
        let mut all = Vec::from_iter(starts(&parent));
        all.sort_unstable();
        let mut has_more = false;
        for of_program in all.chunk_by(|one, next| one.0 == next.0) {
            for (at, start) in of_program.iter().enumerate() {
                let (number, places) = self.open.entry(start.0).or_default();
                if start.1 < *number {
                    continue;
                }
                let (folder, mut has_moved) = (folder_of(&parent, *start), false);
                for (name, place) in FILES.iter().zip(&mut *places) {
                    has_moved |= place.move_lines(&folder.join(name), &self.home)?;
                }
                has_more |= has_moved;
                if at + 1 == of_program.len() || has_moved && !is_drained(&folder, places) {
                    break;
                }
                // It had ended before the next start, and nothing is left of it.
                remove(&folder);
                (*number, *places) = (start.1 + 1, Default::default());
            }
        }
        Ok(has_more)
    }

    /// Moves all that is left once the programs have ended, and removes their folders.
    ///
    /// # Errors
    /// As [`Collector::collect`].
    pub fn finish(&mut self) -> io::Result<()> {
        while self.collect()? {}
        let parent = self.home.join(FOLDER);
        starts(&parent).for_each(|start| remove(&folder_of(&parent, start)));
        let _ = fs::remove_dir(parent);
        Ok(())
    }
}

/// Removes a start's folder, unless its program has put other files there.
fn remove(folder: &Path) {
    for name in FILES {
        let _ = fs::remove_file(folder.join(name));
    }
    let _ = fs::remove_dir(folder);
}

fn is_drained(folder: &Path, places: &[Place; 2]) -> bool {
    let length = |name| fs::metadata(folder.join(name)).map_or(0, |it| it.len());
    (FILES.iter().zip(places)).all(|(name, place)| length(name) == place.offset)
}

impl Place {
    /// Appends the next whole lines to the log in `home`. Returns whether there were any.
    fn move_lines(&mut self, from: &Path, home: &Path) -> io::Result<bool> {
        match fs::symlink_metadata(from) {
            Ok(file) if !file.is_file() => {
                return Err(io::Error::other(format!(
                    "{} is not a file",
                    from.display()
                )));
            }
            Ok(file) if file.len() != self.offset => {}
            Err(error) if error.kind() != io::ErrorKind::NotFound => return Err(error),
            _ => return Ok(false),
        }
        let (mut options, flags) = (OpenOptions::new(), libc::O_NOFOLLOW | libc::O_NONBLOCK);
        let mut file = options
            .read(true)
            .write(true)
            .custom_flags(flags)
            .open(from)?;
        // The children of a program share its file, and each may empty it.
        let mut last = vec![0; self.last.len()];
        let found = file.read_exact_at(&mut last, self.offset - self.last.len() as u64);
        if found.is_err() || last != self.last {
            *self = Place::default();
        }
        let mut bytes = Vec::new();
        file.seek(SeekFrom::Start(self.offset))?;
        (&file)
            .take(LINE_BYTES_MAX as u64)
            .read_to_end(&mut bytes)?;
        bytes.truncate(whole_part(&bytes));
        if bytes.is_empty() {
            return Ok(false);
        }
        let next = Place {
            offset: self.offset + bytes.len() as u64,
            last: bytes[bytes.len().saturating_sub(LAST_BYTES)..].to_vec(),
        };
        // A writer that does not append leaves a gap after such an emptying.
        bytes.retain(|byte| *byte != 0);
        bytes.extend((!bytes.ends_with(b"\n")).then_some(b'\n'));
        let mut log = File::options()
            .append(true)
            .create(true)
            .open(home.join(LOG))?;
        log.write_all(&bytes)?;
        *self = next;
        if let Some(read) = self.offset.checked_sub(LINE_BYTES_MAX as u64) {
            // A file system without holes gets the space back at the next start.
            let flags = FallocateFlags::FALLOC_FL_PUNCH_HOLE | FallocateFlags::FALLOC_FL_KEEP_SIZE;
            let _ = fallocate(&file, flags, 0, read.cast_signed());
        }
        Ok(true)
    }
}

/// Returns the length without a last line that is still being written, or that a kill has torn.
fn whole_part(bytes: &[u8]) -> usize {
    let lines = bytes.iter().rposition(|byte| *byte == b'\n');
    let lines = lines.map_or(0, |at| at + 1);
    let mut values =
        serde_json::Deserializer::from_slice(&bytes[lines..]).into_iter::<IgnoredAny>();
    let is_whole = bytes.ends_with(b"}") && values.all(|it| it.is_ok());
    match is_whole || bytes.len() - lines == LINE_BYTES_MAX {
        true => bytes.len(),
        false => lines,
    }
}

#[cfg(test)]
mod tests;
