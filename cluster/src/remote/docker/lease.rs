//! Creates and removes a run's Docker resources.

use std::collections::BTreeMap;
use std::fs;
use std::io::{Read, Write};
use std::net::Ipv4Addr;
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::sync::mpsc::RecvTimeoutError;
use std::thread;
use std::time::{Duration, Instant};

use basics::{Error, Result};
use faults::Name;
use nix::unistd::{Pid, setsid};

use super::super::error::RemoteError;
use super::super::ledger::began;
use super::super::opening::Opening;
use super::super::session::{OnLife, Place, Session};
use super::super::wire::Healed;
use super::Image;
use super::bundle::{Bundle, PROGRAM};
use super::client::{docker, docker_with_input, no_docker};
use crate::error::CallContext;
use crate::process::bundled::BUNDLE;
use crate::process::stage::{SUBCOMMAND, StageError, stage_command};
use crate::trace::OrWarn;

/// The label whose value is a run's token.
pub(super) const RUN: &str = "whitewater.run";

/// The label that says which process controls a run.
pub(super) const CONTROLLER: &str = "whitewater.controller";

/// How long an agent may take to start in its container.
const BEGIN_LIMIT: Duration = Duration::from_secs(120);

/// The time limit for removing resources. A network can be removed only after its last container.
const REMOVE_LIMIT: Duration = Duration::from_secs(60);

/// The pause between removal attempts.
const REMOVE_POLL: Duration = Duration::from_millis(200);

/// Extra capabilities, so that a container can change its network and its processes' clocks.
const CAPABILITIES: [&str; 2] = ["NET_ADMIN", "SYS_PTRACE"];

/// What a node's container is made of.
#[derive(Debug, Clone)]
pub struct Container {
    image: String,
    aliases: Vec<String>,
}

impl Container {
    /// Describes one of this image, which other containers also find by these host names.
    pub fn new(image: &str, aliases: Vec<String>) -> Self {
        let image = image.to_owned();
        Container { image, aliases }
    }
}

/// A run's Docker resources, which are removed on drop.
#[derive(Debug)]
pub(in super::super) struct Lease {
    token: String,
    /// Cleans up when its input closes, unless it first receives a byte to say that cleanup is
    /// done.
    guardian: Child,
    is_over: bool,
    /// The image of each node.
    pub images: BTreeMap<Name, Image>,
}

impl Lease {
    /// Creates a network, and a container of its image for each node. Does not start the agents.
    pub(crate) fn take(containers: &[Container], nodes: &[Name]) -> Result<Self, RemoteError> {
        let mut known = BTreeMap::new();
        for Container { image, .. } in containers {
            if !known.contains_key(image) {
                known.insert(image, super::inspect(image)?);
            }
        }
        let bundle = Bundle::find()?;
        let mut lease = Lease::begin()?;
        lease.create_network()?;
        for (at, (node, container)) in nodes.iter().zip(containers).enumerate() {
            lease
                .images
                .insert(node.clone(), known[&container.image].clone());
            lease.create_container(container, node)?;
            // The containers share the volume, so one copy is enough.
            if at == 0 {
                let to = format!("{}:{BUNDLE}", lease.name(node));
                let mut write = |out: &mut dyn Write| bundle.write("", out);
                docker_with_input(
                    "put this program into a volume",
                    &["cp", "-", &to],
                    &mut write,
                )?;
            }
        }
        Ok(lease)
    }

    /// Like `take`, for one container whose image holds only the bundle.
    pub(crate) fn take_own(node: &str) -> Result<Self, RemoteError> {
        let bundle = Bundle::find()?;
        let mut lease = Lease::begin()?;
        let label = format!("LABEL {RUN}={} {CONTROLLER}={}", lease.token, controller());
        let image = lease.all();
        let mut write = |out: &mut dyn Write| bundle.write(&format!("{}/", &BUNDLE[1..]), out);
        docker_with_input(
            "make an image",
            &["import", "--change", &label, "-", &image],
            &mut write,
        )?;
        lease.create_network()?;
        lease.create_container(&Container::new(&image, Vec::new()), node)?;
        Ok(lease)
    }

    fn begin() -> Result<Self, RemoteError> {
        let here = |error: std::io::Error| {
            RemoteError::Here(format!("failed to begin a run in containers: {error}"))
        };
        let uuid = fs::read_to_string("/proc/sys/kernel/random/uuid").map_err(here)?;
        let token: String = uuid
            .chars()
            .filter(char::is_ascii_hexdigit)
            .take(12)
            .collect();
        let guardian = stage_command("container-guardian")
            .map_err(here)?
            .arg(&token)
            .current_dir("/")
            .stdin(Stdio::piped())
            .stdout(Stdio::null())
            .stderr(Stdio::null())
            .spawn()
            .map_err(here)?;
        Ok(Lease {
            token,
            guardian,
            is_over: false,
            images: BTreeMap::new(),
        })
    }

