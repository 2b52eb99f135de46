//! What a program's descriptors are, and whether a call on one would block.

use std::collections::BTreeMap;
use std::fs;
use std::os::fd::{AsFd, OwnedFd};
use std::rc::Rc;
use std::sync::LazyLock;

use nix::errno::Errno;
use nix::fcntl::{FcntlArg, OFlag, fcntl};
use nix::poll::{PollFd, PollFlags, PollTimeout, poll};
use syscalls::Sysno;

use super::time::Timeout;
use super::{Call, Handled, Outcome, signals};
use crate::engine::World;
use crate::engine::kernel::Tracee;
use crate::engine::net::SocketId;
use crate::engine::threads::On;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Kind {
    /// It never blocks. The supervisor must not touch it, since a FUSE disk would have to answer.
    File,
    /// A file of `/proc`. The kernel repeats some writes to those until a lock is free.
    Setting,
    Random,
    /// The supervisor's own output, which the command reads in real time.
    Outside,
    /// The device through which a FUSE disk is served.
    Fuse,
    /// A signalfd(2), which only its own process can poll.
    Signals,
    /// TCP or UDP.
    Socket(SocketId),
    /// Whatever else the kernel can poll: a pipe, a Unix socket, an `epoll`, an eventfd.
    Other,
}

pub(crate) struct Descriptor {
    kind: Kind,
    /// The supervisor's copy, once it has needed one.
    copy: Option<Rc<OwnedFd>>,
    /// What `/proc` called it at first.
    pub link: String,
    /// The entries of a folder that the kernel has listed and the program has not got, by name.
    pub entries: BTreeMap<Vec<u8>, Vec<u8>>,
}

impl World {
    /// Returns the kind of the descriptor in this argument.
    pub(super) fn descriptor(&mut self, call: &Call, index: usize) -> nix::Result<Kind> {
        Ok(self.look_up(call, call.int(index))?.kind)
    }

    pub(super) fn kind(&mut self, call: &Call, fd: i32) -> nix::Result<Kind> {
        Ok(self.look_up(call, fd)?.kind)
    }

    pub(super) fn look_up(&mut self, call: &Call, fd: i32) -> nix::Result<&mut Descriptor> {
        if !self.process(call.process).descriptors.contains_key(&fd) {
            let link = call.thread.link(&format!("fd/{fd}"));
            let descriptor = Descriptor {
                kind: self.classify(&link)?,
                copy: None,
                link,
                entries: BTreeMap::new(),
            };
            self.process(call.process)
                .descriptors
                .insert(fd, descriptor);
        }
        (self.process(call.process).descriptors.get_mut(&fd)).ok_or(Errno::EBADF)
    }

    fn classify(&self, link: &str) -> nix::Result<Kind> {
        static OUTSIDE: LazyLock<[String; 2]> = LazyLock::new(|| {
            let link = |fd| fs::read_link(format!("/proc/self/fd/{fd}")).unwrap_or_default();
            [1, 2].map(|fd| link(fd).to_string_lossy().into_owned())
        });
        Ok(match link {
            "" => return Err(Errno::EBADF),
            "/dev/urandom" | "/dev/random" => Kind::Random,
            "/dev/fuse" => Kind::Fuse,
            "anon_inode:[signalfd]" => Kind::Signals,
            _ if link.starts_with("/proc/") => Kind::Setting,
            _ if link.starts_with('/') => Kind::File,
            _ if OUTSIDE.iter().any(|it| it == link) => Kind::Outside,
            _ => self.net.find(link).map_or(Kind::Other, Kind::Socket),
        })
    }

    /// Returns the supervisor's copy of a descriptor that is no file.
    pub(super) fn copy(&mut self, call: &Call, fd: i32) -> nix::Result<Rc<OwnedFd>> {
        if let Some(copy) = &self.look_up(call, fd)?.copy {
            return Ok(Rc::clone(copy));
        }
        let copy = Rc::new(Tracee::borrow(&self.process(call.process).pidfd, fd)?);
        self.look_up(call, fd)?.copy = Some(Rc::clone(&copy));
        Ok(copy)
    }

