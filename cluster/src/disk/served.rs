//! A node's disk: its files and active faults, across the node's lives (start to exit).
//!
//! A crash has two steps. First the gate closes: requests get no reply, so the node cannot act on
//! one after the crash point. Then the node's processes are killed, the gate opens so that they can
//! exit, and unsynced changes are undone.

use std::fs;
use std::io;
use std::os::fd::OwnedFd;
use std::path::Path;
use std::sync::Arc;
use std::sync::mpsc::{Sender, channel};
use std::thread;
use std::time::{Duration, Instant};

use faults::evidence::Losses;
use faults::target::{Census, FileAccess, FileOperation, Harm};
use faults::{Crash, Spot};
use fuser::{Config, INodeNo, Session, SessionACL};
use histories::Value;
use nix::errno::Errno;
use nix::sched::{CloneFlags, unshare};
use parking_lot::{Condvar, Mutex};
use seeds::{Purpose, Stream};
use tracing::debug;

use super::adapter::Adapter;
use super::census::Activity;
use super::damage;
use super::files::Files;
use super::gaps::Gaps;
use super::gate::{CRASH_LIMIT, Crashing, Shared, State};
use super::journal::Ino;
use super::mount;
use super::rules::Rules;
use super::unsynced::Torn;
use crate::error::{CallContext, SystemCall};
use crate::process::namespaces::make_mounts_private;
use crate::selection::Selection;
use faults::target::{DiskModel, DiskRule};

/// How long the kernel may take to write back the mapped pages of a dead node.
const WRITEBACK_LIMIT: Duration = Duration::from_secs(10);

/// A node's disk. Each start of the node gets a fresh mount.
#[derive(Debug)]
pub(crate) struct NodeDisk {
    shared: Arc<Shared>,
    /// Decides what a real disk leaves to chance.
    seed: u64,
    /// Keeps the file system alive after the node's last process. Up to Linux 6.15, an unmount
    /// discards mapped pages that are still being written back.
    mount: Mutex<Option<OwnedFd>>,
}

/// Creates a trial disk inside `folder` and checks that it loses unsynced changes. This process
/// must be allowed to mount.
pub(crate) fn try_in(
    folder: &Path,
    in_child: impl FnOnce(&OwnedFd, &Path) -> Result<(), SystemCall>,
) -> Result<(), SystemCall> {
    let (data, kept) = (folder.join("data"), folder.join("unsynced"));
    let (crashed, _) = channel();
    let disk = NodeDisk::open(&data, &kept, folder, 0, crashed).call("keep files for a disk")?;
    in_child(&disk.mount()?, &data)?;
    disk.cut_power(Duration::ZERO);
    disk.finish_crash().call("reset the disk")?;
    if data.join("kept").exists() && !data.join("lost").exists() {
        return Ok(());
    }
    Err(SystemCall::new("lose what was not synced", Errno::EIO))
}

/// Attaches the trial disk and writes to it as a node would. Never call this in the process that
/// serves the disk: if killed during a request to itself, it could never exit.
pub(crate) fn use_in_trial(mount: OwnedFd, place: &Path) -> Result<(), SystemCall> {
    // Use a private mount namespace, like a node, so other processes still see the real folder.
    unshare(CloneFlags::CLONE_NEWNS).call("create a mount namespace")?;
    make_mounts_private()?;
    mount::attach(mount, place)?;
    fs::write(place.join("kept"), "x").call("write to the disk")?;
    for path in [&place.join("kept"), place] {
        let file = fs::File::open(path).and_then(|file| file.sync_all());
        file.call("sync the disk")?;
    }
    fs::write(place.join("lost"), "x").call("write to the disk")
}

impl NodeDisk {
    /// Opens the disk for a data folder, whose current content is durable. `kept` is a sibling
    /// folder for removed files. `crashed` gets a message when a fault needs the node killed.
    pub(crate) fn open(
        data: &Path,
        kept: &Path,
        log_dir: &Path,
        seed: u64,
        crashed: Sender<()>,
    ) -> io::Result<Self> {
        let state = State {
            files: Files::load(data, kept)?,
            rules: Rules::default(),
            activity: Activity::default(),
            gaps: Gaps::new(log_dir),
            open_files: 0,
            life: 0,
            crash: None,
            is_armed: false,
            is_dying: false,
            held: Vec::new(),
            notifier: None,
            is_closed: false,
        };
        let shared = Arc::new(Shared {
            state: Mutex::new(state),
            changed: Condvar::new(),
            crashed,
        });
        let timer = Arc::clone(&shared);
        let named = thread::Builder::new().name("slow fsync".into());
        named.spawn(move || timer.answer_held())?;
        Ok(Self {
            shared,
            seed,
            mount: Mutex::default(),
        })
    }

