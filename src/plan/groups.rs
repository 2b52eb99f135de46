//! The groups of a plan's nodes.
//!
//! One is the main group. The plan's program, versions and undeclared options are its own, and it
//! has the nodes that the other groups leave.

use std::sync::Arc;

use faults::Name;
use faults::aim::Group;
use faults::kinds::Kind;
use serde::{Deserialize, Serialize};
use systems::definition::Definition;

use super::PlanError;
use super::format::SystemPlan;

impl SystemPlan {
    /// The definition of the system, as its main group sees it.
    ///
    /// # Errors
    /// Fails if the system, the group or the value of an option is unknown.
    pub fn definition(&self) -> Result<Arc<Definition>, PlanError> {
        let whole = match &self.definition {
            Some(definition) => definition.clone(),
            None => systems::built_in::named(&self.name)?,
        };
        let whole = whole.chosen(&self.options)?;
        match self.group.as_deref().or(whole.main_group()) {
            Some(name) => whole.of_group(name).map(Arc::new),
            None => Ok(whole),
        }
    }

    /// Returns whether the system has more than one group.
    pub(crate) fn has_groups(&self) -> bool {
        self.definition
            .as_ref()
            .is_some_and(|it| it.groups.len() > 1)
    }

    /// Returns each group as a system of its own, in the order of their start.
    pub(crate) fn groups(&self) -> Result<Vec<SystemPlan>, PlanError> {
        let main = self.definition()?;
        let mut nodes = self.nodes.iter().cloned();
        let plan = |definition: Definition| {
            let mut plan = self.clone();
            let mut count = self.main_count();
            if definition.group != main.group {
                count = definition.nodes as usize;
                (plan.binary, plan.versions, plan.bugs) = Default::default();
                plan.options
                    .retain(|name, _| definition.options.contains_key(name));
                plan.docker = definition.image.clone().or(plan.docker);
            }
            plan.nodes = nodes.by_ref().take(count).collect();
            plan.group.clone_from(&definition.group);
            plan
        };
        Ok(main.each_group().into_iter().map(plan).collect())
    }

    /// Returns the definition of each group. Empty if the system is unknown.
    pub(crate) fn definitions(&self) -> Vec<Definition> {
        self.definition()
            .map_or_else(|_| Vec::new(), |it| it.each_group())
    }

    /// Returns how many nodes the main group has.
    pub(crate) fn main_count(&self) -> usize {
        self.nodes.len().saturating_sub(self.others_count())
    }

    /// Returns how many nodes the other groups have.
    pub(crate) fn others_count(&self) -> usize {
        let Ok(main) = self.definition() else {
            return 0;
        };
        let others = main
            .groups
            .iter()
            .filter(|it| Some(it.0) != main.group.as_ref());
        others.map(|(_, group)| group.nodes as usize).sum()
    }

    /// Names all nodes anew. The main group gets `count`, or its usual number.
    pub(crate) fn set_nodes(&mut self, count: Option<u64>) {
        // `validate` reports an unknown system.
        let Ok(main) = self.definition() else { return };
        let names = main.each_group().into_iter().flat_map(|it| {
            it.node_names(count.filter(|_| it.group == main.group).unwrap_or(it.nodes))
        });
        self.nodes = names.map(Name::from).collect();
    }

    /// Gives each host a node.
    pub(super) fn fit_nodes_to_hosts(&mut self) {
        let count = self.hosts.len().saturating_sub(self.others_count());
        self.set_nodes(Some(count.max(1) as u64));
    }

    /// Returns the groups as faults see them.
    pub(crate) fn fault_groups(&self) -> Vec<Group> {
        let (Ok(main), Ok(plans)) = (self.definition(), self.groups()) else {
            return Group::only(&self.nodes).into();
        };
        let group = |(plan, definition): (SystemPlan, Definition)| {
            let mut group = Group::default();
            group.name = plan.group.as_deref().map(Name::from);
            group.is_main = definition.group == main.group;
            group.neighbours = neighbours(&definition);
            for (name, on) in definition.named_programs() {
                let nodes = plan.nodes.iter().enumerate().filter(|(at, _)| on.has(*at));
                group
                    .programs
                    .push((name.into(), nodes.map(|it| it.1.clone()).collect()));
            }
            group.spared = match definition.as_group() {
                Some(_) if self.group.is_some() && !group.is_main => Kind::ALL.to_vec(),
                Some(own) => own.faults.exclude.keys().copied().collect(),
                None => Vec::new(),
            };
            group.nodes = plan.nodes;
            group
        };
        plans
            .into_iter()
            .zip(main.each_group())
            .map(group)
            .collect()
    }

