//! Turns a service into the fields of a group, and says what it leaves out.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use basics::{Error, Result};
use serde_json::Value as Json;
use toml::Value;

use super::file::{Compose, entries, read_variables};

/// The keys that are carried over, and those that mean nothing to a run.
const HANDLED: &str = "build command configs container_name depends_on deploy entrypoint env_file environment \
    expose healthcheck hostname image init labels links logging networks platform ports pull_policy restart scale \
    secrets stdin_open tty user volumes working_dir";
/// Words in the names of services that do their work once and exit.
const ONE_OFF: [&str; 5] = ["init", "setup", "migrate", "creator", "installer"];
/// How many ports of a range are kept.
const RANGE_PORTS_MAX: usize = 8;
/// Images often set up their data at their first start.
const READY_LIMIT_MS: i64 = 120_000;
const NAME_CHARS_MAX: usize = 29;

/// A service, or several that are alike, as a group.
#[derive(Debug, Clone, Default)]
pub struct Service {
    /// The group's name.
    pub name: String,
    /// The services that it stands for.
    pub services: Vec<String>,
    /// The name of each of them as a node. Empty for a service with replicas.
    pub nodes: Vec<String>,
    pub image: String,
    /// The first is the one that shows when it is ready.
    pub ports: Vec<u16>,
    pub needs: Vec<Need>,
    pub env: BTreeMap<String, String>,
    /// Its other fields, by their dotted keys.
    pub fields: Vec<(String, Value)>,
}

/// An entry of `depends_on`.
#[derive(Debug, Clone)]
pub struct Need {
    pub service: String,
    pub is_healthy: bool,
}

struct Reader<'a> {
    compose: &'a Compose,
    /// The folder of the definition.
    dir: &'a Path,
    name: &'a str,
    service: &'a Json,
    all: &'a BTreeMap<String, Json>,
    remarks: &'a mut BTreeSet<String>,
}

/// Returns the services that can be nodes.
pub fn all(compose: &Compose, dir: &Path, remarks: &mut BTreeSet<String>) -> Result<Vec<Service>> {
    let names = compose.top["services"]
        .as_object()
        .into_iter()
        .flat_map(|it| it.keys());
    let all = &BTreeMap::from_iter(names.map(|it| (it.clone(), compose.service(it).into())));
    let mut services = Vec::new();
    for (name, service) in all {
        let mut reader = Reader {
            compose,
            dir,
            name,
            service,
            all,
            remarks,
        };
        match reader.why_no_node() {
            Some(why) => reader.remark(format!("left out, since {why}")),
            None => services.push(
                reader
                    .read()
                    .map_err(|why| why.within(format!("the service {name}")))?,
            ),
        }
    }
    Ok(services)
}

