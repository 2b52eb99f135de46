//! Problems with real clusters: `explain`, `regress`, statuses over nights, and accepted problems.

use std::fs;

use serde_json::Value;

use crate::support::flawed_store::{DEFINITION, FlawedStore, KILL, KILL_AND_END};
use crate::support::{has_namespaces, only_run, read_json, text};

/// Runs a campaign of one run into the directory `name`. Returns its problems.
fn night(store: &FlawedStore, name: &str, options: &str, flaw: &str, code: i32) -> Vec<Value> {
    let line = format!("campaign --runs 1 --run-time 2s --jobs 3 --store {name} {options}");
    let output = store.test(&line, flaw).expect(code);
    let summary = read_json(&store.campaign_in(name).join("campaign.json"));
    let problems = summary["groups"].as_array().unwrap().clone();
    output.says(&statuses(&problems));
    problems
}

fn statuses(problems: &[Value]) -> Vec<&str> {
    Vec::from_iter(
        problems
            .iter()
            .map(|problem| problem["status"].as_str().unwrap()),
    )
}

/// In `.ci/run`, `the_search_goes_on_beside_the_experiments_whose_plan_later_shows_a_fix` follows a
/// plan from NEW to FIXED, and `crashes::a_crash_is_known_by_its_message_and_its_frame` has KNOWN and
/// QUIET. The unit tests of `explain` and `grouping` have the sentence, and every status.
#[test]
#[ignore = "slow"]
fn a_problem_is_explained_and_then_followed_by_its_plan() {
    if !has_namespaces() {
        return;
    }
    let store = FlawedStore::new(DEFINITION, KILL);
    let first = night(&store, "1", "--time 30m", "crashes-once", 1);
    assert_eq!(statuses(&first), ["NEW"]);
    let sentence = first[0]["explanation"]["sentence"].as_str().unwrap();
    assert!(
        sentence.starts_with("needs a kill of the leader")
            && sentence.contains("a pause of the leader is not enough (0 of"),
        "{sentence}"
    );
    for (earlier, (flaw, code, expected)) in (1..).zip([
        ("crashes-once", 1, &["KNOWN"][..]),
        // Another crash ends the runs of the plan, so they show no fix.
        ("crashes-elsewhere", 1, &["NEW", "QUIET"]),
        ("none", 0, &["FIXED", "QUIET"]),
        ("crashes-once", 1, &["REGRESSED", "QUIET"]),
    ]) {
        let problems = night(
            &store,
            &(earlier + 1).to_string(),
            &format!("--explain 0% --against {earlier}"),
            flaw,
            code,
        );
        assert_eq!(statuses(&problems), expected, "{problems:#?}");
    }
}

#[test]
#[ignore = "slow, in CI"]
fn a_problem_that_had_no_time_for_experiments_is_retested_with_its_whole_plan() {
    if !has_namespaces() {
        return;
    }
    let store = FlawedStore::new(DEFINITION, KILL);
    let first = night(&store, "1", "--time 10m --explain 1%", "crashes-once", 1);
    assert!(first[0]["explanation"].is_null(), "{first:#?}");
    let later = "--time 10m --explain 0% --against 1";
    let second = night(&store, "2", later, "crashes-once", 1);
    assert_eq!(statuses(&second), ["KNOWN"]);
    assert!(second[0]["retest"]["failed"].as_u64() > Some(0));
}

#[test]
#[ignore = "slow"]
fn a_minimal_plan_fails_until_the_bug_is_mended() {
    if !has_namespaces() {
        return;
    }
    let store = FlawedStore::new(DEFINITION, KILL);
    store.test("run --time 2s", "crashes-once").expect(1);
    let run = only_run(&store.0.path().join("runs"));
    let line = format!(
        "explain {} --times 5 --jobs 3 --time 30m --out crash.toml",
        text(&run)
    );
    store.whitewater(&line).expect(0).says(&[
        "A node crashed",
        "without faults",
        "plan: crash.toml",
    ]);
    store
        .whitewater(&format!("check {}/minimal-run", text(&run)))
        .expect(1);
    store
        .whitewater("regress crash.toml")
        .expect(1)
        .says(&["FAILED   crash.toml", "IndexError"]);

    let program = store.0.path().join("store.py");
    fs::write(
        &program,
        fs::read_to_string(&program)
            .unwrap()
            .replace("crashes-once", "mended"),
    )
    .unwrap();
    store
        .whitewater("regress crash.toml --jobs 3")
        .expect(0)
        .says(&["PASSED   crash.toml", "confidence 99"]);
    store
        .whitewater("regress crash.toml --time 1s")
        .expect(3)
        .says(&["UNKNOWN"]);
}

