//! Compares the nodes' digests of their states.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use histories::Value;

use crate::words::listed;

/// The digests that nodes reported, and the nodes that reported none.
pub(super) struct Digests<'a> {
    pub reported: Vec<(&'a str, &'a str)>,
    pub unasked: Vec<(&'a str, &'a str)>,
    /// The nodes with equal digests, largest group first.
    groups: Vec<Vec<&'a str>>,
    /// The time between the last change and the digests.
    quiet_ms: u64,
}

impl<'a> Digests<'a> {
    /// Parses the value of a `replicas` event, which has no digests if none were requested.
    pub fn of(value: &'a Value) -> Self {
        let reported = texts(value.get("digests"));
        let mut groups: BTreeMap<&str, Vec<&str>> = BTreeMap::new();
        for (node, digest) in &reported {
            groups.entry(digest).or_default().push(node);
        }
        let mut groups: Vec<Vec<&str>> = groups.into_values().collect();
        groups.sort_by_key(|nodes| (Reverse(nodes.len()), nodes[0]));
        Digests {
            reported,
            unasked: texts(value.get("unasked")),
            groups,
            quiet_ms: value.get("quiet_ms").and_then(Value::as_u64).unwrap_or(0),
        }
    }

    /// Returns whether any two digests differ.
    pub fn differ(&self) -> bool {
        self.groups.len() > 1
    }

    /// Formats `the state of n2 differs from that of n1 and n3, 5.0 s after the last change`. The
    /// digests must differ.
    pub fn difference(&self) -> String {
        format!(
            "the state of {} differs from that of {}, {:.1} s after the last change",
            listed(&self.groups[1..].concat()),
            listed(&self.groups[0]),
            self.quiet_ms as f64 / 1e3
        )
    }

    /// Returns the detail lines for the report.
    pub fn lines(&self) -> Vec<String> {
        let line = |(node, digest): &(&str, &str)| format!("digest of {node}: {digest}");
        let mut lines = match &self.groups[..] {
            [all] if all.len() > 1 => vec![format!("the digests of {} are equal", listed(all))],
            _ => self.reported.iter().map(line).collect(),
        };
        let unasked = self.unasked.iter();
        lines.extend(unasked.map(|(node, why)| format!("{node} told no digest: {why}")));
        lines
    }
}

/// Returns the entries of a map whose key and value are both strings.
fn texts(map: Option<&Value>) -> Vec<(&str, &str)> {
    let Some(Value::Map(entries)) = map else {
        return Vec::new();
    };
    (entries.iter())
        .filter_map(|(name, text)| Some((name.as_text()?, text.as_text()?)))
        .collect()
}
