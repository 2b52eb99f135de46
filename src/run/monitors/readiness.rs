//! Checks that every node serves again after healing, using the definition's readiness check.

use std::net::{SocketAddr, TcpStream};
use std::thread;
use std::time::{Duration, Instant};

use crate::run::system::System;

/// How long a node may take to accept a connection.
const CONNECT_LIMIT: Duration = Duration::from_millis(300);
/// How often nodes that do not serve yet are asked.
const POLL_INTERVAL: Duration = Duration::from_millis(50);

/// Returns the error if node `at` does not serve.
fn problem(system: &System, at: usize) -> Option<String> {
    let port = system.definition.port(&system.definition.ready.port);
    let address = SocketAddr::from((system.place(at).ip, port));
    let connect = || TcpStream::connect_timeout(&address, CONNECT_LIMIT);
    // A worker has no port.
    match (port > 0).then(connect).transpose() {
        Ok(_) => system.check_ready(at).err().map(String::from),
        Err(error) => Some(format!("{address}: {error}")),
    }
}

/// Polls the nodes until all serve, `limit_ms` passes or `is_over` is true. Returns each node's
/// error, if any. Call it on a thread whose network reaches the nodes.
pub fn await_all(
    nodes: &[(&System, usize)],
    limit_ms: u64,
    is_over: &dyn Fn() -> bool,
) -> Vec<Option<String>> {
    let end = Instant::now() + Duration::from_millis(limit_ms);
    loop {
        let problems = Vec::from_iter(nodes.iter().map(|(system, at)| problem(system, *at)));
        if problems.iter().all(Option::is_none) || Instant::now() >= end || is_over() {
            return problems;
        }
        thread::sleep(POLL_INTERVAL);
    }
}
