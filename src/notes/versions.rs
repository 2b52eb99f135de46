//! Reads each node's program versions over time from a history.

use std::collections::BTreeMap;

use histories::History;
use serde::{Deserialize, Serialize};

use super::Note;

/// A node's first version, or a change of it. Only nodes with versions have it.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct Version {
    pub node: String,
    pub version: String,
}

impl Note for Version {
    const NAME: &str = "version";
}

/// A period in which a node ran one version.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub(crate) struct VersionSpan {
    /// The node.
    pub node: String,
    /// The version.
    pub version: String,
    /// The start of the period, in milliseconds since the clients started.
    pub from_ms: u64,
    /// The end of the period, or `None` if it lasted to the end of the run.
    pub to_ms: Option<u64>,
}

/// Returns the version spans, by node and then by time. Empty for a single-version run.
pub(crate) fn versions(history: &History) -> Vec<VersionSpan> {
    let mut spans: Vec<VersionSpan> = Vec::new();
    for noted in Version::all(history.events.nemesis()) {
        let Ok(Version { node, version }) = noted.note else {
            continue;
        };
        let from_ms = noted.time_ns / 1_000_000;
        let open = spans.iter_mut().rfind(|span| span.node == node);
        if let Some(open) = open {
            open.to_ms = Some(from_ms);
        }
        spans.push(VersionSpan {
            node,
            version,
            from_ms,
            to_ms: None,
        });
    }
    // Order nodes by their first event. The stable sort keeps each node's spans in time order.
    let first = |node: &str| spans.iter().position(|span| span.node == node);
    let mut order: Vec<usize> = (0..spans.len()).collect();
    order.sort_by_key(|at| first(&spans[*at].node));
    order.into_iter().map(|at| spans[at].clone()).collect()
}

/// Describes each node's versions, e.g. `3.4.23 until 5.21 s, then 3.5.1`.
pub(crate) fn told(spans: &[VersionSpan]) -> Vec<(&str, String)> {
    let mut nodes: Vec<(&str, String)> = Vec::new();
    for span in spans {
        match nodes.last_mut() {
            Some((node, text)) if *node == span.node => {
                let seconds = span.from_ms as f64 / 1e3;
                text.push_str(&format!(" until {seconds:.2} s, then {}", span.version));
            }
            _ => nodes.push((&span.node, span.version.clone())),
        }
    }
    nodes
}

/// Describes the nodes' versions at `time_ns`. Returns `None` for a single-version run.
pub(crate) fn told_at(spans: &[VersionSpan], time_ns: u64) -> Option<String> {
    let at_ms = time_ns / 1_000_000;
    let is_then =
        |span: &&VersionSpan| span.from_ms <= at_ms && span.to_ms.is_none_or(|to| to > at_ms);
    let mut nodes: BTreeMap<&str, Vec<&str>> = BTreeMap::new();
    for span in spans.iter().filter(is_then) {
        nodes.entry(&span.version).or_default().push(&span.node);
    }
    let ran = |(version, nodes): (&str, Vec<&str>)| format!("{version} ran on {}", nodes.join(" "));
    let all: Vec<String> = nodes.into_iter().map(ran).collect();
    (!all.is_empty()).then(|| format!("version {}", all.join(", ")))
}

#[cfg(test)]
mod tests {
    use histories::{Event, EventType, Process, Value};

    use super::*;

    #[test]
    fn a_version_lasts_until_the_next_of_the_same_node() {
        let rows = [
            (0, "n1", "1"),
            (0, "n2", "1"),
            (2_500, "n2", "2"),
            (4_000, "n1", "2"),
            (5_120, "n1", "1"),
        ];
        let events = (0..)
            .zip(rows)
            .map(|(index, (at_ms, node, version))| Event {
                index,
                time_ns: at_ms * 1_000_000 + 17,
                process: Process::Nemesis,
                kind: EventType::Info,
                f: Version::NAME.into(),
                key: None,
                value: Value::Map(vec![
                    ("node".into(), node.into()),
                    ("version".into(), version.into()),
                ]),
                node: None,
                error: None,
                path: Vec::new(),
            });
        let history = History {
            events: events.collect::<Vec<_>>().into(),
            ..History::default()
        };
        let spans = versions(&history);
        let short = |span: &VersionSpan| {
            let to = span.to_ms.map_or("end".to_owned(), |to| to.to_string());
            format!("{} {} {}-{to}", span.node, span.version, span.from_ms)
        };
        let found: Vec<String> = spans.iter().map(short).collect();
        let expected = [
            "n1 1 0-4000",
            "n1 2 4000-5120",
            "n1 1 5120-end",
            "n2 1 0-2500",
            "n2 2 2500-end",
        ];
        assert_eq!(found, expected);
        let said = [
            (
                "n1",
                "1 until 4.00 s, then 2 until 5.12 s, then 1".to_owned(),
            ),
            ("n2", "1 until 2.50 s, then 2".to_owned()),
        ];
        assert_eq!(told(&spans), said);
        let mixed = told_at(&spans, 3_000_000_000);
        assert_eq!(mixed.as_deref(), Some("version 1 ran on n1, 2 ran on n2"));
        assert_eq!(versions(&History::default()), []);
        assert_eq!(told_at(&[], 0), None);
    }
}
