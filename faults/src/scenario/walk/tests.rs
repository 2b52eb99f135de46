use std::collections::{BTreeMap, BTreeSet};

use crate::aim::{Group, Role};
use crate::kinds::{Action, Kill, Kind, Profile};
use crate::scenario::{Offer, Scenario, Staging, Timing};
use crate::schedule::{Agenda, Condition, Draw, Event, Next, Observed, Planned, Rhythm, Schedule};
use crate::target::{Census, FileAccess, FileOperation, Name, Purpose};

const TIMING: Timing = Timing {
    election_ms: 200,
    start_ms: 400,
    snapshot_writes: Some(100),
};

fn names(names: &str) -> Vec<Name> {
    names.split(' ').map(Name::from).collect()
}

/// Returns the first scene of a run. The seed also decides what the system offers.
fn scene(
    scenario: Scenario,
    seed: u64,
    kinds: &BTreeMap<Kind, u32>,
    groups: &[Group],
    rejoins_empty: bool,
) -> Schedule {
    let mut draw = Draw::new(seed, kinds, &groups[0].nodes, 8_000, Rhythm::default());
    draw.groups = groups;
    let scenarios = BTreeSet::from([scenario]);
    let commands = [
        Offer::new("defrag", None),
        Offer::new("move", Some(Purpose::Transfer)),
    ];
    let census = Census::from([
        (FileAccess::new(FileOperation::Fsync, "log"), 900),
        (FileAccess::new(FileOperation::Rename, "snap/#"), 2),
    ]);
    let mut staging = Staging::new(&scenarios, TIMING, false);
    (staging.commands, staging.census) = (&commands, &census);
    staging.events = if seed % 7 < 5 { Event::ALL } else { &[] };
    (
        staging.traits.may_disturb_start,
        staging.traits.rejoins_empty,
    ) = (kinds.len() > 9 && groups.len() == 1, rejoins_empty);
    let (mut schedule, scenes) = Schedule::draw_scenarios(&draw, &staging).unwrap();
    let end = scenes.get(1).map_or(u64::MAX, |next| next.first_fault);
    schedule.faults.retain(|fault| fault.id < end);
    schedule.complete(seed, groups);
    schedule
}

