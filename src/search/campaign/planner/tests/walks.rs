//! What walks draw.

use std::collections::BTreeMap;

use checkers::Verdict;
use faults::Role;
use faults::scenario::Load;
use faults::schedule::{Condition, Planned};
use serde_json::Value as Json;

use super::*;

/// Returns the option for a system on which every fault can be drawn. Its election timeout is 1 s.
fn full_system(folder: &tempfile::TempDir) -> String {
    let etcd = include_str!("../../../../../systems/etcd.toml");
    let (fixed, _) = etcd.split_once("[liveness]").unwrap();
    let failpoints = "[failpoints]\nlibrary = 'fail-rs'\npoints = ['a']\n";
    let file = folder.path().join("full.toml");
    let text =
        fixed
            .replace("pass_option", "# pass_option")
            .replacen("{node.ip}", "{node.host}", 1);
    std::fs::write(&file, text + failpoints).unwrap();
    format!("--system {}", file.display())
}

/// Returns the node that a fault prefers, or `None` if it hits all.
fn victim<'a>(fault: &'a Planned, parameters: &Json) -> Option<&'a str> {
    match parameters["target"].as_str() {
        Some("all") => None,
        Some("one") | None => Some(&fault.order[0]),
        Some(_) => Some(""),
    }
}

/// The quicker tests of `faults::scenario::walk` check the types and steps of single walks.
#[test]
#[ignore = "slow"]
fn ten_thousand_plans_have_nearly_every_type_pair_and_each_target_size_and_end_of_a_range() {
    let folder = tempfile::tempdir().unwrap();
    let options = format!("{} --scenarios walk", full_system(&folder));
    let (mut planner, mut pairs) = (planner(&options).unwrap(), BTreeSet::new());
    planner.lessons.exercised.extend(Kind::ALL);
    let (mut seen, mut ranges) = (BTreeSet::new(), BTreeMap::new());
    for seed in 0..10_000 {
        let plan = planner.next(seed, u64::MAX).unwrap().plan;
        seen.insert(format!("{} nodes", plan.system.nodes.len()));
        seen.insert(format!("{:?} {}", plan.disk, plan.disk_faults));
        seen.insert(plan.workload.name.clone());
        seen.insert(
            plan.faults
                .scenarios
                .as_ref()
                .unwrap()
                .load
                .unwrap()
                .to_string(),
        );
        let mut hit = BTreeSet::new();
        for fault in &plan.schedule.faults {
            if plan
                .scenes()
                .iter()
                .any(|scene| scene.first_fault == fault.id)
            {
                hit.clear();
            }
            let (kind, parameters) = (
                fault.action.kind(),
                serde_json::to_value(&fault.action).unwrap(),
            );
            let own = victim(fault, &parameters);
            if hit.insert((kind, own)) {
                let meets = |other: Option<&str>| {
                    own.zip(other)
                        .is_none_or(|(own, other)| own == other && !own.is_empty())
                };
                let earlier = hit.iter().filter(|(_, other)| meets(*other));
                pairs.extend(earlier.map(|(other, _)| (kind.min(*other), kind.max(*other))));
            }
            seen.extend(parameters["target"].as_str().map(String::from));
            for (name, is_there) in [
                ("idle", fault.operations == Some(0)),
                (
                    "ends at an event",
                    (fault.until.iter()).any(|it| matches!(it.unlimited(), Condition::Either(..))),
                ),
                ("first start", fault.first_start),
                ("one link", parameters["links"].is_array()),
                ("failed read", parameters["operation"] == "read"),
            ] {
                seen.extend(is_there.then(|| name.to_owned()));
            }
            for field in ["mean_ms", "added_ms"] {
                if let Some(number) = parameters[field].as_u64() {
                    let (least, most) = ranges.entry((kind, field)).or_insert((number, number));
                    (*least, *most) = (number.min(*least), number.max(*most));
                }
            }
            seen.extend(fault.after.iter().map(|wait| {
                format!("{:?}", wait.unlimited())
                    .split('(')
                    .next()
                    .unwrap()
                    .to_owned()
            }));
        }
    }
    let drawn = Vec::from_iter(
        Kind::ALL
            .iter()
            .filter(|kind| kind.why_left_out().is_none()),
    );
    let all = drawn
        .iter()
        .flat_map(|one| drawn.iter().map(move |other| (**one, **other)));
    let missing = Vec::from_iter(all.filter(|pair| pair.0 < pair.1 && !pairs.contains(pair)));
    // Two rare types of two rare tracks hit one node about once in so many plans.
    assert!(drawn.len() == 36 && missing.len() <= 12, "{missing:?}");
    assert!(
        pairs
            .iter()
            .all(|(one, other)| drawn.contains(&one) && drawn.contains(&other))
    );
    let words = "1 nodes,3 nodes,4 nodes,5 nodes,Ext4 true,register,kv,set,idle,ends at an event,first start,one link,\
                 failed read,Time,Progress,Served,Writes,Logs,Fired,Joining";
    let loads = Load::ALL
        .iter()
        .filter(|load| !matches!(load, Load::Dense | Load::Snapshots))
        .map(|load| load.name());
    for word in (words.split(',').chain(loads)).chain(Role::ALL.iter().map(|role| role.name())) {
        assert!(seen.contains(word), "{word}");
    }
    for (field, low_ms, high_ms) in [
        ((Kind::Delay, "mean_ms"), 10, 9_900),
        ((Kind::SlowFsync, "added_ms"), 40, 3_900),
    ] {
        let (least, most) = ranges[&field];
        assert!(
            least <= low_ms && most >= high_ms,
            "{field:?}: {least} to {most}"
        );
    }
}

