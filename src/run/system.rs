//! The system under test: its definition, filled in for one run's nodes, one group at a time.

mod access;
pub(crate) mod commands;
mod counters;
pub(crate) mod failpoints;
pub(crate) mod groups;
mod inventory;
mod joining;
mod load;
pub(crate) mod members;
mod nodes;
pub(crate) mod probe;
mod steps;
mod wrapped;

use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsString;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::AtomicUsize;

use basics::{Error, Result};
use cluster::network::DNS_PORT;
use cluster::remote::{NodePlace, Remote, Shell};
use cluster::{Addresses, Mode};
use faults::Name;
use systems::definition::Definition;
use systems::layout::Layout;
use systems::{Captured, Place, Scope};
use workloads::clients::Node;
use workloads::clients::generic::Methods;
use workloads::clients::options::ClientOptions;
use workloads::clients::program::Probers;
use workloads::clients::protocol::Setting;

use crate::plan::format::SystemPlan;
use crate::plan::groups::RaftGroups;
use crate::plan::programs::{self, Found};
use crate::run::leftovers::temporary;
use crate::store::RunFolder;

/// One group of the system's nodes, or all if it has no groups. Nodes are numbered within it.
#[derive(Clone)]
pub(crate) struct System {
    /// Whether it is the run's main group.
    pub is_main: bool,
    pub definition: Arc<Definition>,
    pub raft_groups: Option<RaftGroups>,
    pub program: Found,
    /// What `program` has started, if it is only a wrapper.
    wrapped: Option<Found>,
    /// The named versions, oldest first. The first is `program`. Empty if the plan names none.
    versions: Vec<(String, Found)>,
    places: Vec<Place>,
    /// The nodes of every group that has a name.
    groups: BTreeMap<String, Vec<Place>>,
    /// Each node's shell, if commands for it do not run locally.
    shells: Vec<Option<Shell>>,
    /// Whether the nodes see this machine's programs and files.
    is_local: bool,
    temporary: temporary::Directories,
    counters: Option<counters::Counters>,
    plan: SystemPlan,
    /// Every program that the definition runs.
    programs: Vec<inventory::Used>,
    /// Whether the nodes resolve each other by name.
    has_names: bool,
    /// Whether a fault holds single threads of the nodes.
    holds_threads: bool,
    /// What the steps of the run have captured. `None` while its programs are listed.
    captured: Option<Captured>,
    lives: steps::Lives,
    /// How often each node has been replaced. Clones share the counts.
    replacements: Arc<[AtomicUsize]>,
    /// The nodes that lists leave out, since they are no members.
    outsiders: Vec<usize>,
    certificates: access::Certificates,
    /// The copies of the client program that answer probes.
    probers: Arc<Probers>,
    pub traced_roles: probe::TracedRoles,
    grpc_methods: Methods,
}

impl System {
    /// Finds the group's program, and gives each of its nodes its place in the run folder.
    pub(crate) fn local(
        plan: SystemPlan,
        setting: &Setting,
        folder: &RunFolder,
        addresses: &Addresses,
    ) -> Result<Self> {
        let definition = plan.definition().map_err(Error::failed)?;
        let versions = plan.versions.iter().map(|version| {
            let found = programs::find_version(&definition, version, plan.here());
            Ok((version.name.clone(), found.map_err(Error::failed)?))
        });
        let versions: Vec<_> = versions.collect::<Result<_>>()?;
        let program = match versions.first() {
            Some((_, first)) => Ok(first.clone()),
            None => programs::find(&definition, plan.binary.as_deref(), plan.here()),
        };
        let program = program.map_err(Error::failed)?;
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
        let nodes = addresses.nodes().filter(|it| plan.nodes.contains(it.0));
        let places: Vec<Place> = nodes.map(place).collect();
        let serves_names = |it: &Definition| it.ports.values().any(|port| *port == DNS_PORT);
        let has_names =
            addresses.mode() == Mode::Sandbox && !definition.each_group().iter().any(serves_names);
        let temporary = temporary::Directories::of_group(&plan, &definition, folder)?;
        Ok(System {
            is_main: false,
            raft_groups: None,
            groups: BTreeMap::new(),
            has_names,
            holds_threads: false,
            captured: None,
            lives: steps::Lives::default(),
            replacements: places.iter().map(|_| AtomicUsize::default()).collect(),
            outsiders: Vec::new(),
            traced_roles: Arc::default(),
            grpc_methods: Methods::default(),
            wrapped: None,
            certificates: access::Certificates::default(),
            probers: load::probers(setting, client_nodes(&definition, &places)),
            definition,
            program,
            versions,
            places,
            shells: Vec::new(),
            is_local: true,
            counters: None,
            temporary,
            plan,
            programs: Vec::new(),
        })
    }

