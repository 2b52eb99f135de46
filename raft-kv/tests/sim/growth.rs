//! A single node serves client after client, and must keep within its limits. The bug that leaks
//! sockets needs a real network, so only the zoo finds it.

use std::net::Ipv4Addr;

use raft_kv::kv::{Command, Request, RequestNumber, SessionLimits};
use raft_kv::raft::{Config, Members, Reads, Time};
use raft_kv::replica::{Call, Replica, Retention};
use raft_kv::storage::{LogFormat, Storage};
use raft_kv::{Bug, Bugs};

use crate::disk::Disk;

const CLIENTS: u64 = 200;

/// Returns how many entries and sessions are left after each client has written once, 10 ms apart.
fn kept(bug: Option<Bug>, sessions: SessionLimits) -> (u64, usize) {
    let bugs = Bugs::from_iter(bug);
    let address = std::net::IpAddr::from(Ipv4Addr::LOCALHOST);
    let members = Members::from([("n1".into(), address.into())]);
    let (_, recovered) = Storage::on(LogFormat::One, Disk::default(), &members, bugs).unwrap();
    let config = Config {
        name: "n1".into(),
        heartbeat_ms: 50,
        election_ms: 300,
        message_bytes: 1_000,
        reads: Reads::ReadIndex,
        bugs,
        seed: 1,
    };
    let retention = Retention {
        snapshot_entries: 10,
        sessions,
    };
    let at = |ms| Time { ms, wall_ms: ms };
    let mut replica = Replica::new(false, config, recovered, retention, at(0)).unwrap();
    for session in 0..CLIENTS {
        replica.tick(at(1_000 + 10 * session));
        let (key, value) = ("k".to_owned(), "v".to_owned());
        let request = Request {
            session: Some(RequestNumber { session, number: 1 }),
            command: Command::Put { key, value },
        };
        replica.call(session, Call::Change(request));
        while !replica.output().unwrap().0.is_empty() {
            replica.persisted();
        }
    }
    let log = replica.raft().log();
    (log.last_index() - log.start().0, replica.kv().sessions())
}

#[test]
fn the_log_and_the_sessions_keep_their_limits_unless_a_bug_is_on() {
    for (count_max, idle_ms) in [(20, u64::MAX), (usize::MAX, 200)] {
        let limits = SessionLimits { count_max, idle_ms };
        assert!(matches!(kept(None, limits), (..=15, 20)), "{limits:?}");
        assert!(matches!(kept(Some(Bug::NeverCompact), limits), (100.., 20)));
        let immortal = kept(Some(Bug::SessionsNeverExpire), limits);
        assert!(matches!(immortal, (..=15, 100..)), "{limits:?}");
    }
}
