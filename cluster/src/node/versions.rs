//! Which version of its programs a node is started with, and which one runs.

use std::fs;
use std::io;
use std::path::{PathBuf, absolute};
use std::sync::Arc;
use std::thread;
use std::time::Instant;

use faults::Name;
use nix::unistd::Pid;

use super::life::{Life, PROGRAM_LIMIT, PROGRAM_POLL};
use super::spec::NodeCommand;

/// Called with the node and the version on every start of a node that has versions.
pub type StartCallback = Arc<dyn Fn(&Name, &str) + Send + Sync>;

/// A version of a node's programs.
#[derive(Debug)]
pub(crate) struct Version {
    pub name: String,
    pub commands: Vec<NodeCommand>,
}

/// The versions of a node's programs.
#[derive(Default)]
pub(crate) struct Versions {
    all: Vec<Arc<Version>>,
    chosen: Option<Arc<Version>>,
    /// The version used for the last start.
    started: Option<Arc<Version>>,
    on_start: Option<StartCallback>,
}

/// The program that runs.
pub(crate) struct Running {
    pub version: String,
    pub pid: Pid,
    pub program: PathBuf,
}

impl Versions {
    /// Sets the available versions. The node is assumed to be running the first.
    pub(crate) fn set(&mut self, mut all: Vec<Version>, on_start: StartCallback) {
        for version in &mut all {
            version.commands.iter_mut().for_each(make_path_absolute);
        }
        self.all = all.into_iter().map(Arc::new).collect();
        self.chosen = self.all.first().cloned();
        self.started = self.chosen.clone();
        self.on_start = Some(on_start);
    }

    /// Gives the versions new commands. The same version stays selected.
    pub(crate) fn renew(&mut self, versions: Vec<(String, Vec<NodeCommand>)>) {
        let renewed = versions.into_iter().map(|(name, mut commands)| {
            commands.iter_mut().for_each(make_path_absolute);
            Arc::new(Version { name, commands })
        });
        self.all = renewed.collect();
        if let Some(chosen) = self.chosen() {
            self.choose(&chosen.name);
        }
    }

    /// Selects the version for later starts. Returns whether it exists.
    pub(crate) fn choose(&mut self, name: &str) -> bool {
        let found = self.all.iter().find(|version| version.name == name);
        if let Some(found) = found {
            self.chosen = Some(found.clone());
        }
        found.is_some()
    }

    /// Returns the version for the next start, or `None` if no versions were set.
    pub(crate) fn chosen(&self) -> Option<Arc<Version>> {
        self.chosen.clone()
    }

    /// Records and reports a start with the chosen version. Call it before launching the node,
    /// which may exit at once.
    pub(crate) fn note_start(&mut self, node: &Name) {
        self.started = self.chosen.clone();
        if let (Some(version), Some(on_start)) = (&self.started, &self.on_start) {
            on_start(node, &version.name);
        }
    }

    /// Returns the program running in this life of the node, or `None` if it has exited.
    pub(super) fn running(&self, life: &Life) -> io::Result<Option<Running>> {
        let Some(version) = &self.started else {
            return Ok(None);
        };
        let begin = Instant::now();
        // The command line is briefly empty during exec.
        let command = |pid: Pid| {
            let command = fs::read(format!("/proc/{pid}/cmdline")).ok();
            command.filter(|command| !command.is_empty())
        };
        while life.init.status().is_none() && begin.elapsed() < PROGRAM_LIMIT {
            let processes = life.scope.processes()?;
            // Until exec, the child has the init's command line.
            let program = processes.first().filter(|process| {
                let shown = command(process.pid);
                shown.is_some() && shown != command(life.init.pid())
            });
            let Some(program) = program else {
                thread::sleep(PROGRAM_POLL);
                continue;
            };
            if let Ok(path) = fs::read_link(format!("/proc/{}/exe", program.pid)) {
                return Ok(Some(Running {
                    version: version.name.clone(),
                    pid: program.pid,
                    program: path,
                }));
            }
        }
        Ok(None)
    }
}

/// Makes the program's path absolute, because the node has its own working directory. A bare name
/// is left for the PATH search.
pub(super) fn make_path_absolute(command: &mut NodeCommand) {
    if command.program.components().count() > 1
        && let Ok(whole) = absolute(&command.program)
    {
        command.program = whole;
    }
}
