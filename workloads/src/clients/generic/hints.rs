//! Finds the node that a redirect means.
//!
//! A redirected request has had no effect, so a wrong guess costs only another request.

use std::collections::BTreeMap;

use super::Surroundings;
use crate::clients::Node;

/// A system has one hint for each node, unless a pattern takes in more than the node.
const LEARNT_MAX: usize = 256;

#[derive(Debug)]
pub(super) struct Hints {
    /// Each node's name and IP address, and the ports that are its alone.
    marks: Vec<Vec<String>>,
    first_number: usize,
    /// The node that last served a request after each hint.
    learnt: BTreeMap<String, usize>,
}

impl Hints {
    pub(crate) fn new(nodes: &[Node], surroundings: &Surroundings) -> Self {
        let marks_of = |(at, node): (usize, &Node)| {
            let values = surroundings.nodes.get(at).into_iter().flatten();
            let ports = values
                .filter(|(name, _)| name.starts_with("port."))
                .map(|(_, port)| port.clone());
            let own = [
                node.name.to_string(),
                node.address.ip().to_string(),
                node.address.port().to_string(),
            ];
            Vec::from_iter(own.into_iter().chain(ports))
        };
        let all = Vec::from_iter(nodes.iter().enumerate().map(marks_of));
        let is_unique =
            |mark: &&String| all.iter().filter(|marks| marks.contains(mark)).count() == 1;
        Hints {
            marks: all
                .iter()
                .map(|marks| marks.iter().filter(is_unique).cloned().collect())
                .collect(),
            first_number: usize::from(!surroundings.counts_from_zero),
            learnt: BTreeMap::new(),
        }
    }

    /// Returns the node to ask after those in `tried`. For an id that only the system knows, it is
    /// the next one that has not been asked.
    pub(crate) fn next(&self, hint: &str, tried: &[usize]) -> Option<usize> {
        let (hint, count) = (authority(hint), self.marks.len());
        if ["", "-1", "none", "null", "nil", "unknown"].contains(&&*hint.to_lowercase()) {
            return None;
        }
        let marked = |part: &str| {
            self.marks
                .iter()
                .position(|marks| marks.iter().any(|mark| mark == part))
        };
        hint.split([':', '@', '=', ' '])
            .find_map(marked)
            .or_else(|| {
                let number = hint
                    .trim_start_matches(|letter: char| !letter.is_ascii_digit())
                    .parse::<usize>();
                let numbered = number
                    .ok()
                    .and_then(|number| number.checked_sub(self.first_number));
                let last = tried.last().copied().unwrap_or_default();
                let in_turn = (1..count).map(|step| (last + step) % count);
                let mut guesses = self
                    .learnt
                    .get(hint)
                    .copied()
                    .into_iter()
                    .chain(numbered)
                    .chain(in_turn);
                guesses.find(|guess| *guess < count && !tried.contains(guess))
            })
    }

    /// Takes in that this node served the request after this hint.
    pub(crate) fn learn(&mut self, hint: &str, node: usize) {
        if self.learnt.len() >= LEARNT_MAX {
            self.learnt.clear();
        }
        self.learnt.insert(authority(hint).to_owned(), node);
    }
}

/// Drops the scheme and the path of a URL.
fn authority(hint: &str) -> &str {
    let rest = hint.split_once("://").map_or(hint, |(_, rest)| rest);
    rest.split('/').next().unwrap_or(rest).trim()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn hints(counts_from_zero: bool) -> Hints {
        let nodes = [1, 2, 3].map(|id| Node {
            name: format!("n{id}").into(),
            address: ([10, 77, 0, id], 80).into(),
        });
        let ports =
            [1, 2, 3].map(|id| BTreeMap::from([("port.peer".to_owned(), format!("900{id}"))]));
        Hints::new(
            &nodes,
            &Surroundings {
                nodes: ports.into(),
                counts_from_zero,
                ..Default::default()
            },
        )
    }

    #[test]
    fn a_hint_may_be_a_name_a_number_or_any_address_of_the_node() {
        for hint in [
            "n3",
            "3",
            "node-3",
            "10.77.0.3",
            "10.77.0.3:7000",
            "http://n3:80/kv/n1",
            "localhost:9003",
            "9003",
        ] {
            assert_eq!(hints(false).next(hint, &[0]), Some(2), "{hint}");
        }
        assert_eq!(hints(true).next("2", &[0]), Some(2));
        for hint in ["", "-1", "None"] {
            assert_eq!(hints(false).next(hint, &[0]), None, "{hint}");
        }
    }

    #[test]
    fn an_id_of_the_systems_own_is_searched_for_once() {
        let mut hints = hints(false);
        assert_eq!(hints.next("8e9e05c5", &[0]), Some(1));
        assert_eq!(hints.next("8e9e05c5", &[0, 1]), Some(2));
        assert_eq!(hints.next("8e9e05c5", &[0, 1, 2]), None);
        hints.learn("8e9e05c5", 2);
        assert_eq!(hints.next("8e9e05c5", &[0]), Some(2));
    }
}
