//! A cluster with a node on each of several hosts, or in each of several containers.

mod target;

use std::net::Ipv4Addr;
use std::os::unix::process::ExitStatusExt;
use std::path::{Path, PathBuf};
use std::process::ExitStatus;
use std::sync::{Arc, OnceLock};
use std::thread;
use std::time::{Duration, Instant};

use basics::Error;
use faults::{Name, TargetError, Unavailable};
use histories::Value;
use parking_lot::Mutex;
use serde::de::DeserializeOwned;
use serde_json::Value as Json;

use super::docker::{self, Container, Image, Lease};
use super::error::RemoteError;
use super::host::Host;
use super::launch::{self, HostOptions, RemoteNode, RemoteNodes};
use super::logs::Logs;
use super::placement::{AddressSet, Map};
use super::session::{OnLife, Session};
use super::ssh;
use super::wire::{Ask, Examined, HostRules, Life, from_json};
use crate::exit::{ExitCallback, NodeExit};
use crate::interfaces::Interfaces;
use crate::network::Entrance;
use crate::network::links::source_towards;
use crate::node::spec::OnStart;

/// Who is told of the nodes' starts and exits, once the cluster starts.
type Listeners = Arc<OnceLock<(Option<OnStart>, ExitCallback)>>;

/// A set of hosts or containers, each with an agent and, once started, a node. On drop, every agent
/// undoes its changes and exits.
///
/// Fault evidence is the same as for [`Cluster`](crate::Cluster), with the PIDs of the node's host.
pub struct Remote {
    nodes: Vec<Placed>,
    map: Map,
    /// The active rules of each node's host, kept to roll back a failed change.
    rules: Mutex<Vec<HostRules>>,
    options: OnceLock<HostOptions>,
    examined: OnceLock<Result<Vec<Examined>, RemoteError>>,
    /// The system's own interfaces.
    pub interfaces: Interfaces,
    listeners: Listeners,
    /// The Docker resources, if the nodes run in containers. Must be dropped last.
    lease: Option<Lease>,
}

/// A node and its host.
struct Placed {
    name: Name,
    session: Arc<Session>,
    logs: Mutex<Option<Logs>>,
}

/// Where a node runs.
#[derive(Debug, Clone)]
pub struct NodePlace {
    /// The node.
    pub name: Name,
    /// The address by which nodes and clients reach it.
    pub address: Ipv4Addr,
    /// The node's folder on its host.
    pub folder: PathBuf,
    /// Runs commands in the node's container. `None` for a node on a host, whose commands run on
    /// this machine.
    pub shell: Option<Shell>,
}

/// Runs commands through a node's agent.
#[derive(Debug, Clone)]
pub struct Shell {
    session: Arc<Session>,
}

impl Shell {
    /// Runs a command and returns its standard output. Fails with a message unless it exits with
    /// status 0 within the limit.
    pub fn run(
        &self,
        words: &[String],
        variables: Vec<(String, String)>,
        limit_ms: u64,
    ) -> Result<String, String> {
        let ask = Ask::Run {
            words: words.to_vec(),
            variables,
            limit_ms,
        };
        let limit = Duration::from_millis(limit_ms);
        let output = self.session.ask(ask, limit);
        output.map_err(|error| error.to_string())
    }
}

/// Runs `work` on each item in parallel and returns the results in order.
pub(super) fn for_each<T: Send, R: Send>(
    all: impl IntoIterator<Item = T>,
    work: impl Fn(T) -> R + Sync,
) -> Vec<R> {
    thread::scope(|scope| {
        let work = &work;
        let threads: Vec<_> = all
            .into_iter()
            .map(|one| scope.spawn(move || work(one)))
            .collect();
        let joined = threads.into_iter().map(|thread| match thread.join() {
            Ok(outcome) => outcome,
            Err(panic) => std::panic::resume_unwind(panic),
        });
        joined.collect()
    })
}

