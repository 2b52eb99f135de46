//! The cluster as data for the script: roles, faults, log lines and the packet capture.

use std::collections::BTreeSet;
use std::path::Path;

use faults::kinds::{Kind, Processes};
use histories::History;
use serde_json::{Value as Json, json};

use super::{text, us};
use crate::judge::diagnosis::Scene;
use crate::notes::Note;
use crate::notes::events::Step;
use crate::notes::groups::Group;
use crate::notes::inside::FailedAssertion;
use crate::notes::roles::Roles;
use crate::notes::setup::Capture;
use crate::report::html::facts::Facts;
use crate::store::TESTS;
use crate::store::log_times::{self, Line};

const LOG_MARGIN_MS: u64 = 500;
/// Context lines shown before each time range, because a silent node's last output matters.
const LINES_BEFORE: usize = 2;
/// The line limit over all logs. The lines nearest to the first violation are kept.
const LINES_MAX: usize = 1_200;
/// The limit of logged events in one lane.
const EVENTS_MAX: usize = 2_000;

/// Returns each node with its group, its roles, `[from, role, term]`, its logged events,
/// `[time, text]`, and its exits and failed assertions in the same form.
pub(super) fn nodes(scene: &Scene<'_>, facts: &Facts) -> Json {
    let names: Vec<&str> = match &scene.history.header.run {
        Some(run) => run.nodes.iter().map(String::as_str).collect(),
        None => Vec::from_iter(
            facts
                .operations
                .iter()
                .filter_map(|it| it.node.as_deref())
                .collect::<BTreeSet<_>>(),
        ),
    };
    let nemesis = Vec::from_iter(scene.history.events.nemesis());
    let node = |name: &str, group: &Group, roles: &Roles, steps: &[Step]| {
        let said = roles.said.iter().filter(|role| role.node == name);
        let mut roles: Vec<_> = said
            .map(|role| {
                (
                    us(role.at_ns),
                    if role.leads {
                        "leader"
                    } else if role.answers {
                        "follower"
                    } else {
                        "silent"
                    },
                    role.term,
                )
            })
            .collect();
        roles.dedup_by_key(|(_, role, term)| (*role, *term));
        let exits = facts.exits.iter().filter(|exit| exit.node == name);
        let exits = exits.map(|exit| json!([us(exit.at_ns), "exited"]));
        let failed = FailedAssertion::all(&nemesis).filter_map(|noted| {
            let at = us(noted.time_ns);
            let failed = noted.ok().filter(|it| it.who == name)?;
            Some(json!([
                at,
                text(&format!("failed: {}", failed.message), 80)
            ]))
        });
        let failures: Json = exits.chain(failed).collect();
        let group = group.name.as_deref().map(|it| text(it, 80));
        json!({ "name": text(name, 300), "group": group, "roles": roles, "events": events(scene, steps, name), "failures": failures })
    };
    let lanes = |group: &Group| {
        let (roles, steps) = (
            Roles::of_group(&nemesis, group),
            Step::of_group(&nemesis, group),
        );
        let names = names.iter().filter(|it| group.has(it));
        Vec::from_iter(names.map(|name| node(name, group, &roles, &steps)))
    };
    Group::all(&nemesis).iter().flat_map(lanes).collect()
}

/// Returns a node's logged events in order of time. If they are too many, those nearest to the
/// violation.
fn events(scene: &Scene<'_>, steps: &[Step], node: &str) -> Json {
    let mut steps = Vec::from_iter(steps.iter().filter(|it| it.logged.node == node));
    let violation_ns = scene.time_ns();
    steps.sort_by_key(|step| step.at_ns.abs_diff(violation_ns));
    steps.truncate(EVENTS_MAX);
    steps.sort_by_key(|step| step.at_ns);
    let steps = steps.iter().map(|Step { at_ns, logged }| {
        let candidate = logged.candidate.iter().map(|name| format!(" for {name}"));
        let term = logged.term.iter().map(|term| format!(" in term {term}"));
        let label =
            logged.event.name().replace('_', " ") + &String::from_iter(candidate.chain(term));
        json!([us(*at_ns), text(&label, 80)])
    });
    steps.collect()
}

