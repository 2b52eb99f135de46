//! Reads files without reading their holes. A log is often preallocated, and nearly all zeros.

use std::fs::File;
use std::io;
use std::ops::Range;
use std::os::unix::fs::FileExt;

use nix::errno::Errno;
use nix::unistd::{Whence, lseek};

const BLOCK_BYTES: u64 = 64 << 10;
pub(super) static ZEROS: [u8; BLOCK_BYTES as usize] = [0; _];

/// Calls `each` with the offset and the bytes of every block in the range that is not all zeros.
///
/// The blocks depend on the content alone, and not on which holes the host reports, so that a
/// deterministic run repeats.
pub(super) fn for_filled_blocks(
    file: &File,
    range: Range<u64>,
    mut each: impl FnMut(u64, Vec<u8>) -> io::Result<()>,
) -> io::Result<()> {
    let mut offset = range.start;
    loop {
        if range.end.saturating_sub(offset) > BLOCK_BYTES {
            let data = match lseek(file, offset.cast_signed(), Whence::SeekData) {
                Err(Errno::ENXIO) => return Ok(()),
                data => data?.cast_unsigned(),
            };
            offset = offset.max(data - data % BLOCK_BYTES);
        }
        if offset >= range.end {
            return Ok(());
        }
        let end = (offset + 1).next_multiple_of(BLOCK_BYTES).min(range.end);
        let block = read_at(file, offset, (end - offset) as usize)?;
        if !ZEROS.starts_with(&block) {
            each(offset, block)?;
        }
        offset = end;
    }
}

/// Like `read_at`, but quick if a large range is all a hole.
pub(super) fn read_sparse(file: &File, offset: u64, length: usize) -> io::Result<Vec<u8>> {
    let end = offset.saturating_add(length as u64);
    let is_hole = length as u64 >= BLOCK_BYTES
        && match lseek(file, offset.cast_signed(), Whence::SeekData) {
            Ok(data) => data.cast_unsigned() >= end,
            Err(error) => error == Errno::ENXIO,
        };
    if !is_hole {
        return read_at(file, offset, length);
    }
    let end = end.min(file.metadata()?.len());
    Ok(vec![0; end.saturating_sub(offset) as usize])
}

/// Returns fewer bytes only at the end of the file.
pub(super) fn read_at(file: &File, offset: u64, length: usize) -> io::Result<Vec<u8>> {
    let mut bytes = vec![0; length];
    let mut filled = 0;
    while filled < length {
        match file.read_at(&mut bytes[filled..], offset + filled as u64) {
            Ok(0) => break,
            Ok(count) => filled += count,
            Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
            Err(error) => return Err(error),
        }
    }
    bytes.truncate(filled);
    Ok(bytes)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn holes_read_as_any_other_zeros() {
        let file = tempfile::tempfile().unwrap();
        file.set_len(10 * BLOCK_BYTES + 5).unwrap();
        file.write_all_at(b"data", 4 * BLOCK_BYTES - 1).unwrap();
        for offset in (0..24).map(|half| half * BLOCK_BYTES / 2) {
            for length in [100, BLOCK_BYTES as usize, 3 * BLOCK_BYTES as usize] {
                let sparse = read_sparse(&file, offset, length).unwrap();
                assert!(
                    sparse == read_at(&file, offset, length).unwrap(),
                    "{offset}"
                );
            }
        }
    }
}
