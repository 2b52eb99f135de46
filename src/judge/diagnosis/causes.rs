//! The named causes, each with the evidence that it needs.

use std::collections::BTreeSet;

use checkers::Pattern;
use checkers::results::Concern;
use faults::kinds::{Family, Kind};
use histories::{FaultSpan, Operation, Outcome};

use super::fsync::failed_fsync;
use super::inside::{self, CRASH, FAILED_ASSERTION, FAILED_TEST};
use super::onset::{self, AFTERMATH_NS, Onset};
use super::protocol;
use super::repeats::{applied_twice, rewritten, shows};
use super::scene::{Scene, end_ns};
use crate::judge::checks::{logs, nodes, recovery, replicas};
use crate::judge::{failed_writes, losses};
use crate::notes::Note;
use crate::notes::incidents::NodeExit;
use crate::notes::watch::{Checkpoint, Conflict};
use crate::terminal::shortened;
use crate::units::{seconds, span};

/// A cause's title, and its facts besides the contradiction itself.
pub(super) type Finding = (String, Vec<String>);
type Test = fn(&Scene<'_>) -> Option<Finding>;

const ERROR_COLUMNS_MAX: usize = 60;

/// All causes, the most specific first.
pub(super) const ALL: &[(&str, Test)] = &[
    (FAILED_ASSERTION, |it| inside::finding(it, FAILED_ASSERTION)),
    (CRASH, |scene| inside::finding(scene, CRASH)),
    (FAILED_TEST, |it| inside::finding(it, FAILED_TEST)),
    ("failed-write", failed_write),
    ("failed-fsync", failed_fsync),
    ("forgotten-term", protocol::forgotten_term),
    ("second-vote", protocol::second_vote),
    ("two-leaders", protocol::two_leaders),
    ("applied-twice", |scene| {
        applied_twice(scene).or_else(|| rewritten(scene))
    }),
    ("clock-fault", clock_fault),
    ("member-change", member_change),
    ("deposed-leader", deposed_leader),
    ("damaged-data", |scene| {
        damaged_data(scene).or_else(|| damaged_replica(scene))
    }),
    ("power-loss", power_loss),
    ("follower-read", follower_read),
    ("restart", restart),
    ("leader-change", leader_change),
    ("diverged-replicas", diverged_replicas),
    ("race", race),
    ("failed-restart", protocol::failed_restart),
    ("node-failure", node_failure),
    ("unfinished-snapshot", protocol::unfinished_snapshot),
    ("stuck-replica", stuck_replica),
    ("no-leader", protocol::no_leader),
    ("no-service", protocol::no_service),
    ("no-recovery", no_recovery),
];

/// The culprit saw a value that only a failed update wrote.
fn failed_write(scene: &Scene<'_>) -> Option<Finding> {
    let write = failed_writes::source(scene.culprit.as_ref()?, &scene.history.operations())?;
    let node = write.node.as_deref().unwrap_or("a node");
    let error =
        (write.error.as_deref()).map(|it| format!(" ({})", shortened(it, ERROR_COLUMNS_MAX)));
    let fact = format!(
        "Only the {} of {} wrote that, and {node} had refused it at {}{}",
        write.f,
        shortened(&write.input.to_string(), ERROR_COLUMNS_MAX),
        seconds(end_ns(&write)),
        error.unwrap_or_default()
    );
    let advice = "Either the system applied what it refused, or the client takes an unknown outcome \
                  for a failure";
    Some((
        "A failed write took effect".to_owned(),
        vec![fact, advice.to_owned()],
    ))
}

/// The answering node's clock was wrong, and it was either deposed or the only node involved.
fn clock_fault(scene: &Scene<'_>) -> Option<Finding> {
    let (missed, culprit) = scene.pair()?;
    let faults = scene.faults_within(
        |kind| kind.family() == Family::Clock,
        missed.invoked.time_ns.saturating_sub(AFTERMATH_NS),
        end_ns(culprit),
    );
    let fault = faults.into_iter().find(|fault| hits(fault, culprit))?;
    let title = match deposed(scene) {
        Some(_) => "A deposed leader with a wrong clock still answered",
        None if is_one_leader(scene) => "A leader missed an update after a clock fault",
        None => return None,
    };
    Some((
        title.to_owned(),
        vec![format!("Its clock was changed by {}", scene.name(fault))],
    ))
}

/// Two nodes answered as leaders while a node had lost its vote or was getting it back.
fn member_change(scene: &Scene<'_>) -> Option<Finding> {
    let (missed, culprit) = scene
        .pair()
        .filter(|(missed, culprit)| missed.node != culprit.node)?;
    scene
        .role(missed)
        .zip(scene.role(culprit))
        .filter(|(one, other)| one.leads && other.leads)?;
    let faults = scene.faults_within(
        Kind::needs_membership,
        missed.invoked.time_ns.saturating_sub(AFTERMATH_NS),
        end_ns(culprit),
    );
    let fact = format!("The voters were changed by {}", scene.name(faults.first()?));
    Some((
        "Two leaders disagreed during a change of members".to_owned(),
        vec![fact],
    ))
}

fn deposed_leader(scene: &Scene<'_>) -> Option<Finding> {
    let facts = [deposed(scene)?].into_iter().chain(scene.nearest_fault());
    Some((
        "A deposed leader still answered".to_owned(),
        facts.collect(),
    ))
}

/// The culprit came from a leader of an older term than the operation that it missed.
pub(super) fn deposed(scene: &Scene<'_>) -> Option<String> {
    let (missed, culprit) = scene.outdated()?;
    let (new, old) = (
        scene.role(missed)?,
        scene.role(culprit).filter(|role| role.leads)?,
    );
    let is_older = match (old.term, new.term) {
        (Some(old), Some(new)) => old < new,
        _ => {
            let leaders = &scene.roles.leaders;
            new.leads
                && old.at_ns < new.at_ns
                && leaders
                    .iter()
                    .any(|it| it.node.as_ref() == Some(&new.node) && it.at_ns > old.at_ns)
        }
    };
    (is_older && old.node != new.node).then(|| format!("{old} had been replaced as leader"))
}

fn damaged_data(scene: &Scene<'_>) -> Option<Finding> {
    let culprit = scene.culprit.as_ref()?;
    let from_ns = scene
        .missed
        .as_ref()
        .map_or(0, |missed| missed.invoked.time_ns);
    let faults = scene.faults_within(Kind::damages_files, from_ns, end_ns(culprit));
    let fault = faults.into_iter().find(|fault| hits(fault, culprit))?;
    Some((
        "A node answered after its files were damaged".to_owned(),
        vec![format!("They were damaged by {}", scene.name(fault))],
    ))
}

/// One of two nodes that differ had its files damaged since the replicas were last seen to agree.
fn damaged_replica(scene: &Scene<'_>) -> Option<Finding> {
    let conflict = scene.conflict()?;
    let to_ns = Onset::of_conflict(&conflict).to_ns;
    let passed = Checkpoint::all(&scene.nemesis)
        .filter(|it| it.time_ns < to_ns && it.note.as_ref().is_ok_and(|it| it.problem.is_none()));
    let agreed_ns = passed.last().map_or(0, |it| it.time_ns);
    let nodes = [&conflict.first.node, &conflict.second.node];
    let faults = scene.faults_within(Kind::damages_files, agreed_ns, to_ns);
    let fault = (faults.into_iter()).find(|it| nodes.iter().any(|node| onset::hits(it, node)))?;
    let damage = format!("Before that came {}", scene.name(fault));
    Some((
        "A replica diverged after its files were damaged".to_owned(),
        vec![difference(&conflict), damage],
    ))
}

fn difference(conflict: &Conflict) -> String {
    format!(
        "By {}, {} and {} had told different digests for position {} of the log",
        seconds(Onset::of_conflict(conflict).to_ns),
        conflict.first.node,
        conflict.second.node,
        conflict.position
    )
}

fn power_loss(scene: &Scene<'_>) -> Option<Finding> {
    let (missed, culprit) = lost(scene)?;
    let faults = scene.faults_within(Kind::cuts_power, missed.invoked.time_ns, end_ns(culprit));
    let loss = losses::of_fault(decisive(scene, &faults, culprit)?)
        .into_iter()
        .next()?;
    Some(missing_after(
        scene,
        "a power loss",
        Some(format!("Data was {loss}")),
    ))
}

fn diverged_replicas(scene: &Scene<'_>) -> Option<Finding> {
    let (fact, fault) = match scene.conflict() {
        Some(conflict) => {
            let onset = Onset::of_conflict(&conflict);
            (difference(&conflict), scene.fault_near(onset.to_ns, &onset))
        }
        None => {
            scene
                .violated(replicas::NAME)
                .filter(|it| it.concern() != Concern::Liveness)?;
            let fact =
                "The nodes' states still differed when every fault was healed and no client wrote";
            (fact.to_owned(), scene.nearest_fault())
        }
    };
    Some((
        "The replicas diverged".to_owned(),
        [fact].into_iter().chain(fault).collect(),
    ))
}

fn stuck_replica(scene: &Scene<'_>) -> Option<Finding> {
    scene
        .violated(replicas::NAME)
        .filter(|it| it.concern() == Concern::Liveness)?;
    Some(("A replica stopped catching up".to_owned(), Vec::new()))
}

/// A follower's read missed an operation of the same or a later term, which its leader has.
pub(super) fn follower_read(scene: &Scene<'_>) -> Option<Finding> {
    let (missed, culprit) = scene
        .outdated()
        .filter(|(missed, culprit)| missed.node != culprit.node)?;
    let role = scene
        .role(culprit)
        .filter(|role| !role.leads && ["read", "get"].contains(&&*culprit.f))?;
    (role.term <= scene.role(missed)?.term
        && !has_new_leader(scene)
        && scene.violated(replicas::NAME).is_none())
    .then(|| {
        (
            "A follower answered a read from an old state".to_owned(),
            Vec::new(),
        )
    })
}

/// The answering node or a majority was restarted in between.
fn restart(scene: &Scene<'_>) -> Option<Finding> {
    let (missed, culprit) = lost(scene)?;
    let restarts = |kind: Kind| kind.ends_nodes() && !kind.damages_files();
    let mut faults = scene.faults_within(restarts, end_ns(missed), end_ns(culprit));
    // A node that was down all along never had the update.
    faults.retain(|fault| {
        fault
            .inject
            .is_some_and(|it| it.time_ns >= missed.invoked.time_ns)
            || &*fault.kind == Kind::CrashPoint.name()
    });
    // The restart of other nodes also brings an election, and the evidence cannot tell the two apart.
    let fault = faults.iter().find(|fault| hits(fault, culprit))?;
    let fact = format!("In between came {}", scene.name(fault));
    Some(missing_after(scene, "a restart", Some(fact)))
}

fn leader_change(scene: &Scene<'_>) -> Option<Finding> {
    let (missed, culprit) = lost(scene)?;
    let (old, new) = (scene.role(missed)?, scene.role(culprit)?);
    let has_changed = old.term < new.term
        || (new.term.is_none()
            && (has_new_leader(scene) || (old.leads && new.leads && old.node != new.node)));
    has_changed.then(|| missing_after(scene, "a change of leader", scene.nearest_fault()))
}

/// The history alone cannot tell a lost value from a stale one, so the checker's name is explained.
fn missing_after(scene: &Scene<'_>, event: &str, fact: Option<String>) -> Finding {
    let seen = (scene.pattern == Some(Pattern::StaleRead))
        .then(|| "To the clients, a lost write looks like a stale read".to_owned());
    let title = format!("An acknowledged update is missing after {event}");
    (title, fact.into_iter().chain(seen).collect())
}

/// One node, in one term and with no fault in between, gave two overlapping updates answers that conflict.
fn race(scene: &Scene<'_>) -> Option<Finding> {
    let (_, culprit) = scene
        .pair()
        .filter(|_| scene.pattern == Some(Pattern::LostUpdate) && is_one_leader(scene))?;
    let is_update = |it: &&Operation| {
        !["read", "get"].contains(&&*it.f) && it.outcome == Outcome::Ok && it.node == culprit.node
    };
    let updates: Vec<&Operation> = scene.operations.iter().filter(is_update).collect();
    let pair = updates
        .windows(2)
        .find(|pair| pair[1].invoked.time_ns < end_ns(pair[0]))?;
    let fact = format!(
        "The {} and the {} were sent {} apart",
        pair[0].f,
        pair[1].f,
        span(pair[1].invoked.time_ns - pair[0].invoked.time_ns)
    );
    let is_calm = scene
        .faults_within(|_| true, pair[0].invoked.time_ns, end_ns(culprit))
        .is_empty();
    is_calm.then(|| {
        (
            "Concurrent updates conflicted on one node, without a fault".to_owned(),
            vec![fact],
        )
    })
}

fn node_failure(scene: &Scene<'_>) -> Option<Finding> {
    let check = scene
        .violated(logs::NAME)
        .or_else(|| scene.violated(nodes::NAME))?;
    let exit = NodeExit::all(&scene.nemesis).next();
    let exit = exit.and_then(|exit| {
        let at = seconds(exit.time_ns);
        Some(format!("{} exited at {at}", exit.ok()?.node))
    });
    Some((
        "A node failed".to_owned(),
        exit.or_else(|| check.reason.clone()).into_iter().collect(),
    ))
}

fn no_recovery(scene: &Scene<'_>) -> Option<Finding> {
    scene
        .violated(recovery::NAME)
        .map(|_| ("The cluster did not recover".to_owned(), Vec::new()))
}

/// Returns the pair of operations if the culprit lacks an update that had ended before it began.
///
/// A follower that has diverged shows only its own state, not a loss in the cluster.
fn lost<'a>(scene: &'a Scene<'_>) -> Option<(&'a Operation, &'a Operation)> {
    let (missed, culprit) = scene.pair()?;
    let has_more = scene.pattern == Some(Pattern::OutOfNowhere)
        || shows(culprit, &missed.input)
        || applied_twice(scene).is_some();
    let is_alone = scene.violated(replicas::NAME).is_some()
        && scene.role(culprit).is_some_and(|role| !role.leads);
    (!has_more && !is_alone && end_ns(missed) <= culprit.invoked.time_ns)
        .then_some((missed, culprit))
}

