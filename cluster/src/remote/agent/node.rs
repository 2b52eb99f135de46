//! The agent's node: its folders, its start and its disk.

use std::fs;
use std::io;
use std::os::unix::fs::chown;
use std::path::Path;
use std::sync::Arc;

use faults::{Disks as _, Target as _};
use nix::unistd::{Pid, Uid, User as Account};
use serde_json::Value as Json;

use super::capture::Capture;
use super::{Agent, Launched, send_message};
use crate::cluster::{Cluster, ClusterSpec, Teardown};
use crate::exit::NodeExit;
use crate::network::{Addresses, NetworkSpec};
use crate::node::spec::{NodeCommand, NodeSpec, Readiness, User};
use crate::process::bundled::is_bundled;
use crate::remote::ledger::{self, Note, TOKEN};
use crate::remote::wire::{self, AgentMessage, DiskRequest, Exit, Launch, to_json};
use crate::{doctor, programs};

impl Agent {
    pub(super) fn launch(&self, launch: Launch) -> Result<(), String> {
        let name: faults::Name = launch.name.as_str().into();
        let given = [(Arc::clone(&name), launch.address)];
        let addresses = Addresses::given(&given).map_err(|error| error.to_string())?;
        let user = launch.user.as_deref().map(user_of).transpose()?;
        // The ledger is applied in reverse, so processes are killed before their folder is removed.
        self.create_data_dir(&launch)?;
        self.note(&Note::Processes {
            token: self.token.clone(),
        })?;
        create_node_files(&launch, user)?;
        let commands = |commands: Vec<wire::Command>| {
            let commands = commands.into_iter();
            let all = commands.map(|command| self.command(command, user));
            all.collect::<Result<Vec<_>, _>>()
        };
        let mut logs = ["stdout.log", "stderr.log"]
            .map(|name| launch.log_dir.join(name))
            .to_vec();
        logs.extend(launch.logs);
        if let Some((frame_bytes, peers)) = &launch.capture {
            let file = launch.folder.join("packets.pcap");
            *self.capture.lock() = Some(Capture::start(self, &file, *frame_bytes, peers)?);
            logs.push(file);
        }
        let teardown = Teardown::from([(Arc::clone(&name), commands(launch.teardown)?)]);
        let disks = match launch.disk_faults {
            true => doctor::try_disks(),
            false => Err(crate::cluster::no_disks()),
        };
        // A second launch is refused below.
        let _ = self.logs.set(logs);
        let spec = ClusterSpec {
            addresses,
            nodes: vec![NodeSpec {
                name,
                commands: commands(launch.commands)?,
                prepare: commands(launch.prepare)?,
                data_dir: launch.data_dir,
                log_dir: launch.log_dir,
                readiness: launch.port.map_or(Readiness::Started, Readiness::TcpPort),
            }],
            network: NetworkSpec::default(),
            disk_faults: launch.disk_faults,
            one_by_one: false,
            ready_limit_ms: launch.ready_limit_ms,
            on_exit: Arc::new(|exit: NodeExit| send_message(&AgentMessage::Exit(Exit::of(&exit)))),
        };
        let cluster =
            Cluster::start_on(spec, teardown, disks).map_err(|error| error.to_string())?;
        if launch.ordered_disk {
            cluster.order_disks();
        }
        let launched = Launched {
            name: launch.name,
            cluster,
        };
        // A second node is dropped here, which stops it.
        let launched = self.node.set(launched);
        launched.map_err(|_| "there is a node already".to_owned())?;
        let init = self.on(|node, name| node.start(name))?;
        self.note_init(&wire::from_json(&init))
    }

    /// Resolves a command's program and adds the agent's token to its environment.
    fn command(&self, command: wire::Command, user: Option<User>) -> Result<NodeCommand, String> {
        let mut found = NodeCommand::own(command.args.into_iter().map(Into::into));
        let names = &command.programs;
        if !names.is_empty() {
            let mut programs = names.iter().filter_map(|name| programs::find(name));
            let program = programs.next();
            found.program =
                program.ok_or_else(|| format!("there is no program {}", names.join(" or ")))?;
        }
        let token = (TOKEN.to_owned(), self.token.clone());
        let env = command.env.into_iter().chain([token]);
        found.env = env
            .map(|(name, value)| (name.into(), value.into()))
            .collect();
        found.user = user;
        Ok(found)
    }