    /// Makes directory changes durable now, and follows this model from then on.
    pub(crate) fn set_model(&self, model: DiskModel) {
        let files = &mut self.shared.state.lock().files;
        files.model = model;
        files.sync_names();
    }

    /// Makes everything written so far durable.
    pub(crate) fn sync_all(&self) {
        self.shared.state.lock().files.sync_all();
    }

    /// Records the folder's content, and all that happens to it from now on.
    pub(crate) fn begin_recording(&self, log: &Path, origin: Instant) -> io::Result<()> {
        self.shared.state.lock().files.begin_recording(log, origin)
    }

    pub(crate) fn end_recording(&self) {
        self.shared.state.lock().files.cut_recording();
    }

    /// Changes the real folder of a node that is down. What it holds afterwards is durable.
    pub(crate) fn rewrite(&self, change: impl FnOnce() -> io::Result<()>) -> io::Result<()> {
        let files = &mut self.shared.state.lock().files;
        files.cut_recording();
        let changed = change();
        files.reload().and(changed)
    }

    /// Creates a mount for the node's next life, to attach in its mount namespace. A thread serves
    /// it for as long as it exists.
    pub(crate) fn mount(&self) -> Result<OwnedFd, SystemCall> {
        let _previous = self.await_writeback();
        let mut state = self.shared.state.lock();
        state.begin_life();
        self.shared.changed.notify_all();
        let life = state.life;
        drop(state);
        let device = mount::open_device()?;
        let mount = mount::make(&device)?;
        let adapter = Adapter::new(Arc::clone(&self.shared), life);
        let session = Session::from_fd(adapter, device, SessionACL::All, Config::default())
            .map_err(|error| SystemCall::from_io("begin to serve a FUSE file system", &error))?;
        self.shared.state.lock().notifier = Some(session.notifier());
        let named = thread::Builder::new().name("disk".into());
        // The thread exits on unmount. Errors at that point do not matter.
        named
            .spawn(move || drop(session.run()))
            .map_err(|error| SystemCall::from_io("start a thread", &error))?;
        let kept = mount.try_clone().call("keep the disk mounted")?;
        *self.mount.lock() = Some(kept);
        Ok(mount)
    }

    /// Waits until the kernel has written back the dead node's mapped pages, unless its power failed.
    /// Returns the mount. Dropping it may send requests, so the state must not be locked then.
    fn await_writeback(&self) -> Option<OwnedFd> {
        let mount = self.mount.lock().take()?;
        debug!("waiting for the writeback of mapped pages");
        let is_writing = |state: &mut State| {
            state.open_files > 0 && state.crash.is_none_or(|crash| crash.what == Crash::Kill)
        };
        drop(self.shared.wait_while(is_writing, WRITEBACK_LIMIT));
        Some(mount)
    }

    /// Closes the gate as soon as there is an unsynced change.
    pub(crate) fn arm_power_loss(&self) {
        let mut state = self.shared.state.lock();
        state.is_armed = true;
        state.fire_if_armed();
    }

    /// Cuts the power: requests get no reply until the node dies. If a power loss is armed, first
    /// waits up to `limit` for it to trigger.
    pub(crate) fn cut_power(&self, limit: Duration) {
        let is_pending = |state: &mut State| state.is_armed && state.crash.is_none();
        let mut state = self.shared.wait_while(is_pending, limit);
        state.is_armed = false;
        state.crash = Some(Crashing {
            what: Crash::PowerLoss,
            reorder: state.crash.and_then(|crash| crash.reorder),
            by: state.crash.and_then(|crash| crash.by),
        });
    }

    /// Fails all blocked requests so that the node's processes can exit. Call this only once they
    /// are certain to die, whatever reply they get.
    pub(crate) fn fail_blocked_requests(&self) {
        let mut state = self.shared.state.lock();
        state.is_dying = true;
        for held in std::mem::take(&mut state.held) {
            held.reply.error(fuser::Errno::EIO);
        }
        self.shared.changed.notify_all();
    }

