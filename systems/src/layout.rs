//! Fills in a definition's templates for the nodes of a run.

mod calls;
mod texts;

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::atomic::{AtomicUsize, Ordering};

use basics::Result;
pub use calls::GrpcRequests;

use crate::captured::{self, Captured};
use crate::definition::{Definition, List};
use crate::scope::{Place, Scope};
use crate::tls;

/// What each replacement adds to `{node.incarnation}`. No cluster has so many nodes.
const INCARNATION_STEP: usize = 1_000;

/// A definition and the nodes it is filled in for.
#[derive(Debug, Clone, Copy)]
pub struct Layout<'a> {
    /// The definition.
    pub(crate) definition: &'a Definition,
    /// The nodes, in the plan's order.
    pub(crate) nodes: &'a [Place],
    /// The folder of the definition file. Empty for a built-in definition.
    pub(crate) here: &'a Path,
    /// The options that the user set.
    pub(crate) options: &'a BTreeMap<String, String>,
    /// What the steps have captured so far. Without it, every value has a stand-in.
    pub captured: Option<&'a Captured>,
    /// Whether the nodes resolve each other by name.
    pub has_names: bool,
    /// The folder of this machine that has the clients' throw-away certificate.
    pub certificates: &'a Path,
    /// The nodes of every group, if the system has groups.
    pub groups: &'a BTreeMap<String, Vec<Place>>,
    /// How often each node has been replaced. It may be empty if none has.
    pub replacements: &'a [AtomicUsize],
    /// The indexes of the nodes that lists leave out, since they are no members.
    pub outsiders: &'a [usize],
}

impl<'a> Layout<'a> {
    /// Creates the layout of a run.
    pub fn new(
        definition: &'a Definition,
        nodes: &'a [Place],
        here: &'a Path,
        options: &'a BTreeMap<String, String>,
    ) -> Self {
        static NO_GROUPS: BTreeMap<String, Vec<Place>> = BTreeMap::new();
        Layout {
            groups: &NO_GROUPS,
            replacements: &[],
            outsiders: &[],
            definition,
            nodes,
            here,
            options,
            captured: None,
            has_names: false,
            certificates: Path::new(tls::FOLDER),
        }
    }

    /// Returns a layout without nodes and with the default options, to validate against.
    pub(crate) fn sample(definition: &'a Definition) -> Self {
        static NO_OPTIONS: BTreeMap<String, String> = BTreeMap::new();
        Layout::new(definition, &[], Path::new("/definition"), &NO_OPTIONS)
    }

    /// Returns the placeholder values for the node at index `at`.
    ///
    /// # Errors
    /// Fails if a list's template has an unknown placeholder.
    pub fn scope(&self, at: usize) -> Result<Scope> {
        let mut scope = self.plain_scope(at);
        for (name, list) in &self.definition.lists {
            let items = self.list(list, Some(at));
            // A list of captured values exists once all of them do.
            if items.is_ok() || self.captured.is_none() || !list.each.contains(captured::PREFIX) {
                scope.set(format!("list.{name}"), items?);
                scope.set_words(
                    format!("list.{name}..."),
                    self.entries(
                        list,
                        Some(at),
                        &Vec::from_iter(list.each.split_whitespace()),
                    )?,
                );
            }
        }
        for (group, name, list) in self.lists_of_groups() {
            scope.set(format!("group.{group}.list.{name}"), list?);
        }
        Ok(scope)
    }

    /// Fills in a list, for the node at index `reader` or for one of another group.
    fn list(&self, list: &List, reader: Option<usize>) -> Result<String> {
        Ok(self
            .entries(list, reader, &[&list.each])?
            .join(&list.separator))
    }

    /// Fills in these templates for each node of a list.
    fn entries(
        &self,
        list: &List,
        reader: Option<usize>,
        templates: &[&str],
    ) -> Result<Vec<String>> {
        let mut entries = Vec::new();
        let members = (0..self.nodes.len()).filter(|other| !self.outsiders.contains(other));
        for other in members.filter(|other| !list.others || Some(*other) != reader) {
            entries.extend(self.plain_scope(other).expand_all(templates)?);
        }
        Ok(entries)
    }

    /// Adds `{asked.…}` to a node's scope, for a request about it to the node at index `asked`.
    pub fn asking(&self, scope: Scope, asked: usize) -> Scope {
        let mut scope = scope.asking(&self.nodes[asked]);
        self.add_ports(&mut scope, "asked.", asked);
        scope
    }

    fn add_ports(&self, scope: &mut Scope, prefix: &str, at: usize) {
        for name in self.definition.port_names() {
            scope.set(
                format!("{prefix}port.{name}"),
                self.definition.port_of(name, at).to_string(),
            );
        }
    }

