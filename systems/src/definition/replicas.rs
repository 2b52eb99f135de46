//! How the states of a system's nodes are compared with each other.

use serde::{Deserialize, Serialize};

use super::probe::Probe;
use super::roles::Extract;

/// The name of the group that selects the position.
const POSITION: &str = "position";

/// The `[replicas]` table: how to get a digest of a node's whole state. Once the cluster is healed
/// and idle, all nodes must return the same digest.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct Replicas {
    /// The request for the digest.
    pub ask: Probe,
    /// The part of the response to compare. Defaults to the whole response. In a pattern, a group
    /// named `position` selects the node's position in the log instead.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub digest: Option<Extract>,
    /// How long nodes may differ while none of them changes, in milliseconds.
    #[serde(default = "settle_ms")]
    #[cfg_attr(test, schemars(range(min = 1, max = 600_000)))]
    pub settle_ms: u64,
}

impl Replicas {
    /// Extracts the digest from a response to [`Replicas::ask`].
    pub fn digest_in(&self, answer: &str) -> Option<String> {
        match &self.digest {
            Some(Extract::Pattern(pattern)) => {
                let (regex, found) = (pattern.regex(), pattern.regex().captures(answer)?);
                let mut groups = regex.capture_names().zip(found.iter()).skip(1);
                let first = groups.find(|(name, _)| *name != Some(POSITION));
                let digest = first.and_then(|(_, group)| group).or(found.get(0));
                digest.map(|it| it.as_str().to_owned())
            }
            Some(extract) => extract.find(answer),
            None => Some(answer.trim().to_owned()),
        }
    }

    /// Extracts the position in the log that the digest belongs to, if the response has one.
    pub fn position_in(&self, answer: &str) -> Option<u64> {
        let Some(Extract::Pattern(pattern)) = &self.digest else {
            return None;
        };
        let found = pattern.regex().captures(answer)?;
        found.name(POSITION)?.as_str().parse().ok()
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
            assert_eq!(replicas.position_in(answer), None);
        }
    }

    #[test]
    fn a_position_may_stand_before_or_after_the_digest() {
        for (pattern, answer) in [
            (r"(\w+)@(?<position>\d+)", "ab@17"),
            (r"(?<position>\d+): (\w+)", "17: ab"),
        ] {
            let text = format!("ask.command = ['ask']\ndigest.pattern = '{pattern}'");
            let replicas: Replicas = parse::toml(&text).expect(pattern);
            assert_eq!(replicas.digest_in(answer).as_deref(), Some("ab"));
            assert_eq!(replicas.position_in(answer), Some(17));
        }
    }
}
