//! Packs, unpacks and copies folders. Only regular files travel: nodes leave sockets and links in
//! their data, and a link could lead out of the folder.

use std::cell::Cell;
use std::fs::{self, File};
use std::io::{self, BufReader, Read, Seek, Write};
use std::path::{Component, Path, PathBuf};
use std::time::{Duration, SystemTime};

use crate::store::Withheld;

/// What all archives together may unpack, beyond their shares.
const SPARE_BYTES: u64 = 1 << 30;
/// An archive's share, as a multiple of its size.
const GROWTH_MAX: u64 = 100;
/// Databases fill their logs with zeros in advance, which pack a thousandfold. So many count as one.
const DATA_ZEROS_PER_BYTE: u64 = 16;
/// What an entry counts apart from its content.
const ENTRY_BYTES: u64 = 4 << 10;
/// The limit for an entry's name and attributes in a tar file, which are read into memory.
const HEADER_BYTES_MAX: u64 = 1 << 20;
/// Blocks of zeros are not written.
static ZEROS: [u8; 64 << 10] = [0; _];

/// How many bytes may still be unpacked.
#[derive(Debug)]
pub(super) struct Allowance(u64);

impl Default for Allowance {
    fn default() -> Self {
        Allowance(SPARE_BYTES)
    }
}

impl Allowance {
    /// Adds the share of an archive that was not itself unpacked.
    pub(crate) fn add(&mut self, archive_bytes: u64) {
        self.0 = self
            .0
            .saturating_add(archive_bytes.saturating_mul(GROWTH_MAX));
    }

    fn left_after(&self, bytes: u64) -> io::Result<u64> {
        self.0.checked_sub(bytes).ok_or_else(|| {
            io::Error::other(format!(
                "it unpacks to more than the limit of {GROWTH_MAX} times its size and {} GiB \
                 (hint: if you trust it, unpack it and name the directory)",
                SPARE_BYTES >> 30
            ))
        })
    }

    fn spend(&mut self, bytes: u64) -> io::Result<()> {
        self.0 = self.left_after(bytes)?;
        Ok(())
    }

    /// Writes an entry that claims to have `bytes`. Skips it if its name leads out of the folder.
    fn extract(
        &mut self,
        entry: &mut dyn Read,
        bytes: u64,
        name: &Path,
        folder: &Path,
    ) -> io::Result<Option<File>> {
        let steps: Vec<_> = name.iter().collect();
        let is_data = steps
            .windows(4)
            .any(|it| it[0] == "nodes" && it[2] == "data");
        let zeros_per_byte = if is_data { DATA_ZEROS_PER_BYTE } else { 1 };
        self.left_after(bytes / zeros_per_byte)?;
        if name.components().any(|it| it == Component::ParentDir) {
            return Ok(None);
        }
        let file = write_sparse(entry, &below(folder, name), |bytes, are_zeros| {
            self.spend(if are_zeros {
                bytes / zeros_per_byte
            } else {
                bytes
            })
        });
        file.map(Some)
    }
}

/// The format of an archive.
#[derive(Debug, Clone, Copy)]
pub(super) enum Kind {
    Tar,
    TarGz,
    Zip,
}

impl Kind {
    pub(crate) fn of(path: &Path) -> Option<Self> {
        let name = path.file_name()?.to_string_lossy().to_lowercase();
        let ends = [
            (".tar", Kind::Tar),
            (".tar.gz", Kind::TarGz),
            (".tgz", Kind::TarGz),
            (".zip", Kind::Zip),
        ];
        ends.into_iter()
            .find(|(end, _)| name.ends_with(end))
            .map(|(_, kind)| kind)
    }

    /// Recognises an archive whose name does not tell.
    pub(crate) fn of_content(start: &[u8]) -> Option<Self> {
        let is_tar = |start: &[u8]| start.get(257..262) == Some(b"ustar");
        let mut unpacked = [0; 262];
        if flate2::bufread::GzDecoder::new(start)
            .read_exact(&mut unpacked)
            .is_ok()
        {
            return is_tar(&unpacked).then_some(Kind::TarGz);
        }
        match start.starts_with(b"PK\x03\x04") {
            true => Some(Kind::Zip),
            false => is_tar(start).then_some(Kind::Tar),
        }
    }

    pub(crate) fn unpack(
        self,
        archive: &Path,
        folder: &Path,
        allowance: &mut Allowance,
    ) -> io::Result<()> {
        let mut file = BufReader::new(File::open(archive)?);
        match self {
            Kind::Tar => untar(&mut file, folder, allowance),
            Kind::TarGz => untar(
                &mut flate2::bufread::MultiGzDecoder::new(file),
                folder,
                allowance,
            ),
            Kind::Zip => {
                let mut zip = zip::ZipArchive::new(file)?;
                for index in 0..zip.len() {
                    allowance.spend(ENTRY_BYTES)?;
                    let mut entry = zip.by_index(index)?;
                    if let Some(name) = entry.enclosed_name().filter(|_| entry.is_file()) {
                        let bytes = entry.size();
                        allowance.extract(&mut entry, bytes, &name, folder)?;
                    }
                }
                Ok(())
            }
        }
    }
}

