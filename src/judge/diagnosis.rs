//! Says what is known about a violation: its symptom, the earliest broken invariant, and its story.
//!
//! A diagnosis is a pure function of the history and its report. It calls no fault a cause, since
//! only experiments can show that (`search::explain`).

mod cause;
mod cluster;
mod data;
mod fate;
mod finding;
mod invariant;
mod outage;
mod progress;
mod quotes;
mod scene;
mod story;
#[cfg(test)]
pub(super) mod tests;

use std::collections::BTreeSet;

use checkers::results::{Counterexample, Report};
use checkers::{Pattern, Verdict};
use histories::History;
use serde::{Deserialize, Serialize};
use systems::definition::Documented;

use super::checks::{linearizability, positions, raft};
use crate::notes::ending::Stacks;
use crate::notes::images::{CrashImage, IMAGES, Preload};
use crate::notes::setup::Documentation;
use crate::notes::{Note, Noted};
use crate::symptom::{Fingerprint, Symptom, SymptomKind};
use crate::units::{amount, seconds};
pub(crate) use cause::UNKNOWN;
pub(crate) use cause::{Cause, diagnose};
pub(crate) use finding::Finding;
use invariant::Broken;
pub(crate) use scene::{Scene, witnesses};
use story::Line;

/// What the history of an invalid run shows.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Diagnosis {
    pub symptom: Symptom,
    /// The symptom as a sentence.
    pub title: String,
    /// The earliest broken invariant that precedes the symptom and involves its nodes.
    pub invariant: Option<Broken>,
    pub story: Vec<Line>,
    /// New errors in the logs of its nodes.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub log_errors: Vec<Line>,
    /// Sentences on what the story leaves open.
    pub remarks: Vec<String>,
    /// What the system's own documentation says about the symptom.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub documented: Option<String>,
}

impl Diagnosis {
    /// Returns `None` unless the history is that of an invalid run. Other tools' histories say
    /// nothing about the cluster.
    pub(crate) fn of(history: &History, report: &Report) -> Option<Self> {
        Diagnosis::of_scene(&scene_of(history, report)?)
    }

    fn of_scene(scene: &Scene<'_>) -> Option<Self> {
        let finding = scene.findings.first()?;
        let (story, omitted) = story::tell(scene, finding);
        let images = CrashImage::all(&scene.nemesis).filter_map(Noted::ok);
        let mut remarks = Vec::from_iter(images.flat_map(|image| image.sentences()));
        if !remarks.is_empty() {
            remarks.push(format!(
                "The run directory has each node's image under {IMAGES}/."
            ));
        }
        remarks.extend(Preload::last(&scene.nemesis).map(|noted| {
            let at = seconds(noted.time_ns);
            format!("All nodes restarted at {at}, on the data of the preload.")
        }));
        remarks.extend(finding.remarks.clone());
        let outside = scene.findings.iter().find(|other| {
            finding.check == raft::NAME && other.symptom.kind != SymptomKind::BrokenInvariant
        });
        remarks.extend(
            outside
                .map(|other| format!("The check {} failed too: {}.", other.check, other.symptom)),
        );
        remarks.extend(
            unrelated_proof(scene)
                .map(|proved| format!("The proof shows another violation: {}.", proved.symptom)),
        );
        let stacks = Stacks::last(&scene.nemesis).and_then(Noted::ok);
        let is_stuck = |node: &str| scene.findings.iter().any(|it| it.leaves_stuck(scene, node));
        remarks.extend(stacks.iter().flat_map(|it| it.sentences(is_stuck)));
        remarks.extend((omitted > 0).then(|| {
            format!(
                "The story leaves out {} of these nodes.",
                amount(omitted, "more distant event")
            )
        }));
        Some(Diagnosis {
            symptom: finding.symptom.clone(),
            title: finding.title(),
            invariant: invariant::earliest(scene, finding),
            story,
            log_errors: quotes::of(scene, finding),
            remarks,
            documented: documented(scene, finding),
        })
    }

    pub(crate) fn fingerprint(&self) -> Fingerprint {
        Fingerprint {
            symptom: self.symptom.clone(),
            invariant: self.invariant.as_ref().map(|broken| broken.name.clone()),
        }
    }

    /// Returns a sentence for each quoted line of a log.
    pub(crate) fn quotes(&self) -> impl Iterator<Item = String> {
        self.log_errors
            .iter()
            .map(|line| format!("New in the logs at {}, {}", line.time(), line.text))
    }

    /// Returns the sentences that follow the story.
    pub(crate) fn notes(&self) -> Vec<String> {
        let is_the_symptom =
            |broken: &&Broken| self.story.iter().any(|line| line.text == broken.text);
        let invariant = self
            .invariant
            .iter()
            .filter(|broken| !is_the_symptom(broken))
            .map(|broken| {
                format!(
                    "Earliest broken invariant: {} ({}). {}.",
                    broken.name,
                    seconds(broken.at_ns),
                    broken.text
                )
            });
        let documented = self
            .documented
            .iter()
            .map(|text| format!("Documented behaviour: {text}"));
        invariant
            .chain(self.remarks.clone())
            .chain(documented)
            .collect()
    }
}

