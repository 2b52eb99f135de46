//! Tests watches against misbehaving servers.

use super::*;

/// Returns the start of a streaming response with these lines.
fn stream(lines: &[&str]) -> String {
    let head = "HTTP/1.1 200 X\r\ncontent-type: application/json\r\n\r\n";
    lines
        .iter()
        .fold(head.to_owned(), |text, line| text + line + "\n")
}

const CREATED: &str = r#"{"result":{"header":{"revision":"5"},"created":true}}"#;
const FIFTH: &str = r#"{"result":{"header":{"revision":"5"},"events":[{"kv":{"key":"aw==","mod_revision":"4","value":"YQ=="}},{"type":"DELETE","kv":{"key":"aw==","mod_revision":"5"}}]}}"#;

/// Returns the read response for a key last modified at this revision.
fn changed(revision: i64) -> String {
    let found = format!(r#"{{"key":"aw==","mod_revision":"{revision}","value":"YQ=="}}"#);
    format!(r#"{{{HEADER},"kvs":[{found}]}}"#)
}

/// Sends that response and keeps the connection open.
fn changed_at(revision: i64) -> Act {
    answer(200, &changed(revision))
}

/// Sends that response with `connection: close`.
fn closing(revision: i64) -> Act {
    Act::Write(http(200, "connection: close\r\n", &changed(revision)))
}

/// Watches from each revision in turn. Returns the completions and the request paths.
async fn watch(
    timeout_ms: u64,
    script: impl IntoIterator<Item = Act>,
    from: &[i64],
) -> (Vec<String>, Vec<String>) {
    let server = Scripted::start(script).await;
    let options = EtcdOptions {
        timeout_ms,
        ..test_options(Data::Watch)
    };
    let mut client = client(&[server.address], options);
    let mut found = Vec::new();
    for from in from {
        found.push(short(&client.invoke(&invocation("watch", *from)).await));
    }
    let paths = server.requests();
    let paths = paths.iter().map(|request| {
        let path = request.split(' ').nth(1).unwrap_or_default();
        let is_serializable = request.contains(r#""serializable":true"#);
        path.replace("/v3/", "") + if is_serializable { " serializable" } else { "" }
    });
    (found, paths.collect())
}

#[tokio::test]
async fn a_watch_continues_when_the_next_revision_is_requested() {
    let script = [
        Act::WriteAndHang(stream(&[CREATED, FIFTH])),
        changed_at(5),
        changed_at(5),
        // The reads reuse their connection.
        changed_at(5),
    ];
    let (found, asked) = watch(NEVER_MS, script, &[1, 6, 6]).await;
    assert_eq!(found, ["ok [[4 \"a\"] [5 nil]]", "ok []", "ok []"]);
    assert_eq!(asked, ["watch", "kv/range", "kv/range", "kv/range"]);
}

#[tokio::test]
async fn a_watch_from_another_revision_opens_a_new_stream() {
    let script = [
        Act::WriteAndHang(stream(&[CREATED, FIFTH])),
        closing(0),
        Act::WriteAndHang(stream(&[CREATED, FIFTH])),
        changed_at(5),
    ];
    let (found, asked) = watch(NEVER_MS, script, &[3, 1]).await;
    assert_eq!(found, ["ok []", "ok [[4 \"a\"] [5 nil]]"]);
    assert_eq!(asked, ["watch", "kv/range", "watch", "kv/range"]);
}

#[tokio::test]
async fn an_ended_stream_returns_its_events_or_fails() {
    let ended = |lines: &[&str]| Act::WriteAndClose(stream(lines));
    let (found, _) = watch(NEVER_MS, [ended(&[CREATED, FIFTH]), changed_at(9)], &[1]).await;
    assert_eq!(found, ["ok [[4 \"a\"] [5 nil]]"]);
    let compacted = r#"{"result":{"canceled":true,"compact_revision":"7"}}"#;
    for (line, why) in [
        (CREATED, "the watch: the answer ended"),
        (compacted, "begins before revision 7, compacted"),
        (
            r#"{"error":{"grpc_code":14,"message":"gone"}}"#,
            "the watch: gone",
        ),
        ("what?", "unexpected answer"),
    ] {
        let (found, _) = watch(NEVER_MS, [ended(&[line]), changed_at(9)], &[1]).await;
        assert!(
            found[0].starts_with("fail n1: ") && found[0].contains(why),
            "{found:?}"
        );
    }
    let refused = answer(400, r#"{"error":"no","message":"no","code":3}"#);
    let (found, asked) = watch(NEVER_MS, [refused], &[1]).await;
    assert_eq!((&*found[0], asked.len()), ("fail n1: no", 1));
}

#[tokio::test]
async fn a_watch_survives_quorum_loss_but_not_a_silent_node() {
    const SOON_MS: u64 = 300;
    let open = || Act::WriteAndHang(stream(&[CREATED]));
    // The node answers serializable reads but not linearizable ones.
    let serializable = "kv/range serializable";
    let script = [open(), ok(""), Act::Hang, ok(""), Act::Hang, ok("")];
    let (found, asked) = watch(SOON_MS, script, &[6, 6, 6]).await;
    assert_eq!(found, ["ok []", "ok []", "ok []"]);
    let cut = ["kv/range", serializable, "kv/range", serializable];
    assert_eq!(asked, [&["watch", "kv/range"], &cut[..]].concat());
    // A new watch fails on such a node.
    let (found, asked) = watch(SOON_MS, [open(), Act::Hang, ok("")], &[6]).await;
    assert_eq!(found, ["fail n1: no answer in time"]);
    assert_eq!(asked, ["watch", "kv/range"]);
    // The node answers nothing.
    let (found, _) = watch(SOON_MS, [open(), ok(""), Act::Hang], &[6, 6]).await;
    assert_eq!(found, ["ok []", "fail n1: no answer in time"]);
    // The stream misses a revision that the node has, as if opened before the node restarted.
    let script = [open(), closing(6), open(), closing(6)];
    let (found, asked) = watch(SOON_MS, script, &[6, 6]).await;
    assert_eq!(found, ["ok []", "ok []"]);
    assert_eq!(asked, ["watch", "kv/range", "watch", "kv/range"]);
}

#[tokio::test]
async fn a_watch_resumes_at_the_revision_of_a_compaction() {
    use crate::keys::KeyRing;
    use crate::kinds::watch::WATCH;
    use crate::workload::{Context, Workload};

    let compacted = stream(&[r#"{"result":{"canceled":true,"compact_revision":"7"}}"#]);
    let (found, _) = watch(
        NEVER_MS,
        [Act::WriteAndClose(compacted), changed_at(9)],
        &[1],
    )
    .await;
    let context = Context {
        client: 1,
        clients: 2,
        keys: KeyRing::new(1, 100).into(),
    };
    let mut generator = WATCH.generator(1, &context, &WATCH.defaults());
    let first = generator.next(&context);
    generator.observe_error(&first, &found[0]);
    assert_eq!(
        [first.value, generator.next(&context).value].map(|it| it.as_int()),
        [Some(1), Some(7)]
    );
}
