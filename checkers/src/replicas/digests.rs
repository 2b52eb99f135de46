//! Compares the nodes' digests of their states.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use histories::Value;

use crate::words::listed;

/// The digests that nodes reported, and the nodes that reported none.
pub(super) struct Digests<'a> {
    reported: Vec<(&'a str, &'a str)>,
    unasked: Vec<(&'a str, &'a str)>,
    /// The time between the last change and the digests.
    quiet_ms: u64,
}

impl<'a> Digests<'a> {
    /// Parses the value of a `replicas` event. Returns `None` if no digests were requested.
    pub fn of(value: &'a Value) -> Option<Self> {
        Some(Digests {
            reported: texts(value.get("digests")?),
            unasked: value.get("unasked").map(texts).unwrap_or_default(),
            quiet_ms: value.get("quiet_ms").and_then(Value::as_u64).unwrap_or(0),
        })
    }

    /// Returns the number of nodes that reported a digest.
    pub fn count(&self) -> usize {
        self.reported.len()
    }

    /// Returns whether there are too few nodes for a comparison.
    pub fn has_too_few_nodes(&self) -> bool {
        self.reported.len() + self.unasked.len() < 2
    }

    /// Returns whether any two digests differ.
    pub fn differ(&self) -> bool {
        self.groups().len() > 1
    }

    /// Formats `the state of n2 differs from that of n1 and n3, 5.0 s after the last change`.
    pub fn difference(&self) -> String {
        let groups = self.groups();
        let first = groups.first().map(Vec::as_slice).unwrap_or_default();
        let others: Vec<&str> = groups.iter().skip(1).flatten().copied().collect();
        format!(
            "the state of {} differs from that of {}, {:.1} s after the last change",
            listed(&others),
            listed(first),
            self.quiet_ms as f64 / 1e3
        )
    }

    /// Returns the detail lines for the report.
    pub fn lines(&self) -> Vec<String> {
        let mut lines = Vec::new();
        match &self.groups()[..] {
            [] => {}
            [nodes] if nodes.len() > 1 => {
                lines.push(format!("the digests of {} are equal", listed(nodes)));
            }
            _ => lines.extend(
                self.reported
                    .iter()
                    .map(|(node, digest)| format!("digest of {node}: {digest}")),
            ),
        }
        let unasked = self.unasked.iter();
        lines.extend(unasked.map(|(node, why)| format!("{node} told no digest: {why}")));
        lines
    }

    /// Groups the nodes by digest, largest group first.
    fn groups(&self) -> Vec<Vec<&'a str>> {
        let mut groups: BTreeMap<&str, Vec<&str>> = BTreeMap::new();
        for (node, digest) in &self.reported {
            groups.entry(digest).or_default().push(node);
        }
        let mut groups: Vec<Vec<&str>> = groups.into_values().collect();
        groups.sort_by_key(|nodes| (Reverse(nodes.len()), nodes.first().copied()));
        groups
    }
}

/// Returns the entries of a map whose key and value are both strings.
fn texts(map: &Value) -> Vec<(&str, &str)> {
    let Value::Map(entries) = map else {
        return Vec::new();
    };
    let entries = entries.iter();
    entries
        .filter_map(|(name, text)| Some((name.as_text()?, text.as_text()?)))
        .collect()
}
