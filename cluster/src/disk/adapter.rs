//! Serves FUSE requests from a node's files, applying the active faults.

use std::collections::HashMap;
use std::ffi::{OsStr, OsString};
use std::os::unix::ffi::OsStrExt;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use faults::evidence::DiskGap;
use faults::target::FileOperation::{
    self, Create, Fsync, Mkdir, Read, Rename, Rmdir, Truncate, Unlink, Write,
};
use fuser::{
    FallocateFlags, FileAttr, FileHandle, FileType, Filesystem, FopenFlags, INodeNo, InitFlags,
    KernelConfig, LockOwner, Mode, OpenFlags, RenameFlags, ReplyAttr, ReplyCreate, ReplyData,
    ReplyDirectory, ReplyEmpty, ReplyEntry, ReplyOpen, ReplyStatfs, ReplyWrite, ReplyXattr,
    Request, SecurityContext, SetAttr, Version, WriteFlags, XattrFlags,
};
use nix::errno::Errno;
use nix::sys::statvfs::statvfs;
use parking_lot::{Mutex, MutexGuard};

use super::conversions::{
    GENERATION, TTL, attributes, file_type, fuse_errno, owner, reply_empty, reply_entry, route_of,
    system_time,
};
use super::durability::Extent;
use super::files::{Attributes, Files, UNNAMED};
use super::gate::{Shared, State};
use super::journal::Ino;
use super::recording::Edit;
use super::relay;
use super::synchronous::SynchronousWrites;
use super::tree::{FileKind, ROOT};
use super::unsynced::Route;

/// The first version of the FUSE protocol with `O_TMPFILE`, which is that of Linux 6.1.
const TMPFILE_VERSION: Version = Version(7, 37);

/// A node's file system for one life of the node, from start to exit.
#[derive(Debug)]
pub(super) struct Adapter {
    shared: Arc<Shared>,
    life: u64,
    /// A snapshot of each open directory, taken when reading began.
    listings: Mutex<HashMap<u64, Vec<Listed>>>,
    listing_last: AtomicU64,
    synchronous: Mutex<SynchronousWrites>,
    has_tmpfile: bool,
}

#[derive(Debug)]
struct Listed {
    name: OsString,
    ino: Ino,
    kind: FileKind,
}

type StateGuard<'a> = MutexGuard<'a, State>;

impl Adapter {
    pub(crate) fn new(shared: Arc<Shared>, life: u64) -> Self {
        Self {
            shared,
            life,
            listings: Mutex::default(),
            listing_last: AtomicU64::new(0),
            synchronous: Mutex::default(),
            has_tmpfile: false,
        }
    }

