//! Validation of a parsed definition.

mod administration;
mod groups;
mod start;
#[cfg(test)]
mod tests;

use std::collections::BTreeMap;
use std::net::Ipv4Addr;
use std::path::Path;

use crate::definition::probe::Probe;
use crate::definition::roles::Test;
use crate::definition::versions::{is_version_name, version_numbers};
use crate::definition::{Definition, Ready};
use crate::layout::Layout;
use crate::parse::{Invalid, Problem, below, invalid};
use crate::scope::{Place, Scope};

type Check = Result<(), Invalid>;

impl Definition {
    /// Checks that the definition can be run.
    pub(crate) fn validate(&self) -> Result<(), Invalid> {
        self.validate_secrets()?;
        self.choose(&BTreeMap::new())?.validate_chosen()?;
        for (name, option) in self.listed() {
            for value in option.values.keys().filter(|it| **it != option.default) {
                let options = BTreeMap::from([(name.clone(), value.clone())]);
                self.choose(&options)?.validate_chosen()?;
            }
        }
        Ok(())
    }

    /// Checks a definition whose options have put in their pieces.
    fn validate_chosen(&self) -> Check {
        self.validate_head()?;
        self.validate_client()?;
        self.validate_groups()?;
        self.validate_login()?;
        self.validate_workloads()
    }

    /// Checks what describes the nodes of one group.
    fn validate_nodes(&self) -> Check {
        if !(1..=31).contains(&self.nodes) {
            let found = self.nodes;
            return Err(invalid("nodes", format!("found {found}, expected 1 to 31")));
        }
        self.validate_program()?;
        self.validate_program_names()?;
        self.validate_ports()?;
        self.validate_raft_groups()?;
        self.validate_code_coverage()?;
        self.validate_templates()?;
        self.validate_texts()?;
        if let Some(roles) = &self.roles {
            validate_test("roles.leads", &roles.leads)?;
        }
        self.events.validate()?;
        self.validate_liveness()?;
        self.validate_growth()?;
        self.validate_variations()
    }

    /// Checks `[vary]`, and that `[timing]` is numeric with the defaults and each varied value.
    fn validate_variations(&self) -> Check {
        let invalid_field = |field: &str, problem| Invalid {
            field: field.to_owned(),
            problem,
        };
        self.timing_with(&BTreeMap::new(), None)
            .map_err(|problem| invalid_field("timing", problem))?;
        self.trailing_writes(&BTreeMap::new())
            .map_err(|problem| invalid_field("snapshots.trailing_writes", problem))?;
        if let Some(found) = self
            .vary
            .nodes
            .iter()
            .find(|nodes| !(1..=31).contains(*nodes))
        {
            return Err(invalid(
                "vary.nodes",
                format!("found {found}, expected 1 to 31"),
            ));
        }
        for (name, values) in &self.vary.options {
            let field = format!("vary.options.{name}");
            let is_main = self.group.as_deref() == self.main_group();
            if is_main && !self.options.contains_key(name) && self.node.pass_option.is_empty() {
                return Err(invalid_field(&field, self.unknown_option(name)));
            }
            if values.is_empty() {
                return Err(invalid(field, "expected at least one value"));
            }
            for value in values {
                let options = BTreeMap::from([(name.clone(), value.clone())]);
                self.timing_with(&options, None)
                    .and(self.trailing_writes(&options))
                    .and(self.raft_group_names(&options))
                    .map_err(|problem| invalid_field(&field, problem))?;
            }
        }
        Ok(())
    }

    /// Checks the client's options and the declared workloads, on which the other checks build.
    fn validate_client(&self) -> Check {
        let client = &self.client;
        let table = format!("client.{}", client.name());
        let checked = client.validate();
        checked.map_err(|mistake| below(&table, mistake))?;
        for (name, declared) in &self.workload {
            declared
                .kind(name)
                .map_err(|mistake| below(&format!("workload.{name}"), mistake))?;
        }
        Ok(())
    }

    fn validate_head(&self) -> Check {
        let sound = |byte: u8| byte.is_ascii_alphanumeric() || byte == b'-';
        if !(1..=32).contains(&self.name.len()) || !self.name.bytes().all(sound) {
            let found = &self.name;
            return Err(invalid(
                "name",
                format!("found {found:?}, expected 1 to 32 letters, digits or dashes"),
            ));
        }
        let known = self.known_workloads();
        for (at, name) in self.workloads.iter().enumerate() {
            if !known.contains(&name.as_str()) {
                return Err(Invalid {
                    field: format!("workloads.{at}"),
                    problem: Problem::unknown("workload", name, known),
                });
            }
        }
        Ok(())
    }

