//! The commands that start each node of a system.

use std::collections::BTreeMap;
use std::net::Ipv4Addr;
use std::sync::Arc;

use basics::{Context, Error, Result};
use cluster::{NodeCommand, NodeSpec, ProgramNames, Readiness, Teardown, User, VersionSpec};
use faults::Name;
use systems::Place;
use systems::definition::Step;

use super::System;
use super::probe::NodeProbe;
use crate::plan::programs::Found;
use crate::run::leftovers::temporary::Variable;

impl System {
    /// Returns the specification of each node.
    pub(crate) fn nodes(&self) -> Result<Vec<NodeSpec>> {
        let numbers = 0..self.places.len();
        numbers
            .map(|at| self.node(at).map_err(|why| self.problem(why)))
            .collect()
    }

    fn node(&self, at: usize) -> Result<NodeSpec> {
        let place = &self.places[at];
        for path in [&place.folder, &place.data] {
            if path.to_str().is_none() {
                let path = path.display();
                return Err(Error::usage(format!("the directory {path} is not text")));
            }
        }
        let version = self.versions.first().map(|(name, _)| name.as_str());
        let mut commands = self.commands(at, &self.program, version)?;
        if let Some(main) = commands.first_mut() {
            let args = self
                .layout()
                .args_of_new_cluster(at)
                .map_err(Error::usage)?;
            main.args.extend(args.into_iter().map(Into::into));
        }
        let prepare = self.preparation(at)?;
        let port = self.ready_address(at).port();
        // Only a probe that needs captured values has its mistakes found later.
        let waiting = self.definition.fields_with("{captured.");
        if let Some(ask) = &self.definition.ready.ask
            && !waiting.iter().any(|field| field.starts_with("ready."))
        {
            NodeProbe::new(ask, self, at)?;
        }
        let system = self.clone();
        let readiness = Readiness::Answer(port, Arc::new(move |_| system.check_ready(at, 0)));
        Ok(NodeSpec {
            name: place.name.as_str().into(),
            commands,
            prepare,
            readiness,
            data_dir: place.data.clone(),
            log_dir: place.folder.clone(),
        })
    }

    /// Returns the commands that node `at` runs before it starts with an empty data directory.
    pub(super) fn preparation(&self, at: usize) -> Result<Vec<NodeCommand>> {
        self.as_user(self.steps(&self.definition.prepare, at, &self.program, &[])?)
    }

    /// Returns the commands of node `at` for this program and optional version.
    pub(super) fn commands(
        &self,
        at: usize,
        program: &Found,
        version: Option<&str>,
    ) -> Result<Vec<NodeCommand>> {
        let scope = self.scope_of(at, program)?;
        let mut args = self.layout().args(at).map_err(Error::usage)?;
        if self.definition.program.embedded.is_some() {
            let bugs = self.plan.bugs.iter();
            args.extend(bugs.flat_map(|bug| ["--bug".to_owned(), bug.clone()]));
        }
        if let Some(version) = version {
            args.extend(
                self.layout()
                    .args_of_version(at, version)
                    .map_err(Error::usage)?,
            );
        }
        let args = program.subcommand.iter().chain(&args).map(Into::into);
        let mut main = NodeCommand::own(args);
        if let Some(path) = &program.path {
            main.program.clone_from(path);
        }
        main.env.extend(self.named_credentials(&[]));
        if let Some(port) = self
            .definition
            .failpoints
            .iter()
            .find_map(|it| it.port.as_ref())
        {
            // A node with a network of its own may get another address.
            let ip = match self.has_names {
                true => Ipv4Addr::UNSPECIFIED,
                false => self.places[at].ip,
            };
            let address = format!("{ip}:{}", self.definition.port_of(port, at));
            main.env.push(("GOFAIL_HTTP".into(), address.into()));
        }
        // On one processor, Go would run no other goroutine while a thread is held.
        if self.holds_threads
            && std::thread::available_parallelism().is_ok_and(|count| count.get() == 1)
        {
            main.env.push(("GOMAXPROCS".into(), "2".into()));
        }
        for (name, value) in &self.definition.node.env {
            main.env.push((name.into(), scope.expand(value)?.into()));
        }
        if let Some(folder) = &self.definition.node.working_dir {
            main.folder = Some(scope.expand(folder)?.into());
        }
        self.offer_counters(at, program, &mut main);
        let beside = self.steps(&self.definition.beside, at, program, &main.env)?;
        self.temporary.assign(&self.places[at].name, &mut main);
        self.as_user([vec![main], beside].concat())
    }

