//! The system under test: its definition, filled in for one run's nodes.

mod inventory;

use std::collections::BTreeMap;
use std::fs;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use cluster::remote::{NodePlace, RemoteNode, Shell};
use cluster::{Addresses, NodeCommand, NodeSpec, Readiness, Teardown, User, VersionSpec};
use faults::Name;
use systems::{Definition, Layout, Place, Probe, Scope, Step};
use workloads::clients::{ClientOptions, Complaints, Factory, Node, Setting, over_kv};

use super::probe::NodeProbe;
use super::view::RoleProbe;
use crate::plan::programs::{self, Found, Missing};
use crate::plan::{Plan, SystemPlan};
use crate::store::RunFolder;

/// The time limit for one bootstrap command, in milliseconds.
const BOOTSTRAP_LIMIT_MS: u64 = 60_000;

/// The system under test.
pub(super) struct System {
    pub definition: Arc<Definition>,
    pub program: Found,
    /// The named versions, oldest first. The first is `program`. Empty if the plan names none.
    versions: Vec<(String, Found)>,
    places: Vec<Place>,
    /// Each node's shell, if commands for it do not run locally.
    shells: Vec<Option<Shell>>,
    plan: SystemPlan,
    /// Every program that the definition runs.
    programs: Vec<inventory::Used>,
}

impl System {
    /// Finds the program, and gives every node its place in the run folder.
    pub fn new(plan: &Plan, folder: &RunFolder, addresses: &Addresses) -> Result<Self, String> {
        let plan = plan.system.clone();
        let definition = plan.definition().map_err(|error| error.to_string())?;
        let versions = plan.versions.iter().map(|version| {
            let found = programs::find_version(&definition, version, plan.here());
            Ok((version.name.clone(), found?))
        });
        let versions = versions.collect::<Result<Vec<_>, Missing>>();
        let versions = versions.map_err(|error| error.to_string())?;
        let program = match versions.first() {
            Some((_, first)) => Ok(first.clone()),
            None => programs::find(&definition, plan.binary.as_deref(), plan.here()),
        };
        let program = program.map_err(|error| error.to_string())?;
        // A run with several versions ends on any of them, so all must need the change.
        let adapt = |found: &Found| definition.adapted_to(found.version.as_deref()?);
        let adapted = adapt(&program).filter(|_| versions.iter().all(|it| adapt(&it.1).is_some()));
        let definition = adapted.map_or(definition, Arc::new);
        let place = |(name, ip): (&Arc<str>, _)| {
            let folder = folder.node_path(name);
            Place {
                name: name.to_string(),
                ip,
                data: folder.join("data"),
                folder,
            }
        };
        let system = System {
            definition,
            program,
            versions,
            places: addresses.nodes().map(place).collect(),
            shells: Vec::new(),
            plan,
            programs: Vec::new(),
        };
        system.with_programs_recorded(folder)
    }

    /// Lists the programs of the run, also in its folder.
    fn with_programs_recorded(mut self, folder: &RunFolder) -> Result<Self, String> {
        self.programs = self.inventory().map_err(|why| self.problem(&why))?;
        let list = serde_json::to_vec_pretty(&self.programs).map_err(|error| error.to_string())?;
        let written = folder.write(inventory::FILE, &list);
        written.map_err(|error| error.to_string())?;
        Ok(self)
    }

    /// Says which programs of the run are not of the nodes' installation, if any.
    pub fn mix(&self) -> Option<String> {
        inventory::mix(&self.programs)
    }