    fn enter(&self) -> Result<StateGuard<'_>, Errno> {
        self.shared.enter(self.life)
    }

    /// Runs an operation that no fault rule applies to.
    fn without_faults<T>(
        &self,
        act: impl FnOnce(&mut Files) -> Result<T, Errno>,
    ) -> Result<T, Errno> {
        act(&mut self.enter()?.files)
    }

    fn count_open<T>(&self, opened: Result<T, Errno>) -> Result<T, Errno> {
        let mut state = self.shared.state.lock();
        state.open_files += u64::from(opened.is_ok() && state.is_life(self.life));
        opened
    }

    /// Adds a name to a folder or removes it. Adding fails if the disk is full.
    fn change_name<T>(
        &self,
        operation: FileOperation,
        (dir, name): (INodeNo, &OsStr),
        act: impl FnOnce(&mut Files) -> Result<T, Errno>,
    ) -> Result<T, Errno> {
        let paths = |files: &Files| vec![files.visible_name(dir.0, name)];
        self.with_faults(operation, dir.0, paths, |state| {
            if matches!(operation, Create | Mkdir) && state.rules.is_full() {
                let path = state.files.visible_name(dir.0, name);
                state.rules.refuse_growth(&path);
                return Err(Errno::ENOSPC);
            }
            act(&mut state.files)
        })
    }

    fn create_and_open(
        &self,
        at: (INodeNo, &OsStr),
        reply: ReplyCreate,
        make: impl FnOnce(&mut Files) -> Result<Attributes, Errno>,
    ) {
        let made = self.change_name(Create, at, |files| {
            let made = make(files)?;
            files.open(made.ino)?;
            Ok(made)
        });
        match self.count_open(made) {
            Ok(made) => reply.created(
                &TTL,
                &attributes(made),
                GENERATION,
                FileHandle(0),
                FopenFlags::empty(),
            ),
            Err(error) => reply.error(fuse_errno(error)),
        }
    }

    /// Runs an operation under the fault rules, which may fail it or crash the node.
    fn with_faults<T>(
        &self,
        operation: FileOperation,
        ino: Ino,
        paths: impl FnOnce(&Files) -> Vec<String>,
        act: impl FnOnce(&mut State) -> Result<T, Errno>,
    ) -> Result<T, Errno> {
        let mut state = self.enter()?;
        let paths = paths(&state.files);
        let effect = state.meet(operation, &paths);
        let is_stopped = effect.fails || effect.crash.is_some_and(|it| !it.after);
        let done = if is_stopped {
            Err(Errno::EIO)
        } else {
            act(&mut state)
        };
        match effect.crash {
            Some(sprung) => Err(self.shared.crash(state, self.life, sprung, ino)),
            None => done,
        }
    }

    /// Changes a file's content or size.
    fn write_to(
        &self,
        operation: FileOperation,
        ino: Ino,
        grows: impl FnOnce(&Files) -> Result<bool, Errno>,
        act: impl FnOnce(&mut Files) -> Result<(), Errno>,
    ) -> Result<(), Errno> {
        let paths = |files: &Files| vec![files.visible_path(ino)];
        self.with_faults(operation, ino, paths, |state| {
            if state.rules.is_full() && grows(&state.files)? {
                let path = state.files.visible_path(ino);
                state.rules.refuse_growth(&path);
                return Err(Errno::ENOSPC);
            }
            state.files.update_modification_time(ino);
            act(&mut state.files)
        })
    }

    fn note_gap(&self, gap: DiskGap) {
        self.shared.state.lock().gaps.note(gap);
    }

    fn note_attribute(&self, name: &OsStr) {
        // The kernel and tools such as cp(1) try these on every file, and do without them.
        let is_routine = [&b"system."[..], b"security."]
            .iter()
            .any(|prefix| name.as_bytes().starts_with(prefix));
        if !is_routine {
            self.note_gap(DiskGap::Attributes);
        }
    }

    fn sync(&self, extent: Extent, reply: ReplyEmpty) {
        let mut state = match self.enter() {
            Ok(state) => state,
            Err(error) => return reply.error(fuse_errno(error)),
        };
        let covered = state.files.covered(extent);
        let paths = Vec::from_iter(covered.iter().map(|ino| state.files.visible_path(*ino)));
        let effect = state.meet(Fsync, &paths);
        let done = if effect.crash.is_some_and(|it| !it.after) {
            Err(Errno::EIO)
        } else if effect.fails {
            covered.iter().for_each(|ino| state.files.fail_sync(*ino));
            Err(Errno::EIO)
        } else if let (Some(delay), None) = (effect.delay, effect.crash) {
            return self.shared.hold(state, delay, (extent, effect.lies), reply);
        } else {
            state.sync(extent, effect.lies)
        };
        if let Some(sprung) = effect.crash {
            let error = self.shared.crash(state, self.life, sprung, covered[0]);
            return reply.error(fuse_errno(error));
        }
        drop(state);
        reply_empty(done, reply);
    }

    fn set_attributes(&self, ino: Ino, changes: &SetAttr) -> Result<FileAttr, Errno> {
        let times = [changes.atime, changes.mtime];
        if let Some(size) = changes.size {
            let grows = |files: &Files| Ok(size > files.size(ino)?);
            self.write_to(Truncate, ino, grows, |files| files.truncate(ino, size))?;
        }
        self.without_faults(|files| {
            if changes.uid.is_some() || changes.gid.is_some() {
                files.set_owner(ino, changes.uid, changes.gid)?;
            }
            if let Some(mode) = changes.mode {
                files.set_mode(ino, mode.bits().into())?;
            }
            if times.iter().any(Option::is_some) {
                files.set_times(ino, times.map(|time| time.map(system_time)))?;
            }
            files.attributes(ino).map(attributes)
        })
    }

    fn list(&self, dir: Ino) -> Result<Vec<Listed>, Errno> {
        self.without_faults(|files| {
            let listed = |name: &OsStr, ino| {
                Ok(Listed {
                    name: name.to_owned(),
                    ino,
                    kind: files.tree.kind(ino)?,
                })
            };
            let own = [(".", dir), ("..", files.tree.parent(dir))];
            let own = own.iter().map(|(name, ino)| listed(OsStr::new(name), *ino));
            let entries = files.tree.entries(dir)?.iter();
            own.chain(entries.map(|(name, ino)| listed(name, *ino)))
                .collect()
        })
    }
}

