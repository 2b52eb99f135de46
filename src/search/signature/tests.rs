use std::path::Path;

use checkers::results::{Anomaly, Check, Findings};
use checkers::{Cancel, Limits};

use super::*;
use crate::plan::criteria::Criteria;

/// Judges a recorded run of `tests/causes`.
fn judged(name: &str) -> (History, Report) {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/causes");
    let history = histories::read_file(&folder.join(format!("{name}.bin.gz")), None).unwrap();
    let run = history.header.run.as_ref().unwrap();
    let criteria = Criteria::of_run(&run.system, &run.workload, &run.model).unwrap();
    let judged = crate::judge::judge(&history, &criteria, &Limits::default(), &Cancel::new());
    (history, judged.unwrap().report)
}

#[test]
fn stale_reads_and_positions_show_a_missed_update() {
    for (name, shown, expected) in [
        ("stale-read", "stale read", true),
        ("replay-after-snapshot", "applied twice", false),
        ("follower-read-by-positions", "not linearizable", false),
    ] {
        let (_, report) = judged(name);
        assert_eq!(pattern(&report).as_deref(), Some(shown), "{name}");
        assert_eq!(misses_update(&report), expected, "{name}");
    }
    let (_, mut report) = judged("stale-read");
    report.counterexample = None;
    for (name, expected) in [("positions", true), ("watch", false)] {
        let mut findings = Findings::default();
        findings.anomalies.push(Anomaly::violation("went back", ""));
        report.checks = vec![Check::invalid(name, "").with_findings(findings).into()];
        assert_eq!(misses_update(&report), expected, "{name}");
    }
}
