//! Finds and reads the files of a project, as `docker compose` does in its folder.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

use basics::{Context, Error, Result};
use regex::Regex;
use serde::Deserialize;
use serde_json::Value as Json;
use serde_yaml_ng::{Deserializer, Value as Yaml};

use super::layer::Layer;
use super::secrets::{self, Secrets};
use super::variables::{Scope, Variables};

/// The files that Compose reads without `-f`: the first of each list that exists.
const DEFAULT_FILES: [&str; 2] = [
    "compose.yaml compose.yml docker-compose.yml docker-compose.yaml",
    "compose.override.yml compose.override.yaml docker-compose.override.yml docker-compose.override.yaml",
];
/// Variables that change how Compose reads a project, and have no effect here.
const IGNORED_SETTINGS: [&str; 3] = [
    "COMPOSE_COMPATIBILITY",
    "COMPOSE_DISABLE_ENV_FILE",
    "COMPOSE_ENV_FILES",
];
/// The YAML parser takes time quadratic in the nesting before it refuses more than 128 levels. It does
/// not say which brackets are quoted, so this leaves room for those.
const OPEN_BRACKETS_MAX: usize = 1_000;
const PROJECT_NAME: &str = "COMPOSE_PROJECT_NAME";

/// A Compose project.
pub(crate) struct Compose {
    /// The folder that its paths start from.
    pub folder: PathBuf,
    /// The project's name, which those of built images and of containers begin with.
    pub project: String,
    pub top: Json,
    /// The environment, over the file `.env`.
    pub variables: Variables,
    pub secrets: Secrets,
    pub remarks: BTreeSet<String>,
}

impl Compose {
    pub(crate) fn read(file: &Path) -> Result<Self> {
        let environment = std::env::vars_os()
            .filter_map(|(name, value)| name.into_string().ok().zip(value.into_string().ok()));
        Compose::read_in(file, environment.collect())
    }

    pub(super) fn read_in(file: &Path, environment: Variables) -> Result<Self> {
        // The project of a symbolic link is where the link is.
        let path = std::path::absolute(file).or_usage(failed(file))?;
        let mut compose = Compose {
            folder: path.parent().unwrap_or(&path).to_owned(),
            project: String::new(),
            top: Json::Null,
            variables: environment,
            secrets: Secrets::default(),
            remarks: BTreeSet::new(),
        };
        compose.read_dot_env()?;
        let mut documents = Vec::new();
        for file in compose.files(file) {
            let text = basics::read_text(&file).or_usage(failed(&file))?;
            if open_brackets(&text) > OPEN_BRACKETS_MAX {
                let why = format!("more than {OPEN_BRACKETS_MAX} brackets are open at once");
                return Err(Error::usage(why).within(failed(&file)));
            }
            compose.remark_on_numbers(&text);
            for document in Deserializer::from_str(&text) {
                let yaml = Yaml::deserialize(document).or_usage(failed(&file))?;
                documents.push((file.clone(), yaml));
            }
        }
        let name = (documents.iter().rev()).find_map(|(_, yaml)| yaml["name"].as_str());
        compose.name_project(name.unwrap_or_default())?;
        // Only the places of its value show that a variable such as `${P}` is a password.
        let plain = compose.merged(&documents)?;
        let (used, dot_env) = (secrets::used_in("", &plain), compose.folder.join(".env"));
        for (name, value) in &mut compose.variables {
            compose.secrets.take(name, value, &dot_env, &used);
        }
        compose.top = compose.merged(&documents)?;
        if !compose.top["services"].is_object() {
            return Err(Error::usage("it has no `services`").within(failed(file)));
        }
        compose.remark_on_the_rest();
        Ok(compose)
    }

    fn merged(&mut self, documents: &[(PathBuf, Yaml)]) -> Result<Json> {
        let mut top = Json::Null;
        for (file, yaml) in documents {
            let layer = self.in_scope(|scope| Layer::new(yaml, scope));
            (layer.map_err(|why| why.within(failed(file)))?).lay_over(&mut top);
        }
        Ok(top)
    }

    /// Whether `docker compose up` starts a service with these `profiles`.
    pub(crate) fn is_active(&self, profiles: &Json) -> bool {
        let profiles = entries(profiles);
        let chosen = self.setting("COMPOSE_PROFILES").unwrap_or_default();
        let mut chosen = chosen.split(',').map(str::trim);
        profiles.is_empty() || chosen.any(|name| name == "*" || profiles.contains(&name.into()))
    }

    fn setting(&self, name: &str) -> Option<&str> {
        Some(self.variables.get(name)?.as_str()).filter(|value| !value.is_empty())
    }

    fn in_scope<T>(&mut self, act: impl FnOnce(&mut Scope) -> T) -> T {
        act(&mut Scope {
            sources: &[&self.variables],
            remarks: &mut self.remarks,
        })
    }

