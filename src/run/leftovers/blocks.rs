//! Frees the blocks that a node has allocated in advance. No file's content, length or time changes.

use std::fs::{File, Metadata};
use std::io;
use std::ops::Range;
use std::os::unix::fs::{FileExt, MetadataExt};
use std::path::Path;

use nix::errno::Errno;
use nix::fcntl::{FallocateFlags, fallocate};
use nix::unistd::{Whence, lseek};
use walkdir::WalkDir;

/// Zeros are looked for in pieces of this size, and a file that takes no more is left alone.
static ZEROS: [u8; 64 << 10] = [0; _];

/// The unit of `st_blocks`.
const SECTOR_BYTES: u64 = 512;

pub(crate) fn free_below(folder: &Path) {
    let entries = WalkDir::new(folder).same_file_system(true);
    for entry in entries.into_iter().flatten() {
        // A file with another name may be in use outside the run.
        if let Ok(facts) = entry.path().symlink_metadata()
            && facts.is_file()
            && facts.nlink() == 1
            && facts.blocks() * SECTOR_BYTES > ZEROS.len() as u64
            && let Err(error) = free(entry.path(), &facts)
        {
            tracing::debug!(%error, path = %entry.path().display(), "no blocks were freed");
        }
    }
}

fn free(path: &Path, facts: &Metadata) -> io::Result<()> {
    let file = File::options().read(true).write(true).open(path)?;
    // This frees what lies beyond the end, after FALLOC_FL_KEEP_SIZE.
    let freed = (file.set_len(facts.len())).and_then(|()| punch_zeros(&file, facts.len()));
    file.set_modified(facts.modified()?).and(freed)
}

fn punch_zeros(file: &File, length: u64) -> io::Result<()> {
    let mut buffer = vec![0; ZEROS.len()];
    // All between these two is zero.
    let (mut zeros_from, mut at): (u64, u64) = (0, 0);
    while at < length {
        // Blocks that were allocated but never written count as holes, and need not be read.
        at = match lseek(file, at.cast_signed(), Whence::SeekData) {
            Err(Errno::ENXIO) => break,
            data => data?.cast_unsigned(),
        };
        let piece = &mut buffer[..length.saturating_sub(at).min(ZEROS.len() as u64) as usize];
        file.read_exact_at(piece, at)?;
        let end = at + piece.len() as u64;
        if *piece != ZEROS[..piece.len()] {
            punch(file, zeros_from..at)?;
            zeros_from = end;
        }
        at = end;
    }
    punch(file, zeros_from..length)
}

fn punch(file: &File, range: Range<u64>) -> io::Result<()> {
    if range.is_empty() {
        return Ok(());
    }
    let flags = FallocateFlags::FALLOC_FL_PUNCH_HOLE | FallocateFlags::FALLOC_FL_KEEP_SIZE;
    let length = range.end - range.start;
    Ok(fallocate(
        file,
        flags,
        range.start.cast_signed(),
        length.cast_signed(),
    )?)
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    const MIB: u64 = 1 << 20;

    #[test]
    fn preallocated_blocks_are_freed_and_nothing_else_changes() {
        let ways: [fn(&File); 3] = [
            |file| fallocate(file, FallocateFlags::empty(), 0, 16 << 20).unwrap(),
            |file| fallocate(file, FallocateFlags::FALLOC_FL_KEEP_SIZE, 0, 16 << 20).unwrap(),
            |file| file.write_all_at(&vec![0; (16 << 20) + 5], 0).unwrap(),
        ];
        for (way, preallocate) in ways.into_iter().enumerate() {
            let folder = tempfile::tempdir().unwrap();
            let path = folder.path().join("wal");
            let file = File::create(&path).unwrap();
            preallocate(&file);
            for at in [0, ZEROS.len() as u64 - 1, 3 * MIB + 7] {
                file.write_all_at(b"entry", at).unwrap();
            }
            let before = file.metadata().unwrap();
            let mut expected = vec![0; before.len() as usize];
            for at in [0, ZEROS.len() - 1, 3 * MIB as usize + 7] {
                expected[at..at + 5].copy_from_slice(b"entry");
            }
            free_below(folder.path());
            let after = file.metadata().unwrap();
            assert!(before.blocks() * SECTOR_BYTES >= 16 * MIB, "{way}");
            assert!(after.blocks() * SECTOR_BYTES < MIB, "{way}");
            assert_eq!(after.modified().unwrap(), before.modified().unwrap());
            assert!(fs::read(&path).unwrap() == expected, "{way}");
        }
    }
}