    /// Creates the system for nodes on hosts or in containers. Also returns the candidate names of
    /// the nodes' program there. An empty list means this executable.
    pub fn remote(
        plan: &Plan,
        folder: &RunFolder,
        places: &[NodePlace],
    ) -> Result<(Self, Vec<String>), String> {
        let plan = plan.system.clone();
        let definition = plan.definition().map_err(|error| error.to_string())?;
        let found = programs::on_hosts(&definition, plan.binary.as_deref());
        let (program, programs) = found.map_err(|error| error.to_string())?;
        let programs = match plan.binary {
            Some(_) => programs,
            None => programs::filled(&programs, plan.here()),
        };
        let shells = places.iter().map(|place| place.shell.clone()).collect();
        let run = folder.path().file_name().unwrap_or_default().display();
        let home = |place: &NodePlace| match &plan.data_dir {
            Some(chosen) => chosen.join(format!("{run}-{}", place.name)),
            None => place.folder.clone(),
        };
        let places = places.iter().map(|place| Place {
            name: place.name.to_string(),
            ip: place.address,
            data: home(place).join("data"),
            folder: place.folder.clone(),
        });
        let system = System {
            definition,
            program,
            versions: Vec::new(),
            places: places.collect(),
            shells,
            plan,
            programs: Vec::new(),
        };
        Ok((system.with_programs_recorded(folder)?, programs))
    }

    /// Describes the system and its program for the user.
    pub fn describe(&self) -> String {
        let mut text = self.definition.name.clone();
        let describe = |Found { path, version, .. }: &Found| {
            let path = path.as_ref().map(|path| format!("({})", path.display()));
            let parts = [version.clone(), path].into_iter().flatten();
            parts.map(|part| format!(" {part}")).collect::<String>()
        };
        match &self.versions[..] {
            [] => text.push_str(&describe(&self.program)),
            versions => {
                let versions = versions.iter().map(|(name, found)| match &found.path {
                    Some(path) => format!("{name} ({})", path.display()),
                    None => name.clone(),
                });
                let versions: Vec<String> = versions.collect();
                let plural = if versions.len() > 1 { "s" } else { "" };
                text.push_str(&format!(" in version{plural} {}", versions.join(", ")));
            }
        }
        if let Some(mix) = self.mix() {
            text.push_str(&format!(", {mix}"));
        }
        if self.definition.roles.is_none() {
            text.push_str(": no leaders, so faults of the leader hit the first node drawn");
        }
        text
    }

    /// Returns the specification of each node.
    pub fn nodes(&self) -> Result<Vec<NodeSpec>, String> {
        let numbers = 0..self.places.len();
        numbers
            .map(|at| self.node(at).map_err(|why| self.problem(&why)))
            .collect()
    }

    fn node(&self, at: usize) -> Result<NodeSpec, String> {
        let place = &self.places[at];
        for path in [&place.folder, &place.data] {
            if path.to_str().is_none() {
                return Err(format!("the folder {} is not text", path.display()));
            }
        }
        let version = self.versions.first().map(|(name, _)| name.as_str());
        let mut commands = self.commands(at, &self.program, version)?;
        if let Some(main) = commands.first_mut() {
            let args = self.layout().args_of_new_cluster(at)?;
            main.args.extend(args.into_iter().map(Into::into));
        }
        let prepare = self.as_user(self.steps(&self.definition.prepare, at, &self.program)?)?;
        let port = self.definition.port(&self.definition.ready.port);
        let readiness = match &self.definition.ready.ask {
            None => Readiness::TcpPort(port),
            Some(ask) => {
                let probe = NodeProbe::new(ask, self, at)?;
                Readiness::Answer(port, Arc::new(move |_| probe.ask_blocking().map(drop)))
            }
        };
        Ok(NodeSpec {
            name: place.name.as_str().into(),
            commands,
            prepare,
            readiness,
            data_dir: place.data.clone(),
            log_dir: place.folder.clone(),
        })
    }

