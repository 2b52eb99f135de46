//! Several Raft groups in each node's process, such as one per shard.

use std::collections::BTreeMap;

use serde::{Deserialize, Deserializer, Serialize};
use workloads::Pattern;

use super::{Definition, Extract, Probe, Replicas, Roles, Setting};
use crate::parse::{Invalid, Problem, invalid};
use crate::scope::Scope;

const FIELD: &str = "raft_groups";
/// Each group is polled by threads of its own.
const COUNT_MAX: usize = 32;
const PLACEHOLDER: &str = "{raft_group}";
/// The placeholder in a compiled pattern, where bare braces would be a repetition.
const ESCAPED: &str = r"\{raft_group\}";

/// The Raft groups that every node runs.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(
    untagged,
    expecting = "expected a number, { option = \"NAME\" }, or names such as [\"meta\", \"100\"]"
)]
pub enum RaftGroups {
    /// Their names.
    Names(Vec<String>),
    /// How many there are. They are named 1, 2 and so on.
    Count(Setting),
}

impl Definition {
    /// Returns the names of the Raft groups with these options. Empty if it declares none.
    ///
    /// # Errors
    /// Fails if their option is not a number, or if there are none or too many.
    pub fn raft_group_names(
        &self,
        options: &BTreeMap<String, String>,
    ) -> Result<Vec<String>, Problem> {
        let bounded = |count: u64| match (1..=COUNT_MAX as u64).contains(&count) {
            true => Ok(count),
            false => Err(Problem::new(format!(
                "found {count} Raft groups, expected 1 to {COUNT_MAX}"
            ))
            .with_hint("if the nodes run more, list the names of some in `raft_groups`")),
        };
        Ok(match &self.raft_groups {
            None => Vec::new(),
            Some(RaftGroups::Names(names)) => bounded(names.len() as u64).map(|_| names.clone())?,
            Some(RaftGroups::Count(count)) => {
                let count = bounded(self.number(count, options)?)?;
                (1..=count).map(|number| number.to_string()).collect()
            }
        })
    }

    /// Returns whether `[replicas]` has a digest for each Raft group, rather than one for a node.
    pub fn has_digest_per_raft_group(&self) -> bool {
        self.raft_groups.is_some() && self.replicas.as_ref().is_some_and(names_raft_group)
    }

    /// Adds a sample `{raft_group}` to a scope, if the definition may use it.
    pub(crate) fn with_sample_raft_group(&self, scope: &Scope) -> Scope {
        let sample = self.raft_groups.as_ref().map(|_| "1");
        scope.clone().of_raft_group(sample)
    }

    /// Refuses what would take one group for another, or several for one.
    pub(crate) fn validate_raft_groups(&self) -> Result<(), Invalid> {
        self.validate_selectors()?;
        if self.raft_groups.is_none() {
            return Ok(());
        }
        let names = self.raft_group_names(&BTreeMap::new());
        let field = FIELD.to_owned();
        let names = names.map_err(|problem| Invalid { field, problem })?;
        for (at, name) in names.iter().enumerate() {
            let is_plain = |byte: u8| byte.is_ascii_alphanumeric() || b"-_.:".contains(&byte);
            let why = if !(1..=64).contains(&name.len()) || !name.bytes().all(is_plain) {
                format!("found {name:?}, expected 1 to 64 letters, digits or `-_.:`")
            } else if names[..at].contains(name) {
                format!("{name:?} is listed twice")
            } else {
                continue;
            };
            return Err(invalid(format!("{FIELD}.{at}"), why));
        }
        let is_blind = |roles: &Roles| roles.ask != Probe::RaftTrace {} && !names_raft_group(roles);
        let has_position = |replicas: &Replicas| replicas.position.is_some();
        let (field, why) = if self.roles.as_ref().is_some_and(is_blind) {
            let why = "expected {raft_group} in its request, pointers or patterns, since each of \
                       `raft_groups` has its own leader";
            ("roles".to_owned(), why)
        } else if self.replicas.as_ref().is_some_and(has_position)
            && !self.has_digest_per_raft_group()
        {
            let why = "expected {raft_group} in its request, pointers or patterns, since each of \
                       `raft_groups` has its own positions (hint: a digest of the whole node has no `position`)";
            ("replicas".to_owned(), why)
        } else if let Some(event) = self.events.without_raft_group() {
            let why = "expected `(?<group>…)`, which tells `raft_groups` apart";
            (format!("events.{event}"), why)
        } else {
            return Ok(());
        };
        Err(invalid(field, why))
    }

    /// Pointers and patterns are no templates, so nothing else refuses the placeholder in them.
    fn validate_selectors(&self) -> Result<(), Invalid> {
        let fields = [PLACEHOLDER, ESCAPED].map(|text| self.fields_with(text));
        let is_misplaced = |field: &&String| {
            let is_selector = [".pointer", ".pattern", ".same_as", ".recent"]
                .iter()
                .any(|end| field.ends_with(end));
            let is_filled = field.starts_with("roles.") || field.starts_with("replicas.");
            is_selector && !(is_filled && self.raft_groups.is_some())
        };
        let misplaced = fields.iter().flatten().find(is_misplaced);
        misplaced.map_or(Ok(()), |field| {
            Err(invalid(field, crate::scope::misplaced_raft_group()))
        })
    }
}

fn names_raft_group(table: &impl Serialize) -> bool {
    // JSON doubles the backslashes of a pattern.
    let json = serde_json::to_string(table).unwrap_or_default();
    json.contains(PLACEHOLDER) || json.contains(&ESCAPED.replace('\\', r"\\"))
}

