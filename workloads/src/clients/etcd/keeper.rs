//! Background lease renewal.

use std::net::SocketAddr;
use std::time::Duration;

use tokio::task::JoinHandle;
use tokio::time::{Instant, sleep};

use super::{answer, request};
use crate::clients::Node;
use crate::clients::http::Line;

/// Renews a lease until dropped.
#[derive(Debug)]
pub(super) struct LeaseRenewer(JoinHandle<()>);

impl LeaseRenewer {
    /// Renews the lease three times per TTL. Starts at `first`, and moves to the next node whenever
    /// a renewal is not confirmed. A lost lock is detected only on release.
    pub fn start(first: &Node, nodes: &[Node], lease: i64, ttl_s: u64) -> Self {
        let pause = Duration::from_secs(ttl_s) / 3;
        let mut addresses: Vec<SocketAddr> = nodes.iter().map(|node| node.address).collect();
        addresses.sort_by_key(|address| *address != first.address);
        LeaseRenewer(tokio::spawn(async move {
            let mut line = Line::default();
            let request = request::post("lease/keepalive", &request::lease(lease));
            loop {
                sleep(pause).await;
                for _ in 0..addresses.len() {
                    let reply = line
                        .exchange(addresses[0], &request, Instant::now() + pause / 2)
                        .await;
                    if answer::classify(reply).is_ok_and(|json| json.get("result").is_some()) {
                        break;
                    }
                    addresses.rotate_left(1);
                }
            }
        }))
    }
}

impl Drop for LeaseRenewer {
    fn drop(&mut self) {
        self.0.abort();
    }
}
