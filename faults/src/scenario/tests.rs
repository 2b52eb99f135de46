use std::collections::BTreeSet;

use histories::FaultPhase;

use super::*;
use crate::injector::{Injector, Ledger};
use crate::kinds::{Action, Profile};
use crate::schedule::{Agenda, Condition, Draw, Event, Next, Observed, Rhythm, Schedule};
use crate::target::Name;
use crate::target::fake::Fake;
use crate::target::{Purpose, Target};

const TIMING: Timing = Timing {
    election_ms: 200,
    start_ms: 400,
    snapshot_writes: Some(100),
};

fn all_kinds() -> BTreeMap<Kind, u32> {
    let mut kinds = Kind::of_profile(Profile::Explore);
    kinds.insert(BitFlip, 1);
    kinds
}

fn drawn(
    seed: u64,
    scenarios: &[Scenario],
    kinds: &BTreeMap<Kind, u32>,
    nodes: &[Name],
    timing: Timing,
) -> (Schedule, Vec<Scene>) {
    let draw = Draw {
        groups: &[],
        seed,
        kinds,
        nodes,
        duration_ms: 15 * timing.election_ms,
        rhythm: Rhythm::default(),
        rejoins_empty: false,
    };
    let scenarios = &scenarios.iter().copied().collect();
    let mut staging = Staging::new(scenarios, timing, seed % 2 == 1 && kinds.len() < 5);
    let does = |name: &str| Offer::new(name, name.parse().ok().filter(|_| !seed.is_multiple_of(3)));
    let commands = ["defrag", "snapshot", "transfer"].map(does);
    (staging.commands, staging.steers_clients) = (&commands, true);
    if seed % 4 < 2 {
        staging.events = Event::ALL;
    }
    let points = ["kill before rename snap/#", "power-loss after unlink a b"];
    let points = points.map(|it| it.to_owned().try_into().expect("a point"));
    if seed.is_multiple_of(3) {
        staging.points = &points;
    }
    Schedule::draw_scenarios(&draw, &staging).expect("a schedule")
}

/// Walks a schedule without any cluster events, and returns its steps.
fn walk(schedule: &Schedule, kinds: &[Kind]) -> Vec<Next> {
    let (mut agenda, mut steps) = (Agenda::new(schedule, kinds), Vec::new());
    for now_ms in (0..3_600_000).step_by(50) {
        loop {
            match agenda.next(now_ms, &Observed::default()) {
                Next::Over => return steps,
                Next::At(_) | Next::Look => break,
                Next::Beat(_) => {}
                step => steps.push(step),
            }
        }
    }
    panic!("it never ends: {schedule:#?}");
}

#[test]
#[ignore = "slow, in CI"]
fn every_scenario_is_a_valid_schedule_that_ends_even_on_a_dead_cluster() {
    #[derive(Debug, PartialEq, Serialize, Deserialize)]
    struct File {
        schedule: Schedule,
    }
    for (&scenario, count) in Scenario::ALL
        .iter()
        .filter(|scenario| **scenario != Scenario::Custom)
        .flat_map(|it| (3..=7).map(move |count| (it, count)))
    {
        let mut kinds = Kind::of_profile(Profile::Explore);
        for kind in scenario.pattern().with_one_of {
            kinds.entry(*kind).or_insert(1);
        }
        let nodes = Fake::new(count).nodes();
        for seed in (0..4).filter(|_| scenario.fits(&kinds, count)) {
            let (schedule, scenes) = drawn(
                seed + 10 * count as u64,
                &[scenario],
                &kinds,
                &nodes,
                TIMING,
            );
            assert_eq!((scenes[0].scenario, scenes[0].first_fault), (scenario, 1));
            assert_eq!(
                schedule.validate(&crate::aim::Group::only(&nodes), u64::MAX),
                Ok(()),
                "{scenario} on {count}"
            );
            assert_eq!(walk(&schedule, Kind::ALL).len(), 2 * schedule.faults.len());
            let file = File { schedule };
            assert_eq!(
                toml::from_str(&toml::to_string(&file).expect("TOML")),
                Ok(file)
            );
        }
    }
}

