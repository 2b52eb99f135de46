//! Reads and writes, in all their forms.

use std::os::fd::AsRawFd;

use nix::errno::Errno;
use nix::fcntl::{FcntlArg, OFlag, fcntl};
use nix::poll::PollFlags;
use nix::sys::socket::{MsgFlags, recv};
use syscalls::Sysno;

use super::descriptors::Kind;
use super::sockets::{read_address, write_address};
use super::{Call, Handled, Outcome};
use crate::debugger::{Sink, Writes, Written};
use crate::engine::World;
use crate::engine::kernel::Tracee;
use crate::engine::net::{Datagram, SocketId};
use crate::engine::threads::{Stage, State};

/// The supervisor takes at most so much of a write at once.
const PART_BYTES_MAX: usize = 1 << 20;

/// A pipe that is writable takes this much without blocking.
const PIPE_ROOM_BYTES: usize = libc::PIPE_BUF;

const EMULATED_FLAGS: i32 = libc::MSG_DONTWAIT
    | libc::MSG_NOSIGNAL
    | libc::MSG_PEEK
    | libc::MSG_WAITALL
    | libc::MSG_WAITFORONE;
const HARMLESS_FLAGS: i32 = libc::MSG_CMSG_CLOEXEC
    | libc::MSG_CONFIRM
    | libc::MSG_DONTROUTE
    | libc::MSG_EOR
    | libc::MSG_ZEROCOPY;

/// The interval at which `MSG_WAITALL` with `MSG_PEEK` looks for more.
const WAIT_ALL_NS: u64 = 200_000;

/// The offsets of fields in a `mmsghdr`.
const NAME_LENGTH: u64 = 8;
const CONTROL: u64 = 32;
const FLAGS: u64 = 48;
const MESSAGE_LENGTH: u64 = 56;

/// The arguments of a read or a write. Of several messages, it has the first.
pub(super) struct Transfer {
    thread: Tracee,
    buffers: Vec<(u64, usize)>,
    pub flags: i32,
    /// Points to the peer's address, or is 0.
    pub address: u64,
    /// For a read, this points to the address's length.
    address_length: u64,
    /// Points to the `msghdr`, or is 0.
    header: u64,
    is_batch: bool,
}

impl Transfer {
    fn of(call: &Call) -> nix::Result<Self> {
        let (thread, [_, pointer, length, _, address, address_length]) = (call.thread, call.args);
        let list = |at: u64, count: u64| {
            let entries = thread.read(at, 16 * count.min(libc::UIO_MAXIOV as u64) as usize)?;
            let words = Vec::from_iter(
                entries
                    .as_chunks()
                    .0
                    .iter()
                    .copied()
                    .map(u64::from_ne_bytes),
            );
            nix::Result::Ok(words.chunks(2).map(|it| (it[0], it[1] as usize)).collect())
        };
        let mut it = Transfer {
            thread,
            buffers: vec![(pointer, length as usize)],
            flags: 0,
            address: 0,
            address_length: 0,
            header: 0,
            is_batch: call.is(Sysno::recvmmsg) || call.is(Sysno::sendmmsg),
        };
        match Sysno::new(call.number as usize) {
            Some(Sysno::read | Sysno::write | Sysno::pwrite64) => {}
            Some(Sysno::readv | Sysno::writev | Sysno::pwritev | Sysno::pwritev2) => {
                it.buffers = list(pointer, length)?
            }
            Some(Sysno::recvfrom | Sysno::sendto) => {
                (it.flags, it.address, it.address_length) = (call.int(3), address, address_length);
            }
            _ => {
                let [address, _, buffers, count] = thread.read_words(pointer)?;
                (it.buffers, it.flags) = (
                    list(buffers, count)?,
                    call.int(2 + usize::from(it.is_batch)),
                );
                (it.address, it.address_length) = (address, pointer + NAME_LENGTH);
                it.header = pointer;
            }
        }
        Ok(it)
    }

    fn length(&self) -> usize {
        (self.buffers.iter()).fold(0, |sum, (_, length)| sum.saturating_add(*length))
    }

