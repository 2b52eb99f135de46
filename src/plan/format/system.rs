//! The `[system]` table of a plan.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use cluster::remote::Host;
use faults::Name;
use serde::{Deserialize, Serialize};
use systems::definition::Definition;
use workloads::clients::options::ClientOptions;

use super::{PlanError, is_default};
use crate::plan::secrets::Secrets;
use crate::plan::versions::VersionPlan;

/// The system under test.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
#[non_exhaustive]
pub struct SystemPlan {
    /// The system's name.
    pub name: String,
    /// The nodes' names, group after group.
    pub nodes: Vec<Name>,
    /// The main group, if the user chose it. No faults are drawn for the others then.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub group: Option<String>,
    /// One host per node, in order: an ssh `HOST` or `HOST=ADDRESS`. Empty for a local run.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub hosts: Vec<Host>,
    /// The image to use if each node runs in a container.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub docker: Option<String>,
    /// The parent folder for node data on each host. Defaults to the agent's folder.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub data_dir: Option<PathBuf>,
    /// Whether that data stays after the run.
    #[serde(skip_serializing_if = "is_default")]
    pub keep_data: bool,
    /// The limit on each node's stored output, in MiB. Defaults to 64.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub log_limit_mib: Option<u64>,
    /// What an earlier start of the campaign has made of the default `ready.limit_ms`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) grown_start_limit_ms: Option<u64>,
    /// Who reads the counters for code coverage. The command that makes the run decides that.
    #[serde(skip)]
    pub(crate) counters: Counters,
    /// The bugs switched on.
    pub bugs: Vec<String>,
    /// The node binary. Defaults to the one in the system definition.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub binary: Option<PathBuf>,
    /// The versions of the binary, oldest first. Nodes start on the oldest. Empty for a
    /// single-version run.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub versions: Vec<VersionPlan>,
    /// The version under which a campaign reports the system. It is not stored, because a replay
    /// may run another build.
    #[serde(skip)]
    pub(crate) label: Option<String>,
    /// System-specific options for every node: `transport = "udp"` for `--transport udp`.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub options: BTreeMap<String, String>,
    /// The values of the secret options.
    #[serde(skip)]
    pub(crate) secrets: Secrets,
    /// The credentials that the plan has as `<secret:NAME>`, encrypted for the user who made it.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub(crate) sealed: BTreeMap<String, String>,
    /// Overrides for `[client.NAME]` in the system definition.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub client_options: BTreeMap<String, String>,
    /// The folder of the definition's file, which `{here}` stands for.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub here: Option<PathBuf>,
    /// The definition of a system that does not come with Whitewater.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub definition: Option<Arc<Definition>>,
}

/// Who reads the counters that instrumented nodes write.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) enum Counters {
    /// The run's reports have them.
    #[default]
    Read,
    /// The run is an experiment.
    Unread,
    /// A campaign gathers them in this folder.
    Pooled(PathBuf),
}

impl Default for SystemPlan {
    fn default() -> Self {
        SystemPlan {
            name: "raft-kv".to_owned(),
            nodes: node_names(5),
            group: None,
            hosts: Vec::new(),
            docker: None,
            data_dir: None,
            keep_data: false,
            log_limit_mib: None,
            grown_start_limit_ms: None,
            counters: Counters::Read,
            bugs: Vec::new(),
            binary: None,
            versions: Vec::new(),
            label: None,
            options: BTreeMap::new(),
            secrets: Secrets::default(),
            sealed: BTreeMap::new(),
            client_options: BTreeMap::new(),
            here: None,
            definition: None,
        }
    }
}

/// `n1`, `n2` and so on.
fn node_names(count: u64) -> Vec<Name> {
    (1..=count).map(|n| format!("n{n}").into()).collect()
}

impl SystemPlan {
    /// Returns whether the nodes run locally, without containers.
    pub fn is_here(&self) -> bool {
        self.hosts.is_empty() && self.docker.is_none()
    }

    /// Returns the node program, or that of the last version in a run with upgrades.
    pub(crate) fn newest_binary(&mut self) -> &mut Option<PathBuf> {
        self.versions
            .last_mut()
            .map_or(&mut self.binary, |it| &mut it.binary)
    }

    pub(crate) fn log_limit_mib(&self) -> u64 {
        self.log_limit_mib.unwrap_or(64)
    }

    /// Returns the system's client options with the plan's overrides applied.
    ///
    /// # Errors
    /// Fails if an option is unknown or its value is invalid.
    pub fn client(&self) -> Result<ClientOptions, PlanError> {
        self.definition()?.client_with(&self.client_options)
    }

    /// The folder of the definition's file; empty for a system that comes with Whitewater.
    pub fn here(&self) -> &Path {
        self.here.as_deref().unwrap_or(Path::new(""))
    }

    /// Selects a system by name or definition file. A value that has a slash or ends in `.toml` is
    /// a path relative to `base`.
    pub(crate) fn choose(&mut self, system: &str, base: &Path) -> Result<(), PlanError> {
        if system.ends_with(".yml") || system.ends_with(".yaml") {
            let error = PlanError::new(format!("{system} is YAML, and a definition is TOML"));
            return Err(error.with_hint(format!(
                "`whitewater init --compose {}` writes a definition for a Compose file",
                basics::shell_word(system)
            )));
        }
        if !system.contains('/') && !system.ends_with(".toml") {
            (self.definition, self.here) = (None, None);
            system.clone_into(&mut self.name);
            return Ok(());
        }
        let file = base.join(system);
        let definition = Definition::read(&file)?;
        self.name.clone_from(&definition.name);
        let whole = std::path::absolute(&file).unwrap_or(file);
        self.here = whole.parent().map(Path::to_owned);
        self.definition = Some(Arc::new(definition));
        Ok(())
    }
}
