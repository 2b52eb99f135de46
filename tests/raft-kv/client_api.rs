//! Tests of the client API against real nodes.

use serde_json::json;

use crate::support::{Client, Cluster};

#[test]
fn one_node_serves_every_operation() {
    let cluster = Cluster::start(1, &[]);
    let run = |method: &str, path: &str, body| cluster.request(method, path, body);
    assert_eq!(run("GET", "/kv/k", None), json!({ "value": null }));
    assert_eq!(
        run("PUT", "/kv/k", Some(json!({ "value": "a" }))),
        json!({})
    );
    assert_eq!(
        run("POST", "/kv/k/append", Some(json!({ "value": "b" }))),
        json!({})
    );
    assert_eq!(run("GET", "/kv/k", None), json!({ "value": "ab" }));
    let cas = json!({ "old": "ab", "new": "c" });
    assert_eq!(
        run("POST", "/kv/k/cas", Some(cas.clone())),
        json!({ "swapped": true })
    );
    assert_eq!(
        run("POST", "/kv/k/cas", Some(cas)),
        json!({ "swapped": false })
    );
    assert_eq!(run("DELETE", "/kv/k", None), json!({ "existed": true }));
    assert_eq!(run("DELETE", "/kv/k", None), json!({ "existed": false }));
    let create = json!({ "old": null, "new": "d" });
    assert_eq!(
        run("POST", "/kv/k/cas", Some(create)),
        json!({ "swapped": true })
    );
    assert_eq!(
        run("POST", "/kv/%6b/append", Some(json!({ "value": "e" }))),
        json!({})
    );
    assert_eq!(run("GET", "/kv/k", None), json!({ "value": "de" }));
}

#[test]
fn a_transaction_reads_and_writes_several_keys_at_once() {
    let cluster = Cluster::start(1, &[]);
    let mut client = Client::connect(cluster.address(&cluster.leader())).unwrap();
    let mut transact = |steps, headers: &[_]| {
        let body = json!({ "steps": steps });
        client.send("POST", "/txn", Some(&body), headers).unwrap()
    };
    let steps =
        json!([{ "get": "k" }, { "append": ["k", "a"] }, { "put": ["l", "b"] }, { "get": "k" }]);
    let numbered = |number: u64| {
        let header = |name, value: u64| (name, value.to_string());
        [header("session-id", 7), header("request-number", number)]
    };
    let committed = json!({ "committed": true, "reads": [null, "a"] });
    for _ in 0..2 {
        let answer = transact(steps.clone(), &numbered(1));
        assert_eq!((answer.status, answer.body), (200, committed.clone()));
    }
    let answer = transact(steps, &numbered(2));
    assert_eq!(answer.body["reads"], json!(["a", "aa"]));
    let both = transact(json!([{ "get": "l" }, { "get": "k" }]), &[]);
    assert_eq!(both.body["reads"], json!(["b", "aa"]));
    assert_eq!(both.indexes, [None, answer.indexes[1]]);

    let half = "x".repeat(1 << 19);
    transact(json!([{ "put": ["k", half] }]), &[]);
    let answer = transact(json!([{ "get": "k" }, { "put": ["l", half] }]), &[]);
    assert_eq!(
        (answer.status, &answer.body["definite"]),
        (413, &json!(true))
    );
    assert_eq!(cluster.get("l"), json!("b"));
}