    /// Reads at most `limit` bytes, after the first `skip`.
    pub(crate) fn gather(&self, mut skip: usize, limit: usize) -> nix::Result<Vec<u8>> {
        let mut bytes = Vec::new();
        for (address, length) in &self.buffers {
            let (begin, had) = (skip.min(*length), bytes.len());
            skip -= begin;
            bytes.resize(
                had + (length - begin).min(limit.min(PART_BYTES_MAX) - had),
                0,
            );
            if bytes.len() > had {
                self.thread
                    .read_into(address + begin as u64, &mut bytes[had..])?;
            }
        }
        Ok(bytes)
    }

    /// Writes bytes after the first `skip`. Returns how many found room.
    fn scatter(&self, mut skip: usize, bytes: &[u8]) -> nix::Result<usize> {
        let mut rest = bytes;
        for (address, length) in &self.buffers {
            let begin = skip.min(*length);
            skip -= begin;
            let part = rest.split_off(..rest.len().min(length - begin));
            self.thread
                .write(address + begin as u64, part.unwrap_or_default())?;
        }
        Ok(bytes.len() - rest.len())
    }

    /// Returns the control messages of a write.
    pub(crate) fn controls(&self) -> nix::Result<Vec<u8>> {
        if self.header == 0 {
            return Ok(Vec::new());
        }
        let [at, length] = self.thread.read_words(self.header + CONTROL)?;
        self.thread.read(at, (length as usize).min(PART_BYTES_MAX))
    }

    /// Hands a datagram and its control messages over, as much of them as fits.
    pub(crate) fn deliver(&self, datagram: &Datagram, controls: &[Vec<u8>]) -> Handled {
        let (taken, length) = (self.scatter(0, &datagram.bytes)?, datagram.bytes.len());
        write_address(
            self.thread,
            self.address,
            self.address_length,
            datagram.from,
        )?;
        self.tell(if taken < length { libc::MSG_TRUNC } else { 0 }, controls)?;
        self.end(if self.flags & libc::MSG_TRUNC != 0 {
            length
        } else {
            taken
        })
    }

    /// Writes the flags and control messages of a read, if it has a header.
    fn tell(&self, mut flags: i32, controls: &[Vec<u8>]) -> nix::Result<()> {
        if self.header == 0 {
            return Ok(());
        }
        let ([at, room], mut told) = (self.thread.read_words(self.header + CONTROL)?, Vec::new());
        for control in controls {
            match told.len() + control.len() <= room as usize {
                true => told.extend(control),
                false => flags |= libc::MSG_CTRUNC,
            }
        }
        self.thread.write(at, &told)?;
        self.thread
            .write_words(self.header + CONTROL, [at, told.len() as u64])?;
        self.thread.write(self.header + FLAGS, &flags.to_ne_bytes())
    }

    /// Ends a read from TCP, which tells no sender.
    pub(crate) fn end_without_sender(&self, bytes: usize) -> Handled {
        if self.address != 0 {
            self.thread.write(self.address_length, &[0; 4])?;
        }
        self.tell(0, &[])?;
        self.end(bytes)
    }

    pub(crate) fn end(&self, bytes: usize) -> Handled {
        if self.is_batch {
            self.thread
                .write(self.header + MESSAGE_LENGTH, &(bytes as u32).to_ne_bytes())?;
        }
        Ok(Outcome::Return(if self.is_batch {
            1
        } else {
            bytes as i64
        }))
    }
}

impl World {
    pub(super) fn receive(&mut self, call: &Call) -> Handled {
        let kind = self.descriptor(call, 0)?;
        if matches!(kind, Kind::File | Kind::Setting | Kind::Outside) {
            return Ok(Outcome::Run);
        }
        let transfer = Transfer::of(call)?;
        match kind {
            Kind::Random => {
                for (address, length) in &transfer.buffers {
                    self.fill_randomly(call.thread, *address, *length)?;
                }
                transfer.end(transfer.length())
            }
            Kind::Signals => self.read_signals(call),
            Kind::Socket(socket) if self.has_odd_flags(socket, &transfer) => {
                self.refuse_flags(call, &transfer)
            }
            Kind::Socket(socket) if self.net.is_udp(socket) => {
                self.receive_datagram(call, socket, &transfer)
            }
            Kind::Socket(socket) => self.receive_stream(call, socket, &transfer),
            _ => {
                let outcome = self.run_when(call, PollFlags::POLLIN, transfer.flags);
                self.has_disks |= kind == Kind::Fuse;
                let serves = kind == Kind::Fuse && matches!(outcome, Ok(Outcome::Wait(..)));
                if serves && !self.servants.contains(&call.thread) {
                    self.servants.push(call.thread);
                }
                outcome
            }
        }
    }

