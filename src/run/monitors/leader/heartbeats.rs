//! Tells the leader from how many bytes the nodes send each other. It reads no message.
//!
//! A leader talks with every follower, and followers do not talk with each other. Where only two
//! nodes are left, the leader is the one that sends more, since entries outweigh their receipts.

use std::time::Instant;

use super::topology::Topology;

/// Between two nodes, a challenger must send this many percent of the leader's bytes. A follower
/// that forwards requests sends about as much as it gets.
const CHALLENGE_PERCENT: u64 = 150;

#[derive(Debug)]
pub(super) struct Heartbeats {
    /// The bytes of each link at the last exchange on it.
    counted: Vec<Vec<u64>>,
    /// For each node, who led its last two exchanges. A single one may be a vote that failed.
    led_by: Vec<[Option<usize>; 2]>,
    /// When each node last had an exchange.
    pub heard: Vec<Option<Instant>>,
    pub topology: Topology,
}

impl Heartbeats {
    pub(crate) fn new(nodes: usize) -> Self {
        Heartbeats {
            counted: vec![vec![0; nodes]; nodes],
            led_by: vec![[None; 2]; nodes],
            heard: vec![None; nodes],
            topology: Topology::default(),
        }
    }

    /// Takes in the bytes so far, by sender and receiver. Only an answered message makes an
    /// exchange: a node that is paused or cut off one way still receives.
    pub(crate) fn observe(&mut self, traffic: &[Vec<u64>], leader: Option<usize>, now: Instant) {
        let fresh = |from: usize, to: usize| traffic[from][to] - self.counted[from][to];
        let pairs = (0..traffic.len())
            .flat_map(|one| (0..one).map(move |other| [(one, other), (other, one)]));
        let pairs = pairs.map(|links| links.map(|(from, to)| (from, fresh(from, to))));
        let exchanges =
            Vec::from_iter(pairs.filter(|ends| ends.iter().all(|(_, bytes)| *bytes > 0)));
        (self.topology).observe(exchanges.iter().map(|[one, other]| (one.0, other.0)), now);
        let weight = |(node, bytes): &(usize, u64)| {
            let partners = exchanges
                .iter()
                .flatten()
                .filter(|(end, _)| end == node)
                .count();
            (
                partners,
                bytes
                    * if leader == Some(*node) {
                        CHALLENGE_PERCENT
                    } else {
                        100
                    },
            )
        };
        for &[one, other] in &exchanges {
            let (ahead, _) = std::cmp::max_by_key(one, other, weight);
            for (node, peer) in [(one.0, other.0), (other.0, one.0)] {
                self.counted[node][peer] = traffic[node][peer];
                self.led_by[node] = [self.led_by[node][1], Some(ahead)];
                self.heard[node] = Some(now);
            }
        }
    }

    /// Returns whom a node follows. A leader follows itself, also when it is cut off.
    pub(crate) fn follows(&self, node: usize) -> Option<usize> {
        let [earlier, last] = self.led_by[node];
        last.filter(|_| earlier == last)
    }

    /// Returns the node that a majority follows.
    pub(crate) fn leader(&self) -> Option<usize> {
        let nodes = 0..self.led_by.len();
        nodes.clone().find(|&leader| {
            let followers = nodes
                .clone()
                .filter(|node| self.follows(*node) == Some(leader));
            self.follows(leader) == Some(leader) && followers.count() > nodes.len() / 2
        })
    }

    /// Takes a silent leader's followers from it.
    pub(crate) fn forget(&mut self, leader: usize) {
        self.led_by
            .iter_mut()
            .flatten()
            .for_each(|ahead| _ = ahead.take_if(|node| *node == leader));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Each poll lists exchanges as two nodes and the bytes that each sent. Returns the leaders.
    fn leaders(nodes: usize, polls: &[&[(usize, usize, u64, u64)]]) -> String {
        let (mut heartbeats, mut traffic, mut leader) =
            (Heartbeats::new(nodes), vec![vec![0; nodes]; nodes], None);
        String::from_iter(polls.iter().map(|poll| {
            for &(one, other, there, back) in *poll {
                traffic[one][other] += there;
                traffic[other][one] += back;
            }
            heartbeats.observe(&traffic, leader, Instant::now());
            leader = heartbeats.leader().or(leader);
            leader.map_or("-".to_owned(), |node| node.to_string())
        }))
    }

    #[test]
    fn the_centre_leads_until_a_majority_talks_without_it() {
        // Its followers' answers are the longer messages.
        let star = &[(0, 1, 10, 90), (0, 2, 10, 90)];
        let (elected, unanswered, forwarding) =
            (&[(2, 1, 50, 20)], &[(2, 1, 50, 0)], &[(2, 1, 50, 60)]);
        assert_eq!(
            leaders(3, &[star, star, elected, elected, forwarding, forwarding]),
            "-00222"
        );
        assert_eq!(
            leaders(3, &[star, star, elected, star, elected, star]),
            "-00000"
        );
        assert_eq!(
            leaders(3, &[star, star, unanswered, unanswered, unanswered]),
            "-0000"
        );
        assert_eq!(
            leaders(5, &[star, star, elected, elected, elected]),
            "-0000"
        );
    }
}
