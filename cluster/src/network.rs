//! The network of a cluster: one host per node, one for the clients, one for the controller.
//!
//! Each host is a network namespace with one interface, `eth0`, and an address in a common subnet.
//! Permanent neighbour entries for all other hosts prevent address resolution. A cut link is
//! therefore silent, like a real one, and never reports "no route to host". The cables (veth pairs)
//! end in the switch's own namespace. We hold namespaces only by file descriptors.
//!
//! Plain mode has none of this. There, `relay` is the network.

use std::net::Ipv4Addr;
use std::os::fd::OwnedFd;
use std::sync::Arc;

use exact::{Plug, Request};
use faults::target::CountedCuts;
use faults::{Link, Name, NetworkAbility, Rule, RuleCounts, TargetError, Treatment, Unavailable};
use histories::Value;
use nix::errno::Errno;
use serde::{Deserialize, Serialize};

use crate::error::{ClusterError, SystemCall};
use crate::switch::{CaptureSpec, LinkCounts, Loopback, Order, Placed, Switch};
use bridge::Bridge;
use links::Host;
use parking_lot::Mutex;
use tracing::debug;

pub use addresses::{Addresses, CONTROL};
pub use entrance::Entrance;
pub use names::DNS_PORT;
pub use naming::NameOptions;
pub use relay::Relaying;

mod addresses;
pub(crate) mod bridge;
pub(crate) mod connections;
mod dns;
pub(crate) mod entrance;
pub(crate) mod links;
mod localhost;
mod names;
pub(crate) mod namespace;
mod naming;
mod offload;
pub(crate) mod relay;
mod retransmissions;

/// The configuration of a network.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct NetworkSpec {
    /// The back end that forwards packets.
    pub backend: Backend,
    /// The seed for random packet faults. The disks take it too.
    pub seed: u64,
    /// Where to capture frames, if at all. Only the switch supports this.
    pub capture: Option<CaptureSpec>,
}

/// The back end that forwards packets between hosts.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Backend {
    /// Our own switch. It supports every fault, on any machine that allows namespaces.
    #[default]
    Switch,
    /// The kernel's bridge with nf_tables. It is closest to native speed, but requires `nft` and
    /// supports only cuts and resets.
    Bridge,
}

/// The hosts, their cables and the back end. Dropping it takes them all down.
#[derive(Debug)]
pub struct Network {
    hosts: Vec<Host>,
    /// The current address of each host. `hosts` has the first.
    directory: names::Directory,
    naming: Option<naming::Naming>,
    loopback: Loopback,
    fabric: Fabric,
    /// Whether the hosts segment their traffic in software by now, or are never to.
    is_offload_settled: Mutex<bool>,
    /// Keeps the bridge alive, since we have no socket in its namespace.
    _switch_namespace: Arc<OwnedFd>,
}

#[derive(Debug)]
enum Fabric {
    Switch(Switch),
    Bridge(Bridge),
    /// The supervisor of a deterministic run has the switch, and the cables stay unused.
    Simulated,
}

impl Network {
    /// Builds the namespaces, cables and back end. Requires root capabilities over this process's
    /// network namespace, but does not change it.
    pub fn build(addresses: &Addresses, spec: &NetworkSpec) -> Result<Self, ClusterError> {
        let switch_namespace = Arc::new(namespace::create()?);
        let mut hosts = Vec::new();
        for port in addresses.ports() {
            hosts.push(Host {
                name: Name::clone(&port.name),
                number: port.number,
                address: port.address,
                namespace: Arc::new(namespace::create()?),
            });
        }
        debug!(backend = ?spec.backend, hosts = hosts.len(), "building the network");
        links::lay_cables(&switch_namespace, &hosts)?;
        let entrance = Entrance::to(Arc::clone(&switch_namespace));
        let fabric = match spec.backend {
            _ if exact::is_inside() => {
                let ports = hosts
                    .iter()
                    .map(|it| (it.name.to_string(), it.number, it.address));
                let started = Order::Start(ports.collect(), spec.seed, spec.capture.clone()).give();
                let plug_all = |()| {
                    hosts
                        .iter()
                        .enumerate()
                        .try_for_each(|(at, it)| plug(at, it))
                };
                started
                    .and_then(plug_all)
                    .map_err(|it| SystemCall::new(it, Errno::EIO))?;
                Fabric::Simulated
            }
            Backend::Switch => {
                let ports = Vec::from_iter(hosts.iter().map(|it| (it.name.to_string(), it.number)));
                let capture = spec.capture.as_ref();
                let switch = entrance.run(|| Switch::start(ports, spec.seed, capture))??;
                links::fit_to_switch(&hosts, switch.buffer_bytes())?;
                Fabric::Switch(switch)
            }
            Backend::Bridge => {
                let nft = bridge::Nft::find().map_err(ClusterError::Unavailable)?;
                links::bridge_cables(&switch_namespace, &hosts)?;
                Fabric::Bridge(Bridge::start(nft, entrance)?)
            }
        };
        Ok(Self {
            directory: names::directory(&hosts),
            naming: None,
            loopback: Loopback::default(),
            hosts,
            fabric,
            is_offload_settled: Mutex::new(false),
            _switch_namespace: switch_namespace,
        })
    }