    /// Refuses a main group without nodes, and containers for only some groups.
    pub(super) fn validate_groups(&self) -> Result<(), PlanError> {
        let groups = self.groups()?;
        let name = |it: &SystemPlan| it.group.clone().unwrap_or_else(|| it.name.clone());
        if let Some(empty) = groups.iter().find(|it| it.nodes.is_empty()) {
            let why = format!(
                "`system.nodes` leaves no node for the group {}",
                name(empty)
            );
            return Err(PlanError::new(why));
        }
        if self.docker.is_none() && self.definitions().iter().any(|it| !it.copy.is_empty()) {
            let error = PlanError::new("`copy` of the definition is for nodes in containers");
            return Err(error.with_hint("`image` beside it, or --docker IMAGE"));
        }
        let contained = groups.iter().find(|it| it.docker.is_some());
        match contained.zip(groups.iter().find(|it| it.docker.is_none())) {
            Some((one, other)) => {
                let why = format!(
                    "the group {} runs in containers, and {} has no image",
                    name(one),
                    name(other)
                );
                Err(PlanError::new(why).with_hint("`image` in its table, or --docker IMAGE"))
            }
            None => Ok(()),
        }
    }
}

/// Returns the groups that this one waits for or that wait for it. Without any, all others.
fn neighbours(definition: &Definition) -> Vec<Name> {
    let (Some(name), Some(own)) = (&definition.group, definition.as_group()) else {
        return Vec::new();
    };
    let others = definition.groups.iter().filter(|it| it.0 != name);
    let (near, far): (Vec<_>, Vec<_>) =
        others.partition(|(other, it)| it.after.contains(name) || own.after.contains(other));
    let chosen = if near.is_empty() { far } else { near };
    chosen.iter().map(|it| it.0.as_str().into()).collect()
}

/// The Raft groups that a definition declares, in one run.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct RaftGroups {
    pub names: Vec<String>,
    /// Faults aim at this one's leader, and wait for its events.
    pub aimed: String,
}

impl SystemPlan {
    /// Returns `None` if the definition declares none. The seed chooses the one to aim at, so a
    /// replay aims at the same, and a campaign at each.
    pub(crate) fn raft_groups(&self, seed: u64) -> Result<Option<RaftGroups>, PlanError> {
        let names = self.definition()?.raft_group_names(&self.options)?;
        let place = seed.checked_rem(names.len() as u64);
        Ok(place.map(|place| RaftGroups {
            aimed: names[place as usize].clone(),
            names,
        }))
    }
}

#[cfg(test)]
mod tests {
    use crate::plan::format::Plan;

    fn plan(options: &str) -> Result<Plan, String> {
        let options = format!("--system examples/patroni/system.toml {options}");
        let plan = Plan::from_options(&Vec::from_iter(options.split_whitespace()), 1);
        plan.map_err(|error| error.to_string())
    }

    #[test]
    fn options_are_for_the_main_group() {
        let etcd = "etcd-1 etcd-2 etcd-3";
        for (options, expected) in [
            ("--binary /p", format!("{etcd}; db-1 db-2 /p")),
            ("--nodes 3", format!("{etcd}; db-1 db-2 db-3")),
            ("--hosts a,b,c,d", format!("{etcd}; db")),
            (
                "--group etcd --nodes 1 --binary /e",
                "etcd /e; db-1 db-2".to_owned(),
            ),
        ] {
            let groups = plan(options).expect(options).system.groups().unwrap();
            let groups = groups.iter().map(|it| match &it.binary {
                Some(binary) => format!("{} {}", it.nodes.join(" "), binary.display()),
                None => it.nodes.join(" "),
            });
            assert_eq!(Vec::from_iter(groups).join("; "), expected);
        }
        for (options, expected) in [
            ("--group etc", "did you mean `etcd`"),
            ("--hosts a,b", "2 hosts for 4 nodes"),
            ("--scenarios all", "--group etcd"),
        ] {
            let error = plan(options).expect_err(options);
            assert!(error.contains(expected), "{options}: {error}");
        }
    }

    #[test]
    fn faults_hit_all_groups_unless_one_is_chosen() {
        for (options, expected) in [
            ("--time 30m", "db etcd"),
            ("--group db --time 30m", "db"),
            ("--group etcd --scenarios all", "etcd"),
        ] {
            let plan = plan(options).expect(options);
            let groups = plan
                .schedule
                .faults
                .iter()
                .map(|it| it.reach.group.as_deref().unwrap());
            let groups = std::collections::BTreeSet::from_iter(groups);
            assert_eq!(Vec::from_iter(groups).join(" "), expected);
            // The slowest group says how long a recovery may take.
            assert_eq!(plan.elections_ms(), 100_000);
            assert_eq!(Plan::parse(&plan.to_toml()), Ok(plan));
        }
    }
}