#[test]
fn a_scenario_uses_no_kind_that_the_run_leaves_out() {
    for &scenario in Scenario::ALL {
        let pattern = scenario.pattern();
        let nodes = Fake::new(4.max(*pattern.nodes.start())).nodes();
        for with in pattern.with_one_of {
            let kinds: BTreeMap<Kind, u32> = pattern
                .needs
                .iter()
                .chain([with])
                .map(|kind| (*kind, 1))
                .collect();
            for seed in 0..20 {
                let (schedule, _) = drawn(seed, &[scenario], &kinds, &nodes, TIMING);
                let used: BTreeSet<Kind> =
                    schedule.faults.iter().map(|it| it.action.kind()).collect();
                assert!(
                    used.contains(with) && used.iter().all(|it| kinds.contains_key(it)),
                    "{scenario}: {used:?}"
                );
                assert!(
                    seed % 2 == 0 || used.len() == kinds.len(),
                    "{scenario} lacks a kind: {used:?}"
                );
            }
        }
    }
}

#[test]
fn steps_keep_their_order_when_a_kind_is_unavailable() {
    let (schedule, _) = drawn(
        2,
        &[Scenario::PausedLeader],
        &Kind::of_profile(Profile::Default),
        &Fake::new(5).nodes(),
        TIMING,
    );
    let mut all = walk(&schedule, Kind::ALL);
    all.retain(
        |step| matches!(step, Next::Inject(it) | Next::Heal(it) if schedule.faults[*it].action.kind() == Pause),
    );
    assert!(all.len() >= 4);
    assert_eq!(walk(&schedule, &[Pause]), all);
}

#[test]
fn a_seed_gives_one_schedule_and_times_follow_the_election_timeout() {
    let (kinds, nodes) = (Kind::of_profile(Profile::Default), Fake::new(5).nodes());
    let of = |seed, election_ms| {
        drawn(
            seed,
            &[Scenario::SplitVote],
            &kinds,
            &nodes,
            Timing {
                election_ms,
                ..TIMING
            },
        )
        .0
    };
    assert_eq!(of(2, 200), of(2, 200));
    assert_ne!(of(2, 200), of(4, 200));
    for election_ms in [50, 5_000] {
        let schedule = of(2, election_ms);
        let waits = (schedule.faults.iter()).flat_map(|it| it.after.iter().chain(&it.until));
        let times = waits.filter_map(|it| match it {
            Condition::Time(ms) => Some(ms),
            _ => None,
        });
        let split_ms = times.max().expect("a wait");
        assert!((3 * election_ms..=4 * election_ms).contains(split_ms));
    }
}

#[test]
fn the_old_leader_is_favoured_whichever_node_that_was() {
    let fake = Fake::new(5);
    let kinds = BTreeMap::from([(Partition, 1)]);
    let cuts_clients = |fault: &crate::schedule::Planned| fault.action.reaches_clients();
    let mut schedules =
        (0..).map(|seed| drawn(seed, &[Scenario::LongerLog], &kinds, &fake.nodes(), TIMING).0);
    let schedule = schedules
        .find(|schedule| !schedule.faults.iter().any(cuts_clients))
        .unwrap();
    for (old, new) in [("n2", "n4"), ("n5", "n1")] {
        let mut agenda = Agenda::new(&schedule, Kind::ALL);
        let (mut injector, mut hit) = (Injector::new(Ledger::new(std::io::sink())), Vec::new());
        for now_ms in (0..20_000).step_by(50) {
            let leader = if hit.is_empty() { old } else { new };
            let observed = Observed {
                leader: Some(leader.into()),
                ..Observed::default()
            };
            if let Next::Inject(index) = agenda.next(now_ms, &observed) {
                let begun = injector.begin(
                    &agenda.resolve_aliases(&schedule.faults[index]),
                    Some(leader),
                );
                assert_eq!(begun.phase, FaultPhase::Begin);
                hit.push(begun.targets.join(" "));
            }
        }
        assert_eq!(hit[..4], [old, old, new, old]);
    }
}

#[test]
fn a_majority_that_does_not_serve_is_left_alone_for_the_liveness_limit() {
    let (kinds, nodes) = (BTreeMap::from([(Kill, 1)]), Fake::new(3).nodes());
    for scenario in [Scenario::Failover, Scenario::LaggingFollower] {
        let (schedule, _) = drawn(2, &[scenario], &kinds, &nodes, TIMING);
        let mut agenda = Agenda::new(&schedule, Kind::ALL);
        let (mut down, mut since_ms, mut longest_ms) = (0, 0, 0);
        for now_ms in (0..200_000).step_by(10) {
            let change = match agenda.next(now_ms, &Observed::default()) {
                Next::Inject(_) => 1,
                Next::Heal(_) => -1,
                _ => continue,
            };
            if down == 1 {
                longest_ms = longest_ms.max(now_ms - since_ms);
            }
            (down, since_ms) = (down + change, now_ms);
        }
        let limit_ms = crate::liveness::limit_ms(TIMING.election_ms, 3);
        assert!(longest_ms > limit_ms + TIMING.start_ms, "{scenario}");
    }
}