#[test]
fn the_manual_says_why_each_type_is_left_out() {
    let page = include_str!("../../../../../docs/scenarios.md");
    for (kind, why) in Kind::ALL
        .iter()
        .filter_map(|kind| Some((kind, kind.why_left_out()?)))
    {
        assert!(
            page.lines()
                .any(|row| row.contains(&format!("`{kind}`")) && row.contains(why)),
            "{kind}"
        );
    }
}

#[test]
fn walks_get_most_of_the_time() {
    let made = plans("--nodes 3 --rate 100", 200);
    let time_ms = |is_walk: bool| -> u64 {
        let own = made
            .iter()
            .filter(|plan| (plan.scenes()[0].scenario == Scenario::Walk) == is_walk);
        own.map(|plan| plan.duration_ms).sum()
    };
    let percent = 100 * time_ms(true) / (time_ms(true) + time_ms(false));
    // The share of crash images goes to the others until those are due.
    assert!((58..=72).contains(&percent), "{percent}");
}

fn unasked(options: &str) -> Vec<String> {
    let mut planner = planner(&format!("--scenarios walk {options}")).unwrap();
    planner.lessons.exercised.insert(Kind::Kill);
    let drawn = (0..40).filter_map(|seed| match planner.next(seed, u64::MAX).unwrap().purpose {
        Purpose::Trying(unasked) => Some(unasked.to_string()),
        _ => None,
    });
    Vec::from_iter(BTreeSet::from_iter(drawn))
}

#[test]
fn what_the_user_has_set_or_excluded_is_not_drawn() {
    let folder = tempfile::tempdir().unwrap();
    let excluding = changed_system(
        &folder,
        "[vary]\n",
        "[walk]\nexclude = ['nodes', 'workload']\n[vary]\n",
    );
    let other_folder = tempfile::tempdir().unwrap();
    let open = undeclared(&other_folder);
    for (options, expected) in [
        ("--workload kv", &["--nodes 1"][..]),
        (
            &format!("{open} --reads 20 --nodes 3"),
            &["--disk strict", "--workload kv"],
        ),
        (&format!("{open} --workload kv --nodes 3 --disk ext4"), &[]),
        ("--reads 20 --nodes 3", &["--workload kv"]),
        ("--faults kill,power-loss", &[]),
        (&excluding, &[]),
    ] {
        assert_eq!(unasked(options), expected, "{options}");
    }
}

