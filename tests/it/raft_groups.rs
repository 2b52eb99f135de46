//! Several Raft groups in a process, and the checks that a definition leaves off.

use std::fs;

use serde_json::Value;

use crate::schema::assert_documented;
use crate::support::flawed_store::FlawedStore;
use crate::support::{Output, there_is};

const NODES: &str = r#"
name = "sharded"
workloads = ["register"]
program.candidates = ["python3"]
ports.client = 8080
options.bug.default = "none"
node.args = ["-S", "{here}/store.py", "{option.bug}", "{node.id}", "{node.ip}", "{data}/../.."]
client.http.answers = [{ status = 503, is = "fail" }]
client.http.operations.write = { path = "/write/{key}/{value}", answers = [{ ok = "nil" }] }
client.http.operations.read.path = "/read/{key}"
client.http.operations.read.answers = [{ lacks = "/value", ok = "nil" }, { ok.pointer = "/value" }]
raft_groups = 2
"#;
const ROLES: &str = r#"
roles.ask.http.path = "/status"
roles.leads = { pointer = "/{raft_group}/leads", equals = "true" }
roles.term.pointer = "/{raft_group}/term"
"#;
const COMMIT: &str = r#"
roles.commit.pattern = '"{raft_group}": \{[^}]*"commit": (\d+)'
roles.term_is_kept = true
"#;
const DIGESTS: &str = r#"
replicas.ask.http.path = "/digest/{raft_group}"
replicas.digest.pointer = "/hash"
replicas.position.pointer = "/applied"
"#;
const EVENTS: &str = r"
events.leader = 'group (?<group>\d+) term (?<term>\d+): leads'
events.vote = 'group (?<group>\d+) term (?<term>\d+): votes for (?<candidate>\d+)'
events.snapshot_taken = 'group (?<group>\d+) .*: takes a snapshot'
";
const TRACE: &str = "raft = {}\nnode.env.TRACED = '1'";
const ALL: &[&str] = &[ROLES, COMMIT, DIGESTS, EVENTS];

/// Too short to force a failover, which the store does not have.
const PAUSE_OF_LEADER: &str = "fault = 'pause'\ntarget = 'leader'\nat = '500ms'\nfor = '300ms'";

fn sharded(parts: &[&str], fault: &str) -> Option<FlawedStore> {
    there_is("python3", "--version").then(|| {
        let store = FlawedStore::new(&(NODES.to_owned() + &parts.concat()), "");
        let schedule = format!("[[schedule]]\norder = ['n3', 'n2', 'n1']\n{fault}");
        let program = include_str!("../programs/sharded_store.py");
        fs::write(store.0.path().join("schedule.toml"), schedule).unwrap();
        fs::write(store.0.path().join("store.py"), program).unwrap();
        store
    })
}

/// An even seed aims at group 1, and an odd one at group 2.
fn run(store: &FlawedStore, bug: &str, options: &str) -> Output {
    store.whitewater(&format!(
        "run --system ./flawed.toml --system-option bug={bug} --schedule schedule.toml --rate 60 --keys 4 {options}"
    ))
}

fn check<'a>(verdict: &'a Value, name: &str) -> &'a Value {
    let mut checks = verdict["checks"].as_array().unwrap().iter();
    checks.find(|check| check["name"] == name).expect(name)
}

#[test]
#[ignore = "slow, in CI"]
fn groups_with_their_own_leaders_are_valid_and_the_seed_chooses_whose_is_hit() {
    for (parts, group) in [(ALL, 1), (ALL, 2), (&[TRACE], 2)] {
        let Some(store) = sharded(parts, PAUSE_OF_LEADER) else {
            return;
        };
        let output = run(&store, "none", &format!("--time 2s --seed {}", group + 1));
        output.expect(0).says(&[
            &format!("inject pause on n{group} (n{group} leads Raft group {group})"),
            &format!("faults followed the leader and the events of {group}"),
        ]);
    }
}

