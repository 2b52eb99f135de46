//! The agent's node: its folders, its start and its disk.

use std::fs;
use std::os::unix::fs::chown;
use std::path::Path;
use std::sync::Arc;

use basics::{Context, Error, Result};
use faults::{Disks as _, Target as _};
use nix::unistd::{Uid, User as Account};
use serde_json::Value as Json;

use super::capture::Capture;
use super::{Agent, Launched, send_message};
use crate::cluster::{Cluster, ClusterOptions, ClusterSpec};
use crate::exit::NodeExit;
use crate::network::{Addresses, NetworkSpec};
use crate::node::spec::{NodeCommand, NodeSpec, Readiness, Supervision, User};
use crate::process::bundled::is_bundled;
use crate::programs;
use crate::remote::ledger::{self, Note, TOKEN};
use crate::remote::wire::{self, AgentMessage, DiskRequest, Exit, Launch, Life};
use crate::sdk::Collector;

impl Agent {
    pub(super) fn launch(&self, launch: Launch) -> Result<()> {
        let name: faults::Name = launch.name.as_str().into();
        let given = [(Arc::clone(&name), launch.address)];
        let addresses = Addresses::given(&given)?;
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
        let options = ClusterOptions {
            teardown: [(Arc::clone(&name), commands(launch.teardown)?)].into(),
            disk_model: launch.disk_model,
            supervision: Supervision {
                policies: launch
                    .restart
                    .map(|it| (name.clone(), it))
                    .into_iter()
                    .collect(),
                on_start: Some(Arc::new(|_, _| tell(Life::Start))),
                on_overdue: None,
            },
            programs: [(Arc::clone(&name), launch.programs)].into(),
            is_agent: true,
            ..ClusterOptions::default()
        };
        // A second launch is refused below.
        let _ = self.logs.set(logs);
        (self.sdk.lock()).get_or_insert_with(|| Collector::new(&launch.log_dir));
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
            network: NetworkSpec {
                seed: launch.seed,
                ..NetworkSpec::default()
            },
            disk_faults: launch.disk_faults,
            one_by_one: false,
            ready_limit_ms: launch.ready_limit_ms,
            on_exit: Arc::new(|exit: NodeExit| tell(Life::Exit(Exit::of(&exit)))),
        };
        let cluster = Cluster::start_with(spec, options)?;
        let launched = Launched {
            name: launch.name,
            cluster,
        };
        // A second node is dropped here, which stops it.
        let launched = self.node.set(launched);
        launched.map_err(|_| Error::failed("there is a node already"))?;
        self.note_init()
    }

    /// Resolves a command's program and adds the agent's token to its environment.
    fn command(&self, command: wire::Command, user: Option<User>) -> Result<NodeCommand> {
        let mut found = NodeCommand::own(command.args.into_iter().map(Into::into));
        let names = &command.programs;
        if !names.is_empty() {
            let mut programs = names.iter().filter_map(|name| programs::find(name));
            let program = programs.next();
            found.program = program.ok_or_else(|| {
                Error::failed(format!("there is no program {}", names.join(" or ")))
            })?;
        }
        let token = (TOKEN.to_owned(), self.token.clone());
        let env = command.env.into_iter().chain([token]);
        found.env = env
            .map(|(name, value)| (name.into(), value.into()))
            .collect();
        (found.user, found.folder, found.step_limit) = (user, command.folder, command.step_limit);
        Ok(found)
    }

    pub(super) fn start(&self) -> Result<Json> {
        let evidence = self.on(|node, name| node.start(name))?;
        self.note_init()?;
        Ok(evidence)
    }

    /// Records the node's init process, whose PID is known only once it runs. Until then the token,
    /// which was recorded earlier, identifies it.
    fn note_init(&self) -> Result<()> {
        let node = self.node()?;
        let Some(init) = node.cluster.node(&node.name)?.init() else {
            return Ok(());
        };
        let pid = init.as_raw();
        match ledger::began(init) {
            Some(began) => self.note(&Note::Init { pid, began }),
            None => Ok(()),
        }
    }

    /// Creates a data folder outside the agent's own. It must be new, since it may be removed later.
    fn create_data_dir(&self, launch: &Launch) -> Result<()> {
        let Some(folder) = &launch.data_home else {
            return Ok(());
        };
        let created = fs::create_dir_all(folder.parent().unwrap_or(folder))
            .and_then(|()| fs::create_dir(folder));
        created.or_failed(format_args!("failed to create {}", folder.display()))?;
        match launch.keep_data {
            true => Ok(()),
            false => self.note(&Note::Folder {
                path: folder.to_owned(),
            }),
        }
    }

    pub(super) fn on_disk(&self, request: DiskRequest) -> Result<Json> {
        self.on(|cluster, node| match request {
            DiskRequest::Arm => cluster.arm_power_loss(node).map(|()| histories::Value::Nil),
            DiskRequest::LosePower { wait_ms } => cluster.lose_power(node, wait_ms),
            DiskRequest::Impose { fault, rule } => cluster.impose(node, fault, &rule),
            DiskRequest::Lift { fault } => cluster.lift(node, fault),
            DiskRequest::Damage { path, spots } => cluster.damage(node, &path, &spots),
            DiskRequest::HasFired { fault } => cluster.has_fired(node, fault).map(Into::into),
            DiskRequest::HasSeen(access) => cluster.has_seen(node, &access).map(Into::into),
            DiskRequest::TakeCensus => cluster.take_census(node).map(|it| histories::to_value(&it)),
            DiskRequest::Harm(harm) => cluster.harm(node, &harm),
        })
    }
}

fn tell(life: Life) {
    send_message(&AgentMessage::Life(life));
}

/// Resolves the user name or number for the node's programs. In a container, which is private, they
/// really run as that user. A host's accounts are not ours, so there a user namespace maps it.
fn user_of(user: &str) -> Result<User> {
    let number = user.parse().ok();
    let found = match number {
        Some(number) => Account::from_uid(Uid::from_raw(number)),
        None => Account::from_name(user),
    };
    let (number, group) = match (found, number) {
        (Ok(Some(found)), _) => (found.uid.as_raw(), found.gid.as_raw()),
        // A UID needs no account entry, and an image may have none at all. Images count on the
        // group that Docker gives such a user.
        (_, Some(number)) => (number, 0),
        (Ok(None), None) => return Err(Error::failed(format!("there is no user {user}"))),
        (Err(error), None) => {
            return Err(Error::failed(format!(
                "cannot look up the user {user}: {error}"
            )));
        }
    };
    Ok(match is_bundled() {
        true => User::Real(number, group),
        false => User::Mapped(number),
    })
}

/// Creates the node's folders and files.
fn create_node_files(launch: &Launch, user: Option<User>) -> Result<()> {
    let failed = |path: &Path| format!("failed to write {}", path.display());
    let own = |path: &Path| match user {
        Some(User::Real(user, group)) => chown(path, Some(user), Some(group)),
        _ => Ok(()),
    };
    for folder in [&launch.folder, &launch.data_dir, &launch.log_dir] {
        let made = fs::create_dir_all(folder).and_then(|()| own(folder));
        made.or_failed(failed(folder))?;
    }
    for (path, text) in &launch.files {
        let folder = path.parent().unwrap_or(&launch.folder);
        let written = crate::write_file(path, text)
            .and_then(|()| own(folder))
            .and_then(|()| own(path));
        written.or_failed(failed(path))?;
    }
    Ok(())
}