#[test]
fn a_storm_kills_the_same_nodes_before_they_are_back_and_waits_for_others() {
    let (kinds, nodes) = (BTreeMap::from([(Kill, 1)]), Fake::new(3).nodes());
    let (mut hasty, mut patient) = (0, 0);
    for seed in 0..40 {
        let (schedule, scenes) = drawn(seed, &[Scenario::KillStorm], &kinds, &nodes, TIMING);
        assert_eq!(scenes.len(), 1);
        let mut agenda = Agenda::new(&schedule, Kind::ALL);
        let mut healed_ms = None;
        // No node ever comes back, so every wait reaches its limit.
        for now_ms in (0..60_000).step_by(10) {
            match (agenda.next(now_ms, &Observed::default()), healed_ms) {
                (Next::Heal(_), _) => healed_ms = Some(now_ms),
                (Next::Inject(at), Some(ms)) if now_ms - ms < 4 * TIMING.election_ms => {
                    assert!(schedule.faults[at].order[0].starts_with("follower1@"));
                    hasty += 1;
                }
                (Next::Inject(_), Some(_)) => patient += 1,
                _ => {}
            }
        }
    }
    assert!(hasty > patient && patient > 0, "{hasty} and {patient}");
}

/// A campaign plays a scenario only a few times, so its decisive step must not be left to chance.
#[test]
fn every_play_has_its_decisive_step() {
    let (kinds, nodes) = (all_kinds(), Fake::new(4).nodes());
    for seed in 0..30 {
        let play = |scenario| {
            let (mut schedule, scenes) = drawn(seed, &[scenario], &kinds, &nodes, TIMING);
            schedule.faults.retain(|it| it.id < scenes[1].first_fault);
            schedule.faults
        };
        let loses_what_no_node_synced = play(Scenario::FailedSync).windows(2).any(|pair| {
            matches!(&pair[0].action, Action::IoError(it) if !it.once)
                && pair[1].action.kind() == PowerLoss
        });
        assert!(loses_what_no_node_synced, "seed {seed}");
        let mut changes = play(Scenario::LostVote);
        changes.retain(|it| it.action.kind() == MemberChange);
        let removed = changes
            .iter()
            .filter_map(|it| it.order[0].split('@').next());
        assert!(removed.eq(["leader", "follower1"]), "seed {seed}");
        let split = play(Scenario::SplitVote);
        let kill = split.iter().find(|it| it.action.kind() == Kill);
        let is_back_at_once =
            kill.is_some_and(|it| matches!(it.until[..], [Condition::Time(..=20)]));
        assert!(is_back_at_once, "seed {seed}: {kill:?}");
    }
}

/// A fault passes over a node that is down, so a step in the wrong order would hit another node.
#[test]
fn a_delay_hits_the_node_that_its_scenario_names() {
    let (fake, kinds) = (
        Fake::new(3),
        BTreeMap::from([(Kill, 1), (Partition, 1), (Delay, 1)]),
    );
    for seed in 0..20 {
        let slowing = [Scenario::SlowVoter, Scenario::CutSnapshot];
        let (schedule, _) = drawn(seed, &slowing, &kinds, &fake.nodes(), TIMING);
        let mut agenda = Agenda::new(&schedule, Kind::ALL);
        let mut injector = Injector::new(Ledger::new(std::io::sink()));
        for now_ms in (0..600_000).step_by(100) {
            match agenda.next(now_ms, &Observed::default()) {
                Next::Inject(at) => {
                    let named = &schedule.faults[at];
                    let planned = agenda.resolve_aliases(named);
                    let hit = injector.begin(&planned, None).targets;
                    injector.inject(planned.id, &fake);
                    if planned.action.kind() == Delay && named.order[0].contains('@') {
                        assert_eq!(hit, planned.order[..1], "{named:?}");
                    }
                }
                Next::Heal(at) => drop(injector.heal(schedule.faults[at].id, &fake)),
                _ => {}
            }
        }
    }
}

