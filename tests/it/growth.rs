//! Samples of the nodes, bounds on them, and the scenario `growth`.

use std::fs;
use std::path::Path;

use serde_json::{Value, json};

use crate::schema::assert_documented;
use crate::support::{
    Output, cluster_lock, has_namespaces, only_run, read_json, run_in, store, text, whitewater,
};

/// Writes raft-kv's definition with more lines under `[growth]`, and returns the options of a brief run of it.
fn bounded(folder: &Path, lines: &str) -> Vec<String> {
    let (file, own) = (folder.join("own.toml"), "[growth.numbers]\n");
    let definition = include_str!("../../systems/raft-kv.toml");
    let more = format!("[growth]\n{lines}\n{own}absent.value.pointer = '/absent'\n");
    fs::write(&file, definition.replace(own, &more)).unwrap();
    let args = ["--nodes", "3", "--faults", "none", "--system", text(&file)];
    args.map(String::from).into()
}

fn run_bounded(store: &Path, lines: &str, more: &[&str]) -> Output {
    let folder = crate::support::store();
    let args = bounded(folder.path(), lines);
    let args = Vec::from_iter(args.iter().map(String::as_str));
    run_in(store, &[&args, more, &["--time", "1s"]].concat())
}

#[test]
#[ignore = "slow, in CI"]
fn a_bound_is_kept_exceeded_or_open() {
    let _lock = cluster_lock();
    for (bound, code, said) in [
        ("memory = '1GiB'", 0, "of 1.0 GiB"),
        ("descriptors = 2", 1, "the bound of 2 on descriptors"),
        ("absent = 1", 3, "never sampled: "),
    ] {
        let store = store();
        let output = run_bounded(store.path(), &format!("bounds.{bound}"), &[]);
        output.expect(code).says(&[said]);
        let document = read_json(&only_run(store.path()).join("verdict.json"));
        assert_documented(&document);
        let Value::Object(peaks) = &document["resources"]["peaks"] else {
            panic!("{document:#}");
        };
        for (measure, least) in [
            ("memory", 100_000),
            ("descriptors", 5),
            ("threads", 1),
            ("data", 1),
        ] {
            assert!(peaks[measure].as_u64() >= Some(least), "{peaks:?}");
        }
        assert!(!peaks.contains_key("absent"));
    }
}

#[test]
#[ignore = "slow, in CI"]
fn a_deterministic_run_has_no_samples_and_says_so() {
    if !has_namespaces() || !cfg!(target_arch = "x86_64") {
        return;
    }
    let (_lock, store) = (cluster_lock(), store());
    let more = ["--deterministic", "--rate", "500"];
    run_bounded(store.path(), "bounds.descriptors = 2", &more)
        .says(&["not checked: the bounds on descriptors (a deterministic run holds no real"]);
    let document = read_json(&only_run(store.path()).join("verdict.json"));
    assert_eq!(document["resources"]["peaks"], Value::Null);
    assert_ne!(document["verdict"], "invalid");
}

#[test]
fn the_scenario_refuses_what_would_disturb_it() {
    for (more, said) in [
        (["--faults", "pause,kill"], "has no fault kill"),
        (["--ops-per-key", "9"], "keeps its keys"),
        (["--clients", "11"], "at most 10"),
    ] {
        for command in ["run", "campaign"] {
            let store = store();
            let args = [
                command,
                "--scenarios",
                "growth",
                "--store",
                text(store.path()),
            ];
            whitewater(&[&args[..], &more].concat())
                .expect(2)
                .says(&[said]);
        }
    }
}

/// The simulator cannot show this bug. Its recipe is too short to tell growth, and must say so.
#[test]
#[ignore = "slow, in CI"]
fn the_zoo_finds_a_leaked_socket() {
    if !has_namespaces() {
        return;
    }
    let (_lock, store) = (cluster_lock(), store());
    whitewater(&["zoo", "--store", text(store.path()), "leak-socket"])
        .expect(0)
        .says(&["exceeded the bound of 150 on descriptors"]);
    let run = only_run(store.path());
    assert_documented(&read_json(&run.join("verdict.json")));
    let page = fs::read_to_string(run.join("report.html")).unwrap();
    assert!(page.contains("not shown: whether anything grows"));
}

/// The correct server and one with all three leaks run side by side, each as a campaign of one run.
#[test]
#[ignore = "slow"]
fn leaks_are_reported_with_their_causes_and_the_correct_server_is_not() {
    if !has_namespaces() {
        return;
    }
    let (_lock, folder) = (cluster_lock(), store());
    let campaign = |name: &str, bugs: &[&str]| {
        let store = folder.path().join(name);
        let options = "campaign --scenarios growth --runs 1 --run-time 40s --nodes 3 --explain 0%";
        let mut args = Vec::from_iter(options.split(' ').chain(["--store", text(&store)]));
        args.extend(bugs.iter().flat_map(|bug| ["--bug", bug]));
        (whitewater(&args), store)
    };
    let leaks = ["never-compact", "leak-socket", "sessions-never-expire"];
    let ((correct, before), (leaky, after)) = std::thread::scope(|scope| {
        let correct = scope.spawn(|| campaign("correct", &[]));
        let leaky = campaign("leaky", &leaks);
        (correct.join().unwrap(), leaky)
    });
    let correct = correct.expect(0).says(&["none in 1 run"]);
    assert!(!correct.to_string().contains("GROWS"), "{correct}");
    leaky.expect(1).says(&["exceeded bound: "]);

    let merged = folder.path().join("merged");
    let [before, after, out] = [&before, &after, &merged].map(|it| text(it));
    whitewater(&["merge", after, "--against", before, "--out", out])
        .expect(1)
        .says(&["GROWS: descriptors with connections in 1 of 1 run, which is new"]);
    let summary = read_json(&merged.join("campaign.json"));
    let uses = summary["resources"]
        .as_object()
        .unwrap()
        .values()
        .next()
        .unwrap();
    assert_eq!(uses["sessions"]["grew"], json!({ "connections": 1 }));
    assert_eq!(uses["covered-entries"]["grew"], json!({ "operations": 1 }));
    assert_eq!(uses["threads"]["grew"], Value::Null);
}
