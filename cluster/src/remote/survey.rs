//! Examines the hosts' capabilities and removes the leftovers of dead runs.

use std::time::Duration;

use faults::Unavailable;

use super::cluster::for_each;
use super::error::RemoteError;
use super::host::Host;
use super::session::Session;
use super::ssh;
use super::wire::{Ask, Examined, Healed};

/// The extra time allowed for a heal request.
const HEAL_LIMIT: Duration = Duration::from_secs(60);

/// A host's capabilities: each feature's description, and whether it is available.
pub type HostFacts = Vec<(&'static str, Result<(), Unavailable>)>;

/// Checks for each host that ssh connects and this program runs, and returns its capabilities.
pub fn examine(hosts: &[Host]) -> Vec<Result<HostFacts, RemoteError>> {
    on_each(hosts, |session| {
        let examined: Examined = session.ask(Ask::Examine, Duration::ZERO)?;
        let on_hosts = [
            (
                "delay, loss, corrupt, rate-limit (root, tc, netem)",
                examined.packets.clone(),
            ),
            ("duplicate (root, nft)", examined.duplicates.clone()),
            ("disk faults (root, /dev/fuse)", examined.disks.clone()),
            ("nothing left by earlier runs", examined.clean.clone()),
        ];
        Ok(facts(examined).into_iter().chain(on_hosts).collect())
    })
}

/// Labels the capabilities that apply to both hosts and containers.
pub(super) fn facts(examined: Examined) -> HostFacts {
    vec![
        (
            "partitions (root, nf_tables and its program nft)",
            examined.cuts,
        ),
        (
            "the fault reset-connections (root, sock_diag)",
            examined.resets,
        ),
        ("clock faults (ptrace)", examined.clocks),
        (
            "limits of CPU and memory by cgroups; else by signals and resource limits",
            examined.groups,
        ),
    ]
}

/// Removes the leftovers of dead runs from each host. Idempotent.
pub fn heal(hosts: &[Host]) -> Vec<Result<Vec<Healed>, RemoteError>> {
    on_each(hosts, |session| session.ask(Ask::Heal, HEAL_LIMIT))
}

/// Removes what dead runs have left on this machine, such as cgroups.
pub fn heal_here() -> Vec<Healed> {
    super::leftovers::remove().into_iter().collect()
}

fn on_each<R: Send>(
    hosts: &[Host],
    ask: impl Fn(&Session) -> Result<R, RemoteError> + Sync,
) -> Vec<Result<R, RemoteError>> {
    let on_one = |host: &Host| {
        host.resolve()?;
        let session = ssh::open(&host.name, Box::new(|_| {}))?;
        let answer = ask(&session)?;
        session.leave()?;
        Ok(answer)
    };
    for_each(hosts, on_one)
}
