//! The calls that tune and query a socket: its options, and `ioctl`.

use std::net::Ipv4Addr;

use libc::{IPPROTO_TCP, IPPROTO_UDP, SOL_SOCKET};
use nix::errno::Errno;

use super::sockets::write_sized;
use super::time::{Timeout, Unit};
use super::{Call, DONE, Handled, Outcome};
use crate::engine::World;
use crate::engine::net::SocketId;
use crate::engine::net::options::{Name, Support, support};

/// The requests that the filter lets pass. They are frequent, and the same for all sockets.
pub(super) const FREE_REQUESTS: [i32; 3] = [
    libc::FIONBIO as i32,
    libc::FIOCLEX as i32,
    libc::TCGETS as i32,
];

const FIONREAD: i32 = libc::FIONREAD as i32;
const SIOCOUTQ: i32 = libc::TIOCOUTQ as i32;
const SIOCGIFADDR: i32 = libc::SIOCGIFADDR as i32;
const SIOCGIFDSTADDR: i32 = libc::SIOCGIFDSTADDR as i32;
const SIOCGIFBRDADDR: i32 = libc::SIOCGIFBRDADDR as i32;
const SIOCGIFNETMASK: i32 = libc::SIOCGIFNETMASK as i32;
const SIOCGIFINDEX: u64 = 0x8933;
const SIOCOUTQNSD: i32 = 0x894b;

/// Returns the place of a timeout's option in [`World::socket_timeouts`].
fn timeout_place(name: Name) -> Option<usize> {
    [libc::SO_RCVTIMEO, libc::SO_SNDTIMEO]
        .iter()
        .position(|timeout| name == (SOL_SOCKET, *timeout))
}

fn describe((level, name): Name) -> String {
    match (level, name) {
        (libc::IPPROTO_IP, libc::IP_ADD_MEMBERSHIP) => "multicast".to_owned(),
        (IPPROTO_TCP, libc::TCP_INFO) => "TCP_INFO".to_owned(),
        _ => format!("the socket option {name} of level {level}"),
    }
}

fn is_in_range(name: Name, value: i32) -> bool {
    match name {
        (IPPROTO_TCP, libc::TCP_KEEPIDLE | libc::TCP_KEEPINTVL) => (1..=32_767).contains(&value),
        (IPPROTO_TCP, libc::TCP_KEEPCNT | libc::TCP_SYNCNT) => (1..=127).contains(&value),
        (IPPROTO_TCP, libc::TCP_USER_TIMEOUT) => value >= 0,
        _ => true,
    }
}

impl World {
    pub(super) fn set_option(&mut self, call: &Call) -> Handled {
        let name = (call.int(1), call.int(2));
        if let Some(place) = timeout_place(name) {
            let mut timeouts = self.timeouts(call)?;
            timeouts[place] = match Unit::Us.timeout(call, 3, None)? {
                Timeout::After(0) => Timeout::Never,
                other => other,
            };
            self.set_timeouts(call, call.int(0), timeouts)?;
            return Ok(Outcome::Run);
        }
        let Some(socket) = self.socket_of(call)? else {
            return Ok(Outcome::Run);
        };
        // The options of IP may be a single byte.
        let mut words = [[0; 4]; 2];
        let given = &mut words.as_flattened_mut()[..call.int(4).clamp(0, 8) as usize];
        call.thread.read_into(call.args[3], given)?;
        let [value, linger_s] = words.map(i32::from_ne_bytes);
        let value = match support(name) {
            _ if self.is_of_other_protocol(socket, name) => return Err(Errno::ENOPROTOOPT),
            _ if !is_in_range(name, value) => return Err(Errno::EINVAL),
            // Linux reports twice the size, with its own overhead.
            _ if matches!(name, (SOL_SOCKET, libc::SO_RCVBUF | libc::SO_SNDBUF)) => {
                value.saturating_mul(2)
            }
            Support::Flag => (value != 0).into(),
            Support::Number(_) => value,
            Support::Only(usual) if value == usual => value,
            Support::Refused => return self.refuse(describe(name), Errno::ENOPROTOOPT),
            Support::Only(_) | Support::Gap => return self.gap(call, describe(name)),
        };
        let options = self.net.options(socket)?;
        options.values.insert(name, value);
        if name == (SOL_SOCKET, libc::SO_LINGER) && value != 0 {
            options.linger_s = linger_s;
        }
        self.net.apply_options(socket, self.now_ns);
        DONE
    }