/// Returns a fault that hit the culprit's node, or the latest if they hit a majority together.
fn decisive<'a>(
    scene: &Scene<'_>,
    faults: &[&'a FaultSpan],
    culprit: &Operation,
) -> Option<&'a FaultSpan> {
    let nodes: BTreeSet<_> = faults.iter().flat_map(|fault| &fault.targets).collect();
    let of_majority = faults
        .first()
        .filter(|_| scene.is_majority(nodes.iter().map(|it| &***it)));
    faults
        .iter()
        .find(|fault| hits(fault, culprit))
        .or(of_majority)
        .copied()
}

fn has_new_leader(scene: &Scene<'_>) -> bool {
    scene.pair().is_some_and(|(missed, culprit)| {
        scene
            .roles
            .changes_ns()
            .iter()
            .any(|at| (end_ns(missed)..end_ns(culprit)).contains(at))
    })
}

fn is_one_leader(scene: &Scene<'_>) -> bool {
    let term = |operation| scene.role(operation).and_then(|role| role.term);
    scene.pair().is_some_and(|(missed, culprit)| {
        missed.node == culprit.node && term(missed) == term(culprit)
    })
}

fn hits(fault: &FaultSpan, operation: &Operation) -> bool {
    operation
        .node
        .as_ref()
        .is_some_and(|node| fault.targets.contains(node))
}