#[test]
fn an_answer_names_the_entry_of_its_change_and_the_last_one_applied() {
    let cluster = Cluster::start(1, &[]);
    let mut client = Client::connect(cluster.address(&cluster.leader())).unwrap();
    let mut indexes = |method: &str, path: &str, body: Option<serde_json::Value>| {
        let answer = client.send(method, path, body.as_ref(), &[]).unwrap();
        assert_eq!(answer.status, 200, "{answer:?}");
        answer.indexes
    };
    let [None, Some(start)] = indexes("GET", "/kv/k", None) else {
        panic!("expected an applied index and no change index");
    };
    let put = || Some(json!({ "value": "a" }));
    let cas = |old: &str| Some(json!({ "old": old, "new": "c" }));
    let rows = [
        ("PUT", "/kv/k", put(), [Some(1), Some(1)]),
        ("PUT", "/kv/l", put(), [Some(2), Some(2)]),
        ("GET", "/kv/k", None, [Some(1), Some(2)]),
        ("GET", "/kv/k?stale=true", None, [Some(1), Some(2)]),
        ("POST", "/kv/k/cas", cas("x"), [None, Some(3)]),
        ("POST", "/kv/k/cas", cas("a"), [Some(4), Some(4)]),
        ("GET", "/kv/k", None, [Some(4), Some(4)]),
        ("DELETE", "/kv/k", None, [Some(5), Some(5)]),
        ("DELETE", "/kv/k", None, [None, Some(6)]),
        ("GET", "/kv/k", None, [None, Some(6)]),
    ];
    for (method, path, body, since_start) in rows {
        let expected = since_start.map(|index| index.map(|index: u64| start + index));
        assert_eq!(indexes(method, path, body), expected, "{method} {path}");
    }
}

#[test]
fn invalid_requests_are_refused_with_a_reason() {
    let cluster = Cluster::start(1, &[]);
    let mut client = Client::connect(cluster.address(&cluster.leader())).unwrap();
    let session = |id: &str| ("session-id", id.to_owned());
    let check =
        |client: &mut Client, method, path: &str, body: &str, headers: &[_], status, says| {
            let answer = client
                .send_raw(method, path, body.as_bytes(), headers)
                .unwrap();
            assert_eq!(answer.status, status, "{method} {path} {body}: {answer:?}");
            assert_eq!(answer.body["definite"], true, "{answer:?}");
            let error = answer.body["error"].as_str().unwrap();
            assert!(error.contains(says), "{error}");
        };
    let client = &mut client;
    let value = r#"{"value":"v"}"#;
    let txn = |client: &mut Client, body, says| check(client, "POST", "/txn", body, &[], 400, says);
    txn(client, r#"{"steps":[{"take":"k"}]}"#, r#"{"get":"KEY"}"#);
    txn(client, r#"{"steps":[]}"#, "0 steps");
    txn(client, r#"{"steps":[{"get":""}]}"#, "1 to 1024");
    check(client, "GET", "/txn", "", &[], 405, "method");
    check(client, "GET", "/nowhere", "", &[], 404, "/kv/KEY");
    check(client, "POST", "/kv/k/nothing", "", &[], 404, "/kv/KEY");
    check(client, "PATCH", "/kv/k", "", &[], 405, "method");
    check(client, "GET", "/kv/", "", &[], 400, "1 to 1024");
    check(client, "GET", "/kv/%zz", "", &[], 400, "two digits");
    check(client, "GET", "/kv/%ff", "", &[], 400, "UTF-8");
    check(client, "PUT", "/kv/k", "{", &[], 400, r#"{"value":"…"}"#);
    check(
        client,
        "PUT",
        "/kv/k",
        r#"{"valeu":"x"}"#,
        &[],
        400,
        "valeu",
    );
    check(
        client,
        "POST",
        "/kv/k/cas",
        r#"{"new":"x"}"#,
        &[],
        400,
        "old",
    );
    check(
        client,
        "PUT",
        "/kv/k",
        value,
        &[session("x")],
        400,
        "session-id",
    );
    check(
        client,
        "PUT",
        "/kv/k",
        value,
        &[session("1")],
        400,
        "go together",
    );
    check(
        client,
        "POST",
        "/members",
        r#"{"add":"n2"}"#,
        &[],
        400,
        "NAME=IP",
    );
    check(
        client,
        "POST",
        "/members",
        r#"{"remove":"n1"}"#,
        &[],
        409,
        "last member",
    );
    let large = format!(r#"{{"value":"{}"}}"#, "x".repeat(2 << 20));
    let answer = client.send_raw("PUT", "/kv/k", large.as_bytes(), &[]);
    assert!(answer.is_err() || answer.is_ok_and(|answer| answer.status == 400));
    assert_eq!(cluster.get("k"), json!(null));
}