    /// Says which programs of the run are not of the nodes' installation, if any.
    pub(crate) fn mix(&self) -> Option<String> {
        inventory::mix(&self.programs)
    }

    /// Creates the group for nodes on hosts or in containers.
    pub(crate) fn remote(
        plan: SystemPlan,
        setting: &Setting,
        folder: &RunFolder,
        remote: &Remote,
        places: &[NodePlace],
    ) -> Result<Self> {
        let mut definition = plan.definition().map_err(Error::failed)?;
        if let Some(image) = plan.nodes.first().and_then(|node| remote.image(node)) {
            groups::follow_image(Arc::make_mut(&mut definition), image)?;
        }
        let found = programs::on_hosts(&definition, plan.binary.as_deref());
        let (program, _) = found.map_err(Error::failed)?;
        let places = Vec::from_iter(places.iter().filter(|it| plan.nodes.contains(&it.name)));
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
        let places: Vec<Place> = places.collect();
        Ok(System {
            is_main: false,
            raft_groups: None,
            groups: BTreeMap::new(),
            has_names: plan.docker.is_some(),
            holds_threads: false,
            captured: None,
            lives: steps::Lives::default(),
            replacements: places.iter().map(|_| AtomicUsize::default()).collect(),
            outsiders: Vec::new(),
            traced_roles: Arc::default(),
            grpc_methods: Methods::default(),
            wrapped: None,
            certificates: access::Certificates::default(),
            probers: load::probers(setting, client_nodes(&definition, &places)),
            definition,
            program,
            versions: Vec::new(),
            places,
            shells,
            is_local: false,
            counters: None,
            temporary: temporary::Directories::default(),
            plan,
            programs: Vec::new(),
        })
    }

    /// Returns the names to look up for the program of remote nodes. Empty means this executable.
    pub(crate) fn remote_programs(&self) -> Vec<String> {
        match &self.plan.binary {
            Some(binary) => vec![binary.display().to_string()],
            None => self.candidates(),
        }
    }

    /// Returns its name as a group, if the system has several.
    pub(crate) fn group(&self) -> Option<&str> {
        self.definition
            .group
            .as_deref()
            .filter(|_| self.groups.len() > 1)
    }

    /// Returns the Raft group that faults and commands aim at, if the definition declares any.
    pub(crate) fn aimed_raft_group(&self) -> Option<&str> {
        self.raft_groups.as_ref().map(|groups| &*groups.aimed)
    }

    /// Returns whether its leader is inferred. Between two nodes, traffic has no centre.
    pub(crate) fn infers_leader(&self) -> bool {
        self.is_main && self.definition.infers_leader() && self.nodes_count() >= 3
    }

    /// Returns where clients and probes reach the named port of node `at`.
    fn address(&self, port: &str, at: usize) -> SocketAddr {
        (self.places[at].ip, self.definition.port_of(port, at)).into()
    }

    /// Returns where node `at` must accept connections to be ready. Port 0 stands for nowhere.
    pub(crate) fn ready_address(&self, at: usize) -> SocketAddr {
        match &self.definition.ready {
            ready if ready.only_ask => (self.places[at].ip, 0).into(),
            ready => self.address(&ready.port, at),
        }
    }

