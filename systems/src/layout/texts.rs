//! What each string of a definition does with a placeholder.
//!
//! The walk covers the serialized definition, so it finds every field. A field that [`Kind::of`]
//! does not list refuses placeholders.

#[cfg(test)]
mod tests;

use std::path::Path;
use std::sync::LazyLock;

use basics::{Error, Result};
use regex::Regex;
use serde_json::Value as Json;
use workloads::clients::generic::Transport;
use workloads::clients::options::ClientOptions;

use super::Layout;
use crate::definition::Definition;
use crate::parse::{Invalid, Problem, invalid};
use crate::scope::Scope;

/// A name in braces. Group 1 is the name in doubled braces, and group 2 the name in single ones.
static BRACED: LazyLock<Regex> = LazyLock::new(|| {
    let name = r"([a-z]+(?:\.[\w.-]+)?)";
    Regex::new(&format!(r"\{{\{{{name}\}}\}}|\{{{name}\}}")).expect("a valid expression")
});

/// The placeholders without a dot, of nodes and of HTTP operations.
const PLAIN_NAMES: [&str; 9] = [
    "here", "folder", "data", "program", "key", "value", "old", "new", "steps",
];
/// What the placeholders of nodes begin with.
const ROOTS: [&str; 13] = [
    "here", "folder", "data", "program", "node", "first", "asked", "port", "list", "option",
    "captured", "group", "tls",
];

/// What a string does with a placeholder.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Kind {
    /// Every brace counts. It is validated with its own scope, and filled in where it is used.
    Template,
    /// A client's setting. It expands what all nodes share, and other braces are text.
    Setting,
    /// Advice on installing, or a file of this machine. It expands `{here}`, and other braces are text.
    Advice,
    /// A description, which may speak of placeholders.
    Prose,
    /// An option's value. It refuses those of nodes, and may have the system's own, such as `{key}`.
    Value,
    /// Like `Value`, but it expands `{here}`.
    DefaultValue,
    /// A JSON pointer into an answer. It takes only `{key}`.
    Pointer,
    /// It refuses them.
    Literal,
}

impl Kind {
    fn of(path: &[&str]) -> Kind {
        match path {
            // It may share its name with a built-in client, whose fields mean something else.
            ["client", client, fields @ ..] if ClientOptions::is_registered(client) => {
                Kind::of(&[&["client", ""], fields].concat())
            }
            ["program", "candidates", _]
            | ["versions", _, "candidates" | "args", _]
            | ["lists", _, "each"]
            | ["files", _, "path" | "text"]
            | [
                "prepare" | "teardown" | "beside" | "commands",
                _,
                "command" | "env",
                _,
            ]
            | ["copy", _]
            | ["workload", _, "model", _]
            | ["tests", "env", _]
            | ["node", "working_dir"]
            | ["node", "args_of_each", ..]
            | ["node", "args" | "args_of_first" | "args_of_others", _]
            | ["node", "args_of_new_cluster" | "env" | "pass_option", _]
            | ["start", _, _, "command", _]
            | ["start", _, _, "until", "equals"]
            | ["logs", "files", _]
            | ["tls", "server_name" | "common_name"]
            | ["roles", "leads", "equals"]
            | [
                "members",
                "requests",
                "is_member" | "is_learner" | "member_id",
            ]
            | ["members", "requests", "join_args", _]
            | ["client", "program", "command" | "folder", ..] => Kind::Template,
            ["start", _, _, word] if word.parse::<usize>().is_ok() => Kind::Template,
            ["ready" | "roles" | "replicas", "ask", probe @ ..]
            | ["start", _, _, "ask", probe @ ..]
            | ["commands", _, "ask", probe @ ..]
            | ["growth", "numbers", _, "ask", probe @ ..]
            | ["failpoints", "list" | "arm" | "disarm", probe @ ..]
            | ["members", "requests", _, probe @ ..] => match probe {
                ["command" | "client", _]
                | ["http", "path" | "body" | "headers", ..]
                | ["tcp", "send"]
                | ["grpc" | "lines" | "resp", "json" | "send" | "command", ..]
                | ["sql"] => Kind::Template,
                ["grpc", "proto"] => Kind::Setting,
                _ => Kind::Literal,
            },
            ["client", client, "operations", _, "stale", request @ ..]
            | ["client", client, "operations", _, request @ ..]
                if client.parse::<Transport>().is_ok() =>
            {
                match request {
                    ["path" | "body" | "json" | "send" | "command", ..] => Kind::Template,
                    ["headers", _] => Kind::Setting,
                    [.., "pointer" | "base64" | "has" | "lacks"] if path[3] != "txn" => {
                        Kind::Pointer
                    }
                    _ => Kind::Literal,
                }
            }
            [
                "client",
                "http" | "grpc",
                "headers" | "proto" | "imports",
                ..,
            ]
            | ["client", "command", "working_dir"]
            | ["login", _]
            | [
                "tls",
                "authority" | "certificate" | "key" | "client_common_name",
            ]
            | [
                "client",
                _,
                "user" | "password" | "database" | "master_name",
            ]
            | ["client", _, "dialect", "session", _] => Kind::Setting,
            ["options", _, "file"]
            | ["program", "install"]
            | ["versions", _, "install"]
            | ["code_coverage", "code" | "tools", ..] => Kind::Advice,
            [
                "client",
                _,
                "answers",
                ..,
                "pointer" | "base64" | "has" | "lacks",
            ] => Kind::Pointer,
            ["about"] | ["options", _, "help"] | ["faults", "exclude", _] => Kind::Prose,
            ["options", _, "default"] => Kind::DefaultValue,
            ["vary", "options", _, _] => Kind::Value,
            _ => Kind::Literal,
        }
    }
}

