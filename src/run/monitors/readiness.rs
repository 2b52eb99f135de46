//! Checks that every node serves again after healing, using the definition's readiness check.

use std::net::{SocketAddr, TcpStream};
use std::thread;
use std::time::{Duration, Instant};

use basics::Result;

use crate::run::system::System;
use crate::run::system::probe::NodeProbe;

/// How long a node may take to accept a connection.
const CONNECT_LIMIT: Duration = Duration::from_millis(300);
/// How often nodes that do not serve yet are asked.
const POLL_INTERVAL: Duration = Duration::from_millis(50);

/// The readiness check of one node.
pub struct ReadinessCheck {
    address: SocketAddr,
    probe: Option<NodeProbe>,
}

impl ReadinessCheck {
    /// Returns the checks for all nodes of a system.
    pub fn all(system: &System) -> Result<Vec<Self>> {
        let ready = &system.definition.ready;
        let port = system.definition.port(&ready.port);
        let checks = (0..system.nodes_count()).map(|at| {
            let probe = ready
                .ask
                .as_ref()
                .map(|ask| NodeProbe::new(ask, system, at));
            Ok(ReadinessCheck {
                address: SocketAddr::from((system.place(at).ip, port)),
                probe: probe.transpose()?,
            })
        });
        checks.collect()
    }

    /// Returns the error if the node does not serve.
    fn problem(&self) -> Option<String> {
        match TcpStream::connect_timeout(&self.address, CONNECT_LIMIT) {
            Ok(_) => self.probe.as_ref()?.ask_blocking().err().map(String::from),
            Err(error) => Some(format!("{}: {error}", self.address)),
        }
    }
}

/// Polls the nodes until all serve, `limit_ms` passes or `is_over` is true. Returns each node's
/// error, if any. Call it on a thread whose network reaches the nodes.
pub fn await_all(
    nodes: &[ReadinessCheck],
    limit_ms: u64,
    is_over: &dyn Fn() -> bool,
) -> Vec<Option<String>> {
    let end = Instant::now() + Duration::from_millis(limit_ms);
    loop {
        let problems: Vec<Option<String>> = nodes.iter().map(ReadinessCheck::problem).collect();
        if problems.iter().all(Option::is_none) || Instant::now() >= end || is_over() {
            return problems;
        }
        thread::sleep(POLL_INTERVAL);
    }
}
