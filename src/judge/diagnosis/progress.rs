//! The findings about a cluster that did not form, a node that did not join or catch up, a
//! healthy leader that was deposed, and a wait beyond its limit.

use checkers::results::Check;

use super::finding::Finding;
use super::scene::Scene;
use super::story::{Citation, Line};
use crate::judge::checks::waits::Limited;
use crate::judge::checks::{joins, pre_vote, replicas};
use crate::judge::record::Record;
use crate::judge::spans::begin_ns;
use crate::notes::ending::Unjoined;
use crate::notes::images::Unserved;
use crate::notes::setup::Unformed;
use crate::notes::watch::Idle;
use crate::notes::{Note, Noted};
use crate::plan::criteria::Criteria;
use crate::symptom::{Symptom, SymptomKind};

/// Creates the finding of a check that rests on one note.
fn of_note<N>(scene: &Scene<'_>, check: &Check, noted: &Noted<N>, symptom: Symptom) -> Finding {
    let text = check.reason.clone().unwrap_or_default();
    Finding::of_line(
        scene,
        symptom,
        Line::new(noted.time_ns, text, [Citation::Note(noted.index)]),
    )
}

pub(super) fn unformed(scene: &Scene<'_>, check: &Check) -> Option<Finding> {
    let symptom = SymptomKind::NoProgress.with_site("the cluster never formed");
    Some(Finding {
        from_ns: 0,
        focus_ns: 0,
        ..of_note(scene, check, &Unformed::last(&scene.nemesis)?, symptom)
    })
}

pub(super) fn unserved(scene: &Scene<'_>, check: &Check) -> Option<Finding> {
    let noted = Unserved::last(&scene.nemesis)?;
    Some(of_note(
        scene,
        check,
        &noted,
        SymptomKind::NoProgress.into(),
    ))
}

pub(super) fn unjoined(scene: &Scene<'_>, check: &Check) -> Option<Finding> {
    let noted = Unjoined::last(&scene.nemesis)?;
    let symptom = SymptomKind::StuckReplica.with_site("it never joined");
    let finding = of_note(scene, check, &noted, symptom);
    let nodes = noted.ok()?.nodes;
    let last_change = joins::last_change(&scene.faults, nodes.first()?);
    let mut finding = finding.on(nodes);
    if let Some(from_ns) = last_change.map(begin_ns) {
        (finding.from_ns, finding.focus_ns) = (from_ns, from_ns);
    }
    Some(finding)
}

pub(super) fn idle_follower(scene: &Scene<'_>, check: &Check) -> Option<Finding> {
    // The run ends at the first follower that stays behind.
    let noted = Idle::last(&scene.nemesis)?;
    let symptom = match scene.violated(replicas::NAME) {
        // The operations that followed did not help it either.
        Some(_) => SymptomKind::StuckReplica.into(),
        None => SymptomKind::StuckReplica.with_site("only while idle"),
    };
    let finding = of_note(scene, check, &noted, symptom);
    let Idle {
        raft_group,
        lag,
        stall,
        ..
    } = noted.ok()?;
    Some(Finding {
        raft_group,
        focus_ns: finding
            .at_ns
            .saturating_sub(stall.waited_ms.saturating_mul(1_000_000)),
        ..finding.on(lag.behind.iter().map(|(node, _)| node.to_owned()))
    })
}

pub(super) fn deposal(scene: &Scene<'_>) -> Option<Finding> {
    let deposal = pre_vote::first_deposal(&Record::new(scene.history, &Criteria::default()))?;
    let events = scene.cite_reports(&scene.main, deposal.at_ns..=deposal.at_ns, |node, term| {
        node == deposal.node && term == Some(deposal.term)
    });
    let line = Line::new(deposal.at_ns, deposal.text, events);
    let symptom = SymptomKind::Anomaly.with_site("healthy leader deposed");
    Some(Finding {
        from_ns: deposal.from_ns,
        ..Finding::of_line(scene, symptom, line).on([deposal.node])
    })
}

pub(super) fn long_wait(scene: &Scene<'_>, check: &Check) -> Option<Finding> {
    let excess = Limited::first_excess(&Record::new(scene.history, &Criteria::default()))?;
    let fault = scene.faults.iter().find(|it| it.id == excess.wait.fault)?;
    let cited = [Citation::Fault(fault.inject?.index)];
    let line = Line::new(excess.end_ns(), check.reason.clone()?, cited);
    let symptom = SymptomKind::Anomaly.with_site(format!("a wait exceeded {}", excess.field));
    Some(Finding {
        from_ns: excess.wait.from_ns,
        focus_ns: excess.wait.from_ns,
        ..Finding::of_line(scene, symptom, line)
    })
}
