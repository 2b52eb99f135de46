//! Routes the ports of a shared [`Loopback`] to their hosts, and lists where a node listens.

use std::collections::{BTreeMap, BTreeSet};
use std::net::{Ipv4Addr, SocketAddr};
use std::sync::Arc;

use faults::{Name, Unavailable};
use procfs::FromReadSI;
use procfs::net::{TcpNetEntries, TcpState};
use rtnetlink::packet_route::rule::{RuleAction, RulePortRange};
use rtnetlink::{RouteMessageBuilder, RuleMessageBuilder};

use super::links::{self, Netlink};
use super::{Entrance, Fabric, Network, namespace};
use crate::error::ClusterError;
use crate::switch::{Loopback, Order};

/// The kernel's routing table of its own addresses (linux/rtnetlink.h).
const LOCAL_TABLE: u32 = 255;

impl Network {
    /// Lets these ports on any host's loopback lead to their nodes.
    pub(crate) fn share_loopback(
        &mut self,
        listening: &BTreeMap<Name, Vec<u16>>,
    ) -> Result<(), ClusterError> {
        let hosts = self.hosts.iter().map(|host| {
            (
                host.address,
                listening.get(&host.name).cloned().unwrap_or_default(),
            )
        });
        self.loopback = Loopback::new(hosts.collect());
        let unavailable = |cause: String, remedy: &str| {
            ClusterError::Unavailable(Unavailable {
                cause: format!("cannot share the ports of [localhost]: {cause}"),
                remedy: remedy.into(),
            })
        };
        match &self.fabric {
            Fabric::Switch(switch) => {
                switch.share_loopback(self.loopback.clone());
                let routed = self.hosts.iter().enumerate().try_for_each(|(at, host)| {
                    let route = || {
                        links::runtime()?.block_on(route(&self.loopback, at, switch.buffer_bytes()))
                    };
                    Entrance::to(Arc::clone(&host.namespace)).run(route)?
                });
                routed.map_err(|why| {
                    unavailable(
                        why.to_string(),
                        "Linux 4.17 with CONFIG_IP_MULTIPLE_TABLES=y",
                    )
                })
            }
            Fabric::Simulated => Order::ShareLoopback(self.loopback.clone())
                .give()
                .map_err(|why| unavailable(why.into(), "leave out --deterministic")),
            Fabric::Bridge(_) => Err(unavailable(
                "the network's back end is `bridge`".into(),
                "use `--network switch`",
            )),
        }
    }

    /// Returns the TCP addresses on which a node listens.
    pub fn listeners(&self, node: &str) -> BTreeSet<SocketAddr> {
        let read = || {
            ["tcp", "tcp6"].map(|table| {
                TcpNetEntries::from_file(
                    format!("/proc/thread-self/net/{table}"),
                    procfs::current_system_info(),
                )
            })
        };
        let tables = self
            .entrance(node)
            .and_then(|entrance| entrance.run(read).ok());
        let sockets = tables
            .into_iter()
            .flatten()
            .flatten()
            .flat_map(|table| table.0);
        let listening = sockets
            .filter(|socket| socket.state == TcpState::Listen)
            .map(|socket| socket.local_address);
        listening
            .map(|address| (address.ip().to_canonical(), address.port()).into())
            .collect()
    }
}

/// Sets up the host in whose namespace this thread is.
async fn route(loopback: &Loopback, host: usize, buffer_bytes: usize) -> Result<(), ClusterError> {
    let ephemeral = loopback.ephemeral(host).unwrap_or_default();
    for (setting, value) in [
        (
            "ip_local_port_range",
            &*format!("{} {}", ephemeral.start, ephemeral.end - 1),
        ),
        // The kernel would otherwise drop a loopback address on a cable.
        ("conf/all/route_localnet", "1"),
        ("conf/all/accept_local", "1"),
        ("conf/all/rp_filter", "0"),
        ("conf/eth0/rp_filter", "0"),
    ] {
        namespace::set_ipv4(setting, value)?;
    }
    let netlink = Netlink::open()?;
    let failed = |error| links::failed("route a port of the loopback".into(), error);
    let (rules, routes) = (netlink.handle.rule(), netlink.handle.route());
    let rule = |table, priority| {
        let rule = RuleMessageBuilder::<Ipv4Addr>::new().action(RuleAction::ToTable);
        rule.table_id(table).priority(priority)
    };
    // The kernel's first rule would deliver every loopback address here, so it moves behind ours.
    let (later, first) = (rule(LOCAL_TABLE, 2).build(), rule(LOCAL_TABLE, 0).build());
    rules.add(later).execute().await.map_err(failed)?;
    rules.del(first).execute().await.map_err(failed)?;
    for (start, end, holder) in loopback.routes(host) {
        let table = holder.to_bits();
        let route = RouteMessageBuilder::<Ipv4Addr>::new_static()
            .destination_prefix(Ipv4Addr::new(127, 0, 0, 0), 8);
        let mut route = route
            .gateway(holder)
            .pref_source(Ipv4Addr::LOCALHOST)
            .table_id(table)
            .build();
        route.attributes.push(links::window_for(buffer_bytes));
        routes.replace(route).execute().await.map_err(failed)?;
        // For a rule, `lo` is where the host's own packets come from.
        let by_port = rule(table, 1).input_interface("lo");
        let by_port = by_port.destination_port_range(RulePortRange::new(start, end));
        rules.add(by_port.build()).execute().await.map_err(failed)?;
    }
    Ok(())
}
