//! Compares the nodes' digests of their states.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use histories::Value;

use crate::analyses::notes::Rest;
use crate::sort::sort_few;
use crate::words::listed;

/// The digests that nodes reported, and the nodes that reported none.
pub(super) struct Digests<'a> {
    pub reported: Vec<(&'a str, &'a str)>,
    pub unasked: Vec<(&'a str, &'a str)>,
    /// The nodes with equal digests, largest group first.
    groups: Vec<Vec<&'a str>>,
    /// The position in the log of each node that told one.
    positions: BTreeMap<&'a str, u64>,
    /// The nodes whose state still changed when the wait ended.
    advancing: Vec<&'a str>,
    /// The time between the last change and the digests.
    quiet_ms: u64,
}

/// What differing digests show.
pub(super) enum Difference<'a> {
    /// Two nodes have different states at this position.
    Diverged([&'a str; 2], u64),
    /// These nodes may yet catch up.
    Advancing(Vec<&'a str>),
    /// These nodes have stopped at positions before that of this node.
    Stuck(Vec<&'a str>, &'a str),
    /// The states no longer change, and their positions are not known.
    Unplaced,
}

impl Difference<'_> {
    /// Counts the nodes that are only behind.
    pub(crate) fn laggards(&self) -> u64 {
        match self {
            Difference::Advancing(nodes) | Difference::Stuck(nodes, _) => nodes.len() as u64,
            Difference::Diverged(..) | Difference::Unplaced => 0,
        }
    }
}

impl<'a> Digests<'a> {
    /// Groups the nodes by digest. There are no groups if the run requested no digests.
    pub(crate) fn of(rest: &'a Rest) -> Self {
        let reported = texts(&rest.digests);
        let mut groups: BTreeMap<&str, Vec<&str>> = BTreeMap::new();
        for (node, digest) in &reported {
            groups.entry(digest).or_default().push(node);
        }
        let mut groups: Vec<Vec<&str>> = groups.into_values().collect();
        sort_few(&mut groups, |nodes| (Reverse(nodes.len()), nodes[0]));
        let position = |(node, _): &(&'a str, &str)| {
            Some((*node, u64::try_from(*rest.positions.get(*node)?).ok()?))
        };
        Digests {
            positions: reported.iter().filter_map(position).collect(),
            advancing: rest.advancing.iter().map(String::as_str).collect(),
            reported,
            unasked: texts(&rest.unasked),
            groups,
            quiet_ms: rest.quiet_ms,
        }
    }

    /// Returns `None` if all digests are equal.
    pub(crate) fn difference(&self) -> Option<Difference<'a>> {
        self.groups.get(1)?;
        // A node that moves may have told its digest and its position at different moments.
        let at_rest = |group: &[&'a str]| {
            let resting = group.iter().filter(|node| !self.advancing.contains(node));
            Vec::from_iter(resting.filter_map(|node| Some((*node, *self.positions.get(node)?))))
        };
        let mut taken: BTreeMap<u64, &str> = BTreeMap::new();
        for group in self.groups.iter().map(|group| at_rest(group)) {
            if let Some((node, at)) = group.iter().find(|(_, at)| taken.contains_key(at)) {
                return Some(Difference::Diverged([node, taken[at]], *at));
            }
            taken.extend(group.iter().map(|(node, at)| (*at, *node)));
        }
        Some(match taken.last_key_value() {
            _ if !self.advancing.is_empty() => Difference::Advancing(self.advancing.clone()),
            Some((_, foremost)) if self.positions.len() == self.reported.len() => {
                let behind = self.groups.iter().filter(|it| !it.contains(foremost));
                Difference::Stuck(behind.flatten().copied().collect(), foremost)
            }
            _ => Difference::Unplaced,
        })
    }

    /// Describes the difference in a sentence.
    pub(crate) fn describe(&self, difference: &Difference<'_>) -> String {
        let when = format!("{:.1} s after the last change", self.quiet_ms as f64 / 1e3);
        let placed = |node: &&str| format!("{node} at position {}", self.positions[node]);
        match difference {
            Difference::Diverged([node, other], position) => {
                format!(
                    "the state of {node} differs from that of {other} at position {position}, {when}"
                )
            }
            Difference::Advancing(nodes) => format!(
                "the state of {} was still advancing {when}, so the replicas could not be compared",
                listed(nodes)
            ),
            Difference::Stuck(nodes, foremost) => format!(
                "behind and stuck {when}: {}, with {}",
                listed(&Vec::from_iter(nodes.iter().map(placed))),
                placed(foremost)
            ),
            Difference::Unplaced => format!(
                "the state of {} differs from that of {}, {when}, with no position to tell \
                 diverged from stuck",
                listed(&self.groups[1..].concat()),
                listed(&self.groups[0]),
            ),
        }
    }

    /// Returns the detail lines for the report.
    pub(crate) fn lines(&self) -> Vec<String> {
        let line = |(node, digest): &(&str, &str)| format!("digest of {node}: {digest}");
        let mut lines = match &self.groups[..] {
            [all] if all.len() > 1 => vec![format!("the digests of {} are equal", listed(all))],
            _ => self.reported.iter().map(line).collect(),
        };
        let unasked = self.unasked.iter();
        lines.extend(unasked.map(|(node, why)| format!("{node} reported no digest: {why}")));
        lines
    }
}

/// Returns the entries of a map whose key and value are both strings.
fn texts(map: &Value) -> Vec<(&str, &str)> {
    let Value::Map(entries) = map else {
        return Vec::new();
    };
    (entries.iter())
        .filter_map(|(name, text)| Some((name.as_text()?, text.as_text()?)))
        .collect()
}
