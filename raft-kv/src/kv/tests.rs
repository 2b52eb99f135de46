use super::*;

fn append(session: u64, number: u64) -> Request {
    let session = Some(RequestNumber { session, number });
    let command = Command::Append {
        key: "k".into(),
        value: format!("{number};"),
    };
    Request { session, command }
}

fn at(index: u64) -> Place {
    let time_ms = index;
    Place { index, time_ms }
}

fn apply_all(requests: &[Request], bugs: Bugs) -> (Kv, Vec<Outcome>) {
    let mut kv = Kv::default();
    let outcomes = (1..)
        .zip(requests)
        .map(|(index, request)| kv.apply(at(index), request, bugs))
        .collect();
    (kv, outcomes)
}

#[test]
fn a_repeated_request_takes_effect_once_and_gets_the_first_answer() {
    let cas = |number| Request {
        session: Some(RequestNumber { session: 1, number }),
        command: Command::Cas {
            key: "k".into(),
            old: None,
            new: "x".into(),
        },
    };
    let (kv, outcomes) = apply_all(&[cas(1), cas(1), cas(2)], Bugs::default());
    let expected = [
        Outcome::Swapped(true),
        Outcome::Swapped(true),
        Outcome::Swapped(false),
    ];
    assert_eq!((kv.get("k"), &outcomes[..]), (Some("x"), &expected[..]));
}

#[test]
fn an_older_number_is_superseded_and_other_sessions_are_not() {
    let requests = [append(1, 2), append(1, 1), append(2, 1)];
    let (kv, outcomes) = apply_all(&requests, Bugs::default());
    assert_eq!(
        outcomes,
        [Outcome::Done, Outcome::Superseded, Outcome::Done]
    );
    assert_eq!(kv.get("k"), Some("2;1;"));
}

#[test]
fn the_retry_bug_applies_twice() {
    let bugs = Bugs::from_iter([Bug::ApplyTwiceOnRetry]);
    assert_eq!(
        apply_all(&[append(1, 1), append(1, 1)], bugs).0.get("k"),
        Some("1;1;")
    );
}

#[test]
fn commands_do_what_they_say() {
    let mut kv = Kv::default();
    let mut run = |command| kv.execute(&command, at(1), Bugs::default());
    let key = || "k".to_owned();
    assert_eq!(run(Command::Delete { key: key() }), Outcome::Existed(false));
    assert_eq!(
        run(Command::Append {
            key: key(),
            value: "a".into()
        }),
        Outcome::Done
    );
    let cas = |old: Option<&str>| Command::Cas {
        key: key(),
        old: old.map(str::to_owned),
        new: "b".into(),
    };
    assert_eq!(run(cas(None)), Outcome::Swapped(false));
    assert_eq!(run(cas(Some("a"))), Outcome::Swapped(true));
    assert_eq!(run(cas(Some("a"))), Outcome::Swapped(false));
    assert_eq!(run(Command::Delete { key: key() }), Outcome::Existed(true));
    assert_eq!(run(cas(None)), Outcome::Swapped(true));
    assert_eq!(kv.get("k"), Some("b"));
}

#[test]
fn an_image_restores_the_same_state_and_the_bug_drops_the_sessions() {
    let (kv, _) = apply_all(&[append(1, 1), append(2, 7)], Bugs::default());
    let image = kv.to_bytes(Bugs::default()).unwrap();
    assert_eq!(Kv::from_bytes(&image).unwrap(), kv);
    let bugs = Bugs::from_iter([Bug::SnapshotForgetsSessions]);
    let mut amnesiac = Kv::from_bytes(&kv.to_bytes(bugs).unwrap()).unwrap();
    assert_eq!(
        amnesiac.apply(at(3), &append(2, 7), Bugs::default()),
        Outcome::Done
    );
    assert_eq!(amnesiac.get("k"), Some("1;7;7;"));
    assert!(Kv::from_bytes(&image[..image.len() - 1]).is_err());
}

