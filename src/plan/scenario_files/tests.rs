use std::collections::BTreeSet;

use faults::kinds::Kind;
use faults::schedule::{Agenda, Next, Observed};

use super::*;

const EXAMPLE: &str = include_str!("../../../examples/scenarios/double-failover.toml");

fn plan_of(name: &str, text: &str, more: &str) -> Result<Plan, String> {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join(name);
    std::fs::write(&path, text).unwrap();
    let options = format!("--nodes 3 --scenarios {}{more}", path.display());
    Plan::from_options(&Vec::from_iter(options.split(' ')), 1).map_err(|error| error.to_string())
}

#[test]
fn each_scene_has_its_own_times_and_aliases_and_ends_on_a_dead_cluster() {
    let plan = plan_of("mine.toml", EXAMPLE, "").unwrap();
    let (scenes, faults) = (plan.scenes().len(), &plan.schedule.faults);
    assert!(scenes >= 3 && faults.len() == 2 * scenes);
    assert_eq!(plan.name_of(&plan.scenes()[1]), "mine");
    let lengths = BTreeSet::from_iter(faults.chunks(2).map(|scene| scene[1].for_ms));
    assert!(lengths.len() > 1 && lengths.iter().all(|ms| (600..=1_200).contains(ms)));
    assert_ne!(faults[0].order[0], faults[2].order[0]);
    let mut agenda = Agenda::new(&plan.schedule, Kind::ALL);
    let steps = (0..20_000).map(|tick| agenda.next(100 * tick, &Observed::default()));
    let steps = Vec::from_iter(steps.filter_map(Next::fault).map(|index| index / 2));
    assert!(steps.len() == 4 * scenes && steps.is_sorted(), "{steps:?}");
    // The file is gone by now.
    let stored = Plan::parse(&plan.to_toml()).unwrap();
    assert_eq!(stored.reseed(1).unwrap(), plan);
    assert_ne!(stored.reseed(2).unwrap().schedule, plan.schedule);
}

#[test]
fn a_file_brings_its_faults_and_is_played_beside_the_others() {
    let text = EXAMPLE.replace("\"kill\"", "\"power-loss\"");
    let plan = plan_of("mine.toml", &text, ",all").unwrap();
    assert!(plan.disk_faults && plan.faults.must_have.contains(&Kind::PowerLoss));
    assert_eq!(plan.scenes()[0].file, Some(0));
    assert!(plan.scenes().iter().any(|scene| scene.file.is_none()));
}

#[test]
fn a_mistake_is_refused_with_its_line() {
    let entry = "[[schedule]]\nat = '0s'\nfault = 'delay'\nfor = '1T'\n";
    for (last_lines, line, expected) in [
        ("delay = '3..1T'", 9, "is reversed"),
        ("delay = '1..2 terms'", 9, "known unit"),
        ("delay = '1..2'", 9, "known unit"),
        ("delay = '1e99T'", 9, "at most a day"),
        ("delay = '1s..2T'", 9, "both ends"),
        ("until = ['9..2 ok writes']", 9, "is reversed"),
        ("until = '0..2 ok writes'", 9, "not a condition"),
        ("until = 'fault 3 ended'", 9, "no fault 3"),
        ("after = 'fault 2 ended'", 9, "not above it"),
        ("after = 'n1 logs /(/'", 5, "("),
        ("order = ['follower3@a']", 9, "follower3@a"),
        ("mean_ms = '10..50'\njitter_ms = '5..20'", 10, "20"),
        ("maen_ms = 3", 5, "maen_ms"),
    ] {
        let error = plan_of("mine.toml", &[entry, entry, last_lines].concat(), "").unwrap_err();
        assert!(
            error.contains(&format!("mine.toml:{line}: ")) && error.contains(expected),
            "{last_lines}: {error}"
        );
    }
    for (name, text, more, expected) in [
        (
            "failover.toml",
            entry,
            "",
            "failover.toml:1: the scenario name",
        ),
        (
            "mine.toml",
            entry,
            ",./none.toml",
            "none.toml: failed to read",
        ),
        ("mine.toml", entry, " --faults kill", "mine.toml:3: "),
        (
            "mine.toml",
            &entry.replace("delay", "bit-flip"),
            "",
            "mine.toml:3: ",
        ),
        ("mine.toml", "schedule = []", "", "no fault"),
    ] {
        let error = plan_of(name, text, more).unwrap_err();
        assert!(error.contains(expected), "{error}");
    }
}