    fn validate_program(&self) -> Check {
        let program = &self.program;
        if program.embedded.is_some() != program.candidates.is_empty() && !self.runs_entry_point() {
            return Err(invalid(
                "program",
                "expected `candidates`, the program's names or paths (hint: `candidates = [\"etcd\"]`)",
            ));
        }
        let scope = Scope::of_folder(Path::new("/definition"));
        let candidates = |table: &str, candidates: &[String]| -> Check {
            let mut all = candidates.iter().enumerate();
            all.try_for_each(|(at, candidate)| {
                let filled = scope.expand(candidate).map(drop);
                filled.map_err(|why| invalid(format!("{table}.candidates.{at}"), why))
            })
        };
        candidates("program", &program.candidates)?;
        for (name, version) in &self.versions {
            let table = format!("versions.{name:?}");
            if !is_version_name(name) {
                let why = format!(
                    "{name:?} is not a version name, expected 1 to 32 letters, digits, dots or dashes"
                );
                return Err(invalid(table, why));
            }
            if version_numbers(name).is_empty() {
                let why =
                    "it has no number, by which versions are ordered (hint: \"2\", \"3.5.1\")";
                return Err(invalid(table, why));
            }
            candidates(&table, &version.candidates)?;
        }
        Ok(())
    }

    fn validate_ports(&self) -> Check {
        if self.has_clients() && self.validate_port("ports", "client").is_err() {
            return Err(invalid(
                "ports",
                "expected a port `client`, where clients are served (hint: `client = 8080`)",
            ));
        }
        let sizes = self.vary.nodes.iter().chain([&self.nodes]);
        sizes
            .filter(|nodes| **nodes <= 31)
            .try_for_each(|nodes| self.validate_size(*nodes as usize))?;
        // A worker may listen on no port.
        if self.port_names().next().is_some() || self.ready.port != Ready::default().port {
            self.validate_port("ready.port", &self.ready.port)?;
        }
        if self.ready.only_ask && self.ready.ask.is_none() {
            return Err(invalid("ready.only_ask", "it needs `ask`"));
        }
        if let Some(found) = self.ready.limit_ms
            && !(1..=3_600_000).contains(&found)
        {
            let message = format!("found {found}, expected 1 to 3600000");
            return Err(invalid("ready.limit_ms", message));
        }
        if let Some(found) = self.ready.recovery_limit_ms
            && !(1..=3_600_000).contains(&found)
        {
            let message = format!("found {found}, expected 1 to 3600000");
            return Err(invalid("ready.recovery_limit_ms", message));
        }
        Ok(())
    }

    pub(crate) fn validate_port(&self, field: &str, name: &str) -> Check {
        if self.port_names().any(|known| known == name) {
            return Ok(());
        }
        Err(Invalid {
            field: field.to_owned(),
            problem: Problem::unknown("port", name, self.port_names()),
        })
    }

