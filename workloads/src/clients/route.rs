//! Node selection and failover for clients.

use std::sync::Arc;
use std::time::Duration;

use seeds::{Purpose, Stream};
use tokio::time::sleep;

use crate::clients::{Effect, Node};
use crate::operation::{Completion, Outcome};

/// One in this many operations goes to the home node instead of the one that last responded.
const HOME_ONE_IN: u64 = 5;
/// Added to a client's number to give routing its own random stream. Routing must not affect which
/// operations the client draws.
const ROUTES_STREAM: u32 = 1 << 31;
/// The delay before a failed operation returns. Without it, a leaderless cluster would reject
/// thousands of requests per second. A failed operation has no effect, so its longer interval is
/// harmless.
pub(crate) const FAIL_PAUSE_MS: u64 = 20;

/// Chooses the node for each operation. It prefers the node that last responded, but sometimes
/// picks the client's home node, so that followers and isolated nodes get requests too.
#[derive(Debug)]
pub(crate) struct Route {
    nodes: Arc<[Node]>,
    home: usize,
    /// The node that answered last, or the next after one that did not.
    preferred: usize,
    /// Where the current attempt began, before any redirect.
    asked: usize,
    /// The pinned node, and whether it may serve reads from its local state.
    pinned: Option<(usize, bool)>,
    stream: Stream,
    fail_pause_ms: u64,
}

impl Route {
    /// Creates the route of client number `client` for a run with this seed and these nodes.
    pub(crate) fn new(seed: u64, client: u32, nodes: Arc<[Node]>, fail_pause_ms: u64) -> Self {
        let home = (client as usize).checked_rem(nodes.len()).unwrap_or(0);
        Route {
            nodes,
            home,
            preferred: home,
            asked: home,
            pinned: None,
            stream: Stream::new(seed, Purpose::Client, ROUTES_STREAM | client),
            fail_pause_ms,
        }
    }

    /// The nodes.
    pub(crate) fn nodes(&self) -> &[Node] {
        &self.nodes
    }

    /// Returns the index of the client's home node.
    pub(crate) fn home(&self) -> usize {
        self.home
    }

    /// Pins the route to the named node, or unpins it with `None`. `stale` allows reads from the
    /// node's local state. Returns false and changes nothing if the name is unknown.
    pub(crate) fn keep_to(&mut self, node: Option<&str>, stale: bool) -> bool {
        let place = node.map(|name| self.nodes.iter().position(|node| *node.name == *name));
        if place == Some(None) {
            return false;
        }
        self.pinned = place.flatten().map(|place| (place, stale));
        true
    }

    /// Returns whether the route is pinned to a node.
    pub(crate) fn is_pinned(&self) -> bool {
        self.pinned.is_some()
    }

    /// Returns whether the pinned node may serve stale reads.
    pub(crate) fn is_stale(&self) -> bool {
        self.pinned.is_some_and(|(_, stale)| stale)
    }

    /// Returns the index of the pinned node, or else of the preferred one.
    pub(crate) fn preferred(&self) -> usize {
        self.pinned.map_or(self.preferred, |(place, _)| place)
    }

    /// Returns the node for the next operation and its index, or `None` if there are no nodes.
    pub(crate) fn next(&mut self) -> Option<(usize, Node)> {
        let goes_home = self.stream.chance(1, HOME_ONE_IN);
        let place = match goes_home && !self.is_pinned() {
            true => self.home,
            false => self.preferred(),
        };
        self.asked = place;
        Some((place, self.nodes.get(place)?.clone()))
    }

    /// Records whether the node at index `place` answered.
    pub(crate) fn record_result(&mut self, place: usize, answered: bool) {
        let after = |place: usize| (place + 1).checked_rem(self.nodes.len()).unwrap_or(0);
        // All nodes may redirect to one that never answers. The liveness check needs each asked.
        self.preferred = match answered {
            true => place,
            false if after(self.asked) == place => after(place),
            false => after(self.asked),
        };
        self.asked = self.preferred;
    }

    /// Completes an operation on the node at index `place`, after a delay if it failed.
    pub(crate) async fn complete(&mut self, place: usize, effect: Effect) -> Completion {
        let completion = self.complete_without_pause(place, effect);
        pause_if_failed(completion, self.fail_pause_ms).await
    }

    /// Like `complete`, without the delay. Use it when a healthy node rejected one operation.
    pub(crate) fn complete_without_pause(&mut self, place: usize, effect: Effect) -> Completion {
        self.record_result(place, matches!(effect, Effect::Done(_)));
        let node = self.nodes.get(place).map(|node| node.name.clone());
        let effect = effect.at_node(node.as_deref().unwrap_or_default());
        effect.complete(node)
    }

    /// Fails an operation that was not sent to any node.
    pub(crate) async fn refuse(&mut self, why: String) -> Completion {
        pause_if_failed(Effect::NotDone(why).complete(None), self.fail_pause_ms).await
    }
}

/// Sleeps for `pause_ms` if the operation failed. See [`FAIL_PAUSE_MS`] for the reason.
pub(crate) async fn pause_if_failed(completion: Completion, pause_ms: u64) -> Completion {
    if completion.outcome == Outcome::Fail {
        sleep(Duration::from_millis(pause_ms)).await;
    }
    completion
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_node_is_asked_although_all_redirect_to_a_silent_one() {
        let node = |number| Node {
            name: format!("n{number}").into(),
            address: ([127, 0, 0, 1], number).into(),
        };
        let mut route = Route::new(1, 0, (1..=5).map(node).collect(), 0);
        let asked = [(); 5].map(|()| {
            route.record_result(2, false);
            route.preferred()
        });
        assert_eq!(asked, [1, 3, 4, 0, 1]);
    }
}