    pub(super) fn start(&self) -> Result<Json, String> {
        let node = self.node()?;
        let evidence = node
            .cluster
            .start(&node.name)
            .map_err(|error| error.to_string())?;
        self.note_init(&evidence)?;
        Ok(to_json(&evidence))
    }

    /// Records the node's init process, whose PID is known only once it runs. Until then the token,
    /// which was recorded earlier, identifies it.
    fn note_init(&self, evidence: &histories::Value) -> Result<(), String> {
        let pid = evidence.get("init").and_then(histories::Value::as_int);
        let Some(pid) = pid.and_then(|pid| i32::try_from(pid).ok()) else {
            return Ok(());
        };
        match ledger::began(Pid::from_raw(pid)) {
            Some(began) => self.note(&Note::Init { pid, began }),
            None => Ok(()),
        }
    }

    /// Creates a data folder outside the agent's own. It must be new, since it may be removed later.
    fn create_data_dir(&self, launch: &Launch) -> Result<(), String> {
        let Some(folder) = &launch.data_home else {
            return Ok(());
        };
        let created = fs::create_dir_all(folder.parent().unwrap_or(folder))
            .and_then(|()| fs::create_dir(folder));
        created.map_err(|error| format!("failed to create {}: {error}", folder.display()))?;
        match launch.keep_data {
            true => Ok(()),
            false => self.note(&Note::Folder {
                path: folder.to_owned(),
            }),
        }
    }

    pub(super) fn on_disk(&self, request: DiskRequest) -> Result<Json, String> {
        self.on(|cluster, node| match request {
            DiskRequest::Arm => cluster.arm_power_loss(node).map(|()| histories::Value::Nil),
            DiskRequest::LosePower { wait_ms } => cluster.lose_power(node, wait_ms),
            DiskRequest::Impose { fault, rule } => cluster.impose(node, fault, &rule),
            DiskRequest::Lift { fault } => cluster.lift(node, fault),
            DiskRequest::Damage { path, spots } => cluster.damage(node, &path, &spots),
        })
    }
}

/// Resolves the user name or number for the node's programs. In a container, which is private, they
/// really run as that user. A host's accounts are not ours, so there a user namespace maps it.
fn user_of(user: &str) -> Result<User, String> {
    let number = user.parse().ok();
    let found = match number {
        Some(number) => Account::from_uid(Uid::from_raw(number)),
        None => Account::from_name(user),
    };
    let (number, group) = match (found, number) {
        (Ok(Some(found)), _) => (found.uid.as_raw(), found.gid.as_raw()),
        // A UID needs no account entry, and an image may have none at all.
        (_, Some(number)) => (number, number),
        (Ok(None), None) => return Err(format!("there is no user {user}")),
        (Err(error), None) => return Err(format!("cannot look up the user {user}: {error}")),
    };
    Ok(match is_bundled() {
        true => User::Real(number, group),
        false => User::Mapped(number),
    })
}

/// Creates the node's folders and files.
fn create_node_files(launch: &Launch, user: Option<User>) -> Result<(), String> {
    let failed =
        |path: &Path, error: io::Error| format!("failed to write {}: {error}", path.display());
    let own = |path: &Path| match user {
        Some(User::Real(user, group)) => chown(path, Some(user), Some(group)),
        _ => Ok(()),
    };
    for folder in [&launch.folder, &launch.data_dir, &launch.log_dir] {
        let made = fs::create_dir_all(folder).and_then(|()| own(folder));
        made.map_err(|error| failed(folder, error))?;
    }
    for (path, text) in &launch.files {
        let folder = path.parent().unwrap_or(&launch.folder);
        let written = fs::create_dir_all(folder)
            .and_then(|()| fs::write(path, text))
            .and_then(|()| own(folder))
            .and_then(|()| own(path));
        written.map_err(|error| failed(path, error))?;
    }
    Ok(())
}
