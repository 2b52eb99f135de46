use std::collections::{BTreeMap, BTreeSet};

use crate::aim::{Group, Role};
use crate::kinds::{Action, Kill, Kind, Profile};
use crate::scenario::{Scenario, Staging, Timing};
use crate::schedule::{Agenda, Condition, Draw, Event, Next, Observed, Planned, Rhythm, Schedule};
use crate::target::Name;

const TIMING: Timing = Timing {
    election_ms: 200,
    start_ms: 400,
    snapshot_writes: Some(100),
};

fn names(names: &str) -> Vec<Name> {
    names.split(' ').map(Name::from).collect()
}

/// Returns the first walk of a run.
fn drawn(seed: u64, kinds: &BTreeMap<Kind, u32>, groups: &[Group]) -> Schedule {
    let mut draw = Draw::new(seed, kinds, &groups[0].nodes, 8_000, Rhythm::default());
    draw.groups = groups;
    let scenarios = BTreeSet::from([Scenario::Walk]);
    let mut staging = Staging::new(&scenarios, TIMING, false);
    staging.events = Event::ALL;
    let (mut schedule, scenes) = Schedule::draw_scenarios(&draw, &staging).unwrap();
    let end = scenes.get(1).map_or(u64::MAX, |next| next.first_fault);
    schedule.faults.retain(|fault| fault.id < end);
    schedule.complete(seed, groups);
    schedule
}

/// Plays a schedule on a cluster that writes while `serves` says so, given the faults in force. Returns
/// their number at each step of 10 ms.
fn play(schedule: &Schedule, mut serves: impl FnMut(&BTreeSet<usize>) -> bool) -> Vec<usize> {
    let (mut agenda, mut observed) = (Agenda::new(schedule, Kind::ALL), Observed::default());
    let (mut in_force, mut counts) = (BTreeSet::new(), Vec::new());
    loop {
        match agenda.next(10 * counts.len() as u64, &observed) {
            Next::Inject(fault) => drop(in_force.insert(fault)),
            Next::Heal(fault) => drop(in_force.remove(&fault)),
            Next::Over => return counts,
            Next::At(_) | Next::Look => {
                observed.ok_writes += u64::from(serves(&in_force));
                counts.push(in_force.len());
            }
            _ => {}
        }
    }
}

#[test]
fn a_walk_is_a_valid_schedule_of_the_given_kinds_on_any_cluster() {
    let mut kinds = Kind::of_profile(Profile::Explore);
    kinds.extend(Kind::of_profile(Profile::Hostile));
    kinds.insert(Kind::DiskFull, 1);
    for seed in 0..300 {
        let groups = Group::only(&names("a b c d e f")[..=seed as usize % 6]);
        let mut own = kinds.clone();
        own.retain(|kind, _| !(*kind as u64 + seed).is_multiple_of(7));
        let schedule = drawn(seed, &own, &groups);
        assert_eq!(schedule.validate(&groups, u64::MAX), Ok(()), "seed {seed}");
        for fault in &schedule.faults {
            assert!(
                own.contains_key(&fault.action.kind()),
                "seed {seed}: {fault:?}"
            );
        }
    }
}

#[test]
fn a_walk_hits_every_group() {
    let group = |name: &str, nodes, is_main| Group {
        name: Some(name.into()),
        nodes: names(nodes),
        is_main,
        ..Group::default()
    };
    let mut groups = [group("db", "a b c", true), group("proxy", "p", false)];
    groups[1].spared.extend([Kind::Kill]);
    let mut hit = BTreeSet::new();
    for seed in 0..100 {
        let schedule = drawn(seed, &Kind::of_profile(Profile::Explore), &groups);
        assert_eq!(schedule.validate(&groups, u64::MAX), Ok(()), "seed {seed}");
        let kills_proxy = |fault: &Planned| {
            fault.action.kind() == Kind::Kill && fault.reach.group.as_deref() == Some("proxy")
        };
        assert!(!schedule.faults.iter().any(kills_proxy), "seed {seed}");
        hit.extend(
            schedule
                .faults
                .iter()
                .flat_map(|fault| fault.reach.group.clone()),
        );
    }
    assert_eq!(Vec::from_iter(hit), names("db proxy"));
}