    fn has_odd_flags(&self, socket: SocketId, transfer: &Transfer) -> bool {
        let own = if self.net.is_udp(socket) {
            libc::MSG_TRUNC
        } else {
            libc::MSG_MORE
        };
        transfer.flags & !(EMULATED_FLAGS | HARMLESS_FLAGS | own) != 0
    }

    fn refuse_flags(&mut self, call: &Call, transfer: &Transfer) -> Handled {
        match transfer.flags & !(EMULATED_FLAGS | HARMLESS_FLAGS) {
            // That queue is always empty.
            libc::MSG_ERRQUEUE => Err(Errno::EAGAIN),
            libc::MSG_FASTOPEN => self.refuse("MSG_FASTOPEN".to_owned(), Errno::EOPNOTSUPP),
            flags => self.gap(call, format!("{} with the flags {flags:#x}", call.name())),
        }
    }

    /// What has arrived waits in the kernel, in the Unix socket that stands for the connection. That
    /// holds less than a read may wait for, so the supervisor then moves it in parts.
    fn receive_stream(&mut self, call: &Call, socket: SocketId, transfer: &Transfer) -> Handled {
        let (copy, peeks) = (
            self.copy(call, call.int(0))?,
            transfer.flags & libc::MSG_PEEK != 0,
        );
        let mut taken = self.thread(call.thread).progress.written;
        let length = Tracee::unread(&copy).min(transfer.length() - taken);
        let is_plain =
            transfer.flags & libc::MSG_WAITALL == 0 && transfer.address == 0 && !transfer.is_batch;
        if length > 0 && is_plain {
            return Ok(Outcome::Run);
        }
        if length > 0 {
            let mut bytes = vec![0; length];
            let flags =
                MsgFlags::from_bits_retain(transfer.flags & libc::MSG_PEEK | libc::MSG_DONTWAIT);
            let length = recv(copy.as_raw_fd(), &mut bytes, flags)?;
            taken += transfer.scatter(taken, &bytes[..length])?;
        }
        let is_content = taken > 0
            && (transfer.flags & libc::MSG_WAITALL == 0
                || !self.may_block(call, transfer.flags)?);
        if is_content
            || taken == transfer.length()
            || !self.net.may_receive(socket, &copy, taken == 0)?
        {
            return transfer.end_without_sender(taken);
        }
        if peeks && taken > 0 {
            return self.retry_after(WAIT_ALL_NS);
        }
        self.thread(call.thread).progress.written = taken;
        match self.block(call, PollFlags::POLLIN, transfer.flags) {
            Err(_) | Ok(Outcome::Instead(..)) if taken > 0 => transfer.end_without_sender(taken),
            outcome => outcome,
        }
    }

    /// Returns the write of this kind before which a thread stands, if it does.
    pub(in crate::engine) fn next_write(&mut self, id: Tracee, wanted: Writes) -> Option<Written> {
        let thread = self.thread(id);
        let (call, progress) = (thread.call, &thread.progress);
        let writes = [
            Sysno::write,
            Sysno::writev,
            Sysno::sendto,
            Sysno::sendmsg,
            Sysno::sendmmsg,
        ];
        if !matches!(progress.stage, Stage::Before)
            || progress.written > 0
            || !writes.iter().any(|name| call.is(*name))
        {
            return None;
        }
        let (descriptor, transfer) = (call.int(0), Transfer::of(&call).ok()?);
        let sink = match (self.descriptor(&call, 0).ok()?, wanted) {
            (Kind::Socket(socket), Writes::ToSockets) => {
                let (local, peer) = self.net.addresses(socket);
                Sink::Socket {
                    local,
                    peer: read_address(id, transfer.address).ok().or(peer)?,
                }
            }
            (kind, Writes::ToFiles)
                if call.process != self.first
                    && (kind == Kind::File || descriptor <= libc::STDERR_FILENO) =>
            {
                Sink::File(self.look_up(&call, descriptor).ok()?.link.clone().into())
            }
            _ => return None,
        };
        let text = String::from_utf8_lossy(&transfer.gather(0, usize::MAX).ok()?).into_owned();
        Some(Written {
            descriptor,
            sink,
            text,
        })
    }

