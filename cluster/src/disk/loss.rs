//! Simulates a power failure by undoing all unsynced changes.

use std::fs;
use std::os::unix::fs::FileExt;

use faults::evidence::{Losses, NameChange};
use nix::errno::Errno;

use super::files::{Files, errno};
use super::journal::{Change, Ino, Name};
use super::recording::Edit;
use super::sparse::{ZEROS, for_filled_blocks};
use super::tree::{FileKind, KEPT};
use super::unsynced::{Content, Reversal, Torn};
use faults::target::DiskModel;

/// How many files and names evidence lists.
const LISTED_MAX: usize = 16;

impl Files {
    /// Lets a file's name survive, as if the journal had been written just after it got that name.
    pub(crate) fn keep_name(&mut self, ino: Ino) {
        self.record(&Edit::KeepName(ino), &[]);
        let durable = self.journal.commit_name(ino);
        self.made_durable(durable);
    }

    /// Reverts the folder to its state after a power failure. The file in `torn` keeps part of its
    /// unsynced writes.
    pub(crate) fn lose_unsynced(&mut self, torn: Option<(Ino, Torn)>) -> Result<Losses, Errno> {
        self.record(&Edit::LosePower(torn), &[]);
        if torn.is_some() && self.model == DiskModel::Ext4 {
            // The file may get longer, and ext4 commits that after all earlier entries of its journal.
            self.sync_names();
        }
        self.forget_allocations();
        let mut loss = Losses {
            written_back: self.written_back,
            ..Losses::default()
        };
        let mut unsynced: Vec<_> = std::mem::take(&mut self.unsynced).into_iter().collect();
        unsynced.sort_by_key(|(ino, _)| *ino);
        self.held_bytes = 0;
        for (ino, unsynced) in unsynced {
            let torn = torn.filter(|(of, _)| *of == ino).map(|(_, torn)| torn);
            let reversal = unsynced.revert(torn);
            loss.lost_bytes += reversal.lost_bytes;
            loss.lost_truncations += reversal.lost_truncations;
            loss.torn_bytes += reversal.kept_bytes;
            if reversal.lost_bytes > 0 {
                loss.files
                    .push((self.visible_path(ino), reversal.lost_bytes));
            }
            if reversal.stranded_bytes > 0 && self.tree.link_count(ino) > 0 {
                loss.stranded
                    .push((self.visible_path(ino), reversal.stranded_bytes));
            }
            // An unlinked file does not survive, so it needs no reverting.
            if self.tree.has_name(ino) {
                self.reverse(ino, reversal)?;
            }
        }
        let changes = self.journal.take_up_to(self.changes);
        loss.files.truncate(LISTED_MAX);
        loss.stranded.truncate(LISTED_MAX);
        loss.lost_names = changes.len() as u64;
        let listed = changes.iter().take(LISTED_MAX);
        loss.names = listed.map(|change| self.describe(change)).collect();
        for change in changes.into_iter().rev() {
            self.undo(change)?;
        }
        if torn.is_some_and(|(ino, _)| self.tree.link_count(ino) == 0) {
            // The node will never see a torn write in a file that is gone.
            loss.lost_bytes += std::mem::take(&mut loss.torn_bytes);
        }
        self.reset_handles();
        Ok(loss)
    }

    fn reverse(&self, ino: Ino, reversal: Reversal) -> Result<(), Errno> {
        self.with_file(ino, |file| {
            for old in reversal.writes {
                match old.content {
                    Content::Bytes(bytes) => file.write_all_at(&bytes, old.offset)?,
                    Content::Zeros(count) => {
                        for_filled_blocks(
                            file,
                            old.offset..old.offset + count,
                            |offset, bytes| file.write_all_at(&ZEROS[..bytes.len()], offset),
                        )?;
                    }
                }
            }
            file.set_len(reversal.size)
        })
    }

    fn undo(&mut self, change: Change) -> Result<(), Errno> {
        match change {
            Change::Added { at, ino } => {
                let path = self.real_name(at.0, &at.1)?;
                self.tree.remove(&at);
                if self.tree.kind(ino)? == FileKind::Directory {
                    fs::remove_dir_all(path).map_err(errno)?;
                    self.tree.remove_below(ino);
                } else {
                    fs::remove_file(path).map_err(errno)?;
                }
            }
            Change::Removed { at, ino, kept } => self.restore(at, ino, kept)?,
            Change::Renamed {
                from,
                to,
                ino,
                replaced,
            } => {
                let now = self.real_name(to.0, &to.1)?;
                let then = self.real_name(from.0, &from.1)?;
                fs::rename(now, then).map_err(errno)?;
                self.tree.remove(&to);
                self.tree.add(from, ino);
                if let Some((old, kept)) = replaced {
                    self.restore(to, old, kept)?;
                }
            }
        }
        Ok(())
    }

    fn restore(&mut self, at: Name, ino: Ino, kept: std::ffi::OsString) -> Result<(), Errno> {
        let path = self.real_name(at.0, &at.1)?;
        self.kept_bytes = self.kept_bytes.saturating_sub(self.kept_size(&kept));
        fs::rename(self.kept_path(&kept), path).map_err(errno)?;
        self.tree.remove(&(KEPT, kept));
        self.tree.add(at, ino);
        Ok(())
    }

    pub(super) fn describe(&self, change: &Change) -> NameChange {
        let name = |(dir, name): &Name| self.visible_name(*dir, name);
        match change {
            Change::Added { at, .. } => NameChange::Create(name(at)),
            Change::Removed { at, .. } => NameChange::Remove(name(at)),
            Change::Renamed { from, to, .. } => NameChange::Rename {
                from: name(from),
                to: name(to),
            },
        }
    }
}