impl Scope {
    /// Replaces the placeholders in a text that may have braces of its own, such as JSON or SQL.
    /// `{{here}}` stands for `{here}`.
    ///
    /// # Errors
    /// Fails on a placeholder that this scope lacks.
    pub fn fill_text(&self, text: &str) -> Result<String> {
        let (mut filled, mut done) = (String::new(), 0);
        for found in BRACED.captures_iter(text) {
            let name = found.get(1).or(found.get(2)).map_or("", |it| it.as_str());
            let whole = found.get_match();
            if self.is_placeholder(name, &text[..whole.start()]) {
                filled.push_str(&text[done..whole.start()]);
                filled.push_str(&self.expand(whole.as_str())?);
                done = whole.end();
            }
        }
        Ok(filled + &text[done..])
    }

    /// Returns whether `{name}` is meant as a placeholder. `${name}` may belong to another program.
    fn is_placeholder(&self, name: &str, before: &str) -> bool {
        let is_option = || self.has(&format!("option.{name}"));
        let has_the_form = name.contains('.') || PLAIN_NAMES.contains(&name) || is_option();
        self.has(name) || (has_the_form && !before.ends_with('$'))
    }

    fn refuse_placeholders(&self, text: &str, kind: Kind) -> Result<()> {
        let is_of_nodes = |name: &str| ROOTS.contains(&name.split('.').next().unwrap_or(name));
        let names = BRACED.captures_iter(text).filter_map(|found| found.get(2));
        let mut names = names.filter(|name| match kind {
            Kind::Value => is_of_nodes(name.as_str()),
            Kind::DefaultValue => is_of_nodes(name.as_str()) && name.as_str() != "here",
            Kind::Pointer => name.as_str() != "key",
            _ => true,
        });
        match names.find(|name| self.is_placeholder(name.as_str(), &text[..name.start() - 1])) {
            Some(name) => {
                let name = name.as_str();
                let why = format!(
                    "{{{name}}} would stay as it is, because no placeholder is filled in here"
                );
                Err(Error::usage(why).with_hint("write the value itself"))
            }
            None => Ok(()),
        }
    }
}

