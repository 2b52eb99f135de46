//! Configures interfaces, addresses and neighbours through netlink.

use std::net::{Ipv4Addr, UdpSocket};
use std::os::fd::{AsRawFd, OwnedFd};
use std::pin::pin;
use std::sync::Arc;
use std::time::{Duration, Instant};

use faults::{CLIENTS, Name};
use futures_util::TryStreamExt;
use nix::errno::Errno;
use nix::net::if_::if_nametoindex;
use rtnetlink::packet_route::link::{InfoData, InfoKind, InfoVeth, LinkAttribute, State};
use rtnetlink::packet_route::route::{RouteAttribute, RouteMetric, RouteMetricLock, RouteScope};
use rtnetlink::{
    Handle, LinkBridge, LinkMessageBuilder, LinkUnspec, LinkVeth, NeighbourMessageBuilder,
    RouteMessageBuilder, new_connection,
};
use tokio::runtime::{Builder, Runtime};
use tokio::task::AbortHandle;
use tokio::time::sleep;

use crate::error::{CallContext, ClusterError, SystemCall};
use crate::network::entrance::Entrance;
use crate::network::{namespace, offload};
use crate::switch::switch_interface;
use crate::trace::OrWarn;

/// The name of each host's only interface.
const HOST_INTERFACE: &str = "eth0";

const BRIDGE_INTERFACE: &str = "bridge";

/// The index of `lo`: the first interface of every network namespace.
const LOOPBACK_INDEX: u32 = 1;

const PREFIX_BITS: u8 = 24;

/// The windows of this many connections of one host fit into the switch's buffer.
const WINDOWS_PER_BUFFER: usize = 16;
/// A full segment's share of that buffer, with the kernel's bookkeeping.
const SEGMENT_BYTES: usize = 2304;
/// The payload of a full segment.
const PAYLOAD_BYTES: u32 = 1448;
/// The lowest cap on a congestion window, in segments.
const WINDOW_SEGMENTS_MIN: usize = 24;

/// How long a cable may take to become operational.
const RUNNING_LIMIT: Duration = Duration::from_secs(10);

/// The polling interval while waiting for that.
const RUNNING_POLL: Duration = Duration::from_micros(500);

/// One port of the network and the namespace behind it.
#[derive(Debug, Clone)]
pub(crate) struct Host {
    pub name: Name,
    /// The last byte of its address on the network and of its hardware address.
    pub number: u8,
    pub address: Ipv4Addr,
    pub namespace: Arc<OwnedFd>,
}

/// Switches on the loopback interface of the calling thread's network namespace.
pub(crate) fn bring_loopback_up() -> Result<(), ClusterError> {
    runtime()?.block_on(async {
        let netlink = Netlink::open()?;
        netlink.up(LOOPBACK_INDEX).await
    })
}

/// Connects every host with the switch's namespace and gives it its addresses.
pub(crate) fn lay_cables(switch: &OwnedFd, hosts: &[Host]) -> Result<(), ClusterError> {
    let switch = Arc::new(switch.try_clone().call("keep the switch's namespace")?);
    // One thread visits all namespaces: a netlink socket keeps the one it was made in.
    Entrance::to(switch).run(|| {
        runtime()?.block_on(async {
            let netlink = Netlink::open()?;
            for host in hosts {
                netlink.lay_cable(host).await?;
            }
            let mut far_ends = Vec::new();
            for host in hosts {
                Entrance::to(Arc::clone(&host.namespace)).enter()?;
                let far_end = Netlink::open()?;
                far_end.configure_host(host, hosts).await?;
                far_ends.push(far_end);
            }
            for (host, far_end) in hosts.iter().zip(far_ends) {
                far_end.await_running(HOST_INTERFACE).await?;
                netlink
                    .await_running(&switch_interface(host.number))
                    .await?;
            }
            Ok(())
        })
    })?
}

/// Joins the cables' ends in the switch's namespace by the kernel's own bridge.
pub(crate) fn bridge_cables(switch: &OwnedFd, hosts: &[Host]) -> Result<(), ClusterError> {
    let switch = Arc::new(switch.try_clone().call("keep the switch's namespace")?);
    Entrance::to(switch).run(|| {
        runtime()?.block_on(async {
            let netlink = Netlink::open()?;
            let bridge = LinkBridge::new(BRIDGE_INTERFACE).up().build();
            let made = netlink.handle.link().add(bridge).execute().await;
            made.map_err(|error| failed("make a bridge".into(), error))?;
            let bridge = if_nametoindex(BRIDGE_INTERFACE).call("find the bridge")?;
            for host in hosts {
                let interface = switch_interface(host.number);
                let index = if_nametoindex(interface.as_str()).call("find a cable's end")?;
                let join = LinkUnspec::new_with_ifindex(index)
                    .controller(bridge)
                    .build();
                let joined = netlink.handle.link().set(join).execute().await;
                joined.map_err(|error| failed(format!("join {interface} to a bridge"), error))?;
            }
            Ok(())
        })
    })?
}

