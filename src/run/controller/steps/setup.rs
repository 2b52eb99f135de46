//! The steps between the start of the nodes and that of the clients.

use std::fs::File;

use basics::{Context, Error, Result};
use faults::Target;
use faults::kinds::Kind;
use histories::{Header, Recorder, RunInfo};

use crate::notice::{Failure, UnavailableFault};
use crate::plan::format::Plan;
use crate::run::backends::Backend;
use crate::run::clock::Clock;
use crate::run::monitors::leader::LeaderMonitor;
use crate::run::system::System;
use crate::store::RunFolder;

/// Waits for the first leader, unless the system has none or its definition allows it to lack one.
pub(super) fn find_leader(
    plan: &Plan,
    system: &System,
    backend: &dyn Backend,
    monitor: &LeaderMonitor,
) -> Result<()> {
    let (Some(roles), ready) = (&system.definition.roles, &system.definition.ready) else {
        return Ok(());
    };
    let limit_ms = ready.limit_ms.max(plan.elections_ms());
    tracing::info!(limit_ms, "waiting for the first leader");
    let led = (backend.control_entrance()).run(|| monitor.await_leader(limit_ms));
    monitor.begin(match led.map_err(Error::failed)? {
        Err(error) if roles.may_lack => {
            tracing::info!(%error, "going on without a leader");
            None
        }
        led => Some(led?),
    });
    Ok(())
}

/// Splits the plan's fault kinds into available and unavailable ones.
///
/// # Errors
/// Fails if a fault requested by name, by profile or by enabling disk faults is unavailable.
/// Skipping it would suggest that it had been tested.
pub(super) fn split_by_availability(
    plan: &Plan,
    target: &dyn Target,
) -> Result<(Vec<Kind>, Vec<UnavailableFault>), Failure> {
    let faults = &plan.faults;
    let (mut available, mut unavailable, mut missed) = (Vec::new(), Vec::new(), None);
    let needs_disks = plan.disk_faults && faults.profile != faults::Profile::Explore;
    for kind in faults.kinds.keys() {
        let Err(why) = kind.available(target) else {
            available.push(*kind);
            continue;
        };
        let is_asked_for = faults.are_asked_for() || faults.must_have.contains(kind);
        if is_asked_for || needs_disks && kind.needs_disk() {
            missed.get_or_insert_with(|| format!("the fault {kind} is unavailable: {why}"));
        }
        unavailable.push(UnavailableFault {
            kind: kind.to_string(),
            cause: why.cause,
            remedy: why.remedy,
        });
    }
    if let (true, Err(why)) = (needs_disks, target.disks()) {
        missed.get_or_insert_with(|| {
            format!("a disk of its own for each node is unavailable: {why}")
        });
    }
    match missed {
        None => Ok((available, unavailable)),
        Some(missed) if available.is_empty() => Err(Failure::unavailable(missed)),
        Some(missed) => {
            let others: Vec<String> = available.iter().map(Kind::to_string).collect();
            Err(Failure::unavailable(format!(
                "{missed}; without the unavailable faults: --faults {}",
                others.join(",")
            )))
        }
    }
}

/// Starts recording the history, with timestamps from `clock`.
pub(super) fn start_recorder(
    plan: &Plan,
    folder: &RunFolder,
    available: &[Kind],
    clock: Clock,
) -> Result<Recorder> {
    let encoding = plan.history_format.into();
    let path = folder.history_path(encoding);
    let problem = format!("failed to record into {}", path.display());
    let file = File::create(&path).or_failed(&problem)?;
    // Assumptions are checked against the kinds that are both scheduled and available.
    let planned = |kind: &&Kind| {
        plan.schedule
            .faults
            .iter()
            .any(|planned| planned.action.kind() == **kind)
    };
    let run = RunInfo {
        system: plan.system.name.clone(),
        workload: plan.workload.name.clone(),
        model: plan.check.model.clone(),
        nodes: plan
            .system
            .nodes
            .iter()
            .map(|node| node.to_string())
            .collect(),
        clients: plan.workload.clients,
        faults: available
            .iter()
            .filter(planned)
            .map(|kind| kind.to_string())
            .collect(),
        seed: plan.seed,
    };
    let clock = move || u64::try_from(clock.elapsed().as_nanos()).unwrap_or(u64::MAX);
    Recorder::start_as(encoding, file, &Header { run: Some(run) }, clock, None).or_failed(problem)
}
