//! The invariants that the nodes' own reports show to be broken.

use checkers::raft::Rule;
use serde::{Deserialize, Serialize};

use super::finding::Finding;
use super::scene::{ROLE_LAG_NS, Scene};
use super::story::{Citation, Line};
use crate::judge::checks::raft::{self, Rulings};
use crate::judge::checks::terms::{self, votes};
use crate::notes::Note;
use crate::notes::ending::BrokenRule;
use crate::notes::events::{Step, leaderships};
use crate::notes::groups::{Group, label};
use crate::notes::roles::Roles;
use crate::notes::watch::{Conflict, Sampled};
use crate::symptom::{Invariant, SymptomKind};

/// An invariant, and how it was broken.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Broken {
    pub name: Invariant,
    pub at_ns: u64,
    pub text: String,
}

/// Returns the earliest broken invariant that precedes the symptom and involves its nodes.
pub(super) fn earliest(scene: &Scene<'_>, symptom: &Finding) -> Option<Broken> {
    let bears = |breach: &&Finding| {
        // What a poll finds was so a little earlier.
        let lag_ns = if breach.check == terms::NAME {
            ROLE_LAG_NS
        } else {
            0
        };
        breach.invariant.is_some()
            && breach.at_ns.saturating_sub(lag_ns) <= symptom.at_ns
            && (breach.nodes.is_empty() || breach.nodes.iter().any(|node| symptom.concerns(node)))
    };
    let first = scene
        .findings
        .iter()
        .filter(bears)
        // A trace is exact, where polls and assertions come late or early.
        .filter(|breach| symptom.check != raft::NAME || std::ptr::eq(*breach, symptom))
        .min_by_key(|breach| breach.at_ns)?;
    Some(Broken {
        name: first.invariant.clone()?,
        at_ns: first.at_ns,
        text: first.describe().to_owned(),
    })
}

/// Returns the violations of the check `raft`, the first one first.
pub(super) fn of_trace(scene: &Scene<'_>) -> Vec<Finding> {
    let rulings = Rulings::of_run(&scene.nemesis, &scene.history.faults());
    Vec::from_iter(rulings.blamed.iter().map(|violation| {
        let events = scene.cite(.., |broken: BrokenRule| {
            broken.violation.evidence == violation.evidence
        });
        let lines = violation.evidence.iter().map(|cited| Line {
            at_ns: cited.time_ns.unwrap_or(0),
            text: raft::located(cited),
            events: events.clone(),
        });
        let place = violation
            .evidence
            .last()
            .map(|cited| format!(" The faulty step is line {} of {}.", cited.line, cited.file));
        let finding = Finding::at(
            scene,
            SymptomKind::BrokenInvariant,
            violation.time_ns().unwrap_or(0),
        );
        Finding {
            invariant: Some(Invariant::Raft(violation.rule)),
            evidence: lines.collect(),
            remarks: vec![rulings.gravity(violation) + &place.unwrap_or_default()],
            ..finding.on(violation.evidence.iter().map(|cited| cited.node.clone()))
        }
    }))
}

