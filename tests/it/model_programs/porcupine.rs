//! The adapter for Porcupine's models, the question `search`, and the recipe for etcd's reports.

use super::*;

/// Turns the example's model into one with pointers, `Equal`, and only `StepContext`. A counter that
/// `Equal` ignores makes equal states look different.
const WITH_POINTERS: &str = r#"package main
import ("context"; "sync/atomic")
type boxed struct { value *string; serial int64 }
func init() {
    var serial atomic.Int64
    box := func(state any) any { value := state.(string); return &boxed{&value, serial.Add(1) % 2} }
    step := model.Step
    model.Step, model.Init = nil, func() any { return box("") }
    model.StepContext = func(_ context.Context, state, in, out any) (bool, any) {
        ok, next := step(*state.(*boxed).value, in, out)
        return ok, box(next)
    }
    model.Equal = func(a, b any) bool { return *a.(*boxed).value == *b.(*boxed).value }
    model.DescribeState = func(state any) string { return "box:" + *state.(*boxed).value }
}"#;

const KV: [&str; 3] = ["get", "put", "append"];

/// Builds the example with one more file, and requires the verdicts of the built-in model.
fn built(folder: &Path, more: &str) -> String {
    for name in ["go.mod", "main.go", "serve.go"] {
        fs::copy(
            format!("{ROOT}/examples/models/porcupine/{name}"),
            folder.join(name),
        )
        .unwrap();
    }
    fs::write(folder.join("more.go"), more).unwrap();
    let stand_in =
        format!("-replace=github.com/anishathalye/porcupine={ROOT}/tests/programs/porcupine");
    for args in [
        ["mod", "edit", &stand_in],
        ["build", "-buildvcs=false", "-o=model"],
    ] {
        let ended = Command::new("go")
            .args(args)
            .current_dir(folder)
            .output()
            .unwrap();
        assert!(ended.status.success(), "{ended:?}");
    }
    let program = text(&folder.join("model")).to_owned();
    agrees(
        folder,
        &program,
        KV,
        &["--model", "kv", "--initial", "\"\""],
    );
    program
}

#[test]
#[ignore = "slow, in CI"]
fn the_go_example_needs_few_round_trips_for_a_long_history() {
    if !there_is("go", "version") {
        return;
    }
    let folder = store();
    let program = built(folder.path(), "package main");
    let history = simulated(folder.path(), KV, 1, 2_000, 0);
    let said = check(&history, &program, &["--verbose"]).expect(0).stderr;
    assert!(
        said.split_whitespace().any(|word| word == "round_trips=3"),
        "{said}"
    );
}

#[test]
#[ignore = "slow, in CI"]
fn a_model_with_pointers_and_a_context_is_explained_in_its_own_words() {
    if !there_is("go", "version") {
        return;
    }
    let folder = store();
    let program = built(folder.path(), WITH_POINTERS);
    let judged = |found| {
        let rows = [
            (0, 2, "x", "a", ""),
            (2, 1, "y", "b", ""),
            (4, 2, "x", "c", ""),
            (6, 0, "x", "", found),
        ];
        let records = rows.into_iter().map(|(call, op, key, argument, result)| {
            let input = json!({"Op": op, "Key": key, "Value": argument});
            json!({"ClientId": 0, "Call": call, "Return": call + 1, "Input": input, "Output": {"Value": result}})
        });
        check(&written(folder.path(), records), &program, &[])
    };
    judged("ac").expect(0);
    let said = judged("c").expect(1).stdout;
    let culprit = said
        .lines()
        .find(|line| line.ends_with("impossible"))
        .unwrap();
    assert!(
        culprit.contains("get of \"c\"") && said.contains("box:ac"),
        "{said}"
    );
}

