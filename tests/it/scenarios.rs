//! What scenarios rest on: the operations of each side, reads between them, and promised progress.

use std::fs;
use std::path::Path;

use histories::{History, Outcome};

use crate::support::{Output, cluster_lock, has_namespaces, only_run, run_in, store, text};

fn run(store: &Path, options: &str, schedule: &str) -> Output {
    let file = store.join("schedule.toml");
    let mut args = Vec::from_iter(options.split(' '));
    if !schedule.is_empty() {
        fs::write(&file, format!("[[schedule]]\n{schedule}")).unwrap();
        args.extend(["--schedule", text(&file)]);
    }
    run_in(store, &args)
}

fn history(store: &Path) -> History {
    histories::read_file(&only_run(store).join("history.jsonl"), None).unwrap()
}

#[test]
#[ignore = "slow, in CI"]
fn an_isolated_leader_gets_only_reads_and_has_no_update_pending() {
    if !has_namespaces() {
        return;
    }
    let (_lock, store) = (cluster_lock(), store());
    let schedule = "after = '20 ok writes'\nfault = 'partition'\nshape = 'leader-alone'\ntargets_get = 'reads'\nfor = '4s'";
    run(
        store.path(),
        "--nodes 3 --time 6s --rate 100 --clients 10",
        schedule,
    )
    .expect(0);
    let history = history(store.path());
    let fault = &history.faults()[0];
    let (from_ns, to_ns) = (fault.inject.unwrap().time_ns, fault.heal.unwrap().time_ns);
    let (mut reads_at_target, mut updates_elsewhere) = (0, 0);
    for operation in history.operations().iter() {
        if operation.invoked.time_ns > to_ns
            || operation.ended.is_some_and(|end| end.time_ns < from_ns)
        {
            continue;
        }
        let is_at_target = operation
            .path
            .iter()
            .chain(&operation.node)
            .any(|node| fault.targets.contains(node));
        if &*operation.f == "read" {
            reads_at_target += u64::from(is_at_target);
        } else {
            assert!(!is_at_target, "{operation:?}");
            updates_elsewhere += u64::from(operation.outcome == Outcome::Ok);
        }
    }
    assert!(reads_at_target > 0 && updates_elsewhere > 0);
}

#[test]
fn operations_that_cannot_be_steered_are_refused() {
    for (options, fault, expected) in [
        ("--nodes 3", "'kill'", "two separate sides"),
        (
            "--nodes 3",
            "'partition'\nshape = 'bridge'",
            "two separate sides",
        ),
        ("--system redis", "'partition'", "cannot choose the node"),
        (
            "--system etcd --workload watch",
            "'partition'",
            "cannot choose the node",
        ),
    ] {
        let schedule = format!("at = '1s'\nfor = '1s'\ntargets_get = 'reads'\nfault = {fault}");
        run(store().path(), options, &schedule)
            .expect(2)
            .says(&["schedule[0].targets_get", expected]);
    }
}

#[test]
#[ignore = "slow, in CI"]
fn sole_holders_keep_their_writes_and_retired_keys_are_read_between_scenarios() {
    if !has_namespaces() {
        return;
    }
    let (_lock, store) = (cluster_lock(), store());
    let options = "--nodes 3 --scenarios sole-holder --faults kill,partition --time 5s --rate 50 --keys 2 --ops-per-key 8 --seed 1";
    let output = run(store.path(), options, "")
        .expect(0)
        .says(&["scenarios reached their state"]);
    let history = history(store.path());
    let faults = history.faults();
    let is_none_reached = output
        .stdout
        .lines()
        .any(|line| line.trim().starts_with("0 of "));
    assert!(!is_none_reached, "{output}");
    let last_fault_ns = faults.last().unwrap().inject.unwrap().time_ns;
    let operations = history.operations();
    let of_first_key = operations.iter().filter(|operation| {
        operation.key == Some("k0-0".into()) && operation.invoked.time_ns < last_fault_ns
    });
    assert!(of_first_key.count() > 8);
}

#[cfg(target_arch = "x86_64")]
fn promising_check_quorum(store: &Path) -> std::path::PathBuf {
    let file = store.join("promising.toml");
    let promise = "\n[liveness]\npre_vote_and_check_quorum = true\n";
    let definition = [include_str!("../../systems/raft-kv.toml"), promise].concat();
    fs::write(&file, definition).unwrap();
    file
}

/// The scenario's own wait for a write ends after about 21 s.
#[test]
#[cfg(target_arch = "x86_64")]
#[ignore = "slow, in CI"]
fn a_scenario_waits_for_a_stuck_majority_until_a_long_liveness_limit_has_passed() {
    if !has_namespaces() {
        return;
    }
    let (_lock, store) = (cluster_lock(), store());
    let scenario = store.path().join("deaf-leader.toml");
    let faults = "[[schedule]]\nat = '300ms'\nfault = 'partition'\nshape = 'leader-alone'
        direction = 'in'\nuntil = 'fault 2 began'\nfor = '100s'
        [[schedule]]\nafter = ['fault 1 began', '1s', '1 ok writes']\nfault = 'pause'\nfor = '10ms'";
    fs::write(&scenario, faults).unwrap();
    let options = format!(
        "--system {} --scenarios {} --nodes 3 --deterministic --seed 1 --time 1s --rate 10 --timeout 500ms --liveness-limit 24s --system-option transport=udp --bug stale-read",
        text(&promising_check_quorum(store.path())),
        text(&scenario)
    );
    run(store.path(), &options, "")
        .expect(1)
        .says(&["connected under a partial partition", "(limit 24.0 s)"]);
}