/// Makes every host segment its traffic to the MTU in software, since there is no network card to
/// offload to. This also applies to existing connections.
pub(crate) fn segment_on_hosts(hosts: &[Host]) -> Result<(), ClusterError> {
    for host in hosts {
        Entrance::to(Arc::clone(&host.namespace)).run(|| {
            runtime()?.block_on(async {
                let netlink = Netlink::open()?;
                let interface = if_nametoindex(HOST_INTERFACE).call("find a host's interface")?;
                // The kernel then segments larger frames before sending them.
                let one = LinkUnspec::new_with_ifindex(interface)
                    .append_attribute(LinkAttribute::GsoMaxSegs(1))
                    .build();
                let set = netlink.handle.link().set(one).execute().await;
                set.map_err(|error| failed(format!("switch offloads off on {}", host.name), error))
            })
        })??;
    }
    Ok(())
}

/// Keeps the hosts from sending frames that the switch would lose.
///
/// A virtual cable has no speed limit, so TCP grows its window until the switch's buffer overflows.
/// Without root that buffer is small. A limit on the window prevents the loss.
pub(crate) fn fit_to_switch(hosts: &[Host], buffer_bytes: usize) -> Result<(), ClusterError> {
    for host in hosts {
        Entrance::to(Arc::clone(&host.namespace)).run(|| {
            offload::switch_off(HOST_INTERFACE).call("switch off UDP segmentation offload")?;
            let subnet = Ipv4Addr::from_bits(host.address.to_bits() & !(u32::MAX >> PREFIX_BITS));
            let mut route = RouteMessageBuilder::<Ipv4Addr>::new_static()
                .destination_prefix(subnet, PREFIX_BITS)
                .output_interface(if_nametoindex(HOST_INTERFACE).call("find a host's interface")?)
                .pref_source(host.address)
                .scope(RouteScope::Link)
                .build();
            route.attributes.push(window_for(buffer_bytes));
            runtime()?.block_on(async {
                let netlink = Netlink::open()?;
                let set = netlink.handle.route().replace(route).execute().await;
                set.map_err(|error| failed(format!("limit the TCP window of {}", host.name), error))
            })
        })??;
    }
    Ok(())
}

/// Returns the limit on the TCP window of a route through the switch.
pub(super) fn window_for(buffer_bytes: usize) -> RouteAttribute {
    let segments =
        (buffer_bytes / WINDOWS_PER_BUFFER / SEGMENT_BYTES).max(WINDOW_SEGMENTS_MIN) as u32;
    RouteAttribute::Metrics(vec![
        RouteMetric::Lock(RouteMetricLock::Cwnd),
        RouteMetric::Cwnd(segments),
        // Newer kernels ignore that lock for the first connections to a peer, so the receive
        // window is capped too. Autotuning can double it.
        RouteMetric::Window(segments * PAYLOAD_BYTES / 2),
    ])
}

/// Replaces the old address of a host by the one that it has now, and tells the other hosts. What
/// they still send to the old one vanishes.
pub(crate) fn change_address(
    host: &Host,
    old_address: Ipv4Addr,
    hosts: &[Host],
) -> Result<(), ClusterError> {
    Entrance::to(Arc::clone(&host.namespace)).run(|| {
        runtime()?.block_on(async {
            let netlink = Netlink::open()?;
            let interface = if_nametoindex(HOST_INTERFACE).call("find a host's interface")?;
            let addresses = netlink.handle.address();
            let removed = (addresses
                .del_ip(interface, old_address.into(), PREFIX_BITS)
                .execute())
            .await;
            removed.map_err(|error| failed(format!("take the address of {}", host.name), error))?;
            // The kernel has forgotten the neighbours along with the address.
            netlink.configure_host(host, hosts).await?;
            for other in hosts.iter().filter(|other| other.number != host.number) {
                Entrance::to(Arc::clone(&other.namespace)).enter()?;
                Netlink::open()?.add_neighbour(other, host).await?;
            }
            Ok(())
        })
    })?
}

/// Returns the local source address used to reach `peer`. Sends no packets.
pub(crate) fn source_towards(peer: Ipv4Addr) -> std::io::Result<Ipv4Addr> {
    // Connecting a UDP socket picks its address from the routing table. Any port will do.
    let socket = UdpSocket::bind((Ipv4Addr::UNSPECIFIED, 0))?;
    socket.connect((peer, 9))?;
    match socket.local_addr()? {
        std::net::SocketAddr::V4(address) => Ok(*address.ip()),
        std::net::SocketAddr::V6(address) => Err(std::io::Error::other(format!(
            "packets to {peer} come from {address}"
        ))),
    }
}

