//! Where the hosts listen, and so which host an address leads to.
//!
//! All nodes of all runs share one loopback interface. So a port that a node binds on every address,
//! or on localhost by `[localhost]`, moves to the node's own address. A port that every node binds on
//! localhost moves to an address that only the node itself is led to.

use std::collections::{BTreeMap, BTreeSet};
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr, UdpSocket};
use std::path::PathBuf;

use faults::Name;

use crate::network::Addresses;

/// The relay uses further subnets, whose second byte is this much above the nodes'.
const TWINS: u8 = 1;
const DOORS: u8 = 2;
const LOCALHOSTS: u8 = 3;

pub(super) struct Services {
    nodes: Vec<Ipv4Addr>,
    /// The nodes that have each port of `[localhost]`.
    declared: BTreeMap<u16, Vec<usize>>,
    common_ports: BTreeSet<u16>,
    /// By port and real address.
    bound: BTreeMap<u16, BTreeMap<IpAddr, Service>>,
    /// The host that has bound each Unix socket.
    pub unix: BTreeMap<PathBuf, usize>,
    doors: u8,
}

#[derive(Clone, Copy)]
struct Service {
    host: usize,
    /// The address that the program believes it has bound.
    asked: IpAddr,
}

impl Services {
    pub(crate) fn new(
        addresses: &Addresses,
        localhost: &BTreeMap<Name, Vec<u16>>,
        common_ports: &BTreeSet<u16>,
    ) -> Self {
        let mut declared: BTreeMap<u16, Vec<usize>> = BTreeMap::new();
        for (node, (name, _)) in addresses.nodes().enumerate() {
            for port in localhost.get(name).into_iter().flatten() {
                declared.entry(*port).or_default().push(node);
            }
        }
        Services {
            nodes: addresses.nodes().map(|(_, address)| address).collect(),
            declared,
            common_ports: common_ports.clone(),
            bound: BTreeMap::new(),
            unix: BTreeMap::new(),
            doors: 0,
        }
    }

    pub(crate) fn node_at(&self, ip: IpAddr) -> Option<usize> {
        self.nodes.iter().position(|it| ip.to_canonical() == *it)
    }

    /// Returns the first three bytes of all addresses that the relay uses.
    pub(crate) fn subnets(&self) -> [[u8; 3]; 3] {
        [0, TWINS, DOORS].map(|above| {
            let [a, b, c, _] = shifted(self.nodes[0], above).octets();
            [a, b, c]
        })
    }

    /// Returns an address on which the relay can await a connection. They take turns, because a
    /// closed connection blocks its port for a minute.
    pub(crate) fn next_door(&mut self) -> Ipv4Addr {
        self.doors = self.doors % 250 + 1;
        let [a, b, c, _] = shifted(self.nodes[0], DOORS).octets();
        Ipv4Addr::new(a, b, c, self.doors)
    }

    fn is_declared(&self, node: usize, port: u16) -> bool {
        (self.declared.get(&port)).is_some_and(|nodes| nodes.contains(&node))
    }

    /// Returns the address to bind instead of the one that a host asks for. A server may bind one
    /// port once for IPv4 and once for IPv6, so each node has a twin address for the latter.
    pub(crate) fn moved(
        &self,
        host: usize,
        asked: SocketAddr,
        is_v6_only: bool,
    ) -> Option<Ipv4Addr> {
        let (ip, port) = (asked.ip().to_canonical(), asked.port());
        let is_loopback = ip.is_loopback() && self.node_at(ip).is_none();
        // A socket on any port meets no other, and may be about to connect to the outside.
        let is_for_all =
            ip.is_unspecified() && port != 0 || is_loopback && self.is_declared(host, port);
        let is_for_itself =
            is_loopback && self.common_ports.contains(&port) && self.nodes.len() > 1;
        let above = match (is_for_all, is_for_itself) {
            (false, false) => return None,
            _ if is_v6_only || ip == Ipv6Addr::LOCALHOST => TWINS,
            (true, _) => 0,
            (false, true) => LOCALHOSTS,
        };
        Some(shifted(*self.nodes.get(host)?, above))
    }

    /// Takes in that a host has bound `real`. `asked` differs from it if it has moved.
    pub(crate) fn note(&mut self, host: usize, asked: IpAddr, real: SocketAddr) {
        let asked = asked.to_canonical();
        let of_port = self.bound.entry(real.port()).or_default();
        of_port.insert(real.ip().to_canonical(), Service { host, asked });
    }

    fn on(&self, port: u16) -> impl Iterator<Item = (IpAddr, Service)> {
        let bound = self.bound.get(&port).into_iter().flatten();
        bound.map(|(real, service)| (*real, *service))
    }

    pub(crate) fn has_bound(&self, host: usize, port: u16) -> bool {
        self.on(port).any(|(_, service)| service.host == host)
    }

    /// Returns the address of a node's port, whether or not it listens yet.
    fn port_of(&self, node: usize, port: u16) -> (usize, SocketAddr) {
        let own = [0, TWINS].map(|above| IpAddr::from(shifted(self.nodes[node], above)));
        let bound = self.on(port).find(|(real, _)| own.contains(real));
        (node, (bound.map_or(own[0], |(real, _)| real), port).into())
    }