#[test]
fn files_are_damaged_only_in_the_last_scene() {
    for seed in 0..30 {
        let (schedule, scenes) = drawn(
            seed,
            Scenario::ALL,
            &all_kinds(),
            &Fake::new(5).nodes(),
            TIMING,
        );
        let first = schedule
            .faults
            .iter()
            .find(|it| it.action.kind() == BitFlip)
            .expect("damage");
        let last = scenes.last().expect("scenes");
        assert!(last.scenario == Scenario::DamagedLog && first.id >= last.first_fault);
    }
}

#[test]
fn the_last_damage_is_followed_by_a_pause_and_by_writes_after_it() {
    for seed in 0..30 {
        let nodes = Fake::new(5).nodes();
        let (schedule, _) = drawn(seed, &[Scenario::DamagedLog], &all_kinds(), &nodes, TIMING);
        let flips = schedule
            .faults
            .iter()
            .rposition(|fault| fault.action.kind() == BitFlip);
        let waits = &schedule.faults[flips.expect("damage") + 1].after;
        assert!(
            matches!(&waits[..], [Condition::Ended(_), Condition::Time(_), Condition::Within(last, _)] if matches!(**last, Condition::Writes(_))),
            "{waits:?}"
        );
    }
}

#[test]
fn all_damage_of_a_run_hits_one_minority() {
    let kinds = [
        Kill,
        Partition,
        BitFlip,
        TruncateFile,
        DeleteFile,
        RestoreData,
    ];
    let kinds = BTreeMap::from(kinds.map(|kind| (kind, 1)));
    for seed in 0..20 {
        let fake = Fake::new(3 + seed as usize % 3);
        let (schedule, _) = drawn(seed, Scenario::ALL, &kinds, &fake.nodes(), TIMING);
        let damages = schedule
            .faults
            .iter()
            .filter(|it| it.action.kind().damage_lasts());
        let victims = BTreeSet::from_iter(damages.map(|it| &it.order[0]));
        assert_eq!(victims.len(), (fake.nodes().len() - 1) / 2, "{victims:?}");
    }
}

#[test]
fn an_alias_must_exist_and_be_bound() {
    let nodes = Fake::new(3).nodes();
    let (schedule, _) = drawn(
        2,
        &[Scenario::LongerLog],
        &Kind::of_profile(Profile::Default),
        &nodes,
        TIMING,
    );
    let (mut too_many, mut never) = (schedule.clone(), schedule);
    too_many.faults[0].order[0] = "follower3@1".into();
    never.faults[0]
        .until
        .push(Condition::Leads("leader@never".into()));
    for (wrong, name) in [(too_many, "follower3@1"), (never, "leader@never")] {
        let error = wrong
            .validate(&crate::aim::Group::only(&nodes), u64::MAX)
            .expect_err(name)
            .to_string();
        assert!(error.contains(name), "{error}");
    }
}

#[test]
fn a_transfer_is_the_declared_command_or_else_each_that_may_be_one() {
    let (kinds, nodes) = (BTreeMap::from([(Command, 1)]), Fake::new(3).nodes());
    let draw = Draw::new(1, &kinds, &nodes, 1, Rhythm::default());
    let scenarios = BTreeSet::from([Scenario::QuickTransfers]);
    let (transfer, compact) = (Some(Purpose::Transfer), Some(Purpose::Compact));
    for (a, b, expected) in [
        (None, None, "ab"),
        (None, transfer, "b"),
        (None, compact, "a"),
        (compact, compact, ""),
    ] {
        let commands = [Offer::new("a", a), Offer::new("b", b)];
        let mut staging = Staging::new(&scenarios, TIMING, false);
        staging.commands = &commands;
        let (schedule, _) = Schedule::draw_scenarios(&draw, &staging).expect("a schedule");
        let names = schedule.faults.iter().map(|fault| match &fault.action {
            Action::Command(command) => &*command.name,
            other => panic!("{other:?}"),
        });
        assert_eq!(String::from_iter(BTreeSet::from_iter(names)), expected);
    }
}