    /// Returns the entrance to the namespace of a node, [`faults::CLIENTS`] or [`CONTROL`].
    pub fn entrance(&self, name: &str) -> Option<Entrance> {
        let host = self.hosts.iter().find(|host| &*host.name == name)?;
        Some(Entrance::to(Arc::clone(&host.namespace)))
    }

    /// Returns the packet counters of a directed link. Returns `None` if the link does not exist or
    /// the back end is the bridge.
    pub fn counts(&self, link: &Link) -> Option<LinkCounts> {
        match &self.fabric {
            Fabric::Switch(switch) => {
                Some(switch.counts(self.port(&link.from)?, self.port(&link.to)?))
            }
            Fabric::Bridge(_) => None,
            Fabric::Simulated => Order::Counts(self.port(&link.from)?, self.port(&link.to)?)
                .give()
                .ok(),
        }
    }

    /// Returns how many bytes of payload each of these nodes has delivered to each, or `None` if the
    /// back end is the bridge.
    pub(crate) fn traffic(&self, nodes: &[Name]) -> Option<Vec<Vec<u64>>> {
        let all = match &self.fabric {
            Fabric::Switch(switch) => switch.traffic(),
            Fabric::Bridge(_) => return None,
            Fabric::Simulated => Order::Traffic.give().ok()?,
        };
        let ports: Vec<usize> = nodes
            .iter()
            .map(|node| self.port(node))
            .collect::<Option<_>>()?;
        Some(
            ports
                .iter()
                .map(|from| ports.iter().map(|to| all[*from][*to]).collect())
                .collect(),
        )
    }

    /// Returns how many packets were lost because the switch fell behind, not through a fault.
    pub fn missed_packets(&self) -> u64 {
        match &self.fabric {
            Fabric::Switch(switch) => switch.missed(),
            Fabric::Bridge(_) | Fabric::Simulated => 0,
        }
    }

    fn port(&self, name: &str) -> Option<usize> {
        self.hosts.iter().position(|host| &*host.name == name)
    }

    /// Looks up a host that faults may affect, which excludes the control host.
    fn fault_target(&self, name: &str) -> Result<(usize, &Host), TargetError> {
        let at = self.port(name).filter(|_| name != CONTROL);
        let at =
            at.ok_or_else(|| TargetError(format!("cannot touch a link of {name}: no such port")))?;
        Ok((at, &self.hosts[at]))
    }

    /// Resolves each rule's links, mapping their endpoints with `end`.
    fn resolve<T>(
        &self,
        rules: &[Rule],
        end: impl Fn((usize, &Host)) -> T,
    ) -> Result<Vec<Placed<T>>, TargetError> {
        let link = |link: &Link| {
            if link.from == link.to {
                let name = &link.from;
                return Err(TargetError(format!(
                    "there is no link from {name} to itself"
                )));
            }
            Ok((
                end(self.fault_target(&link.from)?),
                end(self.fault_target(&link.to)?),
            ))
        };
        let rule = |rule: &Rule| {
            let links = rule.links.iter().map(link).collect::<Result<_, _>>()?;
            Ok((Arc::new(rule.clone()), links))
        };
        rules.iter().map(rule).collect()
    }

    /// Lets all faults act on frames of up to 64 KiB, which the switch forwards many times faster.
    pub(crate) fn keep_offload(&self) {
        *self.is_offload_settled.lock() = true;
    }

    /// Turns off segmentation offload, so that random faults act on MTU-sized packets.
    fn segment(&self) -> Result<(), TargetError> {
        let mut is_offload_settled = self.is_offload_settled.lock();
        if !*is_offload_settled {
            links::segment_on_hosts(&self.hosts).map_err(|error| TargetError(error.to_string()))?;
            *is_offload_settled = true;
        }
        Ok(())
    }
}

impl CountedCuts for Network {
    fn spare(&self, fault: u64, packets: u64) -> Result<(), TargetError> {
        match &self.fabric {
            Fabric::Switch(switch) => self.segment().map(|()| switch.spare(fault, packets)),
            Fabric::Simulated => Ok(Order::Spare(fault, packets).give()?),
            Fabric::Bridge(_) => Ok(faults::Network::can(self, NetworkAbility::TreatPackets)?),
        }
    }
}

