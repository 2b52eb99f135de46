//! Reading and writing files.

use std::io;
use std::os::unix::fs::FileExt;

use nix::errno::Errno;
use nix::fcntl::{FallocateFlags, fallocate};

use super::allocation::Blocks;
use super::files::Files;
use super::journal::Ino;
use super::recording::Edit;
use super::sparse::{for_filled_blocks, read_sparse};
use super::unsynced::{Content, Old, Route, Unsynced};
use crate::trace::OrWarn;

/// The memory limit for the undo data of unsynced writes. Above it all writes become durable, like
/// kernel writeback under memory pressure.
const HELD_BYTES_MAX: u64 = 256 << 20;

impl Files {
    pub(crate) fn read(&self, ino: Ino, offset: u64, length: usize) -> Result<Vec<u8>, Errno> {
        self.with_file(ino, |file| read_sparse(file, offset, length))
    }

    /// Reads past the page cache, as with O_DIRECT. That does not see what a failed fsync has stranded.
    pub(crate) fn read_direct(
        &self,
        ino: Ino,
        offset: u64,
        length: usize,
    ) -> Result<Vec<u8>, Errno> {
        let mut bytes = self.read(ino, offset, length)?;
        if let Some(unsynced) = self.unsynced.get(&ino) {
            unsynced.hide_stranded(offset, &mut bytes);
        }
        Ok(bytes)
    }

    /// Writes all of `bytes` or fails.
    pub(crate) fn write(
        &mut self,
        ino: Ino,
        offset: u64,
        bytes: &[u8],
        route: Route,
    ) -> Result<(), Errno> {
        let length = bytes.len() as u64;
        let (size, old) = self.before(ino, offset, length)?;
        let written = self.with_file(ino, |file| file.write_all_at(bytes, offset));
        match written {
            Ok(()) => self.record(&Edit::Write(ino, offset, route), bytes),
            Err(_) => self.cut_recording(),
        }
        self.note_blocks(ino, size, offset..offset + length, Blocks::Written(route));
        // A failed write may still have changed part of the range.
        self.record_change(ino, size, |unsynced| {
            unsynced.wrote(size, offset, length, old, route);
        });
        written
    }

    /// Shrinks a file or extends it with zeros.
    pub(crate) fn truncate(&mut self, ino: Ino, new_size: u64) -> Result<(), Errno> {
        let size = self.size(ino)?;
        self.note_truncation(ino, size, new_size);
        // Even a truncation that changes nothing makes the last page dirty, which may save it.
        if size == new_size && !self.unsynced.get(&ino).is_some_and(Unsynced::has_failed) {
            return Ok(());
        }
        let cut = size.saturating_sub(new_size);
        let is_too_large = cut > HELD_BYTES_MAX;
        let old = match is_too_large {
            true => Vec::new(),
            false => self.before(ino, new_size, cut)?.1,
        };
        self.with_file(ino, |file| file.set_len(new_size))?;
        self.record(&Edit::Truncate(ino, new_size), &[]);
        self.record_change(ino, size, |unsynced| {
            unsynced.truncated(size, new_size, old);
        });
        self.truncated_at = self.changes;
        if is_too_large {
            self.write_back()?;
        }
        Ok(())
    }

    /// Implements the modes of fallocate(2) that need no control over extents.
    pub(crate) fn allocate(
        &mut self,
        ino: Ino,
        offset: u64,
        length: u64,
        mode: i32,
    ) -> Result<(), Errno> {
        let flags = FallocateFlags::from_bits(mode).ok_or(Errno::EOPNOTSUPP)?;
        let keeps_size = flags.contains(FallocateFlags::FALLOC_FL_KEEP_SIZE);
        let clears = flags.intersects(
            FallocateFlags::FALLOC_FL_PUNCH_HOLE | FallocateFlags::FALLOC_FL_ZERO_RANGE,
        );
        let known = FallocateFlags::FALLOC_FL_KEEP_SIZE
            | FallocateFlags::FALLOC_FL_PUNCH_HOLE
            | FallocateFlags::FALLOC_FL_ZERO_RANGE;
        if !known.contains(flags) {
            return Err(Errno::EOPNOTSUPP);
        }
        let size = self.size(ino)?;
        let cleared = match clears {
            true => length.min(size.saturating_sub(offset)),
            false => 0,
        };
        let old = match cleared {
            1..=HELD_BYTES_MAX => self.before(ino, offset, cleared)?.1,
            _ => Vec::new(),
        };
        let signed = |number: u64| i64::try_from(number).map_err(|_| Errno::EFBIG);
        let (from, signed_length) = (signed(offset)?, signed(length)?);
        self.with_file(ino, |file| {
            fallocate(file, flags, from, signed_length).map_err(io::Error::from)
        })?;
        self.record(&Edit::Allocate(ino, offset, length, mode), &[]);
        let what = match flags.contains(FallocateFlags::FALLOC_FL_PUNCH_HOLE) {
            true => Blocks::Freed,
            false => Blocks::Preallocated,
        };
        self.note_blocks(ino, size, offset..offset + length, what);
        if cleared > HELD_BYTES_MAX {
            self.write_back()?;
        } else if cleared > 0 {
            self.record_change(ino, size, |unsynced| {
                unsynced.wrote(size, offset, cleared, old, Route::Direct);
            });
        }
        let end = offset + length;
        if !keeps_size && end > size {
            self.record_change(ino, size, |unsynced| {
                unsynced.truncated(size, end, Vec::new());
            });
            self.truncated_at = self.changes;
        }
        Ok(())
    }

    /// Overwrites bytes of a file without recording an unsynced write.
    pub(crate) fn overwrite(&self, ino: Ino, offset: u64, bytes: &[u8]) -> Result<(), Errno> {
        self.with_file(ino, |file| file.write_all_at(bytes, offset))
    }

    pub(crate) fn size(&self, ino: Ino) -> Result<u64, Errno> {
        Ok(self.attributes(ino)?.metadata.len())
    }

    /// Returns the file's size and its current content in a range.
    fn before(&self, ino: Ino, offset: u64, length: u64) -> Result<(u64, Vec<Old>), Errno> {
        self.with_file(ino, |file| {
            let size = file.metadata()?.len();
            let end = offset.saturating_add(length).min(size);
            let (mut old, mut zeros_from) = (Vec::new(), offset);
            for_filled_blocks(file, offset..end, |offset, bytes| {
                old.extend(Old::zeros(zeros_from..offset));
                zeros_from = offset + bytes.len() as u64;
                let content = Content::Bytes(bytes);
                old.push(Old { offset, content });
                Ok(())
            })?;
            old.extend(Old::zeros(zeros_from..end));
            Ok((size, old))
        })
    }

    fn record_change(&mut self, ino: Ino, size: u64, change: impl FnOnce(&mut Unsynced)) {
        let unsynced = self
            .unsynced
            .entry(ino)
            .or_insert_with(|| Unsynced::new(size));
        self.changes += 1;
        self.held_bytes += unsynced.record(self.changes, change);
        if self.held_bytes > HELD_BYTES_MAX {
            // This fails only for files that are no longer readable, so nothing is lost.
            self.write_back().or_warn("write changes back");
        }
    }

    /// Makes the content of every file durable.
    fn write_back(&mut self) -> Result<(), Errno> {
        self.written_back += 1;
        let files: Vec<Ino> = self.unsynced.keys().copied().collect();
        files.into_iter().try_for_each(|ino| self.sync(ino))
    }
}