    /// Returns the name of the run's network, volume and own image.
    fn all(&self) -> String {
        format!("whitewater-{}", self.token)
    }

    /// The name of a node's container.
    fn name(&self, node: &str) -> String {
        format!("whitewater-{}-{node}", self.token)
    }

    fn labels(&self) -> [String; 2] {
        [
            format!("{RUN}={}", self.token),
            format!("{CONTROLLER}={}", controller()),
        ]
    }

    fn create_network(&mut self) -> Result<(), RemoteError> {
        let ([run, by], all) = (self.labels(), self.all());
        let create = ["create", "--label", &run, "--label", &by];
        docker(
            "make a network",
            &[&["network"], &create[..], &[&all]].concat(),
        )?;
        docker(
            "make a volume",
            &[&["volume"], &create[..], &[&all]].concat(),
        )
        .map(drop)
    }

    fn create_container(&mut self, container: &Container, node: &str) -> Result<(), RemoteError> {
        let image = container.image.as_str();
        let ([run, by], all, name) = (self.labels(), self.all(), self.name(node));
        let volume = format!("{all}:{BUNDLE}");
        let program = format!("{BUNDLE}/{PROGRAM}");
        let mut args = vec![
            "create",
            "--pull",
            "never",
            "--interactive",
            "--rm",
            "--name",
            &name,
            "--hostname",
            node,
            "--label",
            &run,
            "--label",
            &by,
            "--network",
            &all,
            "--network-alias",
            node,
            "--user",
            "0",
            "--workdir",
            "/",
            "--entrypoint",
            &program,
            "--no-healthcheck",
            "--log-driver",
            "none",
        ];
        for alias in &container.aliases {
            args.extend(["--network-alias", alias]);
        }
        for capability in CAPABILITIES {
            args.extend(["--cap-add", capability]);
        }
        // Our own image already contains the bundle.
        if image != all {
            args.extend(["--volume", &volume]);
        }
        let folder = self.folder(node);
        args.extend([image, SUBCOMMAND, "agent", &folder]);
        docker(&format!("make a container of {image} for {node}"), &args).map(drop)
    }

    /// Copies a file or folder into a node's container. Unlike a mount, the copy is the node's own.
    pub(crate) fn copy(&self, node: &str, from: &Path, to: &str) -> Result<(), RemoteError> {
        let (to, mut packed) = (to.trim_start_matches('/'), Ok(()));
        // An archive also makes the folders on the way.
        let mut write = |out: &mut dyn Write| {
            let mut archive = tar::Builder::new(out);
            packed = match from.is_dir() {
                true => archive.append_dir_all(to, from),
                false => archive.append_path_with_name(from, to),
            };
            archive.finish()
        };
        let action = format!("copy {} into the container {node}", from.display());
        docker_with_input(
            &action,
            &["cp", "-", &format!("{}:/", self.name(node))],
            &mut write,
        )?;
        packed.map_err(|error| RemoteError::Here(format!("failed to {action}: {error}")))
    }

    /// The agent's folder in a node's container.
    fn folder(&self, node: &str) -> String {
        format!("/{}", self.name(node))
    }

    /// Starts the agent in a node's container. Also returns the container's address.
    pub(crate) fn open(
        &self,
        node: &str,
        on_life: OnLife,
    ) -> Result<(Session, Ipv4Addr), RemoteError> {
        let name = self.name(node);
        let mut command = Command::new("docker");
        command.args(["start", "--attach", "--interactive", &name]);
        let mut opening =
            Opening::start(&mut command, on_life).map_err(|error| no_docker(&error))?;
        let hello = match opening.hello(Instant::now() + BEGIN_LIMIT) {
            Ok(hello) => hello,
            Err(why) => {
                let said = match why {
                    RecvTimeoutError::Timeout => format!("nothing within {BEGIN_LIMIT:?}"),
                    RecvTimeoutError::Disconnected => opening.ended().1,
                };
                return Err(RemoteError::NoAgent {
                    place: Place::container(node).name,
                    why: said,
                    hint: "`whitewater doctor --docker` tries what containers may do",
                });
            }
        };
        let address = address(&name, node)?;
        let served = opening.serve(Place::container(node), self.folder(node), hello);
        let session = served.map_err(|error| RemoteError::Here(format!("docker is gone: {error}")));
        Ok((session?, address))
    }

    /// Removes all resources. Call it after the agents have exited.
    ///
    /// # Errors
    /// Fails if a resource could not be removed.
    pub(crate) fn end(mut self) -> Result<(), RemoteError> {
        self.remove()
    }

    fn remove(&mut self) -> Result<(), RemoteError> {
        if std::mem::replace(&mut self.is_over, true) {
            return Ok(());
        }
        let healed = remove(&self.token);
        match healed.problems.first() {
            None => {
                // Dismiss the guardian, which may have exited already.
                let _ = self
                    .guardian
                    .stdin
                    .take()
                    .map(|mut line| line.write_all(b"."));
                let _ = self.guardian.wait();
                Ok(())
            }
            Some(problem) => {
                let left = Error::failed(problem).with_hint("`whitewater heal --docker`");
                Err(RemoteError::Here(left.into()))
            }
        }
    }
}

