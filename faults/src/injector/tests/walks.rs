//! Checks that the cluster is fully healed after random sequences of faults.

use proptest::prelude::*;

use super::network::packet_faults;
use super::*;
use crate::kinds::{CrashPoint, DnsFailure, PowerLoss, Undo};
use crate::target::Link;

/// One step of a random walk.
#[derive(Debug, Clone)]
enum Move {
    BeginAndInject(Action, Vec<usize>, Option<usize>),
    BeginOnly(Action),
    Heal(usize),
    HealTwice(usize),
    Beat(usize),
    Exhaust(usize),
    FailAfter(usize),
    StopFailing,
}

fn any_action() -> impl Strategy<Value = Action> {
    let role = proptest::sample::select(Role::ALL);
    let shape = proptest::sample::select(Shape::ALL);
    prop_oneof![
        1 => role.clone()
            .prop_map(|target| Action::Kill(Kill { target })),
        1 => role.clone()
            .prop_map(|target| Action::Pause(Pause { target })),
        1 => role.clone().prop_map(|target| {
            Action::PowerLoss(PowerLoss {
                target,
                ..PowerLoss::default()
            })
        }),
        1 => role.clone().prop_map(|target| {
            Action::CrashPoint(CrashPoint {
                target,
                ..CrashPoint::default()
            })
        }),
        1 => role.clone()
            .prop_map(|target| Action::DnsFailure(DnsFailure { target, reset: true })),
        3 => role.prop_flat_map(processes::any_action),
        1 => shape.prop_map(|shape| Action::Partition(Partition {
            shape,
            ..Partition::default()
        })),
        1 => proptest::sample::select(packet_faults().to_vec()),
        2 => proptest::sample::select(versions::faults()),
    ]
}

fn any_move(nodes: usize) -> impl Strategy<Value = Move> {
    let order = Just((0..nodes).collect::<Vec<_>>()).prop_shuffle();
    let leader = proptest::option::of(0..nodes);
    prop_oneof![
        6 => (any_action(), order, leader).prop_map(|(action, order, leader)| {
            Move::BeginAndInject(action, order, leader)
        }),
        1 => any_action().prop_map(Move::BeginOnly),
        4 => (0..40_usize).prop_map(Move::Heal),
        1 => (0..40_usize).prop_map(Move::HealTwice),
        2 => (0..40_usize).prop_map(Move::Beat),
        1 => (0..nodes).prop_map(Move::Exhaust),
        1 => (0..6_usize).prop_map(Move::FailAfter),
        2 => Just(Move::StopFailing),
    ]
}

fn any_walk() -> impl Strategy<Value = (usize, Vec<Move>)> {
    (1..6_usize).prop_flat_map(|nodes| {
        (
            Just(nodes),
            proptest::collection::vec(any_move(nodes), 0..40),
        )
    })
}

/// Returns the links that the ledger's open undos name.
fn links_of_open(cluster: &Fake) -> Vec<Link> {
    let mut links: Vec<_> = cluster
        .log
        .open_undos()
        .iter()
        .filter_map(|(_, undo)| match undo {
            Undo::Rejoin(links) | Undo::Clear(links) => Some(links.clone()),
            _ => None,
        })
        .flatten()
        .collect();
    links.sort();
    links.dedup();
    links
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(400))]

    /// Despite overlaps and failures, the ledger's text always lists the open faults. Once calls
    /// succeed again, one `heal_all` restores the cluster.
    #[test]
    fn heal_all_restores_the_cluster((nodes, walk) in any_walk()) {
        let cluster = Fake::new(nodes);
        let names = cluster.nodes();
        let mut injector = injector(&cluster);
        for (id, step) in (0..).zip(walk) {
            match step {
                Move::BeginAndInject(action, order, leader) => {
                    let order = order.iter().map(|&i| names[i].clone()).collect();
                    let planned = Planned { action, order, ..planned(id, KILL_ONE, &cluster) };
                    injector.begin(&planned, leader.map(|leader| &*names[leader]));
                    prop_assert!(injector.inject(id, &cluster).is_some());
                }
                Move::BeginOnly(action) => {
                    injector.begin(&planned(id, action, &cluster), None);
                }
                Move::Heal(id) => drop(injector.heal(id as u64, &cluster)),
                Move::HealTwice(id) => {
                    injector.heal(id as u64, &cluster);
                    injector.heal(id as u64, &cluster);
                }
                Move::Beat(id) => drop(injector.beat_while(id as u64, &cluster, &mut |_| std::time::Duration::MAX)),
                Move::Exhaust(node) => {
                    for resource in RESOURCES {
                        cluster.exhaust(&names[node], resource);
                    }
                }
                Move::FailAfter(calls) => cluster.fail_after(Some(calls)),
                Move::StopFailing => cluster.fail_after(None),
            }
            let written = cluster.log.open_undos().into_iter().map(|(id, _)| id);
            let open = injector.healing_order();
            prop_assert_eq!(std::collections::BTreeSet::from_iter(written), open.into_iter().collect());
        }
        cluster.fail_after(None);
        for fault in injector.heal_all(&cluster) {
            prop_assert_eq!(fault.phase, Heal);
        }
        prop_assert!(cluster.is_healthy(), "{:?}", cluster);
        // Every upgrade is finished, and no rollback is active.
        let versions = cluster.running_versions();
        prop_assert!(versions.split(' ').all(|one| versions.starts_with(one)), "{}", versions);
        prop_assert!(cluster.log.open_undos().is_empty());
    }

    /// While no call fails, the links cut are those of the partitions in force, and a node is
    /// stopped or dead only while a fault that names it is open.
    #[test]
    fn only_open_faults_affect_the_cluster((nodes, walk) in any_walk()) {
        let cluster = Fake::new(nodes);
        let mut injector = injector(&cluster);
        for (id, step) in (0..).zip(walk) {
            match step {
                Move::BeginAndInject(action, ..) => {
                    drop(begin_and_inject(&mut injector, id, action, &cluster));
                }
                Move::Heal(id) | Move::HealTwice(id) => drop(injector.heal(id as u64, &cluster)),
                Move::Beat(id) => drop(injector.beat_while(id as u64, &cluster, &mut |_| std::time::Duration::MAX)),
                _ => {}
            }
            prop_assert_eq!(cluster.cuts(), links_of_open(&cluster));
            for node in cluster.nodes() {
                let named = |wanted: &[Kind]| injector
                    .active()
                    .any(|(_, kind, targets)| wanted.contains(&kind) && targets.contains(&node));
                let state = cluster.state_of(&node);
                let is_down = named(&[Kind::Kill, Kind::Restart, Kind::Reboot, Kind::PowerLoss]);
                prop_assert!(state == NodeState::Dead || !is_down);
                let may_be_down = is_down || named(&[Kind::CrashLoop, Kind::KillAtStart]);
                prop_assert!(state != NodeState::Dead || may_be_down);
                prop_assert!(state != NodeState::Stopped || named(&[Kind::Pause]));
                let is_slow = cluster.limit_of(&node, Resource::CpuPercent).is_some();
                prop_assert_eq!(is_slow, named(&[Kind::CpuQuota, Kind::SlowStart]));
                for (resource, kind) in [
                    (Resource::SpareFiles, Kind::FdLimit),
                    (Resource::SpareMemoryKib, Kind::MemoryLimit),
                ] {
                    prop_assert!(cluster.limit_of(&node, resource).is_none() || named(&[kind]));
                }
            }
        }
    }
}