fn untar(reader: &mut dyn Read, folder: &Path, allowance: &mut Allowance) -> io::Result<()> {
    let left = Cell::new(HEADER_BYTES_MAX);
    for entry in tar::Archive::new(Headers(reader, &left)).entries()? {
        let mut entry = entry?;
        allowance.spend(ENTRY_BYTES.max(HEADER_BYTES_MAX - left.replace(u64::MAX)))?;
        if matches!(
            entry.header().entry_type(),
            tar::EntryType::Regular | tar::EntryType::GNUSparse
        ) {
            let (name, bytes) = (entry.path()?.into_owned(), entry.size());
            let file = allowance.extract(&mut entry, bytes, &name, folder)?;
            // A summary without a version is dated by its file.
            let seconds = entry.header().mtime().unwrap_or_default();
            let time = SystemTime::UNIX_EPOCH.checked_add(Duration::from_secs(seconds));
            if let Some((file, time)) = file.zip(time) {
                file.set_modified(time)?;
            }
        }
        left.set(HEADER_BYTES_MAX);
    }
    Ok(())
}

/// Limits what the library reads on its own between two entries.
struct Headers<'a>(&'a mut dyn Read, &'a Cell<u64>);

impl Read for Headers<'_> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let count = self.0.read(buffer)?;
        let left = self.1.get().checked_sub(count as u64).ok_or_else(|| {
            let mib = HEADER_BYTES_MAX >> 20;
            io::Error::other(format!("an entry's header is over the limit of {mib} MiB"))
        })?;
        self.1.set(left);
        Ok(count)
    }
}

/// Writes a file with holes for its zeros. `admit` gets each block's length, and whether it is zeros.
fn write_sparse(
    from: &mut dyn Read,
    to: &Path,
    mut admit: impl FnMut(u64, bool) -> io::Result<()>,
) -> io::Result<File> {
    let (mut file, mut block) = (create(to)?, Vec::new());
    while let count @ 1.. = from.take(ZEROS.len() as u64).read_to_end(&mut block)? {
        let are_zeros = block == ZEROS[..count];
        admit(count as u64, are_zeros)?;
        match are_zeros {
            true => file.seek_relative(count as i64)?,
            false => file.write_all(&block)?,
        }
        block.clear();
    }
    let length = file.stream_position()?;
    file.set_len(length).map(|()| file)
}

/// Writes a folder as `.tar.gz`, without its withheld files.
#[cfg(feature = "cloud")]
pub(super) fn pack(folder: &Path, name: &str, out: &mut dyn Write) -> io::Result<()> {
    let mut tar = tar::Builder::new(flate2::write::GzEncoder::new(
        out,
        flate2::Compression::fast(),
    ));
    // Packed zeros earn the allowance that unpacking them takes. Holes would not.
    tar.sparse(false);
    for path in files(folder, Audience::Others)? {
        tar.append_path_with_name(folder.join(&path), Path::new(name).join(path))?;
    }
    tar.into_inner()?.finish().map(drop)
}

/// Whom a copy is for.
#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Audience {
    /// It stays in the store, and is whole.
    Owner,
    /// It lacks the files that have a secret.
    Others,
}

pub(super) fn copy(from: &Path, to: &Path, audience: Audience) -> io::Result<()> {
    files(from, audience)?.iter().try_for_each(|name| {
        let mut file = File::open(from.join(name))?;
        write_sparse(&mut file, &to.join(name), |_, _| Ok(())).map(drop)
    })
}

/// Appends a foreign name to a folder, without the parts that could lead out of it.
pub(super) fn below(folder: &Path, name: &Path) -> PathBuf {
    let steps = name
        .components()
        .filter(|it| matches!(it, Component::Normal(_)));
    folder.join(steps.collect::<PathBuf>())
}

/// Creates a file and its folders.
pub(super) fn create(path: &Path) -> io::Result<File> {
    path.parent().map_or(Ok(()), fs::create_dir_all)?;
    File::create(path)
}

/// Returns the relative paths of the regular files below a folder.
fn files(folder: &Path, audience: Audience) -> io::Result<Vec<PathBuf>> {
    let mut withheld = Withheld::default();
    let entries: Vec<_> = walkdir::WalkDir::new(folder)
        .into_iter()
        .collect::<Result<_, _>>()?;
    Ok(entries
        .iter()
        .filter(|it| it.file_type().is_file())
        .filter(|it| audience == Audience::Owner || !withheld.has(it.path()))
        .filter_map(|it| Some(it.path().strip_prefix(folder).ok()?.to_owned()))
        .collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_is_written_counts_and_zeros_in_a_nodes_data_count_less() {
        let folder = tempfile::tempdir().expect("a temporary folder");
        for (name, byte, fits) in [
            ("run/nodes/n1/data/wal", 0, true),
            ("run/nodes/n1/data/wal", 1, false),
            ("run/nodes/n1/stdout.log", 0, false),
        ] {
            // The entry understates its size.
            let (content, name) = (vec![byte; 1 << 20], Path::new(name));
            let written = Allowance(1 << 18).extract(&mut &content[..], 1, name, folder.path());
            assert_eq!(written.is_ok(), fits, "{name:?} of {byte}");
            assert!(!fits || fs::read(folder.path().join(name)).expect("written") == content);
        }
    }
}
