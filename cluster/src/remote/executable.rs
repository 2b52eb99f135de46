//! This executable as it is sent to hosts.

use std::fs;
use std::hash::{DefaultHasher, Hasher};
use std::sync::OnceLock;

use basics::{Context, Error, Result};
use object::Endianness;
use object::elf::FileHeader64;
use object::read::elf::{FileHeader, ProgramHeader};

use crate::process::stage::OWN_EXECUTABLE;

/// The stripped bytes, and the hash that names a host's copy.
pub(super) struct Executable {
    pub bytes: Vec<u8>,
    pub hash: u64,
}

/// Reads the executable, once.
pub(super) fn own() -> Result<&'static Executable> {
    static OWN: OnceLock<Result<Executable>> = OnceLock::new();
    let read = || {
        let mut bytes =
            fs::read(OWN_EXECUTABLE).or_failed("failed to read this program's own file")?;
        strip(&mut bytes);
        let mut hasher = DefaultHasher::new();
        hasher.write(&bytes);
        Ok(Executable {
            bytes,
            hash: hasher.finish(),
        })
    };
    OWN.get_or_init(read).as_ref().map_err(Error::clone)
}

/// Cuts off symbols and debug information, which follow the last segment that is loaded.
fn strip(bytes: &mut Vec<u8>) -> Option<()> {
    let header = FileHeader64::<Endianness>::parse(&bytes[..]).ok()?;
    let endian = header.endian().ok()?;
    let segments = header.program_headers(endian, &bytes[..]).ok()?.iter();
    let end = segments
        .map(|it| it.p_offset(endian) + it.p_filesz(endian))
        .max()?;
    bytes.truncate(end.try_into().ok()?);
    bytes.shrink_to_fit();
    // No section headers: e_shoff, e_shnum and e_shstrndx.
    bytes[0x28..0x30].fill(0);
    bytes[0x3c..0x40].fill(0);
    Some(())
}