    /// Returns the commands of node `at` for this program and optional version.
    fn commands(
        &self,
        at: usize,
        program: &Found,
        version: Option<&str>,
    ) -> Result<Vec<NodeCommand>, String> {
        let scope = self.scope_of(at, program)?;
        let mut args = self.layout().args(at)?;
        if self.definition.program.embedded.is_some() {
            let bugs = self.plan.bugs.iter();
            args.extend(bugs.flat_map(|bug| ["--bug".to_owned(), bug.clone()]));
        }
        if let Some(version) = version {
            args.extend(self.layout().args_of_version(at, version)?);
        }
        let args = program.subcommand.iter().chain(&args).map(Into::into);
        let mut main = NodeCommand::own(args);
        if let Some(path) = &program.path {
            main.program.clone_from(path);
        }
        for (name, value) in &self.definition.node.env {
            main.env.push((name.into(), scope.fill(value)?.into()));
        }
        let mut commands = vec![main];
        commands.extend(self.steps(&self.definition.beside, at, program)?);
        self.as_user(commands)
    }

    /// Makes local commands run as the user that the definition names.
    fn as_user(&self, mut commands: Vec<NodeCommand>) -> Result<Vec<NodeCommand>, String> {
        if let Some(user) = &self.definition.node.user
            && self.plan.is_here()
        {
            let user = User::Mapped(user_number(user)?);
            let all = commands.iter_mut();
            all.for_each(|command| command.user = Some(user));
        }
        Ok(commands)
    }

    /// Returns each node's restart commands, if they differ from those of its first start.
    pub fn restarts(&self) -> Result<BTreeMap<Name, Vec<NodeCommand>>, String> {
        if self.definition.node.args_of_new_cluster.is_empty() {
            return Ok(BTreeMap::new());
        }
        let places = self.places.iter().enumerate();
        let commands = places.map(|(at, place)| {
            let commands = self.commands(at, &self.program, None);
            let commands = commands.map_err(|why| self.problem(&why))?;
            Ok((place.name.as_str().into(), commands))
        });
        commands.collect()
    }

    /// The commands that each node runs after its last stop.
    pub fn teardown(&self) -> Result<Teardown, String> {
        let of_node = |(at, place): (usize, &Place)| {
            Ok((
                place.name.as_str().into(),
                self.as_user(self.steps(&self.definition.teardown, at, &self.program)?)?,
            ))
        };
        self.places.iter().enumerate().map(of_node).collect()
    }

    /// Returns each node's commands per version, oldest first. Empty if the plan names no versions.
    pub fn versions(&self) -> Result<Vec<VersionSpec>, String> {
        let versions = self.versions.iter().map(|(name, program)| {
            let commands = self.places.iter().enumerate().map(|(at, place)| {
                let commands = self.commands(at, program, Some(name));
                let commands = commands.map_err(|why| self.problem(&why))?;
                Ok((place.name.as_str().into(), commands))
            });
            Ok(VersionSpec {
                name: name.clone(),
                commands: commands.collect::<Result<_, String>>()?,
            })
        });
        versions.collect()
    }

    /// Returns the commands of the steps that apply to node `at`, while it runs `own`.
    fn steps(&self, steps: &[Step], at: usize, own: &Found) -> Result<Vec<NodeCommand>, String> {
        let scope = self.scope_of(at, own)?;
        let steps = steps.iter().filter(|step| step.on.has(at));
        let commands = steps.map(|step| {
            let words = step.command.iter().map(|word| scope.fill(word));
            let words = words.collect::<Result<Vec<_>, _>>()?;
            let (program, args) = words.split_first().ok_or("there is no command")?;
            let mut command = NodeCommand::own(args.iter().map(Into::into));
            command.program = match self.plan.is_here() {
                true => self.program_named(program),
                // The agent looks up the program.
                false => program.into(),
            };
            Ok(command)
        });
        commands.collect()
    }

    /// Writes the files that the definition gives every node.
    pub fn write_files(&self) -> Result<(), String> {
        for (at, place) in self.places.iter().enumerate() {
            for folder in [&place.folder, &place.data] {
                fs::create_dir_all(folder)
                    .map_err(|error| format!("failed to create {}: {error}", folder.display()))?;
            }
            for (path, text) in self.files(at)? {
                let folder = path.parent().unwrap_or(&place.folder);
                let written = fs::create_dir_all(folder).and_then(|()| fs::write(&path, text));
                written.map_err(|error| format!("failed to write {}: {error}", path.display()))?;
            }
        }
        Ok(())
    }