    /// Checks every template by filling it in for sample nodes.
    fn validate_templates(&self) -> Check {
        let place = |n: u8| Place {
            name: format!("n{n}"),
            ip: Ipv4Addr::new(10, 0, 0, n),
            folder: format!("/nodes/n{n}").into(),
            data: format!("/nodes/n{n}/data").into(),
        };
        let nodes = [place(1), place(2)];
        let in_group = |name: &String| (name.clone(), nodes.to_vec());
        let layout = Layout {
            nodes: &nodes,
            groups: &self.groups.keys().map(in_group).collect(),
            ..Layout::sample(self)
        };
        let plain = layout.plain_scope(0);
        for (name, list) in &self.lists {
            let filled = plain.expand(&list.each);
            filled.map_err(|why| invalid(format!("lists.{name}.each"), why))?;
        }
        for (group, list, each) in layout.lists_of_groups() {
            each.map_err(|why| invalid(format!("groups.{group}.lists.{list}.each"), why))?;
        }
        let scope = layout.scope(0).map_err(|why| invalid("lists", why))?;
        let fill = |field: &str, template: &str| -> Check {
            let filled = scope.expand(template);
            filled.map(drop).map_err(|why| invalid(field, why))
        };
        let node = &self.node;
        for (field, templates) in [
            ("node.args", &node.args),
            ("node.args_of_first", &node.args_of_first),
            ("node.args_of_others", &node.args_of_others),
            ("node.args_of_new_cluster", &node.args_of_new_cluster),
        ] {
            for (at, template) in templates.iter().enumerate() {
                fill(&format!("{field}.{at}"), template)?;
            }
        }
        for (at, templates) in node.args_of_each.iter().enumerate() {
            templates
                .iter()
                .try_for_each(|template| fill(&format!("node.args_of_each.{at}"), template))?;
        }
        for (name, version) in &self.versions {
            for (at, template) in version.args.iter().enumerate() {
                fill(&format!("versions.{name:?}.args.{at}"), template)?;
            }
        }
        let mut passing = scope.clone();
        passing.set("option.name".to_owned(), "name".to_owned());
        passing.set("option.value".to_owned(), "value".to_owned());
        for (at, template) in node.pass_option.iter().enumerate() {
            let filled = passing.expand(template);
            filled.map_err(|why| invalid(format!("node.pass_option.{at}"), why))?;
        }
        // Auxiliary commands may be installed next to the nodes' program.
        let scope = scope
            .beside(Path::new("/bin"))
            .running(Path::new("/bin/program"));
        let fill = |field: &str, template: &str| -> Check {
            let filled = scope.expand(template);
            filled.map(drop).map_err(|why| invalid(field, why))
        };
        if let Some(folder) = &node.working_dir {
            fill("node.working_dir", folder)?;
        }
        for (name, template) in &node.env {
            fill(&format!("node.env.{name}"), template)?;
        }
        for (name, template) in self.tests.env.iter().filter(|_| self.has_clients()) {
            fill(&format!("tests.env.{name}"), template)?;
        }
        for (table, steps) in [
            ("prepare", &self.prepare),
            ("teardown", &self.teardown),
            ("beside", &self.beside),
        ] {
            for (at, step) in steps.iter().enumerate() {
                let why = match step.limit_ms {
                    Some(_) if table == "beside" => Some("a program beside a node has no limit"),
                    Some(0) => Some("found 0, expected at least 1"),
                    _ => None,
                };
                if let Some(why) = why {
                    return Err(invalid(format!("{table}.{at}.limit_ms"), why));
                }
                for (name, template) in &step.env {
                    fill(&format!("{table}.{at}.env.{name}"), template)?;
                }
            }
        }
        for (path, template) in &self.copy {
            let field = format!("copy.{path:?}");
            if !path.starts_with('/') || path.split('/').any(|it| it == "..") {
                return Err(invalid(field, "expected a whole path in the container"));
            }
            fill(&field, template)?;
        }
        for (at, file) in self.files.iter().enumerate() {
            fill(&format!("files.{at}.path"), &file.path)?;
            fill(&format!("files.{at}.text"), &file.text)?;
            let path = scope.expand(&file.path).unwrap_or_default();
            if !path.starts_with("/nodes/") || path.contains("/../") {
                let why = "expected a path that begins with {folder} or {data}";
                return Err(invalid(format!("files.{at}.path"), why));
            }
        }
        for (at, file) in self.logs.files.iter().enumerate() {
            fill(&format!("logs.files.{at}"), file)?;
        }
        self.validate_administration(&scope, &layout.asking(scope.clone(), 1))?;
        if let Some(table) = self.client.generic().filter(|_| self.has_clients()) {
            let checked = table.check_requests(&self.possible_workloads(), &|name| {
                scope.values().get(name).cloned()
            });
            checked.map_err(|mistake| below(&format!("client.{}", table.transport), mistake))?;
        }
        let prepare = self.prepare.iter().map(|step| &step.command);
        let beside = self.beside.iter().map(|step| &step.command);
        for (field, commands) in [
            ("prepare", prepare.collect::<Vec<_>>()),
            (
                "teardown",
                self.teardown.iter().map(|step| &step.command).collect(),
            ),
            ("beside", beside.collect()),
        ] {
            for (at, words) in commands.into_iter().enumerate() {
                validate_words(&format!("{field}.{at}.command"), words, &fill)?;
            }
        }
        self.validate_start(&fill)?;
        self.validate_tls(&fill)?;
        if let Some(ask) = &self.ready.ask {
            self.validate_probe("ready.ask", ask, &fill)?;
        }
        for (name, number) in &self.growth.numbers {
            if let Some(ask) = &number.ask {
                self.validate_probe(&format!("growth.numbers.{name}.ask"), ask, &fill)?;
            }
        }
        let scope = self.with_sample_raft_group(&scope);
        let fill = administration::filler(&scope);
        let roles = self.roles.as_ref().map(|roles| ("roles.ask", &roles.ask));
        let replicas = self.replicas.as_ref();
        let digest = replicas.map(|replicas| ("replicas.ask", &replicas.ask));
        for (field, probe) in roles.into_iter().chain(digest) {
            self.validate_probe(field, probe, &fill)?;
        }
        if let Some((field, why)) = replicas.and_then(|replicas| replicas.problem()) {
            return Err(invalid(field, why));
        }
        let equals = self
            .roles
            .as_ref()
            .and_then(|roles| roles.leads.equals.as_ref());
        equals.map_or(Ok(()), |equals| fill("roles.leads.equals", equals))
    }

