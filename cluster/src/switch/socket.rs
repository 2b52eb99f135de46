//! Packet sockets (packet(7)) on the switch's ends of the cables.

use std::os::fd::{AsFd, AsRawFd, BorrowedFd, FromRawFd, OwnedFd};
use std::sync::atomic::{AtomicU64, Ordering};

use nix::errno::Errno;
use nix::net::if_::if_nametoindex;
use nix::sys::socket::{getsockopt, sockopt};
use nix::unistd::{read, write};
use parking_lot::Mutex;

use super::ring::{Ring, set_option};
use crate::error::{CallContext, SystemCall};

/// From linux/if_packet.h.
const PACKET_STATISTICS: libc::c_int = 6;
const PACKET_VNET_HDR: libc::c_int = 15;
const PACKET_IGNORE_OUTGOING: libc::c_int = 23;

/// Room for the bursts of a bulk transfer, whose frames have up to 64 KiB.
const RECEIVE_BUFFER_BYTES: libc::c_int = 16 << 20;
/// A socket that is granted less gets a ring. A ring takes all its memory at once, so it is the
/// second choice.
const RECEIVE_BUFFER_BYTES_MIN: usize = 2 << 20;
const RING_MIB_MAX: usize = 32;
const ALL_RINGS_MIB: usize = 192;
/// A cautious mean size of the frames of a bulk transfer. A ring holds one frame per slot.
const BULK_FRAME_BYTES: usize = 8 << 10;

/// A packet socket bound to the switch's end of one cable.
#[derive(Debug)]
pub(super) struct PortSocket {
    pub number: u8,
    socket: OwnedFd,
    ring: Option<Mutex<Ring>>,
    /// About how much can wait to be read.
    buffer_bytes: usize,
    /// Frames that the kernel discarded in a failed read.
    unreadable: AtomicU64,
}

/// Returns the interface name of the switch's end of a host's cable.
pub(crate) fn switch_interface(number: u8) -> String {
    format!("port{number}")
}

/// Opens a socket for each port number, in this thread's namespace.
pub(super) fn open_all(numbers: &[u8]) -> Result<Vec<PortSocket>, SystemCall> {
    let ring_mib = (ALL_RINGS_MIB / numbers.len().max(1)).min(RING_MIB_MAX);
    let open = |number: &u8| PortSocket::open(*number, RECEIVE_BUFFER_BYTES, ring_mib);
    numbers.iter().map(open).collect()
}

impl PortSocket {
    fn open(number: u8, room: libc::c_int, ring_mib: usize) -> Result<Self, SystemCall> {
        let interface = switch_interface(number);
        let index = if_nametoindex(interface.as_str())
            .call(format_args!("find the interface {interface}"))?;
        let kind = libc::SOCK_RAW | libc::SOCK_NONBLOCK | libc::SOCK_CLOEXEC;
        // SAFETY: takes and returns plain numbers. Protocol 0: nothing arrives before it is bound.
        let socket = unsafe { libc::socket(libc::AF_PACKET, kind, 0) };
        let socket = Errno::result(socket).call("open a packet socket")?;
        // SAFETY: the descriptor was just created and has no other owner.
        let socket = unsafe { OwnedFd::from_raw_fd(socket) };

        set_option(&socket, libc::SOL_PACKET, PACKET_VNET_HDR, 1)
            .call("keep frames unsegmented on a packet socket")?;
        set_option(&socket, libc::SOL_PACKET, PACKET_IGNORE_OUTGOING, 1)
            .call("keep a packet socket from hearing itself")?;
        // SO_RCVBUFFORCE can exceed the system's limit but needs real privileges. SO_RCVBUF is
        // capped.
        set_option(&socket, libc::SOL_SOCKET, libc::SO_RCVBUFFORCE, room)
            .or_else(|_| set_option(&socket, libc::SOL_SOCKET, libc::SO_RCVBUF, room))
            .call("enlarge a packet socket's buffer")?;
        let granted = getsockopt(&socket, sockopt::RcvBuf).unwrap_or(0);
        let ring = match granted {
            RECEIVE_BUFFER_BYTES_MIN.. => None,
            _ => Ring::attach(&socket, ring_mib).call("map a packet socket's ring")?,
        };
        bind(&socket, index).call(format_args!("bind a packet socket to {interface}"))?;
        Ok(Self {
            number,
            socket,
            buffer_bytes: ring
                .as_ref()
                .map_or(granted, |ring| ring.slots() * BULK_FRAME_BYTES),
            ring: ring.map(Mutex::new),
            unreadable: AtomicU64::new(0),
        })
    }

    pub(crate) fn buffer_bytes(&self) -> usize {
        self.buffer_bytes
    }

