//! Validates Maelstrom plans and adjusts their schedules.

pub(crate) mod make;
pub(crate) mod options;

use checkers::analyses::Consistency;
use faults::kinds::{Action, Family, Kind};
use faults::schedule::Schedule;
use faults::{Direction, Peers};
use maelstrom::{Challenge, MaelstromOptions, Partitions};
use workloads::Workload;

use super::PlanError;
use super::format::Plan;
use super::origin::Origin;

/// The system's name in plans and histories.
pub(crate) const SYSTEM: &str = "maelstrom";

/// Returns the fault kinds of Maelstrom runs.
fn kinds() -> impl Iterator<Item = Kind> + Clone {
    Kind::ALL
        .iter()
        .copied()
        .filter(|it| it.needs_only_messages())
}

/// Returns whether the fault of this name acts on the messages between nodes.
pub(crate) fn is_of_links(fault: &str) -> bool {
    kinds().any(|it| it.family() == Family::Network && it.name() == fault)
}

/// Rejects settings that a Maelstrom run does not support.
pub(super) fn validate(
    plan: &Plan,
    options: &MaelstromOptions,
    origin: Origin,
) -> Result<(), PlanError> {
    if plan.system.name != SYSTEM {
        let name = &plan.system.name;
        return Err(PlanError::new(format!(
            "`system.name` is {name:?}, expected {SYSTEM:?} beside [maelstrom]"
        )));
    }
    if plan.system.binary.is_none() {
        return Err(PlanError::new("`system.binary` is missing")
            .with_hint("the program that is to run as each node"));
    }
    if Challenge::by_name(&plan.workload.name).is_none() {
        let known = maelstrom::challenges::ALL.iter().map(|it| it.name());
        return Err(PlanError::unknown("workload", &plan.workload.name, known));
    }
    let unsupported = plan
        .faults
        .kinds
        .keys()
        .find(|kind| !kind.needs_only_messages());
    if let Some(kind) = unsupported {
        let known = Vec::from_iter(kinds().map(Kind::name)).join(", ");
        return Err(PlanError::new(format!(
            "the fault {kind} needs more than messages (these do not: {known})"
        )));
    }
    for model in &options.consistency_models {
        if model.parse::<Consistency>().is_err() {
            let known = Consistency::all().map(Consistency::as_str);
            return Err(PlanError::unknown("consistency model", model, known));
        }
    }
    if let Some(node) = plan.system.nodes.iter().find(|node| is_reserved(node)) {
        return Err(PlanError::new(format!(
            "{} has the name {node:?}, and names that begin with c are those of \
             clients, {} those of services",
            origin.name("system.nodes"),
            maelstrom::SERVICES.join(", ")
        )));
    }
    for (field, value, range) in [
        ("latency.mean_ms", options.latency.mean_ms, 0..=3_600_000),
        ("loss_ppm", u64::from(options.loss_ppm), 0..=1_000_000),
        ("max_txn_length", options.max_txn_length, 1..=1_000),
        (
            "max_writes_per_key",
            options.max_writes_per_key,
            1..=1_000_000,
        ),
        ("settle_ms", options.settle_ms, 0..=3_600_000),
        ("init_limit_ms", options.init_limit_ms, 1..=3_600_000),
    ] {
        origin.bound(&format!("maelstrom.{field}"), value, range)?;
    }
    Ok(())
}

fn is_reserved(name: &str) -> bool {
    name.starts_with('c') || maelstrom::SERVICES.contains(&name)
}

/// Restricts generated partitions to links between nodes, in the requested directions.
pub(super) fn shape_partitions(schedule: &mut Schedule, partitions: Partitions) {
    let mut number = 0;
    for planned in &mut schedule.faults {
        let Action::Partition(partition) = &mut planned.action else {
            continue;
        };
        let one_way = match number / 2 % 2 {
            0 => Direction::In,
            _ => Direction::Out,
        };
        partition.direction = match partitions {
            Partitions::BothWays => Direction::Both,
            Partitions::OneWay if number % 2 == 0 => Direction::In,
            Partitions::OneWay => Direction::Out,
            Partitions::Mixed if number % 2 == 0 => one_way,
            Partitions::Mixed => Direction::Both,
        };
        partition.peers = Peers::Nodes;
        partition.flap_period_ms = 0;
        number += 1;
    }
}
