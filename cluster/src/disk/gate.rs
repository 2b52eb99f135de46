//! The state of a disk, and the gate at which requests wait during a crash.

use std::sync::mpsc::Sender;
use std::time::{Duration, Instant};

use faults::Crash;
use faults::target::{FileOperation, Reordering};
use fuser::{Notifier, ReplyEmpty};
use nix::errno::Errno;
use parking_lot::{Condvar, Mutex, MutexGuard};
use tracing::debug;

use super::census::Activity;
use super::durability::Extent;
use super::files::Files;
use super::gaps::Gaps;
use super::journal::Ino;
use super::rules::{RuleEffect, Rules, Sprung};

/// How long a crash may take to complete.
pub(super) const CRASH_LIMIT: Duration = Duration::from_secs(15);

/// The state shared by the threads that serve a disk.
#[derive(Debug)]
pub(super) struct Shared {
    pub state: Mutex<State>,
    pub changed: Condvar,
    /// Requests that the node be killed.
    pub crashed: Sender<()>,
}

#[derive(Debug)]
pub(super) struct State {
    pub files: Files,
    pub rules: Rules,
    pub activity: Activity,
    pub gaps: Gaps,
    /// Files that the kernel has not released yet. It releases one after its last writeback.
    pub open_files: u64,
    /// The number of the node's life; requests of an earlier one are refused.
    pub life: u64,
    /// The crash in progress, if any.
    pub crash: Option<Crashing>,
    /// Whether the power fails as soon as there is an unsynced change.
    pub is_armed: bool,
    /// Whether requests fail instead of blocking during a crash.
    pub is_dying: bool,
    pub held: Vec<Held>,
    pub notifier: Option<Notifier>,
    pub is_closed: bool,
}

#[derive(Debug, Clone, Copy)]
pub(super) struct Crashing {
    pub what: Crash,
    pub reorder: Option<Reordering>,
    /// The fault and the file that triggered the crash.
    pub by: Option<(u64, Ino)>,
}

/// A delayed fsync.
#[derive(Debug)]
pub(super) struct Held {
    pub until: Instant,
    pub fault: u64,
    pub extent: Extent,
    pub lies: bool,
    pub reply: ReplyEmpty,
}

impl Shared {
    /// Waits up to `limit` while the condition holds, then returns the locked state.
    pub(crate) fn wait_while(
        &self,
        holds: impl FnMut(&mut State) -> bool,
        limit: Duration,
    ) -> MutexGuard<'_, State> {
        let mut state = self.state.lock();
        self.changed.wait_while_for(&mut state, holds, limit);
        state
    }

    /// Waits at the gate, then returns the locked state for a request of this life.
    pub(crate) fn enter(&self, life: u64) -> Result<MutexGuard<'_, State>, Errno> {
        let mut state = self.state.lock();
        if state.life == life && state.fire_if_armed() {
            self.changed.notify_all();
        }
        self.changed.wait_while(&mut state, |state| {
            state.life == life && state.crash.is_some() && !state.is_dying
        });
        if state.life == life && state.crash.is_none() {
            Ok(state)
        } else {
            Err(Errno::EIO)
        }
    }

    /// Crashes the node for a fault on this file. Closes the gate, requests the kill, and waits
    /// until the request may fail.
    pub(crate) fn crash(
        &self,
        mut state: MutexGuard<'_, State>,
        life: u64,
        sprung: Sprung,
        ino: Ino,
    ) -> Errno {
        let (fault, what) = (sprung.fault, sprung.crash);
        state.crash = Some(Crashing {
            what,
            reorder: sprung.reorder,
            by: Some((fault, ino)),
        });
        debug!(fault, ?what, "the disk crashes its node");
        let stall = Duration::from_millis(sprung.stall_ms);
        let lives = |state: &mut State| state.is_life(life) && !state.is_dying;
        self.changed.wait_while_for(&mut state, lives, stall);
        drop(state);
        // If the receiver is gone, the cluster is shutting down and kills the node anyway.
        let _ = self.crashed.send(());
        self.enter(life).err().unwrap_or(Errno::EIO)
    }

    /// Handles the kernel's release of an open file.
    pub(crate) fn release(&self, life: u64, ino: Ino) {
        let mut state = self.state.lock();
        if state.is_life(life) {
            // The kernel also closes the files of a node that has lost its power.
            if state.has_power(life) {
                state.files.note_close(ino);
            }
            state.files.release(ino);
            state.open_files = state.open_files.saturating_sub(1);
            if state.open_files == 0 {
                self.changed.notify_all();
            }
        }
    }

    /// Replies to delayed fsyncs when they are due. They take effect only then.
    pub(crate) fn answer_held(&self) {
        let mut state = self.state.lock();
        while !state.is_closed {
            let now = Instant::now();
            // Send no replies during a crash.
            if state.crash.is_none()
                && let Some(at) = state.held.iter().position(|held| held.until <= now)
            {
                let held = state.held.swap_remove(at);
                match state.sync(held.extent, held.lies) {
                    Ok(()) => held.reply.ok(),
                    Err(error) => held.reply.error(fuser::Errno::from_i32(error as i32)),
                }
                continue;
            }
            let next = state.held.iter().map(|held| held.until).min();
            let wait = match next.filter(|_| state.crash.is_none()) {
                Some(next) => next.saturating_duration_since(now),
                None => CRASH_LIMIT,
            };
            self.changed.wait_for(&mut state, wait);
        }
    }

    /// Answers an fsync later.
    pub(crate) fn hold(
        &self,
        mut state: MutexGuard<'_, State>,
        (delay_ms, fault): (u64, u64),
        (extent, lies): (Extent, bool),
        reply: ReplyEmpty,
    ) {
        state.held.push(Held {
            until: Instant::now() + Duration::from_millis(delay_ms),
            fault,
            extent,
            lies,
            reply,
        });
        self.changed.notify_all();
    }
}

impl State {
    /// Notes an operation on these paths, and returns what the active faults do to it.
    pub(crate) fn meet(&mut self, operation: FileOperation, paths: &[String]) -> RuleEffect {
        self.activity.note(operation, paths);
        self.rules.rule(operation, paths)
    }

    /// Makes a part of the disk durable. With `lies`, only reports success.
    pub(crate) fn sync(&mut self, extent: Extent, lies: bool) -> Result<(), Errno> {
        if lies {
            Ok(())
        } else {
            self.files.sync_extent(extent)
        }
    }

    /// Triggers an armed power loss if there are unsynced changes. Returns whether it did.
    pub(crate) fn fire_if_armed(&mut self) -> bool {
        let fires = self.is_armed && self.crash.is_none() && self.files.has_unsynced();
        if fires {
            self.is_armed = false;
            self.crash = Some(Crashing {
                what: Crash::PowerLoss,
                reorder: None,
                by: None,
            });
        }
        fires
    }

    /// Returns whether `life` is the node's current life.
    pub(crate) fn is_life(&self, life: u64) -> bool {
        self.life == life
    }

    /// Whether this life of the node still has power, even if a crash point is killing it.
    pub(crate) fn has_power(&self, life: u64) -> bool {
        self.is_life(life) && self.crash.is_none_or(|crash| crash.what == Crash::Kill)
    }

    pub(crate) fn begin_life(&mut self) {
        self.end_life();
        self.is_dying = false;
    }

    pub(crate) fn end_life(&mut self) {
        self.life += 1;
        self.open_files = 0;
        self.notifier = None;
        for held in std::mem::take(&mut self.held) {
            held.reply.error(fuser::Errno::EIO);
        }
        self.files.reset_handles();
    }
}