impl Remote {
    /// Connects to each host and starts an agent there. Hosts are paired with `names` in order.
    ///
    /// Also returns where each node will run.
    ///
    /// # Errors
    /// Fails if a host is unusable or conflicts with another. No agent is left running.
    pub fn connect(hosts: &[Host], names: &[Name]) -> Result<(Self, Vec<NodePlace>), RemoteError> {
        let addresses: Vec<Ipv4Addr> = hosts.iter().map(Host::resolve).collect::<Result<_, _>>()?;
        check_distinct_addresses(hosts, &addresses)?;
        let listeners: Listeners = Arc::default();
        let open =
            |(host, name): (&Host, &Name)| ssh::open(&host.name, forwarder(&listeners, name));
        let opened = for_each(hosts.iter().zip(names), open);
        let sessions: Vec<Session> = opened.into_iter().collect::<Result<_, _>>()?;
        let claims = for_each(&sessions, |session| {
            session.ask::<()>(Ask::Claim, Duration::ZERO)
        });
        claims.into_iter().collect::<Result<(), _>>()?;
        Self::of(names, sessions, &addresses, listeners, None)
    }

    /// Creates a container from `image` for each node in `names`, with an agent in each.
    ///
    /// Also returns where each node will run.
    ///
    /// # Errors
    /// Fails if there is no engine or it cannot provide a container. Nothing is left behind.
    pub fn contain(
        containers: &[Container],
        names: &[Name],
    ) -> Result<(Self, Vec<NodePlace>), RemoteError> {
        let lease = Lease::take(containers, names)?;
        let listeners: Listeners = Arc::default();
        let open = |name: &Name| {
            let (session, address) = lease.open(name, forwarder(&listeners, name))?;
            docker::check_reachable(&session, address).map_err(RemoteError::NotMet)?;
            Ok((session, address))
        };
        let opened: Result<Vec<_>, _> = for_each(names, open).into_iter().collect();
        let (sessions, addresses): (Vec<Session>, Vec<Ipv4Addr>) = opened?.into_iter().unzip();
        Self::of(names, sessions, &addresses, listeners, Some(lease))
    }

    fn of(
        names: &[Name],
        sessions: Vec<Session>,
        addresses: &[Ipv4Addr],
        listeners: Listeners,
        lease: Option<Lease>,
    ) -> Result<(Self, Vec<NodePlace>), RemoteError> {
        let map = map(names, addresses, &sessions)?;
        let sessions: Vec<Arc<Session>> = sessions.into_iter().map(Arc::new).collect();
        let places = names.iter().zip(&sessions).zip(addresses);
        let places = places.map(|((name, session), address)| NodePlace {
            name: Arc::clone(name),
            address: *address,
            folder: PathBuf::from(&session.folder).join(&**name),
            shell: lease.as_ref().map(|_| Shell {
                session: Arc::clone(session),
            }),
        });
        let places = places.collect();
        let nodes = names.iter().zip(sessions).map(|(name, session)| Placed {
            name: Arc::clone(name),
            session,
            logs: Mutex::default(),
        });
        let remote = Remote {
            rules: Mutex::new(vec![HostRules::default(); names.len()]),
            options: OnceLock::new(),
            nodes: nodes.collect(),
            map,
            examined: OnceLock::new(),
            interfaces: Interfaces::default(),
            listeners,
            lease,
        };
        Ok((remote, places))
    }

    /// Returns what the image of a node's container would run.
    pub fn image(&self, node: &str) -> Option<&Image> {
        self.lease.as_ref()?.images.get(node)
    }

    /// Copies a file or folder of this machine to a path in a node's container.
    ///
    /// # Errors
    /// Fails if the node has no container, or the copy fails.
    pub fn copy(&self, node: &str, from: &Path, to: &str) -> Result<(), RemoteError> {
        let no_container =
            || RemoteError::Here("`copy` of the definition is for containers".to_owned());
        self.lease
            .as_ref()
            .ok_or_else(no_container)?
            .copy(node, from, to)
    }