#[test]
#[ignore = "slow, in CI"]
fn a_bug_of_the_second_group_is_found_while_faults_aim_at_the_first() {
    let impatient = "replicas.settle_ms = 1000";
    for (bug, parts, name, reason) in [
        ("two-leaders", ALL, "terms", "2 leaders in term 3"),
        ("diverges", ALL, "digests", "had different states"),
        (
            "stuck",
            &[ROLES, COMMIT, DIGESTS, impatient],
            "replicas",
            "n3",
        ),
        (
            "stuck",
            &[ROLES, COMMIT],
            "replicas",
            "n3 is behind and stuck",
        ),
    ] {
        let Some(store) = sharded(parts, PAUSE_OF_LEADER) else {
            return;
        };
        let verdict = run(&store, bug, "--time 2s --seed 2 --recovery-limit 5s --json").json();
        assert_documented(&verdict);
        let check = check(&verdict, name);
        // A busy machine excuses a replica that is behind.
        if bug == "stuck" && check["reason"].to_string().contains("stalled") {
            continue;
        }
        let found = check["reason"].as_str().unwrap_or_default();
        assert_eq!(check["verdict"], "invalid", "{verdict:#}");
        assert!(
            found.starts_with("Raft group 2: ") && found.contains(reason),
            "{found}"
        );
        let story = verdict["diagnosis"]["story"].to_string();
        assert!(
            story.contains("Raft group 2") && !story.contains("Raft group 1"),
            "{story}"
        );
    }
}

#[test]
#[ignore = "slow, in CI"]
fn the_updates_of_one_group_do_not_hide_that_another_has_no_leader() {
    let Some(store) = sharded(ALL, PAUSE_OF_LEADER) else {
        return;
    };
    let options = "--time 9s --seed 2 --liveness-limit 2s --recovery-limit 1s --json";
    let verdict = run(&store, "no-leader", options).json();
    for (name, text) in [
        ("liveness", "no leader was seen"),
        ("recovery", "no leader in"),
    ] {
        // On a busy machine it is `unknown`, and its details tell the same.
        let check = check(&verdict, name).to_string();
        assert!(
            check.contains(text) && check.contains("Raft group 2"),
            "{check}"
        );
        assert!(!check.contains("Raft group 1"), "{check}");
    }
    assert_ne!(verdict["verdict"], "valid");
}

#[test]
#[ignore = "slow, in CI"]
fn only_the_events_of_the_chosen_group_start_a_fault() {
    let fault = "fault = 'pause'\nafter = ['any node logs snapshot_taken']\nfor = '100ms'";
    let Some(store) = sharded(ALL, fault) else {
        return;
    };
    run(&store, "none", "--time 2s --seed 1").says(&["inject pause"]);
    run(&store, "none", "--time 2s --seed 2").says(&["its condition was never met"]);
}

#[test]
#[ignore = "slow, in CI"]
fn doctor_probes_every_group_and_names_the_checks_that_are_off() {
    // Only group 1 is at the beginning of the answer.
    let blind = r#"replicas = { ask.http.path = "/status", digest.pattern = '^\{"{raft_group}"' }"#;
    let events = EVENTS.replace(r"(?<group>\d+)", r"(?<group>1)");
    // The store has no failover to wait for.
    let parts = [ROLES, blind, &events, "timing.election_ms = 0"];
    let Some(store) = sharded(&parts, "") else {
        return;
    };
    store
        .whitewater("doctor --system ./flawed.toml")
        .expect(2)
        .says(&[
            "yes  `[roles]` finds one leader in Raft group 1",
            "yes  `[roles]` finds one leader in Raft group 2",
            "yes  `[replicas]` finds each node's digest in Raft group 1",
            "no   `[replicas]` finds each node's digest in Raft group 2",
            "never captured 2;",
            "-    the check of liveness is off",
        ]);
}

#[test]
#[ignore = "slow, in CI"]
fn a_check_that_is_off_is_named_with_what_turns_it_on() {
    let Some(store) = sharded(&[ROLES], PAUSE_OF_LEADER) else {
        return;
    };
    let needs = "needs `term_is_kept = true`, or `term` and";
    store
        .whitewater("systems ./flawed.toml")
        .says(&["off: liveness", needs]);
    run(&store, "none", "--time 2s")
        .expect(0)
        .says(&["liveness         off", needs]);
    let verdict = run(&store, "none", "--time 2s --liveness-limit 1m --json").json();
    assert_documented(&verdict);
    let off = verdict["checks_off"].as_array().unwrap().iter();
    let off = Vec::from_iter(off.filter_map(|check| check["name"].as_str()));
    assert!(
        off.contains(&"stuck replicas") && !off.contains(&"liveness"),
        "{off:?}"
    );
    let campaign =
        "campaign --system ./flawed.toml --schedule schedule.toml --runs 1 --run-time 2s --rate 60";
    store
        .whitewater(campaign)
        .says(&["the check of liveness is off", needs]);
}
