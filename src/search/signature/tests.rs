use std::path::Path;

use checkers::{Cancel, Limits};

use super::*;
use crate::plan::criteria::Criteria;

/// Judges a recorded run of `tests/causes`.
fn judged(name: &str) -> (History, Report) {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/causes");
    let history = histories::read_file(&folder.join(format!("{name}.bin.gz")), None).unwrap();
    let run = history.header.run.as_ref().unwrap();
    let criteria = Criteria::of_run(&run.system, &run.workload, &run.model).unwrap();
    let judged =
        crate::judge::judgement::judge(&history, &criteria, &Limits::default(), &Cancel::new());
    (history, judged.unwrap().report)
}

/// Replaces every sentence of a report.
fn reword(report: &mut Report) {
    let mut texts = Vec::from_iter(&mut report.reason);
    texts.extend(
        report
            .counterexample
            .iter_mut()
            .flat_map(|it| &mut it.explanation),
    );
    for check in &mut report.checks {
        texts.extend(check.reason.iter_mut().chain(&mut check.hint));
        texts.extend(&mut check.details);
        let anomalies = check.findings.iter_mut().flat_map(|it| &mut it.anomalies);
        texts.extend(anomalies.map(|it| &mut it.text));
    }
    for text in texts {
        *text = "in other words".to_owned();
    }
}

/// A night tells NEW from KNOWN by signatures, so a better message must not change them.
#[test]
#[ignore = "slow, in CI"]
fn no_signature_depends_on_a_message() {
    let mut changed = Vec::new();
    for name in [
        "stale-read",
        "cas-at-propose",
        "replay-after-snapshot",
        "ack-before-commit",
        "ignore-crc",
        "follower-read-by-positions",
        "forget-vote",
        "keep-conflict",
        "fixed-election-timeout",
        "fixed-election-timeout-with-lag",
    ] {
        let (history, mut report) = judged(name);
        let before = Signature::new(&Plan::default(), &history, &report);
        assert_ne!(before.cause, UNKNOWN, "{name}");
        reword(&mut report);
        let after = Signature::new(&Plan::default(), &history, &report);
        if after != before {
            changed.push(format!("{name}: \"{before}\" became \"{after}\""));
        }
    }
    assert!(changed.is_empty(), "{changed:#?}");
}
