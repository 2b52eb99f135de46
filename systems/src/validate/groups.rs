//! Validation of `[groups]`, and of what names the programs of a node.

use std::collections::BTreeSet;

use super::Check;
use crate::definition::Definition;
use crate::parse::{Invalid, invalid};

const NODES_MAX: u64 = 31;
/// A node's name adds a number to its group's, and has at most 32 characters.
const NAME_CHARS_MAX: usize = 29;

impl Definition {
    /// Checks each group as a definition of its own, and how the groups fit together.
    pub(super) fn validate_groups(&self) -> Check {
        for (name, group) in &self.groups {
            validate_name(&format!("groups.{name:?}"), name)?;
            for (at, earlier) in group.after.iter().enumerate() {
                self.validate_group(format!("groups.{name}.after.{at}"), earlier)?;
            }
        }
        let started = self.stages().concat();
        if let Some(name) = self
            .groups
            .keys()
            .find(|it| !started.contains(&it.as_str()))
        {
            let why = "it would never start, since groups wait for each other in a circle";
            return Err(invalid(format!("groups.{name}.after"), why));
        }
        match &self.client_group {
            Some(name) => self.validate_group("client_group".to_owned(), name)?,
            None if self.groups.len() > 1 => {
                let why = format!(
                    "expected the group that the client talks to, one of {}",
                    started.join(", ")
                );
                return Err(invalid("client_group", why));
            }
            None => {}
        }
        let mut names = BTreeSet::new();
        for group in self.each_group() {
            let within = |mut invalid: Invalid| {
                let table = invalid.field.split('.').next().unwrap_or_default();
                if let Some(name) = &group.group
                    && (["names", "aliases"].contains(&table)
                        || crate::definition::Group::FIELDS.contains(&table))
                {
                    invalid.field = format!("groups.{name}.{}", invalid.field);
                }
                invalid
            };
            group.validate_nodes().map_err(within)?;
            group
                .aliases("n1", 0)
                .map_err(|why| within(invalid("aliases", why)))?;
            for (at, name) in group.node_names(group.nodes).into_iter().enumerate() {
                let field = format!("names.{at}");
                if group.as_group().is_some_and(|it| at < it.names.len()) {
                    validate_name(&field, &name).map_err(within)?;
                }
                if !names.insert(name.clone()) {
                    return Err(within(invalid(
                        field,
                        format!("two nodes are named {name}"),
                    )));
                }
            }
        }
        if names.len() as u64 > NODES_MAX {
            let why = format!(
                "found {} nodes in all, expected at most {NODES_MAX}",
                names.len()
            );
            return Err(invalid("groups", why));
        }
        Ok(())
    }

    fn validate_group(&self, field: String, name: &str) -> Check {
        let found = self.group_named(name).map(drop);
        found.map_err(|problem| Invalid { field, problem })
    }

    /// Checks the names of a node's programs.
    pub(super) fn validate_program_names(&self) -> Check {
        for (table, steps) in [("prepare", &self.prepare), ("teardown", &self.teardown)] {
            if let Some(at) = steps.iter().position(|it| it.name.is_some()) {
                let why = "only a program in [[beside]] has a name";
                return Err(invalid(format!("{table}.{at}.name"), why));
            }
        }
        let beside = self.beside.iter().enumerate();
        let beside = beside.map(|(at, it)| (format!("beside.{at}.name"), &it.name));
        let mut names = BTreeSet::new();
        for (field, name) in [("node.name".to_owned(), &self.node.name)]
            .into_iter()
            .chain(beside)
        {
            let Some(name) = name else { continue };
            validate_name(&field, name)?;
            if !names.insert(name) {
                return Err(invalid(field, format!("two programs are named {name}")));
            }
        }
        Ok(())
    }
}

fn validate_name(field: &str, name: &str) -> Check {
    let sound = |byte: u8| byte.is_ascii_alphanumeric() || b"-_".contains(&byte);
    if !(1..=NAME_CHARS_MAX).contains(&name.len()) || !name.bytes().all(sound) {
        let why = format!(
            "found {name:?}, expected 1 to {NAME_CHARS_MAX} letters, digits, dashes or underscores"
        );
        return Err(invalid(field, why));
    }
    match name == faults::CLIENTS {
        true => Err(invalid(
            field,
            format!("`{name}` is the name of the clients' host"),
        )),
        false => Ok(()),
    }
}
