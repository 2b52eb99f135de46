//! Finds the leader from the status that each node reports.

use faults::schedule::Event;
use serde::{Deserialize, Serialize};
use serde_json::Value as Json;

use super::probe::Probe;
use super::raft_groups::{self, Selector};
use crate::scope::Scope;
use workloads::Pattern;

/// The `[roles]` table: how to query a node's role.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields)]
pub struct Roles {
    /// The status request.
    pub ask: Probe,
    /// Tests whether the responding node is the leader. If the selected value names a candidate or
    /// a follower instead, reports show that.
    pub(crate) leads: Test,
    /// The term or epoch: an integer that increases with each new leader.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub term: Option<Extract>,
    /// Whether `term` is the node's current term and survives restarts, as Raft requires. If so,
    /// it never decreases, and each term has at most one leader.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub term_is_kept: bool,
    /// The node's commit index.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub commit: Option<Extract>,
    /// The leader according to the responding node. If the leader reports this value too, a
    /// majority must agree with it before the run starts.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub follows: Option<Extract>,
    /// Whether the run may start without waiting for a leader.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub may_lack: bool,
}

/// Selects part of a response.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
pub enum Extract {
    /// A JSON pointer, such as `/status/value`. Selects that part of the response.
    Pointer(String),
    /// A regular expression. Selects its first capture group, or else the whole match.
    Pattern(#[serde(deserialize_with = "raft_groups::pattern")] Pattern),
}

/// A condition on a response: a value must be present and, optionally, equal to another.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields)]
pub struct Test {
    /// Selects the value by JSON pointer.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) pointer: Option<String>,
    /// Selects the value by regular expression.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[serde(deserialize_with = "raft_groups::optional_pattern")]
    pub(crate) pattern: Option<Pattern>,
    /// The expected value, as a template for the node. If unset, any value passes.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) equals: Option<String>,
    /// A JSON pointer to a second value that must equal the first.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) same_as: Option<String>,
}

/// The status that a node reports.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Status {
    /// Whether it leads.
    pub leads: bool,
    /// `Candidate` or `Follower`, if it calls itself one.
    pub role: Option<Event>,
    /// Its term.
    pub term: Option<u64>,
    /// Its commit index.
    pub commit: Option<u64>,
    /// The leader according to this node, as the system names it.
    pub follows: Option<String>,
}

impl Roles {
    /// Returns a copy with the placeholders of `leads.equals` and `{raft_group}` filled in for one node.
    ///
    /// # Errors
    /// Fails on an unknown placeholder.
    pub fn filled(&self, scope: &Scope) -> basics::Result<Self> {
        Ok(Roles {
            leads: self.leads.filled(scope)?,
            term: self.term.in_scope(scope)?,
            commit: self.commit.in_scope(scope)?,
            follows: self.follows.in_scope(scope)?,
            ..self.clone()
        })
    }

    /// Reads a node's status from its response to [`Roles::ask`].
    pub fn judge(&self, answer: &str) -> Status {
        let answer = Answer::new(answer);
        let extract = |extract: &Option<Extract>| extract.as_ref()?.of(&answer);
        let number = |piece| extract(piece).and_then(|number| number.parse().ok());
        Status {
            leads: self.leads.holds(&answer),
            role: self.leads.select(&answer).and_then(|it| role_named(&it)),
            term: number(&self.term),
            commit: number(&self.commit),
            follows: extract(&self.follows),
        }
    }
}

/// Reads a word such as `follower`, `PRE_CANDIDATE` or `StateCandidate`.
fn role_named(word: &str) -> Option<Event> {
    let word = word.to_lowercase().replace(['_', '-', ' '], "");
    match word.trim_start_matches("state") {
        "candidate" | "precandidate" => Some(Event::Candidate),
        "follower" => Some(Event::Follower),
        _ => None,
    }
}

/// A response as text, and as JSON if it parses.
struct Answer<'a> {
    text: &'a str,
    json: Option<Json>,
}

impl<'a> Answer<'a> {
    fn new(text: &'a str) -> Self {
        let json = serde_json::from_str(text).ok();
        Answer { text, json }
    }

    /// Returns the scalar at `pointer` as a string.
    fn at(&self, pointer: &str) -> Option<String> {
        match self.json.as_ref()?.pointer(pointer)? {
            Json::String(text) => Some(text.clone()),
            Json::Null | Json::Array(_) | Json::Object(_) => None,
            scalar => Some(scalar.to_string()),
        }
    }
}

impl Extract {
    /// Returns the selected part of `answer`, if present.
    pub fn find(&self, answer: &str) -> Option<String> {
        self.of(&Answer::new(answer))
    }

    fn of(&self, answer: &Answer<'_>) -> Option<String> {
        match self {
            Extract::Pointer(pointer) => answer.at(pointer),
            Extract::Pattern(pattern) => pattern.find(answer.text).map(str::to_owned),
        }
    }
}

