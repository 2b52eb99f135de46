//! Leads clients and probes to a node that has a new address, as a load balancer would.
//!
//! They keep using its first address. Other nodes get no such help.

use std::collections::{BTreeMap, BTreeSet};
use std::net::Ipv4Addr;

use super::frame::{End, Packet};

/// The nodes that have moved, by port.
#[derive(Debug, Default)]
pub(super) struct Translation {
    moved: BTreeMap<usize, Moved>,
    /// Whether each port is that of the clients or of the probes.
    is_outsider: Vec<bool>,
}

#[derive(Debug)]
struct Moved {
    first: Ipv4Addr,
    current: Ipv4Addr,
    /// The outsiders' sockets that use the first address, by switch port and TCP or UDP port. A
    /// client may also have learnt the current one from the system.
    led: BTreeSet<(usize, u16)>,
}

impl Translation {
    /// Takes in that the node at `port` has moved.
    pub(crate) fn set(
        &mut self,
        port: usize,
        first: Ipv4Addr,
        current: Ipv4Addr,
        is_outsider: Vec<bool>,
    ) {
        self.is_outsider = is_outsider;
        let led = BTreeSet::new();
        (self.moved).insert(
            port,
            Moved {
                first,
                current,
                led,
            },
        );
    }

    /// Returns the frame as its receiver must see it, or `None` if it stays as it is.
    pub(crate) fn apply(&mut self, from: usize, to: usize, frame: &[u8]) -> Option<Vec<u8>> {
        if *self.is_outsider.get(from)? {
            let (node, packet) = (self.moved.get_mut(&to)?, Packet::parse(frame)?);
            let socket = (from, packet.port(End::Source)?);
            if End::Destination.address(frame) != node.first {
                node.led.remove(&socket);
                return None;
            }
            node.led.insert(socket);
            return packet.readdressed(frame, End::Destination, node.current);
        }
        let node = self.moved.get(&from).filter(|_| self.is_outsider[to])?;
        let packet = Packet::parse(frame)?;
        let is_led = node.led.contains(&(to, packet.port(End::Destination)?));
        is_led.then(|| packet.readdressed(frame, End::Source, node.first))?
    }
}