    /// Returns every group's lists of all its nodes, each after its group and its name.
    pub(crate) fn lists_of_groups(&self) -> Vec<(&str, String, Result<String>)> {
        let mut lists = Vec::new();
        for (group, nodes) in self.groups {
            let Ok(definition) = &self.definition.of_group(group) else {
                continue;
            };
            let is_own = self.definition.group.as_ref() == Some(group);
            let layout = Layout {
                definition,
                nodes,
                replacements: if is_own { self.replacements } else { &[] },
                outsiders: if is_own { self.outsiders } else { &[] },
                ..*self
            };
            // A list of captured values serves only its own group.
            let shared = definition
                .lists
                .iter()
                .filter(|it| !it.1.each.contains(captured::PREFIX));
            for (name, list) in shared {
                lists.push((group.as_str(), name.clone(), layout.list(list, None)));
            }
        }
        lists
    }

    /// Returns the program's arguments for the node at index `at`.
    ///
    /// # Errors
    /// Fails on an unknown placeholder.
    pub fn args(&self, at: usize) -> Result<Vec<String>> {
        let scope = self.scope(at)?;
        let node = &self.definition.node;
        let extra = match at {
            0 => &node.args_of_first,
            _ => &node.args_of_others,
        };
        let own = node.args_of_each.get(at).into_iter().flatten();
        let mut args = scope.expand_all(node.args.iter().chain(own).chain(extra))?;
        let undeclared = self
            .options
            .iter()
            .filter(|(name, _)| !self.definition.options.contains_key(*name));
        for (name, value) in undeclared {
            let mut scope = scope.clone();
            scope.set("option.name".to_owned(), name.clone());
            scope.set("option.value".to_owned(), value.clone());
            for template in &node.pass_option {
                args.push(scope.expand(template)?);
            }
        }
        Ok(args)
    }

    /// Returns the extra arguments for the first start of the node at index `at`.
    ///
    /// # Errors
    /// Fails on an unknown placeholder.
    pub fn args_of_new_cluster(&self, at: usize) -> Result<Vec<String>> {
        let scope = self.scope(at)?;
        let args = self.definition.node.args_of_new_cluster.iter();
        let args = args.filter(|_| at == 0);
        scope.expand_all(args)
    }

    /// Returns the extra arguments of a program version for the node at index `at`.
    ///
    /// # Errors
    /// Fails on an unknown placeholder.
    pub fn args_of_version(&self, at: usize, version: &str) -> Result<Vec<String>> {
        let scope = self.scope(at)?;
        let version = self.definition.versions.get(version);
        let args = version.iter().flat_map(|version| &version.args);
        scope.expand_all(args)
    }

    /// Returns the scope without lists, which are built from it.
    pub(crate) fn plain_scope(&self, at: usize) -> Scope {
        let mut scope = self.common_scope();
        let groups = self.groups.iter();
        let groups = groups.map(|(name, nodes)| (format!("group.{name}."), &nodes[..]));
        for (group, nodes) in groups.chain([(String::new(), self.nodes)]) {
            if let Some(first) = nodes.first() {
                scope.set(format!("{group}first.name"), first.name.clone());
                scope.set(format!("{group}first.ip"), first.ip.to_string());
                scope.set(format!("{group}first.host"), self.host(first));
            }
        }
        if let Some(node) = self.nodes.get(at) {
            scope.set("node.name".to_owned(), node.name.clone());
            scope.set("node.id".to_owned(), (at + 1).to_string());
            let replaced = self.replacements.get(at);
            let replaced = replaced.map_or(0, |count| count.load(Ordering::SeqCst));
            let incarnation = at + 1 + replaced * INCARNATION_STEP;
            scope.set("node.incarnation".to_owned(), incarnation.to_string());
            scope.set("node.index".to_owned(), at.to_string());
            scope.set("nodes".to_owned(), self.nodes.len().to_string());
            self.add_ports(&mut scope, "", at);
            self.add_ports(&mut scope, "first.", 0);
            scope.set("node.ip".to_owned(), node.ip.to_string());
            scope.set("node.host".to_owned(), self.host(node));
            self.add_captured(&mut scope, Some(&node.name));
            scope.set_files(
                &node.folder.join(tls::FOLDER),
                tls::OF_CLIENTS.iter().chain(tls::OF_NODES),
            );
            scope.set("folder".to_owned(), node.folder.display().to_string());
            scope.set("data".to_owned(), node.data.display().to_string());
        }
        scope
    }

    /// Returns a node's name where that resolves, and otherwise its address.
    fn host(&self, node: &Place) -> String {
        match self.has_names {
            true => node.name.clone(),
            false => node.ip.to_string(),
        }
    }

