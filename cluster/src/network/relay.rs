//! The network of plain mode, which needs neither namespaces nor privileges.
//!
//! The nodes stay on the loopback interface. A seccomp listener holds their socket calls, and leads
//! each TCP connection to another host through a thread of ours:
//!
//! ```text
//! n1's socket ── near socket │ relay │ far socket ── n2's socket
//! ```
//!
//! Only TCP comes this way. Once a host may reach another by other means, the relay lifts its rules
//! and takes no more, since they would claim what they do not do.

mod caller;
mod calls;
mod confine;
mod connection;
mod leak;
mod links;
mod services;
mod sockets;
mod tcp;

use std::collections::{BTreeMap, BTreeSet};
use std::fs::File;
use std::net::SocketAddr;
use std::process::{Command, Stdio};
use std::sync::{Arc, OnceLock, mpsc};
use std::thread::{self, JoinHandle};
use std::time::{Duration, Instant};
use std::{fmt, io};

use faults::target::CountedCuts;
use faults::{Link, Name, Network as _, NetworkAbility, Rule, RuleCounts};
use faults::{TargetError, Treatment, Unavailable};
use histories::Value;
use nix::errno::Errno;
use nix::sys::prctl;
use parking_lot::Mutex;
use socket2::{Domain, Socket, Type};
use tokio::runtime::Handle;
use tokio::sync::oneshot;

use super::{Addresses, CONTROL, Entrance, retransmissions};
use crate::error::{CallContext, ClusterError, SystemCall};
use crate::mode::Mode;
use crate::process::listener::Listener;
use links::Links;
use services::Services;

/// How long the trial waits for a cut to drop a packet.
const TRIAL_LIMIT: Duration = Duration::from_secs(2);

/// Whether a cluster in plain mode gets a relay.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub enum Relaying {
    /// No fault asks for one.
    #[default]
    Unasked,
    /// It gets one.
    On,
    /// It gets one that carries nothing, and only keeps the nodes' ports on the loopback interface.
    /// Its faults are unavailable, for this reason or because none was asked for.
    Confining(Option<Unavailable>),
    /// It would need one, and must do without.
    Impossible(Unavailable),
}

impl Relaying {
    /// Returns `On` if this machine allows a relay.
    pub fn if_possible() -> Self {
        static HAS_WORKED: OnceLock<()> = OnceLock::new();
        match HAS_WORKED.get().map_or_else(try_cut, |()| Ok(())) {
            Ok(()) => {
                HAS_WORKED.get_or_init(|| ());
                Relaying::On
            }
            Err(error) => Relaying::Impossible(crate::doctor::without_relay(&error)),
        }
    }

    /// Returns the choice for a cluster whose start under the relay has failed in this way.
    pub fn after_failure(failure: &str) -> Self {
        let cause = format!("the cluster does not start under the relay: {failure}");
        let mut why = only_in_sandbox(cause);
        why.remedy += "; under the relay, a node cannot gain privileges, as by sudo";
        Relaying::Impossible(why)
    }

    /// Returns the choice for a cluster whose traffic passes the relay by, for this reason.
    pub fn after_leak(cause: &str) -> Self {
        Relaying::Confining(Some(only_in_sandbox(cause.into())))
    }
}

/// A running relay. Dropping it ends its connections.
pub(crate) struct Relay {
    shared: Arc<Shared>,
    /// Whether the controller's probes must find ports that have moved.
    holds_control: bool,
    /// The thread ends when the sender is dropped.
    thread: Option<(oneshot::Sender<()>, JoinHandle<()>)>,
}

/// What the relay's tasks share. A host is known by its index: the nodes, the clients, the controller.
struct Shared {
    runtime: Handle,
    links: Links,
    services: Mutex<Services>,
    sockets: Mutex<sockets::Sockets>,
    /// The UDP sockets that are neither bound nor connected yet.
    datagrams: Mutex<sockets::Sockets>,
}

impl Shared {
    /// Runs `work` on a new thread that is part of no host, even if the caller is.
    fn run_outside<T: Send + 'static>(
        &self,
        work: impl FnOnce() -> io::Result<T> + Send + 'static,
    ) -> io::Result<T> {
        let (done, result) = mpsc::channel();
        // A thread inherits its filter, so the relay's own thread must start it.
        let start = async { thread::Builder::new().spawn(move || drop(done.send(work()))) };
        self.runtime.spawn(start);
        (result.recv()).map_err(|_| io::Error::other("the relay could not start a thread"))?
    }
}

impl Relay {
    /// `localhost` has the ports on 127.0.0.1 that lead to each node, and `common_ports` those that
    /// every node has for itself. With `spares_clients`, the clients connect directly and have no links.
    pub(crate) fn start(
        addresses: &Addresses,
        seed: u64,
        localhost: &BTreeMap<Name, Vec<u16>>,
        common_ports: &BTreeSet<u16>,
        spares_clients: bool,
    ) -> Result<Self, ClusterError> {
        let links = Links::new(addresses.ports(), seed, spares_clients);
        let services = Services::new(addresses, localhost, common_ports);
        Self::serve(links, services, !localhost.is_empty())
    }

