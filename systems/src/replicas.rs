//! How the states of a system's nodes are compared with each other.

use serde::{Deserialize, Serialize};

use crate::probe::Probe;
use crate::roles::Extract;

/// The `[replicas]` table: how to get a digest of a node's whole state. Once the cluster is healed
/// and idle, all nodes must return the same digest.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Replicas {
    /// The request for the digest.
    pub ask: Probe,
    /// The part of the response to compare. Defaults to the whole response.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub digest: Option<Extract>,
    /// How long after the last change nodes may still differ, in milliseconds.
    #[serde(default = "settle_ms")]
    pub settle_ms: u64,
}

impl Replicas {
    /// Extracts the digest from a response to [`Replicas::ask`].
    pub fn digest_in(&self, answer: &str) -> Option<String> {
        match &self.digest {
            Some(extract) => extract.find(answer),
            None => Some(answer.trim().to_owned()),
        }
    }
}

fn settle_ms() -> u64 {
    5_000
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::parse;

    #[test]
    fn a_digest_is_a_piece_of_the_answer_or_all_of_it() {
        let ask = "ask = { http = { path = \"/hash\" } }";
        let answer = "{\"hash\":17,\"node\":\"n1\"}\n";
        let rows = [
            ("", Some(answer.trim())),
            ("digest = { pointer = \"/hash\" }", Some("17")),
            ("digest = { pattern = 'node\":\"(\\w+)' }", Some("n1")),
            ("digest = { pointer = \"/digest\" }", None),
        ];
        for (digest, expected) in rows {
            let replicas: Replicas = parse::toml(&format!("{ask}\n{digest}")).expect(digest);
            assert_eq!(replicas.digest_in(answer).as_deref(), expected, "{digest}");
        }
    }
}
