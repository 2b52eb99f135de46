//! `whitewater systems`: lists the defined systems, whether they can run here, and what they lack.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;

use basics::{Error, Result};
use clap::Args;
use faults::scenario::{Scenario, State};
use serde::Serialize;
use systems::built_in;
use systems::definition::Definition;

use super::{print, print_json};
use crate::exit::Exit;
use crate::plan::PlanError;
use crate::plan::format::SystemPlan;
use crate::plan::lacks::Lack;
use crate::plan::lacks::checks::OffCheck;
use crate::plan::programs;
use crate::terminal::hanging;

/// The options of `systems`.
#[derive(Debug, Clone, Args)]
pub(crate) struct SystemsArgs {
    /// System names or definition files [default: all built-in systems]
    #[arg(value_name = "NAME|FILE")]
    pub systems: Vec<String>,
    /// Print the findings as JSON
    #[arg(long)]
    pub json: bool,
    /// Print the definition of one built-in system, to copy and change
    #[arg(long, conflicts_with = "json")]
    pub print: bool,
}

/// One entry of the listing.
#[derive(Debug, Serialize)]
struct Listed {
    name: String,
    about: String,
    workloads: Vec<String>,
    client: &'static str,
    nodes: u64,
    /// Each group's usual number of nodes. The other fields are about the main group.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    groups: BTreeMap<String, u64>,
    /// Whether it can run here.
    available: bool,
    program: Option<String>,
    version: Option<String>,
    /// The versions available for upgrades and rollbacks, oldest first.
    versions: Vec<String>,
    /// The missing prerequisite. `remedy` suggests a fix.
    cause: Option<String>,
    remedy: Option<String>,
    /// What its definition leaves out.
    lacks: Vec<Lacking>,
    /// The checks that its definition leaves off.
    checks_off: Vec<OffCheck>,
}

/// A field that a definition leaves out, and what that costs.
#[derive(Debug, Serialize)]
struct Lacking {
    field: &'static str,
    cost: &'static str,
    /// The scenarios that cannot be played.
    scenarios: Vec<Scenario>,
    /// The states that cannot be shown.
    states: &'static [State],
}

/// Locates each system's program. A missing program is reported but is not an error.
pub(crate) fn systems(args: &SystemsArgs) -> Result<Exit> {
    if args.print {
        let [name] = &args.systems[..] else {
            let error = Error::usage("--print: expected the name of one built-in system");
            return Err(error.with_hint("`whitewater systems` lists them"));
        };
        print(&built_in::text(name)?);
        return Ok(Exit::Valid);
    }
    let names: Vec<String> = match &args.systems[..] {
        [] => built_in::names().map(String::from).collect(),
        names => names.to_vec(),
    };
    let found: Result<Vec<Listed>, PlanError> = names.iter().map(|name| inspect(name)).collect();
    let found = found.map_err(Error::usage)?;
    if args.json {
        print_json(&found);
        return Ok(Exit::Valid);
    }
    let width = found.iter().map(|system| system.name.len()).max();
    for system in &found {
        print(&describe(system, width.unwrap_or(0)));
        if !args.systems.is_empty() {
            print(&String::from_iter(system.lacks.iter().map(describe_lack)));
            for check in &system.checks_off {
                print(&hanging(
                    "     off: ",
                    &format!("{}: {}", check.name, check.remedy()),
                ));
            }
        }
    }
    Ok(Exit::Valid)
}

fn inspect(name: &str) -> Result<Listed, PlanError> {
    let mut system = SystemPlan::default();
    system.choose(name, Path::new(""))?;
    let definition: Arc<Definition> = system.definition()?;
    let found =
        programs::find_others(&definition, system.here()).and_then(|()| match definition.image {
            // Only a run asks the engine.
            Some(_) => Ok(programs::Found::default()),
            None => programs::find(&definition, None, system.here()),
        });
    let (found, missing) = match found {
        Ok(found) => (Some(found), None),
        Err(missing) => (None, Some(missing)),
    };
    let program = found.as_ref().map(|found| match &found.path {
        Some(path) => path.display().to_string(),
        None => (definition.image.as_ref()).map_or("this executable".to_owned(), |it| {
            format!("in the image {it}")
        }),
    });
    Ok(Listed {
        name: definition.name.clone(),
        about: definition.about.clone(),
        workloads: definition.workloads.clone(),
        client: definition.client.name(),
        nodes: definition.each_group().iter().map(|it| it.nodes).sum(),
        groups: definition
            .groups
            .iter()
            .map(|(name, it)| (name.clone(), it.nodes))
            .collect(),
        available: found.is_some(),
        program,
        version: found.and_then(|found| found.version),
        versions: (definition.version_names().into_iter())
            .map(str::to_owned)
            .collect(),
        cause: missing.as_ref().map(|missing| missing.cause.clone()),
        remedy: missing.and_then(|missing| missing.remedy),
        checks_off: OffCheck::all_of(&definition),
        lacks: Lack::all_of(&definition)
            .map(|lack| Lacking {
                field: lack.field,
                cost: lack.cost,
                scenarios: lack.scenarios(&definition),
                states: lack.states,
            })
            .collect(),
    })
}

fn describe_lack(lack: &Lacking) -> String {
    let scenarios = Vec::from_iter(lack.scenarios.iter().map(|it| it.name()));
    let states = Vec::from_iter(lack.states.iter().map(|it| it.name()));
    let mut text = format!("{}: {}", lack.field, lack.cost);
    for (what, names) in [("not run", scenarios), ("not shown", states)] {
        if !names.is_empty() {
            text.push_str(&format!("; {what}: {}", names.join(", ")));
        }
    }
    hanging("     lacks: ", &text)
}

fn describe(system: &Listed, width: usize) -> String {
    let mark = if system.available { "yes" } else { "no " };
    let mut text = format!("{mark}  {:<width$}  {}\n", system.name, system.about);
    let mut detail = |name: &str, value: &str| text.push_str(&format!("     {name}: {value}\n"));
    if let Some(program) = &system.program {
        let version = system.version.as_deref().unwrap_or_default();
        detail("program", format!("{program} {version}").trim_end());
    }
    if !system.groups.is_empty() {
        let groups = system
            .groups
            .iter()
            .map(|(name, nodes)| format!("{name} ({nodes})"));
        detail("groups", &Vec::from_iter(groups).join(", "));
    }
    if !system.versions.is_empty() {
        detail("versions", &system.versions.join(", "));
    }
    let workloads = system.workloads.join(", ");
    detail(
        "workloads",
        &format!(
            "{workloads} (client {}, usually {} node{})",
            system.client,
            system.nodes,
            if system.nodes == 1 { "" } else { "s" }
        ),
    );
    if let Some(cause) = &system.cause {
        detail("why", cause);
    }
    if let Some(remedy) = &system.remedy {
        detail("fix", remedy);
    }
    text
}