impl Reader<'_> {
    fn remark(&mut self, text: impl std::fmt::Display) {
        self.remarks.insert(format!("{}: {text}", self.name));
    }

    fn replicas(&self) -> Option<u8> {
        let count = self.service["deploy"]["replicas"].as_str();
        count.or(self.service["scale"].as_str())?.parse().ok()
    }

    fn why_no_node(&self) -> Option<&'static str> {
        let service = self.service;
        let is_awaited = |it: &Json| {
            it["depends_on"][self.name]["condition"] == "service_completed_successfully"
        };
        let has_such_name = self.name.split(['-', '_']).any(|it| ONE_OFF.contains(&it));
        let seems_one_off = has_such_name && service["ports"].is_null();
        if seems_one_off || self.all.values().any(is_awaited) {
            Some(
                "it runs once and exits; put its command into `start.bootstrap` of the group that it sets up",
            )
        } else if !service["profiles"].is_null() || self.replicas() == Some(0) {
            Some("`docker compose up` would not start it")
        } else if service["image"].is_null() && service["build"].is_null() {
            Some(
                "it has no image; for `extends` with another file, convert the output of `docker compose config`",
            )
        } else {
            None
        }
    }

    fn read(&mut self) -> Result<Service> {
        let service = self.service;
        self.remark_on_the_rest();
        let (image, env) = (self.image(), self.environment());
        let mut fields = vec![("image".to_owned(), image.as_str().into())];
        let mut add = |key: &str, value: Value| fields.push((key.to_owned(), value));
        let replicas = self.replicas().filter(|it| *it > 1);
        let node = node_name(self.name, service);
        if let Some(count) = replicas {
            add("nodes", count.into());
        }
        let aliases = aliases(self.name, service)
            .into_iter()
            .filter(|it| *it != node);
        let aliases = Vec::from_iter(aliases.map(|it| literal(&it)));
        if !aliases.is_empty() {
            add("aliases", aliases.into());
        }
        let mut words = [self.words("entrypoint")?, self.words("command")?].concat();
        if !service["entrypoint"].is_null() && !words.is_empty() {
            add("program.candidates", vec![words.remove(0)].into());
        }
        if !words.is_empty() {
            add("node.args", words.into());
        }
        if let Some(user) = service["user"]
            .as_str()
            .and_then(|it| it.split(':').next())
            .filter(|it| !it.is_empty())
        {
            add("node.user", user.into());
        }
        if let Some(folder) = service["working_dir"].as_str() {
            add("node.working_dir", self.template(folder).into());
        }
        let restart = service["restart"]
            .as_str()
            .and_then(|it| it.split(':').next());
        match restart {
            Some("always" | "unless-stopped") => add("node.restart.when", "always".into()),
            Some(when @ "on-failure") => add("node.restart.when", when.into()),
            _ => {}
        }
        for (name, value) in &env {
            add(
                &format!("node.env.{}", key(name)),
                self.template(value).into(),
            );
        }
        for (to, from) in self.copies() {
            add(&format!("copy.{}", key(&to)), from.into());
        }
        if let Some(command) = self.health_check() {
            add("ready.ask.command", command.into());
        }
        add("ready.limit_ms", READY_LIMIT_MS.into());
        let need = |it: &Json| {
            let name = it.as_str()?.split(':').next()?;
            let is_healthy = service["depends_on"][name]["condition"] == "service_healthy";
            Some(Need {
                service: name.to_owned(),
                is_healthy,
            })
        };
        let needed = [entries(&service["depends_on"]), entries(&service["links"])].concat();
        Ok(Service {
            name: plain_name(self.name),
            services: vec![self.name.to_owned()],
            nodes: Vec::from_iter(replicas.is_none().then_some(node)),
            image,
            ports: ports(service),
            needs: needed.iter().filter_map(need).collect(),
            env,
            fields,
        })
    }

    fn remark_on_the_rest(&mut self) {
        let service = self.service;
        let keys = |table: &Json| {
            Vec::from_iter(
                table
                    .as_object()
                    .into_iter()
                    .flat_map(|it| it.keys().cloned()),
            )
        };
        let mut lost = keys(service);
        lost.retain(|it| !it.starts_with("x-") && !HANDLED.split_whitespace().any(|key| key == it));
        let deploy = keys(&service["deploy"])
            .into_iter()
            .filter(|it| it != "replicas");
        lost.extend(deploy.map(|it| format!("deploy.{it}")));
        if !lost.is_empty() {
            self.remark(format!("not carried over: {}", lost.join(", ")));
        }
        if self.compose.top["networks"]
            .as_object()
            .is_some_and(|it| it.len() > 1)
        {
            self.remarks
                .insert("all nodes share one network".to_owned());
        }
        if fixed_address(service).is_some() {
            self.remark(
                "its fixed address is replaced in commands and variables, but not in files",
            );
        }
    }

    fn image(&mut self) -> String {
        let build = &self.service["build"];
        // Services that are built alike can share one image, and then be one group.
        let mut alike = self
            .all
            .iter()
            .filter(|it| it.1["build"] == *build && it.1["image"].is_null());
        let built = format!(
            "{}-{}",
            self.compose.project,
            alike.next().map_or(self.name, |it| it.0)
        );
        let image = self.service["image"].as_str().map_or(built, str::to_owned);
        if !build.is_null() {
            self.remarks.insert(format!(
                "build the image {image} first: docker compose build"
            ));
        }
        image
    }

    fn environment(&mut self) -> BTreeMap<String, String> {
        let mut env = BTreeMap::new();
        for file in entries(&self.service["env_file"]) {
            let path = file.as_str().or(file["path"].as_str()).unwrap_or_default();
            match read_variables(&self.compose.folder.join(path)) {
                Ok(variables) => env.extend(variables),
                Err(error) => self.remark(format!("the variables of {path} are missing: {error}")),
            }
        }
        for entry in entries(&self.service["environment"])
            .iter()
            .filter_map(Json::as_str)
        {
            let inherited = || Some((entry, self.compose.variables.get(entry)?.as_str()));
            let variable = entry.split_once('=').or_else(inherited);
            env.extend(variable.map(|(name, value)| (name.to_owned(), value.to_owned())));
        }
        env
    }

    /// Returns a command as templates.
    fn words(&self, key: &str) -> Result<Vec<String>> {
        let words = match &self.service[key] {
            Json::String(line) => shlex::split(line)
                .ok_or_else(|| Error::usage(format!("a quote in its `{key}` is not closed")))?,
            list => entries(list)
                .iter()
                .map(|it| it.as_str().unwrap_or_default().to_owned())
                .collect(),
        };
        Ok(words.iter().map(|it| self.template(it)).collect())
    }

    /// Makes a template of a text. A run chooses the addresses, so a node's own fixed one becomes a
    /// placeholder, and in a list of peers each becomes its node's name.
    fn template(&self, text: &str) -> String {
        let text = literal(text);
        let is_address = |it: char| it.is_ascii_digit() || it == '.';
        let owner = |word: &str| self.all.iter().find(|it| fixed_address(it.1) == Some(word));
        let mut owners = text.split(|it| !is_address(it)).filter_map(owner);
        let is_only_own = owners.all(|it| it.0 == self.name);
        let replace = |piece: &str| {
            let (word, rest) =
                piece.split_at(piece.find(|it| !is_address(it)).unwrap_or(piece.len()));
            match owner(word) {
                Some(_) if is_only_own => format!("{{node.ip}}{rest}"),
                Some((name, service)) => node_name(name, service) + rest,
                None => piece.to_owned(),
            }
        };
        text.split_inclusive(|it| !is_address(it))
            .map(replace)
            .collect()
    }

    fn health_check(&self) -> Option<Vec<String>> {
        let check = Some(&self.service["healthcheck"]).filter(|it| it["disable"] != "true")?;
        let test = entries(&check["test"]);
        let words = Vec::from_iter(
            test.iter()
                .filter_map(Json::as_str)
                .map(|it| self.template(it)),
        );
        let by_shell = |line: String| Some(vec!["/bin/sh".to_owned(), "-c".to_owned(), line]);
        match words.split_first()? {
            (line, _) if check["test"].is_string() => by_shell(line.clone()),
            (form, line) if form == "CMD-SHELL" => by_shell(line.join(" ")),
            (form, command @ [_, ..]) if form == "CMD" => Some(command.to_vec()),
            _ => None,
        }
    }

    /// Returns what its mounts bring into the container, each after its path there. Volumes need
    /// nothing, since a container keeps its files for the whole run.
    fn copies(&mut self) -> BTreeMap<String, String> {
        let mut mounts = Vec::new();
        for (source, target, is_read_only) in volumes(self.service) {
            let sharers = self
                .all
                .values()
                .filter(|it| volumes(it).iter().any(|it| it.0 == source && !it.2));
            if !source.is_empty()
                && sharers.count() > usize::from(!is_read_only)
                && !self.compose.folder.join(&source).is_file()
            {
                self.remark(format!("{source} is not shared with other services"));
            }
            if source.starts_with(['.', '/', '~']) {
                mounts.push((source, target, is_read_only));
            }
        }
        for (table, folder) in [("configs", "/"), ("secrets", "/run/secrets/")] {
            for entry in entries(&self.service[table]) {
                let name = entry
                    .as_str()
                    .or(entry["source"].as_str())
                    .unwrap_or_default();
                let target = Path::new(folder).join(entry["target"].as_str().unwrap_or(name));
                match self.compose.top[table][name]["file"].as_str() {
                    Some(file) => {
                        mounts.push((file.to_owned(), target.display().to_string(), true))
                    }
                    None => self.remark(format!(
                        "not carried over: {name} of `{table}`, which is no file"
                    )),
                }
            }
        }
        let mut copies = BTreeMap::new();
        for (source, target, is_read_only) in mounts {
            let Ok(path) = self.compose.folder.join(&source).canonicalize() else {
                self.remark(format!(
                    "{source} does not exist, so nothing is copied to {target}"
                ));
                continue;
            };
            if !(path.is_file() || path.is_dir() && source.starts_with('.')) {
                self.remark(format!(
                    "not carried over: the mount of {source}, which is not the project's"
                ));
                continue;
            }
            if path.is_dir() && !is_read_only {
                self.remark(format!(
                    "{source} is copied to {target}; take it out if it holds old data"
                ));
            }
            let here = self
                .dir
                .canonicalize()
                .ok()
                .and_then(|dir| Some(path.strip_prefix(dir).ok()?.to_owned()));
            let shown = |path: &Path| literal(&path.display().to_string());
            copies.insert(
                target,
                here.map_or_else(|| shown(&path), |it| format!("{{here}}/{}", shown(&it))),
            );
        }
        copies
    }
}