    /// The first program only stores what its disks are given, at real times.
    pub(super) fn write_at(&mut self, call: &Call) -> Handled {
        if call.process != self.first {
            self.journal.add_bytes(&call.args[3].to_ne_bytes());
            self.journal
                .add_bytes(&Transfer::of(call)?.gather(0, usize::MAX)?);
        }
        Ok(Outcome::Run)
    }

    pub(super) fn send(&mut self, call: &Call) -> Handled {
        let kind = self.descriptor(call, 0)?;
        if matches!(kind, Kind::Fuse | Kind::Setting) {
            // It may answer a request that a disk has held.
            self.is_unsettled |=
                (self.threads.values()).any(|it| matches!(it.state, State::InKernel));
            return Ok(Outcome::Run);
        }
        let transfer = Transfer::of(call)?;
        let outcome = match kind {
            Kind::Socket(socket) if self.has_odd_flags(socket, &transfer) => {
                return self.refuse_flags(call, &transfer);
            }
            Kind::Socket(socket) if self.net.is_udp(socket) => {
                return self.send_datagram(call, socket, &transfer);
            }
            Kind::Socket(socket) => {
                let copy = self.copy(call, call.int(0))?;
                return self.send_in_parts(call, &transfer, |world, written| {
                    let bytes = transfer.gather(written, world.net.room(socket, &copy)?)?;
                    world.net.write(socket, &copy, &bytes, world.now_ns);
                    Ok(bytes)
                });
            }
            Kind::Other
                if transfer.length() > PIPE_ROOM_BYTES
                    && transfer.header | transfer.address == 0
                    && self.may_block(call, transfer.flags)? =>
            {
                let copy = self.copy(call, call.int(0))?;
                return self.send_in_parts(call, &transfer, |_, written| {
                    let mut bytes = transfer.gather(written, usize::MAX)?;
                    let flags = OFlag::from_bits_retain(fcntl(&*copy, FcntlArg::F_GETFL)?);
                    fcntl(&*copy, FcntlArg::F_SETFL(flags | OFlag::O_NONBLOCK))?;
                    let taken = nix::unistd::write(&*copy, &bytes);
                    fcntl(&*copy, FcntlArg::F_SETFL(flags))?;
                    bytes.truncate(if taken == Err(Errno::EAGAIN) {
                        0
                    } else {
                        taken?
                    });
                    Ok(bytes)
                });
            }
            Kind::Other => self.run_when(call, PollFlags::POLLOUT, transfer.flags)?,
            _ => Outcome::Run,
        };
        // The first program talks to the kernel of real things, such as the indexes of interfaces.
        let is_content = call.process != self.first || kind == Kind::File;
        if matches!(outcome, Outcome::Run) && is_content && !self.is_serving {
            self.journal.add_bytes(&transfer.gather(0, usize::MAX)?);
        }
        Ok(outcome)
    }

    /// Makes a write that may have to wait for room. `write` goes on after so many bytes, and
    /// returns those that found room.
    fn send_in_parts(
        &mut self,
        call: &Call,
        transfer: &Transfer,
        write: impl Fn(&mut World, usize) -> nix::Result<Vec<u8>>,
    ) -> Handled {
        let mut written = self.thread(call.thread).progress.written;
        let outcome = write(self, written).and_then(|bytes| {
            self.journal.add_bytes(&bytes);
            written += bytes.len();
            self.thread(call.thread).progress.written = written;
            match written == transfer.length() {
                true => transfer.end(written),
                false => self.block(call, PollFlags::POLLOUT, transfer.flags),
            }
        });
        match outcome {
            Err(_) | Ok(Outcome::Instead(..)) if written > 0 => transfer.end(written),
            Err(Errno::EPIPE) if transfer.flags & libc::MSG_NOSIGNAL == 0 => {
                call.thread.send(call.process, libc::SIGPIPE);
                outcome
            }
            _ => outcome,
        }
    }
}
