//! `whitewater heal`: cleans up after killed runs, locally, on hosts or in a Docker engine.

use basics::{Error, Result};
use cluster::remote::{self, Healed, RemoteError};

use super::command::{HealArgs, HealPlace};
use super::{complain, print, print_json};
use crate::exit::Exit;

/// Cleans up and prints the actions taken. Safe to repeat, or to run with nothing to clean up.
pub(crate) fn heal(args: &HealArgs) -> Result<Exit> {
    let mut exit = Exit::Valid;
    let mut documents = Vec::new();
    for (place, healed) in clean_up(&args.place) {
        let runs = match healed {
            Ok(runs) => runs,
            Err(error) => {
                exit = complain(Error::failed(error));
                continue;
            }
        };
        if runs.iter().any(|run| !run.problems.is_empty()) {
            exit = Exit::NotRun;
        }
        if args.json {
            documents.push(serde_json::json!({ "host": place, "runs": runs }));
            continue;
        }
        if runs.is_empty() {
            print(&format!("{}: nothing was left\n", place));
        }
        for run in runs {
            print(&format!("{}: {}\n", place, run.folder));
            run.done
                .iter()
                .for_each(|done| print(&format!("     {done}\n")));
            let problems = run.problems.iter();
            problems.for_each(|problem| print(&format!("     not done: {problem}\n")));
        }
    }
    if args.json {
        print_json(&documents);
    }
    Ok(exit)
}

/// Cleans up each location and returns the actions taken per run.
fn clean_up(place: &HealPlace) -> Vec<(&str, Result<Vec<Healed>, RemoteError>)> {
    if place.docker {
        return vec![("docker", remote::docker::heal())];
    }
    if place.hosts.is_empty() {
        return vec![("this machine", Ok(remote::heal_here()))];
    }
    let names = place.hosts.iter().map(|host| &*host.name);
    names.zip(remote::heal(&place.hosts)).collect()
}