impl Drop for Lease {
    fn drop(&mut self) {
        // If this fails, the guardian retries.
        self.remove().or_warn("remove the containers");
    }
}

/// Waits until the controller is gone, and removes what is left of its run.
pub(super) fn guard(token: &str) -> Result<u8, StageError> {
    setsid().call("begin a session")?;
    let mut input = Vec::new();
    // Both end of input and a read error mean that the controller is gone.
    let _ = std::io::stdin().lock().read_to_end(&mut input);
    if input.is_empty() {
        remove(token);
        // A request in flight when the controller died may still create a resource.
        thread::sleep(Duration::from_secs(2));
        remove(token);
    }
    Ok(0)
}

/// Removes every resource labelled with this token, and waits until they are gone.
pub(super) fn remove(token: &str) -> Healed {
    let label = format!("label={RUN}={token}");
    let kinds: [(&str, &[&str], &[&str]); 4] = [
        (
            "container",
            &["ps", "--all"],
            &["rm", "--force", "--volumes"],
        ),
        ("network", &["network", "ls"], &["network", "rm"]),
        ("volume", &["volume", "ls"], &["volume", "rm", "--force"]),
        ("image", &["image", "ls"], &["image", "rm", "--force"]),
    ];
    let mut healed = Healed {
        folder: format!("run {token}"),
        ..Healed::default()
    };
    for (kind, list, remove) in kinds {
        if let Err(problem) = remove_kind(kind, list, remove, &label, &mut healed.done) {
            healed.problems.push(problem.into());
        }
    }
    healed
}

fn remove_kind(
    kind: &str,
    list: &[&str],
    remove: &[&str],
    label: &str,
    done: &mut Vec<String>,
) -> Result<()> {
    let deadline = Instant::now() + REMOVE_LIMIT;
    let list = [list, &["--quiet", "--filter", label]].concat();
    let mut problem = None;
    loop {
        let listed = docker(&format!("list each {kind}"), &list)?;
        let mut last = None;
        let all: Vec<&str> = listed.lines().collect();
        if all.is_empty() {
            return Ok(());
        }
        if let Some(problem) = problem {
            return Err(problem);
        }
        for one in all {
            match docker(
                &format!("remove the {kind} {one}"),
                &[remove, &[one]].concat(),
            ) {
                Ok(_) => done.push(format!("removed the {kind} {one}")),
                Err(error) => last = Some(error.into()),
            }
        }
        // Retry until the deadline: the engine may already be removing it.
        if Instant::now() >= deadline {
            problem = Some(
                last.unwrap_or_else(|| Error::failed(format!("a removed {kind} is still listed"))),
            );
        }
        thread::sleep(REMOVE_POLL);
    }
}

/// Returns this controller's identity: its PID namespace, PID and start time.
pub(super) fn controller() -> String {
    let pid = std::process::id();
    let began = began(Pid::from_raw(pid.cast_signed())).unwrap_or_default();
    format!("{}.{pid}.{began}", pid_namespace_id())
}

/// Returns whether this controller is alive, or `None` if it is in another PID namespace.
pub(super) fn is_controller_alive(controller: &str) -> Option<bool> {
    let (place, process) = controller.split_once('.')?;
    if place != pid_namespace_id() {
        return None;
    }
    let (pid, then) = process.split_once('.')?;
    let (pid, then): (i32, u64) = (pid.parse().ok()?, then.parse().ok()?);
    Some(
        began(Pid::from_raw(pid)) == Some(then)
            && crate::process::scope::is_alive(Pid::from_raw(pid)),
    )
}

/// Identifies this PID namespace across boots and machines.
fn pid_namespace_id() -> String {
    let boot = fs::read_to_string("/proc/sys/kernel/random/boot_id").unwrap_or_default();
    let namespace = fs::read_link("/proc/self/ns/pid").unwrap_or_default();
    let text = format!("{}{}", boot.trim(), namespace.display());
    text.chars().filter(char::is_ascii_alphanumeric).collect()
}

/// Returns the address of a running container.
fn address(name: &str, node: &str) -> Result<Ipv4Addr, RemoteError> {
    let format = "{{range .NetworkSettings.Networks}}{{.IPAddress}} {{end}}";
    let action = format!("find the address of the container {node}");
    let found = docker(&action, &["container", "inspect", "--format", format, name])?;
    let address = found
        .split_whitespace()
        .next()
        .and_then(|word| word.parse().ok());
    address.ok_or_else(|| RemoteError::Docker {
        action,
        said: format!("{}, which contains no IPv4 address", basics::quoted(&found)),
    })
}
