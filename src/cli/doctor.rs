//! `whitewater doctor`: checks this machine's capabilities and explains how to enable missing ones.

mod definition;

use basics::{Context, Error, Result};
use cluster::network::Relaying;
use cluster::remote::HostFacts;
use faults::Unavailable;

use super::command::DoctorArgs;
use super::{complain, interrupt, print, print_json};
use crate::exit::Exit;
use crate::plan::format::Plan;
use crate::plan::options::PlanArgs;

/// Tests each capability and prints the results. A missing capability is not an error unless it was
/// explicitly requested.
pub(crate) fn doctor(args: &DoctorArgs) -> Result<Exit> {
    if let Some(system) = &args.definition.system {
        return definition::examine(system, &args.definition, args.json);
    }
    if !args.hosts.is_empty() {
        return hosts(args);
    }
    if args.docker {
        return docker(args);
    }
    if let Some(kinds) = &args.require {
        return require(kinds);
    }
    let abilities = cluster::doctor::examine();
    if args.json {
        print_json(&abilities);
        return Ok(Exit::Valid);
    }
    let width = abilities
        .iter()
        .map(|ability| ability.name.len())
        .max()
        .unwrap_or(0);
    for ability in &abilities {
        let mark = if ability.available { "yes" } else { "no " };
        print(&format!(
            "{mark}  {:<width$}  {}\n",
            ability.name, ability.needed_for
        ));
        for (name, text) in [("why", &ability.cause), ("fix", &ability.remedy)] {
            if let Some(text) = text {
                print(&format!("     {name}: {text}\n"));
            }
        }
    }
    let (mode, why) = cluster::Mode::detect();
    print(&match (mode, why) {
        (cluster::Mode::Sandbox, _) => {
            "\nRuns here are sandboxed: kills, pauses and partitions all work.\n".to_owned()
        }
        (cluster::Mode::Plain, Some(why)) => {
            let faults = match Relaying::if_possible() {
                Relaying::On => "partitions of TCP work, but no packet or disk faults",
                _ => "no network or disk faults",
            };
            let Unavailable { cause, remedy } = why;
            format!("\nRuns here are in plain mode ({faults}): {cause}\nfix: {remedy}\n")
        }
        (cluster::Mode::Plain, None) => "\nRuns here are in plain mode.\n".to_owned(),
    });
    Ok(Exit::Valid)
}

/// Starts a very short run, which fails if any of these fault kinds is unavailable.
fn require(kinds: &str) -> Result<Exit> {
    let args = PlanArgs {
        faults: Some(kinds.to_owned()),
        ..PlanArgs::default()
    };
    let plan = Plan::make(&args, Some(1), 0)?;
    let store = tempfile::tempdir().or_failed("failed to make a directory")?;
    let outcome = crate::run::run(&plan, store.path(), &interrupt()?, &mut |_| {})?;
    if let Some(why) = outcome.why_not_made() {
        return Err(Error::failed(why));
    }
    let kinds: Vec<&str> = plan.faults.kinds.keys().map(|kind| kind.name()).collect();
    print(&format!("possible here: {}\n", kinds.join(", ")));
    Ok(Exit::Valid)
}

/// Checks the Docker engine. An unusable engine is an error, because the user requested it.
fn docker(args: &DoctorArgs) -> Result<Exit> {
    let found = cluster::remote::docker::examine().map_err(Error::failed)?;
    if args.json {
        let document =
            serde_json::json!({ "engine": found.engine, "abilities": abilities(&found.facts) });
        print_json(&document);
        return Ok(Exit::Valid);
    }
    print(&format!(
        "{}\nyes  containers of an image, and this program runs there: kills, pauses\n",
        found.engine
    ));
    show(found.facts);
    Ok(Exit::Valid)
}

/// Checks each host. An unusable host is an error, because the user named it.
fn hosts(args: &DoctorArgs) -> Result<Exit> {
    let mut exit = Exit::Valid;
    let mut documents = Vec::new();
    for (host, facts) in args.hosts.iter().zip(cluster::remote::examine(&args.hosts)) {
        let facts = match facts {
            Ok(facts) => facts,
            Err(error) => {
                exit = complain(Error::failed(error));
                continue;
            }
        };
        if args.json {
            documents
                .push(serde_json::json!({ "host": host.name, "abilities": abilities(&facts) }));
            continue;
        }
        print(&format!(
            "{}\nyes  ssh, and this program runs there: kills, pauses\n",
            host.name
        ));
        show(facts);
    }
    if args.json {
        print_json(&documents);
    }
    Ok(exit)
}

fn abilities(facts: &HostFacts) -> Vec<serde_json::Value> {
    let ability = |(name, outcome): &(&str, Result<(), Unavailable>)| {
        let why = outcome.as_ref().err();
        serde_json::json!({
            "name": name,
            "available": why.is_none(),
            "cause": why.map(|why| &why.cause),
            "remedy": why.map(|why| &why.remedy),
        })
    };
    facts.iter().map(ability).collect()
}

fn show(facts: HostFacts) {
    for (name, outcome) in facts {
        let mark = if outcome.is_ok() { "yes" } else { "no " };
        print(&format!("{mark}  {name}\n"));
        if let Err(why) = outcome {
            print(&format!(
                "     why: {}\n     fix: {}\n",
                why.cause, why.remedy
            ));
        }
    }
}
