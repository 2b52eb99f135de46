//! Tests the client against a real etcd on loopback.

use super::*;
use crate::clients::testing::{Daemon, free_ports, program};

/// Starts a single-node cluster. Returns `None` if etcd is not installed.
pub(super) fn start() -> Option<(Daemon, SocketAddr)> {
    let etcd = program("etcd", "etcd-server")?;
    let [client, peer] = free_ports();
    let (client_url, peer_url) = (
        format!("http://127.0.0.1:{client}"),
        format!("http://127.0.0.1:{peer}"),
    );
    let daemon = Daemon::start(&etcd, |folder| {
        let data = folder.join("data").display().to_string();
        [
            ("--data-dir", data.as_str()),
            ("--listen-client-urls", &client_url),
            ("--advertise-client-urls", &client_url),
            ("--listen-peer-urls", &peer_url),
            ("--initial-advertise-peer-urls", &peer_url),
            ("--initial-cluster", &format!("default={peer_url}")),
        ]
        .iter()
        .flat_map(|(name, value)| [(*name).to_owned(), (*value).to_owned()])
        .collect()
    });
    Some((daemon, SocketAddr::from(([127, 0, 0, 1], client))))
}

async fn perform_op(client: &mut Etcd, f: &str, value: impl Into<Value>) -> String {
    short(&client.invoke(&invocation(f, value)).await)
}

#[tokio::test]
async fn operations_work_on_etcd() {
    let Some((daemon, address)) = start() else {
        return;
    };
    let mut register = client(&[address], test_options(Data::Register));
    daemon
        .until(async || perform_op(&mut register, "read", Value::Nil).await == "ok nil")
        .await;
    assert_eq!(perform_op(&mut register, "write", 7).await, "ok nil");
    assert_eq!(
        perform_op(&mut register, "cas", pair(8, 9)).await,
        "ok false"
    );
    assert_eq!(
        perform_op(&mut register, "cas", pair(7, 9)).await,
        "ok true"
    );
    assert_eq!(perform_op(&mut register, "read", Value::Nil).await, "ok 9");
    assert_eq!(
        perform_op(&mut register, "cas", pair(Value::Nil, 1)).await,
        "ok false"
    );

    let mut kv = client(&[address], test_options(Data::Kv));
    assert_eq!(perform_op(&mut kv, "delete", Value::Nil).await, "ok true");
    assert_eq!(perform_op(&mut kv, "delete", Value::Nil).await, "ok false");
    assert_eq!(
        perform_op(&mut kv, "cas", pair(Value::Nil, "a ")).await,
        "ok true"
    );
    assert_eq!(perform_op(&mut kv, "append", "b ").await, "ok nil");
    assert_eq!(perform_op(&mut kv, "get", Value::Nil).await, "ok \"a b \"");
    assert_eq!(perform_op(&mut kv, "delete", Value::Nil).await, "ok true");

    let mut list = client(&[address], test_options(Data::List));
    assert_eq!(perform_op(&mut list, "read", Value::Nil).await, "ok []");
    assert_eq!(perform_op(&mut list, "append", 1).await, "ok nil");
    assert_eq!(perform_op(&mut list, "append", "a").await, "ok nil");
    assert_eq!(
        perform_op(&mut list, "read", Value::Nil).await,
        "ok [1 \"a\"]"
    );

    let mut set = client(&[address], test_options(Data::Set));
    assert_eq!(perform_op(&mut set, "read", Value::Nil).await, "ok []");
    for element in [3, 20, 3] {
        assert_eq!(perform_op(&mut set, "add", element).await, "ok nil");
    }
    assert_eq!(perform_op(&mut set, "read", Value::Nil).await, "ok [20 3]");
}

#[tokio::test]
async fn positions_are_etcd_revisions() {
    let Some((daemon, address)) = start() else {
        return;
    };
    let mut kv = client(&[address], test_options(Data::Kv));
    daemon
        .until(async || perform_op(&mut kv, "get", Value::Nil).await == "ok nil")
        .await;
    let missing = kv.position();
    let start = missing.as_of.expect("a revision");
    assert_eq!(missing.change, None);
    let mut other = client(&[address], test_options(Data::Watch));
    // The expected `change` and `as_of` are relative to the starting revision.
    let rows = [
        ("put", Value::from("a"), Some(1), Some(1)),
        ("append", "b".into(), Some(2), Some(2)),
        ("cas", pair("x", "y"), None, Some(2)),
        ("cas", pair("ab", "c"), Some(3), Some(3)),
    ];
    let check = |client: &Etcd, f: &str, change: Option<u64>, as_of: Option<u64>| {
        let since = |revision: Option<u64>| revision.map(|revision| revision - start);
        let found = client.position();
        assert_eq!(
            (since(found.change), since(found.as_of)),
            (change, as_of),
            "{f}"
        );
    };
    for (f, value, change, as_of) in rows {
        perform_op(&mut kv, f, value).await;
        check(&kv, f, change, as_of);
    }
    // Another key changes in between.
    let elsewhere = Invocation {
        key: Some("other".into()),
        ..invocation("put", 5)
    };
    other.invoke(&elsewhere).await;
    check(&other, "put elsewhere", Some(4), Some(4));
    perform_op(&mut kv, "get", Value::Nil).await;
    check(&kv, "get", Some(3), Some(4));
    assert!(!kv.position().stale && kv.keep_to(Some("n1"), true));
    perform_op(&mut kv, "get", Value::Nil).await;
    check(&kv, "stale get", Some(3), None);
    assert!(kv.position().stale && kv.keep_to(None, true));
    perform_op(&mut kv, "delete", Value::Nil).await;
    check(&kv, "delete", Some(5), Some(5));
    perform_op(&mut kv, "delete", Value::Nil).await;
    check(&kv, "delete of nothing", None, Some(5));
    perform_op(&mut other, "watch", Value::Nil).await;
    assert_eq!(other.position(), Position::default());
}

