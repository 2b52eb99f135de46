//! The values of placeholders.

use std::collections::BTreeMap;
use std::net::Ipv4Addr;
use std::path::{Path, PathBuf};

use basics::{Error, Result, nearest};
use workloads::Pattern;
use workloads::template::{self, TemplateError};

const RAFT_GROUP: &str = "raft_group";

pub(crate) fn misplaced_raft_group() -> Error {
    Error::usage(
        "{raft_group} needs `raft_groups`, and works only in [roles], [replicas] and the requests of [commands]",
    )
}

/// A node's name, address and folders in a run.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Place {
    /// Its name.
    pub name: String,
    /// Its address.
    pub ip: Ipv4Addr,
    /// Its folder: logs and configuration files.
    pub folder: PathBuf,
    /// Its data folder, inside `folder`.
    pub data: PathBuf,
}

/// The placeholder values for one node.
///
/// | placeholder | value |
/// |---|---|
/// | `{node.name}`, `{node.id}`, `{node.ip}` | the node's name, one-based number and address |
/// | `{node.index}`, `{nodes}` | the node's zero-based number, and how many there are |
/// | `{first.name}`, `{first.ip}` | the first node's name and address |
/// | `{node.host}`, `{first.host}` | the name where names resolve, and otherwise the address |
/// | `{captured.NAME}` | a value that a step of `[start]` has captured |
/// | `{folder}`, `{data}` | the node's folder, and the data folder inside it |
/// | `{here}` | the folder of the definition file |
/// | `{program}`, `{program.folder}` | the node's program and its folder, for auxiliary commands |
/// | `{port.NAME}` | a port of `[ports]` or `[localhost]`; also after `first.` and `asked.` |
/// | `{list.NAME}`, `{list.NAME...}` | a list of `[lists]`, as one argument or as several |
/// | `{asked.name}`, `{asked.ip}` | the node that receives a request about another node |
/// | `{member.id}` | the id that the system gave a member, in the request that removes it |
/// | `{failpoint.name}`, `{failpoint.actions}` | a failpoint and what it is to do, in requests about it |
/// | `{raft_group}` | one of `raft_groups`, in `[roles]`, `[replicas]` and `[commands]` |
/// | `{option.NAME}` | an option of `[options]`, as the user set it |
/// | `{group.NAME.…}` | `first.…`, `port.…` and `list.…` of a group |
/// | `{tls.authority}`, `{tls.certificate}`, `{tls.key}`, … | the files of the throw-away certificates |
/// | `{{`, `}}` | braces |
#[derive(Debug, Clone)]
pub struct Scope {
    known: BTreeMap<String, String>,
    /// What a placeholder stands for as a whole argument, if that is several.
    words: BTreeMap<String, Vec<String>>,
}

impl Scope {
    /// Creates a scope with only `{here}`, the folder of the definition file.
    pub fn of_folder(here: &Path) -> Self {
        let here = ("here".to_owned(), here.display().to_string());
        Scope {
            known: BTreeMap::from([here]),
            words: BTreeMap::new(),
        }
    }

    /// Adds `{program.folder}`, the folder of the nodes' program.
    pub fn beside(mut self, folder: &Path) -> Self {
        let folder = folder.display().to_string();
        self.set("program.folder".to_owned(), folder);
        self
    }

    /// Adds `{program}`, the nodes' program.
    pub fn running(mut self, program: &Path) -> Self {
        self.set("program".to_owned(), program.display().to_string());
        self
    }

    /// Adds `{asked.name}` and `{asked.ip}`, for a request to one node about another.
    pub(crate) fn asking(mut self, asked: &Place) -> Self {
        self.set("asked.name".to_owned(), asked.name.clone());
        self.set("asked.ip".to_owned(), asked.ip.to_string());
        self
    }

    /// Adds `{member.id}`, for the request that removes a member.
    pub fn of_member(mut self, id: &str) -> Self {
        self.set("member.id".to_owned(), id.to_owned());
        self
    }

    /// Adds `{failpoint.name}` and `{failpoint.actions}`, for a request about a failpoint.
    pub fn of_failpoint(mut self, name: &str, actions: &str) -> Self {
        self.set("failpoint.name".to_owned(), name.to_owned());
        self.set("failpoint.actions".to_owned(), actions.to_owned());
        self
    }