#[test]
#[ignore = "slow, in CI"]
fn accepted_problems_are_counted_and_hide_no_other() {
    if !has_namespaces() {
        return;
    }
    let store = FlawedStore::new(
        DEFINITION,
        "fault = 'kill'\nafter = ['60 ok writes']\nfor = '300ms'",
    );
    let accepted = "accepted = [{ symptom = 'stale-read', reason = 'reads are local' },
        { symptom = 'crash', site = 'IndexError', reason = 'ticket 7' }]";
    fs::write(store.0.path().join("flawed.accepted.toml"), accepted).unwrap();
    let line = "run --time 8s --ops-per-key 20";
    for (flaw, reason) in [
        ("stale-reads", "reads are local"),
        ("crashes-once", "ticket 7"),
    ] {
        let output = store
            .test(&format!("{line} --store {flaw}"), flaw)
            .expect(0)
            .says(&["ACCEPTED", reason]);
        assert!(!output.to_string().contains("VALID"), "{output}");
        let run = only_run(&store.0.path().join(flaw));
        store
            .whitewater(&format!("check {}", text(&run)))
            .expect(0)
            .says(&["ACCEPTED"]);
    }
    let behind = store
        .test(&format!("{line} --json"), "stale-reads-and-loses-all")
        .expect(1)
        .json();
    assert_eq!(behind["diagnosis"]["symptom"]["kind"], "lost-write");
}

#[test]
#[ignore = "slow, in CI"]
fn a_campaign_lists_an_accepted_problem_and_passes() {
    if !has_namespaces() {
        return;
    }
    let store = FlawedStore::new(DEFINITION, KILL_AND_END);
    fs::write(
        store.0.path().join("ours.toml"),
        "accepted = [{ symptom = 'crash', site = 'IndexError', reason = 'ticket 7' }]",
    )
    .unwrap();
    store
        .campaign_says(" --accepted ours.toml", "crashes-once", "accepted")
        .expect(0)
        .says(&["ACCEPTED", "ticket 7"]);
}

#[test]
fn a_mistake_in_the_accepted_problems_is_refused() {
    let store = FlawedStore::new(DEFINITION, KILL);
    for (entry, expected) in [
        ("symptom = 'stale-read'", "reason"),
        ("symptom = 'stale', reason = 'x'", "stale-read"),
        ("symptom = 'crash', reason = 'x'", "`site` is missing"),
        (
            "symptom = 'lost-write', at = 'leader', reason = 'x'",
            "only a stale-read",
        ),
    ] {
        fs::write(
            store.0.path().join("flawed.accepted.toml"),
            format!("accepted = [{{ {entry} }}]"),
        )
        .unwrap();
        store
            .test("run", "none")
            .expect(2)
            .says(&["flawed.accepted.toml", expected]);
    }
}

#[test]
#[ignore = "slow"]
fn a_campaign_gets_past_two_bugs_that_end_every_run_and_still_fails() {
    if !has_namespaces() {
        return;
    }
    let store = FlawedStore::new(DEFINITION, KILL);
    let line = "campaign --bug follower-read --bug cas-at-propose --faults none --nodes 3 --keys 1 --clients 8 \
                --rate 400 --reads 45 --values unique --run-time 2s --runs 10 --jobs 1 --explain 0% --seed 1";
    store
        .whitewater(line)
        .expect(1)
        .says(&["without the check for \"stale read\"", "without cas"]);
    let summary = read_json(&store.campaign_in("runs").join("campaign.json"));
    let runs = summary["runs"].as_array().unwrap();
    let passed = runs
        .iter()
        .find(|run| run["verdict"] == "valid" && run["showed_set_aside"] == true);
    assert!(
        passed.is_some_and(|run| run["reason"].to_string().contains("listed already"))
            && !statuses(summary["groups"].as_array().unwrap()).contains(&"ACCEPTED"),
        "{summary:#}"
    );
}

#[test]
#[ignore = "slow, in CI"]
fn doctor_names_a_node_in_a_busy_loop() {
    if !has_namespaces() {
        return;
    }
    // The store has no failover to wait for.
    FlawedStore::new(&format!("{DEFINITION}timing.election_ms = 0"), KILL)
        .whitewater("doctor --system ./flawed.toml --system-option flaw=spins")
        .says(&["-    an idle node sleeps", "- n2 kept a processor busy"]);
}

#[test]
#[ignore = "slow, in CI"]
fn the_search_goes_on_beside_the_experiments_whose_plan_later_shows_a_fix() {
    if !has_namespaces() {
        return;
    }
    let store = FlawedStore::new(DEFINITION, KILL);
    let line = "campaign --system ./flawed.toml --fixed --faults none --nodes 1 --keys 1 --rate 400 --run-time 1s \
                --time 6m --replays 0 --explain 50% --jobs 1 --seed 1";
    let read = |name| read_json(&store.campaign_in(name).join("campaign.json"));
    store
        .whitewater(&format!(
            "{line} --system-option flaw=ignores-writes --runs 2 --store 1"
        ))
        .expect(1);
    let first = read("1");
    let explained = first["groups"][0]["folder"].as_str().unwrap();
    let last_write = |folder: &str| {
        let plan = store.0.path().join(folder).join("plan.toml");
        fs::metadata(plan).unwrap().modified().unwrap()
    };
    let second = first["runs"][1]["folder"].as_str().unwrap();
    assert!(last_write(second) < last_write(&format!("{explained}/minimal-run")));
    store
        .whitewater(&format!("{line} --runs 1 --store 2 --against 1"))
        .expect(0);
    assert_eq!(read("2")["groups"][0]["status"], "FIXED");
}