    /// Returns the credentials of our environment that the definition names, unless they are `given`.
    /// Nodes inherit no others.
    fn named_credentials(&self, given: &[Variable]) -> Vec<Variable> {
        let is_named = |name: &str| {
            basics::secrets::suggests_credential(name) && self.is_local && self.plan.names(name)
        };
        let variables = std::env::vars_os().filter(|it| it.0.to_str().is_some_and(is_named));
        Vec::from_iter(variables.filter(|(name, _)| given.iter().all(|it| it.0 != *name)))
    }

    /// Returns where each node has the programs that a fault can hit alone.
    pub(crate) fn program_names(&self) -> ProgramNames {
        let of_node = |(at, node): (usize, &Name)| {
            let beside = self.definition.beside.iter().filter(|it| it.on.has(at));
            let names = [&self.definition.node.name]
                .into_iter()
                .chain(beside.map(|it| &it.name));
            let names = names
                .zip(0..=u8::MAX)
                .filter_map(|(name, at)| Some((name.clone()?, at)));
            (node.clone(), names.collect())
        };
        self.names().iter().enumerate().map(of_node).collect()
    }

    /// Makes local commands run as the user that the definition names.
    fn as_user(&self, mut commands: Vec<NodeCommand>) -> Result<Vec<NodeCommand>> {
        if let Some(user) = &self.definition.node.user
            && self.is_local
        {
            let user = User::Mapped(user_number(user)?);
            let all = commands.iter_mut();
            all.for_each(|command| command.user = Some(user));
        }
        Ok(commands)
    }

    /// Returns each node's restart commands, if they differ from those of its first start.
    pub(crate) fn restarts(&self) -> Result<BTreeMap<Name, Vec<NodeCommand>>> {
        if self.definition.node.args_of_new_cluster.is_empty() {
            return Ok(BTreeMap::new());
        }
        let places = self.places.iter().enumerate();
        let commands = places.map(|(at, place)| {
            let commands = self.commands(at, &self.program, None);
            let commands = commands.map_err(|why| self.problem(why))?;
            Ok((place.name.as_str().into(), commands))
        });
        commands.collect()
    }

    /// The commands that each node runs after its last stop.
    pub(crate) fn teardown(&self) -> Result<Teardown> {
        let of_node = |(at, place): (usize, &Place)| {
            Ok((
                place.name.as_str().into(),
                self.as_user(self.steps(&self.definition.teardown, at, &self.program, &[])?)?,
            ))
        };
        self.places.iter().enumerate().map(of_node).collect()
    }

    /// Returns each node's commands per version, oldest first. Empty if the plan names no versions.
    pub(crate) fn versions(&self) -> Result<Vec<VersionSpec>> {
        let versions = self.versions.iter().map(|(name, program)| {
            let commands = self.places.iter().enumerate().map(|(at, place)| {
                let commands = self.commands(at, program, Some(name));
                let commands = commands.map_err(|why| self.problem(why))?;
                Ok((place.name.as_str().into(), commands))
            });
            Ok(VersionSpec {
                name: name.clone(),
                commands: commands.collect::<Result<_>>()?,
            })
        });
        versions.collect()
    }

    /// Returns the commands of the steps that apply to node `at`, while it runs `own`. They will
    /// also have the `inherited` variables.
    fn steps(
        &self,
        steps: &[Step],
        at: usize,
        own: &Found,
        inherited: &[Variable],
    ) -> Result<Vec<NodeCommand>> {
        let scope = self.scope_of(at, own)?;
        let steps = steps.iter().filter(|step| step.on.has(at));
        let commands = steps.map(|step| {
            let words = scope.expand_all(&step.command)?;
            let (program, args) =
                (words.split_first()).ok_or_else(|| Error::usage("there is no command"))?;
            let mut command = NodeCommand::own(args.iter().map(Into::into));
            command.program = match self.is_local {
                true => self.program_named(program),
                // The agent looks up the program.
                false => program.into(),
            };
            command.env.extend(self.named_credentials(inherited));
            for (name, value) in &step.env {
                command.env.push((name.into(), scope.expand(value)?.into()));
            }
            if let Some(limit_ms) = step.limit_ms {
                command.step_limit = Some(std::time::Duration::from_millis(limit_ms));
            }
            let given = [inherited, &command.env].concat();
            command
                .env
                .extend(self.temporary.variables(&self.places[at].name, &given));
            Ok(command)
        });
        commands.collect()
    }
}

/// Resolves a user name or number to a UID.
fn user_number(user: &str) -> Result<u32> {
    if let Ok(number) = user.parse() {
        return Ok(number);
    }
    let found = nix::unistd::User::from_name(user);
    match found.or_failed(format!("cannot look up the user {user}"))? {
        Some(user) => Ok(user.uid.as_raw()),
        None => Err(Error::failed(format!(
            "there is no user {user} on this machine"
        ))),
    }
}
