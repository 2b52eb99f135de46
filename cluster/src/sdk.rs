//! The files into which programs write the lines of the Antithesis SDK.
//!
//! Some SDKs empty their file when they open it. So an init makes a new folder for each start of
//! each program, with a file for each `open`. A [`Collector`] joins the lines of all into
//! one log, which only grows.

mod turnstile;

use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, File, OpenOptions, Permissions};
use std::io::{self, Read, Seek, SeekFrom, Write};
use std::os::unix::fs::{FileExt, OpenOptionsExt, PermissionsExt};
use std::path::{Path, PathBuf};
use std::process::Command;

pub use exact::sdk::FOLDER;
use exact::sdk::{OFFERED, number_of, own_file};
use nix::fcntl::{FallocateFlags, fallocate};
use serde::de::IgnoredAny;
use serde_json::Value;

use crate::process::bundled::is_bundled;
pub(crate) use turnstile::Turnstile;

/// The joined log, beside a program's other logs.
pub const LOG: &str = "sdk.log";
/// A longer line is cut into pieces, which are no JSON.
pub const LINE_BYTES_MAX: usize = 1 << 20;

const LAST_BYTES: usize = 512;

/// Tells an init the folder of its programs' logs.
pub(crate) const HOME: &str = "WHITEWATER_INIT_LOGS";
/// The file to which programs without an SDK append.
const APPENDED: &str = "sdk.jsonl";

/// A start: the index of its program, and its number.
type Start = (usize, u64);

/// Gives the program at this index a new folder, if this init was told a place for it.
pub(crate) fn renew(program: &mut Command, at: usize) -> io::Result<Option<Turnstile>> {
    let Some(home) = std::env::var_os(HOME) else {
        return Ok(None);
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
        .env("ANTITHESIS_SDK_LOCAL_OUTPUT", folder.join(OFFERED))
        .env("ANTITHESIS_OUTPUT_DIR", &folder);
    // The supervisor does its job in a deterministic run. If it fails, the collector knows what is at risk.
    Ok((!exact::is_inside())
        .then(|| Turnstile::new(&folder).ok())
        .flatten())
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
    open: BTreeMap<usize, (u64, Places)>,
    /// Whether an SDK that empties its file has had to share it.
    may_have_lost: bool,
}

/// How far each file of a start was read.
type Places = BTreeMap<Source, Place>;

/// A file in a start's folder.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Source {
    Own(u64),
    /// It has lines only if no [`Turnstile`] guards it.
    Offered,
    Appended,
}

impl Source {
    fn all_in(folder: &Path) -> BTreeSet<Source> {
        let entries = fs::read_dir(folder).into_iter().flatten().flatten();
        let sources = entries.filter_map(|entry| match entry.file_name().to_str()? {
            OFFERED => Some(Source::Offered),
            APPENDED => Some(Source::Appended),
            name => number_of(name).map(Source::Own),
        });
        sources.collect()
    }

    fn path(self, folder: &Path) -> PathBuf {
        match self {
            Source::Own(number) => folder.join(own_file(number)),
            Source::Offered => folder.join(OFFERED),
            Source::Appended => folder.join(APPENDED),
        }
    }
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
            may_have_lost: false,
        }
    }

    /// Moves at most one line's limit from each file. Returns whether there may be more.
    ///
    /// # Errors
    /// Fails if a file cannot be read, the log cannot be written, or lines may have been erased.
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
                for source in Source::all_in(&folder) {
                    let place = places.entry(source).or_default();
                    let lines = place.move_lines(&source.path(&folder), &self.home)?;
                    has_moved |= !lines.is_empty();
                    self.may_have_lost |= source == Source::Offered && is_of_emptying_sdk(&lines);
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
        if !has_more && std::mem::take(&mut self.may_have_lost) {
            return Err(io::Error::other(
                "Go's SDK before 0.8.0 can erase the lines of other processes here, since the run \
                 directory's file system has no leases; upgrade the SDK, or use a local file system",
            ));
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
    let sources = Source::all_in(folder).into_iter().map(|it| it.path(folder));
    for file in sources.chain([folder.join(turnstile::NEXT)]) {
        let _ = fs::remove_file(file);
    }
    let _ = fs::remove_dir(folder);
}

fn is_drained(folder: &Path, places: &Places) -> bool {
    let length = |source: &Source| fs::metadata(source.path(folder)).map_or(0, |it| it.len());
    (places.iter()).all(|(source, place)| length(source) == place.offset)
}

/// Returns whether these lines have the greeting of Go's SDK before 0.8.0.
fn is_of_emptying_sdk(lines: &[u8]) -> bool {
    let lines = lines.split(|byte| *byte == b'\n');
    let greetings = lines.filter(|line| line.starts_with(br#"{"antithesis_sdk""#));
    greetings
        .flat_map(serde_json::from_slice::<Value>)
        .any(|line| {
            let sdk = &line["antithesis_sdk"];
            let version = sdk["sdk_version"].as_str().unwrap_or_default();
            let numbers = version.split('.').map_while(|it| it.parse::<u32>().ok());
            sdk["language"]["name"] == "Go" && numbers.lt([0, 8])
        })
}

impl Place {
    /// Appends the next whole lines to the log in `home`. Returns them.
    fn move_lines(&mut self, from: &Path, home: &Path) -> io::Result<Vec<u8>> {
        match fs::symlink_metadata(from) {
            Ok(file) if !file.is_file() => {
                return Err(io::Error::other(format!(
                    "{} is not a file",
                    from.display()
                )));
            }
            Ok(file) if file.len() != self.offset => {}
            Err(error) if error.kind() != io::ErrorKind::NotFound => return Err(error),
            _ => return Ok(Vec::new()),
        }
        let (mut options, flags) = (OpenOptions::new(), libc::O_NOFOLLOW | libc::O_NONBLOCK);
        let mut file = options
            .read(true)
            .write(true)
            .custom_flags(flags)
            .open(from)?;
        // Processes that share a file may each empty it.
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
            return Ok(bytes);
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
        Ok(bytes)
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
