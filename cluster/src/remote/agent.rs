//! The agent: this program, run on a host over ssh or as the first process of a container. It owns
//! one node, reads requests from standard input and answers on standard output.
//!
//! When its input closes for any reason, or no request arrives for a while, it undoes all its
//! changes and removes its folder. If the agent is killed, its guardian cleans up instead. The
//! guardian is the same program in a separate session.

mod capture;
mod network;
mod node;

use std::ffi::OsString;
use std::fs::{DirBuilder, File};
use std::io::{self, BufRead, BufReader, Read, Seek, SeekFrom, Write};
use std::net::{IpAddr, Ipv4Addr, TcpListener};
use std::os::fd::OwnedFd;
use std::os::linux::net::SocketAddrExt;
use std::os::unix::fs::DirBuilderExt;
use std::os::unix::net::{SocketAddr, UnixDatagram};
use std::path::{Path, PathBuf};
use std::process::{ChildStdin, Stdio};
use std::sync::mpsc::{Receiver, Sender, channel};
use std::sync::{Arc, OnceLock};
use std::thread;
use std::time::Duration;

use basics::{Context, Error, Result};
use faults::{Clocks as _, Limits as _, Target as _, Unavailable};
use nix::fcntl::{FcntlArg, OFlag, fcntl};
use nix::unistd::{User as Account, geteuid, setsid};
use parking_lot::Mutex;
use serde::Serialize;
use serde_json::Value as Json;
use tracing::debug;

use super::ledger::{self, Ledger, Note, TOKEN};
use super::wire::{
    AgentMessage, Ask, Bytes, Examined, Hello, Limited, PIECE_BYTES_MAX, Request, SILENCE_LIMIT,
    Tail, to_json,
};
use super::{command, duplicates, leftovers, netem};
use crate::cluster::Cluster;
use crate::error::CallContext;
use crate::network::connections;
use crate::process::bundled::is_bundled;
use crate::process::stage::{StageError, stage_command};
use crate::sdk::Collector;
use crate::{doctor, trace};

/// The maximum number of concurrent requests. A controller has at most one per thread.
const REQUESTS_MAX: usize = 64;

/// Runs the agent in the folder given as the argument, which it owns.
pub(crate) fn run(args: &[OsString]) -> Result<u8, StageError> {
    let [folder] = args else {
        return Err(StageError::usage("a directory"));
    };
    let failed = |error: io::Error| StageError {
        message: format!("failed to begin as an agent: {error}"),
        code: 1,
    };
    let agent = Arc::new(Agent::begin(Path::new(folder)).map_err(failed)?);
    let guardian = guard(Path::new(folder)).map_err(failed)?;
    send_message(&AgentMessage::Hello(agent.hello.clone()));
    let leave_id = agent.serve(&requests());
    let problems = match Arc::into_inner(agent) {
        Some(agent) => agent.end(),
        // A request is still running. The guardian cleans up after it.
        None => vec!["a request is still under way".to_owned()],
    };
    // The guardian now cleans up anything that is left.
    drop(guardian);
    if let Some(id) = leave_id {
        answer(id, Ok(problems));
    }
    Ok(0)
}

/// Runs the guardian, which waits for the agent to exit and then applies its ledger.
pub(crate) fn run_guardian(args: &[OsString]) -> Result<u8, StageError> {
    let [folder] = args else {
        return Err(StageError::usage("a directory"));
    };
    setsid().call("begin a session")?;
    // Both end of input and a read error mean that the agent is gone.
    let _ = io::copy(&mut io::stdin().lock(), &mut io::sink());
    ledger::apply_when_free(Path::new(folder));
    Ok(0)
}

/// Starts the guardian. It cleans up and exits when the returned pipe is closed.
fn guard(folder: &Path) -> io::Result<ChildStdin> {
    let mut child = stage_command("guardian")?
        .arg(folder)
        .current_dir("/")
        .stdin(Stdio::piped())
        .stdout(Stdio::null())
        .stderr(Stdio::null())
        .spawn()?;
    let line = child.stdin.take();
    line.ok_or_else(|| io::Error::other("the guardian has no input"))
}

struct Agent {
    folder: PathBuf,
    token: String,
    hello: Hello,
    /// The local port of the ssh connection. `None` in a container.
    ssh_port: Option<u16>,
    ledger: Mutex<Ledger>,
    /// The node's logs. Set before the node exists, because its prepare steps write to them too.
    logs: OnceLock<Vec<PathBuf>>,
    /// Makes one of them from the files of the SDK.
    sdk: Mutex<Option<Collector>>,
    /// Set by the launch request.
    node: OnceLock<Launched>,
    network: Mutex<network::Network>,
    capture: Mutex<Option<capture::Capture>>,
    /// Reserves the host for this run while held.
    claim: OnceLock<UnixDatagram>,
}