/// A netlink socket of one network namespace.
pub(super) struct Netlink {
    pub handle: Handle,
    connection: AbortHandle,
}

impl Netlink {
    pub(crate) fn open() -> Result<Self, ClusterError> {
        let (connection, handle, _) = new_connection().call("open a netlink socket")?;
        Ok(Self {
            handle,
            connection: tokio::spawn(connection).abort_handle(),
        })
    }

    /// Creates a cable (a veth pair) with its far end already in the host's namespace. Moving it
    /// there later would cost tens of milliseconds.
    async fn lay_cable(&self, host: &Host) -> Result<(), ClusterError> {
        let far_end = LinkMessageBuilder::<LinkUnspec>::new()
            .name(HOST_INTERFACE)
            .address(hardware_address(host.number).to_vec())
            .setns_by_fd(host.namespace.as_raw_fd())
            .build();
        let cable = LinkMessageBuilder::<LinkVeth>::new_with_info_kind(InfoKind::Veth)
            .name(switch_interface(host.number))
            .set_info_data(InfoData::Veth(vec![InfoVeth::Peer(far_end)]))
            .up()
            .build();
        let laid = self.handle.link().add(cable).execute().await;
        laid.map_err(|error| failed(format!("lay the cable of {}", host.name), error))
    }

    /// Gives a host its interfaces, its address and its neighbours.
    async fn configure_host(&self, host: &Host, hosts: &[Host]) -> Result<(), ClusterError> {
        // This thread is in the host's namespace, so this finds the host's interface.
        let interface = if_nametoindex(HOST_INTERFACE).call("find a host's interface")?;
        self.up(LOOPBACK_INDEX).await?;
        if *host.name == *CLIENTS && !exact::is_inside() {
            // Clients that connect for each request would run out of ports within a minute.
            namespace::set_ipv4("tcp_tw_reuse", "1").or_warn("reuse the clients' ports");
        }
        self.handle
            .address()
            .add_ip(interface, host.address.into(), PREFIX_BITS)
            .execute()
            .await
            .map_err(|error| failed(format!("give {} its address", host.name), error))?;
        self.up(interface).await?;
        for other in hosts.iter().filter(|other| other.number != host.number) {
            self.add_neighbour(host, other).await?;
        }
        Ok(())
    }

    /// Tells `host`, in whose namespace this thread is, the hardware address of `other`.
    async fn add_neighbour(&self, host: &Host, other: &Host) -> Result<(), ClusterError> {
        let interface = if_nametoindex(HOST_INTERFACE).call("find a host's interface")?;
        let neighbour = NeighbourMessageBuilder::new()
            .ifindex(interface)
            .destination(other.address.into())
            .link_layer_address(&hardware_address(other.number));
        let told = self.handle.neighbour().replace(neighbour.build()).execute();
        (told.await).map_err(|error| failed(format!("tell {} of its neighbours", host.name), error))
    }

    /// Waits until an interface is operational. The kernel drops packets until it notices, after a
    /// short delay, that both ends of the cable are up.
    ///
    /// It updates the state and enables sending under one lock (RTNL), which this query also takes.
    async fn await_running(&self, interface: &str) -> Result<(), ClusterError> {
        let action = || format!("see {interface} in service");
        let deadline = Instant::now() + RUNNING_LIMIT;
        while Instant::now() < deadline {
            let request = self.handle.link().dump().match_name(interface);
            let answer = pin!(request.execute()).try_next().await;
            let link = answer.map_err(|error| failed(action(), error))?;
            let is_up = |attribute| matches!(attribute, LinkAttribute::OperState(State::Up));
            // The number of polls must not depend on real time where no packet uses the cable.
            if exact::is_inside() || link.is_some_and(|link| link.attributes.into_iter().any(is_up))
            {
                return Ok(());
            }
            sleep(RUNNING_POLL).await;
        }
        Err(SystemCall::new(action(), Errno::ETIMEDOUT).into())
    }

    async fn up(&self, index: u32) -> Result<(), ClusterError> {
        let up = LinkUnspec::new_with_ifindex(index).up().build();
        let set = self.handle.link().set(up).execute().await;
        set.map_err(|error| failed("switch an interface on".into(), error))
    }
}

impl Drop for Netlink {
    fn drop(&mut self) {
        self.connection.abort();
    }
}

/// The hardware address of a port: locally administered, with its number as the last byte.
fn hardware_address(number: u8) -> [u8; 6] {
    [2, 0, 0, 0, 0, number]
}

pub(super) fn runtime() -> Result<Runtime, ClusterError> {
    let runtime = Builder::new_current_thread().enable_all().build();
    Ok(runtime.call("start a runtime for netlink")?)
}

pub(super) fn failed(action: String, error: rtnetlink::Error) -> ClusterError {
    ClusterError::Netlink { action, error }
}
