//! The steps between the start of the nodes and that of the clients.

use std::fs::File;

use basics::{Context, Error, Result};
use faults::kinds::Kind;
use faults::{Target, Unavailable};
use histories::{Header, Recorder, RunInfo};

use super::Group;
use crate::notice::{Failure, UnavailableFault};
use crate::plan::format::Plan;
use crate::run::backends::Backend;
use crate::run::clock::Clock;
use crate::run::monitors::leader::LeaderMonitor;
use crate::run::system::System;
use crate::store::{MISTAKE, RunFolder};

/// Waits for the first leader of each group.
pub(super) fn find_leaders(plan: &Plan, groups: &[Group<'_>], backend: &dyn Backend) -> Result<()> {
    await_first_leaders(plan.elections_ms(), groups, backend)
}

/// Like [`find_leaders`], with the least time that each may take.
pub(super) fn await_first_leaders(
    least_ms: u64,
    groups: &[Group<'_>],
    backend: &dyn Backend,
) -> Result<()> {
    let mut monitors = groups.iter().flat_map(Group::monitors);
    monitors.try_for_each(|(group, leaders)| find_leader(least_ms, group.system, backend, leaders))
}

/// Waits for the first leader, unless the system has none or its definition allows it to lack one.
fn find_leader(
    least_ms: u64,
    system: &System,
    backend: &dyn Backend,
    monitor: &LeaderMonitor,
) -> Result<()> {
    let (Some(roles), ready) = (&system.definition.roles, &system.definition.ready) else {
        return Ok(());
    };
    let limit_ms = ready.limit_ms().max(least_ms);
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

/// Returns the plan's fault kinds that are unavailable.
pub(super) fn refused(plan: &Plan, target: &dyn Target) -> Vec<UnavailableFault> {
    let refusal = |kind: &Kind| Some(unavailable(*kind, kind.available(target).err()?));
    plan.faults.kinds.keys().filter_map(refusal).collect()
}

fn unavailable(kind: Kind, Unavailable { cause, remedy }: Unavailable) -> UnavailableFault {
    UnavailableFault {
        kind: kind.to_string(),
        cause,
        remedy,
    }
}

/// Splits the plan's fault kinds into available and unavailable ones.
///
/// # Errors
/// Fails if a fault requested by name, by a scenario, by profile or by enabling disk faults is unavailable.
/// Skipping it would suggest that it had been tested.
pub(super) fn split_by_availability(
    plan: &Plan,
    target: &dyn Target,
) -> Result<(Vec<Kind>, Vec<UnavailableFault>), Failure> {
    let faults = &plan.faults;
    let (mut refused, mut missed) = (Vec::new(), None);
    let trials = Vec::from_iter(
        faults
            .kinds
            .keys()
            .map(|kind| (kind, kind.available(target))),
    );
    let available = Vec::from_iter(
        trials
            .iter()
            .filter_map(|(kind, trial)| trial.is_ok().then_some(**kind)),
    );
    let needs_disks = plan.disk_faults && faults.profile != faults::Profile::Explore
        || plan.images.as_ref().is_some_and(|images| images.required);
    for (kind, trial) in trials {
        let Err(why) = trial else { continue };
        if let Some(scenario) = plan.scenario_that_needs(*kind, &available) {
            return Err(Failure::unavailable(format!(
                "the scenario {scenario} needs the fault {kind}, which is unavailable: {why}"
            )));
        }
        let is_asked_for = faults.are_asked_for() || faults.must_have.contains(kind);
        if is_asked_for || needs_disks && kind.needs_disk() {
            missed.get_or_insert_with(|| format!("the fault {kind} is unavailable: {why}"));
        }
        refused.push(unavailable(*kind, why));
    }
    if let (true, Err(why)) = (needs_disks, target.disks()) {
        missed.get_or_insert_with(|| {
            format!("a disk of its own for each node is unavailable: {why}")
        });
    }
    match missed {
        None => Ok((available, refused)),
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

/// Requires the programs of the definition's commands, if the plan's faults include those.
pub(super) fn require_tools(plan: &Plan, system: &System) -> Result<(), Failure> {
    let missing = system
        .missing_tool()
        .filter(|_| system.is_main && plan.faults.kinds.contains_key(&Kind::Command));
    missing.map_or(Ok(()), |program| Err(Failure::unavailable(format!(
        "the commands of {} need the program {program}, which was not found (hint: put it on PATH or \
         beside --binary, or name the other faults with --faults)",
        system.definition.name
    ))))
}

/// Refuses gRPC requests that the nodes' services do not have.
pub(super) fn require_methods(
    system: &System,
    backend: &dyn Backend,
    folder: &RunFolder,
) -> Result<()> {
    let Some(mistake) = backend.control_entrance().run(|| system.grpc_mistake())?? else {
        return Ok(());
    };
    folder
        .write(MISTAKE, mistake.to_string().as_bytes())
        .map_err(Error::failed)?;
    Err(mistake)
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
        faults: available
            .iter()
            .filter(planned)
            .map(|kind| kind.to_string())
            .collect(),
        ..plan.run_info()
    };
    let clock = move || u64::try_from(clock.elapsed().as_nanos()).unwrap_or(u64::MAX);
    let header = Header { run: Some(run) };
    let linger = match exact::is_inside() {
        true => crate::run::pace::VIRTUAL_PERIOD,
        // At a low rate, each event would cost a write of its own.
        false => Recorder::LINGER * 10,
    };
    Recorder::start(linger, encoding, file, &header, clock).or_failed(problem)
}