    fn add_captured(&self, scope: &mut Scope, node: Option<&str>) {
        match self.captured {
            Some(captured) => captured.add_to(scope, node),
            None => self.definition.add_samples(scope, node),
        }
    }

    /// Returns the values that all nodes and clients share: `{here}`, `{port.NAME}`,
    /// `{option.NAME}` and `{captured.NAME}`.
    pub fn common_scope(&self) -> Scope {
        let mut scope = Scope::of_folder(self.here);
        self.add_captured(&mut scope, None);
        scope.set_files(self.certificates, tls::OF_CLIENTS);
        self.add_ports(&mut scope, "", 0);
        for (group, of_group) in &self.definition.groups {
            let of_first = of_group
                .localhost
                .iter()
                .filter_map(|(name, ports)| Some((name, ports.of(0)?)));
            for (name, port) in of_group
                .ports
                .iter()
                .map(|(name, port)| (name, *port))
                .chain(of_first)
            {
                scope.set(format!("group.{group}.port.{name}"), port.to_string());
            }
        }
        for (name, option) in &self.definition.options {
            let value = self.options.get(name).cloned();
            let value = value.unwrap_or_else(|| self.default_value(&option.default));
            scope.set(format!("option.{name}"), value);
        }
        scope
    }
}

#[cfg(test)]
mod tests {
    use std::net::Ipv4Addr;

    use super::*;

    fn places() -> Vec<Place> {
        let place = |n: u8| Place {
            name: format!("n{n}"),
            ip: Ipv4Addr::new(10, 77, 0, n),
            folder: format!("/run/n{n}").into(),
            data: format!("/run/n{n}/data").into(),
        };
        vec![place(1), place(2)]
    }

    #[test]
    fn the_embedded_system_gets_its_arguments() {
        let definition = crate::built_in::named("raft-kv").expect("it is built in");
        let options = [("reads".to_owned(), "{lease}".to_owned())].into();
        let places = places();
        let layout = Layout::new(&definition, &places, Path::new(""), &options);
        assert_eq!(
            layout.args(1).expect("valid").join(" "),
            "--node n2 --cluster n1=10.77.0.1,n2=10.77.0.2 --client-port 8080 --peer-port 8081 \
             --data /run/n2/data --reads {lease}"
        );
    }

    #[test]
    fn ports_differ_by_node_and_a_list_becomes_several_arguments() {
        let text = "name = 'a'\nnodes = 2\nprogram.candidates = ['a']\n\
            localhost = { client = 8001, peer = [12380, 22380] }\n\
            lists.peers.each = '--peer {option.host}:{port.peer}'\noptions.host.default = 'a b'\n\
            node.args = ['{node.index}/{nodes}', '{port.client}', '{first.port.client}', '{list.peers...}']\n\
            node.args_of_each = [[], ['second']]";
        let (definition, places) = (Definition::parse(text).expect("valid"), places());
        let layout = Layout {
            nodes: &places,
            ..Layout::sample(&definition)
        };
        let expected = [
            "1/2",
            "8002",
            "8001",
            "--peer",
            "a b:12380",
            "--peer",
            "a b:22380",
            "second",
        ];
        assert_eq!(layout.args(1).expect("valid"), expected);
        for (old, new, why) in [
            (", 22380", "", "`localhost.peer`: it is for 1 nodes"),
            ("22380", "8002", "8002 is the port of client"),
            ("nodes = 2", "nodes = 3", "`node.args_of_each`"),
            ("nodes = 2", "nodes = 2\nports.peer = 1", "`ports.peer`"),
        ] {
            let problem = Definition::parse(&text.replace(old, new)).expect_err(why);
            assert!(problem.message.contains(why), "{problem}");
        }
    }

    #[test]
    fn the_first_node_and_the_others_get_their_own_arguments() {
        let mut definition = (*crate::built_in::named("raft-kv").expect("it is built in")).clone();
        definition.node.args = vec!["{list.others}".into()];
        definition.node.args_of_first = vec!["first".into()];
        definition.node.args_of_others = vec!["after".into(), "{first.ip}".into()];
        definition.lists = BTreeMap::from([(
            "others".to_owned(),
            crate::definition::List {
                each: "{node.id}@{node.ip}".to_owned(),
                separator: " ".to_owned(),
                others: true,
            },
        )]);
        let (places, options) = (places(), BTreeMap::new());
        let layout = Layout::new(&definition, &places, Path::new(""), &options);
        let args = |at| layout.args(at).expect("valid");
        assert_eq!(args(0), ["2@10.77.0.2", "first"]);
        assert_eq!(args(1), ["1@10.77.0.1", "after", "10.77.0.1"]);
    }
}