struct Launched {
    name: String,
    cluster: Cluster,
}

impl Agent {
    fn begin(folder: &Path) -> io::Result<Self> {
        // On a host, the shell script has already created the folder as private. In a container,
        // the node may run as another user.
        DirBuilder::new()
            .recursive(true)
            .mode(0o711)
            .create(folder)?;
        let mut ledger = Ledger::create(folder)?;
        // sshd sets this to `client-address client-port server-address server-port`.
        let connection = std::env::var("SSH_CONNECTION").unwrap_or_default();
        let words: Vec<&str> = connection.split(' ').collect();
        let address = |at: usize| match words.get(at)?.parse() {
            Ok(IpAddr::V4(address)) => Some(address),
            Ok(IpAddr::V6(address)) => address.to_ipv4_mapped(),
            Err(_) => None,
        };
        let name = folder.file_name().unwrap_or_default().to_string_lossy();
        let token = name.into_owned();
        // This note is only for messages. Ignore errors, since `heal` must work on a full disk.
        let _ = ledger.note(&Note::Agent {
            pid: std::process::id().cast_signed(),
            from: words[0].to_owned(),
        });
        Ok(Agent {
            folder: folder.to_owned(),
            token,
            hello: Hello {
                from: address(0),
                reached: address(2),
            },
            ssh_port: match is_bundled() {
                true => None,
                false => words.get(3).and_then(|port| port.parse().ok()).or(Some(22)),
            },
            ledger: Mutex::new(ledger),
            logs: OnceLock::new(),
            sdk: Mutex::default(),
            node: OnceLock::new(),
            network: Mutex::default(),
            capture: Mutex::default(),
            claim: OnceLock::new(),
        })
    }

    /// Answers requests until they stop. Returns the ID of the `Leave` request, if there was one.
    fn serve(self: &Arc<Self>, requests: &Receiver<Request>) -> Option<u64> {
        let mut in_flight: Vec<thread::JoinHandle<()>> = Vec::new();
        let leave_id = loop {
            // The input closed, or the controller has been silent too long and may be gone.
            let Ok(Request { id, ask }) = requests.recv_timeout(SILENCE_LIMIT) else {
                break None;
            };
            if matches!(ask, Ask::Leave) {
                break Some(id);
            }
            in_flight.retain(|thread| !thread.is_finished());
            if in_flight.len() >= REQUESTS_MAX {
                answer::<()>(id, Err(Error::failed("too many requests at once")));
                continue;
            }
            let agent = Arc::clone(self);
            match thread::Builder::new()
                .name("request".into())
                .spawn(move || agent.work(id, ask))
            {
                Ok(thread) => in_flight.push(thread),
                Err(error) => answer::<()>(
                    id,
                    Err(Error::failed(format!("failed to start a thread: {error}"))),
                ),
            }
        };
        for thread in in_flight {
            // Cleanup must go ahead even if a request panicked.
            let _ = thread.join();
        }
        leave_id
    }

