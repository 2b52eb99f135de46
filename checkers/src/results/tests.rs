//! The facts of a result do not depend on its wording.

use histories::History;

use super::{Check, Concern, Counterexample, EdgeKind, Pattern, Report, Verdict};
use crate::analyses::{Analysis, AnalysisContext};
use crate::judge::linearizability;
use crate::limits::{Cancel, Limits};
use crate::models::{ModelKind, ModelOptions};
use crate::testing::{history_of, samples};

/// Has every phrase that once carried a fact.
const MISLEADING: &str = "not listed, but part of the contradiction; two holders: no; nothing was \
                          acknowledged for long, which the last read of that key lacks";

fn reworded(mut report: Report, words: &str) -> Report {
    let mut texts: Vec<&mut String> = Vec::new();
    texts.extend(
        report
            .counterexample
            .iter_mut()
            .flat_map(|it| &mut it.explanation),
    );
    for check in &mut report.checks {
        texts.extend(
            check
                .reason
                .iter_mut()
                .chain(&mut check.hint)
                .chain(&mut check.details),
        );
        for anomaly in check.findings.iter_mut().flat_map(|it| &mut it.anomalies) {
            texts.push(&mut anomaly.text);
            if let Some(cycle) = &mut anomaly.cycle {
                texts.extend(
                    cycle
                        .steps
                        .iter_mut()
                        .map(|it| &mut it.text)
                        .chain(&mut cycle.rest),
                );
            }
        }
    }
    texts.into_iter().for_each(|text| *text = words.to_owned());
    report
}

/// Returns what a reader of the JSON or of the methods learns, without any sentence.
fn facts(report: &Report) -> Vec<String> {
    let shown = serde_json::to_value(&report.counterexample).unwrap();
    let mut facts = vec![
        format!("{} {}", shown["pattern"], shown["abridged"]),
        format!("{:?}", report.leading().map(|it| (it.name, it.concern()))),
    ];
    let findings = report.checks.iter().flat_map(|it| &it.findings);
    for anomaly in findings
        .flat_map(|it| &it.anomalies)
        .filter(|it| it.is_violation)
    {
        let pattern = &serde_json::to_value(anomaly).unwrap()["pattern"];
        let steps = anomaly.whole_cycle().unwrap_or_default().iter();
        let edges = Vec::from_iter(steps.map(|it| (it.from, it.to, it.is_lost)));
        facts.push(format!("{pattern} {edges:?} {}", anomaly.reasons().len()));
    }
    facts
}

/// Asserts that a result keeps its facts in other words.
/// The helpers of the tests of models and analyses pass every result through this.
#[track_caller]
pub(crate) fn assert_facts_are_typed(check: &Check, counterexample: Option<&Counterexample>) {
    let rival = Check::invalid("terms", "why").with_concern(Concern::NodeState);
    let report = Report::new(0, 0, vec![rival, check.clone()], counterexample.cloned());
    let expected = facts(&report);
    for words in ["", "stale read: no", MISLEADING] {
        assert_eq!(facts(&reworded(report.clone(), words)), expected, "{words}");
    }
}

#[test]
fn counterexamples_keep_their_facts_in_other_words() {
    use ModelKind::{CasRegister, Counter, FifoQueue, Mutex, Register, Set};
    use Pattern::*;
    let sum = "add 1 -> nil; ".repeat(9) + "read nil -> 8";
    let rows = [
        (
            Register,
            "write 1 -> nil; write 2 -> nil; read nil -> 1",
            StaleRead,
        ),
        (Register, "read nil -> 7", OutOfNowhere),
        (
            CasRegister,
            "0 write 1 -> nil @0 1; 1 cas [1 2] -> true @2 9; 2 cas [1 3] -> true @3 8",
            LostUpdate,
        ),
        (Set, "add 1 -> nil; read nil -> []", LostWrite),
        (
            Mutex,
            "0 acquire nil -> nil @0 5; 1 acquire nil -> nil @1 6",
            TwoHolders,
        ),
        (
            FifoQueue,
            "0 enqueue 7 -> nil @0 1; 1 dequeue nil -> 7 @2 5; 2 dequeue nil -> 7 @3 8",
            AppliedTwice,
        ),
        (
            FifoQueue,
            "enqueue 1 -> nil; enqueue 2 -> nil; dequeue nil -> 2",
            OrderReversed,
        ),
        (Counter, &sum, LostWrite),
    ];
    for (kind, row, pattern) in rows {
        let (history, options) = (history_of(row), ModelOptions::new(kind));
        let (limits, cancel) = (Limits::default(), Cancel::new());
        let judged = linearizability(&history.operations(), &options, &limits, &cancel).unwrap();
        let shown = judged.counterexample.expect(row);
        assert_eq!(
            (shown.pattern, shown.is_abridged),
            (Some(pattern), kind == Counter),
            "{row}"
        );
        assert_facts_are_typed(&judged.check, Some(&shown));
    }
}

#[test]
fn a_cycle_has_its_edges_even_if_a_key_looks_like_two_sentences() {
    let mut operations = samples("0 txn nil -> nil; 1 txn nil -> nil");
    let steps = [r#"[[append "a; b" 1]]"#, r#"[[r "a; b" []]]"#];
    for (operation, steps) in operations.iter_mut().zip(steps) {
        operation.input = histories::edn::parse_value(steps).unwrap();
        operation.output = operation.input.clone();
    }
    let history = History::from_operations(&operations);
    let (limits, cancel) = (Limits::default(), Cancel::new());
    let context = AnalysisContext::new(&limits, &cancel);
    let check = Analysis::ListAppend.check(&history.operations(), &context);
    assert_eq!(check.verdict, Verdict::Invalid);
    let anomaly = &check.findings.as_ref().unwrap().anomalies[0];
    let steps = anomaly.whole_cycle().unwrap().iter();
    let mut edges = Vec::from_iter(steps.map(|it| (it.from, it.to, it.kind, it.key.clone())));
    edges.sort_by_key(|edge| edge.0);
    let [append, read] = [0, 1].map(|at| history.operations().get(at).invoked.index);
    let expected = [
        (append, read, EdgeKind::Realtime, None),
        (read, append, EdgeKind::Rw, Some("a; b".into())),
    ];
    assert_eq!(edges, expected);
    assert_eq!(anomaly.pattern, Some(Pattern::LostWrite));
    assert_eq!(anomaly.reasons().len(), 2);
}
