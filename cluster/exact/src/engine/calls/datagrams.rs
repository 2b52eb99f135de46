//! Sends and receives UDP's datagrams, with their control messages.

use libc::IPPROTO_IP;
use nix::errno::Errno;
use nix::poll::PollFlags;

use super::sockets::read_address;
use super::transfers::Transfer;
use super::{Call, Handled};
use crate::engine::World;
use crate::engine::net::options::{Name, Options, TIME_TO_LIVE, UDP_SEGMENT};
use crate::engine::net::{Datagram, SocketId};

const DATAGRAM_BYTES_MAX: usize = 65_507;
/// The size of a `cmsghdr`, and its alignment.
const HEADER_BYTES: usize = 16;
const ALIGNMENT: usize = 8;

impl World {
    pub(super) fn receive_datagram(
        &mut self,
        call: &Call,
        socket: SocketId,
        transfer: &Transfer,
    ) -> Handled {
        let copy = self.copy(call, call.int(0))?;
        self.net.take_error(socket, &copy).map_or(Ok(()), Err)?;
        match self
            .net
            .take_datagram(socket, &copy, transfer.flags & libc::MSG_PEEK != 0)
        {
            Some(datagram) => {
                transfer.deliver(&datagram, &controls(&datagram, self.net.options(socket)?))
            }
            None if self.net.is_read_shut(socket) && self.may_block(call, transfer.flags)? => {
                transfer.end_without_sender(0)
            }
            None => self.block(call, PollFlags::POLLIN, transfer.flags),
        }
    }

    pub(super) fn send_datagram(
        &mut self,
        call: &Call,
        socket: SocketId,
        transfer: &Transfer,
    ) -> Handled {
        let to = (transfer.address != 0).then(|| read_address(call.thread, transfer.address));
        let to = to
            .transpose()?
            .or(self.net.addresses(socket).1)
            .ok_or(Errno::EDESTADDRREQ)?;
        if to.ip().is_multicast() || to.ip().octets()[3] == u8::MAX {
            return self.gap(call, "a datagram to several hosts".to_owned());
        }
        let mut segment_bytes = self.net.options(socket)?.get(UDP_SEGMENT) as u16;
        let mut rest = &*transfer.controls()?;
        while let Some(control) = next_control(&mut rest) {
            match control {
                (UDP_SEGMENT, [low, high]) => segment_bytes = u16::from_ne_bytes([*low, *high]),
                // A host has one address, and there are no routers.
                ((IPPROTO_IP, libc::IP_PKTINFO | libc::IP_TOS | libc::IP_TTL), _) => {}
                ((level, name), _) => {
                    return self.gap(call, format!("the control message {name} of level {level}"));
                }
            }
        }
        let (bytes, copy) = (
            transfer.gather(0, usize::MAX)?,
            self.copy(call, call.int(0))?,
        );
        if bytes.len() > DATAGRAM_BYTES_MAX {
            return Err(Errno::EMSGSIZE);
        }
        self.net.take_error(socket, &copy).map_or(Ok(()), Err)?;
        self.journal.add_bytes(&bytes);
        let segments = match segment_bytes {
            1.. if !bytes.is_empty() => bytes.chunks(segment_bytes.into()).collect(),
            _ => vec![&*bytes],
        };
        for segment in segments {
            self.net
                .send_datagram(socket, to, segment.to_vec(), self.now_ns)?;
        }
        transfer.end(bytes.len())
    }
}

/// Splits off a control message, and returns its name and data.
fn next_control<'a>(rest: &mut &'a [u8]) -> Option<(Name, &'a [u8])> {
    let length = usize::from_ne_bytes(*rest.first_chunk()?);
    let (header, data) = rest.get(..length)?.split_at_checked(HEADER_BYTES)?;
    let [_, _, level, name] = *header.as_chunks().0.first_chunk()?;
    *rest = rest
        .get(length.next_multiple_of(ALIGNMENT)..)
        .unwrap_or_default();
    Some(((i32::from_ne_bytes(level), i32::from_ne_bytes(name)), data))
}

/// Returns the control messages that the options ask for.
fn controls(datagram: &Datagram, options: &Options) -> Vec<Vec<u8>> {
    let interface: i32 = if datagram.to.is_loopback() { 1 } else { 2 };
    let mut arrival = [
        interface.to_ne_bytes(),
        datagram.to.octets(),
        datagram.to.octets(),
    ];
    if !datagram.has_route {
        arrival[..2].fill([0; 4]);
    }
    let all: [(i32, i32, &[u8]); 3] = [
        (libc::IP_PKTINFO, libc::IP_PKTINFO, arrival.as_flattened()),
        (libc::IP_RECVTTL, libc::IP_TTL, &TIME_TO_LIVE.to_ne_bytes()),
        (libc::IP_RECVTOS, libc::IP_TOS, &[0]),
    ];
    let asked = all
        .into_iter()
        .filter(|(option, ..)| options.is_on((IPPROTO_IP, *option)));
    Vec::from_iter(asked.map(|(_, name, data)| {
        let length = HEADER_BYTES + data.len();
        let mut message = [
            &length.to_ne_bytes()[..],
            &IPPROTO_IP.to_ne_bytes(),
            &name.to_ne_bytes(),
            data,
        ]
        .concat();
        message.resize(length.next_multiple_of(ALIGNMENT), 0);
        message
    }))
}
