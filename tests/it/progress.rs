//! A cluster must form after faults in its first start, catch up while idle, and keep a healthy leader.

use std::fs;

use crate::support::flawed_store::{DEFINITION, FlawedStore, KILL, KILL_AND_END, without};
use crate::support::{cluster_lock, has_namespaces, only_run, run_in, store, text, there_is};

const CRASH_AT_IDENTITY: &str = "first_start = true\nat = '0s'\nfault = 'crash-point'
    operation = 'write'\npath = 'identity'\nmoment = 'before'\ncrash = 'kill'\nuntil = 'fault 1 fired'\nfor = '50s'";

#[test]
#[ignore = "slow"]
fn a_node_must_survive_a_crash_in_its_first_start() {
    if !has_namespaces() || !there_is("python3", "--version") {
        return;
    }
    let store = FlawedStore::new(&DEFINITION.replace("60000", "10000"), CRASH_AT_IDENTITY);
    store
        .test("run --time 2s", "none")
        .expect(0)
        .says(&["1 fault (crash-point)", "cluster ready after"]);
    store
        .test("run --time 2s", "keeps-empty-identity")
        .expect(1)
        .says(&[
            "did not form after faults in its first start: n1 does not serve",
            "a second cluster formed without faults",
        ]);
}

#[test]
#[ignore = "slow, in CI"]
fn a_node_may_fail_some_probes_but_not_all_the_last_ones() {
    if !has_namespaces() || !there_is("python3", "--version") {
        return;
    }
    let probe = r#""/ready", limit_ms = 5000"#;
    let definition = DEFINITION.replace(r#""/digest", limit_ms = 60000"#, probe);
    let store = FlawedStore::new(&definition, KILL_AND_END);
    let run = |flaw| store.test("run --time 60s --recovery-limit 5s", flaw);
    run("flickers").expect(0);
    // On a stalled machine, the verdict is unknown.
    let blamed = run("serves-once").says(&["n2, n3 do not serve"]);
    assert!(matches!(blamed.status.code(), Some(1 | 3)), "{blamed}");
}

#[test]
#[ignore = "slow, in CI"]
fn faults_are_not_blamed_for_a_cluster_that_never_forms() {
    if !has_namespaces() || !there_is("python3", "--version") {
        return;
    }
    let definition = DEFINITION.replace("{here}/store.py", "{here}/missing.py");
    let cut = "first_start = true\nat = '0s'\nfault = 'partition'\nfor = '100ms'";
    FlawedStore::new(&definition, cut)
        .test("run --time 2s --recovery-limit 1s", "none")
        .expect(4)
        .says(&["missing.py"]);
}

#[test]
#[ignore = "slow"]
fn a_follower_must_catch_up_before_the_next_write() {
    if !has_namespaces() || !there_is("python3", "--version") {
        return;
    }
    let definition =
        without(&["replicas"]).replace("term_is_kept", "commit.pointer = '/commit', term_is_kept");
    // The first kill meets operations, so that the run counts as exercised.
    let faults = format!(
        "{KILL}\n[[schedule]]\nafter = ['fault 1 healed', '20 ok writes']\nfault = 'kill'
        order = ['n2']\noperations = 0\nfor = '1s'"
    );
    let store = FlawedStore::new(&definition, &faults);
    store
        .test("run --time 10s", "none")
        .expect(0)
        .says(&["followers caught up 1 time without operations"]);
    store
        .test("run --time 60s --recovery-limit 5s", "waits-for-a-write")
        .expect(1)
        .says(&["stays behind in an idle cluster", "still at 0"]);
}

#[test]
#[ignore = "slow, in CI"]
fn a_walk_does_not_let_later_writes_end_a_loop_of_snapshots() {
    if !has_namespaces() || !there_is("python3", "--version") {
        return;
    }
    let definition = without(&["replicas"])
        .replace("term_is_kept", "commit.pointer = '/commit', term_is_kept")
        + "\ntiming = { election_ms = 200, start_ms = 200 }"
        + "\nevents.snapshot_installed = 'installed a snapshot'";
    let store = FlawedStore::new(&definition, KILL);
    let run = |flaw: &str| {
        store.whitewater(&format!(
            "run --system ./flawed.toml --system-option flaw={flaw} --scenarios walk --faults delay \
             --rate 150 --time 8s --recovery-limit 5s --seed 1 --details"
        ))
    };
    let suspicion = "n2 installs one snapshot again and again";
    let spared = run("repeats-a-snapshot-harmlessly");
    let spared = spared.says(&[suspicion, "followers caught up"]);
    assert!(
        spared.to_string().matches(suspicion).count() <= 3,
        "{spared}"
    );
    // The nodes send each other nothing, so the delays may have had no effect.
    assert!(matches!(spared.status.code(), Some(0 | 3)), "{spared}");
    let blamed = run("repeats-a-snapshot").says(&[suspicion, "a follower stayed behind"]);
    // On a stalled machine, the verdict is unknown.
    assert!(matches!(blamed.status.code(), Some(1 | 3)), "{blamed}");
}

/// In real time, a stall of the machine would leave a gap in the updates, which excuses the election.
#[test]
#[cfg(target_arch = "x86_64")]
#[ignore = "slow"]
fn a_promise_of_pre_vote_is_held_against_a_follower_that_returns() {
    if !has_namespaces() || !there_is("etcd", "--version") {
        return;
    }
    let _lock = cluster_lock();
    let promising =
        include_str!("../../systems/etcd.toml").replace("when = { pre-vote = \"true\" }", "");
    let cut = "[[schedule]]\nat = '2s'\nfault = 'partition'\nshape = 'one'\norder = ['follower1@a']\nfor = '3s'";
    for (pre_vote, code, expected) in [
        (false, 1, "deposed a healthy leader"),
        (true, 0, "pre-vote"),
    ] {
        let store = store();
        let [system, schedule] = ["promising.toml", "cut.toml"].map(|name| store.path().join(name));
        fs::write(&system, &promising).unwrap();
        fs::write(&schedule, cut).unwrap();
        let options = format!(
            "--system {} --schedule {} --deterministic --seed 1 --time 9s --rate 40 --system-option pre-vote={pre_vote}",
            text(&system),
            text(&schedule)
        );
        run_in(store.path(), &Vec::from_iter(options.split(' ')))
            .expect(code)
            .says(&[expected]);
    }
}

#[test]
#[ignore = "slow, in CI"]
fn large_values_reach_the_nodes_and_not_the_history() {
    let (_lock, store) = (cluster_lock(), store());
    let options =
        "--nodes 3 --faults none --time 3s --rate 32 --reads 30 --large-values 256KiB --seed 1";
    run_in(store.path(), &Vec::from_iter(options.split(' '))).expect(0);
    let run = only_run(store.path());
    let files = fs::read_dir(run.join("nodes/n1/data")).unwrap();
    let stored = Vec::from_iter(files.flat_map(|file| fs::read(file.unwrap().path()).unwrap()));
    let padding = regex::bytes::Regex::new(r"\d_[a-zA-Z]{3000}").unwrap();
    assert!(padding.is_match(&stored));
    assert!(!padding.is_match(&fs::read(run.join("history.jsonl")).unwrap()));
}

#[test]
#[ignore = "slow, in CI"]
fn a_register_without_kv_gets_large_values_and_must_keep_them_whole() {
    if !has_namespaces() || !there_is("python3", "--version") {
        return;
    }
    let store = FlawedStore::new(DEFINITION, KILL);
    for (time, flaw, code, expected) in [
        ("4s", "none", 0, "read back intact"),
        ("2s", "takes-only-numbers", 0, "none was read back"),
        ("60s", "cuts-long-values", 1, "_damaged_10000_bytes"),
    ] {
        store
            .test(&format!("run --large-values 200KiB --time {time}"), flaw)
            .expect(code)
            .says(&[expected]);
    }
}

#[test]
#[ignore = "slow, in CI"]
fn a_preload_precedes_the_first_fault_and_is_read_back() {
    if !has_namespaces() || !there_is("python3", "--version") {
        return;
    }
    let store = FlawedStore::new(DEFINITION, KILL_AND_END);
    let run = |options: &str, flaw| store.test(&format!("run --time 60s {options}"), flaw);
    run("--preload 100", "none").expect(0);
    run("--preload 0", "loads-few-keys").expect(0);
    run("--preload 100", "loads-few-keys")
        .expect(1)
        .says(&["lost write"]);
    let stuck = run("--preload 100 --recovery-limit 2s", "fills-up");
    let stuck = stuck.says(&["the preload ended after", "of 100 updates"]);
    // On a stalled machine, the verdict is unknown.
    assert!(matches!(stuck.status.code(), Some(1 | 3)), "{stuck}");
}

#[test]
#[ignore = "slow, in CI"]
fn a_fault_hits_a_node_that_is_still_shutting_down() {
    if !has_namespaces() || !there_is("python3", "--version") {
        return;
    }
    let faults = "fault = 'restart'\nat = '500ms'\ngrace_ms = 60000\nfor = '500ms'
        [[schedule]]\nafter = ['fault 1 is stopping', '100ms']\nfault = 'kill'\norder = ['n1']\nfor = '300ms'";
    let store = FlawedStore::new(DEFINITION, faults);
    store
        .test("run --time 3s --store runs", "never-stops")
        .expect(0);
    let run = only_run(&store.0.path().join("runs"));
    let history = histories::read_file(&run.join("history.jsonl"), None).unwrap();
    let [restart, kill] = &history.faults()[..] else {
        panic!("{:?}", history.faults());
    };
    assert_eq!(
        (&kill.targets, kill.effective),
        (&restart.targets, Some(true))
    );
    assert!(kill.begin.unwrap().index < restart.inject.unwrap().index);
}
