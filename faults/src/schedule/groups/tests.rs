use std::collections::{BTreeMap, BTreeSet};

use super::*;
use crate::schedule::{Agenda, Draw, Next, Observed, Rhythm};

/// Three nodes `s1` to `s3`, the main group `d1` and `d2` with a program `guard`, and `p`.
fn groups() -> Vec<Group> {
    let names = |text: &str| Vec::from_iter(text.split(' ').map(Name::from));
    let group = |name: &str, nodes, neighbours| Group {
        name: Some(name.into()),
        nodes: names(nodes),
        is_main: name == "db",
        neighbours: names(neighbours),
        programs: Vec::from_iter((name == "db").then(|| ("guard".into(), names(nodes)))),
        spared: Vec::from_iter((name == "store").then_some(Kind::Pause)),
    };
    vec![
        group("store", "s1 s2 s3", "db"),
        group("db", "d1 d2", "store proxy"),
        group("proxy", "p", "db"),
    ]
}

fn schedule(entries: &[&str]) -> Result<Schedule, String> {
    let read = |it: &&str| {
        toml::from_str(&format!(
            "at_ms = 1\nfor_ms = 9\n{}",
            it.replace("; ", "\n")
        ))
    };
    let mut schedule = Schedule::new(entries.iter().map(|it| read(it).expect(it)).collect());
    schedule.complete(1, &groups());
    let checked = schedule.validate(&groups(), 99);
    checked.map(|()| schedule).map_err(|it| it.to_string())
}

#[test]
fn roles_are_those_of_the_group_and_links_lead_out_of_it() {
    let cut = "fault = 'partition'; direction = 'out'";
    for (entry, expected) in [
        ("fault = 'kill'; target = 'leader'", "d2:"),
        (
            "fault = 'kill'; target = 'all'; group = 'store'",
            "s1 s2 s3:",
        ),
        (
            "fault = 'kill'; target = 'majority'; order = ['s3', 's1']",
            "s1 s3:",
        ),
        (
            &format!("{cut}; shape = 'leader-alone'"),
            "d2: d1 p s1 s2 s3",
        ),
        (
            &format!("{cut}; shape = 'leader-alone'; with = 'store'"),
            "d2: s1 s2 s3",
        ),
        (
            &format!("{cut}; shape = 'leader-alone'; with = ['db', 'proxy']"),
            "d2: d1 p",
        ),
        (
            &format!("{cut}; whole_group = true; with = 'proxy'"),
            "d1 d2: p p",
        ),
        (
            &format!("{cut}; group = 'proxy'; peers = 'clients'"),
            "p: clients",
        ),
        (
            &format!("{cut}; shape = 'bridge'; order = ['s1', 's2']"),
            "s1: s3",
        ),
        (
            "fault = 'delay'; target = 'leader'; direction = 'out'; with = 'proxy'",
            "d2: p",
        ),
        ("fault = 'delay'; links = [['s1', 'd1']]", "d1 s1: d1"),
    ] {
        let planned = &schedule(&[entry]).expect(entry).faults[0];
        let mut prepared = planned.prepare(&planned.order, Some("d2"), &groups());
        let mut ends = Vec::from_iter(prepared.links.iter().map(|it| &*it.to));
        prepared.targets.sort();
        ends.sort_unstable();
        let found = format!("{}: {}", prepared.targets.join(" "), ends.join(" "));
        assert_eq!(found.trim(), expected, "{entry}");
    }
}

#[test]
fn a_fault_that_would_miss_its_aim_is_refused() {
    for (entries, expected) in [
        (
            &["fault = 'kill'; group = 'bd'"][..],
            "known: store, db, proxy",
        ),
        (
            &["fault = 'kill'; group = 'db'; order = ['s1']"],
            "s1 is of another group",
        ),
        (
            &["fault = 'kill'; until = 's1 leads'"],
            "s1 is of another group",
        ),
        (&["fault = 'kill'; with = 'store'"], "acts on no links"),
        (&["fault = 'kill'; whole_group = true"], "only a partition"),
        (
            &["fault = 'kill'; target = 'minority'"],
            "nothing with 2 nodes",
        ),
        (
            &["fault = 'kill'; group = 'store'; program = 'guard'"],
            "names none",
        ),
        (
            &["fault = 'restart'; program = 'guard'"],
            "only a kill or a pause",
        ),
        (&["fault = 'command'; group = 'store'"], "--group store"),
        (
            &["fault = 'partition'; group = 'store'; shape = 'star'; with = 'db'"],
            "nothing",
        ),
        (
            &[
                "fault = 'kill'; order = ['leader@a']",
                "fault = 'kill'; order = ['leader@a', 's1']",
            ],
            "label @a",
        ),
    ] {
        let error = schedule(entries).expect_err(entries[0]);
        assert!(error.contains(expected), "{entries:?}: {error}");
    }
}

#[test]
fn a_fault_waits_for_the_leaders_of_its_own_group() {
    let entry = "fault = 'kill'; group = 'store'; when = 'leader elected'";
    let schedule = schedule(&[entry]).unwrap();
    for (elected, expected) in [("db", Next::Look), ("store", Next::Inject(0))] {
        let mut observed = Observed::default();
        for group in ["db", "store"] {
            observed.groups.entry(group.into()).or_default().leaders = u64::from(group == elected);
        }
        assert_eq!(
            Agenda::new(&schedule, Kind::ALL).next(5, &observed),
            expected
        );
    }
}

#[test]
fn drawn_faults_are_valid_and_reach_every_group() {
    let (groups, mut seen) = (groups(), BTreeSet::new());
    let kinds = BTreeMap::from_iter(Kind::ALL.iter().map(|kind| (*kind, 1)));
    let kinds = BTreeMap::from_iter(kinds.into_iter().filter(|it| !it.0.needs_main_group()));
    for seed in 0..20 {
        let mut draw = Draw::new(seed, &kinds, &groups[1].nodes, 300_000, Rhythm::default());
        draw.groups = &groups;
        let schedule = Schedule::draw(&draw).unwrap();
        assert_eq!(schedule.validate(&groups, 300_000), Ok(()));
        for Planned { action, reach, .. } in schedule.faults {
            let group = reach.group.unwrap();
            assert!((action.kind(), &*group) != (Kind::Pause, "store"));
            seen.insert(group.to_string());
            seen.extend(reach.program.map(|it| it.to_string()));
            seen.extend(reach.with.iter().map(|it| format!("{group}-{it}")));
        }
    }
    let expected = "db db-db db-proxy db-store guard proxy proxy-db store store-db store-store";
    assert_eq!(Vec::from_iter(seen).join(" "), expected);
}
