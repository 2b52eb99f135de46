mod images;
mod kinds;
mod opening;
mod strategies;
mod variation;
mod walks;

use faults::Profile;
use faults::scenario::State;

use super::staging::crashes_a_node;
use super::*;
use crate::plan::{self, scenarios};

const RAFT_KV: &str = include_str!("../../../../systems/raft-kv.toml");

fn planner(options: &str) -> Result<Planner, PlanError> {
    let words: Vec<&str> = options.split_whitespace().collect();
    let typed = plan::parse_options(&words).expect("options").plan;
    Ok(Planner::or_fixed(&typed, None, 7, false)?.1.unwrap())
}

/// The plans of a campaign in which every scenario is played and every fault takes effect.
fn plans(options: &str, count: u64) -> Vec<Plan> {
    let mut planner = planner(options).expect(options);
    let run = |seed| {
        let plan = planner.next(seed, u64::MAX).expect(options).plan;
        if planner.space.is_untimed() {
            planner.space.set_timing(None);
        }
        planner.lessons.exercised.extend(kinds(&plan));
        plan
    };
    (0..count).map(run).collect()
}

fn kinds(plan: &Plan) -> BTreeSet<Kind> {
    plan.schedule
        .faults
        .iter()
        .map(|fault| fault.action.kind())
        .collect()
}

fn values<T: Ord>(plans: &[Plan], of: impl Fn(&Plan) -> T) -> Vec<T> {
    Vec::from_iter(plans.iter().map(of).collect::<BTreeSet<T>>())
}

#[test]
#[ignore = "slow, in CI"]
fn every_system_workload_and_profile_makes_plans() {
    let systems = ["etcd", "redis", "zookeeper", "postgresql", "mariadb"]
        .map(|name| format!("--system {name}"));
    let profiles = Profile::ALL.iter().map(|name| format!("--profile {name}"));
    let others = [
        "--workload bank",
        "--workload list-append",
        "--nodes 1",
        "--nodes 2",
        "--plain",
        "--faults none",
        "--faults kill,upgrade",
        "--fault-interval 1s",
        "--disk-faults",
        "--docker image",
        "--scenarios rival-changes",
    ];
    for options in systems
        .into_iter()
        .chain(profiles)
        .chain(others.map(str::to_owned))
    {
        for plan in plans(&options, 20) {
            assert_eq!(
                plan.schedule.faults.is_empty(),
                options == "--faults none",
                "{options}"
            );
        }
    }
}

#[test]
fn a_failed_timing_measurement_leaves_only_walks() {
    let mut planner = planner("--system zookeeper").expect("planner");
    let measuring = planner.next(1, u64::MAX).expect("a plan").plan;
    let scenes = measuring.scenes().iter().map(|it| it.scenario);
    assert_eq!(Vec::from_iter(scenes), [Scenario::Failover]);
    assert_eq!(Plan::parse(&measuring.to_toml()), Ok(measuring));
    planner.space.set_timing(None);
    assert!((1..9).all(|seed| {
        planner
            .next(seed, u64::MAX)
            .unwrap()
            .plan
            .has_scene(Scenario::Walk)
    }));
    assert!(planner.remarks()[0].contains("no failover was seen"));
}

#[test]
fn scenarios_that_cannot_be_played_are_refused() {
    for (options, expected) in [
        ("--scenarios figure8", "did you mean figure-8"),
        (
            "--scenarios figure-8 --faults kill",
            "needs partition, delay, rate-limit",
        ),
        ("--scenarios rival-changes --nodes 3", "4 to 5 nodes"),
        ("--scenarios all --system mariadb", "never elects"),
        ("--scenarios all --system postgresql", "never elects"),
        ("--scenarios all --fault-interval 1s", "fixed times"),
        ("--election-timeout 1ms", "expected 10ms to"),
        (
            "--workload set --reads 10",
            "--reads is for register and kv",
        ),
        ("--value-bytes 10", "--value-bytes is for kv"),
        (
            "--large-values 1MiB --workload set",
            "needs the workload register or kv",
        ),
    ] {
        let error = planner(options).expect_err(options).to_string();
        assert!(error.contains(expected), "{options}: {error}");
    }
}