impl faults::Network for Network {
    fn counted_cuts(&self) -> Result<&dyn CountedCuts, Unavailable> {
        self.can(NetworkAbility::TreatPackets)?;
        Ok(self)
    }

    fn can(&self, ability: NetworkAbility) -> Result<(), Unavailable> {
        match (ability, &self.fabric) {
            (NetworkAbility::Cut, _)
            | (NetworkAbility::TreatPackets, Fabric::Switch(_))
            | (_, Fabric::Simulated) => Ok(()),
            (NetworkAbility::TreatPackets, Fabric::Bridge(_)) => Err(Unavailable {
                cause: "the network's back end `bridge` can only cut links".into(),
                remedy: "use `--network switch`".into(),
            }),
            (NetworkAbility::ResetConnections, _) => can_reset(&self.hosts),
        }
    }

    fn set_rules(&self, rules: &[Rule]) -> Result<(), TargetError> {
        let is_cut = |rule: &Rule| matches!(rule.treatment, Treatment::Cut { .. });
        let only_cuts = rules.iter().all(is_cut);
        match &self.fabric {
            Fabric::Switch(switch) => {
                let rules = self.resolve(rules, |(port, _)| port)?;
                if !only_cuts {
                    self.segment()?;
                }
                switch.set_rules(&rules);
                Ok(())
            }
            Fabric::Simulated => {
                Ok(Order::SetRules(self.resolve(rules, |(port, _)| port)?).give()?)
            }
            Fabric::Bridge(bridge) if only_cuts => {
                bridge.set_rules(&self.resolve(rules, |(_, host)| host.address)?)
            }
            Fabric::Bridge(_) => Ok(self.can(NetworkAbility::TreatPackets)?),
        }
    }

    fn counts(&self, fault: u64) -> RuleCounts {
        match &self.fabric {
            Fabric::Switch(switch) => switch.rule_counts(fault),
            Fabric::Bridge(bridge) => bridge.rule_counts(fault),
            Fabric::Simulated => Order::RuleCounts(fault).give().unwrap_or_default(),
        }
    }

    fn reset_connections(
        &self,
        node: &str,
        others: &[Name],
        ports: &[u16],
    ) -> Result<Value, TargetError> {
        let (at, host) = self.fault_target(node)?;
        let peers = others
            .iter()
            .map(|other| Ok(self.directory.lock()[self.fault_target(other)?.0].current))
            .collect::<Result<Vec<_>, TargetError>>()?;
        let count = match self.fabric {
            Fabric::Simulated => Request::Reset(node.into(), peers, ports.into()).ask(),
            _ => {
                let host = Entrance::to(Arc::clone(&host.namespace));
                let is_peer = |address: Ipv4Addr, port| {
                    let behind = self
                        .loopback
                        .behind(at, port)
                        .filter(|_| address.is_loopback());
                    peers.contains(&behind.unwrap_or(address))
                };
                let reset = host.run(|| connections::reset_to(&is_peer, ports, None));
                reset
                    .and_then(|outcome| outcome)
                    .map_err(basics::Error::from)
            }
        };
        let count = count.map_err(|error| {
            TargetError(format!("cannot reset the connections of {node}: {error}"))
        })?;
        let count = i64::try_from(count).unwrap_or(i64::MAX);
        Ok(Value::Map(vec![("reset".into(), count.into())]))
    }
}

/// Tells the supervisor which namespace is this host's, and its current address.
fn plug(port: usize, host: &Host) -> basics::Result<()> {
    let plug = Request::Plug(Plug {
        name: host.name.to_string(),
        port,
        address: host.address,
        is_node: names::is_node(&host.name),
    });
    Entrance::to(Arc::clone(&host.namespace)).run(|| plug.ask())?
}

/// Tries a connection reset on the control host, where it disturbs no node or client.
fn can_reset(hosts: &[Host]) -> Result<(), Unavailable> {
    let Some(host) = hosts.iter().find(|host| &*host.name == CONTROL) else {
        return Ok(());
    };
    let host = Entrance::to(Arc::clone(&host.namespace));
    let tried = host.run(connections::try_reset).and_then(|tried| tried);
    tried.map_err(|error| Unavailable {
        remedy: reset_remedy(&error).into(),
        cause: error.to_string(),
    })
}

/// Returns the remedy for a kernel that cannot reset connections.
pub(crate) fn reset_remedy(error: &SystemCall) -> &'static str {
    match error.error {
        Errno::EOPNOTSUPP => "a kernel with CONFIG_INET_DIAG_DESTROY=y",
        Errno::ENOENT | Errno::EPROTONOSUPPORT => "`sudo modprobe tcp_diag`",
        _ => "run as root",
    }
}