/// Returns the source, the target and whether it is read-only, of each mount.
fn volumes(service: &Json) -> Vec<(String, String, bool)> {
    let mount = |entry: &Json| {
        let long = |key: &str| entry[key].as_str().unwrap_or_default().to_owned();
        let Some(short) = entry.as_str() else {
            return Some((long("source"), long("target"), entry["read_only"] == "true"));
        };
        let mut parts = short.split(':');
        let (source, target) = (parts.next()?.to_owned(), parts.next()?.to_owned());
        Some((
            source,
            target,
            parts.any(|it| it.split(',').any(|it| it == "ro")),
        ))
    };
    entries(&service["volumes"])
        .iter()
        .filter_map(mount)
        .collect()
}

/// Returns the TCP ports inside the container.
fn ports(service: &Json) -> Vec<u16> {
    let range = |entry: &Json| {
        let text = entry
            .as_str()
            .or(entry["target"].as_str())
            .filter(|_| entry["protocol"] != "udp")?;
        let inner = text.rsplit(':').next()?.trim_end_matches("/tcp");
        let (first, last) = inner.split_once('-').unwrap_or((inner, inner));
        Some((first.parse::<u16>().ok()?.max(1)..=last.parse().ok()?).take(RANGE_PORTS_MAX))
    };
    let all = [entries(&service["ports"]), entries(&service["expose"])].concat();
    let mut seen = BTreeSet::new();
    all.iter()
        .filter_map(range)
        .flatten()
        .filter(|it| seen.insert(*it))
        .collect()
}