impl Test {
    /// Returns a copy with the placeholders of `equals` filled in for one node.
    ///
    /// # Errors
    /// Fails on an unknown placeholder.
    pub fn filled(&self, scope: &Scope) -> basics::Result<Self> {
        Ok(Test {
            equals: self
                .equals
                .as_ref()
                .map(|it| scope.expand(it))
                .transpose()?,
            pointer: self.pointer.in_scope(scope)?,
            pattern: self.pattern.in_scope(scope)?,
            same_as: self.same_as.in_scope(scope)?,
        })
    }

    /// Returns whether a response meets the condition.
    pub fn passes(&self, answer: &str) -> bool {
        self.holds(&Answer::new(answer))
    }

    fn select(&self, answer: &Answer<'_>) -> Option<String> {
        match &self.pointer {
            Some(pointer) => answer.at(pointer),
            None => self.pattern.as_ref()?.find(answer.text).map(str::to_owned),
        }
    }

    fn holds(&self, answer: &Answer<'_>) -> bool {
        let Some(piece) = self.select(answer) else {
            return false;
        };
        let equals = self.equals.as_ref().is_none_or(|wanted| *wanted == piece);
        let same = |pointer: &String| answer.at(pointer).is_some_and(|other| other == piece);
        equals && self.same_as.as_ref().is_none_or(same)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::parse;

    fn check(roles: &str, answer: &str, expected: (bool, Option<u64>, Option<&str>)) {
        let text = format!("ask = {{ http = {{ path = \"/\" }} }}\n{roles}");
        let roles: Roles = parse::toml(&text).expect("valid roles");
        let (leads, term, follows) = expected;
        let follows = follows.map(str::to_owned);
        let expected = Status {
            leads,
            role: roles.judge(answer).role,
            term,
            commit: None,
            follows,
        };
        assert_eq!(roles.judge(answer), expected, "{answer}");
    }

    #[test]
    fn the_leader_test_may_use_node_placeholders() {
        let roles = "ask = { tcp = { send = \"who?\" } }\n\
                     leads = { pattern = 'leader ([0-9.]+)', equals = \"{node.ip}\" }";
        let roles: Roles = parse::toml(roles).expect("valid roles");
        for (ip, leads) in [("10.77.0.1", true), ("10.77.0.2", false)] {
            let mut scope = Scope::of_folder(std::path::Path::new("/"));
            scope.set("node.ip".to_owned(), ip.to_owned());
            let filled = roles.filled(&scope).expect("it is known");
            assert_eq!(filled.judge("leader 10.77.0.1").leads, leads, "{ip}");
        }
        let nothing = Scope::of_folder(std::path::Path::new("/"));
        assert!(roles.filled(&nothing).is_err());
    }

    #[test]
    fn status_is_read_from_json() {
        let roles = "leads = { pointer = \"/role\", equals = \"leader\" }\n\
                     term = { pointer = \"/term\" }\nfollows = { pointer = \"/leader\" }";
        let leader = r#"{"role":"leader","term":7,"leader":"n1"}"#;
        check(roles, leader, (true, Some(7), Some("n1")));
        let candidate = r#"{"role":"candidate","term":8,"leader":null}"#;
        check(roles, candidate, (false, Some(8), None));
        check(roles, "not JSON", (false, None, None));
        check(roles, "{}", (false, None, None));
        let with_commit = "ask = { http = { path = \"/\" } }\nleads = { pointer = \"/leads\" }\n\
                           commit = { pointer = \"/commit\" }";
        let with_commit: Roles = parse::toml(with_commit).expect("valid roles");
        assert_eq!(with_commit.judge(r#"{"commit":"12"}"#).commit, Some(12));
        let member = "leads = { pointer = \"/leader\", same_as = \"/header/member_id\" }";
        check(
            member,
            r#"{"header":{"member_id":"5"},"leader":"5"}"#,
            (true, None, None),
        );
        check(
            member,
            r#"{"header":{"member_id":"5"},"leader":"6"}"#,
            (false, None, None),
        );
        check(member, r#"{"leader":"6"}"#, (false, None, None));
    }

    #[test]
    fn the_value_that_names_a_leader_may_name_another_role() {
        let roles = "ask.http.path = '/'\nleads = { pointer = '/role', equals = 'leader' }";
        let roles: Roles = parse::toml(roles).expect("valid roles");
        for (word, role) in [
            ("candidate", Some(Event::Candidate)),
            ("StatePreCandidate", Some(Event::Candidate)),
            ("pre_candidate", Some(Event::Candidate)),
            ("STATE_FOLLOWER", Some(Event::Follower)),
            ("leader", None),
            ("snapshotting", None),
            // The value may be the name of the leader.
            ("follower-1", None),
        ] {
            let answer = format!(r#"{{"role":"{word}","was":"candidate"}}"#);
            assert_eq!(roles.judge(&answer).role, role, "{word}");
        }
    }

    #[test]
    fn status_is_read_from_text() {
        let roles = "leads = { pattern = \"(?m)^role:(\\\\w+)\", equals = \"master\" }\n\
                     term = { pattern = \"epoch:(\\\\d+)\" }";
        check(
            roles,
            "# Replication\r\nrole:master\r\nepoch:3\r\n",
            (true, Some(3), None),
        );
        check(
            roles,
            "# Replication\r\nrole:slave\r\n",
            (false, None, None),
        );
    }
}
