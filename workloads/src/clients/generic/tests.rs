//! Tests the client against misbehaving servers.

use std::net::SocketAddr;
use std::sync::Arc;

use histories::{Position, Value};
use serde_json::json;
use tokio::net::TcpListener;

use crate::client::Client;
use crate::clients::generic::{Http, client::Generic};
use crate::clients::scripted::{Act, Scripted, answer, http, redirect};
use crate::clients::testing::refusing;
use crate::clients::{Login, Node, protocol};
use crate::operation::{Completion, Invocation, Outcome};

/// A timeout that no test reaches.
const NEVER_MS: u64 = 60_000;
/// Long enough for a request to reach a server on a busy machine, short enough to wait for.
const SOON_MS: u64 = 500;

/// Client 0 of these nodes.
fn client(addresses: &[SocketAddr], timeout_ms: u64) -> Generic {
    let options = json!({
        "fail_pause_ms": 0,
        "answers": [
            { "status": 307, "is": "redirect" },
            { "status": 503, "is": "fail" },
            { "status": 421, "is": "redirect", "to": { "pointer": "/leader" } },
        ],
        "position": { "header": "change-index" },
        "operations": {
            "read": {
                "path": "/kv/{key}",
                "answers": [{ "status": 200, "ok": { "pointer": "/value" } }],
                "position": { "header": "change-index" },
                "as_of": { "header": "applied-index" },
                "stale": { "path": "/kv/{key}?stale=true" },
            },
            "write": {
                "method": "PUT",
                "path": "/kv/{key}",
                "json": { "value": "{value}" },
                "answers": [{ "status": 200, "ok": "nil" }],
            },
            "cas": {
                "method": "PUT",
                "path": "/kv/{key}?version={version}",
                "body": "{new}",
                "after": "read",
                "keep": { "version": { "pointer": "/version" } },
                "answers": [{ "status": 200, "ok": "true" }, { "status": 409, "is": "fail" }],
            },
        },
    });
    let options: Http = serde_json::from_value(options).expect("options");
    let node = |(place, &address): (usize, &SocketAddr)| Node {
        name: format!("n{}", place + 1).into(),
        address,
    };
    let nodes = addresses.iter().enumerate().map(node).collect();
    let setting = protocol::Setting::new(1, nodes, "kv", timeout_ms, Default::default());
    let mut client = Generic::of(0, &setting, options.0);
    client.open(40);
    client
}

fn invocation(f: &str, value: impl Into<Value>) -> Invocation {
    Invocation {
        f: f.into(),
        key: Some("k".into()),
        value: value.into(),
    }
}

fn read() -> Invocation {
    invocation("read", Value::Nil)
}

/// Formats a completion as `ok VALUE`, `fail WHY` or `info WHY`, followed by its path, if any.
fn short(completion: &Completion) -> String {
    let error = completion.error.as_deref().unwrap_or_default();
    let path = completion.path.join(" ");
    let outcome_text = match &completion.outcome {
        Outcome::Ok(value) => format!("ok {value}"),
        Outcome::Fail => format!("fail {error}"),
        Outcome::Info => format!("info {error}"),
    };
    if path.is_empty() {
        outcome_text
    } else {
        format!("{outcome_text} via {path}")
    }
}

