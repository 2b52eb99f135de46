//! Groups of nodes. All that runs nodes sees one group at a time, as a definition of its own.

#[cfg(test)]
mod tests;

use super::{Definition, Group};
use crate::parse::Problem;

/// Declares `Definition` and `Group`, which share the fields that describe nodes.
macro_rules! declare {
    (
        of_the_system { $($own:tt)* }
        of_each_group { $($(#[$about:meta])* pub $field:ident: $type:ty,)* }
    ) => {
        /// A system under test.
        ///
        /// Some fields are templates. Their placeholders are filled in for each node.
        #[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
        #[cfg_attr(test, derive(schemars::JsonSchema))]
        #[cfg_attr(test, schemars(transform = crate::schema::nodes_or_groups))]
        #[serde(deny_unknown_fields)]
        #[non_exhaustive]
        pub struct Definition {
            $($own)*
            $($(#[$about])* pub $field: $type,)*
            /// The group whose nodes these fields describe, if the system has groups.
            #[serde(skip)]
            pub group: Option<String>,
        }

        /// A group of nodes of the same type.
        #[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
        #[cfg_attr(test, derive(schemars::JsonSchema))]
        #[serde(deny_unknown_fields)]
        pub struct Group {
            /// The groups that must be ready before this one starts.
            #[serde(default, skip_serializing_if = "Vec::is_empty")]
            pub after: Vec<String>,
            /// Names for the group's first nodes. Any remaining nodes are named after the group.
            #[serde(default, skip_serializing_if = "Vec::is_empty")]
            pub names: Vec<String>,
            /// Extra host names for each container, which may use `{node.name}` and `{node.id}`.
            /// The group's name is also a host name of each of its containers.
            #[serde(default, skip_serializing_if = "Vec::is_empty")]
            pub aliases: Vec<String>,
            /// The faults that this group does not tolerate.
            #[serde(default, skip_serializing_if = "Faults::is_empty")]
            pub faults: Faults,
            $($(#[$about])* pub $field: $type,)*
        }

        impl Group {
            /// The fields that only a definition without groups has at its top.
            pub(crate) const FIELDS: &[&str] = &[$(stringify!($field)),*];

            fn copy_into(&self, definition: &mut Definition) {
                $(definition.$field.clone_from(&self.$field);)*
            }
        }
    };
}
pub(super) use declare;

impl Definition {
    /// Returns the definition of one group's nodes.
    ///
    /// # Errors
    /// Fails if there is no such group.
    pub fn of_group(&self, name: &str) -> Result<Definition, Problem> {
        let group = self.group_named(name)?;
        let mut definition = self.clone();
        group.copy_into(&mut definition);
        definition.group = Some(name.to_owned());
        Ok(definition)
    }

    pub(crate) fn group_named(&self, name: &str) -> Result<&Group, Problem> {
        let names = self.groups.keys().map(String::as_str);
        self.groups.get(name).ok_or_else(|| match names.len() {
            0 => Problem::new(format!(
                "there is no group `{name}`: {} has none",
                self.name
            )),
            _ => Problem::unknown("group", name, names),
        })
    }

    /// Returns the definition of each group, in the order of their start. A system without groups
    /// is its own only group.
    pub fn each_group(&self) -> Vec<Definition> {
        let names = self.group_names().into_iter();
        let groups = Vec::from_iter(names.filter_map(|name| self.of_group(name).ok()));
        match groups.is_empty() {
            true => vec![self.clone()],
            false => groups,
        }
    }

    /// Returns the names of the groups, in the order of their start.
    fn group_names(&self) -> Vec<&str> {
        self.stages().concat()
    }

    /// Returns the groups in rounds, each after the groups that it waits for. Those that wait in a
    /// circle are left out.
    pub(crate) fn stages(&self) -> Vec<Vec<&str>> {
        let mut stages: Vec<Vec<&str>> = Vec::new();
        loop {
            let started = stages.concat();
            let has_started = |name: &String| started.contains(&name.as_str());
            let due = (self.groups.iter())
                .filter(|(name, group)| !has_started(name) && group.after.iter().all(has_started));
            match Vec::from_iter(due.map(|(name, _)| name.as_str())) {
                due if due.is_empty() => return stages,
                due => stages.push(due),
            }
        }
    }

    /// Returns the round in which these nodes start, from 0.
    pub fn stage(&self) -> usize {
        let is_own = |name: &&str| Some(*name) == self.group.as_deref();
        let mut stages = self.stages().into_iter();
        stages.position(|it| it.iter().any(is_own)).unwrap_or(0)
    }

    /// Returns the group that the client talks to, if the system has groups.
    fn group_of_clients(&self) -> Option<&str> {
        let first = self.groups.keys().next();
        self.client_group.as_ref().or(first).map(String::as_str)
    }

    /// Returns whether the client talks to these nodes.
    pub fn has_clients(&self) -> bool {
        self.group.as_deref() == self.group_of_clients()
    }

    /// Returns the group whose leader is the system's: the clients' group if it has roles, else the
    /// last to start of those that have, as behind a proxy.
    pub fn main_group(&self) -> Option<&str> {
        let clients = self.group_of_clients()?;
        let mut names = self.group_names().into_iter().chain([clients]);
        let has_roles = |name: &&str| self.groups.get(*name).is_some_and(|it| it.roles.is_some());
        names.rfind(has_roles).or(Some(clients))
    }

    /// Returns what the definition says about this group besides its nodes.
    pub fn as_group(&self) -> Option<&Group> {
        self.groups.get(self.group.as_ref()?)
    }

    /// Returns the further host names of the node with this name and zero-based index.
    ///
    /// # Errors
    /// Fails on an unknown placeholder.
    pub fn aliases(&self, node: &str, at: usize) -> basics::Result<Vec<String>> {
        let mut scope = crate::Scope::of_folder(std::path::Path::new(""));
        scope.set("node.name".to_owned(), node.to_owned());
        scope.set("node.id".to_owned(), (at + 1).to_string());
        let given = self.as_group().into_iter().flat_map(|it| &it.aliases);
        given
            .chain(&self.group)
            .map(|it| scope.expand(it))
            .collect()
    }

    /// Returns the names of so many nodes: `n1`, `n2` and so on, or in a group `etcd-1`, `etcd-2`.
    /// A node that is alone has its group's name.
    pub fn node_names(&self, count: u64) -> Vec<String> {
        let given = self.as_group().map_or(&[][..], |it| &it.names);
        let name = |number: u64| match (&self.group, given.get(number as usize - 1)) {
            (_, Some(name)) => name.clone(),
            (Some(group), None) if count == 1 => group.clone(),
            (Some(group), None) => format!("{group}-{number}"),
            (None, None) => format!("n{number}"),
        };
        (1..=count).map(name).collect()
    }
}