/// Returns the faults that were in force.
pub(super) fn faults(facts: &Facts) -> Json {
    let faults = facts.bands.iter().map(|band| {
        let state = band.kind.parse().ok().and_then(node_state);
        let program = band.program.as_deref().map(|it| text(it, 40) + " ");
        json!({
            "kind": text(&band.kind, 40),
            "label": text(&band.label, 120),
            "state": state.map(|it| program.unwrap_or_default() + it),
            "style": band.style,
            "nodes": text(&band.targets, 2_000),
            "from": us(band.from_ns),
            "to": us(band.to_ns.unwrap_or(facts.end_ns)),
        })
    });
    faults.collect()
}

/// Returns what a fault makes of its targets, for their lanes.
fn node_state(kind: Kind) -> Option<&'static str> {
    match kind.processes() {
        Processes::Killed | Processes::ShutDown => Some("down"),
        Processes::Interrupted => Some("restarted"),
        Processes::Paused => Some("paused"),
        _ => (kind == Kind::Partition).then_some("cut off"),
    }
}

/// Returns the log lines around these moments, as `[time, file, number, text]`.
pub(super) fn logs(folder: &Path, moments_ns: Vec<u64>) -> Json {
    let Some(first_ms) = moments_ns.first().map(|ns| ns / 1_000_000) else {
        return json!([]);
    };
    let moments: BTreeSet<u64> = moments_ns.iter().map(|ns| ns / 1_000_000).collect();
    let nodes = folder.join("nodes");
    let logs = [
        log_times::logs_in(&nodes),
        log_times::logs_in(&folder.join(TESTS)),
    ]
    .concat();
    let mut rows = Vec::new();
    for log in &logs {
        let mut lines = around(log_times::read(log).into_iter().flatten(), &moments);
        lines.sort_by_key(|line| line.time_ms.abs_diff(first_ms));
        lines.truncate(LINES_MAX / logs.len());
        let file = text(
            &(log.strip_prefix(&nodes).or(log.strip_prefix(folder)))
                .unwrap_or(log)
                .to_string_lossy(),
            120,
        );
        rows.extend(lines.into_iter().map(|line| {
            (
                line.time_ms * 1_000,
                file.clone(),
                line.number,
                text(&line.text, 300),
            )
        }));
    }
    rows.sort();
    json!(rows)
}

/// Keeps the lines near a moment, and the last ones before it.
fn around(lines: impl Iterator<Item = Line>, moments_ms: &BTreeSet<u64>) -> Vec<Line> {
    let (mut kept, mut waiting): (Vec<Line>, Vec<Line>) = Default::default();
    let next_moment = |line: &Line| {
        moments_ms
            .range(line.time_ms.saturating_sub(LOG_MARGIN_MS)..)
            .next()
            .copied()
    };
    for line in lines {
        let Some(moment) = next_moment(&line) else {
            break;
        };
        let is_near = moment <= line.time_ms + LOG_MARGIN_MS;
        if is_near || waiting.last().and_then(next_moment) != Some(moment) {
            kept.append(&mut waiting);
        }
        if waiting.len() == LINES_BEFORE {
            waiting.remove(0);
        }
        if is_near {
            kept.push(line)
        } else {
            waiting.push(line)
        }
    }
    kept.append(&mut waiting);
    kept
}

/// Returns the capture's file, and the Unix time in microseconds at which the run began.
pub(super) fn capture(folder: &Path, history: &History) -> Option<Json> {
    let capture = Capture::last(history.events.nemesis())?.ok()?;
    let file = if folder.join("packets.pcapng").exists() {
        "packets.pcapng"
    } else {
        "nodes/*/packets.pcap"
    };
    Some(json!({ "file": file, "zero": capture.zero_unix_us }))
}
