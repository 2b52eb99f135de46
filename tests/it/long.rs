//! A history that exceeds the memory limit gets the same verdict in parts as it does whole.

use serde_json::Value;

use crate::support::{exclusive_lock, only_run, run_in, store, text, whitewater};

#[test]
#[ignore = "slow"]
fn parts_and_the_whole_agree() {
    let rows = [
        (
            "--faults pause --fault-interval 1s --fault-duration 100ms --history-format binary",
            0,
        ),
        ("--faults none --workload set --availability 0.5", 0),
        (
            "--faults none --bug cas-at-propose --keys 1 --keep-going",
            1,
        ),
    ];
    for (options, code) in rows {
        let _lock = exclusive_lock();
        // A slower machine needs longer to record that much.
        let mut runs = [5, 15, 45].into_iter().map(|seconds| {
            let store = store();
            let options = format!("--nodes 1 --time {seconds}s --seed 3 --ops-per-key 100 --check-memory 1 --json {options}");
            (run_in(store.path(), &options.split(' ').collect::<Vec<_>>()), store)
        });
        let (split, store) = runs
            .find(|(it, _)| it.stdout.contains("was split by key"))
            .unwrap();
        let split = split.expect(code).json();
        let whole = whitewater(&["check", text(&only_run(store.path())), "--json"])
            .expect(code)
            .json();
        let fields = |verdict: &Value| ["operations", "faults"].map(|name| verdict[name].clone());
        assert_eq!(fields(&split), fields(&whole));
        match code {
            0 => assert_eq!(split["keys"], whole["keys"]),
            _ => assert!(split["counterexample"].is_object(), "{split}"),
        }
    }
}
