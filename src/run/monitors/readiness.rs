//! Checks that every node serves again after healing, using the definition's readiness check.

use std::io;
use std::net::TcpStream;
use std::thread;
use std::time::{Duration, Instant};

use crate::notes::stall;
use crate::run::pace::backed_off;
use crate::run::system::System;
use crate::units::ms;

/// How long a node may take to accept a connection.
const CONNECT_LIMIT_MS: u64 = 300;
/// How long the last probes of a node may take. A slow answer is not a missing one.
const LAST_LIMIT_MS: u64 = 5_000;
/// How often nodes that do not serve yet are asked.
const POLL_INTERVAL: Duration = Duration::from_millis(50);

/// Why a node does not serve.
#[derive(Debug)]
pub(crate) struct Unready {
    pub why: String,
    /// Whether its last probe ran out of time.
    pub is_late: bool,
    /// Whether its last probe ran out of time on an overloaded machine. A command or a TLS handshake
    /// needs more of a processor than a stall shows, so the node may serve all the same.
    pub is_starved: bool,
}

/// Asks a node with the usual limits, or for the last time.
fn ask(system: &System, at: usize, is_last: bool) -> Option<Unready> {
    let begun = Instant::now();
    let why = problem(system, at, if is_last { LAST_LIMIT_MS } else { 0 })?;
    let is_late = is_last && ms(begun.elapsed()) >= LAST_LIMIT_MS;
    let is_starved = is_late && stall::is_overloaded();
    Some(Unready {
        why,
        is_late,
        is_starved,
    })
}

/// Returns the error if node `at` does not serve.
fn problem(system: &System, at: usize, patience_ms: u64) -> Option<String> {
    match listens(system, at, patience_ms) {
        Ok(()) => system.check_ready(at, patience_ms).err().map(String::from),
        Err(error) => Some(format!("{}: {error}", system.ready_address(at))),
    }
}

/// Checks that node `at` accepts a connection. A worker has no port, and always passes.
pub(crate) fn listens(system: &System, at: usize, patience_ms: u64) -> io::Result<()> {
    let address = system.ready_address(at);
    let limit = Duration::from_millis(CONNECT_LIMIT_MS.max(patience_ms));
    let connect = || TcpStream::connect_timeout(&address, limit);
    (address.port() > 0).then(connect).transpose().map(drop)
}

/// Polls the nodes until each serves or `is_gone`, `limit_ms` passes or `is_over` is true. Returns
/// each node's error, if any. Call it on a thread whose network reaches the nodes.
pub(crate) fn await_all(
    nodes: &[(&System, usize)],
    limit_ms: u64,
    is_gone: &dyn Fn(&str) -> bool,
    is_over: &dyn Fn() -> bool,
) -> Vec<Option<Unready>> {
    let begun = Instant::now();
    let end = begun + Duration::from_millis(limit_ms);
    let mut have_served = vec![false; nodes.len()];
    loop {
        let is_last = Instant::now() >= end;
        let poll = |((system, at), has_served): (&(&System, usize), &mut bool)| {
            let (begun, mut unready) = (Instant::now(), ask(system, *at, is_last));
            // A healthy node may fail a probe now and then, so one failure must not decide.
            let may_flicker = is_last && *has_served && !is_gone(&system.place(*at).name);
            while may_flicker && unready.is_some() && ms(begun.elapsed()) < LAST_LIMIT_MS {
                thread::sleep(POLL_INTERVAL);
                unready = ask(system, *at, is_last);
            }
            *has_served |= unready.is_none();
            unready
        };
        let problems = Vec::from_iter(nodes.iter().zip(&mut have_served).map(poll));
        let mut unready = nodes.iter().zip(&problems).filter(|(_, it)| it.is_some());
        if unready.all(|((system, at), _)| is_gone(&system.place(*at).name)) || is_last || is_over()
        {
            return problems;
        }
        let pause = backed_off(POLL_INTERVAL, begun.elapsed());
        thread::sleep(exact::probe_pause(pause, begun..end));
    }
}
