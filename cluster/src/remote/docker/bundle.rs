//! The files that this program needs to run in any image: its executable, loader and libraries, and
//! `nft` with its libraries, all in one folder.
//!
//! An image may have a different libc or none. The copied executable is therefore patched to use
//! the bundled loader, and finds its libraries through its run path, `$ORIGIN` (see `build.rs`).

use std::fs::{self, File};
use std::io::{self, Read, Write};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use object::Endianness;
use object::elf::{FileHeader64, PT_INTERP};
use object::read::elf::{FileHeader, ProgramHeader};

use super::super::error::RemoteError;
use crate::process::bundled::{BUNDLE, LOADER};
use crate::process::stage::OWN_EXECUTABLE;

/// The names of the bundle's files other than libraries.
pub(super) const PROGRAM: &str = "whitewater";
const NFT: &str = "nft";

/// How much of an executable is read to parse its headers.
const HEADER_BYTES: u64 = 64 << 10;

/// The contents of the bundle folder.
pub(super) struct Bundle {
    /// This executable, patched to use the bundled loader.
    own: Vec<u8>,
    /// The name and local path of every other file.
    files: Vec<(String, PathBuf)>,
}

impl Bundle {
    /// Collects the files from this machine.
    pub(crate) fn find() -> Result<Self, RemoteError> {
        let here = |error: io::Error| {
            RemoteError::Here(format!(
                "failed to collect what this program needs in a container: {error}"
            ))
        };
        Self::try_find().map_err(here)
    }

    fn try_find() -> io::Result<Self> {
        let mut own = fs::read(OWN_EXECUTABLE)?;
        let mut files: Vec<(String, PathBuf)> = Vec::new();
        // Use a path that also works from another process.
        let path = PathBuf::from(format!("/proc/{}/exe", std::process::id()));
        if let Some(loader) = loader_of(&path)? {
            let ours = format!("{BUNDLE}/{LOADER}");
            replace_loader(&mut own, &loader, &ours)?;
            files.extend(libraries_of(&loader, &path)?);
            files.push((LOADER.to_owned(), loader));
        }
        // Without `nft`, the agent reports that it cannot cut links.
        if let Some(nft) = crate::programs::find(NFT) {
            if let Some(loader) = loader_of(&nft)? {
                for (name, path) in libraries_of(&loader, &nft)? {
                    if files.iter().all(|(known, _)| *known != name) {
                        files.push((name, path));
                    }
                }
                if files.iter().all(|(name, _)| name != LOADER) {
                    files.push((LOADER.to_owned(), loader));
                }
            }
            files.push((NFT.to_owned(), nft));
        }
        Ok(Bundle { own, files })
    }

    /// Writes the bundle as a tar archive, with `prefix` before each file name.
    pub(crate) fn write(&self, prefix: &str, out: &mut dyn Write) -> io::Result<()> {
        let mut archive = tar::Builder::new(out);
        let name = |name: &str| format!("{prefix}{name}");
        append(&mut archive, &name(PROGRAM), &self.own)?;
        for (file, path) in &self.files {
            append(&mut archive, &name(file), &fs::read(path)?)?;
        }
        archive.finish()
    }
}

fn append(archive: &mut tar::Builder<&mut dyn Write>, name: &str, bytes: &[u8]) -> io::Result<()> {
    let mut header = tar::Header::new_gnu();
    header.set_size(bytes.len() as u64);
    header.set_mode(0o755);
    archive.append_data(&mut header, name, bytes)
}

/// Returns an executable's dynamic loader, or `None` if it is static.
fn loader_of(path: &Path) -> io::Result<Option<PathBuf>> {
    let mut start = Vec::new();
    File::open(path)?
        .take(HEADER_BYTES)
        .read_to_end(&mut start)?;
    Ok(interpreter(&start)?.map(|(_, loader)| PathBuf::from(loader)))
}

