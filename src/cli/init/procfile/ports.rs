//! Finds the nodes' ports in their commands.

use std::collections::BTreeMap;

use super::label;
use super::templates::pieces;

/// Each node's port, by its name in the definition.
pub(super) type Ports = BTreeMap<String, Vec<u16>>;

/// Returns at least the port `client`, which is `named` on some node if the user has said so.
pub(super) fn find(nodes: &[Vec<String>], named: Option<u16>, remarks: &mut Vec<String>) -> Ports {
    let mut families: Vec<(String, Vec<u16>)> = Vec::new();
    for (label, ports) in candidates(nodes) {
        let is_new = families
            .iter()
            .flat_map(|(_, known)| known)
            .all(|known| !ports.contains(known));
        if is_new && ports.len() == nodes.len() && ports.is_sorted_by(|one, next| one < next) {
            families.push((label, ports));
        }
    }
    let rank = |at: &usize| {
        let has = |parts: &[&str]| parts.iter().any(|part| families[*at].0.contains(part));
        (
            has(&["peer", "raft", "raddr", "cluster", "metric"]),
            !has(&["client", "http", "api"]),
        )
    };
    let chosen = match named {
        Some(port) => families.iter().position(|(_, ports)| ports.contains(&port)),
        None => (0..families.len()).min_by_key(rank),
    };
    let client = match chosen {
        Some(at) => families.remove(at).1,
        None => (named.unwrap_or(8080)..=u16::MAX)
            .take(nodes.len())
            .collect(),
    };
    remarks.extend(match (chosen, named) {
        (None, _) => Some(format!("the commands do not name the clients' ports, so [localhost] has {client:?}; `whitewater doctor --system` says where the nodes really listen")),
        (Some(_), None) if !families.is_empty() => Some(format!("clients use the ports {client:?}; --port chooses others")),
        _ => None,
    });
    let names = ["peer".to_owned()]
        .into_iter()
        .chain((2..).map(|number| format!("peer{number}")));
    names
        .zip(families.into_iter().map(|(_, ports)| ports))
        .chain([("client".to_owned(), client)])
        .collect()
}

/// Returns the series of numbers that may be one port of each node, the likeliest first.
fn candidates(nodes: &[Vec<String>]) -> Vec<(String, Vec<u16>)> {
    let all = Vec::from_iter(nodes.iter().map(|words| numbers(words)));
    let (mut own, mut listed) = (Vec::new(), Vec::new());
    for (label, _) in all.last().into_iter().flatten() {
        let of_nodes = Vec::from_iter(all.iter().map(|numbers| {
            Vec::from_iter(
                numbers
                    .iter()
                    .filter(|(other, _)| other == label)
                    .map(|(_, number)| *number),
            )
        }));
        for at in 0..of_nodes.last().map_or(0, Vec::len) {
            let mut ports = Vec::from_iter(
                of_nodes
                    .iter()
                    .filter_map(|numbers| numbers.get(at).copied()),
            );
            // The first node often has the default, and the others count on from it.
            if let ([], [second, third, ..]) = (&of_nodes[0][..], &ports[..]) {
                ports.splice(..0, second.checked_sub(third.saturating_sub(*second)));
            }
            own.push((label.clone(), ports));
        }
        let mut named = of_nodes.concat();
        named.sort_unstable();
        named.dedup();
        listed.extend(
            (0..named.len())
                .step_by(nodes.len())
                .filter(|_| named.len() % nodes.len() == 0)
                .map(|from| (label.clone(), named[from..from + nodes.len()].to_vec())),
        );
    }
    own.into_iter().chain(listed).collect()
}

/// Returns the numbers of a command that could be ports, each after its flag.
fn numbers(words: &[String]) -> Vec<(String, u16)> {
    let of_word = |at: usize| {
        let numbers = pieces(&words[at])
            .into_iter()
            .filter_map(|piece| piece.parse().ok().filter(|port| *port >= 1024));
        numbers.map(move |port| (label(words, at).unwrap_or_default(), port))
    };
    (0..words.len()).flat_map(of_word).collect()
}