    /// Returns the path and content of each file that the definition gives node `at`.
    fn files(&self, at: usize) -> Result<Vec<(PathBuf, String)>, String> {
        let scope = self.scope(at)?;
        let files = self.definition.files.iter().filter(|file| file.on.has(at));
        let files = files.map(|file| Ok((scope.fill(&file.path)?.into(), scope.fill(&file.text)?)));
        files.collect()
    }

    /// Returns the specification of each node on a host or in a container.
    pub fn remote_nodes(&self, folder: &RunFolder) -> Result<Vec<RemoteNode>, String> {
        let nodes = self.nodes()?.into_iter().enumerate().map(|(at, spec)| {
            let here = folder.node_path(&spec.name);
            let streams = ["stdout.log", "stderr.log"].map(|name| here.join(name));
            let logs = self.own_logs(at)?;
            let kept = logs.iter().map(|log| self.kept(folder, at, log));
            Ok(RemoteNode {
                fetched: streams.into_iter().chain(kept).collect(),
                spec,
                folder: self.places[at].folder.clone(),
                files: self.files(at)?,
                logs,
            })
        });
        nodes.collect()
    }

    /// Returns node `at`'s logs other than its standard streams, as paths on its host.
    pub fn own_logs(&self, at: usize) -> Result<Vec<PathBuf>, String> {
        let scope = self.scope(at)?;
        let files = self.definition.logs.files.iter();
        files.map(|file| Ok(scope.fill(file)?.into())).collect()
    }

    /// Returns the local path of one of node `at`'s logs.
    pub fn kept(&self, folder: &RunFolder, at: usize, log: &Path) -> PathBuf {
        if self.plan.is_here() {
            return log.to_owned();
        }
        let place = &self.places[at];
        let below = log.strip_prefix(&place.folder);
        let below = below.or_else(|_| log.strip_prefix("/")).unwrap_or(log);
        folder.node_path(&place.name).join(below)
    }

    /// Runs the bootstrap commands. Call it on a thread whose network reaches every node.
    pub fn bootstrap(&self) -> Result<(), String> {
        for words in &self.definition.start.bootstrap {
            let probe = NodeProbe::new(&Probe::Command(words.clone()), self, 0)?;
            let done = probe.within(BOOTSTRAP_LIMIT_MS).ask_blocking();
            done.map_err(|why| format!("failed to start the cluster as a whole: {why}"))?;
        }
        Ok(())
    }

    /// Returns the nodes with their client addresses.
    pub fn client_nodes(&self) -> Arc<[Node]> {
        let port = self.definition.client_port();
        let nodes = self.places.iter().map(|place| Node {
            name: place.name.as_str().into(),
            address: SocketAddr::from((place.ip, port)),
        });
        nodes.collect()
    }

    /// Returns the client factory and the list in which clients report their own errors.
    pub fn clients(
        &self,
        plan: &Plan,
        folder: &RunFolder,
    ) -> Result<(Box<dyn Factory>, Complaints), String> {
        let client = self.client()?;
        let complaints = Complaints::default();
        let log_folder = folder.path().join("clients");
        if matches!(client, ClientOptions::Program(_)) {
            std::fs::create_dir_all(&log_folder)
                .map_err(|error| format!("failed to create {}: {error}", log_folder.display()))?;
        }
        let setting = Setting {
            seed: plan.seed,
            nodes: self.client_nodes(),
            workload: plan.workload.name.as_str().into(),
            timeout_ms: plan.workload.timeout_ms,
            complaints: complaints.clone(),
            log_folder,
        };
        let stores = client
            .factory(setting)
            .map_err(|error| self.problem(&error.to_string()))?;
        let workload = plan.workload.name.as_str();
        if client.speaks(workload) {
            return Ok((stores, complaints));
        }
        let factory = over_kv::factory(workload, stores).ok_or_else(|| {
            let client = client.name();
            self.problem(&format!(
                "the client {client} cannot do the workload {workload}"
            ))
        })?;
        Ok((factory, complaints))
    }

