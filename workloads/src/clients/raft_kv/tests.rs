//! Tests the client against misbehaving servers.

use std::net::SocketAddr;

use histories::Value;

use super::*;
use crate::clients::scripted::{Act, Scripted, answer, http, redirect};
use crate::clients::testing::{NEVER_MS, invocation, nodes, refusing, short};

/// Long enough for a request to reach a server on a busy machine, short enough to wait for.
const SOON_MS: u64 = 500;
const OK: &str = r#"{"value":"7"}"#;

/// Options under which nothing times out and failures return at once.
fn test_options() -> RaftKvOptions {
    RaftKvOptions {
        timeout_ms: NEVER_MS,
        attempt_timeout_ms: NEVER_MS,
        attempts: 1,
        retry_pause_ms: 0,
        sessions: true,
        fail_pause_ms: 0,
    }
}

/// Opens client 0 as process 40. Its home is the first node.
fn client(addresses: &[SocketAddr], options: RaftKvOptions) -> RaftKv {
    let mut client = RaftKv::new(1, 0, nodes(addresses), options);
    client.open(40);
    client
}

fn read() -> Invocation {
    invocation("read", Value::Nil)
}

fn write(number: i64) -> Invocation {
    invocation("write", number)
}

/// Runs one operation against a node that performs `act`. The outcome must be one of `expected`.
async fn check(act: Act, invocation: Invocation, expected: &[&str]) {
    let server = Scripted::start([act.clone()]).await;
    let completion = client(&[server.address], test_options())
        .invoke(&invocation)
        .await;
    let found = short(&completion);
    assert!(
        expected.iter().any(|start| found.starts_with(start)),
        "{act:?}: {found}"
    );
    assert_eq!(completion.node.as_deref(), Some("n1"), "{act:?}");
    assert!(
        server.connections() <= 1,
        "{act:?} made the client try again"
    );
}

