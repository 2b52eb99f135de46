//! Aliases that name nodes by their role at one moment, such as the leader that was cut off.

use std::collections::BTreeMap;

use crate::target::Name;

/// `leader@LABEL` or `followerN@LABEL`. All aliases of a label are bound when the first fault that
/// uses one of them begins. The bindings never change.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Alias<'a> {
    /// 0 for the leader, then the followers.
    pub place: usize,
    pub label: &'a str,
}

impl<'a> Alias<'a> {
    pub(crate) fn parse(name: &'a str) -> Option<Self> {
        let (role, label) = name.split_once('@')?;
        let place = match role {
            "leader" => 0,
            _ => role
                .strip_prefix("follower")?
                .parse()
                .ok()
                .filter(|place| *place > 0)?,
        };
        (!label.is_empty()).then_some(Alias { place, label })
    }

    pub(crate) fn name(self) -> Name {
        match self.place {
            0 => format!("leader@{}", self.label).into(),
            place => format!("follower{place}@{}", self.label).into(),
        }
    }
}

/// Whether this is `logger@LABEL`. It is bound when the first fault that uses it begins, to the node
/// whose log that fault waited for last.
pub(super) fn is_logger(name: &str) -> bool {
    logger_label(name).is_some()
}

pub(super) fn logger_label(name: &str) -> Option<&str> {
    name.strip_prefix("logger@").filter(|it| !it.is_empty())
}

#[derive(Debug, Default)]
pub(crate) struct AliasBindings {
    /// The nodes of each label, the leader first.
    roles: BTreeMap<String, Vec<Name>>,
    loggers: BTreeMap<Name, Name>,
}

impl AliasBindings {
    /// Binds the aliases of each new label in `order`. Followers are numbered in the order of its names,
    /// unless its earlier aliases list every node. A replay then does not depend on who led first.
    pub(crate) fn bind(&mut self, order: &[Name], leader: Option<&Name>) {
        let (names, aliases): (Vec<_>, Vec<_>) = (order.iter().cloned())
            .partition(|name| Alias::parse(name).is_none() && !is_logger(name));
        let by_roles = self.resolve(&aliases);
        let mut nodes = if by_roles.len() == names.len() {
            by_roles
        } else {
            names
        };
        nodes.sort_by_key(|node| Some(node) != leader);
        for alias in aliases.iter().filter_map(|name| Alias::parse(name)) {
            self.roles
                .entry(alias.label.to_owned())
                .or_insert_with(|| nodes.clone());
        }
    }

    /// Binds each new `logger@LABEL` in `order`. If none of its nodes logged in time, the first
    /// stands in.
    pub(crate) fn bind_loggers(&mut self, order: &[Name], logger: Option<&Name>) {
        let logger = logger.filter(|it| order.contains(it));
        let Some(node) = logger.cloned().or(self.resolve(order).into_iter().next()) else {
            return;
        };
        for alias in order.iter().filter(|name| is_logger(name)) {
            self.loggers.entry(alias.clone()).or_insert(node.clone());
        }
    }

    /// Resolves a name to a node. Returns `None` for an alias that is not bound yet.
    pub(crate) fn node<'a>(&'a self, name: &'a Name) -> Option<&'a Name> {
        match Alias::parse(name) {
            Some(alias) => self.roles.get(alias.label)?.get(alias.place),
            None if is_logger(name) => self.loggers.get(name),
            None => Some(name),
        }
    }

    /// Returns `order` with aliases resolved and duplicates removed.
    pub(crate) fn resolve(&self, order: &[Name]) -> Vec<Name> {
        let mut nodes = Vec::new();
        for node in order.iter().filter_map(|name| self.node(name)) {
            if !nodes.contains(node) {
                nodes.push(node.clone());
            }
        }
        nodes
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn names(text: &str) -> Vec<Name> {
        text.split(' ').map(Name::from).collect()
    }

    #[test]
    fn an_alias_stays_bound_when_the_leader_changes() {
        let mut aliases = AliasBindings::default();
        aliases.bind(&names("leader@old n3 n1 n2"), Some(&"n2".into()));
        let later = names("follower2@old leader@old leader@new n1 n2 n3");
        aliases.bind(&later, Some(&"n3".into()));
        assert_eq!(aliases.resolve(&later), names("n1 n2 n3"));
        assert_eq!(aliases.node(&"leader@new".into()), Some(&"n3".into()));
        assert_eq!(aliases.node(&"leader@never".into()), None);
        aliases.bind(
            &names("leader@next leader@old follower1@old follower2@old n1 n2 n3"),
            Some(&"n3".into()),
        );
        assert_eq!(aliases.node(&"follower1@next".into()), Some(&"n2".into()));
    }

    #[test]
    fn only_leaders_and_numbered_followers_are_aliases() {
        for name in ["leader@a", "follower12@7"] {
            assert_eq!(Alias::parse(name).map(Alias::name), Some(name.into()));
        }
        for name in [
            "n1",
            "leader",
            "leader@",
            "follower@a",
            "follower0@a",
            "n1@a",
        ] {
            assert_eq!(Alias::parse(name), None, "{name}");
        }
    }
}
