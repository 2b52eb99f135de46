//! Reads a Compose file as `docker compose` does: with merge keys, variables and `extends`.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use basics::{Context, Error, Result};
use serde_json::{Map, Value as Json};
use serde_yaml_ng::Value as Yaml;

/// How deep variables may nest, and how long a chain of `extends` may be.
const DEPTH_MAX: usize = 16;

/// A Compose file.
pub struct Compose {
    /// The folder that its paths start from.
    pub folder: PathBuf,
    /// The project's name, which built images begin with.
    pub project: String,
    pub top: Json,
    /// The environment, over the file `.env`.
    pub variables: BTreeMap<String, String>,
    pub remarks: BTreeSet<String>,
}

impl Compose {
    pub fn read(file: &Path) -> Result<Self> {
        let failed = format!("failed to read {}", file.display());
        let text = std::fs::read_to_string(file).or_usage(&failed)?;
        let folder = std::fs::canonicalize(file).or_usage(&failed)?;
        let folder = folder.parent().unwrap_or(&folder);
        let mut variables = read_variables(&folder.join(".env")).unwrap_or_default();
        let of_process = std::env::vars_os();
        variables.extend(
            of_process
                .filter_map(|(name, value)| name.into_string().ok().zip(value.into_string().ok())),
        );
        Compose::parse(&text, folder, variables).map_err(|error| error.within(failed))
    }

    pub fn parse(text: &str, folder: &Path, variables: BTreeMap<String, String>) -> Result<Self> {
        let yaml: Yaml = serde_yaml_ng::from_str(text).map_err(Error::usage)?;
        let mut compose = Compose {
            folder: folder.to_owned(),
            project: String::new(),
            top: Json::Null,
            variables,
            remarks: BTreeSet::new(),
        };
        compose.top = compose.plain(&yaml)?;
        if !compose.top["services"].is_object() {
            return Err(Error::usage("it has no `services`"));
        }
        if !compose.top["include"].is_null() {
            compose.remarks.insert(
                "`include` is not followed; `docker compose config` writes one whole file"
                    .to_owned(),
            );
        }
        let of_folder = folder.file_name().unwrap_or_default().to_string_lossy();
        compose.project = compose.top["name"]
            .as_str()
            .unwrap_or(&of_folder)
            .to_lowercase();
        compose
            .project
            .retain(|it| it.is_ascii_alphanumeric() || "-_".contains(it));
        Ok(compose)
    }

    /// Returns a service with what it extends in this file.
    pub fn service(&self, name: &str) -> Map<String, Json> {
        let (mut all, mut next) = (Map::new(), Some(name));
        for _ in 0..DEPTH_MAX {
            let Some(Json::Object(own)) = next.map(|it| &self.top["services"][it]) else {
                break;
            };
            let base = own.get("extends").unwrap_or(&Json::Null);
            next = base
                .as_str()
                .or(base["service"].as_str().filter(|_| base["file"].is_null()));
            for (key, value) in own.iter().filter(|it| it.0 != "extends" || next.is_none()) {
                match all.get_mut(key) {
                    None => _ = all.insert(key.clone(), value.clone()),
                    // Later entries win.
                    Some(later)
                        if ["environment", "volumes", "ports", "expose", "env_file"]
                            .contains(&&**key) =>
                    {
                        *later = [entries(value), entries(later)].concat().into();
                    }
                    Some(_) => {}
                }
            }
        }
        all
    }

    /// Returns a value whose scalars are all texts, with its merges and variables resolved.
    fn plain(&mut self, yaml: &Yaml) -> Result<Json> {
        Ok(match yaml {
            Yaml::Null => Json::Null,
            Yaml::Bool(it) => it.to_string().into(),
            Yaml::Number(it) => it.to_string().into(),
            Yaml::String(text) => self.interpolate(text, 0)?.into(),
            Yaml::Tagged(tagged) => self.plain(&tagged.value)?,
            Yaml::Sequence(items) => items
                .iter()
                .map(|it| self.plain(it))
                .collect::<Result<_>>()?,
            Yaml::Mapping(fields) => {
                let mut own = Map::new();
                for (key, value) in fields {
                    own.insert(
                        self.plain(key)?.as_str().unwrap_or_default().to_owned(),
                        self.plain(value)?,
                    );
                }
                let merged = match own.remove("<<") {
                    Some(Json::Array(all)) => all,
                    one => Vec::from_iter(one),
                };
                for (key, value) in merged.iter().filter_map(Json::as_object).flatten() {
                    own.entry(key).or_insert_with(|| value.clone());
                }
                own.into()
            }
        })
    }

