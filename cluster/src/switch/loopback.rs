//! One loopback interface for all hosts, for systems that expect their peers on `localhost`.
//!
//! Each TCP and UDP port belongs to one host: a node has those that it listens on, and every host
//! a share of the ephemeral ones. So a packet finds its way by its destination port, and crosses the
//! switch with both its loopback addresses. Unlike a proxy, this acknowledges nothing on a peer's
//! behalf, and faults act as on any other packet.

use std::collections::BTreeSet;
use std::net::Ipv4Addr;
use std::ops::Range;

use serde::{Deserialize, Serialize};

use super::frame::{End, Packet};

/// Where ephemeral ports may be. A node's own ports are left out of them.
const EPHEMERAL: Range<u16> = 10_000..u16::MAX;

/// Which host has which ports. Hosts are numbered as the switch's ports. Empty if none are shared.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub(crate) struct Loopback {
    holders: Vec<Holder>,
    /// The callers that use a node's address, each with its callee. Both are a host and a port.
    led: BTreeSet<[(usize, u16); 2]>,
}

#[derive(Debug, Clone, Serialize, Deserialize)]
struct Holder {
    address: Ipv4Addr,
    listening: Vec<u16>,
    ephemeral: Range<u16>,
}

impl Loopback {
    /// Takes each host's address, and the ports that it listens on.
    pub(crate) fn new(hosts: Vec<(Ipv4Addr, Vec<u16>)>) -> Self {
        let listening = hosts
            .iter()
            .flat_map(|(_, ports)| ports)
            .copied()
            .filter(|port| EPHEMERAL.contains(port));
        let mut bounds = Vec::from_iter(listening.chain([EPHEMERAL.start, EPHEMERAL.end]));
        bounds.sort_unstable();
        let gaps = bounds.windows(2).map(|pair| pair[0] + 1..pair[1]);
        let widest = gaps.max_by_key(ExactSizeIterator::len).unwrap_or(EPHEMERAL);
        let share = (widest.len() / hosts.len().max(1)) as u16;
        let holders = hosts
            .into_iter()
            .zip(0..)
            .map(|((address, listening), at)| {
                let start = widest.start + at * share;
                Holder {
                    address,
                    listening,
                    ephemeral: start..start + share,
                }
            });
        Loopback {
            holders: holders.collect(),
            led: BTreeSet::new(),
        }
    }

    pub(crate) fn ephemeral(&self, host: usize) -> Option<Range<u16>> {
        Some(self.holders.get(host)?.ephemeral.clone())
    }

    /// Returns the first and last port of each range that leads away from `host`, and where to. A
    /// port that several nodes listen on stays with each of them.
    pub(crate) fn routes(&self, host: usize) -> impl Iterator<Item = (u16, u16, Ipv4Addr)> {
        let others = self
            .holders
            .iter()
            .enumerate()
            .filter(move |(at, _)| *at != host);
        others.flat_map(move |(_, other)| {
            let listening = other
                .listening
                .iter()
                .filter(move |port| !self.holders[host].listening.contains(port));
            let ephemeral = (
                other.ephemeral.start,
                other.ephemeral.end - 1,
                other.address,
            );
            listening
                .map(|port| (*port, *port, other.address))
                .chain([ephemeral])
        })
    }

    /// Returns the other host to which a port on the loopback of `host` leads, if any.
    pub(crate) fn behind(&self, host: usize, port: u16) -> Option<Ipv4Addr> {
        self.routes(host)
            .find_map(|(first, last, address)| (first..=last).contains(&port).then_some(address))
    }

    /// Lets clients reach a node's loopback under the node's address. They come from 127.0.0.1 too,
    /// since some servers trust nothing else. Returns the frame as its receiver must see it, or
    /// `None` if it stays as it is.
    pub(super) fn apply(&mut self, from: usize, to: usize, frame: &[u8]) -> Option<Vec<u8>> {
        let (sender, receiver) = (self.holders.get(from)?, self.holders.get(to)?);
        let packet = Packet::parse(frame)?;
        let (source, destination) = (
            (from, packet.port(End::Source)?),
            (to, packet.port(End::Destination)?),
        );
        let is_on_loopback = End::Destination.address(frame).is_loopback();
        let addresses = if !is_on_loopback && receiver.listening.contains(&destination.1) {
            self.led.insert([source, destination]);
            let finds_back = self.behind(to, source.1) == Some(sender.address);
            [
                if finds_back {
                    Ipv4Addr::LOCALHOST
                } else {
                    sender.address
                },
                Ipv4Addr::LOCALHOST,
            ]
        } else if self.led.contains(&[destination, source]) {
            [sender.address, receiver.address]
        } else {
            self.led.remove(&[source, destination]);
            return None;
        };
        packet.readdressed(
            &packet.readdressed(frame, End::Source, addresses[0])?,
            End::Destination,
            addresses[1],
        )
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_port_that_a_host_uses_leads_to_it_from_all_others() {
        let listening = [
            vec![80, 9001, 50_051],
            vec![80, 9002, 50_052],
            vec![u16::MAX],
            vec![],
        ];
        let address = |host: usize| Ipv4Addr::new(10, 77, 0, host as u8);
        let loopback = Loopback::new((0..).map(address).zip(listening.clone()).collect());
        for (host, ports) in listening.into_iter().enumerate() {
            let ephemeral = loopback.ephemeral(host).expect("a host");
            assert!(ephemeral.len() > 5_000);
            for port in ports.into_iter().chain(ephemeral) {
                assert_eq!(loopback.behind(host, port), None, "{port}");
                for other in (0..4).filter(|other| *other != host && port != 80) {
                    assert_eq!(loopback.behind(other, port), Some(address(host)), "{port}");
                }
            }
            assert_eq!(loopback.behind(host, 53), None);
        }
    }
}