#[test]
fn faults_overlap_and_end_once_the_cluster_has_stalled() {
    // Without partitions, every fault is a plain step.
    let (kinds, groups) = (
        BTreeMap::from([(Kind::Delay, 1)]),
        Group::only(&names("a b c")),
    );
    let (mut most, mut shortened) = (0, 0);
    for seed in 0..30 {
        let schedule = drawn(seed, &kinds, &groups);
        let Some(&Condition::Stalled(stall_ms)) = schedule.faults[0].until[0].alternatives().last()
        else {
            panic!("seed {seed}")
        };
        let longest_ms = |counts: &[usize]| {
            let stretches = counts.split(|count| *count == 0);
            10 * stretches.map(<[_]>::len).max().unwrap() as u64
        };
        let unharmed = play(&schedule, |_| true);
        let fragile = play(&schedule, BTreeSet::is_empty);
        assert!(longest_ms(&fragile) <= stall_ms + 20, "seed {seed}");
        shortened += u64::from(longest_ms(&unharmed) > stall_ms + 20);
        most = most.max(unharmed.into_iter().max().unwrap());
    }
    assert!(most >= 5 && shortened >= 5, "{most} {shortened}");
}

#[test]
fn many_kills_meet_a_single_node_that_has_served_again() {
    let kinds = BTreeMap::from([(Kind::Kill, 1)]);
    let (mut kills, mut of_serving) = (0, 0);
    for seed in 0..50 {
        let (mut seen, mut up_ms) = (BTreeSet::new(), TIMING.start_ms);
        let schedule = drawn(seed, &kinds, &Group::only(&names("a")));
        play(&schedule, |in_force| {
            for _ in in_force.iter().filter(|fault| seen.insert(**fault)) {
                kills += 1;
                of_serving += u64::from(up_ms >= TIMING.start_ms);
            }
            up_ms = if in_force.is_empty() { up_ms + 10 } else { 0 };
            up_ms >= TIMING.start_ms
        });
    }
    assert!(2 * of_serving > kills, "{of_serving} of {kills}");
}

#[test]
fn changes_of_members_never_overlap() {
    let kinds = BTreeMap::from(
        [
            Kind::MemberChange,
            Kind::Replace,
            Kind::Kill,
            Kind::Partition,
        ]
        .map(|kind| (kind, 1)),
    );
    for seed in 0..60 {
        let schedule = drawn(seed, &kinds, &Group::only(&names("a b c")));
        play(&schedule, |in_force| {
            let changes = in_force
                .iter()
                .filter(|fault| schedule.faults[**fault].action.kind().needs_membership());
            assert!(changes.count() <= 1, "seed {seed}");
            true
        });
    }
}

#[test]
fn a_node_that_refuses_service_after_a_disk_error_is_restarted() {
    let kinds = [Kind::DiskFull, Kind::IoError, Kind::Kill, Kind::Partition];
    let (kinds, mut errors) = (BTreeMap::from(kinds.map(|kind| (kind, 1))), 0);
    for seed in 0..100 {
        let faults = drawn(seed, &kinds, &Group::only(&names("a b c"))).faults;
        for (place, error) in faults.iter().enumerate() {
            let restarts = |later: &Planned| {
                later.action == Action::Kill(Kill { target: Role::All })
                    || later.action.kind() == Kind::Kill && later.order[0] == error.order[0]
            };
            if error.action.kind().may_need_restart() {
                assert!(
                    faults[place..].iter().any(restarts),
                    "seed {seed}: {error:?}"
                );
                errors += 1;
            }
        }
    }
    assert!(errors > 100, "{errors}");
}