#[test]
fn a_retry_keeps_the_index_of_the_first_application() {
    let (kv, _) = apply_all(&[append(1, 1), append(2, 1), append(1, 1)], Bugs::default());
    assert_eq!(kv.changed_at("k"), Some(2));
    assert_eq!(kv.changed_at("missing"), None);
    assert_eq!(kv.done_at(3, &append(1, 1)), Some(1));
    assert_eq!(kv.done_at(2, &append(2, 1)), Some(2));
    let alone = Request {
        session: None,
        ..append(0, 0)
    };
    assert_eq!(kv.done_at(9, &alone), Some(9));
}

#[test]
fn snapshots_are_backward_and_forward_compatible() {
    #[derive(Debug, PartialEq, Serialize, Deserialize)]
    struct FirstSession(u64, Outcome, u64, u64);
    type First = (
        BTreeMap<String, String>,
        BTreeMap<u64, FirstSession>,
        BTreeMap<String, u64>,
    );
    let (kv, _) = apply_all(&[append(7, 3), append(8, 4)], Bugs::default());
    let new = kv.to_bytes(Bugs::default()).unwrap();
    // Version 2 lacks the trailing transaction reads, here two empty lists.
    let second = new.strip_suffix(&[2, 0, 0]).unwrap();
    assert_eq!(Kv::from_bytes(second).unwrap(), kv);
    let first: First = postcard::from_bytes(&new).unwrap();
    let session = |number, at| FirstSession(number, Outcome::Done, at, at);
    let expected: First = (
        BTreeMap::from([("k".into(), "3;4;".into())]),
        BTreeMap::from([(7, session(3, 1)), (8, session(4, 2))]),
        BTreeMap::new(),
    );
    assert_eq!(first, expected);

    let old = postcard::to_vec(&first).unwrap();
    let mut opened = Kv::from_bytes(&old).unwrap();
    assert_eq!(
        (opened.get("k"), opened.changed_at("k")),
        (Some("3;4;"), None)
    );
    assert_eq!(opened.digest(), kv.digest());
    assert_eq!(opened.done_at(3, &append(8, 4)), None);
    opened.apply(at(3), &append(8, 5), Bugs::default());
    assert_eq!(opened.changed_at("k"), Some(3));
    assert_ne!(opened.digest(), kv.digest());
}

#[test]
fn the_least_recently_used_session_goes_first() {
    let mut kv = Kv::default();
    let most = kv.limits.count_max;
    let last = most as u64;
    for session in 0..last {
        kv.apply(at(session + 1), &append(session, 1), Bugs::default());
    }
    // A retry refreshes session 0, so the next new session evicts session 1.
    kv.apply(at(last + 1), &append(0, 1), Bugs::default());
    kv.apply(at(last + 2), &append(last, 1), Bugs::default());
    assert!(kv.sessions.contains_key(&0) && !kv.sessions.contains_key(&1));
    assert_eq!((kv.sessions.len(), kv.sessions_by_use.len()), (most, most));
}

#[test]
fn an_idle_session_expires_by_log_time() {
    let mut kv = Kv::default();
    let idle_ms = kv.limits.idle_ms;
    let mut apply_at = |time_ms, request| {
        let index = kv
            .sessions_by_use
            .last_key_value()
            .map_or(1, |last| last.0 + 1);
        let place = Place { index, time_ms };
        kv.apply(place, &request, Bugs::default());
        kv.get("k").map(str::len)
    };
    assert_eq!(apply_at(0, append(1, 1)), Some(2));
    assert_eq!(apply_at(idle_ms - 1, append(1, 1)), Some(2));
    assert_eq!(apply_at(2 * idle_ms - 2, append(1, 1)), Some(2));
    assert_eq!(apply_at(3 * idle_ms - 2, append(1, 1)), Some(4));
}