    /// Returns the ports that each node has on the shared loopback. Empty if they have none.
    pub(crate) fn localhost(&self) -> Vec<(Name, Vec<u16>)> {
        let names = self.definition.localhost.keys();
        let ports = (0..)
            .map(|at| Vec::from_iter(names.clone().map(|name| self.definition.port_of(name, at))));
        self.names()
            .iter()
            .cloned()
            .zip(ports)
            .filter(|(_, ports)| !ports.is_empty())
            .collect()
    }

    /// Returns the names of its nodes.
    pub(crate) fn names(&self) -> &[Name] {
        &self.plan.nodes
    }

    /// Describes the system and its program for the user.
    pub(crate) fn describe(&self) -> String {
        let mut text = match self.group() {
            Some(group) => format!("group {group} ({}):", self.names().join(" ")),
            None => self.definition.name.clone(),
        };
        text.extend(
            self.definition
                .image
                .as_ref()
                .and(self.plan.docker.as_ref())
                .map(|it| format!(" image {it}")),
        );
        let describe = |Found { path, version, .. }: &Found| {
            let path = path.as_ref().map(|path| format!("({})", path.display()));
            let parts = [version.clone(), path].into_iter().flatten();
            parts.map(|part| format!(" {part}")).collect::<String>()
        };
        match &self.versions[..] {
            [] => text.push_str(&describe(self.wrapped.as_ref().unwrap_or(&self.program))),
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
        if let Some(RaftGroups { names, aimed }) = &self.raft_groups {
            let count = crate::units::amount(names.len() as u64, "Raft group");
            text.push_str(&format!(
                ", with {count}, of which faults aim at group {aimed}"
            ));
        }
        if self.infers_leader() {
            text.push_str(": it has no [roles], so its leader is inferred");
        } else if self.definition.roles.is_none() && self.is_main {
            text.push_str(": no leaders, so faults aimed at the leader hit a randomly chosen node");
        }
        text
    }

    /// Returns the path and content of each file that the definition gives node `at`.
    pub(crate) fn files(&self, at: usize) -> Result<Vec<(PathBuf, String)>> {
        let scope = self.scope(at)?;
        let files = self.definition.files.iter().filter(|file| file.on.has(at));
        let files =
            files.map(|file| Ok((scope.expand(&file.path)?.into(), scope.expand(&file.text)?)));
        let certificates = self.certificates.files.get(at).into_iter().flatten();
        certificates.cloned().map(Ok).chain(files).collect()
    }

    /// Returns what is copied into node `at`'s container, each after its path there.
    pub(crate) fn copies(&self, at: usize) -> Result<Vec<(&str, PathBuf)>> {
        let (scope, copies) = (self.scope(at)?, self.definition.copy.iter());
        copies
            .map(|(to, from)| Ok((to.as_str(), scope.expand(from)?.into())))
            .collect()
    }

    /// Returns node `at`'s logs other than its standard streams, as paths on its host.
    pub(crate) fn own_logs(&self, at: usize) -> Result<Vec<PathBuf>> {
        let scope = self.scope(at)?;
        let files = self.definition.logs.files.iter();
        files.map(|file| Ok(scope.expand(file)?.into())).collect()
    }

    /// Returns the local paths of all that node `at` logs.
    pub(crate) fn log_files(&self, folder: &RunFolder, at: usize) -> BTreeSet<PathBuf> {
        // Paths with invalid placeholders were rejected before the nodes started.
        let own = self.own_logs(at).unwrap_or_default();
        let own = own.iter().map(|log| self.kept(folder, at, log));
        let node = folder.node_path(&self.places[at].name);
        own.chain(["stdout.log", "stderr.log"].map(|name| node.join(name)))
            .collect()
    }

    /// Returns the local path of one of node `at`'s logs.
    pub(crate) fn kept(&self, folder: &RunFolder, at: usize, log: &Path) -> PathBuf {
        if self.is_local {
            return log.to_owned();
        }
        let place = &self.places[at];
        let below = log.strip_prefix(&place.folder);
        let below = below.or_else(|_| log.strip_prefix("/")).unwrap_or(log);
        folder.node_path(&place.name).join(below)
    }

    /// Returns the nodes with their client addresses.
    pub(crate) fn client_nodes(&self) -> Arc<[Node]> {
        client_nodes(&self.definition, &self.places)
    }

    /// Returns the client's options, with placeholders filled in.
    fn client(&self) -> Result<ClientOptions> {
        let client = self.plan.client().map_err(Error::failed)?;
        let filled = self.layout().client(&client);
        filled.map_err(|error| self.problem(Error::usage(error)))
    }

    /// Returns the number of nodes.
    pub(crate) fn nodes_count(&self) -> usize {
        self.places.len()
    }

    /// Returns the name, address and folders of node `at`.
    pub(crate) fn place(&self, at: usize) -> &Place {
        &self.places[at]
    }

    /// Returns the shell of node `at`, or `None` if commands for it run locally.
    fn shell(&self, at: usize) -> Option<&Shell> {
        self.shells.get(at)?.as_ref()
    }

    /// Returns the placeholder values for node `at`.
    pub(crate) fn scope(&self, at: usize) -> Result<Scope> {
        self.scope_of(at, &self.program)
    }

    /// Returns the placeholder values for a request about node `at` to node `asked`.
    pub(crate) fn scope_asking(&self, at: usize, asked: usize) -> Result<Scope> {
        Ok(self.layout().asking(self.scope(at)?, asked))
    }

    /// Returns the placeholder values for node `at`, while it runs this program.
    fn scope_of(&self, at: usize, program: &Found) -> Result<Scope> {
        let path = self.path_of(program);
        let scope = self
            .layout()
            .scope(at)
            .map_err(Error::usage)?
            .running(&path)
            .of_raft_group(self.aimed_raft_group());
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
    fn program_named(&self, name: &str) -> PathBuf {
        let beside = self
            .tools_folder()
            .filter(|_| !name.contains('/'))
            .map(|folder| folder.join(name));
        let found = beside.filter(|path| cluster::programs::is_program(path));
        found
            .or_else(|| cluster::programs::find(name))
            .unwrap_or_else(|| name.into())
    }

    /// Returns the folder of `--binary`. Tools there are of the nodes' version, so they come first.
    fn tools_folder(&self) -> Option<&Path> {
        let folder = self.plan.binary.as_deref()?.parent()?;
        (self.is_local && folder != Path::new("")).then_some(folder)
    }

    /// Returns `PATH` for the definition's commands, if it differs from ours. A script needs it.
    fn search_path(&self) -> Option<OsString> {
        let usual = std::env::var_os("PATH").unwrap_or_default();
        let first = [self.tools_folder()?.to_owned()];
        std::env::join_paths(first.into_iter().chain(std::env::split_paths(&usual))).ok()
    }

    fn layout(&self) -> Layout<'_> {
        let plan = &self.plan;
        let mut layout = Layout::new(&self.definition, &self.places, plan.here(), &plan.options);
        layout.captured = self.captured.as_ref();
        layout.has_names = self.has_names;
        layout.certificates = &self.certificates.folder;
        layout.groups = &self.groups;
        layout.replacements = &self.replacements;
        layout.outsiders = &self.outsiders;
        layout
    }

    fn problem(&self, error: Error) -> Error {
        error.within(format_args!(
            "cannot use the definition of {}",
            self.definition.name
        ))
    }
}

fn client_nodes(definition: &Definition, places: &[Place]) -> Arc<[Node]> {
    let nodes = places.iter().enumerate().map(|(at, place)| Node {
        name: place.name.as_str().into(),
        address: SocketAddr::from((place.ip, definition.port_of("client", at))),
    });
    nodes.collect()
}