    /// Starts a relay without links. It moves wildcard binds, and all connections stay direct.
    pub(crate) fn confine(addresses: &Addresses) -> Result<Self, ClusterError> {
        let mut links = Links::new(addresses.ports(), 0, true);
        links.are_absent = true;
        let services = Services::new(addresses, &BTreeMap::new(), &BTreeSet::new());
        Self::serve(links, services, false)
    }

    fn serve(links: Links, services: Services, holds_control: bool) -> Result<Self, ClusterError> {
        let runtime = super::links::runtime()?;
        let shared = Arc::new(Shared {
            runtime: runtime.handle().clone(),
            links,
            services: Mutex::new(services),
            sockets: Mutex::default(),
            datagrams: Mutex::default(),
        });
        let ((stop, stopped), served) = (oneshot::channel(), Arc::clone(&shared));
        let serve = move || {
            runtime.block_on(async {
                tokio::select! {
                    _ = stopped => {}
                    () = served.links.flap() => {}
                    () = sockets::release_closed_sockets(&served) => {}
                }
            });
        };
        let thread = thread::Builder::new().name("relay".into()).spawn(serve);
        Ok(Relay {
            shared,
            holds_control,
            thread: Some((stop, thread.call("start the relay's thread")?)),
        })
    }

    /// Returns the entrance to a node, [`faults::CLIENTS`] or [`CONTROL`], if its calls are held.
    pub(crate) fn entrance(&self, name: &str) -> Option<Entrance> {
        let host = self.shared.links.host(name)?;
        let shared = Arc::clone(&self.shared);
        (name != CONTROL || self.holds_control).then(|| Entrance::through(Gate { shared, host }))
    }

    /// Returns why its faults have become unavailable, if they have.
    pub(crate) fn leak(&self) -> Option<Unavailable> {
        self.shared.links.leak()
    }

    /// Takes in that a node has accepted a connection on this port.
    pub(crate) fn note_service(&self, node: &str, port: u16) {
        if let Some(node) = self.shared.links.host(node) {
            leak::check_listener(&self.shared, node, port);
        }
    }

    /// Returns how many bytes each of these nodes has sent to each.
    pub(crate) fn traffic(&self, nodes: &[Name]) -> Option<Vec<Vec<u64>>> {
        self.shared.links.traffic(nodes)
    }

    /// Returns the time until every relayed connection has tried again.
    pub(crate) fn time_to_retransmit(&self) -> Duration {
        retransmissions::longest_within(&self.shared.services.lock().subnets())
    }
}

impl Drop for Relay {
    fn drop(&mut self) {
        if let Some((stop, thread)) = self.thread.take() {
            drop(stop);
            // A panic has been reported already.
            let _ = thread.join();
        }
    }
}

impl faults::Network for Relay {
    fn can(&self, ability: NetworkAbility) -> Result<(), Unavailable> {
        match ability {
            NetworkAbility::TreatPackets => Err(no_packets()),
            _ => self.leak().map_or(Ok(()), Err),
        }
    }

    fn can_treat(&self, treatment: Treatment) -> Result<(), Unavailable> {
        match is_for_connections(treatment) {
            true => self.can(NetworkAbility::Cut),
            false => Err(no_packets()),
        }
    }

    fn counted_cuts(&self) -> Result<&dyn CountedCuts, Unavailable> {
        Err(no_packets())
    }

    fn set_rules(&self, rules: &[Rule]) -> Result<(), TargetError> {
        match rules.iter().all(|rule| is_for_connections(rule.treatment)) {
            true => self.shared.links.set_rules(rules),
            false => Err(no_packets().into()),
        }
    }

    fn counts(&self, fault: u64) -> RuleCounts {
        self.shared.links.counts(fault)
    }

    fn reset_connections(
        &self,
        node: &str,
        others: &[Name],
        ports: &[u16],
    ) -> Result<Value, TargetError> {
        let (shared, node) = (Arc::clone(&self.shared), node.to_owned());
        let (others, ports) = (others.to_vec(), ports.to_vec());
        // An abort is a connect(2) under the links' lock. If that were held, the relay could not answer.
        let reset = move || Ok(shared.links.reset(&node, &others, &ports));
        let count = self.shared.run_outside(reset);
        let count = count.map_err(|error| TargetError(error.to_string()))??;
        let count = i64::try_from(count).unwrap_or(i64::MAX);
        Ok(Value::Map(vec![("reset".into(), count.into())]))
    }
}

fn is_for_connections(treatment: Treatment) -> bool {
    use Treatment::{Cut, Delay, Refuse};
    matches!(treatment, Cut { .. } | Delay(_) | Refuse { .. })
}

fn no_packets() -> Unavailable {
    only_in_sandbox("in plain mode a relay carries the connections, and it sees no packets".into())
}