    /// Replaces `$NAME`, `${NAME}` and forms such as `${NAME:-default}`. `$$` is a dollar sign.
    fn interpolate(&mut self, mut text: &str, depth: usize) -> Result<String> {
        let mut filled = String::new();
        while let Some((before, rest)) = text.split_once('$') {
            filled.push_str(before);
            let (inner, after) = match rest.strip_prefix('{') {
                Some(braced) => {
                    let end = closing(braced).filter(|_| depth < DEPTH_MAX);
                    let end = end.ok_or_else(|| {
                        Error::usage(format!("a `${{` is not closed in {text:?}"))
                    })?;
                    (&braced[..end], &braced[end + 1..])
                }
                None => split_name(rest),
            };
            if inner.is_empty() {
                filled.push('$');
                text = after.strip_prefix('$').unwrap_or(after);
                continue;
            }
            let (name, rule) = split_name(inner);
            let value = self.variables.get(name).cloned();
            let value = value.filter(|it| !(it.is_empty() && rule.starts_with(':')));
            filled.push_str(&match (
                rule.strip_prefix(':').unwrap_or(rule).split_at_checked(1),
                value,
            ) {
                (Some(("-", other)), None) | (Some(("+", other)), Some(_)) => {
                    self.interpolate(other, depth + 1)?
                }
                (Some(("+", _)), None) => String::new(),
                (Some(("?", why)), None) => {
                    return Err(Error::usage(format!(
                        "the variable {name} is not set: {why}"
                    )));
                }
                (_, Some(value)) => value,
                (_, None) => {
                    self.remarks.insert(format!(
                        "the variable {name} is not set, and counts as empty"
                    ));
                    String::new()
                }
            });
            text = after;
        }
        Ok(filled + text)
    }
}

/// Splits a text after the name of a variable.
fn split_name(text: &str) -> (&str, &str) {
    let is_name = |it: char| it.is_ascii_alphanumeric() || it == '_';
    let end = text.find(|it| !is_name(it)).unwrap_or(text.len());
    text.split_at(if text.starts_with(|it: char| it.is_ascii_digit()) {
        0
    } else {
        end
    })
}

/// Returns where the brace closes that was opened before this text.
fn closing(text: &str) -> Option<usize> {
    let mut open = 1;
    text.bytes().position(|byte| {
        open += i32::from(byte == b'{') - i32::from(byte == b'}');
        open == 0
    })
}

/// Returns the items of a field that may be one item, a list, or a table as `NAME=VALUE` items.
pub fn entries(field: &Json) -> Vec<Json> {
    let item = |(name, value): (&String, &Json)| match value.as_str() {
        Some(value) => format!("{name}={value}").into(),
        None => name.as_str().into(),
    };
    match field {
        Json::Null => Vec::new(),
        Json::Array(items) => items.clone(),
        Json::Object(table) => table.iter().map(item).collect(),
        one => vec![one.clone()],
    }
}

/// Reads a file of `NAME=VALUE` lines.
pub fn read_variables(file: &Path) -> std::io::Result<BTreeMap<String, String>> {
    let variable = |line: &str| {
        let line = line.trim();
        let (name, value) = line
            .strip_prefix("export ")
            .unwrap_or(line)
            .split_once('=')?;
        let value = value.trim();
        let quoted = ['"', '\'']
            .into_iter()
            .find_map(|quote| Some(value.strip_prefix(quote)?.rsplit_once(quote)?.0));
        let value = quoted.or(value.split(" #").next())?;
        (!name.starts_with('#')).then(|| (name.trim().to_owned(), value.to_owned()))
    };
    Ok(std::fs::read_to_string(file)?
        .lines()
        .filter_map(variable)
        .collect())
}
