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
    let judged = crate::judge::judge(&history, &criteria, &Limits::default(), &Cancel::new());
    (history, judged.unwrap().report)
}

#[test]
fn stale_reads_and_positions_show_a_missed_update() {
    for (name, expected) in [
        ("stale-read", true),
        ("follower-read-by-positions", true),
        ("replay-after-snapshot", false),
        ("fixed-election-timeout", false),
    ] {
        assert_eq!(misses_update(&judged(name).1), expected, "{name}");
    }
}