/// Returns the option for raft-kv's definition with a text replaced.
fn changed_system(folder: &tempfile::TempDir, from: &str, to: &str) -> String {
    let file = folder.path().join("mine.toml");
    assert!(RAFT_KV.contains(from), "{from}");
    std::fs::write(&file, RAFT_KV.replacen(from, to, 1)).expect("a file");
    format!("--system {}", file.display())
}

/// Returns the option for a raft-kv that does not say which disks it must survive.
fn undeclared(folder: &tempfile::TempDir) -> String {
    changed_system(folder, "disk = \"strict\"\n", "")
}

#[test]
fn scenarios_are_played_if_any_size_has_room_for_them() {
    let folder = tempfile::tempdir().expect("a folder");
    let system = changed_system(&folder, "\nnodes = 5\n", "\nnodes = 2\n");
    assert_ne!(plans(&system, 1)[0].scenes(), []);
    let two = planner(&format!("{system} --nodes 2")).expect("planner");
    assert!(two.remarks()[0].contains("hint: --nodes 3"));
}

#[test]
fn a_scenario_waits_long_for_a_majority_only_if_liveness_is_judged() {
    let longest_ms = |more: &str| {
        let plan = plans(&format!("--scenarios failover --faults kill {more}"), 1).remove(0);
        plan.schedule.faults.iter().map(|it| it.for_ms).max()
    };
    assert!(longest_ms("--liveness-limit none") < longest_ms(""));
}

#[test]
fn a_single_node_has_its_scenario_if_that_is_named_or_larger_clusters_have_theirs() {
    for (options, expected) in [
        ("", true),
        ("--nodes 1 --scenarios early-answers", true),
        ("--nodes 1 --faults kill", false),
    ] {
        let made = plans(&format!("--system etcd {options}"), 6);
        let single = made
            .iter()
            .find(|plan| plan.system.nodes.len() == 1)
            .unwrap();
        assert_eq!(!single.scenes().is_empty(), expected, "{options}");
    }
}

#[test]
fn power_losses_on_disks_that_forgive_a_missing_directory_sync_are_pointed_out() {
    for (options, exercised, has_remark) in [
        ("", "power-loss", true),
        ("", "kill", false),
        ("--disk strict", "power-loss", false),
        ("--disk ordered", "power-loss", false),
        ("--profile disk", "power-loss", false),
    ] {
        let folder = tempfile::tempdir().unwrap();
        let mut planner = planner(&format!("{} {options}", undeclared(&folder))).unwrap();
        for seed in 0..20 {
            planner.next(seed, u64::MAX).unwrap();
        }
        planner.learn(
            &RunSummary {
                exercised: vec![exercised.to_owned()],
                ..RunSummary::default()
            },
            None,
        );
        let remarks = planner.remarks().concat();
        assert_eq!(remarks.contains("--disk strict"), has_remark, "{options}");
    }
}

#[test]
fn power_losses_are_drawn_wherever_the_nodes_run_unless_they_are_excluded() {
    let cuts_power = |fault: &faults::schedule::Planned| match &fault.action {
        faults::kinds::Action::CrashPoint(point) => point.crash != faults::kinds::CrashKind::Kill,
        action => action.kind() == Kind::PowerLoss,
    };
    for (options, expected) in [
        ("--plain", true),
        ("--docker image", true),
        ("--hosts a,b,c", true),
        ("--exclude power-loss", false),
    ] {
        let made = plans(options, 20);
        let mut faults = made.iter().flat_map(|plan| &plan.schedule.faults);
        assert_eq!(faults.any(cuts_power), expected, "{options}");
    }
    let refusal = planner("--faults kill --exclude kill").unwrap_err();
    assert!(refusal.to_string().contains("--exclude names it"));
}
