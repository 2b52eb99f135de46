//! The causes that the nodes' own reports show: terms, votes, snapshots, starts and elections.

use std::collections::BTreeSet;

use checkers::results::Concern;
use faults::evidence::DiskHits;
use faults::kinds::{Kind, Moment};
use faults::schedule::Event;

use super::causes::Finding;
use super::onset::hits;
use super::scene::{Scene, begin_ns};
use crate::judge::checks::{recovery, replicas, terms};
use crate::judge::losses;
use crate::notes::Note;
use crate::notes::ending::Replicas;
use crate::notes::events::{Step, leaderships};
use crate::notes::incidents::NodeExit;
use crate::units::seconds;

/// How long a transfer is taken to be under way.
const TRANSFER_NS: u64 = 1_000_000_000;

pub(super) fn forgotten_term(scene: &Scene<'_>) -> Option<Finding> {
    let forgotten = terms::forgotten(&scene.roles.said);
    let breaches = scene.breaches();
    let first = forgotten.into_iter().find(|it| breaches.contains(it))?;
    let facts = [first.text].into_iter().chain(scene.nearest_fault());
    Some(("A node forgot its term".to_owned(), facts.collect()))
}

/// A second vote that is a violation itself, or that came with a second leader.
pub(super) fn second_vote(scene: &Scene<'_>) -> Option<Finding> {
    let breaches = scene.breaches();
    let mut votes = scene.second_votes().into_iter();
    let vote = votes
        .find(|vote| breaches.iter().any(|it| it.term == vote.breach.term))?
        .breach;
    let node = vote.node.as_deref()?;
    let crashes = scene.faults_within(Kind::ends_nodes, vote.since_ns, vote.at_ns);
    let crash = crashes.into_iter().find(|it| hits(it, node));
    let title = match crash {
        Some(_) => "A node forgot its vote in a restart",
        None => "A node voted twice in one term",
    };
    let crash = crash.map(|fault| format!("In between came {}", scene.name(fault)));
    let shared = breaches
        .iter()
        .find(|it| it.term == vote.term && it.node.is_none());
    let shared = shared.map(|it| format!("The nodes reported {}", it.text));
    let facts = [vote.text].into_iter().chain(crash).chain(shared);
    Some((title.to_owned(), facts.collect()))
}

pub(super) fn two_leaders(scene: &Scene<'_>) -> Option<Finding> {
    scene.violated(terms::NAME)?;
    let shared = terms::shared(&leaderships(&scene.roles, &scene.steps));
    let of_culprit = scene.culprit.as_ref().and_then(|it| scene.role(it)?.term);
    let found = shared.iter().find(|it| Some(it.term) == of_culprit);
    let found = found.or(shared.first())?;
    let facts = [format!("The nodes reported {}", found.text)];
    let facts = facts.into_iter().chain(scene.nearest_fault());
    Some((
        format!("Two leaders in term {}", found.term),
        facts.collect(),
    ))
}

/// A node was not seen alive after a fault had ended it.
pub(super) fn failed_restart(scene: &Scene<'_>) -> Option<Finding> {
    let (node, fault) = scene.fatal_crash()?;
    let access = DiskHits::on(&node, &fault.heal_evidence).and_then(|it| it.at);
    let moment = (fault.parameters.get("moment")).and_then(histories::from_value::<Moment>);
    let point = access.map(|access| format!(" {} `{access}`", moment.map_or("at", Moment::name)));
    let title = format!(
        "A node did not start again after a crash{}",
        point.unwrap_or_default()
    );
    let exit = NodeExit::all(&scene.nemesis).find(|exit| {
        exit.time_ns >= begin_ns(fault) && exit.note.as_ref().is_ok_and(|it| it.node == node)
    });
    let sequel = match exit {
        Some(exit) => format!("It exited by itself at {}", seconds(exit.time_ns)),
        None => "It never answered again".to_owned(),
    };
    let crash = format!("{node} was ended by {}", scene.name(fault));
    let loss = losses::of_node(fault, &node).map(|it| format!("It lost {it}"));
    let facts = [Some(crash), loss, Some(sequel)];
    Some((title, facts.into_iter().flatten().collect()))
}

