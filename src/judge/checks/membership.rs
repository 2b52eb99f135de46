//! Checks that each node is shown to belong to the cluster. If one node has formed a cluster alone,
//! and the others only run beside it, no replication was tested.

use std::collections::BTreeSet;

use checkers::results::Check;
use histories::Outcome;
use rustc_hash::FxHashSet;

use super::{Checker, Method, Obligation, groups};
use crate::judge::obligations::waived;
use crate::judge::record::Record;
use crate::notes::ending::{Nodes, Replicas, States};
use crate::notes::groups::Group;
use crate::notes::roles::{Role, Roles};

pub(crate) const NAME: &str = "membership";

pub(super) const CHECK: Checker = Checker {
    name: NAME,
    // Maelstrom's nodes are told of each other, and do not join.
    applies: |record| record.has::<Nodes>() && record.conventions.has_client_settings,
    concern: None,
    discharges: Some(Obligation::Membership),
    method: Method::Read(membership),
};

/// What systems report as their leader while they know none.
const NO_LEADER: [&str; 4] = ["", "0", "-1", "none"];

fn membership(record: &Record<'_>) -> Option<Check> {
    let results = record
        .groups
        .iter()
        .flat_map(Group::in_each_raft_group)
        .filter_map(|group| Some((group.label(), of_group(record, &group)?)));
    groups::join(results)
}

fn of_group(record: &Record<'_>, group: &Group) -> Option<Check> {
    let nodes = if group.name.is_some() {
        &group.nodes
    } else {
        &record.run?.nodes
    };
    nodes.get(1)?;
    let replicas = record.notes::<Replicas>().filter_map(|noted| noted.ok());
    let replicas = replicas
        .filter(|replicas| replicas.group == group.name)
        .filter(|replicas| {
            replicas.raft_group.is_none() || group.covers(replicas.raft_group.as_ref())
        })
        .max_by_key(|replicas| replicas.raft_group.is_some());
    let evidence = Evidence {
        roles: Roles::of_group(&record.nemesis, group),
        states: replicas
            .and_then(|replicas| replicas.states)
            .unwrap_or_default(),
        ending: record.note().unwrap_or_default(),
    };
    let mut members = servers(record, nodes);
    members.extend(evidence.sole_leader());
    if members.is_empty() {
        members.insert(&nodes[0]);
    }
    let mut others = Vec::from_iter(
        nodes
            .iter()
            .map(String::as_str)
            .filter(|node| !members.contains(node)),
    );
    while let Some(at) = others
        .iter()
        .position(|node| members.iter().any(|member| evidence.joins(node, member)))
    {
        members.insert(others.remove(at));
    }
    let doubts = Vec::from_iter(
        others
            .iter()
            .filter_map(|node| Some(format!("{node} {}", evidence.doubt(node, &members)?))),
    );
    Some(if !doubts.is_empty() {
        let reason = format!(
            "the cluster may have been smaller than it seems: {}",
            doubts.join("; ")
        );
        Check::unknown(NAME, reason).with_hint("see in the nodes' logs whether they have joined")
    } else if !others.is_empty() {
        let reason = format!(
            "the definition cannot tell whether {} joined the cluster",
            others.join(", ")
        );
        waived(NAME, reason).with_hint("add `follows` or `commit` under [roles], or add [replicas]")
    } else {
        Check::valid(NAME)
    })
}

/// Returns the nodes that acknowledged an update or returned data. If those had separate states, the
/// checks of the operations would object.
fn servers<'a>(record: &Record<'_>, nodes: &'a [String]) -> BTreeSet<&'a str> {
    let (operations, mut servers) = (&record.operations, FxHashSet::default());
    for number in
        (0..operations.len()).filter(|number| operations.outcome(*number).0 == Outcome::Ok)
    {
        let node = operations
            .positions(number)
            .1
            .and_then(|ended| operations.events().node(ended));
        // A long history is slow to unpack, and one operation of each node is enough.
        if let Some(node) = node.filter(|node| !servers.contains(node)) {
            let operation = operations.get(number);
            let output = &operation.output;
            let is_empty = output.is_nil() || output.as_list().is_some_and(<[_]>::is_empty);
            servers.extend((!is_empty || !record.is_read(&operation)).then_some(node));
        }
    }
    let has_served = |name: &&str| {
        servers
            .iter()
            .any(|node| operations.symbol_name(*node) == *name)
    };
    nodes
        .iter()
        .map(String::as_str)
        .filter(has_served)
        .collect()
}

/// What the nodes of a group told their probes.
struct Evidence {
    roles: Roles,
    states: States,
    ending: Nodes,
}

fn leader_of(role: &Role) -> Option<&str> {
    role.follows
        .as_deref()
        .filter(|leader| !NO_LEADER.contains(leader))
}

impl Evidence {
    fn answers(&self, node: &str) -> impl DoubleEndedIterator<Item = &Role> {
        self.roles
            .said
            .iter()
            .filter(move |role| role.answers && role.node == node)
    }

    fn last_answer(&self, node: &str) -> Option<&Role> {
        self.answers(node).next_back()
    }

    /// Returns the only node that claimed to lead in the end.
    fn sole_leader(&self) -> Option<&str> {
        let nodes = BTreeSet::from_iter(self.roles.said.iter().map(|role| &*role.node));
        let mut leaders = nodes
            .into_iter()
            .filter(|node| self.last_answer(node).is_some_and(|role| role.leads));
        leaders.next().filter(|_| leaders.next().is_none())
    }

