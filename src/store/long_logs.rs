//! Drops the middle of a log that is too long.
//!
//! Programs write straight to their files, so they never wait for us. The middle is freed by punching
//! a hole, which keeps all offsets. The hole is closed at the end.

use std::fs::{self, File};
use std::io::{self, Read, Seek, SeekFrom, Write};
use std::ops::Range;
use std::path::Path;

/// Frees all but `end_bytes` at each end of a log of this length. Returns what it has dropped.
pub(crate) fn drop_middle(path: &Path, length: u64, end_bytes: u64) -> Option<Range<u64>> {
    let dropped = (length > 2 * end_bytes).then(|| end_bytes..length - end_bytes)?;
    // A file system without holes gets the space back at the end.
    let _ = punch_hole(path, &dropped);
    Some(dropped)
}

/// Does the same for a log that nobody reads while it grows.
pub(crate) fn limit(path: &Path, end_bytes: u64) -> Option<Range<u64>> {
    drop_middle(path, path.metadata().ok()?.len(), end_bytes)
}

#[cfg(target_os = "linux")]
fn punch_hole(path: &Path, Range { start, end }: &Range<u64>) -> io::Result<()> {
    use nix::fcntl::{FallocateFlags, fallocate};
    let file = File::options().write(true).open(path)?;
    let flags = FallocateFlags::FALLOC_FL_PUNCH_HOLE | FallocateFlags::FALLOC_FL_KEEP_SIZE;
    Ok(fallocate(
        &file,
        flags,
        start.cast_signed(),
        (end - start).cast_signed(),
    )?)
}

#[cfg(not(target_os = "linux"))]
fn punch_hole(_: &Path, _: &Range<u64>) -> io::Result<()> {
    Ok(())
}

/// Replaces the hole by a line that says how much is missing. Returns that line's length.
pub(crate) fn close_hole(path: &Path, Range { start, end }: Range<u64>) -> io::Result<u64> {
    let mark = format!("\n[whitewater: {} bytes dropped here]\n", end - start);
    let (mut old, mut new) = (File::open(path)?, super::draft_of(path)?);
    io::copy(&mut (&old).take(start), new.as_file_mut())?;
    new.write_all(mark.as_bytes())?;
    old.seek(SeekFrom::Start(end))?;
    io::copy(&mut old, new.as_file_mut())?;
    fs::set_permissions(&new, old.metadata()?.permissions())?;
    new.persist(path)?;
    Ok(mark.len() as u64)
}

/// Shortens a log that is complete. Returns how many bytes are missing from it.
pub(crate) fn finish(path: &Path, end_bytes: u64) -> Option<io::Result<u64>> {
    let dropped = limit(path, end_bytes)?;
    let bytes = dropped.end - dropped.start;
    Some(close_hole(path, dropped).map(|_| bytes))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_log_keeps_its_ends_however_often_it_was_limited() {
        let mut log = tempfile::NamedTempFile::new().unwrap();
        for line in ["first", "second", "third", "final"] {
            log.write_all(line.as_bytes()).unwrap();
            limit(log.path(), 5);
        }
        assert_eq!(finish(log.path(), 5).unwrap().unwrap(), 11);
        let kept = fs::read_to_string(log.path()).unwrap();
        assert_eq!(kept, "first\n[whitewater: 11 bytes dropped here]\nfinal");
    }
}
