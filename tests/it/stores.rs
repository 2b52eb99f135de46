//! Transactions on key-value stores, and on a custom server through a client program or HTTP.

use std::fs;

use crate::support::{
    Output, assert_nothing_left, cluster_lock, has_namespaces, run_in, store, text, there_is,
};
use crate::systems::example;

/// A short run of transactions without faults.
fn transactions(system: &str, workload: &str, more: &[&str]) -> Output {
    let (_lock, store) = (cluster_lock(), store());
    let args = ["--system", system, "--workload", workload, "--seed", "3"];
    let rest = ["--time", "2s", "--keys", "2", "--faults", "none"];
    let output = run_in(store.path(), &[&args[..], &rest, more].concat());
    assert_nothing_left(store.path());
    output
}

/// Goal: etcd and one master of Redis keep what their documentation promises for transactions.
#[test]
#[ignore = "slow"]
fn etcd_and_redis_transactions_are_strictly_serializable() {
    for (system, program, workload) in [
        ("etcd", "etcd", "list-append"),
        ("redis", "redis-server", "rw-register"),
    ] {
        if there_is(program, "--version") && has_namespaces() {
            transactions(system, workload, &["--recovery-limit", "30s"])
                .expect(0)
                .says(&["VALID", "checked against strict-serializable", "aborted"]);
        }
    }
}

/// Goal: the example client program and HTTP client find their server's anomalies, and no others.
#[test]
#[ignore = "slow, in CI"]
fn a_custom_server_runs_transactions() {
    if !there_is("python3", "--version") {
        return;
    }
    let definition = |name: &str| example("python-txn").join(name);
    transactions(text(&definition("http.toml")), "rw-register", &[])
        .expect(0)
        .says(&["VALID", "checked against strict-serializable"]);
    let options = ["isolation=snapshot", "work-ms=5"];
    let snapshot = options.map(|option| ["--system-option", option]).concat();
    // A run ends at its first violation, and that of a stricter model need not be a write skew.
    let model = ["--consistency-model", "serializable"];
    // Ten interpreters may take long to start.
    let long_timeout = ["--client-option", "open_timeout_ms=60000"];
    for (name, more) in [("http.toml", &[][..]), ("program.toml", &long_timeout)] {
        let more = [&snapshot[..], &model, more].concat();
        transactions(text(&definition(name)), "list-append", &more)
            .expect(1)
            .says(&["G2-item", "contradicts: strong-snapshot-isolation"]);
    }
}

/// Goal: responses that do not match the definition are refused with a reason.
#[test]
#[ignore = "slow"]
fn malformed_results_are_not_taken_for_reads() {
    if !there_is("python3", "--version") {
        return;
    }
    let folder = store();
    let definition = fs::read_to_string(example("python-txn/http.toml")).unwrap();
    fs::copy(
        example("python-txn/server.py"),
        folder.path().join("server.py"),
    )
    .unwrap();
    let file = folder.path().join("changed.toml");
    for (changed, code, why) in [
        ("/results/*", 4, "is neither a list of numbers nor null"),
        ("/results", 2, "expected the place of each step's result"),
    ] {
        let place = "/results/*/value";
        assert!(definition.contains(place));
        fs::write(&file, definition.replace(place, changed)).unwrap();
        transactions(text(&file), "list-append", &[])
            .expect(code)
            .says(&[why]);
    }
}

/// Goal: a store that goes on to commit only read-only transactions does not count as recovered.
#[test]
#[ignore = "slow"]
fn read_only_transactions_are_no_recovery() {
    if !there_is("python3", "--version") {
        return;
    }
    let folder = store();
    for name in ["server.py", "program.toml", "client.py"] {
        let text = fs::read_to_string(example("python-txn").join(name)).unwrap();
        let refusal = "    transact.updates = getattr(transact, 'updates', 0) + any(f != 'r' for f, _, _ in steps)\n    \
             if transact.updates > 3 and any(f != 'r' for f, _, _ in steps): return 'fail', 'read-only'\n    names = ";
        fs::write(
            folder.path().join(name),
            text.replace("    names = ", refusal),
        )
        .unwrap();
    }
    let options = ["--clients", "2", "--recovery-limit", "1s"];
    transactions(
        text(&folder.path().join("program.toml")),
        "list-append",
        &options,
    )
    .expect(1)
    .says(&["did not serve again"]);
}
