//! Turns a service into the fields of a group, and says what it leaves out.

mod mounts;
mod network;

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use basics::{Error, Result};
use indexmap::IndexMap;
use serde_json::Value as Json;
use toml::Value;

use super::file::{Compose, entries, fields};
use super::variables::{Scope, Variables};
use super::words;

/// The keys that are carried over. `init` needs nothing, since the agent is one.
const HANDLED: &str = "build command configs container_name depends_on deploy entrypoint env_file environment \
    expose healthcheck hostname image init links networks ports profiles restart scale secrets user volumes working_dir";
/// Words in the names of services that do their work once and exit.
const ONE_OFF: [&str; 5] = ["init", "setup", "migrate", "creator", "installer"];
/// Images often set up their data at their first start.
const READY_LIMIT_MS: i64 = 120_000;
const NAME_CHARS_MAX: usize = 29;

/// A service, or several that are alike, as a group.
#[derive(Debug, Clone, Default)]
pub(crate) struct Service {
    /// The group's name.
    pub name: String,
    /// The services that it stands for.
    pub services: Vec<String>,
    /// The name of each of them as a node. Empty for a service with replicas.
    pub nodes: Vec<String>,
    /// The names by which others reach it.
    pub hosts: Vec<String>,
    pub image: String,
    /// The first is the one that shows when it is ready.
    pub ports: Vec<u16>,
    pub needs: Vec<Need>,
    pub env: Variables,
    /// Its other fields, by their dotted keys.
    pub fields: Vec<(String, Value)>,
}

impl Service {
    /// Returns how often its fields have this number.
    pub(crate) fn mentions(&self, number: u16) -> usize {
        let values = (self.fields.iter()).flat_map(|(_, value)| {
            value
                .as_array()
                .map_or(std::slice::from_ref(value), Vec::as_slice)
        });
        values
            .filter_map(Value::as_str)
            .flat_map(|text| text.split(|letter: char| !letter.is_ascii_digit()))
            .filter(|digits| digits.parse() == Ok(number))
            .count()
    }
}

/// An entry of `depends_on`.
#[derive(Debug, Clone)]
pub(crate) struct Need {
    pub service: String,
    pub is_healthy: bool,
}

struct Reader<'a> {
    compose: &'a Compose,
    /// The folder of the definition.
    dir: &'a Path,
    name: &'a str,
    service: &'a Json,
    /// The services that Compose would start.
    all: &'a BTreeMap<String, Json>,
    remarks: &'a mut BTreeSet<String>,
}