#[tokio::test]
async fn outcomes_are_classified_conservatively() {
    for invocation in [read(), write(7)] {
        check(Act::Close, invocation.clone(), &["info n1: "]).await;
        // Sending races with the close, so either outcome is correct.
        check(
            Act::CloseUnread,
            invocation.clone(),
            &["info n1: ", "fail n1: "],
        )
        .await;
        let whole = http(200, "", OK);
        for torn in [&whole[..4], &whole[..20], &whole[..whole.len() - 3]] {
            check(
                Act::WriteAndClose(torn.to_owned()),
                invocation.clone(),
                &["info n1: "],
            )
            .await;
        }
        let endless = format!("HTTP/1.1 200 X\r\ncontent-length: {}\r\n\r\n", 1_u64 << 40);
        let too_long =
            Act::WriteAndClose(endless + &"x".repeat(crate::clients::tcp::ANSWER_BYTES_MAX + 1));
        check(too_long, invocation.clone(), &["info n1: broken answer"]).await;
        let garbage = Act::WriteAndClose("\u{1}\u{2} what?\r\n\r\n".to_owned());
        check(garbage, invocation.clone(), &["info n1: "]).await;
        check(
            answer(200, "what?"),
            invocation.clone(),
            &["info n1: unexpected answer 200"],
        )
        .await;
        let no_leader = answer(503, r#"{"error":"no leader","definite":true}"#);
        check(no_leader, invocation.clone(), &["fail n1: no leader"]).await;
        let doubtful = answer(500, r#"{"error":"lost leadership","definite":false}"#);
        check(doubtful, invocation.clone(), &["info n1: lost leadership"]).await;
    }
    check(answer(200, OK), read(), &["ok 7"]).await;
    check(answer(200, "{}"), write(7), &["ok nil"]).await;
}

#[tokio::test]
async fn a_refused_connection_is_a_failure_and_the_next_operation_goes_elsewhere() {
    let server = Scripted::start([answer(200, OK)]).await;
    let mut client = client(&[refusing().await, server.address], test_options());
    let completion = client.invoke(&read()).await;
    assert!(
        short(&completion).starts_with("fail n1: cannot connect: "),
        "{completion:?}"
    );
    // One operation in five goes to the home node. The others go to the node that responds.
    let mut answered = 0;
    for _ in 0..20 {
        let completion = client.invoke(&read()).await;
        answered += usize::from(short(&completion) == "ok 7");
        assert!(
            matches!(completion.outcome, Outcome::Ok(_) | Outcome::Fail),
            "{completion:?}"
        );
    }
    assert_eq!(server.requests().len(), answered);
    assert!((10..20).contains(&answered), "{answered}");
}

#[tokio::test]
async fn no_answer_in_time_is_unknown() {
    let server = Scripted::start([Act::Hang]).await;
    let options = RaftKvOptions {
        timeout_ms: 500,
        ..test_options()
    };
    for invocation in [read(), write(7)] {
        let completion = client(&[server.address], options.clone())
            .invoke(&invocation)
            .await;
        assert_eq!(short(&completion), "info n1: no answer in time");
    }
    // With no time at all nothing can have been sent.
    let options = RaftKvOptions {
        timeout_ms: 0,
        ..options
    };
    let completion = client(&[server.address], options).invoke(&write(7)).await;
    assert!(
        !matches!(completion.outcome, Outcome::Ok(_)),
        "{completion:?}"
    );
}

#[tokio::test]
async fn a_redirect_is_followed_and_remembered() {
    let leader = Scripted::start([answer(200, "{}")]).await;
    let follower = Scripted::start([redirect(leader.address)]).await;
    let mut client = client(&[follower.address, leader.address], test_options());
    let completion = client.invoke(&write(1)).await;
    assert_eq!(short(&completion), "ok nil via n1 n2");
    assert_eq!(completion.node.as_deref(), Some("n2"));
    // A redirected request keeps its number. The client still visits its home node at times.
    let mut visits_home = 1;
    for number in 2..60 {
        match short(&client.invoke(&write(number)).await).as_str() {
            "ok nil via n1 n2" => visits_home += 1,
            direct => assert_eq!(direct, "ok nil"),
        }
    }
    assert_eq!(follower.requests().len(), visits_home);
    assert!((4..30).contains(&visits_home), "{visits_home}");
    let expected: Vec<String> = (1..60)
        .map(|i| format!(r#"PUT /kv/k [40/{i}] {{"value":"{i}"}}"#))
        .collect();
    assert_eq!(leader.requests(), expected);
    assert!(
        follower
            .requests()
            .iter()
            .all(|request| expected.contains(request))
    );
}

#[tokio::test]
async fn positions_come_from_the_headers() {
    let with_position = Act::Write(http(200, "change-index: 5\r\napplied-index: 9\r\n", OK));
    let refused = answer(503, r#"{"error":"no leader","definite":true}"#);
    let server = Scripted::start([
        with_position.clone(),
        refused,
        answer(200, OK),
        with_position,
    ])
    .await;
    let mut client = client(&[server.address], test_options());
    let position = |change, as_of, stale| Position {
        change,
        as_of,
        stale,
    };
    let nowhere = Position::default();
    client.invoke(&read()).await;
    assert_eq!(client.position(), position(Some(5), Some(9), false));
    client.invoke(&read()).await;
    assert_eq!(client.position(), nowhere, "it failed");
    client.invoke(&read()).await;
    assert_eq!(
        client.position(),
        nowhere,
        "an older server sends no position"
    );
    assert!(client.keep_to(Some("n1"), true));
    client.invoke(&read()).await;
    assert_eq!(client.position(), position(Some(5), None, true));
    assert_eq!(
        server.requests()[2..],
        ["GET /kv/k", "GET /kv/k?stale=true"]
    );
}

#[tokio::test]
async fn a_pinned_client_contacts_only_its_node() {
    let leader = Scripted::start([answer(200, OK)]).await;
    let follower = Scripted::start([redirect(leader.address)]).await;
    let mut client = client(&[leader.address, follower.address], test_options());
    assert!(client.keep_to(Some("n2"), false));
    assert!(!client.keep_to(Some("n3"), false), "no such node");
    for number in 1..20 {
        let found = short(&client.invoke(&read()).await);
        let expected = format!("fail n2: not the leader, which is at {}", leader.address);
        assert_eq!(found, expected);
        assert_eq!(
            (leader.requests().len(), follower.requests().len()),
            (0, number)
        );
    }
    assert!(client.keep_to(None, false));
    while short(&client.invoke(&read()).await) != "ok 7" {}
}

#[tokio::test]
async fn redirects_are_limited() {
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0")
        .await
        .expect("a free loopback port");
    let own = listener.local_addr().expect("it is bound");
    let server = Scripted::serve(listener, [redirect(own)]);
    let completion = client(&[server.address], test_options())
        .invoke(&write(7))
        .await;
    assert_eq!(
        short(&completion),
        "fail redirected more than 3 times via n1 n1 n1 n1"
    );
    assert_eq!(server.requests().len(), 4);

    let stranger = refusing().await;
    let server = Scripted::start([redirect(stranger)]).await;
    let completion = client(&[server.address], test_options())
        .invoke(&write(7))
        .await;
    let expected = format!("fail n1: redirected to {stranger}, which is not a node");
    assert_eq!(short(&completion), expected);
}

#[tokio::test]
async fn an_unanswered_attempt_is_retried_on_another_node_with_the_same_number() {
    for silence in [
        Act::Hang,
        Act::Close,
        Act::WriteAndClose("HTTP/1.1 2".to_owned()),
    ] {
        let silent = Scripted::start([silence.clone()]).await;
        let serving = Scripted::start([answer(200, "{}")]).await;
        let is_hang = matches!(silence, Act::Hang);
        let attempt_timeout_ms = if is_hang { SOON_MS } else { NEVER_MS };
        let options = RaftKvOptions {
            attempts: 2,
            attempt_timeout_ms,
            ..test_options()
        };
        let nodes = [silent.address, serving.address];
        let completion = client(&nodes, options.clone()).invoke(&write(7)).await;
        assert_eq!(short(&completion), "ok nil via n1 n2", "{silence:?}");
        assert_eq!(silent.requests(), [r#"PUT /kv/k [40/1] {"value":"7"}"#]);
        assert_eq!(serving.requests(), silent.requests());

        // Without a session a retry could apply the write twice, so there is no retry.
        let options = RaftKvOptions {
            sessions: false,
            timeout_ms: 200,
            ..options
        };
        let completion = client(&nodes, options).invoke(&write(8)).await;
        assert!(
            short(&completion).starts_with("info n1: "),
            "{silence:?} {completion:?}"
        );
        assert!(completion.path.is_empty());
        assert_eq!(silent.requests()[1], r#"PUT /kv/k {"value":"8"}"#);
        assert_eq!(serving.requests().len(), 1);
    }
}

#[tokio::test]
async fn retries_rotate_through_the_nodes_up_to_the_limit() {
    let no_leader = || answer(503, r#"{"error":"no leader","definite":true}"#);
    let first = Scripted::start([Act::Close, answer(200, "{}")]).await;
    let second = Scripted::start([no_leader()]).await;
    let nodes = [first.address, second.address];
    let options = RaftKvOptions {
        attempts: 3,
        ..test_options()
    };
    let completion = client(&nodes, options.clone()).invoke(&write(7)).await;
    assert_eq!(short(&completion), "ok nil via n1 n2 n1");
    assert_eq!(first.requests(), [r#"PUT /kv/k [40/1] {"value":"7"}"#; 2]);
    assert_eq!(second.requests(), first.requests()[..1]);

    let first = Scripted::start([Act::Close, no_leader()]).await;
    let completion = client(&[first.address], options).invoke(&write(7)).await;
    assert_eq!(completion.outcome, Outcome::Info, "{completion:?}");
    assert_eq!((first.requests().len(), completion.path.len()), (3, 3));
    let error = completion.error.unwrap_or_default();
    assert_eq!(
        error.matches("no leader").count(),
        1,
        "each reason once: {error}"
    );
}

#[tokio::test]
async fn an_unknown_outcome_stays_unknown_after_a_later_failure() {
    let silent = Scripted::start([Act::Close]).await;
    let refused = answer(503, r#"{"error":"no leader","definite":true}"#);
    let refusing = Scripted::start([refused]).await;
    let options = RaftKvOptions {
        attempts: 2,
        ..test_options()
    };
    let mut client = client(&[silent.address, refusing.address], options);
    let found = short(&client.invoke(&write(7)).await);
    assert!(
        found.starts_with("info n1: ") && found.contains("; n2: no leader"),
        "{found}"
    );
    // A failure on the first attempt is definite, and is not retried.
    assert!(client.keep_to(Some("n2"), false));
    assert_eq!(short(&client.invoke(&write(8)).await), "fail n2: no leader");
    assert_eq!((silent.requests().len(), refusing.requests().len()), (1, 2));
}

#[tokio::test]
async fn a_new_process_has_a_new_session() {
    let server = Scripted::start([answer(200, "{}")]).await;
    let mut client = client(&[server.address], test_options());
    client.invoke(&write(1)).await;
    client.invoke(&write(2)).await;
    assert_eq!(server.connections(), 1, "a connection is kept");
    client.open(50);
    client.invoke(&write(3)).await;
    assert_eq!(server.connections(), 2);
    let sessions: Vec<String> = server
        .requests()
        .iter()
        .map(|request| request[10..16].to_owned())
        .collect();
    assert_eq!(sessions, ["[40/1]", "[40/2]", "[50/1]"]);
}

#[tokio::test]
async fn a_closed_idle_connection_is_reopened_without_resending() {
    let script = [Act::WriteAndClose(http(200, "", OK)), answer(200, OK)];
    let server = Scripted::start(script).await;
    let mut client = client(&[server.address], test_options());
    assert_eq!(short(&client.invoke(&read()).await), "ok 7");
    server.closed.notified().await;
    assert_eq!(short(&client.invoke(&read()).await), "ok 7");
    assert_eq!((server.connections(), server.requests().len()), (2, 2));
}

#[tokio::test]
async fn an_unsupported_operation_fails_before_anything_is_sent() {
    let server = Scripted::start([answer(200, "{}")]).await;
    let odd = Invocation {
        f: "increment".into(),
        ..read()
    };
    let completion = client(&[server.address], test_options()).invoke(&odd).await;
    assert_eq!(
        short(&completion),
        "fail raft-kv has no operation increment"
    );
    assert_eq!((completion.node, server.connections()), (None, 0));
    assert_eq!(
        short(&client(&[], test_options()).invoke(&read()).await),
        "fail no nodes"
    );
}

fn txn(steps: Vec<Value>) -> Invocation {
    Invocation {
        key: None,
        ..invocation("txn", Value::List(steps))
    }
}

fn step(f: &str, key: &str, value: impl Into<Value>) -> Value {
    Value::List(vec![f.into(), key.into(), value.into()])
}

#[tokio::test]
async fn a_transaction_returns_its_reads_or_aborts() {
    let mixed = || {
        let read = |key| step("r", key, Value::Nil);
        txn(vec![
            read("a"),
            step("append", "a", 5),
            step("w", "b", -7),
            read("b"),
            read("c"),
        ])
    };
    let reads = r#"{"committed":true,"reads":["3 4 ","-7",null]}"#;
    let server = Scripted::start([answer(200, reads)]).await;
    let completion = client(&[server.address], test_options())
        .invoke(&mixed())
        .await;
    let expected =
        r#"ok [["r" "a" [3 4]] ["append" "a" 5] ["w" "b" -7] ["r" "b" -7] ["r" "c" nil]]"#;
    assert_eq!(short(&completion), expected);
    let steps = r#"{"get":"a"},{"append":["a","5 "]},{"put":["b","-7"]},{"get":"b"},{"get":"c"}"#;
    let request = format!(r#"POST /txn [40/1] {{"steps":[{steps}]}}"#);
    assert_eq!(server.requests(), [request]);

    let aborted = answer(200, r#"{"committed":false}"#);
    check(aborted, mixed(), &["fail aborted"]).await;
    // Too few reads, too many reads and malformed values all give an unknown outcome.
    for reads in [
        "[null,null]",
        "[null,null,null,null]",
        r#"["3  4 ",null,null]"#,
        r#"["x",null,null]"#,
    ] {
        let answered = answer(200, &format!(r#"{{"committed":true,"reads":{reads}}}"#));
        check(answered, mixed(), &["info n1: unexpected answer 200"]).await;
    }
    let odd = txn(vec![step("cas", "a", 5)]);
    let refused = client(&[server.address], test_options()).invoke(&odd).await;
    assert_eq!(
        short(&refused),
        r#"fail a txn of the value [["cas" "a" 5]]"#
    );
}

#[tokio::test]
async fn an_abort_also_settles_earlier_attempts() {
    let silent = Scripted::start([Act::Close]).await;
    let deciding = Scripted::start([answer(200, r#"{"committed":false}"#)]).await;
    let options = RaftKvOptions {
        attempts: 3,
        ..test_options()
    };
    let mut client = client(&[silent.address, deciding.address], options);
    let completion = client.invoke(&txn(vec![step("w", "a", 5)])).await;
    assert!(
        short(&completion).starts_with("fail aborted"),
        "{completion:?}"
    );
    assert_eq!(deciding.requests(), silent.requests());
}
