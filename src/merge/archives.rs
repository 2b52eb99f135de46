//! Packs, unpacks and copies folders. Only regular files travel: nodes leave sockets and links in
//! their data, and a link could lead out of the folder.

use std::fs::{self, File};
use std::io::{self, BufReader, Read};
use std::path::{Path, PathBuf};

/// The format of an archive.
#[derive(Debug, Clone, Copy)]
pub(super) enum Kind {
    Tar,
    TarGz,
    Zip,
}

impl Kind {
    pub fn of(path: &Path) -> Option<Self> {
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

    pub fn unpack(self, archive: &Path, folder: &Path) -> io::Result<()> {
        let mut file = BufReader::new(File::open(archive)?);
        match self {
            Kind::Tar => untar(&mut file, folder),
            Kind::TarGz => untar(&mut flate2::bufread::MultiGzDecoder::new(file), folder),
            Kind::Zip => {
                let mut zip = zip::ZipArchive::new(file)?;
                for index in 0..zip.len() {
                    let mut entry = zip.by_index(index)?;
                    if let Some(name) = entry.enclosed_name().filter(|_| entry.is_file()) {
                        io::copy(&mut entry, &mut create(&folder.join(name))?)?;
                    }
                }
                Ok(())
            }
        }
    }
}

fn untar(reader: &mut dyn Read, folder: &Path) -> io::Result<()> {
    for entry in tar::Archive::new(reader).entries()? {
        let mut entry = entry?;
        if matches!(
            entry.header().entry_type(),
            tar::EntryType::Regular | tar::EntryType::GNUSparse
        ) {
            entry.unpack_in(folder)?;
        }
    }
    Ok(())
}

/// Writes a folder as `.tar.gz`.
#[cfg(feature = "cloud")]
pub(super) fn pack(folder: &Path, name: &str, file: &File) -> io::Result<()> {
    let mut tar = tar::Builder::new(flate2::write::GzEncoder::new(
        file,
        flate2::Compression::fast(),
    ));
    for path in files(folder)? {
        tar.append_path_with_name(folder.join(&path), Path::new(name).join(path))?;
    }
    tar.into_inner()?.finish().map(drop)
}

pub(super) fn copy(from: &Path, to: &Path) -> io::Result<()> {
    files(from)?.iter().try_for_each(|name| {
        io::copy(
            &mut File::open(from.join(name))?,
            &mut create(&to.join(name))?,
        )
        .map(drop)
    })
}

/// Creates a file and its folders.
pub(super) fn create(path: &Path) -> io::Result<File> {
    path.parent().map_or(Ok(()), fs::create_dir_all)?;
    File::create(path)
}

/// Returns the relative paths of the regular files below a folder.
fn files(folder: &Path) -> io::Result<Vec<PathBuf>> {
    let entries: Vec<_> = walkdir::WalkDir::new(folder)
        .into_iter()
        .collect::<Result<_, _>>()?;
    Ok(entries
        .iter()
        .filter(|it| it.file_type().is_file())
        .filter_map(|it| Some(it.path().strip_prefix(folder).ok()?.to_owned()))
        .collect())
}