#[tokio::test]
async fn etcd_locks_exclude_until_the_lease_ends() {
    let Some((daemon, address)) = start() else {
        return;
    };
    let options = |keep_leases| EtcdOptions {
        lease_ttl_s: 1,
        keep_leases,
        ..test_options(Data::Lock)
    };
    let mut non_renewing = client(&[address], options(false));
    let mut renewing = client(&[address], options(true));
    let mut third = client(&[address], options(true));
    let has = |found: &str| found == "ok true";
    daemon
        .until(async || has(&perform_op(&mut non_renewing, "acquire", Value::Nil).await))
        .await;
    // The first lease is not renewed, so the lock eventually becomes free.
    daemon
        .until(async || has(&perform_op(&mut renewing, "acquire", Value::Nil).await))
        .await;
    assert_eq!(
        perform_op(&mut non_renewing, "release", Value::Nil).await,
        "ok false"
    );
    assert_eq!(
        perform_op(&mut third, "acquire", Value::Nil).await,
        "ok false"
    );
    assert_eq!(
        perform_op(&mut renewing, "release", Value::Nil).await,
        "ok true"
    );
    let found = perform_op(&mut third, "acquire", Value::Nil).await;
    assert!(has(&found), "{found}");
}

#[tokio::test]
async fn a_watch_can_start_at_any_revision() {
    let Some((daemon, address)) = start() else {
        return;
    };
    let mut writer = client(&[address], test_options(Data::Watch));
    let mut follower = client(&[address], test_options(Data::Watch));
    daemon
        .until(async || perform_op(&mut writer, "put", "a").await.starts_with("ok "))
        .await;
    let watched = follower.invoke(&invocation("watch", 1)).await;
    let Outcome::Ok(Value::List(events)) = &watched.outcome else {
        panic!("{watched:?}");
    };
    let [first, value] = events[0].as_list().unwrap() else {
        panic!("{watched:?}");
    };
    assert_eq!((events.len(), value), (1, &"a".into()), "{watched:?}");
    let next = first.as_int().unwrap() + 1;
    assert_eq!(perform_op(&mut follower, "watch", next).await, "ok []");
    assert_eq!(
        perform_op(&mut writer, "put", "b").await,
        format!("ok {next}")
    );
    let expected = format!("ok [[{next} \"b\"]]");
    assert_eq!(perform_op(&mut follower, "watch", next).await, expected);
    // Both a new client and an existing watcher can start from the first revision.
    let all = format!("ok [[{first} \"a\"] [{next} \"b\"]]");
    for mut late in [client(&[address], test_options(Data::Watch)), follower] {
        assert_eq!(perform_op(&mut late, "watch", 1).await, all);
        assert_eq!(perform_op(&mut late, "watch", Value::Nil).await, "ok []");
    }
    assert!(
        perform_op(&mut writer, "watch", "x")
            .await
            .starts_with("fail")
    );
}

#[tokio::test]
async fn a_stale_token_is_rejected_if_tokens_are_checked() {
    let Some((daemon, address)) = start() else {
        return;
    };
    let options = |check_tokens, keep_leases| EtcdOptions {
        lease_ttl_s: 1,
        keep_leases,
        check_tokens,
        ..test_options(Data::FencedLock)
    };
    let mut old = client(&[address], options(true, false));
    let mut new = client(&[address], options(true, true));
    let mut unchecked = client(&[address], options(false, true));
    let token = async |holder: &mut Etcd| {
        let found = perform_op(holder, "acquire", Value::Nil).await;
        found
            .strip_prefix("ok ")
            .and_then(|token| token.parse().ok())
    };
    let mut first: Option<i64> = None;
    daemon
        .until(async || {
            first = token(&mut old).await;
            first.is_some()
        })
        .await;
    let first = first.unwrap();
    assert_eq!(perform_op(&mut old, "write", first).await, "ok true");
    let mut second: Option<i64> = None;
    daemon
        .until(async || {
            second = token(&mut new).await;
            second.is_some()
        })
        .await;
    let second = second.unwrap();
    assert!(first < second, "{first} {second}");
    for (writer, token, expected) in [
        (&mut new, second, "ok true"),
        (&mut old, first, "ok false"),
        (&mut unchecked, first, "ok true"),
    ] {
        assert_eq!(
            perform_op(writer, "write", token).await,
            expected,
            "{token}"
        );
    }
}
