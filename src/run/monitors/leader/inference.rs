//! Infers the leader of nodes that cannot be asked for their role.

use std::thread;
use std::time::{Duration, Instant};

use super::heartbeats::Heartbeats;
use super::topology::Shape;
use super::{Change, Leader, LeaderMonitor, POLL_MS_MIN};
use crate::notes::roles::{Clue, InferredLeader};
use crate::plan::format::Plan;
use crate::run::clients::tally::Tally;
use crate::run::pace::Pace;
use crate::run::phase::{Phase, Signal};

/// A leader that shows no sign of life for this long, and for an election timeout, is lost.
const SILENCE_MIN: Duration = Duration::from_millis(1_500);
/// Clients keep asking all nodes. So one that takes this many updates in a row is the only one that does.
const STREAK_MIN: u64 = 10;

impl LeaderMonitor {
    /// Takes in that a node logged its election, for [`LeaderMonitor::infer`].
    pub(crate) fn has_logged_win(&self, node: &str) {
        if let Some(at) = self.index_of(node) {
            self.seen.lock().logged_winner = Some(at);
        }
    }

    /// Returns whether the traffic singles out no node, and no log has named a leader.
    pub(crate) fn is_mesh(&self) -> bool {
        self.seen.lock().is_mesh
    }

    /// Infers the leader until the run is over, from the best clue that has named one so far.
    /// `traffic` returns the bytes that the nodes have sent each other, if those can be seen.
    pub(crate) fn infer(
        &self,
        plan: &Plan,
        signal: &Signal,
        traffic: &dyn Fn() -> Option<Vec<Vec<u64>>>,
        tally: &Tally,
        on_change: &dyn Fn(Change<'_>),
    ) {
        let pause = Pace::of(plan).stretch(Duration::from_millis(POLL_MS_MIN));
        let election = plan
            .election_ms()
            .map_or(SILENCE_MIN, Duration::from_millis);
        let nodes = 0..self.nodes.len();
        let (mut heartbeats, mut streak, mut written) =
            (Heartbeats::new(nodes.len()), tally.streak(), None);
        let (mut leader, mut best) = (None, Clue::Writes);
        while signal.phase() != Phase::Over {
            let now = Instant::now();
            if let Some(traffic) = traffic() {
                heartbeats.observe(&traffic, leader, now);
            }
            let has_written = std::mem::replace(&mut streak, tally.streak()) != streak;
            let writer = self
                .index_of(&streak.0)
                .filter(|_| has_written && streak.1 >= STREAK_MIN);
            written = writer.map(|_| now).or(written);
            let mut seen = self.seen.lock();
            let known = seen.awaitable();
            let (before, shape) = (leader, heartbeats.topology.shape);
            if shape == Shape::Mesh && best == Clue::Heartbeats {
                (best, leader) = (Clue::Writes, None);
            }
            let centre = heartbeats.leader().filter(|_| shape == Shape::Star);
            let clues = [
                (Clue::Log, seen.logged_winner.take()),
                (Clue::Heartbeats, centre),
                (Clue::Writes, writer),
            ];
            let named = clues
                .into_iter()
                .find_map(|(clue, node)| Some((clue, node.filter(|_| clue <= best)?)));
            if let Some((clue, node)) = named {
                (best, leader) = (clue, Some(node));
            }
            let is_within =
                |time: Option<Instant>, limit| time.is_some_and(|time| now - time < limit);
            let is_lost = |node: &mut usize| match best {
                // It would not log its return.
                Clue::Log => false,
                Clue::Heartbeats => !is_within(heartbeats.heard[*node], election.max(SILENCE_MIN)),
                Clue::Writes => !is_within(written, election.max(SILENCE_MIN)),
            };
            if let Some(lost) = leader.take_if(is_lost) {
                heartbeats.forget(lost);
            }
            let claims = |node: &usize| {
                leader == Some(*node)
                    || shape == Shape::Star && heartbeats.follows(*node) == Some(*node)
            };
            seen.leading = nodes.clone().filter(claims).count() as u64;
            seen.all_follow = leader.is_some()
                && match shape != Shape::Mesh && heartbeats.heard.iter().any(Option::is_some) {
                    true => nodes.clone().all(|node| {
                        heartbeats.follows(node) == leader
                            && is_within(heartbeats.heard[node], election)
                    }),
                    false => has_written,
                };
            let is_mesh = shape == Shape::Mesh && best != Clue::Log;
            let has_new_shape = std::mem::replace(&mut seen.is_mesh, is_mesh) != is_mesh;
            let is_elected = leader != before || matches!(named, Some((Clue::Log, _)));
            if is_elected || has_new_shape {
                let node = leader.map(|at| self.nodes[at].name.clone());
                on_change(Change::Inferred(InferredLeader {
                    leader: node.as_deref().map(String::from),
                    from: best,
                    is_mesh,
                }));
                seen.changes +=
                    u64::from(is_elected && leader.is_some() && seen.led.replace(now).is_some());
                seen.leader = node.map(|node| Leader { node, term: None });
            }
            if seen.awaitable() != known {
                signal.announce();
            }
            drop(seen);
            thread::sleep(pause);
        }
    }
}