impl Filesystem for Adapter {
    fn init(&mut self, _: &Request, kernel: &mut KernelConfig) -> std::io::Result<()> {
        self.has_tmpfile = kernel.kernel_abi() >= TMPFILE_VERSION;
        // The parts of one direct write must arrive in order, and from the thread that makes it.
        kernel.remove_capabilities(InitFlags::FUSE_ASYNC_DIO);
        Ok(())
    }

    fn lookup(&self, _: &Request, dir: INodeNo, name: &OsStr, reply: ReplyEntry) {
        reply_entry(
            reply,
            self.without_faults(|files| files.lookup(dir.0, name)),
        );
    }

    fn forget(&self, _: &Request, ino: INodeNo, lookups: u64) {
        // This request has no reply, so it need not wait at the gate.
        let mut state = self.shared.state.lock();
        if state.is_life(self.life) {
            state.files.forget(ino.0, lookups);
        }
    }

    fn getattr(&self, _: &Request, ino: INodeNo, _: Option<FileHandle>, reply: ReplyAttr) {
        match self.without_faults(|files| files.attributes(ino.0)) {
            Ok(found) => reply.attr(&TTL, &attributes(found)),
            Err(error) => reply.error(fuse_errno(error)),
        }
    }

    fn setattr(
        &self,
        _: &Request,
        ino: INodeNo,
        changes: SetAttr,
        _: Option<FileHandle>,
        _: bool,
        reply: ReplyAttr,
    ) {
        match self.set_attributes(ino.0, &changes) {
            Ok(attributes) => reply.attr(&TTL, &attributes),
            Err(error) => reply.error(fuse_errno(error)),
        }
    }

    fn readlink(&self, _: &Request, ino: INodeNo, reply: ReplyData) {
        match self.without_faults(|files| files.target_of(ino.0)) {
            Ok(target) => reply.data(target.as_os_str().as_bytes()),
            Err(error) => reply.error(fuse_errno(error)),
        }
    }