#[test]
fn a_node_lags_for_as_long_as_the_trailing_log_needs() {
    let (kinds, nodes) = (BTreeMap::from([(Kill, 1)]), Fake::new(3).nodes());
    let draw = Draw::new(1, &kinds, &nodes, 1, Rhythm::default());
    let scenarios = BTreeSet::from([Scenario::CrashAfterSnapshot]);
    for (trailing, writes, limit_ms) in [(None, 200, 4_000), (Some(5_800), 6_000, 40_000)] {
        let mut staging = Staging::new(&scenarios, TIMING, false);
        staging.trailing_writes = trailing;
        let (schedule, _) = Schedule::draw_scenarios(&draw, &staging).expect("a schedule");
        let expected = Condition::Within(Box::new(Condition::Writes(writes)), limit_ms);
        assert_eq!(schedule.faults[0].until, [expected]);
    }
}

#[test]
fn a_sole_holder_returns_to_a_majority_whose_other_nodes_missed_its_writes() {
    let kinds = BTreeMap::from([(Kill, 1), (Partition, 1)]);
    for (count, seed) in (3..=7).flat_map(|count| (0..6).map(move |seed| (count, seed))) {
        let (mut schedule, scenes) = drawn(
            seed,
            &[Scenario::SoleHolder],
            &kinds,
            &Fake::new(count).nodes(),
            TIMING,
        );
        schedule
            .faults
            .retain(|fault| fault.id < scenes[1].first_fault);
        let is_cut = |fault: &&crate::schedule::Planned| fault.action.kind() == Partition;
        let faults = Vec::from_iter(schedule.faults.iter().skip_while(|fault| !is_cut(fault)));
        let parts = faults.chunk_by(|one, next| is_cut(one) == is_cut(next));
        let minority = (count - 1) / 2;
        assert!(
            parts
                .map(<[_]>::len)
                .eq([minority, count - 2 * minority, minority])
        );
        assert_eq!(
            BTreeSet::from_iter(faults.iter().map(|fault| &fault.order[0])).len(),
            count
        );
    }
}

#[test]
fn to_drop_the_trailing_log_every_other_node_restarts_before_the_laggard_returns() {
    let (kinds, nodes) = (BTreeMap::from([(Kill, 1)]), Fake::new(5).nodes());
    let draw = Draw::new(1, &kinds, &nodes, 1, Rhythm::default());
    let scenarios = BTreeSet::from([Scenario::CrashAfterSnapshot]);
    let mut staging = Staging::new(&scenarios, TIMING, false);
    (staging.trailing_writes, staging.restart_drops_trailing) = (Some(5_000), true);
    let (schedule, _) = Schedule::draw_scenarios(&draw, &staging).unwrap();
    let killed = schedule.faults[..5].iter().map(|fault| &*fault.order[0]);
    let all = [
        "leader@1",
        "follower1@1",
        "follower2@1",
        "follower3@1",
        "follower4@1",
    ];
    assert_eq!(BTreeSet::from_iter(killed), all.into());
    assert_eq!(
        walk(&schedule, Kind::ALL)[5..10],
        [1, 2, 3, 4, 0].map(Next::Heal)
    );
}

#[test]
fn rounds_never_join_all_nodes_and_leave_a_leaderless_majority_to_the_liveness_check() {
    for count in 3..=6 {
        let (mut schedule, scenes) = drawn(
            count as u64,
            &[Scenario::Rounds],
            &all_kinds(),
            &Fake::new(count).nodes(),
            TIMING,
        );
        schedule
            .faults
            .retain(|fault| fault.id < scenes[1].first_fault);
        // The walk's follow-up begins after the rounds have ended.
        let last = schedule
            .faults
            .iter()
            .rposition(|fault| fault.action.kind() == CutAfter);
        schedule.faults.truncate(last.unwrap() + 1);
        let (mut agenda, mut in_force) = (Agenda::new(&schedule, Kind::ALL), BTreeMap::new());
        let (mut joins, mut since_ms, mut undisturbed_ms) = (0, 0, 0);
        for now_ms in (0..600_000).step_by(20) {
            let Some(index) = agenda.next(now_ms, &Observed::default()).fault() else {
                continue;
            };
            if in_force.values().eq([&Partition]) {
                undisturbed_ms = undisturbed_ms.max(now_ms - since_ms);
            }
            let kind = schedule.faults[index].action.kind();
            if in_force.remove(&index).is_none() {
                in_force.insert(index, kind);
            }
            joins +=
                u64::from(kind == Partition && in_force.values().all(|kind| *kind != Partition));
            since_ms = now_ms;
        }
        assert_eq!(joins, 1);
        assert!(undisturbed_ms > 2 * crate::liveness::limit_ms(TIMING.election_ms, count));
    }
}