/// Returns the violations of the check `terms`, in order of time.
pub(super) fn of_terms(scene: &Scene<'_>) -> Vec<Finding> {
    let (faults, mut found) = (scene.history.faults(), Vec::new());
    for group in Group::all(&scene.nemesis)
        .iter()
        .flat_map(Group::in_all_raft_groups)
    {
        let (roles, steps) = (
            Roles::of_group(&scene.nemesis, &group),
            Step::of_group(&scene.nemesis, &group),
        );
        let mut breaches = terms::breaches(&roles, &steps, &faults, true);
        for mut vote in votes::second_votes(&steps, &faults, &scene.nemesis) {
            // A crash may undo a vote before it is sent, but two leaders needed some second vote.
            let two_leaders_ns = breaches.iter().find_map(|breach| {
                (breach.rule == Rule::OneLeaderPerTerm && breach.term == vote.breach.term)
                    .then_some(breach.at_ns)
            });
            // Its log line may have been read later than the leader's.
            vote.breach.at_ns = vote.breach.at_ns.min(two_leaders_ns.unwrap_or(u64::MAX));
            breaches.extend((vote.is_certain || two_leaders_ns.is_some()).then_some(vote.breach));
        }
        breaches.retain(|breach| !faults.iter().any(|fault| terms::explains(fault, breach)));
        breaches
            .retain(|breach| !raft::settles(&scene.nemesis, group.name.as_deref(), breach.rule));
        let leaders = leaderships(&roles, &steps);
        found.extend(breaches.into_iter().map(|breach| {
            let is_election = breach.rule != Rule::MonotonicTerms;
            let winners = leaders
                .iter()
                .filter(|leader| is_election && leader.term == Some(breach.term));
            let events = reports_of(scene, &group, &breach);
            let nodes = winners.map(|leader| leader.node.clone()).chain(breach.node);
            let text = in_front(group.raft_group(), breach.text);
            let line = Line::new(breach.at_ns, text, events);
            let finding = Finding::of_line(scene, SymptomKind::BrokenInvariant, line).on(nodes);
            Finding {
                invariant: Some(Invariant::Raft(breach.rule)),
                from_ns: breach.since_ns,
                raft_group: group.raft_group().map(String::from),
                ..finding
            }
        }));
    }
    found.sort_by_key(|finding| (finding.at_ns, finding.invariant.clone()));
    found
}

fn in_front(raft_group: Option<&str>, text: String) -> String {
    String::from_iter(label(None, raft_group).map(|label| label + ": ")) + &text
}

/// Cites the reports that contradict each other.
fn reports_of(scene: &Scene<'_>, group: &Group, breach: &terms::Breach) -> Vec<Citation> {
    let is_own = |node: &str| breach.node.as_deref().is_none_or(|own| own == node);
    let at = |at_ns| scene.cite_reports(group, at_ns..=at_ns, |node, _| is_own(node));
    match (breach.rule, &breach.node) {
        // The times of votes are only bounds.
        (Rule::OneVotePerTerm, _) => scene.cite_reports(group, .., |node, term| {
            is_own(node) && term == Some(breach.term)
        }),
        // The term that it had surely stored need not be the last that it reported.
        (_, Some(_)) => {
            let higher = scene.cite_reports(group, ..breach.at_ns, |node, term| {
                is_own(node) && term > Some(breach.term)
            });
            [higher, at(breach.at_ns)].concat()
        }
        (_, None) => [at(breach.since_ns), at(breach.at_ns)].concat(),
    }
}

/// Returns the violation of the check `digests`, with what reads have shown of the difference.
pub(super) fn of_digests(scene: &Scene<'_>) -> Option<Finding> {
    const KEYS_MAX: usize = 2;
    let (index, conflict, raft_group) = Sampled::all(&scene.nemesis).find_map(|noted| {
        let (index, sampled) = (noted.index, noted.ok()?);
        Some((index, sampled.conflict?, sampled.raft_group))
    })?;
    let Conflict {
        position,
        first,
        second,
    } = conflict;
    let text = match first.node == second.node {
        true => format!(
            "{} reports a second, different state for log position {position}",
            first.node
        ),
        false => format!(
            "{} and {} have reported different states for log position {position}",
            first.node, second.node
        ),
    };
    let at_ns = first.at_ms.max(second.at_ms).saturating_mul(1_000_000);
    let line = Line::new(
        at_ns,
        in_front(raft_group.as_deref(), text),
        [Citation::Note(index)],
    );
    let replicas = scene.violated(crate::judge::checks::replicas::NAME);
    let findings = replicas.and_then(|check| check.findings.as_ref());
    let keys = findings.iter().flat_map(|it| &it.anomalies).take(KEYS_MAX);
    let keys = keys.map(|key| format!("At the end, {}.", key.text));
    let proof = scene.report.counterexample.iter();
    let wrong = proof.filter_map(|found| super::data::suspects(found).next());
    let wrong = wrong.map(|it| {
        format!(
            "A client got a wrong answer: {}.",
            super::story::call_on_node(it)
        )
    });
    Some(Finding {
        raft_group,
        remarks: keys.chain(wrong).collect(),
        invariant: Some(Invariant::OneStatePerPosition),
        ..Finding::of_line(scene, SymptomKind::ReplicasDiffer, line).on([first.node, second.node])
    })
}