/// Returns the violations of an invalid run besides the one of its diagnosis.
pub(crate) fn other_violations(history: &History, report: &Report) -> BTreeSet<Fingerprint> {
    let findings = scene_of(history, report).map_or_else(Vec::new, |scene| scene.findings);
    let down = findings
        .iter()
        .filter(|finding| finding.symptom.kind == SymptomKind::NodeDown);
    let down = BTreeSet::from_iter(down.flat_map(|finding| finding.nodes.clone()));
    // Beside a counterexample, positions that go back are the same event, seen less clearly.
    let others = findings.iter().skip(1).filter(|other| {
        let is_same_event = other.check == positions::NAME && report.counterexample.is_some();
        // A node that is down falls behind. Counting that would tie it to every other stuck replica.
        let is_consequence = other.symptom.kind == SymptomKind::StuckReplica
            && !other.nodes.is_empty()
            && other.nodes.is_subset(&down);
        !other.symptom.kind.is_vague() && !is_same_event && !is_consequence
    });
    BTreeSet::from_iter(others.map(|other| Fingerprint {
        symptom: other.symptom.clone(),
        invariant: other.invariant.clone(),
    }))
}

/// Returns the finding of the counterexample, if the story is of a lost write that has no part in it.
fn unrelated_proof<'a>(scene: &'a Scene<'_>) -> Option<&'a Finding> {
    let (told, others) = scene.findings.split_first()?;
    let proved = others.iter().find(|it| it.check == linearizability::NAME)?;
    let lost = told.operations.first()?;
    let is_unrelated = told.symptom.kind == SymptomKind::LostWrite
        && proved.symptom.kind != SymptomKind::LostWrite
        && !proved.operations.contains(lost);
    is_unrelated.then_some(proved)
}

/// Makes the headline agree with the story.
pub(super) fn correct_headline(history: &History, report: &mut Report) {
    correct_pattern(history, report);
    let violated = report
        .checks
        .iter()
        .filter(|it| it.verdict == Verdict::Invalid);
    if report.counterexample.is_none() || violated.count() < 2 {
        return;
    }
    let of_story = scene_of(history, report).and_then(|scene| {
        unrelated_proof(&scene)?;
        scene
            .violated(scene.findings.first()?.check)?
            .reason
            .clone()
    });
    report.reason = of_story.or(report.reason.take());
}

/// Rewords a reason that names a pattern, if the rest of the history shows something else.
fn correct_pattern(history: &History, report: &mut Report) {
    let corrected = || {
        let proof = report.counterexample.as_ref()?;
        let claimed = match proof.pattern? {
            Pattern::StaleRead => SymptomKind::StaleRead,
            Pattern::LostWrite => SymptomKind::LostWrite,
            Pattern::AppliedTwice => SymptomKind::AppliedTwice,
            _ => return None,
        };
        let scene = scene_of(history, report)?;
        let own = scene
            .findings
            .iter()
            .find(|finding| finding.check == linearizability::NAME)?;
        let key = String::from_iter(proof.key.iter().map(|key| format!("key {key}: ")));
        let suspects = Vec::from_iter(data::suspects(proof).map(story::call_on_node));
        let unexplained = Counterexample::unexplained(&suspects);
        (own.symptom.kind != claimed).then(|| format!("{key}{}: {unexplained}", own.symptom))
    };
    let Some(reason) = corrected() else { return };
    for check in report
        .checks
        .iter_mut()
        .filter(|check| check.name == linearizability::NAME)
    {
        check.reason = Some(reason.clone());
    }
    report.reason = report.leading().and_then(|check| check.reason.clone());
}

fn scene_of<'a>(history: &'a History, report: &'a Report) -> Option<Scene<'a>> {
    (report.verdict == Verdict::Invalid && history.header.run.is_some())
        .then(|| Scene::new(history, report))
}

fn documented(scene: &Scene<'_>, finding: &Finding) -> Option<String> {
    let Documentation(all) = Documentation::last(&scene.nemesis)?.ok()?;
    let mut failures_ns = scene
        .faults
        .iter()
        .map(super::spans::begin_ns)
        .chain(scene.roles.changes_ns());
    let is_after_failure = failures_ns.any(|at_ns| at_ns <= finding.at_ns);
    let kind = finding.symptom.kind;
    all.into_iter()
        .filter(|entry| is_after_failure || !entry.after_failure)
        .find_map(|entry| {
            let Documented {
                symptoms,
                behaviour,
                source,
                remedy,
                ..
            } = entry;
            let kinds =
                Vec::from_iter(symptoms.iter().flat_map(|name| name.parse::<SymptomKind>()));
            let doubt = match kinds.contains(&kind) {
                true => "",
                false => kinds
                    .iter()
                    .any(|named| kind.may_be(*named))
                    .then_some(" The history does not show whether that is what happened here.")?,
            };
            let remedy = String::from_iter(remedy.map(|remedy| format!(" {remedy}")));
            Some(format!("{behaviour} Source: {source}.{remedy}{doubt}"))
        })
}
