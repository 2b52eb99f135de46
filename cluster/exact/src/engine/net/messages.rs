//! Notes each message between nodes, and when it arrives.

use std::collections::BTreeMap;
use std::net::{Ipv4Addr, SocketAddrV4};

use crate::Plug;
use crate::record::Message;

/// Later messages of a run are not noted.
const MESSAGES_MAX: usize = 2_000_000;

/// Marks of datagrams lie above those of streams.
const DATAGRAM: u64 = 1 << 63;

#[derive(Default)]
pub(crate) struct Messages {
    all: Vec<Message>,
    /// The ports of the nodes, by all addresses that they have had.
    nodes: BTreeMap<Ipv4Addr, u8>,
    /// The indexes of those that are under way, by sender, receiver and mark. The mark is the
    /// position of the end in the stream, or the checksum of a datagram.
    under_way: BTreeMap<(SocketAddrV4, SocketAddrV4, u64), usize>,
}

impl Messages {
    pub(crate) fn add_host(&mut self, plug: &Plug) {
        if plug.is_node {
            self.nodes.insert(plug.address, plug.port as u8);
        }
    }

    pub(crate) fn sent_up_to(
        &mut self,
        from: SocketAddrV4,
        to: SocketAddrV4,
        mark: u64,
        bytes: usize,
        now_ns: u64,
    ) {
        let ports = self.nodes.get(from.ip()).zip(self.nodes.get(to.ip()));
        if let Some((sender, receiver)) = ports.filter(|(from, to)| from != to)
            && bytes > 0
            && self.all.len() < MESSAGES_MAX
        {
            self.under_way.insert((from, to, mark), self.all.len());
            self.all.push(Message {
                sent_ns: now_ns,
                arrived_ns: None,
                bytes: bytes as u32,
                from: *sender,
                to: *receiver,
            });
        }
    }

    pub(crate) fn arrived_up_to(
        &mut self,
        from: SocketAddrV4,
        to: SocketAddrV4,
        mark: u64,
        now_ns: u64,
    ) {
        for (_, index) in self
            .under_way
            .extract_if((from, to, 0)..=(from, to, mark), |_, _| true)
        {
            self.all[index].arrived_ns = Some(now_ns);
        }
    }

    pub(crate) fn sent_whole(
        &mut self,
        from: SocketAddrV4,
        to: SocketAddrV4,
        datagram: &[u8],
        now_ns: u64,
    ) {
        self.sent_up_to(from, to, mark(datagram), datagram.len(), now_ns);
    }

    pub(crate) fn arrived_whole(
        &mut self,
        from: SocketAddrV4,
        to: SocketAddrV4,
        datagram: &[u8],
        now_ns: u64,
    ) {
        if let Some(index) = self.under_way.remove(&(from, to, mark(datagram))) {
            self.all[index].arrived_ns = Some(now_ns);
        }
    }

    /// Returns those that were sent from this time on, with times that count from it.
    pub(crate) fn since(&self, zero_ns: u64) -> impl Iterator<Item = Message> {
        self.all.iter().filter_map(move |it| {
            Some(Message {
                sent_ns: it.sent_ns.checked_sub(zero_ns)?,
                arrived_ns: it.arrived_ns.map(|it| it - zero_ns),
                ..*it
            })
        })
    }
}

fn mark(datagram: &[u8]) -> u64 {
    DATAGRAM | u64::from(crc32fast::hash(datagram))
}