fn drawn(seed: u64, kinds: &BTreeMap<Kind, u32>, groups: &[Group]) -> Schedule {
    scene(Scenario::Walk, seed, kinds, groups, false)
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
        let scenario = if seed % 5 == 0 && Scenario::Generated.fits(&own, groups[0].nodes.len()) {
            Scenario::Generated
        } else {
            Scenario::Walk
        };
        let schedule = scene(scenario, seed, &own, &groups, seed % 11 < 4);
        assert_eq!(schedule.validate(&groups, u64::MAX), Ok(()), "seed {seed}");
        assert!(!schedule.faults.is_empty(), "seed {seed}");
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
fn tracks_overlap_and_leave_a_stalled_cluster_alone_for_the_liveness_limit() {
    let kinds = [Kind::Delay, Kind::Kill, Kind::Partition, Kind::SlowFsync];
    let (kinds, groups) = (
        BTreeMap::from(kinds.map(|kind| (kind, 1))),
        Group::only(&names("a b c")),
    );
    let (mut dense, mut judged) = (0, 0);
    for seed in 0..20 {
        let schedule = drawn(seed, &kinds, &groups);
        dense += u64::from(play(&schedule, |_| true).into_iter().max() >= Some(3));
        let mut steps = 0..;
        let counts = play(&schedule, |_| steps.next() < Some(100));
        let calm_ms = 10
            * counts
                .split(|count| *count > 0)
                .map(<[_]>::len)
                .max()
                .unwrap() as u64;
        judged += u64::from(calm_ms > crate::liveness::limit_ms(TIMING.election_ms, 3));
    }
    // Some walks stop the clients, and cannot tell a stall.
    assert!(dense >= 6 && judged >= 17, "{dense} {judged}");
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
fn changes_of_members_go_down_to_one_voter_but_none_overlaps_one_that_empties_a_node() {
    let kinds = [
        Kind::MemberChange,
        Kind::Replace,
        Kind::Kill,
        Kind::Partition,
    ];
    let (kinds, mut most) = (BTreeMap::from(kinds.map(|kind| (kind, 1))), 0);
    for (seed, rejoins_empty) in (0..80).map(|seed| (seed, seed % 4 == 0)) {
        let schedule = scene(
            Scenario::Walk,
            seed,
            &kinds,
            &Group::only(&names("a b c")),
            rejoins_empty,
        );
        play(&schedule, |in_force| {
            let faults = in_force.iter().map(|fault| &schedule.faults[*fault]);
            let changes =
                Vec::from_iter(faults.filter(|fault| fault.action.kind().needs_membership()));
            let empties =
                rejoins_empty || changes.iter().any(|it| it.action.kind() == Kind::Replace);
            assert!(changes.len() <= if empties { 1 } else { 2 }, "seed {seed}");
            most = most.max(changes.len());
            true
        });
    }
    assert_eq!(most, 2);
}

#[test]
fn no_fault_waits_for_a_write_while_it_holds_the_clients_back() {
    let (kinds, groups) = (
        Kind::of_profile(Profile::Explore),
        Group::only(&names("a b c")),
    );
    let mut rationing = BTreeSet::new();
    for seed in 0..300 {
        let schedule = scene(Scenario::Walk, seed, &kinds, &groups, seed % 2 == 0);
        for fault in schedule.faults.iter().filter(|it| it.operations.is_some()) {
            let needs_write = |it: &Condition| matches!(it, Condition::Writes(_));
            let mut waits = fault.until.iter().map(Condition::alternatives);
            assert!(!waits.any(|mut it| it.all(needs_write)), "{fault:?}");
            rationing.insert(fault.action.kind());
        }
    }
    assert!(rationing.contains(&Kind::MemberChange));
}

#[test]
fn errors_hit_a_rare_file_operation_as_often_as_a_frequent_one() {
    let (kinds, groups) = (
        BTreeMap::from([(Kind::IoError, 1), (Kind::Kill, 1)]),
        Group::only(&names("a b c")),
    );
    let mut counts = BTreeMap::<FileOperation, u64>::new();
    for fault in (0..200).flat_map(|seed| drawn(seed, &kinds, &groups).faults) {
        if let Action::IoError(error) = fault.action {
            *counts.entry(error.operation).or_default() += 1;
        }
    }
    assert_eq!(counts.len(), FileOperation::ALL.len(), "{counts:?}");
    assert!(
        3 * counts[&FileOperation::Rename] > 2 * counts[&FileOperation::Fsync],
        "{counts:?}"
    );
}

#[test]
fn a_node_that_refuses_service_after_a_failed_file_operation_is_restarted() {
    let failing = [Kind::DiskFull, Kind::IoError, Kind::FdLimit];
    let kinds = failing.into_iter().chain([Kind::Kill, Kind::Partition]);
    let kinds = BTreeMap::from_iter(kinds.map(|kind| (kind, 1)));
    let mut errors = Vec::new();
    for seed in 0..100 {
        let faults = drawn(seed, &kinds, &Group::only(&names("a b c"))).faults;
        for (place, error) in faults.iter().enumerate() {
            let restarts = |later: &Planned| {
                later.action == Action::Kill(Kill { target: Role::All })
                    || later.action.kind() == Kind::Kill && later.order[0] == error.order[0]
            };
            if failing.contains(&error.action.kind()) {
                assert!(
                    faults[place..].iter().any(restarts),
                    "seed {seed}: {error:?}"
                );
                errors.push(error.action.kind());
            }
        }
    }
    assert!(errors.len() > 100 && failing.iter().all(|kind| errors.contains(kind)));
}

#[test]
fn traps_greet_a_node_that_starts_and_other_faults_meet_one_that_is_held() {
    let kinds = [Kind::IoError, Kind::SlowFsync, Kind::Kill, Kind::Restart];
    let kinds = BTreeMap::from(kinds.map(|kind| (kind, 1)));
    let (mut failed_starts, mut held_stops) = (0, 0);
    for seed in 0..100 {
        let faults = drawn(seed, &kinds, &Group::only(&names("a b c"))).faults;
        let kind_of = |id: u64| faults[id as usize - 1].action.kind();
        for fault in &faults {
            let awaits = |down: &&Planned| down.until == [Condition::Began(fault.id)];
            let mut fired = fault
                .after
                .iter()
                .flat_map(Condition::alternatives)
                .filter_map(Condition::fired);
            match &fault.action {
                Action::IoError(error) if error.operation == FileOperation::Read => {
                    let is_its_start = |down: &Planned| {
                        down.action.kind().ends_nodes() && down.order[0] == fault.order[0]
                    };
                    failed_starts += faults
                        .iter()
                        .filter(awaits)
                        .filter(|it| is_its_start(it))
                        .count();
                }
                Action::Restart(_) => {
                    held_stops += usize::from(fired.any(|id| kind_of(id) == Kind::SlowFsync))
                }
                _ => {}
            }
        }
    }
    assert!(
        failed_starts >= 10 && held_stops >= 10,
        "{failed_starts} {held_stops}"
    );
}