    /// Starts the nodes of `spec`, and waits until each is ready and reachable from this machine.
    /// Further calls may start other nodes.
    ///
    /// # Errors
    /// Returns the error of the first node that failed to start.
    pub fn start(&self, spec: RemoteNodes, options: HostOptions) -> Result<(), RemoteError> {
        // All calls have the same options.
        let options = self.options.get_or_init(|| options);
        let on_start = options.supervision.on_start.clone();
        let _ = self.listeners.set((on_start, Arc::clone(&spec.on_exit)));
        let placed = |node: &RemoteNode| self.nodes.iter().find(|it| it.name == node.spec.name);
        let mut all = spec
            .nodes
            .iter()
            .filter_map(|node| Some((placed(node)?, node)));
        for (placed, node) in all.clone() {
            let mut files = node.fetched.clone();
            files.extend(
                options
                    .capture_bytes
                    .and(node.fetched.first())
                    .map(|log| log.with_file_name("packets.pcap")),
            );
            let logs = Logs::fetch(Arc::clone(&placed.session), files)?;
            *placed.logs.lock() = Some(logs);
        }
        let hint = match self.lease {
            Some(_) => docker::NOT_REACHED,
            None => {
                "a firewall between, or give the host as HOST=ADDRESS if it has another address"
            }
        };
        let launch = |(placed, node): (&Placed, &RemoteNode)| {
            let of_image = self.image(&placed.name).and_then(Image::user);
            let user = spec.user.as_deref().or(of_image);
            launch::launch(&placed.session, node, &spec, options, &self.map, user, hint)
        };
        match spec.one_by_one {
            true => all.try_for_each(launch),
            false => for_each(all, launch).into_iter().collect(),
        }
    }

    /// Returns the error of the first host that stopped answering, if any. Its node's state is then
    /// unknown, so the clients' results cannot be trusted.
    pub fn lost(&self) -> Option<RemoteError> {
        self.nodes.iter().find_map(|node| node.session.lost())
    }

    /// Returns the hosts' disturbances other than faults, sorted by time.
    pub fn disturbances(&self) -> Vec<(Instant, String)> {
        let mut all: Vec<_> = self
            .nodes
            .iter()
            .flat_map(|node| node.session.disturbances())
            .collect();
        all.sort();
        all
    }

    /// Stops every node, fetches the rest of its logs, and has the agents clean up and exit.
    ///
    /// # Errors
    /// Fails if a host was lost or cleanup failed. Tries every host and returns the first error.
    pub fn stop(mut self) -> Result<(), RemoteError> {
        let stop = |node: &Placed| {
            let steps = self
                .options
                .get()
                .and_then(|it| it.teardown.get(&node.name));
            let limit = steps.into_iter().flatten().map(|step| step.limit()).sum();
            let ended: Result<(), RemoteError> = node.session.ask(Ask::Stop, limit);
            let fetched = match node.logs.lock().take() {
                Some(logs) => logs.finish(),
                None => Ok(()),
            };
            ended.and(fetched).and(node.session.leave())
        };
        let stopped: Result<(), RemoteError> = for_each(&self.nodes, stop).into_iter().collect();
        stopped.and(self.lease.take().map_or(Ok(()), Lease::end))
    }

    fn session(&self, node: &str) -> Result<&Session, TargetError> {
        Ok(&self.nodes[self.map.place(node)?].session)
    }

    fn ask<T: DeserializeOwned>(
        &self,
        node: &str,
        ask: Ask,
        extra_ms: u64,
    ) -> Result<T, TargetError> {
        let asked = self
            .session(node)?
            .ask(ask, Duration::from_millis(extra_ms));
        asked.map_err(|error| TargetError(error.to_string()))
    }

    fn evidence(&self, node: &str, ask: Ask, extra_ms: u64) -> Result<Value, TargetError> {
        let json: Json = self.ask(node, ask, extra_ms)?;
        Ok(from_json(&json))
    }

    /// Returns each host's capabilities. They are queried once.
    fn examined(&self) -> Result<&[Examined], Unavailable> {
        let examine = || {
            let ask = |node: &Placed| node.session.ask(Ask::Examine, Duration::ZERO);
            for_each(&self.nodes, ask).into_iter().collect()
        };
        let examined = self.examined.get_or_init(examine).as_deref();
        examined.map_err(|cause| Unavailable {
            cause: cause.to_string(),
            remedy: "`whitewater doctor --hosts …` tries each host, `whitewater doctor --docker` \
                     containers"
                .into(),
        })
    }