    /// The next frame with its offload header; `None` if there is none now.
    pub(crate) fn receive<'b>(&self, buffer: &'b mut [u8]) -> Option<&'b [u8]> {
        loop {
            let outcome = match &self.ring {
                Some(ring) => ring.lock().read(buffer),
                None => read(&self.socket, buffer),
            };
            match outcome {
                Ok(length) => return buffer.get(..length),
                Err(Errno::EINTR) => {}
                // Nothing there, or the cable is being taken down.
                Err(Errno::EAGAIN | Errno::ENETDOWN) => return None,
                Err(_) => {
                    self.unreadable.fetch_add(1, Ordering::Relaxed);
                    return None;
                }
            }
        }
    }

    /// Sends a frame with its offload header. Returns whether there was room for it.
    pub(crate) fn send(&self, frame: &[u8]) -> bool {
        loop {
            match write(&self.socket, frame) {
                Ok(_) => return true,
                Err(Errno::EINTR) => {}
                Err(_) => return false,
            }
        }
    }
}

impl PortSocket {
    /// Returns how many frames overflowed the buffer or were unreadable since the last call.
    pub(crate) fn take_missed(&self) -> nix::Result<u64> {
        let mut statistics = libc::tpacket_stats {
            tp_packets: 0,
            tp_drops: 0,
        };
        let mut length = size_of_val(&statistics) as libc::socklen_t;
        // SAFETY: the kernel writes at most as many bytes as the length says into a structure
        // that lives until the call returns, and any bytes make valid numbers.
        let outcome = unsafe {
            libc::getsockopt(
                self.socket.as_raw_fd(),
                libc::SOL_PACKET,
                PACKET_STATISTICS,
                (&raw mut statistics).cast(),
                &raw mut length,
            )
        };
        Errno::result(outcome)
            .map(|_| u64::from(statistics.tp_drops) + self.unreadable.swap(0, Ordering::Relaxed))
    }
}

impl AsFd for PortSocket {
    fn as_fd(&self) -> BorrowedFd<'_> {
        self.socket.as_fd()
    }
}

/// Binds to one interface, for frames of every protocol.
fn bind(socket: &OwnedFd, interface_index: libc::c_uint) -> nix::Result<()> {
    let address = libc::sockaddr_ll {
        sll_family: libc::AF_PACKET as libc::c_ushort,
        sll_protocol: (libc::ETH_P_ALL as u16).to_be(),
        sll_ifindex: interface_index as libc::c_int,
        sll_hatype: 0,
        sll_pkttype: 0,
        sll_halen: 0,
        sll_addr: [0; 8],
    };
    // SAFETY: the kernel reads as many bytes as the length says from an address structure that
    // lives until the call returns.
    let outcome = unsafe {
        libc::bind(
            socket.as_raw_fd(),
            (&raw const address).cast(),
            size_of_val(&address) as libc::socklen_t,
        )
    };
    Errno::result(outcome).map(drop)
}

#[cfg(test)]
mod tests {
    use nix::poll::{PollFd, PollFlags, poll};
    use nix::sched::{CloneFlags, unshare};

    use super::*;
    use crate::switch::frame::OFFLOAD_HEADER_BYTES;

    #[test]
    fn a_burst_is_kept_where_the_buffer_is_small() {
        let test = || {
            let name = switch_interface(1);
            let script = format!("ip link set lo name {name} up");
            let is_ready = unshare(CloneFlags::CLONE_NEWNET).is_ok()
                && std::process::Command::new("sh")
                    .args(["-c", &script])
                    .status()
                    .is_ok_and(|it| it.success());
            if !is_ready {
                return skips::skip(skips::Lacks::Root, "this takes root and ip(8)");
            }
            // The usual net.core.rmem_max holds about a dozen of these frames.
            let port = PortSocket::open(1, 212_992, 8).unwrap();
            let frame = |byte: u8| {
                [
                    vec![0; OFFLOAD_HEADER_BYTES + 14],
                    vec![byte; 30_000 + usize::from(byte)],
                ]
                .concat()
            };
            let mut buffer = vec![0; 1 << 16];
            // The second burst wraps around.
            for burst in [0..100, 100..200] {
                assert!(burst.clone().all(|byte| port.send(&frame(byte))));
                for byte in burst {
                    poll(
                        &mut [PollFd::new(port.as_fd(), PollFlags::POLLIN)],
                        10_000u16,
                    )
                    .unwrap();
                    assert!(
                        port.receive(&mut buffer) == Some(&frame(byte)),
                        "frame {byte}"
                    );
                }
            }
            assert_eq!(
                (port.receive(&mut buffer), port.take_missed()),
                (None, Ok(0))
            );
        };
        std::thread::spawn(test).join().unwrap();
    }
}
