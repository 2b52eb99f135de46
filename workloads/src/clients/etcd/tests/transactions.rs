//! Tests transactions against a scripted server and a real etcd.

use super::real::start;
use super::*;
use crate::clients::testing::{append_together, transaction};

const APPEND: &str = r#"[["r","a",null],["append","b",3]]"#;

/// The response to a read of `a` and `b`, where `a` was never written.
fn read_response() -> Act {
    let range = |kvs: &str| format!(r#"{{"response_range":{{{HEADER}{kvs}}}}}"#);
    let b = r#","kvs":[{"key":"Yg==","mod_revision":"4","value":"MQo="}]"#;
    let responses = [range(""), range(b)].join(",");
    ok(&format!(r#""succeeded":true,"responses":[{responses}]"#))
}

#[tokio::test]
async fn a_transaction_writes_only_if_its_read_set_is_unchanged() {
    let script = [read_response(), ok(r#""succeeded":true"#)];
    let (found, requests) = run(Data::Lists, script, &transaction(APPEND)).await;
    assert_eq!(found, r#"ok [["r" "a" nil] ["append" "b" 3]]"#);
    let compare = r#"POST /v3/kv/txn {"compare":[{"key":"YQ==","mod_revision":"0","target":"MOD"},{"key":"Yg==","mod_revision":"4","target":"MOD"}],"#;
    let puts = r#""success":[{"request_put":{"key":"Yg==","value":"MQozCg=="}}]}"#;
    assert_eq!(requests[1], format!("{compare}{puts}"));
    let read = r#"[["r","a",null],["r","b",null]]"#;
    let (found, requests) = run(Data::Lists, [read_response()], &transaction(read)).await;
    assert_eq!(found, r#"ok [["r" "a" nil] ["r" "b" [1]]]"#);
    assert_eq!(requests.len(), 1);
    let blind = [ok(r#""succeeded":true"#)];
    let write = r#"[["w","a",7],["r","a",null]]"#;
    let (found, requests) = run(Data::Registers, blind, &transaction(write)).await;
    assert_eq!(found, r#"ok [["w" "a" 7] ["r" "a" 7]]"#);
    assert!(requests[0].contains(r#""compare":[]"#), "{requests:?}");
}

#[tokio::test]
async fn a_transaction_is_unknown_only_after_its_writes_are_sent() {
    let error = r#"{"message":"etcdserver: request timed out","code":14}"#;
    for (script, expected) in [
        (vec![Act::Close], "fail n1: "),
        (
            vec![answer(500, error)],
            "fail n1: etcdserver: request timed out",
        ),
        (
            vec![ok(r#""succeeded":true"#)],
            "fail n1: unexpected answer",
        ),
        (
            vec![read_response(), ok("")],
            "fail n1: others have changed a key that it depends on",
        ),
        (vec![read_response(), Act::Close], "info n1: "),
        (
            vec![read_response(), answer(500, error)],
            "info n1: etcdserver: request timed out",
        ),
        (
            vec![read_response(), answer(200, "{}")],
            "info n1: unexpected answer",
        ),
    ] {
        let asked = script.len();
        let (found, requests) = run(Data::Lists, script, &transaction(APPEND)).await;
        assert!(found.starts_with(expected), "{found}, not {expected}");
        assert_eq!(requests.len(), asked, "nothing is sent twice");
    }
}

#[tokio::test]
async fn transactions_on_etcd_are_serializable() {
    let Some((daemon, address)) = start() else {
        return;
    };
    let mut registers = client(&[address], test_options(Data::Registers));
    let swap = transaction(r#"[["r","x",null],["w","x",1],["w","y",2],["r","y",null]]"#);
    let expected = r#"ok [["r" "x" nil] ["w" "x" 1] ["w" "y" 2] ["r" "y" 2]]"#;
    daemon
        .until(async || short(&registers.invoke(&swap).await) == expected)
        .await;
    let again = short(&registers.invoke(&swap).await);
    assert_eq!(again, expected.replace("nil", "1"));
    let written = registers.position();
    registers.invoke(&transaction(r#"[["r","x",null]]"#)).await;
    let read = registers.position();
    assert_eq!((read.as_of, read.change), (written.as_of, None));
    let lists = |_| -> Box<dyn Client> { Box::new(client(&[address], test_options(Data::Lists))) };
    append_together((0..3).map(lists).collect()).await;
}
