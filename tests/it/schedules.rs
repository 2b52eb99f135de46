//! Faults keep their times and targets, or the verdict says why not.

use std::fs;
use std::path::Path;

use histories::{FaultSpan, History};

use crate::support::flawed_store::{DEFINITION, FlawedStore};
use crate::support::{Output, only_run, there_is};

/// The followers are paused, and their ports take the command that they cannot answer.
const COMMAND_TO_PAUSED: &str = "fault = 'pause'\ntarget = 'followers'\nat = '100ms'\nfor = '900ms'
    [[schedule]]\nfault = 'command'\ntarget = 'all'\nat = '200ms'\nfor = '100ms'";

fn run(store: &FlawedStore, options: &str) -> (Output, Vec<FaultSpan>) {
    let output = store.whitewater(&format!("run --system ./flawed.toml --rate 200 {options}"));
    let run = only_run(&store.0.path().join("runs"));
    (output, faults_in(&run))
}

fn faults_in(run: &Path) -> Vec<FaultSpan> {
    let history: History = histories::read_file(&run.join("history.jsonl"), None).unwrap();
    history.faults()
}

#[test]
fn a_command_to_a_paused_node_does_not_delay_its_healing() {
    if !there_is("python3", "--version") {
        return;
    }
    let command = "commands.look = { ask.http.path = '/status', limit_ms = 60000 }";
    let store = FlawedStore::new(&format!("{DEFINITION}{command}"), COMMAND_TO_PAUSED);
    let (output, faults) = run(&store, "--schedule schedule.toml --time 2s");
    output.expect(0);
    let (healed, answered) = (faults[0].heal.unwrap(), faults[1].inject.unwrap());
    assert!(healed.index < answered.index, "{faults:?}");
}

#[test]
fn a_fault_waits_for_either_of_two_conditions_and_ends_the_run() {
    if !there_is("python3", "--version") {
        return;
    }
    let faults = "fault = 'pause'\nafter = '9 leaders elected or 100 ok writes'\nfor = '300ms'\nends_run = true";
    let later = "\n[[schedule]]\nfault = 'pause'\nat = '9m'\nfor = '1s'";
    for (later, code) in [("", 0), (later, 3)] {
        let store = FlawedStore::new(DEFINITION, &format!("{faults}{later}"));
        let (output, faults) = run(&store, "--schedule schedule.toml --time 10m");
        output.expect(code);
        assert!(faults[0].heal.is_some());
    }
}

#[test]
#[ignore = "slow, in CI"]
fn a_fault_says_that_it_passed_over_a_node_that_is_down() {
    if !there_is("python3", "--version") {
        return;
    }
    let faults = "fault = 'kill'\nat = '500ms'\nfor = '1s'\nuntil = 'fault 2 ended'
        [[schedule]]\nfault = 'pause'\norder = ['n1', 'n3']\nat = '501ms'\nfor = '1ms'";
    let store = FlawedStore::new(DEFINITION, faults);
    let (output, faults) = run(&store, "--schedule schedule.toml --time 3s");
    output.says(&["fault 2 (pause) hit n3 instead of n1, which another fault held down"]);
    assert!(faults[1].parameters.get("instead_of").is_some());
}

#[test]
#[ignore = "slow, in CI"]
fn drawn_faults_wait_for_a_node_that_starts_slowly() {
    let options = "--faults kill --fault-interval 1s --fault-duration 500ms --fault-overlap 1";
    let said = ["so the schedule stood still", "did not fit"];
    cuts_no_start_short(0, &format!("{options} --time 15s"), &said);
}

#[test]
#[ignore = "slow, in CI"]
fn a_scenario_waits_for_a_node_that_starts_slowly() {
    let options = "--scenarios twice.toml --time 1ms";
    cuts_no_start_short(100, options, &["so the schedule stood still"]);
}

fn cuts_no_start_short(election_ms: u64, options: &str, said: &[&str]) {
    if !there_is("python3", "--version") {
        return;
    }
    let store = FlawedStore::new(
        &format!("{DEFINITION}timing.election_ms = {election_ms}"),
        "",
    );
    let kill = "[[schedule]]\nfault = 'kill'\norder = ['n2']\nfor = '500ms'";
    let twice = format!("{kill}\nat = '0s'\n{kill}\nafter = 'fault 1 ended'");
    fs::write(store.0.path().join("twice.toml"), twice).unwrap();
    let program = store.0.path().join("store.py");
    let slowly = "import time\ntime.sleep(3)\nprint('up', flush=True)\n";
    fs::write(
        &program,
        slowly.to_owned() + &fs::read_to_string(&program).unwrap(),
    )
    .unwrap();
    let (output, faults) = run(&store, &format!("{options} --seed 1"));
    output.expect(0).says(said);
    let run = only_run(&store.0.path().join("runs"));
    // No start was cut short.
    for node in ["n1", "n2", "n3"] {
        let log = fs::read_to_string(run.join("nodes").join(node).join("stdout.log")).unwrap();
        let kills = faults
            .iter()
            .filter(|fault| fault.targets.contains(&node.into()));
        assert_eq!(log.lines().count(), 1 + kills.count(), "{node}: {faults:?}");
    }
}
