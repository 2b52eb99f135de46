//! Selection of target nodes by role.

use strum::{IntoStaticStr, VariantArray};

use crate::names::by_name;
use crate::target::Name;

/// The nodes that a fault acts on.
#[derive(
    Debug, Clone, Copy, Default, PartialEq, Eq, Hash, PartialOrd, Ord, VariantArray, IntoStaticStr,
)]
#[strum(serialize_all = "kebab-case")]
pub enum Role {
    /// The leader; the first in the plan's order when no leader is known.
    Leader,
    /// The first in the plan's order that is not the leader.
    Follower,
    /// Every node but the leader, or but the first in the plan's order if no leader is known.
    Followers,
    /// The largest minority: 2 of 5, 1 of 4.
    Minority,
    /// The smallest majority: 3 of 5, 3 of 4.
    Majority,
    /// One node, regardless of its role.
    #[default]
    One,
    /// Every node.
    All,
}
by_name!(Role, "target");

impl Role {
    /// Returns the selected nodes, which may be none, given the plan's order and the current
    /// leader. It uses no randomness, so a replay makes the same choice.
    pub(crate) fn resolve(self, order: &[Name], leader: Option<&str>) -> Vec<Name> {
        let minority = order.len().saturating_sub(1) / 2;
        let first = |count: usize| order.iter().take(count).cloned().collect();
        match self {
            Role::Leader => leader_or_first(order, leader)
                .cloned()
                .into_iter()
                .collect(),
            Role::Follower => order
                .iter()
                .find(|node| Some(&***node) != leader)
                .cloned()
                .into_iter()
                .collect(),
            Role::Followers => {
                let leader = leader_or_first(order, leader);
                let others = order.iter().filter(|node| Some(*node) != leader);
                others.cloned().collect()
            }
            Role::Minority => first(minority),
            Role::Majority => first(order.len() - minority),
            Role::One => first(1),
            Role::All => first(order.len()),
        }
    }

    /// Returns whether the role selects at least a majority, or one node of two for `Followers`.
    pub(crate) fn is_majority(self) -> bool {
        matches!(self, Role::Followers | Role::Majority | Role::All)
    }

    /// Returns whether the selection depends on the leader.
    pub(crate) fn is_about_leader(self) -> bool {
        matches!(self, Role::Leader | Role::Follower | Role::Followers)
    }
}

/// Returns the leader if it is in `order`, otherwise the first node of `order`.
pub(crate) fn leader_or_first<'a>(order: &'a [Name], leader: Option<&str>) -> Option<&'a Name> {
    order
        .iter()
        .find(|node| Some(&***node) == leader)
        .or_else(|| order.first())
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Checks the nodes that `role` selects. `order` and `expected` omit the `n` of node names.
    fn check(role: Role, order: &str, leader: Option<&str>, expected: &str) {
        let order: Vec<Name> = order
            .chars()
            .map(|node| format!("n{node}").into())
            .collect();
        let found: String = role
            .resolve(&order, leader)
            .iter()
            .map(|node| node.trim_start_matches('n'))
            .collect();
        assert_eq!(found, expected, "{role} of {order:?} led by {leader:?}");
    }

    #[test]
    fn roles_resolve_to_the_first_fitting_nodes() {
        check(Role::Leader, "31245", Some("n2"), "2");
        check(Role::Leader, "31245", None, "3");
        check(Role::Leader, "31245", Some("n9"), "3");
        check(Role::Follower, "31245", Some("n3"), "1");
        check(Role::Follower, "31245", None, "3");
        check(Role::Follower, "1", Some("n1"), "");
        check(Role::Followers, "31245", Some("n2"), "3145");
        check(Role::Followers, "31245", None, "1245");
        check(Role::Followers, "1", Some("n1"), "");
        check(Role::Minority, "31245", Some("n2"), "31");
        check(Role::Minority, "3124", None, "3");
        check(Role::Minority, "21", None, "");
        check(Role::Minority, "", None, "");
        check(Role::Majority, "31245", None, "312");
        check(Role::Majority, "3124", None, "312");
        check(Role::Majority, "21", None, "21");
        check(Role::Majority, "1", None, "1");
        check(Role::One, "312", Some("n2"), "3");
        check(Role::All, "312", None, "312");
        check(Role::Leader, "", None, "");
    }
}