#[test]
fn an_excluded_type_rules_out_the_new_ones_like_it() {
    let folder = tempfile::tempdir().unwrap();
    for (excluded, gone, kept) in [
        ("io-error", Kind::DiskFull, Kind::Reboot),
        ("kill", Kind::Reboot, Kind::Corrupt),
        ("kill", Kind::MemoryLimit, Kind::ClockStrobe),
    ] {
        let table = format!("[faults.exclude]\n{excluded} = 'why'\n[vary]\n");
        let kinds = planner(&changed_system(&folder, "[vary]\n", &table))
            .unwrap()
            .space
            .base
            .faults
            .kinds;
        assert!(
            !kinds.contains_key(&gone) && kinds.contains_key(&kept),
            "{excluded}"
        );
    }
    let explored = planner("--profile explore")
        .unwrap()
        .space
        .base
        .faults
        .kinds;
    assert!(!explored.contains_key(&Kind::DiskFull));
}

#[test]
fn a_size_is_dropped_only_if_it_has_never_worked() {
    for (results, is_kept) in [(&[false][..], false), (&[true, false], true)] {
        let mut planner = planner("--scenarios walk").unwrap();
        planner.lessons.exercised.insert(Kind::Kill);
        let run = RunSummary {
            verdict: Verdict::Unknown,
            ..RunSummary::default()
        };
        for has_worked in results {
            assert_eq!(
                planner
                    .space
                    .unasked
                    .learn(&Unasked::Nodes(1), &run, *has_worked)
                    .is_none(),
                is_kept
            );
        }
        let mut sizes = (0..40).map(|seed| {
            planner
                .next(seed, u64::MAX)
                .unwrap()
                .plan
                .system
                .nodes
                .len()
        });
        assert_eq!(sizes.any(|nodes| nodes == 1), is_kept);
        assert_eq!(planner.remarks().concat().contains("--nodes 1"), !is_kept);
    }
}

#[test]
fn a_system_without_elections_or_peers_gets_walks() {
    for options in ["--system postgresql", "--nodes 1"] {
        let made = plans(options, 10);
        assert!(
            made.iter().all(|plan| plan.has_scene(Scenario::Walk)),
            "{options}"
        );
    }
}

#[test]
fn the_measured_cost_of_a_start_sets_how_many_restarts_a_run_gets() {
    // The definition does not say how long a start takes.
    let drawn = |scenario: &str, cost_ms| {
        let options = format!("--system etcd --nodes 3 --scenarios {scenario}");
        let mut planner = planner(&options).unwrap();
        planner.learn(
            &RunSummary {
                start_processor_ms: Some(cost_ms),
                ..RunSummary::default()
            },
            None,
        );
        Vec::from_iter((0..100).map(|seed| planner.next(seed, u64::MAX).unwrap().plan))
    };
    let restart_percent = |plans: &[Plan]| {
        let faults = plans.iter().flat_map(|plan| &plan.schedule.faults);
        let restarts = (faults.clone()).filter(|fault| fault.action.kind().ends_nodes());
        100 * restarts.count() / faults.count()
    };
    let (cheap, costly) = (drawn("walk", 20), drawn("walk", 3_000));
    let (often, seldom) = (restart_percent(&cheap), restart_percent(&costly));
    assert!(4 * seldom < 3 * often, "{seldom} {often}");
    assert!(cheap.iter().all(|plan| plan.duration_ms <= 60_000));
    assert!(costly.iter().all(|plan| plan.duration_ms == 60_000));

    let storms_max = |cost_ms| {
        let plans = drawn("kill-storm", cost_ms);
        plans.iter().map(|plan| plan.scenes().len()).max()
    };
    assert!(storms_max(20) > Some(1));
    assert_eq!(storms_max(3_000), Some(1));
}