    fn validate_probe(
        &self,
        field: &str,
        probe: &Probe,
        fill: &dyn Fn(&str, &str) -> Check,
    ) -> Check {
        match probe {
            Probe::Http(http) => {
                self.validate_port(&format!("{field}.http.port"), &http.port)?;
                if !http.path.starts_with('/') {
                    let found = &http.path;
                    return Err(invalid(
                        format!("{field}.http.path"),
                        format!("found {found:?}, expected a path that begins with a slash"),
                    ));
                }
                fill(&format!("{field}.http.path"), &http.path)?;
                for (name, value) in &http.headers {
                    fill(&format!("{field}.http.headers.{name}"), value)?;
                }
                fill(&format!("{field}.http.body"), &http.body)
            }
            Probe::Tcp(tcp) => {
                self.validate_port(&format!("{field}.tcp.port"), &tcp.port)?;
                fill(&format!("{field}.tcp.send"), &tcp.send)
            }
            Probe::Grpc(_) | Probe::Lines(_) | Probe::Resp(_) => {
                probe.call().map_or(Ok(()), |(transport, call)| {
                    let field = format!("{field}.{transport}");
                    self.validate_port(&format!("{field}.port"), &call.port)?;
                    let known = |name: &str| {
                        fill(&field, &format!("{{{name}}}"))
                            .ok()
                            .map(|()| String::new())
                    };
                    call.check(transport, &known)
                        .map_err(|mistake| below(&field, mistake))
                })
            }
            Probe::RaftTrace {} if field == "roles.ask" && self.is_traced() => Ok(()),
            Probe::RaftTrace {} => Err(invalid(
                format!("{field}.raft-trace"),
                "the trace answers only `roles.ask`, and needs `[raft]`",
            )),
            Probe::Command(words) => validate_words(&format!("{field}.command"), words, fill),
            Probe::Client(_) if self.client.command().is_none() => {
                let why = "only the client of `[client.program]` takes probes";
                Err(invalid(format!("{field}.client"), why))
            }
            Probe::Sql(query) => match self.client.asker(&Default::default(), None) {
                Some(_) => fill(&format!("{field}.sql"), query),
                None => Err(invalid(format!("{field}.sql"), "the client speaks no SQL")),
            },
            Probe::Client(words) => validate_words(&format!("{field}.client"), words, fill),
        }
    }

    /// Checks a table that has either `command` or `ask`.
    fn validate_request(
        &self,
        table: &str,
        command: &[String],
        ask: Option<&Probe>,
        fill: &dyn Fn(&str, &str) -> Check,
    ) -> Check {
        match (command, ask) {
            ([], Some(probe)) => self.validate_probe(&format!("{table}.ask"), probe, fill),
            ([_, ..], None) => validate_words(&format!("{table}.command"), command, fill),
            _ => {
                let why =
                    "expected either `command` (a program and its arguments) or `ask` (a request)";
                Err(invalid(table, why))
            }
        }
    }
}

/// Checks that a command has a program and that its templates are valid.
fn validate_words(field: &str, words: &[String], fill: &dyn Fn(&str, &str) -> Check) -> Check {
    if words.is_empty() {
        return Err(invalid(field, "expected a program and its arguments"));
    }
    let mut templates = words.iter().enumerate();
    templates.try_for_each(|(at, template)| fill(&format!("{field}.{at}"), template))
}

fn validate_test(field: &str, test: &Test) -> Check {
    if test.pointer.is_some() == test.pattern.is_some() {
        return Err(invalid(
            field,
            "expected either `pointer` (into JSON) or `pattern` (a regular expression)",
        ));
    }
    for (name, pointer) in [("pointer", &test.pointer), ("same_as", &test.same_as)] {
        if let Some(pointer) = pointer
            && !pointer.is_empty()
            && !pointer.starts_with('/')
        {
            return Err(invalid(
                format!("{field}.{name}"),
                format!("found {pointer:?}, expected a JSON pointer such as \"/leader\""),
            ));
        }
    }
    Ok(())
}