/// A node is behind for good, and the transfer that may have been meant for it has no installation.
pub(super) fn unfinished_snapshot(scene: &Scene<'_>) -> Option<Finding> {
    scene
        .violated(replicas::NAME)
        .filter(|it| it.concern() == Concern::Liveness)?;
    let states = Replicas::last(&scene.nemesis)?.ok()?.states?;
    let (node, _) = states.positions.iter().min_by_key(|(_, at)| **at)?;
    let of = |event| {
        scene
            .steps
            .iter()
            .filter(move |it| it.logged.event == event)
    };
    let installed = || of(Event::SnapshotInstalled);
    let own = installed().rfind(|it| it.logged.node == node);
    // A transfer that ended on another node was not meant for this one.
    let mut ends: Vec<&Step> = installed().collect();
    let mut begun = of(Event::SnapshotBegun).rev();
    let open = begun.find(|begun| {
        let end = ends.iter().position(|it| it.at_ns >= begun.earliest_ns());
        end.map(|at| ends.remove(at)).is_none()
    });
    let open = open.filter(|it| own.is_none_or(|own| own.at_ns < it.earliest_ns()))?;
    let begun = format!(
        "{} logged the beginning of a transfer at {}, and {node}, which stayed behind, logged no \
         installation after that",
        open.logged.node,
        seconds(open.at_ns)
    );
    let faults = scene.faults_within(|_| true, open.earliest_ns(), open.at_ns + TRANSFER_NS);
    let fault = faults.into_iter().find(|it| hits(it, node));
    let fault = fault.map(|it| format!("The transfer met {}", scene.name(it)));
    let title = "A snapshot was begun and never finished".to_owned();
    Some((title, [begun].into_iter().chain(fault).collect()))
}

/// The cluster did not serve when it had to, and terms grew without a leader.
pub(super) fn no_leader(scene: &Scene<'_>) -> Option<Finding> {
    let (from_ns, to_ns, when) = match scene.outage() {
        Some((from_ns, to_ns)) => (from_ns, to_ns, during(from_ns, to_ns)),
        None => {
            scene.violated(recovery::NAME)?;
            let healings = scene.faults.iter().filter_map(|fault| fault.heal);
            let healed_ns = healings.map(|it| it.time_ns).max().unwrap_or(0);
            (healed_ns, u64::MAX, "after the last fault".to_owned())
        }
    };
    let logged =
        (scene.steps.iter()).map(|it| (it.at_ns, it.logged.event == Event::Leader, it.logged.term));
    let polled = (scene.roles.said.iter()).map(|it| (it.at_ns, it.leads, it.term));
    let mut seen = Vec::from_iter(
        polled
            .chain(logged)
            .filter(|it| (from_ns..to_ns).contains(&it.0)),
    );
    seen.sort_unstable();
    // An old leader may still claim to lead, and a new one may come in the end.
    let gaps = seen.split(|(_, leads, _)| *leads);
    let gaps = gaps.map(|gap| BTreeSet::from_iter(gap.iter().filter_map(|it| it.2)));
    let mut terms = gaps.max_by_key(BTreeSet::len)?;
    let led = scene
        .roles
        .said
        .iter()
        .filter(|it| it.leads)
        .filter_map(|it| it.term);
    let has_grown = terms.len() > 2;
    led.for_each(|term| _ = terms.remove(&term));
    let fact = format!(
        "No node was seen to lead in terms {} to {}, {when}",
        terms.first()?,
        terms.last()?
    );
    has_grown.then(|| ("Elections kept failing".to_owned(), vec![fact]))
}

/// An undisturbed majority did not serve.
pub(super) fn no_service(scene: &Scene<'_>) -> Option<Finding> {
    let (from_ns, to_ns) = scene.outage()?;
    let middle_ns = from_ns.midpoint(to_ns);
    let leader = scene
        .roles
        .leader_at(middle_ns)
        .and_then(|it| it.node.as_ref());
    let title = match leader {
        Some(leader) => format!("A majority did not serve, while {leader} claimed to lead"),
        None if scene.roles.said.is_empty() => "A majority did not serve".to_owned(),
        None => "A majority elected no leader".to_owned(),
    };
    let faults = scene
        .faults_within(|_| true, middle_ns, middle_ns)
        .into_iter();
    let faults = faults.map(|it| format!("In force was {}", scene.name(it)));
    let outage = format!("No update succeeded {}", during(from_ns, to_ns));
    Some((title, [outage].into_iter().chain(faults).collect()))
}

fn during(from_ns: u64, to_ns: u64) -> String {
    format!("from {} to {}", seconds(from_ns), seconds(to_ns))
}
