//! Tells whether the traffic between the nodes has a centre at all.
//!
//! The exchanges are counted in rounds. A round is a star's if two links are used again and again,
//! and a mesh's if as many links as two centres have are used before that. An election makes a few
//! rounds of a mesh, and so do followers that keep their connections alive, as etcd's do up to three
//! times a second. So it takes many such rounds: in a row, or in a short time.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::time::{Duration, Instant};

/// So many exchanges on each of two links make a round a star's.
const STAR_EXCHANGES: u32 = 5;
/// So many rounds make a mesh, if they come in a row or within `RECENT`.
const MESH_ROUNDS: usize = 9;
const RECENT: Duration = Duration::from_secs(3);
/// So many rounds in a row make a star of a mesh. Half as many do at the start.
const STAR_ROUNDS: usize = 4;

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(super) enum Shape {
    #[default]
    Unknown,
    Star,
    Mesh,
}

#[derive(Debug, Default)]
pub(super) struct Topology {
    pub shape: Shape,
    /// The exchanges on each link in this round.
    round: BTreeMap<(usize, usize), u32>,
    /// What the last rounds have shown, and how many in a row.
    streak: (Shape, usize),
    /// When the recent rounds of a mesh ended.
    meshes: VecDeque<Instant>,
    begun: Option<Instant>,
}

impl Topology {
    /// Takes in the links that had an exchange since the last call.
    pub(crate) fn observe(
        &mut self,
        links: impl IntoIterator<Item = (usize, usize)>,
        now: Instant,
    ) {
        for link in links {
            *self.round.entry(link).or_default() += 1;
        }
        self.meshes.retain(|ended| now - *ended < RECENT);
        if let Some(shown) = self.shape_of_round() {
            self.round.clear();
            let (last, count) = self.streak;
            self.streak = (shown, if last == shown { count + 1 } else { 1 });
            self.meshes.extend((shown == Shape::Mesh).then_some(now));
        }
        let begun = *self.begun.get_or_insert(now);
        let calm = now - self.meshes.back().copied().unwrap_or(begun);
        let share = (now - begun).div_duration_f64(RECENT);
        let are_few = share >= 0.5 && (self.meshes.len() as f64) < share * MESH_ROUNDS as f64;
        self.shape = match (self.shape, self.streak) {
            _ if self.meshes.len() >= MESH_ROUNDS => Shape::Mesh,
            (_, (Shape::Mesh, MESH_ROUNDS..)) => Shape::Mesh,
            (Shape::Mesh, (Shape::Star, STAR_ROUNDS..)) => Shape::Star,
            // The first fault waits for a leader, and slow heartbeats take long to fill a round.
            (Shape::Unknown, (Shape::Star, count)) if count >= STAR_ROUNDS / 2 || are_few => {
                Shape::Star
            }
            (Shape::Unknown, _) if calm >= RECENT / 2 => Shape::Star,
            (shape, _) => shape,
        };
    }

    /// Returns `None` while the round goes on.
    fn shape_of_round(&self) -> Option<Shape> {
        let nodes = BTreeSet::from_iter(self.round.keys().flat_map(|link| [link.0, link.1])).len();
        let busy = self.round.values().filter(|it| **it >= STAR_EXCHANGES);
        if busy.count() >= 2 {
            return Some(Shape::Star);
        }
        // Two stars over the same nodes have so many links.
        (nodes >= 3 && self.round.len() >= 2 * nodes - 3).then_some(Shape::Mesh)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Two nodes, and every how many polls they have an exchange.
    type Link = (usize, usize, usize);

    /// Plays phases of so many polls, 20 ms apart, and returns the shapes that the traffic goes through.
    fn shapes(phases: &[(usize, &[Link])]) -> Vec<Shape> {
        let (mut topology, mut shapes) = (Topology::default(), Vec::new());
        let mut now = Instant::now();
        for (polls, links) in phases {
            for poll in 1..=*polls {
                let due = links.iter().filter(|(.., period)| poll % period == 0);
                now += Duration::from_millis(20);
                topology.observe(due.map(|(one, other, _)| (*one, *other)), now);
                shapes.push(topology.shape);
            }
        }
        shapes.dedup();
        shapes.split_off(1)
    }

    #[test]
    fn only_traffic_with_a_centre_is_a_star() {
        use Shape::{Mesh, Star};
        let star: &[Link] = &[(0, 1, 5), (0, 2, 5)];
        let kept_alive: &[Link] = &[(0, 1, 3), (0, 2, 3), (1, 2, 25)];
        let next_star: &[Link] = &[(0, 1, 5), (1, 2, 5)];
        let pair: &[Link] = &[(1, 2, 5)];
        let mesh: &[Link] = &[(0, 1, 25), (0, 2, 25), (1, 2, 25)];
        let two_centres: &[Link] = &[(0, 1, 2), (0, 2, 2), (1, 2, 12)];
        for (phases, expected) in [
            (&[(900, star)][..], &[Star][..]),
            (&[(900, kept_alive)], &[Star]),
            (&[(900, pair)], &[Star]),
            (
                &[(42, star), (42, next_star), (90, pair), (42, star)],
                &[Star],
            ),
            (&[(900, mesh), (900, pair)], &[Mesh]),
            (&[(900, two_centres)], &[Mesh]),
            (&[(90, star), (300, mesh), (200, star)], &[Star, Mesh, Star]),
        ] {
            assert_eq!(shapes(phases), expected, "{phases:?}");
        }
    }
}