    /// Returns the client's options, with placeholders filled in.
    fn client(&self) -> Result<ClientOptions, String> {
        let client = self.plan.client().map_err(|error| error.to_string())?;
        let filled = self.layout().client(&client);
        filled.map_err(|error| self.problem(&error.to_string()))
    }

    /// Returns each node's role probe. Empty for a leaderless system.
    pub fn role_probes(&self) -> Result<Vec<RoleProbe>, String> {
        let Some(roles) = &self.definition.roles else {
            return Ok(Vec::new());
        };
        let numbers = 0..self.places.len();
        numbers
            .map(|at| {
                let probe = NodeProbe::new(&roles.ask, self, at);
                let filled = self.scope(at).and_then(|scope| roles.filled(&scope));
                let one = probe.and_then(|probe| {
                    Ok(RoleProbe {
                        probe,
                        roles: filled?,
                    })
                });
                one.map_err(|why| self.problem(&why))
            })
            .collect()
    }

    /// Returns the number of nodes.
    pub fn nodes_count(&self) -> usize {
        self.places.len()
    }

    /// Returns the name, address and folders of node `at`.
    pub fn place(&self, at: usize) -> &Place {
        &self.places[at]
    }

    /// Returns the shell of node `at`, or `None` if commands for it run locally.
    pub fn shell(&self, at: usize) -> Option<&Shell> {
        self.shells.get(at)?.as_ref()
    }

    /// Returns the placeholder values for node `at`.
    pub fn scope(&self, at: usize) -> Result<Scope, String> {
        self.scope_of(at, &self.program)
    }

    /// Returns the placeholder values for node `at`, while it runs this program.
    fn scope_of(&self, at: usize, program: &Found) -> Result<Scope, String> {
        let path = self.path_of(program);
        let scope = self.layout().scope(at)?.running(&path);
        // A remote node's program may be a bare name. Its tools are then where a candidate is.
        let candidates = self.candidates();
        let mut paths = [path.as_path()]
            .into_iter()
            .chain(candidates.iter().map(Path::new));
        let folder = paths.find_map(|path| path.parent().filter(|it| *it != Path::new("")));
        Ok(match folder {
            Some(folder) => scope.beside(folder),
            None => scope,
        })
    }

    /// Returns the path of the nodes' program. For remote nodes, it is the first name to look up.
    fn path_of(&self, program: &Found) -> PathBuf {
        let named = program.path.clone().or_else(|| self.plan.binary.clone());
        let named = named.or_else(|| self.candidates().first().map(PathBuf::from));
        named.unwrap_or_else(|| std::env::current_exe().unwrap_or_default())
    }

    fn candidates(&self) -> Vec<String> {
        programs::filled(&self.definition.program.candidates, self.plan.here())
    }

    /// Resolves a program name from the definition to the path to execute.
    pub fn program_named(&self, name: &str) -> PathBuf {
        cluster::programs::find(name).unwrap_or_else(|| name.into())
    }

    fn layout(&self) -> Layout<'_> {
        Layout {
            definition: &self.definition,
            nodes: &self.places,
            here: self.plan.here(),
            options: &self.plan.options,
        }
    }

    fn problem(&self, why: &str) -> String {
        format!(
            "cannot use the definition of {}: {why}",
            self.definition.name
        )
    }
}

/// Resolves a user name or number to a UID.
fn user_number(user: &str) -> Result<u32, String> {
    if let Ok(number) = user.parse() {
        return Ok(number);
    }
    match nix::unistd::User::from_name(user) {
        Ok(Some(user)) => Ok(user.uid.as_raw()),
        Ok(None) => Err(format!("there is no user {user} on this machine")),
        Err(error) => Err(format!("cannot look up the user {user}: {error}")),
    }
}