#[test]
fn a_wrong_search_changes_no_verdict() {
    if !has_python() {
        return;
    }
    let folder = store();
    let rows = [
        (1, "dict(refuted=True)", 0),
        (1, "dict()", 0),
        (0, "dict(order=[[1, 0], [0, 1]])", 1),
        (0, "dict(order=[[0, 1]])", 1),
        (0, "dict(order=[[0, 1], [0, 1]])", 1),
        (0, "dict(order=[[0, 1], [1, 1]])", 4),
        (1, "dict(order=[[2, 1]])", 4),
    ];
    for (found, proposal, code) in rows {
        let source = format!(
            "import json, sys
for q in map(json.loads, sys.stdin):
    print(json.dumps(dict(
        init=dict(state=0, knows=['search']),
        describe=dict(id=int(q.get('f') == 'read')),
        step=dict(ok=q['state'] == {found}, state=q['state']) if q.get('id') else dict(ok=True, state=1),
        search=dict(parts=[{proposal}]),
    )[q['type']]))"
        );
        let history = write_and_read(folder.path(), found);
        check(&history, &python(folder.path(), &source), &[]).expect(code);
    }
}

#[test]
fn etcds_timeouts_are_resolved_only_as_far_as_the_watches_saw() {
    if !has_python() {
        return;
    }
    let folder = store();
    let client = folder.path().join("client-1");
    fs::create_dir(&client).unwrap();
    let put = |value: &str| json!({"Type": "put-operation", "Key": "k", "Value": {"Value": value}, "Revision": 2});
    let record = |call: u64, value, output| {
        let steps = json!([{"Type": "put-operation", "Put": put(value)}]);
        let input = json!({"Type": "txn", "Txn": {"OperationsOnSuccess": steps}});
        format!(
            "{:#}\n",
            json!({"ClientId": call, "Call": call, "Return": 5, "Input": input, "Output": output})
        )
    };
    let watch = json!({"Responses": [{"Time": 9, "Events": [put("a")]}]});
    fs::write(client.join("watch.json"), watch.to_string()).unwrap();
    for (second, last_revision, expected) in [
        ("b", 3, json!([[1, 9], [3, 5]])),
        ("b", 4, json!([[1, 9], [2, null], [3, 5]])),
        ("a", 3, json!([[1, null], [2, null], [3, 5]])),
    ] {
        let records = [
            record(1, "a", json!({"Error": "timeout"})),
            record(2, second, json!({"Error": "timeout"})),
            record(
                3,
                "c",
                json!({"Txn": {"Failure": false}, "Revision": last_revision}),
            ),
        ];
        fs::write(client.join("operations.json"), records.concat()).unwrap();
        let script = format!("{ROOT}/examples/models/etcd/resolve.py");
        let ended = Command::new("python3")
            .arg(script)
            .arg(folder.path())
            .output()
            .unwrap();
        let kept = serde_json::Deserializer::from_slice(&ended.stdout).into_iter::<Value>();
        let times = kept
            .flatten()
            .map(|record| json!([record["Call"], record["Return"]]));
        assert_eq!(times.collect::<Value>(), expected, "{ended:?}");
    }
}

#[test]
#[ignore = "slow, in CI"]
fn a_late_violation_is_explained_by_the_operations_around_it() {
    if !there_is("go", "version") {
        return;
    }
    let folder = store();
    let program = built(folder.path(), "package main");
    let value = |appends| String::from_iter((1..=appends).map(|number| format!("{number},")));
    let rounds = (1..=40).flat_map(|round| {
        [
            (2, format!("{round},"), String::new()),
            (0, String::new(), value(round.min(39))),
        ]
    });
    let records = (0..).zip(rounds).map(|(number, (op, argument, result))| {
        let input = json!({"Op": op, "Key": "x", "Value": argument});
        json!({"ClientId": 0, "Call": 2 * number, "Return": 2 * number + 1, "Input": input, "Output": {"Value": result}})
    });
    let verdict = check(&written(folder.path(), records), &program, &["--json"])
        .expect(1)
        .json();
    assert_eq!(
        verdict["counterexample"]["operations"]
            .as_array()
            .map(Vec::len),
        Some(3),
        "{verdict}"
    );
}