    /// Lets go of the descriptors that a call is about to close, or they would stay open.
    pub(super) fn close(&mut self, call: &Call) -> Handled {
        let [first, second] = [0, 1].map(|it| i64::from(call.args[it] as u32));
        let closed = match Sysno::new(call.number as usize) {
            Some(Sysno::close) => first..=first,
            Some(Sysno::close_range)
                if call.args[2] & u64::from(libc::CLOSE_RANGE_CLOEXEC) == 0 =>
            {
                first..=second
            }
            Some(Sysno::dup2 | Sysno::dup3) if first != second => second..=second,
            _ => return Ok(Outcome::Run),
        };
        let is_closed = |fd: i32| closed.contains(&fd.into());
        self.timers
            .forget(call.process, |it| it.descriptor().is_some_and(is_closed));
        let descriptors = &mut self.process(call.process).descriptors;
        for (_, closed) in Vec::from_iter(descriptors.extract_if(.., |fd, _| is_closed(*fd))) {
            if let Kind::Socket(socket) = closed.kind {
                self.net.expect_close(Some(socket));
            }
        }
        Ok(Outcome::Run)
    }

    /// Returns the timeouts of a call's first argument.
    pub(super) fn timeouts(&mut self, call: &Call) -> nix::Result<[Timeout; 2]> {
        let link = self.look_up(call, call.int(0))?.link.clone();
        Ok(*self
            .socket_timeouts
            .get(&link)
            .unwrap_or(&[Timeout::Never; 2]))
    }

    pub(super) fn set_timeouts(
        &mut self,
        call: &Call,
        fd: i32,
        timeouts: [Timeout; 2],
    ) -> nix::Result<()> {
        let link = self.look_up(call, fd)?.link.clone();
        match timeouts {
            [Timeout::Never, Timeout::Never] => self.socket_timeouts.remove(&link),
            _ => self.socket_timeouts.insert(link, timeouts),
        };
        Ok(())
    }

    /// Returns whether a call on its first argument may block.
    pub(super) fn may_block(&mut self, call: &Call, flags: i32) -> nix::Result<bool> {
        let status = fcntl(&*self.copy(call, call.int(0))?, FcntlArg::F_GETFL)?;
        Ok(flags & libc::MSG_DONTWAIT == 0 && status & OFlag::O_NONBLOCK.bits() == 0)
    }

    /// Lets the kernel make a call on its first argument as soon as that would not block.
    pub(super) fn run_when(&mut self, call: &Call, events: PollFlags, flags: i32) -> Handled {
        if !self.may_block(call, flags)? || is_ready(&[(self.copy(call, call.int(0))?, events)]) {
            return Ok(Outcome::Run);
        }
        self.block(call, events, flags)
    }

    /// Ends a call that cannot go on now, or makes it wait for its first argument.
    pub(super) fn block(&mut self, call: &Call, events: PollFlags, flags: i32) -> Handled {
        let timeout = self.timeouts(call)?[usize::from(events == PollFlags::POLLOUT)];
        if !self.may_block(call, flags)? || self.has_expired(call, timeout) {
            return Err(Errno::EAGAIN);
        }
        if self.is_interrupted(call, None) {
            return match timeout {
                Timeout::Never => signals::restart(),
                _ => Err(Errno::EINTR),
            };
        }
        let watched = vec![(self.copy(call, call.int(0))?, events)];
        self.wait_for(call, On::Descriptors(watched), timeout)
    }

    /// Returns whether a thread's latest call may wait for the command outside.
    pub(in crate::engine) fn writes_outside(&mut self, id: Tracee) -> bool {
        let call = self.thread(id).call;
        call.is(Sysno::write) && self.descriptor(&call, 0) == Ok(Kind::Outside)
    }
}

pub(super) fn is_ready(watched: &[(Rc<OwnedFd>, PollFlags)]) -> bool {
    let polled = watched
        .iter()
        .map(|(fd, events)| PollFd::new(fd.as_fd(), *events));
    let mut polled = Vec::from_iter(polled);
    loop {
        match poll(&mut polled, PollTimeout::ZERO) {
            Err(Errno::EINTR) => {}
            count => return count != Ok(0),
        }
    }
}