    fn mknod(
        &self,
        _: &Request,
        dir: INodeNo,
        name: &OsStr,
        kind: FileType,
        mode: Mode,
        umask: Mode,
        _: u32,
        creator: fuser::Owner,
        _: &[SecurityContext<'_>],
        reply: ReplyEntry,
    ) {
        let mut owner = owner(creator, mode, umask);
        owner.mode |= match kind {
            FileType::RegularFile => libc::S_IFREG,
            FileType::NamedPipe => libc::S_IFIFO,
            FileType::Socket => libc::S_IFSOCK,
            _ => libc::S_IFCHR,
        };
        let make = |files: &mut Files| files.make_node(dir.0, name, owner);
        reply_entry(reply, self.change_name(Create, (dir, name), make));
    }

    fn mkdir(
        &self,
        _: &Request,
        dir: INodeNo,
        name: &OsStr,
        mode: Mode,
        umask: Mode,
        creator: fuser::Owner,
        _: &[SecurityContext<'_>],
        reply: ReplyEntry,
    ) {
        let owner = owner(creator, mode, umask);
        let make = |files: &mut Files| files.make_folder(dir.0, name, owner);
        reply_entry(reply, self.change_name(Mkdir, (dir, name), make));
    }

    fn unlink(&self, _: &Request, dir: INodeNo, name: &OsStr, reply: ReplyEmpty) {
        let remove = |files: &mut Files| files.unlink(dir.0, name);
        reply_empty(self.change_name(Unlink, (dir, name), remove), reply);
    }

    fn rmdir(&self, _: &Request, dir: INodeNo, name: &OsStr, reply: ReplyEmpty) {
        let remove = |files: &mut Files| files.remove_folder(dir.0, name);
        reply_empty(self.change_name(Rmdir, (dir, name), remove), reply);
    }

    fn symlink(
        &self,
        _: &Request,
        dir: INodeNo,
        name: &OsStr,
        target: &Path,
        creator: fuser::Owner,
        _: &[SecurityContext<'_>],
        reply: ReplyEntry,
    ) {
        let owner = owner(
            creator,
            Mode::S_IRWXU | Mode::S_IRWXG | Mode::S_IRWXO,
            Mode::empty(),
        );
        let make = |files: &mut Files| files.make_symlink(dir.0, name, target, owner);
        reply_entry(reply, self.change_name(Create, (dir, name), make));
    }

    fn rename(
        &self,
        _: &Request,
        dir: INodeNo,
        name: &OsStr,
        new_dir: INodeNo,
        new_name: &OsStr,
        flags: RenameFlags,
        _: Option<fuser::Owner>,
        reply: ReplyEmpty,
    ) {
        if !RenameFlags::RENAME_NOREPLACE.contains(flags) {
            self.note_gap(DiskGap::RenameFlags);
            return reply.error(fuser::Errno::EINVAL);
        }
        let may_replace = flags.is_empty();
        let (from, to) = ((dir.0, name), (new_dir.0, new_name));
        let paths = |files: &Files| {
            vec![
                files.visible_name(from.0, from.1),
                files.visible_name(to.0, to.1),
            ]
        };
        let done = self.with_faults(Rename, dir.0, paths, |state| {
            state.files.rename(from, to, may_replace)
        });
        reply_empty(done, reply);
    }

    fn link(&self, _: &Request, ino: INodeNo, dir: INodeNo, name: &OsStr, reply: ReplyEntry) {
        let make = |files: &mut Files| files.link(ino.0, dir.0, name);
        reply_entry(reply, self.change_name(Create, (dir, name), make));
    }

    fn open(&self, _: &Request, ino: INodeNo, _: OpenFlags, _: bool, reply: ReplyOpen) {
        match self.count_open(self.without_faults(|files| files.open(ino.0))) {
            Ok(()) => reply.opened(FileHandle(0), FopenFlags::empty()),
            Err(error) => reply.error(fuse_errno(error)),
        }
    }

    fn create(
        &self,
        _: &Request,
        dir: INodeNo,
        name: &OsStr,
        mode: Mode,
        umask: Mode,
        _: OpenFlags,
        _: bool,
        creator: fuser::Owner,
        _: &[SecurityContext<'_>],
        reply: ReplyCreate,
    ) {
        let owner = owner(creator, mode, umask);
        self.create_and_open((dir, name), reply, |files| files.create(dir.0, name, owner));
    }

    fn tmpfile(
        &self,
        _: &Request,
        dir: INodeNo,
        mode: Mode,
        umask: Mode,
        _: OpenFlags,
        _: bool,
        creator: fuser::Owner,
        _: &[SecurityContext<'_>],
        reply: ReplyCreate,
    ) {
        let make = |files: &mut Files| files.create_unnamed(dir.0, owner(creator, mode, umask));
        self.create_and_open((dir, UNNAMED.as_ref()), reply, make);
    }

    fn read(
        &self,
        _: &Request,
        ino: INodeNo,
        _: FileHandle,
        offset: u64,
        size: u32,
        opened: OpenFlags,
        _: Option<LockOwner>,
        reply: ReplyData,
    ) {
        let paths = |files: &Files| vec![files.visible_path(ino.0)];
        let bytes = self.with_faults(Read, ino.0, paths, |state| match route_of(opened) {
            Route::Cached => state.files.read(ino.0, offset, size as usize),
            Route::Direct => state.files.read_direct(ino.0, offset, size as usize),
        });
        match bytes {
            Ok(bytes) => reply.data(&bytes),
            Err(error) => reply.error(fuse_errno(error)),
        }
    }

    fn write(
        &self,
        request: &Request,
        ino: INodeNo,
        _: FileHandle,
        offset: u64,
        data: &[u8],
        flags: WriteFlags,
        opened: OpenFlags,
        _: Option<LockOwner>,
        reply: ReplyWrite,
    ) {
        let ino = ino.0;
        let grows = |files: &Files| Ok(offset + data.len() as u64 > files.size(ino)?);
        let is_mapped = flags.contains(WriteFlags::FUSE_WRITE_CACHE);
        let write = |files: &mut Files| {
            if is_mapped {
                files.record(&Edit::Mapped, &[]);
            }
            files.write(ino, offset, data, route_of(opened))
        };
        let done = self.write_to(Write, ino, grows, write);
        // O_SYNC includes this bit, and the kernel also sets it for RWF_DSYNC.
        if done.is_ok() && !is_mapped && opened.0 & libc::O_DSYNC != 0 {
            let range = offset..offset + data.len() as u64;
            self.synchronous.lock().note(request.pid(), ino, range);
        }
        if done.is_err() && is_mapped {
            // The node has written this mapped page already, and a real page cache would keep it
            // through a failed writeback or a kill.
            let mut state = self.shared.state.lock();
            if state.has_power(self.life) {
                let _ = write(&mut state.files);
            }
        }
        match done {
            // The kernel never sends more than fits.
            Ok(()) => reply.written(data.len() as u32),
            Err(error) => reply.error(fuse_errno(error)),
        }
    }

    fn flush(&self, _: &Request, _: INodeNo, _: FileHandle, _: LockOwner, reply: ReplyEmpty) {
        // We buffer nothing that a close would have to flush. After this answer, the kernel no longer asks.
        reply.error(fuser::Errno::ENOSYS);
    }

    fn release(
        &self,
        _: &Request,
        ino: INodeNo,
        _: FileHandle,
        _: OpenFlags,
        _: Option<LockOwner>,
        _: bool,
        reply: ReplyEmpty,
    ) {
        self.shared.release(self.life, ino.0);
        reply.ok();
    }

    fn fsync(
        &self,
        request: &Request,
        ino: INodeNo,
        _: FileHandle,
        is_data_only: bool,
        reply: ReplyEmpty,
    ) {
        let written = self.synchronous.lock().take(request.pid(), ino.0);
        self.sync(Extent::of(ino.0, written, is_data_only), reply);
    }

    fn fsyncdir(&self, _: &Request, ino: INodeNo, _: FileHandle, _: bool, reply: ReplyEmpty) {
        self.sync(Extent::One(ino.0), reply);
    }

    fn getxattr(&self, _: &Request, _: INodeNo, name: &OsStr, _: u32, reply: ReplyXattr) {
        self.note_attribute(name);
        // After any other answer, the kernel would ask again before every write.
        reply.error(fuser::Errno::ENOSYS);
    }

    fn setxattr(
        &self,
        _: &Request,
        _: INodeNo,
        name: &OsStr,
        _: &[u8],
        _: XattrFlags,
        _: u32,
        _: bool,
        reply: ReplyEmpty,
    ) {
        self.note_attribute(name);
        reply_empty(Err(Errno::EOPNOTSUPP), reply);
    }

    fn removexattr(&self, _: &Request, _: INodeNo, name: &OsStr, reply: ReplyEmpty) {
        if name.as_bytes() == exact::relayed::SYNC.to_bytes() {
            self.sync(Extent::Disk, reply);
        } else if let Some(gap) = relay::gap_of(name) {
            if gap != DiskGap::Tmpfile || !self.has_tmpfile {
                self.note_gap(gap);
            }
            reply.ok();
        } else {
            self.note_attribute(name);
            // After ENOSYS, the kernel would keep the relayed calls from us too.
            reply_empty(Err(Errno::EOPNOTSUPP), reply);
        }
    }

    fn opendir(&self, _: &Request, dir: INodeNo, _: OpenFlags, reply: ReplyOpen) {
        match self.list(dir.0) {
            Ok(listing) => {
                let handle = self.listing_last.fetch_add(1, Ordering::Relaxed) + 1;
                self.listings.lock().insert(handle, listing);
                reply.opened(FileHandle(handle), FopenFlags::empty());
            }
            Err(error) => reply.error(fuse_errno(error)),
        }
    }

    fn readdir(
        &self,
        _: &Request,
        dir: INodeNo,
        handle: FileHandle,
        offset: u64,
        mut reply: ReplyDirectory,
    ) {
        if offset == 0 {
            // This may be a rewind, which must show entries added since.
            match self.list(dir.0) {
                Ok(listing) => drop(self.listings.lock().insert(handle.0, listing)),
                Err(error) => return reply.error(fuse_errno(error)),
            }
        }
        let listings = self.listings.lock();
        let listing = listings.get(&handle.0).into_iter().flatten();
        for (next, entry) in (1..).zip(listing).skip(offset as usize) {
            let is_full = reply.add(INodeNo(entry.ino), next, file_type(entry.kind), &entry.name);
            if is_full {
                break;
            }
        }
        reply.ok();
    }

    fn releasedir(
        &self,
        _: &Request,
        _: INodeNo,
        handle: FileHandle,
        _: OpenFlags,
        reply: ReplyEmpty,
    ) {
        self.listings.lock().remove(&handle.0);
        reply.ok();
    }

    fn statfs(&self, _: &Request, _: INodeNo, reply: ReplyStatfs) {
        let found = self.enter().and_then(|state| {
            let stats = statvfs(&state.files.real_path(ROOT)?)?;
            Ok((stats, state.rules.is_full()))
        });
        match found {
            Ok((stats, is_full)) => {
                let free = |blocks: u64| if is_full { 0 } else { blocks };
                reply.statfs(
                    stats.blocks(),
                    free(stats.blocks_free()),
                    free(stats.blocks_available()),
                    stats.files(),
                    free(stats.files_free()),
                    stats.block_size() as u32,
                    stats.name_max() as u32,
                    stats.fragment_size() as u32,
                );
            }
            Err(error) => reply.error(fuse_errno(error)),
        }
    }

    fn fallocate(
        &self,
        _: &Request,
        ino: INodeNo,
        _: FileHandle,
        offset: u64,
        length: u64,
        mode: FallocateFlags,
        reply: ReplyEmpty,
    ) {
        let mode = mode.bits();
        // Allocation takes space even if the size does not change.
        let grows = |_: &Files| Ok(mode & libc::FALLOC_FL_PUNCH_HOLE == 0);
        let done = self.write_to(Truncate, ino.0, grows, |files| {
            files.allocate(ino.0, offset, length, mode)
        });
        reply_empty(done, reply);
    }
}