    /// Checks that every host has a capability. The error names the first that does not.
    fn all_allow(
        &self,
        what: impl Fn(&Examined) -> &Result<(), Unavailable>,
    ) -> Result<(), Unavailable> {
        for (node, examined) in self.nodes.iter().zip(self.examined()?) {
            if let Err(Unavailable { cause, remedy }) = what(examined) {
                let place = &node.session.place.name;
                return Err(Unavailable {
                    cause: format!("on {place}: {cause}"),
                    remedy: remedy.clone(),
                });
            }
        }
        Ok(())
    }

    fn send_rules(&self, rules: &[HostRules]) -> Result<(), RemoteError> {
        let set = |(node, rules): (&Placed, &HostRules)| {
            node.session
                .ask(Ask::SetRules(rules.clone()), Duration::ZERO)
        };
        for_each(self.nodes.iter().zip(rules), set)
            .into_iter()
            .collect()
    }
}

/// Checks that hosts have distinct addresses that the others can reach. A link between two nodes
/// with the same address could not be cut.
fn check_distinct_addresses(hosts: &[Host], addresses: &[Ipv4Addr]) -> Result<(), RemoteError> {
    for (at, (host, address)) in hosts.iter().zip(addresses).enumerate() {
        let same = addresses[..at].iter().position(|other| other == address);
        if let Some(other) = same {
            return Err(RemoteError::NoHost {
                given: host.to_string(),
                why: format!("it has the address {address} of host {}", hosts[other].name),
            });
        }
        if address.is_loopback() && hosts.len() > 1 {
            return Err(RemoteError::NoHost {
                given: host.to_string(),
                why: format!("other hosts cannot reach {address}"),
            });
        }
    }
    Ok(())
}

/// Collects the addresses of nodes and clients, as seen from both ends of each route.
fn map(names: &[Name], addresses: &[Ipv4Addr], sessions: &[Session]) -> Result<Map, RemoteError> {
    let sources = for_each(0..sessions.len(), |at| {
        let others = addresses
            .iter()
            .enumerate()
            .filter(|(other, _)| *other != at);
        let peers = others.map(|(_, address)| *address).collect();
        let sources: Result<Vec<Ipv4Addr>, _> =
            sessions[at].ask(Ask::Sources { peers }, Duration::ZERO);
        sources
    });
    let mut map = Map::default();
    for (((name, address), session), sources) in
        names.iter().zip(addresses).zip(sessions).zip(sources)
    {
        let mut ends = AddressSet::default();
        ends.add([*address]);
        ends.add(sources?);
        ends.add(session.hello.reached);
        map.nodes.push((Arc::clone(name), ends));
    }
    let is_nodes =
        |address: &Ipv4Addr, map: &Map| map.nodes.iter().any(|(_, ends)| ends.0.contains(address));
    for (address, session) in addresses.iter().zip(sessions) {
        let place = &session.place.name;
        let ours = source_towards(*address).map_err(|error| {
            RemoteError::Here(format!(
                "there is no route to {address} of {place}: {error}"
            ))
        })?;
        if is_nodes(&ours, &map) {
            return Err(RemoteError::NoHost {
                given: place.clone(),
                why: Error::usage(format!(
                    "clients would reach it from {ours}, the address of a node, and could not be \
                     told from that node"
                ))
                .with_hint(
                    "start the run from a machine that is none of the hosts; nodes on this \
                     machine need no --hosts",
                )
                .into(),
            });
        }
        map.clients.add([ours]);
        // If ssh jumps through another node's host, the source address belongs to that node.
        map.clients
            .add(session.hello.from.filter(|from| !is_nodes(from, &map)));
    }
    Ok(map)
}

/// Returns a callback that forwards this node's starts and unexpected exits.
fn forwarder(listeners: &Listeners, node: &Name) -> OnLife {
    let (node, listeners) = (Arc::clone(node), Arc::clone(listeners));
    Box::new(move |life| match (life, listeners.get()) {
        (Life::Start, Some((Some(on_start), _))) => on_start(&node, &Entrance::plain()),
        (Life::Exit(exit), Some((_, on_exit))) => on_exit(NodeExit {
            node: Arc::clone(&node),
            status: ExitStatus::from_raw(exit.status),
            last_lines: exit.last_lines,
        }),
        _ => {}
    })
}