    fn work(&self, id: u64, ask: Ask) {
        // The logs are fetched several times a second.
        if !matches!(ask, Ask::Tail { .. }) {
            debug!(id, request = <&str>::from(&ask), "working");
        }
        match ask {
            Ask::Trace { role, filter } => {
                let started = send_trace(&role, &filter);
                answer(id, started.map_err(Error::failed));
            }
            Ask::Examine => answer(id, Ok(self.examine())),
            Ask::Sources { peers } => answer(id, sources(&peers)),
            Ask::Meet => {
                let port = serve_token(self.token.clone());
                answer(id, port.or_failed("failed to listen"));
            }
            Ask::Launch(launch) => answer(id, self.launch(*launch)),
            Ask::Kill => answer(id, self.on(|node, name| node.kill(name))),
            Ask::Terminate { grace_ms } => {
                answer(id, self.on(|node, name| node.terminate(name, grace_ms)));
            }
            Ask::Start => answer(id, self.start()),
            Ask::SetVariable { name, value } => {
                let set = |node: &Cluster, at: &str| node.set_variable(at, &name, &value);
                answer(
                    id,
                    self.on(|node, at| set(node, at).map(|()| histories::Value::Nil)),
                );
            }
            Ask::Pause => answer(id, self.on(|node, name| node.pause(name))),
            Ask::Resume => answer(id, self.on(|node, name| node.resume(name))),
            Ask::OnProgram { program, action } => {
                answer(
                    id,
                    self.on(|node, name| node.on_program(name, &program, action)),
                );
            }
            Ask::Limit { resource, amount } => answer(
                id,
                self.node().and_then(|node| {
                    let shown = node.cluster.limit(&node.name, resource, amount);
                    let shown = shown?;
                    Ok(Limited {
                        evidence: to_json(&shown.evidence),
                        was_reached: shown.was_reached,
                        is_reached: shown.is_reached,
                    })
                }),
            ),
            Ask::Distort { clock, distortions } => answer(
                id,
                self.on(|node, name| node.set_distortions(name, clock, &distortions)),
            ),
            Ask::Claim => answer(id, self.claim()),
            Ask::Disk(request) => answer(id, self.on_disk(request)),
            Ask::SetRules(rules) => answer(id, self.set_rules(rules)),
            Ask::Counts { fault } => answer(id, Ok(self.counts(fault))),
            Ask::Reset { peers, ports } => {
                let reset = connections::reset(&peers, &ports, self.ssh_port);
                answer(id, reset.map_err(Error::from));
            }
            Ask::Tail { from } => answer(id, self.tail(&from)),
            Ask::Run {
                words,
                mut variables,
                limit_ms,
            } => {
                variables.push((TOKEN.to_owned(), self.token.clone()));
                let limit = Duration::from_millis(limit_ms);
                answer(id, command::output(&words, limit, variables));
            }
            Ask::Stop => answer(
                id,
                self.node().and_then(|node| Ok(node.cluster.kill_all()?)),
            ),
            Ask::Heal => {
                let area = self.folder.parent().unwrap_or(Path::new("/tmp"));
                let healed = ledger::heal_all(area, &self.folder);
                let healed = healed.map(|runs| {
                    runs.into_iter()
                        .chain(leftovers::remove())
                        .collect::<Vec<_>>()
                });
                answer(id, healed.or_failed(area.display()));
            }
            // Handled in `serve`.
            Ask::Leave => {}
        }
    }

    fn node(&self) -> Result<&Launched> {
        self.node
            .get()
            .ok_or_else(|| Error::failed("there is no node yet"))
    }

    /// Applies `act` to the node and returns its evidence.
    fn on(
        &self,
        act: impl FnOnce(&Cluster, &str) -> Result<histories::Value, faults::TargetError>,
    ) -> Result<Json> {
        let node = self.node()?;
        let evidence = act(&node.cluster, &node.name)?;
        Ok(to_json(&evidence))
    }

    /// Reserves the host. Clients of two runs would reach each other's nodes, and cuts would hit both.
    fn claim(&self) -> Result<()> {
        // An abstract socket name is shared by all users and released however its process exits.
        let claim = SocketAddr::from_abstract_name("whitewater-host")
            .and_then(|name| UnixDatagram::bind_addr(&name));
        let claim = claim.map_err(|error| match error.kind() {
            io::ErrorKind::AddrInUse => Error::failed("another run is using this host")
                .with_hint("wait for it; the agent of a dead run leaves within a minute"),
            _ => Error::failed("failed to reserve the host").with_source(error),
        })?;
        self.claim.get_or_init(|| claim);
        let healed = leftovers::remove().unwrap_or_default();
        healed
            .done
            .into_iter()
            .for_each(|done| send_message(&AgentMessage::Disturbance(done)));
        healed
            .problems
            .first()
            .map_or(Ok(()), |problem| Err(Error::failed(problem)))
    }

    fn note(&self, note: &Note) -> Result<()> {
        let mut ledger = self.ledger.lock();
        let noted = ledger.note(note);
        noted.or_failed("failed to write the ledger of undos")
    }

    fn examine(&self) -> Examined {
        let as_root = |trial: &dyn Fn() -> Result<(), Unavailable>| match geteuid().is_root() {
            true => trial(),
            false => Err(needs_root()),
        };
        Examined {
            // Check this first, before this agent creates its own table.
            clean: match leftovers::find().len() {
                0 => Ok(()),
                count => Err(Unavailable {
                    cause: format!("dead runs have left rules or processes here ({count} found)"),
                    remedy: "`whitewater heal --hosts HOST`; the next run removes them too".into(),
                }),
            },
            packets: as_root(&netem::available),
            duplicates: as_root(&duplicates::available),
            disks: as_root(&doctor::try_disks),
            cuts: as_root(&|| self.try_filter()),
            resets: as_root(&|| {
                connections::try_reset().map_err(|error| Unavailable {
                    remedy: crate::network::reset_remedy(&error).into(),
                    cause: error.to_string(),
                })
            }),
            clocks: doctor::try_clocks(),
            groups: doctor::try_cgroups(),
        }
    }