    fn read_dot_env(&mut self) -> Result<()> {
        let file = self.folder.join(".env");
        if file.is_file() {
            let bytes = fs::read(&file).or_usage(failed(&file))?;
            let mut found = Variables::new();
            self.in_scope(|scope| scope.read(&String::from_utf8_lossy(&bytes), &mut found))
                .map_err(|why| why.within(failed(&file)))?;
            found.append(&mut self.variables);
            self.variables = found;
        }
        Ok(())
    }

    /// Returns the file, and its overrides if it is the one that Compose starts with by itself.
    fn files(&mut self, file: &Path) -> Vec<PathBuf> {
        let separator = self.setting("COMPOSE_PATH_SEPARATOR").unwrap_or(":");
        let exists = |name: &&str| self.folder.join(name).is_file();
        let defaults = (DEFAULT_FILES.iter()).map_while(|names| names.split(' ').find(exists));
        let names = match self.setting("COMPOSE_FILE") {
            Some(list) => Vec::from_iter(list.split(separator).map(str::to_owned)),
            None => Vec::from_iter(defaults.map(str::to_owned)),
        };
        let mut files = vec![file.to_owned()];
        if let Some((first, overrides)) = names.split_first()
            && self.folder.join(first).canonicalize().ok() == file.canonicalize().ok()
        {
            for name in overrides {
                files.push(self.folder.join(name));
                self.remarks.insert(format!(
                    "{name} is merged in, as by `docker compose` without -f"
                ));
            }
        }
        files
    }

    fn name_project(&mut self, in_file: &str) -> Result<()> {
        let mut name = match self.setting(PROJECT_NAME) {
            Some(name) => name.to_owned(),
            None => self.in_scope(|scope| scope.interpolate(in_file))?,
        };
        if name.is_empty() {
            // A path that ends in `..` has no name of its own.
            let real = self.folder.canonicalize().unwrap_or_default();
            let of_folder = self.folder.file_name().or(real.file_name());
            name = of_folder.unwrap_or_default().to_string_lossy().into_owned();
        }
        name.retain(|letter| letter.is_ascii_alphanumeric() || "-_".contains(letter));
        self.project = name.trim_start_matches(['-', '_']).to_lowercase();
        (self.variables).insert(PROJECT_NAME.to_owned(), self.project.clone());
        Ok(())
    }

    /// Compose has the numbers and dates of YAML 1.1. To our parser they are texts, which it does not
    /// tell from quoted ones.
    fn remark_on_numbers(&mut self, text: &str) {
        let pattern = r"(?mRx) (?:^|[{,]) \s* ([\w.-]+) : \ +
            ( -?0\d+ | -?\d+(?:_\d+)+ | \d{4}-\d\d-\d\d(?:[T\ ][\d:.Z+-]+)? ) \ * (?:$|[,}]|\ \#)";
        let pattern = Regex::new(pattern).expect("the pattern is valid");
        let fields = pattern.captures_iter(text).map(|field| field.extract().1);
        for [key, value] in fields.filter(|[key, _]| *key != "mode") {
            self.remarks.insert(format!(
                "`{key}: {value}` is kept as written; without quotes, Compose rewrites it as a number or a date"
            ));
        }
    }

    fn remark_on_the_rest(&mut self) {
        if !self.top["include"].is_null() {
            self.remarks.insert(
                "`include` is not followed; `docker compose config` writes one whole file"
                    .to_owned(),
            );
        }
        for name in IGNORED_SETTINGS {
            if self.setting(name).is_some() {
                self.remarks.insert(format!("{name} is ignored"));
            }
        }
        for table in ["networks", "volumes"] {
            for (name, settings) in fields(&self.top[table]) {
                for (key, value) in fields(settings) {
                    let is_usual = matches!(value.as_str(), Some("local" | "bridge" | "false"));
                    if key != "name" && !is_usual {
                        (self.remarks).insert(format!("not carried over: {table}.{name}.{key}"));
                    }
                }
            }
        }
    }
}

/// Returns the most brackets and braces that are open at once.
fn open_brackets(text: &str) -> usize {
    let open = text.bytes().scan(0_usize, |open, byte| {
        *open += usize::from(matches!(byte, b'[' | b'{'));
        *open = open.saturating_sub(usize::from(matches!(byte, b']' | b'}')));
        Some(*open)
    });
    open.max().unwrap_or(0)
}

fn failed(file: &Path) -> String {
    format!("failed to read {}", file.display())
}

/// Returns the items of a field that may be one item or a list.
pub(crate) fn entries(field: &Json) -> &[Json] {
    match field {
        Json::Null => &[],
        Json::Array(items) => items,
        one => std::slice::from_ref(one),
    }
}

/// Returns the fields of a table, which may be missing.
pub(crate) fn fields(table: &Json) -> impl Iterator<Item = (&String, &Json)> {
    table.as_object().into_iter().flatten()
}