fn only_in_sandbox(cause: String) -> Unavailable {
    Unavailable {
        cause,
        remedy: "run in the sandbox; `whitewater doctor` says what this machine lacks for it"
            .into(),
    }
}

/// The way in which a thread becomes part of one host.
#[derive(Clone)]
pub(super) struct Gate {
    shared: Arc<Shared>,
    host: usize,
}

impl fmt::Debug for Gate {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Gate").field(&self.host).finish()
    }
}

impl Gate {
    /// Holds the socket calls of this thread, and of all threads and programs that it starts.
    pub(crate) fn enter(&self) -> Result<(), SystemCall> {
        let held = match self.shared.links.are_absent {
            true => calls::HELD,
            false => &[calls::HELD, calls::WATCHED].concat(),
        };
        let listener = Listener::install(held).or_else(|error| match error {
            // Without privileges, a filter must be out of reach of setuid programs.
            Errno::EACCES => prctl::set_no_new_privs().and_then(|()| Listener::install(held)),
            error => Err(error),
        });
        let listener = match listener {
            // A thread can have only one listener. Probes may well come from the clients' host.
            Err(Errno::EBUSY) if !self.shared.links.is_node(self.host) => return Ok(()),
            listener => listener.call("hold socket calls with a seccomp listener")?,
        };
        let serve = calls::serve(Arc::clone(&self.shared), self.host, listener);
        self.shared.runtime.spawn(serve);
        Ok(())
    }

    /// See [`Shared::run_outside`].
    pub(crate) fn run_outside<T: Send + 'static>(
        &self,
        work: impl FnOnce() -> io::Result<T> + Send + 'static,
    ) -> io::Result<T> {
        self.shared.run_outside(work)
    }
}

/// Checks that a connection between two hosts is held, led to the relay and silently cut.
pub(crate) fn try_cut() -> basics::Result<()> {
    try_reading_a_child()?;
    let addresses = Addresses::plan(Mode::Plain, &["one", "two"])?;
    let relay = Relay::start(&addresses, 0, &BTreeMap::new(), &BTreeSet::new(), true)?;
    let (from, to) = (Name::from("one"), Name::from("two"));
    let (host, address) = (relay.entrance(&from).zip(addresses.of(&to)))
        .ok_or_else(|| ClusterError::NoSuchNode(from.to_string()))?;
    let cut = Rule {
        fault: 1,
        links: vec![Link { from, to }],
        ports: Vec::new(),
        treatment: Treatment::Cut { flap_period_ms: 0 },
    };
    (relay.set_rules(&[cut])).map_err(basics::Error::failed)?;
    let connect = || -> io::Result<Socket> {
        let socket = Socket::new(Domain::IPV4, Type::STREAM.nonblocking(), None)?;
        match socket.connect(&SocketAddr::from((address, 9)).into()) {
            Err(error) if error.raw_os_error() != Some(libc::EINPROGRESS) => Err(error),
            _ => Ok(socket),
        }
    };
    let _connecting = host.run(connect)?.call("connect through the relay")?;
    let deadline = Instant::now() + TRIAL_LIMIT;
    while relay.counts(1).affected == 0 {
        if let Some(why) = relay.leak() {
            return Err(basics::Error::failed(why.cause));
        }
        if Instant::now() > deadline {
            return Err(SystemCall::new("drop packets by IP_MINTTL", Errno::ETIMEDOUT).into());
        }
        thread::sleep(Duration::from_millis(1));
    }
    Ok(())
}

/// The trial's hosts are threads of this process, which may always read itself. Yama can hide a node.
fn try_reading_a_child() -> Result<(), SystemCall> {
    let shell = Command::new("/bin/sh").stdin(Stdio::piped()).spawn();
    let mut shell = shell.call("start a shell")?;
    let memory = File::open(format!("/proc/{}/mem", shell.id()));
    // This closes its input first, at which it ends.
    let _ = shell.wait();
    memory.map(drop).call("read the memory of a child process")
}

#[cfg(test)]
mod tests {
    use skips::{Lacks, skip};

    use super::*;

    /// Without capabilities, root may read its own process but not a child, as under Yama's scope 2.
    #[test]
    fn the_trial_fails_where_a_child_cannot_be_read() {
        if !nix::unistd::geteuid().is_root() {
            return skip(
                Lacks::Root,
                "only root can start a child that it may not read",
            );
        }
        let without_capabilities = || {
            let (version_and_thread, sets) = ([0x2008_0522_u32, 0], [0_u32; 6]);
            // SAFETY: both arrays have the sizes of that version, and the call changes only this thread.
            let done = unsafe { libc::syscall(libc::SYS_capset, &version_and_thread, &sets) };
            assert_eq!(done, 0);
            try_cut().unwrap_err().to_string()
        };
        let error = thread::spawn(without_capabilities).join().unwrap();
        assert!(error.contains("the memory of a child"), "{error}");
    }
}
