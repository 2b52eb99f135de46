//! Tests of the list of checks, and helpers for the tests of each.

use checkers::analyses::Analysis;
use checkers::models::{ModelKind, ModelOptions};
use checkers::results::{Check, Report};
use checkers::{Cancel, Limits, Verdict};
use histories::{Event, History};

use super::judgement::{judge, lacking_besides_overlap};
use super::story::Story;
use crate::plan::criteria::Criteria;

fn report(history: &History, criteria: &Criteria) -> Report {
    let judged = judge(history, criteria, &Limits::default(), &Cancel::new());
    judged.unwrap().report
}

fn run(steps: &str) -> History {
    Story::run("raft-kv", "register", "", &[]).tell(steps)
}

fn find(name: &str, history: &History) -> Option<Check> {
    let checks = report(history, &Criteria::default()).checks;
    checks.into_iter().find(|check| check.name == name)
}

/// Returns the verdict of one check on a run with the steps of a [`Story`].
pub(super) fn verdict(name: &str, steps: &str) -> Option<Verdict> {
    find(name, &run(steps)).map(|check| check.verdict)
}

/// Returns the results of all checks on a run with the steps of a [`Story`].
pub(super) fn results(steps: &str) -> Vec<Check> {
    report(&run(steps), &Criteria::default()).checks
}

/// Returns the result of one check on a run with these events.
pub(super) fn result(name: &str, events: Vec<Event>) -> Option<Check> {
    let mut history = run("");
    history.events = events.into();
    find(name, &history)
}

#[test]
fn an_empty_history_is_never_valid() {
    let criteria = Criteria::of_model(ModelOptions::new(ModelKind::Register));
    for history in [run(""), Story::foreign().tell("")] {
        assert_eq!(report(&history, &criteria).verdict, Verdict::Unknown);
    }
}

#[test]
fn a_run_lacks_only_overlap_if_its_clients_shared_a_key_and_all_else_holds() {
    let criteria = Criteria::of_model(ModelOptions::new(ModelKind::Register));
    for (faults, steps, expected) in [
        (&[][..], "n1 write 1\nn2 read nil -> 1", Some("")),
        (&["kill"], "n1 write 1\nn2 read nil -> 1", Some("kill")),
        (&["kill"], "contend\nn2 read nil -> 1", None),
        (&[], "n1 write 1\nn1 read nil -> 1", None),
        (&[], "n1 write 1\nn2 read nil -> 2", None),
    ] {
        let history = Story::run("raft-kv", "register", "", faults).tell(steps);
        let mut judged = judge(&history, &criteria, &Limits::default(), &Cancel::new()).unwrap();
        // The story has no ending, so the checks of that are open.
        (judged.report.checks)
            .retain(|check| check.verdict != Verdict::Unknown || check.name == "assumptions");
        let lacking = lacking_besides_overlap(&history, &judged).map(|kinds| kinds.concat());
        assert_eq!(lacking.as_deref(), expected, "{steps}");
    }
}

#[test]
fn without_criteria_the_verdict_is_unknown() {
    let history = Story::foreign().tell("n1 generate nil -> 1");
    let mut criteria = Criteria::default();
    assert_eq!(report(&history, &criteria).verdict, Verdict::Unknown);
    criteria.analyses.push(Analysis::UniqueIds);
    assert_eq!(report(&history, &criteria).verdict, Verdict::Valid);
}

#[test]
fn a_malformed_note_never_favours_the_system() {
    for (name, note) in [
        ("node-exits", "node-exit"),
        ("node-exits", "logged-crash"),
        ("read-back", "read-back"),
        ("read-back", "obligations"),
        ("logs", "log-failures"),
        ("nodes", "nodes"),
        ("recovery", "recovery"),
        ("availability", "availability"),
    ] {
        let steps = format!("n1 write 1\n{note} 7");
        assert_eq!(verdict(name, &steps), Some(Verdict::Unknown), "{note}");
    }
}

#[test]
fn a_check_is_ranked_by_the_concern_that_it_states() {
    let steps = "
        n1 write 1
        role {:node :n1 :leads true :term 1 :term_is_kept true}
        role {:node :n2 :leads true :term 1 :term_is_kept true}
        recovery {:limit_ms 9 :took_ms 1}
        nodes {:problems {:n1 :refused}}";
    let report = report(&run(steps), &Criteria::default());
    let violated = report
        .checks
        .iter()
        .filter(|it| it.verdict == Verdict::Invalid);
    assert_eq!(
        Vec::from_iter(violated.map(|it| it.name)),
        ["nodes", "terms"]
    );
    assert_eq!(report.leading().map(|it| it.name), Some("terms"));
}

#[test]
fn failures_of_the_final_reads_are_told_from_those_of_the_workload() {
    let steps = "contend\nn2 read nil ! busy\nreplicas {}\nn1 read nil -> 1";
    let details = |steps: &str| find("assumptions", &run(steps)).unwrap().details;
    assert_eq!(
        details(steps).last().unwrap(),
        "read: 1 acknowledged, 1 failed"
    );
    let told = details(&format!(
        "{steps}\nn2 read nil ! ask n1\nn3 read nil ! ask n1"
    ));
    assert!(
        told.last()
            .unwrap()
            .starts_with("2 failed in the final reads"),
        "{told:?}"
    );
}
