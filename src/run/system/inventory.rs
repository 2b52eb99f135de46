//! Lists the programs of a run with their versions, and finds a mix of installations.
//!
//! Only programs that are known to answer are asked for their version. Any other might ignore the
//! question and do its work.

use std::collections::BTreeSet;
use std::fs::File;
use std::io::Read;
use std::path::{Path, PathBuf};
use std::process::Command;

use basics::Result;
use cluster::programs::is_program;
use serde::Serialize;
use systems::definition::Probe;
use systems::version_numbers;
use workloads::Pattern;

use super::System;
use crate::plan::programs::{self, Found};

/// Programs that come with a server, and tell their version.
const TOOLS: [&str; 14] = [
    "etcdctl",
    "etcdutl",
    "initdb",
    "mariadb",
    "mariadb-admin",
    "mariadb-dump",
    "mariadbd",
    "mysql",
    "pg_basebackup",
    "pg_ctl",
    "pg_isready",
    "psql",
    "redis-cli",
    "valkey-cli",
];
/// Other programs that tell their version.
const INTERPRETERS: [&str; 4] = ["bash", "java", "node", "python3"];

/// A program that the definition runs.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub(super) struct Used {
    /// Its path. For nodes on hosts or in containers, the name that is looked up there.
    pub path: String,
    version: Option<String>,
    /// The tables of the definition that run it.
    used_by: BTreeSet<&'static str>,
    /// Whether it belongs to the system, but not to the nodes' installation of it.
    differs: bool,
}

impl Used {
    pub(super) fn by_node(path: &Path, version: Option<String>) -> Self {
        Used {
            path: path.display().to_string(),
            version,
            used_by: ["node"].into(),
            differs: false,
        }
    }
}

/// Says which programs are not of the nodes' installation, if any.
pub(super) fn mix(programs: &[Used]) -> Option<String> {
    let others = programs.iter().filter(|used| used.differs).map(|used| {
        let version = used.version.as_deref().unwrap_or("of an unknown version");
        let tables: Vec<&str> = used.used_by.iter().copied().collect();
        format!("{} {version} ({})", used.path, tables.join(", "))
    });
    let others: Vec<String> = others.collect();
    (!others.is_empty()).then(|| format!("mixed with {}", others.join(", ")))
}

impl System {
    /// Returns every program that the definition runs, the nodes' own first.
    pub(super) fn inventory(&self) -> Result<Vec<Used>> {
        let own = self.own_programs().map(|found| {
            let version = (found.version.clone()).or_else(|| version_of(found.path.as_ref()?));
            Used::by_node(&self.path_of(found), version)
        });
        let mut programs: Vec<Used> = own.collect();
        for (table, words) in self.command_lines()? {
            for path in self.programs_in(&words) {
                let shown = path.display().to_string();
                let known = programs.iter().position(|used| used.path == shown);
                let at = known.unwrap_or_else(|| {
                    programs.push(self.inspect(&path));
                    programs.len() - 1
                });
                programs[at].used_by.insert(table);
            }
        }
        Ok(programs)
    }

    /// Returns a program that the definition's commands run, and that this machine lacks.
    pub(crate) fn missing_tool(&self) -> Option<&str> {
        let tools = self
            .programs
            .iter()
            .filter(|used| self.is_local && used.used_by.contains("commands"));
        tools
            .map(|used| &*used.path)
            .find(|path| !is_program(Path::new(path)))
    }

    /// Returns the nodes' program in each version of the run.
    fn own_programs(&self) -> impl Iterator<Item = &Found> {
        let later = self.versions.iter().skip(1).map(|(_, found)| found);
        [&self.program].into_iter().chain(later)
    }

    /// Returns every command of the definition, filled in for the first node that runs it.
    fn command_lines(&self) -> Result<Vec<(&'static str, Vec<String>)>> {
        let definition = &*self.definition;
        let mut templates = Vec::new();
        for (table, steps) in [
            ("beside", &definition.beside),
            ("prepare", &definition.prepare),
            ("teardown", &definition.teardown),
        ] {
            let runs = |step: &&systems::definition::Step| {
                (0..self.places.len()).any(|at| step.on.has(at))
            };
            templates.extend(steps.iter().filter(runs).map(|step| (table, &step.command)));
        }
        let steps = || definition.start.all_steps().map(|(.., step)| step);
        templates.extend(steps().map(|it| ("start", &it.command)));
        templates.extend((definition.commands.values()).map(|it| ("commands", &it.command)));
        for (table, _, probe) in definition.probes() {
            if let Probe::Command(words) = probe {
                templates.push((table, words));
            }
        }
        let mut lines = Vec::new();
        for program in self.own_programs() {
            let scope = self.layout().asking(self.scope_of(0, program)?, 0);
            let scope = scope.of_member("1").of_failpoint("name", "off");
            // Only what runs beside a node changes with its version.
            let is_first = std::ptr::eq(program, &self.program);
            for (table, words) in templates.iter().filter(|it| is_first || it.0 == "beside") {
                lines.push((*table, scope.expand_all(*words)?));
            }
        }
        let node = self.path_of(&self.program).display().to_string();
        let args = self.layout().args(0)?;
        lines.push(("node", [vec![node], args].concat()));
        if definition.has_clients()
            && let Some(command) = self.client()?.command()
        {
            lines.push(("client", command.to_vec()));
        }
        Ok(lines)
    }

