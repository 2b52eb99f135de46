use std::collections::BTreeSet;

use checkers::analyses::{Analysis, AnalysisContext};
use checkers::results::Findings;
use checkers::{Cancel, Limits};
use histories::History;

use super::*;
use crate::plan;
use crate::plan::criteria::Criteria;
use crate::plan::programs::Found;

#[test]
#[ignore = "slow, in CI"]
fn every_behaviour_has_a_valid_plan_and_known_checks() {
    let table = Table::builtin().unwrap_or_else(|error| panic!("{error}"));
    let names: BTreeSet<&str> = table.behaviours.iter().map(|one| &*one.name).collect();
    assert_eq!(names.len(), table.behaviours.len(), "each has its own name");
    for known in &table.behaviours {
        let name = &known.name;
        let (options, schedule) = (known.run_options(), table.schedule(known));
        assert_eq!(schedule.is_empty(), known.schedule.is_empty(), "{name}");
        let typed: Vec<&str> = options.split_whitespace().collect();
        let plan = plan::of_options(&typed, schedule, None, 1);
        let plan = plan.unwrap_or_else(|why| panic!("{name}: {why}"));
        assert_eq!(plan.system.name, known.system, "{name}");
        let mut kinds = plan.schedule.faults.iter().map(|fault| fault.action.kind());
        let needs_disks = kinds.any(faults::kinds::Kind::needs_disk);
        assert!(plan.disk_faults || !needs_disks, "{name}");
        assert!(!known.install().is_empty() && known.runs > 0, "{name}");
        let is_packed = Package::of(&known.options).is_some();
        assert_eq!(is_packed, known.options.contains("/.cache/"), "{name}");
        let criteria = Criteria::of_plan(&plan).unwrap();
        let mut checks: Vec<String> = criteria
            .analyses
            .iter()
            .map(|one| one.to_string())
            .collect();
        checks.extend(criteria.model.map(|_| "linearizability".to_owned()));
        let of_runs =
            "replicas digests nodes recovery raft terms durability liveness positions node-exits";
        checks.extend(of_runs.split(' ').map(str::to_owned));
        let is_there = known.check.is_empty() || checks.contains(&known.check);
        assert!(is_there, "{name}: {} of {checks:?}", known.check);
        let counts = counts_of(&known.check);
        for named in known.some.iter().chain(&known.none) {
            // Anomalies of transactions are counted only where they occur.
            let is_anomaly = ["G2-item", "G-single-realtime", "lost-update"].contains(&&**named);
            assert!(
                counts.contains(named) || is_anomaly && known.check == "list-append",
                "{name}: {named} of {counts:?}"
            );
        }
        let is_without = known.expect == Expect::Without;
        assert_eq!(is_without, !known.none.is_empty(), "{name}");
    }
}

/// Returns the counter names of a check.
fn counts_of(check: &str) -> Vec<String> {
    let Ok(analysis) = check.parse::<Analysis>() else {
        return Vec::new();
    };
    let (limits, cancel) = (Limits::default(), Cancel::new());
    let context = AnalysisContext::new(&limits, &cancel);
    let nothing = History::default();
    let check = analysis.check(&nothing.operations(), &context);
    let findings = check.findings.unwrap_or_default();
    let names = findings.counts.iter().map(|(name, _)| (*name).to_owned());
    names.collect()
}

/// The status depends on the counters, not on the text of the reason.
#[test]
fn a_behaviour_is_judged_by_its_counters() {
    let check = |counts: &[(&'static str, u64)], check: Check| {
        let mut findings = Findings::default();
        findings.counts = counts.to_vec();
        check.with_findings(findings)
    };
    let lost = check(&[("lost", 2), ("read", 5)], Check::invalid("set", "2 lost"));
    let vanished = check(
        &[("lost", 0), ("read", 5)],
        Check::invalid("set", "1 vanished"),
    );
    let fine = check(&[("lost", 0), ("read", 5)], Check::valid("set"));
    let unread = check(
        &[("lost", 0), ("read", 0)],
        Check::unknown("set", "no read"),
    );
    let table = Table::builtin().unwrap();
    let row = |expect, some: &[&str], none: &[&str]| Behaviour {
        expect,
        some: some.iter().map(|name| (*name).to_owned()).collect(),
        none: none.iter().map(|name| (*name).to_owned()).collect(),
        ..table.behaviours[0].clone()
    };
    use Status::{AsKnown, NotAsKnown, Undecided};
    for (known, expected) in [
        (
            row(Expect::Invalid, &["lost"], &[]),
            [AsKnown, NotAsKnown, NotAsKnown, Undecided],
        ),
        (
            row(Expect::Valid, &["read"], &[]),
            [NotAsKnown, NotAsKnown, AsKnown, Undecided],
        ),
        (
            row(Expect::Without, &["read"], &["lost"]),
            [NotAsKnown, AsKnown, AsKnown, Undecided],
        ),
        (
            row(Expect::Without, &["other"], &["lost"]),
            [NotAsKnown, NotAsKnown, NotAsKnown, Undecided],
        ),
    ] {
        let found = [&lost, &vanished, &fine, &unread]
            .map(|check| known.status_of(check.verdict, Some(check)));
        assert_eq!(found, expected, "{known:?}");
    }
}

#[test]
fn every_schedule_is_used() {
    let table = Table::builtin().unwrap_or_else(|error| panic!("{error}"));
    for schedule in &table.schedules {
        let is_used = |known: &Behaviour| known.schedule == schedule.name;
        assert!(table.behaviours.iter().any(is_used), "{}", schedule.name);
    }
}

#[test]
fn fix_versions_are_compared_per_release_line() {
    let table = Table::builtin().expect("sound");
    let known = table.by_name("etcd-watch-replays-after-a-snapshot");
    let mut known = known.expect("it is there").clone();
    let is_fixed = |known: &Behaviour, version: &str| {
        known.is_fixed_in(&Found {
            version: Some(version.to_owned()),
            ..Found::default()
        })
    };
    for (version, expected) in [
        ("3.4.23", false),
        ("3.4.25", true),
        ("3.5.0", false),
        ("3.5.7", false),
        ("3.5.8", true),
        ("3.5.12", true),
        ("3.6.0", true),
    ] {
        assert_eq!(is_fixed(&known, version), expected, "{version}");
    }
    known.before = String::new();
    assert!(!is_fixed(&known, "3.4.25"));
}