    fn tail(&self, from: &[u64]) -> Result<Tail> {
        let collected = self.sdk.lock().as_mut().map(Collector::collect);
        collected
            .transpose()
            .or_failed("failed to read the output of the SDK")?;
        let logs = self.logs.get().map_or(&[][..], |logs| logs);
        let piece = |(path, from): (&PathBuf, &u64)| {
            let piece = read_from(path, *from);
            piece.or_failed(format_args!("failed to read {}", path.display()))
        };
        let pieces: Result<Vec<Bytes>> = logs.iter().zip(from).map(piece).collect();
        Ok(Tail { pieces: pieces? })
    }

    /// Stops the node, undoes all other changes and removes the folder. Returns any errors.
    fn end(self) -> Vec<String> {
        let mut problems = Vec::new();
        if let Some(node) = self.node.into_inner()
            && let Err(error) = node.cluster.stop()
        {
            problems.push(error.to_string());
        }
        drop((self.network, self.capture));
        let ledger = self.ledger.into_inner();
        problems.extend(ledger.apply().problems);
        problems
    }
}

fn needs_root() -> Unavailable {
    let user = Account::from_uid(geteuid()).ok().flatten();
    let user = user.map_or_else(|| geteuid().to_string(), |user| user.name);
    Unavailable {
        cause: format!("it needs root, and ssh logs in as {user}"),
        remedy: "give the host as sudo:HOST or root@HOST".into(),
    }
}

/// Listens on a free port and sends `text` to the first connection. Returns the port.
fn serve_token(text: String) -> io::Result<u16> {
    let listener = TcpListener::bind((Ipv4Addr::UNSPECIFIED, 0))?;
    let port = listener.local_addr()?.port();
    // If no connection arrives, the thread exits with the agent.
    let send_token = move || {
        listener
            .accept()
            .and_then(|(mut peer, _)| peer.write_all(text.as_bytes()))
    };
    thread::Builder::new()
        .name("meeting".into())
        .spawn(send_token)?;
    Ok(port)
}

/// Traces into a pipe, which this agent's stages inherit, and sends its lines to the controller.
fn send_trace(role: &str, filter: &str) -> io::Result<()> {
    let filter = filter.parse().map_err(io::Error::other)?;
    let (lines, sink) = io::pipe()?;
    // If the connection hangs, lines are lost, but the agent can still clean up.
    fcntl(&sink, FcntlArg::F_SETFL(OFlag::O_NONBLOCK))?;
    let send = move || {
        for line in BufReader::new(lines).split(b'\n').map_while(Result::ok) {
            send_message(&AgentMessage::Trace(String::from_utf8_lossy(&line).into()));
        }
    };
    thread::Builder::new().name("trace".into()).spawn(send)?;
    trace::start(role, filter, vec![OwnedFd::from(sink).into()]);
    Ok(())
}

/// Returns the source address used to reach each peer. Sends no packets.
fn sources(peers: &[Ipv4Addr]) -> Result<Vec<Ipv4Addr>> {
    let source = |peer: &Ipv4Addr| {
        crate::network::links::source_towards(*peer)
            .or_failed(format_args!("there is no route to {peer}"))
    };
    peers.iter().map(source).collect()
}

fn read_from(path: &Path, from: u64) -> io::Result<Bytes> {
    let mut bytes = Vec::new();
    match File::open(path) {
        Ok(mut file) => {
            file.seek(SeekFrom::Start(from))?;
            file.take(PIECE_BYTES_MAX).read_to_end(&mut bytes)?;
            Ok(Bytes(bytes))
        }
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(Bytes::default()),
        Err(error) => Err(error),
    }
}

/// Reads requests from standard input on a new thread until it closes.
fn requests() -> Receiver<Request> {
    let (sender, requests): (Sender<Request>, _) = channel();
    let read = move || {
        for line in io::stdin().lock().lines().map_while(Result::ok) {
            // Stop at a malformed line: its sender cannot be trusted with the host.
            let Ok(request) = serde_json::from_str(&line) else {
                return;
            };
            if sender.send(request).is_err() {
                return;
            }
        }
    };
    // If the thread fails to start, the channel closes and the agent exits.
    let _ = thread::Builder::new().name("requests".into()).spawn(read);
    requests
}

fn answer<T: Serialize>(id: u64, outcome: Result<T>) {
    let result =
        outcome.and_then(|value| serde_json::to_value(value).or_failed("failed to answer"));
    send_message(&match result {
        Ok(value) => AgentMessage::Answer { id, value },
        Err(error) => AgentMessage::Refusal {
            id,
            why: error.into(),
        },
    });
}

fn send_message(message: &AgentMessage) {
    if let Ok(mut line) = serde_json::to_vec(message) {
        line.push(b'\n');
        let mut stdout = io::stdout().lock();
        // If the reader is gone, the input closes too.
        let _ = stdout.write_all(&line).and_then(|()| stdout.flush());
    }
}