impl Layout<'_> {
    /// Returns an option's default with `{here}` filled in.
    pub(super) fn default_value(&self, default: &str) -> String {
        let filled = BRACED.replace_all(default, |found: &regex::Captures<'_>| match &found[0] {
            "{here}" => self.here.display().to_string(),
            other => other.to_owned(),
        });
        filled.into_owned()
    }

    /// Returns a client's options with the placeholders of [`Layout::common_scope`] filled in.
    ///
    /// # Errors
    /// Fails on a placeholder that its field does not take.
    pub fn client(&self, client: &ClientOptions) -> Result<ClientOptions, Problem> {
        let problem = |why| Problem::new(format!("`client.{}`: {why}", client.name()));
        let mut json = serde_json::to_value(client).map_err(problem)?;
        expand(&mut json, &["client"], &self.common_scope())
            .map_err(|Invalid { field, problem }| Problem::new(format!("`{field}`: {problem}")))?;
        serde_json::from_value(json).map_err(problem)
    }
}

impl Definition {
    /// Returns the fields that contain this text, such as `node.args.2`.
    pub fn fields_with(&self, wanted: &str) -> Vec<String> {
        let mut found = Vec::new();
        let mut open = vec![(String::new(), self.own_fields().unwrap_or_default())];
        while let Some((field, json)) = open.pop() {
            match json {
                Json::String(text) if text.contains(wanted) => found.push(field[1..].to_owned()),
                Json::Array(items) => {
                    let items = items.into_iter().enumerate();
                    open.extend(items.map(|(at, item)| (format!("{field}.{at}"), item)));
                }
                Json::Object(items) => {
                    open.extend(
                        items
                            .into_iter()
                            .map(|(key, item)| (format!("{field}.{key}"), item)),
                    );
                }
                _ => {}
            }
        }
        found
    }

    /// Returns its fields, without those of other groups.
    fn own_fields(&self) -> serde_json::Result<Json> {
        let mut json = serde_json::to_value(self)?;
        if let Some(fields) = json.as_object_mut() {
            fields.retain(|name, _| match name.as_str() {
                "client" | "login" | "tests" => self.has_clients(),
                name => name != "groups",
            });
        }
        Ok(json)
    }

    /// Checks the placeholders of all strings that are not templates.
    pub(crate) fn validate_texts(&self) -> Result<(), Invalid> {
        let mut json = self
            .own_fields()
            .map_err(|why| invalid("", why.to_string()))?;
        expand(&mut json, &[], &Layout::sample(self).common_scope())
    }
}

/// Fills in or refuses the placeholders in the strings and keys at and below `path`.
fn expand(json: &mut Json, path: &[&str], scope: &Scope) -> Result<(), Invalid> {
    let at = |path: &[&str], why| {
        let quoted = |step: &&str| match step.contains('.') {
            true => format!("{step:?}"),
            false => (*step).to_owned(),
        };
        invalid(path.iter().map(quoted).collect::<Vec<_>>().join("."), why)
    };
    match json {
        Json::String(text) => {
            let filled = match (Kind::of(path), path) {
                (Kind::Template, ["client", "program", ..]) => scope.expand(text),
                (Kind::Template | Kind::Prose, _) => return Ok(()),
                (Kind::Setting, _) => scope.fill_text(text),
                (Kind::Advice, _) => Scope::of_folder(Path::new("")).fill_text(text),
                (kind @ (Kind::Value | Kind::DefaultValue | Kind::Pointer | Kind::Literal), _) => {
                    scope.refuse_placeholders(text, kind).map(|()| text.clone())
                }
            };
            *text = filled.map_err(|why| at(path, why))?;
        }
        Json::Array(items) => {
            for (index, item) in items.iter_mut().enumerate() {
                expand(item, &[path, &[&index.to_string()]].concat(), scope)?;
            }
        }
        Json::Object(fields) => {
            for (key, item) in fields {
                let path = [path, &[key]].concat();
                if !matches!(
                    path[..],
                    ["client", _, "operations", "txn", "json", .., "{steps}"]
                ) {
                    let kind = match path[..] {
                        ["client", .., "answers", _, "equals", _] => Kind::Pointer,
                        _ => Kind::Literal,
                    };
                    let checked = scope.refuse_placeholders(key, kind);
                    checked.map_err(|why| at(&path, why))?;
                }
                expand(item, &path, scope)?;
            }
        }
        _ => {}
    }
    Ok(())
}