#[tokio::test]
async fn outcomes_are_classified_conservatively() {
    let whole = http(200, "", r#"{"value":7}"#);
    let torn = Act::WriteAndClose(whole[..whole.len() - 3].to_owned());
    for (act, of_read, of_write) in [
        (answer(200, r#"{"value":7}"#), "ok 7", "ok nil"),
        (
            answer(200, "garbage"),
            "info n1: unexpected answer 200",
            "ok nil",
        ),
        (
            answer(500, "oops"),
            "info n1: unexpected answer 500",
            "info n1: unexpected",
        ),
        (
            answer(503, "busy"),
            "fail n1: answer 503",
            "fail n1: answer 503",
        ),
        (
            Act::Write("garbage\r\n\r\n".into()),
            "info n1: ",
            "info n1: ",
        ),
        (Act::Close, "info n1: ", "info n1: "),
        (torn, "info n1: ", "info n1: "),
    ] {
        for (invocation, expected) in [(read(), of_read), (invocation("write", 3), of_write)] {
            let server = Scripted::start([act.clone()]).await;
            let completion = client(&[server.address], NEVER_MS)
                .invoke(&invocation)
                .await;
            let found = short(&completion);
            assert!(
                found.starts_with(expected),
                "{act:?}: {found}, not {expected}"
            );
            assert_eq!(server.requests().len(), 1, "{act:?}: sent once");
        }
    }
}

#[tokio::test]
async fn a_refused_login_fails() {
    let write = json!({ "path": "/", "answers": [{ "status": 200, "ok": "nil" }] });
    let options = json!({ "fail_pause_ms": 0, "operations": { "write": write } });
    let options: Arc<Http> = Arc::new(serde_json::from_value(options).expect("options"));
    for (token, expected) in [(Some("x"), Outcome::Fail), (None, Outcome::Info)] {
        let server = Scripted::start([answer(401, "who?")]).await;
        let (name, address) = ("n1".into(), server.address);
        let mut setting = protocol::Setting::new(
            1,
            [Node { name, address }].into(),
            "kv",
            NEVER_MS,
            Default::default(),
        );
        setting.login = token.map(|it| Login::Token(it.into()));
        let mut client = protocol::Protocol::client(&*options, 0, &setting);
        client.open(0);
        assert_eq!(
            client.invoke(&invocation("write", 3)).await.outcome,
            expected
        );
    }
}

#[tokio::test]
async fn a_timeout_after_sending_is_unknown() {
    let server = Scripted::start([Act::Hang]).await;
    let mut client = client(&[server.address], SOON_MS);
    let completion = client.invoke(&invocation("write", 3)).await;
    assert_eq!(short(&completion), "info n1: no answer in time");
    assert_eq!(server.requests(), [r#"PUT /kv/k {"value":3}"#]);
}

#[tokio::test]
async fn an_unsent_request_fails_and_the_client_moves_to_the_next_node() {
    let server = Scripted::start([answer(200, r#"{"value":null}"#)]).await;
    let mut client = client(&[refusing().await, server.address], NEVER_MS);
    let completions = [client.invoke(&read()).await, client.invoke(&read()).await];
    let found = completions.each_ref().map(short);
    assert!(found[0].starts_with("fail n1: cannot connect"), "{found:?}");
    assert_eq!(found[1], "ok nil");
    assert_eq!(completions[1].node.as_deref(), Some("n2"));
}

#[tokio::test]
async fn redirects_are_limited_and_go_only_to_nodes() {
    let second = Scripted::start([answer(200, "{}")]).await;
    let first = Scripted::start([redirect(second.address)]).await;
    let mut both = client(&[first.address, second.address], NEVER_MS);
    let completion = both.invoke(&invocation("write", 3)).await;
    assert_eq!(short(&completion), "ok nil via n1 n2");
    let astray = Scripted::start([redirect(([127, 0, 0, 9], 9).into())]).await;
    let found = short(&client(&[astray.address], NEVER_MS).invoke(&read()).await);
    assert!(found.contains("which is not a node"), "{found}");

    let listener = TcpListener::bind("127.0.0.1:0").await.expect("a free port");
    let address = listener.local_addr().expect("it is bound");
    let circle = Scripted::serve(listener, [redirect(address)]);
    let found = short(&client(&[circle.address], NEVER_MS).invoke(&read()).await);
    assert_eq!(found, "fail n1: redirected too often via n1 n1 n1 n1");
}

#[tokio::test]
async fn positions_are_reported_and_a_pinned_node_serves_stale_reads() {
    let with_position = Act::Write(http(
        200,
        "change-index: 5\r\napplied-index: 9\r\n",
        r#"{"value":7}"#,
    ));
    let first = Scripted::start([with_position.clone()]).await;
    let second = Scripted::start([redirect(first.address), with_position]).await;
    let mut client = client(&[first.address, second.address], NEVER_MS);
    let position = |change, as_of, stale| Position {
        change,
        as_of,
        stale,
    };
    client.invoke(&read()).await;
    assert_eq!(client.position(), position(Some(5), Some(9), false));
    assert!(client.keep_to(Some("n2"), false));
    let found = short(&client.invoke(&read()).await);
    assert!(found.ends_with("which is not to be asked"), "{found}");
    assert_eq!(client.position(), Position::default());
    assert!(client.keep_to(Some("n2"), true));
    for _ in 0..10 {
        client.invoke(&read()).await;
        assert_eq!(client.position(), position(Some(5), None, true));
    }
    client.invoke(&invocation("write", 7)).await;
    assert_eq!(client.position(), position(Some(5), None, false));
    assert_eq!(first.requests().len(), 1);
    assert_eq!(second.requests()[1..11], ["GET /kv/k?stale=true"; 10]);
    assert_eq!(second.requests()[11], r#"PUT /kv/k {"value":7}"#);
}

#[tokio::test]
async fn an_undefined_operation_is_not_sent() {
    let server = Scripted::start([answer(200, "{}")]).await;
    let mut client = client(&[server.address], NEVER_MS);
    let found = short(&client.invoke(&invocation("delete", Value::Nil)).await);
    assert_eq!(found, "fail the client has no operation delete");
    assert_eq!(server.connections(), 0);
}

#[tokio::test]
async fn a_cas_by_version_reads_first_and_swaps_only_what_it_expects() {
    let held = answer(200, r#"{"value":7,"version":12}"#);
    let pair = |old: i64| invocation("cas", Value::List(vec![old.into(), 8.into()]));
    let rows = [
        (7, answer(200, ""), "ok true", 2),
        (7, answer(409, "another version"), "fail n1: answer 409", 2),
        (7, Act::Close, "info n1: ", 2),
        // The read finds a different value, so no write is sent.
        (6, answer(200, ""), "ok false", 1),
    ];
    for (old, act, expected, requests) in rows {
        let server = Scripted::start([held.clone(), act]).await;
        let mut client = client(&[server.address], NEVER_MS);
        let found = short(&client.invoke(&pair(old)).await);
        assert!(found.starts_with(expected), "{found}, not {expected}");
        let all = ["GET /kv/k", "PUT /kv/k?version=12 8"];
        assert_eq!(server.requests(), all[..requests]);
    }
    // If the read gets no response, the cas fails definitely.
    let server = Scripted::start([Act::Close]).await;
    let found = short(&client(&[server.address], NEVER_MS).invoke(&pair(7)).await);
    assert!(found.starts_with("fail "), "{found}");
}

#[tokio::test]
async fn a_redirect_may_name_the_node_in_its_body() {
    for leader in [r#"{"leader":2}"#, r#"{"leader":"n2"}"#] {
        let second = Scripted::start([answer(200, "{}")]).await;
        let first = Scripted::start([answer(421, leader)]).await;
        let mut both = client(&[first.address, second.address], NEVER_MS);
        let completion = both.invoke(&invocation("write", 3)).await;
        assert_eq!(short(&completion), "ok nil via n1 n2", "{leader}");
    }
    let lost = Scripted::start([answer(421, "{}")]).await;
    let found = short(&client(&[lost.address], NEVER_MS).invoke(&read()).await);
    assert!(found.contains("named no leader"), "{found}");
}

#[cfg(unix)]
#[tokio::test]
async fn a_command_is_judged_by_its_exit_code_and_both_outputs() {
    for (script, expected) in [
        ("echo noise >&2; cat", "ok 411"),
        ("true", "ok nil"),
        ("echo 7; exit 1", "info n1: unexpected exit code 1"),
        ("echo busy >&2; exit 1", "fail"),
        ("echo 7; kill -9 $$", "info n1: sh ended"),
        ("no-such-program", "info n1: cannot run sh"),
    ] {
        let rules = json!([{ "matches": "^$", "ok": "nil" }, { "ok": "body" }, { "matches": "busy", "is": "fail" }]);
        let operation = json!({ "command": ["sh", "-c", script], "send": "{session}{sequence}", "answers": rules });
        let options: super::Command =
            serde_json::from_value(json!({ "operations": { "read": operation } }))
                .expect("options");
        let nodes = [Node {
            name: "n1".into(),
            address: refusing().await,
        }];
        let setting =
            protocol::Setting::new(1, nodes.into(), "register", NEVER_MS, Default::default());
        let mut client = protocol::Protocol::client(&options, 0, &setting);
        client.open(40);
        let found = short(&client.invoke(&read()).await);
        assert!(found.starts_with(expected), "{script}: {found}");
        assert_eq!(
            setting.complaints.first().is_some(),
            script == "no-such-program"
        );
    }
}

#[tokio::test]
async fn lines_count_only_once_the_answer_is_whole() {
    use tokio::io::{AsyncReadExt, AsyncWriteExt};
    for (sent, expected) in [
        ("VALUE\r\n12\r\nEND\r\n", "ok 12"),
        ("VALUE\r\n1", "info n1: after"),
    ] {
        let listener = TcpListener::bind("127.0.0.1:0").await.expect("a free port");
        let nodes = [Node {
            name: "n1".into(),
            address: listener.local_addr().expect("it is bound"),
        }];
        let server = tokio::spawn(async move {
            let (mut stream, mut request) = (listener.accept().await?.0, [0; 7]);
            stream.write_all(b"version 3\n> ").await?;
            stream.read_exact(&mut request).await?;
            stream.write_all(sent.as_bytes()).await.map(|()| request)
        });
        let operation =
            json!({ "send": "get {key}", "answers": [{ "ok": { "pattern": "\\d+" } }] });
        let options = json!({ "greeting": "> $", "newline": "\r\n", "until": "END\r\n", "operations": { "read": operation } });
        let options: super::Lines = serde_json::from_value(options).expect("options");
        let setting =
            protocol::Setting::new(1, nodes.into(), "register", NEVER_MS, Default::default());
        let found = short(
            &protocol::Protocol::client(&options, 0, &setting)
                .invoke(&read())
                .await,
        );
        assert!(found.starts_with(expected), "{found}");
        assert_eq!(
            &server.await.expect("it ended").expect("it served"),
            b"get k\r\n"
        );
    }
}
