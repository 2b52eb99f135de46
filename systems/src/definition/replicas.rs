//! How the states of a system's nodes are compared with each other.

use serde::{Deserialize, Serialize};
use workloads::Pattern;

use super::probe::Probe;
use super::raft_groups::{self, Selector};
use super::roles::Extract;
use crate::scope::Scope;

/// The name of the group that selects the position.
const POSITION: &str = "position";

/// The `[replicas]` table: how to get a digest of a node's whole state. Once the cluster is healed
/// and idle, all nodes must return the same digest.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields)]
pub struct Replicas {
    /// The request for the digest.
    pub ask: Probe,
    /// The part of the response to compare. Defaults to the whole response. In a pattern, a group
    /// named `position` selects the node's position in the log instead.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) digest: Option<Extract>,
    /// The applied index that the digest belongs to. The node must read the index and the digest
    /// atomically, because digests are compared throughout the run.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub position: Option<Extract>,
    /// A regular expression for earlier digests in the same response. In each match, the group
    /// named `position` is an applied index, and the first other group is the digest at that index.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[serde(deserialize_with = "raft_groups::optional_pattern")]
    pub recent: Option<Pattern>,
    /// How long nodes may differ while none of them changes, in milliseconds. Defaults to the
    /// recovery limit, and to at least 5000.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(test, schemars(range(min = 1, max = 600_000)))]
    pub settle_ms: Option<u64>,
}

impl Replicas {
    /// The least default of `settle_ms`.
    pub const SETTLE_MS: u64 = 5_000;

    /// Returns a copy with `{raft_group}` filled into its pointers and patterns.
    ///
    /// # Errors
    /// Fails if a pattern is then no regular expression.
    pub fn filled(&self, scope: &Scope) -> basics::Result<Self> {
        Ok(Replicas {
            digest: self.digest.in_scope(scope)?,
            position: self.position.in_scope(scope)?,
            recent: self.recent.in_scope(scope)?,
            ..self.clone()
        })
    }

    /// Extracts the digest from a response to [`Replicas::ask`].
    pub fn digest_in(&self, answer: &str) -> Option<String> {
        match &self.digest {
            Some(Extract::Pattern(pattern)) => Some(matches(pattern, answer).next()?.1.to_owned()),
            Some(extract) => extract.find(answer),
            None => Some(answer.trim().to_owned()),
        }
    }

    /// Extracts the position in the log that the digest belongs to, if the response has one.
    pub fn position_in(&self, answer: &str) -> Option<u64> {
        match (&self.position, &self.digest) {
            (Some(position), _) => position.find(answer)?.parse().ok(),
            (None, Some(Extract::Pattern(pattern))) => matches(pattern, answer).next()?.0,
            _ => None,
        }
    }

    /// Returns whether a response tells the position.
    pub fn has_position(&self) -> bool {
        let names_it = |it: &Pattern| {
            it.regex()
                .capture_names()
                .any(|name| name == Some(POSITION))
        };
        self.position.is_some()
            || matches!(&self.digest, Some(Extract::Pattern(it)) if names_it(it))
    }

    /// Extracts the earlier positions and their digests.
    pub fn recent_in<'a>(&'a self, answer: &'a str) -> impl Iterator<Item = (u64, &'a str)> {
        let all = self.recent.iter().flat_map(|it| matches(it, answer));
        all.filter_map(|(position, digest)| Some((position?, digest)))
    }

    /// Returns a field that does not fit the others, and why.
    pub(crate) fn problem(&self) -> Option<(&'static str, String)> {
        let lacks_group = |it: &Pattern| {
            let mut names = it.regex().capture_names();
            names.len() < 3 || !names.any(|name| name == Some(POSITION))
        };
        let (field, why) = if let Some(found @ (0 | 600_001..)) = self.settle_ms {
            let why = format!("found {found}, expected 1 to 600000");
            return Some(("replicas.settle_ms", why));
        } else if self.position.is_some() && self.digest.is_none() {
            let why = "expected `digest` too, to tell the digest from the position";
            ("replicas.position", why)
        } else if self.recent.is_some() && self.position.is_none() {
            ("replicas.recent", "expected `position` too")
        } else if self.recent.as_ref().is_some_and(lacks_group) {
            let why = "expected a group named `position`, and another for the digest";
            ("replicas.recent", why)
        } else {
            return None;
        };
        Some((field, why.to_owned()))
    }
}

/// Returns the position and the digest of each match.
fn matches<'a>(
    pattern: &'a Pattern,
    answer: &'a str,
) -> impl Iterator<Item = (Option<u64>, &'a str)> {
    let regex = pattern.regex();
    let mut groups = regex.capture_names().enumerate().skip(1);
    let first = groups.find_map(|(at, name)| (name != Some(POSITION)).then_some(at));
    regex.captures_iter(answer).filter_map(move |found| {
        let digest = first.and_then(|at| found.get(at)).or(found.get(0))?;
        let position = found.name(POSITION).and_then(|it| it.as_str().parse().ok());
        Some((position, digest.as_str()))
    })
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

    #[test]
    fn an_answer_may_tell_its_position_and_earlier_digests() {
        let fields = [
            "digest.pointer = '/digest'",
            "position.pointer = '/applied'",
            r"recent = '(?<position>\d+)=(\w+)'",
        ];
        let parsed = |fields: &[&str]| -> Replicas {
            parse::toml(&format!("ask.command = ['ask']\n{}", fields.join("\n"))).unwrap()
        };
        let answer = r#"{"applied":9,"digest":"c","recent":"7=a 8=b"}"#;
        let replicas = parsed(&fields);
        assert_eq!(replicas.problem(), None);
        assert_eq!(replicas.position_in(answer), Some(9));
        let recent = Vec::from_iter(replicas.recent_in(answer));
        assert_eq!(recent, [(7, "a"), (8, "b")]);
        let [digest, position, recent] = fields;
        for (fields, wrong) in [
            (&[position][..], "replicas.position"),
            (&[digest, recent], "replicas.recent"),
            (&[digest, position, "recent = '(.)=(.)'"], "replicas.recent"),
        ] {
            assert_eq!(parsed(fields).problem().map(|it| it.0), Some(wrong));
        }
    }
}