    /// Returns the host that a connection of `from` is meant for, and where that really listens.
    pub(crate) fn find(&self, from: usize, asked: SocketAddr) -> Option<(usize, SocketAddr)> {
        let (ip, port) = (asked.ip().to_canonical(), asked.port());
        if let Some(node) = self.node_at(ip) {
            return Some(self.port_of(node, port));
        }
        if let Some(nodes) = self.declared.get(&port).filter(|_| is_localhost(ip)) {
            let node = if nodes.contains(&from) {
                from
            } else {
                nodes[0]
            };
            return Some(self.port_of(node, port));
        }
        let is_here = || is_localhost(ip) || UdpSocket::bind((ip, 0)).is_ok();
        let answers =
            |service: &Service| service.asked == ip || service.asked.is_unspecified() && is_here();
        let found = Vec::from_iter(self.on(port).filter(|(_, service)| answers(service)));
        let own = found.iter().find(|(_, service)| service.host == from);
        // A node that looks for its own port too early must not find a peer's.
        let wants_own = from < self.nodes.len() && self.common_ports.contains(&port);
        let only = found.first().filter(|(real, first)| {
            *real == ip || !wants_own && found.iter().all(|(_, other)| other.host == first.host)
        });
        let (real, service) = own.or(only)?;
        let real = if real.is_unspecified() { ip } else { *real };
        Some((service.host, (real, port).into()))
    }

    /// Returns the address from which a connection seems to come, unless that is localhost.
    pub(crate) fn source(&self, from: usize, asked: SocketAddr) -> Option<Ipv4Addr> {
        let to = self.node_at(asked.ip())?;
        (self.nodes.get(from).copied()).filter(|_| !self.is_declared(to, asked.port()))
    }
}

pub(super) fn is_localhost(ip: IpAddr) -> bool {
    let ip = ip.to_canonical();
    ip.is_loopback() || ip.is_unspecified()
}

fn shifted(address: Ipv4Addr, above: u8) -> Ipv4Addr {
    let [a, b, c, d] = address.octets();
    Ipv4Addr::new(a, b.wrapping_add(above), c, d)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::mode::Mode;

    const CLIENTS: usize = 2;

    /// Two nodes with the common port 2379, and the ports 9001 and 9002 of `[localhost]`.
    fn after_binds(binds: &[(usize, &str)]) -> Services {
        let addresses = Addresses::plan(Mode::Plain, &["n1", "n2"]).unwrap();
        let localhost = [("n1".into(), vec![9001]), ("n2".into(), vec![9002])];
        let mut services = Services::new(&addresses, &localhost.into(), &[2379].into());
        for (host, asked) in binds {
            let asked: SocketAddr = asked.parse().unwrap();
            let moved = services.moved(*host, asked, false);
            let real = moved.map_or(asked, |ip| (ip, asked.port()).into());
            services.note(*host, asked.ip(), real);
        }
        services
    }

    #[test]
    fn each_node_has_its_own_localhost_for_a_common_port() {
        let services = after_binds(&[(0, "127.0.0.1:2379"), (1, "127.0.0.1:2379")]);
        let found = |from| services.find(from, "127.0.0.1:2379".parse().unwrap());
        assert_eq!(found(0), Some((0, "127.80.0.1:2379".parse().unwrap())));
        assert_eq!(found(1), Some((1, "127.80.0.2:2379".parse().unwrap())));
        assert_eq!(found(CLIENTS), None);
    }

    #[test]
    fn an_address_leads_to_the_host_that_is_meant() {
        let services = after_binds(&[
            (0, "0.0.0.0:2379"),
            (0, "0.0.0.0:7001"),
            (1, "[::1]:9002"),
            (1, "127.0.0.1:6002"),
            (0, "0.0.0.0:6060"),
            (1, "0.0.0.0:6060"),
        ]);
        for (from, asked, expected) in [
            (0, "127.77.0.2:80", Some((1, "127.77.0.2:80"))),
            (0, "[::ffff:127.77.0.2]:80", Some((1, "127.77.0.2:80"))),
            (1, "127.0.0.1:9001", Some((0, "127.77.0.1:9001"))),
            (0, "[::1]:9002", Some((1, "127.78.0.2:9002"))),
            (CLIENTS, "127.77.0.2:9002", Some((1, "127.78.0.2:9002"))),
            (0, "127.0.0.1:2379", Some((0, "127.77.0.1:2379"))),
            (1, "127.0.0.1:2379", None),
            (CLIENTS, "127.0.0.1:2379", Some((0, "127.77.0.1:2379"))),
            (1, "127.0.0.1:7001", Some((0, "127.77.0.1:7001"))),
            (0, "127.0.0.1:6002", Some((1, "127.0.0.1:6002"))),
            (1, "127.0.0.1:6060", Some((1, "127.77.0.2:6060"))),
            (CLIENTS, "127.0.0.1:6060", None),
            (0, "127.0.0.1:5432", None),
            (0, "127.77.1.2:2379", Some((0, "127.77.0.1:2379"))),
        ] {
            let expected = expected.map(|(host, real)| (host, real.parse().unwrap()));
            let found = services.find(from, asked.parse().unwrap());
            assert_eq!(found, expected, "from {from} to {asked}");
        }
    }
}