    /// Sets `{raft_group}`, or takes it away.
    pub fn of_raft_group(mut self, name: Option<&str>) -> Self {
        self.known.remove(RAFT_GROUP);
        self.known
            .extend(name.map(|name| (RAFT_GROUP.to_owned(), name.to_owned())));
        self
    }

    /// Returns the value of `{raft_group}`.
    pub fn raft_group(&self) -> Option<&str> {
        self.known.get(RAFT_GROUP).map(String::as_str)
    }

    /// Builds a regular expression from a template. Substituted values match literally.
    ///
    /// # Errors
    /// Fails on an unknown placeholder or an invalid regular expression.
    pub fn regex(&self, template: &str) -> Result<Pattern> {
        let escaped = |(name, value): (&String, &String)| (name.clone(), regex::escape(value));
        let escaped = Scope {
            known: self.known.iter().map(escaped).collect(),
            words: BTreeMap::new(),
        };
        Pattern::try_from(escaped.expand(template)?).map_err(Error::usage)
    }

    pub(crate) fn has(&self, name: &str) -> bool {
        self.known.contains_key(name)
    }

    pub(crate) fn set(&mut self, name: String, value: String) {
        self.known.insert(name, value);
    }

    pub(crate) fn set_words(&mut self, name: String, words: Vec<String>) {
        self.set(name.clone(), words.join(" "));
        self.words.insert(format!("{{{name}}}"), words);
    }

    /// Returns the value of each placeholder.
    pub fn values(&self) -> &BTreeMap<String, String> {
        &self.known
    }

    /// Fills in the arguments of a command. One that is only `{list.NAME...}` becomes several.
    ///
    /// # Errors
    /// Fails like [`Scope::expand`].
    pub fn expand_all(
        &self,
        templates: impl IntoIterator<Item: AsRef<str>>,
    ) -> Result<Vec<String>> {
        let mut filled = Vec::new();
        for template in templates {
            match self.words.get(template.as_ref()) {
                Some(words) => filled.extend_from_slice(words),
                None => filled.push(self.expand(template.as_ref())?),
            }
        }
        Ok(filled)
    }

    /// Replaces the placeholders in `template` with their values.
    ///
    /// # Errors
    /// Fails on an unknown placeholder or an unmatched brace.
    pub fn expand(&self, template: &str) -> Result<String> {
        template::fill(template, |name| self.known.get(name).cloned()).map_err(
            |error| match error {
                TemplateError::Unknown(name) if name == RAFT_GROUP => misplaced_raft_group(),
                TemplateError::Unknown(name) => self.unknown(&name),
                error => Error::usage(error),
            },
        )
    }

    fn unknown(&self, name: &str) -> Error {
        let known: Vec<String> = self
            .known
            .keys()
            .map(|name| format!("{{{name}}}"))
            .collect();
        let known = known.join(", ");
        let error = Error::usage(match name.starts_with(crate::captured::PREFIX) {
            true => format!("no step has captured {{{name}}} for this place"),
            false => format!("unknown placeholder {{{name}}}, expected one of {known}"),
        });
        match nearest(name, self.known.keys().map(String::as_str)) {
            Some(nearest) => error.with_hint(format!("did you mean {{{nearest}}}?")),
            None => error,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_unknown_placeholder_gets_a_suggestion() {
        let known = [("node.name".to_owned(), "n1".to_owned())].into();
        let problem = Scope {
            known,
            words: BTreeMap::new(),
        }
        .expand("{nod.name}")
        .expect_err("unknown");
        let problem = problem.to_string();
        assert!(problem.contains("did you mean {node.name}?"), "{problem}");
    }

    #[test]
    fn values_in_a_pattern_match_literally() {
        let known = [("node.ip".to_owned(), "10.0.0.1".to_owned())].into();
        let scope = Scope {
            known,
            words: BTreeMap::new(),
        };
        let pattern = scope.regex(r"^\w+={node.ip}\b").expect("valid");
        assert!(pattern.regex().is_match("n1=10.0.0.1"));
        assert!(!pattern.regex().is_match("n1=10x0.0.1"));
        assert!(!pattern.regex().is_match("n1=10.0.0.11"));
        let problem = scope.regex("({node.ip}").expect_err("unclosed");
        let problem = problem.to_string();
        assert!(problem.contains("not a regular expression"), "{problem}");
    }
}