    /// Returns whether the two nodes are shown to be of one cluster.
    fn joins(&self, node: &str, member: &str) -> bool {
        let States {
            digests,
            positions,
            behind,
            ..
        } = &self.states;
        let has_same_state =
            digests.get(node).is_some() && digests.get(node) == digests.get(member);
        let has_caught_up = |name: &str| {
            digests.get(name).is_none()
                && positions.get(name) > Some(&0)
                && !behind.iter().any(|late| late == name)
        };
        let leaders = |name| BTreeSet::from_iter(self.answers(name).filter_map(leader_of));
        // Some leaders do not name themselves, so there is no name to compare with.
        let is_unnamed_leader = self
            .answers(member)
            .any(|role| role.leads && leader_of(role).is_none());
        // Any node may begin in term 1, and a candidate counts through all terms. But to rest in the
        // cluster's later term, a node must have been told of it.
        let has_learned_term = self
            .last_answer(node)
            .zip(self.last_answer(member))
            .is_some_and(|(own, theirs)| {
                let has_changed = self
                    .answers(node)
                    .any(|role| role.term > Some(0) && role.term < own.term);
                !own.leads && own.term == theirs.term && has_changed
            });
        has_same_state
            || has_caught_up(node) && has_caught_up(member)
            || !leaders(node).is_disjoint(&leaders(member))
            || is_unnamed_leader
                && self
                    .answers(node)
                    .any(|role| !role.leads && leader_of(role).is_some())
            || has_learned_term && !self.names_leaders()
    }

    fn names_leaders(&self) -> bool {
        self.roles.said.iter().any(|role| leader_of(role).is_some())
    }

    /// Says what speaks against a node that is not shown to be a member. `None` if the definition
    /// cannot tell.
    fn doubt(&self, node: &str, members: &BTreeSet<&str>) -> Option<String> {
        let terms = BTreeSet::from_iter(
            members
                .iter()
                .flat_map(|member| self.answers(member))
                .filter_map(|role| role.term),
        );
        let last_role = self.roles.said.iter().rfind(|role| role.node == node);
        // A node that is down in the end has its own check, and may have refused damaged files.
        let is_up = self.ending.problems.get(node).is_some_and(Option::is_none);
        let last_term = last_role.and_then(|role| role.term).filter(|_| is_up);
        let has_shared_term = self.answers(node).any(|role| {
            role.term
                .is_some_and(|term| term > 0 && terms.contains(&term))
        });
        // Some probes succeed only on the leader.
        let do_followers_answer = self
            .roles
            .said
            .iter()
            .any(|role| role.answers && !role.leads);
        Some(
            if last_role.is_some() && self.last_answer(node).is_none() && do_followers_answer {
                "never reported its role".to_owned()
            } else if last_role.is_some_and(|role| role.leads) {
                "claimed to lead in the end, beside the cluster's leader".to_owned()
            } else if last_role.is_some() && self.names_leaders() {
                "never followed the cluster's leader".to_owned()
            } else if let Some((own, theirs)) = last_term.zip(terms.last())
                && (own > theirs.saturating_add(1) || own != *theirs && !has_shared_term)
            {
                format!("ended in term {own}, and the cluster in term {theirs}")
            } else if self.states.digests.get(node).is_some()
                || self.states.behind.iter().any(|late| late == node)
            {
                "did not have the cluster's state in the end".to_owned()
            } else {
                format!(
                    "reported no digest: {}",
                    self.states.unasked.get(node).filter(|_| is_up)?
                )
            },
        )
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::judge::obligations::Account;
    use crate::judge::obligations::Status::{Discharged, Open, Waived};
    use crate::judge::tests::results;

    #[test]
    fn a_node_is_a_member_by_its_data_its_leader_its_term_or_its_state() {
        for (steps, expected) in [
            ("", Waived),
            ("n2 read nil -> 1", Discharged),
            ("n2 read nil -> nil", Waived),
            ("N1; N2", Waived),
            ("N1; role {:node :n2 :leads true}", Open),
            ("N1; role {:node :n2 :silent :refused}", Waived),
            (
                "role {:node :n3 :leads false}; role {:node :n2 :silent :refused}",
                Open,
            ),
            ("N1 :follows :a; N2 :follows :a", Discharged),
            ("N1; N2 :follows :a", Discharged),
            ("N1 :follows :a; N2 :follows :b", Open),
            ("N1 :follows :a; N2 :follows 0", Open),
            ("N1 :follows :a; N2", Open),
            ("N1 :term 1; N2 :term 1", Waived),
            ("N1 :term 1; N2 :term 0", Open),
            ("N1 :term 1; N2 :term 1; N2 :term 9", Open),
            ("N1 :term 1; N2 :term 1; N1 :term 2; N2 :term 2", Discharged),
            ("replicas {:digests {:n1 :a :n2 :a}}", Discharged),
            ("replicas {:digests {:n1 :a :n2 :b}}", Open),
            ("replicas {:digests {:n1 :a} :unasked {:n2 :refused}}", Open),
            (
                "replicas {:digests {} :positions {:n1 7 :n2 7}}",
                Discharged,
            ),
            (
                "replicas {:digests {} :positions {:n1 7 :n2 1} :behind [:n2]}",
                Open,
            ),
        ] {
            let lines = steps
                .split("; ")
                .map(|step| match step.split_at_checked(2) {
                    Some(("N1", more)) => format!("role {{:node :n1 :leads true{more}}}\n"),
                    Some(("N2", more)) => format!("role {{:node :n2 :leads false{more}}}\n"),
                    _ => format!("{step}\n"),
                });
            let story = format!(
                "n1 write 1\nn3 write 1\n{}nodes {{:problems {{:n2 nil}}}}",
                String::from_iter(lines)
            );
            let accounts = Account::all(&results(&story));
            let account = accounts
                .iter()
                .find(|account| account.name == Obligation::Membership);
            assert_eq!(account.unwrap().status, expected, "{steps}");
        }
    }
}
