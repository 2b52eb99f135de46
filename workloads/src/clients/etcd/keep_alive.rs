//! Background lease renewal.

use std::net::SocketAddr;
use std::time::Duration;

use tokio::task::JoinHandle;
use tokio::time::{Instant, sleep};

use super::{Gateway, request};
use crate::clients::Node;

/// Renews a lease until dropped.
#[derive(Debug)]
pub(super) struct LeaseRenewer(JoinHandle<()>);

impl LeaseRenewer {
    /// Renews the lease three times per TTL. Starts at `first`, and moves to the next node whenever
    /// a renewal is not confirmed. A lost lock is detected only on release.
    pub(crate) fn start(
        mut gateway: Gateway,
        first: &Node,
        nodes: &[Node],
        lease: i64,
        ttl_s: u64,
    ) -> Self {
        let pause = Duration::from_secs(ttl_s) / 3;
        let mut addresses: Vec<SocketAddr> = nodes.iter().map(|node| node.address).collect();
        addresses.sort_by_key(|address| *address != first.address);
        LeaseRenewer(tokio::spawn(async move {
            let body = request::lease(lease);
            loop {
                sleep(pause).await;
                for _ in 0..addresses.len() {
                    let until = Instant::now() + pause / 2;
                    let answer = gateway.send(addresses[0], "lease/keepalive", &body, until);
                    if answer.await.is_ok_and(|json| json.get("result").is_some()) {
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