    /// Returns a command's program. For a shell script, adds the known programs that it names.
    fn programs_in(&self, words: &[String]) -> Vec<PathBuf> {
        let Some(first) = words.first() else {
            return Vec::new();
        };
        if !self.is_local {
            return vec![first.into()];
        }
        let mut paths = vec![self.program_named(first)];
        let script = words.iter().skip_while(|word| *word != "-c").nth(1);
        let Some(script) = script.filter(|_| matches!(name_of(first), "sh" | "bash")) else {
            return paths;
        };
        let script = script.replace(['\'', '"'], "");
        let mut folders: Vec<&str> = Vec::new();
        let words = script.split(|c: char| c.is_whitespace() || "();|&`".contains(c));
        for (previous, word) in ["exec"].into_iter().chain(words.clone()).zip(words) {
            if let Some(list) = word.strip_prefix("PATH=") {
                folders = list
                    .split(':')
                    .take_while(|it| it.starts_with('/'))
                    .collect();
            }
            let word = word.rsplit('=').next().unwrap_or(word);
            if TOOLS.contains(&name_of(word)) || self.is_candidate(name_of(word)) {
                let mut first = folders.iter().map(|folder| Path::new(folder).join(word));
                let path = first
                    .find(|it| is_program(it))
                    .unwrap_or_else(|| self.program_named(word));
                // A word such as `mysql` may name a user or a database instead.
                let is_run = previous == "exec";
                paths.extend((is_run || is_program(&path)).then_some(path));
            }
        }
        paths
    }

    fn is_candidate(&self, name: &str) -> bool {
        let mut candidates = self.definition.program.candidates.iter();
        candidates.any(|candidate| name_of(candidate) == name)
    }

    /// Finds out what it safely can about a program other than the nodes'.
    fn inspect(&self, path: &Path) -> Used {
        let shown = path.display().to_string();
        let name = name_of(&shown);
        let is_it = |other: &Path| is_same_file(path, other);
        let own = || self.own_programs().find(|it| is_it(&self.path_of(it)));
        let is_usual = || {
            let usual = programs::first_of(&self.definition.program.candidates, self.plan.here());
            self.is_candidate(name) || usual.is_some_and(|usual| is_it(&usual))
        };
        let (version, differs) = if !self.is_local {
            (None, false)
        } else if INTERPRETERS.contains(&name) {
            (version_of(path), false)
        } else if let Some(own) = own() {
            (own.version.clone(), false)
        } else if is_usual() {
            let found = programs::find(&self.definition, Some(path), self.plan.here());
            (found.ok().and_then(|found| found.version), true)
        } else {
            let version = version_of(path);
            let is_other = |own: &Found| match (&own.version, &version) {
                (Some(own), Some(its)) => !version_numbers(its).starts_with(&version_numbers(own)),
                _ => false,
            };
            let differs = self.own_programs().all(is_other);
            (version, differs)
        };
        Used {
            path: shown,
            version,
            used_by: BTreeSet::new(),
            differs,
        }
    }
}

fn name_of(path: &str) -> &str {
    path.rsplit('/').next().unwrap_or(path)
}

pub(super) fn is_same_file(one: &Path, other: &Path) -> bool {
    let [one, other] = [one, other].map(|path| path.canonicalize().ok());
    one.is_some() && one == other
}

/// Asks a program for its version, if it is a known one. A script of the same name is not.
pub(super) fn version_of(path: &Path) -> Option<String> {
    let name = name_of(path.to_str()?);
    // A running `python3` is `python3.11`.
    let stem = name.split('.').next()?;
    if !TOOLS.contains(&name) && !INTERPRETERS.contains(&stem) {
        return None;
    }
    let mut magic = [0; 4];
    File::open(path).ok()?.read_exact(&mut magic).ok()?;
    if magic != *b"\x7fELF" {
        return None;
    }
    let question = match name {
        "etcdctl" | "etcdutl" => "version",
        _ => "--version",
    };
    let answer = programs::output(Command::new(path).arg(question)).ok()?;
    // Some begin with their path. MariaDB's tools then give a protocol's version of two numbers.
    let answer = answer.replace(path.to_str()?, "");
    [r"\d+\.\d+\.\d+", r"\d+\.\d+"].into_iter().find_map(|it| {
        let pattern = Pattern::try_from(it.to_owned()).ok()?;
        Some(pattern.find(answer.lines().next()?)?.to_owned())
    })
}
