//! Reads and writes, in all their forms.

use std::net::SocketAddrV4;

use nix::errno::Errno;
use nix::fcntl::{FcntlArg, OFlag, fcntl};
use nix::poll::PollFlags;
use syscalls::Sysno;

use super::descriptors::Kind;
use super::sockets::{read_address, write_address};
use super::{Call, DONE, Handled, Outcome};
use crate::engine::World;
use crate::engine::kernel::Tracee;
use crate::engine::net::SocketId;
use crate::engine::threads::State;

/// The supervisor takes at most so much of a write at once.
const PART_BYTES_MAX: usize = 1 << 20;

/// A pipe that is writable takes this much without blocking.
const PIPE_ROOM_BYTES: usize = libc::PIPE_BUF;

/// The interval at which `MSG_WAITALL` looks for more.
const WAIT_ALL_NS: u64 = 200_000;

/// The offsets of fields in a `mmsghdr`.
const NAME_LENGTH: u64 = 8;
const CONTROL_LENGTH: u64 = 40;
const FLAGS: u64 = 48;
const MESSAGE_LENGTH: u64 = 56;

/// The arguments of a read or a write. Of several messages, it has the first.
struct Transfer {
    thread: Tracee,
    buffers: Vec<(u64, usize)>,
    flags: i32,
    /// Points to the peer's address, or is 0.
    address: u64,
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
            Some(Sysno::read | Sysno::write) => {}
            Some(Sysno::readv | Sysno::writev) => it.buffers = list(pointer, length)?,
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
    fn gather(&self, mut skip: usize, limit: usize) -> nix::Result<Vec<u8>> {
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

    /// Hands a datagram over, as much of it as fits.
    fn deliver(&self, from: SocketAddrV4, datagram: &[u8]) -> Handled {
        let mut rest = datagram;
        for (address, length) in &self.buffers {
            let part = rest
                .split_off(..rest.len().min(*length))
                .unwrap_or_default();
            self.thread.write(*address, part)?;
        }
        write_address(self.thread, self.address, self.address_length, from)?;
        if self.header != 0 {
            let flags = if rest.is_empty() { 0 } else { libc::MSG_TRUNC };
            self.thread.write_words(self.header + CONTROL_LENGTH, [0])?;
            self.thread
                .write(self.header + FLAGS, &flags.to_ne_bytes())?;
        }
        let tells_all = self.flags & libc::MSG_TRUNC != 0;
        self.end(datagram.len() - if tells_all { 0 } else { rest.len() })
    }

    fn end(&self, bytes: usize) -> Handled {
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
            Kind::Socket(socket) if self.net.is_udp(socket) => {
                let (copy, peeks) = (
                    self.copy(call, call.int(0))?,
                    transfer.flags & libc::MSG_PEEK,
                );
                match self.net.take_datagram(socket, &copy, peeks != 0) {
                    Some((from, datagram)) => transfer.deliver(from, &datagram),
                    None => self.block(call, PollFlags::POLLIN, transfer.flags),
                }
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

    /// What has arrived waits in the kernel, in the Unix socket that stands for the connection.
    fn receive_stream(&mut self, call: &Call, socket: SocketId, transfer: &Transfer) -> Handled {
        let unread = Tracee::unread(&*self.copy(call, call.int(0))?);
        let wants_more = transfer.flags & libc::MSG_WAITALL != 0 && unread < transfer.length();
        if unread == 0 || wants_more && self.may_block(call, transfer.flags)? {
            match (self.net.may_receive(socket, unread == 0)?, unread) {
                (false, 0) => return DONE,
                (false, _) => {}
                (true, 0) if transfer.length() == 0 => return DONE,
                (true, 0) => return self.block(call, PollFlags::POLLIN, transfer.flags),
                (true, _) => return self.retry_after(WAIT_ALL_NS),
            }
        }
        if transfer.address == 0 || !call.is(Sysno::recvfrom) {
            return Ok(Outcome::Run);
        }
        // TCP tells no sender.
        call.thread.write(transfer.address_length, &[0; 4])?;
        call.with(4, 0)
            .then(|_, _, result| Ok(Outcome::Return(result)))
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
            Kind::Socket(socket) if self.net.is_udp(socket) => {
                let to =
                    (transfer.address != 0).then(|| read_address(call.thread, transfer.address));
                let datagram = transfer.gather(0, usize::MAX)?;
                self.journal.add_bytes(&datagram);
                self.net
                    .send_datagram(socket, to.transpose()?, datagram, self.now_ns)?;
                return transfer.end(transfer.length());
            }
            Kind::Socket(socket) => {
                let copy = self.copy(call, call.int(0))?;
                return self.send_in_parts(call, &transfer, |world, written| {
                    let bytes = transfer.gather(written, world.net.room(socket)?)?;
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