/// Returns the services that can be nodes.
pub(crate) fn all(
    compose: &Compose,
    dir: &Path,
    remarks: &mut BTreeSet<String>,
) -> Result<Vec<Service>> {
    let declared = || fields(&compose.top["services"]);
    let started = declared()
        .filter(|(_, service)| compose.is_active(&service["profiles"]) && replicas(service) > 0);
    let all = &BTreeMap::from_iter(started.map(|(name, service)| (name.clone(), service.clone())));
    let mut services = Vec::new();
    for (name, service) in declared() {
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
        } else if !self.all.contains_key(self.name) {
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
        self.remark_on_the_network();
        let (image, env, needs) = (self.image(), self.environment()?, self.needs());
        let mut fields = vec![("image".to_owned(), image.as_str().into())];
        let mut add = |key: &str, value: Value| fields.push((key.to_owned(), value));
        let node = (replicas(service) == 1).then(|| self.node_name(self.name));
        if node.is_none() {
            add("nodes", replicas(service).into());
        }
        let hosts = self.hosts();
        let given = node.clone().unwrap_or_else(|| plain_name(self.name));
        let aliases = Vec::from_iter(hosts.iter().filter(|host| **host != given).cloned());
        if !aliases.is_empty() {
            add("aliases", aliases.into());
        }
        let mut words = [self.words("entrypoint")?, self.words("command")?].concat();
        for key in ["entrypoint", "command"] {
            if words.is_empty() && !service[key].is_null() {
                self.remark(format!(
                    "its `{key}` is empty, but that of the image is used"
                ));
            }
        }
        if !service["entrypoint"].is_null() && !words.is_empty() {
            add("program.candidates", vec![words.remove(0)].into());
        }
        if !words.is_empty() {
            add("node.args", words.into());
        }
        if let Some(user) = self.user() {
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
        Ok(Service {
            name: plain_name(self.name),
            services: vec![self.name.to_owned()],
            nodes: Vec::from_iter(node),
            hosts,
            image,
            ports: self.ports(),
            needs,
            env,
            fields,
        })
    }

    fn remark_on_the_rest(&mut self) {
        let service = self.service;
        let mut lost = Vec::new();
        let mut look_at = |prefix: &str, table: &Json, handled: &str| {
            let is_lost = |key: &&String| {
                !key.starts_with("x-") && !handled.split_whitespace().any(|known| known == *key)
            };
            let keys = fields(table).map(|(key, _)| key).filter(is_lost);
            lost.extend(keys.map(|key| format!("{prefix}{key}")));
        };
        look_at("", service, HANDLED);
        look_at("deploy.", &service["deploy"], "replicas");
        for (name, network) in fields(&service["networks"]) {
            look_at(
                &format!("networks.{name}."),
                network,
                "aliases ipv4_address",
            );
        }
        for table in ["configs", "secrets", "volumes"] {
            for mount in entries(&service[table]) {
                look_at(
                    &format!("{table}."),
                    mount,
                    "source target type read_only bind volume",
                );
            }
        }
        if service["restart"]
            .as_str()
            .is_some_and(|policy| policy.contains(':'))
        {
            lost.push("the number of attempts in `restart`".to_owned());
        }
        if !lost.is_empty() {
            self.remark(format!("not carried over: {}", lost.join(", ")));
        }
        if fields(&service["healthcheck"]).any(|(key, _)| key != "test" && key != "disable") {
            self.remarks.insert(
                "`ready.limit_ms` replaces the intervals and retries of health checks".to_owned(),
            );
        }
    }

    fn needs(&mut self) -> Vec<Need> {
        let service = self.service;
        let awaited = fields(&service["depends_on"]).map(|(name, _)| name.as_str());
        let mut needs = Vec::new();
        for name in awaited.chain(network::links(service).map(|(name, _)| name)) {
            let is_healthy = service["depends_on"][name]["condition"] == "service_healthy";
            if is_healthy && self.compose.top["services"][name]["healthcheck"]["test"].is_null() {
                self.remarks.insert(format!(
                    "{name}: the HEALTHCHECK of its image is not run; put it into `ready.ask`"
                ));
            }
            needs.push(Need {
                service: name.to_owned(),
                is_healthy,
            });
        }
        needs
    }

    fn user(&mut self) -> Option<String> {
        let given = self.service["user"].as_str()?;
        let (user, group) = given.split_once(':').unwrap_or((given, ""));
        let is_root = |name| ["0", "root"].contains(&name);
        if !(group.is_empty() || is_root(user) && is_root(group)) {
            self.remark(format!(
                "not carried over: the group of `user: {given}`; it gets the user's own group in the image, or else 0"
            ));
        }
        (!user.is_empty()).then(|| user.to_owned())
    }

    fn image(&mut self) -> String {
        let build = &self.service["build"];
        // Services that are built alike can share one image, and then be one group.
        let mut alike = self
            .all
            .iter()
            .filter(|it| it.1["build"] == *build && it.1["image"].is_null());
        let first = alike.next().map_or(self.name, |(name, _)| name);
        let built = format!("{}-{first}", self.compose.project);
        let image = self.service["image"].as_str().map_or(built, str::to_owned);
        if first != self.name && self.service["image"].is_null() {
            self.remark(format!(
                "it uses the image of {first}, which is built alike"
            ));
        }
        if !build.is_null() {
            self.remarks.insert(format!(
                "build the image {image} first: docker compose build"
            ));
        }
        image
    }

    fn environment(&mut self) -> Result<Variables> {
        let (compose, given) = (self.compose, &self.service["environment"]);
        let own = Variables::from_iter(fields(given).filter_map(|(name, value)| {
            let inherited = compose.variables.get(name).map(String::as_str);
            Some((name.clone(), value.as_str().or(inherited)?.to_owned()))
        }));
        let mut env = Variables::new();
        // A file that is named twice is read once, in its first place.
        let files = entries(&self.service["env_file"]).iter();
        let files: IndexMap<_, _> = files
            .filter_map(|file| Some((file.as_str().or(file["path"].as_str())?, file)))
            .collect();
        for (path, file) in files {
            let mut scope = Scope {
                sources: &[&compose.variables, &own],
                remarks: self.remarks,
            };
            let whole = compose.folder.join(path);
            let bytes = std::fs::read(&whole);
            match bytes.as_deref().map(String::from_utf8_lossy) {
                Ok(text) if file["format"] == "raw" => scope.read_raw(&text, &mut env),
                Ok(text) => scope
                    .read(&text, &mut env)
                    .map_err(|why| why.within(path))?,
                Err(error) => self.remark(format!("the variables of {path} are missing: {error}")),
            }
            for (name, value) in &mut env {
                compose.secrets.take(name, value, &whole, &[]);
            }
        }
        // A name without a value unsets what a file gave it.
        env.retain(|name, _| given.get(name).is_none());
        env.extend(own);
        Ok(env)
    }

    /// Returns a command as templates.
    fn words(&mut self, key: &str) -> Result<Vec<String>> {
        let words = match &self.service[key] {
            Json::String(line) => {
                let split = words::split(line)
                    .ok_or_else(|| Error::usage(format!("a quote in its `{key}` is not closed")))?;
                if let Some(dropped) = split.dropped {
                    self.remark(format!(
                        "no shell reads its `{key}`, so as in Compose it ends before {dropped:?}"
                    ));
                }
                split.words
            }
            list => entries(list)
                .iter()
                .map(|word| word.as_str().unwrap_or_default().to_owned())
                .collect(),
        };
        Ok(words.iter().map(|word| self.template(word)).collect())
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
}

fn replicas(service: &Json) -> u32 {
    let count = (service["deploy"]["replicas"].as_str()).or(service["scale"].as_str());
    count.and_then(|count| count.parse().ok()).unwrap_or(1)
}

/// Returns a name that a group or a node may have.
pub(crate) fn plain_name(name: &str) -> String {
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