/// Returns the offset, size and content of an executable's `PT_INTERP` segment.
fn interpreter(bytes: &[u8]) -> io::Result<Option<((usize, usize), String)>> {
    let bad = |what: &str| io::Error::new(io::ErrorKind::InvalidData, what.to_owned());
    let header =
        FileHeader64::<Endianness>::parse(bytes).map_err(|_| bad("it is not an executable"))?;
    let endian = header
        .endian()
        .map_err(|_| bad("it is not an executable"))?;
    let segments = header.program_headers(endian, bytes);
    let segments = segments.map_err(|_| bad("its program headers are not at its beginning"))?;
    let Some(segment) = segments
        .iter()
        .find(|segment| segment.p_type(endian) == PT_INTERP)
    else {
        return Ok(None);
    };
    let (offset, size) = segment.file_range(endian);
    let (offset, size) = (offset as usize, size as usize);
    let name = bytes.get(offset..offset.saturating_add(size));
    let name = name.ok_or_else(|| bad("the name of its loader is not at its beginning"))?;
    let name = String::from_utf8_lossy(name)
        .trim_end_matches('\0')
        .to_owned();
    Ok(Some(((offset, size), name)))
}

/// Patches an executable to use another loader.
fn replace_loader(bytes: &mut [u8], from: &Path, to: &str) -> io::Result<()> {
    let Some(((offset, size), _)) = interpreter(bytes)? else {
        return Ok(());
    };
    if to.len() >= size {
        return Err(io::Error::other(format!(
            "there is no room for {to} in the place of {}",
            from.display()
        )));
    }
    let place = &mut bytes[offset..offset + size];
    place.fill(0);
    place[..to.len()].copy_from_slice(to.as_bytes());
    Ok(())
}

/// Returns the name and path of each of an executable's libraries, as its loader resolves them.
fn libraries_of(loader: &Path, path: &Path) -> io::Result<Vec<(String, PathBuf)>> {
    let mut command = Command::new(loader);
    let output = command
        .arg("--list")
        .arg(path)
        .stdin(Stdio::null())
        .output()?;
    if !output.status.success() {
        let stderr = String::from_utf8_lossy(&output.stderr);
        let loader = loader.display();
        return Err(io::Error::other(format!(
            "{loader} --list {}: {}",
            path.display(),
            stderr.trim()
        )));
    }
    Ok(listed(&String::from_utf8_lossy(&output.stdout)))
}

/// Parses lines like `libm.so.6 => /lib/x86_64-linux-gnu/libm.so.6 (0x00007f…)` and skips the rest.
fn listed(text: &str) -> Vec<(String, PathBuf)> {
    let pair = |line: &str| {
        let (name, rest) = line.trim().split_once(" => ")?;
        let (path, _) = rest.rsplit_once(" (")?;
        (path.starts_with('/') && !name.contains('/')).then(|| (name.to_owned(), path.into()))
    };
    text.lines().filter_map(pair).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_loaders_library_list_is_parsed() {
        let text = "\tlinux-vdso.so.1 (0x00007f45e3573000)\n\tlibc.so.6 => \
                    /lib/x86_64-linux-gnu/libc.so.6 (0x00007f45e337f000)\n\
                    \t/lib64/ld-linux-x86-64.so.2 (0x00007f45e3575000)\n";
        let libc = "/lib/x86_64-linux-gnu/libc.so.6".into();
        assert_eq!(listed(text), [("libc.so.6".to_owned(), libc)]);
    }

    #[test]
    fn an_executables_loader_can_be_replaced() {
        let mut own = fs::read(OWN_EXECUTABLE).unwrap();
        let Some((_, loader)) = interpreter(&own).unwrap() else {
            return skips::skip(
                skips::Lacks::DynamicLinking,
                "this executable has no loader",
            );
        };
        let rest = own.len();
        replace_loader(&mut own, Path::new(&loader), "/x/ld.so").unwrap();
        assert_eq!(own.len(), rest);
        assert_eq!(interpreter(&own).unwrap().unwrap().1, "/x/ld.so");
        let long = "/x".repeat(200);
        assert!(replace_loader(&mut own, Path::new(&loader), &long).is_err());
        assert!(interpreter(b"#!/bin/sh").is_err());
    }
}
