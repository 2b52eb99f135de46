//! A fault as a line of a story: what it did, as far as its evidence shows.

use faults::aim::Shape;
use faults::evidence::{DiskHits, FailpointHit, HeldThread, Parameters};
use faults::kinds::{Family, Kind};
use histories::{FaultSpan, Value};

use super::{Citation, Line};
use crate::judge::diagnosis::finding::Finding;
use crate::judge::diagnosis::scene::Scene;
use crate::judge::losses;
use crate::judge::spans::{begin_ns, is};
use crate::units::seconds;

pub(super) fn of_fault(scene: &Scene<'_>, fault: &FaultSpan, finding: &Finding) -> Line {
    let targets = match fault.targets.len() {
        count if count > 1 && count == scene.nodes().len() => "all nodes".to_owned(),
        _ => fault.targets.join(", "),
    };
    let mut nodes = Vec::from_iter(&fault.targets);
    nodes.sort_by_key(|node| !finding.concerns(node));
    let mut text = format!("fault {}: {}", fault.id, action(fault, &targets));
    let direction = parameter(fault, "direction").filter(|direction| *direction != "both");
    let direction = direction.map(|direction| format!("{direction}bound"));
    let manner = Vec::from_iter(size(fault).into_iter().chain(direction)).join(", ");
    text.extend((!manner.is_empty()).then(|| format!(" ({manner})")));
    let firing = nodes.iter().find_map(|node| firing(fault, node));
    text.extend(firing.as_deref());
    let mut hits = nodes
        .iter()
        .filter_map(|node| FailpointHit::on(node, &fault.heal_evidence));
    let only_slept = hits.any(|hit| hit.fired && !hit.crashed);
    match fault.heal.map(|heal| heal.time_ns) {
        // Only the healing tells that it fired, which may have been after the violation.
        Some(heal_ns) if heal_ns > finding.at_ns => {
            text.extend(firing.map(|_| format!(", at some time up to {}", seconds(heal_ns))));
        }
        Some(heal_ns) if is(fault, Kind::ends_nodes) && !only_slept => {
            text += &format!(", restarted by {}", seconds(heal_ns))
        }
        Some(heal_ns) if !is(fault, |kind| kind == Kind::Command) => {
            text += &format!(", until {}", seconds(heal_ns))
        }
        _ => {}
    }
    text.extend(
        nodes
            .iter()
            .find_map(|node| Some(format!("; {node} loses {}", losses::of_node(fault, node)?))),
    );
    let phases = [fault.begin, fault.inject, fault.heal]
        .into_iter()
        .flatten();
    Line::new(
        begin_ns(fault),
        text,
        phases.map(|phase| Citation::Fault(phase.index)),
    )
}

fn parameter<'a>(fault: &'a FaultSpan, name: &str) -> Option<&'a str> {
    fault.parameters.get(name).and_then(Value::as_text)
}

/// Says how strong a fault is, if its kind has a measure.
fn size(fault: &FaultSpan) -> Option<String> {
    let number = |name| fault.parameters.get(name).and_then(Value::as_int);
    let way = |number: i64, [up, down]: [&'static str; 2]| if number < 0 { down } else { up };
    Some(match fault.kind.parse().ok()? {
        Kind::ClockJump | Kind::ClockStrobe => {
            let offset_ms = number("offset_ms")?;
            let offset_s = offset_ms.unsigned_abs() as f64 / 1e3;
            format!("{offset_s} s {}", way(offset_ms, ["ahead", "back"]))
        }
        Kind::ClockDrift => {
            let ppm = number("rate_ppm")?;
            let percent = ppm.unsigned_abs() as f64 / 1e4;
            format!("{percent} % {}", way(ppm, ["fast", "slow"]))
        }
        Kind::Delay => format!("{} ms", number("mean_ms")?),
        Kind::SlowFsync => format!("{} ms", number("added_ms").filter(|added| *added > 0)?),
        Kind::Loss | Kind::Duplicate | Kind::Reorder | Kind::Corrupt => {
            format!("{} % of packets", number("permille")? as f64 / 10.0)
        }
        Kind::RateLimit => format!("{} kbit/s", number("kbit_per_s")?),
        Kind::CpuQuota | Kind::SlowStart => format!("{} % of a CPU", number("percent")?),
        _ => return None,
    })
}

fn action(fault: &FaultSpan, targets: &str) -> String {
    let unconfirmed = if fault.effective == Some(true) {
        ""
    } else {
        " (no success was reported)"
    };
    match (
        fault.kind.parse().ok(),
        Parameters::of(&fault.parameters).shape,
    ) {
        (_, Some(_)) if parameter(fault, "peers") == Some("clients") => {
            format!("partition of {targets} from the clients")
        }
        (_, Some(Shape::Star)) => format!("partition in which the others reach only {targets}"),
        (_, Some(shape @ (Shape::Bridge | Shape::MajoritiesRing))) => {
            format!("partition ({shape})")
        }
        (Some(Kind::CrashPoint), _) => format!(
            "{} of {targets} is armed",
            parameter(fault, "crash").unwrap_or("crash")
        ),
        (Some(Kind::TornWrite | Kind::Failpoint | Kind::PauseThread), _) => {
            format!("{} of {targets} is armed", fault.kind)
        }
        (Some(Kind::Command), _) => {
            let ran = fault
                .targets
                .iter()
                .find_map(|node| fault.inject_evidence.get(node)?.get("command")?.as_text());
            let name = String::from_iter(
                ran.or(parameter(fault, "name"))
                    .map(|name| format!(" `{name}`")),
            );
            format!("command{name} on {targets}{unconfirmed}")
        }
        (Some(Kind::MemberChange), _)
            if fault.parameters.get("learner") == Some(&Value::Bool(true)) =>
        {
            format!("demotion of {targets} to a learner{unconfirmed}")
        }
        (Some(Kind::MemberChange), _) => {
            format!("removal of {targets} from the members{unconfirmed}")
        }
        (Some(kind), None) if kind.family() == Family::Network && kind != Kind::Partition => {
            format!("network {kind} on {targets}")
        }
        _ => format!("{} of {targets}", fault.kind),
    }
}

/// Says where an armed fault has struck a node.
fn firing(fault: &FaultSpan, node: &str) -> Option<String> {
    if let Some(hit) = FailpointHit::on(node, &fault.heal_evidence) {
        return hit.fired.then(|| format!(", and fires at `{}`", hit.point));
    }
    if let Some(held) = HeldThread::on(node, &fault.heal_evidence) {
        return Some(format!(
            ", and holds a thread of {node} at `{}` for {} ms",
            held.line.or(held.call)?,
            held.held_ms
        ));
    }
    let access = DiskHits::on(node, &fault.heal_evidence)?.at?;
    let moment = parameter(fault, "moment").unwrap_or("at");
    is(fault, Kind::ends_nodes).then(|| format!(", and fires {moment} `{access}`"))
}
