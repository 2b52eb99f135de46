//! The cluster as data for the script: roles, faults and the packet capture.

use std::collections::BTreeSet;
use std::path::Path;

use faults::kinds::Kind;
use histories::History;
use serde_json::{Value as Json, json};

use super::{text, us};
use crate::judge::diagnosis::Scene;
use crate::judge::roles::{self, Change};
use crate::notes::Note;
use crate::notes::events::Step;
use crate::notes::groups::Group;
use crate::notes::inside::FailedAssertion;
use crate::notes::roles::Roles;
use crate::notes::setup::Capture;
use crate::report::html::facts::Facts;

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
    let node = |name: &str, group: &Group, states: Vec<Change>, steps: &[Step]| {
        let states = states.into_iter();
        let roles = Vec::from_iter(states.map(|(at_ns, state, term)| (us(at_ns), state, term)));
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
        // The script puts the word "group" before it.
        let group = group
            .name
            .as_ref()
            .and(group.label())
            .or(group.raft_group().map(String::from));
        let group = group.map(|name| text(&name, 80));
        json!({ "name": text(name, 300), "group": group, "roles": roles, "events": events(scene, steps, name), "failures": failures })
    };
    let lanes = |group: &Group| {
        let (roles, steps) = (
            Roles::of_group(&nemesis, group),
            Step::of_group(&nemesis, group),
        );
        let elections = Step::of_one_raft_group(&nemesis, group);
        let states = |name| roles::states(name, &roles, &elections, &facts.faults);
        let names = names.iter().filter(|it| group.has(it));
        Vec::from_iter(names.map(|name| node(name, group, states(name), &steps)))
    };
    let foreign = (!facts.foreign_faults.is_empty()).then(|| {
        let events = facts.foreign_faults.iter().map(|(at_ns, what)| (*at_ns, what.clone()));
        json!({ "name": "nemesis", "roles": [], "events": nearest(scene, events.collect()), "failures": [] })
    });
    Group::all(&nemesis)
        .iter()
        .flat_map(Group::in_each_raft_group)
        .flat_map(|group| lanes(&group))
        .chain(foreign)
        .collect()
}

/// Returns a node's logged events.
fn events(scene: &Scene<'_>, steps: &[Step], node: &str) -> Json {
    let steps = steps.iter().filter(|it| it.logged.node == node);
    let steps = steps.map(|Step { at_ns, logged }| {
        let candidate = logged.candidate.iter().map(|name| format!(" for {name}"));
        let term = logged.term.iter().map(|term| format!(" in term {term}"));
        (
            *at_ns,
            logged.event.name().replace('_', " ") + &String::from_iter(candidate.chain(term)),
        )
    });
    nearest(scene, steps.collect())
}

/// Returns events in order of time. If they are too many, those nearest to the violation, and a mark at each cut.
fn nearest(scene: &Scene<'_>, mut events: Vec<(u64, String)>) -> Json {
    let violation_ns = scene.time_ns();
    events.sort_by_key(|(at_ns, _)| at_ns.abs_diff(violation_ns));
    let cut = events.split_off(EVENTS_MAX.min(events.len()));
    for (side, is_earlier) in [("earlier", true), ("later", false)] {
        let alike = cut.iter().filter(|it| (it.0 < violation_ns) == is_earlier);
        let mark = format!(
            "{} {side} events are not on this page",
            alike.clone().count()
        );
        events.extend(alike.take(1).map(|(at_ns, _)| (*at_ns, mark.clone())));
    }
    events.sort_by_key(|(at_ns, _)| *at_ns);
    events
        .iter()
        .map(|(at_ns, label)| json!([us(*at_ns), text(label, 80)]))
        .collect()
}

/// Returns the faults that were in force. Those that cut or interrupt a node are marked in its lane.
pub(super) fn faults(facts: &Facts) -> Json {
    let injected = facts.faults.iter().filter(|it| it.inject.is_some());
    let faults = facts.bands.iter().zip(injected).map(|(band, fault)| {
        let is_marked = band.kind.parse().is_ok_and(|kind: Kind| {
            kind == Kind::Partition || kind.ends_nodes() || kind.silences_nodes()
        });
        let program = band.program.iter().map(|it| format!(" of {it}"));
        let mark = format!("{}{}", band.kind, String::from_iter(program));
        json!({
            "kind": text(&band.kind, 40),
            "label": text(&band.label, 120),
            "mark": (is_marked && roles::stopped_by(fault).is_none()).then(|| text(&mark, 80)),
            "nodes": text(&band.targets, 2_000),
            "from": us(band.from_ns),
            "to": us(band.to_ns.unwrap_or(facts.end_ns)),
        })
    });
    faults.collect()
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
