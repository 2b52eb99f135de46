//! Finds what dead agents have left on a host without their ledgers, which may be gone or belong to
//! another user. Tables and processes carry their agent's token.

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;

use nix::unistd::{Pid, geteuid};

use super::ledger::{self, Note, PREFIX, TOKEN_CHARS};
use super::netem;
use super::wire::Healed;
use crate::limits::cgroup;
use crate::network::bridge::Nft;
use crate::process::stage::SUBCOMMAND;

/// Returns an undo for each leftover. Runs under way are left alone.
pub(super) fn find() -> Vec<Note> {
    // Listed before the agents, so that a run that starts meanwhile is seen as alive.
    let tokens: BTreeSet<String> = ledger::pids()
        .filter(is_on_this_host)
        .filter_map(ledger::token_of)
        .collect();
    let (tables, devices) = (tables(), netem::devices());
    let others = ledger::pids().filter(|pid| *pid != Pid::this());
    let agents: Vec<(Pid, String)> = others
        .filter_map(|pid| Some((pid, agent_token(pid)?)))
        .collect();
    let is_dead = |token: &String| {
        token
            .strip_prefix(PREFIX)
            .is_some_and(|rest| rest.len() == TOKEN_CHARS)
            && agents.iter().all(|(_, alive)| alive != token)
    };
    let mut undos: Vec<Note> = tokens
        .into_iter()
        .filter(is_dead)
        .map(|token| Note::Processes { token })
        .collect();
    let tables = tables.into_iter().filter(|table| {
        let family_and_name = table.split_once(' ');
        family_and_name.is_some_and(|(_, name)| is_dead(&name.replace('_', "-")))
    });
    undos.extend(tables.map(|name| Note::Table { name }));
    if !agents.iter().any(|(pid, _)| is_on_this_host(pid)) {
        undos.extend(devices.into_iter().map(|device| Note::Qdisc { device }));
    }
    undos
}

/// Removes all leftovers. Returns `None` if there is nothing to report.
pub(super) fn remove() -> Option<Healed> {
    let mut healed = Healed {
        folder: "without a ledger".to_owned(),
        ..Healed::default()
    };
    for note in find() {
        ledger::undo(&note, &mut healed);
    }
    healed.done.extend(
        cgroup::sweep_orphans()
            .iter()
            .map(|group| format!("removed the cgroup {}", group.display())),
    );
    if !geteuid().is_root() {
        healed.done.push(
            "did not search nf_tables or other users' processes, which needs root".to_owned(),
        );
    }
    (healed.done.len() + healed.problems.len() > 0).then_some(healed)
}

/// Compares network namespaces, so a container on this machine counts as another host.
fn is_on_this_host(pid: &Pid) -> bool {
    fs::read_link(format!("/proc/{pid}/ns/net")).ok() == fs::read_link("/proc/self/ns/net").ok()
}

/// Returns the token of a process that is an agent: the name of its folder.
fn agent_token(pid: Pid) -> Option<String> {
    let line = fs::read_to_string(format!("/proc/{pid}/cmdline")).ok()?;
    let (_, folder) = line.split_once(&format!("\0{SUBCOMMAND}\0agent\0"))?;
    Some(
        Path::new(folder.trim_end_matches('\0'))
            .file_name()?
            .to_str()?
            .to_owned(),
    )
}

/// Returns each table as its family and name.
fn tables() -> Vec<String> {
    let output = Nft::find()
        .ok()
        .and_then(|nft| nft.command().args(["list", "tables"]).output().ok());
    let listed = output.map(|output| output.stdout).unwrap_or_default();
    String::from_utf8_lossy(&listed)
        .lines()
        .filter_map(|line| Some(line.strip_prefix("table ")?.to_owned()))
        .collect()
}
