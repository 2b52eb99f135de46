//! A run is valid only if it has demonstrated all that its plan obliges it to.

use std::fs;
use std::iter::repeat_n;
use std::os::unix::fs::symlink;
use std::thread;

use crate::support::flawed_store::{DEFINITION, FlawedStore, KILL, KILL_AND_END, without};
use crate::support::{Output, there_is};

const RUN: &str = "run --time 60s --recovery-limit 10s";

fn run(left_out: &[&str], flaw: &str) -> Output {
    FlawedStore::new(&without(left_out), KILL_AND_END).test(RUN, flaw)
}

const FLAWS: [&str; 6] = [
    "loses-all",
    "answers-no-reads",
    "ignores-writes",
    "never-replicates",
    "never-joins",
    "crashes-once",
];

/// Leaves out each part of the definition in turn, and tries so many of the flaws with it.
fn expect_no_pass(flaws_per_part: usize) {
    if !there_is("python3", "--version") {
        return;
    }
    run(&[], "none").expect(0);
    let parts = DEFINITION
        .lines()
        .filter_map(|line| Some(line.split_once(" # ")?.1));
    let parts = parts.chain(["nothing"]);
    let parts = parts.flat_map(|part| repeat_n(part, flaws_per_part));
    let cases = Vec::from_iter(parts.zip(FLAWS.iter().cycle()));
    // They mostly wait.
    for batch in cases.chunks(FLAWS.len()) {
        thread::scope(|scope| {
            for (part, flaw) in batch {
                scope.spawn(move || {
                    let output = run(&[part], flaw);
                    assert!(
                        matches!(output.status.code(), Some(1 | 3 | 4)),
                        "{flaw} without {part}: {output}"
                    );
                });
            }
        });
    }
}

#[test]
#[ignore = "slow, in CI"]
fn each_incomplete_definition_still_rejects_a_broken_server() {
    expect_no_pass(1);
}

/// The test above tries a sample of these.
#[test]
#[ignore = "slow"]
fn no_broken_server_is_valid_under_any_incomplete_definition() {
    expect_no_pass(FLAWS.len());
}

#[test]
#[ignore = "slow, in CI"]
fn a_client_that_cannot_see_a_missing_key_is_named_in_each_output() {
    if !there_is("python3", "--version") {
        return;
    }
    FlawedStore::new(&without(&["not-found"]), KILL_AND_END)
        .campaign_says(
            " --recovery-limit 10s",
            "loses-all",
            "could not be read after the last fault",
        )
        .expect(3)
        .says(&[
            "::warning title=Whitewater::`read-back` was undecided",
            "no such key",
            "status = 404",
        ]);
}

#[test]
#[ignore = "slow, in CI"]
fn a_cluster_that_answers_no_read_has_not_recovered() {
    if there_is("python3", "--version") {
        let output = run(&[], "answers-no-reads").says(&["keys could not be read", "cannot read"]);
        assert!(matches!(output.status.code(), Some(1 | 3)), "{output}");
    }
}

#[test]
#[ignore = "slow, in CI"]
fn a_loss_shows_even_if_the_clients_overwrite_each_key_before_they_read_it() {
    if there_is("python3", "--version") {
        let store = FlawedStore::new(&without(&["replicas"]), KILL);
        store
            .test("run --time 3s --keys 3 --reads 0", "loses-all")
            .expect(1)
            .says(&["linearizability invalid"]);
    }
}

#[test]
#[ignore = "slow, in CI"]
fn a_node_must_have_joined_unless_the_definition_cannot_tell() {
    if there_is("python3", "--version") {
        run(&["replicas"], "never-joins")
            .expect(3)
            .says(&["n2 ended in term 0, and the cluster in term 5"]);
        run(&["replicas", "roles"], "never-joins")
            .expect(0)
            .says(&["not shown: the definition cannot tell whether n2, n3 joined"]);
    }
}

