//! The comparison of the nodes, and what else is judged of the cluster while a run goes on.

use std::fs;
use std::path::Path;

use crate::support::{
    assert_nothing_left, cluster_lock, has_namespaces, only_run, run_in, store, text,
};

fn raft_kv() -> toml::Table {
    let file = Path::new(env!("CARGO_MANIFEST_DIR")).join("systems/raft-kv.toml");
    toml::from_str(&fs::read_to_string(file).unwrap()).unwrap()
}

/// raft-kv, whose nodes are asked for a digest by this script.
fn definition(script: &str) -> String {
    let mut definition = raft_kv();
    let replicas = format!(
        "ask.command = ['sh', '-c', {script:?}]\ndigest.pattern = '(\\w+)(@(?<position>\\d+))?'\nsettle_ms = 200"
    );
    let replicas: toml::Table = toml::from_str(&replicas).unwrap();
    definition.insert("replicas".to_owned(), replicas.into());
    toml::to_string(&definition).unwrap()
}

#[test]
#[ignore = "slow"]
fn nodes_are_compared_by_their_digests() {
    let rows = [
        ("echo same", 0, "the digests of n1, n2 and n3 are equal"),
        (
            "test {node.name} = n2 || echo same",
            0,
            "n2 reported no digest",
        ),
        (
            "test {node.name} = n2 && echo other || echo same",
            1,
            "the state of n2 differs from that of n1 and n3",
        ),
        (
            "test {node.name} = n2 && echo old@3 || echo new@7",
            1,
            "n2 at position 3, with n3 at position 7 A replica stopped catching up.",
        ),
        // n2 advances with every answer, and needs 30. That takes longer than the settle time.
        (
            "echo >>{folder}/asked; test {node.name} != n2 || test $(wc -l <{folder}/asked) -gt 30 \
             && echo new$(test $(wc -l <{folder}/asked) = 1 && echo born) || wc -l <{folder}/asked",
            0,
            "the digests of n1, n2 and n3 are equal",
        ),
        (
            "test {node.name} = n2 && echo empty || date +%s%N",
            4,
            "n2 never replicated",
        ),
    ];
    let (_lock, folder) = (cluster_lock(), store());
    for (script, code, said) in rows {
        let file = folder.path().join("mine.toml");
        fs::write(&file, definition(script)).unwrap();
        let args = ["--system", text(&file), "--nodes", "3", "--faults", "none"];
        let args = [&args[..], &["--time", "1s", "--seed", "1"]].concat();
        run_in(&folder.path().join("runs"), &args)
            .expect(code)
            .says(&[said]);
    }
    assert_nothing_left(folder.path());
}

/// Such a node may lag, and its answer would be blamed as a stale read.
#[test]
#[ignore = "slow"]
fn local_state_is_not_read_in_a_cluster_that_did_not_recover() {
    for (limit, code) in [("30s", 0), ("1ms", 1)] {
        let _lock = cluster_lock();
        let args = [
            "--faults",
            "none",
            "--time",
            "1s",
            "--recovery-limit",
            limit,
        ];
        // Now and then an update succeeds before the controller looks at its clock.
        let store = (0..5).map(|_| store()).find(|store| {
            let output = run_in(store.path(), &args);
            let is_wanted = code == 0 || output.stderr.contains("not serving again");
            is_wanted.then(|| output.expect(code)).is_some()
        });
        let store = store.unwrap();
        let history = fs::read_to_string(only_run(store.path()).join("history.jsonl")).unwrap();
        assert_eq!(history.contains("\"stale\":true"), code == 0, "{limit}");
    }
}

/// n2 is always behind, and tells another digest for an earlier position.
#[test]
#[ignore = "slow"]
fn a_run_ends_at_the_first_checkpoint_that_fails() {
    let script = "test {node.name} = n2 && echo old@3 2=bad || echo new@7 2=good";
    let more = "[replicas]\nposition.pattern = '@(\\d+)'\nrecent = '(?<position>\\d+)=(\\w+)'\n";
    let (_lock, folder) = (cluster_lock(), store());
    let (file, runs) = (folder.path().join("mine.toml"), folder.path().join("runs"));
    fs::write(&file, definition(script).replace("[replicas]\n", more)).unwrap();
    let options = "--nodes 3 --faults kill --scenarios restart-all --time 20s --rate 50 --seed 1";
    let args = ["--system", text(&file)]
        .into_iter()
        .chain(options.split(' '));
    run_in(&runs, &Vec::from_iter(args)).expect(1).says(&[
        "had different states at position 2",
        "the run ended early",
        "n2 at position 3",
    ]);
    let history = fs::read_to_string(only_run(&runs).join("history.jsonl")).unwrap();
    assert_eq!(history.matches(r#""f":"checkpoint""#).count(), 1);
}

/// The cluster has a fourth member that never starts, so two of the three nodes are too few.
#[test]
#[ignore = "slow, in CI"]
fn a_majority_that_does_not_serve_under_a_fault_ends_the_run() {
    if !has_namespaces() {
        return;
    }
    let (_lock, folder) = (cluster_lock(), store());
    let (file, schedule) = (
        folder.path().join("mine.toml"),
        folder.path().join("kill.toml"),
    );
    let definition = toml::to_string(&raft_kv()).unwrap();
    let definition = definition.replace("{list.cluster}", "{list.cluster},n9=127.0.0.9");
    fs::write(&file, definition).unwrap();
    fs::write(
        &schedule,
        "[[schedule]]\nat = '1ms'\nfault = 'kill'\nfor = '60s'",
    )
    .unwrap();
    let options = "--nodes 3 --time 61s --rate 100 --timeout 300ms --liveness-limit 1s --seed 1";
    let args = ["--system", text(&file), "--schedule", text(&schedule)];
    let args = Vec::from_iter(args.into_iter().chain(options.split(' ')));
    let output = run_in(&folder.path().join("runs"), &args);
    output
        .expect(1)
        .says(&["was up, connected and undisturbed", "stopped early"]);
}