/// In real time, a stall of the machine would start an election, and so end the outage.
#[test]
#[cfg(target_arch = "x86_64")]
#[ignore = "slow, in CI"]
fn a_promise_of_check_quorum_is_held_against_a_leader_that_hears_nothing() {
    if !has_namespaces() {
        return;
    }
    let _lock = cluster_lock();
    let schedule = "after = '20 ok writes'\nfault = 'partition'\nshape = 'leader-alone'\ndirection = 'in'\nfor = '11s'";
    // This bug also switches check-quorum off.
    for (bug, code) in [(" --bug stale-read", 1), ("", 0)] {
        let store = store();
        let file = promising_check_quorum(store.path());
        let options = format!(
            "--system {} --nodes 3 --deterministic --seed 1 --time 13s --rate 30 --timeout 500ms --liveness-limit 6s --system-option transport=udp{bug}",
            text(&file)
        );
        let output = run(store.path(), &options, schedule).expect(code);
        if code == 1 {
            output.says(&[
                "connected under a partial partition",
                "promises pre-vote and check-quorum",
            ]);
        }
    }
}

#[test]
#[ignore = "slow, in CI"]
fn a_cut_after_packets_strands_exactly_the_operations_of_its_step() {
    if !has_namespaces() {
        return;
    }
    let (_lock, store) = (cluster_lock(), store());
    // The first fault lets the operations in flight end.
    let schedule =
        "after = '20 ok writes'\nfault = 'delay'\ntarget = 'all'\nmean_ms = 1\njitter_ms = 0
        operations = 0\nuntil = 'fault 2 ended'\nfor = '4s'
        [[schedule]]\nafter = ['fault 1 began', '1s']\nfault = 'cut-after'\ntarget = 'leader'
        direction = 'out'\npackets = 2\noperations = 3\nfor = '1s'";
    run(
        store.path(),
        "--nodes 3 --time 5s --rate 100 --timeout 500ms",
        schedule,
    )
    .expect(0);
    let history = history(store.path());
    let cut = &history.faults()[1];
    assert_eq!(cut.effective, Some(true));
    assert_eq!(cut.heal_evidence.get("delivered_packets"), Some(&4.into()));
    let (during, operations) = (
        cut.begin.unwrap().index..cut.heal.unwrap().index,
        history.operations(),
    );
    let made = operations
        .iter()
        .filter(|operation| during.contains(&operation.invoked.index));
    let nodes = Vec::from_iter(made.filter_map(|operation| operation.node));
    assert_eq!(nodes, vec![cut.targets[0].clone(); 3]);
}

#[test]
#[ignore = "slow, in CI"]
fn rounds_depose_leader_after_leader_and_end_at_a_majority_that_is_stuck() {
    if !has_namespaces() {
        return;
    }
    let (_lock, first, second) = (cluster_lock(), store(), store());
    run(
        first.path(),
        "--scenarios rounds --nodes 3 --time 7s --rate 50 --seed 1",
        "",
    )
    .expect(0)
    .says(&["1 of 1 scenarios reached their state"]);
    let cuts = history(first.path()).faults();
    let cuts = cuts.iter().filter(|fault| &*fault.kind == "cut-after");
    let mut leaders = Vec::from_iter(cuts.map(|cut| &cut.targets));
    leaders.dedup();
    assert!(leaders.len() >= 4, "{leaders:?}");

    // No election can end within a millisecond, and neither can an update on the delayed links.
    let plan = fs::read_to_string(only_run(first.path()).join("plan.toml")).unwrap();
    let limit = regex::Regex::new(r"any progress or \d+ms").unwrap();
    let file = second.path().join("hasty.toml");
    fs::write(&file, &*limit.replace_all(&plan, "any progress or 1ms")).unwrap();
    run_in(second.path(), &["--plan", text(&file)])
        .expect(3)
        .says(&["a bare majority neither elected"]);
    assert!(history(second.path()).faults().len() < history(first.path()).faults().len());
}

#[test]
#[ignore = "slow, in CI"]
fn a_campaign_plays_a_file_beside_generated_scenarios_and_counts_both() {
    if !has_namespaces() {
        return;
    }
    let (_lock, store) = (cluster_lock(), store());
    let (scenario, campaign) = (
        store.path().join("mine.toml"),
        store.path().join("night.toml"),
    );
    fs::write(
        scenario,
        include_str!("../../examples/scenarios/double-failover.toml"),
    )
    .unwrap();
    let options = "scenarios = 'generated,mine.toml'\nprofile = 'default'\nnodes = 3\nrate = 100\nruns = 2\nseed = 1";
    fs::write(&campaign, options).unwrap();
    crate::support::whitewater(&["campaign", text(&campaign), "--store", text(store.path())])
        .expect(0)
        .says(&["elections: "]);
    let summary = fs::read_to_string(store.path().join("campaign-1/campaign.json")).unwrap();
    let summary: serde_json::Value = serde_json::from_str(&summary).unwrap();
    let runs = summary["runs"].as_array().unwrap();
    assert!(
        runs.iter()
            .any(|run| run["custom"][0] == "mine" && run["elections"].as_u64() >= Some(2))
    );
    assert!(runs.iter().any(|run| run["scenarios"][0] == "generated"));
}