#[test]
#[ignore = "slow, in CI"]
fn a_node_that_is_loading_has_not_forgotten_its_term() {
    if there_is("python3", "--version") {
        // The workload goes on while n1 loads.
        let faults = KILL_AND_END.replace(
            "ends_run",
            "[[schedule]]\nfault = 'pause'\norder = ['n2']\nafter = ['fault 1 healed', '2s']\nfor = '100ms'\nends_run",
        );
        FlawedStore::new(DEFINITION, &faults)
            .test(RUN, "loads-slowly")
            .expect(0)
            .says(&["n1 reported term 0", "its answer:", "role"]);
    }
}

#[test]
#[ignore = "slow, in CI"]
fn a_named_scenario_is_refused_without_its_essential_fault() {
    let store = FlawedStore::new("", "");
    for command in ["run --time 3s", "campaign --run-time 3s --runs 5 --jobs 1"] {
        let output = store.whitewater(&format!(
            "{command} --plain --system-option transport=udp --nodes 3 --scenarios deposed-leader --rate 100 --seed 1"
        ));
        output.expect(4).says(&["the fault partition", "uses UDP"]);
    }
}

#[test]
#[ignore = "slow, in CI"]
fn a_tool_is_found_beside_the_binary_or_is_an_error_of_the_set_up() {
    if !there_is("python3", "--version") {
        return;
    }
    for command in ["['flawedctl']", "['sh', '-c', 'flawedctl transfer']"] {
        let definition =
            format!("{DEFINITION}commands.move = {{ does = 'transfer', command = {command} }}");
        let store = FlawedStore::new(&definition, &KILL_AND_END.replace("kill", "command"));
        let output = store.campaign_says("", "none", "flawedctl").expect(4);
        assert!(!output.stdout.contains("transfer-asked ×"), "{output}");
        let tools = store.0.path().join("bin");
        fs::create_dir(&tools).unwrap();
        symlink(
            cluster::programs::find("python3").unwrap(),
            tools.join("python3"),
        )
        .unwrap();
        symlink("/bin/true", tools.join("flawedctl")).unwrap();
        store
            .test(&format!("{RUN} --binary bin/python3"), "none")
            .expect(0);
    }
}

#[test]
#[ignore = "slow, in CI"]
fn a_node_that_served_must_answer_again_whatever_its_port_and_its_probe_say() {
    if !there_is("python3", "--version") {
        return;
    }
    let quick = DEFINITION.replace("60000 }", "3000 }");
    let probed =
        Vec::from_iter(quick.lines().filter(|line| !line.starts_with("replicas"))).join("\n");
    let unprobed = without(&["ready", "roles", "replicas"]) + "\nready.limit_ms = 3000";
    for definition in [probed, unprobed] {
        let store = FlawedStore::new(&definition, KILL_AND_END);
        store.test(RUN, "all-serve").expect(0);
        let output = store.test(
            "run --time 60s --recovery-limit 3s",
            "all-serve-until-restart",
        );
        // On a stalled machine, the verdict is unknown.
        let output = output.says(&["n1 does not serve", "answered none of"]);
        assert!(matches!(output.status.code(), Some(1 | 3)), "{output}");
    }
}

#[test]
#[ignore = "slow, in CI"]
fn a_former_leader_may_refuse_as_its_followers_did() {
    if there_is("python3", "--version") {
        run(&["ready", "roles", "replicas"], "steps-down")
            .expect(0)
            .says(&["VALID"]);
    }
}

#[test]
#[ignore = "slow"]
fn a_slow_recovery_is_awaited_unless_a_limit_is_declared() {
    if there_is("python3", "--version") {
        let store = FlawedStore::new(DEFINITION, KILL_AND_END);
        store.test("run --time 60s", "holds-a-lease").expect(0);
        let output = store.test("run --time 60s --recovery-limit 2s", "holds-a-lease");
        let output = output.says(&["did not serve again"]);
        assert!(matches!(output.status.code(), Some(1 | 3)), "{output}");
    }
}