/// Reads a pattern that may have the placeholder.
pub(super) fn pattern<'de, D: Deserializer<'de>>(field: D) -> Result<Pattern, D::Error> {
    let text = String::deserialize(field)?.replace(PLACEHOLDER, ESCAPED);
    Pattern::try_from(text).map_err(serde::de::Error::custom)
}

/// Like [`pattern`], for a field that may be left out.
pub(super) fn optional_pattern<'de, D: Deserializer<'de>>(
    field: D,
) -> Result<Option<Pattern>, D::Error> {
    #[derive(Deserialize)]
    struct Given(#[serde(deserialize_with = "pattern")] Pattern);
    Ok(Option::<Given>::deserialize(field)?.map(|given| given.0))
}

/// Selects a part of an answer, perhaps by the name of a Raft group.
pub(super) trait Selector: Clone {
    fn naming(&self, raft_group: &str) -> basics::Result<Self>;

    /// Returns a copy for the scope's Raft group, if it has one.
    fn in_scope(&self, scope: &Scope) -> basics::Result<Self> {
        let raft_group = scope.raft_group();
        raft_group.map_or_else(|| Ok(self.clone()), |name| self.naming(name))
    }
}

/// A JSON pointer.
impl Selector for String {
    fn naming(&self, raft_group: &str) -> basics::Result<Self> {
        Ok(self.replace(PLACEHOLDER, raft_group))
    }
}

impl Selector for Pattern {
    fn naming(&self, raft_group: &str) -> basics::Result<Self> {
        let name = format!("(?:{})", regex::escape(raft_group));
        Pattern::try_from(self.regex().as_str().replace(ESCAPED, &name))
            .map_err(basics::Error::usage)
    }
}

impl Selector for Extract {
    fn naming(&self, raft_group: &str) -> basics::Result<Self> {
        match self {
            Extract::Pointer(pointer) => pointer.naming(raft_group).map(Extract::Pointer),
            Extract::Pattern(pattern) => pattern.naming(raft_group).map(Extract::Pattern),
        }
    }
}

impl<T: Selector> Selector for Option<T> {
    fn naming(&self, raft_group: &str) -> basics::Result<Self> {
        let named = self.as_ref().map(|selector| selector.naming(raft_group));
        named.transpose()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const SHARDED: &str = r"
        name = 'a'
        ports.client = 1
        program.candidates = ['a']
        options.shards.default = '2'
        raft_groups.option = 'shards'
        roles.ask.http.path = '/'
        roles.leads = { pointer = '/{raft_group}/role', equals = 'leader' }
        roles.term.pattern = 'term{raft_group}=(\d{1,9})'
        replicas.ask.http.path = '/digest'
        replicas.digest.pattern = 'digest{raft_group}=(\w+)'
        replicas.position.pattern = 'at{raft_group}=(\d+)'
        events.leader = 'shard (?<group>\d+) is led'
        node.args = []";

    #[test]
    fn each_group_reads_its_own_part_of_an_answer_also_from_a_stored_plan() {
        let stored = serde_json::json!(Definition::parse(SHARDED).unwrap());
        let definition: Definition = serde_json::from_value(stored).unwrap();
        let options = BTreeMap::from([("shards".to_owned(), "3".to_owned())]);
        assert_eq!(
            definition.raft_group_names(&options).unwrap(),
            ["1", "2", "3"]
        );
        let answer =
            r#"{"1":{"role":"leader"},"text":"term1=7 term2=9 digest1=a digest2=b at1=3 at2=4"}"#;
        for (name, leads, term, digest, position) in
            [("1", true, 7, "a", 3), ("2", false, 9, "b", 4)]
        {
            let scope = Scope::of_folder("".as_ref()).of_raft_group(Some(name));
            let roles = definition.roles.as_ref().unwrap().filled(&scope).unwrap();
            let status = roles.judge(answer);
            assert_eq!((status.leads, status.term), (leads, Some(term)));
            let replicas = definition
                .replicas
                .as_ref()
                .unwrap()
                .filled(&scope)
                .unwrap();
            assert_eq!(replicas.digest_in(answer).as_deref(), Some(digest));
            assert_eq!(replicas.position_in(answer), Some(position));
        }
    }

    #[test]
    fn a_definition_that_would_mix_up_groups_is_refused() {
        let declared = "raft_groups.option = 'shards'";
        let without = |lines: &str| {
            let blind = |line: &str| match line.trim_start().starts_with(lines) {
                true => line.replace(PLACEHOLDER, "1"),
                false => line.to_owned(),
            };
            Vec::from_iter(SHARDED.lines().map(blind)).join("\n")
        };
        let with = |old: &str, new: &str| SHARDED.replace(old, new);
        for (text, expected) in [
            (with(declared, ""), "needs `raft_groups`"),
            (with(declared, "raft_groups = 0"), "expected 1 to 32"),
            (with(declared, "raft_groups = 33"), "expected 1 to 32"),
            (with(declared, "raft_groups = []"), "expected 1 to 32"),
            (with(declared, "raft_groups = [1]"), "or names such as"),
            (with(declared, "raft_groups = ['a', 'a']"), "twice"),
            (with(declared, "raft_groups = ['a/b']"), "`raft_groups.0`"),
            (with("= 'shards'", "= 'shard'"), "`raft_groups`"),
            (with("[]", "[]\nvary.options.shards = ['0']"), "vary.opt"),
            (with("[]", "['{raft_group}']"), "works only in [roles]"),
            (with("(?<group>", "(?:"), "`events.leader`"),
            (without("roles"), "its own leader"),
            (without("replicas"), "its own positions"),
        ] {
            let problem = Definition::parse(&text).expect_err(expected).to_string();
            assert!(problem.contains(expected), "{expected}: {problem}");
        }
    }
}