    /// Completes a crash after the node has died. Returns the lost changes if its power failed.
    pub(crate) fn finish_crash(&self) -> Result<Option<Losses>, Errno> {
        let _mount = self.await_writeback();
        let mut state = self.shared.state.lock();
        state.end_life();
        let crash = state.crash;
        let loss = match crash {
            None => Ok(None),
            Some(Crashing {
                what: Crash::Kill, ..
            }) => Ok(Some(Losses::default())),
            Some(Crashing {
                reorder: Some(pattern),
                by: Some((fault, _)),
                ..
            }) => {
                let seed = self.chances(fault).next_u64();
                let selection = Selection::drawn(pattern, seed, None);
                state.files.lose_selected(&selection).map(Some)
            }
            Some(Crashing { what, by, .. }) => {
                let torn = by.map(|(_, ino)| ino).zip(Torn::of(what));
                if let (Some((fault, ino)), Some(_)) = (by, torn)
                    && self.keeps_torn_name(fault)
                {
                    state.files.keep_name(ino);
                }
                state.files.lose_unsynced(torn).map(Some)
            }
        };
        if let (
            Some(Crashing {
                by: Some((fault, _)),
                ..
            }),
            Ok(Some(loss)),
        ) = (crash, &loss)
        {
            state.rules.crashed(fault, histories::to_value(loss));
        }
        state.crash = None;
        state.is_armed = false;
        self.shared.changed.notify_all();
        loss
    }

    /// Mostly so, since the loss of the whole file is what any other power loss tries.
    fn keeps_torn_name(&self, fault: u64) -> bool {
        self.chances(fault).chance(3, 4)
    }

    fn chances(&self, fault: u64) -> Stream {
        Stream::new(self.seed, Purpose::Services, fault as u32)
    }

    /// Activates a fault's rule.
    pub(crate) fn impose(&self, fault: u64, rule: DiskRule) {
        let reads = matches!(&rule, DiskRule::Fail { access, .. }
            if access.operation == FileOperation::Read);
        self.shared.state.lock().rules.impose(fault, rule);
        if reads {
            // Cached reads would never reach us, so invalidate the page cache.
            let files = self.shared.state.lock().files.tree.files();
            self.invalidate_cache(files.into_iter().map(|(_, ino)| ino));
        }
    }

    /// Returns whether a crash waits for the node to be killed.
    pub(crate) fn is_crashing(&self) -> bool {
        self.shared.state.lock().crash.is_some()
    }

    /// Returns whether a fault's rule has changed an operation, and its crash is complete.
    pub(crate) fn has_fired(&self, fault: u64) -> bool {
        let state = self.shared.state.lock();
        let by = state.crash.and_then(|crash| crash.by);
        state.rules.has_hit(fault) && by.is_none_or(|(by, _)| by != fault)
    }

    /// Returns whether the node made such an operation since the previous call for it.
    pub(crate) fn has_seen(&self, access: &FileAccess) -> bool {
        self.shared.state.lock().activity.has_seen(access)
    }

    /// Returns the operations since the previous call.
    pub(crate) fn take_census(&self) -> Census {
        self.shared.state.lock().activity.take_census()
    }

    /// Harms whole files, and returns the evidence.
    pub(crate) fn harm(&self, harm: &Harm) -> io::Result<Value> {
        self.end_recording();
        damage::harm(&mut self.shared.state.lock().files, harm)
    }

    /// Waits for any crash in progress, then removes a fault and returns its evidence.
    pub(crate) fn lift(&self, fault: u64) -> Result<Value, Errno> {
        let is_crashing = |state: &mut State| state.crash.is_some();
        let mut state = self.shared.wait_while(is_crashing, CRASH_LIMIT);
        if state.crash.is_some() {
            return Err(Errno::ETIMEDOUT);
        }
        let now = Instant::now();
        for held in state.held.iter_mut().filter(|held| held.fault == fault) {
            held.until = now;
        }
        self.shared.changed.notify_all();
        Ok(state.rules.lift(fault))
    }

    /// Damages matching files and returns their paths and the offsets.
    pub(crate) fn damage(&self, path: &str, spots: &[Spot]) -> Result<Value, Errno> {
        self.end_recording();
        let (done, files) = damage::apply(&self.shared.state.lock().files, path, spots)?;
        self.invalidate_cache(files.into_iter());
        Ok(done)
    }

    /// Invalidates the page cache for these files. The state must not be locked, because the kernel
    /// may send requests first.
    fn invalidate_cache(&self, files: impl Iterator<Item = Ino>) {
        let notifier = self.shared.state.lock().notifier.clone();
        if let Some(notifier) = notifier {
            for ino in files {
                // It may not know the file, or the node may be gone.
                let _ = notifier.inval_inode(INodeNo(ino), 0, 0);
            }
        }
    }
}

impl Drop for NodeDisk {
    fn drop(&mut self) {
        let mut state = self.shared.state.lock();
        state.is_closed = true;
        state.files.close();
        self.shared.changed.notify_all();
    }
}