    pub(super) fn get_option(&mut self, call: &Call) -> Handled {
        let Some(socket) = self.socket_of(call)? else {
            return Ok(Outcome::Run);
        };
        let tell = |bytes: &[u8]| {
            let room = call.thread.read_int(call.args[4])?.unsigned_abs() as usize;
            write_sized(
                call.thread,
                call.args[3],
                call.args[4],
                bytes,
                bytes.len().min(room),
            )
            .and(DONE)
        };
        let (name, is_udp) = ((call.int(1), call.int(2)), self.net.is_udp(socket));
        if let Some(place) = timeout_place(name) {
            let words = match self.timeouts(call)?[place] {
                Timeout::After(ns) => Unit::Us.words(ns),
                _ => [0; 2],
            };
            return tell(words.map(u64::to_ne_bytes).as_flattened());
        }
        let value = match name {
            _ if self.is_of_other_protocol(socket, name) => return Err(Errno::EOPNOTSUPP),
            (SOL_SOCKET, libc::SO_ERROR) => {
                let copy = self.copy(call, call.int(0))?;
                self.net
                    .take_error(socket, &copy)
                    .map_or(0, |error| error as i32)
            }
            (SOL_SOCKET, libc::SO_DOMAIN) => libc::AF_INET,
            (SOL_SOCKET, libc::SO_TYPE) if is_udp => libc::SOCK_DGRAM,
            (SOL_SOCKET, libc::SO_TYPE) => libc::SOCK_STREAM,
            (SOL_SOCKET, libc::SO_PROTOCOL) if is_udp => IPPROTO_UDP,
            (SOL_SOCKET, libc::SO_PROTOCOL) => IPPROTO_TCP,
            (SOL_SOCKET, libc::SO_ACCEPTCONN) => self.net.has_caller(socket).is_ok().into(),
            (SOL_SOCKET, libc::SO_LINGER) => {
                let options = self.net.options(socket)?;
                return tell(
                    [options.get(name), options.linger_s]
                        .map(i32::to_ne_bytes)
                        .as_flattened(),
                );
            }
            (IPPROTO_TCP, libc::TCP_CONGESTION) => return tell(b"reno\0"),
            (libc::IPPROTO_IP, libc::IP_OPTIONS) => return tell(&[]),
            _ => match support(name) {
                Support::Refused => return self.refuse(describe(name), Errno::ENOPROTOOPT),
                Support::Gap => return self.gap(call, describe(name)),
                _ => self.net.options(socket)?.get(name),
            },
        };
        tell(&value.to_ne_bytes())
    }

    fn is_of_other_protocol(&self, socket: SocketId, (level, _): Name) -> bool {
        level
            == if self.net.is_udp(socket) {
                IPPROTO_TCP
            } else {
                IPPROTO_UDP
            }
    }

    pub(super) fn ioctl(&mut self, call: &Call) -> Handled {
        let Some(socket) = self.socket_of(call)? else {
            return Ok(Outcome::Run);
        };
        let bytes = match call.int(1) {
            FIONREAD | SIOCOUTQ if self.net.has_caller(socket).is_ok() => {
                return Err(Errno::EINVAL);
            }
            FIONREAD if self.net.is_udp(socket) => self.net.next_datagram_bytes(socket),
            SIOCOUTQ | SIOCOUTQNSD => self.net.unacknowledged_bytes(socket),
            SIOCGIFADDR | SIOCGIFDSTADDR | SIOCGIFBRDADDR | SIOCGIFNETMASK => {
                return call.with(1, SIOCGIFINDEX).then(World::tell_interface);
            }
            // Urgent data, timestamps and routes.
            request @ 0x8905..=0x890f => {
                return self.gap(call, format!("the ioctl {request:#x} of a socket"));
            }
            // The others mean the same to the Unix socket.
            _ => return Ok(Outcome::Run),
        };
        call.thread
            .write(call.args[2], &(bytes as u32).to_ne_bytes())
            .and(DONE)
    }

    /// Writes an address of the interface whose index the kernel has just written there.
    fn tell_interface(&mut self, call: &Call, result: i64) -> Handled {
        const LOOPBACK_INDEX: i32 = 1;
        if result < 0 {
            return Ok(Outcome::Return(result));
        }
        let at = call.args[2] + libc::IFNAMSIZ as u64;
        let (address, mask) = match (call.thread.read_int(at)?, self.net.plug(call.host)) {
            (LOOPBACK_INDEX, _) => (Ipv4Addr::LOCALHOST, Ipv4Addr::new(255, 0, 0, 0)),
            (_, Some(plug)) => (plug.address, Ipv4Addr::new(255, 255, 255, 0)),
            (_, None) => return Err(Errno::EADDRNOTAVAIL),
        };
        let told = match call.int(1) {
            SIOCGIFNETMASK => mask,
            SIOCGIFBRDADDR if address.is_loopback() => Ipv4Addr::UNSPECIFIED,
            SIOCGIFBRDADDR => address | !mask,
            _ => address,
        };
        call.thread
            .write(
                at,
                [libc::AF_INET.to_ne_bytes(), told.octets()].as_flattened(),
            )
            .and(DONE)
    }
}