fn networks(service: &Json) -> impl Iterator<Item = &Json> {
    service["networks"]
        .as_object()
        .into_iter()
        .flat_map(|it| it.values())
}

fn fixed_address(service: &Json) -> Option<&str> {
    networks(service).find_map(|it| it["ipv4_address"].as_str())
}

/// Returns every name by which other services reach this one.
fn aliases(name: &str, service: &Json) -> BTreeSet<String> {
    let own = ["container_name", "hostname"].map(|key| service[key].clone());
    let all = networks(service)
        .flat_map(|it| entries(&it["aliases"]))
        .chain(own);
    all.filter_map(|it| it.as_str().map(str::to_owned))
        .chain([name.to_owned()])
        .collect()
}

/// A node's name is also its host name.
fn node_name(name: &str, service: &Json) -> String {
    let host = service["hostname"]
        .as_str()
        .filter(|it| plain_name(it) == *it);
    plain_name(host.unwrap_or(name))
}

/// Returns a name that a group or a node may have.
fn plain_name(name: &str) -> String {
    let plain = name.replace(|it: char| !it.is_ascii_alphanumeric() && it != '_', "-");
    // Services often differ only at their end.
    match &plain[plain.len().saturating_sub(NAME_CHARS_MAX)..] {
        name @ ("" | faults::CLIENTS) => format!("{name}-service"),
        name => name.to_owned(),
    }
}

/// Returns a template that stands for this text.
fn literal(text: &str) -> String {
    text.replace('{', "{{").replace('}', "}}")
}

fn key(name: &str) -> String {
    match !name.is_empty()
        && name
            .chars()
            .all(|it| it.is_ascii_alphanumeric() || "-_".contains(it))
    {
        true => name.to_owned(),
        false => Json::from(name).to_string(),
    }
}
